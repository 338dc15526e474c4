//! Rejection of a request to a consumer, share or streams group.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::GroupId;

/// Rejected request: an error code, and a message that the client can log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    pub(crate) code: ErrorCode,
    pub(crate) message: String,
}

impl Refusal {
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: message.into() }
    }

    /// Refuses a request of a member that the group does not have.
    pub(crate) fn unknown_member(id: &str) -> Self {
        Self::new(ErrorCode::UNKNOWN_MEMBER_ID, format!("member {id} is not a member of the group"))
    }

    /// Refuses a request with a `group.instance.id` that no member has.
    pub(crate) fn unknown_instance(id: &str) -> Self {
        let message = format!("no member of the group has the instance id {id}");
        Self::new(ErrorCode::UNKNOWN_MEMBER_ID, message)
    }

    /// Returns the message for a response.
    pub(crate) fn into_message(self) -> StrBytes {
        StrBytes::from_string(self.message)
    }
}

/// Returns error code and message for the description of a group that does not exist or has another protocol.
pub(crate) fn unknown_group(id: &GroupId, protocol: &str) -> (i16, Option<StrBytes>) {
    if id.is_empty() {
        return (ErrorCode::INVALID_GROUP_ID.0, None);
    }
    let message = format!("group {} is not found among the {protocol} groups", id.as_str());
    (ErrorCode::GROUP_ID_NOT_FOUND.0, Some(StrBytes::from_string(message)))
}
