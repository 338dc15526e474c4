//! Reads Strimzi's `KafkaTopic` and `KafkaUser` as its operators do. Other Kubernetes resources are skipped.
//!
//! Kubernetes secrets are not read: the password of a new user comes from its environment variable.

use kr_kafka::acl::{Acl, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceType};
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_kafka::scram::ScramMechanism;

use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::{configs, partition_count, pattern_type, quota_value, replica_count, topic_name};
use crate::manifest::model::{Topic, User};

/// Names of quotas in Strimzi and in Kafka.
const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];

pub(super) fn resource(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    let is_strimzi = resource.require("apiVersion")?.text()?.starts_with("kafka.strimzi.io/");
    let kind = resource.require("kind")?;
    match kind.text()? {
        "KafkaTopic" if is_strimzi => topic(collector, resource),
        "KafkaUser" if is_strimzi => user(collector, resource),
        "List" | "KafkaTopicList" | "KafkaUserList" => {
            collector.each(&resource.require("items")?, self::resource);
            Ok(())
        }
        // Skipping a mistyped kind would let `--prune` delete what it declares.
        other
            if ["kafkatopic", "kafkauser"]
                .iter()
                .any(|k| strsim::osa_distance(&other.to_lowercase(), k) < 2) =>
        {
            Err(kind.error("only KafkaTopic and KafkaUser of kafka.strimzi.io can be read"))
        }
        other => {
            collector.loaded.skipped.push(kind.error(format!("{other} is neither KafkaTopic nor KafkaUser")));
            Ok(())
        }
    }
}

fn topic(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    resource.allow(&["apiVersion", "kind", "metadata", "spec", "status"])?;
    let (mut name, mut topic) = (None, Topic { configs: Some([].into()), ..Topic::default() });
    if let Some(spec) = resource.get("spec") {
        spec.allow(&["topicName", "partitions", "replicas", "config"])?;
        name = spec.get("topicName");
        topic.partitions = spec.optional("partitions", partition_count)?;
        topic.replication_factor = spec.optional("replicas", replica_count)?;
        topic.configs = spec.optional("config", configs)?.or(topic.configs);
    }
    let name = name.map_or_else(|| resource.require("metadata")?.require("name"), Ok)?;
    collector.add_topic(topic_name(&name)?, topic, resource)
}

fn user(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    resource.allow(&["apiVersion", "kind", "metadata", "spec", "status"])?;
    let mut name = resource.require("metadata")?.require("name")?.name()?;
    let Some(spec) = resource.get("spec") else { return Ok(()) };
    spec.allow(&["authentication", "authorization", "quotas", "template"])?;
    if let Some(authentication) = spec.get("authentication") {
        let kind = authentication.require("type")?;
        match kind.text()? {
            "scram-sha-512" => {
                let user = User { credentials: [(ScramMechanism::Sha512, None)].into(), password: None };
                collector.add_user(name.clone(), user, resource)?;
            }
            "tls" | "tls-external" => name = format!("CN={name}"),
            other => return Err(kind.error(format!("`{other}` is not scram-sha-512, tls or tls-external"))),
        }
    }
    if let Some(authorization) = spec.get("authorization") {
        authorization.allow(&["type", "acls"])?;
        collector.loaded.manifest.acls.get_or_insert_default();
        if let Some(rules) = authorization.get("acls") {
            collector.each(&rules, |collector, rule| acls(collector, rule, &name));
        }
    }
    let Some(quotas) = spec.get("quotas") else { return Ok(()) };
    quotas.allow(&QUOTAS.map(|(field, _)| field))?;
    let mut values = QuotaValues::new();
    for (field, key) in QUOTAS {
        values.extend(
            quotas.optional(field, |value| quota_value(key, value))?.map(|value| (key.to_owned(), value)),
        );
    }
    if values.is_empty() {
        return Ok(());
    }
    collector.add_quota(QuotaEntity([("user".to_owned(), Some(name))].into()), values, &quotas)
}

fn acls(collector: &mut Collector, rule: &Field<'_>, user: &str) -> Parsed<()> {
    rule.allow(&["resource", "operations", "operation", "type", "host"])?;
    let resource = rule.require("resource")?;
    resource.allow(&["type", "name", "patternType"])?;
    let resource_type: ResourceType = resource.require("type")?.parse()?;
    let resource_name = match resource_type {
        ResourceType::Cluster => CLUSTER_NAME.to_owned(),
        _ => resource.require("name")?.name()?,
    };
    let operations = rule.get("operations").map_or_else(|| rule.require("operation"), Ok);
    let operations = operations.map_err(|_| rule.error("operations is missing"))?;
    for operation in operations.one_or_more(Field::parse::<AclOperation>)? {
        let acl = Acl {
            resource_type,
            resource_name: resource_name.clone(),
            pattern: resource.optional("patternType", pattern_type)?.unwrap_or(PatternType::Literal),
            principal: format!("User:{user}"),
            host: rule.optional("host", Field::name)?.unwrap_or_else(|| "*".to_owned()),
            operation,
            permission: rule.optional("type", Field::parse)?.unwrap_or(Permission::Allow),
        };
        collector.add_acl(acl, rule)?;
    }
    Ok(())
}
