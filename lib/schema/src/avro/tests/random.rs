//! Random schemas with random values, which apache-avro encodes as the control.

use apache_avro::types::Value as Avro;
use apache_avro::writer::datum::GenericDatumWriter;
use proptest::collection::{hash_map, vec};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use super::{decode_as, encode_as};
use crate::{Format, JsonStyle, Schema};

/// Placeholder for the name of a type, which must be unique.
const NAME: &str = "?";

/// Names of fields and keys of maps. Most are also labels of branches.
const WORDS: [&str; 6] = ["a", "int", "long", "map", "string", "double"];

/// Schema with its values.
type Typed = (Value, BoxedStrategy<Avro>);

fn scalar() -> impl Strategy<Value = Typed> {
    let logical = |base: &str, name: &str| json!({ "type": base, "logicalType": name });
    let long =
        || prop_oneof![any::<i64>(), -300_000_000_000_000..300_000_000_000_000_i64, 0..86_400_000_000_i64];
    let int = || prop_oneof![any::<i32>(), -800_000..3_000_000];
    let double = prop_oneof![4 => any::<f64>(), 1 => select(vec![f64::NAN, f64::INFINITY])];
    let decimal = any::<i128>().prop_map(|number| {
        Avro::Decimal(
            apache_avro::Decimal::new(num_bigint::BigInt::from(number).pow(3).to_signed_bytes_be()).unwrap(),
        )
    });
    select(vec![
        (json!("null"), Just(Avro::Null).boxed()),
        (json!("boolean"), any::<bool>().prop_map(Avro::Boolean).boxed()),
        (json!("int"), int().prop_map(Avro::Int).boxed()),
        (json!("long"), long().prop_map(Avro::Long).boxed()),
        (json!("float"), any::<f32>().prop_map(Avro::Float).boxed()),
        (json!("double"), double.prop_map(Avro::Double).boxed()),
        (json!("bytes"), vec(any::<u8>(), 0..5).prop_map(Avro::Bytes).boxed()),
        (json!("string"), "(?s:.{0,4})|NaN|A|2025-01-01".prop_map(Avro::String).boxed()),
        (
            json!({ "type": "enum", "name": NAME, "symbols": ["A", "NaN"] }),
            select(vec![Avro::Enum(0, "A".into()), Avro::Enum(1, "NaN".into())]).boxed(),
        ),
        (
            json!({ "type": "fixed", "name": NAME, "size": 3 }),
            vec(any::<u8>(), 3).prop_map(|bytes| Avro::Fixed(3, bytes)).boxed(),
        ),
        (logical("int", "date"), int().prop_map(Avro::Date).boxed()),
        (logical("long", "time-micros"), long().prop_map(Avro::TimeMicros).boxed()),
        (logical("long", "timestamp-millis"), long().prop_map(Avro::TimestampMillis).boxed()),
        (logical("long", "local-timestamp-nanos"), long().prop_map(Avro::LocalTimestampNanos).boxed()),
        (json!({ "type": "bytes", "logicalType": "decimal", "precision": 120, "scale": 7 }), decimal.boxed()),
    ])
}

fn union(mut branches: Vec<Typed>) -> Typed {
    let mut seen = std::collections::BTreeSet::new();
    branches = [(json!("null"), Just(Avro::Null).boxed())].into_iter().chain(branches).collect();
    branches.retain(|(schema, _)| {
        !schema.is_array()
            && (schema["name"].is_string() || seen.insert(schema.get("type").unwrap_or(schema).to_string()))
    });
    let (schemas, values): (Vec<_>, Vec<_>) = branches.into_iter().unzip();
    let values = (0..)
        .zip(values)
        .map(|(index, value)| value.prop_map(move |value| Avro::Union(index, Box::new(value))));
    (schemas.into(), proptest::strategy::Union::new(values).boxed())
}

fn record((first, fields): (usize, Vec<Typed>)) -> Typed {
    let names = move || WORDS.into_iter().cycle().skip(first).map(str::to_owned);
    let (schemas, values): (Vec<_>, Vec<_>) = fields.into_iter().unzip();
    let fields: Value =
        names().zip(schemas).map(|(name, schema)| json!({ "name": name, "type": schema })).collect();
    let values = values.prop_map(move |values| Avro::Record(names().zip(values).collect()));
    (json!({ "type": "record", "name": NAME, "fields": fields }), values.boxed())
}

/// Returns the text of a schema, and data of it.
fn schema_with_data() -> impl Strategy<Value = (String, Vec<u8>)> {
    let typed = scalar().prop_recursive(4, 32, 4, |inner| {
        let key = || select(&WORDS[..]).prop_map(str::to_owned);
        prop_oneof![
            1 => inner.clone().prop_map(|(items, value)| (json!({ "type": "array", "items": items }), vec(value, 0..3).prop_map(Avro::Array).boxed())),
            1 => inner.clone().prop_map(move |(values, value)| (json!({ "type": "map", "values": values }), hash_map(key(), value, 0..3).prop_map(Avro::Map).boxed())),
            2 => (0..WORDS.len(), vec(inner.clone(), 0..3)).prop_map(record),
            3 => vec(inner, 1..5).prop_map(union),
        ]
    });
    vec(typed, 4).prop_map(|fields| record((0, fields))).prop_flat_map(|(schema, value)| {
        let parts = schema.to_string();
        let text: String = parts
            .split(NAME)
            .enumerate()
            .map(|(index, part)| if index == 0 { part.to_owned() } else { format!("T{index}{part}") })
            .collect();
        value.prop_map(move |value| {
            let schema = apache_avro::Schema::parse_str(&text).unwrap();
            let writer = GenericDatumWriter::builder(&schema).validate(false).build().unwrap();
            (text.clone(), writer.write_value_to_vec(value).unwrap())
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn json_of_both_styles_gives_the_bytes_of_apache_avro((text, data) in schema_with_data()) {
        let schema = Schema::parse(Format::Avro, &text, &[]).unwrap();
        for style in [JsonStyle::Readable, JsonStyle::Standard] {
            let json = decode_as(&schema, &data, style).unwrap();
            prop_assert!(!json.contains(kr_text::escape::is_unsafe), "{}", json);
            prop_assert_eq!(encode_as(&schema, &json, style), Ok(data.clone()), "{}", json);
        }
        prop_assert_eq!(Schema::parse(Format::Avro, &schema.text(), &[]).unwrap().text(), schema.text());
        prop_assert_eq!(schema.incompatibilities_with_writer(&schema), []);
    }

    #[test]
    fn damaged_data_gives_json_or_an_error((text, mut data) in schema_with_data(), place: prop::sample::Index, byte: u8) {
        data.insert(place.index(data.len() + 1), byte);
        if let Ok(json) = decode_as(&Schema::parse(Format::Avro, &text, &[]).unwrap(), &data, JsonStyle::Readable) {
            prop_assert!(serde_json::from_str::<serde::de::IgnoredAny>(&json).is_ok(), "{}", json);
        }
    }
}
