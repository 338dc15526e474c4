//! Schemas of the copied records, and the ids that they get in the target.
//!
//! The subjects of a topic are copied before its records. Other ids are resolved when a record has them. Binary data can
//! start like a schema id by chance, so such an id counts only if the data also matches its schema.

mod source;
mod target;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::RecordRef;
use kr_ops::error::OpsError;
use kr_records::schemas::{Fields, RecordField};
use kr_schema::{JsonStyle, Message, Schema, SchemaId};
use kr_text::count::counted;

pub(crate) use source::{SourceSchemas, StoredSchema};
pub(crate) use target::TargetSchemas;

/// Number of unknown ids in a field of a topic after which the registry is not asked about further ones.
const UNKNOWN_IDS_MAX: usize = 100;

/// Meaning of an id in a field of a topic.
#[derive(Debug)]
enum IdMeaning {
    Unknown,
    /// Index of the schema, and the schema itself if the data must be checked against it.
    Known(usize, Option<Arc<Schema>>),
}

/// Ids that were seen in a field of a topic.
#[derive(Debug, Default)]
struct FieldIds {
    meanings: BTreeMap<SchemaId, IdMeaning>,
    unknown_ids: usize,
    /// Number of records that keep what looks like an id.
    unchanged: u64,
}

/// Schemas of a source, with the registry that gets them. An archive has none, and keeps the ids.
#[derive(Debug)]
pub(crate) struct SchemaCopy {
    pub source: SourceSchemas,
    pub target: Option<TargetSchemas>,
    topics: BTreeMap<Arc<str>, Fields<FieldIds>>,
    decoded: Vec<u8>,
}

impl SchemaCopy {
    pub fn new(source: SourceSchemas, target: Option<TargetSchemas>) -> Self {
        Self { source, target, topics: BTreeMap::new(), decoded: Vec::new() }
    }

    /// Makes sure that the target has the schemas of a record, and returns the ids that differ there.
    pub async fn new_ids(&mut self, record: &RecordRef<'_>) -> Result<Fields<Option<SchemaId>>, OpsError> {
        let mut new = Fields::<Option<SchemaId>>::default();
        for field in RecordField::BOTH {
            let Some(frame) = field.frame(record) else { continue };
            let seen = match self.topics.get_mut(record.topic) {
                Some(seen) => &mut seen[field],
                None => &mut self.topics.entry(Arc::clone(record.topic)).or_default()[field],
            };
            if !seen.meanings.contains_key(&frame.id) {
                let own = self.source.index_in(&field.subject(record.topic), frame.id);
                // Most 64-bit numbers start like an id, and are too short to be told from data with a schema.
                let is_number = field.of(record).is_some_and(|data| data.len() == 8) && !frame.is_in_header();
                let meaning = match own {
                    Some(index) => IdMeaning::Known(index, None),
                    None if is_number => continue,
                    None if seen.unknown_ids >= UNKNOWN_IDS_MAX => {
                        seen.unchanged += 1;
                        continue;
                    }
                    None => match self.source.find(frame.id).await? {
                        Some(index) => IdMeaning::Known(index, Some(self.source.parse(index)?)),
                        None => IdMeaning::Unknown,
                    },
                };
                seen.unknown_ids += usize::from(matches!(meaning, IdMeaning::Unknown));
                seen.meanings.insert(frame.id, meaning);
            }
            self.decoded.clear();
            let mut matches = |schema: &Schema| {
                schema
                    .decode_frame(&frame, &Message::default(), JsonStyle::Standard, &mut self.decoded)
                    .is_ok()
            };
            match (&seen.meanings[&frame.id], &mut self.target) {
                (IdMeaning::Known(..), None) => {}
                (IdMeaning::Known(index, schema), Some(target))
                    if schema.as_deref().is_none_or(&mut matches) =>
                {
                    let id = target.id_of(&self.source, *index, frame.id).await?;
                    new[field] = Some(id).filter(|id| *id != frame.id);
                }
                _ => seen.unchanged += 1,
            }
        }
        Ok(new)
    }

    /// Returns a warning for each field of a topic in which records have kept what looks like an id.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.topics.iter().flat_map(|(topic, fields)| {
            RecordField::BOTH.into_iter().filter(|field| fields[*field].unchanged > 0).map(move |field| {
                let count = counted(fields[field].unchanged, &field.to_string());
                format!(
                    "copied {count} of {topic} unchanged: they start like a schema id, but match no schema"
                )
            })
        })
    }
}
