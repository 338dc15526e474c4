//! Performs the writes of transactions, after the transaction coordinator has confirmed their partitions.

use std::collections::BTreeMap;

use kr_coordinator::{Producer, TopicPartition};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::time::Mono;

use super::{Codes, Question, Refused, TxnClient, TxnWrite, Work, codes, request, stale};
use crate::handlers::{produce, txn_offset_commit};
use crate::links::{CallTag, Purpose};
use crate::node::Node;
use crate::replica::partition::PartitionKey;

impl Node {
    /// Adds a write to the queue of its producer. It is performed when its turn has come and its partitions belong to
    /// the transaction.
    pub(crate) fn write_in_transaction(&mut self, write: TxnWrite) {
        let id = write.producer.id;
        let Some(broker) = &mut self.broker else { return };
        let queue = broker.txn_writes.queues.entry(id).or_default();
        queue.writes.push_back(write);
        if queue.asked.is_none() {
            self.run_txn_writes(id);
        }
    }

    /// Performs the writes of a producer until one has to wait.
    fn run_txn_writes(&mut self, id: ProducerId) {
        while let Some(broker) = &self.broker
            && let Some(write) = broker.txn_writes.queues.get(&id).and_then(|queue| queue.writes.front())
        {
            if self.conns.is_waiting(write.ctx.token) {
                let unconfirmed = self.unconfirmed(write);
                if !unconfirmed.is_empty() {
                    if self.ask_about_write(id, unconfirmed, self.now.mono) {
                        return;
                    }
                    continue;
                }
            }
            self.perform_write(id, &Refused::new());
        }
        if let Some(broker) = &mut self.broker {
            broker.txn_writes.queues.remove(&id);
        }
    }

    /// Returns the partitions of a write that this broker leads and in which the producer has no open transaction.
    fn unconfirmed(&self, write: &TxnWrite) -> BTreeMap<TopicPartition, PartitionKey> {
        let Some(broker) = &self.broker else { return BTreeMap::new() };
        let Producer { id, epoch } = write.producer;
        let hosted = write.partitions.keys().filter_map(|key| broker.replicas.get(*key));
        hosted
            .filter(|partition| partition.is_leader() && !partition.log.has_open_transaction(id, epoch))
            .map(|partition| {
                let at =
                    TopicPartition { topic: partition.topic.clone(), partition: partition.key.partition };
                (at, partition.key)
            })
            .collect()
    }

    /// Sends a request to the coordinator for the first write of a producer. Returns `false` if the write does not have
    /// to wait: it was rejected because there is no coordinator, or performed because writes are not verified.
    fn ask_about_write(
        &mut self,
        id: ProducerId,
        partitions: BTreeMap<TopicPartition, PartitionKey>,
        since: Mono,
    ) -> bool {
        let verifies = self.view().configs().broker_bool("transaction.partition.verification.enable");
        let Some(broker) = &mut self.broker else { return false };
        let Some(queue) = broker.txn_writes.queues.get_mut(&id) else { return false };
        let Some(write) = queue.writes.front() else { return false };
        for key in partitions.values() {
            if let Some(partition) = broker.replicas.untouched(*key) {
                partition.verified.begin(write.first_write(*key));
            }
        }
        let stale = stale(&broker.replicas, write.producer, partitions.values());
        let is_trusted = !verifies && write.client != TxnClient::Implicit;
        if is_trusted || stale.len() == partitions.len() {
            self.perform_write(id, &stale);
            return false;
        }
        let current = partitions.iter().filter(|(_, key)| !stale.contains_key(key)).map(|(at, _)| at);
        let request = request(write, current);
        let transactional_id = write.transactional_id.clone();
        let call = broker.txn_writes.next_call;
        broker.txn_writes.next_call += 1;
        queue.asked = Some(Question { call, since, partitions });
        let tag = CallTag::TxnPartitions { producer: id, call };
        let request = RequestKind::AddPartitionsToTxn(request);
        let coordinator = self.transaction_coordinator(&transactional_id);
        if coordinator.is_some_and(|node| self.call_broker(Purpose::Transactions(node), tag, request)) {
            return true;
        }
        let asked = self.broker.as_mut().and_then(|b| b.txn_writes.queues.get_mut(&id)?.asked.take());
        let keys = asked.into_iter().flat_map(|question| question.partitions.into_values());
        let refused = keys.map(|key| (key, ErrorCode::COORDINATOR_NOT_AVAILABLE)).collect();
        self.perform_write(id, &refused);
        false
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
        let now = self.now.mono;
        let Some(broker) = &mut self.broker else { return };
        let Some(queue) = broker.txn_writes.queues.get_mut(&id) else { return };
        let Some(question) = queue.asked.take_if(|question| question.call == call) else { return };
        let Some(write) = queue.writes.front() else { return };
        let client = write.client;
        let mut refused = stale(&broker.replicas, write.producer, question.partitions.values());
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
        if is_busy && now - question.since < self.settings.txn_retry_limit {
            broker.txn_writes.retries.insert((now + self.settings.txn_retry_backoff, id));
            queue.asked = Some(question);
            return;
        }
        self.perform_write(id, &refused);
        self.run_txn_writes(id);
    }

    /// Repeats requests for writes that came before the previous transaction was complete.
    pub(crate) fn tick_txn_writes(&mut self) {
        let now = self.now.mono;
        while let Some(broker) = &mut self.broker
            && let Some((at, id)) = broker.txn_writes.retries.first().copied()
            && at <= now
        {
            broker.txn_writes.retries.pop_first();
            let queue = broker.txn_writes.queues.get_mut(&id);
            if let Some(Question { since, partitions, .. }) = queue.and_then(|queue| queue.asked.take())
                && !self.ask_about_write(id, partitions, since)
            {
                self.run_txn_writes(id);
            }
        }
    }

    /// Removes the first write of a producer from its queue and performs it, unless the client has disconnected.
    fn perform_write(&mut self, id: ProducerId, refused: &Refused) {
        let Some(broker) = &mut self.broker else { return };
        let Some(queue) = broker.txn_writes.queues.get_mut(&id) else { return };
        let Some(write) = queue.writes.pop_front() else { return };
        if !self.conns.is_waiting(write.ctx.token) {
            return;
        }
        let Some((view, broker)) = self.broker_parts() else { return };
        let replicas = &mut broker.replicas;
        let action = match write.work {
            Work::Produce(request) => produce::perform(&view, replicas, &write.ctx, &request, refused).into(),
            Work::OffsetCommit(commit) => {
                txn_offset_commit::perform(&view, replicas, &write.ctx, write.producer, commit, refused)
            }
        };
        let answer = self.perform_action(&write.ctx, action);
        self.answer(write.ctx.token, answer);
    }
}
