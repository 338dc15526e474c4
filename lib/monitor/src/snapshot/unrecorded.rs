//! Data that is polled only for the pages that show it, and that recordings do not contain: write rates, the sizes of moving
//! replicas, the readers and all configs of a topic, transactional ids, and ACLs. The diagnosis must not depend on it.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{Acl, ConfigSource, TransactionDescription, TransactionListing};
use kr_ops::topic::writes::LastWrite;
use kr_wire::ids::{LeaderEpoch, Offset};

use super::move_sizes::{MoveProgress, MoveSizes};
use super::shared::Shared;
use super::throughput::{Throughput, TopicMeasurement};
use crate::snapshot::{Known, Time, UnknownReason};

/// Result of a poll that is not recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnrecordedObservation {
    /// Measurements of some topics; others keep their previous ones.
    Throughput(Vec<TopicMeasurement>),
    /// Groups of all topics.
    Readers(Readers),
    /// Configs of one topic.
    Configs(EffectiveConfigs),
    /// All transactional ids.
    Transactions(Known<TransactionList>),
    /// All ACLs.
    Acls(Known<AclList>),
    /// Sizes of all partitions that are being reassigned.
    MoveSizes(Known<Vec<MoveProgress>>),
    /// Epoch that the metadata log shows only after a poll has reported its election.
    LateEpoch(EpochStart),
}

/// Start of an epoch in the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EpochStart {
    /// Offset of its first record.
    pub offset: Offset,
    /// Epoch.
    pub epoch: LeaderEpoch,
    /// Epoch of the record before it.
    pub previous: Option<LeaderEpoch>,
}

/// Groups that read each topic or have committed offsets in it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Readers {
    /// Sorted group ids by topic.
    pub by_topic: BTreeMap<Arc<str>, Vec<Arc<str>>>,
    /// Reason why groups may be missing.
    pub gap: Option<UnknownReason>,
}

/// All configs of a topic, including those that it inherits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveConfigs {
    /// Topic name.
    pub topic: Arc<str>,
    /// Configs that are set on the topic, then the others; each part by name.
    pub configs: Known<Vec<EffectiveConfig>>,
    /// Last write to the topic, which the same poll looks up.
    pub last_write: LastWrite,
}

/// Config with the value in effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveConfig {
    /// Name.
    pub name: Arc<str>,
    /// Value; `None` if it is secret or not set.
    pub value: Option<Arc<str>>,
    /// Source of the value.
    pub source: ConfigSource,
}

/// Transactional ids of all coordinators.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransactionList {
    /// Transactional ids in ascending order.
    pub listed: Vec<TransactionListing>,
    /// Details by id. A long list has them only for some ids, first of all those with an open transaction.
    pub described: BTreeMap<String, TransactionDescription>,
    /// Sentence that says why the list may be incomplete.
    pub gap: Option<Arc<str>>,
}

/// ACLs of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AclList {
    /// ACLs in ascending order, which is by resource.
    pub acls: Vec<Arc<Acl>>,
    /// Reason why the cluster stores ACLs but does not enforce them.
    pub not_enforced: Option<&'static str>,
}

/// Latest result of a poll with its time; absent before the first one.
pub type Polled<T> = Option<(Time, Arc<T>)>;

/// Latest results of the polls that are not recorded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unrecorded {
    throughput: Shared<BTreeMap<Arc<str>, Arc<Throughput>>>,
    /// Groups of all topics.
    pub readers: Polled<Readers>,
    configs: Polled<EffectiveConfigs>,
    /// Transactional ids.
    pub transactions: Polled<Known<TransactionList>>,
    /// ACLs.
    pub acls: Polled<Known<AclList>>,
    /// Epochs whose events have no offset.
    pub late_epochs: Shared<Vec<EpochStart>>,
    pub(crate) move_sizes: Shared<MoveSizes>,
}

impl Unrecorded {
    /// Applies the result of a poll.
    pub fn observe(&mut self, at: Time, observation: UnrecordedObservation) {
        match observation {
            UnrecordedObservation::Throughput(measurements) => {
                self.throughput.retain(|_, known| known.is_current(at));
                for measurement in measurements {
                    let topic = Arc::clone(&measurement.topic);
                    let before = self.throughput.get(&topic).map(|known| &**known);
                    let after = Throughput::after(before, at, measurement);
                    self.throughput.insert(topic, Arc::new(after));
                }
            }
            UnrecordedObservation::Readers(readers) => self.readers = Some((at, Arc::new(readers))),
            UnrecordedObservation::Configs(configs) => self.configs = Some((at, Arc::new(configs))),
            UnrecordedObservation::Transactions(list) => self.transactions = Some((at, Arc::new(list))),
            UnrecordedObservation::MoveSizes(rows) => self.move_sizes.observe(at, rows),
            UnrecordedObservation::LateEpoch(start) => self.late_epochs.push(start),
            UnrecordedObservation::Acls(list) => self.acls = Some((at, Arc::new(list))),
        }
    }

    /// Returns the measurements of a topic, unless they are outdated.
    pub fn throughput(&self, topic: &str, now: Time) -> Option<&Throughput> {
        self.throughput.get(topic).map(|known| &**known).filter(|known| known.is_current(now))
    }

    /// Returns the known groups of a topic.
    pub fn readers_of(&self, topic: &str) -> &[Arc<str>] {
        self.readers.as_ref().and_then(|(_, readers)| readers.by_topic.get(topic)).map_or(&[], Vec::as_slice)
    }

    /// Returns the configs of a topic with their time, if it is the topic that was polled last.
    pub fn configs_of(&self, topic: &str) -> Option<(Time, &Known<Vec<EffectiveConfig>>)> {
        let (at, found) = self.configs.as_ref().filter(|(_, found)| *found.topic == *topic)?;
        Some((*at, &found.configs))
    }

    /// Describes the last write of a topic as of its poll, if it is the topic that was polled last.
    pub fn last_write_of(&self, topic: &str) -> Option<String> {
        let (at, found) = self.configs.as_ref().filter(|(_, found)| *found.topic == *topic)?;
        Some(found.last_write.describe(jiff::Timestamp::from_millisecond(at.0).ok()?))
    }
}

/// Returns the value of a poll if there is one and it succeeded.
pub fn known<T>(polled: &Polled<Known<T>>) -> Option<&T> {
    polled.as_ref().and_then(|(_, result)| (**result).as_ref().ok())
}
