//! Parts of the cluster that could not be examined.

use kr_health::GroupVerdict::{CaughtUp, Empty, Measuring, Working};

use super::ClusterState;
use super::diagnosis::{Diagnosis, GroupOverview};
use crate::format::counted;

impl ClusterState {
    /// Returns a sentence for each reason why alarms may be missing.
    pub fn gaps(&self) -> Vec<String> {
        let Diagnosis { hidden, transactions, rebalances, .. } = &*self.diagnosis;
        let hidden = [&hidden.topics, &hidden.groups].into_iter().flatten().map(ToString::to_string);
        let searches = [
            ("hanging transactions", transactions.gap.as_ref()),
            ("stuck rebalances", rebalances.gap.as_ref()),
            ("groups", self.groups.as_ref().and_then(|seen| seen.value.1.first())),
            ("failed disks", self.watched.nodes.as_ref().and_then(|seen| seen.value.1.as_ref())),
        ];
        let unknown =
            searches.into_iter().filter_map(|(what, gap)| Some(format!("{what} may be missing: {}", gap?)));
        hidden.chain(unknown).chain(self.group_gap()).collect()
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
            let mut overview =
                GroupOverview { problems: problems.cloned().collect(), ..GroupOverview::default() };
            for group in self.groups.iter().flat_map(|seen| &seen.value.0) {
                let (summary, track) = (self.group_summary(&group.id), self.group_track(&group.id));
                let is_measured =
                    summary.is_some() || track.is_some_and(|track| track.latest.value.offsets.is_ok());
                overview.unmeasured += usize::from(!is_measured);
                let works = summary.is_some_and(|it| {
                    it.stuck.is_none() && matches!(it.verdict, Working | CaughtUp | Empty | Measuring)
                });
                // Details can show a trend or a newer state.
                overview.calm.push(
                    works && track.is_none() && matches!(group.state.as_deref(), Some("Stable" | "Empty")),
                );
            }
            overview
        })
    }

    /// Says how many groups are not measured, if there are any.
    pub fn group_gap(&self) -> Option<String> {
        let groups = counted(Some(self.unmeasured_groups()).filter(|count| *count > 0)? as i64, "group");
        let why =
            self.diagnosis.undescribed.values().next().map_or(" yet".to_owned(), |why| format!(": {why}"));
        Some(format!("{groups} not measured{why}"))
    }
}
