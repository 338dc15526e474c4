//! SASL mechanisms that both the client and the broker support. Apache Kafka also has GSSAPI.

use crate::scram::Hash;

/// SASL mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mechanism {
    /// Password in plain text (RFC 4616).
    Plain,
    /// Salted challenge and response (RFC 5802, RFC 7677).
    Scram(Hash),
    /// OAuth token (RFC 7628).
    OauthBearer,
}

impl Mechanism {
    /// All mechanisms.
    pub const ALL: [Self; 4] =
        [Self::Plain, Self::Scram(Hash::Sha256), Self::Scram(Hash::Sha512), Self::OauthBearer];

    /// Returns the value of `sasl.mechanism`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::Scram(hash) => hash.mechanism().name(),
            Self::OauthBearer => "OAUTHBEARER",
        }
    }

    /// Finds a mechanism by its name, ignoring case.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name().eq_ignore_ascii_case(name))
    }
}
