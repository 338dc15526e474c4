//! Tests of the commands that tell what a topic contains and if it is used: `kr topic list --unused`, `kr topic analyze`, binary
//! numbers, and `kr decode` with files.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::{User, text, words};

fn start(options: &str) -> User {
    let user = User::new();
    user.done(&words(&format!("dev up -d --port 0 {options}")));
    user
}

fn run(user: &User, line: &str) -> String {
    user.done(&words(line))
}

fn write(user: &User, target: &str, input: &str) {
    let file = user.home.path().join("input");
    fs::write(&file, input).unwrap();
    run(user, &format!("produce {target} {}", file.display()));
}

/// Returns the directory of a partition on node 1.
fn directory(user: &User, partition: &str) -> PathBuf {
    let dirs = user.item(&words("logdir list"));
    PathBuf::from(dirs["dir"].as_str().unwrap()).join(partition)
}

#[test]
fn only_topics_without_any_sign_of_use_are_unused() {
    let user = start("-n 1");
    run(&user, "topic create busy emptied never old read -p 2 -C retention.ms=-1");
    run(&user, "topic create table -C cleanup.policy=compact");
    for topic in ["emptied", "old", "read", "table", "busy"] {
        write(&user, &format!("{topic} -p 0 -k key -T -40d"), "a\n");
    }
    write(&user, "busy -p 1", "b\n");
    run(&user, "topic trim emptied --to end --yes");
    run(&user, "group create billing -t read --to earliest");

    let output = user.kr(&words("topic list --unused 30d -o name"));
    assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(0), "never\nold\n"));
    for note in [
        "offsets of a group: read",
        "at their start: table",
        "deleted by now: emptied",
        "does not track consumers without a group",
    ] {
        assert!(text(&output.stderr).contains(note), "{output:?}");
    }
    assert_eq!(run(&user, "topic list --unused 50d -o name"), "never\n");

    let read = user.item(&words("topic list read --usage"));
    assert!(read["groups"] == json!(["billing"]) && read["last_write_ms"].is_i64(), "{read}");
}

#[test]
fn empty_topic_is_not_unused_if_it_is_compacted_or_may_have_been_written() {
    let user = start("-n 1");
    run(&user, "topic create offsets -C cleanup.policy=compact");
    run(&user, "topic create jobs partly idle -p 2 -C retention.ms=7d");
    run(&user, "topic create trimmed -C retention.ms=-1");
    for target in ["jobs", "partly -p 0 -T -6d", "partly -p 1"] {
        write(&user, &format!("{target} -X enable.idempotence=false"), "a\n");
    }
    write(&user, "trimmed", "a\n");
    run(&user, "topic trim jobs trimmed --to end --yes");
    run(&user, "topic trim partly -p 1 --to end --yes");

    assert_eq!(run(&user, "topic list --unused 30d -o name"), "idle\n");
    assert_eq!(run(&user, "topic list --unused 5d -o name"), "idle\n");

    let review = user.kr(&words("topic delete trimmed --dry-run"));
    assert!(text(&review.stderr).contains("a producer wrote to topic"), "{review:?}");
}

#[test]
fn topic_without_a_leader_is_not_called_unused() {
    let user = start("");
    run(&user, "topic create away --assign 3");
    run(&user, "dev stop 3 --wait");

    assert!(user.fails(&words("topic analyze away")).1.contains("cannot analyze away-0: it has no leader"));
    let output = user.kr(&words("topic list --unused 30d -o name"));
    assert!(output.status.code() == Some(1) && output.stdout.is_empty(), "{output:?}");
    assert!(text(&output.stderr).contains("cannot read the last write of away"), "{output:?}");
}

#[test]
fn analysis_counts_its_sample_and_says_what_that_is() {
    let user = start("-n 1 --topic orders:2");
    write(
        &user,
        "orders -p 0 -K : -Z -H trace=12345 -z gzip",
        &("hot:0123456789\n".repeat(88) + "gone:\n:x\n"),
    );
    write(&user, "orders -p 1 -K :", &"warm:v\n".repeat(10));

    let all = user.item(&words("topic analyze orders"));
    let figures = [
        "/sample/records",
        "/sample/tombstones",
        "/sample/null_keys",
        "/sizes/record_bytes/p50",
        "/partitions/1/recent_offsets",
    ];
    assert_eq!(figures.map(|path| all.pointer(path).and_then(Value::as_u64)), [100, 1, 1, 23, 10].map(Some));
    assert_eq!((&all["codecs"][0]["codec"], &all["sample"]["complete"]), (&json!("gzip"), &json!(true)));
    assert_eq!(all["keys"][0], json!({"key": "hot", "partition": 0, "records": 88, "records_at_most": 88}));

    let sampled = user.item(&words("topic analyze orders -n 10"));
    assert_eq!(
        [0, 1].map(|index| sampled["partitions"][index]["sampled_records"].as_u64()),
        [Some(9), Some(1)]
    );
    assert!(run(&user, "topic analyze orders -n 10").contains("in 10 of the newest offsets"));
}

#[test]
fn rate_covers_only_the_time_for_which_records_are_known() {
    let user = start("-n 1 --topic orders:3");
    write(&user, "orders -p 0 -T -6d", "a\n");
    write(&user, "orders -p 1 -T -2d", "a\n");
    write(&user, "orders -p 2 -T -3d", "a\nb\n");
    run(&user, "topic trim orders -p 2 --to 1 --yes");

    for (window, expected_days) in [("30d", [6, 6, 3]), ("5d", [5, 5, 3])] {
        let analysis = user.item(&words(&format!("topic analyze orders --window {window}")));
        let seconds = [0, 1, 2].map(|index| analysis["partitions"][index]["rate_seconds"].as_f64().unwrap());
        assert_eq!(seconds.map(|seconds| seconds as u64 / 86_400), expected_days);

        let rate = analysis["partitions"][2]["offsets_per_second"].as_f64().unwrap();
        assert!((rate * seconds[2] - 1.0).abs() < 0.001, "{analysis}");
    }
}

#[test]
fn sample_reaches_back_over_offsets_without_records() {
    let user = start("-n 1 --topic orders:1");
    write(&user, "orders --transactional-id t", "a\nb\n");
    // The next transaction begins only after the marker of the first, which is then the newest offset.
    run(&user, "topic create other");
    write(&user, "other --transactional-id t", "c\n");

    let sample = &user.item(&words("topic analyze orders -n 1"))["sample"];
    assert_eq!(
        (&sample["records"], &sample["offsets"], &sample["complete"]),
        (&json!(2), &json!(3), &json!(true))
    );
}

#[test]
fn long_values_have_no_schema_id_but_frames_of_their_size_have_one() {
    let user = start("-n 1 --topic mixed:1");
    write(&user, "mixed --value-type long", "1700000000000\n5000000000\n");
    write(&user, "mixed -f %v{hex}\\n", "0000000007046162\n00000000070261\n");

    let analysis = user.item(&words("topic analyze mixed"));
    assert_eq!(analysis["schema_ids"], json!([{"field": "value", "id": "7", "records": 2}]));
}

#[test]
fn binary_numbers_are_written_found_copied_and_deleted() {
    let user = start("-n 1 --topic counts:5 --topic copy:5");
    let types = "--key-type long --value-type double";
    write(&user, &format!("counts -K : {types}"), "123456:1.5\n-7:2\n");
    assert_eq!(run(&user, &format!("consume counts --key -7 {types}")), "2.0\n");
    assert_eq!(
        run(&user, &format!("consume counts --where key==123456&&value>1 {types} -f %k{{hex}}")),
        "000000000001e240"
    );

    let lines = run(&user, &format!("consume counts -J {types}"));
    write(&user, "copy -J", &lines);
    assert_eq!(run(&user, "consume copy --key 123456 --key-type long -f %v{hex}"), "3ff8000000000000");

    write(&user, "counts -K : -Z --key-type long", "123456:\n");
    assert_eq!(run(&user, "consume counts --latest-per-key --key-type long -f %k"), "-7");

    for search in ["--key 123456", "--where key==123456"] {
        let output = user.kr(&words(&format!("consume counts {search}")));
        assert!(output.stdout.is_empty() && text(&output.stderr).contains("--key-type long"), "{output:?}");
    }
}

#[test]
fn frame_of_glue_is_decoded_with_a_schema_file() {
    let user = start("-n 1 --topic users:1");
    let schema = user.home.path().join("user.avsc");
    fs::write(&schema, r#"{"type":"record","name":"U","fields":[{"name":"id","type":"long"}]}"#).unwrap();
    write(&user, "users -f %v{hex}\\n", "03000000000000000000000000000000004d0a\n");
    assert_eq!(run(&user, &format!("consume users --value-schema {}", schema.display())), "{\"id\":5}\n");
}

#[test]
fn files_are_decoded_without_a_cluster_around_their_damage() {
    let user = start("-n 1 --topic orders:1");
    write(&user, "orders -z zstd", "a\nb\n");
    write(&user, "orders --transactional-id t", "c\n");
    write(&user, "orders", "d\n");
    let (orders, metadata) = (directory(&user, "orders-0"), directory(&user, "__cluster_metadata-0"));
    let records = run(&user, "consume orders -J");
    run(&user, "dev down");

    let decode = |path: &PathBuf, options: &str| run(&user, &format!("decode {} {options}", path.display()));
    assert_eq!(decode(&orders, "-J"), records);
    assert_eq!(decode(&orders, "-o 1 --until 3"), "b\nc\n");
    assert!(decode(&orders, "--batches").contains("control=[\"commit\"]"));
    assert!(decode(&metadata, "").contains("name=\"orders\""));

    let segment = orders.join("00000000000000000000.log");
    let mut bytes = fs::read(&segment).unwrap();
    let last: Value = serde_json::from_str(decode(&segment, "--batches -J").lines().last().unwrap()).unwrap();
    bytes.truncate(last["position"].as_u64().unwrap() as usize + 20);
    let copy = user.home.path().join("copy.log");
    fs::write(&copy, &bytes).unwrap();

    let output = user.kr(&["decode", copy.to_str().unwrap()]);
    assert!(output.status.code() == Some(3) && text(&output.stdout).starts_with("a\nb\nc\n"), "{output:?}");
    assert!(
        text(&output.stderr).contains(&format!("damaged at position {}", last["position"])),
        "{output:?}"
    );
    assert_eq!(fs::read(&copy).unwrap(), bytes);

    let mut bytes = fs::read(&segment).unwrap();
    let first_timestamp = 30;
    bytes[first_timestamp] ^= 1;
    fs::write(&copy, &bytes).unwrap();

    let output = user.kr(&["decode", copy.to_str().unwrap()]);
    assert!(output.status.code() == Some(3) && text(&output.stdout).ends_with("c\nd\n"), "{output:?}");
}
