//! Tests of faults between nodes, with a simulated clock and in-memory disks.
//!
//! Each test checks one rule for a fault that is rare in the simulator.

mod bench;
mod following;
mod forwarding;
mod in_sync;
mod leftovers;
mod nearest;
mod patience;
mod recovery;
mod registering;
mod secured;
mod throttles;
mod voters;
