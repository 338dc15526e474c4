//! Member of a classic group with its protocols, assignment and pending request.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::{JoinGroupResponse, SyncGroupResponse};

use crate::group::effects::Effects;
use crate::group::request::{GroupResponse, join_error};
use crate::shard::Token;

/// Assignment protocol that a member supports, with the metadata (subscription) for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Protocol {
    pub(crate) name: String,
    pub(crate) metadata: Bytes,
}

/// Pending request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Waiter {
    pub(crate) token: Token,
    pub(crate) api_version: i16,
}

/// Pending request of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// No request.
    Nothing,
    /// JoinGroup request that waits for the end of the join phase.
    Join(Waiter),
    /// SyncGroup request that waits until the leader's assignment is stored.
    Sync(Waiter),
}

/// Member of a classic group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: Arc<str>,
    pub(crate) instance_id: Option<Arc<str>>,
    pub(crate) client_id: String,
    pub(crate) client_host: String,
    pub(crate) session_timeout: Duration,
    pub(crate) rebalance_timeout: Duration,
    /// Supported protocols in the member's order of preference.
    pub(crate) protocols: Vec<Protocol>,
    pub(crate) assignment: Bytes,
    /// True while the member's first JoinGroup request is pending. The member cannot send heartbeats yet.
    pub(crate) is_new: bool,
    pub(crate) waiting: Waiting,
}

impl Member {
    /// Returns true if a JoinGroup request of the member is pending.
    pub(crate) fn is_joining(&self) -> bool {
        matches!(self.waiting, Waiting::Join(_))
    }

    /// Returns true if the member's protocols and metadata are unchanged.
    pub(crate) fn supports_exactly(&self, protocols: &[Protocol]) -> bool {
        self.protocols == protocols
    }

    /// Returns the names of the member's protocols, in its order of preference.
    pub(crate) fn protocol_names(&self) -> impl Iterator<Item = &str> {
        self.protocols.iter().map(|protocol| protocol.name.as_str())
    }

    /// Returns the member's metadata for a protocol, or nothing if the member does not support it.
    pub(crate) fn metadata(&self, protocol: &str) -> Bytes {
        let found = self.protocols.iter().find(|p| p.name == protocol);
        found.map(|p| p.metadata.clone()).unwrap_or_default()
    }

    /// Stores a pending request. An earlier one is rejected, because the client no longer waits for it.
    pub(crate) fn wait(&mut self, waiting: Waiting, fx: &mut Effects) {
        self.refuse(ErrorCode::REBALANCE_IN_PROGRESS, fx);
        self.waiting = waiting;
    }

    /// Answers the pending JoinGroup request. Returns false if there is none.
    pub(crate) fn answer_join(&mut self, response: JoinGroupResponse, fx: &mut Effects) -> bool {
        let Waiting::Join(waiter) = self.waiting else { return false };
        self.waiting = Waiting::Nothing;
        fx.reply(waiter.token, GroupResponse::Join(response));
        true
    }

    /// Answers the pending SyncGroup request. Returns false if there is none.
    pub(crate) fn answer_sync(&mut self, response: SyncGroupResponse, fx: &mut Effects) -> bool {
        let Waiting::Sync(waiter) = self.waiting else { return false };
        self.waiting = Waiting::Nothing;
        fx.reply(waiter.token, GroupResponse::Sync(response));
        true
    }

    /// Rejects the pending request, if there is one.
    pub(crate) fn refuse(&mut self, error: ErrorCode, fx: &mut Effects) {
        match self.waiting {
            Waiting::Nothing => {}
            Waiting::Join(waiter) => {
                // An unknown member must start again without an id.
                let known = error != ErrorCode::UNKNOWN_MEMBER_ID;
                let id = if known { &*self.id } else { "" };
                self.answer_join(join_error(id, error, waiter.api_version), fx);
            }
            Waiting::Sync(_) => {
                self.answer_sync(SyncGroupResponse::default().with_error_code(error.0), fx);
            }
        }
    }
}
