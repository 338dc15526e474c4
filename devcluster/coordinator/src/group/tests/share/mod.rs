//! Share groups (KIP-932) through the shard's own interface.

mod deleting;
mod joining;
mod offsets;
mod states;

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::messages::share_group_describe_response::DescribedGroup;
use kr_wire::messages::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse, TopicName};

use super::consumer::{Owned, topic_id};
use super::{Rig, group_id};
use crate::{GroupRequest, GroupResponse, ShareStateAction, ShareStateRequest, ShareStateResults, Token};

/// A ShareGroupHeartbeat to be sent to group `g`.
#[derive(Clone)]
struct Heartbeat(ShareGroupHeartbeatRequest);

impl Heartbeat {
    /// A member joins and subscribes to topic `t`.
    fn join(member: &str) -> Self {
        Self::quiet(member, 0).topics(&["t"])
    }

    /// A member reports that nothing changed.
    fn quiet(member: &str, epoch: i32) -> Self {
        let request = ShareGroupHeartbeatRequest::default()
            .with_group_id(group_id("g"))
            .with_member_id(member.to_owned().into())
            .with_member_epoch(epoch);
        Self(request)
    }

    fn topics(mut self, names: &[&str]) -> Self {
        let names = names.iter().map(|name| TopicName((*name).to_owned().into()));
        self.0.subscribed_topic_names = Some(names.collect());
        self
    }
}

impl Rig {
    fn send_share_heartbeat(&mut self, heartbeat: Heartbeat) -> Token {
        self.send_as(GroupRequest::ShareHeartbeat(heartbeat.0), 1)
    }

    fn share_heartbeat_response(&mut self, token: Token) -> ShareGroupHeartbeatResponse {
        match self.answers.remove(&token) {
            Some(GroupResponse::ShareHeartbeat(response)) => response,
            other => panic!("expected ShareGroupHeartbeat response, got {other:?}"),
        }
    }

    /// Sends a heartbeat, replicates the changes, and returns the member epoch and the assignment in the response.
    fn share_heartbeat_ok(&mut self, heartbeat: Heartbeat) -> (i32, Option<Owned>) {
        let token = self.send_share_heartbeat(heartbeat);
        self.replicate();
        let response = self.share_heartbeat_response(token);
        assert_eq!(ErrorCode(response.error_code), ErrorCode::NONE, "{:?}", response.error_message);
        let name = |id| ["t", "u"].into_iter().find(|name| topic_id(name) == id).expect("a known topic");
        let assignment = response.assignment.map(|assignment| {
            let topics = assignment.topic_partitions.into_iter();
            topics.map(|topic| (name(topic.topic_id).to_owned(), topic.partitions)).collect()
        });
        (response.member_epoch, assignment)
    }

    /// Sends a heartbeat that must be rejected immediately, and returns the error.
    fn share_heartbeat_error(&mut self, heartbeat: Heartbeat) -> ErrorCode {
        let token = self.send_share_heartbeat(heartbeat);
        ErrorCode(self.share_heartbeat_response(token).error_code)
    }

    /// Answers all requests to the share coordinators with `code`, and returns their number.
    fn share_coordinators_answer(&mut self, code: ErrorCode) -> usize {
        let mut count = 0;
        while let Some((id, request)) = self.share_calls.pop_front() {
            count += 1;
            let results = every_partition(&request).into_keys().map(|at| (at, code)).collect();
            self.shard.share_state_answered(id, results, self.now);
            self.drain();
            self.replicate();
        }
        count
    }

    /// Adds a member that gets all partitions of topic `t`. Returns its epoch.
    fn share_member(&mut self, member: &str) -> i32 {
        let (epoch, assigned) = self.share_heartbeat_ok(Heartbeat::join(member));
        assert_eq!(assigned, Some(Owned::new()), "no partition has state");
        assert_eq!(self.share_coordinators_answer(ErrorCode::NONE), 1);
        self.advance(1000);
        self.share_heartbeat_ok(Heartbeat::quiet(member, epoch)).0
    }

    fn describe_share(&mut self) -> DescribedGroup {
        match self.ask(GroupRequest::ShareDescribe(group_id("g")), 1) {
            GroupResponse::ShareDescribe(group) => group,
            other => panic!("{other:?}"),
        }
    }

    /// Partitions with state by topic name.
    fn share_partitions(&mut self) -> Owned {
        match self.ask(GroupRequest::SharePartitions(group_id("g")), 1) {
            GroupResponse::SharePartitions(Ok(topics)) => {
                let topics = topics.into_iter();
                topics.map(|topic| (topic.name, topic.partitions.iter().map(|at| at.0).collect())).collect()
            }
            other => panic!("{other:?}"),
        }
    }
}

/// The partitions of the requests, with the start offset of those that initialize state.
fn every_partition(requests: &[ShareStateRequest]) -> BTreeMap<(TopicId, PartitionId), Option<i64>> {
    let start = |request: &ShareStateRequest| match request.action {
        ShareStateAction::Initialize { start_offset, .. } => start_offset.map(|offset| offset.0),
        _ => None,
    };
    let at = |request: &ShareStateRequest| (request.key.topic_id, request.key.partition);
    requests.iter().map(|request| (at(request), start(request))).collect()
}

/// Results in which only partition 0 succeeds.
fn all_but_first_fail(requests: &[ShareStateRequest], code: ErrorCode) -> ShareStateResults {
    let outcome = |at: (TopicId, PartitionId)| (at, if at.1.0 == 0 { ErrorCode::NONE } else { code });
    every_partition(requests).into_keys().map(outcome).collect()
}
