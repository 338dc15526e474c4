//! Key stores and JAAS files of a container, as properties of its listeners.

use std::path::Path;

use kr_kafka::configs::list;
use kr_kafka::jaas;
use kr_kafka::properties::{Properties, login_key};

use crate::error::InterchangeError;

/// Settings of the images that name a file among the secrets, with the properties that get its path.
const STORES: [(&str, &str); 2] = [
    ("ssl.keystore.filename", "ssl.keystore.location"),
    ("ssl.truststore.filename", "ssl.truststore.location"),
];

/// Settings of the images that name a file among the secrets, with the properties that get its content.
const PASSWORDS: [(&str, &str); 3] = [
    ("ssl.key.credentials", "ssl.key.password"),
    ("ssl.keystore.credentials", "ssl.keystore.password"),
    ("ssl.truststore.credentials", "ssl.truststore.password"),
];

/// Mechanisms whose JAAS entries have options for a broker, with their login modules.
const MODULES: [(&str, &str); 2] = [("PLAIN", "PlainLoginModule"), ("OAUTHBEARER", "OAuthBearerLoginModule")];

/// Replaces the names of files in `secrets` by Kafka's properties.
pub(super) fn resolve_stores(settings: &mut Properties, secrets: &Path) -> Result<(), InterchangeError> {
    // Like the start scripts of the images, this also accepts a name that begins with a slash.
    let path = |name: &str| secrets.join(name.trim_start_matches('/'));
    for (key, property) in STORES {
        if let Some(path) = settings.get(key).map(path) {
            settings.set(property, &path.display().to_string(), None);
            settings.remove(key);
        }
    }
    for (key, property) in PASSWORDS {
        if let Some(path) = settings.get(key).map(path) {
            settings.set(property, read(&path)?.trim_end_matches(['\r', '\n']), None);
            settings.remove(key);
        }
    }
    Ok(())
}

pub(super) fn read(path: &Path) -> Result<String, InterchangeError> {
    kr_text::file::read_settings(path).map_err(InterchangeError::at("read", path))
}

/// Returns the path of the JAAS file in the options of a JVM, such as `$KAFKA_OPTS`.
pub fn jaas_file(jvm_options: &str) -> Option<&Path> {
    system_property(jvm_options, "java.security.auth.login.config").map(Path::new)
}

/// Returns the value of `-DNAME=VALUE` in the options of a JVM.
pub fn system_property<'a>(jvm_options: &'a str, name: &str) -> Option<&'a str> {
    let options = jvm_options.split_whitespace().map(|option| option.trim_matches(['"', '\'']));
    let value =
        options.rev().find_map(|option| option.strip_prefix("-D")?.strip_prefix(name)?.strip_prefix('='))?;
    Some(value.trim_start_matches(['=', '"', '\'']))
}

/// Gives each SASL listener without a JAAS property its entries from the JAAS file: from the section
/// `LISTENER.KafkaServer`, or else `KafkaServer`.
pub(super) fn apply_jaas_file(settings: &mut Properties, path: &Path) -> Result<(), InterchangeError> {
    let given = settings.clone();
    for listener in listeners_with(&given, "SASL") {
        let enabled = given.listener_setting(listener, "sasl.enabled.mechanisms").unwrap_or_default();
        for (mechanism, module) in MODULES {
            let key = login_key(listener, mechanism);
            if given.get(&key).is_some() || !list(enabled).any(|name| name.eq_ignore_ascii_case(mechanism)) {
                continue;
            }
            let text = read(path)?;
            let own = format!("{}.KafkaServer", listener.to_lowercase());
            let section = jaas::section(&text, &own).or_else(|| jaas::section(&text, "KafkaServer"));
            let section = section.unwrap_or_default();
            let entry = section.find(module).ok_or("its section KafkaServer has no such entry");
            let entry = entry.and_then(|at| jaas::parse(&section[at..])).map_err(|reason| {
                InterchangeError::refused(
                    format!(
                        "cannot read the {module} of listener {listener} in {}: {reason}",
                        path.display()
                    ),
                    "correct the JAAS file",
                )
            })?;
            settings.set(&key, &jaas::write(module, &entry.options), None);
        }
    }
    Ok(())
}

/// Returns the names of the listeners whose protocol has this part: `SASL` or `SSL`.
pub(super) fn listeners_with<'a>(settings: &'a Properties, part: &str) -> Vec<&'a str> {
    let has_part = |name: &&str| settings.protocol(name).unwrap_or(name).contains(part);
    settings.listeners("listeners").iter().map(|listener| listener.name).filter(has_part).collect()
}

/// Removes the logins with which brokers would use SCRAM among themselves, so that their passwords are not stored.
/// Returns their keys.
pub(super) fn remove_scram_logins(settings: &mut Properties) -> Vec<String> {
    let is_scram = |key: &str, value: &str| {
        key.ends_with("sasl.jaas.config")
            && jaas::parse(value).is_ok_and(|entry| entry.module == "ScramLoginModule")
    };
    let keys: Vec<String> = settings
        .entries()
        .filter(|(key, value)| is_scram(key, value))
        .map(|(key, _)| key.to_owned())
        .collect();
    keys.iter().for_each(|key| settings.remove(key));
    keys
}
