//! Responses to ShareFetch and ShareAcknowledge.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId};
use kr_wire::message::ResponseKind;
use kr_wire::messages::share_fetch_response::{
    AcquiredRecords, NodeEndpoint, PartitionData, ShareFetchableTopicResponse,
};
use kr_wire::messages::{BrokerId, ShareAcknowledgeResponse, ShareFetchResponse};
use kr_wire::topic_ref::TopicRef;

use super::fetching::FetchedPartition;
use super::requests::{ShareRequest, Stage};
use crate::network::advertised::leader_hint;
use crate::partition_key::PartitionKey;
use crate::view::ClusterView;

/// Adds the result of a partition to the response to ShareFetch or ShareAcknowledge. If it sends the member to another
/// broker, its leader is added too.
macro_rules! add_partition {
    ($view:ident, $local:expr, $response:ident, $topic:ident, $key:ident, $data:ident, $is_elsewhere:expr) => {
        if $is_elsewhere {
            let (leader, endpoint) =
                leader_hint($view.image, &TopicRef::Id($key.topic), $key.partition, &$local);
            $data.current_leader.leader_id = NodeId::to_wire(leader.leader);
            $data.current_leader.leader_epoch = LeaderEpoch::to_wire(leader.epoch);
            let endpoint = endpoint.map(|leader| {
                NodeEndpoint::default()
                    .with_node_id(BrokerId(leader.node.0))
                    .with_host(leader.host)
                    .with_port(leader.port)
                    .with_rack(leader.rack)
            });
            $response.node_endpoints.extend(endpoint.filter(|new| !$response.node_endpoints.contains(new)));
        }
        match $response.responses.last_mut().filter(|last| last.topic_id == $key.topic.0) {
            Some(last) => last.partitions.push($data),
            None => {
                let topic = $topic::default().with_topic_id($key.topic.0);
                $response.responses.push(topic.with_partitions(vec![$data]));
            }
        }
    };
}

/// The response to a request whose records and acknowledgements are known.
pub(super) fn fetch_response(view: &ClusterView<'_>, request: ShareRequest) -> ResponseKind {
    let lock_duration = view.share_config(&request.member.group).lock_duration;
    let mut response = ShareFetchResponse::default()
        .with_acquisition_lock_timeout_ms(i32::try_from(lock_duration.as_millis()).unwrap_or(i32::MAX));
    let fetched = match request.stage {
        Stage::Fetched(fetched) => fetched,
        Stage::Refused { code, .. } => return ResponseKind::ShareFetch(response.with_error_code(code.0)),
        Stage::Acknowledge | Stage::Fetching(_) => Vec::new(),
    };
    let mut partitions: BTreeMap<PartitionKey, PartitionData> =
        fetched.into_iter().map(|fetched| (fetched.key, partition_data(fetched))).collect_map();
    for (key, code) in request.outcomes.codes {
        let data = PartitionData::default().with_partition_index(key.partition.0);
        partitions.entry(key).or_insert(data).acknowledge_error_code = code.0;
    }
    for (key, mut data) in partitions {
        let is_elsewhere = [data.error_code, data.acknowledge_error_code].into_iter().any(is_elsewhere);
        add_partition!(view, request.local, response, ShareFetchableTopicResponse, key, data, is_elsewhere);
    }
    ResponseKind::ShareFetch(response)
}

fn partition_data(fetched: FetchedPartition) -> PartitionData {
    let acquired = fetched.acquired.iter().map(|range| {
        AcquiredRecords::default()
            .with_first_offset(range.first.0)
            .with_last_offset(range.end.0 - 1)
            .with_delivery_count(range.deliveries)
    });
    PartitionData::default()
        .with_partition_index(fetched.key.partition.0)
        .with_error_code(fetched.code.0)
        .with_acquired_records(acquired.collect())
        .with_records(Some(fetched.records))
}

/// Returns true if an error sends the member to another broker.
fn is_elsewhere(code: i16) -> bool {
    matches!(ErrorCode(code), ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::FENCED_LEADER_EPOCH)
}

/// The response to a request whose acknowledgements are decided.
pub(super) fn acknowledge_response(view: &ClusterView<'_>, request: &ShareRequest) -> ResponseKind {
    use kr_wire::messages::share_acknowledge_response::{
        NodeEndpoint, PartitionData, ShareAcknowledgeTopicResponse,
    };

    let lock_duration = view.share_config(&request.member.group).lock_duration;
    let mut response = ShareAcknowledgeResponse::default()
        .with_acquisition_lock_timeout_ms(i32::try_from(lock_duration.as_millis()).unwrap_or(i32::MAX));
    for (key, code) in &request.outcomes.codes {
        let mut data = PartitionData::default().with_partition_index(key.partition.0).with_error_code(code.0);
        let is_elsewhere = is_elsewhere(code.0);
        add_partition!(view, request.local, response, ShareAcknowledgeTopicResponse, key, data, is_elsewhere);
    }
    ResponseKind::ShareAcknowledge(response)
}
