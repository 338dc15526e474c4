//! Replication of the metadata log: the lag and the progress of voters, observers and brokers.

use kr_health::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER, VoterEvidence};
use kr_wire::ids::NodeId;

use super::ClusterState;
use super::history::fence_of;
use crate::event::EventTime;
use crate::snapshot::{Quorum, QuorumReplica, Time};

/// Returns the number of records that a replica lacks.
pub fn lag(quorum: &Quorum, replica: &QuorumReplica) -> Option<i64> {
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader)?;
    Some((leader.end? - replica.end?).max(0))
}

/// Returns the leader's clock at the time of the response. The leader reports its own last fetch as the current time.
/// The local clock may differ, so it is only used if that is missing.
pub fn leader_now(cluster_state: &ClusterState, quorum: &Quorum) -> Time {
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
    let as_of = cluster_state.quorum.as_ref().map_or(cluster_state.now, |seen| seen.as_of);
    leader.and_then(|leader| leader.last_fetch).unwrap_or(as_of)
}

/// Returns the facts that determine the state of a replica.
pub fn progress(cluster_state: &ClusterState, quorum: &Quorum, replica: &QuorumReplica) -> ReplicaProgress {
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
pub(super) fn is_new_leader(cluster_state: &ClusterState, now: Time) -> bool {
    let as_of = cluster_state.quorum.as_ref().map_or(cluster_state.now, |seen| seen.as_of);
    cluster_state.terms.front().filter(|term| term.leader.is_some()).is_some_and(|term| match term.since {
        // Time by the controller's clock.
        EventTime::At(since) => now.since(since) <= SILENT_AFTER,
        // It was already the leader at the first poll.
        EventTime::Between(from, _) if from.0 <= 0 => false,
        EventTime::Between(_, since) => as_of.since(since) <= SILENT_AFTER,
    })
}

/// Returns true if the broker of a node shows a failure that the quorum has not reported yet, or can no longer report.
fn has_failed(cluster_state: &ClusterState, quorum: &Quorum, replica: &QuorumReplica) -> bool {
    if cluster_state.is_quorum_lost() && cluster_state.is_silent(replica.id) {
        return true;
    }
    if quorum.leader == Some(replica.id)
        || cluster_state.broker(replica.id).is_none_or(|broker| !broker.is_fenced)
    {
        return false;
    }

    // Only the metadata log has the time of a fencing by the same clock as that of a fetch.
    match (replica.last_fetch, fence_of(cluster_state, replica.id).map(|fence| fence.when)) {
        (Some(fetched), Some(EventTime::At(fenced))) => fetched < fenced,
        _ => replica.end.is_none(),
    }
}

/// Returns the state of a voter or an observer.
pub fn replica_state(cluster_state: &ClusterState, quorum: &Quorum, replica: &QuorumReplica) -> ReplicaState {
    if has_failed(cluster_state, quorum, replica) {
        ReplicaState::Silent
    } else if cluster_state.is_quorum_lost() {
        ReplicaState::Unknown
    } else {
        progress(cluster_state, quorum, replica).state()
    }
}

/// Returns the fault tolerance of the quorum.
pub(crate) fn fault_tolerance(cluster_state: &ClusterState, quorum: &Quorum) -> FaultTolerance {
    let failed = quorum.voters.iter().filter(|voter| has_failed(cluster_state, quorum, voter));
    let evidence = VoterEvidence {
        is_leader_new: is_new_leader(cluster_state, leader_now(cluster_state, quorum)),
        failed: failed.map(|voter| voter.id).collect(),
    };
    FaultTolerance::from_evidence(&quorum.status(), &evidence)
}

/// Returns true if a voter counts towards the majority.
pub fn is_current(cluster_state: &ClusterState, quorum: &Quorum, voter: &QuorumReplica) -> bool {
    !fault_tolerance(cluster_state, quorum).lost.contains(&voter.id)
}

/// Returns the number of committed metadata records that a broker has not applied yet.
pub fn metadata_lag(cluster_state: &ClusterState, id: NodeId) -> Option<i64> {
    let mark = cluster_state.known_quorum()?.high_watermark?;
    let pulse = cluster_state.pulses.get(&id)?;
    // An old offset would look like a growing lag.
    if cluster_state.pulse_age(id).is_some() {
        return None;
    }

    let applied = pulse.value.applied.as_ref().ok()?;
    // The broker reports the last applied offset, the high watermark is the first uncommitted one. A broker can be
    // ahead, because the two values were requested at different times.
    Some(mark.0.saturating_sub(applied.0).saturating_sub(1).max(0))
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{LeaderEpoch, Offset};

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
