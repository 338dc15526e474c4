//! The bootstrap servers follow different quorums.

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::symptoms::quorum::split_quorums;

pub(super) const PROBLEM: Problem = Problem::of_cluster(20, &[CheckId::SplitQuorum]);

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let views = split_quorums(facts);
    if views.is_empty() {
        return None;
    }

    let possible = "the list mixes clusters, or nodes were formatted separately, as with --standalone";
    let cause =
        Cause::new(CauseKind::SplitQuorum, "quorum", "the bootstrap servers follow different quorums")
            .because(views)
            .because([possible.to_owned()])
            .then("stop writes, and compare the parts before you format any: `kr topic list -b ADDRESS`");
    Some(cause.error())
}

#[cfg(test)]
mod tests {
    use crate::checks::tests::{healthy, view};
    use crate::diagnose::tests::titles;

    #[test]
    fn election_and_change_of_voters_are_no_split() {
        let mut facts = healthy();
        facts.nodes.quorums = vec![view(1, &[1, 2, 3]), view(2, &[2, 3, 4])];
        assert_eq!(titles(&facts), [""; 0]);
    }
}
