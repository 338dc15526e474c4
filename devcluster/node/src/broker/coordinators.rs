//! Driver of the group, transaction and share coordinators. Each kind keeps its data in an internal topic and has one
//! shard for each partition of the topic that this broker leads.
//!
//! It loads a shard when the broker becomes the leader, appends its records, reports their replication, and unloads the
//! shard when another broker leads. What differs between the kinds is in `group`, `txn` and `share`.

use std::collections::BTreeMap;

use kr_coordinator::{AppendId, Producer, Replayed};
use kr_log::Origin;
use kr_metadata::Delta;
use kr_wire::batch::{Batch, BatchBuilder, Batches, Limit};
use kr_wire::control::ControlRecord;
use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::KeyValue;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, ProducerId};
use kr_wire::primitives::DecodeError;
use kr_wire::time::{Mono, Now};

use super::replica::ReplicaDriver;
use super::replica::partition::Partition;
use super::replica::waits::{CoordinatorKind, Owner, ShardAppend};
use crate::output::Level;
use crate::partition_key::PartitionKey;
use crate::request::Token;

/// Number of bytes read at once while a coordinator is loaded.
const LOAD_BYTES: usize = 4 << 20;

/// State machine of the coordinators of one kind, as the driver uses it.
pub(crate) trait Shard: Sized {
    const KIND: CoordinatorKind;
    /// Topic with the data of the coordinators.
    const TOPIC: &'static str;
    /// Configs and other data for new shards.
    type Setup;
    /// Effect that the driver performs.
    type Output;

    /// Creates a shard that will be loaded.
    fn create(setup: &mut Self::Setup) -> Self;

    /// Applies a record of the partition, in log order.
    fn replay(&mut self, record: Replayed<'_>, at: Offset) -> Result<(), DecodeError>;

    /// Applies the end of a transaction in the partition.
    fn replay_end_transaction(&mut self, _producer: ProducerId, _committed: bool) {}

    /// Rejects all pending requests, because another broker is the leader.
    fn unload(&mut self);

    fn next_deadline(&self) -> Option<Mono>;

    fn tick(&mut self, now: Now);

    /// Reports the result of an append: the offset of its first record, or the error.
    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now);

    fn poll_output(&mut self) -> Option<Self::Output>;
}

/// Implements the methods of [`Shard`] that every shard also has itself, with the same names.
macro_rules! call_own_methods {
    () => {
        fn unload(&mut self) {
            Self::unload(self);
        }

        fn next_deadline(&self) -> Option<kr_wire::time::Mono> {
            Self::next_deadline(self)
        }

        fn tick(&mut self, now: Now) {
            Self::tick(self, now);
        }

        fn poll_output(&mut self) -> Option<Self::Output> {
            Self::poll_output(self)
        }
    };
}
pub(crate) use call_own_methods;

/// Coordinators of one kind on a broker.
pub(crate) struct Coordinators<S: Shard> {
    pub(crate) setup: S::Setup,
    shards: BTreeMap<PartitionId, Coordinator<S>>,
    /// Unanswered requests, by the ids that were passed to the shards. Each belongs to a client's request, and has a
    /// position within the response to it.
    requests: BTreeMap<u64, (Token, usize)>,
    next_request: u64,
}

struct Coordinator<S> {
    shard: S,
    led: Leadership,
    loaded: bool,
}

/// Leadership of a partition, to which a shard belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Leadership {
    pub(crate) key: PartitionKey,
    pub(crate) epoch: LeaderEpoch,
}

impl<S: Shard> Coordinators<S> {
    pub(crate) fn new(setup: S::Setup) -> Self {
        Self { setup, shards: BTreeMap::new(), requests: BTreeMap::new(), next_request: 0 }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.loaded().filter_map(|(_, shard)| shard.next_deadline()).min()
    }

    /// Returns the partitions that this broker coordinates, loaded or not.
    pub(crate) fn coordinated(&self) -> Vec<PartitionId> {
        self.shards.keys().copied().collect()
    }

    /// Returns the shards that are loaded.
    pub(crate) fn loaded(&self) -> impl Iterator<Item = (Leadership, &S)> {
        self.shards.values().filter(|c| c.loaded).map(|c| (c.led, &c.shard))
    }

    /// Returns the shard of a partition, loaded or not.
    pub(crate) fn shard_of(&mut self, key: PartitionKey) -> Option<&mut S> {
        self.shards.get_mut(&key.partition).filter(|c| c.led.key == key).map(|c| &mut c.shard)
    }

    /// Returns all shards, loaded or not.
    pub(crate) fn all_mut(&mut self) -> impl Iterator<Item = &mut S> {
        self.shards.values_mut().map(|c| &mut c.shard)
    }

    /// Returns the shard of a partition if this broker coordinates it, with an id for a request to the shard.
    /// [`answered`](Self::answered) returns `to` for this id.
    pub(crate) fn accept(
        &mut self,
        partition: PartitionId,
        to: (Token, usize),
    ) -> Option<(&mut S, kr_coordinator::Token)> {
        let coordinator = self.shards.get_mut(&partition)?;
        let id = self.next_request;
        self.next_request += 1;
        self.requests.insert(id, to);
        Some((&mut coordinator.shard, kr_coordinator::Token(id)))
    }

    /// Removes a request that a shard has answered. Returns the client's request, and the position of the shard's
    /// response within the response to it.
    pub(crate) fn answered(&mut self, id: kr_coordinator::Token) -> Option<(Token, usize)> {
        self.requests.remove(&id.0)
    }
}

/// Driver of one kind of coordinators. The provided methods are the same for all kinds.
pub(crate) trait CoordinatorDriver {
    type Shard: Shard;

    /// Returns the coordinators, and the replicas that store their records.
    fn parts(&mut self) -> (&mut Coordinators<Self::Shard>, ReplicaDriver<'_>);

    /// Activates a shard after all records were replayed.
    fn activate(&mut self, shard: &mut Self::Shard);

    /// Performs an output of the shard with this leadership.
    fn perform(&mut self, led: Leadership, output: <Self::Shard as Shard>::Output);

    fn coordinators(&mut self) -> &mut Coordinators<Self::Shard> {
        self.parts().0
    }

    /// Changes the shard of a partition if this broker coordinates it, and performs the resulting outputs.
    fn change_shard(&mut self, partition: PartitionId, change: impl FnOnce(&mut Self::Shard)) {
        if let Some(coordinator) = self.coordinators().shards.get_mut(&partition) {
            change(&mut coordinator.shard);
            self.drain_shard(partition);
        }
    }

    /// Like [`change_shard`](Self::change_shard), if the shard still belongs to the same leadership.
    fn change_shard_of(&mut self, led: Leadership, change: impl FnOnce(&mut Self::Shard)) {
        if self.coordinators().shards.get(&led.key.partition).is_some_and(|c| c.led == led) {
            self.change_shard(led.key.partition, change);
        }
    }

    /// Changes all loaded shards that `is_affected` selects, and performs the resulting outputs.
    fn change_shards(
        &mut self,
        is_affected: impl Fn(&Self::Shard) -> bool,
        change: impl Fn(&mut Self::Shard),
    ) {
        let affected = self.coordinators().loaded().filter(|(_, shard)| is_affected(shard));
        let partitions: Vec<PartitionId> = affected.map(|(led, _)| led.key.partition).collect();
        for partition in partitions {
            self.change_shard(partition, &change);
        }
    }

    /// Performs the outputs of a shard.
    fn drain_shard(&mut self, partition: PartitionId) {
        while let Some(coordinator) = self.coordinators().shards.get_mut(&partition)
            && let Some(output) = coordinator.shard.poll_output()
        {
            let led = coordinator.led;
            self.perform(led, output);
        }
    }

    /// Appends records of a shard to its partition as one batch, in a transaction if `transaction` is set. The shard gets
    /// the result under `id`: an error at once, and otherwise after the replication.
    fn append_of_shard(
        &mut self,
        led: Leadership,
        id: AppendId,
        records: &[KeyValue],
        transaction: Option<Producer>,
    ) {
        let (coordinators, mut driver) = self.parts();
        let now = driver.env.now;
        let Leadership { key, epoch } = led;

        let batch = BatchBuilder::new(Offset::ZERO);
        let mut batch = match transaction {
            Some(Producer { id, epoch }) => batch.producer(id, epoch, None).transactional(),
            None => batch.base_sequence(0),
        };
        for (record_key, value) in records {
            batch.push(now.wall_ms, Some(record_key), value.as_deref(), &[]);
        }

        let appended = driver.replicas.append_own(key, epoch, &batch.build(), Origin::Coordinator, now);
        driver.handle_storage_errors();
        match appended {
            Ok(end) => {
                let count = i64::try_from(records.len()).unwrap_or(i64::MAX);
                let partition = key.partition;
                let first = Offset(end.0 - count);
                let owner = Owner::Coordinator(ShardAppend { kind: Self::Shard::KIND, partition, id, first });
                // The shards have their own timeouts for requests.
                let no_deadline = Mono(u64::MAX);
                driver.replicas.appends.add(key, end, epoch, owner, no_deadline);

                // The transaction is in the log now, so its further writes need no verification.
                if let (Some(producer), Some(partition)) = (transaction, driver.replicas.untouched(key)) {
                    partition.verified.transaction_began(producer.id);
                }
                driver.advance_high_watermark(key);
            }
            Err(code) => {
                if let Some(coordinator) = coordinators.shards.get_mut(&key.partition) {
                    coordinator.shard.appended(id, Err(code), now);
                }
            }
        }
    }

    /// Reports the result of an append to its shard.
    fn shard_append_decided(&mut self, append: ShardAppend, code: ErrorCode) {
        let result = match code {
            // The high watermark has passed the records, so they are in the log even if the ISR has shrunk since then.
            ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND => Ok(append.first),
            code => code.ok().map(|()| append.first),
        };
        let now = self.parts().1.env.now;
        self.change_shard(append.partition, |shard| shard.appended(append.id, result, now));
    }

    /// Runs the timers of all shards.
    fn tick_coordinators(&mut self) {
        let now = self.parts().1.env.now;
        let is_due = |shard: &Self::Shard| shard.next_deadline().is_some_and(|at| at <= now.mono);
        self.change_shards(is_due, |shard| shard.tick(now));
    }

    /// Creates and unloads shards, because they move with the leaders of their partitions and end with their topic.
    fn move_coordinators(&mut self, delta: &Delta) {
        for topic in delta.deleted.iter().filter(|topic| &*topic.name == Self::Shard::TOPIC) {
            for partition in topic.partitions.keys() {
                self.move_coordinator(PartitionKey { topic: topic.id, partition: *partition });
            }
        }
        for change in delta.partitions.iter().filter(|change| &*change.topic == Self::Shard::TOPIC) {
            self.move_coordinator(PartitionKey { topic: change.topic_id, partition: change.partition });
        }
    }

    fn move_coordinator(&mut self, key: PartitionKey) {
        let (coordinators, driver) = self.parts();
        let led = driver.replicas.get(key).filter(|p| p.is_leader()).map(|p| p.assignment.leader_epoch);
        if led == coordinators.shards.get(&key.partition).map(|c| c.led.epoch) {
            return;
        }
        self.change_shard(key.partition, Shard::unload);
        let coordinators = self.coordinators();
        coordinators.shards.remove(&key.partition);
        if let Some(epoch) = led {
            let shard = Shard::create(&mut coordinators.setup);
            let coordinator = Coordinator { shard, led: Leadership { key, epoch }, loaded: false };
            coordinators.shards.insert(key.partition, coordinator);
        }
    }

    /// Loads the shards whose partitions can be read completely. Returns `true` if there was one.
    ///
    /// The high watermark of a new leader may be behind that of the previous one. A shard is therefore loaded only after
    /// all records of earlier epochs are known to be committed.
    fn load_coordinators(&mut self) -> bool {
        let (coordinators, driver) = self.parts();
        let unloaded = coordinators.shards.values().filter(|c| !c.loaded);
        let mut ready: Vec<PartitionKey> = unloaded.map(|c| c.led.key).collect();
        ready.retain(|key| {
            let partition = driver.replicas.get(*key);
            partition.is_some_and(|p| p.leader().is_some_and(|l| p.high_watermark() >= l.epoch_start))
        });
        for key in &ready {
            self.load_coordinator(*key);
            self.drain_shard(key.partition);
        }
        !ready.is_empty()
    }

    fn load_coordinator(&mut self, key: PartitionKey) {
        let (coordinators, driver) = self.parts();
        let Some(replica) = driver.replicas.get(key) else { return };
        let Some(mut coordinator) = coordinators.shards.remove(&key.partition) else { return };
        if let Err(reason) = replay_batches(replica, |batch| replay(&mut coordinator.shard, batch)) {
            driver
                .env
                .log(Level::Error, format!("cannot load {}-{}: {reason}", Self::Shard::TOPIC, key.partition));
        }
        coordinator.loaded = true;
        self.activate(&mut coordinator.shard);
        self.coordinators().shards.insert(key.partition, coordinator);
    }
}

/// Calls `each` for the batches of a partition up to its high watermark. Batches that cause an error are skipped,
/// because later ones must still be applied. Returns the first error.
fn replay_batches(
    replica: &Partition,
    mut each: impl FnMut(&Batch<'_>) -> Result<(), String>,
) -> Result<(), String> {
    let end = replica.high_watermark();
    let mut at = replica.log.start_offset();
    let mut result = Ok(());
    while at < end {
        let bytes = replica.log.read(at, LOAD_BYTES, true, end).map_err(|error| error.to_string())?;
        let before = at;
        for batch in Batches::new(&bytes) {
            let batch = batch.map_err(|error| error.to_string())?;
            at = batch.header.next_offset();
            result = result.and(each(&batch));
        }
        if at == before {
            break;
        }
    }
    result
}

/// Replays a batch. Unreadable records are skipped, and the first error is returned.
fn replay<S: Shard>(shard: &mut S, batch: &Batch<'_>) -> Result<(), String> {
    let header = &batch.header;
    let payload = batch.payload(Limit::default()).map_err(|error| error.to_string())?;
    let producer = if header.attributes.is_transactional() { header.producer_id } else { None };

    let mut result = Ok(());
    for record in payload.records() {
        let record = record.map_err(|error| error.to_string())?;
        if header.attributes.is_control() {
            let marker =
                ControlRecord::decode(record.key, record.value).map_err(|error| error.to_string())?;
            if let Some(producer) = producer {
                shard.replay_end_transaction(producer, matches!(marker, ControlRecord::Commit(_)));
            }
            continue;
        }
        let Some(key) = record.key else { continue };
        let replayed = Replayed { key, value: record.value, producer };
        result = result.and(shard.replay(replayed, record.offset).map_err(|error| error.to_string()));
    }
    result
}
