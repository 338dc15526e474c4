//! Builds published images from committed records (Kafka: `MetadataLoader`).
//!
//! The driver replays records one by one, and publishes after each group of committed batches. Changes of an open
//! metadata transaction are not published (KIP-868). The driver also manages offsets, epochs and snapshots.

use kr_wire::metadata_records::MetadataRecord;

use crate::delta::{Delta, Touched};
use crate::image::{Image, ReplayError};

/// Current image and last published image.
#[derive(Clone, Debug, Default)]
pub struct Loader {
    current: Image,
    published: Image,
    /// Parts in which the two images may differ.
    touched: Touched,
}

impl Loader {
    /// Creates a loader for an empty log.
    pub fn new() -> Self {
        Self::default()
    }

    /// Replays a committed record.
    ///
    /// # Errors
    /// The record contradicts earlier ones and was skipped.
    pub fn replay(&mut self, record: &MetadataRecord) -> Result<(), ReplayError> {
        self.touched.add(record, &self.current);
        self.current.apply(record)
    }

    /// Publishes the current image and returns the changes. Returns `None` while a metadata transaction is open.
    pub fn publish(&mut self) -> Option<Delta> {
        if self.current.in_transaction() {
            return None;
        }
        let delta = Delta::from_touched(&self.published, &self.current, std::mem::take(&mut self.touched));
        self.published = self.current.clone();
        Some(delta)
    }

    /// Replaces the current image by that of a snapshot. The next call of `publish` returns the difference.
    pub fn install(&mut self, image: Image) {
        self.current = image;
        self.touched = Touched::everything();
    }

    /// Returns the current image, including the changes of an open metadata transaction.
    pub fn current(&self) -> &Image {
        &self.current
    }

    /// Returns the last published image.
    pub fn image(&self) -> &Image {
        &self.published
    }

    /// Returns true if a metadata transaction is open. No snapshot may be created then.
    pub fn in_transaction(&self) -> bool {
        self.current.in_transaction()
    }
}
