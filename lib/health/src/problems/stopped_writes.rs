//! The writes to a topic ended when a config changed by which brokers can reject records.
//!
//! Only the producers see the rejections, and they may have been stopped for the change. So this is a note.

use kr_text::count::counted;
use kr_text::duration::{millis, show_seconds};
use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::topic_writes::WritesBeforeChange;

pub(super) const PROBLEM: Problem = Problem::of_cluster(202, &[]);

pub(crate) fn find(facts: &Facts) -> Vec<Cause> {
    let mut stopped =
        Vec::from_iter(facts.nodes.writes_before_changes.iter().filter(|writes| writes.have_stopped()));
    stopped.sort_by_key(|writes| (&writes.change.topic, writes.change.at_ms));
    let by_topic = stopped.chunk_by(|one, other| one.change.topic == other.change.topic);
    by_topic.map(|of_topic| cause(of_topic, facts.now_ms)).collect()
}

/// Describes the changes of one topic, the oldest first.
fn cause(of_topic: &[&WritesBeforeChange], now_ms: i64) -> Cause {
    let WritesBeforeChange { change, records, first_ms, last_ms, .. } = of_topic[0];
    let topic = change.topic.as_str();
    let title = format!("writes to {topic} stopped when {}", change.describe());
    let silence = show_seconds(millis(now_ms - last_ms));
    let span = show_seconds(millis(last_ms - first_ms));

    let mut cause = Cause::new(CauseKind::StoppedWrites, format!("topic {topic}"), title)
        .because([format!(
            "the last write was {silence} ago, after {} in {span}",
            counted(*records, "record")
        )])
        .because(
            of_topic[1..].iter().map(|other| format!("at that time, {} as well", other.change.describe())),
        )
        .then(format!(
            "if the producers log errors, set the config back; see `kr topic config get {}` and `kr journal`",
            operand(topic)
        ));
    cause.delay = Some(format!("writes to {topic} stopped {silence} ago, when {}", change.describe()));
    cause.scope.partitions.entry(topic.into()).or_default();
    cause.noted()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::healthy;
    use crate::{Checked, ConfigChange, Verdict, diagnose};

    /// Returns the first line for records in a period. Times are in seconds after a change, which was ten minutes ago.
    fn line(records: i64, first: i64, last: i64) -> String {
        let mut facts = healthy();
        let at_ms = facts.now_ms - 600_000;
        let (topic, key) = ("orders".to_owned(), "max.message.bytes".to_owned());
        let change = ConfigChange { topic, key, value: Some("100".to_owned()), at_ms };
        let [first_ms, last_ms] = [first, last].map(|second| at_ms + second * 1_000);
        let writes = WritesBeforeChange { change, records, first_ms, last_ms, seen_ms: facts.now_ms };
        facts.nodes.writes_before_changes.push(writes);
        Verdict::new(&diagnose(&facts), &[], Checked::Cluster).line()
    }

    #[test]
    fn only_steady_writes_that_end_with_the_change_are_named() {
        assert_eq!(
            line(3_000, -600, 0),
            "Brokers healthy: writes to orders stopped 10m ago, when max.message.bytes was set to 100"
        );
        for (what, records, first, last) in [
            ("ended before", 3_000, -700, -100),
            ("went on", 3_000, -300, 300),
            ("one load", 3_000, -1, 0),
            ("written rarely", 5, -600, 0),
        ] {
            assert_eq!(line(records, first, last), "Healthy", "{what}");
        }
    }
}
