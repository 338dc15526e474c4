//! Tests with corrupt data from peers and disks: decoders of stored formats never panic, and decompression stays within
//! its memory limit.

use std::io::Write;

use kr_wire::batch::{self, Batch, BatchBuilder, BatchError, Batches, Limit, TimestampType};
use kr_wire::compression::{self, Codec, CompressionError};
use kr_wire::control::{self, ControlRecord};
use kr_wire::group_records::GroupRecord;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::producer_snapshot;
use kr_wire::quorum_state::QuorumState;
use kr_wire::share_records::ShareRecord;
use kr_wire::txn_records::TxnRecord;
use proptest::collection::vec;
use proptest::prelude::{Strategy, any, prop, prop_oneof, proptest};
use proptest::prop_assert_eq;

const SMALL: Limit = Limit { max_bytes: 1 << 20 };

/// Reads all batches and records in the data, as a log does when it is opened.
fn walk(bytes: &[u8]) {
    let mut walk = Batches::new(bytes);
    for batch in walk.by_ref() {
        let Ok(batch) = batch else { continue };
        let _ = batch.verify_crc();
        let _ = (batch.header.next_offset(), batch.header.last_sequence(), batch.range());
        let Ok(payload) = batch.payload(SMALL) else { continue };
        for record in payload.records().flatten() {
            let _ = ControlRecord::decode(record.key, record.value);
            assert_eq!(record.headers.len(), record.headers.clone().count());
        }
    }
    assert!(walk.position() <= bytes.len());
}

fn patch(bytes: &[u8]) {
    let mut copy = bytes.to_vec();
    let _ = batch::set_base_offset(&mut copy, Offset(5));
    let _ = batch::set_leader_epoch(&mut copy, LeaderEpoch(5));
    let _ = batch::set_max_timestamp(&mut copy, TimestampType::LogAppendTime, 5);
}

fn valid_batch(codec: Codec) -> Vec<u8> {
    let mut builder = BatchBuilder::new(Offset(0)).codec(codec);
    for i in 0..20u8 {
        builder.push(i64::from(i), Some(&[i; 4]), Some(&[i; 40]), &[("name", Some(&[i]))]);
    }
    builder.build().to_vec()
}

/// Generates a batch with up to five changed bytes, which may also be truncated. The CRC is not recomputed.
fn damaged_batch() -> impl Strategy<Value = Vec<u8>> {
    let codec = prop::sample::select(Codec::ALL.to_vec());
    let changes = vec((any::<prop::sample::Index>(), any::<u8>()), 0..6);
    (codec, changes, any::<prop::sample::Index>(), any::<bool>()).prop_map(|(codec, changes, end, cut)| {
        let mut bytes = valid_batch(codec);
        for (at, value) in changes {
            let at = at.index(bytes.len());
            bytes[at] = value;
        }
        if cut {
            bytes.truncate(end.index(bytes.len()));
        }
        bytes
    })
}

/// Generates arbitrary bytes, with or without a plausible header.
fn record_bytes() -> impl Strategy<Value = Vec<u8>> {
    let metadata = (0u8..30, 0u8..4, vec(any::<u8>(), 0..200))
        .prop_map(|(type_id, version, body)| [vec![1, type_id, version], body].concat());
    let coordinator =
        (0u8..25, vec(any::<u8>(), 0..200)).prop_map(|(type_id, body)| [vec![0, type_id], body].concat());
    prop_oneof![vec(any::<u8>(), 0..300), metadata, coordinator]
}

proptest! {
    #[test]
    fn arbitrary_bytes_do_not_panic_the_batch_parser(bytes in vec(any::<u8>(), 0..400)) {
        walk(&bytes);
        patch(&bytes);
        let _ = producer_snapshot::decode(&bytes);
        let _ = QuorumState::parse(&String::from_utf8_lossy(&bytes));
        for codec in Codec::ALL {
            let _ = compression::decompress(codec, &bytes, SMALL);
        }
    }

    #[test]
    fn corrupt_batches_are_read_without_a_panic(bytes in damaged_batch()) {
        walk(&bytes);
        patch(&bytes);
    }

    #[test]
    fn arbitrary_bytes_do_not_panic_the_record_decoders(key in record_bytes(), value in record_bytes()) {
        let _ = GroupRecord::decode(&key, Some(&value));
        let _ = TxnRecord::decode(&key, Some(&value));
        let _ = ShareRecord::decode(&key, Some(&value));
        let _ = ControlRecord::decode(Some(&key), Some(&value));
        let _ = control::control_type(&key);
        if let Ok((record, version)) = MetadataRecord::decode(&value) {
            let again = MetadataRecord::decode(&record.encode(version)).map(|(record, _)| record);
            // NaN is unequal to itself, so the text is compared.
            prop_assert_eq!(format!("{again:?}"), format!("Ok({record:?})"));
        }
    }

    #[test]
    fn arbitrary_text_does_not_panic_the_quorum_state_parser(text in r#"\{("[a-zA-Z_]{0,12}":("[A-Z]*"|-?[0-9]{1,20}|null|\[\{?),?)*\}?"#) {
        let _ = QuorumState::parse(&text);
    }
}

#[test]
fn payload_above_the_decompression_limit_is_rejected() {
    let bytes = valid_batch(Codec::Gzip);
    let limit = Limit { max_bytes: 10 };
    let error = Batch::parse(&bytes).unwrap().payload(limit).unwrap_err();
    assert_eq!(error, BatchError::Compression(CompressionError::TooLarge { codec: Codec::Gzip, limit: 10 }));
}

/// A gibibyte of zeros in each codec that gets it below a megabyte, and in zstd below 33 KiB.
#[test]
fn decompression_bombs_are_rejected_with_bounded_memory() {
    let mut bombs: Vec<(Codec, Vec<u8>)> = Vec::new();
    let piece = vec![0; 1 << 20];
    let mut zstd = zstd::Encoder::new(Vec::new(), 19).unwrap();
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    for _ in 0..1 << 10 {
        zstd.write_all(&piece).unwrap();
    }
    for _ in 0..128 {
        gzip.write_all(&piece).unwrap();
    }
    bombs.push((Codec::Zstd, zstd.finish().unwrap()));
    bombs.push((Codec::Gzip, gzip.finish().unwrap()));
    assert!(bombs[0].1.len() < 34 << 10, "{}", bombs[0].1.len());
    let limit = Limit { max_bytes: 16 << 20 };
    let before = peak_kib();
    for (codec, bomb) in &bombs {
        let error = compression::decompress(*codec, bomb, limit).unwrap_err();
        assert_eq!(error, CompressionError::TooLarge { codec: *codec, limit: 16 << 20 });
    }
    let grown = peak_kib() - before;
    assert!(grown < 100 << 10, "decompressing to 16 MiB took {grown} KiB");
}

/// Returns the peak resident memory of this process.
fn peak_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.and_then(|line| line.split_whitespace().next()).and_then(|kib| kib.parse().ok()).unwrap_or(0)
}
