//! Handle with which a supervisor controls a running node.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_node::{CleaningToken, Event, FlushToken, ForcedRebalance, GroupAction};
use tokio::sync::{mpsc, oneshot, watch};

use crate::cleaner::CleaningResult;
use crate::control::{Control, Wanted};

/// Reason why the thread of a node ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The controlled shutdown is complete.
    Stopped,
    /// The node was killed. It flushed nothing and informed no other node.
    Killed,
    /// The node could not start.
    NotStarted(String),
    /// The node stopped because of an error that it cannot handle, usually of its disk.
    Fatal(String),
    /// The node panicked because of a bug. Other nodes of the process keep running.
    Panicked(String),
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stopped => f.write_str("stopped"),
            Self::Killed => f.write_str("killed"),
            Self::NotStarted(reason) => write!(f, "could not start: {reason}"),
            Self::Fatal(reason) => write!(f, "failed: {reason}"),
            Self::Panicked(reason) => write!(f, "panicked: {reason}"),
        }
    }
}

/// Message to the thread of a node, from the supervisor, the flush pool or a cleaner. The queue needs no limit, because
/// the number of messages is limited by the work that the node requested.
pub(crate) enum NodeMessage<S> {
    /// Check the control switch.
    Wake,
    /// Pass an event to the node.
    Event(Event),
    /// Return the status of the node.
    Status(oneshot::Sender<S>),
    /// Confirm on the first channel, and then do nothing until the second one is closed.
    Freeze(oneshot::Sender<()>, std::sync::mpsc::Receiver<()>),
    /// Cut the links to these ports and restore all others.
    CutOff(BTreeSet<u16>),
    /// Delay the links to these ports, and no others.
    SlowDown(BTreeMap<u16, Duration>),
    /// Start a rebalance of one group, or of all groups.
    Rebalance(Option<String>, GroupAction, oneshot::Sender<Option<Vec<ForcedRebalance>>>),
    /// A flush is complete or has failed.
    Flushed(FlushToken, Result<(), String>),
    /// A cleaning needs its log or has failed.
    Cleaned(CleaningToken, CleaningResult),
}

/// Keeps a node from changing its files, except the unfinished output of its cleaners. Dropping it lets the node continue.
#[derive(Debug)]
pub struct Freeze {
    control: Arc<Control>,
    confirmation: Option<oneshot::Receiver<()>>,
    _end: std::sync::mpsc::Sender<()>,
}

impl Freeze {
    /// Waits until the node has stopped between two events or has ended, and its chores are done.
    pub async fn confirmed(&mut self) {
        if let Some(confirmation) = self.confirmation.take() {
            let _ = confirmation.await;
        }

        let control = self.control.clone();
        let _ = tokio::task::spawn_blocking(move || control.finish_chores()).await;
    }
}

/// A node that was started with [`crate::NodeServer::spawn`]. Dropping the handle kills the node.
pub struct NodeHandle<S> {
    pub(crate) control: Arc<Control>,
    pub(crate) sender: mpsc::UnboundedSender<NodeMessage<S>>,
    pub(crate) exit: watch::Receiver<Option<Exit>>,
}

impl<S> NodeHandle<S> {
    /// Kills the node: its sockets are closed and nothing more is written or flushed.
    pub fn kill(&self) {
        self.control.set(Wanted::Killed);
        self.wake();
    }

    /// Freezes the node: its sockets stay open, but it reads and answers nothing, and its timers stop.
    pub fn pause(&self) {
        self.control.set(Wanted::Paused);
        self.wake();
    }

    /// Resumes a frozen node.
    pub fn resume(&self) {
        self.control.set(Wanted::Running);
    }

    /// Makes the node write its checkpoints and stop, so that its files can be copied. Unlike a pause, only the caller
    /// can end this.
    pub fn freeze(&self) -> Freeze {
        // Records that were deleted since the last checkpoint would otherwise return in the copy.
        if !self.is_paused() {
            self.send(Event::Checkpoint);
        }

        let (confirm, confirmation) = oneshot::channel();
        let (end, ended) = std::sync::mpsc::channel();
        let _ = self.sender.send(NodeMessage::Freeze(confirm, ended));
        // A paused node reads the message only when it is resumed.
        Freeze {
            control: self.control.clone(),
            confirmation: (!self.is_paused()).then_some(confirmation),
            _end: end,
        }
    }

    /// Returns true if the node is frozen.
    pub fn is_paused(&self) -> bool {
        self.control.wanted() == Wanted::Paused
    }

    /// Starts a controlled shutdown. [`NodeHandle::exited`] waits for its end.
    pub fn shutdown(&self) {
        self.send(Event::Shutdown);
    }

    /// Passes an event to the node. A frozen node gets it when it resumes.
    pub fn send(&self, event: Event) {
        // Sending fails only if the node has already ended.
        let _ = self.sender.send(NodeMessage::Event(event));
    }

    /// Cuts the links from this node to exactly these ports: data is held back in both directions and no connection is
    /// closed. Connections that other nodes opened to this node are cut on their side.
    pub fn cut_off(&self, ports: BTreeSet<u16>) {
        let _ = self.sender.send(NodeMessage::CutOff(ports));
    }

    /// Delays the frames on the links from this node to exactly these ports, once in each direction. Connections that
    /// other nodes opened to this node are delayed on their side.
    pub fn slow_down(&self, delays: BTreeMap<u16, Duration>) {
        let _ = self.sender.send(NodeMessage::SlowDown(delays));
    }

    /// Starts a rebalance of one group, or of all groups that the node coordinates. Returns the groups that exist, or
    /// `None` if the node is not the coordinator, is frozen, or does not answer within `patience`.
    pub async fn force_rebalance(
        &self,
        only: Option<&str>,
        action: GroupAction,
        patience: Duration,
    ) -> Option<Vec<ForcedRebalance>> {
        if self.is_paused() {
            return None;
        }
        let (answer, forced) = oneshot::channel();
        self.sender.send(NodeMessage::Rebalance(only.map(str::to_owned), action, answer)).ok()?;
        tokio::time::timeout(patience, forced).await.ok()?.ok()?
    }

    /// Returns the status of the node, or `None` if it has ended, is frozen, or does not answer within `patience`.
    pub async fn status(&self, patience: Duration) -> Option<S> {
        if self.is_paused() {
            return None;
        }
        let (answer, status) = oneshot::channel();
        self.sender.send(NodeMessage::Status(answer)).ok()?;
        tokio::time::timeout(patience, status).await.ok()?.ok()
    }

    /// Returns the reason why the node ended, or `None` if it is running.
    pub fn exit(&self) -> Option<Exit> {
        self.exit.borrow().clone()
    }

    /// Waits until the node's thread has ended and its sockets are closed.
    pub async fn exited(&self) -> Exit {
        let mut exit = self.exit.clone();
        match exit.wait_for(Option::is_some).await {
            Ok(exit) => exit.clone().unwrap_or(Exit::Killed),
            // The sender was dropped without a value, which happens only when the process ends.
            Err(_) => Exit::Killed,
        }
    }

    /// Returns a receiver for the exit reason that outlives the handle.
    pub fn watch_exit(&self) -> watch::Receiver<Option<Exit>> {
        self.exit.clone()
    }

    fn wake(&self) {
        let _ = self.sender.send(NodeMessage::Wake);
    }
}

impl<S> Drop for NodeHandle<S> {
    fn drop(&mut self) {
        self.kill();
    }
}

impl<S> fmt::Debug for NodeHandle<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeHandle").field("control", &self.control).field("exit", &self.exit).finish()
    }
}
