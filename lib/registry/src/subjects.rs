//! Calls about subjects: their versions, and changes of them.

use std::time::Duration;

use kr_http::{Call, Error, ErrorKind, Method, segment};
use kr_schema::{Import, Schema};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::api::{SchemaSource, SubjectVersion, Version, VersionName, code};
use crate::listing::Listing;
use crate::registry::Registry;

/// Length from which a list of versions or ids may have further pages. Servers have much higher limits.
const PAGED_FROM: usize = 100;

/// Time for a request whose result is only advice.
const ADVICE_TIMEOUT: Duration = Duration::from_secs(2);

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
pub(crate) fn found<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.is_not_found() => Ok(None),
        result => result.map(Some),
    }
}

impl Registry {
    pub(crate) async fn call<T: DeserializeOwned>(&self, call: Call, action: &str) -> Result<T, Error> {
        self.transport().call(call, action, self.transport().time_limit()).await
    }

    /// Returns the names of the subjects.
    pub async fn subjects(&self, deleted: Deleted) -> Result<Listing<String>, Error> {
        self.list(&format!("/subjects{}", deleted.query()), 1, "list subjects").await
    }

    /// Returns the latest versions of subjects with one request. Servers may limit the list, or lack this call.
    pub async fn latest_versions(&self) -> Result<Vec<SubjectVersion>, Error> {
        self.call(Call::get("/schemas?latestOnly=true".to_owned()), "list schemas").await
    }

    /// Returns the sorted numbers of the versions of a subject; none if it does not exist.
    pub async fn versions(&self, subject: &str, deleted: Deleted) -> Result<Vec<i32>, Error> {
        let path = format!("/subjects/{}/versions{}", segment(subject), deleted.query());
        self.list_or_none(&path, &format!("list the versions of \"{subject}\"")).await
    }

    /// Returns true if a subject exists. It makes one short attempt per server, for commands that also work without a registry.
    pub async fn has_subject(&self, subject: &str) -> Result<bool, Error> {
        let call = Call::get(format!("/subjects/{}/versions/latest", segment(subject))).once();
        let action = format!("get \"{subject}\"");
        let limit = self.transport().time_limit_within(ADVICE_TIMEOUT);
        Ok(found(self.transport().call::<SubjectVersion>(call, &action, limit).await)?.is_some())
    }

    async fn list_or_none<T: DeserializeOwned + Ord>(
        &self,
        path: &str,
        action: &str,
    ) -> Result<Vec<T>, Error> {
        Ok(found(self.list(path, PAGED_FROM, action).await)?.map(|listing| listing.items).unwrap_or_default())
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
            match (error.kind(), version) {
                (ErrorKind::Rejected(code::VERSION_NOT_FOUND), Version::Number(_)) => {
                    Error::new(error.kind(), format!("subject \"{subject}\" has no version {version}"))
                }
                _ if error.is_not_found() => {
                    Error::new(error.kind(), format!("there is no subject \"{subject}\""))
                }
                _ => error,
            }
        })
    }

    /// Returns the versions that have the schema with an id.
    pub async fn versions_of_id(&self, id: i32) -> Result<Vec<VersionName>, Error> {
        self.list_or_none(
            &format!("/schemas/ids/{id}/versions"),
            &format!("list the subjects of schema {id}"),
        )
        .await
    }

    /// Returns the ids of the schemas that refer to a version.
    pub async fn referrers(&self, subject: &str, version: i32) -> Result<Vec<i32>, Error> {
        let path = format!("/subjects/{}/versions/{version}/referencedby", segment(subject));
        self.list_or_none(&path, &format!("list the schemas that refer to {subject}@{version}")).await
    }

    /// Returns the version of a subject that has this schema. `normalize` ignores order where it has no meaning.
    ///
    /// Fails with [`ErrorKind::InvalidContent`] if the registry returns a version whose imports differ.
    pub async fn lookup(
        &self,
        subject: &str,
        source: &SchemaSource,
        normalize: bool,
    ) -> Result<Option<SubjectVersion>, Error> {
        let query = if normalize { "?normalize=true" } else { "" };
        self.lookup_with_query(subject, source, query).await
    }

    /// Like [`Self::lookup`], but also finds a soft-deleted version, whose id consumers can still resolve.
    pub async fn lookup_with_deleted(
        &self,
        subject: &str,
        source: &SchemaSource,
    ) -> Result<Option<SubjectVersion>, Error> {
        self.lookup_with_query(subject, source, "?deleted=true").await
    }

    async fn lookup_with_query(
        &self,
        subject: &str,
        source: &SchemaSource,
        query: &str,
    ) -> Result<Option<SubjectVersion>, Error> {
        let call = Call::with_body(Method::POST, format!("/subjects/{}{query}", segment(subject)), source);
        let version = found(self.call(call, &format!("look the schema up in \"{subject}\"")).await)?;
        if let Some(version) = &version {
            self.check_imports(source, version).await?;
        }
        Ok(version)
    }

    /// Fails if a version imports other schemas than the one that was looked up. Apicurio 2.3 compares only the text.
    async fn check_imports(&self, sent: &SchemaSource, version: &SubjectVersion) -> Result<(), Error> {
        let sent = sent.references_from(&version.subject);
        let returned = version.source.qualified_references();
        if returned.is_empty() || sent.iter().all(|reference| returned.contains(reference)) {
            return Ok(());
        }

        // Different references can name the same schema.
        let wanted = self.imports(&sent).await?;
        let stored = self.imports(&returned).await?;
        let differs = |import: &&Import| {
            stored.iter().any(|other| other.name == import.name && other.text != import.text)
        };
        let Some(Import { name, .. }) = wanted.iter().find(differs) else { return Ok(()) };

        let message = format!(
            "the registry treats the schema as {}@{}, which imports another version of {name}",
            version.subject, version.version
        );
        Err(Error::new(ErrorKind::InvalidContent, message)
            .with_hint("this registry ignores references when it compares schemas; upgrade it, or change the text of the schema"))
    }

    /// Returns the newest version of a subject with the text of a local schema, whatever subjects its references name.
    /// Data for that version must be encoded with its own schema, because the imports may differ.
    pub async fn find(&self, subject: &str, schema: &Schema) -> Result<Option<SubjectVersion>, Error> {
        if schema.direct_imports().is_empty() {
            let source = SchemaSource::new(schema.format(), Vec::new(), schema.text());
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
                Err(error) if error.kind() != ErrorKind::InvalidContent => return Err(error),
                _ => {}
            }
        }
        Ok(None)
    }

    /// Asks the registry if it would accept a schema as the next version of an existing subject. Servers that compare it
    /// only with a single version are asked for each of `versions`.
    pub async fn verdict(
        &self,
        subject: &str,
        source: &SchemaSource,
        versions: &[i32],
    ) -> Result<Verdict, Error> {
        let action = format!("check the schema against \"{subject}\"");
        let call = |version: String| {
            let path = format!("/compatibility/subjects/{}/versions{version}?verbose=true", segment(subject));
            Call::with_body(Method::POST, path, source)
        };
        let mut verdict: Result<Verdict, Error> = self.call(call(String::new()), &action).await;
        if verdict.as_ref().is_err_and(Error::is_unsupported) {
            for version in versions.iter().rev() {
                verdict = self.call(call(format!("/{version}")), &action).await;
                if !verdict.as_ref().is_ok_and(|verdict| verdict.is_compatible) {
                    break;
                }
            }
        }
        verdict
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
        if !is_permanent && !self.has_soft_deletion() {
            let message = format!("cannot soft-delete {name}: this API of Apicurio only deletes permanently");
            return Err(Error::new(ErrorKind::Refused, message)
                .with_hint("use the path /apis/ccompat/v7 in schema.registry.url"));
        }
        let query = if is_permanent { "?permanent=true" } else { "" };
        let call = Call::delete(format!("/subjects/{}{path}{query}", segment(subject)));
        self.call(call, &format!("delete {name}")).await.map(|IgnoredAny| ())
    }
}
