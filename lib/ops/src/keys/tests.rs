//! Placements for the histories of one key.

use kr_client::produce::partitioner::Partitioner;
use kr_client::{ConsumedRecord, NewRecord};
use kr_wire::ids::{Offset, PartitionId};

use super::*;

const KEY: &str = "sku-3";
/// Partitions of the key among six.
const OF_LIBRDKAFKA: PartitionId = PartitionId(4);
const OF_JAVA: PartitionId = PartitionId(5);
const ELSEWHERE: PartitionId = PartitionId(1);

const EXACT: KeyPattern = KeyPattern { partitioner: Partitioner::Consistent, fit: Fit::Exact };
const GROWN: KeyPattern = KeyPattern { fit: Fit::Grown(3), ..EXACT };
const MIXED: KeyPattern = KeyPattern { fit: Fit::Mixed, ..EXACT };

/// Returns a compacted topic with the partition, offset and value of the key's newest records, oldest first.
fn topic(pattern: KeyPattern, records: &[(PartitionId, i64, Option<&'static str>)]) -> TopicKeys {
    let mut keys =
        TopicKeys { partition_count: 6, is_compacted: Some(true), pattern, ..TopicKeys::default() };
    for (timestamp, &(partition, offset, value)) in (0..).zip(records) {
        let record = ConsumedRecord {
            topic: "t".into(),
            partition,
            offset: Offset(offset),
            timestamp_ms: Some(timestamp),
            batch: Default::default(),
            key: Some(KEY.into()),
            value: value.map(Into::into),
            headers: Vec::new(),
        };
        keys.newest.entry(KEY.into()).or_default().insert(partition, record);
    }
    keys
}

fn place(
    keys: &TopicKeys,
    value: Option<&'static str>,
    source: Option<(PartitionId, i64)>,
) -> (PartitionId, Vec<Doubt>) {
    let record = NewRecord {
        key: Some(KEY.into()),
        value: value.map(Into::into),
        partition: source.map(|(partition, _)| partition),
        ..NewRecord::default()
    };
    let placement = keys.place(&KeyQuery::new(&record, source.map(|(_, offset)| Offset(offset))).unwrap());
    (placement.partition.unwrap(), placement.doubts)
}

#[test]
fn only_an_older_version_is_outdated() {
    let mut keys = topic(EXACT, &[(OF_LIBRDKAFKA, 7, Some("new"))]);
    let edit_of = |keys: &TopicKeys, offset| place(keys, Some("edited"), Some((OF_LIBRDKAFKA, offset))).1;

    assert_eq!(edit_of(&keys, 2), [Doubt::Outdated(OF_LIBRDKAFKA, Offset(7))]);
    assert_eq!(edit_of(&keys, 7), []);
    keys.is_compacted = Some(false);
    assert_eq!(edit_of(&keys, 2), []);
}

#[test]
fn edit_of_a_deleted_key_revives_it() {
    let keys = topic(EXACT, &[(OF_LIBRDKAFKA, 7, None)]);

    assert_eq!(
        place(&keys, Some("edited"), Some((OF_LIBRDKAFKA, 2))).1,
        [Doubt::Deleted(OF_LIBRDKAFKA, Offset(7))]
    );
    assert_eq!(place(&keys, None, Some((OF_LIBRDKAFKA, 2))).1, []);
    assert_eq!(place(&keys, Some("typed"), None).1, []);
}

#[test]
fn typed_key_follows_its_records_then_the_other_keys() {
    assert_eq!(place(&topic(MIXED, &[(ELSEWHERE, 0, Some("a"))]), None, None), (ELSEWHERE, vec![]));
    assert_eq!(place(&topic(EXACT, &[]), None, None), (OF_LIBRDKAFKA, vec![]));
    assert_eq!(place(&topic(KeyPattern::default(), &[]), None, None), (OF_JAVA, vec![]));
    assert_eq!(place(&topic(MIXED, &[]), None, None), (OF_LIBRDKAFKA, vec![Doubt::Guessed]));
}

#[test]
fn stored_partitioner_wins_and_names_the_record_that_stays() {
    let pattern = KeyPattern { partitioner: Partitioner::Murmur2, fit: Fit::Mixed };
    let mut keys = topic(pattern, &[(OF_LIBRDKAFKA, 0, Some("a"))]);
    keys.stored_partitioner = Some(Partitioner::Murmur2);

    assert_eq!(place(&keys, None, None), (OF_JAVA, vec![Doubt::AlsoIn(OF_LIBRDKAFKA)]));
}

#[test]
fn edit_follows_a_key_that_has_moved_with_added_partitions() {
    let edit = |keys| place(&keys, Some("edited"), Some((ELSEWHERE, 3)));
    let grown = Doubt::Grown { before: 3, now: 6, next_partition: OF_LIBRDKAFKA };
    let in_both = [(ELSEWHERE, 3, Some("old")), (OF_LIBRDKAFKA, 0, Some("new"))];

    assert_eq!(edit(topic(GROWN, &in_both[..1])), (ELSEWHERE, vec![grown]));
    assert_eq!(
        edit(topic(GROWN, &in_both)),
        (OF_LIBRDKAFKA, vec![Doubt::Outdated(OF_LIBRDKAFKA, Offset(0)), Doubt::AlsoIn(ELSEWHERE)])
    );
    assert_eq!(edit(topic(MIXED, &in_both)), (ELSEWHERE, vec![Doubt::NewerIn(OF_LIBRDKAFKA)]));
}

#[test]
fn second_tombstone_reaches_the_partition_that_still_has_the_key() {
    let first = topic(GROWN, &[(ELSEWHERE, 3, Some("old")), (OF_LIBRDKAFKA, 0, Some("new"))]);
    let second = topic(GROWN, &[(ELSEWHERE, 3, Some("old")), (OF_LIBRDKAFKA, 1, None)]);

    assert_eq!(place(&first, None, None), (OF_LIBRDKAFKA, vec![Doubt::AlsoIn(ELSEWHERE)]));
    assert_eq!(place(&second, None, None).0, ELSEWHERE);
}

/// Returns a dead letter with the value `old`. The only record of a [`topic`] has the timestamp 0.
fn letter(offset: Option<i64>, timestamp_ms: i64) -> LetterFacts {
    LetterFacts {
        value_hash: hash_value(Some(b"old")),
        timestamp_ms: Some(timestamp_ms),
        offset: offset.map(Offset),
        is_redirected: false,
    }
}

fn resend(keys: &TopicKeys, letter: LetterFacts) -> Vec<Doubt> {
    let record = NewRecord {
        key: Some(KEY.into()),
        value: Some("edited".into()),
        partition: letter.offset.map(|_| OF_LIBRDKAFKA),
        ..NewRecord::default()
    };
    keys.place(&KeyQuery::from_source(&record, Some(KeySource::Letter(letter))).unwrap()).doubts
}

#[test]
fn letter_is_outdated_unless_its_original_is_the_newest_record() {
    let newest = |value| topic(EXACT, &[(OF_LIBRDKAFKA, 7, value)]);

    // A letter may lack headers, and after a copy they may name any offset.
    for offset in [None, Some(2), Some(7), Some(90)] {
        let letter = letter(offset, -1);
        assert_eq!(resend(&newest(Some("old")), letter), []);
        assert_eq!(resend(&newest(Some("new")), letter), [Doubt::Outdated(OF_LIBRDKAFKA, Offset(7))]);
        assert_eq!(resend(&newest(None), letter), [Doubt::Deleted(OF_LIBRDKAFKA, Offset(7))]);
    }
}

#[test]
fn json_objects_are_compared_in_any_spelling() {
    let hash = |json: &str| hash_value(Some(json.as_bytes()));
    assert_eq!(hash(r#"{"a": 1, "b": {"x": 1, "y": 2}}"#), hash(r#"{"b":{"y":2,"x":1},"a":1}"#));
    assert_eq!(hash(r#"{"a":[1, 2]}"#), hash(r#"{"a":[1,2],"b":null}"#));
    assert_ne!(hash(r#"{"a":1.000000000000000001}"#), hash(r#"{"a":1.000000000000000099}"#));
}

#[test]
fn letter_without_its_original_is_outdated_by_a_newer_record_in_another_partition() {
    let keys = topic(EXACT, &[(ELSEWHERE, 7, Some("new"))]);

    assert_eq!(resend(&keys, letter(Some(2), -1)), [Doubt::NewerIn(ELSEWHERE)]);
    assert_eq!(resend(&keys, letter(Some(2), 5)), [Doubt::AlsoIn(ELSEWHERE)]);
}

#[test]
fn other_bytes_are_the_original_only_with_its_offset_and_timestamp() {
    let keys = topic(EXACT, &[(OF_LIBRDKAFKA, 7, Some("other bytes"))]);

    assert_eq!(resend(&keys, letter(Some(7), 0)), []);
    assert_eq!(resend(&keys, letter(Some(2), 5)), [Doubt::Outdated(OF_LIBRDKAFKA, Offset(7))]);
    for offset in [None, Some(7), Some(90)] {
        assert_eq!(resend(&keys, letter(offset, 5)), [Doubt::OtherValue(OF_LIBRDKAFKA, Offset(7))]);
    }
}

#[test]
fn letter_is_outdated_if_compaction_has_removed_its_key() {
    let mut keys = topic(EXACT, &[]);
    assert_eq!(resend(&keys, letter(None, 0)), [], "the topic never had a record");

    keys.ends.insert(OF_LIBRDKAFKA, Offset(9));
    assert_eq!(resend(&keys, letter(None, 0)), [Doubt::Vanished]);
    assert_eq!(resend(&keys, letter(Some(2), 0)), [Doubt::Vanished]);
    assert_eq!(resend(&keys, LetterFacts { is_redirected: true, ..letter(None, 0) }), []);

    keys.gap = Some(Gap::CutShort(5));
    assert_eq!(resend(&keys, letter(None, 0)), [Doubt::Incomplete(Gap::CutShort(5))]);
}
