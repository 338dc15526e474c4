//! Archives of `kr copy`, as `--list` and `--salvage` read them. An archive with topics that opens can also be salvaged.
//!
//! Each part of an input is the type of a frame and its payload. With the type `!`, the bytes are inserted as damage.

#![no_main]

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use crc_fast::crc32_iscsi as crc32c;
use kr_client::StartAt;
use kr_copy::archive::Archive;
use kr_copy::{GroupChoice, Selection, Source};

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(64 << 20, input, check));

fn check(input: &[u8]) {
    let mut file = tempfile::tempfile().expect("the disk has room");
    file.write_all(&framed(input)).expect("the disk has room");
    let reopen = || file.try_clone().expect("few files are open");

    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("it needs no resources");
    runtime.block_on(async {
        let complete = Archive::open(reopen(), "a.kra", &mut Vec::new()).await;
        let salvaged = Archive::salvage(reopen(), "a.kra", &mut Vec::new()).await;
        let has_topics = complete.as_ref().is_ok_and(|archive| !archive.contents().topics.is_empty());
        assert!(salvaged.is_ok() || !has_topics, "{salvaged:?}");

        for (archive, start) in [(complete, StartAt::Timestamp(1)), (salvaged, StartAt::Earliest)] {
            let Ok(archive) = archive else { continue };
            if let Ok(source) = Source::of_archive(archive, &|_| true, selection(start)).await {
                source.list(&mut Vec::new());
            }
        }
    });
}

fn framed(input: &[u8]) -> Vec<u8> {
    let mut archive = b"\x89KRA\r\n\x1a\n\x01".to_vec();
    for (&kind, payload) in kr_fuzz::parts(input).filter_map(<[u8]>::split_first) {
        if kind != b'!' {
            let header =
                [&[kind][..], &(payload.len() as u32).to_be_bytes(), &crc32c(payload).to_be_bytes()].concat();
            let checksum = crc32c(&[&(archive.len() as u64).to_be_bytes()[..], &header].concat());
            archive.extend(header.into_iter().chain(checksum.to_be_bytes()));
        }
        archive.extend(payload);
    }
    archive
}

fn selection(start: StartAt) -> Selection {
    Selection {
        start,
        stop: None,
        partitions: Vec::new(),
        filter: None,
        tail: None,
        groups: GroupChoice::All,
        rate: None,
        text: String::new(),
        excluded_configs: Vec::new(),
        has_schemas: true,
        codec: None,
        verifies: false,
        is_strict: false,
        transaction_wait: Duration::ZERO,
        temp_dir: PathBuf::new(),
    }
}
