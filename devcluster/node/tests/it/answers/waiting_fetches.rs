//! Fetches that wait for `fetch.min.bytes`. Allocated bytes stand for the work, because times would vary.

use kr_node::FaultRules;
use kr_wire::messages::{GroupId, ShareFetchRequest, share_fetch_request};

use super::observation::{BROKER, endings, fetch, produce, send, start_with_partitions};
use super::queries::metadata;

#[test]
fn writes_beside_a_waiting_fetch_grow_linearly() {
    for per_request in [1, usize::MAX] {
        let [small, large] = [30, 300].map(|count| {
            let (mut solo, producer) = start_with_partitions(&FaultRules::default(), count);
            let partitions = Vec::from_iter((0..count).rev());
            let consumer = solo.open(BROKER);
            send(&mut solo, consumer, 12, fetch(&partitions).with_min_bytes(1 << 24));

            let write = || {
                partitions
                    .chunks(per_request)
                    .for_each(|some| send(&mut solo, producer, 12, produce(1, some)))
            };
            allocation_counter::measure(write).bytes_total
        });
        assert!(large < 15 * small, "{small} and {large} bytes with {per_request} partitions per request");
    }
}

#[test]
fn fetch_is_answered_with_the_write_that_completes_its_minimum() {
    let (mut solo, producer) = start_with_partitions(&FaultRules::default(), 3);
    let consumer = solo.open(BROKER);
    send(&mut solo, producer, 12, produce(1, &[0]));
    // Each batch has a little more than 2,000 bytes.
    send(&mut solo, consumer, 12, fetch(&[0, 1, 2]).with_min_bytes(8000));
    assert_eq!(endings(&mut solo).len(), 1);

    let responses = [1, 1, 2].map(|partition| {
        send(&mut solo, producer, 12, produce(1, &[partition]));
        endings(&mut solo).len()
    });
    assert_eq!(responses, [1, 1, 2]);
}

#[test]
fn write_beside_a_waiting_share_fetch_grows_linearly() {
    let [small, large] = [30, 300].map(|count| {
        let (mut solo, producer) = start_with_partitions(&FaultRules::default(), count);
        let partitions = (0..count)
            .map(|index| share_fetch_request::FetchPartition::default().with_partition_index(index));
        let topic = share_fetch_request::FetchTopic::default()
            .with_topic_id(metadata(&mut solo, "t", false).topics[0].topic_id)
            .with_partitions(partitions.collect());
        let request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId("workers".into())))
            .with_member_id(Some("member".into()))
            .with_max_wait_ms(60_000)
            .with_min_bytes(1 << 24)
            .with_max_records(1)
            .with_topics(vec![topic]);
        let consumer = solo.open(BROKER);
        endings(&mut solo);
        send(&mut solo, consumer, 1, request);

        let write = || send(&mut solo, producer, 12, produce(1, &Vec::from_iter(0..count)));
        let bytes = allocation_counter::measure(write).bytes_total;
        assert_eq!(endings(&mut solo).len(), 1, "only the write is answered");
        bytes
    });
    assert!(large < 15 * small, "{small} and {large} bytes");
}
