//! Properties and options of Kafka's console consumer and of kcat, as `kr consume` applies them.
//!
//! An option of `kr consume` takes precedence over the property with the same meaning.

use std::time::Duration;

use kr_client::options::properties::Role;
use kr_records::console::{Formatter, Properties};

use super::args::{Ack, ConsumeArgs, HabitArgs};
use crate::commands::prelude::*;
use crate::inputs::record_options::console::ConsoleProperties;

/// Classes of `--formatter` for Kafka's internal topics, which `--decode` replaces.
const INTERNAL_FORMATTERS: [&str; 4] = [
    "OffsetsMessageFormatter",
    "GroupMetadataMessageFormatter",
    "TransactionLogMessageFormatter",
    "ShareGroupStateMessageFormatter",
];

/// Settings that follow from the properties and from the options of other tools.
#[derive(Debug, Default)]
pub(super) struct ConsoleSettings {
    /// `group.id`, unless an option rules a consumer group out.
    pub group: Option<String>,
    /// `enable.auto.commit`.
    pub commits: bool,
    pub instance_id: Option<String>,
    pub session_timeout: Option<Duration>,
    pub rebalance_timeout: Option<Duration>,
    pub is_uncommitted: bool,
    /// `auto.offset.reset`, as a value of `-o`.
    pub offset_reset: Option<&'static str>,
    /// Result of the formatter's properties, if there are any.
    pub formatter: Option<Formatter>,
    /// True if `--formatter` names a class for Kafka's internal topics.
    pub has_internal_formatter: bool,
}

impl ConsoleSettings {
    /// Takes the properties from the context. Fails for one that `kr consume` does not know.
    pub fn take(args: &ConsumeArgs, context: &mut Context) -> Result<Self, CliError> {
        let mut properties = ConsoleProperties::take_from(context, Role::Consumer);
        let habits = &args.habits;
        properties.set("--isolation-level", "isolation.level", habits.isolation_level.clone());
        properties.set("--key-deserializer", "key.deserializer", habits.key_deserializer.clone());
        properties.set("--value-deserializer", "value.deserializer", habits.value_deserializer.clone());
        if args.share.is_some() {
            check_shared(args, &mut properties)?;
        }

        let mut settings = Self::default();
        settings.take_group(args, &mut properties);
        settings.take_range(&mut properties)?;
        settings.take_formatter(habits, &mut properties, context)?;
        properties.finish(context)?;
        Ok(settings)
    }

    /// Takes the properties of a consumer group, and warns of those that `kr consume` cannot honor.
    fn take_group(&mut self, args: &ConsumeArgs, properties: &mut ConsoleProperties) {
        let selects_records = !args.partitions.is_empty()
            || args.tail.is_some()
            || args.per_partition.is_some()
            || args.latest_per_key;
        if selects_records || args.share.is_some() {
            let reason = "-p, --tail, --per-partition, --latest-per-key and --share use no consumer group";
            properties.ignore("group.id", reason);
        } else {
            self.group = properties.take("group.id");
        }

        self.commits = properties.switch("enable.auto.commit") == Some(true);
        self.instance_id = properties.take("group.instance.id");
        let millis = |millis: u32| Duration::from_millis(millis.into());
        self.session_timeout = properties.tuning_number("session.timeout.ms").map(millis);
        self.rebalance_timeout = properties.tuning_number("max.poll.interval.ms").map(millis);

        // Without a group, these properties have no effect in Kafka's console consumer either.
        let has_group = args.group.is_some() || self.group.is_some();
        let accept_classic = |name: &str| (!has_group || name.eq_ignore_ascii_case("classic")).then_some(());
        let accept_range =
            |names: &str| (!has_group || names.to_ascii_lowercase().contains("range")).then_some(());
        // These two are parsed only to warn of other values.
        properties.tuning("group.protocol", "classic", accept_classic);
        properties.tuning("partition.assignment.strategy", "the range assignor", accept_range);
    }

    fn take_range(&mut self, properties: &mut ConsoleProperties) -> Result<(), CliError> {
        let is_uncommitted = |level: &str| match level {
            "read_committed" => Some(false),
            "read_uncommitted" => Some(true),
            _ => None,
        };
        let levels = "read_committed or read_uncommitted";
        self.is_uncommitted = properties.parsed("isolation.level", levels, is_uncommitted)? == Some(true);

        let position = |name: &str| match name {
            "earliest" | "smallest" | "beginning" => Some("start"),
            "latest" | "largest" | "end" => Some("end"),
            _ => None,
        };
        self.offset_reset =
            properties.parsed("auto.offset.reset", "earliest, latest, or --offset", position)?;
        Ok(())
    }

    fn take_formatter(
        &mut self,
        habits: &HabitArgs,
        properties: &mut ConsoleProperties,
        context: &Context,
    ) -> Result<(), CliError> {
        match habits.formatter.as_deref().and_then(|class| class.rsplit(['.', '$']).next()) {
            None | Some("DefaultMessageFormatter") => {}
            Some(class) if INTERNAL_FORMATTERS.contains(&class) => self.has_internal_formatter = true,
            Some(class) => return Err(unknown_class(class)),
        }

        // Checked first, because `Formatter::take` removes the properties.
        let has_properties = properties.has_any(&Formatter::PROPERTIES);
        let formatter = Formatter::take(properties, context.io.stdout_is_terminal);
        let formatter = formatter.map_err(|unknown| unknown_class(&unknown.0))?;
        self.formatter = has_properties.then_some(formatter);
        Ok(())
    }
}

/// Takes the patterns of topics that the options of Kafka's console consumer give.
pub(super) fn take_patterns(args: &mut ConsumeArgs) -> Vec<String> {
    let mut patterns = Vec::from_iter(args.habits.whitelist.take());
    // In `kr`, --include names a directory of schemas, which needs a topic.
    if args.names.is_empty() && args.topics.is_empty() && !args.schemas.format().names_schema() {
        patterns.extend(args.schemas.take_includes());
    }
    patterns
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

fn unknown_class(class: &str) -> CliError {
    CliError::usage(format!("the class {class} is not supported"))
        .hint("--decode reads Avro, Protobuf and JSON Schema; -f prints other data, such as -f '%v{hex}\\n'")
}
