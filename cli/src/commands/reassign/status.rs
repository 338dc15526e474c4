//! `kr reassign status`: shows the progress of each new replica, and why it may be delayed.

use kr_ops::reassign::progress::{MoveProgress, progress};
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;

use crate::commands::prelude::*;

declare!("reassign status", selects: Cluster, needs: []);

impl Item for MoveProgress {
    const KIND: &'static str = "kr.reassign.status/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("REPLICAS", |row| Cell::text(comma_separated(&row.replicas))),
        ("ADDING", |row| Cell::text(comma_separated(&row.adding))),
        ("REMOVING", |row| Cell::text(comma_separated(&row.removing))),
        ("COPIED", |row| {
            Cell::maybe(row.bytes_done.zip(row.bytes_total).map(|(done, total)| {
                let percent = (done * 100).checked_div(total).unwrap_or(100).min(100);
                format!("{percent}% of {}", human_bytes(total))
            }))
        }),
        ("NOTE", |row| {
            Cell::text(match row.unreachable.as_slice() {
                [] => String::new(),
                brokers => format!("waits for broker {}", comma_separated(brokers)),
            })
        }),
    ];
    const IF_EMPTY: &str = "no running reassignments";
}

published!(MoveProgress, "reassign status");

/// Runs `kr reassign status`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let under_way = client.list_reassignments(None).await?;
    let (items, failures) = progress(&client, &under_way).await;

    // Only `--watch` repeats the check often enough for a verdict.
    if let Some(shortfall) = context.watch.throttle_alarm.check(&client, under_way.keys()).await.cloned() {
        context.warning(shortfall.title());
        for step in shortfall.advice() {
            context.hint(step);
        }
    }
    context.show(&Report { items, failures, applied: None })
}
