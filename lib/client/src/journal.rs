//! Journal of changes: one JSON line when a change starts, and one when it ends.
//!
//! The first line is written before the first request is sent, so that changes with an unknown outcome are visible as
//! well. Each line is appended with a single write and never changed. Invalid lines are skipped. The journal must not
//! contain secrets; callers pass only data that may be shown.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::undo::UndoData;
use kr_os::lock::{LockedFile, UpdateLock, is_locked};
use kr_os::private_file::{ExistingFile, open_private};

/// Size of the end of the journal in which a new id must not occur. Only ids of the same second can be equal.
const RECENT_BYTES: u64 = 512 * 1024;

/// Size of the end of the journal that is searched first for a recent change.
const FIRST_READ_BYTES: u64 = 128 * 1024;

/// Maximum number of changes between two with the same id, which must have begun in the same second.
const EQUAL_IDS_DISTANCE_MAX: usize = 100;

/// Outcome of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The whole change succeeded.
    Done,
    /// Everything was already as wanted, such as a topic that exists with `--if-not-exists`.
    Unchanged,
    /// Some of it failed.
    Partly,
    /// Nothing was changed.
    Failed,
    /// There was no response, so the change may have succeeded.
    Unknown,
}

/// Start of a change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChangeStart {
    /// Time in UTC, formatted according to RFC 3339.
    pub at: String,
    /// User name in the operating system.
    pub user: Option<String>,
    /// Name of the context, if one was used.
    pub context: Option<String>,
    /// Bootstrap servers.
    pub bootstrap: Vec<String>,
    /// Changed servers that are not those of the context, each with the source of its address.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub servers: Vec<String>,
    /// Id of the cluster.
    pub cluster_id: Option<String>,
    /// Verb and object: `delete 2 topics`.
    pub action: String,
    /// Names of the operations ([`crate::safety::Operation`]).
    pub operations: Vec<String>,
    /// Names of the changed objects.
    pub targets: Vec<String>,
    /// Ids of the topics that the change concerns, by name. Earlier releases and clusters before Kafka 2.8 have none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub topic_ids: BTreeMap<String, String>,
}

/// End of a change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ChangeEnd {
    /// Time in UTC, formatted according to RFC 3339.
    pub at: String,
    /// Outcome.
    pub outcome: Outcome,
    /// Error messages, one per failed target.
    pub failures: Vec<String>,
    /// Data for an undo, if the change can be undone.
    pub undo: Option<UndoData>,
}

/// Change in the journal.
#[derive(Clone, Debug, PartialEq)]
pub struct JournalEntry {
    /// Id of the change.
    pub id: String,
    /// Start of the change.
    pub begun: ChangeStart,
    /// End of the change; `None` if the program ended first, so that the outcome is unknown.
    pub ended: Option<ChangeEnd>,
    /// Id of the change that has undone this one.
    pub undone_by: Option<String>,
}

impl JournalEntry {
    /// Returns true if the change can be undone and has not been undone yet.
    pub fn is_undoable(&self) -> bool {
        self.undone_by.is_none() && self.ended.as_ref().is_some_and(|ended| ended.undo.is_some())
    }
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
enum JournalLine {
    Begun {
        id: String,
        #[serde(flatten)]
        begun: ChangeStart,
    },
    Ended {
        id: String,
        #[serde(flatten)]
        ended: ChangeEnd,
    },
    Undone {
        id: String,
        by: String,
    },
}

/// Shows other commands that a change is in progress, until it is dropped or the process ends.
#[derive(Debug)]
pub struct RunningChange {
    path: PathBuf,
    _lock: LockedFile,
}

impl Drop for RunningChange {
    fn drop(&mut self) {
        // A file that remains has no lock, and so no meaning.
        let _ = fs::remove_file(&self.path);
    }
}

/// Journal in a file.
#[derive(Clone, Debug)]
pub struct Journal {
    file: PathBuf,
}

impl Journal {
    /// Opens the journal in this file, which need not exist.
    pub fn at(file: impl Into<PathBuf>) -> Self {
        Self { file: file.into() }
    }

    /// Returns the path of the file.
    pub fn file(&self) -> &Path {
        &self.file
    }

    /// Creates the file unless it exists, and fails if it cannot be written.
    pub fn prepare(&self) -> io::Result<()> {
        self.open_to_append().map(drop)
    }

    /// Writes the start of a change and returns its id: time and a random number, such as `20261121-054916-3f9a`.
    pub fn begin(&self, begun: ChangeStart) -> io::Result<String> {
        let digits: String = begun.at.chars().filter(char::is_ascii_digit).take(14).collect();
        let (date, time) = digits.split_at_checked(8).unwrap_or((&digits, ""));

        let _lock = UpdateLock::for_file(&self.file)?;
        // Without a readable journal, any id will do.
        let recent = self.recent_text().unwrap_or_default();
        let id = std::iter::repeat_with(|| format!("{date}-{time}-{:04x}", rand::random::<u16>()))
            .find(|id| !recent.contains(id))
            .expect("the text is too short to contain all ids");
        self.append(&JournalLine::Begun { id: id.clone(), begun })?;
        Ok(id)
    }

    /// Writes the end of a change. It replaces an earlier one, so a long change can first write a provisional end.
    pub fn end(&self, id: &str, ended: ChangeEnd) -> io::Result<()> {
        self.append(&JournalLine::Ended { id: id.to_owned(), ended })
    }

    /// Writes that one change has undone another.
    pub fn undone(&self, id: &str, by: &str) -> io::Result<()> {
        self.append(&JournalLine::Undone { id: id.to_owned(), by: by.to_owned() })
    }

    /// Announces that this process is making a change. Returns `None` if the file system does not allow that.
    pub fn announce(&self, id: &str) -> Option<RunningChange> {
        let path = self.lock_file(id);
        let file = open_private(&path, ExistingFile::Keep).ok()?;
        Some(RunningChange { path, _lock: LockedFile::try_lock(file).ok()?? })
    }

    /// Returns true if a process has announced this change, and is still making it.
    pub fn is_running(&self, id: &str) -> bool {
        is_locked(&self.lock_file(id)).unwrap_or(false)
    }

    fn lock_file(&self, id: &str) -> PathBuf {
        self.file.with_file_name(format!("{id}.lock"))
    }

    /// Returns all changes, oldest first. Empty if the file does not exist.
    pub fn entries(&self) -> io::Result<Vec<JournalEntry>> {
        self.entries_from(0)
    }

    /// Returns the newest changes, oldest first. Reads further back until `are_enough` accepts them, or they are all.
    pub fn recent_entries(
        &self,
        are_enough: &dyn Fn(&[JournalEntry]) -> bool,
    ) -> io::Result<Vec<JournalEntry>> {
        let length = fs::metadata(&self.file).map_or(0, |file| file.len());
        let mut bytes = FIRST_READ_BYTES;
        while bytes < length / 2 {
            let mut entries = self.entries_from(length - bytes)?;
            // An earlier change with the same id would change the number of this one.
            entries.drain(..entries.len().min(EQUAL_IDS_DISTANCE_MAX));
            if are_enough(&entries) {
                return Ok(entries);
            }
            bytes *= 4;
        }
        self.entries()
    }

    /// Returns the changes that begin after this position in the file.
    fn entries_from(&self, start: u64) -> io::Result<Vec<JournalEntry>> {
        let mut file = match File::open(&self.file) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        if start > 0 {
            file.seek(SeekFrom::Start(start))?;
        }

        let mut indexes: BTreeMap<String, usize> = BTreeMap::new();
        let mut entries: Vec<JournalEntry> = Vec::new();
        for line in BufReader::new(file).split(b'\n') {
            match serde_json::from_slice(&line?) {
                Ok(JournalLine::Begun { id, begun }) => {
                    let is_repeated = indexes.insert(id.clone(), entries.len()).is_some();
                    entries.push(JournalEntry { id: id.clone(), begun, ended: None, undone_by: None });
                    if is_repeated {
                        number_equal_ids(&id, &mut entries, &mut indexes);
                    }
                }
                Ok(JournalLine::Ended { id, ended }) => {
                    if let Some(index) = indexes.get(&id) {
                        // A change that has completed after its undo is in effect again.
                        entries[*index].undone_by.take_if(|_| ended.outcome == Outcome::Done);
                        entries[*index].ended = Some(ended);
                    }
                }
                Ok(JournalLine::Undone { id, by }) => {
                    if let Some(index) = indexes.get(&id) {
                        entries[*index].undone_by = Some(by);
                    }
                }
                // The line is cut or incomplete after a crash, or has an event that this version does not use.
                Err(_) => {}
            }
        }
        Ok(entries)
    }

    fn recent_text(&self) -> io::Result<String> {
        let length = fs::metadata(&self.file)?.len();
        let mut bytes = Vec::new();
        // A pipe or a device has no length, and opening it could block.
        if length > 0 {
            let mut file = File::open(&self.file)?;
            file.seek(SeekFrom::Start(length.saturating_sub(RECENT_BYTES)))?;
            file.read_to_end(&mut bytes)?;
        }
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    fn open_to_append(&self) -> io::Result<File> {
        if let Some(dir) = self.file.parent() {
            fs::create_dir_all(dir)?;
        }
        open_private(&self.file, ExistingFile::Append)
    }

    fn append(&self, line: &JournalLine) -> io::Result<()> {
        let mut bytes = serde_json::to_vec(line).map_err(io::Error::other)?;
        // The first line break ends a line that may be incomplete after a crash. Empty lines are skipped.
        bytes.insert(0, b'\n');
        bytes.push(b'\n');
        self.open_to_append()?.write_all(&bytes)
    }
}

/// Renames the entries with this id to `ID.1`, `ID.2` and so on. Releases before 0.7.0 could assign an id twice.
fn number_equal_ids(id: &str, entries: &mut [JournalEntry], indexes: &mut BTreeMap<String, usize>) {
    let equal = entries.iter_mut().enumerate().filter(|(_, entry)| entry.id.split('.').next() == Some(id));
    let mut running = 0;
    for (number, (index, entry)) in (1..).zip(equal) {
        entry.id = format!("{id}.{number}");
        indexes.insert(entry.id.clone(), index);
        running += usize::from(entry.ended.is_none());
    }

    // If the changes overlap, the undo data that follows could belong to either.
    if running > 1 {
        indexes.remove(id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn begun(action: &str) -> ChangeStart {
        ChangeStart {
            at: "2026-11-21T05:49:16Z".to_owned(),
            user: Some("ops".to_owned()),
            context: None,
            bootstrap: vec!["127.0.0.1:9092".to_owned()],
            servers: Vec::new(),
            cluster_id: Some("c".to_owned()),
            action: action.to_owned(),
            operations: vec!["topic.create".to_owned()],
            targets: vec!["orders".to_owned()],
            topic_ids: BTreeMap::new(),
        }
    }

    fn ended() -> ChangeEnd {
        let undo = UndoData::DeleteTopics {
            topics: BTreeMap::from([("orders".to_owned(), None)]),
            written: BTreeMap::new(),
            writers: Vec::new(),
            unconfirmed: BTreeMap::new(),
        };
        ChangeEnd {
            at: "2026-11-21T05:49:17Z".to_owned(),
            outcome: Outcome::Done,
            failures: Vec::new(),
            undo: Some(undo),
        }
    }

    #[test]
    fn written_changes_can_be_read_again() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::at(dir.path().join("deep/journal.jsonl"));
        assert_eq!(journal.entries().unwrap(), []);
        let first = journal.begin(begun("create 1 topic")).unwrap();
        let second = journal.begin(begun("create 2 topics")).unwrap();
        journal.end(&first, ended()).unwrap();
        journal.undone(&first, &second).unwrap();
        let entries = journal.entries().unwrap();
        assert!(first.starts_with("20261121-054916-"), "{first}");
        assert_eq!(entries[0].ended, Some(ended()));
        assert_eq!(entries[0].undone_by.as_deref(), Some(second.as_str()));
        assert_eq!((&entries[1].begun, &entries[1].ended), (&begun("create 2 topics"), &None));
    }

    #[test]
    fn change_runs_while_it_is_announced() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::at(dir.path().join("journal.jsonl"));

        let running = journal.announce("one");
        assert!(journal.is_running("one") && !journal.is_running("other"));
        drop(running);
        assert!(!journal.is_running("one"));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 0);
    }

    #[test]
    fn change_that_completes_after_its_undo_can_be_undone_again() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::at(dir.path().join("journal.jsonl"));
        for outcome in [Outcome::Done, Outcome::Partly] {
            let id = journal.begin(begun("one")).unwrap();
            journal.undone(&id, "other").unwrap();
            journal.end(&id, ChangeEnd { outcome, ..ended() }).unwrap();
        }

        let undoable: Vec<bool> = journal.entries().unwrap().iter().map(JournalEntry::is_undoable).collect();
        assert_eq!(undoable, [true, false]);
    }

    #[test]
    fn an_incomplete_line_does_not_affect_others() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::at(dir.path().join("journal.jsonl"));
        journal.begin(begun("one")).unwrap();
        let whole = std::fs::read(journal.file()).unwrap();
        std::fs::write(journal.file(), [&whole[..], &whole[..whole.len() / 2]].concat()).unwrap();
        journal.begin(begun("three")).unwrap();
        let actions: Vec<String> =
            journal.entries().unwrap().into_iter().map(|entry| entry.begun.action).collect();
        assert_eq!(actions, ["one", "three"]);
    }

    #[test]
    fn concurrent_changes_of_one_second_get_different_ids() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::at(dir.path().join("journal.jsonl"));
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| (0..200).for_each(|_| drop(journal.begin(begun("one")).unwrap())));
            }
        });

        let ids: std::collections::BTreeSet<_> =
            journal.entries().unwrap().into_iter().map(|entry| entry.id).collect();
        assert_eq!(ids.len(), 800);
    }
}
