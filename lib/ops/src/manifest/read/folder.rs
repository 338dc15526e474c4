//! Lists the cluster files of a folder, and the entries that may stand for a file that is missing.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use crate::manifest::origin::{FileError, Origin, Source};

/// Extensions of the files that are read.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];

/// Extensions that templates have after that of their result.
const TEMPLATE_EXTENSIONS: [&str; 7] = ["j2", "jinja", "jinja2", "tpl", "tmpl", "gotmpl", "template"];

/// Maximum depth of folders. It also ends a cycle of symbolic links.
const DEPTH_MAX: usize = 16;

/// Maximum number of entries in a folder and its subfolders. Symbolic links can multiply them.
const ENTRIES_MAX: usize = 100_000;

/// Content of a folder and its subfolders, without hidden entries.
#[derive(Debug, Default)]
pub struct Folder {
    /// YAML and JSON files, sorted by path.
    pub files: Vec<PathBuf>,
    /// Broken links, empty subfolders, and templates that were not rendered.
    pub incomplete: Vec<FileError>,
}

impl Folder {
    /// Lists the cluster files in a folder and its subfolders, except hidden ones. Broken links, unrendered templates and empty
    /// subfolders mark the list as incomplete.
    pub fn read(root: &Path) -> io::Result<Self> {
        let mut files = Vec::new();
        let mut missing = Vec::new();
        let mut folders = vec![(root.to_owned(), 0)];
        let mut count = 0;

        while let Some((folder, depth)) = folders.pop() {
            if depth > DEPTH_MAX {
                return Err(io::Error::other(format!("{} is nested too deeply", folder.display())));
            }

            let count_before = count;
            for entry in fs::read_dir(&folder)? {
                count += 1;
                if count > ENTRIES_MAX {
                    return Err(io::Error::other(format!("the folder has more than {ENTRIES_MAX} entries")));
                }

                let entry = entry?;
                let path = entry.path();
                if entry.file_name().to_string_lossy().starts_with('.') {
                    continue;
                } else if path.is_dir() {
                    folders.push((path, depth + 1));
                } else if has_extension(&path, &EXTENSIONS) {
                    files.push(path);
                } else if !path.exists() {
                    missing.push((path, "the link is broken", "restore its target, or remove the link"));
                } else if is_unrendered(&path) {
                    missing.push((path, "the template is not rendered", "render it, or move it elsewhere"));
                }
            }

            // Git leaves an empty folder for a submodule that is not checked out.
            if count == count_before && depth > 0 {
                missing.push((folder, "the folder is empty", "restore its files, or remove the folder"));
            }
        }

        files.sort();
        missing.sort_by_key(|(path, ..)| path.clone());
        let error = |(path, message, hint): (PathBuf, &str, &str)| {
            Origin::of(&Arc::new(Source::new(path.to_string_lossy(), "")), None).error(message).hint(hint)
        };
        Ok(Self { files, incomplete: missing.into_iter().map(error).collect() })
    }
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|end| extensions.iter().any(|known| end.eq_ignore_ascii_case(known)))
}

/// Returns true for `a.yaml.j2` without an `a.yaml`.
fn is_unrendered(path: &Path) -> bool {
    let result = path.with_extension("");
    has_extension(path, &TEMPLATE_EXTENSIONS) && has_extension(&result, &EXTENSIONS) && !result.exists()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder_with(names: &[&str]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for path in names.iter().map(|name| folder.path().join(name)) {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        folder
    }

    #[test]
    fn folder_gives_its_visible_yaml_and_json_files_in_order() {
        let root = folder_with(&[
            "b.YML",
            "b.YML.j2",
            "a/z.json",
            "a.yaml~",
            ".git/c.yaml",
            ".#b.yaml",
            "README.md",
            "r.jsonl",
            "c/.keep",
        ]);
        let folder = Folder::read(root.path()).unwrap();
        assert_eq!(folder.files, ["a/z.json", "b.YML"].map(|name| root.path().join(name)));
        assert!(folder.incomplete.is_empty(), "{:?}", folder.incomplete);
    }

    #[test]
    fn broken_link_empty_subfolder_and_unrendered_template_are_incomplete() {
        let root = folder_with(&["c.yaml.j2"]);
        std::os::unix::fs::symlink("nowhere", root.path().join("a")).unwrap();
        fs::create_dir(root.path().join("b")).unwrap();
        let line = |error: &FileError| error.to_string().replace(&*root.path().to_string_lossy(), "");
        let lines: Vec<String> = Folder::read(root.path()).unwrap().incomplete.iter().map(line).collect();
        assert_eq!(
            lines,
            ["/a: the link is broken", "/b: the folder is empty", "/c.yaml.j2: the template is not rendered"]
        );
    }
}
