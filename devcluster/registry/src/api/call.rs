//! Input and result of a handler: subject, version, parameters and body of a request, and its records and answer.

use hyper::header::CONTENT_TYPE;
use kr_registry::api::MEDIA_TYPE;
use percent_encoding::percent_decode_str;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::error::{ApiError, Code};
use crate::http::Request;
use crate::record::{Mode, Record};
use crate::state::{State, Version};

/// Media types that a request may have.
const MEDIA_TYPES: [&str; 4] =
    [MEDIA_TYPE, "application/vnd.schemaregistry+json", "application/json", "application/octet-stream"];

/// Names that Confluent's registry keeps for itself.
const RESERVED_SUBJECTS: [&str; 2] = ["__GLOBAL", "__EMPTY"];

/// Result of a request that succeeds.
#[derive(Debug)]
pub(crate) struct Decision {
    /// Records that must be replayed before the answer is sent.
    pub(crate) records: Vec<Record>,
    /// Body of the response.
    pub(crate) answer: String,
}

pub(super) type Decided = Result<Decision, ApiError>;

impl Decision {
    /// Answers without a change.
    pub(super) fn answer(answer: impl Into<Value>) -> Decided {
        Self::change(Vec::new(), answer)
    }

    pub(super) fn change(records: Vec<Record>, answer: impl Into<Value>) -> Decided {
        Ok(Self { records, answer: answer.into().to_string() })
    }
}

/// Request for a handler, with the state.
pub(super) struct Call<'a> {
    pub(super) state: &'a State,
    request: &'a Request,
    /// Segments of the path at the wildcards of the route.
    pub(super) segments: Vec<String>,
    parameters: Vec<(String, String)>,
}

impl<'a> Call<'a> {
    pub(super) fn new(state: &'a State, request: &'a Request, segments: &[&str]) -> Result<Self, ApiError> {
        let decode = |text: &str| match percent_decode_str(text).decode_utf8() {
            Ok(decoded) => Ok(decoded.into_owned()),
            Err(_) => Err(Code::BAD_REQUEST.because("the URL is not UTF-8")),
        };
        let query = request.uri().query().unwrap_or_default().replace('+', " ");
        let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        let parameters = pairs.map(|(name, value)| Ok((decode(name)?, decode(value)?)));
        Ok(Self {
            state,
            request,
            segments: segments.iter().map(|segment| decode(segment)).collect::<Result<_, _>>()?,
            parameters: parameters.collect::<Result<_, ApiError>>()?,
        })
    }

    /// Returns a parameter of the query, unless it is empty.
    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        let found = self.parameters.iter().find(|(key, value)| key == name && !value.is_empty());
        found.map(|(_, value)| value.as_str())
    }

    /// Returns true if a parameter is `true`, in upper or lower case.
    pub(super) fn flag(&self, name: &str) -> bool {
        self.parameter(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns a parameter with a subject or the start of one, without the default context.
    pub(super) fn subject_parameter(&self, name: &str) -> Result<&str, ApiError> {
        let subject = self.parameter(name).unwrap_or_default();
        without_context(subject.strip_prefix(":*:").unwrap_or(subject))
    }

    /// Returns the subject in the path, or `None` for a request about the whole registry.
    pub(super) fn scope(&self) -> Result<Option<&str>, ApiError> {
        match self.segments.first().map(String::as_str) {
            None | Some(":.:") => Ok(None),
            Some(_) => self.subject().map(Some),
        }
    }

    /// Returns the subject in the path.
    pub(super) fn subject(&self) -> Result<&str, ApiError> {
        let subject = without_context(self.segments.first().map_or("", String::as_str))?;
        if subject.is_empty() || subject.contains(char::is_control) || RESERVED_SUBJECTS.contains(&subject) {
            return Err(Code::INVALID_SUBJECT
                .because(format!("The specified subject '{subject}' is not a valid subject")));
        }
        Ok(subject)
    }

    /// Returns the number of the version in the path, or `None` for the latest.
    pub(super) fn version_number(&self) -> Result<Option<i32>, ApiError> {
        let text = self.segments.get(1).map_or("", |text| text.trim());
        match text.parse() {
            Ok(number @ 1..) => Ok(Some(number)),
            Ok(-1) => Ok(None),
            _ if text.eq_ignore_ascii_case("latest") => Ok(None),
            _ => Err(Code::INVALID_VERSION.because(format!(
                "The specified version '{text}' is not a valid version id. Use a positive number or latest"
            ))),
        }
    }

    /// Returns the version that the path names.
    pub(super) fn version(&self, with_deleted: bool) -> Result<&'a Version, ApiError> {
        let subject = self.subject()?;
        let number = self.version_number()?;

        let is_visible = |version: &&Version| with_deleted || version.is_live();
        let found = number.map_or(self.state.latest(subject), |number| self.state.version(subject, number));
        found.filter(is_visible).ok_or_else(|| match self.state.versions(subject).find(is_visible) {
            Some(_) => self.version_not_found(),
            None => ApiError::subject_not_found(subject),
        })
    }

    pub(super) fn version_not_found(&self) -> ApiError {
        Code::VERSION_NOT_FOUND.because(format!("Version {} not found.", self.segments[1]))
    }

    /// Returns true if the parameters `deleted` and `deletedOnly` select something that is live or soft-deleted.
    pub(super) fn selects(&self, is_live: bool) -> bool {
        if self.flag("deletedOnly") { !is_live } else { is_live || self.flag("deleted") }
    }

    /// Answers with the items that the parameters `offset` and `limit` select.
    pub(super) fn page<T: Serialize>(&self, items: impl IntoIterator<Item = T>) -> Decided {
        let number = |name: &str| match self.parameter(name).map(str::parse::<i64>) {
            Some(Err(_)) => Err(Code::BAD_REQUEST.because(format!("the parameter {name} is not a number"))),
            // A negative number stands for the default.
            number => Ok(number.and_then(|number| usize::try_from(number.ok()?).ok())),
        };
        let offset = number("offset")?.unwrap_or(0);
        let limit = number("limit")?.unwrap_or(usize::MAX);

        let items: Vec<T> = items.into_iter().skip(offset).take(limit).collect();
        Decision::answer(serde_json::json!(items))
    }

    /// Reads the body. Fails if it uses one of the `unsupported` fields; other unknown fields are ignored.
    pub(super) fn body<T: DeserializeOwned>(&self, unsupported: &[&str]) -> Result<T, ApiError> {
        if let Some(header) = self.request.headers().get(CONTENT_TYPE) {
            let named = header.to_str().unwrap_or_default().split(';').next().unwrap_or_default().trim();
            if !MEDIA_TYPES.iter().any(|known| known.eq_ignore_ascii_case(named)) {
                let message = format!("the body is {named:?}; send it with Content-Type: {MEDIA_TYPE}");
                return Err(Code::WRONG_MEDIA_TYPE.because(message));
            }
        }
        let invalid = |error| Code::BAD_REQUEST.because(format!("the body is invalid: {error}"));
        let fields: Map<String, Value> = serde_json::from_slice(self.request.body()).map_err(invalid)?;
        if let Some(name) = unsupported.iter().find(|name| fields.get(**name).is_some_and(has_effect)) {
            return Err(ApiError::unsupported(&format!("the field {name}")));
        }
        serde_json::from_value(fields.into()).map_err(invalid)
    }

    /// Fails if the mode of a subject, or of the whole registry, allows no changes.
    pub(super) fn require_writable(&self, subject: Option<&str>) -> Result<(), ApiError> {
        match self.state.mode(subject) {
            Mode::ReadWrite | Mode::Import => Ok(()),
            mode @ (Mode::ReadOnly | Mode::ReadOnlyOverride) => Err(Code::NOT_PERMITTED.because(format!(
                "{} is in read-only mode ({})",
                describe(subject),
                mode.name()
            ))),
        }
    }
}

/// Names a subject or the whole registry at the start of a message.
pub(super) fn describe(subject: Option<&str>) -> String {
    subject.map_or_else(|| "The registry".to_owned(), |subject| format!("Subject '{subject}'"))
}

/// Removes the name of the default context from a subject, and refuses all other contexts.
pub(super) fn without_context(subject: &str) -> Result<&str, ApiError> {
    match subject.strip_prefix(":.:").unwrap_or(subject) {
        subject if subject.starts_with(":.") => Err(ApiError::unsupported("contexts")),
        subject => Ok(subject),
    }
}

/// Returns false for the values that clients send in place of a missing field.
fn has_effect(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(has_effect),
        Value::Bool(true) | Value::Number(_) => true,
    }
}
