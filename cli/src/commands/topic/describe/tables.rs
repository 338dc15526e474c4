//! Tables of `kr topic describe`.

use super::Description;
use crate::commands::topic::config;
use crate::output::rows::acl::AclRow;
use crate::output::rows::replication_factor::factor_cell;
use crate::output::{Cell, Item, Table};

/// Table of the summary section.
pub(super) fn summary(items: &[Description]) -> Table {
    Table::of_items(
        items,
        &[
            ("TOPIC", |row| Cell::text(&row.name)),
            ("ID", |row| Cell::text_or_dash(row.id.as_deref())),
            ("PARTITIONS", |row| Cell::number(row.partitions.len())),
            ("REPLICATION FACTOR", |row| factor_cell(row.replication_factor, row.highest_replication_factor)),
            ("INTERNAL", |row| Cell::yes_or_no(row.internal)),
        ],
    )
}

/// Table of the configs section.
pub(super) fn configs(items: &[Description]) -> Table {
    let rows = items.iter().flat_map(|topic| topic.configs().map(|config| (topic.name.as_str(), config)));
    config::table(rows)
}

/// Table of the ACLs that apply to the topics.
pub(super) fn acls(items: &[Description]) -> Table {
    let acls = || items.iter().flat_map(|topic| topic.acls.iter().flatten().map(move |acl| (topic, acl)));
    let mut table = Table::of_items(acls().map(|(_, acl)| acl), AclRow::COLUMNS);
    table.insert_column(0, "TOPIC", acls().map(|(topic, _)| Cell::text(&topic.name)).collect());
    table
}
