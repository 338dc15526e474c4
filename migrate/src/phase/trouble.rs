//! Rules that detect problems in a migration. Each reports a cause, its consequence and a remedy. A rule is skipped if
//! a fact that it needs was not read.

use std::collections::BTreeSet;

use kr_kafka::features::{version_level, version_name};
use kr_kafka::finding::Severity;
use kr_text::list::remainder;
use schemars::JsonSchema;
use serde::Serialize;

use super::detect::{controllers, has_two_controllers, in_zookeeper_mode};
use super::outage::{SESSION_MS, START_MS};
use super::progress_checks::{
    BROKER_DOWN, COPY_ABORTED, COPY_NOT_STARTED, DUAL_WRITE_BEHIND, NO_METADATA, NO_QUORUM, NOT_REGISTERED,
    ProgressCheck,
};
use super::{Assessment, Facts, ZooKeeper, list, wrong_steps};
use crate::checks::{ABOUT_RELEASE, Finding, MAX_IDLE_MS, Mark};
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::Migration;
use crate::timeline::{Phase, Step};

/// Time without progress after which a migration counts as stuck. Kafka's driver retries at least once per minute.
const STUCK_AFTER_MS: i64 = 90_000;

/// Time that a planned restart of a broker may take.
const RESTART_MS: i64 = 300_000;

/// Checks whose blockers keep the controllers from writing to ZooKeeper.
const STOP_DUAL_WRITE: [&str; 3] = ["C01", "C16", "S03"];

/// Urgency of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Urgency {
    /// Act now: metadata is about to be lost, or brokers are cut off.
    Alarm,
    /// The migration cannot proceed without intervention.
    Stuck,
    /// Needs attention, but is not urgent.
    Notice,
}

impl Urgency {
    /// Its name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Alarm => "alarm",
            Self::Stuck => "stuck",
            Self::Notice => "notice",
        }
    }
}

/// Problem in a migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "TroubleRow")]
pub struct Trouble {
    /// `alarm`: act now; `stuck`: the migration needs intervention; `notice`.
    #[schemars(with = "String")]
    pub urgency: Urgency,
    /// Id of the related check; see `kr migrate check --list`.
    #[schemars(with = "Option<String>")]
    pub check: &'static str,
    /// Observation and its consequence.
    pub what: String,
    /// Suggested fix.
    pub remedy: &'static str,
}

impl Trouble {
    pub(super) fn new(
        urgency: Urgency,
        check: &'static str,
        what: impl Into<String>,
        remedy: &'static str,
    ) -> Self {
        Self { urgency, check, what: what.into(), remedy }
    }

    pub(super) fn of(urgency: Urgency, check: &ProgressCheck, what: impl Into<String>) -> Self {
        Self::new(urgency, check.id, what, check.fix)
    }

    /// Returns true if brokers are out of service, which a slow restart can also cause.
    pub fn is_broker_down(&self) -> bool {
        self.check == BROKER_DOWN.id
    }

    /// Returns true if brokers are registered but serve no metadata.
    pub fn is_outage(&self) -> bool {
        self.check == NO_METADATA.id
    }
}

type Rule = fn(&Facts, &Assessment) -> Option<Trouble>;

const RULES: &[Rule] = &[
    wrong_steps::two_controllers,
    wrong_steps::dual_write_ended,
    wrong_steps::refused,
    wrong_steps::silent,
    stale_migration,
    leftover_brokers,
    cut_off,
    no_controller,
    leaderless,
    wrong_steps::no_metadata,
    wrong_steps::no_answer,
    zookeeper_unreachable,
    flag_missing,
    dual_write_stalled,
    started_without_flag,
    wrong_chroot,
    newer_controller,
    aborted,
    absent_brokers,
    not_registered,
    copy_not_started,
    brokers_down,
    not_in_service,
];

/// Returns all problems, most urgent first.
pub(super) fn all(facts: &Facts, assessment: &Assessment) -> Vec<Trouble> {
    let mut found: Vec<Trouble> = RULES.iter().filter_map(|rule| rule(facts, assessment)).collect();
    // A waiver also covers the rule that reports the same fault, but never an alarm.
    for trouble in found.iter_mut().filter(|trouble| trouble.urgency == Urgency::Stuck) {
        if facts.verdict.iter().any(|verdict| verdict.is_waived(trouble.check)) {
            trouble.urgency = Urgency::Notice;
        }
    }
    // The checks know neither planned restarts nor a second controller, and would give the wrong remedy.
    let is_live = facts.zookeeper.as_ref().is_some_and(|zookeeper| !zookeeper.is_copy);
    let is_restart = is_live && absent_brokers(facts, assessment).is_some();
    let is_explained = |check| {
        check == "T04" && is_restart
            || check == "Q10" && (has_two_controllers(facts) || is_ending_handover(facts))
    };
    for trouble in of_findings(facts, assessment).into_iter().filter(|trouble| !is_explained(trouble.check)) {
        // A rule's result is more specific than the finding of the same check and wins, unless it is only a notice.
        found.retain(|other| other.check != trouble.check || other.urgency < Urgency::Notice);
        if found.iter().all(|other| other.check != trouble.check) {
            found.push(trouble);
        }
    }
    found.sort_by_key(|trouble| trouble.urgency);
    found
}

/// Returns the blockers and errors of the remaining steps, as one problem per check, blockers first.
fn of_findings(facts: &Facts, assessment: &Assessment) -> Vec<Trouble> {
    // In an unknown phase, the migration may not have begun.
    let last = assessment.phase.map_or(Some(Step::Kraft), Phase::last_step);
    let (Some(verdict), Some(last)) = (&facts.verdict, last) else { return Vec::new() };
    let mut findings: Vec<&Finding> = verdict.at_least(Severity::Error, last).collect();
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity()));

    let mut found: Vec<(Trouble, usize)> = Vec::new();
    for finding in findings {
        let Finding { check, symptom, .. } = finding;
        if let Some((_, more)) = found.iter_mut().find(|(trouble, _)| trouble.check == check.id) {
            *more += 1;
            continue;
        }

        // An old cluster is healthy as long as its migration has not begun.
        let awaits_upgrade = assessment.phase == Some(Phase::ZooKeeper) && ABOUT_RELEASE.contains(&check.id)
            || facts.upgrade.is_some();
        let is_stuck = finding.severity() == Severity::Blocker && !awaits_upgrade;
        let urgency = if is_stuck { Urgency::Stuck } else { Urgency::Notice };
        let what = format!("{}: {} {}", check.title, symptom.subject, symptom.evidence);
        found.push((Trouble::new(urgency, check.id, what, finding.fix()), 0));
    }

    let with_more = |(trouble, omitted): (Trouble, usize)| match remainder(omitted) {
        None => trouble,
        Some(more) => Trouble { what: format!("{}; {more}", trouble.what), ..trouble },
    };
    found.into_iter().map(with_more).collect()
}

/// A `/migration` from an earlier attempt makes new controllers skip the copy and empty ZooKeeper.
fn stale_migration(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let node = zookeeper.migration()?;
    let mark = Mark::of(Some(node), zookeeper.controller(), facts.log.as_ref(), facts.now_ms);
    if mark != Some(Mark::Leftover) || has_two_controllers(facts) {
        return None;
    }
    let seen = format!("/migration has offset {} of epoch {}", node.metadata_offset, node.metadata_epoch);
    let is_answering = facts.nodes.iter().any(|node| node.is_controller && node.seen.is_ok());
    let waits = facts.log.as_ref().is_some_and(|log| log.committed() == Some(Migration::Pre));
    if zookeeper.is_led_by_broker() && !waits && !is_answering {
        let what = format!(
            "{seen}: it is left over from an earlier attempt, and would make the next one delete all metadata"
        );
        return Some(Trouble::new(
            if is_ending_handover(facts) { Urgency::Notice } else { Urgency::Stuck },
            "Q10",
            what,
            "delete /migration before you start any controller",
        ));
    }
    let what = format!(
        "{seen}, but the controllers have copied nothing yet: they skip the copy, and delete every topic, config and ACL \
        that they do not know from ZooKeeper"
    );
    let remedy = "stop all controllers NOW; then delete /migration, format the controllers again, start them";
    Some(Trouble::new(Urgency::Alarm, "Q10", what, remedy))
}

/// Returns true if a controller has just created or written `/migration`.
fn is_migration_node_fresh(facts: &Facts) -> bool {
    let live = facts.zookeeper.as_ref().filter(|zookeeper| !zookeeper.is_copy);
    live.and_then(ZooKeeper::migration).is_some_and(|node| facts.now_ms - node.modified_ms < STUCK_AFTER_MS)
}

/// Returns true between the two deletions of a rollback: a broker has just taken over, and `/migration` is next.
pub(super) fn is_ending_handover(facts: &Facts) -> bool {
    let is_handed_over = |zookeeper: &ZooKeeper| {
        zookeeper.is_led_by_broker() && zookeeper.migration().is_some_and(|node| node.metadata_offset > 0)
    };
    let mut running = facts.nodes.iter().filter(|node| node.is_running()).peekable();
    let has_only_migrating_brokers =
        running.peek().is_some() && running.all(|node| !node.is_controller && !node.has_old_settings());
    facts.zookeeper.as_ref().is_some_and(is_handed_over)
        && has_only_migrating_brokers
        && is_migration_node_fresh(facts)
}

/// Controllers wait for every node in `/brokers/ids`.
fn leftover_brokers(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let left = &facts.zookeeper.as_ref()?.leftover_brokers;
    (!left.is_empty() && assessment.phase.is_some_and(|phase| phase < Phase::Copy)).then(|| {
        let what = format!(
            "/brokers/ids contains {}, where no broker runs: the copy waits for them forever",
            list(left)
        );
        Trouble::new(Urgency::Stuck, "B27", what, "delete these nodes in /brokers/ids")
    })
}

fn cut_off(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let left = in_zookeeper_mode(facts);
    (assessment.phase == Some(Phase::Final) && !left.is_empty()).then(|| {
        let what = format!(
            "the migration is finalized, and brokers {} are disconnected: they run in ZooKeeper mode",
            list(left)
        );
        Trouble::new(Urgency::Alarm, "O01", what, "restart them in KRaft mode now")
    })
}

fn no_controller(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let is_over = assessment.phase == Some(Phase::Final);
    (zookeeper.controller.is_none() && !zookeeper.brokers.is_empty() && !is_over).then(|| {
        if zookeeper.is_copy {
            // The node is briefly missing during a failover, and the tree may have been copied at that moment.
            let what = "/controller did not exist when ZooKeeper was copied";
            let remedy = "copy the tree again; if /controller is still missing, check that a broker runs";
            return Trouble::new(Urgency::Notice, "Q13", what, remedy);
        }
        let what = "/controller does not exist: no leaders are elected until a broker takes over";
        let remedy =
            "a broker without the migration flag takes over automatically; check that one is running";

        // A broker registers a moment before it takes over.
        let are_starting = zookeeper.brokers.values().all(|since_ms| facts.now_ms - since_ms < SESSION_MS);
        Trouble::new(if are_starting { Urgency::Notice } else { Urgency::Alarm }, "Q13", what, remedy)
    })
}

/// Detects a controller quorum without a leader. This is an alarm only from the copy on: before it, a broker controls
/// the cluster.
fn leaderless(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let quorum = facts.quorum.as_ref()?;
    // After a refusal to describe the quorum, the leader is unknown.
    if quorum.leader.is_some() || quorum.refusal.is_some() {
        return None;
    }

    let mut controllers = facts.nodes.iter().filter(|node| node.is_controller);
    let is_silent = controllers.all(|node| node.seen.is_err());

    let (urgency, what, remedy) = match assessment.phase? {
        Phase::ZooKeeper => return None,
        // Controllers create /migration when they start, even if they never elect a leader.
        Phase::Controllers if is_silent => (
            Urgency::Stuck,
            "controllers were started, but there is no active controller; a broker still controls the cluster",
            "read their logs; to begin again with other files, run the steps 2 and 3 of the rollback first",
        ),
        Phase::Controllers | Phase::Brokers => (
            Urgency::Stuck,
            "the KRaft controllers have no leader: the copy cannot start; a broker still controls the cluster",
            "start a majority of the controllers, or wait until they have elected a leader",
        ),
        // This is expected in a rollback, between stopping the last controller and deleting /controller.
        Phase::Hybrid if is_silent && no_broker_is_kraft(facts) => (
            Urgency::Stuck,
            "all KRaft controllers are stopped: partitions get no new leaders until a broker takes over",
            "in a rollback, delete /controller now; otherwise start the controllers",
        ),
        Phase::Copy | Phase::Hybrid | Phase::DualWrite | Phase::Final => (
            Urgency::Alarm,
            "there is no active controller: partitions get no new leaders, and nothing can be changed",
            "start a majority of the controllers before you restart anything else",
        ),
    };
    // The scripts start and stop the controllers one after the other.
    let is_first_start =
        !is_silent && facts.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.migration.is_none());
    let is_long = facts.silent_ms.values().any(|silent_ms| *silent_ms > STUCK_AFTER_MS);
    let is_in_step =
        urgency == Urgency::Stuck && !is_long && (is_first_start || is_migration_node_fresh(facts));
    let urgency =
        if is_in_step || may_controller_be_restarting(facts, assessment) { Urgency::Notice } else { urgency };
    Some(Trouble::new(urgency, NO_QUORUM.id, what, remedy))
}

/// Returns true if there is only one controller, and nothing shows that it is away for longer than a restart takes.
fn may_controller_be_restarting(facts: &Facts, assessment: &Assessment) -> bool {
    let mut controllers = facts.nodes.iter().filter(|node| node.is_controller);
    let (Some(only), None) = (controllers.next(), controllers.next()) else { return false };
    let is_leaderless = facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_none());

    // During dual write, the active controller updates /migration twice per second.
    let idle_ms = assessment.dual_write.map(|dual| dual.idle_ms);
    let away_ms = facts.silent_ms.get(&only.address).copied().max(idle_ms);
    is_leaderless && away_ms.is_some_and(|away_ms| away_ms <= START_MS)
}

/// Returns true if all brokers that answer run in ZooKeeper mode, and all that hold replicas are in ZooKeeper.
fn no_broker_is_kraft(facts: &Facts) -> bool {
    let answers = facts.nodes.iter().filter_map(|node| node.seen.as_ref().ok());
    let has_kraft = answers.into_iter().any(|seen| seen.mode() == Mode::Broker);
    let registered = facts.log.iter().flat_map(|log| &log.brokers);
    let has_registered = registered.into_iter().any(|(_, broker)| !broker.is_migrating);
    !has_kraft
        && !has_registered
        && facts.zookeeper.as_ref().is_some_and(|zookeeper| !zookeeper.brokers.is_empty())
}

fn zookeeper_unreachable(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    if assessment.phase == Some(Phase::Final) {
        return None;
    }
    let outage = facts.outage.as_ref()?;
    let remedy = "start a majority of its servers before you restart anything else";
    // The upgrade of a Compose project restarts ZooKeeper.
    let urgency = if facts.upgrade.is_some() { Urgency::Notice } else { Urgency::Stuck };
    Some(Trouble::new(urgency, "O02", outage, remedy))
}

/// The first controller without the flag that becomes active ends the migration, regardless of the brokers' mode.
fn flag_missing(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let without: Vec<String> =
        controllers(facts).into_iter().filter(|(_, is_ready)| !is_ready).map(|(name, _)| name).collect();
    if without.is_empty() {
        return None;
    }
    let names = list(without);
    match assessment.phase? {
        Phase::Controllers | Phase::Brokers => {
            let what = format!("controllers {names} run without the migration flag: the copy waits for them");
            let remedy = "set zookeeper.metadata.migration.enable=true on every controller and restart it";
            Some(Trouble::new(Urgency::Stuck, "Q07", what, remedy))
        }
        Phase::Copy | Phase::Hybrid => {
            let what = format!(
                "controllers {names} run without the migration flag: when one of them becomes active, the \
        migration is final, and brokers in ZooKeeper mode are disconnected"
            );
            let remedy = "set zookeeper.metadata.migration.enable=true on them and restart them now";
            Some(Trouble::new(Urgency::Alarm, "Q07", what, remedy))
        }
        Phase::DualWrite => {
            let what = format!("controllers {names} run without the migration flag: finalizing has started");
            let remedy = "continue with the others, the active one last; or set the flag again to keep the rollback possible";
            Some(Trouble::new(Urgency::Notice, "Q07", what, remedy))
        }
        Phase::ZooKeeper | Phase::Final => None,
    }
}

fn dual_write_stalled(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    if may_controller_be_restarting(facts, assessment) {
        return None;
    }

    let dual = assessment
        .dual_write
        .filter(|dual| dual.idle_ms > MAX_IDLE_MS && dual.behind != Some(0) && dual.offset > 0)?;
    let behind =
        dual.behind.map_or_else(String::new, |behind| format!(", the log is {behind} offsets ahead"));
    let seconds = dual.idle_ms / 1000;
    let what = format!(
        "no writes to ZooKeeper for {seconds} s{behind}: a rollback would lose the changes since then"
    );
    let mut blockers = facts.verdict.iter().flat_map(|verdict| verdict.blockers(Step::Finalize));
    Some(match blockers.find(|finding| STOP_DUAL_WRITE.contains(&finding.check.id)) {
        Some(cause) => {
            let what = format!("{what}; the cause is {} at {}", cause.check.id, cause.symptom.subject);
            Trouble::new(Urgency::Alarm, DUAL_WRITE_BEHIND.id, what, cause.fix())
        }
        None => Trouble::of(Urgency::Alarm, &DUAL_WRITE_BEHIND, what),
    })
}

fn started_without_flag(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let log = facts.log.as_ref()?;
    (log.committed() == Some(Migration::None) && assessment.phase.is_some_and(|phase| phase < Phase::Copy))
        .then(|| {
            let what = "the controllers were first started without the migration flag, and can never migrate";
            let remedy =
                "stop them, delete their directories, format them again, and start them with the flag";
            Trouble::new(Urgency::Stuck, "Q06", what, remedy)
        })
}

/// At startup, controllers create `/migration` in the chroot of their own `zookeeper.connect`.
fn wrong_chroot(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let log = facts.log.as_ref()?;
    let waits = log.committed() == Some(Migration::Pre) && facts.now_ms - log.changed_ms > MAX_IDLE_MS;
    (waits && zookeeper.migration.is_none()).then(|| {
        let what = "the controllers wait for brokers, but not here: /migration does not exist";
        let remedy = "set the same zookeeper.connect on controllers and brokers, including the chroot";
        Trouble::new(Urgency::Stuck, "Q09", what, remedy)
    })
}

fn newer_controller(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let controller = facts.zookeeper.as_ref()?.controller()?;
    let log = facts.log.as_ref()?;
    let is_old = log.committed() == Some(Migration::Pre) && controller.kraft_epoch > log.epoch;
    is_old.then(|| {
        let what = format!(
            "/controller has KRaft epoch {}, but the controllers are in epoch {}: they do not take over",
            controller.kraft_epoch, log.epoch
        );
        let remedy = "finish the rollback of the earlier attempt: stop the controllers, delete /controller and /migration";
        Trouble::new(Urgency::Stuck, "Q12", what, remedy)
    })
}

fn aborted(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let aborted = facts.log.as_ref()?.aborted_copies;
    (aborted > 0 && assessment.phase.is_some_and(|phase| phase <= Phase::Copy)).then(|| {
        let what = format!("the copy started and was rolled back {aborted} times so far");
        Trouble::of(Urgency::Stuck, &COPY_ABORTED, what)
    })
}

/// The driver waits for every broker in an assignment, even a decommissioned one. An absent broker may be restarting,
/// so the migration is only stuck once it has been away for longer than a restart takes.
fn absent_brokers(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let is_waiting = matches!(assessment.phase, Some(Phase::Controllers | Phase::Brokers))
        // Upgrades and the last step of a rollback restart brokers in phase A. Without any broker, the phase is unknown.
        || assessment.phase == Some(Phase::ZooKeeper) && !zookeeper.is_copy
        || assessment.phase.is_none() && zookeeper.controller.is_none() && !zookeeper.is_copy;
    let is_gone = |id: &&i32| !zookeeper.brokers.contains_key(id);
    let gone: Vec<&i32> = zookeeper.assigned.as_ref()?.iter().filter(is_gone).collect();
    if !is_waiting || gone.is_empty() {
        return None;
    }

    let is_long = last_departure_ms(facts).is_some_and(|since_ms| facts.now_ms - since_ms > RESTART_MS);
    let urgency = if is_long { Urgency::Stuck } else { Urgency::Notice };
    let has_begun = matches!(assessment.phase, Some(Phase::Controllers | Phase::Brokers));
    let effect = if has_begun { ": the copy waits for them" } else { "" };
    let what = format!("brokers {} hold replicas and are not running{effect}", list(gone));
    let remedy = "unless they are restarting, start them, or move their replicas with `kr reassign`";
    Some(Trouble::new(urgency, "T04", what, remedy))
}

/// Returns the latest time at which a broker can have left, because the controller then changed the ISRs. Unknown if no
/// controller was left to do that.
fn last_departure_ms(facts: &Facts) -> Option<i64> {
    let zookeeper = facts.zookeeper.as_ref()?;
    zookeeper.controller.as_ref().and(zookeeper.isr_changed_ms)
}

/// Detects brokers that have run with the flag for a while but are not registered with the controllers.
fn not_registered(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let log = facts.log.as_ref()?;

    let is_waiting = |id: &i32| {
        let registered_ms = zookeeper.brokers.get(id);
        let has_run_for_a_while = registered_ms.is_some_and(|at_ms| facts.now_ms - at_ms > MAX_IDLE_MS);
        has_run_for_a_while && !log.brokers.contains_key(id)
    };
    let seen = facts.nodes.iter().filter_map(|node| Some((node.id?, node.seen.as_ref().ok()?)));
    let migrating = seen.filter(|(_, seen)| seen.mode() == Mode::ZooKeeper && seen.is_migration_ready);
    let waiting: Vec<_> = migrating.filter(|(id, _)| is_waiting(id)).collect();
    let ids = list(waiting.iter().map(|(id, _)| id));

    let level = log.metadata_version;
    let mismatched_protocol = |seen: &KafkaNode| {
        let protocol = seen.settings.as_ref()?.get("inter.broker.protocol.version")?;
        (version_level(protocol) != level).then(|| protocol.clone())
    };
    if let Some(protocol) = waiting.iter().find_map(|(_, seen)| mismatched_protocol(seen)) {
        let formatted = level.and_then(version_name).unwrap_or("another version");
        let what = format!(
            "brokers {ids} cannot register: their inter.broker.protocol.version is {protocol}, but the controllers were \
        formatted with {formatted}"
        );
        let remedy = "format the controllers again with --release-version set to the version of the brokers";
        return Some(Trouble::new(Urgency::Stuck, "V03", what, remedy));
    }

    (!waiting.is_empty()).then(|| {
        let what = format!("brokers {ids} are in migration mode, but the controllers do not know them");
        Trouble::of(Urgency::Stuck, &NOT_REGISTERED, what)
    })
}

/// Detects a copy that does not start although all brokers are registered.
fn copy_not_started(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let log = facts.log.as_ref()?;
    let is_complete = assessment.phase == Some(Phase::Brokers) && assessment.brokers_to_come.is_empty();
    if !is_complete || facts.now_ms - log.changed_ms < STUCK_AFTER_MS {
        return None;
    }
    Some(cause_of_waiting(zookeeper))
}

fn cause_of_waiting(zookeeper: &ZooKeeper) -> Trouble {
    if let Some(Err(unreadable)) = &zookeeper.migration {
        let what = format!("all brokers are registered, but {unreadable}: the copy does not start");
        return Trouble::new(
            Urgency::Stuck,
            "Q11",
            what,
            "stop the controllers, delete /migration, start them",
        );
    }
    if !zookeeper.topics_without_id.is_empty() {
        let what = format!("topics without an id stop the copy: {}", list(&zookeeper.topics_without_id));
        let remedy = "delete /controller once: the next active broker assigns ids, with \
        inter.broker.protocol.version 2.8 or newer";
        return Trouble::new(Urgency::Stuck, "T01", what, remedy);
    }
    let what = "all brokers have been registered for more than a minute, but the copy does not start";
    Trouble::of(Urgency::Stuck, &COPY_NOT_STARTED, what)
}

/// Detects brokers that have stopped and not come back. A restart looks the same, so it gets some time.
fn brokers_down(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let phase = assessment.phase.filter(|phase| *phase != Phase::ZooKeeper)?;
    let zookeeper = facts.zookeeper.as_ref();
    let assigned = zookeeper.and_then(|zookeeper| zookeeper.assigned.as_ref());
    let down = stopped_brokers(facts, phase);
    if down.is_empty() {
        return None;
    }

    // A broker without replicas may have been decommissioned, so it raises no alarm.
    let is_alarm = |broker: &StoppedBroker| {
        let may_have_replicas = assigned.is_none_or(|assigned| assigned.contains(&broker.id));
        may_have_replicas && broker.since_ms.is_some_and(|since_ms| facts.now_ms - since_ms > RESTART_MS)
    };
    let urgency =
        if phase != Phase::Final && down.iter().any(is_alarm) { Urgency::Alarm } else { Urgency::Notice };

    let ids = list(down.iter().map(|broker| broker.id));
    Some(Trouble::of(urgency, &BROKER_DOWN, format!("brokers {ids} are down: their replicas fall behind")))
}

struct StoppedBroker {
    id: i32,
    /// Time at which it left, if that is known.
    since_ms: Option<i64>,
}

/// Returns the brokers that neither answer nor are registered in ZooKeeper, among those that the metadata log shows as
/// fenced. In phases E and F without the log, all brokers with replicas are candidates.
fn stopped_brokers(facts: &Facts, phase: Phase) -> Vec<StoppedBroker> {
    let zookeeper = facts.zookeeper.as_ref();
    let responding = facts.nodes.iter().filter(|node| !node.is_controller && node.seen.is_ok());
    let mut running: BTreeSet<i32> = responding.filter_map(|node| node.id).collect();
    let has_responses = !running.is_empty();
    running.extend(zookeeper.iter().flat_map(|zookeeper| zookeeper.brokers.keys()));

    let mut stopped: Vec<StoppedBroker> = match &facts.log {
        Some(log) => {
            let fenced = log.brokers.iter().filter(|(_, broker)| broker.is_fenced && !broker.is_starting());
            fenced.map(|(id, broker)| StoppedBroker { id: *id, since_ms: Some(broker.since_ms) }).collect()
        }
        None if has_responses && matches!(phase, Phase::Hybrid | Phase::DualWrite) => {
            let assigned = zookeeper.and_then(|zookeeper| zookeeper.assigned.as_ref());
            let since_ms = last_departure_ms(facts);
            assigned.into_iter().flatten().map(|id| StoppedBroker { id: *id, since_ms }).collect()
        }
        // Before the copy, ZooKeeper lists all running brokers, and `absent_brokers` reports the others.
        None => Vec::new(),
    };
    stopped.retain(|broker| !running.contains(&broker.id));
    stopped
}

/// Detects KRaft brokers that have registered, but do not finish their start.
fn not_in_service(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let log = facts.log.as_ref()?;
    let is_long = |since_ms: i64| facts.now_ms - since_ms > STUCK_AFTER_MS;
    let starting = log.brokers.iter().filter(|(_, broker)| broker.is_starting() && is_long(broker.since_ms));
    let fenced: Vec<&i32> = starting.map(|(id, _)| id).collect();
    let is_migrating = matches!(assessment.phase, Some(Phase::Hybrid | Phase::DualWrite));
    let urgency = if is_migrating { Urgency::Stuck } else { Urgency::Notice };
    (!fenced.is_empty()).then(|| {
        let what =
            format!("KRaft brokers {} are fenced since their start: they lead no partitions", list(fenced));
        let remedy =
            "check whether they run; after a restart they first recover their logs, which may take long";
        Trouble::new(urgency, BROKER_DOWN.id, what, remedy)
    })
}
