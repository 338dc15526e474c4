//! Routes of properties files and of Compose files. The last file of the script has no blocker.

use kr_kafka::finding::Severity;
use kr_text::document::yaml_values;
use serde_json::{Value, json};

use super::*;
use crate::checks::{Verdict, all};
use crate::config::inner_listener::tests::nodes_in;
use crate::convert::Settings;
use crate::source::kafka::KafkaNode;
use crate::timeline::Step;

const LOCALHOST: &str = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092";
const INNER: &str = "KAFKA_BROKER_ID=1 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092";

/// Returns a project whose broker has variables that are separated by blanks.
fn project(zookeeper: &str, kafka: &str, variables: &str) -> Value {
    let connect = if kafka.contains("debezium") { "ZOOKEEPER_CONNECT" } else { "KAFKA_ZOOKEEPER_CONNECT" };
    let variables = variables.split_whitespace().filter_map(|variable| variable.split_once('='));
    let environment: Value = variables.chain([(connect, "zk:2181")]).collect();
    json!({"services": {
        "zk": {"image": zookeeper, "ports": ["2181:2181"]},
        "kafka": {"image": kafka, "ports": ["9092:9092"], "environment": environment},
    }})
}

fn with_volume(mut project: Value) -> Value {
    project["services"]["kafka"]["volumes"] = json!(["./kafka:/var/lib/kafka/data"]);
    with_lasting_zookeeper(project)
}

fn with_lasting_zookeeper(mut project: Value) -> Value {
    project["services"]["zk"]["volumes"] =
        json!(["./a:/data", "./b:/datalog", "./c:/var/lib/zookeeper/data", "./d:/var/lib/zookeeper/log"]);
    project
}

fn with_facts<T>(project: &Value, release: &str, look: impl Fn(&Facts<'_>) -> T) -> T {
    let settings = Settings::default();
    let properties =
        nodes_in(&format!("services:\n  {}\nvolumes: {}\n", project["services"], project["volumes"]));
    look(&Facts { properties: &properties, release: release.parse().ok(), ..Facts::new(&settings, 0) })
}

fn text(project: &Value) -> String {
    with_facts(project, "", Route::of).lines().join("\n")
}

/// Replaces a project by the last file of its script. Returns the calls of that script.
fn follow(project: &mut Value, release: &str) -> String {
    let route = with_facts(project, release, Route::of);
    let mut files =
        route.upgrade.as_ref().unwrap_or_else(|| panic!("{route:?}")).files("/m", &Default::default());
    let (_, script) = files.pop().unwrap();
    *project = yaml_values(&files.pop().unwrap().1).unwrap().remove(0);
    script.rsplit_once("begin_step").unwrap().1.to_owned()
}

fn blockers(project: &Value) -> Vec<String> {
    with_facts(project, "", |facts| {
        let verdict = Verdict::of_checks(facts, all());
        let open = verdict.at_least(Severity::Error, Step::Prepare);
        open.map(|finding| format!("{} {}", finding.check.id, finding.symptom.evidence)).collect()
    })
}

fn warnings_about_data(project: &Value) -> usize {
    with_facts(project, "", |facts| {
        Verdict::of_checks(facts, all().filter(|check| check.id == "F08")).open().count()
    })
}

#[test]
fn following_the_route_once_solves_all_blockers() {
    const CONFLUENT: &str = "confluentinc/cp-kafka:7.9.2";
    for (zookeeper, kafka, release, last_image) in [
        ("confluentinc/cp-zookeeper:7.5.0", "confluentinc/cp-kafka:7.5.0", "", CONFLUENT),
        ("confluentinc/cp-zookeeper:5.1.2", "confluentinc/cp-kafka:5.1.2", "", CONFLUENT),
        (
            "zookeeper",
            "mirror.example:5000/confluentinc/cp-server",
            "7.3.0",
            "mirror.example:5000/confluentinc/cp-server:7.9.2",
        ),
        ("bitnami/zookeeper:3.7", "bitnami/kafka:3.2", "", "bitnamilegacy/kafka:3.9.0"),
        ("bitnami/zookeeper:3.4.12", "bitnami/kafka:1.1.1", "", "bitnamilegacy/kafka:3.9.0"),
        ("debezium/zookeeper:2.4", "debezium/kafka:2.4", "3.5.1", "quay.io/debezium/kafka:3.1"),
        ("wurstmeister/zookeeper", "wurstmeister/kafka", "", CONFLUENT),
        ("wurstmeister/zookeeper:3.4.6", "wurstmeister/kafka:2.12-2.2.1", "", CONFLUENT),
    ] {
        for variables in [LOCALHOST, INNER] {
            let mut project = project(zookeeper, kafka, variables);
            project["services"]["zk"]["ports"] = json!([]);

            follow(&mut project, release);

            assert_eq!(project["services"]["kafka"]["image"], last_image);
            assert_eq!((blockers(&project), text(&project)), (Vec::new(), String::new()), "{project}");
        }
    }
}

#[test]
fn zookeeper_is_copied_like_a_broker_unless_its_data_lasts() {
    for (image, volumes, copies) in [
        ("zookeeper:3.8", json!([]), 2),
        ("zookeeper:3.8", json!(["./zk:/data"]), 1),
        ("zookeeper:3.8", json!(["./zk:/data", "./log:/datalog"]), 0),
        // The volumes of the image hide this one.
        ("confluentinc/cp-zookeeper:7.9.2", json!(["./zk:/var/lib/zookeeper"]), 2),
        ("bitnami/zookeeper:3.8", json!([]), 1),
        ("bitnami/zookeeper:3.8", json!(["./zk:/bitnami"]), 0),
        ("bitnami/zookeeper:3.8", json!(["./zk:/bitnami/zookeeper/data"]), 0),
    ] {
        let mut project = with_volume(project(image, "confluentinc/cp-kafka:7.9.2", INNER));
        project["services"]["zk"]["volumes"] = volumes;
        assert_eq!(warnings_about_data(&project), copies.min(1), "{project}");

        if copies > 0 {
            assert_eq!(follow(&mut project, "").matches("copy_data zk-data").count(), copies, "{project}");
        }
        assert_eq!((warnings_about_data(&project), text(&project)), (0, String::new()), "{project}");
    }
}

#[test]
fn unknown_zookeeper_without_a_volume_gets_a_warning() {
    let mut project = with_volume(project("shop/coordination", "confluentinc/cp-kafka:7.9.2", INNER));
    assert_eq!(warnings_about_data(&project), 0);

    project["services"]["zk"]["volumes"] = json!([]);

    assert_eq!((warnings_about_data(&project), blockers(&project)), (1, Vec::new()));
}

#[test]
fn script_copies_nothing_from_memory_or_into_another_mount() {
    for (field, entry, advice) in [
        ("tmpfs", "/data", Some("in a tmpfs")),
        ("volumes", "./myid:/data/myid", Some("remove the mount at /data/myid")),
        ("volumes", "./zoo.cfg:/conf/zoo.cfg", None),
    ] {
        let mut project = project("zookeeper:3.8", "confluentinc/cp-kafka:7.9.2", INNER);
        project["services"]["kafka"]["volumes"] = json!(["./kafka:/var/lib/kafka/data"]);
        project["services"]["zk"][field] = json!([entry]);

        assert_eq!(with_facts(&project, "", Route::of).upgrade.is_none(), advice.is_some(), "{entry}");
        assert!(text(&project).contains(advice.unwrap_or("copy its data")), "{}", text(&project));
    }
}

#[test]
fn wurstmeister_keeps_its_data_and_its_defaults() {
    let variables = "KAFKA_ADVERTISED_HOST_NAME=localhost KAFKA_CREATE_TOPICS=a:1:1";
    let mut project = project("wurstmeister/zookeeper", "wurstmeister/kafka", variables);

    let text = follow(&mut project, "");

    let in_order = [
        "begin_change zk",
        "copy_data zk-data /opt/zookeeper-3.4.13/data /data /data 1000",
        "begin_change kafka",
        "copy_data kafka-data /kafka/kafka-logs-HOSTNAME /var/lib/kafka/data /var/lib/kafka/data 1000",
        "is_next protocol",
    ];
    in_order.iter().fold(text.as_str(), |rest, part| {
        rest.split_once(part).unwrap_or_else(|| panic!("{part}\n{text}")).1
    });

    let environment = &project["services"]["kafka"]["environment"];
    assert_eq!(environment["KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR"], "1");
    assert!(
        environment["KAFKA_ADVERTISED_HOST_NAME"].is_null() && environment["KAFKA_CREATE_TOPICS"].is_null()
    );
    assert_eq!(project["services"]["zk"]["environment"]["ZOO_DATA_LOG_DIR"], "/data");
}

#[test]
fn successor_of_wurstmeister_loses_the_socket_of_docker() {
    let mut project = project("zookeeper:3.8", "wurstmeister/kafka", INNER);
    assert!(!text(&project).contains("docker.sock"));

    project["services"]["kafka"]["volumes"] = json!(["/var/run/docker.sock:/var/run/docker.sock"]);
    assert!(text(&project).contains("- volume /var/run/docker.sock"));
    follow(&mut project, "");
    assert_eq!(project["services"]["kafka"]["volumes"], json!(["kafka-data:/var/lib/kafka/data"]));
}

#[test]
fn successor_of_wurstmeister_advertises_a_port_that_the_host_publishes() {
    for (entry, advertised, ports) in [
        ("9092:9092", "PLAINTEXT://h:9092", json!(["9092:9092"])),
        ("19092:9092", "PLAINTEXT://h:19092", json!(["19092:9092"])),
        ("9092", "PLAINTEXT://h:9092", json!(["9092", "9092:9092"])),
    ] {
        let mut project = project("zookeeper:3.8", "wurstmeister/kafka", "KAFKA_ADVERTISED_HOST_NAME=h");
        project["services"]["kafka"]["volumes"] = json!(["/var/run/docker.sock:/var/run/docker.sock"]);
        project["services"]["kafka"]["ports"] = json!([entry]);

        follow(&mut project, "");

        let broker = &project["services"]["kafka"];
        assert_eq!(broker["environment"]["KAFKA_ADVERTISED_LISTENERS"], advertised);
        assert_eq!(broker["ports"], ports);
        assert_eq!(broker["environment"]["KAFKA_LISTENERS"] == "PLAINTEXT://:9092", entry == "19092:9092");
    }
}

#[test]
fn unset_variable_comes_before_every_change() {
    let variables = "KAFKA_BROKER_ID=1 KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://${HOST}:9092";
    let text = text(&project("zookeeper:3.8", "confluentinc/cp-kafka:7.5.0", variables));
    assert!(text.contains("set HOST") && !text.contains("up -d"), "{text}");
}

#[test]
fn built_image_is_left_to_the_operator_without_a_command_that_replaces_its_container() {
    let mut project = with_lasting_zookeeper(project("zookeeper:3.8", "own", LOCALHOST));
    project["services"]["kafka"]["build"] = json!(".");
    let text = with_facts(&project, "3.3.2", Route::of).lines().join("\n");
    assert!(text.contains("Dockerfile") && !text.contains("up -d"), "{text}");
}

#[test]
fn upgraded_zookeeper_keeps_its_client_port() {
    let mut project = project("zookeeper:3.4.9", "confluentinc/cp-kafka:7.5.0", INNER);
    project["services"]["zk"]["environment"] = json!({"ZOO_SERVERS": "server.1=zk:2888:3888"});
    follow(&mut project, "");
    assert_eq!(project["services"]["zk"]["environment"]["ZOO_SERVERS"], "server.1=zk:2888:3888;2181");
}

#[test]
fn standalone_zookeeper_keeps_its_client_port_in_the_newer_image() {
    let mut project = project("zookeeper:3.4", "confluentinc/cp-kafka:7.5.0", INNER);
    project["services"]["zk"]["environment"] = json!({"ZOO_PORT": "22181"});
    follow(&mut project, "");
    assert_eq!(project["services"]["zk"]["environment"]["ZOO_SERVERS"], "server.1=localhost:2888:3888;22181");
}

#[test]
fn data_is_copied_only_if_it_is_in_no_lasting_volume() {
    for (image, volume, is_copied, has_new_owner) in [
        ("bitnami/kafka:3.9", "", true, true),
        ("bitnami/kafka:3.4", "./kafka:/bitnami", false, false),
        ("confluentinc/cp-kafka:7.5.0", "", true, true),
        ("confluentinc/cp-kafka:7.5.0", "./kafka:/var/lib/kafka/data", false, false),
        ("confluentinc/cp-kafka:5.5.0", "", true, true),
        ("confluentinc/cp-kafka:5.5.0", "./kafka:/var/lib/kafka/data", false, true),
    ] {
        let mut project = with_lasting_zookeeper(project("zookeeper:3.8", image, INNER));
        project["services"]["kafka"]["volumes"] = volume.split_terminator(',').collect();

        let text = text(&project);
        let script = follow(&mut project, "");

        assert_eq!(
            (script.contains("copy_data"), script.contains("100")),
            (is_copied, has_new_owner),
            "{text}"
        );
        assert_eq!(text.contains("abandons the data of kafka"), volume.is_empty(), "{text}");
    }
}

#[test]
fn zookeeper_gets_a_free_port_only_if_it_has_none() {
    let mut project = with_volume(project("zookeeper:3.8", "confluentinc/cp-kafka:7.9.2", INNER));
    assert_eq!(text(&project), "");

    project["services"]["zk"]["ports"] = json!([]);
    project["services"]["other"] = json!({"image": "other", "ports": ["2181:80"]});
    let advice = with_facts(&project, "", |facts| unreachable_zookeeper_advice(facts.properties)).unwrap();
    follow(&mut project, "");

    assert!(advice.starts_with("the service zk") && advice.contains("127.0.0.1:2182:2181"), "{advice}");
    assert_eq!(project["services"]["zk"]["ports"], json!(["127.0.0.1:2182:2181"]));
}

#[test]
fn moving_tag_is_not_upgraded_before_its_release_is_known() {
    let variables = format!("{INNER} KAFKA_INTER_BROKER_PROTOCOL_VERSION=2.8");
    let text = text(&project("zookeeper:3.8", "confluentinc/cp-kafka:latest", &variables));
    assert!(text.contains("ls /usr/share/java/kafka/kafka-clients-") && !text.contains("up -d"), "{text}");
}

#[test]
fn lines_have_the_syntax_of_the_file() {
    let mut project = with_lasting_zookeeper(project("zookeeper:3.8", "confluentinc/cp-kafka:7.5.0", ""));
    project["services"]["kafka"]["environment"] = json!(["KAFKA_ZOOKEEPER_CONNECT=zk:2181"]);
    let lines = with_facts(&project, "", Route::of).steps[1].compose_lines.join("\n");
    assert_eq!(
        yaml_values(&lines).unwrap()[0]["services"]["kafka"]["environment"],
        json!(["KAFKA_INTER_BROKER_PROTOCOL_VERSION=3.5"])
    );
}

#[test]
fn successor_of_wurstmeister_stays_on_the_port_of_its_container() {
    let mut project = project(
        "zookeeper:3.8",
        "wurstmeister/kafka",
        "KAFKA_ADVERTISED_HOST_NAME=h KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://h:9095",
    );
    follow(&mut project, "");
    assert_eq!(project["services"]["kafka"]["environment"]["KAFKA_LISTENERS"], "PLAINTEXT://:9092");
}

#[test]
fn listener_on_the_loopback_interface_of_a_container_is_not_published() {
    for (host, ports) in
        [("localhost", json!(["9092:9092", "127.0.0.1:9093:19092"])), ("0.0.0.0", json!(["9092:9092"]))]
    {
        let variables = format!(
            "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:19092,SSL://localhost:9092 KAFKA_LISTENERS=PLAINTEXT://:19092,SSL://{host}:9092"
        );
        let mut project = project("zookeeper:3.8", "confluentinc/cp-kafka:7.5.0", &variables);
        follow(&mut project, "");
        assert_eq!(project["services"]["kafka"]["ports"], ports);
    }
}

#[test]
fn moving_tag_needs_its_release_for_a_script_and_is_never_pulled() {
    let mut project = project("zookeeper:3.8", "confluentinc/cp-kafka", LOCALHOST);
    assert_eq!(with_facts(&project, "", Route::of).upgrade, None);
    assert!(follow(&mut project, "7.9.0").contains("begin_change kafka 'prepare for the migration' ''\n"));
}

#[test]
fn outdated_release_causes_no_downgrade() {
    let mut project = project("zookeeper:3.8", "confluentinc/cp-kafka:latest", INNER);
    follow(&mut project, "5.1.2");
    assert_eq!(with_facts(&project, "5.1.2", Route::of).steps, []);
}

#[test]
fn old_protocol_in_the_file_is_raised_although_the_running_brokers_have_the_new_one() {
    // LeaderAndIsr, and the Fetch of Kafka 3.9.
    let apis = [(4, 7), (1, 17)].into();
    let settings = Some([(PROTOCOL_VERSION.to_owned(), "3.9-IV0".to_owned())].into());
    let nodes = [KafkaNode { apis, settings, ..KafkaNode::default() }];

    for (version, is_raised) in [("3.5", true), ("3.9", false)] {
        let variables = format!("{INNER} KAFKA_INTER_BROKER_PROTOCOL_VERSION={version}");
        let project = with_volume(project(
            "confluentinc/cp-zookeeper:7.9.2",
            "confluentinc/cp-kafka:7.9.2",
            &variables,
        ));
        let route = with_facts(&project, "", |facts| Route::of(&Facts { nodes: &nodes, ..*facts }));
        assert_eq!(route.upgrade.is_some(), is_raised, "{route:?}");
    }
}

#[test]
fn script_ends_before_work_that_only_the_operator_can_do() {
    for (variable, restarts) in [("HOSTNAME_COMMAND=hostname", 1), ("BROKER_ID_COMMAND=hostname", 3)] {
        let route =
            with_facts(&project("wurstmeister/zookeeper", "wurstmeister/kafka", variable), "", Route::of);
        assert!(route.steps.iter().all(|step| step.commands.is_empty()));
        assert_eq!(route.lines().concat().contains("leave the rest to its script"), restarts == 1);
        assert_eq!(route.upgrade.unwrap().restarts.len(), restarts);
    }
}

#[test]
fn shared_text_never_gives_two_brokers_one_volume() {
    const FIELDS: &str =
        "image: bitnami/kafka:3.4, network_mode: host, environment: {KAFKA_CFG_ZOOKEEPER_CONNECT: zk}";
    for (file, is_scripted) in [
        (
            format!("x-kafka: &kafka {{{FIELDS}}}\nservices:\n  a: {{<<: *kafka}}\n  b: {{<<: *kafka}}\n"),
            true,
        ),
        (format!("services:\n  a: &kafka {{{FIELDS}}}\n  b: {{<<: *kafka}}\n"), false),
    ] {
        let (settings, properties) = (Settings::default(), nodes_in(&file));
        let route = Route::of(&Facts { properties: &properties, ..Facts::new(&settings, 0) });
        assert_eq!(route.upgrade.is_some(), is_scripted, "{file}");
    }
}

fn route(release: &str, file: &str) -> String {
    let (settings, properties) = (Settings::default(), [Properties::parse("b1", file.as_bytes())]);
    let facts = Facts { release: release.parse().ok(), properties: &properties, ..Facts::new(&settings, 0) };
    Route::of(&facts).lines().join("\n")
}

#[test]
fn route_has_only_the_steps_that_the_release_needs() {
    for (release, file, present, absent) in [
        ("2.8.2", "port=1", "version=2.8\n     every broker: listeners=PLAINTEXT://:1", "ZooKeeper"),
        ("2.2.1", "", "upgrade ZooKeeper", "listeners"),
        ("3.3.2", "port=1", "version=3.3", "listeners"),
        ("6.2.0", "inter.broker.protocol.version=2.7", "Confluent Platform 7.9", "set these lines"),
        ("3.9.2", "inter.broker.protocol.version=2.8", "version=3.9", "install"),
    ] {
        let text = route(release, file);
        assert!(text.contains(present) && !text.contains(absent), "{release}: {text}");
    }
    assert_eq!([route("3.9.2", "port=1"), route("7.9.2", ""), route("", "")], [""; 3]);
}
