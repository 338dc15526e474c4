//! SCRAM credentials and quotas: users, clients, clients of users, addresses.
//!
//! All values except SCRAM credentials must be numbers. As in Kafka's driver, a credential of another entity type is
//! assigned to the user with that name.

use std::collections::BTreeMap;

use kr_kafka::java;
use kr_kafka::scram::ScramMechanism;
use kr_wire::metadata_records::{ClientQuotaRecord, MetadataRecord, QuotaEntity, UserScramCredentialRecord};

use super::batches::Batches;
use super::sync;
use crate::model::{Config, DEFAULT_ENTITY, Model, NodeProblem, Read};

/// The fields of a credential.
const SCRAM_FIELDS: [&str; 4] = ["salt", "stored_key", "server_key", "iterations"];

pub(super) fn copy(model: &Model, batches: &mut Batches) -> Result<(), NodeProblem> {
    let configs = &model.configs;
    entities(&configs.users, "/config/users", "user", batches)?;
    entities(&configs.clients, "/config/clients", "client-id", batches)?;
    for config in configs.user_clients.values() {
        config.as_ref().map_err(Clone::clone)?;
    }
    for ((user, client), config) in &configs.user_clients {
        let path = format!("/config/users/{user}/clients/{client}");
        let entity = vec![part("user", user, &path)?, part("client-id", client, &path)?];
        let config = config.as_ref().map_err(Clone::clone)?;
        batches.accept(quotas(&entity, config, &path)?)?;
    }
    entities(&configs.ips, "/config/ips", "ip", batches)
}

/// Adds the SCRAM credentials and quotas of all entities of one type. `parent` is the path of their znodes.
fn entities(
    nodes: &BTreeMap<String, Read<Config>>,
    parent: &str,
    kind: &str,
    batches: &mut Batches,
) -> Result<(), NodeProblem> {
    // An unreadable znode stops the copy before the first entity of this type is written.
    for config in nodes.values() {
        config.as_ref().map_err(Clone::clone)?;
    }

    for (name, config) in nodes {
        let path = format!("{parent}/{name}");
        let mut config = config.as_ref().map_err(Clone::clone)?.clone();
        let entity = part(kind, name, &path)?;

        // The credentials are removed from the config, so that only quotas remain.
        for known in ScramMechanism::KNOWN {
            let mechanism = known.name();
            let Some(value) = config.remove(mechanism) else { continue };
            let Some(credential) = scram(&value) else {
                // The value is a secret, so it is not shown.
                let why = format!("has {mechanism:?}, which is not a valid credential");
                return Err(NodeProblem { path, why });
            };
            let name = decoded(name, &path)?;
            let record = UserScramCredentialRecord { name, mechanism: known.to_wire(), ..credential };
            batches.accept(vec![(record.into(), path.clone())])?;
        }

        batches.accept(quotas(&[entity], &config, &path)?)?;
    }
    Ok(())
}

/// A part of an entity; the default has no name.
fn part(kind: &str, name: &str, path: &str) -> Result<QuotaEntity, NodeProblem> {
    let entity_name = if name == DEFAULT_ENTITY { None } else { Some(decoded(name, path)?) };
    Ok(QuotaEntity { entity_type: kind.to_owned(), entity_name })
}

fn decoded(name: &str, path: &str) -> Result<String, NodeProblem> {
    let stop = || NodeProblem { path: path.to_owned(), why: format!("has an invalid encoded name {name:?}") };
    java::url_decode(name).ok_or_else(stop)
}

fn quotas(
    entity: &[QuotaEntity],
    config: &Config,
    path: &str,
) -> Result<Vec<(MetadataRecord, String)>, NodeProblem> {
    let record = |(key, value): (&String, &String)| {
        let Some(number) = java::parse_double(value) else {
            let why = format!("has {key:?}, whose value is not a number");
            return Err(NodeProblem { path: path.to_owned(), why });
        };
        let record =
            ClientQuotaRecord { entity: entity.to_vec(), key: key.clone(), value: number, remove: false };
        Ok((record.into(), path.to_owned()))
    };
    config.iter().map(record).collect()
}

/// Describes the problem of an invalid quota: the copy would abort, the synchronisation after it would fail, or brokers
/// in ZooKeeper mode would fail to start.
pub(crate) fn quota_problem(key: &str, value: &str, is_ip: bool) -> Option<String> {
    let Some(number) = java::parse_double(value) else {
        return Some(format!("has {key:?}, whose value is not a number"));
    };
    let is_whole = if is_ip { java::parse_int(value).is_some() } else { java::parse_long(value).is_some() };
    sync::refused(key, number, is_ip).or_else(|| {
        // Brokers parse these as integers and reject "1024.0".
        (sync::is_whole(key) && !is_whole)
            .then(|| format!("has {key:?} of {value}: brokers in ZooKeeper mode fail to start"))
    })
}

/// Returns true if a key is a SCRAM mechanism that migrates.
pub(crate) fn is_mechanism(key: &str) -> bool {
    ScramMechanism::KNOWN.iter().any(|known| known.name() == key)
}

/// Reads a credential; name and mechanism are not set.
pub(crate) fn scram(text: &str) -> Option<UserScramCredentialRecord> {
    let mut fields = BTreeMap::new();
    for token in java::split_commas(text) {
        let (key, value) = token.split_once('=').filter(|(key, _)| !key.is_empty())?;
        fields.insert(key, value);
    }
    if fields.len() != SCRAM_FIELDS.len() || !SCRAM_FIELDS.iter().all(|field| fields.contains_key(field)) {
        return None;
    }
    let bytes = |field: &str| java::base64_decode(fields[field]).map(Into::into);
    Some(UserScramCredentialRecord {
        salt: bytes("salt")?,
        stored_key: bytes("stored_key")?,
        server_key: bytes("server_key")?,
        iterations: java::parse_int(fields["iterations"])?,
        ..UserScramCredentialRecord::default()
    })
}
