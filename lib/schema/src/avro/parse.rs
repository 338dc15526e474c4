//! Builds the table of types from a complete schema, and checks the rules for fields, symbols, sizes and unions.
//!
//! [`super::document`] has already checked the shape of the JSON, limited its depth and resolved its names.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::document::invalid;
use super::types::{Binary, Branch, Enum, Field, Fixed, Name, Record, Type, TypeId, Types, Wrapping};
use super::union;
use crate::error::SchemaError;
use crate::json_output;
use crate::limits::MAX_DECIMAL_DIGITS;
use crate::time::Temporal;

/// Times of Kafka Connect and Debezium, which have a `connect.name` instead of a logical type: name, Avro type, meaning.
const CONNECT_TIMES: [(&str, &str, Temporal); 10] = [
    ("org.apache.kafka.connect.data.Date", "int", Temporal::Date),
    ("org.apache.kafka.connect.data.Time", "int", Temporal::Time(3)),
    ("org.apache.kafka.connect.data.Timestamp", "long", Temporal::Timestamp(3)),
    ("io.debezium.time.Date", "int", Temporal::Date),
    ("io.debezium.time.Time", "int", Temporal::Time(3)),
    ("io.debezium.time.MicroTime", "long", Temporal::Time(6)),
    ("io.debezium.time.NanoTime", "long", Temporal::Time(9)),
    // These are columns without a time zone.
    ("io.debezium.time.Timestamp", "long", Temporal::LocalTimestamp(3)),
    ("io.debezium.time.MicroTimestamp", "long", Temporal::LocalTimestamp(6)),
    ("io.debezium.time.NanoTimestamp", "long", Temporal::LocalTimestamp(9)),
];

const CONNECT_DECIMAL: &str = "org.apache.kafka.connect.data.Decimal";
const DEBEZIUM_DECIMAL: &str = "io.debezium.data.VariableScaleDecimal";

/// Parses the JSON of [`Form::Complete`](super::document::Form::Complete).
pub(super) fn parse(json: &Value) -> Result<Types, SchemaError> {
    let mut builder = TypesBuilder::default();
    let root = builder.add(json)?;
    let mut types = Types { all: builder.types, root };
    types.all.iter().try_for_each(|built| check_union(built, &types))?;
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

/// Returns an error if a union directly contains another one, or two branches that data could not tell apart.
fn check_union(built: &Type, types: &Types) -> Result<(), SchemaError> {
    let Type::Union(branches) = built else { return Ok(()) };
    let mut seen = BTreeSet::new();
    for member in branches.iter().map(|branch| &types[branch.type_id]) {
        if matches!(member, Type::Union(_)) {
            return invalid("a union cannot directly contain another union");
        }
        if !seen.insert(member.to_string()) {
            return invalid(format!("a union has a duplicate branch of the type {member}"));
        }
    }
    Ok(())
}

#[derive(Default)]
struct TypesBuilder {
    types: Vec<Type>,
    /// Types by their absolute name, as the JSON has it.
    named: BTreeMap<String, TypeId>,
}

impl TypesBuilder {
    fn add(&mut self, json: &Value) -> Result<TypeId, SchemaError> {
        if let Some(id) = json.as_str().and_then(|name| self.named.get(name)) {
            return Ok(*id);
        }
        // The place is reserved first, because a record may contain itself.
        let id = TypeId(self.types.len());
        self.types.push(Type::Null);
        self.named.extend(json["name"].as_str().map(|name| (name.to_owned(), id)));
        self.types[id.0] = self.build(json)?;
        Ok(id)
    }

    fn build(&mut self, json: &Value) -> Result<Type, SchemaError> {
        if let Some(members) = json.as_array() {
            let branch = |type_id| Branch { type_id, key: String::new(), wrapping: Wrapping::Always };
            let branches = members.iter().map(|member| self.add(member).map(branch));
            return Ok(Type::Union(branches.collect::<Result<_, _>>()?));
        }
        // As the specification demands, a logical type that is unknown or does not fit is ignored.
        let logical = json["logicalType"].as_str().unwrap_or_default();
        Ok(match json.as_str().or(json["type"].as_str()).unwrap_or_default() {
            "null" => Type::Null,
            "boolean" => Type::Boolean,
            "int" => Type::Int(time_in_int(logical).or_else(|| connect_time(json))),
            "long" => Type::Long(time_in_long(logical).or_else(|| connect_time(json))),
            "float" => Type::Float,
            "double" => Type::Double,
            "bytes" => Type::Bytes(binary(json, None)),
            "string" => Type::String { is_uuid: logical == "uuid" },
            "fixed" => Type::Fixed(fixed(json)?),
            "enum" => Type::Enum(enumeration(json)?),
            "array" => Type::Array(self.add(&json["items"])?),
            "map" => Type::Map(self.add(&json["values"])?),
            "record" => Type::Record(self.record(json)?),
            name => return Err(SchemaError::MissingImport(name.to_owned())),
        })
    }

    fn record(&mut self, json: &Value) -> Result<Record, SchemaError> {
        let mut record =
            Record { name: name(json), fields: Vec::new(), positions: BTreeMap::new(), is_decimal: false };
        for field in json["fields"].as_array().into_iter().flatten() {
            let name = field["name"].as_str().unwrap_or_default();
            if record.positions.insert(name.to_owned(), record.fields.len()).is_some() {
                return invalid(format!("the record {} has a duplicate field {name}", record.name.full));
            }
            record.fields.push(Field {
                name: name.to_owned(),
                key: json_output::key(name),
                type_id: self.add(&field["type"])?,
                aliases: aliases(field),
                default: field.get("default").map(Value::to_string),
            });
        }
        if let [scale, value] = &record.fields[..] {
            let types = (&self.types[scale.type_id.0], &self.types[value.type_id.0]);
            record.is_decimal = matches!(types, (Type::Int(None), Type::Bytes(Binary::Plain)))
                && (record.name.full == DEBEZIUM_DECIMAL || json["connect.name"] == DEBEZIUM_DECIMAL);
        }
        Ok(record)
    }
}

fn connect_time(json: &Value) -> Option<Temporal> {
    let found =
        CONNECT_TIMES.iter().find(|(name, base, _)| json["connect.name"] == *name && json["type"] == *base);
    found.map(|(.., temporal)| *temporal)
}

fn connect_decimal(json: &Value) -> Option<Binary> {
    let scale = json["connect.parameters"]["scale"].as_str()?.parse().ok()?;
    (json["connect.name"] == CONNECT_DECIMAL)
        .then_some(Binary::Decimal { precision: MAX_DECIMAL_DIGITS, scale })
}

fn time_in_int(logical: &str) -> Option<Temporal> {
    match logical {
        "date" => Some(Temporal::Date),
        "time-millis" => Some(Temporal::Time(3)),
        _ => None,
    }
}

fn time_in_long(logical: &str) -> Option<Temporal> {
    let (kind, unit) = logical.rsplit_once('-')?;
    let (_, digits) =
        [("millis", 3), ("micros", 6), ("nanos", 9)].into_iter().find(|(name, _)| *name == unit)?;
    match kind {
        "time" if digits == 6 => Some(Temporal::Time(digits)),
        "timestamp" => Some(Temporal::Timestamp(digits)),
        "local-timestamp" => Some(Temporal::LocalTimestamp(digits)),
        _ => None,
    }
}

/// Returns the logical type of `bytes`, or of a `fixed` with this size.
fn binary(json: &Value, size: Option<usize>) -> Binary {
    match (json["logicalType"].as_str(), size) {
        (Some("decimal"), _) => decimal(json).or_else(|| connect_decimal(json)).unwrap_or(Binary::Plain),
        (Some("big-decimal"), None) => Binary::BigDecimal,
        (Some("uuid"), Some(16)) => Binary::Uuid,
        (Some("duration"), Some(12)) => Binary::Duration,
        _ => connect_decimal(json).unwrap_or(Binary::Plain),
    }
}

fn decimal(json: &Value) -> Option<Binary> {
    let precision = count(&json["precision"]).filter(|precision| *precision > 0)?;
    let scale = json.get("scale").map_or(Some(0), count).filter(|scale| *scale <= precision)?;
    Some(Binary::Decimal { precision, scale: scale.try_into().ok()? })
}

fn count(json: &Value) -> Option<usize> {
    json.as_u64()?.try_into().ok()
}

fn fixed(json: &Value) -> Result<Fixed, SchemaError> {
    let name = name(json);
    let Some(size) = count(&json["size"]) else {
        return invalid(format!("the fixed {} needs \"size\" with a number of bytes", name.full));
    };
    Ok(Fixed { name, size, logical: binary(json, Some(size)) })
}

fn enumeration(json: &Value) -> Result<Enum, SchemaError> {
    let name = name(json);
    let text = |symbol: &Value| symbol.as_str().map(str::to_owned);
    let symbols: Option<Vec<String>> =
        json["symbols"].as_array().and_then(|all| all.iter().map(text).collect());
    let Some(symbols) = symbols else {
        return invalid(format!("the enum {} needs \"symbols\" with an array of strings", name.full));
    };
    let mut positions = BTreeMap::new();
    for (position, symbol) in symbols.iter().enumerate() {
        if positions.insert(symbol.clone(), position).is_some() {
            return invalid(format!("the enum {} has a duplicate symbol {symbol}", name.full));
        }
    }
    let default = json.get("default");
    if let Some(default) =
        default.filter(|json| !json.as_str().is_some_and(|symbol| positions.contains_key(symbol)))
    {
        return invalid(format!("the default {default} of the enum {} is not one of its symbols", name.full));
    }
    Ok(Enum { name, symbols, positions, has_default: default.is_some() })
}

fn name(json: &Value) -> Name {
    let absolute = json["name"].as_str().unwrap_or_default();
    Name { full: absolute.strip_prefix('.').unwrap_or(absolute).to_owned(), aliases: aliases(json) }
}

fn aliases(json: &Value) -> BTreeSet<String> {
    let aliases = json["aliases"].as_array().into_iter().flatten();
    aliases.filter_map(Value::as_str).map(str::to_owned).collect()
}
