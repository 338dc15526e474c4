//! Finds the mistakes in a plan before it is reviewed: impossible changes, those that the cluster would reject, and names
//! that were probably meant differently.

use std::collections::BTreeSet;

use crate::finding::{Finding, Mistake};
use crate::manifest::plan::{Action, Change, ChangePlan, Impossible};
use crate::manifest::{Manifest, Object};
use crate::report::Failure;

/// Returns the failures of the changes that cannot be made.
pub fn impossible(plan: &ChangePlan) -> Vec<(Object, Failure)> {
    let failure = |Impossible { change, reason, hint }: &Impossible| {
        let message = format!("cannot {change}: {reason}");
        (change.object(), Failure::new("IMPOSSIBLE_CHANGE", change.object().name(), message).hint(*hint))
    };
    plan.impossible.iter().map(failure).collect()
}

/// Returns the mistakes of new objects whose names Kafka accepts, but which were probably meant differently. A name that
/// the cluster has already is no mistake.
pub fn unlikely_names(plan: &ChangePlan, cluster: &Manifest) -> Vec<Finding> {
    let created = plan.changes.iter().filter(|change| change.difference().action == Action::Create);
    let objects: BTreeSet<Object> = created.map(Change::object).collect();
    let mistake = |object: &Object| {
        let finding = unlikely_name(object)?;
        let exists = cluster.objects(object.section()).contains(object);
        (!exists).then_some(finding)
    };
    objects.iter().filter_map(mistake).collect()
}

/// Returns the mistake of a name with typographic quotes. The review finds those that a command line can have too.
fn unlikely_name(object: &Object) -> Option<Finding> {
    // The closing single quote is also an apostrophe, as in the name of a person.
    object.name().contains(['“', '”', '‘']).then(|| {
        let text = format!("{object}: typographic quotes are part of the name");
        Finding::mistake(Mistake::UnlikelyName, text).hint("use straight quotes, or none")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manifest::plan::{ClusterState, PlanOptions, plan};
    use crate::manifest::{Source, read};

    fn count(wanted: &str, actual: &str) -> usize {
        let manifest = |text: &str| read(vec![Source::new("c", text)]).unwrap().manifest;
        let cluster = ClusterState { content: manifest(actual), ..ClusterState::default() };
        unlikely_names(&plan(&manifest(wanted), &cluster, PlanOptions::default()), &cluster.content).len()
    }

    #[test]
    fn only_a_new_name_with_evidence_is_a_mistake() {
        let quota = |key: &str| format!("quotas: [{{user: “ops”, {key}: 1000000}}]");
        assert_eq!(count(&quota("producer_byte_rate"), "quotas: []"), 1);
        assert_eq!(count(&quota("producer_byte_rate"), &quota("consumer_byte_rate")), 0);
        assert_eq!(count("users: [{name: “ops”}]", "users: []"), 1);
        assert_eq!(count("users: [{name: O’Brien}]", "users: []"), 0);
    }
}
