//! Handles expired records. Their error tells if they may have been written.

use std::sync::Arc;

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use tokio::time::Instant;

use super::super::pending::PendingRecords;
use super::Sender;
use crate::error::Error;

impl Sender {
    /// Returns the time at which the next record fails without an acknowledgement.
    pub(super) fn next_expiry(&self) -> Option<Instant> {
        let limit = self.options.delivery_timeout;
        let queued = self.partitions.values().filter_map(|queue| queue.expires_at(limit));
        let unassigned =
            self.topics.values().filter_map(|topic| Some(topic.unassigned.first()?.since + limit));
        queued.chain(unassigned).min()
    }

    /// Fails expired records that are not in a pending request. In a transaction, this fails the producer permanently.
    pub(super) fn expire(&mut self, now: Instant) {
        let queued_error = self.expire_queued(now);
        let unassigned_error = self.expire_unassigned(now);

        if self.transaction.is_some()
            && let Some(error) = unassigned_error.or(queued_error)
        {
            // Lost records cannot be replaced, so the transaction can only be aborted.
            self.fail_permanently(&error);
        }
    }

    /// Fails the expired records in the queues of partitions. Returns one of their errors, that of a batch if there is one.
    fn expire_queued(&mut self, now: Instant) -> Option<Arc<Error>> {
        let limit = self.options.delivery_timeout;
        let mut reported = None;
        for (key, queue) in &mut self.partitions {
            if queue.expires_at(limit).is_none_or(|at| at > now) {
                continue;
            }

            let has_leader = self.client.view().leader(&key.topic, key.partition).is_some();
            let last_failure = queue.head().and_then(|head| head.failure.clone());
            let timed_out = || {
                let what = if self.is_identifying {
                    "get a producer id".to_owned()
                } else {
                    format!("reach the leader of {key}")
                };
                let cause = if has_leader {
                    timeout_cause(what, last_failure.as_deref())
                } else {
                    Error::broker(what, ErrorCode::LEADER_NOT_AVAILABLE, None)
                };
                Error::TimedOut {
                    what: format!("write to {key}"),
                    after: limit,
                    source: Box::new(cause),
                    is_unsent: false,
                }
            };
            let not_sent = Arc::new(Error::NotSent(Box::new(timed_out())));

            let has_batch = queue.head().is_some();
            if has_batch {
                let error =
                    if queue.may_be_written() { Arc::new(timed_out()) } else { Arc::clone(&not_sent) };
                queue.fail(&error);
                reported = Some(error);
            }
            // Records that are in no batch yet have never been sent.
            queue.fail_expired(limit, now, &not_sent);
            reported.get_or_insert(not_sent);
        }
        reported
    }

    /// Fails the expired records that still wait for the metadata of their topic. Returns the last of their errors.
    fn expire_unassigned(&mut self, now: Instant) -> Option<Arc<Error>> {
        let limit = self.options.delivery_timeout;
        let is_expired = |pending: &PendingRecords| pending.since + limit <= now;

        let mut last_error = None;
        for (name, topic) in &mut self.topics {
            let count = topic.unassigned.iter().take_while(|pending| is_expired(pending)).count();
            for pending in topic.unassigned.drain(..count) {
                let what = format!("find the leaders of topic \"{name}\"");
                let source = Box::new(Error::broker(what.clone(), ErrorCode::REQUEST_TIMED_OUT, None));
                let error = Arc::new(Error::NotSent(Box::new(Error::TimedOut {
                    what,
                    after: limit,
                    source,
                    is_unsent: false,
                })));
                pending.tickets.fail(&error);
                last_error = Some(error);
            }
        }
        last_error
    }
}

/// Returns the cause of a delivery timeout in a partition that has a leader.
fn timeout_cause(what: String, last_failure: Option<&Error>) -> Error {
    let Some(failure) = last_failure else {
        return Error::broker(what, ErrorCode::REQUEST_TIMED_OUT, None);
    };
    let code = failure.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
    // The new error names the code again.
    let reason = failure.to_string().replace(&format!(" ({})", code.name()), "");
    Error::from_response(ApiKey::Produce, what, code, Some(&reason))
}
