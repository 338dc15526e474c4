//! Contexts of the configuration, and the dialog that selects one of them.

/// Schema registry or Connect worker that replaces that of the context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplacedService {
    /// Short name of the service: `registry`.
    pub noun: &'static str,
    /// URLs without credentials.
    pub address: String,
    /// Option, variable or file that has set the URLs.
    pub source: String,
}

/// Colour of a context.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContextColor {
    /// For production, and for protected contexts without a colour.
    Red,
    /// For staging, for example.
    Yellow,
    /// For development, for example.
    Green,
    /// No meaning of its own.
    Blue,
    /// No meaning of its own.
    Magenta,
    /// No meaning of its own.
    Cyan,
}

/// Context that the user can switch to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContextSummary {
    /// Name.
    pub name: String,
    /// Bootstrap servers, without logins.
    pub servers: String,
    /// Colour.
    pub color: Option<ContextColor>,
    /// True if changes require a typed name.
    pub is_protected: bool,
    /// True if changes are not allowed.
    pub is_read_only: bool,
    /// True if it is a development cluster.
    pub is_dev: bool,
}

/// State of the dialog of `:ctx`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContextPicker {
    /// All contexts; absent until the configuration has been read.
    pub contexts: Option<Vec<ContextSummary>>,
    /// Typed part of a name.
    pub input: String,
    /// Index of the selected context among the matching ones.
    pub cursor: usize,
    /// Context to which a connection is being made.
    pub connecting: Option<String>,
    /// Reason why the list or the last connection failed.
    pub error: Option<String>,
}

impl ContextPicker {
    /// Returns the contexts whose name contains the typed text. One with exactly this name comes first.
    pub fn matching(&self) -> Vec<&ContextSummary> {
        let input = self.input.trim();
        let wanted = input.to_lowercase();
        let all = self.contexts.iter().flatten();
        let mut found: Vec<_> = all.filter(|context| context.name.to_lowercase().contains(&wanted)).collect();
        found.sort_by_key(|context| context.name != input);
        found
    }
}
