//! Plans which replicas to move to which brokers. [`plan`] has no side effects, and the same state gives the same plan.
//!
//! All strategies have the same goals, and differ only in the moves that they allow. The goals, in order:
//!
//! 1. Separate racks, live brokers, and disks with room.
//! 2. Even replicas in each topic, and then in total.
//! 3. The fewest copies. Among equal choices, even disks and few bytes.
//! 4. Even preferred leaders in each topic, and then in total, with the fewest changes.
//! 5. Leaderships that spread over the other brokers when one fails.
//!
//! `replicas` pursues the first three and `leaders` the last two. Both describe a layout, which `kr_placement` optimises.

mod caveats;
mod cluster;
mod exclusions;
mod file;
mod leaders;
mod limit;
mod moves;
mod replicas;
mod request;
mod scope;

use kr_placement::layout::Layout;

use self::scope::Scope;

pub use caveats::{Caveat, Obstacle, promoted_brokers};
pub use cluster::{PlanBroker, PlanCluster, PlanPartition};
pub use exclusions::Exclusions;
pub use file::{FileError, RequestedReplicas, read_assignments, read_file, write_assignment, write_file};
pub(crate) use moves::cost_of_copies;
pub use moves::{CORDON_HINT, Cost, Move, cost};
pub use request::{BalanceMeasure, PlanError, PlanRequest, Strategy};

/// Result of the planner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Partitions that change, sorted by name.
    pub moves: Vec<Move>,
    /// Goals that the plan misses.
    pub caveats: Vec<Caveat>,
}

/// Returns the plan that comes closest to the goals with the moves that the request allows.
pub fn plan(cluster: &PlanCluster, request: &PlanRequest) -> Result<Plan, PlanError> {
    request.check(cluster)?;
    let scope = Scope::new(cluster, request);

    let Layout { brokers, placements, .. } = replicas::place(&scope)?;
    let mut lists = Vec::with_capacity(placements.len());
    for (partition, placement) in scope.partitions.iter().zip(placements) {
        lists.push(replicas::replica_list(&scope, &partition.state.replicas, &placement));
    }
    let shortened = request.max_bytes.and_then(|max_bytes| limit::shorten(&scope, &mut lists, max_bytes));
    leaders::order(&scope, &mut lists);
    let shortfall = shortened.or_else(|| caveats::obstacle(&scope, &brokers, &lists).map(Caveat::Uneven));
    let uneven_leaders = caveats::uneven_leaders(&scope, &brokers, &lists);

    let mut moves = Vec::new();
    for (partition, to) in scope.partitions.iter().zip(lists) {
        let PlanPartition { replicas: from, bytes, .. } = partition.state;
        if to != *from {
            moves.push(Move { partition: partition.name.clone(), from: from.clone(), to, bytes: *bytes });
        }
    }
    let mut caveats = caveats::warnings(&scope, &moves);
    caveats.extend(caveats::selection_warnings(&scope, &moves));
    caveats.extend(shortfall);
    caveats.extend(uneven_leaders.filter(|_| !moves.is_empty()));
    Ok(Plan { moves, caveats })
}

#[cfg(test)]
mod tests;
