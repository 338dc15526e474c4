//! Ids, racks and directories of the nodes in a container. Pure functions.

use kr_devcluster::{Spec, State};
use kr_kafka::properties::Properties;

use crate::error::{InterchangeError, named};
use kr_text::message::{Level, Message};

pub(super) fn log_dirs(settings: &Properties) -> Vec<&str> {
    settings.list(if settings.get("log.dirs").is_some() { "log.dirs" } else { "log.dir" })
}

/// Sets the nodes of a cluster unless the options do, and returns the number of brokers.
pub(super) fn apply(
    settings: &Properties,
    existing: Option<&State>,
    spec: &mut Spec,
    notes: &mut Vec<Message>,
) -> Result<u32, InterchangeError> {
    let configured_id = node_id(settings)?;
    let first_id = if spec.node_ids.is_empty() { configured_id } else { None };
    let existing_ids: Vec<i32> =
        existing.iter().flat_map(|state| state.brokers()).map(|node| node.id).collect();
    let count = spec.nodes.unwrap_or(spec.node_ids.len().max(existing_ids.len()).max(1) as u32);
    spec.nodes = Some(count);

    match first_id {
        Some(id) if existing.is_none() => spec.node_ids = (id..=i32::MAX).take(count as usize).collect(),
        Some(id) if !existing_ids.contains(&id) => {
            return Err(InterchangeError::refused(
                format!("the node id is {id}, but the data belongs to {}", named("broker", existing_ids)),
                "change the id back, or mount an empty volume",
            ));
        }
        _ => {}
    }

    if spec.racks.is_empty() {
        spec.racks.extend(settings.get("broker.rack").map(str::to_owned));
    }
    if let dirs @ 2.. = log_dirs(settings).len() {
        spec.log_dirs = spec.log_dirs.or(Some(dirs as u32));
        notes.push(Level::Status.message("all log directories are inside the first one"));
    }
    Ok(count)
}

/// Returns the id of the broker. In ZooKeeper mode, -1 requests a generated one.
fn node_id(settings: &Properties) -> Result<Option<i32>, InterchangeError> {
    let found = ["node.id", "broker.id"].into_iter().find_map(|key| Some((key, settings.get(key)?)));
    match found {
        Some((key, value)) if settings.node_id().is_none() && value != "-1" => {
            Err(InterchangeError::refused(
                format!("property {key} cannot be {value:?}"),
                "use a whole number, such as 1",
            ))
        }
        _ => Ok(settings.node_id()),
    }
}
