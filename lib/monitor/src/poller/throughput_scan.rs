//! Selects the topics that each poll for throughput measures, and derives their writes from two measurements. Pure.
//!
//! A poll covers a limited number of partitions. The displayed topics come first. The others are measured in turns, and
//! only while the order or the filter of the list depends on them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::{NodeId, PartitionId, TopicId};
use kr_wire::time::Mono;

use crate::poller::displayed::DisplayedContent;
use crate::snapshot::throughput::{TopicMeasurement, Writes};
use crate::snapshot::{Known, TopicColumns, TopicList, UnknownReason};

/// Number of partitions after which a poll takes no further topic. Such a poll transfers about 400 KB.
const PARTITIONS_PER_POLL: usize = 2_500;
/// Minimum time between two measurements of a topic. Shorter ones give erratic rates.
const SPAN_MIN: Duration = Duration::from_secs(1);
/// Like [`SPAN_MIN`], for the overview. This leaves most of the budget to the polls that find problems.
const SUM_SPAN_MIN: Duration = Duration::from_secs(5);
/// Time for which a measurement is valid if one poll covers all topics.
const VALID_FOR: Duration = Duration::from_secs(15);
/// Additional time for each further poll of a round.
const VALID_PER_POLL: Duration = Duration::from_secs(6);
/// Time for which sizes are not requested after a denial, because brokers log each denial.
const DENIED_FOR: Duration = Duration::from_secs(60);

/// Log of a partition at its leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LeaderLog {
    pub(super) leader: NodeId,
    pub(super) start: i64,
    pub(super) end: i64,
    pub(super) bytes: Known<u64>,
}

/// Logs of a topic in the order of its partitions; `None` for a partition without a leader that answers.
pub(super) type TopicLogs = Vec<Option<LeaderLog>>;

/// Topics of one poll.
#[derive(Debug, Default)]
pub(super) struct ThroughputRequest {
    pub(super) at: Mono,
    /// Topics with the time for which their measurement will be valid.
    pub(super) topics: Vec<(Arc<TopicColumns>, Duration)>,
    /// Reason why sizes are not requested.
    pub(super) sizes_denied: Option<UnknownReason>,
}

#[derive(Debug)]
struct Baseline {
    at: Mono,
    valid_for: Duration,
    id: Option<TopicId>,
    logs: TopicLogs,
}

/// Previous measurements of topics.
#[derive(Debug, Default)]
pub(super) struct ThroughputScan {
    baselines: BTreeMap<Arc<str>, Baseline>,
    /// Time of each topic's last poll, even if it failed.
    polled: BTreeMap<Arc<str>, Mono>,
    sizes_denied: Option<(Mono, UnknownReason)>,
}

impl ThroughputScan {
    /// Returns the topics of the next poll: of the displayed ones and of the others, those that have waited longest. Also
    /// forgets expired baselines and denials.
    pub(super) fn next(
        &mut self,
        topics: &TopicList,
        shown: &DisplayedContent,
        now: Mono,
    ) -> ThroughputRequest {
        self.baselines.retain(|_, baseline| now < baseline.at + baseline.valid_for);
        self.polled.retain(|name, _| topics.get(name).is_some());
        self.sizes_denied.take_if(|(until, _)| *until <= now);

        let displayed: Vec<_> = shown.measured.iter().filter_map(|name| topics.get(name)).collect();
        let is_other =
            |topic: &&Arc<TopicColumns>| shown.measures_all && !shown.measured.contains(&topic.name);
        let others: Vec<_> = topics.iter().filter(is_other).collect();

        let mut request = ThroughputRequest { at: now, ..ThroughputRequest::default() };
        request.sizes_denied = self.sizes_denied.as_ref().map(|(_, reason)| reason.clone());
        let min_interval = if shown.measures_sum { SUM_SPAN_MIN } else { SPAN_MIN };
        self.add_longest_waiting(displayed, min_interval, &mut request);
        // For the overview, the turns of the others cause no poll of their own while a recent one has run.
        let is_due = |last: &Mono| *last + SUM_SPAN_MIN <= now;
        if !shown.measures_sum || !request.topics.is_empty() || self.polled.values().all(is_due) {
            self.add_longest_waiting(others, min_interval, &mut request);
        }
        request
    }

    /// Adds the candidates that have waited longest, up to the size of a poll. Those that were polled within
    /// `min_interval` are left out.
    fn add_longest_waiting(
        &self,
        mut candidates: Vec<&Arc<TopicColumns>>,
        min_interval: Duration,
        request: &mut ThroughputRequest,
    ) {
        // A measurement must stay valid until the topic's next turn, which comes after all other candidates.
        let all_partitions: usize = candidates.iter().map(|topic| topic.len()).sum();
        let further_polls = u32::try_from(all_partitions / PARTITIONS_PER_POLL).unwrap_or(u32::MAX);
        let valid_for = VALID_FOR + VALID_PER_POLL * further_polls;

        let last_polled = |topic: &TopicColumns| self.polled.get(&topic.name).copied();
        candidates.retain(|topic| last_polled(topic).is_none_or(|at| at + min_interval <= request.at));
        candidates.sort_by_cached_key(|topic| last_polled(topic));

        let mut added_partitions = 0;
        for topic in candidates {
            if added_partitions >= PARTITIONS_PER_POLL {
                break;
            }
            added_partitions += topic.len();
            request.topics.push((Arc::clone(topic), valid_for));
        }
    }

    /// Returns the measurements of the requested topics from their logs, which are in the same order. The logs become the
    /// baselines of the next measurement. If sizes were denied, they are not requested for a while.
    pub(super) fn learn(
        &mut self,
        request: ThroughputRequest,
        found: Vec<Known<TopicLogs>>,
    ) -> Vec<TopicMeasurement> {
        let has_requested_sizes = request.sizes_denied.is_none();
        if has_requested_sizes && let Some(reason) = denial_of_sizes(&found) {
            self.sizes_denied = Some((request.at + DENIED_FOR, reason.clone()));
        }

        let mut measurements = Vec::with_capacity(found.len());
        for ((topic, valid_for), logs) in request.topics.into_iter().zip(found) {
            self.polled.insert(Arc::clone(&topic.name), request.at);
            measurements.push(match logs {
                Ok(logs) => {
                    let current = Baseline { at: request.at, valid_for, id: topic.id, logs };
                    self.measure(&topic, current)
                }
                Err(reason) => self.fail(&topic.name, request.at, valid_for, reason),
            });
        }
        measurements
    }

    /// Returns a measurement without values. The baseline stays valid, so that the history continues after the outage.
    fn fail(
        &mut self,
        name: &Arc<str>,
        at: Mono,
        valid_for: Duration,
        reason: UnknownReason,
    ) -> TopicMeasurement {
        if let Some(baseline) = self.baselines.get_mut(name) {
            baseline.valid_for = (at - baseline.at) + valid_for;
        }
        let topic = Arc::clone(name);
        TopicMeasurement { topic, valid_for, records: Err(reason.clone()), size: None, writes: Err(reason) }
    }

    /// Compares the current logs of a topic with its previous baseline, which they then replace.
    fn measure(&mut self, topic: &TopicColumns, current: Baseline) -> TopicMeasurement {
        let name = &topic.name;
        let writes = match self.baselines.get(name) {
            // A topic that was deleted and created again has another id.
            Some(before) if before.id == current.id && before.at < current.at => {
                let unmeasured = unmeasured(topic, &before.logs, &current.logs);
                Ok(Writes { unmeasured, ..writes(&before.logs, &current.logs, current.at - before.at) })
            }
            _ => Err(UnknownReason::NotAsked),
        };
        let measurement = TopicMeasurement {
            topic: Arc::clone(name),
            valid_for: current.valid_for,
            records: records(&current.logs),
            size: total_size(&current.logs),
            writes,
        };

        self.baselines.insert(Arc::clone(name), current);
        measurement
    }
}

/// Returns the partitions that have a leader, but lack one of the two logs.
fn unmeasured(topic: &TopicColumns, before: &TopicLogs, now: &TopicLogs) -> Vec<PartitionId> {
    let with_logs = topic.partitions().zip(before.iter().zip(now));
    let unmeasured = with_logs.filter(|((_, partition), (before, now))| {
        partition.leader.is_some() && (before.is_none() || now.is_none())
    });
    unmeasured.map(|((id, _), _)| id).collect()
}

/// Returns the first denial among the sizes of the logs.
fn denial_of_sizes(found: &[Known<TopicLogs>]) -> Option<&UnknownReason> {
    let known_topics = found.iter().flatten();
    let logs = known_topics.flat_map(|logs| logs.iter().flatten());
    let mut reasons = logs.filter_map(|log| log.bytes.as_ref().err());
    reasons.find(|reason| matches!(reason, UnknownReason::Denied(_)))
}

/// Returns the size of a topic in bytes. It is unknown unless that of every partition is known.
fn total_size(logs: &TopicLogs) -> Option<u64> {
    let mut total = 0_u64;
    for log in logs {
        let Some(LeaderLog { bytes: Ok(bytes), .. }) = log else { return None };
        total = total.checked_add(*bytes)?;
    }
    Some(total)
}

fn records(logs: &TopicLogs) -> Known<i64> {
    let counts = logs.iter().map(|log| log.as_ref().map(|log| log.end.saturating_sub(log.start).max(0)));
    let sum = counts.into_iter().try_fold(0_i64, |sum, count| Some(sum.saturating_add(count?)));
    sum.ok_or_else(|| UnknownReason::Unreachable("a partition has no leader that answers".into()))
}

/// Returns the writes between two measurements. A partition without a leader accepts none.
fn writes(before: &TopicLogs, now: &TopicLogs, span: Duration) -> Writes {
    let mut sum =
        Writes { span, records: 0, by_partition: Arc::default(), unmeasured: Vec::new(), bytes: Ok(0) };
    let mut by_partition = vec![0; before.len().min(now.len())];
    for (index, (before, now)) in before.iter().zip(now).enumerate() {
        let (Some(before), Some(now)) = (before, now) else { continue };
        let records = u64::try_from(now.end.saturating_sub(before.end)).unwrap_or(0);
        by_partition[index] = u32::try_from(records).unwrap_or(u32::MAX);
        sum.records = sum.records.saturating_add(records);
        sum.bytes = sum.bytes.and_then(|sum| Ok(sum.saturating_add(bytes_written(before, now, records)?)));
    }
    Writes { by_partition: by_partition.into(), ..sum }
}

/// Returns the growth of a log. If retention, compaction or another leader changed its size as well, the result is an
/// estimate from the average size of a record.
fn bytes_written(before: &LeaderLog, now: &LeaderLog, records: u64) -> Known<u64> {
    let size = now.bytes.clone()?;
    let is_same_log = (before.leader, before.start) == (now.leader, now.start);
    let growth = match before.bytes {
        Ok(size_before) if is_same_log => size.checked_sub(size_before),
        _ => None,
    };
    let estimate = || (size as f64 / now.end.saturating_sub(now.start).max(1) as f64 * records as f64) as u64;
    Ok(growth.unwrap_or_else(estimate))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::Partition;

    fn at(seconds: u64) -> Mono {
        Mono::default() + Duration::from_secs(seconds)
    }

    fn topics(names: &str, partitions: usize) -> TopicList {
        let mut topics = TopicList::default();
        for name in names.chars() {
            let mut topic = TopicColumns::new(name.to_string(), None, false);
            for _ in 0..partitions {
                topic.push(Partition { leader: None, epoch: None, replicas: &[], isr: &[], offline: &[] });
            }
            topics.insert(Arc::new(topic));
        }
        topics
    }

    fn shown(names: &str, measures_all: bool) -> DisplayedContent {
        let measured = names.chars().map(|name| name.to_string().into()).collect();
        DisplayedContent { measured, measures_all, ..DisplayedContent::default() }
    }

    fn log(leader: i32, start: i64, end: i64, bytes: u64) -> Option<LeaderLog> {
        Some(LeaderLog { leader: NodeId(leader), start, end, bytes: Ok(bytes) })
    }

    /// Returns the names of the topics in three polls.
    fn rounds(shown: &DisplayedContent) -> [String; 3] {
        let (topics, mut scan) = (topics("abcdef", PARTITIONS_PER_POLL / 2), ThroughputScan::default());
        [0, 2, 4].map(|second| {
            let request = scan.next(&topics, shown, at(second));
            let found = vec![Err(UnknownReason::NotAsked); request.topics.len()];
            scan.learn(request, found).iter().map(|found| &*found.topic).collect()
        })
    }

    #[test]
    fn only_displayed_topics_are_measured_unless_the_order_depends_on_all() {
        assert_eq!(rounds(&shown("c", false)), ["c", "c", "c"]);
        assert_eq!(rounds(&shown("abc", false)), ["ab", "ca", "ba"]);
        assert_eq!(rounds(&shown("c", true)), ["cab", "cde", "cfa"]);
    }

    #[test]
    fn topics_are_measured_less_often_for_a_sum() {
        assert_eq!(rounds(&DisplayedContent { measures_sum: true, ..shown("c", false) }), ["c", "", ""]);
    }

    #[test]
    fn other_topics_add_no_poll_to_those_for_a_sum() {
        let (topics, mut scan) = (topics("abc", PARTITIONS_PER_POLL), ThroughputScan::default());
        let shown =
            DisplayedContent { measures_sum: true, measures_all: true, ..DisplayedContent::default() };
        let polled = [0, 2, 4, 6, 8, 10, 12].map(|second| {
            let request = scan.next(&topics, &shown, at(second));
            let count = request.topics.len();
            scan.learn(request, vec![Ok(Vec::new()); count]);
            count
        });
        assert_eq!(polled, [1, 0, 0, 1, 0, 0, 1]);
    }

    #[test]
    fn writes_need_a_recent_earlier_measurement() {
        let (topics, mut scan) = (topics("t", 1), ThroughputScan::default());
        let mut measure = |second, end: i64| {
            let request = scan.next(&topics, &shown("t", false), at(second));
            let found = scan.learn(request, vec![Ok(vec![log(1, 5, end, end as u64 * 10)])]).remove(0);
            (found.records, found.writes)
        };
        assert_eq!(measure(0, 10), (Ok(5), Err(UnknownReason::NotAsked)));
        assert_eq!(
            measure(2, 30),
            (
                Ok(25),
                Ok(Writes {
                    span: Duration::from_secs(2),
                    records: 20,
                    by_partition: [20].into(),
                    unmeasured: Vec::new(),
                    bytes: Ok(200)
                })
            )
        );
        assert_eq!(measure(60, 99), (Ok(94), Err(UnknownReason::NotAsked)));
    }

    #[test]
    fn retention_compaction_and_elections_do_not_distort_the_bytes() {
        let bytes = |now| writes(&vec![log(1, 0, 100, 1_000)], &vec![now], SPAN_MIN).bytes;
        assert_eq!(bytes(log(1, 0, 110, 1_300)), Ok(300));
        assert_eq!(bytes(log(1, 60, 110, 500)), Ok(100), "retention");
        assert_eq!(bytes(log(1, 0, 100, 200)), Ok(0), "compaction");
        assert_eq!(bytes(log(2, 0, 100, 9_000)), Ok(0), "the new leader has not compacted its log");
    }

    #[test]
    fn offline_partition_leaves_the_rate_known_and_the_count_unknown() {
        let now = vec![log(1, 0, 7, 70), None];
        assert_eq!(writes(&vec![log(1, 0, 0, 0), log(2, 0, 5, 50)], &now, SPAN_MIN).records, 7);
        assert!(records(&now).is_err());
    }

    #[test]
    fn silent_leader_hides_only_its_own_writes_and_no_history() {
        let mut topic = TopicColumns::new("t", None, false);
        for leader in [1, 2] {
            topic.push(Partition {
                leader: Some(NodeId(leader)),
                epoch: None,
                replicas: &[],
                isr: &[],
                offline: &[],
            });
        }
        let (mut topics, mut scan) = (TopicList::default(), ThroughputScan::default());
        topics.insert(Arc::new(topic));
        let mut measure = |second, logs| {
            let request = scan.next(&topics, &shown("t", false), at(second));
            scan.learn(request, vec![logs]).remove(0).writes.map(|writes| (writes.records, writes.unmeasured))
        };
        let both = |end| Ok(vec![log(1, 0, end, 0), log(2, 0, end, 0)]);
        let silent = || UnknownReason::Unreachable("silent".into());

        assert_eq!(measure(0, both(10)), Err(UnknownReason::NotAsked));
        assert_eq!(measure(2, Ok(vec![log(1, 0, 30, 0), None])), Ok((20, vec![PartitionId(1)])));
        assert_eq!(measure(4, both(40)), Ok((10, vec![PartitionId(1)])));
        for second in [14, 24, 34] {
            assert_eq!(measure(second, Err(silent())), Err(silent()));
        }
        assert_eq!(measure(44, both(50)), Ok((20, Vec::new())));
    }

    #[test]
    fn denied_sizes_are_not_requested_for_a_while() {
        let (topics, mut scan) = (topics("t", 1), ThroughputScan::default());
        let denied = UnknownReason::Denied("no right".into());
        let request = scan.next(&topics, &shown("t", false), at(0));
        let log = LeaderLog { leader: NodeId(1), start: 0, end: 0, bytes: Err(denied.clone()) };
        scan.learn(request, vec![Ok(vec![Some(log)])]);
        assert_eq!(scan.next(&topics, &shown("t", false), at(59)).sizes_denied, Some(denied));
        assert_eq!(scan.next(&topics, &shown("t", false), at(60)).sizes_denied, None);
    }
}
