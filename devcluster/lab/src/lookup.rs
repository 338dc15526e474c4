//! Path of a fetch through the files of a replica: the segment by its name, a position by the sparse index, and then the
//! batches up to the wanted one.

use std::error::Error;
use std::fs::File;
use std::path::Path;

use kr_log::inspect::offset_index;
use kr_log::layout::{FileKind, offset_file};
use kr_wire::batch::Batches;
use kr_wire::ids::Offset;

use crate::log_files::LogFiles;

/// Result of looking an offset up.
#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    pub(crate) wanted: Offset,
    /// Base offset of the segment.
    pub(crate) segment: Offset,
    /// All batches of that segment.
    pub(crate) batches: Vec<LookedUpBatch>,
}

/// Batch with its place in the segment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LookedUpBatch {
    pub(crate) offset: Offset,
    pub(crate) position: u64,
    /// True if the index has an entry with its position.
    pub(crate) is_indexed: bool,
}

impl Lookup {
    /// Reads the segment and the index that have an offset. The segment must be closed, so that its index is complete.
    pub(crate) fn read(directory: &Path, wanted: Offset) -> Result<Self, Box<dyn Error>> {
        let mut files = LogFiles::new(directory.to_owned());
        files.refresh()?;
        let segment = files.segments.iter().map(|segment| segment.base).rfind(|base| *base <= wanted);
        let segment = segment.ok_or_else(|| format!("no segment has offset {wanted}"))?;

        let index = File::open(directory.join(offset_file(segment, FileKind::OffsetIndex)))?;
        let entries: Vec<(Offset, u32)> = offset_index(Box::new(index), segment).collect::<Result<_, _>>()?;

        let bytes = std::fs::read(directory.join(offset_file(segment, FileKind::Log)))?;
        let mut batches = Vec::new();
        for batch in Batches::new(&bytes) {
            let batch = batch?;
            let position = batch.range().start as u64;
            let is_indexed = entries.iter().any(|(_, indexed)| u64::from(*indexed) == position);
            batches.push(LookedUpBatch { offset: batch.header.base_offset, position, is_indexed });
        }
        Ok(Self { wanted, segment, batches })
    }

    /// Returns the batch at which the fetch begins to read: the last indexed one up to the offset, or else the first.
    pub(crate) fn start(&self) -> Option<&LookedUpBatch> {
        self.batches
            .iter()
            .rfind(|batch| batch.is_indexed && batch.offset <= self.wanted)
            .or(self.batches.first())
    }
}
