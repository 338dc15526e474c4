//! Descriptions of groups: state, epochs, members and assignments.
//!
//! The type of a group is not known in advance. The coordinator is asked for a consumer group, then for a classic
//! group, a share group and a Kafka Streams group. The first response other than "not found" counts. [`read`] and
//! [`streams`] convert the responses.

mod read;
mod streams;

use kafka_protocol::messages::{
    ConsumerGroupDescribeRequest, DescribeGroupsRequest, GroupId, ShareGroupDescribeRequest,
};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::messages::StreamsGroupDescribeRequest;

use super::super::wire_text;
use super::coordinators::PerGroup;
use super::missing;
use crate::Client;
use crate::attempt::Attempt;
use crate::calls::Call;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::{CoordinatorKind, Route};
use crate::topic_partition::TopicPartition;

pub use streams::{StreamsMemberTasks, Subtopology, TaskId, Tasks, Topology};

kr_text::named_enum! {
    /// Protocol of a group.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
    pub enum GroupType {
        /// JoinGroup and SyncGroup. Also used for committed offsets without members.
        #[default]
        Classic = "Classic",
        /// ConsumerGroupHeartbeat (KIP-848).
        Consumer = "Consumer",
        /// ShareGroupHeartbeat (KIP-932).
        Share = "Share",
        /// StreamsGroupHeartbeat (KIP-1071).
        Streams = "Streams",
    }

    /// Returns the name in Kafka.
    pub fn name;
}

impl GroupType {
    /// Types in the order in which the coordinator is asked.
    const LOOKUP_ORDER: [Self; 4] = [Self::Consumer, Self::Classic, Self::Share, Self::Streams];
}

/// Description of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupDescription {
    /// Its id.
    pub id: String,
    /// Protocol of the group.
    pub group_type: GroupType,
    /// `consumer` for classic groups of consumers; empty for committed offsets without members; `None` if not reported.
    pub protocol_type: Option<String>,
    /// Its state.
    pub state: String,
    /// Partition assignor; `None` without members.
    pub assignor: Option<String>,
    /// Group epoch. Absent for classic groups, whose generation is not reported.
    pub epoch: Option<i32>,
    /// Epoch of the target assignment.
    pub assignment_epoch: Option<i32>,
    /// Id of the coordinator.
    pub coordinator: Option<NodeId>,
    /// Its members, ascending by id.
    pub members: Vec<GroupMember>,
    /// Topology; only for Kafka Streams groups after a member has reported it.
    pub topology: Option<Topology>,
}

/// A member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupMember {
    /// Member id, created by the coordinator or by the member.
    pub id: String,
    /// Its `group.instance.id`, for static members.
    pub instance_id: Option<String>,
    /// Its `client.id`.
    pub client_id: String,
    /// Client host.
    pub host: String,
    /// Its rack.
    pub rack: Option<String>,
    /// Member epoch. Lower than the group epoch while the member adopts a new assignment. Absent for classic groups.
    pub epoch: Option<i32>,
    /// Topics that it subscribes to by name; `None` if unknown.
    pub topics: Option<Vec<String>>,
    /// Regular expression that it subscribes with (KIP-848).
    pub topic_pattern: Option<String>,
    /// True if it uses the classic protocol in a consumer group; `None` if not reported.
    pub is_classic: Option<bool>,
    /// Assigned partitions; `None` if unknown.
    pub assignment: Option<Vec<TopicPartition>>,
    /// Partitions of the target assignment. Only for consumer groups and Kafka Streams groups.
    pub target: Option<Vec<TopicPartition>>,
    /// Tasks. Only for Kafka Streams groups.
    pub tasks: Option<StreamsMemberTasks>,
}

impl GroupMember {
    /// Returns the name by which an operator finds the member: `billing-1 at /10.0.0.1`.
    pub fn describe(&self) -> String {
        format!("{} at {}", self.instance_id.as_deref().unwrap_or(&self.client_id), self.host)
    }

    /// Returns true if the member has not reached the epoch of its group.
    pub fn is_behind(&self, group: &GroupDescription) -> bool {
        self.epoch.is_some() && self.epoch < group.epoch
    }
}

impl Client {
    /// Describes a group. Fails with [`ErrorCode::GROUP_ID_NOT_FOUND`] if it does not exist.
    pub async fn describe_group(&self, id: &str) -> Result<GroupDescription, Error> {
        let mut described = self.describe_groups(&[id.to_owned()]).await;
        described.remove(id).unwrap_or_else(|| Err(missing(error_subject(id))))
    }

    /// Describes several groups. The result contains every group, with [`ErrorCode::GROUP_ID_NOT_FOUND`] if it does not
    /// exist.
    pub async fn describe_groups(&self, ids: &[String]) -> PerGroup<GroupDescription> {
        let mut described = PerGroup::new();
        let mut not_found = ids.to_vec();
        // A short command gets the answers of the second round, for classic groups, together with those of the first.
        let is_short_command = self.options().needs.brokers;
        let mut answers_of_next_round = None;
        for group_type in GroupType::LOOKUP_ORDER {
            if not_found.is_empty() {
                break;
            }

            let answers = if let Some(answers) = answers_of_next_round.take() {
                answers
            } else if group_type == GroupType::Consumer && is_short_command {
                let (as_consumer, as_classic) = self.describe_as_consumer_and_classic(&not_found).await;
                answers_of_next_round = Some(as_classic);
                as_consumer
            } else {
                self.describe_all_as(group_type, &not_found).await
            };

            not_found.clear();
            for (id, answer) in answers {
                match answer {
                    // Every cluster with groups has classic ones, so this does not show that the group is missing.
                    Err(error) if group_type == GroupType::Classic && error.is_unsupported() => {
                        described.insert(id, Err(error));
                    }
                    Err(error) if is_not_of_that_type(&error) => not_found.push(id),
                    Ok(group) => {
                        let coordinator = self.known_coordinator(&id);
                        described.insert(id, Ok(GroupDescription { coordinator, ..group }));
                    }
                    Err(error) => drop(described.insert(id, Err(error))),
                }
            }
        }

        described.extend(not_found.into_iter().map(|id| {
            let error = missing(error_subject(&id));
            (id, Err(error))
        }));
        self.note_denials("members of groups", described.values());
        described
    }

    /// Describes groups as if all had this type, with retries.
    async fn describe_all_as(&self, group_type: GroupType, ids: &[String]) -> PerGroup<GroupDescription> {
        let ask = move |client: Client, node, groups: Vec<String>| async move {
            client.describe_as(group_type, node, &groups).await
        };
        self.ask_coordinators(ids, "describe groups", ask).await
    }

    /// Describes groups as consumer groups and as classic groups at once, which saves a round trip. The second result
    /// contains only the groups that are not consumer groups.
    async fn describe_as_consumer_and_classic(
        &self,
        ids: &[String],
    ) -> (PerGroup<GroupDescription>, PerGroup<GroupDescription>) {
        let (as_consumer, mut as_classic) = tokio::join!(
            self.describe_all_as(GroupType::Consumer, ids),
            self.describe_all_as(GroupType::Classic, ids)
        );
        as_classic
            .retain(|id, _| matches!(as_consumer.get(id), Some(Err(error)) if is_not_of_that_type(error)));
        (as_consumer, as_classic)
    }

    /// Requests groups from a coordinator as if all had this type.
    async fn describe_as(
        &self,
        group_type: GroupType,
        node: NodeId,
        groups: &[String],
    ) -> Result<PerGroup<GroupDescription>, Error> {
        let ids: Vec<GroupId> = groups.iter().map(|group| GroupId(wire_text(group))).collect();
        match group_type {
            GroupType::Consumer => {
                let build = |_| ConsumerGroupDescribeRequest::default().with_group_ids(ids.clone());
                let (version, answer) = self.ask_node(node, build).await?;
                Ok(answer.groups.into_iter().map(|group| read::consumer(group, version)).collect_map())
            }
            GroupType::Classic => {
                let build = |_| DescribeGroupsRequest::default().with_groups(ids.clone());
                let (_, answer) = self.ask_node(node, build).await?;
                Ok(answer.groups.into_iter().map(read::classic).collect_map())
            }
            GroupType::Share => {
                let build = |_| ShareGroupDescribeRequest::default().with_group_ids(ids.clone());
                let (_, answer) = self.ask_node(node, build).await?;
                Ok(answer.groups.into_iter().map(read::share).collect_map())
            }
            GroupType::Streams => {
                let build = |_| StreamsGroupDescribeRequest::default().with_group_ids(ids.clone());
                let (_, answer) = self.ask_node(node, build).await?;
                let sizes = self.sizes_of(&streams::topics_read(&answer.groups)).await;
                Ok(answer.groups.into_iter().map(|group| streams::group(group, &sizes)).collect_map())
            }
        }
    }

    /// Sends a request to a coordinator without retries. Also returns the API version that was used.
    pub(in super::super) async fn ask_node<R: Call>(
        &self,
        node: NodeId,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<(i16, R::Response), Error> {
        let wait = self.options().request_timeout;
        let answer = self.once(Route::Broker(node), ConnectionUse::Control, wait, build).await?;
        Ok((answer.version, answer.response))
    }

    /// Returns the number of partitions of topics; unknown topics are omitted.
    async fn sizes_of(&self, topics: &[&str]) -> streams::PartitionCounts {
        if topics.is_empty() {
            return streams::PartitionCounts::new();
        }
        let described = self.describe_topics(topics).await.unwrap_or_default();
        let size = |(name, topic): (String, Result<crate::cluster_view::Topic, Error>)| {
            Some((name, i32::try_from(topic.ok()?.partitions.len()).ok()?))
        };
        described.into_iter().filter_map(size).collect_map()
    }

    fn known_coordinator(&self, group: &str) -> Option<NodeId> {
        self.inner.coordinators().get(&(CoordinatorKind::Group, group.to_owned())).copied()
    }
}

fn error_subject(id: &str) -> Attempt {
    Attempt::on_group("describe", id)
}

fn is_not_of_that_type(error: &Error) -> bool {
    matches!(error, Error::Unsupported { .. })
        || matches!(error.code(), Some(ErrorCode::GROUP_ID_NOT_FOUND | ErrorCode::UNSUPPORTED_VERSION))
}
