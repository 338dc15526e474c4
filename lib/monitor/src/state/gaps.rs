//! Parts of the cluster that could not be examined.

use super::ClusterState;
use super::diagnosis::Diagnosis;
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
        let is_measured = |id: &str| {
            self.group_summary(id).is_some()
                || self.group_track(id).is_some_and(|track| track.latest.value.offsets.is_ok())
        };
        self.groups.iter().flat_map(|seen| &seen.value.0).filter(|group| !is_measured(&group.id)).count()
    }

    /// Says how many groups are not measured, if there are any.
    pub fn group_gap(&self) -> Option<String> {
        let groups = counted(Some(self.unmeasured_groups()).filter(|count| *count > 0)? as i64, "group");
        let why =
            self.diagnosis.undescribed.values().next().map_or(" yet".to_owned(), |why| format!(": {why}"));
        Some(format!("{groups} not measured{why}"))
    }
}
