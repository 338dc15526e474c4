//! Checks of the nodes that are services of a Compose file. They apply until the migration begins.

use std::collections::BTreeSet;
use std::path::Path;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::image::{Image, Vendor, split_reference};
use kr_kafka::properties::Properties;
use kr_text::settings_file::Service;

use super::software::has_old_protocol;
use super::{Check, Facts, Input, Rule, some};
use crate::config::Voter;
use crate::config::inner_listener::InnerListener;
use crate::deployment::images::ZooKeeperImage;
use crate::deployment::service::{
    MissingPort, Storage, is_container_name, log_directories, misplaced_volume, missing_zookeeper_port,
    mounts, published_listeners, service_at, storage, uses_host_network, zookeeper_services,
};
use crate::deployment::zookeeper_users::{KafkaTool, ZooKeeperUsers, names_server};
use crate::deployment::{Deployment, has_image_of, unmanageable};
use crate::folder::has_begun;
use crate::timeline::Step;

const NOT_NAMED: &str = "is in no named volume, so `docker compose down` abandons it";
const CHECK_VOLUME: &str =
    "make sure that the data is in a named volume or on the host, before any container is replaced";
const ONLY_STOP: &str =
    "until upgrade.sh has moved it into a named volume, stop the project only with `docker compose stop`";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "F08",
        severity: Severity::Blocker,
        title: "the data of a container is not in a lasting volume",
        fix: "move it into a named volume before any container is replaced; the route of `kr migrate dry-run` has the steps",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "docker compose up",
            judge: lost_data,
            problem: "Data is lost with its container, or after `docker compose down`.",
            sentence: "In {subject}, {problem}",
        },
    },
    Check {
        id: "F09",
        severity: Severity::Warning,
        title: "a Compose service needs a change for the migration",
        fix: "change the Compose file, and apply it with `docker compose up -d --no-deps SERVICE`",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "Compose specification",
            judge: unfit_services,
            problem: "A Compose service needs your attention before the migration.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: "F10",
        severity: Severity::Blocker,
        title: "the new controller cannot reach a broker from its own container",
        fix: "set these variables, which keep the address of the clients; the route of `kr migrate dry-run` has the steps",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "KIP-866",
            judge: unreachable_brokers,
            problem: "The new controller could not reach a broker from its own container.",
            sentence: "{subject} advertises {address} between brokers",
        },
    },
];

/// Returns the operator's nodes, without the controllers that were derived from them.
fn given<'a>(facts: &Facts<'a>) -> Vec<&'a Properties> {
    let nodes = if facts.sources.is_empty() { facts.properties } else { facts.sources };
    if has_begun(nodes, facts.zookeeper.map(|(_, model)| model)) {
        Vec::new()
    } else {
        nodes.iter().collect()
    }
}

fn lost_data(facts: &Facts<'_>) -> Vec<Symptom> {
    // Without ZooKeeper's data the verdict cannot be READY, so a warning is enough.
    let anonymous = if facts.zookeeper.is_some() { Severity::Blocker } else { Severity::Warning };
    let mut found = Vec::new();
    for node in given(facts) {
        let Some(service) = node.service() else { continue };
        let are_volumes_known = service.unmerged_file.is_none() && service.fields["volumes_from"].is_null();
        if !are_volumes_known || node.is_unresolved("log.dirs") {
            continue;
        }

        match node.known_image() {
            Some(image) => found.extend(
                log_directories(node)
                    .iter()
                    .filter_map(|directory| lost_directory(node, service, image, directory, anonymous)),
            ),
            None => found.extend(doubtful_data(node, service)),
        }
    }
    if let Some(broker) = given(facts).into_iter().find(|node| node.is_broker()) {
        found.extend(lost_by_zookeeper(broker, anonymous));
    }
    found
}

/// Returns a symptom for each server of a broker's ZooKeeper whose data would not last as long as that of the brokers.
fn lost_by_zookeeper(broker: &Properties, severity: Severity) -> Vec<Symptom> {
    let symptoms = zookeeper_services(broker).into_iter().filter_map(|server| {
        let fields =
            &broker.service().filter(|own| own.unmerged_file.is_none())?.document.services[server.name];
        let subject = format!("{}#{}", broker.name.rsplit_once('#')?.0, server.name);
        if let Some(image) = ZooKeeperImage::from_service(fields) {
            let problem = format!("{} {NOT_NAMED}", image.exposed_directories(fields).first()?);
            return Some(
                Symptom::of(subject, &problem)
                    .at(severity)
                    .with_value("problem", problem)
                    .with_fix(ONLY_STOP),
            );
        }

        let has_volume = mounts(fields).iter().any(|mount| mount.storage == Storage::Lasting);
        (!has_volume && fields["volumes_from"].is_null()).then(|| {
            let symptom =
                Symptom::of(subject, "has no named volume, and kr does not know where it keeps its data");
            symptom.with_sentence("{subject} {evidence}").at(Severity::Warning).with_fix(CHECK_VOLUME)
        })
    });
    symptoms.collect()
}

/// Warns unless the log directories are set and mounted. The defaults and the declared volumes of the image are unknown.
fn doubtful_data(node: &Properties, service: &Service) -> Option<Symptom> {
    let is_guess = node.is_left_to_image("log.dirs");
    let directories = if is_guess { Vec::new() } else { log_directories(node) };
    let symptom = match directories
        .iter()
        .find(|directory| storage(&service.fields, &[], directory) != Storage::Lasting)
    {
        Some(directory) => Symptom::of(&node.name, format!("{directory} is in no volume of the file"))
            .with_sentence("In {subject}, {evidence}"),
        None if directories.is_empty() => {
            Symptom::of(&node.name, "sets no log.dirs, and kr does not know where its image keeps the data")
                .with_sentence("{subject} {evidence}")
        }
        None => return None,
    };
    Some(symptom.at(Severity::Warning).with_fix(CHECK_VOLUME))
}

fn lost_directory(
    node: &Properties,
    service: &Service,
    image: &Image,
    directory: &str,
    anonymous: Severity,
) -> Option<Symptom> {
    let symptom = |problem: &str| {
        Symptom::of(&node.name, format!("{directory} (user {}) {problem}", image.user))
            .with_value("problem", format!("{directory} {problem}"))
    };
    if image.vendor == Vendor::Wurstmeister && node.get("log.dirs").is_none() {
        return Some(symptom("is named after the container, so the next one starts empty"));
    }

    let storage = storage(&service.fields, image.declared_volumes, directory);
    match (storage, misplaced_volume(&service.fields)) {
        (Storage::Lasting, _) => None,
        (_, Some(volume)) => {
            let fix = "if the data is in that volume, point the variable for log.dirs at it; otherwise move it with the \
                steps in the route of `kr migrate dry-run`";
            Some(symptom(&format!("is outside the volume at {}", volume.display())).with_fix(fix))
        }
        (Storage::Temporary, None) => Some(symptom("is lost when the migration replaces the container")),
        (Storage::Anonymous, None) => Some(symptom(NOT_NAMED).at(anonymous).with_fix(ONLY_STOP)),
    }
}

fn unreachable_brokers(facts: &Facts<'_>) -> Vec<Symptom> {
    const ADVICE: &str =
        "add a listener for use inside the project; the dry run of the Compose file shows the lines";
    // Several such brokers could not replicate either, so they may run otherwise than the file says. ZooKeeper tells.
    let is_guess =
        facts.zookeeper.is_none() && given(facts).iter().filter(|node| node.is_broker()).count() > 1;
    let severity = if is_guess { Severity::Warning } else { Severity::Blocker };

    let mut found = Vec::new();
    for node in given(facts) {
        let Some(repair) = InnerListener::missing_from(node) else { continue };
        let variables = repair.settings.iter().map(|(key, value)| format!("{}={value}", node.spelling(key)));
        let variables = variables.collect::<Vec<_>>().join(" ");

        let mut evidence =
            vec![format!("advertises {} between brokers, and needs {variables}", repair.loopback)];
        evidence.extend(repair.other_changes);
        let symptom = Symptom::of(&node.name, evidence.join(" and ")).at(severity);
        found.push(symptom.with_value("address", repair.loopback).with_advice(ADVICE));
    }
    found
}

fn unfit_services(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = given(facts);
    if Deployment::from_nodes(nodes.iter().copied()) != Deployment::Compose {
        // The route leads away from wurstmeister's image.
        return nodes
            .into_iter()
            .filter(|node| !has_image_of(node, Vendor::Wurstmeister))
            .filter_map(unmanageable)
            .collect();
    }

    let brokers =
        || nodes.iter().filter(|node| node.is_broker()).filter_map(|node| Some((*node, node.service()?)));
    let mut found: Vec<Symptom> = brokers().flat_map(|(node, service)| of_broker(node, service)).collect();
    if let Some((broker, _)) = brokers().next() {
        found.extend(of_zookeeper(broker, &ZooKeeperUsers::from_nodes(&nodes)));
        let is_new = |file: &&Properties| nodes.iter().all(|node| node.node_id() != file.node_id());
        for file in facts.controller_files().filter(is_new) {
            found.extend(unmounted_stores(file, &nodes));
            found.extend(
                of_new_controller(file, broker).or_else(|| borrowed_certificate(file, broker, facts)),
            );
        }
    }
    found
}

fn of_broker(node: &Properties, service: &Service) -> Vec<Symptom> {
    let mut found = Vec::new();
    if has_old_protocol(node) {
        let symptom = Symptom::of(
            &node.name,
            "has an older protocol version than that for which its image formats controllers",
        );
        let fix = "once all brokers run Kafka 3.9, raise the protocol version to 3.9";
        found.push(symptom.at(Severity::Blocker).with_fix(fix));
    }

    // In KRaft mode, this image starts from Kafka's example, which sets inter.broker.listener.name. Kafka rejects the pair.
    if has_image_of(node, Vendor::Debezium) && node.get("security.inter.broker.protocol").is_some() {
        let symptom =
            Symptom::of(&node.name, "does not start in KRaft mode with KAFKA_SECURITY_INTER_BROKER_PROTOCOL");
        found.push(
            symptom
                .at(Severity::Blocker)
                .with_fix("rename that variable to KAFKA_INTER_BROKER_LISTENER_NAME"),
        );
    }

    if let Some((_, _, "latest")) =
        node.image().filter(|image| !image.contains('@')).and_then(split_reference)
    {
        let fix = "unless the route changes the image, put the release that runs into the tag: the newest image cannot migrate";
        found.push(Symptom::of(&node.name, "has the tag latest, which any pull moves").with_fix(fix));
    }

    if published_listeners(node).is_empty() {
        let fix = if uses_host_network(&service.fields) {
            "advertise a listener with a host name: the script stops unless it reaches the brokers"
        } else {
            "advertise a listener with a host name, and publish its port: the script stops unless it reaches the brokers"
        };
        found.push(Symptom::of(&node.name, "publishes no advertised listener on the host").with_fix(fix));
    }

    if !service.fields["command"].is_null() || !service.fields["entrypoint"].is_null() {
        let fix = "make sure that it runs the start script of the image, and that it does not need ZooKeeper";
        found.push(Symptom::of(&node.name, "has its own command, which was not checked").with_fix(fix));
    }

    let healthcheck = &service.fields["healthcheck"];
    if names_server(healthcheck, &zookeeper_services(node)) || healthcheck.to_string().contains("zookeeper") {
        let evidence =
            "has a healthcheck that asks ZooKeeper, where a broker in KRaft mode does not register";
        let fix = "before the migration, make the healthcheck connect to a listener of the broker, for example with \
            kafka-broker-api-versions; the generated files keep your healthcheck";
        found.push(Symptom::of(&node.name, evidence).with_fix(fix));
    }
    found
}

fn of_zookeeper(broker: &Properties, users: &ZooKeeperUsers<'_>) -> Vec<Symptom> {
    let Some(server) = users.server else { return Vec::new() };
    let subject = format!("service {server}");
    let mut found = Vec::new();
    if let Some(MissingPort { entry, .. }) = missing_zookeeper_port(broker) {
        let fix = "follow the route of `kr migrate dry-run`, which keeps its data; or give the address of its container to --zookeeper";
        let evidence = format!("publishes no client port on the host, which needs ports: [\"{entry}\"]");
        found.push(Symptom::of(&subject, evidence).with_fix(fix));
    }

    let unaffected = users
        .kafka_tools
        .iter()
        .filter(|tool| tool.missing_variable.is_none() && tool.unused_variables().is_empty());
    let (obsolete, adaptable): (Vec<_>, Vec<_>) = unaffected.partition(|tool| tool.needs_zookeeper);
    let point_at_brokers = "remove ZooKeeper from the settings of these services, and point them at the brokers: after the migration, Kafka no longer updates ZooKeeper";
    let replace = "remove or replace these services: CMAK (Kafka Manager) does not work with KRaft";
    for (tools, fix) in [(adaptable, point_at_brokers), (obsolete, replace)] {
        let names: Vec<&str> = tools.iter().map(|tool| tool.name).collect();
        if !names.is_empty() {
            found.push(Symptom::of(&subject, format!("is also used by {}", some(names))).with_fix(fix));
        }
    }
    found.extend(users.kafka_tools.iter().filter_map(|tool| without_brokers(tool, broker)));
    if !users.others.is_empty() {
        let fix = "the final file keeps ZooKeeper for these services; if they use it only for Kafka, point them at the brokers";
        found.push(
            Symptom::of(&subject, format!("may still be needed by {}", some(users.others.clone())))
                .with_fix(fix),
        );
    }
    found
}

/// Reports a tool that serves applications, and that would no longer find the brokers.
fn without_brokers(tool: &KafkaTool<'_>, broker: &Properties) -> Option<Symptom> {
    let variable = tool.missing_variable?;
    let inner = broker.address().filter(|listener| is_container_name(listener.host));
    let address = inner.map_or("PLAINTEXT://HOST:PORT".to_owned(), |listener| {
        let protocol = broker.protocol(listener.name).unwrap_or("PLAINTEXT");
        format!("{protocol}://{}:{}", listener.host, listener.port)
    });

    let evidence = format!(
        "looks for the brokers in ZooKeeper, where KRaft brokers do not register, and needs {variable}={address} in place of {}",
        tool.zookeeper_settings()
    );
    let advice = "change the Compose file, then run `docker compose up -d --no-deps {service}`";
    let symptom = Symptom::of(format!("service {}", tool.name), evidence).at(Severity::Error);
    Some(symptom.with_advice(advice).with_value("service", tool.name))
}

fn of_new_controller(file: &Properties, broker: &Properties) -> Option<Symptom> {
    const OWN_NAMES: &str =
        "give each controller a new service name as its host, such as --voters 3001@controller-3001:9093";
    let (service, image) = broker.service().zip(broker.known_image())?;
    let voters: Vec<Voter> = file.list("controller.quorum.voters").into_iter().flat_map(str::parse).collect();
    let Voter { id, host, .. } = voters.iter().find(|voter| Some(voter.id) == file.node_id())?;
    let symptom = |evidence: String| {
        Symptom::of(format!("controller {id}"), evidence).with_sentence("For {subject}, {evidence}")
    };

    if !uses_host_network(&service.fields) {
        if !is_container_name(host) {
            return Some(
                symptom(format!("other containers probably do not reach it at {host}")).with_fix(OWN_NAMES),
            );
        }
        if service_at(&service.document, host).is_some()
            || voters.iter().any(|other| other.id != *id && other.host == *host)
        {
            return Some(
                symptom(format!("{host} is the name of another container"))
                    .at(Severity::Blocker)
                    .with_fix(OWN_NAMES),
            );
        }
    }

    let directory =
        file.get("log.dirs").filter(|directory| !Path::new(directory).starts_with(image.data_volume))?;
    let evidence = format!(
        "user {} can write to a new volume at {}, but hardly at {directory}",
        image.user, image.data_volume
    );
    Some(symptom(evidence).with_fix("give the first of these directories to --controller-dir"))
}

/// Reports the keystores and truststores of a new controller that its container would lack. It gets the mounts of a broker.
fn unmounted_stores(file: &Properties, nodes: &[&Properties]) -> Vec<Symptom> {
    let is_store =
        |key: &str| key.ends_with("ssl.keystore.location") || key.ends_with("ssl.truststore.location");
    let is_available = |path: &str| {
        nodes.iter().filter_map(|node| node.service()).any(|service| may_have_file(service, path))
    };
    let is_of_broker =
        |path: &str| nodes.iter().any(|node| node.entries().any(|(_, value)| value.trim() == path));

    let paths = file
        .entries()
        .filter(|(key, _)| is_store(key) && !file.is_unresolved(key))
        .map(|(_, path)| path.trim());
    let missing: BTreeSet<&str> = paths.filter(|path| !is_of_broker(path) && !is_available(path)).collect();
    let symptom = |path| {
        let fix =
            "mount that file or its directory in the service of the broker, whose mounts the controllers get";
        let evidence = format!("needs {path}, which is in none of its mounts");
        Symptom::of(format!("controller {}", file.node_id().unwrap_or_default()), evidence)
            .at(Severity::Error)
            .with_fix(fix)
    };
    missing.into_iter().map(symptom).collect()
}

/// Returns false if a file can be neither in the mounts of a service nor in an image of the operator.
fn may_have_file(service: &Service, path: &str) -> bool {
    let fields = &service.fields;
    let name = path.rsplit('/').next().unwrap_or(path);
    mounts(fields).iter().any(|mount| mount.source.is_some() && Path::new(path).starts_with(mount.target))
        || ["secrets", "configs"].iter().any(|field| fields[*field].to_string().contains(name))
        || !fields["build"].is_null()
}

/// Reports a new controller with the keystore of its broker, which is older than the name of the controller.
fn borrowed_certificate(file: &Properties, broker: &Properties, facts: &Facts<'_>) -> Option<Symptom> {
    let listener = *file.bound_listeners().first()?;
    let keystore = file.listener_setting(listener.name, "ssl.keystore.location")?;
    let is_verified = file.protocol(listener.name)?.ends_with("SSL")
        && file.listener_setting(listener.name, "ssl.endpoint.identification.algorithm") != Some("");
    let is_borrowed = broker
        .service()?
        .variables
        .values()
        .any(|value| !value.is_empty() && Path::new(keystore).ends_with(value));
    let is_shown = facts.certificates.iter().any(|certificate| certificate.is_valid_for(listener.host));
    if !is_verified || !is_borrowed || is_shown || !is_container_name(listener.host) {
        return None;
    }

    // A name with a domain may match a wildcard.
    let severity = if listener.host.contains('.') { Severity::Warning } else { Severity::Error };
    let evidence =
        format!("has the keystore of a broker, whose certificate must also name {}", listener.host);
    let fix = "put such a certificate into that keystore, and show it with --certificates; or name another keystore in the env \
        files of the controller";
    Some(Symptom::of(format!("controller {}", file.node_id()?), evidence).at(severity).with_fix(fix))
}
