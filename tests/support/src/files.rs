//! Paths in the output of a command, and scripts that a test executes.
//!
//! A temporary directory may be behind a symbolic link: on macOS, `/var` leads to `/private/var`. The program resolves
//! links in the paths that it stores or compares, and prints other paths as they were given.

use std::path::Path;
use std::process::Command;

/// Returns the path of an existing file, with all symbolic links resolved.
pub fn real_path(path: &Path) -> String {
    path.canonicalize().expect("the file exists").display().to_string()
}

/// Replaces the given path and the real path of a directory with a placeholder.
pub fn replace_directory(text: &str, directory: &Path, placeholder: &str) -> String {
    // The real path goes first, because it can contain the other.
    text.replace(&real_path(directory), placeholder).replace(&directory.display().to_string(), placeholder)
}

/// Writes an executable script.
///
/// Another process writes it. If this one did, a child that another test is starting could inherit the open file, and
/// Linux would refuse to execute it (`ETXTBSY`).
pub fn write_script(path: &Path, text: &str) {
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"printf %s "$1" >"$2" && chmod +x "$2""#, "sh", text]).arg(path);
    assert!(shell.status().expect("sh runs").success(), "cannot write {}", path.display());
}
