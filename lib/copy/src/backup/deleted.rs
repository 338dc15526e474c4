//! Topics that the source has deleted since an earlier run. The archive keeps their records, and the run does not fail.

use kr_ops::error::OpsError;

use super::ArchiveCopy;
use crate::archive::Archive;
use crate::contents::TopicState;

impl ArchiveCopy {
    /// Notes the stored topics that the source no longer has. The others may only be left out of this run.
    pub(super) async fn find_deleted_topics(&mut self, earlier: &Archive) -> Result<(), OpsError> {
        let has_own_name = |state| matches!(state, TopicState::Live | TopicState::Deleted);
        let stored = earlier.runs.contents.topics.iter().filter(|(_, topic)| has_own_name(topic.state));
        let mut absent: Vec<&str> = stored.map(|(name, _)| name.as_str()).collect();
        absent.retain(|name| !self.source.contents.topics.contains_key(*name));

        self.source.contents.deleted_topics = self.source.deleted_among(&absent).await?;
        Ok(())
    }
}
