//! APIs of a node. [`table`] has one row per API, [`dispatch`] is the path that every request takes, and [`handlers`]
//! has the code that the rows name.

mod access;
mod body;
mod dispatch;
mod faults;
pub(crate) mod gate;
mod handlers;
pub(crate) mod refused_clients;
mod route;
mod row;
pub(crate) mod rule_checks;
mod subjects;
pub(crate) mod table;
mod unserved;
