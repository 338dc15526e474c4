//! Defaults of variables that decide about a change, although nobody has set them.

use std::collections::BTreeMap;

/// The part after `:-` in `${NAME:-default}`, where it applies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UsedDefault {
    pub variable: String,
    pub value: String,
}

/// Defaults that apply in cluster files.
#[derive(Clone, Debug, Default)]
pub struct UsedDefaults {
    /// The one in the value of a config or in the name of its topic, by topic and config.
    pub(crate) of_configs: BTreeMap<(String, String), UsedDefault>,
    /// One in a name or in the scope, which decides what is pruned.
    pub(crate) of_selection: Option<UsedDefault>,
}
