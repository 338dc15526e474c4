//! Joins causes that say the same about several objects, such as the brokers of a rack, for the first line of a verdict.
//!
//! Each cause stays, with its own evidence and advice.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_text::list::{enumeration, first_few};

use crate::cause::{Cause, JointCause};
use crate::facts::Facts;
use crate::links::JudgedPartition;

/// Place of the objects in a title.
const OBJECTS: &str = "{}";
/// Starts of titles about one object, and about several.
const PLURALS: [(&str, &str); 7] = [
    ("{} is ", "{} are "),
    ("{} has failed", "{} have failed"),
    ("{} does not answer", "{} do not answer"),
    ("{} keeps ", "{} keep "),
    ("a disk of {} is ", "disks of {} are "),
    ("a disk of {} has ", "disks of {} have "),
    ("a replication throttle holds {} ", "a replication throttle holds {} "),
];
/// Number of objects that a title names.
const NAMED_MAX: usize = 5;

/// Gives each cause the statement that it shares with others, if there are any. A verdict joins groups by itself.
pub(super) fn add(facts: &Facts, causes: &mut [Cause]) {
    let mut alike: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (index, cause) in causes.iter().enumerate().filter(|(_, cause)| !cause.kind.is_of_group()) {
        if let Some((noun, _)) = cause.target.split_once(' ')
            && let Some(title) = plural_title(cause)
        {
            alike.entry((title, noun.to_owned(), cause.is_alarm())).or_default().push(index);
        }
    }

    for ((title, noun, _), indexes) in alike.into_iter().filter(|(_, indexes)| indexes.len() > 1) {
        let members = Vec::from_iter(indexes.iter().map(|index| &causes[*index]));
        let joint = Arc::new(join(facts, &members, &title, &noun));
        indexes.into_iter().for_each(|index| causes[index].joint = Some(Arc::clone(&joint)));
    }
}

/// Returns the title for several objects, without their names.
fn plural_title(cause: &Cause) -> Option<String> {
    let title = cause.title.replacen(&cause.target, OBJECTS, 1);
    PLURALS.iter().find_map(|(one, several)| Some(format!("{several}{}", title.strip_prefix(one)?)))
}

fn join(facts: &Facts, members: &[&Cause], title: &str, noun: &str) -> JointCause {
    let mut all = Cause::new(members[0].kind, "", "");
    all.scope.nodes.extend(members.iter().flat_map(|member| &member.scope.nodes));

    // A partition with replicas on two of the brokers counts once.
    let is_affected = |name: &str| members.iter().any(|member| member.scope.partitions.contains_key(name));
    for topic in facts.topics.iter().filter(|topic| is_affected(&topic.name)) {
        let min_isr = facts.min_isr(topic);
        for partition in &topic.partitions {
            let name = TopicPartition::new(topic.name.as_str(), partition.id);
            if members.iter().any(|member| member.scope.has(&name) && member.effects.concerns_partitions()) {
                let replication = facts.replication(topic, partition);
                JudgedPartition { name, replication, min_isr }.count_for(&mut all, facts);
            }
        }
    }
    let blocking = members.iter().filter(|member| member.effects.blocked_groups > 0);
    all.effects.blocked_groups = BTreeSet::from_iter(blocking.flat_map(|member| &member.scope.groups)).len();

    let mut names = Vec::from_iter(members.iter().map(|member| &member.target[noun.len() + 1..]));
    names.sort_by_key(|name| (name.parse::<i32>().ok(), *name));
    let names = if names.len() > NAMED_MAX { first_few(names, NAMED_MAX) } else { enumeration(names) };
    let rack = whole_rack(facts, &all).map(|rack| format!(" (all of rack {rack})")).unwrap_or_default();

    let title = title.replacen(OBJECTS, &format!("{noun}s {names}{rack}"), 1);
    JointCause { title, effects: all.effects, size: members.len() }
}

/// Returns the rack that consists of exactly the brokers of a cause.
fn whole_rack<'a>(facts: &'a Facts, cause: &Cause) -> Option<&'a str> {
    let nodes = &cause.scope.nodes;
    let rack = facts.brokers.iter().find(|broker| nodes.contains(&broker.id))?.rack.as_deref()?;
    let in_rack = facts.brokers.iter().filter(|broker| broker.rack.as_deref() == Some(rack));
    (BTreeSet::from_iter(in_rack.map(|broker| broker.id)) == *nodes).then_some(rack)
}

#[cfg(test)]
mod tests {
    use crate::checks::tests::healthy;
    use crate::diagnose::tests::fence;
    use crate::nodes::Process;
    use crate::{Checked, Verdict, diagnose};

    /// Returns the causes after brokers 2 and 3 have failed. They are no voters.
    fn causes(rack_of_2: &str, process_of_2: Process) -> Vec<crate::Cause> {
        let mut facts = healthy();
        facts.brokers[1].rack = Some(rack_of_2.to_owned());
        fence(&mut facts, 2, process_of_2);
        fence(&mut facts, 3, Process::Down);
        facts.quorum.as_mut().unwrap().voters.truncate(1);
        diagnose(&facts)
    }

    fn line(causes: &[crate::Cause]) -> String {
        Verdict::new(causes, &[], Checked::Cluster).line()
    }

    #[test]
    fn brokers_with_one_failure_are_named_together_and_each_partition_counts_once() {
        let effects = "(4 partitions below min ISR, 4 partitions under-replicated)";

        assert_eq!(
            line(&causes("r2", Process::Down)),
            format!("Not healthy: brokers 2 and 3 are down {effects}")
        );
        assert_eq!(
            line(&causes("r3", Process::Down)),
            format!("Not healthy: brokers 2 and 3 (all of rack r3) are down {effects}")
        );
    }

    #[test]
    fn different_failures_and_a_selection_of_causes_are_not_joined() {
        let different = line(&causes("r3", Process::Frozen));
        assert!(
            different.starts_with("Not healthy: broker 3 is down (") && different.ends_with("1 more problem")
        );

        assert!(line(&causes("r3", Process::Down)[..1]).starts_with("Not healthy: broker 2 is down ("));
    }
}
