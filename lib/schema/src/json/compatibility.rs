//! Compatibility of JSON Schemas: the reader must accept every value that the writer allows.
//!
//! Like Confluent's registry, this compares keyword by keyword, and refuses what it cannot prove that way. It also
//! assumes that the branches of a `oneOf` exclude each other, and ignores `format`.

use std::collections::{BTreeMap, BTreeSet};

use super::keywords;
use super::subschema::{Subschema, Types};
use crate::compatibility::Incompatibility;
use crate::limits::{MAX_COMPARISONS, MAX_DEPTH, MAX_INCOMPATIBILITIES};

const CHOICES: [&str; 2] = ["anyOf", "oneOf"];

/// Keywords whose schema is compared with the same keyword of the writer, with the type that they apply to.
const NESTED: [(&str, Option<&str>); 6] = [
    ("then", None),
    ("else", None),
    ("contains", Some("array")),
    ("unevaluatedItems", Some("array")),
    ("propertyNames", Some("object")),
    ("unevaluatedProperties", Some("object")),
];

/// Comparisons that matching one name with one pattern counts as, since it compiles the pattern.
const PATTERN_COST: usize = 100;

const OPEN_WRITER: &str = "the writer allows any value here, because its object is open, but the reader does not; \
    optional properties can be added only to an object that had \"additionalProperties\": false";

type Found = Vec<Incompatibility>;

/// Returns the reasons why `reader` does not accept all values of `writer`.
pub(super) fn compare<'a>(reader: Subschema<'a>, writer: Subschema<'a>) -> Found {
    let mut comparison = Comparison::default();
    let found = comparison.check(vec![reader], vec![writer]);
    if comparison.has_given_up { because("the schemas are too complex to compare") } else { found }
}

fn because(reason: impl Into<String>) -> Found {
    vec![Incompatibility { path: String::new(), reason: reason.into() }]
}

fn within(step: &str, mut found: Found) -> Found {
    for Incompatibility { path, .. } in &mut found {
        let dot = if path.is_empty() || path.starts_with('[') { "" } else { "." };
        *path = format!("{step}{dot}{path}");
    }
    found
}

/// Values that a writer can produce at one place.
#[derive(Clone)]
struct Writer<'a> {
    /// Schemas that all apply. Without any, every value is possible.
    parts: Vec<Subschema<'a>>,
    types: Types,
    /// Lists of branches of which one is already among the parts, by address and keyword.
    chosen: Vec<(usize, &'static str)>,
}

impl<'a> Writer<'a> {
    fn new(schemas: Vec<Subschema<'a>>) -> Writer<'a> {
        Writer { parts: Vec::new(), types: Types::ALL, chosen: Vec::new() }.and(schemas)
    }

    fn and(mut self, schemas: Vec<Subschema<'a>>) -> Writer<'a> {
        for part in Subschema::parts(schemas) {
            self.types = self.types.common(part.types());
            if self.parts.iter().all(|known| known.address() != part.address()) {
                self.parts.push(part);
            }
        }
        self
    }

    /// Returns one writer for each branch of an `anyOf` or `oneOf`, or `None` if no choice is left.
    fn branches(&self) -> Option<Vec<Writer<'a>>> {
        let mut choices = self.parts.iter().flat_map(|part| CHOICES.map(|keyword| (part, keyword)));
        let (part, keyword) = choices.find(|(part, keyword)| {
            part.get(keyword).is_some() && !self.chosen.contains(&(part.address(), keyword))
        })?;
        let mut rest = self.clone();
        rest.chosen.push((part.address(), keyword));
        Some(part.children(keyword).into_iter().map(|branch| rest.clone().and(vec![branch])).collect())
    }

    fn gather<I: IntoIterator<Item = Subschema<'a>>>(
        &self,
        pick: impl Fn(&Subschema<'a>) -> I,
    ) -> Vec<Subschema<'a>> {
        self.parts.iter().flat_map(pick).collect()
    }
}

/// Addresses of the reader's and the writer's parts, the writer's types, and the number of its choices.
type Key = (Vec<usize>, Vec<usize>, Types, usize);

#[derive(Default)]
struct Comparison {
    /// Results so far. A comparison in progress counts as compatible, which ends recursive schemas.
    known: BTreeMap<Key, Found>,
    depth: usize,
    cost: usize,
    has_given_up: bool,
}

impl Comparison {
    fn check<'a>(&mut self, reader: Vec<Subschema<'a>>, writer: Vec<Subschema<'a>>) -> Found {
        let (reader, writer) = (Subschema::parts(reader), Writer::new(writer));
        let has = |parts: &[Subschema<'a>], keyword| parts.iter().any(|part| part.get(keyword).is_some());
        // No data would be lost, but Confluent's registry refuses this, and a test with `kr dev` should show that.
        if has(&writer.parts, "if")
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

    fn accepts<'a>(&mut self, reader: &[Subschema<'a>], writer: &Writer<'a>) -> Found {
        if !self.spend(reader.len() + writer.parts.len()) || reader.is_empty() || writer.types.is_empty() {
            return Vec::new();
        }
        let addresses = |parts: &[Subschema<'_>]| parts.iter().map(Subschema::address).collect();
        let key = (addresses(reader), addresses(&writer.parts), writer.types, writer.chosen.len());
        if let Some(found) = self.known.get(&key) {
            return found.clone();
        }
        self.known.insert(key.clone(), Vec::new());
        self.depth += 1;
        let all: Found = match writer.branches() {
            Some(branches) => branches.iter().flat_map(|branch| self.accepts(reader, branch)).collect(),
            None => reader.iter().flat_map(|part| self.part(part, writer)).collect(),
        };
        self.depth -= 1;
        let mut found = Found::new();
        for incompatibility in all {
            if found.len() < MAX_INCOMPATIBILITIES && !found.contains(&incompatibility) {
                found.push(incompatibility);
            }
        }
        self.known.insert(key, found.clone());
        found
    }

    /// Compares the keywords of one schema of the reader with a writer that has no choices left.
    fn part<'a>(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        if !writer.types.without(reader.types()).is_empty() {
            return because(format!(
                "the writer allows {}, but the reader accepts {}",
                writer.types,
                reader.types()
            ));
        }
        let mut found = keywords::compare(reader, &writer.parts, writer.types);
        if writer.types.overlaps("object") {
            found.extend(self.properties(reader, writer));
        }
        if writer.types.overlaps("array") {
            found.extend(self.items(reader, writer));
        }
        for keyword in CHOICES.into_iter().filter(|keyword| reader.get(keyword).is_some()) {
            found.extend(self.choice(&reader.children(keyword), writer));
        }
        let writer_has = |keyword| writer.parts.iter().any(|part| part.get(keyword).is_some());
        if reader.get("oneOf").is_some() && writer_has("anyOf") && !writer_has("oneOf") {
            found.extend(because(
                "the writer has anyOf, whose branches may overlap, but the reader has oneOf",
            ));
        }
        found.extend(self.conditions(reader, writer));
        found
    }

    /// Looks for a branch of the reader for each type of the writer.
    fn choice<'a>(&mut self, branches: &[Subschema<'a>], writer: &Writer<'a>) -> Found {
        let branches: Vec<_> = branches.iter().map(|branch| Subschema::parts(vec![branch.clone()])).collect();
        let mut found = Vec::new();
        for types in writer.types.split() {
            let writer = Writer { types, ..writer.clone() };
            let has_type =
                |parts: &&Vec<Subschema<'a>>| parts.iter().all(|part| types.without(part.types()).is_empty());
            let closest = branches
                .iter()
                .filter(has_type)
                .map(|parts| self.accepts(parts, &writer))
                .min_by_key(Vec::len);
            found.extend(closest.unwrap_or_else(|| {
                because(format!("the writer allows {types}, but no branch of the reader does"))
            }));
        }
        found
    }

    fn properties<'a>(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let keys = |keyword| -> BTreeSet<&'a str> {
            writer
                .parts
                .iter()
                .chain([reader])
                .flat_map(|part| part.entries(keyword))
                .map(|(name, _)| name)
                .collect()
        };
        let (names, patterns) = (keys("properties"), keys("patternProperties"));
        if !self.spend(names.len() * patterns.len() * PATTERN_COST) {
            return Vec::new();
        }
        let mut found = Vec::new();
        for name in names {
            found.extend(within(
                name,
                self.property(reader.property(name), writer.gather(|part| part.property(name))),
            ));
        }
        let others = |part: &Subschema<'a>| part.child("additionalProperties");
        for pattern in patterns {
            let pick =
                |part: &Subschema<'a>| part.entry("patternProperties", pattern).or_else(|| others(part));
            found.extend(within(
                &format!("/{pattern}/"),
                self.property(pick(reader).into_iter().collect(), writer.gather(pick)),
            ));
        }
        found.extend(match (others(reader), writer.gather(others)) {
            (Some(ours), theirs) if ours.is_false() && !theirs.iter().any(Subschema::is_false) => {
                because("the writer allows additional properties, but the reader does not")
            }
            (ours, theirs) => within("*", self.check(ours.into_iter().collect(), theirs)),
        });
        for keyword in ["dependencies", "dependentSchemas"] {
            for (name, value) in reader.entries(keyword).filter(|(_, value)| !value.is_array()) {
                let theirs = writer.clone().and(writer.gather(|part| part.entry(keyword, name)));
                found.extend(self.accepts(&Subschema::parts(vec![reader.wrap(value)]), &theirs));
            }
        }
        found
    }

    fn property<'a>(&mut self, reader: Vec<Subschema<'a>>, writer: Vec<Subschema<'a>>) -> Found {
        let (is_closed, is_open) = (reader.iter().any(Subschema::is_false), writer.is_empty());
        match self.check(reader, writer) {
            found if found.is_empty() => found,
            _ if is_closed => because("the writer allows this property, but the reader does not"),
            _ if is_open => because(OPEN_WRITER),
            found => found,
        }
    }

    fn items<'a>(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let (ours, theirs) =
            (reader.tuple_length(), writer.parts.iter().map(Subschema::tuple_length).max().unwrap_or(0));
        if ours > 0 && theirs == 0 {
            return because("the reader has a schema for each position, but the writer does not");
        }
        let length = ours.max(theirs);
        let mut found = Vec::new();
        for index in 0..=length {
            let step = if index < length { format!("[{index}]") } else { "[]".to_owned() };
            found.extend(within(
                &step,
                self.check(reader.item(index).into_iter().collect(), writer.gather(|part| part.item(index))),
            ));
        }
        found
    }

    /// Compares `not`, `if` and the [`NESTED`] keywords.
    fn conditions<'a>(&mut self, reader: &Subschema<'a>, writer: &Writer<'a>) -> Found {
        let mut found = Vec::new();
        let mut covers = |wide: &Subschema<'a>, narrow: &Subschema<'a>| {
            self.check(vec![wide.clone()], vec![narrow.clone()]).is_empty()
        };
        if let Some(ours) = reader.child("not")
            && !writer.gather(|part| part.child("not")).iter().any(|theirs| covers(theirs, &ours))
        {
            found.extend(because("the reader excludes values with \"not\" that the writer does not exclude"));
        }
        if let Some(ours) = reader.child("if")
            && !writer
                .gather(|part| part.child("if"))
                .iter()
                .any(|theirs| covers(theirs, &ours) && covers(&ours, theirs))
        {
            return because("the reader has a condition (\"if\") that the writer does not have");
        }
        for (keyword, kind) in NESTED {
            let Some(ours) =
                reader.child(keyword).filter(|_| kind.is_none_or(|kind| writer.types.overlaps(kind)))
            else {
                continue;
            };
            let theirs = writer.gather(|part| part.child(keyword));
            if (keyword == "contains" && theirs.is_empty()) || !self.check(vec![ours], theirs).is_empty() {
                found
                    .extend(because(format!("the reader's {keyword:?} accepts less than the writer allows")));
            }
        }
        found
    }
}
