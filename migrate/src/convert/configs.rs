//! Configurations of topics and brokers. Passwords are decoded with `password.encoder.secret`; a controller without
//! one copies them as they are stored.

use std::collections::BTreeSet;

use kr_kafka::java;
use kr_wire::ids::NodeId;
use kr_wire::metadata_records::{ConfigRecord, MetadataRecord};

use super::Settings;
use super::batches::Batches;
use crate::model::{Config, DEFAULT_ENTITY, Model, NodeProblem};
use crate::password::{self, is_password};

/// Kafka's number of the resource type TOPIC.
const TOPIC: i8 = 2;
/// Kafka's number of the resource type BROKER.
const BROKER: i8 = 4;

/// The records of a topic's configuration, and the node they come from.
pub(super) fn of_topic(
    model: &Model,
    settings: &Settings,
    name: &str,
) -> Result<Vec<(MetadataRecord, String)>, NodeProblem> {
    match model.configs.topics.get(name) {
        None => Ok(Vec::new()),
        Some(config) => {
            let config = config.as_ref().map_err(Clone::clone)?;
            let resource = Resource { kind: TOPIC, name, path: format!("/config/topics/{name}") };
            records(&resource, config, settings)
        }
    }
}

pub(super) fn copy_brokers(
    model: &Model,
    settings: &Settings,
    batches: &mut Batches,
    brokers: &mut BTreeSet<NodeId>,
) -> Result<(), NodeProblem> {
    // All configs are read before the first is converted.
    for config in model.configs.brokers.values() {
        config.as_ref().map_err(Clone::clone)?;
    }
    for (name, config) in &model.configs.brokers {
        let path = format!("/config/brokers/{name}");
        let resource = if name == DEFAULT_ENTITY { "" } else { name };
        if !resource.is_empty() {
            let Some(id) = java::parse_int(resource) else {
                return Err(NodeProblem { path, why: "is not named after a broker id".to_owned() });
            };
            brokers.insert(NodeId(id));
        }
        let resource = Resource { kind: BROKER, name: resource, path };
        batches.accept(records(&resource, config.as_ref().map_err(Clone::clone)?, settings)?)?;
    }
    Ok(())
}

/// Resource of a configuration.
struct Resource<'a> {
    kind: i8,
    name: &'a str,
    path: String,
}

fn records(
    resource: &Resource<'_>,
    config: &Config,
    settings: &Settings,
) -> Result<Vec<(MetadataRecord, String)>, NodeProblem> {
    let record = |(key, value): (&String, &String)| {
        let value = match &settings.password_secret {
            Some(secret) if is_password(key) => password::decode(value, secret).map_err(|why| {
                NodeProblem { path: resource.path.clone(), why: format!("has {key:?}, which {why}") }
            })?,
            _ => value.clone(),
        };
        let record = ConfigRecord {
            resource_type: resource.kind,
            resource_name: resource.name.to_owned(),
            name: key.clone(),
            value: Some(value),
        };
        Ok((record.into(), resource.path.clone()))
    };
    config.iter().map(record).collect()
}
