//! `kr group internal-topics delete`: deletes the changelog and repartition topics of a Kafka Streams application.

use std::collections::{BTreeMap, BTreeSet};

use kr_ops::group::changeable;
use kr_ops::group::internal_topics::internal_topics;
use kr_text::shell::operand;

use crate::change::topic_deletion::{self, TopicDeletion};
use crate::commands::prelude::*;
use crate::inputs::selection::names::GroupNames;
use crate::inputs::selection::patterns::{PatternArgs, TopicFilter};
use crate::inputs::selection::topics::TopicSelection;

declare!("group internal-topics delete", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group internal-topics delete word-count --dry-run
  kr group internal-topics delete word-count --topic word-count-counts-changelog --yes";

/// Verbs of `kr group internal-topics`.
#[derive(Debug, Subcommand)]
pub enum InternalTopicsCommand {
    /// Delete internal topics of a Kafka Streams application
    ///
    /// Deletes the changelog and repartition topics with all their records; list them with --dry-run. The
    /// group must have no members. Input topics, their offsets and local state directories stay; reset the
    /// offsets with `kr group reset`.
    #[command(alias = "rm")]
    Delete(DeleteArgs),
}

/// Arguments of `kr group internal-topics delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    #[command(flatten)]
    names: GroupNames,
    #[command(flatten)]
    topics: TopicFilter,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs a subcommand of `kr group internal-topics`.
pub async fn run(command: InternalTopicsCommand, context: &mut Context) -> Result<Exit, CliError> {
    let InternalTopicsCommand::Delete(args) = command;
    let groups = args.names.read(context)?;
    let selected = args.topics.names(context).await?;
    let client = context.client().await?;
    let (_, failures) =
        changeable::find_changeable_groups(&client, &groups, "delete the internal topics of", None).await;
    if let Some(failure) = failures.into_iter().next() {
        let hint = changeable::without_wait_hint(failure.clone()).hint;
        let error = CliError::new(failure.kind, failure.message);
        return Err(hint.into_iter().fold(error, CliError::hint));
    }
    let mut found = BTreeSet::new();
    let mut ambiguous = BTreeMap::<String, String>::new();
    for group in &groups {
        let topics = internal_topics(&client, group).await?;
        found.extend(topics.own);
        ambiguous.extend(topics.ambiguous);
    }
    ambiguous.retain(|topic, _| !found.contains(topic) && (selected.is_empty() || selected.contains(topic)));
    for (topic, other) in ambiguous {
        context.note(format!(
            "left out topic \"{topic}\", which may belong to group \"{other}\"; if not, use `kr topic delete {}`",
            operand(&topic)
        ));
    }
    if let Some(other) = selected.iter().find(|topic| !found.contains(*topic)) {
        let of = groups.join(", ");
        return Err(CliError::new(Kind::Refused, format!("\"{other}\" is not an internal topic of {of}"))
            .hint("list its internal topics with --dry-run; delete other topics with `kr topic delete`"));
    }
    if !selected.is_empty() {
        found.retain(|topic| selected.contains(topic));
    }
    if found.is_empty() {
        return Err(CliError::failed(format!("found no internal topics of {}", groups.join(", "))));
    }
    let topics = TopicSelection::of(found.into_iter().collect(), PatternArgs::default());
    let deletion = TopicDeletion { topics, change: args.change, ..TopicDeletion::default() };
    Box::pin(topic_deletion::run(&deletion, context)).await
}
