//! Set of positions in the input, shown as ranges, so that a user can find the records that failed.

use std::fmt;

use super::Origin;

/// Maximum number of ranges that are kept. Further positions are only counted.
const KEPT_RANGES: usize = 100_000;

/// Maximum number of ranges in a message.
const SHOWN_RANGES: usize = 200;

/// Consecutive positions in one source.
#[derive(Clone, Debug)]
pub struct OriginRange {
    /// First position.
    pub first: Origin,
    /// Number of the last position; `None` for the rest of the source, whose length is unknown.
    pub last: Option<u64>,
}

impl OriginRange {
    fn count(&self) -> u64 {
        self.last.map_or(0, |last| last + 1 - self.first.number)
    }
}

/// Positions of records, such as `line 3-5, 9`.
#[derive(Debug, Default)]
pub struct Origins {
    ranges: Vec<OriginRange>,
    count: u64,
}

impl Origins {
    /// Adds a position.
    pub fn push(&mut self, origin: Origin) {
        self.push_range(OriginRange { last: Some(origin.number), first: origin });
    }

    /// Adds the rest of a source, from this position on.
    pub(super) fn push_rest(&mut self, first: Origin) {
        self.push_range(OriginRange { first, last: None });
    }

    /// Adds consecutive positions.
    pub(super) fn push_range(&mut self, range: OriginRange) {
        self.count += range.count();
        let has_room = self.ranges.len() < KEPT_RANGES;
        match (self.ranges.last_mut(), range.last) {
            (Some(OriginRange { first, last: Some(last) }), Some(end))
                if first.file == range.first.file && *last + 1 == range.first.number =>
            {
                *last = end;
            }
            _ if has_room || range.last.is_none() => self.ranges.push(range),
            _ => {}
        }
    }

    /// Returns the number of positions, without those of ranges whose length is unknown.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the ranges that are kept, in the order in which they were added.
    pub fn ranges(&self) -> &[OriginRange] {
        &self.ranges
    }

    /// Returns true if there is no position.
    pub fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }
}

impl fmt::Display for Origins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut previous: Option<&Origin> = None;
        let mut shown: u64 = 0;
        // A range of unknown length is not part of the count, so it is always shown.
        let ranges =
            self.ranges.iter().enumerate().filter(|(at, range)| *at < SHOWN_RANGES || range.last.is_none());
        for (_, range @ OriginRange { first, last }) in ranges {
            match previous.replace(first) {
                None => write!(f, "{first}")?,
                Some(previous) if previous.file == first.file => write!(f, ", {}", first.number)?,
                Some(_) if first.file.is_none() => write!(f, ", standard input {first}")?,
                Some(_) => write!(f, ", {first}")?,
            }
            match last {
                Some(last) if *last > first.number => write!(f, "-{last}")?,
                Some(_) => {}
                None => f.write_str(" to the end")?,
            }
            shown += range.count();
        }

        if self.count > shown { write!(f, " and {} others", self.count - shown) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origins(positions: impl IntoIterator<Item = (&'static str, u64)>) -> Origins {
        let mut origins = Origins::default();
        for (file, number) in positions {
            origins.push(Origin { unit: "line", number, file: Some(file.into()) });
        }
        origins
    }

    #[test]
    fn consecutive_positions_of_a_file_form_a_range() {
        let origins = origins([("a", 3), ("a", 4), ("a", 5), ("a", 9), ("b", 10)]);
        assert_eq!((origins.to_string().as_str(), origins.count()), ("a line 3-5, 9, b line 10", 5));
    }

    #[test]
    fn message_counts_the_positions_that_it_leaves_out() {
        let origins = origins((1..=1000).map(|number| ("a", 2 * number)));
        assert!(origins.to_string().ends_with(", 400 and 800 others"), "{origins}");
        assert_eq!((origins.count(), origins.ranges().len()), (1000, 1000));
    }
}
