//! Watches groups for a command that runs once. Each group is observed only as long as its verdict needs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_client::{Client, Error, ErrorCode};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use tokio::time::{Instant, sleep};

use super::group_past::{PastDepth, PastRanges, add_group_pasts, apply_pasts};
use super::groups::{
    FirstOffsets, RecordLookup, add_group_facts, first_offsets_since, follow_producers, group_positions,
    read_next_records,
};
use super::overdue::{find_overdue_records, find_records_before};
use kr_health::{
    COMMITTED_WITHIN_MS, CauseKind, Expectations, GroupEvidence, GroupObservation, GroupSummary,
    LEFT_BEHIND_AFTER_MS, Limit, NAMED_AFTER_MS, Since, is_rebalancing, needs_third_observation,
    rarely_committed_within_ms,
};

/// Limits for reading the first unread record of partitions with lag.
const RECORDS: RecordLookup = RecordLookup { rounds: 64, bytes: 64 * 1024 * 1024 };
/// Time between two observations of a group whose members may change.
const MEMBERS_POLL: Duration = Duration::from_secs(1);
/// Maximum number of groups that are all observed that often. Beyond it, only those that have rebalanced are.
const POLLED_MAX: usize = 50;
/// Maximum number of intervals for which a group is watched while its members change.
const INTERVALS_MAX: usize = 5;
/// Number of intervals within which consumers that crash are expected back.
const RESTART_INTERVALS: usize = 4;
/// Usual time between two observations that are compared.
const INTERVAL: Duration = Duration::from_millis(COMMITTED_WITHIN_MS.unsigned_abs());
/// Number of groups in one round of requests.
const BATCH: usize = 1_000;
/// Period in which a write makes a group without members worth watching for commits.
const WRITTEN_WITHIN_MS: i64 = 60_000;
/// The same while its unread records are new. A command should not wait because of a single burst.
const JUST_WRITTEN_MS: i64 = 10_000;

/// Observations of groups by one command.
pub struct GroupSurvey<'a> {
    client: &'a Client,
    silent: &'a BTreeSet<NodeId>,
    expectations: Arc<Expectations>,
    /// Start by the system clock and by the monotonic one.
    began: (i64, Instant),
    /// Groups that could not be observed, with the errors.
    pub unread: Vec<(String, Error)>,
}

impl<'a> GroupSurvey<'a> {
    /// Prepares observations. Leaders that are `silent` are not asked.
    pub fn new(client: &'a Client, silent: &'a BTreeSet<NodeId>, expectations: &Expectations) -> Self {
        Self {
            client,
            silent,
            expectations: Arc::new(expectations.clone()),
            began: (Timestamp::now().as_millisecond(), Instant::now()),
            unread: Vec::new(),
        }
    }

    /// Observes each group that can change at least twice, with this time in between, and reads the past of all.
    pub async fn examine(
        &mut self,
        names: &[String],
        between: Duration,
    ) -> Result<Vec<GroupEvidence>, Error> {
        let first = self.observe(names, &BTreeMap::new()).await?;
        let mut cases = self.watch(first, between).await?;
        add_group_pasts(self.client, cases.iter_mut().collect(), PastDepth::Long).await;
        Ok(cases)
    }

    /// Judges listed groups. Returns at once unless one is rebalancing, or should be running and is more than a commit behind.
    pub async fn summarize(&mut self, names: &[String]) -> Result<Vec<GroupSummary>, Error> {
        let mut summaries = Vec::new();
        let mut suspects = Vec::new();
        for names in names.chunks(BATCH) {
            let mut seen = self.observe(names, &BTreeMap::new()).await?;
            // Consumers that crash may be between two starts. The reads of their past go along with the other requests.
            let absent: Vec<GroupObservation> = seen
                .iter()
                .filter(|seen| seen.group.members.is_empty() && seen.total().at_least() > Some(0))
                .cloned()
                .collect();
            let (taken, ranges) = tokio::join!(
                self.take_suspects(&mut seen),
                PastRanges::locate(self.client, absent.iter().collect(), PastDepth::Long)
            );

            // Suspects are watched after the last batch. The other groups are judged from this one observation.
            let (stopped, running): (Vec<_>, Vec<_>) =
                taken.into_iter().partition(|seen| self.may_stay_stopped(seen));
            suspects.extend(running);
            let with_new_records: BTreeSet<String> =
                stopped.iter().map(|seen| seen.group.id.clone()).collect();
            seen.extend(stopped);

            let has_limit =
                |seen: &&mut GroupObservation| self.expectations.max_lag_of(&seen.group.id).is_some();
            let mut with_limit: Vec<_> = seen.iter_mut().filter(has_limit).collect();
            read_next_records(self.client, &mut with_limit, RECORDS).await;
            find_overdue_records(self.client, &mut with_limit, &self.expectations).await;

            let mut cases: Vec<_> = seen
                .into_iter()
                .map(|seen| GroupEvidence {
                    is_provisional: !seen.group.members.is_empty(),
                    ..self.evidence(seen)
                })
                .collect();
            let mut ranges = ranges.unwrap_or_default();
            ranges.retain(&cases);
            let (pasts, ()) =
                tokio::join!(ranges.read(self.client), add_group_facts(self.client, &mut cases));
            apply_pasts(&mut cases, &pasts.unwrap_or_default());

            for case in cases {
                let summary = case.summary();
                if with_new_records.contains(&*summary.id) && may_hide_alarm(&case, &summary) {
                    suspects.push(case.second);
                } else {
                    summaries.push(summary);
                }
            }
        }

        let mut watched = self.watch(suspects, INTERVAL).await?;
        let unclear = watched.iter_mut().filter(|case| case.needs_past());
        add_group_pasts(self.client, unclear.collect(), PastDepth::Long).await;
        summaries.extend(watched.iter().map(GroupEvidence::summary));
        // These were deleted since they were listed.
        self.unread.retain(|(_, error)| error.code() != Some(ErrorCode::GROUP_ID_NOT_FOUND));
        Ok(summaries)
    }

    /// Returns true if a group has neither members nor a declared limit.
    fn may_stay_stopped(&self, seen: &GroupObservation) -> bool {
        seen.group.members.is_empty()
            && !is_unsettled(seen)
            && self.expectations.max_lag_of(&seen.group.id).is_none()
    }

    /// Removes and returns the groups that one observation cannot clear. To tell how old the unread records are, looks up
    /// the first offsets since a recent time. Also reads the first unread records of groups without members.
    async fn take_suspects(&self, observations: &mut Vec<GroupObservation>) -> Vec<GroupObservation> {
        let is_stopped = |seen: &GroupObservation| seen.group.members.is_empty();
        let just_written_ms = |seen: &GroupObservation| seen.at_ms - JUST_WRITTEN_MS;
        let recent_lookups = lookups_at(observations.iter(), recent_ms);
        let just_written_lookups =
            lookups_at(observations.iter().filter(|seen| is_stopped(seen)), just_written_ms);

        let mut stopped: Vec<_> = observations.iter_mut().filter(|seen| is_stopped(seen)).collect();
        let (recent, just_written, ()) = tokio::join!(
            first_offsets_since(self.client, &recent_lookups),
            first_offsets_since(self.client, &just_written_lookups),
            read_next_records(self.client, &mut stopped, RecordLookup { rounds: 4, ..RECORDS })
        );

        let suspects = observations.extract_if(.., |seen| {
            // A new backlog may be a single burst, so it counts as growing only if records have just been written.
            let first_offsets = if is_new_backlog(seen) {
                &just_written[&just_written_ms(seen)]
            } else {
                &recent[&recent_ms(seen)]
            };
            is_suspect(seen, first_offsets)
        });
        suspects.collect()
    }

    fn evidence(&self, seen: GroupObservation) -> GroupEvidence {
        GroupEvidence {
            expectations: Arc::clone(&self.expectations),
            ..GroupEvidence::of(seen.clone(), seen)
        }
    }

    /// Observes groups again at intervals of `between`, each until it has a verdict. Returns their evidence with the first
    /// unread records and the facts that explain it.
    async fn watch(
        &mut self,
        first: Vec<GroupObservation>,
        between: Duration,
    ) -> Result<Vec<GroupEvidence>, Error> {
        let mut cases: BTreeMap<String, GroupEvidence> =
            first.into_iter().map(|seen| (seen.group.id.clone(), self.evidence(seen))).collect_map();

        let mut done = Vec::new();
        for interval in 0..=INTERVALS_MAX {
            let (undecided, decided): (Vec<_>, Vec<_>) =
                cases.into_iter().partition(|(_, case)| needs_more(case, interval));
            done.extend(decided.into_iter().map(|(_, case)| case));
            cases = undecided.into_iter().collect_map();
            if cases.is_empty() {
                break;
            }

            if interval > 0 {
                follow_producers(self.client, &mut Vec::from_iter(cases.values_mut())).await;
            }

            // Each observation moves back by one place. Before the first interval, both are the same one.
            for case in cases.values_mut() {
                let previous = std::mem::replace(&mut case.first, case.second.clone());
                case.earlier = (interval > 0).then_some(previous);
            }
            self.watch_for(between, &mut cases).await?;

            let mut newest: Vec<_> = cases.values_mut().map(|case| &mut case.second).collect();
            find_overdue_records(self.client, &mut newest, &self.expectations).await;
            for case in cases.values_mut() {
                case.follow_backlog(|case| case.first.clone());
            }
        }

        let mut newest: Vec<&mut GroupObservation> = done.iter_mut().map(|case| &mut case.second).collect();
        read_next_records(self.client, &mut newest, RECORDS).await;
        find_records_before(self.client, &mut newest, |seen| Some(seen.at_ms - NAMED_AFTER_MS)).await;
        for case in &mut done {
            case.conclude_backlog();
        }
        add_group_facts(self.client, &mut done).await;
        Ok(done)
    }

    /// Replaces the newest observation of each case by one after this time. A whole rebalance can happen within it, so
    /// groups are also observed in between.
    async fn watch_for(
        &mut self,
        span: Duration,
        cases: &mut BTreeMap<String, GroupEvidence>,
    ) -> Result<(), Error> {
        self.client.options().deadline.extend(span);
        let end = Instant::now() + span;
        let mut is_last = false;
        while !is_last {
            sleep(MEMBERS_POLL.min(end - Instant::now())).await;
            is_last = Instant::now() >= end;

            let is_polled =
                |seen: &GroupObservation| is_last || cases.len() <= POLLED_MAX || is_unsettled(seen);
            let names: Vec<String> = cases
                .iter()
                .filter(|(_, case)| is_polled(&case.second))
                .map(|(name, _)| name.clone())
                .collect();
            for seen in self.observe(&names, cases).await? {
                cases.entry(seen.group.id.clone()).and_modify(|case| case.second = seen);
            }
            for (name, _) in &self.unread {
                cases.remove(name);
            }
        }
        Ok(())
    }

    /// Observes groups once, after the observations in `cases`.
    async fn observe(
        &mut self,
        names: &[String],
        cases: &BTreeMap<String, GroupEvidence>,
    ) -> Result<Vec<GroupObservation>, Error> {
        let groups = group_positions(self.client, names, self.silent).await?;
        let at_ms = self.began.0 + i64::try_from(self.began.1.elapsed().as_millis()).unwrap_or(0);
        let mut observed = Vec::new();
        for (name, found) in groups {
            match found {
                Ok((group, Ok(positions))) => {
                    observed.push(GroupObservation::new(
                        at_ms,
                        group,
                        positions,
                        cases.get(&name).map(|case| &case.second),
                    ));
                }
                Ok((_, Err(error))) | Err(error) => self.unread.push((name, error)),
            }
        }
        Ok(observed)
    }
}

/// Returns the time since which a write to a group without members counts, or before which members should have committed.
fn recent_ms(seen: &GroupObservation) -> i64 {
    match seen.group.members.is_empty() {
        true => seen.at_ms - WRITTEN_WITHIN_MS,
        false => seen.at_ms - rarely_committed_within_ms(&seen.group).unwrap_or(COMMITTED_WITHIN_MS),
    }
}

/// Returns true if a group has no members, and all its unread records are known to be new.
fn is_new_backlog(seen: &GroupObservation) -> bool {
    let oldest = Since::earliest(seen.positions.keys().filter_map(|at| seen.unread_since(at)));
    seen.group.members.is_empty()
        && oldest.is_some_and(|oldest| oldest.is_exact && seen.at_ms - oldest.at_ms < LEFT_BEHIND_AFTER_MS)
}

/// Returns the partitions with lag, by a time that depends on their group.
fn lookups_at<'a>(
    all: impl Iterator<Item = &'a GroupObservation>,
    time_ms: fn(&GroupObservation) -> i64,
) -> BTreeMap<i64, BTreeSet<TopicPartition>> {
    let mut lookups = BTreeMap::<_, BTreeSet<_>>::new();
    for seen in all {
        let lagging = seen.positions.iter().filter(|(_, at)| at.lag() > Some(0));
        lookups.entry(time_ms(seen)).or_default().extend(lagging.map(|(partition, _)| partition.clone()));
    }
    lookups
}

/// Returns true if one observation cannot clear a group: it rebalances, its members leave records unread, or it
/// has none while records arrive.
fn is_suspect(seen: &GroupObservation, recent: &FirstOffsets) -> bool {
    if is_rebalancing(&seen.group.state) || seen.group.state == "NotReady" || !seen.orphaned().is_empty() {
        return true;
    }
    let mut lagging = seen.positions.iter().filter(|(_, at)| at.lag() > Some(0));
    let first = |partition| recent.get(partition).copied().flatten();
    if seen.group.members.is_empty() {
        return lagging.any(|(partition, _)| first(partition).is_some());
    }
    lagging.any(|(partition, at)| first(partition).is_none_or(|first| at.offset() < Some(first)))
}

/// Returns true if a group that seems stopped is worth watching: it loses records unless it is forgotten, or it is late
/// and its consumers seem to be restarting.
fn may_hide_alarm(case: &GroupEvidence, summary: &GroupSummary) -> bool {
    let loses_records = summary
        .problems()
        .any(|problem| matches!(problem.kind, CauseKind::LostRecords | CauseKind::ExpiringRecords));
    let is_overdue =
        summary.unread_since().is_some_and(|since| summary.at_ms - since.at_ms > Limit::WithMembers.ms());
    !summary.has_alarm() && (loses_records || (is_overdue && may_be_restarting(case)))
}

fn is_unsettled(seen: &GroupObservation) -> bool {
    is_rebalancing(&seen.group.state) || seen.times.churn.has_changed(2 * COMMITTED_WITHIN_MS, seen.at_ms)
}

/// Returns true if a group has no verdict after this number of intervals.
fn needs_more(case: &GroupEvidence, intervals: usize) -> bool {
    let seen = &case.second;
    match intervals {
        0 => seen.may_change() || is_unsettled(seen),
        INTERVALS_MAX => false,
        _ if case.may_yet_catch_up() => true,
        _ if case.stuck_rebalance().is_some() || seen.times.churn.describe_loop(seen.at_ms).is_some() => {
            false
        }
        _ if intervals < RESTART_INTERVALS && may_be_restarting(case) => true,
        _ => is_unsettled(seen) || intervals == 1 && needs_third_observation(&case.first, seen),
    }
}

/// Returns true if a group without members and commits is far behind in one partition, but was up to date in another
/// one a moment ago. Consumers that crash on a record leave this picture between their restarts.
fn may_be_restarting(case: &GroupEvidence) -> bool {
    let seen = &case.second;
    if !seen.group.members.is_empty() || case.has_committed() {
        return false;
    }

    let starts = seen.positions.keys().filter_map(|partition| seen.unread_since(partition));
    let ages_ms: Vec<i64> =
        starts.filter(|since| since.is_exact).map(|since| seen.at_ms - since.at_ms).collect();
    ages_ms.iter().any(|age_ms| *age_ms >= LEFT_BEHIND_AFTER_MS)
        && ages_ms.iter().any(|age_ms| *age_ms < WRITTEN_WITHIN_MS)
}
