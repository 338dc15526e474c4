//! Schema registry of a cluster (`--schema-registry`): its port, its URLs, and its access to the brokers.
//!
//! It follows the first listener of the brokers: the same addresses, the same certificate, the same users.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::sync::Arc;

use kr_client::options::NodeLogin;
use kr_client::{Address, Options};
use kr_kafka::listener::SecurityProtocol;
use kr_node::{Level, ListenerConfig, Listeners};
use kr_os::private_file::write_private_unsynced;
use kr_registry_server::{ClusterAccess, Login, Registry, TlsLoader};
use tokio::sync::watch;

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::logs;
use crate::names::{CLIENT_FILE, SUPERVISOR};
use crate::nodes::host::Site;
use crate::nodes::reservation::take;
use crate::os::ports::{Port, PortError};
use crate::plan::PortRule;
use crate::spec::listen::addresses;
use crate::spec::{RegistryChoice, Spec};
use crate::state_file::State;
use crate::traffic::registry::RegistryTraffic;

/// Default port, as in Confluent's registry.
const PORT: u16 = 8081;

/// Lets a start with `--port` choose another port for the registry if that of the last run is taken.
pub(crate) fn give_up_taken_port(state: &mut State, spec: &Spec) {
    let Some(port) = state.registry_port.filter(|port| *port != 0) else { return };
    if spec.port.is_none() || matches!(spec.registry, Some(RegistryChoice::OnPort(_))) {
        return;
    }

    if let Err(PortError::Taken { .. }) = Port::reserve(PortRule::Exactly(port), &addresses(state.listen)) {
        state.registry_port = Some(0);
    }
}

/// Listens on the port of the registry, if the cluster has one. A port that is still 0 is chosen and put into the state.
pub(crate) fn listen(
    state: &mut State,
    has_free_ports: bool,
    others: &BTreeMap<u16, String>,
) -> Result<Option<Vec<TcpListener>>, UpError> {
    let rule = match state.registry_port {
        None => return Ok(None),
        Some(0) if has_free_ports => PortRule::Any,
        Some(0) => PortRule::From(PORT),
        Some(port) if state.ports().filter(|other| *other == port).count() > 1 => {
            return Err(UpError::RegistryPort(PortError::Taken {
                port,
                by: Some("this cluster".to_owned()),
            }));
        }
        Some(port) => PortRule::Exactly(port),
    };
    let promised = others.keys().copied().chain(state.ports()).collect();
    let mut port = take(rule, &addresses(state.listen), &promised, others).map_err(UpError::RegistryPort)?;
    state.registry_port = Some(port.number());
    let sockets = port.listen().map_err(|source| PortError::Refused { port: port.number(), source });
    sockets.map(Some).map_err(UpError::RegistryPort)
}

/// Starts the registry. It contacts no broker before [`Registry::load`].
pub(crate) fn start(
    sockets: Vec<TcpListener>,
    site: &Site,
    state: watch::Receiver<Arc<State>>,
    listeners: &Listeners,
) -> Result<Registry, UpError> {
    let listener = &listeners.brokers[0];
    let login = login(listener, &state.borrow());
    let node_login = listeners.accepts_node_logins().then(|| NodeLogin(site.node_secret.frame().concat()));
    let options = move || {
        let state = state.borrow();
        let brokers = state.nodes.iter().filter(|node| node.roles.is_broker());
        let bootstrap = brokers.map(|node| Address { host: "127.0.0.1".to_owned(), port: node.broker_port });
        Options { bootstrap: bootstrap.collect(), node_login: node_login.clone(), ..Options::unguarded() }
    };
    // The files are read for each connection, so that `kr dev renew` applies.
    let tls = listener.tls.clone().map(|tls| Box::new(move || kr_server::tls_config(&tls)) as TlsLoader);
    let cluster_dir = site.cluster_dir.clone();
    let requests = RegistryTraffic {
        rules: site.fault_rules.clone(),
        traffic: Arc::clone(&site.traffic),
        cluster_dir: cluster_dir.clone(),
    };
    let log = Box::new(move |line: &str| logs::sink(&cluster_dir, SUPERVISOR)(Level::Warn, line));
    let access =
        ClusterAccess { options: Box::new(options), tls, login, middleware: requests.into_middleware(), log };
    Registry::start(access, sockets).map_err(|error| UpError::Registry { reason: error.to_string() })
}

/// Returns the SASL login of a listener. If TLS requires a client certificate, that is the login of the registry.
fn login(listener: &ListenerConfig, state: &State) -> Option<Login> {
    let needs_certificate =
        listener.tls.as_ref().is_some_and(|tls| tls.get("ssl.client.auth") == Some("required"));
    (listener.protocol.is_sasl() && !needs_certificate).then(|| Login {
        protocol: if listener.protocol.is_tls() {
            SecurityProtocol::SaslSsl
        } else {
            SecurityProtocol::SaslPlaintext
        },
        mechanisms: listener.sasl_mechanisms(),
        token_url: state.token_url(),
    })
}

/// Returns the environment variables that name the registry. An open cluster gets a client file, in which `kr` finds it.
///
/// # Errors
/// Fails if that file cannot be written.
pub fn registry_variables(
    cluster_dir: &ClusterDir,
    state: &State,
) -> Result<Vec<(&'static str, String)>, UpError> {
    let Some(url) = state.registry_url() else { return Ok(Vec::new()) };
    let mut variables = vec![("SCHEMA_REGISTRY_URL", url.clone())];
    variables.extend(state.advertised_registry_url().map(|url| ("KR_ADVERTISED_SCHEMA_REGISTRY_URL", url)));
    if state.secure.is_none() {
        let path = cluster_dir.dir().join(CLIENT_FILE);
        let content = format!("bootstrap.servers={}\nschema.registry.url={url}\n", state.bootstrap());
        if !std::fs::read(&path).is_ok_and(|known| known == content.as_bytes()) {
            cluster_dir.claim(&[CLIENT_FILE])?;
            write_private_unsynced(&path, &content)
                .map_err(|source| UpError::disk("write", &path, source))?;
        }
        variables.push(("KR_JAVA_CONFIG", path.display().to_string()));
    }
    Ok(variables)
}
