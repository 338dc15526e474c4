//! Tests of changes on a cluster whose brokers apply them late, or never.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kr_test_support::fake::Reply;
use kr_wire::api::ApiKey;

use super::Fixture;

const WARNING: &str = "broker 3 does not show it yet";

/// Lets these brokers omit an existing topic from a number of Metadata responses. Returns the number that is left.
fn hide(
    fixture: &Fixture,
    topic: &'static str,
    brokers: &'static [i32],
    responses: usize,
) -> Arc<AtomicUsize> {
    let left = Arc::new(AtomicUsize::new(responses));
    let counter = Arc::clone(&left);
    let mut hidden = None;
    fixture.cluster.script(move |seen, state| {
        state.topics.extend(hidden.take());
        let is_affected = seen.header.api_key == ApiKey::Metadata as i16 && brokers.contains(&seen.node);
        if is_affected && counter.load(Ordering::SeqCst) > 0 {
            hidden = Some(state.topics.remove_entry(topic)?);
            counter.fetch_sub(1, Ordering::SeqCst);
        }
        None
    });
    left
}

#[test]
fn create_returns_when_all_brokers_show_the_topic() {
    for has_zookeeper in [false, true] {
        let fixture = Fixture::with("");
        if has_zookeeper {
            fixture.cluster.state().use_zookeeper();
        }
        let left = hide(&fixture, "new", &[3], 10);

        let ran = fixture.line("topic create new");
        assert!(ran.code == 0 && ran.stderr.is_empty(), "{}", ran.page());
        assert_eq!(left.load(Ordering::SeqCst), 0);
    }
}

#[test]
fn broker_that_stays_behind_causes_a_warning() {
    let fixture = Fixture::with("");
    hide(&fixture, "new", &[3], usize::MAX);
    let ran = fixture.line("topic create new");
    assert!(ran.code == 0 && ran.stderr.contains(WARNING), "{}", ran.page());

    let current = fixture.cluster.state().applied;
    fixture.cluster.script(move |seen, state| {
        state.applied = if seen.node == 3 { current - 1 } else { current };
        None
    });
    let ran = fixture.line("topic config set orders retention.ms=-1 --yes");
    assert!(ran.code == 0 && ran.stderr.contains(WARNING), "{}", ran.page());
}

#[test]
fn frozen_broker_causes_a_warning_and_a_dead_one_does_not() {
    for is_frozen in [true, false] {
        let fixture = Fixture::with("");
        fixture.cluster.script(move |seen, _| {
            (seen.node == 3).then_some(if is_frozen { Reply::Silence } else { Reply::Close })
        });

        let ran = fixture.line("topic create new");
        assert!(ran.code == 0 && ran.stderr.contains(WARNING) == is_frozen, "{}", ran.page());
    }
}

#[test]
fn topic_that_only_the_controller_knows_is_not_absent() {
    for line in [
        "topic delete orders --if-exists",
        "topic config set orders retention.ms=-1",
        "topic add-partitions orders 4",
    ] {
        for (responses, code) in [(20, 0), (usize::MAX, 4)] {
            let fixture = Fixture::with("");
            hide(&fixture, "orders", &[1, 2, 3], responses);

            let ran = fixture.line(&format!("{line} --yes"));
            assert_eq!(ran.code, code, "{line}: {}", ran.page());
            assert_eq!(fixture.cluster.writes().is_empty(), code != 0, "{line}");
        }
    }
}

#[test]
fn outdated_metadata_does_not_prove_that_nothing_is_to_do() {
    for line in [
        "topic delete new --if-exists",
        "topic delete new --prefix",
        "topic config unset orders retention.ms",
    ] {
        let fixture = Fixture::with("");
        fixture.cluster.state().config_defaults.insert("retention.ms".to_owned(), "-1".to_owned());
        assert_eq!(fixture.line(line).code, 0, "{line}");

        fixture.cluster.state().applied -= 1;
        let ran = fixture.line(line);
        assert!(ran.code != 0 && ran.stderr.contains("no broker confirms"), "{line}: {}", ran.page());
    }
}
