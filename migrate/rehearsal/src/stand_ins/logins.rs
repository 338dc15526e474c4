//! SASL of the stand-ins. PLAIN and SCRAM logins stay, with only their users and passwords. Logins that are not available
//! or that need another service, such as Kerberos or an OAuth server, are replaced by a generated one.

use std::collections::BTreeSet;

use kr_client::options::jaas;
use kr_kafka::properties::{has_placeholder, keys, login_key};
use kr_kafka::sasl::Mechanism;

use super::node::{Layer, NODE_USER, Node};

const JAAS: &str = "sasl.jaas.config";
const ENABLED: &str = "sasl.enabled.mechanisms";
const INTER_BROKER: &str = "sasl.mechanism.inter.broker.protocol";
const CONTROLLER: &str = "sasl.mechanism.controller.protocol";
const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCRAM_MODULE: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

/// Returns the PLAIN login of a generated user, which also accepts that user.
pub(super) fn plain_login(user: &str, password: &str) -> String {
    format!("{PLAIN_MODULE} required username=\"{user}\" password=\"{password}\" user_{user}=\"{password}\";")
}

/// Adapts the logins of all nodes, and returns true if a SCRAM login was generated. Nodes log in to each other, so a
/// login that one node cannot keep is replaced on all of them. `replace_all` replaces even the usable ones.
pub(super) fn adapt(nodes: &mut [Node], password: &str, replace_all: bool) -> bool {
    let mut keys_to_replace = BTreeSet::new();
    for node in nodes.iter_mut() {
        keys_to_replace.extend(use_local_mechanisms(node));
        add_missing_logins(node);
        for layer in node.layers() {
            let is_usable = |key: &str| layer.get(key).and_then(reduced).is_some();
            keys_to_replace.extend(layer.keys(|key| key.ends_with(JAAS) && (replace_all || !is_usable(key))));
            keys_to_replace.extend(logins_without_handler(layer));
        }
    }

    let mut has_scram = false;
    for layer in nodes.iter_mut().flat_map(Node::layers) {
        for key in layer.keys(|key| keys_to_replace.contains(key)) {
            let login = match mechanism_of(&key).as_deref() {
                Some("PLAIN") => plain_login(NODE_USER, password),
                // The other mechanisms that need no other service are those of SCRAM.
                Some(mechanism) if is_local(mechanism) => {
                    has_scram = true;
                    format!("{SCRAM_MODULE} required username=\"{NODE_USER}\" password=\"{password}\";")
                }
                _ => continue,
            };
            let change = format!(
                "generated for user {NODE_USER}: the credentials are not available here, or need another service"
            );
            layer.set(&key, &login, &change);
        }
        reduce(layer);
    }
    has_scram
}

/// Returns the keys of the logins whose callback handler was removed. Without it, a login does not know the users.
fn logins_without_handler(layer: &Layer) -> impl Iterator<Item = String> {
    layer.changes.keys().filter_map(|key| {
        let (prefix, _) = key.strip_suffix(".callback.handler.class")?.rsplit_once("sasl.")?;
        Some(format!("{prefix}{JAAS}"))
    })
}

/// Adds an empty login for each one that is only in a JAAS file on the node's machine. An empty login is unusable, so
/// it gets replaced.
fn add_missing_logins(node: &mut Node) {
    for key in required_logins(node) {
        if node.dynamic.get(&key).is_none() {
            node.file.values.entry(key).or_default();
        }
    }
}

/// Removes all options except users and passwords from the logins of a layer, and all logins of other kinds.
pub(super) fn reduce(layer: &mut Layer) {
    for key in layer.keys(|key| key.ends_with(JAAS)) {
        match layer.get(&key).and_then(reduced) {
            Some((login, true)) => drop(layer.values.insert(key, login)),
            Some((login, false)) => layer.set(&key, &login, "only users and passwords are kept"),
            None => layer.remove(&key, "the credentials are not available here, or need another service"),
        }
    }
}

/// Returns a PLAIN or SCRAM login with only its users and passwords, and true if it had no other options.
fn reduced(login: &str) -> Option<(String, bool)> {
    let entry = jaas::parse(login).ok()?;
    if has_placeholder(login) {
        return None;
    }
    let module = [PLAIN_MODULE, SCRAM_MODULE]
        .into_iter()
        .find(|class| class.rsplit('.').next() == Some(&entry.module))?;

    let is_kept =
        |name: &str| ["username", "password", "tokenauth"].contains(&name) || name.starts_with("user_");
    let quoted = |text: &str| format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""));
    let option = |(name, value): &(String, String)| {
        let is_word = name.chars().all(|c| c.is_alphanumeric() || "_-.$".contains(c));
        format!(" {}={}", if is_word { name.clone() } else { quoted(name) }, quoted(value))
    };
    let options: String = entry.options.iter().filter(|(name, _)| is_kept(name)).map(option).collect();
    Some((format!("{module} required{options};"), entry.options.iter().all(|(name, _)| is_kept(name))))
}

/// Returns the mechanism in a key such as `listener.name.internal.plain.sasl.jaas.config`.
fn mechanism_of(key: &str) -> Option<String> {
    let (_, rest) = keys::split_listener(key)?;
    Some(rest.strip_suffix(JAAS)?.strip_suffix('.')?.to_uppercase())
}

/// Returns the names of the listeners of a node that use SASL.
fn sasl_listeners(node: &Node) -> Vec<String> {
    let settings = node.effective();
    let names = settings.bound_listeners().into_iter().map(|listener| listener.name);
    let is_sasl = |name: &&str| settings.protocol(name).is_some_and(|protocol| protocol.starts_with("SASL_"));
    names.filter(is_sasl).map(str::to_owned).collect()
}

/// Returns the keys of the logins that a node needs. Those that it lacks are in a JAAS file on its machine.
fn required_logins(node: &Node) -> Vec<String> {
    let settings = node.effective();
    let of_listener = |name: &String| -> Vec<String> {
        let mechanisms =
            settings.listener_setting(name, ENABLED).unwrap_or_default().split(',').map(str::trim);
        mechanisms
            .filter(|mechanism| !mechanism.is_empty())
            .map(|mechanism| login_key(name, mechanism))
            .collect()
    };
    sasl_listeners(node).iter().flat_map(of_listener).collect()
}

/// Replaces mechanisms that need another service by PLAIN. Returns the keys of the logins that the node now uses to
/// connect to others.
fn use_local_mechanisms(node: &mut Node) -> Vec<String> {
    let listeners = sasl_listeners(node);
    let settings = node.effective();
    let inter_broker = settings.inter_broker_listener();
    let controller = settings.list("controller.listener.names").first().copied();
    let uses_sasl = |name: &str| listeners.iter().any(|listener| listener.eq_ignore_ascii_case(name));

    // Kafka's default is Kerberos. Set it explicitly where it applies, so that it is replaced below.
    let defaults = [
        (ENABLED, listeners.iter().any(|name| settings.listener_setting(name, ENABLED).is_none())),
        (INTER_BROKER, uses_sasl(inter_broker)),
        (CONTROLLER, controller.is_some_and(uses_sasl)),
    ];
    for (key, is_used) in defaults {
        if is_used && settings.get(key).is_none() {
            node.file.values.insert(key.to_owned(), "GSSAPI".to_owned());
        }
    }

    node.layers().into_iter().for_each(replace_mechanisms);

    let is_replaced =
        |key: &str| node.file.changes.contains_key(key) || node.dynamic.changes.contains_key(key);
    let mut outgoing_logins = Vec::new();
    if is_replaced(INTER_BROKER) {
        outgoing_logins.push(login_key(inter_broker, "PLAIN"));
    }
    if is_replaced(CONTROLLER)
        && let Some(controller) = controller
    {
        outgoing_logins.push(login_key(controller, "PLAIN"));
    }
    outgoing_logins
}

/// Replaces mechanisms that need another service by PLAIN, in all settings of a layer that name mechanisms.
fn replace_mechanisms(layer: &mut Layer) {
    for key in layer.keys(|key| [ENABLED, INTER_BROKER, CONTROLLER].contains(&keys::base_name(key))) {
        let mechanisms =
            layer.get(&key).unwrap_or_default().split(',').map(str::trim).filter(|name| !name.is_empty());
        if mechanisms.clone().all(is_local) {
            continue;
        }
        let local: BTreeSet<&str> =
            mechanisms.map(|name| if is_local(name) { name } else { "PLAIN" }).collect();
        let local = Vec::from_iter(local).join(",");
        layer.set(&key, &local, "PLAIN replaces the mechanisms that need another service");
    }
}

/// Returns true if a mechanism needs no other service.
fn is_local(name: &str) -> bool {
    Mechanism::named(name).is_some_and(|known| known.name() == name && known != Mechanism::OauthBearer)
}
