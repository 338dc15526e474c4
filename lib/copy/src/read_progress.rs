//! Progress of a step that reads partitions, for the progress bar.

use kr_client::admin::TopicPartition;
use kr_ops::observer::{Event, Observer, StepProgress};

use crate::contents::Ranges;
use crate::tally::length;

/// Progress of a reader.
#[derive(Debug, Default)]
pub(crate) struct ReadProgress {
    label: &'static str,
    /// Offsets that are left in each partition.
    left: Ranges,
    total_offsets: u64,
    read_offsets: u64,
    read_bytes: u64,
}

impl ReadProgress {
    pub fn new(label: &'static str, ranges: &Ranges) -> Self {
        let total_offsets = ranges.values().map(length).sum();
        Self { label, left: ranges.clone(), total_offsets, ..Self::default() }
    }

    /// Reports that a partition was read up to the offset `next`, with this many further bytes.
    pub fn advance(
        &mut self,
        partition: &TopicPartition,
        next: i64,
        bytes: usize,
        observer: &mut dyn Observer,
    ) {
        if let Some(left) = self.left.get_mut(partition) {
            self.read_offsets += length(&(left.start..next));
            left.start = next;
        }
        self.read_bytes += bytes as u64;

        // The size of the remainder is unknown, so it is extrapolated.
        let total = self.read_bytes as f64 * self.total_offsets as f64 / self.read_offsets.max(1) as f64;
        observer.notify(Event::Progress(StepProgress {
            label: self.label,
            done: self.read_bytes,
            total: total as u64,
            state: String::new(),
        }));
    }
}
