//! Result of the diagnosis: a cause with its evidence, its effects and the next steps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_wire::ids::{NodeId, PartitionId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::check_id::CheckId;
use crate::kind::{CauseKind, Family};
use crate::remedy::{Proposal, Remedy};
use crate::target::Target;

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
    /// Offline partitions that lack in-sync replicas. Text counts them as under-replicated, like the totals of the cluster.
    #[serde(skip)]
    pub offline_under_replicated: usize,
    /// Reassignments that cannot finish.
    pub stalled_reassignments: usize,
    /// Groups that cannot read or commit.
    pub blocked_groups: usize,
}

impl Effects {
    /// Returns true if some partition takes no writes with acks=all.
    pub(crate) fn stops_writes(self) -> bool {
        self.offline + self.silent_leader + self.under_min_isr > 0
    }

    /// Returns true if some partition is affected.
    pub(crate) fn concerns_partitions(self) -> bool {
        Self { blocked_groups: 0, ..self } != Self::default()
    }

    /// Describes the effects that occur, the worst first.
    pub fn describe(self) -> Vec<String> {
        let all = [
            (self.offline, "partition", "offline"),
            (self.silent_leader, "partition", "led by brokers that do not answer"),
            (self.under_min_isr, "partition", "below min ISR"),
            (self.under_replicated + self.offline_under_replicated, "partition", "under-replicated"),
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
    /// Connectors.
    pub connectors: BTreeSet<String>,
    /// Ids of the checks whose findings about these objects follow from the cause.
    pub checks: BTreeSet<CheckId>,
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
    /// Connector.
    Connector(String),
}

/// Reason for one or many symptoms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// Kind of cause.
    pub kind: CauseKind,
    /// Kind of problem that explains why a group is late.
    pub explanation: Option<CauseKind>,
    /// Object in which it lies, such as `broker 3`. No other cause has the same kind and target.
    pub target: String,
    /// Severity. Information is no alarm, because a healthy cluster can show the same.
    pub severity: Severity,
    /// Short statement.
    pub title: String,
    /// Words for the first line of a verdict, if the cause is a group that is late or stands still, or a topic whose writes have
    /// stopped.
    pub delay: Option<String>,
    /// Last sign of life of a group without members, such as `its last member left 31m ago`.
    pub last_seen: Option<String>,
    /// Observations, and other explanations that fit them.
    pub evidence: Vec<String>,
    /// Numbers of affected objects.
    pub effects: Effects,
    /// Recommended steps, with commands in backticks.
    pub next: Vec<String>,
    /// Change that becomes the last step if it passes the review.
    pub proposal: Option<Proposal>,
    /// Objects that it concerns.
    pub scope: Scope,
    /// Statement that it shares with other causes.
    pub joint: Option<Arc<JointCause>>,
}

/// Several causes that say the same about different objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JointCause {
    /// Short statement, such as `brokers 2 and 5 are down`.
    pub title: String,
    /// Numbers of the objects that any of them affects.
    pub effects: Effects,
    /// Number of causes.
    pub size: usize,
}

impl Cause {
    /// Creates a warning without evidence.
    pub fn new(kind: CauseKind, target: impl Into<String>, title: impl Into<String>) -> Self {
        Self {
            kind,
            explanation: None,
            target: target.into(),
            severity: Severity::Warning,
            title: title.into(),
            delay: None,
            last_seen: None,
            evidence: Vec::new(),
            effects: Effects::default(),
            next: Vec::new(),
            proposal: None,
            scope: Scope::default(),
            joint: None,
        }
    }

    pub(crate) fn error(self) -> Self {
        Self { severity: Severity::Error, ..self }
    }

    /// Makes the cause a note, which is no alarm.
    #[must_use]
    pub fn noted(self) -> Self {
        Self { severity: Severity::Information, ..self }
    }

    pub(crate) fn because(mut self, evidence: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    pub(crate) fn then(mut self, step: impl Into<String>) -> Self {
        self.next.push(step.into());
        self
    }

    pub(crate) fn proposing(self, purpose: &'static str, remedy: Remedy) -> Self {
        Self { proposal: Some(Proposal { purpose, remedy, otherwise: None }), ..self }
    }

    pub(crate) fn on(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.scope.nodes.extend(nodes);
        self
    }

    /// Returns true if somebody should act.
    pub fn is_alarm(&self) -> bool {
        self.severity >= Severity::Warning
    }

    /// Returns true for an alarm, and for a note that may become one. With such a cause, the verdict is not "Healthy".
    pub fn is_notable(&self) -> bool {
        self.is_alarm()
            || self.delay.is_some()
            || self.kind == CauseKind::BrokerDown
            || self.effects != Effects::default()
    }

    /// Returns true if another cause says the same about another object.
    pub fn is_joined_with(&self, other: &Self) -> bool {
        self.joint.is_some() && self.joint == other.joint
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
        if self.kind.family() == Family::WholeCluster {
            return true;
        }

        match subject {
            Subject::Node(id) => self.scope.nodes.contains(id),
            Subject::Topic(name) => self.scope.partitions.contains_key(name),
            Subject::Partition(partition) => self.scope.has(partition),
            Subject::Group(id) => self.kind == CauseKind::NoOffsetsTopic || self.scope.groups.contains(id),
            Subject::Connector(name) => self.scope.connectors.contains(name),
        }
    }

    /// Returns true if the cluster keeps a group from working, so that its members are not to blame.
    pub fn blocks(&self, group: &str) -> bool {
        !self.kind.is_of_group() && self.scope.groups.contains(group)
    }

    /// Returns true if the finding of a check about an object follows from this cause.
    pub fn explains(&self, check: CheckId, target: &Target) -> bool {
        let scope = &self.scope;
        if !scope.checks.contains(&check) {
            return false;
        }

        match target {
            Target::Topic(name) => scope.partitions.contains_key(name.as_str()),
            Target::Partition(partition) => scope.partitions.contains_key(&partition.topic),
            Target::Group(id) => scope.groups.contains(id),
            Target::Connector(name) => scope.connectors.contains(name),
            Target::Broker(id) | Target::LogDir(id, _) | Target::Voter(id) | Target::Observer(id) => {
                scope.nodes.contains(id)
            }
            Target::Cluster
            | Target::Quorum
            | Target::Brokers(_)
            | Target::Feature(_)
            | Target::Config(_) => true,
        }
    }
}
