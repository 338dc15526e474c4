//! Lines for standard error. The level decides the prefix of a line, and whether `--quiet` hides it.

use std::fmt;

/// Importance of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Progress or a summary.
    Status,
    /// Fact that is true and harmless.
    Note,
    /// Suggestion that the user can do without.
    Tip,
    /// Line without a prefix that the user must see, such as a part of a question.
    Statement,
    /// Problem that does not stop the command.
    Warning,
    /// Failure.
    Error,
    /// Advice about the preceding warning or error.
    Hint,
}

impl Level {
    /// Returns true if `--quiet` hides messages of this level.
    pub fn is_optional(self) -> bool {
        matches!(self, Self::Status | Self::Note | Self::Tip)
    }

    /// Returns a message of this level.
    pub fn message(self, text: impl fmt::Display) -> Message {
        Message { level: self, text: text.to_string() }
    }

    fn prefix(self) -> &'static str {
        match self {
            Self::Status | Self::Statement => "",
            Self::Note => "note: ",
            Self::Tip | Self::Hint => "hint: ",
            Self::Warning => "warning: ",
            Self::Error => "error: ",
        }
    }
}

/// Line for standard error. It is displayed with the prefix of its level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Importance.
    pub level: Level,
    /// Text, lower-case and without a full stop.
    pub text: String,
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.level.prefix(), self.text)
    }
}
