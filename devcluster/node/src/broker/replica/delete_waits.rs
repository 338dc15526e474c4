//! DeleteRecords requests that wait for the low watermark of partitions (Kafka: `DelayedDeleteRecords`).

use std::collections::{BTreeMap, BTreeSet};

use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::message::ResponseKind;
use kr_wire::messages::DeleteRecordsResponse;
use kr_wire::time::Mono;

use super::{ReplicaDriver, Replicas};
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Token};

/// Requests that wait for the low watermark of partitions (Kafka: `DelayedDeleteRecords`).
#[derive(Debug, Default)]
pub(crate) struct DeleteRecordsWaits {
    waits: BTreeMap<Token, DeleteRecordsWait>,
    watchers: BTreeSet<(PartitionKey, Token)>,
    deadlines: BTreeSet<(Mono, Token)>,
}

#[derive(Debug)]
pub(crate) struct DeleteRecordsWait {
    pub(crate) deadline: Mono,
    pub(crate) response: DeleteRecordsResponse,
    pub(crate) pending: Vec<PendingDeletion>,
}

/// Partition whose low watermark has not reached the requested offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PendingDeletion {
    pub(crate) key: PartitionKey,
    /// Offset that the low watermark must reach.
    pub(crate) offset: Offset,
    /// Indexes of topic and partition in the response.
    pub(crate) position: (usize, usize),
}

impl DeleteRecordsWaits {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    pub(crate) fn add(&mut self, token: Token, wait: DeleteRecordsWait) {
        self.watchers.extend(wait.pending.iter().map(|p| (p.key, token)));
        self.deadlines.insert((wait.deadline, token));
        self.waits.insert(token, wait);
    }

    pub(crate) fn remove(&mut self, token: Token) -> Option<DeleteRecordsWait> {
        let wait = self.waits.remove(&token)?;
        for pending in &wait.pending {
            self.watchers.remove(&(pending.key, token));
        }
        self.deadlines.remove(&(wait.deadline, token));
        Some(wait)
    }

    pub(crate) fn watching(&self, key: PartitionKey) -> Vec<Token> {
        let all = (key, Token(0))..=(key, Token(u64::MAX));
        self.watchers.range(all).map(|(_, token)| *token).collect()
    }

    pub(crate) fn late(&self, now: Mono) -> Vec<Token> {
        self.deadlines.iter().take_while(|(at, _)| *at <= now).map(|(_, token)| *token).collect()
    }
}

impl ReplicaDriver<'_> {
    /// Checks the requests that wait for the low watermark of these changed partitions again, each once.
    pub(crate) fn wake_delete_records(&mut self, keys: impl Iterator<Item = PartitionKey>) {
        let mut woken = BTreeSet::new();
        woken.extend(keys.flat_map(|key| self.replicas.deletions.watching(key)));
        for token in woken {
            self.retry_delete_records(token, false);
        }
    }

    /// Answers the requests that have timed out.
    pub(crate) fn tick_delete_records(&mut self) {
        for token in self.replicas.deletions.late(self.env.now.mono) {
            self.retry_delete_records(token, true);
        }
    }

    fn retry_delete_records(&mut self, token: Token, give_up: bool) {
        let Some(wait) = self.replicas.deletions.remove(token) else { return };
        if self.env.conns.is_waiting(token) {
            let answer = complete_delete_records(self.quorum.image(), self.replicas, token, wait, give_up);
            self.env.answer(token, answer);
        }
    }
}

/// Answers a request if no partition is pending or if it has timed out.
pub(crate) fn complete_delete_records(
    image: &Image,
    replicas: &mut Replicas,
    token: Token,
    mut wait: DeleteRecordsWait,
    give_up: bool,
) -> Answer {
    let pending = std::mem::take(&mut wait.pending);
    for partition in pending {
        let (topic, index) = partition.position;
        let answer = &mut wait.response.topics[topic].partitions[index];
        match low_watermark(image, replicas, partition.key) {
            Err(code) => answer.error_code = code.0,
            Ok(low) if low >= partition.offset => answer.low_watermark = low.0,
            Ok(low) if give_up => {
                answer.low_watermark = low.0;
                answer.error_code = ErrorCode::REQUEST_TIMED_OUT.0;
            }
            Ok(_) => wait.pending.push(partition),
        }
    }
    if wait.pending.is_empty() {
        return Answer::now(ResponseKind::DeleteRecords(wait.response));
    }
    replicas.deletions.add(token, wait);
    Answer::Later
}

fn low_watermark(image: &Image, replicas: &Replicas, key: PartitionKey) -> Result<Offset, ErrorCode> {
    let partition = replicas.get(key).filter(|p| p.is_leader());
    let partition = partition.ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
    Ok(partition.low_watermark(|id| image.broker(id).is_some_and(|b| !b.fenced)))
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{PartitionId, TopicId};

    use super::*;

    fn key(index: i32) -> PartitionKey {
        PartitionKey { topic: TopicId::METADATA, partition: PartitionId(index) }
    }

    fn wait(deadline: u64, partitions: &[i32]) -> DeleteRecordsWait {
        let pending =
            partitions.iter().map(|p| PendingDeletion { key: key(*p), offset: Offset(5), position: (0, 0) });
        DeleteRecordsWait {
            deadline: Mono(deadline),
            response: DeleteRecordsResponse::default(),
            pending: pending.collect(),
        }
    }

    #[test]
    fn requests_are_found_by_partition_until_they_are_removed() {
        let mut waits = DeleteRecordsWaits::default();
        waits.add(Token(1), wait(100, &[0, 1]));
        waits.add(Token(2), wait(50, &[1]));
        assert_eq!(waits.watching(key(0)), [Token(1)]);
        assert_eq!(waits.watching(key(1)), [Token(1), Token(2)]);
        assert!(waits.watching(key(2)).is_empty());
        assert_eq!(waits.next_deadline(), Some(Mono(50)));
        assert_eq!(waits.late(Mono(50)), [Token(2)]);
        assert!(waits.remove(Token(1)).is_some());
        assert!(waits.watching(key(0)).is_empty());
        assert!(waits.remove(Token(2)).is_some());
        assert_eq!(waits.next_deadline(), None);
    }
}
