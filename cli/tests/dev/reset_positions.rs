//! Positions of a reset in logs with transaction markers and old timestamps, and the records that it skips.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use super::{User, text, within, words};

/// Returns a cluster with one transaction for each age in hours. The records have even offsets, and markers the odd ones.
fn cluster(ages: &[i64]) -> User {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic t:1 --set transaction.state.log.num.partitions=1"));
    for age in ages {
        let time_ms = (Timestamp::now() - SignedDuration::from_hours(*age)).as_millisecond();
        let file = user.file("record.json", &format!("{{\"value\":\"x\",\"timestamp\":{time_ms}}}\n"));
        user.done(&["produce", "t", "-J", "--transactional-id", "app", &file]);
    }
    // Markers are written after the commit has returned.
    let has_markers = || user.item(&words("offset list t"))["offset"] == 2 * ages.len();
    assert!(within(Duration::from_secs(60), has_markers));
    user
}

/// Resets the group `g` quietly, and returns its new offset with the messages.
fn reset(user: &User, to: &str) -> (String, String) {
    let output = user.kr(&["group", "reset", "g", "-t", "t", "--to", to, "--yes", "-q"]);
    (user.done(&words("offset export g")).trim().replace("t,0,", ""), text(&output.stderr))
}

#[test]
fn skip_passes_a_record_and_never_counts_only_a_marker() {
    let user = cluster(&[0, 0]);
    user.done(&words("group create g -t t --to 1"));

    assert_eq!(reset(&user, "+1"), ("3".to_owned(), "group \"g\" skips up to 1 unread record\n".to_owned()));
    assert_eq!(reset(&user, "latest"), ("4".to_owned(), String::new()));
}

#[test]
fn time_finds_the_record_in_a_backfill_and_warns_only_of_a_forward_move() {
    let user = cluster(&[9, 8, 0]);
    user.done(&words("group create g -t t --to latest"));

    assert_eq!(reset(&user, "-1h"), ("4".to_owned(), String::new()));

    reset(&user, "earliest");
    let (offset, said) = reset(&user, "-1h");
    assert!(offset == "4" && said.starts_with("warning: group \"g\" skips up to"), "{offset}: {said}");

    assert_eq!(user.item(&words("topic trim t --to -1h --yes"))["start_after"], 4);
}

#[test]
fn future_time_is_refused_but_a_clock_may_be_slightly_ahead() {
    let user = cluster(&[2]);
    user.done(&words("group create g -t t --to earliest"));
    let in_seconds = |seconds| (Timestamp::now() + SignedDuration::from_secs(seconds)).to_string();

    let (offset, said) = reset(&user, &in_seconds(3_600));
    assert!(offset == "0" && said.contains("--unsafe=future-time"), "{offset}: {said}");
    assert_eq!(user.fails(&["group", "create", "h", "-t", "t", "--to", &in_seconds(3_600)]).0, 6);

    for to in ["now", &in_seconds(20)] {
        reset(&user, "earliest");
        let (offset, said) = reset(&user, to);
        assert!(offset == "2" && !said.contains("warning"), "{to}: {offset}: {said}");
    }
}
