//! Tests of `kr dev fixture`: the life of a cluster that a test owns, and the reset after a test.

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use kr_test_support::process::{self, Signal, is_alive};
use serde_json::Value;

use super::run::clusters;
use super::{User, signal, text, within, words};

const TIMEOUT: Duration = Duration::from_secs(60);
const KR: &str = env!("CARGO_BIN_EXE_kr");

/// Process that has printed the line of a fixture.
struct Fixture {
    child: Child,
    line: Value,
}

impl Fixture {
    fn start(user: &User, line: &str) -> Self {
        Self::of(&mut user.command(&words(line)))
    }

    fn of(command: &mut Command) -> Self {
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it runs");
        let mut line = String::new();
        let stdout = child.stdout.take().expect("the stream is piped");
        BufReader::new(stdout).read_line(&mut line).expect("the output can be read");
        Self { child, line: serde_json::from_str(&line).expect("the line is JSON") }
    }

    fn command(&self, user: &User, line: &str) -> Command {
        let mut command = user.command(&words(line));
        for (name, value) in self.line["kr_variables"].as_object().expect("variables") {
            command.env(name, value.as_str().expect("text"));
        }
        command
    }

    fn kr(&self, user: &User, line: &str) -> Output {
        self.command(user, line).output().expect("kr runs")
    }

    fn done(&self, user: &User, line: &str) -> String {
        let output = self.kr(user, line);
        assert!(output.status.success(), "kr {line}: {output:?}");
        text(&output.stdout)
    }

    fn end(mut self) {
        // Waiting closes the input.
        assert!(self.child.wait().expect("the process ends").success());
    }
}

fn files(user: &User) -> String {
    let found = Command::new("find").arg(user.home.path()).args(["!", "-type", "d"]).output();
    text(&found.expect("find runs").stdout)
}

#[test]
fn end_of_input_leaves_no_file_and_no_command() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start -n 1");
    assert_eq!(
        fixture.line["client_properties"]["java"]["bootstrap.servers"],
        fixture.line["bootstrap_servers"]
    );
    fixture.done(&user, "topic create orders");
    let mut follower = fixture.command(&user, "dev logs --follow").stdout(Stdio::piped()).spawn().unwrap();
    let mut log = BufReader::new(follower.stdout.take().unwrap());
    log.read_line(&mut String::new()).unwrap();
    fixture.end();
    assert!(!follower.wait().unwrap().success());
    assert_eq!(files(&user), "");
}

#[test]
fn cluster_is_removed_after_its_owner_is_killed() {
    // In the first case, this test keeps the input open, as a forked child of the owner would.
    for send in [process::signal, process::signal_group] {
        let user = User::new();
        let mut owner = Command::new("sh");
        owner.args(["-c", &format!("{KR} dev fixture start -n 1; exit 1")]).process_group(0);
        let mut fixture = Fixture::of(owner.env_clear().env("HOME", user.home.path()));
        let pid = fixture.line["name"].as_str().unwrap().trim_start_matches("run-").parse().unwrap();
        send(Signal::KILL, fixture.child.id().into());
        assert!(within(TIMEOUT, || !is_alive(pid)));
        assert_eq!(files(&user), "");
        fixture.child.wait().unwrap();
    }
}

#[test]
fn closed_input_is_explained() {
    let user = User::new();
    let (_, message) = user.fails(&words("dev fixture start --profile real"));
    assert!(message.contains("hint: keep standard input open"), "{message}");
    assert_eq!(files(&user), "");
}

#[test]
fn secured_cluster_has_properties_for_each_family() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start -n 1 --secure scram --schema-registry");
    let properties = &fixture.line["client_properties"];
    let password = properties["librdkafka"]["sasl.password"].as_str().unwrap();
    assert!(properties["java"]["sasl.jaas.config"].as_str().unwrap().contains(password));
    assert_eq!(properties["java"]["schema.registry.url"], fixture.line["schema_registry_url"]);
    assert_eq!(properties["schema_registry"]["basic.auth.user.info"], format!("admin:{password}"));
    let alice = super::first_item(&fixture.done(&user, "dev env --user alice -o json"));
    assert_eq!(alice["client_properties"]["librdkafka"]["sasl.username"], "alice");
    signal("-TERM", fixture.child.id().into());
    fixture.end();
    assert_eq!(files(&user), "");
}

#[test]
fn cluster_of_a_run_is_used_only_if_it_fits() {
    let user = User::new();
    for (options, count) in [("--topic orders -n 1", 1), ("--topic orders -n 2", 2)] {
        let line = format!("dev run -n 1 --secure scram --user alice -- {KR} dev fixture start {options}");
        let fixture = Fixture::start(&user, &line);
        assert_eq!(clusters(&user).len(), count);
        assert_eq!(fixture.line["client_properties"]["librdkafka"]["sasl.username"] == "alice", count == 1);
        assert_eq!(fixture.done(&user, "topic list -o name"), "orders\n");
        fixture.end();
    }
}

#[test]
fn reset_fails_only_for_own_rules_that_never_fired() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start -n 1");
    let add = |options: &str| fixture.done(&user, &format!("dev fault add {options} --delay 1ms -o name"));
    let ids =
        [add("--api Metadata --from kr"), add("--api Produce"), add("--api Fetch"), add("--api Heartbeat")];
    assert_eq!(ids.concat(), "1\n2\n3\n4\n");
    fixture.done(&user, "topic list");
    fixture.done(&user, "dev fixture reset --rule 1");
    fixture.done(&user, "dev fault remove 3");
    let failed = fixture.kr(&user, "dev fixture reset --rule 2 --rule 3");
    assert_eq!(failed.status.code(), Some(3));
    let message = text(&failed.stderr);
    assert!(message.contains("rule 2 never fired") && message.contains("rule 3 never fired"), "{message}");
    assert_eq!(fixture.done(&user, "dev fault list -o name"), "4\n");
    fixture.end();
}

#[test]
fn reset_heals_nodes_and_deletes_topics() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start --topic mine --topic other");
    for fault in ["kill 2", "stop 1", "pause 3 --for 1h", "partition 1"] {
        fixture.done(&user, &format!("dev {fault}"));
        fixture.done(&user, "dev fixture reset --heal");
        let status = super::first_item(&fixture.done(&user, "dev status -o json"));
        assert_eq!(status["faults"], serde_json::json!([]), "{fault}");
        assert!(status["nodes"].as_array().unwrap().iter().all(|node| node["state"] == "running"), "{fault}");
    }
    let reset = fixture.kr(&user, "dev fixture reset --topic mine --topic absent");
    assert_eq!((reset.status.code(), text(&reset.stderr)), (Some(0), String::new()));
    assert!(within(TIMEOUT, || fixture.done(&user, "topic list -o name") == "other\n"));
    fixture.end();
}

#[test]
fn reset_keeps_the_rules_and_node_faults_of_a_module() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start");
    fixture.done(&user, "dev fault add --api Produce --delay 1s");
    fixture.done(&user, "dev kill 3");
    let faults = || super::first_item(&fixture.done(&user, "dev status -o json"))["faults"].clone();
    let of_module = faults();

    let since_ms = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis();
    fixture.done(&user, "dev kill 2");
    assert_ne!(faults(), of_module);
    fixture.done(&user, &format!("dev fixture reset --heal --since-ms {since_ms}"));
    assert_eq!(faults(), of_module);
    fixture.end();
}

#[test]
fn reset_keeps_the_topics_of_a_permanent_cluster() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders"));
    let (_, message) = user.fails(&words("dev fixture reset --topic orders"));
    assert!(message.contains("cluster \"dev\" is not temporary"), "{message}");
    assert_eq!(user.done(&words("topic list -o name")), "orders\n");
}

#[test]
fn cluster_starts_without_a_usable_home() {
    let user = User::new();
    let (file, temporary) = (user.home.path().join("file"), user.home.path().join("tmp"));
    std::fs::write(&file, "").unwrap();
    let variables = [("HOME", &file), ("TMPDIR", &temporary)];
    let fixture = Fixture::of(user.command(&words("dev fixture start -n 1")).envs(variables));
    for line in ["topic create orders", "dev fixture reset --topic orders"] {
        let output = fixture.command(&user, line).envs(variables).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    }
    fixture.end();

    // Another user could have prepared a link.
    let private = std::fs::read_dir(&temporary).unwrap().next().unwrap().unwrap().path();
    std::fs::remove_dir_all(&private).unwrap();
    std::os::unix::fs::symlink(&temporary, &private).unwrap();
    let refused = user.command(&words("dev run -n 1 -- true")).envs(variables).output().unwrap();
    assert!(text(&refused.stderr).contains("private directory"), "{refused:?}");
}

#[test]
fn context_and_login_of_the_shell_are_cancelled() {
    let user = User::new();
    let shell = [("KR_CONTEXT", "staging"), ("KR_SECURITY_PROTOCOL", "SASL_SSL")];
    let fixture = Fixture::of(user.command(&words("dev fixture start -n 1")).envs(shell));
    let own = fixture.line["kr_variables"]
        .as_object()
        .unwrap()
        .iter()
        .map(|(name, value)| (name, value.as_str().unwrap()));
    let created = user.command(&words("topic create orders")).envs(shell).envs(own).output().unwrap();
    assert!(created.status.success(), "{created:?}");
    fixture.end();
}

#[test]
fn port_that_a_test_asks_for_is_never_replaced() {
    let user = User::new();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    for option in [
        "-n 1 --port ",
        "--port 0,",
        "-n 1 --set listeners=PLAINTEXT://localhost:",
        "-n 1 --broker-property port=",
    ] {
        let (_, message) = user.fails(&words(&format!("dev fixture start {option}{port}")));
        assert!(message.contains(&format!("port {port}")), "{option}: {message}");
    }
}

#[test]
fn unknown_broker_properties_and_repeated_topics_do_not_stop_the_start() {
    let user = User::new();
    let properties =
        ["auto.offset.reset=earliest", "log.dir=out", "num.partitions=4"].join(" --broker-property ");
    let fixture = Fixture::start(
        &user,
        &format!("dev fixture start -n 1 --topic a --topic a --broker-property {properties}"),
    );
    assert_eq!(fixture.done(&user, "partition list a -o name").lines().count(), 4);
    fixture.end();
    assert!(
        user.fails(&words("dev fixture start --broker-property num.partitions=many"))
            .1
            .contains("num.partitions")
    );
}

#[test]
fn log_of_a_test_has_its_own_refused_requests() {
    let user = User::new();
    let fixture = Fixture::start(&user, "dev fixture start -n 1");
    fixture.done(&user, "topic create prices -p 1 -C cleanup.policy=compact");
    assert!(fixture.done(&user, "dev fixture log").ends_with("no request was refused during the test\n"));
    let input = user.home.path().join("input");
    std::fs::write(&input, "no key\n").unwrap();
    assert!(!fixture.kr(&user, &format!("produce prices {}", input.display())).status.success());
    for line in ["dev logs", "dev fixture log"] {
        let log = fixture.done(&user, line);
        assert!(log.contains("refused Produce of client \"kr\": INVALID_RECORD for prices-0"), "{log}");
    }
    let later = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() + 1;
    assert!(!fixture.done(&user, &format!("dev fixture log --since-ms {later}")).contains("INVALID_RECORD"));
    fixture.end();
}
