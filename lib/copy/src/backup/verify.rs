//! Compares an archive with its cluster. Differences in the records are added to the archive, because a restore has no
//! cluster to find them in.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;

use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::Failure;

use super::ArchiveCopy;
use crate::archive::{Archive, EndMark, Frame, FrameWriter};
use crate::compare::{Comparison, DigestStore, Rules, Sides, read_source};
use crate::contents::{Contents, Ranges, partition_of};
use crate::convert::Converter;
use crate::losses::difference;
use crate::reader::{Input, Reader};

impl ArchiveCopy {
    /// Reads the archive again, and compares it with the source.
    pub async fn verify(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let Some(archive) = self.reopen(observer).await? else { return Ok(()) };
        let (mut wanted, mut stored) = (self.source.contents.ranges(), archive.contents.ranges());
        wanted.retain(|partition, _| !self.tally.failed.contains(partition));
        stored.retain(|partition, _| wanted.contains_key(partition));
        let mut gaps = archive.gaps(&stored);
        gaps.retain(|gap| self.tally.failures.iter().all(|known| known.message != gap.message));
        self.tally.failures.extend(gaps.into_iter().chain(archive.damage()));
        self.compare_records(&archive, &wanted, observer).await?;
        self.tally.failures.extend(self.outdated_parts(&archive, &wanted));
        self.source.report_stray_ids(false, &mut self.tally, observer).await;
        Ok(())
    }

    /// Compares the compacted partitions whose tombstones may have expired since their last run, also without `--verify`,
    /// and those with a difference that may have ended.
    pub(super) async fn find_lost_tombstones(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let Some(Archive { contents, history, .. }) = self.earlier.as_ref().filter(|_| !self.tally.verifies)
        else {
            return Ok(());
        };
        let mut wanted = self.source.contents.ranges();
        wanted.retain(|partition, _| {
            let name = &*partition.topic;
            let is_late = self.source.contents.topics[name]
                .may_lack_tombstones(history.completed_ms.get(name).copied());
            let differs =
                history.end.differences.get(&partition.to_string()).is_some_and(|found| !found.is_empty());
            (is_late || differs)
                && contents.topics.contains_key(name)
                && !self.tally.failed.contains(partition)
        });
        if !wanted.is_empty()
            && let Some(archive) = self.reopen(observer).await?
        {
            self.compare_records(&archive, &wanted, observer).await?;
        }
        Ok(())
    }

    async fn reopen(&self, observer: &mut dyn Observer) -> Result<Option<Archive>, OpsError> {
        let Some(path) = &self.path else { return Ok(None) };
        let name = path.display().to_string();
        let file = File::open(path)
            .map_err(|error| OpsError::failed(format!("cannot read {name}")).caused_by(error))?;
        Archive::open(file, &name, observer).await.map(Some)
    }

    async fn compare_records(
        &mut self,
        archive: &Archive,
        wanted: &Ranges,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let mut stored = archive.contents.ranges();
        stored.retain(|partition, _| wanted.contains_key(partition));
        let mut store = DigestStore::new(&self.source.selection.temp_dir);
        let sources =
            self.source.read_to_verify(wanted.clone(), &mut store, &mut self.tally, observer).await?;
        let mut converter = Converter::default();
        let reader = Reader::new(Input::Archive(archive.records()?), stored, &mut converter, None);
        let mut targets = read_source(reader, &Sides::new(), &mut store, &mut self.tally, observer).await?;
        let mut differences = BTreeMap::new();
        for (partition, source) in &sources {
            let rules = Rules { expired_before: Some(source.start), ..self.source.rules(partition) };
            let comparison =
                Comparison::of(&store, [source, &targets.remove(partition).unwrap_or_default()], &rules)?;
            let failures = comparison.failures(partition);
            differences.insert(
                partition.to_string(),
                failures.iter().map(|failure| failure.message.clone()).collect::<Vec<_>>(),
            );
            if self.tally.verifies {
                self.tally.count_verified(partition, comparison.equal);
            }
            self.tally.differ(failures, observer);
        }
        let (known, name) = (&archive.history.end, &archive.name);
        differences.retain(|partition, found| {
            known.differences.get(partition).map_or(!found.is_empty(), |known| known != found)
        });
        let Some(file) = self.written.as_ref().filter(|_| !differences.is_empty()) else { return Ok(()) };
        let mark = Frame::End(EndMark { differences, failures: known.failures.clone() });
        let written =
            FrameWriter { output: file, position: archive.size }.write(&mark).and_then(|()| file.sync_all());
        written.map_err(|error| OpsError::failed(format!("cannot write {name}")).caused_by(error))
    }

    /// Compares topics, groups and schemas.
    fn outdated_parts(&self, archive: &Archive, wanted: &Ranges) -> Vec<Failure> {
        let (source, stored) = (&self.source.contents, &archive.contents);
        let mut parts = BTreeSet::new();
        for (name, topic) in &source.topics {
            let mut old = stored.topics.get(name).cloned().unwrap_or_default();
            old.configs
                .iter_mut()
                .for_each(|configs| configs.retain(|key, _| !self.source.selection.excludes_config(key)));
            if (old.partitions, &old.configs) != (topic.partitions, &topic.configs) {
                parts.insert(("partitions or configs of topic", name));
            }
        }
        let offsets = |contents: &Contents, id: &String| -> BTreeSet<_> {
            let offsets = contents.groups.get(id).into_iter().flat_map(|group| &group.offsets);
            let offsets =
                offsets.map(|at| (partition_of(&at.topic, at.partition), at.offset, at.metadata.clone()));
            offsets.filter(|(partition, ..)| wanted.contains_key(partition)).collect()
        };
        let groups = source.groups.keys().chain(stored.groups.keys().filter(|_| source.has_all_groups));
        parts.extend(
            groups.filter(|id| offsets(source, id) != offsets(stored, id)).map(|id| ("offsets of group", id)),
        );
        let schemas = self.source.converter.schemas.iter().flat_map(|schemas| &schemas.source.stored);
        let missing = schemas.filter(|schema| {
            !archive
                .schemas
                .iter()
                .any(|known| known.id == schema.id && known.schema.text == schema.schema.text)
        });
        parts.extend(missing.map(|schema| ("schemas of subject", &schema.subject)));
        parts
            .into_iter()
            .map(|(part, name)| difference(name, format!("the archive lacks the current {part} \"{name}\"")))
            .collect()
    }
}
