//! Transactions on a broker, in the order of their steps:
//!
//! 1. [`producer_ids`] provides the id of a producer.
//! 2. [`writes`] holds records and offsets ([`offset_commit`]) back until their partition belongs to the transaction.
//! 3. [`requests`] passes EndTxn and other requests to the coordinator. This file performs its outputs.
//! 4. [`marker_calls`] sends the markers to the leaders of the partitions, where [`marker_writes`] appends them.

use kr_coordinator::{AppendId, Replayed, TxnConfig, TxnOutput, TxnRequest, TxnShard, partition_for};
use kr_kafka::features::TRANSACTION_VERSION;
use kr_kafka::topic_name;
use kr_metadata::Delta;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId};
use kr_wire::primitives::DecodeError;
use kr_wire::time::{Mono, Now};

use self::marker_calls::MarkerCalls;
use self::marker_writes::MarkerWaits;
use self::producer_ids::ProducerIds;
use self::responses::TxnWaits;
use self::writes::TxnWrites;
use super::auto_create::AutoCreate;
use super::coordinators::{CoordinatorDriver, Coordinators, Leadership, Shard, call_own_methods};
use super::group::{GroupDriver, Groups};
use super::replica::waits::CoordinatorKind;
use super::replica::{ReplicaDriver, Replicas};
use super::share::Shares;
use crate::config::Settings;
use crate::env::Env;
use crate::quorum::Quorum;
use crate::request::Token;
use crate::view::ClusterView;

pub(crate) mod marker_calls;
pub(crate) mod marker_writes;
pub(crate) mod offset_commit;
pub(crate) mod producer_ids;
pub(crate) mod requests;
pub(crate) mod responses;
pub(crate) mod writes;

/// State of transactions on a broker, as their coordinator and as the leader of their partitions.
pub(crate) struct Transactions {
    coordinators: Coordinators<TxnShard>,
    waits: TxnWaits,
    producer_ids: ProducerIds,
    writes: TxnWrites,
    marker_calls: MarkerCalls,
    marker_waits: MarkerWaits,
}

impl Transactions {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            coordinators: Coordinators::new(settings.transactions.clone()),
            waits: TxnWaits::new(),
            producer_ids: ProducerIds::default(),
            writes: TxnWrites::default(),
            marker_calls: MarkerCalls::default(),
            marker_waits: MarkerWaits::new(),
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let deadlines = [
            self.coordinators.next_deadline(),
            self.writes.next_deadline(),
            self.producer_ids.next_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}

/// Transactions with the parts of the node that they use. Groups take part through their committed offsets.
pub(crate) struct TxnDriver<'a> {
    pub(crate) transactions: &'a mut Transactions,
    pub(crate) groups: &'a mut Groups,
    pub(crate) shares: &'a mut Shares,
    pub(crate) replicas: &'a mut Replicas,
    pub(crate) auto_create: &'a mut AutoCreate,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

impl Shard for TxnShard {
    const KIND: CoordinatorKind = CoordinatorKind::Transactions;
    const TOPIC: &'static str = topic_name::TRANSACTION_STATE;
    type Setup = TxnConfig;
    type Output = TxnOutput;

    fn create(config: &mut TxnConfig) -> Self {
        Self::new(config.clone())
    }

    fn replay(&mut self, record: Replayed<'_>, _at: Offset) -> Result<(), DecodeError> {
        TxnShard::replay(self, record)
    }

    call_own_methods!();

    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        TxnShard::appended(self, id, result.map(drop), now);
    }
}

impl CoordinatorDriver for TxnDriver<'_> {
    type Shard = TxnShard;

    fn parts(&mut self) -> (&mut Coordinators<TxnShard>, ReplicaDriver<'_>) {
        let replicas = ReplicaDriver { replicas: self.replicas, quorum: self.quorum, env: self.env };
        (&mut self.transactions.coordinators, replicas)
    }

    fn activate(&mut self, shard: &mut TxnShard) {
        shard.loaded(self.env.now);
    }

    fn perform(&mut self, led: Leadership, output: TxnOutput) {
        match output {
            TxnOutput::Reply { token, response } => {
                let request = self.transactions.coordinators.answered(token);
                if let Some((request, position)) = request {
                    self.transaction_replied(request, position, response);
                }
            }
            TxnOutput::Append { id, records } => self.append_of_shard(led, id, &records, None),
            TxnOutput::WriteMarkers(markers) => self.send_markers(led, &markers),
        }
    }
}

impl TxnDriver<'_> {
    pub(crate) fn view(&self) -> ClusterView<'_> {
        self.quorum.view(self.env)
    }

    fn group_driver(&mut self) -> GroupDriver<'_> {
        let Self { groups, shares, replicas, auto_create, quorum, env, .. } = self;
        GroupDriver { groups, shares, replicas, auto_create, quorum, env }
    }

    /// Returns the partition of `__transaction_state` for a transactional id. If the topic does not exist yet, uses the
    /// configured partition count.
    pub(crate) fn transactions_partition(&self, transactional_id: &str) -> PartitionId {
        let topic = self.quorum.image().topic_by_name(topic_name::TRANSACTION_STATE);
        let count = topic.and_then(|topic| i32::try_from(topic.partitions.len()).ok());
        partition_for(transactional_id, count.unwrap_or(self.env.settings.transactions_topic_partitions))
    }

    /// Returns the broker that coordinates a transactional id.
    pub(crate) fn transaction_coordinator(&self, transactional_id: &str) -> Option<NodeId> {
        let partition = self.transactions_partition(transactional_id);
        self.quorum.image().partition_by_name(topic_name::TRANSACTION_STATE, partition)?.leader
    }

    /// Passes a request to its shard. The request concerns one transactional id, or all ids of a partition.
    ///
    /// The response is passed to [`Self::transaction_replied`] with the same request and position.
    pub(crate) fn ask_transactions(
        &mut self,
        partition: PartitionId,
        request: TxnRequest,
        to: (Token, usize),
    ) {
        let now = self.env.now;
        let Some((shard, token)) = self.transactions.coordinators.accept(partition, to) else {
            return self.transaction_replied(to.0, to.1, request.refuse(ErrorCode::NOT_COORDINATOR));
        };
        let mut spare = self.transactions.producer_ids.peek();
        let had_spare = spare.is_some();
        if !had_spare && matches!(request, TxnRequest::End(_)) {
            self.transactions.producer_ids.want();
        }
        shard.handle(request, token, &mut spare, now);
        if had_spare && spare.is_none() {
            self.transactions.producer_ids.take();
        }
        self.drain_shard(partition);
    }

    /// Updates the transaction coordinators for committed metadata. They move with the leaders of their partitions, and
    /// use the finalized level of `transaction.version`.
    pub(crate) fn publish_to_transactions(&mut self, delta: &Delta) {
        let level = self.quorum.image().feature_level(TRANSACTION_VERSION);
        let transactions = &mut self.transactions.coordinators;
        if transactions.setup.transaction_version != level {
            transactions.setup.transaction_version = level;
            let config = transactions.setup.clone();
            transactions.all_mut().for_each(|shard| shard.set_config(config.clone()));
        }
        self.move_coordinators(delta);
    }
}
