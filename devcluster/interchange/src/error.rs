//! Reasons why a cluster cannot be exported or imported, each with advice for the user.

use std::io;
use std::path::{Path, PathBuf};

use kr_devcluster::UpError;
use kr_text::list::first_few;

/// Maximum number of names in a message.
const NAMED: usize = 5;

/// Reason why a cluster cannot be exported or imported.
#[derive(Debug, thiserror::Error)]
pub enum InterchangeError {
    /// The local cluster cannot be read or created.
    #[error(transparent)]
    Cluster(#[from] UpError),
    /// A log directory has an unreadable file.
    #[error(transparent)]
    Log(#[from] kr_log::LogError),
    /// Reading or writing a file failed.
    #[error("cannot {action} {}: {source}", path.display())]
    Io {
        /// Attempted action.
        action: &'static str,
        /// Path of the file or directory.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The source cannot be used, or the target must not be written.
    #[error("{reason}")]
    Refused {
        /// Description of the problem.
        reason: String,
        /// Advice for the user.
        hint: String,
    },
    /// A container is one of several nodes of a cluster.
    #[error("cannot run one container for each node: {evidence}")]
    PartOfCluster {
        /// Setting that shows it.
        evidence: String,
        /// Number of brokers that the cluster probably has.
        brokers: u32,
        /// Service of a Compose file that replaces all nodes.
        service: String,
    },
    /// The copy would differ from the original, and the user has not accepted that.
    #[error("the copy would differ from the original: {}", .0.join("; "))]
    Differences(Vec<String>),
    /// The user has interrupted the copy.
    #[error("interrupted; the incomplete copy was deleted")]
    Interrupted,
}

impl InterchangeError {
    /// Returns the conversion of an I/O error at a path.
    pub(crate) fn at<'a>(action: &'static str, path: &'a Path) -> impl Fn(io::Error) -> Self + 'a {
        move |source| Self::Io { action, path: path.to_owned(), source }
    }

    pub(crate) fn refused(reason: impl Into<String>, hint: impl Into<String>) -> Self {
        Self::Refused { reason: reason.into(), hint: hint.into() }
    }

    /// Advice for the user.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Cluster(error) => error.hint(),
            Self::Refused { hint, .. } => Some(hint.clone()),
            Self::PartOfCluster { brokers, .. } => Some(format!(
                "replace the brokers, controllers and ZooKeeper with the printed service, which has KR_DEV_OPTIONS=\"--nodes {brokers}\""
            )),
            Self::Differences(_) => {
                Some("add --unsafe to import it anyway; the original directories stay unchanged".to_owned())
            }
            Self::Log(_) | Self::Io { .. } | Self::Interrupted => None,
        }
    }
}

/// Formats a noun with names, such as `brokers 1, 2`.
pub(crate) fn named(noun: &str, names: impl IntoIterator<Item = impl ToString>) -> String {
    let names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
    let plural = if names.len() == 1 { "" } else { "s" };
    format!("{noun}{plural} {}", first_few(names, NAMED))
}
