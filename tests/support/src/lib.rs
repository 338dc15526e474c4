//! Fake servers, a clock and ports for the tests of the other crates. It is not part of the program.

pub mod clock;
pub mod fake;
pub mod machine;
pub mod recorded;
pub mod zookeeper;
