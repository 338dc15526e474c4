//! Compares a topic or group that already exists with the one that `--if-not-exists` would have created.
//!
//! Only requested settings are compared. One that cannot be read is reported as unknown, and never counts as equal.

pub mod group;
pub mod topic;

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use crate::manifest::config_value::show_value;

/// Requested setting that has another value, or an unknown one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SettingDifference {
    /// For a topic, `partitions`, `replication_factor`, `assignment` or the name of a config. For a group, `type` or `offsets`.
    pub setting: String,
    /// Value that the command asked for.
    pub requested: String,
    /// Value in the cluster; null if it could not be read.
    pub actual: Option<String>,
    /// Command that sets the requested value, or the reason why there is none; null if the value is unknown.
    pub hint: Option<String>,
}

impl SettingDifference {
    fn new(setting: &str, requested: impl fmt::Display, actual: impl fmt::Display, hint: String) -> Self {
        Self { actual: Some(actual.to_string()), hint: Some(hint), ..Self::unknown(setting, requested) }
    }

    fn unknown(setting: &str, requested: impl fmt::Display) -> Self {
        Self { setting: setting.to_owned(), requested: requested.to_string(), actual: None, hint: None }
    }
}

/// Writes `retention.ms: 7d (requested 30d)`.
impl fmt::Display for SettingDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { setting, requested, actual, .. } = self;
        let actual = actual.as_deref().map_or("unknown".into(), |value| show_value(setting, value));
        write!(f, "{setting}: {actual} (requested {})", show_value(setting, requested))
    }
}
