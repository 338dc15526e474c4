//! Random schemas and their variants: a reader that is called compatible accepts each document that the writer accepts.
//!
//! The schemas have no `default` and no `format`. Objects that match two branches of a `oneOf` are the third of Confluent's
//! exceptions, so those branches allow no objects, or tell them apart.

use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select, subsequence};
use serde_json::{Map, Value, json};

use super::{encode, with_imports};

const NAMES: [&str; 3] = ["a", "ab", "b"];
const TYPES: [&str; 7] = ["null", "boolean", "integer", "number", "string", "array", "object"];
const DRAFTS: [&str; 3] = [
    "http://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2019-09/schema",
    "https://json-schema.org/draft/2020-12/schema",
];

type Keyword = (&'static str, Value);

fn scalar() -> impl Strategy<Value = Value> {
    select(vec![
        json!(null),
        json!(true),
        json!(0),
        json!(1),
        json!(1.0),
        json!(1.5),
        json!(2),
        json!(""),
        json!("a"),
        json!("ab"),
    ])
}

fn document() -> impl Strategy<Value = Value> {
    scalar().prop_recursive(2, 6, 3, |inner| {
        let name = select(vec!["a", "ab", "b", "c"]);
        prop_oneof![1 => vec(inner.clone(), 0..4).prop_map(Value::from), 3 => btree_map(name, inner, 0..3).prop_map(|map| json!(map))]
    })
}

fn simple_keyword() -> BoxedStrategy<Keyword> {
    let limits = vec![
        "minimum",
        "maximum",
        "exclusiveMinimum",
        "exclusiveMaximum",
        "minLength",
        "maxLength",
        "minItems",
        "maxItems",
        "minContains",
        "maxContains",
        "minProperties",
        "maxProperties",
    ];
    prop_oneof![
        3 => subsequence(TYPES.to_vec(), 1..4).prop_map(|types| ("type", json!(types))),
        3 => (select(limits), 0..3).prop_map(|(keyword, limit)| (keyword, json!(limit))),
        1 => scalar().prop_map(|value| ("const", value)),
        1 => (scalar(), scalar()).prop_map(|(one, other)| ("enum", json!([one, other, "c"]))),
        2 => subsequence(NAMES.to_vec(), 1..3).prop_map(|names| ("required", json!(names))),
        1 => select(vec![("multipleOf", json!(0.5)), ("multipleOf", json!(2)), ("pattern", json!("^a")), ("uniqueItems", json!(true))]),
        1 => select(vec!["additionalProperties", "unevaluatedProperties", "unevaluatedItems"]).prop_map(|keyword| (keyword, json!(false))),
    ]
    .boxed()
}

fn object(keywords: Vec<Keyword>) -> Value {
    keywords.into_iter().map(|(keyword, value)| (keyword.to_owned(), value)).collect::<Map<_, _>>().into()
}

fn schema() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![1 => any::<bool>().prop_map(Value::from), 9 => vec(simple_keyword(), 0..3).prop_map(object)];
    leaf.prop_recursive(3, 12, 3, |inner| {
        let single = vec!["not", "if", "then", "else", "items", "contains", "propertyNames", "additionalProperties", "unevaluatedProperties", "unevaluatedItems"];
        let member = prop_oneof![5 => inner.clone(), 1 => Just(json!({"$ref": "#"}))];
        let exclusive = |(position, branch)| {
            let tag = json!({"required": ["c"], "properties": {"c": {"const": position}}});
            json!({"allOf": [branch, tag]})
        };
        let keyword = prop_oneof![
            3 => simple_keyword().prop_map(|keyword| vec![keyword]),
            3 => (select(single), inner.clone()).prop_map(|keyword| vec![keyword]),
            1 => (inner.clone(), inner.clone(), inner.clone()).prop_map(|(test, then, other)| vec![("if", test), ("then", then), ("else", other)]),
            2 => (select(vec!["allOf", "anyOf", "prefixItems"]), vec(inner.clone(), 1..3)).prop_map(|(keyword, all)| vec![(keyword, all.into())]),
            1 => vec(inner.clone(), 1..4).prop_map(move |all| vec![("oneOf", (0_usize..).zip(all).map(exclusive).collect())]),
            3 => btree_map(select(NAMES.to_vec()), member, 1..3).prop_map(|map| vec![("properties", json!(map))]),
            1 => btree_map(select(vec!["^a", "^b", "b"]), inner.clone(), 1..3).prop_map(|map| vec![("patternProperties", json!(map))]),
            1 => (select(vec!["dependencies", "dependentSchemas"]), inner).prop_map(|(keyword, schema)| vec![(keyword, json!({"a": schema}))]),
        ];
        vec(keyword, 1..4).prop_map(|keywords| object(keywords.concat()))
    })
}

/// Collects the JSON pointers of all subschemas, except for the tags of `oneOf`.
fn places(schema: &Value, pointer: String, found: &mut Vec<String>) {
    for (keyword, value) in schema.as_object().into_iter().flatten() {
        let mut visit = |inner, step: String| places(inner, format!("{pointer}/{keyword}{step}"), found);
        match (keyword.as_str(), value) {
            ("enum" | "const" | "type" | "required" | "uniqueItems", _) => {}
            ("oneOf", Value::Array(all)) => {
                all.iter().enumerate().for_each(|(at, one)| visit(&one["allOf"][0], format!("/{at}/allOf/0")))
            }
            (_, Value::Array(all)) => {
                all.iter().enumerate().for_each(|(at, one)| visit(one, format!("/{at}")))
            }
            (
                "properties" | "patternProperties" | "dependencies" | "dependentSchemas",
                Value::Object(map),
            ) => {
                map.iter().for_each(|(name, one)| visit(one, format!("/{name}")));
            }
            (_, Value::Object(_) | Value::Bool(_)) => visit(value, String::new()),
            _ => {}
        }
    }
    found.push(pointer);
}

/// Returns a schema in which one subschema has lost a keyword, or has the keywords of `added` too.
fn variant(schema: &Value, place: Index, added: &Value) -> Value {
    let (mut pointers, mut variant) = (Vec::new(), schema.clone());
    places(schema, String::new(), &mut pointers);
    match (variant.pointer_mut(place.get::<String>(&pointers)).unwrap(), added) {
        (Value::Object(keywords), Value::Object(added)) if place.index(1000).is_multiple_of(2) => {
            keywords.extend(added.clone())
        }
        (Value::Object(keywords), _) if !keywords.is_empty() => {
            let keyword = keywords.keys().nth(place.index(10_000) % keywords.len()).unwrap().clone();
            keywords.shift_remove(&keyword);
        }
        (whole, _) => *whole = added.clone(),
    }
    variant
}

proptest! {
    #[test]
    fn compatible_reader_accepts_all_documents_of_the_writer(
        (old, added, place) in (schema(), schema(), any::<Index>()),
        draft in select(DRAFTS.to_vec()),
        documents in vec(document(), 60),
    ) {
        let parse = |mut schema: Value, title: &str| {
            schema = if schema.is_object() { schema } else { json!({"allOf": [schema]}) };
            (schema["$schema"], schema["title"]) = (draft.into(), title.into());
            with_imports(&schema, &[]).unwrap()
        };
        let [same, new, old] = [parse(old.clone(), "same"), parse(variant(&old, place, &added), "new"), parse(old, "old")];
        prop_assert_eq!(same.incompatibilities_with_writer(&old), [], "{}", old.text());
        for (reader, writer) in [(&new, &old), (&old, &new)] {
            if reader.incompatibilities_with_writer(writer).is_empty() {
                for document in documents.iter().map(Value::to_string).filter(|document| encode(writer, document).is_ok()) {
                    prop_assert!(encode(reader, &document).is_ok(), "{} reads {}: {}", reader.text(), writer.text(), document);
                }
            }
        }
    }
}
