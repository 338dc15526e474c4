//! Each finding appears for a client that makes its mistake, and not for the ordinary use that resembles it.

use kr_node::{ErrorName, FaultAction, FaultHit};
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::metadata_request::MetadataRequestTopic;
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::*;

use super::report::{ClientReport, FindingKind, FindingKind::*};
use super::*;
use crate::samples::{produce, served, text};

const NODE: NodeId = NodeId(1);

/// Table with a clock, and the properties of the next requests.
struct Bench {
    table: ClientTable,
    now: Now,
    client_id: String,
    topic: String,
    protocol_type: &'static str,
}

impl Bench {
    fn new() -> Self {
        let now = Now { mono: Mono(3_600_000_000), wall_ms: 1_700_000_000_000 };
        let (client_id, topic) = ("app".to_owned(), "orders".to_owned());
        Self { table: ClientTable::default(), now, client_id, topic, protocol_type: "consumer" }
    }

    fn wait(&mut self, ms: u64) {
        self.now =
            Now { mono: self.now.mono + Duration::from_millis(ms), wall_ms: self.now.wall_ms + ms as i64 };
    }

    fn add(&mut self, conn: u64, mut served: ServedRequest) {
        (served.conn, served.received) = (ConnId(conn), self.now);
        served.header.client_id = Some(self.client_id.clone());
        self.table.add(NODE, &served, self.now);
    }

    fn send(&mut self, conn: u64, request: impl Into<RequestKind>) {
        self.add(conn, served(request, None));
    }

    fn fail(&mut self, conn: u64, request: impl Into<RequestKind>, code: ErrorCode) {
        self.add(conn, ServedRequest { errors: vec![code], ..served(request, None) });
    }

    fn close(&mut self, conn: u64) {
        self.table.disconnected(NODE, ConnId(conn), true, self.now);
    }

    fn commit(&mut self, offset: i64) {
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
        let topic = OffsetCommitRequestTopic::default().with_partitions(vec![partition]);
        self.send(1, OffsetCommitRequest::default().with_group_id(text("g")).with_topics(vec![topic]));
    }

    fn arrive(&mut self, conn: u64) {
        let response = JoinGroupResponse::default().with_error_code(ErrorCode::MEMBER_ID_REQUIRED.0);
        self.add(conn, served(JoinGroupRequest::default().with_group_id(text("g")), Some(response.into())));
    }

    fn join(&mut self, conn: u64, generation: i32) {
        let request = JoinGroupRequest::default().with_group_id(text("g")).with_member_id(text("m"));
        let topics = kr_client::consumer_protocol::encode_subscription(&[self.topic.as_str().into()]);
        let protocol = join_group_request::JoinGroupRequestProtocol::default().with_metadata(topics.into());
        let request = request.with_protocol_type(text(self.protocol_type)).with_protocols(vec![protocol]);
        self.add(
            conn,
            served(request, Some(JoinGroupResponse::default().with_generation_id(generation).into())),
        );
        self.send(conn, HeartbeatRequest::default().with_group_id(text("g")));
    }

    fn leave(&mut self, conn: u64) {
        let member = leave_group_request::MemberIdentity::default().with_reason(Some(text("poll timeout")));
        self.send(conn, LeaveGroupRequest::default().with_group_id(text("g")).with_members(vec![member]));
    }

    fn clients(&self) -> Vec<ClientReport> {
        self.table.list(Duration::MAX, self.now).clients
    }

    fn findings(&self) -> Vec<FindingKind> {
        self.clients().iter().flat_map(|client| &client.findings).map(|finding| finding.id).collect()
    }

    fn evidence(&self) -> String {
        self.clients()
            .into_iter()
            .flat_map(|client| client.findings)
            .map(|finding| finding.evidence)
            .collect()
    }
}

/// Runs a step several times with a pause after each, and returns the findings.
fn repeated(times: u64, pause_ms: u64, step: impl Fn(&mut Bench, u64)) -> Bench {
    let mut bench = Bench::new();
    for index in 0..times {
        step(&mut bench, index);
        bench.wait(pause_ms);
    }
    bench
}

fn metadata(topic: &str) -> MetadataRequest {
    MetadataRequest::default()
        .with_topics(Some(vec![MetadataRequestTopic::default().with_name(Some(text(topic)))]))
}

fn unknown_topic(name: &str) -> ServedRequest {
    let topic = metadata_response::MetadataResponseTopic::default()
        .with_name(Some(text(name)))
        .with_error_code(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0);
    served(metadata(name), Some(MetadataResponse::default().with_topics(vec![topic]).into()))
}

#[test]
fn connections_of_a_client_share_a_row_with_software_user_and_rates() {
    let mut bench = Bench::new();
    for conn in 1..=2 {
        let versions = ApiVersionsRequest::default().with_client_software_name(text("lib"));
        bench.send(conn, versions.with_client_software_version(text("1.2")));
        bench.send(conn, SaslAuthenticateRequest::default());
    }
    for index in 0..200 {
        let request = produce(-1, &[b"a", b"b"], Some((7, 2 * index)));
        bench
            .add(1 + index as u64 % 2, ServedRequest { user: Some("alice".into()), ..served(request, None) });
        bench.wait(100);
    }
    let [client] = &bench.clients()[..] else { panic!("{:?}", bench.clients()) };
    assert_eq!((client.software_name.as_deref(), client.user.as_deref()), (Some("lib"), Some("alice")));
    assert_eq!((client.connections, client.produced_records, client.requests["ApiVersions"]), (2, 400, 2));
    assert_eq!((client.requests_per_second, client.records_per_second), (10.0, 20.0));
    bench.close(1);
    bench.close(2);
    bench.wait(60_000);
    assert_eq!((bench.clients()[0].connections, bench.clients()[0].records_per_second), (0, 20.0));
    assert!(bench.table.list(Duration::from_secs(59), bench.now).clients.is_empty());
}

#[test]
fn acks_and_idempotence_are_read_from_produce_requests() {
    let findings = |acks, producer| {
        repeated(1, 0, |bench, _| bench.send(1, produce(acks, &[b"a"], producer))).findings()
    };
    assert_eq!(findings(0, None), [NoAcks]);
    assert_eq!(findings(1, None), [NoIdempotence]);
    assert_eq!(findings(-1, None), [NoIdempotence]);
    assert_eq!(findings(-1, Some((7, 0))), []);
}

#[test]
fn counted_requests_have_the_settings_of_their_connection() {
    let bench = repeated(10, 10, |bench, index| {
        bench.send(index, produce(0, &[b"a"], None));
        let failures = vec![(0, vec![ErrorCode::MESSAGE_TOO_LARGE])];
        let counts = RequestCounts { produces: 2, records: 4, failures, ..RequestCounts::default() };
        bench.table.add_counts(NODE, ConnId(index), &counts, bench.now);
        bench.close(index);
    });
    assert_eq!(bench.findings(), [NoAcks, RepeatedError]);
    assert!(bench.evidence().starts_with("produced 50 records with acks=0"));
    assert_eq!((bench.clients()[0].requests["Produce"], bench.clients()[0].failed_requests), (30, 10));
}

#[test]
fn producers_with_numbered_ids_and_one_record_each_become_one_row() {
    let bench = repeated(5000, 10, |bench, index| {
        bench.client_id = format!("producer-{index}");
        bench.send(index, produce(-1, &[b"a"], Some((index as i64, 0))));
        bench.close(index);
    });
    let [client] = &bench.clients()[..] else { panic!("{} rows", bench.clients().len()) };
    assert_eq!((client.client_id.as_str(), client.produced_records), ("producer-*", 5000));
    assert_eq!(bench.findings(), [ProducerPerRecord]);
}

#[test]
fn producer_per_record_is_found_without_producer_ids() {
    let bench = repeated(10, 50, |bench, index| {
        bench.send(index, produce(-1, &[b"a"], None));
        bench.close(index);
    });
    assert_eq!(bench.findings(), [ProducerPerRecord, NoIdempotence]);
}

#[test]
fn one_producer_with_many_connections_is_not_a_producer_per_record() {
    let mut many_brokers =
        repeated(20, 10, |bench, index| bench.send(index, produce(-1, &[b"a"], Some((7, 0)))));
    (0..20).for_each(|conn| many_brokers.close(conn));
    assert_eq!(many_brokers.findings(), []);
    let reconnecting = repeated(20, 10, |bench, index| {
        bench.send(index, produce(-1, &[b"a"], Some((7, index as i32))));
        bench.close(index);
    });
    assert_eq!(reconnecting.findings(), []);
}

#[test]
fn number_at_the_end_of_a_client_id_is_its_place_in_a_series() {
    let series = |id: &str| {
        let identity =
            ClientIdentity { client_id: id.into(), software: None, user: None, host: [0; 4].into() };
        identity.series().map(|series| series.client_id)
    };
    assert_eq!(series("service-12").as_deref(), Some("service-*"));
    assert_eq!(series("größe7").as_deref(), Some("größe*"));
    assert_eq!(series("app-f81d4fae-7dec-11d0-a765-00a0c91e6bf6").as_deref(), Some("app-*"));
    assert_eq!([series("kgo"), series("news-feed"), series("")], [None, None, None]);
}

#[test]
fn quick_commits_of_single_records_are_found_but_not_timers_or_batches() {
    let findings = |pause_ms, step: i64| {
        repeated(30, pause_ms, |bench, index| bench.commit(index as i64 * step)).findings()
    };
    assert_eq!(findings(100, 1), [CommitPerRecord]);
    assert_eq!(findings(2, 0), [CommitPerRecord], "commitSync() for each record of a poll");
    assert_eq!(findings(1000, 1), [], "auto commit of a trickle");
    assert_eq!(findings(100, 0), [], "commit after each empty poll");
    assert_eq!(findings(2, 500), []);
}

#[test]
fn group_that_grows_and_shrinks_has_no_rebalance_loop() {
    let mut bench = Bench::new();
    let mut generation = 0;
    let mut rebalance_twice = |bench: &mut Bench, members: u64| {
        for _ in 0..2 {
            generation += 1;
            (0..members).for_each(|conn| bench.join(conn, generation));
            bench.wait(500);
        }
    };
    for conn in 0..20 {
        bench.arrive(conn);
        rebalance_twice(&mut bench, conn + 1);
    }
    for conn in (0..20).rev() {
        bench.leave(conn);
        bench.close(conn);
        rebalance_twice(&mut bench, conn);
    }
    assert_eq!(bench.findings(), []);
}

#[test]
fn member_that_keeps_returning_is_a_rebalance_loop() {
    let classic = repeated(4, 301_000, |bench, index| {
        bench.arrive(1);
        bench.join(1, index as i32 + 1);
        bench.leave(1);
    });
    assert!(classic.evidence().ends_with("left and joined again; the client's reason: poll timeout"));
    let consumer = repeated(8, 1000, |bench, index| {
        let request = ConsumerGroupHeartbeatRequest::default().with_group_id(text("g"));
        bench.send(1, request.with_member_epoch(if index % 2 == 0 { 0 } else { -1 }));
    });
    assert_eq!(consumer.findings(), [RebalanceLoop]);
}

#[test]
fn members_that_replace_each_other_are_one_finding_unless_they_pause() {
    let findings = |pause_ms| {
        let bench = repeated(12, pause_ms, |bench, index| {
            bench.client_id = format!("consumer-g-{index}");
            bench.arrive(index);
            bench.join(index, index as i32 + 1);
            bench.close(index);
        });
        bench.findings()
    };
    assert_eq!(findings(100), [RebalanceLoop]);
    assert_eq!(findings(10_000), []);
}

#[test]
fn rebalances_without_a_change_of_members_are_a_loop() {
    let bench = repeated(8, 1000, |bench, index| bench.join(1, index as i32 + 1));
    assert_eq!(bench.evidence(), "group \"g\" rebalanced 6 times in 5s although its members stayed the same");
}

#[test]
fn rebalances_with_a_cause_are_no_loop() {
    let findings = |cause: fn(&mut Bench, u64)| {
        let step = |bench: &mut Bench, index| {
            cause(bench, index);
            bench.join(1, index as i32 + 1);
        };
        repeated(20, 1000, step).findings()
    };
    assert_eq!(findings(|bench, _| bench.protocol_type = "connect"), []);
    assert_eq!(findings(|bench, index| bench.topic = format!("new-{index}")), []);
    assert_eq!(findings(|bench, _| bench.table.rebalance_forced("g", bench.now)), []);
    assert_eq!(findings(|bench, index| bench.topic = format!("known-{}", index % 2)), [RebalanceLoop]);
}

#[test]
fn tests_with_a_topic_and_a_producer_each_have_no_findings() {
    for is_numbered in [true, false] {
        let bench = repeated(100, 100, |bench, index| {
            let topic = format!("test-{index}");
            bench.client_id = "admin".to_owned();
            bench.send(0, CreateTopicsRequest::default());
            (0..3).for_each(|_| bench.send(0, MetadataRequest::default()));
            bench.add(0, unknown_topic(&topic));
            bench.client_id = if is_numbered { format!("producer-{index}") } else { "rdkafka".to_owned() };
            let RequestKind::Produce(mut request) = produce(-1, &[b"a"], Some((index as i64, 0))) else {
                panic!()
            };
            request.topic_data[0].name = text(&topic);
            bench.send(1 + index, request);
            bench.close(1 + index);
        });
        assert_eq!(bench.findings(), []);
    }
}

#[test]
fn retriable_error_for_one_topic_is_found_among_others() {
    let bench = repeated(10, 1000, |bench, index| {
        bench.add(1, unknown_topic("typo"));
        bench.add(1, unknown_topic(&format!("new-{index}")));
    });
    assert_eq!(
        bench.evidence(),
        "10 Metadata requests in 9s failed with UNKNOWN_TOPIC_OR_PARTITION for \"typo\""
    );
}

#[test]
fn errors_that_answer_a_question_are_no_finding() {
    let cases: [(RequestKind, ErrorCode); 8] = [
        (ConsumerGroupDescribeRequest::default().into(), ErrorCode::GROUP_ID_NOT_FOUND),
        (ConsumerGroupDescribeRequest::default().into(), ErrorCode::UNSUPPORTED_VERSION),
        (DescribeGroupsRequest::default().into(), ErrorCode::GROUP_ID_NOT_FOUND),
        (DeleteGroupsRequest::default().into(), ErrorCode::GROUP_ID_NOT_FOUND),
        (DeleteTopicsRequest::default().into(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
        (CreatePartitionsRequest::default().into(), ErrorCode::INVALID_PARTITIONS),
        (DescribeAclsRequest::default().into(), ErrorCode::SECURITY_DISABLED),
        (LeaveGroupRequest::default().into(), ErrorCode::UNKNOWN_MEMBER_ID),
    ];
    for (request, code) in cases {
        assert_eq!(
            repeated(60, 200, |bench, _| bench.fail(1, request.clone(), code)).findings(),
            [],
            "{code:?}"
        );
        let of_other_api = repeated(60, 200, |bench, _| bench.fail(1, EndTxnRequest::default(), code));
        assert_eq!(of_other_api.findings(), [RepeatedError], "{code:?}");
    }
}

#[test]
fn only_quick_repetitions_are_a_flood_of_metadata_requests() {
    assert_eq!(repeated(50, 100, |bench, _| bench.send(1, metadata("a"))).findings(), [MetadataFlood]);
    assert_eq!(repeated(50, 1000, |bench, _| bench.send(1, metadata("a"))).findings(), []);
    assert_eq!(repeated(500, 1, |bench, index| bench.send(1, metadata(&index.to_string()))).findings(), []);
    assert_eq!(repeated(500, 1, |bench, index| bench.send(index / 3, metadata("a"))).findings(), []);
}

#[test]
fn one_metadata_request_after_each_error_is_not_a_flood() {
    let findings = |requests_per_error| {
        let step = |bench: &mut Bench, _| {
            bench.fail(2, ListOffsetsRequest::default(), ErrorCode::NOT_LEADER_OR_FOLLOWER);
            (0..requests_per_error).for_each(|_| bench.send(1, metadata("a")));
        };
        repeated(40, 100, step).findings()
    };
    assert_eq!(findings(1), []);
    assert_eq!(findings(2), [MetadataFlood]);
}

#[test]
fn errors_are_a_finding_if_they_last_and_are_not_part_of_the_protocol() {
    let findings = |times, pause_ms, code| {
        repeated(times, pause_ms, |bench, _| bench.fail(1, EndTxnRequest::default(), code)).findings()
    };
    assert_eq!(findings(5, 1, ErrorCode::TOPIC_AUTHORIZATION_FAILED), [RepeatedError]);
    assert_eq!(findings(10, 1000, ErrorCode::NOT_COORDINATOR), [RepeatedError]);
    assert_eq!(findings(20, 100, ErrorCode::NOT_COORDINATOR), [], "a failover");
    assert_eq!(findings(100, 60_000, ErrorCode::NOT_COORDINATOR), [], "a failover now and then");
    assert_eq!(findings(500, 20, ErrorCode::CONCURRENT_TRANSACTIONS), []);
    assert_eq!(findings(8, 100, ErrorCode::OFFSET_OUT_OF_RANGE), [], "a reset of several partitions");
    assert_eq!(findings(50, 1, ErrorCode::OFFSET_OUT_OF_RANGE), [RepeatedError]);
}

#[test]
fn retry_that_succeeds_clears_its_error_but_a_success_for_another_id_does_not() {
    let end = |bench: &mut Bench, id: &str, code: ErrorCode| {
        let request = EndTxnRequest::default().with_transactional_id(text(id));
        let response = EndTxnResponse::default().with_error_code(code.0);
        let errors = Vec::from_iter(code.ok().err());
        bench.add(1, ServedRequest { errors, ..served(request, Some(response.into())) });
    };
    let findings = |failed: fn(u64) -> String, succeeded: fn(u64) -> String| {
        let step = |bench: &mut Bench, index| {
            end(bench, &failed(index), ErrorCode::NOT_COORDINATOR);
            end(bench, &succeeded(index), ErrorCode::NONE);
        };
        repeated(60, 500, step).findings()
    };

    assert_eq!(findings(|index| format!("job-{index}"), |index| format!("job-{index}")), []);
    assert_eq!(findings(|_| "job".to_owned(), |_| "job".to_owned()), []);
    assert_eq!(findings(|_| "stuck".to_owned(), |_| "job".to_owned()), [RepeatedError]);

    let mut outage = repeated(20, 500, |bench, _| end(bench, "job", ErrorCode::NOT_COORDINATOR));
    assert_eq!(outage.findings(), [RepeatedError]);
    end(&mut outage, "job", ErrorCode::NONE);
    assert_eq!(outage.findings(), []);
}

#[test]
fn success_for_another_partition_does_not_clear_an_error() {
    let list = |bench: &mut Bench, partition, code: ErrorCode| {
        let partition =
            list_offsets_response::ListOffsetsPartitionResponse::default().with_partition_index(partition);
        let topic = list_offsets_response::ListOffsetsTopicResponse::default().with_name(text("orders"));
        let topic = topic.with_partitions(vec![partition.with_error_code(code.0)]);
        let response = ListOffsetsResponse::default().with_topics(vec![topic]);
        let errors = Vec::from_iter(code.ok().err());
        bench
            .add(1, ServedRequest { errors, ..served(ListOffsetsRequest::default(), Some(response.into())) });
    };
    let findings = |succeeded| {
        let step = |bench: &mut Bench, _| {
            list(bench, 0, ErrorCode::NOT_LEADER_OR_FOLLOWER);
            list(bench, succeeded, ErrorCode::NONE);
        };
        repeated(20, 500, step).findings()
    };
    assert_eq!(findings(0), []);
    assert_eq!(findings(1), [RepeatedError]);
}

#[test]
fn occasional_errors_among_counted_writes_are_no_finding() {
    let findings = |pause_ms| {
        let step = |bench: &mut Bench, _| {
            bench.fail(1, produce(-1, &[b"a"], Some((7, 0))), ErrorCode::NOT_LEADER_OR_FOLLOWER);
            let counts = RequestCounts { produces: 5, records: 500, ..RequestCounts::default() };
            bench.table.add_counts(NODE, ConnId(1), &counts, bench.now);
        };
        repeated(20, pause_ms, step).findings().contains(&RepeatedError)
    };
    assert!(!findings(5_000), "a leader moves now and then");
    assert!(findings(1_000), "one partition stays at the wrong broker");
}

#[test]
fn repeated_errors_name_fault_rules_and_the_causes_of_refused_logins() {
    let injected = repeated(5, 1000, |bench, _| {
        let code = ErrorCode::INVALID_TXN_STATE;
        let faults = vec![FaultHit { rule: 1, action: FaultAction::Error(ErrorName(code)) }];
        bench.add(1, ServedRequest { errors: vec![code], faults, ..served(EndTxnRequest::default(), None) });
    });
    assert_eq!(
        injected.evidence(),
        "5 EndTxn requests in 4s failed with INVALID_TXN_STATE (5 because of fault rules)"
    );
    let refused = repeated(5, 1000, |bench, index| {
        bench.add(index, ServedRequest { reason: Some("no login".into()), ..served(metadata("a"), None) });
        bench.close(index);
    });
    assert_eq!(refused.evidence(), "5 Metadata requests in 4s were refused: no login");
}

#[test]
fn refused_members_are_told_which_setting_to_change() {
    for (code, setting) in [
        (ErrorCode::INCONSISTENT_GROUP_PROTOCOL, "partition.assignment.strategy"),
        (ErrorCode::FENCED_INSTANCE_ID, "group.instance.id"),
    ] {
        let bench = repeated(5, 1000, |bench, _| bench.fail(1, JoinGroupRequest::default(), code));
        let list = bench.table.list(Duration::MAX, bench.now);
        assert!(list.clients[0].findings[0].advice.contains(setting), "{code:?}");
    }
}

#[test]
fn full_table_keeps_connected_clients_and_findings() {
    let bench = repeated(5000, 1, |bench, index| {
        bench.client_id = format!("{index}{}", "x".repeat(1000));
        bench.send(index, if index == 1 { produce(0, &[b"a", b"b"], None) } else { metadata("a").into() });
        if index > 0 {
            bench.close(index);
        }
    });
    let list = bench.table.list(Duration::MAX, bench.now);
    assert!(list.clients.len() <= MAX_CLIENTS && list.clients.len() as u64 + list.forgotten == 5000);
    assert_eq!((list.clients[0].connections, list.clients[0].client_id.len()), (1, MAX_TEXT_CHARS));
    assert_eq!((bench.findings(), bench.table.conns.len()), (vec![NoAcks], 1));
}

#[test]
fn reset_keeps_only_connected_clients_without_their_findings() {
    let mut bench = repeated(2, 1, |bench, index| {
        bench.client_id = format!("app{index}");
        bench.send(index, produce(0, &[b"a", b"b"], None));
    });
    bench.close(0);
    bench.table.reset(bench.now);
    assert_eq!((bench.clients().len(), bench.findings()), (1, vec![]));
    bench.close(1);
    assert_eq!(bench.clients()[0].connections, 0);
}
