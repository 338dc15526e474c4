//! Output of `kr reassign plan`.

use kr_ops::reassign::cost::CostSummary;
use kr_ops::reassign::plan::{Move, PlanCluster, cost};

use super::move_row::{MoveRow, write_moves};
use crate::commands::prelude::*;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PlanView {
    /// `drain`, `add`, `rebalance`, `set-rf`, `racks` or `leaders`.
    strategy: &'static str,
    moves: Vec<MoveRow>,
    cost: CostSummary,
    /// Estimated time with the given throttle, for the busiest broker.
    seconds_at_throttle: Option<u64>,
    /// File that the plan was written to.
    file: Option<String>,
}

impl PlanView {
    /// Describes the moves. `throttle` is in bytes per second.
    pub(super) fn new(
        strategy: &'static str,
        _plan_cluster: &PlanCluster,
        moves: &[Move],
        throttle: Option<u64>,
        file: Option<String>,
    ) -> Self {
        let cost = CostSummary::from(&cost(moves));
        Self {
            strategy,
            moves: moves.iter().map(MoveRow::from).collect(),
            seconds_at_throttle: throttle.and_then(|rate| cost.seconds_at(rate)),
            cost,
            file,
        }
    }
}

impl Item for PlanView {
    const KIND: &'static str = "kr.reassign.plan/v1";

    fn write(items: &[Self], page: &mut Page) {
        page.csv_rows(items.iter().flat_map(|plan| &plan.moves));
        for plan in items {
            write_moves(&plan.moves, page);
            if plan.moves.is_empty() {
                continue;
            }
            page.gap();
            page.line(&plan.cost.line());
            for line in plan.cost.lines() {
                page.line(&line);
            }
            if let Some(seconds) = plan.seconds_at_throttle {
                page.line(&format!("takes at least {seconds} s with this throttle"));
            }
        }
    }

    fn name(&self) -> String {
        self.strategy.to_owned()
    }
}

published!(PlanView, "reassign plan");
