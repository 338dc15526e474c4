//! Tests of changes to a cluster: read-only and protected contexts, unexpected clusters, dry runs, confirmation,
//! journal and undo.

mod dry_runs;
mod lagging_brokers;
mod plan_output;
mod planned_leaders;
mod races;
mod same_risk;
mod scale;
mod system_topics;
mod undo_without_verb;
mod unseen_use;

use kr_test_support::fake::{FakeCluster, batch};
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::AlterPartitionReassignmentsResponse;
use tempfile::TempDir;

use super::acls::respond;
use super::{Ran, Setting, run_in};

/// Home directory with a context `prod` for a fake cluster.
struct Fixture {
    cluster: FakeCluster,
    home: TempDir,
}

impl Fixture {
    /// `rules` are added to the context's configuration.
    fn with(rules: &str) -> Self {
        let cluster = FakeCluster::start(3);
        cluster.state().add_topic("orders", 3);
        let home = tempfile::tempdir().unwrap();
        let servers: Vec<String> = cluster.bootstrap().iter().map(|server| format!("{server:?}")).collect();
        let file = format!(
            "current = \"prod\"\n[contexts.prod]\nbootstrap_servers = [{}]\n{rules}\n",
            servers.join(", ")
        );
        std::fs::create_dir_all(home.path().join(".config/kr")).unwrap();
        std::fs::write(home.path().join(".config/kr/config.toml"), file).unwrap();
        Self { cluster, home }
    }

    fn kr(&self, args: &[&str]) -> Ran {
        self.run(Setting::clean(), args)
    }

    /// Runs a command whose words are separated by spaces.
    fn line(&self, line: &str) -> Ran {
        self.kr(&line.split(' ').collect::<Vec<_>>())
    }

    /// Writes a plan that gives partitions of `orders` these replicas, and returns its path.
    fn plan(&self, partitions: std::ops::Range<i32>, replicas: &str) -> String {
        let file = self.home.path().join("plan.json");
        let line = |index| format!(r#"{{"topic":"orders","partition":{index},"replicas":{replicas}}}"#);
        let lines: Vec<String> = partitions.map(line).collect();
        std::fs::write(&file, format!(r#"{{"version":1,"partitions":[{}]}}"#, lines.join(","))).unwrap();
        file.display().to_string()
    }

    /// Commits an offset in a partition for a group without members.
    fn commit(&self, group: &str, topic: &str, partition: i32, offset: i64) {
        let mut state = self.cluster.state();
        state
            .groups
            .entry(group.to_owned())
            .or_default()
            .committed
            .insert((topic.to_owned(), partition), offset);
    }

    /// Runs a command in a terminal with these lines as answers.
    fn at_terminal(&self, answers: &str, args: &[&str]) -> Ran {
        let setting = Setting { stdin: answers.as_bytes().to_vec(), is_terminal: true, ..Setting::clean() };
        let args: Vec<&str> = args.iter().copied().chain(["--no-color"]).collect();
        self.run(setting, &args)
    }

    fn run(&self, setting: Setting, args: &[&str]) -> Ran {
        let home = ("HOME".to_owned(), self.home.path().display().to_string());
        let user = ("USER".to_owned(), "ops".to_owned());
        run_in(Setting { environment: vec![home, user], ..setting }, args)
    }

    fn has(&self, topic: &str) -> bool {
        self.cluster.state().topics.contains_key(topic)
    }

    fn writes(&self) -> usize {
        // Produce, CreateTopics, DeleteTopics, IncrementalAlterConfigs.
        [0, 19, 20, 44].iter().map(|key| self.cluster.count(*key)).sum()
    }
}

/// `read_only` and `protected` are enforced by the client library, not by each command.
#[test]
fn read_only_context_sends_no_write_even_if_confirmed() {
    let desk = Fixture::with("read_only = true");
    for args in [&["topic", "delete", "orders", "--yes"][..], &["topic", "create", "new"]] {
        let ran = desk.kr(args);
        assert_eq!(ran.code, 6, "{args:?}: {}", ran.stderr);
        assert!(ran.stderr.contains("context \"prod\" is read-only"), "{}", ran.stderr);
    }
    let setting = Setting { stdin: b"a\n".to_vec(), ..Setting::clean() };
    let ran = desk.run(setting, &["produce", "orders"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    assert_eq!(desk.writes(), 0);
    assert_eq!(desk.kr(&["topic", "delete", "orders", "--dry-run"]).code, 0);
    assert_eq!(desk.kr(&["topic", "list"]).code, 0);
}

#[test]
fn protected_operation_requires_the_typed_target_not_yes() {
    let desk = Fixture::with("protected = [\"topic.delete\"]");
    let ran = desk.kr(&["topic", "delete", "orders", "--yes"]);
    assert_eq!(ran.code, 6);
    assert!(ran.stderr.contains("the context protects this operation"), "{}", ran.stderr);
    assert_eq!(desk.at_terminal("yes\n", &["topic", "delete", "orders", "--yes"]).code, 6);
    assert_eq!(desk.writes(), 0);
    let ran = desk.at_terminal("orders\n", &["topic", "delete", "orders"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(!desk.has("orders"));
    assert_eq!(desk.kr(&["topic", "create", "new"]).code, 0);
}

#[test]
fn unexpected_cluster_is_not_changed() {
    let desk = Fixture::with("expect_cluster_id = \"elsewhere\"");
    let ran = desk.kr(&["topic", "create", "new"]);
    assert_eq!(ran.code, 6);
    assert!(ran.stderr.contains("connected to cluster fake-cluster, but the context expects elsewhere"));
    assert_eq!(desk.writes(), 0);
}

#[test]
fn unknown_protected_operation_is_a_configuration_error() {
    let desk = Fixture::with("protected = [\"topics.delete\"]");
    let ran = desk.kr(&["topic", "list"]);
    assert_eq!(ran.code, 2);
    assert!(ran.stderr.contains("unknown operation in `protected`: \"topics.delete\""), "{}", ran.stderr);
}

#[test]
fn changes_are_journalled_and_can_be_undone_once() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "create", "new", "-p", "2"]).code, 0);
    assert!(desk.has("new"));
    let journal: serde_json::Value =
        serde_json::from_str(&desk.kr(&["journal", "-o", "json"]).stdout).unwrap();
    let entry = &journal["items"][0];
    assert_eq!(entry["action"], "create 1 topic");
    assert_eq!(entry["user"], "ops");
    assert_eq!(entry["context"], "prod");
    assert_eq!(entry["targets"], serde_json::json!(["new"]));
    assert_eq!((&entry["outcome"], &entry["undoable"]), (&"done".into(), &true.into()));

    let shown = desk.kr(&["undo", "last", "--dry-run"]);
    assert!(shown.stdout.contains("- new  2 partitions"), "{}", shown.stdout);
    assert_eq!(desk.kr(&["undo", "LAST_ID"]).code, 6);
    assert!(desk.has("new"));
    let ran = desk.kr(&["undo", entry["id"].as_str().unwrap(), "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(!desk.has("new"));
    let again = desk.kr(&["undo", entry["id"].as_str().unwrap(), "--yes"]);
    assert!(again.stderr.contains("was already undone"), "{}", again.stderr);
}

#[test]
fn undo_recreates_a_deleted_topic_without_its_records() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "delete", "orders", "--yes"]).code, 0);
    assert!(!desk.has("orders"));
    let ran = desk.kr(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(desk.has("orders"));
}

#[test]
fn undo_is_rejected_after_a_later_change() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "delete", "orders", "--yes"]).code, 0);
    desk.cluster.state().add_topic("orders", 1);
    let ran = desk.kr(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(ran.code, 6);
    assert!(ran.stderr.contains("overwrites later changes to topic \"orders\""), "{}", ran.stderr);
}

#[test]
fn rejected_change_is_not_journalled() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "delete", "orders"]).code, 6);
    assert_eq!(desk.at_terminal("no\n", &["topic", "delete", "orders"]).code, 6);
    assert_eq!(desk.kr(&["topic", "delete", "orders", "--dry-run"]).code, 0);
    assert!(desk.kr(&["journal"]).stdout.contains("no changes were made from this machine"));
}

/// The rules of a context also apply if other brokers of the same cluster are specified.
#[test]
fn rules_of_a_context_apply_to_explicit_brokers() {
    let desk = Fixture::with("read_only = true");
    let servers = desk.cluster.bootstrap().join(",");
    let ran = desk.kr(&["-c", "prod", "-b", &servers, "topic", "delete", "orders", "--yes"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    assert_eq!(desk.writes(), 0);
    let ran = desk.kr(&["-c", "nowhere", "-b", &servers, "topic", "list"]);
    assert!(ran.stderr.contains("there is no context \"nowhere\""), "{}", ran.stderr);
    // The rules of the current context apply to its own addresses, and to no others.
    assert_eq!(desk.kr(&["-b", &servers, "topic", "delete", "orders", "--yes"]).code, 6);
    let other = Fixture::with("");
    assert_eq!(
        desk.kr(&["-b", &other.cluster.bootstrap().join(","), "topic", "delete", "orders", "--yes"]).code,
        0
    );
}

#[test]
fn undo_does_not_delete_a_topic_with_new_records() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "create", "new"]).code, 0);
    let records = batch(&["a", "b"], Codec::None);
    desk.cluster.state().partition("new", 0).append(&records).unwrap();
    let ran = desk.kr(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(ran.code, 6, "{}", ran.page());
    assert!(desk.has("new"));
    assert!(
        desk.kr(&["undo", "last", "--dry-run", "--unsafe=changed-since"])
            .stdout
            .contains("2 records written")
    );
    assert_eq!(desk.kr(&["undo", "LAST_ID", "--yes", "--unsafe=changed-since"]).code, 0);
}

#[test]
fn repeated_undo_reverts_earlier_changes() {
    let desk = Fixture::with("");
    let retention = || desk.cluster.state().topics["orders"].configs.get("retention.ms").cloned();
    for value in ["777", "888"] {
        let pair = format!("retention.ms={value}");
        assert_eq!(desk.kr(&["topic", "config", "set", "orders", &pair, "--yes"]).code, 0);
    }
    assert_eq!(desk.kr(&["undo", "LAST_ID", "--yes"]).code, 0);
    assert_eq!(retention().as_deref(), Some("777"));
    assert_eq!(desk.kr(&["undo", "LAST_ID", "--yes"]).code, 0);
    assert_eq!(retention(), None);
    assert_ne!(desk.kr(&["undo", "LAST_ID", "--yes"]).code, 0);
}

#[test]
fn undo_does_not_skip_an_irreversible_change() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "create", "new"]).code, 0);
    let records = batch(&["a", "b"], Codec::None);
    desk.cluster.state().partition("orders", 0).append(&records).unwrap();
    assert_eq!(desk.kr(&["topic", "trim", "orders", "--to", "end", "--yes"]).code, 0);
    let ran = desk.kr(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(desk.has("new"));
}

#[test]
fn undo_skips_a_command_that_changed_nothing() {
    let desk = Fixture::with("");
    assert_eq!(desk.kr(&["topic", "create", "new"]).code, 0);
    assert_eq!(desk.kr(&["topic", "create", "new", "--if-not-exists"]).code, 0);
    assert_eq!(last_outcome(&desk), "create 1 topic: unchanged");
    assert_eq!(desk.kr(&["undo", "LAST_ID", "--yes"]).code, 0);
    assert!(!desk.has("new"));
}

fn last_outcome(desk: &Fixture) -> String {
    let journal: serde_json::Value =
        serde_json::from_str(&desk.kr(&["journal", "-o", "json"]).stdout).unwrap();
    let entry = journal["items"].as_array().unwrap().last().unwrap().clone();
    format!("{}: {}", entry["action"].as_str().unwrap(), entry["outcome"].as_str().unwrap())
}

#[test]
fn failed_request_is_journalled_as_failed() {
    let desk = Fixture::with("");
    let rate = [("leader.replication.throttled.rate".to_owned(), "5".to_owned())];
    desk.cluster.state().broker_configs.insert("1".to_owned(), rate.into());
    // DeleteTopics, CreatePartitions.
    desk.cluster.state().apis.retain(|key, _| ![20, 37].contains(key));
    for args in [&["topic", "delete", "orders", "--yes"][..], &["topic", "add-partitions", "orders", "9"]] {
        assert_eq!(desk.kr(args).code, 1, "{args:?}");
        assert!(last_outcome(&desk).ends_with(": failed"), "{args:?}: {}", last_outcome(&desk));
    }
}

#[test]
fn change_without_a_response_is_journalled_as_unknown() {
    let desk = Fixture::with("");
    desk.cluster.state().refuse.insert("orders".to_owned(), 7);
    let ran = desk.kr(&["topic", "delete", "orders", "--yes", "--timeout", "300ms"]);
    assert_ne!(ran.code, 0);
    assert!(ran.stderr.contains("the cluster may have made the change anyway"), "{}", ran.page());
    assert_eq!(last_outcome(&desk), "delete 1 topic: unknown");
}

#[test]
fn deletion_hint_mentions_that_records_are_lost() {
    let desk = Fixture::with("");
    let ran = desk.at_terminal("yes\n", &["topic", "delete", "orders"]);
    assert!(ran.stderr.contains("create the topics again, without their records, with `kr undo"));
    assert!(desk.kr(&["journal"]).stdout.contains("without its records"));
}

#[test]
fn harmless_change_is_journalled_without_a_hint() {
    let desk = Fixture::with("");
    let ran = desk.at_terminal("", &["topic", "create", "new"]);
    assert!(!ran.stderr.contains("hint:"), "{}", ran.page());
    assert_eq!(last_outcome(&desk), "create 1 topic: done");
}

#[test]
fn undo_of_configs_is_refused_if_records_are_lost() {
    let desk = Fixture::with("");
    desk.cluster.state().config_defaults.insert("retention.ms".to_owned(), "100".to_owned());
    assert_eq!(desk.kr(&["topic", "config", "set", "orders", "retention.ms=900"]).code, 0);
    assert_eq!(desk.line("undo LAST_ID --dry-run").code, 0, "an empty topic loses nothing");

    desk.cluster.state().partition("orders", 0).append(&batch(&["a"], Codec::None)).unwrap();
    assert_eq!(desk.line("undo LAST_ID --yes").code, 6);
    assert_eq!(desk.line("undo LAST_ID --unsafe=unstated-loss").code, 6);
    assert_eq!(desk.line("undo LAST_ID --unsafe=unstated-loss --yes").code, 0);
}

/// Each broker reports a throttle that is set for all brokers, but it can only be removed where it is set.
#[test]
fn cluster_wide_throttles_are_listed_and_cleared() {
    let desk = Fixture::with("");
    let rate = [("leader.replication.throttled.rate".to_owned(), "5".to_owned())];
    desk.cluster.state().broker_configs.insert(String::new(), rate.into());
    let listed: serde_json::Value =
        serde_json::from_str(&desk.kr(&["throttle", "list", "-o", "json"]).stdout).unwrap();
    assert_eq!(
        (listed["items"].as_array().unwrap().len(), &listed["items"][0]["name"]),
        (1, &"default".into())
    );
    // Throttles of topics and brokers are removed in one run.
    let throttled = "leader.replication.throttled.replicas=*";
    assert_eq!(desk.kr(&["topic", "config", "set", "orders", throttled]).code, 0);
    let ran = desk.kr(&["throttle", "clear", "--all", "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(desk.cluster.state().broker_configs.values().all(|configs| configs.is_empty()));
    assert!(desk.kr(&["throttle", "list"]).stdout.contains("no throttles"));
}

#[test]
fn every_command_that_edits_configs_asks_when_records_are_lost() {
    let desk = Fixture::with("");
    desk.cluster.state().config_defaults.insert("retention.ms".to_owned(), "100".to_owned());
    desk.cluster.state().partition("orders", 0).append(&batch(&["a"], Codec::None)).unwrap();
    for args in [
        &["topic", "config", "set", "orders", "retention.ms=5"][..],
        &["topic", "config", "append", "orders", "cleanup.policy=compact"],
        &["broker", "config", "set", "--default", "log.retention.ms=5"],
        &["broker", "config", "set", "1", "log.retention.ms=5"],
    ] {
        assert_eq!(desk.kr(args).code, 6, "{args:?}");
    }
    assert_eq!(desk.writes(), 0);
}

#[test]
fn partly_failed_change_can_be_undone() {
    let desk = Fixture::with("");
    let plan = desk.plan(0..2, "[1,2]");
    let mut waves = 0;
    desk.cluster.script(move |seen, _| {
        waves += i32::from(seen.header.api_key == 45);
        let refused = AlterPartitionReassignmentsResponse::default()
            .with_error_code(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0)
            .with_error_message(None);
        (seen.header.api_key == 45 && waves == 2).then(|| respond(seen, refused.into()))
    });
    let ran = desk.kr(&["reassign", "run", &plan, "--wave", "1", "--yes", "--interval", "1ms"]);
    assert_eq!(ran.code, 5, "{}", ran.page());
    let entry: serde_json::Value = serde_json::from_str(&desk.kr(&["journal", "-o", "json"]).stdout).unwrap();
    let entry = &entry["items"][0];
    assert_eq!((entry["outcome"].as_str(), entry["undoable"].as_bool()), (Some("partly"), Some(true)));
    let ran = desk.kr(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let mut state = desk.cluster.state();
    assert_eq!([0, 1].map(|index| state.partition("orders", index).replicas.clone()), [[1, 2, 3]; 2]);
}

#[test]
fn journal_lists_only_the_changes_of_the_selected_cluster() {
    let (desk, other) = (Fixture::with(""), FakeCluster::start(1));
    let other = other.bootstrap().join(",");
    assert_eq!(desk.line("topic create here").code, 0);
    assert_eq!(desk.line(&format!("-b {other} topic create there")).code, 0);
    let listed = |line: &str| {
        let stdout = desk.line(line).stdout;
        [" here ", " there "].map(|topic| stdout.contains(topic))
    };
    assert_eq!(listed("journal"), [true, true]);
    assert_eq!(listed("-c prod journal"), [true, false]);
    assert_eq!(listed(&format!("-b {other} journal")), [false, true]);
}

#[test]
fn argument_in_the_place_of_another_gets_the_right_form() {
    for (line, hint) in [
        ("copy orders --to orders-eu", "--as the target topic"),
        ("offset import billing offsets.csv", "import FILE GROUP"),
    ] {
        let ran = Fixture::with("").line(line);
        assert!(ran.code == 2 && ran.stderr.contains(hint), "{}", ran.page());
    }
}
