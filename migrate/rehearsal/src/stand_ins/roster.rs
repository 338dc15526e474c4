//! The brokers and controllers that take part in a rehearsal, and the file that each begins with.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::properties::Properties;
use kr_maps::CollectMap;
use kr_migrate::config::Voter;
use kr_migrate::config::effective::broker_id;
use kr_migrate::model::{Config, Model};

use super::node::{Layer, Node, Replacements};
use super::zookeeper::SOURCE;
use crate::error::Error;

/// Number of controllers unless others are planned.
const CONTROLLERS: usize = 3;
/// First id of a controller that is tried.
const FIRST_CONTROLLER: i32 = 3001;

/// Nodes of a rehearsal.
pub(super) struct Roster {
    /// Brokers that run, then the controllers that have files.
    pub(super) nodes: Vec<Node>,
    /// Brokers that have replicas but do not run.
    pub(super) dead: Vec<i32>,
    /// Ids of the controllers.
    pub(super) controllers: Vec<i32>,
}

impl Roster {
    /// Selects the nodes: the registered brokers, and the controllers. Without `files`, each broker gets minimal settings.
    /// Deviations from the cluster are added to `replacements`.
    pub(super) fn of(
        model: &Model,
        files: &[Properties],
        voters: &[Voter],
        replacements: &mut Replacements,
    ) -> Result<Self, Error> {
        let (broker_files, controller_files) = files_by_id(files, model)?;
        let with_replicas: BTreeSet<i32> = model.replicas().map(|id| id.0).collect();
        let known: BTreeSet<i32> = with_replicas.iter().chain(broker_files.keys()).copied().collect();
        let mut running: BTreeSet<i32> = model.brokers.keys().filter_map(|name| name.parse().ok()).collect();
        if running.is_empty() {
            running.clone_from(&known);
            replacements.add(
                SOURCE,
                "/brokers/ids",
                "no broker is registered, so all of them get a stand-in",
            );
        }
        for id in known.difference(&running) {
            replacements.add(SOURCE, &format!("broker {id}"), "not registered, so it gets no stand-in");
        }

        let mut nodes = Vec::new();
        for id in &running {
            let file = broker_file(*id, &broker_files, running.len(), model, replacements);
            nodes.push(Node { id: *id, is_controller: false, file, dynamic: Layer::default() });
        }
        if nodes.is_empty() {
            return Err(Error::NoBroker);
        }

        let leftover = model.leftover_brokers.keys().filter_map(|name| name.parse().ok());
        let taken_ids = known.iter().chain(&running).copied().chain(leftover).collect();
        let controllers = controller_ids(voters, &controller_files, &taken_ids);
        let planned = controller_files.into_iter().filter(|(id, _)| controllers.contains(id));
        nodes.extend(planned.map(|(id, file)| Node {
            id,
            is_controller: true,
            file: layer(file),
            dynamic: Layer::default(),
        }));
        Ok(Self { nodes, dead: with_replicas.difference(&running).copied().collect(), controllers })
    }
}

type FilesById<'a> = BTreeMap<i32, &'a Properties>;

/// Returns the settings with which a broker begins: its own file, else that of another broker, else minimal ones.
fn broker_file(
    id: i32,
    broker_files: &FilesById<'_>,
    broker_count: usize,
    model: &Model,
    replacements: &mut Replacements,
) -> Layer {
    let rack = model.brokers.get(&id.to_string()).and_then(|node| node.as_ref().ok()?.rack.clone());
    let mut file = match (broker_files.get(&id), broker_files.values().next()) {
        (Some(own), _) => layer(own),
        (None, Some(other)) => {
            replacements.add(
                &other.name,
                &format!("broker {id}"),
                "has no file, so it uses that of another broker",
            );
            let mut file = Layer { source: format!("broker {id}"), ..layer(other) };
            file.values.retain(|key, _| !["broker.rack", "node.id"].contains(&key.as_str()));
            file
        }
        (None, None) => Layer { values: minimal_settings(broker_count), ..Layer::default() },
    };

    file.values.insert("broker.id".to_owned(), id.to_string());
    if !broker_files.contains_key(&id) {
        file.values.insert("broker.id.generation.enable".to_owned(), "false".to_owned());
        file.values.extend(rack.map(|rack| ("broker.rack".to_owned(), rack)));
    }
    file
}

/// Returns the files of the brokers and of the controllers.
fn files_by_id<'a>(files: &'a [Properties], model: &Model) -> Result<(FilesById<'a>, FilesById<'a>), Error> {
    let mut brokers = FilesById::new();
    let mut controllers = FilesById::new();
    for file in files {
        let id = broker_id(file, Some(model))
            .ok_or_else(|| Error::Files(format!("{} has no broker.id", file.name)))?;
        let known = if file.is_broker() { &mut brokers } else { &mut controllers };
        if let Some(other) = known.insert(id, file) {
            return Err(Error::Files(format!("{} and {} have the same id {id}", other.name, file.name)));
        }
    }

    if brokers.is_empty() && !files.is_empty() {
        return Err(Error::Files("none of the files belongs to a broker".to_owned()));
    }
    Ok((brokers, controllers))
}

/// Returns the ids of the given voters, of the planned controllers, or else free ones.
fn controller_ids(voters: &[Voter], planned: &FilesById<'_>, taken: &BTreeSet<i32>) -> Vec<i32> {
    let mut ids: BTreeSet<i32> = voters.iter().map(|voter| voter.id).collect();
    if ids.is_empty() {
        let named = planned.values().flat_map(|file| file.list("controller.quorum.voters"));
        ids.extend(named.filter_map(|voter| voter.split_once('@')?.0.parse::<i32>().ok()));
        ids.extend(planned.keys());
    }
    if ids.is_empty() {
        ids.extend((FIRST_CONTROLLER..).filter(|id| !taken.contains(id)).take(CONTROLLERS));
    }
    ids.into_iter().collect()
}

/// Returns the settings of a file with its placeholders resolved. Comments are left out: they can contain addresses.
fn layer(file: &Properties) -> Layer {
    let values = file.entries().filter_map(|(key, _)| Some((key.to_owned(), file.get(key)?.to_owned())));
    Layer { source: file.name.clone(), values: values.collect_map(), ..Layer::default() }
}

fn minimal_settings(brokers: usize) -> Config {
    let replicas = brokers.min(3).to_string();
    let settings = [
        ("listeners", "PLAINTEXT://:9092"),
        ("advertised.listeners", "PLAINTEXT://:9092"),
        ("inter.broker.protocol.version", "3.9"),
        ("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"),
        ("super.users", "User:ANONYMOUS"),
        ("offsets.topic.replication.factor", &replicas),
        ("transaction.state.log.replication.factor", &replicas),
        ("log.cleaner.enable", "false"),
    ];
    settings.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect_map()
}
