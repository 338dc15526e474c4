//! Sources of cluster metadata. ZooKeeper sources all return a [`Tree`](crate::tree::Tree) and KRaft sources the same
//! records, so that the rest of the code works with every source.

pub mod certificates;
pub mod disks;
pub mod dump;
mod jute;
pub mod kafka;
pub mod log_facts;
pub mod logs;
pub mod metadata_log;
pub mod names;
pub mod texts;
pub mod zk_files;
pub mod zk_servers;
pub mod zookeeper;
