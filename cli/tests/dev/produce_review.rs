//! Tests of the mistakes that stop `kr produce`, each beside its healthy case. `arrivals` has the generated cases.

use serde_json::{Value, json};

use super::{User, text, words};

fn start(options: &str) -> (User, Value) {
    let user = User::new();
    let ready = user.item(&words(&format!("dev up -d -n 1 --port 0 {options}")));
    (user, ready)
}

/// Returns the exit code, the number of written records, and standard error.
fn produce(user: &User, line: &str, input: &str) -> (i32, u64, String) {
    std::fs::write(user.home.path().join("input"), input).unwrap();
    let line = format!("produce {line} input -o json");
    let output = user.command(&words(&line)).current_dir(user.home.path()).output().unwrap();

    let document: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    (output.status.code().unwrap(), document["summary"]["written"].as_u64().unwrap(), text(&output.stderr))
}

/// The line must write everything without a warning.
#[track_caller]
fn write(user: &User, line: &str, input: &str) {
    let (code, written, errors) = produce(user, line, input);
    assert!(
        code == 0 && written == input.lines().count() as u64 && !errors.contains("warning"),
        "{line}: {errors}"
    );
}

/// The line must write nothing, and offer this override.
#[track_caller]
fn refuse(user: &User, line: &str, input: &str, option: &str) -> String {
    let (code, written, errors) = produce(user, line, input);
    assert!(code == 6 && written == 0 && errors.contains(option), "{line}: {errors}");
    errors
}

fn keyed(keys: std::ops::Range<u32>, value: &str) -> String {
    keys.map(|key| format!("key-{key}:{value}\n")).collect()
}

#[test]
fn later_expired_record_stops_the_run_after_the_earlier_ones() {
    let (user, _) = start("--topic week:1");
    let fresh = format!("{}\n", json!({"value": "x".repeat(100)})).repeat(5_000);
    let input = format!("{fresh}{}\n{{\"value\":\"last\"}}\n", json!({"value": "old", "timestamp": 1_000}));

    let (code, written, errors) = produce(&user, "week -J --failed rest", &input);
    assert!(code == 6 && written == 5_000 && errors.contains("line 5001: its timestamp"), "{errors}");
    assert_eq!(user.consume_text("week").lines().count(), 5_000);

    let rest = std::fs::read_to_string(user.home.path().join("rest")).unwrap();
    assert_eq!(fresh + &rest, input);
    refuse(&user, "week -J", &rest, "--unsafe=expired-record");
    assert_eq!(produce(&user, "week -J --unsafe=expired-record", &rest).1, 2);
    write(&user, "week -J --ignore timestamp", &rest);
    write(&user, "week -T -6d", "recent\n");
}

#[test]
fn uncommitted_record_is_not_copied_as_a_committed_one() {
    let (user, _) = start("--topic copy:1");
    for mark in ["aborted", "pending"] {
        let input = format!("{{\"value\":\"a\"}}\n{}\n", json!({"value": "b", "transaction": mark}));
        refuse(&user, "copy -J", &input, "--unsafe=uncommitted-record");
    }
    write(&user, "copy -J", "{\"value\":\"a\",\"transaction\":null}\n");
}

#[test]
fn table_of_records_and_path_as_key_are_misread_input() {
    let (user, _) = start("--topic source:1 --topic target:1");
    write(&user, "source", "topic,partition,comment\na,0,b\n");

    for format in ["csv", "tsv"] {
        let table = user.command(&words(&format!("consume source -o {format}"))).output().unwrap();
        refuse(&user, "target", &text(&table.stdout), "--unsafe=misread-input");
    }

    let output = user.command(&words("produce target -k %{value.id}")).output().unwrap();
    assert_eq!(output.status.code(), Some(6), "{output:?}");
    write(&user, "target -k 100%", "a\n");
}

#[test]
fn missing_keys_get_the_options_that_set_them() {
    let (user, _) = start("");
    user.item(&words("topic create users -p 1 -C cleanup.policy=compact"));

    assert!(produce(&user, "users", "a\n").2.contains("add -K :"));
    assert!(produce(&user, "users -k a -Z", "").2.contains("echo |"));
    assert!(!produce(&user, "users -k a -Z", "\n").2.contains("hint"));
}

#[test]
fn kept_partitions_need_a_topic_of_the_same_width() {
    let (user, _) = start("--topic source:3 --topic custom:3 --topic same:3 --topic wide:7 --topic narrow:2");
    write(&user, "source -K :", &keyed(0..40, "v"));
    write(&user, "custom -K : -p 0", &keyed(0..40, "v"));
    let lines = user.done(&words("consume source -J"));
    let of_other_cluster = lines.replace("\"source\"", "\"elsewhere\"");
    let few_keys: String = of_other_cluster.split_inclusive('\n').take(3).collect();

    for (topic, input) in
        [("wide", &lines), ("narrow", &lines), ("wide", &of_other_cluster), ("wide", &few_keys)]
    {
        refuse(&user, &format!("{topic} -J"), input, "--unsafe=misplaced-key");
    }

    write(&user, "same -J", &of_other_cluster);
    write(&user, "same -J", &user.done(&words("consume custom -J")));
    write(&user, "narrow -J --partitioner murmur2", &lines);
}

#[test]
fn advice_keeps_the_partitioner_of_the_source() {
    let (user, _) = start("--topic source:3 --topic wide:7 --topic narrow:2");
    write(&user, "source -K : --partitioner consistent", &keyed(0..40, "v"));
    for topic in ["wide", "narrow"] {
        refuse(
            &user,
            &format!("{topic} -J"),
            &user.done(&words("consume source -J")),
            "--partitioner consistent",
        );
    }
}

#[test]
fn keys_of_a_grown_topic_are_deleted_in_their_own_partitions() {
    let (user, _) = start("");
    user.done(&words("topic create table -p 3 -C cleanup.policy=compact"));
    write(&user, "table -K :", &keyed(0..40, "v"));
    user.done(&words("topic add-partitions table 7 --yes"));

    refuse(&user, "table -K : -Z", &keyed(0..40, ""), "--unsafe=misplaced-key");
    write(&user, "table -J", &user.done(&words("consume table -J")).replace("\"v\"", "null"));
    assert_eq!(user.done(&words("consume table --latest-per-key")), "");
}

#[test]
fn keys_follow_the_producers_of_a_large_compacted_topic() {
    let (user, _) = start("");
    user.done(&words("topic create table -p 6 -C cleanup.policy=compact"));
    write(&user, "table -K : --partitioner consistent", &keyed(0..3_000, "old"));
    let home = user.done(&words("consume table --key key-7 -f %p")).parse::<u32>().unwrap();
    write(&user, &format!("table -K : -p {}", (home + 1) % 6), "stray:v\n");
    write(&user, "table -K :", &keyed(3_000..6_000, "old"));

    refuse(&user, "table -K : --partitioner murmur2", &keyed(0..30, "new"), "partitioner consistent");
    refuse(&user, &format!("table -K : -Z -p {}", (home + 1) % 6), "key-7:\n", "--unsafe=misplaced-key");
    refuse(&user, "table -K : -Z", "stray:\n", &format!("-p {}", (home + 1) % 6));

    write(&user, &format!("table -K : -Z -p {}", (home + 1) % 6), "stray:\n");
    write(&user, "table -K : -Z", &keyed(0..6_000, ""));
    assert_eq!(user.done(&words("consume table --latest-per-key")), "");
}

#[test]
fn user_who_may_only_write_is_not_refused() {
    let (user, ready) = start("--secure plain");
    user.done(&words("topic create table -p 3 -C cleanup.policy=compact"));
    write(&user, "table -K :", &keyed(0..10, "v"));
    user.done(&words("acl add --allow alice --op write -t table --yes"));

    let file = format!("{}/security/users/alice/java.properties", ready["data_dir"].as_str().unwrap());
    write(&user, &format!("table -K : -Z --command-config {file}"), "key-1:\nkey-2:w\n");
}
