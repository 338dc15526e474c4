//! Appends by the broker itself: records of its coordinators, and transaction markers.

use bytes::Bytes;
use kr_log::{AppendError, Origin};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::time::Now;

use super::Replicas;
use super::partition::NotWritable;
use crate::partition_key::PartitionKey;

impl Replicas {
    /// Appends a batch to a partition that this broker leads in `epoch`. Returns the end offset of the batch.
    pub(crate) fn append_own(
        &mut self,
        key: PartitionKey,
        epoch: LeaderEpoch,
        batch: &Bytes,
        origin: Origin,
        now: Now,
    ) -> Result<Offset, ErrorCode> {
        let partition = self
            .touch(key)
            .filter(|p| p.assignment.leader_epoch == epoch)
            .ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
        partition.writable(true).map_err(|why| match why {
            NotWritable::NotLeader => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            NotWritable::NotEnoughReplicas => ErrorCode::NOT_ENOUGH_REPLICAS,
        })?;
        match partition.log.append_as_leader(batch, epoch, origin, now) {
            Ok(appended) => Ok(appended.last_offset + 1),
            Err(AppendError::Storage(error)) => {
                let label = format!("{}-{}", partition.topic, key.partition);
                self.storage_errors.push((error, format!("write the log of {label}")));
                Err(ErrorCode::KAFKA_STORAGE_ERROR)
            }
            Err(error) => Err(error.code()),
        }
    }
}
