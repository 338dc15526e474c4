//! Takes over the throttle that another machine or tool has set for a plan, so that the end of this run ends it.
//!
//! The entries of the plan's partitions can be told from others. The earlier rates are only known where they were replaced.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{ConfigTarget, TopicPartition};
use kr_health::{ALL_REPLICAS, ThrottleKey};
use kr_kafka::throttle_keys::RATES;
use kr_wire::ids::{NodeId, PartitionId};

use super::limits::limits;
use super::requests::{self, PresentValues};
use super::saved::{SavedValue, items};
use super::store::ThrottleStore;
use crate::change::ReplicaMoves;
use crate::error::OpsError;

/// Saves the throttle of an earlier run of this plan as one that `kr` has set on this machine.
pub(crate) async fn adopt(
    client: &Client,
    step: &ReplicaMoves,
    store: &mut ThrottleStore,
) -> Result<(), OpsError> {
    let lists = requests::read(client, requests::topics(step.requested.keys())).await;
    if unknown_entries(step, &lists, store).is_empty() {
        return Ok(());
    }

    // A run on this machine may just be setting or restoring these lists.
    let _lock = store.lock().await?;
    requests::wait_for_brokers(client).await;
    let lists = requests::read(client, requests::topics(step.requested.keys())).await;

    let mut brokers = BTreeSet::new();
    for (key, written) in unknown_entries(step, &lists, store) {
        brokers.extend(written.iter().filter_map(|entry| Some(ConfigTarget::Broker(parse(entry)?.1))));
        let saved = store.values.entry(key.clone()).or_default();
        saved.written.extend(written);
        saved.original = saved.without_own(lists.get(&key));
    }

    brokers.retain(|broker| !requests::is_down(client, broker));
    for (key, rate) in requests::read(client, brokers).await.values {
        let saved = store.values.entry(key.clone()).or_default();
        if RATES.contains(&key.1.as_str()) && !saved.is_changed() && saved.standing() != Some(&rate) {
            let written = [rate.clone()].into();
            *saved = SavedValue { original: Some(rate), written, is_temporary: true, cleared: None };
        }
    }
    store.save()
}

/// Returns the entries for the plan's partitions that the store does not know.
///
/// A standing list may name such a partition too. So a move of the plan must be running, or the lists must cover its copies.
fn unknown_entries(
    step: &ReplicaMoves,
    lists: &PresentValues,
    store: &ThrottleStore,
) -> BTreeMap<ThrottleKey, BTreeSet<String>> {
    if !step.earlier.is_running && !covers_remaining_copies(step, lists) {
        return BTreeMap::new();
    }

    let mut found = BTreeMap::new();
    for (key, list) in &lists.values {
        let topic = key.0.resource().1;
        let saved = store.values.get(key).cloned().unwrap_or_default();
        let original = items(saved.original.as_deref());

        let mut entries = items(Some(list));
        entries.retain(|entry| !original.contains(entry) && !saved.written.contains(*entry));
        entries.retain(|entry| {
            parse(entry)
                .is_some_and(|(id, _)| step.requested.contains_key(&TopicPartition::new(topic.as_str(), id)))
        });
        found.insert(key.clone(), entries.into_iter().map(str::to_owned).collect::<BTreeSet<_>>());
    }
    found.retain(|_, entries| !entries.is_empty());
    found
}

/// Returns true if the lists look as a throttled run of this plan has left them.
fn covers_remaining_copies(step: &ReplicaMoves, lists: &PresentValues) -> bool {
    let has_begun = step.moves.len() < step.requested.len();
    let mut wanted = limits(&step.moves, 0).configs();
    wanted.retain(|(target, _), _| matches!(target, ConfigTarget::Topic(_)));
    let is_covered = wanted.iter().all(|(key, list)| {
        let now = lists.get(key);
        items(Some(list)).is_subset(&items(now)) || has_begun && now == Some(ALL_REPLICAS)
    });
    is_covered && (has_begun || !wanted.is_empty())
}

/// Parses the entry `PARTITION:BROKER` of a list.
fn parse(entry: &str) -> Option<(PartitionId, NodeId)> {
    let (partition, broker) = entry.split_once(':')?;
    Some((PartitionId(partition.parse().ok()?), NodeId(broker.parse().ok()?)))
}
