//! `kr produce`: writes records from standard input or files with acks=all and idempotence, optionally in a
//! transaction.
//!
//! [`kr_records`] splits the input and converts it to records; [`ledger`] collects the results.

mod ledger;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use jiff::Timestamp;
use kr_client::admin::ConfigTarget;
use kr_client::produce::Acks;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Header, Producer, ProducerOptions};
use kr_records::format::{self as record_format, read::RecordReader};
use kr_records::input::{self, Cut, Input, Source, name_of};
use kr_records::recipe::{Ignored, Recipe};
use kr_wire::compression::Codec;
use kr_wire::ids::PartitionId;

use super::record_pace::{Pace, Rate, parse_rate};
use crate::commands::prelude::*;
use crate::output::Format;
use crate::signals;
use crate::spans::{parse_duration, parse_time};

use ledger::{Ledger, Origin};

/// Maximum number of pending records.
const MAX_PENDING: usize = 20_000;

/// Size from which a record is compared with the limit of its topic before it is sent; slightly below Kafka's default
/// of `max.message.bytes`.
const LARGE: usize = 1_000_000;

/// Arguments of `kr produce`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP, after_long_help = after_long_help())]
pub struct ProduceArgs {
    /// Topic to write to. With -J, or %t in -f, use - to let each record name its topic
    #[arg(value_name = "TOPIC")]
    topic: Option<String>,
    /// Files to read; - is standard input [default: -]
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", hide = true, conflicts_with = "topic")]
    topic_flag: Option<String>,
    /// Key for records without one
    #[arg(short = 'k', long, value_name = "KEY", conflicts_with = "key_delimiter")]
    key: Option<String>,
    /// Text between key and value in each line, such as :
    #[arg(short = 'K', long = "key-delim", alias = "key-delimiter", value_name = "TEXT")]
    key_delimiter: Option<String>,
    /// Text between records [default: \\n]
    #[arg(short = 'D', long = "delim", alias = "delimiter", value_name = "TEXT", conflicts_with_all = ["format", "json"])]
    delimiter: Option<String>,
    /// Add a header to every record; may be repeated
    #[arg(short = 'H', long = "header", value_name = "KEY=VALUE")]
    headers: Vec<String>,
    /// Partition to write to [default: from the input, or selected by the key]
    #[arg(short = 'p', long, value_name = "N", value_parser = clap::value_parser!(i32).range(0..))]
    partition: Option<i32>,
    /// How a key selects its partition
    #[arg(long, value_enum, value_name = "NAME", default_value_t)]
    partitioner: PartitionerArg,
    /// Timestamp of every record: a date, RFC 3339, -1h, or @ and the seconds or milliseconds since 1970 [default:
    /// from the input, or now]
    #[arg(short = 'T', long, value_name = "TIME", allow_hyphen_values = true)]
    timestamp: Option<String>,
    /// Treat empty keys and values as null; a null value is a tombstone
    #[arg(short = 'Z', long = "null")]
    empty_is_null: bool,
    /// Read one JSON object per line, as `kr consume -J` prints it
    #[arg(short = 'J', long = "json", conflicts_with_all = ["key", "key_delimiter", "empty_is_null", "format"])]
    json: bool,
    /// Format of the input; --help lists its tokens
    #[arg(short = 'f', long = "format", value_name = "FORMAT", conflicts_with = "key_delimiter")]
    format: Option<String>,
    /// Ignore these fields of the input
    #[arg(long, value_enum, value_name = "FIELDS", value_delimiter = ',')]
    ignore: Vec<IgnoredArg>,
    /// Write the input byte for byte: keep CR and byte-order marks, do not decode UTF-16
    #[arg(long)]
    binary: bool,
    /// Write each file as one record
    #[arg(long, conflicts_with_all = ["delimiter", "format", "json", "key_delimiter"])]
    file_per_record: bool,
    /// Compression codec
    #[arg(short = 'z', long = "compression", value_name = "CODEC", value_enum, default_value_t)]
    compression: Compression,
    /// Replicas that must acknowledge a record
    #[arg(long, value_enum, default_value_t, value_name = "REPLICAS")]
    acks: AcksArg,
    /// Write all records in one transaction with this transactional id
    #[arg(long, value_name = "ID", conflicts_with = "acks")]
    txn: Option<String>,
    /// Time after which the broker aborts the transaction
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "1m", requires = "txn")]
    txn_timeout: Duration,
    /// Maximum rate per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    rate: Option<Rate>,
    /// Output format of the summary
    #[arg(short = 'o', long = "output", value_enum, default_value_t, value_name = "FORMAT")]
    output: Format,
}

const AFTER_HELP: &str = "\
Examples:
  kr produce orders -K : < orders.txt
  kr consume orders -J | kr produce orders-copy -J --ignore partition
  kr produce orders -f '%k\\t%T\\t%v\\n' --txn import-1 orders.tsv
  kr produce images --file-per-record -k logo logo.png";

fn after_long_help() -> String {
    format!("{}\n\n{AFTER_HELP}", record_format::TOKENS)
}

/// `-z`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Compression {
    #[default]
    None,
    Gzip,
    Snappy,
    Lz4,
    Zstd,
}

impl Compression {
    fn codec(self) -> Codec {
        match self {
            Self::None => Codec::None,
            Self::Gzip => Codec::Gzip,
            Self::Snappy => Codec::Snappy,
            Self::Lz4 => Codec::Lz4,
            Self::Zstd => Codec::Zstd,
        }
    }
}

/// `--acks`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum AcksArg {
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

/// `--partitioner`.
#[derive(Clone, Copy, Debug, Default, ValueEnum)]
pub enum PartitionerArg {
    /// Same as Kafka's Java clients
    #[default]
    #[value(aliases = ["murmur2_random", "java"])]
    Murmur2,
    /// CRC-32, same as librdkafka and kcat
    #[value(aliases = ["consistent_random", "crc32"])]
    Consistent,
    /// Same as sarama
    #[value(aliases = ["fnv1a_random", "sarama"])]
    Fnv1a,
    /// Random partition, regardless of the key
    Random,
}

impl From<PartitionerArg> for Partitioner {
    fn from(arg: PartitionerArg) -> Self {
        match arg {
            PartitionerArg::Murmur2 => Self::Murmur2,
            PartitionerArg::Consistent => Self::Consistent,
            PartitionerArg::Fnv1a => Self::Fnv1a,
            PartitionerArg::Random => Self::Random,
        }
    }
}

/// `--ignore`: fields of the input that are not written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum IgnoredArg {
    /// Partitions; the key selects the partition
    Partition,
    /// Timestamps; records get the current time
    Timestamp,
    /// Headers
    Headers,
}

impl From<IgnoredArg> for Ignored {
    fn from(field: IgnoredArg) -> Self {
        match field {
            IgnoredArg::Partition => Self::Partition,
            IgnoredArg::Timestamp => Self::Timestamp,
            IgnoredArg::Headers => Self::Headers,
        }
    }
}

impl ProduceArgs {
    fn cut(&self) -> Result<Cut, CliError> {
        if self.file_per_record {
            return Ok(Cut::File);
        }
        let Some(format) = &self.format else {
            let delimiter = self.delimiter.as_deref().map_or_else(|| b"\n".to_vec(), unescape);
            if delimiter.is_empty() {
                return Err(CliError::usage("the delimiter of -D is empty"));
            }
            return Ok(Cut::Delimiter(delimiter));
        };
        let wrong = |why: String| CliError::usage(format!("-f {format}: {why}"));
        let reader = RecordReader::parse(format).map_err(wrong)?;
        let reader = if self.binary { reader.binary() } else { reader };
        if !reader.has_value() && !self.empty_is_null {
            return Err(wrong("the format has no value, %v".to_owned())
                .hint("with -Z, all records become tombstones"));
        }
        Ok(Cut::Format(reader))
    }

    fn topic(&self, cut: &Cut) -> Result<Option<Arc<str>>, CliError> {
        let topic = self.topic.as_ref().or(self.topic_flag.as_ref()).filter(|topic| *topic != "-");
        let names_itself = self.json || matches!(cut, Cut::Format(reader) if reader.names_topic());
        match topic {
            None if !names_itself => Err(CliError::usage("name a topic: `kr produce TOPIC`")),
            topic => Ok(topic.map(|topic| Arc::from(topic.as_str()))),
        }
    }

    fn recipe(&self, topic: Option<Arc<str>>) -> Result<Recipe, CliError> {
        let headers = self.headers.iter().map(|header| {
            let (key, value) = header
                .split_once('=')
                .ok_or_else(|| CliError::usage(format!("-H {header} is not KEY=VALUE")))?;
            Ok(Header { key: key.to_owned().into(), value: Some(value.to_owned().into()) })
        });
        let delimiter = self.key_delimiter.as_deref().map(unescape);
        if delimiter.as_ref().is_some_and(Vec::is_empty) {
            return Err(CliError::usage("the delimiter of -K is empty"));
        }
        let time = |text: &String| {
            parse_time(text, Timestamp::now()).map_err(|error| CliError::usage(format!("-T {error}")))
        };
        Ok(Recipe {
            topic,
            key: self.key.clone().map(Bytes::from),
            key_delimiter: delimiter,
            headers: headers.collect::<Result<_, CliError>>()?,
            partition: self.partition.map(PartitionId),
            timestamp_ms: self.timestamp.as_ref().map(time).transpose()?,
            empty_is_null: self.empty_is_null,
            is_json: self.json,
            ignored: self.ignore.iter().map(|field| Ignored::from(*field)).collect(),
            is_binary: self.binary,
        })
    }

    fn sources(&self, context: &mut Context) -> Result<Vec<Source>, CliError> {
        let stdin = std::path::Path::new("-");
        if self.files.is_empty() {
            return Ok(vec![take_stdin(context)?]);
        }
        self.files
            .iter()
            .map(|file| if file == stdin { take_stdin(context) } else { Ok(Source::File(file.clone())) })
            .collect()
    }
}

fn unreadable(error: input::Unreadable) -> CliError {
    CliError::failed(format!("cannot read {}", error.name)).caused_by(error.source)
}

fn take_stdin(context: &mut Context) -> Result<Source, CliError> {
    let stdin = context.io.stdin.take();
    stdin.map(Source::Stdin).ok_or_else(|| CliError::usage("standard input can be read only once"))
}

/// Replaces the escape sequences `\t`, `\n` and `\0` in a delimiter.
fn unescape(text: &str) -> Vec<u8> {
    text.replace("\\t", "\t").replace("\\n", "\n").replace("\\0", "\0").into_bytes()
}

/// Time that a batch waits for more records (`linger.ms`); the default of Kafka since 4.0 (KIP-1030). At the end of
/// the input, batches are sent immediately.
const LINGER: Duration = Duration::from_millis(5);

fn producer_options(args: &ProduceArgs, timeout: Option<Duration>) -> ProducerOptions {
    let acks = args.acks.acks();
    let defaults = ProducerOptions::default();
    ProducerOptions {
        delivery_timeout: timeout.unwrap_or(defaults.delivery_timeout),
        acks,
        idempotent: acks == Acks::All,
        partitioner: args.partitioner.into(),
        codec: args.compression.codec(),
        linger: LINGER,
        ..defaults
    }
}

/// Runs `kr produce`.
pub async fn run(args: ProduceArgs, context: &mut Context) -> Result<Exit, CliError> {
    let cut = args.cut()?;
    let topic = args.topic(&cut)?;
    let recipe = args.recipe(topic.clone())?;
    let client = context.client_for(&[Operation::PRODUCE]).await?;
    if let Some(topic) = &topic {
        // Detect a mistyped topic before reading the input.
        for (_, described) in client.describe_topics(&[topic]).await? {
            described.map_err(|error| CliError::from(error).hint("create it with `kr topic create`"))?;
        }
    }
    let options = producer_options(&args, context.global.timeout);
    let transaction = match &args.txn {
        Some(id) => Some(client.begin_transaction(id, args.txn_timeout).await?),
        None => None,
    };
    let producer = match &transaction {
        Some(transaction) => transaction.producer(options),
        None => Producer::new(&client, options),
    };
    let mut feed = Feed {
        limits: Limits {
            client: client.clone(),
            is_compressed: args.compression.codec() != Codec::None,
            known: BTreeMap::new(),
        },
        unit: name_of(&cut),
        is_json: recipe.is_json,
        producer,
        pace: args.rate.map(Pace::new),
        ledger: Ledger::default(),
        all_or_nothing: transaction.is_some(),
    };
    let sources = args.sources(context)?;
    let mut fed = tokio::select! {
        fed = feed.feed(input::read(sources, cut, recipe), context) => fed,
        () = signals::interrupted() => Err(CliError::new(Kind::Interrupted, "interrupted")),
    };
    let is_interrupted = fed.as_ref().is_err_and(|error| error.kind == Kind::Interrupted);
    if fed.is_err() && (transaction.is_some() || is_interrupted) {
        // Do not wait for a response now.
        signals::leave(feed.producer.abandon()).await.transpose()?;
    }
    // Records that were sent before a failure may still be written, so wait for their results.
    if is_interrupted {
        signals::leave(feed.ledger.settle(0)).await;
        feed.ledger.give_up();
    } else {
        feed.ledger.settle(0).await;
    }
    if let Some(transaction) = transaction {
        let is_whole = fed.is_ok() && !feed.ledger.has_failures();
        let ended = match is_whole {
            true => transaction.commit().await,
            false if is_interrupted => signals::leave(transaction.abort()).await.unwrap_or_else(|| {
                context.note("the broker aborts the transaction after its timeout");
                Ok(())
            }),
            false => transaction.abort().await,
        };
        if !is_whole || ended.is_err() {
            feed.ledger.forget_written();
        }
        if !is_whole && ended.is_ok() {
            context.note("the transaction was aborted: consumers will not see its records");
        }
        fed = fed.and(ended.map_err(CliError::from));
    }
    feed.finish(args.output, fed, context).await
}

/// Passes records to the producer.
struct Feed {
    limits: Limits,
    unit: &'static str,
    is_json: bool,
    producer: Producer,
    pace: Option<Pace>,
    ledger: Ledger,
    /// True in a transaction, which is aborted after the first failure.
    all_or_nothing: bool,
}

impl Feed {
    /// Passes records to the producer until the end of the input.
    async fn feed(
        &mut self,
        mut batches: tokio::sync::mpsc::Receiver<Result<Vec<Input>, input::Unreadable>>,
        context: &mut Context,
    ) -> Result<(), CliError> {
        while let Some(batch) = batches.recv().await {
            for input in batch.map_err(unreadable)? {
                self.send(input, context).await?;
                let is_lost = self.all_or_nothing && self.ledger.has_failures();
                if is_lost || self.ledger.has_only_rejections() {
                    return Ok(());
                }
            }
        }
        self.producer.flush().await?;
        Ok(())
    }

    async fn send(&mut self, input: Input, context: &mut Context) -> Result<(), CliError> {
        let origin = Origin { unit: self.unit, number: input.number, file: input.file };
        let record = input.record.map_err(|why| {
            let error = CliError::failed(format!("cannot produce {origin}: {why}"));
            let hint = "-J expects records as `kr consume -J` prints them; for other JSON leave -J out";
            if self.is_json { error.hint(hint) } else { error }
        })?;
        if input.is_first_in_code_page {
            context.warn(&format!("warning: {origin} is not UTF-8: its bytes are written unchanged"));
            context.warn(
                "hint: convert the text to UTF-8 first, for example with iconv; --binary omits this warning",
            );
        }
        let (topic, size) = (Arc::clone(&record.topic), record.size());
        if let Some(pace) = &mut self.pace {
            pace.wait(size).await;
        }
        if size > LARGE
            && let Some(refusal) = self.limits.refuse(&origin, &topic, size).await
        {
            self.ledger.fail(refusal);
            return Ok(());
        }
        let delivery = self.producer.send(record).await?;
        self.ledger.enter(origin, topic, size, delivery);
        self.ledger.settle(MAX_PENDING).await;
        Ok(())
    }

    /// Reports the results.
    async fn finish(
        mut self,
        format: Format,
        fed: Result<(), CliError>,
        context: &mut Context,
    ) -> Result<Exit, CliError> {
        for topic in std::mem::take(&mut self.ledger.too_large) {
            if let Some(limit) = self.limits.of(&topic).await {
                let hint = format!("max.message.bytes of topic \"{topic}\" is {limit}");
                self.ledger.hint("MESSAGE_TOO_LARGE", &hint);
            }
        }
        if self.ledger.abandoned() > 0 {
            context.note(&format!("{} read but not written", self.ledger.abandoned()));
        }
        let (count, unsure) = (self.ledger.records(), self.ledger.unsure());
        let more = if unsure > 0 {
            format!(", {unsure} more may have been written: check before you send them again")
        } else {
            String::new()
        };
        context.note(&format!("{} written{more}", counted(count, "record")));
        let report = self.ledger.into_report();
        // In text output, the number of records is sufficient, and standard output remains empty.
        let exit = if format.is_for_people() {
            context.print_failures(&report.failures);
            report.exit()
        } else {
            context.view.format = format;
            context.show(&report)?
        };
        fed.map(|()| exit)
    }
}

/// Maximum record sizes of topics.
struct Limits {
    client: Client,
    is_compressed: bool,
    known: BTreeMap<Arc<str>, Option<usize>>,
}

impl Limits {
    /// Returns `max.message.bytes` of a topic, if it is readable.
    async fn of(&mut self, topic: &Arc<str>) -> Option<usize> {
        if let Some(known) = self.known.get(topic) {
            return *known;
        }
        let configs = self.client.describe_configs(&ConfigTarget::Topic(topic.to_string())).await;
        let limit = configs.ok().and_then(|configs| {
            let entry = configs.into_iter().find(|entry| entry.name == "max.message.bytes")?;
            entry.value?.parse().ok()
        });
        self.known.insert(Arc::clone(topic), limit);
        limit
    }

    /// Returns a failure for a record that exceeds the limit and is not compressed. The broker would close the
    /// connection if a request is too large.
    async fn refuse(&mut self, origin: &Origin, topic: &Arc<str>, size: usize) -> Option<Failure> {
        let limit = self.of(topic).await.filter(|limit| size > *limit && !self.is_compressed)?;
        let message = format!("{origin}: {size} bytes exceed the record limit of topic \"{topic}\"");
        let hint = format!("max.message.bytes of topic \"{topic}\" is {limit}; try -z zstd");
        Some(Failure::new("MESSAGE_TOO_LARGE", origin.to_string(), message).hint(hint))
    }
}
