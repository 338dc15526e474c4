//! Conditions for proceeding to the next phase. Unchecked conditions count as failed.

use std::collections::BTreeSet;

use kr_kafka::finding::Severity;
use schemars::JsonSchema;
use serde::Serialize;

use super::detect::{controllers, in_zookeeper_mode};
use super::progress_checks::{
    ALARM, BROKER_DOWN, DUAL_WRITE_BEHIND, NO_QUORUM, OPEN_FINDINGS, SIDES_DIFFER, WRONG_PHASE,
};
use super::{Assessment, Facts, Urgency, list, wait};
use crate::checks::{Input, MAX_IDLE_MS};
use crate::source::kafka::Mode;
use crate::timeline::{Phase, Step};

/// Phase that a step leads to. The copy and the hybrid phase follow by themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// The controllers are started.
    Controllers,
    /// Brokers restart in migration mode.
    Brokers,
    /// Brokers restart in KRaft mode.
    DualWrite,
    /// The controllers leave the migration, after which there is no way back.
    Final,
}

impl Goal {
    /// The phase.
    pub fn phase(self) -> Phase {
        match self {
            Self::Controllers => Phase::Controllers,
            Self::Brokers => Phase::Brokers,
            Self::DualWrite => Phase::DualWrite,
            Self::Final => Phase::Final,
        }
    }

    /// Findings of checks matter if they belong to this step or an earlier one.
    pub fn last_step(self) -> Step {
        match self {
            // A migration should not begin if it would have to stop in the hybrid phase.
            Self::Controllers | Self::Brokers | Self::DualWrite => Step::Kraft,
            Self::Final => Step::Finalize,
        }
    }

    /// Phases in which the step can begin or resume, as a condition.
    fn begins_in(self) -> (&'static [Phase], &'static str) {
        match self {
            Self::Controllers => (&[Phase::ZooKeeper], "the phase is A: no migration has begun"),
            Self::Brokers => (
                &[Phase::Controllers, Phase::Brokers],
                "the phase is B or C: the controllers wait for the brokers",
            ),
            Self::DualWrite => (&[Phase::Hybrid], "the phase is E: a KRaft controller is active"),
            Self::Final => (
                &[Phase::DualWrite],
                "the phase is F: all brokers run in KRaft mode, and ZooKeeper still receives changes",
            ),
        }
    }
}

/// Actions that are impossible after a controller without the migration flag has become active.
pub const IMPOSSIBLE_AFTERWARDS: [&str; 4] = [
    "a rollback to ZooKeeper: it no longer receives changes",
    "starting a broker in ZooKeeper mode: it is disconnected from the cluster",
    "restoring ZooKeeper from a backup without losing all later changes of topics, configs, ACLs and users",
    "undoing an upgrade of metadata.version",
];

/// Maximum lag of ZooKeeper in offsets. The log grows by two offsets per second.
const BEHIND_MAX: i64 = 20;

/// Condition of a gate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Condition {
    /// Id of the related check; see `kr migrate check --list`.
    pub check: &'static str,
    pub what: &'static str,
    /// True if it holds; null when it was not checked.
    pub holds: Option<bool>,
    /// Observed values, or the missing input.
    pub seen: String,
}

impl Condition {
    fn new(check: &'static str, what: &'static str, holds: Option<bool>, seen: impl Into<String>) -> Self {
        Self { check, what, holds, seen: seen.into() }
    }

    /// Creates the condition that ZooKeeper, the metadata log and the brokers agree.
    pub fn sides_are_equal(holds: Option<bool>, seen: String) -> Self {
        Self::new(SIDES_DIFFER.id, "`kr migrate verify` finds no differences", holds, seen)
    }
}

/// Evaluates all conditions of a step. Findings with at least the severity `fail_on` close the gate.
pub fn gate(facts: &Facts, assessment: &Assessment, goal: Goal, fail_on: Severity) -> Vec<Condition> {
    let mut all = vec![phase(assessment, goal), findings(facts, goal, fail_on)];
    if goal == Goal::Final {
        all.extend([registrations(facts), ephemerals(facts), nodes(facts)]);
    }
    if matches!(goal, Goal::DualWrite | Goal::Final) {
        all.extend([in_service(facts), dual_write(facts, assessment)]);
    }
    if goal != Goal::Controllers {
        all.extend([flags(facts), quorum(facts)]);
    }
    all.extend([partitions(facts), troubles(assessment)]);
    all
}

fn phase(assessment: &Assessment, goal: Goal) -> Condition {
    let (phases, what) = goal.begins_in();
    let seen = assessment.phase.map_or_else(|| "it is unknown".to_owned(), |phase| phase.to_string());
    Condition::new(WRONG_PHASE.id, what, assessment.phase.map(|phase| phases.contains(&phase)), seen)
}

fn findings(facts: &Facts, goal: Goal, fail_on: Severity) -> Condition {
    let what = match fail_on {
        Severity::Blocker => "`kr migrate check` finds no blocker of this step",
        _ => "`kr migrate check` finds nothing with the severity of --fail-on",
    };
    let condition = |holds, seen: String| Condition::new(OPEN_FINDINGS.id, what, holds, seen);
    let needs_zookeeper = || condition(None, "needs ZooKeeper".to_owned());
    let Some(verdict) = &facts.verdict else { return needs_zookeeper() };
    let open = verdict.at_least(fail_on, goal.last_step());
    let open = list(open.map(|finding| format!("{} {}", finding.check.id, finding.symptom.subject)));
    if !open.is_empty() {
        condition(Some(false), open)
    } else if verdict.lacks(Input::ZooKeeper) {
        needs_zookeeper()
    } else if !verdict.unread.is_empty() {
        condition(None, format!("no permission to read {}", list(&verdict.unread)))
    } else {
        condition(Some(true), "none".to_owned())
    }
}

fn quorum(facts: &Facts) -> Condition {
    const WHAT: &str = "the controllers have a leader, and all of them follow";
    let Some(leader) = facts.quorum.as_ref().map(|quorum| quorum.leader) else {
        return Condition::new(NO_QUORUM.id, WHAT, None, "needs the controllers: use --controllers");
    };
    match (wait::quorum(facts), leader) {
        (Some(unmet_condition), _) => Condition::new(NO_QUORUM.id, WHAT, Some(false), unmet_condition),
        (None, Some(leader)) => Condition::new(NO_QUORUM.id, WHAT, Some(true), format!("{leader} leads")),
        (None, None) => Condition::new(NO_QUORUM.id, WHAT, Some(false), "there is no leader"),
    }
}

fn registrations(facts: &Facts) -> Condition {
    const WHAT: &str = "no broker is registered in ZooKeeper mode";
    let Some(log) = &facts.log else { return Condition::new("O01", WHAT, None, "needs the metadata log") };
    let migrating: Vec<&i32> =
        log.brokers.iter().filter(|(_, broker)| broker.is_migrating).map(|(id, _)| id).collect();
    let seen = if migrating.is_empty() {
        format!("{} KRaft brokers", log.brokers.len())
    } else {
        format!("in ZooKeeper mode: {}", list(&migrating))
    };
    Condition::new("O01", WHAT, Some(migrating.is_empty() && !log.brokers.is_empty()), seen)
}

fn ephemerals(facts: &Facts) -> Condition {
    const WHAT: &str = "no broker has a session with ZooKeeper";
    let Some(zookeeper) = &facts.zookeeper else {
        return Condition::new("O01", WHAT, None, "needs ZooKeeper");
    };
    let ids = list(zookeeper.brokers.keys());
    let is_empty = ids.is_empty();
    let seen = if is_empty { "/brokers/ids is empty".to_owned() } else { format!("/brokers/ids: {ids}") };
    Condition::new("O01", WHAT, Some(is_empty), seen)
}

fn nodes(facts: &Facts) -> Condition {
    const WHAT: &str = "every registered broker runs in KRaft mode";
    let brokers = || facts.nodes.iter().filter(|node| !node.is_controller);
    if brokers().next().is_none() {
        return Condition::new("O01", WHAT, None, "needs the brokers: use -b HOST:PORT");
    }
    let is_kraft = |node: &&super::Node| matches!(&node.seen, Ok(seen) if seen.mode() == Mode::Broker);
    let kraft: Vec<i32> = brokers().filter(is_kraft).filter_map(|node| node.id).collect();
    let registered = facts.log.iter().flat_map(|log| log.brokers.keys().copied());
    let mut others: Vec<i32> = registered.filter(|id| !kraft.contains(id)).collect();
    others.extend(in_zookeeper_mode(facts));
    others.sort_unstable();
    others.dedup();
    let seen =
        if others.is_empty() { format!("{} do", list(&kraft)) } else { format!("{} do not", list(&others)) };
    Condition::new("O01", WHAT, Some(others.is_empty()), seen)
}

fn in_service(facts: &Facts) -> Condition {
    const WHAT: &str = "no broker is fenced";
    let Some(log) = &facts.log else {
        return Condition::new(BROKER_DOWN.id, WHAT, None, "needs the metadata log");
    };
    let fenced: Vec<&i32> =
        log.brokers.iter().filter(|(_, broker)| broker.is_fenced).map(|(id, _)| id).collect();
    let seen =
        if fenced.is_empty() { "none is fenced".to_owned() } else { format!("fenced: {}", list(&fenced)) };
    Condition::new(BROKER_DOWN.id, WHAT, Some(fenced.is_empty()), seen)
}

fn flags(facts: &Facts) -> Condition {
    const WHAT: &str = "every controller responds and still has the migration flag";
    let all = controllers(facts);
    let silent = facts.nodes.iter().filter(|node| node.is_controller && node.seen.is_err());
    let mut bad: Vec<String> = silent.map(super::Node::name).collect();
    bad.extend(all.iter().filter(|(_, is_ready)| !is_ready).map(|(name, _)| name.clone()));
    if all.is_empty() && bad.is_empty() {
        return Condition::new("Q07", WHAT, None, "needs the controllers: use --controllers");
    }
    let names = list(all.iter().map(|(name, _)| name));
    let seen =
        if bad.is_empty() { names } else { format!("not responding, or without the flag: {}", list(&bad)) };
    Condition::new("Q07", WHAT, Some(bad.is_empty()), seen)
}

fn dual_write(facts: &Facts, assessment: &Assessment) -> Condition {
    const WHAT: &str = "ZooKeeper contains everything that the controllers have";
    let Some((dual, behind)) = assessment.dual_write.and_then(|dual| Some((dual, dual.behind?))) else {
        return Condition::new(
            DUAL_WRITE_BEHIND.id,
            WHAT,
            None,
            "needs ZooKeeper and the metadata log, in phase F",
        );
    };
    if let Some(old) = old_log(facts) {
        return Condition::new(DUAL_WRITE_BEHIND.id, WHAT, Some(false), old);
    }
    let seen = format!("written {} s ago, the log is {behind} offsets ahead", dual.idle_ms / 1000);
    // Old copies taken together match each other, but prove nothing about the current state.
    let is_current = dual.idle_ms <= MAX_IDLE_MS;
    Condition::new(DUAL_WRITE_BEHIND.id, WHAT, Some(is_current && behind <= BEHIND_MAX), seen)
}

/// Returns a message if the log that was read is an outdated copy of the controllers' log.
fn old_log(facts: &Facts) -> Option<String> {
    let (log, quorum) = (facts.log.as_ref()?, facts.quorum.as_ref()?);
    let (high_watermark, epoch) = (quorum.high_watermark?, quorum.epoch?);
    (log.epoch < epoch || log.end + BEHIND_MAX < high_watermark).then(|| {
        format!(
            "an old copy of the metadata log: it ends at offset {} of epoch {}, but the controllers are at \
        {high_watermark} of epoch {epoch}",
            log.end, log.epoch
        )
    })
}

fn partitions(facts: &Facts) -> Condition {
    const WHAT: &str = "every partition has a leader and all replicas in sync";
    let Some(health) = &facts.health else {
        return Condition::new("T08", WHAT, None, "needs the brokers: use -b HOST:PORT");
    };
    let findings = facts.verdict.iter().flat_map(|verdict| &verdict.findings);
    let waived = findings.filter(|finding| finding.check.id == "T08" && finding.waived.is_some());
    let waived: BTreeSet<&String> = waived.map(|finding| &finding.symptom.subject).collect();
    let (accepted, bad): (Vec<&String>, Vec<&String>) =
        health.offline.iter().chain(&health.under_replicated).partition(|name| waived.contains(name));
    if let Some(hidden) = health.hidden.as_deref().filter(|_| bad.is_empty()) {
        return Condition::new("T08", WHAT, None, hidden);
    }
    let seen = match (bad.is_empty(), accepted.is_empty()) {
        (true, true) => "all are in sync".to_owned(),
        (true, false) => format!("not in sync, but waived: {}", list(&accepted)),
        (false, _) => format!("not in sync: {}", list(&bad)),
    };
    Condition::new("T08", WHAT, Some(bad.is_empty()), seen)
}

fn troubles(assessment: &Assessment) -> Condition {
    let bad: Vec<String> = assessment
        .troubles
        .iter()
        .filter(|trouble| trouble.urgency < Urgency::Notice)
        .map(|trouble| format!("{} {}", trouble.check, trouble.what))
        .collect();
    let seen = if bad.is_empty() { "none".to_owned() } else { bad.join("; ") };
    Condition::new(ALARM.id, "there is no alarm, and the migration is not stuck", Some(bad.is_empty()), seen)
}
