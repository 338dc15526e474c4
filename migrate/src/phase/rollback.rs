//! Conditions of the three steps of a rollback.
//!
//! A rollback is needed when something is broken, so findings, alarms and a minority of dead controllers do not stop it.
//! It stops only where it would split the cluster, lose metadata, or take a second broker out of service.

use std::collections::BTreeSet;

use super::conditions::{Condition, Situation};
use super::detect::{controllers, has_two_controllers, in_kraft_mode};
use super::progress_checks::{NO_QUORUM, SILENT_BROKERS, TWO_CONTROLLERS, WRONG_PHASE};
use super::{Facts, Goal, Node, Subject, ZooKeeper, list};
use crate::source::kafka::Mode;
use crate::source::log_facts::{LogFacts, Migration};
use crate::timeline::Phase;

/// Returns the conditions that even a node with nothing to do needs.
pub(super) fn phase(now: &Situation<'_>) -> Vec<Condition> {
    let mut all = vec![is_reversible(now)];
    match now.request.goal {
        Goal::Handover => all.push(no_kraft_broker(now.facts)),
        Goal::BackToZooKeeper => all.extend([no_kraft_broker(now.facts), is_handed_over(now.facts)]),
        _ => {}
    }
    all
}

/// Returns true if the step has nothing to do for the node.
pub(super) fn is_done(now: &Situation<'_>) -> bool {
    let Some(subject) = &now.request.subject else { return false };
    let facts = now.facts;
    let seen = subject.node(facts).and_then(|node| node.seen.as_ref().ok());
    let zookeeper = facts.zookeeper.as_ref();

    match (now.request.goal, subject) {
        _ if now.is_left_out(subject) => true,
        (_, Subject::ControllerNode) => {
            zookeeper.is_some_and(|zk| zk.controller.is_none() || zk.is_led_by_broker())
        }
        (_, Subject::MigrationNode) => zookeeper.is_some_and(|zookeeper| zookeeper.migration.is_none()),
        // A controller that does not answer may still run, so it is always stopped.
        (_, Subject::Controller { .. }) => false,
        (Goal::BackToHybrid, _) => {
            !is_led_by_kraft(facts) || seen.is_some_and(|seen| seen.mode() == Mode::ZooKeeper)
        }
        _ => seen.is_some_and(|seen| !seen.is_migration_ready),
    }
}

/// Returns the conditions of a change besides its phase.
pub(super) fn health(now: &Situation<'_>) -> Vec<Condition> {
    let facts = now.facts;
    let request = now.request;

    let mut all = Vec::new();
    match (request.goal, &request.subject) {
        (Goal::Handover, Some(Subject::ControllerNode)) => all.push(are_stopped(facts)),
        (Goal::Handover, Some(Subject::MigrationNode)) => all.push(is_released(facts)),
        // Before the copy, nothing depends on the controllers.
        (Goal::Handover, _) if !is_led_by_kraft(facts) => {}
        (Goal::Handover, subject) => {
            all.extend([now.brokers_answer(), replica_holders_answer(now)]);
            let is_start_of_step = subject.is_none();
            if is_start_of_step && !request.is_unsafe && may_be_in_dual_write(now) {
                all.extend([now.partitions(), now.dual_write(), now.sides_are_equal()]);
            }
        }
        (_, Some(Subject::Controller { .. })) => {}
        // The other steps restart brokers.
        (goal, _) => {
            if goal == Goal::BackToHybrid {
                all.extend([holds_controller_node(facts), has_leader(facts)]);
            }
            // Several brokers may be down, and starting one of them takes nothing out of service.
            if !now.is_down() {
                all.extend([now.brokers_answer(), now.partitions()]);
            }
        }
    }
    all
}

/// Returns true if the copy is over and the controllers may have a leader. Without one, they change nothing any more, and
/// the cluster needs a broker to take over.
fn may_be_in_dual_write(now: &Situation<'_>) -> bool {
    // A refusal to describe the quorum hides the leader, so there may be one.
    let may_have_leader =
        now.facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_some() || quorum.refusal.is_some());
    may_have_leader && now.assessment.phase != Some(Phase::Copy)
}

/// Returns true if brokers may depend on the KRaft controllers.
fn is_led_by_kraft(facts: &Facts) -> bool {
    let is_copied = facts.log.as_ref().is_some_and(|log| log.committed() == Some(Migration::Under));
    let is_open =
        |zookeeper: &ZooKeeper| zookeeper.is_taken_over() || !zookeeper.is_led_by_broker() && is_copied;
    facts.zookeeper.as_ref().is_none_or(is_open)
        || has_two_controllers(facts)
        || !in_kraft_mode(facts).is_empty()
}

/// Requires that the migration is not finalized. This needs proof, because ZooKeeper looks the same in phase G as in
/// phase F with stopped controllers.
fn is_reversible(now: &Situation<'_>) -> Condition {
    const WHAT: &str = "the phase is not G: the migration can be rolled back";
    let condition = |holds, seen: &str| Condition::new(WRONG_PHASE.id, WHAT, holds, seen);
    let facts = now.facts;
    if now.assessment.phase == Some(Phase::Final) {
        return condition(Some(false), "G final: there is no way back");
    }

    // The controllers need not be asked if ZooKeeper shows no trace of them.
    let shows_no_controllers =
        |zookeeper: &ZooKeeper| zookeeper.is_led_by_broker() && zookeeper.migration.is_none();
    let zookeeper = facts.zookeeper.as_ref();
    let Some(zookeeper) =
        zookeeper.filter(|zookeeper| facts.quorum.is_some() || shows_no_controllers(zookeeper))
    else {
        return condition(None, "needs ZooKeeper and the controllers: use --zookeeper and --controllers");
    };

    let unflagged =
        list(controllers(facts).into_iter().filter(|(_, is_ready)| !is_ready).map(|(name, _)| name));
    if !unflagged.is_empty() && is_led_by_kraft(facts) {
        let seen =
            format!("finalizing has started: restart controllers {unflagged} with the migration flag first");
        return condition(Some(false), &seen);
    }

    if has_proof_against_finalization(now, zookeeper) {
        let phase = now.assessment.phase.map(|phase| phase.to_string());
        return condition(Some(true), phase.as_deref().unwrap_or("no broker runs in KRaft mode"));
    }

    match facts.quorum.as_ref().and_then(|quorum| quorum.refusal.as_deref()) {
        Some(refusal) => condition(None, refusal),
        None if answering_modes(facts).all(|mode| mode == Mode::Controller) => {
            condition(None, "no broker answers, and the metadata log was not read: start a broker")
        }
        None => {
            condition(None, "only the current metadata log shows it: start a majority of the controllers")
        }
    }
}

/// Returns true if the metadata log, the brokers or ZooKeeper show that the migration is not finalized. The caller has ruled
/// out phase G, so any current log is such a proof.
fn has_proof_against_finalization(now: &Situation<'_>, zookeeper: &ZooKeeper) -> bool {
    let facts = now.facts;
    let has_current_log =
        facts.log.as_ref().and_then(LogFacts::committed).is_some() && now.old_log().is_none();
    let has_zookeeper_broker = answering_modes(facts).any(|mode| mode == Mode::ZooKeeper);
    let is_uncopied = zookeeper.migration().is_some_and(|node| node.metadata_offset <= 0);
    has_current_log || (in_kraft_mode(facts).is_empty() && (has_zookeeper_broker || is_uncopied))
}

/// Returns the mode of each node that has answered.
fn answering_modes(facts: &Facts) -> impl Iterator<Item = Mode> {
    facts.nodes.iter().filter_map(|node| Some(node.seen.as_ref().ok()?.mode()))
}

fn no_kraft_broker(facts: &Facts) -> Condition {
    const WHAT: &str = "the phase is E or earlier, and no broker runs in KRaft mode";
    let kraft = in_kraft_mode(facts);
    let seen = match kraft.is_empty() {
        true => "none does".to_owned(),
        false => format!("restart these in migration mode first: {}", list(&kraft)),
    };
    Condition::new(WRONG_PHASE.id, WHAT, Some(kraft.is_empty()), seen)
}

fn running_controllers(facts: &Facts) -> Option<String> {
    let running =
        list(facts.nodes.iter().filter(|node| node.is_controller && node.is_running()).map(Node::name));
    (!running.is_empty()).then(|| format!("controllers {running} are running"))
}

fn order(what: &'static str, obstacle: Option<String>) -> Condition {
    Condition::new(
        WRONG_PHASE.id,
        what,
        Some(obstacle.is_none()),
        obstacle.unwrap_or_else(|| "yes".to_owned()),
    )
}

fn are_stopped(facts: &Facts) -> Condition {
    order("the phase of the rollback is right: all controllers are stopped", running_controllers(facts))
}

/// Returns the reason why no broker can take over yet.
fn kraft_claim(facts: &Facts) -> Option<String> {
    let is_held =
        facts.zookeeper.as_ref().is_some_and(|zk| zk.controller.is_some() && !zk.is_led_by_broker());
    running_controllers(facts).or_else(|| is_held.then(|| "/controller does not name a broker".to_owned()))
}

fn is_released(facts: &Facts) -> Condition {
    order(
        "the phase of the rollback is right: the controllers are stopped and have lost /controller",
        kraft_claim(facts),
    )
}

fn is_handed_over(facts: &Facts) -> Condition {
    let is_left = facts.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.migration.is_some());
    let obstacle = kraft_claim(facts).or_else(|| is_left.then(|| "/migration exists".to_owned()));
    let obstacle = obstacle.map(|obstacle| format!("{obstacle}: run the previous step"));
    order("the phase is A: the controllers are stopped, and /migration is deleted", obstacle)
}

/// Without the node, a broker that starts in migration mode elects itself.
fn holds_controller_node(facts: &Facts) -> Condition {
    const WHAT: &str = "/controller names a KRaft controller, so that there cannot be two controllers";
    let holds = facts.zookeeper.as_ref().map(ZooKeeper::is_taken_over);
    let seen = if holds == Some(true) { "it does" } else { "it does not: see `kr migrate status`" };
    Condition::new(TWO_CONTROLLERS.id, WHAT, holds, seen)
}

fn has_leader(facts: &Facts) -> Condition {
    const WHAT: &str = "the controllers have a leader";
    match facts.quorum.as_ref().map(|quorum| (quorum.leader, quorum.refusal.as_deref())) {
        Some((Some(leader), _)) => Condition::new(NO_QUORUM.id, WHAT, Some(true), format!("{leader} leads")),
        Some((None, None)) => Condition::new(NO_QUORUM.id, WHAT, Some(false), "start a majority of them"),
        Some((None, Some(refusal))) => Condition::new(NO_QUORUM.id, WHAT, None, refusal),
        None => Condition::new(NO_QUORUM.id, WHAT, None, "needs the controllers: use --controllers"),
    }
}

/// A broker that no source lists may be running in KRaft mode.
fn replica_holders_answer(now: &Situation<'_>) -> Condition {
    const WHAT: &str = "every broker with replicas answers";
    let assigned = now.facts.zookeeper.iter().filter_map(|zookeeper| zookeeper.assigned.as_ref()).flatten();
    let is_missing = |broker: &Subject| !broker.is_running(now.facts) && !now.is_left_out(broker);
    let missing: BTreeSet<&i32> = assigned.filter(|id| is_missing(&Subject::Broker(**id))).collect();
    let seen = match missing.is_empty() {
        true => "all do".to_owned(),
        false => format!("no answer from {}: start them, or use --without", list(&missing)),
    };
    Condition::new(SILENT_BROKERS.id, WHAT, Some(missing.is_empty()), seen)
}
