//! Tests of the poller with fake brokers.

mod frozen;
mod many;
mod polling;
