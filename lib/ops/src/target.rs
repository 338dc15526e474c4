//! Names the objects of changes, for their results and their identities.

use kr_client::admin::{Acl, ConfigTarget, QuotaEntity, TopicPartition};
use kr_wire::ids::NodeId;

/// Object of a change.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// Topic.
    Topic(String),
    /// Records of a topic.
    Records(String),
    /// Partition.
    Partition(TopicPartition),
    /// Broker or controller.
    Node(NodeId),
    /// Replica on a broker.
    Replica(TopicPartition, NodeId),
    /// Configs of a resource.
    Configs(ConfigTarget),
    /// Connector of Kafka Connect.
    Connector(String),
    /// ACL.
    Acl(Acl),
    /// Credentials of a user.
    User(String),
    /// Quotas of an entity.
    Quota(QuotaEntity),
    /// Group.
    Group(String),
    /// Committed offset of a group.
    Offset(String, TopicPartition),
    /// Open transaction of a producer id.
    Transaction(TopicPartition, i64),
    /// Transactional id.
    TransactionalId(String),
    /// Member, token or subject.
    Named(String),
}
