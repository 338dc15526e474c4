//! The schemas that apply to one property of an object, or to one item of an array.
//!
//! Where that is not certain, the answer errs on the safe side: a reader may get more schemas than apply, and a writer
//! fewer.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::json::subschema::Subschema;

/// Role of a schema in a comparison.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Reader,
    Writer,
}

/// Properties or items that a comparison treats alike.
#[derive(Clone, Copy)]
pub(super) enum Member<'a> {
    Name(&'a str),
    /// Properties that match this pattern, and that neither schema names.
    Pattern(&'a str),
    /// Properties that neither schema names or matches.
    Other,
    Item(usize),
}

impl<'a> Subschema<'a> {
    /// Returns the schemas for a member, including `unevaluatedProperties` or `unevaluatedItems`.
    pub(super) fn member(&self, member: Member<'_>, side: Side) -> Vec<Subschema<'a>> {
        let keyword = if let Member::Item(_) = member { "unevaluatedItems" } else { "unevaluatedProperties" };
        let is_evaluated = |other: &Subschema<'a>| {
            let may_evaluate = match member {
                Member::Pattern(pattern) => other.may_match(pattern),
                Member::Item(_) => other.get("contains").is_some(),
                Member::Name(_) | Member::Other => false,
            };
            !other.own_member(member, side).is_empty()
                || other.address() != self.address() && other.get(keyword).is_some()
                || side == Side::Writer && (may_evaluate || other.has_dynamic_reference())
        };

        let mut found = self.own_member(member, side);
        if let Some(unevaluated) = self.child(keyword)
            && !self.evaluators(side).iter().any(is_evaluated)
        {
            found.push(unevaluated);
        }
        found
    }

    fn own_member(&self, member: Member<'_>, side: Side) -> Vec<Subschema<'a>> {
        let found: Vec<_> = match member {
            Member::Item(index) => return self.item(index).into_iter().collect(),
            Member::Name(name) => {
                let by_pattern =
                    self.entries("patternProperties").filter(|(pattern, _)| matches(pattern, name));
                by_pattern.map(|(_, value)| self.wrap(value)).chain(self.entry("properties", name)).collect()
            }
            Member::Pattern(pattern) => match self.entry("patternProperties", pattern) {
                // Another pattern can take a name away from `additionalProperties`.
                None if side == Side::Writer && self.may_match(pattern) => return Vec::new(),
                own => own.into_iter().collect(),
            },
            Member::Other => Vec::new(),
        };
        if found.is_empty() { self.child("additionalProperties").into_iter().collect() } else { found }
    }

    /// Returns true if a name may match both this pattern and one of the schema.
    fn may_match(&self, pattern: &str) -> bool {
        self.entries("patternProperties").any(|(own, _)| {
            let one = literal_start(own);
            let other = literal_start(pattern);
            one.starts_with(other) || other.starts_with(one)
        })
    }

    /// Returns the schemas whose properties and items count as evaluated for this one: for a reader those that always
    /// apply, and for a writer all that can. Without an `unevaluated` keyword, it is only this one.
    pub(super) fn evaluators(&self, side: Side) -> Vec<Subschema<'a>> {
        let mut open = vec![self.clone()];
        if self.get("unevaluatedProperties").or(self.get("unevaluatedItems")).is_none() {
            return open;
        }
        if side == Side::Reader {
            return Subschema::parts(open);
        }

        let mut found = Vec::new();
        let mut seen = BTreeSet::new();
        while let Some(schema) = open.pop() {
            if seen.insert(schema.address()) {
                open.extend(schema.for_same_value());
                found.push(schema);
            }
        }
        found
    }

    /// Returns the number of items at the start of an array that have a schema of their own.
    pub(super) fn tuple_length(&self) -> usize {
        self.get("prefixItems").or(self.get("items")).and_then(Value::as_array).map_or(0, Vec::len)
    }

    fn item(&self, index: usize) -> Option<Subschema<'a>> {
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

/// Returns the text with which all names start that match a pattern.
fn literal_start(pattern: &str) -> &str {
    let Some(rest) = pattern.strip_prefix('^').filter(|rest| !rest.contains('|')) else { return "" };
    let length = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"_-".contains(c)).unwrap_or(rest.len());
    let is_last_optional = rest[length..].starts_with(['*', '?', '{']);
    &rest[..length.saturating_sub(is_last_optional.into())]
}

/// Matches a name with the same dialect of regular expressions that validation uses.
fn matches(pattern: &str, name: &str) -> bool {
    jsonschema::validator_for(&json!({ "pattern": pattern }))
        .is_ok_and(|validator| validator.is_valid(&json!(name)))
}
