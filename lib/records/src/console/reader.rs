//! Splits a line of the console producer into headers, key and value (Kafka: `LineMessageReader`).

use bytes::Bytes;
use kr_client::Header;
use regex::bytes::Regex;

use super::Properties;
use crate::format::read::Fields;

/// Syntax of a line.
#[derive(Clone, Debug)]
pub struct LineSyntax {
    /// Text after the key, if lines have one.
    pub after_key: Option<Vec<u8>>,
    /// Text after the headers, if lines have them.
    after_headers: Option<Vec<u8>>,
    between_headers: Regex,
    after_header_key: Vec<u8>,
    null_marker: Option<Vec<u8>>,
    /// True if a part whose separator is missing is null. Otherwise, the line is invalid.
    ignores_errors: bool,
}

impl LineSyntax {
    /// Names of the properties.
    pub const PROPERTIES: [&str; 8] = [
        "parse.key",
        "key.separator",
        "parse.headers",
        "headers.delimiter",
        "headers.separator",
        "headers.key.separator",
        "null.marker",
        "ignore.error",
    ];

    /// Takes the properties. The error is a message for the user.
    pub fn take(properties: &mut dyn Properties) -> Result<Self, String> {
        let mut separator = |key: &str, default: &str| match properties.text(key, default) {
            text if text.is_empty() => Err(format!("{key} is empty")),
            text => Ok(text),
        };
        let after_key = separator("key.separator", "\t")?;
        let after_headers = separator("headers.delimiter", "\t")?;
        let between_headers = separator("headers.separator", ",")?;
        let after_header_key = separator("headers.key.separator", ":")?;

        let has_key = properties.switch("parse.key") == Some(true);
        let has_headers = properties.switch("parse.headers") == Some(true);
        Ok(Self {
            after_key: has_key.then(|| after_key.into()),
            after_headers: has_headers.then(|| after_headers.into()),
            between_headers: header_pattern(&between_headers)?,
            after_header_key: after_header_key.into(),
            null_marker: properties.take("null.marker").map(Vec::from),
            ignores_errors: properties.switch("ignore.error") == Some(true),
        })
    }

    /// Returns true if a whole line is the value of its record.
    pub fn is_plain(&self) -> bool {
        self.after_key.is_none() && self.after_headers.is_none() && self.null_marker.is_none()
    }

    /// Splits a line. The error is a message for the user.
    pub fn fields(&self, mut line: Bytes) -> Result<Fields, String> {
        let mut fields = Fields::default();
        if let Some(separator) = &self.after_headers
            && let Some(headers) = self.cut(&mut line, separator, "after the headers")?
            && let Some(headers) = self.unless_null(headers)
        {
            let headers = self.between_headers.split(&headers).map(|header| self.header(header));
            fields.headers = headers.collect::<Result<_, _>>()?;
        }
        if let Some(separator) = &self.after_key {
            let key = self.cut(&mut line, separator, "between key and value")?;
            fields.key = key.and_then(|key| self.unless_null(key));
        }
        fields.value = self.unless_null(line);
        Ok(fields)
    }

    fn header(&self, text: &[u8]) -> Result<Header, String> {
        let mut rest = Bytes::copy_from_slice(text);
        Ok(match self.cut(&mut rest, &self.after_header_key, "after the key of a header")? {
            Some(key) => Header { key, value: self.unless_null(rest) },
            None => Header { key: rest, value: None },
        })
    }

    /// Removes a separator with the bytes before it, and returns those.
    fn cut(&self, rest: &mut Bytes, separator: &[u8], place: &str) -> Result<Option<Bytes>, String> {
        match memchr::memmem::find(rest, separator) {
            Some(length) => Ok(Some(rest.split_to(length + separator.len()).slice(..length))),
            None if self.ignores_errors => Ok(None),
            None => Err(format!("it has no \"{}\" {place}", separator.escape_ascii())),
        }
    }

    fn unless_null(&self, bytes: Bytes) -> Option<Bytes> {
        let is_null = self.null_marker.as_deref() == Some(&bytes);
        (!is_null).then_some(bytes)
    }
}

/// Compiles `headers.separator`, which is a regular expression in Kafka. A single character such as `|` stands for itself.
fn header_pattern(separator: &str) -> Result<Regex, String> {
    let pattern = if separator.len() == 1 { regex::escape(separator) } else { separator.to_owned() };
    match Regex::new(&pattern) {
        Ok(pattern) if !pattern.is_match(b"") => Ok(pattern),
        _ => Err(format!("headers.separator={separator} is not a regular expression for a separator")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(mut properties: &str, line: &'static str) -> Result<String, String> {
        let fields = LineSyntax::take(&mut properties)?.fields(line.into())?;
        let text =
            |bytes: &Option<Bytes>| bytes.as_ref().map_or("-".to_owned(), |it| it.escape_ascii().to_string());
        let headers =
            fields.headers.iter().map(|it| format!("{}={} ", it.key.escape_ascii(), text(&it.value)));
        Ok(format!("{}{} {}", headers.collect::<String>(), text(&fields.key), text(&fields.value)))
    }

    #[test]
    fn line_is_split_as_by_kafkas_console_producer() {
        for (properties, line, wanted) in [
            ("key.separator=:", "k:v", "- k:v"),
            ("parse.key=true", "k\tv", "k v"),
            ("parse.key=true key.separator=::", "k::v::w", "k v::w"),
            ("parse.key=true key.separator=: null.marker=NULL", "k:NULL", "k -"),
            ("parse.key=true ignore.error=true", "v", "- v"),
            ("parse.key=true parse.headers=true", "a:1,b:2\tk\tv", "a=1 b=2 k v"),
            ("parse.headers=true headers.separator=| null.marker=N", "a:1|b:N\tv", "a=1 b=- - v"),
            (r"parse.headers=true headers.separator=\|", "a:1|b:2\tv", "a=1 b=2 - v"),
        ] {
            assert_eq!(split(properties, line).as_deref(), Ok(wanted), "{properties}");
        }
    }

    #[test]
    fn missing_or_empty_separator_is_an_error() {
        assert_eq!(split("parse.key=true", "v").unwrap_err(), r#"it has no "\t" between key and value"#);
        assert_eq!(split("parse.key=true key.separator=", "v").unwrap_err(), "key.separator is empty");
    }
}
