//! List on a screen: rows, order, filter and cursor.
//!
//! The cursor stays on the first row until the user moves it, so that the newest events and the worst partitions remain
//! visible. After that it follows the selected object when rows are added, removed or sorted. If the object disappears,
//! the cursor moves to the next row. On the first row it stays at the top again.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use kr_monitor::format;
use kr_monitor::state::ClusterState;

use super::filter::Filter;
use super::{Column, Entity, Field, RowId, Table};

/// State of a list.
#[derive(Clone, Debug, Default)]
pub struct List {
    /// Selected object.
    pub cursor: Option<Entity>,
    /// True if the user moved the cursor away from the first row.
    pub is_moved: bool,
    /// Index of the cursor's row in [`List::rows`].
    pub position: usize,
    /// Index of the first row on the screen.
    pub top: usize,
    /// Filter of the rows.
    pub filter: Filter,
    /// Column to sort by, and true if the largest value comes first.
    pub sort: Option<(&'static str, bool)>,
    /// Hidden columns.
    pub hidden: BTreeSet<&'static str>,
    /// Sorted and filtered rows, without those of folded topics.
    pub rows: Arc<Vec<RowId>>,
    /// Sorted and filtered rows with those of folded topics, for exports.
    pub all_rows: Arc<Vec<RowId>>,
    /// Indexes of the topics whose rows are left out while there is no filter.
    pub folded_topics: Vec<usize>,
    /// Sorted rows without the filter, so that changing the filter does not require sorting.
    unfiltered: Arc<Vec<RowId>>,
    /// Number of rows without the filter.
    pub total: usize,
    /// Number of rows without the filter, and without those of folded topics.
    pub total_without_folded: usize,
    /// Batches of events that the user expanded.
    pub unfolded: BTreeSet<u64>,
    /// Marked objects.
    pub marks: BTreeSet<Entity>,
}

impl List {
    /// Creates a list with the default order of the table.
    pub fn of(table: &Table) -> Self {
        Self { sort: table.sort, ..Self::default() }
    }

    /// Replaces the rows. They must be in the default order of the table.
    pub fn rebuild(&mut self, cluster: &ClusterState, table: &Table, mut rows: Vec<RowId>) {
        self.total = rows.len();
        self.total_without_folded = rows.iter().filter(|row| !self.is_folded(table, **row)).count();
        if let Some((column, largest_first)) =
            self.sort.and_then(|(id, desc)| Some((table.column(id)?, desc)))
        {
            sort(&mut rows, cluster, column, largest_first);
        }
        self.unfiltered = Arc::new(rows);
        let found = self.filter.select(cluster, &self.unfiltered, table.columns);
        self.show(found, cluster, table);
    }

    /// Shows rows that the caller has ordered and folded. A filter then needs [`List::rebuild`].
    pub fn show_arranged(&mut self, rows: Vec<RowId>, cluster: &ClusterState, table: &Table) {
        self.rows = Arc::new(rows);
        self.all_rows = Arc::clone(&self.rows);
        self.unfiltered = Arc::clone(&self.rows);
        self.find_cursor(cluster, table);
    }

    /// Changes the filter. If the new filter only narrows the old one, only the rows that matched before are checked.
    pub fn filter_by(&mut self, filter: Filter, cluster: &ClusterState, table: &Table) {
        let is_folded = table.fold.is_some() && self.sort.is_none();
        let from = if filter.narrows(&self.filter) && !is_folded { &self.all_rows } else { &self.unfiltered };
        let found = filter.select(cluster, from, table.columns);
        self.filter = filter;
        self.show(found, cluster, table);
    }

    fn show(&mut self, mut rows: Arc<Vec<RowId>>, cluster: &ClusterState, table: &Table) {
        if self.sort.is_none()
            && let Some(fold) = table.fold
        {
            fold(cluster, Arc::make_mut(&mut rows), &self.unfolded);
        }
        self.all_rows = Arc::clone(&rows);
        if self.has_folded() {
            Arc::make_mut(&mut rows).retain(|row| !self.is_folded(table, *row));
        }
        self.rows = rows;
        self.find_cursor(cluster, table);
    }

    fn is_folded(&self, table: &Table, row: RowId) -> bool {
        table.topic.is_some_and(|topic_of| self.folded_topics.contains(&topic_of(row)))
    }

    /// Returns true if rows of folded topics are left out.
    pub fn has_folded(&self) -> bool {
        self.filter.is_empty() && self.total_without_folded < self.total
    }

    fn find_cursor(&mut self, cluster: &ClusterState, table: &Table) {
        if !self.is_moved {
            return self.go_to(0, cluster, table);
        }
        let row = self.cursor.as_ref().and_then(|entity| (table.row)(cluster, entity));
        let is_row = |other: &RowId| Some(*other) == row;
        let is_entity = |other: &RowId| row.is_some() && (table.entity)(cluster, *other) == self.cursor;
        let found = match table.fold {
            None => self.rows.iter().position(is_row),
            Some(_) => self.rows.iter().position(is_entity),
        };
        match found {
            Some(position) => self.position = position,
            None => self.go_to(self.position, cluster, table),
        }
    }

    /// Moves the cursor to a row, or to the last one if there are fewer.
    pub fn go_to(&mut self, position: usize, cluster: &ClusterState, table: &Table) {
        self.position = position.min(self.rows.len().saturating_sub(1));
        self.cursor = self.rows.get(self.position).and_then(|row| (table.entity)(cluster, *row));
    }

    /// Moves the cursor by a number of rows.
    pub fn step(&mut self, by: isize, cluster: &ClusterState, table: &Table) {
        self.go_to(self.position.saturating_add_signed(by), cluster, table);
        self.is_moved = self.position > 0;
    }

    /// Describes the rows outside a screen of this height, as in `12 above, 340 below`. Empty if all are visible.
    pub fn out_of_sight(&self, height: usize) -> String {
        let above = self.top;
        let below = self.rows.len().saturating_sub(self.top + height);
        let count = |count: usize| format::count(count as i64);
        match (above, below) {
            (0, 0) => String::new(),
            (0, below) => format!("{} below", count(below)),
            (above, 0) => format!("{} above", count(above)),
            (above, below) => format!("{} above, {} below", count(above), count(below)),
        }
    }

    /// Scrolls the list so that the cursor is visible on a screen of this height.
    pub fn scroll(&mut self, height: usize) {
        if height == 0 {
            return;
        }
        let last_top = self.rows.len().saturating_sub(height);
        let top = self.top.clamp((self.position + 1).saturating_sub(height), self.position);
        self.top = top.min(last_top);
    }

    /// Returns the row of the cursor.
    pub fn row(&self) -> Option<RowId> {
        self.rows.get(self.position).copied()
    }
}

/// Sorts by a column. Rows with equal values keep their order. Unknown values come last.
fn sort(rows: &mut Vec<RowId>, cluster: &ClusterState, column: &Column, largest_first: bool) {
    /// Sort key of unknown values, larger than all others.
    const MISSING: u64 = u64::MAX;
    let directed =
        |key: u64| if largest_first { (MISSING - 1).saturating_sub(key) } else { key.min(MISSING - 1) };

    // A row has no numeric key (`None`) if its value is text.
    let rows_with_value = column.filled.map(|filled| filled(cluster));
    let key_of_row = |row: RowId| {
        if let Some(order) = column.order {
            return Some(directed(order(row)));
        }
        if rows_with_value.as_ref().is_some_and(|rows| rows.binary_search(&row).is_err()) {
            return Some(MISSING);
        }
        match (column.value)(cluster, row) {
            Field::Missing(_) => Some(MISSING),
            value => value.number().map(|number| directed(in_order(number))),
        }
    };

    // Reading all numbers at once is faster, but requires a settled snapshot.
    let runs = if cluster.is_counted
        && let Some(read_numbers) = column.numbers
    {
        let mut numbers = Vec::with_capacity(rows.len());
        read_numbers(cluster, rows, &mut numbers);
        let key = |number: f64| Some(if number.is_nan() { MISSING } else { directed(in_order(number)) });
        equal_runs(numbers.into_iter().map(key))
    } else {
        equal_runs(rows.iter().copied().map(key_of_row))
    };
    let Some(mut runs) = runs else { return sort_texts(rows, cluster, column, largest_first) };

    // Runs of adjacent rows with the same key are sorted as a whole, which leaves far fewer items.
    runs.sort_by_key(|(key, _)| *key);
    let mut sorted = Vec::with_capacity(rows.len());
    for (_, run) in runs {
        sorted.extend_from_slice(&rows[run.start as usize..run.end as usize]);
    }
    *rows = sorted;
}

/// Groups adjacent rows with the same sort key, which often leaves far fewer items to sort. Returns `None` if a row has
/// no numeric key.
fn equal_runs(keys: impl Iterator<Item = Option<u64>>) -> Option<Vec<(u64, Range<u32>)>> {
    let mut runs: Vec<(u64, Range<u32>)> = Vec::new();
    for (index, key) in (0..).zip(keys) {
        match (runs.last_mut(), key?) {
            (Some((last, run)), key) if *last == key => run.end = index + 1,
            (_, key) => runs.push((key, index..index + 1)),
        }
    }
    Some(runs)
}

/// Maps a number to an unsigned integer with the same order.
fn in_order(number: f64) -> u64 {
    let bits = number.to_bits();
    if number.is_sign_negative() { !bits } else { bits | 1 << 63 }
}

fn sort_texts(rows: &mut Vec<RowId>, cluster: &ClusterState, column: &Column, largest_first: bool) {
    let text = |row: RowId| (column.value)(cluster, row).text().map(str::to_owned);
    let mut keyed: Vec<(Option<String>, RowId)> = rows.iter().map(|row| (text(*row), *row)).collect();
    keyed.sort_by(|(a, _), (b, _)| match (a, b) {
        (Some(a), Some(b)) if largest_first => b.cmp(a),
        (Some(a), Some(b)) => a.cmp(b),
        _ => b.is_some().cmp(&a.is_some()),
    });
    rows.clear();
    rows.extend(keyed.into_iter().map(|(_, row)| row));
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: Table = Table {
        columns: &[],
        rows: |_| Vec::new(),
        entity: |_, row| Some(Entity::Event(row.0)),
        row: |_, entity| match entity {
            Entity::Event(number) => Some(RowId(*number)),
            _ => None,
        },
        fold: None,
        topic: None,
        sort: None,
    };

    #[test]
    fn cursor_stays_on_the_first_row_until_it_is_moved() {
        let (cluster, mut list) = (ClusterState::default(), List::default());
        let newest_first = |newest: u64| (0..=newest).rev().map(RowId).collect::<Vec<_>>();
        let at = |list: &List| (list.cursor.clone(), list.top);
        list.rebuild(&cluster, &TABLE, newest_first(9));
        list.scroll(5);
        list.rebuild(&cluster, &TABLE, newest_first(20));
        list.scroll(5);
        assert_eq!(at(&list), (Some(Entity::Event(20)), 0));
        assert_eq!(list.out_of_sight(5), "16 below");
        list.step(2, &cluster, &TABLE);
        list.rebuild(&cluster, &TABLE, newest_first(30));
        list.scroll(5);
        assert_eq!(at(&list), (Some(Entity::Event(18)), 8));
        assert_eq!(list.out_of_sight(5), "8 above, 18 below");
        list.step(isize::MIN, &cluster, &TABLE);
        list.rebuild(&cluster, &TABLE, newest_first(31));
        list.scroll(5);
        assert_eq!(at(&list), (Some(Entity::Event(31)), 0));
    }

    #[test]
    fn equal_values_keep_their_order_and_unknown_values_are_last() {
        let column = Column::number("left", "LEFT", 4, |_, row| match row.0 % 4 {
            3 => Field::Missing("?"),
            left => Field::Number(left as i64 - 1),
        });
        let sorted = |largest_first| {
            let mut rows: Vec<RowId> = (0..9).map(RowId).collect();
            sort(&mut rows, &ClusterState::default(), &column, largest_first);
            rows.into_iter().map(|row| row.0).collect::<Vec<_>>()
        };
        assert_eq!(sorted(false), [0, 4, 8, 1, 5, 2, 6, 3, 7]);
        assert_eq!(sorted(true), [2, 6, 1, 5, 0, 4, 8, 3, 7]);
    }
}
