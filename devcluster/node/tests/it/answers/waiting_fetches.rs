//! Fetches that wait for `fetch.min.bytes`. Allocated bytes stand for the work, because times would vary.

use std::time::Duration;

use kr_node::FaultRules;
use kr_wire::messages::{GroupId, ShareFetchRequest, share_fetch_request};

use super::observation::{BROKER, endings, fetch, produce, send, start_with_partitions};
use super::queries::metadata;
use super::share_fetch::{is_initialized, set_group_config};
use super::solo::Solo;

#[derive(Clone, Copy, Debug)]
enum Consumer {
    Plain,
    Share,
    /// A share consumer whose group has a state for only the first partition.
    NewShare,
}

impl Consumer {
    /// Sends a fetch for all partitions, and lets it wait.
    fn wait(self, solo: &mut Solo, partitions: &[i32], min_bytes: i32) {
        solo.forget_responses();
        let conn = solo.open(BROKER);
        match self {
            Self::Plain => send(solo, conn, 12, fetch(partitions).with_min_bytes(min_bytes)),
            Self::Share | Self::NewShare => {
                let with_state = if matches!(self, Self::Share) { partitions.len() as i32 } else { 1 };
                let request = prepare_share_fetch(solo, partitions, with_state).with_min_bytes(min_bytes);
                send(solo, conn, 1, request);
            }
        }
        solo.run_for(Duration::from_secs(1));
        assert!(solo.take_correlation_ids().is_empty(), "{self:?}: the fetch did not wait");
        endings(solo);
    }
}

fn prepare_share_fetch(solo: &mut Solo, partitions: &[i32], with_state: i32) -> ShareFetchRequest {
    let id = metadata(solo, "t", false).topics[0].topic_id;
    set_group_config(solo, "share.auto.offset.reset", "earliest");
    solo.run_until("the state is initialized", |solo| is_initialized(solo, id, with_state));

    let partition = |index: &i32| share_fetch_request::FetchPartition::default().with_partition_index(*index);
    let topic = share_fetch_request::FetchTopic::default()
        .with_topic_id(id)
        .with_partitions(partitions.iter().map(partition).collect());
    ShareFetchRequest::default()
        .with_group_id(Some(GroupId("workers".into())))
        .with_member_id(Some("member".into()))
        .with_max_wait_ms(60_000)
        .with_max_records(1)
        .with_topics(vec![topic])
}

#[test]
fn writes_beside_a_waiting_fetch_grow_linearly() {
    for consumer in [Consumer::Plain, Consumer::Share, Consumer::NewShare] {
        for per_request in [1, usize::MAX] {
            let [small, large] = [30, 300].map(|count| {
                let (mut solo, producer) = start_with_partitions(&FaultRules::default(), count);
                let partitions = Vec::from_iter((0..count).rev());
                consumer.wait(&mut solo, &partitions, 1 << 24);

                let requests = partitions.chunks(per_request);
                let write =
                    || requests.clone().for_each(|some| send(&mut solo, producer, 12, produce(1, some)));
                let bytes = allocation_counter::measure(write).bytes_total;
                assert_eq!(endings(&mut solo).len(), requests.len(), "only the writes are answered");
                bytes
            });
            assert!(
                large < 15 * small,
                "{consumer:?}: {small} and {large} bytes with {per_request} per request"
            );
        }
    }
}

#[test]
fn fetch_is_answered_with_the_write_that_completes_its_minimum() {
    for consumer in [Consumer::Plain, Consumer::Share] {
        let (mut solo, producer) = start_with_partitions(&FaultRules::default(), 3);
        send(&mut solo, producer, 12, produce(1, &[0]));
        // Each batch has a little more than 2,000 bytes.
        consumer.wait(&mut solo, &[0, 1, 2], 8000);

        let responses = [1, 1, 2].map(|partition| {
            send(&mut solo, producer, 12, produce(1, &[partition]));
            endings(&mut solo).len()
        });
        assert_eq!(responses, [1, 1, 2], "{consumer:?}");
    }
}
