//! Completes the masked config of a connector in the journal, with its current secrets and those that the user supplies.

use std::collections::BTreeMap;

use kr_client::options::secret::{HIDDEN, Secret, redact};
use kr_client::undo::ConnectorChange;
use kr_connect::Config;
use kr_text::list::comma_separated;
use kr_text::shell;

use crate::report::Failure;

/// Secrets that the user supplies, by `CONNECTOR:KEY`.
pub type SuppliedSecrets = BTreeMap<String, Secret>;

/// Masks of the values that an undo lacks, by key.
pub(super) type MissingSecrets = BTreeMap<String, String>;

/// Config that a connector had before a change.
pub(super) struct EarlierConfig {
    pub(super) config: Config,
    /// Keys whose earlier secrets are unknown. They have their current values, if any.
    pub(super) missing: MissingSecrets,
}

/// Returns each secret that the user can supply for an undo, as `CONNECTOR:KEY`.
pub fn secret_names(changes: &BTreeMap<String, ConnectorChange>) -> Vec<String> {
    let mut names = Vec::new();
    for (name, change) in changes {
        if let ConnectorChange::Configured { before: config, .. } | ConnectorChange::Deleted { config, .. } =
            change
        {
            names.extend(masks(config).map(|(key, _)| secret_name(name, key)));
        }
    }
    names
}

fn secret_name(connector: &str, key: &str) -> String {
    format!("{connector}:{key}")
}

fn masks(config: &BTreeMap<String, String>) -> impl Iterator<Item = (&String, &String)> {
    config.iter().filter(|(_, value)| value.contains(HIDDEN))
}

/// Replaces all masks. `lost` has the keys whose current secrets are not the earlier ones.
pub(super) fn earlier_config(
    name: &str,
    masked: &BTreeMap<String, String>,
    lost: &[String],
    current: &Config,
    supplied: &SuppliedSecrets,
) -> EarlierConfig {
    let mut config = Config::new(masked.clone());
    let mut missing = MissingSecrets::new();
    for (key, mask) in masks(masked) {
        let secret = supplied.get(&secret_name(name, key));
        // A password alone must not replace the URL that contains it.
        if let Some(secret) = secret.filter(|secret| mask == HIDDEN || redact(secret.expose()) == *mask) {
            config.set_secret(key, secret);
            continue;
        }

        config.copy_secret(key, current);
        let fits_mask = current.get(key).is_some_and(|shown| mask == HIDDEN || shown == *mask);
        if secret.is_some() || !fits_mask || lost.contains(key) {
            missing.insert(key.clone(), mask.clone());
        }
    }
    EarlierConfig { config, missing }
}

/// Returns the failure for the missing secrets of a connector. `id` is that of the change.
pub(super) fn failure(id: &str, name: &str, missing: &MissingSecrets) -> Failure {
    let options: Vec<String> = missing
        .keys()
        .map(|key| shell::option("--secret", &format!("{}=prompt:", secret_name(name, key))))
        .collect();
    let described = missing.iter().map(|(key, mask)| match mask.as_str() {
        HIDDEN => key.clone(),
        _ => format!("{key} (the whole text, in the form \"{mask}\")"),
    });
    let message = format!(
        "cannot restore connector \"{name}\" without the earlier value of {}: the journal keeps no secrets",
        comma_separated(described)
    );
    Failure::new("NOT_RESTORED", name, message)
        .hint(format!("run `kr undo {id} {}`; in a script, use env:NAME or file:PATH", options.join(" ")))
}
