//! Tests of the readers: each form of document, and the positions in errors.

use std::path::Path;

use kr_kafka::scram::ScramMechanism;

use super::*;
use crate::manifest::model::{Manifest, Object, OffsetPosition};
use crate::manifest::write::to_yaml;

fn manifest(text: &str) -> Manifest {
    read(vec![Source::new("dir/c.yaml", text)]).unwrap_or_else(|errors| panic!("{}", errors[0])).manifest
}

fn errors(text: &str) -> Vec<String> {
    let line = |error: &FileError| {
        error.hint.iter().fold(error.to_string(), |line, hint| format!("{line} ({hint})"))
    };
    read(vec![Source::new("c.yaml", text)]).expect_err(text).iter().map(line).collect()
}

fn acls(manifest: &Manifest) -> Vec<String> {
    manifest.acls.iter().flatten().map(ToString::to_string).collect()
}

const EXPORT: &str = r#"kind: kr.cluster/v1

scope:
  topics: ["*"]
  acls:
    - User:billing*
    - topic: orders*
  except:
    topics: ["*-changelog"]

topics:
  - name: "1.10"
    assign:
      - [1, 2]
      - [2, 3]
  - name: orders
    partitions: 6
    replication_factor: 3
    configs:
      cleanup.policy: compact,delete
      max.compaction.lag.ms: "9223372036854775807"
      min.cleanable.dirty.ratio: 1.0
      preallocate: true
      retention.ms: -1
      segment.ms: 14d

acls:
  - principal: User:*
    deny: [write]
    topic: orders-
    pattern: prefixed
    host: "10.0.0.1"
  - principal: User:billing
    allow: [read, describe]
    topic: orders
  - principal: User:billing
    allow: [describe]
    cluster: true

quotas:
  - user: billing
    client_default: true
    producer_byte_rate: 1MiB
    request_percentage: 12.5

users:
  - name: billing
    password: env:SECRET
    mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512]
    iterations:
      SCRAM-SHA-256: 4096
      SCRAM-SHA-512: 8192
"#;

#[test]
fn blank_configs_list_none_in_both_formats() {
    let strimzi =
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: a}\nspec:\n  config:\n";
    for text in ["- name: a\n  configs:\n", strimzi] {
        assert_eq!(manifest(text).topics.unwrap()["a"].configs, Some([].into()), "{text}");
    }
}

#[test]
fn blank_field_is_an_error_and_omitted_field_is_not() {
    let strimzi_topic =
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata: {name: a}\nspec:\n  config:\n  ";
    for (start, keys) in [
        (
            "topics:\n  - name: a\n    configs:\n    ",
            &["partitions", "replication_factor", "replicas", "assign"][..],
        ),
        ("users:\n  - name: a\n    ", &["password", "mechanisms", "iterations"]),
        ("records:\n  - topic: a\n    file: a.txt\n    ", &["format", "key_delimiter", "key_field"]),
        ("offsets:\n  - group: g\n    topic: a\n    offset: 1\n    ", &["partition"]),
        ("scope:\n  topics: [a]\n  except:\n    users: [b]\n    ", &["topics"]),
        (strimzi_topic, &["partitions", "replicas", "topicName"]),
    ] {
        manifest(start);
        for key in keys {
            let found = errors(&format!("{start}{key}:\n"));
            let position = format!("c.yaml:{}:", start.lines().count());
            assert!(
                found[0].starts_with(&position) && found[0].contains("the value is missing"),
                "{found:?}"
            );
        }
    }
}

#[test]
fn written_file_is_read_back_as_yaml_and_as_json() {
    let read = manifest(EXPORT);
    assert_eq!(to_yaml(&read, &[]), format!("{FIRST_LINE}\n{EXPORT}\n{LAST_LINE}\n"));
    assert_eq!(manifest(&crate::manifest::write::to_json(&read).to_string()), read);
}

#[test]
fn values_may_have_units_and_be_lists() {
    let read = manifest(
        "topics:\n- name: a\n  replication-factor: '3'\n  partitions: 2.0\n  configs: {retention.ms: 7d, segment.ms: 6.048e+08, cleanup.policy: [compact, delete]}\n\
         acls:\n- {principal: [a, 'Group:b'], allow: Read, topic: t, group: g}\n\
         quotas:\n- {ip_default: true, connection-creation-rate: 5}\n- {user: a, producer_byte_rate: 1MiB/s}\n\
         users:\n- name: a\n\
         records:\n- {topic: a, file: a.txt, key_delimiter: ':'}\noffsets:\n- {group: g, topic: a, offset: latest}\n",
    );
    let topic = &read.topics.as_ref().unwrap()["a"];
    assert_eq!((topic.partitions, topic.replication_factor), (Some(2), Some(3)));
    let values: Vec<_> = topic.configs.iter().flatten().map(|(_, value)| value.as_str()).collect();
    assert_eq!(values, ["compact,delete", "604800000", "604800000"]);
    assert_eq!(acls(&read).len(), 4);
    assert_eq!(acls(&read)[1], "allow User:a read on topic \"t\"");
    let quotas: Vec<f64> =
        read.quotas.iter().flatten().flat_map(|(_, values)| values.values().copied()).collect();
    assert_eq!(quotas, [5.0, 1_048_576.0]);
    assert_eq!(read.users.unwrap()["a"].credentials, [(ScramMechanism::Sha512, None)].into());
    assert_eq!(read.records[0].path, Path::new("dir/a.txt"));
    assert_eq!(read.offsets[0].position, OffsetPosition::Latest);
}

#[test]
fn json_may_have_pairs_of_escapes() {
    let read = manifest(r#"{"users": [{"name": "\u00e4\ud83d\uDE00 \\ud83d"}]}"#);
    assert_eq!(read.users.unwrap().keys().collect::<Vec<_>>(), ["ä😀 \\ud83d"]);
}

#[test]
fn section_without_a_list_is_not_managed() {
    let read = manifest("topics:\nacls: []\n");
    assert!(read.topics.is_none() && read.quotas.is_none());
    assert_eq!(read.acls, Some([].into()));
}

#[test]
fn lists_of_topics_can_share_settings_and_be_in_several_documents() {
    let text = "- &a {name: b, replicas: 2, configs: &c {retention.ms: 5, preallocate: true}}\n\
        - {<<: *a, name: 1.10, configs: {<<: *c, retention.ms: 6}}\n---\nname: a\nassign: 1:2,2:3\n";
    let loaded = read(vec![Source::new("c", text)]).unwrap();
    assert_eq!(loaded.topic_order, ["b", "1.10", "a"]);
    let topics = loaded.manifest.topics.unwrap();
    assert_eq!(topics["1.10"].replication_factor, Some(2));
    assert_eq!(topics["1.10"].configs.as_ref().unwrap().values().collect::<Vec<_>>(), ["true", "6"]);
    assert_eq!(topics["a"].assignment, [[1, 2], [2, 3]]);
}

#[test]
fn output_of_commands_gives_topics_with_their_own_configs_and_acls() {
    let described = "kind: kr.topic.describe/v1\nitems:\n- {name: __consumer_offsets, internal: true}\n\
        - name: a\n  replication_factor: 3\n  partitions: [{partition: 0}, {partition: 1}]\n  configs:\n\
        \x20 - {name: retention.ms, value: '5', source: topic}\n  - {name: segment.ms, value: '6', source: default}\n\
        \x20 - {name: leader.replication.throttled.replicas, value: '0:1', source: topic}\n";
    let listed = "kind: kr.topic.list/v1\nitems:\n- {name: a, partitions: 2, replication_factor: 3, overrides: {retention.ms: '5'}}";
    let wanted = manifest("- {name: a, partitions: 2, replicas: 3, configs: {retention.ms: 5}}");
    assert_eq!((&manifest(described), &manifest(listed)), (&wanted, &wanted));
    let listed = r#"{"items": [{"principal": "User:a", "permission": "deny", "operation": "describe-configs",
        "resource_type": "topic", "resource_name": "t-", "pattern": "prefixed", "host": "10.0.0.1"}]}"#;
    assert_eq!(
        acls(&manifest(listed)),
        ["deny User:a describe-configs on topic prefix \"t-\" from 10.0.0.1"]
    );
}

#[test]
fn strimzi_resources_mean_what_its_operators_make_of_them() {
    let text = "\
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: resource, labels: {strimzi.io/cluster: c}}
spec: {topicName: My_Topic, partitions: 3, replicas: 2, config: {retention.ms: 7200000}}
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
---
apiVersion: v1
kind: List
items:
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaUser
  metadata: {name: app}
  spec:
    authentication: {type: tls}
    authorization:
      type: simple
      acls:
      - {resource: {type: transactionalId, name: tx-, patternType: prefix}, operations: [Write, Describe]}
      - {resource: {type: cluster}, operation: IdempotentWrite, type: deny, host: 10.0.0.1}
    quotas: {producerByteRate: 1024}
- {apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: b}, spec: {authentication: {type: scram-sha-512}}}
";
    let loaded = read(vec![Source::new("c", text)]).unwrap();
    assert_eq!(loaded.skipped[0].to_string(), "c:7: kind: Kafka is neither KafkaTopic nor KafkaUser");
    let wanted = manifest(
        "topics: [{name: My_Topic, partitions: 3, replicas: 2, configs: {retention.ms: 2h}}]\n\
         acls:\n- {principal: CN=app, allow: [write, describe], transactional_id: tx-, pattern: prefixed}\n\
         - {principal: CN=app, deny: idempotent-write, cluster: true, host: 10.0.0.1}\n\
         quotas: [{user: CN=app, producer_byte_rate: 1KiB}]\nusers: [{name: b}]",
    );
    assert_eq!(loaded.manifest, wanted);
}

#[test]
fn errors_name_file_line_and_field() {
    for (text, wanted) in [
        (
            "topics:\n- name: a\n- name: b\n  partitions: six",
            "c.yaml:4: topics[1].partitions: `six` is not a whole",
        ),
        (
            "topics:\n- name: a\n  partition: 1",
            "c.yaml:3: topics[0].partition: unknown field (did you mean partitions?)",
        ),
        ("# x\n---\n---\nname: a\n---\n\ntopic: []", "c.yaml:7: topic: unknown field (did you mean topics?)"),
        ("- name: a\n- partitions: 1", "c.yaml:2: [1]: name is missing"),
        ("- name: a\n---\n- name: a", "c.yaml:3: [0]: duplicate topic \"a\"; the first is at c.yaml:1: [0]"),
        ("- name: a b", "c.yaml:1: [0].name: \"a b\" is not a valid topic name"),
        (
            "- name: a\n  configs:\n    retention.ms:\n",
            "c.yaml:3: [0].configs.retention.ms: expected a single value",
        ),
        ("- name: a\n  configs: {a: 1, a: 2}", "duplicate key \"a\""),
        ("- name: a\n  assign: '1:2'\n  partitions: 1", "c.yaml:3: [0].partitions: assign already defines"),
        ("- name: a\n  assign: [[]]", "c.yaml:2: [0].assign[0]: the list is empty"),
        ("- name: a\n  assign: [[1, 1]]", "partition 0 has a broker twice"),
        ("topics:\n  a: {}", "c.yaml:1: topics: expected a list, but found a mapping"),
        ("topics:\n\t- name: a", "(indent with spaces"),
        ("topics:\n\u{a0}\u{a0}- name: a", "(replace the non-breaking spaces"),
        ("kind:\u{a0}kr.cluster/v1\n\ntopics: []", "(replace the non-breaking spaces"),
        ("- name: a\n  partitions: {{ .Values.count }}", "(the file is a template"),
        ("scope:\n  topics: [*]", "(put a value that begins with * in quotes"),
        ("scope: {topics: a*}\ntopics:\n- name: b", "c.yaml:3: topics[0]: topic \"b\" is outside the scope"),
        (
            "scope:\n  acls:\n  - principal: a\n    topic:",
            "c.yaml:4: scope.acls[0].topic: the value is missing",
        ),
        (
            "acls:\n- principal: a\n  topic: t\n  allow:\n  - read\n  - reed",
            "c.yaml:6: acls[0].allow[1]: `reed` is not",
        ),
        ("acls:\n- {principal: a, allow: read}", "c.yaml:2: acls[0]: the resource is missing"),
        (
            "acls:\n- principal: a\n  allow: read\n  topic: t\n  host:",
            "c.yaml:5: acls[0].host: the value is missing",
        ),
        ("quotas:\n- {ip: 10.0.0.1, producer_byte_rate: 1}", "this is not a quota for ip"),
        ("quotas:\n- {user: a, request_percentage: 0}", "`0` is not a positive number"),
        (
            "users:\n- name: a\n  iterations: 10",
            "c.yaml:3: users[0].iterations: `10` is not a whole number from 4096",
        ),
        ("kind: kr.cluster/v2", "c.yaml:1: kind: this version cannot read `kr.cluster/v2`"),
        (
            "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopics",
            "c.yaml:2: kind: only KafkaTopic and KafkaUser",
        ),
        ("just text", "c.yaml:1: expected a mapping"),
    ] {
        assert!(errors(text)[0].contains(wanted), "{text}\n{:?}", errors(text));
    }
}

#[test]
fn each_wrong_entry_is_reported() {
    assert_eq!(errors("topics:\n- name: a/\n- name: b\n- name: c/\nusers:\n- {}").len(), 3);
}

/// Returns true if the files can be read, and nothing forbids pruning.
fn is_complete(texts: &[&str]) -> bool {
    let loaded = read(texts.iter().map(|text| Source::new("c", *text)).collect());
    loaded.is_ok_and(|loaded| loaded.incomplete.is_empty() && loaded.truncated.is_empty())
}

#[test]
fn no_cut_of_an_export_is_complete() {
    let yaml = to_yaml(&manifest(EXPORT), &["A comment.".to_owned()]);
    let json = serde_json::to_string_pretty(&crate::manifest::write::to_json(&manifest(EXPORT))).unwrap();
    for whole in [yaml.trim_end(), &json] {
        assert!(is_complete(&[whole]));
        for end in 0..whole.len() {
            assert!(!is_complete(&[&whole[..end]]), "{}", &whole[..end]);
        }
    }
    let other = to_yaml(&manifest("topics: [{name: other}]"), &[]);
    assert!(is_complete(&[&format!("{other}---\n{yaml}")]));
    assert!(!is_complete(&[&format!("{}---\n{yaml}", other.replace(LAST_LINE, ""))]));
    let (start, _) = yaml.split_once("d\n\nacls").unwrap();
    assert!(errors(start)[0].starts_with("c.yaml: the file is cut off"));
}

#[test]
fn edited_export_and_export_of_an_earlier_release_are_complete() {
    assert!(is_complete(&[EXPORT]));
    assert!(is_complete(&[&(to_yaml(&manifest(EXPORT), &[]) + "  - name: appended\n")]));
}

#[test]
fn input_that_may_have_declared_objects_is_incomplete() {
    let scope = "scope: {topics: '*'}\ntopics: []";
    for text in [
        "",
        "# a comment\n---\n",
        "{}",
        "kind: kr.cluster/v1",
        "topics:",
        "topics:\nacls: []",
        "topics:\n---\nacls: []",
        "apiVersion: kafka.strimzi.io/v1\nkind: Topic",
        "apiVersion: template.openshift.io/v1\nkind: Template",
        "apiVersion: v1\nkind: List\nitems: []",
        "apiVersion: v1\nkind: ConfigMap\ndata: {a: 'kind: KafkaTopic'}",
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [../base]",
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [lost.yaml]",
        "apiVersion: kafka.jikkou.io/v1\nkind: KafkaPrincipalAuthorization",
        "kind: kr.topic.list/v1\nitems: []\nincomplete: [{message: topics may be missing}]",
    ] {
        let loaded = read(vec![Source::new("scope", scope), Source::new("c", text)]).expect(text);
        assert_eq!(loaded.incomplete.len(), 1, "{text}");
    }
    for text in [
        "[]",
        "topics: []\nacls:",
        "scope: {topics: a}",
        "---\n# Source: empty.yaml\n---\napiVersion: kafka.strimzi.io/v1\nkind: Kafka",
        "apiVersion: v1\nkind: ConfigMap\ndata: {metrics: 'rules: []'}",
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [Cargo.toml]",
        "kind: kr.topic.list/v1\nitems: []\nerrors: []",
    ] {
        assert!(is_complete(&[scope, text]), "{text}");
    }
}

#[test]
fn files_of_other_tools_are_recognized() {
    for (tool, text) in [
        (
            "Jikkou",
            "apiVersion: kafka.jikkou.io/v1beta2\nkind: KafkaTopicList\nitems: [{spec: {}}, {spec: {}}]",
        ),
        ("Jikkou", "apiVersion: 'kafka.jikkou.io/v1beta2'\nitems:\n{% for name in values.names %}"),
        ("topicctl", "meta: {name: a, cluster: c}\nspec: {partitions: 1}"),
        ("JulieOps", "context: c\nprojects: [{name: p}]"),
        ("kafka-gitops", "topics: {a: {partitions: 1, replication: 1}}"),
        ("kafka-gitops", "services: {app: {type: application}}"),
        ("Terraform", "resource \"kafka_topic\" \"a\" {\n  name = \"a\"\n}\n"),
        ("Terraform", "{\"resource\": {\"kafka_topic\": {}}}"),
    ] {
        let errors = errors(text);
        assert!(
            errors.len() == 1 && errors[0].contains(tool) && errors[0].contains("`kr export`"),
            "{errors:?}"
        );
    }
}

fn strimzi(kind: &str, metadata: &str, rest: &str) -> String {
    format!("---\n{{apiVersion: kafka.strimzi.io/v1, kind: {kind}, metadata: {{{metadata}}}, {rest}}}\n")
}

#[test]
fn strimzi_resources_that_are_not_reconciled_are_neither_declared_nor_pruned() {
    let (unmanaged, paused) = ("strimzi.io/managed: 'false'", "strimzi.io/pause-reconciliation: 'True'");
    let text = [
        "scope: {topics: '*', acls: '*', users: '*'}\n".to_owned(),
        strimzi("KafkaTopic", &format!("name: x, annotations: {{{unmanaged}}}"), "spec: {topicName: a}"),
        strimzi("KafkaTopic", &format!("name: b, annotations: {{{paused}}}"), "spec: {}"),
        strimzi("KafkaTopic", "name: c, deletionTimestamp: now", "spec: {}"),
        // To rename a resource, users leave the old one unmanaged.
        strimzi("KafkaTopic", &format!("name: d, annotations: {{{unmanaged}}}"), "spec: {}"),
        strimzi("KafkaTopic", "name: y, annotations: {strimzi.io/managed: 'true'}", "spec: {topicName: d}"),
        strimzi("KafkaTopic", "name: z", "spec: {topicName: __consumer_offsets}"),
        strimzi(
            "KafkaUser",
            &format!("name: u, annotations: {{{paused}}}"),
            "spec: {quotas: {producerByteRate: 1}}",
        ),
    ];
    let mut loaded = read(vec![Source::new("c", text.concat())]).unwrap();
    loaded.skip_internal_topics();
    assert_eq!((loaded.skipped.len(), loaded.incomplete.len()), (6, 0));
    let Manifest { scope, topics, quotas, .. } = loaded.manifest;
    assert!(topics.unwrap().keys().eq(["d"]) && quotas.is_none());
    let pruned = ["a", "b", "c", "x"].map(|name| scope.may_prune(&Object::Topic(name.to_owned())));
    assert_eq!(pruned, [false, false, false, true]);
    assert!(!scope.may_prune(&Object::User("u".to_owned())));
    let acls = manifest("acls: [{principal: [CN=u, u, v], allow: read, topic: a}]").objects(Section::Acls);
    assert_eq!(acls.iter().map(|acl| scope.may_prune(acl)).collect::<Vec<_>>(), [false, false, true]);
}

#[test]
fn strimzi_resources_of_several_clusters_or_with_a_new_topic_name_are_reported() {
    let topic = |name, cluster| {
        strimzi("KafkaTopic", &format!("name: {name}, labels: {{strimzi.io/cluster: {cluster}}}"), "spec: {}")
    };
    let mixed = |text: String| read(vec![Source::new("c", text)]).unwrap().mixed_clusters();
    assert!(mixed(topic("a", "east") + &topic("b", "east")).is_none());
    assert!(mixed(topic("a", "east") + &topic("b", "west")).unwrap().to_string().ends_with("east,west"));
    assert!(errors(&(topic("a", "east") + &topic("a", "west")))[0].contains("different Strimzi clusters"));
    assert!(
        errors(&strimzi("KafkaTopic", "name: a", "status: {topicName: b}"))[0].contains("cannot be renamed")
    );
}

#[test]
fn limits_hold_for_all_files_together() {
    let names = |count: usize| (0..count).map(|number| format!("n{number}")).collect::<Vec<_>>().join(",");
    let long = "x".repeat(10_000);
    for (text, unit) in [
        (format!("acls: [{{principal: [{0}], allow: read, topic: [{0}]}}]", names(360)), "ACLs"),
        (
            format!("acls: [{{principal: {long}, allow: read, topic: [{}]}}]", names(2000)),
            "bytes of names in ACLs",
        ),
        ("- {name: NAME, partitions: 1500000}".to_owned(), "partitions"),
        (format!("scope: {{topics: [{}]}}", names(6000)), "patterns in scopes"),
        (format!("x-a: [&a {long}{}]", ", *a".repeat(1000)), "bytes from aliases"),
    ] {
        let files =
            |count| (0..count).map(|n| Source::new("c", text.replace("NAME", &format!("t{n}")))).collect();
        assert!(read(files(1)).is_ok(), "{unit}");
        let errors = read(files(3)).map(drop).unwrap_err();
        assert!(errors.len() == 1 && errors[0].to_string().ends_with(unit), "{}", errors[0]);
    }
}

#[test]
fn factor_of_a_listing_is_not_replaced_silently() {
    let listing = |factor: i16, highest: &str| {
        format!(
            "kind: kr.topic.list/v1\nitems: [{{name: t, partitions: 2, replication_factor: {factor}, \
             highest_replication_factor: {highest}}}]"
        )
    };
    let result = |factor, highest| {
        let loaded = read(vec![Source::new("l.yaml", listing(factor, highest))]).unwrap();
        (loaded.manifest.topics.unwrap()["t"].replication_factor, loaded.skipped.len())
    };
    assert_eq!(
        [result(2, "3"), result(3, "3"), result(4, "null")],
        [(Some(3), 1), (Some(3), 0), (Some(4), 0)]
    );
    assert!(errors(&listing(4, "3"))[0].contains("remove highest_replication_factor"));
}
