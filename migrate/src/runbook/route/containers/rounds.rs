//! Decides how each service of a Compose file must change before the migration, and in which order.
//!
//! Each change replaces a container. So the first change of a service also moves its data into a volume where needed.

use std::path::Path;

use kr_kafka::image::{CONFLUENT, Image, Vendor};
use kr_kafka::image_release::image_release;
use kr_kafka::properties::Properties;
use kr_text::settings_file::Service;
use serde_json::Value;

use super::{Broker, ComposeRoute};
use crate::checks::{ReleaseEvidence, has_old_protocol};
use crate::compose::service_change::{DataMove, ServiceChange};
use crate::config::inner_listener::InnerListener;
use crate::config::{PROTOCOL_VERSION, kafka2};
use crate::deployment::has_image_of;
use crate::deployment::images::{Target, ZOOKEEPER_IMAGE, ZooKeeperImage, next_image};
use crate::deployment::service::{
    Storage, host_port, host_ports, is_in_memory, log_directories, missing_zookeeper_port, mounts, storage,
    variable, zookeeper_services,
};
use crate::runbook::route::change::Round;
use crate::runbook::route::{BRIDGE, WITH_ZOOKEEPER_3_5, current_protocol};
use crate::runbook::upgrade::{Endpoint, PROTOCOL, SERVICES};

/// First line of Kafka whose image from Confluent does not run as root (Confluent Platform 6.0).
const WITHOUT_ROOT: (u16, u16) = (2, 6);
const DEFAULT_PORT: u16 = 9092;
/// Purpose of a round that only copies the data of ZooKeeper.
const KEEP_ZOOKEEPER: &str = "let ZooKeeper survive `docker compose down`";
const DOCKER_SOCKET: &str = "/var/run/docker.sock";
/// Variables that only wurstmeister's image understands, or that Confluent's rejects.
const OF_WURSTMEISTER: [&str; 10] = [
    "KAFKA_PORT",
    "KAFKA_HOST_NAME",
    "KAFKA_ADVERTISED_PORT",
    "KAFKA_ADVERTISED_HOST_NAME",
    "KAFKA_CREATE_TOPICS",
    "HOSTNAME_COMMAND",
    "PORT_COMMAND",
    "BROKER_ID_COMMAND",
    "RACK_COMMAND",
    "CUSTOM_INIT_SCRIPT",
];
/// Settings that are 1 in wurstmeister's image. With Kafka's defaults, a single broker cannot create its internal topics.
const SINGLE_REPLICA: [&str; 3] = [
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "transaction.state.log.min.isr",
];

impl ComposeRoute<'_> {
    pub(super) fn rounds(&self, needs_upgrade: bool) -> Vec<Round> {
        let round = |purpose, changes| Round { purpose, script_step: SERVICES, changes };
        let first = |target| self.brokers.iter().map(|broker| self.first_change(*broker, target)).collect();

        let mut rounds = vec![self.zookeeper_round()];
        if self.is_older_than(WITH_ZOOKEEPER_3_5) {
            // This release works with the old and the new ZooKeeper.
            rounds.insert(0, round("upgrade to Kafka 2.8", first(Some(Target::Kafka2))));
            rounds.push(round(
                "upgrade to Kafka 3.9",
                self.for_each_broker(|node, change| change_image(node, Target::Bridge, change)),
            ));
        } else if self.is_older_than(BRIDGE) {
            rounds.push(round("upgrade to Kafka 3.9", first(Some(Target::Bridge))));
        } else {
            rounds.push(round("prepare for the migration", first(None)));
        }

        // If ZooKeeper needs only a copy, no broker depends on that round. Their records are moved first.
        if let Some(position) = rounds.iter().position(|round| round.purpose == KEEP_ZOOKEEPER) {
            rounds[position..].rotate_left(1);
        }

        // A stopped broker does not report its old version, so the file is checked too.
        let is_protocol_old = needs_upgrade || self.brokers.iter().any(|(node, _)| has_old_protocol(node));
        // A broker of an unknown release may not start with the new version.
        if is_protocol_old && self.facts.release_evidence() != ReleaseEvidence::None {
            let changes = self.for_each_broker(|node, change| {
                if node.get(PROTOCOL_VERSION) != Some("3.9") {
                    change.set(node.spelling(PROTOCOL_VERSION), "3.9");
                }
            });
            rounds.push(Round {
                purpose: "raise the protocol version, which rules out a downgrade",
                script_step: PROTOCOL,
                changes,
            });
        }

        rounds.iter_mut().for_each(|round| round.changes.retain(|change| !change.is_empty()));
        rounds.retain(|round| !round.changes.is_empty());
        rounds
    }

    fn for_each_broker(&self, edit: impl Fn(&Properties, &mut ServiceChange)) -> Vec<ServiceChange> {
        let changes = self.brokers.iter().map(|(node, service)| {
            let mut change = ServiceChange::new(&service.name);
            change.doubt_data(doubt_about_data(node, service));
            edit(node, &mut change);
            change
        });
        changes.collect()
    }

    /// Returns a port of the host from `first` on, which neither the file nor the change of another broker uses.
    fn free_port(&self, service: &Service, first: u16) -> u16 {
        let used = host_ports(self.document);
        let earlier = self.brokers.iter().take_while(|(_, other)| other.name != service.name).count();
        (first..u16::MAX).filter(|port| !used.contains(port)).nth(earlier).unwrap_or(first)
    }

    /// Returns the settings of a broker with the port that wurstmeister's image finds by asking Docker. A random port
    /// becomes a fixed one.
    pub(super) fn with_host_port(
        &self,
        (node, service): Broker<'_>,
        change: &mut ServiceChange,
    ) -> Properties {
        let mut node = node.clone();
        let has_port = ["advertised.port", "advertised.listeners", "listeners"]
            .iter()
            .any(|key| node.get(key).is_some());
        if has_port || !has_image_of(&node, Vendor::Wurstmeister) || !has_docker_socket(service) {
            return node;
        }

        let inner = node.get("port").and_then(|port| port.parse().ok()).unwrap_or(DEFAULT_PORT);
        let published = host_port(&service.fields, inner).unwrap_or_else(|| {
            let free = self.free_port(service, DEFAULT_PORT);
            change.port = Some(format!("{free}:{inner}"));
            free
        });
        if published != inner && node.get("advertised.host.name").is_some() {
            node.set("advertised.port", &published.to_string(), None);
        }
        node
    }

    /// Returns the change with which a broker keeps its data, addresses and protocol version, and can be reached. A generated
    /// id is part of the data.
    fn first_change(&self, (node, service): Broker<'_>, target: Option<Target>) -> ServiceChange {
        let mut change = ServiceChange::new(&service.name);
        change.doubt_data(doubt_about_data(node, service));
        let node = &self.with_host_port((node, service), &mut change);
        if let Some(target) = target {
            change_image(node, target, &mut change);
            if node.get(PROTOCOL_VERSION).is_none() {
                change.set(node.spelling(PROTOCOL_VERSION), current_protocol(self.software));
            }
            if self.is_older_than((3, 0)) {
                for (key, value) in kafka2::replacements(node) {
                    change.set(node.spelling(key), value);
                }
            }
            if has_image_of(node, Vendor::Wurstmeister) {
                leave_wurstmeister(node, service, &mut change);
            }
        }

        if service.fields["network_mode"].is_null()
            && let Some(repair) = InnerListener::missing_from(node)
        {
            for (key, value) in repair.settings {
                change.set(node.spelling(key), value);
            }
            change.copied_variables = repair.copied_variables;
            change.removed_variables.extend(repair.removed_variable);
        }

        // The gates run on the host.
        let endpoints = Endpoint::all_of(&kafka2::upgraded(node));
        let unpublished = endpoints.first().filter(|endpoint| endpoint.address_on_host.is_none());
        if let Some(endpoint) = unpublished
            && change.port.is_none()
            && self.facts.nodes.is_empty()
        {
            change.port = Some(format!(
                "127.0.0.1:{}:{}",
                self.free_port(service, DEFAULT_PORT),
                endpoint.container_port
            ));
        }

        if let Some(image) = node.known_image() {
            self.keep_data((node, service), image, &mut change);
            let directories = change.moves.iter().map(|data| &data.to).chain(&change.lasting);
            change.required_files =
                directories.map(|directory| format!("{directory}/meta.properties")).collect();
            refuse_inner_mounts(&service.fields, &mut change);
        }
        change
    }

    /// Adds the moves and the new owner with which the next container of a broker finds its data.
    fn keep_data(&self, (node, service): Broker<'_>, image: &Image, change: &mut ServiceChange) {
        if !service.fields["volumes_from"].is_null() || node.is_unresolved("log.dirs") {
            return;
        }
        let is_wurstmeister = image.vendor == Vendor::Wurstmeister;
        let next = if is_wurstmeister { &CONFLUENT } else { image };
        let leaves_root = is_wurstmeister
            || image.vendor == Vendor::Confluent
                && change.image.is_some()
                && self.is_older_than(WITHOUT_ROOT);
        change.is_reowned = leaves_root;
        change.owner = service.fields["user"].as_str().map_or(next.user.to_string(), str::to_owned);

        if is_wurstmeister && node.get("log.dirs").is_none() {
            let directory = next.log_directory.to_owned();
            change.set(node.spelling("log.dirs"), &directory);
            change.moves.push(DataMove {
                from: image.log_directory.to_owned(),
                to: directory.clone(),
                mount: directory,
            });
            return;
        }

        for directory in log_directories(node) {
            match storage(&service.fields, image.declared_volumes, &directory) {
                Storage::Lasting => change.lasting.push(directory),
                // The controllers get named volumes. After `down`, they would know topics whose records are gone.
                Storage::Anonymous | Storage::Temporary => {
                    let is_usual =
                        change.moves.is_empty() && Path::new(&directory).starts_with(next.data_volume);
                    let mount = if is_usual { next.data_volume.to_owned() } else { directory.clone() };
                    change.moves.push(DataMove { from: directory.clone(), to: directory, mount });
                }
            }
        }
    }

    /// Returns the changes that upgrade ZooKeeper, keep its data, and let the host reach it.
    fn zookeeper_round(&self) -> Round {
        let (broker, _) = self.brokers[0];
        let port = missing_zookeeper_port(broker).filter(|_| self.facts.zookeeper.is_none());

        let mut changes = Vec::new();
        for server in zookeeper_services(broker) {
            let fields = &self.document.services[server.name];
            let mut change = ServiceChange::new(server.name);
            change.port =
                port.as_ref().filter(|port| port.service == server.name).map(|port| port.entry.clone());

            match ZooKeeperImage::from_service(fields) {
                Some(image) => self.keep_zookeeper_data(&image, &mut change),
                None => change.doubt_data(Some(check_volume(server.name))),
            }
            if change.image.as_deref() == Some(ZOOKEEPER_IMAGE)
                && let Some(list) = servers_with_client_port(fields)
            {
                change.set("ZOO_SERVERS", list);
            }
            changes.push(change);
        }

        let is_upgrade = changes.iter().any(|change| change.image.is_some());
        let purpose = match port {
            _ if is_upgrade => "upgrade ZooKeeper",
            Some(_) => "let the host reach ZooKeeper",
            None => KEEP_ZOOKEEPER,
        };
        Round { purpose, script_step: SERVICES, changes }
    }

    /// Adds the successor of an old image, and the moves that keep its data.
    fn keep_zookeeper_data(&self, image: &ZooKeeperImage, change: &mut ServiceChange) {
        let fields = &self.document.services[&change.service];
        change.image = image.successor.filter(|_| self.is_older_than(BRIDGE)).map(str::to_owned);
        change.owner = fields["user"].as_str().map_or(image.user.to_string(), str::to_owned);

        let is_upgrade = change.image.is_some();
        change.is_reowned = is_upgrade;
        if is_upgrade {
            // ZooKeeper 3.4 writes its first snapshot late, and its successors do not start without one (ZOOKEEPER-3056).
            change.set("JAVA_TOOL_OPTIONS", "-Dzookeeper.snapshot.trust.empty=true");
        }
        for directory in &image.directories {
            let new_directory = image.new_directory.filter(|_| is_upgrade);
            if let Some(new_directory) = new_directory {
                // The transaction logs stay beside the snapshots.
                change.set("ZOO_DATA_LOG_DIR", new_directory);
            }
            let to = new_directory.unwrap_or(directory).to_owned();
            // The directory of the transaction logs may be unused.
            if change.required_files.is_empty() {
                change.required_files.push(format!("{to}/version-2"));
            }
            if image.storage(fields, directory) == Storage::Lasting && new_directory.is_none() {
                change.lasting.push(to);
            } else {
                change.moves.push(DataMove { from: directory.clone(), mount: to.clone(), to });
            }
        }

        let is_lost = image.directories.iter().any(|directory| is_in_memory(fields, directory));
        change.manual_work.extend(is_lost.then(|| in_memory(&change.service)));
        refuse_inner_mounts(fields, change);
    }
}

fn change_image(node: &Properties, target: Target, change: &mut ServiceChange) {
    let release = if target == Target::Kafka2 { "2.8" } else { "3.9" };
    let is_built = node.service().is_some_and(|service| !service.fields["build"].is_null());
    let Some(next) = next_image(node, target).filter(|_| !is_built) else {
        change.image = Some(format!("IMAGE-WITH-KAFKA-{release}"));
        change.manual_work.push(format!(
            "find or build an image with Kafka {release} for {}; or, if its Dockerfile only builds the image of Confluent, Bitnami, \
            Debezium or wurstmeister, name that in place of build, and a script takes the steps",
            change.service
        ));
        return;
    };

    // An interrupted upgrade or an outdated --release must not lead to a downgrade.
    let line = |image: &str| image_release(image).map(|release| release.line());
    let own = node.image().unwrap_or_default();
    let is_reached = own == next.reference || line(own).is_some() && line(own) >= line(&next.reference);
    change.image = (!is_reached).then_some(next.reference);
}

/// Returns the advice for a broker whose data the script might lose.
fn doubt_about_data(node: &Properties, service: &Service) -> Option<String> {
    let name = &service.name;
    if log_directories(node).iter().any(|directory| is_in_memory(&service.fields, directory)) {
        return Some(in_memory(name));
    }
    let is_known = node.known_image().is_some()
        && service.fields["volumes_from"].is_null()
        && !node.is_unresolved("log.dirs");
    (!is_known).then(|| check_volume(name))
}

fn in_memory(service: &str) -> String {
    format!("{service} has its data in a tmpfs, which every restart empties: save the topics with `kr copy`")
}

/// Leaves a copy to the operator if it would write into another mount.
fn refuse_inner_mounts(service: &Value, change: &mut ServiceChange) {
    for mount in mounts(service) {
        if !change.removes(&mount) && change.moves.iter().any(|data| mount.target.starts_with(&data.to)) {
            change.manual_work.push(format!(
                "edit {} without restarting it: remove the mount at {}, whose files are copied with the data around it",
                change.service,
                mount.target.display()
            ));
        }
    }
}

fn check_volume(service: &str) -> String {
    format!(
        "find the data directory in the running container of {service}, and make sure that a volume is mounted there: otherwise \
        the next steps delete the data"
    )
}

/// Adds the variables with which Confluent's image runs a broker as wurstmeister's does.
fn leave_wurstmeister(node: &Properties, service: &Service, change: &mut ServiceChange) {
    const ADVERTISED: &str = "advertised.listeners";
    for key in SINGLE_REPLICA.into_iter().filter(|key| node.get(key).is_none()) {
        change.set(node.spelling(key), "1");
    }

    // Confluent's image does not start without this variable.
    let upgraded = kafka2::upgraded(node);
    if upgraded.get(ADVERTISED).is_none() {
        let listeners = upgraded.bound_listeners().into_iter().map(|listener| {
            let host = if listener.is_one_address() { listener.host } else { &service.name };
            format!("{}://{host}:{}", listener.name, listener.port)
        });
        change.set(node.spelling(ADVERTISED), listeners.collect::<Vec<_>>().join(","));
    }

    // Confluent's image would listen on the advertised port.
    let has_other_port = upgraded.advertised_listeners().iter().any(|listener| listener.port != DEFAULT_PORT);
    if has_other_port && upgraded.get("listeners").is_none() {
        change.set(node.spelling("listeners"), format!("PLAINTEXT://:{DEFAULT_PORT}"));
    }

    let removed = OF_WURSTMEISTER.into_iter().filter(|name| service.variables.contains_key(*name));
    change.removed_variables.extend(removed.map(str::to_owned));
    // Only wurstmeister's start script needs the socket, which gives a container control of the host.
    change.removed_mount = Some(DOCKER_SOCKET);

    let has = |name: &str| service.variables.contains_key(name);
    let is_advertised = |scheme| upgraded.get(ADVERTISED).is_some_and(|list| list.contains(scheme));
    for (is_needed, edit) in [
        (
            has("HOSTNAME_COMMAND"),
            "replace HOSTNAME_COMMAND by its result, in the listeners or in KAFKA_ADVERTISED_HOST_NAME",
        ),
        (has("PORT_COMMAND"), "replace PORT_COMMAND by its result in the listeners"),
        (has("RACK_COMMAND"), "replace RACK_COMMAND by its result in KAFKA_BROKER_RACK"),
        (
            !service.fields["command"].is_null() || !service.fields["entrypoint"].is_null(),
            "remove the command or entrypoint, which is for the old image",
        ),
        (
            is_advertised("SSL://") && !has("KAFKA_SSL_KEYSTORE_FILENAME"),
            "add KAFKA_SSL_KEYSTORE_FILENAME and the other TLS variables of Confluent's image",
        ),
    ] {
        change
            .manual_work
            .extend(is_needed.then(|| format!("edit {} without restarting it: {edit}", service.name)));
    }
}

fn has_docker_socket(service: &Service) -> bool {
    mounts(&service.fields).iter().any(|mount| mount.target == Path::new(DOCKER_SOCKET))
}

/// Returns the new `ZOO_SERVERS` of an old ZooKeeper, if it needs one. The newer image opens only the client ports in that list.
fn servers_with_client_port(service: &Value) -> Option<String> {
    const STANDALONE: &str = "server.1=localhost:2888:3888";
    let port = variable(service, "ZOO_PORT");
    let list =
        variable(service, "ZOO_SERVERS").or(port.map(|_| STANDALONE)).filter(|list| !list.contains(';'))?;
    let entries = list.split_whitespace().map(|entry| format!("{entry};{}", port.unwrap_or("2181")));
    Some(Vec::from_iter(entries).join(" "))
}
