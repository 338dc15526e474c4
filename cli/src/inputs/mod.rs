//! Arguments that several commands share, and the topics, groups, records and files that they select.

pub mod cluster_files;
pub mod dev_options;
pub mod files;
pub mod record_options;
pub mod selection;
