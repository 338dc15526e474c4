//! Recognizes a group that rebalances again and again. Classic groups report no generation, so this follows member ids.
//!
//! A deployment replaces each member once. In a loop, the replacements leave as well: each such step is a *round*. A batch
//! job also comes and goes, but all its members leave, and they have committed.

use std::collections::BTreeMap;

use kr_client::admin::GroupMember;

use super::{GroupObservation, is_rebalancing};

/// Time without changes after which earlier ones are forgotten. It exceeds the default of `max.poll.interval.ms`.
const FORGOTTEN_AFTER_MS: i64 = 360_000;
/// Time within which two rounds are too fast for a deployment and its rollback. Also the time for which a change is recent.
const FAST_MS: i64 = 30_000;
/// Number of slower rounds, or of rebalances without a change of members, that make a loop.
const REPEATS: u32 = 3;

/// Recent rebalances of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Churn {
    /// Members that were seen to join, with the number of rounds before that.
    joined: BTreeMap<String, u32>,
    rounds: u32,
    /// Time of the last round, and its distance from the one before.
    round_ms: i64,
    period_ms: i64,
    /// Member whose departure ended the last round.
    left: Option<String>,
    /// True if the group has committed since then.
    has_committed: bool,
    /// Rebalances since the members last changed.
    repeats: u32,
    changed_ms: Option<i64>,
}

impl Churn {
    /// Adds the changes between two observations to those of the earlier one.
    pub(super) fn of(previous: &GroupObservation, now: &GroupObservation) -> Self {
        let earlier = &previous.times.churn;
        let is_remembered = earlier.has_changed(FORGOTTEN_AFTER_MS, now.at_ms);
        let mut churn = if is_remembered { earlier.clone() } else { Self::default() };
        churn.has_committed |= now
            .positions
            .iter()
            .any(|(partition, position)| previous.committed(partition) != position.offset());

        let members_before = previous.member_ids();
        let members_now = now.member_ids();
        if members_before == members_now {
            let has_rebalanced = previous.is_settled()
                && (is_rebalancing(&now.group.state) || previous.group.epoch != now.group.epoch);
            if has_rebalanced {
                churn.count_rebalance_with_same_members(now.at_ms);
            }
            return churn;
        }

        // A batch job is no loop: all its members leave, and they have done their work.
        let has_worked = churn.has_committed || now.total().exact() == Some(0);
        let have_all_left = !members_before.is_empty() && members_before.is_disjoint(&members_now);
        // Two processes with one `group.instance.id` replace each other without a pause.
        let is_static =
            !members_now.is_empty() && now.group.members.iter().all(|member| member.instance_id.is_some());
        if have_all_left && has_worked && !is_static {
            return Self::default();
        }

        for member in previous.group.members.iter().filter(|member| !members_now.contains(member.id.as_str()))
        {
            churn.note_departure(member, now.at_ms);
        }
        for &new_member in members_now.difference(&members_before) {
            churn.joined.insert(new_member.to_owned(), churn.rounds);
        }
        Self { repeats: 0, changed_ms: Some(now.at_ms), ..churn }
    }

    /// Counts the rebalances that follow each other quickly. After a longer pause, the count starts again.
    fn count_rebalance_with_same_members(&mut self, now_ms: i64) {
        self.repeats = if self.has_changed(FAST_MS, now_ms) { self.repeats + 1 } else { 1 };
        self.changed_ms = Some(now_ms);
    }

    /// Ends the current round if the member joined during it. Members that were there from the start belong to round 0.
    fn note_departure(&mut self, member: &GroupMember, now_ms: i64) {
        let joined_in_round = self.joined.remove(&member.id).unwrap_or(0);
        if joined_in_round != self.rounds {
            return;
        }

        // A static member is replaced without a rebalance. If the group works meanwhile, this is another deployment.
        if member.instance_id.is_some() && self.has_committed && now_ms - self.round_ms >= FAST_MS {
            self.rounds = 0;
            self.joined.clear();
        }
        self.rounds += 1;
        self.period_ms = now_ms - self.round_ms;
        self.round_ms = now_ms;
        self.left = Some(member.describe());
        self.has_committed = false;
    }

    /// Returns true if the group has rebalanced within this time.
    pub fn has_changed(&self, within_ms: i64, now_ms: i64) -> bool {
        self.changed_ms.is_some_and(|changed_ms| now_ms - changed_ms < within_ms)
    }

    /// Returns true if a loop may have begun, so that the group should be observed often.
    pub(crate) fn is_recent(&self, now_ms: i64) -> bool {
        self.has_changed(FAST_MS, now_ms)
    }

    /// Returns true if a member was just seen to leave.
    pub(crate) fn has_lost_member(&self, now_ms: i64) -> bool {
        self.left.is_some() && now_ms - self.round_ms < FAST_MS
    }

    /// Describes the loop, if the group is in one.
    pub fn describe_loop(&self, now_ms: i64) -> Option<String> {
        if self.repeats >= REPEATS && self.is_recent(now_ms) {
            return Some(format!("at least {} rebalances in a row with the same members", self.repeats));
        }

        let needed = if self.period_ms < FAST_MS { 2 } else { REPEATS };
        let goes_on =
            self.period_ms < FORGOTTEN_AFTER_MS && now_ms - self.round_ms < FAST_MS.max(2 * self.period_ms);
        if self.rounds < needed || !goes_on {
            return None;
        }
        let member = self.left.as_ref()?;
        Some(format!("{member} keeps leaving and joining: at least {} times", self.rounds))
    }
}
