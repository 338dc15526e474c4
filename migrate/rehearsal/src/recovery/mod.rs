//! Measures the time without a controller and without a partition leader after a node is killed.

mod cluster;
mod outage;

use std::time::Duration;

pub use cluster::{Kafka, TestCluster};
pub use outage::Killed;
use outage::Probe;

use crate::error::Error;

/// Size of a measurement.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Name of the cluster in progress messages.
    pub name: &'static str,
    /// Number of times that each kind of node is killed.
    pub rounds: usize,
    /// Number of partitions, with three replicas each.
    pub partitions: usize,
}

/// Starts a cluster, kills its nodes in turn, and returns the outage of each round for both kinds of nodes.
///
/// # Errors
/// The cluster does not start or does not recover.
pub async fn measure(
    cluster: &mut TestCluster,
    options: Options,
    mut progress: impl FnMut(&str),
) -> Result<[(Killed, Vec<Duration>); 2], Error> {
    let Options { name, rounds, partitions } = options;
    progress(&format!("{name}: starting 3 brokers"));
    cluster.ready().await?;
    let mut probe = Probe::start(&cluster.bootstrap(), partitions).await?;
    let [mut without_controller, mut without_leader] = [Vec::new(), Vec::new()];
    for round in 1..=rounds {
        for (killed, times) in
            [(Killed::Controller, &mut without_controller), (Killed::Leader, &mut without_leader)]
        {
            probe.settle().await?;
            let target = probe.find(killed).await?;
            let time = probe.outage(target, cluster).await?;
            progress(&format!(
                "{name}, round {round} of {rounds}: killed node {}, no {} for {:.2} s",
                target.node,
                killed.name(),
                time.as_secs_f64()
            ));
            times.push(time);
            cluster.start(target.node).await?;
        }
    }
    Ok([(Killed::Controller, without_controller), (Killed::Leader, without_leader)])
}
