//! Tests that an archive is accepted only as far as it is complete and unchanged.

use std::io::Write;

use kr_client::{StartAt, StopBefore};

use super::Archive;
use super::frame::{EndMark, Frame, FrameWriter};
use crate::batch::tests::batch_of;
use crate::batch::{Piece, Run};
use crate::contents::{Contents, SourceOffset, SourceTopic, partition_of};

fn run(offsets: std::ops::Range<i64>, pieces: &[(&[Run], i64)]) -> Vec<Frame> {
    let topic = SourceTopic { partitions: 1, offsets: [(0, offsets)].into(), ..SourceTopic::default() };
    let contents = Contents { topics: [("t".to_owned(), topic)].into(), ..Contents::default() };
    let records = pieces.iter().map(|(runs, next)| {
        Frame::Records(Piece { partition: partition_of("t", 0), batches: vec![batch_of(runs)], next: *next })
    });
    [Frame::Run(contents)].into_iter().chain(records).chain([Frame::End(EndMark::default())]).collect()
}

fn encoded(frames: impl IntoIterator<Item = Frame>) -> Vec<u8> {
    let mut writer = FrameWriter { output: Vec::new(), position: 0 };
    frames.into_iter().for_each(|frame| writer.write(&frame).unwrap());
    writer.output
}

async fn open(bytes: &[u8]) -> Result<Archive, String> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    Archive::open(file, "a.kra", &mut Vec::new()).await.map_err(|error| format!("{error} {:?}", error.hints))
}

#[tokio::test]
async fn every_cut_and_every_changed_byte_is_detected() {
    let bytes = encoded(run(3..20, &[(&[Run(3, 2), Run(9, 1)], 12), (&[Run(12, 4)], 20)]));
    assert_eq!(open(&bytes).await.unwrap().runs.contents.topics["t"].offsets[&0], 3..20);
    for at in 0..bytes.len() {
        let error = open(&bytes[..at]).await.unwrap_err();
        assert!(error.contains("is incomplete"), "{at}: {error}");
        let mut changed = bytes.clone();
        changed[at] ^= 0x10;
        assert!(open(&changed).await.is_err(), "{at}");
    }
    assert!(open(&bytes.repeat(2)).await.unwrap_err().contains("is damaged"));
}

#[tokio::test]
async fn missing_frame_is_detected() {
    let frames = || run(0..4, &[(&[Run(0, 2)], 2), (&[Run(2, 2)], 4)]);
    let [one, two] = [1, 2].map(|count| encoded(frames().into_iter().take(count)).len());
    let mut bytes = encoded(frames());
    bytes.drain(one..two);
    assert!(open(&bytes).await.unwrap_err().contains(&format!("is damaged after byte {one}")));
}

#[tokio::test]
async fn later_run_extends_the_offsets_and_its_cut_leaves_the_earlier_one() {
    let first = || run(3..6, &[(&[Run(3, 3)], 6)]);
    let bytes = encoded(first().into_iter().chain(run(5..10, &[(&[Run(6, 2)], 8)])));
    let archive = open(&bytes).await.unwrap();
    assert_eq!(archive.runs.contents.topics["t"].offsets[&0], 3..8);
    assert_eq!(archive.incomplete, [partition_of("t", 0)].into());
    let earlier = open(&bytes[..bytes.len() - 1]).await.unwrap();
    assert_eq!(earlier.runs.contents.topics["t"].offsets[&0], 3..6);
    let error = &earlier.damage()[0].message;
    assert!(error.contains(&format!("its first {} bytes", encoded(first()).len())), "{error}");
}

#[tokio::test]
async fn times_select_the_first_records_that_reach_them() {
    let mut archive = open(&encoded(run(3..20, &[(&[Run(3, 2), Run(9, 4)], 20)]))).await.unwrap();
    let mut contents = archive.runs.contents.clone();
    archive
        .narrow(&mut contents, StartAt::Timestamp(4500), Some(StopBefore::Timestamp(11_000)))
        .await
        .unwrap();
    assert_eq!(contents.topics["t"].offsets[&0], 9..11);
}

#[tokio::test]
async fn changed_byte_costs_a_salvaged_archive_only_its_frame() {
    let frames = || run(0..6, &[(&[Run(0, 2)], 2), (&[Run(2, 2)], 4), (&[Run(4, 2)], 6)]);
    let [start, end] = [2, 3].map(|count| encoded(frames().into_iter().take(count)).len());
    for at in start..end {
        let (mut file, mut bytes) = (tempfile::tempfile().unwrap(), encoded(frames()));
        bytes[at] ^= 1;
        file.write_all(&bytes).unwrap();
        let archive = Archive::salvage(file, "a.kra", &mut Vec::new()).await.unwrap();
        let (mut records, mut ends) = (archive.records().unwrap(), Vec::new());
        while let Some(piece) = records.next().await.unwrap() {
            ends.push(piece.next);
        }
        assert_eq!((ends, archive.damage().len()), (vec![2, 6], 1), "{at}");
    }
}

#[tokio::test]
async fn two_billion_partitions_are_refused() {
    let topics = [("t".to_owned(), SourceTopic { partitions: i32::MAX, ..SourceTopic::default() })].into();
    let bytes = encoded([Frame::Run(Contents { topics, ..Contents::default() })]);
    assert!(open(&bytes).await.unwrap_err().contains("too many partitions"));
}

#[tokio::test]
async fn repeated_truncations_inside_batches_keep_every_record_once() {
    let mut frames = run(0..8, &[(&[Run(0, 4), Run(6, 2)], 8)]);
    for first_lost in [5, 2] {
        let mut later = run(0..first_lost + 3, &[(&[Run(first_lost, 3)], first_lost + 3)]);
        let Frame::Run(contents) = &mut later[0] else { panic!("a run starts with its contents") };
        contents.topics.get_mut("t").unwrap().lost_from.insert(0, first_lost);
        frames.extend(later);
    }

    let archive = open(&encoded(frames)).await.unwrap();
    let ranges = archive.runs.contents.ranges();
    for (name, offsets, records) in [("t", 0..5, 5), ("t.lost-1", 5..8, 2), ("t.lost-2", 2..8, 5)] {
        let partition = partition_of(name, 0);
        assert_eq!(ranges[&partition], offsets, "{name}");
        assert_eq!(archive.runs.stored(&partition, &offsets).records, records, "{name}");
    }
}

#[tokio::test]
async fn later_run_replaces_only_the_groups_and_configs_that_it_has_read() {
    for has_read_all in [false, true] {
        let (mut first, mut later) = (run(0..2, &[(&[Run(0, 2)], 2)]), run(2..2, &[]));
        let (Frame::Run(old), Frame::Run(new)) = (&mut first[0], &mut later[0]) else {
            panic!("a run starts with its contents")
        };
        let offset = SourceOffset {
            topic: "t".to_owned(),
            partition: 0,
            offset: 1,
            metadata: String::new(),
            is_of_earlier_run: false,
        };
        old.groups.entry("g".to_owned()).or_default().offsets.push(offset);
        old.topics.get_mut("t").unwrap().configs =
            Some([("retention.ms".to_owned(), "-1".to_owned())].into());
        new.has_all_groups = has_read_all;
        new.topics.get_mut("t").unwrap().configs = has_read_all.then(|| [].into());

        let contents = open(&encoded(first.into_iter().chain(later))).await.unwrap().runs.contents;
        assert_eq!(contents.groups.is_empty(), has_read_all);
        assert!(contents.groups.values().all(|group| group.offsets[0].is_of_earlier_run));
        assert_eq!(contents.topics["t"].configs.as_ref().unwrap().is_empty(), has_read_all);
    }
}
