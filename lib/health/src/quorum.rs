//! Fault tolerance of the metadata quorum: healthy voters, and the number of further failures that it tolerates.

use std::time::Duration;

use kr_wire::ids::NodeId;

use kr_client::admin::{QuorumReplica, QuorumStatus};

/// Time without a fetch after which a replica counts as silent, as in Kafka (`controller.quorum.fetch.timeout.ms`).
/// Replicas fetch twice a second even if nothing changes.
pub const SILENT_AFTER: Duration = Duration::from_secs(2);

/// Longest time for which the leader holds a fetch (`KafkaRaftClient.MAX_FETCH_WAIT_MS`). Completing it can update the time
/// of the last fetch, even if the voter has stopped meanwhile.
const FETCH_WAIT_MS: i64 = 500;

/// Number of records that a healthy replica may lack at any moment.
const TOLERATED_LAG: i64 = 5;

/// Facts that the leader reports about a replica. Ages are measured by the leader's clock.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplicaProgress {
    /// Number of records behind the leader.
    pub lag: Option<i64>,
    /// Time since its last fetch; absent before Kafka 3.3.
    pub fetch_age: Option<Duration>,
    /// Time since it last had all records of the leader.
    pub caught_up_age: Option<Duration>,
    /// True if the leader was elected so recently that not every replica can have sent a fetch.
    pub is_leader_new: bool,
}

/// State of a replica of the metadata log as reported by the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaState {
    /// It has all records, or had them a moment ago.
    Current,
    /// It fetches but lacks records.
    Behind,
    /// It does not fetch.
    Silent,
    /// It has not fetched from the new leader yet.
    Unknown,
}

impl ReplicaProgress {
    /// Returns the facts from which the health of a replica is determined.
    pub fn of(quorum: &QuorumStatus, replica: &QuorumReplica) -> Self {
        let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
        let now = leader.and_then(|leader| leader.last_fetch_ms);
        let age = |then: Option<i64>| {
            let ms = u64::try_from((now? - then?).max(0)).ok()?;
            Some(Duration::from_millis(ms))
        };
        let lag = leader.and_then(|leader| leader.log_end_offset).zip(replica.log_end_offset);
        Self {
            lag: lag.map(|(end, own)| (end - own).max(0)),
            fetch_age: age(replica.last_fetch_ms),
            caught_up_age: age(replica.last_caught_up_ms),
            is_leader_new: false,
        }
    }

    /// Returns the state of the replica.
    pub fn state(self) -> ReplicaState {
        let is_recent = |age: Option<Duration>| age.is_some_and(|age| age <= SILENT_AFTER);
        match (self.fetch_age, self.lag) {
            (Some(age), _) if age > SILENT_AFTER => ReplicaState::Silent,
            (_, Some(lag)) if lag <= TOLERATED_LAG || is_recent(self.caught_up_age) => ReplicaState::Current,
            (_, Some(_)) => ReplicaState::Behind,
            (_, None) if self.is_leader_new => ReplicaState::Unknown,
            (_, None) => ReplicaState::Silent,
        }
    }

    /// Returns true if the replica counts towards the majority.
    pub fn keeps_up(self) -> bool {
        matches!(self.state(), ReplicaState::Current | ReplicaState::Unknown)
    }
}

/// Observations about the voters that the quorum's last response does not contain.
#[derive(Clone, Debug, Default)]
pub struct VoterEvidence {
    /// True if the leader was elected so recently that not every voter can have sent a fetch.
    pub is_leader_new: bool,
    /// Voters that are known to have failed.
    pub failed: Vec<NodeId>,
}

/// Fault tolerance of a quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultTolerance {
    /// Number of voters.
    pub voters: usize,
    /// Voters that are silent or behind the leader.
    pub lost: Vec<NodeId>,
}

impl FaultTolerance {
    /// Returns the fault tolerance of the quorum, with all voters or without one of them.
    pub fn of(quorum: &QuorumStatus, without: Option<NodeId>) -> Self {
        let mut margin = Self::from_evidence(quorum, &VoterEvidence::default());
        margin.voters -= quorum.voters.iter().filter(|voter| Some(voter.id) == without).count();
        margin.lost.retain(|id| Some(*id) != without);
        margin
    }

    /// Returns the fault tolerance according to the quorum's response and other observations.
    pub fn from_evidence(quorum: &QuorumStatus, evidence: &VoterEvidence) -> Self {
        let lost = quorum.voters.iter().filter(|voter| {
            let progress = ReplicaProgress {
                is_leader_new: evidence.is_leader_new,
                ..ReplicaProgress::of(quorum, voter)
            };
            let keeps_up = Some(voter.id) == quorum.leader || progress.keeps_up();
            !keeps_up || evidence.failed.contains(&voter.id)
        });
        Self { voters: quorum.voters.len(), lost: lost.map(|voter| voter.id).collect() }
    }

    /// Returns true if each voter that counts as healthy in `later` has sent a fetch after `earlier`. A voter that has just
    /// stopped counts as healthy until it has been silent for [`SILENT_AFTER`].
    pub fn is_confirmed(earlier: &QuorumStatus, later: &QuorumStatus, without: Option<NodeId>) -> bool {
        // Without times, a later response would tell no more.
        let Some(began) = earlier.voters.iter().filter_map(|voter| voter.last_fetch_ms).max() else {
            return true;
        };
        let lost = Self::of(later, None).lost;
        let mut followers =
            later.voters.iter().filter(|voter| ![later.leader, without].contains(&Some(voter.id)));
        followers.all(|voter| {
            lost.contains(&voter.id) || voter.last_fetch_ms > Some(began.saturating_add(FETCH_WAIT_MS))
        })
    }

    /// Returns the number of healthy voters, including the leader.
    pub fn current(&self) -> usize {
        self.voters - self.lost.len()
    }

    /// Returns the number of voters that form a majority.
    pub fn majority(&self) -> usize {
        self.voters / 2 + 1
    }

    /// Returns the number of further voters that can fail, or `None` if there is no majority now.
    pub fn can_fail(&self) -> Option<usize> {
        self.current().checked_sub(self.majority())
    }

    /// Describes the fault tolerance.
    pub fn describe(&self) -> String {
        match self.can_fail() {
            None => "no majority".to_owned(),
            Some(0) if self.voters == 1 => "no other controller can take over".to_owned(),
            Some(0) => "one more failure stops the quorum".to_owned(),
            Some(1) => "tolerates one more failure".to_owned(),
            Some(count) => format!("tolerates {count} more failures"),
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Offset;

    use super::*;

    fn state(lag: Option<i64>, fetch_age: Option<u64>, caught_up_age: Option<u64>) -> ReplicaState {
        let age = |ms: Option<u64>| ms.map(Duration::from_millis);
        let (fetch_age, caught_up_age) = (age(fetch_age), age(caught_up_age));
        ReplicaProgress { lag, fetch_age, caught_up_age, is_leader_new: false }.state()
    }

    #[test]
    fn replica_that_fetches_and_lacks_few_records_is_healthy() {
        assert_eq!(state(Some(3), Some(400), None), ReplicaState::Current);
        assert_eq!(state(Some(600), Some(400), Some(500)), ReplicaState::Current);
        assert_eq!(state(Some(600), Some(400), Some(7_000)), ReplicaState::Behind);
        assert_eq!(state(Some(0), Some(7_000), Some(7_000)), ReplicaState::Silent);
        assert_eq!(
            state(Some(0), None, None),
            ReplicaState::Current,
            "clusters older than 3.3 report no times"
        );
        assert_eq!(state(None, None, None), ReplicaState::Silent);
    }

    #[test]
    fn margin_is_the_number_of_tolerated_failures() {
        let margin = |voters, lost: &[i32]| {
            let margin = FaultTolerance { voters, lost: lost.iter().copied().map(NodeId).collect() };
            (margin.can_fail(), margin.describe())
        };
        assert_eq!(margin(5, &[]), (Some(2), "tolerates 2 more failures".to_owned()));
        assert_eq!(margin(3, &[]), (Some(1), "tolerates one more failure".to_owned()));
        assert_eq!(margin(3, &[2]), (Some(0), "one more failure stops the quorum".to_owned()));
        assert_eq!(margin(3, &[2, 3]), (None, "no majority".to_owned()));
        assert_eq!(margin(1, &[]), (Some(0), "no other controller can take over".to_owned()));
    }

    /// Returns a quorum whose voters sent their last fetch this many seconds ago. The first one is the leader.
    fn quorum(ages: &[i64]) -> QuorumStatus {
        let voter = |(id, age): (i32, &i64)| QuorumReplica {
            id: NodeId(id),
            directory: None,
            log_end_offset: Some(Offset(9)),
            last_fetch_ms: Some(1_000_000 - age * 1000),
            last_caught_up_ms: None,
        };
        QuorumStatus {
            leader: Some(NodeId(1)),
            leader_epoch: None,
            high_watermark: None,
            voters: (1..).zip(ages).map(voter).collect(),
            observers: Vec::new(),
            nodes: Vec::new(),
        }
    }

    #[test]
    fn two_voters_cannot_lose_one() {
        let quorum = quorum(&[0, 0, 0]);
        assert_eq!(FaultTolerance::of(&quorum, None).can_fail(), Some(1));
        let left = FaultTolerance::of(&quorum, Some(NodeId(3)));
        assert_eq!((left.voters, left.majority(), left.can_fail()), (2, 2, Some(0)));
    }

    #[test]
    fn voter_is_confirmed_by_a_new_fetch_or_by_its_silence() {
        let is_confirmed = |ages: &[i64], without: Option<i32>| {
            FaultTolerance::is_confirmed(&quorum(&[0, 0, 0]), &quorum(ages), without.map(NodeId))
        };
        assert!(is_confirmed(&[-1, -1, -1], None));
        assert!(!is_confirmed(&[-1, -1, 0], None));
        assert!(is_confirmed(&[-1, -1, 0], Some(3)));
        assert!(is_confirmed(&[-3, -3, 0], None));
    }

    #[test]
    fn silent_voter_does_not_count() {
        let quorum = quorum(&[0, 0, 60]);
        assert_eq!(FaultTolerance::of(&quorum, None).lost, [NodeId(3)]);
        assert_eq!(FaultTolerance::of(&quorum, None).can_fail(), Some(0));
        assert_eq!(FaultTolerance::of(&quorum, Some(NodeId(2))).can_fail(), None);
        assert_eq!(FaultTolerance::of(&quorum, Some(NodeId(3))).can_fail(), Some(0));
    }
}
