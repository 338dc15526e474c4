//! Rollback to ZooKeeper from any phase that allows it.
//!
//! The order matters. No leaders are elected between stopping the last controller and deleting `/controller`. A
//! ZooKeeper controller rejects partitions written in a higher epoch than its own, and KRaft has separate epochs, so
//! `/controller_epoch` is raised first if necessary (KAFKA-20488).
//!
//! A plan may be days old when it is needed, so the script reads the epochs and the mode of each broker at run time.

use kr_text::shell::quoted;

use super::{Cluster, Instruction, RESTART_MINUTES, Runbook, Step, VERIFY, WAIT_IN_SYNC, phase, remark, run};
use crate::config::{File, Stage};
use crate::model::Model;
use crate::source::log_facts::{LogFacts, Migration};
use crate::source::metadata_log::MetadataLog;
use crate::timeline::Phase;

/// There is no way back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the controllers have left the migration: there is no way back to ZooKeeper")]
pub struct Impossible;

/// The last phase that a migration has reached; `None` when none is under way.
pub fn reached(model: &Model, log: Option<&MetadataLog>) -> Option<Stage> {
    if log.is_some_and(|log| LogFacts::of(log).migration == Some(Migration::Post)) {
        return Some(Stage::Finalize);
    }
    model.migration.as_ref()?;
    if !model.is_led_by_kraft() {
        return Some(Stage::Controllers);
    }
    // A broker that holds replicas and has left ZooKeeper has become a KRaft broker.
    let has_left = model.replicas().any(|id| !model.brokers.contains_key(&id.0.to_string()));
    Some(if has_left || model.brokers.is_empty() { Stage::Kraft } else { Stage::Migrate })
}

/// Creates the runbook for a rollback.
///
/// # Errors
/// The point of no return has been passed.
pub fn rollback(cluster: &Cluster<'_>, from: Stage) -> Result<Runbook, Impossible> {
    let mut steps = match from {
        Stage::Finalize => return Err(Impossible),
        Stage::Controllers | Stage::Rollback => vec![give_up(cluster), to_zookeeper(cluster)],
        Stage::Migrate => vec![hand_over(cluster), to_zookeeper(cluster)],
        Stage::Kraft => vec![to_migration_mode(cluster), hand_over(cluster), to_zookeeper(cluster)],
    };
    for ((step, letter), number) in steps.iter_mut().zip('a'..).zip(1..) {
        (step.label, step.name) = (number.to_string(), number.to_string());
        // Release 0.1 named the steps with letters, which now denote phases.
        step.step = letter.to_string();
    }
    let mut notes = vec![
        "save the content of /migration and /controller before you delete them".to_owned(),
        "with zookeeper.set.acl, only Kafka's own identity or ZooKeeper's super user may delete these nodes"
            .to_owned(),
        "every partition must be in sync before the controllers stop: no leaders are elected for a while"
            .to_owned(),
        "delete every node in /config/ips with %3A in its name: brokers in ZooKeeper mode do not start with connection \
        quotas of IPv6 addresses"
            .to_owned(),
    ];
    notes.extend(cluster.missing_credentials());
    Ok(Runbook {
        title: "Back to ZooKeeper".to_owned(),
        notes,
        is_measured: cluster.restart_seconds.is_some(),
        variables: cluster.variables(),
        steps,
        former_steps: &[],
    })
}

fn step(title: &str, minutes: usize, actions: Vec<Instruction>) -> Step {
    Step {
        title: title.to_owned(),
        minutes: Some(minutes),
        actions,
        way_back: "continue with the next step: do not stop halfway".to_owned(),
        ..Step::default()
    }
}

fn stop_controllers(cluster: &Cluster<'_>) -> impl Iterator<Item = Instruction> {
    cluster.of(Stage::Controllers).map(|file| run(format!("stop {}", cluster.node(file))))
}

/// Restarts each broker with its file of a phase, unless it runs in that mode already.
fn roll(cluster: &Cluster<'_>, stage: Stage, mode: &str) -> Vec<Instruction> {
    let restart = |file: &File| {
        let command = format!("to_mode {mode} {} {}", cluster.node(file), quoted(&cluster.path(file)));
        [Instruction { diff: Some(file.diff.clone()), ..run(command) }, run(WAIT_IN_SYNC)]
    };
    cluster.of(stage).flat_map(restart).collect()
}

/// Rollback before the copy, when a broker is still the controller.
fn give_up(cluster: &Cluster<'_>) -> Step {
    let mut actions: Vec<Instruction> = stop_controllers(cluster).collect();
    actions.extend([run("zk get /migration"), run("zk delete /migration")]);
    let signals = vec!["a broker is the active controller, as before".to_owned()];
    let gate = vec![phase(Phase::ZooKeeper, 5)];
    Step { signals, gate, ..step("Remove the controllers", 2, actions) }
}

/// Brokers leave KRaft mode while the controllers run.
fn to_migration_mode(cluster: &Cluster<'_>) -> Step {
    let mut actions = vec![remark("the controllers keep running")];
    actions.extend(roll(cluster, Stage::Migrate, "migration"));
    let signals = vec!["every broker is in /brokers/ids again".to_owned()];
    let gate = vec![phase(Phase::Hybrid, 5), VERIFY.to_owned(), WAIT_IN_SYNC.to_owned()];
    Step { signals, gate, ..step("Restart brokers in migration mode", cluster.roll_minutes(), actions) }
}

/// The controllers stop, and a broker becomes the controller.
fn hand_over(cluster: &Cluster<'_>) -> Step {
    let mut actions = vec![
        run(WAIT_IN_SYNC),
        remark(
            "every broker must be in /brokers/ids: any other runs in KRaft mode and would be disconnected",
        ),
    ];
    actions.extend(cluster.of(Stage::Migrate).map(|file| run(format!("zk get /brokers/ids/{}", file.id))));
    actions.extend(stop_controllers(cluster));
    actions.push(remark(
        "partitions elect no leaders under a controller with a lower epoch than theirs: /controller_epoch is increased if \
        necessary",
    ));
    actions.push(run("raise_epoch"));
    actions.extend([run("zk get /controller"), run("zk delete /controller")]);
    actions.extend([run("zk get /migration"), run("zk delete /migration")]);
    let signals =
        vec!["/controller names a broker within seconds, and /controller_epoch is one higher".to_owned()];
    let gate = vec![phase(Phase::ZooKeeper, 5), WAIT_IN_SYNC.to_owned()];
    Step { signals, gate, ..step("Hand over to a broker without a pause", RESTART_MINUTES, actions) }
}

/// The value that `/controller_epoch` needs before a broker becomes the controller; `None` if it is high enough.
///
/// Partitions carry the epoch of the controller that wrote them last. Call this when no controller is left.
pub fn needed_epoch(model: &Model) -> Option<i32> {
    let own = model.controller_epoch.as_ref().and_then(|epoch| epoch.as_ref().ok()).copied().unwrap_or(0);
    let states = model.assignments().filter_map(|partition| partition.state.as_ref()?.as_ref().ok());
    let written = states.map(|state| state.controller_epoch);
    // Until the controllers stop, their writes carry the epoch of their leader.
    let kraft = model.migration.iter().flatten().map(|migration| migration.controller_epoch);
    written.chain(kraft).max().filter(|highest| *highest > own)
}

fn to_zookeeper(cluster: &Cluster<'_>) -> Step {
    // With a KRaft controller in charge they would be cut off.
    let mut actions = vec![run(phase(Phase::ZooKeeper, 5))];
    actions.extend(roll(cluster, Stage::Rollback, "zookeeper"));
    actions.push(remark("below Kafka 3.7.1: delete __cluster_metadata-0 on each broker while it is stopped"));
    actions.push(remark("the next attempt must start with freshly formatted controllers"));
    actions.extend(cluster.of(Stage::Controllers).map(|file| retire(cluster, file)));
    let signals = vec!["the logs of the brokers no longer mention the migration".to_owned()];
    let gate = vec![phase(Phase::ZooKeeper, 5), WAIT_IN_SYNC.to_owned()];
    let way_back = "not needed: this is the state before the migration".to_owned();
    Step {
        signals,
        gate,
        way_back,
        ..step("Restart brokers in ZooKeeper mode", cluster.roll_minutes(), actions)
    }
}

/// Returns the command that moves the storage of a stopped controller out of the way.
fn retire(cluster: &Cluster<'_>, file: &File) -> Instruction {
    let directories = ["metadata.log.dir", "log.dirs", "log.dir"].map(|key| file.properties.list(key));
    let directory = directories.iter().flatten().next().copied().unwrap_or("/tmp/kafka-logs");
    run(format!("retire {} {}", cluster.node(file), quoted(directory.trim_end_matches('/'))))
}
