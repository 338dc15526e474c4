//! Polls that watch groups and judge them with the rules of `kr group explain`. In a small cluster, groups are also
//! watched while they are not displayed, so that their past is known when the user opens them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::health::{
    GroupEvidence, GroupFinding, GroupHistory, GroupObservation, NextRecord, PartitionOwner, PartitionTimes,
    RecordLookup,
};
use kr_client::{Client, Error};
use kr_collections::{CollectMap as _, OrderBy as _};
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use super::convert;
use crate::clock::system_time;
use crate::snapshot::{
    Group, GroupDetail, GroupReport, Observation, ObservedValue, PartitionReport, ReportedFinding,
    ReportedOwner, Source, UnknownReason,
};

/// Maximum number of groups that are watched while they are not displayed.
const OTHER_GROUPS_MAX: usize = 50;

/// Number of partitions after which no further such group is watched.
const OTHER_PARTITIONS_MAX: usize = 5_000;

/// Number of partitions that a group is assumed to consume before its first observation.
const ASSUMED_PARTITIONS: usize = 100;

/// Limits for reading the timestamps of unread records in one poll.
const RECORDS: RecordLookup = RecordLookup { reads_all: true, rounds: 3, bytes: 512 * 1024 };

/// Maximum time for these reads. The lag in records must not wait for a slow disk.
const RECORDS_WAIT: Duration = Duration::from_millis(1_500);

/// Histories by group id.
type Histories = BTreeMap<Arc<str>, GroupHistory>;

/// State that the polls of groups share.
#[derive(Debug, Default)]
pub(super) struct GroupWatch {
    listed: Vec<Group>,
    /// Reason why topics, and with them committed offsets, may be hidden from the user.
    hidden: Option<Arc<str>>,
    histories: Histories,
}

impl GroupWatch {
    /// Takes note of the list of groups and of hidden topics. Groups whose coordinator is `silent` stay in the list,
    /// with an unknown state.
    pub(super) fn observe(&mut self, seen: &mut Observation, silent: &BTreeSet<NodeId>) {
        match seen {
            Observation::Groups(ObservedValue { value: (groups, gaps), .. }) => {
                let listed: BTreeSet<Arc<str>> = groups.iter().map(|group| group.id.clone()).collect();
                let is_missed = |group: &Group| {
                    !gaps.is_empty() && silent.contains(&group.coordinator) && !listed.contains(&group.id)
                };
                groups.extend(
                    self.listed.drain(..).filter(is_missed).map(|group| Group { state: None, ..group }),
                );
                self.listed.clone_from(groups);
            }
            Observation::Hidden(seen) => self.hidden.clone_from(&seen.value.topics),
            _ => {}
        }
    }

    /// Returns the groups to watch besides the `displayed` ones. Those with members come first.
    pub(super) fn others(&self, displayed: &[Arc<str>]) -> Vec<Arc<str>> {
        let mut others: Vec<&Group> =
            self.listed.iter().filter(|group| !displayed.contains(&group.id)).collect();
        others.order_by_key(|group| (group.state.as_deref() == Some("Empty"), &group.id));
        let mut partitions = 0;
        let has_room = |group: &&Group| {
            let latest = self.histories.get(&group.id).and_then(GroupHistory::latest);
            let has_room = partitions < OTHER_PARTITIONS_MAX;
            partitions += latest.map_or(ASSUMED_PARTITIONS, |latest| latest.positions.len());
            has_room
        };
        others.into_iter().take(OTHER_GROUPS_MAX).take_while(has_room).map(|group| group.id.clone()).collect()
    }

    /// Prepares a poll of these groups. Brokers that are `silent` are not asked.
    pub(super) fn request(&self, ids: &[Arc<str>], silent: BTreeSet<NodeId>) -> GroupRequest {
        let mut request = GroupRequest { silent, hidden: self.hidden.clone(), ..GroupRequest::default() };
        for id in ids {
            let history = self.histories.get(id).cloned().unwrap_or_default();
            let listed = self.listed.iter().find(|group| group.id == *id).map(|group| group.coordinator);
            let coordinator = listed.or_else(|| history.latest()?.group.coordinator);
            // One frozen coordinator would delay the groups of all others.
            if let Some(broker) = coordinator.filter(|broker| request.silent.contains(broker)) {
                let reason = format!("its coordinator, broker {broker}, does not answer");
                request.skipped.push((id.clone(), UnknownReason::Unreachable(reason.into())));
            } else {
                request.histories.insert(id.clone(), history);
            }
        }
        request
    }

    /// Keeps the histories of a poll, and drops those that have ended. Returns the observations to report.
    pub(super) fn learn(&mut self, poll: GroupPoll) -> [Observation; 2] {
        let now = poll.reports.as_of;
        self.histories.extend(poll.histories);
        self.histories.retain(|_, history| history.before(now.0).is_some());
        let undescribed = ObservedValue::new(poll.undescribed, now, Source::Groups);
        [Observation::GroupReports(poll.reports), Observation::UndescribedGroups(undescribed)]
    }
}

/// Input of a poll of groups.
#[derive(Debug, Default)]
pub(super) struct GroupRequest {
    histories: Histories,
    skipped: Vec<(Arc<str>, UnknownReason)>,
    silent: BTreeSet<NodeId>,
    hidden: Option<Arc<str>>,
}

/// Result of a poll of groups.
#[derive(Debug)]
pub(super) struct GroupPoll {
    histories: Histories,
    reports: ObservedValue<Vec<(GroupDetail, Option<GroupReport>)>>,
    undescribed: Vec<(Arc<str>, UnknownReason)>,
}

impl GroupRequest {
    /// Observes and judges the groups.
    pub(super) async fn send(self, client: &Client) -> Result<GroupPoll, Error> {
        let Self { mut histories, skipped: mut undescribed, silent, hidden } = self;
        let names: Vec<String> = histories.keys().map(ToString::to_string).collect();
        let groups = client.group_positions(&names, &silent).await?;
        let now = system_time();
        let (mut reports, mut observations) = (Vec::new(), Vec::new());
        for (id, found) in groups {
            match found {
                Ok((group, Ok(positions))) => {
                    let previous = histories.get(id.as_str()).and_then(|history| history.before(now.0));
                    observations.push(GroupObservation::new(now.0, group, positions, previous));
                }
                Ok((group, Err(error))) => {
                    reports.push((convert::group_detail(group, Err(convert::gap(&error))), None));
                }
                Err(error) => undescribed.push((id.into(), convert::gap(&error))),
            }
        }
        let mut borrowed: Vec<&mut GroupObservation> = observations.iter_mut().collect();
        // Without the timestamps, the time lag is a lower bound.
        let _ = timeout(RECORDS_WAIT, client.read_next_records(&mut borrowed, RECORDS)).await;
        let judge = |seen: GroupObservation| {
            let evidence = histories.entry(seen.group.id.as_str().into()).or_default().add(seen);
            GroupEvidence { hidden: hidden.as_deref().map(str::to_owned), ..evidence }
        };
        let mut cases: Vec<GroupEvidence> = observations.into_iter().map(judge).collect();
        client.add_group_facts(&mut cases).await;
        reports.extend(cases.into_iter().map(report));
        Ok(GroupPoll { histories, reports: ObservedValue::new(reports, now, Source::Groups), undescribed })
    }
}

/// Judges the evidence, and converts its newest observation.
pub fn report(case: GroupEvidence) -> (GroupDetail, Option<GroupReport>) {
    let (findings, seen) = (case.findings(), &case.second);
    let indexes: BTreeMap<&str, usize> =
        seen.group.members.iter().map(|member| member.id.as_str()).zip(0..).collect_map();
    let owner = |owner: &PartitionOwner| {
        let member = *indexes.get(owner.member.as_str())?;
        Some(ReportedOwner { member, since: owner.since, is_former: owner.is_former })
    };
    let partition = |(topic_partition, times): (&TopicPartition, &PartitionTimes)| PartitionReport {
        topic_partition: topic_partition.clone(),
        owners: times.owners.iter().filter_map(owner).collect(),
        lag: seen.positions.get(topic_partition).and_then(|position| position.unread()),
        unread_since: times.unread,
    };
    let finding = |found: GroupFinding| ReportedFinding {
        is_problem: found.is_problem,
        what: found.what,
        evidence: found.evidence,
        advice: found.advice.to_owned(),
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
    fn groups_with_members_are_watched_first_and_only_a_limited_number() {
        let states = |number| (format!("g{number:03}"), if number < 100 { "Empty" } else { "Stable" });
        let others = watch(&(0..103).map(states).collect::<Vec<_>>()).others(&["g101".into()]);
        assert_eq!(others.len(), OTHER_GROUPS_MAX);
        assert_eq!(others[..3], ["g100".into(), "g102".into(), "g000".into()]);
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
    fn group_of_a_silent_coordinator_is_not_requested() {
        let mut watch = GroupWatch::default();
        for (id, coordinator) in [("a", 1), ("b", 2)] {
            let group =
                GroupDescription { coordinator: Some(NodeId(coordinator)), ..GroupDescription::default() };
            let seen = GroupObservation::new(0, group, Positions::new(), None);
            watch.histories.entry(id.into()).or_default().add(seen);
        }
        let request = watch.request(&["a".into(), "b".into()], [NodeId(2)].into());
        assert_eq!(request.histories.keys().map(|id| &**id).collect::<Vec<_>>(), ["a"]);
        assert_eq!(request.skipped[0].1.to_string(), "its coordinator, broker 2, does not answer");
    }
}
