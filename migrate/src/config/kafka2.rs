//! Settings and classes of Kafka 2 that Kafka 3 no longer has, and their replacements.

use kr_kafka::properties::Properties;

use super::{ACL_AUTHORIZER, AUTHORIZER};

/// Predecessor of `AclAuthorizer`.
pub(crate) const SIMPLE_AUTHORIZER: &str = "kafka.security.auth.SimpleAclAuthorizer";
/// Predecessor of `DefaultKafkaPrincipalBuilder`.
const OLD_BUILDER: &str = "org.apache.kafka.common.security.auth.DefaultPrincipalBuilder";
/// Settings that listeners have replaced.
pub(crate) const ADDRESS_KEYS: [&str; 4] = ["host.name", "port", "advertised.host.name", "advertised.port"];
/// Settings that default quotas have replaced, each with the key of the quota.
pub(crate) const QUOTA_KEYS: [(&str, &str); 2] =
    [("quota.producer.default", "producer_byte_rate"), ("quota.consumer.default", "consumer_byte_rate")];

/// Returns the listener settings with which a broker keeps its addresses in Kafka 3.
pub(crate) fn listener_replacements(node: &Properties) -> Vec<(&'static str, String)> {
    let [host, port, advertised_host, advertised_port] = ADDRESS_KEYS.map(|key| node.get(key));
    let listener = |host: Option<&str>, port: Option<&str>| {
        format!("PLAINTEXT://{}:{}", host.unwrap_or_default(), port.unwrap_or("9092"))
    };
    let mut settings = Vec::new();
    if node.get("listeners").is_none() && listener(host, port) != listener(None, None) {
        settings.push(("listeners", listener(host, port)));
    }
    if node.get("advertised.listeners").is_none() && advertised_host.or(advertised_port).is_some() {
        settings.push(("advertised.listeners", listener(advertised_host.or(host), advertised_port.or(port))));
    }
    settings
}

/// Returns all settings with which a broker behaves in Kafka 3 as it does in Kafka 2.
pub(crate) fn replacements(node: &Properties) -> Vec<(&'static str, String)> {
    let classes = [
        (AUTHORIZER, SIMPLE_AUTHORIZER, ACL_AUTHORIZER),
        ("principal.builder.class", OLD_BUILDER, super::principal::DEFAULT_BUILDER),
    ];
    let used = classes.into_iter().filter(|(key, old, _)| node.get(key) == Some(old));
    listener_replacements(node).into_iter().chain(used.map(|(key, _, new)| (key, new.to_owned()))).collect()
}

/// Returns the settings of a broker of Kafka 2 with the replacements applied.
pub(crate) fn upgraded(node: &Properties) -> Properties {
    let mut upgraded = node.clone();
    replacements(node).iter().for_each(|(key, value)| upgraded.set(key, value, None));
    upgraded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_address_settings_apply_only_without_listeners() {
        for (text, expected) in [
            ("host.name=a\nport=1", "listeners=PLAINTEXT://a:1"),
            (
                "port=1\nadvertised.host.name=b",
                "listeners=PLAINTEXT://:1 advertised.listeners=PLAINTEXT://b:1",
            ),
            ("listeners=PLAINTEXT://:5\nadvertised.host.name=b", "advertised.listeners=PLAINTEXT://b:9092"),
            ("listeners=PLAINTEXT://:5\nport=1", ""),
            ("port=9092", ""),
        ] {
            let found = replacements(&Properties::parse("n", text.as_bytes()));
            let found: Vec<String> = found.iter().map(|(key, value)| format!("{key}={value}")).collect();
            assert_eq!(found.join(" "), expected);
        }
    }
}
