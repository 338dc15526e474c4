//! `kr dev slow|fill-disk|fail-disk`: faults of links and disks, which leave the nodes running at first.

use std::time::Duration;

use kr_devcluster::{DiskFault, Fault};
use kr_text::duration::parse_with_unit;

use super::clusters::{WhichArgs, remote_error, running};
use super::process::{self, ForArgs, TARGET_HELP};
use super::status::show_end;
use crate::commands::prelude::*;

declare!("dev slow" | "dev fill-disk" | "dev fail-disk", selects: DevCluster, needs: []);

const SLOW_EXAMPLES: &str = "Examples:
  kr dev slow '@follower:orders-0' --delay 50ms
  kr dev slow '@rack:a' --to '@rack:b' --delay 20ms
  kr dev slow all --delay 10ms --for 30s";

const DISK_EXAMPLES: &str = "Examples:
  kr dev fill-disk '@leader:orders-0' --for 10s
  kr dev fail-disk 2 --log-dir 2";

/// Longest delay of a link. Every timeout of Kafka is shorter.
const DELAY_MAX: Duration = Duration::from_secs(3600);

/// Arguments of `kr dev slow`.
#[derive(Debug, Args)]
#[command(after_help = SLOW_EXAMPLES)]
pub struct SlowArgs {
    #[arg(required = true, value_name = "TARGET", help = TARGET_HELP)]
    #[arg(add = Names::DEV_TARGETS, add = Dash::PipedNames)]
    targets: Vec<String>,

    /// Only delay the links to these nodes [default: all]
    #[arg(long, value_name = "TARGET", add = Names::DEV_TARGETS)]
    to: Vec<String>,

    /// Delay in each direction
    #[arg(long, value_name = "DURATION", default_value = "50ms", value_parser = parse_delay)]
    delay: Duration,

    #[command(flatten)]
    duration: ForArgs,

    #[command(flatten)]
    name: WhichArgs,
}

fn parse_delay(text: &str) -> Result<Duration, String> {
    let delay = parse_with_unit(text)?;
    match (Duration::from_millis(1)..=DELAY_MAX).contains(&delay) {
        true => Ok(delay),
        false => Err("use a delay between 1ms and 1h; `kr dev heal` removes delays".to_owned()),
    }
}

/// Arguments of `kr dev fill-disk` and `kr dev fail-disk`.
#[derive(Debug, Args)]
#[command(after_help = DISK_EXAMPLES)]
pub struct DiskArgs {
    #[arg(required = true, value_name = "TARGET", help = TARGET_HELP)]
    #[arg(add = Names::DEV_TARGETS, add = Dash::PipedNames)]
    targets: Vec<String>,

    /// Only affect this log directory, counted from 1; the first one has the metadata log [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    log_dir: Option<u32>,

    #[command(flatten)]
    duration: ForArgs,

    #[command(flatten)]
    name: WhichArgs,
}

/// Node whose links or disk have a fault.
#[derive(Debug, Serialize, JsonSchema)]
struct DegradedNodeRow {
    /// `slow`, `fill-disk` or `fail-disk`.
    fault: &'static str,
    node: i32,
    /// `running`, `paused`, `stopping`, `stopped`, `killed` or `failed`.
    state: String,
    /// False if it already had this fault.
    changed: bool,
    /// Milliseconds until the fault ends; null if it lasts until it is undone.
    ends_in_ms: Option<u64>,
}

impl Item for DegradedNodeRow {
    const KIND: &'static str = "kr.dev.degraded/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("STATE", |row| Cell::text(&row.state)),
        ("FAULT", |row| Cell::text(row.fault)),
        ("ENDS", |row| Cell::text(show_end(row.ends_in_ms))),
    ];
}

published!(DegradedNodeRow, "dev slow", "dev fill-disk", "dev fail-disk");

/// Runs `kr dev slow`.
pub async fn slow(args: SlowArgs, context: &mut Context) -> Result<Exit, CliError> {
    let fault = Fault::Slow {
        targets: process::parse_targets(args.targets.iter().map(String::as_str))?,
        peers: process::parse_targets(args.to.iter().map(String::as_str))?,
        delay_ms: args.delay.as_millis() as u64,
    };
    inject(fault, &args.duration, &args.name, context).await
}

/// Runs `kr dev fill-disk` or `kr dev fail-disk`.
pub async fn disk(defect: DiskFault, args: DiskArgs, context: &mut Context) -> Result<Exit, CliError> {
    let targets = process::parse_targets(args.targets.iter().map(String::as_str))?;
    inject(Fault::Disk { defect, targets, log_dir: args.log_dir }, &args.duration, &args.name, context).await
}

async fn inject(
    fault: Fault,
    limit: &ForArgs,
    name: &WhichArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let remote = running(context, &name.name(context)?)?;
    let verb = fault.verb();
    let reports = remote.inject(fault, limit.duration).await.map_err(remote_error)?;
    context.show(&process::outcomes(reports, |report| DegradedNodeRow {
        fault: verb,
        node: report.node,
        state: report.state,
        changed: report.changed,
        ends_in_ms: report.ends_in_ms,
    }))
}
