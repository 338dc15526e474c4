//! Fetches that wait for `fetch.min.bytes`. Allocated bytes stand for the work, because times would vary.

use kr_node::FaultRules;

use super::observation::{BROKER, endings, fetch, produce, send, start_with_partitions};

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
