//! Settings and security files of a cluster for brokers that run elsewhere.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;

use kr_os::private_file::create_private_dir;

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::{AUTHORITY_KEY_FILE, SECURITY, TOKEN_KEY_FILE};
use crate::plan::properties::replication_defaults;
use crate::secure::{self, SecurityDir};
use crate::state_file::State;

/// Keys that sign certificates and tokens. Brokers and clients do not need them.
const SIGNING_KEYS: [&str; 2] = [AUTHORITY_KEY_FILE, TOKEN_KEY_FILE];

/// Returns the properties that all nodes of a cluster have, without the timers of its profile. For a secured cluster,
/// also writes certificates and client files to the directory `security` in `target`, to which the properties refer.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn hand_over(
    cluster_dir: &ClusterDir,
    state: &State,
    target: &Path,
) -> Result<BTreeMap<String, String>, UpError> {
    let target = ClusterDir::exported(target);
    let security = SecurityDir::of(&target);
    copy_security(state, cluster_dir.dir(), target.dir())?;
    let lasting = state.lasting();
    let mut properties = replication_defaults(state);
    properties.extend(secure::prepare(&target, &lasting)?.properties);
    for path in SIGNING_KEYS.map(|name| security.path().join(name)).iter().filter(|path| path.exists()) {
        fs::remove_file(path).map_err(|error| UpError::disk("delete", path, error))?;
    }
    Ok(properties)
}

/// Copies the certificates and users of a secured cluster from its directory to another.
///
/// # Errors
/// Fails if a file cannot be copied.
pub fn copy_security(state: &State, from: &Path, to: &Path) -> Result<(), UpError> {
    if state.secure.is_none() {
        return Ok(());
    }
    let source = from.join(SECURITY);
    copy(&source, &to.join(SECURITY)).map_err(|error| UpError::disk("copy", &source, error))
}

/// Copies a directory. Files keep their permissions.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    create_private_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
