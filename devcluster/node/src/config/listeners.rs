//! Listeners of a node, from Kafka's properties: names, protocols and addresses. [`super::login`] reads their TLS and
//! SASL settings.
//!
//! All nodes of a cluster have the same properties, so the ports in `listeners` are only those of the first broker. The
//! driver decides which addresses and ports it binds.

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

use kr_kafka::configs::list;
use kr_kafka::listener::{Listener, SecurityProtocol};
use kr_kafka::quota::ENFORCE_QUOTAS;

use super::login::{ListenerError, ListenerProperties, SaslSettings, TlsSettings};
use crate::event::{BROKER_LISTENER, CONTROLLER_LISTENER, EXTERNAL_LISTENER};

/// Settings of one listener.
#[derive(Clone)]
pub struct ListenerConfig {
    /// Name in upper case.
    pub name: String,
    /// Security protocol.
    pub protocol: SecurityProtocol,
    /// Port from `listeners`, or 0 for any. In a running node, it is the bound port.
    pub port: u16,
    /// TLS settings, if the protocol uses TLS.
    pub tls: Option<TlsSettings>,
    pub(crate) sasl: Option<SaslSettings>,
    /// Host for clients. Without one, they receive the address that they connected to.
    pub(crate) advertised_host: Option<String>,
    pub(crate) advertised_port: u16,
}

/// Listeners of a node.
#[derive(Clone, Debug)]
pub struct Listeners {
    /// Listeners of a broker, in the order of `listeners`. Never empty.
    pub brokers: Vec<ListenerConfig>,
    /// Listener of a controller. Unless `listener.security.protocol.map` names it, it is secured like the first one.
    pub controller: ListenerConfig,
    /// True if a listener has TLS or SASL, there is an authorizer, or quotas are enforced. Nodes then log in to each
    /// other.
    pub is_secured: bool,
    /// True if `listeners` or `advertised.listeners` is set, or if there is a proxy.
    pub(crate) is_custom: bool,
    /// Index of the listener that other brokers connect to.
    pub(crate) inter_broker: usize,
}

/// Rules that the driver enforces on the connections to one port.
#[derive(Clone)]
pub struct SocketRules {
    /// Name of the listener.
    pub listener: String,
    /// Bound port.
    pub port: u16,
    /// TLS settings, if clients must use TLS.
    pub tls: Option<TlsSettings>,
    /// Maximum size of a frame before [`Output::LoggedIn`](crate::Output::LoggedIn), if clients must use SASL.
    pub login_max_bytes: Option<usize>,
}

impl SocketRules {
    /// Returns the rules of a listener.
    pub fn of(listener: &ListenerConfig) -> Self {
        Self {
            listener: listener.name.clone(),
            port: listener.port,
            tls: listener.tls.clone(),
            login_max_bytes: listener.sasl.as_ref().map(|sasl| sasl.max_frame_bytes),
        }
    }
}

/// Entry of `listeners` or `advertised.listeners`.
struct Address {
    name: String,
    /// `None` for all interfaces.
    host: Option<String>,
    port: u16,
}

type Properties = BTreeMap<String, String>;

impl Listeners {
    /// Reads the listeners from the properties that the user has set. No files are read.
    ///
    /// # Errors
    /// A property is invalid, missing or not supported.
    pub fn read(properties: &Properties) -> Result<Self, ListenerError> {
        let controller_name = controller_name(properties)?;
        let protocols = protocol_map(properties)?;
        let advertised = addresses(properties, "advertised.listeners")?;
        let mut listed = addresses(properties, "listeners")?;
        let is_custom = !listed.is_empty() || !advertised.is_empty();
        if listed.is_empty() {
            listed.push(Address { name: BROKER_LISTENER.to_owned(), host: None, port: 0 });
        }

        let is_listed = |name: &str| name == controller_name || listed.iter().any(|own| own.name == name);
        if let Some(Address { name, .. }) = advertised.iter().find(|address| !is_listed(&address.name)) {
            return Err(ListenerError::of("advertised.listeners", format!("{name} is not in `listeners`")));
        }

        let mut brokers = Vec::new();
        for address in listed.iter().filter(|address| address.name != controller_name) {
            let name = &address.name;
            let protocol = protocols.get(name).copied().or_else(|| SecurityProtocol::named(name));
            let unmapped = || ListenerError::of(PROTOCOL_MAP, format!("listener {name} has no protocol"));
            // A listener without an advertised address advertises the one it listens on.
            let public = advertised.iter().find(|public| public.name == *name).unwrap_or(address);
            brokers.push(ListenerConfig {
                port: address.port,
                advertised_host: public.host.clone(),
                advertised_port: public.port,
                ..ListenerConfig::read(properties, &[name], protocol.ok_or_else(unmapped)?)?
            });
        }

        let first =
            brokers.first().ok_or_else(|| ListenerError::of("listeners", "brokers need a listener"))?;
        let controller = match protocols.get(&controller_name) {
            Some(protocol) => ListenerConfig::read(properties, &[&controller_name], *protocol)?,
            // Without a protocol of its own, the controller listener has that of the first broker listener, and its
            // settings as defaults.
            None => ListenerConfig::read(properties, &[&controller_name, &first.name], first.protocol)?,
        };

        let is_secured = requires_node_login(properties, brokers.iter().chain([&controller]));
        let inter_broker = inter_broker(properties, &brokers)?;
        Ok(Self { brokers, controller, is_secured, is_custom, inter_broker })
    }

    /// Returns true if a client in the process of the cluster must log in as a node: for its rights, or to receive
    /// addresses that it can reach.
    pub fn accepts_node_logins(&self) -> bool {
        self.is_secured || self.is_custom
    }

    /// Returns all listeners, with that of the controller last.
    pub fn all(&self) -> impl Iterator<Item = &ListenerConfig> {
        self.brokers.iter().chain([&self.controller])
    }

    /// Returns the name under which brokers register the address of a listener for clients on other machines.
    pub(crate) fn remote_name(&self, listener: &ListenerConfig) -> String {
        // Users often name a listener of their own EXTERNAL.
        if self.is_custom { format!("{}_REMOTE", listener.name) } else { EXTERNAL_LISTENER.to_owned() }
    }
}

impl ListenerConfig {
    /// Reads the settings with the prefixes of `names`. The first one is the name of the listener.
    fn read(all: &Properties, names: &[&String], protocol: SecurityProtocol) -> Result<Self, ListenerError> {
        let properties = ListenerProperties::new(all, names);
        Ok(Self {
            name: names[0].clone(),
            protocol,
            port: 0,
            tls: protocol.is_tls().then(|| TlsSettings::read(&properties, protocol.is_sasl())).transpose()?,
            sasl: protocol.is_sasl().then(|| SaslSettings::read(&properties)).transpose()?,
            advertised_host: None,
            advertised_port: 0,
        })
    }

    /// Returns true if clients must prove who they are. An unsecured token proves nothing.
    pub fn requires_login(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.get("ssl.client.auth") == Some("required"))
            || self.sasl.as_ref().is_some_and(|sasl| !sasl.accepts_unsecured_tokens())
    }

    /// Returns the names of the SASL mechanisms that clients can use.
    pub fn sasl_mechanisms(&self) -> Vec<&'static str> {
        self.sasl.iter().flat_map(|sasl| &sasl.enabled).map(|enabled| enabled.mechanism.name()).collect()
    }

    /// Returns the port that a broker advertises if it binds `port`. `position` is its place among the brokers, from 0.
    ///
    /// The configured ports are those of the first broker. An advertised port keeps its distance to the bound one, or
    /// counts up if the listener has no fixed port.
    pub fn port_to_advertise(&self, port: u16, position: u16) -> u16 {
        match (self.port, self.advertised_port) {
            (_, 0) => port,
            (0, advertised) => advertised.wrapping_add(position),
            (configured, advertised) => advertised.wrapping_add(port.wrapping_sub(configured)),
        }
    }

    /// Sets the bound port, and the advertised one that belongs to it.
    pub(super) fn bind(&mut self, port: u16, position: u16) {
        self.advertised_port = self.port_to_advertise(port, position);
        self.port = port;
    }
}

/// Omits the settings, because they contain passwords.
impl fmt::Debug for ListenerConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}({}, port {})", self.name, self.protocol.name(), self.port)
    }
}

const PROTOCOL_MAP: &str = "listener.security.protocol.map";

fn entries<'a>(properties: &'a Properties, property: &str) -> impl Iterator<Item = &'a str> {
    list(properties.get(property).map_or("", String::as_str))
}

/// Returns the name of the controllers' listener.
pub(super) fn controller_name(properties: &Properties) -> Result<String, ListenerError> {
    const PROPERTY: &str = "controller.listener.names";
    match entries(properties, PROPERTY).collect::<Vec<_>>()[..] {
        [] => Ok(CONTROLLER_LISTENER.to_owned()),
        [name] => Ok(name.to_ascii_uppercase()),
        _ => Err(ListenerError::of(PROPERTY, "only one controller listener is supported")),
    }
}

fn protocol_map(properties: &Properties) -> Result<BTreeMap<String, SecurityProtocol>, ListenerError> {
    let parse = |entry: &str| {
        let (name, protocol) = entry.split_once(':')?;
        Some((name.trim().to_ascii_uppercase(), SecurityProtocol::named(protocol)?))
    };
    let invalid = |entry: &str| {
        let reason =
            format!("{entry:?} is not NAME:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
        ListenerError::of(PROTOCOL_MAP, reason)
    };
    entries(properties, PROTOCOL_MAP).map(|entry| parse(entry).ok_or_else(|| invalid(entry))).collect()
}

fn addresses(properties: &Properties, property: &str) -> Result<Vec<Address>, ListenerError> {
    let mut found: Vec<Address> = Vec::new();
    for entry in entries(properties, property) {
        let invalid = || ListenerError::of(property, format!("{entry:?} is not NAME://HOST:PORT"));
        let address = parse_address(entry).ok_or_else(invalid)?;
        if found.iter().any(|other| other.name == address.name) {
            return Err(ListenerError::of(property, format!("{} occurs twice", address.name)));
        }
        if property == "listeners" && found.iter().any(|other| other.port == address.port && other.port != 0)
        {
            return Err(ListenerError::of(property, format!("port {} occurs twice", address.port)));
        }
        found.push(address);
    }
    Ok(found)
}

fn parse_address(text: &str) -> Option<Address> {
    let listener = Listener::parse(text)?;
    let name = listener.name;
    let host = listener.bare_host();
    let consists_of =
        |text: &str, signs: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c));
    if name.is_empty() || !consists_of(name, "_-") || !consists_of(host, "_-.:%") {
        return None;
    }

    let is_wildcard = host.is_empty() || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
    let host = (!is_wildcard).then(|| host.to_owned());
    Some(Address { name: name.to_ascii_uppercase(), host, port: listener.port })
}

fn inter_broker(properties: &Properties, brokers: &[ListenerConfig]) -> Result<usize, ListenerError> {
    let chosen = ["inter.broker.listener.name", "security.inter.broker.protocol"]
        .into_iter()
        .find_map(|property| Some((property, entries(properties, property).next()?)));
    let Some((property, name)) = chosen else { return Ok(0) };
    let index = brokers.iter().position(|listener| listener.name.eq_ignore_ascii_case(name));
    index.ok_or_else(|| ListenerError::of(property, format!("brokers have no listener {name}")))
}

/// Returns true if nodes must log in to each other: there is an authorizer, quotas are enforced, or a listener has TLS or
/// SASL.
fn requires_node_login<'a>(
    properties: &Properties,
    mut listeners: impl Iterator<Item = &'a ListenerConfig>,
) -> bool {
    let has_authorizer =
        properties.get("authorizer.class.name").is_some_and(|class| !class.trim().is_empty());
    let has_quotas =
        properties.get(ENFORCE_QUOTAS).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
    has_authorizer || has_quotas || listeners.any(|listener| listener.protocol != SecurityProtocol::Plaintext)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(lines: &str) -> Result<Listeners, ListenerError> {
        let pairs = lines.lines().filter_map(|line| line.trim().split_once('='));
        Listeners::read(&pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }

    #[test]
    fn default_is_one_open_listener() {
        let listeners = read("").expect("valid");
        let all: Vec<_> = listeners.all().collect();
        assert_eq!(format!("{all:?}"), "[PLAINTEXT(PLAINTEXT, port 0), CONTROLLER(PLAINTEXT, port 0)]");
        assert!(!listeners.is_secured && !listeners.is_custom);
        assert!(read("authorizer.class.name=a.B").expect("valid").is_secured);
    }

    #[test]
    fn controller_is_secured_like_the_first_listener_unless_it_is_mapped() {
        let common = "listeners=outer://[::]:9093,PLAINTEXT://localhost:9092,CONTROLLER://:9094
            listener.name.outer.sasl.enabled.mechanisms=SCRAM-SHA-512
            inter.broker.listener.name=PLAINTEXT
            listener.security.protocol.map=OUTER:SASL_PLAINTEXT";
        let listeners = read(common).expect("valid");
        assert_eq!((listeners.brokers.len(), listeners.inter_broker), (2, 1));
        assert_eq!(listeners.brokers[0].advertised_host, None);
        assert_eq!(listeners.brokers[1].advertised_host.as_deref(), Some("localhost"));
        assert!(listeners.controller.sasl.is_some());
        assert!(read(&format!("{common},CONTROLLER:PLAINTEXT")).expect("valid").controller.sasl.is_none());
    }

    #[test]
    fn advertised_port_moves_with_the_bound_port() {
        let both = "listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://box:29092";
        let mut listener = read(both).expect("valid").brokers.remove(0);
        listener.bind(9094, 1);
        assert_eq!((listener.port, listener.advertised_port), (9094, 29094));
    }

    #[test]
    fn advertised_port_counts_up_if_the_listener_has_no_fixed_port() {
        for listeners in ["", "listeners=PLAINTEXT://:0"] {
            let listeners = read(&format!("{listeners}\nadvertised.listeners=PLAINTEXT://box:29092"));
            let listener = listeners.expect("valid").brokers.remove(0);
            assert_eq!([0, 2].map(|position| listener.port_to_advertise(40_000, position)), [29092, 29094]);
        }
    }

    #[test]
    fn login_is_required_unless_anyone_can_get_in() {
        for (protocol, more, expected) in [
            ("SSL", "ssl.client.auth=requested", false),
            ("SSL", "ssl.client.auth=required", true),
            ("SASL_SSL", "sasl.enabled.mechanisms=SCRAM-SHA-512", true),
            (
                "SASL_SSL",
                "sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER\nssl.client.auth=required",
                false,
            ),
        ] {
            let listeners = read(&format!("listeners={protocol}://:1\nssl.keystore.location=/a\n{more}"));
            assert_eq!(listeners.expect(more).brokers[0].requires_login(), expected, "{more}");
        }
    }

    #[test]
    fn errors_name_the_property_and_no_secret() {
        let sasl = |rest: &str| format!("listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms={rest}");
        for (lines, expected) in [
            ("listeners=localhost:9092".to_owned(), "is not NAME://HOST:PORT"),
            ("listeners=A://:1".to_owned(), "listener A has no protocol"),
            ("listeners=SSL://:1,PLAINTEXT://:1".to_owned(), "port 1 occurs twice"),
            ("listeners=CONTROLLER://:1".to_owned(), "brokers need a listener"),
            ("advertised.listeners=SSL://a:1".to_owned(), "SSL is not in `listeners`"),
            ("inter.broker.listener.name=INNER".to_owned(), "brokers have no listener INNER"),
            ("listeners=SSL://:1".to_owned(), "ssl.keystore.location: listener SSL needs"),
            ("listeners=SASL_PLAINTEXT://:1".to_owned(), "sasl.enabled.mechanisms: listener"),
            (sasl("GSSAPI"), "GSSAPI is not supported"),
            (sasl("PLAIN"), "listener.name.sasl_plaintext.plain.sasl.jaas.config"),
            (sasl("PLAIN\nsasl.jaas.config=X required user_a=\"geheim"), "closing quote is missing"),
            (sasl("OAUTHBEARER\nsasl.server.callback.handler.class=org.apache.kafka.B"), "jwks.endpoint.url"),
            (sasl("PLAIN\nsasl.server.callback.handler.class=a.B"), "cannot load a.B"),
            (sasl("OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url=https://a:geheim@b/"), "file:"),
        ] {
            let error = read(&lines).expect_err(&lines).to_string();
            assert!(error.contains(expected) && !error.contains("geheim"), "{lines}: {error}");
        }
    }
}
