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
            let now = committed.get(&topic_partition(offset)).map(|committed| committed.offset.0);
            steps.push(RestoredValue {
                target: name(groups, &group, topic_partition(offset)),
                object: Target::Offset(group.clone(), topic_partition(offset)),
                now: show(now),
                then: show(offset.before),
                is_as_left: now == offset.after,
            });
        }
        current.extend(committed.into_iter().map(|(partition, offset)| ((group.clone(), partition), offset)));
    }
    Ok(steps)
}

/// Offset to restore that is outside its log, so that consumers would not start there.
#[derive(Debug)]
pub struct OutsideLog {
    /// True if the undo replaces an offset that is in the log.
    pub loses_position: bool,
    /// Text for the user.
    pub warning: String,
}

/// Returns the offsets that an undo would commit outside their logs. Logs that cannot be read are left out.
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
            let (Some(old), Some(&Ok((start, end)))) = (offset.before, logs.get(&partition)) else {
                continue;
            };
            let key = ((*group).to_owned(), partition.clone());
            let now = current.get(&key).map(|committed| committed.offset.0);
            if (start..=end).contains(&old) || now == Some(old) {
                continue;
            }

            let topic = shell::option("--topic", &format!("{}:{}", offset.topic, offset.partition));
            let (bound, at, to) =
                if old < start { ("starts", start, "earliest") } else { ("ends", end, "latest") };
            let warning = format!(
                "offset {old} of group \"{group}\" is outside {partition}, which {bound} at {at}, so auto.offset.reset \
                 would decide where it resumes; for the nearest offset, run `kr group reset {topic} --to {to} {}`",
                shell::operand(group)
            );
            let loses_position = now.is_some_and(|now| (start..=end).contains(&now));
            outside.insert(key, OutsideLog { loses_position, warning });
        }
    }
    outside
}
