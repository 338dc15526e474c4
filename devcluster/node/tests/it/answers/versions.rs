//! Tests that every advertised API is answered in every version. A response that cannot be encoded closes the
//! connection.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::header;
use kr_wire::message::{self, RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::messages::{ApiVersionsRequest, BrokerId, GroupId, TopicName};
use kr_wire::primitives::Writer;

use crate::answers::solo::Solo;

fn name(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn topic(text: &'static str) -> TopicName {
    TopicName(name(text))
}

/// Starts a node on which the topics `orders` and `__consumer_offsets` exist.
fn prepared() -> Solo {
    let mut solo = Solo::start(&[("offsets.topic.replication.factor", "1")]);
    let topics = vec![m::metadata_request::MetadataRequestTopic::default().with_name(Some(topic("orders")))];
    let metadata = m::MetadataRequest::default().with_topics(Some(topics));
    let coordinator = m::FindCoordinatorRequest::default().with_key(name("billing"));
    solo.run_until("both topics exist", |solo| {
        let found = solo.call(Listener::Broker, 3, &RequestKind::FindCoordinator(coordinator.clone()));
        let ResponseKind::FindCoordinator(found) = found else { panic!("unexpected answer") };
        let known = solo.call(Listener::Broker, 12, &RequestKind::Metadata(metadata.clone()));
        let ResponseKind::Metadata(known) = known else { panic!("unexpected answer") };
        found.error_code == 0 && known.topics[0].error_code == 0
    });
    solo
}

/// Returns requests of an API for existing and unknown items, so that the responses contain many fields. Returns none
/// for APIs that other tests cover.
pub fn requests(api_key: i16, version: i16) -> Vec<RequestKind> {
    let key = m::ApiKey::try_from(api_key).expect("an API");
    match key {
        m::ApiKey::Metadata => metadata(version),
        m::ApiKey::FindCoordinator => find_coordinator(version),
        m::ApiKey::DescribeCluster => describe_cluster(version),
        m::ApiKey::DescribeTopicPartitions => {
            let asked = |t| m::describe_topic_partitions_request::TopicRequest::default().with_name(topic(t));
            let named = m::DescribeTopicPartitionsRequest::default()
                .with_topics(vec![asked("orders"), asked("missing"), asked("__consumer_offsets")])
                .with_response_partition_limit(3);
            vec![
                RequestKind::DescribeTopicPartitions(named),
                RequestKind::DescribeTopicPartitions(m::DescribeTopicPartitionsRequest::default()),
            ]
        }
        m::ApiKey::DescribeConfigs => describe_configs(version),
        m::ApiKey::DescribeQuorum => {
            let partitions = vec![m::describe_quorum_request::PartitionData::default()];
            let asked = |t| {
                let topic = m::describe_quorum_request::TopicData::default().with_topic_name(topic(t));
                let topics = vec![topic.with_partitions(partitions.clone())];
                RequestKind::DescribeQuorum(m::DescribeQuorumRequest::default().with_topics(topics))
            };
            vec![asked("__cluster_metadata"), asked("orders")]
        }
        m::ApiKey::ListOffsets => list_offsets(),
        m::ApiKey::OffsetForLeaderEpoch => offset_for_leader_epoch(version),
        m::ApiKey::DeleteRecords => delete_records(),
        m::ApiKey::DescribeLogDirs => {
            let topics = vec![
                m::describe_log_dirs_request::DescribableLogDirTopic::default()
                    .with_topic(topic("orders"))
                    .with_partitions(vec![0, 9]),
            ];
            let all = m::DescribeLogDirsRequest::default().with_topics(None);
            let some = m::DescribeLogDirsRequest::default().with_topics(Some(topics));
            vec![RequestKind::DescribeLogDirs(all), RequestKind::DescribeLogDirs(some)]
        }
        m::ApiKey::InitProducerId => {
            let plain = m::InitProducerIdRequest::default().with_transactional_id(None);
            let transactional = plain.clone().with_transactional_id(Some(m::TransactionalId(name("t"))));
            vec![RequestKind::InitProducerId(plain), RequestKind::InitProducerId(transactional)]
        }
        m::ApiKey::AlterConfigs | m::ApiKey::IncrementalAlterConfigs => alter_configs(key),
        _ => match crate::answers::transactions::requests(key, version) {
            Some(request) => vec![request],
            None => controller_requests(key, version),
        },
    }
}

/// Returns requests that the active controller answers.
fn controller_requests(key: m::ApiKey, version: i16) -> Vec<RequestKind> {
    let names = |n: &[&'static str]| n.iter().map(|t| topic(t)).collect::<Vec<_>>();
    let request = match key {
        m::ApiKey::CreateTopics => {
            let asked = |t, partitions| {
                m::create_topics_request::CreatableTopic::default()
                    .with_name(topic(t))
                    .with_num_partitions(partitions)
                    .with_replication_factor(1)
            };
            let topics = vec![asked("made", 2), asked("orders", 1), asked("not/legal", 1), asked("none", 0)];
            RequestKind::CreateTopics(m::CreateTopicsRequest::default().with_topics(topics))
        }
        m::ApiKey::DeleteTopics if version >= 6 => {
            let asked = |t| m::delete_topics_request::DeleteTopicState::default().with_name(Some(topic(t)));
            let topics = vec![asked("made"), asked("missing")];
            RequestKind::DeleteTopics(m::DeleteTopicsRequest::default().with_topics(topics))
        }
        m::ApiKey::DeleteTopics => {
            let topics = names(&["made", "missing"]);
            RequestKind::DeleteTopics(m::DeleteTopicsRequest::default().with_topic_names(topics))
        }
        m::ApiKey::CreatePartitions => {
            let asked = |t, count| {
                let topic =
                    m::create_partitions_request::CreatePartitionsTopic::default().with_name(topic(t));
                topic.with_count(count).with_assignments(None)
            };
            let topics = vec![asked("orders", 1), asked("missing", 5)];
            RequestKind::CreatePartitions(m::CreatePartitionsRequest::default().with_topics(topics))
        }
        m::ApiKey::ElectLeaders => {
            let asked = |t| {
                m::elect_leaders_request::TopicPartitions::default()
                    .with_topic(topic(t))
                    .with_partitions(vec![0])
            };
            let topics = vec![asked("orders"), asked("missing")];
            RequestKind::ElectLeaders(m::ElectLeadersRequest::default().with_topic_partitions(Some(topics)))
        }
        m::ApiKey::AlterPartitionReassignments => {
            use m::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
            let asked = |t, replicas| {
                let partition = ReassignablePartition::default().with_replicas(replicas);
                ReassignableTopic::default().with_name(topic(t)).with_partitions(vec![partition])
            };
            let topics = vec![asked("orders", None), asked("missing", Some(vec![BrokerId(1)]))];
            let request = m::AlterPartitionReassignmentsRequest::default().with_topics(topics);
            RequestKind::AlterPartitionReassignments(request)
        }
        m::ApiKey::ListPartitionReassignments => {
            let request = m::ListPartitionReassignmentsRequest::default().with_topics(None);
            RequestKind::ListPartitionReassignments(request)
        }
        m::ApiKey::UpdateFeatures => {
            let update = m::update_features_request::FeatureUpdateKey::default()
                .with_feature(name("metadata.version"))
                .with_max_version_level(1000);
            RequestKind::UpdateFeatures(
                m::UpdateFeaturesRequest::default().with_feature_updates(vec![update]),
            )
        }
        m::ApiKey::UnregisterBroker => {
            let request = m::UnregisterBrokerRequest::default().with_broker_id(BrokerId(9));
            RequestKind::UnregisterBroker(request)
        }
        m::ApiKey::UnregisterController => {
            let request = m::UnregisterControllerRequest::default().with_controller_id(9);
            RequestKind::UnregisterController(request)
        }
        m::ApiKey::AllocateProducerIds => {
            let request = m::AllocateProducerIdsRequest::default().with_broker_id(BrokerId(1));
            RequestKind::AllocateProducerIds(request)
        }
        m::ApiKey::BrokerHeartbeat => {
            let request = m::BrokerHeartbeatRequest::default().with_broker_id(BrokerId(9));
            RequestKind::BrokerHeartbeat(request)
        }
        m::ApiKey::AlterPartition => {
            let request = m::AlterPartitionRequest::default().with_broker_id(BrokerId(1));
            RequestKind::AlterPartition(request)
        }
        m::ApiKey::AssignReplicasToDirs => {
            let request = m::AssignReplicasToDirsRequest::default().with_broker_id(BrokerId(1));
            RequestKind::AssignReplicasToDirs(request)
        }
        m::ApiKey::SaslHandshake => RequestKind::SaslHandshake(m::SaslHandshakeRequest::default()),
        m::ApiKey::SaslAuthenticate => RequestKind::SaslAuthenticate(m::SaslAuthenticateRequest::default()),
        m::ApiKey::DescribeAcls => RequestKind::DescribeAcls(m::DescribeAclsRequest::default()),
        m::ApiKey::CreateAcls => {
            let creations = vec![m::create_acls_request::AclCreation::default()];
            RequestKind::CreateAcls(m::CreateAclsRequest::default().with_creations(creations))
        }
        m::ApiKey::DeleteAcls => {
            let filters = vec![m::delete_acls_request::DeleteAclsFilter::default()];
            RequestKind::DeleteAcls(m::DeleteAclsRequest::default().with_filters(filters))
        }
        m::ApiKey::CreateDelegationToken => {
            RequestKind::CreateDelegationToken(m::CreateDelegationTokenRequest::default())
        }
        m::ApiKey::RenewDelegationToken => {
            RequestKind::RenewDelegationToken(m::RenewDelegationTokenRequest::default())
        }
        m::ApiKey::ExpireDelegationToken => {
            RequestKind::ExpireDelegationToken(m::ExpireDelegationTokenRequest::default())
        }
        m::ApiKey::DescribeDelegationToken => {
            RequestKind::DescribeDelegationToken(m::DescribeDelegationTokenRequest::default())
        }
        m::ApiKey::AddRaftVoter => RequestKind::AddRaftVoter(m::AddRaftVoterRequest::default()),
        m::ApiKey::RemoveRaftVoter => RequestKind::RemoveRaftVoter(m::RemoveRaftVoterRequest::default()),
        m::ApiKey::AlterReplicaLogDirs => {
            use m::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
            let asked = |path, t| {
                let topic = AlterReplicaLogDirTopic::default().with_name(topic(t)).with_partitions(vec![0]);
                AlterReplicaLogDir::default().with_path(name(path)).with_topics(vec![topic])
            };
            let dirs = vec![asked("/data/1", "orders"), asked("/data/1", "missing"), asked("/x", "orders")];
            RequestKind::AlterReplicaLogDirs(m::AlterReplicaLogDirsRequest::default().with_dirs(dirs))
        }
        m::ApiKey::DescribeClientQuotas => {
            RequestKind::DescribeClientQuotas(m::DescribeClientQuotasRequest::default())
        }
        m::ApiKey::DescribeUserScramCredentials => {
            RequestKind::DescribeUserScramCredentials(m::DescribeUserScramCredentialsRequest::default())
        }
        m::ApiKey::DescribeTransactions => {
            let ids = vec![m::TransactionalId(name("tx"))];
            let request = m::DescribeTransactionsRequest::default().with_transactional_ids(ids);
            RequestKind::DescribeTransactions(request)
        }
        m::ApiKey::ListTransactions => RequestKind::ListTransactions(m::ListTransactionsRequest::default()),
        m::ApiKey::ListConfigResources => {
            RequestKind::ListConfigResources(m::ListConfigResourcesRequest::default())
        }
        m::ApiKey::ConsumerGroupHeartbeat => consumer_group_heartbeat(version),
        m::ApiKey::ConsumerGroupDescribe => {
            let groups = vec![GroupId(name("billing")), GroupId(name("crew"))];
            RequestKind::ConsumerGroupDescribe(
                m::ConsumerGroupDescribeRequest::default().with_group_ids(groups),
            )
        }
        m::ApiKey::ShareFetch => {
            use m::share_fetch_request::{FetchPartition, FetchTopic};
            let topic = FetchTopic::default().with_partitions(vec![FetchPartition::default()]);
            let request = m::ShareFetchRequest::default().with_group_id(Some(GroupId(name("workers"))));
            let request = request.with_member_id(Some(name("one"))).with_max_records(1);
            RequestKind::ShareFetch(request.with_topics(vec![topic]))
        }
        m::ApiKey::ShareAcknowledge => {
            use m::share_acknowledge_request::{AcknowledgePartition, AcknowledgeTopic};
            let topic = AcknowledgeTopic::default().with_partitions(vec![AcknowledgePartition::default()]);
            let request = m::ShareAcknowledgeRequest::default().with_group_id(Some(GroupId(name("workers"))));
            let request = request.with_member_id(Some(name("one"))).with_share_session_epoch(1);
            RequestKind::ShareAcknowledge(request.with_topics(vec![topic]))
        }
        m::ApiKey::ShareGroupHeartbeat => {
            let request = m::ShareGroupHeartbeatRequest::default().with_group_id(GroupId(name("workers")));
            let request = request.with_member_id(name("one"));
            RequestKind::ShareGroupHeartbeat(request.with_subscribed_topic_names(Some(vec![topic("orders")])))
        }
        m::ApiKey::ShareGroupDescribe => {
            let groups = vec![GroupId(name("workers")), GroupId(name("billing"))];
            RequestKind::ShareGroupDescribe(m::ShareGroupDescribeRequest::default().with_group_ids(groups))
        }
        m::ApiKey::DescribeShareGroupOffsets => {
            use m::describe_share_group_offsets_request as offsets;
            let asked = offsets::DescribeShareGroupOffsetsRequestTopic::default();
            let asked = asked.with_topic_name(topic("missing")).with_partitions(vec![0]);
            let group = offsets::DescribeShareGroupOffsetsRequestGroup::default();
            let group = group.with_group_id(GroupId(name("workers"))).with_topics(Some(vec![asked]));
            let request = m::DescribeShareGroupOffsetsRequest::default().with_groups(vec![group]);
            RequestKind::DescribeShareGroupOffsets(request)
        }
        m::ApiKey::AlterShareGroupOffsets => {
            let request = m::AlterShareGroupOffsetsRequest::default().with_group_id(GroupId(name("idle")));
            RequestKind::AlterShareGroupOffsets(request)
        }
        m::ApiKey::DeleteShareGroupOffsets => {
            let request = m::DeleteShareGroupOffsetsRequest::default().with_group_id(GroupId(name("idle")));
            RequestKind::DeleteShareGroupOffsets(request)
        }
        m::ApiKey::InitializeShareGroupState => {
            use m::initialize_share_group_state_request::{InitializeStateData, PartitionData};
            let topic = InitializeStateData::default().with_partitions(vec![PartitionData::default()]);
            let request = m::InitializeShareGroupStateRequest::default().with_group_id(name("workers"));
            RequestKind::InitializeShareGroupState(request.with_topics(vec![topic]))
        }
        m::ApiKey::ReadShareGroupState => {
            use m::read_share_group_state_request::{PartitionData, ReadStateData};
            let topic = ReadStateData::default().with_partitions(vec![PartitionData::default()]);
            let request = m::ReadShareGroupStateRequest::default().with_group_id(name("workers"));
            RequestKind::ReadShareGroupState(request.with_topics(vec![topic]))
        }
        m::ApiKey::WriteShareGroupState => {
            use m::write_share_group_state_request::{PartitionData, WriteStateData};
            let topic = WriteStateData::default().with_partitions(vec![PartitionData::default()]);
            let request = m::WriteShareGroupStateRequest::default().with_group_id(name("workers"));
            RequestKind::WriteShareGroupState(request.with_topics(vec![topic]))
        }
        m::ApiKey::DeleteShareGroupState => {
            use m::delete_share_group_state_request::{DeleteStateData, PartitionData};
            let topic = DeleteStateData::default().with_partitions(vec![PartitionData::default()]);
            let request = m::DeleteShareGroupStateRequest::default().with_group_id(name("workers"));
            RequestKind::DeleteShareGroupState(request.with_topics(vec![topic]))
        }
        m::ApiKey::ReadShareGroupStateSummary => {
            use m::read_share_group_state_summary_request::{PartitionData, ReadStateSummaryData};
            let topic = ReadStateSummaryData::default().with_partitions(vec![PartitionData::default()]);
            let request = m::ReadShareGroupStateSummaryRequest::default().with_group_id(name("workers"));
            RequestKind::ReadShareGroupStateSummary(request.with_topics(vec![topic]))
        }
        m::ApiKey::StreamsGroupHeartbeat => {
            RequestKind::StreamsGroupHeartbeat(crate::answers::streams_groups::joining("pipeline", "one"))
        }
        m::ApiKey::StreamsGroupDescribe => {
            let groups = vec![GroupId(name("billing")), GroupId(name("pipeline"))];
            RequestKind::StreamsGroupDescribe(
                m::StreamsGroupDescribeRequest::default()
                    .with_group_ids(groups)
                    .with_include_topology_description(version >= 1),
            )
        }
        m::ApiKey::UpdateRaftVoter => RequestKind::UpdateRaftVoter(m::UpdateRaftVoterRequest::default()),
        m::ApiKey::Vote => RequestKind::Vote(m::VoteRequest::default()),
        m::ApiKey::BeginQuorumEpoch => {
            RequestKind::BeginQuorumEpoch(m::BeginQuorumEpochRequest::default().with_cluster_id(None))
        }
        m::ApiKey::EndQuorumEpoch => {
            RequestKind::EndQuorumEpoch(m::EndQuorumEpochRequest::default().with_cluster_id(None))
        }
        m::ApiKey::FetchSnapshot => RequestKind::FetchSnapshot(m::FetchSnapshotRequest::default()),
        _ => return Vec::new(),
    };
    vec![request]
}

/// Returns the heartbeat of a joining member with all fields of the version.
fn consumer_group_heartbeat(version: i16) -> RequestKind {
    let mut request = m::ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(name("crew")))
        .with_member_id(name("one"))
        .with_rebalance_timeout_ms(10_000)
        .with_subscribed_topic_names(Some(vec![topic("orders")]))
        .with_topic_partitions(Some(Vec::new()));
    if version >= 1 {
        request.subscribed_topic_regex = Some(name("order.*"));
    }
    RequestKind::ConsumerGroupHeartbeat(request)
}

fn metadata(version: i16) -> Vec<RequestKind> {
    let asked = |t| m::metadata_request::MetadataRequestTopic::default().with_name(Some(topic(t)));
    let named = vec![asked("orders"), asked("missing"), asked("not/legal"), asked("__consumer_offsets")];
    let mut named = m::MetadataRequest::default().with_topics(Some(named));
    if version >= 4 {
        named.allow_auto_topic_creation = false;
    }
    named.include_topic_authorized_operations = version >= 8;
    named.include_cluster_authorized_operations = (8..=10).contains(&version);
    let all = m::MetadataRequest::default().with_topics((version == 0).then(Vec::new));
    let mut requests = vec![RequestKind::Metadata(named), RequestKind::Metadata(all)];
    if version >= 10 {
        let by_id = m::metadata_request::MetadataRequestTopic::default()
            .with_topic_id(kr_wire::ids::Uuid::from_u128(99_999))
            .with_name((version < 12).then(|| topic("orders")));
        requests.push(RequestKind::Metadata(m::MetadataRequest::default().with_topics(Some(vec![by_id]))));
    }
    requests
}

fn find_coordinator(version: i16) -> Vec<RequestKind> {
    let kinds: &[i8] = if version >= 1 { &[0, 1] } else { &[0] };
    let asked = kinds.iter().map(|kind| {
        let request = m::FindCoordinatorRequest::default().with_key_type(*kind);
        RequestKind::FindCoordinator(if version >= 4 {
            request.with_coordinator_keys(vec![name("billing"), name("audit")])
        } else {
            request.with_key(name("billing"))
        })
    });
    asked.collect()
}

fn describe_cluster(version: i16) -> Vec<RequestKind> {
    let types: &[i8] = if version >= 1 { &[0, 1, 2] } else { &[1] };
    let asked = types.iter().map(|kind| {
        let request = m::DescribeClusterRequest::default()
            .with_endpoint_type(*kind)
            .with_include_cluster_authorized_operations(true)
            .with_include_fenced_brokers(version >= 2);
        RequestKind::DescribeCluster(request)
    });
    asked.collect()
}

fn describe_configs(version: i16) -> Vec<RequestKind> {
    let resource = |kind: i8, text| {
        m::describe_configs_request::DescribeConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(name(text))
            .with_configuration_keys(None)
    };
    let resources = vec![
        resource(2, "orders"),
        resource(2, "missing"),
        resource(2, "not/legal"),
        resource(4, "1"),
        resource(4, "2"),
        resource(4, ""),
        resource(8, "1"),
        resource(16, "metrics"),
        resource(32, "billing"),
        resource(77, "x"),
    ];
    let request = m::DescribeConfigsRequest::default()
        .with_resources(resources)
        .with_include_synonyms(true)
        .with_include_documentation(version >= 3);
    vec![RequestKind::DescribeConfigs(request)]
}

fn list_offsets() -> Vec<RequestKind> {
    use m::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
    let asked = |text, partition, timestamp| {
        let partition =
            ListOffsetsPartition::default().with_partition_index(partition).with_timestamp(timestamp);
        ListOffsetsTopic::default().with_name(topic(text)).with_partitions(vec![partition])
    };
    let request = |topics| {
        let request = m::ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(topics);
        RequestKind::ListOffsets(request)
    };
    let mut requests: Vec<RequestKind> =
        (-6..=0).map(|timestamp| request(vec![asked("orders", 0, timestamp)])).collect();
    requests.push(request(vec![asked("orders", 9, -1), asked("missing", 0, -1)]));
    requests.push(request(vec![asked("orders", 0, -1), asked("orders", 0, -2)]));
    requests
}

fn offset_for_leader_epoch(version: i16) -> Vec<RequestKind> {
    use m::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
    let asked = |text, epoch| {
        let partition = OffsetForLeaderPartition::default().with_leader_epoch(epoch);
        OffsetForLeaderTopic::default().with_topic(topic(text)).with_partitions(vec![partition])
    };
    let replica = if version >= 3 { -1 } else { -2 };
    let request = m::OffsetForLeaderEpochRequest::default()
        .with_replica_id(BrokerId(replica))
        .with_topics(vec![asked("orders", 0), asked("orders", 1000), asked("missing", 0)]);
    vec![RequestKind::OffsetForLeaderEpoch(request)]
}

fn delete_records() -> Vec<RequestKind> {
    use m::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
    let asked = |text, offset| {
        let partition = DeleteRecordsPartition::default().with_offset(offset);
        DeleteRecordsTopic::default().with_name(topic(text)).with_partitions(vec![partition])
    };
    let topics = vec![
        asked("orders", -1),
        asked("orders", 1000),
        asked("missing", -1),
        asked("__consumer_offsets", -1),
    ];
    let request = m::DeleteRecordsRequest::default().with_topics(topics).with_timeout_ms(100);
    vec![RequestKind::DeleteRecords(request)]
}

fn alter_configs(key: m::ApiKey) -> Vec<RequestKind> {
    // The second resource has the id of another broker, so it is rejected before the request is forwarded.
    let targets = [(2, "orders"), (4, "2")];
    let alter = |(kind, resource)| {
        let resource = m::alter_configs_request::AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(name(resource));
        RequestKind::AlterConfigs(m::AlterConfigsRequest::default().with_resources(vec![resource]))
    };
    let incremental = |(kind, resource)| {
        let resource = m::incremental_alter_configs_request::AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(name(resource));
        let request = m::IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        RequestKind::IncrementalAlterConfigs(request)
    };
    if key == m::ApiKey::AlterConfigs {
        targets.into_iter().map(alter).collect()
    } else {
        targets.into_iter().map(incremental).collect()
    }
}

/// Returns the versions that a listener advertises.
fn advertised(solo: &mut Solo, listener: Listener) -> Vec<(i16, i16, i16)> {
    let request = ApiVersionsRequest::default()
        .with_client_software_name(name("tests"))
        .with_client_software_version(name("1"));
    let answer = solo.call(listener, 3, &RequestKind::ApiVersions(request));
    let ResponseKind::ApiVersions(answer) = answer else { panic!("unexpected answer") };
    answer.api_keys.iter().map(|row| (row.api_key, row.min_version, row.max_version)).collect()
}

#[test]
fn every_advertised_version_is_answered() {
    send_every_version(prepared());
}

#[test]
fn every_advertised_version_is_answered_when_it_is_denied() {
    send_every_version(Solo::start(&[crate::answers::access::STANDARD]));
}

fn send_every_version(mut solo: Solo) {
    for listener in [Listener::Broker, Listener::Controller] {
        let mut answered = 0;
        for (key, min, max) in advertised(&mut solo, listener) {
            for version in min..=max {
                for request in requests(key, version) {
                    // `call` checks that the response can be decoded in this version.
                    solo.call(listener, version, &request);
                    answered += 1;
                }
            }
        }
        assert!(answered > 10, "{answered} answers on {listener:?}");
    }
}

#[test]
fn groups_are_found_in_every_version() {
    let mut solo = prepared();
    let row = kr_wire::api::row(m::ApiKey::JoinGroup as i16).expect("an API");
    for version in row.min..=row.max {
        let protocol = m::join_group_request::JoinGroupRequestProtocol::default().with_name(name("range"));
        let mut request = m::JoinGroupRequest::default()
            .with_group_id(GroupId(StrBytes::from_string(format!("billing-{version}"))))
            .with_session_timeout_ms(10_000)
            .with_rebalance_timeout_ms(if version >= 1 { 10_000 } else { -1 })
            .with_protocol_type(name("consumer"))
            .with_protocols(vec![protocol]);
        let mut join = |request: &m::JoinGroupRequest| match solo.call(
            Listener::Broker,
            version,
            &RequestKind::JoinGroup(request.clone()),
        ) {
            ResponseKind::JoinGroup(response) => response,
            other => panic!("unexpected answer {other:?}"),
        };
        let mut response = join(&request);
        // Since version 4, a new member first gets its id (KIP-394).
        if version >= 4 {
            assert_eq!(ErrorCode(response.error_code), ErrorCode::MEMBER_ID_REQUIRED, "version {version}");
            request.member_id = response.member_id;
            response = join(&request);
        }
        assert_eq!(ErrorCode(response.error_code), ErrorCode::NONE, "version {version}");
        assert_eq!((response.generation_id, response.members.len()), (1, 1), "version {version}");
        assert_eq!(response.leader, response.member_id, "version {version}");
    }
}

/// Sends an encoded body with a header of `version`, and decodes the response in version `read_as`.
fn answer_to(
    solo: &mut Solo,
    listener: Listener,
    key: i16,
    version: i16,
    body: &[u8],
    read_as: i16,
) -> ResponseKind {
    let answer = solo.call_raw(listener, key, version, |header| {
        let mut writer = Writer::new(false);
        writer.i32(0);
        header.encode(&mut writer);
        writer.raw(body);
        Ok(vec![writer.into_vec().into()])
    });
    let (_, length) = header::decode_response_header(key, read_as, &answer).expect("a response header");
    message::decode_response(key, read_as, answer.slice(length..)).unwrap_or_else(|error| {
        panic!("answer of api key {key} version {version}, read as {read_as}: {error}")
    })
}

/// First request of an Apache Kafka 4.4 client: client name and version, no cluster id, no node id, no tagged fields.
const FIRST_REQUEST: &[u8] = b"\x12apache-kafka-java\x064.4.0\0\xff\xff\xff\xff\0";

#[test]
fn first_request_of_a_current_client_is_answered_in_its_version() {
    let mut solo = Solo::start(&[]);
    for listener in [Listener::Broker, Listener::Controller] {
        let answer = answer_to(&mut solo, listener, 18, 5, FIRST_REQUEST, 5);
        let ResponseKind::ApiVersions(answer) = answer else { panic!("unexpected answer") };
        assert_eq!(ErrorCode(answer.error_code), ErrorCode::NONE);
        assert!(answer.api_keys.len() > 10);
    }
}

#[test]
fn unknown_version_of_api_versions_is_answered_in_version_0() {
    let mut solo = Solo::start(&[]);
    for (listener, version) in
        [Listener::Broker, Listener::Controller].into_iter().flat_map(|l| [6, i16::MAX, -1].map(|v| (l, v)))
    {
        let answer = answer_to(&mut solo, listener, 18, version, FIRST_REQUEST, 0);
        let ResponseKind::ApiVersions(answer) = answer else { panic!("unexpected answer") };
        assert_eq!(ErrorCode(answer.error_code), ErrorCode::UNSUPPORTED_VERSION);
        let keys: Vec<_> =
            answer.api_keys.iter().map(|k| (k.api_key, k.min_version, k.max_version)).collect();
        assert_eq!(keys, [(18, 0, 5)], "the client tries again with one of these");
    }
}

#[test]
fn client_connected_to_the_wrong_broker_must_rebootstrap() {
    const CLUSTER: &str = "AAAAAAAAAAAAAAAAAAAAZQ";
    let mut solo = Solo::start(&[]);
    let mut error = |listener, cluster: Option<&'static str>, node| {
        let request = ApiVersionsRequest::default()
            .with_client_software_name(name("tests"))
            .with_client_software_version(name("1"))
            .with_cluster_id(cluster.map(name))
            .with_node_id(node);
        let answer = solo.call(listener, 5, &RequestKind::ApiVersions(request));
        let ResponseKind::ApiVersions(answer) = answer else { panic!("unexpected answer") };
        ErrorCode(answer.error_code)
    };
    assert_eq!(error(Listener::Broker, Some(CLUSTER), 1), ErrorCode::NONE);
    assert_eq!(error(Listener::Broker, Some(CLUSTER), 2), ErrorCode::REBOOTSTRAP_REQUIRED);
    assert_eq!(error(Listener::Broker, Some("another"), 1), ErrorCode::REBOOTSTRAP_REQUIRED);
    assert_eq!(error(Listener::Broker, Some(CLUSTER), -1), ErrorCode::INVALID_REQUEST);
    assert_eq!(error(Listener::Broker, None, 1), ErrorCode::INVALID_REQUEST);
    assert_eq!(error(Listener::Controller, Some("another"), 1), ErrorCode::NONE, "controllers do not check");
}

#[test]
fn bytes_left_over_after_a_request_are_ignored() {
    let mut solo = prepared();
    // librdkafka encodes "all topics" with four zero bytes instead of one, so three bytes are left over.
    let all_topics = b"\0\0\0\0\x01\0\0";
    for version in [12, 13] {
        let answer = answer_to(&mut solo, Listener::Broker, 3, version, all_topics, version);
        let ResponseKind::Metadata(answer) = answer else { panic!("unexpected answer") };
        let names: Vec<_> = answer.topics.iter().flat_map(|t| &t.name).map(|n| n.as_str()).collect();
        assert_eq!(names, ["__consumer_offsets", "orders"]);
    }
}
