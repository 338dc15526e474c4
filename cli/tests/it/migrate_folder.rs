//! Tests of the folder that `kr migrate prepare` writes, and of the commands that take it in place of their inputs.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use kr_test_support::files::{real_path, replace_directory};
use kr_test_support::sample::sample;
use serde_json::{Value, json};

use super::{Ran, has_word};

const PREPARE: &str =
    "prepare m --properties brokers/* --zk-dump zk.json --voters 7@127.0.0.1:7,8@127.0.0.1:8,9@127.0.0.1:9";
/// Commands that judge a cluster before its migration.
const COMMANDS: [&str; 5] = ["prepare", "check", "status", "gate controllers", "dry-run"];
const CHANGED: &str = "log.retention.hours=1\n";

/// Two brokers with a replicated topic, as an export and a directory for each broker. No test connects to them.
struct Team {
    home: tempfile::TempDir,
}

impl Team {
    fn new() -> Self {
        let team = Self { home: tempfile::tempdir().expect("a temporary directory can be created") };
        (1..=2).for_each(|id| team.add_broker(id));
        team.export(&[]);
        team
    }

    fn without_protocol_version() -> Self {
        let team = Self::new();
        for name in ["brokers/1/server.properties", "brokers/2/server.properties"] {
            let text = team.read(name).replace("inter.broker.protocol.version=3.9\n", "");
            fs::write(team.path(name), text).expect("the file can be written");
        }
        team
    }

    fn prepared() -> Self {
        let team = Self::new();
        let ran = team.run(PREPARE);
        assert_eq!(ran.code, 0, "{}", ran.page());
        team
    }

    fn add_broker(&self, id: i32) {
        let text = format!(
            "broker.id={id}\nlisteners=PLAINTEXT://127.0.0.1:{id}\nzookeeper.connect=127.0.0.1:6\nlog.dirs=/data/{id}\n\
             inter.broker.protocol.version=3.9\n"
        );
        self.append(&format!("brokers/{id}/server.properties"), &text);
        self.append(&format!("brokers/{id}/log4j.properties"), "log4j.rootLogger=INFO\n");
    }

    fn export(&self, more: &[(&str, Value)]) {
        let state = json!({"controller_epoch": 7, "leader": 1, "leader_epoch": 3, "isr": [1, 2]});
        let nodes = [
            ("/cluster/id", json!({"version": "1", "id": "Wy3Nh9XHT0OqHZ0MBN1Zqw"})),
            ("/brokers/ids/1", registration(1)),
            ("/brokers/ids/2", registration(2)),
            ("/controller", json!({"version": 2, "brokerid": 1, "kraftControllerEpoch": -1})),
            ("/controller_epoch", json!(7)),
            (
                "/brokers/topics/orders",
                json!({"partitions": {"0": [1, 2]}, "topic_id": "AAAAAAAAAAAAAAAAAAAAZA"}),
            ),
            ("/brokers/topics/orders/partitions/0/state", state),
        ];
        let nodes = nodes.iter().chain(more);
        let dump: Value = nodes.map(|(path, data)| (*path, json!({"data": data.to_string()}))).collect();
        fs::write(self.path("zk.json"), dump.to_string()).expect("the file can be written");
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join("work[1]").join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("the file exists")
    }

    fn append(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("it is in a directory"))
            .expect("the directory can be created");
        fs::write(&path, fs::read_to_string(&path).unwrap_or_default() + text)
            .expect("the file can be written");
    }

    fn append_to_brokers(&self, text: &str) {
        (1..=2).for_each(|id| self.append(&format!("brokers/{id}/server.properties"), text));
    }

    /// Installs the file of a phase on a broker, as the script does.
    fn install(&self, phase: &str, id: i32) {
        let (from, to) =
            (format!("m/{phase}/broker-{id}.properties"), format!("brokers/{id}/server.properties"));
        fs::copy(self.path(&from), self.path(&to)).expect("the file can be copied");
    }

    fn run(&self, line: &str) -> Ran {
        self.run_in("", line)
    }

    /// Runs a subcommand of `kr migrate` in its own process, because the current directory matters.
    fn run_in(&self, directory: &str, line: &str) -> Ran {
        let mut kr = Command::new(env!("CARGO_BIN_EXE_kr"));
        kr.env_clear().env("HOME", self.home.path()).current_dir(self.path(directory));
        let output = kr.arg("migrate").args(line.split(' ')).output().expect("kr can be started");
        let code = output.status.code().and_then(|code| code.try_into().ok()).expect("kr has exited");
        Ran { code, stdout: self.text(&output.stdout), stderr: self.text(&output.stderr) }
    }

    /// Returns output without the random name of the home directory, which could contain the id of a check.
    fn text(&self, output: &[u8]) -> String {
        replace_directory(str::from_utf8(output).expect("the output is text"), self.home.path(), "HOME")
    }

    fn is_out_of_date(&self) -> bool {
        self.run("check m").stdout.contains("O13")
    }
}

fn registration(id: i32) -> Value {
    json!({"version": 5, "endpoints": [format!("PLAINTEXT://127.0.0.1:{id}")], "jmx_port": -1})
}

#[test]
fn healthy_cluster_gets_a_short_answer_in_every_directory() {
    let team = Team::prepared();
    assert!(team.read("m/brief.txt").contains("\nREADY"));
    assert!(team.read("m/rollback.sh").contains(&real_path(&team.path("m/A-zookeeper"))));
    let ran = team.run_in("brokers/1", "check ../../m");
    assert!(ran.code == 0 && ran.stdout.starts_with("READY"), "{}", ran.page());
    for command in COMMANDS {
        let page = team.run_in("brokers", &format!("{command} ../m")).page().to_lowercase();
        assert!(!page.contains("warning") && !page.contains("skipped"), "{page}");
    }
    assert!(team.run("check m -v").stdout.contains("logs (--logs) [O10"));
}

#[test]
fn every_command_reports_a_blocker_in_the_file_of_any_phase() {
    let files = [
        "A-zookeeper/broker-1",
        "B-controllers/controller-8",
        "F-dual-write/broker-2",
        "G-final/controller-9",
    ];
    for file in sample("files with a blocker", 1, files) {
        let team = Team::prepared();
        team.append(&format!("m/{file}.properties"), "num.io.threads=many\n");
        for command in COMMANDS {
            let ran = team.run(&format!("{command} m -o json"));
            assert!(ran.code == 3 && ran.stdout.contains("\"B30\""), "{command}: {}", ran.page());
        }
        assert!(team.read("m/brief.txt").contains("NOT READY"));
        team.append("waivers.toml", "[[waiver]]\nid = \"B30\"\nreason = \"accepted\"\n");
        // The edit also makes the phases differ, which is an error.
        assert_eq!(team.run("check m --waivers waivers.toml --fail-on blocker").code, 0);
    }
}

#[test]
fn files_that_would_be_generated_are_judged_without_a_folder() {
    let team = Team::without_protocol_version();
    for command in ["check", "dry-run"] {
        let ran =
            team.run(&format!("{command} --properties brokers/* --zk-dump zk.json --release 3.8.1 -o json"));
        assert!(ran.code == 3 && ran.stdout.contains("\"V01\""), "{}", ran.page());
    }
}

#[test]
fn changed_input_is_reported_until_the_folder_is_prepared_again() {
    let team = Team::prepared();
    team.append("brokers/1/server.properties", CHANGED);
    for command in ["check", "status", "gate controllers", "verify"] {
        let ran = team.run(&format!("{command} m"));
        assert!(
            ran.stderr.contains("out of date") && ran.stderr.contains("log.retention.hours"),
            "{}",
            ran.page()
        );
    }
    assert_eq!(team.run("prepare m").code, 0);
    assert!(!team.is_out_of_date() && team.read("m/F-dual-write/broker-1.properties").contains(CHANGED));

    team.export(&[("/config/brokers/1", json!({"config": {"num.replica.fetchers": "4"}}))]);
    assert!(team.is_out_of_date());
    team.export(&[("/brokers/ids/3", registration(3))]);
    assert_eq!((team.run("check m").code, team.run("prepare m").code), (3, 3));
    team.add_broker(3);
    assert_eq!((team.run("prepare m").code, team.is_out_of_date()), (0, false));

    team.export(&[]);
    fs::remove_dir_all(team.path("brokers/3")).expect("the directory can be removed");
    assert_eq!((team.is_out_of_date(), team.run("prepare m").code), (true, 0));
    assert!(!team.path("m/C-brokers/broker-3.properties").exists());
}

#[test]
fn files_of_a_running_migration_are_up_to_date_and_keep_the_originals() {
    let team = Team::prepared();
    let kept = || {
        ["m/A-zookeeper/broker-1.properties", "m/C-brokers/broker-1.properties", "m/brief.txt"]
            .map(|name| team.read(name))
    };
    let before = kept();
    for phase in ["C-brokers", "F-dual-write"] {
        team.install(phase, 1);
        assert!(!team.is_out_of_date(), "{phase}");
        let ran = team.run(PREPARE);
        assert!(ran.stdout.contains("the migration has begun"), "{}", ran.page());
        assert_eq!(kept(), before);
    }
    assert!(team.run("prepare m --voters 5@127.0.0.1:5").stderr.contains("cannot change --voters"));
    team.append("brokers/1/server.properties", CHANGED);
    team.run("prepare m");
    assert_eq!((team.is_out_of_date(), kept()), (true, before));
    team.install("A-zookeeper", 1);
    assert!(!team.is_out_of_date());
}

#[test]
fn files_of_the_user_are_never_overwritten() {
    let team = Team::new();
    team.append("m/plan.sh", "my own\n");
    team.run(PREPARE);
    assert_eq!((team.read("m/plan.sh").as_str(), team.is_out_of_date()), ("my own\n", true));
    fs::rename(team.path("m/plan.sh.new"), team.path("m/plan.sh")).expect("the new version exists");

    let file = "m/C-brokers/broker-1.properties";
    team.append(file, "# mine\n");
    assert_eq!((team.run("prepare m").code, team.is_out_of_date()), (0, false));
    team.append("brokers/1/server.properties", CHANGED);
    assert!(team.run("prepare m").stderr.contains("broker-1.properties.new"));
    assert!(team.read(file).ends_with("# mine\n") && team.read(&format!("{file}.new")).contains(CHANGED));
    assert!(team.is_out_of_date());
}

#[test]
fn secrets_are_stored_only_as_references() {
    let team = Team::new();
    for secret in
        ["-X sasl.password=hunter2", "--zk-auth digest:me:hunter2", "--password-encoder-secret hunter2"]
    {
        let ran = team.run(&format!("{PREPARE} {secret}"));
        assert!(
            ran.code == 2 && !ran.page().contains("hunter2") && !team.path("m").exists(),
            "{}",
            ran.page()
        );
    }
    team.append("secret", "hunter2");
    team.run(&format!("{PREPARE} --password-encoder-secret file:secret"));
    assert!(["m/migration.toml", "m/plan.sh"].iter().all(|name| !team.read(name).contains("hunter2")));
    assert_eq!(team.run_in("brokers", "check ../m").code, 0);
}

#[test]
fn folder_of_another_cluster_or_release_is_refused() {
    let team = Team::prepared();
    assert!(team.run("check brokers").stderr.contains("is not a migration folder"));
    team.export(&[("/cluster/id", json!({"version": "1", "id": "AAAAAAAAAAAAAAAAAAAAQQ"}))]);
    for command in COMMANDS {
        let ran = team.run(&format!("{command} m"));
        assert!(ran.code == 2 && ran.stderr.contains("belongs to cluster Wy3N"), "{}", ran.page());
    }
    let newer = team.read("m/migration.toml").replace("version = 1", "version = 2");
    fs::write(team.path("m/migration.toml"), newer).expect("the file can be written");
    assert!(team.run("prepare m").stderr.contains("it has version 2"));
}

#[test]
fn brief_names_the_topics_that_a_restart_stops() {
    let team = Team::new();
    team.export(&[("/config/topics/orders", json!({"config": {"min.insync.replicas": "2"}}))]);
    team.run(PREPARE);
    let brief = team.read("m/brief.txt");
    assert!(brief.contains("- orders (2 replicas") && !brief.contains("stay available"), "{brief}");
}

#[test]
fn metadata_log_in_a_temporary_directory_is_a_warning() {
    let team = Team::new();
    for command in ["config --properties brokers/*", PREPARE] {
        let ran = team.run(&format!("{command} --controller-dir /tmp/c{{id}}"));
        assert!(ran.page().contains("the metadata log is in /tmp/c"), "{}", ran.page());
    }
}

#[test]
fn moved_folder_keeps_its_inputs_and_needs_new_scripts() {
    let team = Team::new();
    team.append("m/waivers.toml", "");
    team.run(&format!("{PREPARE} --waivers m/waivers.toml"));
    fs::rename(team.path("m"), team.path("moved")).expect("the folder can be renamed");
    let ran = team.run("check moved");
    assert!(ran.code == 3 && ran.stderr.contains("out of date: plan.sh"), "{}", ran.page());
    assert_eq!(team.run("prepare moved").code, 0);
    assert!(!team.read("moved/plan.sh").contains(&format!("{}/m/", real_path(&team.path("")))));
}

#[test]
fn options_that_would_change_the_files_are_refused_beside_a_folder() {
    let team = Team::prepared();
    for line in ["check m --properties brokers/1", "plan m --voters 5@127.0.0.1:5", "brief m --files other"] {
        assert_eq!(team.run(line).code, 2, "{line}");
    }
}

#[test]
fn script_judges_the_cluster_with_its_folder() {
    let team = Team::prepared();
    team.append("functions.sh", "kr() { echo \"$*\"; }\nzk() { :; }\nssh() { return 255; }\n");
    let mut shell = Command::new("sh");
    shell.arg(team.path("m/plan.sh")).arg("zookeeper").env("FUNCTIONS", team.path("functions.sh"));
    let calls =
        String::from_utf8(shell.output().expect("there is a shell").stdout).expect("the output is text");
    let start = format!("migrate check {} ", real_path(&team.path("m")));
    assert!(calls.contains(&start) && !calls.contains("--properties"), "{calls}");
}

#[test]
fn scram_in_a_jaas_file_is_ready_only_when_the_file_was_read() {
    let team = Team::new();
    team.append_to_brokers(
        "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT\nsasl.enabled.mechanisms=SCRAM-SHA-512\n\
        sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\nsuper.users=User:one;User:two\n\
        authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n",
    );
    let ran = team.run(PREPARE);
    assert!(
        ran.code == 3 && ran.stdout.starts_with("NOT READY: 1 blocker") && ran.stdout.contains("[S12]"),
        "{}",
        ran.page()
    );
    assert!(!ran.stdout.contains("principal is unknown"), "one fact is one row: {}", ran.page());
    for user in ["one", "two"] {
        team.append(
            user,
            &format!("KafkaServer {{ a.ScramLoginModule required username={user} password=p; }};"),
        );
    }
    let ran = team.run("prepare m --zk-jaas one --jaas 2=two");
    assert_eq!((ran.code, team.run_in("brokers", "check ../m").code), (0, 0), "{}", ran.page());
    assert!(team.read("m/G-final/controller-7.properties").contains(r#"user_one="p" user_two="p";"#));
    let broker = team.read("m/F-dual-write/broker-2.properties");
    assert!(
        broker.contains(r#"PlainLoginModule required username="two""#)
            && !broker.contains("ScramLoginModule")
    );
}

#[test]
fn advised_commands_name_the_folder() {
    let team = Team::prepared();
    assert!(team.run("status m").stdout.contains("`sh m/plan.sh controllers`"));
    team.append_to_brokers(CHANGED);
    let page = team.run("check m").page();
    assert!(page.contains("`kr migrate prepare m`") && !page.contains("prepare`"), "{page}");
}

#[test]
fn files_that_contradict_zookeeper_are_not_ready() {
    let team = Team::new();
    let endpoints = ["PLAINTEXT://127.0.0.1:1", "SSL://127.0.0.1:11"];
    let acl = json!({"principal": "User:a", "permissionType": "Allow", "operation": "Read", "host": "*"});
    team.export(&[
        ("/brokers/ids/1", json!({"version": 5, "endpoints": endpoints, "jmx_port": -1})),
        ("/kafka-acl/Topic/orders", json!({"version": 1, "acls": [acl]})),
    ]);
    let ran = team.run(PREPARE);
    assert!(
        ran.code == 3 && ran.stdout.contains(endpoints[1]) && ran.stdout.contains("no authorizer"),
        "{}",
        ran.page()
    );
}

#[test]
fn edit_of_one_phase_closes_the_gate() {
    let files =
        ["A-zookeeper/broker-1", "C-brokers/broker-1", "F-dual-write/broker-2", "G-final/controller-9"];
    for file in sample("edited phases", 1, files) {
        let team = Team::prepared();
        team.append(&format!("m/{file}.properties"), CHANGED);
        let page = team.run("gate controllers m").stdout;
        assert!(
            page.lines().any(|row| row.contains("Found: ") && row.contains("B33")) && page.contains(file),
            "{page}"
        );
        assert_eq!((team.run("prepare m").code, team.run("dry-run m").code), (3, 3));
    }
}

#[test]
fn installed_file_of_any_phase_is_compared_with_the_folder() {
    let team = Team::prepared();
    team.append("installed", &team.read("m/F-dual-write/broker-1.properties"));
    assert_eq!(team.run("check m --installed installed").code, 0);
    team.append("installed", "super.users=User:new\n");
    let ran = team.run("check m --installed installed");
    assert!(ran.code == 3 && ran.stdout.contains("User:new in the installed file"), "{}", ran.page());
}

#[test]
fn shared_setting_takes_one_row_that_names_the_input_files() {
    let team = Team::new();
    team.append_to_brokers("log.message.format.version=2.8\n");
    let page = team.run(PREPARE).stdout;
    assert_eq!(page.matches("log.message.format.version").count(), 1, "{page}");
    assert!(page.contains("brokers/1/server.properties") && page.contains("2/server.properties"), "{page}");
    for (name, subject) in [("input", "*/server.properties"), ("generated", "?-*/*.properties")] {
        team.append(
            name,
            &format!("[[waiver]]\nid = \"V09\"\nsubject = \"{subject}\"\nreason = \"accepted\"\n"),
        );
        assert!(!has_word(&team.run(&format!("check m --waivers {name}")).stdout, "V09"), "{name}");
    }
}

#[test]
fn kafka_2_gets_its_route_and_no_findings_about_generated_files() {
    let team = Team::new();
    team.append_to_brokers("authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer\n");
    let ran = team.run(&format!("{PREPARE} --release 2.8.2"));
    assert!(ran.code == 3 && ran.stdout.contains("every broker: authorizer.class.name="), "{}", ran.page());
    assert!(
        ["V02", "V05", "S10"].iter().all(|id| !has_word(&ran.stdout, id))
            && !ran.stdout.contains("B-controllers"),
        "{}",
        ran.page()
    );
}

#[test]
fn confluent_server_gets_its_settings_and_a_warning() {
    let team = Team::new();
    team.append_to_brokers("confluent.authorizer.access.rule.providers=ZK_ACL\n");
    let ran = team.run(&format!("{PREPARE} --release 7.9.2"));
    assert!(ran.code == 0 && ran.stdout.contains("never run against it"), "{}", ran.page());
    for (file, provider) in [
        ("B-controllers/controller-7", "=KRAFT_ACL"),
        ("C-brokers/broker-1", "=ZK_ACL"),
        ("F-dual-write/broker-1", "=KRAFT_ACL"),
    ] {
        let text = team.read(&format!("m/{file}.properties"));
        assert!(text.contains(provider) && text.contains("link.metadata.topic.enable=true"), "{text}");
    }
    assert_eq!(team.run("check m --release 8.0.0").code, 3);
}

#[test]
fn kubernetes_resource_gets_the_way_to_a_check() {
    let team = Team::new();
    team.append("kafka.yaml", "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\n");
    assert!(team.run("check --properties kafka.yaml").stderr.contains("leave out --properties"));
}

#[test]
fn missing_upgrade_is_one_blocker() {
    let page = Team::without_protocol_version().run(&format!("{PREPARE} --release 3.7.1")).stdout;
    assert!(
        page.starts_with("NOT READY: 1 blocker")
            && page.contains("[V01]")
            && ["V02", "B21", "V05"].iter().all(|id| !has_word(&page, id)),
        "{page}"
    );
}

#[test]
fn concurrent_runs_of_prepare_keep_the_options_of_both() {
    let team = &Team::prepared();
    std::thread::scope(|scope| {
        for option in ["--controller-service first-option", "--controller-file /second-option"] {
            scope.spawn(move || assert_eq!(team.run(&format!("prepare m {option}")).code, 0));
        }
    });

    let stored = team.read("m/migration.toml");
    assert!(stored.contains("first-option") && stored.contains("second-option"), "{stored}");
}

#[test]
fn export_does_not_change_the_files_of_nodes_that_the_script_has_changed() {
    for (trace, is_kept) in
        [(".started", true), ("replaced/broker-1.1", true), ("replaced/broker-1-data.old", false)]
    {
        let team = Team::prepared();
        team.append(&format!("m/{trace}"), "");
        let ran = team.run("prepare m --voters 5@127.0.0.1:5,8@127.0.0.1:8,9@127.0.0.1:9");
        assert_eq!(ran.stderr.contains("cannot change --voters"), is_kept, "{}", ran.page());
        assert_eq!(team.path("m/B-controllers/controller-7.properties").exists(), is_kept);
        assert!(team.run("prepare m").stdout.starts_with("READY"));
    }
}

#[test]
fn refused_command_leaves_the_folder_as_it_is() {
    let team = Team::prepared();
    let content = || {
        ["migration.toml", "plan.sh", "rollback.sh", "C-brokers/broker-1.properties"]
            .map(|name| team.read(&format!("m/{name}")))
    };
    let before = content();
    assert!(before[2].contains("\nOWN_CLUSTER=Wy3Nh9XHT0OqHZ0MBN1Zqw\n"));
    for line in [
        "prepare m --voters 5@127.0.0.1:5 --controller-service kafka-1",
        "plan m --report m/rollback.sh",
        "rollback plan m --from brokers --report m/plan.sh",
    ] {
        let ran = team.run(line);
        assert!(ran.code == 2 && content() == before, "{line}: {}", ran.page());
    }
}
