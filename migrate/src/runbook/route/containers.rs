//! The route of brokers that are services of a Compose file, with the names, images and paths of that file.

mod rounds;

use std::sync::Arc;

use kr_kafka::image::Vendor;
use kr_kafka::properties::Properties;
use kr_text::settings_file::{ComposeDocument, Service};
use kr_text::shell::posix::{option, word};

use super::change::Round;
use super::{
    BRIDGE, Route, RoutePosition, UpgradeStep, WITH_ZOOKEEPER_3_5, default_quotas, repetition, step,
    zookeeper_on_host,
};
use crate::checks::{Facts, ReleaseEvidence, Software};
use crate::compose::service_change::{ServiceChange, texts_after};
use crate::config::inner_listener::InnerListener;
use crate::config::kafka2;
use crate::deployment::images::{Target, ZooKeeperImage, library_directory, next_image};
use crate::deployment::service::{Storage, log_directories, storage, zookeeper_services};
use crate::deployment::{has_image_of, unmanageable, unset_variable};
use crate::runbook::upgrade::{Endpoint, Restart, SERVICES, Upgrade};

const SIMPLIFY_FILE: &str = "kr cannot make the next edits in your file: give each of these services its own variables, and its own \
    volumes in the short syntax, without restarting it";
const WAIT_FOR_SCRIPT: &str =
    "then repeat this command, and leave the rest to its script: a plain restart would lose the data";

/// Broker with its service.
type Broker<'a> = (&'a Properties, &'a Service);

/// Brokers of one Compose file.
pub(super) struct ComposeRoute<'a> {
    facts: &'a Facts<'a>,
    software: &'a Software,
    brokers: Vec<Broker<'a>>,
    document: &'a Arc<ComposeDocument>,
}

impl<'a> ComposeRoute<'a> {
    /// Returns `None` unless all brokers are services of one file.
    pub(super) fn new(facts: &'a Facts<'a>, software: &'a Software) -> Option<Self> {
        let brokers: Vec<Broker<'a>> =
            facts.broker_files().map(|node| Some((node, node.service()?))).collect::<Option<_>>()?;
        let document = &brokers.first()?.1.document;
        let is_shared = brokers.iter().all(|(_, service)| service.document.path == document.path);
        is_shared.then_some(Self { facts, software, brokers, document })
    }

    /// Returns everything that the project needs before the migration.
    pub(super) fn before_migration(&self, position: RoutePosition) -> Route {
        let first_of_all = |advice: &str| Route {
            position,
            steps: vec![step(advice), repetition("repeat this command")],
            upgrade: None,
        };
        // Every later step would rest on an empty value.
        if let Some(name) = self.unset_variable() {
            return first_of_all(&format!(
                "set {name} and the other variables of the file, in your shell or in .env"
            ));
        }

        let mut steps = Vec::from_iter(self.find_release());
        let rounds = self.rounds(position == RoutePosition::UpgradeToKafka3);
        if rounds.is_empty() {
            return Route { position, steps, upgrade: None };
        }

        // Without the other file, the volumes are unknown, and a command with -f would drop its settings.
        let unmerged = self.brokers.iter().find(|(_, service)| service.unmerged_file.is_some());
        if let Some(fix) = unmerged.and_then(|(node, _)| unmanageable(node)?.fix) {
            return first_of_all(fix);
        }

        steps.extend(self.cautions());
        let restarts = self.add_steps(&rounds, &mut steps);
        steps.push(repetition(format!("repeat this command{}", self.next_release(" with"))));
        let has_script = !restarts.is_empty() && self.find_release().is_none();
        Route { position, steps, upgrade: has_script.then(|| self.upgrade(restarts)) }
    }

    /// Describes the rounds. Returns the restarts of those before the first one that needs the operator.
    fn add_steps(&self, rounds: &[Round], steps: &mut Vec<UpgradeStep>) -> Vec<Restart> {
        let mut restarts: Vec<Restart> = Vec::new();
        let mut is_scripted = true;
        let mut has_commands = true;
        for round in rounds {
            let text = restarts.last().map_or(&self.document.text, |restart| &restart.text);
            let texts = texts_after(self.document, text, &round.changes);
            let mut manual_work =
                Vec::from_iter(round.changes.iter().flat_map(|change| &change.manual_work).map(step));
            manual_work.extend(texts.is_none().then(|| step(SIMPLIFY_FILE)));
            is_scripted &= manual_work.is_empty();

            // From here on, a plain restart would leave data behind.
            if round.changes.iter().any(ServiceChange::touches_data) {
                has_commands = false;
                manual_work.extend((!is_scripted).then(|| step(WAIT_FOR_SCRIPT)));
            }
            has_commands &= !round.changes.iter().any(|change| change.may_lose_data);
            manual_work.retain(|work| !steps.contains(work));
            steps.extend(manual_work);

            steps.push(UpgradeStep {
                script_step: is_scripted.then_some(round.script_step),
                restarts_brokers: round.changes.iter().any(|change| self.is_broker(&change.service)),
                commands: if has_commands { self.restart_commands(round) } else { Vec::new() },
                ..round.step(self.document)
            });
            for (change, text) in round.changes.iter().zip(texts.filter(|_| is_scripted).unwrap_or_default())
            {
                restarts.push(Restart {
                    step: round.script_step,
                    purpose: round.purpose,
                    change: change.clone(),
                    text,
                });
            }
        }
        restarts
    }

    fn upgrade(&self, restarts: Vec<Restart>) -> Upgrade {
        let brokers = self.brokers.iter().map(|broker| {
            let node = kafka2::upgraded(&self.with_host_port(*broker, &mut ServiceChange::default()));
            (broker.1.name.clone(), Endpoint::all_of(&node))
        });

        let mut next_options = self.next_release("");
        if self.facts.zookeeper.is_none()
            && let Some(address) = zookeeper_on_host(self.facts.properties)
        {
            next_options += &format!(" {}", option("--zookeeper", &address));
        }
        Upgrade { document: Arc::clone(self.document), restarts, brokers: brokers.collect(), next_options }
    }

    /// Returns the commands for an operator who restarts the services without the script.
    fn restart_commands(&self, round: &Round) -> Vec<String> {
        let published = self.brokers.iter().filter_map(|(node, _)| {
            let endpoint = Endpoint::all_of(&kafka2::upgraded(node)).into_iter().next()?;
            Some((format!("{}={}", endpoint.advertised, endpoint.address_on_host?), endpoint.advertised))
        });
        let (rules, addresses): (Vec<_>, Vec<_>) = published.unzip();
        let cluster = if rules.is_empty() {
            "-b HOST:PORT".to_owned()
        } else {
            format!("{} {}", option("-b", &addresses.join(",")), option("--address-map", &rules.join(",")))
        };

        let mut commands = Vec::new();
        for ServiceChange { service, .. } in &round.changes {
            commands.push(self.command(&format!("up -d --no-deps -t 300 {}", word(service))));
            let is_own = |node: &&Properties| node.service().is_some_and(|own| own.name == *service);
            commands.push(match self.facts.properties.iter().find(is_own) {
                Some(node) if node.is_broker() => format!("kr wait --for isr-full --timeout 30m {cluster}"),
                Some(_) => format!("kr wait --for quorum --timeout 10m {cluster}"),
                // The brokers renew their sessions with ZooKeeper.
                None => "sleep 30".to_owned(),
            });
        }
        commands
    }

    fn command(&self, words: &str) -> String {
        format!("docker compose {} {words}", option("-f", &self.document.path.display().to_string()))
    }

    /// Returns the steps that change the images to Kafka 4.
    pub(super) fn upgrade_to_kafka_4(&self) -> Option<Vec<UpgradeStep>> {
        let change = |node: &Properties| {
            let image = Some(next_image(node, Target::Kafka4)?.reference);
            Some(ServiceChange { image, ..ServiceChange::new(&node.service()?.name) })
        };
        let controllers = self.facts.properties.iter().filter(|node| !node.is_broker());
        let changes = controllers
            .chain(self.brokers.iter().map(|(node, _)| *node))
            .map(change)
            .collect::<Option<_>>()?;
        if !self.facts.properties.iter().any(Properties::is_kraft) {
            return Some(vec![step(
                "put the final Compose file in use with `plan.sh final-file`, and repeat this command",
            )]);
        }

        let round = Round { purpose: "upgrade to Kafka 4", script_step: SERVICES, changes };
        Some(vec![UpgradeStep { commands: self.restart_commands(&round), ..round.step(self.document) }])
    }

    /// Returns a variable without a value in the settings of a broker, or in the ports of ZooKeeper.
    fn unset_variable(&self) -> Option<String> {
        let document = self.document;
        let in_ports = zookeeper_services(self.brokers[0].0).iter().find_map(|server| {
            document.unset_variable_in(&document.services[server.name]["ports"].to_string())
        });
        self.brokers.iter().find_map(|(node, _)| unset_variable(node)).or(in_ports.map(str::to_owned))
    }

    fn is_broker(&self, service: &str) -> bool {
        self.brokers.iter().any(|(_, own)| own.name == service)
    }

    fn is_older_than(&self, line: (u16, u16)) -> bool {
        self.software.line.is_some_and(|own| own < line)
    }

    /// Returns the step that shows the release, if neither the tag nor an option does.
    fn find_release(&self) -> Option<UpgradeStep> {
        let (node, service) = self.brokers[0];
        if self.facts.release_evidence() != ReleaseEvidence::None {
            return None;
        }

        let list = format!("sh -c 'ls {}/kafka-clients-*'", library_directory(node.known_image()?.vendor));
        let advice = format!(
            "the image {} does not name a release of Kafka, so pull no newer one; read the release in the name of the jar below, and \
            repeat this command with it in --release",
            node.image()?
        );
        Some(UpgradeStep {
            commands: vec![self.command(&format!("exec {} {list}", word(&service.name)))],
            ..step(advice)
        })
    }

    /// Returns what the operator must know or do beside the restarts.
    fn cautions(&self) -> Vec<UpgradeStep> {
        let mut steps =
            if self.is_older_than(BRIDGE) { default_quotas(self.facts, self.software) } else { Vec::new() };
        let mut exposed = Vec::new();
        for (node, service) in &self.brokers {
            exposed.extend((!has_lasting_data(node, service)).then_some(service.name.as_str()));
            let advice = InnerListener::missing_from(node).map(|repair| repair.cautions).unwrap_or_default();
            steps.extend(advice.into_iter().map(step));
        }

        let mut is_known = false;
        for server in zookeeper_services(self.brokers[0].0) {
            let fields = &self.document.services[server.name];
            let Some(image) = ZooKeeperImage::from_service(fields) else { continue };
            is_known = true;
            if !image.exposed_directories(fields).is_empty() {
                exposed.push(server.name);
            }
        }

        let creates_topics = |(node, service): &Broker<'_>| {
            has_image_of(node, Vendor::Wurstmeister) && service.variables.contains_key("KAFKA_CREATE_TOPICS")
        };
        if self.brokers.iter().any(creates_topics) {
            steps.push(step(
                "for new clusters, use `kr apply` in place of KAFKA_CREATE_TOPICS, which the upgrade removes",
            ));
        }
        if !is_known && self.is_older_than(WITH_ZOOKEEPER_3_5) {
            steps.push(step(
                "upgrade ZooKeeper to 3.5 or newer, one server at a time; each needs a snapshot first",
            ));
        }
        if !exposed.is_empty() {
            steps.push(step(format!(
                "do not run `docker compose down`: it abandons the data of {}",
                exposed.join(", ")
            )));
        }
        steps
    }

    /// Returns the option that replaces an outdated `--release`, after some words.
    fn next_release(&self, introduction: &str) -> String {
        if self.facts.release.is_none() || !self.is_older_than(BRIDGE) {
            return String::new();
        }
        let release = next_image(self.brokers[0].0, Target::Bridge).map_or("3.9", |image| image.release);
        format!("{introduction} --release {release}")
    }
}

fn has_lasting_data(node: &Properties, service: &Service) -> bool {
    let declared = node.known_image().map_or(&[][..], |image| image.declared_volumes);
    let directories = log_directories(node);
    !directories.is_empty()
        && directories
            .iter()
            .all(|directory| storage(&service.fields, declared, directory) == Storage::Lasting)
}
