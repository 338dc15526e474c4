//! Lists of numbers with ranges, such as `0,2,4-7`: partitions of a topic, IDs of brokers.

use std::ops::RangeInclusive;

/// Maximum length of a list. A longer one is probably a typo and could exhaust memory.
const NUMBERS_MAX: i64 = 1_000_000;

/// Non-negative numbers, in the order in which they were typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ranges(Vec<RangeInclusive<i32>>);

impl Ranges {
    /// Reads a list; `what` names the numbers in messages: "partitions".
    ///
    /// # Errors
    /// A message that lists the accepted forms.
    pub fn parse(text: &str, what: &str) -> Result<Self, String> {
        let malformed = || format!("`{text}` is not a list of {what}: use 0, 0-3 or 0,2,4-7");
        let number = |text: &str| text.trim().parse::<i32>().ok().filter(|n| *n >= 0).ok_or_else(malformed);
        let range = |part: &str| match part.split_once('-') {
            Some((first, last)) => {
                let first = number(first)?;
                let last = number(last)?;
                if first > last {
                    return Err(format!("`{part}` is reversed: use {last}-{first}"));
                }
                Ok(first..=last)
            }
            None => number(part).map(|number| number..=number),
        };

        let ranges: Vec<RangeInclusive<i32>> = text.split(',').map(range).collect::<Result<_, _>>()?;
        let count: i64 = ranges.iter().map(|range| i64::from(range.end() - range.start()) + 1).sum();
        if count > NUMBERS_MAX {
            return Err(format!("`{text}` names more than {NUMBERS_MAX} {what}"));
        }
        Ok(Self(ranges))
    }

    /// Returns whether a number is in the list.
    pub fn contains(&self, number: i32) -> bool {
        self.0.iter().any(|range| range.contains(&number))
    }

    /// The ranges; a single number is a range of one.
    pub fn iter(&self) -> impl Iterator<Item = &RangeInclusive<i32>> {
        self.0.iter()
    }

    /// All numbers, in the order in which they were typed.
    pub fn numbers(&self) -> impl Iterator<Item = i32> {
        self.0.iter().cloned().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_has_single_numbers_and_ranges() {
        let list = Ranges::parse("0,2, 4-6", "partitions").unwrap();
        assert_eq!(list.numbers().collect::<Vec<_>>(), [0, 2, 4, 5, 6]);
        assert!(list.contains(5) && !list.contains(3));
    }

    #[test]
    fn malformed_list_is_refused_with_the_accepted_forms() {
        for wrong in ["", "a", "-1", "1-", "1,,2", "0-2147483647", "0-999999,0-999999", "1-2-3"] {
            assert!(Ranges::parse(wrong, "brokers").is_err(), "{wrong}");
        }
        assert_eq!(Ranges::parse("3-0", "brokers").unwrap_err(), "`3-0` is reversed: use 0-3");
        assert_eq!(
            Ranges::parse("x", "brokers").unwrap_err(),
            "`x` is not a list of brokers: use 0, 0-3 or 0,2,4-7"
        );
    }
}
