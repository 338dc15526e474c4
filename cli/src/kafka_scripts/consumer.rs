//! `kafka-console-consumer`. It joins a group only if the call names one, and then commits what it has printed.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadEvent;
use kr_client::safety::Operation;
use kr_client::{Consumer, ConsumerOptions, GroupConsumer, GroupEvent, GroupOptions, ReadPlan, StartAt};
use kr_ops::error::Kind;
use kr_records::console::Formatter;
use kr_records::schemas::DecodedRecord;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};
use tokio::time::Instant;

use super::call::{CLIENT_PROPERTY, Call, ScriptError};
use super::options::{OptionProperties, ScriptOptions};
use super::topics::{create_if_missing, matching};
use crate::config::ValueSource;
use crate::error::CliError;
use crate::process::signals;

pub(super) const OPTIONS: &str = "bootstrap-server= zookeeper= command-config= consumer.config= command-property= consumer-property= \
    topic= include= whitelist= group= partition= offset= from-beginning max-messages= timeout-ms= isolation-level= \
    formatter= property= formatter-property= key-deserializer= value-deserializer=";

const PROPERTY: &str = "property formatter-property";

/// Progress of a call.
struct Reading {
    formatter: Formatter,
    count: u64,
    limit: Option<u64>,
    /// Time without a record after which the call ends. As in Kafka, that is a success.
    idle_timeout: Option<Duration>,
    last_record: Instant,
    /// Offsets after the printed records that are not committed yet.
    positions: BTreeMap<TopicPartition, Offset>,
}

/// Client properties that decide what a call reads and commits.
struct ConsumerProperties {
    group: Option<String>,
    isolation: IsolationLevel,
    /// Start without `--offset` and `--from-beginning`.
    /// `None` if `auto.offset.reset` is neither `earliest` nor `latest`.
    default_start: Option<StartAt>,
    commits: bool,
}

/// Runs `kafka-console-consumer`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let formatter = formatter(options, call.context.io.stdout_is_terminal)?;
    let limit = options.number("max-messages")?.and_then(|count| count.try_into().ok());
    let idle_timeout =
        options.number("timeout-ms")?.and_then(|millis| millis.try_into().ok()).map(Duration::from_millis);
    let pattern = options.value("include whitelist")?;
    let topic = if pattern.is_none() { Some(options.required("topic")?) } else { None };
    let partition = options.number("partition")?;
    let start = start(options, partition.is_some())?;

    let properties = connect_and_read_properties(call).await?;

    let topics = match topic {
        Some(topic) => {
            create_if_missing(call, &topic).await?;
            vec![topic]
        }
        None => {
            let has_internal = false;
            matching(call, pattern.as_deref(), has_internal).await?
        }
    };
    if topics.is_empty() {
        return Err(CliError::failed("no topic matches --include").into());
    }

    let start = match (start.or(properties.default_start), &properties.group) {
        (Some(start), _) => start,
        (None, Some(group)) if has_all_offsets(call, group, &topics).await? => StartAt::Latest,
        (None, _) => return Err(call.options.missing("earliest or latest for auto.offset.reset").into()),
    };

    let consumer = ConsumerOptions { isolation: properties.isolation, ..ConsumerOptions::default() };
    let mut reading = Reading {
        formatter,
        count: 0,
        limit,
        idle_timeout,
        last_record: Instant::now(),
        positions: BTreeMap::new(),
    };
    let outcome = match (properties.group, partition) {
        (Some(_), Some(_)) => {
            return Err(CliError::usage("a group and --partition exclude each other").into());
        }
        (Some(group), None) => {
            let options = GroupOptions::new(group, topics.into_iter().map(Arc::from).collect());
            let options = GroupOptions { start, to_the_end: false, consumer, ..options };
            reading.in_group(call, options, properties.commits).await
        }
        (None, _) => {
            let consumer = assigned_consumer(call, &topics, partition, start, consumer).await?;
            reading.without_group(call, consumer).await
        }
    };
    call.context.io.print_stderr(&format!("Processed a total of {} messages", reading.count));
    outcome
}

/// Connects, and returns the properties of the consumer.
///
/// An option comes first, then a client property on the command line, then the configuration. The first two must be
/// taken before the call connects, and the configuration is loaded only then.
async fn connect_and_read_properties(call: &mut Call) -> Result<ConsumerProperties, ScriptError> {
    let options = &mut call.options;
    let from_options = [
        ("group.id", options.value("group")?),
        ("isolation.level", options.value("isolation-level")?),
        ("auto.offset.reset", None),
        ("enable.auto.commit", None),
    ];
    let from_command_line =
        from_options.map(|(key, value)| (key, value.or(options.property(CLIENT_PROPERTY, key))));

    call.select_cluster()?;
    let [group, isolation, offset_reset, auto_commit] = from_command_line.map(|(key, value)| {
        // A context must not make the consumer join the group of an application.
        let mut configured = call
            .context
            .config
            .take_properties(|name, source| name == key && !matches!(source, ValueSource::Context { .. }));
        value.or(configured.pop().map(|(_, sourced)| sourced.value.trim().to_owned()))
    });
    call.wait_for_broker(call.connect_timeout()).await?;

    let isolation = match isolation.as_deref() {
        None | Some("read_uncommitted") => IsolationLevel::ReadUncommitted,
        Some("read_committed") => IsolationLevel::ReadCommitted,
        Some(_) => {
            let expected = "read_committed or read_uncommitted as the isolation level";
            return Err(call.options.missing(expected).into());
        }
    };
    let default_start = match offset_reset.map(|value| value.trim().to_lowercase()).as_deref() {
        Some("earliest") => Some(StartAt::Earliest),
        None | Some("latest") => Some(StartAt::Latest),
        Some(_) => None,
    };
    let commits = match auto_commit.map(|value| value.trim().to_lowercase()).as_deref() {
        None | Some("true") => true,
        Some("false") => false,
        Some(_) => return Err(call.options.missing("true or false for enable.auto.commit").into()),
    };
    Ok(ConsumerProperties { group, isolation, default_start, commits })
}

/// Returns true if the group has a committed offset in each partition, so that it needs no `auto.offset.reset`.
async fn has_all_offsets(call: &mut Call, group: &str, topics: &[String]) -> Result<bool, CliError> {
    let client = call.context.client().await?;
    let committed = client.committed_offsets(group).await?;
    for (name, described) in client.describe_topics(&super::call::words(topics)).await? {
        if committed.keys().filter(|partition| *partition.topic == *name).count()
            < described?.partitions.len()
        {
            return Ok(false);
        }
    }
    Ok(true)
}

fn formatter(options: &mut ScriptOptions, is_for_terminal: bool) -> Result<Formatter, CliError> {
    if let Some(class) = options.value("formatter")?
        && !class.ends_with(".DefaultMessageFormatter")
    {
        return Err(options.unsupported(&class));
    }
    options.rename_to_property("key-deserializer", "property", "key.deserializer");
    options.rename_to_property("value-deserializer", "property", "value.deserializer");

    let formatter = Formatter::take(&mut OptionProperties { options, names: PROPERTY }, is_for_terminal);
    let formatter = formatter.map_err(|unknown| options.unsupported(&unknown.0))?;
    options.finish_properties(PROPERTY)?;
    Ok(formatter)
}

fn start(options: &mut ScriptOptions, has_partition: bool) -> Result<Option<StartAt>, CliError> {
    match options.value("offset")?.map(|text| text.to_lowercase()).as_deref() {
        None => Ok(options.flag("from-beginning").then_some(StartAt::Earliest)),
        Some(_) if !has_partition => Err(options.missing("--partition with --offset")),
        Some("earliest") => Ok(Some(StartAt::Earliest)),
        Some("latest") => Ok(Some(StartAt::Latest)),
        Some(text) => match text.parse() {
            Ok(offset @ 0..) => Ok(Some(StartAt::Offset(Offset(offset)))),
            _ => Err(options.missing("earliest, latest or an offset after --offset")),
        },
    }
}

fn plan(topic: &Arc<str>, index: usize, start: StartAt) -> ReadPlan {
    let topic_partition = TopicPartition::new(Arc::clone(topic), PartitionId(index as i32));
    ReadPlan { topic_partition, start, to_the_end: false, stop: None }
}

async fn assigned_consumer(
    call: &mut Call,
    topics: &[String],
    partition: Option<i64>,
    start: StartAt,
    options: ConsumerOptions,
) -> Result<Consumer, CliError> {
    let client = call.context.client().await?;
    let mut consumer = Consumer::new(&client, options);
    for (name, described) in client.describe_topics(&super::call::words(topics)).await? {
        let name = Arc::<str>::from(name);
        let count = described?.partitions.len();
        let chosen = (0..count).filter(|index| partition.is_none_or(|wanted| wanted == *index as i64));
        let plans: Vec<ReadPlan> = chosen.map(|index| plan(&name, index, start)).collect();
        match partition {
            Some(index) if plans.is_empty() => {
                return Err(CliError::failed(format!("topic \"{name}\" has no partition {index}")));
            }
            Some(_) => {}
            None => consumer.watch_partitions(name, count),
        }
        consumer.add(plans);
    }
    Ok(consumer)
}

async fn until_interrupted(work: impl Future<Output = Result<(), ScriptError>>) -> Result<(), ScriptError> {
    tokio::select! {
        outcome = work => outcome,
        () = signals::interrupted() => Err(CliError::new(Kind::Interrupted, "interrupted").into()),
    }
}

impl Reading {
    /// Waits for the next event. Returns `None` after the last record, or after the timeout.
    async fn next<T>(
        &self,
        event: impl Future<Output = Result<Option<T>, kr_client::Error>>,
    ) -> Result<Option<T>, CliError> {
        Ok(match self.idle_timeout.and_then(|idle_timeout| self.last_record.checked_add(idle_timeout)) {
            _ if self.limit == Some(self.count) => None,
            Some(deadline) => tokio::time::timeout_at(deadline, event).await.unwrap_or(Ok(None))?,
            None => event.await?,
        })
    }

    async fn without_group(&mut self, call: &mut Call, mut consumer: Consumer) -> Result<(), ScriptError> {
        until_interrupted(async {
            while let Some(event) = self.next(consumer.next_event()).await? {
                if let ReadEvent::Grown { topic, before, count } = &event {
                    consumer.add(
                        (*before..*count)
                            .map(|index| plan(topic, index, StartAt::Earliest))
                            .collect::<Vec<_>>(),
                    );
                }
                self.print(call, event)?;
            }
            Ok(())
        })
        .await
    }

    /// Joins the group, prints records until the call ends, and leaves. With `commits`, commits the positions after
    /// each event and before it leaves.
    async fn in_group(
        &mut self,
        call: &mut Call,
        options: GroupOptions,
        commits: bool,
    ) -> Result<(), ScriptError> {
        let operations =
            [Operation::GROUP_JOIN, Operation::GROUP_MEMBER_REMOVE, Operation::GROUP_OFFSETS_SET];
        signals::expect_cleanup();
        let mut member = GroupConsumer::new(&call.context.client_for(&operations).await?, options);
        let outcome = until_interrupted(async {
            while let Some(event) = self.next(member.next()).await? {
                match event {
                    GroupEvent::Assigned(_) => self.positions.clear(),
                    GroupEvent::Read(event) => self.print(call, event)?,
                    GroupEvent::Delayed(error) => call.context.warning(format!("{error}; retrying")),
                    GroupEvent::Revoking | GroupEvent::Idle => {}
                }
                // A commit that fails is repeated after the next event.
                if !commits || member.commit(&self.positions).await.is_ok() {
                    self.positions.clear();
                }
            }
            Ok(())
        })
        .await;

        let leaving = async {
            let committed = if commits { member.commit(&self.positions).await } else { Ok(()) };
            committed.and(member.leave().await)
        };
        if outcome.is_err() {
            // After an error or an interrupt, leaving gets only a short time, and its result is ignored.
            signals::leave(leaving).await;
            return outcome;
        }
        Ok(leaving.await.map_err(CliError::from)?)
    }

    fn print(&mut self, call: &mut Call, event: ReadEvent) -> Result<(), CliError> {
        let chunk = match event {
            ReadEvent::Records(chunk) => chunk,
            ReadEvent::Lost { error, .. } => return Err(error.into()),
            ReadEvent::Delayed { topic_partition, reason } => {
                call.context.warning(format!("{topic_partition}: {reason}; retrying"));
                return Ok(());
            }
            _ => return Ok(()),
        };

        let io = &mut call.context.io;
        let mut next = chunk.next;
        for record in chunk.to_records()? {
            if self.limit == Some(self.count) {
                next = record.offset;
                break;
            }
            let line = self.formatter.line(&record.borrow(), &DecodedRecord::default());
            io.print(line.map_err(|error| CliError::failed(error.to_string()))?)?;
            self.count += 1;
        }

        io.flush()?;
        self.last_record = Instant::now();
        self.positions.insert(chunk.topic_partition, next);
        Ok(())
    }
}
