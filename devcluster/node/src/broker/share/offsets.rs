//! DescribeShareGroupOffsets: start offsets and lag of share groups.
//!
//! This takes three steps: the group coordinator returns the partitions, the share coordinators their start offsets, and
//! the partition leaders their end offsets.

use std::collections::{BTreeMap, BTreeSet};

use kr_coordinator::{
    GroupResponse, ShareStateAction, ShareStateRequest, ShareStateResponse, ShareStateSummary,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId, TopicId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use kr_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponsePartition,
    DescribeShareGroupOffsetsResponseTopic,
};
use kr_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kr_wire::messages::{
    BrokerId, DescribeShareGroupOffsetsResponse, GroupId, ListOffsetsRequest, TopicName,
};
use kr_wire::share_records::SharePartitionKey;

use super::ShareDriver;
use super::state_queries::ShareStateResults;
use crate::network::links::{CallTag, Purpose};
use crate::request::Token;

/// Groups whose offsets a client asks for.
#[derive(Debug)]
pub(crate) struct OffsetsQuery(pub(crate) Vec<DescribeShareGroupOffsetsRequestGroup>);

/// Value of an unknown start offset or lag.
const UNKNOWN: i64 = -1;
/// Timestamp for the end offset in ListOffsets.
const LATEST: i64 = -1;

/// Pending request.
#[derive(Debug)]
pub(crate) struct ShareOffsetsWait {
    groups: Vec<GroupOffsets>,
    /// End offsets by topic name and partition.
    ends: BTreeMap<(String, i32), Result<i64, ErrorCode>>,
    /// Number of missing responses in the current step.
    open: usize,
}

/// Pending requests.
pub(crate) type ShareOffsetsWaits = BTreeMap<Token, ShareOffsetsWait>;

/// Offsets of a group.
#[derive(Debug)]
struct GroupOffsets {
    id: GroupId,
    code: ErrorCode,
    topics: Vec<TopicOffsets>,
    results: ShareStateResults,
}

/// Requested partitions of a topic. The id is `None` if the topic does not exist.
#[derive(Debug)]
struct TopicOffsets {
    name: String,
    id: Option<TopicId>,
    partitions: Vec<i32>,
}

impl ShareDriver<'_> {
    /// Asks the share coordinators for the start offsets of the partitions that the group coordinators returned in
    /// `parts`, one for each group. The request waits for their answers, unless it names no group.
    pub(crate) fn read_share_offsets(
        &mut self,
        token: Token,
        OffsetsQuery(requests): OffsetsQuery,
        parts: Vec<Option<GroupResponse>>,
    ) {
        let groups: Vec<GroupOffsets> = requests
            .into_iter()
            .zip(parts)
            .map(|(request, part)| self.group_offsets(request, part))
            .collect();

        let requests_by_group: Vec<_> = groups.iter().map(GroupOffsets::summary_requests).collect();
        let wait = ShareOffsetsWait { groups, ends: BTreeMap::new(), open: requests_by_group.len() };
        self.shares.offsets_waits.insert(token, wait);
        if requests_by_group.is_empty() {
            return self.describe_share_offsets(token);
        }

        for (position, requests) in requests_by_group.into_iter().enumerate() {
            let on_results = move |shares: &mut ShareDriver<'_>, results| {
                shares.share_offsets_read(token, position, results)
            };
            self.ask_share_coordinators(requests, Box::new(on_results));
        }
    }

    /// Selects the partitions to describe for one group. `part` is the response of its group coordinator.
    fn group_offsets(
        &self,
        request: DescribeShareGroupOffsetsRequestGroup,
        part: Option<GroupResponse>,
    ) -> GroupOffsets {
        let group = GroupOffsets {
            id: request.group_id,
            code: ErrorCode::NONE,
            topics: Vec::new(),
            results: ShareStateResults::new(),
        };
        let known = match part {
            Some(GroupResponse::SharePartitions(Ok(known))) => known,
            Some(GroupResponse::SharePartitions(Err(code))) => return GroupOffsets { code, ..group },
            _ => return GroupOffsets { code: ErrorCode::UNKNOWN_SERVER_ERROR, ..group },
        };

        if let Some(named) = request.topics {
            let topics =
                named.into_iter().map(|topic| self.topic_offsets(&topic.topic_name, topic.partitions));
            return GroupOffsets { topics: topics.collect(), ..group };
        }
        // A request without a list of topics means all partitions that the group knows.
        let topics = known.into_iter().map(|topic| TopicOffsets {
            name: topic.name,
            id: Some(topic.id),
            partitions: topic.partitions.iter().map(|at| at.0).collect(),
        });
        GroupOffsets { topics: topics.collect(), ..group }
    }

    fn topic_offsets(&self, name: &TopicName, partitions: Vec<i32>) -> TopicOffsets {
        let id = self.quorum.image().topic_by_name(name).map(|topic| topic.id);
        TopicOffsets { name: name.to_string(), id, partitions }
    }

    /// Handles the start offsets of a group. After the last group, requests the end offsets.
    fn share_offsets_read(&mut self, token: Token, position: usize, results: ShareStateResults) {
        let Some(wait) = self.shares.offsets_waits.get_mut(&token) else {
            return;
        };
        wait.groups[position].results = results;
        wait.open -= 1;
        if wait.open > 0 {
            return;
        }
        let requests = self.end_offset_requests(token);
        let Some(wait) = self.shares.offsets_waits.get_mut(&token) else {
            return;
        };
        wait.open = requests.len();
        if requests.is_empty() {
            return self.describe_share_offsets(token);
        }
        for (leader, request) in requests {
            let tag = CallTag::ShareEndOffsets { request: token };
            if !self.env.call_broker(
                self.quorum,
                Purpose::ShareState(leader),
                tag,
                RequestKind::ListOffsets(request),
            ) {
                self.share_end_offsets_read(token, None);
            }
        }
    }

    /// Builds a request for each leader of partitions whose lag can be computed.
    fn end_offset_requests(&self, token: Token) -> BTreeMap<NodeId, ListOffsetsRequest> {
        let mut requests = BTreeMap::<NodeId, ListOffsetsRequest>::new();
        let Some(wait) = self.shares.offsets_waits.get(&token) else {
            return requests;
        };
        // Two groups can read the same partition.
        let partitions: BTreeSet<_> = wait.groups.iter().flat_map(GroupOffsets::with_lag).collect();
        for (name, partition) in partitions {
            let at = self.quorum.image().partition_by_name(name, PartitionId(partition));
            let Some(leader) = at.and_then(|at| at.leader) else { continue };
            let request = requests
                .entry(leader)
                .or_insert_with(|| ListOffsetsRequest::default().with_replica_id(BrokerId(-1)));
            let asked = ListOffsetsPartition::default()
                .with_partition_index(partition)
                .with_current_leader_epoch(-1)
                .with_timestamp(LATEST);
            match request.topics.last_mut().filter(|topic| topic.name.as_str() == name) {
                Some(topic) => topic.partitions.push(asked),
                None => request.topics.push(
                    ListOffsetsTopic::default()
                        .with_name(TopicName(StrBytes::from_string(name.to_owned())))
                        .with_partitions(vec![asked]),
                ),
            }
        }
        requests
    }

    /// Handles the end offsets of a leader. `None` if the request failed.
    pub(crate) fn share_end_offsets_read(&mut self, token: Token, response: Option<ResponseKind>) {
        let Some(wait) = self.shares.offsets_waits.get_mut(&token) else {
            return;
        };
        if let Some(ResponseKind::ListOffsets(response)) = response {
            for topic in response.topics {
                for partition in topic.partitions {
                    let end = ErrorCode(partition.error_code).ok().map(|()| partition.offset);
                    wait.ends.insert((topic.name.to_string(), partition.partition_index), end);
                }
            }
        }
        wait.open -= 1;
        if wait.open == 0 {
            self.describe_share_offsets(token);
        }
    }

    fn describe_share_offsets(&mut self, token: Token) {
        let Some(wait) = self.shares.offsets_waits.remove(&token) else {
            return;
        };
        let ShareOffsetsWait { groups, ends, .. } = wait;
        let groups = groups.iter().map(|group| group.describe(&ends)).collect();
        let response = DescribeShareGroupOffsetsResponse::default().with_groups(groups);
        self.env.respond(token, ResponseKind::DescribeShareGroupOffsets(response));
    }
}

impl GroupOffsets {
    /// Builds the requests for the start offsets.
    fn summary_requests(&self) -> Vec<ShareStateRequest> {
        let of_topic = |topic: &TopicOffsets| -> Vec<ShareStateRequest> {
            let Some(topic_id) = topic.id else { return Vec::new() };
            let request = |at: &i32| ShareStateRequest {
                key: SharePartitionKey {
                    group_id: self.id.to_string(),
                    topic_id,
                    partition: PartitionId(*at),
                },
                action: ShareStateAction::ReadSummary,
            };
            topic.partitions.iter().map(request).collect()
        };
        self.topics.iter().flat_map(of_topic).collect()
    }

    /// Returns the summary of a partition's state, if it could be read.
    fn summary(&self, topic: &TopicOffsets, at: i32) -> Option<&ShareStateSummary> {
        match self.results.get(&(topic.id?, PartitionId(at))) {
            Some(Ok(ShareStateResponse::Summary(summary))) => Some(summary),
            _ => None,
        }
    }

    /// Returns the partitions whose lag can be computed.
    fn with_lag(&self) -> impl Iterator<Item = (&str, i32)> {
        self.topics.iter().flat_map(move |topic| {
            let has_lag = move |at: &&i32| self.summary(topic, **at).is_some_and(has_lag);
            topic.partitions.iter().filter(has_lag).map(|at| (topic.name.as_str(), *at))
        })
    }

    fn describe(
        &self,
        ends: &BTreeMap<(String, i32), Result<i64, ErrorCode>>,
    ) -> DescribeShareGroupOffsetsResponseGroup {
        let topics = self.topics.iter().map(|topic| {
            let partition = |at: &i32| {
                let end = ends.get(&(topic.name.clone(), *at)).copied();
                let end = end.unwrap_or(Err(ErrorCode::LEADER_NOT_AVAILABLE));
                describe_partition(*at, self.summary(topic, *at), end)
            };
            DescribeShareGroupOffsetsResponseTopic::default()
                .with_partitions(topic.partitions.iter().map(partition).collect())
                .with_topic_id(topic.id.unwrap_or_default().0)
                .with_topic_name(TopicName(StrBytes::from_string(topic.name.clone())))
        });
        let message = (!self.code.is_ok()).then(|| StrBytes::from_static_str(self.code.message()));
        DescribeShareGroupOffsetsResponseGroup::default()
            .with_group_id(self.id.clone())
            .with_topics(topics.collect())
            .with_error_code(self.code.0)
            .with_error_message(message)
    }
}

/// Returns true if the lag can be computed: the group has started to read the partition, and completed records are
/// counted.
fn has_lag(summary: &ShareStateSummary) -> bool {
    summary.start_offset.is_some() && summary.delivery_complete_count != -1
}

/// Builds the result for a partition. As in Kafka, offsets are -1 if the state cannot be read.
fn describe_partition(
    at: i32,
    summary: Option<&ShareStateSummary>,
    end: Result<i64, ErrorCode>,
) -> DescribeShareGroupOffsetsResponsePartition {
    let response =
        DescribeShareGroupOffsetsResponsePartition::default().with_partition_index(at).with_lag(UNKNOWN);
    let Some(summary) = summary else { return response.with_start_offset(UNKNOWN) };
    let start = Offset::to_wire(summary.start_offset);
    match end {
        Err(code) if has_lag(summary) => response
            .with_error_code(code.0)
            .with_error_message(Some(StrBytes::from_static_str(code.message()))),
        Ok(end) if has_lag(summary) => response
            .with_start_offset(start)
            .with_leader_epoch(summary.leader_epoch)
            .with_lag(end - start - i64::from(summary.delivery_complete_count)),
        _ => response.with_start_offset(start).with_leader_epoch(summary.leader_epoch),
    }
}
