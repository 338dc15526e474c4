//! Pending chores, by age and by path, and the directories in which one has failed.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use crate::disk::Chore;
use crate::error::LogError;

/// Maximum number of pending chores. It allows for the deletion of 100,000 partitions at once.
const CHORES_MAX: usize = 100_000;
/// Maximum size of their contents. It allows for a snapshot of 1,000,000 partitions.
const BYTES_MAX: usize = 256 << 20;

/// Chore that is pending or running.
#[derive(Debug)]
pub(super) struct Entry {
    number: u64,
    pub chore: Chore,
    /// Locked while the chore runs.
    pub is_done: Mutex<bool>,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    entries: BTreeMap<u64, Arc<Entry>>,
    /// Number of each entry under each of its paths.
    by_path: BTreeSet<(PathBuf, u64)>,
    next_number: u64,
    /// Entries with a lower number keep their place, even if a newer version of their file follows.
    pinned_below: u64,
    bytes: usize,
    /// Directories in which a chore has failed, each with the reason. Later chores there may depend on it.
    failed_dirs: Vec<(PathBuf, String)>,
    unreported: Vec<LogError>,
}

impl Queue {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn is_overfull(&self) -> bool {
        self.entries.len() > CHORES_MAX || self.bytes > BYTES_MAX
    }

    /// Adds a chore, and drops the version of its file that is still waiting.
    pub(super) fn push(&mut self, chore: Chore) {
        if matches!(chore, Chore::RenameDir { .. }) {
            self.pin();
        }
        if let Some(earlier) = self.last_for(chore.path())
            && earlier.number >= self.pinned_below
            && chore.supersedes(&earlier.chore)
        {
            self.cancel(&earlier);
        }

        let number = self.next_number;
        self.next_number += 1;
        self.bytes += chore.bytes();
        self.by_path.extend(chore.paths().map(|path| (path.to_owned(), number)));
        self.entries.insert(number, Arc::new(Entry { number, chore, is_done: Mutex::new(false) }));
    }

    /// Keeps all pending chores in their place. Returns the number of the next one.
    pub(super) fn pin(&mut self) -> u64 {
        self.pinned_below = self.next_number;
        self.next_number
    }

    /// Returns true if no chore with a lower number is pending, and no error is unreported.
    pub(super) fn is_done_below(&self, number: u64) -> bool {
        self.entries.range(..number).next().is_none() && self.unreported.is_empty()
    }

    pub(super) fn oldest(&self, count: usize) -> Vec<Arc<Entry>> {
        self.entries.values().take(count).cloned().collect()
    }

    /// Returns the latest chore that concerns a path.
    pub(super) fn last_for(&self, path: &Path) -> Option<Arc<Entry>> {
        self.concerning(path).last().map(|number| Arc::clone(&self.entries[number]))
    }

    /// Returns the first of the pending renames that lead to a path, if nothing else is to happen to that file.
    pub(super) fn first_rename_to(&self, path: &Path) -> Option<Arc<Entry>> {
        let mut first: Option<&Arc<Entry>> = None;
        loop {
            let name = first.map_or(path, |entry| entry.chore.path());
            let before = first.map_or(u64::MAX, |entry| entry.number);
            let Some(number) = self.concerning(name).range(..before).next_back().copied() else {
                return first.cloned();
            };

            let entry = &self.entries[&number];
            if !matches!(&entry.chore, Chore::Rename { to, .. } if to == name) {
                return None;
            }
            first = Some(entry);
        }
    }

    pub(super) fn contains(&self, entry: &Entry) -> bool {
        self.entries.contains_key(&entry.number)
    }

    /// Returns the chores that concern a path and those that must precede them, oldest first.
    pub(super) fn needed_for(&self, path: &Path) -> Vec<Arc<Entry>> {
        let concerning = self.concerning(path);
        let Some(last) = concerning.last() else { return Vec::new() };

        let directories = concerning.iter().map(|number| self.entries[number].chore.directory());
        let widest = directories.chain([path]).min_by_key(|directory| directory.as_os_str().len());
        let in_directory = self.concerning(widest.unwrap_or(path));
        in_directory.range(..=last).map(|number| Arc::clone(&self.entries[number])).collect()
    }

    /// Returns the numbers of the chores that change a path, something below it, or a directory above it.
    fn concerning(&self, path: &Path) -> BTreeSet<u64> {
        if self.entries.is_empty() {
            return BTreeSet::new();
        }
        let from = |path: &Path| self.by_path.range((path.to_owned(), 0)..);
        let below = from(path).take_while(|(other, _)| other.starts_with(path));
        let above =
            path.ancestors().skip(1).flat_map(|dir| from(dir).take_while(move |(other, _)| other == dir));
        below.chain(above).map(|(_, number)| *number).collect()
    }

    /// Removes a chore that has run.
    pub(super) fn complete(&mut self, entry: &Entry, result: io::Result<()>) {
        self.remove(entry);
        if let Err(source) = result {
            let chore = &entry.chore;
            self.failed_dirs.push((chore.directory().to_owned(), source.to_string()));
            self.unreported.push(LogError::Io {
                action: chore.action(),
                path: chore.path().to_owned(),
                source,
            });
        }
    }

    /// Fails if a chore has failed in a directory that contains a path.
    pub(super) fn check(&self, path: &Path) -> io::Result<()> {
        match self.failed_dirs.iter().find(|(dir, _)| path.starts_with(dir)) {
            Some((_, reason)) => Err(io::Error::other(reason.clone())),
            None => Ok(()),
        }
    }

    pub(super) fn take_failures(&mut self) -> Vec<LogError> {
        std::mem::take(&mut self.unreported)
    }

    /// Drops the chores that have not begun. The latest goes first, so that none runs without its predecessors.
    pub(super) fn discard(&mut self) {
        for entry in self.oldest(usize::MAX).iter().rev() {
            self.cancel(entry);
        }
    }

    /// Drops a chore unless it is running.
    fn cancel(&mut self, entry: &Entry) {
        if let Ok(mut is_done) = entry.is_done.try_lock() {
            *is_done = true;
            self.remove(entry);
        }
    }

    fn remove(&mut self, entry: &Entry) {
        if self.entries.remove(&entry.number).is_none() {
            return;
        }
        self.bytes -= entry.chore.bytes();
        for path in entry.chore.paths() {
            self.by_path.remove(&(path.to_owned(), entry.number));
        }
    }
}
