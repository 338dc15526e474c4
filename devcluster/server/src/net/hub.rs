//! State shared by all sockets of a node: the event queue, the connections and links, and the memory limit.
//!
//! Only the node's thread uses it, so it needs no locks.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, HashMap, VecDeque};
use std::net::IpAddr;
use std::rc::Rc;

use kr_node::{ConnId, Event, LinkId};
use tokio::sync::Notify;
use tokio::task::AbortHandle;

use crate::limits::Limits;
use crate::net::channel::Channel;
use crate::net::login::LoginRules;
use crate::net::memory::MemoryNetwork;

/// Size of the buffer for reading and for encrypting. All sockets share it, so that idle connections need no memory.
const SCRATCH_BYTES: usize = 64 * 1024;

/// Minimum time between two warnings about connections, because refused clients try again at once.
const WARNING_INTERVAL_SECONDS: u64 = 60;

/// Outbound connection, possibly still being established.
pub(crate) struct Link {
    pub(crate) task: AbortHandle,
    pub(crate) channel: Option<Rc<Channel>>,
    /// Port of the remote end.
    pub(crate) port: u16,
}

/// Shared state of the sockets of one node.
pub(crate) struct Hub {
    pub(crate) limits: Limits,
    pub(crate) network: MemoryNetwork,
    /// Events for the node. The limits of the channels also limit the length of this queue.
    pub(crate) events: RefCell<VecDeque<Event>>,
    /// Wakes the node's loop.
    pub(crate) wake: Notify,
    pub(crate) conns: RefCell<HashMap<ConnId, Rc<Channel>>>,
    pub(crate) links: RefCell<HashMap<LinkId, Link>>,
    /// Ports to which all links are cut. Data for them is held back, as if packets were lost.
    cut_off: RefCell<BTreeSet<u16>>,
    cut_changed: Notify,
    pub(crate) scratch: RefCell<Box<[u8]>>,
    /// Total size of all unanswered requests in bytes.
    held: Cell<usize>,
    /// Total size of the frames of connections that have not logged in.
    pub(crate) login_bytes: Cell<usize>,
    /// Rules of the listeners by port.
    pub(crate) rules: RefCell<HashMap<u16, LoginRules>>,
    /// Channels that have stopped reading because the node is at its memory limit.
    starved: RefCell<Vec<Rc<Channel>>>,
    /// Number of seconds that the node has been running, without the time in which it was paused.
    pub(crate) seconds: Cell<u64>,
    last_conn: Cell<u64>,
    /// Warning that the node's loop has yet to log.
    pub(crate) warning: Cell<Option<String>>,
    /// Value of `seconds` from which the next warning is logged.
    next_warning: Cell<u64>,
}

impl Hub {
    pub(crate) fn new(limits: Limits, network: MemoryNetwork) -> Self {
        Self {
            limits,
            network,
            events: RefCell::default(),
            wake: Notify::new(),
            conns: RefCell::default(),
            links: RefCell::default(),
            cut_off: RefCell::default(),
            cut_changed: Notify::new(),
            scratch: RefCell::new(vec![0; SCRATCH_BYTES].into_boxed_slice()),
            held: Cell::new(0),
            login_bytes: Cell::new(0),
            rules: RefCell::default(),
            starved: RefCell::default(),
            seconds: Cell::new(0),
            last_conn: Cell::new(0),
            warning: Cell::new(None),
            next_warning: Cell::new(0),
        }
    }

    /// Queues an event and wakes the loop.
    pub(crate) fn push(&self, event: Event) {
        self.events.borrow_mut().push_back(event);
        self.wake.notify_one();
    }

    /// Logs a warning about connections, unless there was one recently.
    pub(crate) fn warn(&self, message: String) {
        if self.seconds.get() >= self.next_warning.get() {
            self.next_warning.set(self.seconds.get() + WARNING_INTERVAL_SECONDS);
            self.warning.set(Some(message));
            self.wake.notify_one();
        }
    }

    /// Cuts the links to exactly these ports and restores all others.
    pub(crate) fn cut_off(&self, ports: BTreeSet<u16>) {
        for link in self.links.borrow().values() {
            if let Some(channel) = &link.channel {
                channel.set_cut(ports.contains(&link.port));
            }
        }
        self.cut_off.replace(ports);
        self.cut_changed.notify_waiters();
    }

    /// Returns the remote port of a link that is open or being established.
    pub(crate) fn port_of(&self, link: LinkId) -> Option<u16> {
        self.links.borrow().get(&link).map(|link| link.port)
    }

    /// Returns true if the links to a port are cut.
    pub(crate) fn is_cut_off(&self, port: u16) -> bool {
        self.cut_off.borrow().contains(&port)
    }

    /// Waits until the links to a port are restored.
    pub(crate) async fn reachable(&self, port: u16) {
        loop {
            let changed = self.cut_changed.notified();
            if !self.is_cut_off(port) {
                return;
            }
            changed.await;
        }
    }

    /// Returns the id for a new inbound connection.
    pub(crate) fn next_conn(&self) -> ConnId {
        self.last_conn.set(self.last_conn.get() + 1);
        ConnId(self.last_conn.get())
    }

    /// Returns the number of inbound connections from this address.
    pub(crate) fn conns_from(&self, ip: IpAddr) -> usize {
        self.conns.borrow().values().filter(|channel| channel.remote == ip).count()
    }

    /// Returns the oldest inbound connection that has not logged in or has never sent a complete request.
    pub(crate) fn oldest_silent(&self) -> Option<(ConnId, Rc<Channel>)> {
        let conns = self.conns.borrow();
        let silent =
            conns.iter().filter(|(_, channel)| channel.requests.get() == 0 || channel.login.get().is_some());
        silent.min_by_key(|(conn, _)| **conn).map(|(conn, channel)| (*conn, channel.clone()))
    }

    pub(crate) fn hold(&self, bytes: usize) {
        self.held.set(self.held.get() + bytes);
    }

    /// Releases memory counted by [`Hub::hold`]. Below the limit, waiting channels can read again.
    pub(crate) fn release(&self, bytes: usize) {
        self.held.set(self.held.get().saturating_sub(bytes));
        if !self.is_full() && !self.starved.borrow().is_empty() {
            for channel in self.starved.take() {
                channel.changed.notify_one();
            }
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.held.get() >= self.limits.held_max_bytes
    }

    /// Registers a channel to be woken when the node is below its memory limit again.
    pub(crate) fn wait_for_memory(&self, channel: &Rc<Channel>) {
        let mut starved = self.starved.borrow_mut();
        if !starved.iter().any(|other| Rc::ptr_eq(other, channel)) {
            starved.push(channel.clone());
        }
    }
}
