//! Tests of `--schema-registry`: its URL, its topic under faults, and its logins.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::{User, signal};

/// HTTP client of an open registry.
struct Registry {
    address: String,
}

impl Registry {
    fn up(user: &User, more: &[&str]) -> Self {
        let registry = format!("--schema-registry={}", super::lasting_port());
        let up = user.item(&[&["dev", "up", "-d", "--port", "0", &registry], more].concat());
        Self { address: up["schema_registry_url"].as_str().unwrap().split_once("://").unwrap().1.to_owned() }
    }

    /// Sends a request such as `GET /subjects`, and returns the body of the response.
    fn send(&self, line: &str, body: &str) -> Value {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        let head = format!("Host: kr\r\nConnection: close\r\nContent-Length: {}", body.len());
        stream.write_all(format!("{line} HTTP/1.1\r\n{head}\r\n\r\n{body}").as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
    }

    /// Registers the schema of a `fixed` with the name of the subject.
    fn try_register(&self, subject: &str) -> Value {
        let schema = json!({ "type": "fixed", "name": subject, "size": 1 }).to_string();
        self.send(&format!("POST /subjects/{subject}/versions"), &json!({ "schema": schema }).to_string())
    }

    /// Like [`Registry::try_register`], but repeats the request after a timeout, and returns the id.
    fn register(&self, subject: &str) -> Value {
        let mut answers = (0..10).map(|_| self.try_register(subject));
        let answer =
            answers.find(|answer| answer["error_code"] != 50002).expect("the topic becomes available");
        answer.get("id").unwrap_or(&answer).clone()
    }

    fn wait_for_subjects(&self, expected: &[&str]) {
        let deadline = Instant::now() + Duration::from_secs(60);
        while self.send("GET /subjects", "") != json!(expected) {
            assert!(Instant::now() < deadline, "{}", self.send("GET /subjects", ""));
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn registry_is_added_to_a_cluster_and_keeps_port_and_schemas() {
    let user = User::new();
    assert_eq!(
        user.item(&["dev", "up", "-d", "--port", &super::lasting_port()])["schema_registry_url"],
        Value::Null
    );
    assert!(user.fails(&["dev", "up", "-d", "--schema-registry"]).1.contains("is running without it"));
    user.done(&["dev", "down"]);

    let registry = Registry::up(&user, &[]);
    let url = format!("http://{}", registry.address);
    assert_eq!(user.item(&["dev", "env"])["variables"]["SCHEMA_REGISTRY_URL"], url);
    assert_eq!(registry.register("a"), 1);
    user.done(&["dev", "kill", "@leader:_schemas-0"]);
    assert_eq!(registry.register("b"), 2);
    user.done(&["dev", "heal", "--wait"]);
    user.done(&["dev", "power-off", "all"]);
    signal("-KILL", user.item(&["dev", "status"])["pid"].as_u64().unwrap());

    assert_eq!(user.item(&["dev", "up", "-d"])["schema_registry_url"], url);
    assert_eq!(user.item(&["dev", "status"])["schema_registry_url"], url);
    assert_eq!(user.item(&["schema", "show", "b"])["id"], 2);
    assert_eq!(registry.register("c"), 3);
    user.done(&["dev", "down"]);
    assert_eq!(user.item(&["dev", "up", "-d", "--no-schema-registry"])["schema_registry_url"], Value::Null);
}

#[test]
fn write_with_an_unknown_outcome_keeps_its_id() {
    let user = User::new();
    let registry = Registry::up(&user, &["-n", "1"]);
    let fault =
        ["dev", "fault", "add", "--api", "Produce", "--topic", "_schemas", "--from", "node", "--close"];
    user.done(&[&fault[..], &["after", "--once"]].concat());
    assert_eq!(registry.register("a"), 1);
    user.done(&["dev", "fault", "wait", "--timeout", "0"]);

    user.done(&["dev", "pause", "1"]);
    assert_eq!(registry.try_register("b")["error_code"], 50002);
    assert_eq!(registry.send("GET /subjects", ""), json!(["a"]), "reads need no broker");
    user.done(&["dev", "heal"]);
    assert_eq!([registry.register("c"), registry.register("b")], [3, 2]);
}

#[test]
fn dump_seeds_the_registry_and_deleting_the_topic_empties_it() {
    let user = User::new();
    let registry = Registry::up(&user, &["-n", "1"]);
    let key = json!({ "keytype": "SCHEMA", "subject": "old", "version": 3, "magic": 1 }).to_string();
    let value = json!({ "subject": "old", "version": 3, "id": 70, "schema": "\"int\"", "deleted": false })
        .to_string();
    let mut producer = user.command(&["produce", "_schemas", "-J"]).stdin(Stdio::piped()).spawn().unwrap();
    let lines = [json!({ "key": "invalid", "value": "" }), json!({ "key": key, "value": value })];
    writeln!(producer.stdin.take().unwrap(), "{}\n{}", lines[0], lines[1]).unwrap();
    assert!(producer.wait().unwrap().success());
    registry.wait_for_subjects(&["old"]);
    assert_eq!(registry.register("a"), 71);
    assert!(user.done(&["dev", "logs"]).contains("of _schemas: its key is invalid"));

    user.done(&["topic", "delete", "_schemas", "--yes"]);
    registry.wait_for_subjects(&[]);
    assert_eq!(registry.register("b"), 72, "clients may still know the earlier ids");
    assert!(user.done(&["topic", "config", "get", "_schemas"]).contains("compact"));
}

#[test]
fn registry_does_not_depend_on_the_advertised_address() {
    let user = User::new();
    // The test holds this port, and never answers.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let advertised = format!("advertised.listeners=PLAINTEXT://{}", silent.local_addr().unwrap());
    let registry = Registry::up(&user, &["-n", "1", "--set", &advertised]);
    assert_eq!(registry.register("a"), 1);
}

#[test]
fn topic_with_several_partitions_prevents_the_start() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", &super::lasting_port(), "--topic", "_schemas:2"]);
    user.done(&["dev", "down"]);
    let (_, error) = user.fails(&["dev", "up", "-d", "--schema-registry"]);
    assert!(error.contains("_schemas has 2 partitions") && error.contains("--no-schema-registry"), "{error}");
}

#[test]
fn command_of_a_temporary_cluster_finds_the_registry() {
    let user = User::new();
    let run = ["dev", "run", "-n", "1", "--schema-registry", "--", env!("CARGO_BIN_EXE_kr")];
    assert!(user.done(&[&run[..], &["schema", "compatibility", "get"]].concat()).contains("BACKWARD"));
}

/// Checks the context, a user that is added later and has no ACLs, and a client without valid credentials.
fn asks_for_the_login_of_the_brokers(mode: &str) {
    let user = User::new();
    let registry = Registry::up(&user, &["-n", "1", "--secure", mode]);
    assert_eq!(registry.send("GET /subjects", "")["error_code"], 400, "the port uses TLS");
    let schema = user.home.path().join("id.avsc");
    std::fs::write(&schema, "\"long\"").unwrap();
    user.done(&["schema", "register", "ids", schema.to_str().unwrap(), "--yes"]);

    user.done(&["dev", "add-user", "bob"]);
    let variables = &user.item(&["dev", "env", "--user", "bob"])["variables"];
    let file = variables["KR_JAVA_CONFIG"].as_str().unwrap();
    let show = ["schema", "show", "ids", "--command-config", file];
    assert_eq!(user.item(&show)["id"], 1);

    let valid = std::fs::read_to_string(file).unwrap();
    let without_certificate =
        valid.lines().filter(|line| !line.contains("keystore")).collect::<Vec<_>>().join("\n");
    std::fs::write(file, without_certificate.replace("info=bob:", "info=bob:wrong")).unwrap();
    assert_eq!(user.kr(&show).status.success(), mode == "tls");
}

#[test]
fn tls_needs_no_login() {
    asks_for_the_login_of_the_brokers("tls");
}

#[test]
fn mtls_needs_a_certificate() {
    asks_for_the_login_of_the_brokers("mtls");
}

#[test]
fn sasl_needs_a_password() {
    ["plain", "scram", "oauth"].into_iter().for_each(asks_for_the_login_of_the_brokers);
}
