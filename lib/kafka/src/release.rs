//! Releases of Apache Kafka: 3.9.2.

use std::fmt;
use std::str::FromStr;

/// A release, ordered by age.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Release {
    /// 3 of 3.9.2.
    pub major: u16,
    /// 9 of 3.9.2.
    pub minor: u16,
    /// 2 of 3.9.2.
    pub patch: u16,
}

impl Release {
    /// A release by its numbers.
    pub const fn new(major: u16, minor: u16, patch: u16) -> Self {
        Self { major, minor, patch }
    }

    /// The line it belongs to: 3.9 of 3.9.2.
    pub const fn line(self) -> (u16, u16) {
        (self.major, self.minor)
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

/// Major and minor number of a release: 3.9.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReleaseLine(pub u16, pub u16);

impl fmt::Display for ReleaseLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

/// Releases that a node can have: `3.9`, `3.0-3.2` or `4.4+`. Recordings of the screen store this text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReleaseRange {
    /// Oldest release.
    pub oldest: ReleaseLine,
    /// Newest of the known releases.
    pub newest: ReleaseLine,
    /// True if it can also be a release that this program does not know.
    pub may_be_later: bool,
}

impl ReleaseRange {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let line = |text: &str| {
            let (major, minor) = text.split_once('.')?;
            Some(ReleaseLine(major.parse().ok()?, minor.parse().ok()?))
        };

        let known = text.trim_end_matches('+');
        let (oldest, newest) = known.split_once('-').unwrap_or((known, known));
        Some(Self { oldest: line(oldest)?, newest: line(newest)?, may_be_later: text.ends_with('+') })
    }
}

impl fmt::Display for ReleaseRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.oldest != self.newest {
            write!(f, "{}-", self.oldest)?;
        }
        write!(f, "{}{}", self.newest, if self.may_be_later { "+" } else { "" })
    }
}

/// Error for a malformed release.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a release such as 3.9.2")]
pub struct ParseReleaseError(String);

impl FromStr for Release {
    type Err = ParseReleaseError;

    /// Parses `3.9.2`, with an optional vendor suffix: `3.9.2-ccs`. Releases before 1.0 have a fourth number, which is dropped.
    fn from_str(text: &str) -> Result<Self, ParseReleaseError> {
        let digits = text.trim().split(['-', '_', ' ']).next().unwrap_or_default();
        let mut numbers = digits.split('.').map(|number| number.parse().ok());
        match (numbers.next(), numbers.next(), numbers.next(), numbers.next()) {
            (Some(Some(major)), Some(Some(minor)), Some(Some(patch)), None) => {
                Ok(Self { major, minor, patch })
            }
            (Some(Some(0)), Some(Some(minor)), Some(Some(patch)), Some(Some(_)))
                if numbers.next().is_none() =>
            {
                Ok(Self { major: 0, minor, patch })
            }
            _ => Err(ParseReleaseError(text.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_release_has_three_numbers() {
        assert_eq!("3.9.2".parse(), Ok(Release::new(3, 9, 2)));
        assert_eq!("3.7.1-ccs".parse(), Ok(Release::new(3, 7, 1)));
        for text in ["", "3", "3.9", "3.9.x", "3.9.2.1"] {
            assert!(text.parse::<Release>().is_err(), "{text}");
        }
    }
}
