//! Appends transaction markers to the partitions that this broker leads, and answers when they are replicated.

use std::collections::BTreeMap;

use kr_coordinator::GroupShard;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_log::Origin;
use kr_wire::batch::BatchBuilder;
use kr_wire::control::{ControlRecord, EndTransactionMarker};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset, ProducerId};
use kr_wire::message::ResponseKind;
use kr_wire::messages::write_txn_markers_request::WritableTxnMarker;
use kr_wire::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use kr_wire::messages::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;

use super::TxnDriver;
use crate::broker::coordinators::{Coordinators, Leadership};
use crate::broker::replica::Replicas;
use crate::broker::replica::waits::{MarkerPosition, Owner, WrittenMarker};
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Token};
use crate::view::ClusterView;

/// Request that waits until all its markers are replicated.
#[derive(Debug)]
pub(crate) struct MarkerWait {
    response: WriteTxnMarkersResponse,
    missing: usize,
}

/// Requests by token. They are kept after the connection was closed, because the markers still take effect.
pub(crate) type MarkerWaits = BTreeMap<Token, MarkerWait>;

impl TxnDriver<'_> {
    /// Appends the markers of a request. The response waits until they are replicated. Each appended marker remembers its
    /// position in the response, where its result belongs.
    pub(crate) fn write_markers(&mut self, token: Token, request: &WriteTxnMarkersRequest) -> Answer {
        let view = &self.quorum.view(self.env);
        let replicas = &mut *self.replicas;
        let groups = &self.groups.coordinators;

        let mut response = WriteTxnMarkersResponse::default();
        let mut written = Vec::new();
        for (marker_at, marker) in request.markers.iter().enumerate() {
            let mut topics = Vec::with_capacity(marker.topics.len());
            for (topic_at, topic) in marker.topics.iter().enumerate() {
                let mut partitions = Vec::with_capacity(topic.partition_indexes.len());
                for (partition_at, index) in topic.partition_indexes.iter().enumerate() {
                    let position =
                        MarkerPosition { marker: marker_at, topic: topic_at, partition: partition_at };
                    let key = replicas.find_partition(
                        view.image,
                        &TopicRef::Name(topic.name.0.clone()),
                        (*index).into(),
                    );
                    let code = match key.and_then(|key| write_marker(view, replicas, groups, key, marker)) {
                        Ok(appended) => {
                            written.push((position, appended));
                            ErrorCode::NONE
                        }
                        Err(code) => code,
                    };

                    let result = WritableTxnMarkerPartitionResult::default().with_partition_index(*index);
                    partitions.push(result.with_error_code(code.0));
                }
                let result = WritableTxnMarkerTopicResult::default().with_name(topic.name.clone());
                topics.push(result.with_partitions(partitions));
            }
            let result = WritableTxnMarkerResult::default().with_producer_id(marker.producer_id);
            response.markers.push(result.with_topics(topics));
        }

        if written.is_empty() {
            return Answer::now(ResponseKind::WriteTxnMarkers(response));
        }

        self.transactions.marker_waits.insert(token, MarkerWait { response, missing: written.len() });
        for (position, Appended { marker, epoch, end }) in written {
            let owner = Owner::Marker { token, position, marker };
            // There is no timeout, because the group coordinator must be notified in any case.
            replicas.appends.add(marker.key, end, epoch, owner, Mono(u64::MAX));
        }
        Answer::Later
    }

    /// Handles the result of replicating a marker.
    pub(crate) fn marker_decided(
        &mut self,
        token: Token,
        position: MarkerPosition,
        marker: WrittenMarker,
        code: ErrorCode,
    ) {
        let is_written = code.is_ok() || code == ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND;
        if is_written && marker.ends_offsets {
            self.group_driver().group_transaction_ended(marker.key, marker.producer, marker.commit);
        }
        let Some(wait) = self.transactions.marker_waits.get_mut(&token) else { return };
        if !is_written {
            let topic = &mut wait.response.markers[position.marker].topics[position.topic];
            topic.partitions[position.partition].error_code = code.0;
        }
        wait.missing -= 1;
        if wait.missing > 0 {
            return;
        }
        if let Some(wait) = self.transactions.marker_waits.remove(&token) {
            self.env.respond(token, ResponseKind::WriteTxnMarkers(wait.response));
        }
    }
}

struct Appended {
    marker: WrittenMarker,
    epoch: LeaderEpoch,
    end: Offset,
}

/// Appends a commit or abort marker to a partition that this broker leads, and advances the high watermark if possible.
fn write_marker(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    groups: &Coordinators<GroupShard>,
    key: PartitionKey,
    marker: &WritableTxnMarker,
) -> Result<Appended, ErrorCode> {
    // Kafka cannot build such a batch. A lower epoch fails like any outdated one.
    if marker.producer_id.0 == -1 || marker.producer_epoch == -1 {
        return Err(ErrorCode::UNKNOWN_SERVER_ERROR);
    }
    let partition = replicas.get(key).filter(|p| p.is_leader()).ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)?;
    let epoch = partition.assignment.leader_epoch;
    // Such a marker also completes committed offsets, so the group coordinator of the partition must be loaded.
    let ends_offsets = &*partition.topic == CONSUMER_OFFSETS;
    if ends_offsets && !groups.loaded().any(|(led, _)| led == Leadership { key, epoch }) {
        return Err(ErrorCode::NOT_LEADER_OR_FOLLOWER);
    }

    let producer = ProducerId(marker.producer_id.0);
    let end_marker = EndTransactionMarker { coordinator_epoch: marker.coordinator_epoch };
    let commit = marker.transaction_result;
    let record = if commit { ControlRecord::Commit(end_marker) } else { ControlRecord::Abort(end_marker) };
    let mut batch = BatchBuilder::new(Offset::ZERO)
        .producer(producer, marker.producer_epoch, None)
        .transactional()
        .control();
    record.push_to(&mut batch, view.now.wall_ms);

    let origin = Origin::Marker(marker.transaction_version.into());
    let end = replicas.append_own(key, epoch, &batch.build(), origin, view.now)?;
    if let Some(partition) = replicas.untouched(key) {
        partition.verified.transaction_ended(producer);
    }
    replicas.advance_high_watermark(view, key);
    Ok(Appended { marker: WrittenMarker { key, producer, commit, ends_offsets }, epoch, end })
}
