//! Arguments of `kr consume` and `kr tail`, as they are typed. [`super::request`] turns them into modes.

use kr_ops::topic::partition_set::PartitionSet;
use kr_records::console::Formatter;
use kr_records::format as record_format;
use kr_records::rate::{Rate, parse_rate};

use crate::commands::prelude::*;
use crate::declaration::{EverydayOptions, OwnProperties};
use crate::inputs::record_options::partitioner::PartitionerArg;
use crate::inputs::record_options::schemas::{HEADING, RecordSchemaArgs};
use crate::inputs::selection::patterns::PatternArgs;

// Headings in the help.
const READING: &str = "Reading";
const GROUPS: &str = "Groups";
const PRINTING: &str = "Printing";

const EVERYDAY: EverydayOptions = EverydayOptions(&[
    ("offset", "Start at an offset or a time"),
    ("tail", "Only the newest N records"),
    ("limit", "Stop after N records"),
    ("follow", "Wait for new records"),
    ("where", "Only records that match"),
    ("group", "Join a group; commits need --commit"),
    ("format", "Print these fields, such as '%k %v\\n'"),
    ("json", "Print whole records as JSON"),
]);

/// Arguments of `kr consume` and `kr tail`.
#[derive(Debug, Default, Args)]
#[command(after_help = AFTER_HELP, after_long_help = after_long_help())]
#[command(add = OwnProperties(&Formatter::PROPERTIES))]
#[command(add = EVERYDAY)]
pub struct ConsumeArgs {
    /// Topics to read; a pattern matches those that exist at the start
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    pub(in crate::commands) names: Vec<String>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", hide = true, add = Names::TOPICS)]
    pub(in crate::commands) topics: Vec<String>,
    #[command(flatten)]
    pub(in crate::commands) patterns: PatternArgs,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(
        short = 'p',
        long = "partition",
        alias = "partitions",
        value_name = "PARTITIONS",
        conflicts_with = "group"
    )]
    pub(in crate::commands) partitions: Vec<PartitionSet>,
    /// Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    ///
    /// A time is a date, RFC 3339, a time of today (@09:15), a duration before now (-1h), or @ and the seconds or milliseconds since 1970.
    /// The name of an output format, as in -o json, is the same as --output. Repeat -o to give both.
    #[arg(short = 'o', long = "offset", value_name = "POSITION", allow_hyphen_values = true)]
    #[arg(add = Names::Words(&["start", "end", "json"]))]
    pub(in crate::commands) offset: Vec<String>,
    /// Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, conflicts_with = "group")]
    pub(in crate::commands) until: Option<String>,
    /// Only print the last N records of all partitions together, by timestamp; with --until, the last N before it
    #[arg(long, value_name = "N", conflicts_with = "group")]
    pub(in crate::commands) tail: Option<usize>,
    /// Only print the newest value of each key; deleted keys are left out, except with -Z
    #[arg(long, conflicts_with_all = ["tail", "group", "share"], help_heading = READING)]
    pub(in crate::commands) latest_per_key: bool,
    /// Stop after N records
    #[arg(short = 'n', long = "limit", aliases = ["max-messages", "num"], value_name = "N")]
    pub(in crate::commands) count: Option<u64>,
    /// Stop reading each partition after N records
    #[arg(long, value_name = "N", conflicts_with = "group", help_heading = READING)]
    pub(in crate::commands) per_partition: Option<u64>,
    /// Keep running and print new records as they arrive
    #[arg(short = 'F', long)]
    pub(in crate::commands) follow: bool,
    /// Join this consumer group and start at its committed offsets; -o applies only where it has none
    #[arg(short = 'g', long, value_name = "GROUP", help_heading = GROUPS)]
    #[arg(add = Names::GROUPS)]
    pub(in crate::commands) group: Option<String>,
    /// Commit the offsets of the records that were read; with --key or --where, this needs a confirmation
    ///
    /// A record counts as read once it is written to the output. To read only a few, use -n instead of `| head`.
    /// A partition in which no record was read gets no committed offset, unless -o names a start.
    #[arg(long, requires = "group", help_heading = GROUPS)]
    pub(in crate::commands) commit: bool,
    /// Commit the records that --key or --where leaves out without asking
    #[arg(short = 'y', long, help_heading = GROUPS)]
    pub(in crate::commands) yes: bool,
    /// Join as a static member with this group.instance.id, which keeps its partitions during a short absence
    #[arg(long, value_name = "ID", requires = "group", help_heading = GROUPS)]
    #[arg(add = Names::FreeText)]
    pub(in crate::commands) instance_id: Option<String>,
    /// Join this share group, which gives each record to one of its members
    ///
    /// The group's config share.isolation.level decides about transactions. By default, aborted records are printed too.
    #[arg(long, value_name = "GROUP", conflicts_with_all = NOT_SHARED, help_heading = GROUPS)]
    #[arg(add = Names::GROUPS)]
    pub(in crate::commands) share: Option<String>,
    /// Acknowledgement of printed records in a share group
    #[arg(long, value_enum, value_name = "TYPE", default_value_t, requires = "share", help_heading = GROUPS)]
    pub(in crate::commands) ack: Ack,
    /// Only print records that match, such as `key == "a" && value.amount > 10`
    #[arg(long = "where", value_name = "EXPR")]
    pub(in crate::commands) condition: Option<String>,
    /// Only print records with this key
    #[arg(long, value_name = "KEY", allow_negative_numbers = true, add = Names::FreeText)]
    pub(in crate::commands) key: Option<String>,
    /// Only search the partition that this partitioner selects for --key [default: all partitions]
    #[arg(long, value_enum, value_name = "NAME", requires = "key", help_heading = READING)]
    pub(in crate::commands) partitioner: Option<PartitionerArg>,
    /// Format of a record; --help lists its tokens
    #[arg(short = 'f', long = "format", value_name = "FORMAT", conflicts_with_all = ["json", "output"])]
    pub(in crate::commands) format: Option<String>,
    /// Print one JSON object per line, as `kr produce -J` reads it
    #[arg(short = 'J', long = "json")]
    pub(in crate::commands) json: bool,
    /// Output format; also after -o
    #[arg(long, value_enum, value_name = "FORMAT", help_heading = PRINTING)]
    pub(in crate::commands) output: Option<RecordFormat>,
    /// In JSON output, embed keys and values that are JSON themselves
    #[arg(long, help_heading = PRINTING)]
    pub(in crate::commands) json_values: bool,
    /// Omit values
    #[arg(long, help_heading = PRINTING)]
    pub(in crate::commands) no_value: bool,
    /// Omit keys and values
    #[arg(long, help_heading = PRINTING)]
    pub(in crate::commands) headers_only: bool,
    /// Cut keys and values after this many bytes
    #[arg(long, value_name = "BYTES", conflicts_with = "json", help_heading = PRINTING)]
    pub(in crate::commands) truncate: Option<usize>,
    /// Print NULL for missing keys and values
    #[arg(short = 'Z', long = "show-null", help_heading = PRINTING)]
    pub(in crate::commands) shows_null: bool,
    /// Include records of open and aborted transactions; -J marks them
    #[arg(long, help_heading = READING)]
    pub(in crate::commands) uncommitted: bool,
    /// Read from replicas in this rack if possible
    #[arg(long, value_name = "RACK", help_heading = READING)]
    #[arg(add = Names::FreeText)]
    pub(in crate::commands) rack: Option<String>,
    /// Maximum rate per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate, help_heading = READING)]
    pub(in crate::commands) rate: Option<Rate>,
    /// Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe; print Kafka's internal topics in readable form
    #[arg(long, help_heading = HEADING)]
    pub(in crate::commands) decode: bool,
    /// Print the stored bytes, also at a terminal
    #[arg(long, help_heading = HEADING)]
    #[arg(conflicts_with_all = ["decode", "value_schema", "key_schema", "value_type", "key_type", "json_style"])]
    pub(in crate::commands) raw: bool,
    #[command(flatten)]
    pub(in crate::commands) schemas: RecordSchemaArgs,
    #[command(flatten)]
    pub(in crate::commands) habits: HabitArgs,
}

/// Options that conflict with share groups: their leaders decide which records to deliver, and filtered records would
/// be withheld from other members.
const NOT_SHARED: [&str; 9] =
    ["group", "partitions", "until", "tail", "per_partition", "condition", "key", "rate", "uncommitted"];

const AFTER_HELP: &str = "\
Examples:
  kr consume orders --tail 10
  kr consume orders -g billing --commit --follow
  kr consume orders -o -1h --where 'value.amount > 100 && header(\"region\") == \"eu\"'
  kr consume orders -J -o @2026-01-01:2026-01-02 > orders.jsonl
  kr consume orders -o @09:15 -f '%k %{value.customer.name}\\n'
  kr consume prices --latest-per-key -f '%k=%v\\n'
  kr consume orders --decode | jq .amount
  kr consume jobs --share workers -n 10
  kr tail orders payments";

fn after_long_help() -> String {
    format!("{}\n\n{AFTER_HELP}", record_format::TOKENS)
}

/// Values of `--output`. They have the names of the other commands' formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RecordFormat {
    /// The value and a line end
    #[value(alias = "table")]
    Value,
    /// Topic, partition, offset, time, key and value, separated by tabs
    Wide,
    /// PARTITION:OFFSET, as `kr resend --record` takes it
    Name,
    /// Same as -J
    #[value(alias = "jsonl")]
    Json,
    /// The fields of -J as a YAML list
    Yaml,
    /// The fields of -J as comma-separated values
    Csv,
    /// Same as csv, separated by tabs
    Tsv,
}

/// Values of `--ack`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Ack {
    /// Accept the record, so that it is not delivered again
    #[default]
    Accept,
    /// Release the record after this run; it is delivered again, up to the group's limit of attempts
    Release,
    /// Reject the record as unprocessable, so that it is not delivered again
    Reject,
}

/// Options of other tools that have one certain meaning. Help does not show them.
#[derive(Debug, Default, Args)]
pub(in crate::commands) struct HabitArgs {
    /// Same as --offset start
    #[arg(long, hide = true, conflicts_with_all = ["tail", "share"])]
    pub(super) from_beginning: bool,
    /// Stop at the current end, as in kcat
    #[arg(short = 'e', hide = true, conflicts_with = "follow")]
    pub(super) stops_at_end: bool,
    /// Consume, as in kcat
    #[arg(short = 'C', hide = true)]
    consumes: bool,
    /// Print records as they arrive, as in kcat
    #[arg(short = 'u', hide = true)]
    is_unbuffered: bool,
    /// Same as TOPIC with --regex
    #[arg(long, hide = true, value_name = "PATTERN", conflicts_with = "prefix")]
    pub(super) whitelist: Option<String>,
    /// Same as the property isolation.level
    #[arg(long, hide = true, value_name = "LEVEL", conflicts_with = "uncommitted")]
    pub(super) isolation_level: Option<String>,
    /// One of Kafka's own formatters
    #[arg(long, hide = true, value_name = "CLASS")]
    pub(super) formatter: Option<String>,
    /// Same as the property key.deserializer
    #[arg(long, hide = true, value_name = "CLASS")]
    pub(super) key_deserializer: Option<String>,
    /// Same as the property value.deserializer
    #[arg(long, hide = true, value_name = "CLASS")]
    pub(super) value_deserializer: Option<String>,
}
