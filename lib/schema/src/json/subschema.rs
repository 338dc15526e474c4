//! A place in a JSON Schema, and its rules for types, properties and items in any draft.

use std::collections::{BTreeMap, BTreeSet};

use referencing::{Draft, Resolver};
use serde_json::{Value, json};

/// Names of the types. `number` stands for the numbers that are not integers.
const TYPE_NAMES: [&str; 7] = ["null", "boolean", "integer", "number", "string", "array", "object"];

/// Set of JSON types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Types(u8);

impl Types {
    pub(super) const ALL: Types = Types((1 << TYPE_NAMES.len()) - 1);
    const NONE: Types = Types(0);

    fn named(name: &str) -> Types {
        let is_included = |known: &str| known == name || (known, name) == ("integer", "number");
        Types(
            TYPE_NAMES
                .iter()
                .enumerate()
                .filter(|(_, known)| is_included(known))
                .map(|(bit, _)| 1 << bit)
                .sum(),
        )
    }

    fn of(value: &Value) -> Types {
        Types::named(match value {
            Value::Null => "null",
            Value::Bool(_) => "boolean",
            Value::Number(number) if number.as_f64().is_some_and(|number| number.fract() == 0.0) => "integer",
            Value::Number(_) => "number",
            Value::String(_) => "string",
            Value::Array(_) => "array",
            Value::Object(_) => "object",
        })
    }

    fn union(all: impl Iterator<Item = Types>) -> Types {
        Types(all.fold(0, |bits, types| bits | types.0))
    }

    pub(super) fn common(self, other: Types) -> Types {
        Types(self.0 & other.0)
    }

    pub(super) fn without(self, other: Types) -> Types {
        Types(self.0 & !other.0)
    }

    pub(super) fn is_empty(self) -> bool {
        self == Types::NONE
    }

    /// Returns true if a value of the type with this name can occur.
    pub(super) fn overlaps(self, name: &str) -> bool {
        !self.common(Types::named(name)).is_empty()
    }

    pub(super) fn holds(self, value: &Value) -> bool {
        !self.common(Types::of(value)).is_empty()
    }

    /// Returns one set for each type.
    pub(super) fn split(self) -> impl Iterator<Item = Types> {
        (0..TYPE_NAMES.len()).map(move |bit| Types(self.0 & (1 << bit))).filter(|types| !types.is_empty())
    }
}

impl std::fmt::Display for Types {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut names: Vec<_> = self.split().map(|one| TYPE_NAMES[one.0.trailing_zeros() as usize]).collect();
        if names.contains(&"number") {
            names.retain(|&name| name != "integer");
        }
        match *self {
            Types::ALL => f.write_str("any type"),
            Types::NONE => f.write_str("no value"),
            _ => f.write_str(&names.join(" or ")),
        }
    }
}

/// Schema within a document, with the base address of its `$ref`s.
#[derive(Clone)]
pub(super) struct Subschema<'a> {
    value: &'a Value,
    resolver: Resolver<'a>,
    draft: Draft,
}

impl<'a> Subschema<'a> {
    pub(super) fn new(value: &'a Value, resolver: Resolver<'a>, draft: Draft) -> Subschema<'a> {
        let resolver = resolver.in_subresource(draft.create_resource_ref(value)).unwrap_or(resolver);
        Subschema { value, resolver, draft }
    }

    /// Returns a number that identifies this place while its document lives.
    pub(super) fn address(&self) -> usize {
        std::ptr::from_ref(self.value).addr()
    }

    pub(super) fn get(&self, keyword: &str) -> Option<&'a Value> {
        self.value.get(keyword)
    }

    pub(super) fn wrap(&self, value: &'a Value) -> Subschema<'a> {
        Subschema::new(value, self.resolver.clone(), self.draft)
    }

    /// Returns the schema under a keyword.
    pub(super) fn child(&self, keyword: &str) -> Option<Subschema<'a>> {
        self.get(keyword).filter(|value| !value.is_array()).map(|value| self.wrap(value))
    }

    /// Returns the schemas in the array under a keyword.
    pub(super) fn children(&self, keyword: &str) -> Vec<Subschema<'a>> {
        self.get(keyword)
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .map(|value| self.wrap(value))
            .collect()
    }

    /// Returns the entries of the object under a keyword.
    pub(super) fn entries(&self, keyword: &str) -> impl Iterator<Item = (&'a str, &'a Value)> + use<'a> {
        self.get(keyword)
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
            .map(|(name, value)| (name.as_str(), value))
    }

    /// Returns the schema of one entry of the object under a keyword.
    pub(super) fn entry(&self, keyword: &str, name: &str) -> Option<Subschema<'a>> {
        Some(self.wrap(self.get(keyword)?.get(name)?))
    }

    /// Returns the schema that `$ref` names.
    fn target(&self) -> Option<Subschema<'a>> {
        let (value, resolver, draft) = self.resolver.lookup(self.get("$ref")?.as_str()?).ok()?.into_inner();
        Some(Subschema { value, resolver, draft })
    }

    /// Returns true if more than `limit` schemas lead from one to the next for the same value, anywhere below this one.
    pub(super) fn has_chain_longer_than(&self, limit: usize) -> bool {
        let (mut lengths, mut seen, mut open) = (BTreeMap::new(), BTreeSet::new(), vec![self.clone()]);
        while let Some(schema) = open.pop() {
            if seen.insert(schema.address()) {
                if schema.chain_length(limit, &mut lengths) > limit {
                    return true;
                }
                open.extend(
                    schema
                        .draft
                        .subresources_of(schema.value)
                        .map(|value| schema.wrap(value))
                        .chain(schema.target()),
                );
            }
        }
        false
    }

    /// Returns the length of the longest chain from here. It stops counting after `room` more schemas.
    fn chain_length(&self, room: usize, lengths: &mut BTreeMap<usize, usize>) -> usize {
        if let Some(&length) = lengths.get(&self.address()) {
            return length;
        }
        let Some(room) = room.checked_sub(1) else { return 1 };
        // The validator stops at a cycle.
        lengths.insert(self.address(), 0);
        let lists = ["allOf", "anyOf", "oneOf"].into_iter().flat_map(|keyword| self.children(keyword));
        let singles = ["not", "if", "then", "else"].into_iter().filter_map(|keyword| self.child(keyword));
        let dependent =
            ["dependencies", "dependentSchemas"].into_iter().flat_map(|keyword| self.entries(keyword));
        let next =
            lists.chain(singles).chain(dependent.map(|(_, value)| self.wrap(value))).chain(self.target());
        let length = 1 + next.map(|next| next.chain_length(room, lengths)).max().unwrap_or(0);
        lengths.insert(self.address(), length);
        length
    }

    /// Returns all schemas that a value must match: these, and those of `$ref` and `allOf`.
    pub(super) fn parts(mut open: Vec<Subschema<'a>>) -> Vec<Subschema<'a>> {
        let (mut parts, mut seen) = (Vec::new(), BTreeSet::new());
        while let Some(schema) = open.pop() {
            if !seen.insert(schema.address()) {
                continue;
            }
            if let Some(target) = schema.target() {
                open.push(target);
                // Old drafts ignore the keywords beside a `$ref`.
                if matches!(schema.draft, Draft::Draft4 | Draft::Draft6 | Draft::Draft7) {
                    continue;
                }
            }
            open.extend(schema.children("allOf"));
            parts.push(schema);
        }
        parts
    }

    /// Returns the values of `enum` or `const`.
    pub(super) fn values(&self) -> Option<&'a [Value]> {
        self.get("const").map(std::slice::from_ref).or_else(|| Some(self.get("enum")?.as_array()?))
    }

    pub(super) fn types(&self) -> Types {
        let declared = match (self.value, self.get("type")) {
            (Value::Bool(false), _) => Types::NONE,
            (_, Some(Value::String(name))) => Types::named(name),
            (_, Some(Value::Array(names))) => {
                Types::union(names.iter().filter_map(Value::as_str).map(Types::named))
            }
            _ => Types::ALL,
        };
        self.values().map_or(declared, |values| declared.common(Types::union(values.iter().map(Types::of))))
    }

    pub(super) fn is_false(&self) -> bool {
        *self.value == false
    }

    /// Returns the schemas for the property with this name.
    pub(super) fn property(&self, name: &str) -> Vec<Subschema<'a>> {
        let by_pattern = self.entries("patternProperties").filter(|(pattern, _)| matches(pattern, name));
        let found: Vec<_> =
            by_pattern.map(|(_, value)| self.wrap(value)).chain(self.entry("properties", name)).collect();
        if found.is_empty() { self.child("additionalProperties").into_iter().collect() } else { found }
    }

    /// Returns the number of items at the start of an array that have a schema of their own.
    pub(super) fn tuple_length(&self) -> usize {
        self.get("prefixItems").or(self.get("items")).and_then(Value::as_array).map_or(0, Vec::len)
    }

    /// Returns the schema of the item at this index.
    pub(super) fn item(&self, index: usize) -> Option<Subschema<'a>> {
        let (first, rest) = match self.get("items") {
            Some(Value::Array(_)) => ("items", "additionalItems"),
            _ => ("prefixItems", "items"),
        };
        self.get(first)
            .and_then(|tuple| tuple.get(index))
            .map(|value| self.wrap(value))
            .or_else(|| self.child(rest))
    }
}

/// Matches a name with the same dialect of regular expressions that validation uses.
fn matches(pattern: &str, name: &str) -> bool {
    jsonschema::validator_for(&json!({ "pattern": pattern }))
        .is_ok_and(|validator| validator.is_valid(&json!(name)))
}
