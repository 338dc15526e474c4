//! Reasons why a cluster cannot start, each with advice for the user.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_os::errors::disk_full;
use kr_text::duration::show_duration;
use kr_text::shell;

use crate::os::open_files::TooFew;
use crate::os::ports::PortError;
use crate::ownership::InTheWay;
use crate::plan::error::PlanError;
use crate::plan::running::OptionRefused;
use crate::readiness::LOST_DISKS;

const OTHER_NAME_FOR_EPHEMERAL: &str =
    "give the ephemeral cluster another --name, or use `kr dev run -- COMMAND`";

/// Reason why a cluster cannot start.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// The requested cluster is not possible.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// A port is not available.
    #[error(transparent)]
    Port(#[from] PortError),
    /// The port of the schema registry is not available.
    #[error("cannot start the schema registry: {0}")]
    RegistryPort(PortError),
    /// The schema registry cannot use its topic.
    #[error("cannot start the schema registry: {reason}")]
    Registry {
        /// Reason for the failure.
        reason: String,
    },
    /// The cluster is already running with other options.
    #[error(transparent)]
    Running(#[from] OptionRefused),
    /// The limit of open files is too low.
    #[error(transparent)]
    OpenFiles(#[from] TooFew),
    /// Reading or writing a file failed.
    #[error("cannot {action} {}: {}", path.display(), reason(source))]
    Disk {
        /// Attempted action.
        action: &'static str,
        /// Path of the file or directory.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The state file of the cluster is damaged or unreadable.
    #[error("cannot read {}: {why}", path.display())]
    State {
        /// Path of the file.
        path: PathBuf,
        /// Details.
        why: String,
    },
    /// The file of `--metadata` cannot be used.
    #[error("cannot read the metadata snapshot {}: {why}", path.display())]
    Snapshot {
        /// Path of the file.
        path: PathBuf,
        /// Details.
        why: String,
    },
    /// A file of others has a name that the cluster needs.
    #[error("{}", InTheWay(path.clone()))]
    InTheWay {
        /// Path of the file.
        path: PathBuf,
    },
    /// The directory belongs to another cluster, or is not a cluster's directory.
    #[error("{} is not the directory of this cluster: {why}", path.display())]
    Foreign {
        /// Path of the directory.
        path: PathBuf,
        /// Details.
        why: String,
    },
    /// Log directories that nodes have used do not exist.
    #[error("{}", describe_missing(paths))]
    MissingLogDirs {
        /// Paths of the directories.
        paths: Vec<PathBuf>,
    },
    /// A directory of a cluster is a link whose target does not exist.
    #[error("the directory {} is missing: it is a link to {}", link.display(), target.display())]
    BrokenLink {
        /// Path of the directory.
        link: PathBuf,
        /// Content of the link.
        target: PathBuf,
    },
    /// Another process has locked the cluster and does not respond.
    #[error("cluster \"{name}\" is in use by another process that does not respond")]
    Busy {
        /// Name of the cluster.
        name: String,
    },
    /// An import would replace a cluster, and the user has not asked for that.
    #[error("cluster \"{name}\" exists")]
    Exists {
        /// Name of the cluster.
        name: String,
    },
    /// The data of a cluster cannot be copied or replaced while it runs.
    #[error("cluster \"{name}\" is running")]
    InUse {
        /// Name of the cluster.
        name: String,
    },
    /// Like [`UpError::InUse`], for a cluster that would lose its data if it were stopped.
    #[error("cluster \"{name}\" is running, and is deleted when it stops")]
    EphemeralInUse {
        /// Name of the cluster.
        name: String,
    },
    /// A command would delete data, and the user may mean another cluster.
    #[error("this command deletes data, and could mean cluster \"{}\"", names.join("\" or \""))]
    Ambiguous {
        /// Names of the clusters that the user may mean.
        names: Vec<String>,
    },
    /// Another cluster has taken the name of the one that was to be deleted.
    #[error("cluster \"{name}\" was created again in the meantime; nothing was deleted")]
    Recreated {
        /// Name of the cluster.
        name: String,
    },
    /// An ephemeral cluster would take over the data of a stopped cluster.
    #[error("cannot apply --ephemeral: cluster \"{name}\" exists and keeps its data")]
    KeepsData {
        /// Name of the cluster.
        name: String,
    },
    /// A node ended while the cluster was starting.
    #[error("node {node} {reason}")]
    NodeEnded {
        /// Id of the node.
        node: i32,
        /// Reason why the node ended.
        reason: String,
    },
    /// The cluster did not become ready in time.
    #[error("cluster \"{name}\" is not ready after {}: {reason}", show_duration(*waited))]
    NotReady {
        /// Name of the cluster.
        name: String,
        /// Time waited.
        waited: Duration,
        /// Missing condition.
        reason: String,
    },
    /// The injected faults prevent the election of a controller.
    #[error("cluster \"{name}\" cannot become ready: {reason}")]
    NoQuorum {
        /// Name of the cluster.
        name: String,
        /// Reason why there is no majority.
        reason: String,
    },
    /// A certificate or a user could not be created, or the brokers did not accept it.
    #[error("cannot {action}: {reason}")]
    Security {
        /// Attempted action.
        action: String,
        /// Reason for the failure.
        reason: String,
    },
    /// A user has a password that was set through Kafka's API, so no client files can be written for it.
    #[error("user \"{user}\" already has a SCRAM password, which `kr dev` does not know")]
    OwnPassword {
        /// Name of the user.
        user: String,
    },
    /// The cluster has no certificates and users.
    #[error("cluster \"{name}\" was not created with --secure")]
    NotSecured {
        /// Name of the cluster.
        name: String,
    },
    /// The cluster has no files for this user.
    #[error("there is no user \"{name}\"; the users are {}", users.join(", "))]
    UnknownUser {
        /// Name of the user.
        name: String,
        /// Names of all users.
        users: Vec<String>,
    },
    /// A topic could not be created.
    #[error("cannot create topic \"{topic}\": {reason}")]
    Topic {
        /// Name of the topic.
        topic: String,
        /// Reason for the failure.
        reason: String,
    },
}

impl UpError {
    pub(crate) fn disk(action: &'static str, path: &Path, source: io::Error) -> Self {
        match source.downcast() {
            Ok(InTheWay(path)) => Self::InTheWay { path },
            Err(source) => Self::Disk { action, path: path.to_owned(), source },
        }
    }

    /// Advice for the user.
    pub fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::Plan(error) => return error.hint().map(str::to_owned),
            Self::Port(error) => {
                return Some(
                    error.hint("choose another first port with --port N, or use free ports with --port 0"),
                );
            }
            Self::RegistryPort(error) => {
                return Some(error.hint("choose another port with --schema-registry=PORT"));
            }
            Self::Registry { .. } => {
                "start the cluster with --no-schema-registry, and check the topic _schemas"
            }
            Self::Running(refused) => return Some(hint_for_running(refused)),
            Self::OpenFiles(error) => {
                let limit = error.needed.max(1024);
                return Some(format!(
                    "raise the hard limit: as root with `ulimit -n {limit}`, or in Docker with --ulimit nofile={limit}"
                ));
            }
            Self::Disk { source, .. } => match source.kind() {
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                    "free some space, or choose another directory with KR_DATA_DIR"
                }
                _ => "set KR_DATA_DIR to a writable directory",
            },
            Self::State { .. } => {
                "start again with --fresh, which deletes all data of the cluster, or choose another --name"
            }
            Self::Snapshot { .. } => "--metadata needs a snapshot, such as `kr migrate dry-run --out` writes",
            Self::InTheWay { .. } => "move it elsewhere, then repeat the command",
            Self::Foreign { .. } => "choose another --name or KR_DATA_DIR, or move those files elsewhere",
            Self::MissingLogDirs { paths } => return Some(hint_for_missing(paths)),
            Self::BrokenLink { .. } => {
                "mount its disk or put the data back; to do without that data, replace the link by an empty directory"
            }
            Self::Busy { name } => return Some(format!("check it with `kr dev status --name {name}`")),
            Self::Exists { .. } => "choose another --name, or delete its data with --replace",
            Self::InUse { name } => return Some(format!("run `kr dev down --name {name}` first")),
            Self::EphemeralInUse { .. } => {
                "choose another --name, or keep its data with `kr dev snapshot save NAME`"
            }
            Self::Ambiguous { names } => {
                return Some(format!("repeat with --name {}", names.join(" or --name ")));
            }
            Self::Recreated { .. } => "check it with `kr dev status`",
            Self::KeepsData { .. } => OTHER_NAME_FOR_EPHEMERAL,
            Self::NoQuorum { reason, .. } if reason.ends_with(LOST_DISKS) => {
                "the quorum cannot recover; restore a snapshot, or delete all data with --fresh"
            }
            Self::NoQuorum { name, .. } => {
                return Some(format!("undo the faults with `kr dev heal --name {name}`"));
            }
            Self::NodeEnded { reason, .. } if reason.contains(&disk_full().to_string()) => {
                "free some space and run `kr dev up`, or choose another directory with KR_DATA_DIR"
            }
            Self::NodeEnded { .. } | Self::NotReady { .. } | Self::Security { .. } => {
                "see `kr dev logs` for details"
            }
            Self::NotSecured { .. } => "create a secured cluster with `kr dev up --secure MODE --name NAME`",
            Self::OwnPassword { user } => {
                return Some(format!("use that password, or first run `kr user delete {user}`"));
            }
            Self::UnknownUser { .. } => "add it with `kr dev add-user NAME`",
            Self::Topic { .. } => return None,
        };
        Some(hint.to_owned())
    }
}

/// Returns advice for log directories that are missing.
fn hint_for_missing(paths: &[PathBuf]) -> String {
    let words: Vec<String> = paths.iter().map(|path| shell::word(&path.to_string_lossy())).collect();
    format!(
        "put the data back, or accept an empty disk and the loss of its records with `mkdir {}`",
        words.join(" ")
    )
}

/// Returns advice for an option that does not fit a running cluster.
fn hint_for_running(OptionRefused { name, option, is_ephemeral, .. }: &OptionRefused) -> String {
    if ["--nodes ", "--controllers "].iter().any(|start| option.starts_with(start)) {
        format!("use `kr dev node add --name {name}` or `kr dev node remove`")
    } else if option == "--ephemeral" {
        OTHER_NAME_FOR_EPHEMERAL.to_owned()
    } else if *is_ephemeral {
        format!("choose another --name, or delete this ephemeral cluster with `kr dev down --name {name}`")
    } else {
        format!(
            "run `kr dev down --name {name}` first, because this needs a restart; or choose another --name"
        )
    }
}

fn describe_missing(paths: &[PathBuf]) -> String {
    let shown: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
    match &shown[..] {
        [only] => format!("the log directory {only} is missing"),
        _ => format!("the log directories {} are missing", shown.join(", ")),
    }
}

/// Returns a short description of common disk errors.
fn reason(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::StorageFull => "the disk is full".to_owned(),
        io::ErrorKind::QuotaExceeded => "the disk quota is used up".to_owned(),
        io::ErrorKind::ReadOnlyFilesystem => "the file system is read-only".to_owned(),
        io::ErrorKind::PermissionDenied => "no permission".to_owned(),
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hint_for_a_used_port_tells_how_to_find_an_unknown_holder() {
        for error in [UpError::Port, UpError::RegistryPort] {
            let hint = |by| error(PortError::Taken { port: 9092, by }).hint().expect("a hint");
            assert!(hint(None).contains("`sudo lsof -i :9092`"));
            assert!(!hint(Some("java (pid 7)".to_owned())).contains("lsof"));
        }
    }

    #[test]
    fn failed_node_gets_the_hint_for_a_full_disk_only_if_it_is_full() {
        let hint = |error: io::Error| {
            let reason = format!("cannot write /workspace/log: {error}");
            UpError::NodeEnded { node: 1, reason }.hint().expect("a hint")
        };
        assert!(hint(disk_full()).contains("free some space"));
        assert!(hint(io::ErrorKind::PermissionDenied.into()).contains("kr dev logs"));
    }

    #[test]
    fn disk_errors_have_readable_descriptions() {
        let error = |kind: io::ErrorKind| UpError::disk("create", Path::new("/d"), kind.into());
        assert_eq!(error(io::ErrorKind::StorageFull).to_string(), "cannot create /d: the disk is full");
        assert_eq!(
            error(io::ErrorKind::ReadOnlyFilesystem).to_string(),
            "cannot create /d: the file system is read-only"
        );
        assert!(error(io::ErrorKind::StorageFull).hint().expect("a hint").contains("free some space"));
    }
}
