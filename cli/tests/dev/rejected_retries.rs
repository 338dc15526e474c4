//! Tests of changes that are rejected for reasons which hide their real effect.

use super::{User, words};

#[test]
fn rejected_retry_has_an_unknown_outcome_unless_the_request_is_invalid() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    user.done(&words("group create billing --topic orders --to latest"));
    let outcome = || user.done(&words("journal -n 1 -o jsonpath=$.items[0].outcome"));

    user.done(&words("dev fault add --from kr --once --api DeleteGroups --close after"));
    user.done(&words("dev fault add --from kr --once --api DeleteGroups --error NON_EMPTY_GROUP"));
    let (_, message) = user.fails(&words("group delete billing --yes"));
    assert!(message.contains("may have made the change"), "{message}");
    assert_eq!(outcome(), "unknown\n");

    user.done(&words("dev fault add --from kr --once --api CreateTopics --close after"));
    user.fails(&words("topic create orders"));
    assert_eq!(outcome(), "failed\n");
}

#[test]
fn rejected_retry_of_a_reset_is_done_if_the_offset_has_moved() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    user.produce("orders", 0..3);
    user.done(&words("group create billing --topic orders --to earliest"));
    let reset_after = |loss: &str| {
        user.done(&words(&format!("dev fault add --from kr --once --api OffsetCommit --close {loss}")));
        user.done(&words("dev fault add --from kr --once --api OffsetCommit --error UNKNOWN_MEMBER_ID"));
        words("group reset billing --all-topics --to +1 --yes")
    };

    assert!(user.fails(&reset_after("before")).1.contains("may have made the change"));
    user.done(&reset_after("after"));
    user.done(&words("undo LAST_ID --yes"));
}

#[test]
fn stray_word_among_patterns_stops_only_a_config_that_deletes_records() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    user.produce("orders", 0..3);

    let (code, message) = user.fails(&words("topic config set orders --prefix retention.ms=7 days --yes"));
    assert!(code == 2 && message.contains("'retention.ms=7 days'"), "{message}");
    assert!(!user.done(&words("export")).contains("retention.ms"));

    user.done(&words("topic config set orders other --prefix retention.ms=30d --yes"));
    user.done(&words("topic config set orders other --prefix retention.ms=1h --yes"));
    user.done(&words("topic trim --prefix orders other --to end --yes"));
}
