//! Output of the commands that change the configs of brokers, groups and client metrics. [`super::edit`] makes the change.

use kr_ops::config::edit::Edits;
use kr_ops::config::entity::name_of;
use kr_ops::config::key_change::KeyChange;
use kr_ops::report::Failure;
use schemars::JsonSchema;
use serde::Serialize;

use super::edit::{self, ConfigChangeRow};
use crate::args::ChangeArgs;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::schemas::published;
use crate::output::{Cell, Columns, Item};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct ConfigSetRow {
    /// `topic/NAME`, `broker/ID` and so on.
    entity: String,
    key: String,
    /// Previous override; null if there was none, or if it is a secret.
    before: Option<String>,
    /// New override; null if there is none, or if it is a secret.
    after: Option<String>,
    /// True if the values are kept secret.
    sensitive: bool,
    /// True if there was anything to change.
    changed: bool,
    /// Effective values, for people.
    #[serde(skip)]
    shown_before: String,
    #[serde(skip)]
    shown_after: String,
}

impl ConfigChangeRow for ConfigSetRow {
    fn of(change: &KeyChange) -> Self {
        Self {
            entity: name_of(&change.target),
            key: change.key.clone(),
            before: change.own_before.clone(),
            after: if change.is_sensitive { None } else { change.own_after.clone() },
            sensitive: change.is_sensitive,
            changed: !change.is_idle(),
            shown_before: change.shown_before(),
            shown_after: change.shown_after(),
        }
    }
}

impl Item for ConfigSetRow {
    const KIND: &'static str = "kr.config.set/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("ENTITY", |row| Cell::text(&row.entity)),
        ("CONFIG|KEY", |row| Cell::text(&row.key)),
        ("BEFORE", |row| Cell::text(&row.shown_before)),
        ("AFTER", |row| Cell::text(&row.shown_after)),
    ];
    const IF_EMPTY: &str = "nothing to change";

    fn name(&self) -> String {
        self.key.clone()
    }
}

published!(
    ConfigSetRow,
    "broker config set",
    "broker config unset",
    "broker config append",
    "broker config subtract",
    "broker logger set",
    "broker logger reset",
    "client-metrics set",
    "client-metrics delete"
);

/// Changes configs of resources, and prints earlier failures as well.
pub async fn run(
    edits: Edits,
    failures: Vec<Failure>,
    change: ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    edit::run::<ConfigSetRow>(edits, failures, &change, context).await
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{ConfigEdit, ConfigTarget};

    use super::*;

    #[test]
    fn row_contains_the_resource_and_hides_secrets() {
        let target = ConfigTarget::Topic("t".to_owned());
        let mut change = KeyChange::of(&target, &ConfigEdit::set("k", "v"), &[]);
        assert_eq!(ConfigSetRow::of(&change).after.as_deref(), Some("v"));
        change.is_sensitive = true;
        let row = ConfigSetRow::of(&change);
        assert_eq!((row.entity.as_str(), row.after, row.sensitive), ("topic/t", None, true));
    }
}
