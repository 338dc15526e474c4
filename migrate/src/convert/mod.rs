//! Simulates Kafka's migration driver: converts a tree to the same records, in the same order and batches, or finds the
//! node that stops the driver.
//!
//! ```text
//! waiting   every topic is read, every broker in an assignment must have registered
//! copy      BeginTransaction │ topics, brokers' configurations, users, clients, users' clients, addresses,
//!           producer ids, ACLs, tokens (batches of at least 200 records) │ ZkMigrationState, EndTransaction
//! ```
//! The order among siblings (topics, partitions of a topic, keys of a configuration) is the driver's hash order, which
//! nothing depends on; here it is ascending. ACL ids are random in Kafka and sequential here. The later synchronisation
//! to ZooKeeper is only checked for failures.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::options::Secret;
use kr_text::count::counted;
use kr_wire::ids::{LeaderEpoch, NodeId};
use kr_wire::metadata_records::{FeatureLevelRecord, MetadataRecord};

use crate::model::{Model, NodeProblem};

mod acls;
mod batches;
mod configs;
mod quotas;
pub mod rehearsal;
mod sync;
mod tokens;
mod topics;

use batches::Batches;
pub(crate) use batches::MAX_STRING_BYTES;
pub(crate) use quotas::{is_mechanism, quota_problem, scram};
pub(crate) use sync::node_problems as sync_problems;

/// Settings of a conversion besides the tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Level of `metadata.version` that the controllers were formatted with.
    pub metadata_version: i16,
    /// The controllers' `password.encoder.secret`. Without one, passwords are copied encrypted, as a controller
    /// without one does.
    pub password_secret: Option<Secret>,
}

impl Default for Settings {
    fn default() -> Self {
        Self { metadata_version: HIGHEST_VERSION, password_secret: None }
    }
}

/// First level of `metadata.version` at which controllers can migrate (3.4-IV0).
const LOWEST_VERSION: i16 = 8;
/// The last one (3.9-IV0): 4.0 has no ZooKeeper.
const HIGHEST_VERSION: i16 = 21;

impl Settings {
    /// Returns the settings for a `metadata.version` or release name; `None` if it does not support the migration.
    pub fn for_version(name: &str) -> Option<Self> {
        let level = kr_kafka::features::version_level(name)?;
        let can_migrate = (LOWEST_VERSION..=HIGHEST_VERSION).contains(&level);
        can_migrate.then(|| Self { metadata_version: level, ..Self::default() })
    }
}

/// Outcome of a migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Everything is copied, and dual write begins.
    Complete,
    /// Everything is copied, but the synchronisation after it keeps failing, so dual write never begins.
    SyncFails(NodeProblem),
    /// The driver retries forever and never starts the copy.
    Waits(NodeProblem),
    /// The copy is aborted: the controller exits, and the next one hits the same error.
    Aborts(NodeProblem),
}

/// Result of converting a tree.
#[derive(Clone, Debug, PartialEq)]
pub struct Conversion {
    /// The copied records, in batches; after an abort, those that were written and rolled back.
    pub batches: Vec<Vec<MetadataRecord>>,
    /// Outcome.
    pub outcome: Outcome,
    /// True if the copy is aborted because a record or a batch does not fit into the metadata log.
    pub is_too_large: bool,
    /// Problems that the migration ignores, each as a sentence.
    pub warnings: BTreeSet<String>,
    /// Brokers in assignments and of configurations.
    pub brokers: BTreeSet<NodeId>,
}

impl Conversion {
    /// Number of copied records of each type, by the names in the driver's final log message (`TOPIC_RECORD`).
    pub fn counts(&self) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for record in self.batches.iter().flatten() {
            let mut name = String::new();
            for character in record.name().chars() {
                if character.is_uppercase() && !name.is_empty() {
                    name.push('_');
                }
                name.extend(character.to_uppercase());
            }
            *counts.entry(name).or_default() += 1;
        }
        counts
    }

    /// Describes the copied metadata in everyday words.
    pub fn describe(&self) -> String {
        let records = || self.batches.iter().flatten();
        let count = |is_counted: fn(&&MetadataRecord) -> bool| records().filter(is_counted).count();
        let users = records().filter_map(|record| match record {
            MetadataRecord::UserScramCredential(credential) => Some(&credential.name),
            _ => None,
        });

        let topics = counted(count(|record| matches!(record, MetadataRecord::Topic(_))), "topic");
        let partitions = counted(count(|record| matches!(record, MetadataRecord::Partition(_))), "partition");
        let others = [
            (count(|record| matches!(record, MetadataRecord::Config(_))), "config"),
            (count(|record| matches!(record, MetadataRecord::AccessControlEntry(_))), "ACL"),
            (count(|record| matches!(record, MetadataRecord::ClientQuota(_))), "quota"),
            (users.collect::<BTreeSet<_>>().len(), "user"),
            (count(|record| matches!(record, MetadataRecord::DelegationToken(_))), "delegation token"),
        ];

        let mut parts = vec![format!("{topics} with {partitions}")];
        parts.extend(
            others.into_iter().filter(|(count, _)| *count > 0).map(|(count, noun)| counted(count, noun)),
        );
        parts.join(", ")
    }

    /// The copied records as a checkpoint, which Kafka's metadata shell and a controller can load.
    pub fn checkpoint(&self, settings: &Settings) -> Vec<u8> {
        write_checkpoint(settings, self.batches.iter().flatten().cloned())
    }
}

/// Returns true for the result of [`Conversion::checkpoint`]. A controller's own snapshot has the time of its last batch.
pub fn is_checkpoint(bytes: &[u8]) -> bool {
    kr_metadata::snapshot::Snapshot::read(bytes).is_ok_and(|snapshot| snapshot.last_contained_ms == 0)
}

/// Writes the planned `metadata.version` and some records as a checkpoint.
fn write_checkpoint(settings: &Settings, records: impl Iterator<Item = MetadataRecord>) -> Vec<u8> {
    let level =
        FeatureLevelRecord { name: "metadata.version".to_owned(), feature_level: settings.metadata_version };
    let records: Vec<MetadataRecord> = std::iter::once(level.into()).chain(records).collect();
    kr_metadata::snapshot::write(&records, LeaderEpoch(0), 0)
}

/// Converts a cluster's metadata as the driver does. The outcome names the znode at which the driver waits, aborts the
/// copy, or fails in the synchronization that follows it.
pub fn convert(model: &Model, settings: &Settings) -> Conversion {
    let mut conversion = Conversion {
        batches: Vec::new(),
        outcome: Outcome::Complete,
        is_too_large: false,
        warnings: BTreeSet::new(),
        brokers: BTreeSet::new(),
    };
    if let Err(stop) = topics::wait_for_brokers(model) {
        conversion.outcome = Outcome::Waits(stop);
        return conversion;
    }

    let mut batches = Batches::default();
    let copied = topics::copy(model, settings, &mut batches, &mut conversion)
        .and_then(|()| configs::copy_brokers(model, settings, &mut batches, &mut conversion.brokers))
        .and_then(|()| quotas::copy(model, &mut batches))
        .and_then(|()| tokens::copy_producer_ids(model, &mut batches))
        .and_then(|()| acls::copy(model, &mut batches, &mut conversion.warnings))
        .and_then(|()| tokens::copy(model, &mut batches))
        .and_then(|()| batches.flush());
    if let Err(stop) = copied {
        conversion.outcome = Outcome::Aborts(stop);
    }
    conversion.is_too_large = batches.is_too_large;
    conversion.batches = batches.into_done();

    if conversion.outcome == Outcome::Complete
        && let Some(stop) =
            sync::stop(&conversion.batches, model).or_else(|| sync_problems(model).into_iter().next())
    {
        conversion.outcome = Outcome::SyncFails(stop);
    }
    conversion
}
