//! Scenarios of the Lab in `kr tui`: a few faults in a row, each with a caption that says what the cluster did.
//!
//! ```text
//!  scenarios (rows) ──► driver ──action──► stage (a dev cluster) ──► feeds ──► observed ──► captions
//!                         └──────────────────────────ScenarioProgress──────────────────────────┘
//! ```
//!
//! A step ends when its caption can be written from what was observed, never after a time. `placement` decides whether
//! the user's cluster may be used. Only `stage` and `feeds` perform I/O.

mod captions;
mod cast;
mod driver;
mod feeds;
mod observed;
mod placement;
mod scenario;
mod scenarios;
mod stage;

pub use crate::cast::Role;
pub use crate::driver::play;
pub use crate::observed::TOPIC;
pub use crate::scenario::{Scenario, Step, StepAction};
pub use crate::scenarios::scenario;
pub use crate::stage::{LabError, UserCluster};
