//! Combines the responses of several group coordinators to one response for the client.

use std::collections::BTreeMap;

use kr_coordinator::GroupResponse;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::messages::{
    ConsumerGroupDescribeResponse, DeleteGroupsResponse, DescribeGroupsResponse, ListGroupsResponse,
    ShareGroupDescribeResponse, StreamsGroupDescribeResponse,
};

use super::offsets::RefusedOffsets;
use crate::broker::share::offsets::OffsetsQuery;
use crate::request::{Sender, Token};

/// Request that waits for responses of several coordinators.
#[derive(Debug)]
pub(crate) struct GroupWait {
    pub(crate) version: i16,
    pub(crate) api: GroupApi,
    pub(crate) parts: Vec<Option<GroupResponse>>,
    /// Number of parts without a response.
    pub(crate) missing: usize,
}

/// Method to combine the responses of the coordinators.
#[derive(Debug)]
pub(crate) enum GroupApi {
    /// The only response is returned unchanged.
    Single,
    /// Like `Single`. Missing internal topics are created if the sender may create them.
    StreamsHeartbeat(Sender),
    /// The results for topics that the broker rejected are added.
    Offsets(RefusedOffsets),
    List,
    Describe,
    ConsumerDescribe,
    StreamsDescribe {
        /// `true` if the client asks for the description of the topology.
        wants_description: bool,
    },
    ShareDescribe,
    /// The parts name partitions, whose offsets are read next.
    ShareOffsets(OffsetsQuery),
    Delete,
}

/// Returns the content of all responses. Leaves the function with `None` if one has another type.
macro_rules! all {
    ($parts:ident, GroupResponse::$variant:ident) => {{
        let parts = $parts.map(|part| match part {
            GroupResponse::$variant(content) => Some(content),
            _ => None,
        });
        parts.collect::<Option<Vec<_>>>()?
    }};
}

/// Requests that wait for responses of coordinators.
pub(crate) type GroupWaits = BTreeMap<Token, GroupWait>;

impl GroupWait {
    /// Combines the responses. Returns `None` if one has an unexpected type.
    pub(crate) fn answer(self, image: &Image) -> Option<ResponseKind> {
        let version = self.version;
        let mut parts = self.parts.into_iter().flatten();
        Some(match self.api {
            GroupApi::Single | GroupApi::StreamsHeartbeat(_) => single(parts.next()?)?,
            GroupApi::Offsets(refused) => refused.answer(image, parts, version)?,
            api @ (GroupApi::Describe
            | GroupApi::ConsumerDescribe
            | GroupApi::StreamsDescribe { .. }
            | GroupApi::ShareDescribe) => descriptions(&api, parts)?,
            // Its answer is put together elsewhere.
            GroupApi::ShareOffsets(_) => return None,
            GroupApi::Delete => {
                DeleteGroupsResponse::default().with_results(all!(parts, GroupResponse::Delete)).into()
            }
            GroupApi::List => ResponseKind::ListGroups(list(parts)?),
        })
    }
}

/// Combines the descriptions of groups. Returns `None` if a response has an unexpected type.
fn descriptions(api: &GroupApi, parts: impl Iterator<Item = GroupResponse>) -> Option<ResponseKind> {
    Some(match api {
        GroupApi::Describe => {
            DescribeGroupsResponse::default().with_groups(all!(parts, GroupResponse::Describe)).into()
        }
        GroupApi::ConsumerDescribe => {
            let groups = all!(parts, GroupResponse::ConsumerDescribe);
            ConsumerGroupDescribeResponse::default().with_groups(groups).into()
        }
        GroupApi::StreamsDescribe { wants_description } => described(parts, *wants_description)?,
        GroupApi::ShareDescribe => ShareGroupDescribeResponse::default()
            .with_groups(all!(parts, GroupResponse::ShareDescribe))
            .into(),
        _ => return None,
    })
}

/// Converts the response of a coordinator that is returned to the client unchanged.
fn single(response: GroupResponse) -> Option<ResponseKind> {
    Some(match response {
        GroupResponse::Join(r) => ResponseKind::JoinGroup(r),
        GroupResponse::Sync(r) => ResponseKind::SyncGroup(r),
        GroupResponse::Heartbeat(r) => ResponseKind::Heartbeat(r),
        GroupResponse::Leave(r) => ResponseKind::LeaveGroup(r),
        GroupResponse::ConsumerHeartbeat(r) => ResponseKind::ConsumerGroupHeartbeat(r),
        GroupResponse::StreamsHeartbeat(r, _) => ResponseKind::StreamsGroupHeartbeat(*r),
        GroupResponse::ShareHeartbeat(r) => ResponseKind::ShareGroupHeartbeat(r),
        GroupResponse::AlterShareOffsets(r) => ResponseKind::AlterShareGroupOffsets(r),
        GroupResponse::DeleteShareOffsets(r) => ResponseKind::DeleteShareGroupOffsets(r),
        _ => return None,
    })
}

/// Combines the lists of all coordinators. As in Kafka, returns an error if one of them is still loading.
fn list(parts: impl Iterator<Item = GroupResponse>) -> Option<ListGroupsResponse> {
    let mut groups = Vec::new();
    for part in parts {
        match part {
            GroupResponse::List(Ok(listed)) => groups.extend(listed),
            GroupResponse::List(Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS)) => {
                let code = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS.0;
                return Some(ListGroupsResponse::default().with_error_code(code));
            }
            GroupResponse::List(Err(_)) => {}
            _ => return None,
        }
    }
    groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
    Some(ListGroupsResponse::default().with_groups(groups))
}

/// `TopologyDescriptionStatus` of a group for which the cluster stores no description.
const NO_DESCRIPTION: i8 = 1;

/// Combines the descriptions of several groups. Returns `None` if a response has another type.
fn described(parts: impl Iterator<Item = GroupResponse>, wants_description: bool) -> Option<ResponseKind> {
    let groups = parts.map(|part| match part {
        GroupResponse::StreamsDescribe(group) if wants_description && group.error_code == 0 => {
            Some(group.with_topology_description_status(NO_DESCRIPTION))
        }
        GroupResponse::StreamsDescribe(group) => Some(*group),
        _ => None,
    });
    let response = StreamsGroupDescribeResponse::default().with_groups(groups.collect::<Option<Vec<_>>>()?);
    Some(ResponseKind::StreamsGroupDescribe(response))
}
