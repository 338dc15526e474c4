//! Security settings that all connections of a client share: loaded certificate stores, validated keys, and the SASL
//! mechanism with its credentials. Created when the first connection needs them.

use crate::options::Security;

use super::sasl::Mechanism;
use super::tls::Tls;

/// Security settings that are ready for use.
#[derive(Clone, Debug)]
pub struct PreparedSecurity {
    /// TLS settings; `None` for unencrypted connections.
    pub(super) tls: Option<Tls>,
    /// SASL mechanism; `None` without authentication.
    pub(super) mechanism: Option<Mechanism>,
}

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
    #[error("sasl.mechanism {named} is not supported; use {}", super::sasl::BUILT_IN)]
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
            Self::Mechanism { named } if named == "GSSAPI" => Some(
                "Java uses GSSAPI if sasl.mechanism is not set; if the broker has a listener with SCRAM or OAUTHBEARER, use that",
            ),
            _ => None,
        }
    }
}

/// Prepares the security settings, or returns those that were prepared before.
pub fn prepared(security: &Security) -> Result<&PreparedSecurity, PrepareError> {
    if let Some(prepared) = security.prepared().get() {
        return Ok(prepared);
    }
    let protocol = security.protocol();
    let tls = protocol.is_tls().then(|| Tls::prepare(security.tls())).transpose()?;
    let mechanism = protocol.is_sasl().then(|| Mechanism::of(security.sasl())).transpose()?;
    Ok(security.prepared().get_or_init(|| PreparedSecurity { tls, mechanism }))
}
