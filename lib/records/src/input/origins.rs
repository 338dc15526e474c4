//! Set of positions in the input, shown as ranges, so that a user can find the records that failed.

use std::fmt;

use super::Origin;

/// Maximum number of ranges that are kept. Further positions are only counted.
const RANGES_MAX: usize = 200;

/// Positions of records, such as `line 3-5, 9`.
#[derive(Debug, Default)]
pub struct Origins {
    /// First position of each range, with the number of its last one.
    ranges: Vec<(Origin, u64)>,
    count: u64,
    is_incomplete: bool,
}

impl Origins {
    /// Adds a position.
    pub fn push(&mut self, origin: Origin) {
        self.count += 1;
        let has_room = self.ranges.len() < RANGES_MAX;
        match self.ranges.last_mut() {
            Some((first, last)) if first.file == origin.file && *last + 1 == origin.number => *last += 1,
            _ if has_room => {
                let last = origin.number;
                self.ranges.push((origin, last));
            }
            _ => self.is_incomplete = true,
        }
    }

    /// Returns the number of positions.
    pub fn count(&self) -> u64 {
        self.count
    }
}

impl fmt::Display for Origins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut previous: Option<&Origin> = None;
        for (first, last) in &self.ranges {
            match previous.replace(first) {
                None => write!(f, "{first}")?,
                Some(previous) if previous.file == first.file => write!(f, ", {}", first.number)?,
                Some(_) => write!(f, ", {first}")?,
            }
            if *last > first.number {
                write!(f, "-{last}")?;
            }
        }
        f.write_str(if self.is_incomplete { " and others" } else { "" })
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
    fn positions_above_the_limit_are_only_counted() {
        let origins = origins((1..=1000).map(|number| ("a", 2 * number)));
        assert!(origins.to_string().ends_with(", 400 and others"), "{origins}");
        assert_eq!(origins.count(), 1000);
    }
}
