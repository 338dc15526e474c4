//! `kr pulse`: prints the data of the first page of `kr tui`. It reads the same facts as `kr doctor`, and includes the
//! newest events if the metadata log is readable.

mod metrics;
mod page;
mod serve;

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_health::{BrokerState, Cause, CauseKind, Data, FaultTolerance};
use kr_monitor::explain;
use kr_monitor::format::line;
use kr_monitor::poller::{PollOptions, once};
use kr_monitor::snapshot::{Source, Time};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_monitor::state::quorum::{is_current, lag, metadata_lag};
use kr_ops::advice::diagnose;
use kr_ops::facts::{Configs, Reading, Wanted};
use kr_text::list::remainder;
use kr_wire::ids::{NodeId, PartitionId};

use crate::commands::prelude::*;
use crate::context::alarm_exit::{AlarmExit, ExitCondition, FailOnAlarmArgs};
use crate::context::warnings::{forget_expected_denials, hint_at_denials, leave_denials_to_diagnosis};
use crate::output::rows::cause::CauseRow;

declare!("pulse", selects: Cluster, needs: [Quorum, Records]);

const EXAMPLES: &str = "Examples:
  kr pulse
  kr pulse -w
  kr pulse -o wide
  kr pulse -o prometheus
  kr pulse --listen 9308";

/// Arguments of `kr pulse`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PulseArgs {
    /// Serve /metrics for Prometheus until interrupted; a bare port binds to 127.0.0.1
    #[arg(long, value_name = "[HOST:]PORT", value_parser = serve::parse_address, conflicts_with = "fail_on")]
    #[arg(add = Names::FreeText)]
    listen: Option<String>,
    #[command(flatten)]
    fail_on: FailOnAlarmArgs,
}

impl PulseArgs {
    /// Returns true if the command runs until it is interrupted.
    pub fn serves(&self) -> bool {
        self.listen.is_some()
    }
}

/// Data without which an alarm may be missing. The configs and certificates of brokers only add details.
const NEEDS: [Data; 9] = [
    Data::Topics,
    Data::TopicConfigs,
    Data::LogDirs,
    Data::Quorum,
    Data::Reassignments,
    Data::Groups,
    Data::GroupProgress,
    Data::Transactions,
    Data::Connectors,
];

/// Maximum number of listed partitions and events.
const LISTED_MAX: usize = 20;

/// The cluster at a glance.
#[derive(Debug, Serialize, JsonSchema)]
struct Pulse {
    cluster_id: Option<String>,
    /// Current problems, worst first.
    alarms: Vec<String>,
    /// Causes of the alarms, and of what may become one.
    causes: Vec<CauseRow>,
    /// Reasons why alarms may be missing: missing permissions, or nodes that do not answer.
    unchecked: Vec<String>,
    /// Transactions that hang or may hang, and stuck rebalances, 20 at most.
    findings: Vec<PulseFinding>,
    /// Active controller; null if there is none or it is unknown.
    controller: Option<i32>,
    /// Epoch of the controller; null with ZooKeeper, where clients cannot query it.
    controller_epoch: Option<i32>,
    /// Number of further voter failures that the quorum tolerates; null without a majority or quorum.
    voters_may_fail: Option<usize>,
    partitions: usize,
    under_replicated: usize,
    under_min_isr: usize,
    /// Under-replicated partitions whose min.insync.replicas is not known: they may be below it.
    min_isr_unknown: usize,
    offline: usize,
    /// Partitions that are not on their preferred leader.
    not_preferred: usize,
    /// Partitions that are being reassigned; null when that is not known.
    moving: Option<usize>,
    voters: Vec<Voter>,
    brokers: Vec<Broker>,
    /// The worst partitions, 20 at most; `under_replicated` and `offline` count all.
    worst: Vec<UnhealthyPartition>,
    /// Newest events of the metadata log, 20 at most; empty without access to the log.
    events: Vec<EventLine>,
    /// Reason why the state of the quorum is unavailable.
    quorum_gap: Option<String>,
    /// Number of groups and topics that the context ignores, as a sentence; null if there are none.
    ignored: Option<String>,
    /// Data that is not checked, because the cluster does not offer it, the context expects its denial, or only controllers
    /// have it.
    excused: Vec<String>,
    #[serde(skip)]
    margin: Option<FaultTolerance>,
    /// The verdict and the causes for people.
    #[serde(skip)]
    diagnosis: page::PulseDiagnosis,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PulseFinding {
    /// Affected partition or group: `orders-0`, `group billing`.
    target: String,
    /// Description of the problem.
    finding: String,
    /// Recommended next step.
    next: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Voter {
    id: i32,
    leader: bool,
    /// Records behind the leader.
    lag: Option<i64>,
    current: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Broker {
    id: i32,
    fenced: bool,
    /// True if the broker does not respond to this client, although the controller has not fenced it.
    silent: bool,
    #[serde(skip)]
    state: BrokerState,
    leads: i64,
    replicas: i64,
    /// Its replicas that are not in the ISR.
    lagging: i64,
    /// Records of metadata that it has not applied.
    metadata_lag: Option<i64>,
    /// Mean time in which it answers this machine, in milliseconds.
    response_ms: Option<f64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct UnhealthyPartition {
    topic: String,
    partition: i32,
    leader: Option<i32>,
    epoch: Option<i32>,
    isr: Vec<i32>,
    replicas: Vec<i32>,
    min_isr: Option<i32>,
    /// `under-replicated`, `under-min-isr` or `offline`.
    state: &'static str,
}

#[derive(Debug, Serialize, JsonSchema)]
struct EventLine {
    time: String,
    text: String,
}

published!(Pulse, "pulse");

/// Runs `kr pulse`.
pub async fn run(args: &PulseArgs, context: &mut Context) -> Result<Exit, CliError> {
    let options = PollOptions {
        connect: context.connect()?,
        expectations: context.config.expectations.clone(),
        ..PollOptions::new(context.client_options()?)
    };
    if options.client.controllers {
        return Err(CliError::usage("controllers report no topics or groups")
            .hint("connect to a broker, or check the quorum with `kr doctor`"));
    }
    if let Some(address) = &args.listen {
        return serve::run(address, PollOptions { adviser: context.adviser(), ..options }, context).await;
    }

    let client = context.client().await?;
    let mut wanted = Wanted {
        configs: Configs::OfSuspects,
        always_reads_log: true,
        expectations: options.expectations,
        connect: options.connect,
        intended_throttles: change::throttles::intended(context, &client),
        ..Wanted::causes()
    };
    wanted.data.extend([Data::Groups, Data::GroupProgress]);
    let (mut reading, cluster) = once::read(&client, &wanted).await?;
    forget_expected_denials(&client, context);

    // Programs are also told what is hidden from a user with rights on its own topics.
    let unchecked = describe_gaps(&reading);
    let excused = reading.excused.describe();
    if reading.limit_to_own_topics(&client).await {
        leave_denials_to_diagnosis(context);
    }
    wanted.expectations.apply(&mut reading.facts);
    let causes = diagnose(&reading.facts);

    let report = Report::of(vec![Pulse {
        events: events(&cluster),
        worst: worst_partitions(&cluster),
        unchecked,
        excused,
        diagnosis: page::PulseDiagnosis::new(&reading, &causes),
        ..Pulse::of(&cluster, &causes)
    }]);
    let exit = context.show_with_metrics(&report, || metrics::of(&report.items[0], &cluster))?;
    hint_at_denials(&reading.gaps.denied(), context);

    let pulse = &report.items[0];
    let may_miss_alarms = !reading.gaps.failures(&NEEDS.into()).is_empty();
    let result = AlarmExit {
        alarms: pulse.alarms.len(),
        condition: args.fail_on.or(ExitCondition::NotMet),
        otherwise: if args.fail_on.is_set() && may_miss_alarms { Exit::FAILED } else { exit },
        is_complete: pulse.unchecked.is_empty(),
    };
    Ok(result.finish(context))
}

/// Returns the reasons why alarms may be missing.
fn describe_gaps(reading: &Reading) -> Vec<String> {
    let failures = reading.gaps.failures(&NEEDS.into());
    let of_workers = reading.facts.connect.describe_other_cluster();
    failures.into_iter().map(|failure| failure.message).chain(of_workers).collect()
}

impl Pulse {
    /// Summarizes the state of the cluster. Leaves the lists of partitions and events empty, which metrics do not need.
    fn of(state: &ClusterState, causes: &[Cause]) -> Self {
        let counts = state.counts;
        let quorum = state.known_quorum();
        let moving = state.moving.as_ref().and_then(|seen| seen.value.as_ref().ok());
        let margin = explain::margin(state);
        Self {
            alarms: causes.iter().filter(|cause| cause.is_alarm()).map(Cause::summary).collect(),
            causes: CauseRow::from_causes(causes),
            unchecked: state.gaps(),
            findings: findings(state, causes),
            cluster_id: state.cluster.as_ref().and_then(|seen| seen.value.id.as_deref().map(str::to_owned)),
            controller: state.controller().map(|id| id.0),
            controller_epoch: quorum.and_then(|quorum| quorum.epoch).map(|epoch| epoch.0),
            voters_may_fail: margin.as_ref().and_then(FaultTolerance::can_fail),
            partitions: counts.partitions,
            under_replicated: counts.under_replicated,
            under_min_isr: counts.under_min,
            min_isr_unknown: counts.unknown_min,
            offline: counts.offline,
            not_preferred: counts.not_preferred,
            moving: moving.map(Vec::len),
            voters: voters(state),
            brokers: state
                .brokers()
                .iter()
                .map(|broker| row_of(state, broker.id, broker.is_fenced))
                .collect(),
            worst: Vec::new(),
            events: Vec::new(),
            quorum_gap: match state.quorum.as_ref().map(|seen| &seen.value) {
                Some(Err(gap)) => Some(gap.to_string()),
                _ => None,
            },
            ignored: state.ignored(),
            excused: state.excused().describe(),
            margin,
            diagnosis: page::PulseDiagnosis::default(),
        }
    }
}

fn findings(cluster: &ClusterState, causes: &[Cause]) -> Vec<PulseFinding> {
    let transactions = cluster.diagnosis.transactions.found.iter().map(|found| PulseFinding {
        target: found.topic_partition.to_string(),
        finding: format!("{}; {}", found.describe(), found.effect()),
        next: found.next(),
    });
    let groups = causes
        .iter()
        .filter(|cause| cause.kind == CauseKind::StuckRebalance)
        .flat_map(|cause| &cause.scope.groups);
    let rebalances = groups.filter_map(|id| cluster.stuck_rebalance(id)).map(|stuck| PulseFinding {
        target: format!("group {}", stuck.group),
        finding: format!("the rebalance is stuck in {}: {}", stuck.state, stuck.describe()),
        next: stuck.next(),
    });
    transactions.chain(rebalances).take(LISTED_MAX).collect()
}

fn voters(cluster: &ClusterState) -> Vec<Voter> {
    let Some(quorum) = cluster.known_quorum() else { return Vec::new() };
    let voter = |voter: &kr_monitor::snapshot::QuorumReplica| Voter {
        id: voter.id.0,
        leader: cluster.controller() == Some(voter.id),
        lag: lag(quorum, voter),
        current: is_current(cluster, quorum, voter),
    };
    quorum.voters.iter().map(voter).collect()
}

fn row_of(cluster: &ClusterState, id: NodeId, fenced: bool) -> Broker {
    let (leads, replicas, lagging) = cluster.loads.get(&id).copied().unwrap_or_default().for_metrics();
    let state = cluster.broker_state(id).unknown_unless(cluster.pulses.contains_key(&id));
    Broker {
        id: id.0,
        fenced,
        silent: state.is_silent(),
        state,
        leads,
        replicas,
        lagging,
        metadata_lag: metadata_lag(cluster, id),
        response_ms: cluster.response_time(id).map(|mean| mean.as_secs_f64() * 1000.0),
    }
}

fn worst_partitions(cluster: &ClusterState) -> Vec<UnhealthyPartition> {
    let mut ill = Vec::new();
    for index in 0..cluster.topics.len() {
        let Some(summary) = cluster.summary(index) else { continue };
        let problems = summary.unhealthy().iter().filter(|(_, health)| health.is_problem());
        ill.extend(problems.map(|(number, health)| (*health, index, *number)));
    }
    ill.sort_by_key(|(health, index, number)| (std::cmp::Reverse(*health), *index, *number));
    let ids = |ids: &[NodeId]| ids.iter().map(|id| id.0).collect();
    let row = |(health, index, number): (Health, usize, PartitionId)| {
        let topic_partition = TopicPartition::new(Arc::clone(&cluster.topics[index].columns.name), number);
        let partition = cluster.partition(&topic_partition)?;
        Some(UnhealthyPartition {
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            leader: partition.leader.map(|id| id.0),
            epoch: partition.epoch.map(|epoch| epoch.0),
            isr: ids(partition.isr),
            replicas: ids(partition.replicas),
            min_isr: cluster.min_isr(&topic_partition),
            state: match health {
                Health::Offline => "offline",
                Health::UnderMin => "under-min-isr",
                _ => "under-replicated",
            },
        })
    };
    ill.into_iter().take(LISTED_MAX).filter_map(row).collect()
}

/// Returns the newest events first. Similar ones in a batch are combined.
fn events(cluster: &ClusterState) -> Vec<EventLine> {
    let exact = cluster.events.iter().filter(|event| event.source == Source::MetadataLog);
    let exact: Vec<_> = exact.map(|event| (**event).clone()).collect();
    let lines = line::fold(&exact);
    let time = |at: Time| {
        jiff::Timestamp::from_millisecond(at.0).map_or_else(|_| at.0.to_string(), |at| format!("{at:.3}"))
    };
    let row = |folded: &line::EventLine<'_>| {
        let alike = remainder(folded.alike).map(|more| format!(" {more} like this")).unwrap_or_default();
        let text = format!(
            "{}  {}{alike}",
            folded.event.change.kind().label(),
            line::describe_change(&folded.event.change)
        );
        EventLine { time: time(folded.event.when.latest()), text }
    };
    lines.iter().rev().take(LISTED_MAX).map(row).collect()
}
