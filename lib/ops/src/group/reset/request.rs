//! Plans a reset, from the groups and the position that the user has named to the new offsets.
//!
//! Groups with members are rejected, as by the coordinator, because members would overwrite the offsets. A group that is not
//! named gets offsets only in topics that it reads.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::GroupType;
use kr_text::count::counted;
use kr_text::list::first_few;
use kr_text::shell::option;

use super::changes::{self, GroupChange, RequestedPositions};
use super::positions::{self, FileOffsets, GROUPS_NAMED, ResetScope, Source, Target};
use super::readers::TopicReaders;
use super::{findings, unknown_groups, whole};
use crate::error::OpsError;
use crate::finding::Finding;
use crate::group::changeable::{ChangeableGroup, find_changeable_groups};
use crate::group::topics::TopicChoice;
use crate::observer::Observer;
use crate::report::Failure;
use crate::review::shown::ShownReview;

/// Types by group (`None` if the file contains no groups).
pub type GroupTypes = BTreeMap<Option<String>, GroupType>;

/// Way in which the user has selected the groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupNaming {
    /// They match a pattern, so those that read none of the topics are left alone.
    Pattern,
    /// They are named, and one that does not exist is a mistake.
    ExistingNames,
    /// They are named, and one that does not exist is created.
    AnyName,
}

/// Reset that the user has asked for.
pub struct ResetRequest<'a> {
    /// Ids of the groups.
    pub groups: Vec<String>,
    /// Origin of these ids.
    pub naming: GroupNaming,
    /// New position.
    pub target: &'a Target,
    /// New position as the user has typed it, for hints.
    pub position: &'a str,
    /// Offsets in the file, if the position is one.
    pub file: Option<FileOffsets>,
    /// Types of the groups in that file.
    pub saved_types: GroupTypes,
    /// Selected topics or partitions.
    pub topics: &'a [TopicChoice],
    /// True if a pattern has matched these topics, so that those without a reader are left alone.
    pub are_topics_matched: bool,
    /// True to select all topics with committed offsets.
    pub all_topics: bool,
    /// Time to wait for the members of the groups to leave.
    pub wait_empty: Option<Duration>,
    /// Review that the user has confirmed in a dialog. Its offsets replace the position.
    pub shown: Option<&'a ShownReview>,
    /// Current time.
    pub now: Timestamp,
}

/// Result of planning a reset.
#[derive(Default)]
pub struct PlannedReset {
    /// New offsets of each group.
    pub changes: Vec<GroupChange>,
    /// Groups and topics that are left out.
    pub failures: Vec<Failure>,
    /// Findings for the review.
    pub findings: Vec<Finding>,
    /// Description of the groups that were skipped, although they may read the topics.
    pub gap: Option<String>,
}

impl ResetRequest<'_> {
    /// Reads the groups and the logs, and converts the position to offsets. Changes nothing.
    pub async fn plan(
        mut self,
        client: &Client,
        observer: &mut dyn Observer,
    ) -> Result<PlannedReset, OpsError> {
        let source = positions::source(client, self.target.clone(), self.file.take()).await?;
        source.check_choices(self.topics)?;
        let common_topics = Vec::from_iter(source.common_topics(self.topics));
        let mut readers = None;
        if self.naming == GroupNaming::Pattern && !common_topics.is_empty() {
            let found = TopicReaders::find(client, &self.groups, &common_topics, &source).await?;
            self.groups.retain(|name| found.topics_by_group.contains_key(name));
            readers = Some(found);
        }

        let mut planned = PlannedReset::default();
        let mut groups = self.changeable_groups(client, &mut planned).await;
        // The other group may have committed during the wait.
        let source = match (self.target, self.wait_empty) {
            (Target::Group(other), Some(_)) => {
                &Source::Group(positions::offsets_of_other(client, other).await?)
            }
            _ => &source,
        };
        inherit_types(&mut groups, source, &self.saved_types);

        let scope = if self.all_topics { ResetScope::CommittedTopics } else { ResetScope::Choices };
        let (mut wanted, failures) =
            positions::requested_positions(client, source, self.topics, scope, groups).await?;
        planned.failures.extend(failures);
        if *self.target == Target::Current {
            // Kafka's script would move the other partitions to their end.
            for RequestedPositions { positions, offsets, .. } in wanted.values_mut() {
                positions.retain(|partition, _| offsets.contains_key(partition));
            }
        }
        if let Some(readers) = &readers {
            self.limit_to_readers(readers, &common_topics, &mut wanted, &mut planned, observer);
        }
        if let Some(shown) = self.shown {
            changes::pin_positions(&mut wanted, shown);
        }

        planned.changes = whole::plan(client, wanted, &mut planned.failures, observer).await;
        if let Source::File(file) = source {
            positions::restore_saved(client, file, &mut planned.changes).await;
        }
        planned.findings.extend(findings::findings(self.target, &planned.changes, self.now.as_millisecond()));

        let is_empty =
            planned.changes.is_empty() && planned.failures.is_empty() && planned.findings.is_empty();
        if is_empty && readers.is_none() {
            observer.status("the groups have no committed offsets for the selected partitions".to_owned());
        }
        Ok(planned)
    }

    /// Returns the groups without members, and reports the others.
    async fn changeable_groups(
        &self,
        client: &Client,
        planned: &mut PlannedReset,
    ) -> BTreeMap<String, ChangeableGroup> {
        let (mut groups, failures) =
            find_changeable_groups(client, &self.groups, "reset the offsets of", self.wait_empty).await;
        planned.failures.extend(failures);
        match self.naming {
            // A group may have expired since it was listed.
            GroupNaming::Pattern => groups.retain(|_, group| group.state.is_some()),
            GroupNaming::ExistingNames => {
                planned.findings.extend(unknown_groups::find(client, &groups, self).await)
            }
            GroupNaming::AnyName => {}
        }
        groups
    }

    /// Keeps each group to the topics that it reads, and reports the topics and groups that are left out.
    fn limit_to_readers(
        &self,
        readers: &TopicReaders,
        topics: &[&str],
        wanted: &mut BTreeMap<String, RequestedPositions>,
        planned: &mut PlannedReset,
        observer: &mut dyn Observer,
    ) {
        readers.limit(wanted);
        let unread = unread_topics(readers, topics, &planned.failures, self.position);
        if (self.topics.is_empty() || self.are_topics_matched) && !readers.topics_by_group.is_empty() {
            // A pattern, a file or another group may have more topics than the selected groups read.
            if !unread.is_empty() {
                let named = first_few(unread.iter().map(|topic| &topic.target), GROUPS_NAMED);
                observer.note(format!("none of the selected groups consumes {named}"));
            }
        } else if !unread.is_empty() {
            wanted.values_mut().for_each(|wanted| wanted.is_complete = false);
            planned.failures.extend(unread);
        }
        planned.failures.extend_from_slice(&readers.failures);

        if !readers.others.is_empty() {
            let count = counted(readers.others.len(), "group");
            let named = first_few(&readers.others, GROUPS_NAMED);
            observer.status(format!(
                "skipping {count} without offsets or subscriptions in the selected topics: {named}"
            ));
        }
        if !readers.unknown.is_empty() {
            let count = counted(readers.unknown.len(), "group");
            let named = first_few(&readers.unknown, GROUPS_NAMED);
            planned.gap = Some(format!(
                "skipped {count} with unknown subscriptions and without offsets in the selected topics: {named}"
            ));
        }
    }
}

/// Gives new groups the type of the other group, or the type that the file has saved for them.
fn inherit_types(groups: &mut BTreeMap<String, ChangeableGroup>, source: &Source, saved: &GroupTypes) {
    for (name, group) in groups {
        let source_type = match source {
            Source::Group(other) => Some(&other.group_type),
            Source::File(_) => saved.get(&Some(name.clone())).or(saved.get(&None)),
            Source::Position(_) => None,
        };
        if let Some(source_type) = source_type {
            group.inherit_type(*source_type);
        }
    }
}

/// Returns a failure for each topic without a reader, except those that have failed, for example because they do not exist.
fn unread_topics(readers: &TopicReaders, topics: &[&str], failures: &[Failure], to: &str) -> Vec<Failure> {
    let has_failed = |topic: &str| failures.iter().any(|failure| failure.target == topic);
    let unread = topics.iter().copied().filter(|topic| !readers.has_reader(topic) && !has_failed(topic));
    unread.map(|topic| no_reader(topic, to)).collect()
}

fn no_reader(topic: &str, to: &str) -> Failure {
    let options = format!("{} {}", option("--topic", topic), option("--to", to));
    Failure::new("NO_READER", topic, format!("none of the selected groups consumes topic \"{topic}\""))
        .hint(format!("to give a group its first offsets, name it: `kr group reset GROUP {options}`"))
}
