//! Tests of the facts that READY needs, and of the options that describe the machines.

use std::fs;

use serde_json::{Value, json};

use super::{Ran, has_word, kr};

const LASTING_ZOOKEEPER: &str =
    "  zk: {image: 'zookeeper:3.8', ports: ['2181:2181'], volumes: ['./zk:/data', './zk-log:/datalog']}\n";

const VOTERS: &str = "--voters=3001@c1:9093,3002@c2:9093,3003@c3:9093";
/// Kafka's own example names no host.
const BROKER: &str = "broker.id=1\nlisteners=PLAINTEXT://:9092\nzookeeper.connect=zk:2181\nlog.dirs=/data\n";

/// Export of a cluster with one broker on the host `north`, and the settings of that broker.
pub(super) struct Offline {
    directory: tempfile::TempDir,
    settings_file: &'static str,
}

impl Offline {
    pub(super) fn with(settings_file: &'static str, settings: &str) -> Self {
        let nodes = [
            ("/cluster/id", json!({"version": "1", "id": "Wy3Nh9XHT0OqHZ0MBN1Zqw"})),
            (
                "/brokers/ids/1",
                json!({"version": 5, "endpoints": ["PLAINTEXT://north:9092"], "jmx_port": -1}),
            ),
            ("/controller", json!({"version": 2, "brokerid": 1, "kraftControllerEpoch": -1})),
            ("/controller_epoch", json!(7)),
        ];
        let dump: Value =
            nodes.iter().map(|(path, data)| (*path, json!({"data": data.to_string()}))).collect();

        let directory = tempfile::tempdir().expect("a temporary directory can be created");
        fs::write(directory.path().join("zk.json"), dump.to_string()).expect("it is writable");
        fs::write(directory.path().join(settings_file), settings).expect("it is writable");
        Self { directory, settings_file }
    }

    pub(super) fn with_image(image: &str) -> Self {
        let variables = "KAFKA_BROKER_ID: 1, KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_LOG_DIRS: /data, \
            KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://north:9092'";
        Self::with(
            "compose.yml",
            &format!(
                "services:\n  north:\n    image: {image}\n    volumes: ['./data:/data']\n    environment: {{{variables}}}\n"
            ),
        )
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    pub(super) fn run(&self, words: &[&str]) -> Ran {
        let inputs = ["--zk-dump", &self.path("zk.json"), "--properties", &self.path(self.settings_file)];
        kr(&[&["migrate"], words, &inputs].concat())
    }

    /// Returns the item that `prepare` prints.
    pub(super) fn prepare(&self, options: &[&str]) -> Value {
        let ran = self.run(&[&["prepare", &self.path("m"), "-o", "json"], options].concat());
        let document: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{}", ran.page()));
        let item = document["items"][0].clone();
        assert_eq!(ran.code, if item["verdict"] == "ready" { 0 } else { 3 }, "{}", ran.page());
        item
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("the file exists")
    }
}

#[test]
fn unknown_release_is_not_ready_and_only_a_warning_elsewhere() {
    let cluster = Offline::with("server.properties", BROKER);
    assert_eq!(cluster.prepare(&[])["obstacle"], "unknown_release");
    for command in ["check", "dry-run"] {
        let ran = cluster.run(&[command]);
        assert!(ran.code == 0 && ran.stdout.starts_with("UNKNOWN: only Kafka 3.9"), "{}", ran.page());
        assert!(cluster.run(&[command, "-o", "json"]).stderr.contains("this assumes Kafka 3.9"));
        assert!(cluster.run(&[command, "--release=3.9.2"]).stdout.starts_with("READY"));
    }

    assert_eq!(cluster.prepare(&["--release=3.9.2"])["verdict"], "ready");
    let with_protocol =
        Offline::with("server.properties", &format!("{BROKER}inter.broker.protocol.version=3.9\n"));
    assert_eq!(with_protocol.prepare(&[])["verdict"], "ready");
}

#[test]
fn old_image_needs_an_upgrade_and_has_no_other_blocker() {
    for image in [
        "bitnami/kafka:2",
        "confluentinc/cp-kafka:7.0.1",
        "confluentinc/cp-kafka:7.4.0",
        "bitnami/kafka:3.7.1",
    ] {
        let item = Offline::with_image(image).prepare(&[VOTERS]);
        let findings = item["findings"].as_array().expect("a list").iter();
        let blockers = findings.filter(|finding| finding["severity"] == "blocker");
        let checks: Vec<&Value> = blockers.map(|finding| &finding["check"]).collect();
        assert_eq!(
            (&item["obstacle"], checks),
            (&json!("upgrade"), vec![&json!("V01")]),
            "{image}: {item:#}"
        );
    }
}

#[test]
fn release_comes_from_the_option_before_the_image() {
    assert_eq!(Offline::with_image("apache/kafka:3.9.2").prepare(&[VOTERS])["verdict"], "ready");
    assert_eq!(
        Offline::with_image("confluentinc/cp-kafka:latest").prepare(&[VOTERS])["obstacle"],
        "unknown_release"
    );
    assert_eq!(
        Offline::with_image("bitnami/kafka:2").prepare(&[VOTERS, "--release=3.9.2"])["verdict"],
        "ready"
    );
}

#[test]
fn only_a_known_image_gets_compose_files_and_a_checked_deployment() {
    for (image, deployment) in [("confluentinc/cp-kafka:7.9.2", "compose"), ("apache/kafka:3.9.2", "unknown")]
    {
        let cluster = Offline::with_image(image);
        let item = cluster.prepare(&[VOTERS]);
        assert_eq!([&item["verdict"], &item["deployment"]], ["ready", deployment]);
        assert_eq!(fs::exists(cluster.path("m/C-brokers/compose.yml")).unwrap(), deployment == "compose");
    }
}

#[test]
fn only_service_without_an_id_gets_its_route() {
    let variables = "KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_ADVERTISED_HOST_NAME: north";
    let file =
        format!("services:\n  north:\n    image: wurstmeister/kafka\n    environment: {{{variables}}}\n");
    assert_eq!(Offline::with("compose.yml", &file).prepare(&[])["obstacle"], "upgrade");
}

#[test]
fn one_image_does_not_show_the_release_of_other_brokers() {
    for (other, obstacle) in
        [("apache/kafka:latest", json!("unknown_release")), ("apache/kafka:3.9.2", Value::Null)]
    {
        let cluster = Offline::with_image("apache/kafka:3.9.2");
        let first = cluster.read("compose.yml");
        let second = first.replace("services:", "").replace("north", "south").replace("ID: 1", "ID: 2");
        fs::write(cluster.path("compose.yml"), first + &second.replace("apache/kafka:3.9.2", other))
            .expect("it is writable");
        assert_eq!(cluster.prepare(&[VOTERS])["obstacle"], obstacle);
    }
}

#[test]
fn controller_must_not_share_a_file_or_a_service_with_the_broker_on_its_host() {
    for option in ["--controller-file=/etc/kafka/server.properties", "--controller-service=kafka"] {
        for (voters, code) in [("--voters=3001@north:9093,3002@c2:9093,3003@c3:9093", 2), (VOTERS, 0)] {
            let cluster = Offline::with("server.properties", BROKER);
            let ran = cluster.run(&["prepare", &cluster.path("m"), "--release=3.9.2", voters, option]);
            assert_eq!((ran.code, ran.stderr.contains("would share")), (code, code == 2), "{}", ran.page());
        }
    }
}

#[test]
fn hosts_come_from_zookeeper_and_invented_ones_are_never_ready() {
    let item = Offline::with("server.properties", BROKER).prepare(&["--release=3.9.2"]);
    assert_eq!(item["voters"], "3001@north:9093");

    let containers = Offline::with_image("apache/kafka:3.9.2");
    assert_eq!(containers.prepare(&[])["obstacle"], "unknown_hosts");
    assert_eq!(containers.prepare(&[])["obstacle"], "unknown_hosts", "the folder does not store them");
    assert_eq!(containers.prepare(&[VOTERS])["verdict"], "ready");
}

#[test]
fn folder_keeps_the_layout_of_the_machines_for_scripts_and_services() {
    let cluster = Offline::with("server.properties", BROKER);
    let layout = [
        "--service-user=stream",
        "--kafka-home=/srv/kafka/",
        "--broker-file=/srv/kafka/config/server.properties",
    ];
    cluster.prepare(&[&layout[..], &[VOTERS, "--controller-service=quorum.service"]].concat());
    cluster.prepare(&["--ssh-user=ops"]);

    let service = cluster.read("m/services/quorum.service");
    let start = "ExecStart=/srv/kafka/bin/kafka-server-start.sh /srv/kafka/config/controller.properties\n";
    assert!(service.contains("User=stream\n") && service.contains(start), "{service}");
    kr(&["migrate", "plan", &cluster.path("m"), "--report", &cluster.path("plan.yml")]);
    let playbook = cluster.read("plan.yml");
    assert!(playbook.contains("exec sh ") && playbook.contains("/m/plan.sh"), "{playbook}");
    for script in ["m/plan.sh", "m/rollback.sh"].map(|name| cluster.read(name)) {
        assert!(script.contains("${SSH_USER-ops}") && script.contains("${SERVICE_USER-stream}"), "{script}");
    }
}

#[test]
fn way_to_kafka_4_names_the_clients_of_an_enabled_mechanism() {
    for (mechanism, is_affected) in [("SCRAM-SHA-512", true), ("PLAIN", false)] {
        let cluster =
            Offline::with("server.properties", &format!("{BROKER}sasl.enabled.mechanisms={mechanism}\n"));
        let ran = cluster.run(&["check", "-o", "json"]);
        assert_eq!(ran.stdout.contains("librdkafka before 2.6.1"), is_affected, "{}", ran.page());
    }
}

#[test]
fn values_of_a_helm_chart_get_the_way_to_a_check() {
    let ran = Offline::with("values.yaml", "replicaCount: 3\nzookeeper:\n  enabled: true\n").run(&["check"]);
    assert!(
        ran.stderr.contains("values of a Helm chart") && ran.stderr.contains("kubectl exec"),
        "{}",
        ran.page()
    );
}

#[test]
fn release_without_patch_number_is_ready_and_has_no_invented_bugs() {
    let cluster = Offline::with("server.properties", BROKER);
    for release in ["3.9", "7.9"] {
        let item = cluster.prepare(&[VOTERS, "--release", release]);
        assert_eq!(item["verdict"], "ready");
        assert!(!item["findings"].to_string().contains(".9.0"), "{item}");
    }

    assert!(cluster.run(&["check", "--release=3.9.0"]).stdout.contains("V05"));
    assert_eq!(cluster.run(&["check", "--release=3"]).code, 2);
}

#[test]
fn old_release_is_the_blocker_instead_of_the_generated_files() {
    let cluster = Offline::with("server.properties", &format!("{BROKER}inter.broker.protocol.version=3.7\n"));
    let item = cluster.prepare(&[VOTERS, "--release=3.7.0"]);
    assert_eq!(item["obstacle"], "upgrade");
    assert!(!has_word(&item["findings"].to_string(), "B21"), "{item}");

    let page = cluster.run(&["check", "--release=3.7.0"]).stdout;
    assert!(
        page.starts_with("NOT READY: 1 blocker") && page.contains("[V01]") && !has_word(&page, "B21"),
        "{page}"
    );
}

#[test]
fn ready_cluster_with_older_protocol_gets_no_upgrade_route() {
    let cluster = Offline::with("server.properties", &format!("{BROKER}inter.broker.protocol.version=3.6\n"));
    let ran = cluster.run(&["prepare", &cluster.path("m"), VOTERS, "--release=3.9.2"]);
    assert!(ran.code == 0 && !ran.stdout.contains("To do"), "{}", ran.page());
}

#[test]
fn rollback_plan_takes_the_folder() {
    let cluster = Offline::with("server.properties", BROKER);
    cluster.prepare(&[VOTERS, "--release=3.9.2"]);
    let folder = cluster.path("m");

    let plan = kr(&["migrate", "rollback", "plan", &folder, "--from=dual-write"]);
    assert!(plan.code == 0 && plan.stdout.contains("3003"), "{}", plan.page());
}

#[test]
fn dry_run_of_a_file_checks_it_and_names_the_next_command() {
    let cluster = Offline::with("server.properties", BROKER);
    let file = cluster.path("server.properties");

    let alone = kr(&["migrate", "dry-run", &file]);
    assert_eq!(alone.code, 1, "{}", alone.page());
    assert!(
        alone.stdout.contains(&format!(
            "prepare migration --properties {file} --release VERSION --zookeeper zk:2181`"
        )),
        "{}",
        alone.page()
    );
    assert_eq!(kr(&["migrate", "dry-run", &file, "--zk-dump", &cluster.path("zk.json")]).code, 0);

    let old = Offline::with_image("confluentinc/cp-kafka:6.2.0");
    assert_eq!(kr(&["migrate", "dry-run", &old.path("compose.yml")]).code, 3);
}

#[test]
fn dry_run_of_a_compose_file_answers_with_its_route_and_leads_to_prepare() {
    let cluster = Offline::with_image("confluentinc/cp-kafka:7.5.0");
    let file = cluster.path("compose.yml");
    fs::write(&file, cluster.read("compose.yml") + "  zk: {image: zookeeper}\n").expect("it is writable");

    let ran = kr(&["migrate", "dry-run", &file]);

    let next = format!("prepare migration --properties {file}`");
    for part in [
        "compose down",
        "[script] Let the host reach ZooKeeper: zk",
        "[script] Upgrade to Kafka 3.9: north",
        &next,
    ] {
        assert!(ran.stdout.contains(part), "{part}: {}", ran.page());
    }
}

#[test]
fn upgrade_is_prepared_without_zookeeper_and_without_ids() {
    let cluster = Offline::with_image("confluentinc/cp-kafka:7.5.0");
    let text =
        cluster.read("compose.yml").replace("KAFKA_BROKER_ID: 1, ", "") + "  zk: {image: zookeeper} # ours\n";
    fs::write(cluster.path("compose.yml"), &text).unwrap();

    let ran = kr(&[
        "migrate",
        "prepare",
        &cluster.path("m"),
        "--release=7.5.0",
        "--properties",
        &cluster.path("compose.yml"),
    ]);

    for part in ["+ port 127.0.0.1:2181:2181", "+ image confluentinc/cp-kafka:7.9.2", "upgrade.sh services`"]
    {
        assert!(ran.code == 3 && ran.stdout.contains(part), "{part}: {}", ran.page());
    }
    assert_eq!(cluster.read("compose.yml"), text);
    assert!(cluster.read("m/upgrade/3.yml").contains("# ours"));

    fs::copy(cluster.path("m/upgrade/3.yml"), cluster.path("compose.yml")).unwrap();
    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
    assert!(!fs::exists(cluster.path("m/upgrade.sh")).unwrap());
}

#[test]
fn status_leads_to_prepare_after_the_upgrade_but_not_after_another_edit() {
    let cluster = Offline::with_image("confluentinc/cp-kafka:7.9.2");
    let reachable = cluster.read("compose.yml") + "    ports: ['9092:9092']\n";
    fs::write(cluster.path("compose.yml"), reachable.replace("north:9092", "localhost:9092")).unwrap();
    cluster.prepare(&[VOTERS]);
    let status = || kr(&["migrate", "status", &cluster.path("m")]);
    assert!(status().stdout.contains("upgrade.sh services`"), "{}", status().page());

    fs::write(cluster.path("compose.yml"), &reachable).unwrap();
    let ran = status();
    assert!(ran.stdout.contains("file is ready; once") && !ran.stdout.contains("STUCK"), "{}", ran.page());
    assert!(ran.stderr.contains("finish its steps first"), "{}", ran.page());

    cluster.prepare(&[VOTERS]);
    fs::write(cluster.path("compose.yml"), reachable.replace("north:9092", "south:9092")).unwrap();
    let ran = status();
    assert!(ran.stdout.contains("STUCK B35") && !ran.stdout.contains("upgrade"), "{}", ran.page());
    assert!(ran.stdout.contains("and current data of ZooKeeper"), "{}", ran.page());
}

/// Prepares a folder from a Compose file alone, and returns the output of that and of its check.
fn prepare_and_check_without_zookeeper(image: &str, variable: &str) -> (Offline, [Ran; 2]) {
    let project = format!(
        "services:\n{LASTING_ZOOKEEPER}  north:\n    image: {image}\n    \
        ports: ['127.0.0.1:1:9092']\n    volumes: ['./a:/bitnami', './b:/kafka/data']\n    environment: ['{variable}=zk:2181']\n"
    );
    let cluster = Offline::with("compose.yml", &project);
    let prepared =
        kr(&["migrate", "prepare", &cluster.path("m"), "--properties", &cluster.path("compose.yml")]);
    let checked = kr(&["migrate", "check", &cluster.path("m")]);
    (cluster, [prepared, checked])
}

#[test]
fn kraft_nodes_of_debezium_are_recognised_before_the_cluster_id_is_known() {
    let (_, outputs) = prepare_and_check_without_zookeeper("quay.io/debezium/kafka:3.1", "ZOOKEEPER_CONNECT");
    for ran in outputs {
        assert!(ran.stdout.starts_with("UNKNOWN"), "{}", ran.page());
    }
}

#[test]
fn folder_with_only_an_upgrade_is_up_to_date_and_knows_its_brokers() {
    let (cluster, outputs) =
        prepare_and_check_without_zookeeper("bitnami/kafka:3.4", "KAFKA_CFG_ZOOKEEPER_CONNECT");
    for ran in outputs {
        assert!(ran.stdout.starts_with("NOT READY") && ran.stdout.contains("[V01]"), "{}", ran.page());
        assert!(
            !ran.page().contains("out of date") && !ran.stdout.contains("(--properties)"),
            "{}",
            ran.page()
        );
    }
    assert!(cluster.read("m/migration.toml").contains("bootstrap-server = [\"127.0.0.1:1\"]"));

    fs::copy(cluster.path("m/upgrade/1.yml"), cluster.path("compose.yml")).unwrap();
    let ran = kr(&["migrate", "check", &cluster.path("m")]);
    assert!(ran.stderr.contains("out of date"), "{}", ran.page());
}

#[test]
fn status_follows_the_upgrade_of_an_image_whose_tag_names_no_release() {
    let cluster = Offline::with_image("quay.io/debezium/kafka:2.5");
    let of_debezium =
        cluster.read("compose.yml").replace("KAFKA_ZOOKEEPER", "ZOOKEEPER").replace("KAFKA_BROKER", "BROKER");
    fs::write(cluster.path("compose.yml"), of_debezium.replace("KAFKA_LOG_DIRS", "KAFKA_DATA")).unwrap();
    let next = || kr(&["migrate", "status", &cluster.path("m")]).stdout.lines().last().unwrap().to_owned();

    assert_eq!(cluster.prepare(&[VOTERS])["verdict"], "unknown");
    assert!(next().contains("--release VERSION`"), "{}", next());

    assert_eq!(cluster.prepare(&["--release=3.6.1"])["verdict"], "not_ready");
    assert!(next().contains("upgrade.sh services`"), "{}", next());

    let versions = fs::read_dir(cluster.path("m/upgrade")).unwrap().map(|entry| entry.unwrap().path());
    fs::copy(versions.max().unwrap(), cluster.path("compose.yml")).unwrap();
    assert!(next().contains("file is ready; once"), "{}", next());

    assert_eq!(cluster.prepare(&[])["verdict"], "ready");
    assert!(next().contains("plan.sh zookeeper`"), "{}", next());
}

#[test]
fn project_that_was_read_in_part_is_not_ready() {
    for (other, verdict) in [("compose.override.yml", "not_ready"), ("compose.test.yml", "ready")] {
        let cluster = Offline::with_image("confluentinc/cp-kafka:7.9.2");
        fs::write(cluster.path(other), "services: {search: {image: solr}}").unwrap();
        assert_eq!(cluster.prepare(&[VOTERS])["verdict"], verdict);
    }
}

#[test]
fn only_proposed_controllers_move_when_more_brokers_become_known() {
    for (options, is_moved) in
        [(&[][..], true), (&["--voters=3001@north:9093,3002@north:9094,3003@north:9095"], false)]
    {
        let cluster = Offline::with("server.properties", BROKER);
        cluster.prepare(&[]);
        cluster.prepare(options);
        let other = cluster.path("south.properties");
        fs::write(&other, format!("{BROKER}\nbroker.id=2\nlisteners=PLAINTEXT://south:9092\n")).unwrap();

        let voters = cluster.prepare(&["--properties", &other])["voters"].to_string();
        assert_eq!(voters.contains("south"), is_moved, "{voters}");
    }
}

#[test]
fn localhost_between_brokers_blocks_one_broker_but_is_unconfirmed_for_several() {
    let folder = tempfile::tempdir().expect("a temporary directory can be created");
    let file = folder.path().join("compose.yml");
    let broker = |id: u16| {
        format!(
            "  kafka-{id}:\n    image: confluentinc/cp-kafka:7.9.2\n    ports: ['909{id}:909{id}']\n    \
            volumes: ['./data-{id}:/var/lib/kafka/data']\n    environment:\n      KAFKA_BROKER_ID: {id}\n      \
            KAFKA_ZOOKEEPER_CONNECT: zk:2181\n      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:909{id}\n"
        )
    };

    for (brokers, code) in [(broker(1), 3), (broker(1) + &broker(2), 1)] {
        let zookeeper = LASTING_ZOOKEEPER;
        fs::write(&file, format!("services:\n{zookeeper}{brokers}")).expect("it is writable");

        let ran = kr(&["migrate", "dry-run", &file.display().to_string(), "-v"]);

        assert_eq!(ran.code, code, "{}", ran.page());
        assert!(ran.stdout.contains("KAFKA_INTER_BROKER_LISTENER_NAME"), "{}", ran.page());
    }
}

#[test]
fn dry_run_with_up_to_two_findings_fits_on_a_screen_and_uses_only_stdout() {
    for image in [
        "confluentinc/cp-kafka:7.9.2",
        "confluentinc/cp-kafka:7.5.0",
        "bitnami/kafka:2.2.1",
        "wurstmeister/kafka",
    ] {
        for host in ["//north", "//localhost"] {
            let cluster = Offline::with_image(image);
            let file = cluster.path("compose.yml");
            let zookeeper = "  zk: {image: wurstmeister/zookeeper}\n";
            fs::write(&file, cluster.read("compose.yml").replace("//north", host) + zookeeper)
                .expect("it is writable");

            let ran = kr(&["migrate", "dry-run", &file]);

            let lines: Vec<&str> = ran.stdout.lines().collect();
            assert!(lines.len() <= 24 && ran.stderr.is_empty(), "{}", ran.page());
            assert!(lines.last().is_some_and(|line| line.starts_with("Next: ")), "{}", ran.page());
            assert!(
                kr(&["migrate", "dry-run", &file, "-v"]).stdout.contains("`kr migrate prepare migration")
            );
        }
    }
}

#[test]
fn dry_run_takes_several_files_and_a_pattern() {
    let cluster = Offline::with("1.properties", BROKER);
    fs::write(cluster.path("2.properties"), BROKER.replace("id=1", "id=2")).unwrap();

    for files in
        [vec![cluster.path("1.properties"), cluster.path("2.properties")], vec![cluster.path("*.properties")]]
    {
        let files = Vec::from_iter(files.iter().map(String::as_str));
        let ran = kr(&[&["migrate", "dry-run", "--release=3.9.2"], &files[..]].concat());
        assert!(ran.stdout.contains("2 brokers"), "{}", ran.page());
    }
}

#[test]
fn dry_run_writes_the_report_of_check() {
    let cluster = Offline::with("server.properties", BROKER);
    for command in ["check", "dry-run"] {
        cluster.run(&[command, "--report", &cluster.path(&format!("{command}.md"))]);
    }
    assert_eq!(cluster.read("dry-run.md"), cluster.read("check.md"));
}

#[test]
fn dry_run_takes_a_directory_and_recognizes_kraft() {
    let kraft = "process.roles=broker,controller\nnode.id=1\n";
    for (cluster, verdict) in [
        (Offline::with("server.properties", BROKER), "The settings in"),
        (Offline::with("server.properties", kraft), "Nothing to migrate"),
        (Offline::with_image("confluentinc/cp-kafka:7.5.0"), "NOT READY"),
    ] {
        let ran = kr(&["migrate", "dry-run", &cluster.path("")]);
        assert!(ran.stdout.starts_with(verdict), "{}", ran.page());
    }
}
