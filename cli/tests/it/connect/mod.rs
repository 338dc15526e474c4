//! `kr connect`, and connectors in the diagnosis, against a fake worker and a fake cluster.

mod files;
mod outages;
mod topic_users;
mod undo;
pub mod worker;

use std::fs;
use std::sync::Arc;

use kr_test_support::fake::FakeCluster;
use serde_json::{Value, json};
use tempfile::TempDir;

use self::worker::FakeWorker;
use super::{Ran, Setting, kr_on, run_in};

const SECRET: &str = "geheim";

struct Project {
    worker: FakeWorker,
    cluster: FakeCluster,
    home: TempDir,
}

impl Project {
    /// Creates a context with these rules, whose worker has the connectors `archive`, which has failed, and `mirror`.
    fn with_rules(rules: &str) -> Self {
        let project = Self {
            worker: FakeWorker::start(),
            cluster: FakeCluster::start(3),
            home: tempfile::tempdir().unwrap(),
        };
        project.worker.state().cluster_id =
            kr_on(&project.cluster, &["cluster", "id", "-o", "name"]).stdout.trim().to_owned();
        project.add("archive", json!({"file": "/missing/out", "password": SECRET}));
        project.add("mirror", json!({"file": "/out"}));

        let (brokers, url) = (project.cluster.bootstrap().join(","), &project.worker.url);
        project.write(
            ".config/kr/config.toml",
            &format!("current = \"prod\"\n[contexts.prod]\nbootstrap_servers = \"{brokers}\"\n{rules}\nproperties = {{ \"connect.url\" = \"{url}\" }}\n"),
        );
        project
    }

    fn new() -> Self {
        Self::with_rules("")
    }

    fn add(&self, name: &str, mut config: Value) {
        config["connector.class"] = "FileStreamSink".into();
        self.worker.state().create(&json!({"name": name, "config": config}));
    }

    fn config(&self, name: &str) -> Value {
        self.worker.state().connectors.get(name).map(|connector| connector.config.clone()).unwrap_or_default()
    }

    fn write(&self, name: &str, content: &str) {
        let file = self.home.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }

    /// Runs a command line, in which `~` is the home directory. Neither its output nor the journal may have the secret.
    #[track_caller]
    fn run(&self, line: &str) -> Ran {
        let home = self.home.path().display().to_string();
        let words: Vec<String> = line.split(' ').map(|word| word.replace('~', &home)).collect();
        let setting = Setting { environment: vec![("HOME".to_owned(), home)], ..Setting::clean() };
        let ran = run_in(setting, &words.iter().map(String::as_str).collect::<Vec<_>>());

        let journal = self.journal();
        assert!(
            !ran.page().contains(SECRET) && !journal.contains(SECRET),
            "{line}\n{}\n{journal}",
            ran.page()
        );
        ran
    }

    fn journal(&self) -> String {
        fs::read_to_string(self.home.path().join(".local/state/kr/journal.jsonl")).unwrap_or_default()
    }

    #[track_caller]
    fn expect(&self, line: &str, code: u8, text: &str) {
        let ran = self.run(line);
        assert!(ran.code == code && ran.page().contains(text), "{line}\n{}", ran.page());
    }

    fn changes(&self) -> Vec<String> {
        let is_change = |request: &&String| !request.starts_with("GET") && !request.ends_with("/validate");
        self.worker.state().requests.iter().filter(is_change).cloned().collect()
    }
}

#[test]
fn list_shows_the_state_of_the_tasks_with_one_request() {
    let project = Project::new();
    (0..1_000).for_each(|number| project.add(&format!("sink-{number}"), json!({})));
    project.expect("connect list", 0, "archive    sink  failed   0/1    NoSuchFileException: /missing/out");
    assert_eq!(project.worker.state().requests.len(), 1);
    assert_eq!(project.run("connect list --state failed -o name").stdout, "archive\n");
    assert_eq!(project.run("connect list m* -o name").stdout, "mirror\n");
}

#[test]
fn connector_that_is_replaced_during_the_question_never_changes() {
    for line in ["connect delete mirror", "connect stop mirror", "connect offset reset mirror"] {
        for is_replaced in [true, false] {
            let project = Arc::new(Project::new());
            if line.contains("offset") {
                assert_eq!(project.run("connect stop mirror").code, 0);
            }
            let changes = project.changes();
            let shared = Arc::clone(&project);
            let setting = Setting::confirming_after(move || {
                let name = if is_replaced { "mirror" } else { "archive" };
                shared.worker.state().connectors.get_mut(name).unwrap().config["file"] = "/other".into();
            });

            let environment = vec![("HOME".to_owned(), project.home.path().display().to_string())];
            let ran = run_in(Setting { environment, ..setting }, &Vec::from_iter(line.split(' ')));

            assert_eq!(ran.code, if is_replaced { 6 } else { 0 }, "{line}\n{}", ran.page());
            assert_eq!(project.changes() == changes, is_replaced, "{line}");
        }
    }
}

#[test]
fn describe_shows_the_trace_without_secrets() {
    let project = Project::new();
    project.add("bank", json!({"pin": SECRET}));
    project.expect("connect describe archive bank", 0, "ConnectException: login (hidden)\n    at Task.start");
    project.expect("connect describe archive -o json", 0, "\"group\": \"connect-archive\"");
    assert!(!project.run("connect describe archive").stderr.contains("`kr connect describe"));
    project.expect("connect describe archve", 1, "there is no connector \"archve\"");
    project.expect("connect plugins", 0, "FileStreamSinkConnector  sink");
}

#[test]
fn restart_repairs_failed_tasks_and_reports_those_that_fail_again() {
    for is_old in [false, true] {
        let project = Project::new();
        project.worker.state().is_old = is_old;
        project.expect("connect restart archive", 3, "connector \"archive\" has failed");

        project.worker.state().is_repaired = true;
        project.expect("connect restart --all", 0, "archive    restarted  running  1/1");
        project.expect("connect restart mirror", 0, "unchanged");
        assert!(project.changes().iter().all(|request| request.contains("archive")));
    }
}

#[test]
fn apply_shows_the_difference_and_can_be_undone() {
    let project = Project::new();
    let before = project.config("archive");
    project.write(
        "archive.properties",
        &format!("name=archive\nconnector.class=FileStreamSink\nfile=/out\npassword={SECRET}\n"),
    );
    project.expect("connect apply ~/archive.properties --dry-run", 0, "file  /missing/out  /out");
    assert_eq!(project.changes(), Vec::<String>::new());

    project.expect("connect apply ~/archive.properties", 0, "archive    updated  running");
    project.expect("connect apply ~/archive.properties", 0, "unchanged");
    assert!(project.journal().contains("(hidden)"));
    project.expect("undo LAST_ID", 3, "file /out -> /missing/out");
    assert_eq!(project.config("archive"), before);
}

#[test]
fn apply_changes_nothing_if_one_file_is_invalid() {
    let project = Project::new();
    project.write("good.json", r#"{"name": "good", "config": {"connector.class": "FileStreamSink"}}"#);
    project.write("bad.json", r#"{"name": "bad", "connector.class": "FileStreamSink", "tasks.max": "many"}"#);
    project.write("unknown.json", r#"{"name": "unknown", "connector.class": "Missing"}"#);
    project.expect("connect apply ~/good.json ~/bad.json", 1, "tasks.max: Invalid value many");
    project.expect(
        "connect apply ~/good.json ~/unknown.json",
        1,
        "matches Missing\nhint: list the installed plugins",
    );
    assert_eq!(project.changes(), Vec::<String>::new());

    project.expect("connect apply ~/good.json", 0, "created");
    project.expect("undo LAST_ID --yes", 0, "(absent)");
    assert_eq!(project.config("good"), Value::Null);
}

#[test]
fn masked_value_is_never_written_back() {
    let project = Project::new();
    project.write(
        "edited.json",
        &project.run("connect describe archive -o json").stdout.replace("/missing/out", "/out"),
    );
    project.expect("connect apply ~/edited.json --no-wait", 0, "updated");
    assert_eq!(project.config("archive")["password"], SECRET);
    project.expect("connect apply ~/edited.json --name copy", 2, "the value of password is masked");
}

#[test]
fn deletion_is_undone_with_config_and_state() {
    let project = Project::new();
    let before = project.config("mirror");
    project.expect("connect delete mirror", 6, "confirmation required");
    project.expect("connect pause mirror", 0, "paused");
    project.expect("connect delete mirror --yes", 0, "deleted");
    project.expect("undo LAST_ID", 0, "paused");
    assert_eq!(
        (project.config("mirror"), project.run("connect list --state paused -o name").stdout),
        (before, "mirror\n".to_owned())
    );
}

#[test]
fn old_worker_restores_a_paused_connector_but_refuses_an_initial_state() {
    let project = Project::new();
    project.worker.state().is_old = true;
    project.expect("connect pause mirror", 0, "paused");
    project.expect("connect delete mirror --yes", 0, "deleted");
    project.expect("undo LAST_ID", 0, "runs briefly");
    project.expect("connect list mirror", 0, "paused");

    project
        .write("a.json", r#"{"initial_state": "PAUSED", "config": {"connector.class": "FileStreamSink"}}"#);
    project.expect("connect apply ~/a.json --name a", 1, "needs workers of Kafka 3.7");
}

#[test]
fn reset_of_no_offsets_can_be_undone() {
    let project = Project::new();
    project.expect("connect stop mirror", 0, "stopped");
    project.worker.state().connectors["mirror"].stale_statuses.set(3);
    project.expect("connect offset reset mirror --yes", 0, "reset");
    project.expect("undo LAST_ID --yes", 0, "0 offsets");
}

#[test]
fn too_many_offsets_are_refused() {
    let project = Project::new();
    project.worker.state().connectors.get_mut("mirror").unwrap().offsets = vec![json!({}); 100_001];
    project.expect("connect offset list mirror --timeout 1h", 1, "it has 100001 offsets");
}

#[test]
fn dev_context_takes_workers_but_no_other_properties() {
    let project = Project::with_rules("managed_by = \"kr dev\"");
    let edit = format!("context edit prod --connect-url {}", project.worker.url);
    project.expect("context edit prod --unset connect.url", 0, "changed context");
    project.expect(&format!("{edit} -X client.id=a"), 6, "managed by");
    project.expect(&edit, 0, "changed context");
    project.expect(&edit, 0, "unchanged");
}

#[test]
fn references_to_secrets_do_not_block_an_undo() {
    let project = Project::new();
    project.add(
        "bank",
        json!({
            "sasl.jaas.config": "PlainLoginModule required username=\"a\" password=\"${file:/s:password}\";",
            "basic.auth.user.info": "${file:/s:user}:${file:/s:password}",
            "url": "db://ann:${env:PASSWORD}@db",
        }),
    );
    let before = project.config("bank");

    assert!(!project.run("connect delete bank --yes").page().contains("cannot restore"));
    project.expect("undo LAST_ID", 0, "running");
    assert_eq!(project.config("bank"), before);
}

#[test]
fn deleted_connector_is_restored_with_a_supplied_secret() {
    let project = Project::new();
    let before = project.config("archive");
    project.write("secret", SECRET);
    project.expect("connect delete archive mirror --yes", 0, "an undo cannot restore connector \"archive\"");
    let undo = format!("undo {}", project.run("journal -o name").stdout.trim());

    project.expect(&undo, 1, "archive:password=prompt:");
    assert!(project.config("archive").is_null() && project.config("mirror").is_object());

    project.expect(&format!("{undo} --secret archive:password={SECRET}"), 2, "needs a reference");
    project.expect(&format!("{undo} --secret {SECRET}"), 2, "use one of archive:password");
    project.expect(
        &format!("{undo} --secret archive:password=file:~/secret"),
        3,
        "connector \"archive\" has failed",
    );
    assert_eq!(project.config("archive"), before);
}

#[test]
fn undo_changes_no_key_without_the_earlier_secret() {
    let project = Project::new();
    let before = project.config("archive");
    project.write("secret", SECRET);
    project
        .write("a.properties", "name=archive\nconnector.class=FileStreamSink\nfile=/out\npassword=newer\n");
    project.expect("connect apply ~/a.properties --yes", 0, "updated");
    let undo = format!("undo {} --yes", project.run("journal -o name").stdout.trim());

    project.expect(&undo, 1, "without the earlier value of password");
    assert_eq!(project.config("archive")["file"], "/out");
    assert_eq!(project.config("archive")["password"], "newer");

    project.expect(
        &format!("{undo} --secret archive:password=file:~/secret"),
        3,
        "password (hidden) -> (hidden)",
    );
    assert_eq!(project.config("archive"), before);
    project.expect(&undo, 1, "already undone");
}

#[test]
fn offsets_are_reset_only_after_a_stop() {
    let project = Project::new();
    let offset =
        json!({"partition": {"kafka_topic": "orders", "kafka_partition": 0}, "offset": {"kafka_offset": 7}});
    project.worker.state().connectors.get_mut("mirror").unwrap().offsets.push(offset);
    project.expect("connect offset reset mirror --yes", 1, "run `kr connect stop mirror` first");

    project.expect("connect stop mirror", 0, "stopped");
    project.expect("connect offset reset mirror --yes", 0, "reset");
    project.expect("connect offset list mirror", 0, "no offsets");
    project.expect("undo LAST_ID --yes", 0, "1 offset");
    project.expect("connect offset list mirror", 0, "orders-0   7");
    project.expect("connect resume mirror", 0, "mirror     resumed  running");
}

#[test]
fn resume_of_all_leaves_a_stopped_connector() {
    let project = Project::new();
    project.expect("connect pause mirror", 0, "paused");
    project.expect("connect resume --all", 0, "mirror     resumed  running");

    project.expect("connect stop mirror", 0, "stopped");
    project.expect("connect resume --all", 0, "\"mirror\" stays stopped");
    project.expect("connect list mirror", 0, "stopped");
    project.expect("connect resume mirror", 0, "running");
}

#[test]
fn create_replaces_a_config_only_after_a_confirmation() {
    let project = Project::new();
    project.write("a.json", r#"{"connector.class": "FileStreamSink", "file": "/a"}"#);
    project.expect("connect create ~/a.json --name new", 0, "created");
    project.expect("connect create ~/a.json --name new", 0, "unchanged");

    project.expect("connect -c prod create ~/a.json --name mirror", 6, "already exists");
    assert_eq!(project.config("mirror")["file"], "/out");
    project.expect("connect create ~/a.json --name mirror --yes", 0, "updated");

    project.add("create", json!({"file": "/out"}));
    project.expect("connect apply ~/a.json --name create", 0, "updated");
}

#[test]
fn stopped_connector_is_recreated_stopped_from_its_description() {
    let project = Project::new();
    project.expect("connect stop mirror", 0, "stopped");
    project.write("a.json", &project.run("connect describe mirror -o json").stdout);
    project.expect("connect delete mirror --yes", 0, "deleted");

    project.expect("connect apply ~/a.json --dry-run", 0, "is stopped");
    project.expect("connect apply ~/a.json", 0, "created  stopped");
}

#[test]
fn rules_of_the_context_apply() {
    for (rules, code) in [
        ("read_only = true", 6),
        ("protected = [\"connect.state\"]", 6),
        ("max_blast = 1", 6),
        ("expect_cluster_id = \"other\"", 6),
        ("protected = [\"topic\"]", 0),
    ] {
        let project = Project::with_rules(rules);
        project.expect("connect pause --all --no-wait --yes", code, "");
        assert_eq!(project.changes().is_empty(), code == 6, "{rules}");
    }
}

#[test]
fn names_stay_one_segment_of_the_path() {
    let project = Project::new();
    project.add("../a?b#c", json!({}));
    project.expect("connect pause ../a?b#c", 0, "paused");
    assert_eq!(project.changes(), ["PUT /connectors/..%2Fa%3Fb%23c/pause"]);
}

#[test]
fn rebalance_and_empty_error_are_retried() {
    let project = Project::new();
    let rebalance = (
        409,
        worker::error(409, "Cannot complete request momentarily due to stale configuration").1.to_string(),
    );
    project
        .worker
        .state()
        .next_answers
        .extend([(500, String::new())].into_iter().chain(vec![rebalance.clone(); 5]));
    project.expect("connect list", 0, "mirror");

    project.worker.state().next_answers.extend(vec![(500, String::new()); 4]);
    project.expect("connect list", 1, "answered 500 Internal Server Error");
    project.worker.state().next_answers.extend(vec![rebalance; 99]);
    project.expect("connect list --timeout 4s", 1, "the workers are rebalancing");
}

#[test]
fn huge_response_is_refused() {
    let project = Project::new();
    project.worker.state().next_answers.extend(vec![(200, " ".repeat(33 << 20)); 2]);
    project.expect("connect list --timeout 1h", 1, "the response is larger than 32");
}

#[test]
fn worker_that_is_down_is_skipped_or_named() {
    let project = Project::new();
    project.expect(
        &format!("connect list --connect-url http://127.0.0.1:1,{}", project.worker.url),
        0,
        "mirror",
    );
    project.expect(
        "connect list --connect-url http://127.0.0.1:1",
        4,
        "the Connect worker http://127.0.0.1:1 is unreachable",
    );
    project.expect("doctor --only C01 --connect-url http://127.0.0.1:1", 4, "Not checked: connectors");
    project.expect("pulse --connect-url http://127.0.0.1:1", 0, "not checked: cannot list the connectors");
}

#[test]
fn workers_of_another_cluster_are_noticed() {
    let project = Project::new();
    let lines = [
        "connect describe mirror",
        "connect pause mirror --dry-run",
        "context doctor",
        "explain",
        "pulse",
        "doctor --only C03",
    ];
    for line in lines {
        assert!(!project.run(line).page().contains("elsewhere"), "{line}");
    }

    project.worker.state().cluster_id = "elsewhere".to_owned();
    for line in lines {
        assert!(project.run(line).page().contains("elsewhere"), "{line}");
    }
    project.expect("connect pause mirror", 6, "confirmation required");
}

#[test]
fn failed_task_is_a_problem_in_every_view_until_it_is_repaired() {
    let project = Project::new();
    for line in ["doctor", "explain", "explain archive", "explain connect-archive"] {
        project.expect(line, 3, "kr connect restart archive");
    }
    project.expect("pulse", 0, "connector archive has failed");
    project.expect("pulse -o prometheus", 0, "cause=\"failed-connector\"");
    project.expect("wait --for connector=archive --timeout 1s", 3, "task 0 failed: NoSuchFileException");
    project.expect("explain mirror", 0, "No errors or warnings for connector mirror");

    project.worker.state().is_repaired = true;
    project.expect("connect restart archive --no-wait", 0, "restarted");
    project.expect("wait --for connector=archive --for connector=gone:absent", 0, "it is running");
    for line in ["doctor", "explain", "pulse"] {
        assert!(!project.run(line).page().contains("archive"), "{line}");
    }
}

#[test]
fn late_sink_stays_an_alarm_while_its_connector_is_idle() {
    let project = Project::with_rules("max_lag = { \"connect-*\" = \"5m\" }");
    project.worker.state().connectors.remove("archive");
    super::late_groups::add_stopped_groups(&project.cluster, &["connect-mirror"]);

    for state in ["UNASSIGNED", "PAUSED"] {
        project.worker.state().connectors.get_mut("mirror").unwrap().state = state;
        for line in ["doctor", "explain", "explain --group connect-mirror", "pulse"] {
            project.expect(&format!("{line} --fail-on alarm"), 3, "late");
        }
    }
}

#[test]
fn context_without_workers_has_no_checks_for_them() {
    let cluster = FakeCluster::start(3);
    assert!(!kr_on(&cluster, &["doctor", "-o", "prometheus"]).stdout.contains("C01"));
    for line in [&["connect", "list"][..], &["doctor", "--only", "C01"], &["wait", "--for", "connector=a"]] {
        let ran = kr_on(&cluster, line);
        assert!(ran.code != 0 && ran.stderr.contains("--connect-url URL"), "{}", ran.page());
    }
}
