//! Properties of Connect's API that the transport needs.

use kr_client::options::service::Service;
use kr_client::safety::Operation;
use kr_http::{Api, Call, Error, ErrorBody, ErrorKind, NOT_FOUND, StatusCode, UNKNOWN_PATH};

pub(crate) const API: Api = Api {
    service: Service::Connect,
    media_type: "application/json",
    // Enough for 1,000 connectors that each have a few long traces.
    response_max_bytes: 32 << 20,
    operation,
    rejection,
    root_of: |_| None,
};

fn operation(call: &Call) -> Option<Operation> {
    let (method, segments) = call.route();
    match (method, segments.as_slice()) {
        ("GET", _) | ("PUT", ["connector-plugins", _, "config", "validate"]) => None,
        (_, ["connectors", _, .., "restart"]) => Some(Operation::CONNECT_RESTART),
        (_, ["connectors", _, "pause" | "resume" | "stop"]) => Some(Operation::CONNECT_STATE),
        (_, ["connectors", _, "offsets"]) => Some(Operation::CONNECT_OFFSETS),
        ("DELETE", _) => Some(Operation::CONNECT_DELETE),
        _ => Some(Operation::CONNECT_APPLY),
    }
}

/// Interprets an error. Workers have only the HTTP status as its code, so the message must tell the cases apart.
fn rejection(status: StatusCode, body: &ErrorBody) -> Option<Error> {
    let message = body.message.trim();
    let rejected = |message: &str| Error::new(ErrorKind::Rejected(status.as_u16().into()), message);
    let busy = || {
        Error::new(
            ErrorKind::Busy,
            format!("the workers are rebalancing, or their leader is down: {message}"),
        )
        .with_hint("try again when all workers have joined their group, or allow more time with --timeout")
    };

    // The status is 500, and the names of exceptions come first.
    if let Some(position) = message.find("Failed to find any class") {
        let reason = &message[position..];
        let (start, _list) = reason.split_once(", available connectors").unwrap_or((reason, ""));
        return Some(rejected(start).with_hint(
            "list the installed plugins with `kr connect plugins`; a new one belongs in plugin.path of every worker",
        ));
    }
    if message.contains("Failed to load plugin class") {
        return Some(rejected(message));
    }
    if message.contains("Unrecognized field \"initial_state\"") {
        let error = Error::new(
            ErrorKind::Rejected(UNKNOWN_PATH),
            "initial_state needs workers of Kafka 3.7 or newer",
        );
        return Some(
            error.with_hint("set it to RUNNING in the file, and pause the connector after its creation"),
        );
    }
    match status {
        // The web server answers for a path that it does not know.
        StatusCode::NOT_FOUND if message.starts_with("HTTP 404") => None,
        StatusCode::NOT_FOUND => Some(Error::new(ErrorKind::Rejected(NOT_FOUND), message)),
        StatusCode::CONFLICT if message.ends_with("already exists") => Some(rejected(message)),
        StatusCode::CONFLICT | StatusCode::SERVICE_UNAVAILABLE => Some(busy()),
        StatusCode::INTERNAL_SERVER_ERROR if message.contains("forward REST request") => Some(busy()),
        StatusCode::BAD_REQUEST => Some(rejected(message)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use kr_http::{Method, segment};

    use super::*;

    #[test]
    fn name_of_a_connector_does_not_change_the_operation() {
        for name in ["a", "restart", "offsets", "x/pause", "connector-plugins"].map(segment) {
            for (method, path, wanted) in [
                (Method::GET, format!("/connectors/{name}/offsets"), None),
                (Method::PUT, format!("/connector-plugins/{name}/config/validate"), None),
                (Method::PUT, format!("/connectors/{name}/config"), Some(Operation::CONNECT_APPLY)),
                (
                    Method::POST,
                    format!("/connectors/{name}/tasks/0/restart"),
                    Some(Operation::CONNECT_RESTART),
                ),
                (Method::PUT, format!("/connectors/{name}/stop"), Some(Operation::CONNECT_STATE)),
                (Method::DELETE, format!("/connectors/{name}/offsets"), Some(Operation::CONNECT_OFFSETS)),
                (Method::DELETE, format!("/connectors/{name}"), Some(Operation::CONNECT_DELETE)),
            ] {
                assert_eq!(operation(&Call::new(method, path.clone())), wanted, "{path}");
            }
        }
    }
}
