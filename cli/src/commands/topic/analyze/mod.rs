//! `kr topic analyze`: shows why a topic is large or uneven.
//!
//! Shares and rates of the partitions come from offsets and log directories. Everything else comes from a sample of the newest
//! records, which [`sample`] reads. [`document`] has the result, and [`page`] shows it to people.

mod document;
mod page;
mod sample;

use std::time::Duration;

use jiff::Timestamp;
use kr_client::ErrorClass;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_maps::CollectMap;
use kr_ops::topic::measure::{self, Ends, ReplicaBytes};
use kr_ops::topic::partition_set::PartitionSet;
use kr_records::number::NumberType;
use kr_records::schemas::RecordField;
use kr_text::causes::with_causes;
use kr_text::duration::parse_duration;
use kr_text::shell::operand;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{NodeId, Offset};

use self::document::{PartitionFigures, TopicAnalysis};
use self::sample::{Figures, SampleLimits};
use crate::commands::prelude::*;
use crate::inputs::record_options::number::type_parser;
use crate::inputs::record_options::schemas::{DecodeFlags, RecordSchemaArgs};
use crate::inputs::selection::topics::TopicSelection;

declare!("topic analyze", selects: Cluster, needs: [Records], covers: Visible);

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
    #[command(flatten)]
    topics: TopicSelection,
    /// Only these partitions, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Option<PartitionSet>,
    /// Sample the newest N offsets, and older ones if most have no record [default: 100000, and at most 256 MiB]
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

    let mut report = Report::default();
    let with_internal = false;
    for topic in args.topics.find_existing(context, with_internal, &mut report.failures).await? {
        match args.partitions.as_ref().and_then(|partitions| partitions.missing(&topic)) {
            Some(missing) => report.failures.push(missing),
            None => report.items.push(analyze(&topic, args, &mut report.failures, context).await?),
        }
    }
    context.show(&report)
}

/// Measures and samples one topic. Partitions that cannot be read are added to the failures.
async fn analyze(
    topic: &Topic,
    args: &AnalyzeArgs,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> Result<TopicAnalysis, CliError> {
    let mut schemas = RecordSchemaArgs::default();
    if let Some(number) = args.key_type {
        schemas.set_default_number(RecordField::Key, number);
    }
    let is_implied = context.config.topic_formats.of(&topic.name).describes(RecordField::Key);
    let flags = DecodeFlags { is_implied, ..DecodeFlags::default() };
    let mut decoder = schemas.decoder(flags, &[topic.name.as_str().into()], context).await?;

    let client = context.client().await?;
    let partitions = measure::selected_partitions([topic], args.partitions.as_ref());
    let mut figures = measure_partitions(&client, topic, &partitions, args.window, context).await;
    let unknown = figures.iter().filter(|(_, figures)| figures.offsets.is_none());
    failures.extend(unknown.map(|(partition, _)| unreadable(topic, partition)));

    let limits = match args.limit {
        _ if args.all => SampleLimits { offsets: u64::MAX, bytes: u64::MAX },
        Some(offsets) => SampleLimits { offsets, bytes: u64::MAX },
        None => SampleLimits { offsets: DEFAULT_OFFSETS, bytes: DEFAULT_BYTES_MAX },
    };
    let sample = sample::read(&client, limits, &mut figures, failures, context).await?;
    let mut item = TopicAnalysis::of(&topic.name, args.window, figures.into_values().collect(), &sample);
    item.set_keys(&sample.analysis, args.top, |key| decoder.key_text(&topic.name, key));
    item.has_bars = context.io.stdout_is_terminal;
    Ok(item)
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
        context.warning(format!("no sizes from broker {broker}: {}", with_causes(error)));
    }

    let now_ms = Timestamp::now().as_millisecond();
    let figures = |partition: &TopicPartition| {
        let end = ends.ends.get(partition).copied();
        let offsets_since = |start: Offset| u64::try_from((end? - start).max(0)).ok();
        let found = recent.get(partition).and_then(|found| found.as_ref().ok());
        // Without a record in the window, the broker returns no offset, and the count is 0.
        let first_recent = found.and_then(|found| found.offset.or(end));
        let age_ms = found.and_then(|found| u64::try_from(now_ms.saturating_sub(found.timestamp_ms?)).ok());

        PartitionFigures {
            partition: partition.partition.0,
            end_offset: end.map(|end| end.0),
            offsets: ends.starts.get(partition).copied().and_then(offsets_since),
            recent_offsets: first_recent.and_then(offsets_since),
            bytes: leader_of(topic, partition).and_then(|leader| bytes.get(leader, partition)),
            first_recent_age: age_ms.map(Duration::from_millis),
            ..PartitionFigures::default()
        }
    };
    partitions.iter().map(|partition| (partition.clone(), figures(partition))).collect_map()
}

impl Item for TopicAnalysis {
    const KIND: &'static str = "kr.topic.analyze/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            page.gap();
            page::write(item, page);
        }
    }

    fn name(&self) -> String {
        self.topic.clone()
    }
}

published!(TopicAnalysis, "topic analyze");
