//! Items that a broker rejects before it forwards the rest of a request, and their results in the response.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::alter_configs_response::AlterConfigsResourceResponse as AlterResult;
use kr_wire::messages::incremental_alter_configs_response::AlterConfigsResourceResponse as IncrementalResult;
use kr_wire::messages::{AlterConfigsResponse, IncrementalAlterConfigsResponse};

/// Resource whose changes this broker rejects. The controller decides about the others (Kafka:
/// `ConfigAdminManager.preprocess`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RejectedItem {
    /// Index of the resource in the request.
    pub(crate) position: usize,
    pub(crate) resource_type: i8,
    pub(crate) name: StrBytes,
    pub(crate) message: StrBytes,
}

/// Returns the response to a request without any resources left to forward. Returns `None` if there are some.
pub(crate) fn empty_response(request: &RequestKind) -> Option<ResponseKind> {
    match request {
        RequestKind::AlterConfigs(request) if request.resources.is_empty() => {
            Some(ResponseKind::AlterConfigs(AlterConfigsResponse::default()))
        }
        RequestKind::IncrementalAlterConfigs(request) if request.resources.is_empty() => {
            Some(ResponseKind::IncrementalAlterConfigs(IncrementalAlterConfigsResponse::default()))
        }
        _ => None,
    }
}

/// Inserts the results for rejected resources into the response of the controller, at their original positions.
pub(crate) fn with_rejected(mut response: ResponseKind, rejected: Vec<RejectedItem>) -> ResponseKind {
    let code = ErrorCode::INVALID_REQUEST.0;
    for RejectedItem { position, resource_type, name, message } in rejected {
        match &mut response {
            ResponseKind::AlterConfigs(response) => {
                let result = AlterResult::default()
                    .with_error_code(code)
                    .with_error_message(Some(message))
                    .with_resource_type(resource_type)
                    .with_resource_name(name);
                response.responses.insert(position.min(response.responses.len()), result);
            }
            ResponseKind::IncrementalAlterConfigs(response) => {
                let result = IncrementalResult::default()
                    .with_error_code(code)
                    .with_error_message(Some(message))
                    .with_resource_type(resource_type)
                    .with_resource_name(name);
                response.responses.insert(position.min(response.responses.len()), result);
            }
            _ => {}
        }
    }
    response
}
