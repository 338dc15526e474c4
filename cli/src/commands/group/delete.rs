//! `kr group delete`: deletes groups of any type with their offsets. Groups with members are rejected.

use std::time::Duration;

use kr_client::admin::Offsets;
use kr_client::{Error, ErrorCode};
use kr_ops::change::DeletedGroup;
use kr_ops::group::changeable;
use kr_ops::group::reset::changes;
use kr_ops::send::Target;
use kr_text::duration::parse_duration;

use super::select::GroupSelection;
use crate::commands::prelude::*;

declare!("group delete", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group delete billing-old --dry-run
  kr group delete 'test-.*' --regex --yes
  kr group list --state empty -o name | kr group delete - --yes";

/// Arguments of `kr group delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Succeed if a group does not exist
    #[arg(long)]
    if_exists: bool,
    /// Wait up to this long for the members of a group to leave
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait_empty: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub(crate) struct GroupDeleteRow {
    pub group: String,
    #[serde(rename = "type")]
    group_type: &'static str,
    state: String,
    /// Partitions in which offsets were committed.
    offsets: usize,
}

impl Item for GroupDeleteRow {
    const KIND: &'static str = "kr.group.delete/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("TYPE", |row| Cell::text(row.group_type)),
        ("OFFSETS", |row| Cell::number(row.offsets)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "nothing to delete";
}

published!(GroupDeleteRow, "group delete");

/// Runs `kr group delete`.
pub async fn run(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = args.pick.read(context).await?;
    let client = context.client().await?;
    let (standing, failures) =
        changeable::find_changeable_groups(&client, &names, "delete", args.wait_empty).await;
    let (offsets, more) = changes::offsets_of(&client, &standing).await;

    let mut report = Report { applied: None, failures, items: Vec::new() };
    report.failures.extend(more);
    for (group, standing) in &standing {
        match &standing.state {
            // Without its offsets, the deletion could not be undone. The failure is already in the report.
            Some(_) if !offsets.contains_key(group) => {}
            Some(state) => report.items.push(GroupDeleteRow {
                group: group.clone(),
                group_type: standing.group_type.name(),
                state: state.clone(),
                offsets: offsets.get(group).map_or(0, Offsets::len),
            }),
            // A group without a state does not exist.
            None if args.if_exists => {}
            None => {
                let what = kr_client::Attempt::on_group("delete", group);
                let error = Error::broker(what, ErrorCode::GROUP_ID_NOT_FOUND, None);
                report.failures.push(Failure::of(group, &error));
            }
        }
    }

    let deleted = |row: &GroupDeleteRow| DeletedGroup {
        group: row.group.clone(),
        group_type: standing[&row.group].group_type,
        state: row.state.clone(),
        offsets: offsets[&row.group].clone(),
    };
    let deletion = Change::DeleteGroups(report.items.iter().map(deleted).collect());
    let reviewed =
        ChangeRun::review(context, Intent { wants_state: args.if_exists, ..deletion.into() }, args.change)
            .await?;
    reviewed.send_rows(context, report, |row| Target::Group(row.group.clone())).await
}
