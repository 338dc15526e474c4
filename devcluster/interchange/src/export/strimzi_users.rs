//! Users, ACLs and quotas as `KafkaUser` resources of Strimzi, with a Secret for each known password.
//!
//! A resource describes one user, whose name must be valid in Kubernetes. All other entries are only in the cluster
//! file.

use std::collections::BTreeMap;

use kr_devcluster::SecurityDir;
use kr_kafka::acl::{Acl, AclOperation, PatternType, Permission, ResourceType};
use kr_ops::manifest::Manifest;
use kr_text::count::counted;
use serde_json::{Map, Value, json};

use super::source::Source;
use crate::error::{InterchangeError, named};

/// Maximum length of a name in Kubernetes.
const NAME_MAX: usize = 253;

/// Kinds of logins that Strimzi manages on the listeners of a cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct Logins {
    pub(super) has_certificates: bool,
    pub(super) has_scram: bool,
}

impl Logins {
    /// Returns the name that a user has on the brokers. Strimzi does not shorten the subject of a certificate.
    pub(super) fn user_in_strimzi(self, user: &str) -> String {
        let is_common_name = self.has_certificates && !self.has_scram && is_resource_name(user);
        if is_common_name { format!("CN={user}") } else { user.to_owned() }
    }
}

/// Content of a `KafkaUser`.
#[derive(Debug, Default)]
struct KafkaUser {
    has_certificate: bool,
    acls: Vec<Value>,
    quotas: Map<String, Value>,
}

impl KafkaUser {
    /// Adds a rule with one operation. Joins it with an earlier one that differs only in its operations.
    fn add_rule(&mut self, rule: Value) {
        let is_alike =
            |other: &&mut Value| ["type", "resource", "host"].iter().all(|key| other[key] == rule[key]);
        // ACLs are ordered by resource, so a match is near the end.
        let mut recent = self.acls.iter_mut().rev().take_while(|other| other["resource"] == rule["resource"]);
        match recent.find(is_alike).and_then(|other| other["operations"].as_array_mut()) {
            Some(operations) => operations.push(rule["operations"][0].clone()),
            None => self.acls.push(rule),
        }
    }
}

/// Returns a resource of Strimzi, which may belong to a cluster.
pub(super) fn resource(kind: &str, name: &str, cluster: Option<&str>, spec: Value) -> Value {
    let mut metadata = json!({ "name": name });
    if let Some(cluster) = cluster {
        metadata["labels"] = json!({ "strimzi.io/cluster": cluster });
    }
    json!({ "apiVersion": "kafka.strimzi.io/v1", "kind": kind, "metadata": metadata, "spec": spec })
}

/// Returns true if Kubernetes accepts a name for a resource (RFC 1123).
pub(super) fn is_resource_name(name: &str) -> bool {
    let is_label = |label: &str| {
        let has_valid_characters =
            label.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
        has_valid_characters && !label.is_empty() && !label.starts_with('-') && !label.ends_with('-')
    };
    name.len() <= NAME_MAX && name.split('.').all(is_label)
}

/// Returns a `KafkaUser` for each user, and a Secret for each known SCRAM password. Warns of what is left out.
pub(super) fn users(
    source: &Source<'_>,
    manifest: &Manifest,
    cluster: &str,
    logins: Logins,
    warnings: &mut Vec<String>,
) -> Result<Vec<Value>, InterchangeError> {
    let mut users = permissions(manifest, logins, warnings);
    for name in user_names(source, manifest, logins, warnings)? {
        users.entry(name).or_default();
    }

    let passwords = source.scram_passwords()?;
    warnings.extend(
        source.unknown_passwords(&passwords).map(|warning| format!("{warning}; Strimzi generates a new one")),
    );

    let has_scram = |name: &String| manifest.users.as_ref().is_some_and(|users| users.contains_key(name));
    let mut resources = Vec::new();
    for (name, user) in users {
        let mut spec = json!({});
        let uses_certificate = user.has_certificate || (logins.has_certificates && !has_scram(&name));
        if uses_certificate {
            spec["authentication"] = json!({ "type": "tls" });
        } else if has_scram(&name) {
            spec["authentication"] = json!({ "type": "scram-sha-512" });
            if let Some(password) = passwords.get(&name) {
                let secret = format!("{name}-password");
                let reference =
                    json!({ "valueFrom": { "secretKeyRef": { "name": secret, "key": "password" } } });
                spec["authentication"]["password"] = reference;
                resources.push(password_secret(&secret, password));
            }
        }

        if !user.acls.is_empty() {
            spec["authorization"] = json!({ "type": "simple", "acls": user.acls });
        }
        if !user.quotas.is_empty() {
            spec["quotas"] = Value::Object(user.quotas);
        }
        resources.push(resource("KafkaUser", &name, Some(cluster), spec));
    }
    Ok(resources)
}

/// Returns the names of the SCRAM users and of the generated users. Warns of those that Kubernetes does not allow.
fn user_names(
    source: &Source<'_>,
    manifest: &Manifest,
    logins: Logins,
    warnings: &mut Vec<String>,
) -> Result<Vec<String>, InterchangeError> {
    // The generated users have client certificates, so they are included only if a listener accepts those.
    let mut generated = SecurityDir::of(source.cluster_dir).users()?;
    if !logins.has_certificates {
        generated.clear();
    }

    let names = manifest.users.iter().flat_map(|users| users.keys().cloned()).chain(generated.into_keys());
    let (valid, invalid): (Vec<String>, Vec<String>) = names.partition(|name| is_resource_name(name));
    if !invalid.is_empty() {
        warnings.push(format!(
            "the resources leave out the {}: Kubernetes allows no such name",
            named("user", invalid)
        ));
    }
    Ok(valid)
}

fn password_secret(name: &str, password: &str) -> Value {
    let metadata = json!({ "name": name });
    let data = json!({ "password": password });
    json!({ "apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data })
}

/// Returns the ACLs and quotas by the name of their resource, and warns of those that no resource can have.
fn permissions(
    manifest: &Manifest,
    logins: Logins,
    warnings: &mut Vec<String>,
) -> BTreeMap<String, KafkaUser> {
    let mut users: BTreeMap<String, KafkaUser> = BTreeMap::new();
    let mut left_out_acls = 0_usize;
    for acl in manifest.acls.iter().flatten() {
        if let Some(rule) = rule(acl)
            && let Some(name) = acl.principal.strip_prefix("User:")
            && let Some(user) = user_of(&mut users, name, logins)
        {
            user.add_rule(rule);
        } else {
            left_out_acls += 1;
        }
    }

    let mut left_out_quotas = 0_usize;
    for (entity, values) in manifest.quotas.iter().flatten() {
        // A `KafkaUser` has only the quotas of one named user, without a client id.
        let name = if entity.0.len() == 1 { entity.0.get("user").and_then(Option::as_deref) } else { None };
        match name.and_then(|name| user_of(&mut users, name, logins)) {
            Some(user) => user.quotas.extend(values.iter().filter_map(|(key, value)| quota(key, *value))),
            None => left_out_quotas += 1,
        }
    }

    for (count, noun) in [(left_out_acls, "ACL"), (left_out_quotas, "quota")] {
        if count > 0 {
            warnings.push(format!("a KafkaUser cannot express {}; see cluster.yaml", counted(count, noun)));
        }
    }
    users
}

/// Returns the resource for the name of a principal, if there can be one.
fn user_of<'a>(
    users: &'a mut BTreeMap<String, KafkaUser>,
    name: &str,
    logins: Logins,
) -> Option<&'a mut KafkaUser> {
    let common_name = if logins.has_certificates { name.strip_prefix("CN=") } else { None };
    let name = common_name.unwrap_or(name);
    if !is_resource_name(name) {
        return None;
    }

    let user = users.entry(name.to_owned()).or_default();
    user.has_certificate |= common_name.is_some();
    Some(user)
}

fn rule(acl: &Acl) -> Option<Value> {
    let pattern = if acl.pattern == PatternType::Prefixed { "prefix" } else { "literal" };
    let with_name = |kind: &str| json!({ "type": kind, "name": acl.resource_name, "patternType": pattern });
    let resource = match acl.resource_type {
        ResourceType::Topic => with_name("topic"),
        ResourceType::Group => with_name("group"),
        ResourceType::TransactionalId => with_name("transactionalId"),
        ResourceType::Cluster => json!({ "type": "cluster" }),
        _ => return None,
    };
    let operation = match acl.operation {
        AclOperation::All => "All",
        AclOperation::Read => "Read",
        AclOperation::Write => "Write",
        AclOperation::Create => "Create",
        AclOperation::Delete => "Delete",
        AclOperation::Alter => "Alter",
        AclOperation::Describe => "Describe",
        AclOperation::ClusterAction => "ClusterAction",
        AclOperation::DescribeConfigs => "DescribeConfigs",
        AclOperation::AlterConfigs => "AlterConfigs",
        AclOperation::IdempotentWrite => "IdempotentWrite",
        _ => return None,
    };
    let permission = if acl.permission == Permission::Allow { "allow" } else { "deny" };
    Some(json!({ "type": permission, "resource": resource, "operations": [operation], "host": acl.host }))
}

/// Returns the field of a quota. Only one of them can have a fraction.
fn quota(key: &str, value: f64) -> Option<(String, Value)> {
    let whole = json!(value.ceil() as i64);
    let (field, value) = match key {
        "producer_byte_rate" => ("producerByteRate", whole),
        "consumer_byte_rate" => ("consumerByteRate", whole),
        "request_percentage" => ("requestPercentage", whole),
        "controller_mutation_rate" => ("controllerMutationRate", json!(value)),
        _ => return None,
    };
    Some((field.to_owned(), value))
}
