//! Ids and roles of the nodes of a new cluster, and the id of a node that is added later. Pure functions.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_node::Roles;

use crate::plan::error::PlanError;
use crate::spec::{Layout, MAX_NODES, Spec};

/// Id of the first node that is only a controller.
const FIRST_CONTROLLER_ID: i32 = 101;
pub(crate) const DEFAULT_NODES: u32 = 3;
const DEFAULT_CONTROLLERS: u32 = 3;

/// Returns the roles of the nodes of a new cluster, by id.
pub(crate) fn roles(spec: &Spec) -> Result<BTreeMap<i32, Roles>, PlanError> {
    let is_separate = spec.layout == Some(Layout::Separate);
    let broker_count =
        listed_count(spec.nodes, &spec.node_ids, "--nodes", "--node-ids")?.unwrap_or(DEFAULT_NODES);
    let broker_count = check_count("brokers", broker_count, MAX_NODES)?;
    let is_free = |id: &i32| !(is_separate && spec.controller_ids.contains(id));
    let brokers: Vec<i32> = match spec.node_ids.is_empty() {
        true => (1..).filter(is_free).take(broker_count as usize).collect(),
        false => spec.node_ids.clone(),
    };
    let mut nodes: BTreeMap<i32, Roles> = brokers.iter().map(|id| (*id, Roles::Broker)).collect_map();

    let by_default = default_controllers(broker_count);
    let wanted = listed_count(spec.controllers, &spec.controller_ids, "--controllers", "--controller-ids")?;
    // Unless they are separate or listed, the controllers are the first brokers.
    let max_controllers =
        if is_separate || !spec.controller_ids.is_empty() { MAX_NODES } else { broker_count };
    let controller_count = check_count("controllers", wanted.unwrap_or(by_default), max_controllers)?;

    for index in 0..controller_count as usize {
        let id = match spec.controller_ids.get(index) {
            Some(id) => *id,
            None if is_separate => next_id(&nodes, Roles::Controller),
            None => brokers[index],
        };
        let conflict = match (spec.layout, brokers.contains(&id)) {
            (Some(Layout::Separate), true) => Some("is also a broker, which contradicts --roles separate"),
            (Some(Layout::Combined), false) => Some("is not a broker, which contradicts --roles combined"),
            _ => None,
        };
        if let Some(conflict) = conflict {
            return Err(PlanError::Conflict(format!("controller {id} {conflict}")));
        }
        nodes.insert(id, if brokers.contains(&id) { Roles::Combined } else { Roles::Controller });
    }
    Ok(nodes)
}

/// Returns the number of controllers for this many brokers. An even number tolerates no more failures than the odd one below it.
pub(crate) fn default_controllers(brokers: u32) -> u32 {
    if brokers < DEFAULT_CONTROLLERS { 1 } else { DEFAULT_CONTROLLERS }
}

/// Returns the number of nodes that a count and a list of ids agree on, if one of them is given.
fn listed_count(
    count: Option<u32>,
    ids: &[i32],
    count_option: &str,
    ids_option: &str,
) -> Result<Option<u32>, PlanError> {
    let listed = u32::try_from(ids.len()).unwrap_or(u32::MAX);
    match count {
        _ if ids.is_empty() => Ok(count),
        Some(count) if count != listed => {
            Err(PlanError::Conflict(format!("{count_option} is {count}, but {ids_option} has {listed}")))
        }
        _ => Ok(Some(listed)),
    }
}

/// Returns a free id for another node: after the last broker, or for a controller after all nodes and at least 101.
pub(crate) fn next_id(nodes: &BTreeMap<i32, Roles>, roles: Roles) -> i32 {
    let last = match roles {
        Roles::Controller => nodes.keys().copied().chain([FIRST_CONTROLLER_ID - 1]).max(),
        _ => nodes.iter().filter(|(_, roles)| roles.is_broker()).map(|(id, _)| *id).max(),
    };
    let mut ids = (last.unwrap_or(0)..=i32::MAX).skip(1).chain(1..=i32::MAX);
    ids.find(|id| !nodes.contains_key(id)).expect("there are more ids than nodes")
}

pub(crate) fn check_count(what: &'static str, count: u32, max: u32) -> Result<u32, PlanError> {
    if (1..=max).contains(&count) { Ok(count) } else { Err(PlanError::Count { what, count, max }) }
}

/// Formats ids as in an option: `1,2,3`.
pub(crate) fn listed(ids: impl IntoIterator<Item = i32>) -> String {
    ids.into_iter().map(|id| id.to_string()).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use kr_node::Roles::{Broker, Combined, Controller};

    use super::*;

    fn of(
        node_ids: &[i32],
        controller_ids: &[i32],
        layout: Option<Layout>,
    ) -> Result<Vec<(i32, Roles)>, String> {
        let (node_ids, controller_ids) = (node_ids.to_vec(), controller_ids.to_vec());
        let nodes = roles(&Spec { node_ids, controller_ids, layout, ..Spec::named("dev") });
        nodes.map(|nodes| nodes.into_iter().collect()).map_err(|error| error.to_string())
    }

    #[test]
    fn id_in_both_lists_is_a_combined_node() {
        assert_eq!(of(&[0, 7], &[], None), Ok(vec![(0, Combined), (7, Broker)]));
        assert_eq!(of(&[0, 7], &[7, 9], None), Ok(vec![(0, Broker), (7, Combined), (9, Controller)]));
    }

    #[test]
    fn separate_roles_never_share_an_id() {
        let separate = Some(Layout::Separate);
        assert_eq!(of(&[], &[2], separate), Ok(vec![(1, Broker), (2, Controller), (3, Broker), (4, Broker)]));
        assert_eq!(of(&[500], &[], separate), Ok(vec![(500, Broker), (501, Controller)]));
        assert_eq!(of(&[i32::MAX], &[], separate), Ok(vec![(1, Controller), (i32::MAX, Broker)]));
        assert!(of(&[1], &[1], separate).is_err_and(|error| error.contains("also a broker")));
        assert!(of(&[1], &[2], Some(Layout::Combined)).is_err_and(|error| error.contains("not a broker")));
    }

    #[test]
    fn count_must_match_the_listed_ids() {
        let error =
            roles(&Spec { nodes: Some(3), node_ids: vec![4], ..Spec::named("dev") }).expect_err("refused");
        assert_eq!(error.to_string(), "--nodes is 3, but --node-ids has 1");
    }
}
