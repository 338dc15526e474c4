//! Tests of `kr dev trace` and `kr dev clients`.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use super::{User, signal, text};

const APP: [&str; 2] = ["-X", "client.id=app"];

/// Starts a trace and waits until it is ready.
fn start_trace(user: &User, args: &[&str]) -> Child {
    let mut command = user.command(&[&["dev", "trace"], args].concat());
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("kr runs");
    let mut line = String::new();
    BufReader::new(child.stderr.as_mut().expect("the stream is piped"))
        .read_line(&mut line)
        .expect("it is text");
    assert!(line.starts_with("tracing cluster \"dev\""), "{line}");
    child
}

/// Interrupts a trace and returns all its output.
fn stop_trace(mut child: Child) -> String {
    signal("-TERM", child.id().into());
    let mut output = String::new();
    child.stdout.as_mut().expect("the stream is piped").read_to_string(&mut output).expect("it is text");
    assert_eq!(child.wait().expect("the process ends").code(), Some(130));
    output
}

#[test]
fn trace_shows_the_selected_requests_across_a_restart() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "orders:1", "--topic", "other:1"]);
    let whole = start_trace(&user, &["--api", "Produce", "--topic", "orders", "-o", "json"]);
    let first = start_trace(&user, &["--api", "Produce", "-n", "1"]);
    user.produce("orders", 0..1);
    user.produce_with(&["orders", APP[0], APP[1]], 1..2);
    user.produce_with(&["other", APP[0], APP[1]], 2..3);
    user.done(&["dev", "kill", "1"]);
    user.done(&["dev", "start", "1", "--wait"]);
    user.produce_with(&["orders", APP[0], APP[1]], 3..4);

    let lines: Vec<Value> =
        stop_trace(whole).lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    let records = "/request/topic_data/0/partition_data/0/records/batches/0/records/0/value";
    let values: Vec<_> = lines.iter().filter_map(|line| line.pointer(records)).collect();
    assert_eq!(values, [&json!("1"), &json!("3")], "{lines:?}");
    let first = first.wait_with_output().expect("the process ends");
    assert!(first.status.success() && text(&first.stdout).trim_end().ends_with("-> orders-0@1"), "{first:?}");
    assert_eq!(user.fails(&["dev", "trace", "-n", "1", "--for", "1ms"]).0, 3);
}

#[test]
fn trace_of_all_senders_hides_logins_passwords_and_forwarded_requests() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "2", "--roles", "separate", "--port", "0", "--secure", "plain"]);
    let apis = "SaslAuthenticate,IncrementalAlterConfigs,Envelope";
    let trace = start_trace(&user, &["--from", "client,kr,node", "--api", apis, "-o", "json"]);
    // The broker may refuse the change, which does not matter here.
    user.kr(&[
        "broker",
        "config",
        "set",
        "--default",
        "sasl.jaas.config=X required password=hunter2;",
        "--yes",
    ]);
    let output = stop_trace(trace);
    for field in ["auth_bytes", "value", "request_data"] {
        assert!(output.contains(&format!("\"{field}\":\"[hidden]\"")), "{field}: {output}");
    }
    assert!(!output.contains("hunter2"), "{output}");
}

#[test]
fn clients_that_have_left_are_listed_with_their_findings_until_a_reset() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--topic", "orders:1"]);
    user.produce("orders", 0..3);
    assert!(user.done(&["dev", "clients", "--fail-on=warning"]).starts_with("no clients"));
    user.produce_with(&["orders", "--acks", "1", APP[0], APP[1]], 0..3);
    user.done(&["dev", "kill", "1"]);
    let client = user.item(&["dev", "clients"]);
    assert_eq!((&client["client_id"], &client["connections"]), (&json!("app"), &json!(0)));
    assert_eq!(
        (&client["produced_records"], &client["findings"][0]["id"]),
        (&json!(3), &json!("no-idempotence"))
    );
    user.done(&["dev", "clients", "--fail-on", "error"]);
    assert_eq!(user.fails(&["dev", "clients", "--fail-on", "warning"]).0, 3);
    let check =
        |ignored| user.kr(&["dev", "clients", "--fail-on=warning", "--ignore", ignored]).status.code();
    assert_eq!(["no-idempotence", "no-idempotence:app", "all:a*"].map(check), [Some(0); 3]);
    assert_eq!(["no-acks", "no-idempotence:other", "all:ap", "app"].map(check), [3, 3, 3, 2].map(Some));
    assert_eq!(user.item(&["dev", "clients", "--ignore", "all:app"])["findings"], json!([]));
    assert_eq!(user.fails(&["dev", "clients", "--fail-on=warning", "--reset"]).0, 3);
    assert_eq!(user.item(&["dev", "clients", "--fail-on=warning"]), Value::Null);
}

#[test]
fn fault_rules_and_the_trace_cover_the_schema_registry() {
    let user = User::new();
    user.done(&["dev", "up", "-d", "-n", "1", "--port", "0", "--secure", "plain", "--schema-registry"]);
    let trace = start_trace(&user, &["--errors", "--schema-registry", "-o", "json"]);
    let app = |words: &[&str]| user.kr(&[&["schema"], words, &APP[..]].concat());
    let add = |words: &[&str]| user.done(&[&["dev", "fault", "add", "--once"], words].concat());

    add(&["--schema-registry=GET /subjects", "--error", "40301"]);
    user.done(&["schema", "list"]);
    assert!(text(&app(&["list"]).stderr).contains("403 Forbidden"));
    assert!(app(&["list"]).status.success());

    // The client repeats the request, which has already taken effect.
    add(&["--schema-registry=put", "--close", "after"]);
    assert!(app(&["compatibility", "set", "a", "FULL", "--yes"]).status.success());
    add(&["--schema-registry=DELETE", "--close", "before"]);
    assert!(!app(&["compatibility", "unset", "a", "--yes"]).status.success());
    assert_eq!(user.item(&["schema", "compatibility", "get", "a"])["level"], "FULL");
    user.done(&["dev", "fault", "wait", "--timeout", "0"]);

    let output = stop_trace(trace);
    let lines = output.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let hit = lines
        .filter(|line| line["faults"] != json!([]))
        .map(|line| json!([line["summary"], line["outcome"]]));
    let expected = json!([
        ["GET /subjects -> 403", "answered"],
        ["PUT /config/a", "closed-by-node"],
        ["DELETE /config/a", "closed-by-node"]
    ]);
    assert_eq!(hit.collect::<Value>(), expected);
    assert!(!output.contains("Basic"), "{output}");
    for wrong in [
        &["--error", "503"][..],
        &["--schema-registry", "--throttle", "1s"],
        &["--schema-registry", "--node", "1", "--silence"],
    ] {
        assert_eq!(user.fails(&[&["dev", "fault", "add"], wrong].concat()).0, 2, "{wrong:?}");
    }
}
