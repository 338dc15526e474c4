//! Nodes of a running cluster: their ports and threads, the task that owns them, and requests to them.
//!
//! A [`host`] runs one node, and the [`dispatcher`] owns all hosts. [`membership`] has the rules for adding and
//! removing nodes.

pub(crate) mod dispatcher;
pub(crate) mod host;
pub(crate) mod lookup;
pub(crate) mod membership;
pub(crate) mod reservation;
