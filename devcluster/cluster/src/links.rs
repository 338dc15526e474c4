//! Cut links between nodes: derives them from groups of nodes, and returns the ports behind them. Pure functions.

use std::collections::BTreeSet;
use std::fmt;

use crate::state_file::NodeState;
use crate::targets::TargetError;

/// Pairs of nodes whose link is cut, each with the smaller id first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cuts(BTreeSet<(i32, i32)>);

impl Cuts {
    /// Cuts the links between groups of nodes. A single group is separated from all other nodes. With several groups,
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
                cuts.extend(side.iter().flat_map(|a| other.iter().map(|b| (*a.min(b), *a.max(b)))));
            }
        }
        Ok(Self(cuts))
    }

    /// Returns the nodes that a node cannot reach.
    pub(crate) fn of(&self, node: i32) -> impl Iterator<Item = i32> + '_ {
        self.0.iter().filter_map(move |(a, b)| match node {
            _ if node == *a => Some(*b),
            _ if node == *b => Some(*a),
            _ => None,
        })
    }
}

impl fmt::Display for Cuts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("none");
        }
        let pairs: Vec<String> = self.0.iter().map(|(a, b)| format!("{a}|{b}")).collect();
        f.write_str(&pairs.join(" "))
    }
}

/// Returns the ports of all nodes that a node cannot reach.
pub(crate) fn ports_cut_off(cuts: &Cuts, node: i32, nodes: &[NodeState]) -> BTreeSet<u16> {
    let cut_off: BTreeSet<i32> = cuts.of(node).collect();
    let others = nodes.iter().filter(|other| cut_off.contains(&other.id));
    others.flat_map(NodeState::ports).collect()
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
        Cuts::between(&groups, &nodes()).map(|cuts| cuts.to_string())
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
    fn ports_include_all_listeners_of_unreachable_nodes() {
        let cuts = Cuts::between(&[BTreeSet::from([3])], &nodes()).expect("there is another side");
        assert_eq!(ports_cut_off(&cuts, 1, &nodes()), BTreeSet::from([103, 203, 303]));
        assert_eq!(ports_cut_off(&cuts, 3, &nodes()), BTreeSet::from([101, 102, 201, 202, 301, 302]));
    }
}
