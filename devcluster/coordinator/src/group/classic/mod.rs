//! Groups of the classic protocol (KIP-62, KIP-345, KIP-394, KIP-814): members and group state. Kafka: `ClassicGroup`.
//!
//! ```text
//!            join                    all joined, or time up
//!   Empty ---------> PreparingRebalance ------------------> CompletingRebalance
//!     ^                |      ^    ^                          |          |
//!     |  nobody joined |      |    |   join, leave, no sync   |          | assignment stored
//!     +----------------+      |    +--------------------------+          v
//!                             +-------------------------------------- Stable
//! ```
//!
//! Deleted groups are removed from the shard, so there is no state `Dead`. Offsets are stored separately. The state
//! changes immediately, without waiting for a record. Only the data in [`recorded`](ClassicGroup::recorded) survives a
//! change of the coordinator.

mod describe;
mod join;
mod leave;
mod member;
mod rebalance;
mod record;
mod session;
mod sync;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;

use crate::group::request::CONSUMER;
use crate::shard::AppendId;

pub(crate) use describe::describe_unknown;
pub(crate) use join::{Joining, MEMBER_ID_REQUIRED_FROM};
pub(crate) use leave::leaving;
pub(crate) use member::{Member, Protocol, Waiter, Waiting};
pub(crate) use record::{deletion, tombstone};

/// Initial delay, during which an empty group waits for more members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialDelay {
    /// Length of the current delay.
    delay: Duration,
    /// Maximum time by which it can still be extended.
    remaining: Duration,
    /// True if a member joined during the current delay.
    member_added: bool,
}

/// Members of a generation that have not sent a SyncGroup request yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Unsynced(BTreeSet<Arc<str>>);

/// State of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The group has no members.
    Empty,
    /// Members are joining.
    PreparingRebalance {
        /// Set if the group was empty before.
        initial: Option<InitialDelay>,
    },
    /// The leader is computing the assignment.
    CompletingRebalance {
        /// Members that have not synced yet.
        unsynced: Unsynced,
        /// Append of the assignment, after the leader has sent it.
        storing: Option<AppendId>,
    },
    /// The assignment is stored, and members can fetch it.
    Stable {
        /// Members that have not synced yet.
        unsynced: Unsynced,
    },
}

impl Phase {
    /// Returns Kafka's name for the state.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::PreparingRebalance { .. } => "PreparingRebalance",
            Self::CompletingRebalance { .. } => "CompletingRebalance",
            Self::Stable { .. } => "Stable",
        }
    }
}

/// Classic group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClassicGroup {
    id: Arc<str>,
    generation: i32,
    /// `None` until the first member joins. Until then, the group only holds offsets.
    protocol_type: Option<String>,
    protocol: Option<String>,
    leader: Option<Arc<str>>,
    members: BTreeMap<Arc<str>, Member>,
    /// Member id by `group.instance.id`.
    static_members: BTreeMap<Arc<str>, Arc<str>>,
    /// Member ids that were assigned but have not joined yet.
    pending: BTreeSet<Arc<str>>,
    phase: Phase,
    /// Wall-clock time of the last state change. `None` if the group was restored from a record without it.
    phase_since_ms: Option<i64>,
    /// Topics that the members subscribe to. `None` if the subscriptions cannot be read.
    subscribed: Option<BTreeSet<String>>,
}

impl ClassicGroup {
    /// Creates a group without members.
    pub(crate) fn new(id: Arc<str>, wall_ms: i64) -> Self {
        Self {
            id,
            generation: 0,
            protocol_type: None,
            protocol: None,
            leader: None,
            members: BTreeMap::new(),
            static_members: BTreeMap::new(),
            pending: BTreeSet::new(),
            phase: Phase::Empty,
            phase_since_ms: Some(wall_ms),
            subscribed: None,
        }
    }

    /// Returns true if the group has no members and no join phase is active.
    pub(crate) fn is_empty(&self) -> bool {
        self.phase == Phase::Empty
    }

    /// Returns true if no generation has been completed yet.
    pub(crate) fn is_in_first_join(&self) -> bool {
        self.generation == 0
    }

    /// Returns true if the group has only been used for offsets and no member id was assigned.
    pub(crate) fn is_unused(&self) -> bool {
        self.is_empty() && self.generation == 0 && self.pending.is_empty()
    }

    /// Returns the members.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    /// Returns the chosen protocol, or `None` before the end of the first join phase.
    pub(crate) fn protocol(&self) -> Option<&str> {
        self.protocol.as_deref()
    }

    /// Returns the generation id, which increases with each rebalance.
    pub(crate) fn generation(&self) -> i32 {
        self.generation
    }

    /// Returns the current state.
    pub(crate) fn phase(&self) -> &Phase {
        &self.phase
    }

    /// Returns the wall-clock time in milliseconds at which the current state began.
    pub(crate) fn phase_since_ms(&self) -> Option<i64> {
        self.phase_since_ms
    }

    /// Returns the protocol type, or `None` if no member ever joined.
    pub(crate) fn protocol_type(&self) -> Option<&str> {
        self.protocol_type.as_deref()
    }

    /// Returns true if the current or former members are consumers.
    pub(crate) fn members_are_consumers(&self) -> bool {
        self.protocol_type.as_deref() == Some(CONSUMER)
    }

    /// Returns true if the subscriptions of the members are known.
    pub(crate) fn knows_subscriptions(&self) -> bool {
        self.subscribed.is_some()
    }

    /// Returns true if a member subscribes to the topic. If the subscriptions are unknown, consumers are assumed to
    /// subscribe to it.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        match &self.subscribed {
            Some(topics) => topics.contains(topic),
            None => self.members_are_consumers(),
        }
    }

    /// Checks that a request comes from a current member. A static member must have the latest member id of its
    /// instance.
    pub(crate) fn check_member(&self, member_id: &str, instance_id: Option<&str>) -> Result<(), ErrorCode> {
        if let Some(instance) = instance_id {
            let holder = self.static_members.get(instance).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
            if &**holder != member_id {
                return Err(ErrorCode::FENCED_INSTANCE_ID);
            }
        }
        match self.members.contains_key(member_id) {
            true => Ok(()),
            false => Err(ErrorCode::UNKNOWN_MEMBER_ID),
        }
    }

    /// Checks that an OffsetCommit comes from a member of the current generation. Others may commit only if the group
    /// is empty.
    pub(crate) fn check_commit(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<(), ErrorCode> {
        if generation < 0 && self.is_empty() {
            return Ok(());
        }
        if generation < 0 && member_id.is_empty() && instance_id.is_none() {
            return Err(ErrorCode::UNKNOWN_MEMBER_ID);
        }
        self.check_member(member_id, instance_id)?;
        if generation != self.generation {
            return Err(ErrorCode::ILLEGAL_GENERATION);
        }
        match self.phase {
            Phase::CompletingRebalance { .. } => Err(ErrorCode::REBALANCE_IN_PROGRESS),
            _ => Ok(()),
        }
    }

    /// Checks that a TxnOffsetCommit comes from a member of the current generation (KIP-447). Older producers do not
    /// send member information.
    pub(crate) fn check_txn_commit(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<(), ErrorCode> {
        let tells_nothing = generation < 0 && member_id.is_empty() && instance_id.is_none();
        if tells_nothing || generation < 0 && self.is_empty() {
            return Ok(());
        }
        self.check_member(member_id, instance_id)?;
        match generation == self.generation {
            true => Ok(()),
            false => Err(ErrorCode::ILLEGAL_GENERATION),
        }
    }

    fn is_leader(&self, member_id: &str) -> bool {
        self.leader.as_deref() == Some(member_id)
    }

    fn enter(&mut self, phase: Phase, wall_ms: i64) {
        self.phase = phase;
        self.phase_since_ms = Some(wall_ms);
    }

    /// Returns the longest rebalance timeout of all members.
    fn rebalance_timeout(&self) -> Duration {
        self.members.values().map(|member| member.rebalance_timeout).max().unwrap_or_default()
    }

    /// Returns true if all members, including those that were just assigned an id, wait for the end of the join phase.
    fn all_joined(&self) -> bool {
        self.pending.is_empty() && self.members.values().all(Member::is_joining)
    }

    fn add(&mut self, member: Member, protocol_type: &str) {
        if let Some(instance) = &member.instance_id {
            self.static_members.insert(instance.clone(), member.id.clone());
        }
        if self.members.is_empty() {
            self.protocol_type = Some(protocol_type.to_owned());
        }
        self.leader.get_or_insert_with(|| member.id.clone());
        self.pending.remove(&member.id);
        self.members.insert(member.id.clone(), member);
    }

    /// Removes a member, or a member id that has not joined yet. If it was the leader, another member becomes the
    /// leader.
    fn remove(&mut self, member_id: &str) -> Option<Member> {
        self.pending.remove(member_id);
        if let Phase::CompletingRebalance { unsynced, .. } | Phase::Stable { unsynced } = &mut self.phase {
            unsynced.0.remove(member_id);
        }
        let member = self.members.remove(member_id);
        if self.members.is_empty() {
            // An emptied map keeps room for eleven members, and the group stays until its offsets expire.
            self.members = BTreeMap::new();
        }
        if let Some(instance) = member.as_ref().and_then(|m| m.instance_id.as_ref()) {
            self.static_members.remove(instance);
        }
        if self.is_leader(member_id) {
            self.leader = self.members.keys().next().cloned();
        }
        member
    }

    /// Reads the subscriptions of consumers from their metadata for the chosen protocol.
    fn read_subscriptions(&mut self) {
        self.subscribed = None;
        if !self.members_are_consumers() {
            return;
        }
        let mut topics = BTreeSet::new();
        for member in self.members.values() {
            let Some(protocol) = &self.protocol else { return };
            let Some(subscription) = subscribed_topics(&member.metadata(protocol)) else { return };
            topics.extend(subscription);
        }
        self.subscribed = Some(topics);
    }
}

/// Parses the topics of a consumer's subscription: `version i16, [topic]`. All versions of Kafka's
/// `ConsumerProtocolSubscription` begin with these fields. Returns `None` if the bytes have another format.
fn subscribed_topics(metadata: &[u8]) -> Option<Vec<String>> {
    let (version, rest) = metadata.split_first_chunk::<2>()?;
    let (count, mut rest) = rest.split_first_chunk::<4>()?;
    if i16::from_be_bytes(*version) < 0 {
        return None;
    }
    let mut topics = Vec::new();
    for _ in 0..u32::from_be_bytes(*count) {
        let (length, tail) = rest.split_first_chunk::<2>()?;
        let length = usize::try_from(i16::from_be_bytes(*length)).ok()?;
        let name = tail.get(..length)?;
        topics.push(std::str::from_utf8(name).ok()?.to_owned());
        rest = &tail[length..];
    }
    Some(topics)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subscription_lists_its_topics() {
        let bytes = b"\x00\x01\x00\x00\x00\x02\x00\x01a\x00\x02bc\xff\xff\xff\xff";
        assert_eq!(subscribed_topics(bytes), Some(vec!["a".to_owned(), "bc".to_owned()]));
    }

    #[test]
    fn subscription_with_a_wrong_length_is_rejected() {
        assert_eq!(subscribed_topics(b"\x00\x01\xff\xff\xff\xff\x00\x01a"), None);
        assert_eq!(subscribed_topics(b"\x00"), None);
        assert_eq!(subscribed_topics(b"\x00\x01\x00\x00\x00\x01\x00\x09a"), None);
    }
}
