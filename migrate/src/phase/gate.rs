//! Decides whether a step, or one change of a step, may be made now. Scripts ask before every change, forward and back.
//!
//! A condition that could not be checked counts as failed. The conditions are in [`super::conditions`] and
//! [`super::rollback`].

use kr_kafka::finding::Severity;

use super::conditions::{Condition, Situation};
use super::progress_checks::{ALARM, NO_METADATA, OPEN_FINDINGS, WRONG_PHASE};
use super::{Assessment, Facts, Subject, rollback};
use crate::checks::Threshold;
use crate::source::kafka::Mode;
use crate::timeline::{Phase, Step};

/// Step that a gate guards. The copy and the hybrid phase follow by themselves.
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
    /// `/controller` and `/migration` are deleted after the migration.
    CleanUp,
    /// Rollback: KRaft brokers restart in migration mode.
    BackToHybrid,
    /// Rollback: the controllers stop, and `/controller` and `/migration` are deleted.
    Handover,
    /// Rollback: brokers restart without the migration flag.
    BackToZooKeeper,
}

impl Goal {
    /// All of them, in the order of a migration and then of a rollback.
    pub const ALL: [Self; 8] = [
        Self::Controllers,
        Self::Brokers,
        Self::DualWrite,
        Self::Final,
        Self::CleanUp,
        Self::BackToHybrid,
        Self::Handover,
        Self::BackToZooKeeper,
    ];

    /// Name of its gate.
    pub fn name(self) -> &'static str {
        match self {
            Self::Controllers => "controllers",
            Self::Brokers => "brokers",
            Self::DualWrite => "dual-write",
            Self::Final => "finalize",
            Self::CleanUp => "clean-up",
            Self::BackToHybrid => "rollback-hybrid",
            Self::Handover => "rollback-handover",
            Self::BackToZooKeeper => "rollback-zookeeper",
        }
    }

    /// Phase that the step leads to.
    pub fn phase(self) -> Phase {
        match self {
            Self::Controllers => Phase::Controllers,
            Self::Brokers => Phase::Brokers,
            Self::DualWrite => Phase::DualWrite,
            Self::Final | Self::CleanUp => Phase::Final,
            Self::BackToHybrid => Phase::Hybrid,
            Self::Handover | Self::BackToZooKeeper => Phase::ZooKeeper,
        }
    }

    /// Findings of checks matter if they belong to this step or an earlier one; `None` if no finding stops the step.
    pub fn last_step(self) -> Option<Step> {
        match self {
            // A migration should not begin if it would have to stop in the hybrid phase.
            Self::Controllers | Self::Brokers | Self::DualWrite => Some(Step::Kraft),
            Self::Final => Some(Step::Finalize),
            Self::CleanUp | Self::BackToHybrid | Self::Handover | Self::BackToZooKeeper => None,
        }
    }

    /// Returns true for the steps of a rollback.
    pub fn is_rollback(self) -> bool {
        matches!(self, Self::BackToHybrid | Self::Handover | Self::BackToZooKeeper)
    }

    /// Returns true if the step changes this kind of node.
    pub fn changes(self, subject: &Subject) -> bool {
        match subject {
            Subject::Broker(_) => {
                matches!(self, Self::Brokers | Self::DualWrite | Self::BackToHybrid | Self::BackToZooKeeper)
            }
            Subject::Controller { .. } => {
                matches!(self, Self::Controllers | Self::Final | Self::Handover | Self::BackToZooKeeper)
            }
            Subject::ControllerNode | Subject::MigrationNode => {
                matches!(self, Self::CleanUp | Self::Handover)
            }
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

/// Question to a gate.
#[derive(Clone, Debug)]
pub struct Request {
    /// The step.
    pub goal: Goal,
    /// Node that is changed next; `None` for the beginning of the step.
    pub subject: Option<Subject>,
    /// Findings with at least this severity close the gate; `None` for the default.
    pub fail_on: Option<Severity>,
    /// Nodes that a rollback leaves out as long as they do not answer.
    pub without: Vec<Subject>,
    /// True if the step may be taken although ZooKeeper lacks changes of the controllers.
    pub is_unsafe: bool,
}

impl Request {
    /// Creates the question whether a step can begin.
    pub fn new(goal: Goal) -> Self {
        Self { goal, subject: None, fail_on: None, without: Vec::new(), is_unsafe: false }
    }

    /// Returns the findings that close the gate, or `None` if none do. A migration begins only if the cluster is ready. Errors
    /// also arise on the way, so later only blockers stop it.
    pub fn threshold(&self, facts: &Facts) -> Option<Threshold> {
        let default = match self.goal {
            Goal::Controllers if !facts.has_begun() => Threshold::NOT_READY,
            goal => Threshold { severity: Severity::Blocker, last_step: goal.last_step()? },
        };
        Some(Threshold { severity: self.fail_on.unwrap_or(default.severity), ..default })
    }
}

/// Answer of a gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Make the change.
    Go,
    /// Skip the node: the change was made already, or is not needed.
    Done,
    /// Change nothing now. The failed conditions may hold later, for example after a broker has caught up.
    Wait,
    /// Change nothing. Waiting does not help.
    Refuse,
}

/// Answer of a gate with its reasons.
#[derive(Clone, Debug)]
pub struct Decision {
    /// The answer.
    pub answer: Answer,
    /// All conditions that were evaluated.
    pub conditions: Vec<Condition>,
    /// True if the node is down, so that its restart interrupts nothing.
    pub is_down: bool,
    /// KRaft controller that `/controller` names.
    pub active_controller: Option<i32>,
}

impl Decision {
    /// Returns the verdict as one line. Scripts read its beginning: `GO`, `GO (down)`, `DONE`, `NO-GO` or
    /// `NO-GO for now`.
    pub fn verdict(&self, request: &Request) -> String {
        let Request { goal, subject, .. } = request;
        let subject = subject.as_ref().map(ToString::to_string);
        match (self.answer, subject) {
            (Answer::Go, Some(node)) if self.is_down => format!("GO (down): start {node} with its new file"),
            (Answer::Go, Some(node)) => format!("GO: {node} is next"),
            (Answer::Go, None) => match self.active_controller.filter(|_| *goal == Goal::Final) {
                Some(id) => format!("GO: {}, {id} last: it is the active controller", instruction(*goal)),
                None => format!("GO: {}", instruction(*goal)),
            },
            (Answer::Done, node) => {
                format!("DONE: nothing to do for {}", node.as_deref().unwrap_or("this step"))
            }
            (Answer::Wait, node) if node.is_some() || goal.is_rollback() => {
                let failed = self.conditions.iter().filter(|condition| condition.holds != Some(true));
                let reasons: Vec<String> =
                    failed.map(|failed| format!("{} {}", failed.check, failed.seen)).collect();
                format!("NO-GO for now: {}", reasons.join("; "))
            }
            _ if *goal == Goal::Final => "NO-GO: do not change the controllers".to_owned(),
            _ => "NO-GO: fix the failed conditions first".to_owned(),
        }
    }
}

fn instruction(goal: Goal) -> &'static str {
    match goal {
        Goal::Controllers => "format and start the controllers",
        Goal::Brokers => "restart the brokers in migration mode, one at a time",
        Goal::DualWrite => "restart the brokers in KRaft mode, one at a time",
        Goal::Final => {
            "restart the controllers without zookeeper.metadata.migration.enable and zookeeper.connect"
        }
        Goal::CleanUp => "delete /controller and /migration",
        Goal::BackToHybrid => "restart the KRaft brokers in migration mode, one at a time",
        Goal::Handover => "stop the controllers, then delete /controller and /migration",
        Goal::BackToZooKeeper => "restart the brokers that are in migration mode without it, one at a time",
    }
}

/// Decides a request.
pub fn gate(facts: &Facts, assessment: &Assessment, request: &Request) -> Decision {
    let now = Situation { facts, assessment, request };
    let (mut conditions, is_done) = if request.goal.is_rollback() {
        (rollback::phase(&now), rollback::is_done(&now))
    } else {
        let is_done = is_done(&now);
        (vec![phase(&now, is_done)], is_done)
    };
    if !is_done {
        conditions.extend(if request.goal.is_rollback() { rollback::health(&now) } else { health(&now) });
    }
    let failed = || conditions.iter().filter(|condition| condition.holds != Some(true));
    let is_wrong_phase = failed().any(|failed| (failed.check, failed.holds) == (WRONG_PHASE.id, Some(false)));
    let is_outage = failed().any(|failed| failed.check == NO_METADATA.id);
    let answer = match failed().next() {
        None if is_done => Answer::Done,
        None => Answer::Go,
        Some(_) if is_wrong_phase || is_outage => Answer::Refuse,
        Some(_) if failed().all(|failed| [OPEN_FINDINGS.id, ALARM.id].contains(&failed.check)) => {
            Answer::Refuse
        }
        Some(_) => Answer::Wait,
    };
    let is_restart = request.goal == Goal::Final || matches!(request.subject, Some(Subject::Broker(_)));
    let controller = facts.zookeeper.as_ref().and_then(|zookeeper| zookeeper.controller());
    let active_controller =
        controller.filter(|controller| controller.is_kraft()).map(|controller| controller.id);
    Decision { answer, conditions, is_down: is_restart && now.is_down(), active_controller }
}

/// Returns true if the node has what the step gives it.
fn is_done(now: &Situation<'_>) -> bool {
    let Some(subject) = &now.request.subject else { return false };
    let facts = now.facts;
    let seen = subject.node(facts).and_then(|node| node.seen.as_ref().ok());
    let zookeeper = facts.zookeeper.as_ref();

    match (now.request.goal, subject) {
        (_, Subject::ControllerNode) => zookeeper.is_some_and(|zookeeper| zookeeper.controller.is_none()),
        (_, Subject::MigrationNode) => zookeeper.is_some_and(|zookeeper| zookeeper.migration.is_none()),
        (Goal::Controllers, _) => subject.node(facts).is_some_and(super::Node::is_running),
        (Goal::Brokers, _) => seen.is_some_and(|seen| seen.is_migration_ready || seen.mode() == Mode::Broker),
        (Goal::DualWrite, _) => seen.is_some_and(|seen| seen.mode() == Mode::Broker),
        _ => seen.is_some_and(|seen| !seen.is_migration_ready),
    }
}

/// Requires a phase that allows the request. A step begins in one phase, and an interrupted step continues in the
/// phases that it has led to. `is_done` means that the node already has what the step gives it.
fn phase(now: &Situation<'_>, is_done: bool) -> Condition {
    use Phase::{Brokers, Controllers, Copy, DualWrite, Final, Hybrid, ZooKeeper};
    let is_for_one_node = now.request.subject.is_some();
    let (phases, what): (&[Phase], _) = match (now.request.goal, is_for_one_node) {
        (Goal::Controllers, false) => (&[ZooKeeper], "the phase is A: no migration has begun"),
        (Goal::Controllers, true) => {
            (&[ZooKeeper, Controllers], "the phase is A or B: no broker is in migration mode")
        }
        (Goal::Brokers, _) if is_done => (&[Brokers, Controllers, Copy, Hybrid], "the phase is B, C, D or E"),
        (Goal::Brokers, _) => {
            (&[Controllers, Brokers], "the phase is B or C: the controllers wait for the brokers")
        }
        (Goal::DualWrite, false) => (&[Hybrid], "the phase is E: a KRaft controller is active"),
        (Goal::DualWrite, true) => {
            (&[Hybrid, DualWrite], "the phase is E or F: a KRaft controller is active")
        }
        (Goal::Final, false) => (
            &[DualWrite],
            "the phase is F: all brokers run in KRaft mode, and ZooKeeper still receives changes",
        ),
        (Goal::Final, true) => (&[DualWrite, Final], "the phase is F or G: all brokers run in KRaft mode"),
        _ => (&[Final], "the phase is G: ZooKeeper is no longer used"),
    };
    let phase = now.assessment.phase;

    // After half a rollback, new controllers would begin the copy at once.
    let flagged = super::detect::in_migration_mode(now.facts);
    if now.request.goal == Goal::Controllers
        && phase == Some(ZooKeeper)
        && now.facts.log.is_none()
        && !flagged.is_empty()
    {
        let seen = format!("brokers {} are in migration mode: finish the rollback", super::list(flagged));
        return Condition::new(WRONG_PHASE.id, what, Some(false), seen);
    }

    let seen = phase.map_or_else(|| "it is unknown".to_owned(), |phase| phase.to_string());
    Condition::new(WRONG_PHASE.id, what, phase.map(|phase| phases.contains(&phase)), seen)
}

/// Returns the conditions of a forward step besides its phase.
fn health(now: &Situation<'_>) -> Vec<Condition> {
    let Request { goal, subject, is_unsafe, .. } = now.request;
    if *goal == Goal::CleanUp {
        return vec![now.is_finalized(), now.ephemerals(), now.brokers_answer(), now.quorum()];
    }
    // Past the point of no return, only the availability of the cluster matters.
    if *goal == Goal::Final && subject.is_some() && now.assessment.phase == Some(Phase::Final) {
        return vec![now.brokers_answer(), now.quorum()];
    }
    // Such a broker serves nobody, and the others may be in the same state.
    if *goal == Goal::DualWrite
        && matches!(subject, Some(Subject::Broker(id)) if super::outage::reverted(now.facts).contains(id))
    {
        return vec![now.quorum()];
    }

    let mut all = vec![now.findings()];
    all.extend(now.settings_are_compared());
    if *goal == Goal::Final {
        all.extend([now.registrations(), now.ephemerals(), now.kraft_brokers()]);
    }
    let needs_dual_write = matches!(goal, Goal::DualWrite | Goal::Final) && !is_unsafe;
    all.extend(matches!(goal, Goal::DualWrite | Goal::Final).then(|| now.in_service()));
    all.extend(needs_dual_write.then(|| now.dual_write()));
    if *goal != Goal::Controllers {
        // The last step itself removes the flags.
        all.extend((*goal != Goal::Final || subject.is_none()).then(|| now.flags()));
        all.push(now.quorum());
    }
    all.extend([now.brokers_answer(), now.partitions(), now.troubles()]);
    all.extend((needs_dual_write && !now.is_down()).then(|| now.sides_are_equal()));
    all
}
