//! Clients that work with Kafka 3.9 and no longer with Kafka 4, as far as the logins of the cluster show them.

use kr_kafka::finding::{Severity, Symptom};

use super::{Check, Facts, Input, Rule};
use crate::timeline::Step;

pub(super) const CHECKS: &[Check] = &[Check {
    id: "V13",
    severity: Severity::Information,
    title: "Kafka 4 rejects clients that can authenticate to Kafka 3",
    fix: "solve this before you upgrade to Kafka 4; the migration is not affected",
    rule: Rule {
        step: Step::Later,
        needs: &[Input::ZooKeeperOrProperties],
        reference: "confluentinc/librdkafka#4895, KAFKA-19444, Kafka's upgrade notes",
        judge: locked_out_clients,
        problem: "Some clients would fail to authenticate after a later upgrade to Kafka 4.",
        sentence: "With {subject}, {evidence}",
    },
}];

/// Start of the name of a SASL mechanism, the clients that fail with it, and the remedy.
const LOGINS: [(&str, &str, &str); 3] = [
    (
        "SCRAM",
        "librdkafka before 2.6.1 cannot authenticate to Kafka 4; kcat and Confluent's clients for Python, Go and .NET use it",
        "upgrade these clients before the brokers",
    ),
    (
        "GSSAPI",
        "librdkafka cannot authenticate to Kafka 4.0.0",
        "skip that release, and install 4.0.1 or newer",
    ),
    (
        "OAUTHBEARER",
        "Kafka 4 reads tokens and keys only from allowed URLs, and lacks the handlers of the package oauthbearer.secured",
        "set the system property org.apache.kafka.sasl.oauthbearer.allowed.urls, and use the handlers of the package oauthbearer",
    ),
];

/// Returns a symptom with a fix for each affected mechanism that the cluster uses.
pub(crate) fn locked_out_clients(facts: &Facts<'_>) -> Vec<Symptom> {
    let used = LOGINS.into_iter().filter(|(mechanism, ..)| uses_mechanism(facts, mechanism));
    used.map(|(mechanism, evidence, fix)| Symptom::of(mechanism, evidence).with_fix(fix)).collect()
}

fn uses_mechanism(facts: &Facts<'_>, mechanism: &str) -> bool {
    const ENABLED: &str = "sasl.enabled.mechanisms";
    // Brokers report the default of this setting also if no listener uses SASL, so only files count.
    let is_enabled = facts.broker_files().any(|file| {
        file.entries().any(|(key, value)| key.ends_with(ENABLED) && value.to_uppercase().contains(mechanism))
    });

    let users = facts.zookeeper.iter().flat_map(|(_, model)| model.configs.users.values().flatten());
    let has_credentials = users.flat_map(|config| config.keys()).any(|key| key.starts_with(mechanism));
    is_enabled || has_credentials
}
