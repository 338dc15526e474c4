//! Health of groups of all types. `kr explain` and the screen take the same steps:
//!
//! 1. `kr-collect` requests members and positions, which become a [`GroupObservation`].
//! 2. [`times`] derives from the previous observation since when each of its facts holds.
//! 3. Two or three observations form the [`GroupEvidence`]. The screen selects them with a [`GroupHistory`].
//! 4. [`GroupEvidence::findings`] judges the evidence, mostly with the rules in [`crate::problems`].
//! 5. The [`GroupSummary`] becomes one of the facts about the cluster.
//!
//! This file has the two rules that other commands use alone: stuck rebalances, and lag that commits cannot explain.

mod activity;
pub(crate) mod alarms;
mod arrivals;
pub(crate) mod catch_up;
mod churn;
mod crash_loop;
mod evidence;
pub(crate) mod finding;
#[cfg(test)]
mod generated;
mod headline;
mod history;
mod membership;
mod packed;
mod past;
pub(crate) mod progress;
pub(crate) mod quota;
pub(crate) mod rebalance;
mod restarts;
#[cfg(test)]
pub(crate) mod scenarios;
mod since;
mod summary;
mod times;
pub(crate) mod unread;
mod verdict;
mod writes;

use std::collections::BTreeSet;
use std::time::Duration;

use kr_text::list::first_few;
use kr_text::shell::operand;
use serde::{Deserialize, Serialize};

use kr_client::admin::{GroupDescription, GroupMember, GroupType};

pub use activity::LastActivity;
pub use alarms::{GroupAlarms, Limit};
pub use catch_up::CatchUp;
pub use evidence::{
    GroupEvidence, GroupObservation, LastWrite, MARKERS_MAX, Quotas, needs_third_observation,
};
pub use finding::{FindingId, GroupFinding};
pub use history::GroupHistory;
pub use past::{GroupChange, GroupPast};
pub use progress::stays_blocked;
pub use restarts::Restarts;
pub use since::Since;
pub use summary::{GroupProblem, GroupSummary, OffsetSums, TopicLag};
pub use times::{AfterCommit, GroupTimes, NextRecord, PartitionOwner, PartitionTimes};
pub use verdict::GroupVerdict;

/// Default of `auto.commit.interval.ms`. The lag of a healthy group varies by the records written in this time.
pub(crate) const COMMIT_INTERVAL_MS: i64 = 5_000;

/// Time after which a group that keeps up has committed a record.
pub const COMMITTED_WITHIN_MS: i64 = COMMIT_INTERVAL_MS + 1_000;

/// Time after which a Kafka Streams application has committed: `commit.interval.ms` is 30 seconds by default.
const STREAMS_COMMITTED_WITHIN_MS: i64 = 35_000;

/// Time after which a sink of Kafka Connect has committed: `offset.flush.interval.ms` is 60 seconds by default.
const SINK_COMMITTED_WITHIN_MS: i64 = 65_000;

/// Wait from which a partition counts as left behind, if the group commits in others.
pub const LEFT_BEHIND_AFTER_MS: i64 = 120_000;

/// Wait from which the first line names a group that makes no progress. Exactly-once jobs commonly commit once a minute.
pub const NAMED_AFTER_MS: i64 = 120_000;

/// Maximum number of members that a description names.
const NAMED_MAX: usize = 3;

/// Returns true if a group in this state is rebalancing.
pub fn is_rebalancing(state: &str) -> bool {
    matches!(state, "PreparingRebalance" | "CompletingRebalance" | "Assigning" | "Reconciling")
}

/// Returns the time after which a group has committed, if its members belong to a framework that commits rarely.
pub fn rarely_committed_within_ms(group: &GroupDescription) -> Option<i64> {
    let has_client = |part: &str| group.members.iter().any(|member| member.client_id.contains(part));
    if has_client("connector-consumer-") {
        Some(SINK_COMMITTED_WITHIN_MS)
    } else {
        (group.group_type == GroupType::Streams || has_client("-StreamThread-"))
            .then_some(STREAMS_COMMITTED_WITHIN_MS)
    }
}

/// Rebalance that makes no progress. Recordings of the screen store it, so its fields must not change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StuckRebalance {
    /// Id of the group.
    pub group: String,
    /// State of the group.
    pub state: String,
    /// Members that have not adopted their new assignment. Classic groups do not report them: there, these are
    /// the suspects, if any.
    pub waits_for: Vec<String>,
}

impl StuckRebalance {
    /// Time without progress from which a rebalance counts as stuck. Each step of a healthy rebalance waits for one
    /// heartbeat, which is 3 or 5 seconds by default.
    pub const AFTER: Duration = Duration::from_secs(8);

    /// Compares two descriptions of a group. Returns `None` unless it is in the same step of a rebalance in both.
    pub fn between(before: &GroupDescription, now: &GroupDescription) -> Option<Self> {
        let oldest_epoch =
            |group: &GroupDescription| group.members.iter().filter_map(|member| member.epoch).min();
        // Members may join while a rebalance waits. One that has left was part of a finished rebalance, or was removed.
        let ids: BTreeSet<&str> = now.members.iter().map(|member| member.id.as_str()).collect();
        if !is_rebalancing(&now.state)
            || before.members.iter().any(|member| !ids.contains(member.id.as_str()))
            || before.state != now.state
            || oldest_epoch(before) != oldest_epoch(now)
        {
            return None;
        }
        let late = now.members.iter().filter(|member| member.is_behind(now));
        let waits_for = late.map(GroupMember::describe).collect();
        Some(Self { group: now.id.clone(), state: now.state.clone(), waits_for })
    }

    /// Describes what the rebalance waits for.
    pub fn describe(&self) -> String {
        let named = first_few(&self.waits_for, NAMED_MAX);
        match (self.state.as_str(), self.waits_for.len()) {
            ("PreparingRebalance", 0) => {
                "it waits for members to rejoin; Kafka does not report which ones".to_owned()
            }
            ("PreparingRebalance", _) => format!("it waits for members to rejoin, probably for {named}"),
            ("CompletingRebalance", _) => "it waits for the assignment from the group's leader".to_owned(),
            (_, 0) => "it waits for a heartbeat of a member".to_owned(),
            _ => format!("it waits for {named}"),
        }
    }

    /// Returns the recommended next step.
    pub fn next(&self) -> String {
        format!("look for a member that has stopped polling: `kr group describe {}`", operand(&self.group))
    }
}

/// Lag of a group at one time, in one partition or in all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LagSample {
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
    /// Number of records after the committed offset.
    pub lag: i64,
    /// High watermark, or the sum of several.
    pub end: i64,
}

/// Speed of a group compared with that of the producers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// The lag consists of records that were written since the last commit was due.
    KeepsUp,
    /// The group has older records to read, but its lag does not clearly grow.
    Behind,
    /// The lag grows by more than the time between two commits can explain.
    FallsBehind,
}

impl Pace {
    /// Judges samples in chronological order. Returns `None` unless they cover some time.
    pub fn of(samples: &[LagSample]) -> Option<Self> {
        let [first, .., last] = samples else { return None };
        let is_due = |sample: &&LagSample| last.at_ms - sample.at_ms >= COMMITTED_WITHIN_MS;
        let due = samples.iter().rfind(is_due).unwrap_or(first);
        let variation = variation(samples)?;
        if last.lag <= last.end - due.end {
            return Some(Self::KeepsUp);
        }
        let grows = last.lag > due.lag && (last.lag - first.lag) as f64 > variation;
        Some(if grows { Self::FallsBehind } else { Self::Behind })
    }

    /// Returns true if the lag shrinks by more than the time between two commits can explain.
    pub(crate) fn gains(samples: &[LagSample]) -> bool {
        let [first, .., last] = samples else { return false };
        variation(samples).is_some_and(|variation| (first.lag - last.lag) as f64 > variation)
    }
}

/// Returns the number of records that are written between two commits, or `None` unless the samples cover some time.
fn variation(samples: &[LagSample]) -> Option<f64> {
    let [first, .., last] = samples else { return None };
    let span_ms = Some(last.at_ms - first.at_ms).filter(|span| *span > 0)?;
    let commit_interval_ms = COMMIT_INTERVAL_MS.min(last.at_ms - samples[samples.len() - 2].at_ms);
    Some((last.end - first.end) as f64 * commit_interval_ms as f64 / span_ms as f64)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns three samples, 6 s apart, of a group that commits every 5 s while 100 records a second arrive.
    fn samples(start_ms: i64, backlog: i64, reads_per_second: i64) -> Vec<LagSample> {
        let sample = |at_ms: i64| {
            let (end, committed) = (backlog + at_ms / 10, at_ms / 5_000 * 5 * reads_per_second);
            LagSample { at_ms, lag: end - committed, end }
        };
        [0, 6_000, 12_000].map(|offset| sample(start_ms + offset)).into()
    }

    #[test]
    fn pace_does_not_depend_on_the_time_of_commits() {
        for start_ms in (0..5_000).step_by(100) {
            let pace = |backlog, reads| Pace::of(&samples(start_ms, backlog, reads));
            assert_eq!(pace(0, 100), Some(Pace::KeepsUp), "{start_ms}");
            assert_eq!(pace(50_000, 100), Some(Pace::Behind), "{start_ms}");
            assert_eq!(pace(50_000, 300), Some(Pace::Behind), "{start_ms}");
            assert_eq!(pace(0, 30), Some(Pace::FallsBehind), "{start_ms}");
            assert_eq!(pace(50_000, 30), Some(Pace::FallsBehind), "{start_ms}");
        }
    }

    #[test]
    fn pace_is_unknown_without_two_different_times() {
        let sample = LagSample { at_ms: 7, lag: 5, end: 9 };
        assert_eq!([Pace::of(&[sample]), Pace::of(&[sample, sample])], [None, None]);
    }

    fn group(state: &str, epoch: Option<i32>, members: &[(&str, Option<i32>)]) -> GroupDescription {
        let member = |(name, epoch): &(&str, Option<i32>)| GroupMember {
            client_id: (*name).to_owned(),
            host: "/10.0.0.1".to_owned(),
            epoch: *epoch,
            ..GroupMember::default()
        };
        let (id, state) = ("my group".to_owned(), state.to_owned());
        GroupDescription {
            id,
            state,
            epoch,
            members: members.iter().map(member).collect(),
            ..Default::default()
        }
    }

    #[test]
    fn rebalance_is_stuck_while_the_oldest_member_epoch_stays() {
        let before = group("Reconciling", Some(4), &[("frozen", Some(3)), ("healthy", Some(3))]);
        let now = group("Reconciling", Some(4), &[("frozen", Some(3)), ("healthy", Some(4))]);
        let stuck = StuckRebalance::between(&before, &now).unwrap();
        assert_eq!(stuck.describe(), "it waits for frozen at /10.0.0.1");
        assert!(stuck.next().ends_with("`kr group describe 'my group'`"), "{}", stuck.next());
        let moved_on = group("Reconciling", Some(4), &[("frozen", Some(4)), ("healthy", Some(4))]);
        assert_eq!(StuckRebalance::between(&now, &moved_on), None);
    }

    #[test]
    fn stuck_classic_rebalance_blames_no_member() {
        let [preparing, completing, stable] = ["PreparingRebalance", "CompletingRebalance", "Stable"]
            .map(|state| group(state, None, &[("a", None), ("b", None)]));
        assert_eq!(StuckRebalance::between(&preparing, &preparing).unwrap().waits_for, [""; 0]);
        assert_eq!(StuckRebalance::between(&preparing, &completing), None);
        assert_eq!(StuckRebalance::between(&stable, &stable), None);
    }
}
