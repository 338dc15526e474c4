//! Topics that the source deletes before or during a run. The archive keeps their records, and the run does not fail.

use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::topic::lookup::is_unknown;

use super::ArchiveCopy;
use crate::affected::Affected;
use crate::archive::Archive;
use crate::contents::TopicState;

impl ArchiveCopy {
    /// Notes the stored topics that the source no longer has. The others may only be left out of this run.
    pub(super) async fn find_deleted_topics(&mut self, earlier: &Archive) -> Result<(), OpsError> {
        let has_own_name = |state| matches!(state, TopicState::Live | TopicState::Deleted);
        let stored = earlier.contents.topics.iter().filter(|(_, topic)| has_own_name(topic.state));
        let mut absent: Vec<&str> = stored.map(|(name, _)| name.as_str()).collect();
        absent.retain(|name| !self.source.contents.topics.contains_key(*name));

        self.source.contents.deleted_topics = self.deleted_among(&absent).await?;
        Ok(())
    }

    /// Replaces the failures of topics that were deleted during the run with warnings, and returns these topics. A topic that
    /// the user has named still fails, as it does if it is deleted before the run.
    pub(super) async fn drop_failures_of_deleted_topics(
        &mut self,
        observer: &mut dyn Observer,
    ) -> Vec<String> {
        let mut failed = self.tally.affected.topics_of(&self.tally.failures);
        failed.retain(|name| self.source.contents.has_matched(name));
        // If the source does not answer, the failures stay.
        let deleted = self.deleted_among(&Vec::from_iter(failed)).await.unwrap_or_default();

        let still_exists = |part: &Affected| !deleted.iter().any(|name| part.topic() == Some(name.as_str()));
        self.tally.failures.retain(|failure| self.tally.affected.may_concern(&failure.message, still_exists));
        let warning = |name| {
            format!("topic \"{name}\" was deleted during the run; the archive keeps the copied records")
        };
        warn_each(observer, deleted.iter().map(warning));
        deleted
    }

    /// Returns those of the topics that do not exist, or have another id than at the start of the run.
    async fn deleted_among(&self, names: &[&str]) -> Result<Vec<String>, OpsError> {
        let Some(client) = self.source.client() else { return Ok(Vec::new()) };
        if names.is_empty() {
            return Ok(Vec::new());
        }

        let mut deleted = Vec::new();
        for (name, described) in client.describe_topics(names).await? {
            let known_id = self.source.contents.topics.get(&name).and_then(|topic| topic.id.as_ref());
            let is_deleted = match described {
                Ok(topic) => topic.id.zip(known_id).is_some_and(|(id, known)| id.to_string() != *known),
                Err(error) => is_unknown(&error),
            };
            if is_deleted {
                deleted.push(name);
            }
        }
        Ok(deleted)
    }
}
