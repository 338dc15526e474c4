//! Rules of Windows for the in-memory disk, as on its strictest file systems.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use super::chance::Chance;

/// A virus scanner is in the way of one in this many renames and deletions.
const SCANNED: usize = 8;
/// A stalled consumer reads one in this many segments.
const STALLED: usize = 4;

/// Open files of a disk, and its virus scanner.
#[derive(Clone, Debug)]
pub(super) struct WindowsRules {
    /// Paths that the handles own.
    open: Vec<Weak<PathBuf>>,
    /// Segments that responses to stalled consumers keep open. The simulator itself sends each response at once.
    being_sent: Vec<Arc<PathBuf>>,
    chance: Chance,
}

impl WindowsRules {
    pub(super) fn new(seed: u64) -> Self {
        Self { open: Vec::new(), being_sent: Vec::new(), chance: Chance(seed) }
    }

    /// Notes that a file is open, until the path is dropped.
    pub(super) fn add_handle(&mut self, path: &Arc<PathBuf>) {
        self.open.retain(|open| open.strong_count() > 0);
        self.open.push(Arc::downgrade(path));
        if path.extension().is_some_and(|extension| extension == "log") && self.chance.below(STALLED) == 0 {
            self.being_sent.push(Arc::clone(path));
        }
    }

    pub(super) fn close_below(&mut self, path: &Path) {
        self.being_sent.retain(|segment| !segment.starts_with(path));
        self.open.retain(|open| open.upgrade().is_some_and(|open| !open.starts_with(path)));
    }

    /// Refuses to move or delete a directory with an open file, and to replace an open file.
    pub(super) fn check(&mut self, moved: &Path, replaced: Option<&Path>) -> io::Result<()> {
        let is_in_the_way =
            |open: &Path| (open != moved && open.starts_with(moved)) || Some(open) == replaced;
        let is_open = self.open.iter().filter_map(Weak::upgrade).any(|open| is_in_the_way(&open));
        if is_open || self.chance.below(SCANNED) == 0 {
            return Err(io::Error::new(io::ErrorKind::ResourceBusy, "Windows refuses this"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Disk;
    use crate::mutants::{Mutant, plant};
    use crate::testing::MemDisk;

    #[test]
    fn deletion_of_a_partition_needs_both_repairs() {
        let deletes = |seed, is_read: bool| {
            let disk = MemDisk::with_windows_rules(seed);
            disk.create_dir(Path::new("/t-0")).unwrap();
            let _response = is_read.then(|| disk.open(Path::new("/t-0/0.log"), true).unwrap());
            disk.rename(Path::new("/t-0"), Path::new("/t-0.delete")).is_ok()
        };
        let always_deletes = |mutant| {
            plant(mutant);
            [false, true].map(|is_read| (0..100).all(|seed| deletes(seed, is_read)))
        };
        assert_eq!(always_deletes(Some(Mutant::RefusalNotRepeated)), [false, false]);
        assert_eq!(always_deletes(Some(Mutant::RenamedFilesStayOpen)), [true, false]);
        assert_eq!(always_deletes(None), [true, true]);
    }
}
