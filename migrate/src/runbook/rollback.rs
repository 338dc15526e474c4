//! Rollback to ZooKeeper from any phase that allows it.
//!
//! The order matters. No leaders are elected between stopping the last controller and deleting `/controller`. A
//! ZooKeeper controller rejects partitions written in a higher epoch than its own, and KRaft has separate epochs, so
//! `/controller_epoch` is raised first if necessary (KAFKA-20488).
//!
//! A plan may be days old when it is needed, so gates decide at run time which changes are left to make. A script for a later phase
//! therefore also works in every earlier one.

use super::guide::Guide;
use super::{
    Cluster, Instruction, REQUIRE_ZOOKEEPER_SHELL, RESTART_MINUTES, Runbook, Step, TRY_ZOOKEEPER_SHELL,
    caution, delete_znodes, do_after, phase, remark, run, storage,
};
use crate::config::Stage;
use crate::model::Model;
use crate::phase::Goal;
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
    let has_left =
        model.brokers_with_replicas().iter().any(|id| !model.brokers.contains_key(&id.to_string()));
    Some(if has_left || model.brokers.is_empty() { Stage::Kraft } else { Stage::Migrate })
}

/// Creates the runbook for a rollback.
///
/// # Errors
/// The point of no return has been passed.
pub fn rollback(cluster: &Cluster<'_>, from: Stage) -> Result<Runbook, Impossible> {
    let mut steps = match from {
        Stage::Finalize => return Err(Impossible),
        Stage::Controllers | Stage::Rollback | Stage::Migrate => {
            vec![hand_over(cluster), to_zookeeper(cluster)]
        }
        Stage::Kraft => vec![to_migration_mode(cluster), hand_over(cluster), to_zookeeper(cluster)],
    };
    for (step, number) in steps.iter_mut().zip(1..) {
        step.label = number.to_string();
        step.guide.position = number.to_string();
        step.name = number.to_string();
    }
    // The script of a folder always has all three steps.
    for (step, name) in steps.iter_mut().rev().zip(["3", "2", "1"]) {
        step.name_in_folder = Some(name);
    }

    let mut cautions = vec![
        "save the output of the script: it has the content of /migration and /controller".to_owned(),
        "with zookeeper.set.acl, only Kafka's own identity or ZooKeeper's super user may delete these nodes"
            .to_owned(),
        "every partition must be in sync before the controllers stop: no leaders are elected for a while"
            .to_owned(),
        "delete every node in /config/ips with %3A in its name: brokers in ZooKeeper mode do not start with connection \
        quotas of IPv6 addresses"
            .to_owned(),
    ];
    cautions.extend(cluster.missing_credentials());

    Ok(Runbook {
        title: super::ROLLBACK_TITLE.to_owned(),
        cautions,
        notes: Vec::new(),
        is_measured: cluster.restart_seconds.is_some(),
        variables: cluster.variables(),
        steps,
        script_name: "rollback.sh",
    }
    .with_commands())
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

/// Restarts each broker with its file of a phase. A broker that is down comes first.
fn roll(cluster: &Cluster<'_>, goal: Goal, stage: Stage) -> Vec<Instruction> {
    [vec![cluster.require_access(goal, stage), cluster.down_first(goal, stage)], cluster.roll(goal, stage)]
        .concat()
}

fn pass_gate(goal: Goal) -> String {
    format!("pass_gate {}", goal.name())
}

/// Brokers leave KRaft mode while the controllers run.
fn to_migration_mode(cluster: &Cluster<'_>) -> Step {
    let mut actions = vec![remark("the controllers keep running"), run(TRY_ZOOKEEPER_SHELL)];
    actions.extend(roll(cluster, Goal::BackToHybrid, Stage::Migrate));
    let signals = vec!["every broker is in /brokers/ids again".to_owned()];
    let gate = vec![pass_gate(Goal::Handover)];
    let work = format!(
        "{}. It skips a broker that is not in KRaft mode",
        cluster.restarts("broker", Stage::Migrate)
    );
    let guide = Guide { work, clients: cluster.effect_of_restarts(), ..Guide::default() };
    Step {
        signals,
        gate,
        guide,
        ..step("Restart brokers in migration mode", cluster.roll_minutes(), actions)
    }
}

/// The controllers stop, and a broker becomes the controller unless it still is.
fn hand_over(cluster: &Cluster<'_>) -> Step {
    let mut actions = vec![
        run(pass_gate(Goal::Handover)),
        run(REQUIRE_ZOOKEEPER_SHELL),
        cluster.require_access(Goal::Handover, Stage::Controllers),
    ];
    actions.extend(cluster.access.compose.as_ref().map(|_| run("require_rollback_file")));
    actions
        .extend(cluster.of(Stage::Controllers).map(|file| run(format!("take_down {}", cluster.node(file)))));
    actions.extend(cluster.access.compose.as_ref().map(|_| run("remove_controllers")));
    actions.push(remark(
        "partitions elect no leaders under a controller with a lower epoch than theirs: /controller_epoch is increased if \
        necessary",
    ));
    actions.extend(delete_znodes(Goal::Handover));
    let signals = vec!["/controller names a broker within seconds".to_owned()];
    let gate = vec![phase(Phase::ZooKeeper, 5)];

    let controllers = cluster.listed("controller", Stage::Controllers);
    let work = format!("stops {controllers}, and deletes /controller and /migration in ZooKeeper");
    let clients = "keep producing and consuming. No leaders are elected until a broker takes over";
    Step {
        guide: Guide { work, clients, ..Guide::default() },
        signals,
        gate,
        ..step("Stop the controllers, and hand over to a broker without a pause", RESTART_MINUTES, actions)
    }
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
    let mut actions = roll(cluster, Goal::BackToZooKeeper, Stage::Rollback);
    actions
        .push(caution("below Kafka 3.7.1: delete __cluster_metadata-0 on each broker while it is stopped"));
    actions.push(do_after("the next attempt must start with freshly formatted controllers"));
    actions.extend(
        cluster
            .of(Stage::Controllers)
            .map(|file| run(format!("retire {} {}", cluster.node(file), storage(file)))),
    );
    let signals = vec!["the logs of the brokers no longer mention the migration".to_owned()];
    let gate = vec![phase(Phase::ZooKeeper, 5)];
    let way_back = "not needed: this is the state before the migration".to_owned();

    let restarts = cluster.restarts("broker", Stage::Rollback);
    let work = format!("{restarts}. It skips a broker that is not in migration mode");
    Step {
        guide: Guide { work, clients: cluster.effect_of_restarts(), ..Guide::default() },
        signals,
        gate,
        way_back,
        ..step("Restart brokers in ZooKeeper mode", cluster.roll_minutes(), actions)
    }
}
