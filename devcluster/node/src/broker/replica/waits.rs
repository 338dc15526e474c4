//! Appends that wait until they are replicated, and the requests that wait for them (Kafka: `DelayedProduce`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_coordinator::AppendId;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, ProducerId};
use kr_wire::produce::ProduceResponse;
use kr_wire::time::Mono;

use super::partition::Partition;
use crate::partition_key::PartitionKey;
use crate::request::Token;
use crate::request::endpoint::LocalEndpoint;

/// Component or request that waits for an append to be replicated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    /// Produce request, with the position of the partition in its response.
    Produce { token: Token, topic: usize, partition: usize },
    /// Group, transaction or share coordinator.
    Coordinator(ShardAppend),
    /// WriteTxnMarkers request, with one of its markers and its position in the response.
    Marker { token: Token, position: MarkerPosition, marker: WrittenMarker },
}

/// Append of a coordinator to the partition with its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShardAppend {
    pub(crate) kind: CoordinatorKind,
    pub(crate) partition: PartitionId,
    pub(crate) id: AppendId,
    /// Offset of the first record.
    pub(crate) first: Offset,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CoordinatorKind {
    Groups,
    Transactions,
    ShareStates,
}

/// Position of a marker in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MarkerPosition {
    pub(crate) marker: usize,
    pub(crate) topic: usize,
    pub(crate) partition: usize,
}

/// Marker that was appended to the log of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WrittenMarker {
    pub(crate) key: PartitionKey,
    pub(crate) producer: ProducerId,
    pub(crate) commit: bool,
    /// True if the marker also completes committed offsets of groups.
    pub(crate) ends_offsets: bool,
}

/// Produce request that waits until all its partitions are replicated.
#[derive(Debug)]
pub(crate) struct ProduceWait {
    pub(crate) version: i16,
    pub(crate) correlation_id: i32,
    /// Address that the client connected to.
    pub(crate) local: Arc<LocalEndpoint>,
    pub(crate) response: ProduceResponse,
    pub(crate) missing: usize,
}

#[derive(Clone, Copy, Debug)]
struct Wait {
    owner: Owner,
    epoch: LeaderEpoch,
    deadline: Mono,
}

/// Waiting appends, by partition and required high watermark.
#[derive(Debug, Default)]
pub(crate) struct AppendWaits {
    waits: BTreeMap<PartitionKey, BTreeMap<(Offset, u64), Wait>>,
    deadlines: BTreeSet<(Mono, PartitionKey, Offset, u64)>,
    next: u64,
}

impl AppendWaits {
    /// Adds an append. It is complete when the high watermark reaches `end` in the same leader epoch.
    pub(crate) fn add(
        &mut self,
        key: PartitionKey,
        end: Offset,
        epoch: LeaderEpoch,
        owner: Owner,
        deadline: Mono,
    ) {
        let number = self.next;
        self.next += 1;
        self.waits.entry(key).or_default().insert((end, number), Wait { owner, epoch, deadline });
        self.deadlines.insert((deadline, key, end, number));
    }

    /// Removes and returns the appends of a partition whose result is now known. `None` means that the partition was
    /// deleted.
    pub(crate) fn decided(
        &mut self,
        key: PartitionKey,
        partition: Option<&Partition>,
    ) -> Vec<(Owner, ErrorCode)> {
        let Some(waits) = self.waits.get_mut(&key) else { return Vec::new() };
        let mut decided = Vec::new();
        let led_epoch = partition.filter(|p| p.is_leader()).map(|p| p.assignment.leader_epoch);
        // The appends are ordered by their end offsets, so the first one that is not replicated ends the search.
        while let Some(entry) = waits.first_entry() {
            let (end, number) = *entry.key();
            let code = match partition {
                Some(p) if led_epoch == Some(entry.get().epoch) => {
                    if p.high_watermark() < end {
                        break;
                    }
                    if p.has_min_isr() {
                        ErrorCode::NONE
                    } else {
                        ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND
                    }
                }
                _ => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            };

            let wait = entry.remove();
            self.deadlines.remove(&(wait.deadline, key, end, number));
            decided.push((wait.owner, code));
        }

        if waits.is_empty() {
            self.waits.remove(&key);
        }
        decided
    }

    /// Removes and returns the appends that have timed out.
    pub(crate) fn expired(&mut self, now: Mono) -> Vec<Owner> {
        let mut expired = Vec::new();
        while let Some((deadline, key, end, number)) = self.deadlines.first().copied() {
            if deadline > now {
                break;
            }
            self.deadlines.pop_first();
            if let Some(waits) = self.waits.get_mut(&key) {
                expired.extend(waits.remove(&(end, number)).map(|wait| wait.owner));
                if waits.is_empty() {
                    self.waits.remove(&key);
                }
            }
        }
        expired
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.first().map(|(deadline, ..)| *deadline)
    }
}
