//! Simulated network: TCP connections between machines, with delays, losses, cuts and resets.
//!
//! Data in one direction of a connection is never lost or reordered, only delayed. A cut holds all data back until it
//! ends. Machines are numbered from 1. All clients share machine 0.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use kr_node::{ConnId, LinkId, Listener};

use super::agenda::{Agenda, Item, MS};
use super::chance::Chance;
use super::plan::NetPlan;

/// Number of the machine on which all clients run.
pub const CLIENTS: i32 = 0;

/// Id of a connection, unique in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(pub u64);

/// Direction of data on a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// From the initiator to the server.
    ToServer,
    /// From the server to the initiator.
    ToDialler,
}

/// Initiator of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialler {
    /// Process on a node.
    Node {
        /// Id of the node.
        node: i32,
        /// Number of the process.
        life: u64,
        /// Id that the node uses for the connection.
        link: LinkId,
    },
    /// Client with this index.
    Client(usize),
    /// Sender on this machine that repeats an earlier frame and ignores the response.
    Repeater(i32),
}

/// Data on a connection.
#[derive(Clone, Debug)]
pub enum Parcel {
    /// The server has accepted the connection.
    Accepted,
    /// Frame without its length field.
    Frame(Bytes),
    /// The sender has closed the connection.
    End,
}

/// TCP connection.
#[derive(Debug)]
pub struct Connection {
    /// Initiator of the connection.
    pub dialler: Dialler,
    /// Id of the server.
    pub server: i32,
    /// Listener of the server.
    pub listener: Listener,
    /// Number of the process that accepted the connection, and the id that it uses.
    pub accepted: Option<(u64, ConnId)>,
    /// True for each end that has closed the connection: server, initiator.
    pub closed: (bool, bool),
    /// Number of connection attempts so far.
    attempts: u32,
    to_server: Pipe,
    to_dialler: Pipe,
}

/// Data in one direction.
#[derive(Debug, Default)]
struct Pipe {
    parcels: VecDeque<Parcel>,
    /// Arrival time of the last parcel. Later parcels must not arrive earlier.
    last_at: u64,
    /// Number of parcels that should have arrived during a cut.
    held: usize,
}

impl Connection {
    fn pipe(&mut self, way: Way) -> &mut Pipe {
        match way {
            Way::ToServer => &mut self.to_server,
            Way::ToDialler => &mut self.to_dialler,
        }
    }

    /// Returns the machine of the initiator.
    pub fn dialler_machine(&self) -> i32 {
        match self.dialler {
            Dialler::Node { node, .. } => node,
            Dialler::Client(_) => CLIENTS,
            Dialler::Repeater(machine) => machine,
        }
    }

    fn machines(&self, way: Way) -> (i32, i32) {
        match way {
            Way::ToServer => (self.dialler_machine(), self.server),
            Way::ToDialler => (self.server, self.dialler_machine()),
        }
    }
}

/// Result of a connection attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attempt {
    /// The attempt reached the server.
    Reached,
    /// The attempt will be repeated.
    Later,
    /// All attempts have failed.
    GivenUp,
}

/// All connections and cuts.
#[derive(Debug)]
pub struct Network {
    plan: NetPlan,
    connections: BTreeMap<ConnectionId, Connection>,
    next: u64,
    /// Cut directions between machines, with the number of cuts that cover them.
    cuts: BTreeMap<(i32, i32), u32>,
    open_cuts: BTreeMap<u64, Vec<(i32, i32)>>,
    next_cut: u64,
    /// Frames that will be sent a second time.
    repeats: BTreeMap<ConnectionId, Bytes>,
}

/// Maximum number of connection attempts, one per [`RETRY`].
const ATTEMPTS: u32 = 20;

/// Time between connection attempts. TCP waits 1 s first; this is shorter, like all timeouts of the simulation.
const RETRY: u64 = 100 * MS;

impl Network {
    /// Creates a network without connections and cuts.
    pub fn new(plan: NetPlan) -> Self {
        Self {
            plan,
            connections: BTreeMap::new(),
            next: 0,
            cuts: BTreeMap::new(),
            open_cuts: BTreeMap::new(),
            next_cut: 0,
            repeats: BTreeMap::new(),
        }
    }

    /// Stops losses and repetitions, and limits delays.
    pub fn calm(&mut self) {
        self.plan.loss_per_mille = 0;
        self.plan.repeats_per_mille = 0;
        self.plan.delay_spread = self.plan.delay_spread.min(1000);
    }

    /// Starts a connection attempt.
    pub fn dial(
        &mut self,
        dialler: Dialler,
        server: i32,
        listener: Listener,
        chance: &mut Chance,
        agenda: &mut Agenda,
    ) -> ConnectionId {
        self.next += 1;
        let id = ConnectionId(self.next);
        let connection = Connection {
            dialler,
            server,
            listener,
            accepted: None,
            closed: (false, false),
            attempts: 0,
            to_server: Pipe::default(),
            to_dialler: Pipe::default(),
        };
        self.connections.insert(id, connection);
        agenda.after(self.delay(chance), Item::Syn(id));
        id
    }

    /// Randomly sends a request a second time on a separate connection, before or after the original, like a client
    /// that has stopped waiting for the response. Returns true if it does.
    pub fn maybe_repeat(
        &mut self,
        machine: i32,
        server: i32,
        listener: Listener,
        frame: &Bytes,
        chance: &mut Chance,
        agenda: &mut Agenda,
    ) -> bool {
        let repeats = self.plan.repeats_per_mille > 0 && chance.per_mille(self.plan.repeats_per_mille);
        if repeats {
            let id = self.dial(Dialler::Repeater(machine), server, listener, chance, agenda);
            self.repeats.insert(id, frame.clone());
        }
        repeats
    }

    /// Returns the frame that is to be repeated on a connection.
    pub fn take_repeat(&mut self, id: ConnectionId) -> Option<Bytes> {
        self.repeats.remove(&id)
    }

    /// Handles a connection attempt. It is repeated if the server does not respond.
    pub fn attempt(&mut self, id: ConnectionId, server_is_reachable: bool, agenda: &mut Agenda) -> Attempt {
        let Some(connection) = self.connections.get_mut(&id) else { return Attempt::GivenUp };
        let machines = connection.machines(Way::ToServer);
        let back = (machines.1, machines.0);
        let is_cut = self.cuts.contains_key(&machines) || self.cuts.contains_key(&back);
        if server_is_reachable && !is_cut {
            return Attempt::Reached;
        }
        connection.attempts += 1;
        if connection.attempts == ATTEMPTS {
            return Attempt::GivenUp;
        }
        agenda.after(RETRY, Item::Syn(id));
        Attempt::Later
    }

    /// Returns the connection if at least one end is open.
    pub fn get(&self, id: ConnectionId) -> Option<&Connection> {
        self.connections.get(&id)
    }

    /// Returns the connection for changes, if at least one end is open.
    pub fn get_mut(&mut self, id: ConnectionId) -> Option<&mut Connection> {
        self.connections.get_mut(&id)
    }

    /// Returns all connections.
    pub fn iter(&self) -> impl Iterator<Item = (ConnectionId, &Connection)> {
        self.connections.iter().map(|(id, connection)| (*id, connection))
    }

    /// Removes a connection with all data in transit.
    pub fn forget(&mut self, id: ConnectionId) -> Option<Connection> {
        self.repeats.remove(&id);
        self.connections.remove(&id)
    }

    /// Sends a parcel. It arrives after all earlier ones.
    pub fn send(
        &mut self,
        id: ConnectionId,
        way: Way,
        parcel: Parcel,
        chance: &mut Chance,
        agenda: &mut Agenda,
    ) {
        let delay = self.delay(chance);
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let pipe = connection.pipe(way);
        pipe.last_at = pipe.last_at.max(agenda.now() + delay);
        pipe.parcels.push_back(parcel);
        agenda.at(pipe.last_at, Item::Arrive(id, way));
    }

    /// Returns the next parcel, which is now due, unless a cut holds it back.
    pub fn arrive(&mut self, id: ConnectionId, way: Way) -> Option<Parcel> {
        let connection = self.connections.get_mut(&id)?;
        let is_cut = self.cuts.contains_key(&connection.machines(way));
        let pipe = connection.pipe(way);
        if is_cut {
            pipe.held += 1;
            return None;
        }
        pipe.parcels.pop_front()
    }

    /// Cuts the given directions between machines. Returns an id for [`Network::heal`].
    pub fn cut(&mut self, directions: Vec<(i32, i32)>) -> u64 {
        for direction in &directions {
            *self.cuts.entry(*direction).or_default() += 1;
        }
        self.next_cut += 1;
        self.open_cuts.insert(self.next_cut, directions);
        self.next_cut
    }

    /// Ends a cut. The data that it held back is then delivered.
    pub fn heal(&mut self, cut: u64, chance: &mut Chance, agenda: &mut Agenda) {
        for direction in self.open_cuts.remove(&cut).unwrap_or_default() {
            if let Some(count) = self.cuts.get_mut(&direction) {
                *count -= 1;
                if *count == 0 {
                    self.cuts.remove(&direction);
                }
            }
        }
        self.release(chance, agenda);
    }

    /// Returns true if the direction from one machine to another is cut.
    pub fn is_cut(&self, from: i32, to: i32) -> bool {
        self.cuts.contains_key(&(from, to))
    }

    /// Ends all cuts.
    pub fn heal_all(&mut self, chance: &mut Chance, agenda: &mut Agenda) {
        let open: BTreeSet<u64> = self.open_cuts.keys().copied().collect();
        for cut in open {
            self.heal(cut, chance, agenda);
        }
    }

    fn release(&mut self, chance: &mut Chance, agenda: &mut Agenda) {
        let plan = self.plan.clone();
        for (id, connection) in &mut self.connections {
            for way in [Way::ToServer, Way::ToDialler] {
                if self.cuts.contains_key(&connection.machines(way)) {
                    continue;
                }
                let pipe = connection.pipe(way);
                for _ in 0..std::mem::take(&mut pipe.held) {
                    let at = agenda.now() + plan.delay_min + chance.below(plan.delay_spread);
                    pipe.last_at = pipe.last_at.max(at);
                    agenda.at(pipe.last_at, Item::Arrive(*id, way));
                }
            }
        }
    }

    /// Returns the delay of a frame. Most frames are fast, few are slow.
    fn delay(&self, chance: &mut Chance) -> u64 {
        let spread = match chance.below(10) {
            0..=6 => self.plan.delay_spread / 8,
            7..=8 => self.plan.delay_spread / 2,
            _ => self.plan.delay_spread,
        };
        let mut delay = self.plan.delay_min + chance.below(spread + 1);
        let mut again = 50 * MS;
        while chance.per_mille(self.plan.loss_per_mille) && again < 2000 * MS {
            delay += again;
            again *= 2;
        }
        delay
    }
}
