//! Rules for the states that a step at the wrong time leaves, and for nodes that refuse or do not answer.

use super::detect::{has_two_controllers, silent_brokers};
use super::progress_checks::{DUAL_WRITE_BEHIND, REFUSED, SILENT_BROKERS, TWO_CONTROLLERS};
use super::{Assessment, Facts, Trouble, Urgency, list};
use crate::timeline::Phase;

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
        Some(Phase::Final) => {
            "restart every broker that is in ZooKeeper mode in KRaft mode now: there is no way back"
        }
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
