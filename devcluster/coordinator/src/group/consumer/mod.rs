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
mod index;
pub(crate) mod member;
pub(crate) mod metadata_hash;
mod reconcile;
mod regex;
mod replay;
pub(crate) mod request_check;

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::group_records::ConsumerGroupRegularExpressionValue;
use kr_wire::ids::TopicId;

use self::index::{MemberIndex, Subscription};
use self::regex::MatchingTopics;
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
    /// Like `regexes`, but before ACLs hide topics. They are not recorded.
    matching_topics: BTreeMap<String, MatchingTopics>,
    /// `true` if the log contains a partition metadata record, which Kafka wrote before 4.1.
    has_partition_metadata: bool,
    /// Version of the cluster metadata that the subscriptions were last checked against. It is not recorded.
    compared_metadata: Option<i64>,
    index: MemberIndex,
}

impl ConsumerGroup {
    /// Returns the names of the topics of a subscription by names and regular expression.
    fn topic_names<'a>(
        &'a self,
        names: &'a [String],
        regex: Option<&str>,
    ) -> impl Iterator<Item = &'a str> + use<'a> {
        let resolved = regex.and_then(|regex| self.protocol_state.regexes.get(regex));
        let matched = resolved.into_iter().flat_map(|resolved| &resolved.topics);
        names.iter().chain(matched).map(String::as_str)
    }

    /// Like [`Self::topic_names`], but returns the ids of those that exist.
    fn topic_ids(
        &self,
        names: &[String],
        regex: Option<&str>,
        cluster: &ClusterMetadata,
    ) -> BTreeSet<TopicId> {
        self.topic_names(names, regex).filter_map(|name| Some(cluster.topic(name)?.id)).collect()
    }

    /// Returns the different subscriptions of the members.
    fn subscriptions(&self) -> impl Iterator<Item = &Subscription> {
        self.protocol_state.index.subscriptions().map(|(subscription, _)| subscription)
    }

    /// Returns the regular expressions that members subscribe to.
    fn subscribed_regexes(&self) -> BTreeSet<&str> {
        self.subscriptions().filter_map(|subscription| subscription.regex.as_deref()).collect()
    }

    /// Returns the names of all topics that any member subscribes to.
    pub(crate) fn subscribed_topics(&self) -> BTreeSet<&str> {
        self.subscribed_names().collect()
    }

    /// Returns true if any member subscribes to the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.subscribed_names().any(|name| name == topic)
    }

    /// Like [`Self::subscribed_topics`], but names may repeat.
    fn subscribed_names(&self) -> impl Iterator<Item = &str> {
        self.subscriptions().flat_map(|wanted| self.topic_names(&wanted.names, wanted.regex.as_deref()))
    }

    /// Returns the assignor that most members prefer, or `None` if no member has a preference. Like Kafka, prefers
    /// `uniform` to `range` if there are as many votes for each.
    pub(crate) fn preferred_assignor(&self) -> Option<&str> {
        let mut votes = BTreeMap::<&str, usize>::new();
        for (subscription, members) in self.protocol_state.index.subscriptions() {
            if let Some(name) = &subscription.assignor {
                *votes.entry(name).or_default() += members.len();
            }
        }
        votes.into_iter().max_by_key(|(name, count)| (*count, *name)).map(|(name, _)| name)
    }
}
