//! Table of the quorum's replicas. A row is the index of the replica: voters come first, then observers.

use kr_client::health::{ReplicaProgress, ReplicaState, SILENT_AFTER};

use crate::event::EventTime;
use crate::snapshot::{Quorum, QuorumReplica, Time};
use crate::theme::Tone;

use super::cluster_state::ClusterState;
use super::measure::Measure;
use super::table::{Column, Entity, Field, RowId, Table};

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
    .about("LEADER is the active controller"),
    Column::number("id", "ID", 5, |cluster_state, row| {
        Field::maybe(replica_of(cluster_state, row).map(|(r, _)| r.id.0.into()), "-")
    })
    .about("node.id"),
    Column::number("end", "LOG-END", 9, |cluster_state, row| {
        Field::maybe(
            replica_of(cluster_state, row).and_then(|(replica, _)| replica.end).map(|end| end.0),
            "?",
        )
    })
    .ranked(1)
    .about("log end offset known to the leader"),
    Column::number("lag", "LAG", 8, |cluster_state, row| {
        let quorum = cluster_state.known_quorum();
        let lag = replica_of(cluster_state, row)
            .zip(quorum)
            .and_then(|((replica, _), quorum)| lag(quorum, replica));
        Field::maybe(lag, "?")
    })
    .toned(|cluster_state, row| state(cluster_state, row).1)
    .about("records behind the leader's log end"),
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
        .about("caught up, behind, or silent: no fetch for longer than two seconds"),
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
    let part = match (index < voters, quorum.leader == Some(replica.id)) {
        (true, true) => QuorumRole::Leader,
        (true, false) => QuorumRole::Voter,
        (false, _) => QuorumRole::Observer,
    };
    Some((replica, part))
}

/// Returns the number of records that a replica lacks.
pub fn lag(quorum: &Quorum, replica: &QuorumReplica) -> Option<i64> {
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader)?;
    Some((leader.end? - replica.end?).max(0))
}

/// Returns the leader's clock at the time of the response. The leader reports its own last fetch as the current time.
/// The local clock may differ, so it is only used if that is missing.
fn leader_now(cluster_state: &ClusterState, quorum: &Quorum) -> Time {
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
    let as_of = cluster_state.quorum.as_ref().map_or(cluster_state.now, |seen| seen.as_of);
    leader.and_then(|leader| leader.last_fetch).unwrap_or(as_of)
}

/// Returns the age of a follower's request.
fn age(cluster_state: &ClusterState, row: RowId, of: fn(&QuorumReplica) -> Option<Time>) -> Field<'static> {
    let Some((replica, QuorumRole::Voter | QuorumRole::Observer)) = replica_of(cluster_state, row) else {
        return Field::Missing("-");
    };
    let Some((at, quorum)) = of(replica).zip(cluster_state.known_quorum()) else {
        return Field::Missing("?");
    };
    Field::Span(leader_now(cluster_state, quorum).since(at))
}

/// Returns the facts that determine the state of a replica.
fn progress(cluster_state: &ClusterState, quorum: &Quorum, replica: &QuorumReplica) -> ReplicaProgress {
    let now = leader_now(cluster_state, quorum);
    let age = |at: Option<Time>| at.map(|at| now.since(at));
    ReplicaProgress {
        lag: lag(quorum, replica),
        fetch_age: age(replica.last_fetch),
        caught_up_age: age(replica.last_caught_up),
        is_leader_new: is_new_leader(cluster_state, now),
    }
}

/// Returns true if the leader was elected so recently that not all voters can have fetched from it.
fn is_new_leader(cluster_state: &ClusterState, now: Time) -> bool {
    let as_of = cluster_state.quorum.as_ref().map_or(cluster_state.now, |seen| seen.as_of);
    cluster_state.terms.front().is_some_and(|term| match term.since {
        // Time by the controller's clock.
        EventTime::At(since) => now.since(since) <= SILENT_AFTER,
        // It was already the leader at the first poll.
        EventTime::Between(from, _) if from.0 <= 0 => false,
        EventTime::Between(_, since) => as_of.since(since) <= SILENT_AFTER,
    })
}

/// Returns true if a replica keeps up with the leader. While the quorum does not respond, voters whose brokers do not
/// respond either count as failed.
pub fn is_current(cluster_state: &ClusterState, quorum: &Quorum, replica: &QuorumReplica) -> bool {
    if cluster_state.is_quorum_lost() && cluster_state.is_silent(replica.id) {
        return false;
    }
    quorum.leader == Some(replica.id) || progress(cluster_state, quorum, replica).keeps_up()
}

fn state(cluster_state: &ClusterState, row: RowId) -> (&'static str, Tone) {
    let (Some((replica, part)), Some(quorum)) =
        (replica_of(cluster_state, row), cluster_state.known_quorum())
    else {
        return ("?", Tone::Dim);
    };
    let bad = if part == QuorumRole::Observer { Tone::Warn } else { Tone::Bad };
    // The last response does not describe the current state.
    if cluster_state.is_quorum_lost() {
        return if cluster_state.is_silent(replica.id) { ("SILENT !", bad) } else { ("?", Tone::Dim) };
    }
    if part == QuorumRole::Leader {
        return ("leads", Tone::Leader);
    }
    match progress(cluster_state, quorum, replica).state() {
        ReplicaState::Current => ("caught up", Tone::Good),
        ReplicaState::Behind => ("BEHIND !", Tone::Warn),
        ReplicaState::Silent => ("SILENT !", bad),
        ReplicaState::Unknown => ("?", Tone::Dim),
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

    use super::*;
    use crate::snapshot::{Observation, ObservedValue, Source};

    /// Id, log end offset, last fetch and last caught-up time of a voter. The first voter is the leader.
    type Voter = (i32, Option<i64>, Option<i64>, Option<i64>);

    fn cluster_state(as_of: i64, voters: &[Voter]) -> ClusterState {
        let replica = |(id, end, fetch, caught_up): &Voter| QuorumReplica {
            id: NodeId(*id),
            directory: None,
            end: end.map(Offset),
            last_fetch: fetch.map(Time),
            last_caught_up: caught_up.map(Time),
            address: None,
        };
        let quorum = Quorum {
            leader: Some(NodeId(voters[0].0)),
            epoch: Some(LeaderEpoch(3)),
            high_watermark: None,
            voters: voters.iter().map(replica).collect(),
            observers: Vec::new(),
        };
        let mut cluster_state = ClusterState { now: Time(as_of), ..ClusterState::default() };
        cluster_state.observe(Observation::Quorum(ObservedValue::new(
            Ok(quorum),
            Time(as_of),
            Source::Quorum,
        )));
        cluster_state
    }

    fn current(cluster_state: &ClusterState) -> Vec<i32> {
        let quorum = cluster_state.known_quorum().unwrap();
        let current = quorum.voters.iter().filter(|voter| is_current(cluster_state, quorum, voter));
        current.map(|voter| voter.id.0).collect()
    }

    /// The clocks of the leader and of this machine may differ.
    #[test]
    fn state_does_not_depend_on_clock_difference() {
        let voters =
            |now| [(1, Some(90), Some(now), Some(now)), (2, Some(90), Some(now - 400), Some(now - 400))];
        for now in [1_000, 3_600_000, 7_200_000] {
            assert_eq!(current(&cluster_state(3_600_000, &voters(now))), [1, 2], "{now}");
        }
    }

    #[test]
    fn recently_caught_up_voter_keeps_up_at_any_lag() {
        let voters =
            |caught_up| [(1, Some(900), Some(9_000), None), (2, Some(300), Some(8_990), Some(caught_up))];
        assert_eq!(current(&cluster_state(9_000, &voters(8_500))), [1, 2]);
        assert_eq!(current(&cluster_state(9_000, &voters(2_000))), [1]);
    }

    #[test]
    fn voters_that_have_not_fetched_from_a_new_leader_keep_up() {
        let voters = |now| [(1, Some(900), Some(now), None), (2, None, None, None)];
        let mut cluster_state = cluster_state(9_000, &voters(9_000));
        assert_eq!(current(&cluster_state), [1], "it was already the leader at the first poll");
        cluster_state.terms[0].since = EventTime::Between(Time(8_000), Time(9_000));
        assert_eq!(current(&cluster_state), [1, 2]);
        let mut later = cluster_state.quorum.clone().unwrap();
        later.as_of = Time(12_000);
        later.value.as_mut().unwrap().voters[0].last_fetch = Some(Time(12_000));
        cluster_state.observe(Observation::Quorum(later));
        assert_eq!(current(&cluster_state), [1]);
    }
}
