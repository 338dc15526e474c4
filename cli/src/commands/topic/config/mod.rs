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
    ///
    /// By default, shows only the configs that are set on the topic. Use --all to include inherited values,
    /// or -k for single keys. Change a value with `kr topic config set`.
    #[command(aliases = ["list", "ls", "describe", "show"])]
    Get(get::GetArgs),
    /// Set configs: TOPIC.. KEY=VALUE..
    ///
    /// Changes only the keys that you give, and shows their old and new values. Times and sizes accept
    /// units, such as 7d or 1Gi. `kr undo` restores the old values, but not records that a shorter
    /// retention has deleted.
    #[command(after_help = change::SET_EXAMPLES)]
    Set(change::PairArgs),
    /// Remove overrides, so that the default applies again: TOPIC KEY..
    ///
    /// The topic inherits the value of the brokers, which can mean a shorter retention. Preview the new
    /// values with --dry-run or `kr topic config diff`.
    #[command(aliases = ["delete", "rm"])]
    Unset(change::UnsetArgs),
    /// Add items to list configs: TOPIC.. KEY=ITEM,..
    ///
    /// Keeps the items that a list such as cleanup.policy already has. To replace the whole list, use
    /// `kr topic config set`.
    #[command(after_help = "Examples:\n  kr topic config append orders cleanup.policy=compact")]
    Append(change::PairArgs),
    /// Remove items from list configs: TOPIC.. KEY=ITEM,..
    ///
    /// Keeps the other items of a list such as cleanup.policy. To remove the whole override, use
    /// `kr topic config unset`.
    #[command(alias = "remove")]
    #[command(after_help = "Examples:\n  kr topic config subtract orders cleanup.policy=delete")]
    Subtract(change::PairArgs),
    /// Compare the configs of a topic with the defaults or another topic
    ///
    /// Compares only the keys that are set on one of the topics. Exits with 3 if their values differ. To
    /// compare the topics of two clusters, use `kr diff`.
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
    detail: ConfigDetail<'_>,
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
    if entry.source == ConfigSource::Topic { entry.value.as_deref() } else { None }
}
