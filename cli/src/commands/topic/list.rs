//! `kr topic list`: lists topics with partitions, replicas and health, and optionally their records, bytes and use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_health::Health;
use kr_maps::CollectMap;
use kr_ops::cluster::unconfirmed;
use kr_ops::manifest::config_value::show_value;
use kr_ops::topic::activity::{Activities, activities};
use kr_ops::topic::health::{HealthFacts, MinIsrUse, PartitionHealth};
use kr_ops::topic::measure::{self, Ends, ReplicaBytes};
use kr_ops::topic::pattern::NamePattern;
use kr_ops::topic::writes::LastWrite;
use kr_text::causes::with_causes;
use kr_text::duration::parse_with_unit;
use kr_text::size::human_bytes;

use super::unused;
use crate::commands::prelude::*;
use crate::context::unmatched::Matching;
use crate::context::warnings::warn_without_controller;
use crate::inputs::selection::health::HealthArgs;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::replication_factor::factor_cell;
use crate::output::{Column, Fetched};
use crate::process::discard::discard;

declare!("topic list", selects: Cluster, needs: [Quorum], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic list
  kr topic list 'orders.*' --regex --size --count
  kr topic list --under-replicated --offline
  kr topic list --unused 30d
  kr topic list --where 'replication_factor < 3 || retention.ms > 30d'
  kr topic list -o name | kr topic describe -";

/// Fields and headings of `--size`.
const SIZE_NAMES: &[&str] =
    &["size", "size_of_leaders", "size_of_all_replicas", "leader_bytes", "replica_bytes"];

/// Fields and headings of `--usage`.
const USAGE_NAMES: &[&str] = &["last_write", "last_write_ms", "written", "groups", "groups_complete"];

/// Arguments of `kr topic list`.
#[derive(Debug, Default, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", |names| names.help("Only show these topics; `-` reads them from standard input")))]
pub struct ListArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Include Kafka's internal topics
    #[arg(long = "include-internal")]
    internal: bool,
    /// Also show the size on disk, of the leaders and of all replicas
    #[arg(long)]
    size: bool,
    /// Also show the number of offsets, an upper limit for the number of records
    #[arg(long)]
    count: bool,
    /// Also show the last write, and the groups that read each topic
    #[arg(long)]
    usage: bool,
    /// Only show topics without a sign of use: no write in this time, such as 30d, no group and no connector
    #[arg(long, value_name = "DURATION", value_parser = parse_with_unit)]
    unused: Option<Duration>,
    /// Only show topics with config overrides, and list these
    #[arg(long, alias = "topics-with-overrides")]
    overrides: bool,
    #[command(flatten)]
    health: HealthArgs,
}

impl ListArgs {
    /// Returns the selected topics, and the first name or pattern that matches none.
    async fn find(&self, context: &mut Context) -> Result<(Vec<Arc<Topic>>, Option<String>), CliError> {
        let patterns = self.topics.patterns(context)?;
        let client = context.client().await?;
        if self.topics.is_empty() {
            let mut topics = client.list_shared_topics().await?;
            topics.retain(|topic| self.internal || !topic.is_internal);
            return Ok((topics, None));
        }

        let scopes = Vec::from_iter(patterns.iter().map(|(_, pattern)| pattern.scope()));
        let mut topics = client.list_topics_for(&scopes).await?;
        let listed: BTreeSet<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        let is_matched = |pattern: &NamePattern| match pattern {
            NamePattern::Literal(name) => listed.contains(name.as_str()),
            _ => listed.iter().any(|name| pattern.matches(name)),
        };
        let unmatched =
            patterns.iter().find(|(_, pattern)| !is_matched(pattern)).map(|(name, _)| name.clone());

        if self.topics.is_pattern() {
            topics.retain(|topic| self.internal || !topic.is_internal);
            topics.retain(|topic| patterns.iter().any(|(_, pattern)| pattern.matches(&topic.name)));
        } else {
            let names: BTreeSet<&String> = patterns.iter().map(|(name, _)| name).collect();
            topics.retain(|topic| names.contains(&topic.name));
        }
        Ok((topics.into_iter().map(Arc::new).collect(), unmatched))
    }
}

/// Values of configs by their names; null for a secret.
type Configs = BTreeMap<String, Option<String>>;

#[derive(Debug, Serialize, JsonSchema)]
struct TopicRow {
    name: String,
    id: Option<String>,
    internal: bool,
    partitions: usize,
    /// Lowest replica count among the partitions, after the reassignments in progress.
    replication_factor: usize,
    /// Partitions with replicas that are not in sync.
    under_replicated: usize,
    /// Partitions with fewer replicas in sync than min.insync.replicas. May be absent unless the line asks for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    under_min_isr: Option<usize>,
    /// Partitions with exactly min.insync.replicas in sync; absent if `under_min_isr` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    at_min_isr: Option<usize>,
    /// Partitions without a leader.
    offline: usize,
    /// End offsets minus start offsets, an upper bound because compaction and transactions leave gaps. Absent without
    /// `--count`, and null if a partition cannot be queried.
    #[serde(skip_serializing_if = "Option::is_none")]
    records_at_most: Fetched<i64>,
    /// Bytes on disk of the leader replicas; absent without `--size`, and null if any size is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    leader_bytes: Fetched<u64>,
    /// Bytes on disk of all replicas; absent without `--size`, and null if any size is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    replica_bytes: Fetched<u64>,
    /// Configs set on the topic itself; absent without `--overrides`.
    #[serde(skip_serializing_if = "Option::is_none")]
    overrides: Fetched<Configs>,
    /// Partitions that are being reassigned; null if that is unknown.
    reassigning: Option<usize>,
    /// Highest timestamp of its records, in milliseconds since 1970; absent without `--usage`, and null if it is unknown or
    /// there are no records.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_write_ms: Fetched<i64>,
    /// True if it has ever had a record; absent without `--usage`, and null if it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    written: Fetched<bool>,
    /// Known groups that read it; absent without `--usage`, and null if none is known and some could not be examined.
    #[serde(skip_serializing_if = "Option::is_none")]
    groups: Fetched<Vec<String>>,
    /// True if all groups could be examined, so that no other one reads it; absent without `--usage`.
    #[serde(skip_serializing_if = "Option::is_none")]
    groups_complete: Option<bool>,
    /// Highest replica count among the partitions; null if all have the same.
    highest_replication_factor: Option<usize>,
    /// Effective values of the configs that `--where`, `--columns` or `--sort-by` names; absent without any.
    #[serde(skip_serializing_if = "Option::is_none")]
    effective_configs: Option<Configs>,
    /// State of the worst partition.
    #[serde(skip)]
    worst: Health,
    /// Partitions in that state.
    #[serde(skip)]
    worst_count: usize,
    #[serde(skip)]
    last_write: LastWrite,
    /// True if the health is uncertain because no controller responds.
    #[serde(skip)]
    is_doubtful: bool,
}

impl TopicRow {
    /// Builds the row of a topic, with the fields whose data was fetched.
    fn of(topic: &Topic, found: &TopicData) -> Self {
        let min_isr = found.health.min_isr.get(&topic.name);
        let health: Vec<_> =
            topic.partitions.iter().map(|partition| found.health.judge(topic, partition)).collect();
        let count =
            |matches: fn(PartitionHealth) -> bool| health.iter().filter(|health| matches(**health)).count();
        let worst = health.iter().map(|health| health.state).max().unwrap_or(Health::Well);
        let bytes = found.bytes.as_ref().map(|bytes| bytes.topic(topic));
        let reassignments = &found.health.reassignments;
        let factor = reassignments.replication_factor(topic);
        // The count is unknown if the state of any partition is.
        let reassigning: Option<usize> = topic
            .partitions
            .iter()
            .map(|partition| reassignments.is_reassigning(&topic.name, partition).map(usize::from))
            .sum();
        let activities = found.activities.as_ref();
        let last_write =
            activities.and_then(|all| all.last_writes.get(&topic.name).copied()).unwrap_or_default();

        Self {
            name: topic.name.clone(),
            id: topic.id.map(|id| id.to_string()),
            internal: topic.is_internal,
            partitions: topic.partitions.len(),
            replication_factor: factor.lowest,
            highest_replication_factor: factor.is_mixed().then_some(factor.highest),
            under_replicated: count(|health| health.is_under_replicated),
            under_min_isr: min_isr.map(|_| count(|health| health.is_under_min_isr)),
            at_min_isr: min_isr.map(|_| count(|health| health.is_at_min_isr)),
            offline: count(|health| health.is_offline),
            records_at_most: found.ends.as_ref().map(|ends| ends.records(topic)),
            leader_bytes: bytes.map(|bytes| bytes.leaders),
            replica_bytes: bytes.map(|bytes| bytes.replicas),
            overrides: found.overrides.as_ref().map(|all| all.get(&topic.name).cloned()),
            reassigning,
            last_write_ms: activities
                .map(|_| if let LastWrite::At(ms) = last_write { Some(ms) } else { None }),
            written: activities
                .map(|_| (last_write != LastWrite::Unknown).then_some(last_write != LastWrite::Never)),
            groups: activities.map(|all| {
                let known = all.users.groups(&topic.name);
                (!known.is_empty() || all.users.unknown_groups.is_empty()).then(|| known.to_vec())
            }),
            groups_complete: activities.map(|all| all.users.unknown_groups.is_empty()),
            effective_configs: found.named_configs.get(&topic.name).cloned(),
            worst,
            worst_count: health.iter().filter(|health| health.state == worst).count(),
            last_write,
            is_doubtful: found.is_doubtful,
        }
    }

    fn health(&self) -> Cell {
        let count = self.worst_count;
        let (text, style) = match self.worst {
            Health::Offline => (format!("{count} offline"), TextStyle::Bad),
            Health::UnderMin => (format!("{count} below min ISR"), TextStyle::Bad),
            Health::UnderReplicated => (format!("{count} under-replicated"), TextStyle::Warning),
            _ if self.is_doubtful => ("unconfirmed".to_owned(), TextStyle::Warning),
            Health::Reassigned => (format!("{count} reassigning"), TextStyle::Plain),
            Health::NotPreferred | Health::Well => ("ok".to_owned(), TextStyle::Good),
        };
        Cell::text(text).styled(style)
    }

    fn last_write(&self) -> Cell {
        match self.last_write {
            LastWrite::At(ms) => Cell::time(ms),
            LastWrite::Never => Cell::text("never"),
            LastWrite::Deleted => Cell::text("records deleted"),
            LastWrite::Unsupported | LastWrite::Unknown => Cell::text("unknown"),
        }
    }

    fn groups(&self) -> Cell {
        let known = self.groups.iter().flatten().flatten().map(String::as_str);
        Cell::list(known.chain((self.groups_complete == Some(false)).then_some("unknown")))
    }

    fn configs(&self) -> String {
        let overrides = self.overrides.iter().flatten().flatten();
        let texts = overrides
            .map(|(key, value)| format!("{key}={}", show_value(key, value.as_deref().unwrap_or("(secret)"))));
        texts.collect::<Vec<_>>().join(" ")
    }
}

impl Item for TopicRow {
    const KIND: &'static str = "kr.topic.list/v1";
    fn write(items: &[Self], page: &mut Page) {
        // All rows have the same fields.
        let has = |is_fetched: fn(&Self) -> bool| items.first().is_some_and(is_fetched);
        let has_size = has(|row| row.leader_bytes.is_some());
        let has_usage = has(|row| row.groups.is_some());
        let columns: [(bool, Column<'_, Self>); 10] = [
            (true, ("TOPIC|NAME", |row| Cell::text(&row.name))),
            (true, ("PARTITIONS", |row| Cell::number(row.partitions))),
            (
                true,
                ("REPLICATION FACTOR", |row| {
                    factor_cell(row.replication_factor, row.highest_replication_factor)
                }),
            ),
            (
                has(|row| row.records_at_most.is_some()),
                ("RECORDS AT MOST", |row| Cell::maybe(row.records_at_most.flatten())),
            ),
            (has_size, ("SIZE OF LEADERS", |row| Cell::maybe(row.leader_bytes.flatten().map(human_bytes)))),
            (
                has_size,
                ("SIZE OF ALL REPLICAS", |row| Cell::maybe(row.replica_bytes.flatten().map(human_bytes))),
            ),
            (has_usage, ("LAST WRITE", Self::last_write)),
            (has_usage, ("GROUPS", Self::groups)),
            (true, ("HEALTH", Self::health)),
            (has(|row| row.overrides.is_some()), ("CONFIGS", |row| Cell::text(row.configs()))),
        ];
        let shown = columns.into_iter().filter(|(is_shown, _)| *is_shown);
        let shown: Vec<Column<'_, Self>> = shown.map(|(_, column)| column).collect();
        let mut table = Table::of_items(items, &shown);

        for key in items.iter().take(1).flat_map(|row| &row.effective_configs).flat_map(Configs::keys) {
            let cell = |row: &Self| {
                Cell::config(
                    key,
                    row.effective_configs.as_ref().and_then(|configs| configs.get(key)?.as_deref()),
                )
            };
            table.add_column(key, items.iter().map(cell).collect());
        }
        page.table_or(&table, "no topics");
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(TopicRow, "topic list", "topic get");

/// Optional data beyond the metadata.
#[derive(Default)]
struct TopicData {
    health: HealthFacts,
    is_doubtful: bool,
    overrides: Option<BTreeMap<String, Configs>>,
    /// Effective values of the configs that the line names, by topic.
    named_configs: BTreeMap<String, Configs>,
    ends: Option<Ends>,
    bytes: Option<ReplicaBytes>,
    activities: Option<Activities>,
}

/// Runs `kr topic list`. Data that costs further requests is read only if an option or a column asks for it.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (listed, unmatched) = args.find(context).await?;
    let client = context.client().await?;
    let mut topics: Vec<&Topic> = listed.iter().map(Arc::as_ref).collect();

    let health_filter = args.health;
    let needs_min_isr =
        health_filter.needs_min_isr() || context.view.asks_for(&["under_min_isr", "at_min_isr"]);
    let min_isr_use = if needs_min_isr { MinIsrUse::Required } else { MinIsrUse::WorstState };
    let facts = HealthFacts::look_up(&client, &topics, min_isr_use).await;
    let mut found = TopicData { health: facts, ..TopicData::default() };
    topics.retain(|topic| {
        let is_wanted = |partition| health_filter.wants(found.health.judge(topic, partition));
        health_filter.wants_all() || topic.partitions.iter().any(is_wanted)
    });

    let shows_overrides = args.overrides || context.view.asks_for(&["overrides", "configs"]);
    let mut failures =
        read_configs(&client, &topics, shows_overrides, &context.view.named_configs(), &mut found).await?;
    if args.overrides {
        let overrides = |topic: &Topic| found.overrides.as_ref()?.get(&topic.name);
        topics.retain(|topic| overrides(topic).is_some_and(|own| !own.is_empty()));
    }

    if let Some(period) = args.unused {
        found.activities = Some(unused::select(&client, &mut topics, period, &mut failures, context).await);
    } else if args.usage || context.view.asks_for(USAGE_NAMES) {
        let activities = activities(&client, &topics).await?;
        warn_of_unknown_use(&activities, context);
        found.activities = Some(activities);
    }

    if args.count || context.view.asks_for(&["records", "records_at_most"]) {
        let partitions = measure::all_partitions(topics.iter().copied());
        found.ends = Some(Ends::of(&client, &partitions).await);
    }
    if args.size || context.view.asks_for(SIZE_NAMES) {
        let (bytes, failed) = ReplicaBytes::of(&client, &topics).await;
        for (broker, error) in failed {
            context.warning(format!("no sizes from broker {broker}: {}", with_causes(&error)));
        }
        found.bytes = Some(bytes);
    }

    // In a plain list, stale metadata is only a warning. With a health filter it is a failure, because unhealthy
    // topics may be missing.
    if health_filter.wants_all() {
        found.is_doubtful = warn_without_controller(&client, context).await;
    } else {
        failures.extend(unconfirmed::doubts(&client).await);
    }
    failures.extend(found.health.unjudged.take());

    let rows = topics.iter().map(|topic| TopicRow::of(topic, &found));
    let mut report = Report { failures, ..Report::of(rows.collect()) };
    let exit = Exit::of(&report);
    context.keep_matching(&mut report.items)?;
    context.show(&report)?;
    if let Some(name) = unmatched {
        let patterns = args.topics.pattern_args();
        context.note_unmatched("topic", &name, Matching::from_options(patterns.regex, patterns.prefix));
    }
    discard((report, listed));
    Ok(exit)
}

fn warn_of_unknown_use(activities: &Activities, context: &mut Context) {
    if !activities.users.only_hides_groups
        && let Some(failure) = activities.users.unknown_groups.first()
    {
        context.warning(format!("other groups may read these topics too: {}", failure.message));
    }
    if activities.last_writes.values().any(|last_write| *last_write == LastWrite::Unsupported) {
        context.warning("showing the time of the last write needs Kafka 3.0 or newer; --unused still works");
    }
}

/// Reads the overrides of the topics if they are shown, and the effective values of the `named` configs. Returns the
/// failures of the topics whose configs stay unknown.
async fn read_configs(
    client: &Client,
    topics: &[&Topic],
    shows_overrides: bool,
    named: &BTreeSet<&str>,
    found: &mut TopicData,
) -> Result<Vec<Failure>, CliError> {
    let mut failures = Vec::new();
    if topics.is_empty() || !shows_overrides && named.is_empty() {
        return Ok(failures);
    }

    found.overrides = shows_overrides.then(BTreeMap::new);
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    for (target, configs) in client.describe_all_configs(&targets, ConfigDetail::default()).await? {
        let ConfigTarget::Topic(name) = target else { continue };
        let configs = configs.map_err(|error| failures.push(Failure::of(name.as_str(), &error))).ok();

        if !named.is_empty() {
            let value = |key: &str| effective_value(configs.as_deref()?, key);
            let values = named.iter().map(|key| ((*key).to_owned(), value(key))).collect_map();
            found.named_configs.insert(name.clone(), values);
        }
        if let Some((overrides, configs)) = found.overrides.as_mut().zip(configs) {
            let own = configs.into_iter().filter(|config| config.source == ConfigSource::Topic);
            overrides.insert(name, own.map(|config| (config.name, config.value)).collect_map());
        }
    }
    Ok(failures)
}

/// Returns the value of a config. A local retention of -2 stands for the whole retention.
fn effective_value(configs: &[ConfigEntry], key: &str) -> Option<String> {
    let value = configs.iter().find(|config| config.name == key)?.value.clone()?;
    match key.strip_prefix("local.") {
        Some(whole) if value == "-2" => effective_value(configs, whole),
        _ => Some(value),
    }
}
