//! Changes to a cluster. A command describes its change as data, and a [`ChangeRun`] takes it through all steps.
//!
//! ```text
//! let reviewed = ChangeRun::review(context, Change::DeleteGroups(groups).into(), args.change).await?;
//! reviewed.send_rows(context, report, |row| Target::Group(row.group.clone())).await
//! ```
//! The other files have the parts that several commands share.

pub mod command_runner;
pub mod confirm;
pub(crate) mod connectors;
pub(crate) mod existing;
pub mod file_plan;
pub mod journal;
mod permission;
pub mod reassignment;
pub mod resource_configs;
mod run;
mod summary;
pub mod throttles;
pub mod topic_deletion;
mod verdict;
mod written_record;

pub use self::run::ChangeRun;
pub use self::verdict::{enforce, preview, review_only};
