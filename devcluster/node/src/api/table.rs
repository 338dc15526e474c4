//! Table of the APIs that a node serves and advertises, with one row per API. [`super::route`] explains the routes, and
//! [`Rule`] the access rules.
//!
//! A row supports all versions that `kr_wire` has.

use kr_kafka::acl::AclOperation::{Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
use kr_metadata::controller::{Controller, Outcome};
use kr_wire::api::ApiKey;
use kr_wire::message::{RequestKind, ResponseKind};

use super::access::Rule::{self, *};
use super::access::filters::*;
use super::access::special::*;
use super::body::Body;
use super::handlers::*;
use super::route::{Route, request, route};
use crate::event::Listener;

/// Row of the table.
struct Api {
    key: ApiKey,
    on_broker: Option<Route>,
    on_controller: Option<Route>,
    access: &'static [Rule],
}

macro_rules! table {
    ($($api:ident => $b:ident $(($bf:path))?, $c:ident $(($cf:path))?, [$($rule:expr),+];)*) => {
        &[$(Api {
            key: ApiKey::$api,
            on_broker: route!($api, $b $(, $bf)?),
            on_controller: route!($api, $c $(, $cf)?),
            access: &[$($rule),+],
        }),*]
    };
}

/// Rows of the form `API => route on the broker listener, route on the controller listener, [access rules];`.
static TABLE: &[Api] = table! {
    // Records.
    Produce => broker(produce::handle), none, [InHandler];
    Fetch => replicas(fetch::handle), raft(metadata_log::handle), [InHandler];
    ListOffsets => replicas(list_offsets::handle), none, [OnEach(Describe)];
    OffsetForLeaderEpoch => replicas(offset_for_leader_epoch::handle), none, [Special(leader_epochs)];
    DeleteRecords => replicas(delete_records::handle), none, [OnEach(Delete)];
    DescribeProducers => replicas(describe_producers::handle), none, [OnEach(Read)];
    DescribeLogDirs => broker(describe_log_dirs::handle), none, [OnCluster(Describe)];
    AlterReplicaLogDirs => broker(alter_replica_log_dirs::handle), none, [OnCluster(Alter)];

    // Discovery.
    ApiVersions => node(api_versions::handle), node(api_versions::handle), [Anyone];
    Metadata => auto_create(metadata::handle), none, [InHandler];
    FindCoordinator => auto_create(find_coordinator::handle), none, [Special(coordinators)];
    DescribeCluster => view(describe_cluster::handle), view(describe_cluster::handle), [Special(controllers)];
    DescribeTopicPartitions => view(describe_topic_partitions::handle), none, [InHandler];

    // Classic groups, consumer groups and committed offsets.
    JoinGroup => groups(groups::join), none, [OnGroup(Read)];
    SyncGroup => groups(groups::sync), none, [OnGroup(Read)];
    Heartbeat => groups(groups::heartbeat), none, [OnGroup(Read)];
    LeaveGroup => groups(groups::leave), none, [OnGroup(Read)];
    ListGroups => groups(groups::list), none, [Filtered(listing)];
    DescribeGroups => groups(groups::describe), none, [OnEach(Describe), Special(group_operations)];
    DeleteGroups => groups(groups::delete), none, [OnEach(Delete)];
    ConsumerGroupHeartbeat => groups(groups::consumer_heartbeat), none, [OnGroup(Read), Special(subscription)];
    ConsumerGroupDescribe => groups(groups::consumer_describe), none,
        [OnEach(Describe), Filtered(group_topics), Special(group_operations)];
    OffsetCommit => groups(groups::commit_offsets), none, [OnGroup(Read), OnEach(Read)];
    OffsetFetch => groups(groups::fetch_offsets), none, [Special(committed_offsets), Filtered(topics)];
    OffsetDelete => groups(groups::delete_offsets), none, [OnGroup(Delete), OnEach(Read)];

    // Streams groups.
    StreamsGroupHeartbeat => groups(streams_groups::heartbeat), none, [OnGroup(Read), Special(subscription)];
    StreamsGroupDescribe => groups(streams_groups::describe), none,
        [OnEach(Describe), Filtered(group_topics), Special(group_operations)];

    // Share groups.
    ShareGroupHeartbeat => groups(share_groups::heartbeat), none, [OnGroup(Read), Special(subscription)];
    ShareGroupDescribe => groups(share_groups::describe), none,
        [OnEach(Describe), Filtered(group_topics), Special(group_operations)];
    DescribeShareGroupOffsets => groups(share_groups::describe_offsets), none, [OnEach(Describe), Filtered(topics)];
    AlterShareGroupOffsets => groups(share_groups::alter_offsets), none, [OnGroup(Read), OnEach(Read)];
    DeleteShareGroupOffsets => groups(share_groups::delete_offsets), none, [OnGroup(Delete), OnEach(Read)];
    ShareFetch => shares(share_fetch::handle), none, [OnGroup(Read), InHandler];
    ShareAcknowledge => shares(share_acknowledge::handle), none, [OnGroup(Read), OnEach(Read)];
    InitializeShareGroupState => shares(share_state::handle), none, [OnlyBrokers];
    ReadShareGroupState => shares(share_state::handle), none, [OnlyBrokers];
    WriteShareGroupState => shares(share_state::handle), none, [OnlyBrokers];
    DeleteShareGroupState => shares(share_state::handle), none, [OnlyBrokers];
    ReadShareGroupStateSummary => shares(share_state::handle), none, [OnlyBrokers];

    // Transactions.
    InitProducerId => transactions(init_producer_id::handle), none, [Special(producer_id)];
    AddPartitionsToTxn => transactions(transactions::add_partitions), none, [Special(added_partitions)];
    AddOffsetsToTxn => transactions(transactions::add_offsets), none, [OnTransaction(Write), OnGroup(Read)];
    EndTxn => transactions(transactions::end), none, [OnTransaction(Write)];
    DescribeTransactions => transactions(transactions::describe), none, [OnEach(Describe), Filtered(topics)];
    ListTransactions => transactions(transactions::list), none, [Filtered(listing)];
    TxnOffsetCommit => transactions(txn_offset_commit::handle), none,
        [OnTransaction(Write), OnGroup(Read), OnEach(Read)];
    WriteTxnMarkers => transactions(write_txn_markers::handle), none, [Special(markers)];

    // Topics and partitions.
    CreateTopics => forward, controller(Controller::create_topics), [Special(new_topics), Filtered(topic_configs)];
    DeleteTopics => forward, controller(Controller::delete_topics), [Special(deleted_topics)];
    CreatePartitions => forward, controller(Controller::create_partitions), [OnEach(Alter)];
    ElectLeaders => forward, controller(Controller::elect_leaders), [OnCluster(Alter)];
    AlterPartitionReassignments => forward, controller(Controller::alter_partition_reassignments), [OnCluster(Alter)];
    ListPartitionReassignments => forward, controller(Controller::list_partition_reassignments),
        [OnCluster(Describe)];

    // Configs, quotas and features.
    DescribeConfigs => view(describe_configs::handle), view(describe_configs::handle), [OnEach(DescribeConfigs)];
    ListConfigResources => view(list_config_resources::handle), none, [OnCluster(DescribeConfigs)];
    AlterConfigs => forward(alter_configs::take_refused), controller(Controller::alter_configs),
        [OnEach(AlterConfigs)];
    IncrementalAlterConfigs => forward(alter_configs::take_refused), controller(Controller::incremental_alter_configs),
        [OnEach(AlterConfigs)];
    DescribeClientQuotas => view(describe_client_quotas::handle), none, [OnCluster(DescribeConfigs)];
    AlterClientQuotas => forward, controller(Controller::alter_client_quotas), [OnCluster(AlterConfigs)];
    UpdateFeatures => forward, controller(Controller::update_features), [OnCluster(Alter)];

    // Security.
    DescribeAcls => view(describe_acls::handle), none, [OnCluster(Describe)];
    CreateAcls => forward, controller(Controller::create_acls), [OnCluster(Alter)];
    DeleteAcls => forward, controller(Controller::delete_acls), [OnCluster(Alter)];
    DescribeUserScramCredentials => view(describe_user_scram_credentials::handle), none, [OnCluster(Describe)];
    AlterUserScramCredentials => forward, controller(Controller::alter_user_scram_credentials), [OnCluster(Alter)];
    SaslHandshake => constant(sasl::reject), constant(sasl::reject), [Anyone];
    SaslAuthenticate => constant(sasl::reject), constant(sasl::reject), [Anyone];
    CreateDelegationToken => forward, for_sender(delegation_tokens::create), [InHandler];
    RenewDelegationToken => forward, for_sender(delegation_tokens::renew), [InHandler];
    ExpireDelegationToken => forward, for_sender(delegation_tokens::expire), [InHandler];
    DescribeDelegationToken => view(delegation_tokens::describe), view(delegation_tokens::describe), [InHandler];

    // Nodes and their requests to the active controller.
    BrokerRegistration => none, controller(Controller::register_broker), [OnlyNodes];
    BrokerHeartbeat => none, controller(Controller::heartbeat), [OnlyNodes];
    ControllerRegistration => none, controller(Controller::register_controller), [OnlyNodes];
    UnregisterBroker => forward, controller(Controller::unregister_broker), [OnCluster(Alter)];
    UnregisterController => forward, controller(Controller::unregister_controller), [OnCluster(Alter)];
    AlterPartition => none, controller(Controller::alter_partition), [OnlyNodes];
    AllocateProducerIds => none, controller(Controller::allocate_producer_ids), [OnlyNodes];
    AssignReplicasToDirs => none, controller(Controller::assign_replicas_to_dirs), [OnlyNodes];
    Envelope => none, envelope, [OnlyNodes];

    // Quorum.
    Vote => none, raft(raft::handle), [OnlyNodes];
    BeginQuorumEpoch => none, raft(raft::handle), [OnlyNodes];
    EndQuorumEpoch => none, raft(raft::handle), [OnlyNodes];
    FetchSnapshot => none, raft(raft::handle), [Special(snapshot)];
    DescribeQuorum => forward, node(describe_quorum::handle), [OnCluster(Describe)];
    AddRaftVoter => forward, voters(raft_voters::add), [OnCluster(Alter)];
    RemoveRaftVoter => forward, voters(raft_voters::remove), [OnCluster(Alter)];
    UpdateRaftVoter => none, raft(raft::handle), [OnlyNodes];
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

/// Returns the access rules that a listener applies. Forwarded requests are authorized by the active controller, which has
/// the newest ACLs, and also by the broker if it answers some of their items itself.
pub(super) fn access_rules(api_key: i16, listener: Listener) -> &'static [Rule] {
    match find(api_key) {
        Some(Api { on_broker: Some(Route::Forward(None)), .. }) if listener == Listener::Broker => &[],
        Some(api) => api.access,
        None => &[],
    }
}

/// Returns true if a listener supports an API.
pub(super) fn serves(api_key: i16, listener: Listener) -> bool {
    route_of(api_key, listener).is_some()
}

/// Returns the keys of all APIs that a listener supports, in ascending order. Used for the protocol documentation.
pub fn served(listener: Listener) -> Vec<i16> {
    kr_wire::api::rows().iter().map(|row| row.key).filter(|key| serves(*key, listener)).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::api::ApiRow;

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
    fn requests_that_only_controllers_serve_are_not_open_to_clients() {
        for (api, row) in
            rows().filter(|(api, _)| api.on_broker.is_none() && api.key != ApiKey::FetchSnapshot)
        {
            assert!(matches!(api.access, [OnlyNodes]), "{}", row.name);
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
