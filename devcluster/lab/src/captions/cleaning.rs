//! Captions about the segments of the partition.

use std::collections::BTreeSet;

use kr_monitor::format::{count, counted};
use kr_wire::ids::Offset;

use crate::cast::BROKERS;
use crate::log_files::LogFiles;
use crate::observed::{Log, Observed};

/// Returns the files of the leader if those of all replicas are as wanted.
fn on_all_replicas(seen: &Observed, is_wanted: impl Fn(&LogFiles) -> bool) -> Option<&LogFiles> {
    let are_alike = BROKERS.iter().all(|broker| is_wanted(seen.files(Log::Partition, *broker)));
    are_alike.then(|| seen.files(Log::Partition, seen.cast.leader))
}

pub(crate) fn segments_roll(seen: &Observed) -> Option<String> {
    let files = on_all_replicas(seen, |files| files.segments.len() > 1)?;
    Some(format!(
        "The log is {}, each a file that is named after its first offset. Only the last one, the active segment, takes \
         writes; when it is full, the log rolls to a new one.",
        counted(files.segments.len() as i64, "segment"),
    ))
}

pub(crate) fn fetch_uses_index(seen: &Observed) -> Option<String> {
    let lookup = seen.lookup.as_ref()?;
    let start = lookup.start()?;
    Some(format!(
        "The names of the files show the segment that starts at offset {}. Its index is sparse and lacks offset {}, so the \
         fetch jumps to the entry before it, offset {} at byte {}, and reads on from there.",
        lookup.segment,
        lookup.wanted,
        start.offset,
        count(start.position as i64),
    ))
}

pub(crate) fn retention_deletes(seen: &Observed) -> Option<String> {
    let files = on_all_replicas(seen, |files| files.offsets().start > Offset::ZERO)?;
    Some(format!(
        "Retention deletes only whole segments, oldest first, so {:.1} MB remain, and the log starts at offset {}. Here it \
         checks every second; Kafka's default is 5 minutes.",
        files.bytes() as f64 / 1e6,
        files.offsets().start,
    ))
}

pub(crate) fn compaction_keeps_keys(seen: &Observed) -> Option<String> {
    let has_each_key_once = |files: &LogFiles| {
        let mut keys = BTreeSet::new();
        let closed = files.segments.iter().rev().skip(1);
        closed.flat_map(|segment| &segment.records).all(|record| keys.insert(record.key()))
    };
    let files = on_all_replicas(seen, has_each_key_once)?;
    let removed = files.removed.iter().filter(|(_, record)| record.offset >= files.offsets().start).count();
    (removed > 0).then(|| {
        format!(
            "Compaction removed {} from the closed segments, and kept each key's newest one among them at its offset. \
             Here the cleaner looks for work every second; Kafka's default is 15s.",
            counted(removed as i64, "record"),
        )
    })
}
