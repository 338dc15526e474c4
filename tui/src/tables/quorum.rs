//! Table of the quorum's replicas. A row is the index of the replica: voters come first, then observers.

use kr_health::ReplicaState;
use kr_monitor::snapshot::{QuorumReplica, Time};
use kr_monitor::state::ClusterState;
use kr_monitor::state::quorum::{lag, leader_now, replica_state};

use super::measure::Measure;
use super::{Column, Entity, Field, RowId, Table};
use crate::theme::Tone;

/// State of a replica that does not fetch, in exports and filters.
const SILENT: &str = "SILENT !";
/// State of a replica that fetches, but has not caught up.
const BEHIND: &str = "BEHIND !";

/// Table of the quorum.
pub static QUORUM: Table = Table {
    columns: COLUMNS,
    rows: |cluster_state| {
        let count =
            cluster_state.known_quorum().map_or(0, |quorum| quorum.voters.len() + quorum.observers.len());
        (0..count as u64).map(RowId).collect()
    },
    entity: |cluster_state, row| replica_of(cluster_state, row).map(|(replica, _)| Entity::Voter(replica.id)),
    row: |cluster_state, entity| match entity {
        Entity::Voter(id) => {
            let quorum = cluster_state.known_quorum()?;
            let mut all = quorum.voters.iter().chain(&quorum.observers);
            all.position(|replica| replica.id == *id).map(|index| RowId(index as u64))
        }
        _ => None,
    },
    fold: None,
    topic: None,
    sort: None,
};

const COLUMNS: &[Column] = &[
    Column::text("role", "ROLE", 9, |cluster_state, row| match replica_of(cluster_state, row) {
        Some((_, QuorumRole::Leader)) => Field::Text("LEADER".into()),
        Some((_, QuorumRole::Voter)) => Field::Text("voter".into()),
        Some((_, QuorumRole::Observer)) => Field::Text("observer".into()),
        None => Field::Missing("-"),
    })
    .toned(|cluster_state, row| match replica_of(cluster_state, row) {
        Some((_, QuorumRole::Leader)) => Tone::Leader,
        Some((_, QuorumRole::Observer)) => Tone::Dim,
        _ => Tone::Plain,
    })
    .labelled(|cluster_state, row| {
        let (_, role) = replica_of(cluster_state, row)?;
        (role == QuorumRole::Leader).then(|| "active".to_owned())
    })
    .with_synonyms(&[("active", "leader")])
    .about("active controller, voter or observer"),
    Column::number("id", "ID", 5, |cluster_state, row| {
        Field::maybe(replica_of(cluster_state, row).map(|(r, _)| r.id.0.into()), "-")
    })
    .measured(Measure::NodeId)
    .about("node.id"),
    Column::number("end", "LOG-END", 9, |cluster_state, row| {
        Field::maybe(
            replica_of(cluster_state, row).and_then(|(replica, _)| replica.end).map(|end| end.0),
            "?",
        )
    })
    .ranked(1)
    .about("log end offset known to the active controller"),
    Column::number("lag", "LAG", 8, |cluster_state, row| {
        let quorum = cluster_state.working_quorum();
        let lag = replica_of(cluster_state, row)
            .zip(quorum)
            .and_then(|((replica, _), quorum)| lag(quorum, replica));
        Field::maybe(lag, "?")
    })
    .toned(|cluster_state, row| state(cluster_state, row).1)
    .about("records behind the active controller"),
    Column::number("fetch", "FETCH-AGE", 10, |cluster_state, row| {
        age(cluster_state, row, |replica| replica.last_fetch)
    })
    .measured(Measure::Seconds)
    .about("time since its last fetch"),
    Column::number("caught-up", "CAUGHT-UP", 10, |cluster_state, row| {
        age(cluster_state, row, |replica| replica.last_caught_up)
    })
    .measured(Measure::Seconds)
    .ranked(2)
    .about("time since it was caught up"),
    Column::text("state", "STATE", 9, |cluster_state, row| Field::Text(state(cluster_state, row).0.into()))
        .toned(|cluster_state, row| state(cluster_state, row).1)
        .labelled(label)
        .with_synonyms(&[("down", "silent !"), ("no fetch", "silent !")])
        .about("caught up, behind, down, or no fetch for longer than two seconds"),
    Column::text("directory", "DIRECTORY", 22, |cluster_state, row| {
        let replica = replica_of(cluster_state, row);
        Field::maybe_text(replica.and_then(|(replica, _)| replica.directory.as_deref()), "-")
    })
    .ranked(4)
    .about("directory id (KIP-853)"),
    Column::text("address", "LISTENER", 21, |cluster_state, row| {
        let replica = replica_of(cluster_state, row);
        Field::maybe_text(replica.and_then(|(replica, _)| replica.address.as_deref()), "-")
    })
    .growing()
    .ranked(3)
    .about("controller listener"),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum QuorumRole {
    Leader,
    Voter,
    Observer,
}

fn replica_of(cluster_state: &ClusterState, row: RowId) -> Option<(&QuorumReplica, QuorumRole)> {
    let quorum = cluster_state.known_quorum()?;
    let index = row.0 as usize;
    let voters = quorum.voters.len();
    let replica = quorum.voters.get(index).or_else(|| quorum.observers.get(index.checked_sub(voters)?))?;
    let part = match (index < voters, cluster_state.controller() == Some(replica.id)) {
        (true, true) => QuorumRole::Leader,
        (true, false) => QuorumRole::Voter,
        (false, _) => QuorumRole::Observer,
    };
    Some((replica, part))
}

/// Returns the age of a follower's request.
fn age(cluster_state: &ClusterState, row: RowId, of: fn(&QuorumReplica) -> Option<Time>) -> Field<'static> {
    let Some((replica, QuorumRole::Voter | QuorumRole::Observer)) = replica_of(cluster_state, row) else {
        return Field::Missing("-");
    };
    if cluster_state.is_quorum_lost() {
        return Field::Missing("?");
    }

    let Some((at, quorum)) = of(replica).zip(cluster_state.known_quorum()) else {
        return Field::Missing("?");
    };
    Field::Span(leader_now(cluster_state, quorum).since(at))
}

/// Returns the fault of the replica in a row, if it has one.
pub fn fault(cluster_state: &ClusterState, row: RowId) -> Option<&'static str> {
    let (replica, _) = replica_of(cluster_state, row)?;
    match state(cluster_state, row).0 {
        SILENT if cluster_state.is_broker_down(replica.id) => Some("down"),
        SILENT if cluster_state.is_quorum_lost() => Some("no answer"),
        SILENT => Some("no fetch"),
        BEHIND => Some("behind"),
        _ => None,
    }
}

/// Returns the state in the words of the screen.
fn label(cluster_state: &ClusterState, row: RowId) -> Option<String> {
    let (_, role) = replica_of(cluster_state, row)?;
    Some(match fault(cluster_state, row) {
        Some(fault) => format!("{fault} !"),
        None if role == QuorumRole::Leader => "up".to_owned(),
        None => state(cluster_state, row).0.to_owned(),
    })
}

fn state(cluster_state: &ClusterState, row: RowId) -> (&'static str, Tone) {
    let (Some((replica, part)), Some(quorum)) =
        (replica_of(cluster_state, row), cluster_state.known_quorum())
    else {
        return ("?", Tone::Dim);
    };

    let bad = if part == QuorumRole::Observer { Tone::Warn } else { Tone::Bad };
    if part == QuorumRole::Leader {
        return ("leads", Tone::Leader);
    }

    match replica_state(cluster_state, quorum, replica) {
        ReplicaState::Current => ("caught up", Tone::Good),
        ReplicaState::Behind => (BEHIND, Tone::Warn),
        ReplicaState::Silent => (SILENT, bad),
        ReplicaState::Unknown => ("?", Tone::Dim),
    }
}
