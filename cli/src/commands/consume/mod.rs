//! `kr consume` reads to the log end offsets at its start, or continues with `-F`. `kr tail` prints the last 10 records
//! and follows.
//!
//! | step | files |
//! |---|---|
//! | parse the options once | [`args`], [`console`] for those of other tools, [`request`], [`reader`], [`layout`] |
//! | select the records | [`plain`] with [`partitions`] and [`latest`], [`group`] with [`ignored_start`], or [`share`] |
//! | print them | [`run`], [`decoding`], [`rows`], and [`notices`] for what is left out |

mod args;
mod console;
mod decoding;
mod group;
mod ignored_start;
mod latest;
mod layout;
mod notices;
mod partitions;
mod plain;
mod reader;
mod request;
mod rows;
mod run;
pub mod share;

use std::sync::Arc;

use jiff::Timestamp;
use kr_client::ErrorClass;
use kr_records::output::{RecordLayout, RecordOutput, RecordSelection, WantedKey};
use kr_records::rate::RateLimiter;

pub use self::args::ConsumeArgs;
pub(crate) use self::layout::split_positions;
use self::partitions::SizedTopic;
use self::reader::{Reader, Verb};
use self::request::{ConsumeRequest, TopicNames};
use self::run::{EndReason, Run};
use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;

declare!("consume" | "tail" | "topic consume", selects: Cluster, needs: [Records]);

/// Runs `kr tail`. With a count it starts with that many records, like `tail -n`.
pub async fn tail(args: ConsumeArgs, context: &mut Context) -> Result<Exit, CliError> {
    read(&ConsumeRequest::parse(args, Verb::Tail, Timestamp::now(), context)?, context).await
}

/// Runs `kr consume`.
pub async fn run(args: ConsumeArgs, context: &mut Context) -> Result<Exit, CliError> {
    read(&ConsumeRequest::parse(args, Verb::Consume, Timestamp::now(), context)?, context).await
}

/// Prints the records, and then a summary.
async fn read(request: &ConsumeRequest, context: &mut Context) -> Result<Exit, CliError> {
    let topics = find_topics(&request.topics, context).await?;
    let mut run = start(request, &topics, context).await?;
    let client = context.client_for(request.reader.operations()).await?;
    let topics = readable_topics(&client, &topics, &mut run, context).await?;

    let names = topics.iter().map(|(name, _)| Arc::clone(name)).collect();
    let end = match &request.reader {
        Reader::Plain(reader) => plain::read(&client, reader, &topics, request, &mut run, context).await?,
        Reader::Group(reader) => group::read(&client, reader, names, request, &mut run, context).await?,
        Reader::Share(reader) => share::read(&client, reader, names, request, &mut run, context).await?,
    };

    run.finish(end, context)?;
    decoding::summarize(request, &run.output, context);
    if context.io.stdout_is_terminal || context.io.stdin_is_terminal || end == EndReason::Held {
        context.status(format!("{}: {}", counted(run.output.count(), "record"), end.why()));
    }
    if let Reader::Group(reader) = &request.reader {
        group::summarize(reader, &run.output, context);
    }
    Ok(if end == EndReason::Interrupted { Exit::INTERRUPTED } else { run.exit() })
}

/// Creates the run, with the schemas that it needs from its start.
async fn start(
    request: &ConsumeRequest,
    topics: &[Arc<str>],
    context: &mut Context,
) -> Result<Run, CliError> {
    let is_internal = decoding::is_internal(request, topics);
    let layout = if is_internal {
        internal_layout(request)?
    } else {
        request.layout.record_layout(request.decoding, context.io.stdout_is_terminal)?
    };
    let search = request.reader.search();
    let key = request.key().map(str::to_owned).zip(request.stored_key(topics, context)?);
    let selection = RecordSelection {
        key: key.map(|(text, stored)| WantedKey::new(text, stored)),
        filter: search.and_then(|search| search.filter.clone()),
        limit: request.limit,
        partition_limit: if let Reader::Plain(reader) = &request.reader {
            reader.partition_limit
        } else {
            None
        },
    };

    let limiter = search.and_then(|search| search.rate).map(RateLimiter::new);
    let mut output = RecordOutput::new(layout, selection, limiter);
    if !is_internal {
        decoding::prepare(request, topics, &mut output, context).await?;
    }
    Ok(Run::new(output, request))
}

fn internal_layout(request: &ConsumeRequest) -> Result<RecordLayout, CliError> {
    request.layout.internal_layout().filter(|_| !request.schemas.format().describes_data()).ok_or_else(|| {
        CliError::usage("--decode prints whole records of Kafka's internal topics")
            .hint("leave out -f, --truncate, --no-value, --headers-only and schemas; -J prints JSON")
    })
}

/// Returns the topics with these names, or those that match the patterns.
async fn find_topics(topics: &TopicNames, context: &mut Context) -> Result<Vec<Arc<str>>, CliError> {
    let selection = match topics {
        TopicNames::Exact(names) => return Ok(names.iter().map(|name| Arc::from(name.as_str())).collect()),
        TopicNames::Patterns(patterns, meaning) => TopicSelection::of(patterns.clone(), *meaning),
    };

    let found = selection.find(context, false).await?;
    if found.is_empty() {
        return Err(CliError::failed("no matching topics").hint(
            "a regular expression must match the whole name, such as `orders-.*`; see `kr topic list`",
        ));
    }
    Ok(found.into_iter().map(|(name, _)| Arc::from(name)).collect())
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
