//! `kr logdir describe`: lists the replicas in log directories with size and lag.

use kr_text::size::human_bytes;

use super::{describe_directories, failures};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;
use crate::inputs::selection::patterns::TopicFilter;

declare!("logdir describe", selects: Cluster, needs: []);

/// Arguments of `kr logdir describe`.
#[derive(Debug, Args)]
pub struct DescribeArgs {
    /// Only show these brokers: 1, 1-3 or 0,2-4
    #[arg(value_name = "BROKER", add = Names::BROKERS, add = Dash::PipedNames)]
    brokers: Vec<BrokerSet>,
    #[command(flatten)]
    topics: TopicFilter,
}

#[derive(Debug, Serialize, JsonSchema)]
struct LogdirReplicaRow {
    broker: i32,
    /// Path of the directory on its broker.
    dir: String,
    topic: String,
    partition: i32,
    bytes: i64,
    /// Records behind the high watermark. For a future replica, records behind the current replica.
    offset_lag: i64,
    /// True if the replica is being moved to this directory.
    future: bool,
}

impl Item for LogdirReplicaRow {
    const KIND: &'static str = "kr.logdir.describe/v1";
    const COLUMNS: Columns<Self> = &[
        ("BROKER", |row| Cell::number(row.broker)),
        ("DIRECTORY|DIR", |row| Cell::text(&row.dir)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("SIZE", |row| Cell::number(human_bytes(u64::try_from(row.bytes).unwrap_or(0)))),
        ("LAG|OFFSET LAG", |row| Cell::number(row.offset_lag)),
        ("STATE", |row| match (row.future, row.offset_lag) {
            (true, _) => Cell::text("being copied").styled(TextStyle::Warning),
            (false, 0) => Cell::text("in use"),
            (false, _) => Cell::text("behind").styled(TextStyle::Warning),
        }),
    ];
    const IF_EMPTY: &str = "no matching replicas";

    fn name(&self) -> String {
        format!("{}-{}@{}:{}", self.topic, self.partition, self.broker, self.dir)
    }
}

published!(LogdirReplicaRow, "logdir describe");

/// Runs `kr logdir describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = args.topics.names(context).await?;
    let client = context.client().await?;
    let topics = (!names.is_empty()).then_some(names.as_slice());
    let dirs = describe_directories(&client, &BrokerSet::ids(&args.brokers), topics).await?;
    let failures = failures(&dirs);
    let mut items = Vec::new();
    for (broker, dirs) in &dirs {
        for dir in dirs.iter().flatten() {
            items.extend(dir.replicas.iter().map(|replica| LogdirReplicaRow {
                broker: broker.0,
                dir: dir.path.clone(),
                topic: replica.partition.topic.to_string(),
                partition: replica.partition.partition.0,
                bytes: replica.bytes,
                offset_lag: replica.offset_lag,
                future: replica.is_future,
            }));
        }
    }
    items.sort_by(|a, b| {
        (a.broker, &a.dir, &a.topic, a.partition).cmp(&(b.broker, &b.dir, &b.topic, b.partition))
    });
    context.show_list(Report { items, failures, applied: None })
}
