//! Registers a local schema with the files that it imports.
//!
//! As with Confluent's serializers, each import is registered first, under a subject with its name: the path of a
//! Protobuf or JSON Schema file, or the full name of an Avro type. These subjects are in the context of the schema.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_http::{Error, ErrorKind};
use kr_schema::{Import, Reference, Schema};

use crate::api::{SchemaSource, SubjectVersion};
use crate::context::in_context_of;
use crate::files::LocalSchema;
use crate::registry::Registry;

/// Schemas of the registry that a local schema refers to.
#[derive(Clone, Debug, Default)]
pub struct GivenReferences {
    /// References that the user has named.
    pub references: Vec<Reference>,
    /// Their texts, and those of all schemas that they refer to.
    pub imports: Vec<Import>,
}

/// One file of a registration.
#[derive(Clone, Debug)]
pub struct SchemaPart {
    /// Subject for the file.
    pub subject: String,
    /// Parsed schema.
    pub schema: Arc<Schema>,
    /// Version of the subject that has this schema, if there is one yet.
    pub version: Option<SubjectVersion>,
    /// Name under which other files import it.
    pub name: String,
    /// Text of the file.
    pub text: String,
}

/// Files to register, each after those that it imports. The schema itself is the last.
#[derive(Clone, Debug)]
pub struct Registration {
    parts: Vec<SchemaPart>,
    given: Vec<Reference>,
    normalize: bool,
}

impl Registration {
    /// Orders the files, and looks up those that are registered. It changes nothing.
    pub async fn plan(
        registry: &Registry,
        subject: &str,
        (local, given): (&LocalSchema, &GivenReferences),
        normalize: bool,
    ) -> Result<Self, Error> {
        let mut parts = ordered_imports(local, &given.imports, subject)?;
        parts.push(SchemaPart {
            subject: subject.to_owned(),
            schema: Arc::clone(&local.schema),
            version: None,
            name: String::new(),
            text: local.text.clone(),
        });

        let mut registration = Self { parts, given: given.references.clone(), normalize };
        for index in 0..registration.parts.len() {
            if let Some(source) = registration.source(index) {
                let part = &mut registration.parts[index];
                part.version = registry.lookup(&part.subject, &source, normalize).await?;
            }
        }
        Ok(registration)
    }

    /// Returns true if the registry is asked to normalize the schemas.
    pub fn normalizes(&self) -> bool {
        self.normalize
    }

    /// Returns the files.
    pub fn parts(&self) -> &[SchemaPart] {
        &self.parts
    }

    /// Returns a file as the registry gets it, or `None` while one of its imports is not registered.
    pub fn source(&self, index: usize) -> Option<SchemaSource> {
        let part = &self.parts[index];
        let mut references = Vec::new();
        let mut needs_all_given = index + 1 == self.parts.len();
        for name in part.schema.direct_imports() {
            let local = self.parts[..index].iter().find(|import| import.name == name);
            match (local, self.given.iter().find(|given| given.name == name)) {
                (Some(import), _) => {
                    references.push(Reference {
                        subject: name.clone(),
                        name,
                        version: import.version.as_ref()?.version,
                    });
                }
                (None, Some(given)) => references.push(given.clone()),
                // One of the given schemas refers to it.
                (None, None) => needs_all_given = true,
            }
        }

        let others = self.given.iter().filter(|given| needs_all_given && !references.contains(given));
        references.extend(others.cloned().collect::<Vec<_>>());
        Some(SchemaSource::new(part.schema.format(), references, part.text.clone()))
    }

    /// Registers a file whose imports are registered, and returns its version.
    pub async fn register(&mut self, registry: &Registry, index: usize) -> Result<&SubjectVersion, Error> {
        let source = self.source(index).expect("the imports are registered first");
        let part = &mut self.parts[index];
        let version = registry.add_version(&part.subject, &source, self.normalize).await?;
        Ok(part.version.insert(version))
    }
}

impl Registry {
    /// Like [`Registry::register`], but returns the version that has the schema.
    pub async fn add_version(
        &self,
        subject: &str,
        source: &SchemaSource,
        normalize: bool,
    ) -> Result<SubjectVersion, Error> {
        let id = self.register(subject, source, normalize).await?;
        // Servers before 8.0 answer only with the id.
        let found = match self.lookup(subject, source, normalize).await {
            // The registry has taken the schema for an existing version, so it has added none.
            Err(error) if error.kind() == ErrorKind::InvalidContent => return Err(error),
            found => found.map_err(Error::with_unknown_outcome)?,
        };
        found.ok_or_else(|| {
            let message =
                format!("the registry has accepted schema {id}, but does not list it in \"{subject}\" yet");
            Error::new(ErrorKind::Failing, message).with_unknown_outcome()
        })
    }
}

/// Returns the imported files, each after those that it imports. Their subjects are in the context of the subject `parent`.
/// `known` has further imports, which are not returned. Fails if an import is missing or the imports form a cycle.
pub fn ordered_imports(
    local: &LocalSchema,
    known: &[Import],
    parent: &str,
) -> Result<Vec<SchemaPart>, Error> {
    let invalid = |message: String| Error::new(ErrorKind::Config, message);
    let is_defined = |name: &String| local.imports.iter().chain(known).any(|import| import.name == *name);
    if let Some(name) = local.schema.direct_imports().iter().find(|name| !is_defined(name)) {
        let error = invalid(format!("the descriptor set imports {name}, which needs a subject of its own"));
        return Err(
            error.with_hint("register the .proto file instead, or name a registered schema with --reference")
        );
    }

    let mut waiting = BTreeMap::new();
    for Import { name, text } in &local.imports {
        let others: Vec<Import> =
            local.imports.iter().chain(known).filter(|other| other.name != *name).cloned().collect();
        let schema = Schema::parse(local.schema.format(), text, &others);
        let schema =
            schema.map_err(|error| invalid(format!("cannot register {name} on its own: {error}")))?;
        waiting.insert(
            name,
            SchemaPart {
                subject: in_context_of(parent, name),
                schema: Arc::new(schema),
                version: None,
                name: name.clone(),
                text: text.clone(),
            },
        );
    }

    let mut ordered = Vec::new();
    while let Some(first) = waiting.keys().next().copied() {
        let is_ready =
            |part: &SchemaPart| part.schema.direct_imports().iter().all(|name| !waiting.contains_key(name));
        let Some(ready) = waiting.iter().find(|(_, part)| is_ready(part)).map(|(name, _)| *name) else {
            return Err(invalid(format!(
                "the imports of {first} form a cycle, which a registry cannot store"
            )));
        };
        ordered.extend(waiting.remove(ready));
    }
    Ok(ordered)
}
