//! Security settings that all connections of a client share: loaded certificate stores, validated keys, and the SASL
//! mechanism with its credentials. Created when the first connection needs them.

use tokio::sync::Mutex;

use super::sasl::Mechanism;
use super::sasl::kerberos::Kerberos;
use super::sasl::oauth::Token;
use super::tls::Tls;
use crate::options::{Options, OptionsError, Security};
use crate::security_error::PrepareError;

/// Security settings that are ready for use.
#[derive(Debug)]
pub(super) struct PreparedSecurity {
    /// TLS settings; `None` for unencrypted connections.
    pub(super) tls: Option<Tls>,
    /// SASL mechanism; `None` without authentication.
    pub(super) mechanism: Option<Mechanism>,
    /// OAUTHBEARER token, once a connection has requested one.
    pub(super) token: Mutex<Option<Token>>,
}

impl Options {
    /// Loads certificate stores, keys and credentials, once for all clones of the options.
    ///
    /// Connecting does this as well. Calling it first distinguishes a wrong configuration from an unavailable cluster.
    pub fn prepare_security(&self) -> Result<(), OptionsError> {
        prepared(&self.security)?;
        Ok(())
    }

    /// Returns the Kerberos identity if the mechanism is GSSAPI.
    pub fn kerberos(&self) -> Option<&Kerberos> {
        match &prepared(&self.security).ok()?.mechanism {
            Some(Mechanism::Gssapi(kerberos)) => Some(kerberos),
            _ => None,
        }
    }
}

/// Prepares the security settings, or returns those that were prepared before.
pub(super) fn prepared(security: &Security) -> Result<&PreparedSecurity, PrepareError> {
    let derived = match security.derived().get() {
        Some(derived) => derived,
        None => {
            let protocol = security.protocol();
            let tls = protocol.is_tls().then(|| Tls::prepare(security.tls())).transpose()?;
            let mechanism = protocol.is_sasl().then(|| Mechanism::of(security.sasl())).transpose()?;
            security
                .derived()
                .get_or_init(|| Box::new(PreparedSecurity { tls, mechanism, token: Mutex::default() }))
        }
    };
    Ok(derived.downcast_ref().expect("only this function fills the cell"))
}
