//! Turns planned offsets into a step of a change, and its result into rows.

use kr_client::Client;
use kr_client::admin::NewOffset;
use kr_text::count::counted;
use kr_wire::ids::Offset;

use super::changes::GroupChange;
use super::offset_change::OffsetChange;
use crate::change::{Change, GroupOffsets, Intent, OffsetEdit};
use crate::error::OpsError;
use crate::observer::Observer;
use crate::report::Report;
use crate::review::groups::name_groups;
use crate::send::{Sent, Target, send_for_copy};

fn group_offsets(change: &GroupChange) -> GroupOffsets {
    let edit = |row: &OffsetChange| {
        let partition = row.topic_partition();
        let mut new = NewOffset::of(Offset(row.new));
        if let Some(copied) = change.copied.get(&partition).filter(|copied| copied.offset == new.offset) {
            (new.leader_epoch, new.metadata) = (copied.leader_epoch, copied.metadata.clone());
        }
        // Only the offsets of a share group come with a lag.
        let copied_lag = change.copied.get(&partition).and_then(|copied| copied.lag);
        OffsetEdit {
            redelivers: row.redelivers || copied_lag.is_some_and(|lag| lag < row.end - row.new),
            before: change.before.get(&partition).cloned(),
            partition,
            after: Some(new),
            skipped: row.skipped.unwrap_or(0) - row.read_again.unwrap_or(0),
            record_ms: row.new_record_ms,
            out_of_range: row.out_of_range,
        }
    };
    GroupOffsets {
        group: change.group.clone(),
        state: change.state.clone(),
        group_type: change.group_type,
        offsets: change.rows.iter().map(edit).collect(),
    }
}

/// Returns the intent to commit the offsets. `verb` begins its action.
pub fn intent(verb: &str, step: fn(Vec<GroupOffsets>) -> Change, changes: &[GroupChange]) -> Intent {
    let groups: Vec<GroupOffsets> = changes.iter().map(group_offsets).collect();
    let partitions: usize = groups.iter().map(|group| group.offsets.len()).sum();
    let action = format!("{verb} {} in {}", name_groups(&groups), counted(partitions, "partition"));
    Intent { action: Some(action), ..step(groups).into() }
}

/// Returns the offsets that were set.
pub fn rows(changes: &[GroupChange], sent: &Sent) -> Vec<OffsetChange> {
    let set = |row: &OffsetChange| {
        let target = Target::Offset(row.group.clone(), row.topic_partition());
        sent.is_made(&target)
            .then(|| OffsetChange { verified: sent.verified.get(&target).copied(), ..row.clone() })
    };
    changes.iter().flat_map(|change| &change.rows).filter_map(set).collect()
}

/// Commits offsets that are known only after a reviewed copy of records.
pub async fn send(
    client: &Client,
    changes: &[GroupChange],
    observer: &mut dyn Observer,
) -> Result<Report<OffsetChange>, OpsError> {
    let step = Change::SetOffsets(changes.iter().map(group_offsets).collect());
    let sent = send_for_copy(client, &step, observer).await?;
    let items = rows(changes, &sent);
    Ok(Report {
        failures: sent.failures.into_iter().map(|(_, failure)| failure).collect(),
        ..Report::of(items)
    })
}
