//! Named copies of local clusters, from which new ones start.
//!
//! ```text
//! <root>/snapshots/NAME/  snapshot.json   time, size and origin
//!                         cluster.json    nodes and settings
//!                         kr-files.jsonl  files that `kr` has written here
//!                         security/       certificates and users
//!                         node-1/         log directory of node 1
//! ```
//! A snapshot is complete before it gets its name, and never changes. Clusters get copies of its files, not links,
//! because nodes append to their segments and truncate them.

mod content;
mod store;

pub use self::content::{Snapshot, SnapshotInfo};
pub use self::store::{NamedSnapshot, SnapshotDraft, Snapshots};
