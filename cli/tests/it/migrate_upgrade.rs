//! Tests of the refusals of `upgrade.sh`, with a mock of Compose that fails at the first change.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use super::migrate_readiness::Offline;

const PROJECT: &str = "services:
  zk: {image: 'zookeeper:3.8', ports: ['2181:2181'], volumes: ['./zk:/data', './zk-log:/datalog']}
  north:
    image: confluentinc/cp-kafka:7.5.0
    ports: ['127.0.0.1:1:9092']
    volumes: ['./data:/var/lib/kafka/data']
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zk:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://north:9092
";

/// Only `prod.env` changes the project. With `HOLD`, the first call lasts until the input ends.
const COMPOSE: &str = r#"
case " $* " in
  *' version '*) [ -z "${HOLD:-}" ] || { echo held >&3; cat >/dev/null; }; echo 2.40.0 ;;
  *prod.env*' config '*) echo 'services: {north: {}}' ;;
  *' config '*) echo 'services: {}' ;;
  *' ps '*environment_file*) echo "False|$HOME/compose.yml|${ENV_FILES:-}" ;;
  *' ps -q '*) echo 1234 ;;
  *' ps '* | *' exec '*) ;;
  *) echo 'first change' >&3; exit 1 ;;
esac
"#;

fn prepared() -> Offline {
    let cluster = Offline::with("compose.yml", PROJECT);
    fs::write(cluster.path("mock"), COMPOSE).unwrap();
    cluster.prepare(&[]);
    cluster
}

fn script(cluster: &Offline) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", "exec 2>&1 3>&1 sh m/upgrade.sh services"]).current_dir(cluster.path("")).env_clear();
    shell.env("PATH", std::env::var_os("PATH").unwrap_or_default()).env("HOME", cluster.path(""));
    shell.env("COMPOSE", format!("sh {}", cluster.path("mock")));
    shell
}

fn output(script: &mut Command) -> String {
    String::from_utf8(script.output().unwrap().stdout).unwrap()
}

#[test]
fn second_run_stops_but_not_after_a_crash_of_the_first() {
    let cluster = prepared();
    let mut first =
        script(&cluster).env("HOLD", "1").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(first.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap() == "held"));

    let second = output(&mut script(&cluster));
    assert!(second.contains("is running a step") && !second.contains("first change"), "{second}");

    first.kill().unwrap();
    first.wait().unwrap();
    let third = output(&mut script(&cluster));
    assert!(third.contains("first change"), "{third}");
}

#[test]
fn env_files_must_exist_and_leave_the_project_as_it_was_read() {
    let cluster = prepared();
    for name in ["base.env", "other.env", "prod.env"] {
        fs::write(cluster.path(name), "").unwrap();
    }

    for (names, continues) in [
        (&[][..], true),
        (&["base.env", "other.env"], true),
        (&["prod.env"], false),
        (&["base.env", "prod.env"], false),
        (&["base.env", "deleted.env"], false),
    ] {
        let label = Vec::from_iter(names.iter().map(|name| cluster.path(name))).join(",");
        let text = output(script(&cluster).env("ENV_FILES", label));
        assert_eq!(text.contains("first change"), continues, "{names:?}: {text}");
        assert_eq!(text.contains("nothing was changed"), !continues, "{names:?}: {text}");
    }
}
