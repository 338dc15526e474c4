//! Tests of the screen with a scripted cluster, a robot that presses keys and random input, and tests of the poller
//! with fake brokers.

#[path = "../../../lib/client/tests/it/fake/mod.rs"]
#[expect(dead_code, reason = "shared with the client's tests, which use all of it")]
mod fake;
mod fixture;
mod frames;
mod frozen;
mod gates;
mod groups;
mod honesty;
mod keys;
mod large;
mod many;
mod noise;
mod pages;
mod pictures;
mod polling;
mod records;
mod replay;
mod robot;
mod switching;
mod typing;
