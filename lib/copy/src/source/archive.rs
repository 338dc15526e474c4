//! An archive as the source of a copy: the selected part of it, and all that this part is known to lack.

use kr_client::admin::TopicPartition;
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::Observer;
use kr_ops::report::{Failure, Report};

use super::{Origin, Source};
use crate::archive::Archive;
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
        let mut contents = select(archive.contents.clone(), is_wanted, &selection);
        archive.narrow(&mut contents, selection.start, selection.stop).await?;

        // Failures are parts of the selection that cannot be restored. Losses happened before, and are only reported.
        let mut failures = Vec::new();
        for (name, topic) in &contents.topics {
            failures.extend(selection.missing_partition(name, topic.partitions));
        }
        let mut losses = archive.losses(&contents, |part| selection.includes(part, is_wanted));

        let selected_ranges = contents.ranges();
        let mut incomplete = archive.incomplete.clone();
        incomplete.retain(|partition| selected_ranges.contains_key(partition));
        let mut damage = archive.damage();
        damage.extend(incomplete.iter().map(|partition| partly_stored(partition, &archive, &selection)));
        // Salvaging accepts the damage: it is reported as a loss, and the partitions count as complete.
        if archive.is_salvaged {
            losses.extend(damage);
            incomplete.clear();
        } else {
            failures.extend(damage);
        }

        let schemas = (!archive.schemas.is_empty()).then(|| SourceSchemas::of_list(archive.schemas.clone()));
        let mut source = Self::new(Origin::Archive(Box::new(archive)), contents, selection, schemas);
        source.failures = failures;
        source.incomplete = incomplete;
        source.shortcomings = losses.into_iter().map(Difference::Loss).collect();
        source.check_groups();
        Ok(source)
    }

    /// Lists the selected topics of an archive, with all that it is known to lack.
    pub fn list(mut self, observer: &mut dyn Observer) -> Report<TopicCopy> {
        self.selection.verifies = true;
        let mut tally = self.start_tally(observer);
        self.contents.topics.keys().for_each(|name| tally.add_topic(&self.contents, name, name, false));
        tally.topics.values_mut().for_each(|topic| topic.is_listed = true);

        if let Some(archive) = self.archive() {
            observer.status(archive.summary());
            for (partition, range) in self.contents.ranges() {
                let stored = archive.stored(&partition, &range);
                tally.count(&partition, (stored.records, stored.bytes));
            }
        }
        tally.report()
    }
}

/// Returns the failure for a partition whose records end before the offset that the last run had planned.
fn partly_stored(partition: &TopicPartition, archive: &Archive, selection: &Selection) -> Failure {
    let consequence = if archive.is_salvaged { "" } else { ", so its groups get no offsets" };
    let amount = if archive.stored(partition, &(0..i64::MAX)).records == 0 {
        "no intact record"
    } else {
        "only a part"
    };
    let message = format!("the archive has {amount} of {partition}{consequence}");
    // For a verification, missing records are its finding, which has an exit code of its own.
    let kind = if selection.verifies { Kind::Condition } else { Kind::Failed };
    Failure { kind, ..Failure::new("INCOMPLETE", partition.to_string(), message) }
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
