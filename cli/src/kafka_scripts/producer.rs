//! `kafka-console-producer`: converts lines with optional headers and keys to the JSON lines of `kr produce`.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use serde_json::{Value, json};

use super::call::{CLIENT_PROPERTY, Call, ScriptError, words};
use super::options::ScriptOptions;
use super::topics::create_if_missing;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= broker-list= command-config= producer.config= command-property= \
    producer-property= topic= property= reader-property= request-required-acks= compression-codec? sync";

const PROPERTY: &str = "property reader-property";

/// Syntax of a line (Kafka: `LineMessageReader`).
struct LineSyntax {
    /// Text after the key and after the headers, if lines have them.
    after_key: Option<String>,
    after_headers: Option<String>,
    between_headers: String,
    after_header_key: String,
    null_marker: Option<String>,
    ignores_errors: bool,
}

impl LineSyntax {
    fn take(options: &mut ScriptOptions) -> Result<Self, CliError> {
        let [has_key, has_headers, ignores_errors] = ["parse.key", "parse.headers", "ignore.error"]
            .map(|key| options.switch(PROPERTY, key) == Some(true));
        let mut text =
            |key: &str, default: &str| options.property(PROPERTY, key).unwrap_or_else(|| default.to_owned());
        let syntax = Self {
            after_key: Some(text("key.separator", "\t")).filter(|_| has_key),
            after_headers: Some(text("headers.delimiter", "\t")).filter(|_| has_headers),
            between_headers: text("headers.separator", ","),
            after_header_key: text("headers.key.separator", ":"),
            null_marker: options.property(PROPERTY, "null.marker"),
            ignores_errors,
        };
        options.finish_properties(PROPERTY).map(|()| syntax)
    }

    /// Removes and returns the bytes before a separator.
    fn cut<'a>(&self, rest: &mut &'a [u8], separator: Option<&String>) -> io::Result<Option<&'a [u8]>> {
        let Some(separator) = separator else { return Ok(None) };
        match (0..rest.len()).find(|at| rest[*at..].starts_with(separator.as_bytes())) {
            Some(at) => {
                let before = &rest[..at];
                *rest = &rest[at + separator.len()..];
                Ok(Some(before))
            }
            None if self.ignores_errors => Ok(None),
            None => Err(io::Error::other(format!("a line lacks the separator {separator:?}"))),
        }
    }

    fn is_null(&self, bytes: &[u8]) -> bool {
        self.null_marker.as_ref().is_some_and(|marker| marker.as_bytes() == bytes)
    }

    fn record(&self, mut line: &[u8]) -> io::Result<Value> {
        let data =
            |bytes: Option<&[u8]>| bytes.filter(|bytes| !self.is_null(bytes)).map(kr_records::json::data);
        let mut headers = Vec::new();
        if let Some(all) = self.cut(&mut line, self.after_headers.as_ref())?.filter(|all| !self.is_null(all))
        {
            for header in String::from_utf8_lossy(all).split(&self.between_headers) {
                let mut value = header.as_bytes();
                headers.push(match self.cut(&mut value, Some(&self.after_header_key))? {
                    Some(key) => json!({"key": String::from_utf8_lossy(key), "value": data(Some(value))}),
                    None => json!({"key": header, "value": null}),
                });
            }
        }
        let key = self.cut(&mut line, self.after_key.as_ref())?;
        Ok(json!({"key": data(key), "value": data(Some(line)), "headers": headers}))
    }
}

/// Input that has a line of JSON for each line of another one.
struct JsonLines {
    lines: io::Split<BufReader<Box<dyn Read + Send>>>,
    syntax: LineSyntax,
    current: Cursor<String>,
}

impl Read for JsonLines {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.current.fill_buf()?.is_empty()
            && let Some(line) = self.lines.next().transpose()?
        {
            self.current =
                Cursor::new(format!("{}\n", self.syntax.record(line.strip_suffix(b"\r").unwrap_or(&line))?));
        }
        self.current.read(buffer)
    }
}

/// Runs `kafka-console-producer`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let (topic, syntax) = (options.required("topic")?, LineSyntax::take(options)?);
    let acks = options.value("request-required-acks")?.or(options.property(CLIENT_PROPERTY, "acks"));
    let codec = options.value("compression-codec")?.or(options.property(CLIENT_PROPERTY, "compression.type"));
    // `kr produce` always keeps the order, and fails if a record is not written.
    options.flag("sync");
    call.connect().await?;
    let mut line = vec!["produce".to_owned(), "--json".to_owned()];
    let acks = acks.as_deref().or(call.property("acks"));
    line.extend(acks.map(|acks| format!("--acks={}", acks.replace("-1", "all"))));
    let codec = codec.as_deref().or(call.property("compression.type"));
    line.extend(
        codec.map(|codec| format!("--compression={}", if codec.is_empty() { "gzip" } else { codec })),
    );
    create_if_missing(call, &topic).await?;
    line.extend(["--".to_owned(), topic]);
    if let Some(input) = call.context.io.stdin.take() {
        let lines = BufReader::new(input).split(b'\n');
        call.context.io.stdin = Some(Box::new(JsonLines { lines, syntax, current: Cursor::default() }));
    }
    call.context.global.quiet = true;
    call.run(&words(&line)).await
}
