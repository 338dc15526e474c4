//! Tests of `kr export`, `kr diff FILE`, `kr apply` and `kr dev up --file` on local clusters.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::Value;

use super::{User, text};

const NO_DIFFERENCES: &str = "In context \"dev\": no differences\n";
const SAME_BUT_FOR_PASSWORDS: &str = "In context \"dev\": no differences, but passwords cannot be compared\n";

const FILE: &str = "\
scope: {topics: '*', acls: '*', quotas: '*', users: '*'}
topics:
  - {name: orders, partitions: 2, replication_factor: 1, configs: {retention.ms: 7d, min.cleanable.dirty.ratio: 0.50}}
  - {name: old, partitions: 1, configs: {cleanup.policy: compact}}
acls:
  - {principal: billing, allow: [read, write], topic: orders}
quotas:
  - {user: billing, producer_byte_rate: 1MiB}
users:
  - {name: billing, password: 'file:secret'}
";

const CHANGED: &str = "\
scope: {topics: '*', acls: '*', quotas: '*', users: '*'}
topics:
  - {name: orders, partitions: 2, replication_factor: 1, configs: {segment.ms: 1d, min.cleanable.dirty.ratio: 0.60}}
  - {name: new, partitions: 3, configs: {}}
acls:
  - {principal: billing, allow: read, topic: [orders, new]}
quotas:
  - {client_default: true, request_percentage: 50}
users:
  - {name: billing}
  - {name: audit, password: 'file:secret', mechanisms: [SCRAM-SHA-256, SCRAM-SHA-512], iterations: 8192}
";

impl User {
    /// Writes a file into the home directory and returns its path.
    pub(super) fn file(&self, name: &str, content: &str) -> String {
        let path = self.home.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, content).unwrap();
        path.display().to_string()
    }

    /// Starts a cluster of one node from a file.
    pub(super) fn with_cluster_file(content: &str, options: &[&str]) -> Self {
        let user = Self::new();
        user.file("secret", "s3cret\n");
        let file = user.file("first.yaml", content);
        user.done(&[&["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &file], options].concat());
        user
    }

    /// Returns the path of the client properties of a user.
    pub(super) fn login(&self, name: &str) -> String {
        self.item(&["dev", "env", "--user", name])["variables"]["KR_JAVA_CONFIG"].as_str().unwrap().to_owned()
    }
}

#[test]
fn apply_removes_the_drift_and_undo_restores_everything() {
    let user = User::with_cluster_file(FILE, &[]);
    let (before, changed) = (user.done(&["export"]), user.file("changed.yaml", CHANGED));
    let drift = user.kr(&["diff", &changed, "-o", "name"]);
    assert_eq!(drift.status.code(), Some(3));
    assert!(
        text(&drift.stdout).starts_with("topics/new\ntopics/old\nconfigs/topic/orders/min.cleanable"),
        "{drift:?}"
    );
    assert_eq!(user.fails(&["apply", &changed, "--prune"]).0, 6, "deletions need --yes");
    user.done(&["apply", &changed, "--prune", "--dry-run"]);
    assert_eq!(user.done(&["export"]), before);

    user.done(&["apply", &changed, "--prune", "--yes"]);
    assert!(user.done(&["diff", &changed]).starts_with(SAME_BUT_FOR_PASSWORDS));
    assert_eq!(user.done(&["apply", &changed, "--prune", "--section", "topics,acls,quotas"]), "no changes\n");
    user.done(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(user.done(&["export"]), before);

    user.done(&["apply", &changed, "--yes"]);
    let export = user.done(&["export"]);
    assert!(
        export.contains("name: old") && export.contains("name: new") && export.contains("write"),
        "{export}"
    );
}

#[test]
fn export_fits_its_schema_and_starts_an_equal_cluster() {
    let source = User::with_cluster_file(CHANGED, &[]);
    let schema: Value = serde_json::from_str(&source.done(&["export", "--schema"])).unwrap();
    let schema = jsonschema::validator_for(&schema).unwrap();
    let export = source.done(&["export"]);
    for document in [export.as_str(), FILE, CHANGED, &source.done(&["export", "-o", "json", "n", "--prefix"])]
    {
        schema.validate(&serde_norway::from_str(document).unwrap()).unwrap();
    }
    assert!(!schema.is_valid(&serde_json::json!({"topics": [{"name": "a", "partition": 1}]})));
    assert_eq!(User::with_cluster_file(&export, &[]).done(&["export"]), export);
}

#[test]
fn nothing_is_sent_if_any_change_is_impossible() {
    let user = User::with_cluster_file(FILE, &[]);
    let before = user.done(&["export"]);
    let content = "topics:\n- name: fine\n- {name: orders, partitions: 1}\n- {name: wide, replication_factor: 3}\n\
        - {name: old, configs: {retention.msx: 1}}\nusers:\n- name: no-password\n";
    let (code, message) = user.fails(&["apply", &user.file("bad.yaml", content), "--yes"]);
    assert_eq!(code, 1, "{message}");
    for part in [
        "bad.yaml:3: topics[1]",
        "cannot remove partitions",
        "bad.yaml:4",
        "bad.yaml:5",
        "KR_PASSWORD_NO_PASSWORD",
    ] {
        assert!(message.contains(part), "{part}: {message}");
    }
    let (code, message) =
        user.fails(&["apply", &user.file("literal.yaml", "users:\n- name: a\n  password: hunter2")]);
    assert!(
        code == 2 && message.contains("literal.yaml:3: users[0].password") && !message.contains("hunter2"),
        "{message}"
    );
    assert_eq!(user.fails(&["apply", &user.file("plain.yaml", "topics: []"), "--prune", "--yes"]).0, 2);
    assert_eq!(user.done(&["export"]), before);
}

#[test]
fn killed_apply_is_undone_although_some_parts_were_not_made() {
    let user = User::with_cluster_file(FILE, &[]);
    let (before, changed) = (user.done(&["export"]), user.file("changed.yaml", CHANGED));
    user.done(&["apply", &changed, "--prune", "--yes"]);
    let path = user.home.path().join(".local/state/kr/journal.jsonl");
    let journal = std::fs::read_to_string(&path).unwrap();
    // Without its last line, the journal is that of a process that was killed during its last request.
    let (killed, _) = journal.trim_end().rsplit_once('\n').unwrap();
    std::fs::write(&path, killed).unwrap();
    assert_eq!(user.item(&["journal"])["outcome"], "unknown");
    // Some of the announced changes were never made.
    user.done(&["topic", "create", "old", "-p", "1", "-C", "cleanup.policy=compact"]);
    user.done(&["topic", "delete", "new", "--yes"]);
    user.done(&["acl", "add", "--allow", "billing", "--op", "write", "-t", "orders"]);
    std::fs::write(&path, killed).unwrap();
    user.done(&["undo", "LAST_ID", "--yes"]);
    assert_eq!(user.done(&["export"]), before);
}

#[test]
fn limited_user_cannot_lock_itself_out_or_prune_what_it_does_not_see() {
    let rights = "acls:\n- {principal: ops, allow: [alter, describe-configs], cluster: true}\n\
        - {principal: ops, allow: all, topic: team., pattern: prefixed}\n";
    let topics = "topics: [{name: team.a}, {name: team.b}, {name: wages}]\nusers: [{name: ops, password: 'file:secret'}]\n";
    let user = User::with_cluster_file(&format!("{rights}{topics}"), &["--secure", "scram"]);
    let login = user.login("ops");
    assert!(std::fs::read_to_string(&login).unwrap().contains("s3cret"));
    let as_ops = |args: &[&str]| {
        let output = user.kr(&[args, &["--command-config", &login]].concat());
        (output.status.code().unwrap(), text(&output.stdout), text(&output.stderr))
    };
    let apply = |content: &str| as_ops(&["apply", &user.file("next.yaml", content), "--prune", "--yes"]);
    for content in ["scope: {acls: '*'}\nacls: []", "scope: {users: ops}\nusers: []"] {
        let (code, _, message) = apply(content);
        assert!(code == 6 && message.contains("lock out this user"), "{message}");
    }
    let (_, export, warning) = as_ops(&["export"]);
    assert!(
        warning.contains("topics may be missing") && !export.contains("topics: [\"*\"]"),
        "{warning}{export}"
    );
    let (code, _, message) = apply("scope: {topics: '*'}\ntopics: [{name: wages}]");
    assert!(code == 5 && message.contains("nothing was changed"), "{message}");
    let (code, _, message) = apply("scope: {topics: '*'}\ntopics: [{name: team.a}]");
    assert!(code == 0 && message.contains("topics may be missing"), "{message}");
    assert_eq!(user.done(&["topic", "list", "-o", "name"]), "team.a\nwages\n");
    // A super user needs no ACLs.
    user.done(&["apply", &user.file("next.yaml", "scope: {acls: '*'}\nacls: []"), "--prune", "--yes"]);
}

#[test]
fn records_and_offsets_are_loaded_once() {
    let user = User::new();
    user.file("data/orders.txt", "a:1\nb:2\nc:3\n");
    user.file("data/more.jsonl", "{\"key\": \"d\", \"value\": \"4\"}\n");
    user.file("data/topics.yaml", "- {name: orders, partitions: 1, replication_factor: 3}");
    let data = "records:\n- {topic: orders, file: orders.txt, key_delimiter: ':'}\n\
        - {topic: orders, file: more.jsonl, format: json}\noffsets:\n- {group: billing, topic: orders, offset: 2}\n";
    let folder = user.file("data/test.yml", data).replace("/test.yml", "");
    let consume = [env!("CARGO_BIN_EXE_kr"), "consume", "orders", "-f", "%k=%v "];
    assert_eq!(
        user.done(&[&["dev", "run", "-n", "1", "--file", &folder, "--"], &consume[..]].concat()),
        "a=1 b=2 c=3 d=4 "
    );
    for _ in 0..2 {
        user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &folder]);
        assert_eq!(user.consume("orders"), [1, 2, 3, 4]);
        assert!(user.done(&["offset", "export", "billing", "-o", "csv"]).contains("billing,orders,0,2"));
    }
    user.done(&["dev", "down"]);
    user.file("data/test.yml", &data.replace("offset: 2", "offset: 9"));
    let (_, message) = user.fails(&["dev", "up", "-d", "--file", &folder]);
    assert!(message.contains("test.yml:5: offsets[0].offset: orders-0 ends at offset 4"), "{message}");
    assert_eq!(user.item(&["dev", "list"])["running"], false);
}

#[test]
fn plain_json_is_loaded_with_keys_from_a_field_only_if_every_line_has_it() {
    let user = User::new();
    user.file("whole.jsonl", r#"{"key":"c1","value":{"id":1}}"#);
    user.file("values.jsonl", "{\"customer\":{\"id\":\"c2\"}}\n\n{\"id\":3}\n");
    let content = "topics: [{name: p, partitions: 1}]\nrecords:\n- {topic: p, file: whole.jsonl, format: json}\n\
        - {topic: p, file: values.jsonl, key_field: customer.id}\n";
    let up = ["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &user.file("f.yaml", content)];
    let (_, message) = user.fails(&up);
    assert!(message.contains("values.jsonl line 3: its value has no field customer.id"), "{message}");

    user.file("values.jsonl", r#"{"customer":{"id":"c2"}}"#);
    user.done(&up);
    let records = user.done(&["consume", "p", "-f", "%k=%v "]);
    assert_eq!(records, r#"c1={"id":1} c2={"customer":{"id":"c2"}} "#);
}

#[test]
fn record_file_with_a_typing_error_is_loaded_whole_after_its_correction() {
    let user = User::new();
    user.file("r.jsonl", "{\"value\": \"1\"}\n{bad\n");
    let content = "topics: [{name: p, partitions: 1}]\nrecords: [{topic: p, file: r.jsonl, format: json}]";
    let up = ["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &user.file("f.yaml", content)];
    assert!(user.fails(&up).1.contains("r.jsonl line 2"));

    user.file("r.jsonl", "{\"value\": \"1\"}\n{\"value\": \"2\"}\n");
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| user.done(&up));
        }
    });
    assert_eq!(user.consume("p"), [1, 2]);
}

#[test]
fn topic_that_was_loaded_in_part_fails_each_load_until_it_is_deleted() {
    let user = User::new();
    user.file("small.txt", "1\n");
    user.file("large.txt", &"2".repeat(2000));
    let content = "topics: [{name: p, partitions: 1, configs: {max.message.bytes: 1000}}]\n\
        records: [{topic: p, file: small.txt}, {topic: p, file: large.txt}]";
    let up = ["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &user.file("f.yaml", content)];
    user.fails(&up);

    user.file("large.txt", "2\n");
    assert!(user.fails(&up).1.contains("their load did not finish"));
    assert!(user.fails(&["dev", "snapshot", "save", "partial"]).1.contains("has not finished"));
    assert!(text(&user.kr(&["dev", "up", "-d"]).stderr).contains("their load did not finish"));

    user.done(&["topic", "delete", "p", "--yes"]);
    user.done(&up);
    assert_eq!(user.consume("p"), [1, 2]);
    user.done(&["dev", "snapshot", "save", "whole"]);
}

#[test]
fn archive_gives_offsets_only_to_groups_that_have_none_in_its_partitions() {
    let user = User::new();
    let run = |line: &str| user.done(&super::words(line));
    run("dev up -d -n 1 --port 0 --topic a:1");
    user.produce("a", 0..5);
    run("group create g --topic a --to 1");
    let (first, second) = (user.home.path().join("1.kra"), user.home.path().join("2.kra"));
    run(&format!("copy a --to-archive {}", first.display()));
    run("group create h --topic a --to 2");
    run(&format!("copy a --to-archive {}", second.display()));

    run(&format!("dev up -d --name x -n 1 --port 0 --topic b:1 --file {}", first.display()));
    run("offset reset -g g -c x --to latest --topic a --yes");
    run("group create h -c x --topic b --to earliest");
    run(&format!("dev up -d --name x --file {}", second.display()));
    let offsets = run("offset export --all-groups -c x");
    assert!(offsets.contains("g,a,0,5") && offsets.contains("h,a,0,2"), "{offsets}");
}

#[test]
fn archives_with_one_file_name_both_bring_their_groups() {
    let user = User::new();
    let run = |line: &str| user.done(&super::words(line));
    run("dev up -d -n 1 --port 0 --topic a:1 --topic b:1");
    let mut up = "dev up -d --name x -n 1 --port 0".to_owned();
    for name in ["a", "b"] {
        user.produce(name, 0..5);
        run(&format!("group create of-{name} --topic {name} --to 1"));
        let archive = user.file(&format!("{name}/note"), "").replace("/note", "/data.kra");
        run(&format!("copy {name} --to-archive {archive}"));
        up.push_str(&format!(" --file {archive}"));
    }

    run(&up);
    assert_eq!(run("group list -c x -o name"), "of-a\nof-b\n");
    run("dev snapshot save whole --name x");
}

#[test]
fn described_topics_can_be_created_again() {
    let user = User::with_cluster_file(FILE, &[]);
    let before = user.done(&["export", "--section", "topics"]);
    for listing in [&["topic", "describe", "orders", "old"][..], &["topic", "list", "--overrides"]] {
        let file = user.file("topics.yaml", &user.done(&[listing, &["-o", "yaml"]].concat()));
        user.done(&["topic", "delete", "orders", "old", "--yes"]);
        user.done(&["topic", "create", "--file", &file]);
        assert_eq!(user.done(&["export", "--section", "topics"]), before);
    }
}

#[test]
fn incomplete_files_and_broken_exceptions_delete_nothing() {
    let user = User::with_cluster_file(FILE, &[]);
    let before = user.done(&["export"]);
    let scope = user.file("prod/scope.yaml", "scope: {topics: '*'}\ntopics: [{name: orders}]");
    let folder = scope.replace("/scope.yaml", "");
    let cut = before.split_once("  - name: old").unwrap().0;
    for content in ["", "apiVersion: v1\nkind: Template", cut] {
        user.file("prod/old.yaml", content);
        for command in [&["-q", "apply", &folder, "--prune", "--yes"][..], &["diff", &folder]] {
            let (code, message) = user.fails(command);
            assert!(
                code == 2 && message.contains("incomplete files") && message.contains("old.yaml"),
                "{message}"
            );
        }
        assert_eq!(user.done(&["apply", &folder]), "no changes\n");
    }
    let (code, message) = user.fails(&["apply", &scope, "-", "--prune", "--yes"]);
    assert!(code == 2 && message.contains("standard input: the file is empty"), "{message}");
    user.file("prod/old.yaml", "scope: {except: {topics: '^old$'}}");
    let (_, message) = user.fails(&["apply", &folder, "--prune", "--yes"]);
    assert!(message.contains("\"^old$\"") && message.contains("regular expression"), "{message}");
    assert!(text(&user.kr(&["diff", &folder]).stdout).contains("note: the exception \"^old$\""));
    assert_eq!(user.done(&["export"]), before);
    user.file("prod/old.yaml", "scope: {except: {topics: absent}}");
    let pruned = user.kr(&["apply", &folder, "--prune", "--yes"]);
    assert!(text(&pruned.stderr).contains("note: the exception \"absent\""), "{pruned:?}");
    assert_eq!(user.done(&["topic", "list", "-o", "name"]), "orders\n");
}

#[test]
fn prune_without_deletions_skips_unknown_files() {
    let user = User::with_cluster_file("[{name: other}]", &[]);
    let scope = user.file("prod/scope.yaml", "scope: {topics: app.*}\ntopics: [{name: app.orders}]");
    user.file("prod/tls.yaml", "apiVersion: cert-manager.io/v1\nkind: Certificate");
    user.file("prod/new.yaml.template", "");
    let applied = user.kr(&["apply", &scope.replace("/scope.yaml", ""), "--prune", "--yes"]);
    assert!(applied.status.success() && text(&applied.stderr).contains("tls.yaml"), "{applied:?}");
    assert_eq!(user.done(&["topic", "list", "-o", "name"]), "app.orders\nother\n");
}

#[test]
fn export_does_not_prune_the_internal_topics_of_applications() {
    let user = User::with_cluster_file(
        "[{name: news-changelog}, {name: connect-offsets}, {name: connect-status}]",
        &[],
    );
    let export = user.kr(&["export"]);
    assert!(
        text(&export.stderr).contains("connect-offsets") && !text(&export.stdout).contains("name: connect")
    );
    assert!(text(&export.stdout).contains("name: news-changelog"), "no Streams application has run");
    user.done(&["topic", "create", "app-counts-changelog"]);
    let applied = user.kr(&["apply", &user.file("export.yaml", &text(&export.stdout)), "--prune", "--yes"]);
    assert_eq!((text(&applied.stdout), text(&applied.stderr)), ("no changes\n".to_owned(), String::new()));
    for option in ["--include-internal", "--regex .*-changelog", "app-counts-changelog"] {
        assert!(
            user.done(&super::words(&format!("export {option}"))).contains("name: app-counts-changelog"),
            "{option}"
        );
    }
}

#[test]
fn production_file_starts_a_cluster_and_skipped_parts_are_named() {
    let user = User::new();
    let content = "topics:\n- {name: clicks, configs: {remote.storage.enable: true, retention.ms: 1d}}\n\
        - {name: __consumer_offsets, partitions: 3, configs: {}}\nusers: [{name: app, password: 'file:absent'}]\n";
    let started =
        user.kr(&["dev", "up", "-d", "-n", "1", "--port", "0", "--file", &user.file("prod.yaml", content)]);
    for part in ["remote.storage.enable of clicks", "__consumer_offsets", "password of user \"app\""] {
        assert!(started.status.success() && text(&started.stderr).contains(part), "{part}: {started:?}");
    }
    assert!(user.done(&["export"]).contains("retention.ms: 1d"));
}

#[test]
fn strimzi_user_with_tls_logs_in_with_the_rights_of_its_resource() {
    let resource = |name: &str, spec: &str| {
        format!(
            "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {{name: {name}}}\n\
             spec: {{authentication: {{type: tls}}, {spec}}}\n"
        )
    };
    let rights =
        "authorization: {type: simple, acls: [{resource: {type: topic, name: a}, operations: [Describe]}]}";
    let idle = resource("idle", "");
    let content = format!(
        "[{{name: a}}, {{name: b}}]\n{}{}{idle}",
        resource("shop", rights),
        resource("alice", rights)
    );
    let user = User::with_cluster_file(&content, &["--secure", "mtls"]);
    for (name, topics) in [("shop", "a\n"), ("alice", "a\n"), ("idle", "")] {
        assert_eq!(
            user.done(&["topic", "list", "-o", "name", "--command-config", &user.login(name)]),
            topics
        );
    }
    for content in [content, idle] {
        assert_eq!(user.done(&["diff", &user.file("same.yaml", &content)]), NO_DIFFERENCES);
    }
    for (name, principal) in [("shop", "User:CN=shop"), ("CN=new", "User:CN=new"), ("plain", "User:plain")] {
        assert_eq!(user.item(&["dev", "add-user", name])["principal"], principal);
    }
}

/// Returns a file whose scope is the names with this prefix.
fn random_file(prefix: &str, partitions: u64, random: &mut StdRng) -> String {
    let mut sections =
        [("topics", Vec::new()), ("acls", Vec::new()), ("quotas", Vec::new()), ("users", Vec::new())];
    for name in ["1", "2", "3"].map(|number| format!("{prefix}{number}")) {
        let mut pick = |choices: &[&'static str]| *choices.choose(random).unwrap();
        let configs = pick(&["", "retention.ms: 1d", "cleanup.policy: [delete, compact], preallocate: True"]);
        let entries = [
            format!(
                "name: {name}, partitions: {partitions}, replication_factor: {}, configs: {{{configs}}}",
                pick(&["1", "2"])
            ),
            format!(
                "principal: {name}, {}, {}",
                pick(&["allow: [read, delete]", "deny: read"]),
                pick(&["topic: t", "group: '*'"])
            ),
            format!(
                "user: {name}, {}",
                pick(&["producer_byte_rate: 1k", "client_id: c, request_percentage: 0.5"])
            ),
            format!(
                "name: {name}, password: 'file:secret', {}",
                pick(&["iterations: 4097", "mechanisms: SCRAM-SHA-256"])
            ),
        ];
        for ((_, list), entry) in sections.iter_mut().zip(entries) {
            list.extend(random.random_bool(0.6).then(|| format!("{{{entry}}}")));
        }
    }
    let scope: Vec<String> = sections.iter().map(|(key, _)| format!("{key}: {prefix}*")).collect();
    let lists: String =
        sections.iter().map(|(key, list)| format!("{key}: [{}]\n", list.join(", "))).collect();
    format!("scope: {{{}}}\n{lists}", scope.join(", "))
}

#[test]
fn random_files_end_in_an_empty_diff_and_touch_nothing_outside_their_scope() {
    let user = User::new();
    user.file("secret", "s3cret");
    user.done(&["dev", "up", "-d", "-n", "2", "--port", "0"]);
    for seed in 0..8 {
        let (own, other) = if seed % 2 == 0 { ("a", "b*") } else { ("b", "a*") };
        let content = random_file(own, 1 + seed / 3, &mut StdRng::seed_from_u64(seed));
        let (file, foreign) =
            (user.file("random.yaml", &content), ["export", &other[..1], "--prefix", "--user", other]);
        let before = user.done(&foreign);
        user.done(&["apply", &file, "--prune", "--yes"]);
        assert_eq!(user.done(&["diff", &file, "--prune", "-o", "name"]), "", "seed {seed}");
        assert_eq!(user.done(&foreign), before, "seed {seed}");
    }
}
