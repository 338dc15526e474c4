//! Findings about planned offsets: positions that the log does not have, and unread records that are skipped. Pure.
//!
//! They depend on the position that the user has asked for, which the review of a change does not know.

use kr_text::count::counted;
use kr_text::local_time::show_time;

use super::changes::GroupChange;
use super::offset_change::OffsetChange;
use super::positions::Target;
use crate::finding::{Finding, Loss, Mistake};
use crate::subject::Subject;

/// Time by which the clock that a time comes from may be ahead of the one of this machine.
const CLOCK_SKEW_MS: i64 = 60_000;

const USE_LATEST: &str = "to skip all records, use --to latest";

/// Returns the findings about the changes that lead to a target. `now_ms` is the time at which the target was parsed.
pub fn findings(target: &Target, changes: &[GroupChange], now_ms: i64) -> Vec<Finding> {
    let rows: Vec<&OffsetChange> = changes.iter().flat_map(|change| &change.rows).collect();
    let mut findings = Vec::from_iter(future_time(target, &rows, now_ms));
    findings.extend(beyond_log_end(target, &rows));
    findings.extend(changes.iter().filter_map(|change| skipped_records(target, change, now_ms)));
    findings
}

/// Returns a mistake for a future time, unless each partition has a record that is dated so late.
fn future_time(target: &Target, rows: &[&OffsetChange], now_ms: i64) -> Option<Finding> {
    let &Target::Timestamp(time_ms) = target else { return None };
    let is_future = time_ms > now_ms.saturating_add(CLOCK_SKEW_MS);
    if !is_future || rows.iter().all(|row| row.new < row.end) {
        return None;
    }

    let text = format!("{} is in the future", show_time(time_ms));
    Some(Finding::mistake(Mistake::FutureTime, text).hint(USE_LATEST))
}

/// Returns a mistake if an offset is beyond the end of its log. A number that applies to several partitions need not fit
/// all of them.
fn beyond_log_end(target: &Target, rows: &[&OffsetChange]) -> Option<Finding> {
    let is_beyond = |row: &&OffsetChange| row.out_of_range.is_some_and(|requested| requested > row.end);
    let mut beyond: Vec<&OffsetChange> = rows.iter().copied().filter(is_beyond).collect();
    let fits_somewhere = beyond.len() < rows.len();
    match target {
        // Such a partition has fewer unread records than the user wants to skip.
        Target::Skip(_) if fits_somewhere => return None,
        // The offset may be meant for one partition, so the others must not lose their unread records.
        Target::Offset(_) if fits_somewhere => beyond.retain(|row| has_unread_records(row)),
        Target::Skip(_) | Target::Offset(_) | Target::Group(_) | Target::File(_) => {}
        // Only a committed offset can be beyond the end, and the reset repairs it.
        Target::Earliest
        | Target::Latest
        | Target::Current
        | Target::Shift(_)
        | Target::Timestamp(_)
        | Target::BrokerTimestamp(_) => return None,
    }

    let (first, others) = beyond.split_first()?;
    let mut text = format!(
        "offset {} is beyond the end of {}, which is {}",
        first.out_of_range?,
        first.name(),
        first.end
    );
    if !others.is_empty() {
        text += &format!(" (and {})", counted(others.len(), "more offset"));
    }

    let finding = Finding::mistake(Mistake::BeyondLogEnd, text);
    Some(match target {
        Target::Offset(_) if fits_somewhere => finding
            .hint("each partition has its own offsets; select one with --topic TOPIC:PARTITION")
            .hint(USE_LATEST),
        Target::Group(_) | Target::File(_) => finding
            .hint("the offsets may belong to another cluster, or to an earlier topic of this name")
            .hint("to skip all records, use `kr group reset GROUP --all-topics --to latest`"),
        _ => finding.hint(USE_LATEST),
    })
}

fn has_unread_records(row: &OffsetChange) -> bool {
    row.skipped.map_or(row.start < row.end, |skipped| skipped > 0)
}

/// Returns a consequence if a group moves past unread records. With a past time, the user probably expects a rewind.
fn skipped_records(target: &Target, change: &GroupChange, now_ms: i64) -> Option<Finding> {
    let skipped = change.rows.iter().filter_map(|row| row.skipped).fold(0, i64::saturating_add);
    if skipped == 0 {
        return None;
    }

    let text = format!("group \"{}\" skips up to {}", change.group, counted(skipped, "unread record"));
    let finding = match target {
        Target::Timestamp(time_ms) if *time_ms < now_ms => {
            Finding::consequence(Loss::UnreadRecords, format!("{text} from before {}", show_time(*time_ms)))
        }
        _ => Finding::consequence(Loss::RequestedSkip, text),
    };
    Some(finding.unsaved().about(Subject::new("group", &change.group), skipped))
}
