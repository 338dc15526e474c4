//! Finding about consumers that commit after each record.
//!
//! A loop that commits the offset of each record advances by one. A loop that calls `commitSync()` for each record
//! commits the end of the same poll again and again. Commits on a timer can do both, but not in quick succession.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use kr_text::duration::show_duration;
use kr_wire::messages::OffsetCommitRequest;
use kr_wire::time::{Mono, Now};

use super::report::{ClientFinding, FindingKind};
use super::shortened;
use super::windows::Peak;

/// Number of such commits in a row that make a finding.
const COMMITS_IN_A_ROW: usize = 10;
/// Maximum pause before a commit that advances by one record. The timers of all libraries wait a second or more.
const SINGLE_RECORD_PAUSE: Duration = Duration::from_millis(500);
/// Maximum pause before a commit that repeats its offsets. An idle loop that commits after each poll waits longer.
const REPETITION_PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of partitions whose offsets are remembered for a client.
const MAX_PARTITIONS: usize = 1024;

/// Commits of one client.
#[derive(Debug, Default)]
pub(super) struct Commits {
    /// Last offset by the hash of group, topic and partition.
    offsets: HashMap<u64, i64>,
    /// Longest run with its group.
    longest: Option<(Peak, String)>,
}

/// Commits in a row on one connection.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CommitRun {
    count: usize,
    start: Mono,
    last: Mono,
}

impl Commits {
    /// Counts a commit that has succeeded.
    pub(super) fn add(&mut self, request: &OffsetCommitRequest, run: &mut CommitRun, now: Now) {
        let pause = now.mono - std::mem::replace(&mut run.last, now.mono);
        let is_per_record = match self.advance(request) {
            // The first commit of a partition has nothing to compare with.
            None => return,
            Some(0) => pause <= REPETITION_PAUSE,
            Some(1) => pause <= SINGLE_RECORD_PAUSE,
            Some(_) => false,
        };
        if !is_per_record {
            run.count = 0;
            return;
        }
        if run.count == 0 {
            run.start = now.mono;
        }
        run.count += 1;
        match &mut self.longest {
            _ if run.count < COMMITS_IN_A_ROW => {}
            Some((peak, _)) if peak.count > run.count => peak.last = now,
            longest => {
                let peak = Peak { count: run.count, span: now.mono - run.start, last: now };
                *longest = Some((peak, shortened(&request.group_id)));
            }
        }
    }

    /// Stores the offsets. Returns the distance that they have moved in total, if any of them was known.
    fn advance(&mut self, request: &OffsetCommitRequest) -> Option<u64> {
        let mut total = None;
        for topic in &request.topics {
            for partition in &topic.partitions {
                let name = (
                    request.group_id.as_str(),
                    topic.name.as_str(),
                    topic.topic_id,
                    partition.partition_index,
                );
                let key = BuildHasherDefault::<DefaultHasher>::default().hash_one(name);
                if self.offsets.len() >= MAX_PARTITIONS && !self.offsets.contains_key(&key) {
                    self.offsets.clear();
                }
                if let Some(before) = self.offsets.insert(key, partition.committed_offset) {
                    total =
                        Some(before.abs_diff(partition.committed_offset).saturating_add(total.unwrap_or(0)));
                }
            }
        }
        total
    }

    pub(super) fn finding(&self) -> Option<ClientFinding> {
        let (peak, group) = self.longest.as_ref()?;
        Some(ClientFinding {
            id: FindingKind::CommitPerRecord,
            evidence: format!(
                "{} commits in a row within {} each advanced group \"{group}\" by at most one record",
                peak.count,
                show_duration(peak.span)
            ),
            advice: "each commit is a replicated write, which limits the throughput; \
                     commit after a batch of records or on a timer"
                .to_owned(),
            last_seen_ms: peak.last.wall_ms,
        })
    }
}
