//! Tests of the copy in `upgrade.sh`, with a mock of Compose whose containers are directories. They need GNU tar.
#![cfg(target_os = "linux")]

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::process::Command;

use super::migrate_readiness::Offline;

const PROJECT: &str = "services:
  zk: {image: 'zookeeper:3.8', ports: ['2181:2181'], volumes: ['./zk:/data', './zk-log:/datalog']}
  north:
    image: bitnamilegacy/kafka:3.9.0
    user: 'OWNER'
    ports: ['127.0.0.1:1:9092']
    environment:
      KAFKA_CFG_BROKER_ID: 1
      KAFKA_CFG_ZOOKEEPER_CONNECT: zk:2181
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://north:9092
";
const RECORDS: [&str; 2] = ["old/orders-0/0.log", "bitnami/kafka/data/orders-0/0.log"];

/// The file `container` has `old` or `new`. The call with the number `AT` gets `FAULT`, which is a signal or `fail`.
const COMPOSE: &str = r#"
echo "$*" >>calls
if [ "$(wc -l <calls)" = "${AT:-}" ]; then
  [ "$FAULT" = fail ] || kill -s "$FAULT" "$(cat script)"
  exit 1
fi
case " $* " in
  *' version '*) echo 2.40.0 ;;
  *' ps '*'{{.ID}}'*) echo "False|north:$(cat container)" ;;
  *' ps '*environment_file*) echo "False|$PWD/compose.yml|"; echo "True|$PWD/m/upgrade/1.yml|" ;;
  *'/1.yml '*' config '*) echo 'services: {north: {}}' ;;
  *' ps -q '*) [ ! -e running ] || echo 1234 ;;
  *' du '*) echo "${SIZE:-8} ." ;;
  *' stop '*) rm -f running ;;
  *' start '*) touch running ;;
  *' up '*) echo new >container; touch running ;;
  *' cp '*)
    case ${FAULT:-}:$(grep -c ' cp ' calls) in
      omit:1) tar -c -C old --exclude 0.log . ;;
      alter:1) tar -c -C old . | tr Q Z ;;
      *) tar -c -C old . ;;
    esac ;;
  *' run '*)
    while [ "$1" != -c ]; do shift; done
    for word; do shift; case $word in /bitnami/*) word=$PWD$word ;; esac; set -- "$@" "$word"; done
    exec sh "$@" ;;
esac
"#;

fn prepared() -> Offline {
    let owner = fs::metadata("/proc/self").unwrap().uid().to_string();
    let cluster = Offline::with("compose.yml", &PROJECT.replace("OWNER", &owner));
    cluster.prepare(&[]);
    fs::create_dir_all(cluster.path("old/orders-0")).unwrap();
    for (name, text) in [
        ("mock", COMPOSE),
        ("functions", "echo $$ >script; wait_for_cluster() { :; }; engine() { false; }"),
        ("container", "old\n"),
        ("running", ""),
        ("old/meta.properties", "broker.id=1"),
        (RECORDS[0], "QQQ"),
    ] {
        fs::write(cluster.path(name), text).unwrap();
    }
    cluster
}

/// Returns the success and the output of the script.
fn upgrade(cluster: &Offline, variables: &[(&str, &str)]) -> (bool, String) {
    fs::write(cluster.path("calls"), "").unwrap();
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "exec 2>&1 sh m/upgrade.sh services"]).current_dir(cluster.path("")).env_clear();
    shell.env("PATH", std::env::var_os("PATH").unwrap_or_default());
    shell.envs([("COMPOSE", "sh mock"), ("FUNCTIONS", "./functions")]).envs(variables.iter().copied());
    let output = shell.output().unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

/// Asserts that the broker runs as its file says, and that a copy exists only if it is in use. Returns true if it is.
fn has_moved(cluster: &Offline, case: &str) -> bool {
    let exists = |name: &str| fs::exists(cluster.path(name)).unwrap();
    let is_new = cluster.read("container") == "new\n";
    assert!(exists("running"), "{case}");
    assert_eq!(cluster.read("compose.yml").contains("north-data"), is_new, "{case}");
    assert_eq!([RECORDS[1], "m/replaced/north-data.tar"].map(exists), [is_new; 2], "{case}");
    assert!(!is_new || cluster.read(RECORDS[0]) == cluster.read(RECORDS[1]), "{case}");
    is_new
}

#[test]
fn broker_keeps_its_records_whichever_command_is_interrupted() {
    const FAULTS: [&str; 4] = ["fail", "HUP", "TERM", "KILL"];
    let healthy = prepared();
    let (_, output) = upgrade(&healthy, &[]);
    assert!(has_moved(&healthy, &output), "{output}");

    let calls = healthy.read("calls");
    let first = calls.lines().position(|call| call.contains(" run ")).unwrap();
    for (index, call) in calls.lines().enumerate().skip(first) {
        for fault in FAULTS {
            let cluster = prepared();
            let (_, output) = upgrade(&cluster, &[("AT", &(index + 1).to_string()), ("FAULT", fault)]);
            let case = format!("{fault} at {call}\n{output}");
            if fault != "KILL" {
                has_moved(&cluster, &case);
            }

            // The user may have started the old container.
            if cluster.read("container") == "old\n" {
                fs::write(cluster.path(RECORDS[0]), "later").unwrap();
            }
            let (is_done, output) = upgrade(&cluster, &[]);
            assert!(is_done && has_moved(&cluster, &case), "{case}\n{output}");
        }
    }
}

#[test]
fn repetition_after_a_crash_keeps_what_the_user_has_changed() {
    let healthy = prepared();
    upgrade(&healthy, &[]);
    let at = healthy.read("calls").lines().position(|call| call.contains(" up ")).unwrap() + 1;
    let crashed = || {
        let cluster = prepared();
        upgrade(&cluster, &[("AT", &at.to_string()), ("FAULT", "KILL")]);
        cluster
    };

    let cluster = crashed();
    fs::write(cluster.path("compose.yml"), cluster.read("compose.yml") + "# mine\n").unwrap();
    let (is_done, output) = upgrade(&cluster, &[]);
    assert!(!is_done && cluster.read("compose.yml").contains("# mine"), "{output}");

    // The copy is all that is left of a container that was replaced.
    let cluster = crashed();
    fs::copy(cluster.path("m/compose.read.yml"), cluster.path("compose.yml")).unwrap();
    for (name, text) in [("m/replaced/unfinished", "north old"), ("container", "other"), (RECORDS[0], "")] {
        fs::write(cluster.path(name), text).unwrap();
    }
    let (is_done, output) = upgrade(&cluster, &[]);
    assert!(!is_done && cluster.read(RECORDS[1]) == "QQQ", "{output}");

    fs::remove_dir_all(cluster.path("bitnami")).unwrap();
    let (is_done, output) = upgrade(&cluster, &[]);
    assert!(!is_done && cluster.read("m/replaced/north-data.tar").contains("QQQ"), "{output}");
}

#[test]
fn copy_that_differs_is_not_used() {
    for fault in ["omit", "alter"] {
        let cluster = prepared();
        let (is_done, output) = upgrade(&cluster, &[("FAULT", fault)]);
        assert!(!is_done && !has_moved(&cluster, &output) && output.contains("/orders-0/0.log"), "{output}");
    }
}

#[test]
fn broker_is_not_stopped_without_space_or_an_unused_volume() {
    let cluster = prepared();
    let (_, output) = upgrade(&cluster, &[("SIZE", "1000000000000")]);
    assert!(output.contains("MiB free") && !cluster.read("calls").contains(" stop "), "{output}");

    fs::write(cluster.path("bitnami/kafka/data/own"), "mine").unwrap();
    let (_, output) = upgrade(&cluster, &[]);
    assert!(output.contains("already has data") && !cluster.read("calls").contains(" stop "), "{output}");
    assert_eq!(cluster.read("bitnami/kafka/data/own"), "mine");
}
