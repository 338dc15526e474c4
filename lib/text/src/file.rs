//! Files and streams that hold text.
//!
//! Text is UTF-8, unless a byte-order mark says that it is UTF-16. Nothing else selects an encoding. The files of brokers
//! are ISO 8859-1 instead of UTF-8; see [`crate::properties::to_latin1`].

use std::collections::VecDeque;
use std::fmt;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// Maximum size of a text that is read as a whole.
const MAX_BYTES: u64 = 64 * 1024 * 1024;

/// Maximum size of a TOML file.
const TOML_MAX_BYTES: u64 = 4 * 1024 * 1024;

/// Maximum number of lines in a property file, whose keys are compared with each other.
const PROPERTIES_MAX: usize = 20_000;

/// Maximum number of keys and values in TOML. Each needs up to 2 KB.
const TOML_VALUES_MAX: usize = 100_000;

/// Length of the longest byte-order mark.
const MARK_MAX_BYTES: u64 = 3;

/// Starts of the comments in files with settings.
const COMMENTS: [&str; 3] = ["#", "!", "//"];

/// File or directory that cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read {}", path.display())]
pub struct ReadError {
    /// Path of the file or directory.
    pub path: PathBuf,
    /// Cause of the error.
    pub source: io::Error,
}

impl ReadError {
    /// Returns a function that adds a path to the cause.
    pub fn at(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self { path: path.to_owned(), source }
    }
}

/// A file that is not text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NotText {
    /// Bytes that are invalid in the encoding of the file.
    Encoding {
        /// Number of the first invalid line, starting at 1.
        line: usize,
        /// Name of the encoding.
        name: &'static str,
    },
    /// More settings than this.
    TooLong(usize),
    /// Data with NUL bytes.
    Binary,
    /// Text copied from a page in Markdown, with the fence of its code block.
    Fence {
        /// Number of the line with the fence, starting at 1.
        line: usize,
    },
}

impl fmt::Display for NotText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Encoding { line, name } => write!(f, "line {line} is not {name}: save the file as UTF-8"),
            Self::TooLong(most) => write!(f, "a file of settings is limited to {most} lines or values"),
            Self::Binary => f.write_str("it contains NUL bytes, so it is binary, or UTF-16 without a byte-order mark: save it as UTF-8"),
            Self::Fence { line } => {
                write!(f, "line {line} is the ``` of a code block in Markdown: remove the lines with ```")
            }
        }
    }
}

impl std::error::Error for NotText {}

impl From<NotText> for io::Error {
    fn from(error: NotText) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// Reads a file that must fit into the memory, such as a configuration.
///
/// # Errors
/// The file cannot be read, or is larger than 64 MiB.
pub fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    read_at_most(path, MAX_BYTES)
}

/// Opens a file that the user has named.
///
/// # Errors
/// The file cannot be opened. For a directory, Windows itself would only say that access is denied.
pub fn open(path: &Path) -> io::Result<std::fs::File> {
    std::fs::File::open(path)
        .map_err(|error| if path.is_dir() { io::ErrorKind::IsADirectory.into() } else { error })
}

/// Reads a file of at most `max_bytes`. The limit also applies to pipes and devices, whose size is unknown.
///
/// # Errors
/// The file cannot be read, or is too large.
pub fn read_at_most(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    let file = open(path)?;
    if file.metadata()?.len() > max_bytes {
        return Err(too_large(max_bytes));
    }
    take_at_most(file, max_bytes)
}

/// Reads a stream, such as standard input, to its end.
///
/// # Errors
/// The stream fails, or is longer than 64 MiB.
pub fn read_stream(stream: impl Read) -> io::Result<Vec<u8>> {
    take_at_most(stream, MAX_BYTES)
}

fn take_at_most(stream: impl Read, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let length = stream.take(max_bytes + 1).read_to_end(&mut bytes)?;
    if length as u64 > max_bytes { Err(too_large(max_bytes)) } else { Ok(bytes) }
}

fn too_large(max_bytes: u64) -> io::Error {
    let limit = if max_bytes >= 1 << 20 {
        format!("{} MiB", max_bytes >> 20)
    } else {
        format!("{} KiB", max_bytes >> 10)
    };
    io::Error::new(io::ErrorKind::FileTooLarge, format!("it is too large: the limit is {limit}"))
}

/// Reads a text file.
///
/// # Errors
/// The file cannot be read, or is not text; the message says what to do then.
pub fn read(path: &Path) -> io::Result<String> {
    Ok(decode(read_bytes(path)?)?)
}

/// Reads a file in which only ASCII matters, such as a log or PEM. Invalid bytes become U+FFFD.
///
/// # Errors
/// The file cannot be read.
pub fn read_lossy(path: &Path) -> io::Result<String> {
    Ok(decode_lossy(&read_bytes(path)?))
}

/// Reads a file with settings, like [`decode_settings`].
///
/// # Errors
/// The file cannot be read, or is not text.
pub fn read_settings(path: &Path) -> io::Result<String> {
    Ok(decode_settings(read_bytes(path)?)?)
}

/// Decodes the bytes of a text file. Line ends become `\n`.
///
/// # Errors
/// The bytes are not text.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    without_fence(decode_checking(&bytes, |_| true)?)
}

/// Decodes bytes in which only ASCII matters.
pub fn decode_lossy(bytes: &[u8]) -> String {
    with_plain_line_ends(UTF_8.decode(bytes).0.into_owned())
}

/// Like [`decode`], for settings. Their comments may have any bytes.
///
/// # Errors
/// The bytes are not text, or have too many lines.
pub fn decode_settings(bytes: Vec<u8>) -> Result<String, NotText> {
    let is_setting = |line: &str| !COMMENTS.iter().any(|start| line.trim_start().starts_with(start));
    limit_settings(decode_checking(&bytes, is_setting)?, b"\n", PROPERTIES_MAX)
}

/// Like [`decode_settings`], but any line may have invalid bytes.
pub(crate) fn decode_settings_lossy(bytes: &[u8]) -> Result<String, NotText> {
    limit_settings(decode_checking(bytes, |_| false)?, b"\n", PROPERTIES_MAX)
}

/// Decodes text, and refuses invalid bytes in the lines that matter.
fn decode_checking(bytes: &[u8], matters: impl Fn(&str) -> bool) -> Result<String, NotText> {
    let (text, encoding, has_errors) = UTF_8.decode(bytes);
    let text = with_plain_line_ends(text.into_owned());
    if text.contains('\0') {
        return Err(NotText::Binary);
    }
    let is_invalid = |line: &str| line.contains(char::REPLACEMENT_CHARACTER) && matters(line);
    match has_errors.then(|| text.lines().position(is_invalid)).flatten() {
        Some(index) => Err(NotText::Encoding { line: index + 1, name: encoding.name() }),
        None => Ok(text),
    }
}

/// Returns a reader that drops a byte-order mark, and turns UTF-16 into UTF-8. Without a mark, all bytes pass unchanged.
///
/// # Errors
/// The first read fails.
pub fn decode_stream<'a>(stream: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut stream = BufReader::new(stream);
    let mut start = Vec::new();
    // A user may be typing, so only a possible mark waits for more bytes.
    if matches!(stream.fill_buf()?, [0xef | 0xfe | 0xff, ..]) {
        stream.by_ref().take(MARK_MAX_BYTES).read_to_end(&mut start)?;
    }
    let (encoding, mark_length) = Encoding::for_bom(&start).unwrap_or((UTF_8, 0));
    let input = Cursor::new(start.split_off(mark_length)).chain(stream);
    if encoding == UTF_8 {
        return Ok(Box::new(input));
    }
    let decoder = Some(encoding.new_decoder_without_bom_handling());
    Ok(Box::new(Utf16Reader { input, decoder, text: VecDeque::new() }))
}

/// Reader that fails at damaged UTF-16. The crate `encoding_rs_io` would replace it silently.
struct Utf16Reader<R> {
    input: R,
    /// Absent after the end of the input.
    decoder: Option<Decoder>,
    text: VecDeque<u8>,
}

impl<R: BufRead> Read for Utf16Reader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.text.is_empty()
            && let Some(decoder) = &mut self.decoder
        {
            let bytes = self.input.fill_buf()?;
            let is_end = bytes.is_empty();
            let mut text = String::with_capacity(2 * bytes.len() + char::MAX_LEN_UTF8);
            let (result, length) = decoder.decode_to_string_without_replacement(bytes, &mut text, is_end);
            if matches!(result, DecoderResult::Malformed(..)) {
                return Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    "damaged UTF-16: save the file as UTF-8",
                ));
            }
            self.input.consume(length);
            self.text = text.into_bytes().into();
            self.decoder.take_if(|_| is_end);
        }
        self.text.read(buffer)
    }
}

/// Reads the text of a TOML file.
///
/// # Errors
/// The file cannot be read, is not text, or has too many values.
pub fn read_toml(path: &Path) -> io::Result<String> {
    Ok(limit_settings(decode(read_at_most(path, TOML_MAX_BYTES)?)?, b"\n,.[{", TOML_VALUES_MAX)?)
}

fn limit_settings(text: String, separators: &[u8], most: usize) -> Result<String, NotText> {
    let is_too_long = text.bytes().filter(|byte| separators.contains(byte)).nth(most).is_some();
    if is_too_long { Err(NotText::TooLong(most)) } else { Ok(text) }
}

/// Refuses text that begins with the fence of a code block. No format that is read here begins like that.
fn without_fence(text: String) -> Result<String, NotText> {
    let first = text.lines().position(|line| !line.trim().is_empty()).unwrap_or(0);
    if text.trim_start().starts_with("```") { Err(NotText::Fence { line: first + 1 }) } else { Ok(text) }
}

fn with_plain_line_ends(text: String) -> String {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16_bytes(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    #[test]
    fn text_is_the_same_in_every_encoding() {
        let text = "größe=1\n\n€=2\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.as_bytes().to_vec(),
            marked.clone().into_bytes(),
            text.replace('\n', "\r\n").into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            utf16_bytes(&marked, u16::to_le_bytes),
            utf16_bytes(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes.clone()).as_deref(), Ok(text), "{bytes:x?}");
            assert_eq!(decode_settings(bytes).as_deref(), Ok(text));
        }
    }

    #[test]
    fn invalid_line_is_named_with_its_encoding_unless_it_is_a_comment_in_settings() {
        let error = decode_settings(b"# f\xfcr alle\nk=K\xe4se\n".to_vec()).unwrap_err();
        assert_eq!(error.to_string(), "line 2 is not UTF-8: save the file as UTF-8");
        assert!(
            decode_settings(b"# f\xfcr alle\nk=v\n".to_vec()).is_ok_and(|text| text.ends_with("\nk=v\n"))
        );
        assert_eq!(decode(b"# f\xfcr alle\n".to_vec()), Err(NotText::Encoding { line: 1, name: "UTF-8" }));
        assert_eq!(decode(b"\xff\xfea\0b".to_vec()), Err(NotText::Encoding { line: 1, name: "UTF-16LE" }));
    }

    /// Splits the bytes within a mark.
    fn in_two_reads(bytes: &[u8]) -> impl Read {
        let (first, rest) = bytes.split_at(bytes.len().min(1));
        first.chain(rest)
    }

    fn streamed(bytes: &[u8]) -> Vec<u8> {
        let mut read = Vec::new();
        decode_stream(in_two_reads(bytes)).unwrap().read_to_end(&mut read).unwrap();
        read
    }

    proptest::proptest! {
        #[test]
        fn stream_with_a_mark_becomes_utf8(text in "[a-zäß€😀\u{fffd}\r\n]{0,40}") {
            let marked = format!("\u{feff}{text}");
            let (little, big) = (utf16_bytes(&marked, u16::to_le_bytes), utf16_bytes(&marked, u16::to_be_bytes));
            for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big] {
                assert_eq!(streamed(bytes), text.as_bytes());
            }
        }

        #[test]
        fn stream_without_a_mark_keeps_its_bytes(bytes in proptest::string::bytes_regex(r"(?-u)[\x00\nd\xc8A]{0,20}").unwrap()) {
            assert_eq!(streamed(&bytes), bytes);
        }
    }

    #[test]
    fn damaged_utf16_in_a_stream_is_an_error() {
        for bytes in [&b"\xff\xfea\0\n\0b"[..], b"\xff\xfe\0\xd8AB\n\0"] {
            let error = decode_stream(in_two_reads(bytes)).unwrap().read_to_end(&mut Vec::new()).unwrap_err();
            assert!(error.to_string().starts_with("damaged UTF-16"), "{bytes:?}");
        }
    }

    #[test]
    fn typed_line_with_one_letter_is_passed_on_before_more_is_read() {
        let mut stream = decode_stream(b"a\n".chain(&b"b\n"[..])).unwrap();
        assert_eq!(stream.read(&mut [0; 64]).unwrap(), 2);
    }

    #[test]
    fn fence_of_a_code_block_is_refused() {
        let error = decode(b"\n```yaml\na: 1\n```\n".to_vec()).unwrap_err();
        assert_eq!(error, NotText::Fence { line: 2 });
        assert!(decode(b"a: 1\n# ```\n".to_vec()).is_ok());
    }

    #[test]
    fn short_texts_are_read() {
        for text in ["", "a", "ab"] {
            assert_eq!(decode(text.as_bytes().to_vec()).as_deref(), Ok(text));
        }
        assert_eq!(decode("\u{feff}".into()).as_deref(), Ok(""));
    }

    #[test]
    fn utf16_without_a_mark_is_refused() {
        assert_eq!(decode(utf16_bytes("a=1\n", u16::to_le_bytes)), Err(NotText::Binary));
        assert_eq!(decode(b"one\0two\0".to_vec()), Err(NotText::Binary));
    }

    #[test]
    fn files_are_read_up_to_their_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "\u{feff}a\r\n").unwrap();
        assert_eq!(read(file.path()).unwrap(), "a\n");
        assert_eq!(read_lossy(file.path()).unwrap(), "a\n");
        assert_eq!(read_at_most(file.path(), 6).unwrap().len(), 6);
        assert_eq!(read_at_most(file.path(), 5).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
        let endless = read_stream(io::repeat(b'x')).unwrap_err();
        assert_eq!(endless.to_string(), "it is too large: the limit is 64 MiB");
    }
}
