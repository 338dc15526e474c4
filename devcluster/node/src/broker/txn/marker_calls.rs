//! Sends transaction markers to the leaders of the partitions (Kafka: `TransactionMarkerChannelManager`).
//!
//! The result for each partition is reported to the shard, which decides about retries.

use std::collections::{BTreeMap, BTreeSet};

use kr_coordinator::{Ending, Markers, Producer, TopicPartition, TxnShard};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kr_wire::messages::{TopicName, WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::TxnDriver;
use crate::broker::coordinators::{CoordinatorDriver, Leadership};
use crate::network::links::{CallTag, Purpose};

/// Pending requests with markers, by their ids.
#[derive(Debug, Default)]
pub(crate) struct MarkerCalls {
    calls: BTreeMap<u64, MarkerCall>,
    next: u64,
}

/// Markers of one transaction that were sent to one broker.
#[derive(Debug)]
struct MarkerCall {
    /// Leadership of the transaction coordinator that sent them.
    coordinator: Leadership,
    transactional_id: String,
    producer: Producer,
    partitions: BTreeSet<TopicPartition>,
}

impl TxnDriver<'_> {
    /// Sends markers to the leaders of their partitions. The results for partitions that are deleted or have no leader are
    /// reported to the coordinator at once.
    pub(crate) fn send_markers(&mut self, coordinator: Leadership, markers: &Markers) {
        let image = self.quorum.image();
        let mut by_leader = BTreeMap::<NodeId, BTreeSet<TopicPartition>>::new();
        let mut decided = Vec::new();
        for at in &markers.partitions {
            let Some(partition) = image.partition_by_name(&at.topic, at.partition) else {
                // The topic was deleted together with the records of the transaction, so no marker is needed.
                decided.push((at.clone(), Ok(())));
                continue;
            };
            match partition.leader {
                Some(leader) => {
                    by_leader.entry(leader).or_default().insert(at.clone());
                }
                None => decided.push((at.clone(), Err(ErrorCode::LEADER_NOT_AVAILABLE))),
            }
        }

        let id = &markers.transactional_id;
        let producer = markers.producer;
        self.markers_decided(coordinator, id, producer, decided);

        for (leader, partitions) in by_leader {
            let request = request(markers, &partitions, coordinator.epoch);
            let calls = &mut self.transactions.marker_calls;
            let call = calls.next;
            calls.next += 1;
            let transactional_id = id.clone();
            calls.calls.insert(call, MarkerCall { coordinator, transactional_id, producer, partitions });

            let purpose = Purpose::Markers(leader);
            let tag = CallTag::TxnMarkers { call };
            if !self.env.call_broker(self.quorum, purpose, tag, RequestKind::WriteTxnMarkers(request)) {
                self.markers_answered(call, None);
            }
        }
    }

    /// Handles the response of a broker, or `None` if there is none.
    pub(crate) fn markers_answered(&mut self, call: u64, response: Option<ResponseKind>) {
        let Some(call) = self.transactions.marker_calls.calls.remove(&call) else {
            return;
        };
        let codes = match &response {
            Some(ResponseKind::WriteTxnMarkers(response)) => codes(response),
            _ => BTreeMap::new(),
        };
        let outcome = |at: TopicPartition| {
            let code = codes.get(&(at.topic.as_str(), at.partition.0)).copied();
            let result = code.unwrap_or(ErrorCode::NETWORK_EXCEPTION).ok();
            (at, result)
        };
        let decided = call.partitions.into_iter().map(outcome).collect();
        self.markers_decided(call.coordinator, &call.transactional_id, call.producer, decided);
    }

    fn markers_decided(
        &mut self,
        coordinator: Leadership,
        transactional_id: &str,
        producer: Producer,
        decided: Vec<(TopicPartition, Result<(), ErrorCode>)>,
    ) {
        let now = self.env.now;
        self.change_shard_of(coordinator, |shard: &mut TxnShard| {
            for (at, result) in decided {
                shard.marker_written(transactional_id, producer, &at, result, now);
            }
        });
    }
}

fn request(
    markers: &Markers,
    partitions: &BTreeSet<TopicPartition>,
    epoch: LeaderEpoch,
) -> WriteTxnMarkersRequest {
    let mut topics = Vec::<WritableTxnMarkerTopic>::new();
    for at in partitions {
        match topics.last_mut() {
            Some(last) if last.name.as_str() == at.topic => last.partition_indexes.push(at.partition.0),
            _ => topics.push(
                WritableTxnMarkerTopic::default()
                    .with_name(TopicName(StrBytes::from_string(at.topic.clone())))
                    .with_partition_indexes(vec![at.partition.0]),
            ),
        }
    }
    let marker = WritableTxnMarker::default()
        .with_producer_id(markers.producer.id.0.into())
        .with_producer_epoch(markers.producer.epoch)
        .with_transaction_result(markers.ending == Ending::Commit)
        .with_topics(topics)
        .with_coordinator_epoch(epoch.0)
        .with_transaction_version(i8::try_from(markers.transaction_version).unwrap_or(i8::MAX));
    WriteTxnMarkersRequest::default().with_markers(vec![marker])
}

/// Returns the error codes in a response by topic and partition.
fn codes(response: &WriteTxnMarkersResponse) -> BTreeMap<(&str, i32), ErrorCode> {
    let topics = response.markers.iter().flat_map(|marker| &marker.topics);
    let codes = topics.flat_map(|topic| {
        let name = topic.name.as_str();
        topic.partitions.iter().map(move |p| ((name, p.partition_index), ErrorCode(p.error_code)))
    });
    codes.collect_map()
}
