//! Options of a client, set directly or with the names of Kafka's client properties.
//!
//! [`properties`] contains the table of names, [`security`] the options for TLS and SASL, and [`tunnel`] those for
//! proxies.

pub mod aws;
mod deadline;
pub mod jaas;
mod login_module;
pub mod properties;
pub mod secret;
pub mod security;
pub mod tunnel;

use std::sync::Arc;
use std::time::Duration;

use crate::connection::PrepareError;
use crate::safety::Guard;
use crate::tap::Tap;

pub use deadline::Deadline;
pub use secret::Secret;
pub use security::Security;
pub use tunnel::Tunnel;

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
    /// Address map and proxy.
    pub tunnel: Tunnel,
    /// `default.api.timeout.ms`: maximum time for a call with all its retries.
    pub timeout: Duration,
    /// Common deadline for all calls.
    pub deadline: Deadline,
    /// `request.timeout.ms`: maximum time to wait for the response to a single request.
    pub request_timeout: Duration,
    /// `socket.connection.setup.timeout.ms`.
    pub connect_timeout: Duration,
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
}

impl Default for Options {
    fn default() -> Self {
        Self {
            bootstrap: vec![Address { host: "127.0.0.1".to_owned(), port: 9092 }],
            controllers: false,
            client_id: "kr".to_owned(),
            rack: None,
            security: Security::default(),
            tunnel: Tunnel::default(),
            timeout: Duration::from_secs(30),
            deadline: Deadline::default(),
            request_timeout: Duration::from_secs(10),
            connect_timeout: Duration::from_secs(5),
            retry_backoff: Duration::from_millis(50),
            retry_backoff_max: Duration::from_secs(1),
            frame_max_bytes: 128 * 1024 * 1024,
            guard: Arc::new(Guard::open()),
            tap: None,
        }
    }
}

/// Address of a broker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    /// Host name or IP address. An IPv6 address has no brackets here.
    pub host: String,
    /// TCP port.
    pub port: u16,
}

impl std::fmt::Display for Address {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

impl std::str::FromStr for Address {
    type Err = OptionsError;

    /// Parses `HOST:PORT`, `[IPV6]:PORT`, or a host alone, which gets Kafka's port 9092. A listener name in front
    /// (`PLAINTEXT://`) is ignored.
    fn from_str(text: &str) -> Result<Self, OptionsError> {
        let wrong = || OptionsError::Address { text: secret::redact(text).into_owned() };
        let plain = text.trim();
        let plain = plain.split_once("://").map_or(plain, |(_, rest)| rest);
        let (host, port) = match plain.strip_prefix('[') {
            Some(rest) => {
                let (host, rest) = rest.split_once(']').ok_or_else(wrong)?;
                (host, if rest.is_empty() { None } else { Some(rest.strip_prefix(':').ok_or_else(wrong)?) })
            }
            // Several colons mean an IPv6 address, or a list with separators other than commas.
            None if plain.matches(':').count() > 1 => {
                let address = plain.split('%').next().unwrap_or_default();
                address.parse::<std::net::Ipv6Addr>().map_err(|_| wrong())?;
                (plain, None)
            }
            None => plain.split_once(':').map_or((plain, None), |(host, port)| (host, Some(port))),
        };
        let port = match port {
            Some(port) => port.parse().ok().filter(|port| *port != 0).ok_or_else(wrong)?,
            None => 9092,
        };
        let is_wrong_host = host.is_empty() || host.chars().any(|c| c.is_whitespace() || c.is_control());
        if is_wrong_host { Err(wrong()) } else { Ok(Self { host: host.to_owned(), port }) }
    }
}

/// Error in an option.
#[derive(Debug, thiserror::Error)]
pub enum OptionsError {
    /// No broker was specified.
    #[error("specify a broker")]
    NoBroker,
    /// The address is invalid.
    #[error("\"{text}\" is not HOST:PORT")]
    Address { text: String },
    /// The property is unknown.
    #[error("unknown client property \"{key}\"")]
    Unknown { key: String },
    /// The property requests a feature that this client does not support.
    #[error("{key}={value} is not supported: {reason}")]
    Unsupported { key: String, value: String, reason: &'static str },
    /// The value is invalid.
    #[error("{key}={value} is invalid: expected {wanted}")]
    Invalid { key: String, value: String, wanted: &'static str },
    /// Certificates, keys or credentials cannot be used.
    #[error(transparent)]
    Security(#[from] PrepareError),
}

impl Options {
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

    /// Loads certificate stores, keys and credentials, once for all clones of the options.
    ///
    /// Connecting does this as well. Calling it first distinguishes a wrong configuration from an unavailable cluster.
    pub fn prepare_security(&self) -> Result<(), OptionsError> {
        crate::connection::prepared(&self.security)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_parsed_in_all_usual_forms() {
        for (text, host, port) in [
            ("a:1", "a", 1),
            ("a", "a", 9092),
            ("[::1]:9093", "::1", 9093),
            ("::1", "::1", 9092),
            ("fe80::1%eth0", "fe80::1%eth0", 9092),
            ("PLAINTEXT://h:7", "h", 7),
        ] {
            assert_eq!(text.parse::<Address>().unwrap(), Address { host: host.to_owned(), port }, "{text}");
        }
        for text in ["", ":1", "a:", "a:0", "a:99999", "a b:1", "[::1", "a:1;b:2", "a:1:2"] {
            assert!(text.parse::<Address>().is_err(), "{text}");
        }
    }
}
