//! Differences between the services.

use hyper::StatusCode;
use kr_client::options::service::Service;
use kr_client::safety::Operation;
use serde::{Deserialize, Serialize};

use crate::call::Call;
use crate::error::Error;

/// Description of a REST API.
#[derive(Debug)]
pub struct Api {
    /// Service that offers it.
    pub service: Service,
    /// Media type of the bodies of requests.
    pub media_type: &'static str,
    /// Maximum size of a response.
    pub response_max_bytes: usize,
    /// Returns the change that a request makes. It follows from the request itself, so that no caller can omit it.
    pub operation: fn(&Call) -> Option<Operation>,
    /// Returns the error for a response that has a special meaning in this API.
    pub rejection: fn(StatusCode, &ErrorBody) -> Option<Error>,
    /// Returns the URL for [`Call::below_root`], if it is not that of the server.
    pub root_of: fn(&str) -> Option<&str>,
}

/// Body of an error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorBody {
    /// HTTP status, or a more exact code of the service.
    pub error_code: i32,
    /// Description. Kafka Connect sends null for an exception without a message.
    #[serde(default, deserialize_with = "text_or_null")]
    pub message: String,
}

fn text_or_null<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}
