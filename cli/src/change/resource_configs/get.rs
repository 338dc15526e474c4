//! Shows configs of any resource: those set on it, or all effective ones.

use std::str::FromStr;

use clap::Args;
use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigTarget};
use kr_ops::config::entity::name_of;
use kr_ops::config::{edit, unknown_key};
use kr_ops::report::{Failure, Report};
use schemars::JsonSchema;
use serde::Serialize;

use crate::context::Context;
use crate::declaration::Names;
use crate::error::{CliError, Exit};
use crate::output::schemas::published;
use crate::output::{Cell, Columns, Item};

/// Selection of configs to show.
#[derive(Clone, Debug, Default, Args)]
pub struct SelectArgs {
    /// Include defaults and inherited values
    #[arg(long)]
    pub all: bool,
    /// Only show this key, even if it has its default value; may be repeated
    #[arg(short = 'k', long = "key", value_name = "KEY", value_delimiter = ',', add = Names::BrokerConfigs)]
    pub keys: Vec<String>,
}

impl SelectArgs {
    /// Adds the keys among the arguments, and returns the resources.
    pub fn add_keys<T>(&mut self, arguments: Vec<ResourceOrKey<T>>) -> Vec<T> {
        let mut resources = Vec::new();
        for argument in arguments {
            match argument {
                ResourceOrKey::Resource(resource) => resources.push(resource),
                ResourceOrKey::Key(key) => self.keys.push(key),
            }
        }
        resources
    }
}

/// Argument of a `get`, which takes keys after the resource, as `set` and `unset` do.
#[derive(Clone, Debug)]
pub enum ResourceOrKey<T> {
    /// Resource whose configs are shown.
    Resource(T),
    /// Key to show.
    Key(String),
}

impl<T: FromStr> FromStr for ResourceOrKey<T> {
    type Err = T::Err;

    fn from_str(text: &str) -> Result<Self, T::Err> {
        let is_key =
            text.starts_with(char::is_alphabetic) && text.contains('.') && !text.contains(['/', '=']);
        if is_key { Ok(Self::Key(text.to_owned())) } else { text.parse().map(Self::Resource) }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct ResourceConfigRow {
    /// `topic/NAME`, `broker/ID` and so on.
    entity: String,
    key: String,
    /// Effective value; null if it is a secret or not set.
    value: Option<String>,
    /// Source of the value: `topic`, `group`, `client-metrics`, `broker-logger`, `broker`, `broker-default`, `static`
    /// (the broker's file) or `default`.
    source: &'static str,
    /// True if the value is kept secret.
    sensitive: bool,
    /// True if it cannot be changed while the node runs.
    read_only: bool,
    /// Value without this override: the next value, or `KEY=VALUE` if another key provides it.
    otherwise: Option<String>,
    /// Documentation from Kafka; null on clusters older than 2.6.
    documentation: Option<String>,
}

impl ResourceConfigRow {
    fn of(target: &ConfigTarget, config: ConfigEntry) -> Self {
        let next = config.synonyms.iter().find(|synonym| synonym.source != config.source);
        Self {
            entity: name_of(target),
            otherwise: next.and_then(|synonym| match &synonym.value {
                // The value may come from a config with another unit, such as `log.retention.hours` instead of
                // `log.retention.ms`.
                Some(value) if synonym.name != config.name => Some(format!("{}={value}", synonym.name)),
                value => value.clone(),
            }),
            key: config.name,
            value: config.value,
            source: config.source.name(),
            sensitive: config.is_sensitive,
            read_only: config.is_read_only,
            documentation: config.documentation,
        }
    }
}

impl Item for ResourceConfigRow {
    const KIND: &'static str = "kr.config.get/v1";
    const COLUMNS: Columns<Self> = &[
        ("ENTITY", |row| Cell::text(&row.entity)),
        ("CONFIG|KEY", |row| Cell::text(&row.key)),
        ("VALUE", |row| {
            if row.sensitive { Cell::text("(secret)") } else { Cell::config(&row.key, row.value.as_deref()) }
        }),
        ("SOURCE", |row| Cell::text(row.source)),
        ("FALLBACK|OTHERWISE", |row| Cell::config(&row.key, row.otherwise.as_deref())),
    ];
    const IF_EMPTY: &str = "no overrides; use --all to show defaults";

    fn name(&self) -> String {
        self.key.clone()
    }
}

published!(ResourceConfigRow, "broker config get", "broker logger list", "client-metrics describe");

/// Shows the configs of resources, including earlier failures.
pub async fn run(
    targets: &[ConfigTarget],
    select: &SelectArgs,
    failures: Vec<Failure>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let detail = ConfigDetail { synonyms: true, documentation: true, ..ConfigDetail::default() };
    let mut report = Report { failures, ..Report::default() };
    for (target, configs) in client.describe_all_configs(targets, detail).await? {
        let mut configs = match configs {
            Ok(configs) => configs,
            Err(error) => {
                report.failures.push(Failure::of(name_of(&target), &error));
                continue;
            }
        };

        // The cluster-wide defaults only have the keys that are set.
        if target == ConfigTarget::BrokerDefault && !select.keys.is_empty() {
            let with_defaults = edit::describe(&client, std::slice::from_ref(&target)).await?;
            let mut defaults: Vec<_> =
                with_defaults.into_iter().flat_map(|(_, found)| found).flatten().collect();
            defaults.retain(|default| configs.iter().all(|config| config.name != default.name));
            configs.extend(defaults);
        }

        for key in select.keys.iter().filter(|key| !configs.iter().any(|config| config.name == **key)) {
            context.warning(unknown_key::warning(&target, key, &configs));
        }

        let own_source = target.own_source();
        let is_wanted = |config: &ConfigEntry| match select.keys.as_slice() {
            [] => select.all || config.source == own_source,
            keys => keys.contains(&config.name),
        };
        report.items.extend(
            configs.into_iter().filter(is_wanted).map(|config| ResourceConfigRow::of(&target, config)),
        );
    }
    context.show_list(report)
}
