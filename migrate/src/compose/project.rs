//! The Compose project of a migration: the service of each node, and the addresses at which the host reaches them.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_kafka::image::Image;
use kr_kafka::properties::Properties;
use kr_text::settings_file::{ComposeDocument, Service};

use crate::config::effective::broker_id;
use crate::config::{File, Files, Stage, Voter};
use crate::deployment::service::{
    Storage, address_on_host, host_ports, is_container_name, log_directories, published_listeners,
    service_at, storage, uses_host_network, zookeeper_services,
};
use crate::model::Model;

/// Services of all nodes, including the new controllers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComposeProject {
    /// File of the operator.
    pub document: Arc<ComposeDocument>,
    /// Controllers, then brokers.
    pub nodes: Vec<ComposeNode>,
    /// Rules for `--address-map`, which lead from names in the project to published ports.
    pub address_map: BTreeSet<String>,
    /// Advertised addresses of the brokers that the host reaches.
    pub published: Vec<String>,
}

/// Service of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComposeNode {
    /// Name in the scripts, such as `broker-1`.
    pub name: String,
    /// Name of the service.
    pub service: String,
    /// First log directory.
    pub directory: String,
    /// Image of the service.
    pub image: &'static Image,
    pub(crate) is_controller: bool,
    /// True if the operator's file has no service for the node.
    pub(super) is_new: bool,
    /// Node in the operator's file. For a new controller, the broker from which it is derived.
    pub(super) source: Properties,
    /// Entry to add to `ports`.
    pub(super) port: Option<String>,
}

impl ComposeProject {
    /// Matches the generated files with the operator's nodes. Returns `None` unless those are services with known images.
    pub fn new(sources: &[Properties], files: &Files, model: Option<&Model>) -> Option<Self> {
        let document = Arc::clone(&sources.first()?.service()?.document);
        let mut taken_ports = host_ports(&document);
        let mut project =
            Self { document, nodes: Vec::new(), address_map: BTreeSet::new(), published: Vec::new() };

        for file in
            files.files.iter().filter(|file| matches!(file.stage, Stage::Controllers | Stage::Migrate))
        {
            let mut node = ComposeNode::new(sources, file, model)?;
            match files.voters.iter().find(|voter| voter.id == file.id) {
                Some(voter) => project.publish_controller(&mut node, voter, &mut taken_ports)?,
                None => project.map_addresses_of(&node.source),
            }
            project.nodes.push(node);
        }
        Some(project)
    }

    /// Names the service of a new controller after its host, and gives the controller a port on the loopback interface.
    fn publish_controller(
        &mut self,
        node: &mut ComposeNode,
        voter: &Voter,
        taken_ports: &mut BTreeSet<u16>,
    ) -> Option<()> {
        let Voter { host, port, .. } = voter;
        if uses_host_network(&node.source.service()?.fields) || !is_container_name(host) {
            return Some(());
        }
        let is_name_free = service_at(&self.document, host).is_none()
            && self.nodes.iter().all(|other| other.service != *host);
        if node.is_new && is_name_free {
            node.service.clone_from(host);
        }

        let mut address = address_on_host(&self.document.services[&node.service], *port);
        if address.is_none() {
            let free = (*port..=u16::MAX).find(|port| taken_ports.insert(*port))?;
            node.port = Some(format!("127.0.0.1:{free}:{port}"));
            address = Some(format!("127.0.0.1:{free}"));
        }
        self.address_map.insert(format!("{host}:{port}={}", address?));
        Some(())
    }

    /// Adds the published addresses of a broker and of its ZooKeeper.
    fn map_addresses_of(&mut self, broker: &Properties) {
        for (listener, on_host) in published_listeners(broker) {
            let advertised = format!("{}:{}", listener.host, listener.port);
            if service_at(&self.document, listener.host).is_some() || listener.host == "host.docker.internal"
            {
                self.address_map.insert(format!("{advertised}={on_host}"));
            }
            self.published.push(advertised);
        }
        for server in zookeeper_services(broker) {
            self.address_map
                .extend(server.address_on_host.map(|on_host| format!("{}={on_host}", server.address)));
        }
    }

    /// Returns the value for `--address-map`.
    pub fn address_rules(&self) -> String {
        Vec::from_iter(self.address_map.iter().cloned()).join(",")
    }
}

impl ComposeNode {
    fn new(sources: &[Properties], file: &File, model: Option<&Model>) -> Option<Self> {
        let is_only_broker = !file.is_controller && sources.len() == 1;
        // A broker with a generated id leaves ZooKeeper during the migration, so its listeners identify it.
        let has_listeners = |node: &Properties| {
            node.list("advertised.listeners") == file.properties.list("advertised.listeners")
        };
        let own = sources.iter().find(|node| match broker_id(node, model) {
            Some(id) => id == file.id,
            None => is_only_broker || !file.is_controller && has_listeners(node),
        });
        let first_broker = sources.iter().filter(|node| node.is_broker()).min_by_key(|node| node.node_id());
        let source = match own {
            None if file.is_controller => {
                sources.iter().find(|node| node.name == file.base).or(first_broker)?
            }
            _ => own?,
        };

        let name = file.name().trim_end_matches(".properties").to_owned();
        Some(Self {
            service: own.and_then(Properties::service).map_or(&name, |service| &service.name).clone(),
            name,
            directory: log_directories(own.unwrap_or(&file.properties)).into_iter().next()?,
            image: source.known_image()?,
            is_controller: file.is_controller,
            is_new: own.is_none(),
            source: source.clone(),
            port: None,
        })
    }

    /// Returns true if the operator's file keeps the data of the node in a named volume or on the host.
    pub fn has_lasting_volume(&self) -> bool {
        let own = self.source.service().filter(|_| !self.is_new);
        own.is_some_and(|service| {
            storage(&service.fields, self.image.declared_volumes, &self.directory) == Storage::Lasting
        })
    }

    /// Returns the service of the node in the operator's file. For a new controller, that of its broker.
    pub(super) fn service_in_file(&self) -> &Service {
        self.source.service().expect("a node with an image has a service")
    }

    /// Returns the path of the node's env file for a phase, relative to the folder.
    pub(super) fn env_file(&self, stage: Stage) -> String {
        format!("{}/{}.env", stage.directory(), self.name)
    }
}
