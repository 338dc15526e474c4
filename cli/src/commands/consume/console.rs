//! Properties and options of Kafka's console consumer and of kcat, as `kr consume` applies them.
//!
//! An option of `kr consume` takes precedence over the property with the same meaning.

use std::time::Duration;

use kr_client::options::properties::Role;
use kr_records::console::{Formatter, Properties};

use super::ConsumeArgs;
use super::share::Ack;
use crate::commands::prelude::*;
use crate::inputs::record_options::console::ConsoleProperties;

/// Classes of `--formatter` for Kafka's internal topics, which `--decode` replaces.
const INTERNAL_FORMATTERS: [&str; 4] = [
    "OffsetsMessageFormatter",
    "GroupMetadataMessageFormatter",
    "TransactionLogMessageFormatter",
    "ShareGroupStateMessageFormatter",
];

/// Options of other tools that have one certain meaning. Help does not show them.
#[derive(Debug, Default, Args)]
pub(in crate::commands) struct HabitArgs {
    /// Same as --offset start
    #[arg(long, hide = true, conflicts_with_all = ["offset", "tail", "share"])]
    from_beginning: bool,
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
    #[arg(long, hide = true, value_name = "PATTERN")]
    whitelist: Option<String>,
    /// Same as the property isolation.level
    #[arg(long, hide = true, value_name = "LEVEL", conflicts_with = "uncommitted")]
    isolation_level: Option<String>,
    /// One of Kafka's own formatters
    #[arg(long, hide = true, value_name = "CLASS")]
    formatter: Option<String>,
    /// Same as the property key.deserializer
    #[arg(long, hide = true, value_name = "CLASS")]
    key_deserializer: Option<String>,
    /// Same as the property value.deserializer
    #[arg(long, hide = true, value_name = "CLASS")]
    value_deserializer: Option<String>,
}

/// Settings that follow from the properties and from the options of other tools.
#[derive(Debug, Default)]
pub(in crate::commands) struct ConsoleSettings {
    pub(super) formatter: Option<Formatter>,
    pub(super) session_timeout: Option<Duration>,
    pub(super) rebalance_timeout: Option<Duration>,
    /// Option that sets the start. `auto.offset.reset` is none, because it asks only for a start without a committed offset.
    pub(super) start_option: Option<&'static str>,
}

/// Applies the properties and the options of other tools to the arguments.
pub(super) fn apply(args: &mut ConsumeArgs, context: &mut Context) -> Result<(), CliError> {
    let mut properties = ConsoleProperties::take_from(context, Role::Consumer);
    let habits = &mut args.habits;
    properties.set("--isolation-level", "isolation.level", habits.isolation_level.take());
    properties.set("--key-deserializer", "key.deserializer", habits.key_deserializer.take());
    properties.set("--value-deserializer", "value.deserializer", habits.value_deserializer.take());

    set_topics(args);
    if args.share.is_some() {
        check_shared(args, &mut properties)?;
    }
    set_group(args, &mut properties);
    set_range(args, &mut properties, context)?;
    set_layout(args, &mut properties, context)?;
    properties.finish(context)
}

fn set_topics(args: &mut ConsumeArgs) {
    let mut patterns = Vec::from_iter(args.habits.whitelist.take());
    // In `kr`, --include names a directory of schemas, which needs a topic.
    if args.names.is_empty() && args.topics.is_empty() && !args.schemas.format().names_schema() {
        patterns.extend(args.schemas.take_includes());
    }
    args.regex |= !patterns.is_empty();
    args.names.extend(patterns);
}

/// Warns of the properties that a share group decides. Refuses to accept records if a property says not to commit them.
fn check_shared(args: &ConsumeArgs, properties: &mut ConsoleProperties) -> Result<(), CliError> {
    if properties.switch("enable.auto.commit") == Some(false) && args.ack != Ack::Release {
        return Err(CliError::usage(
            "enable.auto.commit=false does not work with --share, which acknowledges the records",
        )
        .hint("to look at records without taking them from the group, leave out --share"));
    }
    for key in ["isolation.level", "auto.offset.reset", "session.timeout.ms"] {
        properties.ignore(key, &format!("the group's config share.{key} decides"));
    }
    for key in ["group.instance.id", "max.poll.interval.ms"] {
        properties.ignore(key, "--share uses no consumer group");
    }
    Ok(())
}

/// Moves the properties of a consumer group into the arguments, and warns of those that `kr consume` cannot honor.
fn set_group(args: &mut ConsumeArgs, properties: &mut ConsoleProperties) {
    let selects_records = !args.partitions.is_empty()
        || args.tail.is_some()
        || args.per_partition.is_some()
        || args.latest_per_key;
    if selects_records || args.share.is_some() {
        let reason = "-p, --tail, --per-partition, --latest-per-key and --share use no consumer group";
        properties.ignore("group.id", reason);
    } else if let Some(group) = properties.take("group.id") {
        args.group.get_or_insert(group);
    }

    let commits = properties.switch("enable.auto.commit") == Some(true);
    let instance_id = properties.take("group.instance.id");
    let millis = |millis: u32| Duration::from_millis(millis.into());
    args.console.session_timeout = properties.tuning_number("session.timeout.ms").map(millis);
    args.console.rebalance_timeout = properties.tuning_number("max.poll.interval.ms").map(millis);

    // Without a group, these properties have no effect in Kafka's console consumer either.
    let has_group = args.group.is_some();
    let accept_classic = |name: &str| (!has_group || name.eq_ignore_ascii_case("classic")).then_some(());
    let accept_range =
        |names: &str| (!has_group || names.to_ascii_lowercase().contains("range")).then_some(());
    // These two are parsed only to warn of other values.
    properties.tuning("group.protocol", "classic", accept_classic);
    properties.tuning("partition.assignment.strategy", "the range assignor", accept_range);

    if has_group {
        args.commit |= commits;
        args.instance_id = args.instance_id.take().or(instance_id);
    }
}

/// Value of `auto.offset.reset`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OffsetReset {
    Earliest,
    Latest,
}

/// Applies `isolation.level`. Unless an option sets the start, also applies `--from-beginning` and `auto.offset.reset`.
fn set_range(
    args: &mut ConsumeArgs,
    properties: &mut ConsoleProperties,
    context: &mut Context,
) -> Result<(), CliError> {
    let is_uncommitted = |level: &str| match level {
        "read_committed" => Some(false),
        "read_uncommitted" => Some(true),
        _ => None,
    };
    let levels = "read_committed or read_uncommitted";
    args.uncommitted |= properties.parsed("isolation.level", levels, is_uncommitted)? == Some(true);

    let parse_reset = |name: &str| match name {
        "earliest" | "smallest" | "beginning" => Some(OffsetReset::Earliest),
        "latest" | "largest" | "end" => Some(OffsetReset::Latest),
        _ => None,
    };
    let reset = properties.parsed("auto.offset.reset", "earliest, latest, or --offset", parse_reset)?;

    if args.offset.is_some() {
        args.console.start_option = Some("-o");
    } else if args.habits.from_beginning {
        args.console.start_option = Some("--from-beginning");
    }

    let has_start = args.offset.is_some() || args.tail.is_some() || args.share.is_some();
    if has_start {
        return Ok(());
    }
    if args.habits.from_beginning || reset == Some(OffsetReset::Earliest) {
        args.offset = Some("start".to_owned());
    } else if reset == Some(OffsetReset::Latest) {
        args.offset = Some("end".to_owned());
        if !args.follow && args.group.is_none() {
            context.warning("auto.offset.reset=latest skips all existing records; -F waits for new ones");
        }
    }
    Ok(())
}

/// Applies `-f json`, the formatter class and its properties. If an option sets the format, the properties are ignored
/// with a warning.
fn set_layout(
    args: &mut ConsumeArgs,
    properties: &mut ConsoleProperties,
    context: &mut Context,
) -> Result<(), CliError> {
    if matches!(args.format.as_deref(), Some("json" | "jsonl" | "ndjson")) {
        args.format = None;
        args.json = true;
    }

    let mut has_layout = args.format.is_some() || args.is_json() || args.no_value || args.headers_only;
    let class_name = args.habits.formatter.as_deref().and_then(|class| class.rsplit(['.', '$']).next());
    match class_name {
        None | Some("DefaultMessageFormatter") => {}
        Some(class) if INTERNAL_FORMATTERS.contains(&class) => {
            args.decode = true;
            has_layout = true;
        }
        Some(class) => return Err(unknown_class(class)),
    }

    // Checked first, because `Formatter::take` removes the properties.
    let has_properties = properties.has_any(&Formatter::PROPERTIES);
    let formatter = Formatter::take(properties, context.io.stdout_is_terminal);
    let formatter = formatter.map_err(|unknown| unknown_class(&unknown.0))?;
    if !has_properties {
        return Ok(());
    }
    if has_layout || args.truncate.is_some() || args.shows_null {
        context.warning("the properties of the formatter are not used, because an option sets the format");
    } else {
        args.console.formatter = Some(formatter);
    }
    Ok(())
}

fn unknown_class(class: &str) -> CliError {
    CliError::usage(format!("the class {class} is not supported"))
        .hint("--decode reads Avro, Protobuf and JSON Schema; -f prints other data, such as -f '%v{hex}\\n'")
}
