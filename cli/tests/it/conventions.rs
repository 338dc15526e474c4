//! Tests of conventions that all commands share: errors, names of options, sizes, previews and contexts.

use serde_json::Value;

use super::{FakeCluster, Setting, kr_on, kr_with};

/// Protocol details are printed only with `-v`.
#[test]
fn error_prints_one_line_and_a_hint_to_stderr() {
    let cluster = FakeCluster::start(1);
    for args in [&["topic", "describe", "nope"][..], &["group", "describe", "nope"], &["consume", "nope"]] {
        let ran = kr_on(&cluster, args);
        let lines: Vec<&str> = ran.stderr.lines().collect();
        let is_diagnostic = |line: &&str| line.starts_with("error: ") || line.starts_with("hint: ");
        assert!(lines.iter().all(is_diagnostic), "{args:?}: {}", ran.stderr);
        let errors = lines.iter().filter(|line| line.starts_with("error: ")).count();
        assert_eq!((ran.stdout.as_str(), errors), ("", 1), "{args:?}: {}", ran.stderr);
        assert!(lines.len() > 1, "there is no hint: {args:?}: {}", ran.stderr);
    }
}

#[test]
fn sizes_have_units_in_tables_and_are_bytes_in_json() {
    let cluster = FakeCluster::start(1);
    let document: Value =
        serde_json::from_str(&kr_on(&cluster, &["logdir", "list", "-o", "json"]).stdout).unwrap();
    let dir = &document["items"][0];
    assert_eq!(dir["total_bytes"].as_i64(), Some(1 << 40));
    assert_eq!(dir["usable_bytes"].as_i64(), Some(1 << 39));
    let ran = kr_on(&cluster, &["logdir", "list"]);
    assert!(ran.stdout.contains("TiB") && !ran.stdout.contains("1099511627776"), "{}", ran.stdout);
}

#[test]
fn config_change_previews_old_and_new_values() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 1);
    cluster.state().config_defaults.insert("retention.ms".to_owned(), "1000".to_owned());
    let ran = kr_on(
        &cluster,
        &["topic", "config", "set", "orders", "retention.ms=2000", "--dry-run", "-o", "json"],
    );
    let plan: Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!((ran.code, &plan["applied"]), (0, &Value::Bool(false)), "{}", ran.stderr);
    let row = &plan["items"][0];
    assert_eq!(
        (&row["key"], &row["before"], &row["after"]),
        (&"retention.ms".into(), &"1000".into(), &"2000".into())
    );
    // In a terminal, the preview is followed by a question, and "no" cancels the change.
    let setting = Setting { stdin: b"no\n".to_vec(), is_terminal: true, ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["topic", "config", "set", "orders", "retention.ms=2000"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    assert!(ran.stderr.contains("retention.ms 1s (default) -> 2s"), "{}", ran.stderr);
    assert_eq!(cluster.writes(), []);
}

#[test]
fn tui_uses_the_same_contexts_as_commands() {
    let cluster = FakeCluster::start(1);
    let run = |args: &[&str]| kr_with(&cluster, Setting { is_terminal: true, ..Setting::clean() }, args);
    let (screen, command) = (run(&["tui", "-c", "nope"]), run(&["topic", "list", "-c", "nope"]));
    assert_eq!((screen.code, screen.stderr), (2, command.stderr));
    // Without a terminal, the error mentions alternative commands.
    let ran = kr_on(&cluster, &["tui"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""));
    assert!(ran.stderr.contains("kr doctor"), "{}", ran.stderr);
}

/// The number of requests depends on the number of brokers, not on the number of groups.
#[test]
fn lag_of_a_thousand_groups_takes_two_round_trips() {
    let cluster = FakeCluster::start(3);
    let mut state = cluster.state();
    state.add_topic("t", 10);
    for number in 0..1000 {
        let group = state.groups.entry(format!("g{number}")).or_default();
        group.committed = (0..10).map(|partition| (("t".to_owned(), partition), 0)).collect();
    }
    drop(state);
    let ran = kr_on(&cluster, &["group", "lag", "--all-groups", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.lines().count()), (0, 1000), "{}", ran.stderr);
    // There are two requests for offsets with 500 groups each, then each broker is asked for its log ends and starts.
    assert_eq!(cluster.count(9), 2);
    for node in 1..=3 {
        let asked = cluster.requests().iter().filter(|(asked, key, _)| (*asked, *key) == (node, 2)).count();
        assert!(asked <= 2, "broker {node} received {asked} requests for offsets");
    }
}
