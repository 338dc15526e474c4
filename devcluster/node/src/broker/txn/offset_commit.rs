//! Offsets that are committed in a transaction, after its coordinator has confirmed the partition of the group.

use kr_coordinator::{GroupRequest, Producer};
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_wire::error_code::ErrorCode;
use kr_wire::topic_ref::TopicRef;

use super::TxnDriver;
use super::writes::TxnClient;
use crate::broker::group::offsets::{KnownCommit, RefusedOffsets};
use crate::broker::group::responses::GroupApi;
use crate::broker::replica::verified::{FirstWrite, RefusedPartitions};
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};

impl TxnDriver<'_> {
    /// Returns the `__consumer_offsets` partition of a group, if this broker hosts it.
    pub(crate) fn group_partition(&self, group: &str) -> Option<PartitionKey> {
        let view = self.view();
        let partition = view.offsets_partition(group);
        self.replicas.find_partition(view.image, &TopicRef::Name(CONSUMER_OFFSETS.into()), partition).ok()
    }

    /// Passes the offsets to the group coordinator, unless the transaction coordinator rejected the partition.
    pub(super) fn commit_offsets(
        &mut self,
        ctx: &Context,
        producer: Producer,
        client: TxnClient,
        commit: KnownCommit,
        refused: &RefusedPartitions,
    ) -> Answer {
        if let Some(code) = refused.values().next() {
            return commit.refuse(unconfirmed(*code, client));
        }
        let Producer { id, epoch } = producer;
        let write = FirstWrite { producer: id, epoch, sequence: 0, begins_at_zero: false };
        let key = self.group_partition(commit.request.group_id.as_str());
        let partition = key.and_then(|key| self.replicas.get(key)).filter(|p| p.is_leader());
        match partition.map(|partition| partition.check_first_write(write)) {
            Some(Ok(())) => {
                let KnownCommit { request, refused } = commit;
                let api = GroupApi::Offsets(RefusedOffsets::Commit { refused, is_transactional: true });
                let requests = vec![GroupRequest::TxnOffsetCommit(producer, request)];
                self.group_driver().ask_group_coordinators(ctx, api, requests)
            }
            Some(Err(code)) => commit.refuse(code),
            None => commit.refuse(ErrorCode::NOT_COORDINATOR),
        }
    }
}

/// Converts the error, because older clients retry only errors that a group coordinator usually returns.
fn unconfirmed(code: ErrorCode, client: TxnClient) -> ErrorCode {
    match code {
        ErrorCode::NETWORK_EXCEPTION => ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
        ErrorCode::CONCURRENT_TRANSACTIONS if client != TxnClient::Implicit => {
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
        }
        code => code,
    }
}
