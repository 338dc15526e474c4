//! Replicas of partitions, in `kr partition describe` and `kr explain`.

use kr_health::partition::ReplicaRow;
use kr_text::size::human_bytes;

use super::node::broker_state_cell;
use crate::output::{Cell, Table, TextStyle};

/// Returns a table of replicas with a single header for any number of partitions.
pub fn table<'a>(rows: impl IntoIterator<Item = (String, &'a ReplicaRow)>) -> Table {
    Table::of_items(
        &rows.into_iter().collect::<Vec<_>>(),
        &[
            ("PARTITION", |(partition, _)| Cell::text(partition)),
            ("BROKER", |(_, replica)| Cell::number(replica.broker)),
            ("ROLE", |(_, replica)| Cell::text(if replica.leader { "leader" } else { "follower" })),
            ("IN SYNC", |(_, replica)| match replica.in_sync {
                true => Cell::text("yes"),
                false => Cell::text("no").styled(TextStyle::Warning),
            }),
            ("BROKER STATE", |(_, replica)| broker_state_cell(&replica.broker_state())),
            ("END", |(_, replica)| Cell::maybe(replica.end_offset)),
            ("LAG|BEHIND", |(_, replica)| Cell::maybe(replica.behind)),
            ("SIZE", |(_, replica)| Cell::maybe(replica.bytes.map(human_bytes))),
            ("DIRECTORY", |(_, replica)| {
                Cell::text_or_dash(replica.directory.as_deref().or(replica.trouble.as_deref()))
            }),
        ],
    )
}
