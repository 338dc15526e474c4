//! Turns the arguments of `kr consume` into modes, in which options that exclude each other cannot be combined.

use std::sync::Arc;

use jiff::Timestamp;
use kr_client::ConsumerOptions;

use super::ConsumeArgs;
use super::console::{self, ConsoleSettings};
use super::layout::{self, Decoding, Layout};
use super::reader::{Reader, ReaderOptions, Search, Verb};
use crate::commands::prelude::*;
use crate::inputs::record_options::number;
use crate::inputs::record_options::schemas::RecordSchemaArgs;
use crate::inputs::selection::patterns::PatternArgs;

/// Job of one run.
#[derive(Debug)]
pub struct ConsumeRequest {
    pub topics: TopicNames,
    pub reader: Reader,
    /// True if the run continues after the end.
    pub follows: bool,
    /// Maximum number of records.
    pub limit: Option<u64>,
    pub rack: Option<String>,
    pub layout: Layout,
    pub decoding: Decoding,
    pub schemas: RecordSchemaArgs,
    /// Start time of the command.
    pub launch: Timestamp,
}

/// Topics to read.
#[derive(Debug)]
pub enum TopicNames {
    Exact(Vec<String>),
    Patterns(Vec<String>, PatternArgs),
}

impl ConsumeRequest {
    /// Parses the arguments and the properties. Returns a usage error for options that exclude each other.
    pub fn parse(
        mut args: ConsumeArgs,
        verb: Verb,
        launch: Timestamp,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let patterns = console::take_patterns(&mut args);
        let (position, output) = layout::split_positions(&args)?;
        let settings = ConsoleSettings::take(&args, context)?;
        let follows = if verb == Verb::Tail { !args.habits.stops_at_end } else { args.follow };

        let options = ReaderOptions { args: &args, settings: &settings, position, verb, follows, launch };
        let reader = options.reader(context)?;
        let decoding = match (args.raw, args.decode || settings.has_internal_formatter) {
            (true, _) => Decoding::Raw,
            (false, true) => Decoding::Requested,
            (false, false) => Decoding::Automatic,
        };

        Ok(Self {
            layout: Layout::parse(&args, output, settings, context)?,
            topics: topic_names(&args, patterns)?,
            reader,
            follows,
            limit: args.count,
            rack: args.rack,
            decoding,
            schemas: args.schemas,
            launch,
        })
    }

    /// Returns the value of `--key`.
    pub fn key(&self) -> Option<&str> {
        self.reader.search()?.key.as_deref()
    }

    /// Returns the bytes of `--key` in some topics, if the key has no schema. Its type counts if they all agree on it.
    pub fn stored_key(&self, topics: &[Arc<str>], context: &Context) -> Result<Option<Vec<u8>>, CliError> {
        let Some(key) = self.key() else { return Ok(None) };
        let types = topics.iter().map(|topic| self.schemas.format_of(topic, context).fields.key.number);
        let key_type = types.reduce(|one, other| one.filter(|_| one == other)).flatten();
        number::stored_key(key, key_type).map(Some)
    }

    pub fn consumer_options(&self, search: &Search) -> ConsumerOptions {
        ConsumerOptions {
            isolation: search.isolation,
            finds_aborted: matches!(self.layout, Layout::Fields(..)),
            rack: self.rack.clone(),
            ..ConsumerOptions::default()
        }
    }
}

fn topic_names(args: &ConsumeArgs, patterns: Vec<String>) -> Result<TopicNames, CliError> {
    let meaning = PatternArgs { regex: args.patterns.regex || !patterns.is_empty(), ..args.patterns };
    let names: Vec<String> = args.names.iter().chain(&args.topics).cloned().chain(patterns).collect();
    if names.is_empty() {
        let error = CliError::usage("name a topic: `kr consume TOPIC`");
        return Err(match args.format {
            Some(_) => error.hint("-f takes a format; to follow a topic, use -F"),
            None => error,
        });
    }
    Ok(if meaning.is_set() { TopicNames::Patterns(names, meaning) } else { TopicNames::Exact(names) })
}
