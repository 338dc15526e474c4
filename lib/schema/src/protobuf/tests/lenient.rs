//! Tests of the texts that the compiler does not accept as they are: options that stay text, and editions.

use super::{decode, encode, parse, proto3};
use crate::{Format, Import, JsonStyle, Schema};

#[test]
fn options_that_the_compiler_refuses_stay_text() {
    let text = r#"syntax = "proto3";

option java_package = "a";
option (team) = -inf;

message M {
  option (owners) = ["a;", "b"];

  repeated int32 size = 1 [packed = false, (confluent.field_meta) = { params: [{ key: "connect.type", value: "int16" }] }];
  map<string, E> kinds = 2 [json_name = "K", (a.b).c = 1.5e-3];

  message Inner {}
}
enum E {
  option allow_alias = true;

  X = 0 [(label) = "x" "y"];
  Y = 0;
}

service S {
  rpc Get (M) returns (M) {
    option (http) = {};
  }
}
"#;
    let schema = parse(&text.replace("{ key", "{ // ] }\r\n key").replace(" = [", "=[ "));
    assert_eq!(schema.text(), text);
    assert_eq!(parse(&schema.serialized().unwrap()).text(), text);
    assert_eq!(encode(&schema, "M", r#"{"size":[1,2],"K":{}}"#).unwrap(), [8, 1, 8, 2]);
}

#[test]
fn any_option_without_an_effect_on_data_is_accepted_also_in_an_import() {
    for option in [
        "java_package = 5",
        "unheard_of = true",
        "(a).(b) = { c < d: 1 > }",
        "deprecated = true; option deprecated = false",
    ] {
        let import = [Import { name: "a.proto".into(), text: format!("option {option};") }];
        Schema::parse(Format::Protobuf, "import 'a.proto';", &import).unwrap();
        assert!(proto3(&format!("option {option};")).text().contains(&option[..8]), "{option}");
    }
    for invalid in [
        "option (a) = 1 message M {};",
        "option (a) = ;",
        "option (a) = {",
        "message M { repeated int32 a = 1 [packed = 7]; }",
    ] {
        assert!(Schema::parse(Format::Protobuf, invalid, &[]).is_err(), "{invalid}");
    }
}

#[test]
fn schema_of_debezium_may_have_similar_names_and_its_own_decimal() {
    let text = "syntax = \"proto3\";\n\nmessage Value {\n  bool deleted = 1;\n  optional string __deleted = 2;\n  \
        repeated int32 ids = 3;\n  VariableScaleDecimal sum = 4;\n\n  message VariableScaleDecimal {\n    \
        int32 scale = 1;\n    bytes value = 2;\n  }\n}\n";
    for schema in [parse(text), parse(&parse(text).serialized().unwrap())] {
        assert_eq!(schema.text(), text);
        let (json, data) = (r#"{"deleted":false,"ids":[1],"sum":0.07}"#, [26, 1, 1, 34, 5, 8, 2, 18, 1, 7]);
        assert_eq!(encode(&schema, "Value", json).unwrap(), data);
        assert_eq!(decode(&schema, "Value", &data, JsonStyle::Readable).unwrap(), json);
    }
}

const EDITION: &str = r#"edition = "2023";

option features = { field_presence: IMPLICIT };

message M {
  reserved old;

  int32 implicit = 1;
  int32 explicit = 2 [default = 3, features = { field_presence: EXPLICIT }];
  repeated int32 packed = 3;
  repeated int32 expanded = 4 [features = { repeated_field_encoding: EXPANDED }];
  M group = 5 [features = { message_encoding: DELIMITED }];
  map<string, M> map = 6;

  oneof choice {
    int32 member = 7;
  }

  extensions 100;
}
message R {
  int32 id = 1 [features = { field_presence: LEGACY_REQUIRED }];
}

extend M {
  repeated int32 more = 100;
}
"#;

#[test]
fn features_of_an_edition_decide_the_encoding() {
    let source =
        EDITION.replace("features = { field_presence: IMPLICIT }", "features.field_presence = IMPLICIT");
    for schema in [parse(&source), parse(&parse(EDITION).serialized().unwrap())] {
        assert_eq!(schema.text(), EDITION);
        let json = r#"{"implicit":0,"explicit":0,"packed":[1,2],"expanded":[1,2],"group":{"member":0},"[more]":[1]}"#;
        let data = encode(&schema, "M", json).unwrap();
        assert_eq!(data, [16, 0, 26, 2, 1, 2, 32, 1, 32, 2, 43, 56, 0, 44, 0xa2, 6, 1, 1]);
        assert_eq!(
            decode(&schema, "M", &[], JsonStyle::Readable).unwrap(),
            r#"{"implicit":0,"packed":[],"expanded":[],"map":{}}"#
        );
        assert_eq!(encode(&schema, "R", "{}").unwrap_err(), "field id: it is required");
    }
}

#[test]
fn edition_2024_may_have_visibility_and_features_of_languages() {
    let schema = parse(
        "edition = '2024'; import option 'google/protobuf/cpp_features.proto';
         option features.(pb.cpp).string_type = VIEW; option features.enforce_naming_style = STYLE_LEGACY;
         export message M { local enum E { X = 0; } .M.E e = 1; }",
    );
    assert_eq!(decode(&schema, "M", &[8, 0], JsonStyle::Readable).unwrap(), r#"{"e":"X"}"#);
    assert_eq!(parse(&schema.text()).text(), schema.text());
}
