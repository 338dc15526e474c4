//! Runs every changing command against a cluster whose advertised addresses lead to a second cluster, as happens
//! behind a forwarded port. Both have the same brokers, topics and groups.

use kr::parse::tree;
use kr_test_support::fake::FakeCluster;
use kr_wire::api::ApiKey;

use super::fixture::{self, ChangePolicy};
use super::rows::{Effect, Row, row};
use super::{TREE, TestRun, all, check_rule, expect_failure, has_option};
use crate::Ran;

/// Changing commands without a row in the common table, and reading commands with options that make them write.
const MORE_ROWS: &[Row] = &[
    row("apply", Effect::Changes, "{topics}", "", ""),
    row("consume", Effect::Streams, "orders -g readers --commit", "", ""),
    row("controller unregister", Effect::Changes, "3003", "", ""),
    row("group internal-topics delete", Effect::Changes, "billing", "", ""),
    row("perf", Effect::Changes, "-t orders --only write -n 3", "", ""),
    row("produce", Effect::Streams, "orders -p 0 --acks 0", "", ""),
    row("tail", Effect::Streams, "orders -e -g readers --commit", "", ""),
    row("topic consume", Effect::Streams, "orders -g readers --commit", "", ""),
    row("undo", Effect::Changes, "", "", ""),
    row("undo", Effect::Changes, "LAST_ID", "", ""),
];

/// Nouns whose commands change only local files, a dev cluster or an HTTP service.
const WITHOUT_BROKERS: &[&str] = &["connect ", "context ", "dev ", "migrate ", "schema "];

pub(super) fn writing_commands() -> impl Iterator<Item = &'static Row> {
    all().filter(|row| !matches!(row.effect, Effect::Reads | Effect::Local)).chain(MORE_ROWS)
}

/// Starts the second cluster, and lets the first advertise its addresses for these brokers.
fn cross(test: &TestRun, brokers: &[i32]) -> FakeCluster {
    let second = fixture::start(ChangePolicy::Accept);
    second.state().cluster_id = Some("second");
    for id in brokers {
        test.cluster.state().brokers.insert(*id, second.state().brokers[id]);
    }
    second
}

fn run_confirmed(test: &TestRun, row: &Row) -> Ran {
    let consent: &[&str] = if row.effect == Effect::Streams { &[] } else { &["--yes"] };
    test.run(row.leaf, row.args, consent)
}

#[test]
fn every_changing_command_is_covered() {
    for leaf in tree::leaves(&TREE) {
        let path = leaf.path;
        let is_changing = has_option(&path, "dry_run") || has_option(&path, "yes");
        if is_changing && !WITHOUT_BROKERS.iter().any(|noun| path.starts_with(noun)) {
            assert!(writing_commands().any(|row| row.leaf == path), "add a row for kr {path}");
        }
    }
}

#[test]
fn second_cluster_never_changes() {
    for brokers in [&[1, 2, 3][..], &[1], &[2, 3]] {
        check_rule(writing_commands(), |row| {
            let test = TestRun::new();
            test.cluster.state().apis.insert(ApiKey::UnregisterController as i16, (0, 0));
            if row.leaf.starts_with("undo") {
                test.run("group reset", "billing -t orders --to earliest --yes", &[]);
            }
            let second = cross(&test, brokers);

            let ran = run_confirmed(&test, row);
            let is_usage_error = ran.code == 2;
            if is_usage_error || !second.writes().is_empty() {
                return Err(format!("{brokers:?} received {:?}\n{}", second.writes(), ran.page()));
            }
            Ok(())
        });
    }
}

#[test]
fn failure_names_both_clusters_and_the_address_map() {
    let uses_brokers = |row: &&Row| row.effect != Effect::Local;
    check_rule(all().filter(uses_brokers), |row| {
        let test = TestRun::new();
        let _second = cross(&test, &[1, 2, 3]);

        let ran = if row.effect == Effect::Reads {
            test.run(row.leaf, row.args, &[])
        } else {
            run_confirmed(&test, row)
        };
        let page = ran.page();
        let is_explained = ["cluster second", "cluster fake-cluster", "--address-map"]
            .iter()
            .all(|text| page.contains(text));
        if ran.code == 0 || is_explained { Ok(()) } else { Err(page) }
    });
}

#[test]
fn topic_is_not_deleted_if_its_review_has_reached_another_cluster() {
    let test = TestRun::new();
    let _second = cross(&test, &[1, 2, 3]);

    expect_failure(&test.run("topic delete", "orders --yes", &[]), 4).unwrap();
    assert!(test.writes().is_empty());
}

/// Containers of the same image have the same cluster id, but other topic ids.
#[test]
fn second_cluster_with_the_same_id_loses_no_record() {
    let lines = [
        ("topic trim", "orders --to end"),
        ("topic delete", "orders"),
        ("topic config set", "orders retention.ms=1"),
    ];
    for (leaf, args) in lines {
        let mut test = TestRun::new();
        let second = cross(&test, &[1, 2, 3]);
        second.state().cluster_id = test.cluster.state().cluster_id;
        second.state().recreate_topic("orders");
        test.servers = test.cluster.bootstrap().remove(0);
        let configs = second.state().topics["orders"].configs.clone();

        let ran = test.run(leaf, args, &["--yes"]);

        let state = second.state();
        let is_intact = state.topics.get("orders").is_some_and(|orders| {
            orders.configs == configs && orders.partitions.iter().all(|partition| partition.start == 0)
        });
        assert!(is_intact, "{leaf}\n{}", ran.page());
        assert!(
            leaf != "topic trim" || ran.code == 6 && ran.stderr.contains("--address-map"),
            "{}",
            ran.page()
        );
    }
}

#[test]
fn expect_cluster_id_stops_every_write() {
    check_rule(writing_commands(), |row| {
        let test = TestRun { rules: "expect_cluster_id = \"elsewhere\"", ..TestRun::new() };
        let ran = run_confirmed(&test, row);
        if ran.code != 0 && test.writes().is_empty() { Ok(()) } else { Err(ran.page()) }
    });
}

#[test]
fn context_doctor_reports_another_cluster() {
    let test = TestRun { rules: "expect_cluster_id = \"fake-cluster\"", ..TestRun::new() };
    assert_eq!(test.run("context doctor", "", &[]).code, 0);
    assert_eq!(test.run("produce", "orders", &[]).code, 0);

    let _second = cross(&test, &[2]);
    let ran = test.run("context doctor", "", &[]);
    assert!(ran.code == 3 && ran.stdout.contains("leads to cluster second"), "{}", ran.page());

    test.cluster.state().cluster_id = Some("second");
    let ran = test.run("context doctor", "", &[]);
    assert!(ran.code == 3 && ran.stdout.contains("the context expects fake-cluster"), "{}", ran.page());
}
