//! `kr-bench`: measures a `kr dev` cluster of three nodes and, on request, Apache Kafka or another build of `kr` in the same run.
//!
//! ```text
//! cargo build --release -p kr -p kr-tests --features kr-tests/bench
//! target/release/kr-bench [--only start,latency] [--quick] [--gate] [--apache SCRIPT --apache-version 4.4.0]
//! target/release/kr-bench --only commands [--kafka-topics "SCRIPT tool 4.4.0 kafka-topics"]
//! target/release/kr-bench --only decoding --python PYTHON_WITH_CONFLUENT_KAFKA
//! go build -C tests/bench/go -o ../../../target/peer && target/release/kr-bench --only peer --peer target/peer
//! target/release/kr-bench --baseline OLDER_KR --runs 5
//! ```
//! All clusters get the same load from the same client (`kr-client`), one after the other, on the same disk. `SCRIPT`
//! controls Apache Kafka with the commands up, env, status, kill, start, pause, resume and down. With `--gate`, the exit
//! code is 1 if a figure exceeds its limit or is worse than in the second column. The part `commands` compares the command
//! line with kcat and `kafka-topics` in a separate table.
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line program prints its results")]

mod busy_disk;
mod churn;
mod commands;
mod compaction;
mod decoding;
mod footprint;
mod latency;
mod options;
mod partitions;
mod peer;
mod percentile;
mod rebalance;
mod silence;
mod snapshot;
mod start;
mod system;
mod table;
mod throughput;

use std::process::ExitCode;
use std::time::Duration;

use kr_client::Client;

use crate::options::{Options, Part, System};
use crate::system::Running;
use crate::table::{Figure, Table};

/// Time after which an operation counts as stuck.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Idle time before the memory of a cluster is measured.
const IDLE_TIME: Duration = Duration::from_secs(3);

#[tokio::main]
async fn main() -> ExitCode {
    let options = match Options::parse(std::env::args().skip(1)) {
        Ok(options) => options,
        Err(what) => {
            eprintln!("{what}\n{}", options::USAGE);
            return ExitCode::from(2);
        }
    };
    let (mut table, mut commands) = (Table::default(), Table::default());
    for system in options.turns() {
        if let Err(what) = measure(system, &options, &mut table, &mut commands).await {
            println!("{table}{commands}");
            eprintln!("error: {}: {what}", system.name());
            return ExitCode::FAILURE;
        }
    }
    println!("{table}{commands}");
    let misses = [table.misses(), commands.misses()].concat();
    for miss in &misses {
        println!("missed: {miss}");
    }
    if options.gate && !misses.is_empty() { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}

/// Measures the selected parts on one system.
async fn measure(
    system: &System,
    options: &Options,
    table: &mut Table,
    commands: &mut Table,
) -> Result<(), String> {
    let mut note = |figures: Vec<Figure>| {
        for figure in figures {
            eprintln!("{:>12}: {figure}", system.name());
            table.add(system.name(), figure);
        }
    };
    if let Some(client) = &options.peer {
        if options.wants(Part::Peer) {
            note(peer::measure(system, client, options).await?);
        }
        if options.wants(Part::Churn) && matches!(system, System::Kr { .. }) {
            note(churn::measure(system, client, options).await?);
        }
        if options.wants(Part::BusyDisk) && matches!(system, System::Kr { .. }) {
            note(busy_disk::measure(system, client, options).await?);
        }
    }
    if matches!(system, System::Kfake { .. }) {
        return Ok(());
    }
    if options.wants(Part::Footprint) {
        note(footprint::measure(system, options).await?);
    }
    let (running, figures) = start::measure(system, options).await?;
    if options.wants(Part::Start) {
        note(figures);
    }
    let parts = measure_running(&running, options, &mut note, commands).await;
    running.down().await;
    parts
}

async fn measure_running(
    running: &Running,
    options: &Options,
    note: &mut impl FnMut(Vec<Figure>),
    commands: &mut Table,
) -> Result<(), String> {
    if options.wants(Part::Memory) {
        tokio::time::sleep(IDLE_TIME).await;
        note(vec![Figure::megabytes("memory, idle", running.memory()?).at_most(60.0)]);
    }
    let client = connect(&running.bootstrap, Duration::from_secs(10)).await?;
    if options.wants(Part::Snapshot) && matches!(running.system(), System::Kr { .. }) {
        note(snapshot::measure(running, &client, options).await?);
    }
    if options.wants(Part::Commands) && matches!(running.system(), System::Kr { .. }) {
        commands::measure(running, &client, options, commands).await?;
    }
    if options.wants(Part::Decoding) {
        decoding::measure(running, &client, options, commands).await?;
    }
    if options.wants(Part::Latency) {
        note(latency::measure(&client, options).await?);
    }
    if options.wants(Part::Throughput) {
        note(throughput::measure(&client, options).await?);
        if options.wants(Part::Memory) {
            note(vec![Figure::megabytes("memory, after the load", running.memory()?)]);
        }
    }
    if options.wants(Part::Silence) {
        note(silence::measure(running, options).await?);
    }
    if options.wants(Part::Compaction) {
        note(compaction::measure(&client, options).await?);
    }
    if options.wants(Part::Rebalance) {
        note(rebalance::measure(&client, options).await?);
    }
    if options.wants(Part::Partitions) {
        note(partitions::measure(&client, options).await?);
        if options.wants(Part::Memory) {
            note(vec![Figure::megabytes("memory, all partitions", running.memory()?)]);
        }
    }
    Ok(())
}

/// Connects with short retry delays. All systems get the same options.
async fn connect(bootstrap: &str, request_timeout: Duration) -> Result<Client, String> {
    let mut options = kr_client::Options {
        client_id: "kr-bench".to_owned(),
        timeout: TIMEOUT,
        request_timeout,
        connect_timeout: Duration::from_secs(1),
        retry_backoff: Duration::from_millis(5),
        retry_backoff_max: Duration::from_millis(50),
        ..kr_client::Options::unguarded()
    };
    options.set_bootstrap(&[bootstrap]).map_err(|error| error.to_string())?;
    Client::connect(options).await.map_err(|error| error.to_string())
}
