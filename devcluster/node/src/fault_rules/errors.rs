//! Errors that a rule can inject, and the part of the response that has them. The table of APIs lists them for each API.

use std::borrow::Cow;
use std::fmt;

use kr_wire::error_code::ErrorCode;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

/// Part of a request that an error rejects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Request,
    /// One of several groups, with all its topics.
    Group,
    /// An entry of the request's list: a topic, a group, a transactional id or another resource.
    Entry,
    Partition,
    /// A partition of one of several groups.
    GroupPartition,
}

/// Moment at which an error occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timing {
    /// The handler does not see the item.
    Before,
    /// The handler does the work, and the error replaces its result.
    After,
}

/// Errors of an API that reject the same part of a request at the same moment.
pub(crate) struct Injectable {
    pub(crate) scope: Scope,
    pub(crate) timing: Timing,
    pub(crate) codes: &'static [ErrorCode],
}

/// Returns the part of a request that an error rejects, and when. Returns `None` if the API with these errors cannot
/// return it.
pub(crate) fn placement(errors: &[Injectable], code: ErrorCode) -> Option<(Scope, Timing)> {
    let found =
        errors.iter().find(|list| code == ErrorCode::UNKNOWN_SERVER_ERROR || list.codes.contains(&code))?;
    Some((found.scope, found.timing))
}

/// Error code that is written as its name, such as `NOT_LEADER_OR_FOLLOWER`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct ErrorName(pub ErrorCode);

impl ErrorName {
    /// Finds an error by its number or its name. Case is ignored, and dashes may replace underscores.
    pub fn find(text: &str) -> Option<Self> {
        let by_number = || ErrorCode::all().find(|code| text.parse() == Ok(code.0));
        match text.to_ascii_uppercase().replace('-', "_").as_str() {
            // Name before Kafka 2.6, which librdkafka and other clients still use.
            "NOT_LEADER_FOR_PARTITION" => Some(Self(ErrorCode::NOT_LEADER_OR_FOLLOWER)),
            name => ErrorCode::from_name(name).or_else(by_number).map(Self),
        }
    }
}

impl From<ErrorName> for String {
    fn from(error: ErrorName) -> Self {
        error.to_string()
    }
}

impl TryFrom<String> for ErrorName {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::find(&text).ok_or_else(|| format!("Kafka has no error {text:?}"))
    }
}

impl fmt::Display for ErrorName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

impl JsonSchema for ErrorName {
    fn schema_name() -> Cow<'static, str> {
        "ErrorName".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_is_found_by_number_and_by_any_spelling_of_its_name() {
        for text in ["REQUEST_TIMED_OUT", "request-timed-out", "7"] {
            assert_eq!(ErrorName::find(text), Some(ErrorName(ErrorCode::REQUEST_TIMED_OUT)), "{text}");
        }
        assert_eq!(ErrorName::find("-1"), Some(ErrorName(ErrorCode::UNKNOWN_SERVER_ERROR)));
        assert_eq!(ErrorName::find("NOT_LEADER_FOR_PARTITION"), ErrorName::find("6"));
        assert_eq!(ErrorName::find("9999"), None);
    }
}
