//! Types and rules that the shards of all coordinators have in common.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;

/// Id of a request, chosen by the caller. It must be unique among the pending requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Token(pub u64);

/// Id of a batch of records that was emitted with [`Output::Append`](crate::Output::Append). Ids are ascending.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AppendId(pub u64);

/// Record read from the partition.
#[derive(Clone, Copy, Debug)]
pub struct Replayed<'a> {
    /// Key of the record.
    pub key: &'a [u8],
    /// Value of the record. `None` for a tombstone.
    pub value: Option<&'a [u8]>,
    /// Producer id, if the batch is transactional. The record then takes effect when the transaction ends.
    pub producer: Option<ProducerId>,
}

/// Life cycle of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lifecycle {
    /// Records are being replayed.
    Loading,
    /// This broker is the coordinator.
    Active,
    /// Another broker is the coordinator.
    Unloaded,
}

/// Converts the error of a failed append to the error that the client gets (Kafka:
/// `GroupCoordinatorService.handleOperationException`).
pub(crate) fn append_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        | ErrorCode::NOT_ENOUGH_REPLICAS
        | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND
        | ErrorCode::REQUEST_TIMED_OUT => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        ErrorCode::NOT_LEADER_OR_FOLLOWER | ErrorCode::KAFKA_STORAGE_ERROR => ErrorCode::NOT_COORDINATOR,
        ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE | ErrorCode::INVALID_FETCH_SIZE => {
            ErrorCode::UNKNOWN_SERVER_ERROR
        }
        other => other,
    }
}
