//! Tests of one cluster file for several environments: defaults, variables, extension fields and `kr apply --check`.

mod model;
mod omissions;
mod random;

use std::process::{Output, Stdio};

use serde_json::{Value, json};

use super::{User, text, words};

const USAGE: i32 = 2;

const SHARED_FILE: &str = r#"
scope:
  topics: ["${STAGE}.*"]
  x-note: ${UNSET}
  except: {topics: [scratch], x-note: }
defaults:
  partitions: 2
  replication_factor: ${REPLICAS:-1}
  configs: {retention.ms: "${RETENTION:-7d}", segment.ms: 1d, x-note: {a: "${UNSET}"}}
  x-note:
topics:
  - name: ${STAGE}.orders
    partitions: ${ORDER_PARTITIONS}
    configs: {segment.ms: 1h}
    x-owner: ${UNSET}
  - name: ${STAGE}.plain
  - name: ${STAGE}.placed
    assign: [[1]]
acls:
  - {principal: "${STAGE}-app", allow: "${OPERATION:-read}", topic: t, x-note: }
quotas:
  - {user: app, request_percentage: "${SHARE:-50}", x-peak_rate: high}
users:
  - {name: app, iterations: {SCRAM-SHA-512: "${ITERATIONS:-4096}", x-note: a}, x-note: a}
offsets:
  - {group: g, topic: "${STAGE}.orders", offset: "${OFFSET:-0}", x-note: a}
records:
  - {topic: "${STAGE}.plain", file: "${STAGE}.env", x-note: a}
"#;

const TEST_ENV: &str = "STAGE=test\nORDER_PARTITIONS=3\nRETENTION=14d\n";

impl User {
    /// Runs a line in the home directory, with further variables.
    fn kr_with(&self, variables: &[(&str, &str)], line: &str) -> Output {
        let mut command = self.command(&words(line));
        command.current_dir(self.home.path()).envs(variables.iter().copied());
        command.stdin(Stdio::null()).output().expect("kr runs")
    }

    /// Returns the JSON document of a line, which must end with this exit code.
    fn document(&self, variables: &[(&str, &str)], line: &str, exit: i32) -> Value {
        let output = self.kr_with(variables, &format!("{line} -o json"));
        assert_eq!(output.status.code(), Some(exit), "kr {line}: {output:?}");
        serde_json::from_slice(&output.stdout).expect("the output is JSON")
    }

    /// Returns all that a check of an invalid file prints.
    fn mistakes(&self, content: &str, variables: &[(&str, &str)]) -> String {
        self.file("c.yaml", content);
        let output = self.kr_with(variables, "apply c.yaml --check -o json");
        assert_eq!(output.status.code(), Some(USAGE), "{content}: {output:?}");
        text(&output.stdout) + &text(&output.stderr)
    }

    fn with_shared_file() -> Self {
        let user = Self::new();
        user.file("c.yaml", SHARED_FILE);
        user.file("test.env", TEST_ENV);
        user
    }
}

#[test]
fn check_resolves_defaults_and_variables_without_a_cluster() {
    let user = User::with_shared_file();
    user.file("later.env", "RETENTION=1d\nREPLICAS=3\n");

    let line = "apply c.yaml --check --env-file test.env --env-file later.env";
    user.document(&[("REPLICAS", "2")], line, 2);
    let checked = user.document(&[("REPLICAS", "3")], line, 0);

    let configs = |segment: &str| json!({"retention.ms": "86400000", "segment.ms": segment});
    let expected = json!([
        {"name": "test.orders", "partitions": 3, "replication_factor": 3, "assign": null, "configs": configs("3600000")},
        {"name": "test.placed", "partitions": 1, "replication_factor": 1, "assign": [[1]], "configs": configs("86400000")},
        {"name": "test.plain", "partitions": 2, "replication_factor": 3, "assign": null, "configs": configs("86400000")},
    ]);
    assert_eq!(checked["items"], expected);
}

#[test]
fn schema_accepts_defaults_variables_and_extension_fields() {
    let schema: Value = serde_json::from_str(&User::new().done(&words("export --schema"))).unwrap();
    let schema = jsonschema::validator_for(&schema).unwrap();

    schema.validate(&serde_norway::from_str(SHARED_FILE).unwrap()).unwrap();
    assert!(!schema.is_valid(&json!({"topics": [{"name": "a", "partitions": "six"}]})));
}

#[test]
fn defaults_stay_in_their_file() {
    let user = User::new();
    user.file("all/a.yaml", "defaults: {partitions: 5, configs: {retention.ms: 1}}\ntopics: [{name: a}]");
    user.file("all/b.yaml", "topics: [{name: b}]");

    let other = &user.document(&[], "apply all --check", 0)["items"][1];
    assert!(other["partitions"].is_null() && other["configs"].is_null(), "{other}");

    user.file("all/defaults.yaml", "defaults: {partitions: 5}");
    assert_eq!(user.document(&[], "apply all --check", USAGE)["errors"][0]["target"], "all/defaults.yaml");
}

#[test]
fn mistakes_name_their_file_and_line() {
    let user = User::new();
    let variables = [("EMPTY", ""), ("YAML", "1\n    replication_factor: 2")];
    for (last_line, expected) in [
        ("partitions: ${UNSET}", "c.yaml:3: topics[0].partitions: variable UNSET is not set"),
        ("partitions: 1${EMPTY}", "variable EMPTY is empty"),
        ("partitions: ${EMPTY}", "c.yaml:3: topics[0].partitions: the value is missing"),
        ("configs: ${EMPTY:-}", "c.yaml:3: topics[0].configs: the value is missing"),
        ("partitions: ${YAML}", "is not a whole number"),
        ("configs: {retention.ms: ${EMPTY}}", "put a value with a variable in quotes"),
        ("assign: [[${EMPTY}]]", "put a value with a variable in quotes"),
        ("configs: {retention.ms: soon}", "c.yaml:3: topics[0].configs.retention.ms: `soon` is not valid"),
        ("configs: {cleanup.policy: compcat}", "compact, delete"),
        ("configs: {retentoin.ms: 1}", "did you mean retention.ms?"),
        ("configs: {retention.hours: 1}", "did you mean retention.ms?"),
        ("\ndefaults: {configs: {segment.ms: 0}}", "c.yaml:4: defaults.configs.segment.ms"),
        ("\nquotas: [{user: a, producer_bytes_rate: 1}]", "did you mean producer_byte_rate?"),
    ] {
        let output = user.mistakes(&format!("topics:\n  - name: a\n    {last_line}\n"), &variables);
        assert!(output.contains(expected), "{last_line}: {output}");
    }
}

#[test]
fn configs_of_other_brokers_pass_the_check() {
    let user = User::new();
    let configs =
        "confluent.key.schema.validation: '${ON}', segment.bytes: 1024, message.format.version: 2.8";
    user.file("c.yaml", &format!("topics: [{{name: a, configs: {{{configs}}}}}]"));

    user.document(&[("ON", "true")], "apply c.yaml --check", 0);
}

#[test]
fn empty_default_is_refused_only_in_a_scope() {
    let user = User::new();
    let variables = [("TEAM", "")];
    for scope in [
        "topics: ['${TEAM}*']",
        "topics: '${TEAM}'",
        "topics: '${UNSET:-}*'",
        "acls: [{principal: a, topic: '${TEAM}'}]",
        "topics: '*', except: {topics: '${TEAM:-}.keep'}",
    ] {
        let output = user.mistakes(&format!("scope: {{{scope}}}\ntopics: []"), &variables);
        assert!(output.contains("is empty"), "{scope}: {output}");
    }

    user.file("c.yaml", "scope: {topics: '${TEAM:-a}*'}\ntopics: [{name: '${TEAM:-}a'}]");
    assert_eq!(user.document(&variables, "apply c.yaml --check --prune", 0)["items"][0]["name"], "a");
}

#[test]
fn secret_in_a_variable_is_never_printed() {
    let user = User::new();
    for content in [
        "users: [{name: a, password: '${PW}'}]",
        "users: [{name: a, pasword: '${PW}'}]",
        "topics: [{name: a, configs: {plugin.password: '${PW}'}}]",
    ] {
        let output = user.mistakes(content, &[("PW", "cmd:hunter2")]);
        assert!(!output.contains("hunter2"), "{output}");
    }

    user.file("a.env", "PW=pa$hunter2\nSTAGE=a\n");
    for (content, exit) in [
        ("topics: [{name: '${STAGE}'}]", 0),
        ("topics: [{name: '${PW}'}]", USAGE),
        ("users: [{name: a, password: 'env:PW'}]", USAGE),
        ("users: [{name: a, password: 'cmd:vault read ${STAGE}/a'}]", USAGE),
    ] {
        user.file("c.yaml", content);
        let output = user.kr_with(&[], "apply c.yaml --check --env-file a.env");
        assert!(
            output.status.code() == Some(exit) && !format!("{output:?}").contains("hunter2"),
            "{output:?}"
        );
    }
}

#[test]
fn saved_plan_has_resolved_values_and_no_secret() {
    let user = User::with_cluster_file("topics: []", &[]);
    user.file(
        "c.yaml",
        "topics: [{name: '${STAGE}.a'}]\nusers: [{name: a, password: 'cmd:echo ${PW} $HOME$1'}]",
    );
    user.file("test.env", TEST_ENV);
    let secret = [("PW", "hunter2")];

    user.document(&secret, "apply c.yaml --env-file test.env --plan-out plan.json", 0);
    let plan = std::fs::read_to_string(user.home.path().join("plan.json")).unwrap();
    assert!(plan.contains("cmd:echo ${PW} $HOME$1") && !plan.contains("hunter2"), "{plan}");

    user.document(&secret, "apply --plan plan.json --yes", 0);
    assert_eq!(user.done(&words("topic list -o name")), "test.a\n");
}

#[test]
fn output_of_commands_and_strimzi_resources_have_no_variables() {
    let user = User::new();
    for content in [
        "kind: kr.topic.list/v1\nitems: [{name: a, partitions: 1, overrides: {k: '${A} $${A}'}}]",
        "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: a}, spec: {config: {k: '${A} $${A}'}}}",
    ] {
        user.file("c.yaml", content);
        let checked = user.document(&[("A", "a")], "apply c.yaml --check", 0);
        assert_eq!(checked["items"][0]["configs"]["k"], "${A} $${A}");
    }
}

#[test]
fn every_reader_of_cluster_files_takes_an_env_file() {
    let user = User::with_shared_file();
    user.file("other.env", "STAGE=other\nORDER_PARTITIONS=1\n");

    let kr = env!("CARGO_BIN_EXE_kr");
    let run = user
        .kr_with(&[], &format!("dev run -n 1 --file c.yaml --env-file test.env -- {kr} topic list -o name"));
    assert_eq!(text(&run.stdout), "test.orders\ntest.placed\ntest.plain\n", "{run:?}");

    user.document(&[], "dev up -d -n 1 --port 0 --file c.yaml --env-file test.env", 0);
    user.document(&[], "diff c.yaml --env-file test.env", 0);
    user.document(&[], "diff c.yaml --env-file other.env", 3);

    user.document(&[], "topic create --file c.yaml --env-file other.env", 0);
    user.document(&[], "acl add --file c.yaml --env-file other.env --yes", 0);
    user.document(&[], "diff c.yaml --env-file other.env", 0);
}

#[test]
fn options_without_an_effect_are_refused() {
    let user = User::with_shared_file();
    let check = "apply c.yaml --env-file test.env --check";
    let with_check = ["--dry-run", "--yes", "--unsafe", "--throttle 1MiB", "--plan-out p", "-b 127.0.0.1:1"];
    let without_file = ["topic create a", "diff a:1 b:1", "apply --plan p", "dev up -d --port 0"];

    let lines = with_check.map(|option| format!("{check} {option}")).into_iter();
    for line in lines.chain(without_file.map(|line| format!("{line} --env-file test.env"))) {
        let output = user.kr_with(&[], &line);
        let option = if line.contains("--check") { "--check" } else { "--env-file" };
        assert!(output.status.code() == Some(USAGE) && text(&output.stderr).contains(option), "{output:?}");
    }
    user.document(&[], check, 0);
}

#[test]
fn export_has_units_in_yaml_and_numbers_in_json() {
    let file = "topics: [{name: a, configs: {retention.ms: 1209600000, segment.bytes: 536870912, segment.ms: 1000001}}]\n\
        quotas: [{user: a, producer_byte_rate: 1048576}]";
    let user = User::with_cluster_file(file, &[]);

    let yaml = user.done(&["export"]);
    for line in
        ["retention.ms: 14d", "segment.bytes: 512MiB", "segment.ms: 1000001", "producer_byte_rate: 1MiB"]
    {
        assert!(yaml.contains(line), "{yaml}");
    }
    assert_eq!(user.document(&[], "export", 0)["topics"][0]["configs"]["retention.ms"], 1_209_600_000);
}
