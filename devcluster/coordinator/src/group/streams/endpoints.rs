//! Endpoints of members with the partitions behind them, which applications use for interactive queries. Kafka:
//! `EndpointToPartitionsManager`.

use kr_wire::ids::PartitionId;
use kr_wire::message::StrBytes;
use kr_wire::messages::TopicName;
use kr_wire::messages::streams_group_heartbeat_response::{Endpoint, EndpointToPartitions, TopicPartition};

use super::StreamsGroup;
use super::tasks::{TaskId, by_subtopology};
use crate::group::cluster_metadata::{ClusterMetadata, partition_count};

impl StreamsGroup {
    /// Input partitions of the tasks of each member that has an endpoint.
    pub(super) fn partitions_by_endpoint(&self, cluster: &ClusterMetadata) -> Vec<EndpointToPartitions> {
        let members = self.members().filter_map(|member| {
            let endpoint = member.metadata.user_endpoint.as_ref()?;
            let endpoint = Endpoint::default()
                .with_host(StrBytes::from_string(endpoint.host.clone()))
                .with_port(endpoint.port);
            let standby = member.assigned.standby.union(&member.assigned.warmup);
            Some(
                EndpointToPartitions::default()
                    .with_user_endpoint(endpoint)
                    .with_active_partitions(self.input_partitions(member.assigned.active.keys(), cluster))
                    .with_standby_partitions(self.input_partitions(standby, cluster)),
            )
        });
        members.collect()
    }

    fn input_partitions<'a>(
        &self,
        tasks: impl IntoIterator<Item = &'a TaskId>,
        cluster: &ClusterMetadata,
    ) -> Vec<TopicPartition> {
        let Some(configured) = self.configured() else { return Vec::new() };
        let mut inputs = Vec::new();
        for (id, tasks) in by_subtopology(tasks) {
            let Some(subtopology) = configured.subtopologies.get(id) else { continue };
            for topic in subtopology.inputs.iter().filter_map(|name| cluster.topic(name)) {
                // A topic may have fewer partitions than its subtopology has tasks. The tasks are sorted by partition.
                let existing = |at: &&PartitionId| at.0 < partition_count(topic);
                let partitions: Vec<i32> = tasks.iter().take_while(existing).map(|at| at.0).collect();
                if !partitions.is_empty() {
                    let name = TopicName(StrBytes::from_string(topic.name.to_string()));
                    inputs.push(TopicPartition::default().with_topic(name).with_partitions(partitions));
                }
            }
        }
        inputs
    }
}
