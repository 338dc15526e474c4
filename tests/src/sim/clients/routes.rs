//! Partition leaders that a client has learned from Metadata responses.

use std::collections::BTreeMap;

use kr_wire::ids::TopicId;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::metadata_request::MetadataRequestTopic;
use kr_wire::messages::{MetadataRequest, TopicName};

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply, any_broker, broker_at};
use crate::sim::agenda::MS;

/// Partition leaders and topic ids known to a client.
#[derive(Debug, Default)]
pub struct Routes {
    leaders: BTreeMap<(String, i32), i32>,
    ids: BTreeMap<String, TopicId>,
    asked: Option<u64>,
    is_stale: bool,
    next_at: u64,
}

/// Minimum time between two Metadata requests.
const PAUSE: u64 = 30 * MS;

impl Routes {
    /// Creates an empty table, which is filled by the first run.
    pub fn new() -> Self {
        Self { is_stale: true, ..Self::default() }
    }

    /// Returns the leader of a partition.
    pub fn leader(&self, topic: &str, partition: i32) -> Option<i32> {
        self.leaders.get(&(topic.to_owned(), partition)).copied()
    }

    /// Returns the id of a topic.
    pub fn id(&self, topic: &str) -> Option<TopicId> {
        self.ids.get(topic).copied()
    }

    /// Marks the table as outdated, so that it is updated.
    pub fn mark_stale(&mut self) {
        self.is_stale = true;
    }

    /// Sends a Metadata request if the table is outdated.
    pub fn run(&mut self, calls: &mut Calls, ctx: &mut Context<'_>) {
        if !self.is_stale || self.asked.is_some() || self.next_at > ctx.agenda.now() {
            return;
        }
        let mut request = MetadataRequest::default();
        let names = ctx.plan.topics.iter().map(|topic| {
            let mut wanted = MetadataRequestTopic::default();
            wanted.name = Some(TopicName(StrBytes::from_static_str(topic.name)));
            wanted
        });
        request.topics = Some(names.collect());
        request.allow_auto_topic_creation = false;
        let node = any_broker(ctx);
        self.asked =
            Some(calls.call(node, 12, &Body::Message(Box::new(RequestKind::Metadata(request))), ctx));
        self.next_at = ctx.agenda.now() + PAUSE;
        self.is_stale = false;
    }

    /// Handles an outcome. Returns true if it belongs to a Metadata request of this table.
    pub fn handle_outcome(&mut self, tag: u64, outcome: &Outcome) -> bool {
        if self.asked != Some(tag) {
            return false;
        }
        self.asked = None;
        let Some(Reply::Message(reply)) = outcome else {
            self.is_stale = true;
            return true;
        };
        let ResponseKind::Metadata(response) = &**reply else { return true };
        let brokers: BTreeMap<i32, i32> = response
            .brokers
            .iter()
            .filter_map(|broker| Some((broker.node_id.0, broker_at(broker.port)?)))
            .collect();
        for topic in &response.topics {
            let Some(name) = &topic.name else { continue };
            if topic.error_code != 0 {
                self.is_stale = true;
                continue;
            }
            self.ids.insert(name.0.to_string(), TopicId(topic.topic_id));
            for partition in &topic.partitions {
                let key = (name.0.to_string(), partition.partition_index);
                match brokers.get(&partition.leader_id.0) {
                    Some(node) => {
                        self.leaders.insert(key, *node);
                    }
                    None => {
                        self.leaders.remove(&key);
                        self.is_stale = true;
                    }
                }
            }
        }
        true
    }
}
