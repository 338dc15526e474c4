//! Any bytes as text that is safe on a terminal and in an editor: `\xNN` is a byte, and `\\` a backslash.

use bytes::Bytes;
use kr_client::Header;
use kr_text::escape::is_unsafe;

/// Returns the text of bytes. Line breaks remain.
pub(super) fn write(bytes: &[u8]) -> String {
    let codes = |bytes: &[u8]| bytes.iter().map(|byte| format!(r"\x{byte:02x}")).collect::<String>();
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '\\' => text.push_str(r"\\"),
                _ if character != '\n' && is_unsafe(character) => {
                    text += &codes(character.encode_utf8(&mut [0; 4]).as_bytes())
                }
                _ => text.push(character),
            }
        }
        text += &codes(chunk.invalid());
    }
    text
}

/// Returns the bytes of a text. Any other backslash stands for itself.
pub(super) fn read(mut text: &str) -> Bytes {
    let mut bytes = Vec::new();
    while let Some((before, after)) = text.split_once('\\') {
        let code = after.strip_prefix('x').and_then(|rest| rest.split_at_checked(2));
        let code = code.and_then(|(digits, rest)| Some((u8::from_str_radix(digits, 16).ok()?, rest)));
        let (byte, rest) = code.unwrap_or((b'\\', after.strip_prefix('\\').unwrap_or(after)));
        bytes.extend(before.bytes().chain([byte]));
        text = rest;
    }
    bytes.extend(text.bytes());
    bytes.into()
}

/// Stands for a header without a value.
const NULL: &str = r"\null";

/// Returns a line `NAME=VALUE` for each header.
pub(super) fn write_headers(headers: &[Header]) -> String {
    let line = |Header { key, value }: &Header| {
        let value = value.as_deref().map_or(NULL.to_owned(), write);
        format!("{}={value}", write(key).replace('=', r"\x3d")).replace('\n', r"\x0a")
    };
    headers.iter().map(line).collect::<Vec<_>>().join("\n")
}

/// Reads the lines of [`write_headers`]. The error is a message for the user.
pub(super) fn read_headers(text: &str) -> Result<Vec<Header>, String> {
    let header = |line: &str| {
        let (name, value) =
            line.split_once('=').ok_or_else(|| format!("header \"{line}\" is not NAME=VALUE"))?;
        Ok(Header { key: read(name), value: (value != NULL).then(|| read(value)) })
    };
    text.lines().filter(|line| !line.trim().is_empty()).map(header).collect()
}
