//! `kr partition explain`: explains why a partition is under-replicated or offline, with evidence.
//!
//! The log end offset of each replica is requested twice, to distinguish slow replicas from stuck ones. Without
//! arguments, all unhealthy partitions are explained.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::{ConfigTarget, Listing, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::health::{AddedReplicas, BlockingTransaction, MinIsr, Replication};
use kr_client::{Error, ErrorClass, Route};
use kr_collections::CollectMap as _;
use kr_ops::cluster::unconfirmed;
use kr_ops::partition::observe::{self, ReplicaRow, Replicas};
use kr_ops::partition::reasons::{Evidence, Facts, ReplicaObservations, State};
use kr_ops::report::hidden_failure;
use kr_ops::topic::health::led_by_answering;
use kr_ops::topic::measure::config_values;
use kr_text::causes::with_causes;
use kr_text::duration::parse_duration;
use kr_wire::ids::NodeId;
use tokio::time::Instant;
use tokio::time::timeout;

use super::describe::table as replica_table;
use super::selection::{PartitionSelection, SelectedPartitions};
use crate::commands::prelude::*;
use crate::warnings::warn_of;

/// Maximum number of partitions to explain if none were specified, because many usually have the same cause.
const EXPLAINED_MAX: usize = 20;

/// Maximum time to wait for the controller; without a majority, no controller answers.
const CONTROLLER_WAIT: Duration = Duration::from_secs(2);

const EXAMPLES: &str = "\
Examples:
  kr partition explain orders-0
  kr partition explain -t orders --interval 10s
  kr partition explain";

/// Arguments of `kr partition explain`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExplainArgs {
    #[command(flatten)]
    selection: PartitionSelection,
    /// Time between the two measurements of each replica
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = parse_duration)]
    interval: Duration,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionExplanation {
    topic: String,
    partition: i32,
    state: State,
    /// Evidence for the state, the most certain first.
    evidence: Vec<Evidence>,
    /// State of each replica, in assignment order.
    replica_states: Vec<ReplicaRow>,
}

impl Item for PartitionExplanation {
    const KIND: &'static str = "kr.partition.explain/v1";

    fn write(items: &[Self], page: &mut Page) {
        if items.is_empty() {
            return page.line("every partition has a leader and all replicas in sync");
        }
        let lines = items.iter().flat_map(|row| row.evidence.iter().map(move |line| (row, line)));
        page.table(&Table::of_items(
            &lines.collect::<Vec<_>>(),
            &[
                ("PARTITION", |(row, _)| Cell::text(row.name())),
                ("STATE", |(row, _)| Cell::text(row.state.name()).styled(style(row.state))),
                ("CONFIDENCE", |(_, line)| Cell::text(line.confidence.name())),
                ("FINDING", |(_, line)| Cell::text(&line.finding)),
            ],
        ));
        page.gap();
        let replicas = items.iter().flat_map(|row| row.replica_states.iter().map(|r| (row.name(), r)));
        page.table(&replica_table(replicas));
    }

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(PartitionExplanation, "partition explain");

/// Runs `kr partition explain`.
pub async fn run(args: &ExplainArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();
    // A broker that is cut off from the controllers keeps reporting its last ISRs.
    client.catch_up(&[]).await;
    let all = client.list_topics().await?;
    let added = client.added_replicas(&all).await;
    let silence = unconfirmed::find_unconfirmed_state(&client).await;
    let named = match args.selection.is_empty() {
        true => unhealthy_partitions(&all, &added, &silence.brokers, context),
        false => args.selection.find(&client, &mut report.failures).await?,
    };
    if args.selection.is_empty() && named.partitions.is_empty() {
        // An empty list would claim that all partitions are healthy.
        report.failures.extend(client.hidden(Listing::Topics).await.as_ref().map(hidden_failure));
        report.failures.extend(silence.doubts);
        return context.show(&report);
    }
    warn_of(&silence.doubts, context);
    if !named.partitions.is_empty() {
        let silent = &silence.brokers;
        let mut cluster = Cluster::of(&client, &named, common_brokers(&all, &added), silent).await;
        cluster.transactions = blocking_transactions(&client, &named, silent, context).await;
        let began = Instant::now();
        let before = observe::replicas(&client, &named.topics, &named.partitions, silent).await;
        tokio::time::sleep(args.interval).await;
        client.options().deadline.extend(args.interval);
        // Leaders and ISRs may have changed between the two requests, so use the newer state.
        let names: Vec<&str> = named.topics.iter().map(|topic| topic.name.as_str()).collect();
        let again = successes(client.describe_topics(&names).await?, &mut report.failures);
        let topics: Vec<Topic> = again.into_iter().map(|(_, topic)| topic).collect();
        let now = observe::replicas(&client, &topics, &named.partitions, silent).await;
        let between = began.elapsed();
        for partition in &named.partitions {
            report.items.extend(row(partition, &before, &now, &cluster, between));
        }
    }
    context.show(&report)
}

/// Returns the transactions that hang or may hang in the selected partitions.
async fn blocking_transactions(
    client: &Client,
    named: &SelectedPartitions,
    silent: &BTreeSet<NodeId>,
    context: &mut Context,
) -> BTreeMap<TopicPartition, Vec<BlockingTransaction>> {
    let selected: BTreeSet<&TopicPartition> = named.partitions.iter().collect();
    let mut partitions = led_by_answering(&named.topics, |leader| !silent.contains(&leader));
    partitions.retain(|partition| selected.contains(partition));
    let survey = client.blocking_transactions(partitions).await;
    if let Some((_, error)) = survey.unread.first() {
        context.warn(&format!("warning: hanging transactions are unknown: {}", with_causes(error)));
    }
    let mut found: BTreeMap<TopicPartition, Vec<BlockingTransaction>> = BTreeMap::new();
    for transaction in survey.found {
        found.entry(transaction.topic_partition.clone()).or_default().push(transaction);
    }
    found
}

/// Returns the unhealthy partitions up to a limit: those without a leader, with missing in-sync replicas, or with
/// in-sync replicas on unresponsive brokers.
fn unhealthy_partitions(
    topics: &[Topic],
    added: &AddedReplicas,
    silent: &BTreeSet<NodeId>,
    context: &mut Context,
) -> SelectedPartitions {
    let mut named = SelectedPartitions::default();
    for topic in topics {
        let is_ill = topic.partitions.iter().filter(|partition| {
            let replication = Replication::of(partition, added.of(&topic.name, partition.id));
            let has_silent_replica = partition.isr.iter().any(|node| silent.contains(node));
            partition.leader.is_none() || replication.is_under_replicated() || has_silent_replica
        });
        let partitions = is_ill.map(|partition| TopicPartition::new(topic.name.as_str(), partition.id));
        let before = named.partitions.len();
        named.partitions.extend(partitions);
        if named.partitions.len() > before {
            named.topics.push(topic.clone());
        }
    }
    if named.partitions.len() > EXPLAINED_MAX {
        context.note(&format!(
            "{} partitions have problems; only the first {EXPLAINED_MAX} are explained",
            named.partitions.len()
        ));
        named.partitions.truncate(EXPLAINED_MAX);
        named.topics.retain(|topic| {
            named.partitions.iter().any(|topic_partition| *topic_partition.topic == *topic.name)
        });
    }
    named
}

fn row(
    topic_partition: &TopicPartition,
    before: &Replicas,
    now: &Replicas,
    cluster: &Cluster,
    between: Duration,
) -> Option<PartitionExplanation> {
    let now = now.get(topic_partition)?;
    let end_before = |broker: i32| {
        let replicas = before.get(topic_partition)?;
        replicas.iter().find(|replica| replica.broker == broker)?.end_offset
    };
    let twice = |replica: &ReplicaRow| ReplicaObservations {
        now: replica.clone(),
        end_before: end_before(replica.broker),
        throttle: cluster.throttle(topic_partition, replica.broker),
    };
    let settings = cluster.settings.get(&*topic_partition.topic);
    let facts = Facts {
        replicas: now.iter().map(twice).collect(),
        between,
        min_isr: settings
            .and_then(|settings| settings.min_isr)
            .map(|configured| MinIsr { configured, is_capped: cluster.caps_min_isr }),
        eligible: cluster.eligible.get(topic_partition).cloned(),
        adding: cluster.adding.get(topic_partition).cloned().unwrap_or_default(),
        sick: cluster.sick,
        common: cluster.common.clone(),
        is_controller_silent: cluster.is_controller_silent,
        is_adding_unknown: cluster.is_adding_unknown,
        transactions: cluster.transactions.get(topic_partition).cloned().unwrap_or_default(),
    };
    Some(PartitionExplanation {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        state: facts.state(),
        evidence: facts.evidence(),
        replica_states: now.clone(),
    })
}

/// State of the cluster that explains problems of replicas.
#[derive(Default)]
struct Cluster {
    settings: BTreeMap<String, Settings>,
    /// Follower throttle in bytes per second by broker.
    rates: BTreeMap<i32, u64>,
    eligible: BTreeMap<TopicPartition, Vec<NodeId>>,
    adding: BTreeMap<TopicPartition, Vec<NodeId>>,
    sick: usize,
    common: Vec<i32>,
    caps_min_isr: bool,
    is_controller_silent: bool,
    is_adding_unknown: bool,
    transactions: BTreeMap<TopicPartition, Vec<BlockingTransaction>>,
}

/// Configs of a topic that affect its replicas.
#[derive(Default)]
struct Settings {
    min_isr: Option<i32>,
    /// Value of `follower.replication.throttled.replicas`: `*`, or a comma-separated list of `PARTITION:BROKER`.
    throttled: String,
}

impl Cluster {
    async fn of(
        client: &Client,
        named: &SelectedPartitions,
        (sick, common): (usize, Vec<i32>),
        silent: &BTreeSet<NodeId>,
    ) -> Self {
        let names: Vec<&str> = named.topics.iter().map(|topic| topic.name.as_str()).collect();
        let listed = client.view().brokers().map(|broker| broker.id).collect::<BTreeSet<NodeId>>();
        let (settings, rates, eligible, adding) = tokio::join!(
            settings(client, &names),
            rates(client, &listed - silent),
            client.eligible_replicas(&names),
            timeout(client.patience(CONTROLLER_WAIT), client.list_reassignments(Some(&named.partitions))),
        );
        let eligible = eligible.ok().flatten().unwrap_or_default().into_iter();
        // Only the controller knows the reassignments. A denial or a missing API is an answer as well.
        let (is_controller_silent, is_adding_unknown) = match &adding {
            Ok(Ok(_) | Err(Error::Unsupported { .. })) => (false, false),
            Ok(Err(error)) => (!matches!(error.class(), ErrorClass::Denied | ErrorClass::Peer), true),
            Err(_) => (true, true),
        };
        let adding = adding.map(Result::unwrap_or_default).unwrap_or_default().into_iter();
        Self {
            settings,
            rates,
            eligible: eligible.filter_map(|(partition, e)| Some((partition, e.eligible?))).collect_map(),
            adding: adding.map(|(partition, reassignment)| (partition, reassignment.adding)).collect_map(),
            sick,
            common,
            is_controller_silent: is_controller_silent && !silent.is_empty(),
            is_adding_unknown,
            transactions: BTreeMap::new(),
            caps_min_isr: client
                .node_versions(Route::Any)
                .await
                .is_ok_and(|versions| versions.caps_min_isr()),
        }
    }

    /// Returns the throttle of a follower, if it has one.
    fn throttle(&self, topic_partition: &TopicPartition, broker: i32) -> Option<u64> {
        let throttled = &self.settings.get(&*topic_partition.topic)?.throttled;
        let own = format!("{}:{broker}", topic_partition.partition);
        let is_throttled = throttled.split(',').map(str::trim).any(|entry| entry == "*" || entry == own);
        self.rates.get(&broker).copied().filter(|_| is_throttled)
    }
}

async fn settings(client: &Client, topics: &[&str]) -> BTreeMap<String, Settings> {
    const KEYS: &[&str] = &["min.insync.replicas", "follower.replication.throttled.replicas"];
    let targets = topics.iter().map(|name| ConfigTarget::Topic((*name).to_owned()));
    let settings = |(name, mut values): (String, BTreeMap<String, String>)| {
        let settings = Settings {
            min_isr: values.get(KEYS[0]).and_then(|value| value.parse().ok()),
            throttled: values.remove(KEYS[1]).unwrap_or_default(),
        };
        (name, settings)
    };
    config_values(client, targets, KEYS).await.into_iter().map(settings).collect_map()
}

/// Returns the follower throttles by broker.
async fn rates(client: &Client, brokers: BTreeSet<NodeId>) -> BTreeMap<i32, u64> {
    const RATE: &str = "follower.replication.throttled.rate";
    let rates = config_values(client, brokers.into_iter().map(ConfigTarget::Broker), &[RATE]).await;
    let rate = |(broker, values): (String, BTreeMap<String, String>)| {
        // Without a throttle, Kafka returns the maximum value.
        let rate = values.get(RATE)?.parse::<u64>().ok().filter(|rate| *rate < i64::MAX.unsigned_abs())?;
        Some((broker.parse().ok()?, rate))
    };
    rates.into_iter().filter_map(rate).collect_map()
}

/// Returns the number of under-replicated partitions, and the brokers that all of them are missing. Pure.
fn common_brokers(topics: &[Topic], added: &AddedReplicas) -> (usize, Vec<i32>) {
    let replications = topics.iter().flat_map(|topic| {
        let of = |partition| Replication::of(partition, added.of(&topic.name, partition.id));
        topic.partitions.iter().map(of)
    });
    let sick = replications.filter(|replication| replication.is_under_replicated());
    let all: Vec<BTreeSet<i32>> = sick.map(|sick| sick.missing().map(|node| node.0).collect()).collect();
    let common = all.iter().cloned().reduce(|common, missing| &common & &missing).unwrap_or_default();
    (all.len(), common.into_iter().collect())
}

/// Returns the style of a state in a table.
fn style(state: State) -> TextStyle {
    match state {
        State::Healthy | State::Reassigning => TextStyle::Good,
        State::Unconfirmed | State::UnderReplicated => TextStyle::Warning,
        State::UnderMinIsr | State::Leaderless | State::Blocked => TextStyle::Bad,
    }
}

#[cfg(test)]
mod tests {
    use kr_client::cluster_view::Partition;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn topic(isrs: &[&[i32]]) -> Topic {
        let nodes = |ids: &[i32]| ids.iter().map(|id| NodeId(*id)).collect();
        let partition = |(id, isr): (i32, &&[i32])| Partition {
            id: PartitionId(id),
            leader: Some(NodeId(1)),
            leader_epoch: None,
            replicas: nodes(&[1, 2, 3]),
            isr: nodes(isr),
            offline: Vec::new(),
        };
        Topic {
            name: "t".to_owned(),
            id: None,
            is_internal: false,
            partitions: (0..).zip(isrs).map(partition).collect(),
        }
    }

    #[test]
    fn common_broker_is_missing_in_all_unhealthy_partitions() {
        assert_eq!(
            common_brokers(&[topic(&[&[1, 2], &[1], &[1, 2, 3]])], &AddedReplicas::default()),
            (2, vec![3])
        );
        assert_eq!(common_brokers(&[topic(&[&[1, 2], &[1, 3]])], &AddedReplicas::default()), (2, vec![]));
        assert_eq!(common_brokers(&[topic(&[&[1, 2, 3]])], &AddedReplicas::default()), (0, vec![]));
    }

    #[test]
    fn throttle_applies_only_to_the_listed_replicas() {
        let mut cluster = Cluster::default();
        cluster.rates.insert(2, 1000);
        let settings = |throttled: &str| Settings { throttled: throttled.to_owned(), ..Settings::default() };
        let partition = TopicPartition::new("t", PartitionId(4));
        for (throttled, rate) in
            [("4:2", Some(1000)), ("0:2, 4:2", Some(1000)), ("*", Some(1000)), ("4:1", None), ("", None)]
        {
            cluster.settings.insert("t".to_owned(), settings(throttled));
            assert_eq!(cluster.throttle(&partition, 2), rate, "{throttled}");
        }
        assert_eq!(cluster.throttle(&partition, 3), None);
    }
}
