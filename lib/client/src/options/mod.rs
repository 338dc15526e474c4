//! Options of a client, set directly or with the names of Kafka's client properties.
//!
//! [`properties`] contains the table of names, [`security`] the options for TLS and SASL, [`tunnel`] those for
//! proxies, and [`service`] those for a schema registry and Kafka Connect.

mod address;
pub mod aws;
mod deadline;
pub mod jaas;
pub mod kerberos;
mod login_module;
mod needs;
mod node_login;
pub mod properties;
pub mod secret;
pub mod security;
pub mod service;
pub mod strimzi;
mod tls;
pub mod tunnel;
mod value;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use self::service::Service;
use crate::expected_cluster::ExpectedCluster;
use crate::login_history::LoginHistory;
use crate::safety::Guard;
use crate::tap::Tap;
use crate::unanswered::UnansweredRequests;

pub use address::Address;
pub use deadline::Deadline;
pub use needs::Needs;
pub use node_login::NodeLogin;
pub use secret::Secret;
pub use security::Security;
pub use service::ServiceOptions;
pub use tunnel::Tunnel;
pub use value::OptionsError;

/// Default of [`Options::request_timeout`].
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Default of [`Options::connect_timeout`].
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Number of slow responses in a row that fit into the user's timeout. A change needs three: a check that the broker is
/// up to date, the current state, and the change itself.
const SLOW_RESPONSES: u32 = 3;

/// Time after which Kafka's own clients give up on a response (the default of `request.timeout.ms`).
const KAFKA_REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Options of a client. Kafka's defaults apply unless there is a reason against them.
#[derive(Clone, Debug)]
pub struct Options {
    /// Bootstrap servers; never empty.
    pub bootstrap: Vec<Address>,
    /// True if these are addresses of controllers, which support fewer requests than brokers (KIP-919; Kafka 3.7 and
    /// newer).
    pub controllers: bool,
    /// Cluster that all connections must lead to, shared by all clones of the options.
    pub cluster: ExpectedCluster,
    /// `client.id`.
    pub client_id: String,
    /// `client.rack`, used to read from a close replica.
    pub rack: Option<String>,
    /// Security settings.
    pub security: Security,
    /// Outcomes of earlier logins, shared by all clones of the options.
    pub logins: LoginHistory,
    /// Requests that may still occupy brokers, shared by all clones of the options.
    pub unanswered: UnansweredRequests,
    /// Version of ApiVersions with which a handshake has begun and succeeded, shared by all clones of the options.
    pub first_api_versions: Arc<OnceLock<i16>>,
    /// Login as a node of a dev cluster, which replaces TLS and SASL.
    pub node_login: Option<NodeLogin>,
    /// Address map and proxy.
    pub tunnel: Tunnel,
    /// Settings of the schema registry.
    pub registry: ServiceOptions,
    /// Settings of the workers of Kafka Connect.
    pub connect: ServiceOptions,
    /// `default.api.timeout.ms`: maximum time for a call with all its retries.
    pub timeout: Duration,
    /// Common deadline for all calls.
    pub deadline: Deadline,
    /// `request.timeout.ms`: maximum time to wait for the response to a single request.
    pub request_timeout: Duration,
    /// `socket.connection.setup.timeout.ms`.
    pub connect_timeout: Duration,
    /// Time that every response gets, also where the client usually gives up sooner. Zero unless the user has set a
    /// timeout ([`Options::set_timeout`]).
    pub least_wait: Duration,
    /// `max.request.size`: maximum size of a Produce request in bytes, if there is one.
    pub request_max_bytes: Option<usize>,
    /// `retry.backoff.ms`: pause before the first retry. Doubles up to [`Options::retry_backoff_max`].
    pub retry_backoff: Duration,
    /// `retry.backoff.max.ms`.
    pub retry_backoff_max: Duration,
    /// Maximum size of a response in bytes.
    pub frame_max_bytes: usize,
    /// Safety rules for changes, shared by all clones of the options.
    pub guard: Arc<Guard>,
    /// Listener for all requests.
    pub tap: Option<Tap>,
    /// Requests and connections to start early.
    pub needs: Needs,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            bootstrap: vec![Address { host: "127.0.0.1".to_owned(), port: 9092 }],
            controllers: false,
            cluster: ExpectedCluster::default(),
            client_id: "kr".to_owned(),
            rack: None,
            security: Security::default(),
            logins: LoginHistory::default(),
            unanswered: UnansweredRequests::default(),
            first_api_versions: Arc::default(),
            node_login: None,
            tunnel: Tunnel::default(),
            registry: ServiceOptions::default(),
            connect: ServiceOptions::default(),
            timeout: Duration::from_secs(30),
            deadline: Deadline::default(),
            request_timeout: REQUEST_TIMEOUT,
            connect_timeout: CONNECT_TIMEOUT,
            least_wait: Duration::ZERO,
            request_max_bytes: None,
            retry_backoff: Duration::from_millis(50),
            retry_backoff_max: Duration::from_secs(1),
            frame_max_bytes: 128 * 1024 * 1024,
            guard: Arc::default(),
            tap: None,
            needs: Needs::default(),
        }
    }
}

impl Options {
    /// Returns the defaults with a guard that allows every change, for a program that has started the cluster itself.
    pub fn unguarded() -> Self {
        Self { guard: Arc::new(Guard::open()), ..Self::default() }
    }

    /// Returns the settings of a service.
    pub fn service(&self, service: Service) -> &ServiceOptions {
        match service {
            Service::Registry => &self.registry,
            Service::Connect => &self.connect,
        }
    }

    /// Returns the settings of a service, to change them.
    pub fn service_mut(&mut self, service: Service) -> &mut ServiceOptions {
        match service {
            Service::Registry => &mut self.registry,
            Service::Connect => &mut self.connect,
        }
    }

    /// Applies the timeout that the user has chosen. No wait is longer, and every response gets a third of it, up to 30 s
    /// or a longer `request.timeout.ms`. Properties that shorten a wait stay in force.
    pub fn set_timeout(&mut self, timeout: Duration) {
        let longest = KAFKA_REQUEST_TIMEOUT.max(self.request_timeout);
        self.timeout = timeout;
        self.least_wait = (timeout / SLOW_RESPONSES).min(longest);

        if self.request_timeout == REQUEST_TIMEOUT {
            self.request_timeout = self.lengthened(REQUEST_TIMEOUT);
        }
        if self.connect_timeout == CONNECT_TIMEOUT {
            self.connect_timeout = self.lengthened(CONNECT_TIMEOUT);
        }

        self.request_timeout = self.request_timeout.min(timeout);
        self.connect_timeout = self.connect_timeout.min(timeout);
    }

    /// Returns the usual time to wait for a response, or more if the user has set a long timeout.
    pub fn lengthened(&self, usual: Duration) -> Duration {
        usual.max(self.least_wait)
    }

    /// Replaces the bootstrap servers. The new ones may belong to any cluster.
    pub fn set_bootstrap<T: AsRef<str>>(&mut self, servers: &[T]) -> Result<(), OptionsError> {
        let addresses: Result<Vec<Address>, _> = servers
            .iter()
            .flat_map(|list| list.as_ref().split(','))
            .map(str::trim)
            .filter(|server| !server.is_empty())
            .map(str::parse)
            .collect();
        self.bootstrap = addresses?;
        self.cluster = ExpectedCluster::default();
        if self.bootstrap.is_empty() { Err(OptionsError::NoBroker) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds for a request, for a connection, and for a wait that is usually 2 s.
    fn waits(mut options: Options, timeout_s: u64) -> [u64; 3] {
        options.set_timeout(Duration::from_secs(timeout_s));
        let short_wait = options.lengthened(Duration::from_secs(2));
        [options.request_timeout, options.connect_timeout, short_wait].map(|wait| wait.as_secs())
    }

    #[test]
    fn long_timeout_lengthens_every_wait_up_to_kafkas_request_timeout() {
        assert_eq!(waits(Options::default(), 3), [3, 3, 2]);
        assert_eq!(waits(Options::default(), 18), [10, 6, 6]);
        assert_eq!(waits(Options::default(), 60), [20, 20, 20]);
        assert_eq!(waits(Options::default(), 600), [30, 30, 30]);
    }

    #[test]
    fn request_timeout_of_the_user_stays_in_force() {
        let with = |seconds| Options { request_timeout: Duration::from_secs(seconds), ..Options::default() };
        assert_eq!(waits(with(1), 60), [1, 20, 20]);
        assert_eq!(waits(with(90), 600), [90, 90, 90]);
    }
}
