//! Checks the end offset that a broker has listed against the batches that it sends.
//!
//! Kafka's end offset never lies inside a batch. Other servers can list one that does, and a reader that stopped there
//! would miss records. An end that the caller has chosen may cut a batch, and is not checked.

use bytes::Bytes;
use kr_wire::batch::Batches;
use kr_wire::ids::Offset;

use crate::admin::TopicPartition;
use crate::error::Error;

/// End offset from ListOffsets at which a range ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ListedEnd {
    /// The reader finishes a batch that contains the end, up to the offset at which the caller stops.
    Movable { end: Offset, stop: Option<Offset> },
    /// The caller relies on this end, so a batch that contains it is an error.
    Fixed(Offset),
}

impl ListedEnd {
    /// Returns the offset at which to stop instead of `until`, given the batches of a response.
    pub fn check(self, partition: &TopicPartition, until: Offset, bytes: &Bytes) -> Result<Offset, Error> {
        let (Self::Movable { end, .. } | Self::Fixed(end)) = self;
        if until != end {
            return Ok(until);
        }

        // Decoding reports a damaged batch.
        let headers = Batches::of_any_format(bytes).map_while(Result::ok).map(|batch| batch.header);
        let mut offsets = headers.map(|header| header.base_offset..header.next_offset());
        let Some(batch) = offsets.find(|batch| batch.start < end && end < batch.end) else {
            return Ok(until);
        };

        match self {
            Self::Movable { stop, .. } => Ok(stop.map_or(batch.end, |stop| stop.min(batch.end))),
            Self::Fixed(_) => Err(Error::Records {
                what: format!("read {partition}"),
                reason: format!(
                    "the broker lists {end} as the end offset, but has records up to offset {}",
                    batch.end.0 - 1
                ),
            }),
        }
    }
}
