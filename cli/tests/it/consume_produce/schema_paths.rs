//! Tests of schemas in `--key`, tombstones, plain input, pretty-printed input and `kr group peek`.

use kr_schema::Format;

use super::stdin;
use super::with_schemas::{ORDER, shop};

const KEY: &str =
    r#"{"type":"record","name":"Key","fields":[{"name":"a","type":"int"},{"name":"b","type":"int"}]}"#;

#[test]
fn key_with_a_schema_is_found_in_any_layout_also_for_stored_output() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER), ("u-key", Format::Avro, KEY)]);
    for partition in 0..2 {
        let input = "{\"a\":1,\"b\":2}|{\"id\":1}\n{\"a\":2,\"b\":1}|{\"id\":2}\n";
        shop.write(input, &format!("produce u -p {partition} -K | --encode"));
    }
    let find = |more: &str| shop.read(&format!("consume u --key {{\"b\":2,\t\"a\":1}} -f %v{more}")).stdout;
    assert_eq!(find(" --decode"), r#"{"id":1}"#.repeat(2));
    assert_eq!(find(""), "\0\0\0\0\x01\x02".repeat(2));
    assert_eq!(find(" --raw"), "");
}

#[test]
fn tombstone_gets_a_warning_if_its_key_could_have_another_schema_id() {
    let (shop, registry) = shop(&[("u-value", Format::Avro, ORDER), ("u-key", Format::Avro, KEY)]);
    let warnings = |more: &str| {
        let ran =
            shop.run(stdin(&"{\"a\":1,\"b\":2}|\n".repeat(2)), &format!("produce u --encode -K | -Z{more}"));
        assert_eq!(ran.code, 0, "{}", ran.stderr);
        ran.stderr.matches("--key-schema u-key@1").count()
    };
    assert_eq!(warnings(""), 0);
    registry.register("u-key", Format::Avro, &KEY.replace("\"Key\"", "\"Key\",\"doc\":\"d\""), &[]);
    assert_eq!(["", " --key-schema u-key", " --key-schema u-key@1"].map(warnings), [1, 1, 0]);
}

#[test]
fn text_without_a_schema_id_is_refused_if_its_subject_exists() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER), ("u-key", Format::Avro, KEY)]);
    let is_refused = |input: &str, line: &str, field: &str| {
        let ran = shop.run(stdin(&input.repeat(2)), line);
        let overridden = shop.run(stdin(&input.repeat(2)), &format!("{line} --unsafe=missing-schema"));
        assert_eq!(overridden.code, 0, "{}", overridden.stderr);

        let is_refused = ran.code == 6 && ran.stderr.contains(&format!("subject \"u-{field}\" exists"));
        assert!(is_refused || ran.code == 0, "{}", ran.stderr);
        is_refused
    };

    assert!(is_refused("{\"id\":1}\n", "produce u", "value"));
    assert!(is_refused("k:\n", "produce u -K : -Z", "key"));
    assert!(is_refused("{\"id\":1}\n", "produce u -k k --value-schema u-value", "key"));
    assert!(is_refused("{\"topic\":\"u\",\"key\":\"k\",\"value\":\"v\"}\n", "produce - -J", "value"));
    assert!(!is_refused("{\"value\":{\"base64\":\"AAAAAAEC\"}}\n", "produce u -J", "value"));
    assert!(!is_refused("x\n", "produce u --binary", "value"));
    assert!(!is_refused("x\n", "produce copy", "value"));
}

#[test]
fn array_holds_several_records_unless_the_schema_allows_arrays() {
    let list = r#"{"type":"array","minItems":1}"#;
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER), ("copy-value", Format::Json, list)]);
    let input = "[\n  {\"id\": 1},\n  {\n    \"id\": 2\n  }\n]\n";
    shop.write(&format!("{input}{{\n  \"id\": 3\n}}\n"), "produce u --encode -p 0");
    assert_eq!(shop.read("consume u --decode -f %v").stdout, r#"{"id":1}{"id":2}{"id":3}"#);
    shop.write(input, "produce copy --encode");
    assert_eq!(shop.read("consume copy --decode").stdout, "[{\"id\":1},{\"id\":2}]\n");
}

#[test]
fn peek_decodes_at_a_terminal_or_on_request() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER)]);
    shop.store(&[(b"", b"\0\0\0\0\x01\x8e\x01"), (b"", b"\0\0\0\0\x09\x02")]);
    assert_eq!(shop.read("group create g -t u --to earliest").code, 0);
    assert!(shop.at_terminal("group peek g -o wide").stdout.contains(r#"{"id":71}"#));
    let values = |more: &str| {
        let document: serde_json::Value =
            serde_json::from_str(&shop.read(&format!("group peek g -o json{more}")).stdout).unwrap();
        [0, 1].map(|index| document["items"][index]["value"].clone())
    };
    assert_eq!(values("")[0]["base64"], "AAAAAAGOAQ==");
    let [decoded, unknown] = values(" --decode");
    assert_eq!(
        (decoded.as_str(), unknown["error"].as_str()),
        (Some(r#"{"id":71}"#), Some("the schema registry has no schema 9"))
    );
}

#[test]
fn id_is_requested_with_the_subject_of_each_topic_which_selects_its_context() {
    let (shop, registry) = shop(&[("orders", Format::Avro, ORDER)]);
    let requests = ["copy", "u"].map(|topic| format!("GET /schemas/ids/1?subject={topic}-value"));
    for topic in ["copy", "u"] {
        shop.write("{\"id\":1}\n", &format!("produce {topic} --value-schema 1"));
    }
    assert_eq!(registry.requests(), requests);
    assert_eq!(shop.read("consume u copy --decode").stdout, "{\"id\":1}\n".repeat(2));
    let mut of_consume = registry.requests().split_off(2);
    of_consume.sort();
    assert_eq!(of_consume, requests);
}
