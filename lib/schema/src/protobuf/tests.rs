//! Tests of Protobuf: texts, message indexes, JSON in both directions, and compatibility.

mod lenient;
mod values;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use prost::Message as _;

use crate::{Format, Frame, Import, JsonStyle, Message, Schema, SchemaError, SchemaId};

const SHOP: &str = r#"syntax = "proto3";
package shop;

import "google/protobuf/any.proto";
import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";
import "confluent/type/decimal.proto";

option java_package = "com.example.\"shop\"";

message Empty {}
message Order {
  reserved 20 to 29;
  reserved "old";

  int64 order_id = 2;
  map<string, Line> lines = 1;
  optional string note = 3 [json_name = "remark", deprecated = true];
  google.protobuf.Timestamp at = 4;
  confluent.type.Decimal total = 5 [(confluent.field_meta) = { params: { key: "precision", value: "9" }, params: { key: "scale", value: "2" } }];
  repeated State states = 6;
  google.protobuf.Any extra = 7;

  oneof payment {
    bytes card = 8;
    float cash = 9;
  }

  message Line {
    uint64 count = 1;
  }
}
enum State {
  NEW = 0;
  CANCELLED = -1;
}

service Orders {
  rpc Watch (Empty) returns (stream Order);
}
"#;

fn parse(text: &str) -> Schema {
    Schema::parse(Format::Protobuf, text, &[]).unwrap()
}

fn proto3(body: &str) -> Schema {
    parse(&format!("syntax = \"proto3\"; {body}"))
}

fn encode(schema: &Schema, message: &str, json: &str) -> Result<Vec<u8>, String> {
    let mut out = Vec::new();
    let result =
        schema.encode(json.as_bytes(), &schema.message(message).unwrap(), JsonStyle::Readable, &mut out);
    result.map(|()| out).map_err(|error| error.to_string())
}

fn decode(schema: &Schema, message: &str, data: &[u8], style: JsonStyle) -> Result<String, String> {
    let mut out = Vec::new();
    let result = schema.decode(data, &schema.message(message).unwrap(), style, &mut out);
    result.map(|()| String::from_utf8(out).unwrap()).map_err(|error| error.to_string())
}

fn indexes(schema: &Schema, message: &str) -> Vec<u8> {
    let mut frame = Vec::new();
    schema.write_frame(SchemaId::Number(1), &schema.message(message).unwrap(), &mut frame).unwrap();
    frame.split_off(5)
}

#[test]
fn text_survives_printing_and_the_serialized_form() {
    let proto2 = "syntax = \"proto2\";\n\nmessage A {\n  required string s = 1 [default = \"a\\n\"];\n  \
        optional double d = 2 [default = -inf];\n  repeated group G = 3 {\n    optional A a = 4;\n  }\n\n  \
        extensions 100 to max;\n}\n\nextend A {\n  optional int32 more = 100;\n}\n";
    let shadowed = "syntax = \"proto3\";\n\nmessage A {}\nmessage B {\n  .A outer = 1;\n  A inner = 2;\n\n  message A {}\n}\n";
    for text in [SHOP, proto2, shadowed] {
        let schema = parse(&format!("\u{feff}// comment\r\n{}", text.replace('\n', "\r\n")));
        assert_eq!(schema.text(), text);
        assert_eq!(parse(&schema.serialized().unwrap()).text(), text);
        assert_eq!(parse(&schema.normalized_text()).normalized_text(), schema.normalized_text());
    }
}

#[test]
fn option_with_a_group_is_printed_so_that_it_compiles() {
    let schema = parse(
        "import 'google/protobuf/descriptor.proto'; message O { optional group Inner = 1 { optional int32 n = 2; } }
         extend google.protobuf.FileOptions { optional O o = 5000; } option (o).inner.n = 7;",
    );
    assert!(parse(&schema.text()).text().contains("option (o) = { Inner: { n: 7 } };"));
}

#[test]
fn normalizing_orders_fields_but_not_messages() {
    let normalized = |body| proto3(body).normalized_text();
    assert_eq!(
        normalized("message A { int32 b = 2; int32 a = 1; }"),
        normalized("message A { int32 a = 1; int32 b = 2; }")
    );
    assert_ne!(normalized("message A {} message B {}"), normalized("message B {} message A {}"));
}

#[test]
fn errors_have_a_position_or_the_missing_import() {
    let error = |text: &str| Schema::parse(Format::Protobuf, text, &[]).unwrap_err();
    assert_eq!(error("import \"a/b.proto\";"), SchemaError::MissingImport("a/b.proto".into()));
    assert_eq!(
        error("message A {\n  optional B b = 1; }").to_string(),
        "line 2, column 12: name 'B' is not defined"
    );
    assert!(error("edition = \"1999\";").to_string().contains("edition \"1999\" is not supported"));
    assert_eq!(
        error("option (x) = [\n1]; message A { optional B b = 1; }").to_string(),
        "line 2, column 26: name 'B' is not defined"
    );
    let deep = format!("option (a) = {}{};", "{ a ".repeat(50_000), "}".repeat(50_000));
    assert!(parse(&deep).text().contains("option (a) = { a { a {"));
    let cycle = [Import { name: "a.proto".into(), text: "import \"a.proto\";".into() }];
    assert!(
        Schema::parse(Format::Protobuf, &cycle[0].text, &cycle).unwrap_err().to_string().contains("cycle")
    );
}

#[test]
fn indexes_count_a_map_entry_only_if_the_descriptor_was_registered() {
    let schema = parse(SHOP);
    assert_eq!(
        ["Empty", "Order", "Line"].map(|name| indexes(&schema, name)),
        [&[0][..], &[2, 2], &[4, 2, 0]]
    );

    // `protoc` puts the entry where the map is declared, and Python's serializer registers and counts that order.
    let bytes = BASE64_STANDARD.decode(schema.serialized().unwrap()).unwrap();
    let mut file = prost_reflect::prost_types::FileDescriptorProto::decode(bytes.as_slice()).unwrap();
    file.message_type[1].nested_type.reverse();
    let stored = parse(&parse(&BASE64_STANDARD.encode(file.encode_to_vec())).text());
    assert_eq!(indexes(&stored, "Line"), [4, 2, 2]);
    // JavaScript's serializer registers the same order, but does not count the entry.
    for data in [[0, 0, 0, 0, 1, 4, 2, 2], [0, 0, 0, 0, 1, 4, 2, 0]] {
        let frame = Frame::read(&data, None).unwrap();
        let found = stored.decode_frame(&frame, &Message::default(), JsonStyle::Readable, &mut Vec::new());
        assert_eq!(found.unwrap(), stored.message("Line").unwrap());
    }
    let data = encode(&stored, "Order", r#"{"lines": {"a": {}}}"#).unwrap();
    assert!(
        decode(&stored, "Order", &data, JsonStyle::Readable)
            .unwrap()
            .contains(r#""lines":{"a":{"count":0}}"#)
    );
}

#[test]
fn data_decides_between_two_ways_to_count_map_entries() {
    let schema = proto3(
        "message M { repeated TagsEntry tags = 1;
         message TagsEntry { option map_entry = true; string key = 1; string value = 2; }
         message A { int32 a = 1; } message B { int32 b = 2; } }",
    );
    for (tag, wanted) in [(8, "M.A"), (16, "M.B")] {
        let data = [0, 0, 0, 0, 1, 4, 0, 2, tag, 5];
        let frame = Frame::read(&data, None).unwrap();
        let found = schema.decode_frame(&frame, &Message::default(), JsonStyle::Readable, &mut Vec::new());
        assert_eq!(found.unwrap().name(), Some(wanted));
    }
}

#[test]
fn frames_are_read_with_any_form_of_indexes() {
    let schema = proto3("message A { int32 a = 1; } message B { int32 b = 1; }");
    let read = |indexes: &[u8], chosen: &Message| {
        let (data, mut out) = ([&[0, 0, 0, 0, 1], indexes, &[8, 5]].concat(), Vec::new());
        let result =
            schema.decode_frame(&Frame::read(&data, None).unwrap(), chosen, JsonStyle::Readable, &mut out);
        result.ok().map(|_| String::from_utf8(out).unwrap())
    };
    for indexes in [&[0][..], &[2, 0], &[]] {
        assert_eq!(read(indexes, &Message::default()).unwrap(), r#"{"a":5}"#);
    }
    assert_eq!(read(&[2, 2], &Message::default()).unwrap(), r#"{"b":5}"#);
    assert_eq!(read(&[2, 4], &Message::default()), None);
    assert_eq!(read(&[2, 4], &schema.message("B").unwrap()).unwrap(), r#"{"b":5}"#);
}

#[test]
fn frame_of_apicurio_names_the_message() {
    let schema = proto3(
        "package p; message A { int32 a = 1; message Order { int32 o = 1; } } message Bb { int32 b = 1; }",
    );
    let read = |prefix: &[u8], chosen: &Message| {
        let (data, mut out) = ([&[0, 0, 0, 0, 1], prefix, &[8, 5]].concat(), Vec::new());
        let result =
            schema.decode_frame(&Frame::read(&data, None).unwrap(), chosen, JsonStyle::Readable, &mut out);
        result.map_or_else(|error| error.to_string(), |_| String::from_utf8(out).unwrap())
    };
    for (prefix, wanted) in [
        (&b"\x03\n\x01A"[..], r#"{"a":5}"#),
        (b"\x04\n\x02Bb", r#"{"b":5}"#),
        (b"\x06\n\x04p.Bb", r#"{"b":5}"#),
        (b"\x07\n\x05Order", r#"{"o":5}"#),
        (b"\x02\x02\x04\n\x02Bb", r#"{"b":5}"#),
        (
            b"\x08\n\x06Refund",
            "the data starts with the name \"Refund\" as Apicurio writes it, but the schema has no such message",
        ),
    ] {
        assert_eq!(read(prefix, &Message::default()), wanted);
    }
    assert_eq!(read(b"\x08\n\x06Refund", &schema.message("Bb").unwrap()), r#"{"b":5}"#);
}

#[test]
fn json_survives_encoding_in_both_styles() {
    let schema = parse(SHOP);
    let readable = concat!(
        r#"{"lines":{"a":{"count":18446744073709551615},"b":{"count":0,"@unknown":"EAE="}},"order_id":-9007199254740993,"#,
        r#""note":"","at":"2024-02-29T12:00:00.000000001Z","total":-12.50,"states":["CANCELLED",7],"#,
        r#""extra":{"@type":"x/other.Thing","@unknown":"CAE="},"cash":"-Infinity"}"#
    );
    let data = encode(&schema, "Order", readable).unwrap();
    assert_eq!(decode(&schema, "Order", &data, JsonStyle::Readable).unwrap(), readable);

    let standard = decode(&schema, "Order", &data, JsonStyle::Standard).unwrap();
    assert!(standard.contains(r#""orderId":"-9007199254740993","remark":"""#), "{standard}");
    assert!(standard.contains(r#""total":{"value":"+x4=","precision":4,"scale":2}"#), "{standard}");
    let again = decode(&schema, "Order", &encode(&schema, "Order", &standard).unwrap(), JsonStyle::Readable);
    assert_eq!(again.unwrap(), readable);
}

#[test]
fn encoding_errors_name_the_field() {
    let schema = parse(SHOP);
    for (json, wanted) in [
        (
            r#"{"lines":{"a":{"count":-1}}}"#,
            "field lines.a.count: expected a number of type uint64, found -1",
        ),
        (r#"{"states":["NEW","PAID"]}"#, r#"field states[1]: expected one of CANCELLED, NEW, found "PAID""#),
        (r#"{"orderid":1}"#, "field orderid: shop.Order has no such field; did you mean order_id?"),
        (r#"{"card":"","cash":1}"#, "field cash: only one field of payment can be set, and card is set"),
        (r#"{"cash":1e99}"#, "field cash: expected a number of type float, found 1e99"),
        ("[]", "expected an object for shop.Order, found []"),
    ] {
        assert_eq!(encode(&schema, "Order", json).unwrap_err(), wanted);
    }
    let required = parse("message A { required int32 id = 1; }");
    assert_eq!(encode(&required, "A", "{}").unwrap_err(), "field id: it is required");
}

#[test]
fn deeply_nested_any_is_an_error() {
    let mut data = Vec::new();
    for _ in 0..2000 {
        let any = prost_reflect::prost_types::Any { type_url: "x/shop.Order".into(), value: data };
        data = Vec::new();
        prost::encoding::message::encode(7, &any, &mut data);
    }
    assert!(
        decode(&parse(SHOP), "Order", &data, JsonStyle::Readable).unwrap_err().ends_with("100 levels deep")
    );
}

#[test]
fn compatibility_follows_the_encoding() {
    let reads = |reader: &Schema, writer: &Schema| reader.incompatibilities_with_writer(writer).is_empty();
    // Old fields, new fields, and the verdicts: new reads old, old reads new.
    for (old, new, verdicts) in [
        ("int32 a = 1;", "bool renamed = 1; string b = 2;", (true, true)),
        ("int32 a = 1;", "enum E { X = 0; } repeated E a = 1;", (true, false)),
        ("optional int32 a = 1;", "repeated int32 a = 1;", (false, false)),
        ("optional string a = 1;", "repeated bytes a = 1;", (true, true)),
        ("int64 a = 1;", "sint64 a = 1;", (false, false)),
        ("float a = 1;", "double a = 1;", (false, false)),
        ("map<int32, M> a = 1;", "map<int64, M> renamed = 1;", (true, true)),
        ("map<int32, M> a = 1;", "map<int32, bytes> a = 1;", (false, false)),
        ("", "message Inner {}", (true, false)),
        ("int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", (false, true)),
        ("int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", (true, true)),
        ("oneof o { int32 a = 1; }", "oneof o { int32 a = 1; int32 b = 2; }", (true, false)),
        ("oneof o { int32 a = 1; }", "oneof renamed { int32 a = 1; int32 b = 2; }", (true, false)),
    ] {
        let [old, new] = [old, new].map(|fields| proto3(&format!("message M {{ {fields} }}")));
        assert_eq!((reads(&new, &old), reads(&old, &new)), verdicts, "{}{}", old.text(), new.text());
    }
    let in_package = |package| proto3(&format!("package {package}; message M {{ M next = 1; }}"));
    assert!(reads(&in_package("v1"), &in_package("v2")));
    let (without, with) = (parse("message M {}"), parse("message M { required int32 a = 1; }"));
    assert!(!reads(&without, &with) && !reads(&with, &without));
    let [optional, required, group] =
        ["optional G g = 1; message G {}", "required G g = 1; message G {}", "optional group G = 1 {}"]
            .map(|field| parse(&format!("message M {{ {field} }}")));
    assert!(reads(&optional, &required) && !reads(&required, &optional));
    assert!(!reads(&optional, &group) && !reads(&group, &optional) && reads(&group, &group));
}

#[test]
fn change_in_an_import_is_found() {
    let order = |kind: &str| {
        let text = format!("package m; message Money {{ optional {kind} cents = 1; }}");
        let order = "import \"money.proto\"; message Order { optional m.Money price = 1; }";
        Schema::parse(Format::Protobuf, order, &[Import { name: "money.proto".into(), text }]).unwrap()
    };
    assert_eq!(order("int64").direct_imports(), ["money.proto"]);
    let found = order("string").incompatibilities_with_writer(&order("int64"));
    assert_eq!(
        found[0].to_string(),
        "m.Money.cents: field 1 is int64 for the writer, but string for the reader"
    );
}

#[test]
fn descriptor_that_ends_inside_a_field_is_invalid() {
    let error = Schema::parse(Format::Protobuf, "sYne", &[]).unwrap_err();
    assert!(matches!(error, SchemaError::Invalid(_)), "{error}");
}
