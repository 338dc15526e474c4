//! Rebalances that a test forces on a group whose members have not changed. Kafka has no such operation.
//!
//! The members of a classic group must rejoin. In the other protocols a new group epoch alone would move nothing,
//! because their assignors are sticky. Each member therefore gives up its whole assignment with its next heartbeat, and
//! then reaches its target as usual.

use std::sync::Arc;

use kr_wire::time::Now;

use crate::group::any_group::{Group, GroupProtocol};
use crate::group::appends::Completion;
use crate::group::consumer::Consumer;
use crate::group::modern::Draft;
use crate::group::shard::GroupShard;
use crate::group::share::Share;
use crate::group::streams::Streams;
use crate::group::timer::Timer;
use crate::shard::Lifecycle;

/// Group on which a rebalance was forced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForcedRebalance {
    /// Group id.
    pub group: String,
    /// `classic`, `consumer`, `share` or `streams`.
    pub protocol: String,
    /// Number of members. A group without members does not change.
    pub members: usize,
}

impl GroupShard {
    /// Starts a rebalance of one group, or of all groups. Returns the groups that exist, or `None` if the shard is not
    /// active.
    pub fn force_rebalance(&mut self, only: Option<&str>, now: Now) -> Option<Vec<ForcedRebalance>> {
        if self.lifecycle != Lifecycle::Active {
            return None;
        }
        let selected = self.groups.iter().filter(|(id, _)| only.is_none_or(|only| only == &***id));
        let forced = selected.map(|(id, group)| ForcedRebalance {
            group: id.to_string(),
            protocol: group.list(id).group_type.to_string(),
            members: match group {
                Group::Classic(group) => group.member_count(),
                Group::Consumer(group) => group.members.len(),
                Group::Share(group) => group.members.len(),
                Group::Streams(group) => group.members.len(),
            },
        });
        let forced: Vec<ForcedRebalance> = forced.collect();
        for group in &forced {
            // As a timer, it waits for a pending change of the group.
            self.timer_fired(Timer::ForcedRebalance(group.group.as_str().into()), now);
        }
        Some(forced)
    }

    /// Starts a rebalance of a group that has no pending change.
    pub(crate) fn start_forced_rebalance(&mut self, id: &Arc<str>, now: Now) {
        match self.groups.get_mut(id) {
            Some(group) if group.is_empty() => {}
            Some(Group::Classic(group)) => group.force_rebalance(&mut self.fx, now),
            Some(Group::Consumer(_)) => self.force_revocations(id, Draft::<Consumer>::force_epoch, now),
            Some(Group::Share(_)) => self.force_revocations(id, Draft::<Share>::force_epoch, now),
            Some(Group::Streams(_)) => self.force_revocations(id, Draft::<Streams>::force_epoch, now),
            None => {}
        }
    }

    fn force_revocations<P: GroupProtocol>(
        &mut self,
        id: &Arc<str>,
        bump_epoch: fn(&mut Draft<P>),
        now: Now,
    ) {
        let Some(mut draft) = self.draft::<P>(id) else { return };
        bump_epoch(&mut draft);
        let group = Arc::make_mut(&mut draft.group);
        group.forced_to_revoke = group.members.keys().cloned().collect();
        self.write_draft(draft, Completion::Nothing, now);
    }
}
