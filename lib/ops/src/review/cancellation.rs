//! Warnings and refusals for cancelled reassignments, whose new replicas are deleted.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_client::{Client, Error, ErrorCode};
use kr_collections::CollectMap as _;

use super::min_isr;
use crate::error::OpsError;
use crate::observer::{Observer, warn_each};
use crate::topic::measure;

/// Returns the number of in-sync replicas that each partition keeps, as far as it is known.
pub async fn remaining_in_sync(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Result<BTreeMap<TopicPartition, usize>, OpsError> {
    let mut names: Vec<&str> = under_way.keys().map(|name| &*name.topic).collect();
    names.dedup();
    let topics: BTreeMap<_, _> = client.describe_topics(&names).await?.into_iter().collect_map();
    let in_sync = |(name, moving): (&TopicPartition, &Reassignment)| {
        let partition = topics.get(&*name.topic)?.as_ref().ok()?.partition(name.partition)?;
        Some((name.clone(), partition.isr.iter().filter(|id| !moving.adding.contains(id)).count()))
    };
    Ok(under_way.iter().filter_map(in_sync).collect_map())
}

/// Warns if the replicas that will be deleted are needed for writes with acks=all.
pub async fn warn_of_min_isr(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    in_sync: &BTreeMap<TopicPartition, usize>,
    observer: &mut dyn Observer,
) {
    let names: BTreeSet<&str> = in_sync.keys().map(|name| &*name.topic).collect();
    let needed = measure::min_isr_by_name(client, names.into_iter()).await;
    let warning = |(name, left): (&TopicPartition, &usize)| {
        let replicas = under_way.get(name)?.origin().len();
        min_isr::rejected_writes(&name.to_string(), replicas, *left, *needed.get(&*name.topic)?)
    };
    warn_each(observer, in_sync.iter().filter_map(warning));
}

/// Checks the partitions that keep no in-sync replica, and so need an unclean election. Warns of those whose topic
/// allows it, and returns the error of the controller for the others.
pub async fn check_elections(
    client: &Client,
    in_sync: &BTreeMap<TopicPartition, usize>,
    observer: &mut dyn Observer,
) -> Vec<(String, Result<(), Error>)> {
    const UNCLEAN: &[&str] = &["unclean.leader.election.enable"];
    let orphans = || in_sync.iter().filter(|(_, left)| **left == 0).map(|(name, _)| name);
    let topics: BTreeSet<ConfigTarget> =
        orphans().map(|name| ConfigTarget::Topic(name.topic.to_string())).collect();
    let configs = measure::config_values(client, topics.into_iter(), UNCLEAN).await;
    let (refused, allowed): (Vec<_>, Vec<_>) = orphans().partition(|name| {
        configs
            .get(&*name.topic)
            .and_then(|values| values.get(UNCLEAN[0]))
            .is_some_and(|value| value == "false")
    });
    let loss = |name| format!("{name} is in sync only on its new replicas: acknowledged records may be lost");
    warn_each(observer, allowed.into_iter().map(loss));
    let refusal = |name: &TopicPartition| {
        let reason = "only its new replicas are in sync, and the topic allows no unclean election";
        let error =
            Error::broker(format!("reassign {name}"), ErrorCode::INVALID_REPLICA_ASSIGNMENT, Some(reason));
        (name.to_string(), Err(error))
    };
    refused.into_iter().map(refusal).collect()
}
