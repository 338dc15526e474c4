//! The way from ZooKeeper to KRaft, phase by phase.

use kr_text::shell::posix::{operand, option};
use kr_text::shell::quoted;

use super::compose::apply_final_file;
use super::guide::{Guide, Role, WayBack};
use super::{
    COPIED_PER_MINUTE, Cluster, Instruction, REQUIRE_ZOOKEEPER_SHELL, RESTART_MINUTES, Runbook, Step,
    TRY_ZOOKEEPER_SHELL, VERIFY, WAIT_IN_SYNC, caution, delete_znodes, do_after, do_before,
    estimated_roll_minutes, phase, remark, run, storage,
};
use crate::compose::FINAL_FILE;
use crate::config::Stage;
use crate::model::Model;
use crate::phase::Goal;
use crate::timeline::{self, Phase};

const FINAL_FILE_STEP: &str = "final-file";
const UNNOTICED: &str = "notice nothing";

/// The runbook of a whole migration: a step for each phase that the operator starts.
pub fn plan(cluster: &Cluster<'_>) -> Runbook {
    let files = cluster.files;
    let voters = crate::config::list(&files.voters);
    let mut notes = vec![
        format!(
            "controllers: {voters}{}",
            if files.is_proposed { " (proposal: use separate machines)" } else { "" }
        ),
        format!("metadata.version of the controllers: {}, the brokers' protocol version", files.version),
    ];
    let missing = files.missing.iter().map(|missing| format!("to be added manually: {missing}"));
    let cautions = missing.chain(cluster.missing_credentials()).collect();
    if cluster.model.is_none() {
        notes.push("ZooKeeper was not read: specify it to get estimates and the cluster id".to_owned());
    }
    let restart = match cluster.restart_seconds {
        Some(seconds) => format!("{seconds} seconds per restart, as in the logs,"),
        None => format!("{RESTART_MINUTES} minutes per restart"),
    };
    notes.push(format!(
        "times are estimates, based on {restart} and {COPIED_PER_MINUTE} copied partitions per minute"
    ));

    let mut steps = vec![
        prepare(cluster),
        controllers(cluster),
        brokers(cluster),
        dual_write(cluster),
        finalize(cluster),
        clean_up(cluster),
    ];
    steps.extend(final_file(cluster));
    for (before, blocker) in cluster.blockers {
        let index = match before {
            timeline::Step::Prepare => 0,
            timeline::Step::Controllers => 1,
            timeline::Step::Migrate => 2,
            timeline::Step::Kraft => 3,
            timeline::Step::Finalize => 4,
            timeline::Step::Later => 5,
        };
        steps[index].blockers.push(blocker.clone());
    }

    let is_measured = cluster.restart_seconds.is_some();
    Runbook {
        title: super::PLAN_TITLE.to_owned(),
        cautions,
        notes,
        is_measured,
        variables: cluster.variables(),
        steps,
        script_name: "plan.sh",
    }
    .with_commands()
}

/// Returns the total duration of a migration, if no restart was measured. Each controller starts twice.
pub fn estimated_minutes(
    brokers: usize,
    controllers: usize,
    broker_restarts: usize,
    model: Option<&Model>,
) -> usize {
    2 * controllers * RESTART_MINUTES
        + broker_restarts * estimated_roll_minutes(brokers, model)
        + copy_minutes(model)
}

fn copy_minutes(model: Option<&Model>) -> usize {
    model.map_or(0, |model| model.assignments().count()) / COPIED_PER_MINUTE + 1
}

/// A step that leads to a phase.
fn step(to: Phase, title: &str, minutes: Option<usize>, actions: Vec<Instruction>) -> Step {
    Step {
        name: to.name().to_owned(),
        letter: Some(to.letter()),
        label: to.to_string(),
        title: title.to_owned(),
        minutes,
        actions,
        ..Step::default()
    }
}

/// Describes the rollback from a phase, with its command.
fn way_back(cluster: &Cluster<'_>, summary: &str, from: Phase) -> String {
    match &cluster.access.folder {
        Some(folder) => {
            format!(
                "{summary}: `sh {} 1`, then the same with 2 and with 3",
                operand(&format!("{folder}/rollback.sh"))
            )
        }
        None => format!("{summary}: `kr migrate rollback plan --from {}`", from.name()),
    }
}

/// Returns the way back from a phase, for a plan without a folder.
fn rollback_from(from: Phase, effect: &'static str) -> WayBack {
    let advice =
        format!("follow `kr migrate rollback plan --from {}`, with the files of this plan", from.name());
    WayBack::Rollback { advice, effect }
}

fn guide(position: &str, work: impl Into<String>, clients: &'static str, way_back: WayBack) -> Guide {
    Guide { position: position.to_owned(), work: work.into(), clients, way_back, ..Guide::default() }
}

/// Returns step 0: the checks and backups before anything is changed.
fn prepare(cluster: &Cluster<'_>) -> Step {
    let is_compose = cluster.access.compose.is_some();
    let (automation, files) = if is_compose {
        ("", "your Compose file, and every")
    } else {
        (": operators, GitOps, Cruise Control, autoscaling", "and every server.properties,")
    };
    let mut actions = vec![
        do_before(
            "make sure that all brokers run Kafka 3.9.2 or a newer 3.9, with the same inter.broker.protocol.version",
        ),
        do_before(format!(
            "until the migration is final, stop everything that changes topics, ACLs, quotas and brokers{automation}"
        )),
        do_before(format!(
            "back up the data directory of one ZooKeeper server, {files} JAAS file and meta.properties"
        )),
        match &cluster.access.folder {
            Some(folder) => {
                remark(format!("after a change of the inputs, run `kr migrate prepare {}`", operand(folder)))
            }
            None => do_before(format!(
                "write the files of all phases: `kr migrate config {}` with the options of this plan",
                option("--out", cluster.directory)
            )),
        },
    ];
    if !is_compose {
        actions.push(do_before(
            "set org.apache.kafka.metadata.migration=TRACE in the logging configuration that the controllers will use",
        ));
    }
    actions.extend([
        run("judge check"),
        run("judge dry-run"),
        cluster.probe_all("try_access"),
        cluster.compare_brokers(),
        run(TRY_ZOOKEEPER_SHELL),
    ]);

    let signals = vec!["the verdict READY, and every replica in sync".to_owned()];
    let way_back = "not needed: nothing was changed".to_owned();
    let title = "Make your backups, and check the cluster";
    let work = "runs the checks and the dry run, and tests the access to each node. It changes nothing";
    Step {
        guide: guide("First", work, UNNOTICED, WayBack::Needless),
        signals,
        gate: vec![WAIT_IN_SYNC.to_owned()],
        way_back,
        ..step(Phase::ZooKeeper, title, None, actions)
    }
}

fn controllers(cluster: &Cluster<'_>) -> Step {
    let id = cluster.model.and_then(|model| model.cluster_id.as_ref()?.as_ref().ok());
    let id = id.map_or_else(|| "\"$(cluster_id)\"".to_owned(), |id| quoted(id));
    let mut actions = vec![
        if cluster.access.compose.is_some() {
            caution(
                "each step replaces your Compose file by that of its phase, so `docker compose up -d` keeps working",
            )
        } else {
            do_before(
                "each controller needs a service, with the JAAS file of the brokers if they have one; a prepared folder has \
                examples in services/",
            )
        },
        cluster.probe_all("require_access"),
        cluster.compare_brokers(),
    ];
    for file in cluster.of(Stage::Controllers) {
        let version = quoted(&cluster.files.version);
        actions.push(cluster.install("set_up", file, &format!(" {id} {version} {}", storage(file))));
    }
    let minutes = Some(cluster.of(Stage::Controllers).count() * RESTART_MINUTES);
    let work = format!("formats and starts {}", cluster.listed("controller", Stage::Controllers));
    Step {
        guide: guide("1", work, UNNOTICED, rollback_from(Phase::Controllers, "restarts no broker")),
        signals: vec![
            "the quorum has a leader, and all voters follow".to_owned(),
            "/migration exists, with -1 for every number".to_owned(),
            "the active controller logs \"No brokers are known to KRaft\"".to_owned(),
        ],
        gate: vec![phase(Phase::Controllers, 5)],
        way_back: way_back(cluster, "stop the controllers, delete /migration", Phase::Controllers),
        ..step(Phase::Controllers, "Set up the controllers", minutes, actions)
    }
}

fn brokers(cluster: &Cluster<'_>) -> Step {
    let minutes = Some(cluster.roll_minutes() + copy_minutes(cluster.model));
    let title = "Restart brokers in migration mode, and copy the metadata";
    let mut actions = vec![run(TRY_ZOOKEEPER_SHELL), cluster.require_access(Goal::Brokers, Stage::Migrate)];
    actions.extend(cluster.roll(Goal::Brokers, Stage::Migrate));

    let restarts = cluster.restarts("broker", Stage::Migrate);
    let work = format!("{restarts}. Then KRaft takes over; no leaders are elected during its copy");
    let rollback = rollback_from(Phase::Brokers, "restarts each broker once");
    Step {
        guide: guide("2", work, cluster.effect_of_restarts(), rollback),
        signals: vec![
            "the active controller logs \"Completed migration of metadata from ZooKeeper to KRaft\""
                .to_owned(),
            "/controller names a KRaft controller, and the offset in /migration grows".to_owned(),
        ],
        gate: vec![phase(Phase::Hybrid, 30), VERIFY.to_owned(), WAIT_IN_SYNC.to_owned()],
        way_back: way_back(cluster, "possible, with a short time without a controller", Phase::Brokers),
        ..step(Phase::Brokers, title, minutes, actions)
    }
}

fn dual_write(cluster: &Cluster<'_>) -> Step {
    let mut actions = Vec::new();
    if cluster.access.compose.is_none() {
        actions.push(caution("do not format the storage of the brokers: it is used as it is"));
    }
    actions.extend([
        caution(
            "in KRaft mode, the first subscription of KafkaJS to a topic that does not exist fails: create topics first",
        ),
        cluster.require_access(Goal::DualWrite, Stage::Kraft),
        cluster.down_first(Goal::DualWrite, Stage::Kraft),
    ]);
    actions.extend(cluster.roll(Goal::DualWrite, Stage::Kraft));
    let minutes = Some(cluster.roll_minutes());

    let work = format!("{}. ZooKeeper still receives every change", cluster.restarts("broker", Stage::Kraft));
    let rollback = rollback_from(Phase::DualWrite, "restarts each broker twice");
    Step {
        guide: guide("3", work, cluster.effect_of_restarts(), rollback),
        signals: vec![
            "each restarted broker disappears from /brokers/ids".to_owned(),
            "producers and consumers reconnect after each restart".to_owned(),
        ],
        gate: vec![phase(Phase::DualWrite, 5), VERIFY.to_owned(), WAIT_IN_SYNC.to_owned()],
        way_back: way_back(cluster, "possible, with two restarts of each broker", Phase::DualWrite),
        ..step(Phase::DualWrite, "Restart brokers in KRaft mode", minutes, actions)
    }
}

fn finalize(cluster: &Cluster<'_>) -> Step {
    let mut actions = vec![
        do_before(
            "observe the cluster for some days first: ZooKeeper must stay healthy; do not change versions or brokers, and \
        do not create client metrics subscriptions or group configurations",
        ),
        caution(
            "POINT OF NO RETURN: after the first of these controllers becomes active, there is no way back",
        ),
    ];
    actions.push(cluster.require_access(Goal::Final, Stage::Finalize));
    actions.push(cluster.down_first(Goal::Final, Stage::Finalize));
    for file in cluster.of(Stage::Finalize) {
        let note = format!("{} gets `{}`", super::name(file), cluster.path(file));
        actions.push(Instruction {
            diff: Some(file.diff.clone()),
            role: Role::Install(cluster.path(file)),
            ..remark(note)
        });
    }
    // The script finds the active controller at run time, because the plan may be days old.
    actions.push(run(format!("active_last {}", cluster.nodes(Stage::Finalize))));
    let minutes = Some(cluster.of(Stage::Finalize).count() * RESTART_MINUTES);

    let work =
        format!("{}. ZooKeeper receives no more changes", cluster.restarts("controller", Stage::Finalize));
    let clients = "keep producing and consuming. Changes of topics wait while no controller is active";
    Step {
        guide: guide("4", work, clients, WayBack::Impossible),
        signals: vec![
            "the active controller logs \"Completing the ZK migration\"".to_owned(),
            "the offset in /migration no longer changes".to_owned(),
        ],
        gate: vec![phase(Phase::Final, 5), WAIT_IN_SYNC.to_owned()],
        way_back: "not possible: a backup of ZooKeeper does not contain later changes".to_owned(),
        ..step(Phase::Final, "End the migration mode of the controllers", minutes, actions)
    }
}

fn clean_up(cluster: &Cluster<'_>) -> Step {
    const NAME: &str = "clean-up";
    let nodes = [Stage::Finalize, Stage::Kraft].map(|stage| cluster.names_and_hosts(stage)).join(" ");
    let mut actions = vec![run(format!("require_independent_units {nodes}")), run(REQUIRE_ZOOKEEPER_SHELL)];
    actions.extend(delete_znodes(Goal::CleanUp));
    let position = if cluster.access.compose.is_some() {
        let script = operand(&format!("{}/plan.sh", cluster.directory));
        actions.push(remark(format!(
            "your Compose file has ZooKeeper until you run `sh {script} {FINAL_FILE_STEP}`"
        )));
        "Then"
    } else {
        actions.extend([do_after("stop ZooKeeper if no one else uses it"), list_remaining_work(cluster)]);
        "Last"
    };

    let clients = "notice nothing, unless they still use ZooKeeper";
    Step {
        guide: guide(position, "deletes /controller and /migration", clients, WayBack::Impossible),
        name: NAME.to_owned(),
        letter: None,
        label: NAME.to_owned(),
        signals: vec!["no client connects to ZooKeeper any more".to_owned()],
        way_back: "none".to_owned(),
        ..step(Phase::Final, "Delete what the migration left in ZooKeeper", None, actions)
    }
}

fn final_file(cluster: &Cluster<'_>) -> Option<Step> {
    let project = cluster.access.compose.as_ref()?;
    let mut actions = apply_final_file(project);
    actions.push(list_remaining_work(cluster));

    let zookeeper = if project.keeps_zookeeper() {
        "ZooKeeper stays for other services"
    } else {
        "Then it removes the containers of ZooKeeper"
    };
    let work = format!(
        "replaces your file by {FINAL_FILE}, and restarts the nodes that this changes, one at a time. {zookeeper}"
    );
    Some(Step {
        guide: guide("Last", work, cluster.effect_of_restarts(), WayBack::Impossible),
        name: FINAL_FILE_STEP.to_owned(),
        letter: None,
        label: FINAL_FILE_STEP.to_owned(),
        way_back: "none".to_owned(),
        ..step(Phase::Final, "Put the final Compose file in use", None, actions)
    })
}

fn list_remaining_work(cluster: &Cluster<'_>) -> Instruction {
    let folder: String = cluster.access.folder.iter().map(|folder| format!(" {}", operand(folder))).collect();
    do_after(format!("list the remaining cleanup and the steps to Kafka 4: `kr migrate post{folder}`"))
}
