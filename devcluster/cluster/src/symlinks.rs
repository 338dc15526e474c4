//! Links with which users move the directory of a cluster, or a part of it, to another disk.
//!
//! Their targets may have other files too. A deletion takes only [the cluster's files](crate::ownership) from a linked
//! cluster directory or `logs`, and does not follow any other link.

use std::fs;
use std::path::{Path, PathBuf};

use kr_os::path::canonical;

use crate::error::UpError;

/// Links of a cluster before a deletion, each with its target.
#[derive(Debug)]
pub struct Symlinks(Vec<(PathBuf, PathBuf)>);

impl Symlinks {
    /// Reads those of the paths that are links.
    pub(crate) fn among(paths: impl Iterator<Item = PathBuf>) -> Self {
        let links = paths.filter(|path| path.is_symlink());
        Self(links.filter_map(|link| Some((link.clone(), canonical(&link).ok()?))).collect())
    }

    /// Returns a message for the user if links were removed since then.
    pub fn removal_note(&self) -> Option<String> {
        let removed = self.0.iter().filter(|(link, _)| !link.is_symlink());
        let targets: Vec<String> = removed.map(|(_, target)| target.display().to_string()).collect();
        let noun = if targets.len() == 1 { "link" } else { "links" };
        (!targets.is_empty())
            .then(|| format!("removed the {noun} to {}, where files remain", targets.join(", ")))
    }
}

/// Fails if a path is a link whose target does not exist.
pub(crate) fn refuse_broken_link(path: &Path) -> Result<(), UpError> {
    match fs::read_link(path) {
        Ok(target) if matches!(path.try_exists(), Ok(false)) => {
            Err(UpError::BrokenLink { link: path.to_owned(), target })
        }
        _ => Ok(()),
    }
}
