//! An archive as the source of a copy: the selected part of it, and all that this part is known to lack.

use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::Report;

use super::{Origin, Source};
use crate::archive::{Archive, describe_stored_gap};
use crate::contents::Contents;
use crate::losses::Difference;
use crate::schemas::SourceSchemas;
use crate::selection::{GroupChoice, Selection};
use crate::tally::TopicCopy;

impl Source {
    /// Selects from an archive that has been checked, and notes what the selected part lacks. `is_wanted` tests the
    /// name of a topic.
    pub async fn of_archive(
        mut archive: Archive,
        is_wanted: &dyn Fn(&str) -> bool,
        selection: Selection,
    ) -> Result<Self, OpsError> {
        let mut contents = select(archive.runs.contents.clone(), is_wanted, &selection);
        archive.narrow(&mut contents, selection.start, selection.stop).await?;

        let ranges = contents.ranges();
        let mut incomplete = archive.incomplete.clone();
        incomplete.retain(|partition| ranges.contains_key(partition));

        let mut failures = Vec::new();
        for (name, topic) in &contents.topics {
            failures.extend(selection.missing_partition(name, topic.partitions));
        }
        failures.extend(archive.damage());
        failures.extend(incomplete.iter().map(|partition| archive.partly_stored(partition)));
        failures.extend(archive.stored_failures(&ranges, |part| selection.includes(part, is_wanted)));
        let gaps = archive.runs.gaps(&ranges).into_iter().map(describe_stored_gap);

        // Salvaging also restores the groups of the partitions that are only partly stored.
        if archive.is_salvaged {
            incomplete.clear();
        }

        let schemas =
            (!archive.runs.schemas.is_empty()).then(|| SourceSchemas::of_list(archive.runs.schemas.clone()));
        let mut source = Self::new(Origin::Archive(Box::new(archive)), contents, selection, schemas);
        source.add_failures(failures);
        source.incomplete = incomplete;
        source.shortcomings = gaps.map(Difference::LossIfVerifying).collect();
        source.check_groups();
        source.track_copied_keys();
        Ok(source)
    }

    /// Lists the selected topics of an archive, with all that it is known to lack.
    pub fn list(mut self, observer: &mut dyn Observer) -> Report<TopicCopy> {
        self.selection.verifies = true;
        let mut tally = self.start_tally(observer);
        tally.add_topics(&self.contents, self.contents.topics.keys().map(|name| (&**name, &**name, false)));
        tally.topics.values_mut().for_each(|topic| topic.is_listed = true);

        if let Some(archive) = self.archive() {
            observer.status(archive.summary());
            for (partition, range) in self.contents.ranges() {
                let stored = archive.runs.stored(&partition, &range);
                tally.count(&partition, (stored.records, stored.bytes));
            }
        }
        tally.report()
    }
}

/// Returns the selected topics, partitions, configs and groups.
fn select(mut contents: Contents, is_wanted: &dyn Fn(&str) -> bool, selection: &Selection) -> Contents {
    contents.selection = [contents.selection.as_str(), &selection.text].join(" ").trim().to_owned();

    contents.topics.retain(|name, _| is_wanted(name));
    for topic in contents.topics.values_mut() {
        topic.offsets.retain(|index, _| selection.has_partition(*index));
        topic.hidden_offsets.retain(|index, _| selection.has_partition(*index) && selection.stop.is_none());
        if let Some(configs) = &mut topic.configs {
            configs.retain(|key, _| !selection.excludes_config(key));
        }
    }

    if let GroupChoice::Named(ids) = &selection.groups {
        contents.groups.retain(|id, _| ids.contains(id));
        contents.has_all_groups = false;
    }
    contents
}
