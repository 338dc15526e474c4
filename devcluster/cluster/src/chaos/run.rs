//! Injects the faults of a schedule into a cluster, and counts those that had an effect.
//!
//! The time of the schedule starts with the first request that produces or consumes, because a test may compile or start
//! for a long time before. Each step waits for the one before, so a slow machine stretches the pauses and never shortens
//! them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_node::{FaultAction, FaultRule, GroupAction, RuleState, RuleStatus};
use kr_wire::api::ApiKey;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use super::schedule::{ChaosKind, Schedule, Step, StepAction, times};
use super::setup::{SETUP_REQUESTS, SetupRequests};
use crate::cluster::Cluster;
use crate::faults::fault::Fault;
use crate::status::NodeView;

/// Requests that start the time of the schedule.
const FIRST_REQUESTS: [ApiKey; 7] = [
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::JoinGroup,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::ShareFetch,
];
/// Maximum time that a step waits for the end of the [`SETUP_REQUESTS`].
const SETUP_TIMEOUT: Duration = Duration::from_secs(4);
/// Pause between two checks for a request.
const REQUEST_POLL: Duration = Duration::from_millis(10);
/// Maximum time to wait for retries after an outage. The application may have given up.
const RETRY_TIMEOUT: Duration = Duration::from_secs(4);
/// Maximum number of events that wait to be read.
const EVENTS: usize = 64;

/// Event of a running schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChaosEvent {
    /// A round after the first one begins, with these steps.
    Round(Vec<Step>),
    /// A step was left out, for this reason.
    Skipped(Step, String),
    /// The command must be killed and started again.
    Restart,
}

/// Faults that had an effect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChaosSummary {
    /// Time since the first request; `None` if nothing was produced or consumed.
    pub elapsed: Option<Duration>,
    /// Number of requests, groups or nodes that each kind has hit.
    pub hits: BTreeMap<ChaosKind, u64>,
}

/// Schedule that runs until it is stopped or dropped.
#[derive(Debug)]
pub struct Chaos {
    events: mpsc::Receiver<ChaosEvent>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<ChaosSummary>,
}

impl Chaos {
    /// Starts a task that plays a schedule until it is stopped, and then removes its rules.
    ///
    /// The rules that begin with the schedule are active when this function returns.
    pub async fn start(cluster: Cluster, schedule: Schedule) -> Self {
        let (sender, events) = mpsc::channel(EVENTS);
        let (stop, stopped) = oneshot::channel();
        let mut player = Player::new(cluster, sender);
        let opening = player.add_opening(&schedule.round(0)).await;

        let task = tokio::spawn(async move {
            let first_request_probe = opening.first_request_probe;
            tokio::select! {
                () = player.play(&schedule, opening) => {}
                _ = stopped => {}
            }
            player.finish(first_request_probe).await
        });
        Self { events, stop, task }
    }

    /// Waits for the next event. Cancelling the call loses none.
    pub async fn next_event(&mut self) -> ChaosEvent {
        match self.events.recv().await {
            Some(event) => event,
            None => std::future::pending().await,
        }
    }

    /// Injects no more faults and removes the rules. The fault of a node still lasts until its time is up.
    pub async fn stop(self) -> ChaosSummary {
        drop(self.stop);
        self.task.await.unwrap_or_default()
    }
}

/// Task that plays a schedule. It watches the requests through probes: rules without an effect that count their hits.
struct Player {
    cluster: Cluster,
    events: mpsc::Sender<ChaosEvent>,
    /// Kinds of the rules whose hits are not counted yet, by id.
    rules: BTreeMap<u64, ChaosKind>,
    hits: BTreeMap<ChaosKind, u64>,
    /// Hits of the outages whose retries were awaited.
    awaited_outage_hits: u64,
    /// Id of the probe that counts these retries.
    retry_probe: Option<u64>,
    /// Id of the probe that counts the [`SETUP_REQUESTS`].
    setup_probe: Option<u64>,
    setup: SetupRequests,
    began: Option<Instant>,
}

/// Rules that are active before the time of the schedule starts.
struct Opening {
    /// Id of the probe that the first request hits.
    first_request_probe: Option<u64>,
    /// Ids of the rules of the first steps, each with the time at which it ends.
    ends: Vec<(Duration, u64)>,
}

impl Player {
    fn new(cluster: Cluster, events: mpsc::Sender<ChaosEvent>) -> Self {
        Self {
            cluster,
            events,
            rules: BTreeMap::new(),
            hits: BTreeMap::new(),
            awaited_outage_hits: 0,
            retry_probe: None,
            setup_probe: None,
            setup: SetupRequests::default(),
            began: None,
        }
    }

    /// Adds the rules that begin at time 0. They get no duration, because their time has not started yet.
    async fn add_opening(&mut self, steps: &[Step]) -> Opening {
        let first_request_probe =
            self.cluster.add_rule(times(1, &FIRST_REQUESTS, FaultAction::Delay { ms: 0 })).await;
        let setup_probe =
            FaultRule { times: None, ..times(1, &SETUP_REQUESTS, FaultAction::Delay { ms: 0 }) };
        self.setup_probe = self.cluster.add_rule(setup_probe).await.ok().map(|probe| probe.id);
        let mut ends = Vec::new();
        for step in steps {
            let Some(rule) = opening_rule(step) else { continue };
            let end = Duration::from_millis(rule.duration_ms.unwrap_or(0));
            let added = self.add_rule(step.kind, FaultRule { duration_ms: None, ..rule.clone() }).await;
            ends.extend(added.ok().map(|id| (end, id)));
        }
        Opening { first_request_probe: first_request_probe.ok().map(|probe| probe.id), ends }
    }

    /// Starts the time if the probe was hit, or if the command has removed it. Returns true if the time runs.
    async fn notice_first_request(&mut self, probe: Option<u64>) -> bool {
        if !self.cluster.rules().await.iter().any(|rule| Some(rule.id) == probe && rule.hits == 0) {
            self.began.get_or_insert_with(Instant::now);
        }
        self.began.is_some()
    }

    /// Waits for the first request, and then performs the steps of all rounds at their times. Never returns.
    async fn play(&mut self, schedule: &Schedule, opening: Opening) {
        let Opening { first_request_probe, ends: mut opening_ends } = opening;
        while !self.notice_first_request(first_request_probe).await {
            tokio::time::sleep(REQUEST_POLL).await;
        }
        self.remove_probe(first_request_probe).await;
        self.notice_setup().await;

        // The opening rules are already active and have no duration, so they are removed here when their time is up.
        opening_ends.sort();
        let mut opening_ends = opening_ends.into_iter().peekable();

        let mut schedule_time = Duration::ZERO;
        for round in 0..u64::MAX {
            // Without this wait, the loop would spin through rounds that have no steps.
            advance(&mut schedule_time, Schedule::start_of(round)).await;
            let steps = schedule.round(round);
            for (index, step) in steps.iter().enumerate() {
                let is_already_active = opening_rule(step).is_some();
                if is_already_active {
                    continue;
                }

                while let Some((end, id)) = opening_ends.next_if(|(end, _)| *end <= step.at) {
                    advance(&mut schedule_time, end).await;
                    self.remove_rules(|rule| rule.id == id).await;
                }

                advance(&mut schedule_time, step.at).await;
                let starts_later_round = round > 0 && index == 0;
                if starts_later_round {
                    self.begin_round(&steps).await;
                }
                if let Err(reason) = self.perform(step).await {
                    self.send(ChaosEvent::Skipped(step.clone(), reason)).await;
                }
            }
        }
    }

    /// Counts and removes the rules that have ended, and announces the steps of the new round.
    async fn begin_round(&mut self, steps: &[Step]) {
        self.remove_rules(|rule| rule.state != RuleState::Active).await;
        self.send(ChaosEvent::Round(steps.to_vec())).await;
    }

    /// Removes all probes and rules of the schedule, and returns the hits.
    async fn finish(mut self, first_request_probe: Option<u64>) -> ChaosSummary {
        // The first request may have come since the last poll, and must count before its probe is removed.
        self.notice_first_request(first_request_probe).await;

        for probe in [first_request_probe, self.retry_probe, self.setup_probe] {
            self.remove_probe(probe).await;
        }
        self.remove_rules(|_| true).await;
        ChaosSummary { elapsed: self.began.map(|began| began.elapsed()), hits: self.hits }
    }

    /// Performs one step and counts its hits. The error is the reason why the step was skipped.
    ///
    /// A fault of a node first waits until the command has stopped sending setup requests for a while.
    async fn perform(&mut self, step: &Step) -> Result<(), String> {
        self.await_end_of_setup(&step.action).await?;

        let hits = match &step.action {
            // The hits of a rule are counted when it is removed.
            StepAction::Rule(rule) => return self.add_rule(step.kind, (**rule).clone()).await.map(drop),
            StepAction::Fault(fault, duration) => {
                self.inject(fault, *duration).await?;
                1
            }
            StepAction::AwaitWrite => return self.await_write().await,
            StepAction::Rebalance => {
                let groups = self.cluster.force_on_groups(GroupAction::Rebalance).await;
                groups.iter().filter(|group| group.members > 0).count() as u64
            }
            StepAction::Evict => {
                let groups = self.cluster.force_on_groups(GroupAction::Evict).await;
                groups.iter().filter(|group| group.evicts).count() as u64
            }
            // The receiver counts the hit, because the command may end first.
            StepAction::Restart => {
                self.send(ChaosEvent::Restart).await;
                0
            }
        };
        *self.hits.entry(step.kind).or_default() += hits;
        Ok(())
    }

    /// Waits while recent setup requests hold an action back. Fails after [`SETUP_TIMEOUT`].
    async fn await_end_of_setup(&mut self, action: &StepAction) -> Result<(), String> {
        let began = Instant::now();
        self.notice_setup().await;
        while self.setup.hold_back(action, Instant::now()) {
            if began.elapsed() > SETUP_TIMEOUT {
                return Err("the command keeps changing topics, or starting and closing consumers".to_owned());
            }
            tokio::time::sleep(REQUEST_POLL).await;
            self.notice_setup().await;
        }
        Ok(())
    }

    async fn notice_setup(&mut self) {
        let rules = self.cluster.rules().await;
        let hits = rules.iter().find(|rule| Some(rule.id) == self.setup_probe).map_or(0, |rule| rule.hits);
        self.setup.observe(hits, Instant::now());
    }

    /// Waits for the second write after an outage that has hit any. The first one loses its acknowledgement.
    async fn await_write(&mut self) -> Result<(), String> {
        let outages: Vec<u64> =
            self.rules.iter().filter(|(_, kind)| **kind == ChaosKind::Outage).map(|(id, _)| *id).collect();
        self.remove_rules(|rule| outages.contains(&rule.id)).await;
        let hits = self.hits.get(&ChaosKind::Outage).copied().unwrap_or(0);
        if std::mem::replace(&mut self.awaited_outage_hits, hits) == hits {
            return Ok(());
        }
        let probe = FaultRule {
            skip: 1,
            duration_ms: Some(RETRY_TIMEOUT.as_millis() as u64),
            ..times(1, &[ApiKey::Produce], FaultAction::Delay { ms: 0 })
        };
        let probe = self.cluster.add_rule(probe).await.map_err(|error| error.to_string())?.id;
        self.retry_probe = Some(probe);
        while self
            .cluster
            .rules()
            .await
            .iter()
            .any(|rule| rule.id == probe && rule.state == RuleState::Active)
        {
            tokio::time::sleep(REQUEST_POLL).await;
        }
        self.retry_probe = None;
        self.remove_probe(Some(probe)).await;
        Ok(())
    }

    async fn remove_probe(&self, probe: Option<u64>) {
        // This fails only if the probe is already removed.
        let _ = self.cluster.remove_rules(probe.as_slice()).await;
    }

    /// Injects the fault of a node, unless a node has not recovered from an earlier one or from one of the command.
    async fn inject(&self, fault: &Fault, duration: Duration) -> Result<(), String> {
        let nodes = self.cluster.status().await.nodes;
        let is_out = |node: &&NodeView| {
            node.state != "running" || node.fenced == Some(true) || !node.cut_off.is_empty()
        };
        if let Some(node) = nodes.iter().find(is_out) {
            return Err(format!("node {} is out of service", node.id));
        }
        let reports = self.cluster.inject(fault, Some(duration)).await.map_err(|error| error.to_string())?;
        reports.into_iter().find_map(|report| report.error).map_or(Ok(()), Err)
    }

    async fn add_rule(&mut self, kind: ChaosKind, rule: FaultRule) -> Result<u64, String> {
        let added = self.cluster.add_rule(rule).await.map_err(|error| error.to_string())?;
        self.rules.insert(added.id, kind);
        Ok(added.id)
    }

    /// Removes some of the schedule's own rules and counts their hits.
    async fn remove_rules(&mut self, is_selected: impl Fn(&RuleStatus) -> bool) {
        for rule in self.cluster.rules().await.iter().filter(|rule| is_selected(rule)) {
            let Some(kind) = self.rules.remove(&rule.id) else { continue };
            *self.hits.entry(kind).or_default() += rule.hits;
            // This fails only if the command has just removed it.
            let _ = self.cluster.remove_rules(&[rule.id]).await;
        }
    }

    async fn send(&self, event: ChaosEvent) {
        // Sending fails only if the schedule is being stopped.
        let _ = self.events.send(event).await;
    }
}

/// Returns the rule of a step that begins with the schedule.
fn opening_rule(step: &Step) -> Option<&FaultRule> {
    match &step.action {
        StepAction::Rule(rule) if step.at.is_zero() => Some(&**rule),
        _ => None,
    }
}

/// Waits from one time of the schedule until a later one.
async fn advance(time: &mut Duration, to: Duration) {
    let pause = to.saturating_sub(std::mem::replace(time, to));
    if !pause.is_zero() {
        tokio::time::sleep(pause).await;
    }
}
