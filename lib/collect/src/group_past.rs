//! Reads the commits and members of groups from `__consumer_offsets`. Only there does Kafka keep their times. Consumers that
//! crash are members only for moments, which a few observations miss.
//!
//! The result only adds evidence. Without it, a group is judged by its observations, so failures are not reported.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use kr_client::admin::{GroupType, OffsetSpec, TopicPartition};
use kr_client::{Client, Consumer, ConsumerOptions, OffsetRange, RecordRef};
use kr_health::{GroupChange, GroupEvidence, GroupObservation, GroupPast};
use kr_kafka::coordinator::partition_for;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_wire::fetch::IsolationLevel;
use kr_wire::group_records::GroupRecord;
use kr_wire::ids::Offset;
use tokio::time::timeout;

/// Maximum time to locate the records, and to read them.
const WAIT: Duration = Duration::from_millis(1_500);

/// Past of groups by id.
pub(super) type Pasts = BTreeMap<String, GroupPast>;

/// Part of `__consumer_offsets` to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PastDepth {
    /// As much as is needed to find the last commits of a group.
    Long,
    /// Only what a crash loop covers, for a group whose past is read repeatedly.
    Recent,
}

impl PastDepth {
    /// Returns the maximum number of records to read.
    fn records_max(self) -> usize {
        match self {
            Self::Long => 50_000,
            Self::Recent => 2_000,
        }
    }
}

/// Adds their past to groups. Returns false if that fails.
pub async fn add_group_pasts(client: &Client, cases: Vec<&mut GroupEvidence>, depth: PastDepth) -> bool {
    let observations = cases.iter().map(|case| &case.second).collect();
    let Some(ranges) = PastRanges::locate(client, observations, depth).await else { return false };
    let Some(pasts) = ranges.read(client).await else { return false };
    apply_pasts(cases, &pasts);
    true
}

pub(super) fn apply_pasts<'a>(cases: impl IntoIterator<Item = &'a mut GroupEvidence>, pasts: &Pasts) {
    for case in cases {
        if let Some(past) = pasts.get(&case.second.group.id) {
            case.add_past(past);
        }
    }
}

/// Parts of `__consumer_offsets` with the recent changes of some groups.
#[derive(Default)]
pub(super) struct PastRanges {
    since_ms: i64,
    records_max: usize,
    partitions: Vec<PastRange>,
}

struct PastRange {
    partition: TopicPartition,
    offsets: Range<Offset>,
    groups: Vec<String>,
}

impl PastRanges {
    /// Looks up the offsets for these groups.
    pub(super) async fn locate(
        client: &Client,
        observations: Vec<&GroupObservation>,
        depth: PastDepth,
    ) -> Option<Self> {
        // Share groups store their progress elsewhere.
        let observations =
            Vec::from_iter(observations.into_iter().filter(|seen| seen.group.group_type != GroupType::Share));
        let Some(now_ms) = observations.iter().map(|seen| seen.at_ms).max() else {
            return Some(Self::default());
        };
        let since_ms = if depth == PastDepth::Long { 0 } else { (now_ms - GroupPast::SPAN_MS).max(0) };
        let ids = observations.iter().map(|seen| seen.group.id.clone()).collect();

        let partitions =
            timeout(client.patience(WAIT), Box::pin(locate(client, ids, since_ms))).await.ok()??;
        Some(Self { since_ms, records_max: depth.records_max(), partitions })
    }

    /// Leaves out the groups that do not need their past.
    pub(super) fn retain(&mut self, cases: &[GroupEvidence]) {
        let needed: BTreeSet<&String> =
            cases.iter().filter(|case| case.needs_past()).map(|case| &case.second.group.id).collect();
        for range in &mut self.partitions {
            range.groups.retain(|id| needed.contains(id));
        }
        self.partitions.retain(|range| !range.groups.is_empty());
    }

    /// Reads the newest records of each partition.
    pub(super) async fn read(self, client: &Client) -> Option<Pasts> {
        let Some(share) = self.records_max.checked_div(self.partitions.len()) else {
            return Some(Pasts::new());
        };
        let reading = Box::pin(self.read_newest(client, i64::try_from(share).ok()?));
        timeout(client.patience(WAIT), reading).await.ok()?
    }

    async fn read_newest(self, client: &Client, share: i64) -> Option<Pasts> {
        let empty = GroupPast { since_ms: self.since_ms, changes: Vec::new() };
        let mut pasts = Pasts::new();
        let mut ranges = Vec::new();
        // The past of these groups begins with the first record that is read.
        let mut shortened = BTreeMap::new();
        for PastRange { partition, offsets, groups } in self.partitions {
            pasts.extend(groups.iter().map(|id| (id.clone(), empty.clone())));
            let from = offsets.start.max(Offset(offsets.end.0 - share));
            if offsets.start < from {
                shortened.insert(partition.partition, groups);
            }
            ranges.push(OffsetRange { topic_partition: partition, from, until: Some(offsets.end) });
        }

        let isolation = IsolationLevel::ReadUncommitted;
        let mut consumer = Consumer::new(client, ConsumerOptions { isolation, ..ConsumerOptions::default() });
        consumer.assign(ranges);
        while let Some(chunk) = consumer.next().await.ok()? {
            for batch in &chunk.batches {
                for record in batch.open().ok()?.records() {
                    let record = record.ok()?;
                    let at_ms = record.timestamp_ms?;
                    for id in shortened.remove(&record.partition).unwrap_or_default() {
                        pasts.get_mut(&id)?.since_ms = at_ms;
                    }
                    if let Some((group, change)) = change(&record)
                        && let Some(past) = pasts.get_mut(&group)
                    {
                        past.add(at_ms, change);
                    }
                }
            }
        }
        Some(pasts)
    }
}

/// Returns the partitions of these groups that have records since a time.
async fn locate(client: &Client, ids: Vec<String>, since_ms: i64) -> Option<Vec<PastRange>> {
    let count = partition_count(client).await?;
    let mut groups: BTreeMap<TopicPartition, Vec<String>> = BTreeMap::new();
    for id in ids {
        groups.entry(TopicPartition::new(CONSUMER_OFFSETS, partition_for(&id, count))).or_default().push(id);
    }

    let (starts, ends) = tokio::join!(
        offsets(client, groups.keys(), OffsetSpec::Timestamp(since_ms)),
        offsets(client, groups.keys(), OffsetSpec::Latest)
    );
    let range = |(partition, groups)| {
        let offsets = *starts.get(&partition)?..*ends.get(&partition)?;
        (!offsets.is_empty()).then_some(PastRange { partition, offsets, groups })
    };
    Some(groups.into_iter().filter_map(range).collect())
}

/// Returns the number of partitions of `__consumer_offsets`.
async fn partition_count(client: &Client) -> Option<i32> {
    let known = client.view().topic(CONSUMER_OFFSETS).map(|topic| topic.partitions.len());
    let count = match known {
        Some(count) => count,
        None => {
            let (_, topic) = client.describe_topics(&[CONSUMER_OFFSETS]).await.ok()?.into_iter().next()?;
            topic.ok()?.partitions.len()
        }
    };
    i32::try_from(count).ok().filter(|count| *count > 0)
}

/// Returns the offsets that exist and could be read.
async fn offsets(
    client: &Client,
    partitions: impl Iterator<Item = &TopicPartition>,
    position: OffsetSpec,
) -> BTreeMap<TopicPartition, Offset> {
    let wanted: Vec<_> = partitions.map(|partition| (partition.clone(), position)).collect();
    let found = client.offsets_now(&wanted, IsolationLevel::ReadUncommitted).await;
    let mut offsets = BTreeMap::new();
    offsets.extend(found.into_iter().filter_map(|(partition, found)| Some((partition, found.ok()?.offset?))));
    offsets
}

/// Returns the group and the change that a record describes, if it is about members, commits or its deletion.
fn change(record: &RecordRef<'_>) -> Option<(String, GroupChange)> {
    let (member, exists) = match GroupRecord::decode(record.key?, record.value).ok()?? {
        GroupRecord::OffsetCommit(key, Some(value)) => {
            let partition = TopicPartition::new(key.topic.as_str(), key.partition);
            return Some((key.group, GroupChange::Committed(partition, value.offset)));
        }
        GroupRecord::GroupMetadata(key, Some(value)) => {
            let ids = value.members.into_iter().map(|member| member.member_id);
            return Some((key.group_id, GroupChange::Members(ids.collect())));
        }
        GroupRecord::GroupMetadata(key, None) => return Some((key.group_id, GroupChange::Deleted)),
        GroupRecord::ConsumerGroupMetadata(key, None) | GroupRecord::StreamsGroupMetadata(key, None) => {
            return Some((key.group_id, GroupChange::Deleted));
        }
        GroupRecord::ConsumerGroupMemberMetadata(key, value) => (key, value.is_some()),
        GroupRecord::StreamsGroupMemberMetadata(key, value) => (key, value.is_some()),
        _ => return None,
    };
    let change = if exists { GroupChange::Joined } else { GroupChange::Left };
    Some((member.group_id, change(member.member_id)))
}
