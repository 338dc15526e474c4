//! Broker ids on the command line, for every command that accepts several: `1`, `1-3` or `0,2-4`.

use std::collections::BTreeSet;
use std::str::FromStr;

use kr_text::ranges::Ranges;
use kr_wire::ids::NodeId;

/// Broker ids of one argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerSet(Ranges);

impl BrokerSet {
    /// Returns the ids of several arguments in order, each once.
    pub fn ids(sets: &[Self]) -> Vec<NodeId> {
        let mut seen = BTreeSet::new();
        let ids = sets.iter().flat_map(|set| set.0.numbers()).map(NodeId);
        ids.filter(|id| seen.insert(*id)).collect()
    }
}

impl FromStr for BrokerSet {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Ranges::parse(text, "brokers").map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_keep_their_order_without_duplicates() {
        let sets: Vec<BrokerSet> = ["3", "1-3,5"].iter().map(|text| text.parse().unwrap()).collect();
        assert_eq!(BrokerSet::ids(&sets), [3, 1, 2, 5].map(NodeId));
    }
}
