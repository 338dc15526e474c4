//! Tests of reading and writing records with schemas.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kr_registry_server::MemoryRegistry;
use kr_schema::Format;

use super::{cluster, stdin};
use crate::{FakeCluster, Ran, Setting, kr_with};

pub const ORDER: &str = r#"{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}"#;

const BASKET: &str = r#"{"type":"record","name":"Basket","fields":[{"name":"id","type":"long"},
    {"name":"prices","type":{"type":"array","items":{"type":"bytes","logicalType":"decimal","precision":30,"scale":2}}}]}"#;

const PROTO: &str =
    r#"syntax = "proto3"; package shop; message First { int32 a = 1; } message Second { string b = 1; }"#;

/// Cluster with the empty topics `u` and `copy`, and the URL of its registry.
pub struct Shop {
    pub cluster: FakeCluster,
    pub url: Option<String>,
}

impl Shop {
    pub fn with(url: Option<String>) -> Self {
        let cluster = cluster();
        cluster.state().add_topic("copy", 2);
        Self { cluster, url }
    }

    /// Runs a command whose arguments are separated by blanks.
    pub fn run(&self, mut setting: Setting, line: &str) -> Ran {
        setting.environment.extend(self.url.clone().map(|url| ("KR_SCHEMA_REGISTRY_URL".to_owned(), url)));
        kr_with(&self.cluster, setting, &line.split(' ').collect::<Vec<_>>())
    }

    pub fn read(&self, line: &str) -> Ran {
        self.run(Setting::clean(), line)
    }

    pub fn at_terminal(&self, line: &str) -> Ran {
        self.run(Setting { is_terminal: true, ..Setting::clean() }, line)
    }

    pub fn write(&self, input: &str, line: &str) {
        let ran = self.run(stdin(input), line);
        assert_eq!(ran.code, 0, "{line}: {}", ran.stderr);
    }

    /// Writes keys and values to `u` as they are.
    pub fn store(&self, records: &[(&[u8], &[u8])]) {
        let line = |(key, value): &(&[u8], &[u8])| {
            let [key, value] =
                [key, value].map(|bytes| serde_json::json!({ "base64": STANDARD.encode(bytes) }));
            format!("{{\"key\":{key},\"value\":{value}}}\n")
        };
        self.write(&records.iter().map(line).collect::<String>(), "produce u -J -p 0 --binary");
    }
}

/// Returns a cluster whose registry has these subjects, with ids from 1.
pub fn shop(subjects: &[(&str, Format, &str)]) -> (Shop, MemoryRegistry) {
    let registry = MemoryRegistry::start();
    for (subject, format, text) in subjects {
        registry.register(subject, *format, text, &[]);
    }
    (Shop::with(Some(registry.url())), registry)
}

#[test]
fn records_are_decoded_at_a_terminal_or_on_request_with_one_request_per_schema() {
    let (shop, registry) = shop(&[("u-value", Format::Avro, ORDER)]);
    shop.store(&[(b"", b"\0\0\0\0\x01\x02"), (b"", b"\0\0\0\0\x01\x04")]);
    let of_produce = registry.requests().len();
    assert_eq!(shop.read("consume u").stdout, "\0\0\0\0\x01\x02\n\0\0\0\0\x01\x04\n");
    assert!(shop.at_terminal("consume u --raw").stdout.starts_with("\\x00\\x00"));
    assert_eq!(shop.at_terminal("consume u -f %v{hex}/%V,").stdout, "000000000102/6,000000000104/6,");
    let lookups = || registry.requests().len() - of_produce;
    assert_eq!(lookups(), 0);
    let expected = "{\"id\":1}\n{\"id\":2}\n";
    assert_eq!(shop.read("consume u --decode").page(), format!("[exit 0]\n{expected}"));
    assert_eq!(lookups(), 1);
    assert_eq!(shop.at_terminal("consume u").stdout, expected);
    assert_eq!(shop.read("consume u --decode --tail 1 --where value.id<2 -f %V:%v").stdout, "8:{\"id\":1}");
    assert_eq!(shop.read("consume u --where value.id<2").page(), "[exit 0]\n\0\0\0\0\x01\x02\n");
    assert_eq!(shop.read("consume u --where value.id!=1 -f %o").stdout, "1");
    assert_eq!(shop.read("consume u --raw --where value.id<2").stdout, "");
}

#[test]
fn field_of_a_key_is_decoded_also_in_a_pipe() {
    let (shop, _registry) = shop(&[("u-key", Format::Avro, ORDER)]);
    shop.store(&[(b"\0\0\0\0\x01\x80\x10", b"{}"), (b"\0\0\0\0\x01\x80\x80\x10", b"{}")]);
    assert_eq!(shop.read("consume u --where key.id==1024").page(), "[exit 0]\n{}\n");
    assert_eq!(shop.read("consume u --decode --where key.id==1024").stdout, "{}\n");
    assert!(!shop.read("consume u --where value.id==1").stderr.contains("--decode"));

    let without_registry = Shop { url: None, ..shop };
    assert!(
        without_registry
            .read("consume u --where key.id==1024")
            .stderr
            .contains("keys start with a schema id")
    );
}

#[test]
fn filter_compares_decoded_longs_and_decimals_exactly() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, BASKET)]);
    let lines = [
        "{\"id\":9007199254740992,\"prices\":[12345678901234567890.10]}\n",
        "{\"id\":9007199254740993,\"prices\":[12345678901234567890.11]}\n",
    ];
    shop.write(&lines.concat(), "produce u --encode -p 0");
    assert_eq!(shop.read("consume u --decode --where value.id==9007199254740993").stdout, lines[1]);
    assert_eq!(
        shop.read("consume u --decode --where value.prices[0]==12345678901234567890.1").stdout,
        lines[0]
    );
}

#[test]
fn undecodable_records_are_printed_with_the_reason_also_with_a_filter() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER)]);
    let glue = [&[3, 0][..], &[0xab; 17]].concat();
    let values: [&[u8]; 6] = [
        b"\0\0\0\0\x09\x02",
        b"\0\0\0\0\x01\xff",
        b"\0\0\0\0\0\0\0\0\x01\x02",
        &glue,
        b"\0\0\0\0\x01\x02",
        b"\0\0\0\0\x01\x04",
    ];
    shop.store(&values.map(|value| (&b""[..], value)));
    let ran = shop.read("consume u --decode --where value.id==2");
    let lines: Vec<&str> = ran.stdout.lines().collect();
    assert_eq!((ran.code, lines.len(), lines[4]), (1, 5, "{\"id\":2}"), "{}", ran.page());
    assert!(lines[0].starts_with(r#"{"base64":"AAAAAAkC","error":""#), "{}", lines[0]);
    for (line, reason) in lines[1..].iter().zip(["does not match schema 1: field id", "Apicurio", "AWS Glue"])
    {
        assert!(line.contains(reason), "{line}");
    }
    assert!(ran.stderr.starts_with("error: cannot decode 4 records, first the value at offset 0 of u-0: "));
}

#[test]
fn numeric_keys_are_not_errors_and_cause_few_requests() {
    let (shop, registry) = shop(&[("u-value", Format::Avro, ORDER)]);
    let keys: Vec<[u8; 8]> = (0..300_i64).map(|number| (number << 24).to_be_bytes()).collect();
    shop.store(&keys.iter().map(|key| (&key[..], &b"\0\0\0\0\x01\x02"[..])).collect::<Vec<_>>());
    let ran = shop.read("consume u --decode -J");
    assert_eq!(
        (ran.code, ran.stderr.as_str(), ran.stdout.matches(r#"{"id":1},"schema""#).count()),
        (0, "", 300)
    );
    assert!(registry.requests().len() < 110, "{}", registry.requests().len());
}

#[test]
fn json_lines_of_a_topic_with_several_schemas_are_copied_unchanged() {
    let (shop, _registry) = shop(&[
        ("u-value", Format::Avro, ORDER),
        ("u-key", Format::Avro, r#""string""#),
        ("messages", Format::Protobuf, PROTO),
        ("documents", Format::Json, r#"{"type":"object"}"#),
    ]);
    shop.write("a:{\"id\":1}\nb:\n", "produce u -p 0 -K : -Z --encode");
    shop.write("{\"b\":\"x\"}", "produce u -p 0 --value-schema messages --value-message Second");
    shop.write(
        "{\"b\":\"y\"}",
        "produce u -p 0 --value-schema messages@1 --value-message Second --schema-id-in header",
    );
    shop.write("{\"c\":1.50}", "produce u -p 0 --value-schema 4");
    shop.store(&[(b"plain", b"text"), (b"", b"\0\0\0\0\x09\xff")]);
    let values = shop.read("consume u --decode -Z -n 6 -f %k=%v;").stdout;
    assert_eq!(values, r#""a"={"id":1};"b"=NULL;NULL={"b":"x"};NULL={"b":"y"};NULL={"c":1.50};plain=text;"#);
    let lines = shop.read("consume u --decode -J").stdout;
    assert!(
        lines.contains(r#""value":{"json":{"b":"x"},"schema":{"id":3,"message":"shop.Second"}}"#),
        "{lines}"
    );
    shop.write(&lines, "produce copy -J");
    let stored =
        |topic| shop.read(&format!("consume {topic} -Z -f %k{{hex}}/%v{{hex}}/%h{{%k=%v{{hex}}}};")).stdout;
    assert_eq!(stored("copy"), stored("u"));
}

#[test]
fn number_that_the_schema_refuses_is_text_only_if_the_schema_has_nothing_else() {
    let (shop, _registry) = shop(&[
        ("percent", Format::Json, r#"{"maximum":100}"#),
        ("either", Format::Avro, r#"["long","string"]"#),
        ("optional", Format::Avro, r#"["null","string"]"#),
        ("text", Format::Json, r#"{"type":"string"}"#),
    ]);
    for (input, subject) in [("250", "percent"), ("1.5", "either"), ("true", "either"), ("7", "text")] {
        let ran = shop.run(stdin(input), &format!("produce u -p 0 --value-schema {subject}"));
        assert!(ran.code == 1 && ran.stderr.contains("invalid value"), "{input}: {}", ran.page());
    }
    shop.write("7:1.5", "produce u -p 0 -K : --key-schema text --value-schema optional");
    shop.write("true:007", "produce u -p 0 -K : --key-schema optional --value-schema either");
    assert_eq!(shop.read("consume u --decode -f %k=%v;").stdout, r#""7"="1.5";"true"="007";"#);
}

#[test]
fn record_of_another_version_is_read_with_that_version_or_reported() {
    let transfer = |first: &str, second: &str| {
        let fields = [first, second].map(|name| serde_json::json!({"name": name, "type": "string"}));
        serde_json::json!({"type": "record", "name": "Transfer", "fields": fields}).to_string()
    };
    let (old, new) = (transfer("from", "to"), transfer("to", "from"));
    let (shop, _registry) = shop(&[("u-value", Format::Avro, &old), ("u-value", Format::Avro, &new)]);
    shop.store(&[(b"", b"\0\0\0\0\x01\x06ann\x06bob")]);
    let directory = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).unwrap();
        directory.path().join(name).display().to_string()
    };
    for name in ["u-value", "u-value@1", &file("old.avsc", &old)] {
        let ran = shop.read(&format!("consume u --value-schema {name}"));
        assert_eq!(ran.page(), "[exit 0]\n{\"from\":\"ann\",\"to\":\"bob\"}\n");
    }
    for name in ["u-value@2", "2", &file("new.avsc", &new)] {
        let ran = shop.read(&format!("consume u --value-schema {name}"));
        assert!(
            ran.code == 0 && ran.stderr.starts_with("warning: values with schema id 1 "),
            "{}",
            ran.page()
        );
    }
}

#[test]
fn copy_keeps_a_value_that_would_be_refused_as_new_input() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, r#"{"type":"string","logicalType":"uuid"}"#)]);
    shop.store(&[(b"", b"\0\0\0\0\x01\x02x")]);
    shop.write(&shop.read("consume u --decode -J").stdout, "produce copy -J");
    assert_eq!(shop.read("consume copy -f %v{hex}").stdout, "00000000010278");
    assert_eq!(shop.run(stdin("\"x\""), "produce u --encode").code, 1);
}

#[test]
fn encode_replaces_only_the_ids_that_the_subject_of_the_topic_lacks() {
    let newer = ORDER.replace("]}", r#",{"name":"n","type":"int","default":3}]}"#);
    let (shop, _registry) = shop(&[
        ("u-value", Format::Avro, ORDER),
        ("u-value", Format::Avro, &newer),
        ("other", Format::Json, "{}"),
    ]);
    let line = |id| format!("{{\"value\":{{\"json\":{{\"id\":1}},\"schema\":{{\"id\":{id}}}}}}}\n");
    shop.write(&[1, 3, 99].map(line).concat(), "produce u -p 0 -J --encode");
    assert_eq!(shop.read("consume u -f %v{hex},").stdout, "000000000102,00000000020206,00000000020206,");
    shop.write(&line(1), "produce copy -J --encode");
    shop.store(&[(b"", b"text")]);
    assert_eq!(
        shop.read("consume u --decode").stderr,
        "warning: 1 value without a schema id could not be decoded\n"
    );
}

#[test]
fn key_with_a_schema_is_found_by_its_text_in_any_partition() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, ORDER), ("u-key", Format::Avro, r#""string""#)]);
    for partition in 0..2 {
        shop.write("a:{\"id\":1}\n7:{\"id\":2}\n", &format!("produce u -p {partition} -K : --encode"));
    }
    assert_eq!(shop.read("consume u --decode --key 7 -f %v").stdout, r#"{"id":2}{"id":2}"#);
}

#[test]
fn encoding_error_names_the_line_and_the_field() {
    let (shop, _registry) = shop(&[("u-value", Format::Avro, BASKET)]);
    let input = "{\"id\":1,\"prices\":[]}\r\n\r\n{\"id\":2,\"prices\":[1,true]}\r\n";
    let ran = shop.run(stdin(input), "produce u --encode");
    assert_eq!(ran.code, 1);
    let error = "1 record written, 1 failed\nerror: cannot produce line 3: invalid value: field prices[1]: ";
    assert!(ran.stderr.starts_with(error), "{}", ran.stderr);
    let ran = shop.run(stdin("k:"), "produce u --encode -K :");
    assert!(ran.code == 1 && ran.stderr.contains("hint: -Z writes"), "{}", ran.page());
    let ran = shop.run(stdin("{}"), "produce copy --encode");
    assert!(ran.code == 1 && ran.stderr.contains("copy-value"), "{}", ran.page());
}

#[test]
fn local_schema_gets_its_id_from_the_registry_and_works_without_one() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("order.avsc").display().to_string();
    std::fs::write(&file, format!("\u{feff}{ORDER}\r\n")).unwrap();
    let (mut shop, _registry) = shop(&[("u-value", Format::Avro, ORDER)]);
    shop.write("{\"id\":1}", &format!("produce u -p 0 --value-schema {file}"));
    let ran = shop.run(stdin("{\"id\":1}"), &format!("produce copy --value-schema {file}"));
    assert!(
        ran.code == 1 && ran.stderr.contains("not registered in subject \"copy-value\""),
        "{}",
        ran.page()
    );
    shop.url = None;
    shop.write("{\"id\":2}", &format!("produce u -p 0 --value-schema {file}"));
    assert_eq!(shop.read(&format!("consume u --value-schema {file} -f %v")).stdout, r#"{"id":1}{"id":2}"#);
    let lines = shop.read(&format!("consume u --value-schema {file} -J")).stdout;
    shop.write(&lines, &format!("produce copy -J --value-schema {file}"));
    assert_eq!(shop.read("consume copy -f %v{hex},").stdout, "000000000102,04,");
    assert_eq!(shop.read("consume u --decode").code, 2);
    assert_eq!(
        shop.run(stdin(&lines), "produce copy -J").code,
        1,
        "JSON is never written in place of encoded data"
    );
}
