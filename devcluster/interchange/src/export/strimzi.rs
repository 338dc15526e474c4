//! Export as resources of the Strimzi operator (API version v1): the cluster, its node pools and its topics.
//!
//! Strimzi manages addresses, certificates and the logins between nodes itself, so these are not exported.

use std::collections::{BTreeMap, BTreeSet};

use kr_node::{ListenerConfig, Roles};
use kr_ops::manifest::Manifest;
use kr_ops::manifest::write::config_value;
use kr_os::refusals;
use kr_text::yaml::{self, Layout};
use serde_json::{Map, Value, json};

use super::cluster_file;
use super::source::{Exported, Settings, Source, jaas_entry, mechanisms, word};
use super::strimzi_users::{Logins, is_resource_name, resource, users};
use crate::error::{InterchangeError, named};

/// Port of the first listener. Strimzi reserves the lower ones.
const FIRST_PORT: usize = 9092;
/// Maximum lengths of names. Strimzi derives the names of pods and services from that of the cluster.
const CLUSTER_NAME_MAX: usize = 30;
const POD_NAME_MAX: usize = 63;
const LISTENER_NAME_MAX: usize = 10;
const TOPIC_NAME_MAX: usize = 240;
/// Number of characters of the cluster id in the name of a pool.
const SHORT_ID_LENGTH: usize = 8;
/// Size of each log directory.
const VOLUME_SIZE: &str = "10Gi";

/// Starts of the properties that become fields of the resource.
const TRANSLATED: [&str; 12] = [
    "advertised.",
    "authorizer.",
    "controller.listener.names",
    "inter.broker.listener.name",
    "listener",
    "sasl.",
    "security.inter.broker.protocol",
    "ssl.client.auth",
    "ssl.key",
    "ssl.principal.",
    "ssl.trust",
    "super.users",
];
/// Starts of the other properties that Strimzi does not accept, with their exceptions. Secrets are also left out.
const RESERVED: [&str; 6] =
    ["broker.", "controller.", "cordoned.", "delegation.token.secret.", "security.", "ssl."];
const ACCEPTED: [&str; 10] = [
    "broker.heartbeat.interval.ms",
    "broker.session.timeout.ms",
    "controller.quorum.election.backoff.max.ms",
    "controller.quorum.election.timeout.ms",
    "controller.quorum.fetch.timeout.ms",
    "controller.socket.timeout.ms",
    "sasl.server.max.receive.size",
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    "ssl.protocol",
];

/// Writes the resources and the cluster file, and returns them with the command that applies the resources.
pub(super) fn write(source: &Source<'_>) -> Result<Exported, InterchangeError> {
    let mut exported = source.begin();
    let name = resource_name(&source.state.name, CLUSTER_NAME_MAX);

    let settings = shared_settings(source, &mut exported.warnings);
    let listeners = listeners(source, &settings);
    let uses_login = |kind: &str| listeners.iter().any(|listener| listener["authentication"]["type"] == kind);
    let logins = Logins { has_certificates: uses_login("tls"), has_scram: uses_login("scram-sha-512") };

    let mut cluster = node_pools(source, &name);
    let kafka = kafka(source, &settings, listeners, logins, &mut exported.warnings);
    let operators = json!({ "topicOperator": {}, "userOperator": {} });
    cluster.push(resource("Kafka", &name, None, json!({ "kafka": kafka, "entityOperator": operators })));

    let manifest = cluster_file::manifest(source.image());
    let users = users(source, &manifest, &name, logins, &mut exported.warnings)?;

    let mut command = "kubectl apply".to_owned();
    let files = [("kafka.yaml", cluster), ("topics.yaml", topics(&manifest, &name)), ("users.yaml", users)];
    for (file, documents) in files {
        if !documents.is_empty() {
            let path = source.target.join(file);
            command += &format!(" -f {}", word(&path));
            let texts: Vec<_> =
                documents.iter().map(|document| yaml::to_string(document, Layout::Editable)).collect();
            exported.write(path, texts.join("---\n"))?;
        }
    }
    exported.commands.push(command);
    cluster_file::write(source, &mut exported)?;

    warn_about_certificates(source, &mut exported.warnings);

    // Reading the source has written certificates and client files, which are of no use with Strimzi.
    if source.security().exists() {
        refusals::remove_dir_all(source.security())
            .map_err(InterchangeError::at("delete", &source.security()))?;
    }
    Ok(exported)
}

/// Returns the one config that Strimzi has for all nodes. It includes the dynamic configs of the first broker.
fn shared_settings(source: &Source<'_>, warnings: &mut Vec<String>) -> Settings {
    let mut settings = source.settings.clone();
    let first_broker =
        source.state.nodes.iter().find(|node| node.roles.is_broker()).map(|node| node.id.to_string());
    settings.extend(source.dynamic_configs(""));
    settings.extend(first_broker.iter().flat_map(|broker| source.dynamic_configs(broker)));

    if !source.state.node_properties.is_empty() {
        let nodes = named("node", source.state.node_properties.keys());
        warnings
            .push(format!("Strimzi has one config for all nodes, so the settings of {nodes} are left out"));
    }
    settings
}

fn warn_about_certificates(source: &Source<'_>, warnings: &mut Vec<String>) {
    if source.listeners.brokers.iter().any(|listener| listener.protocol.is_tls()) {
        warnings.push("Strimzi issues its own certificates, so clients need new client files".to_owned());
    }
    if source.listeners.brokers.iter().any(|listener| client_auth(listener) == Some("requested")) {
        let warning =
            "Strimzi has no optional client certificates, so the clients of such a listener are anonymous";
        warnings.push(warning.to_owned());
    }
}

/// Returns one pool for each combination of roles.
fn node_pools(source: &Source<'_>, cluster: &str) -> Vec<Value> {
    let pools =
        [("dual-role", Roles::Combined), ("broker", Roles::Broker), ("controller", Roles::Controller)];
    let pool = |(name, roles): (&str, Roles)| {
        let nodes: Vec<_> = source.state.nodes.iter().filter(|node| node.roles == roles).collect();
        let volumes = (0..nodes.first()?.log_dir_names(source.state.log_dirs).len())
            .map(|id| json!({ "id": id, "type": "persistent-claim", "size": VOLUME_SIZE }));
        let spec = json!({
            "replicas": nodes.len(),
            "roles": roles.as_str().split(',').collect::<Vec<_>>(),
            "storage": { "type": "jbod", "volumes": volumes.collect::<Vec<_>>() },
        });
        let name = pool_name(cluster, &source.state.cluster_id, name, nodes.last()?.id);
        let mut pool = resource("KafkaNodePool", &name, Some(cluster), spec);
        let ids: Vec<String> = nodes.iter().map(|node| node.id.to_string()).collect();
        pool["metadata"]["annotations"] =
            json!({ "strimzi.io/next-node-ids": format!("[{}]", ids.join(", ")) });
        Some(pool)
    };
    pools.into_iter().filter_map(pool).collect()
}

/// Returns the name of a pool, which must be unique in its namespace. Its pods are named `CLUSTER-POOL-ID`, so the start
/// of the cluster id replaces a long name of the cluster.
fn pool_name(cluster: &str, cluster_id: &str, role: &str, last_node: i32) -> String {
    let name = format!("{cluster}-{role}");
    // One more digit leaves room for added nodes.
    if format!("{cluster}-{name}-{last_node}0").len() <= POD_NAME_MAX {
        return name;
    }
    format!("{}-{role}", resource_name(cluster_id, SHORT_ID_LENGTH))
}

/// Returns the section `kafka` of the cluster. It names no version, because each release of Strimzi supports few.
fn kafka(
    source: &Source<'_>,
    settings: &Settings,
    listeners: Vec<Value>,
    logins: Logins,
    warnings: &mut Vec<String>,
) -> Value {
    let mut kafka = json!({ "listeners": listeners });
    if source.has_authorizer() {
        let principals = settings.get("super.users").into_iter().flat_map(|users| users.split(';'));
        let users = principals.filter_map(|principal| principal.trim().strip_prefix("User:"));
        let users: Vec<String> = users.map(|user| logins.user_in_strimzi(user)).collect();
        kafka["authorization"] = json!({ "type": "simple", "superUsers": users });
    }
    if source.state.nodes.iter().any(|node| node.rack.is_some()) {
        kafka["rack"] = json!({ "topologyKey": "topology.kubernetes.io/zone" });
        warnings.push("the rack of a broker is the zone of its Kubernetes node".to_owned());
    }

    let mut config = Map::new();
    let mut left_out = Vec::new();
    for (key, value) in settings {
        let starts_with = |starts: &[&str]| starts.iter().any(|start| key.starts_with(start));
        let is_translated = starts_with(&TRANSLATED);
        let is_allowed = ACCEPTED.contains(&key.as_str()) || !(is_translated || starts_with(&RESERVED));
        let is_set_by_user = source.state.properties.contains_key(key);
        if is_allowed {
            config.insert(key.clone(), config_value(value));
        } else if !is_translated && is_set_by_user {
            left_out.push(key);
        }
    }
    if !left_out.is_empty() {
        warnings.push(format!("the resources leave out the {}", named("broker setting", left_out)));
    }
    kafka["config"] = Value::Object(config);
    kafka
}

fn listeners(source: &Source<'_>, settings: &Settings) -> Vec<Value> {
    let mut names = BTreeSet::new();
    let listener = |(index, listener): (usize, &ListenerConfig)| {
        let name = resource_name(&listener.name.replace(['_', '-'], ""), LISTENER_NAME_MAX);
        let name = if names.insert(name.clone()) { name } else { format!("listener{index}") };
        let tls = listener.protocol.is_tls();
        let mut value = json!({ "name": name, "port": FIRST_PORT + index, "type": "internal", "tls": tls });
        if let Some(authentication) = authentication(settings, listener) {
            value["authentication"] = authentication;
        }
        value
    };
    source.listeners.brokers.iter().enumerate().map(listener).collect()
}

fn client_auth(listener: &ListenerConfig) -> Option<&str> {
    listener.tls.as_ref()?.get("ssl.client.auth")
}

fn authentication(settings: &Settings, listener: &ListenerConfig) -> Option<Value> {
    let mechanisms = mechanisms(settings, listener);
    if mechanisms.is_empty() {
        return (client_auth(listener) == Some("required")).then(|| json!({ "type": "tls" }));
    }
    if mechanisms.iter().all(|name| name.starts_with("SCRAM-")) {
        return Some(json!({ "type": "scram-sha-512" }));
    }
    let mut config = json!({ "sasl.enabled.mechanisms": mechanisms.join(",") });
    for mechanism in &mechanisms {
        let key = format!("{}.sasl.jaas.config", mechanism.to_ascii_lowercase());
        config[&key] = json!(jaas_entry(settings, listener, mechanism));
        if mechanism == "OAUTHBEARER" {
            // Without a validator, Kafka would accept unsigned tokens. This one accepts none until it is configured.
            config["oauthbearer.sasl.server.callback.handler.class"] =
                json!("io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler");
            config[&key] = json!(
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
                 unsecuredLoginStringClaim_sub=\"unused\" oauth.valid.issuer.uri=\"https://provider.invalid\" \
                 oauth.jwks.endpoint.uri=\"https://provider.invalid/jwks\";"
            );
        }
    }
    Some(json!({ "type": "custom", "sasl": true, "listenerConfig": config }))
}

fn topics(manifest: &Manifest, cluster: &str) -> Vec<Value> {
    let no_topics = BTreeMap::new();
    let topics = manifest.topics.as_ref().unwrap_or(&no_topics);
    let mut taken: BTreeSet<String> = topics.keys().cloned().collect();
    let mut resources = Vec::new();
    for (name, topic) in topics {
        let mut spec = json!({ "partitions": topic.partitions, "replicas": topic.replication_factor });
        if let Some(configs) = topic.configs.as_ref().filter(|configs| !configs.is_empty()) {
            spec["config"] = configs.iter().map(|(key, value)| (key.clone(), config_value(value))).collect();
        }
        let mut own = name.clone();
        if !is_resource_name(name) {
            spec["topicName"] = json!(name);
            let base = resource_name(name, TOPIC_NAME_MAX);
            let mut candidates =
                [base.clone()].into_iter().chain((2..).map(|number| format!("{base}-{number}")));
            own = candidates.find(|candidate| taken.insert(candidate.clone())).unwrap_or_default();
        }
        resources.push(resource("KafkaTopic", &own, Some(cluster), spec));
    }
    resources
}

/// Converts a name to lower-case letters, digits and dashes, with a letter at its start.
fn resource_name(name: &str, max_length: usize) -> String {
    let words = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut name = words.collect::<Vec<_>>().join("-").to_ascii_lowercase();
    if !name.starts_with(|c: char| c.is_ascii_lowercase()) {
        name.insert(0, 'k');
    }
    name.truncate(max_length);
    name.trim_end_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pods_have_valid_names_for_any_cluster_name_and_node_id() {
        let id = "S3ItSW50ZXJjaGFuZ2UtMQ";
        assert_eq!(pool_name("dev", id, "broker", 3), "dev-broker");
        for (length, node) in (1..=64).flat_map(|length| [(length, 1), (length, i32::MAX)]) {
            let cluster = resource_name(&"a".repeat(length), CLUSTER_NAME_MAX);
            let pod = format!("{cluster}-{}-{node}", pool_name(&cluster, id, "controller", node));
            assert!(pod.len() <= POD_NAME_MAX, "{pod}");
        }
    }
}
