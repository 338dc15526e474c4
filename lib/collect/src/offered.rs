//! Tells data that a cluster does not offer from data that could not be read. It sends no request of its own.

use std::collections::BTreeSet;

use kr_client::versions::NodeVersions;
use kr_client::{Error, ErrorCode};
use kr_health::Data;
use kr_health::nodes::NodeFacts;
use kr_kafka::profile::MetadataStore;
use kr_wire::api::ApiKey;

/// API without which each kind of data cannot be read.
const NEEDED: [(Data, ApiKey); 7] = [
    (Data::TopicConfigs, ApiKey::DescribeConfigs),
    (Data::BrokerConfigs, ApiKey::DescribeConfigs),
    (Data::LogDirs, ApiKey::DescribeLogDirs),
    (Data::Quorum, ApiKey::DescribeQuorum),
    (Data::Reassignments, ApiKey::ListPartitionReassignments),
    (Data::Groups, ApiKey::ListGroups),
    (Data::Transactions, ApiKey::DescribeProducers),
];

/// Returns the data whose API a broker lacks.
pub(crate) fn without_api(versions: &NodeVersions) -> BTreeSet<Data> {
    let mut missing: BTreeSet<Data> =
        NEEDED.into_iter().filter(|(_, api)| !versions.offers(*api)).map(|(data, _)| data).collect();
    // There is no quorum that could be checked.
    if versions.profile().store == MetadataStore::ZooKeeper {
        missing.remove(&Data::Quorum);
    }
    missing
}

/// Returns the data about disks that all answers leave out. Kafka reports the free space from 3.3 on (KIP-827).
pub(crate) fn missing_in_answers(facts: &NodeFacts) -> Option<Data> {
    let disks = || facts.log_dirs.values().flatten();
    if facts.log_dirs.is_empty() || disks().any(|disk| disk.usable_bytes.is_some()) {
        None
    } else if disks().next().is_none() {
        Some(Data::LogDirs)
    } else {
        disks().any(|disk| disk.failure.is_none()).then_some(Data::DiskSpace)
    }
}

/// Returns true if an error means that the cluster does not offer this data.
pub(crate) fn is_refusal(data: Data, error: &Error, facts: &NodeFacts) -> bool {
    // MSK Serverless and Event Hubs answer so for all brokers. Kafka does so for one whose address leads to another.
    let rejects_brokers =
        matches!(error.code(), Some(ErrorCode::INVALID_REQUEST | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
    error.is_unsupported()
        || data == Data::BrokerConfigs
            && rejects_brokers
            && facts.configs.is_empty()
            && facts.misrouted.is_empty()
}
