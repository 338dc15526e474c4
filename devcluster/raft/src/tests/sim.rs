//! Simulation of a whole quorum with a network and random faults, all derived from one seed. It checks the guarantees
//! of KRaft.
//!
//! Time is virtual and counted in microseconds. The checks know only the guarantees of the protocol, not its rules: one
//! leader per epoch; one vote per epoch, on disk before it is sent; leaders have all committed records; all replicas
//! commit the same records; epochs and high watermarks never decrease; no leader stays without a majority; and the
//! quorum makes progress after all faults end. Faults and checks are in one file because they use the same state.
//! `operator` changes the voters, and has the checks for these changes.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::machine::{Answer, Effect, Machine, Record, config};
use super::operator::{Membership, VoterChanges};
use crate::{
    CallError, CallId, Event, FetchRequest, FetchSnapshotRequest, FlushId, Mutants, Output, ReplicaKey,
    Request, RequestId, Response, Role, Timers,
};

const MS: u64 = 1000;

/// Parameters of a run.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) voters: i32,
    pub(crate) observers: i32,
    /// Unless the voters are fixed, the observers are controllers too.
    pub(crate) membership: Membership,
    pub(crate) timers: Timers,
    pub(crate) mutants: Mutants,
    /// Maximum number of records per response. With a low number, followers often have only a part of an epoch.
    pub(crate) portion: usize,
    /// Duration of the faults in virtual milliseconds.
    pub(crate) chaos_ms: u64,
}

/// Scheduled event.
#[derive(Clone, Debug)]
enum Item {
    Request { to: i32, life: u64, from: i32, from_life: u64, call: CallId, request: Request },
    Answer { to: i32, life: u64, call: CallId, result: Result<Answer, CallError> },
    Flushed { node: i32, life: u64, id: FlushId },
    Lost { node: i32, peer: i32 },
    Start { node: i32 },
    Resume { node: i32 },
    Heal,
    Propose,
    Operate,
    Fault,
}

impl Item {
    /// Returns the node that must be running and not paused for this event.
    fn node(&self) -> Option<i32> {
        match self {
            Self::Request { to, .. } | Self::Answer { to, .. } => Some(*to),
            Self::Flushed { node, .. } | Self::Lost { node, .. } => Some(*node),
            _ => None,
        }
    }
}

/// Sender of a request that has no response yet.
struct Asker {
    node: i32,
    life: u64,
    call: CallId,
    /// Candidate and epoch if the request is for a real vote, not a pre-vote.
    vote: Option<(ReplicaKey, LeaderEpoch)>,
}

/// State of the simulation.
pub(crate) struct Sim {
    pub(super) plan: Plan,
    rng: ChaCha8Rng,
    now: u64,
    pub(crate) machines: BTreeMap<i32, Machine>,
    queue: BTreeMap<(u64, u64), Item>,
    sequence: u64,
    askers: BTreeMap<(i32, RequestId), Asker>,
    cut: BTreeSet<(i32, i32)>,
    pub(super) paused: BTreeSet<i32>,
    loss_percent: u64,
    flush_max: u64,
    is_chaotic: bool,
    value: u64,
    /// Records that any replica has committed, from offset 0.
    pub(crate) committed: Vec<Record>,
    leaders: BTreeMap<LeaderEpoch, NodeId>,
    /// Candidates by voter and epoch.
    pub(super) votes: BTreeMap<(ReplicaKey, LeaderEpoch), ReplicaKey>,
    epochs: BTreeMap<ReplicaKey, LeaderEpoch>,
    pub(super) changes: VoterChanges,
    watermarks: BTreeMap<NodeId, i64>,
    /// Time at which each node became leader or changed the voters, and the time of the last fetch of each replica from
    /// it.
    led_since: BTreeMap<i32, u64>,
    heard: BTreeMap<i32, BTreeMap<ReplicaKey, u64>>,
    /// Hash of all events so far.
    pub(crate) trace: u64,
    pub(crate) events: u64,
}

impl Sim {
    pub(crate) fn new(plan: Plan, seed: u64) -> Self {
        let voters: Vec<i32> = (1..=plan.voters).collect();
        let machines = (1..=plan.voters + plan.observers).map(|id| {
            let mut config = config(id, &voters, plan.timers.clone());
            config.mutants = plan.mutants;
            let mut machine = Machine::new(config);
            machine.portion = plan.portion;
            plan.membership.prepare(&mut machine, plan.voters + plan.observers);
            (id, machine)
        });
        let mut sim = Self {
            machines: machines.collect(),
            rng: ChaCha8Rng::seed_from_u64(seed),
            now: 0,
            queue: BTreeMap::new(),
            sequence: 0,
            askers: BTreeMap::new(),
            cut: BTreeSet::new(),
            paused: BTreeSet::new(),
            loss_percent: 0,
            flush_max: 3 * MS,
            is_chaotic: true,
            value: 0,
            committed: Vec::new(),
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            epochs: BTreeMap::new(),
            changes: VoterChanges::default(),
            watermarks: BTreeMap::new(),
            led_since: BTreeMap::new(),
            heard: BTreeMap::new(),
            trace: 0xcbf2_9ce4_8422_2325,
            events: 0,
            plan,
        };
        for node in 1..=sim.plan.voters + sim.plan.observers {
            let at = sim.below(20 * MS);
            sim.push(at, Item::Start { node });
        }
        sim.push(5 * MS, Item::Propose);
        sim
    }

    /// Runs with faults, then ends all faults and checks that the replicas agree on a leader and commit new records.
    pub(crate) fn run(&mut self) -> Result<(), String> {
        self.push(self.fault_interval(), Item::Fault);
        if self.plan.membership != Membership::Fixed {
            self.push(self.fault_interval(), Item::Operate);
        }
        self.run_until(self.plan.chaos_ms * MS, |_| false)?;
        self.heal_all();
        let deadline = self.now + self.recovery_timeout();
        self.run_until(deadline, Self::is_agreed)?;
        if !self.is_agreed() {
            return Err(format!(
                "no agreement {} ms after healing: {}",
                self.recovery_timeout() / MS,
                self.describe_nodes()
            ));
        }
        let (goal, deadline) = (self.committed.len() + 5, self.now + self.recovery_timeout());
        let everywhere = |sim: &Self| sim.machines.values().all(|machine| machine.applied.len() >= goal);
        self.run_until(deadline, everywhere)?;
        if everywhere(self) { Ok(()) } else { Err(format!("no progress: {}", self.describe_nodes())) }
    }

    /// Runs until the given time, or until `done` returns true.
    pub(crate) fn run_until(&mut self, until: u64, done: impl Fn(&Self) -> bool) -> Result<(), String> {
        while !done(self) {
            let tick = self
                .machines
                .iter()
                .filter(|(id, _)| !self.paused.contains(id))
                .filter_map(|(id, machine)| Some((machine.raft.as_ref()?.next_deadline()?.0, *id)))
                .min();
            let next = self.queue.first_key_value().map(|((at, _), _)| *at);
            let at = [tick.map(|(at, _)| at), next].into_iter().flatten().min().unwrap_or(until);
            if at >= until {
                self.now = self.now.max(until);
                return Ok(());
            }
            self.events += 1;
            self.now = self.now.max(at);
            match tick {
                Some((deadline, node)) if next.is_none_or(|next| deadline <= next) => {
                    self.turn(node, |machine, now| machine.handle(Event::Tick, &[], now))?;
                }
                _ => {
                    let (_, item) = self.queue.pop_first().expect("something is next");
                    self.process(item)?;
                }
            }
        }
        Ok(())
    }

    fn process(&mut self, item: Item) -> Result<(), String> {
        if item.node().is_some_and(|node| self.paused.contains(&node)) {
            self.push(5 * MS, item);
            return Ok(());
        }
        match item {
            Item::Request { to, life, from, from_life, call, request } => {
                if self.is_down(to, life) {
                    let result = Err(CallError::Disconnected);
                    let at = self.delay();
                    self.push(at, Item::Answer { to: from, life: from_life, call, result });
                    return Ok(());
                }
                if let Request::Fetch(FetchRequest { replica: Some(replica), .. })
                | Request::FetchSnapshot(FetchSnapshotRequest { replica: Some(replica), .. }) = &request
                {
                    self.heard.entry(to).or_default().insert(*replica, self.now);
                }
                let id = self.next_request_id();
                let vote = match &request {
                    Request::Vote(vote) if !vote.pre_vote => Some((vote.candidate, vote.epoch)),
                    _ => None,
                };
                self.askers.insert((to, id), Asker { node: from, life: from_life, call, vote });
                self.turn(to, |machine, now| machine.handle(Event::Request { id, request }, &[], now))
            }
            Item::Answer { to, life, call, result } => {
                if self.is_down(to, life) {
                    return Ok(());
                }
                self.turn(to, |machine, now| match result {
                    Ok(answer) => machine.answer(call, answer, now),
                    Err(error) => machine.handle(Event::Response { call, result: Err(error) }, &[], now),
                })
            }
            Item::Flushed { node, life, id } => {
                if self.is_down(node, life) {
                    return Ok(());
                }
                self.turn(node, |machine, now| machine.handle(Event::Flushed { id }, &[], now))
            }
            Item::Lost { node, peer } => {
                let event = Event::PeerLost { node: NodeId(peer) };
                self.turn(node, |machine, now| machine.handle(event, &[], now))
            }
            Item::Start { node } => {
                let seed = self.rng.next_u64();
                if self.machines[&node].raft.is_some() {
                    return Ok(());
                }
                self.watermarks.remove(&NodeId(node));
                self.turn(node, |machine, now| machine.start(seed, now))
            }
            Item::Resume { node } => {
                self.paused.remove(&node);
                Ok(())
            }
            Item::Heal => {
                self.cut.clear();
                Ok(())
            }
            Item::Propose => self.propose(),
            Item::Fault if self.is_chaotic => self.fault(),
            Item::Operate if self.is_chaotic => {
                let longest = [self.fault_interval(), 5 * MS][self.below(2) as usize];
                let gap = 1 + self.below(longest);
                self.push(gap, Item::Operate);
                self.operate()
            }
            Item::Fault | Item::Operate => Ok(()),
        }
    }

    /// Appends a record on every node that considers itself the leader.
    fn propose(&mut self) -> Result<(), String> {
        let gap = 1 + self.below(20 * MS);
        self.push(gap, Item::Propose);
        for node in self.ids() {
            self.value += 1;
            let value = self.value;
            if !self.paused.contains(&node) {
                self.turn(node, |machine, now| machine.propose(value, now).unwrap_or_default())?;
            }
        }
        Ok(())
    }

    /// Injects a random fault, or ends one.
    fn fault(&mut self) -> Result<(), String> {
        let gap = 1 + self.below(self.fault_interval());
        self.push(gap, Item::Fault);
        let node = 1 + self.below(self.machines.len() as u64) as i32;
        let span = 1 + self.below(4 * self.fault_interval());
        match self.below(12) {
            0..=1 => self.crash(node, span),
            2 => {
                let leader = self.leaders.last_key_value().map_or(node, |(_, leader)| leader.0);
                self.crash(leader, span);
            }
            3 => {
                let side: BTreeSet<i32> = self.ids().into_iter().filter(|_| self.below(2) == 0).collect();
                for a in self.ids() {
                    for b in self.ids() {
                        if side.contains(&a) != side.contains(&b) && self.below(8) > 0 {
                            self.cut.insert((a, b));
                        }
                    }
                }
                self.push(span, Item::Heal);
            }
            4 => self.cut.clear(),
            5 => {
                self.paused.insert(node);
                self.push(span, Item::Resume { node });
            }
            6 => self.loss_percent = [0, 0, 2, 20][self.below(4) as usize],
            7 => self.flush_max = [MS, 3 * MS, 50 * MS, 300 * MS][self.below(4) as usize],
            8..=10 if self.paused.contains(&node) => {}
            8 => return self.turn(node, Machine::snapshot),
            9 => return self.turn(node, Machine::trim),
            10 => {
                let epoch = self.epochs.get(&self.machines[&node].key()).copied().unwrap_or_default();
                return self.turn(node, |machine, now| machine.handle(Event::Resign { epoch }, &[], now));
            }
            _ => {
                let peer = 1 + self.below(self.machines.len() as u64) as i32;
                self.push(0, Item::Lost { node, peer });
            }
        }
        Ok(())
    }

    /// Kills a machine. Other machines may notice the closed connections.
    pub(crate) fn crash(&mut self, node: i32, restart_in: u64) {
        let (to_last_flush, kept) = (self.below(2) == 0, self.rng.next_u64());
        let machine = self.machines.get_mut(&node).expect("machine exists");
        if machine.raft.take().is_none() {
            return;
        }
        machine.disk.crash(to_last_flush, kept);
        machine.life += 1;
        self.paused.remove(&node);
        self.push(restart_in, Item::Start { node });
        for other in self.ids() {
            if other != node {
                let at = self.delay();
                self.push(at, Item::Lost { node: other, peer: node });
            }
        }
        self.changes.forget_requests_to(node);
        let gone: Vec<_> = self.askers.keys().filter(|(server, _)| *server == node).copied().collect();
        for key in gone {
            let asker = self.askers.remove(&key).expect("key was found");
            let at = self.delay();
            let result = Err(CallError::Disconnected);
            self.push(at, Item::Answer { to: asker.node, life: asker.life, call: asker.call, result });
        }
    }

    fn heal_all(&mut self) {
        self.is_chaotic = false;
        self.cut.clear();
        self.paused.clear();
        self.loss_percent = 0;
        self.flush_max = 3 * MS;
        for node in self.ids() {
            self.push(0, Item::Start { node });
        }
    }

    /// Passes an event to a machine, performs its effects and checks its state.
    pub(super) fn turn(
        &mut self,
        node: i32,
        act: impl FnOnce(&mut Machine, Now) -> Vec<Effect>,
    ) -> Result<(), String> {
        let now = Now { mono: Mono(self.now), wall_ms: (self.now / MS) as i64 };
        let effects = act(self.machines.get_mut(&node).expect("machine exists"), now);
        for effect in effects {
            self.effect(node, effect)?;
        }
        self.check(node)
    }

    fn effect(&mut self, node: i32, effect: Effect) -> Result<(), String> {
        let life = self.machines[&node].life;
        match effect {
            Effect::Call { to, id, request } => {
                let to_life = self.machines[&to.0].life;
                if self.is_lost(node, to.0) {
                    // For half of the lost requests, the sender learns that the connection was closed.
                    if self.below(2) == 0 {
                        let result = Err(CallError::Disconnected);
                        let at = self.delay();
                        self.push(at, Item::Answer { to: node, life, call: id, result });
                    }
                    return Ok(());
                }
                let at = self.delay();
                self.push(
                    at,
                    Item::Request { to: to.0, life: to_life, from: node, from_life: life, call: id, request },
                );
            }
            Effect::Reply { id, answer } if self.changes.is_pending(node, id) => {
                self.check_change_response(node, id, &answer.response)?;
            }
            Effect::Reply { id, answer } => {
                let Some(asker) = self.askers.remove(&(node, id)) else {
                    return Err(format!("{node} answered {id:?} twice"));
                };
                if let (Response::Vote(vote), Some((candidate, epoch))) = (&answer.response, asker.vote)
                    && vote.granted
                    && self
                        .votes
                        .get(&(self.machines[&node].key(), epoch))
                        .is_none_or(|voted| !voted.matches(candidate))
                {
                    return Err(format!("{node} gave {candidate} a vote in {epoch} that is not on disk"));
                }
                if self.is_lost(node, asker.node) {
                    return Ok(());
                }
                let at = self.delay();
                let Asker { node: to, life, call, .. } = asker;
                self.push(at, Item::Answer { to, life, call, result: Ok(answer.clone()) });
                if let Response::Vote(vote) = &answer.response {
                    self.trace(vote.granted as u64);
                }
            }
            Effect::Flush { id, .. } => {
                let at = 1 + self.below(self.flush_max);
                self.push(at, Item::Flushed { node, life, id });
            }
            Effect::Done(output) => self.check_output(node, &output)?,
        }
        Ok(())
    }

    fn check_output(&mut self, node: i32, output: &Output) -> Result<(), String> {
        let (id, key) = (NodeId(node), self.machines[&node].key());
        match output {
            Output::Persist(election) => {
                let epoch = self.epochs.entry(key).or_default();
                if election.epoch < *epoch {
                    return Err(format!("{node} went from epoch {epoch} to {}", election.epoch));
                }
                *epoch = election.epoch;
                if let Some(voted) = election.voted {
                    let vote = self.votes.entry((key, election.epoch)).or_insert(voted);
                    if !vote.matches(voted) {
                        return Err(format!("{node} voted for {vote} and {voted} in {}", election.epoch));
                    }
                }
            }
            Output::AppendLeaderChange { epoch, offset, granting, .. } => {
                let leader = *self.leaders.entry(*epoch).or_insert(id);
                if leader != id {
                    return Err(format!("{leader} and {node} lead epoch {epoch}"));
                }
                self.led_since.insert(node, self.now);
                self.check_election(node, (*epoch, *offset), granting)?;
                let log = &self.machines[&node].disk.log;
                for offset in log.start..self.committed.len() as i64 {
                    if log.at(offset) != Some(&self.committed[offset as usize]) {
                        return Err(format!(
                            "leader {node} of epoch {epoch} lacks committed offset {offset}"
                        ));
                    }
                }
            }
            Output::AppendVoters { epoch, offset, voters, .. } => {
                self.led_since.insert(node, self.now);
                self.check_change(node, (*epoch, *offset), voters)?;
            }
            Output::HighWatermark(to) => {
                let known = self.committed.len();
                self.check_commit(node, *to)?;
                self.check_majority(node, known)?;
            }
            Output::Fatal { reason } => return Err(format!("{node} failed: {reason}")),
            _ => {}
        }
        // Reading the voters from the disk after every output would take too long.
        match output {
            Output::Persist(_)
            | Output::Truncate { .. }
            | Output::InstallSnapshot { .. }
            | Output::AppendVoters { .. } => self.check_voters(node),
            _ => Ok(()),
        }
    }

    fn check_commit(&mut self, node: i32, to: Offset) -> Result<(), String> {
        let machine = &self.machines[&node];
        let before = self.watermarks.insert(NodeId(node), to.0).unwrap_or(0);
        if to.0 < before || to.0 != machine.applied.len() as i64 {
            return Err(format!("high watermark of {node} went from {before} to {to}"));
        }
        for (offset, record) in machine.applied.iter().enumerate().skip(before as usize) {
            match self.committed.get(offset) {
                None => self.committed.push(record.clone()),
                Some(known) if known == record => {}
                Some(known) => {
                    return Err(format!("{node} committed {record:?} at {offset}, others {known:?}"));
                }
            }
        }
        Ok(())
    }

    fn check(&mut self, node: i32) -> Result<(), String> {
        let Some(raft) = &self.machines[&node].raft else { return Ok(()) };
        let status = raft.status();
        if status.log_end.0 != self.machines[&node].disk.log.end() {
            return Err(format!("{node} is mistaken about the end of its log"));
        }
        if status.role == Role::Leader && self.is_leader_alone(node) {
            return Err(format!("{node} leads epoch {} without a majority", status.epoch));
        }
        if status.role == Role::Leader {
            self.check_leader_is_voter(node, status)?;
        }
        let role = status.role as u64;
        self.trace(self.now);
        self.trace(node as u64);
        self.trace(role << 32 | status.epoch.0 as u64);
        self.trace((status.log_end.0 as u64) << 32 | status.high_watermark.0 as u64);
        Ok(())
    }

    /// Returns true if a leader has not heard from a majority for twice the time after which it should resign.
    fn is_leader_alone(&self, leader: i32) -> bool {
        let voters = self.changes.voters_of(leader);
        let needed = voters.majority() - usize::from(voters.contains(NodeId(leader)));
        let since = self.led_since[&leader];
        let fetches = self.heard.get(&leader).into_iter().flatten();
        let mut heard: Vec<u64> =
            fetches.filter(|(key, _)| voters.is_voter(**key)).map(|(_, at)| *at).collect();
        heard.sort_unstable_by(|a, b| b.cmp(a));
        let Some(last) = needed.checked_sub(1) else { return false };
        let majority_at = heard.get(last).copied().unwrap_or(0).max(since);
        self.now - majority_at > 3 * self.plan.timers.fetch_timeout.as_micros() as u64
    }

    fn trace(&mut self, value: u64) {
        self.trace = (self.trace ^ value).wrapping_mul(0x0000_0100_0000_01b3);
    }

    /// Returns true if there is one leader and all others follow it.
    pub(crate) fn is_agreed(&self) -> bool {
        let mut leaders = BTreeSet::new();
        for machine in self.machines.values() {
            let Some(raft) = &machine.raft else { return false };
            let status = raft.status();
            if !matches!(status.role, Role::Leader | Role::Follower) {
                return false;
            }
            leaders.insert((status.leader, status.epoch));
        }
        leaders.len() == 1
    }

    /// Returns the leader of the latest epoch if it is running and accepts records.
    pub(crate) fn leader(&self) -> Option<i32> {
        self.machines
            .iter()
            .filter_map(|(id, machine)| {
                let position = machine.raft.as_ref()?.leader_position()?;
                Some((position.epoch, *id))
            })
            .max()
            .map(|(_, id)| id)
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.now / MS
    }

    /// Ends the long network delays.
    pub(crate) fn end_long_delays(&mut self) {
        self.is_chaotic = false;
    }

    fn describe_nodes(&self) -> String {
        let nodes = self.machines.iter().map(|(id, machine)| match &machine.raft {
            Some(raft) => format!("{id} {:?}", raft.status()),
            None => format!("{id} down"),
        });
        nodes.collect::<Vec<_>>().join("; ")
    }

    fn is_down(&self, node: i32, life: u64) -> bool {
        self.machines[&node].raft.is_none() || self.machines[&node].life != life
    }

    fn is_lost(&mut self, from: i32, to: i32) -> bool {
        self.cut.contains(&(from, to)) || self.below(100) < self.loss_percent
    }

    fn ids(&self) -> Vec<i32> {
        self.machines.keys().copied().collect()
    }

    /// Returns the delay of a message in microseconds: mostly below a millisecond, sometimes up to 100.
    fn delay(&mut self) -> u64 {
        let longest = if self.is_chaotic && self.below(20) == 0 { 100 * MS } else { MS };
        50 + self.below(longest)
    }

    pub(super) fn fault_interval(&self) -> u64 {
        self.plan.timers.election_timeout.as_micros() as u64 * 2
    }

    fn recovery_timeout(&self) -> u64 {
        40 * self.plan.timers.fetch_timeout.as_micros() as u64
    }

    pub(super) fn next_request_id(&mut self) -> RequestId {
        self.sequence += 1;
        RequestId(self.sequence)
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.rng.next_u64() % bound.max(1)
    }

    fn push(&mut self, after: u64, item: Item) {
        self.sequence += 1;
        self.queue.insert((self.now + after, self.sequence), item);
    }
}
