//! Copies log directories, usually without their metadata log. All new files are private, because logs contain credentials.
//!
//! Links are followed, so that no file of a copy leads to the original. Holes are kept, because Apache Kafka preallocates
//! 20 MiB of indexes per partition, and trims them only at a clean shutdown.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use kr_log::layout::{self, DirState, FileKind};
use kr_log::meta_properties::MetaProperties;
use kr_log::{RealDisk, checkpoint};
use kr_os::file::{next_data, stored_size};
use kr_os::path::literal;
use kr_os::private_file::{ExistingFile, create_private_dir, open_private};
use kr_wire::ids::{DirectoryId, Uuid};

use crate::error::InterchangeError;

/// Number of bytes between two checks for an interruption.
const CHUNK_BYTES: u64 = 16 << 20;

/// Size up to which copying a file through memory costs less than the calls that let the kernel do it.
const SMALL_FILE_BYTES: u64 = 16 << 10;

/// Maximum number of log directories that are copied at the same time.
const PARALLEL_COPIES: usize = 8;

/// Files of a log directory that belong to all its partitions.
const SHARED_FILES: [&str; 6] = [
    layout::META_PROPERTIES,
    layout::CLEAN_SHUTDOWN,
    layout::RECOVERY_POINT_CHECKPOINT,
    layout::LOG_START_CHECKPOINT,
    layout::HIGH_WATERMARK_CHECKPOINT,
    layout::CLEANER_CHECKPOINT,
];

/// Progress of a copy, which another thread can watch and interrupt.
#[derive(Debug, Default)]
pub struct Transfer {
    done: AtomicU64,
    total: AtomicU64,
    is_interrupted: AtomicBool,
}

impl Transfer {
    /// Returns the number of bytes that were copied, and their total.
    pub fn bytes(&self) -> (u64, u64) {
        (self.done.load(Ordering::Relaxed), self.total.load(Ordering::Relaxed))
    }

    /// Makes the copy fail with [`InterchangeError::Interrupted`].
    pub fn interrupt(&self) {
        self.is_interrupted.store(true, Ordering::Relaxed);
    }

    fn advance(&self, bytes: u64) -> Result<(), InterchangeError> {
        self.done.fetch_add(bytes, Ordering::Relaxed);
        if self.is_interrupted.load(Ordering::Relaxed) { Err(InterchangeError::Interrupted) } else { Ok(()) }
    }
}

/// Selects the files of a partition by their names.
pub(crate) type FileFilter = fn(&str) -> bool;

/// Files of a log directory that a copy needs.
#[derive(Debug)]
pub(crate) struct LogDir {
    pub(crate) path: PathBuf,
    /// Names of the directories of partitions.
    pub(crate) partitions: Vec<String>,
    /// Paths within the directory, with their sizes in bytes.
    pub(crate) files: Vec<(PathBuf, u64)>,
    /// Size of all files in bytes, without their holes.
    stored_bytes: u64,
}

impl LogDir {
    /// Lists a log directory. Leaves out the metadata log, deleted partitions, and files that are not Kafka's.
    pub(crate) fn list(path: &Path) -> Result<Self, InterchangeError> {
        Self::list_partitions(path, |_| true)
    }

    /// Like [`LogDir::list`], but with the metadata log, and only with the wanted files of each log.
    pub(crate) fn list_with_metadata_log(
        path: &Path,
        is_wanted: FileFilter,
    ) -> Result<Self, InterchangeError> {
        let mut dir = Self::list_partitions(path, is_wanted)?;
        if path.join(layout::METADATA_DIR).is_dir() {
            dir.add_partition(layout::METADATA_DIR.to_owned(), is_wanted)?;
        }
        Ok(dir)
    }

    fn list_partitions(path: &Path, is_wanted: FileFilter) -> Result<Self, InterchangeError> {
        let mut dir =
            Self { path: path.to_owned(), partitions: Vec::new(), files: Vec::new(), stored_bytes: 0 };
        for (name, metadata) in entries(path, |_| true)? {
            let is_partition = name != layout::METADATA_DIR
                && layout::parse_partition_dir(&name)
                    .is_some_and(|partition| partition.state != DirState::Deleted);
            if metadata.is_dir() && is_partition {
                dir.add_partition(name, is_wanted)?;
            } else if metadata.is_file() && SHARED_FILES.contains(&name.as_str()) {
                dir.add_file(name.into(), &metadata);
            }
        }
        Ok(dir)
    }

    fn add_partition(&mut self, name: String, is_wanted: FileFilter) -> Result<(), InterchangeError> {
        let files = entries(&self.path.join(&name), is_wanted)?
            .into_iter()
            .filter(|(_, metadata)| metadata.is_file());
        files.for_each(|(file, metadata)| self.add_file(Path::new(&name).join(file), &metadata));
        self.partitions.push(name);
        Ok(())
    }

    fn add_file(&mut self, name: PathBuf, metadata: &fs::Metadata) {
        self.stored_bytes += stored_size(metadata);
        self.files.push((name, metadata.len()));
    }

    /// Returns the size of all files in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.files.iter().map(|(_, size)| size).sum()
    }

    /// Copies the files, and returns the content of the target. Listing that would cost a tenth of the copy.
    fn copy(&self, target: &Path, transfer: &Transfer) -> Result<Self, InterchangeError> {
        create_dir(target)?;
        self.partitions.iter().try_for_each(|name| create_dir(&target.join(name)))?;
        let mut files = Vec::with_capacity(self.files.len());
        for (name, listed_size) in &self.files {
            let copy = if *listed_size <= SMALL_FILE_BYTES { copy_small_file } else { copy_large_file };
            files.push((name.clone(), copy(&self.path.join(name), &target.join(name), transfer)?));
        }

        let disk = RealDisk::default();
        // Releases before 3.7 wrote no id. Later ones add it at their first start.
        if let Some(meta) = MetaProperties::read(&disk, target)?.filter(|meta| meta.directory_id.is_none()) {
            MetaProperties { directory_id: Some(random_directory_id()), ..meta }.write(&disk, target)?;
        }
        trust_compacted_segments(&disk, target)?;

        let mut copied =
            Self { path: target.to_owned(), partitions: self.partitions.clone(), files, ..*self };
        copied.update_shared_files()?;
        Ok(copied)
    }

    /// Lists the files that belong to all partitions again.
    pub(crate) fn update_shared_files(&mut self) -> Result<(), InterchangeError> {
        let shared = entries(&self.path, |name| SHARED_FILES.contains(&name))?;
        self.files.retain(|(path, _)| path.parent() != Some(Path::new("")));
        self.files.extend(shared.into_iter().map(|(name, metadata)| (name.into(), metadata.len())));
        Ok(())
    }
}

/// Copies each log directory to its target, and returns the copies.
pub(crate) fn copy_log_dirs(
    pairs: &[(&LogDir, PathBuf)],
    transfer: &Transfer,
) -> Result<Vec<LogDir>, InterchangeError> {
    transfer.total.store(pairs.iter().map(|(dir, _)| dir.stored_bytes).sum(), Ordering::Relaxed);
    let mut copied = Vec::new();
    for pairs in pairs.chunks(PARALLEL_COPIES) {
        let results: Vec<_> = std::thread::scope(|scope| {
            let copies: Vec<_> =
                pairs.iter().map(|(dir, target)| scope.spawn(|| dir.copy(target, transfer))).collect();
            copies.into_iter().map(|copy| copy.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
        });
        copied.extend(results.into_iter().collect::<Result<Vec<_>, _>>()?);
    }
    Ok(copied)
}

/// Moves the recovery points of a crashed broker past the segments that its cleaner has written and flushed. Apache
/// Kafka's cleaner can leave a gap at the end of a segment, which recovery would take for lost records.
fn trust_compacted_segments(disk: &RealDisk, dir: &Path) -> Result<(), InterchangeError> {
    let read = |name| checkpoint::read_offsets(disk, &dir.join(name)).unwrap_or_default();
    let cleaned = read(layout::CLEANER_CHECKPOINT);
    if cleaned.is_empty() || dir.join(layout::CLEAN_SHUTDOWN).exists() {
        return Ok(());
    }
    let mut points = read(layout::RECOVERY_POINT_CHECKPOINT);
    for (partition, first_dirty) in cleaned {
        // Recovery begins with the last segment that starts below the recovery point.
        let point = points.entry(partition).or_default();
        *point = (*point).max(first_dirty + 1);
    }
    Ok(checkpoint::write_offsets(disk, &dir.join(layout::RECOVERY_POINT_CHECKPOINT), &points)?)
}

/// Copies a file through memory, with the fewest system calls. Returns its size.
fn copy_small_file(from: &Path, to: &Path, transfer: &Transfer) -> Result<u64, InterchangeError> {
    let failed = InterchangeError::at("copy", from);
    let source = File::open(literal(from)).map_err(&failed)?;
    let mut content = Vec::with_capacity(SMALL_FILE_BYTES as usize);
    // A plain file would first ask for its size and position.
    (&source).take(u64::MAX).read_to_end(&mut content).map_err(&failed)?;

    let mut target = create_file(to)?;
    target.write_all(&content).map_err(&failed)?;
    if kind_of(from) == Some(FileKind::Log) {
        copy_time(&source, &target).map_err(failed)?;
    }
    transfer.advance(content.len() as u64)?;
    Ok(content.len() as u64)
}

/// Copies a file without its holes. Returns its size.
fn copy_large_file(from: &Path, to: &Path, transfer: &Transfer) -> Result<u64, InterchangeError> {
    let failed = InterchangeError::at("copy", from);
    let mut source = File::open(literal(from)).map_err(&failed)?;
    let metadata = source.metadata().map_err(&failed)?;
    let mut target = create_file(to)?;
    let is_index = matches!(kind_of(from), Some(FileKind::OffsetIndex | FileKind::TimeIndex));

    let mut position = 0;
    let mut unreported = stored_size(&metadata);
    while let Some(data) = next_data(&source, position..metadata.len()).map_err(&failed)? {
        position = data.end.min(data.start + CHUNK_BYTES);
        copy_range(&mut source, &mut target, data.start..position, is_index).map_err(&failed)?;
        let copied = unreported.min(position - data.start);
        unreported -= copied;
        transfer.advance(copied)?;
    }

    if position < metadata.len() || is_index {
        target.set_len(metadata.len()).map_err(&failed)?;
    }
    transfer.advance(unreported)?;
    copy_time(&source, &target).map_err(failed)?;
    Ok(metadata.len())
}

fn kind_of(file: &Path) -> Option<FileKind> {
    layout::parse_offset_file(file.file_name()?.to_str()?).map(|file| file.kind)
}

/// Keeps the time of the last change, which retention uses for segments without timestamps.
fn copy_time(source: &File, target: &File) -> io::Result<()> {
    target.set_modified(source.metadata()?.modified()?)
}

/// Copies bytes to the same position. The zeros at the end of an index are not written, because a copy of the original
/// may have filled its holes.
fn copy_range(source: &mut File, target: &mut File, range: Range<u64>, is_index: bool) -> io::Result<()> {
    const ZEROS: [u8; 4096] = [0; 4096];
    source.seek(SeekFrom::Start(range.start))?;
    target.seek(SeekFrom::Start(range.start))?;
    let mut data = source.take(range.end - range.start);
    if !is_index {
        return io::copy(&mut data, target).map(drop);
    }
    let mut bytes = Vec::new();
    data.read_to_end(&mut bytes)?;
    let blocks = bytes.chunks(ZEROS.len()).rposition(|block| block != &ZEROS[..block.len()]);
    target.write_all(&bytes[..blocks.map_or(0, |last| bytes.len().min((last + 1) * ZEROS.len()))])
}

/// Returns the wanted entries of a directory, ordered by name. Broken links are errors, because data may be missing.
fn entries(dir: &Path, is_wanted: FileFilter) -> Result<Vec<(String, fs::Metadata)>, InterchangeError> {
    let mut found = Vec::new();
    for entry in fs::read_dir(literal(dir)).map_err(InterchangeError::at("read", dir))? {
        let entry = entry.map_err(InterchangeError::at("read", dir))?;
        let path = entry.path();
        if let Some(name) = path.file_name().and_then(|name| name.to_str())
            && is_wanted(name)
        {
            // The entry needs no lookup of the whole path, but does not follow links.
            let own = entry.metadata().ok().filter(|metadata| cfg!(unix) && !metadata.is_symlink());
            let metadata = own.map_or_else(|| fs::metadata(literal(&path)), Ok);
            found.push((name.to_owned(), metadata.map_err(InterchangeError::at("read", &path))?));
        }
    }
    found.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(found)
}

pub(crate) fn random_directory_id() -> DirectoryId {
    DirectoryId(Uuid::new_v4())
}

/// Creates a private directory with its parents.
pub(crate) fn create_dir(path: &Path) -> Result<(), InterchangeError> {
    create_private_dir(&literal(path)).map_err(InterchangeError::at("create", path))
}

/// Creates a private file, which must not exist.
pub(crate) fn create_file(path: &Path) -> Result<File, InterchangeError> {
    open_private(&literal(path), ExistingFile::Refuse).map_err(InterchangeError::at("create", path))
}

/// Writes a private file, which must not exist.
pub(crate) fn write_file(path: &Path, content: impl AsRef<[u8]>) -> Result<(), InterchangeError> {
    create_file(path)?.write_all(content.as_ref()).map_err(InterchangeError::at("write", path))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    /// Length of a file with two gaps. APFS may fill gaps of up to 16 MiB.
    const LENGTH: u64 = 64 << 20;

    #[test]
    fn holes_of_indexes_and_segments_are_neither_counted_nor_read_nor_written() {
        let home = tempfile::tempdir().unwrap();
        let (source, target) = (home.path().join("source"), home.path().join("target"));
        create_dir(&source.join("orders-0")).unwrap();
        let names = ["index", "log", "timeindex"].map(|kind| format!("orders-0/00000000000000000000.{kind}"));
        for name in &names {
            let file = create_file(&source.join(name)).unwrap();
            file.set_len(LENGTH).unwrap();
            file.write_all_at(b"start", 0).unwrap();
            file.write_all_at(b"middle", LENGTH / 2).unwrap();
        }
        let first = next_data(&File::open(source.join(&names[0])).unwrap(), 0..LENGTH).unwrap().unwrap();
        assert!(first.end < LENGTH / 4, "{first:?}");
        assert_eq!(LogDir::list(&source).unwrap().size(), 3 * LENGTH, "snapshots store this size");
        let transfer = Transfer::default();
        copy_log_dirs(&[(&LogDir::list(&source).unwrap(), target.clone())], &transfer).unwrap();
        let (done, total) = transfer.bytes();
        assert!(done == total && (1..LENGTH).contains(&total), "{done} of {total}");
        for name in &names {
            assert!(fs::read(source.join(name)).unwrap() == fs::read(target.join(name)).unwrap(), "{name}");
            assert!(stored_size(&fs::metadata(target.join(name)).unwrap()) < LENGTH / 4, "{name}");
        }
    }
}
