//! Owner of the Kafka client. Runs the scheduled polls, follows the metadata log if that is allowed, and reports
//! observations, events and failures.
//!
//! The decisions are made elsewhere: [`schedule`] determines the time of polls, [`convert`] interprets responses,
//! [`crate::event::detector`] and [`crate::metadata_log`] find changes. Failures are reported and never end the poller.
//!
//! ```text
//!   PollerCommand ──► run ──Start(poll)──► a task with the client ──FinishedPoll──► run ──► ClusterUpdate
//!                      ▲                                                             │
//!                      └───── schedule: pace, budget, cancellation ◄── tap, ended ◄──┘
//! ```

mod advice;
mod command;
pub mod connectors;
pub mod convert;
pub mod diagnosis;
pub mod displayed;
mod exact;
pub mod groups;
mod handover;
pub mod hedge;
mod migration;
mod modes;
mod nodes;
pub mod observer;
pub mod once;
mod polls;
pub mod requests;
mod results;
pub mod schedule;
mod throughput;
mod throughput_scan;
mod topic_configs;
mod traffic;
mod turns;
mod unrecorded;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::{Client, Error, Options};
use kr_health::Expectations;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::Mono;
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;
use tokio::time::{sleep, sleep_until};

use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::event::Event;
use crate::event::detector::EventDetector;
use crate::requests::{CallLine, Failure, Purpose, TrafficSummary};
use crate::snapshot::unrecorded::UnrecordedObservation;
use crate::snapshot::{BrokerPulse, Cluster, Known, Mode, Observation, Time, TopicConfig, UnknownReason};
use diagnosis::TransactionScan;
use displayed::DisplayedContent;
use groups::{GroupPoll, GroupWatch};
use handover::Handover;
use hedge::Hedges;
use nodes::NodeWatch;
use observer::NonTopicState;
use polls::PollInput;
use requests::EndOffsetsRequest;
use schedule::{Budget, IdleLogRate, PollInstruction, PollSchedule, PollTask};
use throughput_scan::{ThroughputRequest, ThroughputScan, TopicLogs};
use topic_configs::TopicConfigs;
use traffic::{RequestMeter, RequestTotals};

pub use advice::Adviser;
pub use command::{DataRequest, PollerCommand};
pub use kr_connect::Connect;
pub use migration::MigrationSource;

/// Maximum number of responses that wait to be processed.
const ANSWERS: usize = 256;

/// Maximum time for one request, unless the user has set a long timeout. It is short, because polls repeat.
pub const REQUEST_WAIT: Duration = Duration::from_secs(3);

/// Maximum time for one poll with all its requests, as a multiple of the time for one.
const WAITS_PER_POLL: u32 = 2;

/// Pauses between attempts to find the cluster.
const CONNECT_PAUSES: [Duration; 3] =
    [Duration::from_millis(500), Duration::from_secs(1), Duration::from_secs(3)];

/// Time for which log start offsets are reused.
const STARTS_FRESH: Duration = Duration::from_secs(15);

/// Options of the poller.
#[derive(Clone, Debug)]
pub struct PollOptions {
    /// Connection options and safety rules.
    pub client: Options,
    /// Limits for requests and bytes.
    pub budget: Budget,
    /// True if the metadata log should be followed, provided that the cluster allows it.
    pub follow_log: bool,
    /// True if it is a failure that the cluster does not allow to read the metadata log.
    pub needs_log: bool,
    /// Source of the hints for a failed connection.
    pub adviser: Adviser,
    /// Workers whose connectors are polled.
    pub connect: Option<Connect>,
    /// Expectations by which groups are judged.
    pub expectations: Arc<Expectations>,
    /// Source of the status of a migration.
    pub migration: Option<MigrationSource>,
}

impl PollOptions {
    /// Returns the default options for a cluster.
    pub fn new(client: Options) -> Self {
        Self {
            client,
            budget: Budget::default(),
            follow_log: true,
            needs_log: false,
            adviser: Adviser::default(),
            connect: None,
            expectations: Arc::default(),
            migration: None,
        }
    }
}

/// Polls until the receiver of the messages is dropped.
pub async fn run(
    options: PollOptions,
    mut commands: mpsc::UnboundedReceiver<PollerCommand>,
    sender: mpsc::Sender<ClusterUpdate>,
) {
    let meter = RequestMeter::default();
    let client_options = options_for_polls(&options.client, &meter);

    // The tasks end when this set is dropped.
    let mut side_tasks = JoinSet::new();
    if let Some(source) = options.migration.clone() {
        side_tasks.spawn(migration::forward(source, sender.clone()));
    }

    let Some((client, focus)) = connect(&client_options, &options.adviser, &mut commands, &sender).await
    else {
        return;
    };

    let (answer_sender, mut answers) = mpsc::channel(ANSWERS);
    let (log_sender, mut log_messages) = mpsc::channel(ANSWERS);
    if let Some(connect) = options.connect.clone() {
        side_tasks.spawn(connectors::run(connect, client.clone(), sender.clone()));
    }

    let mut poller = Poller::new(client.clone(), &options, meter, answer_sender, sender);
    poller.focus = focus.unwrap_or_default();
    poller.schedule_polls();
    let mut observer = options.follow_log.then(|| tokio::spawn(observer::run(client, log_sender)));

    let mut every_second = tokio::time::interval(Duration::from_secs(1));
    loop {
        poller.start_due();
        if !poller.report_missed_controllers().await {
            break;
        }

        let deadline = poller.deadline();
        let keeps_running = tokio::select! {
            command = commands.recv() => match command {
                Some(command) => poller.handle_command(command).await,
                None => false,
            },
            Some(answer) = answers.recv() => poller.handle_finished_poll(answer).await,
            Some(message) = log_messages.recv(), if observer.is_some() => {
                poller.handle_log_message(message).await && poller.report_dual_write().await
            }
            _ = every_second.tick() => {
                poller.schedule_nodes();
                poller.report_traffic().await
            }
            () = sleep_until(deadline) => true,
        };
        if !keeps_running {
            break;
        }
    }

    poller.stop();
    if let Some(observer) = observer.take() {
        observer.abort();
    }
}

/// Returns client options that report each request to the meter, and whose timeouts are short enough for polls.
fn options_for_polls(configured: &Options, meter: &RequestMeter) -> Options {
    let mut options = configured.clone();
    options.tap = Some(meter.tap());

    let request_wait = options.lengthened(REQUEST_WAIT);
    options.timeout = options.timeout.min(request_wait * WAITS_PER_POLL);
    options.request_timeout = options.request_timeout.min(request_wait);
    options.connect_timeout = options.connect_timeout.min(request_wait);
    options
}

/// Connects to the cluster, retrying and reporting failures. Returns the client and the last displayed content that was
/// requested meanwhile, or `None` if the receiver of the messages was dropped.
async fn connect(
    options: &Options,
    adviser: &Adviser,
    commands: &mut mpsc::UnboundedReceiver<PollerCommand>,
    sender: &mpsc::Sender<ClusterUpdate>,
) -> Option<(Client, Option<DisplayedContent>)> {
    let mut focus = None;
    for attempt in 0.. {
        let error = match Client::connect(options.clone()).await {
            Ok(client) => return Some((client, focus)),
            Err(error) => error,
        };

        let failed = Failure {
            at: system_time(),
            purpose: Purpose::Connect,
            node: None,
            error: convert::chain(&error),
            is_total: true,
        };
        sender.send(adviser.update(&error)).await.ok()?;
        sender.send(ClusterUpdate::Failed(failed)).await.ok()?;

        let pause = sleep(CONNECT_PAUSES[attempt.min(CONNECT_PAUSES.len() - 1)]);
        tokio::pin!(pause);
        loop {
            tokio::select! {
                () = &mut pause => break,
                command = commands.recv() => match command? {
                    // Keep the displayed content. Single requests are dropped, because the user can repeat them.
                    PollerCommand::Focus(wanted) => focus = Some(wanted),
                    // A refresh ends the pause, and lets a failed login be tried again.
                    PollerCommand::Ask(DataRequest::Everything) => {
                        options.logins.allow_retry();
                        break;
                    }
                    PollerCommand::Ask(_) => {}
                },
            }
        }
    }
    None
}

/// Result of a poll.
struct FinishedPoll {
    poll_task: PollTask,
    serial: u64,
    learned: Result<PollResult, Error>,
}

enum PollResult {
    Observations(Vec<Observation>),
    /// Response of a broker with its time, and the mode of the broker.
    Pulse(Time, BrokerPulse, Option<Mode>),
    Topics(crate::snapshot::Topics, u64),
    Quorum(Box<Known<kr_client::admin::QuorumStatus>>),
    Groups(GroupPoll),
    /// Configs of topics for which only the minimum was requested.
    Minimums(Vec<TopicConfig>),
    /// Logs of the measured topics, with the time of the request.
    Throughput(Time, ThroughputRequest, Vec<Known<TopicLogs>>),
    Unrecorded(UnrecordedObservation),
}

struct Poller {
    client: Client,
    adviser: Adviser,
    polls: PollSchedule,
    idle_log_rate: IdleLogRate,
    detector: EventDetector,
    focus: DisplayedContent,
    meter: RequestMeter,
    sum: RequestTotals,
    calls: Vec<CallLine>,
    budget: Budget,
    answers: mpsc::Sender<FinishedPoll>,
    sender: mpsc::Sender<ClusterUpdate>,
    tasks: BTreeMap<PollTask, (u64, AbortHandle)>,
    serial: u64,
    asked: BTreeMap<PollTask, DataRequest>,
    began: Instant,
    /// Brokers that responded to the last request, most reliable first.
    healthy: VecDeque<NodeId>,
    silent: BTreeSet<NodeId>,
    /// Last reported mode of each broker.
    modes: BTreeMap<NodeId, Mode>,
    /// True if dual write was reported as active.
    is_dual_write: bool,
    cluster: Option<Cluster>,
    starts_at: Option<Instant>,
    starts: BTreeMap<TopicPartition, Known<Offset>>,
    /// Leader of each epoch.
    epoch_leaders: BTreeMap<TopicPartition, BTreeMap<LeaderEpoch, Option<NodeId>>>,
    epoch_leader_count: usize,
    configs: TopicConfigs,
    transaction_scan: TransactionScan,
    throughput: ThroughputScan,
    hedges: Hedges,
    groups: GroupWatch,
    nodes: NodeWatch,
    needs_log: bool,
    follows_log: bool,
    from_log: Option<NonTopicState>,
    /// Partitions that had eligible replicas outside the ISR in the last report of the log.
    had_eligible: BTreeSet<TopicPartition>,
    handover: Handover,
    /// Controller changes that the log should report, with the time after which they are reported without it.
    held_controller_changes: Vec<(Mono, Event)>,
    /// Epoch of the newest controller that was reported before the log did.
    reported_controller_epoch: Option<LeaderEpoch>,
}

impl Poller {
    fn new(
        client: Client,
        options: &PollOptions,
        meter: RequestMeter,
        answers: mpsc::Sender<FinishedPoll>,
        sender: mpsc::Sender<ClusterUpdate>,
    ) -> Self {
        Self {
            client,
            adviser: options.adviser.clone(),
            polls: PollSchedule::new(options.budget, Mono(0)),
            idle_log_rate: IdleLogRate::default(),
            detector: EventDetector::default(),
            focus: DisplayedContent::default(),
            meter,
            sum: RequestTotals::default(),
            calls: Vec::new(),
            budget: options.budget,
            answers,
            sender,
            tasks: BTreeMap::new(),
            serial: 0,
            asked: BTreeMap::new(),
            began: Instant::now(),
            healthy: VecDeque::new(),
            silent: BTreeSet::new(),
            modes: BTreeMap::new(),
            is_dual_write: false,
            cluster: None,
            starts_at: None,
            starts: BTreeMap::new(),
            epoch_leaders: BTreeMap::new(),
            epoch_leader_count: 0,
            configs: TopicConfigs::default(),
            transaction_scan: TransactionScan::default(),
            throughput: ThroughputScan::default(),
            hedges: Hedges::default(),
            groups: GroupWatch::new(Arc::clone(&options.expectations)),
            nodes: NodeWatch::default(),
            needs_log: options.needs_log,
            follows_log: false,
            from_log: None,
            had_eligible: BTreeSet::new(),
            handover: Handover::new(system_time()),
            held_controller_changes: Vec::new(),
            reported_controller_epoch: None,
        }
    }

    fn now(&self) -> Mono {
        Mono::default() + self.began.elapsed()
    }

    fn deadline(&self) -> Instant {
        let next = self.polls.next_deadline(self.now());
        let next = self.held_controller_changes.iter().map(|(due, _)| *due).fold(next, Mono::min);
        self.began + (next - Mono::default())
    }

    fn stop(&mut self) {
        for (_, task) in std::mem::take(&mut self.tasks).into_values() {
            task.abort();
        }
    }

    /// Starts the polls that are due, within the budget.
    fn start_due(&mut self) {
        self.account();
        let now = self.now();
        for step in self.polls.due(now) {
            self.step(step);
        }
    }

    fn step(&mut self, step: PollInstruction) {
        match step {
            PollInstruction::Cancel(poll_task) => {
                if let Some((_, task)) = self.tasks.remove(&poll_task) {
                    task.abort();
                }
            }
            PollInstruction::Start(poll_task) => {
                self.serial += 1;
                let serial = self.serial;
                let answers = self.answers.clone();
                let request = self.prepare_poll(poll_task);
                let task = tokio::spawn(async move {
                    let learned = request.await;
                    // Sending fails only if the poller has ended.
                    let _ = answers.send(FinishedPoll { poll_task, serial, learned }).await;
                });
                self.tasks.insert(poll_task, (serial, task.abort_handle()));
            }
        }
    }

    /// Returns the future that runs a poll, with a copy of the state that it needs. Inputs that only other polls need stay
    /// empty. For transactions and throughput, this also selects the next part of their scan.
    fn prepare_poll(
        &mut self,
        poll_task: PollTask,
    ) -> impl Future<Output = Result<PollResult, Error>> + Send + 'static + use<> {
        let mut input = PollInput {
            client: self.client.clone(),
            hedges: self.hedges.clone(),
            healthy: self.healthy.iter().copied().collect(),
            silent: self.silent.clone(),
            focus: self.focus.clone(),
            known_brokers: self.cluster.as_ref().map(|cluster| cluster.brokers.clone()).unwrap_or_default(),
            topics: self.detector.known_state().topics.clone(),
            job: self.asked.get(&poll_task).cloned(),
            groups: self.group_request(poll_task),
            ends: Vec::new(),
            with_start: false,
            transaction_topics: Vec::new(),
            throughput: ThroughputRequest::default(),
            nodes: Default::default(),
            epoch_leaders: BTreeMap::new(),
            latest_epoch: None,
        };

        match poll_task {
            PollTask::Ends => {
                input.ends = self.ends_wanted();
                input.with_start = self.starts_are_due();
            }
            PollTask::Transactions => {
                input.transaction_topics = self.transaction_scan.next(&input.topics, &self.focus.partitions);
            }
            PollTask::Throughput => {
                let now = self.now();
                input.throughput = self.throughput.next(&input.topics, &self.focus, now);
            }
            PollTask::Nodes => input.nodes = self.node_request(),
            PollTask::Quorum => input.healthy = self.brokers_for_quorum(),
            _ => {}
        }
        if let Some(DataRequest::Epochs(partition)) = &input.job {
            input.epoch_leaders = self.epoch_leaders.get(partition).cloned().unwrap_or_default();
            input.latest_epoch = self.latest_epoch(partition);
        }

        input.ask(poll_task)
    }

    fn group_request(&mut self, poll_task: PollTask) -> groups::GroupRequest {
        let ids = match poll_task {
            PollTask::GroupDetails => self.focus.groups.clone(),
            PollTask::OtherGroups => self.groups.next_turn(&self.focus.groups, system_time()),
            _ => return groups::GroupRequest::default(),
        };
        // A fenced broker stays silent, but others have taken over its groups and partitions.
        let brokers = self.cluster.iter().flat_map(|cluster| &cluster.brokers);
        let in_service = brokers.filter(|broker| !broker.is_fenced).map(|broker| broker.id);
        self.groups.request(
            &ids,
            in_service.filter(|id| self.silent.contains(id)).collect(),
            poll_task == PollTask::GroupDetails,
        )
    }

    fn latest_epoch(&self, topic_partition: &TopicPartition) -> Option<LeaderEpoch> {
        self.detector
            .known_state()
            .topics
            .get(&topic_partition.topic)?
            .partition(topic_partition.partition)?
            .epoch
    }

    fn ends_wanted(&self) -> Vec<EndOffsetsRequest> {
        let topics = &self.detector.known_state().topics;
        let wanted = |topic_partition: &TopicPartition| {
            let row = topics.get(&topic_partition.topic)?.partition(topic_partition.partition)?;
            Some(EndOffsetsRequest {
                topic_partition: topic_partition.clone(),
                leader: row.leader,
                replicas: row.replicas.to_vec(),
            })
        };
        self.focus.partitions.iter().filter_map(wanted).collect()
    }

    fn starts_are_due(&mut self) -> bool {
        let are_due = self.starts_at.is_none_or(|at| at.elapsed() >= STARTS_FRESH);
        if are_due {
            self.starts_at = Some(Instant::now());
        }
        are_due
    }

    /// Processes the result of a poll. Returns false if the receiver of the messages was dropped.
    async fn handle_finished_poll(&mut self, answer: FinishedPoll) -> bool {
        let FinishedPoll { poll_task, serial, learned } = answer;
        match self.tasks.get(&poll_task) {
            Some((running, _)) if *running == serial => {}
            // The poll was cancelled before its result arrived.
            _ => return true,
        }
        self.tasks.remove(&poll_task);
        self.asked.remove(&poll_task);
        let bytes = match &learned {
            Ok(PollResult::Topics(_, bytes)) => *bytes,
            _ => 0,
        };
        // Keep polling a lost quorum at full rate, because each request has a sufficient timeout.
        let is_ok =
            learned.as_ref().map_or(poll_task == PollTask::Quorum, |learned| !contains_failure(learned));
        self.polls.ended(poll_task, is_ok, self.requests_of(poll_task), bytes, self.now());
        match learned {
            Ok(learned) => self.handle_result(learned).await,
            Err(error) => self.failed(poll_task, &error).await,
        }
    }

    /// Returns the number of requests of a poll.
    fn requests_of(&self, poll_task: PollTask) -> u32 {
        let brokers = u32::try_from(self.healthy.len()).unwrap_or(1).max(1);
        match poll_task {
            PollTask::Ends | PollTask::Throughput | PollTask::Readers | PollTask::TransactionList => {
                brokers.saturating_mul(2).min(20)
            }
            PollTask::GroupList | PollTask::Nodes | PollTask::MoveSizes => brokers.min(20),
            PollTask::GroupDetails | PollTask::OtherGroups => 3,
            PollTask::Shape => 2,
            _ => 1,
        }
    }

    /// Sets the repeated polls: those of every broker and of the displayed content.
    fn schedule_polls(&mut self) {
        let brokers = self.cluster.iter().flat_map(|cluster| &cluster.brokers);
        let ids: Vec<NodeId> = brokers.filter(|broker| !broker.is_fenced).map(|broker| broker.id).collect();
        let mut wanted: Vec<PollTask> = ids.iter().copied().map(PollTask::Pulse).collect();

        let focus = &self.focus;
        let mut want = |poll_task, is_wanted: bool| wanted.extend(is_wanted.then_some(poll_task));
        // While the metadata log is followed, it reports topics and reassignments.
        want(PollTask::FocusTopics, !focus.topics.is_empty() && !self.follows_log);
        want(PollTask::Configs, !focus.topics.is_empty());
        want(PollTask::Ends, !focus.partitions.is_empty());
        want(PollTask::Elr, !focus.partitions.is_empty());
        want(PollTask::Moves, focus.moves && !self.follows_log);
        want(PollTask::MoveSizes, focus.move_sizes);

        let watches_groups = focus.alarms && self.detector.known_state().has_all_topics;
        want(PollTask::GroupList, (focus.group_list || watches_groups) && self.groups.is_ready_to_list());
        want(PollTask::OtherGroups, watches_groups && self.groups.has_groups());
        want(PollTask::GroupDetails, !focus.groups.is_empty());

        want(PollTask::Transactions, focus.alarms && self.detector.known_state().has_all_topics);
        want(PollTask::Nodes, focus.alarms && self.cluster.is_some());
        want(PollTask::Hidden, true);
        want(PollTask::Throughput, !focus.measured.is_empty() || focus.measures_all);
        want(PollTask::EffectiveConfigs, focus.configured.is_some());
        want(PollTask::Readers, focus.readers && !ids.is_empty());
        want(PollTask::TransactionList, focus.transactions && !ids.is_empty());
        want(PollTask::Acls, focus.acls);
        if focus.sizes {
            wanted.extend(ids.iter().copied().map(PollTask::Disks));
        }

        // Brokers that left are no longer polled, and are not used for other requests.
        self.healthy.retain(|id| ids.contains(id));
        for step in self.polls.want(&wanted) {
            self.step(step);
        }
    }

    /// Processes a request to the poller.
    async fn handle_command(&mut self, command: PollerCommand) -> bool {
        match command {
            PollerCommand::Focus(focus) => {
                if focus == self.focus {
                    return true;
                }
                let moved = focus.has_other_objects_than(&self.focus);
                self.focus = focus;
                self.starts_at = None;
                if moved {
                    for step in self.polls.screen_moved() {
                        self.step(step);
                    }
                }
                self.schedule_polls();
                self.want_minimums();
                true
            }
            PollerCommand::Ask(DataRequest::Everything) => {
                self.client.options().logins.allow_retry();
                self.polls.ask_everything();
                true
            }
            PollerCommand::Ask(request) => self.ask(request),
        }
    }

    fn ask(&mut self, job: DataRequest) -> bool {
        let is_under_way = |known: &DataRequest| match known {
            DataRequest::Minimums(_) => matches!(job, DataRequest::Minimums(_)),
            _ => *known == job,
        };
        if !self.asked.values().any(is_under_way) {
            let poll_task = self.polls.ask_once();
            self.asked.insert(poll_task, job);
        }
        true
    }

    /// Records the cost of the finished requests.
    fn account(&mut self) {
        let now = self.now();
        for exchange in self.meter.take() {
            let bytes = (exchange.sent_bytes + exchange.received_bytes) as u64;
            self.polls.spent(1, bytes);
            if let Some(span) = exchange.throttle {
                self.polls.throttled(span, now);
            }
            self.sum.add(&exchange);
            let node = self.client.view().brokers().find(|b| b.address == exchange.address).map(|b| b.id);
            self.calls.push(CallLine {
                at: system_time(),
                what: format!("{} v{}", exchange.name, exchange.version).into(),
                node,
                bytes: exchange.received_bytes as u64,
                took: exchange.took,
                error: exchange.failure.map(Arc::from),
            });
        }
    }

    async fn report_traffic(&mut self) -> bool {
        self.account();
        let sum = std::mem::take(&mut self.sum);
        let traffic = TrafficSummary {
            requests: sum.requests,
            bytes: sum.bytes,
            budget: self.budget.bytes,
            is_stretched: self.polls.is_stretched(),
            throttled: sum.throttled,
            is_exact: self.follows_log,
            recorded: None,
            calls: std::mem::take(&mut self.calls),
        };
        self.sender.send(ClusterUpdate::Traffic(traffic)).await.is_ok()
    }
}

/// Returns true if a successful poll should slow down as after a failure, because its response contains one.
fn contains_failure(learned: &PollResult) -> bool {
    match learned {
        PollResult::Quorum(status) => {
            matches!(**status, Err(UnknownReason::Denied(_) | UnknownReason::Unsupported(_)))
        }
        PollResult::Observations(seen) => seen.iter().any(|seen| match seen {
            Observation::Disks(seen) => seen.value.iter().any(|disks| disks.directories.is_err()),
            Observation::OngoingReassignment(seen) => seen.value.is_err(),
            _ => false,
        }),
        PollResult::Unrecorded(seen) => matches!(seen, UnrecordedObservation::Acls(Err(_))),
        PollResult::Pulse(_, pulse, _) => pulse.round_trip.is_err(),
        PollResult::Throughput(..) => false,
        PollResult::Groups(_) => false,
        PollResult::Topics(..) | PollResult::Minimums(_) => false,
    }
}

/// Returns true if the failure is permanent, so that an early retry would fail as well.
fn is_lasting(error: &Error) -> bool {
    matches!(convert::gap(error), UnknownReason::Denied(_) | UnknownReason::Unsupported(_))
}
