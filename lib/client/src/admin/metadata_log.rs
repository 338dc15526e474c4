//! Reads the metadata log from a controller like a broker does, but without being a replica. A fetch with a negative
//! replica id is answered, but does not appear among the observers (KIP-595, KIP-630).
//!
//! This requires access to the controller listener and the permission CLUSTER_ACTION on the cluster. Records above the
//! high watermark are not committed and may be truncated later; the caller must handle this.

use std::time::Duration;

use bytes::Bytes;
use kafka_protocol::messages::fetch_snapshot_request::{self, PartitionSnapshot, TopicSnapshot};
use kafka_protocol::messages::{BrokerId, FetchSnapshotRequest, TopicName};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{
    EpochEndOffset, FetchPartition, FetchPartitionResponse, FetchRequest, FetchResponse, FetchTopic,
    SnapshotId,
};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId, TopicId};
use kr_wire::leader_hint::NodeEndpoint;
use kr_wire::message::StrBytes;
use kr_wire::topic_ref::TopicRef;

use super::{check_code, empty, wire_text};
use crate::Client;
use crate::calls::Call;
use crate::error::Error;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;

/// API key of Fetch.
const FETCH: i16 = 1;

/// First version that can fetch the metadata log (KIP-595).
const FIRST_OF_QUORUM: i16 = 12;

/// First version that identifies topics by id.
const BY_ID: i16 = 13;

/// First version that contains the high watermark known to the client (KIP-1166).
const FIRST_WITH_HIGH_WATERMARK: i16 = 18;

/// Name of the metadata log.
pub(super) const METADATA_TOPIC: &str = "__cluster_metadata";

/// Request for a part of the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataLogRequest {
    /// Latest known epoch of the quorum's leader.
    pub epoch: LeaderEpoch,
    /// First offset to return.
    pub from: Offset,
    /// Epoch of the record before this offset. If it is unknown, the epoch of the current leader works for every offset
    /// in its log.
    pub last_epoch: LeaderEpoch,
    /// Latest known high watermark. A newer one completes a waiting fetch (Kafka 4.1 and newer).
    pub high_watermark: Option<Offset>,
    /// Maximum time that the controller may wait for new records.
    pub max_wait: Duration,
    /// Maximum number of bytes. At least one batch is returned.
    pub max_bytes: i32,
}

/// Response of a controller.
#[derive(Clone, Debug)]
pub enum MetadataLogResponse {
    /// Part of the log, possibly empty. The last batch may be incomplete, and the last ones may not be committed.
    Part {
        /// Record batches. The first one may begin before the requested offset.
        batches: Bytes,
        /// High watermark, if the leader knows it.
        high_watermark: Option<Offset>,
        /// Log start offset.
        log_start: Offset,
        /// True if a new high watermark completes a waiting fetch.
        tells_high_watermark: bool,
    },
    /// The log starts later. Its latest snapshot replaces the deleted part.
    Snapshot {
        /// Id of the snapshot.
        id: SnapshotId,
        /// Log start offset.
        log_start: Offset,
    },
    /// The log does not have this epoch at this offset.
    Diverged(EpochEndOffset),
    /// Another controller is the leader, or the leader has a new epoch.
    Moved {
        /// Error code.
        code: ErrorCode,
        /// Leader, if the controller knows it.
        leader: Option<NodeId>,
        /// Epoch of the leader.
        epoch: Option<LeaderEpoch>,
        /// Address of the leader; reported by Kafka 3.9 and newer.
        address: Option<Address>,
    },
}

/// Part of a snapshot of the metadata log.
#[derive(Clone, Debug)]
pub struct SnapshotPart {
    /// Data from the requested position on. It can end inside a batch.
    pub bytes: Bytes,
    /// Size of the whole snapshot in bytes.
    pub size: i64,
}

impl Client {
    /// Reads a part of the metadata log from a controller, without retries.
    pub async fn read_metadata_log(
        &self,
        controller: &Address,
        wanted: &MetadataLogRequest,
    ) -> Result<MetadataLogResponse, Error> {
        let connection = self.reach(Route::At(controller), ConnectionUse::Fetch).await?;
        let version = connection.choose(FETCH, "Fetch")?;
        if version < FIRST_OF_QUORUM {
            let ours = format!("{FIRST_OF_QUORUM} and newer");
            return Err(Error::Unsupported { address: controller.clone(), api: "Fetch", ours });
        }
        let request = fetch_request(wanted, version);
        let wait = self.options().request_timeout + wanted.max_wait;
        let body = connection.exchange(FETCH, version, wait, &|header| request.encode(header)).await?;
        let malformed = |source| Error::Malformed { address: controller.clone(), api: "Fetch", source };
        let response = FetchResponse::decode(version, &body).map_err(malformed)?;
        let what = format!("read the metadata log of {controller}");
        response
            .error
            .ok()
            .map_err(|code: ErrorCode| Error::from_response(ApiKey::Fetch, what.clone(), code, None))?;
        let endpoints = response.node_endpoints;
        let partition = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
        let partition = partition.ok_or_else(|| empty(controller, "Fetch"))?;
        answer(&what, partition, &endpoints, version)
    }

    /// Reads a part of a snapshot from the active controller, without retries.
    pub async fn read_metadata_snapshot(
        &self,
        controller: &Address,
        id: SnapshotId,
        epoch: LeaderEpoch,
        position: i64,
        max_bytes: i32,
    ) -> Result<SnapshotPart, Error> {
        let build = |_| {
            let id = fetch_snapshot_request::SnapshotId::default()
                .with_end_offset(id.end_offset.0)
                .with_epoch(id.epoch.0);
            let partition = PartitionSnapshot::default()
                .with_current_leader_epoch(epoch.0)
                .with_snapshot_id(id)
                .with_position(position);
            let topic = TopicSnapshot::default()
                .with_name(TopicName(wire_text(METADATA_TOPIC)))
                .with_partitions(vec![partition]);
            FetchSnapshotRequest::default()
                .with_cluster_id(None)
                .with_replica_id(BrokerId(-1))
                .with_max_bytes(max_bytes)
                .with_topics(vec![topic])
        };

        let wait = self.options().request_timeout;
        let response = self.once(Route::At(controller), ConnectionUse::Fetch, wait, build).await?.response;

        let what = format!("read a snapshot of the metadata from {controller}");
        check_code(ApiKey::FetchSnapshot, what.clone(), response.error_code, None)?;
        let partition = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
        let partition = partition.ok_or_else(|| empty(controller, FetchSnapshotRequest::NAME))?;
        check_code(ApiKey::FetchSnapshot, what, partition.error_code, None)?;
        Ok(SnapshotPart { bytes: partition.unaligned_records, size: partition.size })
    }
}

fn fetch_request(wanted: &MetadataLogRequest, version: i16) -> FetchRequest {
    let partition = FetchPartition {
        index: PartitionId(0),
        current_leader_epoch: Some(wanted.epoch),
        fetch_offset: wanted.from,
        last_fetched_epoch: Some(wanted.last_epoch),
        max_bytes: 0,
        // -1 means that the client does not know the high watermark yet.
        high_watermark: (version >= FIRST_WITH_HIGH_WATERMARK)
            .then(|| wanted.high_watermark.unwrap_or(Offset(-1))),
        ..FetchPartition::default()
    };
    let topic = match version {
        BY_ID.. => TopicRef::Id(TopicId::METADATA),
        _ => TopicRef::Name(StrBytes::from_static_str(METADATA_TOPIC)),
    };
    FetchRequest {
        max_wait_ms: i32::try_from(wanted.max_wait.as_millis()).unwrap_or(i32::MAX),
        max_bytes: wanted.max_bytes,
        topics: vec![FetchTopic { topic, partitions: vec![partition] }],
        ..FetchRequest::default()
    }
}

/// Interprets the response to a fetch of the metadata log. Errors about the leader or its epoch are returned as
/// [`MetadataLogResponse::Moved`], with the address of the current leader if `endpoints` contains it.
fn answer(
    what: &str,
    partition: FetchPartitionResponse,
    endpoints: &[NodeEndpoint],
    version: i16,
) -> Result<MetadataLogResponse, Error> {
    let log_start = partition.log_start_offset.unwrap_or_default();
    match partition.error {
        ErrorCode::NONE => {}
        ErrorCode::NOT_LEADER_OR_FOLLOWER
        | ErrorCode::FENCED_LEADER_EPOCH
        | ErrorCode::UNKNOWN_LEADER_EPOCH
        | ErrorCode::LEADER_NOT_AVAILABLE => {
            let leader = partition.current_leader.leader;
            let endpoint = endpoints.iter().find(|endpoint| Some(endpoint.node) == leader);
            let address = endpoint.and_then(|endpoint| {
                let port = u16::try_from(endpoint.port).ok()?;
                Some(Address { host: endpoint.host.as_str().to_owned(), port })
            });
            let epoch = partition.current_leader.epoch;
            return Ok(MetadataLogResponse::Moved { code: partition.error, leader, epoch, address });
        }
        code => return Err(Error::from_response(ApiKey::Fetch, what, code, None)),
    }

    Ok(match (partition.snapshot_id, partition.diverging_epoch) {
        (Some(id), _) => MetadataLogResponse::Snapshot { id, log_start },
        (None, Some(end)) => MetadataLogResponse::Diverged(end),
        (None, None) => MetadataLogResponse::Part {
            batches: partition.records.unwrap_or_default(),
            high_watermark: partition.high_watermark,
            log_start,
            tells_high_watermark: version >= FIRST_WITH_HIGH_WATERMARK,
        },
    })
}
