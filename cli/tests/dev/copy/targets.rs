//! Tests with targets that accept less than their sources.

use super::{Clusters, text};

#[test]
fn rejected_record_stops_its_partition_until_the_command_of_the_hint_has_run() {
    let clusters = Clusters::up("");
    let large = format!(r#"{{"key":"b","value":"{}"}}"#, "x".repeat(3000));
    for (topic, record, options) in [
        ("future", r#"{"key":"b","value":"2","timestamp":9000000000000}"#, "--exclude-config message.*"),
        ("keyless", r#"{"value":"2"}"#, "-C cleanup.policy=compact"),
        ("large", &large, "-C max.message.bytes=1000"),
    ] {
        clusters.done(&format!(
            "topic create {topic} -c old -p 1 -C message.timestamp.after.max.ms={}",
            i64::MAX
        ));
        clusters.send(
            &format!("{topic} -c old -J"),
            [r#"{"key":"a","value":"1"}"#, record, r#"{"key":"c","value":"3"}"#].join("\n"),
        );
        let copy = format!("copy {topic} --from old --to new {options} --yes");
        let message = text(&clusters.kr(&copy).stderr);
        assert!(message.contains("stopped at offset 1 "), "{message}");
        assert_eq!(clusters.values(&format!("{topic} -c new")), "1");
        let remedy =
            message.split('`').find_map(|part| part.strip_prefix("kr topic config set")).expect(&message);
        clusters.done(&format!("topic config set {} --yes", remedy.replace("BYTES", "5000")));
        assert_eq!(clusters.item(&copy)["records"], 2);
    }
}

#[test]
fn topics_can_be_left_out_and_a_rejected_topic_gets_a_hint() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create _confluent-command -c old -p 1");
    let copy = "copy --regex .* --from old --to new";
    clusters.says(&format!("{copy} --dry-run"), 0, &["_confluent-command; --exclude"]);
    clusters.done("dev fault add --name new --from kr --api CreateTopics --error POLICY_VIOLATION --once");
    clusters.says(&format!("{copy} --exclude _*"), 1, &["--exclude-config: retention.ms"]);
    clusters.done(&format!("{copy} --exclude _* --exclude-config retention.ms --verify --yes"));
    assert_eq!(clusters.done("topic list -c new -o name"), "orders\n");
}

#[test]
fn requests_stay_within_max_request_size() {
    let clusters = Clusters::up("--set socket.request.max.bytes=20000");
    let limit = "-X max.request.size=20000";
    clusters.done("topic create orders -c old -p 6");
    clusters.produce(&format!("orders -c old {limit}"), 0..20_000);
    let plain = clusters.item(&format!("copy orders --from old -c new {limit} --verify"));
    let packed =
        clusters.item(&format!("copy orders --from old -c new --as packed {limit} --verify -z gzip"));
    assert!(
        plain["verified"] == 20_000
            && packed["bytes"].as_u64() < plain["bytes"].as_u64().map(|bytes| bytes * 3 / 4)
    );
    clusters.write("large", format!("{}\nsmall\n", "x".repeat(20_000)));
    clusters.says(&format!("produce orders large -c old -p 0 {limit}"), 1, &["max.request.size=20000"]);
    assert_eq!(clusters.values("orders -c old -p 0 -o -1"), "small");
}

#[test]
fn source_recreated_with_fewer_partitions_is_refused_while_the_target_has_earlier_records() {
    let clusters = Clusters::up("");
    let copy = "copy orders --from old --to new --verify --yes";
    clusters.done("topic create orders -c old -p 2");
    clusters.produce("orders -c old -p 1", 0..2);
    clusters.done(copy);

    clusters.done("topic delete orders -c old --yes");
    clusters.done("topic create orders -c old -p 1");
    clusters.produce("orders -c old", 2..4);
    for _ in 0..2 {
        clusters.says(copy, 3, &["the source topic was recreated"]);
    }

    clusters.done("topic trim orders -c new --to end --yes");
    clusters.done(copy);
    assert_eq!(clusters.values("orders -c new"), "2 3");
}
