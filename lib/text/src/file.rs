//! Files and streams that hold text, in the encodings in which editors, Windows and spreadsheets save them.
//!
//! Text is UTF-8 with or without a byte-order mark, or UTF-16. Line ends become `\n`. Records of unlimited length are
//! decoded by [`crate::stream`] instead.

use std::fmt;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// Maximum size of a text that is read as a whole.
const MAX_BYTES: u64 = 64 * 1024 * 1024;

/// Maximum size of a TOML file.
const TOML_MAX_BYTES: u64 = 4 * 1024 * 1024;

/// Maximum number of lines in a property file, whose keys are compared with each other.
const PROPERTIES_MAX: usize = 20_000;

/// Maximum number of keys and values in TOML. Each needs up to 2 KB.
const TOML_VALUES_MAX: usize = 100_000;

/// Number of bytes from which the encoding is detected.
pub(crate) const SAMPLE_BYTES: usize = 64 * 1024;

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
    /// Neither UTF-8 nor UTF-16.
    Encoding {
        /// Number of the first invalid line, starting at 1.
        line: usize,
        /// First invalid byte in that line.
        byte: u8,
    },
    /// UTF-16 with an incomplete character.
    Utf16,
    /// UTF-16 with lines in UTF-8 before or after it.
    Mixed,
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
            Self::Encoding { line, byte } => {
                write!(f, "line {line} is not UTF-8 (byte 0x{byte:02x}): save the file as UTF-8")
            }
            Self::Utf16 => f.write_str("damaged UTF-16: save the file as UTF-8"),
            Self::Mixed => f.write_str("it mixes UTF-8 and UTF-16: write all its lines in UTF-8"),
            Self::TooLong(most) => write!(f, "a file of settings is limited to {most} lines or values"),
            Self::Binary => f.write_str("it contains NUL bytes, so it is not text"),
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

/// Byte order of UTF-16 text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ByteOrder {
    Little,
    Big,
}

impl ByteOrder {
    /// Combines two bytes into a UTF-16 code unit.
    pub(crate) fn unit(self, bytes: [u8; 2]) -> u16 {
        match self {
            Self::Little => u16::from_le_bytes(bytes),
            Self::Big => u16::from_be_bytes(bytes),
        }
    }
}

/// Finds lines of UTF-8 in little-endian UTF-16, which `>>` of Windows PowerShell 5 appends to any file.
///
/// The line feed of such a line is the high byte of a unit, as in Gurmukhi and Gujarati letters. But those do not follow
/// units that consist of two bytes of text, such as Chinese characters. Lines with an odd number of bytes in all need no
/// search, because they leave an incomplete unit at the end.
#[derive(Debug, Default)]
pub(crate) struct MixedTextCheck {
    /// Number of units in a row that consist of two bytes of text.
    text_units: usize,
}

impl MixedTextCheck {
    /// CR and LF of UTF-8 as one unit, which Unicode has not assigned.
    const CRLF: u16 = 0x0a0d;

    /// Checks the next units of a text.
    pub(crate) fn check(&mut self, units: &[u16], order: ByteOrder) -> Result<(), NotText> {
        if order == ByteOrder::Big {
            return Ok(());
        }
        for &unit in units {
            let [low, high] = unit.to_le_bytes();
            if unit == Self::CRLF || (high == b'\n' && self.text_units >= 2) {
                return Err(NotText::Mixed);
            }
            let is_surrogate = (0xd800..0xe000).contains(&unit);
            let is_low_text = low >= b' ' || low.is_ascii_whitespace();
            match high {
                // These can be a tab or a carriage return, but also start Indian letters.
                b'\t' | b'\r' if is_low_text => {}
                b' '.. if is_low_text && !is_surrogate => self.text_units += 1,
                _ => self.text_units = 0,
            }
        }
        Ok(())
    }
}

/// Encoding according to the first bytes of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Opening {
    /// No mark: UTF-8, or bytes of any kind.
    Plain,
    /// A byte-order mark of UTF-8, which is three bytes long.
    Utf8Mark,
    /// A byte-order mark of UTF-16, which is two bytes long.
    Utf16Mark(ByteOrder),
    /// UTF-16 without a mark.
    Utf16(ByteOrder),
}

impl Opening {
    /// Detects the encoding of bytes that must be text.
    pub(crate) fn of(bytes: &[u8]) -> Self {
        match (Self::of_any(bytes), bytes) {
            (Self::Plain, [1..=0x7f, 0, 1..=0x7f, 0, ..]) => Self::Utf16(ByteOrder::Little),
            (Self::Plain, [0, 1..=0x7f, 0, 1..=0x7f, ..]) => Self::Utf16(ByteOrder::Big),
            (opening, _) => opening,
        }
    }

    /// Detects the encoding of bytes that may also be binary, or separated by NUL.
    pub(crate) fn of_any(bytes: &[u8]) -> Self {
        match bytes {
            [0xef, 0xbb, 0xbf, ..] => Self::Utf8Mark,
            [0xff, 0xfe, ..] => Self::Utf16Mark(ByteOrder::Little),
            [0xfe, 0xff, ..] => Self::Utf16Mark(ByteOrder::Big),
            _ => {
                let sample = &bytes[..bytes.len().min(SAMPLE_BYTES)];
                let mut orders = [ByteOrder::Little, ByteOrder::Big].into_iter();
                orders.find(|order| has_utf16_lines(sample, *order)).map_or(Self::Plain, Self::Utf16)
            }
        }
    }
}

/// Returns true if the bytes are lines of text in UTF-16, and not more likely UTF-8 with NUL bytes.
fn has_utf16_lines(sample: &[u8], order: ByteOrder) -> bool {
    let is_control = |unit: u16| matches!(unit, 0..=8 | 0x0e..=0x1a | 0x1c..=0x1f);
    let units = || sample.as_chunks::<2>().0.iter().map(|unit| order.unit(*unit));
    if !units().any(|unit| unit == u16::from(b'\n')) || units().any(is_control) {
        return false;
    }
    let is_mostly_latin = units().filter(|unit| *unit < 0x100).count() * 3 > units().count() * 2;
    let is_utf8 = !std::str::from_utf8(sample).is_err_and(|error| error.error_len().is_some());
    is_mostly_latin || !is_utf8 || sample.iter().any(|byte| *byte != 0 && is_control(u16::from(*byte)))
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

/// Reads a Java property file: bytes that are not UTF-8 are ISO 8859-1, which Java writes.
///
/// # Errors
/// The file cannot be read, or is damaged UTF-16.
pub fn read_or_latin1(path: &Path) -> io::Result<String> {
    Ok(decode_or_latin1(read_bytes(path)?)?)
}

/// Decodes the bytes of a text file.
///
/// # Errors
/// The bytes are not text.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = match unicode(bytes)? {
        Ok(text) => text,
        Err((bytes, valid)) => {
            let line = bytes[..valid].iter().filter(|byte| **byte == b'\n').count() + 1;
            return Err(NotText::Encoding { line, byte: bytes[valid] });
        }
    };
    if text.contains('\0') {
        return Err(NotText::Binary);
    }
    without_fence(with_plain_line_ends(text))
}

/// Decodes the bytes of a Java property file.
///
/// # Errors
/// The bytes are damaged UTF-16.
pub fn decode_or_latin1(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = match unicode(bytes)? {
        Ok(text) => text,
        Err((bytes, _)) => bytes.into_iter().map(char::from).collect(),
    };
    Ok(with_plain_line_ends(text))
}

/// Like [`decode_or_latin1`], for a text that is parsed as settings.
///
/// # Errors
/// The bytes are damaged UTF-16, or have too many lines.
pub fn decode_settings(bytes: Vec<u8>) -> Result<String, NotText> {
    limit_settings(decode_or_latin1(bytes)?, b"\n", PROPERTIES_MAX)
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

/// Decodes UTF-8 or UTF-16 and removes the byte-order mark. For other encodings, returns the bytes and the length of
/// their valid UTF-8 prefix.
pub(crate) fn unicode(mut bytes: Vec<u8>) -> Result<Result<String, (Vec<u8>, usize)>, NotText> {
    match Opening::of(&bytes) {
        Opening::Utf16Mark(order) => return utf16(&bytes[2..], order).map(Ok),
        Opening::Utf16(order) => return utf16(&bytes, order).map(Ok),
        Opening::Utf8Mark => drop(bytes.drain(..3)),
        Opening::Plain => {}
    }
    Ok(String::from_utf8(bytes).map_err(|error| {
        let valid = error.utf8_error().valid_up_to();
        (error.into_bytes(), valid)
    }))
}

fn utf16(bytes: &[u8], order: ByteOrder) -> Result<String, NotText> {
    let (units, rest) = bytes.as_chunks::<2>();
    if !rest.is_empty() {
        return Err(NotText::Utf16);
    }
    let units: Vec<u16> = units.iter().map(|unit| order.unit(*unit)).collect();
    MixedTextCheck::default().check(&units, order)?;
    char::decode_utf16(units).collect::<Result<_, _>>().map_err(|_| NotText::Utf16)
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
            utf16_bytes(text, u16::to_le_bytes),
            utf16_bytes(text, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes.clone()).as_deref(), Ok(text), "{bytes:x?}");
            assert_eq!(decode_or_latin1(bytes).as_deref(), Ok(text));
        }
    }

    #[test]
    fn legacy_encoding_is_refused_with_its_line_and_read_in_property_files() {
        let error = decode(b"a=1\nk=K\xe4se\n".to_vec()).unwrap_err();
        assert_eq!(error.to_string(), "line 2 is not UTF-8 (byte 0xe4): save the file as UTF-8");
        assert_eq!(decode_or_latin1(b"k=K\xe4se\r\n".to_vec()).as_deref(), Ok("k=Käse\n"));
    }

    #[test]
    fn damaged_utf16_is_refused() {
        assert_eq!(decode(b"\xff\xfea\0b".to_vec()), Err(NotText::Utf16));
        assert_eq!(decode(b"\xff\xfe\0\xd8a\0".to_vec()), Err(NotText::Utf16));
    }

    #[test]
    fn utf8_lines_in_utf16_are_refused_but_no_script_is() {
        let utf16 = utf16_bytes(&"name=value\r\n".repeat(5), u16::to_le_bytes);
        for utf8 in
            ["id=1\r\n", "id=12\n", "a=1\r\nb=2\r\n", "id=1\nid=2\n", "key1\tv1\n", "key\tval\n", "k=größe\n"]
                .map(str::as_bytes)
        {
            assert_eq!(decode([utf8, &utf16].concat()), Err(NotText::Mixed));
            assert_eq!(decode([b"\xff\xfe", &utf16[..], utf8].concat()), Err(NotText::Mixed));
        }
        for text in ["中文上海\n", "ありがとう《\n", "ਪੰਜਾਬੀ 😀😀ਪ…ਪ\n", "ગુજરાતી\n"]
        {
            let marked = utf16_bytes(&format!("\u{feff}{text}"), u16::to_le_bytes);
            assert_eq!(decode(marked).as_deref(), Ok(text));
        }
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
    fn utf16_without_a_mark_may_begin_with_any_character() {
        for text in ["ä=1\n", "Заказы\nсчета\n", "注文\n一覧\n", "\n# x"] {
            for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
                assert_eq!(decode(utf16_bytes(text, to_bytes)).as_deref(), Ok(text));
            }
        }
        assert_eq!(decode(b"one\0two\0".to_vec()), Err(NotText::Binary));
    }

    #[test]
    fn files_are_read_up_to_their_limit() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "\u{feff}a\r\n").unwrap();
        assert_eq!(read(file.path()).unwrap(), "a\n");
        assert_eq!(read_or_latin1(file.path()).unwrap(), "a\n");
        assert_eq!(read_at_most(file.path(), 6).unwrap().len(), 6);
        assert_eq!(read_at_most(file.path(), 5).unwrap_err().kind(), io::ErrorKind::FileTooLarge);
        let endless = read_stream(io::repeat(b'x')).unwrap_err();
        assert_eq!(endless.to_string(), "it is too large: the limit is 64 MiB");
    }
}
