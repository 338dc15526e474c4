//! Reads Strimzi's `KafkaTopic` and `KafkaUser` as its operators do.
//!
//! The objects of a resource that is paused, unmanaged or being deleted are neither changed nor pruned.
//! Kubernetes secrets are not read: the password of a new user comes from its environment variable.

use kr_kafka::acl::{Acl, AclOperation, CLUSTER_NAME, PatternType, Permission, ResourceType};
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_kafka::scram::ScramMechanism;

use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::{own_configs, partition_count, pattern_type, quota_value, replica_count, topic_name};
use crate::manifest::model::{Section, Topic, User};
use crate::manifest::scope::Selector;

/// Label with the name of the cluster that a resource belongs to.
const CLUSTER_LABEL: &str = "strimzi.io/cluster";

/// Names of quotas in Strimzi and in Kafka.
const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];

/// Checks the keys of a resource and notes its cluster. Returns the reason if the operators do not reconcile it.
fn check_resource(collector: &mut Collector, resource: &Field<'_>) -> Parsed<Option<&'static str>> {
    resource.allow(&["apiVersion", "kind", "metadata", "spec", "status"])?;
    if let Some(cluster) = resource.text_at(&["metadata", "labels", CLUSTER_LABEL]) {
        let origin = || resource.origin.key("metadata").key("labels").key(CLUSTER_LABEL);
        collector.loaded.strimzi_clusters.entry(cluster.to_owned()).or_insert_with(origin);
    }
    let annotation = |key| resource.text_at(&["metadata", "annotations", key]);
    Ok(if annotation("strimzi.io/pause-reconciliation").is_some_and(|is| is.eq_ignore_ascii_case("true")) {
        Some("its reconciliation is paused")
    } else if resource.is("kind", "KafkaTopic") && annotation("strimzi.io/managed") == Some("false") {
        Some("strimzi.io/managed is false")
    } else {
        resource.text_at(&["metadata", "deletionTimestamp"]).map(|_| "its resource is being deleted")
    })
}

fn refuse_variables(name: &str, at: &Field<'_>) -> Parsed<()> {
    if name.contains("${") {
        return Err(at
            .error("a Strimzi resource cannot have variables")
            .hint("replace them first, for example with envsubst"));
    }
    Ok(())
}

/// Protects objects from pruning.
fn leave_alone(collector: &mut Collector, section: Section, name: &str) {
    collector.loaded.manifest.scope.unmanaged.entry(section).or_default().push(Selector::of(section, name));
}

/// Reads a `KafkaTopic`. If the operator does not reconcile it, its topic is left alone instead.
pub(super) fn topic(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    let why_unmanaged = check_resource(collector, resource)?;
    let mut name_in_spec = None;
    let mut topic = Topic::default();
    if let Some(spec) = resource.get("spec") {
        spec.allow(&["topicName", "partitions", "replicas", "config"])?;
        spec.refuse_empty_values_except(&["config"])?;
        name_in_spec = spec.get("topicName");
        topic.partitions = spec.optional("partitions", partition_count)?;
        topic.replication_factor = spec.optional("replicas", replica_count)?;
        topic.configs = own_configs(&spec, "config")?;
    }

    let name_field = match name_in_spec {
        Some(field) => field,
        None => resource.require("metadata")?.require("name")?,
    };
    let name = topic_name(&name_field)?;
    // The status has the name of the topic that the operator has managed so far.
    let former_name = resource.text_at(&["status", "topicName"]).filter(|former| *former != name);

    if let Some(reason) = why_unmanaged {
        // The resource still declares the section.
        collector.loaded.manifest.topics.get_or_insert_default();
        if let Some(former_name) = former_name {
            leave_alone(collector, Section::Topics, former_name);
        }
        leave_alone(collector, Section::Topics, &name);
        collector.loaded.skipped.push(resource.error(format!("topic \"{name}\" is left alone: {reason}")));
        return Ok(());
    }

    if let Some(former_name) = former_name {
        return Err(name_field
            .error(format!("the resource manages the topic \"{former_name}\", which cannot be renamed"))
            .hint(
                "restore the topic name, or remove `status` from the resource to declare a different topic",
            ));
    }
    collector.add_topic(name, topic, resource)
}

/// Reads the credential, ACLs and quotas of a `KafkaUser`. With TLS authentication, the user is named `CN=<name>`. If the
/// operator does not reconcile the resource, its objects are left alone instead.
pub(super) fn user(collector: &mut Collector, resource: &Field<'_>) -> Parsed<()> {
    let why_unmanaged = check_resource(collector, resource)?;
    let mut name = resource.require("metadata")?.require("name")?.name()?;
    refuse_variables(&name, resource)?;
    if let Some(reason) = why_unmanaged {
        // The resource owns both names, because its authentication may have changed.
        for name in [format!("CN={name}"), name.clone()] {
            for section in [Section::Acls, Section::Quotas, Section::Users] {
                leave_alone(collector, section, &name);
            }
        }
        collector.loaded.skipped.push(resource.error(format!("user \"{name}\" is left alone: {reason}")));
        return Ok(());
    }

    let Some(spec) = resource.get("spec") else { return Ok(()) };
    spec.allow(&["authentication", "authorization", "quotas", "template"])?;
    if let Some(authentication) = spec.get("authentication") {
        let kind = authentication.require("type")?;
        match kind.text()? {
            "scram-sha-512" => {
                let user = User { credentials: [(ScramMechanism::Sha512, None)].into(), password: None };
                collector.add_user(name.clone(), user, resource)?;
            }
            "tls" | "tls-external" => {
                collector.loaded.certificate_users.insert(name.clone());
                name = format!("CN={name}");
            }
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
    quotas.refuse_empty_values()?;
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

/// Reads an ACL rule of a `KafkaUser`, and adds one ACL for each of its operations.
fn acls(collector: &mut Collector, rule: &Field<'_>, user: &str) -> Parsed<()> {
    rule.allow(&["resource", "operations", "operation", "type", "host"])?;
    rule.refuse_empty_values()?;

    let resource = rule.require("resource")?;
    resource.allow(&["type", "name", "patternType"])?;
    resource.refuse_empty_values()?;
    let resource_type: ResourceType = resource.require("type")?.parse()?;
    let (resource_name, pattern) = match resource_type {
        ResourceType::Cluster => (CLUSTER_NAME.to_owned(), None),
        _ => (resource.require("name")?.name()?, resource.optional("patternType", pattern_type)?),
    };

    if let (Some(single), Some(_)) = (rule.get("operation"), rule.get("operations")) {
        return Err(single.error("use either operation or operations"));
    }
    let operations = rule.get("operations").map_or_else(|| rule.require("operation"), Ok);
    let operations = operations.map_err(|_| rule.error("operations is missing"))?;

    for operation in operations.one_or_more(Field::parse::<AclOperation>)? {
        let acl = Acl {
            resource_type,
            resource_name: resource_name.clone(),
            pattern: pattern.unwrap_or(PatternType::Literal),
            principal: format!("User:{user}"),
            host: rule.optional("host", Field::name)?.unwrap_or_else(|| "*".to_owned()),
            operation,
            permission: rule.optional("type", Field::parse)?.unwrap_or(Permission::Allow),
        };
        refuse_variables(&acl.to_string(), rule)?;
        collector.add_acl(acl, rule)?;
    }
    Ok(())
}
