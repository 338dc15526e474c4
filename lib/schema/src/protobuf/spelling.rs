//! Spelling of type names, strings and options in a `.proto` file.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use prost_reflect::text_format::FormatOptions;
use prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, Kind, Value};

use super::{editions, text_options};

/// All full names of a pool that can hide a type of an outer scope.
pub(super) struct Names(BTreeSet<String>);

impl Names {
    pub(super) fn new(pool: &DescriptorPool) -> Names {
        let mut names = BTreeSet::new();
        for file in pool.files() {
            names.extend(scopes(file.package_name()).map(str::to_owned));
        }
        for message in pool.all_messages() {
            names.insert(message.full_name().to_owned());
            names.extend(message.fields().map(|field| field.full_name().to_owned()));
            names.extend(message.oneofs().map(|oneof| oneof.full_name().to_owned()));
        }
        for enumeration in pool.all_enums() {
            names.insert(enumeration.full_name().to_owned());
            names.extend(enumeration.values().map(|value| value.full_name().to_owned()));
        }
        names.extend(pool.all_extensions().map(|extension| extension.full_name().to_owned()));
        names.extend(pool.services().map(|service| service.full_name().to_owned()));
        Names(names)
    }

    /// Returns the name by which `scope` refers to a type. The package is left out only if `scope` is in it.
    ///
    /// The result does not depend on the spelling in the source, so a text and its descriptor print the same.
    pub(super) fn relative(&self, full_name: &str, package: &str, scope: &str) -> String {
        let means_the_type = |name: &&str| {
            // A compiler takes the innermost scope that has the first part of the name.
            let first = name.split('.').next().unwrap_or_default();
            let found = scopes(scope).chain([""]).find(|scope| self.0.contains(&join(scope, first)));
            found.is_some_and(|scope| join(scope, name) == full_name)
        };
        let shortened = scopes(scope).take_while(|scope| scope.len() >= package.len());
        let names = shortened.filter_map(|scope| full_name.strip_prefix(scope)?.strip_prefix('.'));
        names.chain([full_name]).find(means_the_type).map_or_else(|| format!(".{full_name}"), str::to_owned)
    }
}

/// Returns `a.b.c`, `a.b` and `a` for `a.b.c`.
fn scopes(name: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(name), |name| name.rsplit_once('.').map(|(outer, _)| outer))
        .filter(|name| !name.is_empty())
}

fn join(scope: &str, name: &str) -> String {
    if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") }
}

/// Returns the keyword or the full name of a type.
pub(super) fn type_name(kind: &Kind) -> &str {
    match kind {
        Kind::Double => "double",
        Kind::Float => "float",
        Kind::Int32 => "int32",
        Kind::Int64 => "int64",
        Kind::Uint32 => "uint32",
        Kind::Uint64 => "uint64",
        Kind::Sint32 => "sint32",
        Kind::Sint64 => "sint64",
        Kind::Fixed32 => "fixed32",
        Kind::Fixed64 => "fixed64",
        Kind::Sfixed32 => "sfixed32",
        Kind::Sfixed64 => "sfixed64",
        Kind::Bool => "bool",
        Kind::String => "string",
        Kind::Bytes => "bytes",
        Kind::Message(message) => message.full_name(),
        Kind::Enum(enumeration) => enumeration.full_name(),
    }
}

/// Returns the label that the text of a field has.
pub(super) fn label(field: &FieldDescriptor) -> Option<&'static str> {
    if field.is_list() {
        Some("repeated")
    } else if field.is_required() {
        Some("required")
    } else if field.is_map() || editions::of(&field.parent_file()).is_some() {
        None
    } else {
        let is_proto2 = editions::syntax(&field.parent_file()) == prost_reflect::Syntax::Proto2;
        field.containing_oneof().map_or(is_proto2, |oneof| oneof.is_synthetic()).then_some("optional")
    }
}

/// Returns a string literal.
pub(super) fn quote(bytes: &[u8]) -> String {
    let mut literal = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            match c {
                '"' | '\\' => literal.extend(['\\', c]),
                '\n' => literal.push_str("\\n"),
                _ if c.is_ascii_control() => _ = write!(literal, "\\{:03o}", u32::from(c)),
                _ => literal.push(c),
            }
        }
        for byte in chunk.invalid() {
            _ = write!(literal, "\\{byte:03o}");
        }
    }
    literal + "\""
}

/// Returns `name = value` for each option that is set.
pub(super) fn options(options: &DynamicMessage) -> Vec<String> {
    let standard = options.fields().map(|(field, value)| (field.name().to_owned(), field.kind(), value));
    let custom =
        options.extensions().map(|(field, value)| (format!("({})", field.full_name()), field.kind(), value));
    let mut assignments = Vec::new();
    for (name, kind, value) in standard.chain(custom).filter(|(name, ..)| name != "uninterpreted_option") {
        let values = value.as_list().unwrap_or(std::slice::from_ref(value));
        assignments.extend(values.iter().map(|value| format!("{name} = {}", literal(&kind, value))));
    }
    assignments.extend(text_options::of(options));
    assignments
}

/// Returns the literal of an option or a default value.
pub(super) fn literal(kind: &Kind, value: &Value) -> String {
    match (value, kind) {
        (Value::String(text), _) => quote(text.as_bytes()),
        (Value::Bytes(bytes), _) => quote(bytes),
        (Value::EnumNumber(number), Kind::Enum(enumeration)) => {
            enumeration.get_value(*number).map_or_else(|| number.to_string(), |value| value.name().to_owned())
        }
        (Value::F32(number), _) => format!("{number:?}").to_lowercase(),
        (Value::F64(number), _) => format!("{number:?}").to_lowercase(),
        (Value::Message(message), _) => aggregate(message),
        _ => value.to_string(),
    }
}

/// Returns a message in the text format. Unlike the library, it sorts maps, so equal schemas get equal texts.
fn aggregate(message: &DynamicMessage) -> String {
    let mut parts = Vec::new();
    // Taking the fields out of the copy leaves its extensions, which the library prints below.
    let mut extensions = message.clone();
    for (field, value) in extensions.take_fields() {
        let kind = field.kind();
        // The text format calls a group by the name of its type.
        let name = match kind.as_message() {
            Some(group) if field.is_group() => group.name(),
            _ => field.name(),
        };

        match (&value, kind.as_message()) {
            (Value::Map(map), Some(entry)) => {
                let key_kind = entry.map_entry_key_field().kind();
                let value_kind = entry.map_entry_value_field().kind();
                let mut entries: Vec<_> = map.iter().collect();
                entries.sort_by_key(|(key, _)| *key);
                parts.extend(entries.into_iter().map(|(key, value)| {
                    let key = literal(&key_kind, &key.clone().into());
                    let value = literal(&value_kind, value);
                    format!("{name}: {{ key: {key}, value: {value} }}")
                }));
            }
            (Value::List(items), _) => {
                let items: Vec<_> = items.iter().map(|item| literal(&kind, item)).collect();
                parts.push(format!("{name}: [{}]", items.join(", ")));
            }
            _ => parts.push(format!("{name}: {}", literal(&kind, &value))),
        }
    }

    let rest = extensions.to_text_format_with_options(&FormatOptions::new().expand_any(false));
    if !rest.is_empty() {
        parts.push(rest);
    }
    format!("{{ {} }}", parts.join(", "))
}
