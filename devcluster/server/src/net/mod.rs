//! Connections of a node: accepting, connecting, reading and writing frames. They all run on the node's thread.

pub(crate) mod assembler;
pub(crate) mod channel;
pub(crate) mod hub;
pub(crate) mod listener;
pub(crate) mod login;
pub(crate) mod memory;
pub(crate) mod peers;
pub(crate) mod slow_links;
pub(crate) mod stream;
pub(crate) mod sweep;
pub(crate) mod tls;
