//! Requests about many partitions. Each leader receives one request for all of its partitions. Partitions with
//! temporary errors are requested again.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use kr_wire::ids::NodeId;

use super::all_results;
use super::partitions::PartitionResult;
use crate::Client;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;

impl Client {
    /// Repeats a request until every partition has a result or a permanent error, or the deadline has passed. `what`
    /// describes the request for one partition.
    pub(super) async fn ask_until_done<V: Clone, T, F: Future<Output = PartitionResult<T>>>(
        &self,
        mut tries: RetryLoop<'_>,
        mut left: BTreeMap<TopicPartition, V>,
        what: fn(&TopicPartition) -> String,
        is_retriable: impl Fn(&Error, u32) -> bool,
        ask: impl Fn(BTreeMap<TopicPartition, V>, Duration) -> F,
    ) -> PartitionResult<T> {
        let mut done = PartitionResult::new();
        for attempt in 0.. {
            let mut last = None;
            for (partition, result) in ask(left.clone(), tries.wait()).await {
                match result {
                    Err(error) if is_retriable(&error, attempt) => last = Some(error),
                    result => {
                        left.remove(&partition);
                        done.insert(partition, result);
                    }
                }
            }
            let Some(error) = last else { break };
            if let Err(error) = tries.again(error, Route::Any).await {
                let reason = error.to_string();
                done.extend(left.into_keys().map(|partition| {
                    let what = what(&partition);
                    (partition, Err(Error::Records { what, reason: reason.clone() }))
                }));
                break;
            }
            let names: Vec<&str> = left.keys().map(|partition| &*partition.topic).collect();
            if let Err(error) = self.refresh(Topics::Named(&names), tries.wait()).await {
                tracing::debug!(%error, "the metadata did not change");
            }
        }
        done
    }

    /// Sends one request to each leader. Partitions without a leader get the error `no_leader`.
    pub(super) async fn ask_each_leader<V, T: Send + 'static, F>(
        &self,
        partitions: impl IntoIterator<Item = (TopicPartition, V)>,
        no_leader: impl Fn(&TopicPartition) -> Error,
        ask: impl Fn(Client, NodeId, Vec<(TopicPartition, V)>) -> F,
    ) -> PartitionResult<T>
    where
        F: Future<Output = PartitionResult<T>> + Send + 'static,
    {
        let mut results = PartitionResult::new();
        let mut by_leader: BTreeMap<NodeId, Vec<(TopicPartition, V)>> = BTreeMap::new();
        for (topic_partition, value) in partitions {
            let leader = self.view().leader(&topic_partition.topic, topic_partition.partition);
            if let Some((leader, _)) = leader {
                by_leader.entry(leader).or_default().push((topic_partition, value));
            } else {
                let error = no_leader(&topic_partition);
                results.insert(topic_partition, Err(error));
            }
        }
        let asked = by_leader.into_iter().map(|(leader, partitions)| ask(self.clone(), leader, partitions));
        results.extend(all_results(asked.collect()).await.into_iter().flatten());
        results
    }
}
