//! Reads a Protobuf message from JSON in either style. An error has the path of its field.

use std::collections::{BTreeMap, HashMap};

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};
use prost::Message as _;
use prost_reflect::{
    DynamicMessage, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor, ReflectMessage as _, Value,
};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::spelling::type_name;
use super::to_json::{ANY, DECIMAL, TYPE, UNKNOWN, has_own_form, type_of_url};
use crate::decimal;
use crate::error::DataError;
use crate::json_text;

type Object<'a> = BTreeMap<String, &'a RawValue>;

/// Returns the message of a JSON text.
pub(super) fn read(descriptor: &MessageDescriptor, json: &[u8]) -> Result<DynamicMessage, DataError> {
    message(descriptor, json_text::parse(json)?)
}

fn parse<'a, T: Deserialize<'a>>(json: &'a RawValue, wanted: &str) -> Result<T, DataError> {
    serde_json::from_str(json.get()).map_err(|_| DataError::expected(wanted, json.get()))
}

fn message(descriptor: &MessageDescriptor, json: &RawValue) -> Result<DynamicMessage, DataError> {
    let name = descriptor.full_name();
    if has_own_form(descriptor) {
        let value: serde_json::Value = parse(json, name)?;
        return DynamicMessage::deserialize(descriptor.clone(), value)
            .map_err(|error| DataError::new(format!("invalid {name}: {error}")));
    }
    if name == DECIMAL && !json.get().starts_with('{') {
        let (unscaled, scale) = decimal::parse(json.get().trim_matches('"'))?;
        let digits = unscaled.magnitude().to_string().len() as u32;
        let values =
            [Value::Bytes(unscaled.to_signed_bytes_be().into()), Value::U32(digits), Value::I32(scale)];
        return numbered(descriptor, values);
    }
    let object = parse(json, &format!("an object for {name}"))?;
    if name == ANY { any(descriptor, object) } else { fields(descriptor, &object) }
}

/// Returns a message whose fields 1, 2 and so on have these values.
fn numbered<const N: usize>(
    descriptor: &MessageDescriptor,
    values: [Value; N],
) -> Result<DynamicMessage, DataError> {
    let mut message = DynamicMessage::new(descriptor.clone());
    for (number, value) in (1..).zip(values) {
        message.try_set_field_by_number(number, value).map_err(DataError::new)?;
    }
    Ok(message)
}

fn any(descriptor: &MessageDescriptor, mut object: Object<'_>) -> Result<DynamicMessage, DataError> {
    let url = object.remove(TYPE).ok_or_else(|| DataError::new("it is required").in_field(TYPE))?;
    let url: String = parse(url, "a type URL").map_err(|error| error.in_field(TYPE))?;
    let data = match (type_of_url(descriptor, &url), object.get(UNKNOWN)) {
        (Some(inner), _) if has_own_form(&inner) || inner.full_name() == ANY => {
            let value = object.get("value").ok_or_else(|| DataError::new("it is required"));
            value
                .and_then(|value| message(&inner, value))
                .map_err(|error| error.in_field("value"))?
                .encode_to_vec()
        }
        (Some(inner), _) => fields(&inner, &object)?.encode_to_vec(),
        (None, None) if object.is_empty() => Vec::new(),
        (None, Some(data)) if object.len() == 1 => bytes(data).map_err(|error| error.in_field(UNKNOWN))?,
        (None, _) => {
            return Err(DataError::new(format!("the schema and its imports lack {url:?}")).in_field(TYPE));
        }
    };
    numbered(descriptor, [Value::String(url), Value::Bytes(data.into())])
}

fn fields(descriptor: &MessageDescriptor, object: &Object<'_>) -> Result<DynamicMessage, DataError> {
    let mut message = DynamicMessage::new(descriptor.clone());
    for (name, json) in object {
        set(&mut message, name, json).map_err(|error| error.in_field(name))?;
    }
    match descriptor.fields().find(|field| field.is_required() && !message.has_field(field)) {
        Some(field) => Err(DataError::new("it is required").in_field(field.name())),
        None => Ok(message),
    }
}

fn set(message: &mut DynamicMessage, name: &str, json: &RawValue) -> Result<(), DataError> {
    let descriptor = message.descriptor();
    if name == UNKNOWN {
        return message.merge(bytes(json)?.as_slice()).map_err(DataError::new);
    }
    if let Some(extension) = descriptor.get_extension_by_json_name(name) {
        let kind = extension.kind();
        message.set_extension(
            &extension,
            if extension.is_list() { list(&kind, json) } else { single(&kind, json) }?,
        );
        return Ok(());
    }
    let Some(field) = descriptor.get_field_by_name(name).or_else(|| descriptor.get_field_by_json_name(name))
    else {
        let names: Vec<_> = descriptor.fields().map(|field| field.name().to_owned()).collect();
        return Err(DataError::unknown_field(descriptor.full_name(), name, &names));
    };
    let kind = field.kind();
    let holds_null =
        matches!(type_name(&kind), "google.protobuf.Value" | "google.protobuf.NullValue") && !field.is_list();
    if json.get() == "null" && !holds_null {
        return Ok(());
    }
    if let Some(oneof) = field.containing_oneof()
        && let Some(other) = oneof.fields().find(|other| message.has_field(other))
    {
        return Err(DataError::new(format!(
            "only one field of {} can be set, and {} is set",
            oneof.name(),
            other.name()
        )));
    }
    message.set_field(&field, value(&field, json)?);
    Ok(())
}

fn value(field: &FieldDescriptor, json: &RawValue) -> Result<Value, DataError> {
    match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            let (key_kind, value_kind) =
                (entry.map_entry_key_field().kind(), entry.map_entry_value_field().kind());
            let mut map = HashMap::new();
            for (name, json) in parse::<Object<'_>>(json, "an object")? {
                let key = if key_kind == Kind::String {
                    Some(Value::String(name.clone()))
                } else {
                    scalar(&key_kind, &name)
                };
                let key = key.and_then(Value::into_map_key).ok_or_else(|| {
                    DataError::new(format!("the key is not a valid {}", type_name(&key_kind))).in_field(&name)
                })?;
                map.insert(key, single(&value_kind, json).map_err(|error| error.in_field(&name))?);
            }
            Ok(Value::Map(map))
        }
        kind if field.is_list() => list(&kind, json),
        kind => single(&kind, json),
    }
}

fn list(kind: &Kind, json: &RawValue) -> Result<Value, DataError> {
    let items = parse::<Vec<&RawValue>>(json, "an array")?.into_iter().enumerate();
    items
        .map(|(index, item)| single(kind, item).map_err(|error| error.in_item(index)))
        .collect::<Result<_, _>>()
        .map(Value::List)
}

fn single(kind: &Kind, json: &RawValue) -> Result<Value, DataError> {
    match kind {
        Kind::Message(descriptor) => message(descriptor, json).map(Value::Message),
        Kind::Enum(names) => enum_number(names, json).map(Value::EnumNumber),
        Kind::String => parse(json, "a string").map(Value::String),
        Kind::Bytes => bytes(json).map(|bytes| Value::Bytes(bytes.into())),
        Kind::Bool => parse(json, "true or false").map(Value::Bool),
        _ => scalar(kind, json.get().trim_matches('"'))
            .ok_or_else(|| DataError::expected(&format!("a number of type {}", type_name(kind)), json.get())),
    }
}

/// Parses a number, or the key of a map.
fn scalar(kind: &Kind, text: &str) -> Option<Value> {
    // A number that is too large must not become infinite.
    let is_named = !text.contains(|c: char| c.is_ascii_digit());
    let integer = || text.parse::<i128>().ok().or_else(|| text.strip_suffix(".0")?.parse().ok());
    match kind {
        Kind::Bool => text.parse().ok().map(Value::Bool),
        Kind::Float => {
            text.parse().ok().filter(|number: &f32| is_named || number.is_finite()).map(Value::F32)
        }
        Kind::Double => {
            text.parse().ok().filter(|number: &f64| is_named || number.is_finite()).map(Value::F64)
        }
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => integer()?.try_into().ok().map(Value::I32),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => integer()?.try_into().ok().map(Value::I64),
        Kind::Uint32 | Kind::Fixed32 => integer()?.try_into().ok().map(Value::U32),
        Kind::Uint64 | Kind::Fixed64 => integer()?.try_into().ok().map(Value::U64),
        Kind::String | Kind::Bytes | Kind::Message(_) | Kind::Enum(_) => None,
    }
}

fn enum_number(names: &EnumDescriptor, json: &RawValue) -> Result<i32, DataError> {
    let number = match serde_json::from_str::<Option<String>>(json.get()) {
        Ok(Some(name)) => names.get_value_by_name(&name).map(|value| value.number()),
        Ok(None) => (names.full_name() == "google.protobuf.NullValue").then_some(0),
        Err(_) => json.get().parse().ok(),
    };
    number.ok_or_else(|| {
        let names: Vec<_> = names.values().map(|value| value.name().to_owned()).collect();
        DataError::expected_one_of(&names, json.get())
    })
}

/// Decodes base64 with either alphabet, and with or without padding.
fn bytes(json: &RawValue) -> Result<Vec<u8>, DataError> {
    let wanted = "bytes in base64";
    let text = parse::<String>(json, wanted)?.replace('-', "+").replace('_', "/");
    BASE64_STANDARD_NO_PAD
        .decode(text.trim_end_matches('='))
        .map_err(|_| DataError::expected(wanted, json.get()))
}
