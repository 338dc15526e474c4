//! Meaning of an error for a correct client: a step of the protocol, a passing state, or a failure.

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

/// Meaning of an error in the response to one API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ErrorKind {
    /// Correct clients receive it in normal operation, any number of times.
    Ordinary,
    /// Clients recover from it by themselves, so it matters only if it lasts.
    Transient,
    /// The same request cannot succeed.
    Permanent,
}

/// Errors that are ordinary for all APIs.
const ORDINARY: [ErrorCode; 15] = [
    ErrorCode::CONCURRENT_TRANSACTIONS,
    ErrorCode::DUPLICATE_SEQUENCE_NUMBER,
    ErrorCode::ELECTION_NOT_NEEDED,
    ErrorCode::FETCH_SESSION_ID_NOT_FOUND,
    ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR,
    ErrorCode::INVALID_FETCH_SESSION_EPOCH,
    ErrorCode::INVALID_SHARE_SESSION_EPOCH,
    ErrorCode::MEMBER_ID_REQUIRED,
    ErrorCode::REBALANCE_IN_PROGRESS,
    ErrorCode::SHARE_SESSION_NOT_FOUND,
    ErrorCode::STALE_MEMBER_EPOCH,
    ErrorCode::THROTTLING_QUOTA_EXCEEDED,
    ErrorCode::TOPIC_ALREADY_EXISTS,
    ErrorCode::UNKNOWN_SUBSCRIPTION_ID,
    ErrorCode::UNSTABLE_OFFSET_COMMIT,
];

/// Errors that are not retriable, but after which clients reset their offset, join again or get a new epoch.
const RECOVERABLE: [ErrorCode; 5] = [
    ErrorCode::FENCED_MEMBER_EPOCH,
    ErrorCode::ILLEGAL_GENERATION,
    ErrorCode::OFFSET_OUT_OF_RANGE,
    ErrorCode::UNKNOWN_MEMBER_ID,
    ErrorCode::UNKNOWN_PRODUCER_ID,
];

impl ErrorKind {
    pub(crate) fn of(api_key: i16, code: ErrorCode) -> Self {
        if ORDINARY.contains(&code) || ApiKey::try_from(api_key).is_ok_and(|api| is_answer(api, code)) {
            Self::Ordinary
        } else if code.is_retriable() || RECOVERABLE.contains(&code) {
            Self::Transient
        } else {
            Self::Permanent
        }
    }
}

/// Returns true if an error answers a question of the client, or says that its work is already done.
fn is_answer(api: ApiKey, code: ErrorCode) -> bool {
    use ApiKey::*;
    match code {
        // The client falls back to an older version or API.
        ErrorCode::UNSUPPORTED_VERSION => {
            matches!(api, ApiVersions | ConsumerGroupDescribe | GetTelemetrySubscriptions)
        }
        // Admin clients try one type of group after the other, and tests wait for a group or delete it if it exists.
        ErrorCode::GROUP_ID_NOT_FOUND => matches!(
            api,
            ConsumerGroupDescribe
                | DescribeGroups
                | ShareGroupDescribe
                | StreamsGroupDescribe
                | OffsetFetch
                | DeleteGroups
                | OffsetDelete
        ),
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::UNKNOWN_TOPIC_ID => api == DeleteTopics,
        ErrorCode::UNKNOWN_MEMBER_ID => api == LeaveGroup,
        ErrorCode::TRANSACTIONAL_ID_NOT_FOUND => api == DescribeTransactions,
        ErrorCode::RESOURCE_NOT_FOUND => api == DescribeUserScramCredentials,
        ErrorCode::NO_REASSIGNMENT_IN_PROGRESS => api == AlterPartitionReassignments,
        // MirrorMaker 2 asks for partitions that may exist, and finds out in this way that there is no authorizer.
        ErrorCode::INVALID_PARTITIONS => api == CreatePartitions,
        ErrorCode::SECURITY_DISABLED => api == DescribeAcls,
        _ => false,
    }
}
