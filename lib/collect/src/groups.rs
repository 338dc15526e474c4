//! Requests that observe groups, and that add the facts which only some findings need.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use kr_health::{GroupEvidence, GroupObservation, MARKERS_MAX, NextRecord, Quotas, Since, stays_blocked};
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{NodeId, Offset};

use super::nodes::config_values;
use kr_client::Client;
use kr_client::Error;
use kr_client::admin::{
    ActiveProducer, Bounds, ConfigTarget, ConsumedPartitions, GroupDescription, OffsetSpec, Position,
    Positions, RecordTimes, TopicPartition, TransactionFilter,
};
use kr_client::cluster_view::Topic;

/// Size that a fetch is expected to return for one partition before any size is known: one large batch.
const FIRST_RECORD_BYTES: usize = 256 * 1024;

/// Age of an unread record from which it is compared with the retention of its topic.
const OLD_AFTER_MS: i64 = 15_000;

/// Time by which the clock of a producer may be ahead.
const CLOCK_SKEW_MS: i64 = 60_000;

/// Description of a group with its positions, which may be unavailable on their own.
pub type GroupPositions = (GroupDescription, Result<Positions, Error>);

/// Limits for reading the first unread records of groups.
#[derive(Clone, Copy, Debug)]
pub struct RecordLookup {
    /// Maximum number of fetches per leader. A fetch returns only one position per partition.
    pub rounds: usize,
    /// Number of fetched bytes after which no further fetch starts.
    pub bytes: usize,
}

/// Describes groups and reads their positions, with one round of requests for all. Leaders that are `silent` are
/// not asked, so the bounds of their logs are unknown.
pub async fn group_positions(
    client: &Client,
    names: &[String],
    silent: &BTreeSet<NodeId>,
) -> Result<BTreeMap<String, Result<GroupPositions, Error>>, Error> {
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }

    let (groups, consumed) = client.describe_consumers(names).await?;
    let has_silent_leader = |partition: &TopicPartition| {
        let leader = client.view().leader(&partition.topic, partition.partition);
        leader.is_some_and(|(leader, _)| silent.contains(&leader))
    };

    // Each group starts with the positions that lack bounds, or with its error.
    let mut positions: BTreeMap<String, Result<Positions, Error>> = BTreeMap::new();
    let mut to_ask = BTreeMap::new();
    for (name, consumed) in consumed {
        match consumed {
            Ok(consumed) => {
                let (unreachable, reachable): (ConsumedPartitions, ConsumedPartitions) =
                    consumed.into_iter().partition(|(partition, _)| has_silent_leader(partition));
                to_ask.insert(name.clone(), reachable);
                positions.insert(name, Ok(without_bounds(unreachable)));
            }
            Err(error) => drop(positions.insert(name, Err(error))),
        }
    }

    let mut answers = client.positions(to_ask, Bounds::OfUnread).await;
    let mut described = BTreeMap::new();
    for (name, description) in groups {
        let mut of_group = positions.remove(&name).unwrap_or_else(|| Ok(Positions::new()));
        if let Ok(of_group) = &mut of_group {
            of_group.extend(answers.remove(&name).unwrap_or_default());
        }
        described.insert(name, description.map(|description| (description, of_group)));
    }

    confirm_overtaken_offsets(client, &mut described).await;
    Ok(described)
}

/// Reads committed offsets again if they are before the start of their log. Applications such as Kafka Streams delete
/// records right after committing them, and both can happen between the reads of the offsets and of the bounds.
async fn confirm_overtaken_offsets(
    client: &Client,
    described: &mut BTreeMap<String, Result<GroupPositions, Error>>,
) {
    let mut overtaken = BTreeMap::new();
    for (group, positions) in described.values().flatten() {
        let mut positions = positions.iter().flat_map(Positions::values);
        if !group.members.is_empty() && positions.any(|position| position.offset() < position.next_offset()) {
            overtaken.insert(group.id.clone(), group.group_type);
        }
    }
    if overtaken.is_empty() {
        return;
    }

    for (name, offsets) in client.offsets_of_groups(&overtaken).await {
        let (Ok(offsets), Some(Ok((_, Ok(positions))))) = (offsets, described.get_mut(&name)) else {
            continue;
        };
        for (partition, newer) in offsets {
            if let Some(Position { committed: Some(committed), log }) = positions.get_mut(&partition)
                && let Some(end) = log.end
                && Some(committed.offset) < log.start
            {
                // The newer offset may also have passed the end that was read.
                committed.offset = newer.offset.min(end);
            }
        }
    }
}

/// Returns positions that have only their committed offsets.
fn without_bounds(consumed: ConsumedPartitions) -> Positions {
    let position = |committed| Position { committed, ..Position::default() };
    consumed.into_iter().map(|(partition, committed)| (partition, position(committed))).collect_map()
}

/// First offset of each partition since some time; `None` if nothing was written.
pub(super) type FirstOffsets = BTreeMap<TopicPartition, Option<Offset>>;

/// Looks up the first offset since each time in its partitions. A partition is left out if its lookup fails, or ends at a
/// record from the future, which hides all later ones.
pub(super) async fn first_offsets_since(
    client: &Client,
    lookups: &BTreeMap<i64, BTreeSet<TopicPartition>>,
) -> BTreeMap<i64, FirstOffsets> {
    let future_ms = Timestamp::now().as_millisecond() + CLOCK_SKEW_MS;
    let mut by_time = BTreeMap::new();
    for (&since_ms, partitions) in lookups {
        let offsets: &mut FirstOffsets = by_time.entry(since_ms).or_default();
        if partitions.is_empty() {
            continue;
        }

        let wanted: Vec<_> =
            partitions.iter().map(|partition| (partition.clone(), OffsetSpec::Timestamp(since_ms))).collect();
        for (partition, found) in client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await {
            if let Ok(found) = found
                && found.timestamp_ms < Some(future_ms)
            {
                offsets.insert(partition, found.offset);
            }
        }
    }
    by_time
}

/// Reads the first unread record of partitions with lag, for its timestamp and to recognize transaction markers.
/// Stores the results in the observations. Records that they already have are not read again.
pub async fn read_next_records(
    client: &Client,
    observations: &mut [&mut GroupObservation],
    lookup: RecordLookup,
) {
    let mut wanted = wanted_records(observations);
    let open_from = open_transaction_starts(observations.iter().flat_map(|seen| &seen.positions));

    // A caller may stop waiting, so each fetch counts as failed until it is answered.
    set_failed_fetches(observations, &wanted, true);

    let mut bytes_left = lookup.bytes;
    let mut largest_bytes = None;
    for _ in 0..lookup.rounds {
        if wanted.is_empty() || bytes_left == 0 {
            break;
        }

        // A round reads as many partitions as the remaining bytes probably allow, but at least one.
        let bytes_per_partition = largest_bytes.unwrap_or(FIRST_RECORD_BYTES).max(1);
        let round = offsets_of_round(&wanted, (bytes_left / bytes_per_partition).max(1));

        let found = first_records(client, &round, &open_from).await;
        for record in found.values().flatten().flatten() {
            bytes_left = bytes_left.saturating_sub(record.fetched_bytes);
            largest_bytes = largest_bytes.max(Some(record.fetched_bytes));
        }

        // One record serves all groups that are at its offset.
        for record in wanted.extract_if(.., |record| round.get(&record.partition) == Some(&record.offset)) {
            // A denial matters only if the verdict depends on the record.
            if record.may_be_markers {
                client.note_denials("timestamps of records", found.get(&record.partition));
            }
            store_next_record(observations[record.observation], record.partition, &found);
        }
    }

    // The limits left no room for these.
    set_failed_fetches(observations, &wanted, false);
}

fn set_failed_fetches(
    observations: &mut [&mut GroupObservation],
    records: &[WantedRecord],
    has_failed: bool,
) {
    for record in records {
        if let Some(times) = observations[record.observation].times.partitions.get_mut(&record.partition) {
            times.has_failed_fetch = has_failed;
        }
    }
}

/// Returns true for each partition in which a record follows the position of a group, and false if only transaction markers
/// and aborted records do. Partitions with unknown bounds are left out.
pub async fn has_unread_records(
    client: &Client,
    positions: &Positions,
) -> BTreeMap<TopicPartition, Result<bool, Error>> {
    let mut offsets = BTreeMap::new();
    for (partition, position) in positions {
        if let Some(next) = position.next_offset().or(position.log.start)
            && position.log.stable_end.is_some()
            && Some(next) < position.log.end
        {
            offsets.insert(partition.clone(), next);
        }
    }

    let found = first_records(client, &offsets, &open_transaction_starts(positions.iter())).await;
    found
        .into_iter()
        .map(|(partition, first)| (partition, first.map(|record| record.is_some())))
        .collect_map()
}

/// Returns the last stable offset of each partition that has an open transaction.
fn open_transaction_starts<'a>(
    positions: impl Iterator<Item = (&'a TopicPartition, &'a Position)>,
) -> BTreeMap<TopicPartition, Offset> {
    positions
        .filter(|(_, position)| position.log.stable_end < position.log.end)
        .filter_map(|(partition, position)| Some((partition.clone(), position.log.stable_end?)))
        .collect_map()
}

/// Returns the first wanted offset of each partition, for at most this number of partitions.
fn offsets_of_round(wanted: &[WantedRecord], partitions_max: usize) -> BTreeMap<TopicPartition, Offset> {
    let mut offsets = BTreeMap::new();
    for record in wanted {
        if offsets.len() < partitions_max {
            offsets.entry(record.partition.clone()).or_insert(record.offset);
        }
    }
    offsets
}

/// Stores the result for a partition in an observation. After any error but a denial, its record stays unknown.
fn store_next_record(seen: &mut GroupObservation, partition: TopicPartition, found: &RecordTimes) {
    let next = match found.get(&partition) {
        Some(Ok(Some(record))) => NextRecord::Found(*record),
        Some(Ok(None)) => NextRecord::Missing,
        Some(Err(error)) if error.required_right().is_some() => {
            NextRecord::Denied { at_ms: seen.at_ms, reason: error.to_string() }
        }
        Some(Err(_)) | None => return,
    };
    seen.times.partitions.entry(partition).or_default().set_next(next);
}

/// Finds the first record from each offset that was not aborted. `open_from` has the starts of open transactions.
async fn first_records(
    client: &Client,
    offsets: &BTreeMap<TopicPartition, Offset>,
    open_from: &BTreeMap<TopicPartition, Offset>,
) -> RecordTimes {
    let mut found = client.find_record_times(offsets, IsolationLevel::ReadCommitted).await;

    let at_end = offsets.iter().filter(|(partition, _)| !matches!(found.get(partition), Some(Ok(Some(_)))));
    let undecided = at_end
        .filter_map(|(partition, offset)| Some((partition.clone(), *offset.max(open_from.get(partition)?))))
        .collect_map();
    if !undecided.is_empty() {
        found.extend(client.find_record_times(&undecided, IsolationLevel::ReadUncommitted).await);
    }
    found
}

/// Adds what explains the observations: the partitions of the subscribed topics, the reasons for unknown ends, the
/// producers that block a group, retention and quotas.
pub async fn add_group_facts(client: &Client, cases: &mut [GroupEvidence]) {
    let topics = topics_with_unknown_ends(client, cases).await;
    let open_transactions =
        blocking_producers(client, cases.iter().flat_map(blocked_partitions).collect()).await;
    let (retention_ms, quotas, transactional_ids) = tokio::join!(
        retention_ms(client, cases),
        quotas(client, cases),
        transactional_ids(client, &open_transactions)
    );

    // The facts were requested once for all groups. Each group gets those that concern it.
    for case in cases {
        let old_topics = topics_with_old_records(case).into_iter();
        case.retention_ms =
            old_topics.filter_map(|topic| Some((topic.clone(), *retention_ms.get(&topic)?))).collect_map();
        if may_be_limited(case) {
            case.quotas.clone_from(&quotas);
            let leader =
                |at: &TopicPartition| Some((at.clone(), client.view().leader(&at.topic, at.partition)?.0));
            case.leaders = case.second.positions.keys().filter_map(leader).collect_map();
        }
        case.subscribed = subscribed(&case.second);
        case.unreadable = partitions_without_end(case)
            .into_iter()
            .filter_map(|partition| Some((partition.clone(), why_unreadable(&partition, &topics)?)))
            .collect_map();
        set_open_transactions(case, &open_transactions);
        if !case.open.is_empty() {
            case.transactional_ids.clone_from(&transactional_ids);
        }
    }
}

/// Reads the producers that block these groups, so that a later read shows whether they write.
pub(super) async fn follow_producers(client: &Client, cases: &mut [&mut GroupEvidence]) {
    let blocked = cases.iter().flat_map(|case| blocked_partitions(case)).collect();
    let open_transactions = blocking_producers(client, blocked).await;
    for case in cases {
        set_open_transactions(case, &open_transactions);
    }
}

fn set_open_transactions(case: &mut GroupEvidence, all: &BTreeMap<TopicPartition, Vec<ActiveProducer>>) {
    case.open = blocked_partitions(case)
        .into_iter()
        .filter_map(|partition| Some((partition.clone(), all.get(&partition)?.clone())))
        .collect_map();
    case.follow_writes();
}

/// Returns the partitions of a group whose log end offset is unknown.
fn partitions_without_end(case: &GroupEvidence) -> Vec<TopicPartition> {
    let unknown = case.second.positions.iter().filter(|(_, position)| position.log.end.is_none());
    unknown.map(|(partition, _)| partition.clone()).collect()
}

/// Describes the topics in which a log end offset is unknown.
async fn topics_with_unknown_ends(client: &Client, cases: &[GroupEvidence]) -> Result<Topics, Error> {
    let partitions: Vec<TopicPartition> = cases.iter().flat_map(partitions_without_end).collect();
    let names: BTreeSet<&str> = partitions.iter().map(|partition| &*partition.topic).collect();
    if names.is_empty() {
        return Ok(Topics::new());
    }
    client.describe_topics(&Vec::from_iter(names)).await.map(Topics::from_iter)
}

/// Returns the partitions in which an open transaction keeps blocking a group.
fn blocked_partitions(case: &GroupEvidence) -> Vec<TopicPartition> {
    let is_blocked = |partition: &&TopicPartition| !case.is_provisional && stays_blocked(case, partition);
    case.second.positions.keys().filter(is_blocked).cloned().collect()
}

/// Returns the producers with an open transaction in each blocked partition.
async fn blocking_producers(
    client: &Client,
    blocked: BTreeSet<TopicPartition>,
) -> BTreeMap<TopicPartition, Vec<ActiveProducer>> {
    let mut blocking = BTreeMap::new();
    for (partition, producers) in client.describe_producers(&blocked, None).await {
        let mut producers = producers.unwrap_or_default();
        producers.retain(|producer| producer.transaction_start.is_some());
        blocking.insert(partition, producers);
    }
    blocking
}

fn topics_with_old_records(case: &GroupEvidence) -> BTreeSet<String> {
    let is_old = |since: Since| !case.is_provisional && case.second.at_ms - since.at_ms >= OLD_AFTER_MS;
    let old = case.second.times.partitions.iter().filter(|(_, times)| times.unread.is_some_and(is_old));
    old.map(|(partition, _)| partition.topic.to_string()).collect()
}

/// Returns `retention.ms` of the topics in which records have waited for a while, if they delete by age.
async fn retention_ms(client: &Client, cases: &[GroupEvidence]) -> BTreeMap<String, i64> {
    let topics: BTreeSet<String> = cases.iter().flat_map(topics_with_old_records).collect();
    let targets = topics.into_iter().map(ConfigTarget::Topic);
    let configs = config_values(client, targets, &["retention.ms", "cleanup.policy"]).await;

    let retention = |(topic, values): (String, BTreeMap<String, String>)| {
        let ms = values.get("retention.ms")?.parse().ok().filter(|ms| *ms >= 0)?;
        values.get("cleanup.policy")?.contains("delete").then_some((topic, ms))
    };
    configs.into_iter().filter_map(retention).collect_map()
}

fn may_be_limited(case: &GroupEvidence) -> bool {
    !case.second.group.members.is_empty() && !topics_with_old_records(case).is_empty()
}

/// Returns the quotas if one may hold a group back, and if this user may read them.
async fn quotas(client: &Client, cases: &[GroupEvidence]) -> Option<Arc<Quotas>> {
    if !cases.iter().any(may_be_limited) {
        return None;
    }
    client.list_quotas().await.ok().map(Arc::new)
}

/// Returns the transactional ids of these producers, by producer id. Those that cannot be read are left out.
async fn transactional_ids(
    client: &Client,
    open: &BTreeMap<TopicPartition, Vec<ActiveProducer>>,
) -> BTreeMap<i64, String> {
    let producer_ids: Vec<i64> = open.values().flatten().map(|producer| producer.id).collect();
    if producer_ids.is_empty() {
        return BTreeMap::new();
    }

    let filter = TransactionFilter { producer_ids, states: vec!["Ongoing".to_owned()], longer_than_ms: None };
    let listed = client.list_transactions(&filter).await.unwrap_or_default();
    listed.transactions.into_iter().map(|listing| (listing.producer_id, listing.id)).collect_map()
}

/// Topics by name, or the reason why they cannot be described.
type Topics = BTreeMap<String, Result<Topic, Error>>;

/// Returns the reason why only this client cannot read a partition. `None` if no client can.
fn why_unreadable(partition: &TopicPartition, topics: &Result<Topics, Error>) -> Option<String> {
    let topics = match topics {
        Ok(topics) => topics,
        Err(error) => return Some(error.with_causes()),
    };
    match topics.get(&*partition.topic)? {
        Ok(topic) => {
            let leader = topic.partition(partition.partition)?.leader?;
            Some(format!("its leader, broker {leader}, has not reported the end offset"))
        }
        Err(error) => error.unknown_resource().is_none().then(|| error.with_causes()),
    }
}

/// Returns the partitions of the topics to which members subscribe. The positions contain all of them.
fn subscribed(seen: &GroupObservation) -> BTreeMap<String, Vec<TopicPartition>> {
    let names = seen.group.members.iter().flat_map(|member| member.topics.iter().flatten());
    let mut topics: BTreeMap<String, Vec<TopicPartition>> =
        names.map(|name| (name.clone(), Vec::new())).collect_map();
    for partition in seen.positions.keys() {
        if let Some(partitions) = topics.get_mut(&*partition.topic) {
            partitions.push(partition.clone());
        }
    }
    topics
}

/// First unread record of a group in a partition.
#[derive(Debug)]
struct WantedRecord {
    /// Index of the group's observation.
    observation: usize,
    partition: TopicPartition,
    offset: Offset,
    /// True if the group has not moved in this partition since an earlier observation.
    is_stalled: bool,
    /// True if the lag is small and does not move, so that the verdict depends on this record.
    may_be_markers: bool,
}

/// Returns the records to read, most important first: those that decide a verdict, then those of stalled partitions,
/// then the partitions with the most lag of each group in turn.
fn wanted_records(observations: &[&mut GroupObservation]) -> Vec<WantedRecord> {
    let mut wanted = Vec::new();
    for (observation, seen) in observations.iter().enumerate() {
        wanted.extend(wanted_by_group(observation, seen).into_iter().enumerate());
    }

    wanted.sort_by_key(|(rank_in_group, record)| {
        (Reverse(record.may_be_markers), Reverse(record.is_stalled), *rank_in_group)
    });
    wanted.into_iter().map(|(_, record)| record).collect()
}

/// Returns the records that the observation with this index still lacks, in the order of decreasing lag.
fn wanted_by_group(observation: usize, seen: &GroupObservation) -> Vec<WantedRecord> {
    let mut lagging: Vec<_> =
        seen.positions.iter().filter(|(_, position)| position.lag() > Some(0)).collect();
    lagging.sort_by_key(|(_, position)| Reverse(position.lag()));

    let mut wanted = Vec::new();
    for (partition, position) in lagging {
        let Some(times) = seen.times.partitions.get(partition) else { continue };
        if !times.needs_next_record(seen.at_ms) || position.log.end.is_none() {
            continue;
        }
        let Some(offset) = position.next_offset() else { continue };

        let is_stalled = times.committed.at_ms < seen.at_ms;
        let may_be_markers = is_stalled && position.lag() <= Some(MARKERS_MAX);
        let partition = partition.clone();
        wanted.push(WantedRecord { observation, partition, offset, is_stalled, may_be_markers });
    }

    // A partition with neither a member nor a committed offset counts as stalled.
    for (partition, offset) in seen.orphaned() {
        if seen.times.partitions.get(partition).is_some_and(|times| times.next.is_none()) {
            let partition = partition.clone();
            wanted.push(WantedRecord {
                observation,
                partition,
                offset,
                is_stalled: true,
                may_be_markers: false,
            });
        }
    }
    wanted
}
