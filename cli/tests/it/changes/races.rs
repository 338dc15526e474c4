//! Tests of runs that want a state which another run has made first.

use std::sync::Arc;

use kr_test_support::fake::{FakeState, batch};
use kr_wire::api::ApiKey;
use kr_wire::compression::Codec;

use super::{Fixture, Ran, Setting};

/// Starts a cluster in which another run acts just before the request of this API with this number, counted from 1.
fn racing(api: ApiKey, number: usize, other_run: fn(&mut FakeState)) -> Fixture {
    let fixture = Fixture::with("");
    let mut requests = 0;
    fixture.cluster.script(move |seen, state| {
        if seen.header.api_key == api as i16 {
            requests += 1;
            if requests == number {
                other_run(state);
            }
        }
        None
    });
    fixture
}

fn apply(fixture: &Fixture, topics: &str) -> Ran {
    let file = fixture.home.path().join("topics.yaml");
    std::fs::write(&file, topics).unwrap();
    fixture.kr(&["apply", file.to_str().unwrap(), "--yes"])
}

fn assert_unchanged(fixture: &Fixture, ran: &Ran) {
    assert_eq!(ran.code, 0, "{}", ran.page());
    let undo = fixture.line("undo --dry-run");
    assert!(undo.stderr.contains("no change can be undone"), "{}", undo.page());
}

#[test]
fn apply_accepts_the_same_change_before_its_validation_and_before_its_request() {
    for number in [1, 2] {
        let fixture = racing(ApiKey::CreateTopics, number, |state| state.add_topic("new", 2));
        assert_unchanged(&fixture, &apply(&fixture, "[{name: new, partitions: 2}]"));

        let fixture = racing(ApiKey::CreatePartitions, number, |state| state.grow_topic("orders", 5));
        assert_unchanged(&fixture, &apply(&fixture, "[{name: orders, partitions: 5}]"));
    }
}

#[test]
fn apply_fails_if_another_run_creates_a_different_topic() {
    for settings in [
        "partitions: 3",
        "partitions: 2, replication_factor: 1",
        "partitions: 2, configs: {retention.ms: -1}",
    ] {
        let fixture = racing(ApiKey::CreateTopics, 2, |state| state.add_topic("new", 2));
        let ran = apply(&fixture, &format!("[{{name: new, {settings}}}]"));
        assert!(ran.code == 1 && ran.stderr.contains("run the command again"), "{}", ran.page());
    }
}

#[test]
fn undo_keeps_the_topic_of_the_other_run() {
    let fixture = racing(ApiKey::CreateTopics, 2, |state| state.add_topic("theirs", 1));
    let ran = apply(&fixture, "[{name: theirs, partitions: 1}, {name: ours, partitions: 1}]");
    assert!(ran.code == 0 && !ran.stdout.contains("theirs"), "{}", ran.page());

    assert_eq!(fixture.line("undo LAST_ID --yes").code, 0);
    assert!(fixture.has("theirs") && !fixture.has("ours"));
}

#[test]
fn add_partitions_accepts_only_the_wanted_number() {
    let grown = || racing(ApiKey::CreatePartitions, 1, |state| state.grow_topic("orders", 5));
    let fixture = grown();
    assert_unchanged(&fixture, &fixture.line("topic add-partitions orders 5 --yes"));
    assert_eq!(grown().line("topic add-partitions orders 4 --yes").code, 1);
}

#[test]
fn lost_deletion_succeeds_only_with_if_exists() {
    for (api, line) in
        [(ApiKey::DeleteTopics, "topic delete orders"), (ApiKey::DeleteGroups, "group delete billing")]
    {
        let start = || {
            let fixture = racing(api, 1, |state| {
                state.topics.clear();
                state.groups.clear();
            });
            fixture.commit("billing", "orders", 0, 0);
            fixture
        };

        let fixture = start();
        assert_unchanged(&fixture, &fixture.line(&format!("{line} --if-exists --yes")));
        assert_eq!(start().line(&format!("{line} --yes")).code, 1);
    }
}

#[test]
fn undo_skips_a_repeated_reset() {
    let fixture = Fixture::with("");
    fixture.cluster.state().partition("orders", 0).append(&batch(&["a", "b"], Codec::None)).unwrap();
    fixture.commit("billing", "orders", 0, 1);
    for _ in 0..2 {
        assert_eq!(fixture.line("offset reset billing --topic orders --to latest --yes").code, 0);
    }

    assert_eq!(fixture.line("undo LAST_ID --yes").code, 0);
    assert_eq!(fixture.cluster.state().groups["billing"].committed[&("orders".to_owned(), 0)], 1);
}

#[test]
fn ratio_in_another_spelling_is_no_change() {
    let fixture = Fixture::with("");
    let configs = [("min.cleanable.dirty.ratio".to_owned(), "1.0".to_owned())].into();
    fixture.cluster.state().topics.get_mut("orders").unwrap().configs = configs;
    assert_unchanged(&fixture, &fixture.line("topic config set orders min.cleanable.dirty.ratio=1 --yes"));
}

#[test]
fn topic_that_is_replaced_just_before_its_deletion_stays() {
    let fixture = racing(ApiKey::DeleteTopics, 1, |state| state.recreate_topic("orders"));

    let ran = fixture.line("topic delete orders --yes");

    assert!(ran.code == 1 && fixture.has("orders"), "{}", ran.page());
}

#[test]
fn broker_without_topic_ids_deletes_by_name() {
    let fixture = Fixture::with("");
    fixture.cluster.state().apis.insert(ApiKey::DeleteTopics as i16, (1, 5));

    assert_eq!(fixture.line("topic delete orders --yes").code, 0);
    assert!(!fixture.has("orders"));
}

#[test]
fn plan_stops_at_a_topic_that_was_replaced_during_an_earlier_step() {
    // The first request only validates the new topic.
    let fixture = racing(ApiKey::CreateTopics, 2, |state| state.recreate_topic("orders"));
    let topics = "topics:\n  - {name: new, partitions: 1}\n  - {name: orders, partitions: 5}\n";

    let ran = apply(&fixture, &format!("kind: kr.cluster/v1\n{topics}"));

    assert!(ran.code == 6 && ran.stderr.contains("created again"), "{}", ran.page());
    assert_eq!(fixture.cluster.state().topics["orders"].partitions.len(), 3);
    assert_eq!(fixture.line("undo LAST_ID --yes").code, 0);
    assert!(!fixture.has("new"));
}

#[test]
fn later_wave_leaves_a_replaced_topic_alone() {
    let fixture = racing(ApiKey::AlterPartitionReassignments, 1, |state| state.recreate_topic("orders"));
    let plan = fixture.plan(0..2, "[2,1]");

    let ran = fixture.kr(&["reassign", "run", &plan, "--wave", "1", "--yes"]);

    assert!(ran.code == 6 && ran.stderr.contains("created again"), "{}", ran.page());
    assert_eq!(fixture.cluster.state().partition("orders", 1).replicas, [1, 2, 3]);
}

#[test]
fn topic_that_was_shown_as_empty_keeps_records_that_arrive_during_the_question() {
    for line in ["topic delete new", "undo"] {
        let fixture = Arc::new(Fixture::with(""));
        assert_eq!(fixture.line("topic create new -p 1").code, 0);
        let shared = Arc::clone(&fixture);
        let setting = Setting::confirming_after(move || {
            shared.cluster.state().partition("new", 0).append(&batch(&["a"], Codec::None)).unwrap();
        });

        let ran = fixture.run(setting, &Vec::from_iter(line.split(' ')));

        assert!(ran.code == 6 && ran.stderr.contains("no longer empty"), "{}", ran.page());
        assert!(fixture.has("new"));
    }
}
