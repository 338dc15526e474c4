//! Clusters that belong to one process, and whose name and ports do not matter.

use std::path::Path;

use crate::cluster::Cluster;
use crate::error::UpError;
use crate::leftovers::RUN_PREFIX;
use crate::spec::Spec;
use crate::up::{Up, up};

/// Suffix for the name of a temporary cluster that is already in use.
pub const NAME_SUFFIX: &str = "-2";

/// Returns the first name to try for a temporary cluster. The process id alone is not unique, because containers with a
/// shared data directory may have the same ids. While the name is in use, callers append [`NAME_SUFFIX`].
pub fn temporary_name() -> String {
    format!("{RUN_PREFIX}{}", std::process::id())
}

/// Starts an ephemeral cluster in this process under an unused name. The caller ends it with [`Cluster::crash`]. If the
/// process is killed before, [`remove_leftovers`](crate::remove_leftovers) deletes the data.
///
/// # Errors
/// Fails like [`up`].
pub async fn up_temporary(root: &Path, spec: Spec) -> Result<Cluster, UpError> {
    let mut spec = Spec { name: temporary_name(), port: spec.port.or(Some(0)), ephemeral: true, ..spec };
    loop {
        match up(root, &spec).await {
            Ok(Up::Started(cluster)) => return Ok(cluster),
            Ok(Up::Running(_)) | Err(UpError::Running(_) | UpError::KeepsData { .. }) => {
                spec.name.push_str(NAME_SUFFIX)
            }
            Err(error) => return Err(error),
        }
    }
}
