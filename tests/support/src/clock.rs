//! Virtual time for tests with real sockets, so that a short timeout expires only if a server does not respond.
//!
//! Tokio's own paused clock jumps to the next timer while a response is still on its way. This one advances by a tick
//! only after the runtime and the fake clusters of its thread have each had a turn. So time that is spent computing, or
//! waiting for a core, does not count. On an idle machine, it runs a few times as fast as real time.

use std::cell::RefCell;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::runtime::{Builder, Handle, Id, Runtime};
use tokio::sync::mpsc;

const TICK: Duration = Duration::from_millis(10);
/// Real time before each tick, in which other threads and processes can run.
const PAUSE: Duration = Duration::from_millis(2);
/// Longest tick of a clock that skips waits. A timer can expire this much too late.
const TICK_MAX: Duration = Duration::from_millis(320);

thread_local! {
    /// Runtimes of the fake clusters that this thread has started.
    static SERVERS: Arc<Mutex<Vec<Handle>>> = Arc::default();
    /// Runtime of this thread that already has virtual time.
    static STARTED: RefCell<Option<Id>> = const { RefCell::new(None) };
    /// Activity of the servers, if the clocks of this thread skip waits.
    static ACTIVITY: RefCell<Option<Activity>> = const { RefCell::new(None) };
}

/// Signal from servers to a clock that skips waits.
#[derive(Clone, Default)]
pub struct Activity(Arc<AtomicBool>);

impl Activity {
    /// Reports a request.
    pub fn note(&self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

/// Makes the later clocks of this thread speed up while no request is reported, so that a timeout costs little real time.
pub fn skip_waits() -> Activity {
    ACTIVITY.with_borrow_mut(|activity| activity.get_or_insert_default().clone())
}

/// Advances the time by ticks that double until the next request.
async fn advance_with_growing_ticks(servers: Vec<Handle>, activity: Activity) {
    // A client needs several turns to read a response, open a connection and send the next request.
    const CLIENT_TURNS: usize = 4;

    let mut tick = TICK;
    loop {
        for _ in 0..CLIENT_TURNS {
            tokio::task::yield_now().await;
        }
        servers.iter().for_each(wait_for_turn);

        if activity.0.swap(false, Ordering::SeqCst) {
            tick = TICK;
            tokio::time::advance(Duration::from_millis(1)).await;
            continue;
        }
        if tick == TICK_MAX {
            std::thread::sleep(PAUSE);
        }
        tokio::time::advance(tick).await;
        tick = TICK_MAX.min(tick * 2);
    }
}

/// Returns a runtime with virtual time.
pub fn runtime() -> io::Result<Runtime> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async { start() });
    Ok(runtime)
}

/// Switches the current runtime to virtual time, unless it already has it.
pub fn start() {
    let id = Handle::current().id();
    if STARTED.replace(Some(id)) == Some(id) {
        return;
    }
    tokio::time::pause();
    let servers = SERVERS.with(Arc::clone);
    if let Some(activity) = ACTIVITY.with_borrow(Clone::clone) {
        tokio::spawn(advance_with_growing_ticks(servers.lock().unwrap().clone(), activity));
        return;
    }

    let (request_tick, mut requests) = mpsc::channel(1);
    let (send_tick, mut ticks) = mpsc::channel(1);
    // Tokio does not advance a paused clock while a blocking task runs. This one ends with the runtime.
    tokio::task::spawn_blocking(move || {
        while requests.blocking_recv().is_some() {
            std::thread::sleep(PAUSE);
            let servers = servers.lock().unwrap().clone();
            servers.iter().for_each(wait_for_turn);
            let _ = send_tick.blocking_send(());
        }
    });
    tokio::spawn(async move {
        while request_tick.send(()).await.is_ok() && ticks.recv().await.is_some() {
            tokio::task::yield_now().await;
            tokio::time::advance(TICK).await;
        }
    });
}

/// Waits until a server has polled its sockets and handled their input, or has stopped.
fn wait_for_turn(server: &Handle) {
    let (done, ended) = std::sync::mpsc::channel::<()>();
    server.spawn(async move {
        tokio::task::yield_now().await;
        tokio::task::yield_now().await;
        drop(done);
    });
    let _ = ended.recv();
}

/// Makes the clocks of this thread wait for a server.
pub fn add_server(server: &Handle) {
    SERVERS.with(|servers| servers.lock().unwrap().push(server.clone()));
}

/// Forgets a server, whose handle would keep files open.
pub fn remove_server(server: Id) {
    SERVERS.with(|servers| servers.lock().unwrap().retain(|other| other.id() != server));
}
