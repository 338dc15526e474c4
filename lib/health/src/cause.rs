//! Result of the diagnosis: a cause with its evidence, its effects and the next steps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_wire::ids::{NodeId, PartitionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

kr_text::named_enum! {
    /// Kind of cause. Recordings of the screen store the position of the value, so new ones belong at the end.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    pub enum CauseKind {
        /// No broker answers.
        NoAnswer = "no-answer",
        /// The login fails, so nothing is known about the cluster.
        LoginFailed = "login-failed",
        /// The bootstrap servers follow different quorums.
        SplitQuorum = "split-quorum",
        /// The quorum has no leader.
        QuorumLost = "quorum-lost",
        /// A broker is out of service, and does not answer.
        BrokerDown = "broker-down",
        /// A broker accepts connections, but does not answer.
        BrokerFrozen = "broker-frozen",
        /// A broker answers, but sends no heartbeats to the controller.
        BrokerCutOff = "broker-cut-off",
        /// A broker is in service, but does not answer this machine.
        BrokerUnreachable = "broker-unreachable",
        /// A log directory is offline.
        DiskFailed = "disk-failed",
        /// A voter runs with a new directory.
        ControllerDiskLost = "controller-disk-lost",
        /// A voter does not follow the leader.
        ControllerDown = "controller-down",
        /// `__consumer_offsets` cannot be created.
        NoOffsetsTopic = "no-offsets-topic",
        /// Partitions have no leader although their brokers run.
        NoLeader = "no-leader",
        /// `min.insync.replicas` exceeds the number of replicas.
        MinIsrTooHigh = "min-isr-too-high",
        /// A replication throttle holds followers back.
        Throttle = "throttle",
        /// Replication fails between two brokers only.
        SlowLink = "slow-link",
        /// Replication fails to or from one broker.
        SlowBroker = "slow-broker",
        /// A transaction hangs or may hang.
        HangingTransaction = "hanging-transaction",
        /// A log directory is nearly full.
        DiskFull = "disk-full",
        /// A recent election may have lost records.
        UncleanElection = "unclean-election",
        /// The active controller changes often.
        UnsteadyController = "unsteady-controller",
        /// A group rebalances again and again.
        RebalanceLoop = "rebalance-loop",
        /// A rebalance makes no progress.
        StuckRebalance = "stuck-rebalance",
        /// A committed offset is outside the log.
        LostRecords = "lost-records",
        /// Retention is about to delete unread records.
        ExpiringRecords = "expiring-records",
        /// A group waits for an open transaction.
        BlockedGroup = "blocked-group",
        /// A group has members and unread records, but does not commit.
        StuckGroup = "stuck-group",
        /// A group has no members, and its lag grows.
        StoppedGroup = "stopped-group",
        /// A group reads more slowly than producers write.
        SlowGroup = "slow-group",
    }
    /// Returns the name in output.
    pub fn name;
}

impl CauseKind {
    /// Returns the ids of the checks that report this cause itself.
    pub(crate) fn checks(self) -> &'static [&'static str] {
        match self {
            Self::SplitQuorum => &["Q08"],
            Self::QuorumLost => &["Q01"],
            Self::DiskFailed => &["B03"],
            Self::ControllerDiskLost => &["Q09"],
            Self::NoOffsetsTopic => &["S07"],
            Self::Throttle => &["A02"],
            Self::HangingTransaction => &["A06", "A07"],
            Self::DiskFull => &["B04"],
            Self::RebalanceLoop => &["G04"],
            Self::StuckRebalance => &["A05"],
            Self::LostRecords => &["G06"],
            Self::ExpiringRecords => &["G05"],
            Self::BlockedGroup => &["G07"],
            Self::StuckGroup => &["G01"],
            Self::StoppedGroup => &["G03"],
            Self::SlowGroup => &["G02"],
            _ => &[],
        }
    }

    /// Returns true if the cause lies in a group, and not in the cluster.
    pub fn is_of_group(self) -> bool {
        (Self::RebalanceLoop..=Self::SlowGroup).contains(&self)
    }
}

/// Numbers of the objects that a cause affects. A partition can count in several fields, and for several causes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Effects {
    /// Partitions without a leader.
    pub offline: usize,
    /// Partitions whose leader does not answer.
    pub silent_leader: usize,
    /// Partitions with a leader that reject writes with acks=all.
    pub under_min_isr: usize,
    /// Partitions with a leader that lack in-sync replicas.
    pub under_replicated: usize,
    /// Reassignments that cannot finish.
    pub stalled_reassignments: usize,
    /// Groups that cannot read or commit.
    pub blocked_groups: usize,
}

impl Effects {
    /// Describes the effects that occur, the worst first.
    pub fn describe(self) -> Vec<String> {
        let all = [
            (self.offline, "partition", "offline"),
            (self.silent_leader, "partition", "led by brokers that do not answer"),
            (self.under_min_isr, "partition", "below min ISR"),
            (self.under_replicated, "partition", "under-replicated"),
            (self.stalled_reassignments, "reassignment", "stalled"),
            (self.blocked_groups, "group", "blocked"),
        ];
        all.into_iter()
            .filter(|(count, ..)| *count > 0)
            .map(|(count, noun, state)| format!("{} {state}", counted(count, noun)))
            .collect()
    }
}

/// Objects that a cause concerns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scope {
    /// Brokers and controllers.
    pub nodes: BTreeSet<NodeId>,
    /// Partitions by topic.
    pub partitions: BTreeMap<Arc<str>, BTreeSet<PartitionId>>,
    /// Groups.
    pub groups: BTreeSet<Arc<str>>,
    /// Ids of the checks whose findings about these objects follow from the cause.
    pub checks: BTreeSet<&'static str>,
}

impl Scope {
    /// Adds a partition. Returns false if the scope already had it.
    pub(crate) fn add(&mut self, partition: &TopicPartition) -> bool {
        self.partitions.entry(Arc::clone(&partition.topic)).or_default().insert(partition.partition)
    }

    /// Returns true if the scope has a partition.
    pub fn has(&self, partition: &TopicPartition) -> bool {
        self.partitions.get(&partition.topic).is_some_and(|ids| ids.contains(&partition.partition))
    }
}

/// Object that a user asks about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Broker or controller.
    Node(NodeId),
    /// Topic.
    Topic(Arc<str>),
    /// Partition.
    Partition(TopicPartition),
    /// Group.
    Group(Arc<str>),
}

/// Reason for one or many symptoms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// Kind of cause.
    pub kind: CauseKind,
    /// Object in which it lies, such as `broker 3`. No other cause has the same kind and target.
    pub target: String,
    /// Severity. Information is no alarm, because a healthy cluster can show the same.
    pub severity: Severity,
    /// Short statement.
    pub title: String,
    /// Observations, and other explanations that fit them.
    pub evidence: Vec<String>,
    /// Numbers of affected objects.
    pub effects: Effects,
    /// Recommended steps, with commands in backticks.
    pub next: Vec<String>,
    /// Objects that it concerns.
    pub scope: Scope,
}

impl Cause {
    /// Creates a warning without evidence.
    pub(crate) fn new(kind: CauseKind, target: impl Into<String>, title: impl Into<String>) -> Self {
        Self {
            kind,
            target: target.into(),
            severity: Severity::Warning,
            title: title.into(),
            evidence: Vec::new(),
            effects: Effects::default(),
            next: Vec::new(),
            scope: Scope { checks: kind.checks().iter().copied().collect(), ..Scope::default() },
        }
    }

    pub(crate) fn error(self) -> Self {
        Self { severity: Severity::Error, ..self }
    }

    pub(crate) fn because(mut self, evidence: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    pub(crate) fn then(mut self, step: impl Into<String>) -> Self {
        self.next.push(step.into());
        self
    }

    pub(crate) fn on(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.scope.nodes.extend(nodes);
        self
    }

    /// Returns true if somebody should act.
    pub fn is_alarm(&self) -> bool {
        self.severity >= Severity::Warning
    }

    /// Returns the title with the effects.
    pub fn summary(&self) -> String {
        let effects = self.effects.describe();
        if effects.is_empty() {
            self.title.clone()
        } else {
            format!("{}: {}", self.title, effects.join(", "))
        }
    }

    /// Returns true if the cause affects an object. Without one working quorum, nothing that the cluster reports is reliable.
    pub fn concerns(&self, subject: &Subject) -> bool {
        self.kind <= CauseKind::QuorumLost
            || match subject {
                Subject::Node(id) => self.scope.nodes.contains(id),
                Subject::Topic(name) => self.scope.partitions.contains_key(name),
                Subject::Partition(partition) => self.scope.has(partition),
                Subject::Group(id) => {
                    self.kind == CauseKind::NoOffsetsTopic || self.scope.groups.contains(id)
                }
            }
    }

    /// Returns true if the cluster keeps a group from working, so that its members are not to blame.
    pub fn blocks(&self, group: &str) -> bool {
        !self.kind.is_of_group() && self.scope.groups.contains(group)
    }

    /// Returns true if a finding of a check follows from this cause. `target` is its object, such as `topic orders`.
    pub fn explains(&self, check: &str, target: &str) -> bool {
        let scope = &self.scope;
        scope.checks.contains(check)
            && match target.split_once(' ') {
                Some(("topic", name)) => scope.partitions.contains_key(name),
                Some(("group", id)) => scope.groups.contains(id),
                Some(("broker" | "voter" | "observer", rest)) => rest
                    .split(':')
                    .next()
                    .and_then(|id| id.parse().ok())
                    .is_some_and(|id| scope.nodes.contains(&NodeId(id))),
                _ => target.rsplit_once('-').is_none_or(|(topic, _)| scope.partitions.contains_key(topic)),
            }
    }
}
