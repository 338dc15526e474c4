//! Idle connections to one server of a service, which later requests use again.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kr_client::connection::http::HttpConnection;
use tokio::runtime::{Handle, Id};

/// Maximum number of idle connections.
const MAX_IDLE: usize = 8;

/// Time after which an idle connection is not used again. Firewalls drop old ones without telling either side.
const MAX_IDLE_TIME: Duration = Duration::from_secs(20);

#[derive(Debug)]
struct IdleConnection {
    connection: HttpConnection,
    /// Runtime that drives its socket.
    runtime: Id,
    since: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct IdleConnections(Mutex<Vec<IdleConnection>>);

impl IdleConnections {
    /// Takes the newest connection of the current runtime.
    pub(crate) fn take(&self) -> Option<HttpConnection> {
        let mut idle = self.lock();
        let runtime = Handle::current().id();
        idle.retain(|idle| idle.since.elapsed() < MAX_IDLE_TIME);
        let index = idle.iter().rposition(|idle| idle.runtime == runtime)?;
        Some(idle.remove(index).connection)
    }

    /// Keeps a connection, if necessary in place of the oldest.
    pub(crate) fn keep(&self, connection: HttpConnection) {
        let mut idle = self.lock();
        if idle.len() == MAX_IDLE {
            idle.remove(0);
        }
        idle.push(IdleConnection { connection, runtime: Handle::current().id(), since: Instant::now() });
    }

    fn lock(&self) -> MutexGuard<'_, Vec<IdleConnection>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
