//! `kr logdir move orders-0@2:/data/b`: moves replicas between the directories of a broker.
//!
//! The broker copies the data in the background; `kr logdir describe` shows the progress.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use kr_client::admin::{LogDirs, TopicPartition};
use kr_ops::change::DirectoryMove;
use kr_ops::cluster::log_dirs::check_directory;
use kr_ops::reassign::directory_plan;
use kr_ops::send::Target;
use kr_ops::topic::partition_set::parse_partition;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;
use kr_wire::ids::PartitionId;

use super::describe_directories;
use crate::commands::prelude::*;

declare!("logdir move", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr logdir move orders-0@1:/data/disk2 --dry-run
  kr logdir move --drain 1:/data/disk2
  kr logdir move --rebalance 1";

/// Arguments of `kr logdir move`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct MoveArgs {
    /// Replica and its new directory: TOPIC-PARTITION@BROKER:/DIR
    #[arg(value_name = "MOVE", required_unless_present_any = ["drain", "rebalance"])]
    #[arg(add = Names::PARTITIONS, add = Dash::AsTyped)]
    moves: Vec<ReplicaMove>,
    /// Move all replicas out of this directory, into the others of its broker
    #[arg(long, value_name = "BROKER:/DIR", conflicts_with_all = ["moves", "rebalance"], add = Names::FreeText)]
    drain: Option<BrokerDirectory>,
    /// Balance the bytes in the directories of this broker
    #[arg(long, value_name = "BROKER", conflicts_with = "moves", add = Names::BROKERS)]
    rebalance: Option<i32>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Replica with its new directory.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ReplicaMove {
    partition: TopicPartition,
    broker: NodeId,
    dir: String,
}

impl FromStr for ReplicaMove {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("`{text}` is not TOPIC-PARTITION@BROKER:/DIR, for example orders-0@2:/data/b");
        let (partition, destination) = text.rsplit_once('@').ok_or_else(wrong)?;
        let partition = parse_partition(partition).map_err(|_| wrong())?;
        let BrokerDirectory { broker, dir } = destination.parse().map_err(|_| wrong())?;
        Ok(Self { partition, broker, dir })
    }
}

/// Log directory of a broker.
#[derive(Clone, Debug)]
struct BrokerDirectory {
    broker: NodeId,
    dir: String,
}

impl FromStr for BrokerDirectory {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("`{text}` is not BROKER:/DIR, for example 2:/data/b");
        let (broker, path) = text.split_once(":/").ok_or_else(wrong)?;
        let broker = broker.parse().ok().filter(|broker| *broker >= 0).ok_or_else(wrong)?;
        // Brokers report their directories without a slash at the end.
        Ok(Self { broker: NodeId(broker), dir: format!("/{}", path.trim_end_matches('/')) })
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct LogdirMoveRow {
    broker: i32,
    topic: String,
    partition: i32,
    from: String,
    to: String,
    bytes: i64,
    /// `started`, `is there` or `would be moved`.
    outcome: &'static str,
}

impl Item for LogdirMoveRow {
    const KIND: &'static str = "kr.logdir.move/v1";
    const COLUMNS: Columns<Self> = &[
        ("BROKER", |row| Cell::number(row.broker)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("FROM", |row| Cell::text(&row.from)),
        ("TO", |row| Cell::text(&row.to)),
        ("SIZE", |row| Cell::number(human_bytes(u64::try_from(row.bytes).unwrap_or(0)))),
        ("OUTCOME", |row| Cell::text(row.outcome)),
    ];
    const IF_EMPTY: &str = "nothing to move";

    fn name(&self) -> String {
        format!("{}-{}@{}:{}", self.topic, self.partition, self.broker, self.to)
    }
}

published!(LogdirMoveRow, "logdir move");

/// Runs `kr logdir move`.
pub async fn run(args: &MoveArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let (wanted_moves, dirs) = select_moves(args, &client).await?;
    let locations = locations(&dirs);

    let mut report = Report::default();
    let mut moves = Vec::new();
    let move_outcome = if args.change.dry_run { "would be moved" } else { "started" };
    for wanted in &wanted_moves {
        let broker_dirs = match dirs.get(&wanted.broker) {
            Some(Ok(broker_dirs)) => broker_dirs,
            Some(Err(error)) => {
                report.failures.push(Failure::of(format!("broker {}", wanted.broker), error));
                continue;
            }
            None => continue,
        };
        check_directory(wanted.broker, &wanted.dir, broker_dirs)?;

        // During a move, a broker has a future replica next to the current one.
        let current_replica = (wanted.broker, &wanted.partition, false);
        let future_replica = (wanted.broker, &wanted.partition, true);
        let Some(&(from, bytes)) = locations.get(&current_replica) else {
            return Err(CliError::failed(format!(
                "broker {} has no replica of {}",
                wanted.broker, wanted.partition
            ))
            .hint("list its replicas with `kr topic describe`"));
        };

        // A request for the current directory cancels a move to another one.
        let is_moving = locations.contains_key(&future_replica);
        let is_in_target = from == wanted.dir && !is_moving;
        let row = LogdirMoveRow {
            broker: wanted.broker.0,
            topic: wanted.partition.topic.to_string(),
            partition: wanted.partition.partition.0,
            from: from.to_owned(),
            to: wanted.dir.clone(),
            bytes,
            outcome: if is_in_target { "is there" } else { move_outcome },
        };
        if !is_in_target {
            moves.push(DirectoryMove {
                name: row.name(),
                partition: wanted.partition.clone(),
                broker: wanted.broker,
                from: row.from.clone(),
                to: row.to.clone(),
                bytes: u64::try_from(bytes).unwrap_or(0),
            });
        }
        report.items.push(row);
    }

    let intent = Intent::from(Change::MoveDirectories(moves));
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed
        .send_rows(context, report, |row| {
            Target::Replica(
                TopicPartition::new(row.topic.as_str(), PartitionId(row.partition)),
                NodeId(row.broker),
            )
        })
        .await
}

/// Returns the named or the planned moves, and the directories of their brokers.
async fn select_moves(args: &MoveArgs, client: &Client) -> Result<(Vec<ReplicaMove>, LogDirs), CliError> {
    let drained_broker = args.drain.as_ref().map(|drained| drained.broker);
    let Some(broker) = drained_broker.or(args.rebalance.map(NodeId)) else {
        refuse_duplicates(&args.moves)?;
        let brokers: BTreeSet<NodeId> = args.moves.iter().map(|wanted| wanted.broker).collect();
        let dirs = describe_directories(client, &Vec::from_iter(brokers), None).await?;
        return Ok((args.moves.clone(), dirs));
    };

    let mut described = describe_directories(client, &[broker], None).await?;
    let dirs = described.remove(&broker).expect("each requested broker has a result")?;
    let plan = match &args.drain {
        Some(drained) => directory_plan::drain(broker, &drained.dir, &dirs)?,
        None => directory_plan::rebalance(&dirs),
    };
    let moves = plan.into_iter().map(|(partition, dir)| ReplicaMove { partition, broker, dir });
    Ok((moves.collect(), LogDirs::from([(broker, Ok(dirs))])))
}

fn refuse_duplicates(moves: &[ReplicaMove]) -> Result<(), CliError> {
    let mut seen = BTreeSet::new();
    match moves.iter().find(|wanted| !seen.insert((wanted.broker, &wanted.partition))) {
        Some(ReplicaMove { partition, broker, .. }) => {
            Err(CliError::usage(format!("the replica of {partition} on broker {broker} is moved twice")))
        }
        None => Ok(()),
    }
}

/// Returns directory and size of each replica, by broker, partition, and whether it is the copy of a running move.
fn locations(dirs: &LogDirs) -> BTreeMap<(NodeId, &TopicPartition, bool), (&str, i64)> {
    let mut locations = BTreeMap::new();
    for (broker, known) in dirs {
        for dir in known.iter().flatten() {
            for replica in &dir.replicas {
                locations.insert(
                    (*broker, &replica.partition, replica.is_future),
                    (dir.path.as_str(), replica.bytes),
                );
            }
        }
    }
    locations
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn moves_can_be_parsed() {
        let wanted: ReplicaMove = "my-orders-10@2:/data/b".parse().unwrap();
        assert_eq!(wanted.partition, TopicPartition::new("my-orders", PartitionId(10)));
        assert_eq!((wanted.broker, wanted.dir.as_str()), (NodeId(2), "/data/b"));
        for text in ["", "orders@2:/d", "orders-0", "orders-0@x:/d", "orders-0@2:d", "-0@2:/d"] {
            assert!(text.parse::<ReplicaMove>().is_err(), "{text}");
        }
    }
}
