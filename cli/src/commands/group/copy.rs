//! `kr group clone`: copies the committed offsets of a group to another one, with leader epochs and metadata. Members,
//! subscriptions and configs are not copied.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::CommittedOffset;
use kr_maps::CollectMap;
use kr_ops::group::changeable;
use kr_ops::group::reset::changes::{self, RequestedPositions};
use kr_ops::group::reset::findings::findings;
use kr_ops::group::reset::plan::RequestedPosition;
use kr_ops::group::reset::positions::{OtherGroup, Target, offsets_of_other};
use kr_ops::group::reset::whole;
use kr_ops::group::topics;
use kr_text::duration::parse_duration;

use super::reset::apply::{self, PlannedOffsets};
use super::reset::offset_change::CloneRow;
use crate::commands::prelude::*;
use crate::inputs::selection::patterns::PartitionFilter;

declare!("group clone", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr group clone billing billing-test
  kr group clone billing billing-test --topic orders --dry-run";

/// Arguments of `kr group clone`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CloneArgs {
    /// Group to copy offsets from
    #[arg(value_name = "FROM", add = Names::GROUPS, add = Dash::AsTyped)]
    from: String,
    /// Group to copy offsets to; created if it does not exist
    #[arg(value_name = "TO", add = Names::GROUPS, add = Dash::AsTyped)]
    to: String,
    #[command(flatten)]
    topics: PartitionFilter,
    /// Wait up to this long for the members of TO to leave
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait_empty: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Returns the selected offsets of FROM.
async fn read_source(args: &CloneArgs, context: &mut Context) -> Result<OtherGroup, CliError> {
    let mut source = offsets_of_other(&context.client().await?, &args.from).await?;
    let PartitionFilter { topics: values, patterns } = &args.topics;
    let choices = patterns.choices_among(values, source.offsets.keys().map(|partition| &*partition.topic))?;
    topics::check_choices(&choices, source.offsets.keys(), &format!("group \"{}\"", args.from))?;
    source
        .offsets
        .retain(|partition, _| choices.is_empty() || choices.iter().any(|choice| choice.includes(partition)));
    Ok(source)
}

/// Runs `kr group clone`.
pub async fn run(args: &CloneArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.from == args.to {
        return Err(CliError::usage("the two groups are the same"));
    }

    let client = context.client().await?;
    let mut source = read_source(args, context).await?;
    let (mut found, mut failures) = changeable::find_changeable_groups(
        &client,
        std::slice::from_ref(&args.to),
        "set the offsets of",
        args.wait_empty,
    )
    .await;
    // FROM may have committed during the wait.
    if args.wait_empty.is_some() {
        source = read_source(args, context).await?;
    }
    let OtherGroup { group_type, offsets: copied } = source;
    found.values_mut().for_each(|group| group.inherit_type(group_type));
    let (mut offsets, more) = changes::offsets_of(&client, &found).await;
    failures.extend(more);

    let mut wanted = BTreeMap::new();
    for (group, standing) in found {
        let Some(offsets) = offsets.remove(&group) else { continue };
        let position = |committed: &CommittedOffset| RequestedPosition::Exactly(committed.offset.0);
        let positions = copied
            .iter()
            .map(|(partition, committed)| (partition.clone(), position(committed)))
            .collect_map();
        wanted.insert(group, RequestedPositions { standing, positions, is_complete: true, offsets });
    }

    let mut changes = whole::plan(&client, wanted, &mut failures, context).await;
    for change in &mut changes {
        change.copied = copied.clone();
    }

    // A group without a state does not exist yet.
    let is_new = changes.iter().all(|change| change.state.is_none());
    let planned = PlannedOffsets {
        action: "copy offsets to",
        step: if is_new { Change::CreateGroups } else { Change::SetOffsets },
        findings: findings(&Target::Group(args.from.clone()), &changes, Timestamp::now().as_millisecond()),
        changes,
    };
    apply::run::<CloneRow>(context, planned, failures, &args.change).await
}
