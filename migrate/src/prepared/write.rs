//! Writes into the folder of a migration without losing anything that the user has edited or added.
//!
//! A file is replaced only if it still has the content that was generated for it. Otherwise it stays, and the new
//! version is written beside it.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use kr_kafka::finding::Symptom;
use kr_os::private_file::write_private;
use kr_os::refusals;

use super::{FILE, Folder, FolderError, VERSION};
use crate::config::Stage;
use crate::folder::{Fingerprints, fingerprint};

/// Ending of the new version of a file that the user has edited.
const NEW: &str = "new";
/// Ending of an edited file that is out of use.
const OLD: &str = "old";
const MERGE: &str = "copy what you need from the new version into your file, and delete the new version";
const HEADER: &str =
    "# Inputs of a migration, written by `kr migrate prepare`. Run that command to change them.\n";

impl Folder {
    /// Writes a generated file, which only its owner can read.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    pub fn write(&mut self, name: &str, content: &[u8]) -> Result<(), FolderError> {
        let path = self.path.join(name);
        let new = fingerprint(content);
        let existing = fingerprint_of(&path)?;
        let recorded = self.stored.files.insert(name.to_owned(), new.clone());
        if recorded.as_ref() != Some(&new) {
            // A new version of an earlier run is out of date, and the user may have begun to merge into it.
            take_away(&with_ending(&path, NEW), recorded.as_ref())?;
        }

        if existing.is_none() || existing == recorded || existing.as_ref() == Some(&new) {
            write(&path, content)
        } else if recorded == Some(new) {
            Ok(())
        } else {
            write(&with_ending(&path, NEW), content)
        }
    }

    /// Returns true if a generated file still has its generated content.
    pub(super) fn is_unedited(&self, name: &str) -> bool {
        fingerprint_of(&self.path.join(name)).is_ok_and(|found| found.as_ref() == self.stored.files.get(name))
    }

    /// Takes a file that is no longer generated out of use. One that the user has edited is renamed.
    ///
    /// # Errors
    /// Fails if the file cannot be removed.
    pub fn retire(&mut self, name: &str) -> Result<(), FolderError> {
        take_away(&self.path.join(name), self.stored.files.remove(name).as_ref())
    }

    /// Writes the file with the inputs.
    ///
    /// # Errors
    /// Fails if it cannot be written.
    pub fn save(&mut self) -> Result<(), FolderError> {
        self.stored.version = VERSION;
        self.stored.directory = self.absolute();
        let file = self.path.join(FILE);
        let text = toml_edit::ser::to_string_pretty(&self.stored).map_err(io::Error::other);
        write(&file, format!("{HEADER}{}", text.map_err(failed("write", &file))?).as_bytes())
    }

    /// Records the env files from which the Compose files were just made. That for a rollback uses none.
    ///
    /// # Errors
    /// Fails if one cannot be read.
    pub fn record_applied_files(&mut self) -> Result<(), FolderError> {
        let mut applied = Fingerprints::new();
        for (_, name) in
            self.node_files().filter(|(stage, name)| *stage != Stage::Rollback && name.ends_with(".env"))
        {
            applied.extend(fingerprint_of(&self.path.join(name))?.map(|found| (name.clone(), found)));
        }
        self.stored.applied = applied;
        Ok(())
    }

    /// Returns the env files that were edited after the Compose files were made.
    pub(super) fn unapplied_files(&self) -> impl Iterator<Item = Symptom> {
        let edited = self.stored.applied.iter().filter(|(name, applied)| {
            !fingerprint_of(&self.path.join(name)).is_ok_and(|found| found.as_ref() == Some(*applied))
        });
        edited.map(|(name, _)| {
            Symptom::of(name, "has changes that the Compose files lack")
                .with_fix("run `kr migrate prepare` again")
        })
    }

    /// Returns the files that have a new version beside them.
    pub fn unmerged_files(&self) -> impl Iterator<Item = Symptom> {
        let names = self.stored.files.keys();
        names.filter(|name| with_ending(&self.path.join(name), NEW).exists()).map(|name| {
            let mut evidence = format!("has your changes, so its new version is in {name}.{NEW}");
            if self.path.join(format!("{name}.{NEW}.{OLD}")).exists() {
                evidence = format!("{evidence}, and your edits of earlier ones in {name}.{NEW}*.{OLD}");
            }
            Symptom::of(name, evidence).with_fix(MERGE)
        })
    }
}

/// Removes a file that has its generated content. Renames any other to `NAME.old`, `NAME.2.old`, or the next free name.
fn take_away(path: &Path, generated: Option<&String>) -> Result<(), FolderError> {
    let Some(existing) = fingerprint_of(path)? else { return Ok(()) };
    if generated == Some(&existing) {
        return fs::remove_file(path).map_err(failed("remove", path));
    }

    let (mut old, mut number) = (with_ending(path, OLD), 1);
    while old.exists() {
        number += 1;
        old = with_ending(path, &format!("{number}.{OLD}"));
    }
    refusals::rename(path, old).map_err(failed("remove", path))
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> FolderError {
    let path = path.to_owned();
    move |source| FolderError::File { action, path, source }
}

fn with_ending(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{ending}"));
    name.into()
}

/// Returns the fingerprint of a file, or `None` if it does not exist.
fn fingerprint_of(path: &Path) -> Result<Option<String>, FolderError> {
    match fs::read(path) {
        Ok(content) => Ok(Some(fingerprint(&content))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failed("read", path)(error)),
    }
}

fn write(path: &Path, content: &[u8]) -> Result<(), FolderError> {
    let parent = path.parent().expect("every file is in the folder");
    let written = fs::create_dir_all(parent).and_then(|()| write_private(path, content));
    written.map_err(failed("write", path))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prepared::Stored;

    #[test]
    fn edits_survive_and_outdated_versions_do_not() {
        let directory = tempfile::tempdir().unwrap();
        let mut folder = Folder { path: directory.path().to_owned(), stored: Stored::default() };
        let edit = |name: &str, text: &str| fs::write(directory.path().join(name), text).unwrap();
        let read = |name: &str| fs::read_to_string(directory.path().join(name)).unwrap_or_default();

        edit("f", "mine");
        folder.write("f", b"1").unwrap();
        folder.write("f", b"2").unwrap();
        edit("f.new", "merged");
        folder.write("f", b"2").unwrap();
        assert_eq!(["f", "f.new", "f.new.old"].map(read), ["mine", "merged", ""]);
        folder.write("f", b"3").unwrap();
        assert_eq!(["f", "f.new", "f.new.old"].map(read), ["mine", "3", "merged"]);

        fs::remove_file(directory.path().join("f")).unwrap();
        folder.write("f", b"4").unwrap();
        assert_eq!(["f", "f.new"].map(read), ["4", ""]);

        for text in ["first", "second"] {
            edit("f", text);
            folder.retire("f").unwrap();
        }
        assert_eq!(["f", "f.old", "f.2.old"].map(read), ["", "first", "second"]);
    }
}
