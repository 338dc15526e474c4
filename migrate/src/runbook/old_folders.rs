//! Numbered names of the folders of each phase, which release 0.1 wrote and scripts of users still refer to.

use std::io;
use std::path::Path;

use kr_os::file::symlink;

use crate::config::Stage;

/// Links the old name of each folder in a directory to the new one. Unlike copies, links cannot differ after an edit.
///
/// # Errors
/// A link cannot be created.
pub fn link_old_folders(directory: &Path) -> io::Result<()> {
    Stage::ALL
        .into_iter()
        .try_for_each(|stage| symlink(stage.directory(), directory.join(stage.old_directory())))
        // Release 0.1 did not work without links, so nothing refers to the old names.
        .or_else(|error| if error.kind() == io::ErrorKind::Unsupported { Ok(()) } else { Err(error) })
}

/// Returns true if release 0.1 wrote the directory, so that only the old names exist.
pub fn has_only_old_folders(directory: &Path) -> bool {
    let stage = Stage::Controllers;
    directory.join(stage.old_directory()).exists() && !directory.join(stage.directory()).exists()
}
