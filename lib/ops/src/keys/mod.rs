//! Looks at the keys that a topic already has, before records are written to it.
//!
//! Compaction works within a partition. So a record must go to the partition of its key, whichever client has put the key
//! there, and it then replaces the key's newest record. [`search`](search()) reads, and [`TopicKeys::place`] decides.

mod pattern;
mod placement;
mod search;
mod source;
#[cfg(test)]
mod tests;

pub use pattern::{Fit, KeyPattern};
pub use placement::{Doubt, Gap, KeyQuery, Placement, Reason, TopicKeys};
pub use search::{KeySearchProgress, SearchedTopic, is_outdated, search};
pub(crate) use source::hash_value;
pub use source::{KeySource, LetterFacts};
