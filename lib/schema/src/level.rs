//! Compatibility levels of a registry: the earlier versions that a new schema is compared with, and the direction.

use std::fmt;

use crate::compatibility::Incompatibility;
use crate::schema::Schema;

kr_text::named_enum! {
    /// Compatibility level of a subject.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum Level {
        /// Nothing is checked.
        None = "NONE",
        /// The new schema can read data of the latest version.
        #[default]
        Backward = "BACKWARD",
        /// The new schema can read data of all versions.
        BackwardTransitive = "BACKWARD_TRANSITIVE",
        /// The latest version can read data of the new schema.
        Forward = "FORWARD",
        /// All versions can read data of the new schema.
        ForwardTransitive = "FORWARD_TRANSITIVE",
        /// Backward and forward.
        Full = "FULL",
        /// Backward and forward for all versions.
        FullTransitive = "FULL_TRANSITIVE",
    }

    /// Returns the name in the registry's API.
    pub fn name;
}

/// Direction in which a new schema is incompatible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// Readers with the new schema cannot read data of the earlier version.
    Backward,
    /// Readers with the earlier version cannot read data of the new schema.
    Forward,
}

/// Incompatibility of a new schema with an earlier version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// Number of the earlier version.
    pub version: i32,
    /// Direction of the conflict, which decides who is the reader.
    pub direction: Direction,
    /// Field and reason.
    pub incompatibility: Incompatibility,
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Conflict { version, direction, incompatibility } = self;
        match direction {
            Direction::Backward => write!(f, "the new schema cannot read data of version {version}: "),
            Direction::Forward => write!(f, "version {version} cannot read data of the new schema: "),
        }?;
        incompatibility.fmt(f)
    }
}

impl Level {
    /// Returns the level of a name, in upper or lower case, with `_` or `-`.
    pub fn from_name(name: &str) -> Option<Level> {
        let name = name.replace('-', "_");
        Level::ALL.into_iter().find(|level| level.name().eq_ignore_ascii_case(&name))
    }

    /// Returns true if the level needs all earlier versions, not only the latest.
    pub fn is_transitive(self) -> bool {
        matches!(self, Level::BackwardTransitive | Level::ForwardTransitive | Level::FullTransitive)
    }

    /// Compares `new` with the `earlier` versions, which are ordered from the oldest. The result starts with the latest.
    pub fn check(self, new: &Schema, earlier: &[(i32, &Schema)]) -> Vec<Conflict> {
        let directions: &[Direction] = match self {
            Level::None => &[],
            Level::Backward | Level::BackwardTransitive => &[Direction::Backward],
            Level::Forward | Level::ForwardTransitive => &[Direction::Forward],
            Level::Full | Level::FullTransitive => &[Direction::Backward, Direction::Forward],
        };
        let count = if self.is_transitive() { earlier.len() } else { 1 };
        let mut conflicts = Vec::new();
        for &(version, old) in earlier.iter().rev().take(count) {
            for &direction in directions {
                let found = match direction {
                    Direction::Backward => new.incompatibilities_with_writer(old),
                    Direction::Forward => old.incompatibilities_with_writer(new),
                };
                conflicts.extend(found.into_iter().map(|incompatibility| Conflict {
                    version,
                    direction,
                    incompatibility,
                }));
            }
        }
        conflicts
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Format;

    #[test]
    fn levels_choose_versions_and_directions() {
        let schema = |text| Schema::parse(Format::Json, text, &[]).unwrap();
        let (text, integer) = (schema(r#"{"type":"string"}"#), schema(r#"{"type":"integer"}"#));
        let number = schema(r#"{"type":"number"}"#);
        let conflicts = |level: Level| -> Vec<_> {
            let found = level.check(&number, &[(1, &text), (3, &integer)]);
            found.iter().map(|conflict| (conflict.version, conflict.direction)).collect()
        };
        use Direction::{Backward, Forward};
        assert_eq!(conflicts(Level::None), []);
        assert_eq!(conflicts(Level::Backward), []);
        assert_eq!(conflicts(Level::BackwardTransitive), [(1, Backward)]);
        assert_eq!(conflicts(Level::Forward), [(3, Forward)]);
        assert_eq!(conflicts(Level::ForwardTransitive), [(3, Forward), (1, Forward)]);
        assert_eq!(conflicts(Level::Full), [(3, Forward)]);
        assert_eq!(conflicts(Level::FullTransitive), [(3, Forward), (1, Backward), (1, Forward)]);
    }
}
