//! `kr group config`: configs of single groups, such as `consumer.session.timeout.ms` (KIP-848 and KIP-932, since Kafka
//! 4.0). Classic groups have none, because their members define these settings.

use kr_client::admin::{ConfigEdit, ConfigEntry, ConfigOp, ConfigTarget};
use kr_ops::config::key_change::KeyChange;

use crate::change::resource_configs::edit::{self, ConfigChangeRow};
use crate::change::resource_configs::pairs::{edits, key_value};
use crate::commands::prelude::*;

declare!("group config get", selects: Cluster, needs: []);
declare!("group config set" | "group config unset", selects: Cluster, needs: []);

/// Verbs of `kr group config`.
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Show the configs of a group
    ///
    /// Shows each value with its source, including defaults, unless you name some keys. Change a value with
    /// `kr group config set`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr group config get billing")]
    Get(GetArgs),
    /// Set configs of a group
    ///
    /// Changes only the keys that you give, and shows their old and new values. Remove an override with
    /// `kr group config unset`.
    Set(SetArgs),
    /// Remove overrides of a group, so that the default applies again
    ///
    /// The other overrides of the group stay. Check the result with `kr group config get`.
    #[command(alias = "rm")]
    #[command(after_help = "Examples:\n  kr group config unset billing consumer.session.timeout.ms")]
    Unset(UnsetArgs),
}

/// Arguments of `kr group config get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    /// Only show these configs
    #[arg(value_name = "KEY", add = Names::GroupConfigs, add = Dash::AsTyped)]
    keys: Vec<String>,
}

/// Arguments of `kr group config set`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  kr group config set billing consumer.session.timeout.ms=60000")]
pub struct SetArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    /// Configs to set
    #[arg(value_name = "KEY=VALUE", required = true)]
    #[arg(add = Names::Pairs(&Names::GroupConfigs), add = Dash::AsTyped)]
    configs: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr group config unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    /// Configs to remove
    #[arg(value_name = "KEY", required = true, add = Names::GroupConfigs, add = Dash::AsTyped)]
    keys: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct GroupConfigRow {
    name: String,
    /// Null when it is not set.
    value: Option<String>,
    /// Source of the value: group, broker, broker-default, static, default.
    source: &'static str,
}

impl Item for GroupConfigRow {
    const KIND: &'static str = "kr.group.config.get/v1";
    const COLUMNS: Columns<Self> = &[
        ("CONFIG|NAME", |row| Cell::text(&row.name)),
        ("VALUE", |row| Cell::config(&row.name, row.value.as_deref())),
        ("SOURCE", |row| Cell::text(row.source)),
    ];
    const IF_EMPTY: &str = "no configs";
}

published!(GroupConfigRow, "group config get");

#[derive(Debug, Serialize, JsonSchema)]
struct GroupConfigChangeRow {
    group: String,
    name: String,
    /// Previous override of the group; null if there was none.
    before: Option<String>,
    /// New override of the group; null if there is none.
    after: Option<String>,
    /// Effective values, for people.
    #[serde(skip)]
    shown_before: String,
    #[serde(skip)]
    shown_after: String,
}

impl ConfigChangeRow for GroupConfigChangeRow {
    fn of(change: &KeyChange) -> Self {
        Self {
            group: Self::name_of(&change.target),
            name: change.key.clone(),
            before: change.own_before.clone(),
            after: change.own_after.clone(),
            shown_before: change.shown_before(),
            shown_after: change.shown_after(),
        }
    }

    fn name_of(target: &ConfigTarget) -> String {
        target.resource().1
    }
}

impl Item for GroupConfigChangeRow {
    const KIND: &'static str = "kr.group.config.set/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("CONFIG|NAME", |row| Cell::text(&row.name)),
        ("BEFORE", |row| Cell::text(&row.shown_before)),
        ("AFTER", |row| Cell::text(&row.shown_after)),
    ];
    const IF_EMPTY: &str = "nothing to change";

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(GroupConfigChangeRow, "group config set", "group config unset");

/// Runs a subcommand of `kr group config`.
pub async fn run(command: &ConfigCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ConfigCommand::Get(args) => get(args, context).await,
        ConfigCommand::Set(args) => {
            let pairs = args.configs.iter().map(|text| pair(text)).collect::<Result<Vec<_>, _>>()?;
            let edits = vec![(ConfigTarget::Group(args.group.clone()), edits(&pairs, ConfigOp::Set)?)];
            edit::run::<GroupConfigChangeRow>(edits, Vec::new(), &args.change, context).await
        }
        ConfigCommand::Unset(args) => {
            let edits = args.keys.iter().map(ConfigEdit::unset).collect();
            let edits = vec![(ConfigTarget::Group(args.group.clone()), edits)];
            edit::run::<GroupConfigChangeRow>(edits, Vec::new(), &args.change, context).await
        }
    }
}

fn pair(text: &str) -> Result<(String, String), CliError> {
    let (key, value) = key_value(text).map_err(CliError::usage)?;
    match key.trim() {
        "" => Err(CliError::usage(format!("`{text}` has no key"))),
        key => Ok((key.to_owned(), value.trim().to_owned())),
    }
}

async fn get(args: &GetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let configs = client.describe_configs(&ConfigTarget::Group(args.group.clone())).await?;
    let is_wanted = |entry: &ConfigEntry| args.keys.is_empty() || args.keys.contains(&entry.name);
    let row = |entry: ConfigEntry| GroupConfigRow {
        source: entry.source.name(),
        name: entry.name,
        value: entry.value,
    };
    let items: Vec<GroupConfigRow> = configs.into_iter().filter(is_wanted).map(row).collect();
    let missing: Vec<&String> =
        args.keys.iter().filter(|key| !items.iter().any(|row| row.name == **key)).collect();
    if let Some(key) = missing.first() {
        let message = format!("group \"{}\" has no config \"{key}\"", args.group);
        return Err(CliError::failed(message).hint("list the configs with `kr group config get GROUP`"));
    }
    context.show(&Report::of(items))
}
