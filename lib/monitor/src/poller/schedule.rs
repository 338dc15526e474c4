//! Schedule of polls within a budget of requests and bytes. Pure: time is an argument, the polls to start are returned,
//! and finished polls are reported.
//!
//! Each repeated request is a [`PollTask`] with its own interval. The same poll never runs twice at once. If the budget
//! is exhausted, polls wait, starting with those at the end of this table:
//!
//! ```text
//!  rank  poll                          interval
//!  0     Quorum                        1 s
//!  1     Once (requested by the user)  at once
//!  2     Pulse of each broker          2 s
//!  3     Shape                         5 s
//!  4     Full                          after changes: 1 s (small cluster), 5 s (large); otherwise 60 s
//!  5     FocusTopics, Ends             1 s, while rows are shown
//!  6     Elr, Moves                    5 s, while rows are shown
//!  6     Configs                       10 s while rows are shown; 5 min while the metadata log is followed
//!  6     EffectiveConfigs, Acls        10 s, while they are shown
//!  6     TransactionList               5 s, while it is shown
//!  6     MoveSizes                     5 s, while the progress of a reassignment is shown
//!  7     Throughput                    2 s, for up to 2,500 displayed partitions
//!  7     Readers                       15 s (small cluster), 60 s (large), while a topic is shown
//!  7     GroupDetails, GroupList       5 s, 10 s
//!  7     Transactions                  10 s, for the next 5,000 partitions
//!  7     Nodes                         5 s while a node is missing or a throttled move runs, otherwise 30 s
//!  7     Hidden                        60 s
//!  8     OtherGroups                   1 s, for the groups whose turn it is
//!  8     Disks                         60 s, while sizes are shown
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::NodeId;
use kr_wire::time::Mono;

/// Maximum number of partitions for which all metadata is polled every second.
const SMALL: usize = 10_000;

/// Minimum time between two runs of a poll when the displayed content changes.
const DEBOUNCE: Duration = Duration::from_millis(200);

/// Maximum pause after failures.
const LONGEST_PAUSE: Duration = Duration::from_secs(15);

/// Maximum unused budget to keep, in seconds.
const SAVED: f64 = 2.0;

/// Repeated or single request of the poller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PollTask {
    /// DescribeQuorum.
    Quorum,
    /// Single request of the user, with a unique number.
    Once(u64),
    /// ApiVersions of a broker, for its applied metadata offset and response time.
    Pulse(NodeId),
    /// DescribeCluster.
    Shape,
    /// Metadata of all topics.
    Full,
    /// Metadata of the displayed topics.
    FocusTopics,
    /// End offsets of all replicas of the displayed partitions.
    Ends,
    /// ELR of the displayed partitions.
    Elr,
    /// Reassignments in progress.
    Moves,
    /// Configs of the displayed topics.
    Configs,
    /// Details of the displayed groups.
    GroupDetails,
    /// Groups that are not displayed, in turns.
    OtherGroups,
    /// List of all groups.
    GroupList,
    /// Log directories of a broker.
    Disks(NodeId),
    /// Search for hanging transactions.
    Transactions,
    /// Processes, disks and quorums of single nodes.
    Nodes,
    /// Check for topics and groups that are hidden from the user.
    Hidden,
    /// Offsets and sizes of the displayed topics.
    Throughput,
    /// All configs of one topic.
    EffectiveConfigs,
    /// Groups of all topics.
    Readers,
    /// List of all transactional ids.
    TransactionList,
    /// List of all ACLs.
    Acls,
    /// Sizes of the replicas that are being reassigned.
    MoveSizes,
}

impl PollTask {
    /// Returns the priority. Polls with the highest number are delayed first.
    pub fn rank(self) -> u8 {
        match self {
            Self::Quorum => 0,
            Self::Once(_) => 1,
            Self::Pulse(_) => 2,
            Self::Shape => 3,
            Self::Full => 4,
            Self::FocusTopics | Self::Ends => 5,
            Self::Elr | Self::Moves | Self::MoveSizes | Self::Configs => 6,
            Self::GroupDetails | Self::GroupList | Self::Transactions | Self::Nodes | Self::Hidden => 7,
            Self::EffectiveConfigs | Self::TransactionList | Self::Acls => 6,
            Self::Throughput | Self::Readers => 7,
            Self::Disks(_) | Self::OtherGroups => 8,
        }
    }

    /// Returns true if the poll depends on the displayed content, so that it must restart when that changes.
    pub fn follows_the_screen(self) -> bool {
        matches!(
            self,
            Self::FocusTopics
                | Self::Ends
                | Self::Elr
                | Self::Configs
                | Self::GroupDetails
                | Self::Throughput
                | Self::EffectiveConfigs
        )
    }

    fn pace(self, state: &PollPace) -> Duration {
        let seconds = match self {
            Self::Quorum | Self::FocusTopics | Self::Ends | Self::OtherGroups => 1,
            Self::Pulse(_) => 2,
            Self::Shape | Self::Elr | Self::Moves | Self::GroupDetails => 5,
            Self::GroupList | Self::Transactions => 10,
            Self::Nodes => 30,
            Self::Disks(_) | Self::Hidden => 60,
            Self::Configs if state.is_exact => 300,
            Self::Configs => 10,
            Self::Throughput => 2,
            Self::TransactionList | Self::MoveSizes => 5,
            Self::EffectiveConfigs | Self::Acls => 10,
            Self::Readers if state.partitions <= SMALL => 15,
            Self::Readers => 60,
            Self::Once(_) => return Duration::MAX,
            // The log reports all changes, so polls only verify the state from time to time.
            Self::Full if state.is_exact => 60,
            Self::Full if state.partitions <= SMALL => 1,
            Self::Full if state.has_moved => 5,
            Self::Full => 60,
        };
        Duration::from_secs(seconds)
    }
}

/// Input for the interval of the metadata poll.
#[derive(Clone, Copy, Debug, Default)]
struct PollPace {
    partitions: usize,
    has_moved: bool,
    is_exact: bool,
}

/// Limits for requests and bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Requests per second.
    pub requests: u32,
    /// Bytes per second, in both directions.
    pub bytes: u64,
}

impl Default for Budget {
    fn default() -> Self {
        Self { requests: 20, bytes: 1_000_000 }
    }
}

/// Instruction for the poller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PollInstruction {
    /// Start this poll.
    Start(PollTask),
    /// Cancel this poll, because its result is no longer needed.
    Cancel(PollTask),
}

#[derive(Clone, Copy, Debug, Default)]
struct TaskState {
    is_running: bool,
    started: Option<Mono>,
    /// Earliest time of the next start; absent if it may start at once.
    due: Option<Mono>,
    /// True if the poll must be repeated when it ends, because its result may be outdated.
    is_outdated: bool,
    failures: u32,
    /// Number of requests of the previous run.
    requests: u32,
    bytes: u64,
}

impl TaskState {
    /// Makes the poll due now, regardless of failures.
    fn ask_now(&mut self) {
        self.due = None;
        self.failures = 0;
        self.is_outdated = self.is_running;
    }
}

/// Schedule of all polls.
#[derive(Clone, Debug)]
pub struct PollSchedule {
    budget: Budget,
    entries: BTreeMap<PollTask, TaskState>,
    pace: PollPace,
    /// Remaining budget. It is negative after a large response.
    requests: f64,
    bytes: f64,
    refilled: Mono,
    /// End of the throttle time that brokers requested.
    throttled_until: Mono,
    next_once: u64,
    is_stretched: bool,
}

impl PollSchedule {
    /// Creates a schedule with the polls that run for every cluster.
    pub fn new(budget: Budget, now: Mono) -> Self {
        let mut polls = Self {
            budget,
            entries: BTreeMap::new(),
            pace: PollPace::default(),
            requests: f64::from(budget.requests) * SAVED,
            bytes: as_f64(budget.bytes) * SAVED,
            refilled: now,
            throttled_until: now,
            next_once: 0,
            is_stretched: false,
        };
        for poll_task in [PollTask::Quorum, PollTask::Shape, PollTask::Full] {
            polls.entries.insert(poll_task, TaskState::default());
        }
        polls
    }

    /// Sets the repeated polls, in addition to those that always run. Other polls are cancelled.
    pub fn want(&mut self, wanted: &[PollTask]) -> Vec<PollInstruction> {
        let stays = |poll_task: &PollTask| {
            matches!(poll_task, PollTask::Quorum | PollTask::Shape | PollTask::Full | PollTask::Once(_))
                || wanted.contains(poll_task)
        };
        let mut steps = Vec::new();
        self.entries.retain(|poll_task, entry| {
            let stays = stays(poll_task);
            if !stays && entry.is_running {
                steps.push(PollInstruction::Cancel(*poll_task));
            }
            stays
        });
        for poll_task in wanted {
            self.entries.entry(*poll_task).or_default();
        }
        steps
    }

    /// Restarts the polls that depend on the displayed content, after a short delay.
    pub fn screen_moved(&mut self) -> Vec<PollInstruction> {
        let mut steps = Vec::new();
        for (poll_task, entry) in &mut self.entries {
            if !poll_task.follows_the_screen() {
                continue;
            }
            if entry.is_running {
                entry.is_running = false;
                steps.push(PollInstruction::Cancel(*poll_task));
            }
            entry.due = entry.started.map(|started| started + DEBOUNCE);
            entry.failures = 0;
        }
        steps
    }

    /// Adds a single request of the user and returns its poll.
    pub fn ask_once(&mut self) -> PollTask {
        self.next_once += 1;
        let poll_task = PollTask::Once(self.next_once);
        self.entries.insert(poll_task, TaskState::default());
        poll_task
    }

    /// Makes all repeated polls due now.
    pub fn ask_everything(&mut self) {
        self.entries.values_mut().for_each(TaskState::ask_now);
    }

    /// Sets the number of partitions in the cluster.
    pub fn set_partitions(&mut self, partitions: usize) {
        self.pace.partitions = partitions;
    }

    /// Sets whether the metadata log is followed, so that metadata is polled rarely.
    pub fn set_exact(&mut self, is_exact: bool) {
        // The next poll finds changes that the log no longer reports.
        if self.pace.is_exact
            && !is_exact
            && let Some(entry) = self.entries.get_mut(&PollTask::Full)
        {
            entry.due = None;
        }
        self.pace.is_exact = is_exact;
    }

    /// Schedules a poll of all metadata, because the metadata log has new records.
    pub fn log_moved(&mut self) {
        self.pace.has_moved = true;
        let pace = PollTask::Full.pace(&self.pace);
        if let Some(entry) = self.entries.get_mut(&PollTask::Full)
            && let Some(started) = entry.started
        {
            entry.due = Some(entry.due.map_or(started + pace, |due| due.min(started + pace)));
        }
    }

    /// Makes a poll due now, regardless of failures, because its last result is outdated.
    pub fn ask_now(&mut self, poll_task: PollTask) {
        self.entries.get_mut(&poll_task).into_iter().for_each(TaskState::ask_now);
    }

    /// Makes a poll due at the given time, unless it is due earlier.
    pub fn ask_again(&mut self, poll_task: PollTask, at: Mono) {
        if let Some(entry) = self.entries.get_mut(&poll_task) {
            entry.due = entry.due.map(|due| due.min(at));
        }
    }

    /// Repeats a poll after a moment in which the brokers can apply a change. A run that is under way does not count.
    pub fn repeat_soon(&mut self, poll_task: PollTask, now: Mono) {
        if let Some(entry) = self.entries.get_mut(&poll_task) {
            entry.is_outdated |= entry.is_running;
        }
        self.ask_again(poll_task, now + DEBOUNCE);
    }

    /// Records the cost of a request.
    pub fn spent(&mut self, requests: u32, bytes: u64) {
        self.requests -= f64::from(requests);
        self.bytes -= as_f64(bytes);
    }

    /// Starts no polls for this time, because a broker throttles the client.
    pub fn throttled(&mut self, span: Duration, now: Mono) {
        self.throttled_until = self.throttled_until.max(now + span);
    }

    /// Returns true if polls wait because of the budget or a quota.
    pub fn is_stretched(&self) -> bool {
        self.is_stretched
    }

    /// Records the end of a poll. `requests` and `bytes` are the expected cost of its next run.
    pub fn ended(&mut self, poll_task: PollTask, is_ok: bool, requests: u32, bytes: u64, now: Mono) {
        if let PollTask::Once(_) = poll_task {
            self.entries.remove(&poll_task);
            return;
        }
        let pace = poll_task.pace(&self.pace);
        let Some(entry) = self.entries.get_mut(&poll_task).filter(|entry| entry.is_running) else { return };
        entry.is_running = false;
        (entry.requests, entry.bytes) = (requests, bytes);
        if is_ok {
            entry.failures = 0;
            let pace = if std::mem::take(&mut entry.is_outdated) { DEBOUNCE } else { pace };
            entry.due = Some(entry.started.unwrap_or(now) + pace);
        } else {
            entry.failures = entry.failures.saturating_add(1);
            // A frozen broker should be noticed soon after it resumes.
            let longest =
                if matches!(poll_task, PollTask::Pulse(_)) { pace * 2 } else { LONGEST_PAUSE.max(pace) };
            let pause = pace.saturating_mul(1 << entry.failures.min(4)).min(longest);
            entry.due = Some(now + pause);
        }
    }

    /// Returns the polls to start now, within the budget, and marks them as running. The schedule counts as stretched if a
    /// poll that is due must wait for the budget or for the end of a throttle.
    pub fn due(&mut self, now: Mono) -> Vec<PollInstruction> {
        self.refill(now);
        let mut ready: Vec<(u8, Option<Mono>, PollTask)> = self
            .entries
            .iter()
            .filter(|(_, entry)| !entry.is_running && entry.due.is_none_or(|due| due <= now))
            .map(|(poll_task, entry)| (poll_task.rank(), entry.due, *poll_task))
            .collect();
        // Within a priority, the poll that has waited longest comes first.
        ready.sort_unstable();

        let (mut reserved_requests, mut reserved_bytes) = self.reserved();
        let mut steps = Vec::new();
        self.is_stretched = now < self.throttled_until && !ready.is_empty();
        if self.is_stretched {
            return steps;
        }

        for (rank, _, poll_task) in ready {
            let Some(entry) = self.entries.get_mut(&poll_task) else { continue };
            if !may_start(rank, self.requests - reserved_requests, self.bytes - reserved_bytes, self.budget) {
                self.is_stretched = true;
                continue;
            }

            entry.is_running = true;
            entry.started = Some(now);
            reserved_requests += f64::from(entry.requests.max(1));
            reserved_bytes += as_f64(entry.bytes);
            if poll_task == PollTask::Full {
                // This poll covers the changes that the metadata log has had so far.
                self.pace.has_moved = false;
            }
            steps.push(PollInstruction::Start(poll_task));
        }
        steps
    }

    /// Returns the next time at which a poll can be due if none ends before.
    pub fn next_deadline(&self, now: Mono) -> Mono {
        let waiting = self.entries.values().filter(|entry| !entry.is_running);
        let next = waiting.map(|entry| entry.due.unwrap_or(now)).min();
        // Polls that wait for the budget are checked again soon.
        let floor = if self.is_stretched { now + Duration::from_millis(50) } else { now };
        next.map_or(now + Duration::from_secs(1), |next| next.max(floor).max(self.throttled_until))
    }

    fn refill(&mut self, now: Mono) {
        let span = (now - self.refilled).as_secs_f64();
        self.refilled = self.refilled.max(now);

        let requests = f64::from(self.budget.requests);
        let bytes = as_f64(self.budget.bytes);
        self.requests = (self.requests + span * requests).min(requests * SAVED);
        self.bytes = (self.bytes + span * bytes).min(bytes * SAVED);
    }

    /// Estimated cost of the running polls.
    fn reserved(&self) -> (f64, f64) {
        let running = self.entries.values().filter(|entry| entry.is_running);
        running.fold((0.0, 0.0), |(requests, bytes), entry| {
            (requests + f64::from(entry.requests.max(1)), bytes + as_f64(entry.bytes))
        })
    }
}

/// Returns true if the remaining budget allows a poll of this priority. The lower its priority, the more must remain. A
/// poll that costs more than the whole budget can start if enough remains; the excess is paid back afterwards.
fn may_start(rank: u8, requests: f64, bytes: f64, budget: Budget) -> bool {
    if rank == 0 {
        return true;
    }
    let share = f64::from(rank.saturating_sub(1)) / 10.0;
    requests >= share * f64::from(budget.requests) && bytes >= share * as_f64(budget.bytes)
}

#[expect(clippy::cast_precision_loss, reason = "budgets are far below 2^52")]
fn as_f64(bytes: u64) -> f64 {
    bytes as f64
}

/// Distinguishes new metadata records from the NoOp records that an idle controller writes at a fixed interval
/// (`metadata.max.idle.interval.ms`). The interval is learned.
#[derive(Clone, Debug, Default)]
pub struct IdleLogRate {
    looks: Vec<(Mono, i64)>,
    /// Records per second of an idle log, if known.
    floor: Option<f64>,
}

/// Number of observations that determine the rate of an idle log.
const IDLE_RATE_SAMPLES: usize = 6;

/// Maximum rate of an idle log, in records per second.
const IDLE_RATE_MAX: f64 = 10.0;

impl IdleLogRate {
    /// Adds an observation of the high watermark. Returns true if there are more new records than in an idle log.
    pub fn observe(&mut self, high_watermark: i64, at: Mono) -> bool {
        let before = self.looks.last().copied();
        if before.is_some_and(|(_, known)| high_watermark < known) {
            // The log is a different one, or this response is outdated.
            *self = Self::default();
        }
        self.looks.push((at, high_watermark));
        if self.looks.len() > IDLE_RATE_SAMPLES {
            self.looks.remove(0);
        }
        if let [(first, low), .., (last, high)] = self.looks.as_slice()
            && self.looks.len() == IDLE_RATE_SAMPLES
        {
            let slope = rate(*low, *high, *last - *first);
            let slowest = self.floor.map_or(slope, |floor| floor.min(slope));
            self.floor = Some(slowest).filter(|floor| *floor <= IDLE_RATE_MAX);
        }
        let Some((then, known)) = before else { return true };
        if high_watermark == known {
            return false;
        }
        let Some(floor) = self.floor else { return true };
        let expected = floor * (at - then).as_secs_f64();
        let more = rate(known, high_watermark, Duration::from_secs(1)) - expected;
        more >= 0.75
    }

    /// Returns the number of records per second of the idle log, if known.
    pub fn floor(&self) -> Option<f64> {
        self.floor
    }
}

#[expect(clippy::cast_precision_loss, reason = "the difference between two polls is far below 2^52")]
fn rate(low: i64, high: i64, span: Duration) -> f64 {
    let seconds = span.as_secs_f64();
    if seconds > 0.0 { high.saturating_sub(low) as f64 / seconds } else { 0.0 }
}

#[cfg(test)]
mod tests;
