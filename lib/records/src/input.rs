//! Reads records from files or standard input in its own thread, because reading blocks.
//!
//! The input is split at a delimiter, by a format, or not at all, so that each file is a record. Byte-order marks and
//! the CR of line ends are removed from text. Reading continues after errors, so that [`Unread`] can account for the
//! input that is not sent.

mod failed_file;
mod json_values;
mod origins;
mod read_buffer;
mod reader;
mod splitter;
mod unread;

use std::collections::VecDeque;
use std::fmt;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bytes::Bytes;
use kr_client::NewRecord;
use tokio::sync::mpsc;

use crate::format::read::RecordReader;
use crate::json::LineNotes;
use crate::recipe::Recipe;
use crate::schemas::{EncodeError, RecordEncoder};

use reader::SourceReader;

pub use failed_file::{FailedFile, SaveError};
pub use json_values::JsonLayout;
pub use origins::{OriginRange, Origins};
pub use unread::Unread;

/// Size of each read in bytes.
const READ_BYTES: usize = 256 * 1024;

/// Number of batches that are read ahead of the producer. A batch contains the records of one read, or of many small files.
const READ_AHEAD: usize = 4;

/// Maximum length of the input of a record in bytes: the size up to which consumers decompress a batch. The end of a
/// record that exceeds a lower limit is also searched up to this length.
pub const LONGEST_BYTES: usize = 256 << 20;

/// Function that returns the maximum length of the input of a record in bytes. It is called at most once, for the first
/// long record, and may block.
pub type LengthLimit = Box<dyn FnOnce() -> usize + Send>;

/// Input of records.
pub enum Source {
    /// Standard input.
    Stdin(Box<dyn Read + Send>),
    /// File.
    File(PathBuf),
}

impl Source {
    /// Returns the name of the file.
    fn name(&self) -> Option<Arc<str>> {
        match self {
            Self::Stdin(_) => None,
            Self::File(path) => Some(path.display().to_string().into()),
        }
    }
}

/// Rule that splits input into records.
#[derive(Debug)]
pub enum Cut {
    /// Split at this delimiter, which is not part of the record.
    Delimiter(Vec<u8>),
    /// Split by a format.
    Format(RecordReader),
    /// Use each file as a record.
    File,
}

impl Cut {
    /// Returns the name of an input unit: line or record.
    fn unit(&self) -> &'static str {
        match self {
            Self::Delimiter(delimiter) if delimiter == b"\n" => "line",
            Self::Format(reader) if reader.reads_lines() => "line",
            _ => "record",
        }
    }
}

/// Rules for reading all sources.
#[derive(Debug)]
pub struct InputRules {
    /// Rule that splits the input.
    pub cut: Cut,
    /// Rules that turn each part into a record.
    pub recipe: Recipe,
    /// True if records keep their input, so that it can be saved.
    pub keeps_raw: bool,
}

impl InputRules {
    /// Returns true if the input is text, so that encoding and line ends are not part of the records.
    pub(crate) fn is_text(&self) -> bool {
        match &self.cut {
            Cut::File => false,
            Cut::Format(reader) => reader.is_text(),
            Cut::Delimiter(_) => !self.recipe.is_binary && !self.recipe.reads_like_kafka,
        }
    }
}

/// Position of a record in the input, such as `line 7` or `orders.txt line 7`.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Unit of the input: `line` or `record`.
    unit: &'static str,
    /// Number of the unit in its source, starting at 1.
    pub number: u64,
    /// File name, unless the input is standard input.
    pub file: Option<Arc<str>>,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{file} ")?;
        }
        write!(f, "{} {}", self.unit, self.number)
    }
}

/// Record with its position in the input.
#[derive(Debug)]
pub struct Input {
    /// Position in the input.
    pub origin: Origin,
    /// Record, or the reason why the input is invalid.
    pub record: Result<NewRecord, BadInput>,
    /// Other facts of a JSON line.
    pub notes: LineNotes,
    /// Present for the first record of a text that does not look like UTF-8.
    pub encoding: Option<OtherEncoding>,
    /// Input of the record with its delimiter. Empty without [`InputRules::keeps_raw`], and for a whole file.
    pub raw: Bytes,
}

/// Reason why a part of the input is not a record.
#[derive(Debug, thiserror::Error)]
pub enum BadInput {
    /// It is malformed, with a message for the user. No later record may be sent.
    #[error("{0}")]
    Invalid(String),
    /// It does not fit its schema. No later record may be sent.
    #[error(transparent)]
    Unencoded(Box<EncodeError>),
    /// It exceeds this [`LengthLimit`] and is skipped.
    #[error("it exceeds the limit of {0} bytes for the input of a record")]
    TooLong(usize),
}

/// Sign that a text is not UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OtherEncoding {
    /// It has invalid bytes, as in a legacy code page.
    InvalidBytes,
    /// It has NUL bytes, as in UTF-16.
    NulBytes,
}

/// Input that cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read {name}")]
pub struct Unreadable {
    /// The file, or `standard input`.
    pub name: String,
    /// The cause.
    pub source: io::Error,
}

/// Message of the reading thread.
#[derive(Debug)]
enum InputEvent {
    /// The records of one read; at least one.
    Records(Vec<Input>),
    /// Consecutive records that were not parsed, because sending has stopped.
    Unparsed { first: Origin, last: u64, raw: Bytes },
    /// Bytes that follow a record whose end is unknown.
    Unsplit(Bytes),
    /// End of a source.
    End(Result<(), Unreadable>),
}

/// Records of all sources. Reading stops if it is dropped.
pub struct Inputs {
    receiver: mpsc::Receiver<Vec<InputEvent>>,
    /// Events that have arrived, and have not moved the positions yet.
    events: VecDeque<InputEvent>,
    /// Records that were received and not taken yet.
    batch: VecDeque<Input>,
    /// First position that was not received, for each source that has not ended.
    positions: VecDeque<Origin>,
    /// Position at which the last source became unreadable.
    unreadable_at: Option<Origin>,
    has_stopped_sending: Arc<AtomicBool>,
}

impl Inputs {
    /// Starts reading.
    pub fn read(sources: Vec<Source>, rules: InputRules, limit: LengthLimit) -> Self {
        let (sender, receiver) = mpsc::channel(READ_AHEAD);
        let start = |source: &Source| Origin { unit: rules.cut.unit(), number: 1, file: source.name() };
        let positions = sources.iter().map(start).collect();
        let has_stopped_sending = Arc::<AtomicBool>::default();
        let flag = Arc::clone(&has_stopped_sending);
        std::thread::spawn(move || SourceReader::read_all(sources, &rules, limit, sender, flag));
        Self {
            receiver,
            events: VecDeque::new(),
            batch: VecDeque::new(),
            positions,
            unreadable_at: None,
            has_stopped_sending,
        }
    }

    /// Waits for more records. Returns false at the end of the input.
    pub(crate) async fn receive(&mut self) -> Result<bool, Unreadable> {
        while let Some(event) = self.next_event().await {
            match event {
                InputEvent::Records(batch) => {
                    self.batch = batch.into();
                    self.add_arrived_records();
                    return Ok(true);
                }
                InputEvent::End(end) => end?,
                // These come only after sending has stopped.
                InputEvent::Unparsed { .. } | InputEvent::Unsplit(_) => {}
            }
        }
        Ok(false)
    }

    /// Extends the batch by the records of the files that were read together with it.
    fn add_arrived_records(&mut self) {
        let is_plain =
            |event: &mut InputEvent| matches!(event, InputEvent::Records(_) | InputEvent::End(Ok(())));
        while let Some(event) = self.events.pop_front_if(is_plain) {
            self.move_position(&event);
            if let InputEvent::Records(batch) = event {
                self.batch.extend(batch);
            }
        }
    }

    /// Encodes the received records, up to the first that does not fit its schema.
    pub(crate) async fn encode(&mut self, encoder: &mut RecordEncoder) {
        for input in self.sendable() {
            let Ok(record) = &mut input.record else { continue };
            if encoder.applies_to(&input.notes.schemas)
                && let Err(error) = encoder.encode(record, &input.notes.schemas).await
            {
                input.record = Err(BadInput::Unencoded(Box::new(error)));
                break;
            }
        }
    }

    /// Reads all input, and returns its first part that is no record, or does not fit its schema.
    ///
    /// # Errors
    /// Fails if a source cannot be read.
    pub async fn first_invalid(
        mut self,
        mut encoder: Option<RecordEncoder>,
    ) -> Result<Option<(Origin, BadInput)>, Unreadable> {
        while self.receive().await? {
            if let Some(encoder) = &mut encoder {
                self.encode(encoder).await;
            }
            let invalid = self.batch.drain(..).find_map(|input| Some((input.origin, input.record.err()?)));
            if invalid.is_some() {
                return Ok(invalid);
            }
        }
        Ok(None)
    }

    /// Returns the received records that can be sent: those before the first invalid one.
    pub fn sendable(&mut self) -> &mut [Input] {
        let batch = self.batch.make_contiguous();
        let is_sendable = |input: &&Input| matches!(input.record, Ok(_) | Err(BadInput::TooLong(_)));
        let count = batch.iter().take_while(is_sendable).count();
        &mut batch[..count]
    }

    /// Returns the received records. They count as not read until they are taken.
    pub(crate) fn received(&mut self) -> &[Input] {
        self.batch.make_contiguous()
    }

    /// Takes the next received records.
    pub(crate) fn take(&mut self, count: usize) -> impl ExactSizeIterator<Item = Input> {
        self.batch.drain(..count)
    }

    /// Waits for the next event, and updates the positions. Returns `None` after the last source.
    async fn next_event(&mut self) -> Option<InputEvent> {
        let position = self.positions.front()?;
        if self.events.is_empty() {
            self.events = self.receiver.recv().await.unwrap_or_default().into();
        }
        let event = self.events.pop_front().unwrap_or_else(|| {
            let source = io::Error::other("the reading thread has ended");
            InputEvent::End(Err(Unreadable { name: position.to_string(), source }))
        });
        self.move_position(&event);
        Some(event)
    }

    fn move_position(&mut self, event: &InputEvent) {
        let Some(position) = self.positions.front_mut() else { return };
        match event {
            InputEvent::Records(batch) => {
                if let Some(Input { origin, .. }) = batch.last() {
                    position.unit = origin.unit;
                    position.number = origin.number + 1;
                }
            }
            InputEvent::Unparsed { last, .. } => position.number = last + 1,
            InputEvent::Unsplit(_) => {}
            InputEvent::End(end) => {
                let ended_at = self.positions.pop_front();
                self.unreadable_at = if end.is_err() { ended_at } else { None };
            }
        }
    }
}

#[cfg(test)]
mod tests;
