//! Rebalances that a test forces on a group whose members have not changed. Kafka has no such operation.
//!
//! The members of a classic group must rejoin. In the other protocols a new group epoch alone would move nothing,
//! because their assignors are sticky. Each member therefore gives up its whole assignment with its next heartbeat, and
//! then reaches its target as usual.

use std::sync::Arc;
use std::time::Duration;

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

/// Cause of a forced rebalance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupAction {
    /// All members give up their assignments, and usually get the same ones again.
    Rebalance,
    /// One member loses its partitions to the others, and joins again after a moment.
    Evict,
    /// An evicted member may join at once.
    EndEviction,
    /// All members are removed, as after their session timeouts.
    ExpireSessions,
    /// The sessions lose a time that the clock has left out. Clients have counted it, and may have given up their membership.
    ShortenSessions(Duration),
}

/// Group on which a rebalance was forced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForcedRebalance {
    /// Group id.
    pub group: String,
    /// `classic`, `consumer`, `share` or `streams`.
    pub protocol: String,
    /// Number of members. A group without members does not change.
    pub members: usize,
    /// True if an eviction has started.
    pub evicts: bool,
}

impl GroupShard {
    /// Starts a rebalance of one group, or of all groups. Returns the groups that exist, or `None` if the shard is not
    /// active.
    pub fn force_rebalance(
        &mut self,
        only: Option<&str>,
        action: GroupAction,
        now: Now,
    ) -> Option<Vec<ForcedRebalance>> {
        if self.lifecycle != Lifecycle::Active {
            return None;
        }
        let selected = self.groups.iter().filter(|(id, _)| only.is_none_or(|only| only == &***id));
        let forced = selected.map(|(id, group)| ForcedRebalance {
            group: id.to_string(),
            protocol: group.list(id).group_type.to_string(),
            members: group.member_ids().len(),
            evicts: false,
        });
        let mut forced: Vec<ForcedRebalance> = forced.collect();
        for group in &mut forced {
            let id: Arc<str> = group.group.as_str().into();
            match action {
                // As a timer, it waits for a pending change of the group.
                GroupAction::Rebalance => self.timer_fired(Timer::ForcedRebalance(id), now),
                GroupAction::Evict => group.evicts = self.start_eviction(&id, now),
                GroupAction::EndEviction => self.end_eviction(&id, now),
                GroupAction::ExpireSessions => self.expire_sessions(&id, now),
                GroupAction::ShortenSessions(time) => self.shorten_sessions(&id, time, now),
            }
        }
        Some(forced)
    }

    fn shorten_sessions(&mut self, id: &Arc<str>, time: Duration, now: Now) {
        for member in self.groups.get(id).map(Group::member_ids).unwrap_or_default() {
            let timer = Timer::Session { group: id.clone(), member };
            if let Some(deadline) = self.fx.timers.deadline(&timer).filter(|deadline| *deadline > now.mono) {
                self.fx.timers.set(timer, now.mono + (deadline - now.mono).saturating_sub(time));
            }
        }
    }

    fn expire_sessions(&mut self, id: &Arc<str>, now: Now) {
        self.end_eviction(id, now);
        self.with_classic(id, |group, fx| group.expire_sessions(fx, now));
        // The other groups remove one member at a time, each after the removal of the previous one is replicated.
        for member in self.groups.get(id).map(Group::member_ids).unwrap_or_default() {
            self.fx.start_session(id, &member, Duration::ZERO, now.mono);
        }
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
