//! Tests that `kr apply` requests all topics only if the result depends on them.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kr_test_support::fake::FakeCluster;
use kr_wire::api::ApiKey;
use kr_wire::message::{self, RequestKind};

use super::{Ran, Setting, kr_with};

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("orders", 2);
    cluster.state().add_topic("pay.in", 1);
    cluster
}

/// Runs a command with this input. Returns its result, and the number of requests for all topics.
fn run_counting(cluster: &FakeCluster, args: &[&str], input: &str) -> (Ran, usize) {
    let listings = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&listings);
    cluster.script(move |seen, _| {
        if seen.header.api_key == ApiKey::Metadata as i16
            && let Ok(RequestKind::Metadata(request)) =
                message::decode_request(seen.header.api_key, seen.header.api_version, seen.body.clone())
            && request.topics.is_none()
        {
            counter.fetch_add(1, Ordering::Relaxed);
        }
        None
    });

    let home = tempfile::tempdir().unwrap();
    let environment = vec![("HOME".to_owned(), home.path().display().to_string())];
    let ran = kr_with(cluster, Setting { stdin: input.into(), environment, ..Setting::clean() }, args);
    (ran, listings.load(Ordering::Relaxed))
}

#[test]
fn apply_requests_only_the_topics_that_the_file_names() {
    for (file, expected) in [
        ("[{name: new, partitions: 2}]", "Created"),
        ("[{name: orders, configs: {retention.ms: -1}}]", "Changed"),
        ("[{name: orders, partitions: 5}]", "Changed"),
        ("[{name: pay.in, partitions: 1}]", "no changes"),
        ("scope: {topics: [orders, pay.in]}\ntopics: [{name: orders}]", "not in the files: 1 topic"),
    ] {
        let (ran, listings) = run_counting(&cluster(), &["apply", "-", "--yes"], file);

        assert!(ran.page().contains(expected), "{file}: {}", ran.page());
        assert_eq!((ran.code, listings), (0, 0), "{file}: {}", ran.page());
    }
}

#[test]
fn apply_lists_all_topics_for_wildcards_exceptions_and_collisions() {
    for (file, expected) in [
        ("scope: {topics: '*'}\ntopics: [{name: orders}]", "not in the files: 1 topic"),
        ("scope: {topics: orders, except: {topics: gone}}\ntopics: [{name: orders}]", "matches none"),
        ("[{name: pay_in}]", "does not allow it beside \"pay.in\""),
    ] {
        let (ran, listings) = run_counting(&cluster(), &["apply", "-", "--dry-run"], file);

        assert!(ran.page().contains(expected), "{file}: {}", ran.page());
        assert_eq!(listings, 1, "{file}");
    }
}

#[test]
fn saved_plan_requests_only_the_topics_that_it_changes() {
    let cluster = cluster();
    let directory = tempfile::tempdir().unwrap();
    let plan = directory.path().join("plan.json").display().to_string();
    run_counting(&cluster, &["apply", "-", "--plan-out", &plan], "[{name: pay.out, partitions: 1}]");

    let (ran, listings) = run_counting(&cluster, &["apply", "--plan", &plan, "--yes"], "");

    assert_eq!((ran.code, listings), (0, 0), "{}", ran.page());
    assert!(cluster.state().topics.contains_key("pay.out"));
}
