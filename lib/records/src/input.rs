//! Reads records from files or standard input in its own thread, because reading blocks.
//!
//! The input is split at a delimiter, by a format, or not at all, so that each file is a record. The buffer grows as
//! needed, up to the [`LengthLimit`]. Byte-order marks and the CR of line ends are removed from text.

mod origins;

use std::cell::LazyCell;
use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;

use bytes::BytesMut;
use kr_client::NewRecord;
use kr_text::stream::TextStream;
use tokio::sync::mpsc;

use crate::format::read::{Found, RecordReader};
use crate::recipe::Recipe;
use crate::schemas::FieldMarks;

pub use origins::Origins;

/// Size of each read in bytes.
const READ_BYTES: usize = 256 * 1024;

/// Number of batches that are read ahead of the producer. A batch contains the records of one read.
const READ_AHEAD: usize = 4;

/// Length in bytes up to which the input of a record is read without asking for the [`LengthLimit`].
const ALWAYS_READ_BYTES: usize = 1 << 20;

/// Length in bytes from which an incomplete record of a format is parsed again only after it has grown by a quarter.
/// Each attempt starts at the beginning of the record.
const REPARSE_BYTES: usize = 8 << 20;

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

/// Position of a record in the input, such as `line 7` or `orders.txt line 7`.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Unit of the input: `line` or `record`.
    unit: &'static str,
    /// Number of the unit in its source, starting at 1.
    number: u64,
    /// File name, unless the input is standard input.
    file: Option<Arc<str>>,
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
    /// Notes of a JSON line on the schemas of key and value.
    pub marks: FieldMarks,
    /// Present for the first record of a text that does not look like UTF-8.
    pub encoding: Option<OtherEncoding>,
}

/// Reason why a part of the input is not a record.
#[derive(Debug, thiserror::Error)]
pub enum BadInput {
    /// It is malformed, with a message for the user. The input must not be used any further.
    #[error("{0}")]
    Invalid(String),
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

/// Records of the input, several at a time.
pub type InputBatches = mpsc::Receiver<Result<Vec<Input>, Unreadable>>;

/// Returns the name of an input unit: line or record.
fn unit_name(cut: &Cut) -> &'static str {
    match cut {
        Cut::Delimiter(delimiter) if delimiter == b"\n" => "line",
        Cut::Format(reader) if reader.reads_lines() => "line",
        _ => "record",
    }
}

/// Starts reading. The receiver gets batches of records until the end of the input. Reading stops if it is dropped.
pub fn read(sources: Vec<Source>, cut: Cut, recipe: Recipe, limit: LengthLimit) -> InputBatches {
    let (sender, batches) = mpsc::channel(READ_AHEAD);
    std::thread::spawn(move || {
        let limit = LazyCell::new(limit);
        for source in sources {
            if let Err(error) = read_source(source, &cut, &recipe, &limit, &sender) {
                let _ = sender.blocking_send(Err(error));
                return;
            }
            if sender.is_closed() {
                return;
            }
        }
    });
    batches
}

/// Returns true if the input is text, so that encoding and line ends are not part of the records.
fn is_text(cut: &Cut, recipe: &Recipe) -> bool {
    match cut {
        Cut::File => false,
        Cut::Format(reader) => reader.is_text(),
        Cut::Delimiter(_) => !recipe.is_binary,
    }
}

type Parsed = (NewRecord, FieldMarks);

type Batches = mpsc::Sender<Result<Vec<Input>, Unreadable>>;

fn read_source(
    source: Source,
    cut: &Cut,
    recipe: &Recipe,
    limit: &LazyCell<usize, LengthLimit>,
    batches: &Batches,
) -> Result<(), Unreadable> {
    let mut recipe = recipe.clone();
    let (mut reader, file): (Box<dyn Read>, Option<Arc<str>>) = match source {
        Source::Stdin(reader) => (reader, None),
        Source::File(path) => {
            if let Some(part) = recipe.file_key {
                recipe.key = part.of(&path);
            }
            let name = path.display().to_string();
            match File::open(&path) {
                Ok(opened) => (Box::new(opened), Some(name.into())),
                Err(source) => return Err(Unreadable { name, source }),
            }
        }
    };
    let is_text = is_text(cut, &recipe);
    if is_text {
        reader = Box::new(TextStream::new(reader));
    }
    let has_returns = is_text && matches!(cut, Cut::Delimiter(delimiter) if delimiter == b"\n");
    let mut splitter = Splitter {
        cut,
        recipe,
        has_returns,
        is_utf8_so_far: is_text,
        limit,
        skipped: None,
        reparse_at: 0,
        file,
        buffer: Vec::new(),
        copies: BytesMut::with_capacity(READ_BYTES),
        start: 0,
        searched: 0,
        number: 0,
    };
    loop {
        let is_all = splitter.fill(&mut *reader).map_err(|source| {
            let name = splitter.file.as_deref().unwrap_or("standard input").to_owned();
            Unreadable { name, source }
        })?;
        splitter.copy_names();
        let mut batch = Vec::new();
        while let Some(input) = splitter.next(is_all) {
            // Invalid input ends the command, and a file that is too long has no further record.
            let is_lost = match &input.record {
                Ok(_) => false,
                Err(BadInput::Invalid(_)) => true,
                Err(BadInput::TooLong(_)) => matches!(cut, Cut::File),
            };
            batch.push(input);
            if is_lost {
                let _ = batches.blocking_send(Ok(batch));
                return Ok(());
            }
        }
        if !batch.is_empty() && batches.blocking_send(Ok(batch)).is_err() {
            return Ok(());
        }
        if is_all {
            return Ok(());
        }
    }
}

/// Input that has been read but not yet split.
struct Splitter<'a> {
    cut: &'a Cut,
    recipe: Recipe,
    /// True if lines may end in CRLF.
    has_returns: bool,
    /// True if the input is text and has looked like UTF-8 so far.
    is_utf8_so_far: bool,
    limit: &'a LazyCell<usize, LengthLimit>,
    /// Number of bytes that were dropped of a record that is too long; `None` outside such a record.
    skipped: Option<usize>,
    /// Length that an incomplete record of a format must reach before it is parsed again.
    reparse_at: usize,
    file: Option<Arc<str>>,
    buffer: Vec<u8>,
    /// Memory that the keys and values of consecutive records share, which saves an allocation for each.
    copies: BytesMut,
    /// Start of the next record in the buffer.
    start: usize,
    /// Position up to which the buffer contains no delimiter.
    searched: usize,
    number: u64,
}

impl Splitter<'_> {
    /// Reads once. Returns true at the end of the input.
    fn fill(&mut self, reader: &mut dyn Read) -> io::Result<bool> {
        self.buffer.drain(..self.start);
        self.searched -= self.start.min(self.searched);
        self.start = 0;
        let filled = self.buffer.len();
        self.buffer.resize(filled + READ_BYTES, 0);
        let count = loop {
            match reader.read(&mut self.buffer[filled..]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                result => break result,
            }
        };
        self.buffer.truncate(filled + *count.as_ref().unwrap_or(&0));
        count.map(|count| count == 0)
    }

    /// Gives the next records their own copies of the names. The producer's thread still uses the earlier ones, and a
    /// reference count that two threads change for each record is slow.
    fn copy_names(&mut self) {
        self.file = self.file.as_deref().map(Arc::from);
        self.recipe.topic = self.recipe.topic.as_deref().map(Arc::from);
    }

    /// Returns the next complete record. Blank lines that cannot be records are only counted.
    fn next(&mut self, is_all: bool) -> Option<Input> {
        loop {
            if let Err(error) = self.skip_long_record()? {
                return Some(self.input(Err(error), None));
            }
            let Some((record, taken)) = self.cut(is_all) else { return self.refuse_long_record() };
            let encoding = self.other_encoding(&self.buffer[self.start..self.start + taken]);
            self.is_utf8_so_far &= encoding.is_none();
            self.start += taken;
            (self.searched, self.reparse_at) = (self.start, 0);
            self.number += 1;
            if let Some(record) = record {
                return Some(self.input(record.map_err(BadInput::Invalid), encoding));
            }
        }
    }

    fn input(&self, parsed: Result<Parsed, BadInput>, encoding: Option<OtherEncoding>) -> Input {
        let origin = Origin { unit: unit_name(self.cut), number: self.number, file: self.file.clone() };
        match parsed {
            Ok((record, marks)) => Input { origin, record: Ok(record), marks, encoding },
            Err(error) => Input { origin, record: Err(error), marks: FieldMarks::default(), encoding },
        }
    }

    /// Checks the input of a record, including its delimiter, unless an earlier one was already conspicuous.
    fn other_encoding(&self, bytes: &[u8]) -> Option<OtherEncoding> {
        match self.cut {
            _ if !self.is_utf8_so_far => None,
            _ if std::str::from_utf8(bytes).is_err() => Some(OtherEncoding::InvalidBytes),
            Cut::Delimiter(end) if !end.contains(&0) && bytes.contains(&0) => Some(OtherEncoding::NulBytes),
            _ => None,
        }
    }

    /// Returns the limit if the incomplete record in the buffer exceeds it.
    fn exceeded_limit(&self) -> Option<usize> {
        let length = self.buffer.len() - self.start;
        (length > ALWAYS_READ_BYTES).then(|| **self.limit).filter(|limit| length > *limit)
    }

    /// Returns an error if the incomplete record in the buffer is too long.
    fn refuse_long_record(&mut self) -> Option<Input> {
        let error = BadInput::TooLong(self.exceeded_limit()?);
        self.number += 1;
        self.skipped = Some(0);
        // A format has no delimiter from which reading could continue.
        let error = if let Cut::Format(_) = self.cut { BadInput::Invalid(error.to_string()) } else { error };
        Some(self.input(Err(error), None))
    }

    /// Drops the rest of a record that is too long. Returns `None` if more input is needed for this.
    fn skip_long_record(&mut self) -> Option<Result<(), BadInput>> {
        let (Some(skipped), Cut::Delimiter(delimiter)) = (self.skipped, self.cut) else {
            return Some(Ok(()));
        };
        let rest = &self.buffer[self.start..];
        let end = find(rest, delimiter).map(|at| at + delimiter.len());
        // The last bytes may be the beginning of the delimiter.
        let dropped = end.unwrap_or(rest.len().saturating_sub(delimiter.len() - 1));
        self.start += dropped;
        self.searched = self.start;
        self.skipped = end.is_none().then_some(skipped + dropped);
        match self.skipped {
            None => Some(Ok(())),
            Some(skipped) if skipped > LONGEST_BYTES => {
                let reason =
                    format!("it has no end within {} MiB, so the rest is not read", LONGEST_BYTES >> 20);
                Some(Err(BadInput::Invalid(reason)))
            }
            Some(_) => None,
        }
    }

    /// Splits off a record or a blank line, and returns its length in bytes.
    fn cut(&mut self, is_all: bool) -> Option<(Option<Result<Parsed, String>>, usize)> {
        let rest = &self.buffer[self.start..];
        let mut copy = |bytes: &[u8]| {
            self.copies.extend_from_slice(bytes);
            self.copies.split().freeze()
        };
        let mut record = |line: &[u8]| (!self.recipe.skips(line)).then(|| self.recipe.record(copy(line)));
        Some(match self.cut {
            Cut::Delimiter(delimiter) => {
                let from = self.searched.max(self.start);
                match find(&self.buffer[from..], delimiter) {
                    Some(at) => {
                        let end = from + at;
                        let line = &self.buffer[self.start..end];
                        let line = line.strip_suffix(b"\r").filter(|_| self.has_returns).unwrap_or(line);
                        (record(line), end + delimiter.len() - self.start)
                    }
                    // A single line that contains CR has the line ends of an old Mac.
                    None if is_all && self.has_returns && self.number == 0 && has_inner_return(rest) => {
                        (Some(Err(OLD_MAC.to_owned())), rest.len())
                    }
                    None if is_all && !rest.is_empty() => (record(rest), rest.len()),
                    None => {
                        self.searched = self.buffer.len().saturating_sub(delimiter.len() - 1);
                        return None;
                    }
                }
            }
            Cut::File if is_all => {
                // An empty file is a single empty record.
                if self.number > 0 {
                    return None;
                }
                (Some(self.recipe.record(copy(rest))), rest.len())
            }
            Cut::File => return None,
            Cut::Format(_) if rest.is_empty() => return None,
            Cut::Format(_) if !is_all && rest.len() < self.reparse_at && self.exceeded_limit().is_none() => {
                return None;
            }
            Cut::Format(format) => match format.read(rest, is_all) {
                Ok(Found::Incomplete) => {
                    self.reparse_at =
                        if rest.len() < REPARSE_BYTES { 0 } else { rest.len() + rest.len() / 4 };
                    return None;
                }
                Ok(Found::Blank(taken)) => (None, taken),
                Ok(Found::Record(fields, taken)) => (Some(self.recipe.of_fields(fields)), taken),
                Err(why) => (Some(Err(why)), rest.len()),
            },
        })
    }
}

/// Message for files that have only CR line ends.
const OLD_MAC: &str =
    "lines end in CR alone: convert them to LF, or use --binary to write everything as one record";

fn has_inner_return(line: &[u8]) -> bool {
    line.trim_ascii_end().contains(&b'\r')
}

/// Returns the position of the first delimiter.
pub(crate) fn find(bytes: &[u8], delimiter: &[u8]) -> Option<usize> {
    match delimiter {
        [one] => memchr::memchr(*one, bytes),
        many => memchr::memmem::find(bytes, many),
    }
}

#[cfg(test)]
mod tests;
