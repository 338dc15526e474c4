//! Record counts and write rates of topics. Kafka reports no rates, so they are the differences between two
//! measurements of the logs.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::PartitionId;

use crate::snapshot::{Known, Time, UnknownReason};

/// Period that the history of a topic covers.
const HISTORY: Duration = Duration::from_secs(300);
/// Period over which the current rates are averaged.
const RATE_PERIOD: Duration = Duration::from_secs(6);

/// Writes to a topic between two measurements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Writes {
    /// Time between the measurements; not zero.
    pub span: Duration,
    /// Number of records, including the markers of transactions.
    pub records: u64,
    /// Number of records in each partition.
    pub by_partition: Arc<[u32]>,
    /// Partitions whose leader has not answered both times. Their writes are missing in all numbers.
    pub unmeasured: Vec<PartitionId>,
    /// Size in the logs of the leaders, after compression.
    pub bytes: Known<u64>,
}

impl Writes {
    fn records_in(&self, partition: PartitionId) -> Option<u64> {
        self.by_partition.get(usize::try_from(partition.0).ok()?).copied().map(u64::from)
    }
}

/// Measurement of a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicMeasurement {
    /// Topic name.
    pub topic: Arc<str>,
    /// Time after which the measurement is outdated. It is longer if many topics are measured in turns.
    pub valid_for: Duration,
    /// Difference between the end and start offsets. Compaction and transactions leave fewer records.
    pub records: Known<i64>,
    /// Size of the logs at the leaders, if all are known.
    pub size: Option<u64>,
    /// Writes since the previous measurement; [`UnknownReason::NotAsked`] for the first one.
    pub writes: Known<Writes>,
}

/// Latest measurement of a topic with its recent writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Throughput {
    /// Time of the latest measurement.
    pub as_of: Time,
    /// Latest measurement.
    pub latest: TopicMeasurement,
    /// Writes with the end of their period, oldest first.
    history: VecDeque<(Time, Writes)>,
}

impl Throughput {
    /// Adds a measurement to the earlier ones.
    pub fn after(before: Option<&Self>, as_of: Time, latest: TopicMeasurement) -> Self {
        let before = if latest.writes == Err(UnknownReason::NotAsked) { None } else { before };
        let earlier = before.into_iter().flat_map(|before| &before.history);
        let mut history: VecDeque<_> =
            earlier.filter(|(at, _)| as_of.since(*at) < HISTORY).cloned().collect();
        history.extend(latest.writes.iter().map(|writes| (as_of, writes.clone())));
        Self { as_of, latest, history }
    }

    /// Returns true unless the latest measurement is outdated.
    pub fn is_current(&self, now: Time) -> bool {
        now.since(self.as_of) < self.latest.valid_for
    }

    /// Returns true if the current rates lack the writes to some partitions.
    pub fn is_lower_bound(&self) -> bool {
        self.recent().any(|writes| !writes.unmeasured.is_empty())
    }

    /// Returns the current number of a unit per second. It may be a [lower bound](Self::is_lower_bound).
    pub fn rate(&self, unit: WriteUnit) -> Known<f64> {
        self.average(|writes| unit.of(writes))
    }

    /// Returns the current number of records per second in a partition.
    pub fn partition_rate(&self, partition: PartitionId) -> Known<f64> {
        self.average(|writes| {
            if writes.unmeasured.contains(&partition) {
                return Err(UnknownReason::Unreachable("its leader does not answer".into()));
            }
            writes.records_in(partition).ok_or(UnknownReason::NotAsked)
        })
    }

    /// Returns up to `count` of the last rates of records in the topic or one of its partitions, oldest first.
    pub fn last_record_rates(&self, partition: Option<PartitionId>, count: usize) -> Vec<f64> {
        let rate = |(_, writes): &(Time, Writes)| {
            let records = partition.map_or(Some(writes.records), |partition| writes.records_in(partition))?;
            Some(records as f64 / writes.span.as_secs_f64())
        };
        self.history.iter().skip(self.history.len().saturating_sub(count)).filter_map(rate).collect()
    }

    /// Returns the periods of up to `count` of the last rates, newest first.
    pub fn last_periods(&self, count: usize) -> impl Iterator<Item = Duration> {
        self.history.iter().rev().take(count).map(|(_, writes)| writes.span)
    }

    /// Returns the writes over which the current rates are averaged.
    fn recent(&self) -> impl Iterator<Item = &Writes> {
        let recent = self.history.iter().rev().take_while(|(at, _)| self.as_of.since(*at) < RATE_PERIOD);
        recent.map(|(_, writes)| writes)
    }

    fn average(&self, amount: impl Fn(&Writes) -> Known<u64>) -> Known<f64> {
        amount(self.latest.writes.as_ref().map_err(Clone::clone)?)?;
        let known = self.recent().filter_map(|writes| Some((amount(writes).ok()?, writes.span)));
        let (sum, span) = known.fold((0, Duration::ZERO), |(sum, all), (one, span)| (sum + one, all + span));
        Ok(sum as f64 / span.as_secs_f64())
    }

    /// Returns the earlier rates, oldest first, each with its time in seconds relative to `now`.
    pub fn rates(&self, unit: WriteUnit, now: Time) -> Vec<(f64, f64)> {
        let point = |(at, writes): &(Time, Writes)| {
            Some((-now.since(*at).as_secs_f64(), unit.of(writes).ok()? as f64 / writes.span.as_secs_f64()))
        };
        self.history.iter().filter_map(point).collect()
    }
}

/// Unit of a write rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteUnit {
    /// Records.
    Records,
    /// Bytes.
    Bytes,
}

impl WriteUnit {
    fn of(self, writes: &Writes) -> Known<u64> {
        match self {
            Self::Records => Ok(writes.records),
            Self::Bytes => writes.bytes.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the state after measurements at intervals of two seconds.
    fn measured(records: &[Known<u64>]) -> Throughput {
        let add = |before: Option<Throughput>, (index, records): (i64, &Known<u64>)| {
            let span = Duration::from_secs(2);
            let writes = records.clone().map(|records| Writes {
                span,
                records,
                by_partition: Arc::default(),
                unmeasured: Vec::new(),
                bytes: Ok(records * 10),
            });
            let latest = TopicMeasurement {
                topic: "t".into(),
                valid_for: span * 5,
                records: Ok(0),
                size: None,
                writes,
            };
            Some(Throughput::after(before.as_ref(), Time(index * 2_000), latest))
        };
        (0..).zip(records).fold(None, add).unwrap()
    }

    #[test]
    fn rate_is_the_average_of_the_last_seconds() {
        let throughput = measured(&[Ok(9_000), Ok(10), Ok(20), Ok(30)]);
        assert_eq!(throughput.rate(WriteUnit::Records), Ok(10.0));
        assert_eq!(throughput.rate(WriteUnit::Bytes), Ok(100.0));
        assert_eq!(throughput.rates(WriteUnit::Records, Time(6_000))[..2], [(-6.0, 4_500.0), (-4.0, 5.0)]);
        assert!(throughput.is_current(Time(15_000)) && !throughput.is_current(Time(16_000)));
    }

    #[test]
    fn failed_measurement_hides_the_rate_and_keeps_the_history() {
        let silent = UnknownReason::Unreachable("silent".into());
        let throughput = measured(&[Ok(10), Err(silent.clone())]);
        assert_eq!(throughput.rate(WriteUnit::Records), Err(silent));
        assert_eq!(throughput.rates(WriteUnit::Records, Time(0)).len(), 1);
    }

    #[test]
    fn history_is_bounded_and_restarts_after_an_interruption() {
        assert_eq!(measured(&vec![Ok(1); 400]).history.len(), 150);
        assert_eq!(measured(&[Ok(1), Err(UnknownReason::NotAsked), Ok(1)]).history.len(), 1);
    }
}
