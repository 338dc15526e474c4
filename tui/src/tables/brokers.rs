//! Table of brokers. A row is the index of the broker in the order of ids. The counts come from its [`BrokerLoad`],
//! which is updated with the topics ([`kr_monitor::state::topic_summary`]).

use std::time::Duration;

use kr_health::CauseKind;
use kr_monitor::event::Change;
use kr_monitor::snapshot::{Broker, Reachability};
use kr_monitor::state::ClusterState;
use kr_monitor::state::quorum::metadata_lag;
use kr_monitor::state::topic_summary::BrokerLoad;
use kr_wire::ids::NodeId;

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// Returns the state of a broker: fenced according to the controller, silent if it does not respond, otherwise up.
pub fn state(cluster_state: &ClusterState, broker: &Broker) -> (Field<'static>, Tone) {
    match (broker.is_fenced, cluster_state.is_silent(broker.id)) {
        (true, _) => (Field::Ranked(2, "FENCED !"), Tone::Bad),
        (false, true) => (Field::Ranked(1, "SILENT !"), Tone::Bad),
        (false, false) => (Field::Ranked(0, "up"), Tone::Good),
    }
}

/// Returns the state of a broker in the words of the screen.
pub fn label(cluster_state: &ClusterState, broker: &Broker) -> &'static str {
    match (broker.is_fenced, cluster_state.is_silent(broker.id)) {
        (false, false) => "up",
        _ if is_down(cluster_state, broker.id) => "down !",
        _ if is_frozen(cluster_state, broker.id) => "frozen !",
        (true, _) => "fenced !",
        (false, true) => "no answer !",
    }
}

/// Returns true if a broker has shut down cleanly, or if no process listened on its port at the last attempt.
pub fn is_down(cluster_state: &ClusterState, id: NodeId) -> bool {
    let changes = cluster_state.registration_events(id).map(|event| &event.change);
    let last_changes: Vec<&Change> = changes.take(2).collect();
    matches!(last_changes[..], [Change::Fence(_), Change::Shutdown(_)])
        || cluster_state.reach.get(&id).is_some_and(|seen| seen.value == Reachability::Refused)
}

fn is_frozen(cluster_state: &ClusterState, id: NodeId) -> bool {
    let mut causes = cluster_state.causes().iter();
    causes.any(|cause| cause.kind == CauseKind::BrokerFrozen && cause.scope.nodes.contains(&id))
}

/// Table of brokers.
pub static BROKERS: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| (0..cluster_state.brokers().len() as u64).map(RowId).collect(),
    entity: |cluster_state, row| broker_of(cluster_state, row).map(|broker| Entity::Broker(broker.id)),
    row: |cluster_state, entity| match entity {
        Entity::Broker(id) => cluster_state
            .brokers()
            .iter()
            .position(|broker| broker.id == *id)
            .map(|index| RowId(index as u64)),
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::number("id", "ID", 5, |cluster_state, row| {
        Field::maybe(broker_of(cluster_state, row).map(|b| b.id.0.into()), "-")
    })
    .measured(Measure::NodeId)
    .about("node.id"),
    Column::text("state", "STATE", 8, |cluster_state, row| {
        broker_of(cluster_state, row).map_or(Field::Missing("-"), |broker| state(cluster_state, broker).0)
    })
    .toned(|cluster_state, row| {
        broker_of(cluster_state, row).map_or(Tone::Dim, |broker| state(cluster_state, broker).1)
    })
    .labelled(|cluster_state, row| Some(label(cluster_state, broker_of(cluster_state, row)?).to_owned()))
    .with_synonyms(&[("down", "fenced !"), ("frozen", "fenced !"), ("no answer", "silent !")])
    .about("up, down, frozen, fenced by the controller, or no answer to this machine"),
    Column::text("role", "ROLE", 8, |cluster_state, row| {
        let id = broker_of(cluster_state, row).map(|broker| broker.id);
        let is_voter =
            cluster_state.known_quorum().is_some_and(|q| q.voters.iter().any(|voter| Some(voter.id) == id));
        match (id.is_some() && id == cluster_state.controller(), is_voter) {
            (true, _) => Field::Text("CTRL".into()),
            (false, true) => Field::Text("voter".into()),
            (false, false) => Field::Missing("-"),
        }
    })
    .toned(|cluster_state, row| {
        if broker_of(cluster_state, row).map(|b| b.id) == cluster_state.controller() {
            Tone::Leader
        } else {
            Tone::Plain
        }
    })
    .ranked(3)
    .labelled(|cluster_state, row| {
        let is_active = cluster_state.controller()? == broker_of(cluster_state, row)?.id;
        is_active.then(|| "active".to_owned())
    })
    .with_synonyms(&[("active", "ctrl")])
    .about("active marks the active controller; a voter belongs to the quorum"),
    Column::text("address", "ADDRESS", 21, |cluster_state, row| {
        Field::maybe_text(broker_of(cluster_state, row).map(|broker| &*broker.address), "-")
    })
    .growing()
    .ranked(4)
    .about("listener for clients"),
    Column::text("rack", "RACK", 8, |cluster_state, row| {
        Field::maybe_text(broker_of(cluster_state, row).and_then(|broker| broker.rack.as_deref()), "-")
    })
    .ranked(5)
    .about("broker.rack"),
    Column::number("leads", "LEADERS", 7, |cluster_state, row| load(cluster_state, row, |load| load.leads))
        .about("partitions it leads"),
    Column::number("replicas", "REPLICAS", 8, |cluster_state, row| {
        load(cluster_state, row, |load| load.replicas)
    })
    .ranked(1)
    .about("replicas it hosts"),
    Column::number("urp", "NOT-IN-ISR", 10, |cluster_state, row| {
        load(cluster_state, row, |load| load.lagging)
    })
    .toned(|cluster_state, row| {
        let lagging = load(cluster_state, row, |load| load.lagging).number().unwrap_or(0.0);
        if lagging > 0.0 { Tone::Warn } else { Tone::Dim }
    })
    .about("its replicas that are not in sync"),
    Column::number("preferred", "PREFERRED", 9, |cluster_state, row| {
        load(cluster_state, row, |load| load.preferred)
    })
    .ranked(6)
    .about("partitions that it is the preferred leader of"),
    Column::number("meta-lag", "METADATA-LAG", 12, |cluster_state, row| {
        Field::maybe(
            broker_of(cluster_state, row).and_then(|broker| metadata_lag(cluster_state, broker.id)),
            "?",
        )
    })
    .ranked(2)
    .about("metadata records it has not applied yet"),
    Column::number("rtt", "RTT", 8, |cluster_state, row| {
        let pulse = broker_of(cluster_state, row).and_then(|broker| cluster_state.pulses.get(&broker.id));
        match pulse.map(|pulse| &pulse.value.round_trip) {
            Some(Ok(took)) => Field::Span(*took),
            Some(Err(_)) => Field::Missing("fails"),
            None => Field::Missing("-"),
        }
    })
    .measured(Measure::Seconds)
    .ranked(4)
    .aged(pulse_age)
    .about("round-trip time of a request from this machine"),
    Column::number("disk", "DISK", 9, |cluster_state, row| {
        let directories = broker_of(cluster_state, row)
            .and_then(|broker| cluster_state.disks.get(&broker.id))
            .and_then(|disks| disks.value.directories.as_ref().ok());
        match directories {
            Some(directories) => Field::Bytes(
                directories.iter().flat_map(|directory| &directory.replicas).map(|(_, bytes)| *bytes).sum(),
            ),
            None => Field::Missing("-"),
        }
    })
    .measured(Measure::Bytes)
    .ranked(7)
    .aged(|cluster_state, row| cluster_state.disks_age(broker_of(cluster_state, row)?.id))
    .about("size of its replicas"),
];

fn pulse_age(cluster_state: &ClusterState, row: RowId) -> Option<Duration> {
    cluster_state.pulse_age(broker_of(cluster_state, row)?.id)
}

fn broker_of(cluster_state: &ClusterState, row: RowId) -> Option<&Broker> {
    cluster_state.brokers().get(row.0 as usize)
}

fn load(cluster_state: &ClusterState, row: RowId, of: fn(&BrokerLoad) -> i64) -> Field<'static> {
    Field::maybe(
        broker_of(cluster_state, row).map(|broker| cluster_state.loads.get(&broker.id).map_or(0, of)),
        "-",
    )
}
