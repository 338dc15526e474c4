//! Security settings that all connections of a client share: loaded certificate stores, validated keys, and the SASL
//! mechanism with its credentials. Created when the first connection needs them.

use crate::options::Security;

use super::sasl::Mechanism;
use super::tls::Tls;
use crate::security_error::PrepareError;

/// Security settings that are ready for use.
#[derive(Clone, Debug)]
pub struct PreparedSecurity {
    /// TLS settings; `None` for unencrypted connections.
    pub(super) tls: Option<Tls>,
    /// SASL mechanism; `None` without authentication.
    pub(super) mechanism: Option<Mechanism>,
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
