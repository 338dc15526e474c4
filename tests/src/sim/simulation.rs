//! Main loop of a run: selects the next event, handles it, and detects the end of the run. `processes` contains the
//! part for nodes.

use std::collections::BTreeMap;

use kr_node::{Event, Node};
use kr_wire::ids::NodeId;

use super::Report;
use super::agenda::{Agenda, Item, MS};
use super::chance::Chance;
use super::checks::{Calm, Checks, leftover_folder};
use super::clients::{
    Admin, Client, CommittedReader, Committer, Consumer, Context, Developer, Member, Operator, Producer,
    ReconcilingMember, ShareMember, StreamsMember, Transactor, VERSIONS,
};
use super::machine::Machine;
use super::net::Network;
use super::plan::{Mode, Plan, ShapePlan};
use super::processes::Death;
use super::shape::Shape;
use super::trace::Trace;

/// Complete state of a run.
pub struct Simulation {
    pub(super) plan: Plan,
    pub(super) chance: Chance,
    pub(super) agenda: Agenda,
    pub(super) net: Network,
    pub(super) machines: BTreeMap<i32, Machine>,
    pub(super) clients: Vec<Client>,
    pub(super) checks: Checks,
    pub(super) trace: Trace,
    /// Machine that has lost data and may not have recovered yet.
    pub(super) has_lost: Option<i32>,
    /// True while all nodes are ending. None starts before the last one has ended.
    pub(super) is_restarting_all: bool,
    pub(super) full_restarts: usize,
    pub(super) shape: Shape,
    pub(super) calm: Calm,
    pub(super) phase: Phase,
    failure: Option<String>,
}

/// Phase of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The machine stalls, but there are no faults.
    Calm,
    /// Faults are injected.
    Chaos,
    /// All faults have ended. The cluster recovers from more than it guarantees to survive.
    Recovery,
    /// Clients work without faults.
    FaultFree,
    /// Clients finish their pending work.
    Draining,
}

/// Interval between actions of a client.
const CLIENT_PERIOD: u64 = 10 * MS;

/// Maximum virtual time until the cluster is healthy after all faults have ended.
const RECOVERY_TIMEOUT: u64 = 40_000 * MS;

/// Duration of the phase in which new clients work.
const FAULT_FREE_DURATION: u64 = 1500 * MS;

/// Offset for the ids of the clients that start after the faults in [`Mode::Beyond`].
const SECOND_GENERATION: u16 = 100;

/// Interval between health checks.
const HEALTH_CHECK_PERIOD: u64 = 50 * MS;

impl Simulation {
    /// Creates the initial state for a plan.
    pub fn new(plan: Plan, with_log: bool) -> Self {
        let mut chance = Chance::new(plan.seed);
        let mut agenda = Agenda::default();
        let machines: BTreeMap<i32, Machine> = (1..=plan.spare_nodes().map_or(plan.nodes, |(_, last)| last))
            .map(|id| {
                let skew = if plan.skewed { chance.between(0, 60_000) as i64 - 30_000 } else { 0 };
                agenda.at(chance.below(50 * MS), Item::Start(id));
                (id, Machine::new(id, &plan, skew))
            })
            .collect();
        let clients = clients(&plan, 0, &mut chance);
        for index in 0..clients.len() {
            agenda.at(chance.below(CLIENT_PERIOD), Item::Client(index));
        }
        let faults_begin = plan.calm.unwrap_or(300 * MS);
        if plan.calm.is_some() {
            agenda.at(chance.below(200 * MS), Item::Stall);
        }
        agenda.at(faults_begin + chance.below(plan.fault_interval), Item::Fault);
        if plan.shape != ShapePlan::Fixed {
            agenda.at(faults_begin, Item::Reshape);
        }
        Self {
            shape: Shape::new(&machines),
            net: Network::new(plan.net.clone()),
            checks: Checks::new(&plan),
            trace: Trace::new(with_log),
            plan,
            chance,
            agenda,
            machines,
            clients,
            has_lost: None,
            is_restarting_all: false,
            full_restarts: 0,
            calm: Calm::default(),
            phase: Phase::Calm,
            failure: None,
        }
    }

    /// Runs to the end or the first failure, with at most `steps` events.
    pub fn run(mut self, steps: Option<u64>) -> Report {
        let steps = steps.unwrap_or(u64::MAX);
        let calm = self.plan.calm.unwrap_or(0);
        self.run_calm_until(calm, steps);
        self.phase = Phase::Chaos;
        self.run_until(calm + self.plan.chaos, steps);
        if self.should_continue(steps) {
            self.phase = Phase::Recovery;
            self.heal_everything();
            if self.plan.mode == Mode::Beyond {
                self.recover_from_data_loss(steps);
            }
            if self.should_continue(steps) {
                self.phase = Phase::Draining;
                self.run_until_healthy(steps, true);
            }
        }
        self.check_logs();
        let topics = self.plan.topics.iter();
        let partitions =
            topics.flat_map(|topic| (0..topic.partitions).map(|partition| (topic.name, partition)));
        let records =
            partitions.map(|(topic, partition)| self.checks.committed_end(topic, partition).0).sum();
        Report {
            seed: self.plan.seed,
            hash: self.trace.hash(),
            events: self.trace.events(),
            virtual_us: self.agenda.now(),
            records,
            voter_changes: self.checks.voters.changes(),
            truncated_voter_changes: self.checks.voters.truncations,
            replaced_disks: self.shape.replaced_disks,
            has_removed_broker: self.shape.has_removed_broker(),
            deleted_topics: self.checks.deleted_topics(),
            full_restarts: self.full_restarts,
            reused_broker_ids: self.shape.reused_broker_ids,
            failure: self.failure,
            lines: self.trace.into_lines(),
        }
    }

    fn should_continue(&self, steps: u64) -> bool {
        self.failure.is_none() && self.trace.events() < steps
    }

    fn run_until(&mut self, until: u64, steps: u64) {
        while self.agenda.now() < until && self.should_continue(steps) {
            if self.plan.calm.is_some() {
                self.announce_working_nodes();
            }
            self.step(until);
        }
    }

    fn run_calm_until(&mut self, until: u64, steps: u64) {
        while self.agenda.now() < until && self.should_continue(steps) {
            self.run_until(until.min(self.agenda.now() + CLIENT_PERIOD), steps);
            if let Some(what) = self.failover() {
                self.fail(format!("I26: without a fault, {what}"));
            }
        }
        self.machines.values_mut().for_each(|machine| machine.flush_max = self.plan.flush_max);
    }

    /// Waits until the cluster is healthy after faults beyond its guarantees, adopts the remaining records as
    /// committed, and starts new clients.
    fn recover_from_data_loss(&mut self, steps: u64) {
        self.run_until_healthy(steps, false);
        if !self.should_continue(steps) {
            return;
        }
        let nodes = self.machines.values().filter_map(|machine| machine.node.as_ref());
        if let Err(what) = self.checks.adopt_current_logs(nodes.map(Node::inspect)) {
            return self.fail(what);
        }
        self.clients = clients(&self.plan, SECOND_GENERATION, &mut self.chance);
        self.phase = Phase::FaultFree;
        self.run_until(self.agenda.now() + FAULT_FREE_DURATION, steps);
    }

    /// Runs until the cluster is healthy and, with `with_clients`, all clients have finished. Fails after
    /// [`RECOVERY_TIMEOUT`].
    fn run_until_healthy(&mut self, steps: u64, with_clients: bool) {
        let limit = self.agenda.now() + RECOVERY_TIMEOUT;
        while self.should_continue(steps) {
            self.run_until(self.agenda.now() + HEALTH_CHECK_PERIOD, steps);
            let of_clients =
                || self.clients.iter().find_map(|c| c.unfinished(&self.checks, &self.plan, &self.shape));
            let missing = self.health_problem().or_else(|| of_clients().filter(|_| with_clients));
            match missing {
                None => return,
                Some(what) if self.agenda.now() >= limit => {
                    return self.fail(format!(
                        "I20: {} s after all faults ended {what}",
                        RECOVERY_TIMEOUT / MS / 1000
                    ));
                }
                Some(_) => {}
            }
        }
    }

    fn check_logs(&mut self) {
        let nodes = self.machines.iter().filter_map(|(id, machine)| Some((id, machine.node.as_ref()?)));
        let found = nodes.filter_map(|(id, node)| {
            let what = self.checks.check_logs(node.inspect()).err()?;
            Some(format!("{what} (node {id})"))
        });
        if let Some(what) = found.take(1).last() {
            self.fail(what);
        }
    }

    /// Writes the state of each replica to the log, to help explain a failure.
    fn describe_replicas(&mut self) {
        let at = self.agenda.now();
        for (id, machine) in &self.machines {
            let Some(node) = &machine.node else { continue };
            for replica in node.inspect().replicas() {
                let (topic, leads, epoch) = (replica.topic(), replica.leads(), replica.leader_epoch());
                let ((_, index), log) = (replica.key(), replica.log());
                let (start, high_watermark, end) =
                    (log.start_offset(), replica.high_watermark(), log.end_offset());
                let producers: Vec<(i64, i32)> =
                    log.producers().iter().map(|p| (p.producer.0, p.last_sequence)).collect();
                self.trace.line(at, || {
                    format!(
                        "node {id}: {topic}-{index} leads {leads} epoch {epoch} start {start} committed {high_watermark} end {end} \
                         last sequences {producers:?}"
                    )
                });
            }
        }
    }

    /// Writes the committed metadata of each partition to the log, to help explain a failure.
    fn describe_partitions(&mut self) {
        let at = self.agenda.now();
        let ids = |nodes: &[NodeId]| nodes.iter().map(|id| id.0).collect::<Vec<_>>();
        for topic in self.checks.image().1.topics() {
            for (index, partition) in &topic.partitions {
                self.trace.line(at, || {
                    format!(
                        "{}-{index}: leader {} partition epoch {} replicas {:?} adding {:?} removing {:?} ISR {:?} ELR {:?} \
                         last known leader {:?}",
                        topic.name,
                        NodeId::to_wire(partition.leader),
                        partition.partition_epoch,
                        ids(&partition.replicas),
                        ids(&partition.adding),
                        ids(&partition.removing),
                        ids(&partition.isr),
                        ids(&partition.elr),
                        ids(&partition.last_known_elr),
                    )
                });
            }
        }
    }

    /// Describes a condition that prevents the cluster from being healthy, or returns `None`.
    fn health_problem(&self) -> Option<String> {
        if self.is_restarting_all {
            return Some("some nodes have not stopped".to_owned());
        }

        let (offset, image) = self.checks.image();
        for (id, machine) in self.machines.iter().filter(|(_, machine)| !machine.is_absent) {
            let Some(node) = &machine.node else { return Some(format!("node {id} is not up")) };
            let inside = node.inspect();
            if inside.applied() < offset && inside.image() != image {
                return Some(format!("node {id} has applied {} of {offset}", inside.applied()));
            }
            if !machine.config.roles.is_broker() {
                continue;
            }
            let broker = image.broker((*id).into()).filter(|broker| !broker.fenced);
            if broker.is_none_or(|broker| Some(broker.epoch) != inside.broker_epoch()) {
                return Some(format!("broker {id} is fenced, or not registered since it started"));
            }
        }
        for topic in image.topics() {
            for (index, partition) in &topic.partitions {
                let name = format!("{}-{index}", topic.name);
                if partition.leader.is_none() {
                    return Some(format!("{name} has no leader"));
                }
                if partition.isr.len() < partition.replicas.len() {
                    return Some(format!("{name} has the ISR {:?}", partition.isr));
                }
            }
        }
        let mut present = self.machines.values().filter(|machine| !machine.is_absent);
        present.find_map(|machine| leftover_folder(machine, &self.plan))
    }

    /// Handles the next event before `until`, or advances the clock to `until`.
    fn step(&mut self, until: u64) {
        let ticks = self.machines.iter().filter(|(_, machine)| machine.paused.is_none());
        let tick = ticks.filter_map(|(id, machine)| Some((machine.deadline?, *id))).min();
        let item = self.agenda.next_at();
        match (tick, item) {
            (Some((at, id)), _) if at < until && item.is_none_or(|item| at <= item) => {
                self.agenda.advance(at);
                self.tick(id);
            }
            (_, Some(at)) if at < until => {
                if let Some(item) = self.agenda.take() {
                    self.handle(item);
                }
            }
            _ => self.agenda.advance(until),
        }
    }

    fn handle(&mut self, item: Item) {
        match item {
            Item::Syn(id) => self.connect(id),
            Item::Arrive(id, way) => {
                if let Some(parcel) = self.net.arrive(id, way) {
                    self.arrive(id, way, parcel);
                }
            }
            Item::Flushed { node, life, token, files } => {
                let is_current = self.machines[&node].life == life;
                let synced = files.iter().try_for_each(|file| file.sync());
                if is_current {
                    let result = synced.map_err(|error| error.to_string());
                    self.feed(node, Event::Flushed { token, result });
                }
            }
            Item::Clean { node, life, token, cleaning } => self.clean(node, life, token, cleaning),
            Item::Start(id) => self.start(id),
            Item::Resume(id) => self.resume(id),
            Item::Client(index) => {
                self.agenda.after(CLIENT_PERIOD, Item::Client(index));
                self.with_client(index, |client, ctx| client.run(ctx));
            }
            Item::Fault => {
                if self.phase == Phase::Chaos {
                    self.fault();
                }
            }
            Item::Outage(outage) => self.begin_outage(outage),
            Item::Stall => self.stall(),
            Item::Reshape => self.reshape(),
            Item::Heal(cut) => {
                let at = self.agenda.now();
                self.trace.line(at, || format!("cut {cut} heals"));
                self.net.heal(cut, &mut self.chance, &mut self.agenda);
            }
            Item::Freed(node) => self.free_disk(node),
            Item::Crash { node, life } => {
                let machine = &self.machines[&node];
                if machine.life == life && machine.dies_at.is_some() {
                    self.die(node, Death::Kill);
                }
            }
        }
    }

    pub(super) fn fail(&mut self, what: String) {
        self.describe_replicas();
        self.describe_partitions();
        let at = self.agenda.now();
        self.trace.line(at, || format!("FAILED: {what}"));
        self.failure.get_or_insert(what);
    }

    pub(super) fn with_client(
        &mut self,
        index: usize,
        what: impl FnOnce(&mut Client, &mut Context<'_>) -> Result<(), String>,
    ) {
        let mut ctx = Context {
            index,
            agenda: &mut self.agenda,
            net: &mut self.net,
            chance: &mut self.chance,
            checks: &mut self.checks,
            plan: &self.plan,
            shape: &self.shape,
            is_busy: matches!(self.phase, Phase::Calm | Phase::Chaos | Phase::FaultFree),
            trace: &mut self.trace,
        };
        let Some(client) = self.clients.get_mut(index) else { return };
        ctx.trace.note(&[ctx.agenda.now(), 4, index as u64]);
        if let Err(what) = what(client, &mut ctx)
            && !self.checks.is_lenient()
        {
            self.fail(format!("{what} (client {index})"));
        }
    }
}

/// Creates the clients of a plan. `first` is added to the ids of producers.
fn clients(plan: &Plan, first: u16, chance: &mut Chance) -> Vec<Client> {
    let mut clients = vec![Client::Admin(Admin::new(plan)), Client::Committer(Committer::new())];
    let produce_versions = [3, 7, 8, 9, 11, 12, 13];
    let fetch_versions = [4, 7, 11, 12, 13, 16, 17];
    for id in 0..plan.clients.0 {
        let version = *chance.pick(&produce_versions).expect("there are some");
        clients.push(Client::Producer(Producer::new(first + id as u16 + 1, version, plan)));
    }
    for _ in 0..plan.clients.1 {
        let version = *chance.pick(&fetch_versions).expect("there are some");
        clients.push(Client::Consumer(Consumer::new(version, plan)));
    }
    for (member, instance) in [(0, None), (1, None), (2, Some("standing"))] {
        let oldest = usize::from(instance.is_some());
        if member < plan.members {
            let versions = chance.pick(&VERSIONS[oldest..]).expect("there are some");
            clients.push(Client::Member(Member::new(instance, versions)));
        }
    }
    for (member, instance) in [(0, None), (1, None), (2, Some("standing"))] {
        if member < plan.reconciling_members {
            let by_regex = chance.percent(30);
            clients.push(Client::ReconcilingMember(ReconcilingMember::new(instance, by_regex)));
        }
    }
    for (member, instance) in [(0, None), (1, None), (2, Some("standing"))] {
        if member < plan.streams_members {
            clients.push(Client::StreamsMember(StreamsMember::new(instance)));
        }
    }
    // Records that were lost may have been finished by the first group.
    let share_group = if first == 0 { "pool" } else { "second-pool" };
    for _ in 0..plan.share_members {
        let version = chance.between(1, 2) as i16;
        clients.push(Client::ShareMember(ShareMember::new(share_group, version)));
    }
    for id in 0..plan.transactors {
        clients.push(Client::Transactor(Transactor::new(id as u16 + 1)));
    }
    if plan.transactors > 0 {
        clients.push(Client::CommittedReader(CommittedReader::default()));
    }
    if plan.shape != ShapePlan::Fixed {
        clients.push(Client::Operator(Operator::default()));
    }
    if plan.has_developer {
        clients.push(Client::Developer(Developer::default()));
    }
    clients
}
