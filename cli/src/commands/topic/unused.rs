//! `kr topic list --unused`: selects the topics without a sign of use, and says what that leaves open.
//!
//! The list may be piped to `kr topic delete`, so a topic that cannot be judged is never in it.

use std::time::Duration;

use kr_client::cluster_view::Topic;
use kr_ops::topic::activity::{self, Activities, Verdict};
use kr_ops::topic::connectors::Workers;
use kr_ops::topic::writes::LastWrite;
use kr_text::list::first_few_with;

use crate::commands::prelude::*;

/// Maximum number of topics that a note names.
const NAMED_MAX: usize = 5;

/// Keeps the topics that have no sign of use within a period, and prints why quiet ones were left out.
///
/// Returns their activity. Adds a failure for each reason why unused topics may be missing from the result.
pub(super) async fn select(
    client: &Client,
    topics: &mut Vec<&Topic>,
    period: Duration,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> Activities {
    let workers = context.workers();
    let (verdicts, activities) = activity::judge(client, &workers, topics, period).await;
    let topics_with = |wanted: Verdict| -> Vec<&str> {
        verdicts.iter().filter(|(_, verdict)| **verdict == wanted).map(|(name, _)| name.as_str()).collect()
    };

    for (verdict, reason) in [
        (Verdict::Read, "has offsets of a group"),
        (Verdict::UsedByConnector, "is used by a connector"),
        (Verdict::System, "belongs to Kafka or one of its tools"),
        (Verdict::Table, "is compacted, so applications may need it at their start"),
        (Verdict::Emptied, "may have had records in that time, which are deleted by now"),
    ] {
        let names = topics_with(verdict);
        if !names.is_empty() {
            context.status(format!(
                "not listed, because it {reason}: {}",
                first_few_with(&names, NAMED_MAX, ",")
            ));
        }
    }

    for (verdict, fact, hint) in [
        (Verdict::UnknownWrites, "last write", unknown_writes_hint(topics)),
        (Verdict::UnknownPolicy, "cleanup.policy", "this needs the permission DescribeConfigs on the topic"),
    ] {
        let names = topics_with(verdict);
        if !names.is_empty() {
            failures.push(
                Failure::new(
                    "INCOMPLETE",
                    "topics",
                    format!("cannot read the {fact} of {}", first_few_with(&names, NAMED_MAX, ",")),
                )
                .hint(hint),
            );
        }
    }

    let unjudged = topics_with(Verdict::UnknownUsers).len();
    if unjudged > 0 {
        let users = &activities.users;
        let reason = if users.unknown_groups.is_empty() { "connectors may use" } else { "groups may read" };
        let quiet = counted(unjudged, "quiet topic");
        context.warning(format!("{quiet} not listed, because unknown {reason} them"));
        context.hint("`kr topic list --usage --sort-by last_write` shows what is known");
        failures.extend(users.unknown_groups.iter().chain(users.unknown_connectors()).cloned());
    }

    topics.retain(|topic| verdicts.get(&topic.name) == Some(&Verdict::Unused));
    note_limits(topics, &activities, &workers, context);
    activities
}

fn unknown_writes_hint(topics: &[&Topic]) -> &'static str {
    if topics.iter().flat_map(|topic| &topic.partitions).any(|partition| partition.leader.is_none()) {
        "each partition needs a leader; see `kr partition list --offline`"
    } else {
        "a broker did not answer, or the records have no timestamps; see `kr doctor` and `kr consume TOPIC --tail 1 -J`"
    }
}

fn note_limits(topics: &[&Topic], activities: &Activities, workers: &Workers, context: &mut Context) {
    if topics.is_empty() {
        return;
    }
    context.status("these topics may still be in use: Kafka does not track consumers without a group, and producers choose their timestamps");

    if matches!(workers, Workers::NotConfigured) {
        context.status("connectors were not checked: if you run Kafka Connect, add --connect-url URL");
    }
    if topics.iter().any(|topic| activities.last_writes.get(&topic.name) == Some(&LastWrite::Never)) {
        context.status("a topic that never had a record may be new rather than unused");
    }
}
