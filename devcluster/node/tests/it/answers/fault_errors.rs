//! Tests that each error of a fault rule reaches the client in every version, and only for the selected items.

use kr_node::{Api, FaultRule, Listener, Selector, injectable_errors};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{self as m, ApiKey, GroupId, TopicName};

use crate::answers::fault_rules::{Faulty, error, of_api, orders, second_partition};
use crate::answers::queries::metadata;
use crate::answers::versions;

fn billing() -> GroupId {
    GroupId("billing".into())
}

fn versions_of(key: ApiKey) -> std::ops::RangeInclusive<i16> {
    let row = kr_wire::api::row(key as i16).expect("an API");
    row.min..=row.max
}

/// Sends a request and returns all errors in its response.
fn errors(node: &mut Faulty, version: i16, request: &RequestKind) -> Vec<ErrorCode> {
    let mut codes = Vec::new();
    node.solo.call(Listener::Broker, version, request).errors(version, |code| codes.push(code));
    codes.retain(|code| !code.is_ok());
    codes
}

/// Starts a node that coordinates the group `billing`.
fn with_coordinator() -> Faulty {
    let mut node = Faulty::start();
    let find = m::FindCoordinatorRequest::default().with_key("billing".into()).into();
    let commit = partitioned(&node, ApiKey::OffsetCommit, 8).expect("a request");
    let is_loaded = (0..100).any(|_| {
        node.solo.run_for(std::time::Duration::from_millis(20));
        errors(&mut node, 3, &find).is_empty() && errors(&mut node, 8, &commit).is_empty()
    });
    assert!(is_loaded);
    node
}

/// Returns a request for both partitions of `orders`.
fn partitioned(node: &Faulty, key: ApiKey, version: i16) -> Option<RequestKind> {
    macro_rules! topics {
        ($module:ident, $topic:ident.$name:ident($value:expr), $partition:ident.$index:ident) => {
            m::$module::$topic::default()
                .$name($value)
                .with_partitions([0, 1].map(|index| m::$module::$partition::default().$index(index)).to_vec())
        };
    }
    let id = node.topic_id;
    Some(match key {
        ApiKey::Produce => node.produce_request(1),
        ApiKey::Fetch => node.fetch_request().into(),
        ApiKey::ListOffsets => {
            let topic = topics! { list_offsets_request, ListOffsetsTopic.with_name(orders()),
            ListOffsetsPartition.with_partition_index };
            m::ListOffsetsRequest::default().with_replica_id(m::BrokerId(-1)).with_topics(vec![topic]).into()
        }
        ApiKey::OffsetForLeaderEpoch => {
            let topic = topics! { offset_for_leader_epoch_request, OffsetForLeaderTopic.with_topic(orders()),
            OffsetForLeaderPartition.with_partition };
            m::OffsetForLeaderEpochRequest::default().with_topics(vec![topic]).into()
        }
        ApiKey::DeleteRecords => {
            let topic = topics! { delete_records_request, DeleteRecordsTopic.with_name(orders()),
            DeleteRecordsPartition.with_partition_index };
            m::DeleteRecordsRequest::default().with_topics(vec![topic]).into()
        }
        ApiKey::DescribeProducers => {
            let topic = m::describe_producers_request::TopicRequest::default().with_name(orders());
            m::DescribeProducersRequest::default()
                .with_topics(vec![topic.with_partition_indexes(vec![0, 1])])
                .into()
        }
        ApiKey::OffsetCommit => {
            let topic = topics! { offset_commit_request, OffsetCommitRequestTopic.with_name(orders()),
            OffsetCommitRequestPartition.with_partition_index };
            m::OffsetCommitRequest::default()
                .with_group_id(billing())
                .with_topics(vec![topic.with_topic_id(id)])
                .into()
        }
        ApiKey::TxnOffsetCommit => {
            let topic = topics! { txn_offset_commit_request, TxnOffsetCommitRequestTopic.with_name(orders()),
            TxnOffsetCommitRequestPartition.with_partition_index };
            m::TxnOffsetCommitRequest::default()
                .with_group_id(billing())
                .with_topics(vec![topic.with_topic_id(id)])
                .into()
        }
        ApiKey::OffsetDelete => {
            let topic = topics! { offset_delete_request, OffsetDeleteRequestTopic.with_name(orders()),
            OffsetDeleteRequestPartition.with_partition_index };
            m::OffsetDeleteRequest::default().with_group_id(billing()).with_topics(vec![topic]).into()
        }
        ApiKey::OffsetFetch => offset_fetch(node, version, &["billing"]),
        _ => return None,
    })
}

fn offset_fetch(node: &Faulty, version: i16, groups: &[&'static str]) -> RequestKind {
    use m::offset_fetch_request::{
        OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
    };
    if version < 8 {
        let topic = OffsetFetchRequestTopic::default().with_name(orders()).with_partition_indexes(vec![0, 1]);
        return m::OffsetFetchRequest::default()
            .with_group_id(billing())
            .with_topics(Some(vec![topic]))
            .into();
    }
    let topic = OffsetFetchRequestTopics::default().with_name(orders()).with_topic_id(node.topic_id);
    let group =
        OffsetFetchRequestGroup::default().with_topics(Some(vec![topic.with_partition_indexes(vec![0, 1])]));
    let groups = groups.iter().map(|id| group.clone().with_group_id(GroupId((*id).into())));
    m::OffsetFetchRequest::default().with_groups(groups.collect()).into()
}

/// Builds a request of a member of a share group for one topic.
macro_rules! share_member {
    ($request:ident, $topic:expr, $epoch:literal) => {
        m::$request::default()
            .with_group_id(Some(billing()))
            .with_member_id(Some("member".into()))
            .with_share_session_epoch($epoch)
            .with_topics(vec![$topic])
    };
}

/// Returns requests of an API with at least one item.
fn samples(node: &Faulty, key: ApiKey, version: i16) -> Vec<RequestKind> {
    if let Some(request) = partitioned(node, key, version) {
        return vec![request];
    }
    vec![match key {
        ApiKey::AddOffsetsToTxn => m::AddOffsetsToTxnRequest::default().into(),
        ApiKey::AddPartitionsToTxn => {
            use m::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
            let topics =
                vec![AddPartitionsToTxnTopic::default().with_name(orders()).with_partitions(vec![0, 1])];
            let request = m::AddPartitionsToTxnRequest::default();
            match version {
                ..4 => request.with_v3_and_below_topics(topics).into(),
                _ => request
                    .with_transactions(vec![AddPartitionsToTxnTransaction::default().with_topics(topics)])
                    .into(),
            }
        }
        ApiKey::AlterClientQuotas => {
            m::AlterClientQuotasRequest::default().with_entries(vec![Default::default()]).into()
        }
        ApiKey::AlterUserScramCredentials => {
            m::AlterUserScramCredentialsRequest::default().with_deletions(vec![Default::default()]).into()
        }
        ApiKey::ApiVersions => m::ApiVersionsRequest::default().into(),
        ApiKey::DeleteGroups => m::DeleteGroupsRequest::default().with_groups_names(vec![billing()]).into(),
        ApiKey::DescribeGroups => m::DescribeGroupsRequest::default().with_groups(vec![billing()]).into(),
        ApiKey::EndTxn => m::EndTxnRequest::default().into(),
        ApiKey::Heartbeat => m::HeartbeatRequest::default().into(),
        ApiKey::JoinGroup => m::JoinGroupRequest::default().into(),
        ApiKey::LeaveGroup => m::LeaveGroupRequest::default().into(),
        ApiKey::ListGroups => m::ListGroupsRequest::default().into(),
        ApiKey::ShareAcknowledge => {
            let topic =
                m::share_acknowledge_request::AcknowledgeTopic::default().with_topic_id(node.topic_id);
            share_member!(ShareAcknowledgeRequest, topic.with_partitions(vec![Default::default()]), 1).into()
        }
        ApiKey::ShareFetch => {
            let topic = m::share_fetch_request::FetchTopic::default().with_topic_id(node.topic_id);
            share_member!(ShareFetchRequest, topic.with_partitions(vec![Default::default()]), 0)
                .with_max_records(1)
                .into()
        }
        ApiKey::SyncGroup => m::SyncGroupRequest::default().into(),
        _ => return versions::requests(key as i16, version),
    }]
}

/// Returns true if a version has no field for an error.
fn lacks_field(key: ApiKey, version: i16, code: ErrorCode) -> bool {
    match key {
        ApiKey::Fetch => version < 7 && code.name().contains("FETCH_SESSION"),
        ApiKey::DescribeLogDirs => version < 3,
        _ => false,
    }
}

#[test]
fn every_injectable_error_is_returned_in_every_version() {
    let mut node = with_coordinator();
    let mut missing = Vec::new();
    for api in Api::all() {
        for (version, code) in
            versions_of(api.0).flat_map(|v| injectable_errors(api).into_iter().map(move |c| (v, c)))
        {
            // An error after the work replaces only a success, which most of these requests are not.
            if code == ErrorCode::REQUEST_TIMED_OUT || lacks_field(api.0, version, code) {
                continue;
            }
            if api.0 == ApiKey::ShareAcknowledge {
                let begin = samples(&node, ApiKey::ShareFetch, version).remove(0);
                errors(&mut node, version, &begin);
            }
            node.add(FaultRule::new(of_api(api.0), error(code)));
            let requests = samples(&node, api.0, version);
            let is_returned =
                requests.iter().any(|request| errors(&mut node, version, request).contains(&code));
            if node.remove_all() == 0 || !is_returned {
                missing.push(format!("{api} v{version} {code}"));
            }
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
}

#[test]
fn only_the_selected_partition_fails_in_every_version() {
    let mut node = with_coordinator();
    let code = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    for api in Api::all().filter(|api| api.0 != ApiKey::TxnOffsetCommit) {
        for version in versions_of(api.0) {
            let Some(request) = partitioned(&node, api.0, version) else { continue };
            node.add_once(second_partition(api.0), error(code));
            assert_eq!(errors(&mut node, version, &request), [code], "{api} v{version}");
        }
    }
}

#[test]
fn rejected_commit_is_not_stored_and_shares_its_topic_with_the_other() {
    for (code, stored) in [(ErrorCode::NOT_COORDINATOR, 0), (ErrorCode::REQUEST_TIMED_OUT, 7)] {
        let mut node = with_coordinator();
        let Some(RequestKind::OffsetCommit(mut commit)) = partitioned(&node, ApiKey::OffsetCommit, 10) else {
            unreachable!("it has partitions")
        };
        commit.topics[0].partitions.iter_mut().for_each(|partition| partition.committed_offset = 7);
        node.add_once(
            Selector { groups: vec!["bill*".to_owned()], ..second_partition(ApiKey::OffsetCommit) },
            error(code),
        );
        let ResponseKind::OffsetCommit(response) = node.solo.call(Listener::Broker, 10, &commit.into())
        else {
            panic!("unexpected answer")
        };
        let results: Vec<_> =
            response.topics[0].partitions.iter().map(|p| (p.partition_index, p.error_code)).collect();
        assert_eq!((response.topics.len(), results), (1, vec![(0, 0), (1, code.0)]));
        let fetch = offset_fetch(&node, 9, &["billing"]);
        let ResponseKind::OffsetFetch(response) = node.solo.call(Listener::Broker, 9, &fetch) else {
            panic!("unexpected answer")
        };
        let offsets: Vec<_> =
            response.groups[0].topics[0].partitions.iter().map(|p| p.committed_offset).collect();
        assert_eq!(offsets, [7, stored], "{code}");
    }
}

#[test]
fn only_the_selected_group_of_a_batch_fails() {
    let mut node = with_coordinator();
    let code = ErrorCode::COORDINATOR_NOT_AVAILABLE;
    node.add(FaultRule::new(
        Selector { groups: vec!["billing".to_owned()], ..Selector::default() },
        error(code),
    ));
    let fetch = offset_fetch(&node, 9, &["audit", "billing", "shipping"]);
    let ResponseKind::OffsetFetch(response) = node.solo.call(Listener::Broker, 9, &fetch) else {
        panic!("unexpected answer")
    };
    assert_eq!(response.groups.iter().map(|group| group.error_code).collect::<Vec<_>>(), [0, code.0, 0]);
    let find =
        m::FindCoordinatorRequest::default().with_coordinator_keys(vec!["billing".into(), "audit".into()]);
    let ResponseKind::FindCoordinator(response) = node.solo.call(Listener::Broker, 4, &find.into()) else {
        panic!("unexpected answer")
    };
    assert_eq!(response.coordinators.iter().map(|found| found.error_code).collect::<Vec<_>>(), [code.0, 0]);
}

#[test]
fn listing_of_all_topics_loses_only_the_selected_leader() {
    let mut node = Faulty::start();
    node.add_once(second_partition(ApiKey::Metadata), error(ErrorCode::LEADER_NOT_AVAILABLE));
    let all = m::MetadataRequest::default().with_topics(None);
    let ResponseKind::Metadata(response) = node.solo.call(Listener::Broker, 12, &all.into()) else {
        panic!("unexpected answer")
    };
    let results: Vec<_> =
        response.topics[0].partitions.iter().map(|p| (p.leader_id.0, p.error_code)).collect();
    assert_eq!(results, [(1, 0), (-1, ErrorCode::LEADER_NOT_AVAILABLE.0)]);
}

#[test]
fn topic_is_created_after_a_timeout_and_not_after_a_rejection() {
    let mut node = Faulty::start();
    for (name, code) in [("late", ErrorCode::REQUEST_TIMED_OUT), ("denied", ErrorCode::POLICY_VIOLATION)] {
        node.add_once(
            Selector { topics: vec![name.to_owned()], ..of_api(ApiKey::CreateTopics) },
            error(code),
        );
    }
    let names = ["late", "denied", "other"];
    let topic =
        m::create_topics_request::CreatableTopic::default().with_num_partitions(1).with_replication_factor(1);
    let topics = names.map(|name| topic.clone().with_name(TopicName(name.into())));
    let request = m::CreateTopicsRequest::default().with_topics(topics.to_vec());
    assert_eq!(
        errors(&mut node, 7, &request.into()),
        [ErrorCode::REQUEST_TIMED_OUT, ErrorCode::POLICY_VIOLATION]
    );
    assert_eq!(
        names.map(|name| metadata(&mut node.solo, name, false).topics[0].error_code == 0),
        [true, false, true]
    );
}
