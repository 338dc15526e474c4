//! Bounds the request threads that this process blocks at a broker, which has only eight by default.
//!
//! Neither a timeout nor a closed connection frees such a thread. So a request that can block needs a permit, and counts until
//! it is answered. Its connection stays open for that response. A broker processes one request of a connection at a time,
//! so each connection blocks at most one thread.

use std::collections::{BTreeMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};

use crate::Client;
use crate::blocking::Dependency;
use crate::mutex::locked;
use crate::options::{Address, Tunnel};

/// Time between two checks of a caller that waits for a broker to recover.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Address after the address map, and the proxy. Brokers of different clusters can advertise the same address.
type Destination = (Address, Option<String>);

/// Unanswered requests at all brokers. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct UnansweredRequests(Arc<Mutex<BTreeMap<Destination, BrokerLoad>>>);

impl UnansweredRequests {
    /// Returns the requests at one broker.
    pub(crate) fn at(&self, address: &Address, tunnel: &Tunnel) -> BrokerLoad {
        let target = tunnel.target(address);
        let proxy = tunnel.proxy_for(&target).map(|proxy| proxy.to_string());
        locked(&self.0).entry((target, proxy)).or_default().clone()
    }

    /// Waits until another process, which knows nothing of these requests, may repeat them.
    pub async fn wait_until_repeatable(&self) {
        while locked(&self.0).values().any(BrokerLoad::bars_other_processes) {
            sleep(CHECK_INTERVAL).await;
        }
    }
}

impl Client {
    /// Returns the time for which a broker has not answered a request that needs ZooKeeper.
    pub fn zookeeper_wait(&self, address: &Address) -> Option<Duration> {
        let load = self.options().unanswered.at(address, &self.options().tunnel);
        let backlogs = locked(&load.0);
        let backlog = backlogs.get(&Dependency::ZooKeeper)?;
        let oldest = backlog.requests.values().next()?.sent;
        Some(backlog.last_response.map_or(oldest, |last| last.max(oldest)).elapsed())
    }
}

/// Unanswered requests at one broker. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerLoad(Arc<Mutex<BTreeMap<Dependency, Backlog>>>);

impl BrokerLoad {
    /// Waits until a request may be sent on the connection with this reader task.
    pub async fn permit(&self, dependency: Dependency, reader: AbortHandle) -> Permit {
        loop {
            if let Some(permit) = self.try_permit(dependency, &reader) {
                return permit;
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    fn try_permit(&self, dependency: Dependency, reader: &AbortHandle) -> Option<Permit> {
        let mut backlogs = locked(&self.0);
        let backlog = backlogs.entry(dependency).or_default();
        if backlog.is_paused(dependency, backlog.blocked_threads())
            || backlog.is_busy_elsewhere(dependency, reader)
        {
            return None;
        }

        backlog.serial += 1;
        let request =
            OpenRequest { sent: Instant::now(), reader: reader.clone(), state: RequestState::Awaited };
        backlog.requests.insert(backlog.serial, request);
        Some(Permit { load: self.clone(), dependency, serial: backlog.serial })
    }

    /// Records that nothing listens at the address, so that the process with the blocked threads has ended.
    pub fn note_stopped(&self) {
        for backlog in locked(&self.0).values_mut() {
            backlog.requests.retain(|_, request| request.state != RequestState::Lost);
        }
    }

    fn bars_other_processes(&self) -> bool {
        // An earlier process may have blocked a thread as well.
        let backlogs = locked(&self.0);
        backlogs
            .iter()
            .any(|(dependency, backlog)| backlog.is_paused(*dependency, backlog.blocked_threads().max(2)))
    }
}

/// Unanswered requests with the same broker and dependency.
#[derive(Debug, Default)]
struct Backlog {
    requests: BTreeMap<u64, OpenRequest>,
    serial: u64,
    last_response: Option<Instant>,
}

impl Backlog {
    fn overdue(&self) -> impl Iterator<Item = &OpenRequest> {
        self.requests.values().filter(|request| request.state != RequestState::Awaited)
    }

    fn blocked_threads(&self) -> usize {
        self.overdue().map(|request| request.reader.id()).collect::<HashSet<_>>().len()
    }

    /// Returns true if another client has a request that has not timed out yet, but may block the only thread allowed.
    fn is_busy_elsewhere(&self, dependency: Dependency, reader: &AbortHandle) -> bool {
        let pause = dependency.pause(1, true);
        let mut awaited = self.requests.values().filter(|request| request.state == RequestState::Awaited);
        awaited.any(|request| request.reader.id() != reader.id() && request.sent.elapsed() < pause)
    }

    fn is_paused(&self, dependency: Dependency, blocked_threads: usize) -> bool {
        let Some(newest) = self.requests.values().next_back() else { return false };
        let can_be_answered = self.overdue().any(|request| request.state == RequestState::Abandoned);
        newest.sent.elapsed() < dependency.pause(blocked_threads, can_be_answered)
    }
}

#[derive(Debug)]
struct OpenRequest {
    sent: Instant,
    /// Task that reads from its connection.
    reader: AbortHandle,
    state: RequestState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestState {
    /// Its connection is in use.
    Awaited,
    /// Its connection is open only for the response.
    Abandoned,
    /// Its connection has ended after that.
    Lost,
}

/// Permission to send one request. It is dropped with the response, or at the end of the connection.
#[derive(Debug)]
pub(crate) struct Permit {
    load: BrokerLoad,
    dependency: Dependency,
    serial: u64,
}

impl Permit {
    /// Records that the client has given up on the connection.
    pub fn abandon(&self) {
        let mut backlogs = locked(&self.load.0);
        if let Some(request) = backlogs.entry(self.dependency).or_default().requests.get_mut(&self.serial) {
            request.state = RequestState::Abandoned;
        }
    }

    /// Records the response. If it proves that the broker has recovered, earlier requests no longer count either.
    pub fn answered(self, key: i16, version: i16, body: &Bytes) {
        let mut backlogs = locked(&self.load.0);
        let backlog = backlogs.entry(self.dependency).or_default();
        backlog.requests.remove(&self.serial);
        backlog.last_response = Some(Instant::now());
        if backlog.blocked_threads() == 0 || !self.dependency.is_proved_by(key, version, body) {
            return;
        }

        let mut readers = Vec::new();
        backlog.requests.retain(|serial, request| {
            let is_over = *serial < self.serial && request.state != RequestState::Awaited;
            if is_over {
                readers.push(request.reader.clone());
            }
            !is_over
        });

        // A connection stays open if it also has a request with another dependency.
        for request in backlogs.values().flat_map(Backlog::overdue) {
            readers.retain(|reader| reader.id() != request.reader.id());
        }
        drop(backlogs);
        readers.iter().for_each(AbortHandle::abort);
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut backlogs = locked(&self.load.0);
        let requests = &mut backlogs.entry(self.dependency).or_default().requests;
        match requests.get_mut(&self.serial) {
            Some(request) if request.state == RequestState::Abandoned => request.state = RequestState::Lost,
            // A connection that ends before the timeout is no sign of a blocked thread.
            _ => _ = requests.remove(&self.serial),
        }
    }
}
