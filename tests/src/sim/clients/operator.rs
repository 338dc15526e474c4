//! Operator who makes the cluster follow its machines: upgrades the quorum, adds and removes voters, moves replicas to a
//! new broker, and drains and unregisters one that leaves.
//!
//! The operator reads the committed metadata directly, and sends all changes through brokers. A request is not repeated:
//! the next one is chosen from the state at that time.

use std::collections::BTreeMap;

use kr_metadata::Image;
use kr_raft::ReplicaKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::add_raft_voter_request::Listener;
use kr_wire::messages::update_features_request::FeatureUpdateKey;
use kr_wire::messages::{
    AddRaftVoterRequest, RemoveRaftVoterRequest, UnregisterBrokerRequest, UpdateFeaturesRequest,
};

use super::Context;
use super::admin::reassign;
use super::calls::{Body, Calls, Outcome, Reply, any_broker};
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::machine::controller_port;
use crate::sim::plan::{Plan, ShapePlan};
use crate::sim::shape::{Shape, SpareBroker, has_replicas};

#[derive(Clone, Debug)]
enum Change {
    Upgrade,
    AddVoter(ReplicaKey),
    RemoveVoter(ReplicaKey),
    Move { topic: String, partition: i32, replicas: Vec<i32> },
    Unregister(i32),
}

/// Errors that faults, duplicates and concurrent changes can cause.
const EXPECTED_ERRORS: [ErrorCode; 4] = [
    ErrorCode::DUPLICATE_VOTER,
    ErrorCode::VOTER_NOT_FOUND,
    ErrorCode::INVALID_UPDATE_VERSION,
    ErrorCode::BROKER_ID_NOT_REGISTERED,
];

/// Client that changes the voters and the brokers.
#[derive(Default)]
pub struct Operator {
    pub(super) calls: Calls,
    /// Pending changes, each with the number of voter sets that were committed when it was sent.
    in_flight: BTreeMap<u64, (Change, usize)>,
    not_before: u64,
}

impl Operator {
    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if !self.in_flight.is_empty() || self.not_before > ctx.agenda.now() {
            return;
        }
        self.not_before = ctx.agenda.now() + ctx.chance.between(20, 300) * MS;
        let mut changes = changes_of_brokers(ctx);
        // The removal of the leader starts an election, and the calm phase must have none.
        let is_calm = ctx.agenda.now() < ctx.plan.calm.unwrap_or(0);
        let may_change = ctx.is_busy && !is_calm && ctx.plan.shape == ShapePlan::ChangeVoters;
        if may_change && ctx.checks.voters.latest().is_some() {
            // Two changes at once compete with each other.
            changes.extend(random_voter_change(ctx));
            changes.extend(random_voter_change(ctx).filter(|_| ctx.chance.percent(40)));
        } else if !ctx.is_busy || ctx.checks.voters.latest().is_none() || ctx.chance.percent(25) {
            // The delay gives faults time to start elections while a voter lacks its disk.
            changes.extend(missing_voter_change(ctx.checks, ctx.shape));
        }
        for change in changes {
            let (version, request) = change.request();
            let tag = self.calls.call(any_broker(ctx), version, &Body::Message(Box::new(request)), ctx);
            self.in_flight.insert(tag, (change, ctx.checks.voters.count()));
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let (Some((change, known)), Some(Reply::Message(reply))) = (self.in_flight.remove(&tag), outcome)
        else {
            return Ok(());
        };
        let code = ErrorCode(match &*reply {
            ResponseKind::AddRaftVoter(response) => response.error_code,
            ResponseKind::RemoveRaftVoter(response) => response.error_code,
            ResponseKind::UpdateFeatures(response) => response.error_code,
            ResponseKind::UnregisterBroker(response) => response.error_code,
            _ => return Ok(()),
        });
        if code != ErrorCode::NONE {
            let is_expected = code.is_retriable() || EXPECTED_ERRORS.contains(&code);
            return if is_expected { Ok(()) } else { Err(format!("the cluster refused {change:?}: {code}")) };
        }
        let voters = &ctx.checks.voters;
        let is_committed = match &change {
            Change::Upgrade => voters.latest().is_some(),
            Change::AddVoter(key) => voters.since(known).any(|set| set.contains(key)),
            Change::RemoveVoter(key) => voters.since(known).any(|set| !set.contains(key)),
            Change::Move { .. } | Change::Unregister(_) => true,
        };
        if is_committed {
            Ok(())
        } else {
            Err(format!("I25: {change:?} was confirmed, but is not committed"))
        }
    }

    pub(super) fn unfinished(checks: &Checks, plan: &Plan, shape: &Shape) -> Option<String> {
        if let Some(change) = missing_voter_change(checks, shape) {
            return Some(format!("the operator has yet to finish {change:?}"));
        }
        let ((_, broker), image) = (plan.spare_nodes()?, checks.image().1);
        let is_known = image.broker(NodeId(broker)).is_some() || has_replicas(image, broker);
        let stage = shape.spare_broker;
        (stage == SpareBroker::Draining || stage == SpareBroker::Stopped && is_known)
            .then(|| format!("broker {broker} has not left the cluster: {stage:?}"))
    }
}

/// Returns the next step towards a dynamic quorum of all controllers with their current disks.
fn missing_voter_change(checks: &Checks, shape: &Shape) -> Option<Change> {
    let Some(voters) = checks.voters.latest() else { return Some(Change::Upgrade) };
    let lost = voters.iter().copied().find(|voter| shape.is_lost(*voter));
    let observer = shape.controllers.values().copied().find(|key| !voters.contains(key));
    lost.map(Change::RemoveVoter).or(observer.map(Change::AddVoter))
}

fn random_voter_change(ctx: &mut Context<'_>) -> Option<Change> {
    let controllers: Vec<ReplicaKey> = ctx.shape.controllers.values().copied().collect();
    let key = *ctx.chance.pick(&controllers)?;
    if ctx.checks.voters.latest()?.contains(&key) {
        ctx.chance.percent(50).then_some(Change::RemoveVoter(key))
    } else {
        Some(Change::AddVoter(key))
    }
}

/// Returns the requests that the stage of the spare broker calls for.
fn changes_of_brokers(ctx: &mut Context<'_>) -> Vec<Change> {
    let Some((_, spare)) = ctx.plan.spare_nodes() else { return Vec::new() };
    match ctx.shape.spare_broker {
        SpareBroker::Serving if ctx.is_busy && ctx.chance.percent(20) => {
            let topic = ctx.chance.pick(&ctx.plan.topics).expect("there are topics");
            let partition = ctx.chance.below(topic.partitions as u64) as i32;
            let replicas = fill_up(vec![spare], ctx);
            vec![Change::Move { topic: topic.name.to_owned(), partition, replicas }]
        }
        SpareBroker::Unused | SpareBroker::Serving => Vec::new(),
        SpareBroker::Draining | SpareBroker::Stopped => {
            let image = ctx.checks.image().1;
            let must_unregister = ctx.shape.has_removed_broker() && image.broker(NodeId(spare)).is_some();
            let moves = partitions_on(image, NodeId(spare)).into_iter().map(|(topic, partition, others)| {
                Change::Move { topic, partition, replicas: fill_up(others, ctx) }
            });
            moves.chain(must_unregister.then_some(Change::Unregister(spare))).collect()
        }
    }
}

/// Returns the partitions that are to keep a replica on the broker, each with its other replicas.
fn partitions_on(image: &Image, broker: NodeId) -> Vec<(String, i32, Vec<i32>)> {
    let mut found = Vec::new();
    for topic in image.topics() {
        for (index, partition) in &topic.partitions {
            let staying = || partition.replicas.iter().filter(|id| !partition.removing.contains(id));
            if staying().any(|id| *id == broker) {
                let others = staying().filter(|id| **id != broker).map(|id| id.0);
                found.push((topic.name.to_string(), index.0, others.collect()));
            }
        }
    }
    found
}

/// Adds random brokers until there are three replicas.
fn fill_up(mut replicas: Vec<i32>, ctx: &mut Context<'_>) -> Vec<i32> {
    while replicas.len() < 3 {
        let broker = any_broker(ctx);
        if !replicas.contains(&broker) {
            replicas.push(broker);
        }
    }
    replicas
}

impl Change {
    fn request(&self) -> (i16, RequestKind) {
        let directory = |key: &ReplicaKey| key.directory.expect("dynamic voters have directories").0;
        match self {
            Self::Upgrade => {
                let update = FeatureUpdateKey::default()
                    .with_feature(StrBytes::from_static_str("kraft.version"))
                    .with_max_version_level(1)
                    .with_upgrade_type(1);
                (
                    2,
                    RequestKind::UpdateFeatures(
                        UpdateFeaturesRequest::default().with_feature_updates(vec![update]),
                    ),
                )
            }
            Self::AddVoter(key) => {
                let listener = Listener::default()
                    .with_name(StrBytes::from_static_str("CONTROLLER"))
                    .with_host(StrBytes::from_static_str("127.0.0.1"))
                    .with_port(controller_port(key.id.0));
                let request = AddRaftVoterRequest::default()
                    .with_cluster_id(None)
                    .with_timeout_ms(1000)
                    .with_voter_id(key.id.0)
                    .with_voter_directory_id(directory(key))
                    .with_listeners(vec![listener]);
                (1, RequestKind::AddRaftVoter(request))
            }
            Self::RemoveVoter(key) => {
                let request = RemoveRaftVoterRequest::default()
                    .with_cluster_id(None)
                    .with_voter_id(key.id.0)
                    .with_voter_directory_id(directory(key));
                (0, RequestKind::RemoveRaftVoter(request))
            }
            Self::Move { topic, partition, replicas } => {
                (0, RequestKind::AlterPartitionReassignments(reassign(topic, *partition, replicas)))
            }
            Self::Unregister(id) => (
                0,
                RequestKind::UnregisterBroker(
                    UnregisterBrokerRequest::default().with_broker_id((*id).into()),
                ),
            ),
        }
    }
}
