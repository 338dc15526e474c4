//! Consequences for the settings that a registry removes with the level of a subject, or with its last version.

use kr_registry::{Error, Registry};
use kr_text::list::comma_separated;
use kr_text::shell::operand;

use crate::finding::{Finding, Loss};

/// Returns a consequence if a subject has settings besides its level. No undo restores them.
pub async fn loss_of_others(registry: &Registry, subject: &str) -> Result<Option<Finding>, Error> {
    let names = registry.other_settings(subject).await?;
    Ok((!names.is_empty()).then(|| {
        Finding::consequence(Loss::SideEffect, format!(
            "the registry also removes these settings of subject \"{subject}\", and an undo cannot restore them: {}",
            comma_separated(&names)
        ))
    }))
}

/// Returns a consequence if a subject, whose last version is about to be deleted, has a level of its own.
pub(crate) async fn loss_of_level(registry: &Registry, subject: &str) -> Result<Option<Finding>, Error> {
    let level = match registry.own_level(Some(subject)).await {
        Err(error) if error.is_unavailable() => return Err(error),
        outcome => outcome.ok().flatten(),
    };
    Ok(level.map(|level| {
        Finding::consequence(Loss::SideEffect, format!(
            "subject \"{subject}\" loses its level with its last version; set it again with `kr schema compatibility set {} {}`",
            operand(subject),
            level.name()
        ))
    }))
}
