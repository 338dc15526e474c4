//! Looks at the keys that a topic already has, before records are written to it.
//!
//! Compaction works within a partition. So a record must go to the partition of its key, whichever client has put the key
//! there, and it then replaces the key's newest record. [`search`](search()) reads, and [`TopicKeys::place`] decides.
//! A stream, whose keys are not known beforehand, uses `live` instead. `watch` finds the keys that change after a search.

mod live;
mod pattern;
mod placement;
mod reader;
mod search;
mod source;
#[cfg(test)]
mod tests;
mod watch;

pub(crate) use live::{KeyLog, LiveKeys, ReadLimit};
pub use pattern::{Fit, KeyPattern};
pub(crate) use pattern::{KEY_PARTITIONERS, Sample, fits};
pub use placement::{Doubt, Gap, KeyQuery, Placement, Reason, TopicKeys};
pub use reader::KeySearchProgress;
pub use search::{SearchedTopic, is_outdated, search};
pub(crate) use source::hash_value;
pub use source::{KeySource, LetterFacts};
pub(crate) use watch::KeyWatch;
