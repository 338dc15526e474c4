//! Rows and tables that several commands print.

pub mod acl;
pub mod cause;
pub mod feature_range;
pub mod journal;
pub mod lag;
pub mod node;
pub mod partition;
pub mod producer;
pub mod replica;
pub mod replication_factor;
