//! `kr config`: configs of any resource. Also contains the implementation of `kr broker config`, `kr broker logger` and
//! `kr client-metrics`.

pub mod edit;
pub mod entity;
pub mod get;
pub mod key_change;
pub mod set;
pub mod value;
pub mod warnings;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigEdit, ConfigOp, ConfigTarget};

use super::names::read_properties;
use crate::commands::prelude::*;
use crate::config::property_file;
use entity::Entity;

const EXAMPLES: &str = "\
Examples:
  kr config get topic/orders
  kr config get broker/1 --all
  kr config set broker/default log.cleaner.threads=2
  kr config set topic/orders retention.ms=7d segment.bytes=512Mi
  kr config set topic/orders --from-file orders.properties --dry-run
  kr config unset group/billing consumer.session.timeout.ms --dry-run";

/// Verbs of `kr config`.
#[derive(Debug, Subcommand)]
#[command(after_help = EXAMPLES)]
pub enum ConfigCommand {
    /// Show configs and the source of each value
    #[command(aliases = ["list", "ls", "describe"])]
    Get(GetArgs),
    /// Set configs: KEY=VALUE..
    Set(PairArgs),
    /// Remove overrides, so that the default applies again
    #[command(aliases = ["delete", "rm"])]
    Unset(UnsetArgs),
    /// Add items to list configs: KEY=ITEM,..
    Append(PairArgs),
    /// Remove items from list configs: KEY=ITEM,..
    Subtract(PairArgs),
}

/// Arguments of `kr config get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME
    #[arg(value_name = "ENTITY", required = true)]
    entities: Vec<Entity>,
    #[command(flatten)]
    select: get::SelectArgs,
}

/// Arguments of `kr config set`, `append` and `subtract`.
#[derive(Debug, Args)]
pub struct PairArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME
    #[arg(value_name = "ENTITY")]
    entity: Entity,
    /// Keys with their new values
    #[arg(value_name = "KEY=VALUE", required_unless_present = "from_file", value_parser = key_value)]
    pairs: Vec<(String, String)>,
    /// Read more KEY=VALUE lines from a properties file; `-` is standard input
    #[arg(long = "file", value_name = "FILE")]
    from_file: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr config unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME
    #[arg(value_name = "ENTITY")]
    entity: Entity,
    /// Keys to remove
    #[arg(value_name = "KEY", required = true)]
    keys: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Parses `KEY=VALUE`. The value may contain equals signs and may be empty.
pub fn key_value(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or_else(|| format!("`{text}` is not KEY=VALUE"))?;
    Ok((key.to_owned(), value.to_owned()))
}

/// Returns an error if a key is given twice with different values.
pub fn refuse_conflicts<T: PartialEq>(pairs: &[(String, T)]) -> Result<(), CliError> {
    let mut values = BTreeMap::new();
    match pairs.iter().find(|(key, value)| values.insert(key, value).is_some_and(|other| other != value)) {
        Some((key, _)) => Err(CliError::usage(format!("{key} is given twice with different values"))
            .hint("give each key once; separate the items of a list with commas")),
        None => Ok(()),
    }
}

/// Converts pairs to edits of one kind, one per key.
pub fn edits(
    pairs: &[(String, String)],
    op: impl Fn(String) -> ConfigOp,
) -> Result<Vec<ConfigEdit>, CliError> {
    refuse_conflicts(pairs)?;
    let mut seen = BTreeSet::new();
    let edit = |(key, value): &(String, String)| ConfigEdit {
        name: key.clone(),
        op: op(value::in_kafkas_unit(key, value)),
    };
    Ok(pairs.iter().filter(|(key, _)| seen.insert(key)).map(edit).collect())
}

/// Runs a subcommand of `kr config`.
pub async fn run(command: ConfigCommand, context: &mut Context) -> Result<Exit, CliError> {
    let (args, op): (PairArgs, fn(String) -> ConfigOp) = match command {
        ConfigCommand::Get(args) => {
            let targets: Vec<ConfigTarget> = args.entities.into_iter().map(|entity| entity.0).collect();
            return get::run(&targets, &args.select, Vec::new(), context).await;
        }
        ConfigCommand::Unset(args) => {
            let edits = args.keys.iter().map(ConfigEdit::unset).collect();
            return set::run(vec![(args.entity.0, edits)], Vec::new(), args.change, context).await;
        }
        ConfigCommand::Set(args) => (args, ConfigOp::Set),
        ConfigCommand::Append(args) => (args, ConfigOp::Append),
        ConfigCommand::Subtract(args) => (args, ConfigOp::Subtract),
    };
    let mut pairs = match &args.from_file {
        Some(path) => property_file::parse(&read_properties(path, context)?),
        None => Vec::new(),
    };
    // Arguments take precedence over the file.
    pairs.retain(|(key, _)| args.pairs.iter().all(|(given, _)| given != key));
    pairs.extend(args.pairs);
    if pairs.is_empty() {
        return Err(CliError::usage("the file contains no configs").hint("write KEY=VALUE lines"));
    }
    let edits = edits(&pairs, op)?;
    set::run(vec![(args.entity.0, edits)], Vec::new(), args.change, context).await
}
