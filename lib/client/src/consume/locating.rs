//! Looks up the start offsets of new partitions. Each leader is asked separately, so that an unavailable partition does
//! not delay the others. A requested offset outside the log is replaced, and reported.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use tokio::time::Instant;

use super::delay::RetryDelay;
use super::listed_end::ListedEnd;
use super::ranges::{LocatedRange, OffsetRange, ReadPlan, StartAt, StopBefore};
use super::{Consumer, PartitionReader, ReadNotice, RequestResult};
use crate::admin::{RetryLimit, TopicPartition};
use crate::error::Error;
use crate::retry::{self, RetryDecision};

/// Partition whose offsets are still unknown.
#[derive(Debug)]
pub(super) struct UnlocatedPartition {
    plan: ReadPlan,
    resume: Option<Resume>,
    is_asking: bool,
    delay: RetryDelay,
}

/// Offset that replaces the start of a plan if the log contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Resume {
    /// Committed offset of a group.
    Committed(Offset),
    /// Position of the reader, for which the leader has returned OFFSET_OUT_OF_RANGE.
    OutOfRange(Offset),
}

impl UnlocatedPartition {
    /// Returns the offsets to read, with a notice if they do not start as requested. Returns `None` if there is no
    /// sensible offset to start at.
    fn resolve(&self, located: LocatedRange) -> Option<(OffsetRange, Option<ReadNotice>)> {
        let LocatedRange { mut range, log_start, log_end: end, .. } = located;
        let wanted = match (self.resume, self.plan.start) {
            (Some(Resume::Committed(offset) | Resume::OutOfRange(offset)), _)
            | (None, StartAt::Offset(offset)) => offset,
            _ => return Some((range, None)),
        };
        let (from, notice) = match self.resume {
            _ if wanted < log_start => {
                let deleted = wanted..range.until.map_or(log_start, |until| until.min(log_start));
                (log_start, (!deleted.is_empty()).then_some(ReadNotice::Deleted(deleted)))
            }
            Some(Resume::OutOfRange(_)) if wanted <= end => return None,
            _ if wanted <= end => (wanted, None),
            Some(Resume::OutOfRange(_)) => {
                range.until = range.until.map(|until| until.min(end));
                (end, Some(ReadNotice::Truncated(end..wanted)))
            }
            Some(Resume::Committed(committed)) => {
                (range.from, Some(ReadNotice::CommitPastEnd { committed, end, from: range.from }))
            }
            None if self.plan.to_the_end => (wanted, Some(ReadNotice::StartPastEnd { start: wanted, end })),
            None => return None,
        };
        Some((OffsetRange { from, ..range }, notice))
    }
}

impl Consumer {
    /// Adds partitions to read as planned. Their offsets are looked up in the background.
    pub fn add(&mut self, plans: Vec<ReadPlan>) {
        for plan in plans {
            self.add_plan(plan, None);
        }
    }

    /// Adds a partition to read from a committed offset. If that is after the end of the log, the start of the plan
    /// applies, like `auto.offset.reset`.
    pub(crate) fn add_committed(&mut self, plan: ReadPlan, committed: Option<Offset>) {
        self.add_plan(plan, committed.map(Resume::Committed));
    }

    /// Returns the offset at which reading of a planned partition has started, if that is known and inside the log.
    pub(crate) fn start_of(&self, partition: &TopicPartition) -> Option<Offset> {
        self.starts.get(partition).copied()
    }

    /// Sends the lookups that are due, and waits for those of these partitions, without retries. Cancel safe.
    pub(crate) async fn finish_lookups(
        &mut self,
        partitions: &BTreeSet<TopicPartition>,
    ) -> Result<(), Error> {
        self.locate(Instant::now());
        while self
            .locating
            .iter()
            .any(|(partition, lookup)| lookup.is_asking && partitions.contains(partition))
        {
            let Some(Ok(result)) = self.flights.join_next().await else { break };
            self.handle_result(result)?;
        }
        Ok(())
    }

    /// Looks up the bounds of a partition whose position is out of range.
    pub(super) fn locate_again(&mut self, partition: &TopicPartition) {
        let Some(reading) = self.readings.remove(partition) else { return };
        let stop = reading.until.map(StopBefore::Offset);
        let plan =
            ReadPlan { topic_partition: partition.clone(), start: StartAt::Latest, to_the_end: false, stop };
        self.add_plan(plan, Some(Resume::OutOfRange(reading.next)));
    }

    fn add_plan(&mut self, plan: ReadPlan, resume: Option<Resume>) {
        if !matches!(resume, Some(Resume::OutOfRange(_))) {
            self.listed_ends.remove(&plan.topic_partition);
        }

        let delay = RetryDelay::since(Instant::now());
        self.locating.insert(
            plan.topic_partition.clone(),
            UnlocatedPartition { plan, resume, is_asking: false, delay },
        );
    }

    fn start_reading(&mut self, locating: &UnlocatedPartition, located: LocatedRange) {
        let partition = &locating.plan.topic_partition;
        if let Some(end) = located.listed_end {
            let listed = match locating.plan.stop {
                None => ListedEnd::Movable { end, stop: None },
                Some(StopBefore::Offset(stop)) => ListedEnd::Movable { end, stop: Some(stop) },
                // The time was searched only before the end, so later records may be too new.
                Some(StopBefore::Timestamp(_)) => ListedEnd::Fixed(end),
            };
            self.listed_ends.insert(partition.clone(), listed);
        }

        let open_transaction = located.open_transaction();
        let log_end = located.log_end;
        let bounds = format!("the log starts at {} and ends at {log_end}", located.log_start);
        let Some((range, notice)) = locating.resolve(located) else {
            let reason = format!("the offset is out of range: {bounds}");
            let code = ErrorCode::OFFSET_OUT_OF_RANGE;
            return self.lose(
                partition,
                Error::from_response(ApiKey::Fetch, format!("read {partition}"), code, Some(&reason)),
            );
        };

        for notice in notice.into_iter().chain(open_transaction) {
            self.notify(partition, notice);
        }
        if range.from <= log_end {
            self.starts.entry(partition.clone()).or_insert(range.from);
        }
        self.positions.entry(partition.clone()).or_insert(range.from);
        self.readings.insert(partition.clone(), PartitionReader::of(range));
    }

    /// Requests the missing offsets from the leaders. Returns the time of the next attempt, if there is one.
    pub(super) fn locate(&mut self, now: Instant) -> Option<Instant> {
        let mut wake_at: Option<Instant> = None;
        // One request per leader, so that a leader that does not respond affects only its own partitions.
        let mut by_leader: BTreeMap<Option<NodeId>, Vec<ReadPlan>> = BTreeMap::new();
        for (topic_partition, locating) in
            self.locating.iter_mut().filter(|(_, locating)| !locating.is_asking)
        {
            if let Some(at) = locating.delay.retry_at.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |known| known.min(at)));
                continue;
            }

            locating.is_asking = true;
            let leader = self
                .client
                .view()
                .leader(&topic_partition.topic, topic_partition.partition)
                .map(|(leader, _)| leader);
            by_leader.entry(leader).or_default().push(locating.plan.clone());
        }

        for plans in by_leader.into_values() {
            let client = self.client.clone();
            let isolation = self.options.isolation;
            self.flights.spawn(async move {
                RequestResult::Located(client.find_spans(&plans, isolation, RetryLimit::None).await)
            });
        }
        wake_at
    }

    /// Starts to read the partitions whose offsets were found. The others are retried later.
    pub(super) fn located(&mut self, found: BTreeMap<TopicPartition, Result<LocatedRange, Error>>) {
        for (partition, found) in found {
            let Some(mut locating) = self.locating.remove(&partition) else { continue };
            let error = match found {
                Ok(located) => {
                    self.start_reading(&locating, located);
                    continue;
                }
                Err(error) => error,
            };
            if retry::after(&error, locating.delay.attempt) == RetryDecision::GiveUp {
                self.lose(&partition, error);
                continue;
            }
            let options = self.client.options();
            // The caller can start reading again later, and an election takes less than a third of the timeout.
            let is_offline = error.code() == Some(ErrorCode::LEADER_NOT_AVAILABLE);
            let most = if is_offline { options.timeout / 3 } else { options.timeout };
            locating.is_asking = false;
            let outcome =
                locating.delay.failed(options, locating.plan.has_end().then_some(most), Instant::now());
            self.refresh_at = Some(Instant::now());
            if self.report_failure(&partition, outcome, error) {
                self.locating.insert(partition, locating);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    /// Returns the first offset and the notice for a log with the offsets 10 to 19.
    fn start(start: StartAt, resume: Option<Resume>, to_the_end: bool) -> Option<(i64, Option<ReadNotice>)> {
        let plan = ReadPlan {
            topic_partition: TopicPartition::new("t", PartitionId(0)),
            start,
            to_the_end,
            stop: None,
        };
        let located =
            super::super::ranges::span(&plan, [None, Some(Offset(20)), Some(Offset(10)), None, None]);
        let locating = UnlocatedPartition { plan, resume, is_asking: false, delay: RetryDelay::default() };
        locating.resolve(located).map(|(range, notice)| (range.from.0, notice))
    }

    #[test]
    fn committed_offset_outside_the_log_is_replaced_and_reported() {
        let from = |offset, reset| start(reset, Some(Resume::Committed(Offset(offset))), true).unwrap();
        let past_end =
            |from| ReadNotice::CommitPastEnd { committed: Offset(50), end: Offset(20), from: Offset(from) };
        assert_eq!([from(15, StartAt::Latest), from(20, StartAt::Earliest)], [(15, None), (20, None)]);
        assert_eq!(from(50, StartAt::Earliest), (10, Some(past_end(10))));
        assert_eq!(from(50, StartAt::Latest), (20, Some(past_end(20))));
        assert_eq!(from(3, StartAt::Latest), (10, Some(ReadNotice::Deleted(Offset(3)..Offset(10)))));
    }

    #[test]
    fn requested_offset_after_the_end_is_reported() {
        let notice = ReadNotice::StartPastEnd { start: Offset(50), end: Offset(20) };
        assert_eq!(start(StartAt::Offset(Offset(50)), None, true), Some((50, Some(notice))));
        assert_eq!(start(StartAt::Offset(Offset(50)), None, false), None);
    }

    #[test]
    fn position_after_a_truncated_log_moves_to_its_end() {
        let from = |offset| start(StartAt::Latest, Some(Resume::OutOfRange(Offset(offset))), false);
        assert_eq!(from(25), Some((20, Some(ReadNotice::Truncated(Offset(20)..Offset(25))))));
        assert_eq!(from(15), None);
    }
}
