//! Tables with all that decoding and encoding need to know of the messages of a schema. They are built once, so that a
//! record costs no look-up in a descriptor.

use std::collections::BTreeMap;

use prost_reflect::{
    DescriptorPool, EnumDescriptor, ExtensionDescriptor, FieldDescriptor, Kind, MessageDescriptor,
};

use super::editions::{self, Presence};
use super::spelling::type_name;
use super::wire::WireType;
use crate::error::DataError;
use crate::json_output;

/// Key for the bytes that the schema does not describe, in base64: unknown fields, or an `Any` of an unknown type.
pub(super) const UNKNOWN: &str = "@unknown";
/// Key for the type of an `Any`, and of the [`JSON_TYPES`] if they are written as their fields.
pub(super) const TYPE: &str = "@type";
/// End of the key that has the precision of the decimal beside it.
pub(super) const PRECISION: &str = "@precision";
/// Key for the bytes of a string that is not UTF-8.
pub(super) const BASE64: &str = "base64";

/// Types whose own form can be any JSON.
pub(super) const JSON_TYPES: [&str; 3] =
    ["google.protobuf.Value", "google.protobuf.Struct", "google.protobuf.ListValue"];

/// Seconds of a `Timestamp`: the years 1 to 9999.
pub(super) const TIMESTAMP_SECONDS: std::ops::RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;
/// Seconds of a `Duration`: 10,000 years.
pub(super) const DURATION_SECONDS: std::ops::RangeInclusive<i64> = -315_576_000_000..=315_576_000_000;

/// Messages and enums, which refer to each other by their positions.
#[derive(Debug)]
pub(super) struct Layouts {
    pub messages: Vec<MessageLayout>,
    pub enums: Vec<EnumLayout>,
    /// Positions of the messages by their full names.
    positions: BTreeMap<String, usize>,
}

#[derive(Debug)]
pub(super) struct MessageLayout {
    pub name: String,
    pub form: Form,
    /// Fields and extensions in the order of their numbers.
    pub fields: Vec<FieldLayout>,
    /// Positions of the fields by both of their names.
    pub positions: BTreeMap<String, usize>,
    pub oneofs: Vec<String>,
}

/// Form of a message in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    Fields,
    Any,
    Timestamp,
    Duration,
    FieldMask,
    /// The value of the only field.
    Wrapper,
    Struct,
    ListValue,
    Value,
    /// Confluent's decimal, which is a number in the readable style.
    Decimal,
    /// Debezium's `VariableScaleDecimal`, which is one too.
    VariableDecimal,
}

#[derive(Debug)]
pub(super) struct FieldLayout {
    pub number: u32,
    /// Name in the readable and in the standard style.
    pub names: [String; 2],
    /// The same as keys of a JSON object, with the colon.
    pub keys: [String; 2],
    pub value_type: ValueType,
    pub type_name: String,
    pub shape: Shape,
    /// Position of its `oneof`.
    pub oneof: Option<usize>,
}

/// Number of values of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    Single(Presence),
    List {
        is_packed: bool,
    },
    /// Entries, which are the messages at this position.
    Map(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueType {
    Integer(Integer),
    Float,
    Double,
    Bool,
    String,
    Bytes,
    Enum(usize),
    Message(usize),
    Group(usize),
}

/// One of the ten types of integers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Integer {
    pub wire_type: WireType,
    pub is_wide: bool,
    pub sign: Sign,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sign {
    Unsigned,
    TwosComplement,
    Zigzag,
}

#[derive(Debug)]
pub(super) struct EnumLayout {
    /// Name of each number. Of two aliases, it is the first.
    pub names: BTreeMap<i32, String>,
    pub numbers: BTreeMap<String, i32>,
    /// True for `google.protobuf.NullValue`, whose only value is `null` in JSON.
    pub is_null: bool,
}

impl Form {
    /// Returns true if an `Any` has the fields of such a message beside its type, and not under `value`.
    pub(super) fn is_inlined_in_any(self) -> bool {
        matches!(self, Self::Fields | Self::Decimal | Self::VariableDecimal)
    }
}

impl ValueType {
    pub(super) fn wire_type(self) -> WireType {
        match self {
            Self::Integer(integer) => integer.wire_type,
            Self::Float => WireType::Fixed32,
            Self::Double => WireType::Fixed64,
            Self::Bool | Self::Enum(_) => WireType::Varint,
            Self::String | Self::Bytes | Self::Message(_) => WireType::Sized,
            Self::Group(_) => WireType::Group,
        }
    }

    /// Returns true if several values can be packed into one field.
    pub(super) fn is_number(self) -> bool {
        !matches!(self.wire_type(), WireType::Sized | WireType::Group)
    }
}

impl MessageLayout {
    /// Returns the position of the field with this number. Fails if the field cannot have this wire type.
    #[inline]
    pub(super) fn position(&self, number: u32, wire_type: WireType) -> Result<Option<usize>, DataError> {
        // Most messages count their fields from 1.
        let usual = Some(number as usize - 1)
            .filter(|at| self.fields.get(*at).is_some_and(|field| field.number == number));
        let Some(position) =
            usual.or_else(|| self.fields.binary_search_by_key(&number, |field| field.number).ok())
        else {
            return Ok(None);
        };
        let field = &self.fields[position];
        let may_be_packed = || matches!(field.shape, Shape::List { .. }) && field.value_type.is_number();
        if wire_type == field.value_type.wire_type() || wire_type == WireType::Sized && may_be_packed() {
            return Ok(Some(position));
        }
        let reason =
            format!("the data has wire type {}, which does not fit {}", wire_type as u8, field.type_name);
        Err(DataError::new(reason).in_field(&field.names[0]))
    }
}

impl Layouts {
    /// Builds the tables for a pool, and for Google's well-known types, which an `Any` may hold without an import.
    pub(super) fn new(pool: &DescriptorPool) -> Layouts {
        let global = DescriptorPool::global();
        let is_added = |message: &MessageDescriptor| {
            let name = message.full_name();
            let is_well_known =
                form(message) != Form::Fields || name.ends_with(".Empty") || name.ends_with(".FieldsEntry");
            is_well_known && pool.get_message_by_name(name).is_none()
        };
        let messages: Vec<_> = pool.all_messages().chain(global.all_messages().filter(is_added)).collect();
        let mut builder = LayoutBuilder::default();
        for (position, message) in messages.iter().enumerate() {
            builder.positions.insert(message.full_name().to_owned(), position);
        }
        let messages = messages.iter().map(|message| builder.message(message)).collect();
        Layouts { messages, enums: builder.enums, positions: builder.positions }
    }

    /// Returns the message with a full name.
    pub(super) fn named(&self, name: &str) -> Option<&MessageLayout> {
        self.positions.get(name).map(|position| &self.messages[*position])
    }

    /// Returns the message that the URL of an `Any` names.
    pub(super) fn of_url(&self, url: &str) -> Option<&MessageLayout> {
        self.named(url.rsplit('/').next()?)
    }

    /// Returns the form of the messages of a field.
    pub(super) fn form_of(&self, field: &FieldLayout) -> Option<Form> {
        match field.value_type {
            ValueType::Message(position) => Some(self.messages[position].form),
            _ => None,
        }
    }
}

fn form(message: &MessageDescriptor) -> Form {
    let fields = || message.fields().map(|field| (field.number(), field.kind(), field.is_list()));
    let has_fields =
        |kinds: &[Kind]| fields().eq((1..).zip(kinds).map(|(number, kind)| (number, kind.clone(), false)));
    match (message.parent_file().name().strip_prefix("google/protobuf/"), message.full_name()) {
        (_, "confluent.type.Decimal") if has_fields(&[Kind::Bytes, Kind::Uint32, Kind::Int32]) => {
            Form::Decimal
        }
        _ if message.name() == "VariableScaleDecimal" && has_fields(&[Kind::Int32, Kind::Bytes]) => {
            Form::VariableDecimal
        }
        (_, "google.protobuf.Any") if has_fields(&[Kind::String, Kind::Bytes]) => Form::Any,
        (Some("timestamp.proto"), _) => Form::Timestamp,
        (Some("duration.proto"), _) => Form::Duration,
        (Some("field_mask.proto"), _) => Form::FieldMask,
        (Some("wrappers.proto"), _) => Form::Wrapper,
        (Some("struct.proto"), "google.protobuf.Struct") => Form::Struct,
        (Some("struct.proto"), "google.protobuf.ListValue") => Form::ListValue,
        (Some("struct.proto"), "google.protobuf.Value") => Form::Value,
        _ => Form::Fields,
    }
}

#[derive(Default)]
struct LayoutBuilder {
    positions: BTreeMap<String, usize>,
    enums: Vec<EnumLayout>,
    enum_positions: BTreeMap<String, usize>,
}

impl LayoutBuilder {
    fn message(&mut self, message: &MessageDescriptor) -> MessageLayout {
        let mut fields: Vec<_> = message.fields().map(|field| self.field(&field)).collect();
        fields.extend(message.extensions().map(|extension| self.extension(&extension)));
        fields.sort_by_key(|field| field.number);
        let mut positions = BTreeMap::new();
        // The name in the schema wins over the JSON name of another field.
        for style in [1, 0] {
            positions.extend(fields.iter().enumerate().map(|(at, field)| (field.names[style].clone(), at)));
        }
        let oneofs =
            message.oneofs().filter(|oneof| !oneof.is_synthetic()).map(|oneof| oneof.name().to_owned());
        MessageLayout {
            name: message.full_name().to_owned(),
            form: form(message),
            fields,
            positions,
            oneofs: oneofs.collect(),
        }
    }

    fn field(&mut self, field: &FieldDescriptor) -> FieldLayout {
        let kind = field.kind();
        let parent = field.parent_message();
        let value_type = self.value_type(&kind, editions::is_delimited(field));
        let shape = match value_type {
            ValueType::Message(entry) if field.is_map() && is_entry(&kind) => Shape::Map(entry),
            _ if field.is_list() || field.is_map() => Shape::List { is_packed: editions::is_packed(field) },
            _ => Shape::Single(editions::presence(field)),
        };
        let oneof = field.containing_oneof().and_then(|own| {
            parent.oneofs().filter(|oneof| !oneof.is_synthetic()).position(|oneof| oneof == own)
        });

        // JSON with the name of another field would be read as that field.
        let is_taken = parent.get_field_by_name(field.json_name()).is_some();
        let names =
            [field.name(), if is_taken { field.name() } else { field.json_name() }].map(str::to_owned);
        let keys = names.each_ref().map(|name| json_output::key(name));

        FieldLayout {
            number: field.number(),
            names,
            keys,
            value_type,
            type_name: type_name(&kind).to_owned(),
            shape,
            oneof,
        }
    }

    fn extension(&mut self, field: &ExtensionDescriptor) -> FieldLayout {
        let kind = field.kind();
        let (is_delimited, is_packed) = editions::extension_encoding(field);
        let names = [field.json_name(); 2].map(str::to_owned);
        FieldLayout {
            number: field.number(),
            keys: names.each_ref().map(|name| json_output::key(name)),
            names,
            value_type: self.value_type(&kind, is_delimited),
            type_name: type_name(&kind).to_owned(),
            shape: if field.is_list() {
                Shape::List { is_packed }
            } else {
                Shape::Single(Presence::Explicit)
            },
            oneof: None,
        }
    }

    fn value_type(&mut self, kind: &Kind, is_delimited: bool) -> ValueType {
        use Sign::{TwosComplement, Unsigned, Zigzag};
        let integer =
            |wire_type, bits: u32, sign| ValueType::Integer(Integer { wire_type, is_wide: bits == 64, sign });
        match kind {
            Kind::Int32 => integer(WireType::Varint, 32, TwosComplement),
            Kind::Int64 => integer(WireType::Varint, 64, TwosComplement),
            Kind::Uint32 => integer(WireType::Varint, 32, Unsigned),
            Kind::Uint64 => integer(WireType::Varint, 64, Unsigned),
            Kind::Sint32 => integer(WireType::Varint, 32, Zigzag),
            Kind::Sint64 => integer(WireType::Varint, 64, Zigzag),
            Kind::Fixed32 => integer(WireType::Fixed32, 32, Unsigned),
            Kind::Fixed64 => integer(WireType::Fixed64, 64, Unsigned),
            Kind::Sfixed32 => integer(WireType::Fixed32, 32, TwosComplement),
            Kind::Sfixed64 => integer(WireType::Fixed64, 64, TwosComplement),
            Kind::Float => ValueType::Float,
            Kind::Double => ValueType::Double,
            Kind::Bool => ValueType::Bool,
            Kind::String => ValueType::String,
            Kind::Bytes => ValueType::Bytes,
            Kind::Enum(enumeration) => ValueType::Enum(self.enumeration(enumeration)),
            Kind::Message(message) if is_delimited => ValueType::Group(self.positions[message.full_name()]),
            Kind::Message(message) => ValueType::Message(self.positions[message.full_name()]),
        }
    }

    fn enumeration(&mut self, enumeration: &EnumDescriptor) -> usize {
        *self.enum_positions.entry(enumeration.full_name().to_owned()).or_insert_with(|| {
            let values = &enumeration.enum_descriptor_proto().value;
            let mut layout = EnumLayout {
                names: BTreeMap::new(),
                numbers: BTreeMap::new(),
                is_null: enumeration.full_name() == "google.protobuf.NullValue",
            };
            for value in values.iter().rev() {
                layout.names.insert(value.number(), value.name().to_owned());
                layout.numbers.insert(value.name().to_owned(), value.number());
            }
            self.enums.push(layout);
            self.enums.len() - 1
        })
    }
}

/// Returns true if a message has the fields of the entry of a map. The option `map_entry` can be set on any message.
fn is_entry(kind: &Kind) -> bool {
    kind.as_message().filter(|entry| entry.is_map_entry()).is_some_and(|entry| {
        let is_key = |key: FieldDescriptor| {
            !matches!(key.kind(), Kind::Message(_) | Kind::Enum(_) | Kind::Bytes | Kind::Float | Kind::Double)
        };
        entry
            .fields()
            .map(|field| (field.number(), field.is_list() || field.is_map()))
            .eq([(1, false), (2, false)])
            && entry.get_field(1).is_some_and(is_key)
            && entry.extensions().len() == 0
    })
}
