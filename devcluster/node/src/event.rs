//! Events that the driver passes to a node.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use bytes::Bytes;
use kr_log::{Cleaning, CleaningStep, LogError};
use kr_wire::ids::NodeId;

/// Id of an inbound connection, assigned by the driver. Ids are unique within one run of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnId(pub u64);

/// Id of an outbound connection, assigned by the node. Ids are unique within one run of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(pub u64);

/// Id of a flush requested with [`Output::Flush`](crate::Output::Flush).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FlushToken(pub u64);

/// Id of a log cleaning started with [`Output::Clean`](crate::Output::Clean).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CleaningToken(pub u64);

/// Kind of listener that accepted a connection. The local port distinguishes the listeners of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Listener {
    /// Clients and other brokers.
    Broker,
    /// Controllers and brokers of the same cluster.
    Controller,
}

/// Default listener for clients and brokers.
pub(crate) const BROKER_LISTENER: &str = "PLAINTEXT";
/// Listener name with which brokers register the address for clients on other machines. It uses the same socket.
pub(crate) const EXTERNAL_LISTENER: &str = "EXTERNAL";
/// Listener name with which brokers register the address for other nodes, unless they have the default listener.
pub(crate) const NODES_LISTENER: &str = "KR_NODES";
/// Listener for controllers.
pub(crate) const CONTROLLER_LISTENER: &str = "CONTROLLER";

/// Reason why an outbound connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkDownReason {
    /// The connection was refused, because no process listens on the port.
    Refused,
    /// The other end closed or reset an established connection.
    Closed,
    /// The network or the host is unreachable.
    Unreachable,
}

/// Event for a node.
#[derive(Debug)]
pub enum Event {
    /// The driver accepted a connection.
    Accepted {
        /// Id of the new connection.
        conn: ConnId,
        /// Listener that accepted it.
        listener: Listener,
        /// Local address, which the client connected to.
        local: SocketAddr,
        /// Address of the client.
        remote: SocketAddr,
    },
    /// The TLS handshake of an inbound connection is complete. Frames follow only after this event.
    TlsEstablished {
        /// Connection.
        conn: ConnId,
        /// Distinguished name (RFC 2253) of the verified client certificate, if there is one.
        subject: Option<String>,
    },
    /// The driver gives up a connection that has not logged in. `Closed` follows.
    LoginFailed {
        /// Connection.
        conn: ConnId,
        /// Cause, for the log.
        cause: String,
    },
    /// A complete frame was received, without its four length bytes.
    Frame {
        /// Connection that received it.
        conn: ConnId,
        /// Request header and body.
        frame: Bytes,
    },
    /// An inbound connection was closed by the client or the driver. No further events follow for it.
    Closed {
        /// Closed connection.
        conn: ConnId,
    },
    /// An outbound connection is established.
    LinkUp {
        /// Connection requested with [`Output::Dial`](crate::Output::Dial).
        link: LinkId,
    },
    /// A complete frame was received on an outbound connection, without its four length bytes.
    LinkFrame {
        /// Connection that received it.
        link: LinkId,
        /// Response header and body: in one piece, or in the pieces that the other node has sent.
        frame: Vec<Bytes>,
    },
    /// An outbound connection failed or was closed.
    LinkDown {
        /// Closed connection.
        link: LinkId,
        /// Reason.
        reason: LinkDownReason,
    },
    /// A flush is complete and all its files are durable, or it failed.
    Flushed {
        /// Id of the flush.
        token: FlushToken,
        /// Error message if the flush failed.
        result: Result<(), String>,
    },
    /// A log cleaning has completed a segment or the whole log, or it failed and was discarded.
    Cleaned {
        /// Id of the cleaning.
        token: CleaningToken,
        /// The cleaning with its last step, which is never [`CleaningStep::Working`].
        result: Result<(Box<Cleaning>, CleaningStep), LogError>,
    },
    /// Rules were removed from [`NodeConfig::fault_rules`](crate::NodeConfig::fault_rules).
    FaultRulesRemoved,
    /// A fault has begun or ended: replace [`NodeConfig::working_nodes`](crate::NodeConfig::working_nodes).
    WorkingNodes(BTreeSet<NodeId>),
    /// The time [`Node::next_deadline`](crate::Node::next_deadline) has been reached.
    Tick,
    /// Write the checkpoints of all partitions now, because the files are about to be copied.
    Checkpoint,
    /// Start a controlled shutdown, which ends with [`Output::Stopped`](crate::Output::Stopped). If this event is sent
    /// again, the node stops without waiting for the controller or for a new leader of the quorum.
    Shutdown,
}
