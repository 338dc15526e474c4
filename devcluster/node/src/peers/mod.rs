//! Requests to other nodes that are routed with the state of the quorum: those of this node, and those that it forwards.

pub(crate) mod calls;
pub(crate) mod forward;
