//! Steps that move replicas, or cancel such moves.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::safety::Operation;
use kr_kafka::rules::Rule;
use kr_text::count::counted;
use kr_text::duration::show_seconds;
use kr_text::list::{comma_separated, first_few, first_few_with};
use kr_text::shell::operand;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use super::{elections, judge, predict};
use crate::change::{DirectoryMove, ReplicaMoves};
use crate::cluster::disks::locate;
use crate::finding::{Finding, Loss, Mistake};
use crate::reassign::cost::CostSummary;
use crate::reassign::earlier_runs::has_same_brokers;
use crate::reassign::plan::{CORDON_HINT, Move, cost_of_copies};
use crate::reassign::requested::directories;
use crate::target::Target;

/// Size of a partition that a new replica copies with one request (`replica.fetch.max.bytes`).
const ONE_FETCH_BYTES: u64 = 1 << 20;

/// Maximum number of log directories that the review of a reassignment names.
const DIRECTORIES_NAMED: usize = 10;

/// Maximum number of partitions that the row of a topic names.
const PARTITIONS_NAMED: usize = 3;

/// Describes a reassignment, adds its findings to the review, and starts its moves in the predicted state.
pub fn start(wanted: &ReplicaMoves, state: &mut State, review: &mut Review) -> Step {
    let mut step = start_moves(wanted, state, review);
    if wanted.elections.is_empty() {
        return step;
    }

    let partitions = counted(wanted.elections.len(), "partition");
    if wanted.moves.is_empty() {
        let action = format!("elect the planned leader of {partitions}");
        step = Step::new(action, Operation::PARTITION_ELECT);
        step.effects.push("the replicas are already as planned".to_owned());
    } else {
        step.operations.push(Operation::PARTITION_ELECT);
        step.effects.push(format!("then elects the planned leader of {partitions}"));
    }

    step.targets = wanted.partitions().iter().map(ToString::to_string).collect();
    step.partitions = step.targets.len();
    state.elections_after_moves.extend(wanted.elections.iter().cloned());
    step
}

fn start_moves(wanted: &ReplicaMoves, state: &mut State, review: &mut Review) -> Step {
    let moves = &wanted.moves;
    let throttle = wanted.how.throttle;
    if moves.is_empty() {
        return Step::new(String::new(), Operation::REASSIGN);
    }

    let mut step = Step {
        rows: rows(moves, state),
        effects: effects(wanted, state),
        targets: moves.iter().map(|change| change.partition.to_string()).collect(),
        partitions: moves.len(),
        ..Step::new(format!("reassign {}", counted(moves.len(), "partition")), Operation::REASSIGN)
    };
    if moves.iter().any(|change| loses_copies(change, state)) {
        step = step.requested(review);
    }
    if throttle.is_some() {
        step.operations.extend([Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG]);
    }
    let places: BTreeSet<String> =
        directories(&wanted.requested).map(|(broker, path)| format!("{path} of broker {broker}")).collect();
    if !places.is_empty() {
        let places = first_few(&places, DIRECTORIES_NAMED);
        step.effects.push(format!("puts replicas into {places}; an undo does not restore log directories"));
        step.operations.push(Operation::LOGDIR_MOVE);
    }
    if wanted.how.directory_throttle.is_some() {
        step.operations.push(Operation::BROKER_CONFIG);
    }

    report_effects(wanted, state, review);
    check_age(wanted, state, review);
    check_possible(moves, state, review);

    for Move { partition: name, to, bytes, .. } in moves {
        // The order of the replicas decides an unclean election. Refuse only a loss that this move causes or changes.
        let loss_before = elections::erased_records(name, state);
        predict::update(&mut state.facts, name, |placement, facts| placement.reassign(to, facts));
        let loss_after = elections::erased_records(name, state);
        if loss_after != loss_before
            && let Some(reason) = loss_after
        {
            review.report([elections::erases_log(reason)]);
        }

        // A throttle cannot delay a replica that has nothing to copy.
        let is_brief =
            bytes.is_some_and(|bytes| bytes == 0 || throttle.is_none() && bytes <= ONE_FETCH_BYTES);
        state.own_moves.insert(name.clone(), is_brief);
    }
    step
}

/// Refuses the moves that the controller rejects, or that would give up the only replicas that are in sync.
fn check_possible(moves: &[Move], state: &State, review: &mut Review) {
    let impossible = |reason| Finding::mistake(Mistake::ImpossibleMove, reason);
    let moves = || moves.iter().filter(|change| change.from != change.to);
    if let Some(reason) = moves().find_map(|change| change.cordon(|id| state.cordoned.contains(&id))) {
        review.report([impossible(reason).hint(CORDON_HINT)]);
    }
    if state.facts.profile.follows(Rule::RejectsMoveToDeadBroker)
        && let Some(reason) = moves().find_map(|change| onto_dead_broker(change, state))
    {
        review.report([impossible(reason).hint("start that broker, or choose another one")]);
    }

    let loses_isr = |Move { partition: name, to, .. }: &&Move| {
        let both = predict::reassignment(&state.facts, name).zip(predict::partition(&state.facts, name));
        both.is_some_and(|(moving, at)| {
            moving.obstructs(to) && at.isr.iter().all(|id| moving.adding.contains(id))
        })
    };
    if let Some(Move { partition: name, .. }) = moves().find(loses_isr) {
        let reason = format!(
            "the reassignment of {name} must be cancelled first, but none of its original replicas is in sync"
        );
        review.report([impossible(reason).hint("wait until one of them is; see `kr reassign status`").hint(
            "if the leader is lost for good, first reassign the partition without its broker, with --no-wait",
        )]);
    }
}

fn onto_dead_broker(change: &Move, state: &State) -> Option<String> {
    let name = &change.partition;
    let origin =
        predict::reassignment(&state.facts, name).map_or_else(|| change.from.clone(), Reassignment::origin);
    let id = change.to.iter().find(|id| !origin.contains(id) && !predict::is_live(&state.facts, **id))?;
    Some(format!("with ZooKeeper, Kafka rejects a new replica of {name} on broker {id}, which is down"))
}

/// Reports the partitions that have changed since their plan was written. Kafka's own plans do not tell.
fn check_age(ReplicaMoves { moves, requested, .. }: &ReplicaMoves, state: &State, review: &mut Review) {
    let mut findings = Vec::new();
    for Move { partition: name, from, to, .. } in moves {
        let Some(planned) = requested.get(name) else { continue };
        // If a running move has replaced another one, its origin includes the new replicas of that one.
        let target = match predict::reassignment(&state.facts, name) {
            Some(moving) => Some(moving.target()),
            None => predict::partition(&state.facts, name).map(|partition| partition.replicas.clone()),
        };
        if target.as_ref() == Some(to) {
            continue;
        }

        let now = comma_separated(from);
        let shrinks = to.len() < from.len();
        let text = match &planned.planned_from {
            Some(then) if has_same_brokers(then, from) => continue,
            Some(then) => format!(
                "the plan is out of date: {name} was on {}, and is now on {now}",
                comma_separated(then)
            ),
            None if shrinks => {
                format!("the plan leaves {name} with {} of its {}", to.len(), counted(from.len(), "replica"))
            }
            None => continue,
        };

        if shrinks && planned.planned_from.as_ref().is_some_and(|then| then.len() <= to.len()) {
            let mistake =
                Finding::mistake(Mistake::OutdatedPlan, format!("{text}, so it would lose replicas"));
            return review.report([mistake.hint("create a new plan")]);
        }
        let loss = if shrinks { Loss::FaultTolerance } else { Loss::SideEffect };
        findings.push((name.clone(), Finding::consequence(loss, text).predicted()));
    }
    review.report_by_topic(findings);
}

/// Reports the moves of the changes that are still in progress in the end.
pub fn report_stalled(state: &State, review: &mut Review) {
    let stalled = |name: &TopicPartition| {
        let moving = predict::reassignment(&state.facts, name)?;
        let partition = predict::partition(&state.facts, name)?;
        let missing = comma_separated(moving.target().into_iter().filter(|id| !partition.isr.contains(id)));
        let reason =
            partition.leader.map_or("it has a leader".to_owned(), |_| format!("broker {missing} is back"));
        let text = format!("the move of {name} cannot finish until {reason}");
        Some((name.clone(), Finding::consequence(Loss::FaultTolerance, text).predicted()))
    };
    review.report_by_topic(state.own_moves.keys().filter_map(stalled).collect());
}

fn report_effects(
    ReplicaMoves { moves, how, earlier, .. }: &ReplicaMoves,
    state: &State,
    review: &mut Review,
) {
    let count = |is: &dyn Fn(&Move) -> bool| {
        Some(moves.iter().filter(|change| is(change)).count())
            .filter(|count| *count > 0)
            .map(|n| counted(n, "partition"))
    };
    let replaced = count(&|change| {
        predict::reassignment(&state.facts, &change.partition)
            .is_some_and(|moving| moving.target() != change.to)
    });
    review.report(replaced.map(|partitions| {
        Finding::consequence(
            Loss::SideEffect,
            format!("{partitions} already being reassigned: see `kr reassign status`"),
        )
    }));
    review.report(unknown_order("an undo of this run", earlier.unknown_orders));
    if how.throttle.is_none() {
        note_speed(moves, state, review);
    }
    let resized = moves.iter().filter(|change| change.adding().chain(change.removing()).next().is_some());
    judge::report_unknown(resized.map(|change| &*change.partition.topic), &state.facts, review);
}

/// Notes large copies at full speed, and copies that an existing throttle slows down.
fn note_speed(moves: &[Move], state: &State, review: &mut Review) {
    let (throttled, free): (Vec<Move>, Vec<Move>) =
        moves.iter().cloned().partition(|change| existing_throttle(change, state).is_some());
    if remaining_cost(&free, state).is_known_to_be_large() {
        review.report([Finding::note(
            "replicas are copied without a throttle, which can slow down clients; --throttle limits the rate",
        )]);
    }

    let Some(rate) = throttled.iter().filter_map(|change| existing_throttle(change, state)).max() else {
        return;
    };
    let time = match remaining_cost(&throttled, state).seconds_at(rate) {
        Some(0) => return,
        Some(seconds) => {
            format!(", so copying takes at least {}", show_seconds(Duration::from_secs(seconds)))
        }
        None => String::new(),
    };
    review.report([Finding::note(format!(
        "without --throttle, an existing throttle limits {} to {}/s{time}; see `kr throttle list`",
        counted(throttled.len(), "move"),
        human_bytes(rate)
    ))]);
}

/// Returns the data that is left to copy. A running move has copied a part, and reads from the present leader.
fn remaining_cost(moves: &[Move], state: &State) -> CostSummary {
    CostSummary::from(&cost_of_copies(moves, |change, receiver| {
        let name = &change.partition;
        if predict::reassignment(&state.facts, name).is_none() {
            return (change.from.first().copied(), change.bytes);
        }
        let dirs = state.disks.as_ref().and_then(|disks| disks.brokers.get(&receiver));
        let copied = dirs.and_then(|dirs| locate(dirs, name)).map_or(0, |(_, bytes)| bytes);
        let leader = predict::partition(&state.facts, name).and_then(|partition| partition.leader);
        (leader, change.bytes.map(|bytes| bytes.saturating_sub(copied)))
    }))
}

/// Returns the rate that already limits the new replicas of a move.
fn existing_throttle(change: &Move, state: &State) -> Option<u64> {
    let leader = predict::partition(&state.facts, &change.partition)?.leader;
    change
        .adding()
        .filter_map(|follower| state.facts.replica_throttle(&change.partition, follower, leader))
        .min()
}

/// Returns true if a move deletes a replica that is in use, or leaves a single one. Giving up a replica that is dead
/// and out of sync loses nothing.
fn loses_copies(change: &Move, state: &State) -> bool {
    let is_in_sync = |node| {
        predict::partition(&state.facts, &change.partition)
            .is_none_or(|partition| partition.isr.contains(&node))
    };
    change
        .removing()
        .any(|node| change.to.len() == 1 || predict::is_live(&state.facts, node) || is_in_sync(node))
}

/// Returns a row for each topic with moves.
fn rows(moves: &[Move], state: &State) -> Vec<ReviewRow> {
    let mut by_topic: BTreeMap<&str, Vec<&Move>> = BTreeMap::new();
    for one in moves {
        by_topic.entry(&one.partition.topic).or_default().push(one);
    }

    let row = |(topic, moves): (&str, Vec<&Move>)| {
        let partitions = predict::topic(&state.facts, topic).map_or(0, |topic| topic.partitions.len());
        let row = ReviewRow::new(Sign::Change, Subject::topic(topic), describe_moves(&moves, partitions));
        moves.iter().map(|one| Target::Partition(one.partition.clone())).fold(row, ReviewRow::with_target)
    };
    by_topic.into_iter().map(row).collect()
}

/// Describes the moves in a topic with this number of partitions: as its new replication factor, or else one by one.
fn describe_moves(moves: &[&Move], partitions: usize) -> String {
    let sizes: BTreeSet<(usize, usize)> = moves.iter().map(|one| (one.from.len(), one.to.len())).collect();
    if let [(before, after)] = Vec::from_iter(sizes)[..]
        && before != after
        && moves.len() >= partitions
    {
        return format!("replication factor {before} -> {after}");
    }

    let describe = |Move { partition, from, to, .. }: &&Move| {
        format!("partition {} from {} to {}", partition.partition, comma_separated(from), comma_separated(to))
    };
    format!("moves {}", first_few_with(moves.iter().map(describe), PARTITIONS_NAMED, "; "))
}

/// Describes the cost of the moves, their changes to replicas and preferred leaders, and the throttle.
fn effects(ReplicaMoves { moves, how, .. }: &ReplicaMoves, state: &State) -> Vec<String> {
    let costs = remaining_cost(moves, state);
    let mut effects = vec![costs.line()];
    effects.extend(costs.lines());

    let removed: Vec<NodeId> = moves.iter().flat_map(Move::removing).collect();
    if !removed.is_empty() {
        let dead = removed.iter().filter(|node| !predict::is_live(&state.facts, **node)).count();
        effects
            .push(format!("{} deleted, {dead} of them on dead brokers", counted(removed.len(), "replica")));
    }

    let count = |predicate: fn(&Move) -> bool| moves.iter().filter(|change| predicate(change)).count();
    let under_replicated = state
        .facts
        .partitions()
        .filter(|(topic, at)| state.facts.replication(topic, at).is_under_replicated());
    for (what, partitions) in [
        ("different preferred leader for", count(|change| change.from.first() != change.to.first())),
        ("under-replicated now in these topics:", under_replicated.count()),
    ] {
        if partitions > 0 {
            effects.push(format!("{what} {}", counted(partitions, "partition")));
        }
    }

    match &how.throttle {
        Some(rate) => {
            effects.push(format!("throttled to {}/s per broker", human_bytes(*rate)));
            effects.extend(
                costs
                    .seconds_at(*rate)
                    .filter(|seconds| *seconds > 0)
                    .map(Duration::from_secs)
                    .map(|time| format!("takes at least {} at that rate", show_seconds(time))),
            );
        }
        None if costs.is_large() && !costs.is_known_to_be_large() => {
            effects.push("not throttled, which can slow down clients".to_owned());
        }
        None => {}
    }
    effects
}

pub fn cancel(
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    origins: &BTreeMap<TopicPartition, Vec<NodeId>>,
    state: &mut State,
    review: &mut Review,
) -> Step {
    judge::report_unknown(under_way.keys().map(|name| &*name.topic), &state.facts, review);
    let mut orphans = Vec::new();
    for name in under_way.keys() {
        predict::update(&mut state.facts, name, |placement, facts| {
            placement.cancel();
            origins.get(name).into_iter().for_each(|origin| placement.reassign(origin, facts));
        });
        if predict::partition(&state.facts, name).is_some_and(|partition| partition.isr.is_empty()) {
            let text =
                format!("{name} is in sync only on its new replicas: acknowledged records may be lost");
            orphans.push(Finding::consequence(Loss::Records, text));
        }
    }
    review.report(orphans);
    review.report_by_topic(
        under_way.iter().filter_map(|(name, moving)| extra_replicas(name, moving, state)).collect(),
    );

    let unordered =
        under_way.iter().filter(|(name, moving)| moving.origin().len() > 1 && !origins.contains_key(name));
    review.report(unknown_order("the cancellation", unordered.count()));

    let row = |(name, moving): (&TopicPartition, &Reassignment)| {
        let detail = format!("drops its new replicas on {}", comma_separated(&moving.adding));
        ReviewRow::new(Sign::Change, Subject::new("partition", name), detail)
    };
    Step {
        rows: under_way.iter().map(row).collect(),
        targets: under_way.keys().map(ToString::to_string).collect(),
        partitions: under_way.len(),
        ..Step::new(format!("cancel {}", counted(under_way.len(), "reassignment")), Operation::REASSIGN)
    }
    .requested(review)
}

/// Notes that `way_back` may change preferred leaders. Kafka lists the replicas in the order of the running move.
fn unknown_order(way_back: &str, partitions: usize) -> Option<Finding> {
    (partitions > 0).then(|| {
        Finding::note(format!(
            "{way_back} may give {} another preferred leader than before: only the journal of the first run and a plan \
             file of kr have the original order of the replicas",
            counted(partitions, "partition")
        ))
    })
}

/// Notes if a cancellation keeps an unfinished replica of an earlier move, which a KRaft controller counts as an original one.
fn extra_replicas(
    name: &TopicPartition,
    moving: &Reassignment,
    state: &State,
) -> Option<(TopicPartition, Finding)> {
    let after = predict::partition(&state.facts, name)?;
    let planned = moving.target().len();
    if after.replicas.len() <= planned {
        return None;
    }

    let unfinished =
        after.replicas.iter().find(|id| predict::is_live(&state.facts, **id) && !after.isr.contains(id))?;
    let text = format!(
        "{name} keeps {} replicas, and broker {unfinished} goes on copying without the move's throttle; \
         to return to {planned}, run `kr topic set-rf {} {planned}`",
        after.replicas.len(),
        operand(&name.topic)
    );
    Some((name.clone(), Finding::note(text)))
}

pub fn between_directories(moves: &[DirectoryMove]) -> Step {
    let row = |one: &DirectoryMove| {
        let detail = format!("from {}, {} to copy", one.from, human_bytes(one.bytes));
        ReviewRow::new(Sign::Change, Subject::new("replica", &one.name), detail)
    };
    Step {
        rows: moves.iter().map(row).collect(),
        targets: moves.iter().map(|change| change.name.clone()).collect(),
        partitions: moves.len(),
        ..Step::new(format!("move {}", counted(moves.len(), "replica")), Operation::LOGDIR_MOVE)
    }
}
