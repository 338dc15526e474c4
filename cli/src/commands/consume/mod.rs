//! `kr consume` reads to the log end offsets at its start, or continues with `-F`. `kr tail` prints the last 10 records
//! and follows.
//!
//! `-g` joins a group; offsets are committed only with `--commit`. [`crate::inputs::record_options::window`] parses start and end positions,
//! [`layout`] selects the text form, and [`run`] contains the main loop.
//! [`latest`] finds the newest record of each key, [`partitions`] selects partitions, and [`notices`] says what is left out.
//! [`decoding`] selects the schemas of keys and values. [`share`] supports share groups, whose records are acknowledged individually.
//! [`console`] applies the properties of Kafka's console consumer. [`ignored_start`] warns if a group does not start at `-o`.

mod console;
mod decoding;
mod ignored_start;
mod latest;
mod layout;
mod notices;
mod partitions;
mod run;
pub mod share;

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::OffsetSpec;
use kr_client::{
    Consumer, ConsumerOptions, ErrorClass, GroupConsumer, GroupOptions, ReadPlan, RecordRef, StartAt,
};
use kr_ops::topic::partition_set::PartitionSet;
use kr_records::console::Formatter;
use kr_records::filter::Filter;
use kr_records::format as record_format;
use kr_records::log_position::{check_offset, may_be_time};
use kr_records::newest;
use kr_records::output::{RecordOutput, RecordSelection, WantedKey};
use kr_records::rate::{Rate, RateLimiter, parse_rate};
use kr_wire::fetch::IsolationLevel;

use crate::commands::prelude::*;
use crate::declaration::{EverydayOptions, OwnProperties};
use crate::inputs::record_options::partitioner::PartitionerArg;
use crate::inputs::record_options::schemas::{HEADING, RecordSchemaArgs};
use crate::inputs::record_options::window::{self, Until, Window};
use crate::inputs::record_options::{filter, number};
use crate::inputs::selection::topics::TopicSelection;
use ignored_start::RequestedStart;
use partitions::{PartitionSelection, SizedTopic};
use run::{EndReason, Run};

declare!("consume" | "tail" | "topic consume", selects: Cluster, needs: [Records]);

/// Number of records that `kr tail` prints first.
const TAIL: usize = 10;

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
    /// Topics to read
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    pub(super) names: Vec<String>,
    /// Same as TOPIC
    #[arg(short = 't', long = "topic", value_name = "TOPIC", hide = true, add = Names::TOPICS)]
    pub(super) topics: Vec<String>,
    /// Treat names as regular expressions that match whole names; topics created later are not included
    #[arg(long, help_heading = READING)]
    pub(super) regex: bool,
    /// Only read these partitions, such as 0,2,4-7; may be repeated
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS", conflicts_with = "group")]
    pub(super) partitions: Vec<PartitionSet>,
    /// Position to start at: start, end, an offset, -N for the last N of each partition, a TIME, or FROM:UNTIL
    ///
    /// A time is a date, RFC 3339, a time of today (@09:15), a duration before now (-1h), or @ and the seconds or milliseconds since 1970.
    #[arg(short = 'o', long = "offset", alias = "from", value_name = "POSITION", allow_hyphen_values = true)]
    #[arg(add = Names::Words(&["start", "end"]))]
    pub(super) offset: Option<String>,
    /// Position to stop at: an offset or a TIME; the record there is not read [default: the current end]
    #[arg(long, value_name = "POSITION", allow_hyphen_values = true, conflicts_with = "group")]
    pub(super) until: Option<String>,
    /// Only print the last N records of all partitions together, by timestamp; with --until, the last N before it
    #[arg(long, alias = "last", value_name = "N", conflicts_with_all = ["offset", "group"])]
    pub(super) tail: Option<usize>,
    /// Only print the newest value of each key; deleted keys are left out, except with -Z
    #[arg(long, conflicts_with_all = ["tail", "group", "share"], help_heading = READING)]
    pub(super) latest_per_key: bool,
    /// Stop after N records
    #[arg(short = 'n', long = "limit", value_name = "N")]
    pub(super) count: Option<u64>,
    /// Stop reading each partition after N records
    #[arg(long, value_name = "N", conflicts_with = "group", help_heading = READING)]
    pub(super) per_partition: Option<u64>,
    /// Keep running and print new records as they arrive
    #[arg(short = 'F', long)]
    pub(super) follow: bool,
    /// Join this consumer group and start at its committed offsets; -o applies only where it has none
    #[arg(short = 'g', long, value_name = "GROUP", help_heading = GROUPS)]
    #[arg(add = Names::GROUPS)]
    pub(super) group: Option<String>,
    /// Commit the offsets of the records that were read, including those that --key or --where leaves out
    ///
    /// A record counts as read once it is written to the output. To read only a few, use -n instead of `| head`.
    /// Like Java's consumer, this also commits the start, by default the first record, of each partition that has no
    /// committed offset. The group's applications then begin there; --no-start-commit prevents that.
    #[arg(long, requires = "group", help_heading = GROUPS)]
    pub(super) commit: bool,
    /// Do not commit the start offset of a partition in which no record was read, like librdkafka
    #[arg(long, requires = "commit", help_heading = GROUPS)]
    pub(super) no_start_commit: bool,
    /// Join as a static member with this group.instance.id, which keeps its partitions during a short absence
    #[arg(long, value_name = "ID", requires = "group", help_heading = GROUPS)]
    #[arg(add = Names::FreeText)]
    pub(super) instance_id: Option<String>,
    /// Join this share group, which gives each record to one of its members
    ///
    /// The group's config share.isolation.level decides about transactions. By default, aborted records are printed too.
    #[arg(long, value_name = "GROUP", conflicts_with_all = NOT_SHARED, help_heading = GROUPS)]
    #[arg(add = Names::GROUPS)]
    pub(super) share: Option<String>,
    /// Acknowledgement of printed records in a share group
    #[arg(long, value_enum, value_name = "TYPE", default_value_t, requires = "share", help_heading = GROUPS)]
    pub(super) ack: share::Ack,
    /// Only print records that match, such as `key == "a" && value.amount > 10`
    #[arg(long = "where", value_name = "EXPR")]
    pub(super) condition: Option<String>,
    /// Only print records with this key; in more than a million records, reads only the partition of the key
    #[arg(long, value_name = "KEY", allow_negative_numbers = true, add = Names::FreeText)]
    pub(super) key: Option<String>,
    /// Partitioner of the --key; if given, only its partition is read, or all with random [default: murmur2]
    #[arg(long, value_enum, value_name = "NAME", requires = "key", help_heading = READING)]
    pub(super) partitioner: Option<PartitionerArg>,
    /// Format of a record; --help lists its tokens
    #[arg(short = 'f', long = "format", value_name = "FORMAT", conflicts_with_all = ["json", "output"])]
    pub(super) format: Option<String>,
    /// Print one JSON object per line, as `kr produce -J` reads it
    #[arg(short = 'J', long = "json")]
    pub(super) json: bool,
    /// Output format: value or json
    #[arg(long, value_enum, value_name = "FORMAT", help_heading = PRINTING)]
    pub(super) output: Option<RecordFormat>,
    /// In JSON output, embed keys and values that are JSON themselves
    #[arg(long, help_heading = PRINTING)]
    pub(super) json_values: bool,
    /// Omit values
    #[arg(long, help_heading = PRINTING)]
    pub(super) no_value: bool,
    /// Omit keys and values
    #[arg(long, help_heading = PRINTING)]
    pub(super) headers_only: bool,
    /// Cut keys and values after this many bytes
    #[arg(long, value_name = "BYTES", conflicts_with = "json", help_heading = PRINTING)]
    pub(super) truncate: Option<usize>,
    /// Print NULL for missing keys and values
    #[arg(short = 'Z', long = "show-null", help_heading = PRINTING)]
    pub(super) shows_null: bool,
    /// Include records of open and aborted transactions; -J marks them
    #[arg(long, help_heading = READING)]
    pub(super) uncommitted: bool,
    /// Read from replicas in this rack if possible
    #[arg(long, value_name = "RACK", help_heading = READING)]
    #[arg(add = Names::FreeText)]
    pub(super) rack: Option<String>,
    /// Maximum rate per second: 100 for records, 1MiB for bytes
    #[arg(long, value_name = "RATE", value_parser = parse_rate, help_heading = READING)]
    pub(super) rate: Option<Rate>,
    /// Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe; print Kafka's internal topics in readable form
    #[arg(long, help_heading = HEADING)]
    pub(super) decode: bool,
    /// Print the stored bytes, also at a terminal
    #[arg(long, alias = "no-decode", help_heading = HEADING)]
    #[arg(conflicts_with_all = ["decode", "value_schema", "key_schema", "value_type", "key_type", "json_style"])]
    pub(super) raw: bool,
    #[command(flatten)]
    pub(super) schemas: RecordSchemaArgs,
    #[command(flatten)]
    pub(super) habits: console::HabitArgs,
    #[arg(skip)]
    pub(super) console: console::ConsoleSettings,
}

/// Options that conflict with share groups: their leaders decide which records to deliver, and filtered records would
/// be withheld from other members.
const NOT_SHARED: [&str; 10] = [
    "group",
    "partitions",
    "offset",
    "until",
    "tail",
    "per_partition",
    "condition",
    "key",
    "rate",
    "uncommitted",
];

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

/// Values of `--output`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum RecordFormat {
    /// The value and a line end
    #[value(alias = "table")]
    Value,
    /// Same as -J
    #[value(alias = "jsonl")]
    Json,
}

impl ConsumeArgs {
    /// Returns `None` unless the arguments have a group and an option that sets the start.
    fn requested_start(&self, start: kr_client::StartAt) -> Option<RequestedStart<'_>> {
        Some(RequestedStart {
            group: self.group.as_deref()?,
            option: self.console.start_option?,
            text: self.offset.as_deref()?,
            start,
            started: Default::default(),
        })
    }

    fn is_json(&self) -> bool {
        self.json || self.output == Some(RecordFormat::Json)
    }

    fn isolation(&self) -> IsolationLevel {
        if self.uncommitted { IsolationLevel::ReadUncommitted } else { IsolationLevel::ReadCommitted }
    }

    fn consumer_options(&self) -> ConsumerOptions {
        ConsumerOptions {
            isolation: self.isolation(),
            finds_aborted: self.is_json(),
            rack: self.rack.clone(),
            ..ConsumerOptions::default()
        }
    }

    /// Returns the bytes of `--key` in some topics, if the key has no schema. Its type counts if they all agree on it.
    fn stored_key(&self, topics: &[Arc<str>], context: &Context) -> Result<Option<Vec<u8>>, CliError> {
        let Some(key) = &self.key else { return Ok(None) };
        let types = topics.iter().map(|topic| self.schemas.format_of(topic, context).fields.key.number);
        let key_type = types.reduce(|one, other| one.filter(|_| one == other)).flatten();
        number::stored_key(key, key_type).map(Some)
    }

    /// Returns the range to read.
    fn window(&self, now: Timestamp) -> Result<Window, CliError> {
        let window = window::of_options(self.offset.as_deref(), self.until.as_deref(), now)?;
        if self.group.is_some() && window.until.is_some() {
            return Err(CliError::usage("--until and an end in -o do not work with -g")
                .hint("use -n to limit the number of records, or read without -g"));
        }
        Ok(window.checked()?)
    }

    /// Returns a usage error for an option that needs a group and has none, or the reverse.
    ///
    /// Clap drops a `requires` if the required option conflicts with another one, as `-g` does in `-p 0 --commit`.
    fn check_group_options(&self) -> Result<(), CliError> {
        if self.group.is_none() && (self.commit || self.instance_id.is_some()) {
            return Err(CliError::usage("--commit and --instance-id need -g"));
        }
        if self.no_start_commit && !self.commit {
            return Err(CliError::usage("--no-start-commit needs -g and --commit"));
        }
        if self.ack != share::Ack::Accept && self.share.is_none() {
            return Err(CliError::usage("--ack works only with --share")
                .hint("to let a consumer group read the records again, leave out --commit and --ack"));
        }

        let has_partitions = !self.partitions.is_empty() || self.group.is_some() || self.share.is_some();
        if self.partitioner.is_some() && has_partitions {
            return Err(CliError::usage(
                "--partitioner does not work with -p or a group, which selects the partitions",
            ));
        }
        Ok(())
    }

    /// Returns the operations of a consumer group member, or none without a group.
    fn operations(&self) -> &'static [Operation] {
        match (&self.group, self.commit) {
            (None, _) if self.share.is_some() => &[Operation::GROUP_JOIN],
            (None, _) => &[],
            (Some(_), false) => &[Operation::GROUP_JOIN, Operation::GROUP_MEMBER_REMOVE],
            (Some(_), true) => {
                &[Operation::GROUP_JOIN, Operation::GROUP_MEMBER_REMOVE, Operation::GROUP_OFFSETS_SET]
            }
        }
    }
}

/// Runs `kr tail`. With a count it starts with that many records, like `tail -n`.
pub async fn tail(mut args: ConsumeArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.follow = !args.habits.stops_at_end;
    console::apply(&mut args, context)?;

    if args.offset.is_none() && args.group.is_none() && args.share.is_none() && !args.latest_per_key {
        let count = args.count.and_then(|count| usize::try_from(count).ok()).unwrap_or(TAIL);
        args.tail.get_or_insert(count);
    }
    read(args, context).await
}

/// Runs `kr consume`.
pub async fn run(mut args: ConsumeArgs, context: &mut Context) -> Result<Exit, CliError> {
    console::apply(&mut args, context)?;
    read(args, context).await
}

/// Prints records as a member of a share group, of a consumer group, or without a group, and then a summary.
async fn read(mut args: ConsumeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let now = Timestamp::now();
    let window = args.window(now)?;
    layout::check_options(&args)?;
    args.check_group_options()?;
    if let Some(warning) = window::clock_warning(args.offset.as_deref()) {
        context.warning(warning);
    }
    if matches!(window.start, StartAt::Timestamp(ms) if ms > now.as_millisecond())
        && args.offset.as_ref().is_some_and(|text| text.starts_with('@') && text.contains(':'))
    {
        context.status(
            "the time in -o is in the future; for an earlier day, add the date, such as 2026-01-31T23:00",
        );
    }
    let filter = filter::parse(args.condition.as_deref(), now)?;
    let topics = topics(&args, context).await?;
    let mut run = start(&mut args, filter, &topics, context).await?;
    let client = context.client_for(args.operations()).await?;

    let mut selection = PartitionSelection::new(&args, window, now);
    let end = tokio::select! {
        end = read_topics(&client, &mut selection, &topics, &mut run, context) => end?,
        () = deadline(&args, window, now) => EndReason::Reached,
    };

    run.finish(end, context)?;
    decoding::summarize(&args, &run.output, context);
    if context.io.stdout_is_terminal || context.io.stdin_is_terminal || end == EndReason::Held {
        context.status(format!("{}: {}", counted(run.output.count(), "record"), end.why()));
    }
    if args.group.is_some() && !args.commit && run.output.count() > 0 {
        context.status("no offsets were committed, so the group will read these records again; use --commit");
    }
    Ok(if end == EndReason::Interrupted { Exit::INTERRUPTED } else { run.exit() })
}

/// Reads the topics as a member of a share group, of a consumer group, or without a group.
async fn read_topics(
    client: &Client,
    selection: &mut PartitionSelection<'_>,
    topics: &[Arc<str>],
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    let args = selection.args;
    let topics = readable_topics(client, topics, run, context).await?;
    let names = topics.iter().map(|(name, _)| Arc::clone(name)).collect();
    if let Some(group) = &args.share {
        return share::read_as_share_member(client, group, names, args, run, context).await;
    }

    if let Some(group) = &args.group {
        let defaults = GroupOptions::new(group, names);
        let options = GroupOptions {
            join_timeout: context.global.timeout.unwrap_or(defaults.join_timeout),
            session_timeout: args.console.session_timeout.unwrap_or(defaults.session_timeout),
            rebalance_timeout: args.console.rebalance_timeout.unwrap_or(defaults.rebalance_timeout),
            start: selection.window.start,
            to_the_end: !args.follow,
            commits_start: !args.no_start_commit,
            instance_id: args.instance_id.clone(),
            consumer: args.consumer_options(),
            ..defaults
        };
        let start = args.requested_start(options.start);
        return run.read_group(GroupConsumer::new(client, options), start, args.commit, context).await;
    }

    selection.narrow_to_key(client, &topics, context).await?;
    selection.explain_key(&topics, context);
    read_without_group(client, selection, &topics, run, context).await
}

/// Creates the run. If keys have a schema, `--key` no longer selects a partition, because its bytes are unknown.
async fn start(
    args: &mut ConsumeArgs,
    filter: Option<Filter>,
    topics: &[Arc<str>],
    context: &mut Context,
) -> Result<Run, CliError> {
    let is_internal = decoding::is_internal(args, topics);
    let layout = layout::record_layout(args, is_internal, context.io.stdout_is_terminal)?;
    let selection = RecordSelection {
        key: args
            .key
            .clone()
            .zip(args.stored_key(topics, context)?)
            .map(|(text, stored)| WantedKey::new(text, stored)),
        filter,
        limit: args.count,
        partition_limit: args.per_partition,
    };
    let mut output = RecordOutput::new(layout, selection, args.rate.map(RateLimiter::new));
    if !is_internal {
        decoding::prepare(args, topics, &mut output, context).await?;
    }

    let commits = args.commit || args.share.is_some();
    let mut run = Run::new(output, args.follow, commits);
    if args.key.is_some() && decodes_keys(&mut run, topics, context).await? {
        // With this partitioner, all partitions are searched.
        args.partitioner = Some(PartitionerArg::Random);
    }
    Ok(run)
}

/// Returns true if the run decodes the keys of one of the topics. A failure of the registry ends the search.
async fn decodes_keys(run: &mut Run, topics: &[Arc<str>], context: &mut Context) -> Result<bool, CliError> {
    for topic in topics {
        match run.output.decoder.decodes_keys_of(topic).await {
            Ok(false) => {}
            Ok(true) => return Ok(true),
            Err(error) => {
                run.lose_registry(error, context)?;
                return Ok(false);
            }
        }
    }
    Ok(false)
}

/// Returns the topics with these names, or those that match the pattern.
async fn topics(args: &ConsumeArgs, context: &mut Context) -> Result<Vec<Arc<str>>, CliError> {
    let names: Vec<String> = args.names.iter().chain(&args.topics).cloned().collect();
    if names.is_empty() {
        let error = CliError::usage("name a topic: `kr consume TOPIC`");
        return Err(match args.format {
            Some(_) => error.hint("-f takes a format; to follow a topic, use -F"),
            None => error,
        });
    }
    if !args.regex {
        return Ok(names.into_iter().map(Arc::from).collect());
    }
    let found = TopicSelection::of(names, true, false).find(context, false).await?;
    if found.is_empty() {
        return Err(CliError::failed("no matching topics").hint(
            "a regular expression must match the whole name, such as `orders-.*`; see `kr topic list`",
        ));
    }
    Ok(found.into_iter().map(|(name, _)| Arc::from(name)).collect())
}

/// Reads without a consumer group. `--tail` first prints the newest records, and `--latest-per-key` first finds the offsets
/// to print.
async fn read_without_group(
    client: &Client,
    selection: &PartitionSelection<'_>,
    topics: &[SizedTopic],
    run: &mut Run,
    context: &mut Context,
) -> Result<EndReason, CliError> {
    let args = selection.args;
    let options = args.consumer_options();
    let mut plans = selection.plans(topics)?;
    check_start(client, args, &plans, selection.window.start, options.isolation).await?;

    if let Some(count) = args.tail
        && let ControlFlow::Break(end) = print_tail(client, args, count, &mut plans, run, context).await?
    {
        return Ok(end);
    }

    if args.latest_per_key {
        let consumer = Consumer::new(client, options.clone());
        plans = tokio::select! {
            plans = latest::narrow(consumer, plans, args.shows_null, run, context) => plans?,
            () = crate::process::signals::interrupted() => return Ok(EndReason::Interrupted),
        };
    }

    let mut consumer = Consumer::new(client, options);
    consumer.add(plans);
    if selection.includes_added() {
        for (name, partition_count) in topics {
            consumer.watch_partitions(Arc::clone(name), *partition_count);
        }
    }

    let end = run.read(consumer, selection, context).await?;
    if end == EndReason::Reached {
        latest::warn_of_unseen(run, context);
    }
    Ok(end)
}

/// Prints the newest `count` records. If the run continues afterwards, moves the start of each plan to the offset at which
/// the search ended.
async fn print_tail(
    client: &Client,
    args: &ConsumeArgs,
    count: usize,
    plans: &mut [ReadPlan],
    run: &mut Run,
    context: &mut Context,
) -> Result<ControlFlow<EndReason>, CliError> {
    let options = args.consumer_options();
    let select = async |record: &RecordRef<'_>| {
        // `--tail` does not commit, so an unavailable registry is only reported.
        let _ = run.load_schemas(record, context).await;
        run.output.selects(record).then(|| record.to_record())
    };
    let found = tokio::select! {
        found = newest::find(client, plans, count, &options, select) => found?,
        () = crate::process::signals::interrupted() => return Ok(ControlFlow::Break(EndReason::Interrupted)),
    };
    let is_limit_reached = tokio::select! {
        is_limit_reached = run.print_newest(&found.records, context) => is_limit_reached?,
        () = crate::process::signals::interrupted() => return Ok(ControlFlow::Break(EndReason::Interrupted)),
    };

    // A run that continues reports a partition later, if it remains unavailable.
    if args.follow && !is_limit_reached {
        for plan in plans {
            plan.start =
                found.ends.get(&plan.topic_partition).map_or(StartAt::Latest, |end| StartAt::Offset(*end));
        }
        return Ok(ControlFlow::Continue(()));
    }

    for (partition, error) in &found.lost {
        run.lose(partition, error, context);
    }
    if is_limit_reached {
        return Ok(ControlFlow::Break(EndReason::Counted));
    }
    for (partition, notice) in found.notices {
        run.notice(partition, notice, context);
    }
    Ok(ControlFlow::Break(EndReason::Reached))
}

/// Rejects an offset that looks like a time in seconds, because it would read nothing.
async fn check_start(
    client: &Client,
    args: &ConsumeArgs,
    plans: &[ReadPlan],
    start: StartAt,
    isolation: IsolationLevel,
) -> Result<(), CliError> {
    let is_explicit = args.offset.as_deref().is_some_and(|text| text.starts_with("offset:"));
    let StartAt::Offset(offset) = start else { return Ok(()) };
    if is_explicit || !may_be_time(offset.0) {
        return Ok(());
    }
    let ends: Vec<_> = plans.iter().map(|plan| (plan.topic_partition.clone(), OffsetSpec::Latest)).collect();
    let found = client.offsets_now(&ends, isolation).await;
    let ends = found.into_values().filter_map(|found| found.ok()?.offset).map(|end| end.0);
    check_offset(offset.0, ends).map_err(|error| CliError::usage(format!("-o {error}")))
}

/// Completes at the time of `--until` if that is in the future, otherwise never.
async fn deadline(args: &ConsumeArgs, window: Window, now: Timestamp) {
    match window.until {
        Some(Until::Timestamp(ms)) if args.follow && ms > now.as_millisecond() => {
            let wait = u64::try_from(ms - now.as_millisecond()).unwrap_or(0);
            tokio::time::sleep(Duration::from_millis(wait)).await;
        }
        _ => std::future::pending().await,
    }
}

/// Returns the topics, which must exist, with their sizes. Reports those that the user may not read, and fails if no
/// other is left.
async fn readable_topics(
    client: &Client,
    topics: &[Arc<str>],
    run: &mut Run,
    context: &mut Context,
) -> Result<Vec<SizedTopic>, CliError> {
    let names: Vec<&str> = topics.iter().map(|name| &**name).collect();
    let described = client.describe_topics(&names).await?;
    let has_readable = described.iter().any(|(_, topic)| topic.is_ok());
    let mut readable = Vec::new();
    for (name, topic) in described {
        match topic {
            Ok(topic) => readable.push((Arc::from(name), topic.partitions.len())),
            Err(error) if has_readable && error.class() == ErrorClass::Denied => {
                run.lose(&name, &error, context)
            }
            Err(error) => return Err(error.into()),
        }
    }
    Ok(readable)
}
