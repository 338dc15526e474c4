//! Records the writing requests of a command, and loses or delays the response to one of them.
//!
//! A request counts as a write unless it is known to read, so that a new API cannot be forgotten.

use std::fmt;
use std::io::{BufRead, BufReader};
use std::process::{ChildStdout, Output, Stdio};
use std::time::Duration;

use serde_json::Value;

use super::twin::Twin;
use crate::{signal, within, words};

/// Parts of the names of APIs that only read.
const READING_APIS: [&str; 9] = [
    "ApiVersions",
    "Describe",
    "Fetch",
    "FindCoordinator",
    "List",
    "Metadata",
    "OffsetForLeaderEpoch",
    "Sasl",
    "Telemetry",
];
/// Name of a missing topic. The request for it marks the end of a trace.
const END_OF_TRACE: &str = "end-of-trace";
/// Time in which a command sends any of its requests, even on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// Kind of request: an API of Kafka, or an HTTP method with a path.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Endpoint {
    Kafka(String),
    Registry(String),
    Worker(String),
}

/// Request of a command.
#[derive(Debug)]
pub struct Request {
    endpoint: Endpoint,
    /// Number of earlier requests to the same endpoint.
    earlier: usize,
}

impl fmt::Display for Request {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Endpoint::Kafka(name) | Endpoint::Registry(name) | Endpoint::Worker(name)) = &self.endpoint;
        write!(formatter, "{name} #{}", self.earlier + 1)
    }
}

/// Runs a shell command, and returns its writing requests too.
pub fn run_traced(twin: &Twin, line: &str) -> (Output, Vec<Request>) {
    let mut trace = twin.user.command(&words("dev trace --from kr --exclude-api Fetch -o json"));
    let mut trace = trace.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("kr runs");
    let mut notes = BufReader::new(trace.stderr.take().unwrap()).lines();
    assert!(notes.any(|note| note.unwrap().starts_with("tracing")), "the trace starts");
    let stdout = trace.stdout.take().unwrap();
    let reader = std::thread::spawn(|| read_trace(stdout));
    twin.worker.server().requests.clear();

    let output = twin.run(line);

    twin.user.kr(&["topic", "describe", END_OF_TRACE]);
    let mut seen = reader.join().unwrap();
    let _ = trace.kill();
    trace.wait().expect("the process ends");
    seen.extend(twin.worker.server().requests.iter().map(|request| classify_for_worker(request)));

    let writes = seen.iter().enumerate().filter(|(_, (_, is_write))| *is_write);
    let requests = writes.map(|(index, (endpoint, _))| Request {
        endpoint: endpoint.clone(),
        earlier: seen[..index].iter().filter(|(other, _)| other == endpoint).count(),
    });
    (output, requests.collect())
}

/// Runs a shell command and loses the response to a request. Returns `None` if the command does not send it.
pub fn run_losing(twin: &Twin, line: &str, request: &Request) -> Option<Output> {
    disturb(twin, request, "--close after");
    let output = twin.run(line);
    was_disturbed(twin, request).then_some(output)
}

/// Runs a command, and sends it a signal while it waits for the response to a request. Returns false if the command does
/// not send that request.
pub fn run_interrupted(twin: &Twin, line: &str, request: &Request, signal_name: &str) -> bool {
    twin.worker.server().delays_response = true;
    disturb(twin, request, "--delay 10m");
    let mut command = twin.shell(&format!("exec {line}"));
    let mut command = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("sh runs");

    let is_waiting = within(PATIENCE, || was_disturbed(twin, request));
    signal(signal_name, command.id().into());
    command.wait().expect("the process ends");
    is_waiting
}

/// Applies an action of `kr dev fault add` to a request. The worker has its own way to withhold a response.
fn disturb(twin: &Twin, request: &Request, action: &str) {
    let selection = match &request.endpoint {
        Endpoint::Kafka(api) => format!("--api={api}"),
        Endpoint::Registry(path) => format!("--schema-registry={path}"),
        Endpoint::Worker(path) => {
            twin.worker.server().requests.clear();
            twin.worker.server().loss = Some((path.clone(), request.earlier));
            return;
        }
    };
    twin.done(&format!(
        "kr dev fault add --from kr --once {action} '{selection}' --skip {}",
        request.earlier
    ));
}

fn was_disturbed(twin: &Twin, request: &Request) -> bool {
    match request.endpoint {
        Endpoint::Worker(_) => twin.worker.server().loss.is_none(),
        Endpoint::Kafka(_) | Endpoint::Registry(_) => {
            twin.run("kr dev fault wait --timeout 0").status.success()
        }
    }
}

fn read_trace(stdout: ChildStdout) -> Vec<(Endpoint, bool)> {
    let lines = BufReader::new(stdout).lines().map(Result::unwrap);
    let lines = lines.take_while(|line| !line.contains(END_OF_TRACE));
    lines.map(|line| classify(&serde_json::from_str(&line).expect("a line of JSON"))).collect()
}

/// Returns the endpoint of a traced request, and true if it writes.
fn classify(traced: &Value) -> (Endpoint, bool) {
    let api = traced["api"].as_str().expect("the value is a string");
    let request = &traced["request"];
    if let (Some(method), Some(path)) = (request["method"].as_str(), request["path"].as_str()) {
        // The other POST requests look up a schema, or check its compatibility.
        let registers = path.starts_with("/subjects/") && path.ends_with("/versions");
        let is_write = if method == "POST" { registers } else { method != "GET" };
        return (Endpoint::Registry(format!("{method} {path}")), is_write);
    }

    let only_reads = READING_APIS.iter().any(|part| api.contains(part)) || request["validate_only"] == true;
    (Endpoint::Kafka(api.to_owned()), !only_reads)
}

fn classify_for_worker(request: &str) -> (Endpoint, bool) {
    let only_reads = request.starts_with("GET ") || request.ends_with("/config/validate");
    (Endpoint::Worker(request.to_owned()), !only_reads)
}
