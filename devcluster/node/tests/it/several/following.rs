//! Tests of followers whose leader returns errors or has fewer records.

use std::time::Duration;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartitionResponse, FetchRequest, FetchResponse, FetchTopicResponse};
use kr_wire::ids::{Offset, TopicId};
use kr_wire::message::RequestKind;
use kr_wire::topic_ref::TopicRef;

use super::bench::{Bench, Delivery, PeerRequest, topic};
use super::in_sync::{TOPIC, partition, produce};

/// API key of Fetch.
const FETCH: i16 = 1;

/// `replica.fetch.backoff.ms` of the fast profile.
const BACKOFF: Duration = Duration::from_millis(20);

/// Decodes a fetch of a partition. Returns `None` for other requests and for fetches of the metadata log.
pub fn fetch(asked: &PeerRequest) -> Option<FetchRequest> {
    let is_fetch = asked.header.api_key == FETCH;
    let request = is_fetch.then(|| FetchRequest::decode(asked.header.api_version, &asked.body))?;
    let request = request.expect("nodes send valid requests");
    let is_metadata = request.topics.iter().any(|topic| topic.topic == TopicRef::Id(TopicId::METADATA));
    (!is_metadata).then_some(request)
}

/// Answers a fetch with a prepared response.
fn refusal(asked: &PeerRequest, response: &FetchResponse) -> Delivery {
    let frame = response.encode(asked.header.correlation_id, asked.header.api_version).expect("has ids");
    let bytes: Bytes = frame.concat().into();
    Delivery::Answered(bytes.slice(4..))
}

fn response_for_all_partitions(request: &FetchRequest, answer: &FetchPartitionResponse) -> FetchResponse {
    let topics = request.topics.iter().map(|topic| FetchTopicResponse {
        topic: topic.topic.clone(),
        partitions: topic
            .partitions
            .iter()
            .map(|partition| FetchPartitionResponse { index: partition.index, ..answer.clone() })
            .collect(),
    });
    FetchResponse { topics: topics.collect(), ..FetchResponse::default() }
}

#[test]
fn first_write_to_a_new_partition_does_not_wait_for_an_earlier_fetch() {
    let mut bench = Bench::start();
    let RequestKind::CreateTopics(mut earlier) = topic("zone") else { panic!("another request") };
    earlier.topics[0].num_partitions = 3;
    bench.create(1, &RequestKind::CreateTopics(earlier));
    bench.run_for(Duration::from_millis(700));
    bench.create_topic(1, TOPIC);
    let began = bench.now();
    bench.run_for(Duration::from_millis(1));
    let leader = partition(&mut bench, 1).leader_id.0;
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
    assert!(bench.now() - began < BACKOFF, "{:?}", bench.now() - began);
}

#[test]
fn follower_pauses_when_its_leader_answers_at_once_with_an_error() {
    let of_request = |_: &FetchRequest| FetchResponse {
        error: ErrorCode::UNKNOWN_SERVER_ERROR,
        ..FetchResponse::default()
    };
    let of_partition = |request: &FetchRequest| {
        let error = ErrorCode::UNKNOWN_LEADER_EPOCH;
        response_for_all_partitions(
            request,
            &FetchPartitionResponse { error, ..FetchPartitionResponse::default() },
        )
    };
    let refusals: [fn(&FetchRequest) -> FetchResponse; 2] = [of_request, of_partition];
    for refused in refusals {
        let mut bench = Bench::start();
        bench.create_topic(1, "orders");
        bench.intercept(move |asked| match fetch(asked) {
            Some(request) => refusal(asked, &refused(&request)),
            None => Delivery::Arrives,
        });
        bench.run_for(Duration::from_secs(1));
        bench.forget();
        let time = BACKOFF * 25;
        bench.run_for(time);
        let fetches = bench.asked.iter().filter(|asked| fetch(asked).is_some()).count();
        // Two followers, each with one fetch per pause, and one more for pauses that had already begun.
        assert!((10..=2 * 26).contains(&fetches), "{fetches} fetches in {time:?}");
    }
}

#[test]
fn follower_fetches_only_changed_partitions_and_limits_their_number() {
    let mut bench = Bench::start();
    let RequestKind::CreateTopics(mut request) = topic("orders") else { panic!("another request") };
    request.topics[0].num_partitions = 3_000;
    bench.create(1, &RequestKind::CreateTopics(request));
    bench.run_for(Duration::from_secs(5));
    let sizes = |bench: &Bench| -> Vec<usize> {
        let size = |request: FetchRequest| request.topics.iter().map(|topic| topic.partitions.len()).sum();
        bench.asked.iter().filter_map(fetch).map(size).collect()
    };
    let first = sizes(&bench);
    assert_eq!(first.iter().sum::<usize>(), 6_000, "each partition has two followers");
    assert!(first.iter().all(|size| *size <= 500), "{first:?}");
    bench.forget();
    bench.run_for(Duration::from_secs(5));
    let later = sizes(&bench);
    assert!(!later.is_empty() && later.iter().all(|size| *size == 0), "{later:?}");
}

/// Retention may have deleted all records that the follower shares with the leader. A leader that lost records can then
/// end below the log start offset of the follower.
#[test]
fn follower_restarts_its_log_if_the_leader_ends_below_its_log_start() {
    let mut bench = Bench::start();
    bench.create_topic(1, "orders");
    let at = |error, start, high_watermark| FetchPartitionResponse {
        error,
        log_start_offset: Some(Offset(start)),
        high_watermark: Some(Offset(high_watermark)),
        ..FetchPartitionResponse::default()
    };
    let next_fetch = |bench: &mut Bench, answer: FetchPartitionResponse| {
        bench.intercept(move |asked| match fetch(asked) {
            Some(request) => refusal(asked, &response_for_all_partitions(&request, &answer)),
            None => Delivery::Arrives,
        });
        bench.run_for(Duration::from_secs(1));
        let fetches = bench.asked.iter().rev().filter_map(fetch);
        let mut partitions = fetches.flat_map(|request| request.topics).flat_map(|topic| topic.partitions);
        partitions.next().expect("the partition is fetched").fetch_offset
    };
    let out_of_range = ErrorCode::OFFSET_OUT_OF_RANGE;
    assert_eq!(next_fetch(&mut bench, at(out_of_range, 200, 210)), Offset(200));
    assert_eq!(next_fetch(&mut bench, at(out_of_range, 100, 160)), Offset(160));
}
