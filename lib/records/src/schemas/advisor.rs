//! Finds records of `kr produce` that are valid, but do not fit the subjects of their topic. Each topic is checked once.
//!
//! The advice is optional: after the first failure of the registry, there is none.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_client::NewRecord;
use kr_registry::{Deleted, Registry};
use kr_schema::{Frame, FrameError};

use super::decoded::{Fields, RecordField};
use super::encoder::FieldMarks;

/// Reason why a record may not have its intended effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaWarning {
    /// A field has no schema id, although this subject exists. Deserializers fail on it.
    NotEncoded(RecordField, String),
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
}

impl SchemaAdvisor {
    /// Creates an advisor for the fields that have no schema on the command line, and for keys with the latest one.
    pub fn new(registry: Option<Registry>, is_plain: Fields<bool>, has_latest_key_schema: bool) -> Self {
        Self { registry, is_plain, has_latest_key_schema, checked: Fields::default() }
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

/// Returns true if data starts like a frame of any registry, or a header has its id.
fn has_schema_id(record: &NewRecord, field: RecordField, data: &[u8]) -> bool {
    let has_id = |name: &[u8]| name == field.header().as_bytes() || name.starts_with(b"apicurio.");
    !matches!(Frame::read(data, None), Err(FrameError::Absent))
        || record.headers.iter().any(|header| has_id(&header.key))
}
