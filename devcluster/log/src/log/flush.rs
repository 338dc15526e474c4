//! Flushes, creation of the directory, producer snapshots, and closing.

use std::path::PathBuf;
use std::sync::Arc;

use kr_wire::ids::{Offset, Uuid};
use kr_wire::producer_snapshot;

use super::{Closing, FlushMark, FlushRequest, Log, LogShape};
use crate::dir::DirSync;
use crate::disk::{Chore, DiskFile};
use crate::error::{IoContext, LogError};
use crate::layout::{DirState, FileKind, PARTITION_METADATA, parse_partition_dir, partition_dir_in};
use crate::partition_metadata;

impl Log {
    /// Returns the files to sync so that all appended records become durable. Returns `None` if they already are.
    ///
    /// The files must be synced in order, then [`Log::flushed`] must be called. A request may be dropped, because the
    /// next one contains the same files.
    pub fn unflushed(&mut self) -> Result<Option<FlushRequest>, LogError> {
        let has_unsynced_records = self.recovery_point < self.end;
        let has_unsynced_names = self.name_changes != self.synced_name_changes;
        if !self.has_dir || !(has_unsynced_records || has_unsynced_names) {
            return Ok(None);
        }

        let mut files = self.unflushed_segment_files()?;
        if let Some(epochs) = self.epochs_to_save() {
            files.push(Arc::new(epochs));
        }
        if has_unsynced_names {
            self.push_directory_files(&mut files);
        }

        let mark = FlushMark {
            up_to: self.end,
            truncations: self.truncations,
            name_changes: self.name_changes,
            epochs: self.epochs_file.version(),
        };
        Ok(Some(FlushRequest { files, mark }))
    }

    /// Returns the files of the segments from the recovery point on. Closed segments come with their indexes and the
    /// producer snapshot at their end.
    fn unflushed_segment_files(&mut self) -> Result<Vec<Arc<dyn DiskFile>>, LogError> {
        // The segment that ends at the recovery point is included. It gets its index files when it is closed, which can
        // be after all its records were flushed.
        let first_index =
            self.segments.partition_point(|segment| segment.base < self.recovery_point).saturating_sub(1);
        let active_index = self.segments.len() - 1;

        let mut files: Vec<Arc<dyn DiskFile>> = Vec::new();
        for (index, segment) in self.segments.iter_mut().enumerate().skip(first_index) {
            segment.create(&self.dir)?;
            files.push(Arc::clone(segment.file(&self.dir)?));
            if index < active_index {
                self.dir.push_existing(segment.base, FileKind::OffsetIndex, &mut files);
                self.dir.push_existing(segment.base, FileKind::TimeIndex, &mut files);
                self.dir.push_existing(segment.base, FileKind::TransactionIndex, &mut files);
                self.dir.push_existing(segment.next, FileKind::ProducerSnapshot, &mut files);
            }
        }
        Ok(files)
    }

    /// Adds the file with the topic id, the directory, and its parent. New names are durable only after their directory
    /// is synced, and the directory itself after its parent.
    fn push_directory_files(&self, files: &mut Vec<Arc<dyn DiskFile>>) {
        if let Ok(file) = self.dir.disk.open(&self.dir.path.join(PARTITION_METADATA), false) {
            files.push(file);
        }
        let parent = self.dir.path.parent();
        for path in std::iter::once(self.dir.path.as_path()).chain(parent) {
            files.push(Arc::new(DirSync { disk: Arc::clone(&self.dir.disk), path: path.to_owned() }));
        }
    }

    /// Handles a completed flush and returns the recovery point. If the log was truncated after the request, the
    /// recovery point stays unchanged.
    pub fn flushed(&mut self, mark: FlushMark) -> Offset {
        if mark.truncations == self.truncations {
            self.recovery_point = self.recovery_point.max(mark.up_to);
            self.synced_name_changes = self.synced_name_changes.max(mark.name_changes);
            self.cleaned.names_synced(self.synced_name_changes);
            self.epochs_file.flushed(mark.epochs);
        }
        self.recovery_point
    }

    /// Returns the recovery point, for `recovery-point-offset-checkpoint`. All records below it are durable.
    pub fn recovery_point(&self) -> Offset {
        self.recovery_point
    }

    /// Creates the directory and the file with the topic id, if they do not exist.
    pub(super) fn make_dir(&mut self) -> Result<(), LogError> {
        if self.has_dir {
            return Ok(());
        }
        self.dir.disk.create_dir(&self.dir.path).at("create", &self.dir.path)?;
        let path = self.dir.path.join(PARTITION_METADATA);
        let content = partition_metadata::content(self.topic_id);
        // Kafka syncs this file immediately, which takes seconds for thousands of partitions. Here, the first flush
        // does it. If the machine fails before that, an incomplete file is treated as missing.
        let file = self.dir.disk.open(&path, true).at("create", &path)?;
        if !file.is_empty().at("read", &path)? {
            file.set_len(0).at("write", &path)?;
        }
        file.write_at(content.as_bytes(), 0).at("write", &path)?;

        self.has_dir = true;
        self.changed = true;
        self.name_changes += 1;
        Ok(())
    }

    /// Writes a producer snapshot at an offset, unless it already exists.
    pub(super) fn snapshot_producers(&mut self, at: Offset) -> Result<(), LogError> {
        if self.snapshots.last().is_some_and(|newest| *newest >= at) {
            return Ok(());
        }
        let content = producer_snapshot::encode(&self.producers.snapshot());
        self.dir.put(at, FileKind::ProducerSnapshot, &content)?;
        self.snapshots.push(at);
        self.name_changes += 1;
        Ok(())
    }

    /// Closes the log. With `clean`, all data is written and durable, so the node may write its clean-shutdown file.
    /// Otherwise nothing is written, as if the process had been killed.
    pub fn close(mut self, clean: bool) -> Result<(), LogError> {
        if !clean {
            return Ok(());
        }
        self.complete()?;

        // A flush leaves out the indexes of the active segment, which are written only now.
        let mut files: Vec<Arc<dyn DiskFile>> = Vec::new();
        if self.has_dir
            && self.changed
            && let Some(active) = self.segments.last()
        {
            for kind in [FileKind::OffsetIndex, FileKind::TimeIndex, FileKind::TransactionIndex] {
                self.dir.push_existing(active.base, kind, &mut files);
            }
        }

        for file in &files {
            file.sync().at("sync", &self.dir.path)?;
        }
        self.flush_now()
    }

    /// Syncs all files before it returns.
    pub(super) fn flush_now(&mut self) -> Result<(), LogError> {
        if let Some(request) = self.unflushed()? {
            for file in &request.files {
                file.sync().at("sync", &self.dir.path)?;
            }
            self.flushed(request.mark);
        }
        Ok(())
    }

    /// Closes one of many logs. All data is written but not durable yet.
    ///
    /// **Durability:** call [`Disk::sync_all`](crate::Disk::sync_all) once after all logs are closed, before the
    /// clean-shutdown file is written. Syncing thousands of logs separately would take minutes.
    pub fn close_unsynced(mut self, closing: Closing) -> Result<(), LogError> {
        if self.has_dir && self.changed && !self.config.preallocate && closing.skips(self.shape()) {
            let active = self.segments.last_mut().expect("a log has at least one segment");
            return active.remove_torn_write(&self.dir);
        }
        self.complete()?;
        self.put_epochs()
    }

    fn shape(&self) -> LogShape {
        let index = self.dir.file(self.first_segment_base(), FileKind::OffsetIndex);
        LogShape {
            segments: self.segments.len(),
            bytes: self.size_bytes(),
            has_index: self.dir.disk.exists(&index),
        }
    }

    /// Writes the data that an open log keeps only in memory: indexes and producer state.
    fn complete(&mut self) -> Result<(), LogError> {
        if !self.has_dir || !self.changed {
            return Ok(());
        }
        if self.end > self.first_segment_base() {
            self.snapshot_producers(self.end)?;
        }
        let active = self.segments.last_mut().expect("a log has at least one segment");
        active.create(&self.dir)?;
        active.remove_torn_write(&self.dir)?;
        if self.config.preallocate {
            active.release(&self.dir, self.config.segment_bytes.into())?;
        }
        active.write_indexes(&self.dir)?;
        self.name_changes += 1;
        Ok(())
    }

    /// Closes the log of a deleted partition, and renames its directory to `<name>.<id>-delete`. Returns the new path,
    /// which the node must delete later, or `None` if there was no directory.
    pub fn mark_deleted(self, id: Uuid) -> Result<Option<PathBuf>, LogError> {
        if !self.has_dir {
            return Ok(None);
        }
        self.epochs_file.cancel_saves();

        let from = &self.dir.path;
        let name = from.file_name().and_then(|name| name.to_str()).and_then(parse_partition_dir);
        let name = name.ok_or_else(|| LogError::corrupt(from, "its name is none of a partition"))?;
        let to = from.with_file_name(partition_dir_in(DirState::Deleted, &name.topic, name.partition, id));
        self.dir.disk.defer(Chore::RenameDir { from: from.clone(), to: to.clone() }).at("rename", from)?;
        Ok(Some(to))
    }
}

impl crate::dir::Dir {
    /// Adds a file to the files to sync, if it exists.
    fn push_existing(&self, offset: Offset, kind: FileKind, files: &mut Vec<Arc<dyn DiskFile>>) {
        if let Ok(file) = self.open(offset, kind, false) {
            files.push(file);
        }
    }
}
