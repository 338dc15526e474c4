//! Groups of the consumer protocol (KIP-848): members, target assignment and current assignments. Kafka:
//! `ConsumerGroup`.
//!
//! [`modern`](crate::group::modern) contains the rules that are the same for share and streams groups.
//!
//! ```text
//!   members or topics change ──► group epoch ──► target assignment ──► each member, step by step
//! ```
//!
//! The *group epoch* counts changes of members, subscriptions and topics. The *assignment epoch* is the group epoch for
//! which the target assignment was computed. The *member epoch* is the assignment epoch that a member has reached.

mod assignor;
pub(crate) mod classic_member;
mod describe;
pub(crate) mod draft;
pub(crate) mod embedded_protocol;
pub(crate) mod heartbeat;
pub(crate) mod member;
pub(crate) mod metadata_hash;
mod reconcile;
mod regex;
mod replay;
pub(crate) mod request_check;

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::group_records::ConsumerGroupRegularExpressionValue;
use kr_wire::ids::{PartitionId, TopicId};

use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::modern::{ModernGroup, ModernMember};

pub(crate) use member::{Partitions, restored_target, target_record};
pub(crate) use metadata_hash::metadata_hash;

/// Group with the consumer protocol.
pub(crate) type ConsumerGroup = ModernGroup<Consumer>;

/// Member of a consumer group.
pub(crate) type ConsumerMember = ModernMember<Consumer>;

/// State that only consumer groups have.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Consumer {
    pub(crate) metadata_hash: i64,
    /// Topics that match the regular expressions of the members.
    regexes: BTreeMap<String, ConsumerGroupRegularExpressionValue>,
    /// `true` if the log contains a partition metadata record, which Kafka wrote before 4.1.
    has_partition_metadata: bool,
    /// Version of the cluster metadata that the subscriptions were last checked against. It is not recorded.
    compared_metadata: Option<i64>,
}

impl ConsumerGroup {
    /// Returns the names of the topics that a member subscribes to, by name or regular expression.
    fn subscription<'a>(&'a self, member: &'a ConsumerMember) -> impl Iterator<Item = &'a str> {
        let resolved = member.regex().and_then(|regex| self.protocol_state.regexes.get(regex));
        let matched = resolved.into_iter().flat_map(|resolved| &resolved.topics);
        member.metadata.subscribed_topic_names.iter().chain(matched).map(String::as_str)
    }

    /// Returns the existing topics that a member subscribes to.
    fn subscribed_topic_ids(&self, member: &ConsumerMember, cluster: &ClusterMetadata) -> BTreeSet<TopicId> {
        self.subscription(member).filter_map(|name| Some(cluster.topic(name)?.id)).collect()
    }

    /// Returns the regular expressions that members subscribe to.
    fn subscribed_regexes(&self) -> BTreeSet<&str> {
        self.members.values().filter_map(|member| member.regex()).collect()
    }

    /// Returns the names of all topics that any member subscribes to.
    pub(crate) fn subscribed_topics(&self) -> BTreeSet<&str> {
        self.members.values().flat_map(|member| self.subscription(member)).collect()
    }

    /// Returns true if any member subscribes to the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.members.values().any(|member| self.subscription(member).any(|name| name == topic))
    }

    /// Returns the partitions that members other than `except` own or may still own.
    fn taken_partitions(&self, except: &str) -> BTreeSet<(TopicId, PartitionId)> {
        let others = self.members.values().filter(|member| &*member.id != except);
        let assignments = others.flat_map(|member| [&member.assigned, &member.pending_revocation]);
        assignments
            .flatten()
            .flat_map(|(topic, partitions)| partitions.keys().map(move |partition| (*topic, *partition)))
            .collect()
    }

    /// Returns the assignor that most members prefer, or `None` if no member has a preference. Like Kafka, prefers
    /// `uniform` to `range` if there are as many votes for each.
    pub(crate) fn preferred_assignor(&self) -> Option<&str> {
        let mut votes = BTreeMap::<&str, usize>::new();
        for name in self.members.values().filter_map(|member| member.metadata.server_assignor.as_deref()) {
            *votes.entry(name).or_default() += 1;
        }
        votes.into_iter().max_by_key(|(name, count)| (*count, *name)).map(|(name, _)| name)
    }
}
