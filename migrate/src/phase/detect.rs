//! Detects the phase from the available facts, with rules in order of precedence.
//!
//! The controller in ZooKeeper takes precedence over the metadata log, because after a rollback the old log still shows
//! a running migration. The exceptions are a finalized log, and a cluster with two controllers.

use std::collections::BTreeSet;
use std::fmt::{self, Write as _};

use kr_text::list::first_few;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Facts, ZooKeeper};
use crate::checks::MAX_IDLE_MS;
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::{LogFacts, Migration};
use crate::timeline::{Phase, Step};

/// Progress of the writes to ZooKeeper during dual write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "DualWriteRow")]
pub struct DualWrite {
    /// The last offset of the metadata log that ZooKeeper has.
    pub offset: i64,
    /// Number of records in the log after that offset; null without the log.
    pub behind: Option<i64>,
    /// Milliseconds since ZooKeeper was written to.
    pub idle_ms: i64,
}

/// Current controller according to ZooKeeper.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ControllerKind {
    Unknown,
    Absent,
    Broker,
    Kraft,
}

/// Returns the phase and the evidence. If the phase is unknown, the last sentence gives the reason.
pub(super) fn phase(facts: &Facts) -> (Option<Phase>, Vec<String>) {
    let mut evidence = evidence(facts);
    match decide(facts) {
        Ok(phase) => {
            if phase == Phase::Controllers && !knows_broker_modes(facts) {
                let unknown =
                    "ZooKeeper does not show which brokers are in migration mode: add a broker with -b";
                evidence.push(unknown.to_owned());
            }
            (Some(phase), evidence)
        }
        Err(why) => {
            evidence.push(why.to_owned());
            (None, evidence)
        }
    }
}

fn decide(facts: &Facts) -> Result<Phase, &'static str> {
    let controller_kind = controller_kind(facts.zookeeper.as_ref());
    let state = facts.log.as_ref().and_then(LogFacts::committed);
    let is_copying = facts.log.as_ref().is_some_and(|log| log.is_copying);
    let is_synchronised = migration_offset(facts).is_none_or(|offset| offset > 0);
    let is_split = has_two_controllers(facts);
    let has_kraft = !in_kraft_mode(facts).is_empty();
    let is_unflagged = || controllers(facts).iter().map(|(_, is_ready)| *is_ready).max() == Some(false);
    match (controller_kind, state) {
        (_, Some(Migration::Post)) => Ok(Phase::Final),
        (_, None) if is_split && is_unflagged() => Ok(Phase::Final),
        _ if is_split => Ok(Phase::Hybrid),
        (ControllerKind::Broker, _) if !controllers_wait(facts) => Ok(Phase::ZooKeeper),
        (ControllerKind::Broker, _) => Ok(before_copy(facts)),
        (_, Some(Migration::Under)) if !is_synchronised && !has_kraft => Ok(Phase::Copy),
        (_, Some(Migration::Under)) => Ok(after_copy(facts)),
        (ControllerKind::Kraft, Some(Migration::Pre)) => Ok(Phase::Copy),
        (_, Some(Migration::Pre)) if is_copying => Ok(Phase::Copy),
        (_, Some(Migration::Pre)) => Ok(before_copy(facts)),
        (ControllerKind::Kraft, _) if !is_synchronised && !has_kraft => Ok(Phase::Copy),
        (ControllerKind::Kraft, _) => without_log(facts),
        (_, Some(Migration::None)) => {
            Err("the controllers started without ZooKeeper: there is nothing to migrate")
        }
        (ControllerKind::Absent, None) if has_kraft => without_log(facts),
        (ControllerKind::Absent, None) => Err("ZooKeeper has no controller"),
        (ControllerKind::Unknown, None) => of_nodes(facts),
    }
}

/// Returns true if a broker holds `/controller`, although other nodes have moved on to the KRaft controllers.
pub(super) fn has_two_controllers(facts: &Facts) -> bool {
    let is_led = facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_some());
    let has_moved = match facts.log.as_ref().and_then(LogFacts::committed) {
        Some(Migration::Post) => true,
        // The copy may have run since ZooKeeper was read, and a log without a leader may be left from a rollback.
        Some(Migration::Under) => is_led && migration_offset(facts).is_none_or(|offset| offset > 0),
        _ => false,
    };
    let has_kraft = nodes(facts, Mode::Broker).next().is_some();
    controller_kind(facts.zookeeper.as_ref()) == ControllerKind::Broker && (has_moved || has_kraft)
}

/// Brokers that answer in KRaft mode, or that a running quorum counts as such.
pub(super) fn in_kraft_mode(facts: &Facts) -> BTreeSet<i32> {
    let is_led = facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_some());
    let log = if is_led { facts.log.as_ref() } else { None };
    let registered = log.into_iter().flat_map(|log| &log.brokers);
    let serving =
        registered.filter(|(_, broker)| !broker.is_migrating && !broker.is_fenced).map(|(id, _)| *id);
    nodes(facts, Mode::Broker).filter_map(|(id, _)| id).chain(serving).collect()
}

/// Brokers that the cluster counts on, whether or not they answer.
pub(super) fn in_service(facts: &Facts) -> BTreeSet<i32> {
    let mut all = in_kraft_mode(facts);
    all.extend(facts.zookeeper.iter().flat_map(|zookeeper| zookeeper.brokers.keys()));
    all
}

/// Brokers that are in service or that other brokers list, but that do not answer.
pub(super) fn silent_brokers(facts: &Facts) -> BTreeSet<i32> {
    let brokers = || facts.nodes.iter().filter(|node| !node.is_controller);
    let mut silent = in_service(facts);
    silent.extend(brokers().filter_map(|node| node.id));
    silent.retain(|id| !brokers().any(|node| node.id == Some(*id) && node.seen.is_ok()));
    silent
}

fn controller_kind(zookeeper: Option<&ZooKeeper>) -> ControllerKind {
    match zookeeper {
        None => ControllerKind::Unknown,
        Some(zookeeper) if zookeeper.is_led_by_broker() => ControllerKind::Broker,
        Some(zookeeper) if zookeeper.is_taken_over() => ControllerKind::Kraft,
        Some(_) => ControllerKind::Absent,
    }
}

/// Returns true if controllers wait for the copy, while a broker is the controller.
fn controllers_wait(facts: &Facts) -> bool {
    if nodes(facts, Mode::Controller).next().is_some() {
        return true;
    }
    // Waiting controllers create the node but do not update it. It stays while they restart.
    if facts.log.is_none() {
        return migration_offset(facts).is_some_and(|offset| offset <= 0);
    }

    let was_asked = facts.nodes.iter().any(|node| node.is_controller);
    let is_pre = facts.log.as_ref().is_some_and(|log| log.committed() == Some(Migration::Pre));
    !was_asked && is_pre
}

fn before_copy(facts: &Facts) -> Phase {
    if in_migration_mode(facts).is_empty() { Phase::Controllers } else { Phase::Brokers }
}

fn after_copy(facts: &Facts) -> Phase {
    if in_zookeeper_mode(facts).is_empty() { Phase::DualWrite } else { Phase::Hybrid }
}

/// Detects the phase after the copy without the metadata log. The controllers' migration flag shows whether dual write
/// is active. Failing that, the time of the last write does.
fn without_log(facts: &Facts) -> Result<Phase, &'static str> {
    if !in_zookeeper_mode(facts).is_empty() {
        return Ok(Phase::Hybrid);
    }
    let flags: Vec<bool> = controllers(facts).into_iter().map(|(_, is_ready)| is_ready).collect();
    let idle = facts.zookeeper.as_ref().and_then(|zk| Some(facts.now_ms - zk.migration()?.modified_ms));
    match flags.as_slice() {
        [] if idle.is_some_and(|idle| idle < MAX_IDLE_MS) => Ok(Phase::DualWrite),
        [] => {
            Err("either the migration is finalized or the controllers are down: add them with --controllers")
        }
        flags if flags.contains(&true) => Ok(Phase::DualWrite),
        _ => Ok(Phase::Final),
    }
}

/// Detects the phase from the responses of the nodes alone.
fn of_nodes(facts: &Facts) -> Result<Phase, &'static str> {
    let old: BTreeSet<i32> = in_zookeeper_mode(facts);
    let has_kraft = nodes(facts, Mode::Broker).next().is_some();
    let controllers = controllers(facts);
    let has_controllers = !controllers.is_empty();
    let is_migrating = controllers.iter().any(|(_, is_ready)| *is_ready);
    let in_migration_mode = in_migration_mode(facts);
    match (old.is_empty(), has_kraft) {
        (true, false) => Err("no broker answers"),
        (false, true) => Ok(Phase::Hybrid),
        (true, true) if is_migrating => Ok(Phase::DualWrite),
        (true, true) => Err("all brokers run in KRaft mode: add the controllers with --controllers"),
        (false, false) if in_migration_mode.is_empty() && !has_controllers => Ok(Phase::ZooKeeper),
        (false, false) if in_migration_mode != old => Ok(before_copy(facts)),
        (false, false) => {
            Err("all brokers are in migration mode: only ZooKeeper shows whether the metadata was copied")
        }
    }
}

/// Returns the responding nodes in a mode.
fn nodes(facts: &Facts, mode: Mode) -> impl Iterator<Item = (Option<i32>, &KafkaNode)> {
    let seen = facts.nodes.iter().filter_map(|node| Some((node.id, node.seen.as_ref().ok()?)));
    seen.filter(move |(_, seen)| seen.mode() == mode)
}

/// Returns the controllers with their migration flag, from their registrations (since metadata.version 3.7-IV0) or from
/// their responses.
pub(super) fn controllers(facts: &Facts) -> Vec<(String, bool)> {
    let registered = facts.log.iter().flat_map(|log| &log.controllers);
    let registered: Vec<_> = registered.map(|(id, is_ready)| (id.to_string(), *is_ready)).collect();
    if !registered.is_empty() {
        return registered;
    }
    let observed = facts.nodes.iter().filter_map(|node| Some((node.name(), node.seen.as_ref().ok()?)));
    let controllers = observed.filter(|(_, seen)| seen.mode() == Mode::Controller);
    controllers.map(|(name, seen)| (name, seen.is_migration_ready)).collect()
}

/// Brokers in ZooKeeper mode that the controllers know, or that run with the flag when the log was not read.
pub(super) fn in_migration_mode(facts: &Facts) -> BTreeSet<i32> {
    match &facts.log {
        Some(log) => {
            log.brokers.iter().filter(|(_, broker)| broker.is_migrating).map(|(id, _)| *id).collect()
        }
        None => {
            let ready = nodes(facts, Mode::ZooKeeper).filter(|(_, seen)| seen.is_migration_ready);
            ready.filter_map(|(id, _)| id).collect()
        }
    }
}

/// Returns true if the controllers or any broker reported which brokers are in migration mode.
fn knows_broker_modes(facts: &Facts) -> bool {
    facts.log.is_some() || nodes(facts, Mode::ZooKeeper).next().is_some()
}

/// Brokers that are in ZooKeeper mode according to any source.
pub(super) fn in_zookeeper_mode(facts: &Facts) -> BTreeSet<i32> {
    let registered = facts.zookeeper.iter().flat_map(|zookeeper| zookeeper.brokers.keys().copied());
    let answering = nodes(facts, Mode::ZooKeeper).filter_map(|(id, _)| id);
    let mut old: BTreeSet<i32> = registered.chain(answering).collect();
    old.extend(in_migration_mode(facts));
    old
}

/// Brokers that the phase waits for.
pub(super) fn pending_brokers(facts: &Facts, phase: Option<Phase>) -> BTreeSet<i32> {
    match phase {
        Some(Phase::Controllers | Phase::Brokers) => {
            let assigned =
                facts.zookeeper.iter().filter_map(|zookeeper| zookeeper.assigned.as_ref()).flatten();
            let mut wanted = in_zookeeper_mode(facts);
            wanted.extend(assigned);
            &wanted - &in_migration_mode(facts)
        }
        Some(Phase::Hybrid) => in_zookeeper_mode(facts),
        _ => BTreeSet::new(),
    }
}

/// Next step for the operator.
pub(super) fn next(facts: &Facts, phase: Option<Phase>, pending_brokers: &BTreeSet<i32>) -> String {
    let brokers = list(pending_brokers);
    match phase {
        None => String::new(),
        Some(Phase::ZooKeeper) if facts.verdict.iter().any(|verdict| verdict.blockers(Step::Kraft).next().is_some()) => {
            "solve the problems above before you start any controller; `kr migrate check` shows all of them".to_owned()
        }
        Some(Phase::ZooKeeper) => {
            "run `kr migrate check`, then start controllers with zookeeper.metadata.migration.enable=true"
                .to_owned()
        }
        Some(Phase::Controllers | Phase::Brokers) if pending_brokers.is_empty() => {
            "wait: all brokers are in migration mode, and the copy starts within a minute".to_owned()
        }
        Some(Phase::Controllers) if !knows_broker_modes(facts) => {
            format!("restart the remaining brokers in migration mode, one at a time: {brokers}")
        }
        Some(Phase::Controllers | Phase::Brokers) => {
            format!(
                "restart brokers in migration mode, one at a time: {brokers}; the copy starts with the last one"
            )
        }
        Some(Phase::Copy) => "wait: the copy takes seconds, or minutes with many partitions".to_owned(),
        Some(Phase::Hybrid) => format!("restart brokers in KRaft mode, one at a time: {brokers}"),
        Some(Phase::DualWrite) => {
            "observe the cluster for some days; then run `kr migrate gate finalize`: there is no way back after that step"
                .to_owned()
        }
        Some(Phase::Final) if facts.zookeeper.as_ref().is_some_and(|zk| zk.controller.is_some()) => {
            "delete the nodes of the cluster in ZooKeeper, and stop the ensemble if no one else uses it"
                .to_owned()
        }
        Some(Phase::Final) => "nothing".to_owned(),
    }
}

/// Progress of dual write, if it is active.
pub(super) fn dual_write(facts: &Facts, phase: Option<Phase>) -> Option<DualWrite> {
    if !matches!(phase, Some(Phase::Hybrid | Phase::DualWrite)) {
        return None;
    }

    let migration = facts.zookeeper.as_ref()?.migration()?;
    let offset = migration.metadata_offset;
    let behind = facts.log.as_ref().map(|log| (log.end - 1 - offset).max(0));
    Some(DualWrite { offset, behind, idle_ms: (facts.now_ms - migration.modified_ms).max(0) })
}

fn migration_offset(facts: &Facts) -> Option<i64> {
    facts.zookeeper.as_ref()?.migration().map(|migration| migration.metadata_offset)
}

/// Observations, one sentence per source.
fn evidence(facts: &Facts) -> Vec<String> {
    let mut observed: Vec<String> = facts.outage.iter().cloned().collect();
    if let Some(zookeeper) = &facts.zookeeper {
        observed.extend(of_zookeeper(zookeeper, facts.now_ms));
    }
    if let Some(log) = &facts.log {
        let state = log.committed().map_or("no state", Migration::name);
        let copying = if log.is_copying { ", a copy is running" } else { "" };
        observed.push(format!(
            "metadata log: {state}{copying}, ends at offset {} in epoch {}",
            log.end, log.epoch
        ));
        let of = |is_migrating| {
            let brokers = log.brokers.iter().filter(move |(_, broker)| broker.is_migrating == is_migrating);
            brokers.map(|(id, _)| *id).collect::<Vec<i32>>()
        };
        for (is_migrating, kind) in [(true, "in ZooKeeper mode"), (false, "in KRaft mode")] {
            if !of(is_migrating).is_empty() {
                observed.push(format!("registered with the controllers {kind}: {}", list(of(is_migrating))));
            }
        }
    }
    for (node, why) in facts.nodes.iter().filter_map(|node| Some((node, node.seen.as_ref().err()?))) {
        let failure = if node.is_refusing { "refused the credentials" } else { "does not answer" };
        observed.push(format!("node {} {failure}: {why}", node.name()));
    }
    observed
}

/// Describes `/controller`, `/migration` and `/brokers/ids` in one line of evidence each.
fn of_zookeeper(zookeeper: &ZooKeeper, now_ms: i64) -> Vec<String> {
    let controller = match &zookeeper.controller {
        None => "does not exist".to_owned(),
        Some(Err(unreadable)) => unreadable.why.clone(),
        Some(Ok(controller)) if controller.kraft_epoch < 0 => format!("broker {}", controller.id),
        Some(Ok(controller)) => {
            format!("KRaft controller {} in epoch {}", controller.id, controller.kraft_epoch)
        }
    };

    let migration = match &zookeeper.migration {
        None => "does not exist".to_owned(),
        Some(Err(unreadable)) => unreadable.why.clone(),
        Some(Ok(migration)) if migration.metadata_offset <= 0 => "nothing was copied yet".to_owned(),
        Some(Ok(migration)) => {
            let offset = migration.metadata_offset;
            let epoch = migration.metadata_epoch;
            let idle_seconds = (now_ms - migration.modified_ms).max(0) / 1000;
            format!("offset {offset} of epoch {epoch}, written {idle_seconds} s ago")
        }
    };

    let mut brokers = match zookeeper.brokers.len() {
        0 => "nobody".to_owned(),
        _ => list(zookeeper.brokers.keys()),
    };
    if !zookeeper.leftover_brokers.is_empty() {
        let _ = write!(brokers, "; left over without a broker: {}", list(&zookeeper.leftover_brokers));
    }

    vec![
        format!("/controller: {controller}"),
        format!("/migration: {migration}"),
        format!("/brokers/ids: {brokers}"),
    ]
}

/// Formats a list as `1, 2, 3`, truncated after a few items.
pub(super) fn list<T: fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    const SHOWN: usize = 12;
    first_few(items, SHOWN)
}
