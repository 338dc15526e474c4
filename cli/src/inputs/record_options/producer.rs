//! Settings of a producer, from options and from the properties of Java and librdkafka.

use std::time::Duration;

use clap::ValueEnum;
use kr_client::ProducerOptions;
use kr_client::produce::Acks;
use kr_client::produce::partitioner::Partitioner;
use kr_records::console::Properties;

use super::compression::Compression;
use super::console::ConsoleProperties;
use super::partitioner::PartitionerArg;
use crate::error::CliError;

/// Longest time that Kafka's clients accept, almost 25 days. It stands for librdkafka's "no limit".
const LONGEST_TIME: Duration = Duration::from_millis(i32::MAX as u64);

/// Time that a batch waits for more records (`linger.ms`); the default of Kafka since 4.0 (KIP-1030). At the end of
/// the input, batches are sent immediately.
const LINGER: Duration = Duration::from_millis(5);

/// `--acks`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub enum AcksArg {
    /// All in-sync replicas
    #[default]
    #[value(alias = "-1")]
    All,
    /// Only the leader
    #[value(name = "1", alias = "leader")]
    Leader,
    /// None
    #[value(name = "0", alias = "none")]
    Nobody,
}

impl AcksArg {
    fn acks(self) -> Acks {
        match self {
            Self::All => Acks::All,
            Self::Leader => Acks::Leader,
            Self::Nobody => Acks::None,
        }
    }
}

/// Settings that have options of their own.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProducerChoices {
    /// `--acks`.
    pub acks: Option<AcksArg>,
    /// `--compression`.
    pub compression: Option<Compression>,
    /// Partitioner that an option, a property or the context names.
    pub partitioner: Option<Partitioner>,
    /// True if the records are written in a transaction.
    pub is_transactional: bool,
}

/// Returns the settings of a producer. An option takes precedence over the property with the same meaning.
pub fn options(
    choices: ProducerChoices,
    properties: &mut ConsoleProperties,
    timeout: Option<Duration>,
) -> Result<ProducerOptions, CliError> {
    let acks = choice(properties, "acks", "all, 1 or 0")?;
    // A transaction needs all replicas, whatever the properties say.
    let acks =
        if choices.is_transactional { Acks::All } else { choices.acks.or(acks).unwrap_or_default().acks() };
    let idempotent = match properties.switch("enable.idempotence") {
        Some(true) if acks != Acks::All => {
            return Err(CliError::usage("enable.idempotence=true needs acks=all"));
        }
        Some(false) if choices.is_transactional => {
            return Err(CliError::usage("a transaction needs enable.idempotence=true"));
        }
        chosen => chosen.unwrap_or(acks == Acks::All),
    };

    let codecs = "none, gzip, snappy, lz4 or zstd";
    let compression = choice(properties, "compression.type", codecs)?;
    let linger = millis(properties, "linger.ms");
    let delivery_timeout = millis(properties, "delivery.timeout.ms")
        .map(|limit| if limit.is_zero() { LONGEST_TIME } else { limit });

    let defaults = ProducerOptions::default();
    let parse_in_flight =
        |text: &str| text.parse().ok().filter(|count| (1..=defaults.in_flight_max).contains(count));
    Ok(ProducerOptions {
        acks,
        idempotent,
        partitioner: choices.partitioner.unwrap_or_default(),
        codec: choices.compression.or(compression).unwrap_or_default().codec(),
        batch_max_bytes: properties.tuning_number("batch.size").unwrap_or(defaults.batch_max_bytes),
        linger: linger.unwrap_or(LINGER),
        in_flight_max: properties
            .tuning("max.in.flight.requests.per.connection", "a number from 1 to 5", parse_in_flight)
            .unwrap_or(defaults.in_flight_max),
        buffer_bytes: properties.tuning_number("buffer.memory").unwrap_or(defaults.buffer_bytes),
        delivery_timeout: timeout.or(delivery_timeout).unwrap_or(defaults.delivery_timeout),
    })
}

fn choice<T: ValueEnum>(
    properties: &mut ConsoleProperties,
    key: &str,
    expected: &str,
) -> Result<Option<T>, CliError> {
    properties.parsed(key, expected, |text| T::from_str(text, true).ok())
}

/// Takes a duration in milliseconds, which may have a fraction in librdkafka.
fn millis(properties: &mut ConsoleProperties, key: &str) -> Option<Duration> {
    let parse = |text: &str| Duration::try_from_secs_f64(text.parse::<f64>().ok()? / 1000.0).ok();
    Some(properties.tuning(key, "a number of milliseconds", parse)?.min(LONGEST_TIME))
}

/// Takes the properties that name a partitioner.
pub fn partitioner(properties: &mut ConsoleProperties) -> Result<Option<PartitionerArg>, CliError> {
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
