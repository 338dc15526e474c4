//! Export as a `server.properties` and log directories for each node, for Apache Kafka on this machine.
//!
//! Without data, the directories are formatted with the feature levels and the SCRAM credentials of the cluster.

use std::path::PathBuf;

use kr_devcluster::NodeState;
use kr_kafka::features;
use kr_log::Closing;
use kr_log::layout;
use kr_maps::CollectMap;
use kr_metadata::{bootstrap, snapshot};
use kr_text::shell::{self, Shell};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::Now;

use super::nodes::{Network, NodeSettings, java_option, to_text};
use super::source::{Exported, Source, word};
use super::{cluster_file, empty_replicas};
use crate::copy::{LogDir, Transfer, copy_log_dirs, create_dir, write_file};
use crate::detach::{DetachedLog, identify};
use crate::error::InterchangeError;
use crate::recovery::close_logs;
use crate::voters::CopiedVoters;

/// Writes the export. With a transfer, it contains the data.
pub(super) fn write(source: &Source<'_>, transfer: Option<&Transfer>) -> Result<Exported, InterchangeError> {
    let mut exported = source.begin();
    match transfer {
        Some(transfer) => copy_data(source, transfer)?,
        None => write_bootstrap(source)?,
    }
    let settings = NodeSettings::new(source, Network::Loopback, transfer.is_some());
    // The properties come last, so that an incomplete copy cannot be started.
    for node in &source.state.nodes {
        let dirs = log_dirs(source, node);
        dirs.iter().try_for_each(|dir| identify(source.state, node, dir).map(drop))?;
        let settings =
            settings.of(node, &dirs.iter().map(|dir| dir.display().to_string()).collect::<Vec<_>>());
        let path = source.target.join(node.dir_name()).join("server.properties");
        exported.commands.push(start_command(&path, java_option(&settings)));
        exported.write(path, to_text(&settings))?;
    }
    let file = cluster_file::write(source, &mut exported)?;
    if transfer.is_none() {
        exported.commands.push(source.apply_command(&file));
    }
    Ok(exported)
}

/// Returns the command that starts a node in the background. Kafka's script for Windows needs a window of its own.
fn start_command(properties: &std::path::Path, java_option: Option<String>) -> String {
    let (variable, start) = match Shell::current() {
        Shell::Posix => (
            java_option.map(|option| format!("KAFKA_OPTS={} ", shell::word(&option))),
            "kafka-server-start.sh -daemon",
        ),
        Shell::PowerShell => (
            java_option.map(|option| Shell::PowerShell.export("KAFKA_OPTS", &option) + "; "),
            "cmd /c start kafka-server-start.bat",
        ),
    };
    format!("{}{start} {}", variable.unwrap_or_default(), word(properties))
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
        // A node creates its directories at its first start.
        for (dir, target) in own.zip(log_dirs(source, node)).filter(|(dir, _)| dir.exists()) {
            listed.push((LogDir::list(&dir)?, target));
        }
    }
    copy_log_dirs(&listed.iter().map(|(dir, target)| (dir, target.clone())).collect::<Vec<_>>(), transfer)?;
    // Apache Kafka logs an error for each missing index after a clean shutdown.
    for (_, target) in listed.iter().filter(|(_, target)| target.join(layout::CLEAN_SHUTDOWN).exists()) {
        close_logs(&LogDir::list(target)?, Closing::Complete, Now::default())?;
    }
    DetachedLog::new(&source.log, source.state).write(|node| log_dirs(source, node).remove(0))?;

    let copied = |node: &NodeState| log_dirs(source, node).into_iter().filter(|dir| dir.exists()).collect();
    let brokers = source.state.brokers().map(|node| (NodeId(node.id), copied(node))).collect_map();
    empty_replicas::create(source.image(), &brokers)
}

/// Writes the first records of the new cluster, and the first voters of a dynamic quorum.
fn write_bootstrap(source: &Source<'_>) -> Result<(), InterchangeError> {
    let image = source.image();
    let levels: Vec<(&str, i16)> =
        features::FEATURES.iter().map(|feature| (feature.name, image.feature_level(feature.name))).collect();
    let users: Vec<_> = image.scram().values().cloned().collect();
    let records = bootstrap::records_with(image.metadata_version().unwrap_or_default(), &levels, &users);

    let directory = |node: &NodeState| identify(source.state, node, &log_dirs(source, node)[0]);
    let voters =
        source.log.has_dynamic_quorum.then(|| CopiedVoters::new(source.state, &source.log.voters, directory));
    let voters = voters.transpose()?;

    for node in &source.state.nodes {
        let dir = log_dirs(source, node).remove(0);
        create_dir(&dir)?;
        write_file(&dir.join(layout::BOOTSTRAP_CHECKPOINT), snapshot::write(&records, LeaderEpoch(0), 0))?;

        // A voter learns the first voters from a snapshot at offset 0.
        if let Some(voters) = &voters
            && source.log.voters.contains(&NodeId(node.id))
        {
            let dir = dir.join(layout::METADATA_DIR);
            let name = layout::snapshot_file(Offset::ZERO, LeaderEpoch(0));
            create_dir(&dir)?;
            write_file(
                &dir.join(name),
                snapshot::write_with(&records, &voters.records(), LeaderEpoch(0), 0),
            )?;
        }
    }
    Ok(())
}
