//! Schedule of faults for a seed. Pure functions.
//!
//! A schedule is an endless series of rounds. Each round has two episodes:
//!
//! ```text
//!  |-- outage of Produce --|-- lost acknowledgements, faults of one node at a time --|-- calm --|
//! ```
//!
//! The first outage begins with the first record, so that even a short test meets it and the lost acknowledgement that
//! waits behind it. The calm lets retries end before the next outage. Otherwise a record that was written could be
//! reported as failed, and no application could send it again without a duplicate. Rebalances, evictions, delays, other
//! errors and restarts of the command are spread over the whole round.
//!
//! No fault drops data from a disk, because a topic may have a single replica. No node shuts down cleanly: as in Kafka,
//! it gets no new replicas during the shutdown, so CreateTopics could fail with an error that clients do not retry.

use std::fmt;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use kr_node::{Api, ErrorName, FaultAction, FaultRule, Selector, Source};
use kr_text::duration::duration_value;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::faults::fault::Fault;
use crate::faults::targets::Target;
use crate::status::Action;

/// All times of a schedule are multiples of this, in milliseconds.
const TICK_MS: u64 = 100;
const ROUND_MS: u64 = 30_000;
/// Start of the second episode.
const SECOND_EPISODE_MS: RangeInclusive<u64> = 16_000..=18_000;
/// Length of the first outage of a round. It outlasts a delivery timeout of five seconds.
const LONG_OUTAGE_MS: RangeInclusive<u64> = 5_600..=6_000;
const SHORT_OUTAGE_MS: RangeInclusive<u64> = 1_200..=3_500;
const CALM_MS: u64 = 2_000;
/// Length of the fault of a node. It outlasts the broker session of the profile `fast`.
const NODE_FAULT_MS: RangeInclusive<u64> = 1_200..=2_500;
/// Pause between two faults of nodes, in which replicas catch up.
const NODE_RECOVERY_MS: RangeInclusive<u64> = 1_500..=2_500;
/// Time before the first restart of the command, which is early enough for a short test, and between two later ones.
const FIRST_RESTART_MS: RangeInclusive<u64> = 1_000..=9_000;
const RESTART_PAUSE_MS: RangeInclusive<u64> = 5_000..=12_000;

kr_text::named_enum! {
    /// Kind of the faults in a schedule.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum ChaosKind {
        /// All writes fail with a retriable error for some seconds.
        Outage = "outage",
        /// A write fails with an error that clients do not retry.
        Reject = "reject",
        /// A write or a commit takes effect, but the client does not learn that.
        LostAck = "lost-ack",
        /// A few requests get a retriable error or lose their connection.
        Error = "error",
        /// Responses are late or throttled.
        Delay = "delay",
        /// All groups rebalance.
        Rebalance = "rebalance",
        /// One node is killed, paused, cut off or slow.
        Node = "node",
        /// One member of each group loses its partitions to the others, and then joins again.
        Evict = "evict",
        /// The command is killed and started again.
        Restart = "restart",
    }

    /// Returns the name of the kind, as in the option `--faults`.
    pub fn name;
}

impl ChaosKind {
    /// Returns the kinds that the cluster injects. They are the values of `--faults`.
    pub fn of_cluster() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|kind| *kind != Self::Restart)
    }

    /// Returns true if a schedule has this kind unless the user selects others. An application may correctly give up
    /// after a rejected write, as Kafka Streams does.
    pub fn is_default(self) -> bool {
        self != Self::Reject
    }
}

/// Input that determines a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// Seed of the random numbers.
    pub seed: u64,
    /// Kinds of the cluster's faults to keep. The times of a kind do not depend on the others.
    pub kinds: Vec<ChaosKind>,
    /// Number of restarts of the command. It is limited, so that a command that starts from the beginning can end.
    pub restarts: u16,
    /// Ids of the brokers, at least one.
    pub brokers: Vec<i32>,
    /// Number of nodes, including those that are only controllers.
    pub nodes: usize,
}

/// Fault of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// Time since the start of the schedule.
    pub at: Duration,
    /// Kind of the fault.
    pub kind: ChaosKind,
    pub(super) action: StepAction,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StepAction {
    /// A rule with a duration.
    Rule(Box<FaultRule>),
    Fault(Fault, Duration),
    /// The end of an outage. Later steps wait for the retries of the application, so that faults do not pile up on one write.
    AwaitWrite,
    Rebalance,
    Evict,
    Restart,
}

/// Writes the time, the kind, and the arguments of `kr dev` that inject the same fault.
impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:5.1}s  {:9}  ", self.at.as_secs_f64(), self.kind.name())?;
        match &self.action {
            StepAction::Rule(rule) => write!(f, "fault add {rule}"),
            StepAction::Fault(fault, duration) => write!(f, "{fault} --for {}", duration_value(*duration)),
            StepAction::AwaitWrite => f.write_str("(the schedule pauses until a failed write is retried)"),
            StepAction::Rebalance => f.write_str("rebalance --all"),
            StepAction::Evict => f.write_str("rebalance --all --evict"),
            StepAction::Restart => f.write_str("(the command is killed and started again)"),
        }
    }
}

impl Schedule {
    /// Returns a seed that is short enough to type.
    pub fn random_seed() -> u64 {
        rand::random::<u64>() % 1_000_000_000
    }

    /// Returns the time at which a round begins.
    pub(super) fn start_of(round: u64) -> Duration {
        Duration::from_millis(round * ROUND_MS)
    }

    /// Returns the steps of a round in their order. Rounds count from 0.
    pub fn round(&self, number: u64) -> Vec<Step> {
        let mut round = Round::new(self, number, number * ROUND_MS);
        let second = round.time(SECOND_EPISODE_MS);
        let mut actions = round.node_faults();
        round.episode(0..=second, LONG_OUTAGE_MS, &mut actions);
        round.episode(second..=ROUND_MS, SHORT_OUTAGE_MS, &mut actions);
        round.spread(ChaosKind::Error, errors());
        let delays = round.delays();
        round.spread(ChaosKind::Delay, delays);
        // Short tests end within the first round, so they get more rebalances and evictions.
        let pause = if number == 0 { 2_000..=4_000 } else { 4_000..=10_000 };
        round.repeat(ChaosKind::Rebalance, &StepAction::Rebalance, pause);
        let pause = if number == 0 { 1_000..=3_000 } else { 8_000..=15_000 };
        round.repeat(ChaosKind::Evict, &StepAction::Evict, pause);
        let mut steps = round.steps;
        steps.retain(|step| self.kinds.contains(&step.kind));
        steps.extend(
            self.restart_steps().into_iter().filter(|step| step.at.as_millis() as u64 / ROUND_MS == number),
        );
        // The earlier of two rules decides, so an outage must be added before the faults that wait behind it.
        steps.sort_by_key(|step| (step.at, step.kind));
        steps
    }

    /// Returns the restarts of all rounds. They have random numbers of their own, which no round uses.
    fn restart_steps(&self) -> Vec<Step> {
        let mut all = Round::new(self, u64::MAX, 0);
        let mut at = all.time(FIRST_RESTART_MS);
        for _ in 0..self.restarts {
            all.add(at, ChaosKind::Restart, StepAction::Restart);
            at += all.time(RESTART_PAUSE_MS);
        }
        all.steps
    }
}

/// Kind of fault of a node, before its target is chosen.
#[derive(Clone, Copy)]
enum NodeFault {
    Process(Action),
    Partition,
    Slow,
}

/// Round under construction. Times are milliseconds since its start.
struct Round<'a> {
    schedule: &'a Schedule,
    rng: ChaCha8Rng,
    start_ms: u64,
    outages: Vec<Range<u64>>,
    steps: Vec<Step>,
}

impl<'a> Round<'a> {
    fn new(schedule: &'a Schedule, stream: u64, start_ms: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(schedule.seed);
        rng.set_stream(stream);
        Self { schedule, rng, start_ms, outages: Vec::new(), steps: Vec::new() }
    }

    /// Adds the steps of one episode within `span`: an outage of Produce, then lost acknowledgements and faults of one
    /// node at a time, and at the end a calm period.
    ///
    /// The length of the outage is drawn from `outage_range_ms`. `faults` is rotated, so that its kinds take turns.
    fn episode(
        &mut self,
        span: RangeInclusive<u64>,
        outage_range_ms: RangeInclusive<u64>,
        faults: &mut [NodeFault],
    ) {
        let start = *span.start();
        let calm_start = span.end() - CALM_MS;
        let outage_ms = self.time(outage_range_ms);
        let outage_end = start + outage_ms;

        let code = self.pick(&[ErrorCode::NOT_ENOUGH_REPLICAS, ErrorCode::NOT_LEADER_OR_FOLLOWER]);
        self.add_rule(start, ChaosKind::Outage, rule(&[ApiKey::Produce], error(code)), outage_ms);
        self.add(outage_end, ChaosKind::Outage, StepAction::AwaitWrite);
        self.outages.push(start..outage_end);

        // Each of these rules hits at most once before the calm.
        let reject = times(1, &[ApiKey::Produce], error(ErrorCode::UNKNOWN_SERVER_ERROR));
        self.add_rule(start, ChaosKind::Reject, reject, calm_start - start);
        for api in [ApiKey::OffsetCommit, ApiKey::EndTxn] {
            self.add_rule(
                start,
                ChaosKind::LostAck,
                times(1, &[api], FaultAction::CloseAfter),
                calm_start - start,
            );
        }

        // Each of these rules loses the acknowledgement of one write, for which it waits until the next rule begins.
        let mut at = start;
        let mut next = outage_end;
        while at < calm_start {
            next = (next + self.time(2_000..=4_000)).min(calm_start);
            let late_error =
                self.pick(&[ErrorCode::REQUEST_TIMED_OUT, ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
            let action = self.pick(&[FaultAction::CloseAfter, error(late_error)]);
            self.add_rule(at, ChaosKind::LostAck, times(1, &[ApiKey::Produce], action), next - at);
            at = next;
        }

        // Faults of nodes follow each other, with time to recover, for as long as they end before the calm.
        let mut at = outage_end + self.time(300..=1_200);
        loop {
            let duration = self.time(NODE_FAULT_MS);
            if at + duration > calm_start {
                return;
            }
            faults.rotate_left(1);
            let fault = self.aim(faults[0]);
            self.add(at, ChaosKind::Node, StepAction::Fault(fault, Duration::from_millis(duration)));
            at += duration + self.time(NODE_RECOVERY_MS);
        }
    }

    /// Returns the kinds of faults that the nodes can have, in a random order.
    fn node_faults(&mut self) -> Vec<NodeFault> {
        let mut faults = [Action::Kill, Action::Kill, Action::Pause].map(NodeFault::Process).to_vec();
        if self.schedule.nodes > 1 {
            faults.extend([NodeFault::Partition, NodeFault::Slow]);
        }
        self.shuffled(faults)
    }

    fn aim(&mut self, fault: NodeFault) -> Fault {
        let index = self.below(self.schedule.brokers.len());
        // One fault in four hits the active controller.
        let target = match self.schedule.brokers.get(index) {
            Some(id) if self.below(4) > 0 => Target::Node(*id),
            _ => Target::Controller,
        };
        let targets = vec![target];

        match fault {
            NodeFault::Process(action) => Fault::Process { action, targets },
            NodeFault::Partition => Fault::Partition { groups: vec![targets] },
            NodeFault::Slow => {
                Fault::Slow { targets, peers: Vec::new(), delay_ms: self.pick(&[20, 50, 100]) }
            }
        }
    }

    fn delays(&mut self) -> Vec<FaultRule> {
        let mut delay = |api| times(3, &[api], FaultAction::Delay { ms: self.time(200..=800) });
        let delays = [ApiKey::Produce, ApiKey::Fetch, ApiKey::OffsetCommit].map(&mut delay);
        let throttle = FaultAction::Throttle { ms: self.time(200..=500) };
        delays.into_iter().chain([times(2, &[ApiKey::Produce, ApiKey::Fetch], throttle)]).collect()
    }

    /// Gives each rule an equal part of the round, in a random order, and starts it in the first half of that part. A
    /// rule for writes does not start during an outage, but after it.
    fn spread(&mut self, kind: ChaosKind, rules: Vec<FaultRule>) {
        let part = ROUND_MS / rules.len() as u64 / TICK_MS * TICK_MS;
        for (start, rule) in (0..).map(|index| index * part).zip(self.shuffled(rules)) {
            let wait = self.time(0..=part / 2);
            let hits_writes = rule.selector.apis.contains(&ApiKey::Produce.into());
            let outage = self.outages.iter().find(|outage| hits_writes && outage.contains(&(start + wait)));
            self.add_rule(outage.map_or(start + wait, |outage| outage.end), kind, rule, part - wait);
        }
    }

    fn repeat(&mut self, kind: ChaosKind, action: &StepAction, pause: RangeInclusive<u64>) {
        let mut at = self.time(pause.clone()) - pause.start() / 2;
        while at < ROUND_MS {
            self.add(at, kind, action.clone());
            at += self.time(pause.clone());
        }
    }

    fn add_rule(&mut self, at: u64, kind: ChaosKind, rule: FaultRule, duration: u64) {
        self.add(at, kind, StepAction::Rule(Box::new(FaultRule { duration_ms: Some(duration), ..rule })));
    }

    fn add(&mut self, at: u64, kind: ChaosKind, action: StepAction) {
        self.steps.push(Step { at: Duration::from_millis(self.start_ms + at), kind, action });
    }

    /// Returns a random number below a bound. The distributions of `rand` may change between its releases.
    fn below(&mut self, bound: usize) -> usize {
        (self.rng.next_u64() % bound.max(1) as u64) as usize
    }

    fn time(&mut self, range: RangeInclusive<u64>) -> u64 {
        let ticks = (range.end() - range.start()) / TICK_MS;
        range.start() + self.below(ticks as usize + 1) as u64 * TICK_MS
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn shuffled<T>(&mut self, mut items: Vec<T>) -> Vec<T> {
        for last in (1..items.len()).rev() {
            items.swap(last, self.below(last + 1));
        }
        items
    }
}

/// Returns errors that clients retry by themselves.
///
/// A single Produce request gets none. A broker accepts any sequence number from a producer that it does not know, so
/// the next request on the connection could overtake the rejected one.
fn errors() -> Vec<FaultRule> {
    use ApiKey::{
        AddOffsetsToTxn, AddPartitionsToTxn, ConsumerGroupHeartbeat, EndTxn, Fetch, Heartbeat, OffsetCommit,
        Produce, ShareGroupHeartbeat, StreamsGroupHeartbeat,
    };
    let heartbeats = [Heartbeat, ConsumerGroupHeartbeat, ShareGroupHeartbeat, StreamsGroupHeartbeat];
    vec![
        times(2, &[Produce, Fetch], FaultAction::CloseBefore),
        times(2, &[Fetch], error(ErrorCode::NOT_LEADER_OR_FOLLOWER)),
        times(1, &[OffsetCommit], error(ErrorCode::NOT_COORDINATOR)),
        times(1, &heartbeats, error(ErrorCode::NOT_COORDINATOR)),
        times(
            2,
            &[AddPartitionsToTxn, AddOffsetsToTxn, EndTxn],
            error(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
        ),
    ]
}

fn error(code: ErrorCode) -> FaultAction {
    FaultAction::Error(ErrorName(code))
}

/// Returns a rule for all clients. The command under test may be a script that uses `kr`.
fn rule(apis: &[ApiKey], action: FaultAction) -> FaultRule {
    let apis = apis.iter().copied().map(Api::from).collect();
    FaultRule::new(Selector { apis, from: vec![Source::Client, Source::Kr], ..Selector::default() }, action)
}

pub(super) fn times(times: u64, apis: &[ApiKey], action: FaultAction) -> FaultRule {
    FaultRule { times: Some(times), ..rule(apis, action) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schedule(seed: u64, nodes: i32) -> Schedule {
        Schedule {
            seed,
            kinds: ChaosKind::of_cluster().collect(),
            restarts: 0,
            brokers: (1..=nodes).collect(),
            nodes: nodes as usize,
        }
    }

    /// Returns the first three rounds for many seeds.
    fn samples(nodes: i32) -> impl Iterator<Item = Vec<Step>> {
        (0..200).map(move |seed| (0..3).flat_map(|round| schedule(seed, nodes).round(round)).collect())
    }

    /// Returns the start and the end of the steps of one kind, in milliseconds.
    fn spans(steps: &[Step], kind: ChaosKind) -> Vec<(u64, u64)> {
        let span = |step: &Step| {
            let length = match &step.action {
                StepAction::Rule(rule) => rule.duration_ms.expect("every rule ends"),
                StepAction::Fault(_, duration) => duration.as_millis() as u64,
                _ => 0,
            };
            (step.at.as_millis() as u64, step.at.as_millis() as u64 + length)
        };
        steps
            .iter()
            .filter(|step| step.kind == kind && step.action != StepAction::AwaitWrite)
            .map(span)
            .collect()
    }

    #[test]
    fn seed_determines_the_schedule_and_kinds_only_filter_it() {
        let all = schedule(7, 3).round(1);
        assert_eq!(all, schedule(7, 3).round(1));
        assert_ne!(all, schedule(8, 3).round(1));
        let nodes: Vec<Step> = all.into_iter().filter(|step| step.kind == ChaosKind::Node).collect();
        assert_eq!(nodes, Schedule { kinds: vec![ChaosKind::Node], ..schedule(7, 3) }.round(1));
    }

    #[test]
    fn restarts_are_limited_and_change_no_other_step() {
        let steps = |restarts| -> Vec<Step> {
            (0..10).flat_map(|round| Schedule { restarts, ..schedule(7, 3) }.round(round)).collect()
        };
        let (restarts, others): (Vec<Step>, _) =
            steps(9).into_iter().partition(|step| step.kind == ChaosKind::Restart);
        assert_eq!((restarts.len(), others), (9, steps(0)));
        assert_eq!(spans(&steps(2), ChaosKind::Restart), spans(&restarts[..2], ChaosKind::Restart));
    }

    #[test]
    fn first_write_meets_an_outage_and_then_a_lost_acknowledgement() {
        for steps in samples(3) {
            assert!(steps.is_sorted_by_key(|step| step.at));
            assert_eq!((steps[0].at, steps[0].kind), (Duration::ZERO, ChaosKind::Outage));
            let outage_end = spans(&steps, ChaosKind::Outage)[0].1;
            let lost_acks = spans(&steps, ChaosKind::LostAck);
            assert_eq!(
                lost_acks.iter().filter(|(start, end)| *start == 0 && *end >= outage_end + 2_000).count(),
                3
            );
            for kind in ChaosKind::of_cluster() {
                assert!(spans(&steps, kind)[0].0 < 8_000, "{kind:?} comes late");
            }
        }
    }

    #[test]
    fn first_write_meets_no_other_fault_before_its_retries_are_awaited() {
        for steps in samples(3) {
            let early = steps.iter().take_while(|step| step.action != StepAction::AwaitWrite);
            let hits_writes = |step: &&Step| match &step.action {
                StepAction::Rule(rule) => rule.selector.apis.contains(&ApiKey::Produce.into()),
                action => matches!(action, StepAction::Fault(..)),
            };
            let kinds: Vec<ChaosKind> = early.filter(hits_writes).map(|step| step.kind).collect();
            assert_eq!(kinds, [ChaosKind::Outage, ChaosKind::Reject, ChaosKind::LostAck]);
        }
    }

    #[test]
    fn one_node_at_a_time_has_a_short_fault_that_keeps_its_data() {
        for (nodes, steps) in
            [1, 3].into_iter().flat_map(|nodes| samples(nodes).map(move |steps| (nodes, steps)))
        {
            let faults = spans(&steps, ChaosKind::Node);
            assert!(faults.iter().all(|(start, end)| end - start <= 2_500));
            assert!(faults.windows(2).all(|pair| pair[0].1 + 1_500 <= pair[1].0), "{faults:?}");
            for step in &steps {
                let StepAction::Fault(fault, _) = &step.action else { continue };
                let needs_peers = ["partition", "slow"].contains(&fault.verb());
                assert!(["kill", "pause"].contains(&fault.verb()) || needs_peers && nodes > 1, "{step}");
            }
        }
    }

    #[test]
    fn no_write_has_an_unknown_outcome_shortly_before_an_outage() {
        for steps in samples(3) {
            let uncertain = [spans(&steps, ChaosKind::LostAck), spans(&steps, ChaosKind::Node)].concat();
            for (outage, _) in spans(&steps, ChaosKind::Outage) {
                assert!(uncertain.iter().all(|(start, end)| *start >= outage || end + CALM_MS <= outage));
            }
        }
    }

    #[test]
    fn nodes_accept_every_rule() {
        for step in samples(3).take(20).flatten() {
            if let StepAction::Rule(rule) = &step.action {
                assert_eq!(rule.check(), Ok(()), "{step}");
            }
        }
    }
}
