//! Leader epochs of a partition, back to the start of its log. The leader is asked for one epoch after the other
//! (OffsetForLeaderEpoch; KIP-101, KIP-279). This requires only permission to describe the topic.
//!
//! The log stores where each epoch begins, but not which broker was the leader. Epochs without records are missing,
//! except the latest one.

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use kafka_protocol::messages::{BrokerId, OffsetForLeaderEpochRequest, TopicName};
use kr_wire::api::ApiKey;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::messages::offset_for_leader_epoch_response::EpochEndOffset;

use super::{all_results, check_code, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// `OffsetsForLeaderEpochRequest.DEBUGGING_REPLICA_ID`: neither a consumer nor a follower.
const DEBUGGING_REPLICA_ID: i32 = -2;

/// Maximum number of concurrent requests for the ends of epochs.
const LOOKUPS_AT_ONCE: usize = 128;

/// End of an epoch in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEnd {
    /// Highest epoch with records that is not higher than the requested one. Equal to the requested one if the log has
    /// no such epoch.
    pub epoch: LeaderEpoch,
    /// Offset after the last record of the epoch.
    pub end: Offset,
}

/// Epoch of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochStep {
    /// Leader epoch.
    pub epoch: LeaderEpoch,
    /// First offset of the epoch that still exists; `None` if the search ended before it was found.
    pub start: Option<Offset>,
    /// Offset after the last record of the epoch. Equals `start` only if the epoch is the latest one and has no records
    /// yet.
    pub end: Offset,
}

/// Epochs of a log, latest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochHistory {
    /// Epochs, latest first.
    pub steps: Vec<EpochStep>,
    /// True if the last entry is the first epoch of the log.
    pub is_complete: bool,
}

/// Sequence of requests that leads from the latest epoch back to the first one. Does no I/O.
#[derive(Clone, Debug)]
pub struct EpochWalk {
    history: EpochHistory,
    log_start: Offset,
    next: Option<LeaderEpoch>,
    left: usize,
}

impl EpochWalk {
    /// Starts with the leader's epoch. `max_steps` is the maximum number of requests.
    pub fn new(latest: LeaderEpoch, log_start: Offset, max_steps: usize) -> Self {
        Self { history: EpochHistory::default(), log_start, next: Some(latest), left: max_steps }
    }

    /// Returns the epoch to request next, or `None` if the search is complete.
    pub fn question(&self) -> Option<LeaderEpoch> {
        if self.left > 0 { self.next } else { None }
    }

    /// Adds the epoch in a response to the history, and chooses the next epoch to request or completes the history. `None`
    /// means that the broker knows no such epoch.
    pub fn answer(&mut self, answer: Option<EpochEnd>) {
        let Some(asked) = self.next.take() else { return };
        self.left = self.left.saturating_sub(1);

        // If the requested epoch is below the first one, a broker returns it with the start of the first one as its end.
        let found = match answer {
            Some(found) if found.epoch <= asked && found.end > self.log_start => found,
            _ => return self.complete_at_log_start(),
        };
        // The epoch that was found ends where the next newer one starts.
        self.set_start_of_oldest(found.end);

        // Only the latest epoch can be empty: `LeaderEpochFileCache#assign` removes such an epoch when a newer one begins.
        // Another one only seems empty, because the log start offset has passed it during the search.
        let steps = &mut self.history.steps;
        let is_oldest_empty = steps.last().is_some_and(|oldest| found.end >= oldest.end);
        let is_oldest_the_latest = steps.len() == 1;
        if is_oldest_empty && !is_oldest_the_latest {
            steps.pop();
            self.history.is_complete = true;
            return;
        }

        steps.push(EpochStep { epoch: found.epoch, start: None, end: found.end });
        match found.epoch.0.checked_sub(1).and_then(LeaderEpoch::from_wire) {
            Some(lower) => self.next = Some(lower),
            None => self.complete_at_log_start(),
        }
    }

    /// Sets the start of the oldest epoch that has been found so far.
    fn set_start_of_oldest(&mut self, start: Offset) {
        if let Some(oldest) = self.history.steps.last_mut() {
            oldest.start = Some(start);
        }
    }

    /// Completes the history: the oldest epoch found so far is the first one of the log.
    fn complete_at_log_start(&mut self) {
        self.set_start_of_oldest(self.log_start);
        self.history.is_complete = true;
    }

    /// Returns the epochs found so far.
    pub fn history(&self) -> &EpochHistory {
        &self.history
    }
}

impl Client {
    /// Returns the leader epochs of a partition, starting with the latest one, with at most `max_steps` requests.
    pub async fn epoch_history(
        &self,
        topic_partition: &TopicPartition,
        latest: LeaderEpoch,
        log_start: Offset,
        max_steps: usize,
    ) -> Result<EpochHistory, Error> {
        let mut walk = EpochWalk::new(latest, log_start, max_steps);
        while let Some(epoch) = walk.question() {
            walk.answer(self.end_of_epoch(topic_partition, epoch).await?);
        }
        Ok(walk.history)
    }

    /// Returns the end offsets of leader epochs. Leaves out those that a log does not have, and those whose lookup fails.
    pub async fn ends_of_epochs(
        &self,
        epochs: BTreeSet<(TopicPartition, LeaderEpoch)>,
    ) -> BTreeMap<(TopicPartition, LeaderEpoch), Offset> {
        let mut ends = BTreeMap::new();
        for part in Vec::from_iter(epochs).chunks(LOOKUPS_AT_ONCE) {
            let lookups = part.iter().cloned().map(|(partition, epoch)| {
                let client = self.clone();
                async move {
                    let found = client.end_of_epoch(&partition, epoch).await.ok()??;
                    (found.epoch == epoch).then_some(((partition, epoch), found.end))
                }
            });
            let lookups = lookups.collect();
            ends.extend(all_results(lookups).await.into_iter().flatten());
        }
        ends
    }

    async fn end_of_epoch(
        &self,
        topic_partition: &TopicPartition,
        epoch: LeaderEpoch,
    ) -> Result<Option<EpochEnd>, Error> {
        let what = format!("look up epoch {epoch} of {topic_partition}");
        let route = Route::Leader(&topic_partition.topic, topic_partition.partition);
        let answer = self
            .request(
                route,
                &what,
                |version| request(topic_partition, epoch, version),
                |response| {
                    let mut ends = response.topics.iter().flat_map(|topic| &topic.partitions);
                    ends.try_for_each(|end| {
                        check_code(ApiKey::OffsetForLeaderEpoch, what.clone(), end.error_code, None)
                    })
                },
            )
            .await?;
        let mut ends = answer.response.topics.iter().flat_map(|topic| &topic.partitions);
        Ok(ends.next().and_then(end_of))
    }
}

fn request(
    topic_partition: &TopicPartition,
    epoch: LeaderEpoch,
    version: i16,
) -> OffsetForLeaderEpochRequest {
    let partition = OffsetForLeaderPartition::default()
        .with_partition(topic_partition.partition.0)
        .with_current_leader_epoch(-1)
        .with_leader_epoch(epoch.0);
    let topic = OffsetForLeaderTopic::default()
        .with_topic(TopicName(wire_text(&topic_partition.topic)))
        .with_partitions(vec![partition]);
    let request = OffsetForLeaderEpochRequest::default().with_topics(vec![topic]);
    if version >= 3 { request.with_replica_id(BrokerId(DEBUGGING_REPLICA_ID)) } else { request }
}

fn end_of(end: &EpochEndOffset) -> Option<EpochEnd> {
    let epoch = LeaderEpoch::from_wire(end.leader_epoch)?;
    Some(EpochEnd { epoch, end: Offset::from_wire(end.end_offset)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Answers like a leader whose epochs begin at these offsets (`LeaderEpochFileCache#endOffsetFor`).
    fn leader(epochs: &[(i32, i64)], log_end: i64, asked: i32) -> Option<EpochEnd> {
        let higher = epochs.iter().find(|(epoch, _)| *epoch > asked);
        let floor = epochs.iter().rev().find(|(epoch, _)| *epoch <= asked);
        let (epoch, end) = match (floor, higher) {
            (Some((epoch, _)), None) if *epoch == asked => (asked, log_end),
            (_, None) => return None,
            (Some((epoch, _)), Some((_, start))) => (*epoch, *start),
            (None, Some((_, start))) => (asked, *start),
        };
        Some(EpochEnd { epoch: LeaderEpoch(epoch), end: Offset(end) })
    }

    fn walked(epochs: &[(i32, i64)], log_start: i64, log_end: i64, max_steps: usize) -> EpochHistory {
        let latest = epochs.last().map_or(0, |(epoch, _)| *epoch);
        let mut walk = EpochWalk::new(LeaderEpoch(latest), Offset(log_start), max_steps);
        while let Some(asked) = walk.question() {
            walk.answer(leader(epochs, log_end, asked.0));
        }
        walk.history
    }

    fn step(epoch: i32, start: Option<i64>, end: i64) -> EpochStep {
        EpochStep { epoch: LeaderEpoch(epoch), start: start.map(Offset), end: Offset(end) }
    }

    #[test]
    fn every_epoch_with_records_is_found() {
        let history = walked(&[(0, 0), (3, 10), (4, 25), (9, 30)], 0, 42, 100);
        let steps =
            [step(9, Some(30), 42), step(4, Some(25), 30), step(3, Some(10), 25), step(0, Some(0), 10)];
        assert_eq!(history.steps, steps);
        assert!(history.is_complete);
    }

    #[test]
    fn search_ends_at_the_log_start() {
        let history = walked(&[(5, 100), (7, 120)], 100, 130, 100);
        assert_eq!(history.steps, [step(7, Some(120), 130), step(5, Some(100), 120)]);
        assert!(history.is_complete);
    }

    #[test]
    fn search_with_too_few_steps_is_incomplete() {
        let history = walked(&[(0, 0), (3, 10), (4, 25), (9, 30)], 0, 42, 2);
        assert_eq!(history.steps, [step(9, Some(30), 42), step(4, None, 30)]);
        assert!(!history.is_complete);
    }

    #[test]
    fn an_empty_log_has_no_epochs() {
        let history = walked(&[(0, 0)], 0, 0, 10);
        assert_eq!(history, EpochHistory { steps: Vec::new(), is_complete: true });
    }

    #[test]
    fn latest_epoch_may_have_no_records() {
        let history = walked(&[(2, 287), (7, 304)], 287, 304, 100);
        assert_eq!(history.steps, [step(7, Some(304), 304), step(2, Some(287), 304)]);
        assert!(history.is_complete);
    }

    /// Retention moves the log start during the search.
    #[test]
    fn no_epoch_is_invented_if_the_log_start_moves() {
        let history = walked(&[(5, 100), (7, 120)], 90, 130, 100);
        assert_eq!(history.steps, [step(7, Some(120), 130), step(5, Some(100), 120)]);
        assert!(history.is_complete);
    }

    #[test]
    fn search_ends_if_a_broker_repeats_its_response() {
        let mut walk = EpochWalk::new(LeaderEpoch(1_000_000), Offset(0), 64);
        let mut questions = 0;
        while walk.question().is_some() {
            walk.answer(Some(EpochEnd { epoch: LeaderEpoch(1_000_000), end: Offset(5) }));
            questions += 1;
        }
        assert!(questions <= 64);
    }
}
