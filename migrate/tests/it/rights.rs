//! Compares the checks of rights, and the generated `super.users`, with the verdicts of Apache Kafka 3.9.2.
//!
//! `testdata/README.md` describes `testdata/rights` and the program that records it.

use std::collections::BTreeMap;

use kr_kafka::finding::Severity;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{Facts, Verdict};
use kr_migrate::config::{self, ConfigOptions, Files, Stage};
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::secrets::Mask;
use kr_migrate::tree::{Acl, Stat, Tree};
use serde::Deserialize;
use serde_json::{Value, json};

const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/rights");
const SUPER_USERS: &str = "super.users";

/// Finding for files with which Kafka runs, but gives anonymous clients more access than before.
const WIDER_ACCESS: &str = "S09 blocker";

/// A broker and three controllers, with Kafka's verdict.
#[derive(Clone, Deserialize)]
struct Case {
    name: String,
    broker: BTreeMap<String, String>,
    controller: BTreeMap<String, String>,
    acls: Vec<Value>,
    is_generated: bool,
    /// The value with which Kafka ran, by role.
    super_users: BTreeMap<String, String>,
    kafka: String,
}

fn cases() -> impl Iterator<Item = Case> {
    include_str!("../../testdata/rights/verdicts.jsonl")
        .lines()
        .map(|line| serde_json::from_str(line).expect("a case"))
}

/// Returns a recorded case with other settings on all nodes.
fn changed(name: &str, settings: &[(&str, &str)]) -> Case {
    let mut case = cases().find(|case| case.name == name).expect(name);
    for node in [&mut case.broker, &mut case.controller] {
        node.extend(settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())));
    }
    case
}

impl Case {
    fn tree(&self) -> Tree {
        let mut tree = Tree::default();
        let acls = json!({"version": 1, "acls": self.acls}).to_string();
        for path in ["/kafka-acl", "/kafka-acl/Cluster", "/kafka-acl/Cluster/kafka-cluster"] {
            let data = path.ends_with("cluster").then(|| acls.as_bytes().into());
            tree.create(path, data, Acl::open(), Stat::default()).expect("a valid path");
        }
        tree
    }

    fn generate(&self) -> Files {
        let node = |id: i32, own: &str, settings: &BTreeMap<String, String>| {
            let text =
                format!("inter.broker.listener.name=IN\nzookeeper.connect=zk:2181\nlog.dirs=/{id}\n{own}");
            let mut node = Properties::parse(id.to_string(), text.as_bytes());
            settings.iter().for_each(|(key, value)| node.set(key, &value.replace("{data}", DATA), None));
            node.resolve(|value| (value == "${file:/known:users}").then(|| "User:admin".to_owned()));
            node
        };
        let mut given = vec![node(1, "broker.id=1\nlisteners=IN://127.0.0.1:1\n", &self.broker)];
        given.extend((3001..=3003).map(|id| {
            let own = format!(
                "process.roles=controller\nnode.id={id}\nlisteners=CONTROLLER://127.0.0.1:{id}\n\
                 controller.listener.names=CONTROLLER\n\
                 controller.quorum.voters=3001@127.0.0.1:3001,3002@127.0.0.1:3002,3003@127.0.0.1:3003\n"
            );
            node(id, &own, &self.controller)
        }));
        let model = Model::read(&self.tree());
        let options =
            ConfigOptions { version: "3.9".to_owned(), model: Some(&model), ..ConfigOptions::default() };
        config::files(&given, &options, &Mask::default()).expect("files")
    }

    /// Returns the findings of group S as "S01 blocker", without duplicates.
    fn findings(&self, files: &[Properties], at_least: Severity) -> Vec<String> {
        let (tree, settings) = (self.tree(), Settings::default());
        let model = Model::read(&tree);
        let facts = Facts { zookeeper: Some((&tree, &model)), properties: files, ..Facts::new(&settings, 0) };
        let verdict = Verdict::of(&facts);
        let found =
            verdict.open().filter(|found| found.check.id.starts_with('S') && found.severity() >= at_least);
        let mut found: Vec<String> =
            found.map(|found| format!("{} {}", found.check.id, found.severity().name())).collect();
        found.dedup();
        found
    }
}

fn role(node: &Properties) -> &'static str {
    if node.is_controller() { "controller" } else { "broker" }
}

fn written(files: &Files, stage: Stage) -> Option<&str> {
    files.files.iter().find(|file| file.stage == stage).expect("a file").properties.written(SUPER_USERS)
}

#[test]
fn checks_find_a_blocker_exactly_if_kafka_stops() {
    for case in cases() {
        let mut files = case.generate().migrating();
        files.iter_mut().for_each(|node| node.set(SUPER_USERS, &case.super_users[role(node)], None));
        let is_stopped = case.kafka == "stops";
        let mut found = case.findings(&files, if is_stopped { Severity::Blocker } else { Severity::Error });
        found.retain(|finding| finding != WIDER_ACCESS);
        assert_eq!(!found.is_empty(), is_stopped, "{}: {found:?}", case.name);
    }
    assert!(cases().count() >= 14);
}

#[test]
fn generated_super_users_are_those_with_which_kafka_migrated() {
    for case in cases().filter(|case| case.is_generated) {
        assert_eq!(case.kafka, "migrates", "{}", case.name);
        for node in case.generate().migrating() {
            assert_eq!(
                node.get(SUPER_USERS).unwrap_or_default(),
                case.super_users[role(&node)],
                "{}",
                case.name
            );
        }
    }
}

#[test]
fn generated_files_repair_every_case_unless_they_would_widen_access() {
    for case in cases() {
        let files = case.generate();
        let is_anonymous =
            |stage| written(&files, stage).is_some_and(|users| users.contains("User:ANONYMOUS"));
        let needs_anonymous = is_anonymous(Stage::Finalize) && !is_anonymous(Stage::Migrate);
        let left = Vec::from_iter(needs_anonymous.then_some(WIDER_ACCESS));
        assert_eq!(case.findings(&files.migrating(), Severity::Error), left, "{}", case.name);
    }
}

#[test]
fn brokers_get_super_users_only_if_they_would_refuse_the_controllers() {
    let files = changed("controllers have no rights on the broker", &[]).generate();
    let all = Some("User:broker;User:controller");
    let stages = [Stage::Migrate, Stage::Kraft, Stage::Rollback];
    assert_eq!(stages.map(|stage| written(&files, stage)), [all, all, Some("User:broker")]);
    let case = changed("certificates, with ACLs on the broker", &[]);
    assert_eq!(written(&case.generate(), Stage::Migrate), None);
    assert_eq!(case.findings(&case.generate().migrating(), Severity::Warning), [""; 0]);
}

#[test]
fn anonymous_never_becomes_a_super_user_of_brokers_and_is_a_blocker_on_controllers() {
    let case = changed("anonymous super user", &[(SUPER_USERS, "User:admin")]);
    let files = case.generate();
    assert_eq!(written(&files, Stage::Migrate), Some("User:admin"));
    assert_eq!(written(&files, Stage::Finalize), Some("User:admin;User:ANONYMOUS"));
    assert_eq!(case.findings(&files.migrating(), Severity::Warning), ["S02 blocker", WIDER_ACCESS]);
}

#[test]
fn placeholder_in_super_users_stays() {
    for placeholder in ["${file:/known:users}", "${file:/unknown:users}"] {
        let case = changed("the broker has only an ACL", &[(SUPER_USERS, placeholder)]);
        let files = case.generate();
        let expected = format!("{placeholder};User:broker;User:controller");
        assert_eq!(written(&files, Stage::Controllers), Some(&*expected));
        assert_eq!(files.files[0].properties.is_unresolved(SUPER_USERS), placeholder.contains("unknown"));
        assert_eq!(case.findings(&files.migrating(), Severity::Error), [""; 0]);
    }
}

#[test]
fn unreadable_keystore_is_an_error_until_the_principal_is_declared() {
    const NAME: &str = "generated: certificates and an ACL";
    let missing = ("ssl.keystore.location", "/missing.pem");
    let case = changed(NAME, &[missing]);
    assert!(case.generate().missing[0].contains("kr.node.principal"));
    let without_super_users = case.findings(&case.generate().migrating(), Severity::Blocker);
    assert_eq!(without_super_users, ["S01 blocker"]);
    let case = changed(NAME, &[missing, (SUPER_USERS, "User:CN=kafka")]);
    assert_eq!(case.findings(&case.generate().migrating(), Severity::Error), ["S01 error", "S02 error"]);
    let case = changed(NAME, &[missing, ("kr.node.principal", "User:CN=kafka")]);
    assert_eq!(written(&case.generate(), Stage::Controllers), Some("User:CN=kafka"));
    assert_eq!(case.findings(&case.generate().migrating(), Severity::Warning), [""; 0]);
}

#[test]
fn certificate_without_a_mapping_rule_is_a_blocker() {
    let case = changed(
        "certificates with mapping rules",
        &[("ssl.principal.mapping.rules", "RULE:CN=broker,.*/x/")],
    );
    assert_eq!(case.findings(&case.generate().migrating(), Severity::Error), ["S01 blocker", "S02 blocker"]);
}
