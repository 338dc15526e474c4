//! Resets of committed offsets.
//!
//! [`request`] plans a whole reset with the other files. [`positions`] resolves what the user asked for, and [`changes`] plans
//! the new offsets with the rule in [`plan`]. [`readers`] limits a reset of groups that were not named, and [`whole`] omits the
//! groups that would be changed partly. [`findings`] judges the plan, and [`commit`] turns it into an intent.

pub mod changes;
pub mod commit;
pub mod findings;
pub mod offset_change;
pub mod plan;
pub mod positions;
pub mod readers;
pub mod request;
mod unknown_groups;
pub mod whole;
