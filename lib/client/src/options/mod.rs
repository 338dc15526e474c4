//! Options of a client, set directly or with the names of Kafka's client properties.
//!
//! [`properties`] contains the table of names, [`security`] the options for TLS and SASL, [`tunnel`] those for
//! proxies, and [`registry`] those for a schema registry.

mod address;
pub mod aws;
mod deadline;
pub mod jaas;
pub mod kerberos;
mod login_module;
mod needs;
mod node_login;
pub mod properties;
pub mod registry;
pub mod secret;
pub mod security;
pub mod strimzi;
mod tls;
pub mod tunnel;
mod value;

use std::sync::Arc;
use std::time::Duration;

use crate::login_history::LoginHistory;
use crate::safety::Guard;
use crate::tap::Tap;

pub use address::Address;
pub use deadline::Deadline;
pub use needs::Needs;
pub use node_login::NodeLogin;
pub use registry::RegistryOptions;
pub use secret::Secret;
pub use security::Security;
pub use tunnel::Tunnel;
pub use value::OptionsError;

/// Options of a client. Kafka's defaults apply unless there is a reason against them.
#[derive(Clone, Debug)]
pub struct Options {
    /// Bootstrap servers; never empty.
    pub bootstrap: Vec<Address>,
    /// True if these are addresses of controllers, which support fewer requests than brokers (KIP-919; Kafka 3.7 and
    /// newer).
    pub controllers: bool,
    /// `client.id`.
    pub client_id: String,
    /// `client.rack`, used to read from a close replica.
    pub rack: Option<String>,
    /// Security settings.
    pub security: Security,
    /// Outcomes of earlier logins, shared by all clones of the options.
    pub logins: LoginHistory,
    /// Login as a node of a dev cluster, which replaces TLS and SASL.
    pub node_login: Option<NodeLogin>,
    /// Address map and proxy.
    pub tunnel: Tunnel,
    /// Settings of the schema registry.
    pub registry: RegistryOptions,
    /// `default.api.timeout.ms`: maximum time for a call with all its retries.
    pub timeout: Duration,
    /// Common deadline for all calls.
    pub deadline: Deadline,
    /// `request.timeout.ms`: maximum time to wait for the response to a single request.
    pub request_timeout: Duration,
    /// `socket.connection.setup.timeout.ms`.
    pub connect_timeout: Duration,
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
            client_id: "kr".to_owned(),
            rack: None,
            security: Security::default(),
            logins: LoginHistory::default(),
            node_login: None,
            tunnel: Tunnel::default(),
            registry: RegistryOptions::default(),
            timeout: Duration::from_secs(30),
            deadline: Deadline::default(),
            request_timeout: Duration::from_secs(10),
            connect_timeout: Duration::from_secs(5),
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

    /// Replaces the bootstrap servers.
    pub fn set_bootstrap<T: AsRef<str>>(&mut self, servers: &[T]) -> Result<(), OptionsError> {
        let addresses: Result<Vec<Address>, _> = servers
            .iter()
            .flat_map(|list| list.as_ref().split(','))
            .map(str::trim)
            .filter(|server| !server.is_empty())
            .map(str::parse)
            .collect();
        self.bootstrap = addresses?;
        if self.bootstrap.is_empty() { Err(OptionsError::NoBroker) } else { Ok(()) }
    }
}
