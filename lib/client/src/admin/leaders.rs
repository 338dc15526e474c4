//! Requests about many partitions. Each leader receives one request for all of its partitions. Partitions with
//! temporary errors are requested again.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use kr_wire::ids::NodeId;

use super::all_results;
use crate::Client;
use crate::cluster_view::Topic;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;

/// Result of each partition, ascending by partition. For thousands of partitions, a map takes much longer to build.
pub(super) type SortedResults<T> = Vec<(TopicPartition, Result<T, Error>)>;

impl Client {
    /// Repeats a request until every partition has a result or a permanent error, or the deadline has passed. `what`
    /// describes the request for one partition. Updates the metadata between attempts, because leaders may have changed.
    /// `left` must be in ascending order, without duplicates.
    pub(super) async fn ask_until_done<V: Clone, T, F: Future<Output = SortedResults<T>>>(
        &self,
        mut tries: RetryLoop<'_>,
        mut left: Vec<(TopicPartition, V)>,
        what: fn(&TopicPartition) -> String,
        is_retriable: impl Fn(&Error, u32) -> bool,
        ask: impl Fn(Vec<(TopicPartition, V)>, Duration) -> F,
    ) -> SortedResults<T> {
        let mut done: SortedResults<T> = Vec::new();
        for attempt in 0.. {
            let mut results = ask(left.clone(), tries.wait()).await;
            let last_retriable = results
                .extract_if(.., |(_, result)| {
                    result.as_ref().is_err_and(|error| is_retriable(error, attempt))
                })
                .last();
            done = merge(vec![done, results]);

            let Some((_, Err(error))) = last_retriable else { break };
            left.retain(|(partition, _)| done.binary_search_by(|(other, _)| other.cmp(partition)).is_err());
            if let Err(error) = tries.again(error, Route::Any).await {
                let reason = error.to_string();
                let failed = left.into_iter().map(|(partition, _)| {
                    let what = what(&partition);
                    (partition, Err(Error::Records { what, reason: reason.clone() }))
                });
                return merge(vec![done, failed.collect()]);
            }

            let names: Vec<&str> = left.iter().map(|(partition, _)| &*partition.topic).collect();
            if let Err(error) = self.refresh(Topics::Named(&names), tries.wait()).await {
                tracing::debug!(%error, "the metadata did not change");
            }
        }
        done
    }

    /// Sends one request to each leader. Partitions without a leader get the error `no_leader`.
    pub(super) async fn ask_each_leader<V, T, F>(
        &self,
        partitions: impl IntoIterator<Item = (TopicPartition, V)>,
        no_leader: impl Fn(&TopicPartition) -> Error,
        ask: impl Fn(Client, NodeId, Vec<(TopicPartition, V)>) -> F,
    ) -> SortedResults<T>
    where
        F: Future<Output: IntoIterator<Item = (TopicPartition, Result<T, Error>)> + Send> + Send + 'static,
    {
        let mut by_leader: BTreeMap<NodeId, Vec<(TopicPartition, V)>> = BTreeMap::new();
        let mut leaderless = Vec::new();
        {
            let view = self.view();
            let mut topic: Option<&Topic> = None;
            for (name, value) in partitions {
                topic = topic.filter(|topic| *topic.name == *name.topic).or_else(|| view.topic(&name.topic));
                match topic.and_then(|topic| topic.partition(name.partition)?.leader) {
                    Some(leader) => by_leader.entry(leader).or_default().push((name, value)),
                    None => leaderless.push(name),
                }
            }
        }

        let failed: SortedResults<T> =
            leaderless.into_iter().map(|name| (name.clone(), Err(no_leader(&name)))).collect();
        let asked = by_leader.into_iter().map(|(leader, partitions)| ask(self.clone(), leader, partitions));
        let answers = all_results(asked.collect()).await;

        let mut parts = vec![failed];
        for answer in answers {
            parts.push(answer.into_iter().collect());
        }
        merge(parts)
    }
}

/// Joins lists and sorts the entries by partition. A single list is not copied.
fn merge<T>(mut parts: Vec<Vec<(TopicPartition, T)>>) -> Vec<(TopicPartition, T)> {
    parts.retain(|part| !part.is_empty());
    let count: usize = parts.iter().map(Vec::len).sum();

    let mut parts = parts.into_iter();
    let mut merged = parts.next().unwrap_or_default();
    merged.reserve_exact(count - merged.len());
    for mut part in parts {
        merged.append(&mut part);
    }

    // The stable sort only merges the parts if they are sorted already.
    merged.sort_by(|(a, _), (b, _)| a.cmp(b));
    merged
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn merged_results_are_sorted_by_partition() {
        let entry = |topic: &str, id: i32| (TopicPartition::new(topic, PartitionId(id)), id);
        let parts = vec![Vec::new(), vec![entry("b", 0), entry("a", 2)], vec![entry("a", 1)]];
        assert_eq!(merge(parts), [entry("a", 1), entry("a", 2), entry("b", 0)]);
        assert!(merge::<i32>(Vec::new()).is_empty());
    }
}
