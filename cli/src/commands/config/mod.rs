//! `kr config`: configs of any resource. Help shows `kr topic config` and its siblings instead.

use kr_client::admin::{ConfigEdit, ConfigOp, ConfigTarget};
use kr_ops::config::entity::Entity;

use crate::change::resource_configs::pairs::{PairFileArgs, edits, key_to_unset, key_value};
use crate::change::resource_configs::{get, set};
use crate::commands::prelude::*;

declare!(
    "config get" | "config set" | "config unset" | "config append" | "config subtract",
    selects: Cluster,
    needs: []
);

const EXAMPLES: &str = "\
Examples:
  kr config get topic/orders
  kr config get broker/1 --all
  kr config set broker/default log.cleaner.threads=2
  kr config set topic/orders retention.ms=7d segment.bytes=512Mi
  kr config set topic/orders --file orders.properties --dry-run
  kr config unset group/billing consumer.session.timeout.ms --dry-run";

const ENTITIES: Names = Names::AnyOf(&[
    Names::Words(&["broker/default"]),
    Names::After("topic/", &Names::TOPICS),
    Names::After("group/", &Names::GROUPS),
    Names::After("broker/", &Names::BROKERS),
    Names::After("logger/", &Names::BROKERS),
    Names::After("client-metrics/", &Names::SUBSCRIPTIONS),
]);

const KEYS: Names = Names::AnyOf(&[Names::TopicConfigs, Names::GroupConfigs, Names::BrokerConfigs]);

/// Verbs of `kr config`.
#[derive(Debug, Subcommand)]
#[command(after_help = EXAMPLES)]
pub enum ConfigCommand {
    /// Show configs and the source of each value
    ///
    /// By default, shows only the configs that are set on the resource. Use --all to include defaults and
    /// inherited values.
    #[command(aliases = ["list", "ls", "describe"])]
    Get(GetArgs),
    /// Set configs: KEY=VALUE..
    ///
    /// Changes only the keys that you give, and shows their old and new values. `kr undo` reverts the
    /// change.
    Set(PairArgs),
    /// Remove overrides, so that the default applies again
    ///
    /// The resource inherits these configs again. Its other overrides stay.
    #[command(aliases = ["delete", "rm"])]
    Unset(UnsetArgs),
    /// Add items to list configs: KEY=ITEM,..
    ///
    /// Keeps the items that the list already has.
    Append(PairArgs),
    /// Remove items from list configs: KEY=ITEM,..
    ///
    /// Keeps the other items of the list.
    Subtract(PairArgs),
}

/// Arguments of `kr config get`.
#[derive(Debug, Args)]
#[command(mut_arg("keys", |keys| keys.add(KEYS)))]
pub struct GetArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME; keys may follow
    #[arg(value_name = "ENTITY", required = true)]
    #[arg(add = Names::AnyOf(&[ENTITIES, Names::Later(&KEYS)]), add = Dash::AsTyped)]
    entities: Vec<get::ResourceOrKey<Entity>>,
    #[command(flatten)]
    select: get::SelectArgs,
}

/// Arguments of `kr config set`, `append` and `subtract`.
#[derive(Debug, Args)]
pub struct PairArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME
    #[arg(value_name = "ENTITY", add = ENTITIES, add = Dash::AsTyped)]
    entity: Entity,
    /// Keys with their new values
    #[arg(value_name = "KEY=VALUE", required_unless_present = "file", value_parser = key_value)]
    #[arg(add = Names::Pairs(&KEYS), add = Dash::AsTyped)]
    pairs: Vec<(String, String)>,
    #[command(flatten)]
    file: PairFileArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr config unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// topic/NAME, group/NAME, broker/ID, broker/default, logger/ID or client-metrics/NAME
    #[arg(value_name = "ENTITY", add = ENTITIES, add = Dash::AsTyped)]
    entity: Entity,
    /// Keys to remove
    #[arg(value_name = "KEY", required = true, value_parser = key_to_unset, add = KEYS, add = Dash::AsTyped)]
    keys: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs a subcommand of `kr config`.
pub async fn run(command: ConfigCommand, context: &mut Context) -> Result<Exit, CliError> {
    let (args, op): (PairArgs, fn(String) -> ConfigOp) = match command {
        ConfigCommand::Get(mut args) => {
            let entities = args.select.add_keys(args.entities);
            if entities.is_empty() {
                return Err(CliError::usage("specify an entity, such as topic/orders"));
            }

            let targets: Vec<ConfigTarget> = entities.into_iter().map(|entity| entity.0).collect();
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
    let pairs = args.file.with_arguments(args.pairs, context)?;
    let edits = edits(&pairs, op)?;
    set::run(vec![(args.entity.0, edits)], Vec::new(), args.change, context).await
}
