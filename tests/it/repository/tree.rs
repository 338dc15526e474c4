//! Reads the files of the repository.
//!
//! Uses the file system instead of git, so that the tests also pass in a source archive.

use std::fs;
use std::path::{Path, PathBuf};

/// Directories with build results or downloads.
const SKIPPED: [&str; 4] = ["target", ".git", "node_modules", "__pycache__"];

/// Returns the root directory of the repository.
pub(crate) fn root() -> PathBuf {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    tests.parent().expect("the package is in the repository").to_owned()
}

/// File of the repository.
#[derive(Debug)]
pub(crate) struct File {
    /// Path relative to the root, with `/` as separator.
    pub(crate) path: String,
    pub(crate) text: String,
}

/// Returns all files below `directory` whose name has one of the `endings`, ordered by path.
pub(crate) fn files(directory: &str, endings: &[&str]) -> Vec<File> {
    let mut found = Vec::new();
    visit(&root().join(directory), endings, &mut found);
    found.sort_by(|a, b| a.path.cmp(&b.path));
    found
}

/// Returns the text of a file.
pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn visit(directory: &Path, endings: &[&str], found: &mut Vec<File>) {
    let entries = fs::read_dir(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
    for entry in entries {
        let entry = entry.expect("the directory can be read");
        let name = entry.file_name().to_string_lossy().into_owned();
        let kind = entry.file_type().expect("the file type can be read");
        if kind.is_dir() && !SKIPPED.contains(&name.as_str()) {
            visit(&entry.path(), endings, found);
        } else if kind.is_file() && endings.iter().any(|ending| name.ends_with(ending)) {
            let text = fs::read_to_string(entry.path());
            let text = text.unwrap_or_else(|error| panic!("{}: {error}", entry.path().display()));
            let path = entry.path();
            let path = path.strip_prefix(root()).expect("the path is below the root").to_string_lossy();
            found.push(File { path: path.replace('\\', "/"), text });
        }
    }
}
