//! Describes what an archive lacks: damaged parts of the file, gaps, and whatever its last run could not copy.

use kr_client::admin::TopicPartition;
use kr_ops::error::Kind;
use kr_ops::report::Failure;

use super::read::{Archive, SALVAGE_HINT};
use crate::contents::Ranges;
use crate::losses::{Gap, Loss};
use crate::problems::Affected;

/// Describes a gap that an earlier run has stored.
pub(crate) fn describe_stored_gap(gap: Gap) -> Failure {
    let hint = "the archive has the later records";
    Loss::Gap(gap).describe().hint(hint)
}

impl Archive {
    /// Describes the parts of the file that are damaged or have no end.
    pub(crate) fn damage(&self) -> Vec<Failure> {
        let name = &self.name;
        let mut damage = Vec::new();
        for (start, end) in &self.holes {
            let message =
                format!("{name} is damaged from byte {start} to {end}, so any topic may lack records");
            damage.push(self.shortfall(message));
        }

        if self.runs.history.complete_length < self.size {
            damage.push(self.missing_end());
        }
        damage
    }

    fn missing_end(&self) -> Failure {
        let message = format!(
            "{} is incomplete: the last backup to it was interrupted, or the file is truncated",
            self.name
        );
        if self.is_salvaged {
            return self.shortfall(message);
        }

        let complete = self.runs.history.complete_length;
        self.shortfall(format!("{message}, so only the earlier runs in its first {complete} bytes are used"))
            .hint(SALVAGE_HINT)
    }

    /// Describes a partition whose records end before the offset that the last run had planned.
    pub(crate) fn partly_stored(&self, partition: &TopicPartition) -> Failure {
        let has_records = self.runs.stored(partition, &(0..i64::MAX)).records > 0;
        let amount = if has_records { "only a part" } else { "no intact record" };
        let consequence = if self.is_salvaged { "" } else { ", so its groups get no offsets" };

        let message = format!("the archive has {amount} of {partition}{consequence}");
        Failure { kind: Kind::Condition, ..Failure::new("INCOMPLETE", partition.to_string(), message) }
    }

    /// Describes the stored failures of the selected parts, and the stored differences of the selected partitions.
    pub(crate) fn stored_failures(
        &self,
        ranges: &Ranges,
        is_selected: impl Fn(&Affected) -> bool,
    ) -> Vec<Failure> {
        let history = &self.runs.history;
        let failures = history.failures.iter().filter(|failure| failure.may_concern(&is_selected));
        let differences = ranges.keys().filter_map(|partition| history.differences.get(partition)).flatten();

        let texts = failures.map(|failure| &failure.description).chain(differences);
        texts.map(|text| self.shortfall(format!("the archive is incomplete: {text}"))).collect()
    }

    fn shortfall(&self, message: String) -> Failure {
        Failure { kind: Kind::Condition, ..Failure::new("ARCHIVE_INCOMPLETE", &self.name, message) }
    }
}
