//! Finds the throttles that are set in a cluster, and the running moves that need them.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition};
use kr_client::{Client, Error};
use kr_health::{StandingThrottles, ThrottleKey, ThrottleNeeds};
use kr_kafka::throttle_keys::{DIRECTORY_RATE, REPLICAS};
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::requests::{self, PresentValues};
use crate::error::OpsError;
use crate::report::{Failure, successes};

/// Active throttle.
#[derive(Debug)]
pub struct ActiveThrottle {
    /// Resource on which it is set.
    pub target: ConfigTarget,
    /// Name of the config.
    pub key: String,
    /// Rate, or list of replicas.
    pub value: String,
    /// True if no reassignment needs it, and it is not a standing one.
    pub is_stale: bool,
}

/// Returns the throttles of brokers and topics where they are set, and the failures of resources that could not be
/// read. With `among`, only those resources are read.
pub async fn find_throttles(
    client: &Client,
    among: Option<&BTreeSet<ConfigTarget>>,
    standing: &StandingThrottles,
) -> Result<(Vec<ActiveThrottle>, Vec<Failure>), OpsError> {
    let brokers = client.describe_cluster().await?.brokers;
    let live = brokers.iter().filter(|broker| broker.is_in_service()).map(|broker| broker.id);
    let mut targets = vec![ConfigTarget::BrokerDefault];
    targets.extend(live.map(ConfigTarget::Broker));
    let topics = if among.is_some() { client.visible_topics().await? } else { client.list_topics().await? };

    // Before Kafka 4.0, only its replicas tell of a broker that is down.
    let hosts = topics.iter().flat_map(|topic| &topic.partitions).flat_map(|partition| &partition.replicas);
    let known: BTreeSet<NodeId> = brokers.iter().map(|broker| broker.id).chain(hosts.copied()).collect();
    let mut down: Vec<ConfigTarget> = known.into_iter().map(ConfigTarget::Broker).collect();
    down.retain(|broker| !targets.contains(broker) && among.is_none_or(|among| among.contains(broker)));
    if !down.is_empty() {
        let reason = format!("a broker that is down keeps its rates: {}", comma_separated(&down));
        client.note_gap("throttles", reason);
    }

    targets.extend(topics.into_iter().map(|topic| ConfigTarget::Topic(topic.name)));
    targets.retain(|target| among.is_none_or(|among| among.contains(target)));

    let mut failures = Vec::new();
    let described = client.describe_all_configs(&targets, requests::detail()).await?;
    let mut values = Vec::new();
    for (target, entries) in successes(described, &mut failures) {
        values.extend(requests::own_throttles(&target, entries).filter(|(_, value)| !value.is_empty()));
    }

    let needs = match read_needs(client, values.iter().map(|(key, _)| key)).await {
        // Before Kafka 2.4, reassignments cannot be listed.
        Err(Error::Unsupported { .. }) => None,
        needs => Some(needs?),
    };
    if needs.is_none() && !values.is_empty() {
        let reason = "the cluster cannot list them, so no throttle counts as stale";
        client.note_gap("reassignments", reason.to_owned());
    }

    let found = values.into_iter().map(|(key, value)| {
        let is_stale = needs.as_ref().is_some_and(|needs| needs.is_stale(&key, &value, standing));
        ActiveThrottle { target: key.0, key: key.1, value, is_stale }
    });
    Ok((found.collect(), failures))
}

/// Reads the needs of all running moves for these configs.
pub(super) async fn read_needs(
    client: &Client,
    keys: impl Iterator<Item = &ThrottleKey>,
) -> Result<ThrottleNeeds, Error> {
    let mut needs = needs_of(client, &client.list_reassignments(None).await?).await;
    for (target, _) in keys.filter(|(_, name)| name == DIRECTORY_RATE) {
        if are_directories_idle(client, target).await {
            needs.idle_directories.insert(target.clone());
        }
    }
    Ok(needs)
}

/// Reads the needs of these moves for the replication between brokers.
pub(super) async fn needs_of(
    client: &Client,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> ThrottleNeeds {
    let PresentValues { values, unread } = requests::read(client, requests::topics(under_way.keys())).await;
    ThrottleNeeds::new(under_way, |topic| {
        let topic = ConfigTarget::Topic(topic.to_owned());
        let lists = REPLICAS.iter().filter_map(|key| values.get(&(topic.clone(), (*key).to_owned())));
        (!unread.contains_key(&topic)).then(|| lists.map(String::as_str).collect())
    })
}

/// Returns true if the brokers of a resource are known to copy no replica between their log directories.
async fn are_directories_idle(client: &Client, target: &ConfigTarget) -> bool {
    let brokers: Vec<NodeId> = match target {
        ConfigTarget::Broker(broker) => vec![*broker],
        _ => client.view().brokers().map(|broker| broker.id).collect(),
    };
    let answers = client.describe_log_dirs(&brokers, None).await;
    answers.into_values().all(|dirs| {
        dirs.is_ok_and(|dirs| !dirs.iter().flat_map(|dir| &dir.replicas).any(|replica| replica.is_future))
    })
}
