//! Tests of unusual values and encodings. The suite `schema_values` compares the usual ones with Google's library.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::{decode, encode, parse};
use crate::{JsonStyle, Message, Schema};

fn schema() -> Schema {
    let imports = ["any", "duration", "field_mask", "struct", "timestamp", "wrappers"]
        .map(|name| format!("import 'google/protobuf/{name}.proto';"));
    parse(&format!(
        "package google.protobuf; import 'confluent/type/decimal.proto'; {} message M {{
           optional Timestamp at = 1; optional Duration took = 2; optional FieldMask mask = 3; optional Value json = 4;
           optional FloatValue level = 5; optional string text = 6; optional Any any = 7; map<string, int32> map = 8;
           optional confluent.type.Decimal sum = 9; repeated confluent.type.Decimal sums = 10;
           oneof choice {{ M inner = 11; int32 number = 12; }} repeated sint32 list = 13; }}",
        imports.concat()
    ))
}

fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    [&[(number << 3) | 2, bytes.len() as u8], bytes].concat()
}

/// Returns the JSON of data without the empty lists and maps.
fn readable(schema: &Schema, data: &[u8]) -> String {
    let json = decode(schema, "M", data, JsonStyle::Readable).unwrap();
    let empty = [r#""map":{}"#, r#""sums":[]"#, r#""list":[]"#];
    empty
        .iter()
        .fold(json, |json, part| json.replace(&format!("{part},"), "").replace(&format!(",{part}"), ""))
}

fn encode_again(schema: &Schema, json: &str) -> Vec<u8> {
    let mut out = Vec::new();
    schema.encode_again(json.as_bytes(), &Message::default(), JsonStyle::Readable, &mut out).expect(json);
    out
}

#[test]
fn odd_values_are_shown_and_written_back_in_both_styles() {
    let any = |name: &str, data: &[u8]| field(7, &[field(1, name.as_bytes()), field(2, data)].concat());
    let entry = |key: &[u8], value: &[u8]| field(1, &[field(1, key), field(2, value)].concat());
    let schema = schema();
    for (data, json) in [
        (field(1, b"\x08\x80\xd0\x95\xff\xbc\x31"), r#""at":{"seconds":1700000000000,"nanos":0}"#),
        (field(1, b"\x08\x01\x18\x01"), r#""at":{"seconds":1,"nanos":0,"@unknown":"GAE="}"#),
        (field(2, b"\x10\x80\x94\xeb\xdc\x03"), r#""took":{"seconds":0,"nanos":1000000000}"#),
        (field(3, &field(1, b"line_1")), r#""mask":{"paths":["line_1"]}"#),
        (
            field(4, b"\x11\0\0\0\0\0\0\xf8\x7f"),
            r#""json":{"@type":"google.protobuf.Value","number_value":"NaN"}"#,
        ),
        (field(4, b""), r#""json":{"@type":"google.protobuf.Value"}"#),
        (
            field(4, &field(5, &entry(b"@type", &field(3, b"google.protobuf.Value")))),
            r#""json":{"@type":"google.protobuf.Struct","fields":{"@type":"google.protobuf.Value"}}"#,
        ),
        (field(5, b"\x0d\0\0\x80\xff"), r#""level":"-Infinity""#),
        (field(5, b"\x0d\0\0\0\x80"), r#""level":-0.0"#),
        (field(5, b"\x0d\xcd\xcc\xcc\x3d"), r#""level":0.1"#),
        (field(6, b"caf\xe9"), r#""text":{"base64":"Y2Fm6Q=="}"#),
        (any("/google.protobuf.M", b"\xff"), r#""any":{"@type":"/google.protobuf.M","@unknown":"/w=="}"#),
        (field(8, b"\x0a\x01\xff\x10\x01"), r#""@unknown":"QgUKAf8QAQ==""#),
        (field(9, b"\x0a\x02\x04\xd2\x10\x0a\x18\x02"), r#""sum":12.34,"sum@precision":10"#),
        (field(9, b"\x0a\x02\x04\xd2\x10\x04\x18\x02"), r#""sum":12.34"#),
        (field(10, b"\x0a\x01\x07"), r#""sums":[{"value":7,"precision":0}]"#),
    ] {
        assert_eq!(readable(&schema, &data), format!("{{{json}}}"));
        for style in [JsonStyle::Readable, JsonStyle::Standard] {
            let json = decode(&schema, "M", &data, style).unwrap();
            assert_eq!(encode(&schema, "M", &json), Ok(data.clone()), "{json}");
        }
    }
}

#[test]
fn any_holds_a_well_known_type_without_its_import() {
    let schema =
        parse("import 'google/protobuf/any.proto'; message M { optional google.protobuf.Any a = 1; }");
    for value in [r#"StringValue","value":"x""#, r#"Struct","value":{"a":[null]}"#] {
        let json = format!(r#"{{"a":{{"@type":"x/google.protobuf.{value}}}}}"#);
        assert_eq!(
            decode(&schema, "M", &encode(&schema, "M", &json).unwrap(), JsonStyle::Readable).unwrap(),
            json
        );
    }
}

#[test]
fn fields_that_occur_again_are_merged_or_replaced() {
    let (schema, text) = (schema(), |text: &str| field(6, text.as_bytes()));
    for (parts, json) in [
        (
            vec![text("a"), field(1, b"\x08\x01"), text("b"), field(1, b"\x10\x01")],
            r#""at":"1970-01-01T00:00:01.000000001Z","text":"b""#,
        ),
        (vec![vec![104, 1], field(13, &[2, 3]), vec![104, 4]], r#""list":[-1,1,-2,2]"#),
        (vec![field(11, &text("a")), vec![96, 1], field(11, &[96, 2])], r#""inner":{"number":2}"#),
        (
            vec![field(8, b"\x0a\x01b\x10\x01"), field(8, b""), field(8, b"\x0a\x01b\x10\x02")],
            r#""map":{"":0,"b":2}"#,
        ),
    ] {
        assert_eq!(readable(&schema, &parts.concat()), format!("{{{json}}}"));
    }
}

#[test]
fn input_is_written_completely_or_refused() {
    let schema = schema();
    assert_eq!(encode(&schema, "M", r#"{"number":1e2}"#).unwrap(), [96, 100]);
    for (json, wanted) in [
        (r#"{"text":"a","text":"b"}"#, "field text: it is set twice"),
        (r#"{"json":{"a":1,"a":2}}"#, "field json.a: it is set twice"),
        (r#"{"number":1.5}"#, "field number: expected a number of type int32"),
        (r#"{"level":1e39}"#, "field level: expected a number of type float"),
        (r#"{"took":"0.0000000001s"}"#, "field took: expected a duration"),
        (r#"{"at":"0000-01-01T00:00:00Z"}"#, "field at: expected a timestamp in the years 1 to 9999"),
        (
            r#"{"any":{"@type":"/google.protobuf.BoolValue","value":true,"other":1}}"#,
            "field any: an Any with",
        ),
        (r#"{"sum":12.34,"sum@precision":3}"#, "field sum: 12.34 has more digits than its precision of 3"),
        (r#"{"sum@precision":3}"#, "field sum: it is required"),
        (r#"{"@unknown":"CAE="}"#, "field @unknown.at: the data has wire type 0"),
    ] {
        let error = encode(&schema, "M", json).unwrap_err();
        assert!(error.starts_with(wanted), "{json}: {error}");
    }
}

#[test]
fn missing_required_field_is_null_and_only_a_copy_may_have_that() {
    let schema = parse("message M { required int32 id = 1; }");
    let json = decode(&schema, "M", &[], JsonStyle::Readable).unwrap();
    assert_eq!((json.as_str(), encode_again(&schema, &json)), (r#"{"id":null}"#, Vec::new()));
    assert_eq!(encode(&schema, "M", &json).unwrap_err(), "field id: it is required");
    assert!(schema.encode_again(b"{}", &Message::default(), JsonStyle::Readable, &mut Vec::new()).is_err());
}

#[test]
fn deepest_values_fit_the_stack_of_a_thread() {
    let schema = schema();
    let nested = |depth| format!(r#"{{"json":{}1.0{}}}"#, r#"{"a":"#.repeat(depth), "}".repeat(depth));
    assert_eq!(readable(&schema, &encode(&schema, "M", &nested(99)).unwrap()), nested(99));
    assert!(encode(&schema, "M", &nested(100)).unwrap_err().ends_with("100 levels deep"));
}

/// Returns well-formed fields with low numbers, so that many fit the schema.
fn fields() -> impl Strategy<Value = Vec<u8>> {
    let number = (1..5_u8, any::<u8>()).prop_map(|(number, value)| vec![number << 3, value & 0x7f]);
    let leaf =
        prop_oneof![number, select(vec![&b"a"[..], b"A_", b"\xff", b""]).prop_map(|text| field(1, text))];
    let tree = leaf.prop_recursive(4, 12, 2, |inner| {
        (1..7_u8, vec(inner, 0..3)).prop_map(|(number, parts)| field(number, &parts.concat()))
    });
    vec((1..15_u8, vec(tree, 0..3)).prop_map(|(number, parts)| field(number, &parts.concat())), 1..3)
        .prop_map(|parts| parts.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, ..ProptestConfig::default() })]

    #[test]
    fn decoded_data_is_written_again_with_the_same_values(records in vec(fields(), 200)) {
        let schema = schema();
        for json in records.iter().filter_map(|data| decode(&schema, "M", data, JsonStyle::Readable).ok()) {
            prop_assert_eq!(decode(&schema, "M", &encode_again(&schema, &json), JsonStyle::Readable), Ok(json));
        }
    }
}
