//! Tests of the screen with a scripted cluster, a robot that presses keys and random input.

#[path = "../../../lib/client/tests/it/fake/mod.rs"]
#[expect(dead_code, unused_imports, reason = "shared with the client's tests, which use all of it")]
mod fake;
mod fixture;
mod frames;
mod gates;
mod groups;
mod honesty;
mod keys;
mod large;
mod noise;
mod pages;
mod pictures;
mod records;
mod replay;
mod robot;
mod switching;
mod typing;
