//! Checks the configs and quotas of cluster files without a cluster.
//!
//! Only what every broker rejects is a mistake. Other releases and vendors have more keys and other limits, so those are
//! left to the cluster.

use std::collections::BTreeSet;

use kr_kafka::configs::{TOPIC_KEYS, topic_key};
use kr_kafka::quota::{CLIENT_KEYS, IP_KEY};

use super::local_copy::{is_foreign_config, is_typo_of};
use super::{FileError, Loaded, Object, Origin};

/// Result of the check.
#[derive(Debug, Default)]
pub struct OfflineCheck {
    /// Keys and values that a cluster would reject.
    pub mistakes: Vec<FileError>,
    /// Keys that only a cluster can check.
    pub unchecked_keys: BTreeSet<String>,
}

impl OfflineCheck {
    /// Checks the configs of all topics, and the keys of all quotas.
    pub fn new(loaded: &Loaded) -> Self {
        let mut check = Self::default();
        check.topics(loaded);
        check.quotas(loaded);
        check
    }

    fn topics(&mut self, loaded: &Loaded) {
        // A default is checked once, at the place where it is written.
        let mut checked_defaults = BTreeSet::new();
        for name in &loaded.topic_order {
            let topic = loaded.manifest.topics.as_ref().and_then(|topics| topics.get(name));
            let Some(configs) = topic.and_then(|topic| topic.configs.as_ref()) else { continue };
            let Some(origin) = loaded.origins.get(&Object::Topic(name.clone())) else { continue };

            for (key, value) in configs {
                match loaded.default_configs.get(&(key.clone(), value.clone())) {
                    Some(default) if checked_defaults.insert((key, value)) => {
                        self.config(key, value, default)
                    }
                    Some(_) => {}
                    None => self.config(key, value, &origin.key("configs").key(key)),
                }
            }
        }
    }

    fn config(&mut self, key: &str, value: &str, origin: &Origin) {
        let mistake = match topic_key(key) {
            Some(known) => {
                let Err(invalid) = known.check(value) else { return };
                let error = origin.error(format!("`{value}` is not valid: {}", invalid.reason));
                (!is_foreign_config(key, value)).then_some(error)
            }
            None => meant_topic_key(key).map(|meant| unknown_key("config", meant, origin)),
        };
        self.add(key, mistake);
    }

    fn quotas(&mut self, loaded: &Loaded) {
        let known = [&CLIENT_KEYS[..], &[IP_KEY]].concat();
        for (entity, values) in loaded.manifest.quotas.iter().flatten() {
            let Some(origin) = loaded.origins.get(&Object::Quota(entity.clone())) else { continue };
            for key in values.keys().filter(|key| !known.contains(&key.as_str())) {
                let meant = known.iter().find(|known| is_typo_of(key, known));
                self.add(key, meant.map(|meant| unknown_key("quota", meant, &origin.key(key))));
            }
        }
    }

    /// Adds the mistake in a key that Apache Kafka rejects. Without one, another broker may accept the key.
    fn add(&mut self, key: &str, mistake: Option<FileError>) {
        match mistake {
            Some(mistake) => self.mistakes.push(mistake),
            None => drop(self.unchecked_keys.insert(key.to_owned())),
        }
    }
}

/// Returns the topic config for a typo, or for a broker's name such as `log.retention.ms` or `retention.hours`.
pub fn meant_topic_key(key: &str) -> Option<&'static str> {
    let is_synonym = |synonym: &&str| *synonym == key || synonym.strip_prefix("log.") == Some(key);
    let meant =
        TOPIC_KEYS.iter().find(|known| is_typo_of(key, known.name) || known.synonyms.iter().any(is_synonym));
    meant.map(|known| known.name)
}

fn unknown_key(noun: &str, meant: &str, origin: &Origin) -> FileError {
    origin.error(format!("unknown {noun}")).hint(format!("did you mean {meant}?"))
}
