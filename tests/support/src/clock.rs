//! Virtual time for tests with real sockets, so that a short timeout expires only if a server does not respond.
//!
//! Tokio's own paused clock jumps to the next timer while a response is still on its way. This one advances by a tick
//! only after the runtime and the fake clusters of its thread have each had a turn. So time that is spent computing, or
//! waiting for a core, does not count. On an idle machine, it runs a few times as fast as real time.

use std::cell::RefCell;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::runtime::{Builder, Handle, Id, Runtime};
use tokio::sync::mpsc;

const TICK: Duration = Duration::from_millis(10);
/// Real time before each tick, in which other threads and processes can run.
const PAUSE: Duration = Duration::from_millis(2);

thread_local! {
    /// Runtimes of the fake clusters that this thread has started.
    static SERVERS: Arc<Mutex<Vec<Handle>>> = Arc::default();
    /// Runtime of this thread that already has virtual time.
    static STARTED: RefCell<Option<Id>> = const { RefCell::new(None) };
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
pub(crate) fn add_server(server: &Handle) {
    SERVERS.with(|servers| servers.lock().unwrap().push(server.clone()));
}

/// Forgets a server, whose handle would keep files open.
pub(crate) fn remove_server(server: Id) {
    SERVERS.with(|servers| servers.lock().unwrap().retain(|other| other.id() != server));
}
