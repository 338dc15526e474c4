//! Gets past the refusals of Windows, for the real disk and for that of the simulator.
//!
//! Windows cannot rename a directory that has an open file, and refuses other changes while a virus scanner reads a file.
//! The same holds for the folders that it shares with a container. A disk that refuses nothing does no extra work.

use std::io;
use std::path::Path;
use std::time::Duration;

use kr_os::refusals::all_pauses;

use crate::mutants::{self, Mutant};

/// Disk that may refuse an operation on files that are in use.
pub(crate) trait Refusing {
    /// Returns true if an operation on a path may succeed later.
    fn may_pass(&self, error: &io::Error, path: &Path) -> bool;

    /// Closes this file, or the files below this directory. Their handles reopen them at the next use.
    fn close_below(&self, path: &Path);

    /// Returns the pauses between the attempts of an operation.
    fn pauses(&self) -> impl Iterator<Item = Duration> {
        all_pauses()
    }

    /// Records that an operation was still refused after all its pauses.
    fn note_failure(&self) {}

    /// Waits for other programs to close their files.
    fn pause(&self, duration: Duration);

    /// Repeats an operation on a path for some seconds while it is refused. Before that, it closes the files that the
    /// operation renames, replaces or deletes, which a response to a stalled consumer may keep open for ever.
    fn insist<T>(
        &self,
        path: &Path,
        displaced: &[&Path],
        mut operation: impl FnMut() -> io::Result<T>,
    ) -> io::Result<T> {
        let mut pauses = None;
        loop {
            let refusal = match operation() {
                Err(error) if self.may_pass(&error, path) => error,
                result => return result,
            };
            let pause = pauses.get_or_insert_with(|| self.pauses()).next();
            let Some(pause) = pause.filter(|_| !mutants::planted(Mutant::RefusalNotRepeated)) else {
                self.note_failure();
                return Err(refusal);
            };

            self.pause(pause);
            if !mutants::planted(Mutant::RenamedFilesStayOpen) {
                displaced.iter().for_each(|path| self.close_below(path));
            }
        }
    }
}
