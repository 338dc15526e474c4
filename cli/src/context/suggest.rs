//! "Did you mean" suggestions: names similar to one that does not exist in the cluster or configuration.
//!
//! After a command has failed, the cluster is asked once for its names, with a short timeout. If this fails, there is
//! no suggestion. For mistyped commands and options, clap makes the suggestions.

use std::error::Error as _;
use std::time::Duration;

use kr_client::ResourceName;
use kr_kafka::topic_name::CLUSTER_METADATA;
use kr_text::spelling::nearest;

use crate::context::Context;
use crate::context::unmatched::wildcard_hint;
use crate::error::{CliError, Exit};

/// Maximum time to look for a suggestion.
const BUDGET: Duration = Duration::from_secs(1);
/// Maximum number of suggestions for a failed command.
const PROPOSALS_MAX: usize = 3;

const METADATA_LOG_HINT: &str =
    "the metadata log is not a topic of the brokers; read it with `kr decode __cluster_metadata`";

/// Returns the topic or group whose absence caused an error.
fn unknown_resource(error: &CliError) -> Option<ResourceName> {
    let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
    causes.find_map(|cause| cause.downcast_ref::<kr_client::Error>())?.unknown_resource().cloned()
}

/// Adds suggestions to the result of a command: to its error, or on stderr if only some targets failed.
pub(crate) async fn names(outcome: Result<Exit, CliError>, context: &mut Context) -> Result<Exit, CliError> {
    let mut unknown = std::mem::take(&mut context.ui.unknown);
    if let Err(error) = &outcome {
        unknown.extend(unknown_resource(error));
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
                context.hint(proposal);
            }
            Ok(exit)
        }
    }
}

/// Returns hints for unknown topics and groups, with the most similar names in the cluster. Ignores failed requests.
async fn proposals(unknown: &[ResourceName], context: &mut Context) -> Vec<String> {
    let Ok(client) = context.client().await else { return Vec::new() };

    let mut topics = Vec::new();
    if unknown.iter().any(|name| matches!(name, ResourceName::Topic(_))) {
        let listed = client.visible_topics().await.unwrap_or_default();
        topics = listed.into_iter().map(|topic| topic.name).collect();
    }
    let mut groups = Vec::new();
    if unknown.iter().any(|name| matches!(name, ResourceName::Group(_))) {
        let listed = client.visible_groups().await.map(|(groups, _)| groups).unwrap_or_default();
        groups = listed.into_iter().map(|group| group.id).collect();
    }

    let propose = |unknown: &ResourceName| {
        let (name, known) = match unknown {
            ResourceName::Topic(name) if name == CLUSTER_METADATA => {
                return Some(METADATA_LOG_HINT.to_owned());
            }
            ResourceName::Topic(name) if name.contains('*') => return Some(wildcard_hint("topic")),
            ResourceName::Group(name) if name.contains('*') => return Some(wildcard_hint("group")),
            ResourceName::Topic(name) => (name, &topics),
            ResourceName::Group(name) => (name, &groups),
        };
        let near = nearest(name, known.iter().map(String::as_str))?;
        Some(format!("did you mean \"{near}\"?"))
    };
    let mut proposals: Vec<String> = unknown.iter().filter_map(propose).collect();
    proposals.dedup();
    proposals
}
