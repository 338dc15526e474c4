//! Keystores and truststores of a controller in a container.
//!
//! The images of Confluent and Apache turn `KAFKA_SSL_*_FILENAME` and `KAFKA_SSL_*_CREDENTIALS` into settings only for a node
//! that advertises a TLS listener. They reject advertised listeners on a controller, so it needs the settings themselves.

use kr_kafka::properties::Properties;

use super::draft::Draft;

/// Directory in which the images look for these files.
const SECRETS: &str = "/etc/kafka/secrets";

/// Keys of the variables with the name of a store, each with the setting that it stands for.
const STORES: [(&str, &str); 2] = [
    ("ssl.keystore.filename", "ssl.keystore.location"),
    ("ssl.truststore.filename", "ssl.truststore.location"),
];

/// The same for the variables that name a file with a password.
const PASSWORDS: [(&str, &str); 3] = [
    ("ssl.keystore.credentials", "ssl.keystore.password"),
    ("ssl.key.credentials", "ssl.key.password"),
    ("ssl.truststore.credentials", "ssl.truststore.password"),
];

/// Returns true if a key of this node stands for one of these variables, which its image reads instead of Kafka.
pub(crate) fn is_read_by_image(node: &Properties, key: &str) -> bool {
    node.variables().is_some() && STORES.iter().chain(&PASSWORDS).any(|(variable, _)| *variable == key)
}

/// Sets the locations of the stores if the listener of a controller uses TLS, and asks for their passwords. Kafka's config
/// providers cannot read those files, because they would keep the line break at their end.
pub(super) fn expand(draft: &mut Draft, listener: &str) {
    let node = draft.properties.clone();
    let uses_tls = node.protocol(listener).is_some_and(|protocol| protocol.to_uppercase().ends_with("SSL"));
    if !uses_tls || node.variables().is_none() {
        return;
    }
    let unexpanded = |(variable, setting): (&str, &'static str)| {
        let file = node.get(variable)?;
        node.listener_setting(listener, setting).is_none().then(|| (setting, format!("{SECRETS}/{file}")))
    };

    for (setting, path) in STORES.into_iter().filter_map(unexpanded) {
        draft.set(setting, &path, "the image derives it only for a node that advertises a TLS listener");
    }
    for (setting, path) in PASSWORDS.into_iter().filter_map(unexpanded) {
        let variable = setting.replace('.', "_").to_uppercase();
        draft.require(Some(setting), format!("KAFKA_{variable} with the content of {path}"));
    }
}
