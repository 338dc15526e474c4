//! Async Kafka client for administration, producing and consuming. Supports Apache Kafka 2.1 to 4.x and compatible
//! servers.
//!
//! # Guarantees
//!
//! - **Every call ends.** [`Options::timeout`] limits a call with all its retries, [`Options::request_timeout`] a
//!   single request, and [`Options::frame_max_bytes`] the size of a response. A broker that does not respond, responds
//!   too slowly or sends invalid data causes an error and a closed connection, but never a hanging process.
//! - **Requests reach the right node.** They are sent to the last known controller, leader or coordinator. If that node
//!   has changed or is unavailable, the client looks up the new one and retries.
//! - **All connections lead to one cluster.** A server with another cluster id gets no change, and its responses are
//!   not used ([`expected_cluster`]).
//! - **Metadata never goes back.** Metadata with a leader epoch older than the known one is ignored.
//! - **A retry may repeat a change.** If a response is lost, the request is sent again, as Kafka's own admin client
//!   does. A topic that was already created then "already exists". The exception is the idempotent [`Producer`], which
//!   writes its records once and in order, even if the leader changes.
//! - **Unanswered requests at a broker are bounded.** One that has timed out still counts ([`unanswered`]).
//! - **A rejected password or key is not repeated.** [`login_history`] has the rule.
//! - **Changes cannot bypass the safety rules.** Every request that changes something is checked by [`safety::Guard`].
//! - **Data from a cluster is not trusted.** `kr-wire` limits sizes, counts and nesting before it decodes anything.
//!   Text is not escaped here; the code that displays it must do this.

mod aborted;
pub mod admin;
mod attempt;
mod blocking;
mod bootstrap;
pub mod calls;
pub mod cluster_view;
pub mod connection;
pub mod consume;
pub mod consumer_protocol;
pub mod error;
pub mod expected_cluster;
mod fetch;
pub mod group;
mod head_start;
pub mod journal;
pub mod login_history;
mod metadata_request;
mod mutex;
pub mod options;
mod pending_calls;
mod pool;
pub mod produce;
mod records;
mod required_right;
mod retry;
mod routing;
pub mod safety;
mod security_error;
pub mod share;
mod silence;
pub mod tap;
pub mod task_rights;
mod task_set;
mod topic_naming;
mod topic_partition;
pub mod unanswered;
pub mod undo;
pub mod versions;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_wire::ids::NodeId;
use tokio::sync::Semaphore;

use cluster_view::ClusterView;
use pending_calls::PendingCalls;
use pool::{ConnectionUse, Pool};
use routing::CoordinatorKind;

pub use attempt::{Attempt, ResourceName};
pub use calls::Call;
pub use consume::{
    Chunk, Consumer, ConsumerOptions, OffsetRange, ReadEvent, ReadPlan, StartAt, StopBefore, StoredBatch,
};
pub use error::{Error, ErrorClass};
pub use group::{GroupConsumer, GroupEvent, GroupOptions};
pub use kr_wire::error_code::ErrorCode;
pub use metadata_request::Topics;
pub use options::{Address, Options};
pub use produce::{Producer, ProducerOptions, Transaction};
pub use records::{BatchFacts, ConsumedRecord, Header, HeaderRefs, NewRecord, RecordRef, TransactionState};
pub use required_right::RequiredRight;
pub use routing::{ResponseWithOrigin, Route};
pub use share::{AcknowledgeType, ShareChunk, ShareConsumer, ShareEvent, ShareOptions};

/// Boxed future with an erased type.
///
/// Async functions are compiled again in each crate that awaits them. The functions used by every call are boxed, so
/// that they are compiled only once, in this crate.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Client of one cluster. Cheap to clone and usable from any task.
#[derive(Clone, Debug)]
pub struct Client {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    options: Options,
    pool: Pool,
    view: Mutex<ClusterView>,
    coordinators: Mutex<BTreeMap<(CoordinatorKind, String), NodeId>>,
    /// Single permit to look up coordinators.
    lookup_turn: Semaphore,
    visibility: Mutex<admin::Visibility>,
    early_progress: Mutex<Option<head_start::EarlyProgress>>,
    pending_calls: PendingCalls,
    /// Number of failed attempts that the cluster may have processed.
    unconfirmed_attempts: AtomicU64,
}

impl Inner {
    fn coordinators(&self) -> MutexGuard<'_, BTreeMap<(CoordinatorKind, String), NodeId>> {
        self.coordinators.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Client {
    /// Connects to the first bootstrap broker that responds. Connections to the others are dropped.
    ///
    /// Fails with [`Error::NoBroker`] if none can be reached, without retries.
    pub async fn connect(options: Options) -> Result<Self, Error> {
        let client = Self::unconnected(options)?;
        client.start_before_bootstrap();
        let (connection, metadata) = bootstrap::bootstrap(client.options()).await?;
        let address = connection.address().clone();
        client.view().update(metadata, false);
        client.inner.pool.adopt(connection, ConnectionUse::Control);
        client.start_after_bootstrap(address);
        Ok(client)
    }

    /// Tries to connect again and again after a temporary failure, until the cluster lists a node. Fails with the last
    /// error after `limit`, and at once with a permanent one.
    pub async fn reconnect(options: Options, mut failure: Error, limit: Duration) -> Result<Self, Error> {
        let attempts = async {
            let mut attempt = 0;
            loop {
                tokio::time::sleep(retry::pause(&options, attempt, rand::random())).await;
                attempt = attempt.saturating_add(1);

                match Self::connect(options.clone()).await {
                    // A broker that starts can answer before it is unfenced.
                    Ok(client) if client.view().brokers().next().is_none() => {}
                    Err(error) if error.is_temporary() => failure = error,
                    outcome => return outcome,
                }
            }
        };
        let outcome = tokio::time::timeout(limit, attempts).await;
        outcome.unwrap_or(Err(failure))
    }

    /// Creates a client without connecting to a cluster. Can be used only with [`Route::At`], which needs no metadata,
    /// for example for controllers that are too old to describe the cluster.
    ///
    /// Fails if certificate stores or credentials cannot be used.
    pub fn unconnected(options: Options) -> Result<Self, Error> {
        options.prepare_security()?;
        let view = Mutex::new(ClusterView::default());
        let inner = Inner {
            options,
            pool: Pool::default(),
            view,
            coordinators: Mutex::default(),
            lookup_turn: Semaphore::new(1),
            visibility: Mutex::default(),
            early_progress: Mutex::default(),
            pending_calls: PendingCalls::default(),
            unconfirmed_attempts: AtomicU64::new(0),
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// Returns the time for which the oldest call has been waiting, with its retries. A producer waits since its last
    /// response while it has unacknowledged records.
    pub fn longest_wait(&self) -> Duration {
        self.inner.pending_calls.longest_wait()
    }

    /// Returns the number of failed attempts that the cluster may have processed. If it rises during a change, a rejected
    /// retry does not prove that the change was not made.
    pub fn unconfirmed_attempts(&self) -> u64 {
        self.inner.unconfirmed_attempts.load(Ordering::Relaxed)
    }

    /// Returns the options of the client.
    pub fn options(&self) -> &Options {
        &self.inner.options
    }

    /// Returns the time to wait for a response that may never arrive: `usual`, or more if the user has set a long timeout.
    /// It is at most half of the time until the deadline, so that later requests have time as well.
    pub fn patience(&self, usual: Duration) -> Duration {
        let options = self.options();
        options.deadline.limit_to_half(options.lengthened(usual))
    }

    /// Records that a broker has just failed, so that others are asked first.
    pub(crate) fn note_failure(&self, address: &Address) {
        self.inner.pool.note_failure(address);
    }

    /// Returns the cached metadata. The lock must not be held across an await.
    pub fn view(&self) -> MutexGuard<'_, ClusterView> {
        self.inner.view.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
