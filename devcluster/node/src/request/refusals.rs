//! Answers that reject a whole request. `kr_wire::items` knows where the response of each API has the error.

use kr_wire::error_code::ErrorCode;
use kr_wire::items::Rejection;
use kr_wire::message::{RequestKind, ResponseKind};

use super::Answer;

/// Rejects a request, or closes the connection if only its handler can build a response.
pub(crate) fn answer(request: &RequestKind, code: ErrorCode, message: &str) -> Answer {
    match refuse(request, code, message) {
        Some(response) => Answer::now(response),
        None => Answer::HangUp(message.to_owned()),
    }
}

/// Builds the response that rejects a request. Returns `None` if only its handler can build one.
pub(crate) fn refuse(request: &RequestKind, code: ErrorCode, message: &str) -> Option<ResponseKind> {
    request.refuse(&Rejection::new(code, message))
}
