//! One step of a member towards its target assignment. Kafka: `CurrentAssignmentBuilder`.
//!
//! ```text
//!            must give up partitions               gave them up
//!   Stable ------------------------> Unrevoked -----------------+
//!     ^  |                                                      |
//!     |  +--> others still have partitions of the target        v
//!     +------------------------- Unreleased <-------------- next step
//! ```
//!
//! A partition is assigned only after no other member has it. A member that must revoke partitions stays in its epoch
//! until it confirms that it has done so.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};

use super::ConsumerMember;
use super::index::MemberIndex;
use super::member::{Assignment, Partitions};
use crate::group::modern::{MemberState, Refusal};

/// Input for the next step of a member.
pub(crate) struct Reconciliation<'a> {
    /// Target assignment of the member.
    pub(crate) target: &'a Partitions,
    /// Epoch of the target assignment.
    pub(crate) target_epoch: i32,
    /// Existing topics that the member subscribes to.
    pub(crate) subscribed: BTreeSet<TopicId>,
    /// `true` if this request changed the subscription.
    pub(crate) subscription_changed: bool,
    /// Partitions that the member reports to own. `None` if the request does not contain them.
    pub(crate) owned: Option<&'a Partitions>,
    /// Owners of the group's partitions.
    pub(super) index: &'a MemberIndex,
}

impl Reconciliation<'_> {
    /// Returns the member after its next step. It may be unchanged.
    pub(crate) fn next(&self, member: &ConsumerMember) -> Result<ConsumerMember, Refusal> {
        match member.state {
            MemberState::Stable if member.epoch != self.target_epoch => Ok(self.step(member)),
            MemberState::Stable if self.subscription_changed => Ok(self.drop_unsubscribed(member)),
            MemberState::Stable => Ok(member.clone()),
            MemberState::Unrevoked if self.still_has_any(&member.pending_revocation) => {
                match self.subscription_changed {
                    true => Ok(self.drop_unsubscribed(member)),
                    false => Ok(member.clone()),
                }
            }
            MemberState::Unrevoked | MemberState::Unreleased => Ok(self.step(member)),
            MemberState::Unknown(_) if self.owned.is_some_and(BTreeMap::is_empty) => {
                let next = self.step(&ConsumerMember { epoch: self.target_epoch, ..member.clone() });
                Ok(ConsumerMember { previous_epoch: member.epoch, ..next })
            }
            MemberState::Unknown(_) => Err(Refusal::new(
                ErrorCode::FENCED_MEMBER_EPOCH,
                "the member is in a state of a later version; it must give up its partitions and rejoin",
            )),
        }
    }

    /// Returns true if the member may still own one of these partitions. Without a report it may own all of them.
    fn still_has_any(&self, partitions: &Assignment) -> bool {
        let Some(owned) = self.owned else { return true };
        partitions.iter().any(|(topic, partitions)| {
            owned.get(topic).is_some_and(|owned| partitions.keys().any(|at| owned.contains(at)))
        })
    }

    /// Removes topics from the assignment that the member no longer subscribes to.
    fn drop_unsubscribed(&self, member: &ConsumerMember) -> ConsumerMember {
        let mut next = member.clone();
        let assigned = std::mem::take(&mut next.assigned).into_iter();
        let (kept, dropped): (Assignment, Assignment) =
            assigned.partition(|(topic, _)| self.subscribed.contains(topic));
        next.assigned = kept;
        if dropped.is_empty() {
            return next;
        }
        let mut pending_revocation = next.pending_revocation.clone();
        for (topic, partitions) in dropped {
            pending_revocation.entry(topic).or_default().extend(partitions);
        }
        if self.still_has_any(&pending_revocation) {
            next.state = MemberState::Unrevoked;
            next.pending_revocation = pending_revocation;
        }
        next
    }

    /// Compares the member's assignment with its target and moves it as far as possible.
    fn step(&self, member: &ConsumerMember) -> ConsumerMember {
        let target = |topic: TopicId, at: PartitionId| {
            self.subscribed.contains(&topic) && self.target.get(&topic).is_some_and(|set| set.contains(&at))
        };
        let mut next = member.clone();
        next.previous_epoch = member.epoch;
        next.assigned = filter(&member.assigned, target);
        let revoked = filter(&member.assigned, |topic, at| !target(topic, at));
        if !revoked.is_empty() && self.still_has_any(&revoked) {
            next.state = MemberState::Unrevoked;
            next.pending_revocation = revoked;
            return next;
        }
        next.epoch = self.target_epoch;
        next.state = MemberState::Stable;
        next.pending_revocation = Assignment::new();
        for (topic, partitions) in self.target.iter().filter(|(topic, _)| self.subscribed.contains(topic)) {
            for at in partitions {
                if self.index.is_taken(*topic, *at, member) {
                    next.state = MemberState::Unreleased;
                } else {
                    let assigned = next.assigned.entry(*topic).or_default();
                    assigned.entry(*at).or_insert(self.target_epoch);
                }
            }
        }
        next
    }
}

/// Returns the partitions for which `passes` is true. Topics without partitions are omitted.
fn filter(assignment: &Assignment, passes: impl Fn(TopicId, PartitionId) -> bool) -> Assignment {
    let mut kept = Assignment::new();
    for (topic, partitions) in assignment {
        let partitions = partitions
            .iter()
            .filter(|(at, _)| passes(*topic, **at))
            .map(|(at, epoch)| (*at, *epoch))
            .collect_map();
        if !partitions.is_empty() {
            kept.insert(*topic, partitions);
        }
    }
    kept
}
