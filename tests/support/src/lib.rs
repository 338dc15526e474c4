//! Fake servers, a clock, ports, files, processes and samples for the tests of the other crates.
//! It is not part of the program.

pub mod clock;
pub mod fake;
pub mod files;
pub mod journal;
pub mod machine;
#[cfg(unix)]
pub mod process;
pub mod recorded;
pub mod sample;
pub mod zookeeper;
