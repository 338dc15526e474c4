//! Failover: the time without acknowledgements while nodes are killed and paused under full load. Also checks that no
//! record is lost, duplicated, reordered or moved.

use std::time::Duration;

use kr_tests::traffic::faults::{self, FaultAction, Pace, Round, Victim};
use kr_tests::traffic::{self, Shape, Traffic, readback};

use crate::TIMEOUT;
use crate::options::{Options, System};
use crate::system::Running;
use crate::table::Figure;

/// Number of partitions whose leaders get a fault, one after the other.
const LEADERS: i32 = 3;

/// Request timeout. It is short, because the time that a client waits for a paused broker adds to the failover.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// Injects faults into the controller, then into each leader, while all partitions are written to.
pub async fn measure(running: &Running, options: &Options) -> Result<Vec<Figure>, String> {
    let client = crate::connect(&running.bootstrap, REQUEST_TIMEOUT).await?;
    let topic = "silence".to_owned();
    let shape = Shape { topic, partitions: 6, producers: 2, window: 200, value_bytes: 100 };
    traffic::create_topic(&client, &shape.topic, shape.partitions, TIMEOUT).await?;
    let traffic = Traffic::start(&client, shape.clone());
    let pace = Pace {
        hold: options.scaled(Duration::from_secs(2), Duration::from_secs(1)),
        settle: options.scaled(Duration::from_secs(2), Duration::from_secs(1)),
        timeout: TIMEOUT,
    };
    tokio::time::sleep(pace.settle).await;
    let mut rounds = Vec::new();
    for fault in faults::all_faults(LEADERS) {
        let round = faults::round(running, &client, &traffic, fault, pace).await?;
        eprintln!(
            "{:?} {} (node {}): {:?} silent, {:?} after the heal, in sync after {:?}",
            round.action, round.victim, round.node, round.silence, round.silence_of_heal, round.in_sync_after
        );
        rounds.push(round);
    }
    let ledgers = traffic.stop().await;
    let found = readback::compare(&client, &shape.topic, &ledgers).await?;
    eprintln!("{found}");
    Ok(figures(&rounds, &found, running.is_fast()))
}

fn figures(rounds: &[Round], found: &readback::Findings, is_fast: bool) -> Vec<Figure> {
    let longest = |action: FaultAction, of_controller: bool| {
        let meant =
            |round: &&Round| round.action == action && (round.victim == Victim::Controller) == of_controller;
        rounds.iter().filter(meant).map(|round| round.silence).max().unwrap_or_default()
    };
    let killed = |name, of_controller| {
        let figure = Figure::millis(name, longest(FaultAction::Kill, of_controller));
        if is_fast { figure.at_most(300.0) } else { figure }
    };
    let heals = rounds.iter().map(|round| round.silence_of_heal).max().unwrap_or_default();
    vec![
        killed("failover, controller killed", true),
        killed("failover, leaders killed", false),
        Figure::millis("failover, controller paused", longest(FaultAction::Pause, true)),
        Figure::millis("failover, leaders paused", longest(FaultAction::Pause, false)),
        Figure::millis("failover, nodes coming back", heals),
        Figure::count("records acknowledged meanwhile", found.acknowledged),
        Figure::count("records that failed", found.failed),
        Figure::errors("records lost", found.lost),
        Figure::errors("records duplicated", found.duplicated),
        Figure::errors("records reordered", found.reordered),
        Figure::errors("records moved", found.moved + found.foreign),
    ]
}

impl Running {
    /// Returns true for the profile `fast`, to which the limits apply.
    fn is_fast(&self) -> bool {
        matches!(self.system(), System::Kr { profile, .. } if profile == "fast")
    }
}
