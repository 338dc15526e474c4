//! Results of the searches for problems that the metadata does not show, and the limits of what the user may see.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::UnknownReason;

/// Result of a search for one kind of problem.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search<T> {
    /// Problems that were found.
    pub found: Vec<T>,
    /// Reason why there may be more; `None` if all objects were examined.
    pub gap: Option<UnknownReason>,
}

impl<T> Default for Search<T> {
    fn default() -> Self {
        Self { found: Vec::new(), gap: None }
    }
}

/// Reasons why lists may be incomplete for this user, each with the missing right; `None` for a complete list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HiddenLists {
    /// Topics. The committed offsets of hidden topics are hidden as well.
    pub topics: Option<Arc<str>>,
    /// Groups.
    pub groups: Option<Arc<str>>,
    /// True if the user has rights on some topics only, as with a prefix. The verdict then concerns what it can see.
    #[serde(default, with = "kr_health::json_only")]
    pub sees_only_own_topics: bool,
}
