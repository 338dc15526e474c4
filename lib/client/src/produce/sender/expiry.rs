//! Handles expired records. Their error tells if they may have been written.

use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use tokio::time::Instant;

use super::super::PendingRecord;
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
        let limit = self.options.delivery_timeout;
        let mut last_error = None;
        for (key, queue) in &mut self.partitions {
            if queue.expires_at(limit).is_none_or(|at| at > now) {
                continue;
            }

            let what = format!("write to {key}");
            let reach = format!("reach the leader of {key}");
            let has_leader = self.client.view().leader(&key.topic, key.partition).is_some();
            let failure = queue.head().and_then(|head| head.failure.clone());
            let source = || match &failure {
                Some(error) if has_leader => {
                    let code = error.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
                    // The new error names the code again.
                    let reason = error.to_string().replace(&format!(" ({})", code.name()), "");
                    Error::broker(reach.clone(), code, Some(&reason))
                }
                None if has_leader => Error::broker(reach.clone(), ErrorCode::REQUEST_TIMED_OUT, None),
                _ => Error::broker(reach.clone(), ErrorCode::LEADER_NOT_AVAILABLE, None),
            };
            let timed_out =
                || Error::TimedOut { what: what.clone(), after: limit, source: Box::new(source()) };

            let not_sent = Arc::new(Error::NotSent(Box::new(timed_out())));
            if queue.head().is_some() {
                let error =
                    if queue.may_be_written() { Arc::new(timed_out()) } else { Arc::clone(&not_sent) };
                queue.fail(&error);
                last_error = Some(error);
            }
            queue.fail_expired(limit, now, &not_sent);
            last_error.get_or_insert(not_sent);
        }

        // These records still wait for the metadata of their topic.
        for (name, topic) in &mut self.topics {
            let is_expired = |pending: &PendingRecord| pending.since + limit <= now;
            let count = topic.unassigned.iter().take_while(|pending| is_expired(pending)).count();
            for pending in topic.unassigned.drain(..count) {
                let what = format!("find the leaders of topic \"{name}\"");
                let source = Box::new(Error::broker(what.clone(), ErrorCode::REQUEST_TIMED_OUT, None));
                let error = Error::NotSent(Box::new(Error::TimedOut { what, after: limit, source }));
                let error = last_error.insert(Arc::new(error));
                pending.ticket.send(Err(Arc::clone(error)));
            }
        }

        if self.scope.is_some()
            && let Some(error) = last_error
        {
            // Lost records cannot be replaced, so the transaction can only be aborted.
            self.fail_permanently(&error);
        }
    }
}
