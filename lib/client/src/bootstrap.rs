//! First connection of a client: finds a bootstrap server that responds, and reads the nodes of the cluster from it.

use std::sync::Arc;
use std::time::Duration;

use kafka_protocol::messages::{DescribeClusterRequest, MetadataRequest};
use kr_kafka::listener::SecurityProtocol;
use kr_wire::messages::MetadataResponse;

use crate::calls::Call;
use crate::connection::{Connection, fallback};
use crate::error::Error;
use crate::expected_cluster;
use crate::metadata_request::{Topics, controllers_request, metadata_request, of_controllers};
use crate::options::{Address, Options};
use crate::security_error::SecurityError;
use crate::task_set::TaskSet;

/// Version of the first Metadata request, which is sent before the broker has reported its versions. Kafka 2.1 to 4.x
/// support it.
const FIRST_METADATA: i16 = 7;

/// Delay between the requests to successive bootstrap brokers. Nearby brokers respond within this time, so no further
/// connections are needed.
const HEAD_START: Duration = Duration::from_millis(5);

/// The same delay if a connection needs handshakes or a proxy. Each further attempt would be a login that is abandoned
/// half-way, which brokers log as a failure.
const SLOW_HEAD_START: Duration = Duration::from_millis(250);

/// Connects to the bootstrap brokers and uses the first one that responds. The next one is tried as soon as one has
/// failed or used up its head start.
///
/// Without SASL, ApiVersions and Metadata are sent together, so that the client is ready after one round trip.
pub(crate) async fn bootstrap(options: &Options) -> Result<(Arc<Connection>, MetadataResponse), Error> {
    // TLS, SASL and tunnels need more round trips.
    let is_quick = options.security.protocol() == SecurityProtocol::Plaintext && options.tunnel.is_direct();
    let head_start = if is_quick { HEAD_START } else { SLOW_HEAD_START.min(options.timeout / 8) };

    let mut untried = options.bootstrap.clone().into_iter();
    let mut attempts = TaskSet::new();
    let mut failure = None;
    loop {
        if let Some(address) = untried.next() {
            let options = options.clone();
            attempts.spawn(async move {
                let (connection, metadata) = introduce_or_retry(&address, &options).await?;
                expected_cluster::check(&options, &address, &metadata)?;
                Ok::<_, Error>((connection, metadata))
            });
        }
        let attempt = tokio::select! {
            attempt = attempts.join_next() => attempt,
            () = tokio::time::sleep(head_start), if !untried.as_slice().is_empty() => continue,
        };
        let Some(attempt) = attempt else { break };

        match attempt {
            Ok(Ok(connected)) => return Ok(connected),
            Ok(Err(error)) => {
                // The first error is reported, unless a later one shows that a broker was reachable.
                if failure.is_none() || has_reached_broker(&error) {
                    failure = Some(Box::new(error));
                }
            }
            // A task that was cancelled or panicked says nothing about the broker.
            Err(_) => {}
        }
    }

    match failure {
        Some(error) if has_reached_broker(&error) => Err(*error),
        source => Err(Error::NoBroker { addresses: comma_separated(&options.bootstrap), source }),
    }
}

/// Returns true if an error shows that a broker was reachable.
fn has_reached_broker(error: &Error) -> bool {
    matches!(error, Error::Security { .. } | Error::TooOld { .. } | Error::OtherCluster(_))
}

async fn introduce_or_retry(
    address: &Address,
    options: &Options,
) -> Result<(Arc<Connection>, MetadataResponse), Error> {
    let first = introduce(address, options).await;
    let Some(cautious) = first.as_ref().err().and_then(|error| fallback::cautious_after(error, options))
    else {
        return first;
    };

    let (connection, metadata) = match introduce(address, &cautious).await {
        Err(Error::Disconnected { .. } | Error::Connect { .. }) => return first,
        second => second?,
    };
    if !connection.versions().is_some_and(fallback::was_closed_by_chance) {
        fallback::stay_cautious(options);
    }
    Ok((connection, metadata))
}

/// Connects to one bootstrap server and reads the nodes of the cluster. The nodes of a controller are converted to the
/// form of a Metadata response.
async fn introduce(
    address: &Address,
    options: &Options,
) -> Result<(Arc<Connection>, MetadataResponse), Error> {
    let wait = options.request_timeout.min(options.timeout);
    let connection = Connection::open(address, options).await?;
    if options.controllers {
        connection.handshake(wait).await?;
        let version = connection.choose(DescribeClusterRequest::KEY, DescribeClusterRequest::NAME)?;
        let controllers = connection.call(version, controllers_request(), wait).await?;
        return Ok((Arc::new(connection), of_controllers(controllers)?));
    }

    if fallback::is_cautious(options) {
        // Nothing may be sent before the versions are known.
        connection.handshake(wait).await?;
    } else if let Some(metadata) = handshake_with_metadata(&connection, wait).await? {
        return Ok((Arc::new(connection), metadata));
    }

    // The versions are known now. If the broker does not support the assumed one, it has closed the connection.
    let version = connection.choose(MetadataRequest::KEY, MetadataRequest::NAME)?;
    let connection =
        if connection.is_open() { connection } else { Connection::open(address, options).await? };
    connection.handshake(wait).await?;
    match connection.call(version, nodes_request(), wait).await {
        Ok(metadata) => Ok((Arc::new(connection), metadata)),
        // A listener with SASL answers ApiVersions, but closes the connection after any other request without
        // authentication.
        Err(Error::Disconnected { address, .. }) if !options.security.protocol().is_sasl() => {
            Err(Error::Security { address, source: SecurityError::WantsSasl })
        }
        Err(error) => Err(error),
    }
}

/// Sends ApiVersions together with Metadata in an assumed version, which saves a round trip. Returns `None` if only
/// Metadata has failed.
async fn handshake_with_metadata(
    connection: &Connection,
    wait: Duration,
) -> Result<Option<MetadataResponse>, Error> {
    let (versions, metadata) =
        tokio::join!(connection.handshake(wait), connection.call(FIRST_METADATA, nodes_request(), wait));
    match (versions, metadata) {
        // The timeout of Metadata has closed the connection, so it is also the cause of the other error.
        (Err(_), Err(timeout @ Error::NoAnswer { .. })) => Err(timeout),
        (Err(error), _) => Err(error),
        (Ok(_), metadata) => Ok(metadata.ok()),
    }
}

/// Returns a Metadata request without topics.
fn nodes_request() -> MetadataRequest {
    metadata_request(Topics::Named(&[]))
}

/// Lists addresses for an error message.
pub(crate) fn comma_separated(addresses: &[Address]) -> String {
    addresses.iter().map(Address::to_string).collect::<Vec<_>>().join(", ")
}
