//! Continues the earlier runs of an archive: finds what the source has deleted since, and where each partition goes on.

use std::fs::File;
use std::path::Path;

use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Observer, warn_each};
use kr_ops::review::copies::describe_missed_tombstones;
use kr_ops::topic::lookup::is_unknown;

use super::ArchiveCopy;
use super::verify::compare_records;
use crate::archive::Archive;
use crate::contents::TopicState;
use crate::losses::{gap, is_purged};
use crate::reader::Input;
use crate::source::Source;
use crate::tally::Tally;
use crate::tombstones::{UndeletedValues, read_missed};

/// Locks and checks an archive that a copy continues. Refuses one of another cluster or with another selection.
pub(super) async fn open(
    path: &Path,
    source: &Source,
    observer: &mut dyn Observer,
) -> Result<Archive, OpsError> {
    let name = path.display().to_string();
    let file =
        File::open(path).map_err(|error| OpsError::failed(format!("cannot read {name}")).caused_by(error))?;
    let refused = |why: &str| OpsError::new(Kind::Refused, format!("did not add to {name}: {why}"));
    file.try_lock().map_err(|_| refused("another process is writing it"))?;

    let archive =
        Archive::new(file, &name).scan(u64::MAX, observer).await.map_err(|error| match error.kind {
            Kind::Usage => refused(&error.message).hint("use a new file"),
            _ => error,
        })?;

    let stored = &archive.contents;
    let is_same_cluster = stored.cluster_id == source.contents.cluster_id;
    let is_same_selection = stored.selection == source.contents.selection;
    if stored.topics.is_empty() || (is_same_cluster && is_same_selection) {
        return Ok(archive);
    }

    let difference = if !is_same_cluster {
        "it has the topics of another cluster".to_owned()
    } else if stored.selection.is_empty() {
        "it was written without --offset, --tail and --where".to_owned()
    } else {
        format!("it was written with {}", stored.selection)
    };
    Err(refused(&difference).hint("use a new file"))
}

impl ArchiveCopy {
    /// Limits the plan to what the earlier runs lack.
    pub(super) async fn continue_after(
        &mut self,
        earlier: &mut Archive,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let renamings = earlier.rename_replaced_topics(&self.source.contents);
        let warnings = renamings.iter().map(|renaming| {
            format!(
                "topic \"{}\" was deleted and created again; the archive keeps the earlier one as \"{}\"",
                renaming.from, renaming.to
            )
        });
        warn_each(observer, warnings);

        for (partition, offsets) in &earlier.history.unreported_gaps {
            if !is_purged(partition) {
                self.tally.add_once(gap(partition, offsets));
            }
        }

        self.find_deleted_topics(earlier).await?;
        self.skip_stored_records(earlier).await;
        self.find_missed_tombstones(earlier, observer).await
    }

    /// Notes the stored topics that the source no longer has. The others may only be left out of this run.
    async fn find_deleted_topics(&mut self, earlier: &Archive) -> Result<(), OpsError> {
        let stored = earlier.contents.topics.iter().filter(|(_, topic)| topic.state != TopicState::Replaced);
        let mut absent: Vec<&str> = stored.map(|(name, _)| name.as_str()).collect();
        absent.retain(|name| !self.source.contents.topics.contains_key(*name));
        let Some(client) = self.source.client() else { return Ok(()) };
        if absent.is_empty() {
            return Ok(());
        }

        let described = client.describe_topics(&absent).await?;
        let deleted = described.into_iter().filter(|(_, topic)| topic.as_ref().is_err_and(is_unknown));
        self.source.contents.deleted_topics = deleted.map(|(name, _)| name).collect();
        Ok(())
    }

    /// Lets each partition start after its stored records, unless the source has lost some of them.
    async fn skip_stored_records(&mut self, earlier: &Archive) {
        for (partition, stored) in earlier.contents.ranges() {
            let Some(range) = self.ranges.get_mut(&partition) else { continue };
            range.start = self.source.continue_at(range, stored.end);

            let epoch = earlier.contents.leader_epoch(&partition);
            if let Err(failure) = self.source.check_kept(&partition, stored.end, epoch).await {
                // The archive keeps the earlier epoch, so that the next run finds the loss too.
                if let Some(topic) = self.source.contents.topics.get_mut(&*partition.topic) {
                    topic.leader_epochs.remove(&partition.partition.0);
                }
                range.end = range.start;
                self.tally.fail(partition, failure);
            }
        }
    }

    /// Finds keys of the archive whose tombstones compaction has removed from the source since the earlier run. Gives
    /// tombstones for them to the converter, which adds them to the copy, and warns about them.
    async fn find_missed_tombstones(
        &mut self,
        earlier: &Archive,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut wanted = self.source.contents.ranges();
        wanted.retain(|partition, _| {
            let name = &*partition.topic;
            let has_new_offsets = !self.ranges[partition].is_empty();
            let is_stored = earlier.contents.topics.contains_key(name);
            let earlier_ms = earlier.history.completed_ms.get(name).copied();
            has_new_offsets && is_stored && self.source.may_lack_tombstones(name, earlier_ms)
        });
        if wanted.is_empty() {
            return Ok(());
        }

        // The copy itself reports the partitions that cannot be read.
        let comparisons =
            compare_records(&mut self.source, earlier, wanted, &mut Tally::default(), observer).await?;
        let mut undeleted = UndeletedValues::new();
        for (partition, comparison) in comparisons {
            if comparison.has_deleted_keys() {
                self.with_deleted_keys.insert(partition.clone());
                undeleted.insert(partition, comparison.undeleted);
            }
        }

        let converter = &mut self.source.converter;
        converter.missed_tombstones = read_missed(Input::Archive(earlier.records()?), &undeleted).await?;
        let counts =
            self.source.contents.topics.keys().map(|name| (name, converter.missed_tombstones_in(name)));
        let counts = counts.filter(|(_, count)| *count > 0);
        warn_each(observer, counts.map(|(name, count)| describe_missed_tombstones(name, count)));
        Ok(())
    }
}
