//! Users and certificates of Bitnami's image, as properties of the listeners. Properties that are set stay as they are.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use kr_devcluster::ScramCredential;
use kr_kafka::jaas;
use kr_kafka::properties::image_logins::{BITNAMI_MECHANISMS, BITNAMI_PASSWORD, BITNAMI_USER};
use kr_kafka::properties::{Properties, listener_prefix, login_key};
use kr_text::env_file::Variables;

use super::logins::{listeners_with, read};
use crate::error::InterchangeError;

const MECHANISMS: &str = "sasl.enabled.mechanisms";

/// Finds a file in the configuration directories of the image.
pub(super) fn config_file(image: &Path, name: &str) -> Option<PathBuf> {
    ["bitnami/kafka/config", "opt/bitnami/kafka/config"]
        .iter()
        .map(|dir| image.join(dir).join(name))
        .find(|path| path.is_file())
}

/// Takes a variable, or the content of the file that `NAME_FILE` names.
fn take(variables: &mut Variables, name: &str) -> Result<Option<String>, InterchangeError> {
    match variables.remove(&format!("{name}_FILE")) {
        Some(path) => Ok(Some(read(Path::new(&path))?.trim_end().to_owned())),
        None => Ok(variables.remove(name)),
    }
}

/// Takes the variables for SASL, and adds the default properties. Returns the SCRAM credentials of the users.
pub(super) fn take_users(
    settings: &Properties,
    variables: &mut Variables,
    has_jaas_file: bool,
    defaults: &mut Properties,
) -> Result<Vec<ScramCredential>, InterchangeError> {
    let listeners = listeners_with(settings, "SASL");
    if listeners.is_empty() {
        return Ok(Vec::new());
    }
    // A JAAS file has the users, so the well-known login must not be added to them.
    let has_own_users = has_jaas_file
        || settings
            .entries()
            .any(|(key, _)| key.ends_with("plain.sasl.jaas.config") || key == "sasl.jaas.config");
    let users = passwords(variables, if has_own_users { "" } else { BITNAMI_USER })?;
    defaults.set(MECHANISMS, BITNAMI_MECHANISMS, None);
    let options: Vec<_> = users.iter().map(|(name, password)| (format!("user_{name}"), password)).collect();
    for listener in &listeners {
        let has_plain =
            settings.listener_setting(listener, MECHANISMS).is_none_or(|names| names.contains("PLAIN"));
        if has_plain && !has_jaas_file && !options.is_empty() {
            defaults.set(&login_key(listener, "PLAIN"), &jaas::write("PlainLoginModule", &options), None);
        }
    }
    Ok(users.iter().flat_map(|(name, password)| ScramCredential::both(name, password)).collect())
}

fn passwords(
    variables: &mut Variables,
    default_user: &str,
) -> Result<BTreeMap<String, String>, InterchangeError> {
    let words = |text: &str| -> Vec<String> {
        text.split([',', ';', ' ']).filter(|word| !word.is_empty()).map(str::to_owned).collect()
    };
    let names = words(take(variables, "KAFKA_CLIENT_USERS")?.as_deref().unwrap_or(default_user));
    let passwords = words(take(variables, "KAFKA_CLIENT_PASSWORDS")?.as_deref().unwrap_or(BITNAMI_PASSWORD));
    if !names.is_empty() && names.len() != passwords.len() {
        return Err(InterchangeError::refused(
            "KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS have different lengths",
            "specify one password for each user, separated by commas",
        ));
    }
    let mut users = BTreeMap::new();
    for prefix in ["KAFKA_CONTROLLER", "KAFKA_INTER_BROKER"] {
        if let Some(name) = take(variables, &format!("{prefix}_USER"))? {
            users.insert(
                name,
                take(variables, &format!("{prefix}_PASSWORD"))?
                    .unwrap_or_else(|| BITNAMI_PASSWORD.to_owned()),
            );
        }
    }
    users.extend(names.into_iter().zip(passwords));
    Ok(users)
}

/// Takes the variables for TLS, and adds the default properties for the files in `certs`. Does nothing without a TLS
/// listener or a key store.
pub(super) fn take_certificates(
    settings: &Properties,
    variables: &mut Variables,
    image: &Path,
    defaults: &mut Properties,
) -> Result<(), InterchangeError> {
    let listeners = listeners_with(settings, "SSL");
    if listeners.is_empty() {
        return Ok(());
    }

    let find = |name: &str| config_file(image, &format!("certs/kafka.{name}"));
    let is_pem = variables.get("KAFKA_TLS_TYPE").is_some_and(|kind| kind.eq_ignore_ascii_case("PEM"));
    let extension = if is_pem { "pem" } else { "jks" };
    let Some(key_store) = find(&format!("keystore.{extension}")) else { return Ok(()) };
    variables.remove("KAFKA_TLS_TYPE");

    let mut set = |key: &str, value: &str| defaults.set(key, value, None);
    // With a separate key file, the key store has only the certificates.
    let pem_key = if is_pem { find("keystore.key") } else { None };
    match pem_key {
        Some(key) => {
            set("ssl.keystore.key", &read(&key)?);
            set("ssl.keystore.certificate.chain", &read(&key_store)?);
        }
        None => set("ssl.keystore.location", &key_store.display().to_string()),
    }

    let trust_store = variables.remove("KAFKA_TLS_TRUSTSTORE_FILE").map(PathBuf::from);
    if let Some(path) = trust_store.or_else(|| find(&format!("truststore.{extension}"))) {
        set("ssl.truststore.location", &path.display().to_string());
    }
    if let Some(password) = take(variables, "KAFKA_CERTIFICATE_PASSWORD")? {
        for store in ["key", "keystore", "truststore"] {
            set(&format!("ssl.{store}.password"), &password);
        }
    }

    set("ssl.client.auth", variables.remove("KAFKA_TLS_CLIENT_AUTH").as_deref().unwrap_or("required"));
    for listener in listeners {
        if let Some(choice) = variables.remove(&format!("KAFKA_TLS_{}_CLIENT_AUTH", listener.to_uppercase()))
        {
            set(&format!("{}ssl.client.auth", listener_prefix(listener)), &choice);
        }
    }
    Ok(())
}
