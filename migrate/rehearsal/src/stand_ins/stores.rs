//! Keystores and truststores of the stand-ins. A store stays if it can be opened here with the node's passwords.
//! Otherwise a generated one of the same format replaces it, and then all truststores also accept the generated key.

use std::collections::BTreeSet;

use kr_client::Options;
use kr_client::connection::{authorities, identity};
use kr_kafka::properties::{has_placeholder, keys, listener_prefix};

use super::certificates::Certificates;
use super::node::{Layer, NODE_USER, Node};
use crate::error::Error;

const KEY_PASSWORD: &str = "ssl.key.password";
const HOST_CHECK: &str = "ssl.endpoint.identification.algorithm";
const MAPPING_RULES: &str = "ssl.principal.mapping.rules";

/// Settings of one kind of store.
#[derive(PartialEq, Eq)]
struct StoreKeys {
    location: &'static str,
    password: &'static str,
    format: &'static str,
    /// Settings that contain the store itself, as PEM.
    inline: &'static [&'static str],
}

const KEYSTORE: StoreKeys = StoreKeys {
    location: "ssl.keystore.location",
    password: "ssl.keystore.password",
    format: "ssl.keystore.type",
    inline: &["ssl.keystore.key", "ssl.keystore.certificate.chain"],
};
const TRUSTSTORE: StoreKeys = StoreKeys {
    location: "ssl.truststore.location",
    password: "ssl.truststore.password",
    format: "ssl.truststore.type",
    inline: &["ssl.truststore.certificates"],
};

/// A store in the settings of a node.
struct Store {
    keys: &'static StoreKeys,
    /// Index of the node.
    node: usize,
    is_dynamic: bool,
    /// Prefix of a listener; empty for all listeners.
    prefix: String,
}

/// A generated file: its path in the directory of the rehearsal, and its content.
pub(crate) type GeneratedFile = (String, Vec<u8>);

/// Adapts the stores of all nodes and returns the generated files. `replace_all` replaces even usable keystores.
pub(super) fn adapt(
    nodes: &mut [Node],
    home: &str,
    password: &str,
    replace_all: bool,
) -> Result<Vec<GeneratedFile>, Error> {
    let stores = find_stores(nodes);
    let mut trusted_certificates = BTreeSet::new();
    let mut keystores_to_replace = Vec::new();
    let mut keeps_keystore = false;
    let mut lacks_truststore = false;
    for store in &stores {
        let must_replace = replace_all && store.is_keystore();
        match store.read(nodes) {
            Some(certificates) if !must_replace => {
                trusted_certificates.extend(certificates);
                keeps_keystore |= store.is_keystore();
            }
            _ if store.is_keystore() => keystores_to_replace.push(store),
            _ => lacks_truststore = true,
        }
    }

    // A keystore that stays has the host names of the cluster in its certificate.
    if keeps_keystore {
        nodes.iter_mut().for_each(skip_host_check);
    }
    if !keystores_to_replace.is_empty() {
        nodes.iter_mut().for_each(accept_generated_key);
    }

    let mut files = Vec::new();
    if lacks_truststore || !keystores_to_replace.is_empty() {
        let certificates = Certificates::generate(trusted_certificates.into_iter().collect())?;
        // Even usable truststores are replaced, so that they accept the generated key.
        let truststores = all_truststores(nodes);
        for (index, store) in keystores_to_replace.into_iter().chain(&truststores).enumerate() {
            let path =
                format!("stores/{}-{index}", if store.is_keystore() { "keystore" } else { "truststore" });
            let content = store.replace(nodes, &certificates, &format!("{home}/{path}"), password)?;
            files.extend(content.map(|content| (path, content)));
        }
    }

    nodes.iter_mut().flat_map(Node::layers).for_each(make_paths_absolute);
    Ok(files)
}

/// Returns the stores that the nodes configure: those of the files before the dynamic ones.
fn find_stores(nodes: &[Node]) -> Vec<Store> {
    let mut stores = Vec::new();
    for (index, node) in nodes.iter().enumerate() {
        for (layer, is_dynamic) in [(&node.file, false), (&node.dynamic, true)] {
            for keys in [&KEYSTORE, &TRUSTSTORE] {
                let names = [keys.location, keys.password].into_iter().chain(keys.inline.iter().copied());
                let prefix =
                    |key: &String| names.clone().find_map(|name| key.strip_suffix(name)).map(str::to_owned);
                let prefixes: BTreeSet<String> = layer.values.keys().filter_map(prefix).collect();
                // Kafka ignores dynamic stores without a listener.
                let used = prefixes.into_iter().filter(|prefix| !is_dynamic || !prefix.is_empty());
                stores.extend(used.map(|prefix| Store { keys, node: index, is_dynamic, prefix }));
            }
        }
    }
    stores.retain(|store| store.get(nodes, store.keys.location).is_some() || store.is_inline(nodes));
    stores
}

/// Returns the configured truststores, and one for each listener that would use the authorities of Java.
fn all_truststores(nodes: &[Node]) -> Vec<Store> {
    let mut stores = find_stores(nodes);
    stores.retain(|store| !store.is_keystore());
    for node in 0..nodes.len() {
        let shared = Store { keys: &TRUSTSTORE, node, is_dynamic: false, prefix: String::new() };
        if shared.get(nodes, TRUSTSTORE.location).is_none() && !shared.is_inline(nodes) {
            let prefixes = shared.inheriting_listeners(nodes).into_iter();
            stores.extend(prefixes.map(|prefix| Store {
                keys: &TRUSTSTORE,
                node,
                is_dynamic: false,
                prefix,
            }));
        }
    }
    stores
}

impl Store {
    fn is_keystore(&self) -> bool {
        *self.keys == KEYSTORE
    }

    fn is_inline(&self, nodes: &[Node]) -> bool {
        self.get(nodes, self.keys.inline[0]).is_some()
    }

    /// Returns the prefixes of the TLS listeners whose file has no store of this kind for them alone.
    fn inheriting_listeners(&self, nodes: &[Node]) -> BTreeSet<String> {
        let node = &nodes[self.node];
        let settings = node.effective();
        let bound = settings.bound_listeners().into_iter().map(|listener| listener.name);
        let names =
            bound.chain([settings.inter_broker_listener()]).chain(settings.list("controller.listener.names"));
        let secured =
            names.filter(|name| settings.protocol(name).is_some_and(|protocol| protocol.ends_with("SSL")));

        let has_own = |prefix: &String| {
            [self.keys.location, self.keys.inline[0]]
                .iter()
                .any(|name| node.file.get(&format!("{prefix}{name}")).is_some())
        };
        secured.map(listener_prefix).filter(|prefix| !has_own(prefix)).collect()
    }

    /// Returns the value of a setting for this store: the dynamic one, that of the listener, or that of the node.
    fn get<'a>(&self, nodes: &'a [Node], name: &str) -> Option<&'a str> {
        let node = &nodes[self.node];
        let own = format!("{}{name}", self.prefix);
        let dynamic = if self.is_dynamic { node.dynamic.get(&own) } else { None };
        dynamic
            .or_else(|| node.file.get(&own))
            .or_else(|| node.file.get(name))
            .filter(|value| !value.is_empty())
    }

    fn layer<'a>(&self, nodes: &'a mut [Node]) -> &'a mut Layer {
        let node = &mut nodes[self.node];
        if self.is_dynamic { &mut node.dynamic } else { &mut node.file }
    }

    /// Opens the store and returns its certificates in DER; `None` if that is not possible on this machine.
    fn read(&self, nodes: &[Node]) -> Option<Vec<Vec<u8>>> {
        let mut options = Options::unguarded();
        for name in [self.keys.location, self.keys.password, KEY_PASSWORD].iter().chain(self.keys.inline) {
            match self.get(nodes, name) {
                Some(value) if has_placeholder(value) => return None,
                Some(value) => options.set_property(name, value).ok()?,
                None => {}
            }
        }
        let tls = options.security.tls();
        let certificates = if self.is_keystore() {
            identity(tls).ok()??.chain
        } else {
            authorities(tls.trust.as_ref()?, tls.trust_password.as_ref()).ok()?
        };
        Some(certificates.iter().map(|der| der.to_vec()).collect())
    }

    fn remove_key_password(&self, node: &mut Node) {
        let own = format!("{}{KEY_PASSWORD}", self.prefix);
        let name = if node.effective().get(&own).is_some() { &own } else { KEY_PASSWORD };
        node.layers().into_iter().for_each(|layer| layer.remove(name, "the generated key is not encrypted"));
    }

    /// Changes the settings to a generated store at `path`, and returns its content unless it is inline. The store gets
    /// the password that is configured, because other listeners may share that setting.
    fn replace(
        &self,
        nodes: &mut [Node],
        certificates: &Certificates,
        path: &str,
        generated_password: &str,
    ) -> Result<Option<Vec<u8>>, Error> {
        let (reason, pem_texts) = if self.is_keystore() {
            (
                "generated: the keystore cannot be used here",
                vec![certificates.key_pem(), certificates.chain_pem()],
            )
        } else {
            (
                "generated: it accepts the available certificates and the generated one",
                vec![certificates.trusted_pem()],
            )
        };

        let is_inline = self.is_inline(nodes);
        let format = self.get(nodes, self.keys.format).unwrap_or("JKS").to_uppercase();
        let password = self.get(nodes, self.keys.password).unwrap_or(generated_password).to_owned();
        let has_key_password = self.is_keystore() && self.get(nodes, KEY_PASSWORD).is_some();
        let key = |name: &str| format!("{}{name}", self.prefix);

        // The generated key is not encrypted in PEM. In a binary store, it has the password of the store.
        let is_pem = is_inline || format == "PEM";
        if has_key_password && is_pem {
            self.remove_key_password(&mut nodes[self.node]);
        }

        let password_prefixes = self.prefixes_without_password(nodes);
        let layer = self.layer(nodes);
        if is_inline {
            for (name, text) in self.keys.inline.iter().zip(&pem_texts) {
                layer.set(&key(name), text, reason);
            }
            return Ok(None);
        }

        layer.set(&key(self.keys.location), path, reason);
        if is_pem {
            return Ok(Some(pem_texts.concat().into_bytes()));
        }

        if !["JKS", "PKCS12"].contains(&format.as_str()) {
            layer.set(&key(self.keys.format), "PKCS12", "type of the generated store");
        }
        for prefix in password_prefixes {
            layer.set(
                &format!("{prefix}{}", self.keys.password),
                &password,
                "password of the generated store",
            );
        }
        if has_key_password {
            layer.set(&key(KEY_PASSWORD), &password, "password of the generated store");
        }

        let content = if self.is_keystore() {
            certificates.keystore(&password)
        } else {
            certificates.truststore(&password)
        };
        content.map(Some)
    }

    /// Returns the prefixes of the listeners that need a password for this store, because none is configured.
    fn prefixes_without_password(&self, nodes: &[Node]) -> BTreeSet<String> {
        match self.get(nodes, self.keys.password) {
            Some(_) => BTreeSet::new(),
            // A password without a prefix would also reach listeners with a PEM store, which Kafka rejects.
            None if self.prefix.is_empty() => self.inheriting_listeners(nodes),
            None => [self.prefix.clone()].into(),
        }
    }
}

/// Disables the check of host names, because the certificates of the cluster are not valid for this machine.
fn skip_host_check(node: &mut Node) {
    const CHANGE: &str = "disabled: the certificates name the hosts of the cluster";
    node.file.set(HOST_CHECK, "", CHANGE);
    for layer in node.layers() {
        layer
            .keys(|key| keys::base_name(key) == HOST_CHECK)
            .iter()
            .for_each(|key| layer.set(key, "", CHANGE));
    }
}

/// Lets the generated key work with the cipher suites of a node, and maps its name to the generated user.
fn accept_generated_key(node: &mut Node) {
    node.file.values.entry(MAPPING_RULES.to_owned()).or_insert_with(|| "DEFAULT".to_owned());
    for layer in node.layers() {
        for key in layer.keys(|key| keys::base_name(key) == "ssl.cipher.suites") {
            layer.remove(&key, "the generated key may need other cipher suites");
        }
        for key in layer.keys(|key| keys::base_name(key) == MAPPING_RULES) {
            let rules = format!("RULE:^CN={NODE_USER}$/{NODE_USER}/,{}", layer.get(&key).unwrap_or_default());
            layer.set(&key, &rules, "also maps the generated certificate");
        }
    }
}

/// Makes the paths of stores independent of the current directory, which the nodes do not share.
fn make_paths_absolute(layer: &mut Layer) {
    let locations = layer.values.iter_mut().filter(|(key, _)| key.ends_with("store.location"));
    for (_, location) in locations {
        if let Ok(path) = std::path::absolute(location.trim()) {
            *location = path.display().to_string();
        }
    }
}
