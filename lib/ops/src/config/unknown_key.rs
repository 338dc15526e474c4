//! Messages about a config that a resource does not have, with the name that the user probably meant.
//!
//! Brokers store any key, because plugins may read it. So a mistyped key is accepted, and has no effect.

use kr_client::admin::{ConfigEdit, ConfigEntry, ConfigOp, ConfigTarget};
use kr_kafka::configs::{broker_key, broker_keys, topic_key};
use kr_kafka::properties::keys;
use kr_kafka::throttle_keys::{DIRECTORY_RATE, RATES};
use kr_text::shell;
use kr_text::spelling::nearest;

use crate::finding::{Correction, Finding, Mistake};
use crate::report::Failure;

const UNITS_OF_TIME: [&str; 4] = ["seconds", "minutes", "hours", "days"];

/// Returns true if an edit of a broker config names a key that neither the broker nor Apache Kafka knows. `configs` are
/// those that the cluster reports.
pub(super) fn lacks_effect(edit: &ConfigEdit, configs: &[ConfigEntry]) -> bool {
    let reported = configs.iter().find(|config| config.name == edit.name);
    let is_defined = match (reported, &edit.op) {
        // Removing a key that was stored by mistake is the remedy.
        (Some(_), ConfigOp::Unset) => true,
        // A broker that does not know a stored key treats it as a secret.
        (Some(config), _) => !config.is_sensitive,
        (None, _) => false,
    };
    !is_defined && !is_of_kafka(&edit.name)
}

/// Returns true for a broker config of Apache Kafka. Brokers report throttles and the keys of listeners only if they are set.
fn is_of_kafka(key: &str) -> bool {
    let is_throttle = key == DIRECTORY_RATE || RATES.contains(&key);
    is_throttle || keys::is_provider_setting(key) || broker_key(keys::base_name(key)).is_some()
}

/// Returns the warning for a key that the resource does not have.
pub fn warning(target: &ConfigTarget, key: &str, configs: &[ConfigEntry]) -> String {
    // The cluster-wide defaults lack every key without a value.
    if *target == ConfigTarget::BrokerDefault && is_of_kafka(key) {
        return format!("no cluster-wide default is set for \"{key}\"");
    }

    let fact = describe(target, key);
    match meant_key(target, key, configs) {
        Some(meant) => format!("{fact}; did you mean {meant}?"),
        None => fact,
    }
}

/// Returns the finding for an edit that [`lacks_effect`]. A key that resembles no other may belong to a plugin.
pub(super) fn of_broker(target: &ConfigTarget, edit: &ConfigEdit, configs: &[ConfigEntry]) -> Finding {
    let is_stored = configs.iter().any(|config| config.name == edit.name);
    // A repeated removal of a misspelled key is harmless, unless the real one stays.
    let is_set =
        |key: &str| configs.iter().any(|config| config.name == key && config.source == target.own_source());
    match meant_key(target, &edit.name, configs) {
        Some(meant) if !is_stored && (edit.op != ConfigOp::Unset || is_set(meant)) => {
            Finding::mistake(Mistake::UnknownConfig, describe(target, &edit.name))
                .corrected(Correction::new(&edit.name, meant))
        }
        _ => Finding::note(warning(target, &edit.name, configs)),
    }
}

fn describe(target: &ConfigTarget, key: &str) -> String {
    match target {
        ConfigTarget::BrokerDefault => format!("the brokers have no config \"{key}\""),
        _ => format!("{target} has no config \"{key}\""),
    }
}

/// Returns the failure for a key that the resource does not have.
pub(super) fn failure(name: String, target: &ConfigTarget, key: &str, configs: &[ConfigEntry]) -> Failure {
    let operand = shell::operand(&target.resource().1);
    let with_all = shell::operand_with(&target.resource().1, "--all");
    let command = match target {
        ConfigTarget::Topic(_) => format!("`kr topic config get {with_all}`"),
        ConfigTarget::Group(_) => format!("`kr group config get {operand}`"),
        ConfigTarget::Broker(_) => format!("`kr broker config get {with_all}`"),
        ConfigTarget::BrokerDefault => "`kr broker config get --default --all`".to_owned(),
        ConfigTarget::BrokerLogger(_) => format!("`kr broker logger list {operand}`"),
        ConfigTarget::ClientMetrics(_) => format!("`kr client-metrics describe {operand}`"),
    };
    Failure::new("UNKNOWN_CONFIG", name, warning(target, key, configs))
        .hint(format!("list them with {command}"))
}

/// Returns the broker's name for a topic config, or else the most similar name.
fn meant_key<'a>(target: &ConfigTarget, key: &str, configs: &'a [ConfigEntry]) -> Option<&'a str> {
    let reported = configs.iter().map(|config| config.name.as_str());
    if !matches!(target, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault) {
        // Only brokers have other units than milliseconds.
        let stem =
            key.trim_start_matches("log.").rsplit_once('.').filter(|(_, unit)| UNITS_OF_TIME.contains(unit));
        let in_millis =
            stem.and_then(|(stem, _)| reported.clone().find(|name| *name == format!("{stem}.ms")));
        return in_millis.or_else(|| nearest(key, reported));
    }

    let of_topic_key = topic_key(key).and_then(|key| key.synonyms.first().copied());
    let of_kafka = broker_keys().map(|key| key.name).chain(RATES).chain([DIRECTORY_RATE]);
    of_topic_key.or_else(|| nearest(key, reported.chain(of_kafka)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_key_without_a_default_is_not_called_unknown() {
        let text = |key| warning(&ConfigTarget::BrokerDefault, key, &[]);
        assert_eq!(text("log.retention.ms"), "no cluster-wide default is set for \"log.retention.ms\"");
        assert!(text("log.retentoin.ms").ends_with("did you mean log.retention.ms?"));
    }

    #[test]
    fn mistyped_key_and_topic_key_get_the_name_of_the_broker_config() {
        for (key, meant) in [
            ("min.insync.replica", "min.insync.replicas"),
            ("max.message.bytes", "message.max.bytes"),
            ("follower.replication.throttle.rate", "follower.replication.throttled.rate"),
        ] {
            assert!(lacks_effect(&ConfigEdit::set(key, "2"), &[]), "{key}");
            assert_eq!(
                warning(&ConfigTarget::BrokerDefault, key, &[]),
                format!("the brokers have no config \"{key}\"; did you mean {meant}?")
            );
        }
    }

    #[test]
    fn keys_that_brokers_report_only_if_set_have_an_effect() {
        for key in [
            "leader.replication.throttled.rate",
            "listener.name.inner.ssl.keystore.location",
            "listener.name.inner.plain.sasl.jaas.config",
            "min.insync.replicas",
        ] {
            assert!(!lacks_effect(&ConfigEdit::set(key, "2"), &[]), "{key}");
        }
    }
}
