//! Exports the listed records as CSV and JSON, oldest first, and decoded if the list is.

use kr_client::Header;
use kr_records::display::{Content, FoundRecord};
use kr_records::json::{self, JsonStyle};

use super::table::line;
use crate::model::records::RecordBrowser;

pub(super) const COLUMNS: [&str; 9] = [
    "topic",
    "partition",
    "offset",
    "timestamp",
    "key",
    "key_encoding",
    "value",
    "value_encoding",
    "headers",
];

fn records(browser: &RecordBrowser) -> impl Iterator<Item = &FoundRecord> {
    browser.found().into_iter().flat_map(|found| &found.records).map(|record| &**record)
}

/// Returns an array of the objects of `kr consume -J`, which `kr produce -J` accepts.
pub fn json(browser: &RecordBrowser) -> Option<String> {
    let object = |record: &FoundRecord| {
        let mut text = Vec::new();
        json::write(&mut text, &record.borrow(), &record.decoded, JsonStyle::default()).ok()?;
        Some(str::from_utf8(&text).ok()?.trim_end().to_owned())
    };
    let objects: Vec<String> = records(browser).map(object).collect::<Option<_>>()?;
    Some(format!("[\n{}\n]\n", objects.join(",\n")))
}

/// Returns CSV (RFC 4180). Bytes that are not text are in base64.
pub fn csv(browser: &RecordBrowser) -> String {
    let mut text = String::new();
    line(&mut text, COLUMNS.into_iter().map(str::to_owned));
    for record in records(browser) {
        let time = record.timestamp_ms.and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        let time = time.map(|time| time.to_string()).unwrap_or_default();
        let position =
            [record.topic.to_string(), record.partition.to_string(), record.offset.to_string(), time];
        let (key, value) = record.contents();
        let headers = record.headers.iter().map(header).collect::<Vec<_>>().join(",");
        line(&mut text, position.into_iter().chain(fields(&key)).chain(fields(&value)).chain([headers]));
    }
    text
}

/// Returns a key or value, and the name of its encoding.
fn fields(content: &Content<'_>) -> [String; 2] {
    let encoding = match content {
        Content::Null => "null",
        Content::Text(_) => "text",
        Content::Binary(_) => "base64",
    };
    [content.to_text().unwrap_or_default(), encoding.to_owned()]
}

fn header(Header { key, value }: &Header) -> String {
    let value = Content::of(value.as_deref()).to_text().unwrap_or_default();
    format!("{}={value}", String::from_utf8_lossy(key))
}
