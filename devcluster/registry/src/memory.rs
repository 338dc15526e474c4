//! Registry without a cluster, for tests of its clients. It keeps its state in memory and records all requests.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::PoisonError;

use kr_schema::{Format, Reference};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::api;
use crate::service::Registry;

/// Registry on a free port of this machine. Dropping it stops it. Its functions panic where a test should fail.
pub struct MemoryRegistry {
    registry: Registry,
    url: String,
}

impl MemoryRegistry {
    /// Starts an empty registry on a thread of its own.
    pub fn start() -> Self {
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
        let url = format!("http://{}", socket.local_addr().expect("the socket is bound"));
        Self { registry: Registry::start_in_memory(socket).expect("a thread can be started"), url }
    }

    /// Returns the URL.
    pub fn url(&self) -> String {
        self.url.clone()
    }

    /// Returns the HTTP requests so far, such as `GET /subjects?deleted=true`.
    pub fn requests(&self) -> Vec<String> {
        let requests = self.registry.service.requests.iter();
        requests
            .flat_map(|requests| requests.lock().unwrap_or_else(PoisonError::into_inner).clone())
            .collect()
    }

    /// Registers a schema without an HTTP request, and returns its id.
    pub fn register(&self, subject: &str, format: Format, text: &str, references: &[Reference]) -> i32 {
        let path = format!("/subjects/{}/versions", utf8_percent_encode(subject, NON_ALPHANUMERIC));
        let body = json!({ "schemaType": format.schema_type(), "schema": text, "references": references });
        serde_json::from_value(self.call("POST", &path, &body)["id"].take()).expect("the answer has an id")
    }

    /// Calls the API without an HTTP request, and returns its answer, which must be JSON and no error.
    pub fn call(&self, method: &str, path: &str, body: &Value) -> Value {
        let request = hyper::Request::builder().method(method).uri(path).body(body.to_string().into());
        let state = self.registry.service.replayed.borrow().state.clone().unwrap_or_default();
        let decision =
            api::decide(&state, &request.expect("method and path are valid")).expect("the call succeeds");
        self.registry.service.replay(decision.records);
        serde_json::from_str(&decision.answer).expect("the answer is JSON")
    }
}
