//! Derives the state and the causes of problems from two observations of a partition's replicas. Pure.
//!
//! The causes come from [`kr_client::health`]. This command adds facts that only it requests: throttles, the
//! controller, and a broker that all under-replicated partitions lack.

use std::time::Duration;

use kr_client::health::{self, BrokerState, Cause, Finding, MinIsr, ReplicaFacts, Replication};
use kr_wire::ids::NodeId;

use crate::commands::partition::observe::ReplicaRow;
use crate::commands::prelude::*;

/// Confidence in a conclusion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Confidence {
    /// The cluster itself reports it.
    Certain,
    /// It follows from what the cluster reports.
    Likely,
    /// Other causes are possible, too.
    Possible,
}

impl Confidence {
    /// Returns the name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Certain => "certain",
            Self::Likely => "likely",
            Self::Possible => "possible",
        }
    }
}

impl From<health::Confidence> for Confidence {
    fn from(confidence: health::Confidence) -> Self {
        match confidence {
            health::Confidence::Certain => Self::Certain,
            health::Confidence::Likely => Self::Likely,
            health::Confidence::Possible => Self::Possible,
        }
    }
}

/// A line of evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Evidence {
    /// Confidence in it.
    pub confidence: Confidence,
    /// The broker it is about; null when it is about the partition.
    pub broker: Option<i32>,
    /// Finding in a sentence.
    pub finding: String,
}

/// State of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// All replicas are in sync.
    Healthy,
    /// A reassignment is adding replicas, and none of the others is missing from the ISR.
    Reassigning,
    /// The ISR is complete, but a replica does not respond or replicate and has not been removed from it yet.
    Unconfirmed,
    /// Replicas are missing from the ISR.
    UnderReplicated,
    /// Fewer replicas are in sync than min.insync.replicas.
    UnderMinIsr,
    /// There is no leader.
    Leaderless,
}

impl State {
    /// Returns the name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Reassigning => "being reassigned",
            Self::Unconfirmed => "unconfirmed",
            Self::UnderReplicated => "under-replicated",
            Self::UnderMinIsr => "under min ISR",
            Self::Leaderless => "leaderless",
        }
    }

    /// Returns the style of the name in a table.
    pub fn style(self) -> TextStyle {
        match self {
            Self::Healthy | Self::Reassigning => TextStyle::Good,
            Self::Unconfirmed | Self::UnderReplicated => TextStyle::Warning,
            Self::UnderMinIsr | Self::Leaderless => TextStyle::Bad,
        }
    }
}

/// Two observations of a replica.
#[derive(Clone, Debug, Default)]
pub struct ReplicaObservations {
    /// Second observation.
    pub now: ReplicaRow,
    /// Log end offset in the first observation.
    pub end_before: Option<i64>,
    /// Throttle of the replica as a follower, in bytes per second.
    pub throttle: Option<u64>,
}

impl ReplicaObservations {
    fn gained(&self) -> Option<i64> {
        Some(self.now.end_offset? - self.end_before?)
    }

    fn broker(&self) -> BrokerState {
        match (&self.now.trouble, self.now.fenced) {
            (_, Some(true)) => BrokerState::Fenced,
            _ if self.now.alive => BrokerState::Up,
            (Some(trouble), _) => BrokerState::Silent(trouble.clone()),
            (None, _) => BrokerState::Missing,
        }
    }
}

/// Data from which the causes are derived.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// Replicas, preferred leader first.
    pub replicas: Vec<ReplicaObservations>,
    /// Time between the two observations.
    pub between: Duration,
    /// `min.insync.replicas`.
    pub min_isr: Option<MinIsr>,
    /// `unclean.leader.election.enable`.
    pub unclean_allowed: Option<bool>,
    /// Eligible leader replicas (KIP-966).
    pub eligible: Vec<NodeId>,
    /// Replicas that a reassignment is adding.
    pub adding: Vec<NodeId>,
    /// Number of under-replicated partitions in the cluster.
    pub sick: usize,
    /// Brokers that are missing from the ISR of all these partitions.
    pub common: Vec<i32>,
    /// True if the controller responds; `None` if it was not asked.
    pub has_controller: Option<bool>,
}

impl Facts {
    fn leader(&self) -> Option<&ReplicaObservations> {
        self.replicas.iter().find(|replica| replica.now.leader)
    }

    /// Returns the ids of the matching replicas.
    fn ids(&self, is_wanted: impl Fn(&ReplicaObservations) -> bool) -> Vec<NodeId> {
        self.replicas.iter().filter(|replica| is_wanted(replica)).map(|r| NodeId(r.now.broker)).collect()
    }

    /// Returns the state of the partition.
    pub fn state(&self) -> State {
        let (replicas, isr) = (self.ids(|_| true), self.ids(|replica| replica.now.in_sync));
        let replication = self.replication(&replicas, &isr);
        if replication.leader.is_none() {
            State::Leaderless
        } else if replication.is_under_min(self.min_isr) == Some(true) {
            State::UnderMinIsr
        } else if replication.is_under_replicated() {
            State::UnderReplicated
        } else if self.replicas.iter().any(|replica| replica.now.in_sync && is_stalled(replica)) {
            State::Unconfirmed
        } else if isr.len() < replicas.len() {
            State::Reassigning
        } else {
            State::Healthy
        }
    }

    fn replication<'a>(&'a self, replicas: &'a [NodeId], isr: &'a [NodeId]) -> Replication<'a> {
        let leader = self.leader().map(|leader| NodeId(leader.now.broker));
        Replication { leader, replicas, isr, adding: &self.adding }
    }

    /// Returns the facts about the replica on a broker.
    fn replica(&self, id: NodeId) -> ReplicaFacts {
        let Some(replica) = self.replicas.iter().find(|replica| replica.now.broker == id.0) else {
            return ReplicaFacts { broker: BrokerState::Missing, ..ReplicaFacts::default() };
        };
        let seconds = self.between.as_secs_f64().max(0.001);
        let of_leader = self.leader().and_then(ReplicaObservations::gained).unwrap_or(0);
        ReplicaFacts {
            broker: replica.broker(),
            failure: replica.now.trouble.clone(),
            behind: replica.now.behind,
            gain: replica.gained().map(|gained| (gained - of_leader) as f64 / seconds),
            is_copying: replica.gained() > Some(0),
            throttle: replica.throttle,
        }
    }

    /// Returns the causes of the state, including those of replicas in the ISR that do not fetch.
    pub fn findings(&self) -> Vec<Finding> {
        let (replicas, isr) = (self.ids(|_| true), self.ids(|replica| replica.now.in_sync));
        let replication = self.replication(&replicas, &isr);
        let mut findings = health::diagnose(replication, &self.eligible, |id| self.replica(id));
        for id in self.ids(|replica| replica.now.in_sync && is_stalled(replica)) {
            if findings.iter().any(|finding| finding.broker == Some(id)) {
                continue;
            }
            findings.push(Finding { broker: Some(id), cause: Cause::of(&self.replica(id)) });
        }
        findings
    }

    /// Returns the causes and other relevant facts, most certain first.
    pub fn evidence(&self) -> Vec<Evidence> {
        let mut lines: Vec<Evidence> = self.findings().iter().map(Evidence::of).collect();
        let mut add = |confidence, broker: Option<NodeId>, finding: String| {
            lines.push(Evidence { confidence, broker: broker.map(|id| id.0), finding });
        };
        match self.state() {
            State::Healthy => {
                add(Confidence::Certain, None, format!("all {} replicas are in sync", self.replicas.len()));
            }
            State::Unconfirmed => {
                let finding = "the ISR still has all replicas: acks=all waits for them".to_owned();
                add(Confidence::Likely, None, finding);
            }
            State::Leaderless => {
                for finding in self.findings().iter().filter(|finding| finding.broker.is_none()) {
                    add(Confidence::Likely, None, finding.next());
                }
                if self.unclean_allowed == Some(false) {
                    let finding = "only if none of them can return: elect an unclean leader, which can lose \
                                   records (unclean.leader.election.enable is false)";
                    add(Confidence::Likely, None, finding.to_owned());
                }
            }
            State::Reassigning | State::UnderReplicated | State::UnderMinIsr => {}
        }
        for id in self.ids(|replica| !replica.now.in_sync) {
            if self.adding.contains(&id) {
                let finding = format!("a reassignment is adding a replica on broker {id}");
                add(Confidence::Certain, Some(id), finding);
            }
        }
        if self.has_controller == Some(false) {
            let finding = "no controller answers: ISR and leaders stay as they are; see `kr quorum status`";
            add(Confidence::Certain, None, finding.to_owned());
        }
        if self.sick > 1 {
            for broker in &self.common {
                let finding = format!(
                    "broker {broker} is missing from the ISR of all {} under-replicated partitions",
                    self.sick
                );
                add(Confidence::Certain, Some(NodeId(*broker)), finding);
            }
        }
        lines.sort_by_key(|line| line.confidence);
        lines
    }
}

/// Returns true if a replica does not respond, or lacks records and has copied none between the two observations.
fn is_stalled(replica: &ReplicaObservations) -> bool {
    !replica.now.alive || replica.now.behind > Some(0) && replica.gained() == Some(0)
}

impl Evidence {
    fn of(finding: &Finding) -> Self {
        Self {
            confidence: finding.confidence().into(),
            broker: finding.broker.map(|id| id.0),
            finding: finding.describe(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a leader and a follower with their log end offsets in both observations.
    fn facts(leader: (i64, i64), follower: (i64, i64)) -> Facts {
        let replica = |broker, (before, now): (i64, i64), is_leader: bool| ReplicaObservations {
            now: ReplicaRow {
                broker,
                leader: is_leader,
                in_sync: is_leader,
                alive: true,
                end_offset: Some(now),
                behind: Some(leader.1 - now),
                ..ReplicaRow::default()
            },
            end_before: Some(before),
            throttle: None,
        };
        Facts {
            replicas: vec![replica(1, leader, true), replica(2, follower, false)],
            between: Duration::from_secs(2),
            ..Facts::default()
        }
    }

    fn findings(facts: &Facts) -> Vec<String> {
        let line = |line: Evidence| format!("{}: {}", line.confidence.name(), line.finding);
        facts.evidence().into_iter().map(line).collect()
    }

    #[test]
    fn dead_broker_is_the_first_cause() {
        let mut facts = facts((10, 10), (5, 5));
        facts.replicas[1].now.alive = false;
        assert_eq!(findings(&facts), ["certain: broker 2 is not part of the cluster: it is down or cut off"]);
        facts.replicas[1].now.fenced = Some(true);
        assert_eq!(
            findings(&facts),
            ["certain: broker 2 is fenced: it is registered but sends no heartbeats"]
        );
    }

    #[test]
    fn catching_up_falling_behind_and_stuck_are_distinguished() {
        let catching = findings(&facts((100, 110), (50, 80)));
        assert_eq!(
            catching,
            ["certain: broker 2 is 30 records behind and catching up: in sync in about 3 s"]
        );
        let falling = findings(&facts((100, 200), (50, 60)));
        let slow = "certain: broker 2 is 140 records behind and copies more slowly than producers write";
        assert_eq!(falling, [slow]);
        let stuck = findings(&facts((100, 110), (50, 50)));
        assert_eq!(stuck, ["certain: broker 2 is 60 records behind and does not fetch this partition"]);
        let there = findings(&facts((100, 110), (110, 110)));
        let joins = "likely: broker 2 has caught up: the leader adds it to the ISR with its next fetch";
        assert_eq!(there, [joins]);
    }

    #[test]
    fn throttle_is_more_likely_than_a_failed_fetcher() {
        let mut facts = facts((100, 110), (50, 50));
        facts.replicas[1].throttle = Some(1 << 20);
        let lines = findings(&facts);
        let held =
            "likely: broker 2 is 60 records behind: a replication throttle of 1.00 MiB/s holds it back";
        assert_eq!(lines, [held]);
    }

    #[test]
    fn offline_partition_lists_the_required_replicas() {
        let mut facts = facts((0, 0), (0, 0));
        facts.replicas[0].now = ReplicaRow { broker: 1, in_sync: true, ..ReplicaRow::default() };
        facts.unclean_allowed = Some(false);
        assert_eq!(facts.state(), State::Leaderless);
        let lines = findings(&facts);
        let down = "certain: no replica that can lead is available (1); when one returns, no data is lost";
        assert_eq!(lines[0], down);
        assert!(lines.iter().any(|line| line == "likely: start broker 1"), "{lines:?}");
        assert!(lines.iter().any(|line| line.contains("elect an unclean leader")), "{lines:?}");
        facts.replicas[0].now.in_sync = false;
        facts.eligible = vec![NodeId(2)];
        assert!(findings(&facts)[0].contains("broker 2 can lead without data loss"));
    }

    #[test]
    fn broker_missing_in_all_unhealthy_partitions_is_named() {
        let mut facts = facts((10, 10), (10, 10));
        (facts.sick, facts.common) = (12, vec![2]);
        assert!(
            findings(&facts)[0]
                .contains("broker 2 is missing from the ISR of all 12 under-replicated partitions")
        );
    }

    #[test]
    fn healthy_partition_has_no_causes() {
        let mut facts = facts((10, 10), (10, 10));
        facts.replicas[1].now.in_sync = true;
        assert_eq!(facts.state(), State::Healthy);
        assert_eq!(findings(&facts), ["certain: all 2 replicas are in sync"]);
        facts.min_isr = Some(MinIsr { configured: 3, is_capped: false });
        assert_eq!(facts.state(), State::UnderMinIsr);
    }

    /// Without a controller, the ISR does not change when a broker fails.
    #[test]
    fn complete_isr_does_not_prove_health() {
        let mut dead = facts((10, 10), (10, 10));
        dead.replicas[1].now.in_sync = true;
        dead.replicas[1].now.alive = false;
        dead.has_controller = Some(false);
        assert_eq!(dead.state(), State::Unconfirmed);
        assert!(findings(&dead).iter().any(|line| line.contains("no controller answers")));
        let mut stuck = facts((60, 60), (10, 10));
        stuck.replicas[1].now.in_sync = true;
        assert_eq!(stuck.state(), State::Unconfirmed);
        assert!(
            findings(&stuck)[0].contains("50 records behind and does not fetch"),
            "{:?}",
            findings(&stuck)
        );
    }
}
