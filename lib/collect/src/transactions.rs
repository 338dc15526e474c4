//! Search for hanging transactions. It starts with cheap requests, and examines only partitions with an open transaction.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;

use kr_client::Client;
use kr_client::Error;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_health::BlockingTransaction;

/// Result of a search.
#[derive(Debug)]
pub struct Survey<T> {
    /// Problems that were found.
    pub found: Vec<T>,
    /// Names of the objects that could not be examined, with the errors.
    pub unread: Vec<(String, Error)>,
}

impl<T> Default for Survey<T> {
    fn default() -> Self {
        Self { found: Vec::new(), unread: Vec::new() }
    }
}

/// Finds the transactions that hang or may hang in these partitions. Without open transactions, this takes two
/// ListOffsets requests per leader.
pub async fn blocking_transactions(
    client: &Client,
    partitions: Vec<TopicPartition>,
) -> Survey<BlockingTransaction> {
    let mut survey = Survey::default();
    // The high watermark comes first. Records that arrive in between then do not look like an open transaction.
    let ends = readable_ends(client, partitions, IsolationLevel::ReadUncommitted, &mut survey.unread).await;
    let with_records =
        ends.iter().filter(|(_, end)| **end > 0).map(|(partition, _)| partition.clone()).collect();
    let mut stable =
        readable_ends(client, with_records, IsolationLevel::ReadCommitted, &mut survey.unread).await;
    stable.retain(|partition, stable| ends.get(partition).is_some_and(|end| *stable < *end));
    if stable.is_empty() {
        return survey;
    }

    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let before_ms = i64::try_from(now.saturating_sub(BlockingTransaction::AFTER).as_millis()).unwrap_or(0);
    let blocked: BTreeSet<TopicPartition> = stable.keys().cloned().collect();
    let open = client.open_transactions(&blocked, before_ms).await;
    survey.unread.extend(open.failures);
    survey.found.extend(open.transactions.into_iter().filter_map(|open| {
        let stable = *stable.get(&open.topic_partition)?;
        let end = *ends.get(&open.topic_partition)?;
        BlockingTransaction::of(open, stable, end - stable)
    }));
    survey
}

async fn readable_ends(
    client: &Client,
    partitions: Vec<TopicPartition>,
    isolation: IsolationLevel,
    unread: &mut Vec<(String, Error)>,
) -> BTreeMap<TopicPartition, i64> {
    let wanted: Vec<_> = partitions.into_iter().map(|partition| (partition, OffsetSpec::Latest)).collect();
    let mut ends = BTreeMap::new();
    for (partition, found) in client.offsets_now(&wanted, isolation).await {
        match found {
            Ok(found) => ends.extend(found.offset.map(|end| (partition, end.0))),
            // The topic was deleted since it was listed.
            Err(error) if error.code() == Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => {}
            Err(error) => unread.push((partition.to_string(), error)),
        }
    }
    ends
}
