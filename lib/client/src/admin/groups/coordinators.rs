//! Requests about many groups. The coordinators are looked up with one request, and each one receives a single request
//! for all of its groups. Groups whose coordinator has moved or is loading are requested again.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;

use kafka_protocol::messages::FindCoordinatorRequest;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::messages::find_coordinator_response::Coordinator;
use tokio::time::timeout;

use super::super::wire_text;
use crate::attempt::Attempt;
use crate::calls::Call;
use crate::cluster_view::Broker;
use crate::error::Error;
use crate::options::Address;
use crate::retry::{self, RetryDecision, StaleCache};
use crate::routing::{CoordinatorKind, RetryLoop, Route};
use crate::silence;
use crate::task_set::TaskSet;
use crate::{BoxFuture, Client};

/// Maximum number of groups per request, which limits the size of the response.
const GROUPS_PER_REQUEST: usize = 500;

/// Maximum number of concurrent requests.
const REQUESTS_AT_ONCE: usize = 16;

/// First version of FindCoordinator that supports several groups (KIP-699).
const MANY_KEYS: i16 = 4;

/// Result for each requested group.
pub(super) type PerGroup<T> = BTreeMap<String, Result<T, Error>>;

impl Client {
    /// Sends requests to the coordinators until every group has a result or a permanent error, or the deadline has
    /// passed. `ask` sends one request for some groups to one broker.
    pub(in super::super) async fn ask_coordinators<T, F>(
        &self,
        groups: &[String],
        what: &str,
        ask: impl Fn(Client, NodeId, Vec<String>) -> F,
    ) -> PerGroup<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<PerGroup<T>, Error>> + Send + 'static,
    {
        let mut unanswered: BTreeSet<String> = groups.iter().cloned().collect();
        let mut outcomes = PerGroup::new();
        let mut tries = RetryLoop::new(self, what);

        for attempt in 0.. {
            let mut retriable_error = None;
            for (group, outcome) in self.ask_once(&unanswered, &ask).await {
                match outcome {
                    Err(error) if self.is_retriable(&group, &error, attempt) => retriable_error = Some(error),
                    outcome => {
                        unanswered.remove(&group);
                        outcomes.insert(group, outcome);
                    }
                }
            }

            let Some(error) = retriable_error else { break };
            if let Err(error) = tries.again(error, Route::Any).await {
                // There is no further attempt, so each remaining group gets a copy of the last error.
                let repeated = unanswered.into_iter().map(|group| (group, Err(repeat(&error, what))));
                outcomes.extend(repeated);
                break;
            }
        }
        outcomes
    }

    /// Returns true if a retry can help. Removes an outdated coordinator from the cache.
    fn is_retriable(&self, group: &str, error: &Error, attempt: u32) -> bool {
        match retry::after(error, attempt) {
            RetryDecision::GiveUp => false,
            RetryDecision::Again(StaleCache::Nothing) => true,
            RetryDecision::Again(_) => {
                self.forget_coordinator(CoordinatorKind::Group, group);
                true
            }
        }
    }

    /// Makes one attempt for each group: finds its coordinator, and calls `ask` for batches of groups. At most
    /// `REQUESTS_AT_ONCE` requests are pending at a time.
    async fn ask_once<T, F>(
        &self,
        groups: &BTreeSet<String>,
        ask: &impl Fn(Client, NodeId, Vec<String>) -> F,
    ) -> PerGroup<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<PerGroup<T>, Error>> + Send + 'static,
    {
        let mut outcomes = PerGroup::new();
        let mut by_coordinator: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
        for (group, found) in self.find_coordinators(groups).await {
            match found {
                Ok(node) => by_coordinator.entry(node).or_default().push(group),
                Err(error) => {
                    outcomes.insert(group, Err(error));
                }
            }
        }

        let mut asked = TaskSet::new();
        for (node, groups) in by_coordinator {
            for batch in groups.chunks(GROUPS_PER_REQUEST) {
                if asked.len() >= REQUESTS_AT_ONCE {
                    record_response(&mut outcomes, asked.join_next().await);
                }
                let batch = batch.to_vec();
                let answer = ask(self.clone(), node, batch.clone());
                asked.spawn(async move { (batch, answer.await) });
            }
        }

        while let Some(answered) = asked.join_next().await {
            record_response(&mut outcomes, Some(answered));
        }
        outcomes
    }

    /// Returns the coordinators of groups, from the cache or by a lookup.
    fn find_coordinators<'a>(&'a self, groups: &'a BTreeSet<String>) -> BoxFuture<'a, PerGroup<NodeId>> {
        Box::pin(async move {
            // Concurrent calls about the same groups share one lookup. A failing one must not delay the others for long.
            let _turn =
                timeout(silence::response_wait(self.options()), self.inner.lookup_turn.acquire()).await;

            let mut found = PerGroup::new();
            let mut unknown = Vec::new();
            {
                let known = self.inner.coordinators();
                for group in groups {
                    match known.get(&(CoordinatorKind::Group, group.clone())) {
                        Some(node) => drop(found.insert(group.clone(), Ok(*node))),
                        None => unknown.push(group.clone()),
                    }
                }
            }
            if unknown.is_empty() {
                return found;
            }

            let versions = self.node_versions(Route::Any).await;
            let supports_batches = match &versions {
                Ok(versions) => {
                    let range = versions.range(FindCoordinatorRequest::KEY);
                    range.is_some_and(|(_, max)| max >= MANY_KEYS)
                }
                Err(_) => false,
            };
            if !supports_batches {
                for group in unknown {
                    let node = self.coordinator_of(&group).await;
                    found.insert(group, node);
                }
                return found;
            }

            for chunk in unknown.chunks(GROUPS_PER_REQUEST) {
                match self.look_up(chunk).await {
                    Ok(nodes) => found.extend(nodes),
                    Err(error) => {
                        let what = "find the coordinators of groups";
                        found.extend(chunk.iter().map(|group| (group.clone(), Err(repeat(&error, what)))));
                    }
                }
            }
            found
        })
    }

    async fn look_up(&self, groups: &[String]) -> Result<PerGroup<NodeId>, Error> {
        let what = "find the coordinators of groups";
        let build = |version| {
            let request = FindCoordinatorRequest::default();
            match version {
                // Happens only if this broker is older than the one that was asked for its versions.
                0..MANY_KEYS => {
                    request.with_key(groups.first().map(|group| wire_text(group)).unwrap_or_default())
                }
                _ => request.with_coordinator_keys(groups.iter().map(|group| wire_text(group)).collect()),
            }
        };
        let answer = self.ask(Route::Any, what, build).await?;
        let mut found: PerGroup<NodeId> = groups
            .iter()
            .map(|group| {
                let what = format!("find the coordinator of group \"{group}\"");
                (group.clone(), Err(Error::broker(what, ErrorCode::COORDINATOR_NOT_AVAILABLE, None)))
            })
            .collect_map();
        for coordinator in &answer.response.coordinators {
            let group = coordinator.key.as_str();
            if let Some(slot) = found.get_mut(group) {
                *slot = self.learn_coordinator(group, coordinator);
            }
        }
        Ok(found)
    }

    fn learn_coordinator(&self, group: &str, found: &Coordinator) -> Result<NodeId, Error> {
        let what = Attempt::on_group("find the coordinator of", group);
        super::super::check_code(
            ApiKey::FindCoordinator,
            what.clone(),
            found.error_code,
            found.error_message.as_ref(),
        )?;
        let endpoint = NodeId::from_wire(found.node_id.0).zip(u16::try_from(found.port).ok());
        let Some((id, port)) = endpoint else {
            return Err(Error::broker(what, ErrorCode::COORDINATOR_NOT_AVAILABLE, None));
        };
        let address = Address { host: found.host.as_str().to_owned(), port };
        self.view().learn_broker(Broker { id, address, rack: None });
        self.inner.coordinators().insert((CoordinatorKind::Group, group.to_owned()), id);
        Ok(id)
    }
}

/// Response of a coordinator for some of the groups, or its failure for all of them.
type CoordinatorResult<T> = Result<(Vec<String>, Result<PerGroup<T>, Error>), tokio::task::JoinError>;

fn record_response<T>(outcomes: &mut PerGroup<T>, answered: Option<CoordinatorResult<T>>) {
    let Some(Ok((groups, answer))) = answered else { return };
    match answer {
        Ok(mut answers) => {
            for group in groups {
                let outcome = answers.remove(&group).unwrap_or_else(|| {
                    let what = format!("find group \"{group}\"");
                    Err(Error::broker(
                        what,
                        ErrorCode::UNKNOWN_SERVER_ERROR,
                        Some("the response of the broker does not contain it"),
                    ))
                });
                outcomes.insert(group, outcome);
            }
        }
        Err(error) => {
            for group in groups {
                let what = format!("ask the coordinator of group \"{group}\"");
                outcomes.insert(group, Err(repeat(&error, &what)));
            }
        }
    }
}

/// Creates a copy of an error for another item of the same request.
pub(in super::super) fn repeat(error: &Error, what: &str) -> Error {
    match error {
        Error::Refused(refusal) => Error::Refused(*refusal),
        Error::Unsupported { address, api, ours } => {
            Error::Unsupported { address: address.clone(), api, ours: ours.clone() }
        }
        Error::Broker { what, code, message } => {
            Error::Broker { what: what.clone(), code: *code, message: message.clone() }
        }
        Error::TimedOut { what, after, source, .. } => {
            // The attempts for the other item may have got further.
            Error::TimedOut {
                what: what.clone(),
                after: *after,
                source: Box::new(repeat(source, what)),
                is_unsent: false,
            }
        }
        Error::NoAnswer { address, api, after } => {
            Error::NoAnswer { address: address.clone(), api, after: *after }
        }
        Error::NotABroker { address, reason } => {
            Error::NotABroker { address: address.clone(), reason: reason.clone() }
        }
        Error::TooSlow { address, bytes, after } => {
            Error::TooSlow { address: address.clone(), bytes: *bytes, after: *after }
        }
        Error::Disconnected { address, reason } => {
            Error::Disconnected { address: address.clone(), reason: reason.clone() }
        }
        // A permanent error must stay permanent in the copy.
        other if retry::after(other, 0) == RetryDecision::GiveUp => {
            Error::Records { what: what.to_owned(), reason: other.to_string() }
        }
        other => Error::broker(what, ErrorCode::NETWORK_EXCEPTION, Some(&other.to_string())),
    }
}
