//! Derives the state of a migration from ZooKeeper, the nodes, the quorum and the metadata log: the phase, its
//! evidence, the pending brokers and any problems.
//!
//! ```text
//!  ZooKeeper ─┐
//!  nodes ─────┼─► Facts ─► assess() ─► Assessment ─► gate(): decision on the next change
//!  quorum ────┤
//!  log ───────┘
//! ```
//!
//! Everything here is a pure function of [`Facts`]. Facts that were not read are `None` and are never guessed.

mod conditions;
mod detect;
mod facts;
mod gate;
mod outage;
mod progress_checks;
mod rollback;
mod subject;
mod trouble;
mod wait;
mod wrong_steps;

use std::collections::BTreeSet;

use self::detect::list;
use crate::checks::SOLVED_BY_ROUTE;
use crate::timeline::Phase;

pub use conditions::Condition;
pub use detect::DualWrite;
pub use facts::{Facts, Health, Node, Quorum, UpgradeState, ZooKeeper};
pub use gate::{Answer, Decision, Goal, IMPOSSIBLE_AFTERWARDS, Request, gate};
pub use progress_checks::{PROGRESS_CHECKS, ProgressCheck, ProgressRule};
pub use subject::Subject;
pub use trouble::{Trouble, Urgency};
pub use wait::{awaited_step, is_phase_reached, is_silence_undecided, obstacle_to_phase, unmet_condition};

/// State of a migration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assessment {
    /// The phase; `None` when the facts are insufficient.
    pub phase: Option<Phase>,
    /// Supporting observations as sentences; without a phase, the reason why it is unknown.
    pub evidence: Vec<String>,
    /// Brokers that the present phase still waits for, or that are still in ZooKeeper mode.
    pub brokers_to_come: BTreeSet<i32>,
    /// Next step, as a sentence.
    pub next: String,
    /// Step that the operator can take now; `None` if there is something to wait for, or a problem that no step
    /// solves.
    pub next_goal: Option<Goal>,
    /// The dual write, once it has begun.
    pub dual_write: Option<DualWrite>,
    /// Problems, worst first.
    pub troubles: Vec<Trouble>,
}

impl Assessment {
    /// Returns the problems that need action now.
    pub fn alarms(&self) -> impl Iterator<Item = &Trouble> {
        self.troubles.iter().filter(|trouble| trouble.urgency == Urgency::Alarm)
    }
}

/// Returns true if nothing needs the operator, and the cluster is in service.
///
/// The restart of the only broker or controller is no alarm. But one look cannot tell it from a failure, so it gets no
/// all-clear either.
pub fn is_all_clear(facts: &Facts, assessment: &Assessment) -> bool {
    let has_answering_broker = facts.nodes.iter().any(|node| !node.is_controller && node.is_running());
    let has_broker = has_answering_broker || !detect::in_service(facts).is_empty();
    let is_harmless = |trouble: &Trouble| {
        let is_about_brokers = is_away(trouble) || trouble.check == progress_checks::SILENT_BROKERS.id;
        let stops_cluster = trouble.check == progress_checks::NO_QUORUM.id || is_about_brokers && !has_broker;
        // While an upgrade is due, even an outage is a notice, because its script may be restarting a service.
        let is_between_steps = trouble::is_ending_handover(facts)
            || facts.upgrade.is_some() && !SOLVED_BY_ROUTE.contains(&trouble.check);
        trouble.urgency == Urgency::Notice && !stops_cluster && !is_between_steps
    };
    assessment.troubles.iter().all(is_harmless)
}

/// Determines the state of the migration.
pub fn assess(facts: &Facts) -> Assessment {
    let (phase, evidence) = detect::phase(facts);
    let brokers_to_come = detect::pending_brokers(facts, phase);
    let next = detect::next(facts, phase, &brokers_to_come);
    let dual_write = detect::dual_write(facts, phase);
    let mut assessment = Assessment {
        phase,
        evidence,
        brokers_to_come,
        next,
        next_goal: None,
        dual_write,
        troubles: Vec::new(),
    };
    assessment.troubles = trouble::all(facts, &assessment);
    if let Some((goal, advice)) = way_out(facts, &assessment) {
        assessment.next_goal = Some(goal);
        assessment.next = advice;
    } else if let Some(obstacle) = obstacle(facts, &assessment) {
        obstacle.clone_into(&mut assessment.next);
    } else if assessment.troubles.iter().all(|trouble| trouble.urgency == Urgency::Notice) {
        assessment.next_goal = next_goal(facts, &assessment);
    }
    assessment
}

/// Returns the step that ends an outage with its description, unless another problem comes first.
fn way_out(facts: &Facts, assessment: &Assessment) -> Option<(Goal, String)> {
    let out = outage::out_of_service(facts);
    let is_other_problem =
        |trouble: &Trouble| !trouble.is_outage() && (trouble.urgency != Urgency::Notice || is_away(trouble));
    if out.is_empty()
        || outage::is_leaderless(facts)
        || outage::reverted(facts).is_empty() && assessment.troubles.iter().any(is_other_problem)
    {
        return None;
    }

    match assessment.phase? {
        Phase::Hybrid => {
            Some((Goal::DualWrite, format!("restart these brokers in KRaft mode now: {}", list(out))))
        }
        Phase::Copy => Some((Goal::Handover, "roll back now".to_owned())),
        _ => None,
    }
}

/// Returns true if the problem is about brokers that do not run.
fn is_away(trouble: &Trouble) -> bool {
    trouble.is_broker_down() || trouble.check == "T04" && trouble.urgency == Urgency::Notice
}

fn next_goal(facts: &Facts, assessment: &Assessment) -> Option<Goal> {
    let has_flag = |is_controller| {
        let mut nodes = facts.nodes.iter().filter(|node| node.is_controller == is_controller);
        nodes.any(|node| node.seen.as_ref().is_ok_and(|seen| seen.is_migration_ready))
    };
    match assessment.phase? {
        Phase::ZooKeeper if has_flag(false) => Some(Goal::BackToZooKeeper),
        Phase::ZooKeeper => Some(Goal::Controllers),
        Phase::Controllers | Phase::Brokers if !assessment.brokers_to_come.is_empty() => Some(Goal::Brokers),
        Phase::Controllers | Phase::Brokers | Phase::Copy => None,
        Phase::Hybrid => Some(Goal::DualWrite),
        Phase::DualWrite => Some(Goal::Final),
        Phase::Final if has_flag(true) => Some(Goal::Final),
        Phase::Final => facts.zookeeper.as_ref()?.migration.as_ref().map(|_| Goal::CleanUp),
    }
}

/// Returns the advice that replaces the next step while that step would be dangerous or useless.
fn obstacle(facts: &Facts, assessment: &Assessment) -> Option<&'static str> {
    let has = |urgency| assessment.troubles.iter().any(|trouble| trouble.urgency == urgency);
    let is_migrating = assessment.phase.is_some_and(|phase| phase != Phase::ZooKeeper);
    let is_leaderless =
        assessment.troubles.iter().any(|trouble| trouble.check == progress_checks::NO_QUORUM.id);
    let is_silent = |is_controller| {
        facts.nodes.iter().any(|node| node.is_controller == is_controller && node.seen.is_err())
    };
    Some(match assessment.phase {
        _ if has(Urgency::Alarm) => "solve the alarm first",
        Some(Phase::Final) => return None,
        _ if trouble::is_ending_handover(facts) => "finish step 2 of the rollback, which deletes /migration",
        _ if facts.outage.is_some() => "wait until ZooKeeper answers",
        _ if is_silent(false) || assessment.troubles.iter().any(|one| is_away(one) || one.is_outage()) => {
            "wait until all brokers are back in service"
        }
        _ if facts.upgrade == Some(UpgradeState::Due) => {
            "follow the route above, with upgrade.sh of `kr migrate prepare`"
        }
        _ if facts.upgrade == Some(UpgradeState::Applied) => {
            "the Compose file is ready; once its services run with it, run `kr migrate prepare` again"
        }
        _ if is_migrating && has(Urgency::Stuck) => "solve the problems above first",
        _ if is_migrating && (is_silent(true) || is_leaderless) => {
            "wait until all controllers are back in service"
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
