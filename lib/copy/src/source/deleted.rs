//! Topics that the source deletes during a run. The target keeps their records, and the run does not fail.

use std::collections::BTreeSet;

use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::topic::lookup::is_unknown;

use super::Source;
use crate::problems::Affected;
use crate::tally::Tally;

impl Source {
    /// Replaces the failures of topics that were deleted during the run with warnings, and returns these topics. A topic that
    /// the user has named still fails, as it does if it is deleted before the run.
    pub(crate) async fn drop_failures_of_deleted_topics(
        &self,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) -> Vec<String> {
        let mut failed: BTreeSet<&str> = tally.problems.parts().filter_map(Affected::topic).collect();
        failed.retain(|name| self.contents.has_matched(name));
        // If the source does not answer, the failures stay.
        let deleted = self.deleted_among(&Vec::from_iter(failed)).await.unwrap_or_default();

        let still_exists = |part: &Affected| !deleted.iter().any(|name| part.topic() == Some(name.as_str()));
        tally.problems.retain_parts(still_exists);
        let warning =
            |name| format!("topic \"{name}\" was deleted during the run; its copied records are kept");
        warn_each(observer, deleted.iter().map(warning));
        deleted
    }

    /// Returns those of the topics that do not exist, or have another id than at the start of the run.
    pub(crate) async fn deleted_among(&self, names: &[&str]) -> Result<Vec<String>, OpsError> {
        let Some(client) = self.client() else { return Ok(Vec::new()) };
        if names.is_empty() {
            return Ok(Vec::new());
        }

        let mut deleted = Vec::new();
        for (name, described) in client.describe_topics(names).await? {
            let known_id = self.contents.topics.get(&name).and_then(|topic| topic.id.as_ref());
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
