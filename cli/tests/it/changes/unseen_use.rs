//! Tests of `--unused` and of the review of a deletion, for records and groups that the usual requests do not show.

use bytes::Bytes;
use kr_test_support::fake::{Reply, batch};
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::decode_response_header;
use kr_wire::message::{self, RequestKind, ResponseKind};

use super::Fixture;
use crate::acls::{request, respond};

const LIST_UNUSED: &str = "topic list --unused 1d -o name";

/// Special timestamps of ListOffsets.
const MAX_TIMESTAMP: i64 = -3;
const EARLIEST_LOCAL: i64 = -4;

/// Starts a cluster with two old records in each partition of `orders`. Each broker leads one partition.
fn with_old_records() -> Fixture {
    let fixture = Fixture::with("");
    let mut state = fixture.cluster.state();
    state.config_defaults.insert("cleanup.policy".to_owned(), "delete".to_owned());
    for index in 0..3 {
        state.partition("orders", index).append(&batch(&["a", "b"], Codec::None)).unwrap();
    }
    drop(state);
    fixture
}

/// Changes the responses of some APIs.
fn edit_responses(
    fixture: &Fixture,
    keys: &'static [i16],
    edit: impl Fn(RequestKind, &mut ResponseKind) + Send + 'static,
) {
    fixture.cluster.twist(move |seen, frame| {
        let key = seen.header.api_key;
        let version = seen.header.api_version;
        if !keys.contains(&key) {
            return Reply::Raw(frame);
        }

        let without_length = Bytes::from(frame).slice(size_of::<i32>()..);
        let (_, header_bytes) = decode_response_header(key, version, &without_length).unwrap();
        let mut response =
            message::decode_response(key, version, without_length.slice(header_bytes..)).unwrap();
        edit(request(seen), &mut response);
        respond(seen, response)
    });
}

/// Starts a cluster that has the records of partition 0 only in tiered storage, with this timestamp.
fn with_tiered_records(timestamp_ms: i64) -> Fixture {
    let fixture = with_old_records();
    edit_responses(&fixture, &[2], move |request, response| {
        let (RequestKind::ListOffsets(request), ResponseKind::ListOffsets(response)) = (request, response)
        else {
            return;
        };
        let found = &mut response.topics[0].partitions[0];
        if found.partition_index != 0 {
            return;
        }
        (found.offset, found.timestamp) = match request.topics[0].partitions[0].timestamp {
            EARLIEST_LOCAL => (2, -1),
            wanted if (0..=timestamp_ms).contains(&wanted) => (0, timestamp_ms),
            MAX_TIMESTAMP | 0.. => (-1, -1),
            _ => return,
        };
    });
    fixture
}

#[test]
fn tiered_records_are_judged_by_a_search_by_time() {
    let now_ms = jiff::Timestamp::now().as_millisecond();
    let no_timestamp = -1;
    for (timestamp_ms, code, listed) in [(1_000, 0, "orders\n"), (now_ms, 0, ""), (no_timestamp, 1, "")] {
        let ran = with_tiered_records(timestamp_ms).line(LIST_UNUSED);
        assert!(ran.code == code && ran.stdout == listed && !ran.stderr.contains("leader"), "{}", ran.page());
    }
}

#[test]
fn review_of_a_deletion_counts_tiered_records_and_shows_no_local_size() {
    let tiered = with_tiered_records(1_000).at_terminal("n\n", &["topic", "delete", "orders"]).page();
    assert!(
        tiered.contains("6 records, 2 of them in tiered storage") && tiered.contains("size unknown"),
        "{tiered}"
    );

    let local = with_old_records().at_terminal("n\n", &["topic", "delete", "orders"]).page();
    assert!(
        local.contains("6 records") && !local.contains("tiered") && !local.contains("size unknown"),
        "{local}"
    );
}

#[test]
fn trimmed_topic_is_unused_if_the_broker_still_reports_an_old_timestamp() {
    let fixture = with_old_records();
    assert_eq!(fixture.line("topic trim orders --to end --yes").code, 0);
    assert_eq!(fixture.line(LIST_UNUSED).stdout, "orders\n");

    fixture.cluster.state().partition("orders", 0).batches.clear();
    assert_eq!(fixture.line(LIST_UNUSED).stdout, "");
}

#[test]
fn groups_that_a_proxy_hides_are_unknown() {
    let fixture = with_old_records();
    assert_eq!(fixture.line(LIST_UNUSED).stdout, "orders\n");

    // The proxy has no DescribeAcls. It filters Metadata, FindCoordinator, DescribeGroups and ListGroups.
    fixture.commit("billing", "orders", 0, 1);
    let denied = ErrorCode::GROUP_AUTHORIZATION_FAILED.0;
    edit_responses(&fixture, &[3, 10, 15, 16], move |_, response| match response {
        ResponseKind::Metadata(response) => {
            for topic in response.topics.iter_mut().filter(|topic| topic.partitions.is_empty()) {
                topic.error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
            }
        }
        ResponseKind::FindCoordinator(response) => {
            response.coordinators.iter_mut().for_each(|found| found.error_code = denied)
        }
        ResponseKind::DescribeGroups(response) => {
            response.groups.iter_mut().for_each(|group| group.error_code = denied)
        }
        ResponseKind::ListGroups(response) => response.groups.clear(),
        _ => {}
    });

    let listed = fixture.line(LIST_UNUSED);
    assert!(listed.code != 0 && listed.stdout.is_empty(), "{}", listed.page());
    let deletion = fixture.at_terminal("n\n", &["topic", "delete", "orders"]).page();
    assert!(deletion.contains("which other groups may read"), "{deletion}");
    let trim = fixture.line("topic trim orders --to end --dry-run").page();
    assert!(trim.contains("not all groups could be examined"), "{trim}");
}
