//! Tests that all commands of `kr migrate` give the same verdict on the same inputs.

use std::fs;

use serde_json::{Value, json};

use super::{Ran, kr};

/// Commands that judge a cluster before its migration.
const COMMANDS: [&[&str]; 4] = [&["check"], &["dry-run"], &["status"], &["gate", "controllers"]];
const STATE: &str = "/brokers/topics/orders/partitions/0/state";

/// A cluster with one broker, as an export and a properties file.
struct Cluster {
    directory: tempfile::TempDir,
}

impl Cluster {
    /// Creates a healthy cluster with additional nodes and settings.
    fn with(more_nodes: &[(&str, Value)], more_settings: &str) -> Self {
        let nodes = [
            ("/cluster/id", json!({"version": "1", "id": "Wy3Nh9XHT0OqHZ0MBN1Zqw"})),
            (
                "/brokers/ids/1",
                json!({"version": 5, "endpoints": ["PLAINTEXT://localhost:9092"], "jmx_port": -1}),
            ),
            ("/controller", json!({"version": 2, "brokerid": 1, "kraftControllerEpoch": -1})),
            ("/controller_epoch", json!(7)),
            (
                "/brokers/topics/orders",
                json!({"partitions": {"0": [1]}, "topic_id": "AAAAAAAAAAAAAAAAAAAAZA"}),
            ),
            (STATE, json!({"controller_epoch": 7, "leader": 1, "leader_epoch": 3, "isr": [1]})),
        ];
        let nodes = nodes.iter().chain(more_nodes);
        let dump: Value = nodes.map(|(path, data)| (*path, json!({"data": data.to_string()}))).collect();
        let settings = "broker.id=1\nlisteners=PLAINTEXT://localhost:9092\nzookeeper.connect=zk:2181\nlog.dirs=/data\n\
             inter.broker.protocol.version=3.9\n";
        let cluster = Self { directory: tempfile::tempdir().expect("a temporary directory can be created") };
        cluster.write("zk.json", &dump.to_string());
        cluster.write("server.properties", &format!("{settings}{more_settings}"));
        cluster
    }

    fn path(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).expect("the file can be written");
    }

    /// Runs a command with the export and the properties file.
    fn run(&self, command: &[&str], more: &[&str]) -> Ran {
        let (dump, properties) = (self.path("zk.json"), self.path("server.properties"));
        kr(&[&["migrate"], command, &["--zk-dump", &dump, "--properties", &properties], more].concat())
    }

    /// Returns true if a command reports that a finding stops the migration.
    fn is_blocked(&self, command: &[&str], more: &[&str]) -> bool {
        let ran = self.run(command, &[more, &["-o", "json"]].concat());
        assert!(matches!(ran.code, 0 | 3), "{}", ran.page());
        let document: Value = serde_json::from_str(&ran.stdout).expect("the output is JSON");
        // A gate is also closed because no broker was queried.
        match document["items"][0]["conditions"].as_array() {
            Some(conditions) => conditions.iter().any(|condition| condition["holds"] == false),
            None => ran.code == 3,
        }
    }
}

#[test]
fn every_command_reports_the_same_blocker_and_honours_its_waiver() {
    let in_zookeeper = Cluster::with(&[("/isr_change_notification/note", json!({}))], "");
    let in_file = Cluster::with(&[], "authorizer.zookeeper.url=other:2181\n");
    for (cluster, check) in [(in_zookeeper, "Q18"), (in_file, "B11")] {
        cluster.write("waivers.toml", &format!("[[waiver]]\nid = \"{check}\"\nreason = \"accepted\"\n"));
        for command in COMMANDS {
            assert!(cluster.is_blocked(command, &[]), "{check} in {command:?}");
            let ran = cluster.run(command, &["-o", "json"]);
            assert!(ran.stdout.contains(&format!("\"{check}\"")), "{}", ran.page());
            let waivers = ["--waivers", &cluster.path("waivers.toml")];
            assert!(!cluster.is_blocked(command, &waivers), "waived {check} in {command:?}");
        }
    }
}

#[test]
fn every_command_names_the_skipped_checks() {
    let cluster = Cluster::with(&[], "");
    for command in COMMANDS {
        let ran = cluster.run(command, &["-v"]);
        assert!(ran.page().contains("O11"), "{}", ran.page());
    }
}

#[test]
fn brief_is_a_page_without_check_numbers_and_commands() {
    let cluster = Cluster::with(&[("/kafka-acl/Group/team/app", json!({}))], "");
    cluster.run(&["prepare", &cluster.path("m")], &[]);
    let brief = fs::read_to_string(cluster.path("m/brief.txt")).expect("it was written");
    for part in [
        "Wy3Nh9XHT0OqHZ0MBN1Zqw",
        "1 broker, 1 topic, 1 partition",
        "\nNOT READY",
        "minutes of work",
        "WAY BACK",
    ] {
        assert!(brief.contains(part), "{part} in {brief}");
    }
    // The first lines contain the name of a temporary directory.
    let (_, rest) = brief.split_once("\ndate").expect("the page has a date");
    let forbidden = regex::Regex::new(r"\b[A-Z]\d\d\b|`|kr migrate| --").expect("a valid pattern");
    assert!(!forbidden.is_match(rest), "{brief}");
}

/// Each combination of a warning, an error and a blocker, with and without waivers, has the verdict that its open findings imply.
#[test]
fn all_outputs_agree_on_the_verdict() {
    let acl = json!({"version": 1, "acls": [{"principal": "User:a", "permissionType": "Allow", "operation": "Read", "host": "*"}]});
    let faults =
        [("C07", ("/kafka-acl/Topics/orders", acl)), ("Q18", ("/isr_change_notification/note", json!({})))];

    for (present, waived) in (0..4).flat_map(|present| (0..4).map(move |waived| (present, waived))) {
        let chosen = |set: usize| {
            faults.iter().enumerate().filter(move |(index, _)| set >> index & 1 == 1).map(|(_, fault)| fault)
        };
        let cluster = Cluster::with(&Vec::from_iter(chosen(present).map(|(_, node)| node.clone())), "");
        let waivers =
            chosen(waived).map(|(id, _)| format!("[[waiver]]\nid = \"{id}\"\nreason = \"accepted\"\n"));
        cluster.write("waivers.toml", &waivers.collect::<String>());
        let is_ready = present & !waived == 0;

        let (folder, report) = (cluster.path("m"), cluster.path("report.xml"));
        let options =
            ["--release=3.9.2", "--voters=3001@c1:9093", "--waivers", &cluster.path("waivers.toml")];
        let on_folder = |words: &[&str]| kr(&[&["migrate"], words, &[&folder]].concat());
        let prepared = cluster.run(&["prepare", &folder], &options);
        let dry_run = on_folder(&["dry-run", "--report", &report]);
        let case = format!("{present} {waived}: {}", dry_run.page());

        for ran in [&prepared, &dry_run, &on_folder(&["check"]), &on_folder(&["plan"])] {
            assert_eq!(
                (ran.code, ran.stdout.starts_with("NOT READY")),
                if is_ready { (0, false) } else { (3, true) },
                "{case}"
            );
        }
        let json: Value =
            serde_json::from_str(&on_folder(&["dry-run", "-o", "json"]).stdout).expect("a document");
        assert_eq!(json["items"][0]["verdict"], if is_ready { "ready" } else { "not_ready" }, "{case}");
        assert_eq!(
            fs::read_to_string(&report).expect("it was written").contains("<failure"),
            !is_ready,
            "{case}"
        );
        assert_eq!(cluster.is_blocked(&["gate", "controllers"], &options[2..]), !is_ready, "{case}");
        let status = cluster.run(&["status"], &options[2..]);
        assert_eq!(status.stdout.contains("start controllers"), is_ready, "{case}\n{}", status.page());
    }
}

#[test]
fn anonymous_super_user_is_a_blocker_unless_the_brokers_trust_it_or_the_migration_has_begun() {
    let severity = |super_user: &str, nodes: &[(&str, Value)]| {
        let settings = format!(
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\nsuper.users=User:{super_user}\n"
        );
        let cluster = Cluster::with(&[], &settings);
        cluster.run(&["prepare", &cluster.path("m")], &["--voters=3001@c1:9093"]);
        let dump = Cluster::with(nodes, "");
        let ran = kr(&[
            "migrate",
            "check",
            &cluster.path("m"),
            "--zk-dump",
            &dump.path("zk.json"),
            "--only=S09",
            "-o",
            "json",
        ]);
        serde_json::from_str::<Value>(&ran.stdout).expect("a document")["items"][0]["severity"].clone()
    };
    let begun = json!({"version": 0, "kraft_controller_id": -1, "kraft_controller_epoch": -1, "kraft_metadata_offset": -1, "kraft_metadata_epoch": -1});

    assert_eq!(severity("admin", &[]), "blocker");
    assert_eq!(severity("admin", &[("/migration", begun)]), "warning");
    assert_eq!(severity("ANONYMOUS", &[]), Value::Null);
}

#[test]
fn cluster_is_not_called_ready_while_the_file_of_a_broker_is_missing() {
    let second = json!({"version": 5, "endpoints": ["PLAINTEXT://localhost:9094"], "jmx_port": -1});
    let ran = Cluster::with(&[("/brokers/ids/2", second)], "").run(&["dry-run"], &["--release=3.9.2"]);
    assert!(
        ran.stdout.contains("some brokers were not checked") && !ran.stdout.contains("READY"),
        "{}",
        ran.page()
    );
}

#[test]
fn dry_run_names_outages_without_details() {
    let answer = |settings: &str| Cluster::with(&[], settings).run(&["dry-run"], &["--release=3.9.2"]).stdout;
    assert!(answer("").contains("orders (1 replica: offline during a restart)"), "{}", answer(""));

    for (protocol, format, is_named) in
        [("2.8", "0.10.2", true), ("2.8", "2.8", false), ("3.9", "0.10.2", false)]
    {
        let answer = answer(&format!(
            "inter.broker.protocol.version={protocol}\nlog.message.format.version={format}\n"
        ));
        assert_eq!(answer.contains("log.message.format.version"), is_named, "{answer}");
    }
}

#[test]
fn template_is_refused_and_an_invalid_value_is_a_blocker() {
    let template = Cluster::with(&[], "broker.id={{ broker_id }}\n").run(&["dry-run"], &[]);
    assert!(template.code == 1 && template.stderr.contains("is a template"), "{}", template.page());
    assert_eq!(Cluster::with(&[], "num.io.threads=many\n").run(&["dry-run"], &[]).code, 3);
}

#[test]
fn protocol_version_is_spelled_as_kafka_does() {
    let cluster = Cluster::with(&[], "");
    cluster.write("server.properties", "broker.id=1\nzookeeper.connect=zk:2181\nlog.dirs=/data\n");
    for (release, protocol) in
        [("0.10.1.0", "0.10.1"), ("0.10.2", "0.10.2"), ("0.11", "0.11.0"), ("2.3.1", "2.3")]
    {
        let ran = kr(&["migrate", "dry-run", &cluster.path("server.properties"), "--release", release, "-v"]);
        assert!(
            ran.stdout.contains(&format!("inter.broker.protocol.version={protocol}\n")),
            "{}",
            ran.page()
        );
    }
}

#[test]
fn conditions_of_a_running_migration_are_listed_but_cannot_be_waived() {
    let ran = kr(&["migrate", "check", "--list", "--only", "M04"]);
    assert!(ran.stdout.contains("ZooKeeper does not receive"), "{}", ran.page());
    let cluster = Cluster::with(&[], "");
    cluster.write("waivers.toml", "[[waiver]]\nid = \"M04\"\nreason = \"accepted\"\n");
    let ran = cluster.run(&["status"], &["--waivers", &cluster.path("waivers.toml")]);
    assert!(ran.code != 0 && ran.stderr.contains("cannot be waived"), "{}", ran.page());
}
