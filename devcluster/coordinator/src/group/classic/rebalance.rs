//! Join phase of a classic group: its start, its end, and the resulting generation.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use super::{ClassicGroup, InitialDelay, Member, Phase, Unsynced};
use crate::group::appends::Completion;
use crate::group::effects::Effects;
use crate::group::protocols::common_protocols;
use crate::group::timer::Timer;

/// Minimum time to wait for absent static members, because their rebalance timeout may be zero.
const ABSENT_ROUND_MIN: Duration = Duration::from_millis(100);

impl ClassicGroup {
    /// Starts a join phase, or completes the current one if all members have joined.
    pub(super) fn rebalance_or_complete_join(&mut self, fx: &mut Effects, now: Now) {
        match self.phase {
            Phase::PreparingRebalance { .. } => self.maybe_complete_join(fx, now),
            _ => self.prepare_rebalance(fx, now),
        }
    }

    /// Starts a join phase, unless one is active.
    pub(crate) fn force_rebalance(&mut self, fx: &mut Effects, now: Now) {
        if !matches!(self.phase, Phase::PreparingRebalance { .. }) {
            self.prepare_rebalance(fx, now);
        }
    }

    /// Starts a join phase, in which all members must rejoin. A group that was empty first waits
    /// `group.initial.rebalance.delay.ms` for more members.
    pub(crate) fn prepare_rebalance(&mut self, fx: &mut Effects, now: Now) {
        if let Phase::CompletingRebalance { .. } = self.phase {
            self.drop_assignments(ErrorCode::REBALANCE_IN_PROGRESS, fx, now);
        }
        fx.timers.cancel(&Timer::Sync(self.id.clone()));
        let join = Timer::Join(self.id.clone());
        if self.is_empty() {
            let delay = fx.config.initial_rebalance_delay;
            let remaining = self.rebalance_timeout().saturating_sub(delay);
            let initial = InitialDelay { delay, remaining, member_added: false };
            self.enter(Phase::PreparingRebalance { initial: Some(initial) }, now.wall_ms);
            fx.timers.set(join, now.mono + delay);
            return;
        }
        self.enter(Phase::PreparingRebalance { initial: None }, now.wall_ms);
        if self.all_joined() {
            self.complete_join(fx, now);
        } else {
            fx.timers.set(join, now.mono + self.rebalance_timeout());
        }
    }

    /// Completes the join phase if all members have joined. Does not shorten the initial delay.
    pub(super) fn maybe_complete_join(&mut self, fx: &mut Effects, now: Now) {
        if let Phase::PreparingRebalance { initial: None } = self.phase
            && self.all_joined()
        {
            self.complete_join(fx, now);
        }
    }

    /// Handles the end of the join timeout. If members joined during the initial delay, extends it, up to the rebalance
    /// timeout.
    pub(crate) fn on_join_timeout(&mut self, fx: &mut Effects, now: Now) {
        let Phase::PreparingRebalance { initial } = &mut self.phase else { return };
        if let Some(initial) = initial
            && initial.member_added
            && !initial.remaining.is_zero()
        {
            let delay = fx.config.initial_rebalance_delay.min(initial.remaining);
            let remaining = initial.remaining.saturating_sub(initial.delay);
            *initial = InitialDelay { delay, remaining, member_added: false };
            fx.timers.set(Timer::Join(self.id.clone()), now.mono + delay);
            return;
        }
        self.complete_join(fx, now);
    }

    /// Completes the join phase. Removes dynamic members that have not joined. Static members stay. Then starts the next
    /// generation, answers the waiting JoinGroup requests, and waits for the SyncGroup requests.
    fn complete_join(&mut self, fx: &mut Effects, now: Now) {
        let join_timer = Timer::Join(self.id.clone());
        fx.timers.cancel(&join_timer);

        let missing = self
            .members
            .values()
            .filter(|member| !member.is_joining() && member.instance_id.is_none())
            .map(|member| member.id.clone());
        for id in missing.collect::<Vec<_>>() {
            self.remove(&id);
            fx.end_session(&self.id, &id);
        }

        if self.members.is_empty() {
            return self.become_empty(fx, now);
        }
        if !self.elect_leader() {
            // Only absent static members remain, so the group waits for them again.
            let round = self.rebalance_timeout().max(ABSENT_ROUND_MIN);
            fx.timers.set(join_timer, now.mono + round);
            return;
        }

        self.generation += 1;
        self.protocol = self.select_protocol();
        self.read_subscriptions();
        let unsynced = Unsynced(self.members.keys().cloned().collect());
        self.enter(Phase::CompletingRebalance { unsynced, storing: None }, now.wall_ms);

        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            let skip_assignment = false;
            let response = self.joined(&id, skip_assignment);
            let Some(member) = self.members.get_mut(&id) else { continue };
            member.answer_join(response, fx);
            member.is_new = false;
            fx.start_session(&self.id, &id, member.session_timeout, now.mono);
        }
        fx.timers.set(Timer::Sync(self.id.clone()), now.mono + self.rebalance_timeout());
    }

    fn become_empty(&mut self, fx: &mut Effects, now: Now) {
        self.generation += 1;
        self.protocol = None;
        self.read_subscriptions();
        self.enter(Phase::Empty, now.wall_ms);
        let record = self.record(self.recorded());
        fx.append(vec![record], Completion::Nothing, now);
    }

    /// Keeps the leader if it has joined, otherwise chooses a member that has. Returns `false` if no member has joined.
    fn elect_leader(&mut self) -> bool {
        let joined = |id: &str| self.members.get(id).is_some_and(|member| member.is_joining());
        if self.leader.as_deref().is_some_and(joined) {
            return true;
        }
        let Some(member) = self.members.values().find(|member| member.is_joining()) else {
            return false;
        };
        self.leader = Some(member.id.clone());
        true
    }

    /// Returns the protocol that most members prefer among those supported by all. In a tie, the first one by name
    /// wins.
    pub(super) fn select_protocol(&self) -> Option<String> {
        let preferences = || self.members.values().map(Member::protocol_names);
        let common = common_protocols(preferences().next()?, preferences());
        let mut votes = BTreeMap::<&str, usize>::new();
        for mut names in preferences() {
            if let Some(choice) = names.find(|name| common.contains(name)) {
                *votes.entry(choice).or_default() += 1;
            }
        }
        let most = votes.values().copied().max()?;
        votes.iter().find(|(_, count)| **count == most).map(|(name, _)| (*name).to_owned())
    }
}
