//! Settings of the controller listener. They match the inter-broker listener where possible.
//!
//! SCRAM is the exception: its credentials are in the metadata log, which a controller cannot read before it connects
//! (KIP-900). PLAIN is used instead, with the same users and passwords.

use crate::source::properties::Properties;

/// Candidate names for the listener. The first that no broker uses is chosen.
const NAMES: [&str; 2] = ["CONTROLLER", "KRAFT_CONTROLLER"];
const MAP: &str = "listener.security.protocol.map";

/// Controller listener, which every node must configure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Channel {
    /// Its name.
    pub(super) name: String,
    /// Its security protocol.
    pub(super) protocol: String,
    /// Additional settings, as key, value and reason.
    pub(super) settings: Vec<(String, String, &'static str)>,
    /// Missing settings that the files do not contain.
    pub(super) missing: Option<String>,
}

impl Channel {
    /// Derives the listener from the inter-broker listener, or from the files of planned controllers.
    pub(super) fn of(brokers: &[&Properties], controllers: &[&Properties]) -> Self {
        let broker = brokers[0];
        let all = brokers.iter().chain(controllers);
        let named = all.clone().find_map(|node| node.list("controller.listener.names").first().copied());
        let is_free = |name: &&str| {
            brokers.iter().all(|node| node.listeners("listeners").iter().all(|own| own.name != *name))
        };
        let name = named.or_else(|| NAMES.into_iter().find(is_free)).unwrap_or(NAMES[0]).to_owned();
        let between = broker.inter_broker_listener();
        let mapped = all.clone().find_map(|node| node.protocol(&name));
        let protocol = mapped.or_else(|| broker.protocol(between)).unwrap_or("PLAINTEXT").to_owned();
        let mut channel = Self { name, protocol, settings: Vec::new(), missing: None };
        // Keep the security settings if the user has already configured them.
        let is_set_up = all.into_iter().any(|node| node.get("sasl.mechanism.controller.protocol").is_some());
        if !is_set_up {
            channel.secure(broker, between);
        }
        channel
    }

    /// The value of `listener.security.protocol.map` with this listener in it.
    pub(super) fn map(&self, node: &Properties) -> String {
        let written = node.get(MAP).filter(|map| !map.is_empty());
        if written.is_some() && node.protocol(&self.name).is_some() {
            return written.unwrap_or_default().to_owned();
        }
        let plain = crate::source::properties::PROTOCOLS.map(|name| format!("{name}:{name}")).join(",");
        format!("{},{}:{}", written.unwrap_or(&plain), self.name, self.protocol)
    }

    fn secure(&mut self, broker: &Properties, between: &str) {
        const WHY: &str = "nodes authenticate to controllers in the same way as to brokers";
        let from = format!("listener.name.{}.", between.to_lowercase());
        let to = format!("listener.name.{}.", self.name.to_lowercase());
        let own = |rest: &str| broker.get(&format!("{from}{rest}")).map(str::to_owned);
        let mut parts: Vec<&str> = broker.entries().filter_map(|(key, _)| key.strip_prefix(&from)).collect();
        parts.sort_unstable();
        parts.dedup();
        if self.protocol.ends_with("SSL") {
            for part in parts.iter().filter(|part| part.starts_with("ssl.")) {
                self.settings.push((format!("{to}{part}"), own(part).unwrap_or_default(), WHY));
            }
        }
        if !self.protocol.starts_with("SASL_") {
            return;
        }
        let mechanism = broker.get("sasl.mechanism.inter.broker.protocol").unwrap_or("GSSAPI");
        let is_scram = mechanism.starts_with("SCRAM-");
        let used = if is_scram { "PLAIN" } else { mechanism };
        let why =
            if is_scram { "SCRAM does not work here: its credentials are in the metadata log" } else { WHY };
        self.settings.push(("sasl.mechanism.controller.protocol".to_owned(), used.to_owned(), why));
        self.settings.push((format!("{to}sasl.enabled.mechanisms"), used.to_owned(), why));
        let prefix = format!("{}.", mechanism.to_lowercase());
        if !is_scram {
            for part in parts.iter().filter(|part| part.starts_with(&prefix)) {
                self.settings.push((format!("{to}{part}"), own(part).unwrap_or_default(), WHY));
            }
            return;
        }
        let login = format!("{to}plain.sasl.jaas.config");
        match own(&format!("{prefix}sasl.jaas.config")).as_deref().and_then(plain_login) {
            Some(value) => self.settings.push((login, value, why)),
            None => {
                self.missing = Some(format!("{login}: the brokers' files do not contain their credentials"))
            }
        }
    }
}

/// Converts a SCRAM login to a PLAIN login that uses and accepts the same user and password.
fn plain_login(scram: &str) -> Option<String> {
    let (user, password) = (option(scram, "username")?, option(scram, "password")?);
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule";
    Some(format!("{module} required username=\"{user}\" password=\"{password}\" user_{user}=\"{password}\";"))
}

/// Returns the quoted value of a JAAS option without unescaping it.
pub(crate) fn option<'a>(login: &'a str, name: &str) -> Option<&'a str> {
    let begin = format!("{name}=\"");
    let (at, _) = login.match_indices(&begin).find(|(at, _)| login[..*at].ends_with(char::is_whitespace))?;
    let value = &login[at + begin.len()..];
    let mut is_escaped = false;
    let end = value.find(|c| {
        let ends = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    })?;
    Some(&value[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn channel(text: &str) -> Channel {
        Channel::of(&[&Properties::parse("n", text.as_bytes())], &[])
    }

    #[test]
    fn unsecured_listener_needs_only_a_name_and_a_protocol() {
        let channel = channel("listeners=PLAINTEXT://a:1,CONTROLLER://a:2");
        assert_eq!((channel.name.as_str(), channel.protocol.as_str()), ("KRAFT_CONTROLLER", "PLAINTEXT"));
        assert!(channel.settings.is_empty() && channel.missing.is_none());
    }

    #[test]
    fn inter_broker_listener_settings_are_copied() {
        let text = concat!(
            "inter.broker.listener.name=IN\nlistener.security.protocol.map=IN:SASL_SSL,OUT:SSL\n",
            "sasl.mechanism.inter.broker.protocol=PLAIN\nlistener.name.in.plain.sasl.jaas.config=x\n",
            "listener.name.in.ssl.keystore.location=k\nlistener.name.in.max.connections=5\n",
        );
        let channel = channel(text);
        let settings: Vec<_> =
            channel.settings.iter().map(|(key, value, _)| format!("{key}={value}")).collect();
        assert_eq!(
            settings,
            [
                "listener.name.controller.ssl.keystore.location=k",
                "sasl.mechanism.controller.protocol=PLAIN",
                "listener.name.controller.sasl.enabled.mechanisms=PLAIN",
                "listener.name.controller.plain.sasl.jaas.config=x",
            ]
        );
    }

    #[test]
    fn scram_becomes_plain_with_the_same_user() {
        let text = concat!(
            "security.inter.broker.protocol=SASL_PLAINTEXT\n",
            "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n",
        );
        assert!(channel(text).missing.is_some());
        let login = concat!(
            "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=",
            "x.ScramLoginModule required username=\"adm\" password=\"a;b\";\n",
        );
        let channel = channel(&format!("{text}{login}"));
        let (_, value, _) = channel.settings.last().expect("a login");
        assert!(value.ends_with("username=\"adm\" password=\"a;b\" user_adm=\"a;b\";"), "{value}");
    }
}
