//! `kr broker config`: configs of one broker, or of all brokers with `--default`.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigDetail, ConfigEdit, ConfigOp, ConfigTarget};
use kr_kafka::secrets::redact_argument;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use crate::change::resource_configs::pairs::{PairFileArgs, edits, key_to_unset, key_value};
use crate::change::resource_configs::{get, set};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;

declare!("broker config get" | "broker config diff", selects: Cluster, needs: []);
declare!(
    "broker config set" | "broker config unset" | "broker config append" | "broker config subtract",
    selects: Cluster,
    needs: []
);

const EXAMPLES: &str = "\
Examples:
  kr broker config get 1 --all
  kr broker config set --default log.cleaner.threads=2
  kr broker config diff 1 2 3";

/// Verbs of `kr broker config`.
#[derive(Debug, Subcommand)]
#[command(after_help = EXAMPLES)]
pub enum ConfigCommand {
    /// Show configs and the source of each value
    ///
    /// By default, shows only the dynamic overrides of the broker; --all adds defaults and the values from
    /// server.properties. Brokers do not return the values of secrets. To compare brokers, use
    /// `kr broker config diff`.
    #[command(aliases = ["list", "ls", "describe"])]
    #[command(after_help = "Examples:\n  kr broker config get 1\n  kr broker config get --default --all")]
    Get(GetArgs),
    /// Set configs while the broker runs: KEY=VALUE..
    ///
    /// Changes one broker, or with --default all brokers that have no override of their own. Configs that
    /// need a restart cannot be set this way. Remove an override with `kr broker config unset`.
    #[command(after_help = "\
Examples:
  kr broker config set 1 log.cleaner.threads=2
  kr broker config set --default log.retention.ms=7d --dry-run")]
    Set(SetArgs),
    /// Remove overrides, so that the default applies again
    ///
    /// The broker falls back to the cluster-wide default, then to its server.properties, then to Kafka's
    /// default. Check the result with `kr broker config get --all`.
    #[command(aliases = ["delete", "rm"])]
    #[command(after_help = "Examples:\n  kr broker config unset 1 log.cleaner.threads")]
    Unset(UnsetArgs),
    /// Add items to list configs: KEY=ITEM,..
    ///
    /// Keeps the items that the list already has. To replace the whole list, use `kr broker config set`.
    #[command(after_help = "Examples:\n  kr broker config append --default log.cleanup.policy=compact")]
    Append(SetArgs),
    /// Remove items from list configs: KEY=ITEM,..
    ///
    /// Keeps the other items of the list. To remove the whole override, use `kr broker config unset`.
    #[command(after_help = "Examples:\n  kr broker config subtract --default log.cleanup.policy=compact")]
    Subtract(SetArgs),
    /// Show configs that differ between brokers; exit code 3 if any do
    ///
    /// Compares the effective values of all brokers unless you name some. Secrets are not compared, and
    /// ids, addresses, directories and racks only with --all. To compare two clusters, use `kr diff`.
    #[command(after_help = "Examples:\n  kr broker config diff\n  kr broker config diff 1 2")]
    Diff(DiffArgs),
}

/// One broker, or the default for all brokers.
#[derive(Clone, Debug, Args)]
struct BrokerArgs {
    /// Use the cluster-wide defaults instead of one broker
    #[arg(long)]
    default: bool,
}

/// Arguments of `kr broker config get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    /// Broker ids: 1, 1-3 or 0,2-4; keys may follow
    #[arg(value_name = "ID", required_unless_present = "default")]
    #[arg(add = Names::AnyOf(&[Names::BROKERS, Names::Later(&Names::BrokerConfigs)]))]
    #[arg(add = Dash::PipedNames)]
    brokers: Vec<get::ResourceOrKey<BrokerSet>>,
    #[command(flatten)]
    all_brokers: BrokerArgs,
    #[command(flatten)]
    select: get::SelectArgs,
}

/// Arguments of `kr broker config set`, `append` and `subtract`.
#[derive(Debug, Args)]
pub struct SetArgs {
    /// Broker id (not with --default), then KEY=VALUE pairs
    #[arg(value_name = "[ID] KEY=VALUE", required_unless_present = "file")]
    #[arg(add = Names::AnyOf(&[Names::BROKERS, Names::Pairs(&Names::BrokerConfigs)]))]
    #[arg(add = Dash::AsTyped)]
    given: Vec<String>,
    #[command(flatten)]
    file: PairFileArgs,
    #[command(flatten)]
    all_brokers: BrokerArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr broker config unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// Broker id (not with --default), then keys
    #[arg(value_name = "[ID] KEY", required = true, value_parser = key_to_unset)]
    #[arg(add = Names::AnyOf(&[Names::BROKERS, Names::BrokerConfigs]), add = Dash::AsTyped)]
    given: Vec<String>,
    #[command(flatten)]
    all_brokers: BrokerArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr broker config diff`.
#[derive(Debug, Args)]
pub struct DiffArgs {
    /// Broker ids: 1, 1-3 or 0,2-4 [default: all]
    #[arg(value_name = "ID", add = Names::BROKERS, add = Dash::PipedNames)]
    brokers: Vec<BrokerSet>,
    /// Include configs that always differ: ids, addresses, directories, racks
    #[arg(long)]
    all: bool,
}

/// Runs a subcommand of `kr broker config`.
pub async fn run(command: ConfigCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ConfigCommand::Get(mut args) => {
            let brokers = args.select.add_keys(args.brokers);
            if brokers.is_empty() && !args.all_brokers.default {
                return Err(CliError::usage("specify a broker")
                    .hint("specify a broker id as the first argument, or use --default"));
            }

            let mut targets: Vec<ConfigTarget> =
                BrokerSet::ids(&brokers).into_iter().map(ConfigTarget::Broker).collect();
            if args.all_brokers.default {
                targets.insert(0, ConfigTarget::BrokerDefault);
            }
            get::run(&targets, &args.select, Vec::new(), context).await
        }
        ConfigCommand::Set(args) => change(&args, ConfigOp::Set, context).await,
        ConfigCommand::Append(args) => change(&args, ConfigOp::Append, context).await,
        ConfigCommand::Subtract(args) => change(&args, ConfigOp::Subtract, context).await,
        ConfigCommand::Unset(args) => {
            let (target, keys) = target(&args.given, args.all_brokers.default)?;
            let edits = keys.iter().map(ConfigEdit::unset).collect();
            set::run(vec![(target, edits)], Vec::new(), args.change, context).await
        }
        ConfigCommand::Diff(args) => diff(&args, context).await,
    }
}

async fn change(args: &SetArgs, op: fn(String) -> ConfigOp, context: &mut Context) -> Result<Exit, CliError> {
    let split = if args.file.file.is_some() { split_target } else { target };
    let (target, given) = split(&args.given, args.all_brokers.default)?;
    let pairs: Result<Vec<(String, String)>, String> = given.iter().map(|text| key_value(text)).collect();
    let pairs = args.file.with_arguments(pairs.map_err(CliError::usage)?, context)?;
    set::run(vec![(target, edits(&pairs, op)?)], Vec::new(), args.change, context).await
}

/// Returns the broker and the configs, of which there must be at least one.
fn target(given: &[String], is_default: bool) -> Result<(ConfigTarget, &[String]), CliError> {
    match split_target(given, is_default)? {
        (_, []) => Err(CliError::usage("specify a config")),
        found => Ok(found),
    }
}

/// Returns the broker and the remaining arguments.
fn split_target(given: &[String], is_default: bool) -> Result<(ConfigTarget, &[String]), CliError> {
    let (target, rest) = match given {
        [id, ..] if is_default && id.parse::<i32>().is_ok() => {
            return Err(CliError::usage("use either a broker id or --default"));
        }
        rest if is_default => (ConfigTarget::BrokerDefault, rest),
        [id, rest @ ..] => {
            let id = id.parse().map_err(|_| {
                CliError::usage(format!("\"{}\" is not a broker id", redact_argument(id)))
                    .hint("specify a broker id as the first argument, or use --default for all brokers")
            })?;
            (ConfigTarget::Broker(NodeId(id)), rest)
        }
        [] => return Err(CliError::usage("specify a broker")),
    };
    Ok((target, rest))
}

/// Configs that differ between brokers by design.
const OWN: [&str; 12] = [
    "advertised.listeners",
    "broker.id",
    "broker.rack",
    "controller.listener.names",
    "host.name",
    "listeners",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "node.id",
    "process.roles",
    "ssl.keystore.location",
];

#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct Difference {
    key: String,
    /// The value on each broker; null when it is a secret or not set.
    values: BTreeMap<i32, Option<String>>,
}

/// Row of CSV.
#[derive(Serialize, JsonSchema)]
struct DifferenceLine<'a> {
    key: &'a str,
    broker: i32,
    value: Option<&'a str>,
}

impl Item for Difference {
    const KIND: &'static str = "kr.broker.config.diff/v1";
    fn write(items: &[Self], page: &mut Page) {
        let values = items.iter().flat_map(|item| item.values.iter().map(|value| (&item.key, value)));
        page.csv_rows(values.clone().map(|(key, (broker, value))| DifferenceLine {
            key,
            broker: *broker,
            value: value.as_deref(),
        }));
        let table = Table::of_items(
            &values.collect::<Vec<_>>(),
            &[
                ("CONFIG", |(key, _)| Cell::text(key)),
                ("BROKER", |(_, (broker, _))| Cell::number(broker)),
                ("VALUE", |(key, (_, value))| Cell::config(key, value.as_deref())),
            ],
        );
        page.table_or(&table, "no differences");
    }

    fn name(&self) -> String {
        self.key.clone()
    }
}

published!(Difference, "broker config diff");

async fn diff(args: &DiffArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut brokers: BTreeSet<NodeId> = BrokerSet::ids(&args.brokers).into_iter().collect();
    if brokers.is_empty() {
        brokers = client.view().brokers().map(|broker| broker.id).collect();
    }
    let targets: Vec<ConfigTarget> = brokers.into_iter().map(ConfigTarget::Broker).collect();
    let mut report = Report::default();
    let mut values = BTreeMap::new();
    for (target, configs) in client.describe_all_configs(&targets, ConfigDetail::default()).await? {
        let ConfigTarget::Broker(id) = target else { continue };
        match configs {
            Ok(configs) => {
                let pairs = configs.into_iter().filter(|config| !config.is_sensitive);
                let pairs: BTreeMap<String, Option<String>> = pairs.map(|c| (c.name, c.value)).collect_map();
                values.insert(id.0, pairs);
            }
            Err(error) => report.failures.push(Failure::of(format!("broker/{id}"), &error)),
        }
    }
    report.items = differences(&values);
    if !args.all {
        report.items.retain(|difference| !OWN.contains(&difference.key.as_str()));
    }
    let differs = !report.items.is_empty();
    let exit = context.show(&report)?;
    Ok(if differs && exit == Exit::DONE { Exit::CONDITION } else { exit })
}

fn differences(brokers: &BTreeMap<i32, BTreeMap<String, Option<String>>>) -> Vec<Difference> {
    let keys: BTreeSet<&String> = brokers.values().flat_map(BTreeMap::keys).collect();
    let difference = |key: &String| {
        let values: BTreeMap<i32, Option<String>> =
            brokers.iter().map(|(id, configs)| (*id, configs.get(key).cloned().flatten())).collect_map();
        let kinds: BTreeSet<&Option<String>> = values.values().collect();
        (kinds.len() > 1).then(|| Difference { key: key.clone(), values })
    };
    keys.into_iter().filter_map(difference).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_configs_are_not_listed() {
        let configs = |a: &str, b: Option<&str>| {
            let mut configs = BTreeMap::from([("a".to_owned(), Some(a.to_owned()))]);
            configs.extend(b.map(|b| ("b".to_owned(), Some(b.to_owned()))));
            configs
        };
        let brokers = BTreeMap::from([(1, configs("x", Some("y"))), (2, configs("x", None))]);
        let found = differences(&brokers);
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].values, BTreeMap::from([(1, Some("y".to_owned())), (2, None)]));
    }

    #[test]
    fn broker_id_comes_first_except_with_default() {
        let given = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
        assert_eq!(target(&given(&["1", "a=b"]), false).unwrap().0, ConfigTarget::Broker(NodeId(1)));
        assert_eq!(target(&given(&["a=b"]), true).unwrap().0, ConfigTarget::BrokerDefault);
        assert!(target(&given(&["a=b"]), false).is_err());
        assert!(target(&given(&["1"]), false).is_err());
    }
}
