//! Finds the leader epoch of the last record of a replica that is not the leader.
//!
//! Only leaders answer OffsetForLeaderEpoch, and a follower returns no records above its high watermark. But every replica
//! answers a fetch beyond the end of an epoch with that end (`DivergingEpoch`, KIP-595). This requires Kafka 2.7 and the
//! permission to read the topic.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchPartitionResponse};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use crate::Client;
use crate::topic_partition::TopicPartition;

/// Log whose last leader epoch is wanted.
#[derive(Clone, Debug)]
pub struct LastEpochRequest {
    /// Partition of the log.
    pub partition: TopicPartition,
    /// Log end offset of the replica.
    pub end: Offset,
    /// Current leader epoch of the partition.
    pub current_epoch: LeaderEpoch,
}

/// Binary search for the lowest epoch that reaches the end of a log. Does no I/O.
struct EpochSearch {
    end: Offset,
    candidates: RangeInclusive<i32>,
    found: Option<LeaderEpoch>,
}

impl EpochSearch {
    fn new(end: Offset, current_epoch: LeaderEpoch) -> Self {
        Self { end, candidates: 0..=current_epoch.0, found: None }
    }

    /// Returns the epoch to request next, or `None` if the search is complete.
    fn question(&self) -> Option<LeaderEpoch> {
        let middle = self.candidates.start().midpoint(*self.candidates.end());
        (!self.candidates.is_empty()).then_some(LeaderEpoch(middle))
    }

    /// Narrows the search with the response to its question. Returns false if the epoch cannot be found.
    fn answer(&mut self, asked: LeaderEpoch, response: &FetchPartitionResponse) -> bool {
        let lower = *self.candidates.start()..=asked.0 - 1;
        let higher = asked.0.saturating_add(1)..=*self.candidates.end();
        let has_records = response.log_start_offset < Some(self.end);

        self.candidates = match response.diverging_epoch {
            // The log has no epoch that high, or the broker is too old to compare epochs.
            _ if response.error == ErrorCode::OFFSET_OUT_OF_RANGE => lower,
            Some(epoch) if has_records && epoch.end_offset >= self.end => {
                self.found = Some(asked);
                lower
            }
            Some(_) if has_records && asked.0 < i32::MAX => higher,
            _ => return false,
        };
        true
    }
}

impl Client {
    /// Returns the leader epoch of the last record in logs of one broker, without retries. Leaves out the logs that are
    /// empty or whose epoch cannot be read.
    pub async fn last_epochs_of_replica(
        &self,
        broker: NodeId,
        logs: &[LastEpochRequest],
    ) -> BTreeMap<TopicPartition, LeaderEpoch> {
        let mut searches: Vec<_> =
            logs.iter().map(|log| (&log.partition, EpochSearch::new(log.end, log.current_epoch))).collect();
        let mut found = BTreeMap::new();

        // Each round halves the candidates, so there are at most 32.
        while !searches.is_empty() {
            let fetches = searches.iter().map(|(partition, search)| {
                let fetch = FetchPartition {
                    index: partition.partition,
                    fetch_offset: Offset(search.end.0.saturating_add(1)),
                    last_fetched_epoch: search.question(),
                    max_bytes: 1,
                    ..FetchPartition::default()
                };
                (*partition, fetch)
            });
            let Ok(responses) = self.fetch_from_replica(broker, fetches.collect()).await else { break };

            searches.retain_mut(|(partition, search)| {
                let Some((asked, response)) = search.question().zip(responses.get(*partition)) else {
                    return false;
                };
                if !search.answer(asked, response) {
                    return false;
                }
                let is_complete = search.question().is_none();
                if is_complete && let Some(epoch) = search.found {
                    found.insert(partition.clone(), epoch);
                }
                !is_complete
            });
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::fetch::EpochEndOffset;

    use super::*;

    /// Searches a log with these epochs and their end offsets. It answers as `LeaderEpochFileCache#endOffsetFor` does.
    fn last_epoch(start: i64, epochs: &[(i32, i64)], end: i64) -> Option<i32> {
        let mut search = EpochSearch::new(Offset(end), LeaderEpoch(9));
        while let Some(asked) = search.question() {
            let mut response = FetchPartitionResponse::default();
            if epochs.iter().all(|(epoch, _)| *epoch < asked.0) {
                response.error = ErrorCode::OFFSET_OUT_OF_RANGE;
            } else {
                let floor = epochs.iter().rfind(|(epoch, _)| *epoch <= asked.0);
                let (epoch, end) = floor.copied().unwrap_or((asked.0, start));
                response.log_start_offset = Some(Offset(start));
                response.diverging_epoch =
                    Some(EpochEndOffset { epoch: LeaderEpoch(epoch), end_offset: Offset(end) });
            }
            if !search.answer(asked, &response) {
                return None;
            }
        }
        search.found.map(|epoch| epoch.0)
    }

    #[test]
    fn epoch_of_the_last_record_is_found() {
        for last in 1..=9 {
            assert_eq!(last_epoch(0, &[(0, 10), (last, 30)], 30), Some(last));
            assert_eq!(last_epoch(20, &[(last, 30)], 30), Some(last));
            assert_eq!(last_epoch(0, &[(0, 30), (last, 30)], 30), Some(0), "epoch {last} has no records");
        }
    }

    #[test]
    fn log_without_epochs_or_records_has_no_last_epoch() {
        assert_eq!(last_epoch(0, &[], 30), None);
        assert_eq!(last_epoch(30, &[(4, 30)], 30), None);
    }
}
