//! Reads records from files or standard input in its own thread, because reading blocks.
//!
//! The input is split at a delimiter, by a format, or not at all, so that each file is a record. There is no limit on
//! the length of a record, because the buffer grows as needed. Byte-order marks and the CR of line ends are removed
//! from text.

use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;

use kr_client::NewRecord;
use kr_text::stream::TextStream;
use tokio::sync::mpsc;

use crate::format::read::{Found, RecordReader};
use crate::recipe::Recipe;

/// Size of each read in bytes.
const READ_BYTES: usize = 256 * 1024;

/// Number of batches that are read ahead of the producer. A batch contains the records of one read.
const READ_AHEAD: usize = 4;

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
    pub record: Result<NewRecord, String>,
    /// True for the first record of a text that is not UTF-8: the text is probably in a legacy code page.
    pub is_first_in_code_page: bool,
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
pub fn read(sources: Vec<Source>, cut: Cut, recipe: Recipe) -> InputBatches {
    let (sender, batches) = mpsc::channel(READ_AHEAD);
    std::thread::spawn(move || {
        for source in sources {
            if let Err(error) = read_source(source, &cut, &recipe, &sender) {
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

type Batches = mpsc::Sender<Result<Vec<Input>, Unreadable>>;

fn read_source(source: Source, cut: &Cut, recipe: &Recipe, batches: &Batches) -> Result<(), Unreadable> {
    let (mut reader, file): (Box<dyn Read>, Option<Arc<str>>) = match source {
        Source::Stdin(reader) => (reader, None),
        Source::File(path) => {
            let name = path.display().to_string();
            match File::open(&path) {
                Ok(opened) => (Box::new(opened), Some(name.into())),
                Err(source) => return Err(Unreadable { name, source }),
            }
        }
    };
    let is_text = is_text(cut, recipe);
    if is_text {
        reader = Box::new(TextStream::new(reader));
    }
    let has_returns = is_text && matches!(cut, Cut::Delimiter(delimiter) if delimiter == b"\n");
    let mut splitter = Splitter {
        cut,
        recipe,
        has_returns,
        may_be_in_code_page: is_text,
        file,
        buffer: Vec::new(),
        start: 0,
        searched: 0,
        number: 0,
    };
    loop {
        let is_all = splitter.fill(&mut *reader).map_err(|source| {
            let name = splitter.file.as_deref().unwrap_or("standard input").to_owned();
            Unreadable { name, source }
        })?;
        let mut batch = Vec::new();
        while let Some(input) = splitter.next(is_all) {
            // After invalid input, the start of the next record is unknown.
            let is_lost = input.record.is_err() && matches!(cut, Cut::Format(_));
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
    recipe: &'a Recipe,
    /// True if lines may end in CRLF.
    has_returns: bool,
    /// True if the input is text and was valid UTF-8 so far.
    may_be_in_code_page: bool,
    file: Option<Arc<str>>,
    buffer: Vec<u8>,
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
        // Increase the size of reads for long records, so that the buffer is not copied too often.
        self.buffer.resize(filled + READ_BYTES.max(filled), 0);
        let count = loop {
            match reader.read(&mut self.buffer[filled..]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                result => break result,
            }
        };
        self.buffer.truncate(filled + *count.as_ref().unwrap_or(&0));
        count.map(|count| count == 0)
    }

    /// Returns the next complete record. Blank lines that cannot be records are only counted.
    fn next(&mut self, is_all: bool) -> Option<Input> {
        loop {
            let (record, taken) = self.cut(is_all)?;
            let is_first_in_code_page = self.may_be_in_code_page
                && std::str::from_utf8(&self.buffer[self.start..self.start + taken]).is_err();
            self.may_be_in_code_page &= !is_first_in_code_page;
            self.start += taken;
            self.searched = self.start;
            self.number += 1;
            if let Some(record) = record {
                let origin =
                    Origin { unit: unit_name(self.cut), number: self.number, file: self.file.clone() };
                return Some(Input { origin, record, is_first_in_code_page });
            }
        }
    }

    /// Splits off a record or a blank line, and returns its length in bytes.
    fn cut(&mut self, is_all: bool) -> Option<(Option<Result<NewRecord, String>>, usize)> {
        let rest = &self.buffer[self.start..];
        let record = |line: &[u8]| (!self.recipe.skips(line)).then(|| self.recipe.record(line));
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
                (Some(self.recipe.record(rest)), rest.len())
            }
            Cut::File => return None,
            Cut::Format(_) if rest.is_empty() => return None,
            Cut::Format(format) => match format.read(rest, is_all) {
                Ok(Found::Incomplete) => return None,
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
        [one] => bytes.iter().position(|byte| byte == one),
        many => bytes.windows(many.len()).position(|window| window == many),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Reader that returns a few bytes at a time.
    struct Slow(Vec<u8>, usize);

    impl Read for Slow {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let count = self.1.min(self.0.len()).min(buffer.len());
            buffer[..count].copy_from_slice(&self.0[..count]);
            self.0.drain(..count);
            Ok(count)
        }
    }

    fn values(input: &[u8], step: usize, cut: Cut) -> Vec<String> {
        let source = Source::Stdin(Box::new(Slow(input.to_vec(), step)));
        let mut batches = read(vec![source], cut, Recipe::plain("t"));
        let mut values = Vec::new();
        while let Some(batch) = batches.blocking_recv() {
            for input in batch.unwrap() {
                let value = input.record.unwrap().value.unwrap_or_default();
                values.push(String::from_utf8(value.to_vec()).unwrap());
            }
        }
        values
    }

    proptest! {
        #[test]
        fn records_are_split_at_delimiters_for_any_read_size(
            records in prop::collection::vec("[a-c-]{0,5}", 0..6),
            step in 1usize..9,
            ends in any::<bool>(),
        ) {
            for delimiter in ["\n", "--|"] {
                let mut input = records.join(delimiter);
                if ends && !records.is_empty() {
                    input.push_str(delimiter);
                }
                let mut expected = records.clone();
                // There is no record after the last delimiter.
                if !ends && expected.last().is_some_and(String::is_empty) {
                    expected.pop();
                }
                let cut = Cut::Delimiter(delimiter.as_bytes().to_vec());
                prop_assert_eq!(values(input.as_bytes(), step, cut), expected);
            }
        }
    }

    fn records(input: &[u8], cut: Cut, recipe: Recipe) -> Vec<String> {
        let source = Source::Stdin(Box::new(Slow(input.to_vec(), 3)));
        let mut batches = read(vec![source], cut, recipe);
        let mut records = Vec::new();
        let text =
            |data: Option<bytes::Bytes>| data.map_or("null".into(), |data| data.escape_ascii().to_string());
        while let Some(batch) = batches.blocking_recv() {
            records.extend(batch.unwrap().into_iter().map(|input| match input.record {
                Ok(record) => format!("{} {}={}", input.origin.number, text(record.key), text(record.value)),
                Err(why) => format!("{} {why}", input.origin.number),
            }));
        }
        records
    }

    #[test]
    fn windows_text_gives_the_same_records_as_plain_text() {
        let text = "k:1\r\n\r\ngone:\r\nb:2";
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let recipe = |is_binary| Recipe {
            key_delimiter: Some(b":".to_vec()),
            empty_is_null: true,
            is_binary,
            ..Recipe::plain("t")
        };
        let lines = || Cut::Delimiter(b"\n".to_vec());
        for bytes in [text.as_bytes(), format!("\u{feff}{text}").as_bytes(), &utf16] {
            assert_eq!(records(bytes, lines(), recipe(false)), ["1 k=1", "3 gone=null", "4 b=2"]);
        }
        let kept = records(b"\xef\xbb\xbfk:1\r\n", lines(), recipe(true));
        assert_eq!(kept, [r"1 \xef\xbb\xbfk=1\r"]);
        assert_eq!(records(b"a\r\n\r\n", lines(), Recipe::plain("t")), ["1 null=a", "2 null="]);
        assert_eq!(records(b"a\rb\r", lines(), Recipe::plain("t")), [format!("1 {OLD_MAC}")]);
    }

    #[test]
    fn first_record_in_a_legacy_code_page_is_marked() {
        let marked = |input: &[u8], recipe: Recipe| {
            let source = Source::Stdin(Box::new(Slow(input.to_vec(), 3)));
            let mut batches = read(vec![source], Cut::Delimiter(b"\n".to_vec()), recipe);
            let mut marked = Vec::new();
            while let Some(batch) = batches.blocking_recv() {
                let first = batch.unwrap().into_iter().filter(|input| input.is_first_in_code_page);
                marked.extend(first.map(|input| input.origin.number));
            }
            marked
        };
        let text = b"Kaese\nK\xe4se\nM\xfcsli\n";
        assert_eq!(marked(text, Recipe::plain("t")), [2]);
        assert!(marked("Käse\n".as_bytes(), Recipe::plain("t")).is_empty());
        assert!(marked(text, Recipe { is_binary: true, ..Recipe::plain("t") }).is_empty());
    }

    #[test]
    fn blank_lines_between_json_records_are_skipped() {
        let recipe = Recipe { is_json: true, ..Recipe::plain("t") };
        let input = b"{\"value\":\"1\"}\n\n  \r\n{\"value\":\"2\"}\n";
        assert_eq!(records(input, Cut::Delimiter(b"\n".to_vec()), recipe), ["1 null=1", "4 null=2"]);
    }

    #[test]
    fn line_with_a_wrong_format_is_named_in_the_error() {
        let cut = || Cut::Format(RecordReader::parse("%k,%v\\n").unwrap());
        let recipe = || Recipe::plain("t");
        assert_eq!(unit_name(&cut()), "line");
        assert_eq!(records(b"\xef\xbb\xbf1,a\r\n\r\n3,b\r\n", cut(), recipe()), ["1 1=a", "3 3=b"]);
        assert_eq!(
            records(b"1,apples\nbroken line\n3,pears\n", cut(), recipe()),
            ["1 1=apples", "2 the line ends before \",\""]
        );
    }

    #[test]
    fn line_longer_than_the_buffer_is_read() {
        let mut input = vec![b'x'; 5 * READ_BYTES];
        input.extend_from_slice(b"\nend");
        let values = values(&input, usize::MAX, Cut::Delimiter(b"\n".to_vec()));
        assert_eq!(values.iter().map(String::len).collect::<Vec<_>>(), [5 * READ_BYTES, 3]);
    }

    #[test]
    fn empty_file_is_an_empty_record() {
        assert_eq!(values(b"a\nb\n", 3, Cut::File), ["a\nb\n"]);
        assert_eq!(values(b"", 3, Cut::File), [""]);
    }
}
