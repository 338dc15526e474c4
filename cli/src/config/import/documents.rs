//! Reads the configuration files of kafkactl, rpk, kcl and kaf.
//!
//! Each function handles the structure of one tool, and gets a document with the pointer to it. [`ClusterEntry`] contains
//! the common parts.

use std::path::Path;

use serde_json::Value;

use super::ImportedContext;
use super::entry::{ClusterEntry, child, scalar};
use crate::config::{property_file, secrets, topic_formats};

/// Reads `contexts.NAME: {brokers, clientID, tls: {..}, sasl: {..}}` and `current-context`, with keys in any case.
pub fn kafkactl(document: &Value, root: &str) -> Vec<ImportedContext> {
    let current = any_case(document, "current-context").and_then(|(_, name)| scalar(name));
    let Some((section, Value::Object(contexts))) = any_case(document, "contexts") else { return Vec::new() };
    let one = |(name, entry): (&String, &Value)| {
        let mut cluster = ClusterEntry::new(entry, &child(&child(root, section), name)).ignoring_case();
        cluster.imported.name = Some(name.clone());
        cluster.imported.is_current =
            current.as_ref().is_some_and(|current| current.eq_ignore_ascii_case(name));
        cluster.imported.servers = cluster.list("brokers");
        cluster.plain("clientID", "client.id");
        if cluster.is_on("tls.enabled") {
            cluster.tls("tls", ["ca", "cert", "certKey", "insecure"]);
            cluster.secret("tls.certKeyPassphrase", "ssl.key.password");
        }
        if cluster.is_on("sasl.enabled") {
            cluster.sasl("sasl", ["mechanism", "username", "password"], "PLAIN");
            if cluster.has("sasl.tokenProvider") {
                cluster
                    .imported
                    .note("its token provider was not imported; see sasl.oauthbearer.token.command");
            }
        }
        kafkactl_records(&mut cluster);
        if cluster.is_on("kubernetes.enabled") {
            cluster.imported.note("that tool connects from inside Kubernetes; kr connects from this machine");
        }
        cluster.finish()
    };
    contexts.iter().map(one).collect()
}

/// Reads the registry, which older releases of kafkactl have in `avro`, the Protobuf files and the partitioner.
fn kafkactl_records(cluster: &mut ClusterEntry<'_>) {
    for (section, url) in [("schemaRegistry", "url"), ("avro", "schemaRegistry")] {
        let has_tls = cluster.is_on(&format!("{section}.tls.enabled"));
        if cluster.registry(&format!("{section}.{url}"), has_tls) {
            cluster.registry_login(section);
            if has_tls {
                cluster.registry_tls(&format!("{section}.tls"), ["ca", "cert", "certKey"]);
            }
            break;
        }
    }

    cluster.imported.format.includes = cluster.paths("protobuf.importPaths");
    cluster.imported.format.proto_files =
        [cluster.paths("protobuf.protosetFiles"), cluster.paths("protobuf.protoFiles")].concat();
    if let Some(name) = cluster.text("producer.partitioner") {
        match topic_formats::partitioner_named(if name == "hash" { "fnv1a" } else { &name }) {
            Ok(partitioner) => cluster.imported.format.partitioner = Some(partitioner),
            Err(_) => cluster
                .imported
                .note(format!("the partitioner {name} is not supported; keys are placed by murmur2")),
        }
    }
}

/// Marks the context that newer releases of kafkactl select in `current-context.yml`.
pub fn select_kafkactl_context(contexts: &mut [ImportedContext], config: &Path) {
    let file = config.with_file_name("current-context.yml");
    let documents =
        property_file::read_secret_file(&file, false).and_then(|text| secrets::documents(&file, &text));
    let Some(current) = documents.ok().and_then(|documents| text(documents.first()?, "current-context"))
    else {
        return;
    };
    for context in contexts {
        context.is_current = context.name.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(&current));
    }
}

/// Reads `profiles: [{name, kafka_api: {brokers, tls: {..}, sasl: {..}}}]` and `current_profile`. Also reads a single
/// profile, and the section `rpk` of `redpanda.yaml`.
pub fn rpk(document: &Value, root: &str) -> Vec<ImportedContext> {
    let read = |profile: &Value, pointer: &str| {
        let mut cluster = ClusterEntry::new(profile, pointer);
        cluster.imported.name = cluster.text("name");
        cluster.imported.servers = cluster.list("kafka_api.brokers");
        // An empty table enables TLS with the CA certificates of the system.
        if cluster.has("kafka_api.tls") {
            let is_old = !cluster.has("kafka_api.tls.ca_file");
            let authority = if is_old { "truststore_file" } else { "ca_file" };
            cluster.tls("kafka_api.tls", [authority, "cert_file", "key_file", "insecure_skip_verify"]);
        }
        if cluster.has("kafka_api.sasl") {
            cluster.sasl("kafka_api.sasl", ["mechanism", "user", "password"], "SCRAM-SHA-256");
        }
        let has_tls = cluster.has("schema_registry.tls");
        if cluster.registry("schema_registry.addresses", has_tls) {
            cluster.registry_tls("schema_registry.tls", ["ca_file", "cert_file", "key_file"]);
            // rpk sends the login of the brokers to the registry too.
            if cluster.has("kafka_api.sasl.user") {
                cluster.imported.set("basic.auth.credentials.source", "SASL_INHERIT");
            }
        }
        cluster.finish()
    };
    for (profile, pointer) in [(document, root.to_owned()), (&document["rpk"], child(root, "rpk"))] {
        if profile["kafka_api"].is_object() {
            return vec![ImportedContext { is_current: true, ..read(profile, &pointer) }];
        }
    }
    let current = text(document, "current_profile");
    let one = |(profile, pointer): (&Value, String)| {
        let imported = read(profile, &pointer);
        ImportedContext { is_current: imported.name == current, ..imported }
    };
    named_elements(document, root, "profiles").into_iter().map(one).collect()
}

/// Reads the contexts in a kcl file: `seed_brokers, tls, sasl` at the top level or in `profiles.NAME`, and
/// `current_profile`. `root` is the JSON pointer to the document.
pub fn kcl(document: &Value, root: &str) -> Vec<ImportedContext> {
    let read_cluster = |entry: &Value, pointer: &str| {
        let mut cluster =
            ClusterEntry::new(entry, pointer).ignoring_case().without(&["profiles", "current_profile"]);
        cluster.imported.servers = cluster.list("seed_brokers");
        if cluster.has("tls") {
            cluster.tls("tls", ["ca_cert_path", "client_cert_path", "client_key_path", "insecure"]);
            if cluster.text("tls.min_version").is_some_and(|version| version.ends_with("1.3")) {
                cluster.imported.set("ssl.enabled.protocols", "TLSv1.3");
            }
        }
        if cluster.has("sasl.method") {
            cluster.sasl("sasl", ["method", "user", "pass"], "PLAIN");
            if cluster.is_on("sasl.is_token") {
                cluster
                    .imported
                    .note("its password is a delegation token: use sasl.jaas.config with tokenauth=true");
            }
        }
        cluster.finish()
    };

    let current = text(document, "current_profile");
    let read_profile = |(name, entry): (&String, &Value)| ImportedContext {
        is_current: current.as_ref() == Some(name),
        name: Some(name.clone()),
        ..read_cluster(entry, &child(&child(root, "profiles"), name))
    };
    let mut found: Vec<ImportedContext> =
        document["profiles"].as_object().into_iter().flatten().map(read_profile).collect();
    if any_case(document, "seed_brokers").is_some() {
        // The cluster at the top level is the current one only if there are no profiles.
        found.push(ImportedContext { is_current: found.is_empty(), ..read_cluster(document, root) });
    }
    found
}

/// Reads `clusters: [{name, brokers, SASL: {..}, TLS: {..}, security-protocol}]` and `current-cluster`.
pub fn kaf(document: &Value, root: &str) -> Vec<ImportedContext> {
    let current = text(document, "current-cluster");
    let one = |(entry, pointer): (&Value, String)| {
        let mut cluster = ClusterEntry::new(entry, &pointer);
        cluster.imported.name = cluster.text("name");
        cluster.imported.is_current = cluster.imported.name == current;
        cluster.imported.servers = cluster.list("brokers");
        let protocol = cluster.text("security-protocol").unwrap_or_default().to_uppercase();
        if cluster.has("TLS") || protocol.ends_with("SSL") {
            cluster.tls("TLS", ["cafile", "clientfile", "clientkeyfile", "insecure"]);
        }
        if cluster.registry("schema-registry-url", false) {
            cluster.registry_login("schema-registry-credentials");
        }
        if cluster.has("SASL") {
            cluster.sasl("SASL", ["mechanism", "username", "password"], "PLAIN");
            cluster.plain("SASL.tokenURL", "sasl.oauthbearer.token.endpoint.url");
            cluster.plain("SASL.clientID", "sasl.oauthbearer.client.credentials.client.id");
            cluster.secret("SASL.clientSecret", "sasl.oauthbearer.client.credentials.client.secret");
            cluster.secret("SASL.token", "sasl.oauthbearer.token");
            let scopes = cluster.list("SASL.scopes");
            if !scopes.is_empty() {
                cluster.imported.set("sasl.oauthbearer.scope", scopes.join(" "));
            }
        }
        cluster.finish()
    };
    named_elements(document, root, "clusters").into_iter().map(one).collect()
}

fn text(value: &Value, key: &str) -> Option<String> {
    scalar(&value[key])
}

/// Finds a key in any case, and returns it as written.
fn any_case<'a>(value: &'a Value, key: &str) -> Option<(&'a String, &'a Value)> {
    value.as_object()?.iter().find(|(name, _)| name.eq_ignore_ascii_case(key))
}

/// Returns the elements of a list with their pointers, which use the name where possible: it survives reordering.
fn named_elements<'a>(document: &'a Value, root: &str, list: &str) -> Vec<(&'a Value, String)> {
    let element = |(index, element): (usize, &'a Value)| {
        let name = text(element, "name").filter(|name| name.parse::<usize>().is_err());
        (element, child(&child(root, list), &name.unwrap_or_else(|| index.to_string())))
    };
    document[list].as_array().into_iter().flatten().enumerate().map(element).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn yaml(text: &str) -> Value {
        kr_text::document::yaml_values(text).unwrap().pop().unwrap_or_default()
    }

    fn pairs(imported: &ImportedContext) -> Vec<(&str, &str)> {
        let secrets = imported
            .secrets
            .iter()
            .map(|secret| (secret.property.as_str(), secret.location.as_deref().unwrap()));
        imported.properties.iter().map(|(key, value)| (key.as_str(), value.as_str())).chain(secrets).collect()
    }

    #[test]
    fn kafkactl_contexts_can_be_imported() {
        let found = kafkactl(
            &yaml(
                "contexts:\n  a/b:\n    brokers: [x:1, 'y:2']\n    tls: {enabled: true, ca: /ca.pem, insecure: true}\n\
            \x20   sasl: {enabled: true, username: u, password: geheim, mechanism: scram-sha512}\n\
            \x20 plain:\n    brokers: [z:3]\n    tls: {enabled: false}\n    sasl: {enabled: false, password: no}\n\
            current-context: plain\n",
            ),
            "",
        );
        assert_eq!(found[0].name.as_deref(), Some("a/b"));
        assert_eq!(found[0].servers, ["x:1", "y:2"]);
        assert_eq!(
            pairs(&found[0]),
            [
                ("security.protocol", "SASL_SSL"),
                ("ssl.ca.location", "/ca.pem"),
                ("enable.ssl.certificate.verification", "false"),
                ("sasl.mechanism", "SCRAM-SHA-512"),
                ("sasl.username", "u"),
                ("sasl.password", "/contexts/a~1b/sasl/password"),
            ]
        );
        assert!(found[1].is_current && found[1].secrets.is_empty() && found[1].properties.is_empty());
    }

    #[test]
    fn rpk_profiles_can_be_imported() {
        let found = rpk(
            &yaml(
                "version: 6\ncurrent_profile: prod\nprofiles:\n- name: local\n  kafka_api: {brokers: [l:1]}\n\
            - name: prod\n  kafka_api:\n    brokers: [p:1]\n    tls: {}\n\
            \x20   sasl: {user: u, password: geheim, mechanism: SCRAM-SHA-256}\n",
            ),
            "",
        );
        assert_eq!(found.len(), 2);
        assert_eq!(pairs(&found[0]), []);
        assert_eq!(
            pairs(&found[1]),
            [
                ("security.protocol", "SASL_SSL"),
                ("sasl.mechanism", "SCRAM-SHA-256"),
                ("sasl.username", "u"),
                ("sasl.password", "/profiles/prod/kafka_api/sasl/password"),
            ]
        );
    }

    #[test]
    fn both_formats_of_kcl_can_be_imported() {
        let old: Value = toml_edit::de::from_str(
            "seed_brokers = [\"a:1\"]\n[tls]\nca_cert_path = \"/ca\"\nclient_cert_path = \"/c\"\nclient_key_path = \"/k\"\n",
        )
        .unwrap();
        assert_eq!(
            pairs(&kcl(&old, "")[0]),
            [
                ("security.protocol", "SSL"),
                ("ssl.ca.location", "/ca"),
                ("ssl.certificate.location", "/c"),
                ("ssl.key.location", "/k"),
            ]
        );
        let new: Value = toml_edit::de::from_str(
            "current_profile = \"p\"\n[profiles.p]\nseed_brokers = [\"a:1\"]\n\
            sasl = { method = \"plain\", user = \"u\", pass = \"geheim\" }\n",
        )
        .unwrap();
        let found = kcl(&new, "");
        assert!(found[0].is_current);
        assert_eq!(found[0].secrets[0].location.as_deref(), Some("/profiles/p/sasl/pass"));
    }

    #[test]
    fn kaf_clusters_can_be_imported() {
        let found = kaf(
            &yaml(
                "current-cluster: a\nclusters:\n- name: a\n  brokers: [a:1]\n  security-protocol: SASL_SSL\n\
            \x20 SASL: {mechanism: OAUTHBEARER, clientID: me, clientSecret: geheim, tokenURL: 'https://idp/t', scopes: [a, b]}\n",
            ),
            "",
        );
        assert_eq!(
            pairs(&found[0]),
            [
                ("security.protocol", "SASL_SSL"),
                ("sasl.mechanism", "OAUTHBEARER"),
                ("sasl.oauthbearer.token.endpoint.url", "https://idp/t"),
                ("sasl.oauthbearer.client.credentials.client.id", "me"),
                ("sasl.oauthbearer.scope", "a b"),
                ("sasl.oauthbearer.client.credentials.client.secret", "/clusters/a/SASL/clientSecret"),
            ]
        );
    }

    #[test]
    fn invalid_documents_give_no_contexts_without_panic() {
        for text in
            ["", "[]", "contexts: 7", "profiles: {a: 1}", "clusters: [1, null]", "contexts: {a: null}"]
        {
            let document = yaml(text);
            for read in [kafkactl, rpk, kcl, kaf] {
                for imported in read(&document, "") {
                    assert!(imported.servers.is_empty(), "{text}");
                }
            }
        }
    }

    #[test]
    fn kafkactl_needs_enabled_and_reads_keys_in_any_case() {
        let text = "Contexts:\n  open: {brokers: 'a:1 b:2', tls: {insecure: true}}\n\
            \x20 mutual: {TLS: {enabled: yes, certkey: /k}, sasl.enabled: true, Sasl: {Password: geheim}}\n";
        let found = kafkactl(&yaml(text), "");
        assert_eq!((found[0].servers.len(), pairs(&found[0]).len()), (2, 0));
        assert_eq!(found[0].notes, ["ignored settings: tls.insecure"]);
        assert_eq!(
            pairs(&found[1]),
            [
                ("security.protocol", "SASL_SSL"),
                ("ssl.key.location", "/k"),
                ("sasl.mechanism", "PLAIN"),
                ("sasl.password", "/Contexts/mutual/Sasl/Password"),
            ]
        );
    }

    #[test]
    fn every_tool_reports_the_settings_that_are_not_imported() {
        let profile =
            "kafka_api: {tls: {truststore_file: /ca}, sasl: {user: u}}\nadmin_api: {addresses: [a]}";
        let found = rpk(&yaml(profile), "");
        assert_eq!(pairs(&found[0])[1..3], [("ssl.ca.location", "/ca"), ("sasl.mechanism", "SCRAM-SHA-256")]);
        assert_eq!(found[0].notes, ["ignored settings: admin_api.addresses"]);
        let found = kcl(&yaml("seed_brokers: [a]\ntls: {server_name: x}\nsasl: {user: u}"), "");
        assert_eq!(found[0].notes, ["ignored settings: tls.server_name, sasl.user"]);
        let found = kaf(
            &yaml("clusters: [{version: '1.0', SASL: '', TLS: null, schema-registry-url: 'https://a:b@c'}]"),
            "",
        );
        assert_eq!(found[0].notes, ["ignored settings: version"]);
        assert_eq!(pairs(&found[0]), [("schema.registry.url", "/clusters/0/schema-registry-url")]);
    }
}
