//! Output of the lag of groups. [`kr_client::admin::LogRange::unread`] defines the lag.

use kr_client::admin::{Position, TopicPartition, TotalLag};
use kr_text::list::first_few;
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::{Cell, TextStyle};

/// Maximum number of partitions with an unknown lag that are listed in a line.
const NAMED_MAX: usize = 5;

/// Lag over several partitions, as fields of a document.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LagFields {
    /// Upper bound of the number of unread records. Null if the lag of a partition is unknown, because it has no
    /// committed offset or no leader.
    pub lag: Option<i64>,
    /// Total lag of the partitions whose lag is known.
    pub lag_at_least: Option<i64>,
    /// Partitions whose lag is unknown: `orders-1`.
    pub lag_unknown_in: Vec<String>,
    #[serde(skip)]
    total: TotalLag,
}

impl<'a> FromIterator<(&'a TopicPartition, &'a Position)> for LagFields {
    fn from_iter<I: IntoIterator<Item = (&'a TopicPartition, &'a Position)>>(positions: I) -> Self {
        let mut lag_unknown_in = Vec::new();
        let unread = positions.into_iter().map(|(partition, position)| {
            let unread = position.unread();
            lag_unknown_in.extend(unread.is_none().then(|| partition.to_string()));
            unread
        });
        let total: TotalLag = unread.collect();
        Self { lag: total.exact(), lag_at_least: total.at_least(), lag_unknown_in, total }
    }
}

impl LagFields {
    /// Returns true if the lag may be at least this large. An unknown lag may have any size.
    pub fn may_reach(&self, least: i64) -> bool {
        self.lag_at_least.is_some_and(|known| self.lag.is_none() || known >= least)
    }

    /// Returns the number of consumed partitions.
    pub fn partitions(&self) -> usize {
        self.total.partitions()
    }

    /// Formats the lag as `12`, `-`, or `at least 12 (unknown in orders-1)`.
    pub fn text(&self) -> String {
        let unknown = &self.lag_unknown_in;
        if unknown.is_empty() {
            return self.total.to_string();
        }
        let named = first_few(unknown, NAMED_MAX);
        format!("at least {} (unknown in {named})", self.lag_at_least.unwrap_or(0))
    }

    /// Returns a table cell, which is marked unless the lag is 0.
    pub fn cell(&self) -> Cell {
        let cell = Cell::number(self.total);
        if self.lag == Some(0) || self.lag_at_least.is_none() {
            cell
        } else {
            cell.styled(TextStyle::Warning)
        }
    }
}

/// Returns a table cell with the lag of a partition, which is marked if it is above 0.
pub fn lag_cell(lag: Option<i64>) -> Cell {
    Cell::maybe(lag).styled_if(lag > Some(0), TextStyle::Warning)
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{CommittedOffset, LogRange, Positions};
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;

    /// Returns the lag of partitions with ten records each and these committed offsets.
    fn fields(committed: &[Option<i64>]) -> LagFields {
        let log = LogRange { start: Some(Offset(0)), end: Some(Offset(10)), stable_end: None };
        let offset = |offset| CommittedOffset {
            offset: Offset(offset),
            leader_epoch: None,
            metadata: String::new(),
            lag: None,
        };
        let position = |(at, committed): (usize, &Option<i64>)| {
            let partition = TopicPartition::new("t", PartitionId(at as i32));
            (partition, Position { committed: committed.map(offset), log })
        };
        committed.iter().enumerate().map(position).collect::<Positions>().iter().collect()
    }

    #[test]
    fn unknown_lag_may_have_any_size() {
        assert!(fields(&[Some(5)]).may_reach(5) && !fields(&[Some(5)]).may_reach(6));
        assert!(fields(&[Some(5), None]).may_reach(1000));
        assert!(!fields(&[]).may_reach(0));
    }

    #[test]
    fn total_lists_partitions_with_unknown_lag() {
        assert_eq!(fields(&[Some(5), Some(9)]).text(), "6");
        assert_eq!(fields(&[Some(5), None]).text(), "at least 5 (unknown in t-1)");
        let many = fields(&[None; 7]).text();
        assert!(many.ends_with("t-4 and 2 more)"), "{many}");
    }
}
