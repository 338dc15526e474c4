//! Effects that the driver performs for a node, in order.

use std::fmt;
use std::sync::Arc;

use kr_log::{Cleaning, DiskFile, Piece};
use kr_wire::frame::Frame;

use crate::config::listeners::SocketRules;
use crate::event::{CleaningToken, ConnId, FlushToken, LinkId};

/// Severity of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// An operator should take action.
    Error,
    /// An operator may need to know this.
    Warn,
    /// A change of state.
    Info,
    /// Details for developers.
    Debug,
}

/// Effect that the driver performs.
pub enum Output {
    /// Send a frame on an inbound connection. The order of the frames must be kept.
    Send {
        /// Connection to send on.
        conn: ConnId,
        /// Parts of the frame, including the length bytes.
        frame: Frame<Piece>,
    },
    /// Close an inbound connection after all data was sent. No `Closed` event follows.
    Close {
        /// Connection to close.
        conn: ConnId,
    },
    /// Stop reading from an inbound connection because of a quota, or continue.
    Mute {
        /// Connection.
        conn: ConnId,
        /// True to stop reading.
        is_muted: bool,
    },
    /// Lift the limits that apply to an inbound connection before its login.
    LoggedIn {
        /// Connection.
        conn: ConnId,
    },
    /// Load the stores of a listener again, for new connections. If that fails, the old ones stay in use.
    Reload(Box<SocketRules>),
    /// Open an outbound connection. A `LinkUp` or `LinkDown` event follows.
    Dial {
        /// Id of the new connection.
        link: LinkId,
        /// Host name or address.
        host: String,
        /// TCP port.
        port: u16,
    },
    /// Send a frame on an established outbound connection.
    LinkSend {
        /// Connection to send on.
        link: LinkId,
        /// Parts of the frame, including the length bytes.
        frame: Frame,
    },
    /// Close an outbound connection immediately. No `LinkDown` event follows.
    LinkClose {
        /// Connection to close.
        link: LinkId,
    },
    /// Flush files to disk in the background. A `Flushed` event follows. Flushes may complete in any order.
    Flush {
        /// Id of the flush.
        token: FlushToken,
        /// Files to flush.
        files: Vec<Arc<dyn DiskFile>>,
        /// True if the quorum waits for this flush. Urgent flushes have priority.
        urgent: bool,
    },
    /// Compact a log in the background. A `Cleaned` event follows when a segment or the whole log is complete.
    Clean {
        /// Id of the cleaning.
        token: CleaningToken,
        /// Cleaning to run.
        cleaning: Box<Cleaning>,
        /// Maximum number of bytes to read and write per second.
        max_bytes_per_second: f64,
    },
    /// Write a line to the node's log.
    Log {
        /// Severity.
        level: Level,
        /// Text of the line.
        message: String,
    },
    /// The controlled shutdown is complete, and all files are flushed and closed. The node must not be used again.
    Stopped,
    /// An unrecoverable error occurred. The node must not be used again.
    Fatal {
        /// Description of the problem.
        reason: String,
    },
}

impl fmt::Debug for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Send { conn, frame } => {
                let bytes: usize = frame.iter().map(Piece::len).sum();
                write!(f, "Send({}, {bytes} bytes)", conn.0)
            }
            Self::Close { conn } => write!(f, "Close({})", conn.0),
            Self::Mute { conn, is_muted } => write!(f, "Mute({}, {is_muted})", conn.0),
            Self::LoggedIn { conn } => write!(f, "LoggedIn({})", conn.0),
            Self::Reload(rules) => write!(f, "Reload({})", rules.listener),
            Self::Dial { link, host, port } => write!(f, "Dial({}, {host}:{port})", link.0),
            Self::LinkSend { link, frame } => {
                let bytes: usize = frame.iter().map(bytes::Bytes::len).sum();
                write!(f, "LinkSend({}, {bytes} bytes)", link.0)
            }
            Self::LinkClose { link } => write!(f, "LinkClose({})", link.0),
            Self::Flush { token, files, urgent } => {
                let urgent = if *urgent { ", urgent" } else { "" };
                write!(f, "Flush({}, {} files{urgent})", token.0, files.len())
            }
            Self::Clean { token, cleaning, .. } => {
                write!(f, "Clean({}, {})", token.0, cleaning.dir().display())
            }
            Self::Log { level, message } => write!(f, "Log({level:?}, {message})"),
            Self::Stopped => f.write_str("Stopped"),
            Self::Fatal { reason } => write!(f, "Fatal({reason})"),
        }
    }
}
