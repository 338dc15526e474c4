//! `kr logdir list`: shows the disk usage by directory, broker or topic.

use std::collections::BTreeMap;

use kr_client::admin::{LogDir, LogDirs};
use kr_text::causes::with_causes;
use kr_text::size::human_bytes;

use super::{describe_directories, failures};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;

declare!("logdir list", selects: Cluster, needs: []);

/// Arguments of `kr logdir list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show these brokers: 1, 1-3 or 0,2-4
    #[arg(long = "broker", value_name = "IDS", add = Names::BROKERS)]
    brokers: Vec<BrokerSet>,
    /// Sum up by directory, broker or topic
    #[arg(long, value_enum, default_value_t)]
    by: By,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum By {
    /// One row per directory
    #[default]
    Dir,
    /// One row per broker
    Broker,
    /// One row per topic, over all replicas
    Topic,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
struct LogdirRow {
    broker: Option<i32>,
    /// Path of the directory on its broker.
    dir: Option<String>,
    topic: Option<String>,
    replicas: usize,
    /// Bytes of all replicas.
    bytes: u64,
    /// Bytes of the volume; null on clusters older than 3.3.
    total_bytes: Option<i64>,
    /// Bytes that are free; null on clusters older than 3.3.
    usable_bytes: Option<i64>,
    /// Why the directory cannot be used; null when it can.
    error: Option<String>,
}

fn bytes_cell(bytes: Option<i64>) -> Cell {
    Cell::maybe(bytes.and_then(|bytes| u64::try_from(bytes).ok()).map(human_bytes))
}

impl Item for LogdirRow {
    const KIND: &'static str = "kr.logdir.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("BROKER", |row| Cell::maybe(row.broker)),
        ("TOPIC", |row| Cell::text_or_dash(row.topic.as_deref())),
        ("DIRECTORY|DIR", |row| Cell::text_or_dash(row.dir.as_deref())),
        ("REPLICAS", |row| Cell::number(row.replicas)),
        ("SIZE", |row| Cell::number(human_bytes(row.bytes))),
        ("TOTAL", |row| bytes_cell(row.total_bytes)),
        ("FREE", |row| bytes_cell(row.usable_bytes)),
        ("STATE", |row| match &row.error {
            Some(error) => Cell::text(error).styled(TextStyle::Bad),
            None => Cell::text("ok").styled(TextStyle::Good),
        }),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["TOPIC"];
    const IF_EMPTY: &str = "no matching log directories";

    fn name(&self) -> String {
        let broker = self.broker.map(|id| id.to_string());
        match (broker, &self.dir, &self.topic) {
            (Some(broker), Some(dir), _) => format!("{broker}:{dir}"),
            (Some(broker), None, _) => broker,
            (None, _, topic) => topic.clone().unwrap_or_default(),
        }
    }
}

published!(LogdirRow, "logdir list");

/// Runs `kr logdir list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let dirs = describe_directories(&client, &BrokerSet::ids(&args.brokers), None).await?;
    let failures = failures(&dirs);
    let items = match args.by {
        By::Dir => by_dir(&dirs),
        By::Broker => by_broker(&dirs),
        By::Topic => by_topic(&dirs),
    };
    context.show_list(Report { items, failures, applied: None })
}

fn row(dir: &LogDir) -> LogdirRow {
    LogdirRow {
        replicas: dir.replicas.len(),
        bytes: dir.replicas.iter().filter_map(|replica| u64::try_from(replica.bytes).ok()).sum(),
        total_bytes: dir.total_bytes,
        usable_bytes: dir.usable_bytes,
        error: dir.failure.as_ref().map(|error| with_causes(error)),
        ..LogdirRow::default()
    }
}

fn successful_responses(dirs: &LogDirs) -> impl Iterator<Item = (i32, &Vec<LogDir>)> {
    dirs.iter().filter_map(|(broker, dirs)| Some((broker.0, dirs.as_ref().ok()?)))
}

fn by_dir(dirs: &LogDirs) -> Vec<LogdirRow> {
    let row = |broker: i32, dir: &LogDir| LogdirRow {
        broker: Some(broker),
        dir: Some(dir.path.clone()),
        ..row(dir)
    };
    successful_responses(dirs)
        .flat_map(|(broker, dirs)| dirs.iter().map(move |dir| row(broker, dir)))
        .collect()
}

fn by_broker(dirs: &LogDirs) -> Vec<LogdirRow> {
    let sum = |(broker, dirs): (i32, &Vec<LogDir>)| {
        let mut all = LogdirRow { broker: Some(broker), ..LogdirRow::default() };
        for dir in dirs {
            let one = row(dir);
            all.replicas += one.replicas;
            all.bytes += one.bytes;
            // Directories may share a volume, so the sizes of volumes cannot be added.
            if dirs.len() == 1 {
                (all.total_bytes, all.usable_bytes) = (one.total_bytes, one.usable_bytes);
            }
            all.error = all.error.or(one.error);
        }
        all
    };
    successful_responses(dirs).map(sum).collect()
}

fn by_topic(dirs: &LogDirs) -> Vec<LogdirRow> {
    let mut topics: BTreeMap<String, LogdirRow> = BTreeMap::new();
    for replica in successful_responses(dirs).flat_map(|(_, dirs)| dirs).flat_map(|dir| &dir.replicas) {
        let name = replica.partition.topic.to_string();
        let row = topics
            .entry(name.clone())
            .or_insert_with(|| LogdirRow { topic: Some(name), ..LogdirRow::default() });
        row.replicas += 1;
        row.bytes += u64::try_from(replica.bytes).unwrap_or(0);
    }
    topics.into_values().collect()
}
