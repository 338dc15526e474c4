//! Starts in the background what [`crate::options::Needs`] announces. Failures are left to the calls that use the results.
//!
//! ```text
//! round trip       1        2                       3         4             5
//! bootstrap        connect  ApiVersions, Metadata   first requests
//! its second one   connect  ApiVersions             DescribeQuorum
//! other brokers                                     connect   ApiVersions   first requests
//! ```

use std::sync::PoisonError;

use crate::Client;
use crate::admin::BrokerProgress;
use crate::error::Error;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::task_set::TaskSet;

/// Size of a cluster up to which all brokers get a connection. In a larger one, most would stay unused.
const BROKERS_MAX: usize = 9;

/// Request for the progress of the bootstrap broker, with its address.
pub(crate) type EarlyProgress = (Address, TaskSet<Result<BrokerProgress, Error>>);

impl Client {
    /// Starts what needs no metadata.
    pub(crate) fn start_before_bootstrap(&self) {
        if self.options().needs.quorum
            && let Some(first) = self.options().bootstrap.first()
        {
            self.open_early(first.clone(), ConnectionUse::Forwarded);
        }
    }

    /// Starts the rest, when the broker at this address has sent the metadata.
    pub(crate) fn start_after_bootstrap(&self, address: Address) {
        let needs = self.options().needs;
        if needs.quorum {
            let client = self.clone();
            let at = address.clone();
            let request = TaskSet::from_iter([async move { client.request_progress(&at).await }]);
            *self.inner.early_progress.lock().unwrap_or_else(PoisonError::into_inner) =
                Some((address, request));
        }

        let brokers: Vec<Address> = self.view().brokers().map(|broker| broker.address.clone()).collect();
        for (is_needed, purpose) in
            [(needs.brokers, ConnectionUse::Control), (needs.records, ConnectionUse::Fetch)]
        {
            if is_needed && brokers.len() <= BROKERS_MAX {
                brokers.iter().for_each(|address| self.open_early(address.clone(), purpose));
            }
        }
    }

    /// Returns the progress that was requested at the start, if that broker is still the one in use. Only the first call gets it.
    pub async fn take_early_progress(&self) -> Option<Result<BrokerProgress, Error>> {
        let (address, mut request) =
            self.inner.early_progress.lock().unwrap_or_else(PoisonError::into_inner).take()?;
        if self.addresses_to_ask(ConnectionUse::Control, None).first() != Some(&address) {
            return None;
        }
        request.join_next().await?.ok()
    }

    fn open_early(&self, address: Address, purpose: ConnectionUse) {
        // A proxy command is a process for each connection, and may ask for a password.
        if self.options().tunnel.has_proxy() {
            return;
        }
        let client = self.clone();
        tokio::spawn(async move {
            // Connections that are needed now come first, also for their login.
            tokio::task::yield_now().await;
            _ = client.inner.pool.connection(&address, purpose, client.options()).await;
        });
    }
}
