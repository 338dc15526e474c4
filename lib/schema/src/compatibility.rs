//! The result of the question that all compatibility levels ask: can this reader read the data of that writer?

use std::fmt;

/// Reason why a reader cannot read all data of a writer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incompatibility {
    /// Path of the field, such as `Order.items[].price`; empty for the whole schema.
    pub path: String,
    /// Description in terms of "the reader" and "the writer".
    pub reason: String,
}

impl fmt::Display for Incompatibility {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.as_str() {
            "" => f.write_str(&self.reason),
            path => write!(f, "{path}: {}", self.reason),
        }
    }
}
