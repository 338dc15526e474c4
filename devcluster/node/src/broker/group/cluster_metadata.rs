//! Data that the group coordinators get from the node: configs, and the topics and group configs of the cluster.
//!
//! The cluster metadata is built only when a request needs it and it has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use kr_coordinator::{
    ClusterMetadata, GroupConfig, GroupOverrides, GroupRequest, GroupSettings, GroupShard,
    GroupTimeOverrides, HiddenTopics, StreamsOverrides, TopicMetadata,
};
use kr_maps::CollectMap;
use kr_metadata::Delta;
use kr_metadata::image::{Image, Partition, ResourceType, Topic};
use kr_wire::ids::{NodeId, Offset};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::config::list_entries;

/// Maximum number of clients whose hidden topics are kept. Beyond that, all are forgotten.
const MAX_CLIENTS: usize = 100;

/// Data for the group coordinators of a broker.
pub(crate) struct GroupSetup {
    config: GroupConfig,
    /// Source of the seeds of new shards.
    rng: ChaCha8Rng,
    /// Cluster metadata for the shards. `None` if it has changed since it was last built.
    cluster: Option<Arc<ClusterMetadata>>,
    /// Topics that clients may not describe, by principal and address.
    hidden: BTreeMap<(String, IpAddr), HiddenTopics>,
}

impl GroupSetup {
    pub(crate) fn new(config: GroupConfig, seed: u64) -> Self {
        Self { config, rng: ChaCha8Rng::seed_from_u64(seed), cluster: None, hidden: BTreeMap::new() }
    }

    pub(crate) fn create_shard(&mut self) -> GroupShard {
        GroupShard::new(self.config.clone(), self.rng.next_u64())
    }

    /// Returns the cluster metadata, which `read` builds if it has changed.
    pub(crate) fn cluster_metadata(
        &mut self,
        read: impl FnOnce() -> ClusterMetadata,
    ) -> Arc<ClusterMetadata> {
        Arc::clone(self.cluster.get_or_insert_with(|| Arc::new(read())))
    }

    /// Returns the topics that a client may not describe. `find` lists them if topics or ACLs have changed.
    pub(crate) fn hidden_topics(
        &mut self,
        principal: &str,
        host: IpAddr,
        find: impl FnOnce() -> BTreeSet<Arc<str>>,
    ) -> HiddenTopics {
        if self.hidden.len() > MAX_CLIENTS {
            self.hidden.clear();
        }
        Arc::clone(self.hidden.entry((principal.to_owned(), host)).or_insert_with(|| Arc::new(find())))
    }

    /// Builds the cluster metadata again before the next use.
    pub(crate) fn forget_cluster_metadata(&mut self) {
        self.cluster = None;
        self.hidden.clear();
    }
}

/// Returns true if the response to a request depends on topics or group configs.
pub(crate) fn is_needed_for(request: &GroupRequest) -> bool {
    matches!(
        request,
        GroupRequest::ConsumerHeartbeat(_)
            | GroupRequest::ConsumerDescribe(_)
            | GroupRequest::StreamsHeartbeat(_)
            | GroupRequest::StreamsDescribe(_)
            | GroupRequest::Heartbeat(_)
            | GroupRequest::Join(_)
            | GroupRequest::Sync(_)
            | GroupRequest::Leave(_)
            | GroupRequest::ShareHeartbeat(_)
            | GroupRequest::ShareDescribe(_)
            | GroupRequest::SharePartitions(_)
            | GroupRequest::AlterShareOffsets(_)
            | GroupRequest::DeleteShareOffsets(_)
            | GroupRequest::Delete(_)
    )
}

/// Returns true if committed metadata changed the data for group coordinators. They do not need leaders and ISRs.
pub(crate) fn has_changed(delta: &Delta) -> bool {
    let is_placed_anew = |change: &kr_metadata::PartitionDelta| {
        change.before.as_ref().is_none_or(|before| before.replicas != change.after.replicas)
    };
    !delta.created.is_empty()
        || !delta.deleted.is_empty()
        || delta.acls
        || !delta.brokers.is_empty()
        || delta.configs.iter().any(|(kind, _)| matches!(kind, ResourceType::Group | ResourceType::Broker))
        || delta.partitions.iter().any(is_placed_anew)
}

/// Reads topics and group configs from the metadata image up to `applied`. Dynamic configs are those of the broker
/// `node`.
pub(crate) fn read(image: &Image, applied: Offset, node: NodeId) -> ClusterMetadata {
    let topics = image.topics().map(|topic| topic_metadata(image, topic));
    let names = image.configs().names(ResourceType::Group);
    let groups = names.map(|name| (name.to_owned(), overrides(image, name)));
    let names = image.configs().names(ResourceType::Group);
    let streams = names.map(|name| (name.to_owned(), streams_overrides(image, name)));
    let dynamic = |key: &str| {
        let of = |broker: &str| image.configs().get(ResourceType::Broker, broker, key);
        of(&node.to_string()).or_else(|| of("")).and_then(millis)
    };
    let settings = GroupSettings {
        groups: groups.collect_map(),
        streams: streams.collect_map(),
        assignment_interval: dynamic("group.consumer.assignment.interval.ms"),
        share_assignment_interval: dynamic("group.share.assignment.interval.ms"),
        streams_assignment_interval: dynamic("group.streams.assignment.interval.ms"),
    };
    ClusterMetadata::new(applied.0 - 1, topics, settings)
}

fn millis(text: &str) -> Option<Duration> {
    text.trim().parse().ok().map(Duration::from_millis)
}

fn topic_metadata(image: &Image, topic: &Topic) -> TopicMetadata {
    let racks = |partition: &Arc<Partition>| {
        let brokers = partition.replicas.iter().filter_map(|id| image.broker(*id));
        brokers.filter_map(|broker| broker.rack.clone()).collect()
    };
    let racks = topic.partitions.values().map(racks).collect();
    TopicMetadata { name: Arc::clone(&topic.name), id: topic.id, racks }
}

fn overrides(image: &Image, group: &str) -> GroupOverrides {
    GroupOverrides { consumer: times(image, group, "consumer"), share: times(image, group, "share") }
}

/// Returns the timeouts and intervals that a group sets for a protocol.
fn times(image: &Image, group: &str, protocol: &str) -> GroupTimeOverrides {
    let set = |key: &str| {
        image.configs().get(ResourceType::Group, group, &format!("{protocol}.{key}")).and_then(millis)
    };
    GroupTimeOverrides {
        session_timeout: set("session.timeout.ms"),
        heartbeat_interval: set("heartbeat.interval.ms"),
        assignment_interval: set("assignment.interval.ms"),
    }
}

fn streams_overrides(image: &Image, group: &str) -> StreamsOverrides {
    let own = |key: &str| image.configs().get(ResourceType::Group, group, key);
    StreamsOverrides {
        times: times(image, group, "streams"),
        initial_rebalance_delay: own("streams.initial.rebalance.delay.ms").and_then(millis),
        standby_replicas: own("streams.num.standby.replicas").and_then(|value| value.trim().parse().ok()),
        rack_aware_tags: own("streams.rack.aware.assignment.tags").map(list_entries),
    }
}
