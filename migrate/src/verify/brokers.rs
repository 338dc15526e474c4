//! Compares the metadata that brokers report to clients with the metadata log.
//!
//! The current state of the brokers is compared with the end of the log, so changes in progress differ briefly. ISRs
//! are not compared, because they change constantly. Neither are passwords and unknown settings, whose values brokers
//! hide, nor broker settings that they do not list. A topic without partitions is ignored, because brokers in ZooKeeper
//! mode do not learn of it.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{
    Acl, ConfigEntry, ConfigSource, ConfigTarget, QuotaEntity, QuotaValues, ScramCredential,
};
use kr_client::cluster_view::Topic;
use kr_kafka::configs::{self, Update};
use kr_kafka::scram::ScramMechanism;
use kr_maps::CollectMap;
use kr_metadata::image::{Image, ResourceType};
use kr_wire::ids::NodeId;
use kr_wire::metadata_records::AccessControlEntryRecord;

use super::{CREDENTIAL, Comparison, Difference, Key, PRESENT, facts, quota_entity};
use crate::model::describe_acl;
use crate::password::is_password;

/// Answers of the brokers; `None` for values that they did not report.
#[derive(Clone, Debug, Default)]
pub struct BrokerMetadata {
    /// The cluster's id.
    pub cluster_id: Option<String>,
    /// All topics.
    pub topics: Vec<Topic>,
    /// True if the brokers may have omitted topics that the user may not describe.
    pub may_hide_topics: bool,
    /// Configurations of topics, of brokers and of all brokers.
    pub configs: Vec<(ConfigTarget, Vec<ConfigEntry>)>,
    /// Quotas.
    pub quotas: Option<BTreeMap<QuotaEntity, QuotaValues>>,
    /// ACLs.
    pub acls: Option<Vec<Acl>>,
    /// Users and their credentials.
    pub users: Option<Vec<(String, Vec<ScramCredential>)>>,
    /// Descriptions of missing values.
    pub missing: Vec<String>,
}

impl Comparison {
    /// Adds the differences between the brokers and the end of the log. Also compares their cluster id with that of the
    /// controllers.
    pub fn with_brokers(&mut self, reported: &BrokerMetadata, log: &Image, cluster_id: Option<&str>) {
        if let (Some(theirs), Some(ours)) = (&reported.cluster_id, cluster_id)
            && theirs != ours
        {
            self.brokers.insert(Difference::of_cluster(theirs, ours));
        }

        let in_log = of_log(log, reported);
        let on_brokers = of_brokers(reported);
        for key in in_log.keys().chain(on_brokers.keys()).collect::<BTreeSet<_>>() {
            let (kind, _, field) = key;
            let actual = on_brokers.get(key);
            let expected = in_log.get(key);
            let is_same_setting = match (*kind, actual, expected) {
                // Brokers list only some of their own settings.
                (BROKER_CONFIG, None, _) => true,
                (BROKER_CONFIG, Some(actual), Some(expected)) => is_same_value(field, actual, expected),
                _ => false,
            };
            if actual == expected || is_same_setting {
                continue;
            }
            self.brokers.insert(Difference::new(key.clone(), actual.cloned(), expected.cloned()));
        }

        // A dynamic config can be in the log, while the broker uses another value.
        for (target, entries) in &reported.configs {
            if let ConfigTarget::Broker(id) = target {
                self.brokers.extend(entries.iter().filter_map(|entry| not_in_effect(*id, entry, log)));
            }
        }

        self.compared.insert("facts of brokers", on_brokers.len());
        self.open.extend(reported.missing.iter().cloned());
    }
}

const BROKER_CONFIG: &str = "broker config";

/// Compares the value that a broker uses with its dynamic config, or else with the default of the cluster. A broker
/// that rejects one dynamic config applies none of them, and its topics then get another retention, for example.
fn not_in_effect(id: NodeId, entry: &ConfigEntry, log: &Image) -> Option<Difference> {
    let key = configs::broker_key(&entry.name).filter(|key| !key.is_sensitive() && !entry.is_sensitive)?;
    if key.update == Update::ReadOnly || entry.is_read_only {
        return None;
    }

    let dynamic = |resource: &str| log.configs().resource(ResourceType::Broker, resource)?.get(&entry.name);
    let default = || if key.update == Update::ClusterWide { dynamic("") } else { None };
    let wanted = dynamic(&id.to_string()).or_else(default)?;
    // In both modes, brokers ignore an invalid value, and security settings without the prefix of a listener.
    if key.check(wanted).is_err() || key.name.starts_with("ssl.") || key.name.starts_with("sasl.") {
        return None;
    }

    let is_used = entry.value.as_ref().is_some_and(|used| is_same_value(&entry.name, used, wanted));
    let field = (BROKER_CONFIG, id.to_string(), entry.name.clone());
    (!is_used).then(|| Difference::new(field, entry.value.clone(), Some(wanted.clone())))
}

/// Returns true if two texts are the same value of a broker config. Brokers report values as they have parsed them,
/// and with the placeholders of config providers resolved, so a placeholder may be any value.
fn is_same_value(name: &str, one: &str, other: &str) -> bool {
    configs::is_same_broker_value(name, one, other) || other.contains("${")
}

/// Flattens the metadata that the brokers reported into facts with the same keys as those of the log.
fn of_brokers(reported: &BrokerMetadata) -> BTreeMap<Key, String> {
    let mut facts = BTreeMap::new();
    for topic in reported.topics.iter().filter(|topic| !topic.partitions.is_empty()) {
        if let Some(id) = topic.id {
            facts.insert(("topic", topic.name.clone(), "id".to_owned()), id.to_string());
        }
        for partition in &topic.partitions {
            let name = format!("{}-{}", topic.name, partition.id);
            facts.extend(of_partition(&name, &partition.replicas, partition.leader));
        }
    }

    for (target, entries) in &reported.configs {
        let (kind, name) = configured(target);
        // Brokers also list inherited values, which the log does not have for this resource.
        let source = match target {
            ConfigTarget::Topic(_) => ConfigSource::Topic,
            ConfigTarget::Broker(_) => ConfigSource::Broker,
            _ => ConfigSource::BrokerDefault,
        };
        for entry in entries.iter().filter(|entry| entry.source == source && !is_password(&entry.name)) {
            if let Some(value) = &entry.value {
                facts.insert((kind, name.clone(), entry.name.clone()), value.clone());
            }
        }
    }

    for (entity, values) in reported.quotas.iter().flatten() {
        let name = quota_entity(entity.0.iter());
        for (key, value) in values.iter() {
            facts.insert(("quota", name.clone(), key.clone()), value.to_string());
        }
    }

    for acl in reported.acls.iter().flatten() {
        let (resource, entry) = describe_acl(&acl_record(acl));
        facts.insert(("acl", resource, entry), PRESENT.to_owned());
    }

    for (user, credentials) in reported.users.iter().flatten() {
        for credential in credentials {
            let key = (CREDENTIAL, user.clone(), credential.mechanism.name().to_owned());
            facts.insert(key, credential.iterations.to_string());
        }
    }
    facts
}

fn acl_record(acl: &Acl) -> AccessControlEntryRecord {
    AccessControlEntryRecord {
        resource_type: acl.resource_type.to_wire(),
        resource_name: acl.resource_name.clone(),
        pattern_type: acl.pattern.to_wire(),
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation.to_wire(),
        permission_type: acl.permission.to_wire(),
        ..AccessControlEntryRecord::default()
    }
}

/// Returns the kind and name of a config resource, as used in the facts of the log.
fn configured(target: &ConfigTarget) -> (&'static str, String) {
    match target {
        ConfigTarget::Topic(name) => ("topic config", name.clone()),
        ConfigTarget::Broker(id) => (BROKER_CONFIG, id.to_string()),
        _ => (BROKER_CONFIG, "<default>".to_owned()),
    }
}

/// Returns the facts of the log, limited to the parts that brokers reported.
fn of_log(log: &Image, reported: &BrokerMetadata) -> BTreeMap<Key, String> {
    let described_resources: BTreeSet<(&str, String)> =
        reported.configs.iter().map(|(target, _)| configured(target)).collect();
    let hidden_configs = hidden_configs(reported);

    let listed: BTreeSet<&str> = reported.topics.iter().map(|topic| topic.name.as_str()).collect();
    let is_visible = |topic: &str| !reported.may_hide_topics || listed.contains(topic);
    let is_reported = |key @ (kind, name, field): &Key| match *kind {
        // Brokers in ZooKeeper mode do not learn of a topic without partitions.
        "topic" => {
            is_visible(name) && log.topic_by_name(name).is_some_and(|topic| !topic.partitions.is_empty())
        }
        "topic config" | BROKER_CONFIG => {
            !is_password(field)
                && described_resources.contains(&(*kind, name.clone()))
                && !hidden_configs.contains(key)
        }
        "quota" => reported.quotas.is_some(),
        "acl" => reported.acls.is_some(),
        _ => false,
    };

    let reported_facts = facts(log).into_iter().filter(|(key, _)| is_reported(key));
    let partitions = log.topics().filter(|topic| is_visible(&topic.name)).flat_map(|topic| {
        topic.partitions.iter().flat_map(move |(number, partition)| {
            of_partition(&format!("{}-{number}", topic.name), &partition.replicas, partition.leader)
        })
    });

    // Of a credential, brokers report only the number of iterations.
    let scram = reported.users.is_some().then(|| log.scram());
    let credentials = scram.into_iter().flatten().map(|((mechanism, user), credential)| {
        let key = (CREDENTIAL, user.clone(), ScramMechanism::from_wire(*mechanism).name().to_owned());
        (key, credential.iterations.to_string())
    });
    reported_facts.chain(partitions).chain(credentials).collect_map()
}

/// Returns the configs whose values the brokers hide.
fn hidden_configs(reported: &BrokerMetadata) -> BTreeSet<Key> {
    let mut hidden = BTreeSet::new();
    for (target, entries) in &reported.configs {
        let (kind, name) = configured(target);
        for entry in entries.iter().filter(|entry| entry.is_sensitive && entry.value.is_none()) {
            hidden.insert((kind, name.clone(), entry.name.clone()));
        }
    }
    hidden
}

fn of_partition(name: &str, replicas: &[NodeId], leader: Option<NodeId>) -> [(Key, String); 2] {
    let replicas = replicas.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let leader = leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
    [("replicas", replicas), ("leader", leader)]
        .map(|(field, value)| (("partition", name.to_owned(), field.to_owned()), value))
}

#[cfg(test)]
mod tests {
    use kr_client::cluster_view::Partition;
    use kr_wire::ids::{LeaderEpoch, PartitionId, TopicId, Uuid};
    use kr_wire::metadata_records::{ConfigRecord, PartitionRecord, TopicRecord};

    use super::*;

    const ID: TopicId = TopicId(Uuid::from_u128(77));

    fn log() -> Image {
        let config = |name: &str| ConfigRecord {
            resource_type: 2,
            resource_name: "t".to_owned(),
            name: name.to_owned(),
            value: Some("5".to_owned()),
        };
        let replicas = vec![NodeId(1), NodeId(2)];
        let partition =
            PartitionRecord { topic_id: ID, replicas, leader: Some(NodeId(1)), ..PartitionRecord::default() };
        let mut image = Image::new();
        let topic = TopicRecord { name: "t".to_owned(), topic_id: ID };
        for record in [topic.into(), partition.into(), config("retention.ms").into()] {
            image.apply(&record).expect("a good record");
        }
        image
    }

    fn reported(leader: i32, retention: &str) -> BrokerMetadata {
        let partition = Partition {
            id: PartitionId(0),
            leader: Some(NodeId(leader)),
            leader_epoch: Some(LeaderEpoch(0)),
            replicas: vec![NodeId(1), NodeId(2)],
            isr: vec![NodeId(1)],
            offline: Vec::new(),
        };
        let entry = |name: &str, value: &str, source| ConfigEntry {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            source,
            is_sensitive: false,
            is_read_only: false,
            synonyms: Vec::new(),
            value_type: None,
            documentation: None,
        };
        let entries = vec![
            entry("retention.ms", retention, ConfigSource::Topic),
            entry("segment.bytes", "9", ConfigSource::Default),
        ];
        BrokerMetadata {
            cluster_id: Some("a".to_owned()),
            topics: vec![Topic {
                name: "t".to_owned(),
                id: Some(ID),
                is_internal: false,
                partitions: vec![partition],
            }],
            configs: vec![(ConfigTarget::Topic("t".to_owned()), entries)],
            ..BrokerMetadata::default()
        }
    }

    fn differences(reported: &BrokerMetadata) -> Vec<String> {
        differences_from(&log(), reported)
    }

    fn differences_from(log: &Image, reported: &BrokerMetadata) -> Vec<String> {
        let mut comparison = Comparison::default();
        comparison.with_brokers(reported, log, Some("a"));
        let shown = |side: Option<String>| side.unwrap_or_else(|| "-".to_owned());
        let rows = comparison.brokers.into_iter();
        rows.map(|row| format!("{} {}: {} {}", row.name, row.field, shown(row.other), shown(row.kraft)))
            .collect()
    }

    #[test]
    fn differences_between_brokers_and_the_log_are_found() {
        assert_eq!(differences(&reported(1, "5")), Vec::<String>::new());
        assert_eq!(differences(&reported(2, "6")), ["t-0 leader: 2 1", "t retention.ms: 6 5"]);
        let other = BrokerMetadata { cluster_id: Some("b".to_owned()), ..reported(1, "5") };
        assert_eq!(differences(&other), ["id : b a"]);
    }

    /// Returns the differences of a broker that reports a value, if the log has a cluster default for its key.
    fn with_default(name: &str, default: &str, used: Option<&str>, source: ConfigSource) -> Vec<String> {
        let (mut log, mut reported) = (log(), reported(1, "5"));
        let (resource_name, value) = (String::new(), Some(default.to_owned()));
        let record = ConfigRecord { resource_type: 4, resource_name, name: name.to_owned(), value };
        log.apply(&record.into()).expect("a good record");
        let template = reported.configs[0].1[0].clone();
        let entry = ConfigEntry { name: name.to_owned(), value: used.map(str::to_owned), source, ..template };
        reported.configs.push((ConfigTarget::Broker(NodeId(2)), vec![entry]));
        differences_from(&log, &reported)
    }

    #[test]
    fn cluster_default_that_a_broker_does_not_use_is_a_difference() {
        for source in [ConfigSource::BrokerDefault, ConfigSource::Default] {
            let found = with_default("log.retention.ms", "31536000000", None, source);
            assert_eq!(found, ["2 log.retention.ms: - 31536000000"]);
        }
        let found = with_default("log.retention.ms", "60", Some("7"), ConfigSource::Static);
        assert_eq!(found, ["2 log.retention.ms: 7 60"]);
    }

    #[test]
    fn cluster_default_in_another_spelling_or_without_effect_is_no_difference() {
        for (name, default, used) in [
            ("log.retention.ms", " 060", "60"),
            ("log.cleanup.policy", "compact, delete", "compact,delete"),
            ("log.cleaner.min.cleanable.ratio", "0.50", "0.5"),
            ("unclean.leader.election.enable", "TRUE", "true"),
            ("log.cleaner.threads", "many", "1"),
            ("num.partitions", "5", "1"),
            ("metric.reporters", "${env:REPORTERS}", "com.example.Reporter"),
        ] {
            assert_eq!(
                with_default(name, default, Some(used), ConfigSource::BrokerDefault),
                [""; 0],
                "{name}"
            );
        }
    }

    #[test]
    fn topic_without_partitions_is_no_difference() {
        let mut log = log();
        let empty = TopicRecord { name: "empty".to_owned(), topic_id: TopicId(Uuid::from_u128(78)) };
        log.apply(&empty.clone().into()).expect("a good record");
        let mut reported = reported(1, "5");
        assert_eq!(differences_from(&log, &reported), [""; 0], "in ZooKeeper mode");
        let (name, id) = (empty.name, Some(empty.topic_id));
        reported.topics.push(Topic { name, id, is_internal: false, partitions: Vec::new() });
        assert_eq!(differences_from(&log, &reported), [""; 0], "in KRaft mode");
    }

    #[test]
    fn topic_config_of_an_unknown_name_is_no_difference() {
        // Kafka returns these as sensitive, without a value.
        let mut reported = reported(1, "5");
        let (_, entries) = &mut reported.configs[0];
        (entries[0].value, entries[0].is_sensitive) = (None, true);
        assert_eq!(differences(&reported), Vec::<String>::new());
    }

    #[test]
    fn data_that_brokers_did_not_report_is_not_compared() {
        let silent = BrokerMetadata { configs: Vec::new(), ..reported(1, "5") };
        assert_eq!(differences(&silent), Vec::<String>::new());
        let empty = BrokerMetadata { topics: Vec::new(), ..reported(1, "5") };
        assert_eq!(differences(&empty).len(), 3, "a topic with a partition, which has a leader and replicas");
        assert_eq!(differences(&BrokerMetadata { may_hide_topics: true, ..empty }), Vec::<String>::new());
    }
}
