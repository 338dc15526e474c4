//! Exports in all formats, of clusters that were imported and never started.

use std::os::unix::fs::PermissionsExt;

use kr_devcluster::{SecureMode, UpError};
use kr_kafka::acl::{AclOperation, PatternType, Permission, ResourceType};
use kr_wire::metadata_records::AccessControlEntryRecord;
use serde_json::{Value, json};

use super::*;
use crate::{ExportFormat, Exported, export};

/// Returns a stopped cluster with topics whose names collide in Kubernetes, and two ACLs.
async fn cluster(secure: Option<SecureMode>, properties: &[(&str, &str)]) -> Original {
    let mut original = Original::new();
    original.add_topic("Orders");
    original.set_config(2, "orders", "cleanup.policy", "compact");
    original.set_config(4, "", "log.retention.ms", "1000");
    for (id, principal) in [(1, "User:alice"), (2, "User:*")] {
        let acl = AccessControlEntryRecord {
            id: Uuid::from_u128(id),
            resource_type: ResourceType::Topic.to_wire(),
            resource_name: "ord".to_owned(),
            pattern_type: PatternType::Prefixed.to_wire(),
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read.to_wire(),
            permission_type: Permission::Allow.to_wire(),
        };
        original.records.push(acl.into());
    }
    let properties = properties.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    original.import(&original.write_all(), Spec { secure, properties, ..spec() }, false).await.unwrap();
    original
}

impl Original {
    fn out(&self) -> PathBuf {
        self.home.path().join("out")
    }

    fn export(&self, format: ExportFormat) -> Result<Exported, InterchangeError> {
        export(&self.copy(), &self.state(), format, &self.out(), &Transfer::default())
    }

    fn text(&self, file: &str) -> String {
        fs::read_to_string(self.out().join(file)).unwrap()
    }

    fn properties(&self, node: i32) -> BTreeMap<String, String> {
        kr_text::properties::parse(&self.text(&format!("node-{node}/server.properties")))
            .into_iter()
            .collect()
    }

    fn documents(&self, file: &str) -> Vec<Value> {
        kr_text::document::yaml(&self.text(file)).unwrap()
    }
}

#[tokio::test]
async fn properties_keep_ports_roles_and_settings_but_not_the_timers_of_kr_dev() {
    let original = cluster(None, &[("num.partitions", "7"), ("kr.quotas.enforce", "true")]).await;
    let exported = original.export(ExportFormat::Properties).unwrap();
    let nodes = original.state().nodes;
    let broker = original.properties(6);
    assert_eq!(
        broker["listeners"].split(',').next().unwrap(),
        format!("PLAINTEXT://127.0.0.1:{}", nodes[1].broker_port)
    );
    assert_eq!(broker["controller.quorum.voters"], format!("20@127.0.0.1:{}", nodes[3].controller_port));
    let values =
        ["broker.rack", "num.partitions", "log.retention.ms", "min.insync.replicas"].map(|key| &broker[key]);
    assert_eq!(values, ["rack-6", "7", "1000", "2"]);
    for key in ["kr.quotas.enforce", "broker.session.timeout.ms", "log.retention.check.interval.ms"] {
        assert!(!broker.contains_key(key), "{key}");
    }
    assert!(broker["super.users"].starts_with("User:ANONYMOUS") && exported.warnings[0].contains("ACLs"));
    assert_eq!(
        original.properties(20)["listeners"],
        format!("CONTROLLER://127.0.0.1:{}", nodes[3].controller_port)
    );
    assert!(original.text("cluster.yaml").contains("cleanup.policy: compact"));
    let again = original.export(ExportFormat::Compose).unwrap_err();
    assert!(again.to_string().contains("not empty") && original.out().join("cluster.yaml").exists());
}

#[tokio::test]
async fn advertised_ports_keep_their_distance_to_the_bound_ones() {
    let settings = [
        ("listeners", "PLAINTEXT://:0,OUTER://:7000"),
        ("advertised.listeners", "OUTER://box:8000"),
        ("listener.security.protocol.map", "OUTER:SASL_PLAINTEXT"),
        ("sasl.enabled.mechanisms", "PLAIN"),
        (
            "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"\u{e4}\";",
        ),
    ];
    let original = cluster(None, &settings).await;
    original.export(ExportFormat::Properties).unwrap();
    let (broker, port) = (original.properties(6), original.state().nodes[1].listener_ports["OUTER"]);
    assert!(
        broker["advertised.listeners"].contains(&format!("OUTER://box:{}", port.wrapping_add(1000))),
        "{broker:?}"
    );
    assert_eq!(broker["listener.name.outer.plain.sasl.jaas.config"], settings[4].1);
    assert!(original.text("node-6/server.properties").is_ascii());
}

#[tokio::test]
async fn secured_export_is_private_and_does_not_refer_to_the_cluster() {
    for mode in SecureMode::ALL {
        let original = cluster(Some(mode), &[]).await;
        original.export(ExportFormat::PropertiesWithData).unwrap();
        for (path, content) in files(&original.out()) {
            let text = String::from_utf8_lossy(&content);
            assert!(
                !text.contains(&*original.root().to_string_lossy()) && !path.ends_with("ca.key"),
                "{path:?}"
            );
            let has_secret = text.contains("PRIVATE KEY") || text.contains("password");
            assert!(!has_secret || path.metadata().unwrap().permissions().mode() & 0o77 == 0, "{path:?}");
        }
        let (broker, controller) = (original.properties(5), original.properties(20));
        let login = "listener.name.controller.plain.sasl.jaas.config";
        assert_eq!(broker[login], controller[login]);
        assert_eq!(broker["super.users"], "User:admin;User:kafka-node");
        assert!(Path::new(&broker["ssl.keystore.location"]).exists());
    }
}

#[tokio::test]
async fn data_of_a_running_cluster_is_not_exported() {
    let original = cluster(None, &[]).await;
    let _lock = original.copy().lock().unwrap();
    let refused = original.export(ExportFormat::PropertiesWithData);
    assert!(
        matches!(refused, Err(InterchangeError::Cluster(UpError::InUse { .. }))) && !original.out().exists()
    );
}

#[tokio::test]
async fn compose_file_has_all_files_that_its_containers_read() {
    let original = cluster(Some(SecureMode::Scram), &[]).await;
    original.export(ExportFormat::Compose).unwrap();
    let compose = &original.documents("compose.yaml")[0];
    let content = |name: &str| compose["configs"][name]["content"].as_str().unwrap().replace("$$", "$");
    let settings: BTreeMap<_, _> =
        kr_text::properties::parse(&content("node-5.properties")).into_iter().collect();
    let (service, port) = (&compose["services"]["node-5"], original.state().nodes[0].broker_port);
    assert_eq!(service["ports"], json!([format!("127.0.0.1:{port}:{port}")]));
    assert_eq!(
        settings["advertised.listeners"],
        format!("SASL_SSL://127.0.0.1:{port},REPLICATION://node-5:29092")
    );
    let keystore = json!({ "source": "broker.pem", "target": settings["ssl.keystore.location"] });
    assert!(
        service["configs"].as_array().unwrap().contains(&keystore)
            && content("broker.pem").contains("PRIVATE KEY")
    );
    assert!(original.text("compose.yaml").contains("RULE:^CN=([^,]+).*$$/$$1/"));
    let password = original.text("security/users/admin/password");
    assert!(content("format-options").contains(&format!("SCRAM-SHA-512=[name=admin,password={password}]")));
    assert!(compose["services"]["node-20"]["ports"].is_null());
}

#[tokio::test]
async fn strimzi_resources_have_valid_names_and_report_what_they_lack() {
    let original = cluster(Some(SecureMode::Mtls), &[("broker.session.timeout.ms", "5000")]).await;
    let exported = original.export(ExportFormat::Strimzi).unwrap();
    assert!(exported.warnings.iter().any(|warning| warning.contains("cannot express 1 ACL")), "{exported:?}");
    let cluster = original.documents("kafka.yaml");
    assert_eq!(cluster[0]["metadata"]["annotations"]["strimzi.io/next-node-ids"], "[5, 6, 7]");
    assert_eq!(cluster[1]["spec"]["roles"], json!(["controller"]));
    let kafka = &cluster[2]["spec"]["kafka"];
    assert_eq!(kafka["listeners"][0]["authentication"]["type"], "tls");
    assert_eq!(kafka["authorization"]["superUsers"], json!(["CN=admin"]));
    let config = kafka["config"].as_object().unwrap();
    assert!(
        config.contains_key("broker.session.timeout.ms") && !config.keys().any(|key| key.starts_with("ssl."))
    );
    let topics = original.documents("topics.yaml");
    assert_eq!(
        (&topics[0]["metadata"]["name"], &topics[0]["spec"]["topicName"]),
        (&json!("orders-2"), &json!("Orders"))
    );
    let sources =
        ["topics.yaml", "users.yaml"].map(|file| kr_ops::manifest::Source::new(file, original.text(file)));
    let manifest = kr_ops::manifest::read(sources.into()).unwrap().manifest;
    assert_eq!(manifest.topics.unwrap().keys().collect::<Vec<_>>(), ["Orders", "orders"]);
    assert_eq!(manifest.acls.unwrap().first().unwrap().principal, "User:CN=alice");
}

#[tokio::test]
async fn dynamic_quorum_and_settings_of_single_nodes_are_exported() {
    let original = Original::with_dynamic_quorum();
    let node_properties = [(6, [("num.partitions".to_owned(), "9".to_owned())].into())].into();
    original.import(&original.write_all(), Spec { node_properties, ..spec() }, false).await.unwrap();
    original.export(ExportFormat::Properties).unwrap();
    let (first, second) = (original.properties(5), original.properties(6));
    assert!(
        first.contains_key("controller.quorum.bootstrap.servers")
            && !first.contains_key("controller.quorum.voters")
    );
    assert_eq!((first.get("num.partitions"), &*second["num.partitions"]), (None, "9"));
    let first_snapshot = |node: i32| {
        let dir = original.out().join(format!("node-{node}/data")).join(layout::METADATA_DIR);
        dir.join(layout::snapshot_file(Offset::ZERO, LeaderEpoch(0))).exists()
    };
    assert!(first_snapshot(20) && !first_snapshot(5));
    fs::remove_dir_all(original.out()).unwrap();
    original.export(ExportFormat::Compose).unwrap();
    let services = &original.documents("compose.yaml")[0]["services"];
    assert!(services["node-20"]["command"].to_string().contains("--initial-controllers 20@node-20:"));
    assert!(services["node-5"]["command"].to_string().contains("--no-initial-controllers"));
}
