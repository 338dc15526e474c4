//! Phases of `kr perf`, with their progress: writing while a reader follows, and then reading as fast as possible.

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::{Consumer, ConsumerOptions, OffsetRange, Producer, ProducerOptions, StartAt};
use kr_ops::topic::measure;
use kr_records::load::{self, Load, LoadLimits, Measurement};
use kr_text::causes::with_causes;
use kr_wire::fetch::IsolationLevel;

use super::{PerfArgs, Phase, report};
use crate::commands::prelude::*;
use crate::output::progress::StatusLine;
use crate::process::signals;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);

/// Time for which a broker holds a fetch that finds no records.
const FETCH_WAIT: Duration = Duration::from_millis(100);

/// An open transaction of another producer must not hold the reader back.
const ISOLATION: IsolationLevel = IsolationLevel::ReadUncommitted;

/// Runs a phase while showing its figures. Returns `None` if it is interrupted.
pub(super) async fn with_progress<T>(
    phase: impl Future<Output = T>,
    measurement: &RefCell<Measurement>,
    context: &mut Context,
) -> Option<T> {
    let mut status = StatusLine::new(&context.io, context.global.quiet);
    let showing = async {
        loop {
            tokio::time::sleep(PROGRESS_INTERVAL).await;
            status.set(&report::progress(&measurement.borrow()), &mut context.io);
        }
    };

    tokio::select! {
        outcome = phase => Some(outcome),
        () = signals::interrupted() => None,
        () = showing => None,
    }
}

pub(super) async fn partitions_of(client: &Client, topic: &str) -> Result<Vec<TopicPartition>, CliError> {
    let mut partitions = Vec::new();
    for (_, described) in client.describe_topics(&[topic]).await? {
        partitions.extend(measure::all_partitions([&described?]));
    }
    if partitions.is_empty() {
        return Err(CliError::failed(format!("topic \"{topic}\" has no partitions yet")));
    }
    Ok(partitions)
}

/// Writes the load and, unless the user declines that, reads it twice: as it arrives, and then as fast as possible.
pub(super) async fn write_and_read(
    client: &Client,
    topic: &str,
    args: &PerfArgs,
    options: ProducerOptions,
    measurement: &RefCell<Measurement>,
) -> Result<(), CliError> {
    let partitions = partitions_of(client, topic).await?;
    let stops_at_end = false;
    // This also waits until each partition of a new topic has its leader.
    let live_ranges = ranges(client, &partitions, StartAt::Latest, stops_at_end).await?;
    client.prepare_to_produce(&partitions);

    let reads = args.only != Some(Phase::Write);
    let live_consumer = reads.then(|| consumer(client, live_ranges.clone()));
    let load = Load {
        topic: Arc::from(topic),
        partitions: partitions.len(),
        partitioner: options.partitioner,
        generator: args.generator(),
        rate: args.rate,
        limits: args.limits(),
    };
    let written = load::write(&Producer::new(client, options), live_consumer, load, measurement).await;
    written.map_err(|error| CliError::new(Failure::of(topic, &error).kind, with_causes(&*error)))?;
    if !reads {
        return Ok(());
    }

    // The last fetches of the live consumer still occupy their connections.
    tokio::time::sleep(FETCH_WAIT).await;
    read_again(client, live_ranges, measurement).await
}

/// Reads as fast as possible from the starts of these ranges to the current ends of their partitions.
async fn read_again(
    client: &Client,
    ranges: Vec<OffsetRange>,
    measurement: &RefCell<Measurement>,
) -> Result<(), CliError> {
    let starts: Vec<_> =
        ranges.into_iter().map(|range| (range.topic_partition, StartAt::Offset(range.from))).collect();
    let stops_at_end = true;
    let written_ranges = client.spans(&starts, stops_at_end, ISOLATION).await?;
    Ok(load::read(consumer(client, written_ranges), LoadLimits::default(), measurement).await?)
}

/// Reads a topic from its start.
pub(super) async fn read_existing(
    client: &Client,
    topic: &str,
    limits: LoadLimits,
    measurement: &RefCell<Measurement>,
) -> Result<(), CliError> {
    let all = ranges(client, &partitions_of(client, topic).await?, StartAt::Earliest, true).await?;
    Ok(load::read(consumer(client, all), limits, measurement).await?)
}

async fn ranges(
    client: &Client,
    partitions: &[TopicPartition],
    start: StartAt,
    stops_at_end: bool,
) -> Result<Vec<OffsetRange>, CliError> {
    let starts: Vec<_> = partitions.iter().map(|partition| (partition.clone(), start)).collect();
    Ok(client.spans(&starts, stops_at_end, ISOLATION).await?)
}

fn consumer(client: &Client, ranges: Vec<OffsetRange>) -> Consumer {
    let mut consumer = Consumer::new(
        client,
        ConsumerOptions { isolation: ISOLATION, max_wait: FETCH_WAIT, ..ConsumerOptions::default() },
    );
    consumer.assign(ranges);
    consumer
}
