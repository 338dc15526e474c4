//! Dead letters of a share group: their headers, and groups that must not use their dead-letter topic.

use kr_wire::batch::{Batches, Limit};
use kr_wire::ids::Offset;

use crate::answers::compaction::fetch;
use crate::answers::queries::{created, metadata, produce};
use crate::answers::share_fetch::{Member, RELEASE, prepared_with, set_group_config};
use crate::answers::solo::Solo;

const REJECT: i8 = 3;
const TOPIC: &str = "dlq.workers";

/// Value and headers of a dead letter.
type DeadLetter = (Option<String>, Vec<(String, String)>);

fn dead_letters(solo: &mut Solo) -> Vec<DeadLetter> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut letters = Vec::new();
    if metadata(solo, TOPIC, false).topics[0].error_code != 0 {
        return letters;
    }
    for batch in Batches::new(&fetch(solo, TOPIC, Offset(0))).map(Result::unwrap) {
        for record in batch.payload(Limit::default()).unwrap().records().map(Result::unwrap) {
            let headers = record.headers.map(|(key, value)| (text(key), text(value.unwrap())));
            letters.push((record.value.map(text), headers.collect()));
        }
    }
    letters
}

/// A dead letter as Apache Kafka 4.4.0 wrote it.
fn expected(value: Option<&str>, offset: &str, deliveries: &str, message: &str) -> DeadLetter {
    let headers = [
        ("__dlq.errors.topic", "orders"),
        ("__dlq.errors.partition", "0"),
        ("__dlq.errors.offset", offset),
        ("__dlq.errors.group", "workers"),
        ("__dlq.errors.delivery.count", deliveries),
        ("__dlq.errors.message", message),
    ];
    let headers = headers.map(|(key, value)| (key.to_owned(), value.to_owned()));
    (value.map(str::to_owned), headers.to_vec())
}

#[test]
fn rejected_and_undeliverable_records_are_copied_to_the_dead_letter_topic() {
    let (mut solo, topic) = prepared_with(&[("errors.deadletterqueue.auto.create.topics.enable", "true")]);
    set_group_config(&mut solo, "errors.deadletterqueue.topic.name", TOPIC);
    set_group_config(&mut solo, "share.delivery.count.limit", "2");
    produce(&mut solo, "orders", &[1, 2]);
    let mut one = Member::new("one", topic);
    assert_eq!(one.acquire(&mut solo), [(0, 1, 1)]);
    assert_eq!(one.acknowledge(&mut solo, one.epoch, (0, 0, REJECT)), (0, vec![0]));
    solo.run_until("the rejected record is copied", |solo| dead_letters(solo).len() == 1);

    set_group_config(&mut solo, "errors.deadletterqueue.copy.record.enable", "true");
    assert_eq!(one.acknowledge(&mut solo, one.epoch, (1, 1, RELEASE)), (0, vec![0]));
    assert_eq!(one.acquire(&mut solo), [(1, 1, 2)]);
    assert_eq!(one.acknowledge(&mut solo, one.epoch, (1, 1, RELEASE)), (0, vec![0]));
    solo.run_until("the released record is copied", |solo| dead_letters(solo).len() == 2);

    let letters = [
        expected(None, "0", "1", "Offset rejected by client."),
        expected(Some("value"), "1", "2", "Offset delivery count exceeded the threshold."),
    ];
    assert_eq!(dead_letters(&mut solo), letters);
    produce(&mut solo, "orders", &[3]);
    solo.restart();
    assert_eq!(Member::new("two", topic).acquire(&mut solo), [(2, 2, 1)], "the others are archived");
    assert_eq!(dead_letters(&mut solo).len(), 2);
}

#[test]
fn rejected_records_are_archived_if_the_topic_does_not_allow_dead_letters() {
    let (mut solo, topic) = prepared_with(&[]);
    // The configs of the topic do not allow dead letters.
    created(&mut solo, TOPIC);
    set_group_config(&mut solo, "errors.deadletterqueue.topic.name", TOPIC);
    produce(&mut solo, "orders", &[1, 2]);
    let mut one = Member::new("one", topic);
    assert_eq!(one.acquire(&mut solo), [(0, 1, 1)]);
    assert_eq!(one.acknowledge(&mut solo, one.epoch, (0, 1, REJECT)), (0, vec![0]));
    produce(&mut solo, "orders", &[3]);
    assert_eq!(one.acquire(&mut solo), [(2, 2, 1)]);
    solo.restart();
    assert_eq!(Member::new("two", topic).acquire(&mut solo), [(2, 2, 1)]);
    assert_eq!(dead_letters(&mut solo), []);
}
