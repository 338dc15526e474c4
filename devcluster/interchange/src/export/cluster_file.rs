//! The cluster file of an export: the same topics, ACLs, quotas and users that `kr export` writes.

use std::collections::BTreeMap;
use std::path::PathBuf;

use kr_kafka::acl::Acl;
use kr_kafka::quota::QuotaEntity;
use kr_kafka::scram::ScramMechanism;
use kr_kafka::topic_name;
use kr_maps::CollectMap;
use kr_metadata::{Image, ResourceType};
use kr_ops::manifest::config_value::is_throttle;
use kr_ops::manifest::{Manifest, Scope, Topic, User};

use super::source::{Exported, Source};
use crate::error::InterchangeError;

/// Writes the file and returns its path.
pub(super) fn write(source: &Source<'_>, exported: &mut Exported) -> Result<PathBuf, InterchangeError> {
    let path = source.target.join("cluster.yaml");
    exported.write(path.clone(), kr_ops::manifest::write::to_yaml(&manifest(source.image()), &[]))?;
    Ok(path)
}

/// Converts the metadata of a cluster.
pub(super) fn manifest(image: &Image) -> Manifest {
    let topics = image.topics().filter(|topic| !topic_name::is_reserved(&topic.name));
    let quotas = image
        .quotas()
        .iter()
        .map(|(key, values)| (QuotaEntity(key.iter().cloned().collect_map()), values.clone()));
    let mut users: BTreeMap<String, User> = BTreeMap::new();
    for credential in image.scram().values() {
        let user = users.entry(credential.name.clone()).or_default();
        user.credentials.insert(ScramMechanism::from_wire(credential.mechanism), Some(credential.iterations));
    }
    Manifest {
        scope: Scope::all().without_application_topics(),
        topics: Some(topics.map(|topic| (topic.name.to_string(), declared(image, topic))).collect_map()),
        acls: Some(image.acls().values().map(Acl::from).collect()),
        quotas: Some(quotas.collect_map()),
        users: Some(users),
        ..Manifest::default()
    }
}

/// Returns a topic as it will be after its reassignments, without their throttles.
fn declared(image: &Image, topic: &kr_metadata::Topic) -> Topic {
    let replicas =
        topic.partitions.values().map(|partition| partition.replicas.len() - partition.removing.len());
    let configs = image.configs().resource(ResourceType::Topic, &topic.name).into_iter().flatten();
    let configs = configs.filter(|(key, _)| !is_throttle(key));
    Topic {
        partitions: i32::try_from(topic.partitions.len()).ok(),
        replication_factor: replicas.max().and_then(|count| i16::try_from(count).ok()),
        assignment: Vec::new(),
        configs: Some(configs.map(|(key, value)| (key.clone(), value.clone())).collect_map()),
    }
}
