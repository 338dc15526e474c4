//! Writes Protobuf data as JSON.
//!
//! The JSON mapping of `prost-reflect` serves only Google's types with a form of their own. It prints maps in random
//! order, drops unknown fields, fails for an `Any` of an unknown type, and follows nested `Any` without a limit.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use prost_reflect::{
    DynamicMessage, Kind, MapKey, MessageDescriptor, ReflectMessage as _, SerializeOptions, Value,
};
use serde::Serialize;

use crate::decimal;
use crate::error::DataError;
use crate::format::JsonStyle;
use crate::limits::{MAX_DEPTH, MAX_JSON_BYTES};

/// Key for the bytes that the schema does not describe, in base64: unknown fields, or an `Any` of an unknown type.
pub(super) const UNKNOWN: &str = "@unknown";
pub(super) const TYPE: &str = "@type";
pub(super) const ANY: &str = "google.protobuf.Any";
pub(super) const DECIMAL: &str = "confluent.type.Decimal";

/// Returns true for the types that Protobuf's JSON mapping does not write as their fields, except `Any`.
pub(super) fn has_own_form(message: &MessageDescriptor) -> bool {
    let files = ["duration.proto", "field_mask.proto", "struct.proto", "timestamp.proto", "wrappers.proto"];
    message.package_name() == "google.protobuf"
        && message
            .parent_file()
            .name()
            .strip_prefix("google/protobuf/")
            .is_some_and(|name| files.contains(&name))
}

/// Returns the message that the URL of an `Any` names.
pub(super) fn type_of_url(any: &MessageDescriptor, url: &str) -> Option<MessageDescriptor> {
    any.parent_pool().get_message_by_name(url.rsplit('/').next()?)
}

/// Appends the JSON of a message.
pub(super) fn write(
    message: &MessageDescriptor,
    data: &[u8],
    style: JsonStyle,
    out: &mut Vec<u8>,
) -> Result<(), DataError> {
    let limit = out.len() + MAX_JSON_BYTES;
    Writer { style, out, limit }.message(&parse(message, data)?, 0)
}

fn parse(message: &MessageDescriptor, data: &[u8]) -> Result<DynamicMessage, DataError> {
    DynamicMessage::decode(message.clone(), data).map_err(|error| {
        let text = error.to_string();
        let reason = text.strip_prefix("failed to decode Protobuf message: ").unwrap_or(&text);
        DataError::new(format!("the data is not a valid {}: {reason}", message.full_name()))
    })
}

struct Writer<'a> {
    style: JsonStyle,
    out: &'a mut Vec<u8>,
    /// Length of `out` at which the value is too large.
    limit: usize,
}

impl Writer<'_> {
    fn json(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), DataError> {
        serde_json::to_writer(&mut *self.out, value).map_err(DataError::new)
    }

    fn separate(&mut self) {
        if !matches!(self.out.last(), Some(b'{' | b'[')) {
            self.out.push(b',');
        }
    }

    fn key(&mut self, name: &str) -> Result<(), DataError> {
        self.separate();
        self.json(name)?;
        self.out.push(b':');
        Ok(())
    }

    fn message(&mut self, message: &DynamicMessage, depth: usize) -> Result<(), DataError> {
        let descriptor = message.descriptor();
        if has_own_form(&descriptor) {
            let options =
                SerializeOptions::new().stringify_64_bit_integers(self.style == JsonStyle::Standard);
            let mut json = message
                .serialize_with_options(serde_json::value::Serializer, &options)
                .map_err(DataError::new)?;
            json.sort_all_objects();
            return self.json(&json);
        }
        if self.style == JsonStyle::Readable
            && let Some(text) = decimal_text(message)
        {
            self.out.extend_from_slice(text.as_bytes());
            return Ok(());
        }
        self.out.push(b'{');
        if descriptor.full_name() == ANY { self.any(message, depth) } else { self.fields(message, depth) }?;
        self.out.push(b'}');
        Ok(())
    }

    fn fields(&mut self, message: &DynamicMessage, depth: usize) -> Result<(), DataError> {
        for field in message.descriptor().fields() {
            if !field.supports_presence() || message.has_field(&field) {
                let name = if self.style == JsonStyle::Readable { field.name() } else { field.json_name() };
                self.key(name)?;
                self.value(&field.kind(), &message.get_field(&field), depth + 1)
                    .map_err(|error| error.in_field(name))?;
            }
        }
        for (field, value) in message.extensions() {
            self.key(field.json_name())?;
            self.value(&field.kind(), value, depth + 1).map_err(|error| error.in_field(field.json_name()))?;
        }
        let mut unknown = Vec::new();
        message.unknown_fields().for_each(|field| field.encode(&mut unknown));
        if self.style == JsonStyle::Standard { Ok(()) } else { self.unknown(&unknown) }
    }

    fn unknown(&mut self, bytes: &[u8]) -> Result<(), DataError> {
        if bytes.is_empty() {
            return Ok(());
        }
        self.key(UNKNOWN)?;
        self.json(&BASE64_STANDARD.encode(bytes))
    }

    fn any(&mut self, any: &DynamicMessage, depth: usize) -> Result<(), DataError> {
        let (url, data) = (any.get_field_by_number(1), any.get_field_by_number(2));
        let url = url.as_deref().and_then(Value::as_str).unwrap_or_default();
        let data = data.as_deref().and_then(Value::as_bytes).map_or(&[][..], |bytes| bytes);
        self.key(TYPE)?;
        self.json(url)?;
        let Some(inner) = type_of_url(&any.descriptor(), url) else { return self.unknown(data) };
        let message = parse(&inner, data)?;
        if has_own_form(&inner) || inner.full_name() == ANY {
            self.key("value")?;
            return self.value(&Kind::Message(inner), &Value::Message(message), depth + 1);
        }
        self.fields(&message, depth)
    }

    fn value(&mut self, kind: &Kind, value: &Value, depth: usize) -> Result<(), DataError> {
        if depth > MAX_DEPTH {
            return Err(DataError::too_deep());
        }
        if self.out.len() > self.limit {
            return Err(DataError::too_large());
        }
        match (value, kind) {
            (Value::I64(number), _) if self.style == JsonStyle::Standard => self.json(&number.to_string()),
            (Value::U64(number), _) if self.style == JsonStyle::Standard => self.json(&number.to_string()),
            (Value::Bool(value), _) => self.json(value),
            (Value::I32(number), _) => self.json(number),
            (Value::I64(number), _) => self.json(number),
            (Value::U32(number), _) => self.json(number),
            (Value::U64(number), _) => self.json(number),
            (Value::F32(number), _) if number.is_finite() => self.json(number),
            (Value::F64(number), _) if number.is_finite() => self.json(number),
            (Value::F32(number), _) => self.json(&number.to_string().replace("inf", "Infinity")),
            (Value::F64(number), _) => self.json(&number.to_string().replace("inf", "Infinity")),
            (Value::String(text), _) => self.json(text),
            (Value::Bytes(bytes), _) => self.json(&BASE64_STANDARD.encode(bytes)),
            (Value::EnumNumber(_), Kind::Enum(names)) if names.full_name() == "google.protobuf.NullValue" => {
                self.json(&())
            }
            (Value::EnumNumber(number), _) => match kind.as_enum().and_then(|names| names.get_value(*number))
            {
                Some(value) => self.json(value.name()),
                None => self.json(number),
            },
            (Value::Message(message), _) => self.message(message, depth),
            (Value::List(items), _) => {
                self.out.push(b'[');
                for (index, item) in items.iter().enumerate() {
                    self.separate();
                    self.value(kind, item, depth + 1).map_err(|error| error.in_item(index))?;
                }
                self.out.push(b']');
                Ok(())
            }
            (Value::Map(map), _) => {
                let kind = kind.as_message().expect("a map has entries").map_entry_value_field().kind();
                let mut entries: Vec<_> = map.iter().collect();
                entries.sort_by_key(|(key, _)| *key);
                self.out.push(b'{');
                for (key, value) in entries {
                    let key = key_text(key);
                    self.key(&key)?;
                    self.value(&kind, value, depth + 1).map_err(|error| error.in_field(&key))?;
                }
                self.out.push(b'}');
                Ok(())
            }
        }
    }
}

fn key_text(key: &MapKey) -> String {
    key.as_str().map_or_else(|| Value::from(key.clone()).to_string(), str::to_owned)
}

/// Returns the JSON of Confluent's decimal type, or `None` for other types and for a decimal beyond the limits.
fn decimal_text(message: &DynamicMessage) -> Option<String> {
    if message.descriptor().full_name() != DECIMAL {
        return None;
    }
    let scale = message.get_field_by_name("scale")?.as_i32()?;
    decimal::to_json(message.get_field_by_name("value")?.as_bytes()?, scale)
}
