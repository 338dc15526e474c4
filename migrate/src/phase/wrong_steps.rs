//! Rules for the states that a step at the wrong time leaves, and for nodes that refuse, do not answer or serve
//! no metadata.

use super::detect::{has_two_controllers, in_kraft_mode, silent_brokers};
use super::outage::{SESSION_MS, is_leaderless, likely_cause, out_of_service, reverted, unresponsive};
use super::progress_checks::{DUAL_WRITE_BEHIND, NO_METADATA, REFUSED, SILENT_BROKERS, TWO_CONTROLLERS};
use super::{Assessment, Facts, Trouble, Urgency, list};
use crate::timeline::Phase;

const AFTER_FINAL: &str = "restart every broker that is in ZooKeeper mode in KRaft mode now: there is no way back; with \
    Compose, `plan.sh final-file` does that";

/// A broker in ZooKeeper mode elects itself as soon as `/controller` is missing, whatever the KRaft controllers do.
pub(super) fn two_controllers(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let broker = facts.zookeeper.as_ref()?.controller()?.id;
    if !has_two_controllers(facts) {
        return None;
    }

    let what = format!(
        "there are two controllers: broker {broker} holds /controller, but the cluster has moved to the KRaft \
        controllers; clients see different metadata on different brokers"
    );
    let remedy = match assessment.phase {
        Some(Phase::Final) => AFTER_FINAL,
        _ => TWO_CONTROLLERS.fix,
    };
    Some(Trouble::new(Urgency::Alarm, TWO_CONTROLLERS.id, what, remedy))
}

/// Every write to ZooKeeper also updates `/migration`, and fails without it. A controller that restarts creates an empty
/// node, and then leaves ZooKeeper alone (`KRaftMigrationDriver`, WAIT_FOR_CONTROLLER_QUORUM).
pub(super) fn dual_write_ended(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let zookeeper = facts.zookeeper.as_ref()?;
    let is_deleted =
        zookeeper.migration.is_none() || zookeeper.migration().is_some_and(|node| node.metadata_offset <= 0);
    (is_deleted && matches!(assessment.phase, Some(Phase::Hybrid | Phase::DualWrite))).then(|| {
        let what = "dual write has ended because /migration was deleted: ZooKeeper does not receive changes, and a \
            rollback would lose them";
        let remedy = "finish the migration: run the remaining steps with UNSAFE=1, or their gates with --unsafe";
        Trouble::new(Urgency::Alarm, DUAL_WRITE_BEHIND.id, what, remedy)
    })
}

pub(super) fn refused(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let refusal = facts.quorum.as_ref()?.refusal.as_deref()?;
    Some(Trouble::of(Urgency::Stuck, &REFUSED, refusal))
}

/// A broker that shuts down for a restart looks the same as one that is stalled, so this is only a notice.
pub(super) fn silent(facts: &Facts, _: &Assessment) -> Option<Trouble> {
    let silent = facts.nodes.iter().filter(|node| !node.is_controller && node.seen.is_err());
    let mut names: Vec<String> = silent.filter(|node| node.id.is_none()).map(super::Node::name).collect();
    if names.is_empty() && facts.nodes.iter().any(|node| !node.is_controller && node.seen.is_err()) {
        names.extend(silent_brokers(facts).iter().map(ToString::to_string));
    }
    (!names.is_empty()).then(|| {
        Trouble::of(Urgency::Notice, &SILENT_BROKERS, format!("brokers {} do not answer", list(names)))
    })
}

/// Reports the brokers that answer without metadata.
pub(super) fn no_metadata(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let reverted = list(reverted(facts));
    if !reverted.is_empty() {
        let what = format!(
            "brokers {reverted} run with their settings from before the migration, so they serve no client; \
            `docker compose up -d` with an old file does that, and so does a tool that restores their files"
        );
        let remedy = match assessment.phase {
            Some(Phase::Final) => AFTER_FINAL,
            _ => "restart them in KRaft mode now: `plan.sh dual-write`",
        };
        return Some(Trouble::new(Urgency::Alarm, NO_METADATA.id, what, remedy));
    }

    let out = out_of_service(facts);
    if out.is_empty() {
        let starting = list(facts.nodes.iter().filter(|node| node.lacks_metadata()).map(super::Node::name));
        let what = format!("brokers {starting} have received no metadata yet");
        let remedy = "restart no other broker; this is normal for some seconds after a start";
        return (!starting.is_empty()).then(|| Trouble::new(Urgency::Notice, NO_METADATA.id, what, remedy));
    }

    let what = format!(
        "brokers {} are registered, but serve no metadata, so their clients can neither read nor write; {}",
        list(&out),
        likely_cause(facts, &out)
    );
    let remedy = match assessment.phase.filter(|_| !is_leaderless(facts)) {
        Some(Phase::Hybrid) if in_kraft_mode(facts).is_empty() => {
            "restart them in KRaft mode, in which they fetch the metadata themselves: `plan.sh dual-write`; or roll back \
            with `rollback.sh 2`, then 3"
        }
        Some(Phase::Hybrid) => {
            "restart them in KRaft mode, in which they fetch the metadata themselves: `plan.sh dual-write`"
        }
        Some(Phase::Copy) => "roll back with `rollback.sh 2`, then 3",
        _ => NO_METADATA.fix,
    };
    Some(Trouble::new(Urgency::Alarm, NO_METADATA.id, what, remedy))
}

/// Reports the brokers that keep their registration without answering.
pub(super) fn no_answer(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let silent = unresponsive(facts, assessment.phase);
    let what = format!(
        "brokers {} stay registered, but have answered no request for metadata for more than {} s",
        list(&silent),
        SESSION_MS / 1000
    );
    let remedy = "check that this machine reaches their advertised addresses; if it does, stop them and run the last step \
        again, or roll back with WITHOUT=broker-ID";
    (!silent.is_empty()).then(|| Trouble::new(Urgency::Alarm, NO_METADATA.id, what, remedy))
}
