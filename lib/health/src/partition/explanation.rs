//! Derives the state and the causes of problems from two observations of a partition's replicas. Pure.

use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::{LeaderEpoch, NodeId};
use schemars::JsonSchema;
use serde::Serialize;

use super::{BrokerState, Confidence, Health, MinIsr, PartitionFinding, Reason, ReplicaFacts, Replication};
use crate::cause::Cause;
use crate::kind::{CauseKind, Family};
use crate::transaction::BlockingTransaction;

/// Observed state of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReplicaRow {
    /// The broker that holds it.
    pub broker: i32,
    /// True if it leads.
    pub leader: bool,
    /// True if it is in sync.
    pub in_sync: bool,
    /// True if its broker is part of the cluster now and answers.
    pub alive: bool,
    /// True if its broker is registered but not in service; null if the cluster does not report it (before 4.0).
    pub fenced: Option<bool>,
    /// Log end offset of the replica; null if its broker did not report it.
    pub end_offset: Option<i64>,
    /// Records behind the leader; null if either log end offset is unknown.
    pub behind: Option<i64>,
    /// Size of its segments in bytes; null if its broker did not report it.
    pub bytes: Option<u64>,
    /// Log directory; null if its broker did not report it.
    pub directory: Option<String>,
    /// Problem of the broker: a failed directory or no answer.
    pub trouble: Option<String>,
    /// True if the broker itself reported the problem with the replica.
    #[serde(skip)]
    pub has_failed: bool,
    /// True if the metadata lists the replica as offline.
    #[serde(skip)]
    pub is_offline: bool,
    /// Leader epoch of its last record. It is only read while the partition has no leader.
    #[serde(skip)]
    pub last_epoch: Option<LeaderEpoch>,
}

impl ReplicaRow {
    /// Returns the state of its broker.
    pub fn broker_state(&self) -> BrokerState {
        // A broker that is neither alive nor in trouble was not asked, because the cluster does not list it as running.
        let is_fenced = self.fenced == Some(true);
        let is_listed = is_fenced || self.alive || self.trouble.is_some();
        BrokerState::from_listing(is_listed.then_some(is_fenced), Some(self.alive))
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
    /// The replicas are in sync, but a transaction that hangs or may hang blocks `read_committed` consumers.
    Blocked,
}

impl State {
    /// Returns the name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Reassigning => "being reassigned",
            Self::Unconfirmed => "unconfirmed",
            Self::UnderReplicated => "under-replicated",
            Self::UnderMinIsr => "below min ISR",
            Self::Leaderless => "leaderless",
            Self::Blocked => "blocked",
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
}

/// Data from which the causes are derived.
#[derive(Clone, Debug, Default)]
pub struct PartitionEvidence {
    /// Name of the partition.
    pub name: String,
    /// Replicas, preferred leader first.
    pub replicas: Vec<ReplicaObservations>,
    /// Time between the two observations.
    pub between: Duration,
    /// `min.insync.replicas`.
    pub min_isr: Option<MinIsr>,
    /// Eligible leader replicas (KIP-966), if they are known.
    pub eligible: Option<Vec<NodeId>>,
    /// Replicas that a reassignment is adding.
    pub adding: Vec<NodeId>,
    /// Replicas that it waits for.
    pub awaited: Vec<NodeId>,
    /// Causes in the cluster that concern the partition.
    pub causes: Vec<Arc<Cause>>,
    /// Transactions that hang or may hang in the partition.
    pub transactions: Vec<BlockingTransaction>,
    /// True if the reassignments could not be read.
    pub is_adding_unknown: bool,
}

impl PartitionEvidence {
    fn leader(&self) -> Option<&ReplicaObservations> {
        self.replicas.iter().find(|replica| replica.now.leader)
    }

    /// Returns the ids of the matching replicas.
    fn ids(&self, is_wanted: impl Fn(&ReplicaObservations) -> bool) -> Vec<NodeId> {
        self.replicas.iter().filter(|replica| is_wanted(replica)).map(|r| NodeId(r.now.broker)).collect()
    }

    /// Returns the state of the partition.
    pub fn state(&self) -> State {
        let replicas = self.ids(|_| true);
        let isr = self.ids(|replica| replica.now.in_sync);
        let replication = self.replication(&replicas, &isr);
        let has_stalled_replica =
            self.replicas.iter().any(|replica| replica.now.in_sync && self.is_stalled(replica));
        match Health::new(replication, self.min_isr, isr.len() < replicas.len()) {
            Health::Offline => State::Leaderless,
            Health::UnderMin => State::UnderMinIsr,
            Health::UnderReplicated => State::UnderReplicated,
            _ if has_stalled_replica => State::Unconfirmed,
            _ if !self.transactions.is_empty() => State::Blocked,
            Health::Reassigned => State::Reassigning,
            Health::NotPreferred | Health::Well => State::Healthy,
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
            broker: replica.now.broker_state(),
            failure: if replica.now.has_failed { replica.now.trouble.clone() } else { None },
            is_offline: replica.now.is_offline,
            behind: replica.now.behind,
            gain: replica.gained().map(|gained| (gained - of_leader) as f64 / seconds),
            is_copying: replica.gained() > Some(0),
            throttle: replica.throttle,
        }
    }

    /// Returns true if a replica does not respond, or still lacks records that the leader had in the first observation
    /// and has copied none since.
    fn is_stalled(&self, replica: &ReplicaObservations) -> bool {
        let of_leader = self.leader().and_then(|leader| leader.end_before);
        let is_silent = !replica.now.alive || replica.now.end_offset.is_none() && of_leader.is_some();
        is_silent || replica.gained() == Some(0) && replica.now.end_offset < of_leader
    }

    /// Returns the causes of the state, including those of replicas in the ISR that do not fetch.
    pub fn findings(&self) -> Vec<PartitionFinding> {
        let replicas = self.ids(|_| true);
        let isr = self.ids(|replica| replica.now.in_sync);
        let replication = self.replication(&replicas, &isr);
        let mut findings = super::findings(replication, self.eligible.as_deref(), |id| self.replica(id));

        for id in self.ids(|replica| replica.now.in_sync && self.is_stalled(replica)) {
            if findings.iter().any(|finding| finding.broker == Some(id)) {
                continue;
            }
            let cause = match Reason::of(&self.replica(id)) {
                Reason::Unknown => Reason::Broker(BrokerState::Silent(String::new())),
                cause => cause,
            };
            findings.push(PartitionFinding { broker: Some(id), cause });
        }
        findings
    }

    /// Returns the causes in the cluster, and then the facts about the partition, most certain first.
    pub fn evidence(&self) -> Vec<Evidence> {
        let mut lines: Vec<Evidence> = self.findings().iter().map(Evidence::of).collect();
        lines.extend(self.transactions.iter().map(|transaction| Evidence {
            confidence: transaction.confidence(),
            broker: None,
            finding: format!("{}; {}; {}", transaction.describe(), transaction.effect(), transaction.next()),
        }));

        lines.extend(self.evidence_of_state());

        for id in self.ids(|replica| !replica.now.in_sync) {
            if self.adding.contains(&id) {
                let finding = format!("a reassignment is adding a replica on broker {id}");
                lines.push(Evidence { confidence: Confidence::Certain, broker: Some(id.0), finding });
            }
        }
        if !self.awaited.is_empty() {
            let finding = PartitionFinding::of_reassignment(&self.awaited, |id| self.replica(id).broker);
            lines.push(Evidence::of(&finding));
        }

        lines.sort_by_key(|line| line.confidence);
        // Each transaction of the partition has a line of its own.
        let causes = self.causes.iter().filter(|cause| cause.kind != CauseKind::HangingTransaction);
        causes.map(|cause| Evidence::of_cause(cause)).chain(lines).collect()
    }

    /// Returns the lines that follow from the state of the partition as a whole.
    fn evidence_of_state(&self) -> Vec<Evidence> {
        let mut lines = Vec::new();
        let mut add =
            |confidence, finding: String| lines.push(Evidence { confidence, broker: None, finding });

        match self.state() {
            State::Healthy => {
                add(Confidence::Certain, format!("all {} replicas are in sync", self.replicas.len()))
            }
            State::Unconfirmed => {
                add(Confidence::Likely, "the ISR still has all replicas: acks=all waits for them".to_owned());
            }
            State::Leaderless => {
                // The finding without a broker is the one about the missing leader.
                for finding in self.findings().iter().filter(|finding| finding.broker.is_none()) {
                    add(Confidence::Likely, finding.next());
                    if let Some(advice) = finding.last_resort(&self.name) {
                        let rows: Vec<_> = self.replicas.iter().map(|replica| replica.now.clone()).collect();
                        add(Confidence::Certain, super::describe_survivors(&rows).unwrap_or_default());
                        add(Confidence::Likely, advice);
                    }
                }
            }
            State::UnderReplicated => {
                if self.min_isr.is_none() {
                    let finding = "min.insync.replicas is unknown: writes with acks=all may be refused";
                    add(Confidence::Possible, finding.to_owned());
                }
                if self.is_adding_unknown {
                    let finding = "reassignments are unknown: one may be adding the missing replicas";
                    add(Confidence::Possible, finding.to_owned());
                }
            }
            State::Reassigning | State::UnderMinIsr | State::Blocked => {}
        }
        lines
    }
}

impl Evidence {
    fn of_cause(cause: &Cause) -> Self {
        let is_inferred = cause.kind.family() == Family::Replication || cause.kind == CauseKind::BrokerCutOff;
        Self {
            confidence: if is_inferred { Confidence::Likely } else { Confidence::Certain },
            broker: if cause.scope.nodes.len() == 1 {
                cause.scope.nodes.first().map(|id| id.0)
            } else {
                None
            },
            finding: cause.summary(),
        }
    }

    fn of(finding: &PartitionFinding) -> Self {
        Self {
            confidence: finding.confidence(),
            broker: finding.broker.map(|id| id.0),
            finding: finding.describe(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a leader and a follower with their log end offsets in both observations.
    fn facts(leader: (i64, i64), follower: (i64, i64)) -> PartitionEvidence {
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
        PartitionEvidence {
            replicas: vec![replica(1, leader, true), replica(2, follower, false)],
            between: Duration::from_secs(2),
            min_isr: Some(MinIsr { configured: 1, is_capped: true }),
            ..PartitionEvidence::default()
        }
    }

    fn findings(facts: &PartitionEvidence) -> Vec<String> {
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
        assert_eq!(catching, ["certain: broker 2 is 30 records behind and catching up: in sync in about 3s"]);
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
        assert_eq!(facts.state(), State::Leaderless);
        let lines = findings(&facts);
        assert!(lines[0].starts_with("certain: no replica that can lead is available (1)"), "{lines:?}");
        assert!(lines.iter().any(|line| line == "likely: bring broker 1 back"), "{lines:?}");
        assert!(lines.iter().any(|line| line.contains("elect --unclean")), "{lines:?}");
        facts.replicas[0].now.in_sync = false;
        facts.eligible = Some(vec![NodeId(2)]);
        assert!(findings(&facts)[0].contains("broker 2 can lead without data loss"));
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

    #[test]
    fn follower_that_lacks_only_the_newest_record_is_healthy() {
        let mut facts = facts((10, 11), (10, 10));
        facts.replicas[1].now.in_sync = true;
        assert_eq!(facts.state(), State::Healthy);
    }

    #[test]
    fn request_that_failed_does_not_blame_the_replica() {
        let mut facts = facts((10, 10), (5, 5));
        let follower = &mut facts.replicas[1].now;
        (follower.end_offset, follower.behind, follower.trouble) = (None, None, Some("timed out".to_owned()));
        assert_eq!(
            findings(&facts),
            ["possible: broker 2 is up but not in sync; the cause is not known yet"]
        );
        facts.replicas[1].now.in_sync = true;
        assert_eq!(facts.state(), State::Unconfirmed);
    }

    #[test]
    fn facts_that_could_not_be_read_are_named() {
        let facts = PartitionEvidence { min_isr: None, is_adding_unknown: true, ..facts((10, 10), (10, 10)) };
        let lines = findings(&facts).join("\n");
        assert!(
            lines.contains("min.insync.replicas is unknown") && lines.contains("reassignments are unknown")
        );
        assert!(!lines.contains("controller"), "{lines}");
    }

    /// Without a controller, the ISR does not change when a broker fails.
    #[test]
    fn complete_isr_does_not_prove_health() {
        let mut dead = facts((10, 10), (10, 10));
        dead.replicas[1].now.in_sync = true;
        dead.replicas[1].now.alive = false;
        dead.causes = vec![Cause::new(CauseKind::QuorumLost, "quorum", "no controller answers").into()];
        assert_eq!(dead.state(), State::Unconfirmed);
        assert!(findings(&dead)[0].contains("no controller answers"));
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
