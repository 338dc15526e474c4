//! Properties and options of Kafka's console producer and of kcat, as `kr produce` applies them.
//!
//! An option of `kr produce` takes precedence over the property with the same meaning.

use std::time::Duration;

use kr_client::options::properties::Role;
use kr_client::produce::partitioner::Partitioner;
use kr_records::console::{LineSyntax, Properties};
use kr_records::number::NumberType;
use kr_records::schemas::RecordField;

use super::{ProduceArgs, delimiter};
use crate::commands::prelude::*;
use crate::inputs::record_options::console::ConsoleProperties;
use crate::inputs::record_options::producer::{self, ProducerChoices};

/// Options of other tools that describe what `kr produce` always does. Help does not show them.
#[derive(Debug, Args)]
pub(super) struct HabitArgs {
    /// Produce, as in kcat
    #[arg(short = 'P', hide = true)]
    produces: bool,
    /// Read files line by line, as in kcat
    #[arg(short = 'l', hide = true, conflicts_with = "file_per_record")]
    pub(super) reads_lines: bool,
    /// Keep the order and wait for all acknowledgements, as the console producer can
    #[arg(long, hide = true)]
    sync: bool,
}

/// Applies the properties to the arguments.
pub(super) fn apply(args: &mut ProduceArgs, context: &mut Context) -> Result<(), CliError> {
    let mut properties = ConsoleProperties::take_from(context, Role::Producer);
    let described = line_syntax(args, &mut properties)?;
    args.line_syntax = args.line_syntax.take().or(described);
    let has_fields = args.json || args.format.is_some() || args.line_syntax.is_some();
    if !args.ignore.is_empty() && !has_fields {
        return Err(CliError::usage("--ignore needs -J or -f, because plain lines do not have these fields"));
    }

    set_serializers(args, &mut properties)?;
    set_transaction(args, &mut properties)?;

    let typed = args.partitioner.or(producer::partitioner(&mut properties)?);
    args.named_partitioner = typed.map(Partitioner::from).or(args.encoding.stored.partitioner);
    let choices = ProducerChoices {
        acks: args.acks,
        compression: args.compression,
        partitioner: args.named_partitioner,
        is_transactional: args.txn.is_some(),
    };
    args.producer = producer::options(choices, &mut properties, context.global.timeout)?;
    properties.finish(context)
}

/// Returns the syntax of the lines, unless each is a value or the options describe them.
fn line_syntax(
    args: &ProduceArgs,
    properties: &mut ConsoleProperties,
) -> Result<Option<LineSyntax>, CliError> {
    let has_syntax = properties.has_any(&LineSyntax::PROPERTIES);
    let has_key_option = args.key_delimiter.is_some() || args.format.is_some() || args.json;
    if properties.has_any(&["key.separator"]) && !properties.has_any(&["parse.key"]) && !has_key_option {
        return Err(CliError::usage("key.separator has no effect without parse.key=true")
            .hint("to read keys, add --property parse.key=true"));
    }

    let mut syntax = LineSyntax::take(properties).map_err(CliError::usage)?;
    if let Some(text) = &args.key_delimiter {
        syntax.after_key = Some(delimiter("-K", text)?);
    }
    if !has_syntax || syntax.is_plain() {
        return Ok(None);
    }
    if args.json || args.format.is_some() || args.file_per_record {
        return Err(CliError::usage(
            "parse.key, parse.headers and null.marker do not work with -J, -f or --file-per-record",
        )
        .hint("describe the input format either with these properties or with that option"));
    }
    if args.key_field.is_some() && syntax.after_key.is_some() {
        return Err(CliError::usage("use either --key-field or parse.key=true"));
    }
    Ok(Some(syntax))
}

/// Applies the serializers for numbers, text and bytes, which replace the stored format. Fails for others.
fn set_serializers(args: &mut ProduceArgs, properties: &mut ConsoleProperties) -> Result<(), CliError> {
    let number_of = |class: &str| {
        let keeps_bytes = class.ends_with(".StringSerializer") || class.ends_with(".ByteArraySerializer");
        if keeps_bytes { Some(None) } else { NumberType::of_class(class).map(Some) }
    };
    let expected = "StringSerializer, one for numbers, or --encode for data with a schema";

    for field in RecordField::BOTH {
        match properties.parsed(&format!("{field}.serializer"), expected, number_of)? {
            Some(Some(number)) => args.encoding.schemas.set_default_number(field, number),
            Some(None) => args.encoding.forget_stored(field),
            None => {}
        }
    }
    Ok(())
}

fn set_transaction(args: &mut ProduceArgs, properties: &mut ConsoleProperties) -> Result<(), CliError> {
    let id = properties.take("transactional.id");
    args.txn = args.txn.take().or(id);
    // Clap drops this requirement beside `--acks`.
    if args.txn_timeout.is_some() && args.txn.is_none() {
        return Err(CliError::usage("--transaction-timeout needs --transactional-id"));
    }

    let timeout = properties.number("transaction.timeout.ms")?.map(Duration::from_millis);
    args.txn_timeout = args.txn_timeout.or(timeout);
    Ok(())
}
