//! Compares the keywords that choose between schemas or depend on one: `anyOf`, `oneOf`, `not`, `if` and `contains`.

use std::rc::Rc;

use serde_json::Value;

use super::writer::Writer;
use super::{Comparison, Found, because, undecided};
use crate::json::subschema::{Subschema, Types, is_listed};

/// Branch of an `anyOf` or `oneOf` of the reader.
pub(super) struct Branch<'a> {
    values: Writer<'a>,
    /// Its `enum` or `const`, which rules out most branches of a long list of constants quickly.
    listed: Option<&'a [Value]>,
}

impl<'a> Branch<'a> {
    fn new(schema: Subschema<'a>) -> Self {
        let values = Writer::new(vec![schema]);
        let listed = values.parts.iter().flat_map(Subschema::value_lists).next();
        Self { values, listed }
    }

    /// Returns false if the types or the listed values of a writer rule out this branch without a full comparison.
    fn may_match(&self, types: Types, values: Option<&[&Value]>) -> bool {
        if self.values.types.common(types).is_empty() {
            return false;
        }
        match (self.listed, values) {
            (Some(listed), Some(values)) => values.iter().any(|value| is_listed(listed, value)),
            _ => true,
        }
    }
}

/// Branches that are ruled out by their types or constants for the cost of one comparison.
const BRANCHES_PER_COMPARISON: usize = 100;

impl<'a> Comparison<'a> {
    /// Looks for a branch of the reader's `anyOf` or `oneOf` (`keyword`) for each type of the writer. If none accepts the type,
    /// returns the incompatibilities of the branch that has the fewest.
    pub(super) fn choice(
        &mut self,
        reader: &Subschema<'a>,
        keyword: &'static str,
        writer: &Writer<'a>,
    ) -> Found {
        let new_branches = || reader.children(keyword).into_iter().map(Branch::new).collect();
        let branches =
            Rc::clone(self.branches.entry((reader.address(), keyword)).or_insert_with(new_branches));

        let mut found = Vec::new();
        for types in writer.types.split() {
            found.extend(self.choice_for_type(&branches, keyword, &Writer { types, ..writer.clone() }));
        }
        found
    }

    /// Looks for a branch of an `anyOf` or `oneOf` (`keyword`) that accepts a writer with one type.
    fn choice_for_type(&mut self, branches: &[Branch<'a>], keyword: &str, writer: &Writer<'a>) -> Found {
        let listed_values = writer.values();
        let allows_no_value = listed_values.as_ref().is_some_and(Vec::is_empty);
        if !self.spend(branches.len() / BRANCHES_PER_COMPARISON) || allows_no_value {
            return Vec::new();
        }

        let possible: Vec<_> = branches
            .iter()
            .filter(|branch| branch.may_match(writer.types, listed_values.as_deref()))
            .map(|branch| &branch.values)
            .collect();
        let Some((position, reasons)) = self.closest_branch(&possible, writer) else {
            let allowed = match listed_values {
                Some(values) => super::keywords::quoted(values[0]),
                None => writer.types.to_string(),
            };
            return because(format!("the writer allows {allowed}, but no branch of the reader does"));
        };

        // `oneOf` also rejects a value that matches a second branch.
        if reasons.is_empty() && keyword == "oneOf" {
            return self.only_branch(&possible, position, writer);
        }
        reasons
    }

    /// Returns the position of the first branch with the fewest incompatibilities, and those.
    fn closest_branch(&mut self, branches: &[&Writer<'a>], writer: &Writer<'a>) -> Option<(usize, Found)> {
        let mut closest: Option<(usize, Found)> = None;
        for (position, branch) in branches.iter().enumerate() {
            let reasons = self.accepts(&branch.parts, writer);
            if reasons.is_empty() {
                return Some((position, reasons));
            }
            if closest.as_ref().is_none_or(|(_, fewest)| reasons.len() < fewest.len()) {
                closest = Some((position, reasons));
            }
        }
        closest
    }

    /// Checks that no value of a writer with one type matches a second branch of a `oneOf`.
    fn only_branch(&mut self, branches: &[&Writer<'a>], matching: usize, writer: &Writer<'a>) -> Found {
        let mut rejected = None;
        for (_, other) in branches.iter().enumerate().filter(|(position, _)| *position != matching) {
            if !self.spend(1) || writer.excludes(other) {
                continue;
            }
            let overlap = Writer { types: other.types.common(writer.types), ..(*other).clone() };
            let rejected = rejected.get_or_insert_with(|| writer.rejected_branches());
            // Confluent's rule: events are added to a `oneOf` as open objects, which nothing but convention tells apart.
            let is_assumed =
                !self.is_exact && writer.types.overlaps("object") && !self.proves(&other.parts, writer);
            if !is_assumed && !rejected.iter().any(|branch| self.covers(branch, &overlap)) {
                let types = writer.types;
                return undecided(&format!(
                    "each {types} of the writer matches only one branch of the reader's oneOf"
                ));
            }
        }
        Vec::new()
    }

    /// Returns true if all values of `narrow` match all of `wide`, without Confluent's exceptions.
    fn proves(&mut self, wide: &[Subschema<'a>], narrow: &Writer<'a>) -> bool {
        let was_exact = std::mem::replace(&mut self.is_exact, true);
        let found = self.accepts(wide, narrow);
        self.is_exact = was_exact;
        found.is_empty()
    }

    fn covers(&mut self, wide: &Subschema<'a>, narrow: &Writer<'a>) -> bool {
        self.proves(&Subschema::parts(vec![wide.clone()]), narrow)
    }

    fn are_equivalent(&mut self, one: &Subschema<'a>, other: &Subschema<'a>) -> bool {
        self.covers(one, &Writer::new(vec![other.clone()]))
            && self.covers(other, &Writer::new(vec![one.clone()]))
    }

    pub(super) fn negation(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let Some(ours) = reader.child("not").map(|schema| Writer::new(vec![schema])) else {
            return Vec::new();
        };
        if writer.excludes(&ours)
            || writer.gather(|part| part.child("not")).iter().any(|theirs| self.covers(theirs, &ours))
        {
            return Vec::new();
        }
        undecided("the writer excludes the values that the reader excludes with \"not\"")
    }

    /// Compares `then` and `else` with those of the same `if`.
    pub(super) fn condition(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let Some(ours) = reader.child("if") else { return Vec::new() };

        let mut if_true = Vec::new();
        let mut if_false = Vec::new();
        for part in &writer.parts {
            if let Some(theirs) = part.child("if").filter(|theirs| self.are_equivalent(theirs, &ours)) {
                if_true.extend(part.child("then").into_iter().chain([theirs]));
                if_false.extend(part.child("else"));
            }
        }
        if if_true.is_empty() {
            return because("the reader has a condition (\"if\") that the writer does not have");
        }

        let mut found = Vec::new();
        for (keyword, theirs) in [("then", if_true), ("else", if_false)] {
            let ours = Subschema::parts(reader.child(keyword).into_iter().collect());
            found.extend(self.accepts(&ours, &writer.clone().and(theirs)).into_iter().map(|mut found| {
                found.reason = format!("in {keyword:?}, {}", found.reason);
                found
            }));
        }
        found
    }

    /// Compares `contains` together with `minContains` and `maxContains`.
    pub(super) fn contains(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let Some(ours) = reader.child("contains") else { return Vec::new() };
        let count = |schema: &Subschema<'_>, keyword| schema.get(keyword).and_then(Value::as_f64);
        let least = |schema: &Subschema<'_>| count(schema, "minContains").unwrap_or(1.0);
        let most = |schema: &Subschema<'_>| count(schema, "maxContains").unwrap_or(f64::INFINITY);

        let mut has_enough = least(reader) == 0.0;
        let mut has_few = most(reader).is_infinite();
        for part in &writer.parts {
            let Some(theirs) = part.child("contains") else { continue };
            has_enough |=
                least(part) >= least(reader) && self.covers(&ours, &Writer::new(vec![theirs.clone()]));
            has_few |= most(part) <= most(reader) && self.covers(&theirs, &Writer::new(vec![ours.clone()]));
        }

        if has_enough && has_few {
            Vec::new()
        } else {
            because("the reader's \"contains\" accepts less than the writer allows")
        }
    }

    pub(super) fn property_names(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let ours = Subschema::parts(reader.child("propertyNames").into_iter().collect());
        let mut theirs = Writer::new(writer.gather(|part| part.child("propertyNames")));
        theirs.types = theirs.types.common(Types::named("string"));
        if self.accepts(&ours, &theirs).is_empty() {
            return Vec::new();
        }
        because("the reader's \"propertyNames\" accepts less than the writer allows")
    }
}
