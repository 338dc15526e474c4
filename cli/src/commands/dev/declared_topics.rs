//! Keeps the topics that the options of a temporary cluster declare, so that a fixture can restore one that a test has replaced.
//!
//! Each process that declares topics writes a cluster file of its own into the directory of the cluster.

use std::path::PathBuf;

use kr_devcluster::{ClusterDir, TopicSpec};
use kr_ops::apply::positions::file_error;
use kr_ops::manifest::{self, Manifest, Source, write};
use kr_os::private_file::{create_private_dir, write_private_unsynced};
use serde_json::Value;

use super::cluster_file::ClusterFiles;
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;

fn directory(dir: &ClusterDir) -> Result<PathBuf, CliError> {
    Ok(dir.fixture_state().map_err(up_error)?.join("declared"))
}

/// Stores the topics of `--topic`, and those of the files with their schemas, records and offsets.
pub(super) fn remember(
    dir: &ClusterDir,
    topics: &[TopicSpec],
    files: Option<&ClusterFiles>,
) -> Result<(), CliError> {
    let Manifest { topics: of_files, schemas, records, offsets, .. } =
        files.map(ClusterFiles::manifest).cloned().unwrap_or_default();
    let mut declared = of_files.unwrap_or_default();
    for TopicSpec { name, partitions, replication_factor, .. } in topics {
        let topic = declared.entry(name.clone()).or_default();
        topic.partitions = topic.partitions.or(*partitions);
        topic.replication_factor = topic.replication_factor.or(*replication_factor);
    }
    if declared.is_empty() {
        return Ok(());
    }

    let manifest = Manifest { topics: Some(declared), schemas, records, offsets, ..Manifest::default() };
    let directory = directory(dir)?;
    let path = directory.join(format!("{}.json", std::process::id()));
    create_private_dir(&directory)
        .and_then(|()| write_private_unsynced(&path, write::to_json(&manifest).to_string()))
        .map_err(|error| CliError::failed(format!("cannot write {}", path.display())).caused_by(error))
}

/// Creates those of these deleted topics again that are declared, with their records and offsets.
pub(super) async fn restore(
    dir: &ClusterDir,
    names: &[String],
    context: &mut Context,
) -> Result<(), CliError> {
    // The directory exists only if a topic is declared.
    let entries = std::fs::read_dir(directory(dir)?).into_iter().flatten().flatten();
    for path in
        entries.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|end| end == "json"))
    {
        let text = std::fs::read(&path)
            .map_err(|error| CliError::failed(format!("cannot read {}", path.display())).caused_by(error))?;
        let Some(file) = only_topics(serde_json::from_slice(&text).map_err(CliError::json)?, names) else {
            continue;
        };

        let loaded = manifest::read(vec![Source::new(path.to_string_lossy(), file.to_string())]);
        let loaded = loaded.map_err(|mut mistakes| file_error(mistakes.remove(0)))?;
        ClusterFiles::from_loaded(loaded).apply_until(std::future::pending::<()>(), dir, context).await?;
    }
    Ok(())
}

/// Reduces a cluster file to these topics. Returns `None` if it has none of them.
fn only_topics(mut file: Value, names: &[String]) -> Option<Value> {
    for (section, key) in [("topics", "name"), ("records", "topic"), ("offsets", "topic")] {
        if let Some(entries) = file.get_mut(section).and_then(Value::as_array_mut) {
            entries.retain(|entry| names.iter().any(|name| entry[key] == *name));
        }
    }

    // Other tests may have changed the registry, so it gets only the schemas that encode the records.
    let records =
        file["records"].as_array().into_iter().flatten().filter_map(|records| records["topic"].as_str());
    let mut needed =
        Vec::from_iter(records.flat_map(|topic| [format!("{topic}-key"), format!("{topic}-value")]));
    let mut others = file["schemas"].as_array().cloned().unwrap_or_default();
    let mut schemas = Vec::new();
    while let Some(subject) = needed.pop() {
        for mut schema in others.extract_if(.., |schema| schema["subject"] == subject) {
            let references = schema["references"].as_array().into_iter().flatten();
            needed.extend(references.filter_map(|to| to["subject"].as_str()).map(str::to_owned));
            schema.as_object_mut()?.remove("compatibility");
            schemas.push(schema);
        }
    }
    file["schemas"] = schemas.into();

    file["topics"].get(0).is_some().then_some(file)
}
