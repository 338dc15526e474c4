//! Export as a `server.properties` and log directories for each node, for Apache Kafka on this machine.
//!
//! Without data, the directories are formatted with the feature levels and the SCRAM credentials of the cluster.

use std::path::{Path, PathBuf};

use kr_devcluster::NodeState;
use kr_log::meta_properties::MetaProperties;
use kr_log::{RealDisk, layout};
use kr_metadata::{bootstrap, features, snapshot};
use kr_text::shell;
use kr_wire::ids::{LeaderEpoch, NodeId};

use super::cluster_file;
use super::nodes::{Network, NodeSettings, java_option, to_text};
use super::source::{Exported, Source, word};
use crate::copy::{LogDir, Transfer, copy_log_dirs, create_dir, random_directory_id, write_file};
use crate::detach::DetachedLog;
use crate::error::InterchangeError;

/// Writes the export. With a transfer, it contains the data.
pub(super) fn write(source: &Source<'_>, transfer: Option<&Transfer>) -> Result<Exported, InterchangeError> {
    let mut exported = source.begin();
    if let Some(transfer) = transfer {
        copy_data(source, transfer)?;
    }
    let settings = NodeSettings::new(source, Network::Loopback, transfer.is_some());
    // The properties come last, so that an incomplete copy cannot be started.
    for node in &source.state.nodes {
        let dirs = log_dirs(source, node);
        if transfer.is_none() {
            write_bootstrap(source, &dirs[0])?;
        }
        dirs.iter().try_for_each(|dir| format(source, node, dir))?;
        let settings =
            settings.of(node, &dirs.iter().map(|dir| dir.display().to_string()).collect::<Vec<_>>());
        let path = source.target.join(node.dir_name()).join("server.properties");
        let option = java_option(&settings).map(|option| format!("KAFKA_OPTS={} ", shell::word(&option)));
        exported.commands.push(format!(
            "{}kafka-server-start.sh -daemon {}",
            option.unwrap_or_default(),
            word(&path)
        ));
        exported.write(path, to_text(&settings))?;
    }
    let file = cluster_file::write(source, &mut exported)?;
    if transfer.is_none() {
        exported.commands.push(source.apply_command(&file));
    }
    Ok(exported)
}

fn log_dirs(source: &Source<'_>, node: &NodeState) -> Vec<PathBuf> {
    let name = |number| if number == 1 { "data".to_owned() } else { format!("data-{number}") };
    let numbers = 1..=node.log_dir_names(source.state.log_dirs).len();
    numbers.map(|number| source.target.join(node.dir_name()).join(name(number))).collect()
}

fn copy_data(source: &Source<'_>, transfer: &Transfer) -> Result<(), InterchangeError> {
    let nodes = &source.state.nodes;
    let mut listed = Vec::new();
    for node in nodes {
        let own = node
            .log_dir_names(source.state.log_dirs)
            .into_iter()
            .map(|name| source.cluster_dir.dir().join(name));
        // A directory is missing after a simulated disk failure.
        for (dir, target) in own.zip(log_dirs(source, node)).filter(|(dir, _)| dir.exists()) {
            listed.push((LogDir::list(&dir)?, target));
        }
    }
    copy_log_dirs(&listed.iter().map(|(dir, target)| (dir, target.clone())).collect::<Vec<_>>(), transfer)?;
    let brokers = nodes.iter().filter(|node| node.roles.is_broker()).map(|node| NodeId(node.id));
    let detached = DetachedLog::new(&source.log, &brokers.collect());
    nodes.iter().try_for_each(|node| detached.write(&log_dirs(source, node)[0]))
}

/// Writes the first records of the new cluster.
fn write_bootstrap(source: &Source<'_>, dir: &Path) -> Result<(), InterchangeError> {
    let image = source.image();
    let levels: Vec<(&str, i16)> =
        features::FEATURES.iter().map(|feature| (feature.name, image.feature_level(feature.name))).collect();
    let users: Vec<_> = image.scram().values().cloned().collect();
    let records = bootstrap::records_with(image.metadata_version().unwrap_or_default(), &levels, &users);
    create_dir(dir)?;
    write_file(&dir.join(layout::BOOTSTRAP_CHECKPOINT), snapshot::write(&records, LeaderEpoch(0), 0))
}

/// Gives a log directory its identity, unless it has one.
fn format(source: &Source<'_>, node: &NodeState, dir: &Path) -> Result<(), InterchangeError> {
    if dir.join(layout::META_PROPERTIES).exists() {
        return Ok(());
    }
    create_dir(dir)?;
    let meta = MetaProperties {
        version: 1,
        cluster_id: Some(source.state.cluster_id.clone()),
        node_id: Some(NodeId(node.id)),
        directory_id: Some(random_directory_id()),
    };
    Ok(meta.write(&RealDisk::default(), dir)?)
}
