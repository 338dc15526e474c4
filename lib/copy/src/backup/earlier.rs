//! Opens an archive that a run continues, and finds the tombstones that its earlier runs have missed.

use std::fs::File;
use std::path::Path;

use kr_ops::error::{Kind, OpsError};
use kr_ops::finding::Finding;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::review::copies::describe_missed_tombstones;
use kr_os::lock::LockedFile;
use kr_text::list::comma_separated;

use super::ArchiveCopy;
use super::previous::other_origin;
use super::verify::compare_records;
use crate::archive::Archive;
use crate::reader::Input;
use crate::source::Source;
use crate::tally::Tally;
use crate::tombstones::{UndeletedValues, read_missed};

/// Locks and checks an archive that a copy continues. Refuses one of another cluster or with another selection.
pub(super) async fn open(
    path: &Path,
    source: &Source,
    observer: &mut dyn Observer,
) -> Result<(Archive, LockedFile), OpsError> {
    let name = path.display().to_string();
    // NFS gives an exclusive lock only for a file that is open for writing.
    let file = File::options().read(true).write(true).open(path);
    let file = file.map_err(|error| OpsError::failed(format!("cannot add to {name}")).caused_by(error))?;
    let refused = |why: &str| OpsError::new(Kind::Refused, format!("did not add to {name}: {why}"));
    let lock = file.try_clone().and_then(LockedFile::try_lock);
    let lock =
        lock.map_err(|error| refused("cannot lock it").caused_by(error).hint("use another file system"))?;
    let lock = lock.ok_or_else(|| refused("another process is writing it"))?;

    let archive =
        Archive::new(file, &name).scan(u64::MAX, observer).await.map_err(|error| match error.kind {
            Kind::Usage => refused(&error.message).hint("use a new file"),
            _ => error,
        })?;

    match other_origin(&archive.runs.contents, &source.contents) {
        Some(reason) if !archive.runs.contents.topics.is_empty() => {
            Err(refused(&reason).hint("use a new file"))
        }
        _ => Ok((archive, lock)),
    }
}

impl ArchiveCopy {
    /// Warns of the stored configs that this run excludes. A restore uses only those of the last run that has read them.
    pub(super) fn warn_of_excluded_configs(&self, earlier: &Archive, observer: &mut dyn Observer) {
        let readable = self.source.contents.topics.iter().filter(|(_, topic)| topic.configs.is_some());
        let warnings = readable.filter_map(|(name, _)| {
            let stored = earlier.runs.contents.topics.get(name)?.configs.as_ref()?;
            let keys = comma_separated(stored.keys().filter(|key| self.source.selection.excludes_config(key)));
            (!keys.is_empty()).then(|| {
                format!(
                    "--exclude-config removes configs of topic \"{name}\" that the archive has: {keys}; a run without it \
                     stores them again"
                )
            })
        });
        warn_each(observer, warnings);
    }

    /// Finds keys of the archive whose tombstones compaction has removed from the source since the earlier run. Gives
    /// tombstones for them to the converter, which adds them to the copy.
    pub(super) async fn find_missed_tombstones(
        &mut self,
        earlier: &Archive,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut wanted = self.source.contents.ranges();
        wanted.retain(|partition, _| {
            let name = &*partition.topic;
            let has_new_offsets = !self.ranges[partition].is_empty();
            let is_stored = earlier.runs.contents.topics.contains_key(name);
            let run = earlier.runs.history.complete_runs.get(partition).copied();
            has_new_offsets && is_stored && self.source.may_lack_tombstones(name, run)
        });
        if wanted.is_empty() {
            return Ok(());
        }

        // The copy itself reports the partitions that cannot be read.
        let comparisons =
            compare_records(&mut self.source, earlier, wanted, &mut Tally::default(), observer).await?;
        let mut undeleted = UndeletedValues::new();
        for (partition, comparison) in comparisons {
            if comparison.deleted_keys() > 0 {
                self.with_deleted_keys.insert(partition.clone());
                undeleted.insert(partition, comparison.undeleted);
            }
        }

        let converter = &mut self.source.converter;
        converter.missed_tombstones = read_missed(Input::Archive(earlier.records()?), &undeleted).await?;
        let counts =
            self.source.contents.topics.keys().map(|name| (name, converter.missed_tombstones_in(name)));
        let counts = counts.filter(|(_, count)| *count > 0);
        observer.report(counts.map(|(name, count)| Finding::note(describe_missed_tombstones(name, count))));
        Ok(())
    }
}
