//! `kr produce`: writes records from standard input or files with acks=all and idempotence, optionally in a
//! transaction.
//!
//! [`kr_records`] converts the input to records and sends them. [`encoding`] selects schemas, [`review`] stops mistakes,
//! [`sending`] handles the transaction and interrupts, [`failed`] has the rules of `--failed`, and [`report`] presents the
//! results. [`console`] applies the properties of Kafka's console producer.

mod console;
mod encoding;
mod failed;
mod report;
mod review;
mod sending;
mod summary;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use jiff::Timestamp;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Header, ProducerOptions};
use kr_records::console::LineSyntax;
use kr_records::deliveries::Deliveries;
use kr_records::format as record_format;
use kr_records::format::read::RecordReader;
use kr_records::input::{Cut, InputRules, Inputs, JsonLayout, LONGEST_BYTES, Source, Unread};
use kr_records::key_field::KeyField;
use kr_records::rate::{Rate, parse_rate};
use kr_records::recipe::{FileKey, Ignored, Recipe};
use kr_records::topic_format::TopicFormat;
use kr_text::duration::parse_duration;
use kr_text::local_time::parse_time;
use kr_wire::ids::PartitionId;

use crate::args::UnsafeOption;
use crate::commands::prelude::*;
use crate::declaration::{EverydayOptions, OwnProperties};
use crate::inputs::files::expand_wildcards;
use crate::inputs::record_options::compression::Compression;
use crate::inputs::record_options::partitioner::PartitionerArg;
use crate::inputs::record_options::producer::AcksArg;
use crate::output::Format;
use crate::process::signals;

use report::ProduceResults;
use sending::Sending;

declare!("produce" | "topic produce", selects: Cluster, needs: []);

// Headings in the help.
const INPUT: &str = "Input";
const DELIVERY: &str = "Delivery";

const EVERYDAY: EverydayOptions = EverydayOptions(&[
    ("key", "Key of all records"),
    ("key-delim", "Split each line into key and value"),
    ("key-field", "Take the key from a JSON field"),
    ("header", "Add a header"),
    ("partition", "Write to this partition"),
    ("null", "Write empty values as tombstones"),
    ("json", "Read the output of `kr consume -J`"),
    ("encode", "Encode JSON with the schema of the topic"),
]);

/// Arguments of `kr produce`.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP, after_long_help = after_long_help())]
#[command(add = OwnProperties(&LineSyntax::PROPERTIES))]
#[command(add = EVERYDAY)]
pub struct ProduceArgs {
    /// Topic to write to. With -J, or %t in -f, use - to let each record name its topic
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::AsTyped)]
    topic: Option<String>,
    /// Files to read; - is standard input [default: -]
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", hide = true, conflicts_with = "topic")]
    #[arg(add = Names::TOPICS)]
    topic_flag: Option<String>,
    /// Key for records without one
    #[arg(short = 'k', long, value_name = "KEY", conflicts_with = "key_delimiter", add = Names::FreeText)]
    key: Option<String>,
    /// Text between key and value in each line, such as :
    #[arg(short = 'K', long = "key-delim", aliases = ["key-delimiter", "key-separator"], value_name = "TEXT")]
    key_delimiter: Option<String>,
    /// Take the key from this field of each JSON value, such as customer.id
    #[arg(long, value_name = "FIELD", conflicts_with_all = ["key", "key_delimiter", "file_key", "format"])]
    #[arg(add = Names::FreeText)]
    key_field: Option<KeyField>,
    /// Text between records [default: \\n]
    #[arg(short = 'D', long = "delim", alias = "delimiter", value_name = "TEXT", conflicts_with_all = ["format", "json"])]
    #[arg(help_heading = INPUT)]
    delimiter: Option<String>,
    /// Add a header to every record; may be repeated
    #[arg(short = 'H', long = "header", value_name = "KEY=VALUE", add = Names::FreeText)]
    headers: Vec<String>,
    /// Partition to write to [default: from the input, or selected by the key]
    #[arg(short = 'p', long, value_name = "N", value_parser = clap::value_parser!(i32).range(0..))]
    partition: Option<i32>,
    /// Hash function that selects the partition of a key [default: murmur2]
    ///
    /// It overrides the partitions in the input. A context can store another default. Without either, a compacted topic
    /// gets the partitioner that fits its keys.
    #[arg(long, value_enum, value_name = "NAME", conflicts_with = "partition", help_heading = DELIVERY)]
    partitioner: Option<PartitionerArg>,
    /// Timestamp of every record: a date, RFC 3339, -1h, or @ and the seconds or milliseconds since 1970 [default:
    /// from the input, or now]
    #[arg(short = 'T', long, value_name = "TIME", allow_hyphen_values = true)]
    timestamp: Option<String>,
    /// Treat empty keys and values as null; a null value is a tombstone
    #[arg(short = 'Z', long = "null")]
    empty_is_null: bool,
    /// Read records as JSON objects, as `kr consume -J` prints them; keys and values may also be plain JSON
    #[arg(short = 'J', long = "json", conflicts_with_all = ["key", "key_delimiter", "empty_is_null", "format"])]
    json: bool,
    /// Format of the input; --help lists its tokens
    #[arg(short = 'f', long = "format", value_name = "FORMAT", conflicts_with = "key_delimiter")]
    #[arg(help_heading = INPUT)]
    format: Option<String>,
    /// Ignore these fields of the input
    #[arg(long, value_enum, value_name = "FIELDS", value_delimiter = ',', help_heading = INPUT)]
    ignore: Vec<IgnoredArg>,
    /// Write the input byte for byte: keep CR, byte-order marks, UTF-16 and the lines of JSON, and apply no stored schema
    #[arg(long, help_heading = INPUT)]
    binary: bool,
    /// Skip empty lines and empty files, instead of writing records with an empty value
    #[arg(long, conflicts_with = "format", help_heading = INPUT)]
    skip_empty: bool,
    /// Write each file as one record
    #[arg(long, conflicts_with_all = ["delimiter", "format", "json", "key_delimiter"], help_heading = INPUT)]
    file_per_record: bool,
    /// Use the name of each file as the key of its record
    #[arg(long, value_enum, value_name = "PART", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "name", requires = "file_per_record", conflicts_with = "key")]
    #[arg(help_heading = INPUT)]
    file_key: Option<FileKeyArg>,
    /// Compression codec [default: none]
    #[arg(short = 'z', long = "compression", alias = "compression-codec", value_name = "CODEC", value_enum)]
    #[arg(help_heading = DELIVERY)]
    compression: Option<Compression>,
    /// Replicas that must acknowledge a record [default: all]
    #[arg(
        long,
        alias = "request-required-acks",
        value_enum,
        value_name = "REPLICAS",
        allow_negative_numbers = true
    )]
    #[arg(help_heading = DELIVERY)]
    acks: Option<AcksArg>,
    /// Write all records in one transaction with this transactional id
    #[arg(long = "transactional-id", value_name = "ID", conflicts_with = "acks", help_heading = DELIVERY)]
    #[arg(add = Names::TRANSACTIONS)]
    txn: Option<String>,
    /// Time after which the broker aborts the transaction [default: 1m]
    #[arg(long = "transaction-timeout", value_name = "DURATION", value_parser = parse_duration, requires = "txn")]
    #[arg(help_heading = DELIVERY)]
    txn_timeout: Option<Duration>,
    /// Maximum rate per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate, help_heading = DELIVERY)]
    rate: Option<Rate>,
    /// Save the input that is not written to this new file, to send it again; records of unknown outcome go to
    /// FILE.unknown
    #[arg(long, value_name = "FILE", help_heading = DELIVERY)]
    failed: Option<PathBuf>,
    /// Output format of the summary
    #[arg(short = 'o', long = "output", value_enum, default_value_t, value_name = "FORMAT")]
    output: Format,
    #[command(flatten)]
    unsafe_option: UnsafeOption,
    #[command(flatten)]
    encoding: encoding::EncodingArgs,
    #[command(flatten)]
    habits: console::HabitArgs,
    /// Syntax that the properties describe.
    #[arg(skip)]
    line_syntax: Option<LineSyntax>,
    /// True if Kafka's console producer runs the command.
    #[arg(skip)]
    reads_like_kafka: bool,
    /// Result of the options and the properties.
    #[arg(skip)]
    producer: ProducerOptions,
    /// Partitioner that an option, a property or the context names.
    #[arg(skip)]
    named_partitioner: Option<Partitioner>,
}

const AFTER_HELP: &str = "\
Examples:
  echo hello | kr produce orders --key order-17 -H region=eu
  kr produce orders -K : orders.txt
  kr produce orders --key-field customer.id orders.jsonl
  kr consume orders -J | kr produce orders-copy -J --ignore partition
  kr produce orders -f '%k\\t%T\\t%v\\n' --transactional-id import-1 orders.tsv
  kr produce orders orders.txt --failed unwritten.txt
  kr produce orders --encode orders.jsonl
  kr produce images --file-per-record --file-key logo.png icon.png";

fn after_long_help() -> String {
    format!("{}\n\n{AFTER_HELP}", record_format::TOKENS)
}

/// `--file-key`.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum FileKeyArg {
    /// Name without the directory; the default
    Name,
    /// Name without the directory and the extension
    Stem,
    /// Path as given
    Path,
}

impl From<FileKeyArg> for FileKey {
    fn from(part: FileKeyArg) -> Self {
        match part {
            FileKeyArg::Name => Self::Name,
            FileKeyArg::Stem => Self::Stem,
            FileKeyArg::Path => Self::Path,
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
    /// Reads the lines as Kafka's console producer does with this syntax.
    pub(crate) fn read_like_kafka(&mut self, syntax: LineSyntax) {
        self.line_syntax = Some(syntax);
        self.reads_like_kafka = true;
    }

    fn reads_stdin(&self) -> bool {
        self.files.is_empty() || self.files.iter().any(|file| file.as_os_str() == "-")
    }

    /// Returns the format that the context stores for the topic. Records that name their topics get only the partitioner
    /// of `*`, and binary input is never encoded.
    fn stored_format(&self, context: &Context) -> TopicFormat {
        let topic = self.named_topic();
        let format = context.config.topic_formats.of(topic.map_or("", String::as_str));
        if topic.is_none() || self.binary {
            return TopicFormat { partitioner: format.partitioner, ..TopicFormat::default() };
        }
        format
    }

    /// Returns true if records have neither keys nor timestamps.
    fn has_only_values(&self) -> bool {
        let has_keys = self.key.is_some()
            || self.key_delimiter.is_some()
            || self.key_field.is_some()
            || self.file_key.is_some();
        let has_fields = self.json || self.format.is_some() || self.line_syntax.is_some();
        !has_keys && !has_fields && self.timestamp.is_none()
    }

    fn named_topic(&self) -> Option<&String> {
        self.topic.as_ref().or(self.topic_flag.as_ref()).filter(|topic| *topic != "-")
    }

    fn cut(&self) -> Result<Cut, CliError> {
        if self.file_key.is_some() && self.reads_stdin() {
            return Err(CliError::usage("--file-key needs files, because standard input has no name")
                .hint("list the files after the topic argument, or set the key with -k"));
        }
        if self.file_per_record {
            return Ok(Cut::File);
        }
        let Some(format) = &self.format else {
            return Ok(Cut::Delimiter(delimiter("-D", self.delimiter.as_deref().unwrap_or("\n"))?));
        };
        let wrong = |why: String| CliError::usage(format!("-f {format}: {why}"));
        if format == "json" {
            return Err(wrong("the format has no token, such as %v for the value".to_owned())
                .hint("without -f, each line is a value; -J reads the records that `kr consume -J` prints"));
        }

        let reader = RecordReader::parse(format).map_err(wrong)?;
        let reader = if self.binary { reader.binary() } else { reader };
        if !reader.has_value() && !self.empty_is_null {
            let hint = match format.contains('%') {
                true => "add %v, or add -Z to write only tombstones, which delete their keys",
                false => "-f is a format; name a file without an option, as in `kr produce TOPIC FILE`",
            };
            return Err(wrong("the format has no value, %v".to_owned()).hint(hint));
        }
        Ok(Cut::Format(reader))
    }

    fn topic(&self, cut: &Cut) -> Result<Option<Arc<str>>, CliError> {
        let names_itself = self.json || matches!(cut, Cut::Format(reader) if reader.names_topic());
        match self.named_topic() {
            None if !names_itself => Err(CliError::usage("name a topic: `kr produce TOPIC`")),
            topic => Ok(topic.map(|topic| Arc::from(topic.as_str()))),
        }
    }

    /// Returns the forms of JSON that are accepted before the schema is known.
    fn json_layout(&self) -> JsonLayout {
        let has_other_layout = self.key_delimiter.is_some()
            || self.line_syntax.is_some()
            || self.delimiter.is_some()
            || self.format.is_some()
            || self.file_per_record;
        match (self.json, self.encoding.encodes_values()) {
            _ if has_other_layout => JsonLayout::Lines,
            (true, _) => JsonLayout::ValuesAndArrays,
            (false, true) => JsonLayout::Values,
            (false, false) if self.binary || self.habits.reads_lines => JsonLayout::Lines,
            (false, false) => JsonLayout::Documents,
        }
    }

    /// Parses the options that determine how input is converted to records.
    fn recipe(&self, topic: Option<Arc<str>>) -> Result<Recipe, CliError> {
        let headers = self.headers.iter().map(|header| {
            // rpk and Kafka's console producer write KEY:VALUE.
            let (key, value) = header
                .split_once('=')
                .or_else(|| header.split_once(':'))
                .ok_or_else(|| CliError::usage(format!("-H {header} is not KEY=VALUE")))?;
            Ok(Header { key: key.to_owned().into(), value: Some(value.to_owned().into()) })
        });
        let key_delimiter = self.key_delimiter.as_deref().map(|text| delimiter("-K", text)).transpose()?;
        let mut ignored = Vec::from_iter(self.ignore.iter().map(|field| Ignored::from(*field)));
        // Like -p, this option overrides the input.
        ignored.extend(self.partitioner.map(|_| Ignored::Partition));
        let parse_timestamp = |text: &String| {
            parse_time(text, Timestamp::now()).map_err(|error| CliError::usage(format!("-T {error}")))
        };

        Ok(Recipe {
            topic,
            key: self.key.clone().map(Bytes::from),
            file_key: self.file_key.map(FileKey::from),
            key_field: self.key_field.clone(),
            key_delimiter,
            line_syntax: self.line_syntax.clone(),
            headers: headers.collect::<Result<_, CliError>>()?,
            partition: self.partition.map(PartitionId),
            timestamp_ms: self.timestamp.as_ref().map(parse_timestamp).transpose()?,
            empty_is_null: self.empty_is_null,
            is_json: self.json,
            ignored,
            encodes_values: self.encoding.encodes_values(),
            json_layout: self.json_layout(),
            is_binary: self.binary,
            reads_like_kafka: self.reads_like_kafka,
            skips_empty: self.skip_empty,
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

fn take_stdin(context: &mut Context) -> Result<Source, CliError> {
    let stdin = context.io.stdin.take();
    stdin.map(Source::Stdin).ok_or_else(|| CliError::usage("standard input can be read only once"))
}

/// Parses the delimiter of an option, which has the escapes of `-f`.
fn delimiter(option: &str, text: &str) -> Result<Vec<u8>, CliError> {
    if text.is_empty() {
        return Err(CliError::usage(format!("the delimiter of {option} is empty")));
    }
    record_format::unescape(text).map_err(|why| CliError::usage(format!("{option} {text}: {why}")))
}

/// Runs `kr produce`: connects, sends the input, accounts for the input that was not sent, and prints the report.
pub async fn run(mut args: ProduceArgs, context: &mut Context) -> Result<Exit, CliError> {
    signals::interrupt_on_hang_up();
    kr_os::heap::keep_for_buffers();
    args.files = expand_wildcards(&args.files);
    args.encoding.stored = args.stored_format(context);
    console::apply(&mut args, context)?;

    let cut = args.cut()?;
    let topic = args.topic(&cut)?;
    let mut rules = InputRules { recipe: args.recipe(topic.clone())?, cut, keeps_raw: args.failed.is_some() };
    review::check_options(&args, context)?;
    let mut deliveries = Deliveries::new(failed::create(&args, &rules)?, args.txn.is_some());

    let connected = tokio::select! {
        connected = Sending::connect(&args, &rules.cut, topic.as_ref(), context) => connected,
        () = signals::interrupted() => Err(sending::interruption()),
    };
    let (inputs, sent, limits) = match connected {
        Ok(mut sending) => {
            // If the schema allows no array as a value, an array in the input is a list of records.
            let refuses_arrays =
                topic.as_ref().is_some_and(|topic| sending.feed.encoder.refuses_arrays(topic));
            if refuses_arrays && rules.recipe.json_layout == JsonLayout::Values {
                rules.recipe.json_layout = JsonLayout::ValuesAndArrays;
            }
            let mut inputs = Inputs::read(args.sources(context)?, rules, sending.feed.length_limit(topic));
            let sent = sending.send(&mut inputs, &mut deliveries, context).await;
            (inputs, sent, Some(sending.feed.limits))
        }
        Err(error) if !saves_input_after(&error, &args, context) => return Err(error),
        // The connection has failed, but the input is still read, so that `--failed` saves it.
        Err(error) => {
            (Inputs::read(args.sources(context)?, rules, Box::new(|| LONGEST_BYTES)), Err(error), None)
        }
    };

    let time_limit = failed::time_for_the_rest(&args, sending::is_interrupted(&sent), context);
    let unread = account_for_unsent(inputs, &mut deliveries, time_limit).await;
    report::print(ProduceResults { deliveries, unread, stop: sent.err(), limits }, &args, context).await
}

/// Returns true if the input is saved with `--failed` although connecting has ended with this error.
fn saves_input_after(error: &CliError, args: &ProduceArgs, context: &Context) -> bool {
    // Standard input may still start with the password, which must not be saved.
    let may_contain_password = context.global.sasl_password_stdin && args.reads_stdin();
    args.failed.is_some() && error.kind != Kind::Usage && !may_contain_password
}

/// Counts the input that was not sent, and saves it with `--failed`. Reads for at most `time_limit`.
async fn account_for_unsent(mut inputs: Inputs, deliveries: &mut Deliveries, time_limit: Duration) -> Unread {
    let mut unread = Unread::default();
    let reading =
        tokio::time::timeout(time_limit, unread.read_rest(&mut inputs, deliveries.failed_file.as_mut()));
    sending::finish(reading).await;
    unread.give_up(inputs, deliveries.failed_file.as_mut());
    unread
}
