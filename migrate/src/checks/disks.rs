//! Group F and other checks of the nodes' log directories.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::release::Release;

use super::{Check, Facts, Input, Rule, releases, some};
use crate::source::disks::{Disk, PartitionDir, Use, is_tmp_executable};
use crate::source::log_facts::LogFacts;
use crate::timeline::Step;

/// From this release on a broker in migration mode removes an old metadata log by itself (KAFKA-16463).
const CLEANS_UP: Release = Release::new(3, 7, 1);

/// Number of the check that finds a metadata log in a temporary directory.
pub const TEMPORARY_LOG: &str = "F07";
/// Directories that a reboot or a periodic job empties.
const TEMPORARY: [&str; 5] = ["/tmp", "/var/tmp", "/dev/shm", "/run", "/var/run"];

use Severity::{Blocker, Error, Warning};
use Step::{Controllers, Kraft, Migrate, Prepare};

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q04",
        severity: Blocker,
        title: "the controllers were formatted for another cluster",
        fix: "format the controllers again with the cluster id in the znode /cluster/id",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ZooKeeper, Input::DisksOrControllers],
            reference: "kafka-storage format",
            judge: other_cluster,
            problem: "The controllers were formatted for another cluster, so the brokers cannot join.",
            sentence: "{subject} is part {evidence}",
        },
    },
    Check {
        id: "B08",
        severity: Error,
        title: "a log directory is offline: its failure stops a migrating broker",
        fix: "repair or replace the disk first",
        rule: Rule {
            step: Migrate,
            needs: &[Input::Nodes],
            reference: "KAFKA-16431, KAFKA-16195",
            judge: offline,
            problem: "A log directory is offline. That would stop the broker during the migration.",
            sentence: "{subject} reports a failure of {evidence}",
        },
    },
    Check {
        id: "B24",
        severity: Warning,
        title: "/tmp is mounted with noexec, but compression libraries run code from there",
        fix: "set -DZstdTempFolder and -Dorg.xerial.snappy.tempdir to a directory without noexec",
        rule: Rule {
            step: Prepare,
            needs: &[Input::Mounts],
            reference: "zstd-jni, snappy-java",
            judge: no_exec,
            problem: "Compression with zstd or Snappy can fail, because their libraries run from /tmp.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "F01",
        severity: Blocker,
        title: "logs without a topic id: the migration of the broker fails on them",
        fix: "restart with inter.broker.protocol.version 2.8 or newer, and remove unused directories",
        rule: Rule {
            step: Migrate,
            needs: &[Input::Disks],
            reference: "KAFKA-16814",
            judge: no_id,
            problem: "A broker would fail to migrate, because some of its logs have no topic id.",
            sentence: "In {subject}, this affects {evidence}",
        },
    },
    Check {
        id: "F02",
        severity: Blocker,
        title: "logs of an older topic with the same name: they would be renamed",
        fix: "stop the broker and remove the old copy",
        rule: Rule {
            step: Migrate,
            needs: &[Input::ZooKeeper, Input::Disks],
            reference: "KAFKA-16180, KAFKA-14616",
            judge: other_id,
            problem: "Some logs belong to an older topic of the same name. The broker would set them aside.",
            sentence: "In {subject}, this affects {evidence}",
        },
    },
    Check {
        id: "F03",
        severity: Warning,
        title: "logs of partitions that are not assigned to the broker: they become stray logs",
        fix: "save these logs if you still need their records",
        rule: Rule {
            step: Migrate,
            needs: &[Input::ZooKeeper, Input::DisksOrNodes],
            reference: "KAFKA-15605",
            judge: unassigned,
            problem: "A broker has logs of partitions that are not assigned to it. KRaft sets them aside.",
            sentence: "{subject} holds {evidence}",
        },
    },
    Check {
        id: "F04",
        severity: Error,
        title: "meta.properties is missing or belongs to another broker",
        fix: "restore the broker's own meta.properties; never format a broker's storage",
        rule: Rule {
            step: Migrate,
            needs: &[Input::Disks],
            reference: "BrokerMetadataCheckpoint",
            judge: meta,
            problem: "A broker may not start, because a meta.properties file is missing or does not fit.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "F05",
        severity: Warning,
        title: "metadata log left over from an earlier attempt",
        fix: "delete __cluster_metadata-0 while the broker is stopped",
        rule: Rule {
            step: Migrate,
            needs: &[Input::Disks],
            reference: "KAFKA-16463",
            judge: old_log,
            problem: "A broker still has the metadata log of an earlier attempt, which can break this one.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "F06",
        severity: Warning,
        title: "logs that are being moved or deleted, or were renamed as stray",
        fix: "let moves between directories finish, and remove unused stray logs",
        rule: Rule {
            step: Kraft,
            needs: &[Input::DisksOrNodes],
            reference: "KAFKA-16082, KAFKA-16297",
            judge: transient_logs,
            problem: "Some logs are being moved, deleted or set aside. KRaft can mishandle them at startup.",
            sentence: "{subject} holds {evidence}",
        },
    },
    Check {
        id: TEMPORARY_LOG,
        severity: Warning,
        title: "controllers keep the only copy of the metadata in a temporary directory",
        fix: "choose a directory that survives a reboot, with --controller-dir or in the controller's file",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ControllerProperties],
            reference: "metadata.log.dir",
            judge: temporary_log,
            problem: "The controllers would keep the only copy of the metadata where it can be lost.",
            sentence: "For {subject}, {evidence}",
        },
    },
];

fn temporary_log(facts: &Facts<'_>) -> Vec<Symptom> {
    let temporary = facts.controller_files().filter_map(|node| {
        let mut set = ["metadata.log.dir", "log.dirs", "log.dir"].into_iter().flat_map(|key| node.list(key));
        let directory = set.next().unwrap_or("/tmp/kafka-logs");
        let is_temporary = TEMPORARY.iter().any(|root| Path::new(directory).starts_with(root));
        // The default directory is next to that of a broker, so the volume of an image does not contain it.
        let is_outside_volume = node.variables().is_some()
            && node.node_id().is_some_and(|id| directory.ends_with(&format!("-controller-{id}")));
        let remark =
            if is_temporary { "" } else { ", which is lost with the container unless it is a volume" };
        let evidence = format!("the metadata log is in {directory}{remark}");
        (is_temporary || is_outside_volume).then(|| Symptom::of(&node.name, evidence))
    });
    temporary.collect()
}

fn brokers<'a>(facts: &Facts<'a>) -> impl Iterator<Item = &'a Disk> {
    facts.disks.iter().filter(|disk| !disk.is_controller())
}

fn cluster_id<'a>(facts: &Facts<'a>) -> Option<&'a String> {
    facts.zookeeper.and_then(|(_, model)| model.cluster_id.as_ref()?.as_ref().ok())
}

fn other_cluster(facts: &Facts<'_>) -> Vec<Symptom> {
    let Some(wanted) = cluster_id(facts) else { return Vec::new() };
    let disks = facts.disks.iter().filter(|disk| disk.is_controller()).map(|disk| {
        let id = disk.meta.as_ref().and_then(|meta| meta.cluster_id.as_ref());
        (disk.path.display().to_string(), id)
    });
    let nodes = facts.controllers().map(|node| (node.name(), node.cluster_id.as_ref()));
    let other = disks.chain(nodes).filter_map(|(name, id)| Some((name, id.filter(|id| *id != wanted)?)));
    other.map(|(name, id)| Symptom::of(name, format!("of cluster {id}, not {wanted}"))).collect()
}

fn offline(facts: &Facts<'_>) -> Vec<Symptom> {
    let dirs = facts.nodes.iter().flat_map(|node| node.log_dirs.iter().flatten().map(move |dir| (node, dir)));
    let failed = dirs.filter_map(|(node, dir)| Some((node, dir, dir.error.as_ref()?)));
    failed.map(|(node, dir, why)| Symptom::of(node.name(), format!("{}: {why}", dir.path))).collect()
}

fn no_exec(facts: &Facts<'_>) -> Vec<Symptom> {
    let refused = facts.mounts.is_some_and(|mounts| !is_tmp_executable(mounts));
    refused.then(|| Symptom::of("/tmp", "is mounted with noexec")).into_iter().collect()
}

/// Returns one symptom for all directories of a disk that match a condition.
fn dirs(disk: &Disk, is_odd: impl Fn(&PartitionDir) -> bool) -> Option<Symptom> {
    let odd: Vec<&String> = disk.partitions.iter().filter(|dir| is_odd(dir)).map(|dir| &dir.name).collect();
    (!odd.is_empty()).then(|| Symptom::of(disk.path.display().to_string(), some(odd)))
}

fn no_id(facts: &Facts<'_>) -> Vec<Symptom> {
    let is_odd = |dir: &PartitionDir| dir.used_as == Use::Replica && dir.topic_id.is_none();
    brokers(facts).filter_map(|disk| dirs(disk, is_odd)).collect()
}

fn other_id(facts: &Facts<'_>) -> Vec<Symptom> {
    let topics = &facts.model().topics;
    let is_odd = |dir: &PartitionDir| {
        let known = topics.get(&dir.topic).and_then(|topic| topic.as_ref().ok()?.id);
        let own = if dir.used_as == Use::Replica { dir.topic_id.as_ref() } else { None };
        known.zip(own).is_some_and(|(known, own)| known.to_string() != *own)
    };
    brokers(facts).filter_map(|disk| dirs(disk, is_odd)).collect()
}

fn unassigned(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut assigned: BTreeMap<i32, BTreeSet<String>> = BTreeMap::new();
    for (name, topic) in &facts.model().topics {
        for (number, assignment) in topic.iter().flat_map(|topic| &topic.partitions) {
            for replica in &assignment.replicas {
                assigned.entry(replica.0).or_default().insert(format!("{name}-{number}"));
            }
        }
    }
    let is_odd = |id: Option<i32>, name: &str| {
        id.is_some_and(|id| assigned.get(&id).is_none_or(|names| !names.contains(name)))
    };
    let on_disks = brokers(facts).filter_map(|disk| {
        let id = disk.meta.as_ref().and_then(|meta| meta.node);
        dirs(disk, |dir| dir.used_as == Use::Replica && is_odd(id, &dir.name))
    });
    let reported = facts.nodes.iter().filter_map(|node| {
        let all = node.log_dirs.iter().flatten().flat_map(|dir| &dir.partitions);
        let odd: Vec<&String> = all.filter(|name| is_odd(node.id.map(|id| id.0), name)).collect();
        (!odd.is_empty()).then(|| Symptom::of(node.name(), some(odd)))
    });
    on_disks.chain(reported).collect()
}

fn meta(facts: &Facts<'_>) -> Vec<Symptom> {
    let wanted = cluster_id(facts);
    let ids: BTreeSet<i32> = brokers(facts).filter_map(|disk| disk.meta.as_ref()?.node).collect();

    let mut found = Vec::new();
    for disk in brokers(facts) {
        let symptom = |evidence: String| Symptom::of(disk.path.display().to_string(), evidence);
        let Some(meta) = &disk.meta else {
            found.push(symptom("has no meta.properties".to_owned()));
            continue;
        };

        if meta.version != Some(0) {
            let version = meta.version.map_or("none".to_owned(), |version| version.to_string());
            let evidence = format!("version {version}, but a rollback to ZooKeeper requires 0");
            found.push(symptom(evidence).with_sentence("The file in {subject} has {evidence}"));
        }
        if let (Some(wanted), Some(id)) = (wanted, &meta.cluster_id)
            && wanted != id
        {
            let evidence = format!("of cluster {id}, not {wanted}");
            found.push(symptom(evidence).with_sentence("{subject} is part {evidence}"));
        }
    }

    if ids.len() > 1 {
        let symptom = Symptom::of("log directories", format!("of different brokers: {}", some(ids)));
        found.push(symptom.with_sentence("These are log directories {evidence}"));
    }
    found
}

fn old_log(facts: &Facts<'_>) -> Vec<Symptom> {
    let is_old = releases::exact(facts).into_keys().any(|release| release < CLEANS_UP);
    let metadata_dirs = facts.properties.iter().filter_map(|node| {
        let first = node.list("log.dirs").first().copied();
        node.get("metadata.log.dir").or(first).map(Path::new)
    });
    let metadata_dirs: Vec<&Path> = metadata_dirs.collect();
    // Brokers replicate the metadata log as soon as they are in migration mode.
    let is_under_way = facts.zookeeper.is_some_and(|(_, model)| model.is_led_by_kraft());
    let log = facts.metadata_log.map(LogFacts::of).unwrap_or_default();
    let is_in_use = |disk: &&Disk| {
        let id = disk.meta.as_ref().and_then(|meta| meta.node);
        is_under_way || id.is_some_and(|id| log.brokers.contains_key(&id))
    };
    let with_log = brokers(facts).filter(|disk| disk.has_metadata_log && !is_in_use(disk));
    with_log
        .map(|disk| {
            let symptom = Symptom::of(disk.path.display().to_string(), "contains __cluster_metadata-0");
            let is_elsewhere = !metadata_dirs.is_empty() && !metadata_dirs.contains(&disk.path.as_path());
            if is_old || is_elsewhere { symptom.at(Blocker) } else { symptom }
        })
        .collect()
}

fn transient_logs(facts: &Facts<'_>) -> Vec<Symptom> {
    let on_disks = brokers(facts).filter_map(|disk| dirs(disk, |dir| dir.used_as != Use::Replica));
    let reported = facts.nodes.iter().filter_map(|node| {
        let moved: Vec<&String> = node.log_dirs.iter().flatten().flat_map(|dir| &dir.future).collect();
        (!moved.is_empty()).then(|| {
            Symptom::of(node.name(), format!("is moving {}", some(moved)))
                .with_sentence("{subject} {evidence}")
        })
    });
    on_disks.chain(reported).collect()
}
