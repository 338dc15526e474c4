//! Selects the records that `kr consume` prints, and converts them to text.
//!
//! The text is collected in a buffer. The caller writes it to standard output, and waits if the rate is limited.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::RecordRef;
use kr_client::admin::TopicPartition;
use kr_client::consume::{LogMarks, OpenBatch};
use kr_text::count::counted;
use kr_wire::ids::Offset;
use serde_json::Value;

use crate::console::{Formatter, WrongLength};
use crate::decode;
use crate::filter::{Filter, MissingPaths, RecordPath, Undecided};
use crate::format::write::{RecordWriter, Subject};
use crate::json::{self, JsonStyle};
use crate::latest::LatestOffsets;
use crate::rate::RateLimiter;
use crate::schemas::{DecodedRecord, Fields, MissingSchema, RecordDecoder, RecordField, has_undecoded_key};

/// Buffer size at which the caller must write the text.
const BUFFER_BYTES: usize = 64 * 1024;

/// Text form of records.
#[derive(Debug)]
pub enum RecordLayout {
    /// A format of `-f`.
    Format(RecordWriter),
    /// A line of Kafka's console consumer.
    Console(Formatter),
    /// A line of JSON.
    Json(JsonStyle),
    /// Decoded record of an internal topic, as text.
    DecodedText,
    /// Decoded record of an internal topic, as a line of JSON.
    DecodedJson,
}

impl RecordLayout {
    /// Returns the fields that are printed as JSON if they have a schema.
    fn fields(&self) -> Fields<bool> {
        match self {
            Self::Format(writer) => writer.fields(),
            Self::Console(formatter) => formatter.fields(),
            Self::Json(style) => style.fields(),
            Self::DecodedText | Self::DecodedJson => Fields::default(),
        }
    }

    fn paths(&self) -> Vec<RecordPath> {
        if let Self::Format(writer) = self { writer.paths() } else { Vec::new() }
    }
}

/// Key of `--key`.
#[derive(Debug)]
pub struct WantedKey {
    text: String,
    /// Bytes that a producer writes for it, unless it has a schema.
    stored: Vec<u8>,
    /// The key if it is a JSON object or array, whose layout and order of fields do not count.
    structure: Option<Value>,
}

impl WantedKey {
    /// Creates the key that the user has typed.
    pub fn new(text: String, stored: Vec<u8>) -> Self {
        let structure =
            serde_json::from_str(&text).ok().filter(|json: &Value| json.is_object() || json.is_array());
        Self { text, stored, structure }
    }

    /// Returns true if a record has this key as it is stored, or as it is decoded.
    fn matches(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> bool {
        let is_equal = |json: &[u8]| match &self.structure {
            _ if json == self.text.as_bytes() => true,
            Some(wanted) => serde_json::from_slice::<Value>(json).is_ok_and(|found| found == *wanted),
            None => {
                json.starts_with(b"\"")
                    && serde_json::from_slice::<String>(json).is_ok_and(|text| text == self.text)
            }
        };
        record.key == Some(&self.stored) || decoded.key.json().is_some_and(is_equal)
    }
}

/// Options that select the records to print. The default selects all.
#[derive(Debug, Default)]
pub struct RecordSelection {
    /// Key that records must have.
    pub key: Option<WantedKey>,
    /// Filter of `--where`.
    pub filter: Option<Filter>,
    /// Maximum number of records.
    pub limit: Option<u64>,
    /// Maximum number of records per partition.
    pub partition_limit: Option<u64>,
}

impl RecordSelection {
    fn fields(&self) -> Fields<bool> {
        let of_filter = self.filter.as_ref().map(Filter::fields).unwrap_or_default();
        of_filter.or(Fields { key: self.key.is_some(), value: false })
    }

    /// Returns true if the record matches key and filter, or might if it could be decoded.
    fn matches(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> bool {
        self.key.as_ref().is_none_or(|key| decoded.key.failure().is_some() || key.matches(record, decoded))
            && self.filter.as_ref().is_none_or(|filter| filter.holds(record, decoded))
    }
}

/// Reason why a record cannot be printed.
#[derive(Debug, thiserror::Error)]
pub enum OutputError {
    /// The batch is corrupt.
    #[error(transparent)]
    Batch(#[from] kr_client::Error),
    /// The record cannot be converted to JSON.
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    /// The record does not fit the deserializer.
    #[error(transparent)]
    Deserializer(#[from] WrongLength),
    /// The record would be skipped for good, although it may match the filter.
    #[error(transparent)]
    Filter(#[from] Undecided),
}

/// Position in a batch, at which [`RecordOutput::append_batch`] continues.
pub struct BatchCursor<'a> {
    records: Box<dyn Iterator<Item = Result<RecordRef<'a>, kr_client::Error>> + Send + 'a>,
    /// Record that waits for its schema.
    unread: Option<RecordRef<'a>>,
    /// Selected record that waits for the end of a pause.
    delayed: Option<RecordRef<'a>>,
    partition: &'a TopicPartition,
    marks: LogMarks,
    next_offset: Option<Offset>,
}

impl<'a> BatchCursor<'a> {
    /// Creates a cursor before the first record of a batch.
    pub fn new(batch: &'a OpenBatch<'_>, partition: &'a TopicPartition, marks: LogMarks) -> Self {
        Self {
            records: Box::new(batch.records()),
            unread: None,
            delayed: None,
            partition,
            marks,
            next_offset: None,
        }
    }

    /// Returns the offset after the last record that was appended or skipped.
    pub fn next_offset(&self) -> Option<Offset> {
        self.next_offset
    }
}

/// Reason why [`RecordOutput::append_batch`] has returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BatchStop {
    /// The batch has no more records to print.
    End,
    /// The limit of all records is reached.
    Limit,
    /// More records may follow. Write the text, wait for this time, and continue with the same cursor.
    Pause(Duration),
    /// The next record needs a schema. Load it with the decoder, and continue with the same cursor.
    Schema(MissingSchema),
}

/// Printed records with a key or value that was not decoded.
#[derive(Debug, Default)]
pub struct Undecoded {
    /// Number of records with a failure.
    pub count: u64,
    /// Position of the first one, and the reason.
    pub first: String,
    /// The other values, for each topic. The topic of the last record is the last one.
    topics: Vec<TopicValues>,
}

/// Values of one topic that were printed.
#[derive(Debug)]
struct TopicValues {
    topic: Arc<str>,
    /// Number of those that were printed as they are stored.
    stored: u64,
    /// True if one was decoded.
    has_decoded: bool,
}

/// Writes the number of failures, and the first one.
impl std::fmt::Display for Undecoded {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.count {
            1 => write!(f, "cannot decode 1 record: {}", self.first),
            count => write!(f, "cannot decode {}, first {}", counted(count, "record"), self.first),
        }
    }
}

impl Undecoded {
    /// Returns the number of values that were printed as they are stored, although others of their topic were decoded.
    pub fn stray_values(&self) -> u64 {
        self.topics.iter().filter(|values| values.has_decoded).map(|values| values.stored).sum()
    }

    fn count_value(&mut self, record: &RecordRef<'_>, decoded: &DecodedRecord) {
        let is_own =
            |values: &TopicValues| Arc::ptr_eq(&values.topic, record.topic) || values.topic == *record.topic;
        let count = self.topics.len();
        match self.topics.iter().rposition(is_own) {
            Some(at) if at + 1 < count => self.topics.swap(at, count - 1),
            Some(_) => {}
            None => self.topics.push(TopicValues {
                topic: Arc::clone(record.topic),
                stored: 0,
                has_decoded: false,
            }),
        }
        if let Some(values) = self.topics.last_mut() {
            values.has_decoded |= decoded.value.json().is_some();
            values.stored += u64::from(record.value.is_some() && decoded.value.text().is_none());
        }
    }

    /// Counts a record if its key or value has a failure.
    pub fn add(&mut self, record: &RecordRef<'_>, decoded: &DecodedRecord) {
        let failure =
            RecordField::BOTH.into_iter().find_map(|field| Some((field, decoded[field].failure()?)));
        let Some((field, reason)) = failure else { return };
        self.count += 1;
        if self.count == 1 {
            let RecordRef { topic, partition, offset, .. } = record;
            self.first = format!("the {field} at offset {offset} of {topic}-{partition}: {reason}");
        }
    }
}

/// Steps that see decoded keys and values. The others see the stored bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecodingPurpose {
    /// The comparison with the wanted key.
    Key,
    /// The wanted key and the filter.
    Selection,
    /// Selecting and printing.
    All,
}

/// Text of the selected records, and their counts.
#[derive(Debug)]
pub struct RecordOutput {
    layout: RecordLayout,
    selection: RecordSelection,
    /// Decoder of keys and values with schemas.
    pub decoder: RecordDecoder,
    /// Fields that are decoded to select a record.
    tested: Fields<bool>,
    /// Fields that are decoded to select or print a record.
    used: Fields<bool>,
    purpose: DecodingPurpose,
    /// Paths of the filter that no tested record had.
    untested_paths: MissingPaths,
    /// Paths of the layout that no printed record had.
    unprinted_paths: MissingPaths,
    /// Records that were printed with an error.
    pub undecoded: Undecoded,
    /// Offsets to which the output is restricted.
    pub latest: Option<LatestOffsets>,
    /// True if records that are left out cannot be read again, as in a group that commits.
    pub skips_for_good: bool,
    limiter: Option<RateLimiter>,
    count: u64,
    /// Number of records in batches that were not selected.
    filtered_count: u64,
    /// Number of records per partition. Empty without a limit per partition.
    partition_counts: BTreeMap<TopicPartition, u64>,
    decoded_lines: decode::TextLines,
    text: Vec<u8>,
}

impl RecordOutput {
    /// Creates an empty output that decodes nothing.
    pub fn new(layout: RecordLayout, selection: RecordSelection, limiter: Option<RateLimiter>) -> Self {
        Self {
            decoder: RecordDecoder::default(),
            tested: selection.fields(),
            used: selection.fields().or(layout.fields()),
            purpose: DecodingPurpose::All,
            untested_paths: selection.filter.as_ref().map(Filter::missing_paths).unwrap_or_default(),
            unprinted_paths: MissingPaths::new(layout.paths()),
            undecoded: Undecoded::default(),
            layout,
            selection,
            latest: None,
            skips_for_good: false,
            limiter,
            count: 0,
            filtered_count: 0,
            partition_counts: BTreeMap::new(),
            decoded_lines: decode::TextLines::default(),
            text: Vec::new(),
        }
    }

    /// Sets the decoder, and the steps that use it.
    pub fn decode_with(&mut self, decoder: RecordDecoder, purpose: DecodingPurpose) {
        if purpose == DecodingPurpose::Key {
            self.tested = Fields { key: true, value: false };
        }
        if purpose != DecodingPurpose::All {
            self.used = self.tested;
        }
        (self.decoder, self.purpose) = (decoder, purpose);
    }

    /// Returns true if keys or values are tested or printed as text.
    pub fn uses_data(&self) -> bool {
        self.used != Fields::default()
    }

    /// Returns true if keys or values are tested.
    pub fn tests_data(&self) -> bool {
        self.tested != Fields::default()
    }

    /// Returns true if the filter tests a part of the JSON of keys or values.
    pub fn tests_paths(&self) -> bool {
        let paths = self.selection.filter.as_ref().map(Filter::missing_paths).unwrap_or_default();
        paths.paths().any(|path| path.fields() != Fields::default())
    }

    /// Returns true if the layout prints a part of the JSON of keys or values.
    pub fn prints_paths(&self) -> bool {
        self.layout.paths().iter().any(|path| path.fields() != Fields::default())
    }

    /// Returns a sentence for each path of the filter or the layout that no record had.
    pub fn missing_paths(&self) -> BTreeSet<String> {
        self.untested_paths.notes().chain(self.unprinted_paths.notes()).collect()
    }

    /// Returns a schema that must be loaded before a record is selected or appended.
    pub fn missing_schema(&self, record: &RecordRef<'_>) -> Option<MissingSchema> {
        self.decoder.missing(record, self.used)
    }

    /// Returns true if a record matches key and filter.
    pub fn selects(&mut self, record: &RecordRef<'_>) -> bool {
        let decoded = self.decoder.decode(record, self.tested);
        if self.purpose != DecodingPurpose::All {
            self.undecoded.add(record, decoded);
        }
        if self.purpose != DecodingPurpose::Key {
            self.untested_paths.observe(record, decoded);
            return self.selection.matches(record, decoded);
        }

        let RecordSelection { key, filter, .. } = &self.selection;
        key.as_ref().is_none_or(|key| key.matches(record, decoded))
            && filter.as_ref().is_none_or(|filter| filter.holds(record, &DecodedRecord::default()))
    }

    /// Returns the options that select records.
    pub fn selection(&self) -> &RecordSelection {
        &self.selection
    }

    /// Returns the number of records appended so far.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the number of records that [`Self::append_batch`] has left out so far.
    pub fn filtered_count(&self) -> u64 {
        self.filtered_count
    }

    /// Returns true if the limit of all records is reached.
    pub fn is_complete(&self) -> bool {
        self.selection.limit.is_some_and(|limit| self.count >= limit)
    }

    /// Returns true if the limit per partition is reached for this partition.
    pub fn is_partition_complete(&self, partition: &TopicPartition) -> bool {
        let count = || self.partition_counts.get(partition).copied().unwrap_or(0);
        self.selection.partition_limit.is_some_and(|limit| count() >= limit)
    }

    /// Appends the selected records of a batch, and returns the reason for stopping. After a pause or the load of a schema,
    /// the next call continues at the cursor. The cursor is also valid after an error.
    pub fn append_batch(&mut self, cursor: &mut BatchCursor<'_>) -> Result<BatchStop, OutputError> {
        if let Some(record) = cursor.delayed.take() {
            self.append_selected(&record, cursor.marks)?;
            cursor.next_offset = Some(record.offset + 1);
        }

        while !self.is_complete() {
            if self.is_partition_complete(cursor.partition) {
                return Ok(BatchStop::End);
            }
            if self.text.len() >= BUFFER_BYTES {
                // The caller writes the full buffer out during the pause.
                return Ok(BatchStop::Pause(Duration::ZERO));
            }

            let record = match cursor.unread.take() {
                Some(record) => record,
                None => match cursor.records.next() {
                    Some(record) => record?,
                    None => return Ok(BatchStop::End),
                },
            };
            if let Some(schema) = self.missing_schema(&record) {
                cursor.unread = Some(record);
                return Ok(BatchStop::Schema(schema));
            }

            let is_wanted =
                self.latest.as_mut().is_none_or(|latest| latest.select(cursor.partition, record.offset));
            if is_wanted && self.selects(&record) {
                if let Some(pause) = self.pause_before(&record) {
                    cursor.delayed = Some(record);
                    return Ok(BatchStop::Pause(pause));
                }
                self.append_selected(&record, cursor.marks)?;
            } else {
                self.check_skip(&record)?;
                self.filtered_count += 1;
            }
            cursor.next_offset = Some(record.offset + 1);
        }
        Ok(BatchStop::Limit)
    }

    /// Fails if the record that was tested last would be skipped for good only because it was not decoded.
    fn check_skip(&self, record: &RecordRef<'_>) -> Result<(), Undecided> {
        if !self.skips_for_good {
            return Ok(());
        }

        let decoded = self.decoder.decoded();
        let RecordSelection { key, filter, .. } = &self.selection;
        let has_other_key = key.as_ref().is_some_and(|key| !key.matches(record, decoded));
        if has_other_key && !has_undecoded_key(record, decoded) {
            return Ok(());
        }
        let passes_filter = filter.as_ref().map_or(Ok(true), |filter| filter.decide(record, decoded))?;
        if has_other_key && passes_filter {
            return Err(Undecided::new(record, decoded, RecordField::Key));
        }
        Ok(())
    }

    /// Returns the time that the rate limit delays a record, if it does.
    pub fn pause_before(&mut self, record: &RecordRef<'_>) -> Option<Duration> {
        let limiter = self.limiter.as_mut()?;
        let bytes = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        Some(limiter.pause(bytes)).filter(|pause| !pause.is_zero())
    }

    /// Appends a record, regardless of the selection and the rate limit.
    pub fn append(&mut self, record: &RecordRef<'_>, marks: LogMarks) -> Result<(), OutputError> {
        self.decoder.decode(record, self.tested);
        self.append_selected(record, marks)
    }

    /// Appends the record that was tested last.
    fn append_selected(&mut self, record: &RecordRef<'_>, marks: LogMarks) -> Result<(), OutputError> {
        let count = self.count + 1;
        let stored = DecodedRecord::default();
        let decoded = if self.purpose == DecodingPurpose::All {
            self.decoder.decode(record, self.used.without(self.tested))
        } else {
            &stored
        };
        self.unprinted_paths.observe(record, decoded);
        self.undecoded.add(record, decoded);
        self.undecoded.count_value(record, decoded);
        match &self.layout {
            RecordLayout::Format(writer) => {
                writer.write(&mut self.text, Subject { record, decoded, marks, count })
            }
            RecordLayout::Console(formatter) => self.text.extend(formatter.line(record, decoded)?),
            RecordLayout::Json(style) => json::write(&mut self.text, record, decoded, *style)?,
            RecordLayout::DecodedText => self.text.extend(self.decoded_lines.push(record).into_bytes()),
            RecordLayout::DecodedJson => self.text.extend(decode::json(record)?),
        }
        self.count = count;
        if self.selection.partition_limit.is_some() {
            let partition = TopicPartition::new(Arc::clone(record.topic), record.partition);
            *self.partition_counts.entry(partition).or_default() += 1;
        }
        Ok(())
    }

    /// Appends the line that [`RecordLayout::DecodedText`] holds back for no-op records of the metadata log.
    pub fn end_folding(&mut self) {
        self.text.extend(self.decoded_lines.finish().into_bytes());
    }

    /// Passes the text to `write`. The buffer is empty afterwards, even if `write` fails.
    pub fn drain<T>(&mut self, write: impl FnOnce(&[u8]) -> T) -> T {
        let result = write(&self.text);
        self.text.clear();
        result
    }
}
