//! Adds one version to the registry of a target, with the id of the source if the registry allows it.

use kr_ops::error::OpsError;
use kr_registry::{Deleted, Error, ErrorKind, IMPORT_MODE, Registry, SchemaSource, VersionName};
use kr_schema::{Level, SchemaId};
use kr_text::shell::operand;

use super::source::StoredSchema;

/// Number of attempts to import a version. A simultaneous run may end the import mode.
const IMPORT_ATTEMPTS: usize = 3;

/// Version that the target lacks.
pub(super) struct NewVersion<'a> {
    pub registry: &'a Registry,
    pub subject: &'a str,
    /// Schema with the references that it has in the target.
    pub schema: SchemaSource,
    pub original: &'a StoredSchema,
}

/// Turns the rejection of a call into `None`. An outage stays an error, because it is no reason to change an id.
fn if_allowed<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.is_unavailable() && error.kind() != ErrorKind::InvalidResponse => Err(error),
        result => Ok(result.ok()),
    }
}

/// Returns an id unless the registry uses it for another schema.
pub(super) async fn usable_id(
    registry: &Registry,
    id: Option<i32>,
    schema: &SchemaSource,
) -> Result<Option<i32>, Error> {
    let Some(id) = id else { return Ok(None) };
    let is_usable = match registry.source(SchemaId::Number(id)).await {
        Err(error) if error.is_not_found() => true,
        found => if_allowed(found)?.is_some_and(|found| {
            (found.format, &found.text, &found.references)
                == (schema.format, &schema.text, &schema.references)
        }),
    };
    Ok(is_usable.then_some(id))
}

/// Ends the import mode that a killed run has left, in which producers cannot register schemas.
pub(super) async fn end_import(registry: &Registry, subject: &str) -> Result<(), Error> {
    let imports =
        async |subject| registry.mode(subject).await.is_ok_and(|mode| mode.as_deref() == Some(IMPORT_MODE));
    if imports(Some(subject)).await && !imports(None).await {
        registry.set_mode(subject, None).await?;
    }
    Ok(())
}

impl NewVersion<'_> {
    /// Registers the version. `continues_source` is true if the subject is empty or ends with an earlier version of the
    /// source. Only then is its compatibility level bypassed, because the source has accepted this history.
    pub async fn register(&self, continues_source: bool) -> Result<(), OpsError> {
        let Self { registry, subject, schema, .. } = self;
        end_import(registry, subject).await?;
        let may_import = continues_source
            || registry.verdict(subject, schema, &[]).await.is_ok_and(|verdict| verdict.is_compatible);
        if may_import && self.import().await? {
            return Ok(());
        }
        let conflict = match registry.register(subject, schema, false).await {
            Err(error) if matches!(error.kind(), ErrorKind::Rejected(409 | 40901)) => error,
            result => return Ok(result.map(drop)?),
        };
        if continues_source
            && let Ok(level) = registry.own_level(Some(subject)).await
            && registry.set_level(Some(subject), Some(Level::None)).await.is_ok()
        {
            let registered = registry.register(subject, schema, false).await;
            registry.set_level(Some(subject), level).await?;
            return Ok(registered.map(drop)?);
        }
        let allow = format!("kr schema compatibility set {} NONE", operand(subject));
        Err(OpsError::from(conflict)
            .hint(format!("allow the schema with `{allow}`, or select another name with --as")))
    }

    /// Imports the version with its id from the source, and switches the subject to import mode for that if necessary.
    /// Returns false if the registry does not give the version its old id.
    async fn import(&self) -> Result<bool, Error> {
        let Self { registry, subject, schema, original } = self;
        let Some(id) = usable_id(registry, original.id, schema).await? else { return Ok(false) };
        let Some(subject_mode) = if_allowed(registry.mode(Some(subject)).await)? else { return Ok(false) };
        // A subject without its own mode has that of the registry.
        let mode = match &subject_mode {
            Some(mode) => Some(mode.clone()),
            None => if_allowed(registry.mode(None).await)?.flatten(),
        };

        // The version keeps its number from the source, unless the subject has already reached that.
        let last_version = registry.versions(subject, Deleted::Included).await?.pop().unwrap_or(0);
        let name = VersionName {
            subject: (*subject).to_owned(),
            version: original.version.max(last_version.saturating_add(1)),
        };

        if mode.as_ref().is_some_and(|mode| mode.starts_with("READONLY")) {
            return Ok(false);
        }
        if mode.as_deref() == Some(IMPORT_MODE)
            && if_allowed(registry.import(&name, id, schema).await)?.is_some()
        {
            return Ok(true);
        }

        // Import mode is never kept, because it blocks producers.
        let final_mode = subject_mode.as_deref().filter(|mode| *mode != IMPORT_MODE);
        self.switch_mode_and_import(&name, id, final_mode).await
    }

    /// Switches the subject to import mode, imports the version, and switches to `final_mode`. Returns false if the
    /// registry rejects the import mode, or each attempt to import.
    async fn switch_mode_and_import(
        &self,
        name: &VersionName,
        id: i32,
        final_mode: Option<&str>,
    ) -> Result<bool, Error> {
        let Self { registry, subject, schema, .. } = self;
        // A simultaneous run may end the import mode, or import the same version first.
        for _ in 0..IMPORT_ATTEMPTS {
            if if_allowed(registry.set_mode(subject, Some(IMPORT_MODE)).await)?.is_none() {
                break;
            }
            let is_missing =
                !registry.lookup(subject, schema, false).await.is_ok_and(|found| found.is_some());
            let imported = if is_missing { registry.import(name, id, schema).await } else { Ok(()) };
            // The mode is restored even after a failed import.
            registry.set_mode(subject, final_mode).await?;
            if if_allowed(imported)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
