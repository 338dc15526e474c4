//! Compares the commands that match the pages with the same true numbers as the screen, so that the two agree.

use serde_json::Value;

use super::census::Counted;
use super::frame::require;
use super::truth::Truth;
use super::workload::Workload;
use crate::{User, words};

/// Runs the commands. The cluster must have a quorum.
pub fn check(user: &User, workload: &Workload) -> Result<(), String> {
    let truth = Truth::read(user).filter(Truth::is_settled).ok_or("the cluster is still changing")?;
    pulse(&first_item(user, "pulse")?, &truth)?;
    for node in &truth.running {
        can_stop(&first_item(user, &format!("broker can-stop {node}"))?, *node, &truth)?;
    }
    for (group, lag) in &workload.lags {
        let described = first_item(user, &format!("group describe {group}"))?;
        require(described["lag"] == *lag, || format!("the lag is {lag}: {described}"))?;
    }
    Ok(())
}

/// Ignores the exit code, which reports the health of the cluster.
fn first_item(user: &User, command: &str) -> Result<Value, String> {
    let output = user.kr(&words(&format!("{command} -o json")));
    let document: Value =
        serde_json::from_slice(&output.stdout).map_err(|_| format!("{command}: {output:?}"))?;
    Ok(document["items"][0].clone())
}

fn compare(printed: &Value, counted: Counted, truth: &Truth) -> Result<(), String> {
    let possible = counted.among("", truth);
    let is_true = possible.clone().any(|count| *printed == count);
    require(is_true, || format!("{counted:?} is printed as {printed}, but is {possible:?}"))
}

fn pulse(pulse: &Value, truth: &Truth) -> Result<(), String> {
    compare(&pulse["partitions"], Counted::All, truth)?;
    compare(&pulse["offline"], Counted::Offline, truth)?;
    compare(&pulse["under_min_isr"], Counted::Unwritable, truth)?;
    compare(&pulse["under_replicated"], Counted::UnderReplicated, truth)?;
    compare(&pulse["not_preferred"], Counted::NotPreferred, truth)?;

    for broker in pulse["brokers"].as_array().ok_or("pulse lists no brokers")? {
        let node = broker["id"].as_u64().expect("a node id");
        compare(&broker["leads"], Counted::LedBy(node), truth)?;
        compare(&broker["replicas"], Counted::HostedBy(node), truth)?;
        compare(&broker["lagging"], Counted::OutOfSyncOn(node), truth)?;
    }
    Ok(())
}

pub fn can_stop(answer: &Value, node: u64, truth: &Truth) -> Result<(), String> {
    let partitions = answer["partitions"].as_array().ok_or("can-stop has no answer")?;
    let count = |effect: &str| partitions.iter().filter(|partition| partition["effect"] == effect).count();
    compare(&count("offline").into(), Counted::OfflineWithout(node), truth)?;
    compare(&count("under-min-isr").into(), Counted::BelowMinWithout(node), truth)
}
