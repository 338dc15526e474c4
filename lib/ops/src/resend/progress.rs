//! Progress in one partition, stored as a committed offset.
//!
//! The offset is that of the first record that is not done, so the lag of the group shows if records are left. The
//! metadata has the state of the later offsets, as runs of a length and a letter: `kr-resend/1 100 2n3du` means that
//! 100 and 101 are new, 102 to 104 are done, and 105 is unconfirmed. This is a stored format.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_client::admin::{CommittedOffset, NewOffset};
use kr_wire::ids::Offset;

/// Start of the metadata, with the version of its format.
const PREFIX: &str = "kr-resend/1";

/// State of an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// The record was not sent.
    New,
    /// The record may have been sent.
    Unconfirmed,
    /// The record was sent or skipped, or the offset has no record.
    Done,
}

const LETTERS: [(Mark, char); 3] = [(Mark::New, 'n'), (Mark::Unconfirmed, 'u'), (Mark::Done, 'd')];

/// State of all offsets of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Offsets at which the state changes. Those before the first are done, and the last one starts the new ones.
    changes: BTreeMap<Offset, Mark>,
}

impl Progress {
    /// Creates the progress in which exactly the offsets before `start` are done.
    pub fn starting_at(start: Offset) -> Self {
        Self { changes: BTreeMap::from([(start, Mark::New)]) }
    }

    /// Reads a committed offset. Metadata of other programs or for another offset is ignored, as after a reset.
    pub fn of(committed: Option<&CommittedOffset>) -> Self {
        let Some(CommittedOffset { offset, metadata, .. }) = committed else {
            return Self::starting_at(Offset::ZERO);
        };
        let runs = metadata.strip_prefix(&format!("{PREFIX} {offset} "));
        runs.and_then(|runs| Self::parse(*offset, runs)).unwrap_or_else(|| Self::starting_at(*offset))
    }

    fn parse(mut from: Offset, runs: &str) -> Option<Self> {
        let mut progress = Self::starting_at(from);
        for run in runs.split_inclusive(|c: char| !c.is_ascii_digit()) {
            let (mark, digits) =
                LETTERS.into_iter().find_map(|(mark, letter)| Some((mark, run.strip_suffix(letter)?)))?;
            let until =
                Offset(from.0.checked_add(if digits.is_empty() { 1 } else { digits.parse().ok()? })?);
            progress.set(from..until, mark);
            from = until;
        }
        Some(progress)
    }

    /// Returns the offset to commit.
    pub fn to_commit(&self) -> NewOffset {
        NewOffset { metadata: metadata_of(self.start(), &mut self.runs()), ..NewOffset::of(self.start()) }
    }

    /// Returns the first offset that is not done.
    pub fn start(&self) -> Offset {
        self.changes.keys().next().copied().unwrap_or(Offset::ZERO)
    }

    /// Returns the offsets from [`Progress::start`] to the last one that is not new, divided by their state.
    pub fn runs(&self) -> impl Iterator<Item = (Range<Offset>, Mark)> {
        self.changes
            .iter()
            .zip(self.changes.keys().skip(1))
            .map(|((from, mark), until)| (*from..*until, *mark))
    }

    /// Returns the state of an offset.
    pub fn mark(&self, offset: Offset) -> Mark {
        self.changes.range(..=offset).next_back().map_or(Mark::Done, |(_, mark)| *mark)
    }

    /// Sets the state of offsets.
    pub fn set(&mut self, offsets: Range<Offset>, mark: Mark) {
        if offsets.is_empty() {
            return;
        }

        let before = self.mark(offsets.start - 1);
        let after = self.mark(offsets.end);
        while let Some((&inside, _)) = self.changes.range(offsets.start..=offsets.end).next() {
            self.changes.remove(&inside);
        }

        if before != mark {
            self.changes.insert(offsets.start, mark);
        }
        if after != mark {
            self.changes.insert(offsets.end, after);
        }
    }
}

/// Returns the metadata of a commit for a copy of the partition, in which `translate` finds each offset. Metadata of
/// other programs stays unchanged.
pub fn translate_metadata(offset: i64, metadata: &str, translate: &mut dyn FnMut(i64) -> i64) -> String {
    let runs = metadata.strip_prefix(&format!("{PREFIX} {offset} "));
    let Some(progress) = runs.and_then(|runs| Progress::parse(Offset(offset), runs)) else {
        return metadata.to_owned();
    };
    let mut moved = |offset: Offset| Offset(translate(offset.0));
    let start = moved(Offset(offset));
    metadata_of(start, &mut progress.runs().map(|(run, mark)| (moved(run.start)..moved(run.end), mark)))
}

/// Encodes consecutive runs that begin at `start`.
fn metadata_of(start: Offset, runs: &mut dyn Iterator<Item = (Range<Offset>, Mark)>) -> String {
    let run = |(offsets, mark): (Range<Offset>, Mark)| {
        let letter = LETTERS.into_iter().find(|(known, _)| *known == mark).map_or('n', |(_, letter)| letter);
        match offsets.end.0 - offsets.start.0 {
            1 => letter.to_string(),
            length => format!("{length}{letter}"),
        }
    };
    let runs: String = runs.filter(|(offsets, _)| !offsets.is_empty()).map(run).collect();
    if runs.is_empty() { runs } else { format!("{PREFIX} {start} {runs}") }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn stored(offset: i64, metadata: &str) -> Progress {
        let metadata = metadata.to_owned();
        Progress::of(Some(&CommittedOffset {
            offset: Offset(offset),
            leader_epoch: None,
            metadata,
            lag: None,
        }))
    }

    #[test]
    fn committed_offset_stays_before_the_first_record_that_is_left() {
        let mut progress = Progress::starting_at(Offset(100));
        progress.set(Offset(102)..Offset(105), Mark::Done);
        progress.set(Offset(105)..Offset(106), Mark::Unconfirmed);
        let NewOffset { offset, metadata, .. } = progress.to_commit();
        assert_eq!((offset.0, metadata.as_str()), (100, "kr-resend/1 100 2n3du"));
        progress.set(Offset(100)..Offset(102), Mark::Done);
        progress.set(Offset(105)..Offset(106), Mark::Done);
        assert_eq!(progress.to_commit(), NewOffset::of(Offset(106)));
    }

    #[test]
    fn foreign_or_outdated_metadata_is_ignored() {
        for metadata in
            ["host-3", "kr-resend/1 9 nd", "kr-resend/1 7 nd3", "kr-resend/1 7 9223372036854775807d"]
        {
            assert_eq!(stored(7, metadata), Progress::starting_at(Offset(7)), "{metadata}");
        }
    }

    #[test]
    fn metadata_follows_the_offsets_of_a_copy() {
        let translated =
            |metadata| translate_metadata(100, metadata, &mut |offset| offset - 90 - i64::from(offset > 103));
        assert_eq!(["kr-resend/1 100 2n3du", "host-3"].map(translated), ["kr-resend/1 10 2n2du", "host-3"]);
    }

    proptest! {
        #[test]
        fn stored_progress_equals_a_list_of_marks(sets in prop::collection::vec((0..30_usize, 0..8_usize, 0..3_usize), 0..20)) {
            let (mut progress, mut marks) = (Progress::of(None), [Mark::New; 40]);
            let offset = |index: usize| Offset(index.try_into().unwrap());
            for (from, length, mark) in sets {
                progress.set(offset(from)..offset(from + length), LETTERS[mark].0);
                marks[from..from + length].fill(LETTERS[mark].0);
            }
            let commit = progress.to_commit();
            prop_assert_eq!(&stored(commit.offset.0, &commit.metadata), &progress);
            prop_assert_eq!(std::array::from_fn(|index| progress.mark(offset(index))), marks);
            prop_assert_eq!(Some(commit.offset), marks.iter().position(|mark| *mark != Mark::Done).map(offset));
        }
    }
}
