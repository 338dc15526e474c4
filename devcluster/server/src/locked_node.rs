//! Kafka node as the core of a server.

use std::io;

use kr_log::{DirLock, Housekeeping};
use kr_node::{
    Event, ForcedRebalance, GroupAction, Node, NodeStatus, Observation, ObservedDetail, Output, SocketRules,
};
use kr_wire::time::{Mono, Now};

use crate::Core;
use crate::clock::Clock;
use crate::handle::NodeHandle;
use crate::server::{NodeServer, ServerConfig};

/// Receiver of the reports about the requests of a node. Both callbacks run on the node's thread.
pub struct RequestSink {
    /// Returns the requests to report. It is called before each event.
    pub detail: Box<dyn Fn() -> ObservedDetail + Send>,
    /// Receives a report with the current time, before the response is written to its socket.
    pub observe: Box<dyn FnMut(Observation, Now) + Send>,
}

/// Node together with the locks of its log directories.
pub struct LockedNode {
    /// Running node.
    pub node: Node,
    /// Locks, which are released after the node has closed its files.
    pub locks: Vec<DirLock>,
    /// Receiver of the served requests.
    pub requests: RequestSink,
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

    fn report_requests(&mut self) {
        while let Some(observation) = self.node.poll_observation() {
            (self.requests.observe)(observation, Clock::now());
        }
    }
}

impl Drop for LockedNode {
    fn drop(&mut self) {
        self.node.end_observation();
        self.report_requests();
    }
}

impl Core for LockedNode {
    type Status = NodeStatus;

    fn handle(&mut self, event: Event, now: Now) {
        self.node.observe((self.requests.detail)());
        self.node.handle(event, now);
        self.report_requests();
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

    fn force_rebalance(
        &mut self,
        only: Option<&str>,
        action: GroupAction,
        now: Now,
    ) -> Option<Vec<ForcedRebalance>> {
        let rebalances = self.node.force_rebalance(only, action, now);
        self.report_requests();
        rebalances
    }

    fn housekeeping(&self) -> Option<Housekeeping> {
        Some(self.node.housekeeping().clone())
    }

    fn status(&self) -> NodeStatus {
        self.node.status()
    }
}
