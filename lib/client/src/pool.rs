//! Open connections by address and purpose. They are opened on first use and replaced after a failure.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::OnceCell;
use tokio::time::Instant;

use crate::BoxFuture;
use crate::connection::Connection;
use crate::error::Error;
use crate::mutex::locked;
use crate::options::{Address, Options};

/// Purpose of a connection. A broker answers the requests of one connection in order, so slow requests (a fetch, a
/// produce with acks=all, a join) must not block fast ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectionUse {
    /// Metadata and administration.
    Control,
    /// Requests that a broker forwards to the controller, and that may wait there.
    Forwarded,
    /// Requests for which a broker waits for ZooKeeper.
    ZooKeeper,
    /// Produce.
    Produce,
    /// Repeated Produce requests, which may wait for replicas that are down.
    Repeated,
    /// Fetch.
    Fetch,
    /// Membership of groups.
    Group,
    /// Requests that are timed, and therefore must not wait for others.
    Timed,
}

/// Time for which a failed broker is asked only after all others.
const FAILURE_PENALTY: Duration = Duration::from_secs(10);

type Slot = Arc<OnceCell<Arc<Connection>>>;

/// Connections of a client.
#[derive(Debug, Default)]
pub struct Pool {
    slots: Mutex<BTreeMap<(Address, ConnectionUse), Slot>>,
    failed: Mutex<BTreeMap<Address, Instant>>,
    preference: Mutex<Preference>,
}

/// Result of the last search for a broker that is up to date.
#[derive(Debug, Default)]
struct Preference {
    current: Option<Address>,
    outdated: Vec<Address>,
}

impl Pool {
    /// Returns a connection whose node has reported its API versions.
    pub fn connection<'a>(
        &'a self,
        address: &'a Address,
        purpose: ConnectionUse,
        options: &'a Options,
    ) -> BoxFuture<'a, Result<Arc<Connection>, Error>> {
        Box::pin(async move {
            let slot = self.slot(address, purpose);
            let made = slot.get_or_try_init(|| async {
                let connection = Connection::open_in_cluster(address, options).await?;
                Ok(Arc::new(connection))
            });
            match made.await {
                Ok(connection) => Ok(Arc::clone(connection)),
                Err(error) => {
                    if matches!(&error, Error::Connect { source, .. } if source.kind() == ErrorKind::ConnectionRefused)
                    {
                        options.unanswered.at(address, &options.tunnel).note_stopped();
                    }
                    self.note_failure(address);
                    Err(error)
                }
            }
        })
    }

    /// Adds a connection that was opened elsewhere.
    pub fn adopt(&self, connection: Arc<Connection>, purpose: ConnectionUse) {
        let key = (connection.address().clone(), purpose);
        locked(&self.slots).insert(key, Arc::new(OnceCell::new_with(Some(connection))));
    }

    /// Records that an address has just failed, so that others are asked first.
    pub fn note_failure(&self, address: &Address) {
        locked(&self.failed).insert(address.clone(), Instant::now());
    }

    /// Records a broker that is up to date, and those that could not confirm this.
    pub fn prefer(&self, current: &Address, outdated: &[Address]) {
        let mut preference = locked(&self.preference);
        preference.outdated.retain(|address| address != current && !outdated.contains(address));
        preference.outdated.extend_from_slice(outdated);
        preference.current = Some(current.clone());
    }

    /// Returns true if a broker is known to be up to date.
    pub fn has_preference(&self) -> bool {
        locked(&self.preference).current.is_some()
    }

    /// Stops preferring the broker that was up to date.
    pub fn forget_preference(&self) {
        locked(&self.preference).current = None;
    }

    /// Orders addresses by the probability of a correct response: first the one that is up to date, then those with a
    /// checked connection. At the end come the address `last`, those that failed recently, and those that are outdated.
    pub fn by_likelihood(
        &self,
        mut addresses: Vec<Address>,
        purpose: ConnectionUse,
        last: Option<&Address>,
    ) -> Vec<Address> {
        let failed = locked(&self.failed);
        let slots = locked(&self.slots);
        let is_ready = |address: &Address| {
            let slot = slots.get(&(address.clone(), purpose));
            slot.and_then(|slot| slot.get())
                .is_some_and(|connection| connection.is_open() && connection.is_checked())
        };
        let failed =
            |address: &Address| failed.get(address).copied().filter(|at| at.elapsed() < FAILURE_PENALTY);
        let Preference { current, outdated } = &*locked(&self.preference);

        addresses.sort_by_cached_key(|address| {
            let is_last = Some(address) == last;
            let is_current = Some(address) == current.as_ref();
            (outdated.contains(address), failed(address), is_last, !is_current, !is_ready(address))
        });
        addresses
    }

    /// Returns the slot of an address. A failed connection is removed from it, unless it was too slow: then it stays,
    /// so that it is not opened again.
    fn slot(&self, address: &Address, purpose: ConnectionUse) -> Slot {
        let mut slots = locked(&self.slots);
        let slot = slots.entry((address.clone(), purpose)).or_default();
        if slot.get().is_some_and(|connection| !connection.is_open() && !connection.was_too_slow()) {
            *slot = Slot::default();
        }
        Arc::clone(slot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recently_failed_brokers_are_asked_last() {
        let [a, b, c] = ["a", "b", "c"].map(|host| Address { host: host.to_owned(), port: 1 });
        let pool = Pool::default();
        pool.note_failure(&a);
        let all = vec![a.clone(), b.clone(), c.clone()];
        assert_eq!(
            pool.by_likelihood(all.clone(), ConnectionUse::Control, None),
            [b.clone(), c.clone(), a.clone()]
        );
        assert_eq!(pool.by_likelihood(all, ConnectionUse::Control, Some(&b)), [c, b, a]);
    }
}
