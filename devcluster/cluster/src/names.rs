//! Names of the files in the directory of a cluster. [`file_names`] lists all of them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::spec::is_valid_name;
use crate::spec::secure_mode::SecureMode;
use crate::spec::secure_properties::{AUTHORITY_FILE, KEY_SET_FILE, KEYSTORE_FILE};
use crate::state_file::{FILE_NAME, State};

/// List of the files that `kr` has created; see [`crate::ownership`].
pub(crate) const MANIFEST: &str = "kr-files.jsonl";
/// Loads of test data; see [`crate::loads`].
pub(crate) const LOADS: &str = "kr-loads.jsonl";
/// Description of a snapshot.
pub const SNAPSHOT_INFO: &str = "snapshot.json";

/// File in `logs` that receives the standard error of a background process, usually panics.
pub const PROCESS_LOG: &str = "process.log";
/// Name of the supervisor's own log, without its extension.
pub const SUPERVISOR: &str = "supervisor";
/// Name of the log of refused requests, without its extension.
pub const REQUESTS_LOG: &str = "requests";

pub(crate) const LOCK: &str = "lock";
pub(crate) const LOGS: &str = "logs";
pub(crate) const SECURITY: &str = "security";
/// Directory with the future content of a cluster.
pub(crate) const STAGING: &str = "import.tmp";
pub(crate) const CONTROL: &str = "control.sock";
pub(crate) const COPIES: &str = "copies";
pub(crate) const FIXTURE_STATE: &str = "state.tmp";
/// Directory with a marker for each log directory that a node has used.
pub(crate) const FORMATTED: &str = "formatted";
/// Client file for Java: of a user, or of an open cluster with a schema registry.
pub(crate) const CLIENT_FILE: &str = "java.properties";

/// Names of the staging directory while the old content is deleted, and while its entries are moved.
pub(crate) const COMPLETE: &str = "complete.tmp";
pub(crate) const MOVING: &str = "moving.tmp";
/// Name of a log directory while it is deleted.
pub(crate) const TRASH: &str = "deleted.tmp";
/// Directories that exist only while a command uses them.
pub(crate) const TEMPORARY_DIRS: [&str; 5] = [STAGING, FIXTURE_STATE, COMPLETE, MOVING, TRASH];

/// Entries of the directory `security`.
pub(crate) const AUTHORITY_KEY_FILE: &str = "ca.key";
pub(crate) const TOKEN_KEY_FILE: &str = "token.key";
pub(crate) const DELEGATION_KEY_FILE: &str = "delegation.key";
pub(crate) const USERS: &str = "users";

/// Files in a user's directory: the key, the certificate, and both together for Java.
pub(crate) const KEY: &str = "key.pem";
pub(crate) const CERTIFICATE: &str = "certificate.pem";
pub(crate) const KEYSTORE: &str = "keystore.pem";
pub(crate) const PASSWORD: &str = "password";
pub(crate) const PRINCIPAL: &str = "principal";
/// Client files in a user's directory, besides [`CLIENT_FILE`].
pub(crate) const LIBRDKAFKA_FILE: &str = "librdkafka.properties";
pub(crate) const KCAT_FILE: &str = "kcat.conf";
const CLIENT_FILES: [&str; 3] = [CLIENT_FILE, LIBRDKAFKA_FILE, KCAT_FILE];

/// Start of the name of each cluster's authority.
pub(crate) const AUTHORITY_NAME: &str = "kr dev authority";

/// Returns the paths that a cluster can have in its directory, except those in `copies`. `users` were added to it.
pub fn file_names(state: &State, users: &[String]) -> Vec<PathBuf> {
    let mut paths = needed_by_start(state, users);
    paths.extend(rotated_logs(&paths));
    paths.extend([MANIFEST, LOADS, LOCK].into_iter().chain(TEMPORARY_DIRS).map(PathBuf::from));
    paths.push(Path::new(LOGS).join(PROCESS_LOG));
    paths
}

/// Returns the paths that a running cluster writes or reads.
pub(crate) fn needed_by_start(state: &State, users: &[String]) -> Vec<PathBuf> {
    let mut paths = of_data(state, users);
    paths.extend(of_run(&log_dirs(state)));
    if state.registry_port.is_some() && state.secure.is_none() {
        paths.push(CLIENT_FILE.into());
    }
    paths
}

/// Returns the paths that a snapshot or an import gives to a cluster.
pub(crate) fn of_data(state: &State, users: &[String]) -> Vec<PathBuf> {
    let mut paths = vec![PathBuf::from(FILE_NAME)];
    paths.extend(log_dirs(state).into_iter().map(PathBuf::from));
    paths.extend(state.secure.into_iter().flat_map(|mode| of_security(mode, users)));
    paths
}

/// Returns the control socket, the logs and the markers of a cluster with these log directories.
pub(crate) fn of_run(log_dirs: &[String]) -> Vec<PathBuf> {
    // The log of a node has the name of its first directory.
    let nodes = log_dirs.iter().map(String::as_str).filter(|name| !name.contains("-dir-"));
    let logs = nodes.chain([SUPERVISOR, REQUESTS_LOG]).map(|name| log_path(Path::new(LOGS), name));
    let markers = log_dirs.iter().map(|name| Path::new(FORMATTED).join(name));
    logs.chain(markers).chain([CONTROL.into()]).collect()
}

/// Returns the path of a log.
pub(crate) fn log_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.log"))
}

/// Returns the path that a log gets when it is full.
pub(crate) fn rotated_log(path: &Path) -> PathBuf {
    path.with_extension("log.1")
}

/// Returns the paths that the logs among these get when they are full.
pub(crate) fn rotated_logs(paths: &[PathBuf]) -> Vec<PathBuf> {
    let rotating = paths.iter().filter(|path| path.starts_with(LOGS) && !path.ends_with(PROCESS_LOG));
    rotating.map(|path| rotated_log(path)).collect()
}

/// Returns the log directories of all nodes.
pub(crate) fn log_dirs(state: &State) -> Vec<String> {
    state.nodes.iter().flat_map(|node| node.log_dir_names(state.log_dirs)).collect()
}

/// Returns the users in the directory of a cluster or a snapshot. `kr` gives each of them all client files.
pub(crate) fn users(dir: &Path) -> Vec<String> {
    let users = dir.join(SECURITY).join(USERS);
    entries(&users)
        .filter(|name| {
            is_valid_name(name) && CLIENT_FILES.iter().all(|file| users.join(name).join(file).exists())
        })
        .collect()
}

/// Returns the names in a directory. Those that cannot be read are left out, and so are not deleted.
pub(crate) fn entries(dir: &Path) -> impl Iterator<Item = String> + use<> {
    fs::read_dir(dir).into_iter().flatten().flatten().filter_map(|entry| entry.file_name().into_string().ok())
}

/// Returns the directory of a user.
pub(crate) fn of_user(name: &str) -> PathBuf {
    [SECURITY, USERS, name].iter().collect()
}

fn of_security(mode: SecureMode, users: &[String]) -> Vec<PathBuf> {
    let of_mode: &[&str] = match mode {
        SecureMode::Tls | SecureMode::Mtls | SecureMode::Plain => &[],
        SecureMode::Scram => &[DELEGATION_KEY_FILE],
        SecureMode::Oauth => &[TOKEN_KEY_FILE, KEY_SET_FILE],
    };
    let shared = [AUTHORITY_FILE, AUTHORITY_KEY_FILE, KEYSTORE_FILE].iter().chain(of_mode);
    let mut paths: Vec<_> = shared.map(|name| Path::new(SECURITY).join(name)).collect();

    let credentials: &[&str] =
        if mode.mechanism().is_some() { &[PASSWORD] } else { &[KEY, CERTIFICATE, KEYSTORE, PRINCIPAL] };
    let users: BTreeSet<&str> = users.iter().map(String::as_str).chain(mode.first_users()).collect();
    for user in users {
        let files = CLIENT_FILES.iter().chain(credentials);
        paths.extend(files.map(|name| of_user(user).join(name)));
    }
    paths
}
