//! Errors of TLS and SASL: the wrong setting or failed step, its cause and advice.

use kr_text::duration::show_duration;

/// Supported mechanisms, for error messages.
const MECHANISMS: &str = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI, OAUTHBEARER or AWS_MSK_IAM";

/// Error in the security configuration or in one of its files.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PrepareError {
    /// A certificate or key cannot be used.
    #[error("cannot use {location}: {reason}")]
    Store {
        /// File and property.
        location: String,
        /// Description of the error. Names the entry, alias or certificate if there are several.
        reason: String,
    },
    /// The SASL mechanism is not supported.
    #[error("sasl.mechanism {named} is not supported; use {MECHANISMS}")]
    Mechanism {
        /// Name of the mechanism.
        named: String,
    },
    /// A property is missing that other properties require.
    #[error("{wanted} is missing: {reason}")]
    Missing {
        /// Name of the missing property or properties.
        wanted: &'static str,
        /// Setting that requires it.
        reason: &'static str,
    },
}

impl PrepareError {
    /// Advice for the user.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Missing { wanted: "sasl.mechanism", .. } => {
                Some("for Kerberos with the ticket of kinit, set sasl.mechanism=GSSAPI")
            }
            _ => None,
        }
    }
}

/// Error in a step of TLS or SASL.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SecurityError {
    /// The broker does not use TLS.
    #[error("TLS: it did not respond with TLS ({reason})")]
    NoTls {
        /// Received data or error.
        reason: String,
    },
    /// The connection ended during the handshake: the listener does not use TLS, or the broker is stopping.
    #[error("TLS: it did not respond with TLS (the connection was closed at the start of TLS)")]
    ClosedDuringTls,
    /// The network failed, or the broker closed the connection after the handshake.
    #[error("TLS: {reason}")]
    Interrupted {
        /// Description of the error.
        reason: String,
    },
    /// The broker requires TLS, but this connection is unencrypted.
    #[error("it responded with TLS, but security.protocol is {protocol}")]
    WantsTls {
        /// Protocol of this client.
        protocol: &'static str,
    },
    /// The issuer of the broker's certificate is not in the trust store.
    #[error("TLS: the broker's certificate \"{subject}\" is issued by \"{issuer}\", which is not in {trust}")]
    UnknownAuthority {
        /// Subject of the certificate.
        subject: String,
        /// Issuer of the last certificate in the chain.
        issuer: String,
        /// Source of the trusted authorities.
        trust: String,
    },
    /// The trust store contains an authority with the issuer's name, but its key did not sign the broker's certificate.
    #[error(
        "TLS: the broker's certificate \"{subject}\" is issued by \"{issuer}\", but not signed by the authority with this name in \
        {trust}"
    )]
    OtherAuthority {
        /// Subject of the certificate.
        subject: String,
        /// Issuer.
        issuer: String,
        /// Source of the trusted authorities.
        trust: String,
    },
    /// The broker's certificate has another problem.
    #[error("TLS: the broker's certificate \"{subject}\" {problem}")]
    Certificate {
        /// Subject of the certificate.
        subject: String,
        /// Verb phrase that describes the problem.
        problem: &'static str,
    },
    /// The broker's certificate, or that of an authority above it, uses an algorithm that this client lacks.
    #[error("TLS: the {part} of certificate \"{subject}\" uses {algorithm}, which kr does not support")]
    UnsupportedAlgorithm {
        /// Subject of the certificate.
        subject: String,
        /// `key` or `signature`.
        part: &'static str,
        /// Name of the algorithm.
        algorithm: String,
    },
    /// The broker supports none of the enabled TLS versions.
    #[error("TLS: the broker supports none of the enabled versions ({enabled})")]
    Version {
        /// Enabled versions.
        enabled: String,
    },
    /// A certificate in the broker's chain has expired or is not valid yet.
    #[error("TLS: certificate \"{subject}\" of the broker {what}")]
    Expired {
        /// Subject of the certificate.
        subject: String,
        /// `expired on DATE` or `is not valid before DATE`.
        what: String,
    },
    /// The broker's certificate is for another host.
    #[error("TLS: the broker's certificate is valid for {}, not for \"{wanted}\"", names.join(", "))]
    WrongHost {
        /// Host that this client connected to.
        wanted: String,
        /// Host names in the certificate.
        names: Vec<String>,
    },
    /// The broker rejected the client certificate.
    #[error("TLS: the broker rejected {certificate}: {alert}")]
    CertificateRefused {
        /// Description of the client certificate, or of its absence.
        certificate: String,
        /// Description of the TLS alert.
        alert: String,
    },
    /// TLS failed for another reason.
    #[error("TLS: {reason}")]
    Tls {
        /// Description of the error.
        reason: String,
    },
    /// The broker does not support the SASL mechanism.
    #[error("SASL: the broker does not support {wanted}; it supports {}", listed(offered))]
    Mechanism {
        /// Requested mechanism.
        wanted: &'static str,
        /// Mechanisms that the broker supports.
        offered: Vec<String>,
    },
    /// The listener does not use SASL.
    #[error("SASL: this listener does not use SASL")]
    NoSasl,
    /// The broker closed the connection instead of answering, which usually means that the listener does not use SASL.
    #[error("the broker closed the connection at the first request that requires authentication")]
    WantsSasl,
    /// The broker rejected the credentials.
    #[error("SASL {mechanism}: authentication failed: {reason}")]
    Denied {
        /// SASL mechanism.
        mechanism: &'static str,
        /// Message from the broker.
        reason: String,
    },
    /// The broker's messages are invalid, or it could not prove its identity.
    #[error("SASL {mechanism}: {reason}")]
    Broken {
        /// SASL mechanism.
        mechanism: &'static str,
        /// Description of the error.
        reason: String,
    },
    /// No token is available.
    #[error("OAUTHBEARER: cannot get a token from {source_of}: {reason}")]
    Token {
        /// Endpoint, file or command that should provide it.
        source_of: String,
        /// Reason for the failure.
        reason: String,
        /// Kind of the failure.
        kind: TokenFailure,
    },
    /// No Kerberos ticket for the server is available.
    #[error("{reason}")]
    Kerberos {
        /// Description of the failure.
        reason: String,
        /// Cause of the failure.
        kind: KerberosFailure,
    },
    /// No AWS credentials are available.
    #[error("{reason}")]
    AwsCredentials {
        /// Sources that were tried, and why they failed.
        reason: String,
    },
    /// The region for an IAM signature is unknown.
    #[error("its host name contains no AWS region, and none is configured")]
    AwsRegion,
    /// A step took too long.
    #[error("{step} did not finish within {}", show_duration(*after))]
    TooSlow {
        /// Name of the step.
        step: &'static str,
        /// Time waited.
        after: std::time::Duration,
    },
}

/// Kind of failure of a source of tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenFailure {
    /// The endpoint rejected the request.
    Rejected,
    /// The endpoint cannot be reached, or has a temporary problem.
    Unavailable,
    /// TLS with the endpoint failed.
    Tls,
    /// The response, the file or the command provides no usable token.
    NoToken,
}

/// Cause of a failure of Kerberos.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KerberosFailure {
    /// The system has no GSSAPI library, or this program cannot load libraries.
    NoLibrary,
    /// The library can use only the default ticket cache.
    NoStores,
    /// `krb5.conf` is invalid, or lacks the realm.
    Configuration,
    /// The cache has no ticket for the client.
    NoTicket,
    /// The ticket has expired.
    Expired,
    /// The keytab cannot be read, or the KDC rejects its principal or key.
    Keytab,
    /// The KDC does not know the principal of the server.
    UnknownService,
    /// The KDC does not know the principal of the server, which was given as an IP address.
    WrongHost,
    /// The clocks of this machine and of the KDC differ too much.
    ClockSkew,
    /// No KDC responds.
    KdcUnreachable,
    /// The cause is none of the others.
    Other,
}

impl KerberosFailure {
    fn hint(self) -> &'static str {
        match self {
            Self::NoLibrary if cfg!(windows) => {
                "kr.exe has no Kerberos: use kr in WSL, or another SASL mechanism"
            }
            Self::NoLibrary if cfg!(target_feature = "crt-static") => {
                "this static build of kr has no Kerberos: use the build for glibc, which is the .deb, the manylinux wheel, \
                 or the tarball without \"musl\" in its name"
            }
            Self::NoLibrary => {
                "install MIT Kerberos: libgssapi-krb5-2 on Debian and Ubuntu, krb5-libs on Red Hat and Alpine"
            }
            Self::NoStores => {
                "install MIT Kerberos (`brew install krb5` on macOS), or run kinit and use the default ticket cache"
            }
            Self::Configuration => {
                "check default_realm and [realms] in /etc/krb5.conf, or set KRB5_CONFIG to the file for this cluster"
            }
            Self::NoTicket => "run `kinit PRINCIPAL`, or configure a keytab; `klist` shows the ticket cache",
            Self::Expired => {
                "run `kinit` again; for long runs, use a renewable ticket (`kinit -r 7d`) or a keytab"
            }
            Self::Keytab => {
                "`klist -k KEYTAB` lists the principals of a keytab; its keys are invalid after a change of the password"
            }
            Self::UnknownService => {
                "check sasl.kerberos.service.name, and use the host name that is in the broker's principal, not an alias"
            }
            Self::WrongHost => {
                "use the host name that is in the server's principal; --address-map can lead it to another address"
            }
            Self::ClockSkew => {
                "synchronise the clocks of this machine and the KDC; they may usually differ by 5 minutes"
            }
            Self::KdcUnreachable => {
                "check the kdc of the realm in krb5.conf, and that this machine reaches it; tunnels of kr do not carry Kerberos"
            }
            Self::Other => "set KRB5_TRACE=/dev/stderr to see the steps of the Kerberos library",
        }
    }
}

fn listed(names: &[String]) -> String {
    if names.is_empty() { "nothing".to_owned() } else { names.join(", ") }
}

impl SecurityError {
    pub(crate) fn aws_credentials(reason: String) -> Self {
        Self::AwsCredentials { reason }
    }

    /// Returns the failed step as a verb phrase that the address of the broker completes.
    pub fn step(&self) -> &'static str {
        match self {
            Self::Mechanism { .. }
            | Self::NoSasl
            | Self::WantsSasl
            | Self::Denied { .. }
            | Self::Broken { .. }
            | Self::AwsRegion
            | Self::TooSlow { step: "SASL", .. } => "authenticate with",
            Self::Token { .. } => "get an OAuth token for",
            Self::Kerberos { .. } => "get a Kerberos ticket for",
            Self::AwsCredentials { .. } => "get AWS credentials for",
            Self::WantsTls { .. } => "communicate with",
            _ => "set up TLS with",
        }
    }

    /// Returns true if another attempt with the same settings may succeed.
    pub fn is_temporary(&self) -> bool {
        matches!(
            self,
            Self::TooSlow { .. }
                | Self::ClosedDuringTls
                | Self::Interrupted { .. }
                | Self::Token { kind: TokenFailure::Unavailable, .. }
                | Self::Kerberos { kind: KerberosFailure::KdcUnreachable, .. }
        )
    }

    /// Describes a TLS error of a server that is not a broker, such as "the token endpoint".
    pub fn describe_for(&self, server: &str) -> String {
        self.to_string().replace("the broker", server)
    }

    /// Returns true if the cluster rejected the identity of this client.
    pub fn is_denial(&self) -> bool {
        matches!(
            self,
            Self::CertificateRefused { .. }
                | Self::Mechanism { .. }
                | Self::WantsSasl
                | Self::NoSasl
                | Self::Denied { .. }
                | Self::AwsCredentials { .. }
                | Self::AwsRegion
                | Self::Token { kind: TokenFailure::Rejected | TokenFailure::NoToken, .. }
        ) || matches!(self, Self::Kerberos { .. }) && !self.is_temporary()
    }

    /// Advice for the user.
    pub fn hint(&self) -> Option<&'static str> {
        Some(match self {
            Self::NoTls { .. } | Self::ClosedDuringTls => {
                "this looks like a PLAINTEXT or SASL_PLAINTEXT listener: change security.protocol, or use the TLS listener"
            }
            Self::WantsTls { .. } => "set security.protocol to SSL or SASL_SSL",
            Self::UnknownAuthority { .. } => {
                "add the authority to a file and set ssl.truststore.location=FILE (PEM, PKCS12 or JKS)"
            }
            Self::OtherAuthority { .. } => {
                "add the certificate of the authority that signed it to ssl.truststore.location; a renewed authority may have a new key"
            }
            Self::Expired { .. } => {
                "renew the certificate of the broker; also check the clock of this machine"
            }
            Self::Certificate { .. } => "the broker needs another certificate",
            Self::UnsupportedAlgorithm { part: "key", .. } => {
                "use a certificate whose key is RSA with 2048 to 8192 bits, P-256, P-384 or Ed25519"
            }
            Self::UnsupportedAlgorithm { .. } => "have the certificate signed with SHA-256 or SHA-384",
            Self::Version { .. } => {
                "enable TLSv1.2 and TLSv1.3 in ssl.enabled.protocols, here and on the broker; older versions are not supported"
            }
            Self::WrongHost { .. } => {
                "use a host name from the certificate, or disable the check with an empty ssl.endpoint.identification.algorithm if you trust the network"
            }
            Self::CertificateRefused { .. } => {
                "the broker requires a client certificate: check ssl.keystore.location, and that the broker trusts its issuer"
            }
            Self::Mechanism { .. } => "set sasl.mechanism to one that the broker supports",
            Self::NoSasl => "set security.protocol to PLAINTEXT or SSL, or use a SASL listener",
            Self::WantsSasl => {
                "this looks like a SASL listener: set security.protocol to SASL_SSL or SASL_PLAINTEXT, with sasl.mechanism and credentials"
            }
            Self::Denied { mechanism: "OAUTHBEARER", .. } => {
                "check that the broker accepts the issuer, the audience and the scope of the token"
            }
            Self::Denied { mechanism: "AWS_MSK_IAM", .. } => {
                "check that the IAM policy allows kafka-cluster:Connect, that the credentials have not expired, and the clock of this machine"
            }
            Self::Denied { mechanism: "GSSAPI", .. } => {
                "check that the broker's keytab has the current key of this principal, and the clocks of both machines; the broker's log has the cause"
            }
            Self::Kerberos { kind, .. } => kind.hint(),
            Self::AwsCredentials { .. } => {
                "set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; `aws sso login` renews a single sign-on"
            }
            Self::AwsRegion => "set AWS_REGION to the region of the cluster",
            Self::Denied { .. } => {
                "check user and password (sasl.username, sasl.jaas.config), and that the user exists for this mechanism"
            }
            Self::Broken { .. } => "this may not be the intended broker",
            Self::Token { kind: TokenFailure::Rejected, .. } => {
                "check sasl.oauthbearer.token.endpoint.url, client id and secret"
            }
            Self::Token { kind: TokenFailure::Unavailable, .. } => {
                "check that the token endpoint is running and can be reached from this machine"
            }
            Self::Token { kind: TokenFailure::Tls, .. } => {
                "to trust a private authority, set ssl.truststore.location inside sasl.jaas.config, or https.ca.location"
            }
            Self::Token { kind: TokenFailure::NoToken, .. }
            | Self::Tls { .. }
            | Self::Interrupted { .. }
            | Self::TooSlow { .. } => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::Error;

    #[test]
    fn error_names_the_layer_that_failed() {
        let after = std::time::Duration::from_secs(1);
        let (source_of, reason) = (String::new(), String::new());
        for (source, message) in [
            (SecurityError::NoSasl, "cannot authenticate with b:9092"),
            (SecurityError::TooSlow { step: "SASL", after }, "cannot authenticate with b:9092"),
            (SecurityError::TooSlow { step: "the TLS handshake", after }, "cannot set up TLS with b:9092"),
            (SecurityError::ClosedDuringTls, "cannot set up TLS with b:9092"),
            (
                SecurityError::Token { source_of, reason, kind: TokenFailure::Tls },
                "cannot get an OAuth token for b:9092",
            ),
        ] {
            assert_eq!(Error::Security { address: "b".parse().unwrap(), source }.to_string(), message);
        }
    }
}
