//! Requests for the findings that the metadata does not show: hanging transactions and stuck rebalances. Both searches
//! start with cheap requests, and examine only the few objects that may have the problem.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;
use tokio::time::{Instant, sleep_until};

use super::{BlockingTransaction, StuckRebalance, is_rebalancing};
use crate::Client;
use crate::admin::{GroupDescription, GroupListing, OffsetSpec, TopicPartition};
use crate::error::Error;

/// Time between two descriptions of a group that is rebalancing.
const REBALANCE_POLL: Duration = Duration::from_secs(1);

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

impl Client {
    /// Finds the transactions that hang or may hang in these partitions. Without open transactions, this takes two
    /// ListOffsets requests per leader.
    pub async fn blocking_transactions(
        &self,
        partitions: Vec<TopicPartition>,
    ) -> Survey<BlockingTransaction> {
        let mut survey = Survey::default();
        // The high watermark comes first. Records that arrive in between then do not look like an open transaction.
        let ends = self.readable_ends(partitions, IsolationLevel::ReadUncommitted, &mut survey.unread).await;
        let with_records =
            ends.iter().filter(|(_, end)| **end > 0).map(|(partition, _)| partition.clone()).collect();
        let mut stable =
            self.readable_ends(with_records, IsolationLevel::ReadCommitted, &mut survey.unread).await;
        stable.retain(|partition, stable| ends.get(partition).is_some_and(|end| *stable < *end));
        if stable.is_empty() {
            return survey;
        }
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let before_ms =
            i64::try_from(now.saturating_sub(BlockingTransaction::AFTER).as_millis()).unwrap_or(0);
        let blocked: BTreeSet<TopicPartition> = stable.keys().cloned().collect();
        let open = self.open_transactions(&blocked, before_ms).await;
        survey.unread.extend(open.failures);
        survey.found.extend(open.transactions.into_iter().filter_map(|open| {
            let (stable, end) = (*stable.get(&open.topic_partition)?, *ends.get(&open.topic_partition)?);
            BlockingTransaction::of(open, stable, end - stable)
        }));
        survey
    }

    async fn readable_ends(
        &self,
        partitions: Vec<TopicPartition>,
        isolation: IsolationLevel,
        unread: &mut Vec<(String, Error)>,
    ) -> BTreeMap<TopicPartition, i64> {
        let wanted: Vec<_> =
            partitions.into_iter().map(|partition| (partition, OffsetSpec::Latest)).collect();
        let mut ends = BTreeMap::new();
        for (partition, found) in self.offsets_now(&wanted, isolation).await {
            match found {
                Ok(found) => ends.extend(found.offset.map(|end| (partition, end.0))),
                // The topic was deleted since it was listed.
                Err(error) if error.code() == Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => {}
                Err(error) => unread.push((partition.to_string(), error)),
            }
        }
        ends
    }

    /// Finds the listed groups whose rebalance makes no progress for the time `after`, usually
    /// [`StuckRebalance::AFTER`]. Returns earlier if all of them make progress.
    pub async fn stuck_rebalances(&self, listed: &[GroupListing], after: Duration) -> Survey<StuckRebalance> {
        let mut survey = Survey::default();
        // Brokers before Kafka 2.6 do not list the state.
        let may_rebalance = |group: &&GroupListing| {
            group.state.as_deref().map_or(!group.protocol_type.is_empty(), is_rebalancing)
        };
        let ids = listed.iter().filter(may_rebalance).map(|group| group.id.clone()).collect();
        let mut first = self.rebalancing_groups(ids, &mut survey.unread).await;
        let end = Instant::now() + after;
        let mut is_last = false;
        while !first.is_empty() && !is_last {
            sleep_until(end.min(Instant::now() + REBALANCE_POLL)).await;
            is_last = Instant::now() >= end;
            let now = self.rebalancing_groups(first.keys().cloned().collect(), &mut survey.unread).await;
            survey.found.clear();
            first.retain(|id, before| {
                let stuck = now.get(id).and_then(|now| StuckRebalance::between(before, now));
                stuck.map(|stuck| survey.found.push(stuck)).is_some()
            });
        }
        survey
    }

    async fn rebalancing_groups(
        &self,
        ids: Vec<String>,
        unread: &mut Vec<(String, Error)>,
    ) -> BTreeMap<String, GroupDescription> {
        let mut groups = BTreeMap::new();
        for (id, described) in self.describe_groups(&ids).await {
            match described {
                Ok(group) => groups.extend(is_rebalancing(&group.state).then_some((id, group))),
                Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => {}
                Err(error) => unread.push((id, error)),
            }
        }
        groups
    }
}
