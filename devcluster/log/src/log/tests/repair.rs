//! Tests of opening a cleanly closed log whose other files are damaged or missing.

use super::*;
use crate::epoch_cache::EpochStart;

/// Everything that clients and followers learn from a log.
#[derive(Debug, PartialEq)]
struct Answers {
    records: Vec<(i64, String)>,
    aborted: Vec<AbortedTransaction>,
    producers: Vec<ProducerView>,
    epochs: Vec<EpochStart>,
    by_timestamp: Vec<Option<FoundTimestamp>>,
}

fn answers(log: &Log) -> Answers {
    let end = log.end_offset();
    Answers {
        records: records(log, Offset(0)),
        aborted: log.aborted_transactions(Offset(0), end).unwrap(),
        producers: log.producers(),
        epochs: log.epochs().entries().to_vec(),
        by_timestamp: (0..=end.0).map(|n| log.offset_for_timestamp(NOW_MS + n, end).unwrap()).collect(),
    }
}

/// Writes and closes a log with several segments, two epochs, and transactions that overlap and span segments.
fn closed(rounds: i32) -> (MemDisk, Answers) {
    let disk = MemDisk::new(0);
    let mut log = open(&disk, small());
    for round in 0..rounds {
        produce(&mut log, &sequenced(1, round, 1, true));
        produce(&mut log, &sequenced(2, round, 1, true));
        fill(&mut log, 2);
        end_transaction(&mut log, 1, false);
        end_transaction(&mut log, 2, round == 1);
    }
    log.append_as_leader(&small_batch(log.end_offset().0), LeaderEpoch(2), Origin::Client, now()).unwrap();
    let expected = answers(&log);
    log.close(true).unwrap();
    (disk, expected)
}

/// Returns damaged forms of a file. `None` is a missing file.
fn damaged_forms(content: &[u8]) -> Vec<Option<Vec<u8>>> {
    let shortened = (0..content.len()).map(|length| content[..length].to_vec());
    let others = [
        vec![0; content.len()],
        vec![0xff; content.len()],
        [content, b"garbage"].concat(),
        content.repeat(2),
    ];
    shortened.chain(others).map(Some).chain([None]).collect()
}

#[test]
fn damaged_or_missing_side_file_changes_no_answer() {
    for rounds in [1, 4] {
        let (disk, expected) = closed(rounds);
        assert!(!expected.aborted.is_empty());
        assert_eq!(answers(&reopen_cleanly(&disk, small())), expected);
        for name in
            names(&disk).iter().filter(|name| !name.ends_with(".log") && *name != "partition.metadata")
        {
            let path = Path::new(DIR).join(name);
            for form in damaged_forms(&disk.read(&path).unwrap()) {
                let disk = disk.fork();
                match &form {
                    Some(content) => disk.put(&path, content, true).unwrap(),
                    None => disk.remove_file(&path).unwrap(),
                }
                let open = OpenLog { clean: true, tail: TailCache::new(0, 0), ..options(&disk, small()) };
                let (log, _) = Log::open(open).unwrap();
                assert_eq!(answers(&log), expected, "{name} as {form:?}");
                log.close(true).unwrap();
                assert_eq!(answers(&reopen_cleanly(&disk, small())), expected, "{name} as {form:?}, again");
            }
        }
    }
}

#[test]
fn rebuilt_transaction_index_is_reported() {
    let (disk, _) = closed(1);
    let path = Path::new(DIR).join("00000000000000000000.txnindex");
    let content = disk.read(&path).unwrap();
    disk.put(&path, &content[..content.len() - 5], true).unwrap();
    let (_, recovered) = Log::open(OpenLog { clean: true, ..options(&disk, small()) }).unwrap();
    assert_eq!(disk.read(&path).unwrap(), content);
    assert_eq!(recovered.repaired, [path]);
}

#[test]
fn leader_epochs_that_lack_the_last_epoch_are_rebuilt() {
    let (disk, expected) = closed(4);
    disk.put(&Path::new(DIR).join("leader-epoch-checkpoint"), b"0\n1\n1 0\n", true).unwrap();
    let (log, _) = Log::open(OpenLog { clean: true, ..options(&disk, small()) }).unwrap();
    assert_eq!(answers(&log), expected);
}
