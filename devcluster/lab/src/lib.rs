//! Scenarios of the Lab in `kr tui`: a few steps on a temporary cluster, each with a picture of its logs, and a caption
//! that says what the cluster did.
//!
//! ```text
//!  scenarios (rows) ──► driver ──action──► stage (a dev cluster) ──► feeds, log_files ──► observed
//!                         └────────ScenarioProgress◄──── captions, pictures ◄────────────────┘
//! ```
//!
//! A step ends when its caption can be written from what was observed, never after a time. The cluster has Kafka's
//! timeouts, and a step says where it has others.

mod action;
mod captions;
mod cast;
mod command_line;
mod cues;
mod driver;
mod feeds;
mod history;
mod log_files;
mod lookup;
mod observed;
mod pictures;
mod scenario;
mod scenarios;
mod stage;

pub use crate::action::StepAction;
pub use crate::cast::{Role, TOPIC};
pub use crate::driver::{LabError, play};
pub use crate::scenario::{Scenario, Step};
pub use crate::scenarios::scenario;
