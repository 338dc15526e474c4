//! Tests of JSON Schema: references, validation and compatibility.

mod random;

use serde_json::{Value, json};

use crate::{Format, Import, JsonStyle, Message, Schema, SchemaError};

fn with_imports(schema: &Value, imports: &[(&str, Value)]) -> Result<Schema, SchemaError> {
    let imports: Vec<_> =
        imports.iter().map(|(name, text)| Import { name: (*name).into(), text: text.to_string() }).collect();
    Schema::parse(Format::Json, &schema.to_string(), &imports)
}

fn reasons(reader: &Value, writer: &Value) -> Vec<String> {
    let [reader, writer] = [reader, writer].map(|schema| with_imports(schema, &[]).unwrap());
    reader.incompatibilities_with_writer(&writer).iter().map(ToString::to_string).collect()
}

fn encode(schema: &Schema, json: &str) -> Result<String, String> {
    let mut out = Vec::new();
    schema
        .encode(json.as_bytes(), &Message::default(), JsonStyle::Readable, &mut out)
        .map_err(|error| error.to_string())?;
    Ok(String::from_utf8(out).unwrap())
}

fn closed(properties: Value) -> Value {
    json!({"type": "object", "additionalProperties": false, "properties": properties})
}

fn recent(mut schema: Value) -> Value {
    schema["$schema"] = json!("https://json-schema.org/draft/2020-12/schema");
    schema
}

fn unevaluated(properties: Value) -> Value {
    recent(json!({"allOf": [{"properties": properties}], "unevaluatedProperties": false}))
}

/// Returns a schema with a rule for the size of each of two kinds.
fn rules(first: &Value, second: &Value) -> Value {
    let rule = |kind, size| json!({"if": {"properties": {"kind": {"const": kind}}}, "then": {"properties": {"size": size}}});
    json!({"allOf": [rule("a", first), rule("b", second)]})
}

fn constants(count: usize) -> Value {
    (0..count).map(|number| json!({"const": number})).collect()
}

/// Pairs whose first schema accepts more than the second.
fn wide_and_narrow() -> Vec<(Value, Value)> {
    let (text, integer) = (json!({"type": "string"}), json!({"type": "integer"}));
    vec![
        (json!({"type": "number"}), integer.clone()),
        (json!({"type": ["null", "string"]}), text.clone()),
        (json!({"oneOf": [text, {"type": "null"}]}), text.clone()),
        (json!({"anyOf": [text, integer]}), json!({"oneOf": [text, integer]})),
        (json!({"enum": ["new", "paid", 3]}), json!({"enum": ["paid"]})),
        (text.clone(), json!({"const": "paid"})),
        (json!({"maximum": 7}), json!({"exclusiveMaximum": 7})),
        (json!({"minimum": -2}), json!({"minimum": 1})),
        (json!({"multipleOf": 0.01}), json!({"multipleOf": 0.07})),
        (json!({"minLength": 0}), json!({"minLength": 2})),
        (text.clone(), json!({"type": "string", "pattern": "^[a-z]+$"})),
        (json!({"uniqueItems": false}), json!({"uniqueItems": true})),
        (json!({"items": {"type": "number"}}), json!({"items": integer})),
        (json!({"items": [text]}), json!({"items": [text, integer]})),
        (json!({"properties": {"id": text}}), json!({"properties": {"id": text, "age": integer}})),
        (closed(json!({"id": text, "age": integer})), closed(json!({"id": text}))),
        (json!({"type": "object"}), closed(json!({}))),
        (
            json!({"patternProperties": {"^n_": integer}, "additionalProperties": false}),
            closed(json!({"n_a": integer})),
        ),
        (json!({"required": ["id"]}), json!({"allOf": [{"required": ["id"]}, {"required": ["age"]}]})),
        (json!({}), json!({"dependencies": {"card": ["expiry"]}})),
        (json!({}), json!({"dependencies": {"card": {"required": ["expiry"]}}})),
        (json!({"not": integer}), json!({"not": {"type": "number"}})),
        (json!({}), json!({"if": text, "then": {"maxLength": 3}})),
        (json!({}), json!({"contains": text})),
        (json!(true), json!(false)),
        (json!({"maximum": i64::MAX}), json!({"maximum": i64::MAX - 1})),
        (unevaluated(json!({"id": text, "age": integer})), unevaluated(json!({"id": text}))),
        (
            recent(json!({"allOf": [{"prefixItems": [text, text]}], "unevaluatedItems": false})),
            recent(json!({"allOf": [{"prefixItems": [text]}], "unevaluatedItems": false})),
        ),
        // Draft 7 does not know this keyword.
        (json!({"unevaluatedProperties": false}), recent(json!({"unevaluatedProperties": false}))),
        (rules(&json!({"type": "number"}), &text), rules(&integer, &text)),
        (json!({"oneOf": constants(1001)}), json!({"oneOf": constants(1000)})),
    ]
}

#[test]
fn wider_schema_reads_narrower_one_but_not_the_reverse() {
    for (wide, narrow) in wide_and_narrow() {
        assert_eq!(reasons(&wide, &narrow), [""; 0], "{wide} reads {narrow}");
        assert_ne!(reasons(&narrow, &wide), [""; 0], "{narrow} reads {wide}");
        for schema in [wide, narrow] {
            assert_eq!(reasons(&schema, &schema), [""; 0], "{schema} reads itself");
        }
    }
}

#[test]
fn condition_can_be_neither_added_nor_removed() {
    let (with, without) =
        (json!({"type": "string", "if": {"const": ""}, "then": false}), json!({"type": "string"}));
    assert_eq!((reasons(&with, &without).len(), reasons(&without, &with).len()), (1, 1));
}

#[test]
fn breaking_changes_between_similar_schemas_are_refused() {
    let (text, integer) = (json!({"type": "string"}), json!({"type": "integer"}));
    let tree = |leaf: &Value| {
        let node = json!({"properties": {"a": {"$ref": "#/definitions/list"}, "leaf": leaf}});
        let first = json!({"anyOf": [{"$ref": "#/definitions/node"}, true]});
        json!({"properties": {"x": first, "y": {"$ref": "#/definitions/list"}},
            "definitions": {"node": node, "list": {"items": {"$ref": "#/definitions/node"}}}})
    };
    for (reader, writer) in [
        (rules(&text, &integer), rules(&integer, &text)),
        (json!({"oneOf": [integer, {"type": "number"}]}), integer.clone()),
        (
            json!({"oneOf": [{"required": ["a"]}, {"type": "object"}]}),
            json!({"type": "object", "required": ["a"]}),
        ),
        (
            json!({"patternProperties": {"a": text}}),
            json!({"patternProperties": {"b": integer}, "additionalProperties": false}),
        ),
        (
            recent(json!({"contains": {}, "maxContains": 1})),
            recent(json!({"contains": text, "maxContains": 1})),
        ),
        (json!({"multipleOf": 3}), json!({"multipleOf": 1e20})),
        (tree(&text), tree(&integer)),
    ] {
        assert_ne!(reasons(&reader, &writer), [""; 0], "{reader} reads {writer}");
    }
}

#[test]
fn open_object_can_be_added_to_one_of() {
    let event = |name: &str| json!({"type": "object", "properties": {name: {"type": "string"}}});
    let (old, new) = (json!({"oneOf": [event("a")]}), json!({"oneOf": [event("a"), event("b")]}));
    assert_eq!(reasons(&new, &old), [""; 0]);
}

#[test]
fn validation_ends_at_the_limit_of_its_work() {
    let link = |n: usize| json!({"$ref": format!("#/definitions/{n}")});
    let mut doubling: serde_json::Map<_, _> =
        (0..40).map(|n| (n.to_string(), json!({"allOf": [link(n + 1), link(n + 1)]}))).collect();
    doubling.insert("40".to_owned(), json!({"minimum": 0}));
    let schema = with_imports(&json!({"$ref": "#/definitions/0", "definitions": doubling}), &[]).unwrap();
    assert!(encode(&schema, "1").is_ok(), "the library remembers the result of each reference");

    let wide = json!({"items": {"allOf": vec![link(0); 2_000]}, "definitions": {"0": {"minimum": 0}}});
    let schema = with_imports(&wide, &[]).unwrap();
    let list = |length| json!(vec![1; length]).to_string();
    assert!(encode(&schema, &list(10)).is_ok());
    assert!(encode(&schema, &list(1_000)).unwrap_err().starts_with("the schema is too complex"));
}

#[test]
fn incompatibilities_name_the_property() {
    let order = |price: &str, required: &[&str]| {
        let line = json!({"type": "object", "properties": {"price": {"type": price}}, "required": required});
        json!({"properties": {"lines": {"items": {"$ref": "#/definitions/line"}}}, "definitions": {"line": line}})
    };
    assert_eq!(
        reasons(&order("integer", &["price"]), &order("number", &[])),
        [
            "lines[].price: the reader requires this property and has no default, but the writer may omit it",
            "lines[].price: the writer allows number, but the reader accepts integer",
        ]
    );
    let added = reasons(&json!({"properties": {"note": {"type": "string"}}}), &json!({}));
    assert!(
        added[0].starts_with("note: ") && added[0].contains("\"additionalProperties\": false"),
        "{added:?}"
    );
    let with_default = json!({"properties": {"id": {"default": 0}}, "required": ["id"]});
    assert_eq!(reasons(&with_default, &json!({})), [""; 0]);
}

#[test]
fn recursive_and_exponential_schemas_are_compared() {
    let tree =
        |leaf: &str| json!({"properties": {"leaf": {"type": leaf}, "children": {"items": {"$ref": "#"}}}});
    assert_eq!(reasons(&tree("number"), &tree("integer")), [""; 0]);
    assert!(reasons(&tree("integer"), &tree("number")).iter().any(|reason| reason.starts_with("leaf: ")));
    assert_eq!(reasons(&json!({"$ref": "#"}), &json!({"anyOf": [{"$ref": "#"}]})), [""; 0]);

    let chain = |length: usize, most: usize| {
        let link = |n: usize| json!({"$ref": format!("#/definitions/{}", (n + 1) % length)});
        let links = (0..length).map(|n| {
            (n.to_string(), json!({"properties": {"a": link(n), "b": link(n)}, "maxProperties": most}))
        });
        json!({"$ref": "#/definitions/0", "definitions": links.collect::<serde_json::Map<_, _>>()})
    };
    assert_eq!(reasons(&chain(80, 3), &chain(80, 2)), [""; 0]);
    assert_eq!(reasons(&chain(1000, 2), &chain(1000, 2)), [""; 0]);
    assert_eq!(
        reasons(&chain(1000, 3), &chain(1000, 2)),
        ["cannot decide if the schemas are compatible, because they are too complex"]
    );
}

#[test]
fn references_resolve_by_their_names() {
    let order = json!({"$id": "https://example.com/a/order.json", "properties": {"total": {"$ref": "../money.json#/definitions/sum"}}});
    let money = ("../money.json", json!({"definitions": {"sum": {"$ref": "Digits"}}}));
    let missing = |imports: &[(&str, Value)]| with_imports(&order, imports).unwrap_err();
    assert_eq!(missing(&[]), SchemaError::MissingImport("../money.json".into()));
    assert_eq!(missing(std::slice::from_ref(&money)), SchemaError::MissingImport("Digits".into()));

    let with_digits =
        |name: &str| with_imports(&order, &[money.clone(), ("Digits", json!({"type": name}))]).unwrap();
    let schema = with_digits("integer");
    assert_eq!(schema.direct_imports(), ["../money.json"]);
    assert_eq!(
        encode(&schema, r#"{"total": 1.5}"#).unwrap_err(),
        r#"field total: 1.5 is not of type "integer""#
    );
    assert_eq!(schema.incompatibilities_with_writer(&with_digits("number"))[0].path, "total");
}

#[test]
fn encoding_validates_and_keeps_numbers_exact() {
    let schema = json!({"$schema": "urn:unknown", "items": {"required": ["price"]}});
    let schema = with_imports(&schema, &[]).unwrap();
    assert_eq!(
        encode(&schema, "[ {\"price\": 0.10000000000000000001} ]\r").unwrap(),
        r#"[{"price":0.10000000000000000001}]"#
    );
    assert_eq!(encode(&schema, r#"[{"price": 1}, {}]"#).unwrap_err(), "field [1].price: it is required");
    assert_eq!(
        encode(&schema, r#"[{"price": 1, "price": 2}]"#).unwrap_err(),
        "field [0].price: it is set twice"
    );
    assert!(
        encode(&schema, &["[".repeat(101), "]".repeat(101)].concat())
            .unwrap_err()
            .ends_with("100 levels deep")
    );
    assert!(encode(&schema, "[").unwrap_err().starts_with("invalid JSON"));
    assert_eq!(encode(&with_imports(&json!({"$ref": "#"}), &[]).unwrap(), "1").unwrap(), "1");
}

#[test]
fn invalid_schema_cannot_be_registered_but_its_data_is_readable() {
    let schema = with_imports(&json!({"properties": {"id": {"type": "text"}}}), &[]).unwrap();
    assert!(schema.verify().unwrap_err().to_string().starts_with("/properties/id/type: "));
    let mut out = Vec::new();
    schema.decode(b"{ \"id\": 1 }", &Message::default(), JsonStyle::Readable, &mut out).unwrap();
    assert_eq!(out, br#"{"id":1}"#);
}

#[test]
fn long_chain_of_references_does_not_overflow_the_stack() {
    let link =
        |n: usize| (n.to_string(), json!({"allOf": [{"$ref": format!("#/definitions/{}", (n + 1) % 3000)}]}));
    let links: serde_json::Map<_, _> = (0..3000).map(link).collect();
    let schema = with_imports(&json!({"$ref": "#/definitions/0", "definitions": links}), &[]).unwrap();
    assert!(encode(&schema, "1").unwrap_err().ends_with("100 levels deep"));
}
