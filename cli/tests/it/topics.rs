//! Tests of `kr topic` commands that list, describe, create and delete topics.

use kr_test_support::fake::{Reply, batch};
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;

use super::{FakeCluster, Ran, Setting, kr_on, kr_with};

/// API keys of requests that change topics.
const WRITES: [i16; 7] = [19, 20, 21, 37, 43, 44, 45];

/// Columns of a deletion that do not depend on the time zone.
const DELETED: &str = "TOPIC,PARTITIONS,RECORDS,GROUPS,PRODUCERS,OUTCOME";

fn document(ran: &Ran) -> serde_json::Value {
    serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {}", ran.page()))
}

fn writes(cluster: &FakeCluster) -> usize {
    WRITES.iter().map(|key| cluster.count(*key)).sum()
}

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    let mut state = cluster.state();
    state.add_topic("orders", 3);
    state.add_topic("orders-dlq", 1);
    state.add_topic("__consumer_offsets", 2);
    state.partition("orders", 0).append(&batch(&["a", "b"], Codec::None)).unwrap();
    state.partition("orders", 1).isr = vec![2];
    state.partition("orders-dlq", 0).leader = -1;
    drop(state);
    cluster
}

/// Brokers without a quorum continue to report their last known state.
#[test]
fn health_is_unconfirmed_without_a_controller() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("orders", 3);
    assert!(kr_on(&cluster, &["topic", "list"]).stdout.contains(" ok"));
    cluster.script(|seen, _| (seen.header.api_key == 55).then_some(Reply::Silence));
    let ran = kr_on(&cluster, &["topic", "list", "--timeout", "1s"]);
    assert!(ran.stdout.contains("unconfirmed"), "{}", ran.page());
    assert!(ran.stderr.contains("no controller answers"), "{}", ran.page());
    let ran = kr_on(&cluster, &["topic", "list", "--under-replicated", "--timeout", "1s"]);
    assert!(ran.stderr.contains("no controller answers"), "{}", ran.page());
    assert_eq!(ran.code, 1, "the exit code must not suggest a healthy cluster");
}

#[test]
fn list_shows_health_and_hides_internal_topics() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list"]).page(), @"
    [exit 0]
    TOPIC       PARTITIONS  REPLICATION FACTOR  HEALTH
    orders               3                   3  1 under-replicated
    orders-dlq           1                   3  1 offline
    ");
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list", "--include-internal", "-o", "name"]).page(), @"
    [exit 0]
    __consumer_offsets
    orders
    orders-dlq
    ");
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list", "orders-", "--prefix", "-o", "json"]).page(), @r#"
    [exit 0]
    {
      "kind": "kr.topic.list/v1",
      "context": null,
      "items": [
        {
          "name": "orders-dlq",
          "id": "AAAAAAAAAAAAAAAAAAAACQ",
          "internal": false,
          "partitions": 1,
          "replication_factor": 3,
          "under_replicated": 0,
          "offline": 1,
          "reassigning": 0,
          "highest_replication_factor": null
        }
      ],
      "errors": []
    }
    "#);
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list", "nothing"]).page(), @r#"
    [exit 0]
    no topics
    [stderr]
    hint: no topic is named "nothing"; for a pattern, use --prefix or --regex
    "#);
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "list", "nothing", "-o", "json"]).page(), @r#"
    [exit 0]
    {
      "kind": "kr.topic.list/v1",
      "context": null,
      "items": [],
      "errors": []
    }
    "#);
}

#[test]
fn describe_shows_partitions_with_offsets() {
    let cluster = cluster();
    let configs = [("retention.ms".to_owned(), "5".to_owned())];
    cluster.state().topics.get_mut("orders").unwrap().configs = configs.into();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "describe", "orders", "orders-dlq"]).page(), @"
    [exit 0]
    TOPIC       ID                      PARTITIONS  REPLICATION FACTOR  INTERNAL
    orders      AAAAAAAAAAAAAAAAAAAACA           3                   3  no
    orders-dlq  AAAAAAAAAAAAAAAAAAAACQ           1                   3  no

    TOPIC   CONFIG        VALUE  SOURCE
    orders  retention.ms  5      topic

    TOPIC       PARTITION  LEADER  EPOCH  REPLICAS  ISR    ELR  OFFLINE  START  END
    orders              0       1      3  1,2,3     1,2,3  -    -            0    2
    orders              1       2      3  1,2,3     2      -    -            0    0
    orders              2       3      3  1,2,3     1,2,3  -    -            0    0
    orders-dlq          0  none        3  1,2,3     1,2,3  -    -            -    -
    ");
    let document = document(&kr_on(&cluster, &["topic", "get", "orders-dlq", "-o", "json"]));
    assert_eq!(document["kind"], "kr.topic.describe/v1");
    let topic = &document["items"][0];
    assert_eq!(topic["configs"], serde_json::json!([]));
    assert_eq!(topic["groups"], serde_json::Value::Null);
    insta::assert_snapshot!(topic["partitions"][0], @r#"{"partition":0,"leader":null,"leader_epoch":3,"replicas":[1,2,3],"isr":[1,2,3],"eligible_leader_replicas":null,"last_known_eligible":null,"offline":[],"start_offset":null,"end_offset":null,"target_replicas":null}"#);
}

#[test]
fn topic_names_can_be_read_from_a_pipe() {
    let cluster = cluster();
    let setting = Setting { stdin: b"orders\n\norders-dlq\norders\n".to_vec(), ..Setting::clean() };
    let ran = kr_with(&cluster, setting, &["topic", "describe", "-", "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "orders\norders-dlq\n"));
}

#[test]
fn one_unknown_name_does_not_hide_the_others() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "describe", "nope", "orders-dlq", "-o", "name"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    orders-dlq
    [stderr]
    error: cannot find topic "nope": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    "#);
    let ran = kr_on(&cluster, &["topic", "describe", "nope", "-o", "json"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    {
      "kind": "kr.topic.describe/v1",
      "context": null,
      "items": [],
      "errors": [
        {
          "code": 3,
          "name": "UNKNOWN_TOPIC_OR_PARTITION",
          "message": "cannot find topic \"nope\": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)",
          "target": "nope"
        }
      ]
    }
    [stderr]
    error: cannot find topic "nope": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    "#);
}

#[test]
fn create_reports_each_topic() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "create", "new", "orders", "-p", "6", "-C", "retention.ms=1"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    Created 1 topic

    + new  6 partitions, 3 replicas, retention.ms 1
    [stderr]
    error: cannot create topic "orders": a topic with this name already exists (TOPIC_ALREADY_EXISTS)
    hint: to succeed if it already exists, use --if-not-exists
    "#);
    assert_eq!(cluster.state().topics["new"].configs["retention.ms"], "1");
    let ran = kr_on(&cluster, &["topic", "create", "orders", "--if-not-exists"]);
    insta::assert_snapshot!(ran.page(), @"
    [exit 0]
    Nothing to change

    = orders  exists
    ");
}

#[test]
fn existing_topic_is_compared_with_options_a_model_or_a_file() {
    let cluster = cluster();
    kr_on(&cluster, &["topic", "create", "model", "-p", "6", "-C", "retention.ms=30d"]);
    cluster.state().topics.get_mut("orders").unwrap().configs.insert("retention.ms".into(), "60000".into());
    let create = |options: &str| {
        let stdin = b"- {name: orders, partitions: 6, configs: {retention.ms: 30d}}".to_vec();
        let line = format!("topic create --if-not-exists {options}");
        let ran = kr_with(&cluster, Setting { stdin, ..Setting::clean() }, &Vec::from_iter(line.split(' ')));
        assert_eq!(ran.code, 0, "{}", ran.page());
        ran
    };

    for options in
        ["orders -p 6 -C retention.ms=30d", "orders --like model", "--file -", "--file - --dry-run"]
    {
        let ran = create(options);
        assert!(
            ran.stdout.contains("partitions: 3 (requested 6), retention.ms: 1m (requested 30d)"),
            "{}",
            ran.page()
        );
        assert!(ran.stderr.contains("`kr topic add-partitions orders 6"), "{}", ran.page());

        let document = document(&create(&format!("{options} -o json")));
        assert_eq!(document["items"][0]["differences"][1]["requested"], "2592000000");
    }
    assert_eq!(create("orders -p 3 -C retention.ms=1m").stderr, "");
}

#[test]
fn create_dry_run_is_validated_by_the_cluster() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "create", "new", "-p", "4", "--dry-run", "-o", "json"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 0]
    {
      "kind": "kr.topic.create/v1",
      "context": null,
      "applied": false,
      "items": [
        {
          "name": "new",
          "id": null,
          "partitions": 4,
          "replication_factor": 3,
          "existed": false,
          "differences": []
        }
      ],
      "review": {
        "action": "create 1 topic",
        "risk": "routine",
        "needs_yes": false,
        "effects": [
          "create new: 4 partitions, default replicas"
        ],
        "warnings": [],
        "refusals": [],
        "findings": [],
        "partitions": []
      },
      "errors": []
    }
    [stderr]
    Would create 1 topic
    + new  4 partitions, 3 replicas
    "#);
    assert!(!cluster.state().topics.contains_key("new"));
}

#[test]
fn delete_without_a_terminal_requires_yes() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "delete", "orders"]);

    assert_eq!(ran.code, 6);
    for line in [
        "- orders  3 partitions, 231 B",
        "warning: deletes topic \"orders\" with at most 2 records",
        "error: did not delete 1 topic: confirmation required, but there is no terminal",
        "hint: check it with --dry-run, then repeat with --yes",
    ] {
        assert!(ran.stderr.contains(line), "{}", ran.page());
    }
    assert_eq!(writes(&cluster), 0);
}

#[test]
fn delete_dry_run_shows_the_topics_and_sends_no_write() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "delete", "orders", "--dry-run", "-q", "--columns", DELETED]).page(), @r#"
    [exit 0]
    TOPIC   PARTITIONS  RECORDS  GROUPS  PRODUCERS  OUTCOME
    orders           3        2       0          0  would be deleted
    [stderr]
    warning: deletes topic "orders" with at most 2 records
    "#);
    assert_eq!(writes(&cluster), 0);
}

#[test]
fn delete_in_a_terminal_asks_for_confirmation() {
    let answered = |answer: &str| {
        let cluster = cluster();
        let setting = Setting { stdin: answer.as_bytes().to_vec(), is_terminal: true, ..Setting::clean() };
        let ran = kr_with(&cluster, setting, &["topic", "delete", "orders", "--no-color"]);
        (ran, cluster.state().topics.contains_key("orders"))
    };
    let (ran, exists) = answered("no\n");
    assert_eq!(ran.code, 6);
    assert!(
        ran.stderr.contains("About to delete 1 topic at broker-1,broker-2,broker-3 (cluster fake-cluster)\n")
    );
    assert!(ran.stderr.ends_with("error: did not delete 1 topic: not confirmed\n"));
    for expected in ["- orders  3 partitions", "last written", "with at most 2 records"] {
        assert!(ran.stderr.contains(expected), "{expected}: {}", ran.stderr);
    }
    assert!(exists);
    let (ran, exists) = answered("yes\n");
    assert_eq!((ran.code, exists), (0, false));
}

#[test]
fn delete_reports_each_topic() {
    let cluster = cluster();
    let denied = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
    cluster.state().refuse.insert("orders-dlq".to_owned(), denied);
    let ran = kr_on(&cluster, &["topic", "rm", "orders", "orders-dlq", "gone", "-y", "--columns", DELETED]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 1]
    TOPIC   PARTITIONS  RECORDS  GROUPS  PRODUCERS  OUTCOME
    orders           3        2       0          0  deleted
    [stderr]
    warning: deletes 2 topics with an unknown number of records
    warning: deletes topic "orders" with at most 2 records
    warning: deletes topic "orders-dlq" with an unknown number of records
    error: cannot find topic "gone": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    error: cannot delete topic "orders-dlq": this user needs Delete on the topic (TOPIC_AUTHORIZATION_FAILED)
    hint: list the topics with `kr topic list`
    "#);
    assert_eq!(kr_on(&cluster, &["topic", "rm", "gone", "--if-exists", "-y"]).code, 0);
}

#[test]
fn internal_topics_are_not_deleted_by_accident() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "delete", "__consumer_offsets", "-y"]).page(), @r#"
    [exit 6]
    [stderr]
    error: "__consumer_offsets" is an internal topic of Kafka
    hint: without its records, the cluster loses committed offsets or transactions; use --include-internal to do it anyway
    "#);
    assert_eq!(writes(&cluster), 0);
}

/// Brokers do not report `log.retention.hours` as a synonym of `retention.ms`.
#[test]
fn config_diff_includes_defaults_set_in_another_unit() {
    let cluster = FakeCluster::start(1);
    let mut state = cluster.state();
    state.add_topic("orders", 1);
    let own = [("retention.ms", "5"), ("segment.ms", "6")];
    state.topics.get_mut("orders").unwrap().configs = own.map(|(k, v)| (k.to_owned(), v.to_owned())).into();
    let of_broker = [("log.retention.minutes", "30"), ("log.retention.hours", "48"), ("log.roll.hours", "2")];
    state.broker_configs.insert("1".to_owned(), of_broker.map(|(k, v)| (k.to_owned(), v.to_owned())).into());
    drop(state);
    let ran = kr_on(&cluster, &["topic", "config", "diff", "orders", "-o", "json"]);
    let document: serde_json::Value = serde_json::from_str(&ran.stdout).unwrap();
    let defaults: Vec<_> = document["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|row| row["other_value"].as_str().unwrap())
        .collect();
    assert_eq!((ran.code, defaults), (3, vec!["1800000", "7200000"]), "{}", ran.page());
}
