//! Services that all parts of a node share: configuration, time, disk, connections and the queue of outputs.
//!
//! The files of this folder add the methods that answer, throttle and observe requests. No method of [`Env`] calls a part.
//! Anything that concerns another part is queued as a [`LocalEvent`], which the node handles in the same turn.

mod listeners;
mod observing;
pub(crate) mod responses;
mod throttling;

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Display;
use std::sync::Arc;

use kr_log::{Disk, DiskFile, FlushMark, Housekeeping};
use kr_raft::FlushId;
use kr_wire::ids::Uuid;
use kr_wire::message::RequestKind;
use kr_wire::time::Now;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use crate::access::tokens::TokenIndex;
use crate::access::{AuditLine, Authorizer};
use crate::config::{NodeConfig, Settings};
use crate::event::FlushToken;
use crate::fault_rules::held::Held;
use crate::log_dirs::LogDirs;
use crate::log_limit::LogLimit;
use crate::network::conns::{ClosedConn, Conns};
use crate::network::links::{Call, Ended, Links, Purpose};
use crate::network::login::LoginFailures;
use crate::output::{Level, Output};
use crate::partition_key::PartitionKey;
use crate::quota::{Mutes, Quotas};
use crate::request::Context;

/// Purpose of a flush.
#[derive(Debug)]
pub(crate) enum FlushPurpose {
    /// Flush of the metadata log, requested by the raft state machine.
    Metadata { id: FlushId, mark: FlushMark },
    /// Flush of a partition's log, which shortens the recovery at the next start.
    Partition { key: PartitionKey, mark: FlushMark },
    /// Round of the chores that the node has deferred.
    Housekeeping,
}

/// Event that a node causes itself.
pub(crate) enum LocalEvent {
    /// Request of this node to its own broker or controller.
    Request(Box<(Context, RequestKind)>),
    /// Result of a request that did not go over a link.
    CallEnded(Ended),
    /// Connection that this node has closed.
    Closed(ClosedConn),
}

/// Environment of the parts of a node.
pub(crate) struct Env {
    pub(crate) config: NodeConfig,
    pub(crate) settings: Settings,
    /// Effective Kafka properties from the profile and the user.
    pub(crate) properties: BTreeMap<String, String>,
    pub(crate) authorizer: Authorizer,
    pub(crate) tokens: TokenIndex,
    pub(crate) quotas: Quotas,
    pub(crate) mutes: Mutes,
    pub(crate) held: Held,
    pub(crate) disk: Arc<dyn Disk>,
    /// Chores of that disk.
    pub(crate) housekeeping: Housekeeping,
    is_housekeeping_running: bool,
    pub(crate) log_dirs: LogDirs,
    pub(crate) now: Now,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) conns: Conns,
    pub(crate) links: Links,
    pub(crate) login_failures: LoginFailures,
    /// True if dynamic configs have changed the settings of the listeners.
    pub(crate) has_dynamic_listeners: bool,
    pub(crate) out: VecDeque<Output>,
    pub(crate) local_events: VecDeque<LocalEvent>,
    /// True if the node has stopped or failed. Further events are ignored.
    pub(crate) has_stopped: bool,
    pub(crate) log_limit: LogLimit,
    flushes: BTreeMap<FlushToken, FlushPurpose>,
    next_flush: u64,
}

impl Drop for Env {
    fn drop(&mut self) {
        // A round that the driver still has must not change the files of the next run.
        self.housekeeping.discard();
    }
}

impl Env {
    pub(crate) fn new(
        config: NodeConfig,
        settings: Settings,
        housekeeping: Housekeeping,
        log_dirs: LogDirs,
        rng: ChaCha8Rng,
        now: Now,
    ) -> Self {
        let properties = config.effective_properties();
        let node_secret = if settings.listeners.is_secured { config.node_secret.clone() } else { None };

        Self {
            authorizer: Authorizer::new(&properties, settings.listeners.is_secured, &config.log_dir),
            tokens: TokenIndex::new(&properties),
            properties,
            links: Links::new(config.node_id, node_secret, config.link_patience()),
            quotas: Quotas::new(&settings),
            mutes: Mutes::default(),
            held: Held::default(),
            login_failures: LoginFailures::default(),
            has_dynamic_listeners: false,
            config,
            settings,
            disk: Arc::new(housekeeping.clone()),
            housekeeping,
            is_housekeeping_running: false,
            log_dirs,
            now,
            rng,
            conns: Conns::default(),
            out: VecDeque::new(),
            local_events: VecDeque::new(),
            has_stopped: false,
            log_limit: LogLimit::default(),
            flushes: BTreeMap::new(),
            next_flush: 0,
        }
    }

    /// Sends a request over the link for `purpose`.
    pub(crate) fn call(&mut self, purpose: Purpose, address: (&str, u16), call: Call) {
        let ended = self.links.call(purpose, address, call, self.now, &mut self.out);
        self.local_events.extend(ended.map(LocalEvent::CallEnded));
    }

    /// Requests a flush from the driver.
    pub(crate) fn flush(&mut self, files: Vec<Arc<dyn DiskFile>>, purpose: FlushPurpose) {
        let token = FlushToken(self.next_flush);
        self.next_flush += 1;
        let urgent = matches!(purpose, FlushPurpose::Metadata { .. });
        self.flushes.insert(token, purpose);
        self.out.push_back(Output::Flush { token, files, urgent });
    }

    /// Removes a flush that has ended, and returns its purpose.
    pub(crate) fn flush_ended(&mut self, token: FlushToken) -> Option<FlushPurpose> {
        let purpose = self.flushes.remove(&token)?;
        if matches!(purpose, FlushPurpose::Housekeeping) {
            self.is_housekeeping_running = false;
        }
        Some(purpose)
    }

    /// Ignores the results of a log's running flushes, which say nothing about the next log of its partition.
    pub(crate) fn forget_flushes(&mut self, partition: PartitionKey) {
        self.flushes.retain(
            |_, purpose| !matches!(purpose, FlushPurpose::Partition { key, .. } if *key == partition),
        );
    }

    /// Asks the driver for the next round of chores, unless one is running.
    pub(crate) fn continue_housekeeping(&mut self) {
        if self.is_housekeeping_running || self.has_stopped {
            return;
        }
        if let Some(round) = self.housekeeping.next_round() {
            self.is_housekeeping_running = true;
            self.flush(vec![round], FlushPurpose::Housekeeping);
        }
    }

    /// Stops the node after an unrecoverable error.
    #[track_caller]
    pub(crate) fn fatal(&mut self, reason: String) {
        if self.has_stopped {
            return;
        }
        self.has_stopped = true;
        self.log(Level::Error, reason.clone());
        self.out.push_back(Output::Fatal { reason });
    }

    /// Returns the value of a result. An error stops the node.
    pub(crate) fn must<T, E: Display>(&mut self, result: Result<T, E>, what: &str) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(error) => {
                self.fatal(format!("cannot write {what}: {error}"));
                None
            }
        }
    }

    /// Writes a line to the node's log, unless the caller has exceeded its rate limit.
    #[track_caller]
    pub(crate) fn log(&mut self, level: Level, message: String) {
        let from = std::panic::Location::caller();
        if let Some(message) = self.log_limit.admit(from, level, message, self.now.mono) {
            self.out.push_back(Output::Log { level, message });
        }
    }

    /// Logs the denials of the authorizer, and saves the accesses that it has learned.
    pub(crate) fn report_access(&mut self) {
        for line in self.authorizer.report(&*self.disk) {
            match line {
                AuditLine::Always(message) => self.out.push_back(Output::Log { level: Level::Warn, message }),
                AuditLine::RateLimited(message) => self.log(Level::Warn, message),
            }
        }
    }

    /// Reports log lines that the rate limit has suppressed.
    pub(crate) fn tick_log(&mut self) {
        for (level, message) in self.log_limit.tick(self.now.mono) {
            self.out.push_back(Output::Log { level, message });
        }
    }

    pub(crate) fn random_uuid(&mut self) -> Uuid {
        let mut bytes = [0; 16];
        self.rng.fill_bytes(&mut bytes);
        uuid::Builder::from_random_bytes(bytes).into_uuid()
    }
}
