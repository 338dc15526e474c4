//! Contradictions between a record and the image.

use kr_wire::ids::{BrokerEpoch, NodeId, PartitionId, TopicId, Uuid};

/// Error if a record contradicts the image. It stops the active controller. Other nodes count and skip the record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplayError {
    /// The name or id of a new topic already exists.
    #[error("topic {name:?} with id {id} exists already")]
    TopicExists {
        /// Topic name.
        name: String,
        /// Topic id.
        id: TopicId,
    },
    /// A record contains an unknown topic id.
    #[error("topic {id} does not exist")]
    UnknownTopic {
        /// Topic id.
        id: TopicId,
    },
    /// A record contains an unknown topic name.
    #[error("topic {name:?} does not exist")]
    UnknownTopicName {
        /// Topic name.
        name: String,
    },
    /// A record changes an unknown partition.
    #[error("partition {partition} of topic {id} does not exist")]
    UnknownPartition {
        /// Topic id.
        id: TopicId,
        /// Partition index.
        partition: PartitionId,
    },
    /// The number of directories differs from the number of replicas.
    #[error("partition {partition} of topic {id} does not have one directory per replica")]
    Directories {
        /// Topic id.
        id: TopicId,
        /// Partition index.
        partition: PartitionId,
    },
    /// A record contains an unknown broker or a wrong broker epoch.
    #[error("broker {id} is not registered with epoch {epoch}")]
    BrokerEpoch {
        /// Broker id.
        id: NodeId,
        /// Epoch in the record.
        epoch: BrokerEpoch,
        /// Registered epoch, if any.
        registered: Option<BrokerEpoch>,
    },
    /// A record removes an unknown controller.
    #[error("controller {id} is not registered")]
    UnknownController {
        /// Controller id.
        id: NodeId,
    },
    /// A record removes an unknown ACL.
    #[error("acl {id} does not exist")]
    UnknownAcl {
        /// ACL id.
        id: Uuid,
    },
    /// A record removes an unknown SCRAM credential.
    #[error("scram credential of user {user:?} does not exist")]
    UnknownCredential {
        /// User name.
        user: String,
    },
    /// A record removes an unknown delegation token.
    #[error("delegation token {id:?} does not exist")]
    UnknownToken {
        /// Token id.
        id: String,
    },
    /// A metadata transaction starts inside another one, or ends without having started.
    #[error("{record} is out of place: a metadata transaction is {}", if *open { "open" } else { "not open" })]
    Transaction {
        /// Name of the record.
        record: &'static str,
        /// True if a transaction was open.
        open: bool,
    },
}
