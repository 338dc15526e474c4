//! Spellings of paths. They only need care on Windows.

use std::borrow::Cow;
use std::io;
use std::path::{Path, PathBuf};

/// Returns the absolute path without links, in a form that can be shown and passed to other programs.
pub fn canonical(path: &Path) -> io::Result<PathBuf> {
    path.canonicalize()
}

/// Returns true if a file cannot have this name although it may have each of its characters.
pub fn is_reserved(_name: &str) -> bool {
    false
}

/// Returns a spelling of a path in which even reserved names mean files.
pub fn literal(path: &Path) -> Cow<'_, Path> {
    path.into()
}
