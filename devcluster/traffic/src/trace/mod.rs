//! One request with its response as a line of `kr dev trace`.
//!
//! [`redacted`] is the only code here that reads messages. Summary and errors are built from its result, so they cannot
//! contain a credential either.

mod items;
mod records;
mod redacted;
mod summary;
#[cfg(test)]
mod tests;

use kr_node::{Listener, RequestOutcome, ServedRequest};
use kr_wire::api;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::time::Mono;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::redacted::Redactor;

/// Request with its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TraceLine {
    /// Time at which the node received the request, in milliseconds since 1970.
    pub timestamp_ms: i64,
    /// Id of the node, or [`TraceLine::REGISTRY_NODE`].
    pub node: i32,
    /// `client.id`
    pub client_id: Option<String>,
    /// Name of the user; `None` without a login.
    pub user: Option<String>,
    /// IP address and port of the client, which identify its connection.
    pub address: String,
    /// Name of the API; `None` if the client sent something else than a request.
    pub api: Option<String>,
    /// Version of the request.
    pub version: Option<i16>,
    /// Correlation id of the request.
    pub correlation_id: Option<i32>,
    /// Most important fields of request and response.
    pub summary: String,
    /// End of the request.
    pub outcome: RequestOutcome,
    /// Reason why the node refused a login or closed the connection.
    pub reason: Option<String>,
    /// Errors of the response and of its items.
    pub errors: Vec<RequestError>,
    /// Fault rules that fired.
    pub faults: Vec<TraceFault>,
    /// Time until the response or another end.
    pub duration_ms: f64,
    /// Size of the request.
    pub request_bytes: usize,
    /// Size of the response.
    pub response_bytes: usize,
    /// Fields of the request; null if they were not asked for or cannot be decoded.
    pub request: Value,
    /// Fields of the response, likewise.
    pub response: Value,
}

/// Error in a response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestError {
    /// Kafka's name of the error.
    pub name: String,
    /// Number of the error.
    pub code: i16,
    /// Partition, topic, group or other item that failed; `None` for the whole request.
    pub item: Option<String>,
    /// Message of the node.
    pub message: Option<String>,
    /// Id of the fault rule that returned the error.
    pub rule: Option<u64>,
}

/// Fault rule that fired for a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceFault {
    /// Id of the rule.
    pub rule: u64,
    /// Action of the rule.
    pub action: String,
}

impl TraceLine {
    /// Value of `node` for a request to the schema registry.
    pub const REGISTRY_NODE: i32 = -1;

    /// Describes a request that ended at `ended`. The messages are included only `with_messages`. May read records from
    /// the files of a log.
    pub fn new(node: NodeId, served: &ServedRequest, ended: Mono, with_messages: bool) -> Self {
        let header = &served.header;
        let mut redactor =
            Redactor::new(&served.topic_names, served.listener == Listener::Broker, with_messages);
        let request = served
            .decoded_request()
            .map(|request| redactor.json(request.tree(header.api_version)))
            .unwrap_or_default();
        let response = served
            .decoded_response()
            .map(|response| redactor.json(response.tree(header.api_version)))
            .unwrap_or_default();

        let api = api_name(header.api_key);
        // The observer gives a negative version to a frame without a header.
        let has_header = header.api_version >= 0;
        let fault = |hit: &kr_node::FaultHit| TraceFault { rule: hit.rule, action: hit.action.to_string() };
        Self {
            timestamp_ms: served.received.wall_ms,
            node: node.0,
            client_id: header.client_id.clone(),
            user: served.user.clone(),
            address: served.address.to_string(),
            api: api.map(str::to_owned),
            version: has_header.then_some(header.api_version),
            correlation_id: has_header.then_some(header.correlation_id),
            summary: summary::summary(header.api_key, &request, &response),
            outcome: served.outcome,
            reason: served.reason.clone(),
            errors: errors(served, &response),
            faults: served.faults.iter().map(fault).collect(),
            duration_ms: (ended - served.received.mono).as_micros() as f64 / 1000.0,
            request_bytes: served.request_bytes,
            response_bytes: served.response_bytes(),
            request: if with_messages { request } else { Value::Null },
            response: if with_messages { response } else { Value::Null },
        }
    }
}

/// Returns the name of an API, if the key is one.
pub(crate) fn api_name(key: i16) -> Option<&'static str> {
    api::row(key).map(|row| row.name)
}

/// Topic, group or other resource of a request, possibly with a partition.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RequestSubject {
    pub(crate) name: String,
    pub(crate) partition: Option<i64>,
}

/// Returns the subjects that a response reports with this error code. If the response names none, as for InitProducerId,
/// that is the group or transactional id of the request.
///
/// Large messages are not read, because the table of clients calls this on the thread of a node.
pub(crate) fn subjects_with(served: &ServedRequest, code: ErrorCode) -> Vec<RequestSubject> {
    const MAX_BYTES: usize = 16 << 10;
    let version = served.header.api_version;
    let mut redactor = Redactor::new(&served.topic_names, served.listener == Listener::Broker, false);
    let subject = |item: &items::MessageItem<'_>| {
        Some(RequestSubject { name: item.name?.to_owned(), partition: item.partition })
    };

    if served.response_bytes() > MAX_BYTES {
        return Vec::new();
    }
    let response =
        served.decoded_response().map(|response| redactor.json(response.tree(version))).unwrap_or_default();
    let mut reported = items::items(&response);
    reported.retain(|item| item.number("error_code") == Some(code.0.into()));
    let subjects: Vec<RequestSubject> = reported.iter().filter_map(subject).collect();
    if !subjects.is_empty() || served.request_bytes > MAX_BYTES {
        return subjects;
    }

    let request =
        served.decoded_request().map(|request| redactor.json(request.tree(version))).unwrap_or_default();
    items::items(&request).first().and_then(subject).into_iter().collect()
}

fn errors(served: &ServedRequest, response: &Value) -> Vec<RequestError> {
    let error = |code: ErrorCode, item, message| RequestError {
        name: code.name().to_owned(),
        code: code.0,
        item,
        message,
        rule: served.rule_that_returned(code),
    };
    let mut errors = Vec::new();
    for item in items::items(response) {
        for (name, code) in item.fields {
            let Some(prefix) = name.strip_suffix("error_code") else { continue };
            let Some(code) =
                code.as_i64().and_then(|code| i16::try_from(code).ok()).filter(|code| *code != 0)
            else {
                continue;
            };
            let message = item.text(&format!("{prefix}error_message")).map(str::to_owned);
            errors.push(error(ErrorCode(code), item.label(), message));
        }
    }
    // The records of a Fetch response are unreadable if their log was deleted in the meantime.
    if response.is_null() {
        errors.extend(served.errors.iter().map(|code| error(*code, None, None)));
    }
    errors
}
