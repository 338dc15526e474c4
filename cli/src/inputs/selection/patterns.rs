//! `--prefix` and `--regex`, which turn the topic names of a command into patterns, and the option `--topic`.
//!
//! Commands whose operands are topics use these through [`super::topics::TopicSelection`].

use std::collections::BTreeSet;

use clap::Args;
use kr_client::cluster_view::Topic;
use kr_ops::group::topics::{self, TopicChoice};
use kr_ops::topic::pattern::NamePattern;

use crate::context::Context;
use crate::declaration::{Dash, Names};
use crate::error::CliError;

/// Meaning of the topic names on a command line.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct PatternArgs {
    /// Treat topic names as regular expressions that match whole names
    #[arg(long, conflicts_with = "prefix")]
    pub regex: bool,
    /// Treat topic names as prefixes
    #[arg(long)]
    pub prefix: bool,
}

impl PatternArgs {
    /// Returns true if names are patterns.
    pub fn is_set(self) -> bool {
        self.regex || self.prefix
    }

    /// Returns the option that was given, if [`Self::is_set`].
    pub fn option(self) -> &'static str {
        if self.regex { "--regex" } else { "--prefix" }
    }

    /// Parses names as literal ones or as patterns.
    pub fn parse(self, names: &[String]) -> Result<Vec<NamePattern>, CliError> {
        names.iter().map(|name| NamePattern::read(name, self.regex, self.prefix)).collect()
    }

    /// Returns the values of an option such as `--topic`, which may have commas between them unless they are regular expressions.
    pub fn split(self, values: &[String]) -> Result<Vec<String>, CliError> {
        if self.is_set() && values.is_empty() {
            return Err(CliError::usage(format!("{} needs --topic", self.option())));
        }
        if self.regex {
            return Ok(values.to_vec());
        }
        Ok(values.iter().flat_map(|value| value.split(',')).map(str::to_owned).collect())
    }

    /// Returns literal names as they are, and for patterns the names of the matching topics.
    ///
    /// Fails if no topic matches, so the list is empty only if there are no values.
    pub async fn names(self, values: &[String], context: &mut Context) -> Result<Vec<String>, CliError> {
        let names = self.split(values)?;
        if !self.is_set() {
            return Ok(names);
        }

        let with_internal = false;
        let topics = self.matching_topics(&names, with_internal, context).await?;
        if topics.is_empty() {
            return Err(no_match(&names));
        }
        Ok(topics.into_iter().map(|topic| topic.name).collect())
    }

    /// Like [`Self::names`], for topics to leave out. Each pattern must match, because a typo would move what should stay.
    pub(super) async fn excluded_names(
        self,
        values: &[String],
        context: &mut Context,
    ) -> Result<Vec<String>, CliError> {
        let mut excluded = Vec::new();
        for name in self.split(values)? {
            let pattern = std::slice::from_ref(&name);
            let with_internal = true;
            let topics = self.matching_topics(pattern, with_internal, context).await?;
            if topics.is_empty() {
                return Err(no_match(pattern));
            }
            excluded.extend(topics.into_iter().map(|topic| topic.name));
        }
        Ok(excluded)
    }

    /// Like [`Self::names`], for values that may name partitions: `orders:0,2-5`. A pattern selects whole topics.
    pub async fn choices(
        self,
        values: &[String],
        context: &mut Context,
    ) -> Result<Vec<TopicChoice>, CliError> {
        if self.is_set() {
            let names = self.names(values, context).await?;
            return Ok(names.into_iter().map(|topic| TopicChoice { topic, partitions: None }).collect());
        }

        parse_choices(values)
    }

    /// Like [`Self::choices`], for a filter of offsets in these topics. A pattern selects only among them.
    pub fn choices_among<'a>(
        self,
        values: &[String],
        topics: impl IntoIterator<Item = &'a str>,
    ) -> Result<Vec<TopicChoice>, CliError> {
        if !self.is_set() {
            return parse_choices(values);
        }

        let names = self.split(values)?;
        let patterns = self.parse(&names)?;
        let matching: BTreeSet<&str> = topics
            .into_iter()
            .filter(|topic| patterns.iter().any(|pattern| pattern.matches(topic)))
            .collect();
        if matching.is_empty() {
            return Err(no_match(&names));
        }
        Ok(matching
            .into_iter()
            .map(|topic| TopicChoice { topic: topic.to_owned(), partitions: None })
            .collect())
    }

    /// Returns the topics that match. Notes each pattern without a match, unless none has one.
    pub(super) async fn matching_topics(
        self,
        names: &[String],
        with_internal: bool,
        context: &mut Context,
    ) -> Result<Vec<Topic>, CliError> {
        let patterns = self.parse(names)?;
        let scopes: Vec<_> = patterns.iter().map(NamePattern::scope).collect();
        let mut topics = context.client().await?.list_topics_for(&scopes).await?;
        topics.retain(|topic| with_internal || !topic.is_internal);
        topics.retain(|topic| patterns.iter().any(|pattern| pattern.matches(&topic.name)));

        for (name, pattern) in names.iter().zip(&patterns) {
            if !topics.is_empty() && !topics.iter().any(|topic| pattern.matches(&topic.name)) {
                context.note(format!("no topic matches \"{name}\""));
            }
        }
        Ok(topics)
    }
}

fn parse_choices(values: &[String]) -> Result<Vec<TopicChoice>, CliError> {
    let parse = |value: &String| {
        topics::parse(value).map_err(|reason| CliError::usage(format!("--topic {value}: {reason}")))
    };
    values.iter().map(parse).collect()
}

/// Returns the error for names or patterns that select nothing.
fn no_match(names: &[String]) -> CliError {
    CliError::failed(format!("no topic matches \"{}\"", names.join("\" or \"")))
        .hint("* is not a wildcard, and --regex must match the whole name; see `kr topic list`")
}

/// `--topic`, for a command whose operands are something else.
#[derive(Clone, Debug, Default, Args)]
pub struct TopicFilter {
    /// Only these topics; `-` reads them from standard input; may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    pub topics: Vec<String>,
    #[command(flatten)]
    pub patterns: PatternArgs,
}

impl TopicFilter {
    /// Returns the names of the selected topics; see [`PatternArgs::names`].
    pub async fn names(&self, context: &mut Context) -> Result<Vec<String>, CliError> {
        self.patterns.names(&self.topics, context).await
    }

    /// Returns the names as patterns, for topics that need not exist.
    pub fn parse(&self) -> Result<Vec<NamePattern>, CliError> {
        self.patterns.parse(&self.patterns.split(&self.topics)?)
    }

    /// Fails if a name or pattern matches none of these topics, because an empty result would hide the typo.
    pub fn require_match(&self, topics: &BTreeSet<&str>) -> Result<(), CliError> {
        let is_matched = |pattern: &NamePattern| match pattern {
            NamePattern::Literal(name) => topics.contains(name.as_str()),
            _ => topics.iter().any(|topic| pattern.matches(topic)),
        };
        let mut named = self.patterns.split(&self.topics)?.into_iter().zip(self.parse()?);
        named.find(|(_, pattern)| !is_matched(pattern)).map_or(Ok(()), |(name, _)| Err(no_match(&[name])))
    }

    /// Returns true if no topic was given.
    pub fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }
}

/// `--topic` with partitions, for the commands that take the offsets of one group.
#[derive(Clone, Debug, Default, Args)]
pub struct PartitionFilter {
    /// Topic, or some of its partitions (orders:0,2-5); `-` reads them from standard input; may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]")]
    #[arg(add = Names::TOPICS, add = Dash::PipedNames)]
    pub topics: Vec<String>,
    #[command(flatten)]
    pub patterns: PatternArgs,
}

impl PartitionFilter {
    /// Returns the selected topics and partitions; see [`PatternArgs::choices`].
    pub async fn choices(&self, context: &mut Context) -> Result<Vec<TopicChoice>, CliError> {
        self.patterns.choices(&self.topics, context).await
    }
}
