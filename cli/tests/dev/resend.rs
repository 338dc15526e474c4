//! Tests of `kr resend` on a dev cluster.

use std::process::Stdio;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{User, signal, text, within, words};

/// Starts a cluster with the topics `orders` (3 partitions), `payments` and `dead`.
fn start(options: &str) -> (User, Value) {
    let user = User::new();
    let topics = "--topic orders:3 --topic payments:1 --topic dead:1";
    let ready = user.item(&words(&format!("dev up -d -n 1 --port 0 {topics} {options}")));
    (user, ready)
}

fn run(user: &User, line: &str) -> String {
    user.done(&words(line))
}

fn write(user: &User, target: &str, records: impl IntoIterator<Item = Value>) {
    let file = user.home.path().join("records.jsonl");
    std::fs::write(&file, records.into_iter().map(|record| format!("{record}\n")).collect::<String>())
        .unwrap();
    run(user, &format!("produce {target} -J {}", file.display()));
}

fn header(key: &str, value: impl Into<Value>) -> Value {
    json!({"key": key, "value": value.into()})
}

/// Returns a dead letter of Kafka Connect with a number as its value.
fn letter(topic: &str, number: u32) -> Value {
    json!({"value": number.to_string(), "headers": [header("__connect.errors.topic", topic)]})
}

/// Returns the exit code, `TOPIC=RECORDS` for each item, and the names of the errors.
fn resend(user: &User, args: &str) -> (i32, String) {
    let output = user.kr(&words(&format!("resend {args} --yes -o json")));
    let document: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let list = |name: &str| document[name].as_array().cloned().unwrap_or_default().into_iter();
    let items =
        list("items").map(|item| format!("{}={}", item["topic"].as_str().unwrap_or("-"), item["records"]));
    let errors = list("errors").map(|error| error["name"].as_str().unwrap().to_owned());
    (output.status.code().unwrap(), items.chain(errors).collect::<Vec<_>>().join(" "))
}

#[track_caller]
fn expect(user: &User, args: &str, code: i32, result: &str) {
    assert_eq!(resend(user, args), (code, result.to_owned()), "{args}");
}

fn lag(user: &User) -> Value {
    user.item(&words("group lag kr-resend"))["lag"].clone()
}

#[test]
fn dead_letters_return_to_their_partitions_once_and_without_error_headers() {
    let (user, _) = start("");
    run(&user, "group create billing -t orders --to earliest");
    let spring = json!({"key": "a", "value": null, "timestamp": 1_000, "headers": [
        header("trace", "1"),
        header("kafka_original-topic", "orders"),
        header("kafka_original-partition", json!({"base64": "AAAAAg=="})),
        header("retry_topic-attempts", json!({"base64": "AAAAAw=="})),
        header("trace", Value::Null),
    ]});
    let streams = json!({"value": "b", "headers": [
        header("__streams.errors.topic", "orders"),
        header("__streams.errors.partition", "1"),
        header("__streams.errors.message", "boom"),
    ]});
    write(
        &user,
        "dead --transactional-id app --unsafe=expired-record",
        [spring, streams, letter("payments", 7)],
    );

    let preview = user.item(&words("resend dead --dry-run"));
    assert_eq!(
        [&preview["topic"], &preview["records"], &preview["groups"]],
        [&json!("orders"), &json!(2), &json!(["billing"])]
    );
    assert_eq!(user.fails(&words("resend dead")).0, 6);
    assert_eq!(user.consume_text("orders"), "");

    expect(&user, "dead", 0, "orders=2 payments=1");
    expect(&user, "dead", 0, "");
    assert_eq!(lag(&user), 0);
    let sent = |partition: i32| -> Value {
        serde_json::from_str(&run(&user, &format!("consume orders -J -p {partition}"))).unwrap()
    };
    let fields = |record: Value| json!([record["key"], record["value"], record["headers"]]);
    assert_eq!(fields(sent(2)), json!(["a", null, [header("trace", "1"), header("trace", Value::Null)]]));
    assert_eq!(fields(sent(1)), json!([null, "b", []]));
    assert!(sent(2)["timestamp"].as_i64() > Some(1_000));
    assert!(run(&user, "journal").contains("resend 3 records of \"dead\""));
}

#[test]
fn selections_leave_the_other_records_for_later_runs() {
    let (user, _) = start("");
    for number in 0..10 {
        write(&user, "dead --transactional-id app", [letter("payments", number)]);
    }
    // Each record is followed by a marker.
    expect(&user, "dead --record 0:16", 0, "payments=1");
    expect(&user, "dead --record 0:16", 6, "ALREADY_SENT");
    assert!(user.fails(&words("resend dead --record 0:17")).1.contains("no committed record at offset 17"));
    expect(&user, "dead --where value>5", 0, "payments=3");
    expect(&user, "dead --offset 4 -n 2", 0, "payments=2");
    expect(&user, "dead --until 2 --skip", 0, "-=1");
    expect(&user, "dead", 0, "payments=3");
    assert_eq!((user.consume("payments"), lag(&user)), ((1..10).collect(), json!(0)));
    expect(&user, "dead --again --until 4", 0, "payments=2");
}

#[test]
fn records_without_a_usable_target_are_reported_and_kept() {
    let (user, _) = start("--topic connect-configs:1 --topic small:1");
    run(&user, "topic config set small cleanup.policy=compact --yes");
    let targets = ["gone", "connect-configs", "__consumer_offsets", "dead", "small", "payments"];
    write(&user, "dead", (0..).zip(targets).map(|(number, topic)| letter(topic, number)));
    let errors = "UNKNOWN_TOPIC_OR_PARTITION INTERNAL_TOPIC INTERNAL_TOPIC NO_ORIGIN INVALID_RECORD";
    expect(&user, "dead", 1, &format!("payments=1 {errors}"));
    expect(&user, "dead", 1, errors);
    assert!(!run(&user, "topic list").contains("gone"));
    expect(&user, "dead --to __consumer_offsets", 6, "INTERNAL_TOPIC");
    expect(&user, "dead --to orders", 0, "orders=5");
    assert_eq!(user.consume("orders"), [0, 1, 2, 3, 4]);
}

#[test]
fn plain_record_returns_to_its_own_partition_without_a_group() {
    let (user, _) = start("");
    user.produce_with(&["orders", "-p", "2"], 0..3);
    expect(&user, "orders --record 2:1", 0, "orders=1");
    assert_eq!(run(&user, "consume orders -p 2"), "0\n1\n2\n1\n");
    assert!(!run(&user, "group list").contains("kr-resend"));
    assert_eq!(user.fails(&words("resend orders --to orders --yes")).0, 2);
}

#[test]
fn dead_letter_of_a_share_group_is_replaced_by_its_original() {
    let (user, _) = start("--set errors.deadletterqueue.auto.create.topics.enable=true");
    run(&user, "group config set packers errors.deadletterqueue.topic.name=dlq.payments");
    run(&user, "group create packers --type share -t payments --to earliest");
    user.produce_with(&["payments", "-k", "k", "-H", "trace=1"], 0..2);
    run(&user, "consume payments --share packers --ack reject -n 2");
    let has_both = || text(&user.kr(&words("consume dlq.payments -f x")).stdout) == "xx";
    assert!(within(Duration::from_secs(60), has_both));
    run(&user, "topic trim payments --to 1 --yes");
    expect(&user, "dlq.payments", 1, "payments=1 RECORD_NOT_FOUND");
    assert_eq!(run(&user, "consume payments -o 2 -f %k,%v,%h"), "k,1,trace=1");
}

#[test]
fn dead_letter_without_key_and_value_is_replaced_by_its_original_or_fails() {
    let (user, _) = start("");
    user.produce_with(&["payments", "-k", "k"], 7..8);
    let empty = |offset| {
        let fields = [("topic", "payments"), ("partition", "0"), ("offset", offset)];
        json!({"value": null, "headers": fields.map(|(name, value)| header(&format!("__streams.errors.{name}"), value))})
    };
    write(&user, "dead", [empty("0"), empty("50")]);
    let preview = user.kr(&words("resend dead --dry-run"));
    let preview = text(&[preview.stdout, preview.stderr].concat());
    assert!(preview.contains(r#"record 0:0 with key "k" and value "7""#), "{preview}");
    expect(&user, "dead", 1, "payments=1 RECORD_NOT_FOUND");
    assert_eq!(run(&user, "consume payments -o 1 -f %k,%v"), "k,7");

    write(&user, "dead -T -1h", [empty("0")]);
    expect(&user, "dead --offset 2", 1, "OTHER_RECORD");
}

#[test]
fn large_and_finished_records_get_advice() {
    let (user, _) = start("");
    let large =
        json!({"value": "a".repeat(2_000_000), "headers": [header("__connect.errors.topic", "payments")]});
    write(&user, "dead -z zstd", [large]);
    let (_, message) = user.fails(&words("resend dead --yes"));
    assert!(message.contains("-z zstd") && !message.contains("--again"), "{message}");
    expect(&user, "dead --skip", 0, "-=1");
    assert!(text(&user.kr(&words("resend dead")).stderr).contains("--again includes them"));
}

#[test]
fn records_of_a_killed_run_are_not_repeated_unasked() {
    let (user, _) = start("");
    write(&user, "dead", (0..500).map(|number| letter("payments", number)));
    run(&user, "dev fault add --from kr --api Produce --topic payments --silence --skip 1");
    let mut child = user.command(&words("resend dead --yes")).stdout(Stdio::null()).spawn().unwrap();
    run(&user, "dev fault wait");
    signal("-KILL", child.id().into());
    child.wait().unwrap();
    run(&user, "dev fault remove --all");

    assert_eq!(resend(&user, "dead").1.split_once(' ').map(|(_, error)| error), Some("UNCONFIRMED"));
    let mut sent = user.consume("payments");
    let count = sent.len();
    sent.dedup();
    assert!(sent.len() == count && (300..500).contains(&count), "{count}");
    expect(&user, "dead --unconfirmed", 0, "payments=200");
    expect(&user, "dead", 0, "");
    let mut sent = user.consume("payments");
    sent.dedup();
    assert_eq!(sent, Vec::from_iter(0..500));
}

#[test]
fn run_stops_if_its_progress_is_changed_or_cannot_be_stored() {
    assert!([5, 40, 200].into_iter().any(change_progress_between_records));
}

/// Returns false if the machine was too slow to stop the run within these seconds between its records.
fn change_progress_between_records(seconds: u32) -> bool {
    let (user, _) = start("");
    write(&user, "dead", (0..3).map(|number| letter("payments", number)));
    run(&user, "dev fault add --from kr --api OffsetCommit --error OFFSET_METADATA_TOO_LARGE --once");
    expect(&user, "dead", 1, "OFFSET_METADATA_TOO_LARGE");
    assert_eq!(user.consume_text("payments"), "");

    // The first run is stopped while it waits for its second record.
    let (began, pause) = (Instant::now(), Duration::from_secs(seconds.into()));
    let mut slow = user.command(&words(&format!("resend dead --yes --rate {}", 1.0 / f64::from(seconds))));
    let mut slow = slow.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let has_sent_one = || text(&user.kr(&words("offset export kr-resend")).stdout).contains("dead,0,1");
    let has_sent_one = within(pause, has_sent_one);
    signal("-STOP", slow.id().into());
    if !has_sent_one || began.elapsed() >= pause {
        slow.kill().unwrap();
        slow.wait().unwrap();
        return false;
    }
    expect(&user, "dead", 0, "payments=2");
    signal("-CONT", slow.id().into());
    assert!(text(&slow.wait_with_output().unwrap().stderr).contains("has changed"));
    assert_eq!(user.consume("payments"), [0, 1, 2]);
    true
}

#[test]
fn user_with_partial_rights_sends_the_permitted_records() {
    let (user, ready) = start("--secure plain");
    write(
        &user,
        "dead",
        (0..6).zip(["orders", "payments"].repeat(3)).map(|(number, topic)| letter(topic, number)),
    );
    for right in ["read -t dead", "write -t orders", "describe -t payments", "read -g kr-resend"] {
        run(&user, &format!("acl add --allow alice --op {right} --yes"));
    }
    let login = format!(
        "--command-config {}/security/users/alice/java.properties",
        ready["data_dir"].as_str().unwrap()
    );
    let preview = user.kr(&words(&format!("resend dead --dry-run {login}")));
    assert!(text(&preview.stdout).contains("unknown"), "{preview:?}");
    for dry_run in ["--dry-run", ""] {
        expect(&user, &format!("dead {login} {dry_run}"), 1, "orders=3 TOPIC_AUTHORIZATION_FAILED");
    }
    expect(&user, "dead", 0, "payments=3");
    assert_eq!([user.consume("orders"), user.consume("payments")], [[0, 2, 4], [1, 3, 5]]);
}

#[test]
fn preview_shows_the_records_that_a_condition_selects() {
    let (user, _) = start("");
    write(&user, "dead", (0..4).map(|number| letter("orders", number)));
    let preview = crate::page(&user.kr(&words("resend dead --where value==2 --dry-run")));
    assert!(preview.contains("--where leaves out 3 records"), "{preview}");
    assert!(preview.contains(r#"includes record 0:2 with key null and value "2""#), "{preview}");
}

/// Returns the warnings of a dry run.
fn warnings(user: &User, args: &str) -> String {
    let output = user.kr(&words(&format!("resend {args} --dry-run")));
    assert!(output.status.success(), "{output:?}");
    text(&output.stderr).lines().filter(|line| line.starts_with("warning")).collect::<Vec<_>>().join("\n")
}

#[test]
fn old_version_of_a_compacted_key_is_sent_only_on_request() {
    let (user, _) = start("");
    run(&user, "topic create table -p 1 -C cleanup.policy=compact");
    let history = [("a", Some("1")), ("b", Some("1")), ("b", None), ("a", Some("2"))];
    let history = history.map(|(key, value)| json!({"key": key, "value": value}));
    // The newer records are outside the first windows of the search.
    let others = (0..3000).map(|number| json!({"key": number.to_string(), "value": "x"}));
    write(&user, "table", history.clone().into_iter().chain(others));
    write(&user, "payments", history);

    for (record, reason) in [("0:0", "has a newer record, at offset 3"), ("0:1", "was deleted at offset 2")] {
        let (code, message) = user.fails(&["resend", "table", "--record", record, "--yes"]);
        assert!(code == 6 && message.contains(reason), "{message}");
        assert!(warnings(&user, &format!("table --record {record} --include-outdated")).contains(reason));
    }
    assert_eq!(warnings(&user, "table --record 0:3"), "");
    assert_eq!(warnings(&user, "payments --record 0:0"), "");
}

#[test]
fn outdated_letters_are_listed_and_left_out() {
    let (user, _) = start("");
    run(&user, "topic create table -p 1 -C cleanup.policy=compact");
    let record = |key: &str, value: Option<&str>| json!({"key": key, "value": value});
    let letters = ["updated", "deleted", "compacted", "current"].map(|key| record(key, Some("1")));
    write(&user, "dead", letters);
    write(
        &user,
        "table",
        [record("updated", Some("2")), record("deleted", None), record("current", Some("1"))],
    );
    let outdated = |options: &str| {
        user.item(&words(&format!("resend dead --to table --dry-run {options}")))["outdated"].clone()
    };

    assert_eq!(warnings(&user, "dead --to table --include-outdated").lines().count(), 3);
    assert_eq!(warnings(&user, "dead --to table"), "");
    assert_eq!(outdated(""), json!(["0:0", "0:1", "0:2"]));
    assert_eq!(outdated("--include-outdated"), outdated(""));

    expect(&user, "dead --to table -n 1", 0, "table=1");
    expect(&user, "dead --to table", 0, "table=0");
    assert_eq!(run(&user, "consume table --offset 3 -f %k"), "current");
    expect(&user, "dead --to table --include-outdated", 0, "table=3");
}

#[test]
fn letter_whose_key_is_written_during_the_run_is_not_sent() {
    let (user, _) = start("");
    run(&user, "topic create table -p 1 -C cleanup.policy=compact");
    let record = |key: u32, value: &str| json!({"key": key.to_string(), "value": value});
    // The letters of key 0 only pass the time, and show that the run's own records change no key.
    let letters = || [0; 12].into_iter().chain([1]).map(|key| record(key, "old"));
    write(&user, "dead", letters());
    write(&user, "table", letters());

    let line = words("resend dead --to table --yes --rate 2");
    let resending = user.command(&line).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    assert!(within(Duration::from_secs(60), || run(&user, "consume table").lines().count() > 13));
    signal("-STOP", resending.id().into());
    write(&user, "table", [record(1, "new")]);
    signal("-CONT", resending.id().into());
    let output = resending.wait_with_output().unwrap();

    assert!(
        text(&output.stderr).contains("record 0:12 of \"dead\": not sent: its key was written"),
        "{output:?}"
    );
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(run(&user, "consume table --key 1 --latest-per-key"), "new\n");
    assert_eq!(run(&user, "consume table --key 0").lines().count(), 24);
}

#[test]
fn progress_outlasts_the_retention_of_offsets() {
    let (user, _) = start("");
    write(&user, "dead", [letter("orders", 1)]);
    expect(&user, "dead", 0, "orders=1");
    run(&user, "group create billing -t orders --to earliest");

    let commits = run(&user, "consume __consumer_offsets --decode -J");

    let expires = |group: &str| {
        let mut commits =
            commits.lines().filter(|line| line.contains(group) && line.contains("commit_timestamp"));
        commits.next_back().unwrap().contains("\"expire_timestamp\":4")
    };
    assert!(expires("kr-resend") && !expires("billing"), "{commits}");
}

#[test]
fn letters_that_cannot_be_checked_are_not_sent_as_current() {
    let (user, _) = start("");
    run(&user, "topic create table -p 1 -C cleanup.policy=compact");
    let records = |value| (0..10_001).map(move |key| json!({"key": key.to_string(), "value": value}));
    write(&user, "dead -p 0", records("old"));
    write(&user, "table", records("new"));

    let (code, message) = user.fails(&words("resend dead --to table --yes"));
    assert!(code == 6 && message.contains("select fewer records"), "{message}");
    expect(&user, "dead --to table --until 10000", 0, "table=0");
}

#[test]
fn records_without_a_former_partition_follow_the_keys_of_their_target() {
    let (user, _) = start("");
    let keyed =
        |keys: std::ops::Range<u32>| keys.map(|number| json!({"key": format!("sku-{number}"), "value": "x"}));
    run(&user, "topic create prices expected -p 6");
    write(&user, "prices --partitioner consistent", keyed(0..20));
    write(&user, "expected --partitioner consistent", keyed(0..20).chain(keyed(10..30)));
    write(&user, "dead", keyed(10..30));

    assert_eq!(warnings(&user, "dead --to prices"), "");
    expect(&user, "dead --to prices", 0, "prices=20");

    let placed = |topic: &str| {
        let mut lines: Vec<String> =
            run(&user, &format!(r"consume {topic} -f %k:%p\n")).lines().map(Into::into).collect();
        lines.sort();
        lines
    };
    assert_eq!(placed("prices"), placed("expected"));
}

#[test]
fn added_partitions_are_named_for_a_key_that_will_move() {
    let (user, _) = start("");
    let keyed = (0..40).map(|number| json!({"key": format!("sku-{number}"), "value": "x"}));
    write(&user, "orders", keyed);
    assert_eq!(warnings(&user, "orders --record 0:0"), "");

    run(&user, "topic add-partitions orders 50 --yes");
    assert!(
        warnings(&user, "orders --record 0:0").contains("partitions were added: the keys fit 3, and with 50")
    );
}
