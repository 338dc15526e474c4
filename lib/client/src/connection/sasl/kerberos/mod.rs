//! SASL GSSAPI (RFC 4752): Kerberos through the system's library, for brokers and ZooKeeper.
//!
//! ```text
//! client: service ticket   (empty)   signed choice of no security layer
//! server:      proof of its key   signed offer of security layers   (empty)
//! ```
//! Kerberos only authenticates. As in Kafka's own client, encryption is left to TLS.

mod cause;
mod gssapi;
mod tickets;

use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;

use kr_text::duration::show_duration;
use tokio::sync::{Mutex, oneshot};

use super::exchange::ClientMessage;
use crate::login_history::LoginHistory;
use crate::options::kerberos::{KerberosOptions, MECHANISM};
use crate::security_error::{KerberosFailure, PrepareError, SecurityError};
use gssapi::{Context, Library, ServerName, Status, Ticket};
use tickets::MemoryCache;

/// Bit of the security layer "none".
const NO_LAYER: u8 = 1;

/// Kerberos identity of a client, shared by all its connections.
#[derive(Clone, Debug)]
pub struct Kerberos {
    options: Arc<KerberosOptions>,
    /// Logins run one at a time, so that they share one ticket.
    state: Arc<Mutex<LoginState>>,
    principal: Arc<OnceLock<String>>,
    logins: LoginHistory,
}

#[derive(Debug, Default)]
struct LoginState {
    memory: MemoryCache,
    renewal: Option<JoinHandle<Option<()>>>,
}

impl Kerberos {
    /// Creates the identity. The library and the credentials are loaded at the first login.
    ///
    /// # Errors
    /// The settings name two different services.
    pub fn new(options: &KerberosOptions) -> Result<Self, PrepareError> {
        if let Some(service) = options.service.as_ref().filter(|name| *name != options.service_name()) {
            return Err(PrepareError::Store {
                location: format!("sasl.kerberos.service.name={service}"),
                reason: format!("the login module has serviceName={}", options.service_name()),
            });
        }
        Ok(Self {
            options: Arc::new(options.clone()),
            state: Arc::default(),
            principal: Arc::default(),
            logins: LoginHistory::default(),
        })
    }

    /// Returns the same identity, which records rejected keys in this history instead of its own.
    pub(crate) fn with_history(&self, logins: &LoginHistory) -> Self {
        Self { logins: logins.clone(), ..self.clone() }
    }

    /// Returns the principal of the client after its first login.
    pub fn principal(&self) -> Option<&str> {
        self.principal.get().map(String::as_str)
    }

    /// Gets the ticket of the client, and describes it.
    pub(crate) async fn describe_ticket(&self, wait: Duration) -> Result<String, SecurityError> {
        self.in_thread(wait, |kerberos, library, state| {
            let (ticket, keytab) =
                tickets::find(library, &kerberos.options, &mut state.memory, &kerberos.logins)?;
            let source =
                keytab.map_or_else(|| "the ticket cache".to_owned(), |file| file.display().to_string());
            let lifetime = jiff::SignedDuration::try_from(ticket.lifetime).unwrap_or_default();
            Ok(format!("{} from {source}, valid for {lifetime:#}", ticket.principal))
        })
        .await
    }

    /// Gets a ticket for the service on a host, and starts an authentication. `host` is the name that the server
    /// advertises, wherever the connection leads.
    ///
    /// # Errors
    /// There is no library or no ticket, or the KDC does not issue one within `wait`.
    pub async fn begin(&self, host: &str, wait: Duration) -> Result<KerberosExchange, SecurityError> {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        self.in_thread(wait, move |kerberos, library, state| kerberos.start(library, state, &host)).await
    }

    /// Runs blocking calls. The runtime would wait for one of its own threads before the program could end.
    async fn in_thread<T: Send + 'static>(
        &self,
        wait: Duration,
        work: impl FnOnce(&Self, &'static Library, &mut LoginState) -> Result<T, SecurityError> + Send + 'static,
    ) -> Result<T, SecurityError> {
        let failed = |kind, reason| SecurityError::Kerberos { reason, kind };
        let library = Library::system()
            .ok_or_else(|| failed(KerberosFailure::NoLibrary, "cannot load a GSSAPI library".to_owned()))?;

        let done = async {
            let mut state = Arc::clone(&self.state).lock_owned().await;
            let kerberos = self.clone();
            let (reply, outcome) = oneshot::channel();
            // Sending fails if the caller has stopped waiting.
            let thread = std::thread::Builder::new()
                .spawn(move || _ = reply.send(work(&kerberos, library, &mut state)));
            thread
                .map_err(|error| failed(KerberosFailure::Other, format!("cannot start a thread: {error}")))?;
            outcome
                .await
                .map_err(|_| failed(KerberosFailure::Other, "authentication was interrupted".to_owned()))?
        };

        tokio::time::timeout(wait, done).await.unwrap_or_else(|_| {
            let reason = format!("the KDC did not respond within {}", show_duration(wait));
            Err(failed(KerberosFailure::KdcUnreachable, reason))
        })
    }

    fn ticket(&self, library: &'static Library, state: &mut LoginState) -> Result<Ticket, SecurityError> {
        let (ticket, _) = tickets::find(library, &self.options, &mut state.memory, &self.logins)?;
        self.principal.get_or_init(|| ticket.principal.clone());
        let has_only_cache = self.options.keytab.is_none() && self.options.uses_cache();
        if has_only_cache && state.renewal.as_ref().is_none_or(JoinHandle::is_finished) {
            let options = Arc::downgrade(&self.options);
            state.renewal =
                std::thread::Builder::new().spawn(move || tickets::keep_renewing(library, &options)).ok();
        }
        Ok(ticket)
    }

    /// Starts the exchange with the service on `host`.
    ///
    /// Tries the host name as it is, like Java, and then its canonical name, like librdkafka. If `krb5.conf` has no realm
    /// for the host, the library asks the realm of the client, while Java asks the default realm. Both are tried.
    fn start(
        &self,
        library: &'static Library,
        state: &mut LoginState,
        host: &str,
    ) -> Result<KerberosExchange, SecurityError> {
        let service = self.options.service_name();
        // ZooKeeper's clients can be given the whole principal.
        let is_principal = service.contains(['/', '@']);
        let exact = match library.realm_of(host) {
            _ if is_principal => service.to_owned(),
            Some(realm) => format!("{service}/{host}@{realm}"),
            None => format!("{service}/{host}"),
        };

        let mut attempt = |name: ServerName<'_>, shown: &str| {
            let context = Context::new(library, self.ticket(library, state)?, name);
            let started = context.and_then(|mut context| {
                let stage = Stage::Start(context.step(&[])?);
                Ok(KerberosExchange { context, stage, server: shown.to_owned() })
            });
            started.map_err(|status| cause::of_service(&status, shown, host))
        };

        let first_error = match attempt(ServerName::Principal(&exact), exact.trim_end_matches('@')) {
            Err(error) if !is_principal && is_wrong_server_name(&error) => error,
            outcome => return outcome,
        };

        // A trailing `@` means that `krb5.conf` has no realm for the host.
        if let Some(in_default_realm) = exact.strip_suffix('@') {
            match attempt(ServerName::Principal(in_default_realm), in_default_realm) {
                Err(error) if !error.is_temporary() => {}
                outcome => return outcome,
            }
        }

        let shown = format!("{service} on the canonical name of {host}");
        attempt(ServerName::HostBased(&format!("{service}@{host}")), &shown).map_err(|_| first_error)
    }
}

/// Returns true if another name of the server may succeed after this error.
fn is_wrong_server_name(error: &SecurityError) -> bool {
    matches!(
        error,
        SecurityError::Kerberos { kind: KerberosFailure::UnknownService | KerberosFailure::WrongHost, .. }
    )
}

/// State of an authentication.
pub struct KerberosExchange {
    context: Context,
    stage: Stage,
    server: String,
}

enum Stage {
    /// The message with the service ticket has not been sent.
    Start(Vec<u8>),
    /// The server has to prove its identity and to offer security layers.
    Negotiating,
    /// The last message has been sent.
    Chosen,
}

impl KerberosExchange {
    /// Returns the principal for which the ticket was issued.
    pub fn server(&self) -> &str {
        &self.server
    }

    /// Returns the next message in response to that of the server, which is empty at the start.
    ///
    /// # Errors
    /// The server cannot prove its identity, or requires a security layer.
    pub fn respond(&mut self, received: &[u8]) -> Result<ClientMessage, SecurityError> {
        let broken = |reason| SecurityError::Broken { mechanism: MECHANISM, reason };
        let invalid = |status: Status| broken(format!("the server sent an invalid token: {}", status.text));
        let message = match std::mem::replace(&mut self.stage, Stage::Negotiating) {
            Stage::Start(token) => token,
            Stage::Negotiating if !self.context.is_established => {
                self.context.step(received).map_err(invalid)?
            }
            Stage::Negotiating => {
                let choice = choose_layer(&self.context.unwrap(received).map_err(invalid)?);
                self.stage = Stage::Chosen;
                self.context.wrap(&choice.map_err(|reason| broken(reason.to_owned()))?).map_err(invalid)?
            }
            Stage::Chosen => return Ok(ClientMessage::Done),
        };
        Ok(ClientMessage::Send(message))
    }
}

/// Answers the offer of security layers: a byte with their bits, and three with the largest message size.
fn choose_layer(offer: &[u8]) -> Result<[u8; 4], &'static str> {
    match offer {
        [layers, _, _, _] if layers & NO_LAYER != 0 => Ok([NO_LAYER, 0, 0, 0]),
        [_, _, _, _] => Err("the server requires a SASL security layer, which is not supported"),
        _ => Err("the server sent an invalid offer of security layers"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_security_layer_is_chosen_if_the_server_allows_it() {
        assert_eq!(choose_layer(&[7, 1, 0, 0]), Ok([1, 0, 0, 0]));
        assert!(choose_layer(&[6, 1, 0, 0]).unwrap_err().contains("requires a SASL security layer"));
        assert!(choose_layer(&[1]).unwrap_err().contains("invalid offer"));
    }

    #[test]
    fn two_different_service_names_are_rejected() {
        let options = |of_module: &str| KerberosOptions {
            service: Some("kafka".to_owned()),
            service_of_module: Some(of_module.to_owned()),
            ..KerberosOptions::default()
        };
        assert!(Kerberos::new(&options("kafka")).is_ok());
        assert_eq!(
            Kerberos::new(&options("other")).unwrap_err().to_string(),
            "cannot use sasl.kerberos.service.name=kafka: the login module has serviceName=other"
        );
    }
}
