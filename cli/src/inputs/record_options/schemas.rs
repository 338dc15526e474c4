//! Options that name the schemas of keys and values, and the decoder that they select.

use std::path::PathBuf;

use clap::{Args, ValueEnum, ValueHint};
use kr_records::number::NumberType;
use kr_records::schemas::{
    DecoderOptions, Fields, FixedSchema, NamedSchema, RecordField, SchemaChoice, SchemaName,
};
use kr_registry::Version;
use kr_schema::{JsonStyle, Message};
use kr_text::causes::with_causes;

use super::number::type_parser;
use crate::context::Context;
use crate::declaration::Names;
use crate::error::CliError;

/// Heading of these options in the help.
pub const HEADING: &str = "Schemas";

/// Choice between decoded and stored records.
#[derive(Clone, Copy, Debug)]
pub struct DecodeFlags {
    /// True with `--decode`.
    pub decode: bool,
    /// True with `--raw`.
    pub raw: bool,
}

/// Schemas of keys and values.
#[derive(Debug, Default, Args)]
pub struct RecordSchemaArgs {
    /// Schema of the values: a file (.avsc, .proto, .json, .desc), an id, or SUBJECT[@VERSION]
    #[arg(long, value_name = "SCHEMA", value_hint = ValueHint::FilePath, help_heading = HEADING)]
    #[arg(add = Names::AnyOf(&[Names::SUBJECTS, Names::Paths]))]
    value_schema: Option<SchemaName>,
    /// Schema of the keys, in the same forms
    #[arg(long, value_name = "SCHEMA", value_hint = ValueHint::FilePath, help_heading = HEADING)]
    #[arg(add = Names::AnyOf(&[Names::SUBJECTS, Names::Paths]))]
    key_schema: Option<SchemaName>,
    /// Treat values as binary numbers, as Java's serializers write them
    #[arg(long, value_name = "TYPE", value_parser = type_parser(), conflicts_with = "value_schema", help_heading = HEADING)]
    value_type: Option<NumberType>,
    /// Treat keys as binary numbers
    #[arg(long, value_name = "TYPE", value_parser = type_parser(), conflicts_with = "key_schema", help_heading = HEADING)]
    key_type: Option<NumberType>,
    /// Protobuf message of the values [default: the one that the record names, or the first]
    #[arg(long, value_name = "MESSAGE", help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    value_message: Option<String>,
    /// Protobuf message of the keys
    #[arg(long, value_name = "MESSAGE", help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    key_message: Option<String>,
    /// Also search this directory for the imports of a schema file; may be repeated
    #[arg(short = 'I', long = "include", value_name = "DIR", help_heading = HEADING)]
    includes: Vec<PathBuf>,
    /// Spelling of values in JSON [default: readable]
    #[arg(long, value_enum, value_name = "STYLE", help_heading = HEADING)]
    json_style: Option<JsonStyleArg>,
}

/// `--json-style`.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum JsonStyleArg {
    /// Plain unions, exact decimals, and times in ISO 8601
    Readable,
    /// Avro's JSON encoding or Protobuf's JSON mapping, as Confluent's console tools use them
    Standard,
}

impl RecordSchemaArgs {
    /// Returns the name of the schema of a field.
    pub fn schema(&self, field: RecordField) -> Option<&SchemaName> {
        match field {
            RecordField::Key => self.key_schema.as_ref(),
            RecordField::Value => self.value_schema.as_ref(),
        }
    }

    /// Returns the types of the fields that are binary numbers.
    pub fn numbers(&self) -> Fields<Option<NumberType>> {
        Fields { key: self.key_type, value: self.value_type }
    }

    /// Sets the type of a field, unless an option describes that field.
    pub fn set_default_number(&mut self, field: RecordField, number: NumberType) {
        match field {
            _ if self.schema(field).is_some() => {}
            RecordField::Key => self.key_type = self.key_type.or(Some(number)),
            RecordField::Value => self.value_type = self.value_type.or(Some(number)),
        }
    }

    /// Returns true if a schema or a type is named.
    pub fn describes_data(&self) -> bool {
        self.names_schema() || self.numbers() != Fields::default()
    }

    /// Returns the name of the Protobuf message of a field.
    pub fn message(&self, field: RecordField) -> Option<&str> {
        match field {
            RecordField::Key => self.key_message.as_deref(),
            RecordField::Value => self.value_message.as_deref(),
        }
    }

    /// Returns true if a schema is named.
    pub fn names_schema(&self) -> bool {
        self.key_schema.is_some() || self.value_schema.is_some()
    }

    /// Removes and returns the values of `--include`.
    pub fn take_includes(&mut self) -> impl Iterator<Item = String> {
        self.includes.drain(..).map(|path| path.display().to_string())
    }

    /// Returns true if `--json-style` is given.
    pub fn has_style(&self) -> bool {
        self.json_style.is_some()
    }

    /// Returns the spelling of values.
    pub fn style(&self) -> JsonStyle {
        match self.json_style {
            Some(JsonStyleArg::Standard) => JsonStyle::Standard,
            Some(JsonStyleArg::Readable) | None => JsonStyle::Readable,
        }
    }

    /// Rejects options that would have no effect. `has_default` is true if a field can have a schema without its own option.
    pub fn check(&self, has_default: bool) -> Result<(), CliError> {
        let is_file = |field| matches!(self.schema(field), Some(SchemaName::File(_)));
        if !self.includes.is_empty() && !RecordField::BOTH.into_iter().any(is_file) {
            return Err(CliError::usage("-I needs a file in --value-schema or --key-schema"));
        }
        if has_default {
            return Ok(());
        }

        let lacks_schema =
            |field: &RecordField| self.message(*field).is_some() && self.schema(*field).is_none();
        match RecordField::BOTH.into_iter().find(lacks_schema) {
            Some(field) => Err(CliError::usage(format!("--{field}-message needs --{field}-schema"))),
            None => Ok(()),
        }
    }

    /// Returns the options of a decoder. Scripts get the stored bytes unless they ask for decoding. For people, a
    /// configured registry is enough.
    pub async fn decoder_options(
        &self,
        flags: DecodeFlags,
        is_for_people: bool,
        context: &mut Context,
    ) -> Result<DecoderOptions, CliError> {
        let has_default_schema = false;
        self.check(has_default_schema)?;

        let is_requested = flags.decode || self.names_schema() || self.has_style();
        let registry = if self.names_schema() {
            context.registry()?
        } else if is_requested {
            let hint = "or name a local schema with --value-schema FILE";
            Some(context.required_registry().map_err(|error| error.hint(hint))?)
        } else if is_for_people && !flags.raw {
            context.registry().unwrap_or_else(|error| {
                context.warn(&format!("warning: records are not decoded: {}", with_causes(&error)));
                None
            })
        } else {
            None
        };

        let mut options = DecoderOptions {
            registry,
            numbers: self.numbers(),
            style: self.style(),
            expects_schemas: flags.decode,
            ..DecoderOptions::default()
        };

        // A schema that an option names is fixed for its field.
        for field in RecordField::BOTH {
            let (schema, id) = match self.load(field, None, context).await? {
                Some(SchemaChoice::File(file)) => (file.schema, None),
                Some(SchemaChoice::Registered(named)) => (named.schema, named.id),
                _ => continue,
            };
            let message = self.message(field).map_or(Ok(Message::default()), |name| schema.message(name));
            let message = message.map_err(|error| CliError::usage(format!("--{field}-message: {error}")))?;
            let is_any_version = matches!(self.schema(field), Some(SchemaName::Subject(_, Version::Latest)));
            options.fixed[field] = Some(FixedSchema { schema, message, id, is_any_version });
        }
        Ok(options)
    }

    /// Loads the schema that is named for a field. An id is looked up in the schema context of the topic.
    pub async fn load(
        &self,
        field: RecordField,
        topic: Option<&str>,
        context: &mut Context,
    ) -> Result<Option<SchemaChoice>, CliError> {
        Ok(Some(match self.schema(field) {
            None => return Ok(self.numbers()[field].map(SchemaChoice::Number)),
            Some(SchemaName::File(path)) => {
                SchemaChoice::File(kr_registry::files::load(path, &self.includes)?)
            }
            Some(SchemaName::Id(id)) => {
                let subject = topic.map(|topic| field.subject(topic));
                SchemaChoice::Registered(
                    NamedSchema::of_id(&context.required_registry()?, *id, subject.as_deref()).await?,
                )
            }
            Some(SchemaName::Subject(subject, version)) => {
                let registry = context.required_registry()?;
                SchemaChoice::Registered(NamedSchema::of_subject(&registry, subject, *version).await?)
            }
        }))
    }
}
