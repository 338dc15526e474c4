//! Delivery state of share groups (KIP-932). The leader of a partition keeps it in memory ([`partition`]), and the share
//! coordinator stores it ([`state`]).
//!
//! Members and assignments belong to the group coordinator: see [`crate::group::share`].

pub(crate) mod partition;
pub(crate) mod state;
