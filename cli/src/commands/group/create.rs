//! `kr group create`: creates a group with the given offsets. Kafka has no request for this; a group exists as soon as
//! an offset is committed, or the start offset of a share group is set.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kr_client::ErrorCode;
use kr_client::admin::GroupType;
use kr_ops::group::changeable;
use kr_ops::group::reset::changes::RequestedPositions;
use kr_ops::group::reset::findings::findings;
use kr_ops::group::reset::positions::{Target, positions_in};
use kr_ops::group::reset::whole;
use kr_ops::group::topics::{self, TopicChoice};

use super::reset::apply::{self, PlannedOffsets};
use super::reset::offset_change::CreateRow;
use super::reset::{check_position, parse_target};
use crate::commands::prelude::*;

declare!("group create", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group create billing --topic orders --to latest
  kr group create billing --topic orders:0,1 --topic refunds --to -1h
  kr group create packers --type share --topic jobs --to earliest";

/// Arguments of `kr group create`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CreateArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    name: String,
    /// Topic, or some of its partitions (orders:0,2-5); may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]", required = true)]
    #[arg(value_parser = topics::parse, add = Names::TOPICS)]
    topics: Vec<TopicChoice>,
    /// Position to start at: earliest, latest, OFFSET, TIME, -DURATION
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    #[arg(add = Names::Words(&["earliest", "latest"]))]
    to: String,
    /// Type of the group that will use the offsets
    #[arg(long = "type", value_name = "TYPE", value_enum, default_value_t, ignore_case = true)]
    group_type: NewGroupType,
    /// Succeed if the group already exists, and leave its offsets unchanged
    #[arg(long)]
    if_not_exists: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Type of a group without members.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum NewGroupType {
    /// Committed offsets for consumers of any protocol and for Kafka Streams
    #[default]
    #[value(aliases = ["consumer", "streams"])]
    Classic,
    /// Start offsets of a share group (Kafka 4.2 and newer)
    Share,
}

/// Runs `kr group create`.
pub async fn run(args: &CreateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let now = Timestamp::now();
    let target = parse_start(&args.to, now)?;
    let client = context.client().await?;
    if let NewGroupType::Share = args.group_type {
        client.check_share_offsets().await?;
    }

    let names = [args.name.clone()];
    let (mut found, mut failures) = changeable::find_changeable_groups(&client, &names, "create", None).await;
    let is_idle = found.values().any(|group| group.state.is_some());
    let is_active = failures.iter().any(|failure| failure.code == Some(ErrorCode::NON_EMPTY_GROUP.0));
    if args.if_not_exists && (is_idle || is_active) {
        context.status(format!("group \"{}\" already exists", args.name));
        return context.show(&args.change.empty_report::<CreateRow>());
    }

    if is_active {
        // The failure keeps its exit code.
        failures[0].hint = Some("it already exists; add --if-not-exists to leave it as it is".to_owned());
    }

    let mut wanted = BTreeMap::new();
    match found.remove(&args.name) {
        // A group without a state does not exist yet.
        Some(mut standing) if standing.state.is_none() => {
            if let NewGroupType::Share = args.group_type {
                standing.group_type = GroupType::Share;
            }
            let (partitions, more) = topics::resolve(&client, &args.topics).await?;
            failures.extend(more);
            let (positions, more) = positions_in(&client, &target, &partitions).await;
            failures.extend(more);
            let is_complete = failures.is_empty();
            wanted.insert(
                args.name.clone(),
                RequestedPositions { standing, positions, is_complete, offsets: BTreeMap::new() },
            );
        }
        Some(_) => failures.push(exists(&args.name)),
        // The reason is already among the failures.
        None => {}
    }

    let changes = whole::plan(&client, wanted, &mut failures, context).await;
    check_position(&args.to, &target, &changes)?;
    let findings = findings(&target, &changes, now.as_millisecond());
    let planned = PlannedOffsets { action: "create", step: Change::CreateGroups, changes, findings };
    apply::run::<CreateRow>(context, planned, failures, &args.change).await
}

/// Parses `--to`, which must be the same position in each partition.
fn parse_start(text: &str, now: Timestamp) -> Result<Target, CliError> {
    match parse_target(text, now)? {
        Target::Group(_) | Target::File(_) | Target::Current | Target::Shift(_) | Target::Skip(_) => {
            Err(CliError::usage(format!("\"{text}\" does not work for a new group"))
                .hint("use earliest, latest, an offset or a time; see also `kr group clone`"))
        }
        target => Ok(target),
    }
}

fn exists(name: &str) -> Failure {
    let message = format!("cannot create group \"{name}\": it already exists");
    Failure::new("GROUP_EXISTS", name, message)
        .hint("set its offsets with `kr group reset`, or add --if-not-exists to leave it as it is")
}
