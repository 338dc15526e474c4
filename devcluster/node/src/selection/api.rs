//! API in a selector, which is written as its name.

use std::borrow::Cow;
use std::fmt;

use kr_wire::api::{self, ApiKey, ApiRow};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

/// API of Kafka's protocol. It is written as its name, such as `OffsetCommit`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Api(pub ApiKey);

impl Api {
    /// Returns all APIs, ordered by key.
    pub fn all() -> impl Iterator<Item = Self> {
        api::rows().iter().filter_map(|row| ApiKey::try_from(row.key).ok()).map(Self)
    }

    /// Finds an API by its key or its name. Case, dashes and underscores are ignored.
    pub fn find(text: &str) -> Option<Self> {
        let name = text.replace(['-', '_'], "");
        Self::all().find(|api| api.name().eq_ignore_ascii_case(&name) || text.parse() == Ok(api.key()))
    }

    /// Returns the key in the protocol.
    pub fn key(self) -> i16 {
        self.0 as i16
    }

    /// Returns Kafka's name of the API.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    fn row(self) -> &'static ApiRow {
        api::row(self.key()).expect("every key has a row")
    }
}

impl From<ApiKey> for Api {
    fn from(key: ApiKey) -> Self {
        Self(key)
    }
}

impl From<Api> for String {
    fn from(api: Api) -> Self {
        api.name().to_owned()
    }
}

impl TryFrom<String> for Api {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::find(&text).ok_or_else(|| format!("Kafka has no API {text:?}"))
    }
}

impl fmt::Display for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl JsonSchema for Api {
    fn schema_name() -> Cow<'static, str> {
        "Api".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn api_is_found_by_key_and_by_any_spelling_of_its_name() {
        for text in ["OffsetCommit", "offsetcommit", "offset-commit", "OFFSET_COMMIT", "8"] {
            assert_eq!(Api::find(text), Some(Api(ApiKey::OffsetCommit)), "{text}");
        }
        for text in ["", "Commit", "-8", "4"] {
            assert_eq!(Api::find(text), None, "{text}");
        }
    }
}
