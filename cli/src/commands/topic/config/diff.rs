//! `kr topic config diff`: compares the configs of a topic with the defaults or with another topic.
//!
//! Configs that are not set explicitly are ignored, because defaults change between versions.

use kr_client::admin::{ConfigEntry, ConfigSource, ConfigTarget};
use kr_ops::config::edit;
use kr_ops::config::key_change::fallback;

use super::topic_override;
use crate::commands::prelude::*;

declare!("topic config diff", selects: Cluster, needs: [], covers: Named);

/// Arguments of `kr topic config diff`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kr topic config diff orders
  kr topic config diff orders orders-copy")]
pub struct DiffArgs {
    /// Name of the topic
    #[arg(value_name = "TOPIC", add = Names::TOPICS, add = Dash::PipedNames)]
    topic: String,
    /// Topic to compare with [default: the defaults of the cluster]
    #[arg(value_name = "OTHER", add = Names::TOPICS, add = Dash::AsTyped)]
    other: Option<String>,
}

/// A key with two values.
#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct ConfigDifferenceRow {
    key: String,
    topic: String,
    /// Effective value on the topic.
    value: Option<String>,
    /// The other topic; null when the default is compared.
    other: Option<String>,
    /// Effective value on the other topic, or the default.
    other_value: Option<String>,
    /// Source of the other value.
    other_source: Option<&'static str>,
}

impl Item for ConfigDifferenceRow {
    const KIND: &'static str = "kr.topic.config.diff/v1";
    const COLUMNS: Columns<Self> = &[
        ("CONFIG|KEY", |row| Cell::text(&row.key)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("VALUE", |row| Cell::config(&row.key, row.value.as_deref())),
        ("COMPARED WITH", |row| Cell::text(row.other.as_deref().unwrap_or("the default"))),
        ("VALUE THERE|OTHER VALUE", |row| Cell::config(&row.key, row.other_value.as_deref())),
        ("SOURCE THERE|OTHER SOURCE", |row| Cell::text_or_dash(row.other_source)),
    ];
    const IF_EMPTY: &str = "no differences";
}

published!(ConfigDifferenceRow, "topic config diff");

/// Runs `kr topic config diff`.
pub async fn run(args: &DiffArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let names: Vec<&str> =
        [Some(&args.topic), args.other.as_ref()].into_iter().flatten().map(|n| &**n).collect();
    let mut report = Report::default();
    let topics = successes(client.describe_topics(&names).await?, &mut report.failures);
    let targets: Vec<ConfigTarget> =
        topics.iter().map(|(name, _)| ConfigTarget::Topic(name.clone())).collect();
    let configs = edit::describe(&client, &targets).await?.into_iter().map(|(_, configs)| configs);
    let names = topics.into_iter().map(|(name, _)| name);
    let read = successes(names.zip(configs), &mut report.failures);
    if report.failures.is_empty() {
        report.items = match read.as_slice() {
            [(topic, configs)] => against_defaults(topic, configs),
            [(topic, configs), (other, theirs)] => compare_topics(topic, configs, other, theirs),
            _ => Vec::new(),
        };
    }
    let differs = !report.items.is_empty();
    let exit = context.show(&report)?;
    Ok(if differs && exit == Exit::DONE { Exit::CONDITION } else { exit })
}

/// Returns configs set on the topic whose value differs from the default.
fn against_defaults(topic: &str, configs: &[ConfigEntry]) -> Vec<ConfigDifferenceRow> {
    let row = |entry: &ConfigEntry| {
        topic_override(entry)?;
        let (value, source) = fallback(entry, ConfigSource::Topic).unzip();
        (entry.value != value).then(|| ConfigDifferenceRow {
            key: entry.name.clone(),
            topic: topic.to_owned(),
            value: entry.value.clone(),
            other: None,
            other_value: value,
            other_source: source.map(ConfigSource::name),
        })
    };
    configs.iter().filter_map(row).collect()
}

/// Returns configs set on one of the topics whose effective values differ.
fn compare_topics(
    topic: &str,
    configs: &[ConfigEntry],
    other: &str,
    theirs: &[ConfigEntry],
) -> Vec<ConfigDifferenceRow> {
    let row = |entry: &ConfigEntry| {
        let their = theirs.iter().find(|their| their.name == entry.name)?;
        let is_set = topic_override(entry).is_some() || topic_override(their).is_some();
        (is_set && entry.value != their.value).then(|| ConfigDifferenceRow {
            key: entry.name.clone(),
            topic: topic.to_owned(),
            value: entry.value.clone(),
            other: Some(other.to_owned()),
            other_value: their.value.clone(),
            other_source: Some(their.source.name()),
        })
    };
    configs.iter().filter_map(row).collect()
}
