//! Asks each new connection for its cluster id, once. [`crate::expected_cluster`] judges the answer.
//!
//! A read is sent right behind the question, and its response is withheld until the check has passed. Any other request
//! waits for the check. The question is Metadata without topics, which a broker answers from memory and for every user.

use std::time::Duration;

use kafka_protocol::messages::{DescribeClusterRequest, MetadataRequest};
use kr_wire::api::ApiKey;
use kr_wire::header::RequestHeader;
use kr_wire::message;
use kr_wire::messages::MetadataResponse;
use tokio::sync::Mutex;

use super::{Connection, EncodeFrame, Failure, Response};
use crate::calls::{Call, decode};
use crate::error::Error;
use crate::metadata_request::{Topics, controllers_request, metadata_request, of_controllers};
use crate::options::{Address, Options};
use crate::unanswered::Permit;
use crate::{BoxFuture, Client, expected_cluster, safety};

/// First version of DescribeCluster that controllers answer (KIP-919).
const DESCRIBES_CONTROLLERS: i16 = 1;

/// Options for a check that has not passed yet.
///
/// The lock is held during the check. It is fair, so requests that wait for it keep their order.
pub(super) type PendingCheck = Mutex<Option<Box<Options>>>;

impl Connection {
    /// Opens a connection that serves only the cluster of the options, and reads the API versions of the node.
    pub(crate) async fn open_in_cluster(address: &Address, options: &Options) -> Result<Self, Error> {
        let mut connection = Self::open(address, options).await?;
        connection.handshake(options.request_timeout).await?;
        *connection.cluster_check.get_mut() = Some(Box::new(options.clone()));
        Ok(connection)
    }

    /// Returns true if the check has passed, and no request still waits for it.
    pub(crate) fn is_checked(&self) -> bool {
        self.cluster_check.try_lock().is_ok_and(|pending| pending.is_none())
    }

    /// Like [`Connection::exchange`], but also returns the throttle time of the response.
    pub(crate) fn exchange_with_throttle<'a>(
        &'a self,
        key: i16,
        version: i16,
        wait: Duration,
        encode: EncodeFrame<'a>,
    ) -> BoxFuture<'a, Result<Response, Error>> {
        self.exchange_with_permit(key, version, wait, encode, None)
    }

    /// Sends a request that counts at the broker until it is answered, if it has a permit.
    pub(super) fn exchange_with_permit<'a>(
        &'a self,
        key: i16,
        version: i16,
        wait: Duration,
        encode: EncodeFrame<'a>,
        permit: Option<Permit>,
    ) -> BoxFuture<'a, Result<Response, Error>> {
        Box::pin(async move {
            let check = self.check_cluster(key, wait);
            let exchange = self.exchange_unchecked(key, version, wait, encode, permit);
            if !safety::only_reads(key) {
                check.await?;
                return exchange.await;
            }

            match tokio::join!(biased; check, exchange) {
                // The timeout has closed the connection, so it is also the cause of the other error.
                (Err(Error::Disconnected { .. }), Err(timeout @ Error::NoAnswer { .. })) => Err(timeout),
                (checked, response) => checked.and(response),
            }
        })
    }

    /// Completes when the API `key` may be used. Ends the connection if it leads to another cluster.
    pub(crate) async fn check_cluster(&self, key: i16, wait: Duration) -> Result<(), Error> {
        // A controller reports its versions without a login, but would close the connection at the question.
        let is_broker = self.versions().is_some_and(|versions| versions.offers(ApiKey::Metadata));
        if key == ApiKey::ApiVersions as i16 && !is_broker {
            return Ok(());
        }

        let mut pending = self.cluster_check.lock().await;
        let Some(options) = pending.as_deref() else { return Ok(()) };
        if let Some(metadata) = self.ask_for_cluster(wait).await?
            && let Err(other) = expected_cluster::check(options, self.address(), &metadata)
        {
            self.shared.fail(Failure::OtherCluster(other.clone()));
            return Err(other.into());
        }
        *pending = None;
        Ok(())
    }

    /// Returns `None` for a controller that is too old to describe its cluster, or that denies it.
    async fn ask_for_cluster(&self, wait: Duration) -> Result<Option<MetadataResponse>, Error> {
        if let Ok(version) = self.choose(MetadataRequest::KEY, MetadataRequest::NAME) {
            return self.call_unchecked(version, metadata_request(Topics::Named(&[])), wait).await.map(Some);
        }
        match self.choose(DescribeClusterRequest::KEY, DescribeClusterRequest::NAME) {
            Ok(version) if version >= DESCRIBES_CONTROLLERS => {
                Ok(of_controllers(self.call_unchecked(version, controllers_request(), wait).await?).ok())
            }
            _ => Ok(None),
        }
    }

    async fn call_unchecked<R: Call>(
        &self,
        version: i16,
        request: R,
        wait: Duration,
    ) -> Result<R::Response, Error> {
        let body =
            request.encode_body(version).map_err(|source| Error::Encode { api: R::NAME, version, source })?;
        let encode = |header: &RequestHeader| Ok(message::frame_request(header, body.clone()));
        let response = self.exchange_unchecked(R::KEY, version, wait, &encode, None).await?;
        decode::<R>(self.address(), version, response.body)
    }
}

impl Client {
    /// Fails if the address of a running broker has led to another cluster. Sends no request.
    pub fn check_broker_addresses(&self) -> Result<(), Error> {
        let other = self.view().brokers().find_map(|broker| self.options().cluster.other_at(&broker.address));
        other.map_or(Ok(()), |other| Err(Box::new(other).into()))
    }
}
