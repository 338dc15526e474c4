//! Connections of a node: inbound ones with their logins and unanswered requests, and links to other nodes.

pub(crate) mod advertised;
pub(crate) mod conns;
pub(crate) mod links;
pub(crate) mod login;
