//! Record batches of all formats and codecs, and the records of internal topics. Rewriting a batch keeps its records.
//!
//! An input has batches. Its first two parts are also read as the key and the value of an internal record.

#![no_main]

use kr_wire::batch::{self, Batch, Batches, Limit, Payload};
use kr_wire::control::ControlRecord;
use kr_wire::group_records::GroupRecord;
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::share_records::ShareRecord;
use kr_wire::txn_records::TxnRecord;

const LIMIT: Limit = Limit { max_bytes: 1 << 16 };

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(32 << 20, input, check));

fn check(input: &[u8]) {
    let [key, value] = kr_fuzz::first_parts(input);
    check_internal_record(key, value);

    let mut bytes = input.to_vec();
    kr_fuzz::seal_batches(&mut bytes);
    for batch in Batches::of_any_format(&bytes).flatten() {
        _ = (batch.verify_crc(), batch.header.next_offset(), batch.header.last_sequence());
        let Ok(payload) = batch.payload(LIMIT) else { continue };
        for record in payload.records().flatten() {
            assert_eq!(record.headers.len(), record.headers.clone().count());
            check_internal_record(record.key.unwrap_or_default(), record.value.unwrap_or_default());
        }
        check_compaction(&batch, &payload);
    }
}

/// Keeps every other record, as the cleaner might.
fn check_compaction(batch: &Batch<'_>, payload: &Payload<'_>) {
    let Ok(batch) = Batch::parse(batch.bytes()) else { return };
    let Ok(rewritten) = batch::retain(&batch, payload, None, |index| index % 2 == 0) else { return };
    let rewritten = Batch::parse(&rewritten).expect("the rewritten batch is valid");
    rewritten.verify_crc().expect("the rewritten batch is sealed");

    let kept = rewritten.payload(Limit::default()).expect("the rewritten batch is valid");
    let [expected, actual] = [(payload, 2), (&kept, 1)].map(|(payload, step)| {
        let records = payload.records().flatten().step_by(step);
        Vec::from_iter(
            records
                .map(|one| (one.offset, one.timestamp_ms, one.key, one.value, Vec::from_iter(one.headers))),
        )
    });
    assert_eq!(actual, expected);
}

fn check_internal_record(key: &[u8], value: &[u8]) {
    _ = GroupRecord::decode(key, Some(value)).ok().flatten().map(|record| record.show());
    _ = TxnRecord::decode(key, Some(value)).ok().flatten().map(|record| record.show());
    _ = ShareRecord::decode(key, Some(value)).ok().flatten().map(|record| record.show());

    if let Ok(record) = ControlRecord::decode(Some(key), Some(value)) {
        let (key, value) = record.encode();
        assert_eq!(ControlRecord::decode(Some(&key), Some(&value)), Ok(record));
    }
    if let Ok((record, version)) = MetadataRecord::decode(value) {
        record.show();
        let written = record.encode(version);
        assert_eq!(MetadataRecord::decode(&written).map(|(again, _)| again.encode(version)), Ok(written));
    }
}
