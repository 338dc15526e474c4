//! Selection of topics: literal names, or patterns if requested by an option.
//!
//! A name is never interpreted as a pattern by default, because `.` is common in topic names and matches any character
//! in a regular expression. Regular expressions must match the whole name.

use std::collections::BTreeSet;

use clap::Args;
use kr_client::cluster_view::Topic;
use kr_client::{Error, ErrorCode, ResourceName};
use kr_kafka::topic_name::{REMOTE_LOG_METADATA, system_owner};
use kr_ops::error::Kind;
use kr_ops::report::{Failure, successes};
use kr_ops::topic::lookup::confirm_absence;
use kr_ops::topic::pattern::NamePattern;
use kr_text::list::{comma_separated, first_few};
use kr_wire::ids::{TopicId, parse_uuid_text};

use super::names::TopicNames;
use super::patterns::PatternArgs;
use crate::context::Context;
use crate::error::CliError;

/// Maximum number of matching names that are printed.
const PRINTED_NAMES_MAX: usize = 20;

/// Topics by name, by pattern or by id.
#[derive(Clone, Debug, Default, Args)]
pub struct TopicSelection {
    #[command(flatten)]
    names: TopicNames,
    #[command(flatten)]
    patterns: PatternArgs,
    /// True if the command deletes the topics or their records.
    #[arg(skip)]
    is_for_deletion: bool,
}

/// Selected topics, or the reasons why they were not found.
pub type Selected = Vec<(String, Result<Topic, Error>)>;

impl TopicSelection {
    /// Selects topics by names that the command has already parsed.
    pub fn of(names: Vec<String>, patterns: PatternArgs) -> Self {
        Self { names: TopicNames::of(names), patterns, is_for_deletion: false }
    }

    /// Returns the selection for a command that deletes. As with hidden files in a shell, its patterns match the topics of
    /// Kafka's tools only if they begin like them.
    pub fn for_deletion(&self) -> Self {
        Self { is_for_deletion: true, ..self.clone() }
    }

    /// Returns the selected topics. Patterns match internal topics only if `with_internal` is true; literal names
    /// always do.
    pub async fn find(&self, context: &mut Context, with_internal: bool) -> Result<Selected, CliError> {
        let found = self.find_silently(context, with_internal).await?;
        // The review of a deletion names its topics.
        if self.is_pattern() && (found.is_empty() || !self.is_for_deletion) {
            print_matched_topics(context, &found);
        }
        Ok(found)
    }

    async fn find_silently(&self, context: &mut Context, with_internal: bool) -> Result<Selected, CliError> {
        let names = self.names.read(context)?;
        if !self.is_pattern() {
            // No topic can have such a name, so it gets a hint when the command has failed.
            let wildcards = names.iter().filter(|name| name.contains('*'));
            context.ui.unknown.extend(wildcards.map(|name| ResourceName::Topic(name.clone())));

            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            return Ok(context.client().await?.describe_topics(&names).await?);
        }

        let mut topics = self.patterns.matching_topics(&names, with_internal, context).await?;
        if self.is_for_deletion && !with_internal {
            leave_out_system_topics(&mut topics, &self.patterns.parse(&names)?, context);
        }
        Ok(topics.into_iter().map(|topic| (topic.name.clone(), Ok(topic))).collect())
    }

    /// Returns the selected topics and those with these ids, each once.
    pub async fn find_with_ids(
        &self,
        ids: &[String],
        context: &mut Context,
        with_internal: bool,
    ) -> Result<Selected, CliError> {
        if ids.is_empty() {
            return self.find(context, with_internal).await;
        }
        let mut found = if self.is_empty() { Vec::new() } else { self.find(context, with_internal).await? };
        let client = context.client().await?;
        for (id, name) in client.topic_names(&parse_ids(ids)?).await? {
            match name {
                Ok(name) => match client.describe_topics(&[&name]).await?.pop() {
                    // The topic was replaced between the two requests.
                    Some((_, Ok(topic))) if topic.id != Some(id) => {
                        let what = format!("find a topic with id {id}");
                        found.push((
                            id.to_string(),
                            Err(Error::broker(what, ErrorCode::UNKNOWN_TOPIC_ID, None)),
                        ));
                    }
                    described => found.extend(described),
                },
                Err(error) => found.push((id.to_string(), Err(error))),
            }
        }
        let mut seen = BTreeSet::new();
        found.retain(|(name, _)| seen.insert(name.clone()));
        Ok(found)
    }

    /// Returns the selected topics that exist. Failures of the others are added to the list.
    pub async fn find_existing(
        &self,
        context: &mut Context,
        with_internal: bool,
        failures: &mut Vec<Failure>,
    ) -> Result<Vec<Topic>, CliError> {
        let found = successes(self.find(context, with_internal).await?, failures);
        Ok(found.into_iter().map(|(_, topic)| topic).collect())
    }

    /// Like [`Self::find_existing`], but also finds the topics that a busy broker does not show yet.
    pub async fn find_to_change(
        &self,
        context: &mut Context,
        with_internal: bool,
        failures: &mut Vec<Failure>,
    ) -> Result<Vec<Topic>, CliError> {
        if self.is_pattern() && !self.is_empty() {
            context.client_to_change().await?;
        }

        // The review names the topics.
        let mut found = self.find_silently(context, with_internal).await?;
        if self.is_pattern() && found.is_empty() {
            print_matched_topics(context, &found);
        }
        Box::pin(confirm_absence(&context.client().await?, &mut found)).await?;
        Ok(successes(found, failures).into_iter().map(|(_, topic)| topic).collect())
    }

    /// Returns the names as they were typed and as patterns, for topics that are not in a cluster.
    pub fn patterns(&self, context: &mut Context) -> Result<Vec<(String, NamePattern)>, CliError> {
        if self.is_empty() && !self.is_pattern() {
            return Ok(Vec::new());
        }
        let names = self.names.read(context)?;
        let patterns = self.patterns.parse(&names)?;
        Ok(names.into_iter().zip(patterns).collect())
    }

    /// Returns the meaning of the names.
    pub fn pattern_args(&self) -> PatternArgs {
        self.patterns
    }

    /// Removes and returns the arguments that are keys of topic configs, as in `orders retention.ms`.
    pub fn take_config_keys(&mut self) -> Vec<String> {
        self.names.take_config_keys()
    }

    /// Returns true if nothing was specified.
    pub fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    /// Returns the patterns with their option, if the command line has all of them.
    pub fn typed_patterns(&self) -> Option<String> {
        let option = self.patterns.option();
        let patterns = self.names.typed()?.join(" ");
        self.is_pattern().then(|| format!("{option} {patterns}"))
    }

    /// Returns true if the names are patterns.
    pub fn is_pattern(&self) -> bool {
        self.patterns.is_set()
    }
}

fn leave_out_system_topics(topics: &mut Vec<Topic>, patterns: &[NamePattern], context: &mut Context) {
    let is_named =
        |name: &str| patterns.iter().any(|pattern| pattern.names_system_topics() && pattern.matches(name));
    let spared = topics.extract_if(.., |topic| system_owner(&topic.name).is_some() && !is_named(&topic.name));
    let names = comma_separated(spared.map(|topic| topic.name));
    if !names.is_empty() {
        context.status(format!(
            "left out the topics of Kafka and its tools ({names}); to include them, add --include-internal"
        ));
    }
}

/// Prints the topics that matched a pattern.
fn print_matched_topics(context: &mut Context, topics: &Selected) {
    let names = first_few(topics.iter().map(|(name, _)| name), PRINTED_NAMES_MAX);
    let line = match topics.len() {
        0 => "matched no topics".to_owned(),
        1 => format!("matched 1 topic: {names}"),
        count => format!("matched {count} topics: {names}"),
    };
    context.status(&line);
}

/// Parses the ids of topics.
fn parse_ids(ids: &[String]) -> Result<Vec<TopicId>, CliError> {
    let parse = |text: &String| {
        parse_uuid_text(text).map(TopicId).ok_or_else(|| {
            CliError::usage(format!("\"{text}\" is not the id of a topic"))
                .hint("an id has 22 characters; `kr topic describe` shows it")
        })
    };
    ids.iter().map(parse).collect()
}

/// Returns an error if the topic is an internal one.
pub fn refuse_internal(topic: &Topic) -> Result<(), CliError> {
    if !topic.is_internal {
        return Ok(());
    }

    let lost = match topic.name.as_str() {
        REMOTE_LOG_METADATA => "all records in tiered storage",
        _ => "committed offsets or transactions",
    };
    let message = format!("\"{}\" is an internal topic of Kafka", topic.name);
    Err(CliError::new(Kind::Refused, message).hint(format!(
        "without its records, the cluster loses {lost}; use --include-internal to do it anyway"
    )))
}
