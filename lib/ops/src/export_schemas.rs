//! Reads the latest versions of subjects as the section `schemas` of a cluster file.

use std::collections::{BTreeMap, BTreeSet};

use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Reference;
use kr_text::wildcard;

use crate::error::OpsError;
use crate::export::Export;
use crate::manifest::{DeclaredSchema, SchemaContent, SchemaReference};
use crate::report::{Failure, failure_of_subject};

/// Adds the subjects of these topics with those that they refer to, or without patterns all subjects.
pub async fn add_schemas(
    export: &mut Export,
    registry: &Registry,
    topic_patterns: &[String],
) -> Result<(), OpsError> {
    let listing = registry.subjects(Deleted::Hidden).await?;
    if listing.may_be_cut {
        export.failures.push(Failure::new(
            "INCOMPLETE",
            "schemas",
            "the registry may have cut its list of subjects",
        ));
    }
    let is_of_topic = |subject: &str| {
        let topic = subject.strip_suffix("-value").or(subject.strip_suffix("-key"));
        topic.is_some_and(|topic| topic_patterns.iter().any(|pattern| wildcard::matches(pattern, topic)))
    };
    let mut open = listing.items;
    open.retain(|subject| topic_patterns.is_empty() || is_of_topic(subject));

    let mut seen = BTreeSet::from_iter(open.clone());
    let mut latest = BTreeMap::new();
    let mut schemas = BTreeMap::new();
    while let Some(subject) = open.pop() {
        match read(registry, &subject).await {
            Ok((version, schema)) => {
                open.extend(
                    schema
                        .references
                        .iter()
                        .map(|to| to.subject.clone())
                        .filter(|to| seen.insert(to.clone())),
                );
                latest.insert(subject.clone(), version);
                schemas.insert(subject, schema);
            }
            Err(error) => {
                export.comments.push(format!("Subject {subject} is missing: {error}"));
                export.failures.push(failure_of_subject(&subject, error)?);
            }
        }
    }

    // Another registry has other version numbers.
    for (subject, schema) in &mut schemas {
        for to in &mut schema.references {
            if let Some(version) =
                to.version.take().filter(|version| latest.get(&to.subject) != Some(version))
            {
                export.comments.push(format!(
                    "Subject {subject} needs {}@{version}, which is not in this file.",
                    to.subject
                ));
                to.version = Some(version);
            }
        }
    }
    export.manifest.schemas = Some(schemas);
    Ok(())
}

async fn read(registry: &Registry, subject: &str) -> Result<(i32, DeclaredSchema), Error> {
    let (latest, level) =
        tokio::join!(registry.version(subject, Version::Latest), registry.own_level(Some(subject)));
    let latest = latest?;

    let reference =
        |Reference { name, subject, version }| SchemaReference { name, subject, version: Some(version) };
    let schema = DeclaredSchema {
        references: latest.source.qualified_references().into_iter().map(reference).collect(),
        format: Some(latest.source.format),
        content: SchemaContent::Text(latest.source.text),
        compatibility: level?,
    };
    Ok((latest.version, schema))
}
