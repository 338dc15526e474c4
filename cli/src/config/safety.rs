//! Safety rules of a context. [`crate::change`] enforces them.

use kr_client::safety::Operation;
use kr_ops::error::Kind;

use crate::error::CliError;

/// Safety rules of a context.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Safety {
    /// True if changes are not allowed.
    pub read_only: bool,
    /// Operations whose target must be typed: `topic.delete`, `topic.*`, `*`.
    pub protected: Vec<String>,
    /// Id of the only cluster that may be changed.
    pub expect_cluster_id: Option<String>,
    /// True for `confirm = "type-name"`: every confirmation requires typing the target.
    pub type_name: bool,
    /// Maximum number of targets of one change.
    pub max_blast: Option<usize>,
    /// True if topics and groups may be deleted in `kr tui`.
    pub tui_deletes: bool,
}

impl Safety {
    /// Keys of the rules in a context.
    pub const KEYS: [&str; 6] =
        ["read_only", "protected", "confirm", "max_blast", "tui_deletes", "expect_cluster_id"];

    /// Returns an error if the name of a client property is that of a rule, which would protect nothing there.
    pub(crate) fn refuse_as_property(key: &str) -> Result<(), CliError> {
        let letters = |key: &str| key.replace(['_', '-', '.'], "").to_ascii_lowercase();
        let Some(rule) = Self::KEYS.into_iter().find(|rule| letters(rule) == letters(key)) else {
            return Ok(());
        };

        let message = format!("{key} is a safety rule, and has no effect as a client property");
        Err(CliError::new(Kind::Config, message).hint(format!(
            "set {rule} in a context, above its table of properties; `kr context edit --help` lists the options"
        )))
    }

    /// Adds the rules of another context, so that nothing is allowed that either of them forbids.
    pub(crate) fn add(&mut self, other: &Self) {
        self.read_only |= other.read_only;
        self.type_name |= other.type_name;
        self.tui_deletes &= other.tui_deletes;
        self.max_blast = self.max_blast.into_iter().chain(other.max_blast).min();
        self.expect_cluster_id = other.expect_cluster_id.clone().or(self.expect_cluster_id.take());
        for rule in &other.protected {
            if !self.protected.contains(rule) {
                self.protected.push(rule.clone());
            }
        }
    }

    /// Describes the mismatch if `expect_cluster_id` names another cluster.
    pub fn unexpected_cluster(&self, found: Option<&str>) -> Option<String> {
        let expected = self.expect_cluster_id.as_deref().filter(|expected| found != Some(*expected))?;
        Some(format!(
            "connected to cluster {}, but the context expects {expected}",
            found.unwrap_or("unknown")
        ))
    }

    /// Returns true if one of these operations is protected.
    pub fn protects(&self, operations: &[Operation]) -> bool {
        self.protected.iter().any(|rule| operations.iter().any(|operation| operation.is_named_by(rule)))
    }
}
