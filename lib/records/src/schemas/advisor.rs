//! Finds records of `kr produce` that are valid, but do not fit the subjects of their topic. Each topic is checked once.
//!
//! The advice is optional: after the first failure of the registry, there is none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::NewRecord;
use kr_registry::{Deleted, Registry, Version};
use kr_schema::{Frame, FrameError, SchemaId};

use super::decoded::{Fields, RecordField};
use super::encoder::FieldMarks;

/// Reason why a record may not have its intended effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaWarning {
    /// A field has no schema id, although this subject exists. Deserializers fail on it.
    NotEncoded(RecordField, String),
    /// A field has this schema id, which is no version of its subject. It probably comes from another registry.
    ForeignId(RecordField, String, i32),
    /// The key of a tombstone gets one of several ids. It deletes only records whose key has the same one.
    KeyVersions {
        /// Subject of the keys.
        subject: String,
        /// Its versions, including the soft-deleted ones.
        versions: Vec<i32>,
    },
}

/// Checks for records. The default makes none.
#[derive(Debug, Default)]
pub struct SchemaAdvisor {
    registry: Option<Registry>,
    /// Fields for which the user has chosen no schema.
    is_plain: Fields<bool>,
    /// True if keys are encoded with a version that the user has not chosen.
    has_latest_key_schema: bool,
    checked: Fields<BTreeSet<Arc<str>>>,
    /// Schema ids that were checked, by topic; `None` if the topic accepts any.
    checked_ids: Fields<BTreeMap<Arc<str>, Option<BTreeSet<i32>>>>,
}

impl SchemaAdvisor {
    /// Creates an advisor for the fields that have no schema on the command line, and for keys with the latest one.
    pub fn new(registry: Option<Registry>, is_plain: Fields<bool>, has_latest_key_schema: bool) -> Self {
        Self { registry, is_plain, has_latest_key_schema, ..Self::default() }
    }

    /// Returns a field of a record that needs a [check](SchemaAdvisor::check).
    pub fn unchecked(&self, record: &NewRecord, marks: &FieldMarks) -> Option<RecordField> {
        self.registry.as_ref()?;
        [(RecordField::Value, &record.value), (RecordField::Key, &record.key)].into_iter().find_map(
            |(field, data)| {
                let data = data.as_deref()?;
                if marks[field].is_some() {
                    return None;
                }

                let is_at_risk = if self.is_plain[field] {
                    !self.checked[field].contains(&record.topic) && !has_schema_id(record, field, data)
                } else {
                    field == RecordField::Key
                        && self.has_latest_key_schema
                        && record.value.is_none()
                        && !self.checked.key.contains(&record.topic)
                };
                is_at_risk.then_some(field)
            },
        )
    }

    /// Returns a field that is written unchanged with a schema id, if that id is new in its topic.
    pub fn unchecked_id(&self, record: &NewRecord, marks: &FieldMarks) -> Option<(RecordField, i32)> {
        self.registry.as_ref()?;
        [(RecordField::Value, &record.value), (RecordField::Key, &record.key)].into_iter().find_map(
            |(field, data)| {
                let SchemaId::Number(id) = Frame::read(data.as_deref()?, None).ok()?.id else { return None };
                let is_unchanged = self.is_plain[field] && marks[field].is_none();
                let checked = self.checked_ids[field].get(&record.topic);
                let is_new = checked.is_none_or(|ids| ids.as_ref().is_some_and(|ids| !ids.contains(&id)));
                (is_unchanged && is_new).then_some((field, id))
            },
        )
    }

    /// Asks the registry if a schema id belongs to the subject of a field. A topic without a subject accepts any id.
    pub async fn check_id(&mut self, topic: &Arc<str>, field: RecordField, id: i32) -> Option<SchemaWarning> {
        let subject = field.subject(topic);
        let has_id = subject_has_id(self.registry.as_ref()?, &subject, id).await;
        self.registry.take_if(|_| has_id.as_ref().is_err_and(kr_registry::Error::is_unavailable));

        // A subject that cannot be read stops no record.
        let has_id = has_id.ok().flatten();
        let checked = self.checked_ids[field].entry(Arc::clone(topic)).or_default();
        match has_id {
            Some(_) => _ = checked.get_or_insert_default().insert(id),
            None => *checked = None,
        }
        (has_id == Some(false)).then_some(SchemaWarning::ForeignId(field, subject, id))
    }

    /// Asks the registry about a field of a topic.
    pub async fn check(&mut self, topic: &Arc<str>, field: RecordField) -> Option<SchemaWarning> {
        let registry = self.registry.as_ref()?;
        let subject = field.subject(topic);
        self.checked[field].insert(Arc::clone(topic));

        let warning = if self.is_plain[field] {
            let exists = registry.has_subject(&subject).await;
            exists.map(|exists| exists.then_some(SchemaWarning::NotEncoded(field, subject)))
        } else {
            let versions = registry.versions(&subject, Deleted::Included).await;
            versions.map(|versions| {
                (versions.len() > 1).then_some(SchemaWarning::KeyVersions { subject, versions })
            })
        };

        if warning.as_ref().is_err_and(kr_registry::Error::is_unavailable) {
            self.registry = None;
        }
        warning.ok().flatten()
    }
}

/// Returns true if a version of a subject has this id, even a soft-deleted one, or `None` if the subject does not exist.
async fn subject_has_id(
    registry: &Registry,
    subject: &str,
    id: i32,
) -> Result<Option<bool>, kr_registry::Error> {
    if !registry.has_subject(subject).await? {
        return Ok(None);
    }
    // Most records have one of the latest versions.
    for version in registry.versions(subject, Deleted::Included).await?.into_iter().rev() {
        if registry.version_with(subject, Version::Number(version), Deleted::Included).await?.id == id {
            return Ok(Some(true));
        }
    }
    Ok(Some(false))
}

/// Returns true if data starts like a frame of any registry, or a header has its id.
fn has_schema_id(record: &NewRecord, field: RecordField, data: &[u8]) -> bool {
    let has_id = |name: &[u8]| name == field.header().as_bytes() || name.starts_with(b"apicurio.");
    !matches!(Frame::read(data, None), Err(FrameError::Absent))
        || record.headers.iter().any(|header| has_id(&header.key))
}
