//! Tables of the APIs and versions that a node supports. Nodes advertise exactly these.

use kr_wire::api::{ApiKey, ApiRow};

use crate::event::Listener;

/// APIs of the broker listener, in addition to forwarded ones.
const BROKER: &[ApiKey] = &[
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::ListOffsets,
    ApiKey::Metadata,
    ApiKey::OffsetCommit,
    ApiKey::OffsetFetch,
    ApiKey::FindCoordinator,
    ApiKey::JoinGroup,
    ApiKey::Heartbeat,
    ApiKey::LeaveGroup,
    ApiKey::SyncGroup,
    ApiKey::DescribeGroups,
    ApiKey::ListGroups,
    ApiKey::ApiVersions,
    ApiKey::DeleteRecords,
    ApiKey::InitProducerId,
    ApiKey::OffsetForLeaderEpoch,
    ApiKey::DescribeConfigs,
    ApiKey::DescribeLogDirs,
    ApiKey::DeleteGroups,
    ApiKey::OffsetDelete,
    ApiKey::DescribeCluster,
    ApiKey::DescribeTopicPartitions,
    ApiKey::AlterReplicaLogDirs,
    ApiKey::DescribeAcls,
    ApiKey::DescribeClientQuotas,
    ApiKey::DescribeUserScramCredentials,
    ApiKey::DescribeProducers,
    ApiKey::DescribeTransactions,
    ApiKey::ListTransactions,
    ApiKey::ListConfigResources,
    ApiKey::AddPartitionsToTxn,
    ApiKey::AddOffsetsToTxn,
    ApiKey::EndTxn,
    ApiKey::WriteTxnMarkers,
    ApiKey::TxnOffsetCommit,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ConsumerGroupDescribe,
    ApiKey::InitializeShareGroupState,
    ApiKey::ReadShareGroupState,
    ApiKey::WriteShareGroupState,
    ApiKey::DeleteShareGroupState,
    ApiKey::ReadShareGroupStateSummary,
    ApiKey::ShareFetch,
    ApiKey::ShareAcknowledge,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::ShareGroupDescribe,
    ApiKey::DescribeShareGroupOffsets,
    ApiKey::AlterShareGroupOffsets,
    ApiKey::DeleteShareGroupOffsets,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::StreamsGroupDescribe,
];

/// APIs of the controller listener, in addition to forwarded ones, which both listeners support.
const CONTROLLER: &[ApiKey] = &[
    ApiKey::Fetch,
    ApiKey::ApiVersions,
    ApiKey::DescribeConfigs,
    ApiKey::Vote,
    ApiKey::BeginQuorumEpoch,
    ApiKey::EndQuorumEpoch,
    ApiKey::AlterPartition,
    ApiKey::Envelope,
    ApiKey::FetchSnapshot,
    ApiKey::DescribeCluster,
    ApiKey::BrokerRegistration,
    ApiKey::BrokerHeartbeat,
    ApiKey::AllocateProducerIds,
    ApiKey::ControllerRegistration,
    ApiKey::AssignReplicasToDirs,
];

/// APIs that clients send to brokers but only the active controller answers (KIP-590).
const FORWARDED: &[ApiKey] = &[
    ApiKey::CreateTopics,
    ApiKey::DeleteTopics,
    ApiKey::CreatePartitions,
    ApiKey::AlterConfigs,
    ApiKey::IncrementalAlterConfigs,
    ApiKey::ElectLeaders,
    ApiKey::AlterPartitionReassignments,
    ApiKey::ListPartitionReassignments,
    ApiKey::DescribeQuorum,
    ApiKey::UpdateFeatures,
    ApiKey::UnregisterBroker,
    ApiKey::UnregisterController,
    ApiKey::AlterClientQuotas,
    ApiKey::AlterUserScramCredentials,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
];

/// APIs whose response never changes. Every node answers them on both listeners.
const CONSTANT: &[ApiKey] = &[
    ApiKey::SaslHandshake,
    ApiKey::SaslAuthenticate,
    ApiKey::CreateDelegationToken,
    ApiKey::RenewDelegationToken,
    ApiKey::ExpireDelegationToken,
    ApiKey::DescribeDelegationToken,
    ApiKey::AddRaftVoter,
    ApiKey::RemoveRaftVoter,
];

/// Returns true if a listener supports an API.
pub(crate) fn serves(api_key: i16, listener: Listener) -> bool {
    let own = match listener {
        Listener::Broker => BROKER,
        Listener::Controller => CONTROLLER,
    };
    own.iter().chain(FORWARDED).chain(CONSTANT).any(|key| *key as i16 == api_key)
}

/// Returns the lowest and highest supported version of an API.
pub fn versions(row: &ApiRow) -> (i16, i16) {
    const BROKER_HEARTBEAT: i16 = ApiKey::BrokerHeartbeat as i16;
    match row.key {
        // Version 2 contains cordoned log directories (KIP-1066), which the metadata does not support.
        BROKER_HEARTBEAT => (row.min, 1),
        _ => (row.min, row.max),
    }
}

/// Returns the keys of all APIs that a listener supports, in ascending order. Used for the protocol documentation.
pub fn served(listener: Listener) -> Vec<i16> {
    kr_wire::api::rows().iter().map(|row| row.key).filter(|key| serves(*key, listener)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_served_api_has_a_row_that_allows_it() {
        for (keys, listener) in [(BROKER, Listener::Broker), (CONTROLLER, Listener::Controller)] {
            for key in keys {
                let row = kr_wire::api::row(*key as i16).expect("served APIs are in the table");
                let allowed = match listener {
                    Listener::Broker => row.broker,
                    Listener::Controller => row.controller,
                };
                assert!(allowed, "{} on {listener:?}", row.name);
            }
        }
        for key in CONSTANT {
            let row = kr_wire::api::row(*key as i16).expect("served APIs are in the table");
            assert!(row.broker && row.controller, "{}", row.name);
        }
        for key in FORWARDED {
            let row = kr_wire::api::row(*key as i16).expect("served APIs are in the table");
            assert!(row.forwardable && row.broker && row.controller, "{}", row.name);
        }
    }
}
