//! The values that a writer can produce at one place, as a list of schemas that all apply.

use serde_json::Value;

use super::keywords;
use super::members::{Member, Side};
use crate::json::subschema::{Subschema, Types, is_listed};

pub(super) const CHOICES: [&str; 2] = ["anyOf", "oneOf"];

/// Levels of properties in which [`Writer::excludes`] looks for a difference.
const EXCLUSION_DEPTH: usize = 2;

/// Branch of an `anyOf` or `oneOf` that the values match.
#[derive(Clone)]
pub(super) struct Choice<'a> {
    pub owner: Subschema<'a>,
    pub keyword: &'static str,
    pub position: usize,
}

#[derive(Clone)]
pub(super) struct Writer<'a> {
    /// Schemas that all apply. Without any, every value is possible.
    pub parts: Vec<Subschema<'a>>,
    pub types: Types,
    /// Branches that are among the parts.
    pub chosen: Vec<Choice<'a>>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(schemas: Vec<Subschema<'a>>) -> Writer<'a> {
        Writer { parts: Vec::new(), types: Types::ALL, chosen: Vec::new() }.and(schemas)
    }

    pub(super) fn and(mut self, schemas: Vec<Subschema<'a>>) -> Writer<'a> {
        for part in Subschema::parts(schemas) {
            self.types = self.types.common(part.types());
            if self.parts.iter().all(|known| known.address() != part.address()) {
                self.parts.push(part);
            }
        }
        self
    }

    /// Returns one writer for each branch of an `anyOf` or `oneOf`, or `None` if no choice is left.
    pub(super) fn branches(&self) -> Option<Vec<Writer<'a>>> {
        let mut choices = self.parts.iter().flat_map(|part| CHOICES.map(|keyword| (part, keyword)));
        let (owner, keyword) = choices.find(|(part, keyword)| {
            let is_made =
                |choice: &Choice<'_>| choice.owner.address() == part.address() && choice.keyword == *keyword;
            part.get(keyword).is_some() && !self.chosen.iter().any(is_made)
        })?;
        let with = |(position, branch)| {
            let mut writer = self.clone().and(vec![branch]);
            writer.chosen.push(Choice { owner: owner.clone(), keyword, position });
            writer
        };
        Some(owner.children(keyword).into_iter().enumerate().map(with).collect())
    }

    pub(super) fn gather<I: IntoIterator<Item = Subschema<'a>>>(
        &self,
        pick: impl Fn(&Subschema<'a>) -> I,
    ) -> Vec<Subschema<'a>> {
        self.parts.iter().flat_map(pick).collect()
    }

    pub(super) fn member(&self, member: Member<'_>) -> Vec<Subschema<'a>> {
        self.gather(|part| part.member(member, Side::Writer))
    }

    /// Returns all values, or `None` unless an `enum` or `const` lists them.
    pub(super) fn values(&self) -> Option<Vec<&'a Value>> {
        let lists: Vec<_> = self.parts.iter().flat_map(Subschema::value_lists).collect();
        let (first, others) = lists.split_first()?;
        let is_possible =
            |value: &&Value| self.types.holds(value) && others.iter().all(|list| is_listed(list, value));
        Some(first.iter().filter(is_possible).collect())
    }

    /// Returns the branches of each `oneOf` that were not chosen. No value matches them.
    pub(super) fn rejected_branches(&self) -> Vec<Subschema<'a>> {
        let others = |choice: &Choice<'a>| {
            let mut branches = choice.owner.children(choice.keyword);
            branches.remove(choice.position);
            branches
        };
        self.chosen.iter().filter(|choice| choice.keyword == "oneOf").flat_map(others).collect()
    }

    /// Returns true if types, listed values, limits or required properties show that no value is also one of `other`.
    pub(super) fn excludes(&self, other: &Writer<'a>) -> bool {
        self.excludes_within(other, EXCLUSION_DEPTH)
    }

    fn excludes_within(&self, other: &Writer<'a>, depth: usize) -> bool {
        let parts = [&self.parts[..], &other.parts[..]].concat();
        let both = Writer { parts, types: self.types.common(other.types), chosen: Vec::new() };
        let lacks_a_property = || {
            let mut required = both.parts.iter().flat_map(|part| keywords::names(part.get("required")));
            required.any(|name| {
                let [one, other] = [self, other].map(|side| Writer::new(side.member(Member::Name(name))));
                one.excludes_within(&other, depth - 1)
            })
        };
        both.values().is_some_and(|values| values.is_empty())
            || both.types.split().all(|types| {
                keywords::have_contrary_limits(&both.parts, types)
                    || types.overlaps("object") && depth > 0 && lacks_a_property()
            })
    }
}
