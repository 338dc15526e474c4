//! Records at the positions of groups.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{RecordTime, TopicPartition};
use kr_maps::CollectMap;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

/// Returns the timestamps of the records at these positions in milliseconds since 1970; `None` for those that cannot be
/// read.
pub async fn record_times(
    client: &Client,
    wanted: BTreeSet<(TopicPartition, Offset)>,
) -> BTreeMap<(TopicPartition, Offset), Option<i64>> {
    let records = first_records(client, wanted.clone()).await;
    let time = |position: &(TopicPartition, Offset)| records.get(position)?.as_ref()?.timestamp_ms;
    wanted.iter().map(|position| (position.clone(), time(position))).collect_map()
}

/// Returns the first record at or after each position, or `None` if the log has no further record. Positions that cannot
/// be read are missing, and the client records that gap.
pub(crate) async fn first_records(
    client: &Client,
    mut wanted: BTreeSet<(TopicPartition, Offset)>,
) -> BTreeMap<(TopicPartition, Offset), Option<RecordTime>> {
    let mut times = BTreeMap::new();
    // A fetch returns only one position per partition.
    while !wanted.is_empty() {
        let mut round: BTreeMap<TopicPartition, Offset> = BTreeMap::new();
        for (partition, offset) in &wanted {
            round.entry(partition.clone()).or_insert(*offset);
        }
        let found = client.record_times(&round, IsolationLevel::ReadUncommitted).await;
        for position in round {
            wanted.remove(&position);
            if let Some(Ok(record)) = found.get(&position.0) {
                times.insert(position, *record);
            }
        }
    }
    times
}
