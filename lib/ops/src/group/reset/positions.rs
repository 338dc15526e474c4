//! Resolves the target of a reset to a requested position for each partition of each group.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_client::admin::{CommittedOffset, FoundOffset, GroupType, OffsetSpec, Offsets, TopicPartition};
use kr_client::{Attempt, Client, Error, ErrorCode};
use kr_maps::CollectMap;
use kr_wire::ids::Offset;

use super::changes::{self, RequestedPositions};
use super::plan::RequestedPosition;
use crate::error::{Kind, OpsError};
use crate::group::changeable::ChangeableGroup;
use crate::group::topics::{self, TopicChoice};
use crate::report::{Failure, successes};
use crate::topic::measure;

/// New position of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Target {
    /// First record.
    Earliest,
    /// End of the log.
    Latest,
    /// Current position of the group.
    Current,
    /// This offset.
    Offset(i64),
    /// Committed offset plus this number, which may be negative.
    Shift(i64),
    /// Offset of the next record plus this positive number.
    Skip(i64),
    /// First record with at least this timestamp, in milliseconds since 1970.
    Timestamp(i64),
    /// Like [`Target::Timestamp`], but a transaction marker also matches, as in Kafka's tool.
    BrokerTimestamp(i64),
    /// Position of another group.
    Group(String),
    /// Offsets from a file; `-` is standard input.
    File(PathBuf),
}

impl Target {
    /// Returns true if the position depends on the committed offset.
    pub fn is_relative(&self) -> bool {
        matches!(self, Self::Current | Self::Shift(_) | Self::Skip(_))
    }
}

/// Offsets by group (`None` if the file contains no groups) and partition.
pub type FileOffsets = BTreeMap<Option<String>, Offsets>;

/// Maximum number of groups that a message lists.
pub const GROUPS_NAMED: usize = 5;

/// Source of the new positions.
pub enum Source {
    /// Position that applies to all partitions.
    Position(Target),
    /// Offsets of another group.
    Group(OtherGroup),
    /// Offsets in a file.
    File(FileOffsets),
}

/// Group whose offsets are copied.
pub struct OtherGroup {
    /// Type of the group.
    pub group_type: GroupType,
    /// Committed offsets, or the start offsets of a share group.
    pub offsets: Offsets,
}

impl Source {
    /// Returns an error if `--topic` selects nothing among the offsets to copy.
    pub fn check_choices(&self, choices: &[TopicChoice]) -> Result<(), OpsError> {
        match self {
            Self::Position(_) => Ok(()),
            Self::Group(other) => topics::check_choices(choices, other.offsets.keys(), "the other group"),
            Self::File(file) => {
                topics::check_choices(choices, file.values().flat_map(BTreeMap::keys), "the file")
            }
        }
    }

    /// Returns the topics in which every selected group would get offsets. It is empty if each group has its own: with
    /// `--all-topics`, and for a file that names the groups.
    pub fn common_topics<'a>(&'a self, choices: &'a [TopicChoice]) -> BTreeSet<&'a str> {
        let copied = match self {
            Self::Position(_) => None,
            Self::Group(other) => Some(&other.offsets),
            Self::File(file) if !file.contains_key(&None) => return BTreeSet::new(),
            Self::File(file) => file.get(&None),
        };
        if choices.is_empty() {
            return copied.into_iter().flat_map(Offsets::keys).map(|partition| &*partition.topic).collect();
        }
        choices.iter().map(|choice| choice.topic.as_str()).collect()
    }
}

/// Returns the source of the positions. For another group, it reads the offsets of that group.
pub async fn source(client: &Client, target: Target, file: Option<FileOffsets>) -> Result<Source, OpsError> {
    if let Some(file) = file {
        return Ok(Source::File(file));
    }
    match target {
        Target::Group(other) => offsets_of_other(client, &other).await.map(Source::Group),
        position => Ok(Source::Position(position)),
    }
}

/// Returns the offsets of another group to copy.
pub async fn offsets_of_other(client: &Client, other: &str) -> Result<OtherGroup, OpsError> {
    let group = client.describe_group(other).await?;
    let group_type = group.group_type;
    let existing = ChangeableGroup { group_type, state: Some(group.state.clone()) };
    client.check_subscriptions(&BTreeMap::from([(other.to_owned(), Ok(group))])).await?;

    let standing = BTreeMap::from([(other.to_owned(), existing)]);
    let (mut offsets, failures) = changes::offsets_of(client, &standing).await;
    if let Some(failure) = failures.into_iter().next() {
        return Err(OpsError::new(failure.kind, failure.message));
    }
    let offsets = offsets.remove(other).unwrap_or_default();
    if offsets.is_empty() {
        return Err(OpsError::new(Kind::Failed, format!("group \"{other}\" has no offsets")));
    }
    Ok(OtherGroup { group_type, offsets })
}

/// Partitions of a group that get a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetScope {
    /// Those of the chosen topics.
    Choices,
    /// Those in which it has offsets, as in Kafka's script.
    CommittedPartitions,
    /// All partitions of the topics in which it has offsets, if the position means the same in each.
    CommittedTopics,
}

/// Combines the requested positions with the committed offsets of each group.
pub async fn requested_positions(
    client: &Client,
    source: &Source,
    choices: &[TopicChoice],
    scope: ResetScope,
    groups: BTreeMap<String, ChangeableGroup>,
) -> Result<(BTreeMap<String, RequestedPositions>, Vec<Failure>), OpsError> {
    let ((mut offsets, mut failures), resolved) =
        tokio::join!(changes::offsets_of(client, &groups), topics::resolve(client, choices));
    let (chosen_partitions, missing_partitions) = resolved?;
    let all_topics = scope != ResetScope::Choices;
    let mut has_all_choices = missing_partitions.is_empty();
    failures.extend(missing_partitions);

    // Positions are looked up once for all groups.
    let mut shared_positions = BTreeMap::new();
    let mut own_partitions = BTreeMap::new();
    if let Source::Position(target) = source {
        let mut partitions = chosen_partitions;
        if all_topics {
            own_partitions = all_partitions(client, target, &groups, &offsets, &mut failures).await;
            if scope == ResetScope::CommittedTopics
                && !target.is_relative()
                && !matches!(target, Target::Offset(_))
            {
                add_other_partitions(client, &mut own_partitions).await?;
            }
            offsets.retain(|group, _| own_partitions.contains_key(group));
            partitions.extend(own_partitions.values().flatten().cloned());
        }
        let (positions, failed_lookups) = positions_in(client, target, &partitions).await;
        has_all_choices &= failed_lookups.is_empty();
        failures.extend(failed_lookups);
        shared_positions = positions;
    }

    let mut wanted = BTreeMap::new();
    for (group, offsets) in offsets {
        let Some(standing) = groups.get(&group).cloned() else { continue };
        let positions = match source {
            Source::Position(_) if all_topics && standing.state.is_none() && offsets.is_empty() => {
                let error =
                    Error::broker(Attempt::on_group("find", &group), ErrorCode::GROUP_ID_NOT_FOUND, None);
                failures.push(Failure::of(group, &error));
                continue;
            }
            Source::Position(_) if all_topics => own_partitions[&group]
                .iter()
                .filter_map(|partition| Some((partition.clone(), *shared_positions.get(partition)?)))
                .collect_map(),
            Source::Position(_) => shared_positions.clone(),
            Source::Group(other) => {
                let copied = other
                    .offsets
                    .iter()
                    .map(|(partition, committed)| (partition.clone(), committed.offset.0));
                chosen(copied, choices)
            }
            Source::File(file) => {
                let listed = listed_for(file, &group);
                chosen(listed.map(|(partition, saved)| (partition.clone(), saved.offset.0)), choices)
            }
        };
        let is_complete = match source {
            Source::Position(_) if all_topics => positions.len() == own_partitions[&group].len(),
            _ => has_all_choices,
        };
        wanted.insert(group, RequestedPositions { standing, positions, is_complete, offsets });
    }
    Ok((wanted, failures))
}

/// Returns the partitions in which each group has offsets, and those that a share group has never read, unless the target
/// is relative to an offset. A group that cannot be read is among the failures.
async fn all_partitions(
    client: &Client,
    target: &Target,
    groups: &BTreeMap<String, ChangeableGroup>,
    offsets: &BTreeMap<String, Offsets>,
    failures: &mut Vec<Failure>,
) -> BTreeMap<String, Vec<TopicPartition>> {
    let mut all: BTreeMap<String, Vec<TopicPartition>> =
        offsets.iter().map(|(id, offsets)| (id.clone(), offsets.keys().cloned().collect())).collect_map();
    if !target.is_relative() {
        let is_share = |id: &String| groups.get(id).is_some_and(|group| group.group_type == GroupType::Share);
        let sharing: Vec<String> = all.keys().filter(|id| is_share(id)).cloned().collect();
        all.retain(|id, _| !is_share(id));
        for (id, partitions) in successes(client.share_partitions_of(&sharing).await, failures) {
            all.insert(id, partitions.into_keys().collect());
        }
    }
    all
}

/// Adds the partitions without a committed offset to each group that has offsets in their topic.
async fn add_other_partitions(
    client: &Client,
    by_group: &mut BTreeMap<String, Vec<TopicPartition>>,
) -> Result<(), OpsError> {
    let names: BTreeSet<String> =
        by_group.values().flatten().map(|partition| partition.topic.to_string()).collect();
    let described = client.describe_topics(&Vec::from_iter(names.iter().map(String::as_str))).await?;
    // The partitions of a topic that cannot be read fail when their logs are looked up.
    let topics = described.into_iter().filter_map(|(name, topic)| Some((name, topic.ok()?))).collect_map();

    for partitions in by_group.values_mut() {
        let own_topics = BTreeSet::from_iter(partitions.iter().map(|partition| &*partition.topic));
        let of_topics = measure::all_partitions(own_topics.into_iter().filter_map(|name| topics.get(name)));
        let all = BTreeSet::from_iter(partitions.drain(..).chain(of_topics));
        *partitions = all.into_iter().collect();
    }
    Ok(())
}

/// Returns the offsets of a group in a file. Offsets without a group apply to every group.
fn listed_for<'a>(
    file: &'a FileOffsets,
    group: &str,
) -> impl Iterator<Item = (&'a TopicPartition, &'a CommittedOffset)> {
    file.get(&Some(group.to_owned())).into_iter().chain(file.get(&None)).flatten()
}

/// Adds the metadata and the leader epochs in a file to the planned offsets.
///
/// An epoch is restored only if the log has it, up to the offset. The file may be edited or belong to an earlier topic of
/// this name, and with a wrong epoch, a consumer would assume that the log was truncated (KIP-320).
pub async fn restore_saved(client: &Client, file: &FileOffsets, changes: &mut [changes::GroupChange]) {
    let mut epochs = BTreeSet::new();
    for change in changes.iter_mut() {
        let listed = listed_for(file, &change.group).collect_map();
        for row in &change.rows {
            let partition = row.topic_partition();
            let Some(&saved) = listed.get(&partition) else { continue };
            let offset = Offset(row.new);
            let leader_epoch = if offset == saved.offset { saved.leader_epoch } else { None };
            epochs.extend(leader_epoch.map(|epoch| (partition.clone(), epoch)));
            change.copied.insert(partition, CommittedOffset { offset, leader_epoch, ..saved.clone() });
        }
    }

    let ends = client.ends_of_epochs(epochs).await;
    for (partition, saved) in changes.iter_mut().flat_map(|change| &mut change.copied) {
        let end = saved.leader_epoch.and_then(|epoch| ends.get(&(partition.clone(), epoch)));
        if end.is_none_or(|end| *end < saved.offset) {
            saved.leader_epoch = None;
        }
    }
}

/// Returns the offsets of the selected partitions.
fn chosen(
    offsets: impl Iterator<Item = (TopicPartition, i64)>,
    choices: &[TopicChoice],
) -> BTreeMap<TopicPartition, RequestedPosition> {
    let is_chosen = |partition: &TopicPartition| {
        choices.is_empty() || choices.iter().any(|choice| choice.includes(partition))
    };
    offsets
        .filter(|(partition, _)| is_chosen(partition))
        .map(|(partition, offset)| (partition, RequestedPosition::Exactly(offset)))
        .collect_map()
}

/// Resolves a position that applies to all partitions.
pub async fn positions_in(
    client: &Client,
    target: &Target,
    partitions: &BTreeSet<TopicPartition>,
) -> (BTreeMap<TopicPartition, RequestedPosition>, Vec<Failure>) {
    let position = match target {
        Target::Timestamp(ms) => {
            return found_positions(client.records_by_time(&lookups(partitions, *ms)).await);
        }
        Target::BrokerTimestamp(ms) => {
            return found_positions(client.offsets_by_time(&lookups(partitions, *ms)).await);
        }
        Target::Earliest => RequestedPosition::Earliest,
        Target::Latest => RequestedPosition::Latest,
        Target::Offset(offset) => RequestedPosition::Exactly(*offset),
        Target::Shift(by) => RequestedPosition::Shift(*by),
        Target::Skip(count) => RequestedPosition::Skip(*count),
        // Groups and files come with offsets of their own.
        Target::Current | Target::Group(_) | Target::File(_) => RequestedPosition::Current,
    };
    (partitions.iter().map(|partition| (partition.clone(), position)).collect_map(), Vec::new())
}

fn lookups(partitions: &BTreeSet<TopicPartition>, time_ms: i64) -> Vec<(TopicPartition, OffsetSpec)> {
    partitions.iter().map(|partition| (partition.clone(), OffsetSpec::Timestamp(time_ms))).collect()
}

/// Splits the results of lookups by time into positions and failures.
fn found_positions(
    found: BTreeMap<TopicPartition, Result<FoundOffset, Error>>,
) -> (BTreeMap<TopicPartition, RequestedPosition>, Vec<Failure>) {
    let mut failures = Vec::new();
    let position = |found: FoundOffset| RequestedPosition::ByTime(found.offset.map(|offset| offset.0));
    let found = successes(found, &mut failures).into_iter();
    (found.map(|(partition, found)| (partition, position(found))).collect_map(), failures)
}
