//! `kr pulse`: prints the data of the first page of `kr tui`. It polls everything once, and includes the newest events
//! if the metadata log is readable.

mod metrics;

use kr_collections::OrderBy as _;
use kr_monitor::cluster_update::ClusterUpdate;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::health::{FaultTolerance, StuckRebalance};
use kr_monitor::alarms::alarms;
use kr_monitor::format::line;
use kr_monitor::poller::PollerCommand;
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::poller::{self, PollOptions, diagnosis};
use kr_monitor::requests::Purpose;
use kr_monitor::snapshot::{Observation, ObservedValue, Search, Source, Time, UnknownReason};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_monitor::state::quorum::{is_current, lag, metadata_lag};
use kr_monitor::why;
use kr_text::list::comma_separated;
use kr_text::local_time::show_rfc3339;
use kr_wire::ids::{NodeId, PartitionId};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use crate::commands::prelude::*;

/// Examples in the help text.
pub const EXAMPLES: &str = "Examples:
  kr pulse
  kr pulse -w
  kr pulse -o json
  kr pulse -o prometheus";

/// Time to wait for the metadata log and missing configs after everything else has arrived.
const GRACE: Duration = Duration::from_millis(500);
/// Maximum number of listed partitions and events.
const LISTED_MAX: usize = 20;

/// The cluster at a glance.
#[derive(Debug, Serialize, JsonSchema)]
struct Pulse {
    cluster_id: Option<String>,
    /// Current problems, worst first.
    alarms: Vec<String>,
    /// Reasons why alarms may be missing: missing permissions, or nodes that do not answer.
    unchecked: Vec<String>,
    /// Transactions that hang or may hang, and stuck rebalances, 20 at most.
    findings: Vec<PulseFinding>,
    /// Active controller; null if there is none or it is unknown.
    controller: Option<i32>,
    /// Epoch of the controller; null with ZooKeeper, where clients cannot query it.
    controller_epoch: Option<i32>,
    /// Number of additional voters that may fail; null without a majority or quorum.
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
    #[serde(skip)]
    margin: Option<FaultTolerance>,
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
    /// True if the request to the broker has ended, so that `silent` is known.
    #[serde(skip)]
    was_asked: bool,
    leads: i64,
    replicas: i64,
    /// Its replicas that are not in the ISR.
    lagging: i64,
    /// Records of metadata that it has not applied.
    metadata_lag: Option<i64>,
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

/// Time to continue after a failure: the poller retries, and lasting failures should not block the output.
const SECOND_TRY: Duration = Duration::from_secs(3);

/// Runs `kr pulse`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    // This returns an error if the cluster is unavailable. The poller would retry forever.
    let client = context.client().await?;
    let time_limit = client.options().timeout;
    let mut cluster = poll_until_complete(PollOptions::new(context.client_options()?), time_limit).await?;
    search(&client, &mut cluster).await;
    let report = Report::of(vec![Pulse::of(&cluster)]);
    context.show_with_metrics(&report, || metrics::of(&report.items[0], &cluster))
}

/// Adds the results of the searches that the screen repeats, for all partitions at once.
async fn search(client: &Client, cluster: &mut ClusterState) {
    let ids = cluster.brokers().iter().map(|broker| broker.id);
    let silent: BTreeSet<NodeId> =
        ids.filter(|id| !cluster.pulses.contains_key(id) || cluster.is_silent(*id)).collect();
    let topics: Vec<_> = cluster.topics.iter().map(|topic| Arc::clone(&topic.columns)).collect();
    let wait = client.patience(StuckRebalance::AFTER * 2);
    let (hidden, transactions, rebalances) = tokio::join!(
        diagnosis::hidden(client),
        timeout(wait, diagnosis::transactions(client, &topics, &silent)),
        timeout(wait, diagnosis::rebalances(client, cluster.brokers(), &silent)),
    );
    let late = || Some(UnknownReason::Unreachable("the search did not end in time".into()));
    cluster.diagnosis.transactions = Search { found: Vec::new(), gap: late() };
    cluster.diagnosis.rebalances = Search { found: Vec::new(), gap: late() };
    [Ok(hidden), transactions, rebalances].into_iter().flatten().for_each(|seen| cluster.observe(seen));
}

/// Polls until all data of the first page is available.
async fn poll_until_complete(options: PollOptions, time_limit: Duration) -> Result<ClusterState, CliError> {
    let (sender, mut messages) = mpsc::channel(256);
    let (wants, intents) = mpsc::unbounded_channel();
    // Sending cannot fail, because the poller runs until this function ends.
    let _ = wants.send(PollerCommand::Focus(DisplayedContent { moves: true, ..DisplayedContent::default() }));
    let poller = tokio::spawn(poller::run(options, intents, sender));
    let mut cluster = ClusterState::default();
    let (mut has_log, mut failure, mut quorum_failure) = (false, None, None);
    let end = Instant::now() + time_limit;
    let mut grace: Option<Instant> = None;
    while !(is_complete(&cluster) && has_log && cluster.counts.unknown_min == 0) {
        let until = grace.map_or(end, |grace| grace.min(end));
        match tokio::time::timeout_at(until, messages.recv()).await {
            Ok(Some(ClusterUpdate::Observed(seen))) => {
                has_log |= matches!(&seen, Observation::Topics(seen) if seen.source == Source::MetadataLog);
                cluster.observe(seen);
                cluster.settle();
            }
            Ok(Some(ClusterUpdate::Events(events))) => cluster.apply_events(events),
            Ok(Some(ClusterUpdate::Failed(failed))) => {
                let error = failed.error.to_string();
                if failed.purpose == Purpose::Quorum {
                    quorum_failure = Some(error.clone());
                }
                failure = Some(error);
                grace.get_or_insert(Instant::now() + SECOND_TRY);
            }
            Ok(Some(_)) => {}
            Ok(None) | Err(_) => break,
        }
        if is_complete(&cluster) {
            let last = Instant::now() + GRACE;
            grace = Some(grace.map_or(last, |grace| grace.min(last)));
        }
    }
    poller.abort();
    // Set the current time, on which alarms depend.
    cluster.tick(Time(jiff::Timestamp::now().as_millisecond()));
    // If the controller or a broker does not respond, show the other data.
    if has_metadata(&cluster) {
        if cluster.quorum.is_none() {
            let why = quorum_failure.unwrap_or_else(|| "no answer; see `kr doctor`".to_owned());
            let gap = UnknownReason::Failed(why.into());
            cluster.quorum = Some(ObservedValue::new(Err(gap), cluster.now, Source::Quorum));
        }
        return Ok(cluster);
    }
    let why = failure.unwrap_or_else(|| format!("no answer within {} s", time_limit.as_secs_f32()));
    Err(CliError::new(Kind::Unreachable, format!("cannot read the state of the cluster: {why}")))
}

fn is_complete(cluster: &ClusterState) -> bool {
    let has_pulses =
        cluster.brokers().iter().all(|broker| broker.is_fenced || cluster.pulses.contains_key(&broker.id));
    has_metadata(cluster) && cluster.quorum.is_some() && cluster.moving.is_some() && has_pulses
}

fn has_metadata(state: &ClusterState) -> bool {
    state.cluster.is_some() && state.topics_as_of.is_some()
}

impl Pulse {
    fn of(state: &ClusterState) -> Self {
        let counts = state.counts;
        let quorum = state.known_quorum();
        let moving = state.moving.as_ref().and_then(|seen| seen.value.as_ref().ok());
        let margin = why::margin(state);
        Self {
            alarms: alarms(state).into_iter().map(|alarm| alarm.text).collect(),
            unchecked: unchecked(state),
            findings: findings(state),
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
            worst: worst_partitions(state),
            events: events(state),
            quorum_gap: match state.quorum.as_ref().map(|seen| &seen.value) {
                Some(Err(gap)) => Some(gap.to_string()),
                _ => None,
            },
            margin,
        }
    }
}

fn unchecked(cluster: &ClusterState) -> Vec<String> {
    let mut gaps = cluster.diagnosis.gaps();
    if let Some(Err(gap @ UnknownReason::Denied(_))) = cluster.quorum.as_ref().map(|seen| &seen.value) {
        gaps.push(format!("the quorum is unknown: {gap}"));
    }
    if let Some(Err(gap @ UnknownReason::Denied(_))) = cluster.moving.as_ref().map(|seen| &seen.value) {
        gaps.push(format!("reassignments are unknown: {gap}"));
    }
    let mut minimums = cluster.configs.values().filter_map(|config| config.value.min_isr.as_ref().err());
    gaps.extend(minimums.next().map(|gap| format!("min.insync.replicas is unknown: {gap}")));
    gaps
}

fn findings(cluster: &ClusterState) -> Vec<PulseFinding> {
    let transactions = cluster.diagnosis.transactions.found.iter().map(|found| PulseFinding {
        target: found.topic_partition.to_string(),
        finding: format!("{}; {}", found.describe(), found.effect()),
        next: found.next(),
    });
    let rebalances = cluster.diagnosis.rebalances.found.iter().map(|stuck| PulseFinding {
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
        leader: quorum.leader == Some(voter.id),
        lag: lag(quorum, voter),
        current: is_current(cluster, quorum, voter),
    };
    quorum.voters.iter().map(voter).collect()
}

fn row_of(cluster: &ClusterState, id: NodeId, fenced: bool) -> Broker {
    let load = cluster.loads.get(&id).copied().unwrap_or_default();
    Broker {
        id: id.0,
        fenced,
        silent: !fenced && cluster.is_silent(id),
        was_asked: cluster.pulses.contains_key(&id),
        leads: load.leads,
        replicas: load.replicas,
        lagging: load.lagging,
        metadata_lag: metadata_lag(cluster, id),
    }
}

fn worst_partitions(cluster: &ClusterState) -> Vec<UnhealthyPartition> {
    let mut ill = Vec::new();
    for index in 0..cluster.topics.len() {
        let Some(summary) = cluster.summary(index) else { continue };
        let problems = summary.unhealthy().iter().filter(|(_, health)| health.is_problem());
        ill.extend(problems.map(|(number, health)| (*health, index, *number)));
    }
    ill.order_by_key(|(health, index, number)| (std::cmp::Reverse(*health), *index, *number));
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
        let alike =
            if folded.alike > 0 { format!(" and {} more like this", folded.alike) } else { String::new() };
        let text = format!(
            "{}  {}{alike}",
            folded.event.change.kind().word(),
            line::describe_change(&folded.event.change)
        );
        EventLine { time: time(folded.event.when.latest()), text }
    };
    lines.iter().rev().take(LISTED_MAX).map(row).collect()
}

impl Item for Pulse {
    const KIND: &'static str = "kr.pulse/v1";

    fn write(items: &[Self], page: &mut Page) {
        for pulse in items {
            pulse.write_facts(page);
            if !pulse.findings.is_empty() || !pulse.unchecked.is_empty() {
                page.gap();
            }
            for found in &pulse.findings {
                page.line(&format!("{}: {}", found.target, found.finding));
                page.line(&format!("  -> {}", found.next));
            }
            for gap in &pulse.unchecked {
                page.line(&format!("not checked: {gap}"));
            }
            page.gap();
            page.table(&pulse.brokers());
            if !pulse.worst.is_empty() {
                page.gap();
                page.table(&pulse.worst());
            }
            if !pulse.events.is_empty() {
                page.gap();
                for event in &pulse.events {
                    page.line(&format!("{}  {}", show_rfc3339(&event.time), event.text));
                }
            }
        }
    }

    fn name(&self) -> String {
        self.cluster_id.clone().unwrap_or_default()
    }
}

impl Pulse {
    fn write_facts(&self, page: &mut Page) {
        let dash = |number: Option<String>| number.unwrap_or_else(|| "?".to_owned());
        let unknown = match self.min_isr_unknown {
            0 => String::new(),
            count => format!(" ({count} unknown)"),
        };
        let quorum = match (&self.quorum_gap, &self.margin) {
            (Some(gap), _) => format!("not known: {gap}"),
            (None, Some(margin)) if margin.can_fail().is_none() => "NO MAJORITY".to_owned(),
            (None, Some(margin)) => margin.describe(),
            // A new leader does not know the state of the other controllers yet.
            (None, None) => "state of the other controllers not known yet".to_owned(),
        };
        let lost = self.voters.iter().filter(|voter| !voter.current).map(|voter| voter.id);
        let lost = comma_separated(lost);
        let alarms = match (self.alarms.is_empty(), self.unchecked.is_empty()) {
            (true, true) => "none".to_owned(),
            (true, false) => "unknown: none found, but not everything could be checked".to_owned(),
            (false, _) => self.alarms.join("; "),
        };
        page.fields([
            ("Alarms", alarms),
            ("Active controller", dash(self.controller.map(|id| id.to_string()))),
            ("Controller epoch", dash(self.controller_epoch.map(|epoch| epoch.to_string()))),
            (
                "Quorum",
                if lost.is_empty() { quorum } else { format!("{quorum}; lagging or not responding: {lost}") },
            ),
            ("Partitions", self.partitions.to_string()),
            ("Under-replicated", self.under_replicated.to_string()),
            ("Below min ISR", format!("{}{unknown}", self.under_min_isr)),
            ("Offline", self.offline.to_string()),
            ("Not on preferred leader", self.not_preferred.to_string()),
            ("Being reassigned", dash(self.moving.map(|count| count.to_string()))),
        ]);
    }

    fn brokers(&self) -> Table {
        Table::of_items(
            &self.brokers,
            &[
                ("BROKER", |row| Cell::number(row.id)),
                ("STATE", |row| match (row.fenced, row.silent) {
                    (true, _) => Cell::text("fenced").styled(TextStyle::Bad),
                    (false, true) => Cell::text("silent").styled(TextStyle::Bad),
                    (false, false) if !row.was_asked => Cell::text("unknown").styled(TextStyle::Warning),
                    (false, false) => Cell::text("up").styled(TextStyle::Good),
                }),
                ("LEADS", |row| Cell::number(row.leads)),
                ("REPLICAS", |row| Cell::number(row.replicas)),
                ("NOT IN ISR", |row| Cell::number(row.lagging)),
                ("METADATA LAG", |row| Cell::maybe(row.metadata_lag)),
            ],
        )
    }

    fn worst(&self) -> Table {
        Table::of_items(
            &self.worst,
            &[
                ("TOPIC", |row| Cell::text(&row.topic)),
                ("PARTITION", |row| Cell::number(row.partition)),
                ("LEADER", |row| Cell::maybe(row.leader)),
                ("EPOCH", |row| Cell::maybe(row.epoch)),
                ("ISR", |row| Cell::text(comma_separated(&row.isr))),
                ("REPLICAS", |row| Cell::text(comma_separated(&row.replicas))),
                ("MIN ISR", |row| Cell::maybe(row.min_isr)),
                ("STATE", |row| {
                    Cell::text(row.state).styled(if row.state == "under-replicated" {
                        TextStyle::Warning
                    } else {
                        TextStyle::Bad
                    })
                }),
            ],
        )
    }
}
