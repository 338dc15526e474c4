//! Table of the Lab's nodes, and the effects of the last fault.

use std::borrow::Cow;
use std::time::Duration;

use crate::event::Change;
use crate::snapshot::Time;
use crate::theme::Tone;

use super::events::{self, EVENTS};
use super::lab::Node;
use super::table::{Column, Entity, Field, RowId, Table};
use super::world::ClusterState;

/// Number of events that are searched for effects of a fault.
const SEARCHED_EVENTS: usize = 20_000;

/// Table of nodes. A row is the index of the node.
pub static LAB: Table = Table {
    columns: COLUMNS,
    rows: |world| (0..world.lab.nodes.len() as u64).map(RowId).collect(),
    entity: |world, row| node_of(world, row).map(|node| Entity::Voter(node.id)),
    row: |world, entity| match entity {
        Entity::Voter(id) => {
            world.lab.nodes.iter().position(|node| node.id == *id).map(|index| RowId(index as u64))
        }
        _ => None,
    },
    fold: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::number("node", "NODE", 4, |world, row| {
        Field::maybe(node_of(world, row).map(|node| node.id.0.into()), "-")
    })
    .about("node.id"),
    Column::text("state", "STATE", 9, |world, row| Field::Text(state_of(world, row).0))
        .toned(|world, row| state_of(world, row).1)
        .about("running, PAUSED, KILLED, FENCED or isolated"),
    Column::text("quorum", "QUORUM", 8, |world, row| {
        Field::maybe_text(node_of(world, row).and_then(|node| node.quorum.as_deref()), "?")
    })
    .toned(|world, row| match node_of(world, row).and_then(|node| node.quorum.as_deref()) {
        Some("leader") => Tone::Leader,
        _ => Tone::Plain,
    })
    .about("role in the metadata quorum; ? when it does not answer"),
    Column::text("cut-off", "CUT-OFF", 7, |world, row| match node_of(world, row) {
        Some(node) if !node.cut_off.is_empty() => Field::Nodes(&node.cut_off),
        _ => Field::Missing("-"),
    })
    .toned(|_, _| Tone::Warn)
    .ranked(1)
    .about("nodes that it cannot reach; clients reach every node"),
    Column::number("leads", "LEADS", 5, |world, row| {
        Field::maybe(node_of(world, row).and_then(|node| node.leads), "-")
    })
    .ranked(2)
    .about("partitions that it leads"),
    Column::text("roles", "ROLES", 17, |world, row| {
        Field::maybe_text(node_of(world, row).map(|node| &*node.roles), "-")
    })
    .ranked(3)
    .about("process.roles"),
];

fn node_of(world: &ClusterState, row: RowId) -> Option<&Node> {
    world.lab.nodes.get(row.0 as usize)
}

fn state_of(world: &ClusterState, row: RowId) -> (Cow<'_, str>, Tone) {
    match node_of(world, row) {
        Some(node) if &*node.state != "running" => (node.state.to_uppercase().into(), Tone::Bad),
        // A node that is cut off does not know that it is fenced.
        Some(node)
            if node.is_fenced == Some(true) || world.broker(node.id).is_some_and(|known| known.is_fenced) =>
        {
            ("FENCED !".into(), Tone::Warn)
        }
        Some(node) if !node.cut_off.is_empty() => ("isolated".into(), Tone::Warn),
        Some(_) => ("running".into(), Tone::Good),
        None => ("-".into(), Tone::Dim),
    }
}

/// Effect of a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultEffect {
    /// Time since the fault.
    pub after: Duration,
    /// Kind of the effect, in one word.
    pub kind: &'static str,
    /// Description.
    pub text: String,
    /// Meaning of the effect, for its colour.
    pub tone: Tone,
}

/// Returns everything after the last fault in order: other faults, cluster events and effects on clients.
pub fn consequences(world: &ClusterState) -> Vec<FaultEffect> {
    let Some(fault) = world.lab.last_fault() else { return Vec::new() };
    let began = fault.at;
    let mut found: Vec<(Time, FaultEffect)> = Vec::new();
    let mut add = |at: Time, kind, text, tone| {
        found.push((at, FaultEffect { after: at.since(began), kind, text, tone }));
    };
    for inject_fault in world.lab.injected_faults.iter().filter(|inject_fault| inject_fault.at >= began) {
        let tone = if inject_fault.fault.is_heal() { Tone::Good } else { Tone::Bad };
        add(inject_fault.at, "LAB", inject_fault.words(), tone);
    }
    for row in rows_since(world, began) {
        let Some(event) = world.event(events::number(row)) else { continue };
        // The list already contains the faults with their own texts.
        if matches!(event.change, Change::Fault { .. }) {
            continue;
        }
        let field = |id: &str| {
            let value = EVENTS.column(id).map(|column| (column.value)(world, row));
            value.as_ref().and_then(Field::text).unwrap_or_default().replace(events::EXPANDS, "")
        };
        let kind = event.change.kind();
        let text = format!("{} {}", field("subject"), field("what"));
        add(event.when.latest(), kind.word(), text, events::tone(kind));
    }
    let pauses = world.lab.probe.iter().flat_map(|probe| &probe.write_pauses);
    for pause in pauses.filter(|pause| pause.since.0 + pause.span.as_millis() as i64 > began.0) {
        let span = super::clock::span(pause.span);
        let text = match pause.is_open {
            true => format!("no write has been acknowledged for {span}"),
            false => format!("no write was acknowledged for {span}"),
        };
        add(pause.since.max(began), "PROBE", text, Tone::Warn);
    }
    found.sort_by_key(|(at, _)| *at);
    found.into_iter().map(|(_, consequence)| consequence).collect()
}

/// Returns the rows of events since a time, combined, oldest first.
fn rows_since(world: &ClusterState, began: Time) -> Vec<RowId> {
    let newest = (world.first_event()..world.events_seen).rev().take(SEARCHED_EVENTS);
    let is_since = |number: &u64| world.event(*number).is_some_and(|event| event.when.latest() >= began);
    let mut rows: Vec<RowId> = newest.take_while(is_since).map(RowId).collect();
    events::fold(world, &mut rows, &Default::default());
    rows.reverse();
    rows
}
