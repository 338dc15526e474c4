//! Reads the complete metadata log: finds its leader, its snapshots and all committed records.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kr_wire::batch::Batches;
use kr_wire::fetch::SnapshotId;
use kr_wire::ids::{LeaderEpoch, Offset};

use super::metadata_follow::{FollowResult, LogBatch, MetadataFollower};
use super::metadata_log::{MetadataLogRequest, MetadataLogResponse};
use crate::Client;
use crate::error::Error;
use crate::options::Address;

/// Size of a part of a snapshot in bytes.
const SNAPSHOT_PART: i32 = 1024 * 1024;

/// Maximum size of a snapshot in bytes. A cluster with 100,000 partitions has about 10 MB.
const SNAPSHOT_BYTES: usize = 256 * 1024 * 1024;

/// Maximum size of the log in bytes. Kafka keeps 100 MB by default (`metadata.max.retention.bytes`).
const LOG_BYTES: usize = 1024 * 1024 * 1024;

/// Number of epochs below that of the first batch to try for the snapshot at the log's start.
const EPOCH_GUESSES: usize = 8;

/// Maximum number of leader changes to follow.
const LEADERS: usize = 5;

/// Leader of the metadata quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetadataLeader {
    /// Listener address.
    pub address: Address,
    /// Epoch of the leader.
    pub epoch: LeaderEpoch,
}

impl MetadataLeader {
    /// Returns the leader named in a response, if there is one.
    pub fn of(answer: &MetadataLogResponse) -> Option<Self> {
        let MetadataLogResponse::Moved { epoch, address, .. } = answer else { return None };
        Some(Self { address: address.clone()?, epoch: (*epoch)? })
    }
}

/// All committed metadata.
#[derive(Clone, Debug)]
pub struct MetadataCopy {
    /// Snapshot that replaces the deleted part of the log, as stored on disk.
    pub snapshot: Option<(SnapshotId, Bytes)>,
    /// Batches after the snapshot, in order. Without a snapshot, only the very first one may be missing, which contains
    /// just a leader change.
    pub batches: Vec<LogBatch>,
}

/// Start of a copy.
enum CopyStart {
    /// Start at a snapshot.
    Snapshot(SnapshotId, Bytes),
    /// Start in the log, after a record of this epoch.
    Log(Offset, LeaderEpoch),
}

impl Client {
    /// Finds the active controller. Brokers report the addresses of voters from Kafka 3.9 on. If the client was given
    /// the addresses of controllers ([`crate::Options::controllers`]), it asks these.
    pub async fn metadata_leader(&self) -> Result<MetadataLeader, Error> {
        let status = self.describe_quorum().await?;
        let (Some(id), Some(epoch)) = (status.leader, status.leader_epoch) else {
            let what = "follow the metadata log".to_owned();
            return Err(Error::Records { what, reason: "the quorum has no leader".to_owned() });
        };

        let node = status.nodes.iter().find(|node| node.id == id);
        let listed = node.and_then(|node| node.listeners.first()).map(|(_, address)| address.clone());
        let known = || {
            if !self.options().controllers {
                return None;
            }
            self.view().broker(id).map(|controller| controller.address.clone())
        };
        match listed.or_else(known) {
            Some(address) => Ok(MetadataLeader { address, epoch }),
            None => Err(Error::Unsupported {
                address: self.options().bootstrap[0].clone(),
                api: "DescribeQuorum",
                ours: "2, which reports the addresses of controllers (Kafka 3.9)".to_owned(),
            }),
        }
    }

    /// Requests as little data as possible at an offset, to learn if the log has it.
    pub async fn probe_metadata_log(
        &self,
        leader: &MetadataLeader,
        from: Offset,
        last_epoch: LeaderEpoch,
    ) -> Result<MetadataLogResponse, Error> {
        let wanted = MetadataLogRequest {
            epoch: leader.epoch,
            from,
            last_epoch,
            high_watermark: None,
            max_wait: Duration::ZERO,
            max_bytes: 1,
        };
        self.read_metadata_log(&leader.address, &wanted).await
    }

    /// Reads a complete snapshot, as stored on disk.
    pub async fn metadata_snapshot(&self, leader: &MetadataLeader, id: SnapshotId) -> Result<Bytes, Error> {
        let mut bytes = BytesMut::new();
        loop {
            let position = i64::try_from(bytes.len()).unwrap_or(i64::MAX);
            let part = self
                .read_metadata_snapshot(&leader.address, id, leader.epoch, position, SNAPSHOT_PART)
                .await?;
            bytes.extend_from_slice(&part.bytes);
            let size = usize::try_from(part.size).unwrap_or(usize::MAX);
            if bytes.len() >= size {
                return Ok(bytes.freeze());
            }
            if part.bytes.is_empty() || size > SNAPSHOT_BYTES {
                let what = format!("read the snapshot of the metadata at offset {}", id.end_offset);
                let reason = format!("it has {size} bytes, but only {} were received", bytes.len());
                return Err(Error::Records { what, reason });
            }
        }
    }

    /// Reads the snapshot at the start of the log. No API reports its epoch: it is that of the first batch (`first`),
    /// or a slightly lower one.
    pub async fn first_metadata_snapshot(
        &self,
        leader: &MetadataLeader,
        log_start: Offset,
        first: &Bytes,
    ) -> Option<(SnapshotId, Bytes)> {
        let first = Batches::new(first).next().and_then(Result::ok);
        let epoch = first.and_then(|batch| batch.header.partition_leader_epoch).unwrap_or(leader.epoch);
        for epoch in (0..=epoch.0).rev().take(EPOCH_GUESSES) {
            let id = SnapshotId { end_offset: log_start, epoch: LeaderEpoch(epoch) };
            if let Ok(bytes) = self.metadata_snapshot(leader, id).await {
                return Some((id, bytes));
            }
        }
        None
    }

    /// Reads all committed metadata. The copy contains the state at each offset from `back_to` on, if the cluster still
    /// has it. Without `back_to`, the copy starts at the latest snapshot.
    pub async fn copy_metadata_log(&self, back_to: Option<Offset>) -> Result<MetadataCopy, Error> {
        let mut leader = self.metadata_leader().await?;
        let begin = self.begin_copy(&leader, back_to).await?;
        let (from, epoch, snapshot) = match begin {
            CopyStart::Snapshot(id, bytes) => (id.end_offset, id.epoch, Some((id, bytes))),
            CopyStart::Log(from, epoch) => (from, epoch, None),
        };

        let mut follower = MetadataFollower::new(leader.epoch, from, epoch);
        let mut copied = Vec::new();
        let mut bytes = 0;
        let mut leader_changes = 0;
        let failed = |reason: &str| Error::Records {
            what: "copy the metadata log".to_owned(),
            reason: reason.to_owned(),
        };

        loop {
            let answer = self.read_metadata_log(&leader.address, &follower.wanted()).await?;
            match follower.take(answer) {
                FollowResult::Committed(batches) => {
                    bytes += batches.iter().map(|batch| batch.bytes.len()).sum::<usize>();
                    copied.extend(batches);
                    if bytes > LOG_BYTES {
                        return Err(failed("it is larger than 1 GiB"));
                    }
                    if follower.is_at_head() {
                        return Ok(MetadataCopy { snapshot, batches: copied });
                    }
                }
                FollowResult::Moved(answer) => {
                    leader_changes += 1;
                    if leader_changes > LEADERS {
                        return Err(failed("its leader keeps changing"));
                    }
                    leader = match MetadataLeader::of(&answer) {
                        Some(leader) => leader,
                        None => self.metadata_leader().await?,
                    };
                    follower.led_in(leader.epoch);
                }
                FollowResult::Snapshot { .. } | FollowResult::Contradiction(_) => {
                    return Err(failed("it changed during the read; try again"));
                }
            }
        }
    }

    async fn begin_copy(&self, leader: &MetadataLeader, back_to: Option<Offset>) -> Result<CopyStart, Error> {
        let (newest, log_start) = match self.probe_metadata_log(leader, Offset::ZERO, LeaderEpoch(0)).await? {
            MetadataLogResponse::Snapshot { id, log_start } => (id, log_start),
            MetadataLogResponse::Part { .. } => return Ok(CopyStart::Log(Offset::ZERO, LeaderEpoch(0))),
            MetadataLogResponse::Diverged(_) | MetadataLogResponse::Moved { .. } => {
                let what = "find the start of the metadata log".to_owned();
                return Err(Error::Records {
                    what,
                    reason: "another controller is active now; try again".to_owned(),
                });
            }
        };
        if back_to.is_some_and(|offset| offset < newest.end_offset) {
            if log_start == Offset::ZERO {
                // A fetch at offset 0 would return a snapshot, but the log after the first record can be fetched.
                return Ok(CopyStart::Log(Offset(1), leader.epoch));
            }
            let after = self.probe_metadata_log(leader, log_start + 1, leader.epoch).await?;
            if let MetadataLogResponse::Part { batches, .. } = after
                && let Some(first) = self.first_metadata_snapshot(leader, log_start, &batches).await
            {
                return Ok(CopyStart::Snapshot(first.0, first.1));
            }
        }
        Ok(CopyStart::Snapshot(newest, self.metadata_snapshot(leader, newest).await?))
    }
}
