//! Finds a broker whose address between brokers works only inside its own container, and the settings that repair it.
//!
//! The controller of ZooKeeper mode is a broker, so a single broker can advertise `localhost`. The new controller has a
//! container of its own. Other addresses cannot be judged from a file, so the script tries them.

use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, listener_prefix};
use kr_text::settings_file::Service;

use super::kafka2;
use crate::deployment::service::{is_loopback, service_at};

const LISTENER_NAME: &str = "inter.broker.listener.name";
/// Setting that Kafka rejects together with [`LISTENER_NAME`].
const SECURITY_PROTOCOL: &str = "security.inter.broker.protocol";
/// Customary port of a listener for other containers.
const FIRST_PORT: u16 = 29092;

/// Listener between brokers that other containers reach. The addresses for clients stay as they are.
pub(crate) struct InnerListener {
    /// Address that the broker advertises between brokers now.
    pub loopback: String,
    /// Settings by key.
    pub settings: Vec<(&'static str, String)>,
    /// Instructions for changes that are no setting, or whose values are secret.
    pub other_changes: Vec<String>,
    /// Those of the instructions that no edit of the broker's variables carries out.
    pub cautions: Vec<String>,
    /// Variables of the new listener, each with the one of the old listener whose value it needs.
    pub copied_variables: Vec<(String, String)>,
    /// Variable that Kafka rejects beside the new settings.
    pub removed_variable: Option<String>,
}

impl InnerListener {
    /// Returns the listener that a broker lacks, or `None` if its address may work for other containers.
    pub(crate) fn missing_from(broker: &Properties) -> Option<Self> {
        let service = broker.service().filter(|_| broker.is_broker() && !broker.is_kraft())?;
        let network_mode = service.fields["network_mode"].as_str();
        // In the other modes, the controller can share the broker's network.
        if network_mode.is_some_and(|mode| mode != "bridge") {
            return None;
        }

        // A broker that reaches ZooKeeper at a loopback address shares a network that the file does not show, as in a pod.
        let servers = broker.list("zookeeper.connect");
        let mut hosts =
            servers.iter().map(|server| server.rsplit_once(':').map_or(*server, |(host, _)| host));
        if hosts.any(is_loopback) {
            return None;
        }

        let node = kafka2::upgraded(broker);
        let advertised = node.advertised_listeners();
        let old = advertised.iter().find(|listener| listener.is_named(node.inter_broker_listener()))?;
        if !is_loopback(old.host) {
            return None;
        }

        let mut repair = Self {
            loopback: format!("{}:{}", old.host, old.port),
            settings: Vec::new(),
            other_changes: Vec::new(),
            cautions: Vec::new(),
            copied_variables: Vec::new(),
            removed_variable: node.get(SECURITY_PROTOCOL).map(|_| node.spelling(SECURITY_PROTOCOL)),
        };
        let is_equivalent = |other: &&Listener<'_>| {
            node.protocol(other.name) == node.protocol(old.name) && is_inner(other, &node, service)
        };
        match advertised.iter().find(is_equivalent) {
            Some(existing) => repair.settings.push((LISTENER_NAME, existing.name.to_owned())),
            None => repair.add_listener(&node, &service.name, old.name),
        }

        repair.other_changes.extend(repair.removed_variable.iter().map(|name| format!("remove {name}")));
        if network_mode.is_some() {
            repair.other_changes.push("remove network_mode from the services of the project".to_owned());
            repair.cautions.extend(
                repair.other_changes.last().map(|edit| format!("only after the other steps, {edit}")),
            );
        }
        Some(repair)
    }

    /// Adds a listener with the security protocol of the old one.
    fn add_listener(&mut self, node: &Properties, host: &str, old_name: &str) {
        let bound = node.bound_listeners();
        let is_free =
            |name: &String| node.protocol(name).is_none() && !bound.iter().any(|own| own.is_named(name));
        let numbered = (2..u8::MAX).map(|number| format!("INTERNAL{number}"));
        let name = std::iter::once("INTERNAL".to_owned()).chain(numbered).find(is_free).unwrap_or_default();
        let port = (FIRST_PORT..u16::MAX)
            .find(|port| bound.iter().all(|own| own.port != *port))
            .unwrap_or(FIRST_PORT);

        let protocol_of = |listener: &str| node.protocol(listener).unwrap_or("PLAINTEXT");
        let protocols = match node.list(PROTOCOL_MAP) {
            map if map.is_empty() => {
                bound.iter().map(|own| format!("{}:{}", own.name, protocol_of(own.name))).collect()
            }
            map => map.into_iter().map(str::to_owned).collect::<Vec<_>>(),
        };
        let protocol = protocol_of(old_name);
        self.settings = vec![
            ("listeners", format!("{},{name}://0.0.0.0:{port}", joined(&bound))),
            (
                "advertised.listeners",
                format!("{},{name}://{host}:{port}", joined(&node.advertised_listeners())),
            ),
            (PROTOCOL_MAP, format!("{},{name}:{protocol}", protocols.join(","))),
            (LISTENER_NAME, name.clone()),
        ];

        for (key, _) in node.entries() {
            if let Some(setting) = key.strip_prefix(&listener_prefix(old_name)) {
                let copy = node.spelling(&format!("{}{setting}", listener_prefix(&name)));
                self.other_changes.push(format!("copy {} to {copy}", node.spelling(key)));
                self.copied_variables.push((copy, node.spelling(key)));
            }
        }
        if protocol.ends_with("SSL") {
            self.other_changes.push(format!("make sure that the broker's certificate names the host {host}"));
            self.cautions.extend(self.other_changes.last().cloned());
        }
    }
}

/// Returns true if an advertised listener names the broker's own container, and a port that is open there.
fn is_inner(advertised: &Listener<'_>, node: &Properties, service: &Service) -> bool {
    let is_open = |own: &Listener<'_>| {
        own.is_named(advertised.name) && own.port == advertised.port && !is_loopback(own.host)
    };
    !is_loopback(advertised.host)
        && service_at(&service.document, advertised.host) == Some(&service.name)
        && node.bound_listeners().iter().any(is_open)
}

fn joined(listeners: &[Listener<'_>]) -> String {
    let texts = listeners.iter().map(|Listener { name, host, port }| format!("{name}://{host}:{port}"));
    texts.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
pub(crate) mod tests {
    use kr_text::env_file::Variables;
    use kr_text::settings_file::SettingsFile;

    use super::*;

    const CONFLUENT: &str = "confluentinc/cp-kafka:7.9.2";

    /// Returns the nodes in the text of a Compose file.
    pub(crate) fn nodes_in(text: &str) -> Vec<Properties> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        SettingsFile::read_with_services(file.path(), &Variables::new())
            .and_then(Properties::nodes_in)
            .unwrap()
    }

    /// Returns a broker with variables that are separated by blanks. The last of one name applies.
    pub(crate) fn container(image: &str, fields: &str, variables: &str) -> Properties {
        let variables: Vec<&str> = variables.split_whitespace().collect();
        let environment =
            format!("[KAFKA_ZOOKEEPER_CONNECT=zk, ZOOKEEPER_CONNECT=zk, '{}']", variables.join("', '"));
        nodes_in(&format!("services:\n  kafka: {{image: '{image}', environment: {environment}, {fields}}}\n"))
            .remove(0)
    }

    fn repair(broker: &Properties) -> Option<String> {
        let settings = InnerListener::missing_from(broker)?.settings;
        let variables = settings.iter().map(|(key, value)| format!("{}={value}", broker.spelling(key)));
        Some(variables.collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn only_loopback_address_outside_the_network_of_the_host_needs_a_listener() {
        for (host, fields, is_needed) in [
            ("localhost", "", true),
            ("127.0.1.1", "", true),
            ("[::1]", "", true),
            ("kafka.localhost", "", true),
            ("localhost", "network_mode: bridge", true),
            ("localhost", "network_mode: host", false),
            ("kafka", "", false),
            ("192.0.2.1", "", false),
        ] {
            let node =
                container(CONFLUENT, fields, &format!("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://{host}:9092"));
            assert_eq!(repair(&node).is_some(), is_needed, "{host} {fields}");
        }
    }

    #[test]
    fn broker_that_shares_its_loopback_interface_with_zookeeper_needs_no_listener() {
        let variables =
            "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092 KAFKA_ZOOKEEPER_CONNECT=localhost:2181";
        assert_eq!(repair(&container(CONFLUENT, "", variables)), None);
    }

    #[test]
    fn variables_repair_the_broker_and_keep_the_address_of_clients() {
        for (image, variables) in [
            (CONFLUENT, "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092"),
            ("bitnami/kafka:3.9", "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092"),
            ("bitnami/kafka:3.9", "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092"),
            ("quay.io/debezium/kafka:3.1", "ADVERTISED_HOST_NAME=localhost"),
            ("wurstmeister/kafka", "KAFKA_ADVERTISED_HOST_NAME=localhost"),
        ] {
            let before = container(image, "", variables);

            let after = container(image, "", &format!("{variables} {}", repair(&before).unwrap()));

            assert_eq!(repair(&after), None, "{image} {variables}");
            let [clients, inner] = after.advertised_listeners()[..] else { panic!("{image} {variables}") };
            assert_eq!([clients], kafka2::upgraded(&before).advertised_listeners()[..]);
            assert!(inner.host == "kafka" && inner.port != clients.port, "{inner:?}");
            assert!(
                after.bound_listeners().iter().any(|own| (own.name, own.port) == (inner.name, inner.port))
            );
            assert_eq!(after.protocol(after.inter_broker_listener()), Some("PLAINTEXT"));
        }
    }

    #[test]
    fn existing_listener_for_containers_is_used() {
        let variables = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,DOCKER://kafka:9093 \
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,DOCKER:PLAINTEXT";
        assert_eq!(
            repair(&container(CONFLUENT, "", variables)).unwrap(),
            "KAFKA_INTER_BROKER_LISTENER_NAME=DOCKER"
        );
    }

    #[test]
    fn secured_listener_keeps_its_protocol_and_shows_no_secret() {
        let variables = "KAFKA_ADVERTISED_LISTENERS=SSL://localhost:9092 KAFKA_SECURITY_INTER_BROKER_PROTOCOL=SSL \
            KAFKA_LISTENER_NAME_SSL_SSL_KEY_PASSWORD=hunter2";
        let node = container(CONFLUENT, "", variables);

        let changes = InnerListener::missing_from(&node).unwrap().other_changes.join("; ");

        assert!(repair(&node).unwrap().contains("=SSL:SSL,INTERNAL:SSL "));
        assert!(changes.contains("to KAFKA_LISTENER_NAME_INTERNAL_SSL_KEY_PASSWORD"), "{changes}");
        assert!(changes.contains("remove KAFKA_SECURITY_INTER") && !changes.contains("hunter2"), "{changes}");
    }
}
