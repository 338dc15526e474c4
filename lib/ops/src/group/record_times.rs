//! Timestamps of the records at the positions of groups.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

/// Returns the timestamps of the records at these positions in milliseconds since 1970; `None` for those that cannot be
/// read.
pub async fn record_times(
    client: &Client,
    mut wanted: BTreeSet<(TopicPartition, Offset)>,
) -> BTreeMap<(TopicPartition, Offset), Option<i64>> {
    let mut times = BTreeMap::new();
    // A fetch returns only one position per partition.
    while !wanted.is_empty() {
        let mut round: BTreeMap<TopicPartition, Offset> = BTreeMap::new();
        for (partition, offset) in &wanted {
            round.entry(partition.clone()).or_insert(*offset);
        }
        let found = client.record_times(&round, IsolationLevel::ReadUncommitted).await;
        for (partition, offset) in round {
            let time = found.get(&partition).and_then(|found| found.as_ref().ok().copied().flatten());
            let position = (partition, offset);
            wanted.remove(&position);
            times.insert(position, time.and_then(|time| time.timestamp_ms));
        }
    }
    times
}
