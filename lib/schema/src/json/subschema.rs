//! A place in a JSON Schema, and the keywords that its draft knows.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use referencing::{Draft, Resolver};
use serde_json::{Map, Value};

/// Names of the types. `number` stands for the numbers that are not integers.
const TYPE_NAMES: [&str; 7] = ["null", "boolean", "integer", "number", "string", "array", "object"];

/// Keywords whose text is only for people.
const NOTES: [&str; 3] = ["$comment", "description", "title"];

/// Returns the members of an object that are not [`NOTES`]. In data, no key is a note.
fn without_notes(object: &Map<String, Value>, is_data: bool) -> impl Iterator<Item = (&String, &Value)> {
    object.iter().filter(move |(key, value)| is_data || !value.is_string() || !NOTES.contains(&key.as_str()))
}

/// Returns true if two objects have the same keys, apart from notes.
fn have_same_keys(ours: &Map<String, Value>, theirs: &Map<String, Value>, is_data: bool) -> bool {
    without_notes(ours, is_data).count() == without_notes(theirs, is_data).count()
        && without_notes(ours, is_data).all(|(key, _)| theirs.contains_key(key))
}

/// Set of JSON types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Types(u8);

impl Types {
    pub(super) const ALL: Types = Types((1 << TYPE_NAMES.len()) - 1);
    const NONE: Types = Types(0);

    pub(super) fn named(name: &str) -> Types {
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
            Value::Number(_) => return Types::named("number").without(Types::named("integer")),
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

    /// Returns the value of a keyword, unless validation ignores it in this draft.
    pub(super) fn get(&self, keyword: &str) -> Option<&'a Value> {
        let value = self.value.get(keyword)?;
        let (first, last) = match keyword {
            "const" | "contains" | "propertyNames" => (Draft::Draft6, Draft::Draft202012),
            "contentEncoding" | "contentMediaType" => (Draft::Draft6, Draft::Draft7),
            "if" | "then" | "else" => (Draft::Draft7, Draft::Draft202012),
            "dependentRequired"
            | "dependentSchemas"
            | "maxContains"
            | "minContains"
            | "unevaluatedItems"
            | "unevaluatedProperties" => (Draft::Draft201909, Draft::Draft202012),
            "$recursiveRef" => (Draft::Draft201909, Draft::Draft201909),
            "$dynamicRef" | "prefixItems" => (Draft::Draft202012, Draft::Draft202012),
            _ => return Some(value),
        };
        (first..=last).contains(&self.draft).then_some(value)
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
        let mut lengths = BTreeMap::new();
        let mut seen = BTreeSet::new();
        let mut open = vec![self.clone()];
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
        let length =
            1 + self.for_same_value().iter().map(|next| next.chain_length(room, lengths)).max().unwrap_or(0);
        lengths.insert(self.address(), length);
        length
    }

    /// Returns the schemas directly below this one that can apply to the same value.
    pub(super) fn for_same_value(&self) -> Vec<Subschema<'a>> {
        let lists = ["allOf", "anyOf", "oneOf"].into_iter().flat_map(|keyword| self.children(keyword));
        let singles = ["not", "if", "then", "else"].into_iter().filter_map(|keyword| self.child(keyword));
        let dependent =
            ["dependencies", "dependentSchemas"].into_iter().flat_map(|keyword| self.entries(keyword));
        lists
            .chain(singles)
            .chain(dependent.map(|(_, value)| self.wrap(value)))
            .chain(self.target())
            .collect()
    }

    /// Returns true if the schema has a reference whose target depends on the way to it.
    pub(super) fn has_dynamic_reference(&self) -> bool {
        self.get("$dynamicRef").or(self.get("$recursiveRef")).is_some()
    }

    /// Returns true if both schemas and all that they refer to are equal, except for [`NOTES`]. Adds the number of compared
    /// values to `work`.
    pub(super) fn is_same_as(&self, other: &Subschema<'a>, work: &mut usize) -> bool {
        // Pairs to compare, from the back. The flag is true within `const` and `enum`, whose content is data.
        let mut pending = VecDeque::from([(self.clone(), other.clone(), false)]);
        let mut followed_references = BTreeSet::new();
        while let Some((one, other, is_data)) = pending.pop_back() {
            *work += 1;
            if one.draft != other.draft || one.has_dynamic_reference() {
                return false;
            }

            match (one.value, other.value) {
                (Value::Object(ours), Value::Object(theirs)) => {
                    if !have_same_keys(ours, theirs, is_data) {
                        return false;
                    }
                    match (one.target(), other.target()) {
                        (None, None) => {}
                        (Some(_), None) | (None, Some(_)) => return false,
                        (Some(ours), Some(theirs)) => {
                            // References come last, because most differences are near.
                            if followed_references.insert((ours.address(), theirs.address())) {
                                pending.push_front((ours, theirs, false));
                            }
                        }
                    }

                    *work += ours.len();
                    for (key, value) in without_notes(ours, is_data) {
                        let holds_data = is_data || key == "const" || key == "enum";
                        pending.push_back((one.wrap(value), other.wrap(&theirs[key]), holds_data));
                    }
                }
                (Value::Array(ours), Value::Array(theirs)) if ours.len() == theirs.len() => {
                    *work += ours.len();
                    for (ours, theirs) in ours.iter().zip(theirs) {
                        pending.push_back((one.wrap(ours), other.wrap(theirs), is_data));
                    }
                }
                (ours, theirs) if ours != theirs => return false,
                _ => {}
            }
        }
        true
    }

    /// Returns all schemas that a value must match: these, and those of `$ref` and `allOf`.
    pub(super) fn parts(mut open: Vec<Subschema<'a>>) -> Vec<Subschema<'a>> {
        let mut parts = Vec::new();
        let mut seen = BTreeSet::new();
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

    /// Returns the values of `const` and of `enum`.
    pub(super) fn value_lists(&self) -> impl Iterator<Item = &'a [Value]> + use<'a> {
        let listed = self.get("enum").and_then(Value::as_array).map(Vec::as_slice);
        self.get("const").map(std::slice::from_ref).into_iter().chain(listed)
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
        self.value_lists()
            .fold(declared, |types, values| types.common(Types::union(values.iter().map(Types::of))))
    }

    pub(super) fn is_false(&self) -> bool {
        *self.value == false
    }
}

/// Returns true if a list has this value. As in validation, `1` and `1.0` are equal.
pub(super) fn is_listed(list: &[Value], value: &Value) -> bool {
    list.iter().any(|listed| are_equal(listed, value))
}

fn are_equal(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) if one.is_f64() != other.is_f64() => {
            one.as_f64() == other.as_f64()
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| are_equal(one, other))
        }
        (Value::Object(one), Value::Object(other)) => {
            one.len() == other.len()
                && one.iter().all(|(key, one)| other.get(key).is_some_and(|other| are_equal(one, other)))
        }
        _ => one == other,
    }
}
