//! Tables of `kr topic describe`.

use kr_text::list::comma_separated;

use super::{Description, PartitionRow};
use crate::commands::acl::AclRow;
use crate::commands::topic::config;
use crate::output::{Cell, Item, Table, TextStyle};

/// Table of the summary section.
pub(super) fn summary(items: &[Description]) -> Table {
    Table::of_items(
        items,
        &[
            ("TOPIC", |row| Cell::text(&row.name)),
            ("ID", |row| Cell::text_or_dash(row.id.as_deref())),
            ("PARTITIONS", |row| Cell::number(row.partitions.len())),
            ("REPLICAS", |row| Cell::number(row.replication_factor)),
            ("INTERNAL", |row| Cell::yes_or_no(row.internal)),
        ],
    )
}

/// Table of the configs section.
pub(super) fn configs(items: &[Description]) -> Table {
    let rows = items
        .iter()
        .flat_map(|topic| topic.configs.iter().flatten().map(|config| (topic.name.as_str(), config)));
    config::table(rows)
}

/// Table of the ACLs that apply to the topics.
pub(super) fn acls(items: &[Description]) -> Table {
    let acls = || items.iter().flat_map(|topic| topic.acls.iter().flatten().map(move |acl| (topic, acl)));
    let mut table = Table::of_items(acls().map(|(_, acl)| acl), AclRow::COLUMNS);
    table.insert_column(0, "TOPIC", acls().map(|(topic, _)| Cell::text(&topic.name)).collect());
    table
}

/// Table of partitions.
pub fn partitions<'a>(rows: impl IntoIterator<Item = (&'a str, &'a PartitionRow)>) -> Table {
    Table::of_items(
        &rows.into_iter().collect::<Vec<_>>(),
        &[
            ("TOPIC", |(topic, _)| Cell::text(topic)),
            ("PARTITION", |(_, row)| Cell::number(row.partition)),
            ("LEADER", |(_, row)| match row.leader {
                Some(leader) => Cell::number(leader),
                None => Cell::text("none").styled(TextStyle::Bad),
            }),
            ("EPOCH", |(_, row)| Cell::maybe(row.leader_epoch)),
            ("REPLICAS", |(_, row)| Cell::list(&row.replicas)),
            ("ISR", |(_, row)| {
                Cell::list(&row.isr).styled_if(row.isr.len() < row.replicas.len(), TextStyle::Warning)
            }),
            ("ELR", |(_, row)| Cell::text(eligible(row))),
            ("OFFLINE", |(_, row)| Cell::list(&row.offline)),
            ("START", |(_, row)| Cell::maybe(row.start_offset)),
            ("END", |(_, row)| Cell::maybe(row.end_offset)),
        ],
    )
}

/// Formats the eligible leader replicas, and those that were eligible before an unclean shutdown: `2 (last known 3)`.
fn eligible(row: &PartitionRow) -> String {
    let known = row.last_known_eligible.as_deref().filter(|nodes| !nodes.is_empty());
    let now = match row.eligible_leader_replicas.as_deref() {
        None | Some([]) => "-".to_owned(),
        Some(nodes) => comma_separated(nodes),
    };
    known.map_or(now.clone(), |known| format!("{now} (last known {})", comma_separated(known)))
}
