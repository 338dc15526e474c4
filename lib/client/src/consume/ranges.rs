//! Start and end positions for reading, and their conversion to offsets.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::ReadNotice;
use super::by_time::{FoundOffsets, TimeSearch};
use crate::Client;
use crate::admin::{FoundOffset, OffsetSpec, RetryLimit, TopicPartition};
use crate::error::Error;

/// Position to start reading a partition at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartAt {
    /// First record.
    Earliest,
    /// End of the partition.
    Latest,
    /// This offset, or the first record if the offset was deleted.
    Offset(Offset),
    /// This many offsets before the end.
    Tail(i64),
    /// This many offsets after the first record.
    Skip(i64),
    /// First record with at least this timestamp, in milliseconds since 1970.
    Timestamp(i64),
}

/// Position at which reading stops. The record there is not returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopBefore {
    /// This offset.
    Offset(Offset),
    /// First record with at least this timestamp, in milliseconds since 1970.
    Timestamp(i64),
}

/// Part of a partition to read, before the offsets are known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadPlan {
    /// Partition to read.
    pub topic_partition: TopicPartition,
    /// Start position.
    pub start: StartAt,
    /// True to stop at the end that the partition has when its offsets are looked up.
    pub to_the_end: bool,
    /// Additional position at which reading stops.
    pub stop: Option<StopBefore>,
}

impl ReadPlan {
    /// Returns true if reading ends at some point.
    pub fn has_end(&self) -> bool {
        self.to_the_end || self.stop.is_some()
    }
}

/// Part of a partition to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetRange {
    /// Partition to read.
    pub topic_partition: TopicPartition,
    /// First offset to read.
    pub from: Offset,
    /// First offset after the range; `None` to continue without end.
    pub until: Option<Offset>,
}

/// Part of a partition to read, with the bounds that its log had at the lookup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocatedRange {
    /// Offsets to read.
    pub range: OffsetRange,
    /// Log start offset.
    pub log_start: Offset,
    /// High watermark.
    pub log_end: Offset,
    /// Requested offsets at which the range ends early, because the transaction at the first one is open.
    hidden: Range<Offset>,
    /// End of the range if it is the end offset that the broker has listed, and not a requested position.
    pub listed_end: Option<Offset>,
}

impl LocatedRange {
    /// Returns a notice if an open transaction hides requested offsets.
    pub fn open_transaction(&self) -> Option<ReadNotice> {
        (!self.hidden.is_empty()).then(|| ReadNotice::BehindTransaction(self.hidden.clone()))
    }
}

/// Position to look up for a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lookup {
    HighWatermark,
    /// End for the isolation level of the reader.
    End,
    LogStart,
    StartTime,
    StopTime,
}

impl Lookup {
    /// Returns the position to request for each plan that needs it.
    fn specs(self, plans: &[&ReadPlan], isolation: IsolationLevel) -> Vec<(TopicPartition, OffsetSpec)> {
        plans
            .iter()
            .filter_map(|plan| Some((plan.topic_partition.clone(), self.spec(plan, isolation)?)))
            .collect()
    }

    /// Returns the position to request, or `None` if the plan does not need it.
    fn spec(self, plan: &ReadPlan, isolation: IsolationLevel) -> Option<OffsetSpec> {
        match (self, plan.start, plan.stop) {
            (Self::HighWatermark, ..) if isolation == IsolationLevel::ReadCommitted => {
                Some(OffsetSpec::Latest)
            }
            (Self::End, ..) => Some(OffsetSpec::Latest),
            (Self::LogStart, ..) => Some(OffsetSpec::Earliest),
            (Self::StartTime, StartAt::Timestamp(ms), _)
            | (Self::StopTime, _, Some(StopBefore::Timestamp(ms))) => Some(OffsetSpec::Timestamp(ms)),
            _ => None,
        }
    }
}

impl Client {
    /// Looks up the start offsets and, with `to_the_end`, the current end offsets. Fails if one partition is
    /// unavailable.
    pub async fn spans(
        &self,
        starts: &[(TopicPartition, StartAt)],
        to_the_end: bool,
        isolation: IsolationLevel,
    ) -> Result<Vec<OffsetRange>, Error> {
        let plan = |(partition, start): &(TopicPartition, StartAt)| ReadPlan {
            topic_partition: partition.clone(),
            start: *start,
            to_the_end,
            stop: None,
        };
        let plans: Vec<ReadPlan> = starts.iter().map(plan).collect();
        let mut found = self.find_spans(&plans, isolation, RetryLimit::Deadline).await;
        starts
            .iter()
            .filter_map(|(partition, _)| found.remove(partition))
            .map(|found| Ok(found?.range))
            .collect()
    }

    /// Looks up start and end offsets, with retries until the deadline. The result contains every partition.
    pub async fn spans_of(
        &self,
        plans: &[ReadPlan],
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, Result<LocatedRange, Error>> {
        self.find_spans(plans, isolation, RetryLimit::Deadline).await
    }

    /// Looks up start and end offsets without retries. The result contains every partition.
    pub async fn spans_now(
        &self,
        plans: &[ReadPlan],
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, Result<LocatedRange, Error>> {
        self.find_spans(plans, isolation, RetryLimit::None).await
    }

    /// Looks up start and end offsets. The result contains every partition.
    pub(crate) async fn find_spans(
        &self,
        plans: &[ReadPlan],
        isolation: IsolationLevel,
        limit: RetryLimit,
    ) -> BTreeMap<TopicPartition, Result<LocatedRange, Error>> {
        let look_up = |lookup, plans| self.look_up_for(lookup, plans, isolation, limit);
        let all = Vec::from_iter(plans);
        let (high_watermarks, mut ends, starts) = tokio::join!(
            biased;
            look_up(Lookup::HighWatermark, all.clone()),
            look_up(Lookup::End, all.clone()),
            look_up(Lookup::LogStart, all)
        );

        // An end below the high watermark looks like an open transaction. It may only be older, because a retry can change
        // the order of the lookups, so it is looked up again.
        let ends_before_high_watermark =
            |plan: &&ReadPlan| match (offset_in(&ends, plan), offset_in(&high_watermarks, plan)) {
                (Some(end), Some(high_watermark)) => end < high_watermark,
                _ => false,
            };
        let to_recheck = plans.iter().filter(ends_before_high_watermark).collect();
        ends.extend(look_up(Lookup::End, to_recheck).await);

        // Times are looked up after the ends. If a lookup finds no record that recent, there is then none before the end.
        let is_available = |plan: &&ReadPlan| ends.get(&plan.topic_partition).is_some_and(Result::is_ok);
        let available: Vec<_> = plans.iter().filter(is_available).collect();
        let (at_start, at_stop) = tokio::join!(
            self.look_up_time(Lookup::StartTime, &available, &ends, isolation, limit),
            self.look_up_time(Lookup::StopTime, &available, &ends, isolation, limit)
        );

        let mut lookups = [high_watermarks, ends, starts, at_start, at_stop];
        let mut spans = BTreeMap::new();
        for plan in plans {
            let offsets = lookups.each_ref().map(|found| offset_in(found, plan));
            spans.insert(plan.topic_partition.clone(), Ok(span(plan, offsets)));
        }

        // A failed lookup replaces the range of its partition. The order is reversed so that the first error wins.
        lookups.reverse();
        for (partition, found) in lookups.into_iter().flatten() {
            if let Err(error) = found {
                spans.insert(partition, Err(error));
            }
        }
        spans
    }

    /// Looks up the record at the start time or the stop time, for the plans that have one.
    async fn look_up_time(
        &self,
        lookup: Lookup,
        plans: &[&ReadPlan],
        ends: &FoundOffsets,
        isolation: IsolationLevel,
        limit: RetryLimit,
    ) -> FoundOffsets {
        let mut found = self.look_up_for(lookup, plans.to_vec(), isolation, limit).await;

        let mut searches =
            Box::pin(self.missed_searches(&lookup.specs(plans, isolation), &found, isolation)).await;
        for plan in plans {
            if let Some(OffsetSpec::Timestamp(time_ms)) = lookup.spec(plan, isolation)
                && let Some(first) = offset_in(&found, plan)
                && let Some(end) = offset_in(ends, plan)
            {
                searches.insert(plan.topic_partition.clone(), TimeSearch { time_ms, offsets: first..end });
            }
        }

        let mut records = Box::pin(self.first_records_since(searches, isolation)).await;
        for plan in plans {
            let Some(record) = records.remove(&plan.topic_partition) else { continue };
            // The broker's result shows that the time has passed, so a reader that follows does not wait for it.
            let fallback = if plan.to_the_end { None } else { offset_in(ends, plan) };
            let result = record.map(|offset| FoundOffset {
                offset: offset.or(fallback),
                timestamp_ms: None,
                leader_epoch: None,
            });
            found.insert(plan.topic_partition.clone(), result);
        }
        found
    }

    /// Looks up one position for the plans that need it.
    async fn look_up_for(
        &self,
        lookup: Lookup,
        plans: Vec<&ReadPlan>,
        isolation: IsolationLevel,
        limit: RetryLimit,
    ) -> FoundOffsets {
        let partitions = lookup.specs(&plans, isolation);
        let isolation =
            if lookup == Lookup::HighWatermark { IsolationLevel::ReadUncommitted } else { isolation };
        match limit {
            RetryLimit::Deadline => self.offsets(&partitions, isolation).await,
            RetryLimit::None => {
                let wait = self.options().request_timeout.min(self.options().timeout);
                let distinct = Vec::from_iter(partitions.into_iter().collect_map());
                self.ask_leaders(distinct, isolation, wait).await.into_iter().collect()
            }
        }
    }
}

/// Returns the offset that a lookup has found for the partition of a plan.
fn offset_in(found: &FoundOffsets, plan: &ReadPlan) -> Option<Offset> {
    found.get(&plan.topic_partition)?.as_ref().ok()?.offset
}

/// Combines the results of each [`Lookup`].
pub(super) fn span(
    plan: &ReadPlan,
    [high_watermark, end, begin, at_start, at_stop]: [Option<Offset>; 5],
) -> LocatedRange {
    let end = end.unwrap_or(Offset::ZERO);
    let begin = begin.unwrap_or(Offset::ZERO);

    let from = match plan.start {
        StartAt::Earliest => begin,
        StartAt::Latest => end,
        StartAt::Offset(offset) => offset.max(begin),
        StartAt::Tail(count) => Offset(end.0.saturating_sub(count.max(0))).max(begin),
        StartAt::Skip(count) => Offset(begin.0.saturating_add(count.max(0))).min(end),
        // If no record is that recent, reading starts with the next new record.
        StartAt::Timestamp(_) => at_start.unwrap_or(end),
    };
    let stop = match plan.stop {
        Some(StopBefore::Offset(offset)) => Some(offset),
        // If no record is that recent, there is no position to stop at.
        Some(StopBefore::Timestamp(_)) => at_stop,
        None => None,
    };

    let until = [plan.to_the_end.then_some(end), stop].into_iter().flatten().min();
    let log_end = high_watermark.map_or(end, |high_watermark| high_watermark.max(end));
    let wanted_end = if plan.to_the_end { stop.map_or(log_end, |stop| stop.min(log_end)) } else { end };
    let range = OffsetRange { topic_partition: plan.topic_partition.clone(), from, until };
    let listed_end = (plan.to_the_end && stop.is_none_or(|stop| end < stop)).then_some(end);
    LocatedRange { range, log_start: begin, log_end, hidden: end..wanted_end, listed_end }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn open_transaction_is_reported_only_if_it_hides_requested_offsets() {
        let notice = |high_watermark, to_the_end, stop: Option<i64>| {
            let (topic_partition, stop) =
                (TopicPartition::new("t", PartitionId(0)), stop.map(Offset).map(StopBefore::Offset));
            let plan = ReadPlan { topic_partition, start: StartAt::Earliest, to_the_end, stop };
            span(&plan, [Some(Offset(high_watermark)), Some(Offset(4)), None, None, None]).open_transaction()
        };
        let hidden = |end| Some(ReadNotice::BehindTransaction(Offset(4)..Offset(end)));
        assert_eq!([notice(9, true, None), notice(9, true, Some(6))], [hidden(9), hidden(6)]);
        assert_eq!(
            [notice(9, true, Some(4)), notice(9, false, None), notice(3, true, None)],
            [None, None, None]
        );
    }

    #[test]
    fn reading_stops_at_the_first_of_several_ends() {
        let plan = |to_the_end, stop| ReadPlan {
            topic_partition: TopicPartition::new("t", PartitionId(0)),
            start: StartAt::Tail(3),
            to_the_end,
            stop,
        };
        let until = |to_the_end, stop, at_stop: Option<i64>| {
            let answers = [None, Some(Offset(20)), Some(Offset(5)), None, at_stop.map(Offset)];
            let span = span(&plan(to_the_end, stop), answers).range;
            assert_eq!(span.from, Offset(17));
            span.until.map(|offset| offset.0)
        };
        let (offset, time) = (|at| Some(StopBefore::Offset(Offset(at))), Some(StopBefore::Timestamp(1)));
        assert_eq!(until(false, None, None), None);
        assert_eq!(until(true, None, None), Some(20));
        assert_eq!((until(true, offset(30), None), until(true, offset(18), None)), (Some(20), Some(18)));
        assert_eq!((until(false, offset(30), None), until(false, time, None)), (Some(30), None));
        assert_eq!((until(true, time, None), until(true, time, Some(19))), (Some(20), Some(19)));
    }
}
