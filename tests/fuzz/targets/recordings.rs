//! Recordings of `kr tui`: their entries are decoded and applied, and the state at the end is diagnosed.
//!
//! Each part of an input has the uncompressed entries of one frame.

#![no_main]

use std::io::Write;

use kr_monitor::recording;
use kr_monitor::recording::playback::PlaybackPosition;
use kr_monitor::snapshot::Time;

const START_MS: i64 = 1_795_221_600_000;
/// Start of a zstd stream with a window of 128 KiB.
const ZSTD_HEADER: &[u8] = b"\x28\xb5\x2f\xfd\x00\x38";

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(64 << 20, input, check));

fn check(input: &[u8]) {
    let mut file = tempfile::NamedTempFile::new().expect("the disk has room");
    file.write_all(&framed(input)).expect("the disk has room");
    let mut buffer = recording::read(file.path()).expect("the frames are valid").buffer;
    _ = buffer.state_at(PlaybackPosition::at(Time(START_MS)));

    // After an error, the reader returns the entries before the damage, and continues with the next frame.
    let mut reader = buffer.head();
    while !matches!(reader.read(&buffer), Ok(None)) {}
    reader.state.cluster_state.settle();
}

fn framed(input: &[u8]) -> Vec<u8> {
    let mut file = b"KRS\x02".to_vec();
    for (index, entries) in kr_fuzz::parts(input).enumerate() {
        let time = (START_MS + 1000 * index as i64).to_le_bytes();
        let (kind, header) = if index == 0 { (1, ZSTD_HEADER) } else { (0, &[][..]) };
        let raw_block = &(entries.len() << 3).to_le_bytes()[..3];
        let frame = [&[kind][..], &time, &time, &[0; 8], header, raw_block, entries].concat();
        file.extend(
            [&(frame.len() as u32).to_le_bytes()[..], &crc_fast::crc32_iscsi(&frame).to_le_bytes(), &frame]
                .concat(),
        );
    }
    file
}
