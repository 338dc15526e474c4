//! Filters, formats and templates, and the records that they read and write. A record survives its JSON form.
//!
//! The parts of an input are a filter or a format, and data.

#![no_main]

use bytes::Bytes;
use jiff::Timestamp;
use kr_client::consume::LogMarks;
use kr_client::{BatchFacts, ConsumedRecord, Header, RecordRef};
use kr_records::filter::{Filter, Query, RecordPath};
use kr_records::format::read::{Found, RecordReader};
use kr_records::format::write::{DataStyle, RecordWriter, Subject};
use kr_records::json::{self, JsonStyle};
use kr_records::load::template::Template;
use kr_records::schemas::DecodedRecord;
use kr_wire::ids::{Offset, PartitionId};

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(128 << 20, input, check));

fn check(input: &[u8]) {
    let [text, data] = kr_fuzz::first_parts(input);
    let Ok(text) = str::from_utf8(text) else { return };
    let bytes = Bytes::copy_from_slice(data);
    let record = ConsumedRecord {
        topic: "orders".into(),
        partition: PartitionId(2),
        offset: Offset(17),
        timestamp_ms: data.first_chunk().map(|time| i64::from_be_bytes(*time)).filter(|time| *time >= 0),
        batch: BatchFacts::default(),
        key: (data.len() % 2 == 1).then(|| bytes.clone()),
        value: Some(bytes.clone()),
        headers: vec![
            Header { key: "trace".into(), value: Some(bytes.clone()) },
            Header { key: bytes, value: None },
        ],
    };

    check_filter(text, &record.borrow());
    check_output(text, &record.borrow());
    check_input(text, data);
    check_json(&record);
    _ = (text.parse::<Template>(), json::read(data, Some(&record.topic)));
}

fn check_filter(text: &str, record: &RecordRef<'_>) {
    let decoded = DecodedRecord::default();
    let holds = |text: &str| Some(Filter::parse(text, Timestamp::UNIX_EPOCH).ok()?.holds(record, &decoded));
    if let Some(result) = holds(text) {
        assert_ne!(holds(&format!("not ({text})")), Some(result));
    }

    // The screen shows the expression of a search as a command.
    if let Ok(query) = Query::parse(text, Timestamp::UNIX_EPOCH) {
        assert_eq!(holds(&query.expression), Some(query.filter.holds(record, &decoded)));
        let mut missing = query.filter.missing_paths();
        missing.observe(record, &decoded);
        missing.notes().for_each(drop);
    }
    if let Some(path) = RecordPath::parse(text) {
        path.json(record, &decoded);
        assert_eq!(RecordPath::parse(&path.to_string()), Some(path));
    }
}

fn check_output(format: &str, record: &RecordRef<'_>) {
    let on_terminal =
        DataStyle { for_terminal: true, decodes_headers: true, shows_null: true, truncate: Some(9) };
    for style in [DataStyle::default(), on_terminal] {
        let Ok(writer) = RecordWriter::parse(format, style) else { return };
        let subject =
            Subject { record, decoded: &DecodedRecord::default(), marks: LogMarks::default(), count: 3 };
        writer.write(&mut Vec::new(), subject);
    }
}

fn check_input(format: &str, data: &[u8]) {
    let Ok(reader) = RecordReader::parse(format) else { return };
    for is_all in [false, true] {
        if let Ok(Found::Record(_, length) | Found::Blank(length)) = reader.read(data, is_all) {
            // Without progress, `kr produce` would write records forever.
            assert!(data.is_empty() || (1..=data.len()).contains(&length), "{length} bytes were read");
        }
    }
}

fn check_json(record: &ConsumedRecord) {
    let mut line = Vec::new();
    json::write(&mut line, &record.borrow(), &DecodedRecord::default(), JsonStyle::default())
        .expect("it is written to memory");
    let (again, _) = json::read(&line, None).expect("our own JSON is valid");
    assert_eq!((&again.key, &again.value, &again.headers), (&record.key, &record.value, &record.headers));
}
