//! Brokers and controllers: their load, their log directories, and the reliability of what they report.

pub(crate) mod disks;
pub mod feature;
pub mod load;
pub mod log_dirs;
pub mod lost_quorum;
pub mod quotas;
pub mod stop_evidence;
pub mod unconfirmed;
