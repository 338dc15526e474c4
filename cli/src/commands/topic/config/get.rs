//! `kr topic config get`: shows values with their source, and all details with `-o wide` or as JSON.

use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget};
use kr_ops::config::unknown_key;
use kr_ops::manifest::config_value::show_value;

use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;

declare!("topic config get", selects: Cluster, needs: [], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr topic config get orders
  kr topic config get orders --all -o wide
  kr topic config get orders payments retention.ms";

const TOPICS_THEN_KEYS: Names = Names::AnyOf(&[Names::TOPICS, Names::Later(&Names::TopicConfigs)]);

/// Arguments of `kr topic config get`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", |names| names.add(TOPICS_THEN_KEYS)))]
pub struct GetArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Include defaults and inherited values
    #[arg(long)]
    all: bool,
    /// Only show this key, even if it has its default value; may be repeated
    #[arg(short = 'k', long = "key", value_name = "KEY", value_delimiter = ',', add = Names::TopicConfigs)]
    keys: Vec<String>,
}

/// Configs of one topic.
#[derive(Debug, Serialize, JsonSchema)]
struct TopicConfigRow {
    topic: String,
    configs: Vec<ConfigRow>,
}

/// Row of CSV.
#[derive(Serialize, JsonSchema)]
struct ConfigLine<'a> {
    topic: &'a str,
    #[serde(flatten)]
    config: &'a ConfigRow,
}

/// Config of a topic; also printed by `kr topic describe`.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ConfigRow {
    /// Name of the config, such as `retention.ms`.
    pub name: String,
    /// Effective value; null if it is a secret or not set.
    pub value: Option<String>,
    /// Source of the value: topic, broker, broker-default, static, default.
    pub source: &'static str,
    /// True if the value is kept secret.
    pub sensitive: bool,
    /// True if it cannot be changed while the brokers run.
    pub read_only: bool,
    /// `boolean`, `int`, `list` and so on; null on clusters older than 2.6.
    #[serde(rename = "type")]
    pub value_type: Option<&'static str>,
    /// All sources of the config, in order of precedence.
    pub synonyms: Vec<SynonymRow>,
    /// Documentation from Kafka; null on clusters older than 2.6.
    pub documentation: Option<String>,
}

/// Source of a config with its value.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct SynonymRow {
    name: String,
    value: Option<String>,
    source: &'static str,
}

impl From<ConfigEntry> for ConfigRow {
    fn from(entry: ConfigEntry) -> Self {
        let synonyms = entry.synonyms.into_iter().map(|synonym| SynonymRow {
            name: synonym.name,
            value: synonym.value,
            source: synonym.source.name(),
        });
        Self {
            name: entry.name,
            value: entry.value,
            source: entry.source.name(),
            sensitive: entry.is_sensitive,
            read_only: entry.is_read_only,
            value_type: entry.value_type,
            synonyms: synonyms.collect(),
            documentation: entry.documentation,
        }
    }
}

impl ConfigRow {
    fn cell(&self) -> Cell {
        if self.sensitive { Cell::text("(secret)") } else { Cell::config(&self.name, self.value.as_deref()) }
    }

    fn synonyms(&self) -> String {
        let one = |synonym: &SynonymRow| {
            let value = show_value(&synonym.name, synonym.value.as_deref().unwrap_or("-"));
            format!("{}={value} ({})", synonym.name, synonym.source)
        };
        self.synonyms.iter().map(one).collect::<Vec<_>>().join(", ")
    }
}

/// Returns a table of configs with a single header for any number of topics.
pub fn table<'a>(configs: impl IntoIterator<Item = (&'a str, &'a ConfigRow)>) -> Table {
    let table = Table::of_items(
        &configs.into_iter().collect::<Vec<_>>(),
        &[
            ("TOPIC", |(topic, _)| Cell::text(topic)),
            ("CONFIG", |(_, config)| Cell::text(&config.name)),
            ("VALUE", |(_, config)| config.cell()),
            ("SOURCE", |(_, config)| Cell::text(config.source)),
            ("TYPE", |(_, config)| Cell::text_or_dash(config.value_type)),
            ("SYNONYMS", |(_, config)| Cell::text(config.synonyms())),
            ("DOCUMENTATION", |(_, config)| Cell::text_or_dash(config.documentation.as_deref())),
        ],
    );
    table.wide_after(4)
}

impl Item for TopicConfigRow {
    const KIND: &'static str = "kr.topic.config.get/v1";

    fn write(items: &[Self], page: &mut Page) {
        let rows = items.iter().flat_map(|item| item.configs.iter().map(|row| (item.topic.as_str(), row)));
        page.csv_rows(rows.clone().map(|(topic, config)| ConfigLine { topic, config }));
        page.table_or(&table(rows), "no overrides; use --all to show defaults");
    }

    fn name(&self) -> String {
        self.topic.clone()
    }
}

published!(TopicConfigRow, "topic config get");

/// Runs `kr topic config get`.
pub async fn run(args: &GetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut selection = args.topics.clone();
    let keys = [selection.take_config_keys(), args.keys.clone()].concat();

    let mut report = Report::default();
    let topics = selection.find_existing(context, false, &mut report.failures).await?;
    let client = context.client().await?;
    let detail = ConfigDetail { synonyms: true, documentation: true, keys: None };
    for (topic, configs) in super::read_configs(&client, &topics, detail, &mut report.failures).await? {
        let is_wanted = |config: &ConfigEntry| match keys.as_slice() {
            [] => args.all || config.source == ConfigSource::Topic,
            keys => keys.contains(&config.name),
        };
        for key in keys.iter().filter(|key| !configs.iter().any(|config| config.name == **key)) {
            context.warning(unknown_key::warning(&ConfigTarget::Topic(topic.name.clone()), key, &configs));
        }
        let configs = configs.into_iter().filter(is_wanted).map(ConfigRow::from).collect();
        report.items.push(TopicConfigRow { topic: topic.name, configs });
    }
    context.show(&report)
}
