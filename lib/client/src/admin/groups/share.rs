//! Start offsets of share groups (KIP-932): the first record of each partition that is not completely processed.

use std::collections::BTreeMap;

use kafka_protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use kafka_protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use kafka_protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use kafka_protocol::messages::{
    AlterShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequest, GroupId,
    TopicName,
};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::messages::AlterShareGroupOffsetsResponse;
use kr_wire::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup;

use super::super::{by_partition, check_code, topics_of, wire_text};
use super::committed::{CommittedOffset, Offsets};
use super::coordinators::PerGroup;
use super::{ConsumedPartitions, is_of_coordinator};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

impl Client {
    /// Returns the start offsets of share groups. The result contains every group. Partitions that were never read have
    /// none.
    pub async fn share_offsets_of(&self, ids: &[String]) -> PerGroup<Offsets> {
        let started = |partitions: ConsumedPartitions| {
            partitions.into_iter().filter_map(|(partition, start)| Some((partition, start?))).collect_map()
        };
        let groups = self.share_partitions_of(ids).await;
        groups.into_iter().map(|(id, partitions)| (id, partitions.map(started))).collect_map()
    }

    /// Like [`Client::share_offsets_of`], with the partitions that a group has subscribed to but never read.
    pub async fn share_partitions_of(&self, ids: &[String]) -> PerGroup<ConsumedPartitions> {
        let ask = |client: Client, node, groups: Vec<String>| async move {
            client.describe_share_offsets(node, &groups).await
        };
        self.ask_coordinators(ids, "read the offsets of share groups", ask).await
    }

    async fn describe_share_offsets(
        &self,
        node: NodeId,
        groups: &[String],
    ) -> Result<PerGroup<ConsumedPartitions>, Error> {
        let group = |id: &String| {
            DescribeShareGroupOffsetsRequestGroup::default()
                .with_group_id(GroupId(wire_text(id)))
                .with_topics(None)
        };
        let build =
            |_| DescribeShareGroupOffsetsRequest::default().with_groups(groups.iter().map(group).collect());
        let (_, response) = self.ask_node(node, build).await?;
        let found = |group: DescribeShareGroupOffsetsResponseGroup| {
            let id = group.group_id.as_str().to_owned();
            let outcome = offsets(&id, group);
            (id, outcome)
        };
        Ok(response.groups.into_iter().map(found).collect_map())
    }

    /// Sets start offsets of a share group without members. The result contains every partition.
    pub async fn set_share_offsets(
        &self,
        id: &str,
        wanted: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        let what = format!("set the offsets of share group \"{id}\"");
        let build = |_| {
            let partitions = wanted.iter().map(|(topic_partition, offset)| {
                let partition = AlterShareGroupOffsetsRequestPartition::default();
                (
                    topic_partition,
                    partition.with_partition_index(topic_partition.partition.0).with_start_offset(offset.0),
                )
            });
            let topics = topics_of(partitions, |name, partitions| {
                AlterShareGroupOffsetsRequestTopic::default()
                    .with_topic_name(name)
                    .with_partitions(partitions)
            });
            AlterShareGroupOffsetsRequest::default().with_group_id(GroupId(wire_text(id))).with_topics(topics)
        };

        // A coordinator error in any partition repeats the whole request.
        let check = |response: &AlterShareGroupOffsetsResponse| {
            let mut codes =
                response.responses.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code);
            let coordinator_error = codes.find(|code| is_of_coordinator(ErrorCode(*code)));
            check_code(ApiKey::AlterShareGroupOffsets, what.clone(), coordinator_error.unwrap_or(0), None)
        };
        let answer = self.request(Route::Coordinator(id), &what, build, check).await?;

        let what = |topic_partition: &TopicPartition| {
            format!("set the offset of share group \"{id}\" in {topic_partition}")
        };
        let results = answer.response.responses;
        let results = by_partition(results, |t| (t.topic_name, t.partitions), |p| p.partition_index);
        let mut outcomes: BTreeMap<_, _> = results
            .map(|(topic_partition, p)| {
                let outcome = check_code(
                    ApiKey::AlterShareGroupOffsets,
                    what(&topic_partition),
                    p.error_code,
                    p.error_message.as_ref(),
                );
                (topic_partition, outcome)
            })
            .collect_map();

        let result = |topic_partition: &TopicPartition| {
            let missing_in_response = || {
                // Apache Kafka 4.1 returns an empty response and does nothing.
                let words = "the broker accepted the request but did nothing; Apache Kafka 4.1 does not support this yet";
                Err(Error::broker(what(topic_partition), ErrorCode::UNKNOWN_SERVER_ERROR, Some(words)))
            };
            (topic_partition.clone(), outcomes.remove(topic_partition).unwrap_or_else(missing_in_response))
        };
        Ok(wanted.keys().map(result).collect())
    }

    /// Deletes the state of whole topics in a share group without members. The result contains every topic.
    pub async fn delete_share_offsets(
        &self,
        id: &str,
        topics: &[String],
    ) -> Result<Vec<(String, Result<(), Error>)>, Error> {
        let what = format!("delete offsets of share group \"{id}\"");
        let build = |_| {
            let topic = |name: &String| {
                DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(TopicName(wire_text(name)))
            };
            DeleteShareGroupOffsetsRequest::default()
                .with_group_id(GroupId(wire_text(id)))
                .with_topics(topics.iter().map(topic).collect())
        };
        let answer = self.ask(Route::Coordinator(id), &what, build).await?;
        let result = |topic: &String| {
            let what = format!("delete the offsets of share group \"{id}\" in topic \"{topic}\"");
            let found = answer.response.responses.iter().find(|found| found.topic_name.as_str() == topic);
            let outcome = match found {
                Some(found) => check_code(
                    ApiKey::DeleteShareGroupOffsets,
                    what,
                    found.error_code,
                    found.error_message.as_ref(),
                ),
                None => Err(Error::broker(what, ErrorCode::UNKNOWN_SERVER_ERROR, None)),
            };
            (topic.clone(), outcome)
        };
        Ok(topics.iter().map(result).collect())
    }
}

fn offsets(id: &str, group: DescribeShareGroupOffsetsResponseGroup) -> Result<ConsumedPartitions, Error> {
    let what = format!("read the offsets of share group \"{id}\"");
    check_code(ApiKey::DescribeShareGroupOffsets, what, group.error_code, group.error_message.as_ref())?;
    let mut offsets = ConsumedPartitions::new();
    for (partition, p) in by_partition(group.topics, |t| (t.topic_name, t.partitions), |p| p.partition_index)
    {
        let what = format!("read the offset of share group \"{id}\" in {partition}");
        check_code(ApiKey::DescribeShareGroupOffsets, what, p.error_code, p.error_message.as_ref())?;
        let start = Offset::from_wire(p.start_offset).map(|offset| {
            let leader_epoch = LeaderEpoch::from_wire(p.leader_epoch);
            let lag = Some(p.lag).filter(|lag| *lag >= 0);
            CommittedOffset { offset, leader_epoch, metadata: String::new(), lag }
        });
        offsets.insert(partition, start);
    }
    Ok(offsets)
}
