//! Object that a row or a finding of a review is about.

use std::fmt;

/// Object with its kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject {
    /// Kind of the object, in the singular.
    pub noun: &'static str,
    /// Name of the object.
    pub name: String,
}

impl Subject {
    /// Creates an object of any kind.
    pub fn new(noun: &'static str, name: impl ToString) -> Self {
        Self { noun, name: name.to_string() }
    }

    /// Creates a topic.
    pub fn topic(name: impl ToString) -> Self {
        Self::new("topic", name)
    }
}

impl fmt::Display for Subject {
    /// Topics and partitions are known by their names alone.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.noun, self.name.as_str()) {
            ("topic" | "partition", name) => f.write_str(name),
            (noun, "") => f.write_str(noun),
            (noun, name) => write!(f, "{noun} {name}"),
        }
    }
}
