//! Threads that flush files to disk in the background.
//!
//! Waiting flushes of the same file are combined into one sync (group commit), because a sync covers everything written
//! before it begins. Urgent flushes, which the quorum waits for, go first, and one thread is always available to them:
//! after a failover, there can be hundreds of small files to flush that are not urgent. Idle threads end, so a cluster
//! without traffic has none.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use kr_log::DiskFile;

/// Maximum number of threads, and thus of concurrent syncs. More would not make a single disk faster.
const THREADS: usize = 4;
/// Maximum number of threads that handle flushes that are not urgent.
const BACKGROUND_THREADS: usize = THREADS - 1;
/// Time without work after which a thread ends.
const IDLE: Duration = Duration::from_secs(10);

/// Pool of flush threads, shared by the nodes of a process. Cheap to clone.
#[derive(Clone, Default)]
pub struct FlushPool {
    shared: Arc<Shared>,
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    work: Condvar,
}

#[derive(Default)]
struct Queue {
    /// Files with an urgent flush, oldest first. Each file occurs at most once.
    urgent: VecDeque<Job>,
    /// Files with a flush that is not urgent, oldest first. Each file occurs at most once.
    patient: VecDeque<Job>,
    /// Number of threads that handle flushes that are not urgent.
    patient_running: usize,
    threads: usize,
    idle: usize,
}

impl Queue {
    /// Returns the next job, and true if it is urgent.
    fn next(&mut self) -> Option<(Job, bool)> {
        if let Some(job) = self.urgent.pop_front() {
            return Some((job, true));
        }
        if self.patient_running == BACKGROUND_THREADS {
            return None;
        }
        let job = self.patient.pop_front()?;
        self.patient_running += 1;
        Some((job, false))
    }

    fn waiting(&self) -> usize {
        self.urgent.len() + self.patient.len()
    }
}

struct Job {
    file: Arc<dyn DiskFile>,
    waiters: Vec<Arc<Flush>>,
}

/// Callback for the result of a flush.
type Done = Box<dyn FnOnce(Result<(), String>) + Send>;

/// Flush of several files. It reports its result after the last file.
struct Flush {
    state: Mutex<FlushState>,
}

struct FlushState {
    left: usize,
    result: Result<(), String>,
    done: Option<Done>,
}

impl FlushPool {
    /// Flushes the files and calls `done` with the first error, if any. `done` runs on a thread of the pool, or
    /// immediately if there are no files. Urgent flushes go before all others.
    pub fn flush(
        &self,
        files: Vec<Arc<dyn DiskFile>>,
        urgent: bool,
        done: impl FnOnce(Result<(), String>) + Send + 'static,
    ) {
        if files.is_empty() {
            return done(Ok(()));
        }

        let state = FlushState { left: files.len(), result: Ok(()), done: Some(Box::new(done)) };
        let flush = Arc::new(Flush { state: Mutex::new(state) });
        let mut queue = lock(&self.shared.queue);
        let jobs = if urgent { &mut queue.urgent } else { &mut queue.patient };
        for file in files {
            // A sync of the same file that has not begun yet covers this flush too.
            let is_same_file = |job: &&mut Job| Arc::ptr_eq(&job.file, &file);
            match jobs.iter_mut().find(is_same_file) {
                Some(job) => job.waiters.push(flush.clone()),
                None => jobs.push_back(Job { file, waiters: vec![flush.clone()] }),
            }
        }

        let missing_threads = queue.waiting().saturating_sub(queue.idle);
        for _ in 0..missing_threads.min(THREADS - queue.threads) {
            if !self.start_thread() {
                break;
            }
            queue.threads += 1;
        }
        let threads = queue.threads;
        drop(queue);

        self.shared.work.notify_all();
        if threads == 0 {
            // The system cannot start a thread, so this thread does the work itself.
            self.shared.drain();
        }
    }

    fn start_thread(&self) -> bool {
        let shared = self.shared.clone();
        thread::Builder::new()
            .name("kr-flush".to_owned())
            .stack_size(256 * 1024)
            .spawn(move || shared.run())
            .is_ok()
    }
}

impl Shared {
    fn run(&self) {
        let mut queue = lock(&self.queue);
        loop {
            if let Some((job, urgent)) = queue.next() {
                drop(queue);
                job.run();
                queue = lock(&self.queue);
                queue.patient_running -= usize::from(!urgent);
                continue;
            }
            queue.idle += 1;
            let (back, waited) = self.work.wait_timeout(queue, IDLE).unwrap_or_else(PoisonError::into_inner);
            queue = back;
            queue.idle -= 1;
            if waited.timed_out() && queue.waiting() == 0 {
                queue.threads -= 1;
                return;
            }
        }
    }

    fn drain(&self) {
        while let Some((job, urgent)) = { lock(&self.queue).next() } {
            job.run();
            lock(&self.queue).patient_running -= usize::from(!urgent);
        }
    }
}

impl Job {
    fn run(self) {
        let result = self.file.sync().map_err(|error| error.to_string());
        for waiter in self.waiters {
            waiter.file_done(result.clone());
        }
    }
}

impl Flush {
    fn file_done(&self, result: Result<(), String>) {
        let mut state = lock(&self.state);
        state.left -= 1;
        if state.result.is_ok() {
            state.result = result;
        }
        if state.left > 0 {
            return;
        }
        let result = state.result.clone();
        let done = state.done.take();
        drop(state);
        if let Some(done) = done {
            done(result);
        }
    }
}

/// Locks a mutex, even if another thread panicked while it held the lock. The values are valid after each critical
/// section.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl fmt::Debug for FlushPool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let queue = lock(&self.shared.queue);
        write!(f, "FlushPool({} waiting, {} threads)", queue.waiting(), queue.threads)
    }
}
