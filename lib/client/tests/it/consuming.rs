//! Tests that consumers read all records in order across leader changes, with and without a group.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::consume::{ReadNotice, StopBefore};
use kr_client::{
    Chunk, Client, Consumer, ConsumerOptions, Error, ErrorCode, GroupConsumer, GroupEvent, GroupOptions,
    Options, ReadEvent, ReadPlan, StartAt,
};
use kr_test_support::fake::{FakeCluster, Reply, batch};
use kr_wire::compression::Codec;
use kr_wire::fetch::{EpochEndOffset, FetchRequest, FetchResponse, IsolationLevel};
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};
use kr_wire::message;
use tokio::time::Instant;

use super::{connect, options};

fn topic_partition(partition: i32) -> TopicPartition {
    TopicPartition::new("t", PartitionId(partition))
}

/// A cluster with a topic of two partitions and ten batches of two records in each.
fn cluster_with_records() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    state.add_topic("t", 2);
    for partition in 0..2 {
        for number in 0..10 {
            let (a, b) = (format!("{partition}/{number}a"), format!("{partition}/{number}b"));
            let codec = Codec::ALL[number % Codec::ALL.len()];
            state.partition("t", partition).append(&batch(&[&a, &b], codec)).unwrap();
        }
    }
    drop(state);
    cluster
}

async fn consumer(client: &Client, starts: &[(TopicPartition, StartAt)], to_the_end: bool) -> Consumer {
    let spans = client.spans(starts, to_the_end, IsolationLevel::ReadCommitted).await.unwrap();
    let mut consumer = Consumer::new(client, ConsumerOptions::default());
    consumer.assign(spans);
    consumer
}

/// Reads to the end and returns the offsets by partition.
async fn drain(consumer: &mut Consumer) -> Result<BTreeMap<i32, Vec<i64>>, Error> {
    let mut offsets: BTreeMap<i32, Vec<i64>> = BTreeMap::new();
    while let Some(chunk) = consumer.next().await? {
        let records = chunk.to_records()?;
        let read = records.iter().map(|record| record.offset.0);
        offsets.entry(chunk.topic_partition.partition.0).or_default().extend(read);
    }
    Ok(offsets)
}

/// Returns the records of an event. Panics on any other event.
fn chunk_of(event: ReadEvent) -> Chunk {
    match event {
        ReadEvent::Records(chunk) => chunk,
        other => panic!("{other:?}"),
    }
}

fn whole(partition: i32, to_the_end: bool) -> ReadPlan {
    ReadPlan { topic_partition: topic_partition(partition), start: StartAt::Earliest, to_the_end, stop: None }
}

/// Returns the offsets read from each partition, and the partitions that were lost.
async fn read_available(consumer: &mut Consumer) -> (BTreeMap<i32, usize>, Vec<(TopicPartition, Error)>) {
    let (mut read, mut lost) = (BTreeMap::new(), Vec::new());
    while let Some(event) = consumer.next_event().await.unwrap() {
        match event {
            ReadEvent::Records(chunk) => {
                *read.entry(chunk.topic_partition.partition.0).or_default() +=
                    chunk.to_records().unwrap().len();
            }
            ReadEvent::Lost { topic_partition, error } => lost.push((topic_partition, error)),
            _ => {}
        }
    }
    (read, lost)
}

/// Starts a cluster with the offsets 0 to 3 in one batch, which lists 1 as the end offset.
fn cluster_with_end_inside_a_batch() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("t", 1);
    cluster.state().partition("t", 0).append(&batch(&["a", "b", "c", "d"], Codec::None)).unwrap();
    cluster.twist(|seen, mut frame| {
        if seen.header.api_key == kr_wire::api::ApiKey::ListOffsets as i16
            && let Some(index) = frame.windows(8).rposition(|bytes| bytes == 4i64.to_be_bytes())
        {
            frame[index..index + 8].copy_from_slice(&1i64.to_be_bytes());
        }
        Reply::Raw(frame)
    });
    cluster
}

#[tokio::test]
async fn batch_with_the_listed_end_is_finished_up_to_a_requested_stop() {
    let cluster = cluster_with_end_inside_a_batch();
    let client = connect(&cluster).await;

    for (stop, expected) in [(None, &[0, 1, 2, 3][..]), (Some(3), &[0, 1, 2]), (Some(1), &[0])] {
        let mut consumer = Consumer::new(&client, ConsumerOptions::default());
        consumer.add(vec![ReadPlan { stop: stop.map(Offset).map(StopBefore::Offset), ..whole(0, true) }]);
        assert_eq!(drain(&mut consumer).await.unwrap()[&0], expected);
    }
}

#[tokio::test]
async fn assigned_range_may_cut_a_batch_unless_its_end_was_listed() {
    let cluster = cluster_with_end_inside_a_batch();
    let client = connect(&cluster).await;
    let starts = [(topic_partition(0), StartAt::Earliest)];
    assert_eq!(drain(&mut consumer(&client, &starts, true).await).await.unwrap()[&0], [0]);

    let mut checked = consumer(&client, &starts, true).await;
    checked.check_listed_ends(&BTreeMap::from([(topic_partition(0), Offset(1))]));
    let error = drain(&mut checked).await.unwrap_err().to_string();
    assert!(error.contains("lists 1 as the end offset, but has records up to offset 3"), "{error}");
}

#[tokio::test]
async fn partition_without_a_leader_is_lost_and_the_others_are_read() {
    let cluster = cluster_with_records();
    cluster.state().partition("t", 1).leader = -1;
    let client = Client::connect(Options { timeout: Duration::from_millis(900), ..options(&cluster) }).await;
    let mut consumer = Consumer::new(&client.unwrap(), ConsumerOptions::default());
    consumer.add(vec![whole(0, true), whole(1, true)]);
    let (read, lost) = read_available(&mut consumer).await;
    assert_eq!(read, BTreeMap::from([(0, 20)]));
    let lost: Vec<_> =
        lost.iter().map(|(topic_partition, error)| (topic_partition.clone(), error.code())).collect();
    assert_eq!(lost, [(topic_partition(1), Some(ErrorCode::LEADER_NOT_AVAILABLE))]);
}

#[tokio::test]
async fn partition_that_goes_offline_midway_is_lost_and_the_others_are_read() {
    let cluster = cluster_with_records();
    let client = Client::connect(Options { timeout: Duration::from_millis(500), ..options(&cluster) }).await;
    let mut consumer = Consumer::new(&client.unwrap(), ConsumerOptions::default());
    let silent = cluster.state().partition("t", 1).leader;
    cluster.script(move |seen, state| {
        let is_fetch = seen.node == silent && seen.header.api_key == 1;
        is_fetch.then(|| {
            let partition = state.partition("t", 1);
            partition.leader = -1;
            partition.epoch += 1;
            Reply::Close
        })
    });
    consumer.add(vec![whole(0, true), whole(1, true)]);
    let (read, lost) = read_available(&mut consumer).await;
    assert_eq!(read, BTreeMap::from([(0, 20)]));
    assert_eq!(
        lost.iter().map(|(topic_partition, _)| topic_partition.clone()).collect::<Vec<_>>(),
        [topic_partition(1)]
    );
}

#[tokio::test]
async fn partition_that_regains_a_leader_is_read_from_its_start_position() {
    let cluster = cluster_with_records();
    let leader = std::mem::replace(&mut cluster.state().partition("t", 1).leader, -1);
    let client = connect(&cluster).await;
    let mut consumer = Consumer::new(&client, ConsumerOptions::default());
    consumer.add(vec![whole(0, false), whole(1, false)]);
    let mut read = BTreeMap::new();
    while read.get(&1) != Some(&20) {
        let event = tokio::time::timeout(Duration::from_secs(20), consumer.next_event()).await;
        if let ReadEvent::Records(chunk) = event.unwrap().unwrap().expect("a follower has no end") {
            *read.entry(chunk.topic_partition.partition.0).or_default() += chunk.to_records().unwrap().len();
            if read.get(&0) == Some(&20) && !read.contains_key(&1) {
                let mut state = cluster.state();
                let partition = state.partition("t", 1);
                partition.leader = leader;
                partition.epoch += 1;
            }
        }
    }
}

/// KIP-447: offsets in an open transaction are not committed yet.
#[tokio::test]
async fn members_wait_for_offsets_that_a_transaction_is_about_to_commit() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let asked = std::sync::Arc::new(std::sync::Mutex::new(Vec::new()));
    let seen = std::sync::Arc::clone(&asked);
    cluster.script(move |request, _| {
        if request.header.api_key == 9 {
            let body = message::decode_request(9, request.header.api_version, request.body.clone()).unwrap();
            let message::RequestKind::OffsetFetch(body) = body else { panic!("it is another API") };
            seen.lock().unwrap().push(body.require_stable);
        }
        None
    });
    group(&cluster, &client, true).next().await.unwrap();
    client.committed_offsets("g").await.unwrap();
    assert_eq!(*asked.lock().unwrap(), [true, false]);
}

#[tokio::test]
async fn consumer_stops_at_the_initial_end_offsets() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let starts = [(topic_partition(0), StartAt::Earliest), (topic_partition(1), StartAt::Tail(3))];
    let mut consumer = consumer(&client, &starts, true).await;
    // Records appended later are not read.
    cluster.state().partition("t", 0).append(&batch(&["late"], Codec::None)).unwrap();
    let offsets = drain(&mut consumer).await.unwrap();
    assert_eq!(offsets[&0], (0..20).collect::<Vec<i64>>());
    assert_eq!(offsets[&1], [17, 18, 19]);
}

#[tokio::test]
async fn consumer_continues_at_the_new_leader() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut fetches = 0;
    cluster.script(move |seen, state| {
        if seen.header.api_key == 1 {
            fetches += 1;
            if fetches == 3 {
                for index in 0..2 {
                    let partition = state.partition("t", index);
                    partition.leader = 3 - partition.leader;
                    partition.epoch += 1;
                }
            }
        }
        None
    });
    let starts = [(topic_partition(0), StartAt::Earliest), (topic_partition(1), StartAt::Earliest)];
    let offsets = drain(&mut consumer(&client, &starts, true).await).await.unwrap();
    assert_eq!(offsets[&0], (0..20).collect::<Vec<i64>>());
    assert_eq!(offsets[&1], (0..20).collect::<Vec<i64>>());
}

/// A caller with a fast timer cancels each call before a broker can answer.
#[tokio::test]
async fn cancelled_calls_do_not_keep_a_consumer_at_the_old_leader() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Earliest)], true).await;
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 0);
        partition.leader = 3 - partition.leader;
        partition.epoch += 1;
    }

    let first_chunk = async {
        loop {
            tokio::select! {
                biased;
                chunk = consumer.next() => return chunk,
                () = tokio::task::yield_now() => {}
            }
        }
    };
    assert!(tokio::time::timeout(Duration::from_secs(60), first_chunk).await.unwrap().unwrap().is_some());
}

/// The leader's process is frozen; the others fence it and elect another.
#[tokio::test]
async fn consumer_abandons_an_unresponsive_leader_once_it_is_fenced() {
    let cluster = cluster_with_records();
    let options = Options { request_timeout: Duration::from_secs(4), ..options(&cluster) };
    let client = Client::connect(options).await.unwrap();
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Earliest)], true).await;
    let leader = cluster.state().partition("t", 0).leader;
    cluster.script(move |seen, _| (seen.node == leader).then_some(Reply::Silence));
    let mut state = cluster.state();
    state.brokers.remove(&leader);
    let partition = state.partition("t", 0);
    partition.leader = 3 - leader;
    partition.epoch += 1;
    drop(state);
    let began = Instant::now();
    assert_eq!(drain(&mut consumer).await.unwrap()[&0], (0..20).collect::<Vec<i64>>());
    assert!(began.elapsed() < Duration::from_secs(3), "{:?}", began.elapsed());
}

/// Metadata may name a leader that is not among the brokers any more.
#[tokio::test]
async fn a_leader_that_is_not_listed_is_looked_up_again() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Earliest)], true).await;
    let leader = std::mem::replace(&mut cluster.state().partition("t", 0).leader, 9);
    client.describe_topics(&["t"]).await.unwrap();
    let mut asked = 0;
    cluster.script(move |seen, state| {
        asked += i32::from(seen.header.api_key == 3);
        if asked == 3 {
            state.partition("t", 0).leader = leader;
        }
        None
    });
    assert_eq!(drain(&mut consumer).await.unwrap()[&0], (0..20).collect::<Vec<i64>>());
}

#[tokio::test]
async fn consumer_reports_and_skips_deleted_records() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Earliest)], true).await;
    {
        let mut state = cluster.state();
        let partition = state.partition("t", 0);
        partition.batches.drain(..5);
        partition.start = 10;
    }
    assert_eq!(next_notice(&mut consumer).await, ReadNotice::Deleted(Offset(0)..Offset(10)));
    assert_eq!(drain(&mut consumer).await.unwrap()[&0], (10..20).collect::<Vec<i64>>());
}

/// Returns the next notice, and drops the records before it.
async fn next_notice(consumer: &mut Consumer) -> ReadNotice {
    loop {
        match consumer.next_event().await.unwrap().expect("a notice comes before the end") {
            ReadEvent::Notice { notice, .. } => return notice,
            ReadEvent::Lost { error, .. } => panic!("{error}"),
            _ => {}
        }
    }
}

/// The new leader already has other records at the lost offsets, so no offset is out of range.
#[tokio::test]
async fn consumer_returns_to_the_offset_at_which_a_new_leader_diverges() {
    let cluster = cluster_with_records();
    for stored in &mut cluster.state().partition("t", 0).batches {
        let mut bytes = stored.to_vec();
        kr_wire::batch::set_leader_epoch(&mut bytes, LeaderEpoch(2)).unwrap();
        *stored = bytes.into();
    }
    cluster.twist(|seen, frame| {
        let version = seen.header.api_version;
        let wanted = || FetchRequest::decode(version, seen.body).unwrap().topics[0].partitions[0];
        if seen.header.api_key != 1 || wanted().last_fetched_epoch != Some(LeaderEpoch(2)) {
            return Reply::Raw(frame);
        }
        let mut response = FetchResponse::decode(version, &bytes::Bytes::from(frame).slice(9..)).unwrap();
        let partition = &mut response.topics[0].partitions[0];
        partition.diverging_epoch = Some(EpochEndOffset { epoch: LeaderEpoch(2), end_offset: Offset(2) });
        Reply::Raw(response.encode(seen.header.correlation_id, version).unwrap().concat())
    });
    let mut consumer =
        consumer(&connect(&cluster).await, &[(topic_partition(0), StartAt::Earliest)], true).await;
    assert_eq!(next_notice(&mut consumer).await, ReadNotice::Truncated(Offset(2)..Offset(4)));
    assert_eq!(consumer.next().await.unwrap().unwrap().from, Offset(2));
}

#[tokio::test]
async fn partition_whose_fetches_are_all_throttled_is_lost_with_the_quota_as_reason() {
    let cluster = cluster_with_records();
    let client = Client::connect(Options { timeout: Duration::from_secs(1), ..options(&cluster) }).await;
    let mut consumer = consumer(&client.unwrap(), &[(topic_partition(0), StartAt::Earliest)], true).await;
    cluster.script(|seen, _| {
        let throttled: FetchResponse = FetchResponse { throttle_time_ms: 300, ..FetchResponse::default() };
        let frame =
            || throttled.encode(seen.header.correlation_id, seen.header.api_version).unwrap().concat();
        (seen.header.api_key == 1).then(|| Reply::Raw(frame()))
    });
    assert_eq!(drain(&mut consumer).await.unwrap_err().code(), Some(ErrorCode::THROTTLING_QUOTA_EXCEEDED));
    assert!(cluster.count(1) <= 6, "{} fetches within a second", cluster.count(1));
}

#[tokio::test]
async fn topic_that_is_created_again_is_not_read_from_the_old_offset() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Latest)], false).await;
    let mut is_first = true;
    cluster.script(move |seen, state| {
        if seen.header.api_key == 1 && std::mem::take(&mut is_first) {
            state.add_topic("t", 1);
            state.partition("t", 0).append(&batch(&["new"; 30], Codec::None)).unwrap();
        }
        None
    });
    let error = consumer.next().await.unwrap_err().to_string();
    assert!(error.contains("deleted and created again"), "{error}");
}

#[tokio::test]
async fn following_member_outlasts_an_unavailable_coordinator() {
    let cluster = cluster_with_records();
    let client = Client::connect(Options { timeout: Duration::from_secs(1), ..options(&cluster) }).await;
    let mut member = group(&cluster, &client.unwrap(), false);
    assert!(matches!(member.next().await.unwrap(), Some(GroupEvent::Assigned(_))));
    cluster.script(|seen, _| (seen.header.api_key == 12).then_some(Reply::Close));
    while !matches!(member.next().await.unwrap(), Some(GroupEvent::Delayed(_))) {}
    cluster.script(|_, _| None);
    while !matches!(member.next().await.unwrap(), Some(GroupEvent::Idle)) {}
}

#[tokio::test]
async fn a_topic_that_is_deleted_while_read_ends_in_an_error() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut consumer = consumer(&client, &[(topic_partition(0), StartAt::Earliest)], true).await;
    cluster.state().topics.clear();
    let error =
        tokio::time::timeout(Duration::from_secs(10), drain(&mut consumer)).await.unwrap().unwrap_err();
    assert_eq!(error.code(), Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION));
}

fn group(cluster: &FakeCluster, client: &Client, to_the_end: bool) -> GroupConsumer {
    let _ = cluster;
    let options = GroupOptions {
        to_the_end,
        session_timeout: Duration::from_millis(60),
        ..GroupOptions::new("g", vec!["t".into()])
    };
    GroupConsumer::new(client, options)
}

#[tokio::test]
async fn member_reads_its_assignment_and_commits_only_on_request() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    cluster.state().groups.entry("g".to_owned()).or_default().committed.insert(("t".to_owned(), 0), 18);
    let mut member = group(&cluster, &client, true);
    let mut read = Vec::new();
    let mut positions = BTreeMap::new();
    while let Some(event) = member.next().await.unwrap() {
        match event {
            GroupEvent::Assigned(partitions) => {
                assert_eq!(partitions, [topic_partition(0), topic_partition(1)])
            }
            GroupEvent::Read(event) => {
                let chunk = chunk_of(event);
                let records = chunk.to_records().unwrap();
                read.extend(records.iter().map(|record| (record.partition.0, record.offset.0)));
                positions.insert(chunk.topic_partition, chunk.next);
            }
            GroupEvent::Revoking | GroupEvent::Delayed(_) => panic!("{event:?}"),
            GroupEvent::Idle => {}
        }
    }
    read.sort_unstable();
    let expected: Vec<(i32, i64)> = [(0, 18), (0, 19)].into_iter().chain((0..20).map(|o| (1, o))).collect();
    assert_eq!(read, expected);
    assert_eq!(cluster.count(8), 0);
    member.commit(&positions).await.unwrap();
    member.leave().await.unwrap();
    let state = cluster.state();
    let group = &state.groups["g"];
    assert_eq!(group.committed, BTreeMap::from([(("t".to_owned(), 0), 20), (("t".to_owned(), 1), 20)]));
    assert_eq!(group.member, None);
}

#[tokio::test]
async fn paused_member_sends_heartbeats_until_a_rebalance() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut member = group(&cluster, &client, false);
    assert!(matches!(member.next().await.unwrap(), Some(GroupEvent::Assigned(_))));
    let beats = cluster.count(12);
    // The pause is longer than the heartbeat interval, a third of the session timeout.
    assert!(member.rest(Duration::from_millis(100)).await.unwrap());
    assert!(cluster.count(12) > beats);
    cluster.state().groups.get_mut("g").unwrap().rebalance = true;
    assert!(!member.rest(Duration::from_secs(3600)).await.unwrap());
    assert!(matches!(member.next().await.unwrap(), Some(GroupEvent::Revoking)));
    assert!(matches!(member.next().await.unwrap(), Some(GroupEvent::Assigned(_))));
}

#[tokio::test]
async fn member_reports_when_it_is_idle() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut member = group(&cluster, &client, false);
    let mut read = 0;
    loop {
        let event = tokio::time::timeout(Duration::from_secs(10), member.next()).await.unwrap().unwrap();
        match event.expect("a follower has no end") {
            GroupEvent::Read(event) => read += chunk_of(event).to_records().unwrap().len(),
            GroupEvent::Idle if read == 40 => break,
            _ => {}
        }
    }
}

#[tokio::test]
async fn member_reports_a_rebalance_and_rejoins() {
    let cluster = cluster_with_records();
    let client = connect(&cluster).await;
    let mut member = group(&cluster, &client, false);
    let mut history = Vec::new();
    let mut next = BTreeMap::new();
    while history.len() < 3 {
        let event = tokio::time::timeout(Duration::from_secs(10), member.next()).await.unwrap().unwrap();
        match event.expect("a follower has no end") {
            GroupEvent::Assigned(_) => {
                history.push("assigned");
                cluster.state().groups.get_mut("g").unwrap().rebalance = history.len() == 1;
            }
            GroupEvent::Revoking => {
                history.push("revoking");
                member.commit(&next).await.unwrap();
            }
            GroupEvent::Read(event) => {
                let chunk = chunk_of(event);
                next.insert(chunk.topic_partition, chunk.next);
            }
            GroupEvent::Idle | GroupEvent::Delayed(_) => {}
        }
    }
    assert_eq!(history, ["assigned", "revoking", "assigned"]);
    assert_eq!(cluster.state().groups["g"].generation, 2);
    assert!(next.values().all(|offset| *offset <= Offset(20)));
}
