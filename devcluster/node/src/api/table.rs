//! Table of the APIs that a node serves and advertises, with one row per API. [`super::route`] explains the cells.
//!
//! A row supports all versions that `kr_wire` has, unless it names a `max_version`.

use kr_metadata::controller::{Controller, Outcome};
use kr_wire::api::{ApiKey, ApiRow};
use kr_wire::message::{RequestKind, ResponseKind};

use super::body::Body;
use super::handlers::*;
use super::route::{Route, request, route};
use crate::event::Listener;

/// Row of the table.
struct Api {
    key: ApiKey,
    max_version: i16,
    on_broker: Option<Route>,
    on_controller: Option<Route>,
}

macro_rules! table {
    (@max) => { i16::MAX };
    (@max $max:literal) => { $max };
    ($($api:ident $((max_version = $max:literal))? => $b:ident $(($bf:path))?, $c:ident $(($cf:path))?;)*) => {
        &[$(Api {
            key: ApiKey::$api,
            max_version: table!(@max $($max)?),
            on_broker: route!($api, $b $(, $bf)?),
            on_controller: route!($api, $c $(, $cf)?),
        }),*]
    };
}

/// Rows of the form `API => route on the broker listener, route on the controller listener;`.
static TABLE: &[Api] = table! {
    // Records.
    Produce => broker(produce::handle), none;
    Fetch => replicas(fetch::handle), raft(metadata_log::handle);
    ListOffsets => replicas(list_offsets::handle), none;
    OffsetForLeaderEpoch => replicas(offset_for_leader_epoch::handle), none;
    DeleteRecords => replicas(delete_records::handle), none;
    DescribeProducers => replicas(describe_producers::handle), none;
    DescribeLogDirs => broker(describe_log_dirs::handle), none;
    AlterReplicaLogDirs => broker(alter_replica_log_dirs::handle), none;

    // Discovery.
    ApiVersions => node(api_versions::handle), node(api_versions::handle);
    Metadata => auto_create(metadata::handle), none;
    FindCoordinator => auto_create(find_coordinator::handle), none;
    DescribeCluster => view(describe_cluster::handle), view(describe_cluster::handle);
    DescribeTopicPartitions => view(describe_topic_partitions::handle), none;

    // Classic groups, consumer groups and committed offsets.
    JoinGroup => groups(groups::join), none;
    SyncGroup => groups(groups::sync), none;
    Heartbeat => groups(groups::heartbeat), none;
    LeaveGroup => groups(groups::leave), none;
    ListGroups => groups(groups::list), none;
    DescribeGroups => groups(groups::describe), none;
    DeleteGroups => groups(groups::delete), none;
    ConsumerGroupHeartbeat => groups(groups::consumer_heartbeat), none;
    ConsumerGroupDescribe => groups(groups::consumer_describe), none;
    OffsetCommit => groups(groups::commit_offsets), none;
    OffsetFetch => groups(groups::fetch_offsets), none;
    OffsetDelete => groups(groups::delete_offsets), none;

    // Streams groups.
    StreamsGroupHeartbeat => groups(streams_groups::heartbeat), none;
    StreamsGroupDescribe => groups(streams_groups::describe), none;

    // Share groups.
    ShareGroupHeartbeat => groups(share_groups::heartbeat), none;
    ShareGroupDescribe => groups(share_groups::describe), none;
    DescribeShareGroupOffsets => groups(share_groups::describe_offsets), none;
    AlterShareGroupOffsets => groups(share_groups::alter_offsets), none;
    DeleteShareGroupOffsets => groups(share_groups::delete_offsets), none;
    ShareFetch => shares(share_fetch::handle), none;
    ShareAcknowledge => shares(share_acknowledge::handle), none;
    InitializeShareGroupState => shares(share_state::handle), none;
    ReadShareGroupState => shares(share_state::handle), none;
    WriteShareGroupState => shares(share_state::handle), none;
    DeleteShareGroupState => shares(share_state::handle), none;
    ReadShareGroupStateSummary => shares(share_state::handle), none;

    // Transactions.
    InitProducerId => transactions(init_producer_id::handle), none;
    AddPartitionsToTxn => transactions(transactions::add_partitions), none;
    AddOffsetsToTxn => transactions(transactions::add_offsets), none;
    EndTxn => transactions(transactions::end), none;
    DescribeTransactions => transactions(transactions::describe), none;
    ListTransactions => transactions(transactions::list), none;
    TxnOffsetCommit => transactions(txn_offset_commit::handle), none;
    WriteTxnMarkers => transactions(write_txn_markers::handle), none;

    // Topics and partitions.
    CreateTopics => forward, controller(Controller::create_topics);
    DeleteTopics => forward, controller(Controller::delete_topics);
    CreatePartitions => forward, controller(Controller::create_partitions);
    ElectLeaders => forward, controller(Controller::elect_leaders);
    AlterPartitionReassignments => forward, controller(Controller::alter_partition_reassignments);
    ListPartitionReassignments => forward, controller(Controller::list_partition_reassignments);

    // Configs, quotas and features.
    DescribeConfigs => view(describe_configs::handle), view(describe_configs::handle);
    ListConfigResources => view(list_config_resources::handle), none;
    AlterConfigs => forward(alter_configs::take_refused), controller(Controller::alter_configs);
    IncrementalAlterConfigs => forward(alter_configs::take_refused), controller(Controller::incremental_alter_configs);
    DescribeClientQuotas => view(describe_client_quotas::handle), none;
    AlterClientQuotas => forward, controller(Controller::alter_client_quotas);
    UpdateFeatures => forward, controller(Controller::update_features);

    // Security.
    DescribeAcls => view(describe_acls::handle), none;
    CreateAcls => forward, controller(Controller::create_acls);
    DeleteAcls => forward, controller(Controller::delete_acls);
    DescribeUserScramCredentials => view(describe_user_scram_credentials::handle), none;
    AlterUserScramCredentials => forward, controller(Controller::alter_user_scram_credentials);
    SaslHandshake => constant(sasl::reject), constant(sasl::reject);
    SaslAuthenticate => constant(sasl::reject), constant(sasl::reject);
    CreateDelegationToken => constant(delegation_tokens::reject), constant(delegation_tokens::reject);
    RenewDelegationToken => constant(delegation_tokens::reject), constant(delegation_tokens::reject);
    ExpireDelegationToken => constant(delegation_tokens::reject), constant(delegation_tokens::reject);
    DescribeDelegationToken => constant(delegation_tokens::reject), constant(delegation_tokens::reject);

    // Nodes and their requests to the active controller.
    BrokerRegistration => none, controller(Controller::register_broker);
    // Version 2 contains cordoned log directories (KIP-1066), which the metadata does not support.
    BrokerHeartbeat (max_version = 1) => none, controller(Controller::heartbeat);
    ControllerRegistration => none, controller(Controller::register_controller);
    UnregisterBroker => forward, controller(Controller::unregister_broker);
    UnregisterController => forward, controller(Controller::unregister_controller);
    AlterPartition => none, controller(Controller::alter_partition);
    AllocateProducerIds => none, controller(Controller::allocate_producer_ids);
    AssignReplicasToDirs => none, controller(Controller::assign_replicas_to_dirs);
    Envelope => none, envelope;

    // Quorum.
    Vote => none, raft(raft::handle);
    BeginQuorumEpoch => none, raft(raft::handle);
    EndQuorumEpoch => none, raft(raft::handle);
    FetchSnapshot => none, raft(raft::handle);
    DescribeQuorum => forward, node(describe_quorum::handle);
    AddRaftVoter => constant(raft_voters::reject_add), constant(raft_voters::reject_add);
    RemoveRaftVoter => constant(raft_voters::reject_remove), constant(raft_voters::reject_remove);
};

fn find(api_key: i16) -> Option<&'static Api> {
    TABLE.iter().find(|api| api.key as i16 == api_key)
}

/// Returns the route of an API on a listener, or `None` if the listener does not serve it.
pub(super) fn route_of(api_key: i16, listener: Listener) -> Option<Route> {
    let api = find(api_key)?;
    match listener {
        Listener::Broker => api.on_broker,
        Listener::Controller => api.on_controller,
    }
}

/// Returns true if a listener supports an API.
pub(super) fn serves(api_key: i16, listener: Listener) -> bool {
    route_of(api_key, listener).is_some()
}

/// Returns the lowest and highest supported version of an API.
pub fn versions(row: &ApiRow) -> (i16, i16) {
    (row.min, find(row.key).map_or(row.max, |api| api.max_version.min(row.max)))
}

/// Returns the keys of all APIs that a listener supports, in ascending order. Used for the protocol documentation.
pub fn served(listener: Listener) -> Vec<i16> {
    kr_wire::api::rows().iter().map(|row| row.key).filter(|key| serves(*key, listener)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows() -> impl Iterator<Item = (&'static Api, &'static ApiRow)> {
        TABLE.iter().map(|api| (api, kr_wire::api::row(api.key as i16).expect("Kafka has this API")))
    }

    #[test]
    fn each_api_has_one_row() {
        for (api, row) in rows() {
            assert!(find(row.key).is_some_and(|first| std::ptr::eq(first, api)), "{}", row.name);
        }
    }

    #[test]
    fn apis_are_served_only_on_the_listeners_that_kafka_allows() {
        for (api, row) in rows() {
            assert!(api.on_broker.is_none() || row.broker, "{} on the broker listener", row.name);
            assert!(api.on_controller.is_none() || row.controller, "{} on the controller listener", row.name);
        }
    }

    #[test]
    fn forwarded_apis_are_served_by_the_controller() {
        for (api, row) in rows() {
            if matches!(api.on_broker, Some(Route::Forward(_))) {
                assert!(row.forwardable && api.on_controller.is_some(), "{}", row.name);
            }
            assert!(!matches!(api.on_controller, Some(Route::Forward(_) | Route::Broker(_))), "{}", row.name);
        }
    }
}
