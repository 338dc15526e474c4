//! `.kr.toml`: contexts of a project. The file is searched in the current directory and its parents, up to the root of
//! the repository.
//!
//! The file is part of a checkout and may contain commands to run. It is therefore used only after the user has
//! accepted it, and must be accepted again after each change. It must not contain plain secrets.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use kr_ops::error::Kind;
use kr_os::lock::UpdateLock;
use kr_os::path::canonical;

use super::secrets;
use super::store::{PROJECT_FILE, Store};
use crate::error::CliError;
use crate::process::environment::Environment;

/// Configuration file of a project.
#[derive(Clone, Debug)]
pub struct ProjectFile {
    /// Path of the file.
    pub file: PathBuf,
    text: String,
}

/// File of a project that `kr` does not use, although the user may expect it to.
#[derive(Clone, Debug)]
pub(super) struct IgnoredProject {
    /// Path of the file.
    pub file: PathBuf,
    /// Cause.
    pub reason: IgnoredBecause,
    /// Contexts of the present text and of the accepted one. An invalid text may select anything, and is `None`.
    pub versions: Vec<Option<Store>>,
}

/// Reason why the file of a project is not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IgnoredBecause {
    NotAccepted,
    Changed,
    /// A nearer file or the root of a repository has ended the search.
    Hidden,
}

impl IgnoredProject {
    /// Finds the files in the current directory and its parents, except the one in use. A file outside all repositories counts
    /// only if the search reaches it, or if it was accepted.
    pub fn find_all(used: Option<&Path>, environment: &Environment) -> Vec<Self> {
        let dirs = environment.current_dir().into_iter().flat_map(Path::ancestors);
        let files: Vec<PathBuf> =
            dirs.map(|dir| dir.join(PROJECT_FILE)).filter(|file| file.exists()).collect();
        if files.iter().all(|file| Some(file.as_path()) == used) {
            return Vec::new();
        }

        let accepted = accepted_texts(environment);
        let searched: Vec<PathBuf> = candidates(environment).collect();
        let mut ignored = Vec::new();
        for (index, file) in files.iter().enumerate().filter(|(_, file)| Some(file.as_path()) != used) {
            let accepted_text = accepted.get(&key(file));
            let is_in_repository = file.ancestors().skip(1).any(is_repository);
            if !searched.contains(file) && !is_in_repository && accepted_text.is_none() {
                continue;
            }

            let reason = match accepted_text {
                _ if index > 0 || !searched.contains(file) => IgnoredBecause::Hidden,
                Some(_) => IgnoredBecause::Changed,
                None => IgnoredBecause::NotAccepted,
            };
            let texts =
                [kr_text::file::read_toml(file).ok()].into_iter().chain(accepted_text.cloned().map(Some));
            let versions = texts.map(|text| Store::of_text(&text?, file).ok()).collect();
            ignored.push(Self { file: file.clone(), reason, versions });
        }
        ignored
    }
}

fn is_repository(dir: &Path) -> bool {
    dir.join(".git").exists()
}

/// Returns the possible paths of the file, from the current directory up to the root of the repository.
fn candidates(environment: &Environment) -> impl Iterator<Item = PathBuf> {
    let dirs =
        std::iter::successors(environment.current_dir(), |dir| dir.parent().filter(|_| !is_repository(dir)));
    dirs.map(|dir| dir.join(PROJECT_FILE))
}

/// Finds the file in the current directory or its parents, up to the root of the repository.
pub fn find_project_file(environment: &Environment) -> Result<Option<ProjectFile>, CliError> {
    for file in candidates(environment) {
        match kr_text::file::read_toml(&file) {
            Ok(text) => return Ok(Some(ProjectFile { file, text })),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => {
                let message = format!("cannot read {}", file.display());
                return Err(CliError::new(Kind::Config, message).caused_by(error));
            }
        }
    }
    Ok(None)
}

impl ProjectFile {
    /// Returns true if the current content was accepted.
    pub fn is_trusted(&self, environment: &Environment) -> bool {
        accepted_texts(environment).get(&key(&self.file)) == Some(&self.text)
    }

    /// Returns the warning that the file is ignored.
    pub(super) fn warning(&self, environment: &Environment) -> String {
        let has_changed = accepted_texts(environment).contains_key(&key(&self.file));
        let why = if has_changed { "has changed since you accepted it" } else { "you have not accepted" };
        format!("ignoring {}, which {why}; read it, then run `kr context trust`", self.file.display())
    }

    /// Accepts the current content.
    pub fn trust(&self, environment: &Environment) -> Result<(), CliError> {
        let no_home = || CliError::new(Kind::Config, "cannot save this: $HOME is not set");
        let register = register(environment).ok_or_else(no_home)?;
        let _lock = UpdateLock::for_file(&register).map_err(|error| {
            CliError::new(Kind::Config, format!("cannot write {}", register.display())).caused_by(error)
        })?;

        let mut known = trusted(&register);
        known.insert(key(&self.file), self.text.clone());
        let text = serde_json::to_string_pretty(&known).map_err(CliError::json)?;
        secrets::store(&register, &text)
    }

    /// Returns its contexts.
    pub fn store(&self) -> Result<Store, CliError> {
        let store = Store::of_text(&self.text, &self.file)?;
        for (name, entry) in &store.contexts {
            let literal = entry.properties.iter().find(|(key, value)| secrets::is_literal(key, value));
            if let Some((key, _)) = literal {
                let file = self.file.display();
                let message = format!("{file} contains a secret: {key} of context \"{name}\"");
                return Err(CliError::new(Kind::Config, message)
                    .hint("a shared file must refer to secrets: use env:NAME, file:PATH or cmd:COMMAND"));
            }
        }
        Ok(store)
    }

    /// Content of the file.
    pub fn text(&self) -> &str {
        &self.text
    }
}

fn key(file: &Path) -> String {
    canonical(file).unwrap_or_else(|_| file.to_owned()).display().to_string()
}

fn accepted_texts(environment: &Environment) -> BTreeMap<String, String> {
    register(environment).map(|register| trusted(&register)).unwrap_or_default()
}

fn register(environment: &Environment) -> Option<PathBuf> {
    Some(environment.state_dir()?.join("trusted.json"))
}

/// Reads the accepted files, with their content by path. An unreadable register contains none.
fn trusted(register: &Path) -> BTreeMap<String, String> {
    let text = std::fs::read_to_string(register).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setting() -> (tempfile::TempDir, Environment) {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(dir.path().join("repo/a/b")).unwrap();
        std::fs::create_dir(dir.path().join("repo/.git")).unwrap();
        let home = [("HOME".to_owned(), dir.path().join("home").display().to_string())];
        let environment = Environment::of(home).in_dir(dir.path().join("repo/a/b"));
        (dir, environment)
    }

    #[test]
    fn file_is_found_up_to_the_root_of_the_repository() {
        let (dir, environment) = setting();
        std::fs::write(dir.path().join(PROJECT_FILE), "").unwrap();
        assert!(find_project_file(&environment).unwrap().is_none(), "the file is outside the repository");
        std::fs::write(dir.path().join("repo").join(PROJECT_FILE), "").unwrap();
        assert_eq!(
            find_project_file(&environment).unwrap().unwrap().file,
            dir.path().join("repo").join(PROJECT_FILE)
        );
    }

    #[test]
    fn changed_file_must_be_accepted_again() {
        let (dir, environment) = setting();
        let file = dir.path().join("repo").join(PROJECT_FILE);
        std::fs::write(&file, "current = \"a\"\n").unwrap();
        assert!(!find_project_file(&environment).unwrap().unwrap().is_trusted(&environment));
        find_project_file(&environment).unwrap().unwrap().trust(&environment).unwrap();
        assert!(find_project_file(&environment).unwrap().unwrap().is_trusted(&environment));
        std::fs::write(&file, "current = \"b\"\n").unwrap();
        assert!(!find_project_file(&environment).unwrap().unwrap().is_trusted(&environment));
    }

    #[test]
    fn project_file_with_a_secret_is_rejected() {
        let (dir, environment) = setting();
        let text =
            "[contexts.a]\nbootstrap_servers = \"x:1\"\nproperties = { \"sasl.password\" = \"geheim\" }\n";
        std::fs::write(dir.path().join("repo").join(PROJECT_FILE), text).unwrap();
        let error = find_project_file(&environment).unwrap().unwrap().store().unwrap_err();
        assert!(
            error.message.ends_with("contains a secret: sasl.password of context \"a\""),
            "{}",
            error.message
        );
        assert!(!error.message.contains("geheim"));
    }

    #[test]
    fn projects_that_are_accepted_together_are_all_trusted() {
        let (dir, environment) = setting();
        let project =
            |number| ProjectFile { file: dir.path().join(format!("{number}")), text: String::new() };
        let projects: Vec<_> = (0..8).map(project).collect();
        std::thread::scope(|scope| {
            for project in &projects {
                scope.spawn(|| project.trust(&environment).unwrap());
            }
        });

        assert!(projects.iter().all(|project| project.is_trusted(&environment)));
    }
}
