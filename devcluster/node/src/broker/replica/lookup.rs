//! Lookup of the partition in a request, and checks that this broker may answer for it.

use kr_metadata::image::{Image, Topic};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchPartition;
use kr_wire::ids::{LeaderEpoch, PartitionId};
use kr_wire::topic_ref::TopicRef;

use super::Replicas;
use super::fetch_waits::Target;
use super::partition::Partition;
use crate::partition_key::PartitionKey;

/// Replicas that may answer a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AllowedReplicas {
    /// Only the leader.
    Leader,
    /// Any replica, for debugging consumers.
    Any,
}

impl Replicas {
    /// Finds a partition on this broker by the name or id of its topic.
    pub(crate) fn find_partition(
        &self,
        image: &Image,
        topic: &TopicRef,
        partition: PartitionId,
    ) -> Result<PartitionKey, ErrorCode> {
        let (known, unknown) = match topic {
            TopicRef::Id(id) => (image.topic(*id), ErrorCode::UNKNOWN_TOPIC_ID),
            TopicRef::Name(name) => {
                (image.topic_by_name(name.as_str()), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
            }
        };
        self.hosted_key(known.ok_or(unknown)?, partition)
    }

    fn hosted_key(&self, known: &Topic, partition: PartitionId) -> Result<PartitionKey, ErrorCode> {
        let key = PartitionKey { topic: known.id, partition };
        if self.get(key).is_some() {
            return Ok(key);
        }
        match known.partitions.get(&partition) {
            Some(_) => Err(ErrorCode::NOT_LEADER_OR_FOLLOWER),
            None => Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        }
    }

    /// Finds a partition in a fetch request.
    pub(crate) fn fetch_target(&self, image: &Image, topic: TopicRef, asked: FetchPartition) -> Target {
        Target { found: self.find_partition(image, &topic, asked.index), topic, asked }
    }

    /// Returns a partition on this broker if it may answer the request. `epoch` is the leader epoch that the client
    /// knows, or negative if unknown.
    pub(crate) fn answering_partition(
        &self,
        topic: Option<&Topic>,
        index: i32,
        epoch: i32,
        who: AllowedReplicas,
    ) -> Result<(PartitionKey, &Partition), ErrorCode> {
        let key = self.hosted_key(topic.ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?, index.into())?;
        let partition = self.get(key).ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
        check_epoch(LeaderEpoch::from_wire(epoch), partition.assignment.leader_epoch)?;
        if who == AllowedReplicas::Leader && !partition.is_leader() {
            return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
        }
        Ok((key, partition))
    }
}

/// Compares the client's leader epoch with the current one (KIP-320).
pub(crate) fn check_epoch(clients: Option<LeaderEpoch>, ours: LeaderEpoch) -> Result<(), ErrorCode> {
    match clients {
        Some(epoch) if epoch < ours => Err(ErrorCode::FENCED_LEADER_EPOCH),
        Some(epoch) if epoch > ours => Err(ErrorCode::UNKNOWN_LEADER_EPOCH),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn older_leader_epoch_is_fenced_and_newer_one_is_unknown() {
        let ours = LeaderEpoch(5);
        assert_eq!(check_epoch(None, ours), Ok(()));
        assert_eq!(check_epoch(Some(ours), ours), Ok(()));
        assert_eq!(check_epoch(Some(LeaderEpoch(4)), ours), Err(ErrorCode::FENCED_LEADER_EPOCH));
        assert_eq!(check_epoch(Some(LeaderEpoch(6)), ours), Err(ErrorCode::UNKNOWN_LEADER_EPOCH));
    }
}
