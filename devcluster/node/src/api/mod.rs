//! APIs of a node: the table, the path of a request, and the handlers.

pub(crate) mod action;
pub(crate) mod dispatch;
pub(crate) mod handlers;
pub(crate) mod refused_clients;
pub(crate) mod table;
pub(crate) mod unserved;
