//! Deletes groups, and offsets of groups.

use kafka_protocol::messages::offset_delete_request::{
    OffsetDeleteRequestPartition, OffsetDeleteRequestTopic,
};
use kafka_protocol::messages::{DeleteGroupsRequest, GroupId, OffsetDeleteRequest};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

use super::super::{by_partition, check_code, topics_of, wire_text};
use super::coordinators::PerGroup;
use crate::Client;
use crate::attempt::Attempt;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

impl Client {
    /// Deletes groups of any type. The result contains every group. NON_EMPTY_GROUP means that the group has members.
    /// If the response to a deletion is lost, the request is repeated and reports that the group does not exist.
    pub async fn delete_groups(&self, ids: &[String]) -> PerGroup<()> {
        let ask = |client: Client, node, groups: Vec<String>| async move {
            let names: Vec<GroupId> = groups.iter().map(|group| GroupId(wire_text(group))).collect();
            let build = |_| DeleteGroupsRequest::default().with_groups_names(names.clone());
            let (_, response) = client.ask_node(node, build).await?;
            let result = |result: &kr_wire::messages::delete_groups_response::DeletableGroupResult| {
                let id = result.group_id.as_str().to_owned();
                let what = Attempt::on_group("delete", &id);
                (id, check_code(ApiKey::DeleteGroups, what, result.error_code, result.error_message.as_ref()))
            };
            Ok(response.results.iter().map(result).collect_map())
        };
        self.ask_coordinators(ids, "delete groups", ask).await
    }

    /// Deletes committed offsets of a group, except share groups. The result contains every partition.
    ///
    /// GROUP_SUBSCRIBED_TO_TOPIC means that members of the group still read the topic.
    pub async fn delete_group_offsets(
        &self,
        id: &str,
        topic_partitions: &[TopicPartition],
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        let what = format!("delete offsets of group \"{id}\"");
        let build = |_| {
            let partitions = topic_partitions.iter().map(|topic_partition| {
                (
                    topic_partition,
                    OffsetDeleteRequestPartition::default().with_partition_index(topic_partition.partition.0),
                )
            });
            let topics = topics_of(partitions, |name, partitions| {
                OffsetDeleteRequestTopic::default().with_name(name).with_partitions(partitions)
            });
            OffsetDeleteRequest::default().with_group_id(GroupId(wire_text(id))).with_topics(topics)
        };
        let answer = self.ask(Route::Coordinator(id), &what, build).await?;
        let results = by_partition(answer.response.topics, |t| (t.name, t.partitions), |p| p.partition_index);
        let codes = results.map(|(topic_partition, p)| (topic_partition, p.error_code)).collect_map();
        let result = |topic_partition: &TopicPartition| {
            let what = format!("delete the offset of group \"{id}\" in {topic_partition}");
            let code = codes.get(topic_partition).copied().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR.0);
            (topic_partition.clone(), check_code(ApiKey::OffsetDelete, what, code, None))
        };
        Ok(topic_partitions.iter().map(result).collect())
    }
}
