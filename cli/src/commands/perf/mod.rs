//! `kr perf`: measures throughput and latency, by default with a temporary topic.
//!
//! This file plans the run and has it reviewed. [`phases`] runs it with [`kr_records::load`], and [`report`] shows the figures.

mod phases;
mod report;

use std::cell::{Cell as Flag, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::ProducerOptions;
use kr_client::admin::{ConfigTarget, NewTopic};
use kr_client::options::properties::Role;
use kr_client::produce::Acks;
use kr_ops::change::GeneratedLoad;
use kr_ops::topic::lookup::is_unknown;
use kr_ops::topic::temporary;
use kr_ops::topic::usage::known_readers;
use kr_records::load::template::{Generator, PLACEHOLDERS, SIZE_MAX, Template};
use kr_records::load::{LoadLimits, Measurement};
use kr_records::rate::{Rate, parse_rate};
use kr_text::causes::with_causes;
use kr_text::duration::{parse_duration, show_duration};
use kr_text::shell::operand;
use kr_text::size::{human_bytes, parse_bytes};

use crate::commands::prelude::*;
use crate::inputs::record_options::compression::Compression;
use crate::inputs::record_options::console::ConsoleProperties;
use crate::inputs::record_options::producer::{self, AcksArg, ProducerChoices};
use crate::process::signals;

declare!("perf", selects: Cluster, needs: []);

/// Limits of a run for which the user has named none. A fast cluster would otherwise fill a small disk.
const DEFAULT_LIMITS: LoadLimits =
    LoadLimits { records: None, bytes: Some(512 << 20), time: Some(Duration::from_secs(10)) };

const DEFAULT_SIZE: usize = 1_000;
const DEFAULT_REPLICAS_MAX: usize = 3;

/// Retention of the temporary topic, which frees the disks if this process is killed.
const RETENTION: Duration = Duration::from_secs(3_600);

const EXAMPLES: &str = "\
Examples:
  kr perf
  kr perf --rate 1000 --duration 1m -X linger.ms=0
  kr perf --only write --size 10kB -z zstd -n 100000 -o json
  kr perf -t orders --only write -n 1000 --key 'user-{{int 1 50}}' --value '{\"id\":{{counter}}}'";

/// Heading of the options for the content of records.
const RECORDS: &str = "Records";

/// Arguments of `kr perf`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, after_long_help = format!("{PLACEHOLDERS}\n\n{EXAMPLES}"))]
pub struct PerfArgs {
    /// Use this existing topic, which keeps the records [default: a temporary one]
    #[arg(short = 't', long, value_name = "TOPIC", required_if_eq("only", "read"), add = Names::TOPICS)]
    topic: Option<String>,
    /// Only write, or only read the records that --topic has
    #[arg(long, value_enum, value_name = "PHASE")]
    only: Option<Phase>,
    /// Stop after N records
    #[arg(short = 'n', long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
    /// Stop after this time [default without -n: 10s, or 512 MiB]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    duration: Option<Duration>,
    /// Write at this rate per second: 100 for records, 1MiB for bytes [default: as fast as possible]
    #[arg(long, value_name = "RATE", value_parser = parse_rate)]
    rate: Option<Rate>,
    /// Size of each value, which consists of random letters [default: 1000]
    #[arg(long, value_name = "BYTES", value_parser = parse_size, conflicts_with = "value", help_heading = RECORDS)]
    size: Option<usize>,
    /// Template of the values; --help lists its placeholders
    #[arg(long, value_name = "TEXT", help_heading = RECORDS)]
    value: Option<Template>,
    /// Template of the keys [default: no keys]
    #[arg(long, value_name = "TEXT", help_heading = RECORDS)]
    key: Option<Template>,
    /// Compression codec [default: none]
    #[arg(short = 'z', long, value_name = "CODEC", value_enum)]
    compression: Option<Compression>,
    /// Replicas that must acknowledge a record [default: all]
    #[arg(long, value_enum, value_name = "REPLICAS", allow_negative_numbers = true)]
    acks: Option<AcksArg>,
    /// Partitions of the temporary topic [default: one for each broker]
    #[arg(short = 'p', long, value_name = "N", conflicts_with = "topic", value_parser = clap::value_parser!(i32).range(1..))]
    partitions: Option<i32>,
    /// Replicas of the temporary topic [default: 3, or as many as there are brokers]
    #[arg(short = 'r', long, value_name = "N", conflicts_with = "topic", value_parser = clap::value_parser!(i16).range(1..))]
    replication_factor: Option<i16>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// `--only`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Phase {
    Write,
    Read,
}

fn parse_size(text: &str) -> Result<usize, String> {
    let size = usize::try_from(parse_bytes(text)?).ok().filter(|size| *size <= SIZE_MAX);
    size.ok_or_else(|| format!("the maximum is {}", human_bytes(SIZE_MAX as u64)))
}

impl PerfArgs {
    fn limits(&self) -> LoadLimits {
        if self.limit.is_none() && self.duration.is_none() {
            return DEFAULT_LIMITS;
        }
        LoadLimits { records: self.limit, bytes: None, time: self.duration }
    }

    fn generator(&self) -> Generator {
        match self.value.clone() {
            Some(value) => Generator::of_template(self.key.clone(), value),
            None => Generator::of_size(self.key.clone(), self.size.unwrap_or(DEFAULT_SIZE)),
        }
    }

    /// Describes the load for the confirmation.
    fn amount(&self) -> String {
        let LoadLimits { records, bytes, time } = self.limits();
        let mut text = match (records, bytes) {
            (Some(records), _) => counted(records, "record"),
            (None, Some(bytes)) => format!("up to {}", human_bytes(bytes)),
            (None, None) => "records".to_owned(),
        };
        if let Some(time) = time {
            text += &format!(" for at most {}", show_duration(time));
        }

        match self.rate {
            Some(Rate::Records(rate)) => format!("{text}, {rate} per second"),
            Some(Rate::Bytes(rate)) => format!("{text}, {} per second", human_bytes(rate as u64)),
            None => format!("{text}, as fast as the cluster takes them, which can slow down other clients"),
        }
    }

    fn producer_options(&self, context: &mut Context) -> Result<ProducerOptions, CliError> {
        let mut properties = ConsoleProperties::take_from(context, Role::Producer);
        let stored = self.topic.as_ref().map(|topic| context.config.topic_formats.of(topic));
        let typed = producer::partitioner(&mut properties)?;
        let choices = ProducerChoices {
            acks: self.acks,
            compression: self.compression,
            partitioner: typed.map(Into::into).or(stored.and_then(|format| format.partitioner)),
            ..ProducerChoices::default()
        };
        let options = producer::options(choices, &mut properties, context.global.timeout)?;
        properties.finish(context)?;

        if options.acks == Acks::None && self.only.is_none() {
            return Err(CliError::usage(
                "cannot read the records back: with acks=0, the broker does not return their offsets",
            )
            .hint("add --only write"));
        }
        Ok(options)
    }

    fn temporary_topic(&self, client: &Client) -> NewTopic {
        let brokers = client.view().brokers().count().max(1);
        NewTopic {
            name: format!("kr-perf-{:08x}", rand::random::<u32>()),
            partitions: self.partitions.or(i32::try_from(brokers).ok()),
            replication_factor: self
                .replication_factor
                .or(i16::try_from(brokers.min(DEFAULT_REPLICAS_MAX)).ok()),
            assignments: Vec::new(),
            configs: BTreeMap::from([("retention.ms".to_owned(), RETENTION.as_millis().to_string())]),
        }
    }
}

/// Topic of a run that writes.
struct TargetTopic {
    name: String,
    /// Its specification, if it exists only for the run.
    temporary: Option<NewTopic>,
}

/// Runs `kr perf`: measures after review and confirmation. After a failure or an interrupt, it still shows the figures so
/// far and deletes its temporary topic.
pub async fn run(args: &PerfArgs, context: &mut Context) -> Result<Exit, CliError> {
    signals::interrupt_on_hang_up();
    if let (Some(Phase::Read), Some(topic)) = (args.only, &args.topic) {
        return read_only(args, topic, context).await;
    }

    let options = args.producer_options(context)?;
    let (client, topic, reviewed) = tokio::select! {
        prepared = prepare(args, context) => prepared?,
        () = signals::interrupted() => return Ok(Exit::INTERRUPTED),
    };

    let is_interrupted = Flag::new(false);
    let mut report = Report::default();
    reviewed
        .write_records(context, &mut report, async |context, report| {
            let measurement = RefCell::new(Measurement::default());
            let must_delete_topic = Flag::new(topic.temporary.is_some());
            let running = async {
                if let Some(new) = &topic.temporary {
                    create(&client, new, &must_delete_topic).await?;
                }
                phases::write_and_read(&client, &topic.name, args, options, &measurement).await
            };
            let outcome = phases::with_progress(running, &measurement, context).await;
            is_interrupted.set(outcome.is_none());

            report.items = report::rows(&topic.name, &measurement.borrow(), args.rate, context);
            if let Some(Err(error)) = &outcome {
                report.failures.push(Failure::of_command(error));
            }
            if must_delete_topic.get() {
                report.failures.extend(delete(&client, &topic.name, is_interrupted.get()).await.err());
            }
            Ok(())
        })
        .await?;

    let exit = context.show(&report)?;
    Ok(if is_interrupted.get() { Exit::INTERRUPTED } else { exit })
}

async fn read_only(args: &PerfArgs, topic: &str, context: &mut Context) -> Result<Exit, CliError> {
    let describes_records = args.size.is_some() || args.value.is_some() || args.key.is_some();
    let describes_producer = args.rate.is_some() || args.compression.is_some() || args.acks.is_some();
    if describes_records || describes_producer || args.change.dry_run {
        return Err(CliError::usage("--only read writes nothing")
            .hint("leave out --size, --value, --key, --rate, --compression, --acks and --dry-run"));
    }

    let client = context.client().await?;
    let measurement = RefCell::new(Measurement::default());
    let reading = phases::read_existing(&client, topic, args.limits(), &measurement);
    let outcome = phases::with_progress(reading, &measurement, context).await.transpose()?;

    let rows = report::rows(topic, &measurement.borrow(), None, context);
    let exit = context.show(&Report::of(rows))?;
    Ok(if outcome.is_none() { Exit::INTERRUPTED } else { exit })
}

/// Chooses the topic, and reviews the changes.
async fn prepare(
    args: &PerfArgs,
    context: &mut Context,
) -> Result<(Client, TargetTopic, ChangeRun), CliError> {
    let client = context.client_to_change().await?;
    let (topic, readers, knows_all_groups) = match &args.topic {
        Some(name) => {
            // Called only to fail early if the topic cannot be used.
            phases::partitions_of(&client, name).await?;
            let (readers, knows_all_groups) = known_readers(&client, &[name]).await;
            (TargetTopic { name: name.clone(), temporary: None }, readers, knows_all_groups)
        }
        None => {
            let new = args.temporary_topic(&client);
            (TargetTopic { name: new.name.clone(), temporary: Some(new) }, Vec::new(), true)
        }
    };

    let mut intent = Intent { targets: Some(vec![topic.name.clone()]), ..Intent::default() };
    if let Some(new) = &topic.temporary {
        let partitions = counted(new.partitions.unwrap_or(1), "partition");
        let replicas = counted(new.replication_factor.unwrap_or(1), "replica");
        intent.action =
            Some(format!("measure the cluster with a temporary topic of {partitions} with {replicas}"));
        intent.changes.push(Change::CreateTopics(vec![new.clone()]));
    }
    intent.changes.push(Change::GenerateRecords(GeneratedLoad {
        topic: topic.name.clone(),
        amount: args.amount(),
        is_temporary: topic.temporary.is_some(),
        groups: readers.into_iter().map(|reader| reader.group.id).collect(),
        knows_all_groups,
        replaces_values: args.key.is_some()
            && args.topic.is_some()
            && is_compacted(&client, &topic.name).await,
    }));

    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    Ok((client, topic, reviewed))
}

/// Returns true unless the topic is known not to be compacted.
async fn is_compacted(client: &Client, topic: &str) -> bool {
    let configs = client.describe_configs(&ConfigTarget::Topic(topic.to_owned())).await.unwrap_or_default();
    let policy = configs.into_iter().find(|config| config.name == "cleanup.policy");
    policy.and_then(|config| config.value).is_none_or(|policy| policy.contains("compact"))
}

/// Creates the temporary topic. If the cluster refuses that, there is nothing to delete.
async fn create(client: &Client, topic: &NewTopic, must_delete: &Flag<bool>) -> Result<(), CliError> {
    if let Err(error) = temporary::create(client, topic).await {
        must_delete.set(error.may_have_been_done());
        return Err(CliError::from(error).hint("to use an existing topic instead, name it with --topic"));
    }
    Ok(temporary::wait_for(client, &topic.name).await?)
}

/// Deletes the temporary topic. After an interrupt, that has only a short time.
async fn delete(client: &Client, name: &str, is_interrupted: bool) -> Result<(), Failure> {
    let deleting = temporary::delete(client, name);
    let deleted = if is_interrupted { signals::leave(deleting).await } else { Some(deleting.await) };

    let reason = match deleted {
        Some(Ok(())) => return Ok(()),
        Some(Err(error)) if is_unknown(&error) => return Ok(()),
        Some(Err(error)) => with_causes(&error),
        None => "the cluster did not answer in time".to_owned(),
    };
    let message = format!("the temporary topic may remain: {reason}");
    Err(Failure::new("TOPIC_REMAINS", name, message)
        .hint(format!("remove it with `kr topic delete {}`", operand(name))))
}
