//! Removes the groups and topics that a context ignores from the facts.

use crate::expectations::Expectations;
use crate::facts::Facts;

impl Expectations {
    /// Removes what is ignored from the facts. Says how much was removed.
    pub fn apply(&self, facts: &mut Facts) -> Option<String> {
        let groups = facts.groups.iter().map(|group| &group.id).chain(&facts.unread_groups);
        let topics = facts.topics.iter().map(|topic| topic.name.as_str());
        let ignored = self.describe_ignored(groups.map(|id| &**id), topics);

        facts.topics.retain(|topic| !self.ignores_topic(&topic.name));
        facts.topic_configs.retain(|name, _| !self.ignores_topic(name));
        facts.transactions.retain(|found| !self.ignores_topic(&found.topic_partition.topic));
        facts.history.unclean_elections.retain(|partition| !self.ignores_topic(&partition.topic));
        facts.nodes.writes_before_changes.retain(|writes| !self.ignores_topic(&writes.change.topic));

        facts.unread_groups.retain(|id| !self.ignores_group(id));
        facts.groups.retain(|group| !self.ignores_group(&group.id));
        ignored
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{group, healthy, orders, partition};
    use crate::diagnose::tests::{fence, summaries};
    use crate::fact::Fact;
    use crate::kind::CauseKind;
    use crate::nodes::Process;

    #[test]
    fn ignored_objects_are_counted_and_never_hide_a_broker() {
        let mut facts =
            Facts { groups: Fact::complete(vec![group(CauseKind::StuckGroup).into()]), ..healthy() };
        orders(&mut facts).partitions[0] = partition(0, &[3]);
        fence(&mut facts, 3, Process::Down);
        let all = vec!["*".to_owned()];
        let expectations =
            Expectations { ignored_groups: all.clone(), ignored_topics: all, ..Expectations::default() };

        assert_eq!(
            expectations.apply(&mut facts).as_deref(),
            Some("the context ignores 1 group and 1 topic")
        );
        assert_eq!(summaries(&facts), ["broker 3 is down: 1 partition under-replicated"]);
    }
}
