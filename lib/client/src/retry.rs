//! Decides after a failure: retry, refresh cached state and retry, or give up. Does no I/O.
//!
//! The deadline of the call limits all retries. "Unknown topic" errors are also limited by a count, because they are
//! usually correct and not caused by outdated metadata.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;

use crate::error::Error;
use crate::options::Options;

/// Number of retries after "unknown topic". Brokers learn about a new topic with a short delay.
const UNKNOWN_TOPIC_TRIES: u32 = 3;

/// Cached state to refresh before the next attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StaleCache {
    /// None. Wait and ask the same broker.
    Nothing,
    /// Leaders, running brokers and the controller.
    Metadata,
    /// Coordinator of the group.
    Coordinator,
}

/// Decision after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RetryDecision {
    /// Try again.
    Again(StaleCache),
    /// Give up, because a retry would fail as well.
    GiveUp,
}

/// Decides after a failed attempt. `attempt` is its number, starting at 0.
pub fn after(error: &Error, attempt: u32) -> RetryDecision {
    match error {
        Error::Broker { code, .. } => after_code(*code, attempt),
        Error::Security { source, .. } if source.is_temporary() => RetryDecision::Again(StaleCache::Metadata),
        // A retry would use the same credentials and receive the same certificate.
        Error::NoBroker { source: Some(source), .. } if is_permanent(source) => RetryDecision::GiveUp,
        Error::Connect { .. }
        | Error::Disconnected { .. }
        | Error::NoAnswer { .. }
        | Error::WaitsForZooKeeper { .. }
        | Error::NoBroker { .. } => RetryDecision::Again(StaleCache::Metadata),
        _ => RetryDecision::GiveUp,
    }
}

/// Returns true if the reason for a failed connection is permanent.
fn is_permanent(error: &Error) -> bool {
    match error {
        Error::Security { source, .. } => !source.is_temporary(),
        other => matches!(other, Error::Options(_) | Error::NotABroker { .. } | Error::TooSlow { .. }),
    }
}

/// Returns true if a call that has failed despite its retries may succeed later.
pub fn is_temporary(error: &Error) -> bool {
    matches!(error, Error::TimedOut { .. }) || after(error, UNKNOWN_TOPIC_TRIES) != RetryDecision::GiveUp
}

/// Decides by the error code.
pub fn after_code(code: ErrorCode, attempt: u32) -> RetryDecision {
    match code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        | ErrorCode::UNKNOWN_TOPIC_ID
        | ErrorCode::INCONSISTENT_TOPIC_ID => {
            if attempt + 1 < UNKNOWN_TOPIC_TRIES {
                RetryDecision::Again(StaleCache::Metadata)
            } else {
                RetryDecision::GiveUp
            }
        }
        ErrorCode::NOT_LEADER_OR_FOLLOWER
        | ErrorCode::LEADER_NOT_AVAILABLE
        | ErrorCode::FENCED_LEADER_EPOCH
        | ErrorCode::REPLICA_NOT_AVAILABLE
        | ErrorCode::KAFKA_STORAGE_ERROR
        | ErrorCode::LISTENER_NOT_FOUND
        | ErrorCode::BROKER_NOT_AVAILABLE
        | ErrorCode::NOT_CONTROLLER
        | ErrorCode::NETWORK_EXCEPTION
        // If replicas do not respond, the leader may have been replaced without knowing it.
        | ErrorCode::REQUEST_TIMED_OUT
        | ErrorCode::NOT_ENOUGH_REPLICAS
        | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND => RetryDecision::Again(StaleCache::Metadata),
        ErrorCode::NOT_COORDINATOR | ErrorCode::COORDINATOR_NOT_AVAILABLE => {
            RetryDecision::Again(StaleCache::Coordinator)
        }
        other if other.is_retriable() => RetryDecision::Again(StaleCache::Nothing),
        _ => RetryDecision::GiveUp,
    }
}

/// Returns the pause after the failed attempt `attempt`. It doubles from `retry.backoff.ms` to its maximum, and is
/// reduced by up to a fifth depending on `chance` (0 to 1), so that many clients do not retry at the same time.
pub fn pause(options: &Options, attempt: u32, chance: f64) -> Duration {
    let doubled = options.retry_backoff.saturating_mul(1 << attempt.min(20));
    doubled.min(options.retry_backoff_max).mul_f64(1.0 - 0.2 * chance.clamp(0.0, 1.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_codes_select_the_state_to_refresh() {
        for (code, verdict) in [
            (ErrorCode::NOT_LEADER_OR_FOLLOWER, RetryDecision::Again(StaleCache::Metadata)),
            (ErrorCode::NOT_CONTROLLER, RetryDecision::Again(StaleCache::Metadata)),
            (ErrorCode::NOT_COORDINATOR, RetryDecision::Again(StaleCache::Coordinator)),
            (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, RetryDecision::Again(StaleCache::Nothing)),
            (ErrorCode::REQUEST_TIMED_OUT, RetryDecision::Again(StaleCache::Metadata)),
            (ErrorCode::BROKER_NOT_AVAILABLE, RetryDecision::Again(StaleCache::Metadata)),
            (ErrorCode::THROTTLING_QUOTA_EXCEEDED, RetryDecision::Again(StaleCache::Nothing)),
            (ErrorCode::TOPIC_ALREADY_EXISTS, RetryDecision::GiveUp),
            (ErrorCode::INVALID_TOPIC_EXCEPTION, RetryDecision::GiveUp),
            (ErrorCode(4711), RetryDecision::GiveUp),
        ] {
            assert_eq!(after_code(code, 0), verdict, "{code}");
        }
    }

    #[test]
    fn an_unknown_topic_is_accepted_after_some_retries() {
        let code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
        assert_eq!(after_code(code, 1), RetryDecision::Again(StaleCache::Metadata));
        assert_eq!(after_code(code, 2), RetryDecision::GiveUp);
    }

    #[test]
    fn stalled_handshakes_are_retried_and_rejected_ones_are_not() {
        use crate::security_error::SecurityError;
        let (again, after_a_second) = (RetryDecision::Again(StaleCache::Metadata), Duration::from_secs(1));
        for (source, verdict) in [
            (SecurityError::TooSlow { step: "SASL", after: after_a_second }, again),
            (SecurityError::TooSlow { step: "the TLS handshake", after: after_a_second }, again),
            (SecurityError::ClosedDuringTls, again),
            (SecurityError::Denied { mechanism: "PLAIN", reason: String::new() }, RetryDecision::GiveUp),
            (SecurityError::Expired { subject: String::new(), what: String::new() }, RetryDecision::GiveUp),
        ] {
            let error = Error::Security { address: "broker:9092".parse().unwrap(), source };
            assert_eq!(after(&error, 0), verdict, "{error:?}");
            let of_all = Error::NoBroker { addresses: String::new(), source: Some(Box::new(error)) };
            assert_eq!(after(&of_all, 0), verdict, "{of_all:?}");
        }
    }

    #[test]
    fn pauses_double_up_to_their_maximum() {
        let options = Options::default();
        let millis = |attempt| pause(&options, attempt, 0.0).as_millis();
        assert_eq!(
            [millis(0), millis(1), millis(2), millis(9), millis(u32::MAX)],
            [50, 100, 200, 1000, 1000]
        );
        assert_eq!(pause(&options, 0, 1.0).as_millis(), 40);
    }

    /// Requests about many groups report a refused connection with this code.
    #[test]
    fn node_is_looked_up_again_after_a_network_error() {
        assert_eq!(after_code(ErrorCode::NETWORK_EXCEPTION, 0), RetryDecision::Again(StaleCache::Metadata));
    }
}
