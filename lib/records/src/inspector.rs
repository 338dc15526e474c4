//! Finds signs that the options of `kr produce` do not describe its input. Each sign is reported once.

use std::mem::discriminant;
use std::sync::Arc;

use kr_client::produce::partitioner::Partitioner;
use kr_client::{BoxFuture, NewRecord};

use crate::input::{Input, OtherEncoding};
use crate::json::POSITION_FIELDS;
use crate::schemas::{RecordField, SchemaAdvisor, SchemaWarning};
use crate::topic_format::TopicFormats;

/// Sign that a record is not what the user wants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sign {
    /// It is the first record of a text that is not UTF-8.
    Encoding(OtherEncoding),
    /// It does not fit the subjects of its topic.
    Schema(SchemaWarning),
    /// It is the first of its input, and its value is a whole line of `kr consume -J`.
    JsonLine,
    /// It is the first of its input, and its value is the heading of `kr consume -o csv` or `-o tsv`.
    TableHeading,
    /// Its value is only `{`, so it is probably the first line of a document.
    LoneBrace,
    /// This field ends the format, and has taken several lines.
    EndlessField(RecordField),
    /// Its line marks it as aborted or pending.
    Uncommitted,
    /// It names this topic, whose stored format is not applied.
    UnusedFormat(Arc<str>),
}

/// Options of a run, as far as they make a sign possible.
#[derive(Debug, Default)]
pub struct InputOptions {
    /// True if the input is neither binary nor lines of `kr consume -J`.
    pub is_plain_text: bool,
    /// True if multi-line JSON documents become records.
    pub reads_documents: bool,
    /// Field in which a line break shows that the format of `-f` lacks its final delimiter.
    pub endless_field: Option<RecordField>,
    /// Formats that the context stores, if the records name their topics.
    pub unused_formats: Option<TopicFormats>,
    /// Partitioner of all records, unless an option has selected it.
    pub default_partitioner: Option<Partitioner>,
}

/// Checks of the records of one run.
#[derive(Debug)]
pub struct Inspector {
    options: InputOptions,
    advisor: SchemaAdvisor,
    /// Topic of the previous record.
    last_topic: Option<Arc<str>>,
    /// False while the current input has had only blank lines.
    has_seen_text: bool,
    reported: Vec<Sign>,
}

impl Inspector {
    /// Creates an inspector that has seen no record.
    pub fn new(options: InputOptions, advisor: SchemaAdvisor) -> Self {
        Self { options, advisor, last_topic: None, has_seen_text: false, reported: Vec::new() }
    }

    /// Returns the signs in these records, each with the index of its record.
    pub fn inspect<'a>(&'a mut self, inputs: &'a [Input]) -> BoxFuture<'a, Vec<(usize, Sign)>> {
        Box::pin(async move {
            let mut signs = Vec::new();
            for (index, input) in inputs.iter().enumerate() {
                let Ok(record) = &input.record else { continue };
                signs.extend(input.encoding.map(|encoding| (index, Sign::Encoding(encoding))));
                self.find_misreadings(input, record, |sign| signs.push((index, sign)));

                // The registry is asked once for the keys and once for the values of a topic. `check` marks a field as checked.
                while let Some(field) = self.advisor.unchecked(record, &input.notes.schemas) {
                    let warning = Box::pin(self.advisor.check(&record.topic, field)).await;
                    signs.extend(warning.map(|warning| (index, Sign::Schema(warning))));
                }
                while let Some((field, id)) = self.advisor.unchecked_id(record, &input.notes.schemas) {
                    let warning = Box::pin(self.advisor.check_id(&record.topic, field, id)).await;
                    signs.extend(warning.map(|warning| (index, Sign::Schema(warning))));
                }
            }
            signs
        })
    }

    fn find_misreadings(&mut self, input: &Input, record: &NewRecord, mut report: impl FnMut(Sign)) {
        let value = record.value.as_deref().unwrap_or_default();
        let is_first = input.origin.number == 1 || !self.has_seen_text;
        self.has_seen_text = !is_first || !value.trim_ascii().is_empty();
        let has_unused_format = self.has_unused_format(&record.topic);
        let mut report_once = |sign: Sign| {
            if self.reported.iter().all(|known| discriminant(known) != discriminant(&sign)) {
                self.reported.push(sign.clone());
                report(sign);
            }
        };

        if self.options.is_plain_text && is_first && crate::json::is_line(value) {
            report_once(Sign::JsonLine);
        }
        if self.options.is_plain_text && is_first && is_table_heading(value) {
            report_once(Sign::TableHeading);
        }
        if self.options.reads_documents && value.trim_ascii() == b"{" {
            report_once(Sign::LoneBrace);
        }
        if let Some(field) = self.options.endless_field.filter(|field| has_line_break(record, *field)) {
            report_once(Sign::EndlessField(field));
        }
        if input.notes.is_uncommitted {
            report_once(Sign::Uncommitted);
        }
        if has_unused_format {
            report_once(Sign::UnusedFormat(Arc::clone(&record.topic)));
        }
    }

    fn has_unused_format(&mut self, topic: &Arc<str>) -> bool {
        let Some(formats) = &self.options.unused_formats else { return false };
        if self.last_topic.replace(Arc::clone(topic)).as_ref() == Some(topic) {
            return false;
        }

        let format = formats.of(topic);
        let partitioners = format.partitioner.zip(self.options.default_partitioner);
        format.describes_data() || partitioners.is_some_and(|(stored, used)| stored != used)
    }
}

fn is_table_heading(value: &[u8]) -> bool {
    let columns = value.split(|byte| b",\t".contains(byte));
    columns.take(POSITION_FIELDS.len()).eq(POSITION_FIELDS.map(str::as_bytes))
}

fn has_line_break(record: &NewRecord, field: RecordField) -> bool {
    let data = match field {
        RecordField::Key => &record.key,
        RecordField::Value => &record.value,
    };
    data.as_ref().is_some_and(|data| data.contains(&b'\n'))
}
