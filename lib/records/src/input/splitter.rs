//! Splits one source into records. The buffer grows as needed, up to the [`LengthLimit`].

use std::cell::LazyCell;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use kr_client::NewRecord;

use super::json_values::{JsonLayout, JsonPart, JsonValues, starts_indented_json};
use super::read_buffer::ReadBuffer;
use super::{
    BadInput, Cut, Input, InputEvent, InputRules, LONGEST_BYTES, LengthLimit, Origin, OtherEncoding,
    READ_BYTES,
};
use crate::delimiter::find;
use crate::format::read::{Found, RecordReader};
use crate::json::LineNotes;
use crate::json_text;
use crate::recipe::Recipe;

/// Length in bytes up to which the input of a record is read without asking for the [`LengthLimit`].
pub(super) const ALWAYS_READ_BYTES: usize = 1 << 20;

/// Length in bytes from which an incomplete record of a format is parsed again only after it has grown by a quarter.
/// Each attempt starts at the beginning of the record.
const REPARSE_BYTES: usize = 8 << 20;

type Parsed = (NewRecord, LineNotes);

/// Start of the buffer that can be split off.
struct Chunk {
    /// Its record, or the reason why that is invalid. A blank line or a separator has none.
    record: Option<Result<Parsed, String>>,
    /// Length in bytes, including a delimiter.
    length: usize,
}

impl Chunk {
    fn of(record: Result<Parsed, String>, length: usize) -> Self {
        Self { record: Some(record), length }
    }

    fn blank(length: usize) -> Self {
        Self { record: None, length }
    }
}

/// Fails if a text begins like the output of a compression program. Its lines would be pieces of that output.
fn refuse_compressed(text: &[u8]) -> io::Result<()> {
    const PROGRAMS: [(&str, &[u8]); 4] = [
        ("gzip", b"\x1f\x8b\x08"),
        ("lz4", b"\x04\x22\x4d\x18"),
        ("xz", b"\xfd7zXZ\0"),
        ("zstd", b"\x28\xb5\x2f\xfd"),
    ];
    let Some((program, _)) = PROGRAMS.iter().find(|(_, magic)| text.starts_with(magic)) else {
        return Ok(());
    };
    Err(io::Error::other(format!(
        "it is compressed: pipe it through `{program} -dc`, or use --binary to write the bytes unchanged"
    )))
}

/// Memory of a [`Splitter`]. The next source takes it over, because it costs more than a small file.
#[derive(Default)]
pub(super) struct Buffers {
    buffer: ReadBuffer,
    copies: BytesMut,
}

/// Input that has been read but not yet split.
pub(super) struct Splitter<'a> {
    cut: &'a Cut,
    recipe: Recipe,
    json: JsonValues,
    /// True while the buffer starts with an incomplete JSON value, which no line end closes.
    is_in_json: bool,
    /// True if lines may end in CRLF.
    has_returns: bool,
    /// True if the input is text and has looked like UTF-8 so far.
    is_utf8_so_far: bool,
    limit: &'a LazyCell<usize, LengthLimit>,
    /// Number of bytes that were dropped of a record that is too long; `None` outside such a record.
    skipped: Option<usize>,
    /// The dropped bytes, if records keep their input.
    skipped_raw: Vec<u8>,
    keeps_raw: bool,
    /// True after a record whose end is unknown, so that no further record can be found.
    is_lost: bool,
    /// Length that an incomplete record of a format must reach before it is parsed again.
    reparse_at: usize,
    file: Option<Arc<str>>,
    buffer: &'a mut ReadBuffer,
    /// Memory that the keys and values of consecutive records share, which saves an allocation for each.
    copies: &'a mut BytesMut,
    /// Start of the next record in the buffer.
    start: usize,
    /// Position up to which the buffer contains no delimiter.
    searched: usize,
    number: u64,
}

impl<'a> Splitter<'a> {
    /// Starts at the beginning of a file, or of standard input. `recipe` replaces that of the rules.
    pub fn new(
        rules: &'a InputRules,
        recipe: Recipe,
        limit: &'a LazyCell<usize, LengthLimit>,
        file: Option<Arc<str>>,
        Buffers { buffer, copies }: &'a mut Buffers,
    ) -> Self {
        buffer.consume(buffer.len());
        Self {
            cut: &rules.cut,
            json: JsonValues::new(recipe.json_layout, rules.is_text()),
            is_in_json: false,
            recipe,
            has_returns: rules.is_text() && matches!(&rules.cut, Cut::Delimiter(end) if end == b"\n"),
            is_utf8_so_far: rules.is_text(),
            limit,
            skipped: None,
            skipped_raw: Vec::new(),
            keeps_raw: rules.keeps_raw && !matches!(rules.cut, Cut::File),
            is_lost: false,
            reparse_at: 0,
            file,
            buffer,
            copies,
            start: 0,
            searched: 0,
            number: 0,
        }
    }

    /// Returns true if no further record can be found.
    pub fn is_lost(&self) -> bool {
        self.is_lost
    }

    /// Reads once, and returns the number of bytes: 0 at the end of the input.
    pub fn fill(&mut self, reader: &mut dyn Read) -> io::Result<usize> {
        if self.skipped.is_some_and(|skipped| skipped > LONGEST_BYTES) {
            let origin = self.origin(self.number + 1);
            let mib = LONGEST_BYTES >> 20;
            return Err(io::Error::other(format!("{origin} has no end within {mib} MiB")));
        }

        self.buffer.consume(self.start);
        self.searched -= self.start.min(self.searched);
        self.start = 0;

        let count = self.buffer.read_from(reader, READ_BYTES)?;
        if self.is_utf8_so_far && self.number == 0 {
            refuse_compressed(&self.buffer[..])?;
        }
        Ok(count)
    }

    /// Gives the next records their own copies of the names. The producer's thread still uses the earlier ones, and a
    /// reference count that two threads change for each record is slow.
    pub fn copy_names(&mut self) {
        self.file = self.file.as_deref().map(Arc::from);
        self.recipe.topic = self.recipe.topic.as_deref().map(Arc::from);
    }

    /// Returns the next complete record. Blank lines that cannot be records are only counted.
    pub fn next(&mut self, is_all: bool) -> Option<Input> {
        while !self.is_lost {
            if self.skipped.is_some() {
                return self.skip_long_record(is_all);
            }
            let found = match self.json_part(is_all) {
                JsonPart::Line => self.cut(is_all),
                // Unlike a blank line, marks are not counted.
                JsonPart::Marks(length) => {
                    self.advance(length);
                    continue;
                }
                part => self.cut_json(part, is_all),
            };
            let Some(Chunk { record, length }) = found else { return self.refuse_long_record(is_all) };
            let encoding = self.other_encoding(&self.buffer[self.start..self.start + length]);
            self.is_utf8_so_far &= encoding.is_none();
            let raw = self.advance(length);
            self.number += u64::from(record.is_some() || self.json.has_only_lines());
            if let Some(record) = record {
                return Some(self.input(record.map_err(BadInput::Invalid), encoding, raw));
            }
        }
        None
    }

    /// Returns the complete records in the buffer without parsing them, up to a blank line, if they end at a delimiter.
    pub fn unparsed(&mut self) -> Option<InputEvent> {
        let (Cut::Delimiter(delimiter), None) = (self.cut, self.skipped) else { return None };

        let mut end = self.start;
        let mut from = self.searched.max(self.start);
        let mut count = 0;
        while let Some(at) = find(&self.buffer[from..], delimiter)
            && !self.recipe.skips(&self.buffer[end..from + at])
            && self.json.has_only_lines()
            && self.json.is_plain_line(&self.buffer[end..from + at])
        {
            end = from + at + delimiter.len();
            from = end;
            count += 1;
        }
        if count == 0 {
            return None;
        }

        let first = self.origin(self.number + 1);
        self.number += count;
        Some(InputEvent::Unparsed { first, last: self.number, raw: self.advance(end - self.start) })
    }

    /// Returns all bytes in the buffer, if records keep their input.
    pub fn unsplit(&mut self) -> Bytes {
        self.advance(self.buffer.len() - self.start)
    }

    /// Moves on in the buffer. Returns the bytes that it passes, if records keep their input.
    fn advance(&mut self, length: usize) -> Bytes {
        let passed = self.start..self.start + length;
        (self.start, self.searched, self.reparse_at) = (passed.end, passed.end, 0);
        if !self.keeps_raw {
            return Bytes::new();
        }
        self.copy(passed)
    }

    /// Copies a part of the buffer.
    fn copy(&mut self, part: Range<usize>) -> Bytes {
        if self.copies.capacity() < part.len() {
            *self.copies = BytesMut::with_capacity(part.len().max(READ_BYTES));
        }
        self.copies.extend_from_slice(&self.buffer[part]);
        self.copies.split().freeze()
    }

    fn origin(&self, number: u64) -> Origin {
        Origin {
            unit: if self.json.has_only_lines() { self.cut.unit() } else { "record" },
            number,
            file: self.file.clone(),
        }
    }

    fn input(&self, parsed: Result<Parsed, BadInput>, encoding: Option<OtherEncoding>, raw: Bytes) -> Input {
        let origin = self.origin(self.number);
        match parsed {
            Ok((record, notes)) => Input { origin, record: Ok(record), notes, encoding, raw },
            Err(error) => Input { origin, record: Err(error), notes: LineNotes::default(), encoding, raw },
        }
    }

    /// Checks the input of a record, including its delimiter, unless an earlier one was already conspicuous.
    fn other_encoding(&self, bytes: &[u8]) -> Option<OtherEncoding> {
        match self.cut {
            _ if !self.is_utf8_so_far => None,
            // Without an early exit, the compiler tests many bytes at once.
            _ if bytes.iter().fold(true, |is_ascii, byte| is_ascii & matches!(byte, 1..=0x7f)) => None,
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

    /// Returns an error if the incomplete record in the buffer is too long, as soon as its end is found.
    fn refuse_long_record(&mut self, is_all: bool) -> Option<Input> {
        let error = BadInput::TooLong(self.exceeded_limit()?);
        let error = match self.cut {
            Cut::Delimiter(_) if !self.is_in_json => {
                self.skipped = Some(0);
                return self.skip_long_record(is_all);
            }
            // There is no delimiter from which reading could continue.
            Cut::Delimiter(_) | Cut::Format(_) => BadInput::Invalid(error.to_string()),
            Cut::File => error,
        };
        self.is_lost = true;
        self.number += 1;
        let raw = self.unsplit();
        Some(self.input(Err(error), None, raw))
    }

    /// Drops a record that is too long, and returns its error. Returns `None` if more input is needed for this.
    fn skip_long_record(&mut self, is_all: bool) -> Option<Input> {
        let (Some(skipped), Cut::Delimiter(delimiter)) = (self.skipped, self.cut) else { return None };
        let rest = &self.buffer[self.start..];
        let end = find(rest, delimiter).map(|at| at + delimiter.len()).or(is_all.then_some(rest.len()));
        // The last bytes may be the beginning of the delimiter.
        let dropped = end.unwrap_or(rest.len().saturating_sub(delimiter.len() - 1));

        let raw = self.advance(dropped);
        self.skipped_raw.extend_from_slice(&raw);
        self.skipped = end.is_none().then_some(skipped + dropped);
        end?;

        self.number += 1;
        let raw = std::mem::take(&mut self.skipped_raw).into();
        Some(self.input(Err(BadInput::TooLong(**self.limit)), None, raw))
    }

    fn json_part(&mut self, is_all: bool) -> JsonPart {
        if self.is_in_json
            && !is_all
            && self.buffer.len() - self.start < self.reparse_at
            && self.exceeded_limit().is_none()
        {
            return JsonPart::Incomplete;
        }

        let searched = self.searched.saturating_sub(self.start);
        let part = self.json.next(&self.buffer[self.start..], searched, is_all);
        self.is_in_json = part == JsonPart::Incomplete;
        part
    }

    /// Splits off a part of JSON that is not a line, like [`Splitter::cut`].
    fn cut_json(&mut self, part: JsonPart, is_all: bool) -> Option<Chunk> {
        let rest = &self.buffer[self.start..];
        match part {
            JsonPart::Separator(length) | JsonPart::Marks(length) => Some(Chunk::blank(length)),
            JsonPart::Value(length)
                if self.recipe.json_layout == JsonLayout::Documents && rest[..length].contains(&b'\n') =>
            {
                Some(Chunk::of(self.recipe.record(json_text::compact(&rest[..length]).into()), length))
            }
            JsonPart::Value(length) => Some(Chunk::of(self.parse(self.start..self.start + length), length)),
            JsonPart::Invalid(reason) => {
                self.is_lost = !is_all;
                Some(Chunk::of(Err(reason), rest.len()))
            }
            JsonPart::Line | JsonPart::Incomplete => {
                if rest.len() >= self.reparse_at {
                    self.reparse_at = reparse_length(rest.len());
                }
                None
            }
        }
    }

    /// Splits off a record or a blank line. Returns `None` if the buffer has no complete one. `is_all` is true if no more
    /// input follows.
    fn cut(&mut self, is_all: bool) -> Option<Chunk> {
        match self.cut {
            Cut::Delimiter(delimiter) => self.cut_at_delimiter(delimiter, is_all),
            Cut::Format(format) => self.cut_by_format(format, is_all),
            Cut::File if self.recipe.skips_empty && self.buffer.len() == self.start => None,
            // A file is exactly one record, even if it is empty.
            Cut::File if is_all && self.number == 0 => {
                let whole = self.start..self.buffer.len();
                let length = whole.len();
                Some(Chunk::of(self.parse(whole), length))
            }
            Cut::File => None,
        }
    }

    fn cut_at_delimiter(&mut self, delimiter: &[u8], is_all: bool) -> Option<Chunk> {
        let from = self.searched.max(self.start);
        if let Some(at) = find(&self.buffer[from..], delimiter) {
            let mut line = self.start..from + at;
            let length = line.len() + delimiter.len();
            if self.has_returns && self.buffer[line.clone()].ends_with(b"\r") {
                line.end -= 1;
            }
            if self.has_indented_value(line.clone(), length) {
                return self.cut_json(JsonPart::Invalid(INDENTED_VALUE.to_owned()), is_all);
            }
            return Some(Chunk { record: self.parse_line(line), length });
        }

        let rest = &self.buffer[self.start..];
        let length = rest.len();
        if !is_all || rest.is_empty() {
            // The end of the buffer may hold the start of a delimiter.
            self.searched = self.buffer.len().saturating_sub(delimiter.len() - 1);
            return None;
        }

        // A single line that contains CR has the line ends of an old Mac.
        let is_only_line = self.number == 0;
        if self.has_returns && is_only_line && has_inner_return(rest) {
            return Some(Chunk::of(Err(OLD_MAC.to_owned()), length));
        }
        Some(Chunk { record: self.parse_line(self.start..self.buffer.len()), length })
    }

    /// Returns true if the value after the key of a line continues in the next ones. `length` includes the line end.
    fn has_indented_value(&self, line: Range<usize>, length: usize) -> bool {
        let Some(delimiter) = self.recipe.key_delimiter.as_ref().filter(|_| self.has_returns) else {
            return false;
        };
        let later = &self.buffer[line.start + length..];
        let line = &self.buffer[line];
        matches!(line.last(), Some(b'{' | b'['))
            && find(line, delimiter)
                .is_some_and(|at| starts_indented_json(&line[at + delimiter.len()..], later))
    }

    fn cut_by_format(&mut self, format: &RecordReader, is_all: bool) -> Option<Chunk> {
        let rest = &self.buffer[self.start..];
        if rest.is_empty() {
            return None;
        }
        // Parsing a long, incomplete record again after each read would take quadratic time.
        if !is_all && rest.len() < self.reparse_at && self.exceeded_limit().is_none() {
            return None;
        }

        match format.read(rest, is_all) {
            Ok(Found::Incomplete) => {
                self.reparse_at = reparse_length(rest.len());
                None
            }
            Ok(Found::Blank(length)) => Some(Chunk::blank(length)),
            Ok(Found::Record(fields, length)) => Some(Chunk::of(self.recipe.of_fields(fields), length)),
            // After an invalid record, only a format of lines can find the next one.
            Err(why) if format.reads_lines() => match find(rest, b"\n") {
                Some(at) => Some(Chunk::of(Err(why), at + 1)),
                None if is_all => Some(Chunk::of(Err(why), rest.len())),
                None => None,
            },
            Err(why) => {
                self.is_lost = !is_all;
                Some(Chunk::of(Err(why), rest.len()))
            }
        }
    }

    /// Parses a line in the buffer, unless the recipe skips it.
    fn parse_line(&mut self, line: Range<usize>) -> Option<Result<Parsed, String>> {
        if self.recipe.skips(&self.buffer[line.clone()]) { None } else { Some(self.parse(line)) }
    }

    /// Makes a record from a part of the buffer.
    fn parse(&mut self, part: Range<usize>) -> Result<Parsed, String> {
        let bytes = self.copy(part);
        self.recipe.record(bytes)
    }
}

/// Returns the length at which an incomplete record of this length is parsed again.
fn reparse_length(length: usize) -> usize {
    if length < REPARSE_BYTES { 0 } else { length + length / 4 }
}

/// Message for a key that is followed by JSON of several lines.
const INDENTED_VALUE: &str = "its JSON value continues in the next line: put each record on one line, or name the text between records with -D";

/// Message for files that have only CR line ends.
pub(super) const OLD_MAC: &str =
    "lines end in CR alone: convert them to LF, or use --binary to write everything as one record";

fn has_inner_return(line: &[u8]) -> bool {
    line.trim_ascii_end().contains(&b'\r')
}
