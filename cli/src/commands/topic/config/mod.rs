//! `kr topic config`: one file per subcommand, and their shared functions.

mod change;
mod diff;
mod get;

pub use get::{ConfigRow, table};

use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigOp, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;

use crate::commands::prelude::*;

/// Verbs of `kr topic config`.
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Show configs, the source of each value, and its default
    #[command(aliases = ["list", "ls", "describe", "show"])]
    Get(get::GetArgs),
    /// Set configs: TOPIC.. KEY=VALUE..
    #[command(after_help = change::SET_EXAMPLES)]
    Set(change::PairArgs),
    /// Remove overrides, so that the default applies again: TOPIC KEY..
    #[command(aliases = ["delete", "rm"])]
    Unset(change::UnsetArgs),
    /// Add items to list configs: TOPIC.. KEY=ITEM,..
    #[command(after_help = "Examples:\n  kr topic config append orders cleanup.policy=compact")]
    Append(change::PairArgs),
    /// Remove items from list configs: TOPIC.. KEY=ITEM,..
    #[command(alias = "remove")]
    #[command(after_help = "Examples:\n  kr topic config subtract orders cleanup.policy=delete")]
    Subtract(change::PairArgs),
    /// Compare the configs of a topic with the defaults or another topic
    Diff(diff::DiffArgs),
}

/// Runs a subcommand of `kr topic config`.
pub async fn run(command: ConfigCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ConfigCommand::Get(args) => get::run(&args, context).await,
        ConfigCommand::Set(args) => change::run_pairs(&args, ConfigOp::Set, context).await,
        ConfigCommand::Unset(args) => change::unset(&args, context).await,
        ConfigCommand::Append(args) => change::run_pairs(&args, ConfigOp::Append, context).await,
        ConfigCommand::Subtract(args) => change::run_pairs(&args, ConfigOp::Subtract, context).await,
        ConfigCommand::Diff(args) => diff::run(&args, context).await,
    }
}

/// Returns the configs of topics. Failures are added to the list.
async fn read_configs(
    client: &Client,
    topics: &[Topic],
    detail: ConfigDetail,
    failures: &mut Vec<Failure>,
) -> Result<Vec<(Topic, Vec<ConfigEntry>)>, CliError> {
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    let described = client.describe_all_configs(&targets, detail).await?;
    let mut found = Vec::new();
    for (topic, (_, configs)) in topics.iter().zip(described) {
        match configs {
            Ok(configs) => found.push((topic.clone(), configs)),
            Err(error) => failures.push(Failure::of(topic.name.as_str(), &error)),
        }
    }
    Ok(found)
}

/// Returns the value if it is set on the topic itself.
fn topic_override(entry: &ConfigEntry) -> Option<&str> {
    entry.value.as_deref().filter(|_| entry.source == ConfigSource::Topic)
}
