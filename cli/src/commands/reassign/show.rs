//! `kr reassign show FILE`: shows the moves of a plan, and which of them are complete.

use kr_ops::reassign::{ids, plan_cluster};
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;

use super::files;
use crate::commands::prelude::*;

declare!("reassign show", selects: Cluster, needs: []);

/// Arguments of `kr reassign show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Plan file; `-` reads standard input
    #[arg(add = Names::Paths, add = Dash::AsTyped)]
    file: String,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PlannedMoveRow {
    topic: String,
    partition: i32,
    /// Replicas now; null when the partition does not exist.
    now: Option<Vec<i32>>,
    /// Replicas of the plan.
    wanted: Vec<i32>,
    /// `done`, `under way`, `to do` or `unknown partition`.
    state: &'static str,
    /// Bytes of one replica.
    bytes: Option<u64>,
}

impl Item for PlannedMoveRow {
    const KIND: &'static str = "kr.reassign.show/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("NOW", |row| Cell::text(row.now.as_ref().map_or("-".to_owned(), comma_separated))),
        ("WANTED", |row| Cell::text(comma_separated(&row.wanted))),
        ("STATE", |row| {
            Cell::text(row.state).styled(match row.state {
                "done" => TextStyle::Good,
                "under way" => TextStyle::Warning,
                "to do" => TextStyle::Plain,
                _ => TextStyle::Bad,
            })
        }),
        ("SIZE", |row| Cell::maybe(row.bytes.map(human_bytes))),
    ];
}

published!(PlannedMoveRow, "reassign show");

/// Runs `kr reassign show`.
pub async fn run(args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = files::read_plan(std::slice::from_ref(&args.file), context)?;
    let client = context.client().await?;
    let plan_cluster = plan_cluster::describe_cluster(&client, context).await?;
    let under_way = client.list_reassignments(None).await?;
    let rows = wanted.into_iter().map(|(name, wanted)| {
        let now = plan_cluster.partitions.get(&name);
        let is_under_way = under_way.get(&name).is_some_and(|moving| moving.target() == wanted.replicas);
        let state = match now {
            None => "unknown partition",
            Some(_) if is_under_way => "under way",
            Some(now) if now.replicas == wanted.replicas => "done",
            Some(_) => "to do",
        };
        PlannedMoveRow {
            topic: name.topic.to_string(),
            partition: name.partition.0,
            now: now.map(|now| ids(under_way.get(&name).map_or(&now.replicas, |moving| &moving.replicas))),
            wanted: ids(&wanted.replicas),
            state,
            bytes: now.and_then(|now| now.bytes),
        }
    });
    let report = Report::of(rows.collect());
    context.show(&report)
}
