//! `kr dev rebalance`: forces groups to rebalance although their members have not changed.

use kr_devcluster::{RebalancedGroup, RemoteError};

use super::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;

declare!("dev rebalance", selects: DevCluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr dev rebalance billing
  kr dev rebalance --all
  kr dev rebalance billing --evict";

/// Arguments of `kr dev rebalance`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RebalanceArgs {
    /// Groups of any protocol
    #[arg(required_unless_present = "all", value_name = "GROUP")]
    #[arg(add = Names::GROUPS, add = Dash::PipedNames)]
    groups: Vec<String>,

    /// Rebalance all groups that have members
    #[arg(long, conflicts_with = "groups")]
    all: bool,

    /// Move the partitions of one member to the others for a moment
    #[arg(long)]
    evict: bool,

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
        report.items = remote.rebalance(None, args.evict).await.map_err(remote_error)?;
        report.items.retain(|group| obstacle(group, args.evict).is_none());
        if report.items.is_empty() {
            let wanted = if args.evict { "in which a member can be evicted" } else { "with members" };
            context.warning(format!("no running coordinator has a group {wanted}"));
        }
    }
    for group in args.groups {
        let message = match remote.rebalance(Some(group.clone()), args.evict).await {
            Ok(found) => {
                let Some(obstacle) = found.iter().find_map(|found| obstacle(found, args.evict)) else {
                    report.items.extend(found);
                    continue;
                };
                format!("group {group:?} {obstacle}")
            }
            Err(RemoteError::Refused { message, .. }) => message,
            Err(error) => return Err(remote_error(error)),
        };
        report.failures.push(Failure::new("NOT_POSSIBLE", group, message));
    }
    context.show(&report)
}

/// Returns the reason why nothing happens to a group.
fn obstacle(group: &RebalancedGroup, evict: bool) -> Option<&'static str> {
    match group.members {
        0 => Some("has no members"),
        _ if group.evicts || !evict => None,
        _ if group.protocol == "share" => Some("is a share group, whose members do not own partitions"),
        1 => Some("has only one member, so no other can take its partitions"),
        _ => Some("is already waiting for an eviction"),
    }
}
