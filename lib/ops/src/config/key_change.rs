//! Effect of an edit on a config: the value before and after, calculated like in the controller.
//! All commands that change configs use this module. Pure.
//!
//! The controller appends to and subtracts from the value that is set on the resource itself. If there is none, it
//! starts with the built-in default, never with the value of a broker (`ConfigurationControlManager.getParts`).

use std::collections::BTreeMap;

use kr_client::admin::{ConfigEdit, ConfigEntry, ConfigOp, ConfigSource, ConfigSynonym, ConfigTarget};
use kr_client::undo::ConfigsBefore;
use kr_kafka::configs::{Kind, TOPIC_KEYS, broker_key, is_same_value, normal_form, topic_key};
use kr_kafka::secrets::{has_secret_url, is_harmless_config, is_password_config};
use kr_wire::ids::NodeId;

use crate::manifest::config_value::show_value;

/// Function that returns the name of a resource for messages and failures.
pub type TargetName = fn(&ConfigTarget) -> String;

/// Change of one config of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyChange {
    /// Resource.
    pub target: ConfigTarget,
    /// Name of the config.
    pub key: String,
    /// Current effective value, if known.
    pub before: Option<String>,
    /// Effective value after the change, if known.
    pub after: Option<String>,
    /// Current value set on the resource itself. Absent if there is none or it is a secret.
    pub own_before: Option<String>,
    /// New value set on the resource itself.
    pub own_after: Option<String>,
    /// Edit.
    pub edit: ConfigEdit,
    /// True if the resource has such a config.
    pub is_known: bool,
    /// True if brokers keep the value secret.
    pub is_sensitive: bool,
    /// True if a value is currently set on the resource itself.
    is_set: bool,
}

impl KeyChange {
    /// Returns the effective value before the change, for people.
    pub fn shown_before(&self) -> String {
        self.shown(self.before.as_ref(), self.own_before.is_none())
    }

    /// Returns the effective value after the change, for people.
    pub fn shown_after(&self) -> String {
        self.shown(self.after.as_ref(), self.own_after.is_none())
    }

    fn shown(&self, value: Option<&String>, is_default: bool) -> String {
        if self.is_sensitive { "(secret)".to_owned() } else { format_value(&self.key, value, is_default) }
    }

    /// Calculates the effect of an edit on a resource with these configs.
    pub fn of(target: &ConfigTarget, edit: &ConfigEdit, configs: &[ConfigEntry]) -> Self {
        let entry = configs.iter().find(|entry| entry.name == edit.name);
        let own = target.own_source();
        let own_before = entry.and_then(|entry| own_value(entry, own));
        let base = match &own_before {
            Some(value) => value.clone(),
            None => entry.and_then(built_in_default),
        };
        let own_after = edit.op.applied_to(base.as_deref()).map(|value| normal_form(&edit.name, &value));
        let is_sensitive =
            is_secret_key(target, &edit.name, entry) || own_after.as_deref().is_some_and(has_secret_url);

        let in_other_unit = || in_other_unit(&edit.name, configs);
        let otherwise = || entry.and_then(|entry| fallback(entry, own)).map(|(value, _)| value);
        Self {
            target: target.clone(),
            key: edit.name.clone(),
            before: entry
                .and_then(|entry| entry.value.as_ref())
                .map(|value| normal_form(&edit.name, value))
                .or_else(in_other_unit),
            after: own_after.clone().or_else(otherwise).or_else(in_other_unit),
            is_set: own_before.is_some(),
            own_before: own_before.flatten().map(|value| normal_form(&edit.name, &value)),
            own_after,
            edit: edit.clone(),
            is_known: entry.is_some(),
            is_sensitive,
        }
    }

    /// Returns the list that an append or subtract asks for, if the controller would store another one because it ignores
    /// the inherited value.
    pub(super) fn missed_list(&self) -> Option<String> {
        if self.is_set || !matches!(self.edit.op, ConfigOp::Append(_) | ConfigOp::Subtract(_)) {
            return None;
        }
        let wanted = self.edit.op.applied_to(Some(self.before.as_deref()?))?;
        (!is_same(Some(&wanted), self.own_after.as_deref())).then_some(wanted)
    }

    /// Returns true if an undo cannot revert the edit: it concerns a password, or replaces a hidden value.
    pub fn is_irreversible(&self) -> bool {
        let replaces_hidden_value = self.is_set && self.own_before.is_none();
        self.is_sensitive && (replaces_hidden_value || is_password_config(&self.key))
    }

    /// Returns true if the edit has no effect: neither the value nor its source changes, and no file is loaded.
    pub fn is_idle(&self) -> bool {
        let is_list = matches!(self.edit.op, ConfigOp::Append(_) | ConfigOp::Subtract(_));
        match (self.is_set, &self.own_after) {
            (false, None) => true,
            // The current value is secret, so it is unknown whether it changes.
            _ if self.is_sensitive || self.reloads_file() => false,
            _ => self.keeps_own_value() || is_list && self.before == self.own_after,
        }
    }

    /// Returns true if the value on the resource stays the same. A broker reports the ratio `1` as `1.0`.
    fn keeps_own_value(&self) -> bool {
        let (Some(before), Some(after)) = (&self.own_before, &self.own_after) else {
            return self.own_before == self.own_after;
        };
        let kind = || topic_key(&self.key).or_else(|| broker_key(&self.key)).map(|key| key.kind);
        before == after || is_same_value(before, after) && matches!(kind(), Some(Kind::Double))
    }

    /// Returns true if the edit sets a keystore or truststore to its current path, which makes the broker load the file
    /// again (KIP-226).
    pub fn reloads_file(&self) -> bool {
        matches!(self.target, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault)
            && ["ssl.keystore.location", "ssl.truststore.location"].iter().any(|key| self.key.ends_with(key))
            && matches!(&self.edit.op, ConfigOp::Set(path) if self.before.as_ref() == Some(path))
    }

    /// Returns the config of topics that this one sets, itself or as their default.
    pub fn topic_key(&self) -> Option<&str> {
        match self.target {
            ConfigTarget::Topic(_) => Some(&self.key),
            ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault => TOPIC_KEYS
                .iter()
                .find(|key| key.synonyms.first() == Some(&self.key.as_str()))
                .map(|key| key.name),
            _ => None,
        }
    }

    /// Stores the value that the cluster reports after the change. Returns true if it is the expected one.
    pub fn observe(&mut self, configs: &[ConfigEntry]) -> bool {
        let entry = configs.iter().find(|entry| entry.name == self.key);
        let own = entry.and_then(|entry| own_value(entry, self.target.own_source()));
        // After a reset, a logger has the level of its parent, but reports it as its own.
        if matches!(self.target, ConfigTarget::BrokerLogger(_)) && self.own_after.is_none() {
            return true;
        }
        if self.is_sensitive || entry.is_some_and(|entry| entry.is_sensitive) {
            return own.is_some() == self.own_after.is_some();
        }

        let foreseen = std::mem::replace(&mut self.own_after, own.flatten());
        let has_own_value = is_same(self.own_after.as_deref(), foreseen.as_deref());
        let reported = entry.and_then(|entry| entry.value.as_deref());
        if has_own_value && self.may_be_outdated(reported) {
            // Without a known default, the old value may be the right one, so waiting could be in vain.
            return self.after.is_none();
        }

        self.after = reported.map(str::to_owned).or_else(|| self.own_after.clone());
        has_own_value
    }

    /// Returns true if a broker reports the value from before the change, although another one is expected.
    ///
    /// A broker reads its own values before their sources, so one response can have the old value with the new source. For
    /// other resources, both come from one copy (`ConfigHelper.describeConfigs`).
    fn may_be_outdated(&self, reported: Option<&str>) -> bool {
        matches!(self.target, ConfigTarget::Broker(_))
            && reported.is_some()
            && is_same(reported, self.before.as_deref())
            && !is_same(reported, self.after.as_deref())
    }
}

/// Returns true if both values are absent, or are spellings of one value.
fn is_same(one: Option<&str>, other: Option<&str>) -> bool {
    one == other || one.zip(other).is_some_and(|(one, other)| is_same_value(one, other))
}

/// Returns true if the values of a config are secret. A broker that reports the config also knows the keys of its vendor.
fn is_secret_key(target: &ConfigTarget, key: &str, reported: Option<&ConfigEntry>) -> bool {
    match (reported, target) {
        (Some(entry), _) => entry.is_sensitive,
        (None, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault) => !is_harmless_config(key),
        (None, _) => is_password_config(key),
    }
}

/// Formats the value of a config with its unit, and marks defaults.
pub fn format_value(key: &str, value: Option<&String>, is_default: bool) -> String {
    match (value.map(|value| show_value(key, value)), is_default) {
        (Some(value), true) => format!("{value} (default)"),
        (Some(value), false) if value.is_empty() => "(empty)".to_owned(),
        (Some(value), false) => value.into_owned(),
        // Some defaults depend on several broker configs and are not reported.
        (None, true) => "the default".to_owned(),
        (None, false) => "unknown".to_owned(),
    }
}

/// Returns the resource of recorded configs.
pub fn target(resource: &ConfigsBefore) -> ConfigTarget {
    let id = || resource.name.parse().map_or(NodeId(-1), NodeId);
    let name = resource.name.clone();
    match resource.resource_type {
        2 => ConfigTarget::Topic(name),
        8 => ConfigTarget::BrokerLogger(id()),
        16 => ConfigTarget::ClientMetrics(name),
        32 => ConfigTarget::Group(name),
        _ if name.is_empty() => ConfigTarget::BrokerDefault,
        _ => ConfigTarget::Broker(id()),
    }
}

/// Returns the edits that set recorded values, and remove the configs that had none.
pub fn restoring(values: &BTreeMap<String, Option<String>>) -> Vec<ConfigEdit> {
    let edit = |(key, value): (&String, &Option<String>)| match value {
        Some(value) => ConfigEdit::set(key, value),
        None => ConfigEdit::unset(key),
    };
    values.iter().map(edit).collect()
}

/// Returns the value set on the resource itself: `None` if there is none, `Some(None)` for a secret.
fn own_value(entry: &ConfigEntry, own: ConfigSource) -> Option<Option<String>> {
    let synonym = entry.synonyms.iter().find(|synonym| synonym.source == own);
    synonym
        .map(|synonym| synonym.value.clone())
        .or_else(|| (entry.source == own).then(|| entry.value.clone()))
}

/// Topic configs whose broker configs exist in several units, in the order of precedence.
const UNITS: [(&str, &[&str]); 3] = [
    ("retention.ms", &["log.retention.ms", "log.retention.minutes", "log.retention.hours"]),
    ("segment.ms", &["log.roll.ms", "log.roll.hours"]),
    ("segment.jitter.ms", &["log.roll.jitter.ms", "log.roll.jitter.hours"]),
];

/// Returns the value that a broker uses while a config in milliseconds is not set, such as that of `log.retention.hours`.
fn in_other_unit(key: &str, configs: &[ConfigEntry]) -> Option<String> {
    let (_, keys) = UNITS.iter().find(|(_, keys)| keys[0] == key)?;
    keys[1..].iter().find_map(|other| {
        let ConfigEntry { name, value, source, .. } =
            configs.iter().find(|entry| entry.name == *other)?.clone();
        in_units_of(key, &ConfigSynonym { name, value, source })
    })
}

/// Returns true if the value that would apply without the topic's own one is unknown. Brokers do not report fallback
/// values in another unit (`ConfigHelper.configSynonyms`).
pub fn lacks_fallback(entry: &ConfigEntry) -> bool {
    entry.source == ConfigSource::Topic
        && entry.synonyms.iter().all(|synonym| synonym.source == ConfigSource::Topic)
        && UNITS.iter().any(|(key, _)| *key == entry.name)
}

/// Returns true for a config of a broker that such a config can fall back to.
pub fn is_fallback(entry: &ConfigEntry) -> bool {
    UNITS.iter().any(|(_, keys)| keys.contains(&entry.name.as_str()))
}

/// Adds the effective value of a broker to a config that [`lacks_fallback`].
pub fn add_fallback(entry: &mut ConfigEntry, of_broker: &[ConfigEntry]) {
    let keys = UNITS.iter().find(|(key, _)| *key == entry.name).map_or(&[][..], |(_, keys)| *keys);
    let value = |key: &&str| of_broker.iter().find(|known| known.name == **key && known.value.is_some());
    let found = keys.iter().find_map(value);
    entry.synonyms.extend(found.map(|found| ConfigSynonym {
        name: found.name.clone(),
        value: found.value.clone(),
        source: found.source,
    }));
}

/// Returns the value that would apply if nothing were set on the resource itself, with its source.
pub fn fallback(entry: &ConfigEntry, own: ConfigSource) -> Option<(String, ConfigSource)> {
    if entry.source != own {
        return Some((entry.value.clone()?, entry.source));
    }
    let next = entry.synonyms.iter().find(|synonym| synonym.source != own)?;
    Some((in_units_of(&entry.name, next)?, next.source))
}

/// Returns Kafka's built-in default.
fn built_in_default(entry: &ConfigEntry) -> Option<String> {
    let default = entry.synonyms.iter().rfind(|synonym| synonym.source == ConfigSource::Default);
    match default {
        Some(default) => in_units_of(&entry.name, default),
        None if entry.source == ConfigSource::Default => entry.value.clone(),
        None => None,
    }
}

/// Converts a fallback value to the unit of a config, such as `log.retention.hours` for `retention.ms`.
pub(crate) fn in_units_of(key: &str, synonym: &ConfigSynonym) -> Option<String> {
    let value = synonym.value.as_ref()?;
    let factor = match synonym.name.rsplit('.').next() {
        Some("hours") if key.ends_with(".ms") => 3_600_000,
        Some("minutes") if key.ends_with(".ms") => 60_000,
        _ => return Some(value.clone()),
    };
    let number: i64 = value.parse().ok()?;
    Some(if number < 0 { number } else { number.saturating_mul(factor) }.to_string())
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::NodeId;

    use super::*;

    /// Creates a config with its possible values in the order of precedence.
    fn entry(name: &str, synonyms: &[(&str, &str, ConfigSource)]) -> ConfigEntry {
        let synonym = |(name, value, source): &(&str, &str, ConfigSource)| ConfigSynonym {
            name: (*name).to_owned(),
            value: Some((*value).to_owned()),
            source: *source,
        };
        ConfigEntry {
            name: name.to_owned(),
            value: Some(synonyms[0].1.to_owned()),
            source: synonyms[0].2,
            is_sensitive: false,
            is_read_only: false,
            synonyms: synonyms.iter().map(synonym).collect(),
            value_type: None,
            documentation: None,
        }
    }

    fn topic() -> ConfigTarget {
        ConfigTarget::Topic("t".to_owned())
    }

    fn change(edit: ConfigEdit, entry: ConfigEntry) -> KeyChange {
        KeyChange::of(&topic(), &edit, &[entry])
    }

    fn edit(name: &str, op: ConfigOp) -> ConfigEdit {
        ConfigEdit { name: name.to_owned(), op }
    }

    fn policy(synonyms: &[(&str, ConfigSource)]) -> ConfigEntry {
        let named: Vec<_> =
            synonyms.iter().map(|(value, source)| ("log.cleanup.policy", *value, *source)).collect();
        entry("cleanup.policy", &named)
    }

    #[test]
    fn append_starts_with_the_built_in_default() {
        let of_broker = policy(&[("compact", ConfigSource::Static), ("delete", ConfigSource::Default)]);
        let append = change(edit("cleanup.policy", ConfigOp::Append("delete".to_owned())), of_broker.clone());
        assert_eq!((append.before.as_deref(), append.after.as_deref()), (Some("compact"), Some("delete")));
        assert!(!append.is_idle());
        let more = change(edit("cleanup.policy", ConfigOp::Append("compact".to_owned())), of_broker);
        assert_eq!(more.after.as_deref(), Some("delete,compact"));
    }

    #[test]
    fn list_that_ignores_the_inherited_items_is_found() {
        let missed = |op: fn(String) -> ConfigOp, item: &str, first: (&str, ConfigSource)| {
            let entry = policy(&[first, ("delete", ConfigSource::Default)]);
            change(edit("cleanup.policy", op(item.to_owned())), entry).missed_list()
        };
        let inherited = ("compact", ConfigSource::BrokerDefault);
        assert_eq!(missed(ConfigOp::Append, "delete", inherited).as_deref(), Some("compact,delete"));
        assert_eq!(missed(ConfigOp::Append, "compact", inherited).as_deref(), Some("compact"));
        assert_eq!(missed(ConfigOp::Subtract, "delete", inherited).as_deref(), Some("compact"));
        assert_eq!(missed(ConfigOp::Append, "delete", ("compact", ConfigSource::Topic)), None);
        assert_eq!(missed(ConfigOp::Append, "compact", ("delete", ConfigSource::Static)), None);
    }

    #[test]
    fn items_of_a_list_can_be_added_and_removed() {
        let own = policy(&[("compact,delete", ConfigSource::Topic), ("delete", ConfigSource::Default)]);
        let fewer = change(edit("cleanup.policy", ConfigOp::Subtract("compact".to_owned())), own.clone());
        assert_eq!(fewer.after.as_deref(), Some("delete"));
        assert!(change(edit("cleanup.policy", ConfigOp::Append("delete".to_owned())), own).is_idle());
    }

    #[test]
    fn removed_config_falls_back_to_the_next_value_in_its_unit() {
        let own = [
            ("retention.ms", "5", ConfigSource::Topic),
            ("log.retention.hours", "168", ConfigSource::Default),
        ];
        let change = change(ConfigEdit::unset("retention.ms"), entry("retention.ms", &own));
        assert_eq!((change.own_before.as_deref(), change.own_after.as_deref()), (Some("5"), None));
        assert_eq!(change.after.as_deref(), Some("604800000"));
    }

    #[test]
    fn default_in_another_unit_comes_from_a_broker() {
        let mut own = entry("retention.ms", &[("retention.ms", "5", ConfigSource::Topic)]);
        assert!(lacks_fallback(&own));
        let mut unset = entry("log.retention.ms", &[("log.retention.ms", "", ConfigSource::Default)]);
        unset.value = None;
        let hours = entry("log.retention.hours", &[("log.retention.hours", "168", ConfigSource::Default)]);
        add_fallback(&mut own, &[hours, unset]);
        assert!(!lacks_fallback(&own));
        let change = change(ConfigEdit::unset("retention.ms"), own);
        assert_eq!(change.after.as_deref(), Some("604800000"));
    }

    #[test]
    fn removing_an_absent_config_changes_nothing() {
        let default = || entry("retention.ms", &[("retention.ms", "7", ConfigSource::Default)]);
        assert!(change(ConfigEdit::unset("retention.ms"), default()).is_idle());
        assert!(!change(ConfigEdit::set("retention.ms", "7"), default()).is_idle());
    }

    #[test]
    fn overridden_value_is_found() {
        let both = [("k", "7", ConfigSource::Broker), ("k", "5", ConfigSource::BrokerDefault)];
        let edit = ConfigEdit::set("k", "5");
        assert!(KeyChange::of(&ConfigTarget::BrokerDefault, &edit, &[entry("k", &both)]).is_idle());
        assert!(!KeyChange::of(&ConfigTarget::Broker(NodeId(1)), &edit, &[entry("k", &both)]).is_idle());
    }

    #[test]
    fn secret_is_changed_but_not_shown() {
        let mut secret = entry("k", &[("k", "", ConfigSource::Broker)]);
        (secret.is_sensitive, secret.value, secret.synonyms[0].value) = (true, None, None);
        let target = ConfigTarget::Broker(NodeId(1));
        let change = KeyChange::of(&target, &ConfigEdit::set("k", "new"), &[secret]);
        assert!(!change.is_idle() && change.own_before.is_none());
    }

    #[test]
    fn broker_config_without_a_value_has_that_of_its_synonym() {
        let hours = [entry("log.retention.hours", &[("log.retention.hours", "2", ConfigSource::Default)])];
        let change =
            KeyChange::of(&ConfigTarget::BrokerDefault, &ConfigEdit::set("log.retention.ms", " +09"), &hours);
        assert_eq!((change.before.as_deref(), change.after.as_deref()), (Some("7200000"), Some("9")));
        assert_eq!(change.topic_key(), Some("retention.ms"));
    }

    #[test]
    fn reported_value_is_compared_with_the_expected_one() {
        let default = || entry("retention.ms", &[("retention.ms", "7", ConfigSource::Default)]);
        let mut change = change(ConfigEdit::set("retention.ms", "9"), default());
        assert!(!change.clone().observe(&[default()]));
        assert!(change.observe(&[entry("retention.ms", &[("retention.ms", "9", ConfigSource::Topic)])]));
        assert!(!change.observe(&[entry("retention.ms", &[("retention.ms", "8", ConfigSource::Topic)])]));
        assert_eq!(change.after.as_deref(), Some("8"));
    }

    /// Returns a config of a broker whose effective value need not be that of its first source.
    fn of_broker(value: &str, sources: &[(&str, ConfigSource)]) -> [ConfigEntry; 1] {
        let synonyms: Vec<_> = sources.iter().map(|(value, source)| ("k", *value, *source)).collect();
        [ConfigEntry { value: Some(value.to_owned()), ..entry("k", &synonyms) }]
    }

    /// Returns whether a broker shows an edit, and the value for people.
    fn observed(edit: &ConfigEdit, before: &[ConfigEntry], after: &[ConfigEntry]) -> (bool, String) {
        let mut change = KeyChange::of(&ConfigTarget::Broker(NodeId(1)), edit, before);
        (change.observe(after), change.shown_after())
    }

    #[test]
    fn old_value_of_a_broker_with_the_new_source_is_not_the_result() {
        let default = ("1", ConfigSource::Default);
        let before = of_broker("9", &[("9", ConfigSource::Broker), default]);

        let unset = |value| observed(&ConfigEdit::unset("k"), &before, &of_broker(value, &[default]));
        assert_eq!(unset("9"), (false, "1 (default)".to_owned()));
        assert_eq!(unset("1"), (true, "1 (default)".to_owned()));
        assert_eq!(unset("2"), (true, "2 (default)".to_owned()));

        let sources = [("5", ConfigSource::Broker), default];
        let set = |value| observed(&ConfigEdit::set("k", "5"), &before, &of_broker(value, &sources));
        assert_eq!(set("9"), (false, "5".to_owned()));
        assert_eq!(set("5"), (true, "5".to_owned()));
    }

    #[test]
    fn removed_value_that_is_or_may_be_the_default_needs_no_wait() {
        let own = ("1", ConfigSource::Broker);
        let default = ("1", ConfigSource::Default);
        let unset =
            |before: &[ConfigEntry]| observed(&ConfigEdit::unset("k"), before, &of_broker("1", &[default]));

        let with_default = of_broker("1", &[own, default]);
        assert_eq!(unset(&with_default), (true, "1 (default)".to_owned()));
        let without_default = of_broker("1", &[own]);
        assert_eq!(unset(&without_default), (true, "the default".to_owned()));
    }

    #[test]
    fn store_with_its_current_path_is_loaded_again() {
        let broker = ConfigTarget::Broker(NodeId(1));
        let is_idle = |key: &str| {
            let own = entry(key, &[(key, "/etc/kafka/store", ConfigSource::Broker)]);
            KeyChange::of(&broker, &ConfigEdit::set(key, "/etc/kafka/store"), &[own]).is_idle()
        };
        assert!(!is_idle("listener.name.external.ssl.keystore.location"));
        assert!(!is_idle("listener.name.external.ssl.truststore.location"));
        assert!(is_idle("some.other.location"));
    }

    #[test]
    fn password_is_secret_before_the_broker_knows_its_key() {
        let edit = ConfigEdit::set("listener.name.external.ssl.keystore.password", "new");
        assert!(KeyChange::of(&ConfigTarget::Broker(NodeId(1)), &edit, &[]).is_sensitive);
    }
}
