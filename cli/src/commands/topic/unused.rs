//! `kr topic list --unused`: selects the topics without a sign of use, and says what that leaves open.
//!
//! The list may be piped to `kr topic delete`, so a topic that cannot be judged is never in it.

use std::time::Duration;

use jiff::Timestamp;
use kr_client::cluster_view::Topic;
use kr_ops::topic::activity::{self, Activities, LastWrite, Verdict};
use kr_text::list::comma_separated;

use crate::commands::prelude::*;

/// Maximum number of topics that a note names.
const NAMED_MAX: usize = 5;

/// Keeps the topics that have no sign of use within a period, and prints why quiet ones were left out.
///
/// Returns a failure for each reason why unused topics may be missing from the result.
pub(super) async fn select(
    client: &Client,
    topics: &mut Vec<&Topic>,
    activities: &Activities,
    period: Duration,
    context: &mut Context,
) -> Vec<Failure> {
    let period_ms = i64::try_from(period.as_millis()).unwrap_or(i64::MAX);
    let since_ms = Timestamp::now().as_millisecond().saturating_sub(period_ms);
    let verdicts = activity::judge(client, topics, activities, since_ms).await;
    let topics_with = |wanted: Verdict| -> Vec<&str> {
        verdicts.iter().filter(|(_, verdict)| **verdict == wanted).map(|(name, _)| name.as_str()).collect()
    };

    for (verdict, reason) in [
        (Verdict::Read, "has no write in that time, but offsets of a group"),
        (Verdict::Table, "is compacted and has records, which applications may need at their start"),
    ] {
        let names = topics_with(verdict);
        if !names.is_empty() {
            context.note(&format!("not listed, because it {reason}: {}", some_of(&names)));
        }
    }

    let mut failures = Vec::new();
    for (verdict, fact, hint) in [
        (
            Verdict::UnknownWrites,
            "last write",
            "each partition needs a leader; see `kr partition list --offline`",
        ),
        (Verdict::UnknownPolicy, "cleanup.policy", "this needs the right DescribeConfigs on the topic"),
    ] {
        let names = topics_with(verdict);
        if !names.is_empty() {
            failures.push(
                Failure::new(
                    "INCOMPLETE",
                    "topics",
                    format!("cannot read the {fact} of {}", some_of(&names)),
                )
                .hint(hint),
            );
        }
    }

    topics.retain(|topic| verdicts.get(&topic.name) == Some(&Verdict::Unused));
    // A group whose offsets are unknown may read any topic, so none of them is certainly unused.
    if !topics.is_empty() && !activities.unknown_groups.is_empty() {
        context.warn(&format!(
            "warning: {} not listed, because unknown groups may read them",
            counted(topics.len(), "quiet topic")
        ));
        context.warn("hint: `kr topic list --usage --sort-by last_write` shows what is known");
        failures.extend(activities.unknown_groups.iter().cloned());
        topics.clear();
    }

    note_limits(topics, activities, context);
    failures
}

fn note_limits(topics: &[&Topic], activities: &Activities, context: &mut Context) {
    if topics.is_empty() {
        return;
    }
    context.note("no sign of use is no proof: Kafka knows no readers without a group, and producers choose their timestamps");

    let has = |wanted: LastWrite| {
        topics
            .iter()
            .any(|topic| activities.topics.get(&topic.name).is_some_and(|found| found.last_write == wanted))
    };
    if has(LastWrite::Deleted) {
        context.note("a topic whose records were deleted may have been written in that time, if its retention is shorter");
    }
    if has(LastWrite::Never) {
        context.note("a topic that was never written may be new");
    }
}

fn some_of(names: &[&str]) -> String {
    let named = comma_separated(names.iter().take(NAMED_MAX));
    match names.len().saturating_sub(NAMED_MAX) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}
