//! Editions, in which features take the place of labels, groups and the option `packed`.
//!
//! The libraries know only proto2 and proto3. So a file of an edition is compiled as proto2, and has its edition in an
//! unknown field of its options. The functions here answer for a field of any file how it is written.
//!
//! The same is done with proto3 if two fields differ only in case and underscores, such as `__deleted` and `deleted` from
//! Debezium. Only the library refuses these.

use std::collections::BTreeSet;

use prost::Message as _;
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorProto};
use prost_reflect::{
    DynamicMessage, ExtensionDescriptor, FieldDescriptor, FileDescriptor, Kind, ReflectMessage as _, Syntax,
};

use super::text_options::unknown_texts;
use super::wire;
use crate::error::{DataError, SchemaError};

/// Editions with their numbers in a descriptor. All have the same defaults for the features that affect data.
const EDITIONS: [(&str, u64); 3] = [("2023", 1000), ("2024", 1001), ("2026", 1002)];

const PROTO3: &str = "proto3";

/// Number of the unknown field with the edition, or with [`PROTO3`].
const EDITION_OPTION: u32 = (1 << 29) - 2;

/// Numbers of fields of a `FileDescriptorProto`.
const OPTIONS_FIELD: u32 = 8;
const SYNTAX_FIELD: u32 = 12;
const EDITION_FIELD: u32 = 14;

/// Meaning of a field with one value that the data lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    /// It is zero or empty.
    Implicit,
    /// It is not set.
    Explicit,
    /// The message is incomplete.
    Required,
}

fn unsupported(edition: &str) -> SchemaError {
    let known = EDITIONS.map(|(name, _)| name).join(", ");
    SchemaError::Invalid(format!("the Protobuf edition {edition} is not supported, only {known}"))
}

/// Extends an encoded `FileDescriptorProto` so that it is proto2 and has this edition in its options.
pub(super) fn mark(edition: &str, descriptor: &mut Vec<u8>) -> Result<(), SchemaError> {
    if EDITIONS.iter().all(|(name, _)| *name != edition) {
        return Err(unsupported(&format!("{edition:?}")));
    }
    compile_as_proto2(edition, descriptor);
    Ok(())
}

fn compile_as_proto2(actual: &str, descriptor: &mut Vec<u8>) {
    let mut options = Vec::new();
    wire::write_sized(EDITION_OPTION, actual.as_bytes(), &mut options);
    wire::write_sized(OPTIONS_FIELD, &options, descriptor);
    wire::write_sized(SYNTAX_FIELD, b"proto2", descriptor);
}

/// Returns true for proto3 with names of fields that the library takes for equal.
pub(super) fn has_similar_fields(file: &FileDescriptorProto) -> bool {
    fn is_affected(message: &DescriptorProto) -> bool {
        let mut names = BTreeSet::new();
        !message.field.iter().all(|field| names.insert(field.name().replace('_', "").to_ascii_lowercase()))
            || message.nested_type.iter().any(is_affected)
    }
    file.syntax() == PROTO3 && file.message_type.iter().any(is_affected)
}

/// Turns an encoded `FileDescriptorProto` into proto2 if it has an edition or [similar fields](has_similar_fields).
pub(super) fn mark_descriptor(descriptor: &mut Vec<u8>) -> Result<(), SchemaError> {
    if FileDescriptorProto::decode(&descriptor[..]).is_ok_and(|file| has_similar_fields(&file)) {
        compile_as_proto2(PROTO3, descriptor);
    }

    let mut rest = &descriptor[..];
    let mut next = || -> Result<_, DataError> {
        let (field, wire_type) = wire::read_tag(&mut rest)?;
        Ok((field, wire::read_value(&mut rest, field, wire_type)?))
    };
    let mut is_edition = false;
    let mut number = 0;
    while let Ok((field, value)) = next() {
        match field {
            SYNTAX_FIELD => is_edition = value.bytes == b"editions",
            EDITION_FIELD => number = value.bits,
            _ => {}
        }
    }
    if !is_edition {
        return Ok(());
    }

    match EDITIONS.iter().find(|(_, known)| *known == number) {
        Some((edition, _)) => mark(edition, descriptor),
        None => Err(unsupported(&format!("with the number {number}"))),
    }
}

/// Extends the encoded `FileDescriptorProto` of a file so that other libraries see its real syntax.
pub(super) fn reveal(file: &FileDescriptor, descriptor: &mut Vec<u8>) {
    if let Some((_, number)) = known(file) {
        wire::write_sized(SYNTAX_FIELD, b"editions", descriptor);
        wire::write_nonzero(EDITION_FIELD, number as i64, descriptor);
    } else if syntax(file) != file.syntax() {
        wire::write_sized(SYNTAX_FIELD, PROTO3.as_bytes(), descriptor);
    }
}

/// Returns the syntax of a file without an edition.
pub(super) fn syntax(file: &FileDescriptor) -> Syntax {
    let is_marked = unknown_texts(&file.options(), EDITION_OPTION).last().is_some_and(|text| text == PROTO3);
    if is_marked { Syntax::Proto3 } else { file.syntax() }
}

fn known(file: &FileDescriptor) -> Option<(&'static str, u64)> {
    let edition = unknown_texts(&file.options(), EDITION_OPTION).last()?;
    EDITIONS.into_iter().find(|(name, _)| *name == edition)
}

/// Returns the edition of a file, or `None` for proto2 and proto3.
pub(super) fn of(file: &FileDescriptor) -> Option<&'static str> {
    known(file).map(|(name, _)| name)
}

/// Returns true if a feature has this value in the `options` of a field, or else in its file.
fn has_feature(options: &DynamicMessage, file: &FileDescriptor, (feature, value): (&str, &str)) -> bool {
    let stated = |options: &DynamicMessage| {
        let features = options.get_field_by_name("features")?;
        let features = features.as_message()?;
        let field =
            features.descriptor().get_field_by_name(feature).filter(|field| features.has_field(field))?;
        Some(field.kind().as_enum()?.get_value(features.get_field(&field).as_enum_number()?)?.name() == value)
    };
    stated(options).or_else(|| stated(&file.options())).unwrap_or(false)
}

const DELIMITED: (&str, &str) = ("message_encoding", "DELIMITED");
const EXPANDED: (&str, &str) = ("repeated_field_encoding", "EXPANDED");

/// Returns the presence of a field with one value.
pub(super) fn presence(field: &FieldDescriptor) -> Presence {
    let file = field.parent_file();
    let has = |value| {
        let is_plain = !field.is_list() && !field.is_map() && field.containing_oneof().is_none();
        is_plain && of(&file).is_some() && has_feature(&field.options(), &file, ("field_presence", value))
    };
    if field.is_required() || has("LEGACY_REQUIRED") {
        Presence::Required
    } else if field.kind().as_message().is_none()
        && field.containing_oneof().is_none()
        && (syntax(&file) == Syntax::Proto3 || has("IMPLICIT"))
    {
        Presence::Implicit
    } else {
        Presence::Explicit
    }
}

/// Returns true if the values of a repeated field are written as one field.
pub(super) fn is_packed(field: &FieldDescriptor) -> bool {
    field.is_list() && packs(&field.kind(), &field.options(), &field.parent_file())
}

/// The library's own answer ignores the option `packed` in a text.
fn packs(kind: &Kind, options: &DynamicMessage, file: &FileDescriptor) -> bool {
    !matches!(kind, Kind::String | Kind::Bytes | Kind::Message(_))
        && match of(file) {
            Some(_) => !has_feature(options, file, EXPANDED),
            None if options.has_field_by_name("packed") => {
                options.get_field_by_name("packed").is_some_and(|packed| packed.as_bool() == Some(true))
            }
            None => syntax(file) == Syntax::Proto3,
        }
}

/// Returns true if a message is written as a group, without its length.
pub(super) fn is_delimited(field: &FieldDescriptor) -> bool {
    let file = field.parent_file();
    let is_message =
        field.kind().as_message().is_some() && !field.is_map() && !field.parent_message().is_map_entry();
    field.is_group() || is_message && of(&file).is_some() && has_feature(&field.options(), &file, DELIMITED)
}

/// Returns the results of [`is_delimited`] and [`is_packed`] for an extension.
pub(super) fn extension_encoding(field: &ExtensionDescriptor) -> (bool, bool) {
    let file = field.parent_file();
    let options = field.options();
    let is_delimited = field.is_group() || of(&file).is_some() && has_feature(&options, &file, DELIMITED);
    (is_delimited, packs(&field.kind(), &options, &file))
}
