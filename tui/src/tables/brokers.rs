//! Table of brokers. A row is the index of the broker in the order of ids. The counts come from its [`BrokerTallies`].

use std::time::Duration;

use kr_health::BrokerState;
use kr_monitor::snapshot::Broker;
use kr_monitor::state::ClusterState;
use kr_monitor::state::quorum::metadata_lag;
use kr_monitor::state::tally::{BrokerTallies, Tally};

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table, tone_if_any};
use crate::theme::Tone;

/// Returns the state of a broker: fenced according to the controller, silent if it does not respond, otherwise up.
pub fn state(cluster_state: &ClusterState, broker: &Broker) -> (Field<'static>, Tone) {
    match cluster_state.broker_state(broker.id) {
        BrokerState::Up => (Field::Ranked(0, "up"), Tone::Good),
        BrokerState::Unknown => (Field::Missing("?"), Tone::Dim),
        BrokerState::Silent(_) => (Field::Ranked(1, "SILENT !"), Tone::Bad),
        BrokerState::Fenced | BrokerState::ShutDown | BrokerState::Missing => {
            (Field::Ranked(2, "FENCED !"), Tone::Bad)
        }
    }
}

/// Returns the state of a broker in the words of the screen.
pub fn label(cluster_state: &ClusterState, broker: &Broker) -> &'static str {
    match cluster_state.broker_state(broker.id) {
        BrokerState::Up => "up",
        BrokerState::Unknown => "?",
        _ if cluster_state.is_broker_down(broker.id) => "down !",
        _ if cluster_state.is_broker_frozen(broker.id) => "frozen !",
        BrokerState::Silent(_) => "no answer !",
        BrokerState::Fenced | BrokerState::ShutDown | BrokerState::Missing => "fenced !",
    }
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
    .found_by_name(|cluster_state, row, word| {
        broker_of(cluster_state, row).is_some_and(|broker| format!("broker {}", broker.id).contains(word))
    })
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
    .ranked(5)
    .about("listener for clients"),
    Column::text("rack", "RACK", 8, |cluster_state, row| {
        Field::maybe_text(broker_of(cluster_state, row).and_then(|broker| broker.rack.as_deref()), "-")
    })
    .ranked(6)
    .about("broker.rack"),
    Column::number("leads", "LEADERS", 7, |cluster_state, row| {
        tally(cluster_state, row, |broker| broker.leads).into()
    })
    .about("partitions it leads"),
    Column::number("replicas", "REPLICAS", 8, |cluster_state, row| {
        tally(cluster_state, row, |broker| broker.replicas).into()
    })
    .ranked(1)
    .about("replicas it hosts"),
    Column::number("urp", "NOT-IN-ISR", 10, |cluster_state, row| {
        tally(cluster_state, row, |broker| broker.lagging).into()
    })
    .toned(|cluster_state, row| tone_if_any(tally(cluster_state, row, |broker| broker.lagging), Tone::Warn))
    .about("its replicas that are not in sync"),
    Column::number("preferred", "PREFERRED", 9, |cluster_state, row| {
        tally(cluster_state, row, |broker| broker.preferred).into()
    })
    .ranked(7)
    .about("partitions that it is the preferred leader of"),
    Column::number("meta-lag", "METADATA-LAG", 12, |cluster_state, row| {
        let broker = cluster_state.working_quorum().and(broker_of(cluster_state, row));
        Field::maybe(broker.and_then(|broker| metadata_lag(cluster_state, broker.id)), "?")
    })
    .ranked(4)
    .about("metadata records it has not applied yet"),
    Column::number("rtt", "RTT", 8, |cluster_state, row| {
        let pulse = broker_of(cluster_state, row).and_then(|broker| cluster_state.pulses.get(&broker.id));
        match pulse.map(|pulse| (pulse.value.id, &pulse.value.round_trip)) {
            Some((id, Ok(took))) => Field::Span(cluster_state.response_time(id).unwrap_or(*took)),
            Some((_, Err(_))) => Field::Missing("fails"),
            None => Field::Missing("-"),
        }
    })
    .measured(Measure::Seconds)
    .ranked(1)
    .aged(pulse_age)
    .about("mean round-trip time of recent requests from this machine"),
    Column::number("disk", "DISK", 9, |cluster_state, row| {
        let directories = broker_of(cluster_state, row)
            .and_then(|broker| cluster_state.disks.get(&broker.id))
            .and_then(|disks| disks.value.directories.as_ref().ok());
        match directories {
            Some(directories) => Field::Bytes(
                directories.iter().flat_map(|directory| &directory.replicas).map(|(_, bytes)| *bytes).sum(),
            ),
            None => Field::Missing("?"),
        }
    })
    .measured(Measure::Bytes)
    .bounded(|cluster_state, row| {
        broker_of(cluster_state, row).is_some_and(|broker| !cluster_state.are_disks_read(broker.id))
    })
    .ranked(2)
    .aged(|cluster_state, row| cluster_state.disks_age(broker_of(cluster_state, row)?.id))
    .about("size of its replicas"),
];

fn pulse_age(cluster_state: &ClusterState, row: RowId) -> Option<Duration> {
    cluster_state.pulse_age(broker_of(cluster_state, row)?.id)
}

fn broker_of(cluster_state: &ClusterState, row: RowId) -> Option<&Broker> {
    cluster_state.brokers().get(row.0 as usize)
}

fn tally(cluster_state: &ClusterState, row: RowId, of: fn(BrokerTallies) -> Tally) -> Tally {
    broker_of(cluster_state, row).map_or(Tally::Unknown, |broker| of(cluster_state.broker_tallies(broker.id)))
}
