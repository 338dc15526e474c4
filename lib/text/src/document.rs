//! Readers of JSON and YAML files that users write.
//!
//! A key that is given twice is an error, because either value may be the intended one. YAML may contain anchors, merge
//! keys (`<<`) and several documents. Each text is checked before its values are built, so that aliases cannot exhaust
//! memory.

use std::collections::BTreeSet;
use std::fmt;

use serde::de::{
    DeserializeOwned, DeserializeSeed, EnumAccess, Error, IgnoredAny, MapAccess, SeqAccess, Unexpected,
    VariantAccess, Visitor,
};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use crate::nesting;
use crate::yaml::literal;

/// Maximum number of keys and values in a text, of which each needs up to 250 bytes in YAML and 60 in JSON.
const YAML_MAX_VALUES: usize = 1_500_000;
const JSON_MAX_VALUES: usize = 5_000_000;

/// Number of values that a list or a mapping counts as.
pub const COLLECTION_VALUES: usize = 3;

/// Maximum number of characters that can start a value in YAML. Its parser loads a whole document before the values can
/// be counted.
const YAML_MAX_INDICATORS: usize = 1_000_000;

/// Maximum size of a YAML text.
const YAML_MAX_BYTES: usize = 16 * 1024 * 1024;

/// Maximum number of open brackets in YAML. The time of its scanner is quadratic in this number.
const YAML_MAX_BRACKETS: usize = 1000;

/// Maximum size that aliases may add to a text.
const ALIAS_MAX_BYTES: usize = 16 * 1024 * 1024;

/// Size that each value counts in addition to its text.
const VALUE_BYTES: usize = 16;

/// Key whose mappings provide the keys that a YAML mapping lacks.
pub const MERGE_KEY: &str = "<<";
pub(crate) const NOT_MERGEABLE: &str = "<< needs a mapping or a list of mappings";

/// Error in a YAML text.
pub type YamlError = serde_norway::Error;

/// Parses a JSON document.
pub fn json<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    Outline::of_text(text).deserialize(&mut serde_json::Deserializer::from_str(text))?;
    serde_json::from_str(text)
}

/// Parses JSON documents that follow each other, such as JSON lines.
pub fn json_sequence<T: DeserializeOwned>(text: &str) -> serde_json::Result<Vec<T>> {
    let mut outline = Outline::of_text(text);
    let mut reader = serde_json::Deserializer::from_str(text);
    for document in serde_json::Deserializer::from_str(text).into_iter() {
        document.and_then(|IgnoredAny| outline.deserialize(&mut reader))?;
    }
    serde_json::Deserializer::from_str(text).into_iter().collect()
}

/// Parses all documents of a YAML text that are not empty.
pub fn yaml<T: DeserializeOwned>(text: &str) -> Result<Vec<T>, YamlError> {
    let outline = Outline::of_yaml(text, &[])?;
    if outline.has_merge_key {
        let typed = |value| serde_json::from_value(value).map_err(YamlError::custom);
        return outline.values(text)?.into_iter().map(typed).collect();
    }
    // The parser itself adds line numbers to errors.
    let documents = serde_norway::Deserializer::from_str(text).map(Option::<T>::deserialize);
    documents.filter_map(Result::transpose).collect()
}

/// Parses all documents of a YAML text that are not empty. Scalars are strings as written, so that the password `1.10`
/// does not become a number.
pub fn yaml_values(text: &str) -> Result<Vec<Value>, YamlError> {
    check_yaml_size(text)?;
    literal::documents(text, YAML_MAX_VALUES).map_or_else(|| Outline::of_yaml(text, &[])?.values(text), Ok)
}

/// Checks the syntax, the keys and the size of a YAML text that may have these tags.
pub(crate) fn check_yaml(text: &str, tags: &'static [&'static str]) -> Result<(), YamlError> {
    Outline::of_yaml(text, tags).map(drop)
}

/// Checks the limits that protect the parser.
fn check_yaml_size(text: &str) -> Result<(), YamlError> {
    if text.len() > YAML_MAX_BYTES {
        return Err(YamlError::custom(format!("YAML is limited to {} MiB", YAML_MAX_BYTES >> 20)));
    }
    if nesting::depth(text, "[{", "]}") > YAML_MAX_BRACKETS {
        return Err(YamlError::custom("the brackets are nested too deeply"));
    }
    let is_indicator = |pair: &&[u8]| match pair[0] {
        b',' | b'[' | b'{' | b'?' => true,
        b'-' | b':' => !pair[1].is_ascii_graphic(),
        _ => false,
    };
    if text.as_bytes().windows(2).filter(is_indicator).nth(YAML_MAX_INDICATORS).is_some() {
        return Err(YamlError::custom(format!(
            "YAML is limited to {YAML_MAX_INDICATORS} keys and list items"
        )));
    }
    Ok(())
}

/// Kind of a value.
#[derive(Clone, Copy)]
enum Kind {
    Null,
    Scalar,
    List,
    Mapping,
}

/// First pass over a text, which checks keys and size.
struct Outline {
    /// Kinds of all values in the order of the text, with aliases expanded.
    kinds: Vec<Kind>,
    remaining_bytes: usize,
    /// Number of keys and values so far, and its maximum.
    values: usize,
    max_values: usize,
    has_merge_key: bool,
    known_tags: &'static [&'static str],
}

impl Outline {
    fn of_text(text: &str) -> Self {
        let remaining_bytes = text.len().saturating_mul(VALUE_BYTES).saturating_add(ALIAS_MAX_BYTES);
        Self {
            kinds: Vec::new(),
            remaining_bytes,
            values: 0,
            max_values: JSON_MAX_VALUES,
            has_merge_key: false,
            known_tags: &[],
        }
    }

    fn of_yaml(text: &str, known_tags: &'static [&'static str]) -> Result<Self, YamlError> {
        check_yaml_size(text)?;
        let mut outline = Self { max_values: YAML_MAX_VALUES, known_tags, ..Self::of_text(text) };
        serde_norway::Deserializer::from_str(text).try_for_each(|document| outline.deserialize(document))?;
        Ok(outline)
    }

    fn values(self, text: &str) -> Result<Vec<Value>, YamlError> {
        let mut builder = Builder(self.kinds.into_iter());
        let values = serde_norway::Deserializer::from_str(text).map(|document| builder.deserialize(document));
        values.filter(|value| !matches!(value, Ok(Value::Null))).collect()
    }

    fn count<E: Error>(&mut self, bytes: usize) -> Result<(), E> {
        let too_large = || E::custom(format!("aliases expand to more than {} MiB", ALIAS_MAX_BYTES >> 20));
        self.remaining_bytes = self.remaining_bytes.checked_sub(bytes).ok_or_else(too_large)?;
        Ok(())
    }

    fn add<E: Error>(&mut self, kind: Kind) -> Result<(), E> {
        self.values += if matches!(kind, Kind::List | Kind::Mapping) { COLLECTION_VALUES } else { 1 };
        if self.values > self.max_values {
            let aliases = if self.max_values == YAML_MAX_VALUES { ", after aliases expand" } else { "" };
            return Err(E::custom(format!(
                "a file is limited to {} keys and values{aliases}",
                self.max_values
            )));
        }
        self.kinds.push(kind);
        self.count(VALUE_BYTES)
    }
}

impl<'de> DeserializeSeed<'de> for &mut Outline {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

/// Implements the methods of a visitor for scalars of a fixed size.
macro_rules! scalars {
    ($($method:ident: $type:ty),*) => {
        $(fn $method<E: Error>(self, _: $type) -> Result<(), E> {
            self.add(Kind::Scalar)
        })*
    };
}

impl<'de> Visitor<'de> for &mut Outline {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value without a tag")
    }

    scalars!(visit_bool: bool, visit_i64: i64, visit_u64: u64, visit_i128: i128, visit_u128: u128, visit_f64: f64);

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.count::<E>(text.len())?;
        self.add(Kind::Scalar)
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.add(Kind::Null)
    }

    fn visit_none<E: Error>(self) -> Result<(), E> {
        self.add(Kind::Null)
    }

    fn visit_enum<A: EnumAccess<'de>>(self, tagged: A) -> Result<(), A::Error> {
        let (tag, value) = tagged.variant::<String>()?;
        if !self.known_tags.contains(&format!("!{tag}").as_str()) {
            return Err(A::Error::invalid_type(Unexpected::Enum, &self));
        }
        value.newtype_variant_seed(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        self.add::<A::Error>(Kind::List)?;
        while list.next_element_seed(&mut *self)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<(), A::Error> {
        self.add::<A::Error>(Kind::Mapping)?;
        let mut keys = BTreeSet::new();
        while let Some(key) = mapping.next_key_seed(NewKey(&keys))? {
            self.count::<A::Error>(key.len())?;
            self.values += 1;
            self.has_merge_key |= key == MERGE_KEY;
            keys.insert(key);
            mapping.next_value_seed(&mut *self)?;
        }
        Ok(())
    }
}

/// Key that must differ from the earlier keys of its mapping. It fails inside the parser, which adds the line.
struct NewKey<'a>(&'a BTreeSet<String>);

impl<'de> DeserializeSeed<'de> for NewKey<'_> {
    type Value = String;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for NewKey<'_> {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<String, E> {
        if self.0.contains(key) {
            return Err(E::custom(format!("duplicate key \"{key}\"")));
        }
        Ok(key.to_owned())
    }
}

/// Second pass over a YAML text. It knows the kind of the next value, so it can ask for the text of a scalar.
struct Builder(std::vec::IntoIter<Kind>);

impl<'de> DeserializeSeed<'de> for &mut Builder {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        match self.0.next() {
            Some(Kind::Null) | None => IgnoredAny::deserialize(deserializer).map(|_| Value::Null),
            Some(Kind::Scalar) => String::deserialize(deserializer).map(Value::String),
            Some(Kind::List | Kind::Mapping) => deserializer.deserialize_any(self),
        }
    }
}

impl<'de> Visitor<'de> for &mut Builder {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list or a mapping")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        let mut values = Vec::new();
        while let Some(value) = list.next_element_seed(&mut *self)? {
            values.push(value);
        }
        Ok(Value::Array(values))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<Value, A::Error> {
        let mut values = Map::new();
        while let Some(key) = mapping.next_key::<String>()? {
            values.insert(key, mapping.next_value_seed(&mut *self)?);
        }
        let bases = match values.shift_remove(MERGE_KEY) {
            Some(Value::Array(bases)) => bases,
            base => Vec::from_iter(base),
        };
        for base in bases {
            let Value::Object(base) = base else {
                return Err(A::Error::custom(NOT_MERGEABLE));
            };
            for (key, value) in base {
                values.entry(key).or_insert(value);
            }
        }
        Ok(Value::Object(values))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    #[test]
    fn key_given_twice_is_an_error_at_any_depth() {
        let error = yaml::<Value>("- a:\n    b: 1\n    c: 2\n    b: 3\n").unwrap_err().to_string();
        assert!(error.contains("duplicate key \"b\" at line 4"), "{error}");
        let text = "{\"a\": [{\"b\": 1,\n\"b\": 1}]}";
        let error = super::json::<IgnoredAny>(text).unwrap_err().to_string();
        assert!(error.starts_with("duplicate key \"b\" at line 2"), "{error}");
        assert!(json_sequence::<Value>(&format!("{{}}\n{text}")).is_err());
        assert_eq!(json_sequence::<Value>("{\"b\": 1}\n{\"b\": 2}\n").unwrap().len(), 2);
    }

    #[test]
    fn merge_keys_provide_the_missing_keys_in_order() {
        let text = "a: &a {x: 1, y: 1}\nb: &b {<<: *a, y: 2}\nc: {z: 3, <<: [*b, {y: 4, z: 4, w: 1.10}]}\n";
        let merged = json!({"x": "1", "y": "2", "z": "3", "w": "1.10"});
        assert_eq!(yaml_values(text).unwrap()[0]["c"], merged);
        assert_eq!(yaml::<BTreeMap<String, BTreeMap<String, String>>>(text).unwrap()[0]["b"]["x"], "1");
        assert!(yaml_values("<<: 5").is_err());
    }

    #[test]
    fn all_documents_are_read_and_empty_ones_skipped() {
        let text = "---\n- 1\n---\n# nothing\n---\n- 2\n- 3\n...\n";
        assert_eq!(yaml::<Vec<u8>>(text).unwrap(), [vec![1], vec![2, 3]]);
        assert_eq!(yaml_values(text).unwrap(), [json!(["1"]), json!(["2", "3"])]);
        assert!(yaml_values("").unwrap().is_empty() && yaml::<u8>("").unwrap().is_empty());
        assert!(yaml_values("- 1\n---\n[").is_err());
    }

    #[test]
    fn one_pass_reads_what_two_passes_read() {
        let scalars = [
            "", "~", "null", "NULL", "nUll", "'null'", "\"\"", "1.10", "0x10", "True", "a b", "[]", "{}",
            "*a",
        ];
        let shapes = [
            "A",
            "A: B",
            "- A\n- B",
            "{A: 1, B: 2}",
            "k: [A, B]",
            "A\n---\nB",
            "k: |\n  A\nl: !!str B",
            "<<: A",
        ];
        let mut read_in_one_pass = 0;
        for (shape, a, b) in
            shapes.iter().flat_map(|s| scalars.iter().flat_map(move |a| scalars.map(|b| (s, a, b))))
        {
            let text = shape.replace('A', a).replace('B', b);
            let in_two_passes = Outline::of_yaml(&text, &[]).and_then(|outline| outline.values(&text));
            assert_eq!(yaml_values(&text).ok(), in_two_passes.ok(), "{text}");
            read_in_one_pass += usize::from(literal::documents(&text, YAML_MAX_VALUES).is_some());
        }
        assert!(read_in_one_pass > 500, "{read_in_one_pass}");
    }

    #[test]
    fn expanding_aliases_and_deep_nesting_are_refused() {
        let repeated = format!("- &a {}\n{}", "x".repeat(100_000), "- *a\n".repeat(1000));
        assert!(yaml_values(&repeated).unwrap_err().to_string().contains("aliases expand"));
        for text in ["[".repeat(100_000), "- ".repeat(200), "&a [*a]".to_owned()] {
            assert!(yaml_values(&text).is_err());
        }
        assert!(super::json::<Value>(&"[".repeat(100_000)).is_err());
    }

    #[test]
    fn short_values_are_limited_by_their_number() {
        let list = |item: &str, count| format!("[{}1]", item.repeat(count));
        assert!(
            yaml_values(&list("1,", YAML_MAX_INDICATORS)).unwrap_err().to_string().contains("is limited to")
        );
        let most = (JSON_MAX_VALUES - 1) / COLLECTION_VALUES - 1;
        assert_eq!(
            [most, most + 1].map(|count| json::<IgnoredAny>(&list("[],", count)).is_ok()),
            [true, false]
        );
    }
}
