//! Client properties for the controller listener, taken from the `server.properties` of a node.
//!
//! The controller listener often accepts other credentials than the listeners of the brokers, for example PLAIN instead of
//! SCRAM. The file may refer to stores and secrets that exist only on the node. In their place, the properties for the
//! brokers remain in effect.

use std::fs::File;
use std::path::Path;

use kr_client::options::jaas;
use kr_client::options::kerberos::{self, KerberosOptions};
use kr_kafka::properties::Properties;

use super::paths::PathBase;
use super::providers::Providers;
use super::{Config, Property, SourcedValue, ValueSource};
use crate::process::environment::Environment;

/// Properties that can only be used together.
struct PropertyGroup {
    /// Keys in the file of a node.
    keys: &'static [&'static str],
    /// Prefixes of the client properties that the group replaces.
    replaces: &'static [&'static str],
}

const TRUST_STORE: PropertyGroup = PropertyGroup {
    keys: &["ssl.truststore.location", "ssl.truststore.certificates", "ssl.truststore.password"],
    replaces: &["ssl.truststore.", "ssl.ca."],
};
const KEY_STORE: PropertyGroup = PropertyGroup {
    keys: &[
        "ssl.keystore.location",
        "ssl.keystore.key",
        "ssl.keystore.certificate.chain",
        "ssl.keystore.password",
        "ssl.key.password",
    ],
    replaces: &["ssl.keystore.", "ssl.key.", "ssl.certificate."],
};
const HOST_CHECK: PropertyGroup =
    PropertyGroup { keys: &["ssl.endpoint.identification.algorithm"], replaces: &[] };

const SERVICE: &str = "sasl.kerberos.service.name";

/// Controller listener of a node.
pub struct ControllerListener<'a> {
    node: &'a Properties,
    name: &'a str,
    environment: &'a Environment,
}

impl<'a> ControllerListener<'a> {
    /// Returns the listener, or `None` if the file names none, like every file of client properties.
    pub fn of(node: &'a Properties, environment: &'a Environment) -> Option<Self> {
        Some(Self { node, name: node.list("controller.listener.names").first().copied()?, environment })
    }

    /// Changes the security properties of a configuration to those of the listener. `file` is named as their source.
    pub fn apply(&self, config: &mut Config, file: &Path) {
        let protocol = self.node.protocol(self.name).unwrap_or("PLAINTEXT").to_uppercase();
        append(config, "security.protocol", protocol.clone(), file);

        if protocol.ends_with("SSL") {
            self.apply_tls(config, file);
        } else {
            remove_prefixed(config, &["ssl."]);
        }

        if protocol.starts_with("SASL_") {
            self.apply_sasl(config, file);
        } else {
            remove_prefixed(config, &["sasl."]);
        }
    }

    /// Replaces each group of TLS properties for which the listener has values that this machine can use.
    fn apply_tls(&self, config: &mut Config, file: &Path) {
        let needs_client_key =
            self.get("ssl.client.auth").is_some_and(|wanted| !wanted.eq_ignore_ascii_case("none"));
        for group in [TRUST_STORE, HOST_CHECK].into_iter().chain(needs_client_key.then_some(KEY_STORE)) {
            let Some(pairs) = self.available(&group) else { continue };
            remove_prefixed(config, group.replaces);
            for (key, value) in pairs {
                append(config, key, value, file);
            }
        }
    }

    /// Selects the mechanism of the listener, and its login if this machine can read that.
    fn apply_sasl(&self, config: &mut Config, file: &Path) {
        let mechanism = self.node.get("sasl.mechanism.controller.protocol").unwrap_or("GSSAPI");
        let brokers_use_kerberos = config.properties().any(|(key, value)| {
            key.starts_with("sasl.")
                && (value.value == kerberos::MECHANISM || key.starts_with("sasl.kerberos."))
        });
        match self.login(mechanism) {
            Some(login) => {
                remove_prefixed(config, &["sasl."]);
                append(config, "sasl.jaas.config", login, file);
            }
            // A Kerberos ticket is valid for every listener.
            None if mechanism == kerberos::MECHANISM && brokers_use_kerberos => {}
            None => config.warnings.push(format!(
                "{} has no credentials that this machine can read, so the controllers get the credentials for the \
                 brokers; specify client properties with --controller-config to use others",
                file.display()
            )),
        }

        append(config, "sasl.mechanism", mechanism.to_owned(), file);
        if mechanism == kerberos::MECHANISM
            && let Some(service) = self.get(SERVICE).and_then(|name| self.resolve(name))
        {
            append(config, SERVICE, service, file);
        }
    }

    /// Returns the value of a key for this listener.
    fn get(&self, key: &str) -> Option<&'a str> {
        self.node.listener_setting(self.name, key)
    }

    /// Replaces the variables of config providers; `None` if a value is not available on this machine.
    fn resolve(&self, value: &str) -> Option<String> {
        let base = PathBase { environment: self.environment, beside: None };
        Providers::of(self.node.entries()).expand(value, base).ok()
    }

    /// Returns the properties of a group if the node has some, and all of them can be used on this machine.
    fn available(&self, group: &PropertyGroup) -> Option<Vec<(&'static str, String)>> {
        let usable = |key: &'static str, value| {
            let value = self.resolve(value)?;
            (!key.ends_with(".location") || File::open(&value).is_ok()).then_some((key, value))
        };
        let pairs: Option<Vec<_>> =
            group.keys.iter().filter_map(|key| Some(usable(key, self.get(key)?))).collect();
        pairs.filter(|pairs| !pairs.is_empty())
    }

    /// Returns the JAAS entry of the node itself, if it has a password or a keytab that is on this machine.
    fn login(&self, mechanism: &str) -> Option<String> {
        let login = self.resolve(self.get(&format!("{}.sasl.jaas.config", mechanism.to_lowercase()))?)?;
        let has_password = mechanism == "PLAIN" || mechanism.starts_with("SCRAM-");
        (has_password || mechanism == kerberos::MECHANISM && has_keytab(&login) == Some(true))
            .then_some(login)
    }
}

/// Adds a property from `file`, which overrides earlier ones with the same key.
fn append(config: &mut Config, key: &str, value: String, file: &Path) {
    let value = SourcedValue { value, source: ValueSource::File(file.to_owned()) };
    config.properties.push(Property { key: key.to_owned(), value });
}

/// Removes the properties that start with one of the prefixes.
fn remove_prefixed(config: &mut Config, prefixes: &[&str]) {
    config.properties.retain(|property| !prefixes.iter().any(|prefix| property.key.starts_with(prefix)));
}

/// Returns true if the keytab of a login names its principal. Nodes often have different keytabs at the same path.
fn has_keytab(login: &str) -> Option<bool> {
    let mut options = KerberosOptions::default();
    options.set_login(&jaas::parse(login).ok()?).ok()?;
    let keytab = kr_text::file::read_bytes(&options.keytab?).ok()?;
    // A keytab stores each part of a principal after its length.
    let has_part = |part: &str| {
        let stored = [&(part.len() as u16).to_be_bytes(), part.as_bytes()].concat();
        keytab.windows(stored.len()).any(|bytes| bytes == stored)
    };
    Some(options.principal?.split(['/', '@']).all(has_part))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::GlobalArgs;

    const NODE: &str = "controller.listener.names=CTRL\nlistener.security.protocol.map=CTRL:SASL_SSL\n\
        config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n\
        sasl.mechanism.controller.protocol=PLAIN\nssl.truststore.location=/no/such/store\n\
        listener.name.ctrl.plain.sasl.jaas.config=PlainLoginModule required username=\"node\" password=\"${env:NODE}\";\n";

    /// Returns the properties for the controllers of a user who reaches the brokers with SCRAM.
    fn properties(node: &str, variables: &[(&str, &str)]) -> Vec<String> {
        let own = ["sasl.mechanism=SCRAM-SHA-512", "sasl.username=admin", "ssl.ca.location=/ca.pem"];
        let global = GlobalArgs { properties: own.map(str::to_owned).to_vec(), ..GlobalArgs::default() };
        let environment =
            Environment::of(variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        let mut config = Config::load(&global, &environment).unwrap();
        let node = Properties::parse("node", node.as_bytes());
        ControllerListener::of(&node, &environment).unwrap().apply(&mut config, Path::new("node"));
        config.properties().map(|(key, value)| format!("{key}={}", value.value)).collect()
    }

    #[test]
    fn available_login_and_trust_store_of_the_node_replace_those_of_the_user() {
        let store = tempfile::NamedTempFile::new().unwrap();
        let location = format!("ssl.truststore.location={}", store.path().display());
        let found = properties(&format!("{NODE}listener.name.ctrl.{location}\n"), &[("NODE", "secret")]);
        let login = "sasl.jaas.config=PlainLoginModule required username=\"node\" password=\"secret\";";
        assert_eq!(found, ["security.protocol=SASL_SSL", &location, login, "sasl.mechanism=PLAIN"]);
    }

    #[test]
    fn properties_of_the_user_remain_for_what_exists_only_on_the_node() {
        let found = properties(NODE, &[]);
        let kept = ["sasl.username=admin", "ssl.ca.location=/ca.pem"];
        assert_eq!(found[1..], [kept[0], kept[1], "security.protocol=SASL_SSL", "sasl.mechanism=PLAIN"]);
    }

    #[test]
    fn keytab_of_the_node_is_used_only_if_it_has_the_principal() {
        let keytab = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&keytab, b"\x05\x02\0\x01R\0\x05kafka\0\x03c11").unwrap();
        let has_login = |host: &str| {
            let node = format!(
                "{NODE}sasl.mechanism.controller.protocol=GSSAPI\nlistener.name.ctrl.gssapi.sasl.jaas.config=\
                 Krb5LoginModule required useKeyTab=true keyTab=\"{}\" principal=\"kafka/{host}@R\";",
                keytab.path().display()
            );
            properties(&node, &[]).iter().any(|line| line.starts_with("sasl.jaas.config"))
        };
        assert_eq!((has_login("c11"), has_login("c1")), (true, false));
    }

    #[test]
    fn plaintext_listener_gets_no_credentials() {
        assert_eq!(properties("controller.listener.names=CTRL\n", &[]), ["security.protocol=PLAINTEXT"]);
    }
}
