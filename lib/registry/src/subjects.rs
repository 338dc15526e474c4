//! Calls about subjects: their versions, their compatibility levels, and changes of both.

use hyper::Method;
use kr_schema::{Level, Schema};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::json;

use crate::api::{SchemaSource, SubjectVersion, Version, VersionName, code};
use crate::error::{Error, ErrorKind};
use crate::registry::Registry;
use crate::transport::{Call, segment};

/// Treatment of soft-deleted subjects and versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deleted {
    /// They count as missing.
    Hidden,
    /// They are returned like the others.
    Included,
}

impl Deleted {
    fn query(self) -> &'static str {
        if self == Self::Included { "?deleted=true" } else { "" }
    }
}

/// Result of the registry's own compatibility check.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Verdict {
    /// True if the registry would accept the schema.
    pub is_compatible: bool,
    /// Reasons in the words of the registry.
    #[serde(default)]
    pub messages: Option<Vec<String>>,
}

/// Turns the error for a missing subject, version or schema into `None`.
fn found<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.is_not_found() => Ok(None),
        result => result.map(Some),
    }
}

fn config_path(subject: Option<&str>) -> String {
    subject.map_or_else(|| "/config".to_owned(), |subject| format!("/config/{}", segment(subject)))
}

fn level_name(subject: Option<&str>) -> String {
    subject.map_or_else(
        || "the default compatibility level".to_owned(),
        |name| format!("the compatibility level of \"{name}\""),
    )
}

impl Registry {
    async fn call<T: DeserializeOwned>(&self, call: Call, action: &str) -> Result<T, Error> {
        self.transport().call(call, action, self.transport().time_limit()).await
    }

    /// Returns the sorted names of the subjects.
    pub async fn subjects(&self, deleted: Deleted) -> Result<Vec<String>, Error> {
        let mut names: Vec<String> =
            self.call(Call::get(format!("/subjects{}", deleted.query())), "list subjects").await?;
        names.sort();
        Ok(names)
    }

    /// Returns the latest versions of subjects with one request. Servers may limit the list, or lack this call.
    pub async fn latest_versions(&self) -> Result<Vec<SubjectVersion>, Error> {
        self.call(Call::get("/schemas?latestOnly=true".to_owned()), "list schemas").await
    }

    /// Returns the sorted numbers of the versions of a subject; none if it does not exist.
    pub async fn versions(&self, subject: &str, deleted: Deleted) -> Result<Vec<i32>, Error> {
        let call = Call::get(format!("/subjects/{}/versions{}", segment(subject), deleted.query()));
        let listed = self.call(call, &format!("list the versions of \"{subject}\"")).await;
        let mut numbers: Vec<i32> = found(listed)?.unwrap_or_default();
        numbers.sort_unstable();
        Ok(numbers)
    }

    /// Returns a version that is not deleted.
    pub async fn version(&self, subject: &str, version: Version) -> Result<SubjectVersion, Error> {
        self.version_with(subject, version, Deleted::Hidden).await
    }

    /// Returns a version.
    pub async fn version_with(
        &self,
        subject: &str,
        version: Version,
        deleted: Deleted,
    ) -> Result<SubjectVersion, Error> {
        let call = Call::get(format!("/subjects/{}/versions/{version}{}", segment(subject), deleted.query()));
        self.call(call, &format!("get {subject}@{version}")).await.map_err(|error| {
            match (error.kind, version) {
                (ErrorKind::Rejected(code::VERSION_NOT_FOUND), Version::Number(_)) => {
                    Error::new(error.kind, format!("subject \"{subject}\" has no version {version}"))
                }
                _ if error.is_not_found() => {
                    Error::new(error.kind, format!("there is no subject \"{subject}\""))
                }
                _ => error,
            }
        })
    }

    /// Returns the versions that have the schema with an id.
    pub async fn versions_of_id(&self, id: i32) -> Result<Vec<VersionName>, Error> {
        let listed = self
            .call(
                Call::get(format!("/schemas/ids/{id}/versions")),
                &format!("list the subjects of schema {id}"),
            )
            .await;
        Ok(found(listed)?.unwrap_or_default())
    }

    /// Returns the ids of the schemas that refer to a version.
    pub async fn referrers(&self, subject: &str, version: i32) -> Result<Vec<i32>, Error> {
        let call = Call::get(format!("/subjects/{}/versions/{version}/referencedby", segment(subject)));
        let listed = self.call(call, &format!("list the schemas that refer to {subject}@{version}")).await;
        Ok(found(listed)?.unwrap_or_default())
    }

    /// Returns the version of a subject that has this schema. `normalize` ignores order where it has no meaning.
    pub async fn lookup(
        &self,
        subject: &str,
        source: &SchemaSource,
        normalize: bool,
    ) -> Result<Option<SubjectVersion>, Error> {
        let query = if normalize { "?normalize=true" } else { "" };
        let call = Call::with_body(Method::POST, format!("/subjects/{}{query}", segment(subject)), source);
        found(self.call(call, &format!("look the schema up in \"{subject}\"")).await)
    }

    /// Returns the newest version of a subject with the text of a local schema, whatever subjects its references name.
    /// Data for that version must be encoded with its own schema, because the imports may differ.
    pub async fn find(&self, subject: &str, schema: &Schema) -> Result<Option<SubjectVersion>, Error> {
        if schema.direct_imports().is_empty() {
            let source =
                SchemaSource { format: schema.format(), references: Vec::new(), text: schema.text() };
            if let Some(version) = self.lookup(subject, &source, false).await? {
                return Ok(Some(version));
            }
        }
        let wanted = schema.normalized_text();
        for number in self.versions(subject, Deleted::Hidden).await?.into_iter().rev() {
            let version = self.version(subject, Version::Number(number)).await?;
            match self.parse(&version.source).await {
                Ok(other) if other.format() == schema.format() && other.normalized_text() == wanted => {
                    return Ok(Some(version));
                }
                Err(error) if error.kind != ErrorKind::InvalidSchema => return Err(error),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Asks the registry if it would accept a schema as the next version of an existing subject.
    pub async fn verdict(&self, subject: &str, source: &SchemaSource) -> Result<Verdict, Error> {
        let path = format!("/compatibility/subjects/{}/versions?verbose=true", segment(subject));
        self.call(
            Call::with_body(Method::POST, path, source),
            &format!("check the schema against \"{subject}\""),
        )
        .await
    }

    /// Registers a schema unless the subject has it, and returns its id.
    pub async fn register(
        &self,
        subject: &str,
        source: &SchemaSource,
        normalize: bool,
    ) -> Result<i32, Error> {
        #[derive(Deserialize)]
        struct Registered {
            id: i32,
        }
        let query = if normalize { "?normalize=true" } else { "" };
        let call =
            Call::with_body(Method::POST, format!("/subjects/{}/versions{query}", segment(subject)), source);
        let Registered { id } = self.call(call, &format!("register a schema in \"{subject}\"")).await?;
        Ok(id)
    }

    /// Deletes a version, or all versions of a subject. Only what is soft-deleted can be deleted permanently.
    pub async fn delete(&self, subject: &str, version: Option<i32>, is_permanent: bool) -> Result<(), Error> {
        let (path, name) = match version {
            Some(version) => (format!("/versions/{version}"), format!("{subject}@{version}")),
            None => (String::new(), format!("subject \"{subject}\"")),
        };
        let query = if is_permanent { "?permanent=true" } else { "" };
        let call = Call::delete(format!("/subjects/{}{path}{query}", segment(subject)));
        self.call(call, &format!("delete {name}")).await.map(|IgnoredAny| ())
    }

    /// Returns the level that a subject has of its own, or without a subject the default of the registry.
    pub async fn own_level(&self, subject: Option<&str>) -> Result<Option<Level>, Error> {
        #[derive(Deserialize)]
        struct Config {
            #[serde(rename = "compatibilityLevel", alias = "compatibility")]
            level: Option<String>,
        }
        let action = format!("get {}", level_name(subject));
        let config: Option<Config> = found(self.call(Call::get(config_path(subject)), &action).await)?;
        let Some(name) = config.and_then(|config| config.level) else { return Ok(None) };
        let unknown = || {
            Error::new(ErrorKind::InvalidResponse, format!("the level {name:?} is unknown")).during(&action)
        };
        Level::from_name(&name).map(Some).ok_or_else(unknown)
    }

    /// Returns the level that applies to a subject.
    pub async fn level(&self, subject: &str) -> Result<Level, Error> {
        match self.own_level(Some(subject)).await? {
            Some(level) => Ok(level),
            None => Ok(self.own_level(None).await?.unwrap_or_default()),
        }
    }

    /// Sets the level of a subject, or the default of the registry. `None` removes it.
    pub async fn set_level(&self, subject: Option<&str>, level: Option<Level>) -> Result<(), Error> {
        let call = match level {
            Some(level) => {
                Call::with_body(Method::PUT, config_path(subject), &json!({ "compatibility": level.name() }))
            }
            None => Call::delete(config_path(subject)),
        };
        self.call(call, &format!("change {}", level_name(subject))).await.map(|IgnoredAny| ())
    }
}
