//! Reads the keys that earlier runs of a filtered backup have stored. [`crate::copied_keys`] explains why.

use kr_ops::error::OpsError;

use super::ArchiveCopy;
use crate::archive::Archive;

impl ArchiveCopy {
    pub(super) async fn read_copied_keys(&mut self, archive: &Archive) -> Result<(), OpsError> {
        let copied_keys = &mut self.source.converter.copied_keys;
        if copied_keys.is_empty() {
            return Ok(());
        }

        let mut frames = archive.records()?;
        while let Some(piece) = frames.next().await? {
            let Some(keys) = copied_keys.get_mut(&piece.partition) else { continue };
            for batch in piece.batches {
                for record in batch.readable(&piece.partition).stored.open()?.records() {
                    keys.add_from_target(&record?);
                }
            }
        }
        Ok(())
    }
}
