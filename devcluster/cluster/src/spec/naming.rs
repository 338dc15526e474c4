//! Evidence for the cluster that the user means. A deletion turns it into a proof, or asks for the name.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// Way in which the user has selected a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Naming {
    /// An option or a variable names the cluster.
    Explicit,
    /// The command has chosen the cluster. The user may mean any cluster with one of these names.
    Implied(BTreeSet<String>),
}

impl Naming {
    /// Adds clusters that the user may mean, unless the name is explicit.
    #[must_use]
    pub fn with_candidates(mut self, names: impl IntoIterator<Item = String>) -> Self {
        if let Self::Implied(candidates) = &mut self {
            candidates.extend(names);
        }
        self
    }
}
