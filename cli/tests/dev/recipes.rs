//! Runs the recipes in the manual's page on scripts, without a terminal. Kubernetes itself is left out.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use kr_test_support::machine::CLOSED_ADDRESS;

use super::{User, documents, lasting_port, words};

/// Returns the commands of a section.
fn recipe(title: &str) -> String {
    let page = documents::read("docs/admin/scripts.md");
    let section = page.split("\n## ").find(|section| section.starts_with(title)).expect("the section exists");
    let is_command = |line: &&str| ["kr ", "export "].iter().any(|word| line.starts_with(word));
    section.lines().map(str::trim).filter(is_command).collect::<Vec<_>>().join("\n")
}

fn user_with_file(topic: &str) -> User {
    let user = User::new();
    std::fs::write(user.home.path().join("topics.yaml"), format!("topics: [{topic}]")).unwrap();
    user
}

fn shell(user: &User, script: &str) -> Command {
    let programs = Path::new(env!("CARGO_BIN_EXE_kr")).parent().expect("the program is in a directory");
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap_or_default());
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(user.home.path()).stdin(Stdio::null());
    shell.env_clear().envs(super::environment(user.home.path())).env("PATH", path);
    shell
}

fn run(user: &User, script: &str) {
    let output = shell(user, script).output().unwrap();
    assert!(output.status.success(), "{script}\n{output:?}");
}

/// Runs a recipe, starts the cluster once the recipe waits for it, and runs the recipe again.
fn run_before_the_cluster(title: &str, brokers: &str) {
    let user = user_with_file(&format!("{{name: orders, partitions: 1, replication_factor: {brokers}}}"));
    let port = lasting_port();
    let script = recipe(title).replace("kafka:9092", &format!("127.0.0.1:{port}")).replace("/config/", "");
    let mut child = shell(&user, &script).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut messages = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
    let first = messages.next();

    user.done(&["dev", "up", "-d", "-n", brokers, "--port", &port]);
    let rest: Vec<String> = messages.collect();
    assert!(child.wait().unwrap().success(), "{first:?} {rest:?}");

    run(&user, &script);
    assert_eq!(user.done(&words("topic list -o name")), "orders\n");
}

#[test]
fn ci_job_waits_for_its_broker() {
    run_before_the_cluster("CI", "1");
}

#[test]
fn init_container_waits_for_all_brokers() {
    run_before_the_cluster("An init container", "3");
}

#[test]
fn forwarded_port_works_with_the_address_map() {
    let user = User::new();
    let port = lasting_port();
    let advertised = format!("advertised.listeners=PLAINTEXT://{CLOSED_ADDRESS}");
    user.done(&["dev", "up", "-d", "-n", "1", "--port", &port, "--set", &advertised]);

    let script = recipe("A forwarded port")
        .replace("kafka-0.kafka:9092", &CLOSED_ADDRESS.to_string())
        .replace("localhost:19092", &format!("127.0.0.1:{port}"));
    run(&user, &script);
    assert_eq!(user.done(&words("topic list -c staging -o name")), "orders\n");
}

#[test]
fn pipeline_checks_without_a_cluster_and_applies_on_merge() {
    let user = user_with_file("{name: '${STAGE}.orders', replication_factor: '${REPLICAS:-3}'}");
    user.file("prod.env", "STAGE=prod\nREPLICAS=1\n");
    let steps = recipe("A pipeline");
    let step = |option: &str| steps.lines().find(|line| line.contains(option)).expect("the step exists");

    run(&user, step("--check"));
    user.done(&words("dev up -d -n 1 --port 0 --name prod"));
    run(&user, step("--yes"));

    assert_eq!(user.done(&words("topic list -o name")), "prod.orders\n");
}

#[test]
fn existing_group_keeps_its_offsets_and_a_missing_one_is_not_reset() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    user.produce("orders", 0..3);
    let reset = words("offset reset billing --all-topics --to latest --yes");
    let (code, message) = user.fails(&reset);
    assert!(code == 1 && message.contains("no such group"), "{message}");

    user.done(&words("group create billing -t orders --to earliest --if-not-exists"));
    user.done(&words("group create billing -t orders --to latest --if-not-exists"));
    assert_eq!(user.fails(&words("group create billing -t orders --to latest")).0, 1);
    assert_eq!(user.item(&words("group describe billing"))["lag"], 3);
    user.done(&reset);
}

#[test]
fn configs_joined_by_commas_get_a_hint() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    for (configs, has_hint) in [("retention.ms=1,segment.ms=2", true), ("cleanup.policy=delete,x", false)] {
        let (_, message) = user.fails(&["topic", "config", "set", "orders", configs, "--yes"]);
        assert_eq!(message.contains("separate configs with spaces"), has_hint, "{message}");
    }
}
