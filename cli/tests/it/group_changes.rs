//! Tests of `kr group` commands that change groups, with the result of each partition.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use serde_json::Value;

use super::{FakeCluster, Ran, Setting, kr_on, kr_with};

/// API keys of requests that change groups.
const WRITES: [i16; 4] = [8, 13, 42, 47];

fn writes(cluster: &FakeCluster) -> usize {
    WRITES.iter().map(|key| cluster.count(*key)).sum()
}

fn json(ran: &Ran) -> Value {
    serde_json::from_str(&ran.stdout).expect("the output is JSON")
}

/// Starts a cluster with two groups. `billing` is empty and has committed 1 and 2 in partitions that end at 3; `busy`
/// has a member.
fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(2);
    let mut state = cluster.state();
    state.add_topic("orders", 2);
    for partition in 0..2 {
        state.partition("orders", partition).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    }
    let group = state.groups.entry("billing".to_owned()).or_default();
    group.committed.insert(("orders".to_owned(), 0), 1);
    group.committed.insert(("orders".to_owned(), 1), 2);
    state.groups.entry("busy".to_owned()).or_default().member = Some("member-1".to_owned());
    drop(state);
    cluster
}

fn committed(cluster: &FakeCluster, group: &str, partition: i32) -> Option<i64> {
    let state = cluster.state();
    state.groups.get(group)?.committed.get(&("orders".to_owned(), partition)).copied()
}

fn run(cluster: &FakeCluster, line: &str) -> Ran {
    kr_on(cluster, &line.split(' ').collect::<Vec<_>>())
}

#[test]
fn mistyped_group_gets_a_suggestion_even_with_quotes_in_its_name() {
    let cluster = cluster();
    for verb in ["describe", "lag", "delete"] {
        for name in ["biling", "\"billing\""] {
            let ran = kr_on(&cluster, &["group", verb, name]);
            assert!(ran.stderr.contains("did you mean \"billing\"?"), "{verb} {name}: {}", ran.stderr);
        }
    }
}

#[test]
fn reset_dry_run_shows_each_partition_and_sends_no_write() {
    let cluster = cluster();
    let args = ["group", "reset", "billing", "--topic", "orders", "--to", "earliest", "--dry-run", "--utc"];
    insta::assert_snapshot!(kr_on(&cluster, &args).page(), @r#"
    [exit 0]
    Would reset the offsets of group "billing" in 2 partitions, after a confirmation or with --yes

    ~ offset billing orders-0  1 -> 0, reads 1 record again, continues at 2023-11-14 22:13:20+00:00
    ~ offset billing orders-1  2 -> 0, reads 2 records again, continues at 2023-11-14 22:13:20+00:00

      group billing is Empty
      in total, reads 3 records again and skips 0
    "#);
    assert_eq!(writes(&cluster), 0);
    let document = json(&kr_on(&cluster, &[&args[..], &["-o", "json"]].concat()));
    assert_eq!((&document["applied"], &document["items"][0]["new"]), (&Value::Bool(false), &0.into()));
}

#[test]
fn reset_without_a_terminal_requires_yes() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "reset", "billing", "--all-topics", "--to", "latest"]);
    assert_eq!(ran.code, 6, "{}", ran.page());
    assert_eq!(writes(&cluster), 0);
}

#[test]
fn reset_asks_with_the_number_of_repeated_and_skipped_records() {
    let cluster = cluster();
    let setting = Setting { stdin: b"no\n".to_vec(), is_terminal: true, ..Setting::clean() };
    let args = ["group", "reset", "billing", "--topic", "orders:0", "--to", "+2", "--no-color"];
    let ran = kr_with(&cluster, setting, &args);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 6]
    [stderr]
    About to reset the offsets of group "billing" in 1 partition at broker-1,broker-2 (cluster fake-cluster)

    ~ offset billing orders-0  1 -> 3, skips up to 2 records
      group billing is Empty
      in total, reads 0 records again and skips up to 2

    group "billing" skips up to 2 unread records

    error: did not reset the offsets of group "billing" in 1 partition: not confirmed
    "#);
    assert_eq!(writes(&cluster), 0);
}

/// A reset checks the state of the group first, names active members, and verifies the committed offsets afterwards.
#[test]
fn reset_refuses_a_group_with_active_members() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "reset", "busy", "--topic", "orders", "--to", "earliest", "--yes"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 6]
    [stderr]
    error: cannot reset the offsets of group "busy": it is Stable, 1 member is active: tester at /127.0.0.1
    hint: stop its members first, or wait for them to leave with --wait-empty 5m
    "#);
    assert_eq!(writes(&cluster), 0);

    let ran = run(&cluster, "group reset billing --topic orders --to 2 --yes -o json");
    assert_eq!((ran.code, &json(&ran)["items"][0]["verified"]), (0, &Value::Bool(true)), "{}", ran.page());
    assert_eq!(committed(&cluster, "billing", 0), Some(2));
}

#[test]
fn unknown_group_stops_the_whole_reset() {
    for (words, hint) in [
        ("biling -t orders:0,1 --to earliest", "`kr group create biling --topic orders:0,1 --to earliest"),
        ("biling -t orders --to earliest", "did you mean `kr group reset billing -t orders --to earliest`?"),
        ("billing biling --all-topics --to earliest", "--unsafe=unknown-group"),
        ("biling --all-topics --to +1", "`kr group create biling --topic TOPIC --to POSITION"),
        ("biling --to group:billing", "`kr group clone billing biling"),
    ] {
        let cluster = cluster();
        let ran = run(&cluster, &format!("group reset {words} --yes"));

        assert_eq!((ran.code, writes(&cluster)), (6, 0), "{words}: {}", ran.page());
        assert!(ran.stderr.contains("group \"biling\" does not exist"), "{words}: {}", ran.page());
        assert!(ran.stderr.contains(hint), "{words}: {}", ran.page());
    }
}

#[test]
fn import_creates_a_group_silently() {
    let cluster = cluster();
    let setting = Setting { stdin: b"orders,0,3\n".to_vec(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["offset", "import", "-", "new", "--yes", "-q"]);
    assert_eq!((ran.code, ran.stderr.as_str(), committed(&cluster, "new", 0)), (0, "", Some(3)));
}

/// If an accepted commit is missing when the offsets are read back, the reset has failed.
#[test]
fn reset_reads_back_the_committed_offsets() {
    let cluster = cluster();
    cluster.script(|seen, state| {
        // Another client commits before the offsets are read back.
        if seen.header.api_key == 9 && state.groups["billing"].committed.values().all(|offset| *offset == 0) {
            let group = state.groups.get_mut("billing").unwrap();
            group.committed.insert(("orders".to_owned(), 0), 3);
        }
        None
    });
    let ran = kr_on(&cluster, &["group", "reset", "billing", "--all-topics", "--to", "earliest", "--yes"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(
        ran.stderr
            .contains("group \"billing\" has 3 committed for orders-0, although the cluster accepted 0"),
        "{}",
        ran.stderr
    );
}

/// The result of every partition is checked. Positions such as the end or a time are converted to offsets before the
/// commit.
#[test]
fn reset_reports_each_partition_separately() {
    let cluster = cluster();
    cluster.state().refuse_offset.insert(("orders".to_owned(), 1), ErrorCode::TOPIC_AUTHORIZATION_FAILED.0);
    let args = ["group", "reset", "billing", "--all-topics", "--to", "latest", "--yes", "--utc"];
    let ran = kr_on(&cluster, &args);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    Changed 1 offset

    ~ offset billing orders-0  1 -> 3, skips up to 2 records
    [stderr]
    group "billing" skips up to 3 unread records
    error: cannot set the offset of group "billing" in orders-1: this user needs Read on the topic (TOPIC_AUTHORIZATION_FAILED)
    "#);
    // The committed value is an actual offset, never -1.
    assert_eq!((committed(&cluster, "billing", 0), committed(&cluster, "billing", 1)), (Some(3), Some(2)));
}

#[test]
fn offset_beyond_the_log_end_is_refused() {
    for line in [
        "group reset billing -t orders:0 --to 4",
        "group reset billing -t orders --to +3",
        "group reset billing -t orders -t long --to 4",
        "group create new -t orders --to 4",
        "group clone ahead new",
        "offset import - billing",
    ] {
        let cluster = cluster_with_a_long_topic();
        cluster
            .state()
            .groups
            .entry("ahead".to_owned())
            .or_default()
            .committed
            .insert(("orders".to_owned(), 0), 4);
        let setting = Setting { stdin: b"orders,0,4\norders,1,0\n".to_vec(), ..Setting::clean() };
        let ran = kr_with(&cluster, setting, &line.split(' ').chain(["--yes"]).collect::<Vec<_>>());

        assert_eq!((ran.code, writes(&cluster)), (6, 0), "{line}: {}", ran.page());
        assert!(
            ran.stderr.contains("offset 4 is beyond the end of orders-0, which is 3"),
            "{line}: {}",
            ran.page()
        );
    }
}

#[test]
fn position_that_fits_the_unread_records_gets_no_warning() {
    let cluster = cluster_with_a_long_topic();
    cluster.state().add_topic("empty", 1);
    for line in [
        "group reset billing -t orders --to +2",
        "group reset billing -t orders --to 3",
        "group reset billing -t orders -t long --to 4",
        "group reset billing -t orders -t long --to +1",
        "group reset billing -t orders --to -9",
        "group create new -t orders -t empty --to 2",
    ] {
        let ran = run(&cluster, &format!("{line} --yes"));
        assert!(ran.code == 0 && !ran.stderr.contains("warning"), "{line}: {}", ran.page());
    }
}

/// Adds the topic `long`, which ends at 6.
fn cluster_with_a_long_topic() -> FakeCluster {
    let cluster = cluster();
    cluster.state().add_topic("long", 1);
    cluster.state().partition("long", 0).append(&batch(&["a"; 6], Codec::None)).unwrap();
    cluster
}

#[test]
fn overridden_offset_beyond_the_log_end_becomes_the_end() {
    let cluster = cluster();
    let ran = run(&cluster, "group reset billing -t orders:0 --to 77 --yes --unsafe=beyond-log-end -o json");
    let item = json(&ran)["items"][0].clone();
    assert_eq!((&item["new"], &item["out_of_range"]), (&3.into(), &77.into()));
    assert_eq!(committed(&cluster, "billing", 0), Some(3));
}

#[test]
fn reset_with_a_missing_partition_sets_no_offset() {
    let cluster = cluster();
    let args = ["group", "reset", "billing", "-t", "orders:0,7", "-t", "nope", "--to", "0", "--yes"];
    let ran = kr_on(&cluster, &args);
    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("cannot find orders-7: the topic has 2 partitions"), "{}", ran.stderr);
    assert!(ran.stderr.contains("\"nope\""), "{}", ran.stderr);
    assert_eq!(committed(&cluster, "billing", 0), Some(1));
}

#[test]
fn offsets_that_belong_together_are_set_whole_or_not_at_all() {
    for line in [
        "group reset billing -t orders -t audit --to +1",
        "group reset billing busy -t orders --to +1",
        "group reset billing -t orders -t nope --to -1h",
        "group create new -t orders -t nope --to earliest --if-not-exists",
        "group create new -t orders:0,7 --to earliest",
        "offset import - billing",
    ] {
        let cluster = cluster();
        cluster.state().add_topic("audit", 1);
        for mode in ["--dry-run", "--yes"] {
            let setting = Setting { stdin: b"orders,0,0\norders,7,0\n".to_vec(), ..Setting::clean() };
            let ran = kr_with(&cluster, setting, &line.split(' ').chain([mode]).collect::<Vec<_>>());

            let code = if line.contains("busy") { 6 } else { 1 };
            assert_eq!((ran.code, writes(&cluster)), (code, 0), "{line}: {}", ran.page());
            assert!(ran.stderr.contains("error: no offsets"), "{line}: {}", ran.page());
            assert!(!ran.stdout.contains("orders"), "{line}: {}", ran.page());
        }
    }
}

#[test]
fn absolute_reset_changes_the_groups_without_a_problem() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "reset", "billing", "busy", "-t", "orders", "--to", "0", "--yes"]);
    assert_eq!((ran.code, committed(&cluster, "billing", 0)), (1, Some(0)), "{}", ran.page());

    let file = b"billing,orders,0,3\nnew,orders,0,3\nnew,nope,0,3\n".to_vec();
    let ran =
        kr_with(&cluster, Setting { stdin: file, ..Setting::clean() }, &["offset", "import", "-", "--yes"]);
    assert_eq!((ran.code, committed(&cluster, "billing", 0)), (1, Some(3)), "{}", ran.page());
    assert_eq!(committed(&cluster, "new", 0), None);
}

#[test]
fn question_lists_the_invalid_names() {
    let cluster = cluster();
    let setting = Setting { stdin: b"no\n".to_vec(), is_terminal: true, ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["group", "delete", "billing", "nope", "--no-color"]);

    assert_eq!((ran.code, writes(&cluster)), (6, 0), "{}", ran.page());
    assert!(ran.stderr.contains("\nerror: cannot delete group \"nope\""), "{}", ran.page());
    assert!(!ran.stderr.contains("cannot be undone"), "{}", ran.page());
}

/// The file format is that of Apache Kafka's tools, for import and export.
#[test]
fn exported_offsets_can_be_imported() {
    let cluster = cluster();
    let exported = kr_on(&cluster, &["offset", "export", "billing"]);
    assert_eq!((exported.code, exported.stdout.as_str()), (0, "orders,0,1\norders,1,2\n"));
    kr_on(&cluster, &["group", "reset", "billing", "--all-topics", "--to", "latest", "-y"]);
    assert_eq!(committed(&cluster, "billing", 0), Some(3));
    let setting = Setting { stdin: exported.stdout.into_bytes(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["group", "reset", "billing", "--to", "file:-", "-y"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert_eq!((committed(&cluster, "billing", 0), committed(&cluster, "billing", 1)), (Some(1), Some(2)));
    let many = kr_on(&cluster, &["offset", "export", "--all-groups"]);
    assert_eq!(many.stdout, "billing,orders,0,1\nbilling,orders,1,2\n");
}

fn import(cluster: &FakeCluster, file: &str, groups: &[&str]) -> Ran {
    let setting = Setting { stdin: file.into(), ..Setting::clean() };
    kr_with(cluster, setting, &[&["offset", "import", "-", "--yes"], groups].concat())
}

#[test]
fn export_that_names_its_group_is_imported_without_arguments() {
    let cluster = cluster();
    for format in ["--prefix", "-o csv", "-o tsv", "-o json", "-o jsonl", "-o yaml"] {
        let exported = run(&cluster, &format!("offset export billing {format}")).stdout;
        run(&cluster, "group reset billing --all-topics --to latest --yes");

        let ran = import(&cluster, &exported, &[]);
        assert_eq!((ran.code, committed(&cluster, "billing", 0)), (0, Some(1)), "{format}: {}", ran.page());
    }
}

#[test]
fn offsets_without_a_group_are_imported_only_into_a_named_one() {
    let cluster = cluster();
    for file in ["orders,0,2\n", "orders,0,2\nbilling,orders,1,1\n"] {
        let ran = import(&cluster, file, &[]);
        assert_eq!((ran.code, writes(&cluster)), (2, 0), "{}", ran.page());
        assert!(ran.stderr.contains("`kr offset import - GROUP"), "{}", ran.page());
    }

    let exported = run(&cluster, "offset export billing").stdout;
    assert_eq!(import(&cluster, &exported, &["other"]).code, 0);
    assert_eq!(committed(&cluster, "other", 1), Some(2));
}

#[test]
fn existing_group_is_compared_with_the_requested_topics() {
    let cluster = cluster();
    cluster.state().add_topic("audit", 2);
    let create = |options: &str| {
        let ran =
            run(&cluster, &format!("group create billing --to latest --if-not-exists -o json {options}"));
        assert_eq!((ran.code, writes(&cluster)), (0, 0), "{}", ran.page());
        json(&ran)["summary"]["differences"].clone()
    };

    assert_eq!(create("-t orders"), serde_json::json!([]), "offsets move, so their values are not compared");

    assert_eq!(create("-t nope")[0]["actual"], Value::Null);

    let ran = run(&cluster, "group create billing --to latest --if-not-exists -t orders -t audit:0");
    assert_eq!((ran.code, committed(&cluster, "billing", 0)), (0, Some(1)), "{}", ran.page());

    let ran = run(&cluster, "group create billing --to latest --if-not-exists -t audit -o json");
    let missing = &json(&ran)["summary"]["differences"][0];
    assert_eq!((&missing["actual"], &missing["requested"]), (&"audit:0".into(), &"audit:0,1".into()));
    assert!(
        missing["hint"].as_str().unwrap().contains("`kr group reset billing --topic audit:1 --to latest")
    );
}

/// Members are removed by member id or instance id.
#[test]
fn members_can_be_removed_and_groups_cloned() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "clone", "billing", "copy"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert_eq!((committed(&cluster, "copy", 0), committed(&cluster, "copy", 1)), (Some(1), Some(2)));
    assert_eq!(run(&cluster, "group clone billing copy").code, 0, "equal offsets overwrite nothing");
    assert_eq!(run(&cluster, "group reset copy -t orders --to earliest --yes").code, 0);
    let refused = kr_on(&cluster, &["group", "clone", "billing", "copy"]);
    assert_eq!(refused.code, 6, "offsets of an existing group are overwritten only after confirmation");
    let removed = kr_on(&cluster, &["group", "member", "remove", "busy", "--member", "nobody", "-y"]);
    assert_eq!(removed.code, 1);
    assert!(removed.stderr.contains("UNKNOWN_MEMBER_ID"), "{}", removed.stderr);
    let removed = kr_on(&cluster, &["group", "member", "remove", "busy", "--all", "-y"]);
    assert_eq!(removed.code, 0, "{}", removed.page());
    assert_eq!(cluster.state().groups["busy"].member, None);
}

/// Each command reports the result of every item.
#[test]
fn groups_can_be_created_exported_and_deleted() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["group", "create", "fresh", "-t", "orders", "--to", "latest"]);
    assert_eq!((ran.code, committed(&cluster, "fresh", 1)), (0, Some(3)), "{}", ran.page());
    assert_eq!(kr_on(&cluster, &["group", "create", "fresh", "-t", "orders", "--to", "0"]).code, 1);
    let ran = kr_on(&cluster, &["offset", "delete", "fresh", "-t", "orders:1", "-y"]);
    assert_eq!((ran.code, committed(&cluster, "fresh", 1)), (0, None), "{}", ran.page());
    let ran = kr_on(&cluster, &["group", "delete", "fresh", "busy", "nobody", "-y"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    Deleted 1 group

    - group fresh  Classic, Empty, offsets in 1 partition
    [stderr]
    error: cannot delete group "busy": it is Stable, 1 member is active: tester at /127.0.0.1
    error: cannot delete group "nobody": there is no such group (GROUP_ID_NOT_FOUND)
    hint: stop its members first, or wait for them to leave with --wait-empty 5m
    hint: list the groups with `kr group list`
    "#);
    assert!(!cluster.state().groups.contains_key("fresh"));
}

#[test]
fn deletion_of_offsets_counts_the_unread_records() {
    // Both logs end at 3, so the lag at offset 9 is unknown.
    for (offsets, warning) in [
        ([1, 2], "abandons up to 3 unread records;"),
        ([2, 9], "abandons up to 1 unread record and an unknown number in 1 more partition;"),
        ([3, 9], "abandons an unknown number of unread records;"),
        ([3, 3], ""),
    ] {
        let cluster = cluster();
        for (partition, offset) in (0..).zip(offsets) {
            let mut state = cluster.state();
            state
                .groups
                .get_mut("billing")
                .unwrap()
                .committed
                .insert(("orders".to_owned(), partition), offset);
        }

        for flag in ["--dry-run", "--yes"] {
            let ran = kr_on(&cluster, &["offset", "delete", "billing", "-t", "orders", flag]);
            assert!(ran.code == 0 && ran.page().contains(warning), "{}", ran.page());
            assert_eq!(ran.page().contains("warning"), !warning.is_empty(), "{}", ran.page());
        }
    }
}

/// A single failure determines the exit code.
#[test]
fn failed_group_exits_with_1() {
    let cluster = cluster();
    cluster.state().refuse_offset.insert(("orders".to_owned(), 0), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC.0);
    let ran = kr_on(&cluster, &["offset", "delete", "billing", "--all-topics", "-y", "-o", "json"]);
    assert_eq!(ran.code, 1);
    let document = json(&ran);
    assert_eq!(document["errors"][0]["name"], "GROUP_SUBSCRIBED_TO_TOPIC");
    assert_eq!(
        (document["items"][0]["partition"].as_i64(), committed(&cluster, "billing", 1)),
        (Some(1), None)
    );
    cluster.state().refuse.insert("billing".to_owned(), ErrorCode::GROUP_AUTHORIZATION_FAILED.0);
    assert_eq!(kr_on(&cluster, &["group", "delete", "billing", "-y"]).code, 5);
}

#[test]
fn internal_topic_that_may_belong_to_another_group_is_named() {
    let cluster = cluster();
    cluster.state().add_topic("billing-sums-changelog", 1);
    cluster.state().add_topic("billing-eu-sums-changelog", 1);
    let delete = |groups: &[&str]| {
        kr_on(
            &cluster,
            &[&["group", "internal-topics", "delete", "--dry-run", "-o", "name"], groups].concat(),
        )
    };
    cluster
        .state()
        .groups
        .entry("billing-eu".to_owned())
        .or_default()
        .committed
        .insert(("orders".to_owned(), 0), 1);

    let ran = delete(&["billing"]);
    assert_eq!(ran.stdout, "billing-sums-changelog\n");
    assert!(ran.stderr.contains("may belong to group \"billing-eu\""), "{}", ran.page());
    assert!(!delete(&["billing", "billing-eu"]).stderr.contains("left out"));
}

#[test]
fn command_that_cannot_wait_for_members_does_not_suggest_it() {
    for line in ["group create busy -t orders --to 0", "group internal-topics delete busy"] {
        let ran = kr_on(&cluster(), &line.split(' ').collect::<Vec<_>>());
        assert!(ran.code == 6 && !ran.stderr.contains("--wait-empty"), "{}", ran.page());
    }
}

#[test]
fn offsets_of_another_group_are_read_after_the_wait() {
    const DESCRIBE_GROUPS: i16 = 15;
    for line in ["group clone billing busy", "group reset busy --to group:billing"] {
        let cluster = cluster();
        let requests = std::sync::atomic::AtomicUsize::new(0);
        cluster.script(move |seen, state| {
            // The member leaves only after the command has seen it.
            if seen.header.api_key == DESCRIBE_GROUPS
                && requests.fetch_add(1, std::sync::atomic::Ordering::Relaxed) == 3
            {
                state.groups.get_mut("billing").unwrap().committed.insert(("orders".to_owned(), 0), 3);
                state.groups.get_mut("busy").unwrap().member = None;
            }
            None
        });
        let ran = kr_on(&cluster, &format!("{line} --wait-empty 2m --yes").split(' ').collect::<Vec<_>>());
        assert_eq!(committed(&cluster, "busy", 0), Some(3), "{}", ran.page());
    }
}
