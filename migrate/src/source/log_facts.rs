//! Migration facts from the metadata log: the migration state and the registered brokers and controllers.

use std::collections::BTreeMap;

use kr_kafka::features::METADATA_VERSION;
use kr_wire::metadata_records::{FencedChange, MetadataRecord};

use crate::source::metadata_log::MetadataLog;

/// State of a migration in the log (Kafka: `ZkMigrationState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Migration {
    /// The controllers were first started without the migration's flag, and can never migrate.
    None,
    /// Nothing is copied yet.
    Pre,
    /// Everything is copied; ZooKeeper is still written to.
    Under,
    /// ZooKeeper is out of use.
    Post,
}

impl Migration {
    fn of(state: i8) -> Option<Self> {
        Some(match state {
            0 => Self::None,
            1 => Self::Under,
            2 => Self::Pre,
            3 => Self::Post,
            _ => return None,
        })
    }

    /// The name that Kafka gives it.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "NONE",
            Self::Pre => "PRE_MIGRATION",
            Self::Under => "MIGRATION",
            Self::Post => "POST_MIGRATION",
        }
    }
}

/// A broker as the controllers know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registration {
    /// True if it registered in ZooKeeper mode.
    pub is_migrating: bool,
    /// True if it may not lead.
    pub is_fenced: bool,
    /// True if it was unfenced at any time since it registered.
    pub has_served: bool,
    /// When it registered or was last fenced or unfenced, milliseconds since 1970; 0 if it comes from a snapshot.
    pub since_ms: i64,
}

impl Registration {
    /// Returns true for a KRaft broker that has registered and still recovers its logs.
    pub(crate) fn is_starting(&self) -> bool {
        self.is_fenced && !self.has_served && !self.is_migrating && self.since_ms > 0
    }
}

/// State derived from the metadata log. Batches can be added as they arrive.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogFacts {
    /// The state of the migration; `None` when the log contains none.
    pub migration: Option<Migration>,
    /// True if a copy has begun and is neither finished nor aborted.
    pub is_copying: bool,
    /// Number of aborted copies since the start of the log.
    pub aborted_copies: usize,
    /// Level of `metadata.version`.
    pub metadata_version: Option<i16>,
    /// Registered brokers.
    pub brokers: BTreeMap<i32, Registration>,
    /// Registered controllers, and whether they run with the migration's flag.
    pub controllers: BTreeMap<i32, bool>,
    /// When a broker last registered or the state last changed, milliseconds since 1970.
    pub changed_ms: i64,
    /// When the last batch was appended, milliseconds since 1970.
    pub appended_ms: i64,
    /// One more than the last offset.
    pub end: i64,
    /// Epoch of the last batch.
    pub epoch: i32,
    /// State before the running copy began.
    pub(crate) before_copy: Option<Migration>,
}

impl LogFacts {
    /// Reads a whole log.
    pub fn of(log: &MetadataLog) -> Self {
        let mut facts = Self::default();
        facts.follow(log);
        facts
    }

    /// Applies newly appended batches.
    pub fn follow(&mut self, log: &MetadataLog) {
        if let Some((_, records)) = &log.snapshot {
            self.take(0, records);
        }
        for batch in &log.batches {
            self.take(batch.appended_ms, &batch.records);
            self.appended_ms = batch.appended_ms;
            self.epoch = batch.epoch.map_or(self.epoch, |epoch| epoch.0);
        }
        self.end = log.end.0;
    }

    /// Applies records with their append time in milliseconds since 1970.
    pub(crate) fn take(&mut self, at_ms: i64, records: &[MetadataRecord]) {
        for record in records {
            match record {
                MetadataRecord::ZkMigrationState(state) => {
                    self.migration = Migration::of(state.zk_migration_state);
                    self.changed_ms = at_ms;
                }
                MetadataRecord::BeginTransaction(_) => {
                    self.is_copying = true;
                    self.before_copy = self.migration;
                }
                MetadataRecord::EndTransaction(_) => self.is_copying = false,
                MetadataRecord::AbortTransaction(_) => {
                    self.is_copying = false;
                    self.aborted_copies += 1;
                    self.migration = self.before_copy;
                }
                MetadataRecord::FeatureLevel(level) if level.name == METADATA_VERSION => {
                    self.metadata_version = Some(level.feature_level);
                }
                MetadataRecord::RegisterController(controller) => {
                    self.controllers.insert(controller.controller_id.0, controller.zk_migration_ready);
                }
                other => self.take_broker(at_ms, other),
            }
        }
    }

    /// Applies a record that registers, unregisters, fences or unfences a broker. Other records are ignored.
    fn take_broker(&mut self, at_ms: i64, record: &MetadataRecord) {
        let (id, is_fenced) = match record {
            MetadataRecord::RegisterBroker(broker) => {
                let registration = Registration {
                    is_migrating: broker.is_migrating_zk_broker,
                    is_fenced: broker.fenced,
                    has_served: !broker.fenced,
                    since_ms: at_ms,
                };
                self.brokers.insert(broker.broker_id.0, registration);
                self.changed_ms = at_ms;
                return;
            }
            MetadataRecord::UnregisterBroker(broker) => {
                self.brokers.remove(&broker.broker_id.0);
                return;
            }
            MetadataRecord::FenceBroker(broker) => (broker.id, true),
            MetadataRecord::UnfenceBroker(broker) => (broker.id, false),
            MetadataRecord::BrokerRegistrationChange(change) => match change.fenced {
                FencedChange::Keep => return,
                FencedChange::Fence => (change.broker_id, true),
                FencedChange::Unfence => (change.broker_id, false),
            },
            _ => return,
        };

        if let Some(broker) = self.brokers.get_mut(&id.0) {
            broker.is_fenced = is_fenced;
            broker.since_ms = at_ms;
            broker.has_served |= !is_fenced;
        }
    }

    /// Returns the committed state, which ignores an unfinished copy.
    pub fn committed(&self) -> Option<Migration> {
        if self.is_copying { self.before_copy } else { self.migration }
    }
}
