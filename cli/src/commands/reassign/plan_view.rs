//! Output of `kr reassign plan`: the brokers before and after, the data to copy with its time, and the moves.

use std::time::Duration;

use kr_ops::reassign::broker_totals::{BrokerEffect, broker_effects};
use kr_ops::reassign::cost::CostSummary;
use kr_ops::reassign::plan::{Move, PlanCluster, cost};
use kr_text::duration::show_duration;
use kr_text::size::human_bytes;

use super::broker_table::broker_table;
use super::move_row::{MoveRow, write_moves};
use crate::commands::prelude::*;

/// Maximum number of moves that are listed without `-o wide`.
const LISTED_MOVES_MAX: usize = 10;

/// Bytes per second for the estimate without `--throttle`: the rate in the examples of the help.
const EXAMPLE_THROTTLE: u64 = 50 << 20;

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
    /// Totals of each broker over all topics, before and after the plan.
    brokers: Vec<BrokerEffect>,
    #[serde(skip)]
    throttle: Option<u64>,
}

impl PlanView {
    /// Describes the moves. `throttle` is in bytes per second.
    pub(super) fn new(
        strategy: &'static str,
        plan_cluster: &PlanCluster,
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
            brokers: broker_effects(plan_cluster, moves),
            throttle,
        }
    }

    fn write_summary(&self, page: &mut Page) {
        page.table(&broker_table(&self.brokers, page.terminal_width()));

        page.gap();
        page.line(&self.cost.line());
        if page.shows_all() && self.cost.bytes().is_some() {
            self.cost.lines().for_each(|line| page.line(&line));
        }
        if let Some(line) = self.time_line() {
            page.line(&line);
        }
    }

    /// Describes the time that the busiest broker needs. Returns `None` without copies or without sizes.
    fn time_line(&self) -> Option<String> {
        let rate = self.throttle.unwrap_or(EXAMPLE_THROTTLE);
        let time = match self.cost.seconds_at(rate)? {
            0 => "less than a second".to_owned(),
            seconds => format!("at least {}", show_duration(Duration::from_secs(seconds))),
        };
        Some(format!("copying takes {time} with a throttle of {}/s", human_bytes(rate)))
    }
}

impl Item for PlanView {
    const KIND: &'static str = "kr.reassign.plan/v1";

    fn write(items: &[Self], page: &mut Page) {
        page.csv_rows(items.iter().flat_map(|plan| &plan.moves));
        for plan in items {
            if !plan.moves.is_empty() {
                plan.write_summary(page);
            }

            if page.shows_all() || plan.moves.len() <= LISTED_MOVES_MAX {
                page.gap();
                write_moves(&plan.moves, page);
            } else {
                page.line(&format!("{} change; -o wide lists them", counted(plan.moves.len(), "partition")));
            }
        }
    }

    fn name(&self) -> String {
        self.strategy.to_owned()
    }
}

published!(PlanView, "reassign plan");
