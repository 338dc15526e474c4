//! Options of the commands that read and write records.

pub mod compression;
pub mod console;
pub mod filter;
pub mod number;
pub mod partitioner;
pub mod producer;
pub mod schemas;
pub mod window;
