//! Compatibility of JSON Schemas: the reader must accept every value that the writer allows.
//!
//! Like Confluent's registry, this compares keyword by keyword, and refuses what it cannot prove that way. It has three of
//! Confluent's exceptions: `format` is ignored, a required property with a default may be missing, and an object is assumed
//! to match only one branch of a `oneOf`.

mod conditions;
mod keywords;
mod members;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use self::conditions::Branch;
use self::members::{Member, Side};
use self::writer::{CHOICES, Writer};
use super::subschema::{Subschema, Types};
use crate::compatibility::Incompatibility;
use crate::limits::{MAX_COMPARISONS, MAX_DEPTH, MAX_INCOMPATIBILITIES};

/// Comparisons that matching one name with one pattern counts as, since it compiles the pattern.
const PATTERN_COST: usize = 100;

/// Pairs of JSON values that are tested for equality for the cost of one comparison.
const VALUES_PER_COMPARISON: usize = 100;

const OPEN_WRITER: &str = "the writer allows any value here, because its object is open, but the reader does not; \
    optional properties can be added only to an object that had \"additionalProperties\": false";

type Found = Vec<Incompatibility>;

/// Returns the reasons why `reader` does not accept all values of `writer`.
pub(super) fn compare<'a>(reader: Subschema<'a>, writer: Subschema<'a>) -> Found {
    let mut comparison = Comparison::default();
    let found = comparison.check(vec![reader], vec![writer]);
    if comparison.has_given_up {
        undecided("the schemas are compatible, because they are too complex")
    } else {
        found
    }
}

fn because(reason: impl Into<String>) -> Found {
    vec![Incompatibility { path: String::new(), reason: reason.into() }]
}

/// Returns the result for a question that the comparison cannot answer. That counts as incompatible.
fn undecided(question: &str) -> Found {
    because(format!("cannot decide if {question}"))
}

fn within(step: &str, mut found: Found) -> Found {
    for Incompatibility { path, .. } in &mut found {
        let dot = if path.is_empty() || path.starts_with('[') { "" } else { "." };
        *path = format!("{step}{dot}{path}");
    }
    found
}

/// Addresses of the reader's and the writer's parts, the writer's types, its choices, and [`Comparison::is_exact`].
type Key = (Vec<usize>, Vec<usize>, Types, Vec<(usize, &'static str, usize)>, bool);

#[derive(Default)]
struct Comparison<'a> {
    /// Results so far. A comparison in progress counts as compatible, which ends recursive schemas.
    known: BTreeMap<Key, Found>,
    /// Keys of the compatible results in their order. Each may rest on a comparison that is still in progress.
    compatible: Vec<Key>,
    /// Branches of the reader's choices, by address and keyword.
    branches: BTreeMap<(usize, &'static str), Rc<[Branch<'a>]>>,
    /// True while Confluent's exceptions do not apply, because a wrong "yes" would let other changes pass.
    is_exact: bool,
    depth: usize,
    cost: usize,
    has_given_up: bool,
}

impl<'a> Comparison<'a> {
    fn check(&mut self, reader: Vec<Subschema<'a>>, writer: Vec<Subschema<'a>>) -> Found {
        let reader = Subschema::parts(reader);
        let writer = Writer::new(writer);

        let has = |parts: &[Subschema<'a>], keyword| parts.iter().any(|part| part.get(keyword).is_some());
        // No data would be lost, but Confluent's registry refuses this, and a test with `kr dev` should show that.
        if !self.is_exact
            && has(&writer.parts, "if")
            && has(&reader, "type")
            && !["if", "anyOf", "oneOf"].into_iter().any(|keyword| has(&reader, keyword))
        {
            return because("the writer has a condition (\"if\") that the reader does not have");
        }
        self.accepts(&reader, &writer)
    }

    /// Counts work, and returns false once there was too much.
    fn spend(&mut self, cost: usize) -> bool {
        self.cost += cost;
        self.has_given_up |= self.cost > MAX_COMPARISONS || self.depth > 2 * MAX_DEPTH;
        !self.has_given_up
    }

    /// Returns the reasons why the reader, whose parts all apply, may reject a value of the writer. The result is cached. It is
    /// also empty if the comparison has used up its budget, which sets `has_given_up`.
    fn accepts(&mut self, reader: &[Subschema<'a>], writer: &Writer<'a>) -> Found {
        if !self.spend(reader.len() + writer.parts.len()) || reader.is_empty() || writer.types.is_empty() {
            return Vec::new();
        }

        let key = self.key_of(reader, writer);
        if let Some(found) = self.known.get(&key) {
            return found.clone();
        }

        // A comparison in progress counts as compatible, which ends the recursion of recursive schemas.
        self.known.insert(key.clone(), Vec::new());
        let compatible_before = self.compatible.len();
        let found = self.compare_parts(reader, writer);

        if found.is_empty() {
            self.compatible.push(key);
        } else {
            // The compatible results since then may rest on the assumption above, which was wrong.
            for assumed in self.compatible.drain(compatible_before..) {
                self.known.remove(&assumed);
            }
            self.known.insert(key, found.clone());
        }
        found
    }

    /// Returns the key under which the result of a comparison is cached.
    fn key_of(&self, reader: &[Subschema<'a>], writer: &Writer<'a>) -> Key {
        let addresses = |parts: &[Subschema<'_>]| parts.iter().map(Subschema::address).collect();
        let chosen =
            writer.chosen.iter().map(|choice| (choice.owner.address(), choice.keyword, choice.position));
        (addresses(reader), addresses(&writer.parts), writer.types, chosen.collect(), self.is_exact)
    }

    /// Compares the changed parts of the reader with the writer, or with each of its branches if it has a choice left.
    /// Returns the first distinct incompatibilities.
    fn compare_parts(&mut self, reader: &[Subschema<'a>], writer: &Writer<'a>) -> Found {
        let changed: Vec<_> =
            reader.iter().filter(|part| !self.is_unchanged(part, writer)).cloned().collect();
        self.depth += 1;
        let all: Found = match writer.branches() {
            Some(branches) if !changed.is_empty() => {
                branches.iter().flat_map(|branch| self.accepts(&changed, branch)).collect()
            }
            _ => changed.iter().flat_map(|part| self.part(part, writer)).collect(),
        };
        self.depth -= 1;

        let mut distinct = Found::new();
        for incompatibility in all {
            if distinct.len() < MAX_INCOMPATIBILITIES && !distinct.contains(&incompatibility) {
                distinct.push(incompatibility);
            }
        }
        distinct
    }

    /// Returns true if the writer has the same schema among its parts.
    fn is_unchanged(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> bool {
        let mut values = 0;
        let is_unchanged = writer.parts.iter().any(|part| part.is_same_as(reader, &mut values));
        self.spend(values / VALUES_PER_COMPARISON);
        is_unchanged
    }

    /// Compares the keywords of one schema of the reader with a writer that has no choices left.
    fn part(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        if !writer.types.without(reader.types()).is_empty() {
            return because(format!(
                "the writer allows {}, but the reader accepts {}",
                writer.types,
                reader.types()
            ));
        }
        if reader.has_dynamic_reference() {
            return undecided("the writer's values match the reader's dynamic reference");
        }

        let mut found = keywords::compare(reader, writer, self.is_exact);
        if writer.types.overlaps("object") {
            found.extend(self.properties(reader, writer));
            found.extend(self.property_names(reader, writer));
        }
        if writer.types.overlaps("array") {
            found.extend(self.items(reader, writer));
            found.extend(self.contains(reader, writer));
        }

        let writer_has = |keyword| writer.parts.iter().any(|part| part.get(keyword).is_some());
        if reader.get("oneOf").is_some() && writer_has("anyOf") && !writer_has("oneOf") {
            found.extend(because(
                "the writer has anyOf, whose branches may overlap, but the reader has oneOf",
            ));
            return found;
        }

        for keyword in CHOICES.into_iter().filter(|keyword| reader.get(keyword).is_some()) {
            found.extend(self.choice(reader, keyword, writer));
        }
        found.extend(self.negation(reader, writer));
        found.extend(self.condition(reader, writer));
        found
    }

    /// Compares the properties of objects: named ones, patterns, additional ones, and schemas that depend on a property.
    fn properties(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        // Each name and pattern that either side lists is compared.
        let mut schemas = writer.gather(|part| part.evaluators(Side::Writer));
        schemas.extend(reader.evaluators(Side::Reader));
        let keys = |keyword| -> BTreeSet<&'a str> {
            schemas.iter().flat_map(|part| part.entries(keyword)).map(|(name, _)| name).collect()
        };
        let names = keys("properties");
        let patterns = keys("patternProperties");
        let cost_per_name = patterns.len() * PATTERN_COST + schemas.len() / 2;
        if !self.spend(names.len() * cost_per_name) {
            return Vec::new();
        }

        let mut found = Vec::new();
        for name in names {
            found.extend(within(name, self.property(reader, writer, Member::Name(name))));
        }
        for pattern in patterns {
            found.extend(within(
                &format!("/{pattern}/"),
                self.property(reader, writer, Member::Pattern(pattern)),
            ));
        }
        found.extend(self.additional_properties(reader, writer));
        found.extend(self.dependent_schemas(reader, writer));
        found
    }

    /// Compares the schemas for the properties that neither a name nor a pattern covers.
    fn additional_properties(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let of_reader = reader.member(Member::Other, Side::Reader);
        let of_writer = writer.member(Member::Other);
        if of_reader.iter().any(Subschema::is_false) && !of_writer.iter().any(Subschema::is_false) {
            return because("the writer allows additional properties, but the reader does not");
        }
        within("*", self.check(of_reader, of_writer))
    }

    /// Compares the schemas that apply to an object only if it has a certain property.
    fn dependent_schemas(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let mut found = Vec::new();
        // An array lists required names instead of a schema. `keywords::compare` checks those.
        for keyword in ["dependencies", "dependentSchemas"] {
            for (name, value) in reader.entries(keyword).filter(|(_, value)| !value.is_array()) {
                let mut theirs = writer.clone().and(writer.gather(|part| part.entry(keyword, name)));
                theirs.types = theirs.types.common(Types::named("object"));
                found.extend(self.accepts(&Subschema::parts(vec![reader.wrap(value)]), &theirs));
            }
        }
        found
    }

    fn property(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>, member: Member<'_>) -> Found {
        let ours = reader.member(member, Side::Reader);
        let theirs = writer.member(member);
        let is_closed = ours.iter().any(Subschema::is_false);
        let is_open = theirs.is_empty();
        let is_conditional = || reader.evaluators(Side::Writer).len() > reader.evaluators(Side::Reader).len();

        match self.check(ours, theirs) {
            found if found.is_empty() => found,
            _ if is_closed && is_conditional() => {
                undecided("the reader's \"unevaluatedProperties\" allows this property")
            }
            _ if is_closed => because("the writer allows this property, but the reader does not"),
            _ if is_open => because(OPEN_WRITER),
            found => found,
        }
    }

    fn items(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let longest =
            |schemas: Vec<Subschema<'a>>| schemas.iter().map(Subschema::tuple_length).max().unwrap_or(0);
        let theirs = longest(writer.gather(|part| part.evaluators(Side::Writer)));
        if reader.tuple_length() > 0 && theirs == 0 {
            return because("the reader has a schema for each position, but the writer does not");
        }
        let length = longest(reader.evaluators(Side::Reader)).max(theirs);
        let mut found = Vec::new();
        for index in 0..=length {
            let step = if index < length { format!("[{index}]") } else { "[]".to_owned() };
            let item = Member::Item(index);
            found.extend(within(&step, self.check(reader.member(item, Side::Reader), writer.member(item))));
        }
        found
    }
}
