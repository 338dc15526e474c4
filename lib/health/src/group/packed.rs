//! Compact forms of observations. A screen keeps several for each of thousands of groups. Pure.

use std::marker::PhantomData;
use std::sync::Arc;

use kr_client::admin::{CommittedOffset, GroupDescription, LogRange, Position, TopicPartition};
use kr_maps::CollectMap;
use kr_wire::ids::{Offset, PartitionId};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{GroupObservation, GroupTimes};

/// Compressed list; cheap to clone.
#[derive(Clone, Debug)]
pub(super) struct PackedList<T>(Arc<[u8]>, PhantomData<T>);

impl<T: Serialize + DeserializeOwned> PackedList<T> {
    pub(super) fn of<'a>(items: impl IntoIterator<Item = &'a T>) -> Self
    where
        T: 'a,
    {
        let bytes = postcard::to_vec(&Vec::from_iter(items)).expect("plain data can be serialized");
        Self(lz4_flex::block::compress_prepend_size(&bytes).into(), PhantomData)
    }

    pub(super) fn unpack(&self) -> Vec<T> {
        let bytes = lz4_flex::block::decompress_size_prepended(&self.0).expect("it was compressed here");
        postcard::from_bytes(&bytes).expect("it was serialized here")
    }
}

/// Partitions of a topic, each with the committed offset, start, stable end, end, and the lag that the broker counts.
type TopicOffsets = (Arc<str>, Vec<(PartitionId, [Option<Offset>; 5])>);

/// Observation without its times.
#[derive(Debug)]
pub(super) struct PackedObservation {
    pub(super) at_ms: i64,
    /// Description without assignments, which only the newest observation needs.
    pub(super) group: Arc<GroupDescription>,
    pub(super) partitions: usize,
    offsets: PackedList<TopicOffsets>,
}

impl PackedObservation {
    /// Packs an observation. It shares an unchanged description with the previous one.
    pub(super) fn of(seen: &GroupObservation, previous: Option<&Self>) -> Self {
        let mut group = GroupDescription { topology: None, ..seen.group.clone() };
        for member in &mut group.members {
            (member.topics, member.assignment, member.target, member.tasks) = Default::default();
        }
        let group = match previous {
            Some(previous) if *previous.group == group => Arc::clone(&previous.group),
            _ => Arc::new(group),
        };
        let pack = |(partition, at): &(&TopicPartition, &Position)| {
            let counted = at.committed.as_ref().and_then(|committed| committed.lag).map(Offset);
            (partition.partition, [at.offset(), at.log.start, at.log.stable_end, at.log.end, counted])
        };
        let positions = Vec::from_iter(&seen.positions);
        let topics = positions.chunk_by(|(one, _), (other, _)| one.topic == other.topic);
        let topics: Vec<TopicOffsets> = topics
            .map(|of_topic| (Arc::clone(&of_topic[0].0.topic), of_topic.iter().map(pack).collect()))
            .collect();
        Self { at_ms: seen.at_ms, group, partitions: positions.len(), offsets: PackedList::of(&topics) }
    }

    pub(super) fn unpack(&self) -> GroupObservation {
        let mut positions = Vec::with_capacity(self.partitions);
        for (topic, partitions) in self.offsets.unpack() {
            for (partition, [committed, start, stable_end, end, counted]) in partitions {
                let committed = committed.map(|offset| CommittedOffset {
                    lag: counted.map(|lag| lag.0),
                    offset,
                    leader_epoch: None,
                    metadata: Default::default(),
                });
                let position = Position { committed, log: LogRange { start, end, stable_end } };
                positions.push((TopicPartition { topic: Arc::clone(&topic), partition }, position));
            }
        }

        let group = GroupDescription::clone(&self.group);
        let positions = positions.into_iter().collect_map();
        GroupObservation { at_ms: self.at_ms, group, positions, times: GroupTimes::default() }
    }
}
