//! Tests of edits without a schema. The suite `edits` judges those with one.

use bytes::Bytes;
use kr_client::Header;
use kr_text::escape::is_unsafe;
use kr_wire::ids::PartitionId;
use proptest::prelude::*;

use super::*;

fn draft(record: NewRecord) -> Draft {
    draft_beside(record, &[])
}

fn draft_beside(record: NewRecord, newest: &[ConsumedRecord]) -> Draft {
    let schemas = RecordSchemas { registry: Ok(None), format: Default::default() };
    tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap()
        .block_on(Draft::from_record(record, &schemas, newest))
        .unwrap()
}

fn with_value(value: &str) -> Draft {
    draft(NewRecord {
        partition: Some(PartitionId(3)),
        value: Some(value.to_owned().into()),
        ..NewRecord::default()
    })
}

fn edited(value: &str, old: &str, new: &str) -> Bytes {
    let draft = with_value(value);
    draft.finish(["", "", &draft.text(DraftPart::Value).replace(old, new)]).unwrap().record.value.unwrap()
}

#[test]
fn edit_of_json_keeps_the_layout_and_spelling_of_the_rest() {
    let stored =
        " {\"name\" : \"Zo\\u00eb\\/\", \"id\": 12345678901234567890.10,\r\n\t\"id\": 1E3, \"total\": -5}\n";
    assert_eq!(edited(stored, "-5", "5"), stored.replace("-5", "5"));
    assert_eq!(edited(stored, "-5", "-5,\n\"paid\":true"), stored.replace("-5", "-5, \"paid\": true"));
    assert_eq!(edited(stored, "  ", "\t"), stored);
}

#[test]
fn json_must_stay_valid_but_text_only_gets_a_warning() {
    let (part, error) = with_value("{}").finish(["", "", "{\n,"]).unwrap_err();
    assert!(part == DraftPart::Value && error.contains("line 2"), "{error}");
    let warnings = |text| with_value("{").finish(["", "", text]).unwrap().warnings.len();
    assert_eq!(["{,", "{}", "[INFO] done"].map(warnings), [1, 0, 0]);
}

#[test]
fn emptied_value_is_a_tombstone_and_a_new_key_selects_its_partition() {
    let record = |value, key| with_value(value).finish([key, "", ""]).unwrap().record;
    assert_eq!([record("a", "").value, record("", "").value], [None, Some(Bytes::new())]);
    assert_eq!([record("a", "").partition, record("a", "k").partition], [Some(PartitionId(3)), None]);
}

fn neighbour(value: &[u8]) -> ConsumedRecord {
    ConsumedRecord {
        topic: "t".into(),
        partition: PartitionId(0),
        offset: kr_wire::ids::Offset::ZERO,
        timestamp_ms: None,
        batch: Default::default(),
        key: None,
        value: Some(Bytes::copy_from_slice(value)),
        headers: Vec::new(),
    }
}

#[test]
fn changed_bytes_with_a_schema_id_get_a_warning_without_a_registry() {
    let draft = with_value("\0\0\0\0\x07\x08Oslo");
    let text = draft.text(DraftPart::Value);
    let warnings = |key, value| draft.finish([key, "", value]).unwrap().warnings.concat();

    let changed = text.replace("Oslo", "Osloo");
    let warning = warnings("", &changed);
    assert!(warning.contains("schema 7") && warning.contains("--schema-registry-url"), "{warning}");
    assert_eq!([warnings("key", &text), warnings("key", "")], ["", ""]);
}

#[test]
fn text_gets_a_warning_only_beside_records_with_schema_ids() {
    let is_warned = |values: &[&[u8]]| {
        let newest: Vec<_> = values.iter().map(|value| neighbour(value)).collect();
        !draft_beside(NewRecord::default(), &newest).finish(["", "", "text"]).unwrap().warnings.is_empty()
    };
    let framed: &[u8] = b"\0\0\0\0\x07\x08Oslo";

    assert!(is_warned(&[framed]));
    assert!(is_warned(&[b"stray", framed]));
    assert!(is_warned(&[b"\0\0\0\0\x07\x04Os", framed]), "this has the size of a long");

    assert!(!is_warned(&[]));
    assert!(!is_warned(&[b"a", b"b", framed]));
    for number in [7_i64, 20_000_000, 1_800_000_000_000] {
        assert!(!is_warned(&[&number.to_be_bytes()]), "{number}");
    }
    assert!(!is_warned(&[&7_i32.to_be_bytes()]));
    assert!(!is_warned(&[b"\0h\0e\0l\0l\0o"]), "UTF-16");
}

#[test]
fn digits_get_a_warning_only_beside_binary_numbers() {
    let warnings = |value: &[u8]| {
        draft_beside(NewRecord::default(), &[neighbour(value)])
            .finish(["", "", "42"])
            .unwrap()
            .warnings
            .concat()
    };
    assert!(warnings(&7_i64.to_be_bytes()).contains("--value-type"));
    assert_eq!(warnings(b"12345678"), "");
}

fn bytes() -> impl Strategy<Value = Bytes> {
    let tricky = r"(\\|x41|null|=| |\n|\r|\x1b|\u{9b}|\u{202e}|ü){0,8}";
    prop_oneof![any::<Vec<u8>>(), tricky.prop_map(Vec::from)].prop_map(Bytes::from)
}

proptest! {
    #[test]
    fn any_bytes_are_safe_text_and_survive_an_edit_beside_them(
        key in prop::option::of(bytes()),
        value in bytes(),
        headers in prop::collection::vec((bytes(), prop::option::of(bytes())), 0..3),
    ) {
        let headers = headers.into_iter().map(|(key, value)| Header { key, value }).collect();
        let record = NewRecord { key, value: Some([b"a", &value[..]].concat().into()), headers, ..NewRecord::default() };
        let draft = draft(record.clone());
        let [key, headers, text] = DraftPart::ALL.map(|part| draft.text(part));
        prop_assert!(![&*key, &headers, &text].concat().replace('\n', "").contains(is_unsafe));

        let edited = draft.finish([&key, &headers, &text.replacen('a', "b", 1)]).unwrap().record;
        prop_assert_eq!(edited, NewRecord { value: Some([b"b", &value[..]].concat().into()), ..record });
    }

    #[test]
    fn any_edit_of_json_has_the_meaning_of_its_text(
        values in prop::array::uniform2(prop::collection::vec(prop::collection::btree_map("[ab]", 0..3, 0..3), 0..5))
    ) {
        let [old, new] = values.map(|value| serde_json::json!(value));
        let merged = json_edit::apply(&format!("{old:#}"), &new.to_string());
        prop_assert_eq!(serde_json::from_str::<serde_json::Value>(&merged).unwrap(), new);
    }
}
