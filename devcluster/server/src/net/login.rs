//! Rules for a connection before its login: the TLS configuration of its port, and the limits for its frames.
//!
//! The node decides whether a login succeeds. This file only loads the stores and describes the limits.

use std::sync::Arc;

use kr_client::connection::{CertificateView, ClientAuth, server_config};
use kr_client::options::Secret;
use kr_client::options::security::{Material, MaterialLocation, TlsOptions};
use kr_node::{Listeners, SocketRules, TlsSettings};

/// Maximum size of a frame on a TLS listener without SASL before the login, which only nodes can send.
const NODE_LOGIN_BYTES: usize = 1024;

/// Requirements for the connections to one port.
#[derive(Clone, Default)]
pub(crate) struct LoginRules {
    pub(crate) tls: Option<Arc<rustls::ServerConfig>>,
    /// Certificate of the listener.
    pub(crate) certificate: Option<CertificateView>,
    /// Maximum size of a frame before a SASL login. `None` without SASL.
    sasl_max_bytes: Option<usize>,
}

/// Limits of a connection that has not logged in.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingLogin {
    pub(crate) frame_max_bytes: usize,
    /// True if the TLS handshake completes the login.
    pub(crate) ends_with_tls: bool,
    /// Time at which the connection was accepted, in seconds.
    pub(crate) since: u64,
    /// Bytes that count against the memory for logins.
    pub(crate) held_bytes: usize,
}

impl LoginRules {
    /// Loads the stores of a listener.
    pub(crate) fn load(rules: &SocketRules) -> Result<Self, String> {
        let loaded = rules.tls.as_ref().map(|tls| server_config(&tls_options(tls), client_auth(tls)));
        let loaded = loaded.transpose().map_err(|error| format!("listener {}: {error}", rules.listener))?;
        let (tls, certificate) = loaded.unzip();
        Ok(Self { tls: tls.map(Arc::new), certificate, sasl_max_bytes: rules.login_max_bytes })
    }

    /// Returns the limits of a new connection, or `None` if it needs no login.
    pub(crate) fn pending_login(&self, now: u64) -> Option<PendingLogin> {
        let frame_max_bytes = self.sasl_max_bytes.or(self.tls.as_ref().map(|_| NODE_LOGIN_BYTES))?;
        let ends_with_tls = self.sasl_max_bytes.is_none();
        Some(PendingLogin { frame_max_bytes, ends_with_tls, since: now, held_bytes: 0 })
    }
}

/// Checks that the key stores and trust stores of all listeners can be used.
///
/// # Errors
/// A message that names the listener, the file and the problem.
pub fn check_tls(listeners: &Listeners) -> Result<(), String> {
    listeners.all().try_for_each(|listener| LoginRules::load(&SocketRules::of(listener)).map(drop))
}

/// Loads the stores of a listener, for another server that shares its certificate and its rules for clients.
///
/// # Errors
/// A message that names the file and the problem.
pub fn tls_config(settings: &TlsSettings) -> Result<rustls::ServerConfig, String> {
    let loaded = server_config(&tls_options(settings), client_auth(settings));
    loaded.map(|(config, _)| config).map_err(|error| error.to_string())
}

fn tls_options(settings: &TlsSettings) -> TlsOptions {
    let secret = |property: &str| settings.get(property).map(Secret::new);
    let text = |property: &'static str| {
        Some(Material { property, location: MaterialLocation::Text(secret(property)?) })
    };
    let file = |property: &'static str| {
        Some(Material { property, location: MaterialLocation::File(settings.get(property)?.into()) })
    };
    let list = |property: &str| {
        let entries = settings.get(property).into_iter().flat_map(|value| value.split(','));
        entries.map(|entry| entry.trim().to_owned()).collect()
    };
    TlsOptions {
        trust: text("ssl.truststore.certificates").or_else(|| file("ssl.truststore.location")),
        trust_password: secret("ssl.truststore.password"),
        certificate: text("ssl.keystore.certificate.chain"),
        key: text("ssl.keystore.key").or_else(|| file("ssl.keystore.location")),
        key_store_password: secret("ssl.keystore.password"),
        key_password: secret("ssl.key.password"),
        versions: list("ssl.enabled.protocols"),
        cipher_suites: list("ssl.cipher.suites"),
        ..TlsOptions::default()
    }
}

fn client_auth(settings: &TlsSettings) -> ClientAuth {
    match settings.get("ssl.client.auth") {
        None | Some("none") => ClientAuth::None,
        Some("requested") => ClientAuth::Requested,
        Some(_) => ClientAuth::Required,
    }
}
