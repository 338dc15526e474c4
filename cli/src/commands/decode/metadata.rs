//! `kr decode __cluster_metadata`: prints the committed records of the metadata log.
//!
//! The log is read from the active controller like by an observer, but without affecting its replicas
//! ([`Client::read_metadata_log`]). If the log no longer starts at its first record, the content of the snapshot is not
//! shown, and a note says so.

use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{MetadataLogRequest, MetadataLogResponse};
use kr_client::{Address, BatchFacts, Client, ConsumedRecord, StartAt};
use kr_records::decode::{self as record_decode, TextLines};
use kr_wire::batch::Batches;
use kr_wire::compression::Limit;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};

use super::DecodeArgs;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::inputs::record_options::window::{self, Until, Window};

/// Name of the log as a topic.
pub(super) const TOPIC: &str = "__cluster_metadata";

/// Maximum time that the controller may wait for new records.
const WAIT: Duration = Duration::from_millis(500);

/// Maximum size of a fetch in bytes.
const AT_ONCE: i32 = 8 << 20;

/// Number of empty responses in a row after which the missing records are considered lost.
const IDLE_MAX: u32 = 40;

/// Active controller with the highest high watermark seen so far.
struct Leader {
    address: Address,
    epoch: LeaderEpoch,
    high_watermark: Offset,
}

/// Remaining range to print, and the format.
struct Printer {
    /// Earliest timestamp in milliseconds since 1970.
    since_ms: Option<i64>,
    /// Latest timestamp, exclusive.
    until_ms: Option<i64>,
    /// Maximum number of records.
    records_left: Option<u64>,
    is_json: bool,
    lines: TextLines,
}

/// Runs `kr decode __cluster_metadata`.
pub async fn run(args: &DecodeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let selects_other_partition = args.partitions.iter().any(|partitions| partitions.first_from(1).is_some());
    if selects_other_partition {
        return Err(CliError::usage(format!("{TOPIC} has only partition 0")));
    }

    let window = window(args)?;
    let client = context.client().await?;
    let leader = leader(&client).await?;
    let end = match window.until {
        Some(Until::Offset(offset)) if args.tail.is_some() => leader.high_watermark.min(Offset(offset)),
        _ => leader.high_watermark,
    };
    let from = first(window.start, end)?;
    let until = match window.until {
        Some(Until::Offset(offset)) => Some(Offset(offset)),
        Some(Until::End) => Some(leader.high_watermark),
        // An end time is compared with each record instead.
        Some(Until::Timestamp(_)) | None if args.follow => None,
        Some(Until::Timestamp(_)) | None => Some(leader.high_watermark),
    };
    let mut printer = Printer {
        since_ms: match window.start {
            StartAt::Timestamp(ms) => Some(ms),
            _ => None,
        },
        until_ms: match window.until {
            Some(Until::Timestamp(ms)) => Some(ms),
            _ => None,
        },
        records_left: args.count,
        is_json: args.json,
        lines: TextLines::default(),
    };

    let exit = tokio::select! {
        read = print_records(&client, leader, from, until, &mut printer, context) => read.map(|()| Exit::DONE),
        () = crate::process::signals::interrupted() => Ok(Exit::INTERRUPTED),
    };
    context.io.print(printer.lines.finish())?;
    context.io.flush()?;
    exit
}

fn window(args: &DecodeArgs) -> Result<Window, CliError> {
    let now = Timestamp::now();
    let mut window = match (&args.offset, args.tail) {
        (Some(text), _) => window::parse(text, now)?,
        (None, Some(count)) => {
            Window { start: StartAt::Tail(i64::try_from(count).unwrap_or(i64::MAX)), until: None }
        }
        (None, None) => Window { start: StartAt::Earliest, until: None },
    };
    if let Some(text) = &args.until {
        window.until = Some(window::parse_until(text, now)?);
    }
    if args.tail.is_some() && !args.follow && matches!(window.until, Some(Until::Timestamp(_))) {
        return Err(CliError::usage(format!("--tail does not work with a time in --until for {TOPIC}"))
            .hint("use an offset in --until, or a time in -o instead of --tail"));
    }
    Ok(window.checked()?)
}

/// Returns the first offset to read. If the log starts later, the controller reports that.
fn first(start: StartAt, end: Offset) -> Result<Offset, CliError> {
    Ok(match start {
        StartAt::Earliest | StartAt::Timestamp(_) => Offset(0),
        StartAt::Latest => end,
        StartAt::Offset(offset) => offset,
        StartAt::Tail(count) => Offset(end.0.saturating_sub(count).max(0)),
        StartAt::Skip(_) => {
            return Err(CliError::usage(format!("-o +N does not work with {TOPIC}"))
                .hint("its first offset changes with every snapshot; use an offset, -N or a TIME"));
        }
    })
}

async fn leader(client: &Client) -> Result<Leader, CliError> {
    let nodes = client.describe_nodes(false).await?;
    let quorum = nodes.quorum.ok_or_else(|| {
        CliError::failed("the cluster reports no metadata quorum")
            .hint("ZooKeeper clusters have no quorum; on a KRaft cluster, check that this user has Describe on the cluster")
    })?;
    let (Some(id), Some(epoch)) = (quorum.leader, quorum.leader_epoch) else {
        return Err(
            CliError::failed("the quorum has no active controller right now").hint("see `kr quorum status`")
        );
    };

    let node = nodes.nodes.into_iter().find(|node| node.id == id);
    let address = node.and_then(|node| node.controller_address).ok_or_else(|| {
        CliError::failed(format!("the brokers do not report the address of controller {id}"))
            .hint("specify the controllers with --bootstrap-controller HOST:PORT")
    })?;
    let high_watermark = quorum.high_watermark.unwrap_or_default();
    Ok(Leader { address, epoch, high_watermark })
}

/// Reads and prints records up to an offset, or without an end. Follows a change of the active controller, and skips records
/// that are only in a snapshot. With an end, fails after too many reads without progress.
async fn print_records(
    client: &Client,
    mut leader: Leader,
    mut from: Offset,
    until: Option<Offset>,
    printer: &mut Printer,
    context: &mut Context,
) -> Result<(), CliError> {
    let mut idle_reads = 0;
    while until.is_none_or(|until| from < until) && printer.records_left != Some(0) {
        let wanted = MetadataLogRequest {
            epoch: leader.epoch,
            from,
            last_epoch: leader.epoch,
            high_watermark: Some(leader.high_watermark),
            max_wait: WAIT,
            max_bytes: AT_ONCE,
        };
        let before = from;
        match client.read_metadata_log(&leader.address, &wanted).await? {
            MetadataLogResponse::Part { batches, high_watermark, .. } => {
                if let Some(reported) = high_watermark {
                    leader.high_watermark = leader.high_watermark.max(reported);
                }
                // Records above the high watermark are not committed yet.
                let end = until.map_or(leader.high_watermark, |until| until.min(leader.high_watermark));
                from = print(&batches, from, end, printer, context)?;
                context.io.flush()?;
            }
            MetadataLogResponse::Snapshot { log_start, .. } if log_start > from => {
                context.status(format!(
                    "records before offset {log_start} are only in a snapshot and not shown"
                ));
                from = log_start;
            }
            MetadataLogResponse::Snapshot { .. } | MetadataLogResponse::Diverged(_) => {
                return Err(CliError::failed(format!("the metadata log has no offset {from}"))
                    .hint(format!("it ends at {}", leader.high_watermark)));
            }
            MetadataLogResponse::Moved { .. } => {
                let committed = leader.high_watermark;
                leader = self::leader(client).await?;
                leader.high_watermark = leader.high_watermark.max(committed);
            }
        }

        idle_reads = if from == before { idle_reads + 1 } else { 0 };
        if until.is_some() && idle_reads > IDLE_MAX {
            return Err(CliError::failed(format!("the controller sends no records after offset {from}")));
        }
    }
    Ok(())
}

/// Prints the records of batches within a range of offsets, and returns the next offset. Counts `printer.records_left`
/// down, and sets it to zero at the end of the time range, which stops the caller.
fn print(
    bytes: &[u8],
    from: Offset,
    end: Offset,
    printer: &mut Printer,
    context: &mut Context,
) -> Result<Offset, CliError> {
    let broken = |why: String| CliError::failed(format!("cannot read the metadata log at {from}: {why}"));
    let mut next = from;
    for batch in Batches::new(bytes) {
        let batch = batch.map_err(|error| broken(error.to_string()))?;
        if batch.header.base_offset >= end {
            break;
        }
        batch.verify_crc().map_err(|error| broken(error.to_string()))?;
        next = next.max(batch.header.next_offset().min(end));

        let payload = batch.payload(Limit::default()).map_err(|error| broken(error.to_string()))?;
        for record in payload.records() {
            let record = record.map_err(|error| broken(error.to_string()))?;
            let is_in_offset_range = (from..end).contains(&record.offset);
            let is_too_early = printer.since_ms.is_some_and(|since| record.timestamp_ms < since);
            if !is_in_offset_range || is_too_early {
                continue;
            }
            let is_too_late = printer.until_ms.is_some_and(|until| record.timestamp_ms >= until);
            if is_too_late || printer.records_left == Some(0) {
                printer.records_left = Some(0);
                return Ok(next);
            }

            let record = ConsumedRecord {
                topic: TOPIC.into(),
                partition: PartitionId(0),
                offset: record.offset,
                timestamp_ms: Some(record.timestamp_ms),
                batch: BatchFacts {
                    leader_epoch: batch.header.partition_leader_epoch,
                    attributes: batch.header.attributes,
                    ..BatchFacts::default()
                },
                key: record.key.map(bytes::Bytes::copy_from_slice),
                value: record.value.map(bytes::Bytes::copy_from_slice),
                headers: Vec::new(),
            };
            print_record(&record, printer, context)?;
            printer.records_left = printer.records_left.map(|left| left - 1);
        }
    }
    Ok(next)
}

fn print_record(
    record: &ConsumedRecord,
    printer: &mut Printer,
    context: &mut Context,
) -> Result<(), CliError> {
    let record = record.borrow();
    if printer.is_json {
        context.io.print(record_decode::json(&record).map_err(CliError::json)?)
    } else {
        context.io.print(printer.lines.push(&record))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reading_starts_at_the_given_position() {
        let end = Offset(100);
        for (start, expected) in [
            (StartAt::Earliest, 0),
            (StartAt::Latest, 100),
            (StartAt::Offset(Offset(7)), 7),
            (StartAt::Tail(10), 90),
            (StartAt::Tail(1000), 0),
        ] {
            assert_eq!(first(start, end).unwrap(), Offset(expected));
        }
        assert!(first(StartAt::Skip(3), end).is_err());
    }
}
