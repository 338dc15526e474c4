//! Sets of links between nodes, which a fault cuts or delays. Pure functions.

use std::collections::BTreeSet;
use std::fmt;

use crate::faults::targets::TargetError;
use crate::state_file::NodeState;

/// Pairs of nodes, each with the smaller id first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Links(BTreeSet<(i32, i32)>);

impl Links {
    /// Returns the links between groups of nodes. A single group is separated from all other nodes. With several groups,
    /// nodes outside all groups can still reach every node.
    ///
    /// # Errors
    /// Fails if a node is in two groups, or if no node is left for the other side.
    pub(crate) fn between(groups: &[BTreeSet<i32>], nodes: &[NodeState]) -> Result<Self, TargetError> {
        let mut sides = groups.to_vec();
        if let [alone] = groups {
            sides.push(nodes.iter().map(|node| node.id).filter(|id| !alone.contains(id)).collect());
        }
        if sides.iter().filter(|side| !side.is_empty()).count() < 2 {
            return Err(TargetError::NoOtherSide);
        }
        let mut cuts = BTreeSet::new();
        for (index, side) in sides.iter().enumerate() {
            for other in &sides[index + 1..] {
                if let Some(both) = side.intersection(other).next() {
                    return Err(TargetError::BothSides(*both));
                }
                cuts.extend(Self::connecting(side, other).0);
            }
        }
        Ok(Self(cuts))
    }

    /// Returns the links from some nodes to others. A node may be in both sets.
    pub(crate) fn connecting(nodes: &BTreeSet<i32>, peers: &BTreeSet<i32>) -> Self {
        let pairs = nodes.iter().flat_map(|a| peers.iter().map(move |b| (*a.min(b), *a.max(b))));
        Self(pairs.filter(|(a, b)| a != b).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the nodes at both ends of all links.
    pub(crate) fn nodes(&self) -> BTreeSet<i32> {
        self.0.iter().flat_map(|(a, b)| [*a, *b]).collect()
    }

    /// Removes the links of a node.
    pub(crate) fn forget(&mut self, node: i32) {
        self.0.retain(|(a, b)| *a != node && *b != node);
    }

    /// Returns the nodes at the other ends of a node's links.
    pub(crate) fn of(&self, node: i32) -> impl Iterator<Item = i32> + '_ {
        self.0.iter().filter_map(move |(a, b)| match node {
            _ if node == *a => Some(*b),
            _ if node == *b => Some(*a),
            _ => None,
        })
    }
}

impl fmt::Display for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pairs: Vec<String> = self.0.iter().map(|(a, b)| format!("{a}|{b}")).collect();
        f.write_str(&pairs.join(" "))
    }
}

#[cfg(test)]
mod tests {
    use kr_node::Roles;

    use super::*;

    fn nodes() -> Vec<NodeState> {
        let node = |id: i32| NodeState {
            id,
            roles: Roles::Combined,
            rack: None,
            broker_port: 100 + id as u16,
            listener_ports: [("INTERNAL".to_owned(), 300 + id as u16)].into(),
            controller_port: 200 + id as u16,
        };
        vec![node(1), node(2), node(3)]
    }

    fn cuts(groups: &[&[i32]]) -> Result<String, TargetError> {
        let groups: Vec<BTreeSet<i32>> = groups.iter().map(|group| group.iter().copied().collect()).collect();
        Links::between(&groups, &nodes()).map(|cuts| cuts.to_string())
    }

    #[test]
    fn one_group_is_separated_from_the_rest_and_several_from_each_other() {
        assert_eq!(cuts(&[&[2]]).as_deref(), Ok("1|2 2|3"));
        assert_eq!(cuts(&[&[1, 2], &[3]]).as_deref(), Ok("1|3 2|3"));
        assert_eq!(cuts(&[&[1], &[3]]).as_deref(), Ok("1|3"));
    }

    #[test]
    fn groups_must_be_disjoint_and_leave_another_side() {
        assert_eq!(cuts(&[&[1, 2, 3]]), Err(TargetError::NoOtherSide));
        assert_eq!(cuts(&[]), Err(TargetError::NoOtherSide));
        assert_eq!(cuts(&[&[1, 2], &[2, 3]]), Err(TargetError::BothSides(2)));
    }

    #[test]
    fn overlapping_sets_are_connected_without_links_of_a_node_to_itself() {
        let all = BTreeSet::from([1, 2, 3]);
        assert_eq!(Links::connecting(&all, &all).to_string(), "1|2 1|3 2|3");
        assert!(Links::connecting(&[2].into(), &[2].into()).is_empty());
    }
}
