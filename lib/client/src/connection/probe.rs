//! Tests the connection to a single broker step by step: DNS, TCP, TLS, Kerberos, SASL, ApiVersions, Metadata.
//! `kr context doctor` shows the result.
//!
//! The steps are the same as for every connection. Nothing is changed.

use std::io;
use std::time::Duration;

use kafka_protocol::messages::MetadataRequest;
use kr_kafka::features::METADATA_VERSION;
use kr_text::count::counted;
use kr_wire::messages::MetadataResponse;
use tokio::time::{Instant, timeout};

use super::fallback;
use super::tls::{TlsView, view};
use super::{Connection, SecurityError, Stream, opening};
use crate::calls::Call;
use crate::cluster_view::ClusterView;
use crate::error::Error;
use crate::expected_cluster;
use crate::metadata_request::{Topics, metadata_request};
use crate::options::{Address, Options};
use crate::versions::NodeVersions;

kr_text::named_enum! {
    /// Step of opening a connection.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Step {
        /// Resolve the host name.
        Resolve = "dns",
        /// Open a TCP connection.
        Tcp = "tcp",
        /// Perform the TLS handshake.
        Tls = "tls",
        /// Get the client's Kerberos ticket.
        Ticket = "ticket",
        /// Get a Kerberos ticket for the broker.
        ServiceTicket = "service-ticket",
        /// Authenticate with SASL.
        Sasl = "sasl",
        /// Request the supported API versions.
        ApiVersions = "api-versions",
        /// Request the metadata of the cluster.
        Metadata = "metadata",
    }

    /// Returns the name in output.
    pub fn name;
}

/// Completed step.
#[derive(Debug)]
pub struct StepResult {
    /// Step that was tried.
    pub step: Step,
    /// Duration.
    pub took: Duration,
    /// Description of the result, or the error.
    pub outcome: Result<String, Error>,
}

/// Result of testing a broker. Ends with the first failed step.
#[derive(Debug, Default)]
pub struct ProbeResult {
    /// Completed steps in order.
    pub steps: Vec<StepResult>,
    /// Facts about the TLS connection, if TLS was used.
    pub tls: Option<TlsView>,
    /// Metadata reported by this broker, if it was requested.
    pub cluster: Option<ClusterView>,
}

impl ProbeResult {
    /// Returns the failed step.
    pub fn failure(&self) -> Option<(Step, &Error)> {
        self.steps.iter().find_map(|taken| Some((taken.step, taken.outcome.as_ref().err()?)))
    }

    fn note<T>(
        &mut self,
        step: Step,
        began: Instant,
        outcome: Result<T, Error>,
        describe: impl FnOnce(&T) -> String,
    ) -> Option<T> {
        let took = began.elapsed();
        match outcome {
            Ok(value) => {
                self.steps.push(StepResult { step, took, outcome: Ok(describe(&value)) });
                Some(value)
            }
            Err(error) => {
                // The failure of a proxy command shows only when the next step reads from it.
                let is_late = matches!(error, Error::Connect { .. })
                    && self.steps.pop_if(|taken| taken.step == Step::Tcp).is_some();
                let step = if is_late { Step::Tcp } else { step };
                self.steps.push(StepResult { step, took, outcome: Err(error) });
                None
            }
        }
    }
}

/// Runs the steps up to the first failure.
pub async fn probe(address: &Address, options: &Options) -> ProbeResult {
    let mut probe = ProbeResult::default();
    // The failed step is already stored.
    let _ = steps(&mut probe, address, options).await;

    let Some(cautious) = probe.failure().and_then(|(_, error)| fallback::cautious_after(error, options))
    else {
        return probe;
    };
    let mut second = ProbeResult::default();
    let _ = steps(&mut second, address, &cautious).await;
    second
}

/// Runs the steps and records the outcome and duration of each in `probe`. Returns `None` at the first one that fails.
async fn steps(probe: &mut ProbeResult, address: &Address, options: &Options) -> Option<()> {
    let began = Instant::now();
    let resolved = resolve(address, options).await;
    probe.note(Step::Resolve, began, resolved, String::clone)?;

    let began = Instant::now();
    let connected = opening::connect(address, options).await;
    let stream = probe.note(Step::Tcp, began, connected, |dialled| dialled.route.clone())?.stream;

    let began = Instant::now();
    let mut stream = if options.security.protocol().is_tls() {
        let secured = opening::secure(stream, address, options).await;
        let stream = probe.note(Step::Tls, began, secured, |_| String::new())?;
        if let Stream::Tls(tls, _) = &stream {
            let details = view(tls);
            if let Some(tls_step) = probe.steps.last_mut() {
                tls_step.outcome = Ok(format!("{} {}", details.version, details.cipher_suite));
            }
            probe.tls = Some(details);
        }
        stream
    } else {
        Stream::Plain(stream)
    };

    if let Some(kerberos) = options.kerberos() {
        let kerberos = kerberos.with_history(&options.logins);
        let failed = |source| Error::Security { address: address.clone(), source };
        let began = Instant::now();
        let ticket = kerberos.describe_ticket(options.request_timeout).await;
        probe.note(Step::Ticket, began, ticket.map_err(failed), String::clone)?;

        let began = Instant::now();
        let begun = kerberos.begin(&address.host, options.request_timeout).await;
        probe.note(Step::ServiceTicket, began, begun.map_err(failed), |begun| begun.server().to_owned())?;
    }

    let began = Instant::now();
    let authenticated = opening::authenticate(&mut stream, address, options).await;
    let authenticated = if options.security.protocol().is_sasl() {
        let mechanism = options.security.sasl().mechanism_name().unwrap_or_default();
        probe.note(Step::Sasl, began, authenticated, |_| format!("authenticated by {mechanism}"))?
    } else {
        None
    };

    let connection = Connection::start(stream, authenticated, address, options);
    let began = Instant::now();
    let versions = connection.handshake(options.request_timeout).await.cloned();
    probe.note(Step::ApiVersions, began, versions, describe_versions)?;

    let began = Instant::now();
    let metadata = metadata(&connection, options).await;
    let metadata = probe.note(Step::Metadata, began, metadata, |metadata| {
        let id = metadata.cluster_id.as_ref().map_or("without an id", |id| id.as_str());
        format!("cluster {id}, {}", counted(metadata.brokers.len(), "broker"))
    })?;
    let mut cluster = ClusterView::default();
    cluster.update(metadata, false);
    probe.cluster = Some(cluster);
    Some(())
}

/// Describes how the host name becomes an IP address.
async fn resolve(address: &Address, options: &Options) -> Result<String, Error> {
    let target = options.tunnel.target(address);
    let mapped = if target == *address { String::new() } else { format!("mapped to {target}: ") };
    if let Some(proxy) = options.tunnel.proxy_for(&target) {
        return Ok(format!("{mapped}left to {proxy}"));
    }
    let found =
        timeout(options.connect_timeout, tokio::net::lookup_host((target.host.as_str(), target.port)));
    match found.await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
        Ok(found) => {
            let addresses: Vec<String> = found.map(|address| address.ip().to_string()).collect();
            Ok(format!("{mapped}{}", addresses.join(", ")))
        }
        Err(error) => {
            let source = io::Error::new(error.kind(), format!("{mapped}{error}"));
            Err(Error::Connect { address: address.clone(), source })
        }
    }
}

fn describe_versions(versions: &NodeVersions) -> String {
    let metadata_version =
        versions.features.iter().find(|feature| feature.name == METADATA_VERSION).and_then(|f| f.finalized);
    let level = metadata_version.map_or_else(String::new, |level| format!(", metadata.version {level}"));
    format!("{} APIs{level}", versions.ranges().count())
}

async fn metadata(connection: &Connection, options: &Options) -> Result<MetadataResponse, Error> {
    let version = connection.choose(MetadataRequest::KEY, MetadataRequest::NAME)?;
    let request = metadata_request(Topics::Named(&[]));
    match connection.call(version, request, options.request_timeout).await {
        Err(Error::Disconnected { address, .. }) if !options.security.protocol().is_sasl() => {
            Err(Error::Security { address, source: SecurityError::WantsSasl })
        }
        Err(error) => Err(error),
        Ok(metadata) => {
            expected_cluster::check(options, connection.address(), &metadata)?;
            Ok(metadata)
        }
    }
}
