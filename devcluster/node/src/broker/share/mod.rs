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
//! [`coordinator`] drives the share coordinators of this broker, and [`state_calls`] sends requests to those of any broker.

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
mod responses;
pub(crate) mod sessions;
pub(crate) mod state_calls;
pub(crate) mod state_messages;
pub(crate) mod state_parts;
pub(crate) mod state_queries;

use kr_coordinator::ShareStateShard;
use kr_wire::time::Mono;

use self::offsets::ShareOffsetsWaits;
use self::state_calls::ShareStateCalls;
use self::state_parts::ShareStateWaits;
use self::state_queries::ShareStateQueries;
use super::auto_create::AutoCreate;
use super::coordinators::Coordinators;
use super::replica::Replicas;
use crate::config::Settings;
use crate::env::Env;
use crate::quorum::Quorum;
use crate::view::ClusterView;
use dead_letters::DeadLetterCopies;
use partitions::SharePartitions;
use requests::ShareRequests;
use sessions::ShareSessions;

pub(crate) use key::ShareKey;

/// State of share groups on a broker, as the leader of partitions and as share coordinator.
pub(crate) struct Shares {
    partitions: SharePartitions,
    pub(crate) sessions: ShareSessions,
    pub(crate) requests: ShareRequests,
    dead_letters: DeadLetterCopies,
    coordinators: Coordinators<ShareStateShard>,
    state_waits: ShareStateWaits,
    state_calls: ShareStateCalls,
    state_queries: ShareStateQueries,
    offsets_waits: ShareOffsetsWaits,
}

/// Share groups with the parts of the node that they use.
pub(crate) struct ShareDriver<'a> {
    pub(crate) shares: &'a mut Shares,
    pub(crate) replicas: &'a mut Replicas,
    pub(crate) auto_create: &'a mut AutoCreate,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

impl ShareDriver<'_> {
    fn view(&self) -> ClusterView<'_> {
        self.quorum.view(self.env)
    }
}

impl Shares {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            partitions: SharePartitions::default(),
            sessions: ShareSessions::default(),
            requests: ShareRequests::default(),
            dead_letters: DeadLetterCopies::default(),
            coordinators: Coordinators::new(settings.share_states.clone()),
            state_waits: ShareStateWaits::new(),
            state_calls: ShareStateCalls::default(),
            state_queries: ShareStateQueries::default(),
            offsets_waits: ShareOffsetsWaits::new(),
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let deadlines = [
            self.partitions.next_deadline(),
            self.requests.next_deadline(),
            self.dead_letters.next_deadline(),
            self.coordinators.next_deadline(),
            self.state_calls.next_deadline(),
        ];
        deadlines.into_iter().flatten().min()
    }
}
