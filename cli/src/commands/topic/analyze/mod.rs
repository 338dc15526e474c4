//! `kr topic analyze`: shows why a topic is large or uneven.
//!
//! Shares and rates of the partitions come from offsets and log directories. Everything else comes from a sample of the newest
//! records, which [`kr_records::analysis`] counts. [`document`] has the result, and [`page`] shows it to people.

mod document;
mod page;

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Consumer, ConsumerOptions, ErrorClass, ReadEvent, ReadPlan, StartAt, StopBefore};
use kr_maps::CollectMap;
use kr_ops::topic::measure::{self, Ends, ReplicaBytes};
use kr_ops::topic::partition_set::PartitionSet;
use kr_records::analysis::{Analysis, sample_sizes};
use kr_records::number::NumberType;
use kr_text::causes::with_causes;
use kr_text::duration::parse_duration;
use kr_text::shell::operand;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{NodeId, Offset};

use self::document::{PartitionFigures, Sample, TopicAnalysis};
use crate::commands::prelude::*;
use crate::inputs::record_options::number::type_parser;

/// Number of offsets in the default sample.
const DEFAULT_OFFSETS: u64 = 100_000;

/// Stored size at which the default sample ends early, so that large records do not cause a large download.
const DEFAULT_BYTES_MAX: u64 = 256 << 20;

const EXAMPLES: &str = "\
Examples:
  kr topic analyze orders
  kr topic analyze orders -p 3 --top 20
  kr topic analyze orders --all -o json";

/// Arguments of `kr topic analyze`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AnalyzeArgs {
    /// Topic
    #[arg(value_name = "TOPIC")]
    topic: String,
    /// Only these partitions, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Option<PartitionSet>,
    /// Sample the newest N offsets [default: 100000, and at most 256 MiB]
    #[arg(short = 'n', long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
    /// Read all records instead of a sample
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Period before now for the rates of the partitions
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "1h")]
    window: Duration,
    /// Number of frequent keys to show
    #[arg(long, value_name = "N", default_value_t = 10)]
    top: usize,
    /// Show keys as binary numbers, as Java's serializers write them
    #[arg(long, value_name = "TYPE", value_parser = type_parser())]
    key_type: Option<NumberType>,
}

/// Runs `kr topic analyze`.
pub async fn run(args: &AnalyzeArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.window.is_zero() {
        return Err(CliError::usage("--window must be longer than 0"));
    }
    let client = context.client().await?;
    let (_, topic) = client
        .describe_topics(&[&args.topic])
        .await?
        .pop()
        .ok_or_else(|| CliError::failed("the answer does not contain the topic"))?;
    let topic = topic?;

    let count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
    if let Some(missing) = args.partitions.as_ref().and_then(|set| set.first_from(count)) {
        return Err(CliError::failed(format!("topic \"{}\" has no partition {missing}", topic.name)));
    }
    let partitions = measure::selected_partitions([&topic], args.partitions.as_ref());

    let mut failures = Vec::new();
    let mut figures = measure_partitions(&client, &topic, &partitions, args.window, context).await;
    let unknown = figures.iter().filter(|(_, figures)| figures.offsets.is_none());
    failures.extend(unknown.map(|(partition, _)| unreadable(&topic, partition)));

    let sample = read_sample(&client, args, &mut figures, &mut failures, context).await?;
    let mut item = TopicAnalysis::of(&topic.name, args.window, figures.into_values().collect(), &sample);
    item.set_keys(&sample.analysis, args.top, args.key_type);
    item.has_bars = context.io.stdout_is_terminal;
    context.show(&Report { failures, ..Report::of(vec![item]) })
}

fn unreadable(topic: &Topic, partition: &TopicPartition) -> Failure {
    let reason = if leader_of(topic, partition).is_some() {
        "its leader did not report its offsets"
    } else {
        "it has no leader"
    };
    let name = partition.to_string();
    let hint = format!("see `kr explain {}`", operand(&name));
    Failure::new("INCOMPLETE", name, format!("cannot analyze {partition}: {reason}")).hint(hint)
}

fn leader_of(topic: &Topic, partition: &TopicPartition) -> Option<NodeId> {
    topic.partitions.iter().find(|known| known.id == partition.partition)?.leader
}

type Figures = BTreeMap<TopicPartition, PartitionFigures>;

/// Requests the figures that need no records: offsets and size of each partition, and its offsets in the last `window`.
async fn measure_partitions(
    client: &Client,
    topic: &Topic,
    partitions: &[TopicPartition],
    window: Duration,
    context: &mut Context,
) -> Figures {
    let window_ms = i64::try_from(window.as_millis()).unwrap_or(i64::MAX);
    let window_start = OffsetSpec::Timestamp(Timestamp::now().as_millisecond().saturating_sub(window_ms));
    let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), window_start)).collect();
    let topics = [topic];
    let (ends, recent, (bytes, failed)) = tokio::join!(
        Ends::of(client, partitions),
        client.offsets_now(&wanted, IsolationLevel::ReadUncommitted),
        ReplicaBytes::of(client, &topics),
    );
    // The client itself notes a denial as a gap.
    if let Some((broker, error)) = failed.iter().find(|(_, error)| error.class() != ErrorClass::Denied) {
        context.warn(&format!("warning: no sizes from broker {broker}: {}", with_causes(error)));
    }

    let figures = |partition: &TopicPartition| {
        let end = ends.ends.get(partition).copied();
        let offsets_since = |start: Offset| u64::try_from((end? - start).max(0)).ok();
        // Without a record in the window, the broker returns no offset, and the count is 0.
        let first_recent = recent
            .get(partition)
            .and_then(|found| found.as_ref().ok())
            .and_then(|found| found.offset.or(end));
        PartitionFigures {
            partition: partition.partition.0,
            end_offset: end.map(|end| end.0),
            offsets: ends.starts.get(partition).copied().and_then(offsets_since),
            recent_offsets: first_recent.and_then(offsets_since),
            bytes: leader_of(topic, partition).and_then(|leader| bytes.get(leader, partition)),
            ..PartitionFigures::default()
        }
    };
    partitions.iter().map(|partition| (partition.clone(), figures(partition))).collect_map()
}

/// Returns the part of each partition that belongs to the sample, and the number of their offsets.
fn plan_sample(figures: &Figures, limit: u64) -> (Vec<ReadPlan>, u64) {
    let offsets: Vec<u64> = figures.values().map(|figures| figures.offsets.unwrap_or(0)).collect();
    let sizes = sample_sizes(&offsets, limit);

    let plan = |((partition, figures), size): ((&TopicPartition, &PartitionFigures), &u64)| {
        if *size == 0 {
            return None;
        }
        let end = figures.end_offset?;
        Some(ReadPlan {
            topic_partition: partition.clone(),
            start: StartAt::Offset(Offset(end.saturating_sub_unsigned(*size))),
            to_the_end: true,
            stop: Some(StopBefore::Offset(Offset(end))),
        })
    };
    (figures.iter().zip(&sizes).filter_map(plan).collect(), sizes.iter().sum())
}

/// Reads the sample, and counts the sampled records of each partition in `figures`.
///
/// The sample includes open and aborted transactions, because these take up space too.
async fn read_sample(
    client: &Client,
    args: &AnalyzeArgs,
    figures: &mut Figures,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> Result<Sample, CliError> {
    let (offsets_max, bytes_max) = match args.limit {
        _ if args.all => (u64::MAX, u64::MAX),
        Some(limit) => (limit, u64::MAX),
        None => (DEFAULT_OFFSETS, DEFAULT_BYTES_MAX),
    };
    let (plans, planned_offsets) = plan_sample(figures, offsets_max);
    let mut consumer = Consumer::new(
        client,
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() },
    );
    consumer.add(plans);

    let mut sample = Sample { analysis: Analysis::default(), offsets: 0, is_cut_short: false };
    let mut progress = context.start_progress(0, "reading the sample");
    while let Some(event) = consumer.next_event().await? {
        let chunk = match event {
            ReadEvent::Records(chunk) => chunk,
            ReadEvent::Lost { topic_partition, error } => {
                failures.push(Failure::of(topic_partition.to_string(), &error));
                continue;
            }
            _ => continue,
        };

        let records_before = sample.analysis.records();
        if let Err(error) = sample.analysis.add(&chunk) {
            failures.push(Failure::of(chunk.topic_partition.to_string(), &error));
            consumer.finish(&chunk.topic_partition);
        }
        sample.offsets += chunk.next.0.abs_diff(chunk.from.0);
        if let Some(figures) = figures.get_mut(&chunk.topic_partition) {
            figures.sampled_records += sample.analysis.records() - records_before;
        }

        let bytes = sample.analysis.batch_sizes.sum();
        // The total size is unknown, so the progress bar extrapolates it from the offsets read so far.
        let expected_bytes = bytes as f64 * planned_offsets as f64 / sample.offsets.max(1) as f64;
        progress.set_total(bytes_max.min(expected_bytes as u64));
        progress.set(bytes, &mut context.io);
        if bytes >= bytes_max {
            sample.is_cut_short = sample.offsets < planned_offsets;
            break;
        }
    }
    progress.finish();
    Ok(sample)
}

impl Item for TopicAnalysis {
    const KIND: &'static str = "kr.topic.analyze/v1";

    fn write(items: &[Self], page: &mut Page) {
        items.iter().for_each(|item| page::write(item, page));
    }

    fn name(&self) -> String {
        self.topic.clone()
    }
}

published!(TopicAnalysis, "topic analyze");
