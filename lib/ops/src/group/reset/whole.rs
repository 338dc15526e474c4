//! Plans offsets that belong together, so that a failed command can be repeated.
//!
//! A group gets all requested offsets or none. A relative reset changes all groups or none, because a retry would shift
//! the others again. Only problems that are known before the commit count.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::AclOperation;
use kr_maps::CollectMap;
use kr_text::list::first_few;

use super::changes::{self, GroupChange, RequestedPositions};
use super::plan::RequestedPosition;
use super::positions::GROUPS_NAMED;
use crate::denied::{self, Denied};
use crate::observer::Observer;
use crate::report::{self, Failure};

const VERB: &str = "set the offsets of";

/// Like [`changes::plan`], but omits the groups that would be changed partly. `failures` has the earlier failures of the
/// command, and gets the new ones.
pub async fn plan(
    client: &Client,
    wanted: BTreeMap<String, RequestedPositions>,
    failures: &mut Vec<Failure>,
    observer: &mut dyn Observer,
) -> Vec<GroupChange> {
    let mut positions = wanted.values().flat_map(|wanted| wanted.positions.values());
    let is_relative = positions
        .any(|position| matches!(position, RequestedPosition::Shift(_) | RequestedPosition::Skip(_)));
    let complete = wanted.iter().filter(|(_, wanted)| wanted.is_complete);
    let partition_counts =
        complete.map(|(group, wanted)| (group.clone(), wanted.positions.len())).collect_map();

    let (mut changes, more) = changes::plan(client, wanted).await;
    failures.extend(more);
    let denied_topics = report::failures(denied_topics(client, &changes).await);
    failures.extend_from_slice(&denied_topics);
    if is_relative {
        failures.extend(report::failures(denied_groups(client, &changes).await));
    }

    if is_relative && !failures.is_empty() && !changes.is_empty() {
        observer.incomplete("no offsets are changed, because a retry would shift them again".to_owned());
        return Vec::new();
    }

    let is_denied = |topic: &str| denied_topics.iter().any(|failure| failure.target == topic);
    let is_partial = |change: &mut GroupChange| {
        partition_counts.get(&change.group) != Some(&change.rows.len())
            || change.rows.iter().any(|row| is_denied(&row.topic))
    };
    let omitted: Vec<String> = changes.extract_if(.., is_partial).map(|change| change.group).collect();
    if !omitted.is_empty() {
        let names = first_few(&omitted, GROUPS_NAMED);
        observer.incomplete(format!("no offsets of {names} are changed, because some of them cannot be set"));
    }
    changes
}

/// Returns the topics that the user may not read, if a group has several.
async fn denied_topics(client: &Client, changes: &[GroupChange]) -> Denied {
    let has_several =
        |change: &GroupChange| change.rows.windows(2).any(|pair| pair[0].topic != pair[1].topic);
    if !changes.iter().any(has_several) {
        return Denied::new();
    }

    let rows = changes.iter().flat_map(|change| &change.rows);
    let topics = Vec::from_iter(rows.map(|row| row.topic.as_str()).collect::<BTreeSet<_>>());
    unless_all(denied::topics(client, &topics, AclOperation::Read, VERB).await, topics.len())
}

/// Returns the groups whose offsets the user may not set, if there are several.
async fn denied_groups(client: &Client, changes: &[GroupChange]) -> Denied {
    if changes.len() < 2 {
        return Denied::new();
    }

    let groups: Vec<String> = changes.iter().map(|change| change.group.clone()).collect();
    unless_all(denied::groups(client, &groups, AclOperation::Read, VERB).await, groups.len())
}

/// Leaves the decision to the coordinator if all `count` objects seem denied, because no part would be changed.
fn unless_all(denied: Denied, count: usize) -> Denied {
    if denied.len() == count { Denied::new() } else { denied }
}
