//! Tests that records can be decoded with the registry of their target.

use super::Clusters;

const ORDER: &str = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}"#;

#[test]
fn ids_are_rewritten_also_through_an_archive_and_plain_numbers_are_not() {
    let clusters = Clusters::up("--schema-registry");
    clusters.write("v1.avsc", format!("{ORDER}]}}"));
    clusters.write("v2.avsc", format!(r#"{ORDER},{{"name":"note","type":"string"}}]}}"#));
    clusters.write("money.proto", "syntax = \"proto3\"; message Money { int32 cents = 1; }");
    clusters
        .write("pay.proto", "syntax = \"proto3\"; import \"money.proto\"; message Pay { Money sum = 1; }");
    clusters.write("other.avsc", "\"string\"");
    clusters.done("schema register other other.avsc -c new");
    // The versions are not compatible, so the target needs the level too.
    clusters.done("schema register orders-value v1.avsc -c old");
    clusters.done("schema compatibility set orders-value NONE -c old --yes");
    clusters.done("schema register orders-value v2.avsc -c old");
    clusters.done("schema register pay pay.proto -c old");
    clusters.done("topic create orders -c old -p 1");
    for (options, value) in [
        ("--value-schema orders-value@1", r#"{"id":1}"#),
        ("--value-schema orders-value@2 --schema-id-in header", r#"{"id":2,"note":"n"}"#),
        ("--value-schema pay", r#"{"sum":{"cents":3}}"#),
    ] {
        clusters.write("in.json", value);
        clusters.done(&format!("produce orders in.json -c old {options}"));
    }
    // The key is the number 2^24 + 2, which starts like schema id 1.
    clusters.write("raw.txt", b"\0\0\0\0\x01\0\0\x02:text");
    clusters.done("produce orders raw.txt -c old -K : --binary");

    let read = |topic: &str, cluster: &str| {
        clusters.done(&format!("consume {topic} -c {cluster} --decode -f %k|%v\\n"))
    };
    clusters.done("copy orders --from old --to new --verify");
    assert_eq!(read("orders", "new"), read("orders", "old"));
    assert_ne!(clusters.kr("consume orders -c new").stdout, clusters.kr("consume orders -c old").stdout);

    clusters.done("copy orders -c old --to-archive a.kra --verify");
    clusters.done("dev up -d -n 1 --port 0 --name third --schema-registry");
    clusters.done("schema register other other.avsc -c third");
    clusters.done("copy --from-archive a.kra -c third --as restored --verify");
    assert_eq!(read("restored", "third"), read("orders", "old"));
    clusters.done("schema show restored-value@2 -c third");
    clusters.done("copy --from-archive a.kra -c third --as second --where value.id==2");
    assert_eq!(read("second", "third"), "|{\"id\":2,\"note\":\"n\"}\n");
}

#[test]
fn record_of_a_deleted_schema_can_be_decoded_in_the_target() {
    let clusters = Clusters::up("--schema-registry");
    clusters.write("v1.avsc", format!("{ORDER}]}}"));
    clusters.write("in.json", r#"{"id":1}"#);
    clusters.done("schema register orders-value v1.avsc -c old");
    clusters.done("topic create orders -c old -p 1");
    clusters.done("produce orders in.json -c old --encode");
    clusters.done("schema delete orders-value -c old --yes");
    clusters.says("copy orders --from old --to new --verify", 0, &["registered kr-copy-1-"]);
    assert_eq!(clusters.values("orders -c new --decode"), r#"{"id":1}"#);
}

#[test]
fn ids_and_a_history_with_a_breaking_change_are_restored() {
    let clusters = Clusters::up("--schema-registry");
    clusters.done("topic create users -c old -p 3");
    clusters.register("other -c old", "other:int");
    clusters.register("users-key -c old", "id:int");
    clusters.register("users-value -c old", "age:int");
    clusters.send("users -c old -K | --encode", r#"{"id":1}|{"age":1}"#);
    clusters.done("schema compatibility set users-value NONE -c old --yes");
    clusters.register("users-value -c old", "age:string");
    clusters.done("schema compatibility unset users-value -c old --yes");
    clusters.done("copy users -c old --to-archive a.kra --verify");
    clusters.says(
        "copy --from-archive a.kra -c new --verify",
        0,
        &["users-key@1 with id 2", "users-value@2 with id 4"],
    );

    // The subject accepts schemas again, and a later one is a difference.
    clusters.register("users-key -c new", "id:long");
    clusters.says(
        "copy --from-archive a.kra -c new --verify --strict",
        3,
        &["\"users-key\" has another latest version"],
    );

    // This registry has all the ids, so the history needs the level NONE for a moment.
    clusters.done("dev up -d -n 1 --port 0 --name third --schema-registry");
    (0..4).for_each(|index| clusters.register(&format!("s{index} -c third"), &format!("f{index}:int")));
    clusters.done("copy --from-archive a.kra -c third --rewrite-keys --verify");
    assert_eq!(clusters.values("users -c third --decode"), r#"{"age":1}"#);
}

#[test]
fn keys_that_would_change_are_refused_unless_their_id_is_in_a_header() {
    let clusters = Clusters::up("--schema-registry");
    clusters.register("other -c new", "other:int");
    for (topic, options) in [("users", ""), ("harmless", "--schema-id-in header")] {
        clusters.done(&format!("topic create {topic} -c old -p 3"));
        clusters.register(&format!("{topic}-key -c old"), "id:int");
        clusters.send(&format!("{topic} -c old -K | --key-schema {topic}-key {options}"), r#"{"id":1}|v"#);
    }
    clusters.says("copy users --from old --to new", 6, &["other partitions", "--rewrite-keys"]);
    assert!(!clusters.done("topic list -c new -o name").contains("users"));
    clusters.done("copy harmless --from old --to new --verify");
}

#[test]
fn value_of_eight_bytes_and_a_subject_that_was_registered_again_keep_their_meaning() {
    let clusters = Clusters::up("--schema-registry");
    clusters.register("stock -c new", "pieces:int");
    clusters.done("topic create pay -c old -p 1");
    for (subject, field) in [("Login", "user"), ("pay-value", "euros"), ("pay-value", "cents")] {
        if field == "cents" {
            clusters.done("schema delete pay-value -c old --yes");
            clusters.done("schema delete pay-value -c old --permanent --yes");
        }
        clusters.register(&format!("{subject} -c old"), &format!("{field}:int"));
        clusters.send(&format!("pay -c old --value-schema {subject}"), format!(r#"{{"{field}":50000}}"#));
        clusters.done("copy pay -c old --to-archive a.kra");
    }
    clusters.done("copy --from-archive a.kra -c new --verify");
    assert_eq!(clusters.values("pay -c new --decode"), r#"{"user":50000} {"euros":50000} {"cents":50000}"#);
}

#[test]
fn backup_without_the_schemas_of_its_records_fails_and_its_restore_is_refused() {
    let clusters = Clusters::up("--schema-registry");
    clusters.done("topic create pay times -c old -p 1");
    clusters.register("pay-value -c old", "cents:int");
    clusters.send("pay -c old --encode", r#"{"cents":500}"#);
    clusters.send("times -c old --binary", 1_790_000_000_000_i64.to_be_bytes());
    let from = format!("--from {}", clusters.address("old"));
    clusters.done(&format!("copy times {from} --to-archive b.kra --verify"));
    for (line, code) in
        [(&*format!("copy pay {from} --to-archive a.kra"), 3), ("copy --from-archive a.kra -c new", 6)]
    {
        clusters.says(line, code, &["without their schemas", "--no-schemas"]);
        clusters.says(&format!("{line} --verify --yes"), code, &["without their schemas"]);
        assert_eq!(clusters.done("topic list -c new -o name"), "_schemas\n");
        clusters.done(&format!("{line} --verify --no-schemas"));
    }
}

#[test]
fn target_without_a_registry_gets_only_the_topics_without_schemas() {
    let clusters = Clusters::up("--schema-registry");
    clusters.done("topic create pay other binary numbers -c old -p 1");
    clusters.register("pay-value -c old", "cents:int");
    for topic in ["pay", "other"] {
        clusters.send(&format!("{topic} -c old --value-schema pay-value"), r#"{"cents":500}"#);
    }
    clusters.send("binary -c old --binary", b"\0\0\0\0\x63unknown id");
    clusters.send("numbers -c old --binary", 20_000_000_i64.to_be_bytes());

    let copy = |topics: &str| format!("copy {topics} --from old --to {}", clusters.address("new"));
    clusters.says(
        &copy("pay other --yes"),
        6,
        &["did not copy topic \"pay\"", "did not copy topic \"other\""],
    );
    clusters.done(&copy("binary --verify"));
    clusters.done(&copy("numbers"));
    assert_eq!(clusters.done("topic list -c new -o name"), "_schemas\nbinary\nnumbers\n");
    clusters.done(&copy("pay other --no-schemas"));
}

#[test]
fn import_mode_is_ended_by_the_next_run_and_keys_are_refused_without_it() {
    let clusters = Clusters::up("--schema-registry");
    clusters.register("other -c old", "other:int");
    for topic in ["b", "a"] {
        clusters.done(&format!("topic create {topic} -c old -p 3"));
        clusters.register(&format!("{topic}-key -c old"), &format!("{topic}:int"));
        clusters
            .send(&format!("{topic} -c old -K | --key-schema {topic}-key"), format!(r#"{{"{topic}":1}}|v"#));
    }
    let deny = |request: &str, skipped: &str| {
        let rule = format!("dev fault add --name new --from kr --error 403 --skip {skipped}");
        clusters.0.done(&[&super::words(&rule)[..], &[&format!("--schema-registry={request}")]].concat());
    };
    deny("DELETE /mode/*", "0");
    deny("PUT /mode/*", "1");
    clusters.says("copy a --from old --to new", 5, &["change the mode"]);
    clusters.says("copy b --from old --to new", 1, &["--rewrite-keys"]);
    assert_eq!(clusters.values("b -c new"), "");
    clusters.done("dev heal --name new");
    clusters.done("copy a --from old --to new --verify");
    clusters.register("a-key -c new", "a:long");
}

#[test]
fn version_that_both_sides_have_deleted_is_no_loss() {
    let clusters = Clusters::up("--schema-registry");
    let copy = "copy orders --from old --to new --verify";
    clusters.done("topic create orders -c old -p 1");
    clusters.register("orders-value -c old", "id:int");
    clusters.register("orders-value -c old", "id:long");
    clusters.send("orders -c old --encode", r#"{"id":1}"#);
    clusters.done(copy);

    for side in ["old", "new"] {
        clusters.done(&format!("schema delete orders-value@2 -c {side} --yes"));
    }
    clusters.done(copy);

    clusters.done("schema delete orders-value@2 -c new --permanent --yes");
    clusters.says(copy, 3, &["lacks version"]);
}

#[test]
fn review_warns_if_an_older_schema_would_become_the_latest() {
    let clusters = Clusters::up("--schema-registry");
    clusters.write("v1.avsc", format!("{ORDER}]}}"));
    clusters.write("v2.avsc", format!(r#"{ORDER},{{"name":"note","type":"string","default":""}}]}}"#));
    clusters.done("topic create orders -c old -p 1");
    for file in ["v1.avsc", "v2.avsc"] {
        clusters.done(&format!("schema register orders-value {file} -c old"));
    }
    clusters.done("schema register ahead-value v2.avsc -c new");
    clusters.done("schema register behind-value v1.avsc -c new");

    let dry_run = "copy orders --from old --to new --dry-run --as";
    clusters.says(&format!("{dry_run} ahead"), 0, &["version 1 of the source becomes the latest schema"]);
    for name in ["behind", "empty"] {
        let message = crate::page(&clusters.kr(&format!("{dry_run} {name}")));
        assert!(message.contains("gets a new version") && !message.contains("latest"), "{message}");
    }
}

#[test]
fn subject_that_only_the_records_name_is_reviewed_or_stops_the_copy() {
    let clusters = Clusters::up("--schema-registry");
    clusters.register("Pay -c old", "id:int");
    clusters.register("Pay -c new", "id:int");
    clusters.register("Pay -c new", "id:long");
    clusters.done("schema delete Pay@1 -c new --yes");
    clusters.done("schema compatibility set Pay NONE -c new --yes");
    clusters.done("topic create first later -c old -p 1");
    clusters.produce("later -c old", 0..1);
    clusters.done("copy later -c old --to-archive a.kra");
    for topic in ["first", "later"] {
        clusters.send(&format!("{topic} -c old --value-schema Pay"), r#"{"id":1}"#);
    }
    clusters.done("copy later -c old --to-archive a.kra");

    let effect = "becomes the latest schema of subject \"Pay\"";
    clusters.says("copy first --from old --to new --dry-run", 0, &[effect]);
    // The plan reads only the first frame of the archive.
    let output = clusters.kr("copy --from-archive a.kra -c new");
    assert!(!output.status.success() && super::text(&output.stderr).contains("the review has not shown"));
    assert!(clusters.done("schema show Pay -c new").contains("long"));
    clusters.says("copy --from-archive a.kra -c new --as other --yes", 0, &[effect]);
}

#[test]
fn subject_that_only_the_records_name_keeps_its_level() {
    let clusters = Clusters::up("--schema-registry");
    let copy = "copy pay --from old --to new --verify --strict";
    clusters.register("Pay -c old", "id:int");
    clusters.done("schema compatibility set Pay FULL -c old --yes");
    clusters.done("topic create pay -c old -p 1");
    clusters.send("pay -c old --value-schema Pay", r#"{"id":1}"#);
    clusters.done(copy);
    clusters.done("schema compatibility set Pay NONE -c new --yes");
    clusters.says(copy, 3, &["has the compatibility level NONE, and its source FULL"]);
}

#[test]
fn review_warns_if_a_deleted_version_would_return_and_lists_no_schema_of_a_refused_topic() {
    let clusters = Clusters::up("--schema-registry");
    clusters.done("topic create orders refused -c old -p 1");
    clusters.register("orders-value -c old", "id:int");
    clusters.register("orders-value -c old", "id:long");
    clusters.done("copy orders --from old --to new");
    clusters.done("schema delete orders-value@2 -c new --yes");
    clusters.register("refused-value -c old", "id:int");
    clusters.done("topic create refused -c new -p 1");
    clusters.produce("refused -c new", 0..1);

    let review = crate::page(&clusters.kr("copy orders refused --from old --to new --dry-run"));
    assert!(review.contains("the target has deleted it") && !review.contains("refused-value"), "{review}");
}
