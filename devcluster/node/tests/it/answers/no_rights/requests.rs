//! Requests of each API for the contents of the populated cluster.

use kr_node::Listener;
use kr_wire::api::ApiKey;
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::{Offset, Uuid};
use kr_wire::message::RequestKind;
use kr_wire::messages::{self as m, BrokerId, GroupId, TopicName};

use super::cluster::{GROUPS, METADATA_TOPIC, METADATA_TOPIC_ID, Names, TOPIC, TRANSACTIONAL_ID};
use crate::answers::{streams_groups, versions};

/// Builds a struct of a message from the fields that differ from their defaults.
macro_rules! new {
    ($($name:ident)::+ { $($field:ident: $value:expr),* }) => {{
        let mut message = m::$($name)::+::default();
        $(message.$field = $value;)*
        message
    }};
}

/// Builds a list with one struct.
macro_rules! one {
    ($($message:tt)+) => { vec![new!($($message)+)] };
}

/// Builds a list with one request.
macro_rules! request {
    ($($message:tt)+) => { vec![new!($($message)+).into()] };
}

/// Makes a filter match all ACLs.
macro_rules! any_acl {
    ($filter:expr) => {
        $filter
            .with_resource_type_filter(1)
            .with_resource_name_filter(None)
            .with_pattern_type_filter(1)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1)
    };
}

fn orders() -> TopicName {
    TopicName(TOPIC.into())
}

fn metadata_log() -> TopicName {
    TopicName(METADATA_TOPIC.into())
}

fn billing() -> GroupId {
    GroupId(GROUPS[0].into())
}

fn workers() -> GroupId {
    GroupId(GROUPS[2].into())
}

fn payments() -> m::TransactionalId {
    m::TransactionalId(TRANSACTIONAL_ID.into())
}

/// Returns the element for partition 0.
fn first<T: Default>() -> Vec<T> {
    vec![T::default()]
}

/// Returns requests of an API. For APIs that are not listed here, those of the test of all versions are suitable.
pub fn requests(names: &Names, listener: Listener, api: ApiKey, version: i16) -> Vec<RequestKind> {
    records(names, listener, api, version)
        .or_else(|| groups(names, api, version))
        .or_else(|| share_groups(names, api))
        .or_else(|| transactions(names, api, version))
        .or_else(|| administration(names, api, version))
        .or_else(|| between_nodes(names, api))
        .unwrap_or_else(|| versions::requests(api as i16, version))
}

fn records(names: &Names, listener: Listener, api: ApiKey, version: i16) -> Option<Vec<RequestKind>> {
    Some(match api {
        ApiKey::Produce => {
            let mut batch = BatchBuilder::new(Offset(0));
            batch.push(1_700_000_000_000, None, Some(b"value"), &[]);
            let partitions = one!(produce_request::PartitionProduceData { records: Some(batch.build()) });
            let topics = one!(produce_request::TopicProduceData {
                name: orders(),
                topic_id: names.topic_id,
                partition_data: partitions
            });
            request!(ProduceRequest { acks: -1, timeout_ms: 5000, topic_data: topics })
        }
        ApiKey::Fetch => {
            let (name, id) = match listener {
                Listener::Broker => (orders(), names.topic_id),
                Listener::Controller => (metadata_log(), METADATA_TOPIC_ID),
            };
            let partitions = one!(fetch_request::FetchPartition { partition_max_bytes: 1 << 20 });
            let topics =
                one!(fetch_request::FetchTopic { topic: name, topic_id: id, partitions: partitions });
            let consumer = new!(FetchRequest { topics: topics });
            let mut follower = consumer.clone();
            *(if version < 15 { &mut follower.replica_id } else { &mut follower.replica_state.replica_id }) =
                BrokerId(2);
            vec![consumer.into(), follower.into()]
        }
        ApiKey::DescribeProducers => {
            let topics =
                one!(describe_producers_request::TopicRequest { name: orders(), partition_indexes: first() });
            request!(DescribeProducersRequest { topics: topics })
        }
        ApiKey::Metadata => {
            let named = |name: &'static str| {
                new!(metadata_request::MetadataRequestTopic { name: Some(TopicName(name.into())) })
            };
            // The default allows the creation of the missing topic.
            let mut all: Vec<RequestKind> =
                request!(MetadataRequest { topics: Some(vec![named(TOPIC), named("new")]) });
            all.push(new!(MetadataRequest { topics: (version == 0).then(Vec::new) }).into());
            if version >= 12 {
                let by_id =
                    one!(metadata_request::MetadataRequestTopic { name: None, topic_id: names.topic_id });
                all.push(new!(MetadataRequest { topics: Some(by_id) }).into());
            }
            all
        }
        ApiKey::ApiVersions => {
            request!(ApiVersionsRequest {
                client_software_name: "tests".into(),
                client_software_version: "1".into()
            })
        }
        _ => return None,
    })
}

fn groups(names: &Names, api: ApiKey, version: i16) -> Option<Vec<RequestKind>> {
    let member = || names.member_id.clone();
    Some(match api {
        ApiKey::FindCoordinator => {
            let keys =
                [(0, GROUPS[0]), (1, TRANSACTIONAL_ID)].into_iter().take(if version == 0 { 1 } else { 2 });
            let find = |(kind, key): (i8, &'static str)| match version {
                ..4 => new!(FindCoordinatorRequest { key_type: kind, key: key.into() }).into(),
                _ => {
                    new!(FindCoordinatorRequest { key_type: kind, coordinator_keys: vec![key.into()] }).into()
                }
            };
            keys.map(find).collect()
        }
        ApiKey::JoinGroup => {
            let mut join = new!(JoinGroupRequest { group_id: billing(), session_timeout_ms: 300_000 });
            join.rebalance_timeout_ms = if version == 0 { -1 } else { 300_000 };
            join.protocol_type = "consumer".into();
            join.protocols = one!(join_group_request::JoinGroupRequestProtocol { name: "range".into() });
            vec![join.into()]
        }
        ApiKey::SyncGroup => {
            let mut sync =
                new!(SyncGroupRequest { group_id: billing(), generation_id: 1, member_id: member() });
            (sync.protocol_type, sync.protocol_name) = (Some("consumer".into()), Some("range".into()));
            vec![sync.into()]
        }
        ApiKey::Heartbeat => {
            request!(HeartbeatRequest { group_id: billing(), generation_id: 1, member_id: member() })
        }
        ApiKey::LeaveGroup if version < 3 => {
            request!(LeaveGroupRequest { group_id: billing(), member_id: member() })
        }
        ApiKey::LeaveGroup => {
            let members = one!(leave_group_request::MemberIdentity { member_id: member() });
            request!(LeaveGroupRequest { group_id: billing(), members: members })
        }
        ApiKey::ListGroups => vec![m::ListGroupsRequest::default().into()],
        ApiKey::DescribeGroups => request!(DescribeGroupsRequest { groups: vec![billing()] }),
        ApiKey::DeleteGroups => request!(DeleteGroupsRequest { groups_names: vec![billing()] }),
        ApiKey::OffsetCommit => {
            let topics = one!(offset_commit_request::OffsetCommitRequestTopic {
                name: orders(),
                topic_id: names.topic_id,
                partitions: first()
            });
            request!(OffsetCommitRequest { group_id: billing(), topics: topics })
        }
        ApiKey::OffsetFetch if version < 8 => {
            let topics = one!(offset_fetch_request::OffsetFetchRequestTopic {
                name: orders(),
                partition_indexes: first()
            });
            request!(OffsetFetchRequest { group_id: billing(), topics: Some(topics) })
        }
        ApiKey::OffsetFetch => {
            let groups =
                one!(offset_fetch_request::OffsetFetchRequestGroup { group_id: billing(), topics: None });
            request!(OffsetFetchRequest { groups: groups })
        }
        ApiKey::OffsetDelete => {
            let topics =
                one!(offset_delete_request::OffsetDeleteRequestTopic { name: orders(), partitions: first() });
            request!(OffsetDeleteRequest { group_id: billing(), topics: topics })
        }
        ApiKey::StreamsGroupHeartbeat => vec![streams_groups::joining(GROUPS[3], "one").into()],
        _ => return None,
    })
}

fn share_groups(names: &Names, api: ApiKey) -> Option<Vec<RequestKind>> {
    macro_rules! topics {
        ($($name:ident)::+) => { one!($($name)::+ { topic_id: names.topic_id, partitions: first() }) };
    }
    macro_rules! state {
        ($request:ident, $($topic:ident)::+) => { request!($request { group_id: workers().0, topics: topics!($($topic)::+) }) };
    }
    Some(match api {
        ApiKey::ShareFetch => {
            let mut fetch =
                new!(ShareFetchRequest { group_id: Some(workers()), member_id: Some("one".into()) });
            fetch.max_records = 1;
            // Without topics, only the right on the group keeps the user from opening a session.
            vec![fetch.clone().with_topics(topics!(share_fetch_request::FetchTopic)).into(), fetch.into()]
        }
        ApiKey::ShareAcknowledge => {
            let mut ack =
                new!(ShareAcknowledgeRequest { group_id: Some(workers()), member_id: Some("one".into()) });
            (ack.share_session_epoch, ack.topics) = (1, topics!(share_acknowledge_request::AcknowledgeTopic));
            vec![ack.into()]
        }
        ApiKey::DescribeShareGroupOffsets => {
            let group =
                m::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup::default();
            request!(DescribeShareGroupOffsetsRequest {
                groups: vec![group.with_group_id(workers()).with_topics(None)]
            })
        }
        ApiKey::AlterShareGroupOffsets => {
            let topic = m::alter_share_group_offsets_request::AlterShareGroupOffsetsRequestTopic::default();
            let topic = topic.with_topic_name(orders()).with_partitions(first());
            request!(AlterShareGroupOffsetsRequest { group_id: workers(), topics: vec![topic] })
        }
        ApiKey::DeleteShareGroupOffsets => {
            let topic = m::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic::default();
            request!(DeleteShareGroupOffsetsRequest {
                group_id: workers(),
                topics: vec![topic.with_topic_name(orders())]
            })
        }
        ApiKey::InitializeShareGroupState => {
            state!(
                InitializeShareGroupStateRequest,
                initialize_share_group_state_request::InitializeStateData
            )
        }
        ApiKey::ReadShareGroupState => {
            state!(ReadShareGroupStateRequest, read_share_group_state_request::ReadStateData)
        }
        ApiKey::WriteShareGroupState => {
            state!(WriteShareGroupStateRequest, write_share_group_state_request::WriteStateData)
        }
        ApiKey::DeleteShareGroupState => {
            state!(DeleteShareGroupStateRequest, delete_share_group_state_request::DeleteStateData)
        }
        ApiKey::ReadShareGroupStateSummary => {
            state!(
                ReadShareGroupStateSummaryRequest,
                read_share_group_state_summary_request::ReadStateSummaryData
            )
        }
        _ => return None,
    })
}

fn transactions(names: &Names, api: ApiKey, version: i16) -> Option<Vec<RequestKind>> {
    let (id, epoch) = (names.producer_id, names.producer_epoch);
    macro_rules! of_producer {
        ($($message:tt)+) => {
            new!($($message)+).with_transactional_id(payments()).with_producer_id(id).with_producer_epoch(epoch)
        };
    }
    Some(match api {
        ApiKey::InitProducerId => {
            let init =
                |id| new!(InitProducerIdRequest { transactional_id: id, transaction_timeout_ms: 300_000 });
            vec![init(Some(payments())).into(), init(None).into()]
        }
        ApiKey::AddPartitionsToTxn => {
            let topics = one!(add_partitions_to_txn_request::AddPartitionsToTxnTopic {
                name: orders(),
                partitions: first()
            });
            if version >= 4 {
                let added = of_producer!(add_partitions_to_txn_request::AddPartitionsToTxnTransaction {
                    topics: topics
                });
                return Some(request!(AddPartitionsToTxnRequest { transactions: vec![added] }));
            }
            let request = m::AddPartitionsToTxnRequest::default()
                .with_v3_and_below_transactional_id(payments())
                .with_v3_and_below_producer_id(id)
                .with_v3_and_below_producer_epoch(epoch);
            vec![request.with_v3_and_below_topics(topics).into()]
        }
        ApiKey::AddOffsetsToTxn => vec![of_producer!(AddOffsetsToTxnRequest { group_id: billing() }).into()],
        ApiKey::EndTxn => vec![of_producer!(EndTxnRequest { committed: true }).into()],
        ApiKey::TxnOffsetCommit => {
            let topic = m::txn_offset_commit_request::TxnOffsetCommitRequestTopic::default();
            let topic = topic.with_name(orders()).with_topic_id(names.topic_id).with_partitions(first());
            vec![of_producer!(TxnOffsetCommitRequest { group_id: billing(), topics: vec![topic] }).into()]
        }
        ApiKey::DescribeTransactions => {
            request!(DescribeTransactionsRequest { transactional_ids: vec![payments()] })
        }
        _ => return None,
    })
}

fn administration(names: &Names, api: ApiKey, version: i16) -> Option<Vec<RequestKind>> {
    Some(match api {
        ApiKey::CreateTopics => {
            let topic = m::create_topics_request::CreatableTopic::default()
                .with_num_partitions(1)
                .with_replication_factor(1);
            request!(CreateTopicsRequest { topics: vec![topic.with_name(orders())] })
        }
        ApiKey::DeleteTopics if version < 6 => request!(DeleteTopicsRequest { topic_names: vec![orders()] }),
        ApiKey::DeleteTopics => {
            let delete = |name, id: Uuid| {
                let topics = one!(delete_topics_request::DeleteTopicState { name: name, topic_id: id });
                new!(DeleteTopicsRequest { topics: topics }).into()
            };
            vec![delete(Some(orders()), Uuid::nil()), delete(None, names.topic_id)]
        }
        ApiKey::CreatePartitions => {
            let topics = one!(create_partitions_request::CreatePartitionsTopic {
                name: orders(),
                count: 2,
                assignments: None
            });
            request!(CreatePartitionsRequest { topics: topics })
        }
        ApiKey::ListPartitionReassignments => {
            let topic = m::list_partition_reassignments_request::ListPartitionReassignmentsTopics::default();
            let topic = topic.with_name(orders()).with_partition_indexes(first());
            request!(ListPartitionReassignmentsRequest { topics: Some(vec![topic]) })
        }
        ApiKey::AlterConfigs => {
            let resources = one!(alter_configs_request::AlterConfigsResource {
                resource_type: 2,
                resource_name: orders().0
            });
            request!(AlterConfigsRequest { resources: resources })
        }
        ApiKey::IncrementalAlterConfigs => {
            use m::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
            let config =
                AlterableConfig::default().with_name("retention.ms".into()).with_value(Some("-1".into()));
            let resource =
                AlterConfigsResource::default().with_resource_type(2).with_resource_name(orders().0);
            request!(IncrementalAlterConfigsRequest { resources: vec![resource.with_configs(vec![config])] })
        }
        ApiKey::AlterClientQuotas => {
            let entity = one!(alter_client_quotas_request::EntityData {
                entity_type: "user".into(),
                entity_name: Some("ann".into())
            });
            let ops =
                one!(alter_client_quotas_request::OpData { key: "producer_byte_rate".into(), value: 5.0 });
            let entries = one!(alter_client_quotas_request::EntryData { entity: entity, ops: ops });
            request!(AlterClientQuotasRequest { entries: entries })
        }
        ApiKey::AlterUserScramCredentials => {
            let user = m::alter_user_scram_credentials_request::ScramCredentialUpsertion::default()
                .with_name("ann".into())
                .with_mechanism(1)
                .with_iterations(4096)
                .with_salt("salt".into())
                .with_salted_password(vec![7; 32].into());
            request!(AlterUserScramCredentialsRequest { upsertions: vec![user] })
        }
        ApiKey::CreateAcls => {
            let acl = m::create_acls_request::AclCreation::default()
                .with_resource_type(2)
                .with_resource_name(orders().0)
                .with_resource_pattern_type(3)
                .with_principal("User:ann".into())
                .with_host("*".into())
                .with_operation(3)
                .with_permission_type(3);
            request!(CreateAclsRequest { creations: vec![acl] })
        }
        ApiKey::DescribeAcls => vec![any_acl!(m::DescribeAclsRequest::default()).into()],
        ApiKey::DeleteAcls => {
            request!(DeleteAclsRequest {
                filters: vec![any_acl!(m::delete_acls_request::DeleteAclsFilter::default())]
            })
        }
        // Every user may create a token for itself, and older versions cannot name another owner.
        ApiKey::CreateDelegationToken => {
            let create = m::CreateDelegationTokenRequest::default().with_max_lifetime_ms(-1);
            let create = create
                .with_owner_principal_type(Some("User".into()))
                .with_owner_principal_name(Some("ann".into()));
            if version < 3 { Vec::new() } else { vec![create.into()] }
        }
        ApiKey::RenewDelegationToken => {
            request!(RenewDelegationTokenRequest { hmac: names.token_hmac.clone() })
        }
        ApiKey::ExpireDelegationToken => {
            request!(ExpireDelegationTokenRequest { hmac: names.token_hmac.clone() })
        }
        ApiKey::DescribeDelegationToken => request!(DescribeDelegationTokenRequest { owners: None }),
        ApiKey::UnregisterBroker => request!(UnregisterBrokerRequest { broker_id: BrokerId(1) }),
        ApiKey::UnregisterController => request!(UnregisterControllerRequest { controller_id: 1 }),
        _ => return None,
    })
}

fn between_nodes(names: &Names, api: ApiKey) -> Option<Vec<RequestKind>> {
    macro_rules! of_metadata_log {
        ($request:ident, $module:ident) => {
            request!($request {
                topics: one!($module::TopicData { topic_name: metadata_log(), partitions: first() })
            })
        };
    }
    Some(match api {
        ApiKey::BrokerRegistration => request!(BrokerRegistrationRequest { broker_id: BrokerId(2) }),
        ApiKey::BrokerHeartbeat => {
            request!(BrokerHeartbeatRequest { broker_id: BrokerId(1), want_fence: true })
        }
        ApiKey::ControllerRegistration => request!(ControllerRegistrationRequest { controller_id: 2 }),
        ApiKey::AlterPartition => {
            let topics =
                one!(alter_partition_request::TopicData { topic_id: names.topic_id, partitions: first() });
            request!(AlterPartitionRequest { broker_id: BrokerId(1), topics: topics })
        }
        ApiKey::AssignReplicasToDirs => {
            let topics = one!(assign_replicas_to_dirs_request::TopicData {
                topic_id: names.topic_id,
                partitions: first()
            });
            let directories = one!(assign_replicas_to_dirs_request::DirectoryData { topics: topics });
            request!(AssignReplicasToDirsRequest { broker_id: BrokerId(1), directories: directories })
        }
        ApiKey::Envelope => vec![m::EnvelopeRequest::default().into()],
        ApiKey::Vote => of_metadata_log!(VoteRequest, vote_request),
        ApiKey::BeginQuorumEpoch => of_metadata_log!(BeginQuorumEpochRequest, begin_quorum_epoch_request),
        ApiKey::EndQuorumEpoch => of_metadata_log!(EndQuorumEpochRequest, end_quorum_epoch_request),
        ApiKey::FetchSnapshot => {
            let topics =
                one!(fetch_snapshot_request::TopicSnapshot { name: metadata_log(), partitions: first() });
            let snapshot =
                |id| new!(FetchSnapshotRequest { replica_id: BrokerId(id), topics: topics.clone() }).into();
            vec![snapshot(-1), snapshot(2)]
        }
        _ => return None,
    })
}
