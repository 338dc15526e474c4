//! `kafka-console-producer`: converts lines with optional headers and keys to the JSON lines of `kr produce`.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use bytes::Bytes;
use kr_client::Header;
use kr_records::console::LineSyntax;
use serde_json::{Value, json};

use super::call::{CLIENT_PROPERTY, Call, ScriptError, words};
use super::options::OptionProperties;
use super::topics::create_if_missing;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= broker-list= command-config= producer.config= command-property= \
    producer-property= topic= property= reader-property= request-required-acks= compression-codec? sync";

const PROPERTY: &str = "property reader-property";

/// Converts a line to a record in JSON.
fn json_record(syntax: &LineSyntax, line: &[u8]) -> io::Result<Value> {
    let fields = syntax.fields(Bytes::copy_from_slice(line));
    let fields = fields.map_err(|reason| io::Error::other(format!("a line is invalid: {reason}")))?;

    let data = |bytes: &Option<Bytes>| bytes.as_deref().map(kr_records::json::data);
    let header =
        |header: &Header| json!({"key": String::from_utf8_lossy(&header.key), "value": data(&header.value)});
    let headers: Vec<Value> = fields.headers.iter().map(header).collect();
    Ok(json!({"key": data(&fields.key), "value": data(&fields.value), "headers": headers}))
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
            let record = json_record(&self.syntax, line.strip_suffix(b"\r").unwrap_or(&line))?;
            self.current = Cursor::new(format!("{record}\n"));
        }
        self.current.read(buffer)
    }
}

/// Runs `kafka-console-producer`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let topic = options.required("topic")?;
    let syntax =
        LineSyntax::take(&mut OptionProperties { options, names: PROPERTY }).map_err(CliError::usage)?;
    options.finish_properties(PROPERTY)?;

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
    if call.context.config.topic_formats.of(&topic).describes_data() {
        call.context.warning(format!(
            "unlike Kafka's script, this encodes the records in the format that the context stores for \"{topic}\""
        ));
        call.context.hint("`kr produce --binary` writes the text unchanged");
    }
    line.extend(["--".to_owned(), topic]);
    if let Some(input) = call.context.io.stdin.take() {
        let lines = BufReader::new(input).split(b'\n');
        call.context.io.stdin = Some(Box::new(JsonLines { lines, syntax, current: Cursor::default() }));
    }
    call.context.global.quiet = true;
    call.run(&words(&line)).await
}
