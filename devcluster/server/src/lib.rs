//! Runs a node on real sockets, files and clocks, with tokio. The protocol is in `kr_node`.
//!
//! Each node has one OS thread with a current-thread runtime, and all its sockets live on that thread:
//!
//! ```text
//! listener ─accept─▶ channel ─frame─▶ events ─▶ Core::handle ─▶ Core::poll_output ─▶ channel, peers,
//!    (limits)       (bounded)        (one queue)   (one turn drains all that is ready)    flush pool, log
//! ```
//!
//! A turn handles all events that are ready before it performs the outputs, so that one write and one flush serve many
//! requests. A supervisor uses [`NodeHandle`] to kill, pause, resume or shut down the node, or to read its status.

mod cleaner;
mod clock;
mod control;
mod faulty_disk;
mod flush;
mod handle;
mod limits;
mod locked_node;
mod net;
mod panics;
mod server;
mod syncs;

use kr_wire::time::{Mono, Now};

pub use crate::clock::{Clock, StallWatch};
pub use crate::faulty_disk::{DiskDefect, FaultyDisk};
pub use crate::flush::FlushPool;
pub use crate::handle::{Exit, Freeze, NodeHandle};
pub use crate::limits::Limits;
pub use crate::locked_node::{LockedNode, RequestSink};
pub use crate::net::login::{check_tls, tls_config};
pub use crate::net::memory::MemoryNetwork;
pub use crate::server::{LogSink, NodeServer, ServerConfig};
pub use crate::syncs::{DeferredSyncs, Syncs};

/// State machine that the server runs: [`LockedNode`], or a small one in tests.
pub trait Core: 'static {
    /// Result of [`NodeHandle::status`].
    type Status: Send + 'static;

    /// Handles an event. [`Core::poll_output`] then returns its effects.
    fn handle(&mut self, event: kr_node::Event, now: Now);

    /// Returns the next effect. The server performs them in this order.
    fn poll_output(&mut self) -> Option<kr_node::Output>;

    /// Returns the time at which [`kr_node::Event::Tick`] is due.
    fn next_deadline(&self) -> Option<Mono>;

    /// Returns the rules for the ports that require TLS or a login.
    fn socket_rules(&self) -> Vec<kr_node::SocketRules> {
        Vec::new()
    }

    /// Starts a rebalance of one group or of all, like [`kr_node::Node::force_rebalance`].
    fn force_rebalance(
        &mut self,
        _only: Option<&str>,
        _action: kr_node::GroupAction,
        _now: Now,
    ) -> Option<Vec<kr_node::ForcedRebalance>> {
        None
    }

    /// Returns the chores of the machine's disk.
    fn housekeeping(&self) -> Option<kr_log::Housekeeping> {
        None
    }

    /// Returns the state of the machine.
    fn status(&self) -> Self::Status;
}
