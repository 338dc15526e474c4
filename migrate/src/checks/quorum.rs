//! Group Q: the controllers, and the ZooKeeper nodes that record the controller and migration state.

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::release::Release;

use super::{Check, Facts, Input, Mark, Rule, time};
use crate::model::{Controller, MIGRATION};
use crate::source::log_facts::{LogFacts, Migration};
use crate::timeline::Step;

/// Number of pending notifications above which they count as no longer processed.
const MANY_NOTIFICATIONS: usize = 1000;
/// First release that replaces a `/migration` without data.
const REPLACES_NULL: Release = Release::new(3, 9, 2);
/// ZooKeeper node with the current controller epoch.
const EPOCH: &str = "/controller_epoch";

/// Remedy for a node that may belong to a running migration.
const FIND_OUT_FIRST: &str =
    "change nothing yet: check again with the current metadata log of the controllers";
/// Remedy for a `/controller` that belongs to no one.
const ELECT_AGAIN: &str = "unless a migration is running, delete /controller: a broker takes over";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q05",
        severity: Severity::Warning,
        title: "the cluster id starts with a dash",
        fix: "use --cluster-id=<id> with an equals sign to format controllers",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeper],
            reference: "KAFKA-19988",
            judge: dash,
            problem: "The cluster id starts with a dash, so kafka-storage can mistake it for an option.",
            sentence: "The id is {id}",
        },
    },
    Check {
        id: "Q06",
        severity: Severity::Blocker,
        title: "the controllers started without zookeeper.metadata.migration.enable",
        fix: "stop the controllers, delete their directories, format them again, and start them with \
              zookeeper.metadata.migration.enable=true",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::MetadataLog],
            reference: "ZkMigrationState NONE is final",
            judge: started_without_flag,
            problem: "The controllers first started outside migration mode, so they will never migrate.",
            sentence: "The migration state in their metadata log is NONE",
        },
    },
    Check {
        id: "Q10",
        severity: Severity::Blocker,
        title: "/migration is left over from an earlier attempt: the controllers would skip the copy and empty ZooKeeper",
        fix: "stop the controllers now if any are running; delete /migration, then format the controllers again",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeper],
            reference: "KRaftMigrationDriver, BECOME_CONTROLLER",
            judge: leftover,
            problem: "ZooKeeper records a migration. New controllers would skip the copy and erase the \
                      metadata.",
            sentence: "{znode} is at {evidence}",
        },
    },
    Check {
        id: "Q11",
        severity: Severity::Blocker,
        title: "/migration is unreadable",
        fix: "delete /migration while no controller is running",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeper],
            reference: "KAFKA-19480",
            judge: unreadable_migration,
            problem: "The controllers could not read the state of the migration, and would not begin.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "Q12",
        severity: Severity::Blocker,
        title: "/controller belongs to a KRaft controller or to no one",
        fix: "unless a migration is running: finish the rollback, delete /controller, then /migration",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeper],
            reference: "KafkaZkClient, tryRegisterKRaftControllerAsActiveController",
            judge: persistent_controller,
            problem: "No broker can become the controller while the znode /controller is taken.",
            sentence: "/controller names {evidence}",
        },
    },
    Check {
        id: "Q13",
        severity: Severity::Blocker,
        title: "the controller or its epoch is missing in ZooKeeper",
        fix: "restore a working controller before you start KRaft controllers",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeper],
            reference: "KafkaZkClient, tryRegisterKRaftControllerAsActiveController",
            judge: no_controller,
            problem: "ZooKeeper lacks a controller or its epoch. KRaft needs a working cluster to take over.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "Q15",
        severity: Severity::Warning,
        title: "too many pending notifications",
        fix: "find the controller or broker that no longer processes them",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeper],
            reference: "/isr_change_notification, /config/changes, /kafka-acl-changes",
            judge: notifications,
            problem: "Notifications are piling up in ZooKeeper, so a broker may be stuck.",
            sentence: "{znode} holds {evidence}",
        },
    },
    Check {
        id: "Q16",
        severity: Severity::Information,
        title: "progress of the migration",
        fix: "nothing to do",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::ZooKeeper],
            reference: "/migration",
            judge: progress,
            problem: "ZooKeeper records the progress of a migration.",
            sentence: "The last entry is from {evidence}",
        },
    },
    Check {
        id: "Q17",
        severity: Severity::Warning,
        title: "the epoch of some partitions is higher than the controller epoch: a rollback would take them offline",
        fix: "during a rollback, increase /controller_epoch after stopping the controllers, before deleting /controller",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "KAFKA-20488",
            judge: epochs,
            problem: "A rollback would take partitions offline, because the controller epoch is too low.",
            sentence: "The controller epoch is {evidence}",
        },
    },
];

fn dash(facts: &Facts<'_>) -> Vec<Symptom> {
    match &facts.model().cluster_id {
        Some(Ok(id)) if id.starts_with('-') => {
            let advice = "write --cluster-id={id}, with the equals sign, when you format the controllers";
            vec![Symptom::of("/cluster/id", id).with_advice(advice).with_value("id", id)]
        }
        _ => Vec::new(),
    }
}

fn started_without_flag(facts: &Facts<'_>) -> Vec<Symptom> {
    let log = LogFacts::of(facts.log());
    match log.migration {
        Some(Migration::None) => vec![Symptom::of("metadata log", "its migration state is NONE")],
        // A log without records was never used by a controller.
        None if log.metadata_version.is_some() => {
            let symptom = Symptom::of("metadata log", "it contains no migration state");
            vec![symptom.with_sentence("Their metadata log contains no migration state")]
        }
        _ => Vec::new(),
    }
}

/// Origin of `/migration`; `None` if nothing was copied yet.
fn mark(facts: &Facts<'_>) -> Option<Mark> {
    let model = facts.model();
    let node = model.migration.as_ref().and_then(|node| node.as_ref().ok());
    let controller = model.controller.as_ref().and_then(|controller| controller.as_ref().ok());
    Mark::of(node, controller, facts.metadata_log.map(LogFacts::of).as_ref(), facts.now_ms)
}

fn leftover(facts: &Facts<'_>) -> Vec<Symptom> {
    let Some(Ok(migration)) = &facts.model().migration else { return Vec::new() };
    let seen = format!("offset {} of epoch {}", migration.metadata_offset, migration.metadata_epoch);
    match mark(facts) {
        None | Some(Mark::UnderWay) => Vec::new(),
        Some(Mark::Leftover) => {
            let controller = match &facts.model().controller {
                Some(Ok(controller)) if !controller.is_kraft() => {
                    format!("broker {} is the controller", controller.id)
                }
                _ => "the controllers have copied nothing yet".to_owned(),
            };
            vec![Symptom::of(MIGRATION, format!("{seen}, but {controller}"))]
        }
        // Without the log, the node may belong to a healthy running migration.
        Some(Mark::Unknown) => {
            let evidence = match facts.metadata_log {
                None => {
                    "use --controllers or --metadata-dir to check whether it belongs to a running migration"
                }
                Some(_) => "this copy of the metadata log is older than /migration: use a current one",
            };
            vec![
                Symptom::of(MIGRATION, format!("{seen}; {evidence}"))
                    .at(Severity::Warning)
                    .with_fix(FIND_OUT_FIRST),
            ]
        }
    }
}

fn unreadable_migration(facts: &Facts<'_>) -> Vec<Symptom> {
    let node = facts.tree().get(MIGRATION);
    let symptom = match &facts.model().migration {
        Some(Err(unreadable)) => Symptom::of(&unreadable.path, &unreadable.why),
        None if facts.tree().children(MIGRATION).next().is_some() => {
            Symptom::of(MIGRATION, "has no data, but children: controllers cannot replace it")
        }
        None if node.is_some() && facts.release.is_some_and(|release| release < REPLACES_NULL) => {
            Symptom::of(MIGRATION, "has no data: controllers before 3.9.2 stop at it")
        }
        _ => return Vec::new(),
    };
    let advice = "while no KRaft controller is running, run `zookeeper-shell.sh ZOOKEEPER_CONNECT \
                  deleteall {subject}`";
    vec![symptom.with_advice(advice)]
}

fn persistent_controller(facts: &Facts<'_>) -> Vec<Symptom> {
    const PATH: &str = "/controller";
    match &facts.model().controller {
        Some(Err(unreadable)) => vec![
            Symptom::of(PATH, &unreadable.why).with_sentence("{subject} {evidence}").with_fix(ELECT_AGAIN),
        ],
        Some(Ok(controller)) if controller.is_kraft() => {
            let seen = format!("KRaft controller {} in epoch {}", controller.id, controller.kraft_epoch);
            match mark(facts).unwrap_or_else(|| copy_mark(facts, controller)) {
                // Deleting the node during a migration would give the cluster two controllers.
                Mark::UnderWay => Vec::new(),
                Mark::Unknown => {
                    let evidence = format!("{seen}; this is correct during a migration");
                    vec![Symptom::of(PATH, evidence).at(Severity::Warning).with_fix(FIND_OUT_FIRST)]
                }
                Mark::Leftover => vec![Symptom::of(PATH, seen)],
            }
        }
        Some(Ok(controller)) if !controller.is_ephemeral => {
            let evidence = format!("broker {}, but no session keeps the node alive", controller.id);
            vec![Symptom::of(PATH, evidence).with_fix(ELECT_AGAIN)]
        }
        _ => Vec::new(),
    }
}

/// Origin of a KRaft controller in ZooKeeper as long as nothing was copied.
fn copy_mark(facts: &Facts<'_>, controller: &Controller) -> Mark {
    match facts.metadata_log.map(LogFacts::of) {
        _ if facts.model().migration.is_none() => Mark::Leftover,
        None => Mark::Unknown,
        // Controllers do not take over from one with a newer epoch.
        Some(log) if log.epoch < controller.kraft_epoch => Mark::Leftover,
        Some(_) => Mark::UnderWay,
    }
}

fn no_controller(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let mut found = Vec::new();
    if model.controller.is_none() {
        // The node is briefly missing during a failover, and a KRaft controller creates it.
        found.push(Symptom::of("/controller", "does not exist").at(Severity::Error));
    }
    let why = match &model.controller_epoch {
        None => "does not exist: no KRaft controller can take over",
        Some(Err(unreadable)) => &unreadable.why,
        Some(Ok(_)) => return found,
    };
    let fix = "set /controller_epoch to the highest controller_epoch in the partition states, then delete /controller";
    found.push(Symptom::of(EPOCH, why).with_fix(fix));
    found
}

fn notifications(facts: &Facts<'_>) -> Vec<Symptom> {
    let paths = [
        "/isr_change_notification",
        "/config/changes",
        "/kafka-acl-changes",
        "/kafka-acl-extended-changes",
        "/log_dir_event_notification",
    ];
    let counted = paths.map(|path| (path, facts.tree().children(path).count()));
    let many = counted.into_iter().filter(|(_, count)| *count > MANY_NOTIFICATIONS);
    many.map(|(path, count)| Symptom::of(path, format!("{count} nodes"))).collect()
}

fn progress(facts: &Facts<'_>) -> Vec<Symptom> {
    let Some(Ok(migration)) = &facts.model().migration else { return Vec::new() };
    let evidence = format!(
        "controller {} of epoch {}, offset {} of epoch {}, written {}",
        migration.controller_id,
        migration.controller_epoch,
        migration.metadata_offset,
        migration.metadata_epoch,
        time(migration.modified_ms)
    );
    vec![Symptom::of(MIGRATION, evidence).with_advice("you do not need to do anything")]
}

fn epochs(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let Some(Ok(epoch)) = &model.controller_epoch else { return Vec::new() };
    let topics = model.topics.iter().filter_map(|(name, topic)| Some((name, topic.as_ref().ok()?)));
    let states = topics.flat_map(|(name, topic)| {
        topic.partitions.iter().filter_map(move |(number, assignment)| match &assignment.state {
            Some(Ok(state)) => Some((state.controller_epoch, format!("{name}-{number}"))),
            _ => None,
        })
    });
    let highest = states.max_by_key(|(epoch, _)| *epoch).filter(|(highest, _)| highest > epoch);
    let symptom =
        |(highest, partition)| Symptom::of(EPOCH, format!("{epoch}, but {partition} has epoch {highest}"));
    highest.map(symptom).into_iter().collect()
}
