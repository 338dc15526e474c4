//! Options of `kr produce` that encode JSON with a schema, and the hints for their errors.

use kr_records::schemas::{
    EncodeError, EncoderOptions, FieldRule, Fields, IdPlace, RecordEncoder, RecordField, RuleSource,
    SchemaAdvisor, SchemaChoice, SchemaName,
};
use kr_records::topic_format::{FieldFormat, TopicFormat};
use kr_registry::Version;
use kr_text::causes::with_causes;

use crate::commands::prelude::*;
use crate::inputs::record_options::schemas::{HEADING, IdPlaceArg, RecordSchemaArgs, check_messages};

/// Options for encoding.
#[derive(Debug, Args)]
pub struct EncodingArgs {
    /// Encode JSON values with the latest schema of TOPIC-value, and keys with that of TOPIC-key if it exists
    #[arg(long, help_heading = HEADING)]
    encode: bool,
    #[command(flatten)]
    pub(super) schemas: RecordSchemaArgs,
    /// Place of the schema id in a record [default: prefix, or as in a line of -J]
    #[arg(long, value_enum, value_name = "PLACE", help_heading = HEADING)]
    schema_id_in: Option<IdPlaceArg>,
    /// Format that the context stores for the topic.
    #[arg(skip)]
    pub(super) stored: TopicFormat,
}

impl EncodingArgs {
    /// Returns the format of the records: the options, completed by the context.
    fn format(&self) -> TopicFormat {
        TopicFormat { id_place: self.schema_id_in.map(IdPlace::from), ..self.schemas.format() }
            .or(&self.stored)
    }

    /// Returns true if only the context says how a field is encoded.
    pub fn is_stored(&self, field: RecordField) -> bool {
        self.format().describes(field) && !self.schemas.format().describes(field)
    }

    /// Drops the stored format of a field, unless `--encode` asks for it.
    pub(super) fn forget_stored(&mut self, field: RecordField) {
        if !self.encode {
            self.stored.fields[field] = FieldFormat::default();
        }
    }

    /// Returns true if a field is written as it is read.
    pub(super) fn is_plain(&self, field: RecordField) -> bool {
        !self.encode && !self.format().describes(field)
    }

    /// Returns true if the values have a schema.
    pub fn encodes_values(&self) -> bool {
        self.encode || self.format().has_schema(RecordField::Value)
    }

    /// Returns the checks for records that do not fit the subjects of their topic. Binary input needs no schema.
    pub fn advisor(&self, is_binary: bool, context: &mut Context) -> SchemaAdvisor {
        let format = self.format();
        let is_plain = |field| !is_binary && self.is_plain(field);
        let has_latest_key_schema = match &format.fields.key.schema {
            _ if format.id_place.is_some_and(|place| place != IdPlace::Prefix) => false,
            Some(name) => matches!(name, SchemaName::Subject(_, Version::Latest)),
            None => self.encode && !format.describes(RecordField::Key),
        };
        let is_plain = Fields { key: is_plain(RecordField::Key), value: is_plain(RecordField::Value) };
        let registry =
            (is_plain.key || is_plain.value || has_latest_key_schema).then(|| context.optional_registry());
        SchemaAdvisor::new(registry.flatten(), is_plain, has_latest_key_schema)
    }

    /// Checks the schema options, loads the schemas that they name, and returns the encoder.
    ///
    /// `reads_json_lines` is true if the input may name schemas itself.
    pub async fn encoder(
        &self,
        topic: Option<&str>,
        reads_json_lines: bool,
        context: &mut Context,
    ) -> Result<RecordEncoder, CliError> {
        let schemas = &self.schemas;
        let format = self.format();
        schemas.check_includes(&format)?;
        if !self.encode && !reads_json_lines {
            check_messages(&format)?;
        }

        let registry = if self.encode && !self.is_stored(RecordField::Value) {
            let hint = "or name a local schema with --value-schema FILE";
            Some(context.required_registry().map_err(|error| error.hint(hint))?)
        } else if self.encode || format.names_schema() {
            context.registry()?
        } else if reads_json_lines {
            // Most lines need no registry, so its settings must not stop them.
            context.registry().unwrap_or_else(|error| {
                context.warning(format!("the schema registry is not used: {}", with_causes(&error)));
                None
            })
        } else if schemas.has_style() || self.schema_id_in.is_some() {
            return Err(CliError::usage("--json-style and --schema-id-in need --encode or a schema"));
        } else {
            None
        };

        let is_file = |field| schemas.format().has_file(field);
        let has_schema_file = RecordField::BOTH.into_iter().any(is_file);
        if has_schema_file && registry.is_none() && !reads_json_lines && format.id_place.is_none() {
            context.status("no schema registry is configured, so the records get no schema id");
        }

        let mut options = EncoderOptions {
            registry,
            place: format.id_place,
            style: schemas.style(),
            ..EncoderOptions::default()
        };
        let registry = options.registry.as_ref();
        for field in RecordField::BOTH {
            let default =
                if self.encode && registry.is_some() { SchemaChoice::OfTopic } else { SchemaChoice::OfLine };
            let loaded = format.load(field, topic, registry).await;
            let schema =
                loaded.map_err(|error| schemas.load_error(error, &format, context))?.unwrap_or(default);
            let source = match (self.is_stored(field), reads_json_lines) {
                (false, _) => RuleSource::Options,
                (true, false) => RuleSource::Context,
                (true, true) => RuleSource::ContextForJsonLines,
            };
            options.rules[field] =
                FieldRule { schema, message: format.fields[field].message.clone(), source };
        }
        Ok(RecordEncoder::new(options))
    }
}

/// Converts an error of the encoder, and adds a hint.
pub(super) fn encode_error(error: EncodeError) -> CliError {
    let failed = CliError::failed(error.to_string());
    match error {
        EncodeError::Registry(error) => error.into(),
        EncodeError::Data(..) | EncodeError::Number { .. } => failed,
        EncodeError::AmbiguousNumber(field, number) => failed.hint(format!(
            "use --{field}-type {} to parse it as a number, or --binary to send the bytes unchanged",
            number.name()
        )),
        EncodeError::Message(..) => CliError { kind: Kind::Usage, ..failed },
        EncodeError::Empty(_) => {
            failed.hint("-Z writes empty keys and values as null; a null value is a tombstone")
        }
        EncodeError::NoRegistry(_) => {
            failed.hint("specify a registry with --schema-registry-url, or set it in the context")
        }
        EncodeError::NoSchema(field) => {
            failed.hint(format!("name the same schema with --{field}-schema, and add --schema-id-in none"))
        }
        EncodeError::NotRegistered(..) => failed.hint(
            "register it with `kr schema register`, or write data without an id with --schema-id-in none",
        ),
    }
}
