//! Checks that the registry would accept the new versions of a plan, and finds what they change.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_registry::{Error, ErrorKind, Registry, SubjectCheck, Version};
use kr_schema::{Import, Level, Reference, Schema};

use crate::manifest::Object;
use crate::manifest::plan::{Change, NewVersion};
use crate::manifest::schemas::Referenced;
use crate::report::Failure;
use crate::schema_diff;

/// Result of the checks.
#[derive(Default)]
pub(super) struct CheckedVersions {
    /// Unified diff against the latest version, by subject.
    pub diffs: BTreeMap<String, String>,
    /// Failures of the incompatible schemas.
    pub rejected: Vec<(Object, Failure)>,
    /// True if the user may not make one of the checks.
    pub is_incomplete: bool,
}

/// Checks each new version at the level that its subject has by then.
pub(super) async fn check(registry: &Registry, changes: &[Change]) -> Result<CheckedVersions, Error> {
    let mut checked = CheckedVersions::default();
    let mut levels = BTreeMap::new();
    let mut earlier = BTreeMap::new();
    for change in changes {
        if let Change::SetCompatibility { subject, after, .. } = change {
            levels.extend(Level::from_name(after).map(|level| (subject, level)));
        } else if let Change::RegisterSchema(new) = change {
            let imports = imports(registry, new, &earlier).await?;
            if let Some(latest) = new.latest {
                checked.add(registry, new, latest, &imports, levels.get(&new.subject).copied()).await?;
            }
            earlier
                .insert(new.subject.as_str(), Referenced { version: None, text: new.text.clone(), imports });
        }
    }
    Ok(checked)
}

/// Returns all that a schema refers to. `earlier` has the schemas that are registered before it.
async fn imports(
    registry: &Registry,
    new: &NewVersion,
    earlier: &BTreeMap<&str, Referenced>,
) -> Result<Vec<Import>, Error> {
    let mut imports = Vec::new();
    for to in &new.references {
        if let Some(version) = to.version {
            let reference = Reference { name: to.name.clone(), subject: to.subject.clone(), version };
            let mut more = registry.imports(&[reference]).await?;
            more.retain(|import| imports.iter().all(|known: &Import| known.name != import.name));
            imports.extend(more);
        } else if let Some(other) = earlier.get(to.subject.as_str()) {
            other.add_to(&mut imports, &to.name);
        }
    }
    Ok(imports)
}

impl CheckedVersions {
    async fn add(
        &mut self,
        registry: &Registry,
        new: &NewVersion,
        latest: i32,
        imports: &[Import],
        new_level: Option<Level>,
    ) -> Result<(), Error> {
        let subject = &new.subject;
        let schema = Schema::parse(new.format, &new.text, imports).map_err(|error| {
            Error::new(ErrorKind::InvalidContent, format!("cannot use the schema of \"{subject}\": {error}"))
        })?;

        // A version that only the registry understands has no diff.
        let old: Result<Arc<Schema>, Error> =
            async { registry.parse(&registry.version(subject, Version::Number(latest)).await?.source).await }
                .await;
        if let Some(old) = unless_refused(old)? {
            let [before, after] = [&*old, &schema].map(schema_diff::comparable_text);
            self.diffs.insert(subject.clone(), schema_diff::unified(&before, &after));
        }

        let source = new.source();
        if source.is_none()
            && !registry.compares_references()
            && registry.find(subject, &schema).await?.is_some()
        {
            let message = format!(
                "the registry cannot give \"{subject}\" a version that differs only in its references"
            );
            let failure = Failure::new("UNSUPPORTED", subject, message)
                .hint("change the text of that schema too, or upgrade the registry");
            self.rejected.push((Object::Subject(subject.clone()), failure));
            return Ok(());
        }

        let mut check = unless_refused(registry.check(subject, (&schema, source.as_ref()), new_level).await)?;
        // A user who may not read the level may still ask the registry.
        if let (None, Some(source), None) = (&check, &source, new_level) {
            let verdict = unless_refused(registry.verdict(subject, source, &[latest]).await)?;
            check = verdict.map(|verdict| SubjectCheck {
                level: None,
                versions: vec![latest],
                conflicts: Vec::new(),
                verdict: Some(verdict),
            });
        }

        self.is_incomplete |= check.is_none();
        if let Some(check) = check.filter(|check| !check.is_compatible()) {
            self.rejected.push((Object::Subject(subject.clone()), incompatible(subject, check)));
        }
        Ok(())
    }
}

fn unless_refused<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.is_unavailable() => Err(error),
        result => Ok(result.ok()),
    }
}

fn incompatible(subject: &str, check: SubjectCheck) -> Failure {
    let mut reasons = Vec::from_iter(check.conflicts.iter().map(ToString::to_string));
    if reasons.is_empty() {
        reasons = check.verdict.and_then(|verdict| verdict.messages).unwrap_or_default();
    }

    let level = check.level.map(|level| format!("{} ", level.name())).unwrap_or_default();
    let reasons = if reasons.is_empty() { String::new() } else { format!(": {}", reasons.join("; ")) };
    Failure::new(
        "INCOMPATIBLE_SCHEMA",
        subject,
        format!("the schema of \"{subject}\" is not {level}compatible{reasons}"),
    )
    .hint("correct the schema, or give the entry another `compatibility`")
}
