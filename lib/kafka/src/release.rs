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

/// Error for a malformed release.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a release such as 3.9.2")]
pub struct ParseReleaseError(String);

impl FromStr for Release {
    type Err = ParseReleaseError;

    /// Parses `3.9.2`, with an optional vendor suffix: `3.9.2-ccs`.
    fn from_str(text: &str) -> Result<Self, ParseReleaseError> {
        let digits = text.trim().split(['-', '_', ' ']).next().unwrap_or_default();
        let mut numbers = digits.split('.').map(|number| number.parse().ok());
        match (numbers.next(), numbers.next(), numbers.next(), numbers.next()) {
            (Some(Some(major)), Some(Some(minor)), Some(Some(patch)), None) => {
                Ok(Self { major, minor, patch })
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
