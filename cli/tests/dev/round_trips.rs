//! Counts the network round trips that everyday commands wait for, without a real clock.
//!
//! A relay runs in the runtime of the command, whose time is virtual. When the command can only wait, the relay answers
//! everything that it has sent. That is one step. Opening a connection takes one too.

use std::cell::RefCell;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use kr::{Environment, Io};
use tokio::runtime::{Builder, Runtime};

use super::{User, words};

/// Commands with their maximum number of steps. The first two connect to a broker.
const COMMANDS: &[(&str, usize)] = &[
    ("topic list", 4),
    ("topic describe orders", 6),
    ("topic create other", 5),
    ("offset list orders", 5),
    ("topic config set other retention.ms=999999999", 8),
    ("topic delete other --yes", 9),
    ("group list", 5),
    ("group lag", 7),
    ("group describe billing", 7),
    ("group reset billing --topic orders --to earliest --yes", 10),
    ("consume orders -n 1", 6),
    ("pulse", 9),
    ("doctor", 9),
];

/// Number of runs of which the best counts. A broker that has not applied the latest change yet adds steps.
const RUNS_MAX: usize = 10;

thread_local! {
    /// Ports for the next runtime, each with the address of its broker.
    static PORTS: RefCell<Vec<(TcpListener, String)>> = RefCell::default();
    /// Names of the requests in each step so far.
    static STEPS: RefCell<Vec<Vec<String>>> = RefCell::default();
}

struct Link {
    client: TcpStream,
    broker: TcpStream,
}

impl Link {
    /// Answers the requests that have arrived, and returns their names.
    fn answer(&mut self) -> Vec<String> {
        let mut requests = Vec::new();
        // This ends with `WouldBlock`.
        _ = self.client.read_to_end(&mut requests);

        let mut names = Vec::new();
        let mut rest = requests.as_slice();
        while !rest.is_empty() {
            let request = frame(&mut rest);
            self.broker.write_all(&request).unwrap();
            _ = self.client.write_all(&frame(&mut self.broker));
            names.push(format!("API {}", i16::from_be_bytes([request[4], request[5]])));
        }
        names
    }
}

fn frame(from: &mut impl Read) -> Vec<u8> {
    let mut length = [0; 4];
    from.read_exact(&mut length).unwrap();
    let mut frame = length.to_vec();
    from.take(u32::from_be_bytes(length).into()).read_to_end(&mut frame).unwrap();
    frame
}

async fn relay(ports: Vec<(TcpListener, String)>) {
    let mut links = Vec::new();
    loop {
        // Virtual time advances only while no task can run. Each pause also polls the sockets once.
        for _ in 0..20 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let mut step: Vec<String> = links.iter_mut().flat_map(Link::answer).collect();
        for (port, broker) in &ports {
            while let Ok((client, _)) = port.accept() {
                client.set_nonblocking(true).and_then(|()| client.set_nodelay(true)).unwrap();
                links.push(Link { client, broker: TcpStream::connect(broker).unwrap() });
                step.push("connect".to_owned());
            }
        }
        if !step.is_empty() {
            STEPS.with_borrow_mut(|steps| steps.push(step));
        }
    }
}

fn runtime() -> io::Result<Runtime> {
    let runtime = Builder::new_current_thread().enable_all().start_paused(true).build()?;
    runtime.spawn(relay(PORTS.take()));
    Ok(runtime)
}

/// Returns the steps of a command, or `None` if it has failed.
#[expect(clippy::print_stderr, reason = "the output of a failed test shows which step is new")]
fn steps(command: &str, brokers: &[&str]) -> Option<usize> {
    let mut line = format!("kr -b {}", brokers[0]);
    for broker in brokers {
        let port = TcpListener::bind("127.0.0.1:0").unwrap();
        port.set_nonblocking(true).unwrap();
        line.push_str(&format!(" --address-map {broker}={}", port.local_addr().unwrap()));
        PORTS.with_borrow_mut(|ports| ports.push((port, (*broker).to_owned())));
    }
    let line = format!("{line} {command}");
    let (stdout, stderr) = (Box::new(io::sink()), Box::new(io::sink()));
    let io = Io {
        stdout,
        stderr,
        stdin_is_terminal: false,
        stdout_is_terminal: false,
        stderr_is_terminal: false,
        ..Io::of_process()
    };
    let environment = Environment::of(Vec::<(String, String)>::new()).with_runtime(runtime);
    let exit = kr::run(words(&line).into_iter().map(Into::into), environment, io);
    let steps = STEPS.take();
    eprintln!("{line}: {steps:?}");
    (exit.0 == 0).then_some(steps.len())
}

#[test]
fn everyday_commands_send_independent_requests_together() {
    let user = User::new();
    let up = user.item(&words("dev up -d --ephemeral --port 0 --topic orders:6"));
    let brokers: Vec<&str> = up["bootstrap_servers"].as_str().unwrap().split(',').collect();
    // Records that have only just arrived would make `kr doctor` watch the group for some seconds.
    user.produce_with(&["orders", "-T", "-15s"], 0..100);
    user.done(&words("consume orders -g billing --commit"));
    let mut counts = vec![Vec::new(); COMMANDS.len()];
    for _ in 0..RUNS_MAX {
        for ((line, _), counts) in COMMANDS.iter().zip(&mut counts) {
            counts.extend(steps(line, &brokers));
        }
        if COMMANDS
            .iter()
            .zip(&counts)
            .all(|((_, most), counts)| counts.iter().any(|count| (3..=*most).contains(count)))
        {
            return;
        }
    }
    panic!("too many steps: {:?}", Vec::from_iter(COMMANDS.iter().zip(counts)));
}

#[test]
fn search_for_unused_topics_takes_no_more_steps_for_many_topics() {
    let user = User::new();
    let up = user.item(&words("dev up -d -n 1 --ephemeral --port 0 --topic orders:1"));
    let brokers = [up["bootstrap_servers"].as_str().unwrap()];
    user.done(&words("group create billing -t orders --to earliest"));
    user.done(&words("topic create idle -p 1"));
    let fewest = || (0..3).filter_map(|_| steps("topic list --unused 30d", &brokers)).min().unwrap();

    let for_one = fewest();
    let names: Vec<String> = (0..1_500).map(|number| format!("t{number}")).collect();
    user.done(&words(&format!("topic create -p 1 {}", names.join(" "))));
    assert_eq!(fewest(), for_one);
}

#[test]
fn kafkas_scripts_take_no_more_steps_for_many_topics_and_groups() {
    const SCRIPTS: [&str; 5] = [
        "kafka-topics --describe",
        "kafka-topics --describe --under-min-isr-partitions",
        "kafka-configs --describe --entity-type topics",
        "kafka-consumer-groups --describe --all-groups --verbose",
        "kafka-consumer-groups --describe --all-groups --state",
    ];
    let user = User::new();
    let up = user.item(&words("dev up -d -n 1 --ephemeral --port 0 --topic orders:1"));
    let brokers = [up["bootstrap_servers"].as_str().unwrap()];
    user.done(&words("group create billing -t orders --to earliest"));
    let fewest = |script| (0..3).filter_map(|_| steps(script, &brokers)).min().unwrap();

    let for_one = SCRIPTS.map(fewest);
    user.done(&words("topic create -p 1 a b c d e"));
    for name in ["a", "b", "c", "d", "e"] {
        user.done(&["group", "create", name, "-t", name, "--to", "earliest"]);
    }
    assert_eq!(SCRIPTS.map(fewest), for_one);
}
