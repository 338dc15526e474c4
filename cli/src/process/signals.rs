//! Ends commands that are interrupted by Ctrl-C or SIGTERM, and on request by SIGHUP.
//!
//! All commands have two guarantees. A second signal ends the process immediately. The first signal also does if the
//! command does not react to it, because it waits for input at the terminal or for the reader of a pipe.
//!
//! `kr dev up`, `kr dev run` and `kr tui` handle each signal themselves, with the receivers of [`kr_os::signal`].

use std::future::pending;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use kr_os::signal::{EndListener, EndRequest};
use tokio::sync::watch;
use tokio::time::timeout;

/// Time in which a command must react to the first signal.
const REACTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Time that an interrupted command has to finish after it has reacted. A command that still runs is stuck, for example
/// on a pipe that no one reads.
const FINISH_TIMEOUT: Duration = Duration::from_secs(10);

/// Signals that arrive within this time count as one request, because `timeout` and some shells send them twice.
const DUPLICATE_WINDOW: Duration = Duration::from_millis(200);

/// Time that an interrupted command has for its cleanup, such as leaving its group or ending its transaction.
pub(crate) const LEAVING: Duration = Duration::from_secs(3);

/// State of signals that ask this process to end.
struct Ending {
    is_wanted: watch::Sender<bool>,
    has_reacted: AtomicBool,
    /// True if other code handles the signals.
    is_left_alone: AtomicBool,
}

static ENDING: LazyLock<Ending> = LazyLock::new(|| Ending {
    is_wanted: watch::Sender::new(false),
    has_reacted: AtomicBool::new(false),
    is_left_alone: AtomicBool::new(false),
});

/// Installs the signal handlers on first access. `None` if that failed. Then signals end the process as usual.
static LISTENER: LazyLock<Option<EndListener>> = LazyLock::new(|| {
    let mut first = None;
    EndListener::start(move |request| handle(request, &mut first)).ok()
});

/// Makes SIGHUP an interrupt, for a command that must account for its input. Under `nohup`, it stays ignored.
pub(crate) fn interrupt_on_hang_up() {
    if let Some(listener) = LISTENER.as_ref() {
        // After a failure, the signal ends the process as usual.
        let _ = listener.include_hang_up();
    }
}

/// Handles one signal. `first` is the time of the first one.
fn handle(request: EndRequest, first: &mut Option<Instant>) {
    if ENDING.is_left_alone.load(Ordering::Relaxed) {
        return;
    }

    match first {
        None => {
            *first = Some(Instant::now());
            ENDING.is_wanted.send_replace(true);
            thread::spawn(move || {
                thread::sleep(REACTION_TIMEOUT);
                if ENDING.has_reacted.load(Ordering::Relaxed) {
                    thread::sleep(FINISH_TIMEOUT);
                }
                request.end_process();
            });
        }
        Some(first) if first.elapsed() >= DUPLICATE_WINDOW => request.end_process(),
        Some(_) => {}
    }
}

/// Waits for Ctrl-C or SIGTERM, so that a command can leave its group, end its transaction and report its progress.
pub(crate) async fn interrupted() {
    if LISTENER.is_none() {
        return pending().await;
    }
    let mut is_wanted = ENDING.is_wanted.subscribe();
    // The sender is never dropped.
    let _ = is_wanted.wait_for(|is_wanted| *is_wanted).await;
    ENDING.has_reacted.store(true, Ordering::Relaxed);
}

/// Runs the cleanup of an interrupted command. Returns `None` if it takes longer than [`LEAVING`].
pub(crate) async fn leave<T>(doing: impl Future<Output = T>) -> Option<T> {
    timeout(LEAVING, doing).await.ok()
}

/// Stops handling signals. `kr tui` uses this because it runs commands in its own process and handles signals itself.
pub(crate) fn stop_handling() {
    ENDING.is_left_alone.store(true, Ordering::Relaxed);
}
