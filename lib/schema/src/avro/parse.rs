//! Parses a complete schema with apache-avro, which checks the rules of the specification, and builds the table of types.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Once;
use std::thread;

use apache_avro::schema::{self as avro, InnerDecimalSchema, Schema, UuidSchema};
use apache_avro::{AvroResult, validator};
use serde_json::Value;

use super::document::{UNCHECKED_ALIASES, UNCHECKED_DEFAULT};
use super::types::{
    Binary, Branch, Enum, Field, Fixed, Name, Record, Temporal, Type, TypeId, Types, Wrapping,
};
use super::union;
use crate::error::SchemaError;

/// Stack for the parser of apache-avro. In a debug build, the deepest schemas need more than an ordinary thread has.
const PARSER_STACK_BYTES: usize = 16 << 20;

/// Parses the JSON of [`Form::Complete`](super::document::Form::Complete).
pub(super) fn parse(json: Value) -> Result<Types, SchemaError> {
    let parser = thread::Builder::new().stack_size(PARSER_STACK_BYTES).spawn(|| parse_here(json));
    let parser = parser.map_err(|error| SchemaError::Invalid(format!("cannot start the parser: {error}")))?;
    parser.join().unwrap_or_else(|_| Err(SchemaError::Invalid("the parser has failed".to_owned())))
}

fn parse_here(json: Value) -> Result<Types, SchemaError> {
    accept_all_names();
    let schema = Schema::parse(json).map_err(|error| SchemaError::Invalid(error.to_string()))?;
    let mut builder = TypesBuilder::default();
    let root = builder.add(&schema)?;
    let mut types = Types { all: builder.types, root };
    union::label_branches(&mut types);
    Ok(types)
}

/// Returns an error for the first name with other characters than letters, digits and `_`. Namespaces are not checked,
/// because connectors derive them from the names of servers.
pub(super) fn check_names(types: &Types) -> Result<(), SchemaError> {
    let is_valid = |name: &&str| {
        name.starts_with(|c: char| c.is_alphabetic() || c == '_')
            && name.chars().all(|c| c.is_alphanumeric() || c == '_')
    };
    for named in &types.all {
        let members = match named {
            Type::Record(Record { positions, .. }) | Type::Enum(Enum { positions, .. }) => {
                Some(positions.keys())
            }
            _ => None,
        };
        let mut names = named
            .name()
            .map(Name::short)
            .into_iter()
            .chain(members.into_iter().flatten().map(String::as_str));
        if let Some(name) = names.find(|name| !is_valid(name)) {
            return Err(SchemaError::Invalid(format!(
                "the name {name:?} in {named} is invalid: use letters, digits and _, and do not start with a digit"
            )));
        }
    }
    Ok(())
}

/// Validator for apache-avro. Registries contain names that the specification forbids, and their data must be readable.
struct AnyName;

impl validator::SchemaNameValidator for AnyName {
    fn validate(&self, name: &str) -> AvroResult<usize> {
        Ok(name.rfind('.').map_or(0, |dot| dot + 1))
    }
}

impl validator::SchemaNamespaceValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

impl validator::EnumSymbolNameValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

impl validator::RecordFieldNameValidator for AnyName {
    fn validate(&self, _: &str) -> AvroResult<()> {
        Ok(())
    }
}

/// Installs [`AnyName`]. apache-avro has one set of validators for the process, and nothing else here uses that crate.
pub(super) fn accept_all_names() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        _ = validator::set_schema_name_validator(Box::new(AnyName));
        _ = validator::set_schema_namespace_validator(Box::new(AnyName));
        _ = validator::set_enum_symbol_name_validator(Box::new(AnyName));
        _ = validator::set_record_field_name_validator(Box::new(AnyName));
    });
}

#[derive(Default)]
struct TypesBuilder {
    types: Vec<Type>,
    named: BTreeMap<String, TypeId>,
}

impl TypesBuilder {
    fn add(&mut self, schema: &Schema) -> Result<TypeId, SchemaError> {
        if let Schema::Ref { name } = schema {
            let name = name.to_string();
            return self.named.get(&name).copied().ok_or(SchemaError::MissingImport(name));
        }
        // The place is reserved first, because a record may contain itself.
        let id = TypeId(self.types.len());
        self.types.push(Type::Null);
        if let Schema::Record(record) = schema {
            self.named.insert(record.name.to_string(), id);
        }
        let built = self.build(schema)?;
        self.named.extend(built.name().map(|name| (name.full.clone(), id)));
        self.types[id.0] = built;
        Ok(id)
    }

    fn build(&mut self, schema: &Schema) -> Result<Type, SchemaError> {
        Ok(match schema {
            Schema::Null | Schema::Ref { .. } => Type::Null,
            Schema::Boolean => Type::Boolean,
            Schema::Int => Type::Int(None),
            Schema::Date => Type::Int(Some(Temporal::Date)),
            Schema::TimeMillis => Type::Int(Some(Temporal::Time(3))),
            Schema::Long => Type::Long(None),
            Schema::TimeMicros => Type::Long(Some(Temporal::Time(6))),
            Schema::TimestampMillis => Type::Long(Some(Temporal::Timestamp(3))),
            Schema::TimestampMicros => Type::Long(Some(Temporal::Timestamp(6))),
            Schema::TimestampNanos => Type::Long(Some(Temporal::Timestamp(9))),
            Schema::LocalTimestampMillis => Type::Long(Some(Temporal::LocalTimestamp(3))),
            Schema::LocalTimestampMicros => Type::Long(Some(Temporal::LocalTimestamp(6))),
            Schema::LocalTimestampNanos => Type::Long(Some(Temporal::LocalTimestamp(9))),
            Schema::Float => Type::Float,
            Schema::Double => Type::Double,
            // The specification has no UUIDs in bytes.
            Schema::Bytes | Schema::Uuid(UuidSchema::Bytes) => Type::Bytes(Binary::Plain),
            Schema::BigDecimal => Type::Bytes(Binary::BigDecimal),
            Schema::String => Type::String { is_uuid: false },
            Schema::Uuid(UuidSchema::String) => Type::String { is_uuid: true },
            Schema::Uuid(UuidSchema::Fixed(inner)) => fixed(inner, Binary::Uuid),
            Schema::Duration(inner) => fixed(inner, Binary::Duration),
            Schema::Fixed(inner) => fixed(inner, Binary::Plain),
            Schema::Decimal(decimal) => {
                let precision = decimal.precision.get();
                let logical = i32::try_from(decimal.scale)
                    .map_or(Binary::Plain, |scale| Binary::Decimal { precision, scale });
                match &decimal.inner {
                    InnerDecimalSchema::Bytes => Type::Bytes(logical),
                    InnerDecimalSchema::Fixed(inner) => fixed(inner, logical),
                }
            }
            Schema::Enum(inner) => Type::Enum(Enum {
                name: name(&inner.name, &inner.attributes),
                symbols: inner.symbols.clone(),
                positions: inner.symbols.iter().cloned().zip(0..).collect(),
                has_default: inner.default.is_some(),
            }),
            Schema::Array(array) => Type::Array(self.add(&array.items)?),
            Schema::Map(map) => Type::Map(self.add(&map.types)?),
            Schema::Record(record) => Type::Record(Record {
                name: name(&record.name, &record.attributes),
                fields: record.fields.iter().map(|field| self.field(field)).collect::<Result<_, _>>()?,
                positions: record.fields.iter().map(|field| field.name.clone()).zip(0..).collect(),
            }),
            Schema::Union(union) => {
                let branch = |type_id| Branch { type_id, key: String::new(), wrapping: Wrapping::Always };
                let branches = union.variants().iter().map(|variant| self.add(variant).map(branch));
                Type::Union(branches.collect::<Result<_, _>>()?)
            }
        })
    }

    fn field(&mut self, field: &avro::RecordField) -> Result<Field, SchemaError> {
        Ok(Field {
            name: field.name.clone(),
            key: super::decode::key(&field.name),
            type_id: self.add(&field.schema)?,
            aliases: aliases(&field.custom_attributes),
            default: field.custom_attributes.get(UNCHECKED_DEFAULT).map(Value::to_string),
        })
    }
}

fn fixed(fixed: &avro::FixedSchema, logical: Binary) -> Type {
    Type::Fixed(Fixed { name: name(&fixed.name, &fixed.attributes), size: fixed.size, logical })
}

fn name(name: &avro::Name, attributes: &BTreeMap<String, Value>) -> Name {
    Name { full: name.to_string(), aliases: aliases(attributes) }
}

fn aliases(attributes: &BTreeMap<String, Value>) -> BTreeSet<String> {
    let aliases = attributes.get(UNCHECKED_ALIASES).and_then(Value::as_array).into_iter().flatten();
    aliases.filter_map(Value::as_str).map(str::to_owned).collect()
}
