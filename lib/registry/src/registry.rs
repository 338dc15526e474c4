//! The handle of a registry, and schemas by their ids with everything that they refer to.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use kr_client::Options;
use kr_client::safety::Guard;
use kr_http::{Call, Error, ErrorKind, ServerProbe, TimeLimit, Transport, segment};
use kr_schema::{Import, ImportWalk, Reference, Schema, SchemaId};
use serde::de::IgnoredAny;

use crate::api::SchemaSource;
use crate::cache::Cache;
use crate::rest::API;

/// Client of one registry. Clones share the cache.
#[derive(Clone, Debug)]
pub struct Registry(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    transport: Transport,
    cache: Mutex<Cache>,
    /// Held while a schema is loaded, so that tasks that need the same one do not both request it.
    loading: tokio::sync::Mutex<()>,
}

impl Registry {
    /// Creates the client of the registry in these options, or returns `None` if they name none. It does not connect.
    pub fn new(options: &Options) -> Result<Option<Self>, Error> {
        if options.registry.urls.is_empty() {
            return Ok(None);
        }
        let shared = Shared {
            transport: Transport::new(&API, options)?,
            cache: Mutex::default(),
            loading: Default::default(),
        };
        Ok(Some(Self(Arc::new(shared))))
    }

    /// Returns the URLs without their logins.
    pub fn urls(&self) -> Vec<String> {
        self.transport().urls()
    }

    /// Returns the safety rules that all changes must pass.
    pub fn guard(&self) -> &Guard {
        self.transport().guard()
    }

    /// Asks each server for its subjects, without retries.
    pub async fn probe(&self) -> Vec<ServerProbe> {
        let describe = |_: Vec<IgnoredAny>| "lists its subjects".to_owned();
        self.transport().probe("/subjects?limit=1", "list subjects", describe).await
    }

    pub(crate) fn transport(&self) -> &Transport {
        &self.0.transport
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.0.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the schema with an id. A number is unique only within a context, so the registry needs the subject of the
    /// data, if that is known. After a failure of the whole registry, other ids fail at once for a while.
    pub async fn schema(&self, id: SchemaId, subject: Option<&str>) -> Result<Arc<Schema>, Error> {
        let subject = if matches!(id, SchemaId::Number(_)) { subject } else { None };
        let key = (id, subject.map(str::to_owned));
        let cached = || self.cache().schema(&key, Instant::now());
        if let Some(known) = cached() {
            return known;
        }

        // Another task may have loaded the schema while this one waited for the lock.
        let _turn = self.0.loading.lock().await;
        if let Some(known) = cached() {
            return known;
        }

        let started = Instant::now();
        let limit = self.transport().time_limit();
        let loaded = async {
            let source = match self.source_within(id, subject, limit).await {
                // The topic may use other subjects, which are the only ones that the user may read.
                Err(error) if error.kind() == ErrorKind::Forbidden && subject.is_some() => {
                    self.source_within(id, None, limit).await?
                }
                source => source?,
            };
            self.parse_within(&source, &format!("schema {id}"), limit).await
        };

        match loaded.await {
            Ok((schema, text_bytes)) => {
                self.cache().add_schema(key, Arc::clone(&schema), text_bytes);
                Ok(schema)
            }
            Err(error) => {
                self.cache().add_failure(key, error.clone(), started, Instant::now());
                Err(error)
            }
        }
    }

    /// Returns the text of the schema with an id, in the context of the URL.
    pub async fn source(&self, id: SchemaId) -> Result<SchemaSource, Error> {
        self.source_within(id, None, self.transport().time_limit()).await
    }

    async fn source_within(
        &self,
        id: SchemaId,
        subject: Option<&str>,
        limit: TimeLimit,
    ) -> Result<SchemaSource, Error> {
        let kind = if matches!(id, SchemaId::Number(_)) { "ids" } else { "guids" };
        let query = subject.map(|subject| format!("?subject={}", segment(subject))).unwrap_or_default();
        let call = Call::get(format!("/schemas/{kind}/{id}{query}"));
        let action = format!("get schema {id}");
        self.transport().call(call, &action, limit).await.map_err(|error| {
            if error.is_not_found() {
                Error::new(error.kind(), format!("the schema registry has no schema {id}"))
            } else {
                error
            }
        })
    }

    /// Parses a schema of this registry, and loads those that it refers to.
    pub async fn parse(&self, source: &SchemaSource) -> Result<Arc<Schema>, Error> {
        Ok(self.parse_within(source, "the schema of the registry", self.transport().time_limit()).await?.0)
    }

    /// Returns the schema and the size of all its texts.
    async fn parse_within(
        &self,
        source: &SchemaSource,
        name: &str,
        limit: TimeLimit,
    ) -> Result<(Arc<Schema>, usize), Error> {
        let imports = self.imports_within(&source.qualified_references(), limit).await?;
        let schema = Schema::parse(source.format, &source.text, &imports)
            .map_err(|error| Error::new(ErrorKind::InvalidContent, format!("cannot use {name}: {error}")))?;
        Ok((
            Arc::new(schema),
            imports.iter().map(|import| import.text.len()).sum::<usize>() + source.text.len(),
        ))
    }

    /// Loads referenced schemas and those that they refer to.
    pub async fn imports(&self, references: &[Reference]) -> Result<Vec<Import>, Error> {
        self.imports_within(references, self.transport().time_limit()).await
    }

    async fn imports_within(&self, references: &[Reference], limit: TimeLimit) -> Result<Vec<Import>, Error> {
        let mut walk = ImportWalk::new(references);
        while let Some(Reference { name, subject, version }) = walk.next_reference() {
            let source = self.referenced((subject.clone(), version), limit).await?;
            walk.add(name, &source.text, &source.references_from(&subject))
                .map_err(|error| Error::new(ErrorKind::InvalidContent, error.to_string()))?;
        }
        Ok(walk.into_imports())
    }

    async fn referenced(&self, name: (String, i32), limit: TimeLimit) -> Result<Arc<SchemaSource>, Error> {
        let known = self.cache().referenced(&name);
        if let Some(known) = known {
            return Ok(known);
        }
        let (subject, version) = &name;
        // Records may need a version that was deleted since.
        let call = Call::get(format!("/subjects/{}/versions/{version}?deleted=true", segment(subject)));
        let action = format!("get the referenced schema {subject}@{version}");
        let source: Arc<SchemaSource> = Arc::new(self.transport().call(call, &action, limit).await?);
        self.cache().add_referenced(name, Arc::clone(&source));
        Ok(source)
    }
}
