//! Looks up the last writes of topics whose configs have recently changed. Failures only leave a topic out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::{FoundOffset, OffsetSpec, TopicPartition};
use kr_health::{ConfigChange, WritesBeforeChange};
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;

/// Maximum number of changes to examine, the newest first.
const CHANGES_MAX: usize = 200;

/// Time for which the end of a log must stand still as well.
const STANDSTILL: Duration = Duration::from_secs(1);

/// Results of the lookups by topic. A topic is left out if a partition has failed.
type Lookups = BTreeMap<String, Vec<FoundOffset>>;

/// Returns the writes of the topics that have had none since a suspect change. Sends nothing without such a change.
pub async fn writes_before_changes(client: &Client, suspects: &[ConfigChange]) -> Vec<WritesBeforeChange> {
    let now_ms = Timestamp::now().as_millisecond();
    let mut suspects = Vec::from_iter(suspects.iter().rev().take(CHANGES_MAX));
    let names = Vec::from_iter(BTreeSet::from_iter(suspects.iter().map(|change| change.topic.as_str())));
    if names.is_empty() || client.describe_topics(&names).await.is_err() {
        return Vec::new();
    }

    let newest = look_up(client, names.iter().map(|name| (*name, OffsetSpec::MaxTimestamp)).collect()).await;
    let last_ms = |topic: &str| newest.get(topic)?.iter().filter_map(|found| found.timestamp_ms).max();
    suspects.retain(|change| last_ms(&change.topic).is_some_and(|last_ms| change.precedes_silence(last_ms)));

    let silent = names.iter().filter(|name| suspects.iter().any(|change| change.topic == **name));
    let start = |name: &str| {
        OffsetSpec::Timestamp((last_ms(name).unwrap_or(0) - WritesBeforeChange::PERIOD_MS).max(0))
    };
    let (starts, ends) = tokio::join!(
        look_up(client, silent.clone().map(|name| (*name, start(name))).collect()),
        look_up(client, silent.map(|name| (*name, OffsetSpec::Latest)).collect()),
    );

    let writes = |change: &ConfigChange| {
        let (starts, ends) = (starts.get(&change.topic)?, ends.get(&change.topic)?);
        let counts = starts.iter().zip(ends).filter_map(|(start, end)| Some(end.offset? - start.offset?));
        Some(WritesBeforeChange {
            change: change.clone(),
            records: counts.sum(),
            first_ms: starts.iter().filter_map(|found| found.timestamp_ms).min()?,
            last_ms: last_ms(&change.topic)?,
            seen_ms: now_ms,
        })
    };
    without_flowing(client, suspects.into_iter().filter_map(writes).collect(), &ends).await
}

/// Removes the topics whose logs still grow. Their records have old timestamps, as those of a mirror that lags.
async fn without_flowing(
    client: &Client,
    mut found: Vec<WritesBeforeChange>,
    ends: &Lookups,
) -> Vec<WritesBeforeChange> {
    let stopped =
        found.iter().filter(|writes| writes.have_stopped()).map(|writes| writes.change.topic.clone());
    let stopped = BTreeSet::from_iter(stopped);
    if stopped.is_empty() {
        return found;
    }

    tokio::time::sleep(STANDSTILL).await;
    let later =
        look_up(client, stopped.iter().map(|name| (name.as_str(), OffsetSpec::Latest)).collect()).await;
    found.retain(|writes| later.get(&writes.change.topic) == ends.get(&writes.change.topic));
    found
}

/// Looks up a position in all partitions of each topic.
async fn look_up(client: &Client, positions: Vec<(&str, OffsetSpec)>) -> Lookups {
    let mut wanted = Vec::new();
    for (name, position) in positions {
        let ids = client
            .view()
            .topic(name)
            .map(|topic| Vec::from_iter(topic.partitions.iter().map(|partition| partition.id)));
        wanted.extend(ids.into_iter().flatten().map(|id| (TopicPartition::new(name, id), position)));
    }
    if wanted.is_empty() {
        return Lookups::new();
    }

    let mut found = client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await;
    let of_topic = |partitions: &[(TopicPartition, OffsetSpec)]| {
        let all: Option<Vec<_>> =
            partitions.iter().map(|(partition, _)| found.remove(partition)?.ok()).collect();
        Some((partitions[0].0.topic.to_string(), all?))
    };
    wanted.chunk_by(|(one, _), (other, _)| one.topic == other.topic).filter_map(of_topic).collect_map()
}
