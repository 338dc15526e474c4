//! `kr partition verify`: reads the logs of all replicas from their brokers and compares them.
//!
//! The comparison covers records that all replicas have committed, from the highest log start offset to the lowest high
//! watermark. Replicas of compacted topics are cleaned at different times, so their differences are reported but not an error.

mod compare;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, OffsetSpec, ReplicaLogPart, ReplicaLogRequest, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_maps::CollectMap;
use kr_ops::cluster::unconfirmed::{self, UnconfirmedState};
use kr_ops::topic::measure::{Ends, ReplicaBytes};
use kr_text::size::human_bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use tokio::task::JoinSet;

use super::selection::{PartitionSelection, SelectedPartitions};
use crate::commands::prelude::*;
use crate::context::warnings::warn_of;
use compare::{BatchDifferenceRow, BatchRow, ComparisonResult, compare, summarize_batches};

declare!("partition verify", selects: Cluster, needs: []);

/// Size of each fetch in bytes.
const PART_BYTES: i32 = 1 << 20;

const EXAMPLES: &str = "\
Examples:
  kr partition verify orders-0
  kr partition verify -t orders -t payments
  kr partition verify -t orders --last 100000";

/// Arguments of `kr partition verify`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct VerifyArgs {
    #[command(flatten)]
    selection: PartitionSelection,
    /// Only compare this many offsets before the end of each partition [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i64).range(1..))]
    last: Option<i64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionVerifyRow {
    topic: String,
    partition: i32,
    /// Replicas that were compared, the leader first.
    replicas: Vec<i32>,
    /// Replicas that could not be compared because their brokers are down or do not answer.
    left_out: Vec<i32>,
    /// The first offset compared.
    from_offset: i64,
    /// The offset after the last one compared.
    to_offset: i64,
    batches: u64,
    /// Size of the compared batches on one replica, in bytes.
    bytes: u64,
    /// True if the compared replicas are identical in the compared range.
    same: bool,
    /// True if the topic is compacted, so that a difference may be harmless.
    compacted: bool,
    /// The first difference of each replica that has one.
    differences: Vec<BatchDifferenceRow>,
}

impl PartitionVerifyRow {
    fn result(&self) -> Cell {
        let [first, ..] = self.differences.as_slice() else {
            return match (self.left_out.is_empty(), self.replicas.len()) {
                (true, _) => Cell::text("same").styled(TextStyle::Good),
                (false, 1) => Cell::text("not compared").styled(TextStyle::Warning),
                (false, _) => Cell::text("same as far as compared").styled(TextStyle::Warning),
            };
        };
        let batch = |mark: &Option<BatchRow>| match mark {
            Some(mark) => format!("{}..{} crc {:08x}", mark.base_offset, mark.last_offset, mark.crc),
            None => "nothing".to_owned(),
        };
        let text = format!(
            "broker {} differs at {}: {} there, {} on the leader",
            first.broker,
            first.offset,
            batch(&first.replica),
            batch(&first.leader)
        );
        match self.compacted {
            true => Cell::text(format!("{text} (compacted)")).styled(TextStyle::Warning),
            false => Cell::text(text).styled(TextStyle::Bad),
        }
    }
}

impl Item for PartitionVerifyRow {
    const KIND: &'static str = "kr.partition.verify/v1";
    const COLUMNS: Columns<Self> = &[
        ("PARTITION", |row| Cell::text(format!("{}-{}", row.topic, row.partition))),
        ("REPLICAS", |row| Cell::list(&row.replicas)),
        ("LEFT OUT", |row| Cell::list(&row.left_out)),
        ("FROM|FROM OFFSET", |row| Cell::number(row.from_offset)),
        ("TO|TO OFFSET", |row| Cell::number(row.to_offset)),
        ("BATCHES", |row| Cell::number(row.batches)),
        ("SIZE", |row| Cell::number(human_bytes(row.bytes))),
        ("OUTCOME|RESULT", |row| row.result()),
    ];
    const IF_EMPTY: &str = "no partitions";
}

published!(PartitionVerifyRow, "partition verify");

/// Runs `kr partition verify`: compares the replicas of one partition after the other. Exits with [`Exit::CONDITION`] if
/// those of a topic without compaction differ and no comparison failed.
pub async fn run(args: &VerifyArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.selection.is_empty() {
        return Err(CliError::usage("specify a partition")
            .hint("use TOPIC-NUMBER, or -t TOPIC for all its partitions"));
    }

    let client = context.client().await?;
    client.catch_up(&[]).await;
    let mut report = Report { failures: Vec::from_iter(unconfirmed::outdated(&client)), ..Report::default() };
    let named = args.selection.find(context, &mut report.failures).await?;
    let UnconfirmedState { brokers: silent, wrong_brokers, .. } =
        unconfirmed::find_unconfirmed_state(&client).await;
    warn_of(&wrong_brokers, context);
    let brokers: BTreeSet<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
    let live = &brokers - &silent;

    let leaders = live_leaders(&named, &live);
    let with_live_leader: Vec<TopicPartition> = leaders.keys().cloned().collect();
    let ends = Ends::of(&client, &with_live_leader).await;
    let policies = cleanup_policies(&client, &named.topics).await;

    // The sizes serve only the progress bar, which is not worth the wait for a silent broker.
    let topics_to_measure: Vec<&Topic> =
        if silent.is_empty() { named.topics.iter().collect() } else { Vec::new() };
    let (sizes, _) = ReplicaBytes::of(&client, &topics_to_measure).await;
    let total_bytes =
        leaders.iter().filter_map(|(topic_partition, leader)| sizes.get(*leader, topic_partition)).sum();
    let mut progress = context.start_progress(total_bytes, "comparing replicas");

    let mut done_bytes = 0;
    for topic_partition in &named.partitions {
        let partition = named.partition(topic_partition);
        let planned = partition
            .and_then(|partition| plan_comparison(topic_partition, partition, &live, &ends, args.last));
        let Some(comparison) = planned else {
            report
                .failures
                .push(not_compared(topic_partition, partition.and_then(|partition| partition.leader)));
            continue;
        };

        let policy = policies.get(&*topic_partition.topic);
        let is_compacted = policy.is_some_and(|policy| policy.contains("compact"));
        let mut row = comparison.row(is_compacted);
        let outcome = comparison
            .compare(&client, &mut row, |bytes| progress.set(done_bytes + bytes, &mut context.io))
            .await;
        done_bytes += row.bytes;
        match outcome {
            Ok(()) => report.items.push(row),
            Err(error) => report.failures.push(Failure::of(topic_partition.to_string(), &error)),
        }
    }
    progress.finish();

    show_results(report, &policies, context)
}

/// Returns the leader of each selected partition whose leader is among the `live` brokers.
fn live_leaders(selected: &SelectedPartitions, live: &BTreeSet<NodeId>) -> BTreeMap<TopicPartition, NodeId> {
    let mut leaders = BTreeMap::new();
    for topic_partition in &selected.partitions {
        let leader = selected.partition(topic_partition).and_then(|partition| partition.leader);
        if let Some(leader) = leader
            && live.contains(&leader)
        {
            leaders.insert(topic_partition.clone(), leader);
        }
    }
    leaders
}

/// Prints the report and returns the exit code. `policies` has the known values of `cleanup.policy` by topic.
fn show_results(
    mut report: Report<PartitionVerifyRow>,
    policies: &BTreeMap<String, String>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let diverged: Vec<_> = report.items.iter().filter(|row| !row.same && !row.compacted).collect();
    if diverged.iter().any(|row| !policies.contains_key(&row.topic)) {
        context.warning("cleanup.policy is unknown: if the topic is compacted, differences between its replicas are harmless");
    }

    // A failed comparison takes precedence over a difference, but a broker that was left out does not.
    let exits_with_condition = !diverged.is_empty() && report.failures.is_empty();
    report.failures.extend(left_out(&report.items));
    let exit = context.show(&report)?;
    Ok(if exits_with_condition { Exit::CONDITION } else { exit })
}

fn not_compared(partition: &TopicPartition, leader: Option<NodeId>) -> Failure {
    let (name, why) = match leader {
        None => ("LEADERLESS", "it has no leader".to_owned()),
        Some(leader) => ("INCOMPLETE", format!("its leader, broker {leader}, does not report its offsets")),
    };
    let message = format!("cannot compare the replicas of {partition}: {why}");
    Failure::new(name, partition.to_string(), message).hint("find the cause with `kr doctor`")
}

/// Returns a failure for each broker whose replicas were not compared.
fn left_out(rows: &[PartitionVerifyRow]) -> Vec<Failure> {
    let brokers: BTreeSet<i32> = rows.iter().flat_map(|row| row.left_out.iter().copied()).collect();
    let failure = |broker: i32| {
        let message =
            format!("cannot compare the replicas on broker {broker}: it is down or does not answer");
        Failure::new("INCOMPLETE", format!("broker {broker}"), message)
    };
    brokers.into_iter().map(failure).collect()
}

/// Returns the `cleanup.policy` of topics by name, without unknown ones.
async fn cleanup_policies(client: &Client, topics: &[Topic]) -> BTreeMap<String, String> {
    let targets: Vec<_> = topics.iter().map(|topic| ConfigTarget::Topic(topic.name.clone())).collect();
    let (configs, errors) = kr_collect::configs(client, &targets, Some(&["cleanup.policy"])).await;
    for (_, error) in errors {
        client.note_failures::<()>("configs", [&Err(error)]);
    }

    configs
        .into_iter()
        .filter_map(|(name, all)| Some((name, all.get("cleanup.policy")?.value.clone())))
        .collect_map()
}

/// Comparison of a partition.
struct PartitionComparison {
    topic_partition: TopicPartition,
    leader: NodeId,
    followers: Vec<NodeId>,
    left_out: Vec<NodeId>,
    from: Offset,
    below: Offset,
}

fn plan_comparison(
    topic_partition: &TopicPartition,
    partition: &Partition,
    live: &BTreeSet<NodeId>,
    ends: &Ends,
    last: Option<i64>,
) -> Option<PartitionComparison> {
    let leader = partition.leader?;
    let start = *ends.starts.get(topic_partition)?;
    let below = *ends.ends.get(topic_partition)?;
    let from = last.map_or(start, |last| start.max(Offset(below.0 - last)));

    let others = partition.replicas.iter().copied().filter(|node| *node != leader);
    let (followers, left_out) = others.partition(|node| live.contains(node));
    Some(PartitionComparison {
        topic_partition: topic_partition.clone(),
        leader,
        followers,
        left_out,
        from,
        below,
    })
}

impl PartitionComparison {
    fn row(&self, is_compacted: bool) -> PartitionVerifyRow {
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<i32>>();
        let mut replicas = vec![self.leader.0];
        replicas.extend(numbers(&self.followers));
        PartitionVerifyRow {
            topic: self.topic_partition.topic.to_string(),
            partition: self.topic_partition.partition.0,
            replicas,
            left_out: numbers(&self.left_out),
            from_offset: self.from.0,
            to_offset: self.from.0,
            batches: 0,
            bytes: 0,
            same: true,
            compacted: is_compacted,
            differences: Vec::new(),
        }
    }

    /// Compares one range after another, until the end, a difference, or the end of a replica.
    async fn compare(
        &self,
        client: &Client,
        row: &mut PartitionVerifyRow,
        mut progress: impl FnMut(u64),
    ) -> Result<(), kr_client::Error> {
        let mut at = self.from;
        while at < self.below {
            let mut parts = match self.parts(client, at).await {
                Ok(parts) => parts,
                Err(error) if error.code() == Some(ErrorCode::OFFSET_OUT_OF_RANGE) => {
                    // Each replica deletes old records on its own, also during the comparison.
                    let start = self.highest_log_start(client).await?;
                    if start <= at || start > self.below {
                        return Err(error);
                    }
                    at = start;
                    *row = PartitionVerifyRow {
                        from_offset: start.0,
                        to_offset: start.0,
                        ..self.row(row.compacted)
                    };
                    continue;
                }
                Err(error) => return Err(error),
            };

            let Some(leader) = parts.remove(&self.leader.0) else { break };
            let ComparisonResult { next, batches, bytes, differences } = compare(&leader, &parts);
            row.batches += batches;
            row.bytes += bytes;
            row.same &= differences.is_empty();
            row.differences.extend(differences);
            progress(row.bytes);
            match next.filter(|next| *next > at) {
                Some(next) => at = next,
                None => break,
            }
            row.to_offset = at.0;
            if !row.differences.is_empty() {
                break;
            }
        }
        Ok(())
    }

    /// Returns the first offset that no replica has deleted.
    async fn highest_log_start(&self, client: &Client) -> Result<Offset, kr_client::Error> {
        let wanted = [(self.topic_partition.clone(), OffsetSpec::Earliest)];
        let mut highest = Offset::ZERO;
        for broker in self.followers.iter().chain([&self.leader]) {
            for found in client.offsets_of_replica(*broker, &wanted).await.into_values() {
                highest = highest.max(found?.offset.unwrap_or(Offset::ZERO));
            }
        }
        Ok(highest)
    }

    /// Reads every replica at this offset, all at once. Returns the committed batches of each, by broker id.
    async fn parts(
        &self,
        client: &Client,
        at: Offset,
    ) -> Result<BTreeMap<i32, Vec<BatchRow>>, kr_client::Error> {
        let mut reads = JoinSet::new();
        for broker in self.followers.iter().chain([&self.leader]).copied() {
            let client = client.clone();
            let wanted = ReplicaLogRequest {
                topic_partition: self.topic_partition.clone(),
                from: at,
                max_bytes: PART_BYTES,
            };
            reads.spawn(async move { (broker, client.read_replica_log(broker, &[wanted]).await) });
        }

        let mut parts = BTreeMap::new();
        while let Some(joined) = reads.join_next().await {
            let Ok((broker, response)) = joined else { continue };
            let read_error = |reason: String| kr_client::Error::Records {
                what: format!("read {} on broker {broker}", self.topic_partition),
                reason,
            };
            let part: ReplicaLogPart = match response?.remove(&self.topic_partition) {
                Some(part) => part?,
                None => return Err(read_error("the answer does not contain it".to_owned())),
            };

            let committed_end =
                part.high_watermark.map_or(self.below, |high_watermark| high_watermark.min(self.below));
            let batches = summarize_batches(&part.batches, at, committed_end)
                .map_err(|error| read_error(error.to_string()))?;
            parts.insert(broker.0, batches);
        }
        Ok(parts)
    }
}
