//! `kafka-get-offsets`: prints an offset of each partition.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::{FoundOffset, OffsetSpec, TopicPartition};
use kr_ops::topic::partition_set::PartitionSet;
use kr_text::causes::with_causes;
use kr_wire::fetch::IsolationLevel;

use super::call::{Call, ScriptError, words};
use super::options::ScriptOptions;
use super::topics::matching;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= broker-list= command-config= topic= partitions= topic-partitions= time= exclude-internal-topics";

const ALL_PARTITIONS: Range<i32> = 0..i32::MAX;

/// Partitions of the topics that match a pattern.
struct PartitionRule {
    pattern: Option<String>,
    numbers: Range<i32>,
}

impl PartitionRule {
    /// Parses `TOPIC:NUMBER` or `TOPIC:START-END`, in which each part is optional. The end is exclusive.
    fn parse(text: &str) -> Option<Self> {
        let (pattern, numbers) = text.split_once(':').unwrap_or((text, ""));
        let bound = |text: &str, default| if text.is_empty() { Some(default) } else { text.parse().ok() };
        let numbers = match numbers.split_once('-') {
            Some((start, end)) => bound(start, ALL_PARTITIONS.start)?..bound(end, ALL_PARTITIONS.end)?,
            None if numbers.is_empty() => ALL_PARTITIONS,
            None => numbers.parse().ok().map(|number: i32| number..number.saturating_add(1))?,
        };
        Some(Self { pattern: (!pattern.is_empty()).then(|| pattern.to_owned()), numbers })
    }
}

/// Takes `--partitions`.
fn partition_numbers(options: &mut ScriptOptions) -> Result<Option<BTreeSet<i32>>, CliError> {
    let Some(list) = options.value("partitions")? else { return Ok(None) };
    match list.trim().parse::<PartitionSet>() {
        Ok(partitions) => Ok(Some(partitions.ids())),
        Err(_) => Err(options.missing("a list such as 0,2 after --partitions")),
    }
}

/// Runs `kafka-get-offsets`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let position = match options.value("time")?.as_deref() {
        None | Some("-1" | "latest") => OffsetSpec::Latest,
        Some("-2" | "earliest") => OffsetSpec::Earliest,
        Some("-3" | "max-timestamp") => OffsetSpec::MaxTimestamp,
        Some("-4" | "earliest-local") => OffsetSpec::EarliestLocal,
        Some("-5" | "latest-tiered") => OffsetSpec::LatestTiered,
        Some(text) => match text.parse() {
            Ok(millis @ 0..) => OffsetSpec::Timestamp(millis),
            _ => return Err(options.unsupported(&format!("--time {text}")).into()),
        },
    };
    let partitions = partition_numbers(options)?;
    let pattern = options.value("topic")?;
    let rules = match options.value("topic-partitions")? {
        None => vec![PartitionRule { pattern, numbers: ALL_PARTITIONS }],
        Some(_) if pattern.is_some() || partitions.is_some() => {
            return Err(CliError::usage("--topic-partitions excludes --topic and --partitions").into());
        }
        Some(list) => {
            let rules: Option<Vec<_>> = list.split_terminator(',').map(PartitionRule::parse).collect();
            rules.ok_or_else(|| options.missing("a list such as a:0,b:1-3 after --topic-partitions"))?
        }
    };
    let has_internal = !options.flag("exclude-internal-topics");

    call.connect().await?;
    let mut selected: BTreeMap<String, Vec<Range<i32>>> = BTreeMap::new();
    for rule in rules {
        for topic in matching(call, rule.pattern.as_deref(), has_internal).await? {
            selected.entry(topic).or_default().push(rule.numbers.clone());
        }
    }
    let topics: Vec<String> = selected.keys().cloned().collect();
    if topics.is_empty() {
        return Err(CliError::failed("no topic matches").into());
    }

    let client = call.context.client().await?;
    let mut asked = Vec::new();
    for (_, topic) in client.describe_topics(&words(&topics)).await? {
        let topic = topic?;
        for partition in &topic.partitions {
            let number = partition.id.0;
            let has_rule =
                selected.get(&topic.name).into_iter().flatten().any(|numbers| numbers.contains(&number));
            // A number that only some of the topics have is no error.
            if has_rule && partitions.as_ref().is_none_or(|numbers| numbers.contains(&number)) {
                asked.push((TopicPartition::new(topic.name.as_str(), partition.id), position));
            }
        }
    }
    if asked.is_empty() {
        return Err(CliError::failed("no partition matches").into());
    }
    print_offsets(call, client.offsets_now(&asked, IsolationLevel::ReadUncommitted).await)
}

/// Prints the offsets that were found. Like Kafka's tool, it names the other partitions on stderr, and still succeeds.
fn print_offsets(
    call: &mut Call,
    offsets: BTreeMap<TopicPartition, Result<FoundOffset, kr_client::Error>>,
) -> Result<(), ScriptError> {
    for (partition, found) in offsets {
        match found.map(|found| found.offset) {
            Ok(Some(offset)) => {
                call.print_escaped(&format!("{}:{}:{offset}", partition.topic, partition.partition))?
            }
            Ok(None) => {}
            Err(error) => call.context.statement(format!(
                "Skip getting offsets for topic-partition {partition} due to error: {}",
                with_causes(&error)
            )),
        }
    }
    Ok(())
}
