//! Reports about the requests that a node has served, for `kr dev trace` and `kr dev clients`.
//!
//! A node only keeps references to the encoded messages and notes how each request ended. The driver takes the reports
//! with [`Node::poll_observation`](crate::Node::poll_observation), and all analysis happens outside of the node.

mod counts;
mod observer;
mod served;

pub(crate) use counts::Counter;
pub use counts::RequestCounts;
pub(crate) use observer::Observer;
pub use served::{FaultHit, Observation, ObservedDetail, RequestOutcome, ServedRequest};
