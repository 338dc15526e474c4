//! "Did you mean" suggestions: names similar to one that does not exist in the cluster or configuration.
//!
//! After a command has failed, the cluster is asked once for its names, with a short timeout. If this fails, there is
//! no suggestion. For mistyped commands and options, clap makes the suggestions.

use std::error::Error as StdError;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;

use crate::context::Context;
use crate::error::{CliError, Exit, Kind};
use crate::output::Failure;

/// Maximum time to look for a suggestion.
const BUDGET: Duration = Duration::from_secs(1);
/// Minimum similarity of a suggestion, from 0 (nothing in common) to 1 (equal).
const MIN_SIMILARITY: f64 = 0.6;
/// Maximum number of suggestions for a failed command.
const PROPOSALS_MAX: usize = 3;

/// Name that does not exist in the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum UnknownName {
    /// Name of a topic.
    Topic(String),
    /// Name of a group.
    Group(String),
}

impl UnknownName {
    /// Extracts the unknown name from the failure of a target.
    pub(crate) fn of(failure: &Failure) -> Option<Self> {
        Self::from_code(ErrorCode(failure.code?), &failure.message)
    }

    fn from_code(code: ErrorCode, message: &str) -> Option<Self> {
        match code {
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => quoted_name(message, "topic").map(Self::Topic),
            ErrorCode::GROUP_ID_NOT_FOUND => quoted_name(message, "group").map(Self::Group),
            _ => None,
        }
    }

    fn of_error(error: &CliError) -> Option<Self> {
        let mut cause: Option<&(dyn StdError + 'static)> = Some(error);
        while let Some(error) = cause {
            if let Some(error) = error.downcast_ref::<kr_client::Error>() {
                return Self::from_code(error.code()?, &error.to_string());
            }
            cause = error.source();
        }
        None
    }

    fn name(&self) -> &str {
        match self {
            Self::Topic(name) | Self::Group(name) => name,
        }
    }
}

/// Returns the name that a message quotes after a noun: `cannot find topic "orders"`.
fn quoted_name(message: &str, noun: &str) -> Option<String> {
    let (_, rest) = message.split_once(&format!("{noun} \""))?;
    let (name, _) = rest.split_once('"')?;
    Some(name.to_owned())
}

/// Adds suggestions to the result of a command: to its error, or on stderr if only some targets failed.
pub(crate) async fn names(outcome: Result<Exit, CliError>, context: &mut Context) -> Result<Exit, CliError> {
    let mut unknown = std::mem::take(&mut context.unknown);
    if let Err(error) = &outcome {
        unknown.extend(UnknownName::of_error(error));
    }
    unknown.truncate(PROPOSALS_MAX);
    if unknown.is_empty() {
        return outcome;
    }
    let proposals = tokio::time::timeout(BUDGET, proposals(&unknown, context)).await.unwrap_or_default();
    match outcome {
        Err(error) => Err(proposals.into_iter().fold(error, CliError::hint)),
        Ok(exit) => {
            for proposal in proposals {
                context.warn(&format!("hint: {proposal}"));
            }
            Ok(exit)
        }
    }
}

async fn proposals(unknown: &[UnknownName], context: &mut Context) -> Vec<String> {
    let Ok(client) = context.client().await else { return Vec::new() };
    let (mut topics, mut groups) = (Vec::new(), Vec::new());
    if unknown.iter().any(|name| matches!(name, UnknownName::Topic(_))) {
        let listed = client.list_topics().await.unwrap_or_default();
        topics = listed.into_iter().map(|topic| topic.name).collect();
    }
    if unknown.iter().any(|name| matches!(name, UnknownName::Group(_))) {
        let listed = client.list_groups().await.map(|(groups, _)| groups).unwrap_or_default();
        groups = listed.into_iter().map(|group| group.id).collect();
    }
    let propose = |unknown: &UnknownName| {
        let known: &[String] = if matches!(unknown, UnknownName::Topic(_)) { &topics } else { &groups };
        let near = nearest(unknown.name(), known.iter().map(String::as_str))?;
        Some(format!("did you mean \"{near}\"?"))
    };
    unknown.iter().filter_map(propose).collect()
}

/// Adds a suggestion to an error about an unknown context.
pub(crate) fn context_name(error: CliError, known: &[String]) -> CliError {
    let near = quoted_name(&error.message, "context")
        .filter(|_| error.kind == Kind::Config)
        .and_then(|name| nearest(&name, known.iter().map(String::as_str)).map(str::to_owned));
    match near {
        Some(near) => error.hint(format!("did you mean \"{near}\"?")),
        None => error,
    }
}

/// Returns the known name that is most similar to this one, or `None` if no name is similar enough.
pub(crate) fn nearest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let likeness = |known: &str| {
        let (own, other) = (name.to_lowercase(), known.to_lowercase());
        strsim::normalized_damerau_levenshtein(&own, &other)
    };
    let scored = known.filter(|known| *known != name).map(|known| (likeness(known), known));
    let best = scored.max_by(|(a, a_name), (b, b_name)| a.total_cmp(b).then_with(|| b_name.cmp(a_name)))?;
    (best.0 >= MIN_SIMILARITY).then_some(best.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_similar_names_are_suggested() {
        let known = ["orders", "orders-dlq", "payments", "__consumer_offsets"];
        for (typed, proposed) in [
            ("ordesr", Some("orders")),
            ("Orders", Some("orders")),
            ("order-dlq", Some("orders-dlq")),
            ("paymnets", Some("payments")),
            ("clicks", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed, known.into_iter()), proposed, "{typed}");
        }
    }

    #[test]
    fn name_is_extracted_from_the_message() {
        assert_eq!(quoted_name("cannot find topic \"orders\": gone", "topic"), Some("orders".to_owned()));
        assert_eq!(quoted_name("cannot describe the cluster", "topic"), None);
    }
}
