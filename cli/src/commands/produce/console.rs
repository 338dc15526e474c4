//! Properties and options of Kafka's console producer and of kcat, as `kr produce` applies them.
//!
//! An option of `kr produce` takes precedence over the property with the same meaning.

use std::time::Duration;

use kr_client::ProducerOptions;
use kr_client::produce::Acks;
use kr_records::console::{LineSyntax, Properties};

use super::{ProduceArgs, unescape};
use crate::commands::prelude::*;
use crate::record_options::console::{ConsoleProperties, PropertyNames};
use crate::record_options::partitioner::PartitionerArg;

const NAMES: PropertyNames = PropertyNames {
    from_any_source: &[
        "acks",
        "request.required.acks",
        "compression.type",
        "compression.codec",
        "batch.size",
        "linger.ms",
        "queue.buffering.max.ms",
    ],
    from_command_line: &[
        "enable.idempotence",
        "max.in.flight.requests.per.connection",
        "buffer.memory",
        "delivery.timeout.ms",
        "message.timeout.ms",
        "transactional.id",
        "transaction.timeout.ms",
        "partitioner",
    ],
};

/// Time that a batch waits for more records (`linger.ms`); the default of Kafka since 4.0 (KIP-1030). At the end of
/// the input, batches are sent immediately.
const LINGER: Duration = Duration::from_millis(5);

/// Options of other tools that describe what `kr produce` always does. Help does not show them.
#[derive(Debug, Args)]
pub(super) struct HabitArgs {
    /// Produce, as in kcat
    #[arg(short = 'P', hide = true)]
    produces: bool,
    /// Read files line by line, as in kcat
    #[arg(short = 'l', hide = true, conflicts_with = "file_per_record")]
    reads_lines: bool,
    /// Keep the order and wait for all acknowledgements, as the console producer can
    #[arg(long, hide = true)]
    sync: bool,
}

/// Applies the properties to the arguments.
pub(super) fn apply(args: &mut ProduceArgs, context: &mut Context) -> Result<(), CliError> {
    let mut properties = ConsoleProperties::take_from(context, &NAMES);
    args.line_syntax = line_syntax(args, &mut properties)?;
    check_serializers(&mut properties)?;
    set_transaction(args, &mut properties)?;
    args.producer = producer_options(args, &mut properties, context.global.timeout)?;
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
    if !has_syntax || syntax.is_plain() {
        return Ok(None);
    }
    if args.json || args.format.is_some() || args.file_per_record {
        return Err(CliError::usage(
            "parse.key, parse.headers and null.marker do not work with -J, -f or --file-per-record",
        )
        .hint("describe the input either with the properties or with the option"));
    }
    if let Some(delimiter) = &args.key_delimiter {
        syntax.after_key = Some(unescape(delimiter));
    }
    Ok(Some(syntax))
}

/// Fails for a serializer that would not write the bytes of the input.
fn check_serializers(properties: &mut ConsoleProperties) -> Result<(), CliError> {
    let keeps_bytes = |class: &str| {
        (class.ends_with(".StringSerializer") || class.ends_with(".ByteArraySerializer")).then_some(())
    };
    for key in ["key.serializer", "value.serializer"] {
        properties.parsed(key, "StringSerializer, or --encode for data with a schema", keeps_bytes)?;
    }
    Ok(())
}

fn set_transaction(args: &mut ProduceArgs, properties: &mut ConsoleProperties) -> Result<(), CliError> {
    let id = properties.take("transactional.id");
    args.txn = args.txn.take().or(id);

    let timeout = properties.number("transaction.timeout.ms")?.map(Duration::from_millis);
    args.txn_timeout = args.txn_timeout.or(timeout);
    Ok(())
}

fn producer_options(
    args: &ProduceArgs,
    properties: &mut ConsoleProperties,
    timeout: Option<Duration>,
) -> Result<ProducerOptions, CliError> {
    let acks = choice(properties, ["acks", "request.required.acks"], "all, 1 or 0")?;
    // A transaction needs all replicas, whatever a shared file says.
    let acks = if args.txn.is_some() { Acks::All } else { args.acks.or(acks).unwrap_or_default().acks() };
    let idempotent = match properties.switch("enable.idempotence") {
        Some(true) if acks != Acks::All => {
            return Err(CliError::usage("enable.idempotence=true needs acks=all"));
        }
        Some(false) if args.txn.is_some() => {
            return Err(CliError::usage("a transaction needs enable.idempotence=true"));
        }
        chosen => chosen.unwrap_or(acks == Acks::All),
    };

    let codecs = "none, gzip, snappy, lz4 or zstd";
    let compression = choice(properties, ["compression.type", "compression.codec"], codecs)?;
    let partitioner = partitioner(properties)?;
    let linger = millis(properties, ["linger.ms", "queue.buffering.max.ms"])?;
    let delivery_timeout = millis(properties, ["delivery.timeout.ms", "message.timeout.ms"])?;

    let defaults = ProducerOptions::default();
    let in_flight =
        |text: &str| text.parse().ok().filter(|count| (1..=defaults.in_flight_max).contains(count));
    Ok(ProducerOptions {
        acks,
        idempotent,
        partitioner: args.partitioner.or(partitioner).unwrap_or_default().into(),
        codec: args.compression.or(compression).unwrap_or_default().codec(),
        batch_max_bytes: properties.number("batch.size")?.unwrap_or(defaults.batch_max_bytes),
        linger: linger.unwrap_or(LINGER),
        in_flight_max: properties
            .parsed("max.in.flight.requests.per.connection", "a number from 1 to 5", in_flight)?
            .unwrap_or(defaults.in_flight_max),
        buffer_bytes: properties.number("buffer.memory")?.unwrap_or(defaults.buffer_bytes),
        delivery_timeout: timeout.or(delivery_timeout).unwrap_or(defaults.delivery_timeout),
    })
}

/// Takes a choice by its names in Java and in librdkafka.
fn choice<T: ValueEnum>(
    properties: &mut ConsoleProperties,
    [java, librdkafka]: [&str; 2],
    expected: &str,
) -> Result<Option<T>, CliError> {
    let parse = |text: &str| T::from_str(text, true).ok();
    Ok(properties.parsed(java, expected, parse)?.or(properties.parsed(librdkafka, expected, parse)?))
}

/// Takes a duration by its names in Java and in librdkafka.
fn millis(
    properties: &mut ConsoleProperties,
    [java, librdkafka]: [&str; 2],
) -> Result<Option<Duration>, CliError> {
    let millis: Option<u32> = properties.number(java)?.or(properties.number(librdkafka)?);
    Ok(millis.map(|millis| Duration::from_millis(millis.into())))
}

fn partitioner(properties: &mut ConsoleProperties) -> Result<Option<PartitionerArg>, CliError> {
    let of_class = |class: &str| match class.rsplit('.').next()? {
        "DefaultPartitioner" => Some(PartitionerArg::Murmur2),
        "RoundRobinPartitioner" | "UniformStickyPartitioner" => Some(PartitionerArg::Random),
        _ => None,
    };
    let of_name = |name: &str| PartitionerArg::from_str(name, true).ok();

    let of_java = properties.parsed("partitioner.class", "one of Kafka's own, or --partitioner", of_class)?;
    let of_librdkafka = properties.parsed("partitioner", "murmur2, consistent, fnv1a or random", of_name)?;
    if properties.switch("partitioner.ignore.keys") == Some(true) {
        return Ok(Some(PartitionerArg::Random));
    }
    Ok(of_java.or(of_librdkafka))
}
