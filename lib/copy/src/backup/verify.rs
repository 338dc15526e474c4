//! Compares an archive with its cluster. Differences in the records are added to the archive, because a restore has no
//! cluster to find them in.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::Failure;

use super::ArchiveCopy;
use crate::archive::{Archive, EndMark, Frame, FrameWriter, describe_stored_gap};
use crate::compare::{Comparison, DigestLists, DigestStore, PartitionDigests, Rules, read_source};
use crate::contents::{Contents, Ranges, partition_of};
use crate::convert::Converter;
use crate::losses::{Difference, Loss, difference};
use crate::reader::{Input, Reader};
use crate::source::Source;
use crate::tally::Tally;

/// Compares offsets of a source with the records that an archive has of these partitions.
pub(super) async fn compare_records(
    source: &mut Source,
    archive: &Archive,
    wanted: Ranges,
    tally: &mut Tally,
    observer: &mut dyn Observer,
) -> Result<BTreeMap<TopicPartition, Comparison>, OpsError> {
    let mut stored = archive.runs.contents.ranges();
    stored.retain(|partition, _| wanted.contains_key(partition));

    let mut store = DigestStore::new(&source.selection.temp_dir);
    let sources = source.read_to_verify(wanted, &mut store, tally, observer).await?;
    let mut converter = Converter::default();
    let reader = Reader::new(Input::Archive(archive.records()?), stored, &mut converter, None);
    let mut targets = read_source(reader, &DigestLists::new(), &mut store, tally, observer).await?;

    let mut comparisons = BTreeMap::new();
    for (partition, list) in sources {
        // An archive keeps the offsets of the source.
        let rules = Rules { source_start_in_target: Some(list.start), ..source.rules(&partition) };
        let target = targets.remove(&partition).unwrap_or_default();
        let digests = PartitionDigests { store: &store, source: &list, target: &target };
        comparisons.insert(partition, Comparison::of(digests, &rules)?);
    }
    Ok(comparisons)
}

impl ArchiveCopy {
    /// Reads the archive again, and compares it with the source.
    pub async fn verify(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let Some(archive) = self.reopen(observer).await? else { return Ok(()) };
        let mut wanted = self.source.contents.ranges();
        wanted.retain(|partition, _| !self.tally.failed.contains(partition));

        // A gap fails the run that meets it, and every verified restore. Later runs can do nothing about it.
        let mut stored = archive.runs.contents.ranges();
        stored.retain(|partition, _| wanted.contains_key(partition));
        let mut earlier_gaps = archive.runs.gaps(&stored);
        earlier_gaps.retain(|gap| !self.tally.problems.has(&Loss::Gap(gap.clone())));
        self.tally
            .differ(earlier_gaps.into_iter().map(describe_stored_gap).map(Difference::Harmless), observer);
        self.tally.problems.extend(archive.damage());

        self.report_records(&archive, wanted.clone(), observer).await?;
        self.source.drop_failures_of_deleted_topics(&mut self.tally, observer).await;

        let mut outdated = self.outdated_topics(&archive.runs.contents);
        outdated.extend(self.outdated_groups(&archive.runs.contents, &wanted));
        outdated.extend(self.missing_schemas(&archive));
        self.tally.differ(outdated, observer);
        self.source.report_stray_ids(false, &mut self.tally, observer).await;
        Ok(())
    }

    /// Compares the partitions whose stored differences this run may have changed, also without `--verify`.
    pub(super) async fn update_differences(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let Some(earlier) = &self.earlier else { return Ok(()) };
        if self.tally.verifies {
            return Ok(());
        }

        let mut wanted = self.source.contents.ranges();
        wanted.retain(|partition, _| {
            let stored = earlier.runs.history.differences.get(partition);
            let differs =
                stored.is_some_and(|found| !found.is_empty()) || self.with_deleted_keys.contains(partition);
            differs && !self.tally.failed.contains(partition)
        });
        if !wanted.is_empty()
            && let Some(archive) = self.reopen(observer).await?
        {
            self.report_records(&archive, wanted, observer).await?;
        }
        Ok(())
    }

    async fn reopen(&self, observer: &mut dyn Observer) -> Result<Option<Archive>, OpsError> {
        let Some(path) = &self.path else { return Ok(None) };
        let name = path.display().to_string();
        let file = File::open(path).map_err(|error| {
            let error = OpsError::failed(format!("cannot read {name}")).caused_by(error);
            if self.written.is_some() {
                return error;
            }
            error.hint("--verify with --dry-run only compares an existing archive; leave out --verify to see the plan")
        })?;
        let mut archive = Archive::open(file, &name, observer).await?;

        // After a dry run, the file still has the replaced records under their old names.
        if self.written.is_none() {
            archive.runs.rename_replaced(&self.source.contents, archive.length);
        }
        Ok(Some(archive))
    }

    /// Compares records and reports their differences. If this run has written the archive and they are not the stored
    /// ones, appends an end mark with them.
    async fn report_records(
        &mut self,
        archive: &Archive,
        wanted: Ranges,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        self.read_copied_keys(archive).await?;
        let history = &archive.runs.history;
        let mut changed = BTreeMap::new();
        for (partition, comparison) in
            compare_records(&mut self.source, archive, wanted, &mut self.tally, observer).await?
        {
            if self.tally.verifies {
                self.tally.count_verified(&partition, comparison.pairing.equal);
            }

            let failures = comparison.failures(&partition);
            let messages: Vec<String> = failures.iter().map(|failure| failure.message.clone()).collect();
            let stored = history.differences.get(&partition).map_or(&[][..], Vec::as_slice);
            if messages != stored {
                changed.insert(partition, messages);
            }
            self.tally.differ(failures.into_iter().map(Difference::Loss), observer);
        }

        let Some(file) = &self.written else { return Ok(()) };
        if changed.is_empty() {
            return Ok(());
        }
        let mark = EndMark { differences: changed, failures: history.failures.clone(), ..EndMark::default() };
        let written = FrameWriter { output: file, position: archive.size }.write(&Frame::End(mark));
        written
            .and_then(|()| file.sync_all())
            .map_err(|error| OpsError::failed(format!("cannot write {}", archive.name)).caused_by(error))
    }

    fn outdated_topics(&self, stored: &Contents) -> Vec<Difference> {
        let mut found = Vec::new();
        for (name, topic) in &self.source.contents.topics {
            let mut old = stored.topics.get(name).cloned().unwrap_or_default();
            if let Some(configs) = &mut old.configs {
                configs.retain(|key, _| !self.source.selection.excludes_config(key));
            }
            if old.partitions != topic.partitions || (topic.configs.is_some() && old.configs != topic.configs)
            {
                found.push(Difference::Harmless(lacks("partitions or configs of topic", name)));
            }
        }
        found
    }

    /// Compares the committed offsets in these partitions. An offset that is absent or too high would skip records.
    fn outdated_groups(&self, stored: &Contents, wanted: &Ranges) -> Vec<Difference> {
        let source = &self.source.contents;
        let offsets = |contents: &Contents, id: &String| -> BTreeMap<TopicPartition, (i64, String)> {
            let offsets = contents.groups.get(id).into_iter().flat_map(|group| &group.offsets);
            let offsets =
                offsets.map(|at| (partition_of(&at.topic, at.partition), (at.offset, at.metadata.clone())));
            offsets.filter(|(partition, _)| wanted.contains_key(partition)).collect_map()
        };

        let mut ids: BTreeSet<&String> = source.groups.keys().collect();
        if source.has_all_groups {
            ids.extend(stored.groups.keys());
        }

        let mut found = Vec::new();
        for id in ids {
            let current = offsets(source, id);
            let old = offsets(stored, id);
            let skips = current.iter().any(|(partition, (offset, _))| {
                old.get(partition).is_none_or(|(old_offset, _)| old_offset > offset)
            });
            if skips {
                found.push(Difference::Loss(lacks("offsets of group", id)));
            } else if current != old {
                found.push(Difference::Harmless(lacks("offsets of group", id)));
            }
        }
        found
    }

    fn missing_schemas(&self, archive: &Archive) -> Vec<Difference> {
        let needed = self.source.converter.schemas.iter().flat_map(|schemas| &schemas.source.stored);
        let missing = needed.filter(|schema| {
            !archive
                .runs
                .schemas
                .iter()
                .any(|known| known.id == schema.id && known.schema.text == schema.schema.text)
        });
        let subjects: BTreeSet<&String> = missing.map(|schema| &schema.subject).collect();
        subjects.into_iter().map(|subject| Difference::Loss(lacks("schemas of subject", subject))).collect()
    }
}

fn lacks(part: &str, name: &str) -> Failure {
    difference(name, format!("the archive lacks the current {part} \"{name}\""))
}
