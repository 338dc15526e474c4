//! Directory of recordings, with limits on their number and total size.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use kr_os::lock::is_locked;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::snapshot::Time;

/// Maximum size of a recording in bytes. If it is exceeded, the oldest part is removed.
pub const FILE_BYTES: u64 = 64 * 1024 * 1024;

/// Maximum size of all recordings in bytes.
const ALL_BYTES: u64 = 256 * 1024 * 1024;

/// Maximum number of recordings.
const ALL_FILES: usize = 50;

/// Maximum number of characters of the cluster's name in a file name.
const NAME_MAX: usize = 60;

/// Directory of recordings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordingStore {
    /// Directory, created when needed.
    pub directory: PathBuf,
}

impl RecordingStore {
    /// Returns the path of a new recording, such as `dev-20261121-120431.krs`, with the time in UTC.
    pub fn path(&self, cluster: &str, now: Time) -> PathBuf {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
        let plain: String =
            cluster.chars().map(|c| if is_plain(c) { c } else { '_' }).take(NAME_MAX).collect();
        let plain = plain.trim_start_matches(['.', '-']);
        let plain = if kr_os::path::is_reserved(plain) { &plain.replace('.', "_") } else { plain };
        let stamp = Timestamp::from_millisecond(now.0).unwrap_or_default().to_zoned_datetime(TimeZone::UTC);
        let stamp = stamp.strftime("%Y%m%d-%H%M%S");
        let path = |number: u32| match number {
            1 => self.directory.join(format!("{plain}-{stamp}.krs")),
            // Another recording started in the same second.
            _ => self.directory.join(format!("{plain}-{stamp}-{number}.krs")),
        };
        (1..1000).map(path).find(|path| !path.exists()).unwrap_or_else(|| path(1))
    }

    /// Removes the oldest recordings until the limits hold. Recordings that are being written are kept.
    pub fn tidy(&self) {
        self.tidy_to(ALL_FILES, ALL_BYTES);
    }

    fn tidy_to(&self, most_files: usize, most_bytes: u64) {
        let Ok(entries) = fs::read_dir(&self.directory) else { return };
        let mut files: Vec<(SystemTime, u64, PathBuf)> = entries
            .filter_map(Result::ok)
            .map(|entry| entry.path())
            .filter(|path| path.extension().is_some_and(|end| end == "krs" || end == "new"))
            .filter_map(|path| {
                let facts = fs::metadata(&path).ok().filter(fs::Metadata::is_file)?;
                Some((facts.modified().ok()?, facts.len(), path))
            })
            .collect();
        files.sort();
        let mut bytes = 0;
        for (index, (_, size, path)) in files.iter().rev().enumerate() {
            bytes += size;
            if (index >= most_files || bytes > most_bytes) && !is_written(path) {
                // Ignore errors, because the user may lack permission.
                let _ = fs::remove_file(path);
            }
        }
    }
}

fn is_written(path: &Path) -> bool {
    // On a file system without locks, only the limits protect a recording, and its writer warns.
    is_locked(path).unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recording::file::RecordingFile;

    #[test]
    fn file_name_contains_cluster_and_time() {
        let directory = tempfile::tempdir().unwrap();
        let store = RecordingStore { directory: directory.path().to_owned() };
        let name = |cluster| {
            let path = store.path(cluster, Time(1_795_262_671_000));
            path.file_name().unwrap().to_str().unwrap().to_owned()
        };
        assert_eq!(name("dev"), "dev-20261121-120431.krs");
        assert_eq!(name("../10.0.0.1:9092,b"), "_10.0.0.1_9092_b-20261121-120431.krs");
        fs::write(directory.path().join("dev-20261121-120431.krs"), "").unwrap();
        assert_eq!(name("dev"), "dev-20261121-120431-2.krs");
    }

    #[test]
    fn oldest_recordings_are_removed_except_those_being_written() {
        let directory = tempfile::tempdir().unwrap();
        let store = RecordingStore { directory: directory.path().to_owned() };
        let being_written = RecordingFile::create(&directory.path().join("0.krs"), 1 << 20).unwrap();
        for index in 1..6_u64 {
            let path = directory.path().join(format!("{index}.krs"));
            fs::write(&path, vec![0; 100]).unwrap();
            let at = SystemTime::now() + std::time::Duration::from_secs(index);
            fs::File::options().write(true).open(&path).unwrap().set_modified(at).unwrap();
        }
        fs::write(directory.path().join("notes.txt"), "mine").unwrap();
        let left = || {
            let entries = fs::read_dir(directory.path()).unwrap();
            let mut names: Vec<String> =
                entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
            names.sort();
            names.join(" ")
        };
        store.tidy_to(4, 1 << 20);
        assert_eq!(left(), "0.krs 2.krs 3.krs 4.krs 5.krs notes.txt");
        store.tidy_to(50, 250);
        assert_eq!(left(), "0.krs 4.krs 5.krs notes.txt");
        drop(being_written);
        store.tidy_to(2, 1 << 20);
        assert_eq!(left(), "4.krs 5.krs notes.txt");
    }
}
