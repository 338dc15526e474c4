//! `kr consume` without a group. `--tail` first prints the newest records, and `--latest-per-key` first finds the offsets to
//! print.

use std::ops::ControlFlow;
use std::time::Duration;

use kr_client::admin::OffsetSpec;
use kr_client::{Consumer, ConsumerOptions, ReadPlan, RecordRef, StartAt};
use kr_records::log_position::{check_offset, may_be_time};
use kr_records::newest;

use super::latest;
use super::partitions::{PartitionSelection, SizedTopic};
use super::reader::{Extent, PlainReader};
use super::request::ConsumeRequest;
use super::run::{EndReason, Run};
use crate::commands::prelude::*;
use crate::inputs::record_options::window::Until;
use crate::process::signals;

/// Reads the selected partitions to their end, or until the time of `--until` has come.
pub async fn read(
    client: &Client,
    reader: &PlainReader,
    topics: &[SizedTopic],
    request: &ConsumeRequest,
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    let selection = PartitionSelection::new(reader, topics, request, run, context).await?;
    let options = request.consumer_options(&reader.search);
    tokio::select! {
        end = read_selection(client, &selection, options, run, context) => end,
        () = deadline(reader, request) => Ok(EndReason::Reached),
    }
}

async fn read_selection(
    client: &Client,
    selection: &PartitionSelection<'_>,
    options: ConsumerOptions,
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    let mut plans = selection.plans()?;
    check_start(client, selection.reader, &plans).await?;

    match selection.reader.extent {
        Extent::All => {}
        Extent::Tail(count) => {
            if let ControlFlow::Break(end) =
                print_tail(client, &options, count, &mut plans, run, context).await?
            {
                return Ok(end);
            }
        }
        Extent::LatestPerKey { keeps_tombstones } => {
            let consumer = Consumer::new(client, options.clone());
            plans = tokio::select! {
                plans = latest::narrow(consumer, plans, keeps_tombstones, run, context) => plans?,
                () = signals::interrupted() => return Ok(EndReason::Interrupted),
            };
        }
    }

    let mut consumer = Consumer::new(client, options);
    consumer.add(plans);
    selection.watch_added(&mut consumer);

    let end = run.read(consumer, selection, context).await?;
    if end == EndReason::Reached {
        latest::report_unseen(run, context);
    }
    Ok(end)
}

/// Prints the newest `count` records. If the run continues afterwards, moves the start of each plan to the offset at which
/// the search ended.
async fn print_tail(
    client: &Client,
    options: &ConsumerOptions,
    count: usize,
    plans: &mut [ReadPlan],
    run: &mut Run,
    context: &mut Context,
) -> Result<ControlFlow<EndReason>, CliError> {
    let select = async |record: &RecordRef<'_>| {
        // `--tail` does not commit, so an unavailable registry is only reported.
        let _ = run.load_schemas(record, context).await;
        run.output.selects(record).then(|| record.to_record())
    };
    let found = tokio::select! {
        found = newest::find(client, plans, count, options, select) => found?,
        () = signals::interrupted() => return Ok(ControlFlow::Break(EndReason::Interrupted)),
    };
    let is_limit_reached = tokio::select! {
        is_limit_reached = run.print_newest(&found.records, context) => is_limit_reached?,
        () = signals::interrupted() => return Ok(ControlFlow::Break(EndReason::Interrupted)),
    };

    // A run that continues reports a partition later, if it remains unavailable.
    if run.follows && !is_limit_reached {
        for plan in plans {
            plan.start =
                found.ends.get(&plan.topic_partition).map_or(StartAt::Latest, |end| StartAt::Offset(*end));
        }
        return Ok(ControlFlow::Continue(()));
    }

    for (partition, error) in &found.lost {
        run.lose(partition, error, context);
    }
    if is_limit_reached {
        return Ok(ControlFlow::Break(EndReason::Counted));
    }
    for (partition, notice) in found.notices {
        run.notice(partition, notice, context);
    }
    Ok(ControlFlow::Break(EndReason::Reached))
}

/// Rejects an offset that looks like a time in seconds, because it would read nothing.
async fn check_start(client: &Client, reader: &PlainReader, plans: &[ReadPlan]) -> Result<(), CliError> {
    let StartAt::Offset(offset) = reader.window.start else { return Ok(()) };
    if !reader.may_be_time || !may_be_time(offset.0) {
        return Ok(());
    }

    let ends: Vec<_> = plans.iter().map(|plan| (plan.topic_partition.clone(), OffsetSpec::Latest)).collect();
    let found = client.offsets_now(&ends, reader.search.isolation).await;
    let ends = found.into_values().filter_map(|found| found.ok()?.offset).map(|end| end.0);
    check_offset(offset.0, ends).map_err(|error| CliError::usage(format!("-o {error}")))
}

/// Completes at the time of `--until` if that is in the future, otherwise never.
async fn deadline(reader: &PlainReader, request: &ConsumeRequest) {
    match reader.window.until {
        Some(Until::Timestamp(ms)) if request.follows && ms > request.launch.as_millisecond() => {
            let wait = u64::try_from(ms - jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
            tokio::time::sleep(Duration::from_millis(wait)).await;
        }
        _ => std::future::pending().await,
    }
}
