//! The types of a schema in one table, in which recursive types refer to each other by index.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Index;

use crate::time::Temporal;

/// Position of a type in its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TypeId(pub usize);

/// All types of a schema.
#[derive(Debug)]
pub(super) struct Types {
    pub all: Vec<Type>,
    pub root: TypeId,
}

impl Index<TypeId> for Types {
    type Output = Type;

    fn index(&self, id: TypeId) -> &Type {
        &self.all[id.0]
    }
}

impl Types {
    /// Returns true if the whole schema is `"bytes"`. Confluent's serializers write such data without a length.
    pub(super) fn is_raw_bytes(&self) -> bool {
        matches!(self[self.root], Type::Bytes(Binary::Plain))
    }
}

/// Avro type with its logical type.
#[derive(Debug)]
pub(super) enum Type {
    Null,
    Boolean,
    Int(Option<Temporal>),
    Long(Option<Temporal>),
    Float,
    Double,
    Bytes(Binary),
    String { is_uuid: bool },
    Fixed(Fixed),
    Enum(Enum),
    Array(TypeId),
    Map(TypeId),
    Record(Record),
    Union(Vec<Branch>),
}

impl Type {
    /// Returns the name of a record, enum or fixed.
    pub(super) fn name(&self) -> Option<&Name> {
        match self {
            Self::Fixed(Fixed { name, .. })
            | Self::Enum(Enum { name, .. })
            | Self::Record(Record { name, .. }) => Some(name),
            _ => None,
        }
    }

    /// Returns the keyword of the type in schemas.
    pub(super) fn keyword(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int(_) => "int",
            Self::Long(_) => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::Bytes(_) => "bytes",
            Self::String { .. } => "string",
            Self::Fixed(_) => "fixed",
            Self::Enum(_) => "enum",
            Self::Array(_) => "array",
            Self::Map(_) => "map",
            Self::Record(_) => "record",
            Self::Union(_) => "union",
        }
    }

    /// Returns the key that wraps a value of this type in a union.
    pub(super) fn label(&self) -> &str {
        self.name().map_or(self.keyword(), |name| &name.full)
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.keyword())?;
        self.name().map_or(Ok(()), |name| write!(f, " {}", name.full))
    }
}

/// Logical type of `bytes` or a `fixed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Binary {
    Plain,
    Decimal {
        precision: usize,
        scale: i32,
    },
    /// Decimal whose scale is part of each value.
    BigDecimal,
    Uuid,
    Duration,
}

/// Keys of the three numbers of a duration in JSON, in the order of the data.
pub(super) const DURATION_PARTS: [&str; 3] = ["months", "days", "milliseconds"];

/// Name of a record, enum or fixed.
#[derive(Debug)]
pub(super) struct Name {
    pub full: String,
    /// Full names that the type had earlier.
    pub aliases: BTreeSet<String>,
}

impl Name {
    /// Returns the name without its namespace.
    pub(super) fn short(&self) -> &str {
        self.full.rsplit('.').next().unwrap_or_default()
    }
}

#[derive(Debug)]
pub(super) struct Fixed {
    pub name: Name,
    pub size: usize,
    pub logical: Binary,
}

#[derive(Debug)]
pub(super) struct Enum {
    pub name: Name,
    pub symbols: Vec<String>,
    /// Position of each symbol.
    pub positions: BTreeMap<String, usize>,
    pub has_default: bool,
}

#[derive(Debug)]
pub(super) struct Record {
    pub name: Name,
    pub fields: Vec<Field>,
    /// Position of each field by its name.
    pub positions: BTreeMap<String, usize>,
    /// True for Debezium's `VariableScaleDecimal`, whose fields are the scale and the unscaled value.
    pub is_decimal: bool,
}

#[derive(Debug)]
pub(super) struct Field {
    pub name: String,
    /// Name as the key of a JSON object, with the colon.
    pub key: String,
    pub type_id: TypeId,
    pub aliases: BTreeSet<String>,
    /// Default as JSON. As in Confluent's registry, it may not fit the type.
    pub default: Option<String>,
}

/// Member of a union.
#[derive(Debug)]
pub(super) struct Branch {
    pub type_id: TypeId,
    /// Label as the key of a JSON object, with the colon.
    pub key: String,
    /// Need for that key in readable JSON.
    pub wrapping: Wrapping,
}

/// Need to name the branch of a value in readable JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wrapping {
    Never,
    /// Only for values that look like another type: NaN is a string, and a time out of range is a number.
    IfUnusual,
    Always,
}
