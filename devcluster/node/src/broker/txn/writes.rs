//! Transactional writes that wait until their partition belongs to the transaction (KIP-890; Kafka:
//! `AddPartitionsToTxnManager`).
//!
//! Only the first write of a transaction to a partition requires a request to the transaction coordinator. For clients
//! with transaction protocol version 2, this request adds the partition. Older clients add it themselves, and the
//! request verifies it. The writes of a producer stay in order: while one waits, all later ones wait too.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kr_coordinator::{Producer, TopicPartition};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use kr_wire::messages::{AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, TopicName, TransactionalId};
use kr_wire::produce::ProduceRequest;
use kr_wire::time::Mono;

use super::TxnDriver;
use crate::broker::coordinators::CoordinatorDriver;
use crate::broker::group::offsets::KnownCommit;
use crate::broker::replica::verified::{FirstWrite, RefusedPartitions};
use crate::broker::replica::{Replicas, produce};
use crate::network::links::{CallTag, Purpose};
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};

/// Type of a client, derived from the version of its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TxnClient {
    /// Adds partitions itself, and does not support TRANSACTION_ABORTABLE.
    Old,
    /// Adds partitions itself.
    Verified,
    /// Relies on the broker to add partitions (transaction protocol version 2).
    Implicit,
}

/// Request that writes in a transaction.
#[derive(Debug)]
pub(crate) enum Work {
    Produce(ProduceRequest),
    OffsetCommit(KnownCommit),
}

/// Write with its transaction.
#[derive(Debug)]
pub(crate) struct TxnWrite {
    pub(crate) ctx: Context,
    pub(crate) transactional_id: String,
    pub(crate) producer: Producer,
    pub(crate) client: TxnClient,
    /// Partitions to write to, with the first sequence number for each.
    pub(crate) partitions: BTreeMap<PartitionKey, i32>,
    pub(crate) work: Work,
}

/// Waiting writes of each producer, in order.
#[derive(Debug, Default)]
pub(crate) struct TxnWrites {
    queues: BTreeMap<ProducerId, Queue>,
    retries: BTreeSet<(Mono, ProducerId)>,
    next_call: u64,
}

#[derive(Debug, Default)]
struct Queue {
    writes: VecDeque<TxnWrite>,
    /// Pending request to the transaction coordinator for the first write.
    asked: Option<Question>,
}

/// Request to the transaction coordinator.
#[derive(Debug)]
struct Question {
    call: u64,
    /// Time of the first request for the same write.
    since: Mono,
    partitions: BTreeMap<TopicPartition, PartitionKey>,
}

/// Error codes by topic and partition.
type Codes = BTreeMap<TopicPartition, ErrorCode>;

impl TxnWrites {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.retries.first().map(|(at, _)| *at)
    }
}

impl TxnWrite {
    fn first_write(&self, key: PartitionKey) -> FirstWrite {
        FirstWrite {
            producer: self.producer.id,
            epoch: self.producer.epoch,
            sequence: self.partitions.get(&key).copied().unwrap_or_default(),
            begins_at_zero: self.client == TxnClient::Implicit,
        }
    }
}

impl TxnClient {
    /// Converts the error of the coordinator to the error that the client expects.
    fn error(self, code: ErrorCode) -> ErrorCode {
        match code {
            ErrorCode::PRODUCER_FENCED => ErrorCode::INVALID_PRODUCER_EPOCH,
            ErrorCode::TRANSACTION_ABORTABLE if self == Self::Old => ErrorCode::INVALID_TXN_STATE,
            code => code,
        }
    }
}

/// Returns the partitions in which the producer has a newer epoch. Their writes are rejected without a request to the
/// coordinator.
fn stale<'a>(
    replicas: &Replicas,
    producer: Producer,
    partitions: impl Iterator<Item = &'a PartitionKey>,
) -> RefusedPartitions {
    let is_stale = |key: &&PartitionKey| {
        let epoch = replicas.get(**key).and_then(|partition| partition.log.producer_epoch(producer.id));
        epoch.is_some_and(|epoch| producer.epoch < epoch)
    };
    partitions.filter(is_stale).map(|key| (*key, ErrorCode::INVALID_PRODUCER_EPOCH)).collect_map()
}

fn request<'a>(
    write: &TxnWrite,
    partitions: impl Iterator<Item = &'a TopicPartition>,
) -> AddPartitionsToTxnRequest {
    let mut topics = Vec::<AddPartitionsToTxnTopic>::new();
    for at in partitions {
        match topics.last_mut() {
            Some(last) if last.name.as_str() == at.topic => last.partitions.push(at.partition.0),
            _ => topics.push(
                AddPartitionsToTxnTopic::default()
                    .with_name(TopicName(StrBytes::from_string(at.topic.clone())))
                    .with_partitions(vec![at.partition.0]),
            ),
        }
    }
    let transaction = AddPartitionsToTxnTransaction::default()
        .with_transactional_id(TransactionalId(StrBytes::from_string(write.transactional_id.clone())))
        .with_producer_id(write.producer.id.0.into())
        .with_producer_epoch(write.producer.epoch)
        .with_verify_only(write.client != TxnClient::Implicit)
        .with_topics(topics);
    AddPartitionsToTxnRequest::default().with_transactions(vec![transaction])
}

fn codes(response: &AddPartitionsToTxnResponse) -> Result<Codes, ErrorCode> {
    ErrorCode(response.error_code).ok()?;
    let topics = response.results_by_transaction.iter().flat_map(|transaction| &transaction.topic_results);
    let mut codes = Codes::new();
    for topic in topics {
        for result in &topic.results_by_partition {
            let topic = topic.name.to_string();
            let at = TopicPartition { topic, partition: result.partition_index.into() };
            codes.insert(at, ErrorCode(result.partition_error_code));
        }
    }
    Ok(codes)
}

impl TxnDriver<'_> {
    /// Adds a write to the queue of its producer. It is performed when its turn has come and its partitions belong to
    /// the transaction.
    pub(crate) fn write_in_transaction(&mut self, write: TxnWrite) -> Answer {
        let id = write.producer.id;
        let queue = self.transactions.writes.queues.entry(id).or_default();
        queue.writes.push_back(write);
        if queue.asked.is_none() {
            self.run_txn_writes(id);
        }
        Answer::Later
    }

    /// Performs the writes of a producer until one has to wait.
    fn run_txn_writes(&mut self, id: ProducerId) {
        while let Some(write) =
            self.transactions.writes.queues.get(&id).and_then(|queue| queue.writes.front())
        {
            if self.env.conns.is_waiting(write.ctx.token) {
                let unconfirmed = self.unconfirmed(write);
                if !unconfirmed.is_empty() {
                    if self.ask_about_write(id, unconfirmed, self.env.now.mono) {
                        return;
                    }
                    continue;
                }
            }
            self.perform_write(id, &RefusedPartitions::new());
        }
        self.transactions.writes.queues.remove(&id);
    }

    /// Returns the partitions of a write that this broker leads and in which the producer has no open transaction.
    fn unconfirmed(&self, write: &TxnWrite) -> BTreeMap<TopicPartition, PartitionKey> {
        let Producer { id, epoch } = write.producer;
        let hosted = write.partitions.keys().filter_map(|key| self.replicas.get(*key));
        hosted
            .filter(|partition| partition.is_leader() && !partition.log.has_open_transaction(id, epoch))
            .map(|partition| {
                let at =
                    TopicPartition { topic: partition.topic.to_string(), partition: partition.key.partition };
                (at, partition.key)
            })
            .collect_map()
    }

    /// Asks the coordinator to confirm these partitions for the oldest waiting write of a producer. `since` is the
    /// time of the first such request for this write.
    ///
    /// Returns `false` if the write does not have to wait: it was rejected because there is no coordinator or the
    /// producer's epoch is stale, or performed because writes are not verified.
    fn ask_about_write(
        &mut self,
        id: ProducerId,
        partitions: BTreeMap<TopicPartition, PartitionKey>,
        since: Mono,
    ) -> bool {
        let verifies = self.view().configs().broker_bool("transaction.partition.verification.enable");
        let Some(queue) = self.transactions.writes.queues.get_mut(&id) else { return false };
        let Some(write) = queue.writes.front() else { return false };
        for key in partitions.values() {
            if let Some(partition) = self.replicas.untouched(*key) {
                partition.verified.begin(write.first_write(*key));
            }
        }

        let stale_partitions = stale(self.replicas, write.producer, partitions.values());
        // With transaction protocol version 2, this request adds the partitions to the transaction. It is never skipped.
        let skips_verification = !verifies && write.client != TxnClient::Implicit;
        let are_all_stale = stale_partitions.len() == partitions.len();
        if skips_verification || are_all_stale {
            self.perform_write(id, &stale_partitions);
            return false;
        }

        let to_confirm =
            partitions.iter().filter(|(_, key)| !stale_partitions.contains_key(key)).map(|(at, _)| at);
        let request = request(write, to_confirm);
        let transactional_id = write.transactional_id.clone();
        let call = self.transactions.writes.next_call;
        self.transactions.writes.next_call += 1;
        queue.asked = Some(Question { call, since, partitions });

        let tag = CallTag::TxnPartitions { producer: id, call };
        let request = RequestKind::AddPartitionsToTxn(request);
        let coordinator = self.transaction_coordinator(&transactional_id);
        let is_sent = coordinator
            .is_some_and(|node| self.env.call_broker(self.quorum, Purpose::Transactions(node), tag, request));
        if !is_sent {
            self.reject_unconfirmed_write(id);
        }
        is_sent
    }

    /// Rejects the oldest waiting write of a producer in all partitions that needed the answer of the coordinator, which
    /// cannot be reached.
    fn reject_unconfirmed_write(&mut self, id: ProducerId) {
        let asked = self.transactions.writes.queues.get_mut(&id).and_then(|queue| queue.asked.take());
        let keys = asked.into_iter().flat_map(|question| question.partitions.into_values());
        let refused = keys.map(|key| (key, ErrorCode::COORDINATOR_NOT_AVAILABLE)).collect_map();
        self.perform_write(id, &refused);
    }

    /// Handles the response of the coordinator, or `None` if there is none.
    pub(crate) fn txn_partitions_answered(
        &mut self,
        id: ProducerId,
        call: u64,
        response: Option<ResponseKind>,
    ) {
        let codes = match response {
            Some(ResponseKind::AddPartitionsToTxn(response)) => codes(&response),
            _ => Err(ErrorCode::NETWORK_EXCEPTION),
        };
        self.write_decided(id, call, codes);
    }

    fn write_decided(&mut self, id: ProducerId, call: u64, codes: Result<Codes, ErrorCode>) {
        let now = self.env.now.mono;
        let Some(queue) = self.transactions.writes.queues.get_mut(&id) else { return };
        let Some(question) = queue.asked.take_if(|question| question.call == call) else { return };
        let Some(write) = queue.writes.front() else { return };
        let client = write.client;
        let mut refused = stale(self.replicas, write.producer, question.partitions.values());
        for (at, key) in &question.partitions {
            if refused.contains_key(key) {
                continue;
            }
            let code = match &codes {
                Ok(codes) => codes.get(at).copied().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR),
                Err(code) => *code,
            };
            if !code.is_ok() {
                refused.insert(*key, client.error(code));
            }
        }
        // The markers of the previous transaction are still being written. The next transaction can begin soon.
        let is_busy = refused.values().any(|code| *code == ErrorCode::CONCURRENT_TRANSACTIONS);
        if is_busy && now - question.since < self.env.settings.txn_retry_limit {
            self.transactions.writes.retries.insert((now + self.env.settings.txn_retry_backoff, id));
            queue.asked = Some(question);
            return;
        }
        self.perform_write(id, &refused);
        self.run_txn_writes(id);
    }

    /// Repeats requests for writes that came before the previous transaction was complete.
    pub(crate) fn tick_txn_writes(&mut self) {
        let now = self.env.now.mono;
        while let Some((at, id)) = self.transactions.writes.retries.first().copied()
            && at <= now
        {
            self.transactions.writes.retries.pop_first();
            let queue = self.transactions.writes.queues.get_mut(&id);
            if let Some(Question { since, partitions, .. }) = queue.and_then(|queue| queue.asked.take())
                && !self.ask_about_write(id, partitions, since)
            {
                self.run_txn_writes(id);
            }
        }
    }

    /// Removes the first write of a producer from its queue and performs it, unless the client has disconnected.
    fn perform_write(&mut self, id: ProducerId, refused: &RefusedPartitions) {
        let Some(queue) = self.transactions.writes.queues.get_mut(&id) else { return };
        let Some(write) = queue.writes.pop_front() else { return };
        if !self.env.conns.is_waiting(write.ctx.token) {
            return;
        }
        let answer = match write.work {
            Work::Produce(request) => {
                produce::append(&self.quorum.view(self.env), self.replicas, &write.ctx, &request, refused)
            }
            Work::OffsetCommit(commit) => {
                self.commit_offsets(&write.ctx, write.producer, write.client, commit, refused)
            }
        };
        self.parts().1.handle_storage_errors();
        self.env.answer(write.ctx.token, answer);
    }
}
