//! Kinds of data about a cluster, and those that are missing for a reason that nobody has to fix.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

kr_text::named_enum! {
    /// Kind of data that checks need.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    pub enum Data {
        /// List of all topics.
        Topics = "topics",
        /// Replicas and ISRs of their partitions.
        Replicas = "replicas",
        /// Configs of topics.
        TopicConfigs = "topic-configs",
        /// Configs of brokers.
        BrokerConfigs = "broker-configs",
        /// Log directories.
        LogDirs = "disks",
        /// Size and free space of their volumes.
        DiskSpace = "disk-space",
        /// Certificates of brokers.
        Certificates = "certificates",
        /// Features that each broker supports.
        Versions = "features",
        /// State of the metadata quorum.
        Quorum = "quorum",
        /// Reassignments in progress.
        Reassignments = "reassignments",
        /// List of all groups.
        Groups = "groups",
        /// Lag and progress of groups.
        GroupProgress = "lag",
        /// Open transactions.
        Transactions = "transactions",
        /// Connectors of Kafka Connect.
        Connectors = "connectors",
    }
    /// Returns the name in output and in contexts.
    pub fn name;
}

impl Data {
    /// Kinds that need a right.
    pub const DENIABLE: [Self; 9] = [
        Self::Topics,
        Self::TopicConfigs,
        Self::BrokerConfigs,
        Self::LogDirs,
        Self::Quorum,
        Self::Reassignments,
        Self::Groups,
        Self::GroupProgress,
        Self::Transactions,
    ];

    /// Returns the kind with this name, if it needs a right.
    pub fn deniable(name: &str) -> Option<Self> {
        Self::DENIABLE.into_iter().find(|data| data.name() == name)
    }
}

/// Lists the rights that a user needs to read this denied data, with those that a first denial hides. Returns `None` if
/// no right helps.
pub fn describe_missing_rights(denied: &BTreeSet<Data>) -> Option<String> {
    use Data::*;

    // Hidden topics and groups are never asked for, so the rights on them may be missing too.
    const RIGHTS: [(&str, &str, &[Data]); 5] = [
        ("the cluster", "Describe", &[LogDirs, Quorum, Reassignments, Groups]),
        ("the cluster", "DescribeConfigs", &[BrokerConfigs]),
        ("all topics", "Describe", &[Topics]),
        ("all topics", "DescribeConfigs", &[Topics, TopicConfigs]),
        ("all groups", "Describe", &[Groups, GroupProgress]),
    ];
    let needed: Vec<_> =
        RIGHTS.iter().filter(|(.., data)| data.iter().any(|data| denied.contains(data))).collect();

    let mut missing = Vec::new();
    for on_resource in needed.chunk_by(|one, other| one.0 == other.0) {
        let operations: Vec<&str> = on_resource.iter().map(|(_, operation, _)| *operation).collect();
        missing.push(format!("{} on {}", operations.join(" and "), on_resource[0].0));
    }
    if denied.contains(&Transactions) {
        missing.push(
            "Read on the topics with open transactions, and Describe on their transactional ids".to_owned(),
        );
    }
    (!missing.is_empty()).then(|| missing.join("; "))
}

/// Data that is not checked, although that is no failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Excused {
    /// Data that the cluster does not offer to anyone.
    pub not_offered: BTreeSet<Data>,
    /// Data that is denied, as the context expects.
    pub denied: BTreeSet<Data>,
    /// Data that a user with rights on its own topics sees only in part, or not at all.
    pub not_visible: BTreeSet<Data>,
    /// Reason why recent events were not read. Many healthy clusters close their controllers to clients.
    pub unread_history: Option<String>,
}

impl Excused {
    /// Returns true if this kind of data is not checked.
    pub fn contains(&self, data: Data) -> bool {
        self.not_offered.contains(&data) || self.denied.contains(&data) || self.not_visible.contains(&data)
    }

    /// Returns a sentence for each reason.
    pub fn describe(&self) -> Vec<String> {
        let reasons = [
            ("not offered by this cluster", &self.not_offered),
            ("denied, as the context expects", &self.denied),
            ("checked only as far as this user can see", &self.not_visible),
        ];
        let sentence = |(reason, data): (&str, &BTreeSet<Data>)| {
            let names: Vec<&str> = data.iter().map(|data| data.name()).collect();
            format!("{reason}: {}", names.join(", "))
        };
        let of_history = self
            .unread_history
            .iter()
            .map(|why| format!("not checked: recent failures and elections: {why}"));
        reasons.into_iter().filter(|(_, data)| !data.is_empty()).map(sentence).chain(of_history).collect()
    }
}
