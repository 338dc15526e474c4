//! Undo of a reset or deletion of committed offsets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use kr_client::Client;
use kr_client::admin::{CommittedOffset, TopicPartition};
use kr_client::undo::OffsetBefore;
use kr_text::shell;
use kr_wire::ids::PartitionId;

use super::value::RestoredValue;
use crate::error::OpsError;
use crate::group::reset::changes::logs;
use crate::send::Target;

/// Returns the partition of an offset.
pub fn topic_partition(offset: &OffsetBefore) -> TopicPartition {
    TopicPartition::new(offset.topic.as_str(), PartitionId(offset.partition))
}

/// Offsets to restore, by group.
pub type OffsetsByGroup<'a> = BTreeMap<&'a str, &'a [OffsetBefore]>;

/// Returns the name of an offset. It contains the group only if there are several.
pub fn name(groups: &OffsetsByGroup<'_>, group: &str, partition: impl Display) -> String {
    if groups.len() > 1 { format!("group \"{group}\" in {partition}") } else { partition.to_string() }
}

/// Current offsets, by group and partition.
pub type CurrentOffsets = BTreeMap<(String, TopicPartition), CommittedOffset>;

/// Compares committed offsets with those to restore, and adds them to `current`.
pub async fn compare(
    client: &Client,
    groups: &OffsetsByGroup<'_>,
    current: &mut CurrentOffsets,
) -> Result<Vec<RestoredValue>, OpsError> {
    let ids: Vec<String> = groups.keys().map(|id| (*id).to_owned()).collect();
    let show = |offset: Option<i64>| offset.map_or("nothing".to_owned(), |offset| offset.to_string());
    let mut steps = Vec::new();
    for (group, committed) in client.committed_offsets_of(&ids).await {
        let committed = committed?;
        for offset in groups.get(group.as_str()).copied().unwrap_or_default() {
            let commit = committed.get(&topic_partition(offset));
            let now = commit.map(|commit| commit.offset.0);
            // An earlier undo may have restored it, and failed for other partitions.
            let is_restored = now == offset.before
                && commit
                    .is_none_or(|commit| commit.metadata == offset.metadata.as_deref().unwrap_or_default());
            steps.push(RestoredValue {
                target: name(groups, &group, topic_partition(offset)),
                object: Target::Offset(group.clone(), topic_partition(offset)),
                now: show(now),
                then: show(offset.before),
                is_as_left: now == offset.after || is_restored,
            });
        }
        current.extend(committed.into_iter().map(|(partition, offset)| ((group.clone(), partition), offset)));
    }
    Ok(steps)
}

/// Offset to restore that may be outside its log, so that consumers would not start there.
#[derive(Debug)]
pub struct OutsideLog {
    /// False if the log cannot be read.
    pub is_certain: bool,
    /// Text for the user.
    pub warning: String,
}

/// Returns the offsets that an undo would commit outside their logs, or in logs that cannot be read.
pub async fn outside_log(
    client: &Client,
    groups: &OffsetsByGroup<'_>,
    current: &CurrentOffsets,
) -> BTreeMap<(String, TopicPartition), OutsideLog> {
    let committing = groups.values().copied().flatten().filter(|offset| offset.before.is_some());
    let partitions: BTreeSet<TopicPartition> = committing.map(topic_partition).collect();
    let logs = logs(client, &partitions).await;

    let mut outside = BTreeMap::new();
    for (group, offsets) in groups {
        for offset in *offsets {
            let partition = topic_partition(offset);
            let key = ((*group).to_owned(), partition.clone());
            let now = current.get(&key).map(|committed| committed.offset.0);
            let Some(old) = offset.before.filter(|old| now != Some(*old)) else { continue };
            let subject = format!("offset {old} of group \"{group}\"");
            let Some(&Ok((start, end))) = logs.get(&partition) else {
                let warning = format!("cannot check that {subject} is still in {partition}");
                outside.insert(key, OutsideLog { is_certain: false, warning });
                continue;
            };
            if (start..=end).contains(&old) {
                continue;
            }

            let effect = "so auto.offset.reset would decide where it resumes";
            // A log that ends earlier may have other records, which the group has not read.
            let warning = if old > end {
                format!("{subject} is outside {partition}, which ends at {end}, {effect}")
            } else {
                format!(
                    "{subject} is outside {partition}, which starts at {start}, {effect}; after the undo, run \
                     `kr group reset {} --to earliest {}`",
                    shell::option("--topic", &format!("{}:{}", offset.topic, offset.partition)),
                    shell::operand(group)
                )
            };
            outside.insert(key, OutsideLog { is_certain: true, warning });
        }
    }
    outside
}
