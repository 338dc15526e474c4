//! Decides which logs are closed without their indexes, producer snapshot and leader epochs.
//!
//! Creating these four files costs more than reading a small segment. A segment without an offset index is recovered from its
//! batches even after a clean shutdown, also by Apache Kafka.

/// Number of written logs up to which all get their files, so that an ordinary cluster looks like Kafka's.
const COMPLETE_LOGS_MAX: usize = 200;

/// Size up to which recovering a segment costs less than creating and reading its other files.
const SMALL_SEGMENT_BYTES: u64 = 512 << 10;

/// Files that a log gets when it is closed together with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Closing {
    /// Every log gets all files.
    Complete,
    /// Small logs keep only their batches.
    Brief,
}

/// Files of a log on the disk.
#[derive(Clone, Copy, Debug, Default)]
pub struct LogShape {
    /// Number of segments.
    pub segments: usize,
    /// Size of all segments in bytes.
    pub bytes: u64,
    /// True if there is an offset index, which would be trusted although it may be outdated.
    pub has_index: bool,
}

impl Closing {
    /// Returns the way to close this number of logs.
    pub fn for_logs(count: usize) -> Self {
        if count > COMPLETE_LOGS_MAX { Self::Brief } else { Self::Complete }
    }

    /// Returns true if a log gets no further files. The batches of one segment determine all of them.
    pub fn skips(self, log: LogShape) -> bool {
        self == Self::Brief
            && log.segments == 1
            && (1..=SMALL_SEGMENT_BYTES).contains(&log.bytes)
            && !log.has_index
    }
}
