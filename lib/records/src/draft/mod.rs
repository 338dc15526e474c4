//! A record as texts that a person edits, and the record that the edited texts stand for.
//!
//! The texts are safe for a terminal. All that the user does not touch keeps its bytes. A [`Draft`] loads its schemas once,
//! and then needs no server.

mod escaped;
mod field;
mod json_edit;
mod neighbours;
mod paths;
mod rebase;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use kr_client::{ConsumedRecord, NewRecord};
use similar::{ChangeTag, TextDiff};

use crate::schemas::{Fields, RecordField, RecordSchemas, SchemaAdvisor, SchemaWarning};
use field::{FieldDraft, Spelling, remaining_violation};
pub use neighbours::{Neighbours, newest_records};
use neighbours::{TopicForms, UnusableSchema};
pub use rebase::{Comparison, MergeConflict};

kr_text::named_enum! {
    /// Part of a record that has its own text.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum DraftPart {
        /// The key.
        Key = "key",
        /// The headers, one on each line.
        Headers = "headers",
        /// The value.
        Value = "value",
    }

    /// Returns its name.
    pub fn name;
}

impl DraftPart {
    fn field(self) -> Option<RecordField> {
        match self {
            Self::Key => Some(RecordField::Key),
            Self::Headers => None,
            Self::Value => Some(RecordField::Value),
        }
    }
}

/// Line that an edit has added or removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedLine {
    /// Part with the line.
    pub part: DraftPart,
    /// True if it is in the edited text.
    pub is_added: bool,
    /// Text without its indent. A value in JSON has its path.
    pub text: String,
}

/// Result of an edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditedRecord {
    /// Record to write. It has a partition if its key is unchanged.
    pub record: NewRecord,
    /// Differences to the record with which the draft has started.
    pub changes: Vec<ChangedLine>,
    /// Reasons why consumers may fail to read it.
    pub warnings: Vec<String>,
}

/// Record before the edit.
#[derive(Clone, Debug)]
pub struct Draft {
    start: NewRecord,
    fields: Fields<FieldDraft>,
    /// Form of new records of the topic, or the reason why it is unknown.
    of_topic: Fields<Result<FieldDraft, String>>,
    /// True for a field that is written in that form instead of its own.
    uses_topic: Fields<bool>,
    /// Schemas of the record or its neighbours that cannot be used.
    unusable: Fields<Option<UnusableSchema>>,
    /// Size of the neighbours' fields, if they look like binary numbers.
    number_sizes: Fields<Option<usize>>,
    /// Warning for a tombstone, if the keys of the topic can have several schema ids.
    key_versions: Option<String>,
}

impl PartialEq for Draft {
    fn eq(&self, other: &Self) -> bool {
        self.start == other.start && self.uses_topic == other.uses_topic
    }
}

impl Eq for Draft {}

impl Draft {
    /// Starts with a sample of the schemas of a topic, or else of those of its records. The error is a message for the user.
    pub async fn from_topic(
        topic: Arc<str>,
        schemas: &RecordSchemas,
        neighbours: Neighbours<'_>,
    ) -> Result<Self, String> {
        let mut decoder = schemas.decoder().await?;
        let forms = TopicForms::load(&topic, schemas, neighbours, &mut decoder).await;
        let of_topic = &forms.forms;
        let fields = Fields { key: of_topic.key.clone()?, value: of_topic.value.clone()? };
        let start = NewRecord { topic, ..NewRecord::default() };
        Ok(Self::new(start, fields, forms, schemas).await)
    }

    /// Starts with a record, beside the [`newest_records`] of its topic. The error is a message for the user.
    pub async fn from_record(
        start: NewRecord,
        schemas: &RecordSchemas,
        newest: &[ConsumedRecord],
    ) -> Result<Self, String> {
        let NewRecord { topic, key, value, headers, .. } = start.clone();
        // Decoding does not depend on the position.
        let stored = ConsumedRecord {
            topic,
            key,
            value,
            headers,
            partition: kr_wire::ids::PartitionId(0),
            offset: kr_wire::ids::Offset::ZERO,
            timestamp_ms: None,
            batch: Default::default(),
        };
        let mut decoder = schemas.decoder().await?;
        let neighbours = Neighbours { selected: Some(&stored), newest };
        let forms = TopicForms::load(&start.topic, schemas, neighbours, &mut decoder).await;
        let of_topic = &forms.forms;
        // This has also loaded the schemas of the record.
        decoder.decode(&stored.borrow(), Fields::BOTH);

        let [key, value] = RecordField::BOTH.map(|field| {
            FieldDraft::from_record(&decoder, &stored.borrow(), field).unwrap_or_else(|| {
                let spelling = of_topic[field].as_ref().map_or(Spelling::Text, |form| form.spelling.clone());
                FieldDraft { spelling, text: String::new(), stored: None }
            })
        });
        Ok(Self::new(start, Fields { key, value }, forms, schemas).await)
    }

    async fn new(
        start: NewRecord,
        fields: Fields<FieldDraft>,
        forms: TopicForms,
        schemas: &RecordSchemas,
    ) -> Self {
        let TopicForms { forms: of_topic, unusable, number_sizes } = forms;
        let has_id_in_key = fields.key.schema().is_some_and(|framed| !framed.prefix.is_empty());
        let key_versions =
            if has_id_in_key { key_versions_warning(&start.topic, schemas).await } else { None };
        Self { start, fields, of_topic, uses_topic: Fields::default(), unusable, number_sizes, key_versions }
    }

    /// Returns the record before the edit.
    pub fn start(&self) -> &NewRecord {
        &self.start
    }

    /// Returns the topic that receives the record.
    pub fn topic(&self) -> &Arc<str> {
        &self.start.topic
    }

    /// Returns a text before the edit.
    pub fn text(&self, part: DraftPart) -> String {
        part.field().map_or_else(
            || escaped::write_headers(&self.start.headers),
            |field| self.fields[field].text.clone(),
        )
    }

    fn form(&self, field: RecordField) -> &FieldDraft {
        match &self.of_topic[field] {
            Ok(form) if self.uses_topic[field] => form,
            _ => &self.fields[field],
        }
    }

    /// Describes how a text is written.
    pub fn format(&self, part: DraftPart, text: &str) -> String {
        let Some(field) = part.field() else { return "NAME=VALUE on each line".to_owned() };
        let null = if field == RecordField::Key { "; empty is null" } else { "; empty is null (tombstone)" };
        let form = self.form(field);
        let unusable = match (&self.unusable[field], form.schema()) {
            (Some(unusable), None) => format!(", not encoded with schema {}", unusable.id),
            _ => String::new(),
        };
        form.format() + &unusable + if form.is_null(text) { null } else { "" }
    }

    /// Returns the format that [`Draft::switch_format`] selects, if the topic has another schema than the record.
    pub fn other_format(&self, part: DraftPart) -> Option<String> {
        let field = part.field()?;
        let of_topic = self.of_topic[field].as_ref().ok()?.schema()?.name();
        let own = self.fields[field].format();
        (own != of_topic).then_some(if self.uses_topic[field] { own } else { of_topic })
    }

    /// Switches between the format of the record and the current schema of the topic.
    pub fn switch_format(&mut self, part: DraftPart) {
        if let (Some(field), Some(_)) = (part.field(), self.other_format(part)) {
            self.uses_topic[field] ^= true;
        }
    }

    /// Checks and encodes the texts, which have the order of [`DraftPart::ALL`]. The error names the invalid one.
    pub fn finish(&self, texts: [&str; 3]) -> Result<EditedRecord, (DraftPart, String)> {
        let [key, headers, value] = texts;
        let mut record = NewRecord {
            key: self
                .form(RecordField::Key)
                .encode(key, RecordField::Key)
                .map_err(|error| (DraftPart::Key, error))?,
            headers: escaped::read_headers(headers).map_err(|error| (DraftPart::Headers, error))?,
            value: self
                .form(RecordField::Value)
                .encode(value, RecordField::Value)
                .map_err(|error| (DraftPart::Value, error))?,
            ..self.start.clone()
        };
        if record.key != self.start.key {
            record.partition = None;
        }

        let mut warnings = Vec::new();
        for (field, text) in [(RecordField::Key, key), (RecordField::Value, value)] {
            match self.form(field).schema() {
                _ if text.is_empty() => {}
                // Readers prefer an id in a header, so that of another schema must not remain.
                Some(framed) if framed.data.is_none() => {
                    record.headers.retain(|header| header.key != field.header());
                    record.headers.extend(framed.header.clone());
                }
                Some(framed) => warnings.extend(remaining_violation(framed, text, field)),
                None => warnings.extend(self.warning(field, text)),
            }
        }

        if record.key.is_some() && record.value.is_none() {
            warnings.extend(self.key_versions.clone());
        }

        let changes = DraftPart::ALL.into_iter().zip(texts).flat_map(|(part, text)| self.changes(part, text));
        Ok(EditedRecord { record, changes: changes.collect(), warnings })
    }

    /// Returns a doubt about a field that is written without a schema.
    fn warning(&self, field: RecordField, text: &str) -> Option<String> {
        let form = self.form(field);
        let unusable = self.unusable[field].as_ref();
        if let Some(own) = unusable.filter(|unusable| unusable.is_of_selected && form.stored.is_some()) {
            // The stored bytes are as readable as they were.
            return (text != form.text).then(|| own.warning(field));
        }

        match (self.of_topic[field].as_ref().map(FieldDraft::schema), unusable) {
            (Ok(Some(framed)), _) => {
                Some(format!("the {field} is not encoded, although the topic has {}", framed.name()))
            }
            (_, Some(unusable)) => Some(unusable.warning(field)),
            (Err(reason), None) if field == RecordField::Value => {
                Some(format!("cannot tell if the topic has a schema: {reason}"))
            }
            (_, None) => form.broken_json(text, field).or_else(|| self.number_as_text(field, text)),
        }
    }

    /// Returns a warning if digits are written as text beside binary numbers.
    fn number_as_text(&self, field: RecordField, text: &str) -> Option<String> {
        let size = self.number_sizes[field]?;
        let is_text = matches!(self.form(field).spelling, Spelling::Text | Spelling::Escaped);
        (is_text && text.parse::<i64>().is_ok()).then(|| {
            format!(
                "the {field} is written as text, but other {field}s of this topic are {size} bytes of binary data; \
                 if they are numbers, store their type with `kr context edit --topic TOPIC --{field}-type TYPE`"
            )
        })
    }

    fn changes(&self, part: DraftPart, text: &str) -> Vec<ChangedLine> {
        let is_new = part.field().is_some_and(|field| self.form(field).stored.is_none());
        let before = if is_new { String::new() } else { self.text(part) };
        changed_lines(part, &before, text)
    }
}

/// Makes the check of `kr produce` for the key of a tombstone.
async fn key_versions_warning(topic: &Arc<str>, schemas: &RecordSchemas) -> Option<String> {
    // The draft has its own warning about a registry that cannot be used.
    let registry = schemas.registry.clone().ok()?;
    let mut advisor = SchemaAdvisor::new(registry, Fields::default(), true);
    let SchemaWarning::KeyVersions { subject, versions } = advisor.check(topic, RecordField::Key).await?
    else {
        return None;
    };

    let numbers: Vec<String> = versions.iter().map(i32::to_string).collect();
    Some(format!(
        "a tombstone deletes only keys with the same schema id, but subject \"{subject}\" has the versions {}; \
         send one for each version that the key was written with",
        numbers.join(", ")
    ))
}

/// Returns the lines in which a text is compared.
fn compared_lines(text: &str) -> Vec<String> {
    paths::lines_with_paths(text)
        .unwrap_or_else(|| text.split('\n').take_while(|_| !text.is_empty()).map(str::to_owned).collect())
}

fn changed_lines(part: DraftPart, before: &str, after: &str) -> Vec<ChangedLine> {
    let lines = [before, after].map(compared_lines);
    let [old, new] = lines.each_ref().map(|lines| lines.iter().map(String::as_str).collect::<Vec<_>>());
    let diff = TextDiff::configure().timeout(json_edit::DIFF_TIMEOUT).diff_slices(&old, &new);
    let changed = diff.iter_all_changes().filter(|line| line.tag() != ChangeTag::Equal);
    changed
        .map(|line| ChangedLine {
            part,
            is_added: line.tag() == ChangeTag::Insert,
            text: line.value().trim_start().to_owned(),
        })
        .collect()
}
