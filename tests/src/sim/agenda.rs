//! Virtual clock and scheduled events. Events that are due at the same time happen in the order in which they were
//! scheduled.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_log::{Cleaning, DiskFile};
use kr_node::{CleaningToken, FlushToken};

use super::net::{ConnectionId, Way};

/// Microseconds in a millisecond.
pub const MS: u64 = 1000;

/// Deliberate end of nodes. They start again soon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outage {
    /// One node performs a controlled shutdown.
    StopOne,
    /// All nodes shut down cleanly.
    StopAll,
    /// All processes are killed.
    KillAll,
}

/// Scheduled event.
#[derive(Debug)]
pub enum Item {
    /// A connection attempt reaches the machine of the server.
    Syn(ConnectionId),
    /// The next parcel of a connection arrives at the other end.
    Arrive(ConnectionId, Way),
    /// A flush is complete.
    Flushed {
        /// Id of the node.
        node: i32,
        /// Number of the process on this node.
        life: u64,
        /// Id of the flush.
        token: FlushToken,
        /// Files that have not been synced yet. Empty if the sync itself was fast and only its response is slow.
        files: Vec<Arc<dyn DiskFile>>,
    },
    /// A cleaner thread performs its next step.
    Clean {
        /// Id of the node.
        node: i32,
        /// Number of the process on this node.
        life: u64,
        /// Id of the cleaning.
        token: CleaningToken,
        /// State of the cleaning.
        cleaning: Box<Cleaning>,
    },
    /// The process on this machine starts.
    Start(i32),
    /// The process on this machine resumes after a pause.
    Resume(i32),
    /// A client checks if it has something to do.
    Client(usize),
    /// A fault may be injected.
    Fault,
    /// The developer stops or kills nodes.
    Outage(Outage),
    /// The process of all nodes, or one of its threads, stalls.
    Stall,
    /// A node may join or leave the cluster, or get an empty disk.
    Reshape,
    /// A cut in the network ends.
    Heal(u64),
    /// A full disk has free space again.
    Freed(i32),
    /// A crash that was planned during a disk operation happens now, even if there was no such operation.
    Crash {
        /// Id of the node.
        node: i32,
        /// Number of the process on this node.
        life: u64,
    },
}

/// Virtual clock and scheduled events.
#[derive(Debug, Default)]
pub struct Agenda {
    now: u64,
    planned: u64,
    items: BTreeMap<(u64, u64), Item>,
}

impl Agenda {
    /// Returns the current time in microseconds since the start of the run.
    pub fn now(&self) -> u64 {
        self.now
    }

    /// Schedules an event. A time in the past is replaced by the current time.
    pub fn at(&mut self, at: u64, item: Item) {
        self.planned += 1;
        self.items.insert((at.max(self.now), self.planned), item);
    }

    /// Schedules an event after a delay in microseconds.
    pub fn after(&mut self, delay: u64, item: Item) {
        self.at(self.now + delay, item);
    }

    /// Returns the time of the next event.
    pub fn next_at(&self) -> Option<u64> {
        self.items.first_key_value().map(|((at, _), _)| *at)
    }

    /// Advances the clock.
    pub fn advance(&mut self, to: u64) {
        self.now = self.now.max(to);
    }

    /// Returns the next event and advances the clock to its time.
    pub fn take(&mut self) -> Option<Item> {
        let ((at, _), item) = self.items.pop_first()?;
        self.advance(at);
        Some(item)
    }
}
