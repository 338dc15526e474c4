//! Steps that change the nodes of a cluster: feature levels, voters and registrations.

use kr_client::Address;
use kr_client::admin::UpgradeType;
use kr_client::safety::Operation;
use kr_health::FaultTolerance;
use kr_kafka::configs::MIN_ISR;
use kr_kafka::features::{KRAFT_VERSION, METADATA_VERSION, downgrade_loses_metadata};
use kr_kafka::profile::MetadataStore;
use kr_text::count::counted;
use kr_wire::ids::{DirectoryId, NodeId};

use super::features::enables_eligible_leaders;
use super::predict;
use super::row::{ReviewRow, Sign, Subject};
use super::state::State;
use super::verdict::{Review, Step};
use crate::change::FeatureLevel;
use crate::cluster::feature::format_level;
use crate::finding::{Finding, Loss, Mistake};

/// Describes an upgrade or downgrade of feature levels. Downgrades and irreversible upgrades need a confirmation.
pub fn set_features(
    direction: UpgradeType,
    levels: &[FeatureLevel],
    state: &State,
    review: &mut Review,
) -> Step {
    let row = |FeatureLevel { name, before, after }: &FeatureLevel| {
        let detail = format!("{} -> {}", format_level(name, *before), format_level(name, *after));
        ReviewRow::new(Sign::Change, Subject::new("feature", name), detail)
    };
    let rows = levels.iter().map(row).collect();

    let mut effects = Vec::new();
    // An upgrade is irreversible if the downgrade between the same levels would lose metadata.
    let is_one_way = levels.iter().any(|FeatureLevel { name, before, after }| {
        name == METADATA_VERSION && downgrade_loses_metadata(*before.max(after), *before.min(after))
    });
    let is_upgrade = direction == UpgradeType::Upgrade;
    if is_upgrade && is_one_way {
        effects.push("the metadata format changes: this cannot be undone".to_owned());
        effects.push("nodes with an older version can no longer join the cluster".to_owned());
    }

    if enables_eligible_leaders(levels) {
        effects.push(format!("{MIN_ISR} of single brokers and of their files no longer applies"));
        let unknown = format!(
            "topics without their own {MIN_ISR} get the value of the active controller, which may be 1; first run `kr broker config set --default {MIN_ISR}=N`"
        );
        review.report(
            state.cluster_min_isr.is_none().then(|| Finding::consequence(Loss::FaultTolerance, unknown)),
        );
    }

    let moves_voters = levels.iter().any(|level| level.name == KRAFT_VERSION);
    if moves_voters {
        effects.push("the set of voters moves into the metadata log: this cannot be undone".to_owned());
    }

    let action =
        format!("{} {}", if is_upgrade { "upgrade" } else { "downgrade" }, counted(levels.len(), "feature"));
    let targets = levels.iter().map(|level| format!("feature/{}", level.name)).collect();
    let step = Step { rows, effects, targets, ..Step::new(action, Operation::FEATURE_UPDATE) };
    if !is_upgrade || is_one_way || moves_voters { step.requested(review) } else { step }
}

pub fn add_voter(
    id: NodeId,
    directory: DirectoryId,
    endpoints: &[(String, Address)],
    before: &FaultTolerance,
) -> Step {
    let voters = before.voters + 1;
    let endpoints: Vec<String> =
        endpoints.iter().map(|(name, address)| format!("{name}://{address}")).collect();
    let mut effects = vec![
        format!("directory {directory}, {}", endpoints.join(", ")),
        format!(
            "voters {} -> {voters}; {} instead of {} must agree",
            before.voters,
            voters / 2 + 1,
            before.majority()
        ),
    ];
    if voters.is_multiple_of(2) {
        effects.push("an even number of voters tolerates no more failures than one voter fewer".to_owned());
    }
    let targets = vec![format!("controller/{id}")];
    Step { effects, targets, ..Step::new(format!("add voter {id}"), Operation::QUORUM_ADD) }
}

pub fn remove_voter(id: NodeId, is_leader: bool, after: &FaultTolerance, review: &mut Review) -> Step {
    let voters = after.voters;
    let following = after.current();
    let majority = after.majority();
    if after.can_fail().is_none() {
        let text = format!(
            "only {following} of the remaining {voters} voters follow the leader, and {majority} must agree"
        );
        review.report([Finding::mistake(Mistake::LostMajority, text).hint("see `kr quorum status`")]);
    }

    let mut effects = vec![format!(
        "{voters} voters remain, {following} of them follow, {majority} must agree: {}",
        after.describe()
    )];
    if is_leader {
        effects.push("it is the active controller: another voter will be elected".to_owned());
    }

    let targets = vec![format!("controller/{id}")];
    Step { effects, targets, ..Step::new(format!("remove voter {id}"), Operation::QUORUM_REMOVE) }
        .requested(review)
}

/// Describes the removal of a broker's registration, and removes the broker from the predicted state. Refuses it if the
/// broker is running or the cluster uses ZooKeeper, and reports the replicas that it still has.
pub fn unregister_broker(id: NodeId, state: &mut State, review: &mut Review) -> Step {
    if state.facts.profile.store == MetadataStore::ZooKeeper {
        let hint = "there is nothing to do: the registration ends when the broker stops";
        review.report([Finding::mistake(Mistake::LiveBroker, "the cluster uses ZooKeeper").hint(hint)]);
    } else if predict::is_live(&state.facts, id) {
        review.report([Finding::mistake(Mistake::LiveBroker, "it is running").hint("stop it first")]);
    }

    let of_broker = || state.facts.partitions().filter(|(_, partition)| partition.replicas.contains(&id));
    let replicas = of_broker().count();
    let offline = of_broker().filter(|(_, partition)| partition.leader.is_none()).count();
    if offline > 0 {
        let partitions = counted(offline, "offline partition");
        let text =
            format!("broker {id} may have the last records of {partitions}: first see `kr explain -v`");
        review.report([Finding::consequence(Loss::Records, text)]);
    }

    predict::remove_broker(&mut state.facts, id);
    if replicas > 0 {
        let replicas = counted(replicas, "replica");
        let text = format!("{replicas} still assigned to broker {id}: see `kr reassign plan drain {id}`");
        review.report([Finding::consequence(Loss::FaultTolerance, text)]);
    }
    if state.hides_topics {
        let text = format!("broker {id} may have replicas of topics that this user may not describe");
        review.report([Finding::consequence(Loss::Unchecked, text)]);
    }

    unregister("broker", id, Operation::BROKER_UNREGISTER, review)
}

pub fn unregister(role: &str, id: NodeId, operation: Operation, review: &mut Review) -> Step {
    Step {
        effects: vec!["its registration is removed; it registers again at its next start".to_owned()],
        targets: vec![format!("{role}/{id}")],
        ..Step::new(format!("unregister {role} {id}"), operation)
    }
    .requested(review)
}
