//! Connections of a node: inbound ones with their requests and responses, and links to other nodes.

pub(crate) mod advertised;
pub(crate) mod calls;
pub(crate) mod conns;
pub(crate) mod endpoint;
pub(crate) mod forward;
pub(crate) mod item_refusals;
mod late_errors;
pub(crate) mod links;
pub(crate) mod login;
mod observing;
pub(crate) mod principal;
pub(crate) mod refusals;
pub(crate) mod rejected_items;
pub(crate) mod request;
pub(crate) mod responses;
