//! Output of replica moves and their cost.

use kr_text::list::comma_separated;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;
use crate::plan::{Cost, Move};

/// Partition whose replicas change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MoveRow {
    topic: String,
    partition: i32,
    /// Replicas now, the preferred leader first.
    from: Vec<i32>,
    /// Replicas afterwards, the preferred leader first.
    to: Vec<i32>,
    /// Brokers that get a replica.
    adding: Vec<i32>,
    /// Brokers that lose theirs.
    removing: Vec<i32>,
    /// Bytes that each new replica copies.
    bytes: Option<u64>,
}

impl From<&Move> for MoveRow {
    fn from(change: &Move) -> Self {
        Self {
            topic: change.partition.topic.to_string(),
            partition: change.partition.partition.0,
            from: ids(&change.from),
            to: ids(&change.to),
            adding: change.adding().map(|node| node.0).collect(),
            removing: change.removing().map(|node| node.0).collect(),
            bytes: change.bytes,
        }
    }
}

/// Returns ids as numbers.
pub fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

/// Cost of the moves.
#[derive(Debug, Serialize, JsonSchema)]
pub struct CostRow {
    /// Replicas that are copied.
    replicas: usize,
    /// Bytes that are copied; null when some sizes are not known.
    bytes: Option<u64>,
    brokers: Vec<BrokerCost>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct BrokerCost {
    broker: i32,
    /// Bytes copied to it, as far as sizes are known.
    incoming: u64,
    /// Bytes read from the broker, assuming that the preferred leader is the source.
    outgoing: u64,
}

impl From<&Cost> for CostRow {
    fn from(cost: &Cost) -> Self {
        let mut brokers: Vec<NodeId> = cost.incoming.keys().chain(cost.outgoing.keys()).copied().collect();
        brokers.sort();
        brokers.dedup();
        let broker = |node: NodeId| BrokerCost {
            broker: node.0,
            incoming: cost.incoming.get(&node).copied().unwrap_or(0),
            outgoing: cost.outgoing.get(&node).copied().unwrap_or(0),
        };
        Self {
            replicas: cost.replicas,
            bytes: cost.bytes,
            brokers: brokers.into_iter().map(broker).collect(),
        }
    }
}

impl CostRow {
    /// Describes the amount of data to copy in one line.
    pub fn line(&self) -> String {
        let bytes = self.bytes.map_or("an unknown number of bytes".to_owned(), human_bytes);
        format!("{} to copy, {bytes}", counted(self.replicas, "replica"))
    }

    /// Returns a line per broker with the incoming and outgoing data.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.brokers.iter().map(|cost| {
            let (incoming, outgoing) = (human_bytes(cost.incoming), human_bytes(cost.outgoing));
            format!("broker {}: {incoming} in, {outgoing} out", cost.broker)
        })
    }

    /// Returns true if copying may affect clients: from 100 MiB, or if the size is unknown.
    pub fn is_large(&self) -> bool {
        self.replicas > 0 && self.bytes.is_none_or(|bytes| bytes >= 100 << 20)
    }

    /// Returns the time in seconds that the busiest broker needs at this rate in bytes per second; `None` without
    /// sizes.
    pub fn seconds_at(&self, rate: u64) -> Option<u64> {
        self.bytes?;
        let most = self.brokers.iter().map(|cost| cost.incoming.max(cost.outgoing)).max()?;
        most.checked_div(rate)
    }
}

/// Prints a table of moves.
pub fn write_moves(rows: &[MoveRow], page: &mut Page) {
    let table = Table::of_items(
        rows,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("FROM", |row| Cell::text(comma_separated(&row.from))),
            ("TO", |row| Cell::text(comma_separated(&row.to))),
            ("COPIES TO", |row| Cell::list(&row.adding)),
            ("SIZE", |row| Cell::maybe(row.bytes.map(human_bytes))),
        ],
    );
    page.table_or(&table, "nothing to move");
}
