//! Values of `--secure` and `--wrong-certificate`, and the first users of each mode.

use kr_kafka::listener::SecurityProtocol;
use serde::{Deserialize, Serialize};

/// Name of the super user.
pub const ADMIN: &str = "admin";
/// Name of the user that a client without a certificate has on a TLS listener.
pub const ANONYMOUS: &str = "ANONYMOUS";

kr_text::named_enum! {
    /// Way in which clients log in. All modes use TLS.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    pub enum SecureMode {
        /// Client certificates are optional.
        Tls = "tls",
        /// Client certificates are required.
        Mtls = "mtls",
        /// SASL/PLAIN.
        Plain = "plain",
        /// SASL/SCRAM.
        Scram = "scram",
        /// SASL/OAUTHBEARER.
        Oauth = "oauth",
    }

    /// Returns the value of `--secure`.
    pub fn name;
}

kr_text::named_enum! {
    /// Deliberate defect of the brokers' certificate.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum CertificateDefect {
        /// It expired yesterday.
        Expired = "expired",
        /// It is for another host.
        HostName = "host-name",
        /// Its authority is not the one that the clients trust.
        Authority = "authority",
    }

    /// Returns the value of `--wrong-certificate`.
    pub fn name;
}

impl SecureMode {
    /// Returns the SASL mechanism in the client files.
    pub fn mechanism(self) -> Option<&'static str> {
        match self {
            Self::Tls | Self::Mtls => None,
            Self::Plain => Some("PLAIN"),
            Self::Scram => Some("SCRAM-SHA-512"),
            Self::Oauth => Some("OAUTHBEARER"),
        }
    }

    /// Returns the security protocol of the listener.
    pub fn protocol(self) -> SecurityProtocol {
        if self.mechanism().is_some() { SecurityProtocol::SaslSsl } else { SecurityProtocol::Ssl }
    }

    /// Returns the users of a new cluster: the administrator and an ordinary user.
    pub(crate) fn first_users(self) -> [&'static str; 2] {
        [ADMIN, if self == Self::Tls { ANONYMOUS } else { "alice" }]
    }
}

/// Describes the mode of a cluster for errors, such as `with --secure tls`.
pub(crate) fn describe_mode(mode: Option<SecureMode>) -> String {
    mode.map_or_else(|| "without --secure".to_owned(), |mode| format!("with --secure {}", mode.name()))
}
