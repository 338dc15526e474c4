//! Transaction coordinators of a broker: requests to them, and the outputs that only they have. The driver of all
//! coordinators is in `coordinators`.

use kr_coordinator::{AppendId, Replayed, TxnConfig, TxnOutput, TxnRequest, TxnShard, partition_for};
use kr_metadata::features::TRANSACTION_VERSION;
use kr_metadata::{Delta, topic_name};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId};
use kr_wire::primitives::DecodeError;
use kr_wire::time::Now;

use super::Broker;
use super::coordinators::{Coordinators, Leadership, Shard, call_own_methods};
use super::replica::waits::CoordinatorKind;
use crate::network::conns::Token;
use crate::node::Node;

pub(crate) mod marker_calls;
pub(crate) mod producer_ids;
pub(crate) mod requests;
pub(crate) mod responses;
pub(crate) mod writes;

impl Shard for TxnShard {
    const KIND: CoordinatorKind = CoordinatorKind::Transactions;
    const TOPIC: &'static str = topic_name::TRANSACTION_STATE;
    type Setup = TxnConfig;
    type Output = TxnOutput;

    fn coordinators(broker: &mut Broker) -> &mut Coordinators<Self> {
        &mut broker.transactions
    }

    fn create(config: &mut TxnConfig) -> Self {
        Self::new(config.clone())
    }

    fn replay(&mut self, record: Replayed<'_>, _at: Offset) -> Result<(), DecodeError> {
        TxnShard::replay(self, record)
    }

    fn activate(&mut self, node: &mut Node) {
        self.loaded(node.now);
    }

    call_own_methods!();

    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        TxnShard::appended(self, id, result.map(drop), now);
    }

    fn perform(node: &mut Node, led: Leadership, output: TxnOutput) {
        match output {
            TxnOutput::Reply { token, response } => {
                let request = node.broker.as_mut().and_then(|broker| broker.transactions.answered(token));
                if let Some((request, place)) = request {
                    node.transaction_replied(request, place, response);
                }
            }
            TxnOutput::Append { id, records } => node.append_of_shard::<Self>(led, id, &records, None),
            TxnOutput::WriteMarkers(markers) => node.send_markers(led, &markers),
        }
    }
}

impl Node {
    /// Returns the partition of `__transaction_state` for a transactional id. If the topic does not exist yet, uses the
    /// configured partition count.
    pub(crate) fn transactions_partition(&self, transactional_id: &str) -> PartitionId {
        let topic = self.quorum.image().topic_by_name(topic_name::TRANSACTION_STATE);
        let count = topic.and_then(|topic| i32::try_from(topic.partitions.len()).ok());
        partition_for(transactional_id, count.unwrap_or(self.settings.transactions_topic_partitions))
    }

    /// Returns the broker that coordinates a transactional id.
    pub(crate) fn transaction_coordinator(&self, transactional_id: &str) -> Option<NodeId> {
        let partition = self.transactions_partition(transactional_id);
        self.quorum.image().partition_by_name(topic_name::TRANSACTION_STATE, partition)?.leader
    }

    /// Passes a request to its shard. The request concerns one transactional id, or all ids of a partition.
    ///
    /// The response is passed to [`Node::transaction_replied`] with the same request and position.
    pub(crate) fn ask_transactions(
        &mut self,
        partition: PartitionId,
        request: TxnRequest,
        to: (Token, usize),
    ) {
        let now = self.now;
        let Some(broker) = &mut self.broker else { return };
        let Some((shard, token)) = broker.transactions.accept(partition, to) else {
            let code = self.missing_coordinator::<TxnShard>();
            return self.transaction_replied(to.0, to.1, request.refuse(code));
        };
        let mut spare = broker.producer_ids.peek();
        let had_spare = spare.is_some();
        if !had_spare && matches!(request, TxnRequest::End(_)) {
            broker.producer_ids.want();
        }
        shard.handle(request, token, &mut spare, now);
        if had_spare && spare.is_none() {
            broker.producer_ids.take();
        }
        self.drain_shard::<TxnShard>(partition);
    }

    /// Updates the transaction coordinators for committed metadata. They move with the leaders of their partitions, and
    /// use the finalized level of `transaction.version`.
    pub(crate) fn publish_to_transactions(&mut self, delta: &Delta) {
        let level = self.quorum.image().feature_level(TRANSACTION_VERSION);
        let Some(broker) = &mut self.broker else { return };
        let transactions = &mut broker.transactions;
        if transactions.setup.transaction_version != level {
            transactions.setup.transaction_version = level;
            let config = transactions.setup.clone();
            transactions.all_mut().for_each(|shard| shard.set_config(config.clone()));
        }
        self.move_coordinators::<TxnShard>(delta);
    }
}
