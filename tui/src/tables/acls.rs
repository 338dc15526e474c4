//! Table of ACLs. A row is the index of the ACL in the order of resources.

use std::sync::Arc;

use kr_client::admin::{Acl, Permission};
use kr_monitor::snapshot::unrecorded::known;
use kr_monitor::state::ClusterState;

use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// Table of ACLs.
pub static ACLS: Table = Table {
    columns: COLUMNS,
    rows: |cluster| (0..all(cluster).len() as u64).map(RowId).collect(),
    entity: |cluster, row| all(cluster).get(row.0 as usize).cloned().map(Entity::Acl),
    row: |cluster, entity| match entity {
        Entity::Acl(acl) => all(cluster).binary_search(acl).ok().map(|index| RowId(index as u64)),
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("principal", "PRINCIPAL", 9, |cluster, row| text(cluster, row, |acl| &acl.principal))
        .named()
        .about("user that it applies to; User:* stands for all"),
    Column::text("permission", "PERMISSION", 5, |cluster, row| {
        text(cluster, row, |acl| acl.permission.name())
    })
    .toned(|cluster, row| all(cluster).get(row.0 as usize).map_or(Tone::Plain, |acl| tone(acl)))
    .about("allow or deny; deny takes precedence"),
    Column::text("operation", "OPERATION", 9, |cluster, row| text(cluster, row, |acl| acl.operation.name()))
        .about("read, write, describe and so on"),
    Column::text("resource", "RESOURCE", 8, |cluster, row| {
        text(cluster, row, |acl| acl.resource_type.name())
    })
    .about("type of the resource"),
    Column::text("name", "NAME", 8, |cluster, row| text(cluster, row, |acl| &acl.resource_name))
        .growing()
        .named()
        .about("name or prefix of the resource; * stands for all"),
    Column::text("pattern", "PATTERN", 8, |cluster, row| text(cluster, row, |acl| acl.pattern.name()))
        .ranked(1)
        .about("literal or prefixed"),
    Column::text("host", "HOST", 4, |cluster, row| text(cluster, row, |acl| &acl.host))
        .ranked(2)
        .about("address of the client; * stands for all"),
];

/// Returns the known ACLs in ascending order.
pub fn all(cluster: &ClusterState) -> &[Arc<Acl>] {
    known(&cluster.unrecorded.acls).map_or(&[], |list| &list.acls)
}

/// Returns the tone of an ACL's permission.
pub fn tone(acl: &Acl) -> Tone {
    if acl.permission == Permission::Allow { Tone::Good } else { Tone::Warn }
}

fn text(cluster: &ClusterState, row: RowId, of: fn(&Acl) -> &str) -> Field<'_> {
    Field::maybe_text(all(cluster).get(row.0 as usize).map(|acl| of(acl)), "-")
}
