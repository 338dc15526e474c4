//! Share groups at the leaders of partitions (KIP-932): share sessions, records in flight, and requests that wait.
//!
//! ```text
//! ShareFetch ───────┐                                    ┌─> share coordinator: reads and writes of the state
//! ShareAcknowledge ─┴> session ─> SharePartition ─(log)──┤
//!                                                        └─> response: acquired records, outcome of acknowledgements
//! ```
//! `kr_coordinator::SharePartition` decides who gets which records. Members and assignments belong to the
//! group coordinator. A leader serves every member.
//!
//! Records that a group gives up are copied to its dead-letter topic, if it has one (`dead_letters.rs`).

pub(crate) mod acknowledgements;
mod config;
pub(crate) mod coordinator;
mod dead_letter_batch;
mod dead_letter_topic;
mod dead_letters;
pub(crate) mod fetching;
mod key;
pub(crate) mod offsets;
pub(crate) mod partitions;
pub(crate) mod requests;
pub(crate) mod sessions;
pub(crate) mod state_calls;
pub(crate) mod state_messages;
pub(crate) mod state_parts;
pub(crate) mod state_queries;

use kr_wire::time::Mono;

use dead_letters::DeadLetterCopies;
use partitions::SharePartitions;
use requests::ShareRequests;
use sessions::ShareSessions;

pub(crate) use key::ShareKey;

/// Everything that a broker knows of share groups as the leader of partitions.
#[derive(Default)]
pub(crate) struct Shares {
    pub(crate) partitions: SharePartitions,
    pub(crate) sessions: ShareSessions,
    pub(crate) requests: ShareRequests,
    pub(crate) dead_letters: DeadLetterCopies,
}

impl Shares {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let deadlines = [
            self.partitions.next_deadline(),
            self.requests.next_deadline(),
            self.dead_letters.next_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}
