//! The check of classes that nodes load and that are not part of Apache Kafka. Their behaviour cannot be predicted.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::options::jaas;
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::{has_placeholder, keys};

use super::{Check, Facts, Input, Rule, some};
use crate::config::effective::{DynamicConfig, encoder_secrets};
use crate::config::principal::DEFAULT_BUILDER;
use crate::config::{ACL_AUTHORIZER, AUTHORIZER, STANDARD_AUTHORIZER, confluent, kafka2};
use crate::model::DEFAULT_ENTITY;
use crate::timeline::Step;

/// Settings with lists of classes. All other settings that load one end with `.class` or `.class.name`.
const LISTS: [&str; 5] = [
    "group.consumer.assignors",
    "kafka.metrics.reporters",
    "metric.reporters",
    "security.providers",
    "zookeeper.clientCnxnSocket",
];
/// Settings of a file that have a check of their own.
const CHECKED_ELSEWHERE: [&str; 2] = ["principal.builder.class", "client.quota.callback.class"];

/// Classes of Kafka 3.9, ZooKeeper and Java that settings can name. Login modules are listed without their package.
const KNOWN: &[&str] = &[
    ACL_AUTHORIZER,
    DEFAULT_BUILDER,
    STANDARD_AUTHORIZER,
    // These two have checks of their own.
    confluent::SERVER_AUTHORIZER,
    kafka2::SIMPLE_AUTHORIZER,
    "Krb5LoginModule",
    "OAuthBearerLoginModule",
    "PlainLoginModule",
    "ScramLoginModule",
    "kafka.metrics.KafkaCSVMetricsReporter",
    "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
    "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "org.apache.kafka.common.config.provider.FileConfigProvider",
    "org.apache.kafka.common.metrics.JmxReporter",
    "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "org.apache.kafka.common.security.authenticator.DefaultLogin",
    "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler",
    "org.apache.kafka.common.security.authenticator.SaslServerCallbackHandler",
    "org.apache.kafka.common.security.kerberos.KerberosClientCallbackHandler",
    "org.apache.kafka.common.security.kerberos.KerberosLogin",
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
    "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
    "org.apache.kafka.common.security.scram.internals.ScramServerCallbackHandler",
    "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
    "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
    "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
    "org.apache.zookeeper.ClientCnxnSocketNIO",
    "org.apache.zookeeper.ClientCnxnSocketNetty",
];

pub(super) const CHECKS: &[Check] = &[Check {
    id: "S10",
    severity: Severity::Warning,
    title: "classes that are not part of Apache Kafka: no check or rehearsal covers them",
    fix: "check that they work without ZooKeeper, and install their jars on the controllers too",
    rule: Rule {
        step: Step::Controllers,
        needs: &[Input::ZooKeeperOrProperties],
        reference: "KIP-866",
        judge: unknown_classes,
        problem: "Some plugins are not part of Apache Kafka, so kr cannot tell if they work in KRaft.",
        sentence: "The class {subject} is named in {evidence}",
    },
}];

/// Returns the classes that a setting loads.
fn classes(key: &str, value: &str) -> Vec<String> {
    let name = keys::base_name(key);
    if name == "sasl.jaas.config" {
        // A text that is not a login can be a secret.
        return jaas::parse(value).map(|login| login.module).into_iter().collect();
    }
    let is_read = keys::is_known(key) || keys::is_provider_setting(key);
    let loads_classes =
        is_read && (name.ends_with(".class") || name.ends_with(".class.name") || LISTS.contains(&name));
    let names = value.split(',').map(str::trim).filter(|class| loads_classes && !class.is_empty());
    names.map(str::to_owned).collect()
}

/// Reports the classes in files and dynamic broker configs that are not part of Apache Kafka. An unknown authorizer
/// is an error.
fn unknown_classes(facts: &Facts<'_>) -> Vec<Symptom> {
    const FIX: &str = "check that it works in KRaft mode, on brokers and controllers, and that it admits all nodes; \
        then waive this finding";

    // The files and znodes that name each class, by class and setting.
    let mut sources: BTreeMap<(String, String), BTreeSet<String>> = BTreeMap::new();
    let mut add = |source: &str, key: &str, value: &str| {
        // Placeholders are left to check B32, except in the authorizer: an unknown one must not pass as a warning.
        let is_unknown = |class: &String| {
            !KNOWN.contains(&class.as_str()) && (key == AUTHORIZER || !has_placeholder(class))
        };
        for class in classes(key, value).into_iter().filter(is_unknown) {
            sources.entry((class, key.to_owned())).or_default().insert(source.to_owned());
        }
    };

    for node in facts.properties {
        for (key, _) in node.entries().filter(|(key, _)| !CHECKED_ELSEWHERE.contains(key)) {
            // A generated controller repeats the classes of its broker, so only its other values count.
            if node.is_broker() || facts.broker_files().all(|broker| broker.get(key) != node.get(key)) {
                add(&node.name, key, node.get(key).unwrap_or_default());
            }
        }
    }

    if let Some((_, model)) = facts.zookeeper {
        let secrets = encoder_secrets(facts.properties, facts.settings.password_secret.as_ref());
        for name in model.configs.brokers.keys() {
            let dynamic = DynamicConfig::of(model, name.parse().ok(), &secrets);
            let config = if name == DEFAULT_ENTITY { &dynamic.defaults } else { &dynamic.own };
            config.iter().for_each(|(key, value)| add(&format!("/config/brokers/{name}"), key, value));
        }
    }

    let symptom = |((class, key), sources): ((String, String), BTreeSet<String>)| {
        let symptom = Symptom::of(class, format!("{key} of {}", some(sources)));
        if key == AUTHORIZER { symptom.at(Severity::Error).with_fix(FIX) } else { symptom }
    };
    sources.into_iter().map(symptom).collect()
}

#[cfg(test)]
mod tests {
    use kr_kafka::configs::Kind;

    use super::*;

    #[test]
    fn every_setting_of_type_class_is_read_and_its_default_is_known() {
        for key in keys::names().filter_map(keys::find) {
            assert!(key.kind != Kind::Class || classes(key.name, "a.B") == ["a.B"], "{}", key.name);
            let defaults = classes(key.name, key.default.unwrap_or_default());
            assert!(defaults.iter().all(|class| KNOWN.contains(&class.as_str())), "{defaults:?}");
        }
    }
}
