//! ShareFetch and ShareAcknowledge requests that wait: for records, or until their acknowledgements are saved.
//!
//! A request is answered when both are known (Kafka combines two futures).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_coordinator::AcquireRequest;
use kr_wire::error_code::ErrorCode;
use kr_wire::time::Mono;

use super::acknowledgements::{Asked, Outcomes, UnsavedAcknowledgements};
use super::fetching::FetchedPartition;
use super::responses::{acknowledge_response, fetch_response};
use super::sessions::ShareMember;
use super::{ShareDriver, ShareKey};
use crate::broker::available_bytes::AvailableBytes;
use crate::partition_key::PartitionKey;
use crate::request::endpoint::LocalEndpoint;
use crate::request::{Answer, Token};

/// A request of a member that has no response yet.
#[derive(Debug)]
pub(crate) struct ShareRequest {
    pub(crate) member: ShareMember,
    /// The address that the member dialled.
    pub(crate) local: Arc<LocalEndpoint>,
    pub(crate) outcomes: Outcomes,
    pub(crate) ends_session: bool,
    pub(crate) stage: Stage,
}

/// Request whose acknowledgements have not been applied yet.
#[derive(Debug)]
pub(crate) struct NewShareRequest {
    pub(crate) request: ShareRequest,
    pub(crate) acknowledgements: Vec<Asked>,
    /// True if the request may renew locks.
    pub(crate) renews: bool,
    /// True if the request must not wait for records.
    pub(crate) is_late: bool,
}

/// The part of a request besides acknowledgements.
#[derive(Debug)]
pub(crate) enum Stage {
    /// A ShareAcknowledge.
    Acknowledge,
    /// A ShareFetch that waits for records.
    Fetching(ShareFetchWait),
    /// A ShareFetch with its result.
    Fetched(Vec<FetchedPartition>),
    /// A ShareFetch without a session. It is answered late, so that the member does not repeat it at once.
    Refused { code: ErrorCode, at: Mono },
}

/// Limits of a ShareFetch, and its partitions.
#[derive(Debug)]
pub(crate) struct ShareFetchWait {
    pub(crate) deadline: Mono,
    pub(crate) min_bytes: usize,
    pub(crate) max_bytes: usize,
    pub(crate) acquire: AcquireRequest,
    pub(crate) partitions: Vec<PartitionKey>,
    /// Partitions that are new in the session. The response names them even without records.
    pub(crate) added: Vec<PartitionKey>,
    /// Partitions of the session that the member may not read.
    pub(crate) denied: Vec<(PartitionKey, ErrorCode)>,
    /// Records at the last read of each partition. Other members may have acquired some since.
    pub(crate) available: AvailableBytes<PartitionKey>,
}

impl ShareFetchWait {
    pub(super) fn max_partition_bytes(&self) -> usize {
        self.max_bytes / self.partitions.len().max(1)
    }

    pub(super) fn has_enough(&self) -> bool {
        self.available.total() >= self.min_bytes.max(1)
    }
}

/// Requests that wait at a broker.
#[derive(Debug, Default)]
pub(crate) struct ShareRequests {
    requests: BTreeMap<Token, ShareRequest>,
    /// Fetches that wait for records of a partition.
    watchers: BTreeMap<PartitionKey, BTreeSet<Token>>,
    deadlines: BTreeSet<(Mono, Token)>,
    /// Fetches to retry after all changes of this turn.
    woken: BTreeSet<Token>,
    pub(super) unsaved: UnsavedAcknowledgements,
}

impl Stage {
    fn deadline(&self) -> Option<Mono> {
        match self {
            Self::Fetching(wait) => Some(wait.deadline),
            Self::Refused { at, .. } => Some(*at),
            Self::Acknowledge | Self::Fetched(_) => None,
        }
    }

    fn partitions(&self) -> &[PartitionKey] {
        match self {
            Self::Fetching(wait) => &wait.partitions,
            _ => &[],
        }
    }
}

impl ShareRequests {
    pub(super) fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    pub(super) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    fn insert(&mut self, token: Token, request: ShareRequest) {
        for key in request.stage.partitions() {
            self.watchers.entry(*key).or_default().insert(token);
        }
        self.deadlines.extend(request.stage.deadline().map(|at| (at, token)));
        self.requests.insert(token, request);
    }

    pub(crate) fn remove(&mut self, token: Token) -> Option<ShareRequest> {
        let request = self.requests.remove(&token)?;
        for key in request.stage.partitions() {
            if let Some(watchers) = self.watchers.get_mut(key) {
                watchers.remove(&token);
                if watchers.is_empty() {
                    self.watchers.remove(key);
                }
            }
        }
        request.stage.deadline().map(|at| self.deadlines.remove(&(at, token)));
        Some(request)
    }
}

impl ShareDriver<'_> {
    /// Applies the acknowledgements of a request, and answers it if it does not have to wait.
    pub(crate) fn begin_share_request(&mut self, token: Token, new: NewShareRequest) -> Answer {
        let NewShareRequest { mut request, acknowledgements, renews, is_late } = new;
        let denied = std::mem::take(&mut request.outcomes.codes);
        request.outcomes = self.acknowledge_records(token, &request.member, acknowledgements, renews);
        request.outcomes.codes.extend(denied);
        self.complete_share_request(token, request, is_late);
        Answer::Later
    }

    /// Answers a request if its response is complete. Otherwise, it waits.
    fn complete_share_request(&mut self, token: Token, mut request: ShareRequest, is_late: bool) {
        if !self.env.conns.is_waiting(token) {
            return;
        }
        if let Stage::Fetching(wait) = &mut request.stage
            && let Some(fetched) = self.fetch_for_member(&request.member, wait, is_late)
        {
            request.stage = Stage::Fetched(fetched);
        }
        let is_ready = match &request.stage {
            Stage::Acknowledge | Stage::Fetched(_) => request.outcomes.unsaved.is_empty(),
            Stage::Refused { .. } => is_late,
            Stage::Fetching(_) => false,
        };
        if !is_ready {
            self.shares.requests.insert(token, request);
            return;
        }
        if request.ends_session {
            self.end_share_session(&request.member);
        }
        let response = match request.stage {
            Stage::Acknowledge => acknowledge_response(&self.view(), &request),
            _ => fetch_response(&self.view(), request),
        };
        self.env.respond(token, response);
    }

    /// Notes the fetches that a change of a partition may complete, for [`Self::answer_woken_share_fetches`].
    pub(super) fn wake_share_fetches(&mut self, key: PartitionKey) {
        let ShareRequests { watchers, woken, .. } = &self.shares.requests;
        let Some(watchers) = watchers.get(&key) else { return };
        for token in Vec::from_iter(watchers.difference(woken).copied()) {
            let Some(mut request) = self.shares.requests.requests.remove(&token) else { continue };
            let key = ShareKey { partition: key, group: request.member.group.clone() };
            if let Stage::Fetching(wait) = &mut request.stage
                && self.may_be_complete(wait, &key)
            {
                self.shares.requests.woken.insert(token);
            }
            self.shares.requests.requests.insert(token, request);
        }
    }

    /// Retries each woken fetch once, however many of its partitions have changed.
    pub(crate) fn answer_woken_share_fetches(&mut self) {
        while let Some(token) = self.shares.requests.woken.pop_first() {
            self.retry_share_request(token, false);
        }
    }

    /// Answers the requests that have timed out.
    pub(crate) fn tick_share_requests(&mut self) {
        let now = self.env.now.mono;
        while let Some((at, token)) = self.shares.requests.deadlines.first().copied()
            && at <= now
        {
            self.retry_share_request(token, true);
        }
    }

    fn retry_share_request(&mut self, token: Token, is_late: bool) {
        if let Some(request) = self.shares.requests.remove(token) {
            self.complete_share_request(token, request, is_late);
        }
    }

    /// Handles the result of saving the acknowledgements of a request for one partition.
    pub(super) fn acknowledgement_decided(&mut self, token: Token, key: PartitionKey, code: ErrorCode) {
        let Some(request) = self.shares.requests.requests.get_mut(&token) else { return };
        request.outcomes.unsaved.remove(&key);
        request.outcomes.codes.insert(key, code);
        if request.outcomes.unsaved.is_empty() {
            self.retry_share_request(token, false);
        }
    }
}
