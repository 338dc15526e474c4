//! Logins in the JAAS files of the brokers (Kafka: `JaasContext`).
//!
//! A listener takes its login from `sasl.jaas.config`, else from the section `LISTENER.KafkaServer`, else from
//! `KafkaServer`. This file converts such a section to the value of `sasl.jaas.config` that has the same effect.

use std::collections::BTreeMap;

use kr_client::options::Secret;
use kr_kafka::jaas::{self, JaasEntry};
use kr_kafka::properties::{Properties, has_placeholder, login_key};

use super::principal::NodeListener;

const SECTION: &str = "KafkaServer";
/// Kafka's login modules, each with the beginning of the names of its mechanisms.
const MODULES: [(&str, &str); 4] = [
    ("PlainLoginModule", "PLAIN"),
    ("ScramLoginModule", "SCRAM-"),
    ("Krb5LoginModule", "GSSAPI"),
    ("OAuthBearerLoginModule", "OAUTHBEARER"),
];

/// Contents of the JAAS files of a cluster.
#[derive(Clone, Debug, Default)]
pub struct JaasFiles {
    /// File of the nodes that have none of their own.
    pub shared: Option<Secret>,
    /// Files by node id.
    pub by_node: BTreeMap<i32, Secret>,
}

impl JaasFiles {
    /// No files.
    pub const NONE: &Self = &Self { shared: None, by_node: BTreeMap::new() };

    /// Returns the login of a node for a listener, as a value of `sasl.jaas.config`. Returns `None` if the file has none,
    /// or if it depends on a system property of the node.
    pub fn login(&self, id: Option<i32>, listener: &str, mechanism: &str) -> Option<String> {
        let file = id.and_then(|id| self.by_node.get(&id)).or(self.shared.as_ref())?.expose();
        let section = jaas::section(file, &format!("{}.{SECTION}", listener.to_lowercase()))
            .or_else(|| jaas::section(file, SECTION))?;
        let entries = entries(&section)?;
        let family =
            |entry: &JaasEntry| MODULES.iter().find(|(module, _)| *module == entry.module).map(|row| row.1);
        let fitting =
            entries.iter().find(|(_, entry)| family(entry).is_some_and(|name| mechanism.starts_with(name)));
        let (class, entry) = fitting.or_else(|| entries.iter().find(|(_, entry)| family(entry).is_none()))?;
        let mut options = entry.options.clone();
        if matches!(family(entry), Some("PLAIN" | "SCRAM-")) {
            // All modules of a section log in together, and Kafka uses the first user and the first password.
            for name in ["password", "username"] {
                let Some(first) = entries.iter().find_map(|(_, entry)| entry.option(name)) else { continue };
                options.retain(|(other, _)| other != name);
                options.insert(0, (name.to_owned(), first.to_owned()));
            }
        }
        Some(write_login(class, &options)).filter(|login| !has_placeholder(login))
    }

    /// Returns the key and the value of the login that a node takes from its JAAS file to connect to other nodes.
    pub(super) fn setting(
        &self,
        node: &Properties,
        id: Option<i32>,
        listener: NodeListener,
    ) -> Option<(String, String)> {
        let (name, mechanism) = listener.on(node);
        Some((missing_login(node, listener)?, self.login(id, name, mechanism)?))
    }

    /// Returns the settings of a node with the logins that it takes from its JAAS file, or else from its image, to
    /// connect to other nodes.
    pub fn with_logins(&self, node: &Properties) -> Properties {
        let mut complete = node.clone();
        for listener in [NodeListener::InterBroker, NodeListener::Controller] {
            let Some(key) = missing_login(node, listener) else { continue };
            let (name, mechanism) = listener.on(node);
            let login =
                self.login(node.node_id(), name, mechanism).or_else(|| node.image_login(name, mechanism));
            if let Some(login) = login {
                complete.set(&key, &login, None);
            }
        }
        complete
    }
}

/// Returns the key of a login that a node needs for a listener, unless its settings have it.
pub(crate) fn missing_login(node: &Properties, listener: NodeListener) -> Option<String> {
    let (name, mechanism) = listener.on(node);
    let key = login_key(name, mechanism);
    (node.protocol(name)?.starts_with("SASL_") && node.get(&key).is_none()).then_some(key)
}

/// Formats a login. Names of options such as `user_a@b` need quotes.
pub(super) fn write_login(class: &str, options: &[(String, String)]) -> String {
    let name = |name: &str| match name.chars().all(|c| c.is_alphanumeric() || "_-.$".contains(c)) {
        true => name.to_owned(),
        false if has_placeholder(name) => name.to_owned(),
        false => format!("\"{}\"", name.replace('\\', "\\\\").replace('"', "\\\"")),
    };
    jaas::write(class, &options.iter().map(|(key, value)| (name(key), value)).collect::<Vec<_>>())
}

/// Returns the entries of a section with the full names of their classes, or `None` if one is malformed.
fn entries(mut section: &str) -> Option<Vec<(&str, JaasEntry)>> {
    let mut entries = Vec::new();
    while let Some(class) = section.split_whitespace().next() {
        // The text up to a semicolon inside quotes does not parse.
        let mut ends = section.match_indices(';').map(|(at, _)| at + 1);
        let (end, entry) = ends.find_map(|end| Some((end, jaas::parse(&section[..end]).ok()?)))?;
        entries.push((class, entry));
        section = &section[end..];
    }
    Some(entries)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        // KafkaServer { a.ScramLoginModule required username="old"; };
        KafkaServer {
            a.PlainLoginModule required username="first" password="p;1" "user_a@b"="x";
            a.ScramLoginModule required username="second" password="2";
        };
        out.KafkaServer { a.ScramLoginModule required username="out" password="3"; };
        vault.KafkaServer { a.ScramLoginModule required username="v" password="${secret}"; };
    "#;

    #[test]
    fn login_is_chosen_by_node_listener_and_mechanism() {
        let own = Secret::new("KafkaServer { b.Ldap required; };");
        let files = JaasFiles { shared: Some(Secret::new(FILE)), by_node: [(2, own)].into() };
        for (id, listener, mechanism, login) in [
            (
                1,
                "IN",
                "PLAIN",
                Some(r#"a.PlainLoginModule required username="first" password="p;1" "user_a@b"="x";"#),
            ),
            (
                1,
                "IN",
                "SCRAM-SHA-256",
                Some(r#"a.ScramLoginModule required username="first" password="p;1";"#),
            ),
            (1, "OUT", "SCRAM-SHA-512", Some(r#"a.ScramLoginModule required username="out" password="3";"#)),
            (1, "OUT", "PLAIN", None),
            (1, "VAULT", "SCRAM-SHA-512", None),
            (2, "IN", "PLAIN", Some("b.Ldap required;")),
        ] {
            assert_eq!(
                files.login(Some(id), listener, mechanism).as_deref(),
                login,
                "{listener} {mechanism}"
            );
        }
    }
}
