//! Files specified by names or patterns.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kr_text::causes::with_causes;

use crate::error::CliError;

/// Returns the matching files, sorted and without duplicates.
///
/// Returns a usage error for a name or pattern without a match.
pub(super) fn expand(names: &[String]) -> Result<Vec<PathBuf>, CliError> {
    let mut paths: BTreeSet<PathBuf> = BTreeSet::new();
    for name in names {
        // An existing file takes precedence over a pattern with the same text.
        let named = PathBuf::from(name);
        if named.exists() {
            paths.insert(named);
            continue;
        }
        let malformed =
            |error| CliError::usage(format!("{name:?} is not a valid file pattern")).caused_by(error);
        let mut is_found = false;
        for path in glob::glob(name).map_err(malformed)? {
            paths.insert(path.map_err(|error| CliError::failed(with_causes(&error)))?);
            is_found = true;
        }
        if !is_found {
            return Err(CliError::usage(format!("there is no file {name:?}")));
        }
    }
    // `kr migrate config` links each folder under a second name. The real name comes first.
    let is_linked = |path: &PathBuf| path.parent().is_some_and(Path::is_symlink);
    let (linked, direct): (Vec<PathBuf>, Vec<PathBuf>) = paths.into_iter().partition(is_linked);
    let mut seen = BTreeSet::new();
    let is_new = |path: &PathBuf| seen.insert(path.canonicalize().unwrap_or_else(|_| path.clone()));
    let mut paths: Vec<PathBuf> = direct.into_iter().chain(linked).filter(is_new).collect();
    paths.sort();
    Ok(paths)
}
