//! Benchmark of `kr tui`: drawing, sorting and filtering 100,000 partitions, then CPU, memory, requests and input
//! latency with a running cluster.
//!
//! ```text
//! cargo bench -p kr-tui                                  the screen, then a fake cluster with 10,000 topics
//! cargo bench -p kr-tui -- --at 127.0.0.1:9092 --for 60  a real one instead
//! ```
//! Times are only printed, next to their goals. Tests enforce the limits for allocations and bytes.
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a benchmark prints its results")]

#[path = "../../tests/it/large.rs"]
mod large;
mod live;
mod screen;

use std::io::{BufRead, BufReader};
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

/// Prints one figure next to its goal.
fn print_figure(name: &str, value: &str, goal: &str) {
    println!("{name:<44} {value:>12}   {goal}");
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let value =
        |name: &str| words.iter().position(|word| *word == name).and_then(|at| words.get(at + 1)).copied();
    let span = Duration::from_secs(value("--for").and_then(|text| text.parse().ok()).unwrap_or(30));
    if words.contains(&"--serve") {
        return serve();
    }
    if let Some(address) = value("--at") {
        live::measure(&[address.to_owned()], span);
        return ExitCode::SUCCESS;
    }
    if words.first().is_some_and(|word| *word != "--for") {
        eprintln!("usage: cargo bench -p kr-tui -- [--at HOST:PORT] [--for SECONDS]");
        return ExitCode::from(2);
    }
    screen::measure();
    // The cluster and the screen run in separate processes, so that only the screen's memory and CPU time are measured.
    let program = std::env::current_exe().expect("this is a program");
    let served = Command::new(&program).arg("--serve").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut server = served.expect("this program runs");
    let mut line = String::new();
    let read = BufReader::new(server.stdout.take().expect("it is piped")).read_line(&mut line);
    read.expect("the server prints its address");
    let address = line.split_whitespace().next().unwrap_or_default();
    let seconds = span.as_secs().to_string();
    let measured = Command::new(&program).args(["--at", address, "--for", &seconds]).status();
    measured.expect("this program runs");
    drop(server.stdin.take());
    let _ = server.wait();
    ExitCode::SUCCESS
}

/// Runs a fake cluster with 10,000 topics until standard input is closed.
fn serve() -> ExitCode {
    let cluster = kr_test_support::fake::FakeCluster::start(3);
    for number in 0..10_000 {
        cluster.state().add_topic(&format!("events.region-{}.stream-{number:05}", number % 7), 10);
    }
    println!("{}", cluster.bootstrap().join(" "));
    let _ = std::io::stdin().read_line(&mut String::new());
    ExitCode::SUCCESS
}
