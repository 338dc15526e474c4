//! Finds the throttles that are set in a cluster, and those that no reassignment needs.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigTarget};
use kr_wire::ids::NodeId;

use crate::error::OpsError;
use crate::report::{Failure, successes};
use kr_kafka::throttle_keys::{DIRECTORY_RATE, KEYS};

/// Active throttle.
#[derive(Debug)]
pub struct ActiveThrottle {
    /// Resource on which it is set.
    pub target: ConfigTarget,
    /// Name of the config.
    pub key: String,
    /// Rate, or list of replicas.
    pub value: String,
    /// True if no reassignment needs it.
    pub is_stale: bool,
}

/// Returns the throttles of brokers and topics where they are set, and the failures of resources that could not be
/// read. With `among`, only those resources are read.
pub async fn find_throttles(
    client: &Client,
    among: Option<&BTreeSet<ConfigTarget>>,
) -> Result<(Vec<ActiveThrottle>, Vec<Failure>), OpsError> {
    let under_way = match client.list_reassignments(None).await {
        // Before Kafka 2.4, reassignments cannot be listed, so no throttle is considered unnecessary.
        Err(kr_client::Error::Unsupported { .. }) => None,
        listed => Some(listed?),
    };
    let moving: Option<BTreeSet<String>> =
        under_way.map(|under_way| under_way.keys().map(|name| name.topic.to_string()).collect());

    let brokers = client.describe_cluster().await?.brokers;
    let live = brokers.iter().filter(|broker| broker.is_fenced != Some(true)).map(|broker| broker.id);
    let mut targets = vec![ConfigTarget::BrokerDefault];
    targets.extend(live.map(ConfigTarget::Broker));
    let topics = if among.is_some() { client.visible_topics().await? } else { client.list_topics().await? };
    targets.extend(topics.into_iter().map(|topic| ConfigTarget::Topic(topic.name)));
    targets.retain(|target| among.is_none_or(|among| among.contains(target)));

    let mut found = Vec::new();
    let mut failures = Vec::new();
    let detail = ConfigDetail { keys: Some(&KEYS), ..ConfigDetail::default() };
    let described = client.describe_all_configs(&targets, detail).await?;
    for (target, entries) in successes(described, &mut failures) {
        // The throttle of a topic is needed while that topic moves, and that of a broker while any topic does.
        let is_stale = match (&target, &moving) {
            (_, None) => false,
            (ConfigTarget::Topic(topic), Some(moving)) => !moving.contains(topic),
            (_, Some(moving)) => moving.is_empty(),
        };
        found.extend(throttles(&target, entries, is_stale));
    }

    if moving.is_none() && !found.is_empty() {
        client.note_gap(
            "reassignments",
            "the cluster cannot list them, so no throttle counts as stale".to_owned(),
        );
    }

    for throttle in found.iter_mut().filter(|throttle| throttle.key == DIRECTORY_RATE) {
        throttle.is_stale = are_directories_idle(client, &throttle.target).await;
    }
    Ok((found, failures))
}

/// Returns true if the brokers of a resource are known to copy no replica between their log directories.
pub(super) async fn are_directories_idle(client: &Client, target: &ConfigTarget) -> bool {
    let brokers: Vec<NodeId> = match target {
        ConfigTarget::Broker(broker) => vec![*broker],
        _ => client.view().brokers().map(|broker| broker.id).collect(),
    };
    let answers = client.describe_log_dirs(&brokers, None).await;
    answers.into_values().all(|dirs| {
        dirs.is_ok_and(|dirs| !dirs.iter().flat_map(|dir| &dir.replicas).any(|replica| replica.is_future))
    })
}

fn throttles(target: &ConfigTarget, entries: Vec<ConfigEntry>, is_stale: bool) -> Vec<ActiveThrottle> {
    let is_own = |entry: &ConfigEntry| {
        // Cluster-wide defaults are listed separately and can only be removed there.
        entry.source == target.own_source() && KEYS.contains(&entry.name.as_str())
    };
    let found = entries.into_iter().filter(is_own).filter_map(|entry| {
        let value = entry.value.filter(|value| !value.is_empty())?;
        Some(ActiveThrottle { target: target.clone(), key: entry.name, value, is_stale })
    });
    found.collect()
}
