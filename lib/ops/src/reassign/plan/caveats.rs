//! Goals that a finished plan misses, and the reasons.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kr_placement::disks;
use kr_placement::layout::{BrokerIndex, BrokerLoad};
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::leaders;
use super::moves::{Move, cost};
use super::request::{BalanceMeasure, PlanRequest, Strategy};
use super::scope::Scope;
use crate::finding::{Finding, Loss};

/// Fact about a plan that its user should know before running it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caveat {
    /// So many moves were left out, because the plan may copy only so many bytes. The largest copies `largest_bytes`.
    Shortened { moves: usize, max_bytes: u64, largest_bytes: u64 },
    /// A broker that is down loses replicas or preferred leaderships, although it is not being drained.
    DeadGiver(NodeId),
    /// A broker that was named as a target is down or cordoned.
    UnavailableTarget(NodeId),
    /// A broker gets more than its disks have room for, because no other one can take it.
    Overfull { broker: NodeId, incoming: u64, room: u64 },
    /// A broker without a rack gets replicas, although others have racks.
    UnknownRack(NodeId),
    /// So many partitions end on fewer racks than they had.
    FewerRacks(usize),
    /// These brokers become preferred leaders, although they only follow and were not named.
    PromotesDemoted(BTreeSet<NodeId>),
    /// An excluded broker becomes a preferred leader, because the other replicas are dead or out of sync.
    ExcludedLeader(NodeId),
    /// A drained broker keeps so many replicas of excluded topics.
    NotEmptied { broker: NodeId, replicas: usize },
    /// Brokers differ by so many preferred leaders, in a topic or in total, and a plan for leaders would lower that.
    UnevenLeaders(usize),
    /// The brokers or some topics are not even afterwards.
    Uneven(Obstacle),
}

/// Reason why a plan does not end even.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The disks of this broker cannot take its share.
    FullDisk(NodeId),
    /// This broker is cordoned.
    Cordon(NodeId),
    /// This broker is down.
    DeadBroker(NodeId),
    /// The racks have different numbers of brokers.
    UnequalRacks,
    /// The partitions are too large or too few to divide the bytes evenly.
    PartitionSizes,
    /// A drain moves only the replicas of its brokers.
    DrainOnly,
    /// Some brokers are excluded, or are not among the targets.
    BrokerSelection,
    /// The strategy, or the selection of topics, excludes the moves that would help.
    AllowedMoves,
}

impl Caveat {
    /// Returns true if the plan may do harm or is not what was asked for, rather than being imperfect.
    pub fn is_warning(&self) -> bool {
        !matches!(self, Self::Shortened { .. } | Self::Uneven(_) | Self::UnevenLeaders(_))
    }

    /// Returns the finding for a change that follows the plan.
    pub fn finding(&self) -> Finding {
        match self {
            Self::FewerRacks(_) => Finding::consequence(Loss::FaultTolerance, self.to_string()).unsaved(),
            Self::ExcludedLeader(_) => Finding::consequence(Loss::SideEffect, self.to_string()).unsaved(),
            Self::Overfull { .. }
            | Self::Shortened { .. }
            | Self::DeadGiver(_)
            | Self::UnavailableTarget(_)
            | Self::UnknownRack(_)
            | Self::PromotesDemoted(_)
            | Self::NotEmptied { .. }
            | Self::UnevenLeaders(_)
            | Self::Uneven(_) => Finding::note(self.to_string()),
        }
    }
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Shortened { moves, max_bytes, largest_bytes } => {
                write!(f, "the limit of {} leaves out {}; ", human_bytes(max_bytes), counted(moves, "move"))?;
                if largest_bytes > max_bytes {
                    write!(f, "raise it, because the largest alone copies {}", human_bytes(largest_bytes))
                } else {
                    f.write_str("for an even result, plan again after the run")
                }
            }
            Self::DeadGiver(id) => write!(
                f,
                "broker {id} is down, so the plan takes partitions from it; if it will return, plan again then"
            ),
            Self::UnavailableTarget(id) => write!(f, "broker {id} gets no replicas: it is down or cordoned"),
            Self::Overfull { broker, incoming, room } => write!(
                f,
                "broker {broker} gets {}, but its disks have room for {}; free some space or add a broker first",
                human_bytes(incoming),
                human_bytes(room)
            ),
            Self::UnknownRack(id) => {
                write!(f, "broker {id} has no broker.rack, so the plan treats it as a rack of its own")
            }
            Self::FewerRacks(partitions) => write!(
                f,
                "{} will be on fewer racks: no broker in another rack can take the replicas",
                counted(partitions, "partition")
            ),
            Self::PromotesDemoted(ref ids) => {
                let list = comma_separated(ids);
                if ids.len() == 1 {
                    write!(f, "broker {list} only follows now, and becomes a leader; if it was demoted")?;
                } else {
                    write!(f, "brokers {list} only follow now, and become leaders; if they were demoted")?;
                }
                write!(f, ", use --exclude-broker {list}")
            }
            Self::ExcludedLeader(id) => {
                write!(f, "broker {id} is excluded, but must lead where no other replica is in sync")
            }
            Self::NotEmptied { broker, replicas } => {
                write!(f, "broker {broker} keeps {} of excluded topics", counted(replicas, "replica"))
            }
            Self::UnevenLeaders(spread) => write!(
                f,
                "brokers will differ by up to {spread} leaders, because this plan reorders only the partitions that it moves; \
                 after the run, use `kr reassign plan leaders` with the same selection"
            ),
            Self::Uneven(obstacle) => write!(f, "the result is not even: {obstacle}"),
        }
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FullDisk(id) => write!(f, "the disks of broker {id} have no room for its share"),
            Self::Cordon(id) => write!(f, "broker {id} is cordoned, and Kafka rejects every new replica list that contains it"),
            Self::DeadBroker(id) => write!(f, "broker {id} is down; start it, or drain it"),
            Self::UnequalRacks => f.write_str("the racks have unequal numbers of brokers, and separate racks come first"),
            Self::PartitionSizes => f.write_str("the partitions are too large or too few to divide the bytes evenly"),
            Self::DrainOnly => f.write_str(
                "a drain moves only the replicas of its brokers; after the run, use `kr reassign plan rebalance`, and name them in --exclude-broker",
            ),
            Self::BrokerSelection => f.write_str("--to or --exclude-broker limits the moves"),
            Self::AllowedMoves => f.write_str("that needs moves which this plan does not allow; see `kr reassign plan rebalance`"),
        }
    }
}

/// Returns the risks of the moves, and the targets that could not be used.
pub fn warnings(scope: &Scope<'_>, moves: &[Move]) -> Vec<Caveat> {
    let cluster = scope.cluster;
    let mut caveats = Vec::new();
    let targets = scope.request.named_receivers();
    let unavailable = targets.iter().filter(|id| !scope.is_usable(**id) || scope.is_cordoned(**id));
    caveats.extend(unavailable.map(|id| Caveat::UnavailableTarget(*id)));

    for &id in
        scope.broker_ids.iter().filter(|id| !scope.is_usable(**id) && !scope.request.strategy.drains(**id))
    {
        let is_demoted = |one: &Move| one.from.first() == Some(&id) && one.to.first() != Some(&id);
        if moves.iter().any(|one| is_demoted(one) || one.removing().any(|removed| removed == id)) {
            caveats.push(Caveat::DeadGiver(id));
        }
    }

    let has_racks = cluster.brokers.values().any(|broker| broker.rack.is_some());
    for (id, incoming) in cost(moves).incoming {
        let broker = &cluster.brokers[&id];
        if let Some(room) = broker.room_bytes.filter(|room| incoming > *room) {
            caveats.push(Caveat::Overfull { broker: id, incoming, room });
        }
        if has_racks && broker.rack.is_none() {
            caveats.push(Caveat::UnknownRack(id));
        }
    }

    // The rack of a dead broker may be unknown, and then nothing is known to be lost.
    let comparable = moves
        .iter()
        .filter(|one| one.to.len() == one.from.len() && one.removing().all(|id| cluster.rack(id).is_some()));
    let crowded =
        comparable.filter(|one| cluster.shared_racks(&one.to) > cluster.shared_racks(&one.from)).count();
    if crowded > 0 {
        caveats.push(Caveat::FewerRacks(crowded));
    }
    caveats
}

/// Returns the effects of the exclusions that may surprise, and the exclusions that may be missing.
pub fn selection_warnings(scope: &Scope<'_>, moves: &[Move]) -> Vec<Caveat> {
    let request = scope.request;
    let lists = scope.partitions.iter().map(|partition| &partition.state.replicas[..]);
    let named = request.named_receivers() | &request.exclusions.brokers;
    let mut caveats = Vec::from_iter(promoted_brokers(lists, moves.iter(), &named));

    for &id in &request.exclusions.brokers {
        if moves.iter().any(|one| one.to.first() == Some(&id) && !scope.may_lead(&one.from, id)) {
            caveats.push(Caveat::ExcludedLeader(id));
        }
    }

    for &broker in scope.broker_ids.iter().filter(|id| request.strategy.drains(**id)) {
        let held = scope.partitions.iter().filter(|partition| partition.state.replicas.contains(&broker));
        let replicas = held.filter(|partition| request.exclusions.has_topic(&partition.name.topic)).count();
        if replicas > 0 {
            caveats.push(Caveat::NotEmptied { broker, replicas });
        }
    }
    caveats
}

/// Returns a caveat if reordering the partitions that do not move would make the leaders more even.
pub fn uneven_leaders(scope: &Scope<'_>, brokers: &[BrokerLoad], lists: &[Vec<NodeId>]) -> Option<Caveat> {
    if matches!(scope.request.strategy, Strategy::Add(_) | Strategy::Rebalance | Strategy::Leaders) {
        return None;
    }
    let request = PlanRequest { strategy: Strategy::Leaders, ..scope.request.clone() };
    let scope = Scope::new(scope.cluster, &request);
    let sharing = sharing_brokers(brokers);
    let spread = widest_spread(&scope, lists, &sharing);
    if spread <= 1 {
        return None;
    }

    let mut reordered = lists.to_vec();
    leaders::spread_leaders(&scope, &mut reordered);
    (widest_spread(&scope, &reordered, &sharing) < spread).then_some(Caveat::UnevenLeaders(spread))
}

fn sharing_brokers(brokers: &[BrokerLoad]) -> Vec<BrokerIndex> {
    (0..brokers.len()).filter(|broker| brokers[*broker].takes_share).collect()
}

/// Returns the reason why the planned lists are not even, or `None` if they are.
pub fn obstacle(scope: &Scope<'_>, brokers: &[BrokerLoad], lists: &[Vec<NodeId>]) -> Option<Obstacle> {
    let request = scope.request;
    let sharing = sharing_brokers(brokers);
    let is_even = |among: &[BrokerIndex]| match request.measure {
        BalanceMeasure::Count => widest_spread(scope, lists, among) <= 1,
        BalanceMeasure::Bytes => disks::are_even(among.iter().map(|broker| brokers[*broker].bytes)),
    };
    if is_even(&sharing) {
        return None;
    }

    let mut racks: BTreeMap<Option<usize>, Vec<BrokerIndex>> = BTreeMap::new();
    for &broker in &sharing {
        racks.entry(brokers[broker].rack).or_default().push(broker);
    }
    let are_racks_unequal = racks.values().any(|rack| rack.len() * racks.len() != sharing.len());
    let selected = scope.partitions.iter().filter(|partition| partition.is_selected);
    let largest = selected.filter_map(|partition| partition.state.bytes).max().unwrap_or(0);
    let full = brokers.iter().position(|load| load.is_receiver && !load.has_room(largest.into()));
    let cordoned =
        scope.broker_ids.iter().find(|id| scope.is_cordoned(**id) && !request.strategy.drains(**id));
    let has_replicas = |id| scope.partitions.iter().any(|partition| partition.state.replicas.contains(id));
    let dead = scope
        .broker_ids
        .iter()
        .find(|&id| !scope.is_usable(*id) && !request.strategy.drains(*id) && has_replicas(id));

    if let Some(broker) = full {
        return Some(Obstacle::FullDisk(scope.broker_ids[broker]));
    }
    if let Some(id) = cordoned {
        return Some(Obstacle::Cordon(*id));
    }
    if are_racks_unequal && racks.values().all(|rack| is_even(rack)) {
        return Some(Obstacle::UnequalRacks);
    }
    if let Some(id) = dead {
        return Some(Obstacle::DeadBroker(*id));
    }
    let limits_brokers = !request.targets.is_empty() || request.exclusions.brokers.iter().any(has_replicas);
    Some(match (&request.strategy, request.measure) {
        (Strategy::Drain { .. }, _) => Obstacle::DrainOnly,
        (Strategy::Rebalance, _) if limits_brokers => Obstacle::BrokerSelection,
        (Strategy::Rebalance, BalanceMeasure::Count) => Obstacle::UnequalRacks,
        (Strategy::Rebalance | Strategy::Add(_), BalanceMeasure::Bytes)
            if request.selects_all_topics() && sharing.iter().all(|broker| brokers[*broker].is_receiver) =>
        {
            Obstacle::PartitionSizes
        }
        _ => Obstacle::AllowedMoves,
    })
}

/// Returns the largest difference between these brokers: in a selected topic, or in total if all topics are selected.
fn widest_spread(scope: &Scope<'_>, lists: &[Vec<NodeId>], among: &[BrokerIndex]) -> usize {
    let counted_replicas = if scope.request.strategy == Strategy::Leaders { 1 } else { usize::MAX };
    let spread = |lists: &[Vec<NodeId>]| {
        let mut counts = vec![0; scope.broker_ids.len()];
        for id in lists.iter().flat_map(|list| list.iter().take(counted_replicas)) {
            counts[scope.index_of(*id)] += 1;
        }
        let fewest = among.iter().map(|broker| counts[*broker]).min().unwrap_or(0);
        among.iter().map(|broker| counts[*broker] - fewest).max().unwrap_or(0)
    };

    let mut widest: usize = if scope.request.selects_all_topics() { spread(lists) } else { 0 };
    let mut start = 0;
    for topic in scope.partitions.chunk_by(|one, next| one.topic == next.topic) {
        if topic.len() > 1 && topic[0].is_selected {
            widest = widest.max(spread(&lists[start..start + topic.len()]));
        }
        start += topic.len();
    }
    widest
}

/// Returns a note if the moves promote brokers that look demoted. Kafka does not record that, so this is a guess from
/// the replica `lists` of all partitions before the moves. The user has asked for the `named` brokers.
pub fn promoted_brokers<'a>(
    lists: impl Iterator<Item = &'a [NodeId]>,
    moves: impl Iterator<Item = &'a Move>,
    named: &BTreeSet<NodeId>,
) -> Option<Caveat> {
    let mut replica_counts = BTreeMap::<NodeId, usize>::new();
    let mut leaders = BTreeSet::new();
    for list in lists {
        for id in list {
            *replica_counts.entry(*id).or_default() += 1;
        }
        // Even a demoted broker leads the partitions that have no other replica.
        if let [leader, _, ..] = list {
            leaders.insert(*leader);
        }
    }

    let mut demoted = BTreeSet::new();
    for one in moves {
        let ([old, _, ..], [new, ..]) = (&one.from[..], &one.to[..]) else { continue };
        // With fewer replicas than the replication factor, its share is less than one leadership.
        let would_lead = replica_counts.get(new).is_some_and(|count| *count >= one.from.len());
        if new != old && would_lead && !leaders.contains(new) && !named.contains(new) {
            demoted.insert(*new);
        }
    }

    (!demoted.is_empty()).then_some(Caveat::PromotesDemoted(demoted))
}
