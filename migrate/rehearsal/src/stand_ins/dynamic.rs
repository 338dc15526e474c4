//! Dynamic configs of brokers: read from ZooKeeper with their passwords decrypted, and written back encrypted.

use std::collections::BTreeSet;

use kr_client::options::Secret;
use kr_migrate::password::{PasswordError, decode, encode, is_password};
use serde_json::{Map, Value, json};

use super::node::Layer;

/// Stands for a password that cannot be decrypted here. It is unknown, like every value with a placeholder.
const UNKNOWN: &str = "${encrypted}";

/// Secrets with which a stand-in decrypts its passwords.
#[derive(Clone, Default)]
pub(super) struct EncoderSecrets {
    /// The current secret, then older ones.
    pub(super) secrets: Vec<Secret>,
    /// True if the secret of the cluster is not available, so that the stand-in has a generated one.
    pub(super) is_generated: bool,
}

/// The parts of a node in `/config/brokers` that are not in its layer.
pub(super) struct StoredConfig {
    secret: Option<Secret>,
    /// Passwords that are stored without encryption.
    unencrypted: BTreeSet<String>,
    /// Values that Kafka cannot read either. They stay unreadable, so that it reacts to them.
    unreadable: Map<String, Value>,
}

/// Reads the data of a ZooKeeper node. Returns its configs with decrypted passwords, and what else is needed to write them
/// back. Returns `None` if it contains no configs.
pub(super) fn read(path: &str, data: &[u8], secrets: &EncoderSecrets) -> Option<(Layer, StoredConfig)> {
    let document = serde_json::Deserializer::from_slice(data).into_iter::<Value>().next()?.ok()?;
    let mut layer = Layer { source: path.to_owned(), ..Layer::default() };
    let mut stored = StoredConfig {
        secret: secrets.secrets.first().cloned(),
        unencrypted: BTreeSet::new(),
        unreadable: Map::new(),
    };

    for (key, value) in document.get("config")?.as_object()?.clone() {
        // Kafka cannot read values other than strings. They stay unreadable, so that it reacts to them.
        let text = match value {
            Value::String(text) => text,
            Value::Array(_) | Value::Object(_) => {
                stored.unreadable.insert(key, json!([]));
                continue;
            }
            scalar => {
                stored.unreadable.insert(key, scalar);
                continue;
            }
        };

        if !is_password(&key) {
            layer.values.insert(key, text);
            continue;
        }

        let plain = match decrypt(&text, &secrets.secrets) {
            Ok(plain) => plain,
            Err(PasswordError::Form) => {
                stored.unencrypted.insert(key.clone());
                text
            }
            // The secrets of the stand-in are not generated ones, so the password stays unreadable for it.
            Err(PasswordError::Secret) if !secrets.is_generated => {
                stored.unreadable.insert(key, undecryptable_password().into());
                continue;
            }
            Err(_) => UNKNOWN.to_owned(),
        };
        layer.values.insert(key, plain);
    }
    Some((layer, stored))
}

/// Returns a value that no node can decrypt. The original value is not kept, because it can contain addresses and another
/// node may have its secret.
fn undecryptable_password() -> String {
    let discarded_secret = Secret::new(rand::random::<u128>().to_string());
    encode("unreadable", &discarded_secret)
}

fn decrypt(text: &str, secrets: &[Secret]) -> Result<String, PasswordError> {
    // Without a secret, an attempt still shows whether the text is encrypted.
    let none = [Secret::new("none")];
    let mut result = Err(PasswordError::Secret);
    for secret in if secrets.is_empty() { &none[..] } else { secrets } {
        result = result.or_else(|_| decode(text, secret));
    }
    result
}

impl StoredConfig {
    /// Returns the data of the node with the settings of a layer.
    pub(super) fn write(&self, layer: &Layer) -> String {
        let mut config = self.unreadable.clone();
        for (key, value) in &layer.values {
            let value = match &self.secret {
                Some(secret) if is_password(key) && !self.unencrypted.contains(key) => encode(value, secret),
                _ => value.clone(),
            };
            config.insert(key.clone(), value.into());
        }
        json!({"version": 1, "config": config}).to_string()
    }
}
