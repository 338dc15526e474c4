//! Defaults of variables that decide about a change, although nobody has set them.

use std::collections::BTreeMap;

/// Defaults that apply in cluster files, each as `NAME=default`.
#[derive(Clone, Debug, Default)]
pub struct UsedDefaults {
    /// The one in the value of a config or in the name of its topic, by topic and config.
    pub(crate) of_configs: BTreeMap<(String, String), String>,
    /// One in a name or in the scope, which decides what is pruned.
    pub(crate) of_selection: Option<String>,
}
