//! Polls that watch groups and judge them with the rules of `kr explain`. Every group gets a summary. Displayed
//! groups also get details, as do all groups of a small cluster, so that their past is known when the user opens them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::{Client, Error};
use kr_collect::{PastDepth, RecordLookup};
use kr_health::{
    Expectations, GroupEvidence, GroupFinding, GroupHistory, GroupObservation, GroupSummary, GroupVerdict,
    NextRecord, PartitionOwner, PartitionTimes, is_rebalancing,
};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use super::convert;
use super::turns::{self, Urgency, Waiting};
use crate::clock::system_time;
use crate::snapshot::{
    Group, GroupDetail, GroupReport, Observation, ObservedValue, PartitionReport, ReportedFinding,
    ReportedOwner, Source, Time, UnknownReason,
};

/// Maximum number of groups in a cluster in which all get details.
const DETAILED_GROUPS_MAX: usize = 50;
/// Maximum number of partitions of such a group.
const DETAILED_PARTITIONS_MAX: usize = 1_000;
/// Limits for reading the timestamps of unread records in one poll.
const RECORDS: RecordLookup = RecordLookup { rounds: 3, bytes: 512 * 1024 };

/// Maximum time for these reads. The lag in records must not wait for a slow disk.
const RECORDS_WAIT: Duration = Duration::from_millis(1_500);

/// Time between two reads of the past of a group.
const PAST_INTERVAL_MS: i64 = 30_000;
/// The same after a failure. Brokers log every denial.
const PAST_RETRY_MS: i64 = 300_000;

/// Time between two attempts to describe a group that no broker lists.
const UNLISTED_INTERVAL_MS: i64 = 30_000;

/// Histories by group id.
type Histories = BTreeMap<Arc<str>, GroupHistory>;

/// State that the polls of groups share.
#[derive(Debug, Default)]
pub(super) struct GroupWatch {
    /// Groups in the order of their ids.
    listed: Vec<Group>,
    /// Those of them that no broker lists any more, each with the time of the last attempt to describe it since then.
    unlisted: BTreeMap<Arc<str>, Option<Time>>,
    /// Reason why topics, and with them committed offsets, may be hidden from the user.
    hidden: Option<Arc<str>>,
    has_checked_rights: bool,
    watched: BTreeMap<Arc<str>, WatchedGroup>,
    expectations: Arc<Expectations>,
}

#[derive(Debug, Default)]
struct WatchedGroup {
    history: GroupHistory,
    /// Time of the last attempt to measure it.
    asked: Time,
    urgency: Urgency,
}

impl GroupWatch {
    pub(super) fn new(expectations: Arc<Expectations>) -> Self {
        Self { expectations, ..Self::default() }
    }

    /// Takes note of the list of groups and of hidden topics.
    pub(super) fn observe(&mut self, seen: &mut Observation, silent: &BTreeSet<NodeId>) {
        match seen {
            Observation::Groups(ObservedValue { value: (groups, gaps), .. }) => {
                self.complete_list(groups, !gaps.is_empty(), silent);
            }
            Observation::Hidden(seen) => {
                // A user with rights on some topics usually has them on the topics of its own groups.
                self.hidden = seen.value.topics.clone().filter(|_| !seen.value.sees_only_own_topics);
                self.has_checked_rights = true;
            }
            _ => {}
        }
    }

    /// Adds the groups that are missing from a new list but may still exist, with an unknown state. Forgets the others.
    fn complete_list(&mut self, groups: &mut Vec<Group>, has_gaps: bool, silent: &BTreeSet<NodeId>) {
        let ids: BTreeSet<Arc<str>> = groups.iter().map(|group| group.id.clone()).collect();
        let attempts = std::mem::take(&mut self.unlisted);

        for group in self.listed.drain(..).filter(|group| !ids.contains(&group.id)) {
            let is_silent = silent.contains(&group.coordinator);
            let is_kept = match self.watched.get(&group.id) {
                // Even a list without gaps lacks a group whose coordinator is fenced or has just changed.
                Some(watched) => has_gaps || is_silent || watched.history.must_be_kept(),
                None => has_gaps && is_silent,
            };
            if is_kept || self.expectations.requires_group(&group.id) {
                self.unlisted.insert(Arc::clone(&group.id), attempts.get(&group.id).copied().flatten());
                groups.push(Group { state: None, ..group });
            }
        }

        groups.sort_by(|one, other| one.id.cmp(&other.id));
        self.watched.retain(|id, _| find(groups, id).is_some());
        self.listed.clone_from(groups);
    }

    /// Returns the unlisted groups that are due. They get their own turn, because the search for a coordinator can last
    /// until the timeout.
    fn unlisted_turn(&mut self, now: Time) -> Vec<Arc<str>> {
        let mut turn = Vec::new();
        for (id, asked) in &mut self.unlisted {
            if asked.is_none_or(|asked| (now.0 - asked.0).abs() >= UNLISTED_INTERVAL_MS) {
                *asked = Some(now);
                turn.push(Arc::clone(id));
            }
        }
        turn
    }

    /// Returns false while a required group that is only hidden would count as missing from the list.
    pub(super) fn is_ready_to_list(&self) -> bool {
        self.has_checked_rights || self.expectations.required_groups().next().is_none()
    }

    /// Returns true if any group is listed.
    pub(super) fn has_groups(&self) -> bool {
        !self.listed.is_empty()
    }

    /// Returns the groups to measure next besides the `displayed` ones.
    pub(super) fn next_turn(&mut self, displayed: &[Arc<str>], now: Time) -> Vec<Arc<str>> {
        let unlisted = self.unlisted_turn(now);
        if !unlisted.is_empty() {
            return unlisted;
        }

        let takes_turns = |id| !displayed.contains(id) && !self.unlisted.contains_key(id);
        let others = self.listed.iter().filter(|group| takes_turns(&group.id)).map(|group| {
            let watched = self.watched.get(&group.id);
            let is_listed_as_rebalancing = group.state.as_deref().is_some_and(is_rebalancing);
            Waiting {
                id: &group.id,
                // The clock may have been set back.
                waited_ms: watched.map_or(i64::MAX, |watched| (now.0 - watched.asked.0).abs()),
                partitions: watched.and_then(|watched| watched.history.partitions()),
                urgency: if is_listed_as_rebalancing {
                    Urgency::Unsettled
                } else {
                    watched.map(|watched| watched.urgency).unwrap_or_default()
                },
            }
        });
        let turn = turns::next(others.collect());
        for id in &turn {
            let watched = self.watched.entry(Arc::clone(id)).or_default();
            (watched.asked, watched.urgency) = (now, Urgency::Usual);
        }
        turn
    }

    /// Prepares a poll of these groups. Brokers that are `silent` are not asked.
    pub(super) fn request(
        &self,
        ids: &[Arc<str>],
        silent: BTreeSet<NodeId>,
        is_displayed: bool,
    ) -> GroupRequest {
        let details = if is_displayed {
            Details::Displayed
        } else if self.listed.len() <= DETAILED_GROUPS_MAX {
            Details::OfSmallGroups
        } else {
            Details::Omitted
        };
        let mut request = GroupRequest {
            silent,
            hidden: self.hidden.clone(),
            details,
            expectations: Arc::clone(&self.expectations),
            ..GroupRequest::default()
        };

        for id in ids {
            let history = self.watched.get(id).map(|watched| watched.history.clone()).unwrap_or_default();
            let coordinator =
                find(&self.listed, id).map(|group| group.coordinator).or_else(|| history.coordinator());
            // One frozen coordinator would delay the groups of all others.
            if let Some(broker) = coordinator.filter(|broker| request.silent.contains(broker)) {
                let reason = format!("its coordinator, broker {broker}, does not answer");
                request.skipped.push((id.clone(), UnknownReason::Unreachable(reason.into())));
            } else if is_displayed && self.unlisted.contains_key(id) {
                request.skipped.push((id.clone(), UnknownReason::Unreachable("no broker lists it".into())));
            } else {
                request.histories.insert(id.clone(), history);
            }
        }
        request
    }

    /// Keeps the histories of a poll. Returns the observations to report.
    pub(super) fn learn(&mut self, mut poll: GroupPoll) -> Vec<Observation> {
        for summary in &poll.summaries {
            let history = poll.histories.remove(&summary.id).unwrap_or_default();
            let urgency = match summary.verdict {
                _ if history.is_unsettled() => Urgency::Unsettled,
                // Measuring a group without members can only lead to a note.
                GroupVerdict::Measuring if summary.members == 0 => Urgency::Undecided(0),
                GroupVerdict::Measuring => Urgency::Undecided(summary.lag().at_least().unwrap_or(0)),
                _ => Urgency::Usual,
            };
            self.watched.insert(Arc::clone(&summary.id), WatchedGroup { history, asked: poll.at, urgency });
        }

        self.listed.retain(|group| !poll.deleted.contains(&group.id));
        for id in &poll.deleted {
            self.unlisted.remove(id);
            self.watched.remove(id);
        }

        let GroupPoll { at, reports, summaries, undescribed, .. } = poll;
        let seen = [
            (!reports.is_empty())
                .then(|| Observation::GroupReports(ObservedValue::new(reports, at, Source::Groups))),
            (!summaries.is_empty())
                .then(|| Observation::GroupSummaries(ObservedValue::new(summaries, at, Source::Groups))),
            (!undescribed.is_empty())
                .then(|| Observation::UndescribedGroups(ObservedValue::new(undescribed, at, Source::Groups))),
        ];
        seen.into_iter().flatten().collect()
    }
}

fn find<'a>(listed: &'a [Group], id: &Arc<str>) -> Option<&'a Group> {
    listed.binary_search_by(|group| group.id.cmp(id)).ok().map(|index| &listed[index])
}

/// Groups of a poll that get details besides their summary.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Details {
    /// None.
    #[default]
    Omitted,
    /// Those with at most [`DETAILED_PARTITIONS_MAX`] partitions.
    OfSmallGroups,
    /// All, because they are displayed.
    Displayed,
}

impl Details {
    fn include(self, evidence: &GroupEvidence) -> bool {
        match self {
            Self::Omitted => false,
            Self::OfSmallGroups => evidence.second.positions.len() <= DETAILED_PARTITIONS_MAX,
            Self::Displayed => true,
        }
    }
}

/// Input of a poll of groups.
#[derive(Debug, Default)]
pub(super) struct GroupRequest {
    histories: Histories,
    details: Details,
    skipped: Vec<(Arc<str>, UnknownReason)>,
    silent: BTreeSet<NodeId>,
    hidden: Option<Arc<str>>,
    expectations: Arc<Expectations>,
}

/// Result of a poll of groups.
#[derive(Debug, Default)]
pub(super) struct GroupPoll {
    histories: Histories,
    at: Time,
    reports: Vec<(GroupDetail, Option<GroupReport>)>,
    summaries: Vec<Arc<GroupSummary>>,
    undescribed: Vec<(Arc<str>, UnknownReason)>,
    /// Groups that do not exist according to their coordinator.
    deleted: BTreeSet<Arc<str>>,
}

impl GroupRequest {
    /// Observes and judges the groups. Returns their updated histories, a summary of each, and reports of those that get details.
    pub(super) async fn send(self, client: &Client) -> Result<GroupPoll, Error> {
        let Self { mut histories, skipped: mut undescribed, silent, hidden, details, expectations } = self;
        let names: Vec<String> = histories.keys().map(ToString::to_string).collect();
        let groups = kr_collect::group_positions(client, &names, &silent).await?;
        let now = system_time();

        let mut reports = Vec::new();
        let mut observations = Vec::new();
        let mut deleted = BTreeSet::new();
        for (id, found) in groups {
            if found.as_ref().is_err_and(|error| error.unknown_resource().is_some()) {
                deleted.insert(id.as_str().into());
            }
            match found {
                Ok((group, Ok(positions))) => {
                    let history = histories.entry(id.into()).or_default();
                    observations.push(history.observe(now.0, group, positions));
                }
                // A displayed group is shown even without its offsets.
                Ok((group, Err(error))) if details == Details::Displayed => {
                    reports.push((convert::group_detail(group, Err(convert::gap(&error))), None));
                }
                Ok((_, Err(error))) | Err(error) => undescribed.push((id.into(), convert::gap(&error))),
            }
        }

        add_unread_timestamps(client, &mut observations, &expectations).await;

        let mut evidence_by_group = Vec::with_capacity(observations.len());
        for observation in observations {
            let history = histories.entry(observation.group.id.as_str().into()).or_default();
            let mut evidence = history.add(observation, &expectations);
            let of_members =
                client.hidden_topic_of(&evidence.second.group.id).map(|hidden| hidden.to_string());
            evidence.hidden = hidden.as_deref().map(str::to_owned).or(of_members);
            evidence_by_group.push(evidence);
        }
        kr_collect::add_group_facts(client, &mut evidence_by_group).await;
        let detailed = evidence_by_group.iter_mut().filter(|evidence| details.include(evidence));
        add_pasts(client, detailed.collect(), &mut histories).await;

        let mut summaries = Vec::with_capacity(evidence_by_group.len());
        for evidence in &evidence_by_group {
            let history = histories.entry(evidence.second.group.id.as_str().into()).or_default();
            summaries.push(history.summarize(evidence));
        }
        reports
            .extend(evidence_by_group.into_iter().filter(|evidence| details.include(evidence)).map(report));
        Ok(GroupPoll { histories, at: now, reports, summaries, undescribed, deleted })
    }
}

/// Reads the past of the groups that need it and are due, and keeps it in their histories.
async fn add_pasts(client: &Client, mut cases: Vec<&mut GroupEvidence>, histories: &mut Histories) {
    let due_ms = |case: &GroupEvidence| {
        histories.get(case.second.group.id.as_str()).map(|history| history.past_due_ms)
    };
    cases.retain(|case| due_ms(case).is_some_and(|due_ms| due_ms <= case.second.at_ms) && case.needs_past());
    // After its first read, the observations continue the past of a group.
    let has_new_group = cases.iter().any(|case| due_ms(case) == Some(0));
    let depth = if has_new_group { PastDepth::Long } else { PastDepth::Recent };
    let borrowed = cases.iter_mut().map(|case| &mut **case).collect();
    let is_read = kr_collect::add_group_pasts(client, borrowed, depth).await;

    let pause_ms = if is_read { PAST_INTERVAL_MS } else { PAST_RETRY_MS };
    for case in cases {
        if let Some(history) = histories.get_mut(case.second.group.id.as_str()) {
            history.past_due_ms = case.second.at_ms + pause_ms;
            history.store_times(&mut case.second.times);
        }
    }
}

/// Reads the timestamps of the first unread records, as far as time permits. Without them, the time lag is a lower bound.
async fn add_unread_timestamps(
    client: &Client,
    observations: &mut [GroupObservation],
    expectations: &Expectations,
) {
    let mut observations: Vec<&mut GroupObservation> = observations.iter_mut().collect();
    let wait = client.patience(RECORDS_WAIT);
    let _ = timeout(wait, kr_collect::read_next_records(client, &mut observations, RECORDS)).await;
    let _ = timeout(wait, kr_collect::find_overdue_records(client, &mut observations, expectations)).await;
}

/// Judges the evidence, and converts its newest observation.
pub fn report(case: GroupEvidence) -> (GroupDetail, Option<GroupReport>) {
    let findings = case.findings();
    let seen = &case.second;

    let member_indexes: BTreeMap<&str, usize> =
        seen.group.members.iter().map(|member| member.id.as_str()).zip(0..).collect_map();
    let owner = |owner: &PartitionOwner| {
        let member = *member_indexes.get(owner.member.as_str())?;
        Some(ReportedOwner { member, since: owner.since, is_former: owner.is_former })
    };

    let partition = |(topic_partition, times): (&TopicPartition, &PartitionTimes)| PartitionReport {
        topic_partition: topic_partition.clone(),
        owners: times.owners.iter().filter_map(owner).collect(),
        lag: seen.positions.get(topic_partition).and_then(|position| position.unread()),
        unread_since: times.unread,
    };

    let finding = |found: GroupFinding| ReportedFinding {
        is_problem: found.is_alarm,
        what: found.what,
        evidence: found.evidence,
        advice: found.advice,
        members: found.members,
    };

    let report = GroupReport {
        group_type: seen.group.group_type.name().to_lowercase().into(),
        verdict: case.verdict(&findings),
        findings: findings.into_iter().map(finding).collect(),
        state_since: seen.times.state,
        stuck: case.stuck_rebalance(),
        partitions: seen.times.partitions.iter().map(partition).collect(),
        time_gap: seen.times.partitions.values().find_map(|times| match &times.next {
            Some(NextRecord::Denied { reason, .. }) => Some(reason.as_str().into()),
            _ => None,
        }),
    };

    let offsets = case.second.positions.into_iter().filter_map(convert::group_offset).collect();
    (convert::group_detail(case.second.group, Ok(offsets)), Some(report))
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{GroupDescription, Positions};

    use super::*;

    fn watch(groups: &[(String, &str)]) -> GroupWatch {
        let group = |(id, state): &(String, &str)| Group {
            id: id.as_str().into(),
            group_type: None,
            state: Some((*state).into()),
            coordinator: NodeId(1),
        };
        GroupWatch { listed: groups.iter().map(group).collect(), ..GroupWatch::default() }
    }

    #[test]
    fn each_group_that_is_not_displayed_gets_one_turn_until_it_is_deleted() {
        let mut watch =
            watch(&(0..120).map(|number| (format!("g{number:03}"), "Stable")).collect::<Vec<_>>());
        let taken: Vec<_> =
            (0..5).flat_map(|second| watch.next_turn(&["g101".into()], Time(second * 1_000))).collect();
        assert_eq!((taken.len(), watch.watched.len()), (119, 119));
        let mut none = Observation::Groups(ObservedValue::new(Default::default(), Time(0), Source::Groups));
        watch.observe(&mut none, &BTreeSet::new());
        assert!(watch.watched.is_empty());
    }

    #[test]
    fn groups_of_a_silent_coordinator_stay_in_the_list_with_an_unknown_state() {
        let listed = |gaps: Vec<UnknownReason>| {
            let mut watch = watch(&[("billing".to_owned(), "Stable")]);
            let mut seen =
                Observation::Groups(ObservedValue::new((Vec::new(), gaps), system_time(), Source::Groups));
            watch.observe(&mut seen, &[NodeId(1)].into());
            let Observation::Groups(seen) = seen else { unreachable!() };
            seen.value.0.into_iter().map(|group| (group.id, group.state)).collect::<Vec<_>>()
        };
        assert_eq!(listed(vec![UnknownReason::NotAsked]), [(Arc::from("billing"), None)]);
        assert!(listed(Vec::new()).is_empty());
    }

    #[test]
    fn unlisted_group_has_its_own_turn_until_its_deletion_is_confirmed() {
        let mut watch = watch(&[("audit".to_owned(), "Stable"), ("billing".to_owned(), "Stable")]);
        let audit = watch.listed[0].clone();
        let billing = [Arc::<str>::from("billing")];
        watch.next_turn(&[], Time(0));

        watch.complete_list(&mut vec![audit.clone()], true, &BTreeSet::new());
        assert_eq!(watch.next_turn(&[], Time(10_000)), billing);
        assert!(watch.request(&billing, BTreeSet::new(), true).histories.is_empty());

        watch.complete_list(&mut vec![audit.clone()], false, &[NodeId(1)].into());
        assert_eq!(watch.next_turn(&[], Time(20_000)), [Arc::from("audit")]);
        assert_eq!(watch.next_turn(&billing, Time(40_000)), billing);

        watch.learn(GroupPoll { deleted: billing.into(), ..GroupPoll::default() });
        watch.complete_list(&mut vec![audit], true, &BTreeSet::new());
        assert_eq!((watch.listed.len(), watch.unlisted.len(), watch.watched.len()), (1, 0, 1));
    }

    #[test]
    fn group_of_a_silent_coordinator_is_not_requested() {
        let mut watch = GroupWatch::default();
        for (id, coordinator) in [("a", 1), ("b", 2)] {
            let group =
                GroupDescription { coordinator: Some(NodeId(coordinator)), ..GroupDescription::default() };
            let seen = GroupObservation::new(0, group, Positions::new(), None);
            watch.watched.entry(id.into()).or_default().history.add(seen, &Arc::default());
        }
        let request = watch.request(&["a".into(), "b".into()], [NodeId(2)].into(), true);
        assert_eq!(request.histories.keys().map(|id| &**id).collect::<Vec<_>>(), ["a"]);
        assert_eq!(request.skipped[0].1.to_string(), "its coordinator, broker 2, does not answer");
    }
}
