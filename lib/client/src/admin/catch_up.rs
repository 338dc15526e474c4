//! Finds a broker that has applied the latest changes. The controller confirms a change before the brokers apply it, and
//! a broker that is cut off from the controllers keeps reporting its last state without an error.
//!
//! A broker is up to date if the active controller answers a request through it, and if it has applied all metadata that
//! was committed at that time.

use std::time::Duration;

use kr_wire::ids::Offset;
use tokio::time::{sleep, timeout};

use super::QuorumStatus;
use super::visibility::Outdated;
use crate::error::{Error, ErrorClass};
use crate::metadata_request::Topics;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::{BoxFuture, Client, silence};

/// Maximum time to wait for one broker. Brokers usually receive new metadata within milliseconds.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

/// Maximum time to find a broker that is up to date, long enough to try three.
const SEARCH_WITHIN: Duration = Duration::from_secs(4);

/// The same before a change, which is better late than planned from outdated metadata.
const SEARCH_BEFORE_CHANGE: Duration = Duration::from_secs(12);

/// First pause between two requests. It doubles up to [`PAUSE_MAX`], because a broker that is behind is often overloaded.
pub(super) const PAUSE_MIN: Duration = Duration::from_millis(5);
pub(super) const PAUSE_MAX: Duration = Duration::from_millis(200);

/// State of the quorum as seen through a broker, with the metadata that this broker had applied at about that time.
#[derive(Debug)]
pub struct BrokerProgress {
    /// Answer of the active controller.
    pub quorum: QuorumStatus,
    /// Offset of the last applied record, if the broker has reported it.
    applied: Option<i64>,
}

impl BrokerProgress {
    /// Returns true if the broker is known to have applied the metadata below an offset.
    pub fn has_applied(&self, end: Offset) -> bool {
        self.applied.is_some_and(|applied| applied.saturating_add(1) >= end.0)
    }
}

impl Client {
    /// Selects a broker that is up to date for all later requests that any broker can answer. Then waits until the brokers
    /// on these routes have applied the same metadata. If no broker is up to date, [`Client::outdated`] has the reason.
    ///
    /// Returns false if this cannot be confirmed, also with ZooKeeper and without permission to describe the cluster.
    pub fn catch_up<'a>(&'a self, routes: &'a [Route<'a>]) -> BoxFuture<'a, bool> {
        self.catch_up_within(SEARCH_WITHIN, routes)
    }

    /// Like [`Client::catch_up`], but gives busy brokers more time.
    pub fn catch_up_to_change<'a>(&'a self, routes: &'a [Route<'a>]) -> BoxFuture<'a, bool> {
        self.catch_up_within(SEARCH_BEFORE_CHANGE, routes)
    }

    fn catch_up_within<'a>(&'a self, limit: Duration, routes: &'a [Route<'a>]) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let _pending = self.inner.pending_calls.begin();
            let selected = timeout(self.patience(limit), self.select_current_broker()).await;
            self.set_outdated(match selected {
                Ok(Some(_)) => None,
                Ok(None) => Some(Outdated::Failed),
                Err(_) => Some(Outdated::Late),
            });

            let Ok(Some(Some(committed))) = selected else { return false };
            for route in routes.iter().filter(|route| **route != Route::Any) {
                if !self.has_applied(*route, committed).await {
                    return false;
                }
            }
            true
        })
    }

    /// Waits briefly until a broker has applied the metadata below an offset. Returns false if it has not, or if it does
    /// not answer. A broker that does not report its progress counts as up to date.
    pub fn has_applied<'a>(&'a self, route: Route<'a>, committed: Offset) -> BoxFuture<'a, bool> {
        Box::pin(async move {
            let applied = timeout(self.patience(CATCH_UP_WITHIN), self.wait_for_metadata(route, committed));
            matches!(applied.await, Ok(Ok(())))
        })
    }

    /// Returns true if a broker has answered that this user may not describe the quorum, or does not offer it. Then
    /// only the changed values themselves show that the broker has applied a change.
    pub fn is_quorum_hidden(&self) -> bool {
        self.visibility().is_quorum_hidden
    }

    /// Tries the brokers in turn, starting with the one in use. Returns the end of the committed metadata if it is known,
    /// or `None` if all brokers fail.
    async fn select_current_broker(&self) -> Option<Option<Offset>> {
        let addresses = self.addresses_to_ask(ConnectionUse::Control, None);
        let checks = addresses.iter().enumerate().map(|(index, address)| async move {
            self.check_broker(address).await.map(|state| (index, state))
        });
        let (index, state) =
            silence::first_success(checks, silence::response_wait(self.options())).await.ok()?;
        if state != BrokerMetadata::WithoutQuorum {
            self.inner.pool.prefer(&addresses[index], &addresses[..index]);
        }
        self.visibility().is_quorum_hidden = !matches!(state, BrokerMetadata::Applied(_));
        if index > 0 {
            // The list of brokers came from an outdated one.
            self.refresh(Topics::Named(&[]), self.options().request_timeout).await.ok()?;
        }
        Some(match state {
            BrokerMetadata::Applied(committed) => Some(committed),
            _ => None,
        })
    }

    /// Completes when the broker at this address is up to date, as far as this user can find out.
    async fn check_broker(&self, address: &Address) -> Result<BrokerMetadata, Error> {
        let progress = match self.take_early_progress().await {
            Some(progress) => progress,
            None => self.request_progress(address).await,
        };
        let progress = match progress {
            Ok(progress) => progress,
            Err(error) => {
                return match error.class() {
                    ErrorClass::Unreachable | ErrorClass::TimedOut | ErrorClass::Temporary => Err(error),
                    // The controller checks the right, so the broker has reached it.
                    ErrorClass::Denied if error.code().is_some() => Ok(BrokerMetadata::Connected),
                    _ => Ok(BrokerMetadata::WithoutQuorum),
                };
            }
        };
        let Some(committed) = progress.quorum.high_watermark else { return Ok(BrokerMetadata::Connected) };
        if !progress.has_applied(committed) {
            self.wait_for_metadata(Route::At(address), committed).await?;
        }
        Ok(BrokerMetadata::Applied(committed))
    }

    /// Asks a broker for the quorum and for its own progress, both at once.
    pub(crate) async fn request_progress(&self, address: &Address) -> Result<BrokerProgress, Error> {
        let route = Route::At(address);
        let (quorum, versions) =
            tokio::try_join!(self.describe_quorum_now(route), self.node_versions_now(route))?;
        Ok(BrokerProgress { quorum, applied: versions.applied_offset() })
    }

    async fn wait_for_metadata(&self, route: Route<'_>, committed: Offset) -> Result<(), Error> {
        let is_behind = |applied: i64| applied.saturating_add(1) < committed.0;
        let mut pause = PAUSE_MIN;
        while self.node_versions_now(route).await?.applied_offset().is_some_and(is_behind) {
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
        Ok(())
    }
}

/// Evidence that the metadata of a broker is up to date.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BrokerMetadata {
    /// It has applied all records below this offset.
    Applied(Offset),
    /// It reaches the active controller, but the end of the metadata log is unknown.
    Connected,
    /// None, because the cluster does not describe a quorum, as with ZooKeeper.
    WithoutQuorum,
}
