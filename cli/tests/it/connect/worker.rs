//! Fake worker of Kafka Connect with one plugin, whose task fails if its file is below `/missing`. Changes take effect at once.
//!
//! `tests/data/connect/exchanges.json` has requests with answers that this worker and real ones must both give.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::net::TcpListener;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use kr_registry_server::http::{self, Limits, Request, Response, Service, StatusCode};
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};
use tokio::sync::oneshot;

const CLASS: &str = "FileStreamSink";

type Answer = (u16, Value);

/// Worker on a port of its own. Dropping it closes the port.
pub struct FakeWorker {
    pub url: String,
    server: Arc<Server>,
    _stop: oneshot::Sender<()>,
}

#[derive(Default)]
struct Server(Mutex<State>);

/// State of the worker, which tests may change.
#[derive(Default)]
pub struct State {
    pub cluster_id: String,
    pub connectors: BTreeMap<String, FakeConnector>,
    /// True if `/missing` has been created, so that restarted tasks work.
    pub is_repaired: bool,
    /// True to ignore the parameters of a restart and to reject an initial state, as Kafka 2 does.
    pub is_old: bool,
    /// Answers to the next requests, with their bodies as text.
    pub next_answers: VecDeque<(u16, String)>,
    /// Method and path of a request that is carried out, but answered with status 500.
    pub failing_request: Option<&'static str>,
    /// Method and path of a request that is answered with status 403.
    pub forbidden_request: Option<&'static str>,
    /// Method and path of each request.
    pub requests: Vec<String>,
}

#[derive(Clone)]
pub struct FakeConnector {
    pub config: Value,
    pub state: &'static str,
    pub has_failed: bool,
    pub offsets: Vec<Value>,
    /// Number of further statuses that list a task, although the connector is stopped.
    pub stale_statuses: Cell<u32>,
}

impl FakeWorker {
    pub fn start() -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", socket.local_addr().unwrap());
        let server = Arc::new(Server::default());
        let (stop, stopped) = oneshot::channel();

        let served = Arc::clone(&server);
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async {
                tokio::select! {
                    Err(error) = http::serve(served, socket) => panic!("{error}"),
                    _ = stopped => {}
                }
            });
        });
        Self { url, server, _stop: stop }
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.server.0.lock().unwrap()
    }
}

impl Service for Server {
    const LIMITS: Limits = Limits { body_bytes: 1 << 20, connections: 64, wait: Duration::from_secs(600) };
    type Session = ();

    async fn answer(&self, (): &(), request: Request) -> Response {
        let mut state = self.0.lock().unwrap();
        let line = format!("{} {}", request.method(), request.uri());
        state.requests.push(line.clone());

        let (status, text) = state.next_answers.pop_front().unwrap_or_else(|| {
            let (status, body) =
                state.answer(&line, serde_json::from_slice(request.body()).unwrap_or_default());
            if state.forbidden_request == Some(line.as_str()) {
                return (403, error(403, "Forbidden").1.to_string());
            }
            if state.failing_request == Some(line.as_str()) {
                return (500, error(500, "Request timed out").1.to_string());
            }
            (status, if body.is_null() { String::new() } else { body.to_string() })
        });
        http::response(StatusCode::from_u16(status).unwrap(), "application/json", text)
    }

    fn refusal(&self, status: StatusCode, reason: &str) -> Response {
        http::response(status, "text/plain", reason.to_owned())
    }
}

pub fn error(status: u16, message: &str) -> Answer {
    (status, json!({"error_code": status, "message": message}))
}

impl State {
    /// Answers a request such as `GET /connectors`.
    pub fn answer(&mut self, request: &str, body: Value) -> Answer {
        let (method, url) = request.split_once(' ').unwrap();
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let segments: Vec<_> =
            path.split('/').skip(1).map(|segment| percent_decode_str(segment).decode_utf8_lossy()).collect();
        let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();

        match (method, segments.as_slice()) {
            ("GET", [""]) => (200, json!({"version": "4.4.0", "kafka_cluster_id": self.cluster_id})),
            ("GET", ["connectors"]) if query.is_empty() => (200, self.connectors.keys().cloned().collect()),
            ("GET", ["connectors"]) => {
                let expanded = |connector: &FakeConnector| json!({"info": connector.info(), "status": connector.status()});
                (
                    200,
                    self.connectors
                        .iter()
                        .map(|(name, connector)| (name.clone(), expanded(connector)))
                        .collect(),
                )
            }
            ("POST", ["connectors"]) => self.create(&body),
            ("DELETE", ["connectors", name]) if self.connectors.remove(*name).is_some() => (204, Value::Null),
            (_, ["connectors", name, rest @ ..]) => self.answer_for(name, (method, rest, query), body),
            ("GET", ["connector-plugins"]) => (
                200,
                json!([{"class": "org.apache.kafka.connect.file.FileStreamSinkConnector", "type": "sink", "version": "4.4.0"}]),
            ),
            ("GET", ["connector-plugins", CLASS, "config"]) => (200, definitions()),
            ("PUT", ["connector-plugins", CLASS, "config", "validate"]) => validate(&body),
            ("PUT", ["connector-plugins", class, ..]) => error(
                500,
                &format!(
                    "org.apache.kafka.connect.errors.ConnectException: Failed to find any class that implements Connector and which name matches {class}, available connectors are: PluginDesc"
                ),
            ),
            _ => error(404, "HTTP 404 Not Found"),
        }
    }

    pub fn create(&mut self, body: &Value) -> Answer {
        let name = body["name"].as_str().unwrap();
        if self.connectors.contains_key(name) {
            return error(409, &format!("Connector {name} already exists"));
        }

        if self.is_old && body.get("initial_state").is_some() {
            return error(500, "Unrecognized field \"initial_state\" (class CreateConnectorRequest)");
        }

        let state = ["PAUSED", "STOPPED"]
            .into_iter()
            .find(|state| body["initial_state"] == *state)
            .unwrap_or("RUNNING");
        let mut connector = FakeConnector {
            config: body["config"].clone(),
            state,
            has_failed: false,
            offsets: Vec::new(),
            stale_statuses: Cell::new(0),
        };
        connector.config["name"] = name.into();
        connector.start_task(self.is_repaired);
        (201, self.connectors.entry(name.to_owned()).or_insert(connector).info())
    }

    fn answer_for(&mut self, name: &str, request: (&str, &[&str], &str), body: Value) -> Answer {
        let Some(connector) = self.connectors.get_mut(name) else {
            return error(404, &format!("Connector {name} not found"));
        };
        let mut enter = |state, status| {
            connector.state = state;
            (status, Value::Null)
        };
        match request {
            ("PUT", ["pause"], _) => enter("PAUSED", 202),
            ("PUT", ["resume"], _) => enter("RUNNING", 202),
            ("PUT", ["stop"], _) => enter("STOPPED", 204),
            ("GET", [], _) => (200, connector.info()),
            ("GET", ["status"], _) => (200, connector.status()),
            ("GET", ["topics"], _) => (200, json!({name: {"topics": []}})),
            ("GET", ["offsets"], _) => (200, json!({"offsets": connector.offsets})),
            (_, ["offsets"], _) if connector.state != "STOPPED" => {
                error(400, "Connectors must be in the STOPPED state")
            }
            ("PATCH", ["offsets"], _) if body["offsets"] == json!([]) => error(400, "no offsets"),
            (_, ["offsets"], _) => {
                connector.offsets = body["offsets"].as_array().cloned().unwrap_or_default();
                (200, json!({"message": "done"}))
            }
            ("PUT", ["config"], _) => {
                connector.config = body;
                connector.start_task(self.is_repaired);
                (200, connector.info())
            }
            ("POST", ["restart"], query) if self.is_old || !query.contains("includeTasks=true") => {
                (204, Value::Null)
            }
            ("POST", ["restart"], _) => {
                connector.start_task(self.is_repaired);
                (202, json!({"tasks": [{"id": 0, "state": "RESTARTING"}]}))
            }
            ("POST", ["tasks", "0", "restart"], _) => {
                connector.start_task(self.is_repaired);
                (204, Value::Null)
            }
            _ => error(404, "HTTP 404 Not Found"),
        }
    }
}

impl FakeConnector {
    fn start_task(&mut self, is_repaired: bool) {
        self.has_failed =
            !is_repaired && self.config["file"].as_str().is_some_and(|file| file.starts_with("/missing"));
    }

    fn info(&self) -> Value {
        json!({"name": self.config["name"], "config": self.config, "type": "sink"})
    }

    fn status(&self) -> Value {
        let mut task = json!({"id": 0, "state": self.state, "worker_id": "worker:8083"});
        if self.has_failed {
            // Drivers repeat their login in errors.
            let [file, password] =
                ["file", "password"].map(|key| self.config[key].as_str().unwrap_or_default());
            task["state"] = "FAILED".into();
            task["trace"] = format!(
                "org.apache.kafka.connect.errors.ConnectException: login {password}\n\tat Task.start(Task.java:1)\n\
                 Caused by: java.nio.file.NoSuchFileException: {file}\n"
            )
            .into();
        }
        let is_stale = self.stale_statuses.replace(self.stale_statuses.get().saturating_sub(1)) > 0;
        let tasks = Vec::from_iter((self.state != "STOPPED" || is_stale).then_some(task));
        json!({"connector": {"state": self.state, "worker_id": "worker:8083"}, "tasks": tasks})
    }
}

/// Returns the keys of the plugin. The real one has no password.
fn definitions() -> Value {
    json!([{"name": "file", "type": "STRING"}, {"name": "pin", "type": "PASSWORD"}, {"name": "tasks.max", "type": "INT"}])
}

fn validate(config: &Value) -> Answer {
    let validated = |definition: &Value| {
        let name = definition["name"].as_str().unwrap();
        let invalid = config[name]
            .as_str()
            .filter(|value| definition["type"] == "INT" && value.parse::<i32>().is_err());
        let errors =
            Vec::from_iter(invalid.map(|value| format!("Invalid value {value} for configuration {name}")));
        json!({"definition": definition, "value": {"name": name, "errors": errors}})
    };
    (200, json!({"configs": definitions().as_array().unwrap().iter().map(validated).collect::<Vec<_>>()}))
}

/// Returns true if an answer has everything that is expected. An expected text may end in `*`, and an empty list must be empty.
fn has(answer: &Value, expected: &Value) -> bool {
    match (answer, expected) {
        (_, Value::Object(fields)) => fields.iter().all(|(key, field)| has(&answer[key], field)),
        (Value::Array(items), Value::Array(wanted)) => {
            items.is_empty() == wanted.is_empty()
                && wanted.iter().all(|one| items.iter().any(|item| has(item, one)))
        }
        (Value::String(text), Value::String(pattern)) => kr_text::wildcard::matches(pattern, text),
        _ => answer == expected,
    }
}

#[test]
fn fake_worker_answers_like_real_ones() {
    let exchanges: Vec<Value> =
        serde_json::from_str(include_str!("../../../../tests/data/connect/exchanges.json")).unwrap();
    let mut worker = State::default();
    for exchange in exchanges {
        let (status, answer) = worker.answer(exchange["request"].as_str().unwrap(), exchange["body"].clone());
        assert!(
            exchange["status"] == status && has(&answer, &exchange["answer"]),
            "{exchange}\n{status} {answer}"
        );
    }
}
