//! Parts of the cluster that could not be examined.

use std::collections::BTreeSet;

use kr_health::GroupVerdict::{CaughtUp, Dead, Empty, Measuring, Working};
use kr_health::{Data, Excused, Facts, Missing};

use super::ClusterState;
use super::diagnosis::{Diagnosis, GroupOverview};
use crate::format::counted;
use crate::snapshot::{Known, UnknownReason};

const OLDER_RECORDING: &str =
    "this older recording lacks connectors, declared groups, certificates and some checks of brokers";

/// Data that could not be read.
struct Gap {
    data: Data,
    reason: UnknownReason,
    /// Words before the reason.
    effect: &'static str,
}

impl Gap {
    fn describe(&self) -> String {
        format!("{}{}", self.effect, self.reason)
    }

    fn is_denial(&self) -> bool {
        matches!(self.reason, UnknownReason::Denied(_))
    }
}

impl From<&UnknownReason> for Missing {
    fn from(reason: &UnknownReason) -> Self {
        match reason {
            UnknownReason::NotAsked => Self::NotRead,
            UnknownReason::Unsupported(_) => Self::NotOffered,
            UnknownReason::Denied(why) | UnknownReason::Unreachable(why) | UnknownReason::Failed(why) => {
                Self::Unavailable(why.to_string())
            }
        }
    }
}

impl ClusterState {
    /// Returns a sentence for each reason why alarms may be missing, except those that are [`Self::excused`].
    pub fn gaps(&self) -> Vec<String> {
        self.gaps_except(|data, reason| self.is_excused(data, reason))
    }

    /// Returns the gaps that make the verdict unknown. A user with rights on its own topics gets a verdict about those, so
    /// the denial of other data does not count.
    pub fn verdict_gaps(&self) -> Vec<String> {
        let is_limited = self.diagnosis.hidden.sees_only_own_topics;
        self.gaps_except(|data, reason| {
            self.is_excused(data, reason) || (is_limited && matches!(reason, UnknownReason::Denied(_)))
        })
    }

    fn gaps_except(&self, is_excused: impl Fn(Data, &UnknownReason) -> bool) -> Vec<String> {
        let open = self.all_gaps().into_iter().filter(|gap| !is_excused(gap.data, &gap.reason));
        let undescribed = self.diagnosis.undescribed.values();
        let excused_groups = undescribed.filter(|reason| is_excused(Data::GroupProgress, reason)).count();
        let of_groups = if self.unmeasured_groups() > excused_groups { self.group_gap() } else { None };

        let connect = self.external.connect.iter().flatten();
        let of_workers = connect.filter_map(|facts| facts.describe_other_cluster());
        open.map(|gap| gap.describe())
            .chain(of_groups)
            .chain(self.unknown_lateness())
            .chain(of_workers)
            .chain(self.migration_gap())
            .chain(self.external.is_missing.then(|| OLDER_RECORDING.to_owned()))
            .collect()
    }

    /// Returns the first reason why the limit of a group cannot be checked.
    fn unknown_lateness(&self) -> Option<String> {
        let mut not_offered = self.excused().not_offered;
        if self.diagnosis.undescribed.values().any(|reason| matches!(reason, UnknownReason::Unsupported(_))) {
            not_offered.insert(Data::GroupProgress);
        }
        if let Some(why) = self.external.expectations.unchecked_limits(&not_offered) {
            return Some(why.to_owned());
        }

        let mut current = self.watched.groups.values().filter(|summary| self.is_current(summary));
        current.find_map(|summary| summary.unknown_lateness.clone())
    }

    /// Returns the data that the cluster does not offer, or denies as the context expects.
    pub fn excused(&self) -> Excused {
        let mut not_offered =
            self.watched.nodes.as_ref().map(|seen| seen.value.0.not_offered.clone()).unwrap_or_default();
        if self.is_counted && !self.lists_replicas() {
            not_offered.insert(Data::Replicas);
        }
        let denied = &self.denied() & &self.external.expectations.denied;
        // Without the metadata log, a running view finds events by its polls.
        Excused { not_offered, denied, ..Excused::default() }
    }

    /// Returns the data that was denied.
    pub fn denied(&self) -> BTreeSet<Data> {
        let mut denied: BTreeSet<Data> =
            self.all_gaps().into_iter().filter(Gap::is_denial).map(|gap| gap.data).collect();
        if self.diagnosis.undescribed.values().any(|reason| matches!(reason, UnknownReason::Denied(_))) {
            denied.insert(Data::GroupProgress);
        }
        denied
    }

    /// Records each gap in the fact that it leaves incomplete.
    pub(super) fn mark_gaps(&self, facts: &mut Facts) {
        // The facts have the configs of only some topics, with their own reason.
        for gap in self.all_gaps().into_iter().filter(|gap| gap.data != Data::TopicConfigs) {
            facts.mark_missing(gap.data, Missing::from(&gap.reason));
        }
    }

    /// Returns the reason if the quorum is denied or slow. A lost quorum is an alarm instead.
    fn quorum_gap(&self) -> Option<UnknownReason> {
        match &self.quorum.as_ref()?.value {
            Err(slow @ UnknownReason::Failed(_)) if !self.is_quorum_lost() => Some(slow.clone()),
            value => denial(value),
        }
    }

    fn is_excused(&self, data: Data, reason: &UnknownReason) -> bool {
        match reason {
            UnknownReason::Unsupported(_) => true,
            UnknownReason::Denied(_) => self.external.expectations.denied.contains(&data),
            UnknownReason::NotAsked | UnknownReason::Unreachable(_) | UnknownReason::Failed(_) => false,
        }
    }

    /// Returns each kind of data that could not be read, with the reason and its effect on the diagnosis.
    fn all_gaps(&self) -> Vec<Gap> {
        let Diagnosis { hidden, transactions, rebalances, .. } = &*self.diagnosis;
        let group_list = self.groups.as_ref().map(|seen| &seen.value);
        let groups_gap = group_list.and_then(|(_, reasons)| reasons.first().cloned());
        let node_answers = self.watched.nodes.as_ref().map(|seen| &seen.value);
        let disks_gap = node_answers.and_then(|(_, reason)| reason.clone());
        let quorum_gap = self.quorum_gap();
        let reassignments_gap = self.moving.as_ref().and_then(|seen| denial(&seen.value));
        let mut min_isr_gaps = self.configs.values().filter_map(|config| config.value.min_isr.as_ref().err());
        let min_isr_gap = min_isr_gaps.find(|reason| **reason != UnknownReason::NotAsked).cloned();
        let connectors_gap = self.external.connect.clone().and_then(Result::err);

        let reasons = [
            (Data::Topics, "", hidden.topics.clone().map(UnknownReason::Denied)),
            (Data::Groups, "", hidden.groups.clone().map(UnknownReason::Denied)),
            (Data::Transactions, "hanging transactions may be missing: ", transactions.gap.clone()),
            (Data::GroupProgress, "stuck rebalances may be missing: ", rebalances.gap.clone()),
            (Data::Groups, "groups may be missing: ", groups_gap),
            (Data::LogDirs, "failed disks may be missing: ", disks_gap),
            (Data::Quorum, "the quorum is unknown: ", quorum_gap),
            (Data::Reassignments, "reassignments are unknown: ", reassignments_gap),
            (Data::TopicConfigs, "min.insync.replicas is unknown: ", min_isr_gap),
            (Data::Connectors, "failed connectors may be missing: ", connectors_gap),
        ];
        reasons
            .into_iter()
            .filter_map(|(data, effect, reason)| Some(Gap { data, reason: reason?, effect }))
            .collect()
    }

    /// Returns the number of listed groups without a current measurement.
    pub fn unmeasured_groups(&self) -> usize {
        self.group_overview().unmeasured
    }

    /// Returns true if the group at this index of the list is measured, and nothing about it needs attention.
    pub fn is_group_calm(&self, index: usize) -> bool {
        self.group_overview().calm.get(index) == Some(&true)
    }

    pub(super) fn group_overview(&self) -> &GroupOverview {
        self.derived.groups.get_or_init(|| {
            let problems = self.watched.groups.values().filter(|summary| summary.problem.is_some());
            let (mut problems, notes): (Vec<_>, Vec<_>) =
                problems.cloned().partition(|summary| summary.has_alarm());
            problems.extend(notes.into_iter().filter(|summary| self.is_current(summary)));
            let mut overview = GroupOverview { problems, ..GroupOverview::default() };

            for group in self.groups.iter().flat_map(|seen| &seen.value.0) {
                let summary = self.group_summary(&group.id);
                let track = self.group_track(&group.id);
                let is_measured =
                    summary.is_some() || track.is_some_and(|track| track.latest.value.offsets.is_ok());
                overview.unmeasured += usize::from(!is_measured);

                let is_harmless = summary.is_some_and(|summary| {
                    summary.stuck.is_none()
                        && !summary.has_alarm()
                        && matches!(summary.verdict, Working | CaughtUp | Dead | Empty | Measuring)
                });
                let is_settled = matches!(group.state.as_deref(), Some("Stable" | "Empty"));
                // Details can show a trend or a newer state.
                overview.calm.push(is_harmless && track.is_none() && is_settled);
            }
            overview
        })
    }

    /// Says how many groups are not measured, if there are any.
    pub fn group_gap(&self) -> Option<String> {
        let groups = counted(Some(self.unmeasured_groups()).filter(|count| *count > 0)? as i64, "group");
        let why = self.unread_groups().next().map_or(" yet".to_owned(), |(_, why)| format!(": {why}"));
        Some(format!("{groups} not measured{why}"))
    }
}

/// Returns the reason if a value was denied. Other failures of the controller are alarms of their own.
fn denial<T>(value: &Known<T>) -> Option<UnknownReason> {
    value.as_ref().err().filter(|reason| matches!(reason, UnknownReason::Denied(_))).cloned()
}
