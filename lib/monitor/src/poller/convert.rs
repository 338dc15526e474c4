//! Converts responses of the client to observations. Pure.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{
    ClusterInfo, ClusterNode, ConfigEntry, ConfigSource, FoundOffset, GroupDescription, GroupListing, LogDir,
    Position, QuorumReplica as Replica, QuorumStatus, Reassignment, TopicPartition,
};
use kr_client::cluster_view::Topic;
use kr_client::versions::NodeVersions;
use kr_client::{Error, ErrorClass};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::features::METADATA_VERSION;
use kr_kafka::profile::MetadataStore;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, TopicId};
use kr_wire::messages::metadata_response::{MetadataResponse, MetadataResponseTopic};

use crate::snapshot::{
    Broker, Cluster, Directory, Group, GroupDetail, GroupMember, GroupOffset, Known, Mode,
    OngoingReassignment, Partition, Quorum, QuorumReplica, Time, TopicColumns, TopicConfig, TopicList,
    Topics, UnknownReason,
};

/// First version of Metadata with reliable leader epochs (KAFKA-9212).
const FIRST_WITH_EPOCHS: i16 = 9;

/// Formats an error with its causes on one line.
pub fn chain(error: &Error) -> Arc<str> {
    error.with_causes().into()
}

/// Returns the reason for missing data.
pub fn gap(error: &Error) -> UnknownReason {
    let text = chain(error);
    match error {
        _ if error.is_unsupported() => UnknownReason::Unsupported(text),
        // Unlike a missing right, this is no answer of the cluster, and ends with the next login.
        _ if error.is_failed_login() => UnknownReason::Unreachable(text),
        _ => match error.class() {
            ErrorClass::Denied | ErrorClass::Refused => UnknownReason::Denied(text),
            ErrorClass::Unreachable | ErrorClass::TimedOut => UnknownReason::Unreachable(text),
            ErrorClass::Caller | ErrorClass::Peer | ErrorClass::Temporary => UnknownReason::Failed(text),
        },
    }
}

/// Returns the reason for data that a silent broker has.
pub fn no_answer(broker: NodeId) -> UnknownReason {
    UnknownReason::Unreachable(format!("broker {broker} does not answer").into())
}

/// Converts the results of offset lookups.
pub fn offsets(
    found: BTreeMap<TopicPartition, Result<FoundOffset, Error>>,
) -> BTreeMap<TopicPartition, Known<Offset>> {
    let known = |result: Result<FoundOffset, Error>| match result {
        Ok(found) => found.offset.ok_or_else(|| UnknownReason::Failed("the broker reports no offset".into())),
        Err(error) => Err(gap(&error)),
    };
    found.into_iter().map(|(partition, result)| (partition, known(result))).collect()
}

/// Returns the topics of a Metadata response. `asked` contains the requested names, or `None` for all topics. Unchanged
/// topics are shared with `known`, so that an idle cluster needs no additional memory.
pub fn topics(
    response: &MetadataResponse,
    version: i16,
    asked: Option<&[Arc<str>]>,
    known: &TopicList,
) -> Topics {
    let mut room = TopicBuffers::default();
    let mut topics: Vec<Arc<TopicColumns>> = response
        .topics
        .iter()
        .filter(|topic| ErrorCode(topic.error_code).is_ok() || !topic.partitions.is_empty())
        .filter_map(|topic| {
            room.read(topic, version);
            Some(known.known(topic.name.as_ref()?, &room.columns))
        })
        .collect();
    topics.sort_by(|left, right| left.name.cmp(&right.name));
    let is_gone = |name: &&Arc<str>| {
        let told =
            response.topics.iter().find(|topic| topic.name.as_ref().is_some_and(|n| n.as_str() == &***name));
        told.is_some_and(|topic| topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0)
    };
    let gone = asked.unwrap_or_default().iter().filter(is_gone).cloned().collect();
    Topics { is_complete: asked.is_none(), topics, gone }
}

/// Buffers that are reused for each topic.
#[derive(Default)]
struct TopicBuffers {
    columns: TopicColumns,
    nodes: Vec<NodeId>,
}

impl TopicBuffers {
    /// Reads a topic without its name.
    fn read(&mut self, topic: &MetadataResponseTopic, version: i16) {
        self.columns.clear();
        self.columns.id = Some(TopicId(topic.topic_id)).filter(|id| !id.is_zero());
        self.columns.is_internal = topic.is_internal;
        let mut rows: Vec<_> = topic.partitions.iter().collect();
        rows.sort_by_key(|row| row.partition_index);
        for (index, row) in (0..).zip(rows) {
            // While the metadata of a new topic spreads, partitions may be missing. Ignore those after a gap.
            if row.partition_index != index {
                break;
            }
            let lists = [&row.replica_nodes, &row.isr_nodes, &row.offline_replicas];
            self.nodes.clear();
            self.nodes.extend(lists.into_iter().flatten().map(|id| NodeId(id.0)));
            let (replicas, rest) = self.nodes.split_at(row.replica_nodes.len());
            let (isr, offline) = rest.split_at(row.isr_nodes.len());
            let epoch =
                (version >= FIRST_WITH_EPOCHS).then(|| LeaderEpoch::from_wire(row.leader_epoch)).flatten();
            let leader = NodeId::from_wire(row.leader_id.0);
            self.columns.push(Partition { leader, epoch, replicas, isr, offline });
        }
    }
}

/// Converts a topic of the client's metadata.
pub(super) fn topic_columns(topic: &Topic) -> TopicColumns {
    let mut columns = TopicColumns::new(topic.name.as_str(), topic.id, topic.is_internal);
    for partition in &topic.partitions {
        columns.push(Partition {
            leader: partition.leader,
            epoch: partition.leader_epoch,
            replicas: &partition.replicas,
            isr: &partition.isr,
            offline: &partition.offline,
        });
    }
    columns
}

/// Converts reassignments in progress.
pub(super) fn reassignments(under_way: BTreeMap<TopicPartition, Reassignment>) -> Vec<OngoingReassignment> {
    let convert = |(topic_partition, Reassignment { adding, removing, .. })| OngoingReassignment {
        topic_partition,
        adding,
        removing,
    };
    under_way.into_iter().map(convert).collect()
}

/// Returns the place in which a broker keeps the metadata, if it tells.
pub(super) fn mode(versions: &NodeVersions) -> Option<Mode> {
    match versions.profile().store {
        MetadataStore::KRaft => Some(Mode::KRaft),
        MetadataStore::ZooKeeper if versions.is_migrating_broker() => Some(Mode::Migration),
        MetadataStore::ZooKeeper => Some(Mode::ZooKeeper),
        MetadataStore::Undisclosed => None,
    }
}

/// Converts the description of a cluster, with the versions of one of its brokers.
pub(super) fn cluster(versions: &NodeVersions, info: &ClusterInfo) -> Cluster {
    let broker = |broker: &ClusterNode| Broker {
        id: broker.id,
        address: broker.address.to_string().into(),
        rack: broker.rack.as_deref().map(Arc::from),
        is_fenced: broker.is_fenced == Some(true),
        epoch: None,
    };
    let metadata_version = versions.features.iter().find(|feature| feature.name == METADATA_VERSION);
    let mode = mode(versions);

    Cluster {
        id: info.cluster_id.as_deref().map(Arc::from),
        mode,
        release: versions.profile().release.map(|range| range.to_string().into()),
        metadata_version: metadata_version.and_then(|feature| feature.finalized),
        zookeeper_controller: if mode == Some(Mode::ZooKeeper) { info.controller } else { None },
        brokers: info.brokers.iter().map(broker).collect(),
    }
}

/// Converts the state of the quorum.
pub fn quorum(status: &QuorumStatus) -> Quorum {
    let replica = |replica: &Replica| {
        let node = status.nodes.iter().find(|node| node.id == replica.id);
        let listener = node.and_then(|node| node.listeners.first());
        QuorumReplica {
            id: replica.id,
            directory: replica.directory.map(|id| id.to_string().into()),
            end: replica.log_end_offset,
            last_fetch: replica.last_fetch_ms.map(Time),
            last_caught_up: replica.last_caught_up_ms.map(Time),
            address: listener.map(|(_, address)| address.to_string().into()),
        }
    };
    Quorum {
        leader: status.leader,
        epoch: status.leader_epoch,
        high_watermark: status.high_watermark,
        voters: status.voters.iter().map(replica).collect(),
        observers: status.observers.iter().map(replica).collect(),
    }
}

/// Converts a group of the list.
pub fn group(listing: &GroupListing) -> Group {
    Group {
        id: listing.id.as_str().into(),
        group_type: listing.group_type.as_deref().map(Arc::from),
        state: listing.state.as_deref().map(Arc::from),
        coordinator: listing.coordinator,
    }
}

/// Converts the details of a group.
pub fn group_detail(described: GroupDescription, offsets: Known<Vec<GroupOffset>>) -> GroupDetail {
    let member = |member: kr_client::admin::GroupMember| GroupMember {
        id: member.id.into(),
        instance: member.instance_id.map(Arc::from),
        client: member.client_id.into(),
        host: member.host.into(),
        epoch: member.epoch,
        assigned: member.assignment.unwrap_or_default(),
        target: member.target,
    };
    GroupDetail {
        id: described.id.into(),
        state: described.state.into(),
        assignor: described.assignor.map(Arc::from),
        epoch: described.epoch,
        assignment_epoch: described.assignment_epoch,
        members: described.members.into_iter().map(member).collect(),
        offsets,
    }
}

/// Converts the position of a group in a partition. `None` if there is no committed offset and nothing to read.
pub fn group_offset((topic_partition, position): (TopicPartition, Position)) -> Option<GroupOffset> {
    let committed = position.offset();
    if committed.is_none() && position.unread() == Some(0) {
        return None;
    }
    let end = position
        .log
        .end
        .ok_or_else(|| UnknownReason::Failed("the partition has no leader that answers".into()));
    // If the committed offset is below the log start offset, the group continues at the log start.
    let committed = committed.map(|at| position.log.start.map_or(at, |start| at.max(start)));
    Some(GroupOffset { topic_partition, committed, end })
}

/// Selects the topic configs that the screen shows.
pub fn topic_config(topic: &Arc<str>, entries: Result<Vec<ConfigEntry>, Error>) -> TopicConfig {
    let entries = match entries {
        Ok(entries) => entries,
        Err(error) => {
            let min_isr = Err(gap(&error));
            return TopicConfig { topic: Arc::clone(topic), min_isr, overrides: Vec::new() };
        }
    };

    let min_isr = entries.iter().find(|entry| entry.name == MIN_ISR);
    let min_isr = min_isr.and_then(|entry| entry.value.as_deref()?.parse().ok());
    let overrides = entries
        .into_iter()
        .filter(|entry| entry.source == ConfigSource::Topic)
        .map(|entry| {
            let value = if entry.is_sensitive { None } else { entry.value };
            (entry.name.into(), value.map(Arc::from))
        })
        .collect();

    let missing = || UnknownReason::Unsupported("the broker does not report min.insync.replicas".into());
    TopicConfig { topic: Arc::clone(topic), min_isr: min_isr.ok_or_else(missing), overrides }
}

/// Converts a log directory.
pub fn directory(directory: LogDir) -> Directory {
    let bytes = |bytes: Option<i64>| bytes.and_then(|bytes| u64::try_from(bytes).ok());
    let replicas = directory.replicas.into_iter().filter(|replica| !replica.is_future);
    let mut replicas: Vec<_> =
        replicas.map(|replica| (replica.partition, u64::try_from(replica.bytes).unwrap_or(0))).collect();
    replicas.sort_unstable();
    Directory {
        path: directory.path.into(),
        error: directory.failure.as_ref().map(chain),
        total_bytes: bytes(directory.total_bytes),
        usable_bytes: bytes(directory.usable_bytes),
        replicas,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_login_is_not_a_missing_right() {
        let source =
            kr_client::connection::SecurityError::Denied { mechanism: "PLAIN", reason: String::new() };
        let login = Error::Security { address: "b:9092".parse().unwrap(), source };
        assert!(matches!(gap(&login), UnknownReason::Unreachable(_)));
        let right = Error::from_response(
            kr_wire::api::ApiKey::DescribeQuorum,
            "describe the quorum",
            ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
            None,
        );
        assert!(matches!(gap(&right), UnknownReason::Denied(_)));
    }
}
