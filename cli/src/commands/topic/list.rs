//! `kr topic list`: lists topics with partitions, replicas and health, and optionally their records, bytes and use.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_health::Health;
use kr_maps::CollectMap;
use kr_ops::cluster::unconfirmed;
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
use crate::output::Column;
use crate::output::rows::replication_factor::factor_cell;
use crate::process::discard::discard;

declare!("topic list", selects: Cluster, needs: [Quorum], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic list
  kr topic list 'orders.*' --regex --size --count
  kr topic list --under-replicated --offline
  kr topic list --unused 30d
  kr topic list -o name | kr topic describe -";

/// Fields and headings of `--size`.
const SIZE_NAMES: &[&str] =
    &["size", "size_of_leaders", "size_of_all_replicas", "leader_bytes", "replica_bytes"];

/// Fields and headings of `--usage`.
const USAGE_NAMES: &[&str] = &["last_write", "last_write_ms", "written", "groups", "groups_complete"];

/// Arguments of `kr topic list`.
#[derive(Debug, Default, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    /// Only show the topic with this name
    #[arg(value_name = "NAME", add = Names::TOPICS, add = Dash::PipedNames)]
    name: Option<String>,
    /// Treat NAME as a regular expression that matches whole names
    #[arg(long, requires = "name", conflicts_with = "prefix")]
    regex: bool,
    /// Treat NAME as a name prefix
    #[arg(long, requires = "name")]
    prefix: bool,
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
    fn pattern(&self) -> Result<Option<NamePattern>, CliError> {
        self.name.as_ref().map(|name| NamePattern::read(name, self.regex, self.prefix)).transpose()
    }

    fn wants(&self, topic: &Topic, pattern: Option<&NamePattern>) -> bool {
        let is_named = pattern.is_none_or(|pattern| pattern.matches(&topic.name));
        let is_visible = self.internal || !topic.is_internal || pattern.is_some_and(NamePattern::is_literal);
        is_named && is_visible
    }
}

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
    /// Partitions with fewer replicas in sync than min.insync.replicas; may be null unless it was asked for, or replicas are out of sync.
    under_min_isr: Option<usize>,
    /// Partitions with exactly min.insync.replicas in sync; null if `under_min_isr` is.
    at_min_isr: Option<usize>,
    /// Partitions without a leader.
    offline: usize,
    /// End offsets minus start offsets, an upper bound because compaction and transactions leave gaps. Null if not
    /// requested or if a partition cannot be queried.
    records_at_most: Option<i64>,
    /// Bytes on disk of the leader replicas; null if not requested or if any size is unknown.
    leader_bytes: Option<u64>,
    /// Bytes on disk of all replicas; null if not requested or if any size is unknown.
    replica_bytes: Option<u64>,
    /// Configs set on the topic itself; null unless asked for.
    overrides: Option<BTreeMap<String, Option<String>>>,
    /// Partitions that are being reassigned; null if that is unknown.
    reassigning: Option<usize>,
    /// Highest timestamp of its records, in milliseconds since 1970; null unless asked for, known, and there are records.
    last_write_ms: Option<i64>,
    /// True if it has ever had a record; null unless asked for and known.
    written: Option<bool>,
    /// Known groups that read it; null unless asked for.
    groups: Option<Vec<String>>,
    /// True if all groups could be examined, so that no other one reads it; null unless asked for.
    groups_complete: Option<bool>,
    /// Highest replica count among the partitions; null if all have the same.
    highest_replication_factor: Option<usize>,
    /// State of the worst partition.
    #[serde(skip)]
    worst: Health,
    /// Partitions in that state.
    #[serde(skip)]
    worst_count: usize,
    #[serde(skip)]
    last_write: LastWrite,
    #[serde(skip)]
    shows: OptionalColumns,
}

/// Optional columns.
#[derive(Clone, Copy, Debug, Default)]
struct OptionalColumns {
    /// True if the health is uncertain because no controller responds.
    is_doubtful: bool,
    size: bool,
    count: bool,
    usage: bool,
    overrides: bool,
}

impl TopicRow {
    /// Builds the row of a topic. Fields whose data was not requested or is unknown are `None`.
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
            records_at_most: found.ends.as_ref().and_then(|ends| ends.records(topic)),
            leader_bytes: bytes.and_then(|bytes| bytes.leaders),
            replica_bytes: bytes.and_then(|bytes| bytes.replicas),
            overrides: found.overrides.as_ref().and_then(|all| all.get(&topic.name).cloned()),
            reassigning,
            last_write_ms: if let LastWrite::At(ms) = last_write { Some(ms) } else { None },
            written: (last_write != LastWrite::Unknown).then_some(last_write != LastWrite::Never),
            groups: activities.map(|all| all.users.groups(&topic.name).to_vec()),
            groups_complete: activities.map(|all| all.users.unknown_groups.is_empty()),
            worst,
            worst_count: health.iter().filter(|health| health.state == worst).count(),
            last_write,
            shows: OptionalColumns {
                usage: found.activities.is_some(),
                is_doubtful: found.is_doubtful,
                size: found.bytes.is_some(),
                count: found.ends.is_some(),
                overrides: found.overrides.is_some(),
            },
        }
    }

    fn health(&self) -> Cell {
        let count = self.worst_count;
        let (text, style) = match self.worst {
            Health::Offline => (format!("{count} offline"), TextStyle::Bad),
            Health::UnderMin => (format!("{count} below min ISR"), TextStyle::Bad),
            Health::UnderReplicated => (format!("{count} under-replicated"), TextStyle::Warning),
            _ if self.shows.is_doubtful => ("unconfirmed".to_owned(), TextStyle::Warning),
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
        let known = self.groups.iter().flatten().map(String::as_str);
        Cell::list(known.chain((self.groups_complete == Some(false)).then_some("unknown")))
    }

    fn configs(&self) -> String {
        let overrides = self.overrides.iter().flatten();
        let texts = overrides.map(|(key, value)| format!("{key}={}", value.as_deref().unwrap_or("(secret)")));
        texts.collect::<Vec<_>>().join(" ")
    }
}

impl Item for TopicRow {
    const KIND: &'static str = "kr.topic.list/v1";
    fn write(items: &[Self], page: &mut Page) {
        let shows = items.first().map(|row| row.shows).unwrap_or_default();
        let columns: [(bool, Column<'_, Self>); 10] = [
            (true, ("TOPIC|NAME", |row| Cell::text(&row.name))),
            (true, ("PARTITIONS", |row| Cell::number(row.partitions))),
            (
                true,
                ("REPLICATION FACTOR", |row| {
                    factor_cell(row.replication_factor, row.highest_replication_factor)
                }),
            ),
            (shows.count, ("RECORDS AT MOST", |row| Cell::maybe(row.records_at_most))),
            (shows.size, ("SIZE OF LEADERS", |row| Cell::maybe(row.leader_bytes.map(human_bytes)))),
            (shows.size, ("SIZE OF ALL REPLICAS", |row| Cell::maybe(row.replica_bytes.map(human_bytes)))),
            (shows.usage, ("LAST WRITE", Self::last_write)),
            (shows.usage, ("GROUPS", Self::groups)),
            (true, ("HEALTH", Self::health)),
            (shows.overrides, ("CONFIGS", |row| Cell::text(row.configs()))),
        ];
        let shown = columns.into_iter().filter(|(is_shown, _)| *is_shown);
        let shown: Vec<Column<'_, Self>> = shown.map(|(_, column)| column).collect();
        page.table_or(&Table::of_items(items, &shown), "no topics");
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
    overrides: Option<BTreeMap<String, BTreeMap<String, Option<String>>>>,
    ends: Option<Ends>,
    bytes: Option<ReplicaBytes>,
    activities: Option<Activities>,
}

/// Runs `kr topic list`. Data that costs further requests is read only if an option or a column asks for it.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let pattern = args.pattern()?;
    let client = context.client().await?;
    let listed: Vec<Arc<Topic>> = match &pattern {
        Some(pattern) => {
            client.list_topics_for(&[pattern.scope()]).await?.into_iter().map(Arc::new).collect()
        }
        None => client.list_shared_topics().await?,
    };
    let is_unmatched =
        pattern.as_ref().is_some_and(|name| !listed.iter().any(|topic| name.matches(&topic.name)));
    let mut topics: Vec<&Topic> =
        listed.iter().map(Arc::as_ref).filter(|topic| args.wants(topic, pattern.as_ref())).collect();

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

    if (args.overrides || context.view.asks_for(&["overrides", "configs"])) && !topics.is_empty() {
        let overrides = overrides(&client, &topics).await?;
        if args.overrides {
            topics.retain(|topic| overrides.get(&topic.name).is_some_and(|own| !own.is_empty()));
        }
        found.overrides = Some(overrides);
    }

    let mut failures = Vec::new();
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
    let report = Report { failures, ..Report::of(rows.collect()) };
    let exit = context.show(&report)?;
    if is_unmatched && let Some(name) = &args.name {
        context.note_unmatched("topic", name, Matching::from_options(args.regex, args.prefix));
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

/// Returns the configs that are set on the topics themselves.
async fn overrides(
    client: &Client,
    topics: &[&Topic],
) -> Result<BTreeMap<String, BTreeMap<String, Option<String>>>, CliError> {
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    let mut all = BTreeMap::new();
    for (target, configs) in client.describe_all_configs(&targets, ConfigDetail::default()).await? {
        let ConfigTarget::Topic(name) = target else { continue };
        let own = configs?.into_iter().filter(|config| config.source == ConfigSource::Topic);
        all.insert(name, own.map(|config| (config.name, config.value)).collect_map());
    }
    Ok(all)
}
