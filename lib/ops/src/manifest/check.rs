//! Checks the configs, quotas and schemas of cluster files, and of dry runs, without a cluster.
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
    /// Checks the configs of all topics, the keys of all quotas, and the schemas.
    pub fn new(loaded: &Loaded) -> Self {
        let mut check = Self::default();
        check.topics(loaded);
        check.quotas(loaded);
        check.mistakes.extend(super::schemas::mistakes(loaded));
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
        self.add(key, origin, config_mistake(key, value), is_foreign_config(key, value));
    }

    fn quotas(&mut self, loaded: &Loaded) {
        for (entity, values) in loaded.manifest.quotas.iter().flatten() {
            let Some(origin) = loaded.origins.get(&Object::Quota(entity.clone())) else { continue };
            for key in values.keys() {
                self.add(key, &origin.key(key), quota_mistake(key), quota_keys().all(|known| known != key));
            }
        }
    }

    fn add(&mut self, key: &str, origin: &Origin, mistake: Option<SettingMistake>, is_foreign: bool) {
        if let Some(SettingMistake { problem, hint }) = mistake {
            self.mistakes.push(hint.into_iter().fold(origin.error(problem), FileError::hint));
        } else if is_foreign {
            self.unchecked_keys.insert(key.to_owned());
        }
    }
}

/// Returns what every cluster would reject in files.
pub fn mistakes(loaded: &Loaded) -> Vec<FileError> {
    OfflineCheck::new(loaded).mistakes
}

/// Reason why every broker rejects a config or a quota.
pub(crate) struct SettingMistake {
    pub problem: String,
    pub hint: Option<String>,
}

impl SettingMistake {
    fn unknown_key(noun: &str, meant: &str) -> Self {
        Self { problem: format!("unknown {noun}"), hint: Some(format!("did you mean {meant}?")) }
    }
}

/// Returns the mistake in a topic config.
pub(crate) fn config_mistake(key: &str, value: &str) -> Option<SettingMistake> {
    let Some(known) = topic_key(key) else {
        return meant_topic_key(key).map(|meant| SettingMistake::unknown_key("config", meant));
    };
    let invalid = known.check(value).err().filter(|_| !is_foreign_config(key, value))?;
    Some(SettingMistake { problem: format!("`{value}` is not valid: {}", invalid.reason), hint: None })
}

/// Returns the mistake in the name of a quota.
pub(crate) fn quota_mistake(key: &str) -> Option<SettingMistake> {
    let meant = quota_keys().find(|known| *known != key && is_typo_of(key, known))?;
    Some(SettingMistake::unknown_key("quota", meant))
}

fn quota_keys() -> impl Iterator<Item = &'static str> {
    CLIENT_KEYS.into_iter().chain([IP_KEY])
}

/// Returns the topic config for a typo, or for a broker's name such as `log.retention.ms` or `retention.hours`.
pub fn meant_topic_key(key: &str) -> Option<&'static str> {
    let is_synonym = |synonym: &&str| *synonym == key || synonym.strip_prefix("log.") == Some(key);
    let meant =
        TOPIC_KEYS.iter().find(|known| is_typo_of(key, known.name) || known.synonyms.iter().any(is_synonym));
    meant.map(|known| known.name)
}
