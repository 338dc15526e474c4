//! Tests of comparisons. Each word is an offset: `a1` has key and value, `a-` is a tombstone, and `_` has no record.
//! A record with `!` was not written by the copy. All have the same timestamp, so that equal words are equal records.
//! Each takes one byte.

use kr_ops::topic::retention::{Retention, UNLIMITED};

use super::digests::{Digest, DigestList};
use super::*;

fn compare(source: &str, target: &str, rules: &Rules) -> Comparison {
    let mut store = DigestStore::new(&std::env::temp_dir());
    let lists = [source, target].map(|text| {
        let mut list =
            DigestList::starting_at(text.split(' ').take_while(|word| *word == "_").count() as i64);
        for (offset, word) in (0..).zip(text.split(' ')) {
            let [key, value, rest @ ..] = word.as_bytes() else { continue };
            let (content, key) = (u16::from_be_bytes([*key, *value]).into(), Some((*key).into()));
            let digest = Digest {
                offset,
                timestamp: 0,
                content,
                key,
                is_tombstone: *value == b'-',
                is_own: rest.is_empty(),
            };
            store.append(&mut list, &[digest]).unwrap();
        }
        list.bytes = list.count as u64;
        list
    });
    let rules = Rules { end: source.split(' ').count() as i64, ..rules.clone() };
    Comparison::of(PartitionDigests { store: &store, source: &lists[0], target: &lists[1] }, &rules).unwrap()
}

fn check(rules: &Rules, cases: &[(&str, &str, &str)]) {
    for (source, target, expected) in cases {
        let found = compare(source, target, rules).differences;
        let found: Vec<_> = found.0.iter().map(|(kind, found)| format!("{} {kind:?}", found.count)).collect();
        assert_eq!(found.join(", "), *expected, "{source} | {target}");
    }
}

#[test]
fn only_retention_in_the_source_explains_a_record_that_one_side_lacks() {
    check(
        &Rules::default(),
        &[
            ("a1 _ b1", "a1 b1", ""),
            ("a1 b1", "a1! b1!", ""),
            ("_ b1", "a1 b1", ""),
            ("_ _", "a1 b1", ""),
            ("_ b1", "x1! b1", "1 Extra"),
            ("a1 b1", "a1 b1 a1 b1", "2 Extra"),
            ("a1", "a1 a1", "1 Extra"),
            ("a1 b1", "_ b1", "1 Missing"),
            ("a1 b1 c1", "a1 b2 c1", "1 Missing, 1 Extra"),
            ("a1 b1 c1", "b1 a1 c1", "1 Missing, 1 Extra"),
            ("a1 b1", "a1", "1 NotCopied"),
        ],
    );
}

#[test]
fn records_that_have_expired_in_the_target_are_no_difference() {
    let keeping =
        |ms, bytes| Rules { target_retention: Some((Retention { ms, bytes }, 10)), ..Rules::default() };
    check(
        &keeping(7, UNLIMITED),
        &[
            ("a1 b1", "_ b1", ""),
            ("a1 b1", "_ _", ""),
            ("a1 b1", "b1", "1 Missing"),
            ("a1 b1 c1 d1", "_ b1 d1", "1 Missing"),
            ("a1 b1 c1", "_ b1", "1 NotCopied"),
        ],
    );
    check(&keeping(10, UNLIMITED), &[("a1 b1", "_ b1", "1 Missing")]);
    check(&keeping(UNLIMITED, 2), &[("a1 b1 c1", "_ b1 c1", ""), ("a1 b1 c1", "_ _ c1", "2 Missing")]);
    let compacted = Rules { is_source_compacted: true, is_target_compacted: true, ..keeping(7, UNLIMITED) };
    check(&compacted, &[("a1 b1", "_ b1", "")]);
}

#[test]
fn tombstone_is_missed_unless_the_source_may_have_been_purged() {
    let rules = Rules { is_source_compacted: true, ..Rules::default() };
    let undeleted = |source, target| compare(source, target, &rules).undeleted;
    assert_eq!(undeleted("b1 _ _ c1", "b1 a1 c1"), [1]);
    assert_eq!(undeleted("b1 _ _ c1", "b1 a1 a- c1"), [0; 0]);
    assert_eq!(undeleted("_ b1", "a1 b1"), [0; 0]);
}

#[test]
fn compacted_sides_are_equal_if_each_key_ends_with_the_same_value() {
    let rules = Rules { is_source_compacted: true, is_target_compacted: true, ..Rules::default() };
    check(
        &rules,
        &[
            ("_ b1 a2 b2", "a1 _ a2 b2", ""),
            ("_ b1 a1", "a1 b1 a1", ""),
            ("a1 a- b1", "_ _ b1", ""),
            ("_ _ b1", "a1 a- b1", ""),
            ("_ _ b1", "a1 b1", "1 DeletedKey"),
            ("_ a- b1", "a1 b1", "1 OtherValue"),
            ("a1 b1", "_ b1", "1 Missing"),
            ("a1 b1", "_ _", "2 NotCopied"),
            ("a1 b1", "a1 b1 a1 b1", "2 Extra"),
        ],
    );
    check(
        &Rules { keys_expire: true, ..rules },
        &[("_ b1", "a1 b1", ""), ("b1 _ _ c1", "b1 a1 c1", "1 DeletedKey")],
    );
}

#[test]
fn requests_of_the_user_are_no_difference() {
    check(
        &Rules { appends: true, ..Rules::default() },
        &[("a1 b1", "b1! a1 x1! b1", ""), ("a1", "a1 a1", "1 Extra")],
    );
    check(&Rules { has_stop: true, ..Rules::default() }, &[("a1", "a1 b1", "")]);
}

#[test]
fn equal_records_are_paired_from_their_end_only_if_the_source_has_lost_its_start() {
    let start = |source, target| compare(source, target, &Rules::default()).pairing.mapping.start();
    assert_eq!(start("_ _ _ b1 a1 b1", "a1 b1 a1 b1 a1 b1"), Some((3, 3)));
    assert_eq!(start("a1 a1 a1", "a1 a1"), Some((0, 0)));
}
