//! Table of the brokers before and after a plan. At a terminal, bars show what stays (`=`), comes (`+`) and goes (`-`).
//!
//! ```text
//! BROKER  REPLICAS           LEADERS          DATA
//!      1  12 -> 9 ======--   4 -> 3 ======--  12.0 GiB -> 9.00 GiB ======--
//!      4   0 -> 9 ++++++     0 -> 3 ++++++         0 B -> 9.00 GiB ++++++
//! ```

use kr_ops::reassign::broker_totals::{BrokerEffect, BrokerTotals};
use kr_text::size::human_bytes;

use crate::output::{Cell, Table};

/// Length of the longest bar, if the terminal has room for it.
const BAR_MAX: usize = 10;

/// Length below which bars are too coarse to compare brokers.
const BAR_MIN: usize = 4;

/// Maximum width of a table with bars, so that it can be pasted into a ticket.
const WIDTH_MAX: usize = 80;

/// Returns a table with one row per broker, with the longest bars that fit the terminal.
pub fn broker_table(brokers: &[BrokerEffect], terminal_width: Option<usize>) -> Table {
    let Some(width) = terminal_width else { return table_with_bars(brokers, 0) };
    let fits = |table: &Table| table.render(false).lines().all(|line| line.len() <= width.min(WIDTH_MAX));
    let mut tables = (BAR_MIN..=BAR_MAX).rev().map(|length| table_with_bars(brokers, length));
    tables.find(fits).unwrap_or_else(|| table_with_bars(brokers, 0))
}

fn table_with_bars(brokers: &[BrokerEffect], bar_length: usize) -> Table {
    let number = |count: u64| count.to_string();
    let replicas = column(brokers, |totals| Some(totals.replicas), number, bar_length);
    let leaders = column(brokers, |totals| Some(totals.leaders), number, bar_length);
    let data = column(brokers, |totals| totals.bytes, human_bytes, bar_length);

    let mut table = Table::new(["BROKER", "REPLICAS", "LEADERS", "DATA"]);
    for (row, effect) in brokers.iter().enumerate() {
        table.row([
            Cell::number(effect.broker),
            Cell::text(&replicas[row]),
            Cell::text(&leaders[row]),
            Cell::text(&data[row]),
        ]);
    }
    table
}

/// Formats one amount of each broker, with the arrows below each other and all bars on the same scale.
fn column(
    brokers: &[BrokerEffect],
    amount: fn(&BrokerTotals) -> Option<u64>,
    show: fn(u64) -> String,
    bar_length: usize,
) -> Vec<String> {
    let text = |totals: &BrokerTotals| amount(totals).map_or("unknown".to_owned(), show);
    let before_width = brokers.iter().map(|effect| text(&effect.before).len()).max().unwrap_or(0);
    let after_width = brokers.iter().map(|effect| text(&effect.after).len()).max().unwrap_or(0);
    let all_totals = brokers.iter().flat_map(|effect| [&effect.before, &effect.after]);
    let scale = BarScale { largest: all_totals.filter_map(amount).max().unwrap_or(0), length: bar_length };

    let cells = brokers.iter().map(|BrokerEffect { before, after, .. }| {
        let bar = amount(before).zip(amount(after)).map(|(old, new)| scale.bar(old, new)).unwrap_or_default();
        let cell = format!("{:>before_width$} -> {:>after_width$} {bar}", text(before), text(after));
        cell.trim_end().to_owned()
    });
    cells.collect()
}

/// Largest amount of a column, and the length of its bar.
struct BarScale {
    largest: u64,
    length: usize,
}

impl BarScale {
    fn bar(&self, before: u64, after: u64) -> String {
        let kept = self.characters(before.min(after));
        let changed = self.characters(before.max(after)) - kept;
        let sign = if after > before { "+" } else { "-" };
        "=".repeat(kept) + &sign.repeat(changed)
    }

    /// Rounds up, so that only zero has no bar.
    fn characters(&self, amount: u64) -> usize {
        let scaled = (u128::from(amount) * self.length as u128).div_ceil(u128::from(self.largest.max(1)));
        usize::try_from(scaled).unwrap_or(self.length)
    }
}
