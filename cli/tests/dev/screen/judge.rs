//! Compares a frame with the true state and history of the cluster.

use std::sync::LazyLock;

use regex::Regex;

use super::frame::{Drawn, Frame, Page, require};
use super::partitions::{self, DrawnPartition};
use super::truth::{PartitionState, Truth};

static CONTROLLER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(ontroller|node|was) ([\d→]+), epoch ([\d→]+)").unwrap());
static ELECTION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(\w+-\d):? +leader (\w+→\w+), epoch (\d+→\d+)").unwrap());
/// Epochs that a narrow pane has cut off.
static CUT_EPOCHS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r", epoch [\d →>-]*…").unwrap());

/// Checks that each drawn election and controller epoch has happened. This holds for outdated frames too.
pub fn history(frame: &Frame, truth: &Truth) -> Result<(), String> {
    for drawn in partitions::parse(frame) {
        let Some(epoch) = drawn.epoch else { continue };
        leader_move(&drawn.name, [drawn.leader, epoch], truth)?;
    }
    for row in frame.rows("ACTIVE") {
        controller_term([row["ACTIVE"], row["EPOCH"]].map(Drawn::parse), truth)?;
    }

    for line in frame.lines().filter(|line| line.contains(", epoch ")) {
        let line = CUT_EPOCHS.replace(line, "").replace(" -> ", "→").replace(" → ", "→");
        for found in CONTROLLER.captures_iter(&line) {
            controller_term([&found[2], &found[3]].map(Drawn::parse), truth)?;
        }
        for found in ELECTION.captures_iter(&line) {
            leader_move(&found[1], [&found[2], &found[3]].map(Drawn::parse), truth)?;
        }
    }
    Ok(())
}

fn leader_move(name: &str, [leader, epoch]: [Drawn; 2], truth: &Truth) -> Result<(), String> {
    let history = &truth.partitions[name].history;
    let has_led =
        |node, epoch| history.iter().any(|state| state.leader == node && Some(state.epoch) == epoch);
    if epoch.is_unknown {
        return Ok(());
    }

    let is_start_true = leader.before.is_none_or(|node| has_led(node, epoch.before.unwrap_or(epoch.value)));
    let is_end_true = leader.is_unknown || has_led(leader.value, epoch.value);
    require(is_start_true && is_end_true, || format!("{name} never had leader {leader:?} in epoch {epoch:?}"))
}

fn controller_term([node, epoch]: [Drawn; 2], truth: &Truth) -> Result<(), String> {
    let former = node.before.unwrap_or(node.value).zip(epoch.before.unwrap_or(epoch.value));
    for (node, epoch) in former.into_iter().chain(node.value.zip(epoch.value)) {
        let is_true = truth.controllers.get(&epoch) == Some(&node);
        require(is_true, || format!("node {node} was not the controller in epoch {epoch}"))?;
    }
    Ok(())
}

/// Checks that the frame shows this page with the current state. Values may be unknown only without a quorum.
pub fn present(frame: &Frame, page: Page, truth: &Truth) -> Result<(), String> {
    require(frame.shows(page), || "another page is open".to_owned())?;

    // A change of the layout must not leave the judge with nothing to check.
    let partitions = partitions::parse(frame);
    let is_complete = match page {
        Page::Overview if frame.has_folded_topics() => true,
        Page::Overview | Page::Partitions => {
            // Internal topics are folded.
            let mut names = truth.partitions.keys().filter(|name| !name.starts_with("__"));
            names.all(|name| partitions.iter().any(|drawn| drawn.name == *name))
        }
        Page::Quorum => !frame.rows("FETCH-AGE").is_empty() && !frame.rows("DURATION").is_empty(),
        Page::Brokers => !frame.rows("LEADERS").is_empty(),
        Page::Topics => !frame.rows("PARTS").is_empty(),
        Page::Groups => !frame.rows("GROUP").is_empty() || !truth.has_majority,
    };
    require(is_complete, || "rows are missing".to_owned())?;

    for drawn in &partitions {
        let states = truth.partitions[&drawn.name].current();
        let is_true = states.iter().any(|state| shows_state(drawn, state, truth));
        require(is_true, || format!("{drawn:?} is not {states:?}"))?;
    }
    brokers(frame, truth)?;
    topics(frame, truth)?;
    active_controller(frame, truth)
}

fn has_running_leader(state: &PartitionState, truth: &Truth) -> bool {
    state.leader.is_some_and(|node| truth.running.contains(&node))
}

fn shows_state(drawn: &DrawnPartition, state: &PartitionState, truth: &Truth) -> bool {
    let shows =
        |drawn: Drawn, value| if drawn.is_unknown { !truth.has_majority } else { drawn.value == value };
    let is_isr_true = drawn.isr == &state.isr - &drawn.unknown_replicas
        && (drawn.unknown_replicas.is_empty() || !truth.has_majority);

    shows(drawn.leader, state.leader)
        && drawn.epoch.is_none_or(|epoch| shows(epoch, Some(state.epoch)))
        && is_isr_true
        && drawn.is_offline != has_running_leader(state, truth)
}

fn brokers(frame: &Frame, truth: &Truth) -> Result<(), String> {
    for row in frame.rows("LEADERS") {
        let node = row["ID"].parse().expect("a node id");
        let is_running = truth.running.contains(&node);
        require((row["STATE"] == "up") == is_running, || format!("wrong state in {row:?}"))?;
    }
    Ok(())
}

fn topics(frame: &Frame, truth: &Truth) -> Result<(), String> {
    for row in frame.rows("PARTS") {
        let is_shown_offline = row["STATE"].starts_with("offline");
        let partitions = truth.partitions.iter().filter(|(name, _)| name.starts_with(row["TOPIC"]));
        let mut states = partitions.flat_map(|(_, partition)| partition.current());
        let is_offline = states.any(|state| !has_running_leader(state, truth));
        require(is_shown_offline == is_offline, || format!("wrong state in {row:?}"))?;
    }
    Ok(())
}

fn active_controller(frame: &Frame, truth: &Truth) -> Result<(), String> {
    let expected = truth.controller.zip(truth.controller_epoch());
    let compare = |drawn| require(drawn == expected, || format!("controller {drawn:?} is not {expected:?}"));

    for pane in &frame.panes {
        if let Some(newest) = pane.rows("ACTIVE").first() {
            compare(Drawn::parse(newest["ACTIVE"]).value.zip(Drawn::parse(newest["EPOCH"]).value))?;
        }
        if pane.title == "Active controller" || pane.title.starts_with("Quorum") {
            compare(last_controller(&pane.lines[0]))?;
        }
    }

    for row in frame.rows("ROLE").iter().filter(|row| row.contains_key("STATE")) {
        let is_active = row["ID"].parse().ok() == truth.controller;
        require((row["ROLE"] == "active") == is_active, || format!("wrong role in {row:?}"))?;
    }
    Ok(())
}

/// Returns the node and the epoch that a line presents as active.
fn last_controller(line: &str) -> Option<(u64, u64)> {
    let after_last_gap = line.rsplit("no controller").next()?;
    let found = CONTROLLER.captures_iter(after_last_gap).last().filter(|found| &found[1] != "was")?;
    Drawn::parse(&found[2]).value.zip(Drawn::parse(&found[3]).value)
}
