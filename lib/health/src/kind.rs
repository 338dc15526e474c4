//! Kinds of causes. Their rules are in [`crate::problems`].

use serde::{Deserialize, Serialize};

kr_text::named_enum! {
    /// Kind of cause. Recordings of the screen store the position of the value, so new ones belong at the end. The
    /// order means nothing else.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        /// One broker answers slowly, or replication fails to or from it.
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
        /// A group has no members, but unread records.
        StoppedGroup = "stopped-group",
        /// A group reads more slowly than producers write.
        SlowGroup = "slow-group",
        /// A broker is fenced or falls out of sync again and again.
        FlappingBroker = "flapping-broker",
        /// The certificate of a broker is about to expire, or has expired.
        ExpiringCertificate = "expiring-certificate",
        /// A connector or one of its tasks has failed.
        FailedConnector = "failed-connector",
        /// A connector copies nothing, because it lacks a worker, or is paused or stopped.
        IdleConnector = "idle-connector",
        /// Brokers do not answer the requests that need ZooKeeper.
        ZooKeeperDown = "zookeeper-down",
        /// The throttle of a reassignment is too low for the writes.
        ThrottledMove = "throttled-move",
        /// A record has waited longer than the limit of its group.
        LateGroup = "late-group",
        /// No worker of Kafka Connect answers.
        ConnectDown = "connect-down",
        /// A group whose limit is declared by its exact name does not exist.
        MissingGroup = "missing-group",
        /// The writes to a topic ended when one of its configs changed.
        StoppedWrites = "stopped-writes",
    }
    /// Returns the name in output.
    pub fn name;
}

/// Kinds of causes that the diagnosis treats alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    /// Nothing that the cluster reports is reliable, so the cause concerns every object.
    WholeCluster,
    /// A broker is out of service, and all its replicas with it.
    AbsentBroker,
    /// Followers lag although their brokers run.
    Replication,
    /// Something has happened, and is over.
    Past,
    /// The cause lies in a group.
    Group,
    /// The cause lies in a connector of Kafka Connect.
    Connector,
    /// Any other fault of the cluster.
    Other,
}

impl CauseKind {
    /// Returns the family of the cause.
    pub fn family(self) -> Family {
        use CauseKind::*;
        match self {
            NoAnswer | LoginFailed | SplitQuorum | QuorumLost => Family::WholeCluster,
            BrokerDown | BrokerFrozen | BrokerCutOff | BrokerUnreachable => Family::AbsentBroker,
            Throttle | SlowLink | SlowBroker => Family::Replication,
            UncleanElection | UnsteadyController => Family::Past,
            RebalanceLoop | StuckRebalance | LostRecords | ExpiringRecords | BlockedGroup | StuckGroup
            | StoppedGroup | SlowGroup | LateGroup | MissingGroup => Family::Group,
            FailedConnector | IdleConnector | ConnectDown => Family::Connector,
            DiskFailed | DiskFull | ControllerDiskLost | ControllerDown | NoOffsetsTopic | NoLeader
            | MinIsrTooHigh | HangingTransaction | FlappingBroker | ExpiringCertificate | ZooKeeperDown
            | ThrottledMove | StoppedWrites => Family::Other,
        }
    }

    /// Returns true if the cause lies in a group, and not in the cluster.
    pub fn is_of_group(self) -> bool {
        self.family() == Family::Group
    }

    /// Returns true if the nodes in the scope of such a cause are out of service.
    pub(crate) fn is_outage(self) -> bool {
        matches!(self.family(), Family::WholeCluster | Family::AbsentBroker)
    }
}
