//! Tests of `kr topic` commands that change topics, including their confirmations.

use kr_test_support::fake::batch;
use kr_wire::compression::Codec;

use super::{FakeCluster, Ran, Setting, kr_on, kr_with};

/// API keys of requests that change topics.
const WRITES: [i16; 7] = [19, 20, 21, 37, 43, 44, 45];

/// IncrementalAlterConfigs changes single configs, AlterConfigs replaces all of them.
const INCREMENTAL_ALTER_CONFIGS: i16 = 44;
const ALTER_CONFIGS: i16 = 33;

fn writes(cluster: &FakeCluster) -> usize {
    WRITES.iter().map(|key| cluster.count(*key)).sum()
}

fn document(ran: &Ran) -> serde_json::Value {
    serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {}", ran.page()))
}

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    let mut state = cluster.state();
    state.add_topic("orders", 2);
    state.add_topic("orders-dlq", 1);
    state.add_topic("pay.ments", 1);
    state.add_topic("__consumer_offsets", 1);
    let defaults = [("cleanup.policy", "delete"), ("retention.ms", "100"), ("min.insync.replicas", "2")];
    state.config_defaults = defaults.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    state.partition("orders", 0).append(&batch(&["a", "b", "c"], Codec::None)).unwrap();
    drop(state);
    cluster
}

/// Names are literal by default. `--regex` must match the whole name, prints the matching topics and ignores internal
/// ones.
#[test]
fn topic_names_are_literal_and_regex_matches_whole_names() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "delete", "pay.ments", "orders.*", "--dry-run", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (1, "pay.ments\n"), "{}", ran.page());
    let ran = kr_on(&cluster, &["topic", "delete", "rders", "--regex", "--yes"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, "matched no topics\n"));
    let ran = kr_on(&cluster, &["topic", "delete", ".*", "--regex", "--dry-run", "-o", "name"]);
    assert_eq!(ran.stdout, "orders\norders-dlq\npay.ments\n");
    assert!(ran.stderr.starts_with("Would delete 3 topics"), "{}", ran.page());
    assert!(
        ran.stderr.ends_with("\nwarning: deletes topic \"orders\" with at most 3 records\n"),
        "{}",
        ran.page()
    );
    assert_eq!(writes(&cluster), 0);
    let ran = kr_on(&cluster, &["topic", "delete", "orders-.*", "--regex", "--yes", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "orders-dlq\n"));
    assert!(cluster.state().topics.contains_key("orders"));
}

/// `kr topic groups T` shows the lag of each group.
#[test]
fn topic_groups_lists_readers_with_lag() {
    let cluster = cluster();
    let committed = [(("orders".to_owned(), 0), 1), (("orders".to_owned(), 1), 0)];
    cluster.state().groups.entry("billing".to_owned()).or_default().committed = committed.into();
    let other = [(("orders-dlq".to_owned(), 0), 0)];
    cluster.state().groups.entry("other".to_owned()).or_default().committed = other.into();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "groups", "orders"]).page(), @"
    [exit 0]
    TOPIC   GROUP    TYPE     STATE  PARTITIONS  LAG
    orders  billing  Classic  Empty           2    2
    ");
    let document = document(&kr_on(&cluster, &["topic", "groups", "orders", "-o", "json"]));
    assert_eq!(document["items"][0]["lag"], 2);
    assert_eq!(document["items"][0]["partitions"][0]["committed_offset"], 1);
}

/// Sizes and counts must state what they refer to. They are bytes in JSON and have units in tables.
#[test]
fn list_distinguishes_leader_and_replica_sizes() {
    let cluster = cluster();
    let bytes = cluster.state().partition("orders", 0).batches[0].len();
    let ran = kr_on(&cluster, &["topic", "list", "orders", "--size", "--count"]);
    let head = ran.stdout.lines().next().unwrap().to_owned();
    assert_eq!(
        head,
        "TOPIC   PARTITIONS  REPLICATION FACTOR  RECORDS AT MOST  SIZE OF LEADERS  SIZE OF ALL REPLICAS  HEALTH"
    );
    let item = document(&kr_on(&cluster, &["topic", "list", "orders", "--size", "--count", "-o", "json"]));
    let item = &item["items"][0];
    assert_eq!(item["records_at_most"], 3);
    assert_eq!(item["leader_bytes"], bytes);
    assert_eq!(item["replica_bytes"], 3 * bytes);
}

#[test]
fn lists_are_filtered_by_health_and_overrides() {
    let cluster = cluster();
    let mut state = cluster.state();
    state.partition("orders", 1).isr = vec![2];
    state.partition("orders-dlq", 0).isr = vec![1, 2];
    state.topics.get_mut("pay.ments").unwrap().configs.insert("retention.ms".to_owned(), "5".to_owned());
    drop(state);
    let names = |args: &[&str]| kr_on(&cluster, &[&["topic", "list", "-o", "name"], args].concat()).stdout;
    assert_eq!(names(&["--under-replicated"]), "orders\norders-dlq\n");
    assert_eq!(names(&["--under-min-isr"]), "orders\n");
    assert_eq!(names(&["--at-min-isr"]), "orders-dlq\n");
    assert_eq!(names(&["--offline"]), "");
    assert_eq!(names(&["--overrides"]), "pay.ments\n");
    assert_eq!(names(&["orders.*", "--regex", "--at-min-isr", "--under-min-isr"]), "orders\norders-dlq\n");
}

/// Configs are changed only with IncrementalAlterConfigs, also to append and subtract values. The result is verified.
#[test]
fn config_set_changes_single_keys_and_verifies_them() {
    let cluster = cluster();
    let own = [("segment.bytes".to_owned(), "7".to_owned())];
    cluster.state().topics.get_mut("orders").unwrap().configs = own.into();
    let change = |args: &[&str]| kr_on(&cluster, &[&["topic", "config"], args].concat());
    insta::assert_snapshot!(change(&["append", "orders", "cleanup.policy=compact", "--yes"]).page(), @r#"
    [exit 0]
    Changed 1 topic

    ~ orders  cleanup.policy delete (default) -> delete,compact
    [stderr]
    warning: cleanup.policy of topic "orders": older records will be deleted
    warning: cleanup.policy of topic "orders": new records without a key will be rejected
    "#);
    insta::assert_snapshot!(change(&["subtract", "orders", "cleanup.policy=delete"]).page(), @"
    [exit 0]
    Changed 1 topic

    ~ orders  cleanup.policy delete,compact -> compact
    ");
    insta::assert_snapshot!(change(&["unset", "orders", "cleanup.policy", "--yes"]).page(), @r#"
    [exit 0]
    Changed 1 topic

    ~ orders  cleanup.policy compact -> delete (default)
    [stderr]
    warning: cleanup.policy of topic "orders": older records will be deleted
    "#);
    assert_eq!(cluster.state().topics["orders"].configs["segment.bytes"], "7");
    assert_eq!((cluster.count(INCREMENTAL_ALTER_CONFIGS), cluster.count(ALTER_CONFIGS)), (3, 0));
    insta::assert_snapshot!(change(&["append", "orders", "cleanup.policy=delete"]).page(), @"
    [exit 0]
    Nothing to change
    ");
    assert_eq!(cluster.count(INCREMENTAL_ALTER_CONFIGS), 3);
}

#[test]
fn config_that_deletes_records_requires_yes() {
    let cluster = cluster();
    let set = |more: &[&str]| {
        kr_on(&cluster, &[&["topic", "config", "set", "orders", "retention.ms=5"], more].concat())
    };
    assert_eq!(set(&[]).code, 6);
    let ran = set(&["--dry-run"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 0]
    Would change 1 config of orders, after a confirmation or with --yes

    ~ orders  retention.ms 100 (default) -> 5, deletes 3 records
    [stderr]
    warning: retention.ms of topic "orders": older records will be deleted (3 at present)
    "#);
    assert!(cluster.state().topics["orders"].configs.is_empty());
    assert_eq!(set(&["--yes"]).code, 0);
    assert_eq!(cluster.state().topics["orders"].configs["retention.ms"], "5");
    let diff = kr_on(&cluster, &["topic", "config", "diff", "orders"]);
    assert_eq!(diff.code, 3, "{}", diff.page());
}

#[test]
fn cluster_without_a_request_for_configs_says_so() {
    let cluster = cluster();
    cluster.state().apis.remove(&INCREMENTAL_ALTER_CONFIGS);
    let ran = kr_on(&cluster, &["topic", "config", "set", "orders", "retention.ms=500"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 1]
    [stderr]
    error: cannot change configs: this cluster supports neither AlterConfigs nor IncrementalAlterConfigs
    hint: use the console or the API of its provider
    ");
    assert_eq!(writes(&cluster), 0);
}

/// Lowering the replication factor works while brokers are down. Replicas on these brokers are removed first, and there
/// is a warning if fewer replicas than `min.insync.replicas` remain.
#[test]
fn set_rf_drops_dead_replicas_first() {
    let cluster = cluster();
    let mut state = cluster.state();
    for index in 0..2 {
        let partition = state.partition("orders", index);
        partition.replicas = vec![9, 1, 2];
        partition.isr = vec![1, 2];
        partition.leader = 1;
    }
    drop(state);
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "set-rf", "orders", "2", "--yes"]).page(), @"
    [exit 0]
    Changed 1 topic

    ~ orders  replication factor 3 -> 2
    [stderr]
    note: the planned leader is not elected for 1 partition: this command does not wait for the moves; later, run `kr partition leaders elect --preferred --topic orders`
    note: broker 9 is down, so the plan takes partitions from it; if it will return, plan again then
    note: broker 2 only follows now, and becomes a leader; if it was demoted, use --exclude-broker 2
    warning: afterwards, topic orders: replication factor equals min.insync.replicas (replication factor 2, min.insync.replicas 2; check P07)
    ");
    let ran = kr_on(&cluster, &["topic", "set-rf", "orders", "1", "--dry-run"]);
    assert_eq!(ran.code, 0);
    assert!(ran.stderr.contains("fewer replicas than min.insync.replicas"), "{}", ran.stderr);
    assert_eq!(cluster.state().partition("orders", 0).replicas, [2, 1]);
}

/// There is one header with the same columns, regardless of the number of topics.
#[test]
fn describing_many_topics_prints_one_header() {
    let cluster = cluster();
    let heads = |args: &[&str]| {
        let ran = kr_on(&cluster, &[&["topic", "describe", "--section", "partitions"], args].concat());
        let lines =
            ran.stdout.lines().map(|line| line.split_whitespace().next().unwrap_or_default().to_owned());
        lines.collect::<Vec<String>>()
    };
    assert_eq!(heads(&["orders", "orders-dlq"]), ["TOPIC", "orders", "orders", "orders-dlq"]);
    assert_eq!(heads(&["orders-dlq"]), ["TOPIC", "orders-dlq"]);
}

#[test]
fn partitions_are_added_with_a_warning_and_cannot_be_removed() {
    let cluster = cluster();
    let add = |args: &[&str]| kr_on(&cluster, &[&["topic", "add-partitions", "orders"], args].concat());
    let ran = add(&["4", "--dry-run"]);
    assert!(ran.stderr.contains("existing keys of orders may move to other partitions"), "{}", ran.page());
    assert_eq!(cluster.state().topics["orders"].partitions.len(), 2);
    assert_eq!(add(&["4"]).code, 0);
    assert_eq!(cluster.state().topics["orders"].partitions.len(), 4);
    insta::assert_snapshot!(add(&["3"]).page(), @r#"
    [exit 1]
    [stderr]
    error: topic "orders" has 4 partitions, and Kafka cannot remove any
    hint: run `kr topic create NEW -p 3`, then `kr consume orders -J | kr produce NEW -J --ignore partition`
    "#);
    assert_eq!(add(&["6", "--assign", "1:2"]).code, 2);
}

/// Returns the offsets and configs of `orders`.
fn describe_orders(cluster: &FakeCluster) -> [String; 2] {
    [&["offset", "list", "orders"][..], &["topic", "config", "get", "orders"]]
        .map(|args| kr_on(cluster, args).stdout)
}

#[test]
fn missing_topic_stops_only_a_trim_or_a_config_that_deletes_records() {
    for (line, is_stopped) in [
        ("topic trim orders 1 --to end", true),
        ("topic config set orders nope retention.ms=7", true),
        ("topic config set orders nope retention.ms=7d", false),
        ("topic delete orders nope", false),
    ] {
        let cluster = cluster();
        let before = describe_orders(&cluster);
        for mode in ["--dry-run", "--yes"] {
            let ran = kr_on(&cluster, &line.split(' ').chain([mode]).collect::<Vec<_>>());
            assert_eq!(ran.code, 1, "{line}: {}", ran.page());
            assert_eq!(ran.stdout.contains("orders"), !is_stopped, "{line}: {}", ran.page());
        }
        assert_eq!(describe_orders(&cluster) == before, is_stopped, "{line}");
    }
}

#[test]
fn trim_deletes_only_the_displayed_records() {
    let cluster = cluster();
    let trim = |args: &[&str]| kr_on(&cluster, &[&["topic", "trim", "orders"], args].concat());
    insta::assert_snapshot!(trim(&["--to", "end", "--dry-run"]).page(), @"
    [exit 0]
    Would delete up to 3 records of 1 partition, after a confirmation or with --yes

    ~ orders-0  log start 0 -> 3, deletes 3 of 3 records
    ");
    assert_eq!(trim(&["--to", "2", "-p", "0"]).code, 6);
    assert_eq!(writes(&cluster), 0);
    let ran = trim(&["--to", "2", "-p", "0", "--yes", "-o", "json"]);
    assert_eq!((ran.code, document(&ran)["items"][0]["start_after"].clone()), (0, 2.into()));
    assert_eq!(cluster.state().partition("orders", 0).start, 2);
    let ran = trim(&["--to", "9", "-p", "0", "--yes"]);
    assert_eq!(
        (ran.code, ran.stderr.as_str()),
        (1, "error: cannot delete records of orders-0 before 9: it ends at 3\n")
    );
}

#[test]
fn trim_accepts_the_file_format_of_kafka_delete_records() {
    let cluster = cluster();
    let file = r#"{"partitions":[{"topic":"orders","partition":0,"offset":-1}],"version":1}"#;
    let setting = Setting { stdin: file.as_bytes().to_vec(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["topic", "trim", "--file", "-", "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert_eq!(cluster.state().partition("orders", 0).start, 3);
}

#[test]
fn topics_can_be_created_from_a_template_or_a_file() {
    let cluster = cluster();
    let own = [("retention.ms".to_owned(), "7".to_owned())];
    cluster.state().topics.get_mut("orders").unwrap().configs = own.into();
    assert_eq!(kr_on(&cluster, &["topic", "create", "copy", "--like", "orders", "-C", "a=b"]).code, 0);
    let state = cluster.state();
    assert_eq!(state.topics["copy"].partitions.len(), 2);
    assert_eq!(state.topics["copy"].configs["retention.ms"], "7");
    assert_eq!(state.topics["copy"].configs["a"], "b");
    drop(state);
    let file = "- name: x.y\n  partitions: 2\n- name: x_y\n  configs: {retention.ms: 9}\n";
    let setting = Setting { stdin: file.as_bytes().to_vec(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["topic", "create", "--file", "-"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stderr.contains("\"x.y\" and \"x_y\" have the same name in metrics"), "{}", ran.stderr);
    assert_eq!(cluster.state().topics["x_y"].configs["retention.ms"], "9");
}

#[test]
fn old_brokers_require_the_number_of_partitions_and_replicas() {
    let cluster = cluster();
    cluster.state().apis.insert(19, (2, 3));
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "create", "new", "-p", "3"]).page(), @"
    [exit 2]
    [stderr]
    error: specify partitions and replicas: this cluster's CreateTopics API is too old to use broker defaults
    hint: add -p and -r, or partitions and replication_factor in a file
    ");
    assert_eq!(kr_on(&cluster, &["topic", "create", "new", "-p", "3", "-r", "1"]).code, 0);
}

#[test]
fn offsets_can_be_listed_for_several_positions() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["offset", "list", "orders", "--at", "earliest,latest", "-p", "0"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 0]
    TOPIC   PARTITION  AT        OFFSET  EPOCH
    orders          0  earliest       0      -
    orders          0  latest         3      3
    ");
    cluster.state().apis.insert(2, (1, 5));
    let ran = kr_on(&cluster, &["offset", "list", "orders", "--at", "max-timestamp", "-p", "0"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("UNSUPPORTED_VERSION"), "{}", ran.stderr);
}

#[test]
fn throttle_is_removed_after_a_change_of_replicas() {
    let cluster = cluster();
    let row = kr_wire::api::row(46).unwrap();
    cluster.state().apis.insert(46, (row.min, row.max));
    let args = ["topic", "set-rf", "orders", "1", "--throttle", "1MiB/s", "--yes"];
    let ran = kr_on(&cluster, &args);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stdout.contains("3 -> 1") && !ran.stderr.contains("being copied"), "{}", ran.stdout);
    // Removing replicas copies no data and needs no throttle; adding them does.
    assert!(cluster.state().broker_configs.is_empty());
    let args = ["topic", "set-rf", "orders", "2", "--throttle", "1MiB/s", "--yes", "-o", "wide"];
    let ran = kr_on(&cluster, &args);
    assert_eq!((ran.code, ran.stdout.matches("done").count()), (0, 2), "{}", ran.page());
    let state = cluster.state();
    assert!(!state.broker_configs.is_empty(), "a throttle was set");
    assert!(state.broker_configs.values().all(|configs| configs.is_empty()), "{:?}", state.broker_configs);
    assert!(state.topics["orders"].configs.keys().all(|key| !key.contains("throttled")));
}

#[test]
fn command_line_configs_override_those_in_a_file() {
    let cluster = cluster();
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("orders.properties");
    std::fs::write(&file, "# settings\nretention.ms=5\nsegment.bytes = 7\n").unwrap();
    let file = file.to_str().unwrap();
    let ran =
        kr_on(&cluster, &["topic", "config", "set", "orders", "retention.ms=6", "--file", file, "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let configs = cluster.state().topics["orders"].configs.clone();
    assert_eq!((&*configs["retention.ms"], &*configs["segment.bytes"]), ("6", "7"));
    let ran =
        kr_on(&cluster, &["topic", "config", "set", "orders", "segment.bytes=8", "--file", file, "--yes"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let configs = cluster.state().topics["orders"].configs.clone();
    assert_eq!((&*configs["retention.ms"], &*configs["segment.bytes"]), ("5", "8"));
    std::fs::write(file, "log.retention.ms=5\n").unwrap();
    let ran = kr_on(&cluster, &["broker", "config", "set", "1", "--file", file, "--dry-run", "-o", "name"]);
    assert!(ran.code == 0 && ran.stdout.contains("log.retention.ms"), "{}", ran.page());
    std::fs::write(file, "# nothing\n").unwrap();
    assert_eq!(kr_on(&cluster, &["topic", "config", "set", "orders", "--file", file]).code, 2);
}

/// A mistyped name must not look like a successful command.
#[test]
fn missing_objects_are_an_error() {
    let cluster = cluster();
    for (args, said) in [
        (&["topic", "config", "unset", "orders", "retnetion.ms"][..], "has no config \"retnetion.ms\""),
        (&["topic", "trim", "orders", "--to", "end", "-p", "1,17"], "has no partition 17"),
        (&["offset", "list", "orders", "-p", "0,9"], "has no partition 9"),
    ] {
        let ran = kr_on(&cluster, &[args, &["--yes"][..usize::from(args[0] != "offset")]].concat());
        assert_eq!(ran.code, 1, "{args:?}: {}", ran.page());
        assert!(ran.stderr.contains(said), "{args:?}: {}", ran.page());
    }
    let ran = kr_on(&cluster, &["topic", "delete", "", "--prefix", "--yes"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
    assert_eq!(cluster.state().topics.len(), 4);
    for filter in [["--state", "emtpy"], ["--type", "clasic"]] {
        assert_eq!(kr_on(&cluster, &[&["group", "list"][..], &filter].concat()).code, 2);
    }
}

#[test]
fn enabling_unclean_elections_requires_confirmation() {
    let cluster = cluster();
    let set = ["topic", "config", "set", "orders", "unclean.leader.election.enable=true"];
    cluster.state().config_defaults.insert("unclean.leader.election.enable".to_owned(), "false".to_owned());
    assert_eq!(kr_on(&cluster, &set).code, 6);
    assert_eq!(kr_on(&cluster, &[&set[..], &["--yes"]].concat()).code, 0);
}

/// Scripts that read JSON get a document even if the whole command was rejected.
#[test]
fn rejection_is_printed_as_json() {
    let ran = kr_on(&cluster(), &["topic", "delete", "orders", "-o", "json"]);
    assert_eq!(ran.code, 6, "{}", ran.page());
    let document = document(&ran);
    assert_eq!(
        (&document["kind"], &document["items"]),
        (&"kr.topic.delete/v1".into(), &serde_json::json!([]))
    );
    assert_eq!(document["errors"][0]["name"], "REFUSED");
}

#[test]
fn export_names_the_reserved_topics_that_it_leaves_out() {
    let cluster = cluster();
    let export = || kr_on(&cluster, &["export", "--section", "topics"]);
    cluster.state().add_topic("__remote_log_metadata", 1);
    assert!(!export().page().contains("reserved"), "{}", export().page());
    cluster.state().add_topic("_schemas", 1);
    let ran = export();
    assert!(
        ran.stdout.contains("Topic _schemas is left out") && ran.stderr.contains("_schemas"),
        "{}",
        ran.page()
    );
}
