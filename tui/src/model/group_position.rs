//! Positions of a group in its partitions, for the page with the records that it reads next.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_monitor::snapshot::GroupOffset;
use kr_wire::ids::Offset;

use super::Model;

impl Model {
    /// Returns the partitions in which a group has unread records, the longest unread first. The error is the reason why
    /// there are none.
    pub fn unread_partitions(&self, group: &str) -> Result<Vec<&TopicPartition>, String> {
        let track = self.cluster_state().group_details.get(group);
        let track = track.ok_or_else(|| format!("the offsets of {group} are not known yet"))?;
        let offsets = track.latest.value.offsets.as_ref();
        let offsets = offsets.map_err(|gap| format!("the offsets of {group} are unknown: {gap}"))?;
        let reports = track.report().into_iter().flat_map(|report| &report.partitions);
        let since = reports
            .filter_map(|report| Some((&report.topic_partition, report.unread_since?.at_ms)))
            .collect_map();
        // A partition whose lag is unknown may have unread records.
        let is_unread = |offset: &&GroupOffset| offset.committed.is_some() && offset.unread() != Some(0);
        let mut unread: Vec<&TopicPartition> =
            offsets.iter().filter(is_unread).map(|offset| &offset.topic_partition).collect();
        unread.sort_by_key(|partition| since.get(partition).copied().unwrap_or(i64::MAX));
        if unread.is_empty() {
            return Err(format!("{group} has no unread records after a committed offset"));
        }
        Ok(unread)
    }

    /// Returns the group of the records page, with its committed offset in the listed partition.
    pub fn group_position(&self) -> Option<(&Arc<str>, Offset)> {
        let source = self.record_source()?;
        let group = source.group.as_ref()?;
        let partition = source.topic_partition()?;
        let offsets = self.cluster_state().group_details.get(&**group)?.latest.value.offsets.as_ref().ok()?;
        Some((group, offsets.iter().find(|offset| offset.topic_partition == partition)?.committed?))
    }
}
