//! Schemas of the copied records, and the ids that they get in the target.
//!
//! The subjects of a topic are copied before its records. Other ids are resolved when a record has them. Binary data can
//! start like a schema id by chance, so such an id counts only if the data also matches its schema.

mod source;
mod stray;
mod target;
mod version;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::RecordRef;
use kr_client::admin::TopicPartition;
use kr_client::consume::OpenBatch;
use kr_ops::error::{Kind, OpsError};
use kr_records::schemas::{Fields, RecordField};
use kr_schema::{Frame, JsonStyle, Message, Schema, SchemaId};
use kr_text::count::counted;

use crate::losses::{Difference, difference};

pub(crate) use source::{SourceSchemas, StoredSchema};
pub(crate) use stray::StrayIds;
pub(crate) use target::TargetSchemas;

/// Number of unknown ids in a field of a topic after which the registry is not asked about further ones.
const UNKNOWN_IDS_MAX: usize = 100;

/// Meaning of an id in a field of a topic.
#[derive(Debug)]
enum IdMeaning {
    Unknown,
    /// Index of a schema in the subject of the field.
    OfOwnSubject(usize),
    /// Index of any other schema, and the schema itself, against which the data must be checked.
    OfOtherSubject(usize, Arc<Schema>),
}

/// Ids that were seen in a field of a topic.
#[derive(Debug, Default)]
struct FieldIds {
    meanings: BTreeMap<SchemaId, IdMeaning>,
    unknown_ids: usize,
    /// Number of records that keep what looks like an id.
    unchanged: u64,
    /// True if the field has had 8 bytes that match no schema. It then holds 64-bit numbers, of which many start like an id.
    has_numbers: bool,
    /// True if 8 bytes got another id, although they could be a number.
    has_changed_numbers: bool,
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

    /// Looks for 64-bit numbers in a batch, before one of them can be mistaken for data with a schema.
    pub async fn find_numbers(
        &mut self,
        partition: &TopicPartition,
        batch: &OpenBatch<'_>,
    ) -> Result<(), OpsError> {
        let fields = self.topics.entry(Arc::clone(&partition.topic)).or_default();
        for record in batch.records().flatten() {
            for field in RecordField::BOTH {
                let seen = &mut fields[field];
                if seen.has_numbers || !may_be_number(&record, field) {
                    continue;
                }
                let Some(frame) = field.frame(&record) else {
                    seen.has_numbers = true;
                    continue;
                };
                seen.resolve(&mut self.source, (record.topic, field), frame.id).await?;
                seen.has_numbers = seen.index_of(&frame, &mut self.decoded).is_none();
            }
        }
        Ok(())
    }

    /// Returns the ids of a record that differ in the target. If `registers` is true, missing schemas are registered, and
    /// ids without a schema are counted for a warning. Fails if the bytes of a key would change without permission.
    pub async fn new_ids(
        &mut self,
        record: &RecordRef<'_>,
        registers: bool,
    ) -> Result<Fields<Option<SchemaId>>, OpsError> {
        let mut new = Fields::<Option<SchemaId>>::default();
        for field in RecordField::BOTH {
            if let Some(frame) = field.frame(record) {
                new[field] = self.new_id(record, field, &frame, registers).await?;
            }
        }
        Ok(new)
    }

    /// Returns the id that the frame of a key or value gets in the target, or `None` if it stays as it is. If `registers` is
    /// true, a missing schema is registered, and an id without a schema is counted for a warning.
    async fn new_id(
        &mut self,
        record: &RecordRef<'_>,
        field: RecordField,
        frame: &Frame<'_>,
        registers: bool,
    ) -> Result<Option<SchemaId>, OpsError> {
        // `get_mut` comes first, because `entry` would clone the name for each record.
        let field_ids = match self.topics.get_mut(record.topic) {
            Some(fields) => &mut fields[field],
            None => &mut self.topics.entry(Arc::clone(record.topic)).or_default()[field],
        };

        // In a field with 64-bit numbers, eight bytes have an id only if it belongs to the subject of the field.
        let could_be_number = may_be_number(record, field);
        if could_be_number && field_ids.has_numbers {
            let is_in_subject = field_ids.is_of_own_subject(frame.id)
                || self.source.index_in(&field.subject(record.topic), frame.id).is_some();
            if !is_in_subject {
                return Ok(None);
            }
        }

        field_ids.resolve(&mut self.source, (record.topic, field), frame.id).await?;
        // An archive keeps the ids, and needs only the schemas that resolving has loaded.
        let Some(target) = &mut self.target else {
            field_ids.unchanged += u64::from(registers && !field_ids.has_schema(frame.id));
            return Ok(None);
        };
        let Some(schema_index) = field_ids.index_of(frame, &mut self.decoded) else {
            field_ids.unchanged += u64::from(registers);
            return Ok(None);
        };

        if self.source.stored[schema_index].is_deleted() {
            Box::pin(target.look_up_deleted(&self.source, schema_index, &field.subject(record.topic)))
                .await?;
        }
        let target_id = target.id_of(&self.source, schema_index, frame.id, registers).await?;
        if target_id == frame.id {
            return Ok(None);
        }

        let changes_key_bytes = field == RecordField::Key && !frame.is_in_header();
        if changes_key_bytes && !target.rewrites_keys {
            return Err(changed_keys(record.topic, frame.id));
        }
        field_ids.has_changed_numbers |= could_be_number && !field_ids.is_of_own_subject(frame.id);
        Ok(Some(target_id))
    }

    fn fields(&self) -> impl Iterator<Item = (&str, RecordField, &FieldIds)> {
        self.topics
            .iter()
            .flat_map(|(topic, fields)| RecordField::BOTH.map(|field| (&**topic, field, &fields[field])))
    }

    /// Returns a warning for each field of a topic in which an id was a guess.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.fields().flat_map(|(topic, field, seen)| {
            let count = counted(seen.unchanged, &field.to_string());
            let kept = (seen.unchanged > 0).then(|| format!("copied {count} of {topic} unchanged: they start like a schema id, but match no schema"));
            let changed = seen.has_changed_numbers.then(|| {
                format!("replaced the schema id in {field}s of {topic} that have 8 bytes; if they are plain numbers, copy them with --no-schemas")
            });
            kept.into_iter().chain(changed)
        })
    }

    /// Compares the registries, after the records have been read. `appends` allows the target to have more.
    pub async fn differences(&mut self, appends: bool) -> Result<Vec<Difference>, OpsError> {
        let Some(target) = &mut self.target else { return Ok(Vec::new()) };
        let mut found = target.differences(&self.source, appends).await?;
        let registry = target.registry.clone();

        for (topic, field, seen) in self.fields().filter(|(.., seen)| !seen.has_numbers) {
            for (id, _) in seen.meanings.iter().filter(|(_, meaning)| matches!(meaning, IdMeaning::Unknown)) {
                if registry.source(*id).await.is_ok() {
                    let message = format!(
                        "{field}s of {topic} have schema id {id}, which the source registry lacks, so consumers would decode them with the target's schema of that id"
                    );
                    let hint = "if these records have no schema, use --no-schemas";
                    found.push(Difference::Loss(difference(topic, message).hint(hint)));
                }
            }
        }
        Ok(found)
    }
}

impl FieldIds {
    /// Finds the meaning of an id in a field of a topic, unless it is known.
    async fn resolve(
        &mut self,
        source: &mut SourceSchemas,
        (topic, field): (&str, RecordField),
        id: SchemaId,
    ) -> Result<(), OpsError> {
        if self.meanings.contains_key(&id) {
            return Ok(());
        }
        let meaning = match source.index_in(&field.subject(topic), id) {
            Some(index) => IdMeaning::OfOwnSubject(index),
            None if self.unknown_ids >= UNKNOWN_IDS_MAX => return Ok(()),
            None => match Box::pin(source.find(id)).await? {
                Some(index) => IdMeaning::OfOtherSubject(index, source.parse(index)?),
                None => IdMeaning::Unknown,
            },
        };
        self.unknown_ids += usize::from(matches!(meaning, IdMeaning::Unknown));
        self.meanings.insert(id, meaning);
        Ok(())
    }

    /// Returns the index of the schema of data, if it has one.
    fn index_of(&self, frame: &Frame<'_>, buffer: &mut Vec<u8>) -> Option<usize> {
        match self.meanings.get(&frame.id)? {
            IdMeaning::Unknown => None,
            IdMeaning::OfOwnSubject(index) => Some(*index),
            IdMeaning::OfOtherSubject(index, schema) => {
                buffer.clear();
                let decoded = schema.decode_frame(frame, &Message::default(), JsonStyle::Standard, buffer);
                decoded.is_ok().then_some(*index)
            }
        }
    }

    /// Returns true if an id has been resolved to a schema.
    fn has_schema(&self, id: SchemaId) -> bool {
        matches!(self.meanings.get(&id), Some(IdMeaning::OfOwnSubject(_) | IdMeaning::OfOtherSubject(..)))
    }

    /// Returns true if an id has been resolved to a schema in the subject of the field.
    fn is_of_own_subject(&self, id: SchemaId) -> bool {
        matches!(self.meanings.get(&id), Some(IdMeaning::OfOwnSubject(_)))
    }
}

fn may_be_number(record: &RecordRef<'_>, field: RecordField) -> bool {
    field.of(record).is_some_and(|data| data.len() == 8)
        && !field.frame(record).is_some_and(|frame| frame.is_in_header())
}

/// Returns the refusal to give keys another schema id.
pub(crate) fn changed_keys(topic: &str, id: SchemaId) -> OpsError {
    let message = format!(
        "did not copy topic \"{topic}\": its keys cannot keep schema id {id} in the target's registry, so producers would put them into other partitions"
    );
    OpsError::new(Kind::Refused, message)
        .hint("use a registry or a schema context that allows the mode IMPORT and has neither this id nor the subject, \
             or accept the new keys with --rewrite-keys")
}
