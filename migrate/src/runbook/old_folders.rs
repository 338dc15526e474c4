//! Numbered names of the folders of each phase, as directories of release 0.1 have them.

use std::path::Path;

use crate::config::Stage;

/// Returns true if release 0.1 wrote the directory, so that only the old names exist.
pub fn has_only_old_folders(directory: &Path) -> bool {
    let stage = Stage::Controllers;
    directory.join(stage.old_directory()).exists() && !directory.join(stage.directory()).exists()
}
