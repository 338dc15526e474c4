//! Creates a stopped cluster from copies of Apache Kafka's log directories.
//!
//! The nodes keep their ids, roles and racks, which the metadata contains. Static broker properties are not in a log
//! directory, so the cluster has those that the user sets.

mod directories;
mod fidelity;
mod replicas;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kr_devcluster::{
    ADMIN, AdoptedNode, AdoptedNodes, Adoption, ClusterDir, DeletedCluster, SecureMode, Spec, State,
};
use kr_kafka::features::gate;
use kr_node::Roles;
use kr_os::path::canonical;
use kr_wire::ids::NodeId;
use kr_wire::metadata_records::MetadataRecord;

use self::directories::Directories;
use self::replicas::MissingReplicas;
use crate::copy::{LogDir, Transfer, copy_log_dirs};
use crate::detach::{DetachedLog, machine_configs};
use crate::error::{InterchangeError, named};
use crate::metadata_log::MetadataLog;

/// Import that was checked, but has not copied anything yet. Dropping it leaves no trace.
#[derive(Debug)]
pub struct Import {
    directories: Directories,
    log: MetadataLog,
    adoption: Adoption,
    differences: Vec<String>,
    missing: MissingReplicas,
}

/// Result of an import.
#[derive(Debug)]
pub struct Imported {
    /// Warnings for the user.
    pub warnings: Vec<String>,
    /// Earlier cluster that was replaced.
    pub deleted: Option<DeletedCluster>,
}

impl Import {
    /// Checks the log directories at or below `paths`, and plans the cluster of `spec` below `root`. With
    /// `accepts_differences`, the copy may differ from the original.
    ///
    /// # Errors
    /// Fails if the directories cannot be read or run, or the cluster cannot be created.
    pub async fn check(
        paths: &[PathBuf],
        root: &Path,
        spec: &Spec,
        accepts_differences: bool,
    ) -> Result<Self, InterchangeError> {
        let directories = Directories::find(paths)?;
        check_apart(&directories, &ClusterDir::of(root, &spec.name))?;
        let log = MetadataLog::most_complete(directories.all().map(|dir| dir.path.as_path()))?;
        let log = log
            .filter(|log| log.image.metadata_version().is_some())
            .ok_or_else(|| directories.without_metadata())?;
        fidelity::check_metadata(&log)?;
        let missing = MissingReplicas::find(&log.image, &directories);
        let mut differences = fidelity::differences(&log, &directories, &missing)?;
        let adoption = Adoption::begin(root, spec, &nodes(&directories, &log)?).await?;
        if spec.secure == Some(SecureMode::Scram) && !adoption.is_returning() {
            if log.image.metadata_version() < Some(gate::SCRAM) {
                let reason = "the metadata version of the cluster is too old for SCRAM";
                return Err(InterchangeError::refused(reason, "use --secure plain"));
            }
            if has_user(&log, ADMIN) {
                differences.push(format!("the user \"{ADMIN}\" gets a new password from --secure scram"));
            }
        }
        if !differences.is_empty() && !accepts_differences {
            return Err(InterchangeError::Differences(differences));
        }
        Ok(Self { directories, log, adoption, differences, missing })
    }

    /// Returns the state that the cluster will have.
    pub fn state(&self) -> &State {
        self.adoption.state()
    }

    /// Copies the directories and creates the cluster.
    ///
    /// # Errors
    /// Fails if a file cannot be copied. An earlier cluster with the same name is replaced only by a complete copy.
    pub fn run(self, transfer: &Transfer) -> Result<Imported, InterchangeError> {
        let Self { directories, log, adoption, differences: mut warnings, missing } = self;
        let nodes = &adoption.state().nodes;
        let sources_and_targets: Vec<(&LogDir, PathBuf)> = nodes
            .iter()
            .flat_map(|node| {
                data_dirs(&directories, &log, NodeId(node.id)).into_iter().zip(adoption.log_dirs(node))
            })
            .collect();
        copy_log_dirs(&sources_and_targets, transfer)?;

        let mut detached = DetachedLog::new(&log, adoption.state());
        detached.append(missing.changes);
        if !missing.recoverable.is_empty() {
            let partitions = named("partition", &missing.recoverable);
            warnings.push(format!(
                "some brokers lack the files of {partitions}, and get them from other replicas"
            ));
        }

        // Generated credentials do not replace those of an imported user, except for the administrator.
        let mut kept_users = BTreeSet::new();
        for record in adoption.prepare_security()? {
            match &record {
                MetadataRecord::UserScramCredential(user)
                    if user.name != ADMIN && has_user(&log, &user.name) =>
                {
                    kept_users.insert(user.name.clone());
                }
                _ => detached.append([record]),
            }
        }
        detached.write(|node| adoption.log_dirs(node).remove(0))?;
        let deleted = adoption.finish()?;

        warnings.extend(kept_users.iter().map(|user| {
            format!("the user \"{user}\" keeps the original password, so the generated client files do not work for it")
        }));
        let dropped: BTreeSet<&String> = machine_configs(&log.image).map(|(_, key, _)| key).collect();
        if !dropped.is_empty() {
            warnings.push(format!(
                "the copy has its own listeners, so it lacks the {}",
                named("dynamic config", dropped)
            ));
        }
        Ok(Imported { warnings, deleted })
    }
}

fn has_user(log: &MetadataLog, name: &str) -> bool {
    log.image.scram().keys().any(|(_, user)| user == name)
}

/// Refuses an import that would delete a source or write into it.
fn check_apart(directories: &Directories, cluster_dir: &ClusterDir) -> Result<(), InterchangeError> {
    let existing = cluster_dir.dir().ancestors().find_map(|dir| Some((dir, canonical(dir).ok()?)));
    let Some((dir, real)) = existing else { return Ok(()) };
    let target = real.join(cluster_dir.dir().strip_prefix(dir).unwrap_or(Path::new("")));
    match directories.all().find(|dir| dir.path.starts_with(&target) || target.starts_with(&dir.path)) {
        Some(dir) => Err(InterchangeError::refused(
            format!(
                "{} overlaps with the directory of cluster \"{}\"",
                dir.path.display(),
                cluster_dir.name()
            ),
            "choose another --name or KR_DATA_DIR",
        )),
        None => Ok(()),
    }
}

/// Returns the directories of a node that the copy gets. A broker's separate directory for the metadata log is not
/// among them, because the copy keeps this log in its first directory.
fn data_dirs<'a>(directories: &'a Directories, log: &MetadataLog, node: NodeId) -> Vec<&'a LogDir> {
    let own = &directories.by_node[&node];
    let registered = log.image.broker(node).map_or(&[][..], |broker| &broker.directories);
    let used = own.iter().filter(|dir| {
        !dir.content.partitions.is_empty() || dir.id.is_some_and(|id| registered.contains(&id))
    });
    let used: Vec<&LogDir> = used.map(|dir| &dir.content).collect();
    if used.is_empty() { vec![&own[0].content] } else { used }
}

/// Returns the nodes of the copy. In a static quorum, a controller that is only an observer is left out.
fn nodes(directories: &Directories, log: &MetadataLog) -> Result<AdoptedNodes, InterchangeError> {
    let mut nodes = Vec::new();
    let mut log_dirs = 1;
    for id in directories.by_node.keys() {
        let dirs = data_dirs(directories, log, *id);
        let broker = log.image.broker(*id);
        let is_broker = broker.is_some() || dirs.iter().any(|dir| !dir.partitions.is_empty());
        let is_dynamic_controller = log.has_dynamic_quorum && log.image.controller(*id).is_some();
        let roles = match (is_broker, log.voters.contains(id) || is_dynamic_controller) {
            (true, true) => Roles::Combined,
            (true, false) => Roles::Broker,
            (false, true) => Roles::Controller,
            (false, false) => continue,
        };
        log_dirs = log_dirs.max(dirs.len() as u32);
        nodes.push(AdoptedNode { id: id.0, roles, rack: broker.and_then(|broker| broker.rack.clone()) });
    }

    if !nodes.iter().any(|node| node.roles.is_broker()) {
        return Err(InterchangeError::refused(
            "no directory belongs to a broker",
            "add the directories of the brokers, or run only the topics with `kr dev up --metadata SNAPSHOT`",
        ));
    }
    // Brokers have a copy of the metadata log, so one of them can be the controller.
    if !nodes.iter().any(|node| node.roles.is_controller()) {
        nodes[0].roles = Roles::Combined;
    }

    Ok(AdoptedNodes {
        cluster_id: directories.cluster_id.clone(),
        nodes,
        log_dirs,
        has_dynamic_quorum: log.has_dynamic_quorum,
    })
}
