//! Observations of a scenario's cluster: the metadata log, the account of each node, and the probes. Pure.
//!
//! The questions about events consider only those since the last action.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::produce::Acks;
use kr_devcluster::NodeView;
use kr_monitor::event::{Change, Event};
use kr_monitor::format::span;
use kr_monitor::lab::report::Report;
use kr_monitor::lab::scenario::{ControllerState, ControllerView, PartitionView, ReplicaView};
use kr_monitor::poller::observer::{LogMessage, NonTopicState};
use kr_monitor::snapshot::{Time, Topics};
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionId};

use crate::cast::Cast;

/// Topic of a scenario. It has one partition, and is deleted at the end.
pub const TOPIC: &str = "kr-lab";

/// News about the cluster.
#[derive(Debug)]
pub(crate) enum Observation {
    /// Status of all nodes, or the reason why the supervisor did not report it.
    Nodes(Result<Vec<NodeView>, String>),
    Log(LogMessage),
    Probe(Acks, Box<Report>),
}

/// Result of an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Done,
    /// The cluster did not answer within this time, which a step may expect.
    TimedOut(Duration),
    Failed(String),
}

/// Partition of the scenario according to the metadata log.
#[derive(Clone, Debug)]
pub(crate) struct PartitionState {
    pub(crate) leader: Option<NodeId>,
    pub(crate) epoch: LeaderEpoch,
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) isr: Vec<NodeId>,
}

/// Record of the metadata log that makes a node the active controller, or the leader of the partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Election {
    pub(crate) node: NodeId,
    pub(crate) epoch: LeaderEpoch,
    pub(crate) offset: Offset,
    pub(crate) time: Time,
}

/// Everything that was observed.
#[derive(Debug)]
pub(crate) struct Observed {
    pub(crate) cast: Cast,
    pub(crate) partition: Option<PartitionState>,
    pub(crate) controllers: Vec<ControllerView>,
    pub(crate) probes: Vec<(Acks, Report)>,
    /// Result of the last action; `None` while it runs.
    pub(crate) outcome: Option<Outcome>,
    nodes: Vec<NodeView>,
    /// First and current epoch of each broker.
    broker_epochs: BTreeMap<NodeId, (BrokerEpoch, BrokerEpoch)>,
    /// Events since the last action.
    events: Vec<Event>,
    /// Offset of the newest event. A log that is read again repeats the older ones.
    last_offset: Option<Offset>,
    action_began: Time,
    /// End of the committed metadata when the last action began.
    committed_before_action: i64,
    /// Number of records acknowledged with `acks=all`, in the first report after the last action.
    acknowledged_after_action: Option<u64>,
    supervisor_error: Option<String>,
    log_error: Option<String>,
}

impl Observed {
    /// Creates the state before the first observation.
    pub(crate) fn new(cast: Cast, probes: &[Acks]) -> Self {
        let controller = |id: &NodeId| ControllerView { id: *id, epoch: None, states: Vec::new() };
        Self {
            controllers: cast.voters.iter().map(controller).collect(),
            cast,
            partition: None,
            probes: probes.iter().map(|acks| (*acks, Report::default())).collect(),
            outcome: None,
            nodes: Vec::new(),
            broker_epochs: BTreeMap::new(),
            events: Vec::new(),
            last_offset: None,
            action_began: Time::default(),
            committed_before_action: 0,
            acknowledged_after_action: None,
            supervisor_error: None,
            log_error: None,
        }
    }

    /// Gives the roles to the nodes that have them now.
    pub(crate) fn recast(&mut self) {
        if let Some((active, _)) = self.active_controller() {
            self.cast.controller = active;
        }
        if let Some(leader) = self.partition.as_ref().and_then(|partition| partition.leader) {
            self.cast.leader = leader;
        }
    }

    /// Forgets the effects of the previous action.
    pub(crate) fn begin_action(&mut self) {
        self.committed_before_action =
            self.nodes.iter().filter_map(|node| node.high_watermark).max().unwrap_or(0);
        self.events.clear();
        self.outcome = None;
        self.acknowledged_after_action = None;
    }

    /// Stores the result of the action, and the time at which it took place.
    pub(crate) fn end_action(&mut self, began: Time, outcome: Outcome) {
        self.action_began = began;
        self.outcome = Some(outcome);
    }

    /// Adds an observation.
    pub(crate) fn add(&mut self, observation: Observation) {
        match observation {
            Observation::Nodes(Ok(nodes)) => self.add_nodes(nodes),
            Observation::Nodes(Err(error)) => self.supervisor_error = Some(error),
            Observation::Log(LogMessage::Events(events)) => self.add_events(events),
            Observation::Log(LogMessage::Caught { topics, rest }) => {
                self.add_metadata(Some(topics), Some(rest))
            }
            Observation::Log(LogMessage::Changed { events, topics, rest }) => {
                self.add_events(events);
                self.add_metadata(topics, rest);
            }
            Observation::Log(LogMessage::Past(_)) => {}
            Observation::Log(LogMessage::Lost(reason)) => {
                self.log_error = Some(format!("cannot read the metadata log: {reason}"));
            }
            Observation::Probe(acks, report) => self.add_report(acks, *report),
        }
    }

    fn add_nodes(&mut self, nodes: Vec<NodeView>) {
        for controller in &mut self.controllers {
            let Some(node) = nodes.iter().find(|node| node.id == controller.id.0) else { continue };
            controller.epoch = node.epoch.map(LeaderEpoch).or(controller.epoch);

            // An election that is over would only lengthen the history.
            controller.states.pop_if(|state| *state == ControllerState::Electing);
            controller.states.push(controller_state(node));
            controller.states.dedup();
        }
        self.nodes = nodes;
        self.supervisor_error = None;
    }

    fn add_events(&mut self, mut events: Vec<Event>) {
        events.retain(|event| event.offset > self.last_offset);
        self.last_offset = events.iter().map(|event| event.offset).fold(self.last_offset, Option::max);
        self.events.append(&mut events);
    }

    fn add_metadata(&mut self, topics: Option<Topics>, rest: Option<NonTopicState>) {
        self.log_error = None;
        let own_topic = topics.iter().flat_map(|topics| &topics.topics).find(|topic| &*topic.name == TOPIC);
        if let Some(partition) = own_topic.and_then(|topic| topic.partition(PartitionId(0))) {
            self.partition = Some(PartitionState {
                leader: partition.leader,
                epoch: partition.epoch.unwrap_or_default(),
                replicas: partition.replicas.to_vec(),
                isr: partition.isr.to_vec(),
            });
        }

        for broker in rest.iter().flat_map(|rest| &rest.brokers) {
            let Some(epoch) = broker.epoch else { continue };
            let (_, current) = self.broker_epochs.entry(broker.id).or_insert((epoch, epoch));
            *current = epoch;
        }
    }

    fn add_report(&mut self, acks: Acks, report: Report) {
        if acks == Acks::All && self.outcome.is_some() {
            self.acknowledged_after_action.get_or_insert(report.counts.acknowledged);
        }
        if let Some((_, latest)) = self.probes.iter_mut().find(|(own, _)| *own == acks) {
            *latest = report;
        }
    }

    /// Returns an error that keeps the cluster from being observed.
    pub(crate) fn hindrance(&self) -> Option<String> {
        self.supervisor_error.clone().or_else(|| self.log_error.clone())
    }

    /// Returns the partition for the live view.
    pub(crate) fn partition_view(&self) -> Option<PartitionView> {
        let partition = self.partition.as_ref()?;
        let replica = |id: &NodeId| ReplicaView {
            broker: *id,
            is_in_sync: partition.isr.contains(id),
            fault: self.fault_of(*id),
            broker_epochs: self.broker_epochs.get(id).copied().filter(|(first, current)| first != current),
        };
        Some(PartitionView {
            name: format!("{TOPIC}-0"),
            leader: partition.leader,
            epoch: partition.epoch,
            replicas: partition.replicas.iter().map(replica).collect(),
        })
    }

    fn fault_of(&self, id: NodeId) -> Option<&'static str> {
        let node = self.node(id)?;
        let is_alone = node.cut_off.len() + 1 == self.nodes.len();
        match controller_state(node) {
            state @ (ControllerState::Frozen | ControllerState::Down) => Some(state.word()),
            _ => is_alone.then_some("cut off"),
        }
    }

    fn node(&self, id: NodeId) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.id == id.0)
    }

    /// Returns true unless the node is known to be down or frozen.
    pub(crate) fn is_running(&self, id: NodeId) -> bool {
        self.node(id).is_none_or(NodeView::is_running)
    }

    /// Returns the number of voters that run.
    pub(crate) fn running_voters(&self) -> usize {
        self.cast.voters.iter().filter(|id| self.is_running(**id)).count()
    }

    /// Returns a voter.
    pub(crate) fn controller(&self, id: NodeId) -> Option<&ControllerView> {
        self.controllers.iter().find(|controller| controller.id == id)
    }

    /// Returns the voter that reports itself as the leader of the highest epoch, with that epoch.
    pub(crate) fn active_controller(&self) -> Option<(NodeId, LeaderEpoch)> {
        let active =
            self.controllers.iter().filter(|voter| voter.states.last() == Some(&ControllerState::Active));
        active.filter_map(|voter| Some((voter.id, voter.epoch?))).max_by_key(|(_, epoch)| *epoch)
    }

    /// Returns the active controller if the first one follows it, and has all that was committed before the action.
    pub(crate) fn followed_by_former_controller(&self) -> Option<(NodeId, LeaderEpoch)> {
        let (active, epoch) = self.active_controller()?;
        let former = self.node(self.cast.controller)?;
        let follows = controller_state(former) == ControllerState::Standby && former.epoch == Some(epoch.0);
        (follows && former.applied? > self.committed_before_action).then_some((active, epoch))
    }

    /// Returns the partition if all its replicas are in sync, and every probe has read a record from it.
    pub(crate) fn running_partition(&self) -> Option<&PartitionState> {
        let partition = self.partition.as_ref()?;
        let has_traffic = self.probes.iter().all(|(_, report)| report.counts.read > 0);
        (has_traffic && partition.isr.len() == partition.replicas.len()).then_some(partition)
    }

    /// Returns the latest report of a probe.
    pub(crate) fn probe(&self, acks: Acks) -> Option<&Report> {
        self.probes.iter().find(|(own, _)| *own == acks).map(|(_, report)| report)
    }

    /// Returns the report of a probe if it has had an acknowledgement after a time, and has checked all those before.
    pub(crate) fn probe_after(&self, acks: Acks, time: Time) -> Option<&Report> {
        self.probe(acks).filter(|report| report.acknowledged_at > Some(time) && report.checked_until > time)
    }

    /// Returns the number of records that were acknowledged with `acks=all` after the last action had ended.
    pub(crate) fn acknowledged_since_action(&self) -> Option<u64> {
        self.probe(Acks::All)?.counts.acknowledged.checked_sub(self.acknowledged_after_action?)
    }

    /// Returns the epoch that a broker had when the scenario started.
    pub(crate) fn first_broker_epoch(&self, id: NodeId) -> Option<BrokerEpoch> {
        self.broker_epochs.get(&id).map(|(first, _)| *first)
    }

    /// Formats the time from the start of the last action to an event.
    pub(crate) fn time_until(&self, event: Time) -> String {
        span(event.since(self.action_began))
    }

    /// Returns the first election of a controller.
    pub(crate) fn election(&self) -> Option<Election> {
        self.events.iter().find_map(|event| match event.change {
            Change::Controller { to, to_epoch, .. } => election(event, to?, to_epoch?),
            _ => None,
        })
    }

    /// Returns that election if it has replaced the first controller.
    pub(crate) fn successor(&self) -> Option<Election> {
        self.election().filter(|election| election.node != self.cast.controller)
    }

    /// Returns the election that has replaced the first leader of the partition.
    pub(crate) fn new_leader(&self) -> Option<Election> {
        self.own_events().find_map(|event| match event.change {
            Change::Leader { to, to_epoch, .. } if to != Some(self.cast.leader) => {
                election(event, to?, to_epoch?)
            }
            _ => None,
        })
    }

    /// Returns the time at which the first leader of the partition has returned to the ISR.
    pub(crate) fn rejoined_isr(&self) -> Option<Time> {
        let is_return = |event: &&Event| {
            matches!(event.change, Change::IsrExpand(_)) && event.change.brokers().contains(&self.cast.leader)
        };
        self.own_events().find(is_return).map(|event| event.when.latest())
    }

    /// Returns the new broker epoch of the first leader of the partition, with the time of its registration.
    pub(crate) fn registration(&self) -> Option<(BrokerEpoch, Time)> {
        self.events.iter().find_map(|event| match &event.change {
            Change::Registered(change) if change.broker == self.cast.leader => {
                Some((change.epoch?, event.when.latest()))
            }
            _ => None,
        })
    }

    /// Returns the offset of the record that changes a config of the topic.
    pub(crate) fn config_change(&self) -> Option<Offset> {
        self.own_events().find(|event| matches!(event.change, Change::Config { .. }))?.offset
    }

    /// Returns true if a topic was created.
    pub(crate) fn has_created_topic(&self) -> bool {
        self.events.iter().any(|event| matches!(event.change, Change::TopicCreated { .. }))
    }

    fn own_events(&self) -> impl Iterator<Item = &Event> {
        self.events.iter().filter(|event| event.change.topic() == Some(TOPIC))
    }
}

fn election(event: &Event, node: NodeId, epoch: LeaderEpoch) -> Option<Election> {
    Some(Election { node, epoch, offset: event.offset?, time: event.when.latest() })
}

/// Returns the state of a node in the words for a voter.
pub(crate) fn controller_state(node: &NodeView) -> ControllerState {
    match (node.state.as_str(), node.quorum.as_deref()) {
        ("running", Some("leader")) => ControllerState::Active,
        ("running", Some("follower")) => ControllerState::Standby,
        ("running", _) => ControllerState::Electing,
        ("paused", _) => ControllerState::Frozen,
        _ => ControllerState::Down,
    }
}
