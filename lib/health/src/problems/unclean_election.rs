//! A recent election may have lost records.

use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;

pub(super) const PROBLEM: Problem = Problem::of_cluster(190, &[]);

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let partitions = &facts.history.unclean_elections;
    let title = match &partitions[..] {
        [] => return None,
        [partition] => format!("unclean leader election of {partition}: records may be lost"),
        many => format!("{} unclean leader elections: records may be lost", many.len()),
    };

    let next = format!(
        "compare the logs with what producers wrote: `kr offset list {}`",
        operand(&partitions[0].topic)
    );
    let mut cause = Cause::new(CauseKind::UncleanElection, "partitions", title)
        .because(["a replica became the leader without being known to have all committed records".to_owned()])
        .then(next)
        .error();
    for partition in partitions {
        cause.scope.add(partition);
    }
    Some(cause)
}
