//! Predicts which cancellations of reassignments the controller rejects, for dry runs.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_client::{Client, Error, ErrorCode};
use kr_collect::config_values;
use kr_maps::CollectMap;

use crate::error::OpsError;

/// Returns the errors for the partitions that would keep no in-sync replica, and whose topic allows no unclean election.
pub async fn predict_failures(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Result<Vec<(TopicPartition, Result<(), Error>)>, OpsError> {
    const UNCLEAN: &[&str] = &["unclean.leader.election.enable"];

    let mut names: Vec<&str> = under_way.keys().map(|name| &*name.topic).collect();
    names.dedup();
    let topics = client.describe_topics(&names).await?.into_iter().collect_map();

    // A cancellation removes the new replicas, so an orphan would be left without an in-sync replica.
    let is_orphan = |(name, moving): &(&TopicPartition, &Reassignment)| {
        let partition =
            topics.get(&*name.topic).and_then(|topic| topic.as_ref().ok()?.partition(name.partition));
        partition.is_some_and(|partition| partition.isr.iter().all(|id| moving.adding.contains(id)))
    };
    let orphans: Vec<&TopicPartition> = under_way.iter().filter(is_orphan).map(|(name, _)| name).collect();

    let targets: BTreeSet<ConfigTarget> =
        orphans.iter().map(|name| ConfigTarget::Topic(name.topic.to_string())).collect();
    let configs = config_values(client, targets.into_iter(), UNCLEAN).await;
    let is_refused = |name: &&TopicPartition| {
        configs
            .get(&*name.topic)
            .and_then(|values| values.get(UNCLEAN[0]))
            .is_some_and(|value| value == "false")
    };

    let refusal = |name: &TopicPartition| {
        let reason = "only its new replicas are in sync, and the topic allows no unclean election";
        let error =
            Error::broker(format!("reassign {name}"), ErrorCode::INVALID_REPLICA_ASSIGNMENT, Some(reason));
        (name.clone(), Err(error))
    };
    Ok(orphans.into_iter().filter(is_refused).map(refusal).collect())
}
