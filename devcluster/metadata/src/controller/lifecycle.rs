//! Activation and deactivation of the controller, and its periodic tasks.
//!
//! A tick performs only the first task that is due, because its records must be replayed before the next task.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_kafka::features::{ELR_VERSION, METADATA_VERSION, gate};
use kr_wire::ids::{BrokerEpoch, NodeId};
use kr_wire::metadata_records::{
    AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, FeatureLevelRecord, MetadataRecord,
    NoOpRecord,
};
use kr_wire::time::{Mono, Now};

use super::{Call, Controller, Outcome};
use crate::image::{Broker, Image};

/// Times of the next periodic tasks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Schedule {
    no_op: Option<Mono>,
    balance: Option<Mono>,
    unclean: Mono,
    tokens: Option<Mono>,
}

impl Controller {
    /// Activates the controller: restarts the sessions of all brokers, and schedules the periodic tasks.
    ///
    /// The image must contain all previous records, including those of an open metadata transaction
    /// ([`Loader::current`](crate::loader::Loader::current)). Returns the bootstrap records if the log is empty,
    /// or a record that aborts the open transaction. Otherwise returns no records.
    pub fn activate(&mut self, bootstrap: &[MetadataRecord], call: Call) -> Outcome<()> {
        let now = call.now.mono;
        self.liveness.restart(&self.image, |broker| now + self.config.session_of(broker));
        self.recoveries.restart(&self.image);
        self.schedule = Some(Schedule {
            no_op: self.config.max_idle.map(|idle| now + idle),
            balance: self.balance_interval().map(|interval| now + interval),
            unclean: now + self.unclean_interval(),
            tokens: self.token_check_interval().map(|interval| now + interval),
        });

        let mut records: Vec<MetadataRecord> = Vec::new();
        if self.image.in_transaction() {
            records.push(AbortTransactionRecord { reason: Some("Controller failover".to_owned()) }.into());
        }
        let is_bootstrapped = self.image.committed().metadata_version().is_some();
        if is_bootstrapped {
            return Outcome::atomic(records, ());
        }

        let bootstrap_level = |name: &str| {
            bootstrap.iter().find_map(|record| match record {
                MetadataRecord::FeatureLevel(FeatureLevelRecord { name: n, feature_level }) if n == name => {
                    Some(*feature_level)
                }
                _ => None,
            })
        };

        let uses_transaction =
            bootstrap_level(METADATA_VERSION).is_some_and(|version| version >= gate::TRANSACTIONS);
        if uses_transaction {
            records.push(BeginTransactionRecord { name: Some("Bootstrap records".to_owned()) }.into());
        }
        records.extend(bootstrap.iter().cloned());
        if bootstrap_level(ELR_VERSION).is_some_and(|elr| elr > 0) {
            records.extend(self.store_min_isr());
        }
        if uses_transaction {
            records.push(EndTransactionRecord {}.into());
        }
        Outcome { records, response: (), atomic: !uses_transaction }
    }

    /// Deactivates the controller. The caller must install the last committed image.
    pub fn resign(&mut self) {
        self.liveness.clear();
        self.schedule = None;
    }

    /// Returns true if the controller is active.
    pub fn is_active_controller(&self) -> bool {
        self.schedule.is_some()
    }

    /// Handles the closed connection of a broker. Its session ends after the grace period unless a heartbeat follows.
    pub fn broker_lost(&mut self, broker: NodeId, now: Now) {
        // Apache Kafka connects again only for its next regular heartbeat.
        let reconnects_at_once = !self.image.broker(broker).is_some_and(Broker::is_apache_kafka);
        if reconnects_at_once && let Some(grace) = self.config.lost_grace {
            self.liveness.shorten(broker, now.mono + grace);
        }
    }

    /// Replaces [`super::ControllerConfig::patience`]. This also applies to the sessions that are running.
    pub fn set_patience(&mut self, patience: BTreeMap<NodeId, Duration>) {
        self.config.patience = patience;
    }

    /// Extends the session of a broker whose heartbeat waits for a response from this controller.
    pub fn broker_waits(&mut self, broker: NodeId, epoch: BrokerEpoch, now: Now) {
        self.liveness.extend(broker, epoch, now.mono + self.config.session_timeout);
    }

    /// Returns the time at which [`tick`](Self::tick) must be called next, or `None` if the controller is inactive.
    pub fn next_deadline(&self) -> Option<Mono> {
        let schedule = self.schedule?;
        let recovery = if self.config.compares_logs { self.recoveries.next_deadline() } else { None };
        let periodic = [schedule.no_op, schedule.balance, schedule.tokens, Some(schedule.unclean), recovery];
        let session = self.liveness.next_end(&self.image, &self.config.patience);
        periodic.into_iter().flatten().chain(session.map(|(ends, _)| ends)).min()
    }

    /// Performs one task that is due: fences a broker whose session expired, elects leaders, removes expired
    /// delegation tokens, or writes a NoOp record.
    pub fn tick(&mut self, call: Call) -> Outcome<()> {
        let now = call.now.mono;
        let Some(mut schedule) = self.schedule else {
            return Outcome::default();
        };

        let expired =
            self.liveness.next_end(&self.image, &self.config.patience).filter(|(ends, _)| *ends <= now);
        if let Some(broker) = expired.and_then(|(_, id)| self.image.broker(id)) {
            return Outcome::split(self.fence(broker.id, broker.epoch), ());
        }

        // An election task that has more work left is due again immediately.
        let mut records = Vec::new();
        if self.config.compares_logs && self.recoveries.next_deadline().is_some_and(|due| due <= now) {
            records = self.recover_partitions(now);
        } else if schedule.balance.is_some_and(|due| due <= now) {
            let has_more;
            (records, has_more) = self.balance_leaders();
            schedule.balance =
                self.balance_interval().map(|interval| if has_more { now } else { now + interval });
        } else if schedule.unclean <= now {
            let has_more;
            (records, has_more) = self.elect_unclean();
            schedule.unclean = if has_more { now } else { now + self.unclean_interval() };
        } else if schedule.tokens.is_some_and(|due| due <= now) {
            records = self.remove_expired_tokens(call.now.wall_ms);
            schedule.tokens = self.token_check_interval().map(|interval| now + interval);
        } else if schedule.no_op.is_some_and(|due| due <= now) {
            if self.metadata_version() >= gate::NO_OP {
                records.push(NoOpRecord {}.into());
            }
            schedule.no_op = self.config.max_idle.map(|idle| now + idle);
        }

        self.schedule = Some(schedule);
        Outcome::split(records, ())
    }

    fn balance_interval(&self) -> Option<Duration> {
        let scope = self.scope();
        let seconds = scope.broker_i64("leader.imbalance.check.interval.seconds");
        scope
            .broker_bool("auto.leader.rebalance.enable")
            .then(|| Duration::from_secs(u64::try_from(seconds).unwrap_or(300).max(1)))
    }

    fn unclean_interval(&self) -> Duration {
        let ms = self.scope().broker_i64("unclean.leader.election.interval.ms");
        Duration::from_millis(u64::try_from(ms).unwrap_or_default().max(1))
    }
}

impl Image {
    /// Returns the image before the open metadata transaction, or the image itself if there is none.
    pub(crate) fn committed(&self) -> &Self {
        self.before_transaction().unwrap_or(self)
    }
}
