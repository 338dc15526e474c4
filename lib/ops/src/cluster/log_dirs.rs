//! Checks the log directory to which a replica is moved.

use kr_client::admin::LogDir;
use kr_wire::ids::NodeId;

use crate::error::OpsError;

/// Returns an error unless a broker with these directories can move a replica to `path`.
pub fn check_directory(broker: NodeId, path: &str, known: &[LogDir]) -> Result<(), OpsError> {
    match known.iter().find(|dir| dir.path == path).map(|dir| &dir.failure) {
        Some(None) => Ok(()),
        Some(Some(failure)) => Err(OpsError::failed(failure.to_string())),
        None => {
            let paths: Vec<&str> = known.iter().map(|dir| dir.path.as_str()).collect();
            Err(OpsError::failed(format!("broker {broker} has no directory {path}"))
                .hint(format!("it has {}", paths.join(", "))))
        }
    }
}
