//! Tests of the poller with fake brokers.

#[path = "../../../client/tests/it/fake/mod.rs"]
#[expect(dead_code, reason = "shared with the client's tests, which use all of it")]
mod fake;
mod frozen;
mod many;
mod polling;
