//! Properties of the registry's API that the transport needs.

use kr_client::options::service::Service;
use kr_client::safety::Operation;
use kr_http::{Api, Call};

use crate::api::MEDIA_TYPE;
use crate::apicurio;

pub(crate) const API: Api = Api {
    service: Service::Registry,
    media_type: MEDIA_TYPE,
    // A list of all schemas is the largest response.
    response_max_bytes: 64 << 20,
    operation,
    rejection: |_, _| None,
    root_of: apicurio::root_of,
};

fn operation(call: &Call) -> Option<Operation> {
    let (method, segments) = call.route();
    match (method, segments.as_slice()) {
        ("GET", _) | ("POST", ["subjects", _] | ["compatibility", ..]) => None,
        (_, ["config", ..]) => Some(Operation::SCHEMA_COMPATIBILITY),
        ("POST", _) | (_, ["mode", ..]) => Some(Operation::SCHEMA_REGISTER),
        _ => Some(Operation::SCHEMA_DELETE),
    }
}

#[cfg(test)]
mod tests {
    use kr_http::{Method, segment};

    use super::*;

    #[test]
    fn only_reads_lookups_and_checks_are_no_changes() {
        let subject = segment("a/versions");
        for (method, path, wanted) in [
            (Method::GET, "/config".to_owned(), None),
            (Method::POST, format!("/subjects/{subject}?deleted=true"), None),
            (Method::POST, format!("/compatibility/subjects/{subject}/versions"), None),
            (Method::POST, format!("/subjects/{subject}/versions"), Some(Operation::SCHEMA_REGISTER)),
            (Method::DELETE, format!("/subjects/{subject}"), Some(Operation::SCHEMA_DELETE)),
            (Method::DELETE, format!("/config/{subject}"), Some(Operation::SCHEMA_COMPATIBILITY)),
            (Method::PUT, "/config".to_owned(), Some(Operation::SCHEMA_COMPATIBILITY)),
        ] {
            assert_eq!(operation(&Call::new(method, path.clone())), wanted, "{path}");
        }
    }
}
