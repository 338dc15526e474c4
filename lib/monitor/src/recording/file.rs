//! Recording files (`.krs`): frames with their lengths and checksums. If the last frame is incomplete, the file is read
//! up to it. Files are readable only by their owner, and locked while they are written.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use kr_os::lock::{LockedFile, truncate};
use kr_os::private_file::{ExistingFile, create_private_dir, open_private};
use kr_os::refusals;

use super::buffer::{Frame, FrameKind, RecordingBuffer};

/// First bytes of every recording.
const MAGIC: &[u8; 3] = b"KRS";

/// Version of the format.
const VERSION: u8 = 2;

/// Maximum size of a frame.
const MOST_FRAME_BYTES: usize = 64 * 1024 * 1024;

/// Reason why a recording cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file cannot be read.
    #[error("cannot read the recording {}", path.display())]
    File {
        /// Path of the file.
        path: PathBuf,
        /// Cause.
        source: io::Error,
    },
    /// The file is not a recording.
    #[error("{} is not a recording of kr", path.display())]
    Other {
        /// Path of the file.
        path: PathBuf,
    },
    /// The file has an unsupported format version.
    #[error("{} has recording format {version}, but this kr supports only {VERSION}", path.display())]
    Version {
        /// Path of the file.
        path: PathBuf,
        /// Format version.
        version: u8,
    },
    /// The file contains no complete frame.
    #[error("the recording {} is empty", path.display())]
    Empty {
        /// Path of the file.
        path: PathBuf,
    },
}

/// Recording that was read from a file.
#[derive(Debug)]
pub struct Recording {
    /// Content.
    pub buffer: RecordingBuffer,
    /// Number of bytes at the end that are not a complete frame, because the program ended while writing.
    pub torn_bytes: u64,
}

/// Reads a recording.
pub fn read(path: &Path) -> Result<Recording, ReadError> {
    let failed = |source| ReadError::File { path: path.to_owned(), source };
    let mut bytes = Vec::new();
    let mut file = File::open(path).map_err(failed)?;
    // Another kind of file may be of any size, so only its start is read.
    (&mut file).take(4).read_to_end(&mut bytes).map_err(failed)?;
    if bytes.starts_with(MAGIC) {
        file.read_to_end(&mut bytes).map_err(failed)?;
    }
    let Some((header, rest)) = bytes.split_first_chunk::<4>() else {
        return Err(ReadError::Other { path: path.to_owned() });
    };
    if &header[..3] != MAGIC {
        return Err(ReadError::Other { path: path.to_owned() });
    }
    if header[3] != VERSION {
        return Err(ReadError::Version { path: path.to_owned(), version: header[3] });
    }
    let mut frames = Vec::new();
    let mut rest = rest;
    while let Some((frame, after)) = next_frame(rest) {
        frames.push(frame);
        rest = after;
    }
    if frames.is_empty() {
        return Err(ReadError::Empty { path: path.to_owned() });
    }
    Ok(Recording { buffer: RecordingBuffer::of_frames(frames), torn_bytes: rest.len() as u64 })
}

fn next_frame(bytes: &[u8]) -> Option<(Frame, &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    let (crc, rest) = rest.split_first_chunk::<4>()?;
    let length = usize::try_from(u32::from_le_bytes(*length)).ok()?;
    let (frame, after) = rest.split_at_checked(length)?;
    if crc_fast::crc32_iscsi(frame) != u32::from_le_bytes(*crc) {
        return None;
    }
    Some((Frame::of_bytes(frame).ok()?, after))
}

/// Recording file that is being written.
#[derive(Debug)]
pub struct RecordingFile {
    path: PathBuf,
    file: LockedFile,
    bytes: u64,
    cap_bytes: u64,
    /// Offsets of the base frames, at which the file can be cut.
    bases: Vec<u64>,
}

impl RecordingFile {
    /// Creates a new file and missing directories. An existing file is replaced.
    pub fn create(path: &Path, cap_bytes: u64) -> io::Result<Self> {
        if let Some(parent) = path.parent() {
            create_private_dir(parent)?;
        }
        let mut file = create(path)?;
        file.write_all(&header())?;
        let bytes = header().len() as u64;
        Ok(Self { path: path.to_owned(), file, bytes, cap_bytes, bases: Vec::new() })
    }

    /// Returns the size in bytes.
    pub fn len(&self) -> u64 {
        self.bytes
    }

    /// Returns true if no frame was written.
    pub fn is_empty(&self) -> bool {
        self.bytes == header().len() as u64
    }

    /// Returns the path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Appends frames. If the file exceeds its limit, its older half is removed.
    pub fn append(&mut self, frames: &[Frame]) -> io::Result<()> {
        for frame in frames {
            let bytes = frame.to_bytes();
            if bytes.len() > MOST_FRAME_BYTES {
                continue;
            }
            if frame.kind == FrameKind::Base {
                self.bases.push(self.bytes);
            }
            let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
            let mut out = Vec::with_capacity(bytes.len() + 8);
            out.extend_from_slice(&length.to_le_bytes());
            out.extend_from_slice(&crc_fast::crc32_iscsi(&bytes).to_le_bytes());
            out.extend_from_slice(&bytes);
            self.file.write_all(&out)?;
            self.bytes += out.len() as u64;
        }
        if self.bytes > self.cap_bytes { self.cut() } else { Ok(()) }
    }

    /// Removes everything before the first base of the second half. Without such a base, the file continues to grow.
    fn cut(&mut self) -> io::Result<()> {
        let half = self.bytes.saturating_sub(self.cap_bytes / 2);
        let Some(from) = self.bases.iter().copied().find(|base| *base >= half) else { return Ok(()) };
        let kept = fs::read(&self.path)?;
        let kept = usize::try_from(from).ok().and_then(|from| kept.get(from..)).unwrap_or_default();
        let aside = self.path.with_extension("krs.new");
        let mut file = create(&aside)?;
        file.write_all(&header())?;
        file.write_all(kept)?;
        // The old file is closed first, because not every file system of Windows replaces an open one.
        self.file = file;
        if let Err(error) = refusals::rename(&aside, &self.path) {
            self.file = open_at(&self.path, self.bytes)?;
            return Err(error);
        }

        let header_bytes = header().len() as u64;
        self.bytes = header_bytes + kept.len() as u64;
        self.bases.retain(|base| *base >= from);
        for base in &mut self.bases {
            *base = *base - from + header_bytes;
        }
        Ok(())
    }
}

/// Creates a file that only its owner can read, and locks it, so that it is not removed while it is written.
fn create(path: &Path) -> io::Result<LockedFile> {
    open_at(path, 0)
}

/// Like [`create`], but keeps the first bytes of an existing file.
fn open_at(path: &Path, length: u64) -> io::Result<LockedFile> {
    let file = LockedFile::try_lock_or_warn(open_private(path, ExistingFile::Keep)?, path);
    let file = file.ok_or_else(|| io::Error::other("another process is writing it"))?;
    truncate(&file, length)?;
    Ok(file)
}

fn header() -> [u8; 4] {
    let [k, r, s] = *MAGIC;
    [k, r, s, VERSION]
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::recording::input::{Key, KeyCode};
    use crate::recording::{RecordedMessage, RecordedState};
    use crate::snapshot::Time;

    fn key(char: char) -> RecordedMessage {
        RecordedMessage::Key(Key { code: KeyCode::Char(char), ctrl: false, alt: false })
    }

    fn buffer(count: u8) -> RecordingBuffer {
        let mut buffer = RecordingBuffer::new(usize::MAX, RecordedState::default());
        buffer.keep_fresh(true);
        for index in 0..count {
            // Each message has its own frame.
            buffer.record(Time(i64::from(index) * 6000), &key(char::from(b'a' + index % 26)));
        }
        buffer.close();
        buffer
    }

    fn keys(recording: &Recording) -> String {
        let mut head = recording.buffer.head();
        let mut keys = String::new();
        while let Ok(Some((_, msg))) = head.read(&recording.buffer) {
            let RecordedMessage::Key(Key { code: KeyCode::Char(char), .. }) = msg else { panic!("{msg:?}") };
            keys.push(char);
        }
        keys
    }

    #[test]
    fn recording_can_be_read_again_only_by_its_owner() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("new").join("a.krs");
        let mut recorder = RecordingFile::create(&path, 1 << 20).unwrap();
        recorder.append(&buffer(5).take_fresh()).unwrap();
        let recording = read(&path).unwrap();
        assert_eq!((keys(&recording).as_str(), recording.torn_bytes), ("abcde", 0));
        let facts = fs::metadata(&path).unwrap();
        assert_eq!((recorder.len(), facts.permissions().mode() & 0o777), (facts.len(), 0o600));
        assert_eq!(fs::metadata(path.parent().unwrap()).unwrap().permissions().mode() & 0o777, 0o700);
    }

    #[test]
    fn incomplete_end_is_ignored() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.krs");
        let mut recorder = RecordingFile::create(&path, 1 << 20).unwrap();
        recorder.append(&buffer(5).take_fresh()).unwrap();
        for cut in 1..20 {
            File::options().write(true).open(&path).unwrap().set_len(recorder.len() - cut).unwrap();
            let recording = read(&path).unwrap();
            assert_eq!(keys(&recording), "abcd", "without {cut} bytes");
            assert!(recording.torn_bytes > 0);
        }
    }

    #[test]
    fn recording_ends_at_corrupt_bytes() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.krs");
        let mut recorder = RecordingFile::create(&path, 1 << 20).unwrap();
        recorder.append(&buffer(5).take_fresh()).unwrap();
        let mut bytes = fs::read(&path).unwrap();
        let late = bytes.len() - 60;
        bytes[late] ^= 0x40;
        fs::write(&path, bytes).unwrap();
        let keys = keys(&read(&path).unwrap());
        assert!(keys.len() < 5 && "abcde".starts_with(&keys), "{keys}");
    }

    #[test]
    fn other_files_are_rejected() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.krs");
        assert!(matches!(read(&path), Err(ReadError::File { .. })));
        fs::write(&path, "").unwrap();
        assert!(matches!(read(&path), Err(ReadError::Other { .. })));
        fs::write(&path, "KRS\u{9}").unwrap();
        assert!(matches!(read(&path), Err(ReadError::Version { version: 9, .. })));
        fs::write(&path, header()).unwrap();
        assert!(matches!(read(&path), Err(ReadError::Empty { .. })));
    }

    #[test]
    fn too_large_file_loses_its_beginning() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a.krs");
        let mut recorder = RecordingFile::create(&path, 4000).unwrap();
        let mut buffer = RecordingBuffer::new(usize::MAX, RecordedState::default());
        buffer.keep_fresh(true);
        for index in 0..2000_i64 {
            // There is a base every half hour.
            buffer.record(Time(index * 180_000), &key('a'));
            recorder.append(&buffer.take_fresh()).unwrap();
        }
        assert!(recorder.len() <= 5000, "{} bytes", recorder.len());
        let recording = read(&path).unwrap();
        let (first, last) = recording.buffer.span().unwrap();
        assert!(first > Time(180_000_000) && last > Time(1990 * 180_000), "{first:?} {last:?}");
        assert_eq!(recording.torn_bytes, 0);
        assert!(keys(&recording).len() > 10);
    }
}
