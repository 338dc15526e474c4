//! Listeners in the format `NAME://HOST:PORT`, and their security protocols.
//!
//! Only the form of a listener is parsed here. Names and hosts may contain anything, including placeholders.

use std::fmt;

kr_text::named_enum! {
    /// Security protocol of a listener or a client, in the order of its numbers in Kafka's protocol.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum SecurityProtocol {
        /// No encryption and no login.
        #[default]
        Plaintext = "PLAINTEXT",
        /// TLS, optionally with client certificates.
        Ssl = "SSL",
        /// SASL without encryption.
        SaslPlaintext = "SASL_PLAINTEXT",
        /// SASL inside TLS.
        SaslSsl = "SASL_SSL",
    }

    /// Returns the value of `security.protocol`.
    pub fn name;
}

impl SecurityProtocol {
    /// Finds a protocol by its name, ignoring case and surrounding spaces.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|protocol| protocol.name().eq_ignore_ascii_case(name.trim()))
    }

    /// Returns true if the protocol uses TLS.
    pub fn is_tls(self) -> bool {
        matches!(self, Self::Ssl | Self::SaslSsl)
    }

    /// Returns true if the protocol uses SASL.
    pub fn is_sasl(self) -> bool {
        matches!(self, Self::SaslPlaintext | Self::SaslSsl)
    }
}

impl fmt::Display for SecurityProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Splits a listener into its name and `HOST:PORT`. Unlike [`Listener::parse`], it accepts a placeholder as the port.
pub fn split_name(listener: &str) -> Option<(&str, &str)> {
    listener.trim().split_once("://")
}

/// Listener in the format `NAME://host:port`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Listener<'a> {
    /// Name of the listener.
    pub name: &'a str,
    /// Host, or empty for all addresses.
    pub host: &'a str,
    /// Port.
    pub port: u16,
}

impl<'a> Listener<'a> {
    /// Parses a listener. Returns `None` if it is malformed.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (name, address) = split_name(text)?;
        let (host, port) = address.rsplit_once(':')?;
        Some(Self { name, host, port: port.parse().ok()? })
    }

    /// Returns true if the listener has this name. Kafka ignores the case.
    pub fn is_named(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }

    /// Returns the host without the brackets of an IPv6 address.
    pub fn bare_host(&self) -> &'a str {
        self.host.trim_start_matches('[').trim_end_matches(']')
    }

    /// Returns true if the host is a specific address rather than all addresses of the machine.
    pub fn is_one_address(&self) -> bool {
        !["", "0.0.0.0", "[::]"].contains(&self.host)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protocol_names_ignore_case() {
        assert_eq!(SecurityProtocol::named(" sasl_ssl"), Some(SecurityProtocol::SaslSsl));
        assert_eq!(SecurityProtocol::named("TLS"), None);
    }

    #[test]
    fn protocols_have_the_numbers_of_kafka() {
        let numbered = SecurityProtocol::ALL.map(|protocol| (protocol as i16, protocol.name()));
        assert_eq!(numbered, [(0, "PLAINTEXT"), (1, "SSL"), (2, "SASL_PLAINTEXT"), (3, "SASL_SSL")]);
    }

    #[test]
    fn listener_needs_a_name_and_a_numeric_port() {
        let listener = Listener::parse(" IN://[::1]:9092").unwrap();
        assert_eq!((listener.name, listener.bare_host(), listener.port), ("IN", "::1", 9092));
        for text in ["host:9092", "IN://host", "IN://host:${port}", "IN://host:70000"] {
            assert_eq!(Listener::parse(text), None, "{text}");
        }
    }
}
