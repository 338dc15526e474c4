//! Requests about many partitions. Each leader receives one request for all of its partitions. Partitions with
//! temporary errors are requested again.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use kr_wire::ids::NodeId;

use super::all_results;
use super::partitions::PartitionResult;
use crate::Client;
use crate::cluster_view::Topic;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;

impl Client {
    /// Repeats a request until every partition has a result or a permanent error, or the deadline has passed. `what`
    /// describes the request for one partition. Updates the metadata between attempts, because leaders may have changed.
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
            let mut retriable_error = None;
            for (partition, result) in ask(left.clone(), tries.wait()).await {
                match result {
                    Err(error) if is_retriable(&error, attempt) => retriable_error = Some(error),
                    result => {
                        done.insert(partition, result);
                    }
                }
            }

            let Some(error) = retriable_error else { break };
            left.retain(|partition, _| !done.contains_key(partition));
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
    pub(super) async fn ask_each_leader<V, T, F>(
        &self,
        partitions: impl IntoIterator<Item = (TopicPartition, V)>,
        no_leader: impl Fn(&TopicPartition) -> Error,
        ask: impl Fn(Client, NodeId, Vec<(TopicPartition, V)>) -> F,
    ) -> PartitionResult<T>
    where
        F: Future<Output: IntoIterator<Item = (TopicPartition, Result<T, Error>)> + Send> + Send + 'static,
    {
        let mut results = Vec::new();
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

        results.extend(leaderless.into_iter().map(|name| (name.clone(), Err(no_leader(&name)))));
        let asked = by_leader.into_iter().map(|(leader, partitions)| ask(self.clone(), leader, partitions));
        results.extend(all_results(asked.collect()).await.into_iter().flatten());
        results.into_iter().collect()
    }
}
