//! Causes of missing partition leaders and of replicas that are not in sync.

use std::time::Duration;

use kr_text::count::counted;
use kr_text::duration::show_seconds;
use kr_text::shell::operand;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::Replication;
use crate::broker::BrokerState;

kr_text::named_enum! {
    /// Confidence in a conclusion.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Confidence {
        /// The cluster itself reports it.
        Certain = "certain",
        /// It follows from what the cluster reports.
        Likely = "likely",
        /// Other causes are possible as well. An operator must check what this program cannot see.
        Possible = "possible",
    }

    /// Returns the name in output.
    pub fn name;
}

/// Facts about one replica.
#[derive(Clone, Debug, Default)]
pub struct ReplicaFacts {
    /// State of its broker.
    pub broker: BrokerState,
    /// Reason why the broker cannot use the replica, such as a failed log directory.
    pub failure: Option<String>,
    /// True if the metadata lists it as offline, because its broker or its log directory has failed.
    pub is_offline: bool,
    /// Number of records that it lacks compared with the leader.
    pub behind: Option<i64>,
    /// Number of records per second by which it catches up with the leader; negative if it falls behind, `None` if
    /// unknown.
    pub gain: Option<f64>,
    /// True if it copies any records.
    pub is_copying: bool,
    /// Replication quota of its broker in bytes per second, if this replica is throttled.
    pub throttle: Option<u64>,
}

impl ReplicaFacts {
    /// Returns the reason why a broker that is in service cannot use the replica.
    fn failure(&self) -> Option<String> {
        let is_lost = self.is_offline && self.broker == BrokerState::Up;
        self.failure.clone().or_else(|| is_lost.then(|| "the cluster lists it as offline".to_owned()))
    }

    /// Returns true if its broker is out of service or does not respond.
    fn is_broker_absent(&self) -> bool {
        !matches!(self.broker, BrokerState::Up | BrokerState::Unknown)
    }

    /// Returns true if neither its broker nor the replica itself is known to have failed.
    fn is_usable(&self) -> bool {
        !self.is_broker_absent() && self.failure().is_none()
    }
}

/// Replicas of a partition without a leader, by their chance to become the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidates {
    /// Replicas that have all committed records; `None` if the eligible leader replicas could not be read.
    pub can_lead: Option<Vec<NodeId>>,
    /// Replicas that are usable and whose broker is in service.
    pub available: Vec<NodeId>,
    /// Replicas whose broker is out of service or does not answer.
    pub absent: Vec<NodeId>,
}

impl Candidates {
    /// Returns those of the replicas that have all committed records.
    fn complete(&self, replicas: &[NodeId]) -> Vec<NodeId> {
        self.can_lead.iter().flatten().copied().filter(|id| replicas.contains(id)).collect()
    }

    fn describe(&self) -> String {
        let ready = self.complete(&self.available);
        match self.can_lead.as_deref() {
            None => "no replica is in sync, and the eligible leader replicas are unknown".to_owned(),
            Some([]) => "no replica is known to have all committed records".to_owned(),
            Some(can_lead) if ready.is_empty() => format!(
                "no replica that can lead is available ({}); after a crash, it may lack records that were not flushed",
                names(can_lead)
            ),
            Some(_) => format!("broker {} can lead without data loss: an election is due", names(&ready)),
        }
    }

    fn next(&self) -> String {
        let has_complete = self.can_lead.as_ref().is_some_and(|can_lead| !can_lead.is_empty());
        let wanted = if has_complete { self.complete(&self.absent) } else { self.absent.clone() };
        match wanted.as_slice() {
            _ if !self.complete(&self.available).is_empty() => {
                "see the log of the active controller".to_owned()
            }
            [] if has_complete => "its brokers are running: check their log directories".to_owned(),
            [] => "its brokers are running: see the log of the active controller".to_owned(),
            [one] => format!("bring broker {one} back"),
            some if has_complete => format!("bring one of brokers {} back", names(some)),
            all => format!("bring brokers {} back, first the one that stopped last", names(all)),
        }
    }
}

/// Cause of a problem.
#[derive(Clone, Debug, PartialEq)]
pub enum Reason {
    /// The partition has no leader.
    NoLeader(Candidates),
    /// The broker of a replica is not running or fenced.
    Broker(BrokerState),
    /// The broker of a replica is running but cannot use the replica.
    Failed(String),
    /// The replica copies records faster than the leader receives them.
    CatchingUp { behind: i64, left: Duration },
    /// The replica copies records more slowly than the leader receives them.
    FallingBehind { behind: i64 },
    /// The replica does not catch up because of a replication quota in bytes per second.
    Throttled { behind: i64, rate: u64 },
    /// The replica copies no records.
    NotFetching { behind: i64 },
    /// The replica has all records.
    CaughtUp,
    /// The broker is running, but the log end offset of the replica is unknown.
    Unknown,
    /// A reassignment is in progress. It cannot finish without these brokers, which are out of service.
    Reassigning { waits_for: Vec<NodeId> },
    /// The preferred replica is in sync, but another one leads.
    NotPreferred,
}

/// Cause with the broker that it concerns.
#[derive(Clone, Debug, PartialEq)]
pub struct PartitionFinding {
    /// Broker of the replica; `None` if the cause concerns the whole partition.
    pub broker: Option<NodeId>,
    /// Reason why the partition is unhealthy.
    pub cause: Reason,
}

/// Determines why a partition has no leader and why replicas are missing from its ISR. `eligible` are the eligible
/// leader replicas (KIP-966), if they are known.
pub fn findings(
    replication: Replication<'_>,
    eligible: Option<&[NodeId]>,
    facts: impl Fn(NodeId) -> ReplicaFacts,
) -> Vec<PartitionFinding> {
    let mut findings = Vec::new();
    if replication.leader.is_none() {
        // Eligible replicas can lead only if the ISR is empty.
        let can_lead = if replication.isr.is_empty() { eligible } else { Some(replication.isr) };
        let replicas = || replication.replicas.iter().copied();
        let candidates = Candidates {
            can_lead: can_lead.map(<[NodeId]>::to_vec),
            available: replicas().filter(|id| facts(*id).is_usable()).collect(),
            absent: replicas().filter(|id| facts(*id).is_broker_absent()).collect(),
        };
        findings.push(PartitionFinding { broker: None, cause: Reason::NoLeader(candidates) });
    }

    for &id in replication.replicas {
        let replica = facts(id);
        if needs_finding(replication, id, &replica) {
            findings.push(PartitionFinding { broker: Some(id), cause: Reason::of(&replica) });
        }
    }
    findings.sort_by_key(PartitionFinding::confidence);
    findings
}

/// Returns true if the replica on broker `id` is not in the state that the partition allows it to have.
fn needs_finding(replication: Replication<'_>, id: NodeId, replica: &ReplicaFacts) -> bool {
    // Without a leader, no replica can copy records, so only the unusable ones are of interest.
    if replication.leader.is_none() {
        return !replica.is_usable();
    }

    let is_expected_to_lag = replication.adding.contains(&id) && replica.is_usable();
    !replication.isr.contains(&id) && !is_expected_to_lag
}

impl Reason {
    /// Determines why a replica is not in sync.
    pub fn of(replica: &ReplicaFacts) -> Self {
        if !matches!(replica.broker, BrokerState::Up | BrokerState::Unknown) {
            return Self::Broker(replica.broker.clone());
        }
        if let Some(failure) = replica.failure() {
            return Self::Failed(failure);
        }

        let (Some(behind), Some(gain)) = (replica.behind, replica.gain) else { return Self::Unknown };
        if behind == 0 {
            Self::CaughtUp
        } else if gain > 0.01 {
            let left = Duration::try_from_secs_f64((behind as f64 / gain).ceil()).unwrap_or(Duration::MAX);
            Self::CatchingUp { behind, left }
        } else if let Some(rate) = replica.throttle {
            Self::Throttled { behind, rate }
        } else if replica.is_copying {
            Self::FallingBehind { behind }
        } else {
            Self::NotFetching { behind }
        }
    }
}

impl PartitionFinding {
    /// Judges a reassignment, which ends when the `awaited` replicas are in sync.
    pub fn of_reassignment(awaited: &[NodeId], state_of: impl Fn(NodeId) -> BrokerState) -> Self {
        let waits_for = awaited.iter().copied().filter(|id| state_of(*id).is_out_of_service()).collect();
        Self { broker: None, cause: Reason::Reassigning { waits_for } }
    }

    /// Returns the confidence in the finding.
    pub fn confidence(&self) -> Confidence {
        match &self.cause {
            Reason::NoLeader(_)
            | Reason::Broker(_)
            | Reason::Failed(_)
            | Reason::CatchingUp { .. }
            | Reason::FallingBehind { .. }
            | Reason::Reassigning { .. }
            | Reason::NotPreferred
            | Reason::NotFetching { .. } => Confidence::Certain,
            Reason::Throttled { .. } | Reason::CaughtUp => Confidence::Likely,
            Reason::Unknown => Confidence::Possible,
        }
    }

    /// Describes the finding in a sentence.
    pub fn describe(&self) -> String {
        let broker = self.broker.map_or_else(String::new, |id| format!("broker {id}"));
        match &self.cause {
            Reason::NoLeader(candidates) => candidates.describe(),
            Reason::Broker(BrokerState::Up | BrokerState::Unknown) => format!("{broker} is up"),
            Reason::Broker(BrokerState::Fenced) => {
                format!("{broker} is fenced: it is registered but sends no heartbeats")
            }
            Reason::Broker(BrokerState::ShutDown) => format!("{broker} was shut down cleanly"),
            Reason::Broker(BrokerState::Missing) => {
                format!("{broker} is not part of the cluster: it is down or cut off")
            }
            Reason::Broker(BrokerState::Silent(reason)) if reason.is_empty() => {
                format!("{broker} does not answer")
            }
            Reason::Broker(BrokerState::Silent(reason)) => format!("{broker} does not answer: {reason}"),
            Reason::Failed(reason) => format!("{broker} cannot use this replica: {reason}"),
            Reason::CatchingUp { behind, left } => {
                format!(
                    "{broker} is {} behind and catching up: in sync in about {}",
                    counted(*behind, "record"),
                    show_seconds(*left)
                )
            }
            Reason::FallingBehind { behind } => {
                let behind = counted(*behind, "record");
                format!("{broker} is {behind} behind and copies more slowly than producers write")
            }
            Reason::Throttled { behind, rate } => format!(
                "{broker} is {} behind: a replication throttle of {}/s holds it back",
                counted(*behind, "record"),
                human_bytes(*rate)
            ),
            Reason::NotFetching { behind } => {
                format!("{broker} is {} behind and does not fetch this partition", counted(*behind, "record"))
            }
            Reason::CaughtUp => {
                format!("{broker} has caught up: the leader adds it to the ISR with its next fetch")
            }
            Reason::Reassigning { waits_for } if waits_for.is_empty() => {
                "new replicas join the ISR when they have caught up; until then they do not count as missing"
                    .to_owned()
            }
            Reason::Reassigning { waits_for } => {
                format!("the reassignment cannot finish while broker {} is down", names(waits_for))
            }
            Reason::NotPreferred => {
                "harmless: with auto.leader.rebalance.enable, the controller returns the leadership later"
                    .to_owned()
            }
            Reason::Unknown => format!("{broker} is up but not in sync; the cause is not known yet"),
        }
    }

    /// Returns the recommended next step.
    pub fn next(&self) -> String {
        let broker = self.broker.map_or_else(String::new, |id| format!("broker {id}"));
        match &self.cause {
            Reason::NoLeader(candidates) => candidates.next(),
            Reason::Broker(BrokerState::Silent(_)) => {
                format!("check the process and the network of {broker}")
            }
            Reason::Broker(BrokerState::ShutDown) => format!("start {broker}"),
            Reason::Broker(_) => {
                format!("check {broker}: start it if it is down, otherwise check its link to the controller")
            }
            Reason::Failed(_) => format!("check the log directories of {broker}"),
            Reason::CatchingUp { .. } | Reason::CaughtUp | Reason::NotPreferred => "wait".to_owned(),
            Reason::Reassigning { .. } => "watch it: `kr reassign status`".to_owned(),
            Reason::FallingBehind { .. } => {
                format!("check the network, the disks and the replication throttle of {broker}")
            }
            Reason::Throttled { .. } => "raise the throttle, or remove it; see `kr throttle list`".to_owned(),
            Reason::NotFetching { .. } => {
                format!("check {broker} for a failed log directory, a stopped replica fetcher or a throttle")
            }
            Reason::Unknown => format!("check the log directories, the load and the log of {broker}"),
        }
    }

    /// Returns the advice to elect an unclean leader, if that is possible and no clean election is due.
    pub fn last_resort(&self, partition: &str) -> Option<String> {
        let Reason::NoLeader(candidates) = &self.cause else { return None };
        let is_stuck = candidates.complete(&candidates.available).is_empty();
        (is_stuck && !candidates.available.is_empty())
            .then(|| format!("only as a last resort, elect the most complete replica, which can lose records: `kr partition leaders elect --unclean {}`", operand(partition)))
    }
}

fn names(ids: &[NodeId]) -> String {
    ids.iter().map(NodeId::to_string).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn up(behind: i64, gain: f64, is_copying: bool) -> ReplicaFacts {
        ReplicaFacts { behind: Some(behind), gain: Some(gain), is_copying, ..ReplicaFacts::default() }
    }

    fn describe(facts: &ReplicaFacts) -> String {
        PartitionFinding { broker: Some(NodeId(2)), cause: Reason::of(facts) }.describe()
    }

    #[test]
    fn catching_up_falling_behind_and_not_fetching_are_distinguished() {
        for (facts, text) in [
            (up(60, 20.0, true), "broker 2 is 60 records behind and catching up: in sync in about 3s"),
            (up(60, -5.0, true), "broker 2 is 60 records behind and copies more slowly than producers write"),
            (up(60, 0.0, false), "broker 2 is 60 records behind and does not fetch this partition"),
            (up(0, 0.0, false), "broker 2 has caught up: the leader adds it to the ISR with its next fetch"),
            (ReplicaFacts::default(), "broker 2 is up but not in sync; the cause is not known yet"),
        ] {
            assert_eq!(describe(&facts), text);
        }
    }

    #[test]
    fn broker_that_is_down_explains_everything_else() {
        let facts = ReplicaFacts { broker: BrokerState::Fenced, ..up(60, 20.0, true) };
        assert_eq!(describe(&facts), "broker 2 is fenced: it is registered but sends no heartbeats");
    }

    /// Returns the findings of a partition on brokers 1 to 3 without a leader. Brokers that are not `running` are fenced.
    fn offline(
        isr: &[i32],
        eligible: Option<&[i32]>,
        running: &[i32],
        failed: &[i32],
    ) -> Vec<PartitionFinding> {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let (replicas, isr) = (nodes(&[1, 2, 3]), nodes(isr));
        let replication = Replication { leader: None, replicas: &replicas, isr: &isr, adding: &[] };
        let facts = |id: NodeId| match running.contains(&id.0) {
            true => ReplicaFacts { is_offline: failed.contains(&id.0), ..ReplicaFacts::default() },
            false => {
                ReplicaFacts { broker: BrokerState::Fenced, is_offline: true, ..ReplicaFacts::default() }
            }
        };
        findings(replication, eligible.map(nodes).as_deref(), facts)
    }

    #[test]
    fn offline_partition_names_the_brokers_to_bring_back_and_promises_nothing() {
        let first = offline(&[1], None, &[2, 3], &[]).remove(0);
        assert_eq!(
            first.describe(),
            "no replica that can lead is available (1); after a crash, it may lack records that were not flushed"
        );
        assert_eq!(
            (first.next().as_str(), first.last_resort("t-0").is_some()),
            ("bring broker 1 back", true)
        );
        let first = offline(&[], Some(&[2, 3]), &[], &[]).remove(0);
        assert_eq!(
            (first.next().as_str(), first.last_resort("t-0")),
            ("bring one of brokers 2,3 back", None)
        );
        let first = offline(&[], Some(&[2]), &[2], &[]).remove(0);
        assert_eq!(first.describe(), "broker 2 can lead without data loss: an election is due");
        let next = offline(&[], Some(&[]), &[2], &[])[0].next();
        assert_eq!(next, "bring brokers 1,3 back, first the one that stopped last");
    }

    #[test]
    fn running_broker_is_never_to_be_started() {
        let next = offline(&[], Some(&[]), &[1, 2, 3], &[])[0].next();
        assert_eq!(next, "its brokers are running: see the log of the active controller");
        let findings = offline(&[1], None, &[1, 2, 3], &[1]);
        assert_eq!(findings[0].next(), "its brokers are running: check their log directories");
        assert_eq!(
            findings[1].describe(),
            "broker 1 cannot use this replica: the cluster lists it as offline"
        );
    }

    #[test]
    fn unread_eligible_replicas_are_unknown_and_not_absent() {
        let text = offline(&[], None, &[], &[])[0].describe();
        assert_eq!(text, "no replica is in sync, and the eligible leader replicas are unknown");
    }

    #[test]
    fn replica_that_is_being_added_is_a_finding_only_without_its_broker() {
        let nodes = [1, 2, 3].map(NodeId);
        let replication =
            Replication { leader: Some(NodeId(1)), replicas: &nodes, isr: &nodes[..2], adding: &nodes[2..] };
        assert_eq!(findings(replication, None, |_| ReplicaFacts::default()), []);
        let down = |_| ReplicaFacts { broker: BrokerState::Missing, ..ReplicaFacts::default() };
        assert_eq!(findings(replication, None, down).len(), 1);
    }
}
