//! Table of the Lab's nodes, and the effects of the last fault.

use std::borrow::Cow;
use std::time::Duration;

use kr_monitor::event::Change;
use kr_monitor::lab::{Fault, Node};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;

use super::events::{self, EVENTS};
use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// Number of events that are searched for effects of a fault.
const SEARCHED_EVENTS: usize = 20_000;

/// Table of nodes. A row is the index of the node.
pub static LAB: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| (0..cluster_state.lab.nodes.len() as u64).map(RowId).collect(),
    entity: |cluster_state, row| node_of(cluster_state, row).map(|node| Entity::Voter(node.id)),
    row: |cluster_state, entity| match entity {
        Entity::Voter(id) => {
            cluster_state.lab.nodes.iter().position(|node| node.id == *id).map(|index| RowId(index as u64))
        }
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::number("node", "NODE", 4, |cluster_state, row| {
        Field::maybe(node_of(cluster_state, row).map(|node| node.id.0.into()), "-")
    })
    .measured(Measure::NodeId)
    .about("node.id"),
    Column::text("state", "STATE", 9, |cluster_state, row| Field::Text(state_of(cluster_state, row).0))
        .toned(|cluster_state, row| state_of(cluster_state, row).1)
        .labelled(|cluster_state, row| Some(label(cluster_state, row)))
        .about("up, down, frozen, fenced, isolated, slow, disk full or bad disk"),
    Column::text("quorum", "QUORUM", 8, |cluster_state, row| {
        Field::maybe_text(node_of(cluster_state, row).and_then(|node| node.quorum.as_deref()), "?")
    })
    .toned(|cluster_state, row| match node_of(cluster_state, row).and_then(|node| node.quorum.as_deref()) {
        Some("leader") => Tone::Leader,
        _ => Tone::Plain,
    })
    .labelled(|cluster_state, row| {
        let role = node_of(cluster_state, row)?.quorum.as_deref()?;
        (role == "leader").then(|| "active".to_owned())
    })
    .with_synonyms(&[("active", "leader")])
    .about("role in the metadata quorum; ? when it does not answer"),
    Column::text("cut-off", "CUT-OFF", 7, |cluster_state, row| match node_of(cluster_state, row) {
        Some(node) if !node.cut_off.is_empty() => Field::Nodes(&node.cut_off),
        _ => Field::Missing("-"),
    })
    .toned(|cluster_state, row| match node_of(cluster_state, row) {
        Some(node) if !node.cut_off.is_empty() => Tone::Warn,
        _ => Tone::Plain,
    })
    .ranked(1)
    .about("nodes that it cannot reach; clients reach every node"),
    Column::number("leads", "LEADERS", 7, |cluster_state, row| {
        Field::maybe(node_of(cluster_state, row).and_then(|node| node.leads), "-")
    })
    .ranked(2)
    .about("partitions that it leads"),
    Column::text("roles", "ROLES", 17, |cluster_state, row| {
        Field::maybe_text(node_of(cluster_state, row).map(|node| &*node.roles), "-")
    })
    .ranked(3)
    .about("process.roles"),
];

fn node_of(cluster_state: &ClusterState, row: RowId) -> Option<&Node> {
    cluster_state.lab.nodes.get(row.0 as usize)
}

fn state_of(cluster_state: &ClusterState, row: RowId) -> (Cow<'_, str>, Tone) {
    match node_of(cluster_state, row) {
        Some(node) if &*node.state != "running" => (node.state.to_uppercase().into(), Tone::Bad),
        // A node that is cut off does not know that it is fenced.
        Some(node)
            if node.is_fenced == Some(true)
                || cluster_state.broker(node.id).is_some_and(|known| known.is_fenced) =>
        {
            ("FENCED !".into(), Tone::Warn)
        }
        Some(node) if !node.cut_off.is_empty() => ("isolated".into(), Tone::Warn),
        Some(Node { defect: Some(Fault::FillDisk), .. }) => ("disk full".into(), Tone::Warn),
        Some(Node { defect: Some(Fault::FailDisk), .. }) => ("bad disk".into(), Tone::Warn),
        Some(Node { defect: Some(_), .. }) => ("slow".into(), Tone::Warn),
        Some(_) => ("running".into(), Tone::Good),
        None => ("-".into(), Tone::Dim),
    }
}

/// Returns the state in the words of the other pages. The effects name the fault.
fn label(cluster_state: &ClusterState, row: RowId) -> String {
    match state_of(cluster_state, row).0.to_lowercase().as_str() {
        "running" => "up".to_owned(),
        "killed" | "stopped" | "failed" => "down !".to_owned(),
        "paused" => "frozen !".to_owned(),
        word => word.to_owned(),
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
pub fn consequences(cluster_state: &ClusterState) -> Vec<FaultEffect> {
    let Some(fault) = cluster_state.lab.last_fault() else { return Vec::new() };
    let began = fault.at;
    let mut found: Vec<(Time, FaultEffect)> = Vec::new();
    let mut add = |at: Time, kind, text, tone| {
        found.push((at, FaultEffect { after: at.since(began), kind, text, tone }));
    };

    for inject_fault in
        cluster_state.lab.injected_faults.iter().filter(|inject_fault| inject_fault.at >= began)
    {
        let tone = if inject_fault.fault.is_heal() { Tone::Good } else { Tone::Bad };
        add(inject_fault.at, "LAB", inject_fault.words(), tone);
    }

    for row in rows_since(cluster_state, began) {
        let Some(event) = cluster_state.event(events::number(row)) else { continue };
        // The list already contains the faults with their own texts.
        if matches!(event.change, Change::Fault { .. }) {
            continue;
        }
        let field = |id: &str| {
            let value = EVENTS.column(id).map(|column| (column.value)(cluster_state, row));
            value.as_ref().and_then(Field::text).unwrap_or_default().replace(events::EXPANDS, "")
        };
        let kind = event.change.kind();
        let text = format!("{}: {}", field("subject"), field("what"));
        add(event.when.latest(), kind.label(), text, events::tone(kind));
    }

    // A pause that began before the fault counts if it lasted beyond it.
    let pauses = cluster_state.lab.probe.iter().flat_map(|probe| &probe.write_pauses);
    for pause in pauses.filter(|pause| pause.since.0 + pause.span.as_millis() as i64 > began.0) {
        let span = kr_monitor::format::span(pause.span);
        let text = if pause.is_open {
            format!("no write has been acknowledged for {span}")
        } else {
            format!("no write was acknowledged for {span}")
        };
        add(pause.since.max(began), "PROBE", text, Tone::Warn);
    }

    found.sort_by_key(|(at, _)| *at);
    found.into_iter().map(|(_, consequence)| consequence).collect()
}

/// Returns the rows of events since a time, combined, oldest first.
fn rows_since(cluster_state: &ClusterState, began: Time) -> Vec<RowId> {
    let newest = (cluster_state.first_event()..cluster_state.events_seen).rev().take(SEARCHED_EVENTS);
    let is_since =
        |number: &u64| cluster_state.event(*number).is_some_and(|event| event.when.latest() >= began);
    let mut rows: Vec<RowId> = newest.take_while(is_since).map(RowId).collect();
    events::fold(cluster_state, &mut rows, &Default::default());
    rows.reverse();
    rows
}
