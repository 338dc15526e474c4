//! Tests that commands ask for many objects with the same number of requests as for a few.

use super::Fixture;

/// Returns the number of requests of the last command, on a cluster with this number of topics and as many groups.
fn requests(count: usize, lines: &[&str]) -> usize {
    let desk = Fixture::with("");
    for number in 0..count {
        desk.cluster.state().add_topic(&format!("t{number}"), 3);
        desk.commit(&format!("g{number}"), &format!("t{number}"), 0, 0);
    }
    let more: String = (1..count).map(|number| format!(" -t t{number}")).collect();
    let new: String = (0..count).map(|number| format!(" new{number}")).collect();
    // ApiVersions and FindCoordinator depend on the connections and on the brokers of the groups.
    let so_far = || desk.cluster.requests().iter().filter(|(_, key, _)| ![10, 18].contains(key)).count();
    let mut before = 0;
    for line in lines {
        before = so_far();
        let ran = desk.line(&line.replace(" MORE", &more).replace(" NEW", &new));
        assert_eq!(ran.code, 0, "{line}: {}", ran.page());
    }
    so_far() - before
}

#[test]
fn number_of_requests_does_not_grow_with_the_objects() {
    for lines in [
        &["topic delete t.* --regex --yes"][..],
        &["topic config set t.* --regex segment.ms=5 --yes"],
        &["topic describe t.* --regex --section groups,producers"],
        &["topic set-rf t0 2 MORE --yes", "topic set-rf t0 3 MORE --throttle 1MiB/s --yes"],
        &["topic create NEW", "undo LAST_ID --yes"],
        &["group reset --all-groups --all-topics --to -1h --dry-run"],
        &["group delete --all-groups --yes", "undo last --dry-run"],
    ] {
        let (few, many) = (requests(12, lines), requests(60, lines));
        // A client may ask each of the three brokers for metadata while it connects.
        assert!(many <= few + 3, "{lines:?}: {few} and {many} requests");
    }
}

/// A controller rejects a request for which it would write more than 10,000 metadata records.
#[test]
fn many_topics_are_created_in_several_requests() {
    let desk = Fixture::with("");
    let names: String = (0..30).map(|number| format!(" new{number}")).collect();
    let ran = desk.line(&format!("topic create{names} -p 999 --dry-run"));
    // CreateTopics.
    assert_eq!((ran.code, desk.cluster.count(19)), (0, 3), "{}", ran.page());
}
