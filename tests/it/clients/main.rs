//! Tests with unmodified Rust clients and a dev cluster in this process: `krafka`, and librdkafka through `rdkafka`.
//!
//! Both run the same scenario, with and without a failure. Clients in other languages are in `tests/interop`, which
//! needs more than a Rust toolchain.

#![expect(clippy::print_stderr, reason = "tests print errors that clients recover from")]

mod krafka;
mod rdkafka;
mod record;
mod scenario;

use crate::scenario::Fault;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rdkafka_exchanges_records_of_every_codec_in_a_group() {
    scenario::run_scenario(rdkafka::Rdkafka::default(), "rdkafka", Fault::None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rdkafka_loses_nothing_when_leaders_are_killed() {
    scenario::run_scenario(rdkafka::Rdkafka::default(), "rdkafka-fault", Fault::KillLeader).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idempotent_rdkafka_duplicates_nothing_when_leaders_are_killed() {
    scenario::run_scenario(rdkafka::Rdkafka { idempotent: true }, "rdkafka-idempotent", Fault::KillLeader)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn krafka_exchanges_records_of_every_codec_in_a_group() {
    scenario::run_scenario(krafka::Krafka, "krafka", Fault::None).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn krafka_loses_and_duplicates_nothing_when_leaders_are_killed() {
    scenario::run_scenario(krafka::Krafka, "krafka-fault", Fault::KillLeader).await;
}
