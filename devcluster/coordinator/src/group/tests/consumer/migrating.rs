//! Tests of conversions between the classic and the consumer protocol while a group has members.

use std::collections::BTreeSet;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::leave_group_request::MemberIdentity;
use kr_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use kr_wire::messages::{LeaveGroupRequest, SyncGroupRequest};

use super::{Heartbeat, owned};
use crate::group::tests::{Join, Rig};
use crate::{ConsumerConfig, GroupConfig, GroupRequest, GroupResponse, MigrationPolicy, Token};

/// Encodes an assignment with partitions of topic `t`, in version 0.
pub(super) fn embedded(partitions: &[u8]) -> Vec<u8> {
    let mut bytes = vec![0, 0, 0, 0, 0, 1, 0, 1, b't', 0, 0, 0, u8::try_from(partitions.len()).expect("few")];
    partitions.iter().for_each(|partition| bytes.extend([0, 0, 0, *partition]));
    bytes.extend([0xff; 4]);
    bytes
}

/// Parses an assignment that contains only topic `t`.
pub(super) fn partitions_of(assignment: &[u8]) -> BTreeSet<i32> {
    // The partitions follow the version, topic count, topic name and partition count. The last 4 bytes are the user
    // data.
    let end = assignment.len().saturating_sub(4);
    let indexes = assignment.get(13..end).unwrap_or_default();
    indexes.as_chunks::<4>().0.iter().map(|index| i32::from(index[3])).collect()
}

impl Rig {
    /// Creates a stable classic group with one member that has all partitions of `t`. Returns its member id.
    fn classic_member(&mut self) -> String {
        let (id, token) = self.join_with_new_id(Join::new());
        self.replicate();
        self.advance(3_000);
        assert_eq!(self.joined(token).generation_id, 1);
        let token = self.sync_bytes(&id, 1, &[(&id, embedded(&[0, 1, 2, 3]))]);
        self.replicate();
        self.synced(token);
        id
    }

    /// Sends a SyncGroup request with an assignment for each of these members.
    pub(super) fn sync_bytes(&mut self, member: &str, generation: i32, parts: &[(&str, Vec<u8>)]) -> Token {
        let assignments = parts.iter().map(|(member, assignment)| {
            SyncGroupRequestAssignment::default()
                .with_member_id((*member).to_owned().into())
                .with_assignment(assignment.clone().into())
        });
        let request = SyncGroupRequest::default()
            .with_group_id(super::group_id("g"))
            .with_generation_id(generation)
            .with_member_id(member.to_owned().into())
            .with_assignments(assignments.collect());
        self.send_as(GroupRequest::Sync(request), 5)
    }

    /// Lets a classic member rejoin a consumer group and fetch its assignment. Returns the generation and the
    /// assignment.
    fn rejoin(&mut self, member: &str) -> (i32, Vec<u8>) {
        let token = self.join(Join::new().member(member));
        self.replicate();
        let joined = self.joined(token);
        assert_eq!(ErrorCode(joined.error_code), ErrorCode::NONE);
        let token = self.sync(member, joined.generation_id, &[]);
        (joined.generation_id, self.synced(token).assignment.to_vec())
    }
}

#[test]
fn classic_group_becomes_a_consumer_group_and_back_without_losing_members() {
    let mut rig = Rig::with_topics();
    let classic = rig.classic_member();
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::join("new"));
    assert_eq!((epoch, assignment), (2, Some(owned(&[]))), "the classic member has everything");
    assert_eq!(rig.consumer_state(), ("Reconciling".to_owned(), 2, 2));
    assert_eq!(rig.describe_consumers().members.iter().map(|m| m.member_type).sum::<i8>(), 1);

    assert_eq!(rig.heartbeat(&classic, 1), ErrorCode::REBALANCE_IN_PROGRESS);
    let (generation, assignment) = rig.rejoin(&classic);
    assert_eq!((generation, assignment), (2, embedded(&[0, 1])), "it gave up everything to join");
    assert_eq!(rig.heartbeat(&classic, 2), ErrorCode::NONE);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("new", 2)), (2, Some(owned(&["t-2", "t-3"]))));

    rig.call_heartbeat(Heartbeat::quiet("new", -1));
    assert_eq!(rig.state(), "PreparingRebalance", "it is a classic group again");
    assert_eq!(rig.heartbeat(&classic, 2), ErrorCode::REBALANCE_IN_PROGRESS);
    let token = rig.join(Join::new().member(&classic));
    rig.replicate();
    let joined = rig.joined(token);
    assert_eq!((ErrorCode(joined.error_code), joined.generation_id), (ErrorCode::NONE, 3));
    assert_eq!(joined.leader.as_str(), classic);
    let mut rig = rig.reloaded();
    assert_eq!(rig.describe("g").members.len(), 1);
}

#[test]
fn classic_member_that_does_not_rejoin_is_removed() {
    let mut rig = Rig::with_topics();
    let classic = rig.classic_member();
    rig.call_heartbeat(Heartbeat::join("new"));
    for _ in 0..60 {
        assert_eq!(rig.heartbeat(&classic, 1), ErrorCode::REBALANCE_IN_PROGRESS);
        rig.heartbeat_ok(Heartbeat::quiet("new", 2));
        rig.advance(1000);
        rig.replicate();
    }
    assert_eq!(rig.heartbeat(&classic, 1), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("new", 2)).1, Some(owned(&["t-0", "t-1", "t-2", "t-3"])));
}

#[test]
fn classic_member_joins_and_leaves_a_consumer_group() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("new"));
    rig.advance(1000);
    let token = rig.join(Join::new());
    let id = rig.joined(token).member_id.to_string();
    let (generation, assignment) = rig.rejoin(&id);
    assert_eq!((generation, assignment), (3, empty_assignment()));
    rig.call_heartbeat(Heartbeat::quiet("new", 2));
    rig.heartbeat_ok(Heartbeat::quiet("new", 2).owning(&["t-0", "t-1"]));
    let owners = rig.describe_consumers().members.len();
    assert_eq!(owners, 2);
    let unknown = MemberIdentity::default().with_member_id("nobody".into());
    let left = MemberIdentity::default().with_member_id(id.into());
    let request =
        LeaveGroupRequest::default().with_group_id(super::group_id("g")).with_members(vec![left, unknown]);
    let token = rig.send_as(GroupRequest::Leave(request), 5);
    rig.replicate();
    let Some(GroupResponse::Leave(response)) = rig.answers.remove(&token) else { panic!("no answer") };
    let errors: Vec<_> = response.members.iter().map(|member| ErrorCode(member.error_code)).collect();
    assert_eq!(errors, [ErrorCode::NONE, ErrorCode::UNKNOWN_MEMBER_ID]);
    assert_eq!(rig.describe_consumers().members.len(), 1);
}

#[test]
fn static_members_leave_a_consumer_group_in_one_request() {
    let mut rig = Rig::with_topics();
    for (member, instance) in [("a", "i"), ("b", "j"), ("c", "k")] {
        rig.call_heartbeat(Heartbeat::join(member).instance(instance));
    }
    let named = [("", "k"), ("a", "i"), ("", "k"), ("a", "j"), ("", "unknown")].map(|(member, instance)| {
        MemberIdentity::default().with_member_id(member.into()).with_group_instance_id(Some(instance.into()))
    });

    let request = LeaveGroupRequest::default().with_group_id(super::group_id("g")).with_members(named.into());
    let token = rig.send_as(GroupRequest::Leave(request), 5);
    rig.replicate();

    let Some(GroupResponse::Leave(response)) = rig.answers.remove(&token) else { panic!("no answer") };
    let errors: Vec<_> = response.members.iter().map(|member| ErrorCode(member.error_code)).collect();
    assert_eq!(errors[..3], [ErrorCode::NONE; 3]);
    assert_eq!(errors[3..], [ErrorCode::FENCED_INSTANCE_ID, ErrorCode::UNKNOWN_MEMBER_ID]);
    let members = rig.describe_consumers().members;
    assert_eq!(members.iter().map(|member| member.member_id.as_str()).collect::<Vec<_>>(), ["b"]);
}

fn empty_assignment() -> Vec<u8> {
    vec![0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff]
}

#[test]
fn migration_policy_limits_conversions() {
    let with = |migration| {
        let consumer = ConsumerConfig { migration, ..ConsumerConfig::default() };
        let mut rig = Rig::with(GroupConfig { consumer, ..GroupConfig::default() });
        rig.set_topics(1, &[("t", 4)]);
        rig
    };
    for migration in [MigrationPolicy::Downgrade, MigrationPolicy::Disabled] {
        let mut rig = with(migration);
        let classic = rig.classic_member();
        assert_eq!(rig.heartbeat_error(Heartbeat::join("new")), ErrorCode::GROUP_ID_NOT_FOUND);
        assert_eq!(rig.heartbeat(&classic, 1), ErrorCode::NONE);
    }
    let mut rig = with(MigrationPolicy::Upgrade);
    rig.classic_member();
    rig.call_heartbeat(Heartbeat::join("new"));
    rig.call_heartbeat(Heartbeat::quiet("new", -1));
    assert_eq!(rig.consumer_state().0, "Assigning", "the last member is a classic one, the group is not");
    let mut rig = with(MigrationPolicy::Disabled);
    rig.call_heartbeat(Heartbeat::join("new"));
    assert_eq!(rig.join_refused(Join::new()), ErrorCode::MEMBER_ID_REQUIRED, "the group keeps its type");
    let stranger = Join::new().protocol_type("connect");
    assert_eq!(rig.join_refused(stranger), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
}

#[test]
fn static_member_can_restart_with_another_protocol() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("new").instance("i"));
    rig.call_heartbeat(Heartbeat::quiet("new", -2).instance("i"));
    let token = rig.join(Join::new().instance("i"));
    rig.replicate();
    let joined = rig.joined(token);
    assert_eq!((ErrorCode(joined.error_code), joined.generation_id), (ErrorCode::NONE, 2));
    assert_eq!(rig.state(), "Stable", "it was the only member");
    let token = rig.sync(&joined.member_id, 2, &[]);
    assert_eq!(rig.synced(token).assignment.to_vec(), embedded(&[0, 1, 2, 3]));
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::join("newer").instance("i"));
    assert_eq!((epoch, assignment), (2, Some(owned(&["t-0", "t-1", "t-2", "t-3"]))));
}

#[test]
fn consumer_group_with_only_classic_members_is_rebalanced() {
    let consumer = ConsumerConfig { migration: MigrationPolicy::Upgrade, ..ConsumerConfig::default() };
    let mut rig = Rig::with(GroupConfig { consumer, ..GroupConfig::default() });
    rig.set_topics(1, &[("t", 4)]);
    let classic = rig.classic_member();
    rig.call_heartbeat(Heartbeat::join("new"));
    assert_eq!(rig.rejoin(&classic), (2, embedded(&[0, 1])));
    rig.heartbeat_ok(Heartbeat::quiet("new", 2));
    rig.call_heartbeat(Heartbeat::quiet("new", -1));
    rig.advance(1000);
    assert_eq!(rig.heartbeat(&classic, 2), ErrorCode::REBALANCE_IN_PROGRESS, "partitions have no owner");
    assert_eq!(rig.rejoin(&classic), (3, embedded(&[0, 1, 2, 3])));
    assert_eq!(rig.heartbeat(&classic, 3), ErrorCode::NONE);
    rig.advance(1000);
    rig.set_topics(2, &[("t", 5)]);
    assert_eq!(rig.heartbeat(&classic, 3), ErrorCode::REBALANCE_IN_PROGRESS, "there is a new partition");
    assert_eq!(rig.rejoin(&classic), (4, embedded(&[0, 1, 2, 3, 4])));
    assert_eq!(rig.heartbeat(&classic, 4), ErrorCode::NONE);
}

#[test]
fn classic_member_that_waits_for_partitions_rejoins_when_the_group_becomes_classic() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("new").instance("i"));
    rig.advance(1000);
    let token = rig.join(Join::new());
    let waiting = rig.joined(token).member_id.to_string();
    assert_eq!(rig.rejoin(&waiting), (3, empty_assignment()));
    rig.call_heartbeat(Heartbeat::quiet("new", -2).instance("i"));
    let token = rig.join(Join::new().instance("i"));
    rig.replicate();
    assert_eq!(ErrorCode(rig.joined(token).error_code), ErrorCode::NONE);
    assert_eq!(rig.state(), "PreparingRebalance");
    assert_eq!(rig.heartbeat(&waiting, 3), ErrorCode::REBALANCE_IN_PROGRESS);
}
