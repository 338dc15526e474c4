//! Requests to share coordinators from the parts of this broker that need the state of share partitions: leaders of
//! share partitions read and write it, and group coordinators initialize and delete it (Kafka: `PersisterStateManager`).
//!
//! One call is enough, wherever the coordinator is:
//!
//! ```text
//! let request = ShareStateRequest { key, action: ShareStateAction::Read { leader_epoch } };
//! shares.ask_share_coordinator(request, Box::new(move |shares, result| shares.share_state_read(key, result)));
//! ```
//!
//! The result arrives exactly once, and never before the call returns. While the coordinator moves, loads or does not
//! exist yet, the request is repeated. So a write can take effect twice, which changes nothing, or can take effect
//! although its result is an error.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_coordinator::{ShareStateRequest, ShareStateResult};
use kr_kafka::topic_name::SHARE_GROUP_STATE;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::time::Mono;

use super::{ShareDriver, state_messages};
use crate::network::links::{CallTag, Purpose};

/// First pause before a request is repeated; it doubles with each attempt.
const FIRST_BACKOFF: Duration = Duration::from_millis(10);
/// Longest pause before a request is repeated.
const MAX_BACKOFF: Duration = Duration::from_millis(500);
/// Time after which a request is not repeated any more.
const MAX_WAIT: Duration = Duration::from_secs(15);

/// Continuation of whoever asked a share coordinator.
pub(crate) type ShareStateAnswered = Box<dyn FnOnce(&mut ShareDriver<'_>, ShareStateResult) + Send>;

/// Requests to share coordinators that have no result yet, by number.
#[derive(Default)]
pub(crate) struct ShareStateCalls {
    calls: BTreeMap<u64, ShareStateCall>,
    retries: BTreeSet<(Mono, u64)>,
    next: u64,
}

struct ShareStateCall {
    request: ShareStateRequest,
    answered: ShareStateAnswered,
    give_up_at: Mono,
    backoff: Duration,
}

impl ShareStateCalls {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.retries.first().map(|(at, _)| *at)
    }
}

impl ShareDriver<'_> {
    /// Sends a request to the share coordinator of its share partition, which may be this broker, and hands the result
    /// to `answered`.
    pub(crate) fn ask_share_coordinator(&mut self, request: ShareStateRequest, answered: ShareStateAnswered) {
        let now = self.env.now.mono;
        let calls = &mut self.shares.state_calls;
        let number = calls.next;
        calls.next += 1;
        let give_up_at = now + MAX_WAIT;
        calls.calls.insert(number, ShareStateCall { request, answered, give_up_at, backoff: FIRST_BACKOFF });
        // Sent in the same turn, but not before this function returns.
        calls.retries.insert((now, number));
    }

    /// Sends the requests whose time has come; `true` if there was one.
    pub(crate) fn run_share_state_calls(&mut self) -> bool {
        let now = self.env.now.mono;
        let mut has_sent = false;
        while let Some((at, number)) = self.shares.state_calls.retries.first().copied()
            && at <= now
        {
            self.shares.state_calls.retries.pop_first();
            self.send_to_share_coordinator(number);
            has_sent = true;
        }
        has_sent
    }

    fn send_to_share_coordinator(&mut self, number: u64) {
        let call = self.shares.state_calls.calls.get(&number);
        let Some(request) = call.map(|call| call.request.clone()) else { return };
        let image = self.quorum.image();
        if image.topic_by_name(SHARE_GROUP_STATE).is_none() {
            self.auto_create.want(SHARE_GROUP_STATE, self.env.now.mono);
            return self.share_coordinator_answered(number, Err(ErrorCode::COORDINATOR_NOT_AVAILABLE));
        }
        let partition = self.share_state_partition(&request.key);
        let leader = image.partition_by_name(SHARE_GROUP_STATE, partition).and_then(|p| p.leader);
        let message = state_messages::request(request);
        let tag = CallTag::ShareState { call: number };
        if !leader
            .is_some_and(|node| self.env.call_broker(self.quorum, Purpose::ShareState(node), tag, message))
        {
            self.share_coordinator_answered(number, Err(ErrorCode::COORDINATOR_NOT_AVAILABLE));
        }
    }

    /// A share coordinator answered, or the connection to it is gone.
    pub(crate) fn share_state_call_ended(&mut self, number: u64, response: Option<ResponseKind>) {
        let result = match response {
            Some(response) => state_messages::result(response),
            None => Err(ErrorCode::NETWORK_EXCEPTION),
        };
        self.share_coordinator_answered(number, result);
    }

    /// Passes a result to the caller, unless a retry may succeed.
    fn share_coordinator_answered(&mut self, number: u64, result: ShareStateResult) {
        let now = self.env.now.mono;
        let calls = &mut self.shares.state_calls;
        let Some(call) = calls.calls.get_mut(&number) else { return };
        let topic_exists = self.quorum.image().topic(call.request.key.topic_id).is_some();
        let may_improve = result.as_ref().is_err_and(|error| is_retriable(*error, topic_exists));
        if may_improve && now < call.give_up_at {
            calls.retries.insert((now + call.backoff, number));
            call.backoff = (call.backoff * 2).min(MAX_BACKOFF);
            return;
        }
        if let Some(call) = calls.calls.remove(&number) {
            (call.answered)(self, result);
        }
    }
}

/// True if the same request may succeed soon. A coordinator may not know a new topic yet.
fn is_retriable(error: ErrorCode, topic_exists: bool) -> bool {
    match error {
        ErrorCode::COORDINATOR_NOT_AVAILABLE
        | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
        | ErrorCode::NOT_COORDINATOR
        | ErrorCode::NETWORK_EXCEPTION
        | ErrorCode::REQUEST_TIMED_OUT => true,
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => topic_exists,
        _ => false,
    }
}
