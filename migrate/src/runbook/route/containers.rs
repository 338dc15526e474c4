//! The route of brokers that are services of a Compose file, with the names, images and paths of that file.
//!
//! Each change replaces a container. So the first change of a service also moves its data into a volume where needed.

use std::path::Path;

use kr_kafka::image::{CONFLUENT, Image, Vendor};
use kr_kafka::properties::Properties;
use kr_text::settings_file::Service;
use kr_text::shell::{option, word};

use super::change::{ComposeFile, DataMove, ServiceChange};
use super::{BRIDGE, UpgradeStep, WITH_ZOOKEEPER_3_5, current_protocol, default_quotas, repetition, step};
use crate::checks::{Facts, ReleaseEvidence, Software, registered};
use crate::config::inner_listener::InnerListener;
use crate::config::{PROTOCOL_VERSION, kafka2};
use crate::deployment::images::{Target, ZOOKEEPER_IMAGE, ZooKeeperImage, library_directory, next_image};
use crate::deployment::service::{
    Storage, host_port, host_ports, is_in_memory, log_directories, misplaced_volume, missing_zookeeper_port,
    mounts, published_listeners, storage, variable, zookeeper_services,
};
use crate::deployment::{has_image_of, unmanageable, unset_variable};

/// First line of Kafka whose image from Confluent does not run as root (Confluent Platform 6.0).
const WITHOUT_ROOT: (u16, u16) = (2, 6);
/// A broker that stops before it has reconnected to ZooKeeper leaves its registration behind, and does not start again
/// until its session has expired. That takes 18 seconds by default.
const WAIT_FOR_SESSIONS: &str = "sleep 30";
const DEFAULT_PORT: u16 = 9092;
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

/// Broker with its service.
type Broker<'a> = (&'a Properties, &'a Service);

/// Brokers of one Compose file.
pub(super) struct ComposeRoute<'a> {
    facts: &'a Facts<'a>,
    software: &'a Software,
    brokers: Vec<Broker<'a>>,
    file: ComposeFile<'a>,
}

impl<'a> ComposeRoute<'a> {
    /// Returns `None` unless all brokers are services of one file.
    pub(super) fn new(facts: &'a Facts<'a>, software: &'a Software) -> Option<Self> {
        let brokers: Vec<Broker<'a>> =
            facts.broker_files().map(|node| Some((node, node.service()?))).collect::<Option<_>>()?;
        let file = ComposeFile(&brokers.first()?.1.document);
        let is_shared = brokers.iter().all(|(_, service)| service.document.path == file.0.path);
        is_shared.then_some(Self { facts, software, brokers, file })
    }

    /// Returns everything that the project needs before the migration.
    pub(super) fn before_migration(&self, needs_upgrade: bool) -> Vec<UpgradeStep> {
        // Every later step would rest on an empty value.
        if let Some(name) = self.unset_variable() {
            let advice = format!("set {name} and the other variables of the file, in your shell or in .env");
            return vec![step(advice), repetition("repeat this command")];
        }

        let mut steps = Vec::from_iter(self.find_release());
        let mut changes = self.changes(needs_upgrade);

        // Without the other file, the volumes are unknown, and a command with -f would drop its settings.
        let unmerged = self.brokers.iter().find(|(_, service)| service.unmerged_file.is_some());
        if let Some(fix) =
            unmerged.and_then(|(node, _)| unmanageable(node)?.fix).filter(|_| !changes.is_empty())
        {
            return vec![step(fix), step("repeat this command with that file")];
        }

        if !changes.is_empty() {
            steps.extend(self.cautions());
            steps.extend(self.brokers.iter().filter_map(|broker| self.find_id(*broker)));
            steps.append(&mut changes);
            steps.push(self.repeat());
        }
        steps
    }

    /// Returns the steps that change the images to Kafka 4.
    pub(super) fn upgrade_to_kafka_4(&self) -> Option<Vec<UpgradeStep>> {
        let change = |node: &Properties| {
            let image = Some(next_image(node, Target::Kafka4)?.reference);
            Some(ServiceChange { image, wait: self.wait(node), ..ServiceChange::new(&node.service()?.name) })
        };
        let controllers = self.facts.properties.iter().filter(|node| !node.is_broker());
        let controllers: Vec<_> = controllers.map(change).collect::<Option<_>>()?;
        let brokers: Vec<_> = self.brokers.iter().map(|(node, _)| change(node)).collect::<Option<_>>()?;
        if controllers.is_empty() && self.brokers.iter().all(|(node, _)| !node.is_kraft()) {
            return Some(vec![step(
                "put the final Compose file in use, as the last step of plan.sh says, and repeat this command",
            )]);
        }

        let purpose =
            "upgrade the controllers, and run `kr wait --for quorum --timeout 10m` after each restart";
        Some(
            [self.file.steps(purpose, controllers), self.file.steps("upgrade the brokers", brokers)].concat(),
        )
    }

    /// Returns a variable without a value in the settings of a broker, or in the ports of ZooKeeper.
    fn unset_variable(&self) -> Option<String> {
        let document = self.file.0;
        let in_ports = zookeeper_services(self.brokers[0].0).iter().find_map(|server| {
            document.unset_variable_in(&document.services[server.name]["ports"].to_string())
        });
        self.brokers.iter().find_map(|(node, _)| unset_variable(node)).or(in_ports.map(str::to_owned))
    }

    fn is_older_than(&self, line: (u16, u16)) -> bool {
        self.software.line.is_some_and(|own| own < line)
    }

    fn changes(&self, needs_upgrade: bool) -> Vec<UpgradeStep> {
        let target = if self.is_older_than(WITH_ZOOKEEPER_3_5) {
            Some(Target::Kafka2)
        } else {
            self.is_older_than(BRIDGE).then_some(Target::Bridge)
        };
        let first = self.brokers.iter().map(|broker| self.first_change(*broker, target)).collect();

        let mut steps = if target.is_some() { default_quotas(self.facts, self.software) } else { Vec::new() };
        match target {
            Some(Target::Kafka2) => {
                steps.extend(
                    self.file
                        .steps("upgrade to Kafka 2.8, which works with the old and the new ZooKeeper", first),
                );
                steps.extend(self.zookeeper_steps());
                let second =
                    self.for_each_broker(|node, change| Self::change_image(node, Target::Bridge, change));
                steps.extend(self.file.steps("upgrade to Kafka 3.9", second));
            }
            _ => {
                steps.extend(self.zookeeper_steps());
                let purpose =
                    if target.is_some() { "upgrade to Kafka 3.9" } else { "prepare for the migration" };
                steps.extend(self.file.steps(purpose, first));
            }
        }

        // A broker of an unknown release may not start with the new version.
        if needs_upgrade && self.facts.release_evidence() != ReleaseEvidence::None {
            let raised =
                self.for_each_broker(|node, change| change.set(node.spelling(PROTOCOL_VERSION), "3.9"));
            let purpose =
                "when the cluster works well, raise the protocol version, which rules out a downgrade";
            steps.extend(self.file.steps(purpose, raised));
        }
        steps
    }

    fn for_each_broker(&self, edit: impl Fn(&Properties, &mut ServiceChange)) -> Vec<ServiceChange> {
        let changes = self.brokers.iter().map(|(node, service)| {
            let mut change = ServiceChange { wait: self.wait(node), ..ServiceChange::new(&service.name) };
            edit(node, &mut change);
            change
        });
        changes.collect()
    }

    /// Returns the command that waits for the replicas of a broker, if others restart after it.
    fn wait(&self, node: &Properties) -> Option<String> {
        if self.brokers.len() == 1 || !node.is_broker() {
            return None;
        }
        let address = published_listeners(node)
            .into_iter()
            .next()
            .map_or("HOST:PORT".to_owned(), |(_, address)| address);
        Some(format!("kr wait --for isr-full --timeout 30m {}", option("-b", &address)))
    }

    fn change_image(node: &Properties, target: Target, change: &mut ServiceChange) {
        let placeholder =
            if target == Target::Kafka2 { "IMAGE-WITH-KAFKA-2.8" } else { "IMAGE-WITH-KAFKA-3.9" };
        change.image = Some(next_image(node, target).map_or(placeholder.to_owned(), |image| image.reference));

        if let Some(service) = node.service().filter(|service| !service.fields["build"].is_null()) {
            let build = ComposeFile(&service.document).command(&format!("build {}", word(&service.name)));
            change.other_changes.push(format!("put that release into its Dockerfile, and run `{build}`"));
        }
    }

    /// Returns the settings of a broker with the port that wurstmeister's image finds by asking Docker. A random port
    /// becomes a fixed one.
    fn with_host_port(&self, (node, service): Broker<'_>, change: &mut ServiceChange) -> Properties {
        let mut node = node.clone();
        let has_port = ["advertised.port", "advertised.listeners", "listeners"]
            .iter()
            .any(|key| node.get(key).is_some());
        if has_port || !has_image_of(&node, Vendor::Wurstmeister) || !has_docker_socket(service) {
            return node;
        }

        let inner = node.get("port").and_then(|port| port.parse().ok()).unwrap_or(DEFAULT_PORT);
        let published = host_port(&service.fields, inner).unwrap_or_else(|| {
            let used = host_ports(self.file.0);
            let earlier = self.brokers.iter().take_while(|(_, other)| other.name != service.name).count();
            let free = (inner..u16::MAX).filter(|port| !used.contains(port)).nth(earlier).unwrap_or(inner);
            change.port = Some(format!("{free}:{inner}"));
            free
        });
        if published != inner && node.get("advertised.host.name").is_some() {
            node.set("advertised.port", &published.to_string(), None);
        }
        node
    }

    /// Returns the change with which a broker keeps its data, id, addresses and protocol version, and can be reached.
    fn first_change(&self, (node, service): Broker<'_>, target: Option<Target>) -> ServiceChange {
        let mut change = ServiceChange { wait: self.wait(node), ..ServiceChange::new(&service.name) };
        let node = &self.with_host_port((node, service), &mut change);
        if let Some(target) = target {
            Self::change_image(node, target, &mut change);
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

        if let Some(repair) = InnerListener::missing_from(node) {
            for (key, value) in repair.settings {
                change.set(node.spelling(key), value);
            }
            change.other_changes.extend(repair.other_changes);
        }
        if let Some(image) = node.known_image() {
            self.keep_data((node, service), image, &mut change);
        }

        // ZooKeeper alone can tell the checks a generated id, so it is no reason for a restart.
        if node.node_id().is_none() && !change.is_empty() {
            change
                .set(node.spelling("broker.id"), self.only_id().map_or("ID".to_owned(), |id| id.to_string()));
            change.set(node.spelling("broker.id.generation.enable"), "false");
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
        let leaves_root =
            is_wurstmeister || image.vendor == Vendor::Confluent && self.is_older_than(WITHOUT_ROOT);
        change.owner = service.fields["user"].as_str().map_or(next.user.to_string(), str::to_owned);

        if is_wurstmeister && node.get("log.dirs").is_none() {
            let directory = next.log_directory.to_owned();
            change.set(node.spelling("log.dirs"), &directory);
            change.moves.push(DataMove { from: None, to: directory.clone(), mount: directory });
            return;
        }

        for directory in log_directories(node) {
            match storage(&service.fields, image.declared_volumes, &directory) {
                Storage::Lasting if leaves_root => change.reowned.push(directory),
                Storage::Lasting => {}
                Storage::Anonymous if !leaves_root && misplaced_volume(&service.fields).is_none() => {}
                Storage::Anonymous | Storage::Temporary => {
                    let is_usual =
                        change.moves.is_empty() && Path::new(&directory).starts_with(next.data_volume);
                    let mount = if is_usual { next.data_volume.to_owned() } else { directory.clone() };
                    change.moves.push(DataMove { from: Some(directory.clone()), to: directory, mount });
                }
            }
        }
    }

    /// Returns the steps that upgrade ZooKeeper, and that let the host reach it.
    fn zookeeper_steps(&self) -> Vec<UpgradeStep> {
        let (broker, _) = self.brokers[0];
        let port = missing_zookeeper_port(broker).filter(|_| self.facts.zookeeper.is_none());
        let servers = zookeeper_services(broker);

        let mut steps = Vec::new();
        let mut is_known = !servers.is_empty();
        for server in &servers {
            let fields = &self.file.0.services[server.name];
            let mut change = ServiceChange::new(server.name);
            change.wait = Some(WAIT_FOR_SESSIONS.to_owned());
            change.port =
                port.as_ref().filter(|port| port.service == server.name).map(|port| port.entry.clone());

            match ZooKeeperImage::from_service(fields) {
                Some(image) => self.keep_zookeeper_data(&image, &mut change),
                None => {
                    is_known = false;
                    change
                        .other_changes
                        .push("make sure that its data is in a volume, or the restart deletes it".to_owned());
                }
            }
            if change.image.as_deref() == Some(ZOOKEEPER_IMAGE)
                && let Some(list) = variable(fields, "ZOO_SERVERS").filter(|list| !list.contains(';'))
            {
                // This image opens only the client ports that the list names.
                let port = variable(fields, "ZOO_PORT").unwrap_or("2181");
                let with_port: Vec<_> =
                    list.split_whitespace().map(|entry| format!("{entry};{port}")).collect();
                change.set("ZOO_SERVERS", with_port.join(" "));
            }

            let purpose = if change.image.is_some() {
                "upgrade ZooKeeper, as Kafka 3.9 needs 3.5 or newer"
            } else {
                "let the host reach ZooKeeper"
            };
            steps.extend(self.file.steps(purpose, vec![change]));
        }

        if !is_known && self.is_older_than(WITH_ZOOKEEPER_3_5) {
            steps.push(step(
                "upgrade ZooKeeper to 3.5 or newer, one server at a time; each needs a snapshot first",
            ));
        }
        steps
    }

    /// Adds the successor of an old image. If the container is replaced, also adds the moves that keep its data.
    fn keep_zookeeper_data(&self, image: &ZooKeeperImage, change: &mut ServiceChange) {
        let fields = &self.file.0.services[&change.service];
        change.image = image.successor.filter(|_| self.is_older_than(BRIDGE)).map(str::to_owned);
        if change.is_empty() {
            return;
        }
        change.owner = fields["user"].as_str().map_or(image.user.to_string(), str::to_owned);

        let is_upgrade = change.image.is_some();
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
            match image.storage(fields, directory) {
                Storage::Lasting if new_directory.is_none() && is_upgrade => {
                    change.reowned.push(directory.clone())
                }
                Storage::Lasting | Storage::Anonymous if !is_upgrade => {}
                _ => {
                    let to = new_directory.unwrap_or(directory).to_owned();
                    change.moves.push(DataMove { from: Some(directory.clone()), mount: to.clone(), to });
                }
            }
        }
    }

    /// Returns the step that shows the release, if neither the tag nor an option does.
    fn find_release(&self) -> Option<UpgradeStep> {
        let (node, service) = self.brokers[0];
        if self.facts.release_evidence() != ReleaseEvidence::None {
            return None;
        }

        let list = format!("sh -c 'ls {}/kafka-clients-*'", library_directory(node.known_image()?.vendor));
        let advice = format!(
            "the image {} does not name a release of Kafka, so pull no newer one; read the release in the name of this file, and \
            repeat this command with it in --release",
            node.image()?
        );
        Some(UpgradeStep {
            commands: vec![self.file.command(&format!("exec {} {list}", word(&service.name)))],
            ..step(advice)
        })
    }

    /// Returns the id of the only broker, as it is registered in ZooKeeper.
    fn only_id(&self) -> Option<i32> {
        let ids = registered(self.facts.zookeeper?.1);
        ids.first().copied().filter(|_| ids.len() == 1 && self.brokers.len() == 1)
    }

    /// Returns the step that shows a generated id, if a later step sets it.
    fn find_id(&self, (node, service): Broker<'_>) -> Option<UpgradeStep> {
        let is_changed = self.is_older_than(BRIDGE) || !self.first_change((node, service), None).is_empty();
        if node.node_id().is_some() || self.only_id().is_some() || !is_changed {
            return None;
        }

        let script = word(&match log_directories(node).first().filter(|_| node.known_image().is_some()) {
            Some(directory) => {
                format!(
                    "grep broker.id {}/meta.properties",
                    directory.replace("-HOSTNAME", "-$(cat /etc/hostname)")
                )
            }
            None => "find / -name meta.properties -exec grep -H broker.id {} + 2>/dev/null".to_owned(),
        });
        let command = self.file.command(&format!("exec {} sh -c {script}", word(&service.name)));
        let advice = format!("show the generated id of {}, and use it in place of ID below", service.name);
        Some(UpgradeStep { commands: vec![command], ..step(advice) })
    }

    /// Returns the warnings about data that no step moves, or that a careless command would lose.
    fn cautions(&self) -> Vec<UpgradeStep> {
        let mut exposed = Vec::new();
        let mut steps = Vec::new();
        for (node, service) in &self.brokers {
            let name = &service.name;
            let directories = log_directories(node);
            let is_lasting = |directory: &String| {
                let declared = node.known_image().map_or(&[][..], |image| image.declared_volumes);
                storage(&service.fields, declared, directory) == Storage::Lasting
            };
            if !directories.is_empty() && directories.iter().all(is_lasting) {
                continue;
            }

            exposed.push(name.as_str());
            if directories.iter().any(|directory| is_in_memory(&service.fields, directory)) {
                steps.push(step(format!("{name} has its data in a tmpfs, which every restart empties: save the topics with `kr copy`")));
            } else if node.known_image().is_none() || !service.fields["volumes_from"].is_null() {
                steps.push(step(format!(
                    "make sure that the data of {name} is in a volume, or the next steps delete it"
                )));
            }
        }

        for server in zookeeper_services(self.brokers[0].0) {
            let fields = &self.file.0.services[server.name];
            let Some(image) = ZooKeeperImage::from_service(fields) else { continue };
            if image.directories.iter().any(|directory| image.storage(fields, directory) != Storage::Lasting)
            {
                exposed.push(server.name);
            }
        }
        if !exposed.is_empty() {
            let names = exposed.join(", ");
            steps.push(step(format!("do not run `docker compose down`: it abandons the data of {names}, which is in no named volume")));
        }
        steps
    }

    fn repeat(&self) -> UpgradeStep {
        let is_option_outdated = self.facts.release.is_some() && self.is_older_than(BRIDGE);
        if !is_option_outdated {
            return repetition("repeat this command");
        }
        let release = next_image(self.brokers[0].0, Target::Bridge).map_or("3.9", |image| image.release);
        repetition(format!("repeat this command with --release {release}"))
    }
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

    let removed: Vec<&str> =
        OF_WURSTMEISTER.into_iter().filter(|name| service.variables.contains_key(*name)).collect();
    for command in
        removed.iter().filter(|name| ["HOSTNAME_COMMAND", "PORT_COMMAND", "RACK_COMMAND"].contains(name))
    {
        change
            .other_changes
            .push(format!("write the result of {command} into the variables that depend on it"));
    }
    if !removed.is_empty() {
        change.other_changes.push(format!("remove {}", removed.join(", ")));
    }

    // Only wurstmeister's start script needs the socket, which gives a container control of the host.
    if has_docker_socket(service) {
        change.other_changes.push(format!("remove the mount of {DOCKER_SOCKET}"));
    }
}

fn has_docker_socket(service: &Service) -> bool {
    mounts(&service.fields).iter().any(|mount| mount.target == Path::new(DOCKER_SOCKET))
}
