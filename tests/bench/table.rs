//! Table of results with one row per figure and one column per system. Also checks the limits.

use std::fmt;
use std::time::Duration;

use crate::percentile::percentile;

/// Unit of a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unit {
    Millis,
    Megabytes,
    MegabytesPerSecond,
    Count,
}

/// Direction in which a figure improves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Better {
    Lower,
    Higher,
    /// The figure only describes the load.
    Neither,
}

/// Measured value of one system.
#[derive(Clone, Debug, PartialEq)]
pub struct Figure {
    name: String,
    value: f64,
    unit: Unit,
    better: Better,
    limit: Option<f64>,
}

impl Figure {
    fn new(name: impl Into<String>, value: f64, unit: Unit, better: Better) -> Self {
        Self { name: name.into(), value, unit, better, limit: None }
    }

    /// A time, shown in milliseconds; less is better.
    pub fn millis(name: impl Into<String>, time: Duration) -> Self {
        Self::new(name, time.as_secs_f64() * 1e3, Unit::Millis, Better::Lower)
    }

    /// Memory, in megabytes; less is better.
    pub fn megabytes(name: impl Into<String>, megabytes: f64) -> Self {
        Self::new(name, megabytes, Unit::Megabytes, Better::Lower)
    }

    /// Throughput, in megabytes per second; more is better.
    pub fn rate(name: impl Into<String>, megabytes_per_second: f64) -> Self {
        Self::new(name, megabytes_per_second, Unit::MegabytesPerSecond, Better::Higher)
    }

    /// A count that is not compared.
    pub fn count(name: impl Into<String>, count: u64) -> Self {
        Self::new(name, count as f64, Unit::Count, Better::Neither)
    }

    /// A count that must be 0.
    pub fn errors(name: impl Into<String>, count: u64) -> Self {
        Self::new(name, count as f64, Unit::Count, Better::Lower).at_most(0.0)
    }

    /// Sets the limit for `kr`, in the unit of the figure.
    pub fn at_most(mut self, limit: f64) -> Self {
        self.limit = Some(limit);
        self
    }

    fn shown(&self) -> String {
        let digits = if self.unit == Unit::Count || self.value >= 1000.0 {
            0
        } else if self.value >= 10.0 {
            1
        } else if self.value >= 1.0 {
            2
        } else {
            3
        };
        let unit = match self.unit {
            Unit::Millis => " ms",
            Unit::Megabytes => " MB",
            Unit::MegabytesPerSecond => " MB/s",
            Unit::Count => "",
        };
        format!("{:.digits$}{unit}", self.value)
    }
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.shown())
    }
}

/// All figures of all systems.
#[derive(Clone, Debug, Default)]
pub struct Table {
    columns: Vec<(String, Vec<Figure>)>,
}

impl Table {
    /// Adds a figure to the column of a system. Figures with the same name share a row.
    pub fn add(&mut self, system: &str, figure: Figure) {
        match self.columns.iter_mut().find(|(name, _)| name == system) {
            Some((_, figures)) => figures.push(figure),
            None => self.columns.push((system.to_owned(), vec![figure])),
        }
    }

    /// Describes figures in the first column that exceed their limit or are worse than the second column.
    pub fn misses(&self) -> Vec<String> {
        let mut misses = Vec::new();
        for name in self.names() {
            let row = self.row(name);
            let Some(Some(figure)) = row.first() else { continue };
            if let Some(limit) = figure.limit.filter(|limit| figure.value > *limit) {
                misses.push(format!("{figure}, the limit is {limit}"));
            }
            let Some(Some(other)) = row.get(1) else { continue };
            let is_behind = match figure.better {
                Better::Lower => figure.value > other.value,
                Better::Higher => figure.value < other.value,
                Better::Neither => false,
            };
            if is_behind {
                misses.push(format!("{figure}, behind {}", other.shown()));
            }
        }
        misses
    }

    /// Returns the names of all figures, in the order in which they were first measured.
    fn names(&self) -> Vec<&str> {
        let mut names = Vec::new();
        for figure in self.columns.iter().flat_map(|(_, figures)| figures) {
            if !names.contains(&figure.name.as_str()) {
                names.push(figure.name.as_str());
            }
        }
        names
    }

    /// Returns a figure for each column.
    fn row(&self, name: &str) -> Vec<Option<&Figure>> {
        self.columns.iter().map(|(_, figures)| summary(&runs(figures, name))).collect()
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let mut head = vec!["figure".to_owned()];
        head.extend(self.columns.iter().map(|(name, _)| name.clone()));
        head.extend(["ratio", "spread", "limit"].map(str::to_owned));
        let row = |name: &&str| {
            let found = self.row(name);
            let mut row = vec![(*name).to_owned()];
            row.extend(found.iter().map(|figure| figure.map_or("-".to_owned(), Figure::shown)));
            row.push(ratio(&found));
            let spreads = self.columns.iter().filter_map(|(_, figures)| spread(&runs(figures, name)));
            row.push(
                spreads.reduce(f64::max).map_or("-".to_owned(), |share| format!("{:.0}%", share * 100.0)),
            );
            let limit = found.first().copied().flatten().and_then(|figure| figure.limit);
            row.push(limit.map_or("-".to_owned(), |limit| format!("{limit}")));
            row
        };
        std::iter::once(head).chain(self.names().iter().map(row)).collect()
    }
}

/// Returns all runs of a figure, the smallest value first.
fn runs<'a>(figures: &'a [Figure], name: &str) -> Vec<&'a Figure> {
    let mut runs: Vec<&Figure> = figures.iter().filter(|figure| figure.name == name).collect();
    runs.sort_by(|a, b| a.value.total_cmp(&b.value));
    runs
}

/// Returns the median of all runs. For a count with a limit, such as lost records, returns the worst run.
fn summary<'a>(runs: &[&'a Figure]) -> Option<&'a Figure> {
    let is_error_count = runs.first().is_some_and(|run| run.unit == Unit::Count && run.limit.is_some());
    percentile(runs, if is_error_count { 1.0 } else { 0.5 })
}

/// Returns the interquartile range of several runs as a share of their median.
fn spread(runs: &[&Figure]) -> Option<f64> {
    let value = |share| percentile(runs, share).map(|run| run.value);
    let share = (value(0.75)? - value(0.25)?) / value(0.5)?;
    (runs.len() > 1 && share.is_finite()).then_some(share)
}

/// Factor by which the first column is better than the second.
fn ratio(found: &[Option<&Figure>]) -> String {
    let [Some(ours), Some(theirs), ..] = found else { return "-".to_owned() };
    let times = match ours.better {
        Better::Lower => theirs.value / ours.value,
        Better::Higher => ours.value / theirs.value,
        Better::Neither => return "-".to_owned(),
    };
    if times.is_finite() { format!("{times:.2}x") } else { "-".to_owned() }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.columns.is_empty() {
            return Ok(());
        }
        let rows = self.rows();
        let columns = rows.first().map_or(0, Vec::len);
        let width = |at: usize| rows.iter().filter_map(|row| row.get(at)).map(String::len).max().unwrap_or(0);
        let widths: Vec<usize> = (0..columns).map(width).collect();
        for row in &rows {
            for (at, (cell, width)) in row.iter().zip(&widths).enumerate() {
                match at {
                    0 => write!(f, "{cell:width$}")?,
                    _ => write!(f, "  {cell:>width$}")?,
                }
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table() -> Table {
        let mut table = Table::default();
        let millis = |name: &str, millis| Figure::millis(name, Duration::from_millis(millis));
        table.add("kr", millis("ready", 310).at_most(300.0));
        table.add("kr", Figure::rate("produce", 100.0));
        table.add("kr", Figure::errors("lost", 0));
        table.add("Kafka", millis("ready", 3100).at_most(300.0));
        table.add("Kafka", Figure::rate("produce", 125.0));
        table
    }

    #[test]
    fn missed_figures_name_the_limit_or_the_better_result() {
        assert_eq!(
            table().misses(),
            ["ready: 310.0 ms, the limit is 300", "produce: 100.0 MB/s, behind 125.0 MB/s"]
        );
    }

    #[test]
    fn several_runs_show_the_median_but_hide_no_lost_record() {
        let mut table = Table::default();
        for (millis, lost) in [(900, 0), (400, 0), (100, 2)] {
            table.add("kr", Figure::millis("ready", Duration::from_millis(millis)).at_most(300.0));
            table.add("kr", Figure::errors("lost", lost));
        }
        assert_eq!(table.misses(), ["ready: 400.0 ms, the limit is 300", "lost: 2, the limit is 0"]);
    }

    #[test]
    fn spread_ignores_the_best_and_the_worst_runs() {
        let figures = [1.0, 95.0, 100.0, 110.0, 900.0].map(|rate| Figure::rate("produce", rate));
        assert_eq!(spread(&runs(&figures, "produce")), Some(0.15));
        assert_eq!(spread(&runs(&figures[..1], "produce")), None);
    }

    #[test]
    fn ratio_is_above_one_if_kr_is_better() {
        let shown = table().to_string();
        let cells: Vec<Vec<&str>> = shown.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(cells[1], ["ready", "310.0", "ms", "3100", "ms", "10.00x", "-", "300"]);
        assert_eq!(cells[2], ["produce", "100.0", "MB/s", "125.0", "MB/s", "0.80x", "-", "-"]);
        assert_eq!(cells[3], ["lost", "0", "-", "-", "-", "0"]);
    }
}
