//! Edits a properties file and records the reason for each change.

use std::collections::BTreeSet;

use kr_kafka::properties::Properties;
use kr_maps::CollectMap;

/// Change of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The key.
    pub key: String,
    /// Old value; `None` if the key is new.
    pub before: Option<String>,
    /// New value; `None` if the key was removed.
    pub after: Option<String>,
    /// Reason for the change.
    pub why: &'static str,
}

/// Setting that the operator must add.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MissingSetting {
    /// End of the keys whose change in the generated file supplies it; `None` if a check of its own reports it.
    pub(super) key: Option<String>,
    pub(super) description: String,
}

/// Key prefixes, each with the related keys after which a new key is inserted, in order of preference.
const RELATED: [(&str, &[&str]); 7] = [
    ("super.users", &["authorizer.class.name"]),
    ("zookeeper.", &["zookeeper.connect"]),
    ("inter.broker.protocol.version", &["broker.id"]),
    ("advertised.listeners", &["listeners"]),
    ("listener.security.protocol.map", &["advertised.listeners", "listeners"]),
    ("controller.quorum.", &["process.roles", "broker.id"]),
    ("controller.listener.names", &["controller.quorum.voters", "controller.quorum.bootstrap.servers"]),
];

/// Settings that are being changed.
#[derive(Clone, Debug)]
pub(super) struct Draft {
    pub(super) properties: Properties,
    pub(super) changes: Vec<Change>,
    /// Keys that may be in `changes`. The others need no search.
    edited_keys: BTreeSet<String>,
    /// Settings that the operator must add.
    pub(super) missing: Vec<MissingSetting>,
}

impl Draft {
    pub(super) fn of(properties: &Properties) -> Self {
        Self {
            properties: properties.clone(),
            changes: Vec::new(),
            edited_keys: BTreeSet::new(),
            missing: Vec::new(),
        }
    }

    /// Creates a draft that reverts settings to their earlier values.
    pub(super) fn back(now: &Properties, then: Properties) -> Self {
        let keys: BTreeSet<&str> = now.entries().chain(then.entries()).map(|(key, _)| key).collect();
        let changes =
            keys.into_iter().filter(|key| now.written(key) != then.written(key)).map(|key| Change {
                key: key.to_owned(),
                before: now.written(key).map(str::to_owned),
                after: then.written(key).map(str::to_owned),
                why: "as before the migration",
            });
        let changes: Vec<Change> = changes.collect();
        let edited_keys = changes.iter().map(|change| change.key.clone()).collect();
        Self { properties: then, changes, edited_keys, missing: Vec::new() }
    }

    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key)
    }

    /// Sets a key unless it already has this value. A new key is inserted after a related key.
    pub(super) fn set(&mut self, key: &str, value: &str, why: &'static str) {
        let is_there = |beside: &&str| self.get(beside).is_some();
        let related = RELATED.iter().find(|(prefix, _)| key.starts_with(prefix));
        let beside = related.and_then(|(_, besides)| besides.iter().copied().find(is_there));
        self.set_beside(key, value, beside, why);
    }

    /// Like `set`, but inserts a new key after the given one.
    pub(super) fn set_beside(&mut self, key: &str, value: &str, beside: Option<&str>, why: &'static str) {
        if self.get(key) != Some(value) && self.properties.written(key) != Some(value) {
            self.record(key, Some(value), why);
            self.properties.set(key, value, beside);
        }
    }

    /// Adds an item to a list. Placeholders in the list stay, and so do their resolved values.
    pub(super) fn append(&mut self, key: &str, separator: char, item: &str, why: &'static str) {
        let extended = |list: Option<&str>| match list.unwrap_or_default().trim_end_matches(separator) {
            "" => item.to_owned(),
            list => format!("{list}{separator}{item}"),
        };
        let before = self.properties.clone();
        let written = extended(before.written(key));
        let resolved = extended(before.get(key));

        self.set(key, &written, why);
        let known =
            before.entries().filter_map(|(key, _)| before.written(key).zip(before.get(key))).collect_map();
        self.properties.resolve(|value| Some(known.get(value).copied().unwrap_or(&resolved).to_owned()));
    }

    /// Records a change before it is made. Several changes of a key become one.
    fn record(&mut self, key: &str, after: Option<&str>, why: &'static str) {
        let is_first_edit = self.edited_keys.insert(key.to_owned());
        let earlier =
            if is_first_edit { None } else { self.changes.iter().position(|change| change.key == key) };
        let before = match earlier {
            Some(at) => self.changes.remove(at).before,
            None => self.properties.written(key).map(str::to_owned),
        };
        if before.as_deref() != after {
            self.changes.push(Change { key: key.to_owned(), before, after: after.map(str::to_owned), why });
        }
    }

    /// Records a setting that cannot be derived from the input.
    pub(super) fn require(&mut self, key: Option<&str>, description: String) {
        let setting = MissingSetting { key: key.map(str::to_owned), description };
        if !self.missing.contains(&setting) {
            self.missing.push(setting);
        }
    }

    /// Records the new settings for which the image of a container has no variable.
    pub(super) fn require_unspellable_keys(&mut self) {
        let set_keys = self.changes.iter().filter(|change| change.after.is_some()).map(|change| &change.key);
        let keys: Vec<String> = set_keys.filter(|key| !self.properties.can_set(key)).cloned().collect();
        for key in keys {
            self.require(None, format!("{key}, for which the image has no variable"));
        }
    }

    /// Sets a key that has no value yet.
    pub(super) fn add(&mut self, key: &str, value: &str, why: &'static str) {
        if self.get(key).is_none() {
            self.set(key, value, why);
        }
    }

    /// Removes a key.
    pub(super) fn remove(&mut self, key: &str, why: &'static str) {
        self.record(key, None, why);
        self.properties.remove(key);
    }

    /// Removes the keys that begin with a prefix.
    pub(super) fn remove_all(&mut self, prefix: &str, why: &'static str) {
        self.remove_matching(|key| key.starts_with(prefix), why);
    }

    /// Removes the keys that meet a condition.
    pub(super) fn remove_matching(&mut self, is_unwanted: impl Fn(&str) -> bool, why: &'static str) {
        let keys = self.properties.entries().map(|(key, _)| key).filter(|key| is_unwanted(key));
        let keys: Vec<String> = keys.map(str::to_owned).collect();
        for key in &keys {
            self.record(key, None, why);
        }
        self.properties.remove_matching(is_unwanted);
    }

    /// Replaces a key with another at the same position.
    pub(super) fn replace(&mut self, old: &str, key: &str, value: &str, why: &'static str) {
        self.set_beside(key, value, Some(old), why);
        self.remove(old, why);
    }
}
