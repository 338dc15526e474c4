//! Broker of a node, with its parts. [`driver`] connects them; the rules are in the parts.
//!
//! A part uses only those to its right: [`txn`], [`group`], [`share`], [`replica`].

pub(crate) mod auto_create;
pub(crate) mod available_bytes;
pub(crate) mod coordinators;
pub(crate) mod driver;
pub(crate) mod group;
pub(crate) mod lifecycle;
pub(crate) mod replica;
pub(crate) mod share;
pub(crate) mod txn;

use std::collections::VecDeque;

use bytes::Bytes;
use kr_wire::ids::NodeId;
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use self::auto_create::AutoCreate;
use self::group::Groups;
use self::lifecycle::Lifecycle;
use self::replica::Replicas;
use self::replica::found::Found;
use self::replica::joining::Joining;
use self::share::Shares;
use self::txn::Transactions;
use crate::config::Settings;
use crate::env::Env;
use crate::event::ConnId;

/// State of a broker.
pub(crate) struct Broker {
    pub(crate) lifecycle: Lifecycle,
    pub(crate) replicas: Replicas,
    pub(crate) groups: Groups,
    transactions: Transactions,
    pub(crate) shares: Shares,
    pub(crate) auto_create: AutoCreate,
    /// True if the applied metadata contains this run's registration. Before that, the metadata may still name this
    /// broker as leader because of its previous run. Records may have been lost in a crash since then, so the broker
    /// neither leads nor follows any partition.
    is_serving: bool,
    /// Replicas that are being assigned, just before `is_serving` becomes true.
    joining: Option<Joining>,
    /// True once the applied metadata has shown this run as unfenced. An earlier response would reflect the previous run,
    /// or leave this broker out of the list of brokers, which makes librdkafka fail the requests that it has sent to it.
    answers_clients: bool,
    /// Client requests received before `answers_clients` is true, in order. The driver limits the number of unanswered
    /// requests per connection. (Kafka also starts to process requests after it is unfenced.)
    early: VecDeque<(ConnId, Bytes)>,
}

impl Broker {
    pub(crate) fn new(id: NodeId, found: Found, settings: &Settings, rng: &mut ChaCha8Rng, now: Now) -> Self {
        let mut incarnation = [0; 16];
        rng.fill_bytes(&mut incarnation);
        let incarnation = uuid::Builder::from_random_bytes(incarnation).into_uuid();
        let previous_epoch = found.clean.as_ref().and_then(|clean| clean.broker_epoch);
        Self {
            lifecycle: Lifecycle::new(incarnation, previous_epoch, now),
            groups: Groups::new(settings, id, rng.next_u64()),
            replicas: Replicas::new(found, settings, rng.next_u64(), now),
            transactions: Transactions::new(settings),
            shares: Shares::new(settings),
            auto_create: AutoCreate::default(),
            is_serving: false,
            joining: None,
            answers_clients: false,
            early: VecDeque::new(),
        }
    }

    pub(crate) fn answers_clients(&self) -> bool {
        self.answers_clients
    }

    /// Returns true if the start continues in the next turn.
    pub(crate) fn has_replicas_to_assign(&self) -> bool {
        self.joining.as_ref().is_some_and(Joining::has_more)
    }

    /// Keeps a client's request until the broker answers clients.
    pub(crate) fn keep_early(&mut self, conn: ConnId, frame: Bytes) {
        self.early.push_back((conn, frame));
    }

    /// Returns the next request that was kept, if the broker answers clients now.
    pub(crate) fn next_early(&mut self) -> Option<(ConnId, Bytes)> {
        if self.answers_clients { self.early.pop_front() } else { None }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let replicas = if self.is_serving { self.replicas.next_deadline() } else { None };
        [
            self.lifecycle.next_deadline(),
            replicas,
            self.groups.coordinators.next_deadline(),
            self.transactions.next_deadline(),
            self.shares.next_deadline(),
            self.auto_create.next_deadline(),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Closes all logs and writes the files for a clean start.
    pub(crate) fn close(self, env: &Env) -> Result<(), kr_log::LogError> {
        let epoch = self.lifecycle.clean_epoch();
        // A run that never served partitions leaves the files as it found them, clean or not.
        let is_clean = self.is_serving || self.replicas.were_clean();
        if self.is_serving {
            self.replicas.close(&*env.disk, &env.log_dirs.online())?;
        }
        if is_clean {
            for dir in env.log_dirs.online() {
                kr_log::clean_shutdown::write(&*env.disk, &dir, epoch)?;
            }
        }
        Ok(())
    }
}
