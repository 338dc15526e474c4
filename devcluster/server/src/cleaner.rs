//! Threads that compact logs in the background.
//!
//! They stop when their node stops, so that a restarted node finds its files unchanged.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use kr_log::{Cleaning, CleaningStep, LogError, pause_after};
use kr_node::CleaningToken;
use tokio::sync::mpsc;

use crate::control::{Control, Wanted};
use crate::handle::NodeMessage;
use crate::panics;

/// Interval at which a waiting thread checks if its node is still running, paused or stopped.
const POLL: Duration = Duration::from_millis(20);

/// The cleaner threads of one node.
pub(crate) struct CleanerThreads<S> {
    control: Arc<Control>,
    sender: mpsc::UnboundedSender<NodeMessage<S>>,
    stop: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl<S: Send + 'static> CleanerThreads<S> {
    pub(crate) fn new(control: Arc<Control>, sender: mpsc::UnboundedSender<NodeMessage<S>>) -> Self {
        Self { control, sender, stop: Arc::default(), threads: Vec::new() }
    }

    /// Starts a thread that cleans until it needs the node, and then sends the result to the node.
    pub(crate) fn start(&mut self, token: CleaningToken, cleaning: Box<Cleaning>, max_bytes_per_second: f64) {
        self.threads.retain(|thread| !thread.is_finished());

        let dir = cleaning.dir().to_owned();
        let control = self.control.clone();
        let stop = self.stop.clone();
        let sender = self.sender.clone();
        let started = thread::Builder::new().name("kr-cleaner".to_owned()).spawn(move || {
            // No request waits for this thread.
            kr_os::process::lower_thread_priority();
            // Blocks while the node is paused, and returns false when the thread must stop.
            let wait_until_runnable = || {
                while control.wanted() == Wanted::Paused && !stop.load(Ordering::Relaxed) {
                    thread::sleep(POLL);
                }
                control.wanted() != Wanted::Killed && !stop.load(Ordering::Relaxed)
            };

            let path = cleaning.dir().to_owned();
            let ended =
                catch_unwind(AssertUnwindSafe(|| run(cleaning, max_bytes_per_second, wait_until_runnable)));
            // Reported as a corrupt log, so that the node does not clean it again.
            let ended = ended.unwrap_or_else(|panic| {
                let reason = format!("the cleaner panicked: {}", panics::describe(&*panic));
                Some(Err(LogError::Corrupt { path, reason }))
            });
            if let Some(result) = ended {
                // Sending fails only if the node has stopped, and then nobody needs the result.
                drop(sender.send(NodeMessage::Cleaned(token, result)));
            }
        });

        match started {
            Ok(thread) => self.threads.push(thread),
            Err(source) => {
                let error = LogError::Io { action: "start a thread to clean", path: dir, source };
                drop(self.sender.send(NodeMessage::Cleaned(token, Err(error))));
            }
        }
    }
}

impl<S> Drop for CleanerThreads<S> {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            // A thread that panicked has ended as well.
            drop(thread.join());
        }
    }
}

impl<S> fmt::Debug for CleanerThreads<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CleanerThreads({})", self.threads.len())
    }
}

/// State of a cleaning that needs its log, or the error that ended it.
pub(crate) type CleaningResult = Result<(Box<Cleaning>, CleaningStep), LogError>;

/// Cleans until a step needs the log. Returns `None` if the node stops first.
fn run(
    mut cleaning: Box<Cleaning>,
    max_bytes_per_second: f64,
    may_go_on: impl Fn() -> bool,
) -> Option<CleaningResult> {
    while may_go_on() {
        match cleaning.step() {
            Ok(CleaningStep::Working { bytes }) => {
                let mut pause = pause_after(bytes, max_bytes_per_second);
                while !pause.is_zero() && may_go_on() {
                    let nap = pause.min(POLL);
                    thread::sleep(nap);
                    pause -= nap;
                }
            }
            Ok(step) => return Some(Ok((cleaning, step))),
            Err(error) => {
                cleaning.discard();
                return Some(Err(error));
            }
        }
    }
    None
}
