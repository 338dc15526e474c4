//! Decides if a reader can read all data of a writer, by the rules of schema resolution.
//!
//! Confluent's registry calls `SchemaCompatibility` of Avro's Java library, so pairs of types are examined in its order
//! and with its assumption: a pair that is being examined counts as compatible. Logical types do not matter.

use std::collections::{BTreeMap, BTreeSet};

use super::types::{Branch, Enum, Field, Name, Record, Type, TypeId, Types};
use crate::compatibility::Incompatibility;
use crate::limits::{MAX_COMPARISONS, MAX_DEPTH, MAX_INCOMPATIBILITIES};

/// Length of a chain of pairs. Names can make it longer than the nesting of either schema.
const MAX_CHAIN: usize = 4 * MAX_DEPTH;

/// Fields, symbols and branches that one comparison examines.
const MAX_MEMBERS: usize = 20 * MAX_COMPARISONS;

/// Number of symbols that a reason lists.
const LISTED_SYMBOLS: usize = 10;

/// Returns the reasons why `reader` cannot read all data of `writer`.
pub(super) fn compare(reader: &Types, writer: &Types) -> Vec<Incompatibility> {
    let mut comparison = Comparison { reader, writer, verdicts: BTreeMap::new(), members: 0, fatal: None };
    let root = Pair { reader: reader.root, writer: writer.root };
    let is_readable = comparison.is_readable(root, 0);
    if let Some(reason) = comparison.fatal {
        return vec![Incompatibility { path: String::new(), reason }];
    }
    let mut found = Vec::new();
    if !is_readable {
        let path = reader[reader.root].name().map_or("", Name::short);
        comparison.explain(root, path, &mut BTreeSet::new(), &mut found);
    }
    found
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Pair {
    reader: TypeId,
    writer: TypeId,
}

/// Condition for the compatibility of a pair.
enum Condition<'a> {
    /// A part must be readable. The step leads to it in a path.
    Part(Step<'a>, Pair),
    /// One branch of the reader must be able to read the type.
    AnyBranch(&'a [Branch]),
    /// The pair breaks a rule.
    Broken(Fault<'a>),
}

enum Step<'a> {
    Field(&'a str),
    Items,
    Values,
    Branch,
}

enum Fault<'a> {
    Type,
    Name(&'a Name),
    Size {
        reader: usize,
        writer: usize,
    },
    Symbols {
        reader: &'a Enum,
        writer: &'a Enum,
    },
    NoDefault(&'a Field),
    /// The name and the aliases of a field match several fields of the writer.
    Ambiguous(&'a Field),
}

/// Returns the conditions that must all hold for `reader` to read the data of `writer`. `pair` has the ids of both types.
fn conditions<'a>(pair: Pair, reader: &'a Type, writer: &'a Type) -> Vec<Condition<'a>> {
    let part = |step, reader: &TypeId, writer: &TypeId| {
        Condition::Part(step, Pair { reader: *reader, writer: *writer })
    };
    let mut conditions = match (reader, writer) {
        (_, Type::Union(branches)) => {
            return branches.iter().map(|branch| part(Step::Branch, &pair.reader, &branch.type_id)).collect();
        }
        (Type::Union(branches), _) => return vec![Condition::AnyBranch(branches)],
        (Type::Array(reader), Type::Array(writer)) => vec![part(Step::Items, reader, writer)],
        (Type::Map(reader), Type::Map(writer)) => vec![part(Step::Values, reader, writer)],
        (Type::Record(reader), Type::Record(writer)) => {
            reader.fields.iter().filter_map(|field| field_condition(field, writer)).collect()
        }
        (Type::Fixed(reader), Type::Fixed(writer)) if reader.size != writer.size => {
            vec![Condition::Broken(Fault::Size { reader: reader.size, writer: writer.size })]
        }
        (Type::Enum(reader), Type::Enum(writer))
            if !reader.has_default && unknown_symbols(reader, writer).next().is_some() =>
        {
            vec![Condition::Broken(Fault::Symbols { reader, writer })]
        }
        // These are the promotions that Avro's specification allows.
        (Type::Long(_), Type::Int(_))
        | (Type::Float, Type::Int(_) | Type::Long(_))
        | (Type::Double, Type::Int(_) | Type::Long(_) | Type::Float)
        | (Type::Bytes(_), Type::String { .. })
        | (Type::String { .. }, Type::Bytes(_)) => Vec::new(),
        _ if reader.keyword() == writer.keyword() => Vec::new(),
        _ => return vec![Condition::Broken(Fault::Type)],
    };

    if let (Some(expected), Some(written)) = (reader.name(), writer.name())
        && !names_match(expected, written)
    {
        conditions.insert(0, Condition::Broken(Fault::Name(written)));
    }
    conditions
}

fn names_match(reader: &Name, writer: &Name) -> bool {
    reader.short() == writer.short() || reader.aliases.contains(&writer.full)
}

fn unknown_symbols<'a>(reader: &Enum, writer: &'a Enum) -> impl Iterator<Item = &'a str> {
    writer.symbols.iter().map(String::as_str).filter(|symbol| !reader.positions.contains_key(*symbol))
}

fn field_condition<'a>(field: &'a Field, writer: &Record) -> Option<Condition<'a>> {
    let mut matches =
        std::iter::once(&field.name).chain(&field.aliases).filter_map(|name| writer.positions.get(name));
    match (matches.next(), matches.next()) {
        (Some(position), None) => {
            let pair = Pair { reader: field.type_id, writer: writer.fields[*position].type_id };
            Some(Condition::Part(Step::Field(&field.name), pair))
        }
        (Some(_), Some(_)) => Some(Condition::Broken(Fault::Ambiguous(field))),
        (None, _) => field.default.is_none().then_some(Condition::Broken(Fault::NoDefault(field))),
    }
}

/// Returns the number of the parts of a type that a comparison goes through.
fn member_count(examined: &Type) -> usize {
    match examined {
        Type::Record(record) => record.fields.iter().map(|field| 1 + field.aliases.len()).sum(),
        Type::Enum(named) => named.symbols.len(),
        Type::Union(branches) => branches.len(),
        _ => 1,
    }
}

struct Comparison<'a> {
    reader: &'a Types,
    writer: &'a Types,
    verdicts: BTreeMap<Pair, bool>,
    members: usize,
    /// Reason why there is no verdict, which counts as incompatible.
    fatal: Option<String>,
}

impl Comparison<'_> {
    /// Returns true if the reader's type can read all data of the writer's, and caches the verdict. Sets `fatal` if the
    /// comparison must be given up.
    fn is_readable(&mut self, pair: Pair, depth: usize) -> bool {
        if let Some(verdict) = self.verdicts.get(&pair) {
            return *verdict;
        }
        if depth > MAX_CHAIN || self.members > MAX_MEMBERS || self.verdicts.len() > MAX_COMPARISONS {
            self.fatal.get_or_insert_with(|| "the schemas are too complex to compare".to_owned());
            return false;
        }

        let reader = &self.reader[pair.reader];
        let writer = &self.writer[pair.writer];
        self.members += member_count(reader) + member_count(writer);

        // A pair counts as compatible while it is examined, which ends the recursion of recursive types.
        self.verdicts.insert(pair, true);
        let mut verdict = true;
        // Continue after a failure: `explain` needs the verdicts of all parts.
        for condition in conditions(pair, reader, writer) {
            verdict &= match condition {
                Condition::Part(_, part) => self.is_readable(part, depth + 1),
                Condition::AnyBranch(branches) => branches
                    .iter()
                    .any(|branch| self.is_readable(Pair { reader: branch.type_id, ..pair }, depth + 1)),
                // Java gives up here, even if another branch of a union could read the data.
                Condition::Broken(fault @ Fault::Ambiguous(_)) => {
                    self.fatal.get_or_insert_with(|| reason(&fault, reader, writer));
                    false
                }
                Condition::Broken(_) => false,
            };
        }

        self.verdicts.insert(pair, verdict);
        verdict
    }

    /// Adds the faults of an incompatible pair. A named type is explained at its first use only.
    fn explain(
        &self,
        pair: Pair,
        path: &str,
        explained: &mut BTreeSet<Pair>,
        found: &mut Vec<Incompatibility>,
    ) {
        if found.len() >= MAX_INCOMPATIBILITIES || !explained.insert(pair) {
            return;
        }

        let reader = &self.reader[pair.reader];
        let writer = &self.writer[pair.writer];
        let field = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
        for condition in conditions(pair, reader, writer) {
            match condition {
                Condition::Part(step, part) if self.verdicts.get(&part) == Some(&false) => {
                    let path = match step {
                        Step::Field(name) => field(name),
                        Step::Items => format!("{path}[]"),
                        Step::Values => format!("{path}{{}}"),
                        Step::Branch => path.to_owned(),
                    };
                    self.explain(part, &path, explained, found);
                }
                Condition::Part(..) => {}
                Condition::AnyBranch(branches) => match self.counterpart(branches, writer, pair) {
                    Some(part) => self.explain(part, path, explained, found),
                    None => {
                        let reason = format!(
                            "the writer may write {writer}, and no type in the reader's union can read that"
                        );
                        found.push(Incompatibility { path: path.to_owned(), reason });
                    }
                },
                Condition::Broken(fault) => {
                    let path = if let Fault::NoDefault(missing) = fault {
                        field(&missing.name)
                    } else {
                        path.to_owned()
                    };
                    found.push(Incompatibility { path, reason: reason(&fault, reader, writer) });
                }
            }
        }
    }

    /// Returns the pair of the writer's type and the branch that is meant for it, whose faults say more than a mismatch.
    fn counterpart(&self, branches: &[Branch], writer: &Type, pair: Pair) -> Option<Pair> {
        let is_meant = |branch: &&Branch| {
            let reader = &self.reader[branch.type_id];
            reader.keyword() == writer.keyword()
                && reader.name().zip(writer.name()).is_none_or(|(reader, writer)| names_match(reader, writer))
        };
        branches.iter().find(is_meant).map(|branch| Pair { reader: branch.type_id, ..pair })
    }
}

fn reason(fault: &Fault<'_>, reader_type: &Type, writer_type: &Type) -> String {
    match fault {
        Fault::Type => {
            format!("the writer may write {writer_type}, which the reader cannot read as {reader_type}")
        }
        Fault::Name(written) => {
            format!(
                "the writer has {writer_type}, and the reader has {reader_type} without the alias {}",
                written.full
            )
        }
        Fault::Size { reader, writer } => {
            format!("the writer has {writer} bytes, and the reader expects {reader}")
        }
        Fault::Symbols { reader, writer } => {
            let symbols: Vec<&str> = unknown_symbols(reader, writer).take(LISTED_SYMBOLS).collect();
            format!(
                "the writer may write {}, which the reader's {reader_type} lacks, and it has no default",
                symbols.join(", ")
            )
        }
        Fault::NoDefault(_) => {
            "the writer does not have this field, and the reader has no default for it".to_owned()
        }
        Fault::Ambiguous(field) => {
            format!(
                "the name and aliases of the field {} of {reader_type} match several fields of the writer",
                field.name
            )
        }
    }
}
