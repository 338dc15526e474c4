//! Parses PEM: sections with a label and base64 content.
//!
//! Java's properties contain PEM on a single line, with spaces instead of line breaks. Files can contain other text
//! around the sections.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// Section of a PEM text.
pub struct Section {
    /// Label such as `CERTIFICATE` or `PRIVATE KEY`.
    pub label: String,
    /// Decoded content.
    pub der: Vec<u8>,
    /// Value of the header `DEK-Info`, if the content has OpenSSL's traditional encryption.
    pub dek_info: Option<String>,
}

const BEGIN: &str = "-----BEGIN ";
const END: &str = "-----END ";
const DASHES: &str = "-----";

/// Parses all sections. The error names the invalid one.
pub fn sections(text: &str) -> Result<Vec<Section>, String> {
    let mut sections = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find(BEGIN) {
        let after = &rest[at + BEGIN.len()..];
        let (label, body) =
            after.split_once(DASHES).ok_or("the first line of a PEM section is incomplete")?;
        let end = format!("{END}{label}{DASHES}");
        let (body, after) =
            body.split_once(&end).ok_or_else(|| format!("PEM section {label} is incomplete"))?;
        let (dek_info, body) = split_headers(body);
        let plain: String = body.chars().filter(|c| !c.is_whitespace()).collect();
        let der = STANDARD.decode(&plain).map_err(|_| format!("PEM section {label} is not base64"))?;
        sections.push(Section { label: label.to_owned(), der, dek_info: dek_info.map(str::to_owned) });
        rest = after;
    }
    Ok(sections)
}

/// Returns the value of `DEK-Info`, which is the last header, and the text after it.
fn split_headers(body: &str) -> (Option<&str>, &str) {
    let header = body.split_once("DEK-Info:");
    let split = header.and_then(|(_, rest)| rest.trim_start().split_once(char::is_whitespace));
    split.map_or((None, body), |(value, rest)| (Some(value), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<(String, Vec<u8>)> {
        sections(text).unwrap().into_iter().map(|section| (section.label, section.der)).collect()
    }

    #[test]
    fn sections_are_found_on_one_or_several_lines() {
        let wanted = [("A".to_owned(), b"abcdef".to_vec()), ("B C".to_owned(), b"x".to_vec())];
        let lines = "subject=/CN=x\n-----BEGIN A-----\nYWJj\r\nZGVm\n-----END A-----\n-----BEGIN B C-----\neA==\n-----END B C-----";
        assert_eq!(read(lines), wanted);
        let line = "-----BEGIN A----- YWJj ZGVm -----END A----- -----BEGIN B C----- eA== -----END B C-----";
        assert_eq!(read(line), wanted);
        assert_eq!(read("nothing here"), []);
    }

    #[test]
    fn error_names_the_invalid_section() {
        let why = |text| sections(text).err().unwrap();
        assert_eq!(why("-----BEGIN A-----\nYWJj"), "PEM section A is incomplete");
        assert_eq!(why("-----BEGIN A-----\n!\n-----END A-----"), "PEM section A is not base64");
        assert_eq!(why("-----BEGIN A"), "the first line of a PEM section is incomplete");
    }
}
