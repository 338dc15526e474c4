//! Cluster metadata: the image built from the records of `__cluster_metadata`, and the controller that writes them.
//!
//! ```text
//! request --> Controller::create_topics, ... --> Outcome { records, response }    (changes nothing)
//! records --> log --> committed --> Loader::replay --> publish --> Image + Delta   (every node)
//!         \-> Controller::replay                                                   (active controller)
//! ```
//! This crate has no clock, I/O or threads. The time is an argument, and random numbers come from a seeded generator.
//! `kr_wire` encodes the records, `kr_raft` replicates them, and the node reacts to changes of the image.

pub mod bootstrap;
mod chance;
pub mod configs;
pub mod controller;
pub mod delta;
pub mod image;
pub mod loader;
pub mod placement;
pub mod refusal;
pub mod snapshot;

pub use controller::{Call, Controller, ControllerConfig, Outcome};
pub use delta::{Delta, PartitionDelta};
pub use image::{Broker, ControllerNode, Image, Partition, ResourceType, Topic};
pub use loader::Loader;
