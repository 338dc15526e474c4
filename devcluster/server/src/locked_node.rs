//! Kafka node as the core of a server.

use std::io;

use kr_log::DirLock;
use kr_node::{Event, ForcedRebalance, Node, NodeStatus, Output, SocketRules};
use kr_wire::time::{Mono, Now};

use crate::Core;
use crate::handle::NodeHandle;
use crate::server::{NodeServer, ServerConfig};

/// Node together with the locks of its log directories.
pub struct LockedNode {
    /// Running node.
    pub node: Node,
    /// Locks, which are released after the node has closed its files.
    pub locks: Vec<DirLock>,
}

impl LockedNode {
    /// Runs a node on its own thread, like [`NodeServer::spawn`].
    ///
    /// This function is not generic, so that the event loop is compiled in this crate. Release builds do not optimise the
    /// crate of the caller.
    ///
    /// # Errors
    /// Fails if the system cannot start a thread.
    pub fn spawn(
        config: ServerConfig,
        start: Box<dyn FnOnce(Now) -> Result<Self, String> + Send>,
    ) -> io::Result<NodeHandle<NodeStatus>> {
        NodeServer::spawn(config, start)
    }
}

impl Core for LockedNode {
    type Status = NodeStatus;

    fn handle(&mut self, event: Event, now: Now) {
        self.node.handle(event, now);
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.node.poll_output()
    }

    fn next_deadline(&self) -> Option<Mono> {
        self.node.next_deadline()
    }

    fn socket_rules(&self) -> Vec<SocketRules> {
        self.node.socket_rules()
    }

    fn force_rebalance(&mut self, only: Option<&str>, now: Now) -> Option<Vec<ForcedRebalance>> {
        self.node.force_rebalance(only, now)
    }

    fn status(&self) -> NodeStatus {
        self.node.status()
    }
}
