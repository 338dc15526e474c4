//! Switch with which the supervisor pauses, resumes or kills the thread of a node.
//!
//! A paused thread waits in [`Control::checkpoint`], so the node reads and answers nothing, and its timers stop. Other
//! nodes see the same as with a process that was stopped by SIGSTOP.

use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_log::Housekeeping;

/// Interval at which a thread that waits for a channel checks if its node was killed.
const KILL_POLL: Duration = Duration::from_millis(20);

/// State that the supervisor requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wanted {
    Running,
    Paused,
    Killed,
}

/// Switch shared by a supervisor and the thread of a node.
#[derive(Debug)]
pub(crate) struct Control {
    wanted: Mutex<Wanted>,
    changed: Condvar,
    /// Chores of the node while it runs. Other threads perform them, even during a pause.
    housekeeping: Mutex<Option<Housekeeping>>,
}

impl Control {
    pub(crate) fn new() -> Self {
        Self { wanted: Mutex::new(Wanted::Running), changed: Condvar::new(), housekeeping: Mutex::default() }
    }

    pub(crate) fn set_housekeeping(&self, housekeeping: Option<Housekeeping>) {
        *self.housekeeping.lock().unwrap_or_else(PoisonError::into_inner) = housekeeping;
    }

    /// Performs the pending chores of the node, and waits for those that are running.
    pub(crate) fn finish_chores(&self) {
        if let Some(housekeeping) = &*self.housekeeping.lock().unwrap_or_else(PoisonError::into_inner) {
            housekeeping.finish();
        }
    }

    /// Requests a state. `Killed` is final.
    pub(crate) fn set(&self, wanted: Wanted) {
        let mut current = self.lock();
        if *current != Wanted::Killed {
            *current = wanted;
            self.changed.notify_all();
        }
    }

    pub(crate) fn wanted(&self) -> Wanted {
        *self.lock()
    }

    /// Blocks the thread while the node is paused. Returns if it was paused, and if it must end.
    pub(crate) fn checkpoint(&self) -> Passed {
        let mut current = self.lock();
        let mut passed = Passed::Freely;
        loop {
            match *current {
                Wanted::Running => return passed,
                Wanted::Killed => return Passed::Killed,
                Wanted::Paused => {
                    passed = Passed::AfterPause;
                    current = self.changed.wait(current).unwrap_or_else(PoisonError::into_inner);
                }
            }
        }
    }

    /// Blocks the thread until the channel is closed or the node is killed.
    pub(crate) fn wait_until_closed(&self, channel: &Receiver<()>) {
        while channel.recv_timeout(KILL_POLL) == Err(RecvTimeoutError::Timeout)
            && self.wanted() != Wanted::Killed
        {}
    }

    fn lock(&self) -> MutexGuard<'_, Wanted> {
        // The value is a single enum, so it is valid even after another thread has panicked.
        self.wanted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Result of [`Control::checkpoint`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Passed {
    Freely,
    AfterPause,
    Killed,
}
