//! A recent election may have lost records.

use kr_text::duration::show_duration;
use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::history::History;
use crate::kind::CauseKind;

pub(super) const PROBLEM: Problem = Problem::of_cluster(190, &[]);

/// Returns one cause for all recent unclean elections. Its evidence and advice are about the newest.
pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let partitions = &facts.history.unclean_elections;
    let title = match &partitions[..] {
        [] => return None,
        [partition] => format!("unclean leader election of {partition}: records may be lost"),
        many => {
            format!("{} unclean leader elections, the last of {}: records may be lost", many.len(), many[0])
        }
    };

    let topic = facts.topics.iter().find(|topic| *topic.name == *partitions[0].topic);
    let newest = topic.and_then(|topic| topic.partition(partitions[0].partition));
    let evidence = if newest.is_some_and(|partition| partition.replicas.len() == 1) {
        "its only replica returned after a failure, so records that were not flushed may be lost"
    } else {
        "a replica became the leader without being known to have all committed records"
    };

    let next = format!(
        "compare the logs with what producers wrote: `kr offset list {}`",
        operand(&partitions[0].topic)
    );
    let mut cause = Cause::new(CauseKind::UncleanElection, "partitions", title)
        .because([
            evidence.to_owned(),
            format!("this is reported for {}", show_duration(History::UNCLEAN_FOR)),
        ])
        .then(next)
        .error();
    for partition in partitions {
        cause.scope.add(partition);
    }
    Some(cause)
}
