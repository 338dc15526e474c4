//! Judges a group by "Alarms for groups" in `docs/reference/alarms.md`. Knows when each record arrived, and when `kr`
//! looked. Uses no code of the product. Times are in seconds.
//!
//! Either answer is accepted within these tolerances:
//!
//! - An arrival is known only to lie between two polls, and a wait may be wrong by another [`TOLERANCE`].
//! - Without a true timestamp, an earlier record has waited at least since the first poll. A later one is dated to within
//!   an eighth of the longest wait so far.
//! - Without the right to read, a marker may count as a record, and a single record as a marker.
//! - An old backlog that is lower than after its previous fall may count as a new low. It must count if it is lower than
//!   ever by the writes of [`CLEAR_FALL`].
//! - A view may take [`SETTLING`] to notice that members have come or gone, or that they do not catch up.
//! - Twelve minutes with members may count if they were interrupted.
//! - A partition that cannot be read need not start an alarm, and need not end one.
//! - A partition need not be late for [`NEW_LOW_WITHIN`] after the sum of several old backlogs may have fallen.
//! - A record need not count if compaction has removed it before the view could read it, or read it again after an outage.

use super::workload::{LogEntry, MINUTE, PartitionLog, Phase, Workload};

const DEFAULT_LIMIT: i64 = 12 * MINUTE;
const STOPPED_LIMIT: i64 = 2 * MINUTE;
const SERVICE_AFTER: i64 = 12 * MINUTE;
const NEW_LOW_WITHIN: i64 = 2 * MINUTE;
const STOPPED_AFTER: i64 = MINUTE;

const CLEAR_FALL: i64 = 80;
const SETTLING: i64 = 30;
const TOLERANCE: i64 = 5;

/// Part of the rule that decides a poll.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    OverLimitInDroppedTopic,
    LateAfterCompaction,
    DeclaredButDeleted,
    OverDeclaredLimit,
    OverDefaultLimit,
    OverLimitByTimestamp,
    ServiceStopped,
    LateBeforeMembersLeft,
    LateBeforeOutage,
    WithinLimit,
    WithinLimitDespiteTimestamp,
    OnlyOldMarkers,
    CatchingUp,
    NoLimit,
    DroppedWithoutLimit,
    Deleted,
    WithinTolerance,
}

impl Outcome {
    /// Outcomes that require the alarm.
    pub const LATE: [Self; 9] = [
        Self::OverLimitInDroppedTopic,
        Self::LateAfterCompaction,
        Self::DeclaredButDeleted,
        Self::OverDeclaredLimit,
        Self::OverDefaultLimit,
        Self::OverLimitByTimestamp,
        Self::ServiceStopped,
        Self::LateBeforeMembersLeft,
        Self::LateBeforeOutage,
    ];
    /// Outcomes that forbid it.
    pub const NOT_LATE: [Self; 7] = [
        Self::WithinLimit,
        Self::WithinLimitDespiteTimestamp,
        Self::OnlyOldMarkers,
        Self::CatchingUp,
        Self::NoLimit,
        Self::DroppedWithoutLimit,
        Self::Deleted,
    ];
}

/// Bounds of the wait that `kr` can know.
#[derive(Clone, Copy, Debug, Default)]
struct Wait {
    least: i64,
    most: i64,
}

/// Polls of one partition.
#[derive(Clone, Default)]
struct Readings {
    times: Vec<i64>,
    backlogs: Vec<usize>,
    backlog_after_fall: Option<usize>,
    /// Wait of the oldest unread record at the last poll.
    wait: Wait,
    longest_wait: i64,
    possible_low: Option<i64>,
    /// Committed offset, with the first remaining record at the first poll that found one after it.
    first_found: Option<(usize, usize)>,
    /// Time of the last poll at which the members were seen not to read the topic.
    seen_dropped: Option<i64>,
    /// Start of the current series of polls in which the wait was surely over the default limit.
    overdue_since: Option<i64>,
    /// True if the partition required the alarm at the last poll.
    was_late: bool,
}

impl Readings {
    /// Adds a backlog. Returns true if it may count as a new low.
    fn add(&mut self, now: i64, backlog: usize) -> bool {
        let has_fallen = self.backlogs.last().is_some_and(|before| backlog < *before);
        self.backlogs.push(backlog);
        self.times.push(now);
        has_fallen && self.backlog_after_fall.replace(backlog).is_none_or(|before| backlog < before)
    }

    /// Returns the least that the last poll has added to the sum of the old backlogs.
    fn least_growth(&self, was_old: bool) -> i64 {
        let [.., before, after] = self.backlogs[..] else { return 0 };
        let growth = after as i64 - before as i64;
        if self.wait.least > NEW_LOW_WITHIN + TOLERANCE {
            growth
        } else if was_old || self.wait.most > NEW_LOW_WITHIN - TOLERANCE {
            growth.min(0)
        } else {
            0
        }
    }

    fn is_near_default_limit(&self) -> bool {
        self.wait.most > DEFAULT_LIMIT - NEW_LOW_WITHIN - TOLERANCE
    }

    fn has_fallen_clearly(&self, now: i64, log: &PartitionLog) -> bool {
        let earlier = self.times.partition_point(|time| now - time >= NEW_LOW_WITHIN);
        let lowest = self.backlogs.iter().take(earlier + 1).min();
        let margin = log.producer.offsets_in(CLEAR_FALL);

        let was_overdue = self.overdue_since.is_some_and(|since| now - since >= NEW_LOW_WITHIN);
        was_overdue
            && self.backlogs.last().zip(lowest).is_some_and(|(backlog, lowest)| backlog + margin < *lowest)
    }

    fn update_wait(&mut self, log: &PartitionLog, workload: &Workload) {
        let now = workload.now;
        let record = log.record_from(log.committed).map(|offset| log.entries[offset]);
        self.longest_wait = self.longest_wait.max(record.map_or(0, |record| now - record.arrived));
        self.wait = record.map(|record| self.wait_of(record, workload)).unwrap_or_default();

        if self.first_found.is_none_or(|(committed, _)| committed != log.committed) {
            self.first_found = log.remaining_from(log.committed).map(|offset| (log.committed, offset));
        }
        if let Some((_, offset)) = self.first_found {
            let remaining = self.wait_of(log.entries[offset], workload);
            self.wait = Wait {
                least: remaining.least.min(self.wait.least),
                most: remaining.most.max(self.wait.most),
            };
        }

        if workload.setup.is_read_denied
            && let [first, rest @ ..] = &log.entries[log.committed..]
        {
            let least = if rest.is_empty() { 0 } else { self.wait.least };
            self.wait = Wait { least, ..self.wait_of(*first, workload) };
        }
        self.overdue_since = (self.wait.least > DEFAULT_LIMIT).then(|| self.overdue_since.unwrap_or(now));
    }

    fn wait_of(&self, entry: LogEntry, workload: &Workload) -> Wait {
        let now = workload.now;
        let timestamp = if workload.setup.is_read_denied { None } else { entry.timestamp };
        let (before, after) = self.times.split_at(self.times.partition_point(|time| *time < entry.arrived));
        let watched = after.first().map_or(0, |time| now - time);

        if let Some(last_without) = before.last() {
            let error = if timestamp == Some(entry.arrived) { 0 } else { self.longest_wait / 8 };
            return Wait { least: watched - error, most: now - last_without + error };
        }
        let age = timestamp.map_or(0, |timestamp| now - timestamp);
        Wait { least: watched.max(age), most: age.max(now - entry.arrived) }
    }
}

/// Everything that a running view could have seen.
#[derive(Default)]
pub(super) struct Ledger {
    partitions: Vec<Readings>,
    last_poll: i64,
    /// Time of the last poll that followed an outage of the coordinator.
    resumed: i64,
    first_members: Option<i64>,
    last_members: Option<i64>,
    /// Start of the current series of polls with members.
    members_since: Option<i64>,
    may_be_service: bool,
    is_service: bool,
    /// Committed offsets at the last poll at which the limit of a stopped service may have applied.
    offsets_when_stopped: Vec<usize>,
    /// Time of the last poll at which the sum of the old backlogs may have fallen.
    possible_total_low: Option<i64>,
}

impl Ledger {
    /// Records a poll.
    pub fn add_poll(&mut self, workload: &Workload) {
        let now = workload.now;
        self.partitions.resize(workload.logs.len(), Readings::default());
        if now - self.last_poll > workload.setup.poll_interval {
            self.resumed = now;
        }

        let mut least_growth = 0;
        for (partition, log) in workload.logs.iter().enumerate() {
            let readings = &mut self.partitions[partition];
            let was_old = readings.is_near_default_limit();
            let may_be_low =
                workload.has_leader(partition) && readings.add(now, log.entries.len() - log.committed);
            if workload.is_dropped(partition)
                && workload.member.is_some()
                && workload.phase != Phase::Rebalancing
            {
                readings.seen_dropped = Some(now);
            }
            if self.resumed == now {
                readings.first_found = None;
            }
            readings.update_wait(log, workload);
            if workload.has_leader(partition) && !workload.is_dropped(partition) {
                least_growth += readings.least_growth(was_old);
            }
            if !workload.has_leader(partition) {
                readings.overdue_since = None;
                readings.first_found = None;
            }
            // In a new backlog, and after an interruption, the first fall is a low.
            if !readings.is_near_default_limit()
                || !workload.has_leader(partition)
                || workload.member.is_none()
            {
                readings.backlog_after_fall = None;
            }
            if may_be_low && readings.is_near_default_limit() {
                readings.possible_low = Some(now);
            }
        }

        if least_growth < 0 && workload.logs.len() > 1 && workload.member.is_some() {
            self.possible_total_low = Some(now);
        }
        if workload.member.is_none() || now - self.last_poll > workload.setup.poll_interval {
            self.members_since = None;
        }
        if workload.member.is_some() {
            self.may_be_service |= now - *self.first_members.get_or_insert(now) >= SERVICE_AFTER;
            self.is_service |= now - *self.members_since.get_or_insert(now) > SERVICE_AFTER;
            self.last_members = Some(now);
        }
        if self.may_have_stopped(workload) {
            self.offsets_when_stopped = workload.logs.iter().map(|log| log.committed).collect();
        }
        self.last_poll = now;
    }

    /// Judges the last poll. `had_alarm` is the answer of the view at the poll before.
    pub fn judge(&mut self, workload: &Workload, had_alarm: bool) -> Outcome {
        let mut outcomes = Vec::new();
        for partition in 0..self.partitions.len() {
            let outcome = self.judge_partition(workload, partition, had_alarm);
            let outcome = with_variation(outcome, workload, partition);
            self.partitions[partition].was_late = Outcome::LATE.contains(&outcome);
            outcomes.push(outcome);
        }

        // One late partition makes the group late. Of the reasons against the alarm, the special ones are reported.
        let undecided = [Outcome::WithinTolerance];
        let mut by_precedence =
            Outcome::LATE.into_iter().chain(undecided).chain(Outcome::NOT_LATE.into_iter().rev());
        by_precedence.find(|outcome| outcomes.contains(outcome)).expect("there is a partition")
    }

    fn judge_partition(&self, workload: &Workload, partition: usize, had_alarm: bool) -> Outcome {
        let readings = &self.partitions[partition];
        if let (Some(time), None) = (readings.seen_dropped, workload.setup.max_lag) {
            return if time >= self.resumed {
                Outcome::DroppedWithoutLimit
            } else {
                Outcome::WithinTolerance
            };
        }

        let has_leader = workload.has_leader(partition);
        if !has_leader && had_alarm {
            return if readings.was_late { Outcome::LateBeforeOutage } else { Outcome::WithinTolerance };
        }

        let Some((limit, when_over)) = self.limit(workload, partition, had_alarm) else {
            return if readings.wait.least > DEFAULT_LIMIT { Outcome::NoLimit } else { Outcome::WithinLimit };
        };
        if readings.wait.most < limit - TOLERANCE {
            return within_limit(workload, partition, limit);
        }
        if !has_leader || readings.wait.least <= limit + TOLERANCE {
            return Outcome::WithinTolerance;
        }
        if !matches!(when_over, Outcome::OverDefaultLimit | Outcome::LateBeforeMembersLeft) {
            return when_over;
        }

        let is_settling = self.is_recent(self.members_since.max(readings.overdue_since), SETTLING);
        let possible_low = readings.possible_low.max(self.possible_total_low);
        if self.catches_up_clearly(workload, partition) {
            Outcome::CatchingUp
        } else if self.is_recent(possible_low, NEW_LOW_WITHIN) || (is_settling && !had_alarm) {
            Outcome::WithinTolerance
        } else if workload.member.is_some() && self.is_recent(readings.times.first().copied(), limit) {
            Outcome::OverLimitByTimestamp
        } else {
            when_over
        }
    }

    /// Returns the lowest limit that may apply, and the outcome of a longer wait.
    fn limit(&self, workload: &Workload, partition: usize, had_alarm: bool) -> Option<(i64, Outcome)> {
        if let Some(declared) = workload.setup.max_lag {
            return Some((declared, Outcome::OverDeclaredLimit));
        }

        // Members that return do not end the alarm before they commit.
        let has_not_resumed =
            self.offsets_when_stopped.get(partition) == Some(&workload.logs[partition].committed);
        if self.may_have_stopped(workload) || (had_alarm && has_not_resumed) {
            let is_certain =
                self.is_service && (self.may_have_stopped(workload) || self.partitions[partition].was_late);
            return Some((
                STOPPED_LIMIT,
                if is_certain { Outcome::ServiceStopped } else { Outcome::WithinTolerance },
            ));
        }

        match workload.member {
            Some(_) => Some((DEFAULT_LIMIT, Outcome::OverDefaultLimit)),
            None if had_alarm => Some((DEFAULT_LIMIT, Outcome::LateBeforeMembersLeft)),
            None if self.is_recent(self.last_members, SETTLING) => {
                Some((DEFAULT_LIMIT, Outcome::WithinTolerance))
            }
            None => None,
        }
    }

    fn may_have_stopped(&self, workload: &Workload) -> bool {
        let have_left = self.last_members.is_some_and(|time| workload.now - time >= STOPPED_AFTER);
        have_left && self.may_be_service && !workload.setup.is_console_consumer
    }

    fn catches_up_clearly(&self, workload: &Workload, partition: usize) -> bool {
        self.members_since.is_some_and(|since| workload.now - since >= NEW_LOW_WITHIN)
            && self.partitions[partition].has_fallen_clearly(workload.now, &workload.logs[partition])
    }

    fn is_recent(&self, time: Option<i64>, span: i64) -> bool {
        time.is_some_and(|time| self.last_poll - time <= span)
    }
}

/// Tells the partitions that only look late from the others within their limit.
fn within_limit(workload: &Workload, partition: usize, limit: i64) -> Outcome {
    let log = &workload.logs[partition];
    let is_old = |time: i64| workload.now - time > limit;
    match log.entries.get(log.committed) {
        Some(entry) if entry.is_marker && is_old(entry.arrived) => Outcome::OnlyOldMarkers,
        Some(entry) if entry.timestamp.is_some_and(is_old) => Outcome::WithinLimitDespiteTimestamp,
        _ => Outcome::WithinLimit,
    }
}

/// Names the circumstance that could have hidden a late partition.
fn with_variation(outcome: Outcome, workload: &Workload, partition: usize) -> Outcome {
    let log = &workload.logs[partition];
    let is_compacted = log.remaining_from(log.committed) != log.record_from(log.committed);
    match outcome {
        Outcome::OverDeclaredLimit if workload.is_dropped(partition) && workload.member.is_some() => {
            Outcome::OverLimitInDroppedTopic
        }
        Outcome::OverDeclaredLimit | Outcome::OverDefaultLimit if is_compacted => {
            Outcome::LateAfterCompaction
        }
        other => other,
    }
}

/// Judges a deleted group. Only a pattern declares the limit of the console consumer.
pub(super) fn judge_deletion(workload: &Workload) -> Outcome {
    let is_named = workload.setup.max_lag.is_some() && !workload.setup.is_console_consumer;
    if is_named { Outcome::DeclaredButDeleted } else { Outcome::Deleted }
}

/// Returns true in the two cases in which the manual allows a command to underestimate a wait: a timestamp from a clock
/// that is ahead has passed, or compaction has removed exactly one offset.
pub(super) fn misleads_commands(workload: &Workload) -> bool {
    workload.logs.iter().any(|log| {
        let Some(offset) = log.remaining_from(log.committed) else { return false };
        let record = log.entries[offset];
        record.timestamp.is_some_and(|time| record.arrived < time && time <= workload.now)
            || (offset == log.committed + 1 && !log.entries[log.committed].is_marker)
    })
}
