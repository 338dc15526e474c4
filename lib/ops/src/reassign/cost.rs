//! Amount of data that a plan copies, by broker, and the time that this takes with a throttle.

use kr_text::count::counted;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::plan::Cost;

/// Cost of the moves.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "CostRow")]
pub struct CostSummary {
    /// Replicas that are copied.
    replicas: usize,
    /// Bytes that are copied; null when some sizes are not known.
    bytes: Option<u64>,
    brokers: Vec<BrokerCost>,
}

impl From<&Cost> for CostSummary {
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

impl CostSummary {
    /// Describes the amount of data to copy in one line.
    pub fn line(&self) -> String {
        let bytes = self.bytes.map_or("an unknown number of bytes".to_owned(), human_bytes);
        format!("{} to copy, {bytes}", counted(self.replicas, "replica"))
    }

    /// Returns a line per broker with the incoming and outgoing data.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.brokers.iter().map(|cost| {
            let incoming = human_bytes(cost.incoming);
            let outgoing = human_bytes(cost.outgoing);
            format!("broker {}: {incoming} in, {outgoing} out", cost.broker)
        })
    }

    /// Returns the bytes to copy, or `None` if some sizes are unknown.
    pub fn bytes(&self) -> Option<u64> {
        self.bytes
    }

    /// Returns true if copying may affect clients: from 100 MiB, or if the size is unknown.
    pub fn is_large(&self) -> bool {
        self.replicas > 0 && self.bytes.is_none_or(|bytes| bytes >= 100 << 20)
    }

    /// Like [`Self::is_large`], but false if the size is unknown.
    pub fn is_known_to_be_large(&self) -> bool {
        self.bytes.is_some() && self.is_large()
    }

    /// Returns the time in seconds that the busiest broker needs at this rate in bytes per second; `None` without
    /// sizes.
    pub fn seconds_at(&self, rate: u64) -> Option<u64> {
        self.bytes?;
        let most = self.brokers.iter().map(|cost| cost.incoming.max(cost.outgoing)).max()?;
        most.checked_div(rate)
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct BrokerCost {
    broker: i32,
    /// Bytes copied to it, as far as sizes are known.
    incoming: u64,
    /// Bytes read from the broker, assuming that the preferred leader is the source.
    outgoing: u64,
}
