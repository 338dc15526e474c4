//! `kr group create`: creates a group with the given offsets. Kafka has no request for this; a group exists as soon as
//! an offset is committed, or the start offset of a share group is set.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kr_client::ErrorCode;
use kr_client::admin::GroupType;
use kr_ops::existing::SettingDifference;
use kr_ops::existing::group::RequestedGroup;
use kr_ops::group::changeable;
use kr_ops::group::reset::changes::RequestedPositions;
use kr_ops::group::reset::findings::findings;
use kr_ops::group::reset::offset_change::OffsetChange;
use kr_ops::group::reset::positions::{Target, positions_in};
use kr_ops::group::reset::whole;
use kr_ops::group::topics::{self, TopicChoice};
use schemars::{Schema, SchemaGenerator};

use super::reset::apply::{self, PlannedOffsets};
use super::reset::offset_change::table;
use super::reset::{check_position, parse_target};
use crate::commands::prelude::*;
use crate::inputs::selection::patterns::PartitionFilter;
use crate::output::Incomplete;

declare!("group create", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group create billing --topic orders --to latest
  kr group create billing --topic orders:0,1 --topic refunds --to -1h
  kr group create packers --type share --topic jobs --to earliest";

/// Arguments of `kr group create`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_arg("topics", |topics| topics.required(true)))]
pub struct CreateArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    name: String,
    #[command(flatten)]
    topics: PartitionFilter,
    /// Position to start at: earliest, latest, OFFSET, TIME, -DURATION
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true)]
    #[arg(add = Names::Words(&["earliest", "latest"]))]
    to: String,
    /// Type of the group that will use the offsets
    #[arg(long = "type", value_name = "TYPE", value_enum, default_value_t, ignore_case = true)]
    group_type: NewGroupType,
    /// Succeed if the group already exists; only set its offsets in the topics where it has none
    #[arg(long)]
    if_not_exists: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

impl CreateArgs {
    fn requested<'a>(&'a self, topics: &'a [TopicChoice]) -> RequestedGroup<'a> {
        let group_type = match self.group_type {
            NewGroupType::Classic => GroupType::Classic,
            NewGroupType::Share => GroupType::Share,
        };
        RequestedGroup { name: &self.name, group_type, topics, position: &self.to }
    }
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

/// A row of `kr group create`.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(transparent)]
struct CreateRow(OffsetChange);

impl From<OffsetChange> for CreateRow {
    fn from(change: OffsetChange) -> Self {
        Self(change)
    }
}

impl Item for CreateRow {
    const KIND: &'static str = "kr.group.create/v1";
    const IS_IN_REVIEW: bool = true;

    fn summary_schema(generator: &mut SchemaGenerator) -> Option<Schema> {
        Some(generator.subschema_for::<ExistingGroup>())
    }

    fn write(items: &[Self], page: &mut Page) {
        page.table_or(&table(items.iter().map(|item| &item.0)), "nothing to set");
    }

    fn name(&self) -> String {
        self.0.name()
    }
}

published!(CreateRow, "group create");

/// Result of `--if-not-exists`; present only if the group already existed.
#[derive(Debug, Serialize, JsonSchema)]
struct ExistingGroup {
    /// Requested settings that the group does not have, or that could not be read.
    differences: Vec<SettingDifference>,
}

/// Runs `kr group create`.
pub async fn run(args: &CreateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let now = Timestamp::now();
    let target = parse_start(&args.to, now)?;
    let mut choices = args.topics.choices(context).await?;
    let client = context.client().await?;
    if let NewGroupType::Share = args.group_type {
        client.check_share_offsets().await?;
    }

    let names = [args.name.clone()];
    let (mut found, mut failures) = changeable::find_changeable_groups(&client, &names, "create", None).await;
    let is_idle = found.values().any(|group| group.state.is_some());
    let is_active = failures.iter().any(|failure| failure.code == Some(ErrorCode::NON_EMPTY_GROUP.0));
    if args.if_not_exists && (is_idle || is_active) {
        let requested = args.requested(&choices);
        let is_share = |group_type| group_type == GroupType::Share;
        let can_commit =
            found.values().any(|group| is_share(group.group_type) == is_share(requested.group_type));
        let unread = if can_commit { requested.unread_topics(&client).await? } else { Vec::new() };
        if unread.is_empty() {
            return show_existing(&requested, args, &client, context).await;
        }
        choices = unread;
    }

    if is_active {
        // The failure keeps its exit code.
        failures[0].hint = Some("it already exists; add --if-not-exists to leave it as it is".to_owned());
    }

    let mut wanted = BTreeMap::new();
    match found.remove(&args.name) {
        // A group without a state does not exist yet.
        Some(mut standing) if standing.state.is_none() || args.if_not_exists => {
            if let NewGroupType::Share = args.group_type {
                standing.group_type = GroupType::Share;
            }
            let (partitions, more) = topics::resolve(&client, &choices).await?;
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

/// Reports how the existing group differs from the requested one. A failed read is only a warning.
async fn show_existing(
    requested: &RequestedGroup<'_>,
    args: &CreateArgs,
    client: &Client,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut failures = Vec::new();
    let differences = requested.compare(client, &mut failures).await;
    for Failure { message, .. } in failures {
        context.note_incomplete(Incomplete { subject: "settings".to_owned(), needs: None, message });
    }

    change::existing::report_group(&args.name, &differences, context);

    let mut summary = serde_json::to_value(ExistingGroup { differences }).map_err(CliError::json)?;
    context.hint_target().in_item(&mut summary);
    context.show_with_summary(&args.change.empty_report::<CreateRow>(), &summary)?;
    Ok(Exit::DONE)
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
