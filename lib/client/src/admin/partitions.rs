//! Elects the leaders of partitions.

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::messages::ElectLeadersRequest;
use kafka_protocol::messages::elect_leaders_request::TopicPartitions;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::messages::elect_leaders_response::PartitionResult as PartitionElectionResult;

use super::{by_partition, check_code, topics_of};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Kind of leader election (`ElectionType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Election {
    /// Elect the first replica of the list, if it is in sync.
    Preferred,
    /// Elect any live replica if none is in sync. Records that only other replicas have are lost.
    Unclean,
}

/// Result of each partition.
pub type PartitionResult<T> = BTreeMap<TopicPartition, Result<T, Error>>;

impl Client {
    /// Elects the leaders of these partitions, or of all.
    ///
    /// A partition that already has the right leader fails with `ELECTION_NOT_NEEDED`. If all partitions are requested,
    /// Kafka leaves such partitions out. Fails with [`Error::Unsupported`] for an unclean election before Kafka 2.4.
    pub async fn elect_leaders(
        &self,
        election: Election,
        partitions: Option<&BTreeSet<TopicPartition>>,
    ) -> Result<PartitionResult<()>, Error> {
        let what = "elect leaders";
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        if election == Election::Unclean {
            self.require::<ElectLeadersRequest>(1).await?;
        }

        let topics = partitions.map(|partitions| {
            topics_of(
                partitions.iter().map(|topic_partition| (topic_partition, topic_partition.partition.0)),
                |name, partitions| TopicPartitions::default().with_topic(name).with_partitions(partitions),
            )
        });
        let build = |version| {
            let request = ElectLeadersRequest::default()
                .with_timeout_ms(timeout_ms)
                .with_topic_partitions(topics.clone());
            // Version 0 supports only preferred elections.
            match (version, election) {
                (0, _) | (_, Election::Preferred) => request.with_election_type(0),
                (_, Election::Unclean) => request.with_election_type(1),
            }
        };
        let answer = self.ask(Route::Controller, what, build).await?;

        let results = answer.response.replica_election_results;
        let results = by_partition(results, |t| (t.topic, t.partition_result), |p| p.partition_id);
        let result = |(topic_partition, result): (TopicPartition, PartitionElectionResult)| {
            let what = format!("elect a leader of {topic_partition}");
            (
                topic_partition,
                check_code(ApiKey::ElectLeaders, what, result.error_code, result.error_message.as_ref()),
            )
        };
        Ok(results.map(result).collect_map())
    }
}
