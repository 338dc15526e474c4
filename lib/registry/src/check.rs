//! Checks a new schema against the versions of a subject.
//!
//! The comparison runs here, because it names fields and readers in the same way for every kind of server. The server is
//! asked as well and has the last word, because its settings can change the rules.

use kr_http::{Error, ErrorKind};
use kr_schema::{Conflict, Level, Schema};

use crate::api::{SchemaSource, Version};
use crate::registry::Registry;
use crate::subjects::{Deleted, Verdict};

/// Result of a check.
#[derive(Clone, Debug)]
pub struct SubjectCheck {
    /// Level that was checked. It is unknown if the subject does not exist, and the user may not read the default.
    pub level: Option<Level>,
    /// Versions that the level selects; none if the subject does not exist.
    pub versions: Vec<i32>,
    /// Conflicts with these versions.
    pub conflicts: Vec<Conflict>,
    /// Verdict of the server, if it could be asked.
    pub verdict: Option<Verdict>,
}

impl SubjectCheck {
    /// Returns true if the schema could become the next version.
    pub fn is_compatible(&self) -> bool {
        self.verdict.as_ref().map_or(self.conflicts.is_empty(), |verdict| verdict.is_compatible)
    }
}

impl Registry {
    /// Checks a schema at a level, or at that of the subject. The server gives its verdict too, but it can check only at the
    /// level of the subject, and it needs the `source`, which a schema with unregistered imports does not have.
    pub async fn check(
        &self,
        subject: &str,
        (schema, source): (&Schema, Option<&SchemaSource>),
        level: Option<Level>,
    ) -> Result<SubjectCheck, Error> {
        let mut versions = self.versions(subject, Deleted::Hidden).await?;
        let subject_exists = !versions.is_empty();
        let registry_can_check = level.is_none() && subject_exists;
        let level = match level {
            Some(level) => level,
            None => match self.level(subject).await {
                // A first version is compatible at every level.
                Err(error) if !subject_exists && error.kind() == ErrorKind::Forbidden => {
                    return Ok(SubjectCheck { level: None, versions, conflicts: Vec::new(), verdict: None });
                }
                level => level?,
            },
        };
        if !level.is_transitive() {
            // Only the latest version counts.
            versions = Vec::from_iter(versions.last().copied());
        }

        let mut earlier = Vec::new();
        if level != Level::None {
            for &number in &versions {
                let version = self.version(subject, Version::Number(number)).await?;
                earlier.push((number, self.parse(&version.source).await?));
            }
        }
        let earlier: Vec<(i32, &Schema)> =
            earlier.iter().map(|(number, schema)| (*number, &**schema)).collect();

        let verdict = match source {
            Some(source) if registry_can_check => match self.verdict(subject, source, &versions).await {
                Err(error) if error.is_unavailable() => return Err(error),
                // Old servers lack the call, and some users may not make it.
                outcome => outcome.ok(),
            },
            _ => None,
        };
        Ok(SubjectCheck { level: Some(level), conflicts: level.check(schema, &earlier), versions, verdict })
    }
}
