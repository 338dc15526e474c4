//! `kr dev rebalance`: forces groups to rebalance although their members have not changed.

use kr_devcluster::{RebalancedGroup, RemoteError};

use super::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;

const EXAMPLES: &str = "Examples:
  kr dev rebalance billing
  kr dev rebalance --all

The members of a classic group must join again. Those of a consumer, share or streams group must give up all their
partitions or tasks, and are then assigned them again. Members notice it with their next heartbeat.";

/// Arguments of `kr dev rebalance`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RebalanceArgs {
    /// Groups of any protocol
    #[arg(required_unless_present = "all", value_name = "GROUP")]
    groups: Vec<String>,

    /// Rebalance all groups that have members
    #[arg(long, conflicts_with = "groups")]
    all: bool,

    #[command(flatten)]
    name: WhichArgs,
}

impl Item for RebalancedGroup {
    const KIND: &'static str = "kr.dev.rebalance/v1";
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("PROTOCOL", |row| Cell::text(&row.protocol)),
        ("MEMBERS", |row| Cell::text(row.members.to_string())),
        ("COORDINATOR", |row| Cell::number(row.coordinator)),
    ];
}

published!(RebalancedGroup, "dev rebalance");

/// Starts the rebalances. A named group without members is a failure, so that a test does not pass for nothing.
pub async fn run(args: RebalanceArgs, context: &mut Context) -> Result<Exit, CliError> {
    let remote = running(context, &args.name.name(context)?)?;
    let mut report = Report::default();
    if args.all {
        report.items = remote.rebalance(None).await.map_err(remote_error)?;
        report.items.retain(|group| group.members > 0);
        if report.items.is_empty() {
            context.note("warning: no running coordinator has a group with members");
        }
    }
    for group in args.groups {
        let message = match remote.rebalance(Some(group.clone())).await {
            Ok(found) if found.iter().all(|found| found.members > 0) => {
                report.items.extend(found);
                continue;
            }
            Ok(_) => format!("group {group:?} has no members"),
            Err(RemoteError::Refused { message, .. }) => message,
            Err(error) => return Err(remote_error(error)),
        };
        report.failures.push(Failure::new("NOT_POSSIBLE", group, message));
    }
    context.show(&report)
}
