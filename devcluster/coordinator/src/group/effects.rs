//! Everything that the rules of a group use besides the group itself: responses, appends, timers, configs and random
//! numbers.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::group_records::KeyValue;
use kr_wire::ids::Uuid;
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use crate::group::appends::{Appends, Completion};
use crate::group::config::GroupConfig;
use crate::group::request::GroupResponse;
use crate::group::share::ShareCallId;
use crate::group::timer::Timer;
use crate::shard::{AppendId, Token};
use crate::share::state::ShareStateRequest;
use crate::timers::Timers;
use crate::txn::Producer;

/// Effect that the driver performs, in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Answer a request. Each request is answered exactly once.
    Reply {
        /// Id of the request.
        token: Token,
        /// Response to send.
        response: GroupResponse,
    },
    /// Append records to the partition as one batch, after all earlier ones, and report the result to
    /// [`GroupShard::appended`](crate::GroupShard::appended).
    Append {
        /// Id of the append.
        id: AppendId,
        /// Keys and values. There is at least one record.
        records: Vec<KeyValue>,
        /// Producer of the transaction that the batch belongs to.
        transaction: Option<Producer>,
    },
    /// Send requests to the share coordinators of their partitions, and report the results to
    /// [`GroupShard::share_state_answered`](crate::GroupShard::share_state_answered).
    ShareState {
        /// Id of the requests.
        id: ShareCallId,
        /// Requests to send, one per partition.
        requests: Vec<ShareStateRequest>,
    },
}

/// Effects and environment shared by the groups of a shard.
#[derive(Debug)]
pub(crate) struct Effects {
    pub(crate) config: GroupConfig,
    pub(crate) timers: Timers<Timer>,
    pub(crate) appends: Appends,
    outputs: VecDeque<Output>,
    rng: ChaCha8Rng,
}

impl Effects {
    pub(crate) fn new(config: GroupConfig, seed: u64) -> Self {
        Self {
            config,
            timers: Timers::default(),
            appends: Appends::default(),
            outputs: VecDeque::new(),
            rng: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Answers a request.
    pub(crate) fn reply(&mut self, token: Token, response: GroupResponse) {
        self.output(Output::Reply { token, response });
    }

    /// Queues an output for the driver.
    pub(crate) fn output(&mut self, output: Output) {
        self.outputs.push_back(output);
    }

    /// Emits records to append. `waiting` continues when they are replicated, when the append fails, or after
    /// `offsets.commit.timeout.ms`.
    pub(crate) fn append(&mut self, records: Vec<KeyValue>, waiting: Completion, now: Now) -> AppendId {
        let id = self.appends.push(waiting);
        self.timers.set(Timer::Append(id), now.mono + self.config.offsets_commit_timeout);
        self.outputs.push_back(Output::Append { id, records, transaction: None });
        id
    }

    /// Like [`append`](Self::append), but the records take effect only when the producer's transaction is committed.
    pub(crate) fn append_in_transaction(
        &mut self,
        producer: Producer,
        records: Vec<KeyValue>,
        waiting: Completion,
        now: Now,
    ) -> AppendId {
        let id = self.append(records, waiting, now);
        if let Some(Output::Append { transaction, .. }) = self.outputs.back_mut() {
            *transaction = Some(producer);
        }
        id
    }

    /// Removes and returns the oldest output.
    pub(crate) fn pop(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Starts or restarts the session timeout of a member.
    pub(crate) fn start_session(&mut self, group: &Arc<str>, member: &Arc<str>, length: Duration, now: Mono) {
        let timer = Timer::Session { group: group.clone(), member: member.clone() };
        self.timers.set(timer, now + length);
    }

    /// Cancels the session timeout of a member.
    pub(crate) fn end_session(&mut self, group: &Arc<str>, member: &Arc<str>) {
        self.timers.cancel(&Timer::Session { group: group.clone(), member: member.clone() });
    }

    /// Generates a unique member id of the form `prefix-uuid`.
    pub(crate) fn member_id(&mut self, prefix: &str) -> Arc<str> {
        format!("{prefix}-{}", self.uuid()).into()
    }

    /// Returns a random item, or `None` if there are none.
    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> Option<&'a T> {
        items.get((self.rng.next_u32() as usize).checked_rem(items.len())?)
    }

    /// Generates a random UUID.
    pub(crate) fn uuid(&mut self) -> Uuid {
        let mut bytes = [0u8; 16];
        self.rng.fill_bytes(&mut bytes);
        // Version 4 (random) and variant bits.
        bytes[6] = bytes[6] & 0x0f | 0x40;
        bytes[8] = bytes[8] & 0x3f | 0x80;
        Uuid::from_bytes(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_ids_are_random_uuids_from_the_seed() {
        let mut effects = Effects::new(GroupConfig::default(), 1);
        let first = effects.member_id("client");
        assert_eq!(first.len(), "client-".len() + 36);
        assert_eq!(first.as_bytes()["client-".len() + 14], b'4');
        assert_ne!(first, effects.member_id("client"));
        assert_eq!(first, Effects::new(GroupConfig::default(), 1).member_id("client"));
    }
}
