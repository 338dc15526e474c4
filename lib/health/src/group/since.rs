//! Start of a condition that may have begun before it was first seen.

use kr_text::duration::{millis, show_seconds};
use serde::{Deserialize, Serialize};

/// Start of a condition. Recordings of the screen store it, so its fields must not change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Since {
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
    /// True if the start is known, to within the time between two observations. Otherwise the condition may be older.
    pub is_exact: bool,
}

impl Since {
    /// Formats the time until `now_ms` as `12s` or `at least 5m`.
    pub fn describe(self, now_ms: i64) -> String {
        let span = show_seconds(millis(now_ms - self.at_ms));
        if self.is_exact { span } else { format!("at least {span}") }
    }

    /// Returns the earliest of several starts. It is exact only if all of them are.
    pub fn earliest(all: impl IntoIterator<Item = Self>) -> Option<Self> {
        all.into_iter().reduce(|one, other| Self {
            at_ms: one.at_ms.min(other.at_ms),
            is_exact: one.is_exact && other.is_exact,
        })
    }
}
