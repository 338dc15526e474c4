//! Options that name the schemas of keys and values, and the decoder that they select.

use std::path::PathBuf;
use std::sync::Arc;

use clap::{Args, ValueEnum, ValueHint};
use kr_ops::error::Kind;
use kr_records::number::NumberType;
use kr_records::schemas::{DecoderOptions, Fields, IdPlace, RecordDecoder, RecordField, SchemaName};
use kr_records::topic_format::{FieldFormat, FormatError, TopicFormat};
use kr_schema::JsonStyle;
use kr_text::causes::with_causes;

use super::number::type_parser;
use crate::context::Context;
use crate::declaration::Names;
use crate::error::CliError;

/// Heading of these options in the help.
pub const HEADING: &str = "Schemas";

/// Choice between decoded and stored records.
#[derive(Clone, Copy, Debug, Default)]
pub struct DecodeFlags {
    /// True with `--decode`.
    pub decode: bool,
    /// True with `--raw`.
    pub raw: bool,
    /// True if whatever can be decoded is, even without `--decode`: for people, and for paths into the data.
    pub is_implied: bool,
    /// True if the command keeps running, and so asks an unavailable registry again.
    pub follows: bool,
}

/// Schemas of keys and values.
#[derive(Debug, Default, Args)]
pub struct FormatArgs {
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
}

impl FormatArgs {
    /// Returns the format that the options describe.
    pub fn format(&self) -> TopicFormat {
        let key = FieldFormat {
            schema: self.key_schema.clone(),
            number: self.key_type,
            message: self.key_message.clone(),
        };
        let value = FieldFormat {
            schema: self.value_schema.clone(),
            number: self.value_type,
            message: self.value_message.clone(),
        };
        TopicFormat {
            fields: Fields { key, value },
            includes: self.includes.clone(),
            ..TopicFormat::default()
        }
    }
}

/// Schemas of keys and values, and the spelling of their JSON.
#[derive(Debug, Default, Args)]
pub struct RecordSchemaArgs {
    #[command(flatten)]
    fields: FormatArgs,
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

/// `--schema-id-in`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum IdPlaceArg {
    /// Before the data, as Confluent's serializers do by default
    Prefix,
    /// In the headers __key_schema_id and __value_schema_id
    Header,
    /// Nowhere: write only the data
    None,
}

impl From<IdPlaceArg> for IdPlace {
    fn from(place: IdPlaceArg) -> Self {
        match place {
            IdPlaceArg::Prefix => Self::Prefix,
            IdPlaceArg::Header => Self::Header,
            IdPlaceArg::None => Self::Nowhere,
        }
    }
}

impl RecordSchemaArgs {
    /// Returns the format that the options describe.
    pub fn format(&self) -> TopicFormat {
        self.fields.format()
    }

    /// Returns the format of a topic: the options, completed by what the context stores.
    pub fn format_of(&self, topic: &str, context: &Context) -> TopicFormat {
        self.format().or(&context.config.topic_formats.of(topic))
    }

    /// Sets the type of a field, unless an option describes that field.
    pub fn set_default_number(&mut self, field: RecordField, number: NumberType) {
        match field {
            _ if self.format().describes(field) => {}
            RecordField::Key => self.fields.key_type = Some(number),
            RecordField::Value => self.fields.value_type = Some(number),
        }
    }

    /// Removes and returns the values of `--include`.
    pub fn take_includes(&mut self) -> impl Iterator<Item = String> {
        self.fields.includes.drain(..).map(|path| path.display().to_string())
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

    /// Rejects `-I` if it has no effect on this format.
    pub fn check_includes(&self, format: &TopicFormat) -> Result<(), CliError> {
        if !self.fields.includes.is_empty()
            && !RecordField::BOTH.into_iter().any(|field| format.has_file(field))
        {
            return Err(CliError::usage("-I needs a file in --value-schema or --key-schema"));
        }
        Ok(())
    }

    /// Returns true if records are decoded. Scripts get the stored bytes unless they ask for decoding.
    pub fn decodes(&self, flags: DecodeFlags) -> bool {
        !flags.raw
            && (flags.decode
                || flags.is_implied
                || self.has_style()
                || self.format() != TopicFormat::default())
    }

    /// Returns the decoder for some topics. Without topics, it has only the format of the options.
    pub async fn decoder(
        &self,
        flags: DecodeFlags,
        topics: &[Arc<str>],
        context: &mut Context,
    ) -> Result<RecordDecoder, CliError> {
        let formats = self.formats(if self.decodes(flags) { topics } else { &[] }, context);
        for (format, _) in &formats {
            self.check_includes(format)?;
            check_messages(format)?;
        }

        let is_requested = flags.decode || self.has_style();
        let describes_data = formats.iter().any(|(format, _)| format.describes_data());
        let registry = if is_requested && !describes_data {
            let hint = "or name a local schema with --value-schema FILE";
            Some(context.required_registry().map_err(|error| error.hint(hint))?)
        } else if is_requested || formats.iter().any(|(format, _)| format.names_schema()) {
            context.registry()?
        } else if flags.is_implied && !flags.raw {
            context.registry().unwrap_or_else(|error| {
                context.warning(format!("records are not decoded: {}", with_causes(&error)));
                None
            })
        } else {
            None
        };

        let mut decoder = RecordDecoder::new(DecoderOptions {
            registry: registry.clone(),
            style: self.style(),
            expects_schemas: flags.decode,
            retries: flags.follows,
            ..DecoderOptions::default()
        });
        for (format, topics) in formats {
            let decoding = format.decoding(registry.as_ref()).await;
            decoder.set_format(&topics, decoding.map_err(|error| self.load_error(error, &format, context))?);
        }
        Ok(decoder)
    }

    /// Returns each different format with its topics, so that it is loaded once.
    fn formats(&self, topics: &[Arc<str>], context: &Context) -> Vec<(TopicFormat, Vec<Arc<str>>)> {
        if topics.is_empty() {
            return vec![(self.format(), Vec::new())];
        }
        let mut formats: Vec<(TopicFormat, Vec<Arc<str>>)> = Vec::new();
        for topic in topics {
            let format = self.format_of(topic, context);
            match formats.iter_mut().find(|(known, _)| *known == format) {
                Some((_, topics)) => topics.push(Arc::clone(topic)),
                None => formats.push((format, vec![Arc::clone(topic)])),
            }
        }
        formats
    }

    /// Converts the error of a format, and says so if the format comes from the context.
    pub fn load_error(&self, error: FormatError, format: &TopicFormat, context: &mut Context) -> CliError {
        let advice = if matches!(error, FormatError::NoRegistry(_)) {
            context.required_registry().err()
        } else {
            None
        };
        let error = advice.unwrap_or_else(|| format_error(error));
        if format.fields == self.format().fields {
            return error;
        }
        error.hint("the context stores this format for the topic; see `kr context show`")
    }
}

/// Rejects a message without a schema.
pub fn check_messages(format: &TopicFormat) -> Result<(), CliError> {
    let lacks_schema =
        |field: &RecordField| format.fields[*field].message.is_some() && !format.has_schema(*field);
    match RecordField::BOTH.into_iter().find(lacks_schema) {
        Some(field) => Err(CliError::usage(format!("--{field}-message needs --{field}-schema"))),
        None => Ok(()),
    }
}

/// Says how to decode binary values that have no schema id, once and for all later commands.
pub fn note_unknown_binary(topic: &str, context: &mut Context) {
    let has_files = !context.config.topic_formats.of(topic).proto_files.is_empty();
    let option = if has_files { "--value-message NAME" } else { "--value-schema FILE" };
    context.tip(format!(
        "values are binary and have no schema id; decode them with {option}, or with --value-schema SUBJECT"
    ));
    if let Some(command) = context.config.expectations.context.clone() {
        let topic = kr_text::shell::option("--topic", topic);
        context.tip(format!(
            "to store this format, run `{} {topic} {option}`{}",
            command.start, command.afterwards
        ));
    }
}

/// Converts the error of a format.
pub fn format_error(error: FormatError) -> CliError {
    match error {
        FormatError::File(error) => error.into(),
        FormatError::Registry(error) => error.into(),
        FormatError::NoRegistry(_) => CliError::new(Kind::Config, error.to_string()),
        FormatError::Message(..) => CliError::usage(error.to_string()),
    }
}
