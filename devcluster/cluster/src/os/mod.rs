//! Resources of the operating system that the nodes share: ports and open files.

pub(crate) mod open_files;
pub(crate) mod ports;
